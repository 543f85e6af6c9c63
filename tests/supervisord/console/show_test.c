/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#include <json-c/json.h>

#include "base/macro.h"
#include "supervisord/console/fields/error_counters.h"
#include "supervisord/console/show.h"
#include "tests/supervisord/world_fixture.h"

static struct world_fixture fixture;

static char *render_show(const struct show_request *show, enum show_topic what, bool json, int want)
{
    char *text = NULL;
    size_t bytes = 0;
    struct err err = {""};
    FILE *out = open_memstream(&text, &bytes);

    assert_int_equal(show_write_topic(show, what, json, out, &err), want);
    fclose(out);
    if (want < 0) {
        assert_int_equal(bytes, 0);
        free(text);
        return strdup(err.text);
    }
    return text;
}

static void check_golden(const struct show_request *show, enum show_topic what, const char *name)
{
    char *text = render_show(show, what, false, 0), *json = render_show(show, what, true, 0),
         file[64];
    struct json_object *parsed = json_tokener_parse(json);

    snprintf(file, sizeof(file), "show_%s.txt", name);
    golden_check(file, text);
    snprintf(file, sizeof(file), "show_%s.json", name);
    golden_check(file, json);
    assert_non_null(parsed);
    json_object_put(parsed);
    free(text);
    free(json);
}

static void test_output_matches_golden_files(void **state)
{
    static const struct {
        enum show_topic what;
        const char *name;
    } rows[] = {
        {SHOW_TOPIC_NODE_INFO, "info"},        {SHOW_TOPIC_HEALTH, "health"},
        {SHOW_TOPIC_NODES, "nodes"},           {SHOW_TOPIC_ROUTERS, "routers"},
        {SHOW_TOPIC_SELF_FENCING, "guard"},    {SHOW_TOPIC_VIPS, "vips"},
        {SHOW_TOPIC_PROBES, "probes"},         {SHOW_TOPIC_CIRCUIT_BREAKERS, "breakers"},
        {SHOW_TOPIC_LB_PORTS, "shares"},       {SHOW_TOPIC_REGISTRIES, "registries"},
        {SHOW_TOPIC_PROCESSES, "processes"},   {SHOW_TOPIC_STATE_CHANGES, "history"},
        {SHOW_TOPIC_EVENTS, "events"},         {SHOW_TOPIC_CONFIG, "config"},
        {SHOW_TOPIC_ERROR_COUNTERS, "errors"},
    };
    struct show_request show = {.world = &fixture.world};

    (void)state;
    world_fixture_init(&fixture);
    show.now = fixture.now;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        check_golden(&show, rows[i].what, rows[i].name);
    show.argument = "minio-write";
    check_golden(&show, SHOW_TOPIC_PROBES, "probe");
    show.argument = NULL;
    fixture.settings.breaker =
        (struct settings_circuit_breaker){.connect_timeout_ns = 150 * NS_PER_MS,
                                          .response_timeout_ns = 1500 * NS_PER_MS,
                                          .min_host_unreachable_ns = 500 * NS_PER_MS,
                                          .max_blocked_peers = 1,
                                          .monitored_peer_count = 3};
    check_golden(&show, SHOW_TOPIC_TIMERS, "timers");
    world_fixture_set_vip_probe(&fixture, 0, PROBE_HEALTH_DOWN);
    check_golden(&show, SHOW_TOPIC_REGISTRIES, "registries_refused");
}

static void test_bundle_and_gc_match_golden_files(void **state)
{
    struct world_registry *registry = &fixture.registries[0];

    (void)state;
    world_fixture_init(&fixture);
    registry->bundle.is_startup_bundle_known = registry->bundle.is_confirmed_by_majority = true;
    registry->bundle.generation = 7;
    registry->bundle.node_count = 4;
    registry->bundle.reachable_count = 3;
    strcpy(registry->bundle.digest, "3f2a9c0de1b2");
    strcpy(registry->bundle.local_files_digest, "3f2a9c0de1b2");
    strcpy(registry->bundle.binary_digest, "81d4c7e05a96");
    registry->gc.report.phase = GC_PHASE_DONE;
    registry->gc.lag.completed_ns = registry->gc.last_success_wall_ns =
        fixture.world.started_wall_ns;

    const struct show_request show = {.world = &fixture.world, .now = fixture.now};
    check_golden(&show, SHOW_TOPIC_CONFIG_BUNDLE, "bundle");
    check_golden(&show, SHOW_TOPIC_GC, "gc");
}

