/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/netlink/netlink.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/if_link.h>
#include <linux/netlink.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <netlink/errno.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>
#include <netlink/socket.h>

static void set_socket_options(const struct nl_sock *socket, int receive_buffer_bytes)
{
    const int fd = nl_socket_get_fd(socket);
    const int enable = 1;

    /*
     * Try to exceed the system's buffer limit, because a burst of events overflows a small buffer
     * and forces another full dump.
     */
    if (setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &receive_buffer_bytes,
                   sizeof(receive_buffer_bytes)) < 0)
        (void)setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &receive_buffer_bytes,
                         sizeof(receive_buffer_bytes));
    /* Omit the copy of the request from replies. Older kernels still send it, which is harmless. */
    (void)setsockopt(fd, SOL_NETLINK, NETLINK_CAP_ACK, &enable, sizeof(enable));
}

struct nl_sock *net_netlink_open(int protocol, int receive_buffer_bytes, struct err *err)
{
    struct nl_sock *socket = nl_socket_alloc();

    if (socket == NULL) {
        (void)err_set(err, ENOMEM, "out of memory for a netlink socket");
        return NULL;
    }
    int r = nl_connect(socket, protocol);
    if (r == 0)
        r = nl_socket_set_nonblocking(socket);
    if (r < 0) {
        (void)err_set(err, EIO, "cannot open a netlink socket: %s", nl_geterror(r));
        nl_socket_free(socket);
        return NULL;
    }
    set_socket_options(socket, receive_buffer_bytes);
    return socket;
}

struct nl_sock *net_netlink_duplicate(int fd, int protocol)
{
    const int copy = fcntl(fd, F_DUPFD_CLOEXEC, 0);

    if (copy < 0)
        return NULL;
    struct nl_sock *socket = nl_socket_alloc();
    if (socket != NULL && nl_socket_set_fd(socket, protocol, copy) == 0)
        return socket;
    net_netlink_close(socket);
    close(copy);
    return NULL;
}

void net_netlink_close(struct nl_sock *socket)
{
    if (socket != NULL)
        nl_socket_free(socket);
}

int net_netlink_receive(struct nl_sock *socket,
                        void (*handle_message)(void *owner, struct nlmsghdr *message), void *owner)
{
    alignas(struct nlmsghdr) uint8_t bytes[NET_NETLINK_DATAGRAM_BYTES];
    struct sockaddr_nl sender = {0};
    socklen_t sender_bytes = sizeof(sender);
    int count = 0;
    ssize_t length = recvfrom(nl_socket_get_fd(socket), bytes, sizeof(bytes),
                              MSG_DONTWAIT | MSG_TRUNC, (struct sockaddr *)&sender, &sender_bytes);

    if (length < 0)
        return -errno;
    if (sender.nl_pid != 0)
        return 0; /* Ignore a datagram that does not come from the kernel. */
    if (length > (ssize_t)sizeof(bytes))
        return -ENOBUFS;

    int remaining_bytes = (int)length;
    struct nlmsghdr *message = (struct nlmsghdr *)bytes;
    for (; nlmsg_ok(message, remaining_bytes);
         message = nlmsg_next(message, &remaining_bytes), count++)
        handle_message(owner, message);
    return count;
}

struct nl_msg *net_netlink_new_request(int type, int flags, const void *header, size_t header_bytes)
{
    struct nl_msg *message = nlmsg_alloc_simple(type, NLM_F_REQUEST | NLM_F_ACK | flags);
    void *payload = message != NULL ? nlmsg_reserve(message, header_bytes, NLMSG_ALIGNTO) : NULL;

    if (payload == NULL) {
        nlmsg_free(message);
        return NULL;
    }
    memcpy(payload, header, header_bytes);
    return message;
}

static void handle_ack(void *owner, struct nlmsghdr *message)
{
    int *result = owner;

    if (message->nlmsg_type == NLMSG_ERROR && nlmsg_datalen(message) >= (int)sizeof(int))
        *result = ((const struct nlmsgerr *)nlmsg_data(message))->error;
}

int net_netlink_send_and_wait(struct nl_sock *socket, struct nl_msg *message,
                              bool is_message_complete)
{
    int result = -EAGAIN;

    if (message == NULL || !is_message_complete) {
        nlmsg_free(message);
        return -ENOMEM;
    }
    int count = nl_send_auto(socket, message);
    nlmsg_free(message);
    if (count < 0)
        return -EIO;
    while (count >= 0)
        count = net_netlink_receive(socket, handle_ack, &result);
    return result;
}

/* State of a dump in progress. */
struct dump {
    void (*handle_message)(void *owner, struct nlmsghdr *message);
    void *owner;
    bool is_done, was_interrupted;
    int error;
};

static void handle_dump_message(void *owner, struct nlmsghdr *message)
{
    struct dump *dump = owner;

    dump->was_interrupted |= (message->nlmsg_flags & NLM_F_DUMP_INTR) != 0;
    if (message->nlmsg_type == NLMSG_ERROR)
        dump->error = -EIO;
    if (message->nlmsg_type == NLMSG_DONE || message->nlmsg_type == NLMSG_ERROR)
        dump->is_done = true;
    else
        dump->handle_message(dump->owner, message);
}

int net_netlink_dump(struct nl_msg *message, bool is_filtered,
                     void (*handle_message)(void *owner, struct nlmsghdr *message), void *owner)
{
    struct dump dump = {.handle_message = handle_message, .owner = owner};
    struct err err;
    const int enable = 1;
    struct nl_sock *socket = net_netlink_open(NETLINK_ROUTE, 4 * NET_NETLINK_DATAGRAM_BYTES, &err);
    const bool is_sent =
        socket != NULL && message != NULL &&
        (!is_filtered || setsockopt(nl_socket_get_fd(socket), SOL_NETLINK, NETLINK_GET_STRICT_CHK,
                                    &enable, sizeof(enable)) == 0) &&
        nl_send_auto(socket, message) >= 0;
    int r = is_sent ? 0 : -EIO;

    nlmsg_free(message);
    while (r >= 0 && !dump.is_done)
        r = net_netlink_receive(socket, handle_dump_message, &dump);
    net_netlink_close(socket);
    if (r < 0)
        return r;
    return dump.was_interrupted ? -EINTR : dump.error;
}

bool net_netlink_put_ipv4_sysctls(struct nl_msg *message, const struct net_netlink_sysctl *sysctls,
                                  size_t count)
{
    struct nlattr *af_spec_attr = nla_nest_start(message, IFLA_AF_SPEC);
    struct nlattr *ipv4_attr = af_spec_attr != NULL ? nla_nest_start(message, AF_INET) : NULL;
    struct nlattr *values = ipv4_attr != NULL ? nla_nest_start(message, IFLA_INET_CONF) : NULL;
    bool is_complete = values != NULL;

    for (size_t i = 0; i < count && is_complete; i++)
        is_complete = nla_put_u32(message, sysctls[i].id, sysctls[i].value) == 0;
    return is_complete && nla_nest_end(message, values) == 0 &&
           nla_nest_end(message, ipv4_attr) == 0 && nla_nest_end(message, af_spec_attr) == 0;
}
