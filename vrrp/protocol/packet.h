/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * packet - the VRRP ADVERTISEMENT on the wire: version 2 over IPv4, version 3 over IPv4 and IPv6.
 *
 * Pure. Decoding trusts nothing: each check has a reason of enum vrrp_drop, which is also its
 * label in regha_vrrp_packets_discarded_total. The order is cheap ones first, addresses last.
 * Both forms of the checksum of version 3 over IPv4 are accepted. A packet satisfies both if its pseudo-header
 * adds up to nothing, as for one source address in 65,535: such a peer is answered in RFC 5798's form.
 *
 * Source: RFC 9568 sections 5.2 (format) and 7.1 (receive checks), errata 8298 to 8301; RFC 5798
 * section 5.2.8 (checksum with a pseudo-header, as most routers send it over IPv4); RFC 3768
 * sections 5.3 and 7.1, RFC 2338 section 5.3.6 (version 2, its password).
 */
#ifndef VRRP_PROTOCOL_PACKET_H
#define VRRP_PROTOCOL_PACKET_H

#include "vrrp/message.h"

#define VRRP_PACKET_PROTOCOL 112
#define VRRP_PACKET_TTL      255
/* The greatest one we send: a header and all addresses. */
#define VRRP_PACKET_BYTES (8 + VRRP_PARAMS_ADDRESSES * ADDRESS_IPV6_BYTES)

/* A packet without its IP header, and the parts of that header which the receive checks need. */
struct vrrp_datagram {
    struct address source; /* of the same family as the destination */
    struct address destination;
    uint8_t ttl; /* the hop limit of IPv6 */
    const uint8_t *bytes;
    size_t length_bytes;
    struct monotime received; /* by the kernel */
};

/*
 * An ADVERTISEMENT: one that passed every check of a virtual router, or one to be sent for it. To
 * send one, `priority`, `checksum` and `lacks_link_local` are enough.
 */
struct vrrp_advert {
    struct address sender;
    uint8_t priority;            /* 0: the sender gives up the Active role */
    int64_t advert_interval_ns;  /* Max Advertise Interval field, converted */
    bool sender_is_greater;      /* its address is above ours: RFC 9568 section 6.4.3 */
    struct monotime received_at; /* when it arrived */
    bool sender_is_listed;       /* a node or a foreign router: its interval is believed */
    enum vrrp_checksum checksum; /* the form it uses; RFC 5798's where there is no choice */
    bool interval_differs;       /* from ours: worth a line in the log, no reason to drop */
    bool addresses_differ;
    bool lacks_link_local; /* its addresses are ours without the first, link-local one */
};

/* 224.0.0.18 or ff02::12, RFC 9568 sections 5.1.1.2 and 5.1.2.2. */
struct address vrrp_packet_multicast_group(uint8_t family);

/* Take `bytes`, as a raw IPv4 socket gives them, out of the IPv4 header. */
enum vrrp_drop vrrp_packet_strip_ipv4_header(const uint8_t *bytes, size_t length_bytes,
                                             struct vrrp_datagram *ret_datagram);

/*
 * The checks that need no configuration; then the VRID: it and the family say whose the packet is.
 */
enum vrrp_drop vrrp_packet_peek(const struct vrrp_datagram *datagram, uint8_t *ret_vrid);

/*
 * All other checks, on behalf of the virtual router of that VRID; call vrrp_packet_peek() before.
 * Where neither peers nor foreign routers are known, a multicast advert is accepted from any
 * source. Returns VRRP_ACCEPTED, or why to drop it; `ret_advert` is then untouched.
 */
enum vrrp_drop vrrp_packet_decode(const struct vrrp_datagram *datagram,
                                  const struct vrrp_params *params, struct vrrp_advert *ret_advert);

/* Returns the length; `bytes` holds VRRP_PACKET_BYTES. The source is that of `params`. */
size_t vrrp_packet_encode(const struct vrrp_params *params, const struct vrrp_advert *advert,
                          const struct address *destination, uint8_t bytes[VRRP_PACKET_BYTES]);

/*
 * Deviations of the peers that our own adverts have to follow. One that only uses RFC 9568's
 * checksum drops adverts with RFC 5798's, and a keepalived without a link-local address drops those
 * with one.
 */
struct vrrp_peer_quirks {
    uint8_t rfc9568_streak; /* adverts with that checksum */
    bool lacks_link_local;
};

void vrrp_packet_update_quirks(struct vrrp_peer_quirks *quirks, const struct vrrp_advert *advert);

/* The checksum to send: the configured one; for VRRP_CHECKSUM_AUTO RFC 5798's, until peers have
 * used nothing but the other one for a while. */
enum vrrp_checksum vrrp_packet_choose_checksum(const struct vrrp_peer_quirks *quirks,
                                               enum vrrp_checksum configured);

#endif
