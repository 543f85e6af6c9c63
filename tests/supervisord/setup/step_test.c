/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The request of each command line, and the step for each pair of request and state. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/macro.h"
#include "base/os/options.h"
#include "supervisord/tools/setup/choices/arguments.h"
#include "supervisord/tools/setup/model/step.h"

#define IN(state)    (1U << SETUP_STATE_##state)
#define IN_ANY_STATE (IN(COUNT) - 1)

static const struct rule {
    enum setup_request request;
    unsigned states;
    enum setup_step step;
} rules[] = {
    {SETUP_REQUEST_SET_UP, IN(NEW), SETUP_STEP_CREATE},
    {SETUP_REQUEST_SET_UP, IN(ANSWERS_SAVED) | IN(DRAFT), SETUP_STEP_REVIEW_DRAFT},
    {SETUP_REQUEST_SET_UP,
     IN(INVALID) | IN(CONFIGURED) | IN(ADOPTING_HERE) | IN(ADOPTING_ELSEWHERE) | IN(ADOPTED),
     SETUP_STEP_CHANGE},
    {SETUP_REQUEST_SET_UP, IN(PURGED), SETUP_STEP_REFUSE_PURGED},
    {SETUP_REQUEST_ADOPT, IN(NEW) | IN(ANSWERS_SAVED), SETUP_STEP_BEGIN_ADOPTION},
    {SETUP_REQUEST_ADOPT, IN(ADOPTING_HERE) | IN(ADOPTED), SETUP_STEP_CONTINUE_ADOPTION},
    {SETUP_REQUEST_ADOPT, IN(ADOPTING_ELSEWHERE), SETUP_STEP_REFUSE_ADOPTING},
    {SETUP_REQUEST_ADOPT, IN(DRAFT) | IN(CONFIGURED), SETUP_STEP_REFUSE_OWN_REGISTRY},
    {SETUP_REQUEST_ADOPT, IN(PURGED), SETUP_STEP_REFUSE_PURGED},
    {SETUP_REQUEST_ADOPT, IN(INVALID), SETUP_STEP_REFUSE_INVALID},
    {SETUP_REQUEST_MOVE, IN(DRAFT) | IN(CONFIGURED), SETUP_STEP_MOVE},
    {SETUP_REQUEST_MOVE, IN(ADOPTED), SETUP_STEP_MOVE},
    {SETUP_REQUEST_MOVE, IN(ADOPTING_HERE) | IN(ADOPTING_ELSEWHERE), SETUP_STEP_REFUSE_ADOPTING},
    {SETUP_REQUEST_MOVE, IN(NEW) | IN(ANSWERS_SAVED), SETUP_STEP_REFUSE_NO_REGISTRY},
    {SETUP_REQUEST_MOVE, IN(PURGED), SETUP_STEP_REFUSE_PURGED},
    {SETUP_REQUEST_MOVE, IN(INVALID), SETUP_STEP_REFUSE_INVALID},
    {SETUP_REQUEST_JOIN, IN_ANY_STATE, SETUP_STEP_JOIN},
    {SETUP_REQUEST_RESTORE, IN_ANY_STATE, SETUP_STEP_RESTORE},
    {SETUP_REQUEST_RECOVER_STORE, IN_ANY_STATE, SETUP_STEP_RECOVER_STORE},
    {SETUP_REQUEST_RESET, IN_ANY_STATE, SETUP_STEP_RESET},
};

static void check_pair(enum setup_request request, enum setup_state state)
{
    const enum setup_step step = setup_step_choose(request, state);
    size_t rule_count = 0;

    for (const struct rule *rule = rules; rule < rules + ARRAY_SIZE(rules); rule++) {
        if (rule->request != request || !(rule->states & 1U << state))
            continue;
        rule_count++;
        if (step != rule->step)
            fail_msg("request %d in state %d gets step %d, not %d", (int)request, (int)state,
                     (int)step, (int)rule->step);
    }
    if (rule_count != 1)
        fail_msg("request %d in state %d has %zu rules", (int)request, (int)state, rule_count);
}

