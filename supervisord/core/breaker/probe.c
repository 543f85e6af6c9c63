/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/breaker/probe.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* Unanswered attempts at a connected S3 port after which the other ports are probed instead. */
#define S3_PORT_ATTEMPTS_MAX 3

static int connect_attempt(struct breaker_probe_attempt *attempt, uint16_t port);

static void close_attempt(struct breaker_probe_attempt *attempt)
{
    if (attempt->io.fd < 0)
        return;
    loop_io_close(attempt->probe->loop, &attempt->io);
    attempt->is_connected = false;
}

static void close_all_attempts(struct breaker_probe *probe)
{
    for (size_t i = 0; i < BREAKER_PROBE_ATTEMPTS_MAX; i++)
        close_attempt(&probe->attempts[i]);
}

/* Closes all pending connection attempts and resets the count of unanswered attempts. */
static void reset_pending_attempts(struct breaker_probe *probe)
{
    probe->results.unanswered_since = probe->results.second_attempt_at =
        probe->results.connected_at = (struct monotime){0};
    probe->results.unanswered_attempt_count = 0;
    close_all_attempts(probe);
}

static void record_reply(struct breaker_probe_attempt *attempt, struct monotime now)
{
    struct breaker_probe *probe = attempt->probe;

    probe->results.answered_attempt_started_at = attempt->started_at;
    probe->results.answered_at = now;
    probe->results.response_time_ns =
        monotime_since(probe->results.unanswered_since.ns != 0 ? probe->results.unanswered_since
                                                               : attempt->started_at,
                       now);
    reset_pending_attempts(probe);
    probe->on_response(probe->owner, now);
}

static void record_connection_refused(struct breaker_probe_attempt *attempt, struct monotime now)
{
    struct breaker_probe *probe = attempt->probe;

    probe->results.refused_attempt_started_at = attempt->started_at;
    probe->results.refused_at = now;
    reset_pending_attempts(probe);
    probe->on_response(probe->owner, now);
}

/*
 * Whether the error is a reset from the peer host itself. Errors from a router or our own kernel
 * are not a response.
 */
static bool is_reset_by_peer(int error)
{
    return error == ECONNREFUSED || error == ECONNRESET || error == EPIPE;
}

/*
 * Whether the error is local, such as no free port or no memory. No packet was sent, so the error
 * does not count against the peer.
 */
static bool is_local_error(int error)
{
    return error == EADDRNOTAVAIL || error == EADDRINUSE || error == ENOBUFS || error == ENOMEM ||
           error == EAGAIN || error == EINTR;
}

static void handle_socket_error(struct breaker_probe_attempt *attempt, int error,
                                struct monotime now)
{
    const uint16_t *other_ports = attempt->probe->other_ports;

    while (error == ECONNREFUSED && attempt->other_ports_tried < STORE_KIND_PEER_PORTS_MAX &&
           other_ports[attempt->other_ports_tried] != 0) {
        close_attempt(attempt);
        if (connect_attempt(attempt, other_ports[attempt->other_ports_tried++]) == 0)
            return;
    }
    if (is_reset_by_peer(error) && !attempt->probe->ignores_refusals)
        record_connection_refused(attempt, now);
    else
        close_attempt(attempt);
}

static void send_liveness_request(struct breaker_probe_attempt *attempt, struct monotime now)
{
    struct breaker_probe *probe = attempt->probe;
    const char *request = store_kind_get(probe->store_kind)->liveness_request;

    attempt->is_connected = true;
    if (probe->results.connected_at.ns == 0)
        probe->results.connected_at = now;
    /* The request is short enough to fit into an empty socket buffer. */
    if (request ? send(attempt->io.fd, request, strlen(request), MSG_NOSIGNAL | MSG_DONTWAIT) < 0
                : shutdown(attempt->io.fd, SHUT_WR) < 0) {
        handle_socket_error(attempt, errno, now);
        return;
    }
    if (loop_io_start(probe->loop, &attempt->io, LOOP_READ) < 0)
        close_attempt(attempt);
}

