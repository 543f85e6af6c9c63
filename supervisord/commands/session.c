/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/commands/session.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/strbuf.h"

enum phase {
    SESSION_PHASE_NONE,
    SESSION_PHASE_READING,
    SESSION_PHASE_WRITING,
    SESSION_PHASE_COMMAND_PENDING,
    SESSION_PHASE_THROTTLED,
};

struct session {
    struct loop *loop;
    struct session_params params;
    struct command_call call;
    struct loop_io io;
    struct loop_timer timer;
    /* One extra byte for the NUL that line_parse_next_command() may write. */
    char input[CONTROL_LINE_MAX_BYTES + 1];
    size_t input_bytes;
    size_t line_bytes;  /* Length of the line being executed; 0 if there is none. */
    size_t line_offset; /* Number of bytes of the current line that have been executed. */
    char *output;
    size_t output_bytes, output_sent_bytes;
    bool should_close;                        /* Close the connection once the output is written. */
    bool is_input_closed;                     /* The client has closed its sending side. */
    struct monotime next_progress_message_at; /* When to send the next progress message. */
    /* Rate limit: this session runs no command before this time. */
    struct monotime throttled_until;
    enum phase phase;
    /* Deadline of the current phase. Partial reads and writes do not extend it. */
    struct monotime deadline;
};

#define PROGRESS_MESSAGE_INTERVAL_NS NS_PER_S
/*
 * Rate limit: after a command, its session pauses for (run time of the command * number of clients
 * * this factor).
 */
#define SESSION_PAUSE_TO_RUN_TIME_RATIO 2

const struct session_timeouts session_default_timeouts = {
    .line_read_timeout_ns = 10 * NS_PER_S,
    .interactive_idle_timeout_ns = 300 * NS_PER_S,
    .write_timeout_ns = 10 * NS_PER_S,
    .poll_interval_ns = 50 * NS_PER_MS,
};

static void free_output_buffer(struct session *session)
{
    free(session->output);
    session->output = NULL;
    session->output_bytes = session->output_sent_bytes = 0;
}

void session_free(struct session *session)
{
    loop_timer_cancel(session->loop, &session->timer);
    loop_io_close(session->loop, &session->io);
    command_cleanup(&session->call);
    free_output_buffer(session);
    free(session);
}

static void end_session(struct session *session)
{
    session->params.on_session_end(session->params.owner, session);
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

static void queue_error_reply(struct session *session, const char *message)
{
    char text[128];

    strbuf_format_message(text, sizeof(text), "%s\n", message);
    command_count_invalid_input(session->call.context);
    queue_reply(session, text, strlen(text), WORLD_COMMAND_USAGE_ERROR);
}

/*
 * Queues the command's reply. Does nothing for COMMAND_RESULT_PENDING and COMMAND_RESULT_NO_REPLY.
 */
static void queue_reply_if_command_done(struct session *session, int result)
{
    if (result >= 0)
        queue_reply(session, session->call.output_text, session->call.output_bytes, result);
}

static void finish_input_line(struct session *session)
{
    memmove(session->input, session->input + session->line_bytes,
            session->input_bytes - session->line_bytes);
    session->input_bytes -= session->line_bytes;
    session->line_bytes = session->line_offset = 0;
    session->phase = SESSION_PHASE_NONE;
    if (session->call.should_quit || !session->call.is_interactive)
        session->should_close = true;
    else
        append_text(session, "> ");
}

static bool has_pending_command(const struct session *session)
{
    return session->call.pending_state.poll_handler;
}

/* Finishes a command. After the last command of a line, the next line can be read. */
static void finish_command(struct session *session)
{
    /* Reset the phase, so that the next command gets a new deadline. */
    session->phase = SESSION_PHASE_NONE;
    if (session->line_offset >= session->line_bytes - 1 || session->call.should_quit ||
        session->should_close)
        finish_input_line(session);
}

/*
 * Delays the session's next command in proportion to the run time of its last command, so that all
 * clients get a fair amount of time.
 */
static void throttle_session(struct session *session, struct monotime started_at)
{
    struct session_rate_limiter *rate_limiter = session->params.rate_limiter;
    const struct monotime now = monotime_now();
    const int64_t run_time_ns = monotime_since(started_at, now);

    rate_limiter->next_command_at = monotime_add(now, run_time_ns);
    session->throttled_until = monotime_add(
        now, SESSION_PAUSE_TO_RUN_TIME_RATIO * (int64_t)rate_limiter->session_count * run_time_ns);
}

/*
 * Returns the earliest time at which this session may run its next command. After each command, all
 * sessions pause for as long as that command took, so commands use at most half of reghad's time.
 */
static struct monotime get_earliest_next_command_time(const struct session *session)
{
    return monotime_max(session->throttled_until, session->params.rate_limiter->next_command_at);
}

static void run_next_command(struct session *session, struct monotime now)
{
    struct parsed_command command;
    const enum line_parse_error error = line_parse_next_command(
        session->input, session->line_bytes - 1, &session->line_offset, &command);

    if (error != LINE_PARSE_OK)
        queue_error_reply(session, line_error_text(error));
    if (command.count > 0)
        queue_reply_if_command_done(session, command_run(&session->call, &command, now));
    if (!has_pending_command(session))
        finish_command(session);
    throttle_session(session, now);
}

static bool find_next_input_line(struct session *session)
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
    return session->output_sent_bytes < session->output_bytes;
}

