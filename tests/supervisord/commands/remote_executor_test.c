/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests commands that are entered on one node and executed on another, over loopback. */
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
#include "supervisord/commands/remote.h"
#include "supervisord/commands/remote_executor.h"
#include "supervisord/world/event.h"
#include "tests/supervisord/pointers.h"
#include "tests/supervisord/reserved_port.h"

#define NODES      2
#define TIMEOUT_NS (20 * NS_PER_S)

static const uint8_t key[1][32] = {{1, 2, 3}};

struct node {
    struct core core;
    struct settings settings;
    struct world_node nodes[NODES];
    struct world_node *node_pointers[NODES];
    struct world_event events[WORLD_EVENTS_MAX];
    struct command_context desk;
    struct remote_executor *remote;
};

struct fixture {
    struct loop *loop;
    struct loop_timer step;
    struct monotime deadline;
    struct settings_node node_settings[NODES];
    struct node nodes[NODES];
    struct command_call call; /* The operator's command on the first node. */
    int result;
    char reply[128];
};

static void dispatch(void *owner, const struct incoming_request *call, struct monotime now)
{
    struct core *core = owner;
    const struct core_request_handler *handler = &core->request_handlers[call->type];

    if (handler->handle)
        handler->handle(handler->owner, call, now);
    else
        request_transport_send_reply(core->requests, call->call_id, -EOPNOTSUPP, NULL, 0);
}

static void node_init(struct fixture *fixture, int self, int port)
{
    struct node *node = &fixture->nodes[self];
    struct world *world = &node->core.world;
    struct err err;

    node->settings = (struct settings){.self_index = self,
                                       .node_count = NODES,
                                       .nodes = fixture->node_settings,
                                       .cluster.port = port};
    for (int i = 0; i < NODES; i++) {
        node->nodes[i].settings = fixture->node_settings[i];
        node->nodes[i].is_local = i == self;
    }
    world->settings = &node->settings;
    FILL_POINTERS(node->node_pointers, node->nodes);
    world->nodes = node->node_pointers;
    world->node_count = NODES;
    world->events = node->events;
    node->core.loop = fixture->loop;
    node->desk.core = &node->core;
    assert_int_equal(
        request_transport_new(fixture->loop, dispatch, &node->core, &node->core.requests, &err), 0);
    request_transport_apply_settings(node->core.requests, &node->settings, key, 1);
    assert_int_equal(remote_executor_new(&node->desk, &node->remote, &err), 0);
}

/*
 * Polls until the command has finished or, without a command, until no remote command is pending.
 */
static void handle_step(struct loop_timer *timer, struct monotime now)
{
    struct fixture *fixture = timer->owner;
    bool waits = fixture->nodes[0].desk.forwarded_command_count > 0;

    if (fixture->call.pending_state.poll_handler) {
        fixture->result = command_poll(&fixture->call, now);
        waits = fixture->result == COMMAND_RESULT_PENDING;
    }
    if (!waits || monotime_is_deadline_reached(fixture->deadline, now))
        loop_stop(fixture->loop, 0);
    else
        (void)loop_timer_set(fixture->loop, timer, monotime_add(now, NS_PER_MS));
}

static struct fixture *fixture_new(void)
{
    struct fixture *fixture = calloc(1, sizeof(*fixture));
    struct err err;

    assert_int_equal(loop_new(NS_PER_S, &fixture->loop, &err), 0);
    loop_timer_init(&fixture->step, "step", handle_step, fixture);
    for (int i = 0; i < NODES; i++) {
        const struct in_addr ipv4 = {htonl(INADDR_LOOPBACK + (uint32_t)i)};

        snprintf(fixture->node_settings[i].name, SETTINGS_NAME_BYTES, "n%d", i + 1);
        fixture->node_settings[i].address = address_from_ipv4(ipv4);
    }
    const int port = reserve_port();
    for (int i = 0; i < NODES; i++)
        node_init(fixture, i, port);
    return fixture;
}

static void fixture_free(struct fixture *fixture)
{
    command_cleanup(&fixture->call);
    for (int i = 0; i < NODES; i++) {
        remote_executor_free(fixture->nodes[i].remote);
        request_transport_free(fixture->nodes[i].core.requests);
    }
    loop_timer_cancel(fixture->loop, &fixture->step);
    loop_free(fixture->loop);
    free(fixture);
}

static int start_command(struct fixture *fixture, struct command_call *call, const char *line)
{
    static char copy[CONTROL_LINE_MAX_BYTES];
    struct parsed_command command;
    size_t offset = 0;

    snprintf(copy, sizeof(copy), "%s", line);
    assert_int_equal(line_parse_next_command(copy, strlen(copy), &offset, &command), LINE_PARSE_OK);
    call->context = &fixture->nodes[0].desk;
    call->uid = 1000;
    call->permission_level = COMMAND_PERMISSION_OPERATOR;
    return command_run(call, &command, monotime_now());
}

static void run(struct fixture *fixture)
{
    fixture->deadline = monotime_add(monotime_now(), TIMEOUT_NS);
    (void)loop_timer_set(fixture->loop, &fixture->step, monotime_now());
    assert_int_equal(loop_run(fixture->loop), 0);
}

