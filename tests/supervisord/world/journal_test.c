/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Values with spaces are quoted in an event's log line, so that each becomes one journal field. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "supervisord/world/journal.h"

static void values_with_spaces_are_quoted(void **unused)
{
    static struct world_event events[WORLD_EVENTS_MAX];
    const struct journal_entry entry = {WORLD_EVENT_ELIGIBILITY_DECISION, LOG_LEVEL_WARNING, "vip",
                                        "all is well", "drained"};
    struct world world = {.events = events};
    char line[512] = "";
    int pipe_fds[2];

    (void)unused;
    assert_int_equal(pipe(pipe_fds), 0);
    const int saved_stderr = dup(STDERR_FILENO);
    dup2(pipe_fds[1], STDERR_FILENO);
    log_open("tested", LOG_LEVEL_INFO);
    journal_add(&world, monotime_now(), &entry, "said by uid %d", 7);
    dup2(saved_stderr, STDERR_FILENO);
    assert_true(read(pipe_fds[0], line, sizeof(line) - 1) > 0);
    assert_string_equal(line,
                        "warning tested: decision vrouter=vip from=\"all is well\" to=drained "
                        "reason=\"said by uid 7\"\n");
    close(pipe_fds[0]);
    close(pipe_fds[1]);
    close(saved_stderr);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(values_with_spaces_are_quoted)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
