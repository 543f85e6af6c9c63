/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/netlink/sockets.h"

#include <errno.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <string.h>

#include <netlink/socket.h>

#include "vrrp/kernel/netlink/netlink.h"

#define RECEIVE_BUFFER_BYTES (256 * 1024)
#define OPEN_STATES          ((1U << TCP_ESTABLISHED) | (1U << TCP_SYN_SENT) | (1U << TCP_CLOSE_WAIT))
#define UNCLOSED_STATES                                                                            \
    (OPEN_STATES | (1U << TCP_FIN_WAIT1) | (1U << TCP_CLOSING) | (1U << TCP_LAST_ACK))

/*
 * The legacy sock_diag request, which lists both address families in one dump. That saves time for
 * the circuit breaker, because each dump scans the host's whole connection table: 3 ms on a host
 * with much memory.
 */
struct list_request {
    struct nlmsghdr header;
    struct inet_diag_req body;
};

struct destroy_request {
    struct nlmsghdr header;
    struct inet_diag_req_v2 body;
};

/* State of a request in progress. */
struct exchange {
    struct nl_sock *socket;
    /* A second netlink socket, to destroy TCP sockets while the first one is reading the dump. */
    struct nl_sock *destroy_socket;
    uint32_t sequence;
    bool is_done;
    int error;
    void (*handle)(void *owner, const struct kernel_socket *socket);
    void *owner;
};

/*
 * Converts a sock_diag address. The IPv4-mapped address of a dual-stack socket becomes an IPv4
 * address.
 */
static struct address read_address(uint8_t family, const __be32 bytes[4])
{
    struct in6_addr ipv6;

    memcpy(&ipv6, bytes, sizeof(ipv6));
    if (family == AF_INET6 && IN6_IS_ADDR_V4MAPPED(&ipv6))
        return address_from_bytes(AF_INET, &ipv6.s6_addr[12]);
    return address_from_bytes(family, &ipv6);
}

static void handle_socket(const struct exchange *exchange, const struct inet_diag_msg *diag_message)
{
    const struct kernel_socket socket = {
        .local = read_address(diag_message->idiag_family, diag_message->id.idiag_src),
        .remote = read_address(diag_message->idiag_family, diag_message->id.idiag_dst),
        .unacked_bytes = diag_message->idiag_wqueue,
        .retransmits = diag_message->idiag_retrans,
        .remote_port = ntohs(diag_message->id.idiag_dport),
        .local_port = ntohs(diag_message->id.idiag_sport),
        .user = diag_message->idiag_uid,
        .family = diag_message->idiag_family,
        .id = diag_message->id,
        .destroy_socket = exchange->destroy_socket,
    };

    exchange->handle(exchange->owner, &socket);
}

static void handle_message(void *owner, struct nlmsghdr *message)
{
    struct exchange *exchange = owner;
    const void *body = NLMSG_DATA(message);

    if (message->nlmsg_seq != exchange->sequence)
        return; /* Belongs to an earlier request that failed. */
    if (message->nlmsg_type == NLMSG_DONE) {
        exchange->is_done = true;
    } else if (message->nlmsg_type == NLMSG_ERROR &&
               message->nlmsg_len >= NLMSG_LENGTH(sizeof(struct nlmsgerr))) {
        exchange->is_done = true;
        exchange->error = ((const struct nlmsgerr *)body)->error;
    } else if (message->nlmsg_type == TCPDIAG_GETSOCK && exchange->handle != NULL &&
               message->nlmsg_len >= NLMSG_LENGTH(sizeof(struct inet_diag_msg))) {
        handle_socket(exchange, body);
    }
}

/*
 * Sends the request and reads the reply. The kernel replies synchronously, so there is no need to
 * wait.
 */
static int run_request(struct exchange *exchange, struct nlmsghdr *request)
{
    int count = 0;

    exchange->sequence = nl_socket_use_seq(exchange->socket);
    request->nlmsg_seq = exchange->sequence;
    if (send(kernel_netlink_fd(exchange->socket), request, request->nlmsg_len, 0) < 0)
        return -errno;
    while (!exchange->is_done && count >= 0) {
        count = kernel_netlink_receive(exchange->socket, handle_message, exchange);
        if (count == -EINTR)
            count = 0;
    }
    return exchange->is_done ? exchange->error : count;
}

int kernel_sockets_visit(enum kernel_sockets_states states,
                         void (*handle)(void *owner, const struct kernel_socket *socket),
                         void *owner)
{
    struct list_request request = {
        .header = {.nlmsg_len = sizeof(request),
                   .nlmsg_type = TCPDIAG_GETSOCK,
                   .nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP},
        .body = {.idiag_states = states == KERNEL_SOCKETS_OPEN ? OPEN_STATES : UNCLOSED_STATES},
    };
    struct err err;
    struct exchange exchange = {
        .socket = kernel_netlink_open(NETLINK_SOCK_DIAG, RECEIVE_BUFFER_BYTES, &err),
        .destroy_socket = kernel_netlink_open(NETLINK_SOCK_DIAG, RECEIVE_BUFFER_BYTES, &err),
        .handle = handle,
        .owner = owner,
    };
    const int r = exchange.socket == NULL || exchange.destroy_socket == NULL
                      ? -EIO
                      : run_request(&exchange, &request.header);

    kernel_netlink_close(exchange.socket);
    kernel_netlink_close(exchange.destroy_socket);
    return r;
}

int kernel_sockets_destroy(const struct kernel_socket *socket)
{
    struct exchange exchange = {.socket = socket->destroy_socket};
    struct destroy_request request = {
        .header = {.nlmsg_len = sizeof(request),
                   .nlmsg_type = SOCK_DESTROY,
                   .nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK},
        .body = {.sdiag_family = socket->family,
                 .sdiag_protocol = IPPROTO_TCP,
                 .idiag_states = OPEN_STATES,
                 .id = socket->id},
    };

    return run_request(&exchange, &request.header);
}

/*
 * Tries to destroy a socket that cannot exist, with port 0 at both ends. A kernel that supports
 * SOCK_DESTROY returns ENOENT.
 */
int kernel_sockets_check_destroy_support(void)
{
    struct err err;
    const struct kernel_socket dummy_socket = {
        .family = AF_INET,
        .id = {.idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}},
        .destroy_socket = kernel_netlink_open(NETLINK_SOCK_DIAG, RECEIVE_BUFFER_BYTES, &err),
    };
    const int r =
        dummy_socket.destroy_socket == NULL ? -EIO : kernel_sockets_destroy(&dummy_socket);

    kernel_netlink_close(dummy_socket.destroy_socket);
    return r == -ENOENT ? 0 : r;
}
