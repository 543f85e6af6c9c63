/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Who cannot be asked has not agreed, and only the MinIO of this node knows what leaves with it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/core/state/maint_query.h"
#include "tests/probes/server.h"

#define PATIENCE (60 * NS_PER_S)
#define FAR      "192.0.2.1" /* TEST-NET-1: nobody answers there */

/* MinIO on 127.0.0.1, who says that its node is needed. */
static const struct page needed[] = {
    {"/minio/health/cluster?maintenance=true ",
     "HTTP/1.1 412 Precondition Failed\r\nServer: MinIO\r\nContent-Length: 0\r\n\r\n"},
    {"", "HTTP/1.1 200 OK\r\nServer: MinIO\r\nContent-Length: 0\r\n\r\n"},
};

static const struct row {
    const char *rule;
    const char *self; /* this node's address; NULL: it is not known */
    enum probe_scope scope;
    const char *scheme, *host; /* of the probe */
    bool is_closed;            /* nobody listens on the port */
    enum maint_result_kind kind;
    const char *text; /* a part of it */
} rows[] = {
    {"a far one is not asked, but this node's", "127.0.0.1", PROBE_SCOPE_SHARED, "http", FAR, false,
     MAINT_RESULT_QUORUM_NEEDED, "http://127.0.0.1:"},
    {"nor is its name looked up", "127.0.0.1", PROBE_SCOPE_SHARED, "http", "minio.invalid", false,
     MAINT_RESULT_QUORUM_NEEDED, "http://127.0.0.1:"},
    {"where nobody listens here nothing leaves", "127.0.0.1", PROBE_SCOPE_SHARED, "http", FAR, true,
     MAINT_RESULT_ABSENT, "connection refused"},
    {"the endpoint's scheme is kept", "127.0.0.1", PROBE_SCOPE_SHARED, "https", FAR, false,
     MAINT_RESULT_UNKNOWN, "https://127.0.0.1:"},
    {"a local one is asked where it is", FAR, PROBE_SCOPE_LOCAL, "http", "127.0.0.1", false,
     MAINT_RESULT_QUORUM_NEEDED, "http://127.0.0.1:"},
    {"it is missed if it does not listen", FAR, PROBE_SCOPE_LOCAL, "http", "127.0.0.1", true,
     MAINT_RESULT_UNKNOWN, "connection refused"},
    {"a shared probe may ask the one here, too", FAR, PROBE_SCOPE_SHARED, "http", "127.0.0.1",
     false, MAINT_RESULT_QUORUM_NEEDED, "http://127.0.0.1:"},
    {"who does not know where it is asks nobody else", NULL, PROBE_SCOPE_SHARED, "http", FAR, false,
     MAINT_RESULT_UNKNOWN, "address"},
};

struct stage {
    struct loop *loop;
    struct maint_result answer;
    struct loop_timer look;
    struct monotime end;
};

static void look(struct loop_timer *timer, struct monotime now)
{
    struct stage *stage = timer->owner;

    if (stage->answer.kind != MAINT_RESULT_PENDING || monotime_reached(stage->end, now))
        loop_stop(stage->loop, 0);
    else
        (void)loop_timer_set(stage->loop, timer, monotime_add(now, NS_PER_MS));
}

static void check_row(const struct row *row)
{
    struct settings_node node = {.name = "n1"};
    struct probe_params probe = {.name = "cluster",
                                 .type = PROBE_TYPE_MINIO,
                                 .scope = (uint8_t)row->scope,
                                 .rise = 1,
                                 .fall = 1};
    const struct settings settings = {.probes = &probe,
                                      .probe_count = 1,
                                      .nodes = &node,
                                      .node_count = 1,
                                      .self = row->self ? 0 : SETTINGS_NO_NODE};
    struct stage stage = {.answer = {.kind = MAINT_RESULT_NONE}};
    struct server server;
    struct maint_query ask;
    struct err err;

    assert_int_equal(loop_new(NS_PER_S, &stage.loop, &err), 0);
    server_open(&server, stage.loop,
                strcmp(row->scheme, "https") == 0 ? MANNER_NOISE : MANNER_ANSWER, needed);
    if (row->is_closed)
        server_close(&server);
    if (row->self)
        assert_int_equal(address_parse(row->self, &node.address), 0);
    snprintf(probe.url, sizeof(probe.url), "%s://%s:%d", row->scheme, row->host, server.port);
    maint_query_init(&ask, stage.loop, &stage.answer);
    maint_query_start(&ask, &settings, monotime_now());
    stage.end = monotime_add(monotime_now(), PATIENCE);
    loop_timer_init(&stage.look, "look", look, &stage);
    assert_int_equal(loop_timer_set(stage.loop, &stage.look, monotime_now()), 0);
    assert_int_equal(loop_run(stage.loop), 0);
    if (stage.answer.kind != row->kind || !strstr(stage.answer.text, row->text))
        fail_msg("%s: %d, \"%s\"", row->rule, (int)stage.answer.kind, stage.answer.text);
    maint_query_fini(&ask);
    if (!row->is_closed)
        server_close(&server);
    loop_free(stage.loop);
}

static void the_one_on_this_node_is_asked(void **unused)
{
    (void)unused;
    for (size_t at = 0; at < ARRAY_SIZE(rows); at++)
        check_row(&rows[at]);
}

static void without_a_probe_nobody_is_asked(void **unused)
{
    const struct settings settings = {.probe_count = 0};
    struct maint_result answer = {.kind = MAINT_RESULT_NONE};
    struct maint_query ask;
    struct loop *loop;
    struct err err;

    (void)unused;
    assert_int_equal(loop_new(NS_PER_S, &loop, &err), 0);
    maint_query_init(&ask, loop, &answer);
    maint_query_start(&ask, &settings, monotime_now());
    assert_int_equal(answer.kind, MAINT_RESULT_NO_SERVER);
    maint_query_fini(&ask);
    loop_free(loop);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(without_a_probe_nobody_is_asked),
        cmocka_unit_test(the_one_on_this_node_is_asked),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
