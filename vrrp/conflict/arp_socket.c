/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/conflict/arp_socket.h"

#include <errno.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <netinet/icmp6.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "vrrp/filter.h"

#define PACKET_BYTES      256
#define CMSG_BUFFER_BYTES 128
/*
 * Packet offsets that the BPF filters test: the ARP sender address, and the last 4 bytes of a
 * Neighbor Advertisement's target address.
 */
#define ARP_SENDER_OFFSET          14
#define ND_TARGET_LAST_WORD_OFFSET 20

static int attach_filter(int fd, const struct vrrp_filter_range *ranges, size_t count,
                         uint32_t offset)
{
    struct sock_filter program[VRRP_FILTER_INSTRUCTIONS_MAX];
    const struct sock_fprog filter = {
        vrrp_filter_build_for_ranges(ranges, count, offset, program),
        program,
    };

    return setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter)) < 0 ? -errno : 0;
}

static int open_arp_socket(struct vrrp_arp_socket *sockets, struct err *err)
{
    const struct sockaddr_ll all_interfaces = {.sll_family = AF_PACKET,
                                               .sll_protocol = htons(ETH_P_ARP)};
    const int on = 1;

    /*
     * A packet socket with protocol 0 receives nothing until bind(), so the filter can be attached
     * first.
     */
    sockets->arp_fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (sockets->arp_fd < 0)
        return err_set_from_errno(err, "cannot open a packet socket for ARP");
    if (attach_filter(sockets->arp_fd, NULL, 0, ARP_SENDER_OFFSET) < 0 ||
        setsockopt(sockets->arp_fd, SOL_PACKET, PACKET_IGNORE_OUTGOING, &on, sizeof(on)) < 0 ||
        bind(sockets->arp_fd, (const struct sockaddr *)&all_interfaces, sizeof(all_interfaces)) < 0)
        return err_set_from_errno(err, "cannot listen for ARP packets");
    return 0;
}

/*
 * Opens the socket for Neighbor Advertisements. The kernel discards other ICMPv6 types and packets
 * with bad checksums.
 */
static int open_icmpv6_socket(struct vrrp_arp_socket *sockets, struct err *err)
{
    struct icmp6_filter icmp_filter;
    const int on = 1;
    const int fd = socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_ICMPV6);

    sockets->icmpv6_fd = fd;
    if (fd < 0)
        return errno == EAFNOSUPPORT ? 0
                                     : err_set_from_errno(err, "cannot open a socket for ICMPv6");
    ICMP6_FILTER_SETBLOCKALL(&icmp_filter);
    ICMP6_FILTER_SETPASS(ND_NEIGHBOR_ADVERT, &icmp_filter);
    if (attach_filter(fd, NULL, 0, ND_TARGET_LAST_WORD_OFFSET) < 0 ||
        setsockopt(fd, IPPROTO_ICMPV6, ICMP6_FILTER, &icmp_filter, sizeof(icmp_filter)) < 0 ||
        setsockopt(fd, IPPROTO_IPV6, IPV6_RECVHOPLIMIT, &on, sizeof(on)) < 0 ||
        setsockopt(fd, IPPROTO_IPV6, IPV6_RECVPKTINFO, &on, sizeof(on)) < 0)
        return err_set_from_errno(err, "cannot listen for Neighbor Advertisements");
    return 0;
}

int vrrp_arp_socket_open(struct vrrp_arp_socket *sockets, struct err *err)
{
    *sockets = (struct vrrp_arp_socket){-1, -1};
    const int r = open_arp_socket(sockets, err);

    return r < 0 ? r : open_icmpv6_socket(sockets, err);
}

void vrrp_arp_socket_close(struct vrrp_arp_socket *sockets)
{
    cleanup_close(&sockets->arp_fd);
    cleanup_close(&sockets->icmpv6_fd);
    *sockets = (struct vrrp_arp_socket){-1, -1};
}

static int compare_u32(const void *a, const void *b)
{
    const uint32_t value_a = *(const uint32_t *)a, value_b = *(const uint32_t *)b;

    return value_a < value_b ? -1 : value_a > value_b;
}

/*
 * Returns the 32 bits that the BPF filter compares: the whole IPv4 address, or the last 4 bytes of
 * an IPv6 address.
 */
static uint32_t get_last_address_word(const struct address *address)
{
    uint32_t address_bits;

    memcpy(&address_bits, address->bytes + address_size_bytes(address) - sizeof(address_bits),
           sizeof(address_bits));
    return ntohl(address_bits);
}

static int set_family_filter(int fd, const struct address *const *addresses, size_t count,
                             uint8_t family)
{
    uint32_t *address_words = calloc(count + 1, sizeof(*address_words));
    struct vrrp_filter_range *ranges = calloc(count + 1, sizeof(*ranges));
    size_t word_count = 0;
    int r = -ENOMEM;

    if (address_words && ranges) {
        for (size_t i = 0; i < count; i++)
            if (addresses[i]->family == family)
                address_words[word_count++] = get_last_address_word(addresses[i]);
        qsort(address_words, word_count, sizeof(*address_words), compare_u32);
        r = attach_filter(fd, ranges, vrrp_filter_merge_ranges(address_words, word_count, ranges),
                          family == AF_INET6 ? ND_TARGET_LAST_WORD_OFFSET : ARP_SENDER_OFFSET);
    }
    free(address_words);
    free(ranges);
    return r;
}

