/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * raw - sends TCP segments of no socket, under any source address. Receives nothing. Source: raw(7).
 */
#ifndef SUPERVISORD_BASE_NET_RAW_H
#define SUPERVISORD_BASE_NET_RAW_H

#include "base/net/segment.h"

/* Negative errnos if they could not be opened. */
struct raw {
    int ipv4_fd, ipv6_fd;
};

/* Needs CAP_NET_RAW, and sending does not. */
void raw_open(struct raw *raw);
void raw_close(struct raw *raw);

/* It is routed as if it were for `via`, which may be its destination. Returns 0 or a negative errno. */
int raw_send(const struct raw *raw, const struct segment *segment, const struct address *via);

#endif
