/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * status - collects the replication status of a registry's configuration (struct world_bundle) for
 * `show` commands and metrics.
 */
#ifndef SUPERVISORD_BUNDLE_STATUS_H
#define SUPERVISORD_BUNDLE_STATUS_H

#include "supervisord/bundle/agreement.h"

void bundle_status_update(struct agreement *agreement);

/*
 * Returns true if a majority of the nodes is reachable but cannot vote on configuration bundles,
 * because one of them has lost its saved votes. `message` then names that node and the remedy.
 */
bool bundle_status_describe_lost_votes(const struct agreement *agreement, char *message,
                                       size_t size_bytes);

/* Returns the index of the htpasswd file in the bundle `digest`, or 0 if it has none. */
uint16_t bundle_status_find_users_item(const struct agreement *agreement, const char *digest);

#endif
