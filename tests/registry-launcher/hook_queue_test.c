/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/jobs/hook_queue.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"

#define PROGRAMS 2

/*
 * In `events`, a letter requests that state change and '.' means that the running hook exits. In
 * `started`, each start is the change's letter followed by the program's index.
 */
static const struct {
    const char *description;
    const char *events;
    const char *started;
    uint32_t coalesced;
    bool idle;
} rows[] = {
    {"nothing wanted, nothing run", "", "", 0, true},
    {"both programs, one after the other", "a..", "a0a1", 0, true},
    {"one at a time", "a", "a0", 0, false},
    {"the same change again is none", "aaa.a.a", "a0a1", 0, true},
    {"the next change waits for the program that runs", "a..b", "a0a1b0", 0, false},
    {"a newer change leaves the rest of the old one untold", "ab...", "a0b0b1", 0, true},
    {"the newest wins, those between are not told", "abcd...", "a0d0d1", 2, true},
    {"back to the change that is being told: it goes on", "aba...", "a0a1", 1, true},
    {"one that comes between two programs", "a.b...", "a0a1b0b1", 0, true},
};

static void check_row(size_t row)
{
    struct registry_hook_queue queue;
    char started[64] = "";
    size_t used = 0, program;

    registry_hook_queue_init(&queue, (struct registry_hook_state_change){0});
    for (const char *event = rows[row].events; *event; event++) {
        if (*event == '.')
            registry_hook_queue_record_exit(&queue);
        else
            registry_hook_queue_push(&queue,
                                     (struct registry_hook_state_change){(uint8_t)*event, *event});
        if (registry_hook_queue_next_program(&queue, PROGRAMS, &program))
            used += (size_t)snprintf(started + used, sizeof(started) - used, "%c%zu",
                                     queue.current_change.state, program);
    }
    assert_string_equal(started, rows[row].started);
    assert_int_equal(queue.skipped_change_count, rows[row].coalesced);
    assert_int_equal(registry_hook_queue_is_idle(&queue), rows[row].idle);
}

static void runs_and_coalesces_hooks(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        print_message("%s\n", rows[i].description);
        check_row(i);
    }
}

static void skips_already_delivered_change(void **state)
{
    const struct registry_hook_state_change delivered = {1, 100}, later = {1, 200};
    struct registry_hook_queue queue;
    size_t program;

    (void)state;
    registry_hook_queue_init(&queue, delivered);
    registry_hook_queue_push(&queue, delivered);
    assert_false(registry_hook_queue_next_program(&queue, PROGRAMS, &program));
    registry_hook_queue_push(&queue, later);
    assert_true(registry_hook_queue_next_program(&queue, PROGRAMS, &program));
}

static void is_idle_without_programs(void **state)
{
    struct registry_hook_queue queue;
    size_t program;

    (void)state;
    registry_hook_queue_init(&queue, (struct registry_hook_state_change){0});
    registry_hook_queue_push(&queue, (struct registry_hook_state_change){1, 1});
    assert_false(registry_hook_queue_next_program(&queue, 0, &program));
    assert_true(registry_hook_queue_is_idle(&queue));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(runs_and_coalesces_hooks),
        cmocka_unit_test(skips_already_delivered_change),
        cmocka_unit_test(is_idle_without_programs),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
