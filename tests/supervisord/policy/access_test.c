/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Feeds access records to a ledger, in the form in which the registry and nginx send them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/policy/access/ledger.h"

#define BLOB     "/v2/app/blobs/sha256:0123"
#define MANIFEST "/v2/app/manifests/v1"
#define UPLOAD   "/v2/app/blobs/uploads/6f1c?_state=x"
#define TOKEN    "0123456789ab"

struct request {
    bool is_from_proxy;
    unsigned status;
    const char *method, *uri;
    const char *login, *token, *user, *address, *cause; /* Optional. */
    unsigned bytes;
};

static struct access_ledger ledger;
static struct monotime now;

static int reset(void **state)
{
    (void)state;
    memset(&ledger, 0, sizeof(ledger));
    now.ns = 1000 * NS_PER_S;
    return 0;
}

static void wait_s(int seconds)
{
    now = monotime_add(now, seconds * NS_PER_S);
}

static size_t receive(const char *text)
{
    char datagram[2048];
    struct access_record_reader reader;
    struct access_record record;
    size_t count = 0;

    snprintf(datagram, sizeof(datagram), "%s", text);
    if (!access_record_start_reading(datagram, &reader))
        return 0;
    for (; access_record_read(&reader, &record); count++)
        access_ledger_add(&ledger, record, now);
    return count;
}

static const char *get_or(const char *text, const char *fallback)
{
    return text ? text : fallback;
}

static void add(struct request request)
{
    const bool is_proxy = request.is_from_proxy;
    char text[2048];

    snprintf(text, sizeof(text), "%s: %u\t%u\t1500\t%s\t%s\t%s\t%s\t%s\tthe reason\t%s\t%s",
             is_proxy ? "<190>Jan  4 01:02:03 nginx" : "registry", request.status, request.bytes,
             get_or(request.address, "192.0.2.7"),
             get_or(request.login, is_proxy ? "presented" : "valid"), get_or(request.token, ""),
             get_or(request.user, is_proxy ? "" : "alice"), get_or(request.cause, ""),
             request.method, request.uri);
    assert_int_equal(receive(text), 1);
}

/* Sends the request every `interval_s`, the last time after `seconds`. */
static void repeat(struct request request, int interval_s, int seconds)
{
    add(request);
    for (int elapsed_s = 0; elapsed_s < seconds; elapsed_s += interval_s) {
        wait_s(interval_s);
        add(request);
    }
}

static enum access_level get_level(enum access_alarm alarm)
{
    return access_ledger_evaluate(&ledger, alarm, now, NULL);
}

static int find_alarm(void)
{
    for (enum access_alarm alarm = 0; alarm < ACCESS_ALARM_COUNT; alarm++)
        if (get_level(alarm) != ACCESS_LEVEL_NONE)
            return (int)alarm;
    return -1;
}

static uint64_t count_result(enum access_result result)
{
    uint64_t count = 0;

    for (size_t source = 0; source < ACCESS_SOURCE_COUNT; source++)
        for (size_t operation = 0; operation < ACCESS_OPERATION_COUNT; operation++)
            count += ledger.request_counts[source][operation][result];
    return count;
}

static void test_malformed_records_are_skipped(void **state)
{
    (void)state;
    assert_int_equal(receive("no header"), 0);
    assert_int_equal(receive("registry: "), 0);
    assert_int_equal(receive("registry: 200\t1\t1\n"
                             "2000\t1\t1\t\t\t\t\t\t\tGET\t/v2/\n"
                             "200\t1\t9999999999999999\t\t\t\t\t\t\tGET\t/v2/\n"
                             "200\tjunk\t1\t\tlater\t\t\tlater\t\tGET\t/v2/\tlater field\n"),
                     1);
    assert_int_equal(count_result(ACCESS_RESULT_SUCCESS), 1);
}

