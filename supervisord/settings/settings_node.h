/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * settings_node - a node as the configuration has it, and where its addresses are, seen from here.
 */
#ifndef SUPERVISORD_SETTINGS_NODE_H
#define SUPERVISORD_SETTINGS_NODE_H

#include <net/if.h>
#include <stddef.h>

#include "base/address.h"

#define SETTINGS_NAME_BYTES     32
#define SETTINGS_NODE_ADDRESSES 8

/* An address of a node, as this host sees it. */
struct settings_home {
    struct address address;
    char interface[IFNAMSIZ]; /* which has it here; "": it is another node's, or not there yet */
    char network[IFNAMSIZ];   /* whose network it is in; "": none of ours */
};

struct settings_node {
    char name[SETTINGS_NAME_BYTES];
    struct address address;
    size_t address_count;
    struct address addresses[SETTINGS_NODE_ADDRESSES]; /* its own in other networks */
    struct address link_local; /* where its adverts over IPv6 come from; family 0: not known */
    int priority;              /* in force: as written, or by position */
    char interface[IFNAMSIZ];  /* "": the one whose prefix holds the virtual address */
    bool witness;
    int weight; /* at shared ports */
    size_t home_count;
    struct settings_home homes[SETTINGS_NODE_ADDRESSES + 2]; /* of all these, link_local first */
};

/* The priority of a node for one virtual router, instead of its own. */
struct settings_priority {
    char node[SETTINGS_NAME_BYTES];
    int priority;
};

#endif
