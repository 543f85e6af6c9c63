/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The order and grouping of health issues. The peers' issues pass through real heartbeats. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/console/health/health.h"
#include "supervisord/console/show.h"
#include "tests/supervisord/world_fixture.h"

#define SET_TEXT(array, text) snprintf(array, sizeof(array), "%s", text)

enum { N1, N2, N3, N4 }; /* The fixture is the world of n2. */

static struct world_fixture fixture;
static struct health_issue lines[32];
static size_t line_count;

static void init_healthy_cluster(struct world_fixture *node)
{
    world_fixture_init_healthy(node);
    world_fixture_report_healthy_nodes(node);
}

static int set_up(void **state)
{
    (void)state;
    init_healthy_cluster(&fixture);
    return 0;
}

static void inject_on_peer(int index, void (*inject)(struct world_fixture *node))
{
    static struct world_fixture peer;
    struct peer_status status = {0};
    uint8_t bytes[VRRP_PEER_STATUS_BLOB_BYTES];

    init_healthy_cluster(&peer);
    peer.settings.self_index = index;
    inject(&peer);
    health_summarize(&peer.world, peer.now, &status.health);
    const size_t length = peer_status_encode(&status, bytes, sizeof(bytes));
    assert_true(peer_status_decode(bytes, length, &status));
    fixture.peers[index].status.health = status.health;
}

static void store_line(void *owner, const struct health_issue *line)
{
    (void)owner;
    assert_true(line_count < ARRAY_SIZE(lines));
    if (line->level > HEALTH_NOTICE)
        lines[line_count++] = *line;
}

/* `expected` has the code of each line, with a '>' before a consequence. */
static void expect_outline(const char *expected)
{
    char text[1024];
    struct strbuf codes = strbuf_from_buffer(text, sizeof(text));

    line_count = 0;
    health_for_each_line(&fixture.world, fixture.now, store_line, NULL);
    for (size_t i = 0; i < line_count; i++)
        strbuf_add_item(&codes, " ", "%s%s", lines[i].is_consequence ? ">" : "",
                        lines[i].code_name);
    assert_string_equal(text, expected);
}

static void fail_registry(struct world_fixture *node)
{
    node->registries[0].status.state = REGISTRY_FAILED;
    SET_TEXT(node->registries[0].status.detail, "exit status 1");
    node->probes.states[3].health = PROBE_HEALTH_DOWN;
    for (size_t i = 0; i < ARRAY_SIZE(node->routers); i++) {
        node->routers[i].is_eligible = false;
        node->routers[i].eligibility_cause = FAILOVER_REASON_REGISTRY_FAILED;
    }
}

#define FAILED_PEER "registry-not-running >router-no-successor >router-ineligible"

static void occupy_port(struct world_fixture *node)
{
    fail_registry(node);
    SET_TEXT(node->registries[0].status.detail, "the port is in use");
}

static void fail_registry_and_reload(struct world_fixture *node)
{
    fail_registry(node);
    node->world.reload_stats.last_succeeded = false;
}

static void fail_storage(struct world_fixture *node)
{
    struct probe_state *probe = &node->probes.states[2];

    probe->params.type = PROBE_TYPE_S3;
    probe->health = PROBE_HEALTH_DOWN;
    probe->read_access = PROBE_STORAGE_ACCESS_FAILS;
    node->peers[N1].status.probes[0] = (struct peer_status_probe){
        .name_hash = peer_status_hash_name(probe->params.name), .health = PROBE_HEALTH_DOWN};
    node->peers[N1].status.probe_count = 1;
    node->probes.states[3].health = PROBE_HEALTH_DOWN;
}

static void await_last_join(struct world_fixture *node)
{
    fail_storage(node);
    SET_TEXT(node->world.pending_store_work, "starts later");
    node->peers[N3].is_reachable = false;
    node->peers[N3].last_seen_at.ns = 0;
}

