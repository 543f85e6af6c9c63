/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/socket.h"

#include <errno.h>
#include <net/if.h>
#include <string.h>
#include <time.h>

#include "base/cleanup.h"
#include "base/monotime.h"

#define TRAFFIC_CLASS   0xc0 /* DSCP CS6, as used by routing protocols. */
#define SOCKET_PRIORITY 6    /* TC_PRIO_INTERACTIVE, which queueing disciplines prefer. */
/*
 * Send buffer size per router. The kernel doubles the value and accounts about 0.8 to 1.3 KB per
 * packet, so one packet can be sent while another is queued.
 */
#define SEND_BUFFER_BYTES_PER_ROUTER 1024
#define NO_KERNEL_CHECKSUM           (-1) /* Disables checksumming by the kernel. */

struct socket_option {
    int level, name, value;
    const char *label;
};

/*
 * Sets the socket options that apply to this address family. The list ends with an entry whose
 * `label` is NULL.
 */
static int set_options(int fd, uint8_t family, const struct socket_option *options, struct err *err)
{
    const int other_family_level = family == AF_INET6 ? IPPROTO_IP : IPPROTO_IPV6;

    for (const struct socket_option *socket_option = options; socket_option->label; socket_option++)
        if (socket_option->level != other_family_level &&
            setsockopt(fd, socket_option->level, socket_option->name, &socket_option->value,
                       sizeof(socket_option->value)) < 0)
            return err_set_from_errno(err, "cannot set %s on a VRRP socket", socket_option->label);
    return 0;
}

static int attach_filter(int fd, struct sock_filter *instructions, unsigned short count,
                         struct err *err)
{
    const struct sock_fprog program = {count, instructions};

    if (setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program)) < 0)
        return err_set_from_errno(err, "cannot attach the packet filter to a VRRP socket");
    return 0;
}

int vrrp_socket_set_filter(int fd, uint8_t family, const struct vrrp_filter_vrid_set *vrids,
                           struct err *err)
{
    struct sock_filter program[VRRP_FILTER_INSTRUCTIONS_MAX];

    return attach_filter(fd, program, vrrp_filter_build_for_vrids(vrids, family, program), err);
}

/*
 * Opens a raw VRRP socket bound to one interface. It starts with a filter that drops everything,
 * because it receives packets from all interfaces until it is bound.
 */
static int open_on_interface(const struct vrrp_socket_iface *iface, struct err *err)
{
    struct sock_filter drop_all_filter[] = {BPF_STMT(BPF_RET | BPF_K, 0)};
    /* The kernel would truncate a longer name, and treat an empty one as "all interfaces". */
    const size_t length_bytes = strlen(iface->interface);
    if (length_bytes == 0 || length_bytes >= IFNAMSIZ)
        return err_set(err, EINVAL, "the interface name has %zu characters, must have 1 to %d",
                       length_bytes, IFNAMSIZ - 1);

    CLEANUP(cleanup_close)
    int fd =
        socket(iface->family, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, VRRP_PACKET_IP_PROTOCOL);
    if (fd < 0)
        return err_set_from_errno(err, "cannot open a raw VRRP socket");
    const int r = attach_filter(fd, drop_all_filter, 1, err);
    if (r < 0)
        return r;
    if (setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, iface->interface, (socklen_t)length_bytes) < 0)
        return err_set_from_errno(err, "cannot bind a VRRP socket to %s", iface->interface);
    return cleanup_take_fd(&fd);
}

/*
 * Discards packets that arrived before the drop-all filter was attached, then installs the filter
 * that accepts adverts.
 */
static int start_receiving(int fd, uint8_t family, const struct vrrp_filter_vrid_set *vrids,
                           struct err *err)
{
    uint8_t byte;

    while (recv(fd, &byte, sizeof(byte), MSG_DONTWAIT | MSG_TRUNC) >= 0)
        continue;
    return vrrp_socket_set_filter(fd, family, vrids, err);
}

