/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/log.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/event_id.h"
#include "base/journald_field.h"
#include "base/strbuf.h"
#include "base/text/ascii.h"

/*
 * The journal's native protocol is implemented here because sd_journal_sendv(3) blocks while the
 * journal's queue is full. A hung journald would then keep regha-vrrp from sending VRRP adverts.
 */
#define JOURNAL_SOCKET "/run/systemd/journal/socket"

#define JOURNAL_FIELDS_MAX 24
#define LINE_BYTES         PIPE_BUF /* Writes up to this size are atomic. */
#define MESSAGE_BYTES      1024

enum sink {
    SINK_STDERR_SOCKET,   /* stderr is a socket; lines are sent with MSG_DONTWAIT. */
    SINK_STDERR_REOPENED, /* stderr's pipe or terminal, reopened in non-blocking mode. */
    /* Stderr is used as inherited and may block, so poll() checks it before each line. */
    SINK_STDERR_INHERITED,
    SINK_JOURNAL,
};

/*
 * The logger's state. It is global because a process has only one stderr; no other module in base/
 * has global state.
 */
static struct {
    const char *program;
    char node[LOG_NODE_BYTES];
    enum log_level max_level;
    enum sink sink;
    int fd;
    uint64_t dropped_count;
    /* Number of dropped lines for which a warning has already been logged. */
    uint64_t reported_drop_count;
} log_state = {.max_level = LOG_LEVEL_INFO, .sink = SINK_STDERR_INHERITED, .fd = STDERR_FILENO};

/*
 * Whether stderr is connected to the journal. $JOURNAL_STREAM holds the device and inode of the
 * stream that systemd set up; they are compared because stderr may have been redirected since.
 */
bool log_is_stderr_journal(void)
{
    const char *stream = getenv("JOURNAL_STREAM");
    unsigned long long device, inode;
    struct stat status;

    return stream != NULL && sscanf(stream, "%llu:%llu", &device, &inode) == 2 &&
           fstat(STDERR_FILENO, &status) == 0 && device == status.st_dev && inode == status.st_ino;
}

static int open_journal_socket(void)
{
    return socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
}

/*
 * Opens stderr again in non-blocking mode. Setting O_NONBLOCK on the inherited descriptor would
 * affect the other processes that use the same open file description.
 */
static int reopen_stderr(void)
{
    return open("/proc/self/fd/2", O_WRONLY | O_APPEND | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
}

static void set_sink(enum sink sink, int fd)
{
    log_state.sink = sink;
    log_state.fd = fd;
}

static void choose_sink(void)
{
    struct stat stat;
    int fd;

    log_use_stderr();
    if (fstat(STDERR_FILENO, &stat) < 0)
        return;
    if (log_is_stderr_journal() && (fd = open_journal_socket()) >= 0)
        set_sink(SINK_JOURNAL, fd);
    else if (S_ISSOCK(stat.st_mode))
        set_sink(SINK_STDERR_SOCKET, STDERR_FILENO);
    else if ((S_ISFIFO(stat.st_mode) || S_ISCHR(stat.st_mode)) && (fd = reopen_stderr()) >= 0)
        set_sink(SINK_STDERR_REOPENED, fd);
}

void log_open(const char *program, enum log_level max_level)
{
    const struct sigaction ignore_action = {.sa_handler = SIG_IGN};

    /*
     * Ignore SIGPIPE, which would kill this process when it writes to a log pipe that has no
     * reader.
     */
    sigaction(SIGPIPE, &ignore_action, NULL);
    if (log_state.fd != STDERR_FILENO)
        close(log_state.fd);
    log_state.program = program;
    log_state.max_level = max_level;
    choose_sink();
}

bool log_use_journal(void)
{
    if (log_state.sink == SINK_JOURNAL)
        return true;
    const int fd = access(JOURNAL_SOCKET, F_OK) == 0 ? open_journal_socket() : -1;
    if (fd >= 0)
        set_sink(SINK_JOURNAL, fd);
    return fd >= 0;
}

void log_use_stderr(void)
{
    set_sink(SINK_STDERR_INHERITED, STDERR_FILENO);
}

void log_set_level(enum log_level max_level)
{
    log_state.max_level = max_level;
}

void log_set_node(const char *name)
{
    log_quote(name, log_state.node, sizeof(log_state.node));
}

static const char *get_program_name(void)
{
    return log_state.program != NULL ? log_state.program : program_invocation_short_name;
}

static const char *const level_names[LOG_LEVEL_DEBUG + 1] = {
    [LOG_LEVEL_ERR] = "err",
    [LOG_LEVEL_WARNING] = "warning",
    [LOG_LEVEL_INFO] = "info",
    [LOG_LEVEL_DEBUG] = "debug",
};

/* A line break in a field would let a peer inject log lines. */
static void replace_control_chars(char *text)
{
    for (; *text != '\0'; text++)
        if (ascii_is_control(*text))
            *text = ' ';
}

static bool send_to_journal(enum log_level level, const char *message, const char *pairs)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = JOURNAL_SOCKET};
    char text[MESSAGE_BYTES + LINE_BYTES];
    struct strbuf standard_fields = strbuf_from_buffer(text, sizeof(text));
    char fields[JOURNAL_FIELDS_MAX][JOURNALD_FIELD_BYTES];
    struct iovec parts[JOURNAL_FIELDS_MAX + 1];
    char message_id[EVENT_ID_BYTES];
    size_t count = 0;

    if (log_state.node[0] != '\0')
        strbuf_format(&standard_fields, "REGHA_NODE=%s\n", log_state.node);
    strbuf_format(
        &standard_fields, "PRIORITY=%d\nSYSLOG_IDENTIFIER=%s\nMESSAGE_ID=%s\nMESSAGE=%.*s%s%s\n",
        (int)level, get_program_name(), event_id_format(message, message_id),
        event_id_visible_message_length(message), message, *pairs == '\0' ? "" : " ", pairs);
    /* Terminate the line even if it was truncated. */
    text[standard_fields.length - 1] = '\n';
    parts[0] = (struct iovec){text, standard_fields.length};
    while (count < JOURNAL_FIELDS_MAX && journald_field_convert_next_pair(&pairs, fields[count])) {
        parts[count + 1] = (struct iovec){fields[count], strlen(fields[count])};
        count++;
    }

    struct msghdr header = {
        .msg_name = &address,
        .msg_namelen = sizeof(address),
        .msg_iov = parts,
        .msg_iovlen = count + 1,
    };
    return sendmsg(log_state.fd, &header, MSG_DONTWAIT | MSG_NOSIGNAL) >= 0;
}

