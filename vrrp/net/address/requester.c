/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/address/requester.h"

#include <errno.h>
#include <linux/if_addr.h>
#include <linux/ip.h>
#include <linux/rtnetlink.h>
#include <stdlib.h>
#include <string.h>

#include <netlink/attr.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>
#include <netlink/socket.h>

#include "base/log.h"
#include "base/os/system.h"
#include "vrrp/net/address/route.h"
#include "vrrp/net/message.h"
#include "vrrp/net/netlink/netlink.h"

/*
 * Space for all netlink messages of one address change: at most 188 bytes for IPv4 and 184 for
 * IPv6.
 */
#define REQUEST_BYTES_MAX 192
/* Size of the socket's receive buffer, of which each reply takes about 1 KB. */
#define RECEIVE_BUFFER_BYTES (1024 * 1024)

struct pending_request {
    uint32_t sequence;
    bool is_awaiting_reply;
    struct net_address_change change;
};

struct net_address_requester {
    struct net_address_requester_params params;
    struct loop *loop;
    struct nl_sock *socket;
    struct loop_io io;
    struct pending_request requests[NET_ADDRESS_REQUEST_BATCH_SIZE];
    size_t pending_request_count;
    uint32_t sequence;
    struct monotime now; /* Time of the callback that is reading replies. */
};

static void handle_reply(void *owner, struct nlmsghdr *message)
{
    struct net_address_requester *requester = owner;
    struct pending_request *pending_request =
        &requester->requests[message->nlmsg_seq % NET_ADDRESS_REQUEST_BATCH_SIZE];

    if (message->nlmsg_type != NLMSG_ERROR ||
        nlmsg_datalen(message) < (int)sizeof(struct nlmsgerr) ||
        !pending_request->is_awaiting_reply || pending_request->sequence != message->nlmsg_seq)
        return;
    const struct nlmsgerr *reply = nlmsg_data(message);
    const struct net_address_change change = pending_request->change;
    pending_request->is_awaiting_reply = false;
    requester->pending_request_count--;
    requester->params.on_reply(requester->params.owner, &change, -reply->error, requester->now);
}

static void read_replies(struct net_address_requester *requester, struct monotime now)
{
    int count;

    requester->now = now;
    do
        count = net_netlink_receive(requester->socket, handle_reply, requester);
    while (count >= 0 || count == -ENOBUFS);
}

static void handle_readable(struct loop_io *io, unsigned events, struct monotime now)
{
    struct net_address_requester *requester = io->owner;
    const size_t previous_pending_count = requester->pending_request_count;

    (void)events;
    read_replies(requester, now);
    if (previous_pending_count > 0 && requester->pending_request_count == 0)
        requester->params.on_all_replies_received(requester->params.owner, now);
}

int net_address_requester_open(struct loop *loop, const struct net_address_requester_params *params,
                               struct net_address_requester **ret_requester, struct err *err)
{
    struct net_address_requester *requester = calloc(1, sizeof(*requester));

    if (requester == NULL)
        return err_set(err, ENOMEM, "out of memory for netlink requests");
    requester->params = *params;
    requester->loop = loop;
    requester->socket = net_netlink_open(NETLINK_ROUTE, RECEIVE_BUFFER_BYTES, err);
    if (requester->socket == NULL) {
        free(requester);
        return -EIO;
    }
    requester->io = (struct loop_io){
        .name = "netlink answers",
        .fd = nl_socket_get_fd(requester->socket),
        .handler = handle_readable,
        .owner = requester,
    };
    const int r = loop_io_start(loop, &requester->io, LOOP_READ);
    if (r < 0) {
        net_address_requester_close(requester);
        return err_set(err, -r, "cannot monitor the netlink socket");
    }
    const int removed_count = net_route_remove_placeholder_routes();
    if (removed_count > 0)
        log_info("removed stale routes left by a previous regha-net process", "count=%d",
                 removed_count);
    *ret_requester = requester;
    return 0;
}

void net_address_requester_close(struct net_address_requester *requester)
{
    if (requester == NULL)
        return;
    loop_io_stop(requester->loop, &requester->io);
    net_netlink_close(requester->socket);
    free(requester);
}

