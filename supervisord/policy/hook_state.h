/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hook_state - tracks the state that is reported to hook scripts, for a virtual router (with
 * keepalived's state names) or a registry.
 *
 * Pure: no I/O, clock or global state. No state change is reported while regha-vrrp is down or has
 * just restarted, or when it resumes its previous state.
 */
#ifndef SUPERVISORD_POLICY_HOOK_STATE_H
#define SUPERVISORD_POLICY_HOOK_STATE_H

#include <stdint.h>

#include "registry-launcher/message.h"
#include "vrrp/message.h"

/* The current and previous state reported to hook scripts. All zero while no state is known. */
struct hook_state {
    uint8_t state; /* An enum registry_hook_state. */
    uint8_t previous_state;
    int64_t changed_at_ns; /* Together with `state`, uniquely identifies the transition. */
};

/*
 * Records the virtual router's VRRP state. Does nothing unless `is_state_known` is set, which means
 * that regha-vrrp has determined its state after starting.
 */
void hook_state_update_router(struct hook_state *hook_state, enum vrrp_state state,
                              int64_t changed_at_ns, bool is_state_known);

/*
 * Records a registry's state. `started_ns` is the start time of its process, or 0 if a restarted
 * regha-launcher has not started one yet. A new process in the same state counts as a change.
 */
void hook_state_update_registry(struct hook_state *hook_state, enum registry_state state,
                                int64_t started_ns);

#endif