static int join_multicast_group(int fd, const struct vrrp_socket_iface *iface, struct err *err)
{
    const struct address group = vrrp_packet_multicast_group(iface->family);
    struct group_req request = {.gr_interface = iface->ifindex};
    const int level = iface->family == AF_INET6 ? IPPROTO_IPV6 : IPPROTO_IP;

    (void)address_to_sockaddr(&group, 0, iface->ifindex, &request.gr_group);
    if (setsockopt(fd, level, MCAST_JOIN_GROUP, &request, sizeof(request)) < 0)
        return err_set_from_errno(err, "cannot join the VRRP multicast group on %s",
                                  iface->interface);
    return 0;
}

int vrrp_socket_open_for_receiving(const struct vrrp_socket_iface *iface,
                                   const struct vrrp_filter_vrid_set *vrids, struct err *err)
{
    static const struct socket_option options[] = {
        {SOL_SOCKET, SO_TIMESTAMPNS, 1, "SO_TIMESTAMPNS"},
        {SOL_SOCKET, SO_RCVBUF, VRRP_SOCKET_RCVBUF_BYTES, "SO_RCVBUF"},
        {IPPROTO_IP, IP_MULTICAST_ALL, 0, "IP_MULTICAST_ALL"},
        {IPPROTO_IPV6, IPV6_MULTICAST_ALL, 0, "IPV6_MULTICAST_ALL"},
        {IPPROTO_IPV6, IPV6_CHECKSUM, NO_KERNEL_CHECKSUM, "IPV6_CHECKSUM"},
        {IPPROTO_IPV6, IPV6_RECVHOPLIMIT, 1, "IPV6_RECVHOPLIMIT"},
        {IPPROTO_IPV6, IPV6_RECVPKTINFO, 1, "IPV6_RECVPKTINFO"},
        {0},
    };
    CLEANUP(cleanup_close)
    int fd = open_on_interface(iface, err);

    if (fd < 0)
        return fd;
    int r = set_options(fd, iface->family, options, err);
    if (r == 0)
        r = join_multicast_group(fd, iface, err);
    if (r == 0)
        r = start_receiving(fd, iface->family, vrids, err);
    return r < 0 ? r : cleanup_take_fd(&fd);
}

static int set_multicast_interface(int fd, const struct vrrp_socket_iface *iface, struct err *err)
{
    const struct ip_mreqn ipv4_request = {.imr_ifindex = (int)iface->ifindex};
    const int ipv6_ifindex = (int)iface->ifindex;
    const int r =
        iface->family == AF_INET6
            ? setsockopt(fd, IPPROTO_IPV6, IPV6_MULTICAST_IF, &ipv6_ifindex, sizeof(ipv6_ifindex))
            : setsockopt(fd, IPPROTO_IP, IP_MULTICAST_IF, &ipv4_request, sizeof(ipv4_request));

    return r < 0 ? err_set_from_errno(err, "cannot send multicast on %s", iface->interface) : 0;
}

