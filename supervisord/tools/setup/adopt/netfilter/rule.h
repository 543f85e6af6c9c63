/* SPDX-License-Identifier: GPL-2.0-or-later */
/* rule - applies one rule of iptables or nftables to a packet. An unknown condition may match. */
#ifndef SUPERVISORD_SETUP_ADOPT_NETFILTER_RULE_H
#define SUPERVISORD_SETUP_ADOPT_NETFILTER_RULE_H

#include "supervisord/tools/setup/adopt/netfilter/match.h"

enum setup_rule_action {
    SETUP_RULE_CONTINUE,
    SETUP_RULE_ACCEPT,
    SETUP_RULE_REFUSE,
    SETUP_RULE_RETURN,
    SETUP_RULE_JUMP,
    SETUP_RULE_GOTO,
    SETUP_RULE_DNAT,
    SETUP_RULE_UNKNOWN,
};

struct setup_rule {
    enum setup_match source_match, other_match;
    bool has_source;
    enum setup_rule_action action;
    struct setup_span target; /* A chain, or the "ADDRESS:PORT" of DNAT. */
};

/* `line` is what follows "-A CHAIN". */
struct setup_rule setup_rule_apply_iptables(struct setup_span line,
                                            const struct setup_match_packet *packet);

/* `table` has the named sets and maps. */
struct setup_rule setup_rule_apply_nftables(struct setup_span line, struct setup_span table,
                                            const struct setup_match_packet *packet);

#endif