static void test_routes(void **state)
{
    static const struct {
        const char *method, *uri;
        enum access_step step;
        const char *repository, *reference;
    } cases[] = {
        {"HEAD", "/v2/a/b/manifests/v1?ns=docker.io", ACCESS_STEP_PULL_MANIFEST, "a/b", "v1"},
        {"PUT", "/prefix/v2/a/manifests/v1", ACCESS_STEP_PUSH_MANIFEST, "a", "v1"},
        {"GET", "/v2/v2/blobs/manifests/blobs", ACCESS_STEP_PULL_MANIFEST, "v2/blobs", "blobs"},
        {"GET", "/v2/manifests/blobs/sha256:1", ACCESS_STEP_PULL_BLOB, "manifests", "sha256:1"},
        {"HEAD", BLOB, ACCESS_STEP_BLOB_LOOKUP, "app", "sha256:0123"},
        {"POST", "/v2/a/blobs/uploads/?from=b/c&mount=x", ACCESS_STEP_UPLOAD_START, "a", ""},
        {"PATCH", UPLOAD, ACCESS_STEP_UPLOAD_DATA, "app", ""},
        {"PUT", UPLOAD, ACCESS_STEP_UPLOAD_END, "app", ""},
        {"DELETE", MANIFEST, ACCESS_STEP_DELETE, "app", "v1"},
        {"DELETE", UPLOAD, ACCESS_STEP_OTHER, "", ""},
        {"GET", "/v2/", ACCESS_STEP_OTHER, "", ""},
        {"GET", "/v2/../a/manifests/v1", ACCESS_STEP_OTHER, "", ""},
        {"GET", "/v2/<b>/manifests/v1", ACCESS_STEP_OTHER, "", ""},
        {"GET", "/auth/token?scope=repository%3Apush%3Apull", ACCESS_STEP_PULL_LOGIN, "", ""},
        {"GET", "/auth/token?scope=repository%3Aa%3Apull%2Cpush&x", ACCESS_STEP_PUSH_LOGIN, "", ""},
        {"GET", "/token?scope=repository:a:push,pull", ACCESS_STEP_PUSH_LOGIN, "", ""},
    };
    struct access_route route;

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        assert_true(access_route_parse(cases[i].method, cases[i].uri, &route));
        if (route.step != cases[i].step)
            fail_msg("%s %s has step %d", cases[i].method, cases[i].uri, route.step);
        assert_string_equal(route.repository, cases[i].repository);
        assert_string_equal(route.reference, cases[i].reference);
    }
    assert_false(access_route_parse("GET", "/index.html?/v2/", &route));
}

#define NO_ALARM (-1)
#define FROM_REGISTRY(...)                                                                         \
    {                                                                                              \
        false, __VA_ARGS__                                                                         \
    }
#define FROM_PROXY(...)                                                                            \
    {                                                                                              \
        true, __VA_ARGS__                                                                          \
    }
#define RESULT(name) ACCESS_RESULT_##name
#define ALARM(name)  ACCESS_ALARM_##name

