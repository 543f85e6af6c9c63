/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/ctl/client.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>

#include "base/cleanup.h"
#include "base/monotime.h"

/*
 * Delay before retrying connect() after EAGAIN. The backlog is full if reghad is busy or stalled.
 */
#define CONNECT_RETRY_DELAY_NS (50 * NS_PER_MS)
#define RECEIVE_CHUNK_BYTES    65536

struct response {
    char *text;
    /* Bytes received, and bytes already scanned for progress lines. */
    size_t used_bytes, scanned_bytes;
};

static int set_socket_error(struct err *err, int error_number, const char *path)
{
    switch (error_number) {
    case ENOENT:
    case ECONNREFUSED:
        return err_set(
            err, error_number,
            "cannot connect to %s: reghad is not running. Start it with: systemctl start "
            "reghad",
            path);
    case EACCES:
    case EPERM:
        return err_set(err, EACCES,
                       "permission denied for %s: you must be root or a member of group regha",
                       path);
    case ETIMEDOUT:
        return err_set(err, error_number,
                       "timed out waiting for a response from reghad; see systemctl status reghad");
    default:
        return err_set(err, error_number, "cannot reach reghad at %s: %s", path,
                       strerror(error_number));
    }
}

static void sleep_ns(int64_t duration_ns)
{
    const struct timespec duration = {duration_ns / NS_PER_S, duration_ns % NS_PER_S};

    (void)nanosleep(&duration, NULL); /* A signal only shortens the sleep. */
}

static int connect_control_socket(const struct ctl_client_params *params, struct err *err)
{
    const struct monotime deadline = monotime_add(monotime_now(), params->idle_timeout_ns);
    struct sockaddr_un address = {.sun_family = AF_UNIX};

    if (strlen(params->socket_path) >= sizeof(address.sun_path))
        return err_set(err, ENAMETOOLONG, "the socket path %s is too long", params->socket_path);
    memcpy(address.sun_path, params->socket_path, strlen(params->socket_path) + 1);

    CLEANUP(cleanup_close)
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return err_set_from_errno(err, "cannot open a socket");
    while (connect(fd, (const struct sockaddr *)&address, sizeof(address)) < 0) {
        if (errno != EAGAIN && errno != EINTR)
            return set_socket_error(err, errno, params->socket_path);
        if (monotime_is_deadline_reached(deadline, monotime_now()))
            return set_socket_error(err, ETIMEDOUT, params->socket_path);
        sleep_ns(CONNECT_RETRY_DELAY_NS);
    }
    return cleanup_take_fd(&fd);
}

/* Returns 1 once one of `events` occurs, or a negative errno. */
static int wait_for_events(int fd, short events, int64_t idle_timeout_ns)
{
    struct pollfd poll_fd = {.fd = fd, .events = events};
    int poll_result;

    do {
        poll_result = poll(&poll_fd, 1, (int)(idle_timeout_ns / NS_PER_MS));
    } while (poll_result < 0 && errno == EINTR);
    if (poll_result < 0)
        return -errno;
    return poll_result == 0 ? -ETIMEDOUT : 1;
}

static int send_line(int fd, const struct ctl_client_params *params, const char *line)
{
    const size_t length = strlen(line);
    size_t sent_bytes = 0;

    while (sent_bytes < length) {
        const ssize_t bytes = send(fd, line + sent_bytes, length - sent_bytes, MSG_NOSIGNAL);
        int poll_result;

        if (bytes >= 0) {
            sent_bytes += (size_t)bytes;
            continue;
        }
        /*
         * EPIPE is not an error here: reghad has already refused the request, and its response
         * gives the reason.
         */
        if (errno != EAGAIN)
            return errno == EPIPE ? 0 : -errno;
        poll_result = wait_for_events(fd, POLLOUT, params->idle_timeout_ns);
        if (poll_result < 0)
            return poll_result;
    }
    return 0;
}

static bool is_progress_line(const char *line)
{
    return strncmp(line, "# ", 2) == 0 && strncmp(line, "# rc=", 5) != 0;
}

/* Passes complete progress lines to the callback and removes them from the response. */
static void extract_progress_lines(const struct ctl_client_params *params,
                                   struct response *response)
{
    char *newline;

    while ((newline = strchr(response->text + response->scanned_bytes, '\n')) != NULL) {
        char *line = response->text + response->scanned_bytes;
        const size_t length = (size_t)(newline - line) + 1;

        if (!is_progress_line(line)) {
            response->scanned_bytes += length;
            continue;
        }
        *newline = '\0';
        if (params->on_progress)
            params->on_progress(params->owner, line + 2);
        memmove(line, line + length, response->used_bytes - response->scanned_bytes - length + 1);
        response->used_bytes -= length;
    }
}

static int grow_response_buffer(struct response *response)
{
    char *new_text = realloc(response->text, response->used_bytes + RECEIVE_CHUNK_BYTES + 1);

    if (!new_text)
        return -ENOMEM;
    response->text = new_text;
    response->text[response->used_bytes] = '\0';
    return 0;
}

static int receive_response(int fd, const struct ctl_client_params *params,
                            struct response *response)
{
    for (;;) {
        ssize_t received_bytes;
        int result = grow_response_buffer(response);

        if (result == 0)
            result = wait_for_events(fd, POLLIN, params->idle_timeout_ns);
        if (result < 0)
            return result;
        received_bytes = recv(fd, response->text + response->used_bytes, RECEIVE_CHUNK_BYTES, 0);
        if (received_bytes < 0 && (errno == EAGAIN || errno == EINTR))
            continue;
        /*
         * ECONNRESET after data counts as end of file. It occurs if reghad responds and closes
         * without reading the request; see unix(7).
         */
        if (received_bytes < 0 && errno == ECONNRESET && response->used_bytes > 0)
            return 0;
        if (received_bytes < 0)
            return -errno;
        response->used_bytes += (size_t)received_bytes;
        response->text[response->used_bytes] = '\0';
        extract_progress_lines(params, response);
        if (received_bytes == 0)
            return 0;
        if (response->used_bytes > CTL_CLIENT_RESPONSE_BYTES_MAX)
            return -EMSGSIZE;
    }
}

int ctl_client_send_request(const struct ctl_client_params *params, const char *line,
                            char **ret_response, struct err *err)
{
    struct response response = {0};
    int result;

    CLEANUP(cleanup_close)
    int fd = connect_control_socket(params, err);
    if (fd < 0)
        return fd;
    result = send_line(fd, params, line);
    if (result == 0)
        result = receive_response(fd, params, &response);
    if (result < 0) {
        free(response.text);
        return set_socket_error(err, -result, params->socket_path);
    }
    *ret_response = response.text;
    return 0;
}
