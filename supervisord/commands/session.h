/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * session - one client connection to the control socket.
 *
 * A session is in one of four phases, each with a deadline: reading a line, writing a reply,
 * polling a pending command, or being rate limited before its next command. The commands of a line
 * run in sequence, and no further input is read until the last command is answered.
 *
 * The control server owns the session. When the connection ends, the session notifies its owner and
 * then frees itself.
 */
#ifndef SUPERVISORD_SESSION_H
#define SUPERVISORD_SESSION_H

#include "base/loop.h"
#include "supervisord/commands/command.h"

/* Timeouts and intervals of a control socket session. */
struct session_timeouts {
    int64_t line_read_timeout_ns;        /* Timeout for receiving a line. */
    int64_t interactive_idle_timeout_ns; /* Timeout for receiving a line in `prompt` mode. */
    int64_t write_timeout_ns;            /* Timeout for the client to read a reply. */
    int64_t poll_interval_ns;            /* Polling interval for a pending command. */
};

extern const struct session_timeouts session_default_timeouts;

/* Rate limiting state shared by all sessions. */
struct session_rate_limiter {
    size_t session_count;
    /* Earliest time at which any session may run its next command. */
    struct monotime next_command_at;
};

struct session;

struct session_params {
    struct command_context *context;
    int fd; /* The client's socket. The session owns it once session_new() has succeeded. */
    uid_t uid;
    enum command_permission_level permission_level;
    const struct session_timeouts *timeouts;
    struct session_rate_limiter *rate_limiter;
    /* Called when the connection ends. The session frees itself afterwards. */
    void (*on_session_end)(void *owner, struct session *session);
    void *owner;
};

/* Returns NULL if out of memory. */
struct session *session_new(struct loop *loop, const struct session_params *params,
                            struct monotime now);
/*
 * Closes the connection and frees the session, without sending a reply or calling on_session_end().
 */
void session_free(struct session *session);

#endif
