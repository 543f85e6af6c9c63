/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * overrides - finds the operator overrides that keep the trial of a bundle from ending.
 *
 * A trial needs a registry that starts with the bundle. A paused node does not restart its registry,
 * and a stopped or drained one does not run it.
 */
#ifndef SUPERVISORD_BUNDLE_OVERRIDES_H
#define SUPERVISORD_BUNDLE_OVERRIDES_H

#include "supervisord/bundle/agreement.h"

struct bundle_overrides {
    const char *paused_node;    /* A paused node that runs the registry, or NULL. */
    bool is_paused_everywhere;  /* The registry runs, but only on paused nodes. */
    bool is_stopped_everywhere; /* An operator has stopped the registry, or drained its nodes. */
};

/* Considers only the reachable nodes. */
struct bundle_overrides bundle_overrides_find(const struct agreement *agreement);

/* Returns a paused node whose registry would have to restart for the bundle `next`, or NULL. */
const char *bundle_overrides_find_blocking_node(const struct agreement *agreement,
                                                const struct bundle_buffer *next);

#endif