/* The show commands work before any process has reported, and with nothing configured. */
static void test_shows_unknown_and_empty_state(void **state)
{
    struct show_request show = {.world = &fixture.world};
    char *text;

    (void)state;
    world_fixture_init(&fixture);
    show.now = fixture.now;
    fixture.routers[0].has_vrrp_status = fixture.routers[0].has_address_status = false;
    fixture.registries[0].has_launcher_status = false;
    fixture.probes.states[0].attempt_count = 0;
    fixture.probes.states[0].health = PROBE_HEALTH_UNKNOWN;
    fixture.probes.states[0].health_changed_at = fixture.probes.states[0].attempt_ended_at =
        (struct monotime){0};
    fixture.peers[0].last_seen_at.ns = 0;
    fixture.peers[0].is_reachable = false;
    check_golden(&show, SHOW_TOPIC_ROUTERS, "routers_unknown");
    check_golden(&show, SHOW_TOPIC_VIPS, "vips_unknown");
    check_golden(&show, SHOW_TOPIC_SELF_FENCING, "guard_unknown");
    check_golden(&show, SHOW_TOPIC_PROBES, "probes_unknown");
    check_golden(&show, SHOW_TOPIC_REGISTRIES, "registries_unknown");
    check_golden(&show, SHOW_TOPIC_NODES, "nodes_unknown");
    fixture.world.router_count = fixture.world.registry_count = fixture.world.node_count = 0;
    fixture.world.event_count = 0;
    fixture.world.probes = NULL;
    fixture.settings.self_index = SETTINGS_NO_NODE;
    for (int what = 0; what < SHOW_TOPIC_COUNT; what++) {
        text = render_show(&show, (enum show_topic)what, false, 0);
        assert_true(strlen(text) > 0);
        free(text);
    }
}

static void test_probe_lists_dual_stack_router_once(void **state)
{
    const struct show_request show = {.world = &fixture.world, .argument = "minio-write"};
    struct settings_router *ipv4 = &fixture.routers[0].settings;

    (void)state;
    world_fixture_init(&fixture);
    strcpy(ipv4->required_probes[0], "minio-write");
    ipv4->required_probe_count = 1;
    fixture.routers[1].settings = *ipv4;
    fixture.routers[1].settings.params.family = AF_INET6;
    char *json = render_show(&show, SHOW_TOPIC_PROBES, true, 0);
    assert_non_null(strstr(json, "\"required_by\":[\"registry\"]"));
    free(json);
}

static void test_rejects_invalid_arguments(void **state)
{
    static const struct {
        enum show_topic what;
        const char *argument;
        int want;
        const char *message;
    } rows[] = {
        {SHOW_TOPIC_PROBES, "minio-wirte", -ENOENT,
         "there is no probe \"minio-wirte\"; the closest match is minio-write"},
        {SHOW_TOPIC_PROBES, "xxxxxxxxxxxxxx", -ENOENT,
         "there is no probe \"xxxxxxxxxxxxxx\"; see reghactl show probes"},
        {SHOW_TOPIC_STATE_CHANGES, "0", -EINVAL, "invalid number of lines \"0\", must be 1 to 512"},
        {SHOW_TOPIC_STATE_CHANGES, "-1", -EINVAL,
         "invalid number of lines \"-1\", must be 1 to 512"},
        {SHOW_TOPIC_STATE_CHANGES, "513", -EINVAL,
         "invalid number of lines \"513\", must be 1 to 512"},
        {SHOW_TOPIC_EVENTS, "1x", -EINVAL, "invalid number of lines \"1x\", must be 1 to 512"},
        {SHOW_TOPIC_EVENTS, "99999999999999999999", -EINVAL,
         "invalid number of lines \"99999999999999999999\", must be 1 to 512"},
    };

    (void)state;
    world_fixture_init(&fixture);
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct show_request show = {
            .world = &fixture.world, .now = fixture.now, .argument = rows[i].argument};
        char *message = render_show(&show, rows[i].what, false, rows[i].want);

        assert_string_equal(message, rows[i].message);
        free(message);
    }
}