static void test_each_request_has_one_step_in_each_state(void **unused)
{
    (void)unused;
    for (enum setup_request request = 0; request < SETUP_REQUEST_COUNT; request++)
        for (enum setup_state state = 0; state < SETUP_STATE_COUNT; state++)
            check_pair(request, state);
}

/* The options point into a buffer that the next call overwrites. */
static int parse(const char *line, struct setup_options *ret_options)
{
    static char text[256];
    char *argv[16] = {NULL};
    int argc = 0;

    snprintf(text, sizeof(text), "regha-setup %s", line);
    for (char *rest = text; rest;)
        argv[argc++] = strsep(&rest, " ");
    return setup_arguments_parse(argc, argv, ret_options);
}

static void test_commands_and_their_older_forms_make_the_same_request(void **unused)
{
    static const struct {
        const char *line;
        enum setup_request request;
        const char *join_source;
    } cases[] = {
        {"--yes", SETUP_REQUEST_SET_UP, NULL},
        {"adopt", SETUP_REQUEST_ADOPT, NULL},
        {"adopt registry --open --cutover", SETUP_REQUEST_ADOPT, NULL},
        {"join", SETUP_REQUEST_JOIN, "-"},
        {"join - -j", SETUP_REQUEST_JOIN, "-"},
        {"--join -", SETUP_REQUEST_JOIN, "-"},
        {"join join --keep-join-file", SETUP_REQUEST_JOIN, "join"},
        {"--join join --keep-join-file", SETUP_REQUEST_JOIN, "join"},
        {"store move --directory /srv", SETUP_REQUEST_MOVE, NULL},
        {"--move --folder /srv", SETUP_REQUEST_MOVE, NULL},
        {"store move --end", SETUP_REQUEST_MOVE, NULL},
        {"--move", SETUP_REQUEST_MOVE, NULL},
        {"--restore /srv --snapshot 2026", SETUP_REQUEST_RESTORE, NULL},
        {"--recover-store -y", SETUP_REQUEST_RECOVER_STORE, NULL},
        {"reset --force --dry-run", SETUP_REQUEST_RESET, NULL},
    };
    struct setup_options options;

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        if (parse(cases[i].line, &options) != SETUP_ARGUMENTS_CONTINUE || options.conflict ||
            options.request != cases[i].request)
            fail_msg("wrong request for %s", cases[i].line);
        if (cases[i].join_source)
            assert_string_equal(options.join_source, cases[i].join_source);
    }
}

static void test_vip_and_directory_keep_their_older_names(void **unused)
{
    static const char *const lines[] = {"--vip 192.0.2.1 --directory /srv/",
                                        "--address 192.0.2.1 --folder /srv",
                                        "-a 192.0.2.1 --directory /srv"};
    struct setup_options options;

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(lines); i++) {
        assert_int_equal(parse(lines[i], &options), SETUP_ARGUMENTS_CONTINUE);
        assert_string_equal(options.given.answers.virtual_address, "192.0.2.1");
        assert_string_equal(options.given.answers.directory, "/srv");
    }
}

static void test_a_command_refuses_the_options_of_other_jobs(void **unused)
{
    static const char *const lines[] = {"join --tls",
                                        "join a b",
                                        "adopt a b",
                                        "adopt --recommended",
                                        "--cutover",
                                        "--adopt",
                                        "--open --login ci",
                                        "--no-tls --public-name a.example",
                                        "--constrain-ca",
                                        "store",
                                        "store move",
                                        "store move --end --directory /srv",
                                        "store move --directory /srv --port 1",
                                        "--end",
                                        "reset --move",
                                        "--recover-store --tls"};
    struct setup_options options;

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(lines); i++)
        if (parse(lines[i], &options) != OPTIONS_USAGE_ERROR)
            fail_msg("accepted: %s", lines[i]);
    assert_int_equal(parse("--move --join -", &options), SETUP_ARGUMENTS_CONTINUE);
    assert_non_null(options.conflict);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_request_has_one_step_in_each_state),
        cmocka_unit_test(test_commands_and_their_older_forms_make_the_same_request),
        cmocka_unit_test(test_vip_and_directory_keep_their_older_names),
        cmocka_unit_test(test_a_command_refuses_the_options_of_other_jobs),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
