/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the complete verdicts of Redis, ping, file and exec probes. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "base/monotime.h"
#include "probes/prober/redis_reply.h"
#include "probes/verdict/verdict.h"

#define SUCCESS    PROBE_OUTCOME_SUCCESS
#define FAILURE    PROBE_OUTCOME_FAILURE
#define UNKNOWN    PROBE_OUTCOME_UNKNOWN
#define NONE       PROBE_REASON_NONE
#define CONTENT    PROBE_REASON_BAD_CONTENT
#define STATUS     PROBE_REASON_BAD_STATUS
#define OTHER      PROBE_REASON_OTHER
#define DENIED     PROBE_REASON_ACCESS_DENIED
#define MAX_AGE_NS (10 * NS_PER_S)

static struct probe_verdict evaluate(const struct probe_observation *facts)
{
    struct probe_verdict verdict;

    assert_true(probe_verdict_evaluate(facts, &verdict));
    return verdict;
}

static void assert_verdict(const struct probe_verdict *verdict, enum probe_outcome outcome,
                           enum probe_failure_reason reason, const char *text)
{
    assert_string_equal(verdict->text, text);
    assert_int_equal(verdict->outcome, outcome);
    assert_int_equal(verdict->reason, reason);
}

static const struct {
    bool with_login;
    const char *wire;
    enum probe_outcome outcome;
    enum probe_failure_reason reason;
    const char *text;
} redis_cases[] = {
    {false, "+PONG\r\n", SUCCESS, NONE, "PONG in 2 ms"},
    {true, "+OK\r\n+PONG\r\n", SUCCESS, NONE, "PONG in 2 ms"},
    {false, "-NOAUTH Authentication required.\r\n", UNKNOWN, DENIED,
     "authentication required: \"NOAUTH Authentication required.\""},
    {true, "-WRONGPASS invalid\r\n", UNKNOWN, DENIED, "credentials rejected: \"WRONGPASS\""},
    {true, "+OK\r\n-NOPERM it\r\n", UNKNOWN, DENIED, "\"NOPERM it\""},
    {true, "-ERR unknown command `AUTH`, with args beginning with: `user`, `secret`\r\n", UNKNOWN,
     DENIED, "credentials rejected: \"ERR\""},
    {false, "-LOADING Redis is loading\r\n", FAILURE, STATUS, "\"LOADING Redis is loading\""},
    {false, "+PING\r\n", FAILURE, CONTENT, "\"PING\""},
    {true, "+OK\r\n-LOADING it\r\n", FAILURE, STATUS, "\"LOADING it\""},
    {true, "+PONG\r\n", FAILURE, CONTENT, "credentials rejected: \"PONG\""},
};

static void test_redis_verdicts(void **unused)
{
    const struct probe_params params = {.type = PROBE_TYPE_REDIS, .timeout_ns = NS_PER_S};
    struct probe_redis_reply reply;
    const struct probe_observation facts = {.params = &params,
                                            .transfer = PROBE_TRANSFER_DONE,
                                            .elapsed_ns = 2 * NS_PER_MS,
                                            .detail = "",
                                            .redis = &reply};

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(redis_cases); i++) {
        probe_redis_reply_clear(&reply, redis_cases[i].with_login);
        assert_int_equal(
            probe_redis_reply_feed(&reply, redis_cases[i].wire, strlen(redis_cases[i].wire)),
            PROBE_REDIS_PARSE_DONE);
        const struct probe_verdict verdict = evaluate(&facts);
        assert_verdict(&verdict, redis_cases[i].outcome, redis_cases[i].reason,
                       redis_cases[i].text);
    }
}