static bool is_writable(int fd)
{
    struct pollfd poll_fd = {.fd = fd, .events = POLLOUT};

    return poll(&poll_fd, 1, 0) == 1 && (poll_fd.revents & POLLOUT) != 0;
}

static bool write_line_to_stderr(enum log_level level, const char *message, const char *pairs)
{
    char text[LINE_BYTES + 1];
    struct strbuf line = strbuf_from_buffer(text, sizeof(text));

    strbuf_format(&line, "%s %s: %.*s%s%s\n", level_names[level], get_program_name(),
                  event_id_visible_message_length(message), message, *pairs == '\0' ? "" : " ",
                  pairs);
    text[line.length - 1] = '\n'; /* Terminate the line even if it was truncated. */

    const enum sink sink = log_state.sink;
    if (sink == SINK_STDERR_SOCKET)
        return send(log_state.fd, text, line.length, MSG_DONTWAIT | MSG_NOSIGNAL) >= 0;
    /* A writable pipe accepts PIPE_BUF bytes without blocking; see pipe(7). */
    const int fd = sink == SINK_JOURNAL ? STDERR_FILENO : log_state.fd;
    if (sink != SINK_STDERR_REOPENED && !is_writable(fd))
        return false;
    return write(fd, text, line.length) >= 0;
}

static bool write_to_sink(enum log_level level, const char *message, const char *pairs)
{
    if (log_state.sink == SINK_JOURNAL && send_to_journal(level, message, pairs))
        return true;
    /*
     * If the journal socket's queue is full, drop the line. Writing it to stderr would not help,
     * because stderr also leads to the overloaded journald.
     */
    if (log_state.sink == SINK_JOURNAL && errno == EAGAIN)
        return false;
    return write_line_to_stderr(level, message, pairs);
}

static void report_dropped_lines(void)
{
    char pairs[32];

    if (log_state.dropped_count == log_state.reported_drop_count)
        return;
    snprintf(pairs, sizeof(pairs), "count=%llu",
             (unsigned long long)(log_state.dropped_count - log_state.reported_drop_count));
    if (write_to_sink(LOG_LEVEL_WARNING,
                      "log lines were dropped because stderr was blocked" LOG_ID(
                          "lines of the log were dropped, for nobody read them"),
                      pairs))
        log_state.reported_drop_count = log_state.dropped_count;
}

void log_write(enum log_level level, const char *message, const char *fields, ...)
{
    const int saved_errno = errno;
    char pairs[LINE_BYTES];
    va_list args;

    if (level > log_state.max_level)
        return;
    va_start(args, fields);
    vsnprintf(pairs, sizeof(pairs), fields, args);
    va_end(args);
    replace_control_chars(pairs);
    report_dropped_lines();
    if (!write_to_sink(level, message, pairs))
        log_state.dropped_count++;
    errno = saved_errno;
}

/* Escapes `byte` so that it is readable and cannot control a terminal or parser. */
static size_t escape_byte(unsigned char byte, char escape_sequence[5])
{
    if (byte == '"' || byte == '\\')
        return (size_t)snprintf(escape_sequence, 5, "\\%c", byte);
    if (byte < ' ' || byte > '~')
        return (size_t)snprintf(escape_sequence, 5, "\\x%02x", byte);
    escape_sequence[0] = (char)byte;
    return 1;
}

int log_level_parse(const char *text, enum log_level *ret_level)
{
    for (int level = 0; level <= LOG_LEVEL_DEBUG; level++)
        if (level_names[level] != NULL && strcmp(text, level_names[level]) == 0) {
            *ret_level = (enum log_level)level;
            return 0;
        }
    return -EINVAL;
}

const char *log_quote(const char *text, char *quoted, size_t size_bytes)
{
    size_t used_bytes = 0;

    for (; *text != '\0' && size_bytes > 0; text++) {
        char escape_sequence[5];
        const size_t length = escape_byte((unsigned char)*text, escape_sequence);
        if (used_bytes + length >= size_bytes)
            break;
        memcpy(quoted + used_bytes, escape_sequence, length);
        used_bytes += length;
    }
    if (size_bytes > 0)
        quoted[used_bytes] = '\0';
    return quoted;
}

uint64_t log_dropped_count(void)
{
    return log_state.dropped_count;
}

bool log_limit_allows(struct log_limit *limit, int64_t interval_ns, struct monotime now,
                      uint64_t *ret_suppressed)
{
    if (!monotime_is_deadline_reached(limit->next_allowed_at, now)) {
        limit->suppressed_count++;
        return false;
    }
    *ret_suppressed = limit->suppressed_count;
    limit->suppressed_count = 0;
    limit->next_allowed_at = monotime_add(now, interval_ns);
    return true;
}
