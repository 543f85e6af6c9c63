/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A command that is given at one node and done at another, over loopback; and what is not. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/commands/command_remote.h"
#include "supervisord/commands/remote.h"
#include "supervisord/world/event.h"
#include "tests/supervisord/pointers.h"

#define NODES    2
#define LIMIT_NS (20 * NS_PER_S)

static const uint8_t key[1][32] = {{1, 2, 3}};

struct node {
    struct core core;
    struct settings settings;
    struct world_node nodes[NODES];
    struct world_node *pointers[NODES];
    struct world_event events[WORLD_EVENTS];
    struct command_context desk;
    struct remote *remote;
};

struct stage {
    struct loop *loop;
    struct loop_timer step;
    struct monotime limit;
    struct settings_node places[NODES];
    struct node nodes[NODES];
    struct command_call call; /* of a person at the first node */
    int result;
    char reply[128];
};

static void dispatch(void *owner, const struct requests_call *call, struct monotime now)
{
    struct core *core = owner;
    const struct core_request_handler *handler = &core->request_handlers[call->type];

    if (handler->handle)
        handler->handle(handler->owner, call, now);
    else
        requests_send_reply(core->requests, call->call, -EOPNOTSUPP, NULL, 0);
}

static int free_port(const struct address *address)
{
    struct sockaddr_storage own;
    struct sockaddr_in ipv4;
    socklen_t bytes = sizeof(ipv4);
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    assert_int_equal(bind(fd, (struct sockaddr *)&own, address_to_socket(address, 0, 0, &own)), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&ipv4, &bytes), 0);
    close(fd);
    return ntohs(ipv4.sin_port);
}

static void node_init(struct stage *stage, int self, int port)
{
    struct node *node = &stage->nodes[self];
    struct world *world = &node->core.world;
    struct err err;

    node->settings = (struct settings){
        .self = self, .node_count = NODES, .nodes = stage->places, .cluster.port = port};
    for (int at = 0; at < NODES; at++) {
        node->nodes[at].settings = stage->places[at];
        node->nodes[at].self = at == self;
    }
    world->settings = &node->settings;
    POINT_AT(node->pointers, node->nodes);
    world->nodes = node->pointers;
    world->node_count = NODES;
    world->events = node->events;
    node->core.loop = stage->loop;
    node->desk.core = &node->core;
    assert_int_equal(requests_new(stage->loop, dispatch, &node->core, &node->core.requests, &err),
                     0);
    requests_apply(node->core.requests, &node->settings, key, 1);
    assert_int_equal(remote_new(&node->desk, &node->remote, &err), 0);
}

/* Until the answer is there; without a command, until nothing is under way. */
static void handle_step(struct loop_timer *timer, struct monotime now)
{
    struct stage *stage = timer->owner;
    bool waits = stage->nodes[0].desk.forwarded_count > 0;

    if (stage->call.wait.is_done) {
        stage->result = command_poll(&stage->call, now);
        waits = stage->result == COMMAND_PENDING;
    }
    if (!waits || monotime_reached(stage->limit, now))
        loop_stop(stage->loop, 0);
    else
        (void)loop_timer_set(stage->loop, timer, monotime_add(now, NS_PER_MS));
}

static struct stage *stage_new(void)
{
    struct stage *stage = calloc(1, sizeof(*stage));
    struct err err;

    assert_int_equal(loop_new(NS_PER_S, &stage->loop, &err), 0);
    loop_timer_init(&stage->step, "step", handle_step, stage);
    for (int at = 0; at < NODES; at++) {
        const struct in_addr ipv4 = {htonl(INADDR_LOOPBACK + (uint32_t)at)};

        snprintf(stage->places[at].name, SETTINGS_NAME_BYTES, "n%d", at + 1);
        stage->places[at].address = address_from_ipv4(ipv4);
    }
    const int port = free_port(&stage->places[0].address);
    for (int at = 0; at < NODES; at++)
        node_init(stage, at, port);
    return stage;
}

static void stage_free(struct stage *stage)
{
    command_drop(&stage->call);
    for (int at = 0; at < NODES; at++) {
        remote_free(stage->nodes[at].remote);
        requests_free(stage->nodes[at].core.requests);
    }
    loop_timer_cancel(stage->loop, &stage->step);
    loop_free(stage->loop);
    free(stage);
}

static int give(struct stage *stage, struct command_call *call, const char *line)
{
    static char copy[LINE_BYTES];
    struct line_command command;
    size_t at = 0;

    snprintf(copy, sizeof(copy), "%s", line);
    assert_int_equal(line_next(copy, strlen(copy), &at, &command), LINE_OK);
    call->context = &stage->nodes[0].desk;
    call->uid = 1000;
    call->level = COMMAND_OPERATOR;
    return command_run(call, &command, monotime_now());
}

static void run(struct stage *stage)
{
    stage->limit = monotime_add(monotime_now(), LIMIT_NS);
    (void)loop_timer_set(stage->loop, &stage->step, monotime_now());
    assert_int_equal(loop_run(stage->loop), 0);
}

