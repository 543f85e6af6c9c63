/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * net/raw_sockets - sends hand-built TCP segments from any source address. It receives nothing.
 * Source: raw(7).
 */
#ifndef SUPERVISORD_BASE_NET_RAW_SOCKETS_H
#define SUPERVISORD_BASE_NET_RAW_SOCKETS_H

#include "base/net/tcp_segment.h"

/* One raw socket per family; a negative errno if it could not be opened. */
struct raw_sockets {
    int ipv4_fd, ipv6_fd;
};

/* Opens the raw sockets, which needs CAP_NET_RAW. Sending on them later needs no capability. */
void raw_sockets_open(struct raw_sockets *raw_sockets);
void raw_sockets_close(struct raw_sockets *raw_sockets);

/*
 * Sends the TCP segment with `next_hop` as the routing destination, which may differ from the
 * destination in the IP header. Returns 0 or a negative errno.
 */
int raw_sockets_send(const struct raw_sockets *raw_sockets, const struct segment *segment,
                     const struct address *next_hop);

/* Reports to the sender of `segment` that it was not delivered. Returns 0 or a negative errno. */
int raw_sockets_send_unreachable(const struct raw_sockets *raw_sockets,
                                 const struct segment *segment);

#endif
