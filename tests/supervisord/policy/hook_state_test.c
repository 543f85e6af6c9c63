/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/hook_state.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/macro.h"

struct step {
    enum vrrp_state state;
    bool is_decided;
    enum registry_hook_state reported;
    enum registry_hook_state previous;
    int64_t since_ns;
};

/* Consecutive steps. The time of each step is its position in the list, counted from 1. */
static const struct step steps[] = {
    {VRRP_INITIALIZE, false, REGISTRY_HOOK_STATE_NONE, REGISTRY_HOOK_STATE_NONE, 0},
    {VRRP_BACKUP, true, REGISTRY_HOOK_STATE_BACKUP, REGISTRY_HOOK_STATE_NONE, 2},
    {VRRP_ACTIVE, true, REGISTRY_HOOK_STATE_MASTER, REGISTRY_HOOK_STATE_BACKUP, 3},
    /* regha-vrrp was restarted. */
    {VRRP_INITIALIZE, false, REGISTRY_HOOK_STATE_MASTER, REGISTRY_HOOK_STATE_BACKUP, 3},
    /* regha-vrrp resumes. */
    {VRRP_ACTIVE, true, REGISTRY_HOOK_STATE_MASTER, REGISTRY_HOOK_STATE_BACKUP, 3},
    /* The link is down. */
    {VRRP_INITIALIZE, true, REGISTRY_HOOK_STATE_FAULT, REGISTRY_HOOK_STATE_MASTER, 6},
    {VRRP_BACKUP, true, REGISTRY_HOOK_STATE_BACKUP, REGISTRY_HOOK_STATE_FAULT, 7},
};

static void hook_state_follows_router_transitions(void **state)
{
    struct hook_state hook_state = {0};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
        hook_state_update_router(&hook_state, steps[i].state, (int64_t)i + 1, steps[i].is_decided);
        assert_int_equal(hook_state.state, steps[i].reported);
        assert_int_equal(hook_state.previous_state, steps[i].previous);
        assert_int_equal(hook_state.changed_at_ns, steps[i].since_ns);
    }
}

struct registry_step {
    enum registry_state state;
    int64_t started_ns;
    enum registry_state reported;
    int64_t since_ns;
    bool changes;
};

static const struct registry_step registry_steps[] = {
    {REGISTRY_STOPPED, 0, REGISTRY_STOPPED, 0, true},
    {REGISTRY_STOPPED, 0, REGISTRY_STOPPED, 0, false},
    {REGISTRY_STARTING, 5, REGISTRY_STARTING, 5, true},
    {REGISTRY_RUNNING, 5, REGISTRY_RUNNING, 5, true},
    {REGISTRY_RUNNING, 5, REGISTRY_RUNNING, 5, false},
    {REGISTRY_RUNNING, 7, REGISTRY_RUNNING, 7, true}, /* A new process whose start was missed. */
    {REGISTRY_STOPPED, 7, REGISTRY_STOPPED, 7, true},
    {REGISTRY_STOPPED, 0, REGISTRY_STOPPED, 7, false}, /* The launcher was restarted. */
    {REGISTRY_FAILED, 0, REGISTRY_FAILED, 0, true},
};

static void hook_state_follows_registry_transitions(void **state)
{
    struct hook_state hook_state = {0};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(registry_steps); i++) {
        const struct registry_step *step = &registry_steps[i];
        const unsigned before = hook_state.state;

        hook_state_update_registry(&hook_state, step->state, step->started_ns);
        assert_int_equal(hook_state.state, REGISTRY_HOOK_REGISTRY_STATE_OFFSET + step->reported);
        assert_int_equal(hook_state.changed_at_ns, step->since_ns);
        if (step->changes)
            assert_int_equal(hook_state.previous_state, before);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(hook_state_follows_router_transitions),
                                       cmocka_unit_test(hook_state_follows_registry_transitions)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