/*
 * Appends the flags, the lifetime, and the metric and protocol number that identify the address as
 * regha's.
 *
 * A host address (/32, /128) adds no subnet route, but a shorter prefix does. IPv6 host addresses
 * are marked deprecated (RFC 4862 section 5.5.4), so that outgoing connections prefer a source
 * address that does not move.
 *
 * Duplicate address detection (RFC 4862 section 5.4) is disabled, because the new Active router
 * must respond immediately (RFC 9568 section 6.4.2). With detection the address would be unusable
 * for a second, or permanently if the previous Active node still had it. The election keeps the
 * address unique, and regha-vrrp detects other hosts that claim it.
 *
 * The kernel joins and leaves the solicited-node group together with the address (RFC 4291 section
 * 2.7.1).
 */
static int append_address_attributes(struct nl_msg *message,
                                     const struct net_address_change *change)
{
    const struct address *address = &change->address;
    const bool ipv6 = address->family == AF_INET6;
    const bool is_host_prefix = address->prefix_bits == 8 * address_size_bytes(address);
    const uint32_t flags = (is_host_prefix ? IFA_F_NOPREFIXROUTE : 0U) | (ipv6 ? IFA_F_NODAD : 0U);
    const struct ifa_cacheinfo lifetime = {
        .ifa_prefered = ipv6 && is_host_prefix ? 0 : change->valid_lifetime_s,
        .ifa_valid = change->valid_lifetime_s,
    };

    if (nla_put_u32(message, IFA_FLAGS, flags) < 0 ||
        nla_put(message, IFA_CACHEINFO, sizeof(lifetime), &lifetime) < 0 ||
        nla_put_u32(message, IFA_RT_PRIORITY, NET_ADDRESS_TAG_METRIC) < 0 ||
        nla_put_u8(message, IFA_PROTO, NET_ADDRESS_TAG_PROTOCOL) < 0)
        return -EMSGSIZE;
    return 0;
}

static int build_address_request(struct nl_msg *message, const struct net_address_change *change,
                                 uint32_t sequence, uint32_t netlink_port_id)
{
    const bool is_removal = change->kind == NET_CHANGE_REMOVE_ADDRESS;
    const int flags = NLM_F_REQUEST | NLM_F_ACK | (is_removal ? 0 : NLM_F_CREATE | NLM_F_REPLACE);
    const struct ifaddrmsg header = {
        .ifa_family = change->address.family,
        .ifa_prefixlen = change->address.prefix_bits,
        .ifa_scope = RT_SCOPE_UNIVERSE,
        .ifa_index = change->ifindex,
    };
    const int length = (int)address_size_bytes(&change->address);

    if (nlmsg_put(message, netlink_port_id, sequence, is_removal ? RTM_DELADDR : RTM_NEWADDR,
                  sizeof(header), flags) == NULL)
        return -EMSGSIZE;
    memcpy(nlmsg_data(nlmsg_hdr(message)), &header, sizeof(header));
    if (nla_put(message, IFA_LOCAL, length, change->address.bytes) < 0 ||
        nla_put(message, IFA_ADDRESS, length, change->address.bytes) < 0)
        return -EMSGSIZE;
    return is_removal ? 0 : append_address_attributes(message, change);
}

/*
 * Builds a request that enables the promote_secondaries sysctl (systemd's default); it is never
 * reset. If the interface's regular address is added after a virtual address of the same subnet, it
 * becomes secondary. Without the sysctl, removing the virtual address would remove the regular one
 * too.
 */
static int build_promote_secondaries_request(struct nl_msg *message,
                                             const struct net_address_change *change,
                                             uint32_t sequence, uint32_t netlink_port_id)
{
    static const struct net_netlink_sysctl sysctl = {IPV4_DEVCONF_PROMOTE_SECONDARIES, 1};
    const struct ifinfomsg header = {.ifi_family = AF_UNSPEC, .ifi_index = (int)change->ifindex};

    if (nlmsg_put(message, netlink_port_id, sequence, RTM_SETLINK, sizeof(header), NLM_F_REQUEST) ==
        NULL)
        return -EMSGSIZE;
    memcpy(nlmsg_data(nlmsg_hdr(message)), &header, sizeof(header));
    return net_netlink_put_ipv4_sysctls(message, &sysctl, 1) ? 0 : -EMSGSIZE;
}