int vrrp_socket_open_for_sending(const struct vrrp_socket_iface *iface,
                                 const struct address *source, struct err *err)
{
    static const struct socket_option options[] = {
        {IPPROTO_IP, IP_MULTICAST_ALL, 0, "IP_MULTICAST_ALL"},
        {IPPROTO_IP, IP_MULTICAST_LOOP, 0, "IP_MULTICAST_LOOP"},
        {IPPROTO_IP, IP_MULTICAST_TTL, VRRP_PACKET_TTL, "IP_MULTICAST_TTL"},
        {IPPROTO_IP, IP_TTL, VRRP_PACKET_TTL, "IP_TTL"},
        {IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_DONT, "IP_MTU_DISCOVER"},
        {IPPROTO_IP, IP_TOS, TRAFFIC_CLASS, "IP_TOS"},
        {IPPROTO_IPV6, IPV6_MULTICAST_ALL, 0, "IPV6_MULTICAST_ALL"},
        {IPPROTO_IPV6, IPV6_MULTICAST_LOOP, 0, "IPV6_MULTICAST_LOOP"},
        {IPPROTO_IPV6, IPV6_MULTICAST_HOPS, VRRP_PACKET_TTL, "IPV6_MULTICAST_HOPS"},
        {IPPROTO_IPV6, IPV6_UNICAST_HOPS, VRRP_PACKET_TTL, "IPV6_UNICAST_HOPS"},
        {IPPROTO_IPV6, IPV6_MTU_DISCOVER, IPV6_PMTUDISC_DONT, "IPV6_MTU_DISCOVER"},
        {IPPROTO_IPV6, IPV6_CHECKSUM, NO_KERNEL_CHECKSUM, "IPV6_CHECKSUM"},
        {IPPROTO_IPV6, IPV6_TCLASS, TRAFFIC_CLASS, "IPV6_TCLASS"},
        /* Must follow IP_TOS, which also sets the priority. */
        {SOL_SOCKET, SO_PRIORITY, SOCKET_PRIORITY, "SO_PRIORITY"},
        {0},
    };
    /*
     * IPV6_FREEBIND allows a link-local source address that belongs to another interface, which
     * bind() would otherwise reject.
     */
    static const struct socket_option freebind_options[] = {
        {IPPROTO_IPV6, IPV6_FREEBIND, 1, "IPV6_FREEBIND"}, {0}};
    struct sockaddr_storage source_sockaddr;
    const socklen_t source_bytes = address_to_sockaddr(source, 0, iface->ifindex, &source_sockaddr);
    char text[ADDRESS_TEXT_BYTES];
    CLEANUP(cleanup_close)
    int fd = open_on_interface(iface, err);

    if (fd < 0)
        return fd;
    int r = set_options(fd, iface->family, options, err);
    if (r == 0 && iface->is_source_on_other_iface)
        r = set_options(fd, iface->family, freebind_options, err);
    if (r == 0)
        r = set_multicast_interface(fd, iface, err);
    if (r < 0)
        return r;
    /* bind() fails while the address is tentative (RFC 4862 section 5.4). */
    if (bind(fd, (const struct sockaddr *)&source_sockaddr, source_bytes) < 0)
        return err_set_from_errno(err, "cannot use %s as the VRRP source address",
                                  address_format_host(source, text));
    return cleanup_take_fd(&fd);
}

void vrrp_socket_limit_send_queue(int fd, unsigned router_count)
{
    const int buffer_bytes = SEND_BUFFER_BYTES_PER_ROUTER * (int)router_count;

    /* The kernel clamps a value that is too large. */
    (void)setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &buffer_bytes, sizeof(buffer_bytes));
}

bool vrrp_socket_is_source_usable(const struct vrrp_socket_iface *iface,
                                  const struct address *source)
{
    const struct address group = vrrp_packet_multicast_group(source->family);
    struct sockaddr_storage source_sockaddr, group_sockaddr;
    const socklen_t source_bytes = address_to_sockaddr(source, 0, iface->ifindex, &source_sockaddr);
    const socklen_t group_bytes = address_to_sockaddr(&group, 0, iface->ifindex, &group_sockaddr);
    struct err err;
    CLEANUP(cleanup_close)
    int fd = open_on_interface(iface, &err);

    /*
     * Without a socket the address cannot be checked, so assume that it exists. If it does not,
     * sending the next advert fails.
     */
    if (fd < 0)
        return true;
    return bind(fd, (const struct sockaddr *)&source_sockaddr, source_bytes) == 0 &&
           connect(fd, (const struct sockaddr *)&group_sockaddr, group_bytes) == 0;
}

