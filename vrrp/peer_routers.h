/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * peer_routers - the virtual routers of a node, as its peer frames list them.
 *
 * An Active whose link is down cannot send an advert there. Its peer frames may take another way,
 * and say the same as that advert would: priority 0. One leaves at the end of the pass in which the
 * link went down. Then a Backup waits for its Skew_Time only, and not for the Active_Down_Interval.
 *
 * This works for the first VRRP_PEER_ROUTERS virtual routers of a node, and only for a VRID that is
 * on one interface of the node.
 */
#ifndef VRRP_PEER_ROUTERS_H
#define VRRP_PEER_ROUTERS_H

#include "vrrp/peer_frame.h"
#include "vrrp/routers.h"

void vrrp_peer_routers_put(const struct vrrp_routers *routers, struct vrrp_peer_frame *frame);

/* Whether the sender of `frame` is Active of `router`, on any interface. */
bool vrrp_peer_routers_is_active(const struct vrrp_peer_frame *frame,
                                 const struct vrrp_peer_router *router);

/*
 * If the entry `which` of `frame` is a resignation: its entry in `before`, the sender's last frame,
 * where it was Active; else NULL. Where a VRID is listed twice it is on two interfaces, which
 * frames do not name: nothing follows from that.
 */
const struct vrrp_peer_router *vrrp_peer_routers_resigned(const struct vrrp_peer_frame *before,
                                                          const struct vrrp_peer_frame *frame,
                                                          size_t which);

/* A node has resigned from `former`. If it is the Active that our router follows, the router is
 * told. */
void vrrp_peer_routers_resign(const struct vrrp_routers *routers,
                              const struct vrrp_peer_router *former, struct monotime now);

/* The last advert of any router that this node has taken over from; 0: there is none. */
struct monotime vrrp_peer_routers_followed(const struct vrrp_routers *routers);

/* `frame` shows that our clock stood still: tell the routers of which its sender is Active. */
void vrrp_peer_routers_replace(const struct vrrp_routers *routers,
                               const struct vrrp_peer_frame *frame, struct monotime now);

/* Log and report that our clock has lost so much against that of `node`. */
void vrrp_peer_routers_note_standstill(struct vrrp_routers *routers, const char *node,
                                       int64_t lost_ns, struct monotime now);

#endif