static const struct {
    struct request request;
    enum access_result result;
    int alarm; /* If the request is repeated for a minute. */
} results[] = {
    {FROM_REGISTRY(307, "GET", .uri = BLOB), RESULT(SUCCESS), NO_ALARM},
    {FROM_REGISTRY(401, "PUT", MANIFEST, .login = "presented"), RESULT(CHALLENGE), NO_ALARM},
    {FROM_REGISTRY(404, "HEAD", .uri = BLOB), RESULT(NOT_FOUND), NO_ALARM},
    {FROM_REGISTRY(404, "GET", .uri = MANIFEST), RESULT(NOT_FOUND), NO_ALARM},
    {FROM_REGISTRY(404, "GET", BLOB, .cause = "upstream"), RESULT(NOT_FOUND), NO_ALARM},
    {FROM_REGISTRY(404, "GET", BLOB, .login = "presented"), RESULT(NOT_FOUND), NO_ALARM},
    {FROM_REGISTRY(404, "GET", .uri = BLOB), RESULT(REFUSED), ALARM(PULLS_REFUSED)},
    {FROM_REGISTRY(416, "GET", .uri = BLOB), RESULT(INVALID), NO_ALARM},
    {FROM_REGISTRY(500, "PATCH", UPLOAD, .cause = "cancelled"), RESULT(CANCELLED), NO_ALARM},
    {FROM_REGISTRY(500, "PATCH", UPLOAD, .cause = "malformed"), RESULT(INVALID), NO_ALARM},
    {FROM_REGISTRY(400, "PUT", MANIFEST, .login = "open"), RESULT(INVALID), NO_ALARM},
    {FROM_REGISTRY(405, "PUT", MANIFEST, .login = "open"), RESULT(REFUSED), NO_ALARM},
    {FROM_REGISTRY(500, "GET", BLOB, .cause = "upstream"), RESULT(FAILED), NO_ALARM},
    {FROM_REGISTRY(429, "GET", BLOB, .cause = "upstream"), RESULT(REFUSED), NO_ALARM},
    {FROM_REGISTRY(503, "GET", BLOB, .login = "none"), RESULT(FAILED), NO_ALARM},
    {FROM_REGISTRY(500, "DELETE", .uri = MANIFEST), RESULT(FAILED), NO_ALARM},
    {FROM_REGISTRY(500, "PUT", .uri = UPLOAD), RESULT(FAILED), ALARM(PUSHES_FAILING)},
    {FROM_REGISTRY(500, "GET", BLOB, .login = "open"), RESULT(FAILED), ALARM(PULLS_FAILING)},
    {FROM_REGISTRY(200, "GET", BLOB, .cause = "aborted"), RESULT(FAILED), ALARM(PULLS_FAILING)},
    {FROM_REGISTRY(500, "PUT", MANIFEST, .cause = "policy"), RESULT(REFUSED),
     ALARM(PUSHES_REFUSED)},
    {FROM_REGISTRY(403, "PUT", .uri = MANIFEST), RESULT(REFUSED), ALARM(PUSHES_REFUSED)},
    {FROM_REGISTRY(404, "PATCH", .uri = UPLOAD), RESULT(REFUSED), ALARM(PUSHES_REFUSED)},

    {FROM_PROXY(403, "GET", BLOB, .login = "none"), RESULT(REFUSED), NO_ALARM},
    {FROM_PROXY(400, "GET", BLOB, .token = TOKEN), RESULT(INVALID), NO_ALARM},
    {FROM_PROXY(501, "PUT", UPLOAD, .token = TOKEN), RESULT(INVALID), NO_ALARM},
    {FROM_PROXY(502, "PUT", UPLOAD, .cause = "connected"), RESULT(FAILED), NO_ALARM},
    {FROM_PROXY(413, "POST", .uri = "/auth/token"), RESULT(INVALID), NO_ALARM},
    {FROM_PROXY(405, "POST", .uri = "/auth/token"), RESULT(INVALID), NO_ALARM},
    {FROM_PROXY(401, "GET", .uri = "/auth/token"), RESULT(CHALLENGE), NO_ALARM},
    {FROM_PROXY(403, "POST", .uri = "/auth/token"), RESULT(REFUSED), ALARM(PULLS_REFUSED)},
    {FROM_PROXY(401, "GET", BLOB, .token = TOKEN), RESULT(REFUSED), ALARM(PULLS_REFUSED)},
    {FROM_PROXY(404, "HEAD", .uri = BLOB), RESULT(REFUSED), ALARM(PUSHES_REFUSED)},
    {FROM_PROXY(413, "PATCH", .uri = UPLOAD), RESULT(REFUSED), ALARM(PUSHES_REFUSED)},
    {FROM_PROXY(504, "PUT", UPLOAD, .cause = "connected"), RESULT(FAILED), ALARM(PUSHES_FAILING)},
};

static void test_results_and_their_alarms(void **state)
{
    for (size_t i = 0; i < ARRAY_SIZE(results); i++) {
        reset(state);
        repeat(results[i].request, 1, 59);
        if (count_result(results[i].result) != 60 || find_alarm() != results[i].alarm)
            fail_msg("row %zu has another result, or the alarm %d", i, find_alarm());
        assert_true(!results[i].request.is_from_proxy ||
                    access_result_can_come_from_proxy(results[i].result));
    }
}

static const struct request failed_pull = {.status = 500, .method = "GET", .uri = BLOB};
static const struct request other_failed_pull = {
    .status = 500, .method = "GET", .uri = "/v2/other/blobs/sha256:4567"};
static const struct request good_pull = {.status = 200, .method = "GET", .uri = BLOB};
static const struct request other_good_pull = {
    .status = 200, .method = "GET", .uri = "/v2/other/blobs/sha256:4567"};

static void test_burst_of_a_failover_raises_no_alarm(void **state)
{
    (void)state;
    for (int second = 0; second < 29; second++, wait_s(1)) {
        add(failed_pull);
        add(other_failed_pull);
        assert_int_equal(find_alarm(), NO_ALARM);
    }
    wait_s(120);
    repeat(failed_pull, 1, 29);
    assert_int_equal(find_alarm(), NO_ALARM);
    access_ledger_end_streaks(&ledger);
    repeat(failed_pull, 1, 29);
    assert_int_equal(find_alarm(), NO_ALARM);
}