int vrrp_arp_socket_set_filter(const struct vrrp_arp_socket *sockets,
                               const struct address *const *addresses, size_t count)
{
    const int r = set_family_filter(sockets->arp_fd, addresses, count, AF_INET);

    return r < 0 || sockets->icmpv6_fd < 0
               ? r
               : set_family_filter(sockets->icmpv6_fd, addresses, count, AF_INET6);
}

/* One received packet with its source address and control messages. */
struct received_packet {
    uint8_t bytes[PACKET_BYTES];
    alignas(struct cmsghdr) uint8_t control[CMSG_BUFFER_BYTES];
    union {
        struct sockaddr_ll link;
        struct sockaddr_in6 ipv6;
    } from;
    struct msghdr header;
    size_t length_bytes;
};

/* Returns false if no packet is queued. */
static bool receive_packet(int fd, struct received_packet *received_packet)
{
    struct iovec iov = {received_packet->bytes, sizeof(received_packet->bytes)};

    received_packet->header = (struct msghdr){
        .msg_name = &received_packet->from,
        .msg_namelen = sizeof(received_packet->from),
        .msg_iov = &iov,
        .msg_iovlen = 1,
        .msg_control = received_packet->control,
        .msg_controllen = sizeof(received_packet->control),
    };
    const ssize_t length = recvmsg(fd, &received_packet->header, MSG_DONTWAIT);
    received_packet->length_bytes = length > 0 ? (size_t)length : 0;
    /* ENETDOWN is reported once when an interface goes down; more packets may be queued. */
    return length >= 0 || errno == ENETDOWN;
}

static bool parse_arp_claim(struct received_packet *received_packet,
                            struct vrrp_address_claim *ret_claim)
{
    if (!vrrp_arp_packet_parse_arp(received_packet->bytes, received_packet->length_bytes,
                                   ret_claim))
        return false;
    ret_claim->ifindex = (uint32_t)received_packet->from.link.sll_ifindex;
    return true;
}

static bool parse_neighbor_advert_claim(struct received_packet *received_packet,
                                        struct vrrp_address_claim *ret_claim)
{
    struct msghdr *const header = &received_packet->header;
    struct in6_pktinfo pktinfo = {.ipi6_ifindex = 0};
    int hop_limit = -1;

    for (struct cmsghdr *cmsg = CMSG_FIRSTHDR(header); cmsg; cmsg = CMSG_NXTHDR(header, cmsg)) {
        if (cmsg->cmsg_level != IPPROTO_IPV6)
            continue;
        if (cmsg->cmsg_type == IPV6_HOPLIMIT && cmsg->cmsg_len >= CMSG_LEN(sizeof(hop_limit)))
            memcpy(&hop_limit, CMSG_DATA(cmsg), sizeof(hop_limit));
        if (cmsg->cmsg_type == IPV6_PKTINFO && cmsg->cmsg_len >= CMSG_LEN(sizeof(pktinfo)))
            memcpy(&pktinfo, CMSG_DATA(cmsg), sizeof(pktinfo));
    }
    if (!vrrp_arp_packet_parse_neighbor_advert(
            received_packet->bytes, received_packet->length_bytes,
            received_packet->from.ipv6.sin6_addr.s6_addr, hop_limit, ret_claim))
        return false;
    ret_claim->ifindex = (uint32_t)pktinfo.ipi6_ifindex;
    return true;
}

size_t vrrp_arp_socket_read_address_claims(
    const struct vrrp_arp_socket *sockets,
    struct vrrp_address_claim ret_claims[2 * VRRP_ARP_SOCKET_BATCH_SIZE])
{
    struct received_packet received_packet;
    size_t count = 0;

    for (int i = 0;
         i < VRRP_ARP_SOCKET_BATCH_SIZE && receive_packet(sockets->arp_fd, &received_packet); i++)
        count += parse_arp_claim(&received_packet, &ret_claims[count]);
    for (int i = 0; i < VRRP_ARP_SOCKET_BATCH_SIZE && sockets->icmpv6_fd >= 0 &&
                    receive_packet(sockets->icmpv6_fd, &received_packet);
         i++)
        count += parse_neighbor_advert_claim(&received_packet, &ret_claims[count]);
    return count;
}

void vrrp_arp_socket_send_probe(const struct vrrp_arp_socket *sockets, uint32_t ifindex,
                                const uint8_t mac[NET_MAC_BYTES], const struct address *address)
{
    uint8_t packet[VRRP_ARP_PACKET_PROBE_BYTES];
    struct sockaddr_ll to = {
        .sll_family = AF_PACKET,
        .sll_protocol = htons(address->family == AF_INET6 ? ETH_P_IPV6 : ETH_P_ARP),
        .sll_ifindex = (int)ifindex,
        .sll_halen = NET_MAC_BYTES,
    };
    const size_t length_bytes = vrrp_arp_packet_build_probe(address, mac, packet, to.sll_addr);

    (void)sendto(sockets->arp_fd, packet, length_bytes, MSG_DONTWAIT, (const struct sockaddr *)&to,
                 sizeof(to));
}