static const struct {
    const char *description;
    int64_t max_age_ns;
    bool mount;
    struct probe_file_observation file;
    enum probe_outcome outcome;
    enum probe_failure_reason reason;
    const char *text;
} file_cases[] = {
    {"there", 0, false, {0}, SUCCESS, NONE, "exists, checked in 2 ms"},
    {"missing", 0, false, {.error = ENOENT}, FAILURE, CONTENT, "no such file or directory"},
    {"not allowed says nothing of it",
     0,
     false,
     {.error = EACCES},
     UNKNOWN,
     OTHER,
     "permission denied for reghad"},
    {"stale", 0, true, {.error = ESTALE}, FAILURE, OTHER, "stale file handle"},
    {"a number at least",
     0,
     false,
     {.error = ENOMEM},
     FAILURE,
     OTHER,
     "cannot access the path, errno 12"},
    {"mounted", 0, true, {.is_mount_point = true}, SUCCESS, NONE, "mounted, checked in 2 ms"},
    {"only the folder below", 0, true, {0}, FAILURE, CONTENT, "the path is not a mount point"},
    {"young",
     MAX_AGE_NS,
     false,
     {.age_ns = MAX_AGE_NS},
     SUCCESS,
     NONE,
     "exists, modified 10 s ago"},
    {"old",
     MAX_AGE_NS,
     false,
     {.age_ns = MAX_AGE_NS + NS_PER_S},
     FAILURE,
     CONTENT,
     "exists, modified 11 s ago, expected at most 10 s"},
    {"a clock that was set back",
     MAX_AGE_NS,
     false,
     {.age_ns = -NS_PER_S},
     SUCCESS,
     NONE,
     "exists, modified 0.0 ms ago"},
};

static void test_file_verdicts(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(file_cases); i++) {
        const struct probe_params params = {.type = PROBE_TYPE_FILE,
                                            .timeout_ns = NS_PER_S,
                                            .file = {.max_age_ns = file_cases[i].max_age_ns,
                                                     .require_mount_point = file_cases[i].mount}};
        const struct probe_observation facts = {.params = &params,
                                                .transfer = PROBE_TRANSFER_DONE,
                                                .elapsed_ns = 2 * NS_PER_MS,
                                                .detail = "",
                                                .file = &file_cases[i].file};

        print_message("%s\n", file_cases[i].description);
        const struct probe_verdict verdict = evaluate(&facts);
        assert_verdict(&verdict, file_cases[i].outcome, file_cases[i].reason, file_cases[i].text);
    }
}

/* A registry's storage directory is still readable when its file system is full. */
static void test_full_file_system_is_not_writable(void **unused)
{
    static const struct {
        struct probe_file_observation file;
        enum probe_storage_access readable, writable;
        const char *text;
    } cases[] = {
        {{0},
         PROBE_STORAGE_ACCESS_WORKS,
         PROBE_STORAGE_ACCESS_WORKS,
         "exists and has free space, checked in 2 ms"},
        {{.is_full = true},
         PROBE_STORAGE_ACCESS_WORKS,
         PROBE_STORAGE_ACCESS_FAILS,
         "the file system is full"},
        {{.is_readonly = true},
         PROBE_STORAGE_ACCESS_WORKS,
         PROBE_STORAGE_ACCESS_FAILS,
         "the file system is mounted read-only"},
        {{.error = ENOENT},
         PROBE_STORAGE_ACCESS_FAILS,
         PROBE_STORAGE_ACCESS_UNKNOWN,
         "no such file or directory"},
    };
    const struct probe_params params = {.type = PROBE_TYPE_FILE, .file.require_free_space = true};

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const struct probe_observation facts = {.params = &params,
                                                .transfer = PROBE_TRANSFER_DONE,
                                                .elapsed_ns = 2 * NS_PER_MS,
                                                .detail = "",
                                                .file = &cases[i].file};
        const struct probe_verdict verdict = evaluate(&facts);

        assert_string_equal(verdict.text, cases[i].text);
        assert_int_equal(verdict.read_access, cases[i].readable);
        assert_int_equal(verdict.write_access, cases[i].writable);
        assert_int_equal(verdict.is_storage_full, cases[i].file.is_full);
    }
}

