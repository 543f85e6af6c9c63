/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/commands/remote_executor.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define PENDING_COMMAND_POLL_INTERVAL_NS (20 * NS_PER_MS)
#define MAX_CONCURRENT_REMOTE_COMMANDS   8 /* Maximum number of concurrent remote commands. */

/* One running command from another node. */
struct remote_command_slot {
    uint64_t call_id; /* Identifies the incoming request; 0 marks a free slot. */
    struct command_call call;
    char line[CONTROL_LINE_MAX_BYTES + 1];
};

struct remote_executor {
    struct command_context *context;
    struct loop_timer poll_timer;
    struct remote_command_slot slots[MAX_CONCURRENT_REMOTE_COMMANDS];
};

static void send_reply(struct remote_executor *executor, uint64_t call_id, int result,
                       const char *text)
{
    request_transport_send_reply(executor->context->core->requests, call_id, result,
                                 (const uint8_t *)text, strlen(text));
}

/* Sends the reply if the command has finished. Returns whether it is still pending. */
static bool reply_unless_command_pending(struct remote_executor *executor,
                                         struct remote_command_slot *slot, int result)
{
    if (result == COMMAND_RESULT_PENDING)
        return true;
    send_reply(executor, slot->call_id, result < 0 ? WORLD_COMMAND_DONE : result,
               slot->call.output_text ? slot->call.output_text : "");
    command_cleanup(&slot->call);
    slot->call_id = 0;
    return false;
}

static void handle_poll_timer(struct loop_timer *timer, struct monotime now)
{
    struct remote_executor *executor = timer->owner;
    bool any_pending = false;

    for (size_t i = 0; i < MAX_CONCURRENT_REMOTE_COMMANDS; i++) {
        struct remote_command_slot *slot = &executor->slots[i];

        if (slot->call_id != 0)
            any_pending |=
                reply_unless_command_pending(executor, slot, command_poll(&slot->call, now));
    }
    if (any_pending)
        (void)loop_timer_set(executor->context->core->loop, timer,
                             monotime_add(now, PENDING_COMMAND_POLL_INTERVAL_NS));
}

static void log_command(const struct remote_executor *executor,
                        const struct incoming_request *request, const char *line)
{
    char quoted_line[256];

    log_info("received a control command from another node", "node=%s uid=%u command=\"%s\"",
             executor->context->core->world.nodes[request->node]->settings.name,
             (unsigned)request->uid, log_quote(line, quoted_line, sizeof(quoted_line)));
}

static struct remote_command_slot *find_free_slot(struct remote_executor *executor)
{
    for (size_t i = 0; i < MAX_CONCURRENT_REMOTE_COMMANDS; i++)
        if (executor->slots[i].call_id == 0)
            return &executor->slots[i];
    return NULL;
}

static void handle_request(void *owner, const struct incoming_request *request, struct monotime now)
{
    struct remote_executor *executor = owner;
    struct remote_command_slot *slot = find_free_slot(executor);
    struct parsed_command command = {0};
    size_t offset = 0;

    if (request->body_bytes >= CONTROL_LINE_MAX_BYTES) {
        send_reply(executor, request->call_id, WORLD_COMMAND_USAGE_ERROR,
                   "the command line is too long\n");
        return;
    }
    if (!slot) {
        send_reply(executor, request->call_id, WORLD_COMMAND_FAILED,
                   "the node is running too many remote commands; try again later\n");
        return;
    }
    if (request->body_bytes > 0)
        memcpy(slot->line, request->body, request->body_bytes);
    slot->line[request->body_bytes] = '\0';
    log_command(executor, request, slot->line);
    if (line_parse_next_command(slot->line, request->body_bytes, &offset, &command) !=
            LINE_PARSE_OK ||
        offset < request->body_bytes || command.count == 0) {
        send_reply(executor, request->call_id, WORLD_COMMAND_USAGE_ERROR,
                   "this command cannot be run from another node\n");
        return;
    }
    slot->call_id = request->call_id;
    slot->call = (struct command_call){.context = executor->context,
                                       .uid = request->uid,
                                       .permission_level = COMMAND_PERMISSION_OPERATOR,
                                       .is_from_other_node = true};
    if (reply_unless_command_pending(executor, slot, command_run(&slot->call, &command, now)))
        (void)loop_timer_set(executor->context->core->loop, &executor->poll_timer,
                             monotime_add(now, PENDING_COMMAND_POLL_INTERVAL_NS));
}

int remote_executor_new(struct command_context *context, struct remote_executor **ret_executor,
                        struct err *err)
{
    struct remote_executor *executor = calloc(1, sizeof(*executor));

    if (!executor)
        return err_set(err, ENOMEM, "cannot set up remote commands: out of memory");
    executor->context = context;
    loop_timer_init(&executor->poll_timer, "commands of other nodes", handle_poll_timer, executor);
    context->core->request_handlers[REQUEST_TYPE_COMMAND] =
        (struct core_request_handler){handle_request, executor};
    *ret_executor = executor;
    return 0;
}

void remote_executor_free(struct remote_executor *executor)
{
    if (!executor)
        return;
    executor->context->core->request_handlers[REQUEST_TYPE_COMMAND] =
        (struct core_request_handler){NULL, NULL};
    loop_timer_cancel(executor->context->core->loop, &executor->poll_timer);
    for (size_t i = 0; i < MAX_CONCURRENT_REMOTE_COMMANDS; i++)
        command_cleanup(&executor->slots[i].call);
    free(executor);
}
