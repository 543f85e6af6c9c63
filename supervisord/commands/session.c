/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/commands/session.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum phase {
    PHASE_NONE,
    PHASE_READ,
    PHASE_WRITE,
    PHASE_POLL,
    PHASE_THROTTLED,
};

struct session {
    struct loop *loop;
    struct session_params params;
    struct command_call call;
    struct loop_io io;
    struct loop_timer timer;
    char input[LINE_BYTES +
               1]; /* One extra byte for the NUL that line_parse_next_command() may write. */
    size_t input_bytes;
    size_t line_bytes;  /* Length of the line being executed; 0 if there is none. */
    size_t line_offset; /* Number of bytes of the current line that have been executed. */
    char *output;
    size_t output_bytes, output_sent;
    bool should_close;                /* Close the connection once the output is written. */
    bool input_closed;                /* The client has closed its sending side. */
    struct monotime next_progress_at; /* When to send the next progress message. */
    /* Rate limit: this session runs no command before this time. */
    struct monotime throttled_until;
    enum phase phase;
    /* Deadline of the current phase. Partial reads and writes do not extend it. */
    struct monotime deadline;
};

#define SESSION_PROGRESS_INTERVAL_NS NS_PER_S
/*
 * After a command, a session is delayed by the command's run time, times the number of clients,
 * times this factor.
 */
#define SESSION_THROTTLE_FACTOR 2

const struct session_limits session_limits_default = {
    .line_timeout_ns = 10 * NS_PER_S,
    .prompt_timeout_ns = 300 * NS_PER_S,
    .write_timeout_ns = 10 * NS_PER_S,
    .poll_interval_ns = 50 * NS_PER_MS,
};

static void drop_output(struct session *session)
{
    free(session->output);
    session->output = NULL;
    session->output_bytes = session->output_sent = 0;
}

void session_free(struct session *session)
{
    loop_timer_cancel(session->loop, &session->timer);
    loop_io_stop(session->loop, &session->io);
    close(session->io.fd);
    command_cleanup(&session->call);
    drop_output(session);
    free(session);
}

static void end_session(struct session *session)
{
    session->params.on_end(session->params.owner, session);
    session_free(session);
}

/*
 * Removes empty lines from a reply, because the protocol uses an empty line to terminate a reply.
 */
static size_t remove_empty_lines(char *text, size_t bytes)
{
    size_t kept_bytes = 0;

    for (size_t i = 0; i < bytes; i++) {
        if (text[i] == '\n' && (kept_bytes == 0 || text[kept_bytes - 1] == '\n'))
            continue;
        text[kept_bytes++] = text[i];
    }
    return kept_bytes;
}

/* Appends to the output buffer. If out of memory, the connection is closed. */
static void append_output(struct session *session, const char *text, size_t bytes)
{
    char *new_buffer = realloc(session->output, session->output_bytes + bytes);

    if (!new_buffer) {
        session->should_close = true;
        return;
    }
    memcpy(new_buffer + session->output_bytes, text, bytes);
    session->output = new_buffer;
    session->output_bytes += bytes;
}

static void append_text(struct session *session, const char *text)
{
    append_output(session, text, strlen(text));
}

/* Queues a reply, its exit status if enabled, and the terminating empty line. */
static void queue_reply(struct session *session, char *text, size_t bytes, int result)
{
    char status[32];

    append_output(session, text, remove_empty_lines(text, bytes));
    if (session->call.prints_exit_status) {
        snprintf(status, sizeof(status), "# rc=%d\n", result);
        append_text(session, status);
    }
    append_text(session, "\n");
}

static void queue_error(struct session *session, const char *message)
{
    char text[128];
    const int bytes = snprintf(text, sizeof(text), "%s\n", message);

    command_count_error(session->call.context);
    queue_reply(session, text, (size_t)bytes, WORLD_RESULT_USAGE_ERROR);
}

/* Queues the command's reply. Does nothing for COMMAND_PENDING and COMMAND_NO_REPLY. */
static void reply_if_done(struct session *session, int result)
{
    if (result >= 0)
        queue_reply(session, session->call.output_text, session->call.output_bytes, result);
}

static void finish_line(struct session *session)
{
    memmove(session->input, session->input + session->line_bytes,
            session->input_bytes - session->line_bytes);
    session->input_bytes -= session->line_bytes;
    session->line_bytes = session->line_offset = 0;
    session->phase = PHASE_NONE;
    if (session->call.should_quit || !session->call.shows_prompt)
        session->should_close = true;
    else
        append_text(session, "> ");
}