/* The person at the first node gets this answer. */
static void expect(struct stage *stage, const char *line, int result, const char *text)
{
    assert_int_equal(give(stage, &stage->call, line), COMMAND_PENDING);
    run(stage);
    if (!strstr(stage->call.text, text))
        fail_msg("%s: \"%s\" is not in \"%s\"", line, text, stage->call.text);
    assert_int_equal(stage->result, result);
}

static void it_is_done_there(void **unused)
{
    struct stage *stage = stage_new();
    const struct operator_state *there = &stage->nodes[1].core.world.operator;

    (void)unused;
    stage->nodes[1].core.world.operator.mode = OPERATOR_DRAINED;
    expect(stage, "ready n2", WORLD_DONE, "this node takes part again\n");
    assert_int_equal(there->mode, OPERATOR_READY);
    assert_int_equal(there->mode_uid, 1000);
    assert_int_equal(stage->nodes[0].core.world.event_count, 0);
    expect(stage, "drain n2 \"--hard\"", WORLD_USAGE, "\"--hard\" is no option");
    stage_free(stage);
}

/* One that waits is polled there, and its answer comes when it is done. */
static void it_is_waited_for(void **unused)
{
    struct stage *stage = stage_new();

    (void)unused;
    expect(stage, "drain n2", WORLD_DONE, "drained after");
    assert_int_equal(stage->nodes[1].core.world.operator.mode, OPERATOR_DRAINED);
    stage_free(stage);
}

static void take_reply(void *owner, const struct requests_reply *reply, struct monotime now)
{
    struct stage *stage = owner;

    (void)now;
    stage->result = reply->result;
    snprintf(stage->reply, sizeof(stage->reply), "%.*s", (int)reply->body_bytes,
             (const char *)reply->body);
    loop_stop(stage->loop, 0);
}

/* A node of another version may send any line. */
static void expect_refusal(struct stage *stage, const char *line, const char *text)
{
    const struct requests_outgoing question = {.node = 1,
                                               .type = REQUESTS_COMMAND,
                                               .body = (const uint8_t *)line,
                                               .body_bytes = strlen(line),
                                               .deadline = monotime_add(monotime_now(), LIMIT_NS),
                                               .on_reply = take_reply,
                                               .owner = stage};

    assert_int_equal(requests_send(stage->nodes[0].core.requests, &question), 0);
    assert_int_equal(loop_run(stage->loop), 0);
    assert_string_equal(stage->reply, text);
    assert_int_equal(stage->result, WORLD_USAGE);
}

static void not_everything_is_done_for_others(void **unused)
{
    static const char *const lines[] = {
        "reload", "show env", "registry r restart", "prompt", "ready; reload", "", "\"ready"};
    struct stage *stage = stage_new();
    char longest[LINE_BYTES + 10];

    (void)unused;
    for (size_t at = 0; at < ARRAY_SIZE(lines); at++)
        expect_refusal(stage, lines[at], "that is not done for other nodes\n");
    memset(longest, 'x', sizeof(longest) - 1);
    longest[sizeof(longest) - 1] = '\0';
    expect_refusal(stage, longest, "the line is too long\n");
    assert_int_equal(stage->nodes[1].core.world.event_count, 0);
    stage_free(stage);
}

static void why_there_is_no_answer(void **unused)
{
    struct stage *stage = stage_new();

    (void)unused;
    stage->nodes[1].core.request_handlers[REQUESTS_COMMAND].handle = NULL;
    expect(stage, "ready n2", WORLD_FAILED, "n2 cannot do that");
    requests_apply(stage->nodes[1].core.requests, &stage->nodes[1].settings, key, 0);
    expect(stage, "ready n2", WORLD_PRECONDITION, "n2 cannot be asked: Connection refused");
    stage_free(stage);
}

/* Those whose person has left make room when they are answered. */
static void errands_are_bounded(void **unused)
{
    struct stage *stage = stage_new();
    struct command_call call = {.uid = 1000};

    (void)unused;
    for (int at = 0; at < COMMAND_REMOTE_PENDING_MAX; at++)
        assert_int_equal(give(stage, &call, "ready n2"), COMMAND_PENDING);
    assert_int_equal(give(stage, &call, "ready n2"), WORLD_PRECONDITION);
    assert_string_equal(call.text, "n2 cannot be asked: Device or resource busy\n");
    command_drop(&call);
    run(stage);
    assert_int_equal(stage->nodes[0].desk.forwarded_count, 0);
    expect(stage, "ready n2", WORLD_DONE, "this node takes part again");
    stage_free(stage);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_is_done_there),
        cmocka_unit_test(it_is_waited_for),
        cmocka_unit_test(not_everything_is_done_for_others),
        cmocka_unit_test(why_there_is_no_answer),
        cmocka_unit_test(errands_are_bounded),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
