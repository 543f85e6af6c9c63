/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * walk - follows a connection's first packet through the listed rules, as the kernel would.
 *
 * If a rule only may match, the walk takes both ways, so its result is a set of outcomes.
 */
#ifndef SUPERVISORD_SETUP_ADOPT_NETFILTER_WALK_H
#define SUPERVISORD_SETUP_ADOPT_NETFILTER_WALK_H

#include "base/strbuf.h"
#include "supervisord/tools/setup/adopt/netfilter/match.h"

#define SETUP_WALK_ADMITTED 1u
#define SETUP_WALK_REFUSED  2u

struct setup_walk {
    /* The listings for the packet's address family. "" has no rules. */
    const char *iptables, *legacy_iptables; /* From iptables-save. */
    const char *nftables;                   /* From `nft --stateless list ruleset`. */
    const char *units; /* From `systemctl show`: IPAddressAllow and IPAddressDeny. */

    /* Finds the interface that leads to a container; NULL if unknown. */
    const char *(*find_bridge)(const void *context, const struct address *container);
    const void *context;
    uint16_t container_port; /* DNAT to another port is followed only to a known bridge. */

    size_t budget_bytes;  /* Left to read. Once it is spent, every outcome is possible. */
    struct strbuf *rules; /* Receives an indented line for each deciding rule. */
};

/* Returns the possible outcomes. The walk itself completes `packet.container`. */
unsigned setup_walk_run(struct setup_walk *walk, struct setup_match_packet packet);

#endif
