/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/channel.h"

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>

/* How long to wait for reghad, in addition to the time that reghad waits for the nodes. */
#define REGHAD_REPLY_TIMEOUT_NS (10 * NS_PER_S)

/*
 * Shuts down the socket to reghad after an error, because a late reply would be taken for the reply
 * to the next request.
 */
static int disconnect_from_reghad(int socket, struct err *err)
{
    (void)shutdown(socket, SHUT_RDWR);
    return err_set(err, EPIPE,
                   "reghad does not respond, or its version differs from that of regha-gc");
}

static bool wait_for_socket(int socket, short event, int64_t extra_timeout_ns)
{
    struct pollfd entry = {.fd = socket, .events = event};

    return poll(&entry, 1, (int)((extra_timeout_ns + REGHAD_REPLY_TIMEOUT_NS) / NS_PER_MS)) == 1;
}

int gc_channel_send(int socket, const struct wire_layout *layout, const void *value,
                    struct err *err)
{
    return wait_for_socket(socket, POLLOUT, 0) && gc_message_send(socket, layout, value) == 0
               ? 0
               : disconnect_from_reghad(socket, err);
}

int gc_channel_receive(int socket, const struct wire_layout *layout, void *value,
                       int64_t extra_timeout_ns, struct err *err)
{
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];
    const ssize_t length = wait_for_socket(socket, POLLIN, extra_timeout_ns)
                               ? recv(socket, bytes, sizeof(bytes), MSG_DONTWAIT)
                               : -1;

    if (length <= 0 || wire_decode(layout, bytes, (size_t)length, value, layout->struct_bytes) < 0)
        return disconnect_from_reghad(socket, err);
    return 0;
}
