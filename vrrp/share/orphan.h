/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * orphan - the answer to a segment of a connection that no node has.
 *
 * Pure. A client that was receiving gets a FIN where it expects the next byte: containerd then asks for
 * the rest of its layer, whereas a reset fails its pull. A client that was sending gets a reset, the only
 * end after which podman pushes again. HTTP says how long an answer is, so no client takes a cut one for
 * whole. Source: RFC 9293 section 3.10.7.
 */
#ifndef VRRP_SHARE_ORPHAN_H
#define VRRP_SHARE_ORPHAN_H

#include "base/net/segment.h"

#define VRRP_ORPHANS 2048

/* The connections that were ended last; one that is displaced is only ended, and counted, once more. */
struct vrrp_orphans {
    struct vrrp_orphan {
        uint32_t hash;     /* of its addresses and ports */
        uint32_t sequence; /* of the end that it was sent */
        uint8_t
            unacked_fins; /* in a row that were not acknowledged, also of displaced connections */
    } all[VRRP_ORPHANS];
};

enum vrrp_orphan_verdict {
    VRRP_ORPHAN_IGNORE,
    VRRP_ORPHAN_FIRST, /* send the answer; it ends one more connection */
    VRRP_ORPHAN_AGAIN, /* send it; the connection was ended before, or by its client */
};

enum vrrp_orphan_verdict vrrp_orphan_build_reply(struct vrrp_orphans *orphans,
                                                 const struct segment *segment,
                                                 struct segment *ret_reply);

#endif