/* Builds one netlink message for a change; with `sequence` 0 no reply is requested. */
typedef int build_message_fn(struct nl_msg *message, const struct net_address_change *change,
                             uint32_t sequence, uint32_t netlink_port_id);

/* Output buffer for the netlink messages of one address change. */
struct request_buffer {
    const struct net_address_change *change;
    uint32_t netlink_port_id;
    uint8_t *bytes;
    int used_bytes; /* Bytes written, or a negative errno. */
};

static void write_message(struct request_buffer *request_buffer, uint32_t sequence,
                          build_message_fn *build_message)
{
    struct nl_msg *message =
        request_buffer->used_bytes >= 0 ? nlmsg_alloc_size(REQUEST_BYTES_MAX) : NULL;
    const int r = message != NULL ? build_message(message, request_buffer->change, sequence,
                                                  request_buffer->netlink_port_id)
                                  : -ENOMEM;

    if (r == 0) {
        memcpy(request_buffer->bytes + request_buffer->used_bytes, nlmsg_hdr(message),
               nlmsg_hdr(message)->nlmsg_len);
        request_buffer->used_bytes += nlmsg_total_size(nlmsg_datalen(nlmsg_hdr(message)));
    } else if (request_buffer->used_bytes >= 0) {
        request_buffer->used_bytes = r;
    }
    nlmsg_free(message);
}

/* Returns the number of bytes written, or a negative errno. */
static int write_request(struct net_address_requester *requester,
                         const struct net_address_change *change, uint8_t *bytes)
{
    const uint32_t sequence = requester->sequence + 1;
    const bool is_add = change->kind == NET_CHANGE_ADD_ADDRESS;
    const bool is_route_request = change->kind == NET_CHANGE_ADD_PLACEHOLDER_ROUTE ||
                                  (!is_add && change->has_placeholder_route);
    struct request_buffer request_buffer = {
        .change = change,
        .netlink_port_id = nl_socket_get_local_port(requester->socket),
        .bytes = bytes,
    };

    if (is_add && change->address.family == AF_INET && change->address.prefix_bits < 32)
        write_message(&request_buffer, 0, build_promote_secondaries_request);
    write_message(&request_buffer, sequence,
                  is_route_request ? net_route_build_request : build_address_request);
    /* Remove the temporary local route after the address has been added. */
    if (is_add && change->has_placeholder_route)
        write_message(&request_buffer, 0, net_route_build_request);
    if (request_buffer.used_bytes < 0)
        return request_buffer.used_bytes;
    requester->sequence = sequence;
    requester->requests[sequence % NET_ADDRESS_REQUEST_BATCH_SIZE] =
        (struct pending_request){sequence, true, *change};
    requester->pending_request_count++;
    return request_buffer.used_bytes;
}

int net_address_requester_send(struct net_address_requester *requester,
                               const struct net_address_change *changes, size_t count,
                               struct monotime now)
{
    alignas(struct nlmsghdr)
        uint8_t bytes[NET_ADDRESS_REQUEST_BATCH_SIZE * REQUEST_BYTES_MAX] = {0};
    size_t used_bytes = 0;
    int length = 0;

    if (requester->pending_request_count > 0)
        return -EBUSY;
    count = MIN(count, NET_ADDRESS_REQUEST_BATCH_SIZE);
    for (size_t i = 0; i < count && length >= 0; i++) {
        length = write_request(requester, &changes[i], bytes + used_bytes);
        used_bytes += (size_t)MAX(length, 0);
    }
    if (length >= 0)
        length = nl_sendto(requester->socket, bytes, used_bytes);
    if (length < 0) {
        net_address_requester_discard_pending(requester);
        return length == -ENOMEM ? -ENOMEM : -EIO;
    }
    read_replies(requester, now);
    return (int)count;
}

size_t net_address_requester_pending_count(const struct net_address_requester *requester)
{
    return requester->pending_request_count;
}

void net_address_requester_discard_pending(struct net_address_requester *requester)
{
    memset(requester->requests, 0, sizeof(requester->requests));
    requester->pending_request_count = 0;
}
