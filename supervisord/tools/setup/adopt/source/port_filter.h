/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * port_filter - finds out whether this machine's packet filters restrict who reaches a TCP port.
 *
 * It reads the rules that are in effect, so it covers ufw, firewalld and DOCKER-USER alike. regha's own
 * tables do not count, but the rules that setup adds to a firewall do.
 */
#ifndef SUPERVISORD_SETUP_ADOPT_SOURCE_PORT_FILTER_H
#define SUPERVISORD_SETUP_ADOPT_SOURCE_PORT_FILTER_H

#include <stdint.h>

struct setup_port_filter_query {
    const char *host;        /* The only address that has the port; "" or NULL for all. */
    uint16_t port;           /* On this machine. */
    uint16_t container_port; /* The port that `port` publishes; 0 if none or unknown. */
    const char *unit;        /* The listener's systemd unit; "" or NULL for none. */
};

struct setup_port_filter {
    bool is_restricted;  /* Some source may be refused. Otherwise the other members are empty. */
    bool is_in_doubt;    /* Sources outside `networks` may be admitted too. */
    char networks[1024]; /* Certainly admitted, as in "10.0.0.0/8,fd00::1". May be "". */
    char rules[2048];    /* The deciding rules, or why they are unreadable, as indented lines. */
};

/* Rules that cannot be read count as a restriction in doubt. */
void setup_port_filter_inspect(const struct setup_port_filter_query *query,
                               struct setup_port_filter *ret_filter);

#endif
