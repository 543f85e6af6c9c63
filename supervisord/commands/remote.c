/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/commands/remote.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define POLL_NS (20 * NS_PER_MS)
#define VISITS  8 /* at once */

/* One command of another node. */
struct visit {
    uint64_t number; /* of the request; 0: free */
    struct command_call call;
    char line[LINE_BYTES + 1];
};

struct remote {
    struct command_desk *desk;
    struct loop_timer poll;
    struct visit visits[VISITS];
};

static void answer(struct remote *remote, uint64_t number, int result, const char *text)
{
    requests_send_reply(remote->desk->core->requests, number, result, (const uint8_t *)text,
                        strlen(text));
}

/* Returns whether the command waits. */
static bool conclude(struct remote *remote, struct visit *visit, int result)
{
    if (result == COMMAND_WAITS)
        return true;
    answer(remote, visit->number, result < 0 ? WORLD_DONE : result,
           visit->call.text ? visit->call.text : "");
    command_drop(&visit->call);
    visit->number = 0;
    return false;
}

static void handle_poll(struct loop_timer *timer, struct monotime now)
{
    struct remote *remote = timer->owner;
    bool waits = false;

    for (size_t at = 0; at < VISITS; at++) {
        struct visit *visit = &remote->visits[at];

        if (visit->number != 0)
            waits |= conclude(remote, visit, command_poll(&visit->call, now));
    }
    if (waits)
        (void)loop_timer_set(remote->desk->core->loop, timer, monotime_add(now, POLL_NS));
}

static void tell(const struct remote *remote, const struct requests_call *request, const char *line)
{
    char quoted[256];

    log_info("a command came from another node", "node=%s uid=%u command=\"%s\"",
             remote->desk->core->world.nodes[request->node]->settings.name, (unsigned)request->uid,
             log_quote(line, quoted, sizeof(quoted)));
}

static struct visit *find_room(struct remote *remote)
{
    for (size_t at = 0; at < VISITS; at++)
        if (remote->visits[at].number == 0)
            return &remote->visits[at];
    return NULL;
}

static void handle_verb(void *owner, const struct requests_call *request, struct monotime now)
{
    struct remote *remote = owner;
    struct visit *visit = find_room(remote);
    struct line_command command = {0};
    size_t at = 0;

    if (request->body_bytes >= LINE_BYTES) {
        answer(remote, request->call, WORLD_USAGE, "the line is too long\n");
        return;
    }
    if (!visit) {
        answer(remote, request->call, WORLD_FAILED, "too much is being done for other nodes\n");
        return;
    }
    if (request->body_bytes > 0)
        memcpy(visit->line, request->body, request->body_bytes);
    visit->line[request->body_bytes] = '\0';
    tell(remote, request, visit->line);
    if (line_next(visit->line, request->body_bytes, &at, &command) != LINE_GOOD ||
        at < request->body_bytes || command.count == 0) {
        answer(remote, request->call, WORLD_USAGE, "that is not done for other nodes\n");
        return;
    }
    visit->number = request->call;
    visit->call = (struct command_call){
        .desk = remote->desk, .uid = request->uid, .level = COMMAND_OPERATOR, .is_remote = true};
    if (conclude(remote, visit, command_run(&visit->call, &command, now)))
        (void)loop_timer_set(remote->desk->core->loop, &remote->poll, monotime_add(now, POLL_NS));
}

int remote_new(struct command_desk *desk, struct remote **ret_remote, struct err *err)
{
    struct remote *remote = calloc(1, sizeof(*remote));

    if (!remote)
        return err_set(err, ENOMEM, "no memory for commands of other nodes");
    remote->desk = desk;
    loop_timer_init(&remote->poll, "commands of other nodes", handle_poll, remote);
    desk->core->request_handlers[REQUESTS_COMMAND] =
        (struct core_request_handler){handle_verb, remote};
    *ret_remote = remote;
    return 0;
}

void remote_free(struct remote *remote)
{
    if (!remote)
        return;
    remote->desk->core->request_handlers[REQUESTS_COMMAND] =
        (struct core_request_handler){NULL, NULL};
    loop_timer_cancel(remote->desk->core->loop, &remote->poll);
    for (size_t at = 0; at < VISITS; at++)
        command_drop(&remote->visits[at].call);
    free(remote);
}