static const struct {
    struct probe_exec_result end;
    enum probe_outcome outcome;
    enum probe_failure_reason reason;
    const char *text;
} exec_cases[] = {
    {{PROBE_EXEC_EXITED, 0, "all well"}, SUCCESS, NONE, "exit status 0 in 2 ms, \"all well\""},
    {{PROBE_EXEC_EXITED, 0, ""}, SUCCESS, NONE, "exit status 0 in 2 ms"},
    {{PROBE_EXEC_EXITED, 1, "no table"},
     FAILURE,
     PROBE_REASON_BAD_STATUS,
     "exit status 1 in 2 ms, \"no table\""},
    {{PROBE_EXEC_EXITED, 7, ""}, FAILURE, PROBE_REASON_BAD_STATUS, "exit status 7 in 2 ms"},
    {{PROBE_EXEC_EXITED, 127, ""},
     PROBE_OUTCOME_UNKNOWN,
     PROBE_REASON_BAD_STATUS,
     "exit status 127 in 2 ms"},
    {{PROBE_EXEC_TIMEOUT, 0, ""},
     FAILURE,
     PROBE_REASON_TIMEOUT,
     "the command timed out after 1 s and was killed"},
    {{PROBE_EXEC_KILLED_BY_SIGNAL, 11, ""},
     PROBE_OUTCOME_UNKNOWN,
     PROBE_REASON_OTHER,
     "the command was killed by signal 11"},
    {{PROBE_EXEC_NOT_STARTED, 0, "no policy"},
     PROBE_OUTCOME_UNKNOWN,
     PROBE_REASON_OTHER,
     "the command was not run, \"no policy\""},
};

static void test_exec_verdicts(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(exec_cases); i++) {
        const struct probe_params params = {.type = PROBE_TYPE_EXEC, .timeout_ns = NS_PER_S};
        const struct probe_observation facts = {.params = &params,
                                                .transfer = PROBE_TRANSFER_DONE,
                                                .elapsed_ns = 2 * NS_PER_MS,
                                                .detail = "",
                                                .exec = &exec_cases[i].end};

        print_message("%s\n", exec_cases[i].text);
        const struct probe_verdict verdict = evaluate(&facts);
        assert_verdict(&verdict, exec_cases[i].outcome, exec_cases[i].reason, exec_cases[i].text);
    }
}

static const struct {
    enum probe_type type;
    enum probe_transfer_result transfer;
    enum probe_transfer_stage stage;
    enum probe_outcome outcome;
    enum probe_failure_reason reason;
    const char *text;
    bool by_arp;
} transfer_cases[] = {
    {PROBE_TYPE_PING, PROBE_TRANSFER_DONE, PROBE_STAGE_AWAIT_ECHO_REPLY, SUCCESS, NONE,
     "ping reply in 2 ms", false},
    {PROBE_TYPE_PING, PROBE_TRANSFER_TIMEOUT, PROBE_STAGE_AWAIT_ECHO_REPLY, FAILURE,
     PROBE_REASON_TIMEOUT, "no ping reply in 1 s", false},
    {PROBE_TYPE_PING, PROBE_TRANSFER_TIMEOUT, PROBE_STAGE_AWAIT_ECHO_REPLY, SUCCESS, NONE,
     "no ping reply, but the host answers ARP", true},
    {PROBE_TYPE_FILE, PROBE_TRANSFER_TIMEOUT, PROBE_STAGE_ACCESS_FILE, FAILURE,
     PROBE_REASON_TIMEOUT, "the file system did not respond in 1 s", false},
    {PROBE_TYPE_REDIS, PROBE_TRANSFER_BAD_PROTOCOL, PROBE_STAGE_AWAIT_RESPONSE, FAILURE, CONTENT,
     "the response is not from Redis", false},
    {PROBE_TYPE_REDIS, PROBE_TRANSFER_TIMEOUT, PROBE_STAGE_AWAIT_RESPONSE, FAILURE,
     PROBE_REASON_TIMEOUT, "connected, but no response in 1 s", false},
};

static void test_transfer_result_verdicts(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(transfer_cases); i++) {
        const struct probe_params params = {.type = (uint8_t)transfer_cases[i].type,
                                            .timeout_ns = NS_PER_S};
        const struct probe_observation facts = {.params = &params,
                                                .transfer = transfer_cases[i].transfer,
                                                .has_arp_entry = transfer_cases[i].by_arp,
                                                .stage = transfer_cases[i].stage,
                                                .elapsed_ns = 2 * NS_PER_MS,
                                                .detail = ""};
        const struct probe_verdict verdict = evaluate(&facts);

        assert_verdict(&verdict, transfer_cases[i].outcome, transfer_cases[i].reason,
                       transfer_cases[i].text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_redis_verdicts),
        cmocka_unit_test(test_file_verdicts),
        cmocka_unit_test(test_full_file_system_is_not_writable),
        cmocka_unit_test(test_exec_verdicts),
        cmocka_unit_test(test_transfer_result_verdicts),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
