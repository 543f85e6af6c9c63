/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * turn - what hooks are told of a virtual router's state, in keepalived's words, or of a registry's.
 *
 * Pure. A regha-vrrp that is away, or back and not decided yet, is no change; one that resumes what
 * it was is none either.
 */
#ifndef SUPERVISORD_POLICY_HOOK_STATE_H
#define SUPERVISORD_POLICY_HOOK_STATE_H

#include <stdbool.h>
#include <stdint.h>

#include "registry-launcher/message.h"
#include "vrrp/message.h"

/* All zero: nothing is known yet. */
struct hook_state {
    uint8_t state; /* enum registry_hook_state */
    uint8_t previous;
    int64_t since_ns; /* with the state what names the change */
};

/* Take in how the router stands. `is_decided`: its state counts. */
void hook_state_update_router(struct hook_state *hook_state, enum vrrp_state state,
                              int64_t since_ns, bool is_decided);

/*
 * The same of a registry, whose process was started at `started_ns` (0: a launcher that is new
 * started none yet). Another process in the same state is a change.
 */
void hook_state_update_registry(struct hook_state *hook_state, enum registry_state state,
                                int64_t started_ns);

#endif
