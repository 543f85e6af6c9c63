/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/report.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"

struct row {
    struct registry_backend_exit_info end;
    const char *files_error;
    enum registry_state state;
    const char *text;
};

static const struct row rows[] = {
    {{REGISTRY_EXIT_STOP_REQUESTED, 0, "", false}, "", REGISTRY_STOPPED, "stopped on request"},
    {{REGISTRY_EXIT_STOP_REQUESTED, 1, "", false},
     "",
     REGISTRY_STOPPED,
     "stopped on request, with requests still open after http.draintimeout"},
    {{REGISTRY_EXIT_KILLED_BY_LAUNCHER, 9, "", false},
     "",
     REGISTRY_STOPPED,
     "did not exit within 30s of SIGTERM and was killed"},
    {{REGISTRY_EXIT_ON_ITS_OWN, 2, "", false}, "", REGISTRY_BACKOFF, "exited with status 2"},
    {{REGISTRY_EXIT_ON_ITS_OWN, 2, "", false},
     "",
     REGISTRY_FAILED,
     "exited with status 2; reached the limit of 5 restarts in 1m"},
    {{REGISTRY_EXIT_ON_ITS_OWN, 1, "", false},
     "/x is not readable by user y: Permission denied",
     REGISTRY_BACKOFF,
     "exited with status 1; /x is not readable by user y: Permission denied"},
    {{REGISTRY_EXIT_SIGNALLED, 11, "", false},
     "/x is a FIFO",
     REGISTRY_FAILED,
     "was killed by signal 11 (SEGV), which regha did not send; reached the limit of 5 restarts in 1m; /x is a FIFO"},
    {{REGISTRY_EXIT_SIGNALLED, 99, "", false},
     "",
     REGISTRY_BACKOFF,
     "was killed by signal 99, which regha did not send"},
    {{REGISTRY_EXIT_OOM, 9, "", false},
     "",
     REGISTRY_BACKOFF,
     "was killed by the kernel's OOM killer"},
    {{REGISTRY_EXIT_CAUSE_UNKNOWN, 0, "", false},
     "",
     REGISTRY_BACKOFF,
     "exited with an unknown status"},
    {{REGISTRY_EXIT_PORT_IN_USE, 0, "port 5000 is in use by x", false},
     "/x is a FIFO",
     REGISTRY_BACKOFF,
     "port 5000 is in use by x"},
};

static void describes_each_exit_cause(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        char text[REGISTRY_REPORT_TEXT_BYTES];
        struct registry_fsm fsm;

        registry_fsm_init(&fsm);
        fsm.state = rows[i].state;
        fsm.drain_timeout_ns = 30 * NS_PER_S;
        fsm.restart_policy =
            (struct registry_restart_policy){.max_restarts = 5, .window_ns = 60 * NS_PER_S};
        registry_report_format_exit(&rows[i].end, rows[i].files_error, &fsm, text);
        assert_string_equal(text, rows[i].text);
    }
}

/* A long message is truncated to the buffer, but the report still mentions the restart budget. */
static void truncates_long_message(void **state)
{
    char message[400], text[REGISTRY_REPORT_TEXT_BYTES];
    const struct registry_backend_exit_info end = {REGISTRY_EXIT_START_REFUSED, 0, message, true};
    struct registry_fsm fsm;

    (void)state;
    memset(message, 'w', sizeof(message));
    message[sizeof(message) - 1] = '\0';
    registry_fsm_init(&fsm);
    fsm.state = REGISTRY_FAILED;
    fsm.restart_policy =
        (struct registry_restart_policy){.max_restarts = UINT32_MAX, .window_ns = INT64_MAX};
    registry_report_format_exit(&end, "", &fsm, text);
    assert_true(strlen(text) < sizeof(text));
    assert_non_null(strstr(text, "restarts in"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(describes_each_exit_cause),
                                       cmocka_unit_test(truncates_long_message)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