static bool is_pending(const struct session *session)
{
    return session->call.wait.poll_result;
}

/* Finishes a command. After the last command of a line, the next line can be read. */
static void finish_command(struct session *session)
{
    session->phase = PHASE_NONE; /* The next command gets a new deadline. */
    if (session->line_offset >= session->line_bytes - 1 || session->call.should_quit ||
        session->should_close)
        finish_line(session);
}

/*
 * Delays the session's next command in proportion to the run time of its last command, so that all
 * clients get a fair amount of time.
 */
static void throttle_session(struct session *session, struct monotime started_at)
{
    struct session_pool *pool = session->params.pool;
    const struct monotime now = monotime_now();
    const int64_t run_time_ns = monotime_since(started_at, now);

    pool->next_run_at = monotime_add(now, run_time_ns);
    session->throttled_until =
        monotime_add(now, SESSION_THROTTLE_FACTOR * (int64_t)pool->count * run_time_ns);
}

/*
 * Returns when this session may run its next command. Half of reghad's time is reserved for work
 * other than commands.
 */
static struct monotime next_allowed_run_time(const struct session *session)
{
    const struct monotime pool_next_run = session->params.pool->next_run_at;

    return monotime_reached(session->throttled_until, pool_next_run) ? pool_next_run
                                                                     : session->throttled_until;
}

static void run_next_command(struct session *session, struct monotime now)
{
    struct line_command command;
    const enum line_error error = line_parse_next_command(session->input, session->line_bytes - 1,
                                                          &session->line_offset, &command);

    if (error != LINE_OK)
        queue_error(session, line_error_text(error));
    if (command.count > 0)
        reply_if_done(session, command_run(&session->call, &command, now));
    if (!is_pending(session))
        finish_command(session);
    throttle_session(session, now);
}

static bool find_line(struct session *session)
{
    const char *newline = memchr(session->input, '\n', session->input_bytes);

    if (!newline)
        return false;
    session->line_bytes = (size_t)(newline - session->input) + 1;
    session->line_offset = 0;
    /* Accept CRLF line endings, as sent by telnet. */
    if (session->line_bytes > 1 && newline[-1] == '\r')
        session->input[session->line_bytes - 2] = ' ';
    return true;
}

static bool has_output(const struct session *session)
{
    return session->output_sent < session->output_bytes;
}

/*
 * Writes as much output as possible without blocking. Returns whether the connection is still open.
 */
static bool write_available(struct session *session)
{
    while (has_output(session)) {
        const ssize_t sent_bytes = send(session->io.fd, session->output + session->output_sent,
                                        session->output_bytes - session->output_sent, MSG_NOSIGNAL);

        if (sent_bytes < 0 && (errno == EAGAIN || errno == EINTR))
            return true;
        if (sent_bytes < 0)
            return false;
        session->output_sent += (size_t)sent_bytes;
    }
    drop_output(session);
    return true;
}

static bool has_unexecuted_input(const struct session *session)
{
    return session->line_bytes > 0 || memchr(session->input, '\n', session->input_bytes);
}

static enum phase determine_phase(const struct session *session)
{
    if (has_output(session))
        return PHASE_WRITE;
    if (is_pending(session))
        return PHASE_POLL;
    return has_unexecuted_input(session) ? PHASE_THROTTLED : PHASE_READ;
}

static struct monotime phase_deadline(const struct session *session, struct monotime now)
{
    const struct session_limits *limits = session->params.limits;

    switch (session->phase) {
    case PHASE_WRITE:
        return monotime_add(now, limits->write_timeout_ns);
    case PHASE_POLL:
        return monotime_add(now, limits->poll_interval_ns);
    case PHASE_THROTTLED:
        return next_allowed_run_time(session);
    case PHASE_NONE:
    case PHASE_READ:
        break;
    }
    return monotime_add(now, session->call.shows_prompt ? limits->prompt_timeout_ns
                                                        : limits->line_timeout_ns);
}

/* Registers the I/O events and the deadline of the next phase. */
static void enter_next_phase(struct session *session, struct monotime now)
{
    static const unsigned events[] = {
        [PHASE_NONE] = 0, [PHASE_READ] = LOOP_READ, [PHASE_WRITE] = LOOP_WRITE,
        [PHASE_POLL] = 0, [PHASE_THROTTLED] = 0,
    };
    const enum phase phase = determine_phase(session);

    if (phase != session->phase || phase == PHASE_POLL || phase == PHASE_THROTTLED) {
        session->phase = phase;
        session->deadline = phase_deadline(session, now);
    }
    if (loop_io_start(session->loop, &session->io, events[phase]) < 0 ||
        loop_timer_set(session->loop, &session->timer, session->deadline) < 0)
        end_session(session);
}