/* Runs a command on the first node and checks its result and output. */
static void expect(struct fixture *fixture, const char *line, int result, const char *text)
{
    assert_int_equal(start_command(fixture, &fixture->call, line), COMMAND_RESULT_PENDING);
    run(fixture);
    if (!strstr(fixture->call.output_text, text))
        fail_msg("%s: \"%s\" is not in \"%s\"", line, text, fixture->call.output_text);
    assert_int_equal(fixture->result, result);
}

static void command_runs_on_remote_node(void **unused)
{
    struct fixture *fixture = fixture_new();
    const struct operator_overrides *remote_overrides = &fixture->nodes[1].core.world.overrides;

    (void)unused;
    fixture->nodes[1].core.world.overrides.mode = OPERATOR_MODE_DRAINED;
    expect(fixture, "ready n2", WORLD_COMMAND_DONE, "this node is back in service\n");
    assert_int_equal(remote_overrides->mode, OPERATOR_MODE_READY);
    assert_int_equal(remote_overrides->mode_set_by_uid, 1000);
    assert_int_equal(fixture->nodes[0].core.world.event_count, 0);
    expect(fixture, "pause n2 \"a while\"", WORLD_COMMAND_USAGE_ERROR, "\"a while\" is neither");
    fixture_free(fixture);
}

/* A long-running command is polled on the remote node, which replies when it finishes. */
static void waits_for_long_running_remote_command(void **unused)
{
    struct fixture *fixture = fixture_new();

    (void)unused;
    expect(fixture, "drain n2", WORLD_COMMAND_DONE, "mode \"drained\" after");
    assert_int_equal(fixture->nodes[1].core.world.overrides.mode, OPERATOR_MODE_DRAINED);
    fixture_free(fixture);
}

static void handle_reply(void *owner, const struct request_reply *reply, struct monotime now)
{
    struct fixture *fixture = owner;

    (void)now;
    fixture->result = reply->result;
    snprintf(fixture->reply, sizeof(fixture->reply), "%.*s", (int)reply->body_bytes,
             (const char *)reply->body);
    loop_stop(fixture->loop, 0);
}

/* Sends a raw line, as a node of another version could, and expects it to be rejected. */
static void expect_refusal(struct fixture *fixture, const char *line, const char *text)
{
    const struct outgoing_request request = {.node = 1,
                                             .type = REQUEST_TYPE_COMMAND,
                                             .body = (const uint8_t *)line,
                                             .body_bytes = strlen(line),
                                             .deadline = monotime_add(monotime_now(), TIMEOUT_NS),
                                             .on_reply = handle_reply,
                                             .owner = fixture};

    assert_int_equal(request_transport_send(fixture->nodes[0].core.requests, &request), 0);
    assert_int_equal(loop_run(fixture->loop), 0);
    assert_string_equal(fixture->reply, text);
    assert_int_equal(fixture->result, WORLD_COMMAND_USAGE_ERROR);
}

static void rejects_commands_not_allowed_remotely(void **unused)
{
    static const char *const lines[] = {
        "reload", "show env", "registry r restart", "prompt", "ready; reload", "", "\"ready"};
    struct fixture *fixture = fixture_new();
    char longest[CONTROL_LINE_MAX_BYTES + 10];

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(lines); i++)
        expect_refusal(fixture, lines[i], "this command cannot be run from another node\n");
    memset(longest, 'x', sizeof(longest) - 1);
    longest[sizeof(longest) - 1] = '\0';
    expect_refusal(fixture, longest, "the command line is too long\n");
    assert_int_equal(fixture->nodes[1].core.world.event_count, 0);
    fixture_free(fixture);
}

static void reports_why_remote_command_failed(void **unused)
{
    struct fixture *fixture = fixture_new();

    (void)unused;
    fixture->nodes[1].core.request_handlers[REQUEST_TYPE_COMMAND].handle = NULL;
    expect(fixture, "ready n2", WORLD_COMMAND_FAILED, "does not support this command");
    request_transport_apply_settings(fixture->nodes[1].core.requests, &fixture->nodes[1].settings,
                                     key, 0);
    expect(fixture, "ready n2", WORLD_COMMAND_PRECONDITION_UNMET,
           "cannot send the command to node n2: Connection refused");
    fixture_free(fixture);
}

/* A remote command whose client has disconnected frees its slot when the reply arrives. */
static void pending_remote_commands_are_limited(void **unused)
{
    struct fixture *fixture = fixture_new();
    struct command_call call = {.uid = 1000};

    (void)unused;
    for (int i = 0; i < COMMAND_REMOTE_MAX_PENDING_COMMANDS; i++)
        assert_int_equal(start_command(fixture, &call, "ready n2"), COMMAND_RESULT_PENDING);
    assert_int_equal(start_command(fixture, &call, "ready n2"), WORLD_COMMAND_PRECONDITION_UNMET);
    assert_string_equal(call.output_text,
                        "cannot send the command to node n2: Device or resource busy\n");
    command_cleanup(&call);
    run(fixture);
    assert_int_equal(fixture->nodes[0].desk.forwarded_command_count, 0);
    expect(fixture, "ready n2", WORLD_COMMAND_DONE, "this node is back in service");
    fixture_free(fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(command_runs_on_remote_node),
        cmocka_unit_test(waits_for_long_running_remote_command),
        cmocka_unit_test(rejects_commands_not_allowed_remotely),
        cmocka_unit_test(reports_why_remote_command_failed),
        cmocka_unit_test(pending_remote_commands_are_limited),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