static void test_limits_output_to_last_events(void **state)
{
    const struct show_request show = {.world = &fixture.world, .now = fixture.now, .argument = "1"};
    char *text;

    (void)state;
    world_fixture_init(&fixture);
    text = render_show(&show, SHOW_TOPIC_STATE_CHANGES, false, 0);
    assert_null(strstr(text, "backup"));
    assert_non_null(strstr(text, "running"));
    free(text);
    text = render_show(&show, SHOW_TOPIC_EVENTS, false, 0);
    assert_null(strstr(text, "running"));
    assert_non_null(strstr(text, "decision"));
    free(text);
}

/*
 * After "clear counters", "show errors" counts from the baseline. A counter that was reset since
 * then counts in full.
 */
static void test_errors_count_from_baseline(void **state)
{
    struct show_request show = {.world = &fixture.world};
    struct error_count_snapshot *baseline;
    char *text;

    (void)state;
    world_fixture_init(&fixture);
    baseline = error_counters_take_snapshot(&fixture.world);
    assert_non_null(baseline);
    show.error_counts_at_last_clear = baseline;
    text = render_show(&show, SHOW_TOPIC_ERROR_COUNTERS, false, 0);
    assert_string_equal(text, "no errors\n");
    free(text);
    fixture.routers[0].counters.discarded[VRRP_DROP_UNKNOWN_SOURCE] += 4;
    fixture.probes.states[1].failure_counts[PROBE_REASON_BAD_STATUS] = 2;
    text = render_show(&show, SHOW_TOPIC_ERROR_COUNTERS, false, 0);
    assert_string_equal(text, "COUNT  KIND    NAME           ERROR\n"
                              "    4  router  registry/ipv4  discarded foreign-source\n"
                              "    2  probe   minio-write    failed status\n");
    free(text);
    error_counters_free_snapshot(baseline);
}

static void test_environment_hides_secrets(void **state)
{
    const struct show_request show = {.world = &fixture.world, .now = fixture.now};
    char *text;

    (void)state;
    world_fixture_init(&fixture);
    setenv("REGHA_TEST_WORD", "plain", 1);
    setenv("REGISTRY_HTTP_Secret", "hidden-value", 1);
    setenv("AWS_ACCESS_KEY_ID", "hidden-value", 1);
    text = render_show(&show, SHOW_TOPIC_ENVIRONMENT, false, 0);
    assert_non_null(strstr(text, "plain"));
    assert_non_null(strstr(text, "REGISTRY_HTTP_Secret"));
    assert_null(strstr(text, "hidden-value"));
    free(text);
}

static void test_status_json_matches_golden_file(void **state)
{
    char *text = NULL;
    size_t bytes = 0;
    FILE *out = open_memstream(&text, &bytes);
    struct json_object *parsed;

    (void)state;
    world_fixture_init(&fixture);
    const struct show_request request = {.world = &fixture.world, .now = fixture.now};

    assert_int_equal(show_write_status_json(&request, out), 0);
    fclose(out);
    golden_check("status.json", text);
    parsed = json_tokener_parse(text);
    assert_int_equal(json_object_object_length(parsed), 13);
    json_object_put(parsed);
    free(text);
}

/* n1 has a problem, n3 is unreachable, and n4 runs an older release. */
static void test_cluster_matches_golden_files(void **state)
{
    (void)state;
    world_fixture_init(&fixture);
    world_fixture_report_healthy_nodes(&fixture);
    world_fixture_add_peer_issue(&fixture, 0, 7, "disk full");
    fixture.peers[3].status.health = (struct peer_status_health){0};
    fixture.peers[0].status.disk = (struct peer_status_disk){UINT64_C(41) << 30, UINT64_C(3) << 39};
    fixture.peers[1].status.disk = (struct peer_status_disk){UINT64_C(41) << 30, 0};
    fixture.peers[2].status.disk = fixture.peers[0].status.disk;
    check_golden(&(struct show_request){.world = &fixture.world, .now = fixture.now},
                 SHOW_TOPIC_CLUSTER, "cluster");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_output_matches_golden_files),
        cmocka_unit_test(test_shows_unknown_and_empty_state),
        cmocka_unit_test(test_probe_lists_dual_stack_router_once),
        cmocka_unit_test(test_rejects_invalid_arguments),
        cmocka_unit_test(test_limits_output_to_last_events),
        cmocka_unit_test(test_errors_count_from_baseline),
        cmocka_unit_test(test_environment_hides_secrets),
        cmocka_unit_test(test_status_json_matches_golden_file),
        cmocka_unit_test(test_bundle_and_gc_match_golden_files),
        cmocka_unit_test(test_cluster_matches_golden_files),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
