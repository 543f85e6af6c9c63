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
    enum registry_hook_state told;
    enum registry_hook_state former;
    int64_t since_ns;
};

/* One after the other; each step is at its place in the list, from 1. */
static const struct step steps[] = {
    {VRRP_INITIALIZE, false, REGISTRY_HOOK_NONE, REGISTRY_HOOK_NONE, 0},
    {VRRP_BACKUP, true, REGISTRY_HOOK_BACKUP, REGISTRY_HOOK_NONE, 2},
    {VRRP_ACTIVE, true, REGISTRY_HOOK_MASTER, REGISTRY_HOOK_BACKUP, 3},
    {VRRP_INITIALIZE, false, REGISTRY_HOOK_MASTER, REGISTRY_HOOK_BACKUP, 3}, /* it was restarted */
    {VRRP_ACTIVE, true, REGISTRY_HOOK_MASTER, REGISTRY_HOOK_BACKUP, 3},      /* and resumes */
    {VRRP_INITIALIZE, true, REGISTRY_HOOK_FAULT, REGISTRY_HOOK_MASTER, 6},   /* its link is gone */
    {VRRP_BACKUP, true, REGISTRY_HOOK_BACKUP, REGISTRY_HOOK_FAULT, 7},
};

static void follows_a_life(void **state)
{
    struct hook_state turn = {0};

    (void)state;
    for (size_t at = 0; at < ARRAY_SIZE(steps); at++) {
        hook_state_update_router(&turn, steps[at].state, (int64_t)at + 1, steps[at].is_decided);
        assert_int_equal(turn.state, steps[at].told);
        assert_int_equal(turn.previous, steps[at].former);
        assert_int_equal(turn.since_ns, steps[at].since_ns);
    }
}

struct registry_step {
    enum registry_state state;
    int64_t started_ns;
    enum registry_state told;
    int64_t since_ns;
    bool changes;
};

static const struct registry_step registry_steps[] = {
    {REGISTRY_STOPPED, 0, REGISTRY_STOPPED, 0, true},
    {REGISTRY_STOPPED, 0, REGISTRY_STOPPED, 0, false},
    {REGISTRY_STARTING, 5, REGISTRY_STARTING, 5, true},
    {REGISTRY_RUNNING, 5, REGISTRY_RUNNING, 5, true},
    {REGISTRY_RUNNING, 5, REGISTRY_RUNNING, 5, false},
    {REGISTRY_RUNNING, 7, REGISTRY_RUNNING, 7, true}, /* another process, whose start was missed */
    {REGISTRY_STOPPED, 7, REGISTRY_STOPPED, 7, true},
    {REGISTRY_STOPPED, 0, REGISTRY_STOPPED, 7, false}, /* a launcher that is new */
    {REGISTRY_FAILED, 0, REGISTRY_FAILED, 0, true},
};

static void follows_a_registry(void **state)
{
    struct hook_state turn = {0};

    (void)state;
    for (size_t at = 0; at < ARRAY_SIZE(registry_steps); at++) {
        const struct registry_step *step = &registry_steps[at];
        const unsigned before = turn.state;

        hook_state_update_registry(&turn, step->state, step->started_ns);
        assert_int_equal(turn.state, REGISTRY_HOOK_REGISTRY + step->told);
        assert_int_equal(turn.since_ns, step->since_ns);
        if (step->changes)
            assert_int_equal(turn.previous, before);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(follows_a_life),
                                       cmocka_unit_test(follows_a_registry)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
