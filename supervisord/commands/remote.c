/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/commands/remote.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/strbuf.h"

struct forwarded_command {
    struct command_context *context;
    struct command_call *call; /* NULL if the client's connection has closed. */
    char node_name[SETTINGS_NAME_BYTES];
    bool is_answered;
    int result; /* An enum world_command_result, or a negative errno if there was no reply. */
};

/* Quotes the word, so that the other node parses it unchanged. */
static void add_word(struct strbuf *line, const char *word)
{
    strbuf_add(line, " \"");
    for (const char *c = word; *c != '\0'; c++)
        strbuf_format(line, strchr("\"\\", *c) ? "\\%c" : "%c", *c);
    strbuf_add(line, "\"");
}

/* Older nodes know neither "--name=value" nor --yes, and need the arguments first and a reason last. */
static void format_command_line(const struct command_call *call, struct strbuf *line)
{
    const char *last_option = NULL, *word;

    strbuf_add(line, call->definition->name);
    for (size_t i = 0; i < call->line.argument_count; i++)
        add_word(line, call->line.arguments[i]);
    for (size_t i = 0; i < call->line.option_count; i++) {
        const struct cli_option *option = call->line.options[i].option;

        if (option->type == CLI_WORDS) {
            last_option = option->name;
        } else if (strcmp(option->name, "--yes") != 0) {
            add_word(line, option->name);
            if (option->placeholder)
                add_word(line, call->line.options[i].value);
        }
    }
    if (!last_option)
        return;
    add_word(line, last_option);
    for (size_t cursor = 0; (word = cli_line_get_next(&call->line, last_option, &cursor));)
        add_word(line, word);
}

/* Copies the reply, replacing control characters because it is shown on terminals. */
static void copy_reply_text(const struct request_reply *reply, FILE *out)
{
    for (size_t i = 0; i < reply->body_bytes; i++) {
        const uint8_t byte = reply->body[i];

        fputc(byte == '\n' || (byte >= ' ' && byte < 0x7f) ? byte : '?', out);
    }
    if (reply->body_bytes > 0 && reply->body[reply->body_bytes - 1] != '\n')
        fputc('\n', out);
}

static void handle_forwarded_command_reply(void *owner, const struct request_reply *reply,
                                           struct monotime now)
{
    struct forwarded_command *forwarded = owner;

    (void)now;
    forwarded->context->forwarded_command_count--;
    if (!forwarded->call) {
        free(forwarded);
        return;
    }
    forwarded->is_answered = true;
    forwarded->result =
        reply->result < WORLD_COMMAND_RESULT_COUNT ? reply->result : WORLD_COMMAND_FAILED;
    if (reply->result >= 0)
        copy_reply_text(reply, forwarded->call->out);
}

static int report_forwarding_failure(struct command_call *call, const char *name, int error_number)
{
    switch (error_number) {
    case ETIMEDOUT:
        return command_call_finish(
            call, WORLD_COMMAND_TIMEOUT,
            "node %s did not respond in time; it may or may not have run the command", name);
    case EOPNOTSUPP:
        return command_call_finish(
            call, WORLD_COMMAND_FAILED,
            "node %s runs a version of regha that does not support this command", name);
    case EPROTONOSUPPORT:
        return command_call_finish(
            call, WORLD_COMMAND_PRECONDITION_UNMET,
            "cannot send the command to node %s: it runs an incompatible version of regha", name);
    case EPROTO:
        return command_call_finish(
            call, WORLD_COMMAND_PRECONDITION_UNMET,
            "node %s closed the connection: its cluster key or node list differs from "
            "this node's",
            name);
    case ENOKEY:
        return command_call_finish(
            call, WORLD_COMMAND_PRECONDITION_UNMET,
            "cannot send the command to node %s: this node has no cluster key", name);
    default:
        return command_call_finish(call, WORLD_COMMAND_PRECONDITION_UNMET,
                                   "cannot send the command to node %s: %s", name,
                                   strerror(error_number));
    }
}

static int poll_forwarded_command_reply(struct command_call *call)
{
    struct forwarded_command *forwarded = call->forwarded_command;

    if (!forwarded->is_answered)
        return COMMAND_RESULT_PENDING;
    const int result = forwarded->result < 0 ? report_forwarding_failure(call, forwarded->node_name,
                                                                         -forwarded->result)
                                             : forwarded->result;
    free(forwarded);
    call->forwarded_command = NULL;
    return result;
}

static int send_command_line(struct forwarded_command *forwarded, int node)
{
    struct command_call *call = forwarded->call;
    char text[CONTROL_LINE_MAX_BYTES];
    struct strbuf line = strbuf_from_buffer(text, sizeof(text));

    if (call->context->forwarded_command_count == COMMAND_REMOTE_MAX_PENDING_COMMANDS)
        return -EBUSY;
    format_command_line(call, &line);
    if (line.is_truncated)
        return -EMSGSIZE;
    const struct outgoing_request request = {
        .node = (size_t)node,
        .type = REQUEST_TYPE_COMMAND,
        .uid = call->uid,
        .body = (const uint8_t *)text,
        .body_bytes = line.length,
        .deadline = monotime_add(call->now, COMMAND_REMOTE_TIMEOUT_NS),
        .on_reply = handle_forwarded_command_reply,
        .owner = forwarded,
    };
    return request_transport_send(call->context->core->requests, &request);
}

int command_remote_forward(struct command_call *call, int node)
{
    const char *name = call->context->core->world.nodes[node]->settings.name;
    struct forwarded_command *forwarded = calloc(1, sizeof(*forwarded));

    if (!forwarded)
        return report_forwarding_failure(call, name, ENOMEM);
    forwarded->context = call->context;
    forwarded->call = call;
    snprintf(forwarded->node_name, sizeof(forwarded->node_name), "%s", name);
    const int r = send_command_line(forwarded, node);
    if (r < 0) {
        free(forwarded);
        return report_forwarding_failure(call, name, -r);
    }
    call->context->forwarded_command_count++;
    call->forwarded_command = forwarded;
    return command_call_set_pending(call, poll_forwarded_command_reply, INT64_MAX,
                                    "running the command on node %s", name);
}

void command_remote_discard_reply(struct command_call *call)
{
    if (call->forwarded_command && call->forwarded_command->is_answered)
        free(call->forwarded_command);
    else if (call->forwarded_command)
        call->forwarded_command->call = NULL;
    call->forwarded_command = NULL;
}
