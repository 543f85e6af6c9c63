/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/hook_state.h"

static enum registry_hook_state hook_state_from_vrrp_state(enum vrrp_state state)
{
    switch (state) {
    case VRRP_ACTIVE:
        return REGISTRY_HOOK_STATE_MASTER;
    case VRRP_BACKUP:
        return REGISTRY_HOOK_STATE_BACKUP;
    /* The router fell back to Initialize because it has no link or no address. */
    case VRRP_INITIALIZE:
    case VRRP_STATE_COUNT:
        return REGISTRY_HOOK_STATE_FAULT;
    }
    return REGISTRY_HOOK_STATE_FAULT;
}

static void set_state(struct hook_state *hook_state, unsigned new_state, int64_t changed_at_ns)
{
    hook_state->previous_state = hook_state->state;
    hook_state->state = (uint8_t)new_state;
    hook_state->changed_at_ns = changed_at_ns;
}

void hook_state_update_router(struct hook_state *hook_state, enum vrrp_state state,
                              int64_t changed_at_ns, bool is_state_known)
{
    const enum registry_hook_state new_state = hook_state_from_vrrp_state(state);

    if (is_state_known && new_state != hook_state->state)
        set_state(hook_state, new_state, changed_at_ns);
}

void hook_state_update_registry(struct hook_state *hook_state, enum registry_state state,
                                int64_t started_ns)
{
    const unsigned new_state = REGISTRY_HOOK_REGISTRY_STATE_OFFSET + (unsigned)state;
    const bool is_new_process = started_ns != 0 && started_ns != hook_state->changed_at_ns;

    if (new_state != hook_state->state || is_new_process)
        set_state(hook_state, new_state, started_ns);
}
