/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * session - one connection to the control socket.
 *
 * It is in one of four phases, each with a deadline: it reads a line, it writes an answer, a command
 * waits for its effect and is polled, or the next one waits for its turn. A line's commands (command.h) run one after the other, and no more
 * is read until the last one is answered. The control owns it and is told when it ends by itself; then
 * it is freed.
 */
#ifndef SUPERVISORD_SESSION_H
#define SUPERVISORD_SESSION_H

#include "base/loop.h"
#include "supervisord/commands/command.h"

/* How long each state may last. */
struct session_limits {
    int64_t line_ns;   /* for a line to come */
    int64_t prompt_ns; /* the same, after `prompt` */
    int64_t write_ns;  /* for the client to read the answer */
    int64_t poll_ns;   /* until the next look at what a command waits for */
};

extern const struct session_limits session_limits_default;

/* Shared by all sessions. */
struct session_pool {
    size_t count;
    struct monotime next_run; /* from when on the next command may run */
};

struct session;

struct session_params {
    struct command_context *context;
    int fd; /* taken over on success */
    uid_t uid;
    enum command_level level;
    const struct session_limits *limits;
    struct session_pool *pool;
    void (*ended)(void *owner, struct session *session); /* it frees itself afterwards */
    void *owner;
};

/* Returns NULL without memory. */
struct session *session_new(struct loop *loop, const struct session_params *params,
                            struct monotime now);
void session_free(struct session *session); /* without a word to anybody */

#endif
