/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the maintenance query to MinIO. Only the local MinIO knows the effect of removing this
 * node, and no answer does not mean yes.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/core/state/maintenance_query.h"
#include "tests/probes/server.h"

#define TIMEOUT     (60 * NS_PER_S)
#define REMOTE_HOST "192.0.2.1" /* TEST-NET-1, where no host answers. */

/* Responses of a mock MinIO on 127.0.0.1 that needs its node for the quorum. */
static const struct page node_needed_pages[] = {
    {"/minio/health/cluster?maintenance=true ",
     "HTTP/1.1 412 Precondition Failed\r\nServer: MinIO\r\nContent-Length: 0\r\n\r\n"},
    {"", "HTTP/1.1 200 OK\r\nServer: MinIO\r\nContent-Length: 0\r\n\r\n"},
};

static const struct row {
    const char *rule;
    const char *self; /* This node's address; NULL if unknown. */
    enum probe_failure_scope scope;
    const char *scheme, *host; /* Parts of the probe's URL. */
    bool is_closed;            /* Nothing listens on the port. */
    enum storage_maintenance_result kind;
    const char *text; /* Expected substring of the answer. */
} rows[] = {
    {"a far one is not asked, but this node's", "127.0.0.1", PROBE_FAILURE_SCOPE_SHARED, "http",
     REMOTE_HOST, false, STORAGE_MAINTENANCE_WOULD_LOSE_QUORUM, "http://127.0.0.1:"},
    {"nor is its name looked up", "127.0.0.1", PROBE_FAILURE_SCOPE_SHARED, "http", "minio.invalid",
     false, STORAGE_MAINTENANCE_WOULD_LOSE_QUORUM, "http://127.0.0.1:"},
    {"where nobody listens here nothing leaves", "127.0.0.1", PROBE_FAILURE_SCOPE_SHARED, "http",
     REMOTE_HOST, true, STORAGE_MAINTENANCE_NO_LOCAL_SERVER, "connection refused"},
    {"the endpoint's scheme is kept", "127.0.0.1", PROBE_FAILURE_SCOPE_SHARED, "https", REMOTE_HOST,
     false, STORAGE_MAINTENANCE_INCONCLUSIVE, "https://127.0.0.1:"},
    {"a local one is asked where it is", REMOTE_HOST, PROBE_FAILURE_SCOPE_LOCAL, "http",
     "127.0.0.1", false, STORAGE_MAINTENANCE_WOULD_LOSE_QUORUM, "http://127.0.0.1:"},
    {"it is missed if it does not listen", REMOTE_HOST, PROBE_FAILURE_SCOPE_LOCAL, "http",
     "127.0.0.1", true, STORAGE_MAINTENANCE_INCONCLUSIVE, "connection refused"},
    {"a shared probe may ask the one here, too", REMOTE_HOST, PROBE_FAILURE_SCOPE_SHARED, "http",
     "127.0.0.1", false, STORAGE_MAINTENANCE_WOULD_LOSE_QUORUM, "http://127.0.0.1:"},
    {"who does not know where it is asks nobody else", NULL, PROBE_FAILURE_SCOPE_SHARED, "http",
     REMOTE_HOST, false, STORAGE_MAINTENANCE_INCONCLUSIVE, "address"},
};

struct fixture {
    struct loop *loop;
    struct storage_maintenance_check answer;
    struct loop_timer poll_timer;
    struct monotime deadline;
};

static void handle_poll_timer(struct loop_timer *timer, struct monotime now)
{
    struct fixture *fixture = timer->owner;

    if (fixture->answer.kind != STORAGE_MAINTENANCE_PENDING ||
        monotime_is_deadline_reached(fixture->deadline, now))
        loop_stop(fixture->loop, 0);
    else
        (void)loop_timer_set(fixture->loop, timer, monotime_add(now, NS_PER_MS));
}