bool vrrp_socket_can_set_mark(int fd)
{
    return setsockopt(fd, SOL_SOCKET, SO_MARK, &(int){0}, sizeof(int)) == 0;
}

int vrrp_socket_receive(int fd, struct vrrp_socket_batch *batch)
{
    for (int i = 0; i < VRRP_SOCKET_BATCH_SIZE; i++) {
        batch->iovecs[i] = (struct iovec){batch->bytes[i], VRRP_SOCKET_PACKET_BYTES};
        batch->headers[i].msg_hdr = (struct msghdr){
            .msg_name = &batch->source_addresses[i],
            .msg_namelen = sizeof(batch->source_addresses[i]),
            .msg_iov = &batch->iovecs[i],
            .msg_iovlen = 1,
            .msg_control = batch->control_buffers[i],
            .msg_controllen = VRRP_SOCKET_CMSG_BYTES,
        };
    }
    const int count = recvmmsg(fd, batch->headers, VRRP_SOCKET_BATCH_SIZE, MSG_DONTWAIT, NULL);
    return count < 0 ? -errno : count;
}

/*
 * Copies the data of one control message (cmsg) of packet `slot` to `ret_value`. `cmsg_spec` gives
 * its level, type and data size. Returns false if the message is missing.
 */
static bool read_control_message(struct vrrp_socket_batch *batch, int slot,
                                 const struct socket_option *cmsg_spec, void *ret_value)
{
    struct msghdr *header = &batch->headers[slot].msg_hdr;

    for (struct cmsghdr *cmsg = CMSG_FIRSTHDR(header); cmsg; cmsg = CMSG_NXTHDR(header, cmsg))
        if (cmsg->cmsg_level == cmsg_spec->level && cmsg->cmsg_type == cmsg_spec->name &&
            cmsg->cmsg_len >= CMSG_LEN((size_t)cmsg_spec->value)) {
            memcpy(ret_value, CMSG_DATA(cmsg), (size_t)cmsg_spec->value);
            return true;
        }
    return false;
}

int64_t vrrp_socket_timestamp_ns(struct vrrp_socket_batch *batch, int slot)
{
    static const struct socket_option cmsg_spec = {SOL_SOCKET, SCM_TIMESTAMPNS,
                                                   sizeof(struct timespec), ""};
    struct timespec timestamp;

    if (!read_control_message(batch, slot, &cmsg_spec, &timestamp))
        return 0;
    return timestamp.tv_sec * NS_PER_S + timestamp.tv_nsec;
}

enum vrrp_drop_reason vrrp_socket_extract_datagram(struct vrrp_socket_batch *batch, int slot,
                                                   uint8_t family,
                                                   struct vrrp_datagram *ret_datagram)
{
    static const struct socket_option hop_limit_option = {IPPROTO_IPV6, IPV6_HOPLIMIT, sizeof(int),
                                                          ""};
    static const struct socket_option pktinfo_option = {IPPROTO_IPV6, IPV6_PKTINFO,
                                                        sizeof(struct in6_pktinfo), ""};
    struct in6_pktinfo pktinfo;
    int hop_limit;

    if (family != AF_INET6)
        return vrrp_packet_strip_ipv4_header(batch->bytes[slot], batch->headers[slot].msg_len,
                                             ret_datagram);
    if (!read_control_message(batch, slot, &hop_limit_option, &hop_limit) ||
        !read_control_message(batch, slot, &pktinfo_option, &pktinfo))
        return VRRP_DROP_BAD_IP_HEADER;
    *ret_datagram = (struct vrrp_datagram){
        .source = address_from_bytes(AF_INET6, &batch->source_addresses[slot].sin6_addr),
        .destination = address_from_bytes(AF_INET6, &pktinfo.ipi6_addr),
        .ttl = (uint8_t)hop_limit,
        .bytes = batch->bytes[slot],
        .length_bytes = batch->headers[slot].msg_len,
    };
    return VRRP_ACCEPTED;
}
