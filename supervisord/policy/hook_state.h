/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hook_state - tracks the state that is reported to hooks, for a virtual router (with keepalived's
 * state names) or a registry.
 *
 * Pure. It is not a state change if regha-vrrp is down, has restarted and is still undecided, or
 * resumes its previous state.
 */
#ifndef SUPERVISORD_POLICY_HOOK_STATE_H
#define SUPERVISORD_POLICY_HOOK_STATE_H

#include <stdbool.h>
#include <stdint.h>

#include "registry-launcher/message.h"
#include "vrrp/message.h"

/* All zero while no state is known. */
struct hook_state {
    uint8_t state; /* An enum registry_hook_state. */
    uint8_t previous_state;
    int64_t since_ns; /* Together with `state`, uniquely identifies the transition. */
};

/* Records the router's current state. The state is ignored unless `is_decided` is set. */
void hook_state_update_router(struct hook_state *hook_state, enum vrrp_state state,
                              int64_t since_ns, bool is_decided);

/*
 * Records the state of a registry whose process started at `started_ns` (0 if a new launcher has
 * not started one yet). A new process in the same state counts as a change.
 */
void hook_state_update_registry(struct hook_state *hook_state, enum registry_state state,
                                int64_t started_ns);

#endif