static void check_row(const struct row *row)
{
    struct settings_node node = {.name = "n1"};
    struct probe_params probe = {.name = "cluster",
                                 .type = PROBE_TYPE_MINIO,
                                 .failure_scope = (uint8_t)row->scope,
                                 .rise = 1,
                                 .fall = 1};
    struct settings settings = {.probes = &probe,
                                .probe_count = 1,
                                .nodes = &node,
                                .node_count = 1,
                                .self_index = row->self ? 0 : SETTINGS_NO_NODE};
    struct fixture fixture = {.answer = {.kind = STORAGE_MAINTENANCE_NOT_CHECKED}};
    struct server server;
    struct maintenance_query query;
    struct err err;

    assert_int_equal(loop_new(NS_PER_S, &fixture.loop, &err), 0);
    server_open(&server, fixture.loop,
                strcmp(row->scheme, "https") == 0 ? BEHAVIOR_GARBAGE : BEHAVIOR_RESPOND,
                node_needed_pages);
    if (row->is_closed)
        server_close(&server);
    if (row->self)
        assert_int_equal(address_parse(row->self, &node.address), 0);
    snprintf(probe.url, sizeof(probe.url), "%s://%s:%d", row->scheme, row->host, server.port);
    maintenance_query_init(&query, fixture.loop, &fixture.answer);
    maintenance_query_start(&query, &(struct world){.settings = &settings}, monotime_now());
    fixture.deadline = monotime_add(monotime_now(), TIMEOUT);
    loop_timer_init(&fixture.poll_timer, "look", handle_poll_timer, &fixture);
    assert_int_equal(loop_timer_set(fixture.loop, &fixture.poll_timer, monotime_now()), 0);
    assert_int_equal(loop_run(fixture.loop), 0);
    if (fixture.answer.kind != row->kind || !strstr(fixture.answer.text, row->text))
        fail_msg("%s: %d, \"%s\"", row->rule, (int)fixture.answer.kind, fixture.answer.text);
    maintenance_query_fini(&query);
    if (!row->is_closed)
        server_close(&server);
    loop_free(fixture.loop);
}

static void queries_only_the_local_minio(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        check_row(&rows[i]);
}

static void skips_query_without_minio_probe(void **unused)
{
    struct settings settings = {.self_index = SETTINGS_NO_NODE};
    struct storage_maintenance_check answer = {.kind = STORAGE_MAINTENANCE_NOT_CHECKED};
    struct maintenance_query query;
    struct loop *loop;
    struct err err;

    (void)unused;
    assert_int_equal(loop_new(NS_PER_S, &loop, &err), 0);
    maintenance_query_init(&query, loop, &answer);
    maintenance_query_start(&query, &(struct world){.settings = &settings}, monotime_now());
    assert_int_equal(answer.kind, STORAGE_MAINTENANCE_NO_SERVER_CONFIGURED);
    maintenance_query_fini(&query);
    loop_free(loop);
}

/* The loop never runs, so no request is sent. */
static bool is_garage_queried(bool is_witness, const char *managed_directory)
{
    struct settings_node node = {.name = "n1", .is_witness = is_witness};
    struct probe_params probe = {
        .type = PROBE_TYPE_GARAGE, .url = "http://127.0.0.1:3903", .rise = 1, .fall = 1};
    struct settings_registry registry = {.store = {.kind = STORE_KIND_GARAGE,
                                                   .is_on_nodes = true,
                                                   .spare_node_count = 1,
                                                   .health_url = "http://127.0.0.1:3903"}};
    struct settings settings = {.probes = &probe,
                                .probe_count = 1,
                                .nodes = &node,
                                .node_count = 1,
                                .registries = &registry,
                                .registry_count = 1};
    struct storage_maintenance_check answer = {.kind = STORAGE_MAINTENANCE_NOT_CHECKED};
    struct maintenance_query query;
    struct loop *loop;
    struct err err;

    snprintf(registry.store.managed_directory, sizeof(registry.store.managed_directory), "%s",
             managed_directory);
    assert_int_equal(loop_new(NS_PER_S, &loop, &err), 0);
    maintenance_query_init(&query, loop, &answer);
    maintenance_query_start(&query, &(struct world){.settings = &settings}, monotime_now());
    maintenance_query_fini(&query);
    loop_free(loop);
    return answer.kind != STORAGE_MAINTENANCE_NO_SERVER_CONFIGURED;
}