/*
 * Writes as much output as possible without blocking. Returns whether the connection is still open.
 */
static bool write_until_blocked(struct session *session)
{
    while (has_output(session)) {
        const ssize_t sent_bytes =
            send(session->io.fd, session->output + session->output_sent_bytes,
                 session->output_bytes - session->output_sent_bytes, MSG_NOSIGNAL);

        if (sent_bytes < 0 && (errno == EAGAIN || errno == EINTR))
            return true;
        if (sent_bytes < 0)
            return false;
        session->output_sent_bytes += (size_t)sent_bytes;
    }
    free_output_buffer(session);
    return true;
}

static bool has_unexecuted_input(const struct session *session)
{
    return session->line_bytes > 0 || memchr(session->input, '\n', session->input_bytes);
}

static enum phase determine_session_phase(const struct session *session)
{
    if (has_output(session))
        return SESSION_PHASE_WRITING;
    if (has_pending_command(session))
        return SESSION_PHASE_COMMAND_PENDING;
    return has_unexecuted_input(session) ? SESSION_PHASE_THROTTLED : SESSION_PHASE_READING;
}

static struct monotime compute_phase_deadline(const struct session *session, struct monotime now)
{
    const struct session_timeouts *timeouts = session->params.timeouts;

    switch (session->phase) {
    case SESSION_PHASE_WRITING:
        return monotime_add(now, timeouts->write_timeout_ns);
    case SESSION_PHASE_COMMAND_PENDING:
        return monotime_add(now, timeouts->poll_interval_ns);
    case SESSION_PHASE_THROTTLED:
        return get_earliest_next_command_time(session);
    case SESSION_PHASE_NONE:
    case SESSION_PHASE_READING:
        break;
    }
    return monotime_add(now, session->call.is_interactive ? timeouts->interactive_idle_timeout_ns
                                                          : timeouts->line_read_timeout_ns);
}

/*
 * Determines what the session waits for next (input, output, a pending command or the rate limit),
 * and sets its I/O events and timer accordingly.
 */
static void update_session_phase(struct session *session, struct monotime now)
{
    static const unsigned events[] = {
        [SESSION_PHASE_NONE] = 0,
        [SESSION_PHASE_READING] = LOOP_READ,
        [SESSION_PHASE_WRITING] = LOOP_WRITE,
        [SESSION_PHASE_COMMAND_PENDING] = 0,
        [SESSION_PHASE_THROTTLED] = 0,
    };
    const enum phase phase = determine_session_phase(session);

    if (phase != session->phase || phase == SESSION_PHASE_COMMAND_PENDING ||
        phase == SESSION_PHASE_THROTTLED) {
        session->phase = phase;
        session->deadline = compute_phase_deadline(session, now);
    }
    if (loop_io_start(session->loop, &session->io, events[phase]) < 0 ||
        loop_timer_set(session->loop, &session->timer, session->deadline) < 0)
        end_session(session);
}

