/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/commands/remote.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define POLL_INTERVAL_NS    (20 * NS_PER_MS)
#define REMOTE_COMMANDS_MAX 8 /* Maximum number of concurrent remote commands. */

/* One running command from another node. */
struct slot {
    uint64_t call_id; /* Identifies the incoming request; 0 marks a free slot. */
    struct command_call call;
    char line[LINE_BYTES + 1];
};

struct remote {
    struct command_context *context;
    struct loop_timer poll_timer;
    struct slot slots[REMOTE_COMMANDS_MAX];
};

static void send_reply(struct remote *remote, uint64_t call_id, int result, const char *text)
{
    request_transport_send_reply(remote->context->core->requests, call_id, result,
                                 (const uint8_t *)text, strlen(text));
}

/* Sends the reply if the command has finished. Returns whether it is still pending. */
static bool finish_command(struct remote *remote, struct slot *slot, int result)
{
    if (result == COMMAND_PENDING)
        return true;
    send_reply(remote, slot->call_id, result < 0 ? WORLD_RESULT_DONE : result,
               slot->call.output_text ? slot->call.output_text : "");
    command_cleanup(&slot->call);
    slot->call_id = 0;
    return false;
}

static void handle_poll(struct loop_timer *timer, struct monotime now)
{
    struct remote *remote = timer->owner;
    bool any_pending = false;

    for (size_t i = 0; i < REMOTE_COMMANDS_MAX; i++) {
        struct slot *slot = &remote->slots[i];

        if (slot->call_id != 0)
            any_pending |= finish_command(remote, slot, command_poll(&slot->call, now));
    }
    if (any_pending)
        (void)loop_timer_set(remote->context->core->loop, timer,
                             monotime_add(now, POLL_INTERVAL_NS));
}

static void log_command(const struct remote *remote, const struct incoming_request *request,
                        const char *line)
{
    char quoted_line[256];

    log_info("a command came from another node", "node=%s uid=%u command=\"%s\"",
             remote->context->core->world.nodes[request->node]->settings.name,
             (unsigned)request->uid, log_quote(line, quoted_line, sizeof(quoted_line)));
}

static struct slot *find_free_slot(struct remote *remote)
{
    for (size_t i = 0; i < REMOTE_COMMANDS_MAX; i++)
        if (remote->slots[i].call_id == 0)
            return &remote->slots[i];
    return NULL;
}

static void handle_request(void *owner, const struct incoming_request *request, struct monotime now)
{
    struct remote *remote = owner;
    struct slot *slot = find_free_slot(remote);
    struct line_command command = {0};
    size_t offset = 0;

    if (request->body_bytes >= LINE_BYTES) {
        send_reply(remote, request->call_id, WORLD_RESULT_USAGE_ERROR, "the line is too long\n");
        return;
    }
    if (!slot) {
        send_reply(remote, request->call_id, WORLD_RESULT_FAILED,
                   "too much is being done for other nodes\n");
        return;
    }
    if (request->body_bytes > 0)
        memcpy(slot->line, request->body, request->body_bytes);
    slot->line[request->body_bytes] = '\0';
    log_command(remote, request, slot->line);
    if (line_parse_next_command(slot->line, request->body_bytes, &offset, &command) != LINE_OK ||
        offset < request->body_bytes || command.count == 0) {
        send_reply(remote, request->call_id, WORLD_RESULT_USAGE_ERROR,
                   "that is not done for other nodes\n");
        return;
    }
    slot->call_id = request->call_id;
    slot->call = (struct command_call){.context = remote->context,
                                       .uid = request->uid,
                                       .level = COMMAND_LEVEL_OPERATOR,
                                       .is_remote = true};
    if (finish_command(remote, slot, command_run(&slot->call, &command, now)))
        (void)loop_timer_set(remote->context->core->loop, &remote->poll_timer,
                             monotime_add(now, POLL_INTERVAL_NS));
}

int remote_new(struct command_context *context, struct remote **ret_remote, struct err *err)
{
    struct remote *remote = calloc(1, sizeof(*remote));

    if (!remote)
        return err_set(err, ENOMEM, "no memory for commands of other nodes");
    remote->context = context;
    loop_timer_init(&remote->poll_timer, "commands of other nodes", handle_poll, remote);
    context->core->request_handlers[REQUEST_TYPE_COMMAND] =
        (struct core_request_handler){handle_request, remote};
    *ret_remote = remote;
    return 0;
}

void remote_free(struct remote *remote)
{
    if (!remote)
        return;
    remote->context->core->request_handlers[REQUEST_TYPE_COMMAND] =
        (struct core_request_handler){NULL, NULL};
    loop_timer_cancel(remote->context->core->loop, &remote->poll_timer);
    for (size_t i = 0; i < REMOTE_COMMANDS_MAX; i++)
        command_cleanup(&remote->slots[i].call);
    free(remote);
}