static void witness_has_no_server_of_the_created_garage(void **unused)
{
    (void)unused;
    assert_false(is_garage_queried(true, "/var/lib/garage"));
    assert_true(is_garage_queried(true, ""));
    assert_true(is_garage_queried(false, "/var/lib/garage"));
}

/* Runs the query on n1 of three nodes, for a store that has no health API. */
static enum storage_maintenance_result query_spare_nodes(struct settings_store store,
                                                         bool is_n2_reachable, bool is_n3_refusing)
{
    struct settings_registry registry = {.store = store};
    struct settings settings = {
        .self_index = SETTINGS_NO_NODE, .registries = &registry, .registry_count = 1};
    struct world_node n1 = {.is_local = true},
                      n2 = {.settings.name = "n2", .is_reachable = is_n2_reachable},
                      n3 = {.settings.name = "n3", .is_reachable = true};
    const struct world world = {
        .settings = &settings,
        .nodes = (struct world_node *[]){&n1, &n2, &n3},
        .node_count = 3,
        .breakers = {.peer_count = 1,
                     .peers = {{.node_name = "n3", .is_refusing_connections = is_n3_refusing}}}};
    struct storage_maintenance_check answer = {.kind = STORAGE_MAINTENANCE_NOT_CHECKED};
    struct maintenance_query query;
    struct loop *loop;
    struct err err;

    assert_int_equal(loop_new(NS_PER_S, &loop, &err), 0);
    maintenance_query_init(&query, loop, &answer);
    maintenance_query_start(&query, &world, monotime_now());
    maintenance_query_fini(&query);
    loop_free(loop);
    return answer.kind;
}

static void counts_unavailable_nodes_of_other_stores(void **unused)
{
    static const struct {
        enum store_kind kind;
        int spare_count;
        bool is_on_nodes, is_n2_reachable, is_n3_refusing;
        enum storage_maintenance_result expected;
    } cases[] = {
        {STORE_KIND_OTHER_S3, 1, true, true, false, STORAGE_MAINTENANCE_ALLOWED},
        {STORE_KIND_OTHER_S3, 0, true, true, false, STORAGE_MAINTENANCE_WOULD_LOSE_QUORUM},
        {STORE_KIND_OTHER_S3, 1, true, false, false, STORAGE_MAINTENANCE_WOULD_LOSE_QUORUM},
        {STORE_KIND_OTHER_S3, 1, true, true, true, STORAGE_MAINTENANCE_WOULD_LOSE_QUORUM},
        {STORE_KIND_OTHER_S3, 2, true, true, true, STORAGE_MAINTENANCE_ALLOWED},
        {STORE_KIND_OTHER_S3, 0, false, false, true, STORAGE_MAINTENANCE_NO_SERVER_CONFIGURED},
        {STORE_KIND_AUTO, 0, true, true, false, STORAGE_MAINTENANCE_NO_SERVER_CONFIGURED},
        {STORE_KIND_AUTO, 0, true, true, true, STORAGE_MAINTENANCE_WOULD_LOSE_QUORUM},
    };

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const struct settings_store store = {.kind = cases[i].kind,
                                             .spare_node_count = cases[i].spare_count,
                                             .is_on_nodes = cases[i].is_on_nodes};

        if (query_spare_nodes(store, cases[i].is_n2_reachable, cases[i].is_n3_refusing) !=
            cases[i].expected)
            fail_msg("case %zu", i);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(skips_query_without_minio_probe),
        cmocka_unit_test(witness_has_no_server_of_the_created_garage),
        cmocka_unit_test(counts_unavailable_nodes_of_other_stores),
        cmocka_unit_test(queries_only_the_local_minio),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
