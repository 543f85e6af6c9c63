/* SPDX-License-Identifier: GPL-2.0-or-later */
/* match - compares one field of a connection's first packet with a value in a firewall rule. */
#ifndef SUPERVISORD_SETUP_ADOPT_NETFILTER_MATCH_H
#define SUPERVISORD_SETUP_ADOPT_NETFILTER_MATCH_H

#include "base/net/address.h"
#include "supervisord/tools/setup/adopt/netfilter/span.h"

#define SETUP_MATCH_NETWORKS_MAX 128

/* In this order, MIN is "and", and MAX is "or". */
enum setup_match { SETUP_MATCH_NO, SETUP_MATCH_MAYBE, SETUP_MATCH_YES };

enum setup_match_field {
    SETUP_FIELD_SOURCE,
    SETUP_FIELD_DESTINATION,
    SETUP_FIELD_ORIGINAL_DESTINATION,
    SETUP_FIELD_DESTINATION_TYPE,
    SETUP_FIELD_PORT,
    SETUP_FIELD_ORIGINAL_PORT,
    SETUP_FIELD_INPUT,
    SETUP_FIELD_OUTPUT,
    SETUP_FIELD_FAMILY,
    SETUP_FIELD_PROTOCOL,
    SETUP_FIELD_STATE,
    SETUP_FIELD_DIRECTION,
    SETUP_FIELD_ABSENT,     /* Of a header that the packet lacks. */
    SETUP_FIELD_IRRELEVANT, /* Such as a comment. */
};

struct setup_match_networks {
    size_t count;
    bool is_incomplete;
    struct address items[SETUP_MATCH_NETWORKS_MAX];
};

struct setup_match_endpoint {
    struct address address;
    uint16_t port;
    const char *interface; /* NULL if unknown. */
};

/* A TCP SYN from another machine. */
struct setup_match_packet {
    /* Stands for those of its addresses that are in no smaller network of `sources`. */
    struct address source;
    struct setup_match_networks
        *sources; /* Collects the networks that `source` is compared with. */
    struct setup_match_endpoint host;
    struct setup_match_endpoint container; /* The port is 0 unless DNAT forwards the packet. */
    bool is_translated;                    /* DNAT has already happened. */
};

/* Commas separate the alternatives in `values`. A value that is not understood may match. */
enum setup_match setup_match_compare(const struct setup_match_packet *packet,
                                     enum setup_match_field field, struct setup_span values);

bool setup_match_is_subnet(const struct address *subnet, const struct address *network);

#endif