static void test_different_causes_on_peers_have_their_own_hints(void **state)
{
    (void)state;
    inject_on_peer(N1, fail_registry);
    inject_on_peer(N3, occupy_port);
    expect_outline(FAILED_PEER " " FAILED_PEER);
    assert_non_null(strstr(lines[0].hint, "(on n1) reghactl show registries; journalctl -t "
                                          "regha-registry-registry,"));
    assert_non_null(strstr(lines[3].message, "the port is in use"));
    assert_true(string_has_prefix(lines[4].message, "n3 reports: "));
}

static void test_same_issue_on_several_nodes_is_one_line(void **state)
{
    (void)state;
    inject_on_peer(N1, fail_registry);
    inject_on_peer(N3, fail_registry);
    expect_outline(FAILED_PEER);
    assert_true(string_has_prefix(lines[0].message, "n1, n3 report: "));
    fail_registry(&fixture);
    expect_outline(FAILED_PEER " >probe-down");
    assert_non_null(strstr(lines[0].message, "exit status 1 (also on n1, n3)"));

    /* The flat list has this node's 4 issues, the peers' 3, and each peer's omitted one. */
    line_count = 0;
    health_for_each_issue(&fixture.world, fixture.now, store_line, NULL);
    assert_int_equal(line_count, 4 + 3 + 2);
}

static void test_heartbeat_prefers_causes(void **state)
{
    (void)state;
    inject_on_peer(N1, fail_registry_and_reload);
    expect_outline("registry-not-running >router-no-successor config-reload-failed");
}

static void test_missing_join_explains_everything(void **state)
{
    (void)state;
    await_last_join(&fixture);
    inject_on_peer(N4, await_last_join);
    fixture.world.reload_stats.last_succeeded = false;
    expect_outline("store-unfinished >registry-unhealthy >storage-unreadable >probe-down "
                   ">peer-unreachable config-reload-failed");
    assert_string_equal(lines[0].message, "the storage starts later; missing: n3 (also on n4)");
}

static void test_one_lost_server_does_not_explain_a_storage_outage(void **state)
{
    (void)state;
    fail_storage(&fixture);
    fixture.peers[N3].is_reachable = false;
    fixture.world.breakers.peers[1].verdict.state = BREAKER_OPEN;
    expect_outline(
        "storage-unreadable >registry-unhealthy >probe-down peer-unreachable >breaker-open");
    fixture.world.breakers.peers[0].verdict.state = BREAKER_OPEN;
    expect_outline("breaker-open >registry-unhealthy >storage-unreadable >probe-down "
                   "peer-unreachable >breaker-open");
}

static void test_outage_at_the_vip_comes_before_its_cause(void **state)
{
    (void)state;
    world_fixture_set_vip_probe(&fixture, N4, PROBE_HEALTH_DOWN);
    expect_outline("vip-not-served >registry-vip-unreachable");
    fail_storage(&fixture);
    expect_outline("vip-not-served storage-unreadable >registry-unhealthy "
                   ">registry-vip-unreachable >probe-down");
}

static void test_slow_registry_explains_timeouts(void **state)
{
    (void)state;
    fail_storage(&fixture);
    fixture.probes.states[2].reason = PROBE_REASON_TIMEOUT;
    fixture.registries[0].hang.verdict = HANG_VERDICT_SLOW;
    expect_outline("registry-slow >probe-down >probe-down");
}

static void test_failed_disk_explains_its_server_and_refused_pushes(void **state)
{
    (void)state;
    fixture.world.replica.report.disk = REPLICA_DISK_FAILED;
    fixture.registries[0].status.readonly = true;
    fixture.probes.states[0].health = PROBE_HEALTH_DOWN;
    expect_outline("storage-disk-failed >registry-read-only >probe-down");
}

static void test_other_reason_or_registry_is_no_consequence(void **state)
{
    (void)state;
    fail_registry(&fixture);
    fixture.routers[1].eligibility_cause = FAILOVER_REASON_VRID_IN_USE;
    SET_TEXT(fixture.probes.states[3].params.registry_name, "mirror");
    expect_outline("registry-not-running >router-no-successor router-ineligible probe-down");
}