static void test_occasional_errors_raise_no_alarm(void **state)
{
    struct request other_client = other_failed_pull;

    other_client.address = "192.0.2.8";
    for (int minute = 0; minute < 10; minute++) {
        add(failed_pull);
        repeat(good_pull, 1, 60);
        assert_int_equal(find_alarm(), NO_ALARM);
    }
    reset(state);
    for (int minute = 0; minute < 10; minute++) {
        add(minute % 2 ? failed_pull : other_client);
        repeat((struct request)FROM_REGISTRY(200, "GET", .uri = "/v2/third/blobs/a:1"), 1, 60);
        assert_int_equal(find_alarm(), NO_ALARM);
    }
}

static void test_frequent_errors_are_noticed_although_retries_work(void **state)
{
    (void)state;
    for (int second = 0; second <= 30; second += 2) {
        add(failed_pull);
        repeat(good_pull, 1, 2);
    }
    assert_int_equal(find_alarm(), ALARM(PULLS_FAILING));
}

static void test_slow_client_is_noticed_beside_working_ones(void **state)
{
    const struct access_streak *streak;

    (void)state;
    for (int attempt = 0; attempt < 6; attempt++) {
        add(failed_pull);
        repeat(other_good_pull, 1, 50);
        assert_int_equal(access_ledger_evaluate(&ledger, ALARM(PULLS_FAILING), now, &streak),
                         attempt < 2 ? ACCESS_LEVEL_NONE : ACCESS_LEVEL_NOTE);
    }
    assert_int_equal(streak->error_count, 6);
    assert_string_equal(streak->latest.user, "alice");
    assert_string_equal(streak->latest.reason, "the reason");
    wait_s(40);
    assert_int_equal(find_alarm(), NO_ALARM);
}

static void test_small_uploads_do_not_hide_a_size_limit(void **state)
{
    const struct request large = FROM_PROXY(413, "PATCH", UPLOAD, .bytes = 9000);
    struct request accepted = FROM_REGISTRY(202, "PATCH", UPLOAD, .bytes = 500);

    (void)state;
    repeat(large, 20, 40);
    repeat(accepted, 1, 20);
    assert_int_equal(find_alarm(), ALARM(PUSHES_REFUSED));
    accepted.bytes = 9000;
    add(accepted);
    assert_int_equal(find_alarm(), NO_ALARM);
}

static void test_alarm_ends_after_a_success_or_a_long_pause(void **state)
{
    (void)state;
    repeat(failed_pull, 15, 30);
    add(good_pull);
    wait_s(9);
    assert_int_equal(find_alarm(), ALARM(PULLS_FAILING));
    wait_s(1);
    assert_int_equal(find_alarm(), NO_ALARM);
    repeat(failed_pull, 15, 30);
    wait_s(299);
    assert_int_equal(find_alarm(), ALARM(PULLS_FAILING));
    wait_s(1);
    assert_int_equal(find_alarm(), NO_ALARM);
}

static void test_refused_login_ends_with_the_next_pull(void **state)
{
    (void)state;
    repeat((struct request)FROM_PROXY(403, "GET", .uri = "/auth/token"), 1, 30);
    assert_int_equal(find_alarm(), ALARM(PULLS_REFUSED));
    repeat(good_pull, 10, 10);
    assert_int_equal(find_alarm(), NO_ALARM);
}

static void test_degrades_only_if_most_fail_for_several_victims(void **state)
{
    struct request other_client = failed_pull;

    repeat(failed_pull, 1, 60);
    assert_int_equal(get_level(ALARM(PULLS_FAILING)), ACCESS_LEVEL_NOTE);
    add(other_failed_pull);
    assert_int_equal(get_level(ALARM(PULLS_FAILING)), ACCESS_LEVEL_NOTE);
    add(other_failed_pull);
    assert_int_equal(get_level(ALARM(PULLS_FAILING)), ACCESS_LEVEL_DEGRADED);
    for (int i = 0; i < ACCESS_STREAK_HISTORY_LENGTH / 2; i++)
        add(other_good_pull);
    assert_int_equal(get_level(ALARM(PULLS_FAILING)), ACCESS_LEVEL_NOTE);
    reset(state);
    other_client.address = "192.0.2.8";
    repeat(failed_pull, 15, 15);
    repeat(other_client, 15, 15);
    assert_int_equal(get_level(ALARM(PULLS_FAILING)), ACCESS_LEVEL_DEGRADED);
    wait_s(120);
    assert_int_equal(get_level(ALARM(PULLS_FAILING)), ACCESS_LEVEL_NOTE);
}