static void handle_socket_event(struct loop_io *io, unsigned events, struct monotime now)
{
    struct breaker_probe_attempt *attempt = io->owner;
    char response[256];
    int error = 0;

    if (!attempt->is_connected && (events & LOOP_WRITE)) {
        if (getsockopt(io->fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){sizeof(error)}) < 0)
            error = errno;
        if (error != 0)
            handle_socket_error(attempt, error, now);
        else
            send_liveness_request(attempt, now);
        return;
    }
    const ssize_t length = recv(io->fd, response, sizeof(response), MSG_DONTWAIT);
    if (length >= 0)
        record_reply(attempt, now);
    else if (errno != EAGAIN && errno != EINTR)
        handle_socket_error(attempt, errno, now);
}

/*
 * Returns a free slot, evicting the oldest attempt if needed. The first unanswered attempt is kept,
 * so that it gets the full reply timeout.
 */
static struct breaker_probe_attempt *acquire_attempt_slot(struct breaker_probe *probe)
{
    struct breaker_probe_attempt *oldest = NULL;

    for (size_t i = 0; i < BREAKER_PROBE_ATTEMPTS_MAX; i++) {
        struct breaker_probe_attempt *attempt = &probe->attempts[i];

        if (attempt->io.fd < 0)
            return attempt;
        if (attempt->started_at.ns != probe->results.unanswered_since.ns &&
            (!oldest || attempt->started_at.ns < oldest->started_at.ns))
            oldest = attempt;
    }
    /* All attempts started at the same time, so evict the one in the first slot. */
    if (!oldest)
        oldest = &probe->attempts[0];
    close_attempt(oldest);
    return oldest;
}

/*
 * Counts a new connection attempt as unanswered until a response arrives. An attempt that fails
 * with "no route to host" counts too.
 */
static void count_unanswered_attempt(struct breaker_probe *probe, struct monotime now)
{
    probe->last_attempt_at = now;
    probe->results.unanswered_attempt_count++;
    if (probe->results.unanswered_since.ns == 0)
        probe->results.unanswered_since = now;
    else if (probe->results.unanswered_attempt_count == 2)
        probe->results.second_attempt_at = now;
}

/* Starts to connect. On failure the attempt has no socket. */
static int connect_attempt(struct breaker_probe_attempt *attempt, uint16_t port)
{
    struct sockaddr_storage address;
    const socklen_t address_bytes =
        address_to_sockaddr(&attempt->probe->address, port, 0, &address);
    const int fd = socket(address.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

    if (fd < 0)
        return -ENOBUFS; /* Whatever the cause is, it is local. */
    attempt->io = (struct loop_io){
        .name = "breaker", .fd = fd, .handler = handle_socket_event, .owner = attempt};
    const int r =
        connect(fd, (const struct sockaddr *)&address, address_bytes) < 0 && errno != EINPROGRESS
            ? -errno
            : loop_io_start(attempt->probe->loop, &attempt->io, LOOP_WRITE);
    if (r < 0) {
        close(fd);
        attempt->io.fd = -1;
    }
    return r;
}

void breaker_probe_start_attempt(struct breaker_probe *probe, struct monotime now)
{
    struct breaker_probe_attempt *attempt = acquire_attempt_slot(probe);
    /*
     * A stopping Garage keeps its S3 port open for up to 10 s without answering, but closes its RPC
     * port at once. A frozen one keeps both open.
     */
    const bool skips_s3_port = probe->other_ports[0] != 0 && probe->results.connected_at.ns != 0 &&
                               probe->results.unanswered_attempt_count >= S3_PORT_ATTEMPTS_MAX;

    attempt->started_at = now;
    attempt->other_ports_tried = skips_s3_port ? 1 : 0;
    const int r = connect_attempt(attempt, skips_s3_port ? probe->other_ports[0] : probe->port);
    if (!is_local_error(-r))
        count_unanswered_attempt(probe, now);
    if (r < 0)
        handle_socket_error(attempt, -r, now);
}

void breaker_probe_restart(struct breaker_probe *probe, struct monotime now)
{
    reset_pending_attempts(probe);
    breaker_probe_start_attempt(probe, now);
}

void breaker_probe_init(struct breaker_probe *probe)
{
    for (size_t i = 0; i < BREAKER_PROBE_ATTEMPTS_MAX; i++) {
        probe->attempts[i].io = (struct loop_io){.fd = -1};
        probe->attempts[i].probe = probe;
    }
}

void breaker_probe_fini(struct breaker_probe *probe)
{
    close_all_attempts(probe);
}
