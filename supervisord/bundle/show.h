/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bundle_show - fills the struct world_bundle of a registry, which people and metrics see.
 */
#ifndef SUPERVISORD_BUNDLE_SHOW_H
#define SUPERVISORD_BUNDLE_SHOW_H

#include "supervisord/bundle/agreement.h"

void bundle_show_update(struct agreement *agreement);

/*
 * Enough nodes are heard, but not enough of them know what they voted for: write which one does not,
 * and what helps. Returns false if it is not so.
 */
bool bundle_show_missing_vote_record(const struct agreement *agreement, char *message,
                                     size_t size_bytes);

#endif