static void test_refusals_never_degrade(void **state)
{
    (void)state;
    repeat((struct request)FROM_REGISTRY(403, "PUT", MANIFEST, .user = "bob"), 1, 30);
    repeat((struct request)FROM_REGISTRY(403, "PUT", .uri = MANIFEST), 1, 5);
    assert_int_equal(get_level(ALARM(PUSHES_REFUSED)), ACCESS_LEVEL_NOTE);
}

static void fail_in_two_repositories(struct request request)
{
    repeat(request, 1, 30);
    request.uri = other_failed_pull.uri;
    repeat(request, 1, 5);
}

static void test_only_a_valid_login_degrades(void **state)
{
    const struct request from_proxy = FROM_PROXY(503, "GET", BLOB, .token = TOKEN);
    const struct access_streak *streak;

    (void)state;
    fail_in_two_repositories((struct request)FROM_REGISTRY(500, "GET", BLOB, .login = "presented"));
    add((struct request)FROM_REGISTRY(200, "GET", MANIFEST, "presented", .token = TOKEN));
    fail_in_two_repositories(from_proxy);
    assert_int_equal(get_level(ALARM(PULLS_FAILING)), ACCESS_LEVEL_NOTE);
    add((struct request)FROM_REGISTRY(200, "GET", MANIFEST, .token = TOKEN));
    fail_in_two_repositories(from_proxy);
    assert_int_equal(access_ledger_evaluate(&ledger, ALARM(PULLS_FAILING), now, &streak),
                     ACCESS_LEVEL_DEGRADED);
    assert_string_equal(streak->latest.user, "alice");
}

static void test_totals_cover_a_quarter_of_an_hour(void **state)
{
    (void)state;
    repeat((struct request)FROM_REGISTRY(200, "GET", MANIFEST, .bytes = 10), 60, 30 * 60);
    add((struct request)FROM_REGISTRY(200, "HEAD", .uri = MANIFEST));
    add((struct request)FROM_REGISTRY(201, "PUT", .uri = MANIFEST));
    add((struct request)FROM_PROXY(413, "PUT", MANIFEST, .bytes = 99));
    add(failed_pull);
    const struct access_totals totals = access_ledger_get_recent(&ledger, now);
    assert_memory_equal(&totals, (&(struct access_totals){15, 1, 1, 1}), sizeof(totals));
    assert_int_equal(ledger.bytes[ACCESS_OPERATION_PULL_MANIFEST], 310);
    assert_int_equal(ledger.bytes[ACCESS_OPERATION_PUSH_MANIFEST], 0);
    assert_int_equal(ledger.durations[ACCESS_OPERATION_PULL_MANIFEST].sum_ns, 48 * NS_PER_MS);
    wait_s(15 * 60);
    assert_int_equal(access_ledger_get_recent(&ledger, now).pull_count, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_malformed_records_are_skipped, reset),
        cmocka_unit_test_setup(test_routes, reset),
        cmocka_unit_test_setup(test_results_and_their_alarms, reset),
        cmocka_unit_test_setup(test_burst_of_a_failover_raises_no_alarm, reset),
        cmocka_unit_test_setup(test_occasional_errors_raise_no_alarm, reset),
        cmocka_unit_test_setup(test_frequent_errors_are_noticed_although_retries_work, reset),
        cmocka_unit_test_setup(test_slow_client_is_noticed_beside_working_ones, reset),
        cmocka_unit_test_setup(test_small_uploads_do_not_hide_a_size_limit, reset),
        cmocka_unit_test_setup(test_alarm_ends_after_a_success_or_a_long_pause, reset),
        cmocka_unit_test_setup(test_refused_login_ends_with_the_next_pull, reset),
        cmocka_unit_test_setup(test_degrades_only_if_most_fail_for_several_victims, reset),
        cmocka_unit_test_setup(test_refusals_never_degrade, reset),
        cmocka_unit_test_setup(test_only_a_valid_login_degrades, reset),
        cmocka_unit_test_setup(test_totals_cover_a_quarter_of_an_hour, reset),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