static void test_unknown_and_unprintable_values_of_a_peer(void **state)
{
    struct peer_status_issue *issue = &fixture.peers[N1].status.health.issues[0];

    (void)state;
    inject_on_peer(N1, fail_registry);
    SET_TEXT(issue->object_name, "a\n%s");
    expect_outline(FAILED_PEER);
    assert_non_null(strstr(lines[0].hint, "regha-registry-a?%s,"));
    SET_TEXT(issue->code, "future-code");
    issue->fault = UINT8_MAX;
    expect_outline("future-code router-no-successor router-ineligible");
    assert_non_null(strstr(lines[0].hint, "reghactl show health on n1"));
}

static void test_only_measurements_may_differ_within_a_line(void **state)
{
    static const struct {
        const char *first, *second, *expected;
    } rows[] = {
        {"down for 59.0 s: 503 in 2 ms", "down for 1 m 2 s: 503 in 14 ms", "peer-problem"},
        {"/srv has 1.2 GiB free", "/srv has 900 MiB free", "peer-problem"},
        {"no response in 2.0 s from the server", "no response in 2...", "peer-problem"},
        {"HTTP 503 in 2 ms", "HTTP 403 in 2 ms", "peer-problem peer-problem"},
        {"node n1 is ejected", "node n4 is ejected", "peer-problem peer-problem"},
        {"exit status 1", "exit status 12", "peer-problem peer-problem"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        init_healthy_cluster(&fixture);
        world_fixture_add_peer_issue(&fixture, N1, 7, rows[i].first);
        world_fixture_add_peer_issue(&fixture, N3, 7, rows[i].second);
        expect_outline(rows[i].expected);
    }
}

/* A cycle among the rules would make health_cause_find_root() loop forever. */
static void test_rules_have_no_cycle(void **state)
{
    bool explains[HEALTH_FAULT_COUNT][HEALTH_FAULT_COUNT];

    (void)state;
    for (enum health_fault a = 0; a < HEALTH_FAULT_COUNT; a++)
        for (enum health_fault b = 0; b < HEALTH_FAULT_COUNT; b++) {
            const struct health_symptom pair[] = {{.fault = b}, {.fault = a}};

            explains[a][b] = health_cause_find_root(&(struct health_symptoms){pair, 2, 1}, 0) == 1;
        }
    for (size_t via = 0; via < HEALTH_FAULT_COUNT; via++)
        for (size_t a = 0; a < HEALTH_FAULT_COUNT; a++)
            for (size_t b = 0; b < HEALTH_FAULT_COUNT; b++)
                explains[a][b] |= explains[a][via] && explains[via][b];
    assert_true(explains[HEALTH_FAULT_NODE_OFFLINE][HEALTH_FAULT_VIP_FAILING]);
    for (size_t a = 0; a < HEALTH_FAULT_COUNT; a++)
        assert_false(explains[a][a]);
}

/* The form for a terminal. */

static const struct peer_status_requirements missing_mount = {
    .total_gap_count = 1,
    .gap_count = 1,
    .gaps = {{"/srv, the directory for the images, is not mounted", "mount its file system"}},
};

static char *show_screen(const char *size)
{
    static char text[16384];
    const struct show_request request = {&fixture.world, fixture.now, .screen_size = size};
    FILE *out = fmemopen(text, sizeof(text), "w");
    struct err err;

    assert_int_equal(show_write_topic(&request, SHOW_TOPIC_HEALTH, false, out, &err), 0);
    fclose(out);
    return text;
}

static void expect_only_cause(const char *expected)
{
    const char *screen = show_screen("120x24");
    const char *first_end = strstr(screen, "]\n  ");

    if (!strstr(screen, expected) || !first_end || strstr(first_end + 1, "]\n  "))
        fail_msg("%s", screen);
}

static void stop_storage_server(struct world_fixture *node)
{
    node->probes.states[0].health = PROBE_HEALTH_DOWN;
    node->probes.states[3].health = PROBE_HEALTH_DOWN;
}

static void test_screen_names_a_missing_mount_on_every_node(void **state)
{
    (void)state;
    inject_on_peer(N3, stop_storage_server);
    fixture.world.breakers.peers[1].verdict.state = BREAKER_OPEN;
    fixture.peers[N3].status.requirements = missing_mount;
    expect_only_cause("degraded: node n3: /srv, the directory for the images, is not mounted "
                      "[requirement-unmet]\n  On n3, mount its file system.\n");

    init_healthy_cluster(&fixture);
    fixture.world.requirements = missing_mount;
    expect_only_cause("note: node n2: /srv");
    stop_storage_server(&fixture);
    expect_only_cause("down: node n2: /srv");

    SET_TEXT(fixture.world.requirements.gaps[0].text, "/b, the directory for the backup, is empty");
    assert_non_null(strstr(show_screen("120x24"), "[probe-down]\n"));
}

static void test_full_heartbeat_keeps_a_missing_mount(void **state)
{
    struct peer_status status = {
        .health = {.level = PEER_STATUS_HEALTH_DOWN, .issue_count = PEER_STATUS_ISSUES_MAX}};
    uint8_t bytes[VRRP_PEER_STATUS_BLOB_BYTES];

    (void)state;
    for (size_t i = 0; i < PEER_STATUS_ISSUES_MAX; i++)
        memset(status.health.issues[i].text, 'x', PEER_STATUS_ISSUE_TEXT_BYTES - 1);
    const size_t room = peer_status_encode(&status, bytes, sizeof(bytes));
    status.requirements = missing_mount;
    assert_true(peer_status_decode(bytes, peer_status_encode(&status, bytes, room), &status));
    assert_string_equal(status.requirements.gaps[0].text, missing_mount.gaps[0].text);
}

static void test_full_heartbeat_counts_the_gaps_that_it_omits(void **state)
{
    struct peer_status status = {.health = {.level = PEER_STATUS_HEALTH_DOWN, .issue_count = 1}};
    uint8_t bytes[VRRP_PEER_STATUS_BLOB_BYTES];

    (void)state;
    memset(status.health.issues[0].text, 'x', PEER_STATUS_ISSUE_TEXT_BYTES - 1);
    const size_t room = peer_status_encode(&status, bytes, sizeof(bytes));
    status.requirements.total_gap_count = 3;
    assert_true(peer_status_decode(bytes, peer_status_encode(&status, bytes, room), &status));
    assert_int_equal(status.requirements.total_gap_count, 3);
}

static void await_running_join(struct world_fixture *node)
{
    SET_TEXT(node->world.pending_store_work,
             "is being changed by a command on n4, which has not finished");
}

static void test_screen_advises_waiting_for_a_join(void **state)
{
    static const struct peer_status_requirements disabled_unit = {
        .total_gap_count = 1, .gap_count = 1, .gaps = {{"a.service is disabled", "run systemctl"}}};

    (void)state;
    await_running_join(&fixture);
    inject_on_peer(N1, await_running_join);
    fixture.peers[N4].status.requirements = disabled_unit;
    expect_only_cause("degraded: node n4 is joining");
    expect_only_cause("\n  Wait for it to end.");
    fixture.peers[N1].status.requirements = disabled_unit;
    assert_non_null(strstr(show_screen("120x24"), "node n1: a.service"));
    fixture.peers[N4].is_reachable = false;
    assert_non_null(strstr(show_screen("120x24"), "missing: n4"));

    init_healthy_cluster(&fixture);
    fixture.peers[N4].is_reachable = false;
    fixture.peers[N4].last_seen_at.ns = 0;
    expect_only_cause("join command");
}

static void test_screen_omits_routine_and_repeated_notes(void **state)
{
    static struct world_registry cache;
    static struct world_registry *registries[] = {&fixture.registries[0], &cache};

    (void)state;
    fixture.world.registries = registries;
    fixture.world.registry_count = ARRAY_SIZE(registries);
    SET_TEXT(registries[0]->settings.public_name, "registry.example.org");
    SET_TEXT(registries[0]->lookup.name, "registry.example.org");
    registries[0]->lookup.result = NAME_LOOKUP_OTHER_HOST;
    cache = *registries[0];
    SET_TEXT(cache.settings.params.name, "hub");
    SET_TEXT(cache.settings.cache.upstream.origin, "https://upstream.example");
    cache.settings.cache.size_mib = 1;
    cache.settings.is_pull_through_cache = cache.settings.is_open = true;
    expect_only_cause("[name-unresolved]");
    expect_only_cause(" notes or consequences.\n  [");
    expect_only_cause("] \nwell:");

    for (size_t i = 0; i < ARRAY_SIZE(registries); i++) {
        registries[i]->check.pull.state = CHECK_VERDICT_FAILS;
        registries[i]->check.pull.step = PROBE_CHECK_NAME;
    }
    SET_TEXT(registries[0]->settings.public_probe_name, "registry-public");
    expect_only_cause("[public-url-failing]\n");
    expect_only_cause("(cache hub): Pulls fail.");
}

static void expect_code(void *screen, const struct health_issue *line)
{
    char code[64];

    snprintf(code, sizeof(code), "[%s]", line->code_name);
    assert_non_null(strstr(screen, code));
}

static void test_screen_fits_any_terminal(void **state)
{
    (void)state;
    fail_registry_and_reload(&fixture);
    fail_storage(&fixture);
    inject_on_peer(N3, occupy_port);
    fixture.peers[N4].is_reachable = false;
    for (size_t columns = 40; columns <= 200; columns++) {
        char size[32];
        size_t rows = 0;

        snprintf(size, sizeof(size), "%zux24", columns);
        for (const char *line = show_screen(size); *line != '\0'; line = strchr(line, '\n') + 1)
            rows += (strcspn(line, "\n") + columns - 1) / columns;
        assert_in_range(rows, 10, 22);
        health_for_each_line(&fixture.world, fixture.now, expect_code, show_screen(size));
    }
    assert_non_null(strstr(show_screen("80x1"), "down: n2: registry"));
    assert_non_null(strstr(show_screen("80x1"), "4 more problems"));
    assert_null(strstr(show_screen("80x99"), "more problem"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_different_causes_on_peers_have_their_own_hints, set_up),
        cmocka_unit_test_setup(test_same_issue_on_several_nodes_is_one_line, set_up),
        cmocka_unit_test_setup(test_heartbeat_prefers_causes, set_up),
        cmocka_unit_test_setup(test_missing_join_explains_everything, set_up),
        cmocka_unit_test_setup(test_one_lost_server_does_not_explain_a_storage_outage, set_up),
        cmocka_unit_test_setup(test_outage_at_the_vip_comes_before_its_cause, set_up),
        cmocka_unit_test_setup(test_slow_registry_explains_timeouts, set_up),
        cmocka_unit_test_setup(test_failed_disk_explains_its_server_and_refused_pushes, set_up),
        cmocka_unit_test_setup(test_other_reason_or_registry_is_no_consequence, set_up),
        cmocka_unit_test_setup(test_unknown_and_unprintable_values_of_a_peer, set_up),
        cmocka_unit_test_setup(test_only_measurements_may_differ_within_a_line, set_up),
        cmocka_unit_test_setup(test_rules_have_no_cycle, set_up),
        cmocka_unit_test_setup(test_screen_names_a_missing_mount_on_every_node, set_up),
        cmocka_unit_test_setup(test_full_heartbeat_keeps_a_missing_mount, set_up),
        cmocka_unit_test_setup(test_full_heartbeat_counts_the_gaps_that_it_omits, set_up),
        cmocka_unit_test_setup(test_screen_advises_waiting_for_a_join, set_up),
        cmocka_unit_test_setup(test_screen_omits_routine_and_repeated_notes, set_up),
        cmocka_unit_test_setup(test_screen_fits_any_terminal, set_up),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
