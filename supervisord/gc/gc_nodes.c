/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/gc/gc_nodes.h"

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>

#define PATIENCE_NS (10 * NS_PER_S) /* beyond the time that reghad gives the nodes */

/* The socket is of no more use: a late answer would be taken for that of the next order. */
static int give_up(int socket, struct err *err)
{
    (void)shutdown(socket, SHUT_RDWR);
    return err_set(err, EPIPE, "reghad does not answer, or is of another version");
}

static int receive(int socket, const struct wire_layout *layout, void *value, int64_t limit_ns,
                   struct err *err)
{
    struct pollfd readable = {.fd = socket, .events = POLLIN};
    uint8_t bytes[WIRE_MESSAGE_BYTES];

    if (poll(&readable, 1, (int)((limit_ns + PATIENCE_NS) / NS_PER_MS)) != 1)
        return give_up(socket, err);
    const ssize_t length = recv(socket, bytes, sizeof(bytes), MSG_DONTWAIT);
    if (length <= 0 || wire_decode(layout, bytes, (size_t)length, value, layout->struct_bytes) < 0)
        return give_up(socket, err);
    return 0;
}

int gc_nodes_read_job(int socket, struct gc_job *ret_job, struct err *err)
{
    return receive(socket, &gc_message_job, ret_job, 0, err);
}

int gc_nodes_report(int socket, const struct gc_report *report, struct err *err)
{
    return gc_message_send(socket, &gc_message_report, report) < 0 ? give_up(socket, err) : 0;
}

int gc_nodes_order(int socket, const struct gc_order *order, struct err *err)
{
    struct gc_answer answer = {""};

    if (gc_message_send(socket, &gc_message_order, order) < 0)
        return give_up(socket, err);
    const int failed = receive(socket, &gc_message_answer, &answer, order->span_ns, err);
    return failed == 0 && answer.refusal[0] ? err_set(err, EAGAIN, "%s", answer.refusal) : failed;
}