/*
 * Runs the next command if all earlier replies are written and the rate limit allows it. Only one
 * command runs per call, because each client may send hundreds of commands in one line.
 */
static void advance_session(struct session *session, struct monotime now)
{
    bool is_open = write_available(session);

    if (is_open && !has_output(session) && !is_pending(session) && !session->should_close &&
        monotime_reached(next_allowed_run_time(session), now) &&
        (session->line_bytes > 0 || find_line(session))) {
        run_next_command(session, now);
        is_open = write_available(session);
    }
    if (!is_open) {
        end_session(session);
        return;
    }
    if (!has_output(session) && !is_pending(session) &&
        (session->should_close || (session->input_closed && !has_unexecuted_input(session)))) {
        end_session(session);
        return;
    }
    enter_next_phase(session, now);
}

static void refuse_long_line(struct session *session)
{
    queue_error(session, "the line is longer than 4095 characters");
    session->should_close = true;
}

/* Reads the available input without blocking. Returns whether the connection is still open. */
static bool read_available(struct session *session)
{
    const ssize_t received_bytes = recv(session->io.fd, session->input + session->input_bytes,
                                        LINE_BYTES - session->input_bytes, 0);

    if (received_bytes < 0)
        return errno == EAGAIN || errno == EINTR;
    if (received_bytes == 0)
        session->input_closed = true; /* An incomplete line is discarded. */
    session->input_bytes += (size_t)received_bytes;
    if (session->input_bytes == LINE_BYTES && !memchr(session->input, '\n', LINE_BYTES))
        refuse_long_line(session);
    return true;
}

static void handle_io(struct loop_io *io, unsigned events, struct monotime now)
{
    struct session *session = io->owner;

    if ((events & LOOP_READ) && !read_available(session)) {
        end_session(session);
        return;
    }
    advance_session(session, now);
}

/*
 * Sends a progress line. Clients that parse "# rc=N" skip other lines starting with "#"; reghactl
 * displays them.
 */
static void send_progress(struct session *session, struct monotime now)
{
    const int64_t elapsed_ns = monotime_since(session->call.started_at, now);
    char text[256];

    if (!session->call.prints_exit_status || !monotime_reached(session->next_progress_at, now))
        return;
    session->next_progress_at = monotime_add(now, SESSION_PROGRESS_INTERVAL_NS);
    snprintf(text, sizeof(text), "# at work for %d s: %s\n", (int)(elapsed_ns / NS_PER_S),
             session->call.wait.description);
    if (elapsed_ns >= SESSION_PROGRESS_INTERVAL_NS)
        append_text(session, text);
}

static void handle_timer(struct loop_timer *timer, struct monotime now)
{
    struct session *session = timer->owner;

    if (session->phase == PHASE_THROTTLED) {
        advance_session(session, now);
        return;
    }
    if (has_output(session) || !is_pending(session)) {
        end_session(session); /* Timeout: the client does not read or sends nothing. */
        return;
    }
    reply_if_done(session, command_poll(&session->call, now));
    if (is_pending(session))
        send_progress(session, now);
    else
        finish_command(session);
    advance_session(session, now);
}

struct session *session_new(struct loop *loop, const struct session_params *params,
                            struct monotime now)
{
    struct session *session = calloc(1, sizeof(*session));

    if (!session)
        return NULL;
    session->loop = loop;
    session->params = *params;
    session->call = (struct command_call){
        .context = params->context, .uid = params->uid, .level = params->level};
    session->io = (struct loop_io){
        .name = "control client",
        .fd = params->fd,
        .handler = handle_io,
        .owner = session,
    };
    loop_timer_init(&session->timer, "control client", handle_timer, session);
    session->phase = PHASE_READ;
    session->deadline = monotime_add(now, params->limits->line_timeout_ns);
    if (loop_io_start(loop, &session->io, LOOP_READ) < 0)
        goto fail;
    if (loop_timer_set(loop, &session->timer, session->deadline) < 0)
        goto fail;
    return session;

fail:
    loop_io_stop(loop, &session->io);
    free(session);
    return NULL;
}