/*
 * Runs the next command if all earlier replies are written and the rate limit allows it. Only one
 * command runs per call, because each client may send hundreds of commands in one line.
 */
static void flush_and_run_next_command(struct session *session, struct monotime now)
{
    bool is_open = write_until_blocked(session);

    if (is_open && !has_output(session) && !has_pending_command(session) &&
        !session->should_close &&
        monotime_is_deadline_reached(get_earliest_next_command_time(session), now) &&
        (session->line_bytes > 0 || find_next_input_line(session))) {
        run_next_command(session, now);
        is_open = write_until_blocked(session);
    }
    if (!is_open) {
        end_session(session);
        return;
    }
    if (!has_output(session) && !has_pending_command(session) &&
        (session->should_close || (session->is_input_closed && !has_unexecuted_input(session)))) {
        end_session(session);
        return;
    }
    update_session_phase(session, now);
}

static void reject_overlong_line(struct session *session)
{
    queue_error_reply(session, "the command line is longer than 4095 characters");
    session->should_close = true;
}

/* Reads the available input without blocking. Returns whether the connection is still open. */
static bool read_available_input(struct session *session)
{
    const ssize_t received_bytes = recv(session->io.fd, session->input + session->input_bytes,
                                        CONTROL_LINE_MAX_BYTES - session->input_bytes, 0);

    if (received_bytes < 0)
        return errno == EAGAIN || errno == EINTR;
    /* End of input. A last line without a newline is discarded. */
    if (received_bytes == 0)
        session->is_input_closed = true;
    session->input_bytes += (size_t)received_bytes;
    if (session->input_bytes == CONTROL_LINE_MAX_BYTES &&
        !memchr(session->input, '\n', CONTROL_LINE_MAX_BYTES))
        reject_overlong_line(session);
    return true;
}

static void handle_session_io(struct loop_io *io, unsigned events, struct monotime now)
{
    struct session *session = io->owner;

    if ((events & LOOP_READ) && !read_available_input(session)) {
        end_session(session);
        return;
    }
    flush_and_run_next_command(session, now);
}

/*
 * Sends a "# ..." progress line for a pending command. Only clients that enabled the exit status
 * line get these; reghactl displays them.
 */
static void send_progress_message(struct session *session, struct monotime now)
{
    const int64_t elapsed_ns = monotime_since(session->call.started_at, now);
    char text[256];

    if (!session->call.prints_exit_status ||
        !monotime_is_deadline_reached(session->next_progress_message_at, now))
        return;
    session->next_progress_message_at = monotime_add(now, PROGRESS_MESSAGE_INTERVAL_NS);
    snprintf(text, sizeof(text), "# at work for %d s: %s\n", (int)(elapsed_ns / NS_PER_S),
             session->call.pending_state.description);
    if (elapsed_ns >= PROGRESS_MESSAGE_INTERVAL_NS)
        append_text(session, text);
}

static void handle_session_timer(struct loop_timer *timer, struct monotime now)
{
    struct session *session = timer->owner;

    if (session->phase == SESSION_PHASE_THROTTLED) {
        flush_and_run_next_command(session, now);
        return;
    }
    if (has_output(session) || !has_pending_command(session)) {
        end_session(session); /* Timeout: the client does not read or sends nothing. */
        return;
    }
    queue_reply_if_command_done(session, command_poll(&session->call, now));
    if (has_pending_command(session))
        send_progress_message(session, now);
    else
        finish_command(session);
    flush_and_run_next_command(session, now);
}

struct session *session_new(struct loop *loop, const struct session_params *params,
                            struct monotime now)
{
    struct session *session = calloc(1, sizeof(*session));

    if (!session)
        return NULL;
    session->loop = loop;
    session->params = *params;
    session->call = (struct command_call){.context = params->context,
                                          .uid = params->uid,
                                          .permission_level = params->permission_level};
    session->io = (struct loop_io){
        .name = "control client",
        .fd = params->fd,
        .handler = handle_session_io,
        .owner = session,
    };
    loop_timer_init(&session->timer, "control client", handle_session_timer, session);
    session->phase = SESSION_PHASE_READING;
    session->deadline = monotime_add(now, params->timeouts->line_read_timeout_ns);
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
