/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * net/raw - sends hand-built TCP segments from any source address. It receives nothing. Source:
 * raw(7).
 */
#ifndef SUPERVISORD_BASE_NET_RAW_H
#define SUPERVISORD_BASE_NET_RAW_H

#include "base/net/segment.h"

/* One raw socket per family; a negative errno if it could not be opened. */
struct raw {
    int ipv4_fd, ipv6_fd;
};

/* Opens the raw sockets, which needs CAP_NET_RAW. Sending on them later needs no capability. */
void raw_open(struct raw *raw);
void raw_close(struct raw *raw);

/*
 * Sends the TCP segment with `next_hop` as the routing destination, which may differ from the
 * destination in the IP header. Returns 0 or a negative errno.
 */
int raw_send(const struct raw *raw, const struct segment *segment, const struct address *next_hop);

#endif
