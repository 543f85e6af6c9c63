/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * protocol/packet - encodes and decodes VRRP ADVERTISEMENTs: version 2 over IPv4, version 3 over
 * IPv4 and IPv6.
 *
 * Pure: no I/O, clock or global state. Decoding trusts no input. Each check has its own enum
 * vrrp_drop_reason, which is also its label in regha_vrrp_packets_discarded_total. Cheap checks run
 * first and address checks last. Both forms of the version 3 checksum over IPv4 are accepted. A
 * packet satisfies both if its pseudo-header sums to zero, as it does for one source address in
 * 65,535; such a peer is sent the RFC 5798 form.
 *
 * Source: RFC 9568 sections 5.2 (format) and 7.1 (receive checks), errata 8298 to 8301; RFC 5798
 * section 5.2.8 (checksum with a pseudo-header, as most routers send it over IPv4); RFC 3768
 * sections 5.3 and 7.1, RFC 2338 section 5.3.6 (version 2 and its password).
 */
#ifndef VRRP_PROTOCOL_PACKET_H
#define VRRP_PROTOCOL_PACKET_H

#include "vrrp/message.h"

#define VRRP_PACKET_IP_PROTOCOL 112
#define VRRP_PACKET_TTL         255
/* Size of the largest packet we send: the header and all addresses. */
#define VRRP_PACKET_BYTES_MAX (8 + VRRP_PARAMS_ADDRESSES_MAX * ADDRESS_IPV6_BYTES)

/* A packet without its IP header, and the parts of that header which the receive checks need. */
struct vrrp_datagram {
    struct address source; /* Has the same family as `destination`. */
    struct address destination;
    uint8_t ttl; /* The hop limit for IPv6. */
    const uint8_t *bytes;
    size_t length_bytes;
    struct monotime received_at; /* When the kernel received the packet. */
};

/*
 * A received ADVERTISEMENT that passed all checks, or an ADVERTISEMENT to be sent. Sending uses
 * only `priority`, `checksum_form` and `omits_link_local_address`.
 */
struct vrrp_advert {
    struct address sender;
    uint8_t priority;           /* 0 means that the sender resigns. */
    int64_t advert_interval_ns; /* Max Advertise Interval field, converted to nanoseconds. */
    /* The sender's address is greater than ours (RFC 9568 section 6.4.3). */
    bool has_greater_sender_address;
    struct monotime received_at;
    /*
     * The sender is a cluster node or a configured non-regha router, so its advert interval is
     * trusted.
     */
    bool is_sender_configured;
    /*
     * The checksum form used. It is VRRP_CHECKSUM_RFC5798 for version 2 and IPv6, which have only
     * one form.
     */
    enum vrrp_checksum_mode checksum_form;
    /* The interval differs from ours; this is logged, but the advert is accepted. */
    bool interval_differs;
    bool addresses_differ;
    /* The advert lists our IPv6 addresses except for the first, link-local address. */
    bool omits_link_local_address;
};

/*
 * Returns the VRRP multicast address, 224.0.0.18 or ff02::12 (RFC 9568 sections 5.1.1.2 and
 * 5.1.2.2).
 */
struct address vrrp_packet_multicast_group(uint8_t family);

/* Strips the IPv4 header from a packet as read from a raw IPv4 socket. */
enum vrrp_drop_reason vrrp_packet_strip_ipv4_header(const uint8_t *bytes, size_t length_bytes,
                                                    struct vrrp_datagram *ret_datagram);

/*
 * Runs the receive checks that need no configuration, and extracts the VRID. The VRID and the
 * address family identify the virtual router.
 */
enum vrrp_drop_reason vrrp_packet_check_header(const struct vrrp_datagram *datagram,
                                               uint8_t *ret_vrid);

/*
 * Runs the receive checks that depend on the virtual router's configuration; call
 * vrrp_packet_check_header() first. Returns VRRP_ACCEPTED, or the drop reason with `ret_advert`
 * unchanged.
 *
 * If no peers or non-regha routers are configured, a multicast advert is accepted from any source.
 */
enum vrrp_drop_reason vrrp_packet_decode(const struct vrrp_datagram *datagram,
                                         const struct vrrp_params *params,
                                         struct vrrp_advert *ret_advert);

/* Encodes an advert from `params->source` into `bytes` and returns its length. */
size_t vrrp_packet_encode(const struct vrrp_params *params, const struct vrrp_advert *advert,
                          const struct address *destination, uint8_t bytes[VRRP_PACKET_BYTES_MAX]);

/*
 * Behaviour of other routers that our own adverts must match:
 * - a router that uses only the RFC 9568 checksum drops adverts with the RFC 5798 checksum;
 * - a keepalived without a link-local virtual address drops adverts that list one.
 */
struct vrrp_peer_quirks {
    /* Consecutive adverts received with the RFC 9568 checksum. */
    uint8_t consecutive_rfc9568_checksums;
    bool omits_link_local_address;
};

void vrrp_packet_update_peer_quirks(struct vrrp_peer_quirks *quirks,
                                    const struct vrrp_advert *advert);

/*
 * Returns the checksum form to send. With VRRP_CHECKSUM_AUTO that is the RFC 5798 form, unless
 * several consecutive adverts from peers used the RFC 9568 form.
 */
enum vrrp_checksum_mode vrrp_packet_choose_checksum(const struct vrrp_peer_quirks *quirks,
                                                    enum vrrp_checksum_mode configured_form);

#endif
