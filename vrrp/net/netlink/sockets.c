/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/netlink/sockets.h"

#include <errno.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <string.h>

#include <netlink/attr.h>
#include <netlink/msg.h>
#include <netlink/socket.h>

#include "vrrp/net/netlink/netlink.h"

#define RECEIVE_BUFFER_BYTES (256 * 1024)
#define OPEN_TCP_STATES      ((1U << TCP_ESTABLISHED) | (1U << TCP_SYN_SENT) | (1U << TCP_CLOSE_WAIT))
#define OPEN_OR_CLOSING_TCP_STATES                                                                 \
    (OPEN_TCP_STATES | (1U << TCP_FIN_WAIT1) | (1U << TCP_CLOSING) | (1U << TCP_LAST_ACK))

/*
 * The legacy sock_diag request, which lists both address families in one dump. That saves time for
 * the circuit breaker, because each dump scans the host's whole connection table: 3 ms on a host
 * with much memory.
 */
struct socket_list_request {
    struct nlmsghdr header;
    struct inet_diag_req body;
};

struct socket_destroy_request {
    struct nlmsghdr header;
    struct inet_diag_req_v2 body;
};

/* State of a request in progress. */
struct sock_diag_query {
    struct nl_sock *socket;
    /* A second netlink socket, to destroy TCP sockets while the first one is reading the dump. */
    struct nl_sock *netlink_for_destroy_requests;
    uint32_t sequence;
    bool is_done;
    int error;
    void (*handle)(void *owner, const struct net_socket *socket);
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

static struct tcp_statistics read_statistics(struct nlmsghdr *message)
{
    const struct nlattr *attribute =
        nlmsg_find_attr(message, sizeof(struct inet_diag_msg), INET_DIAG_INFO);

    return attribute != NULL ? tcp_statistics_parse(nla_data(attribute), (size_t)nla_len(attribute))
                             : (struct tcp_statistics){0};
}

static void handle_socket(const struct sock_diag_query *sock_diag_query, struct nlmsghdr *message)
{
    const struct inet_diag_msg *diag_message = NLMSG_DATA(message);
    const struct net_socket socket = {
        .local_address = read_address(diag_message->idiag_family, diag_message->id.idiag_src),
        .remote_address = read_address(diag_message->idiag_family, diag_message->id.idiag_dst),
        .unacked_bytes = diag_message->idiag_wqueue,
        .unread_bytes = diag_message->idiag_rqueue,
        .retransmits = diag_message->idiag_retrans,
        .statistics = read_statistics(message),
        .remote_port = ntohs(diag_message->id.idiag_dport),
        .local_port = ntohs(diag_message->id.idiag_sport),
        .uid = diag_message->idiag_uid,
        .family = diag_message->idiag_family,
        .id = diag_message->id,
        .netlink_for_destroy_requests = sock_diag_query->netlink_for_destroy_requests,
    };

    sock_diag_query->handle(sock_diag_query->owner, &socket);
}

static void handle_message(void *owner, struct nlmsghdr *message)
{
    struct sock_diag_query *sock_diag_query = owner;
    const void *body = NLMSG_DATA(message);

    if (message->nlmsg_seq != sock_diag_query->sequence)
        return; /* The message belongs to an earlier request that failed. */
    if (message->nlmsg_type == NLMSG_DONE) {
        sock_diag_query->is_done = true;
    } else if (message->nlmsg_type == NLMSG_ERROR &&
               message->nlmsg_len >= NLMSG_LENGTH(sizeof(struct nlmsgerr))) {
        sock_diag_query->is_done = true;
        sock_diag_query->error = ((const struct nlmsgerr *)body)->error;
    } else if (message->nlmsg_type == TCPDIAG_GETSOCK && sock_diag_query->handle != NULL &&
               message->nlmsg_len >= NLMSG_LENGTH(sizeof(struct inet_diag_msg))) {
        handle_socket(sock_diag_query, message);
    }
}

/*
 * Sends the request and reads the reply. The kernel replies synchronously, so there is no need to
 * wait.
 */
static int run_request(struct sock_diag_query *sock_diag_query, struct nlmsghdr *request)
{
    int count = 0;

    sock_diag_query->sequence = nl_socket_use_seq(sock_diag_query->socket);
    request->nlmsg_seq = sock_diag_query->sequence;
    if (send(nl_socket_get_fd(sock_diag_query->socket), request, request->nlmsg_len, 0) < 0)
        return -errno;
    while (!sock_diag_query->is_done && count >= 0) {
        count = net_netlink_receive(sock_diag_query->socket, handle_message, sock_diag_query);
        if (count == -EINTR)
            count = 0;
    }
    return sock_diag_query->is_done ? sock_diag_query->error : count;
}

int net_sockets_for_each(enum net_sockets_state_filter state_filter,
                         void (*handle)(void *owner, const struct net_socket *socket), void *owner)
{
    struct socket_list_request request = {
        .header = {.nlmsg_len = sizeof(request),
                   .nlmsg_type = TCPDIAG_GETSOCK,
                   .nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP},
        .body = {.idiag_states = state_filter == NET_SOCKETS_OPEN ? OPEN_TCP_STATES
                                                                  : OPEN_OR_CLOSING_TCP_STATES,
                 .idiag_ext =
                     state_filter == NET_SOCKETS_WITH_STATISTICS ? 1U << (INET_DIAG_INFO - 1) : 0},
    };
    struct err err;
    struct sock_diag_query sock_diag_query = {
        .socket = net_netlink_open(NETLINK_SOCK_DIAG, RECEIVE_BUFFER_BYTES, &err),
        .netlink_for_destroy_requests =
            net_netlink_open(NETLINK_SOCK_DIAG, RECEIVE_BUFFER_BYTES, &err),
        .handle = handle,
        .owner = owner,
    };
    const int r =
        sock_diag_query.socket == NULL || sock_diag_query.netlink_for_destroy_requests == NULL
            ? -EIO
            : run_request(&sock_diag_query, &request.header);

    net_netlink_close(sock_diag_query.socket);
    net_netlink_close(sock_diag_query.netlink_for_destroy_requests);
    return r;
}

int net_sockets_destroy(const struct net_socket *socket)
{
    struct sock_diag_query sock_diag_query = {.socket = socket->netlink_for_destroy_requests};
    struct socket_destroy_request request = {
        .header = {.nlmsg_len = sizeof(request),
                   .nlmsg_type = SOCK_DESTROY,
                   .nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK},
        .body = {.sdiag_family = socket->family,
                 .sdiag_protocol = IPPROTO_TCP,
                 .idiag_states = OPEN_TCP_STATES,
                 .id = socket->id},
    };

    return run_request(&sock_diag_query, &request.header);
}

/*
 * Tries to destroy a socket that cannot exist, with port 0 at both ends. A kernel that supports
 * SOCK_DESTROY returns ENOENT.
 */
int net_sockets_check_destroy_support(void)
{
    struct err err;
    const struct net_socket dummy_socket = {
        .family = AF_INET,
        .id = {.idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}},
        .netlink_for_destroy_requests =
            net_netlink_open(NETLINK_SOCK_DIAG, RECEIVE_BUFFER_BYTES, &err),
    };
    const int r = dummy_socket.netlink_for_destroy_requests == NULL
                      ? -EIO
                      : net_sockets_destroy(&dummy_socket);

    net_netlink_close(dummy_socket.netlink_for_destroy_requests);
    return r == -ENOENT ? 0 : r;
}
