/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/commands/command_remote.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

struct command_errand {
    struct command_desk *desk;
    struct command_call *call; /* NULL: its connection has ended */
    char node[SETTINGS_NAME_BYTES];
    bool is_answered;
    int result; /* enum world_result; negative: why there is no answer */
};

int command_remote_find(const struct world *world, const char *name)
{
    for (size_t at = 0; at < world->node_count; at++)
        if (strcmp(world->nodes[at]->settings.name, name) == 0)
            return (int)at;
    return -1;
}

/* Quoted, so that it is read there as it was here. */
static void put_word(FILE *line, const char *word)
{
    fputs(" \"", line);
    for (; *word != '\0'; word++) {
        if (*word == '"' || *word == '\\')
            fputc('\\', line);
        fputc(*word, line);
    }
    fputc('"', line);
}

static void write_line(const struct command_call *call, char text[LINE_BYTES])
{
    FILE *line = fmemopen(text, LINE_BYTES, "w");

    text[0] = '\0';
    if (!line)
        return;
    fputs(call->row->words, line);
    for (size_t at = 0; at < call->count; at++)
        put_word(line, call->arguments[at]);
    fclose(line);
    text[LINE_BYTES - 1] = '\0';
}

/* It reaches terminals: no control characters. */
static void copy_text(const struct requests_reply *reply, FILE *out)
{
    for (size_t at = 0; at < reply->body_bytes; at++) {
        const uint8_t byte = reply->body[at];

        fputc(byte == '\n' || (byte >= ' ' && byte < 0x7f) ? byte : '?', out);
    }
    if (reply->body_bytes > 0 && reply->body[reply->body_bytes - 1] != '\n')
        fputc('\n', out);
}

static void take_answer(void *owner, const struct requests_reply *reply, struct monotime now)
{
    struct command_errand *errand = owner;

    (void)now;
    errand->desk->errand_count--;
    if (!errand->call) {
        free(errand);
        return;
    }
    errand->is_answered = true;
    errand->result = reply->result < WORLD_RESULTS ? reply->result : WORLD_FAILED;
    if (reply->result >= 0)
        copy_text(reply, errand->call->out);
}

static int say_failure(struct command_call *call, const char *name, int reason)
{
    switch (reason) {
    case ETIMEDOUT:
        return command_call_end(call, WORLD_TIMEOUT,
                                "%s did not answer in time; whether it did it is not known", name);
    case EOPNOTSUPP:
        return command_call_end(call, WORLD_FAILED,
                                "%s cannot do that: its version does not know it", name);
    case EPROTONOSUPPORT:
        return command_call_end(
            call, WORLD_PRECONDITION,
            "%s cannot be asked: its version and this one do not understand each other", name);
    case EPROTO:
        return command_call_end(call, WORLD_PRECONDITION,
                                "%s cut the connection: it has another cluster key, or other nodes",
                                name);
    case ENOKEY:
        return command_call_end(call, WORLD_PRECONDITION,
                                "%s cannot be asked: there is no cluster key here", name);
    default:
        return command_call_end(call, WORLD_PRECONDITION, "%s cannot be asked: %s", name,
                                strerror(reason));
    }
}

static int is_answered(struct command_call *call)
{
    struct command_errand *errand = call->errand;

    if (!errand->is_answered)
        return COMMAND_WAITS;
    const int result =
        errand->result < 0 ? say_failure(call, errand->node, -errand->result) : errand->result;
    free(errand);
    call->errand = NULL;
    return result;
}

static int send_line(struct command_errand *errand, int node)
{
    struct command_call *call = errand->call;
    char line[LINE_BYTES];

    if (call->desk->errand_count == COMMAND_REMOTE_ERRANDS)
        return -EBUSY;
    write_line(call, line);
    const struct requests_outgoing question = {
        .node = (size_t)node,
        .type = REQUESTS_COMMAND,
        .uid = call->uid,
        .body = (const uint8_t *)line,
        .body_bytes = strlen(line),
        .deadline = monotime_add(call->now, COMMAND_REMOTE_PATIENCE_NS),
        .on_reply = take_answer,
        .owner = errand,
    };
    return requests_send(call->desk->core->requests, &question);
}

int command_remote_forward(struct command_call *call, int node)
{
    const char *name = call->desk->core->world.nodes[node]->settings.name;
    struct command_errand *errand = calloc(1, sizeof(*errand));

    if (!errand)
        return say_failure(call, name, ENOMEM);
    errand->desk = call->desk;
    errand->call = call;
    snprintf(errand->node, sizeof(errand->node), "%s", name);
    const int failed = send_line(errand, node);
    if (failed < 0) {
        free(errand);
        return say_failure(call, name, -failed);
    }
    call->desk->errand_count++;
    call->errand = errand;
    return command_call_wait(call, is_answered, INT64_MAX, "%s does it", name);
}

void command_remote_abandon(struct command_call *call)
{
    if (call->errand && call->errand->is_answered)
        free(call->errand);
    else if (call->errand)
        call->errand->call = NULL;
    call->errand = NULL;
}
