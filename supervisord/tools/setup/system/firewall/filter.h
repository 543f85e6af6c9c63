/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * filter - finds out what the existing rules of ufw or firewalld mean for one port.
 *
 * A rule that is not fully understood never admits anything, and may concern the port.
 */
#ifndef SUPERVISORD_SETUP_SYSTEM_FIREWALL_FILTER_H
#define SUPERVISORD_SETUP_SYSTEM_FIREWALL_FILTER_H

#include "supervisord/settings/model/model.h"
#include "supervisord/tools/setup/system/firewall/zone.h"

#define SETUP_FILTER_TEXT_BYTES  256
#define SETUP_FILTER_SOURCES_MAX 32

struct setup_filter_query {
    const struct settings *settings;
    const struct address *node; /* The source; NULL for all clients. */
    uint16_t port, last_port;
    const char *protocol; /* "" for both TCP and UDP. */
    /* Gets the ports of an application or a service, as in "80,443/tcp|53"; false if unknown. */
    bool (*read_profile)(const char *name, char ret_ports[SETUP_FILTER_TEXT_BYTES]);
    /* The commands of regha's rules, one per line, or NULL. Those for nodes restrict no client. */
    const char *own_rules;
    bool is_behind_proxy; /* Nor do any rules that only reserve the port for the nodes. */
};

struct setup_filter_result {
    bool is_open;        /* For a node, only a rule with a source counts. */
    bool is_partly_open; /* A rule for this port admits some of the traffic. */
    bool is_denied;      /* A rule for this port, or for this node, refuses some of it. */
    bool is_blocked;     /* Only for a node: a rule refuses all of it, so no later one counts. */
    bool is_doubtful;    /* A rule for all ports, or for unknown ones, may apply. */
    /* Only for clients: the networks that a rule for this port admits without any exception. */
    struct address sources[SETUP_FILTER_SOURCES_MAX];
    size_t source_count;
    bool admits_others; /* A rule for this port admits clients that `sources` lacks. */
};

/* `rules` is the output of `ufw show added`. */
struct setup_filter_result setup_filter_evaluate_ufw(const char *rules,
                                                     const struct setup_filter_query *query);
struct setup_filter_result setup_filter_evaluate_zone(const struct setup_zone *zone,
                                                      const struct setup_filter_query *query);

/* Whether one of the zone's rich rules contains `text`. */
bool setup_filter_has_rich_rule(const struct setup_zone *zone, const char *text);

#endif
