/* SPDX-License-Identifier: GPL-2.0-or-later */
/* features - the recommended features, which interactive setup offers and --recommended selects. */
#ifndef SUPERVISORD_SETUP_FEATURES_H
#define SUPERVISORD_SETUP_FEATURES_H

#include "supervisord/tools/setup/machine.h"
#include "supervisord/tools/setup/options.h"

/*
 * Selects in `options` each recommended feature that the cluster lacks. If `should_prompt`, the
 * operator can decline it. Returns 0, or -ECANCELED at the end of input.
 */
int setup_features_select(const struct setup_machine *machine, struct setup_options *options,
                          bool should_prompt, struct err *err);

#endif
