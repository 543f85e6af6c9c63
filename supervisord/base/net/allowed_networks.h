/* SPDX-License-Identifier: GPL-2.0-or-later */
/* net/allowed_networks - the networks whose clients may reach a registry. */
#ifndef SUPERVISORD_BASE_NET_ALLOWED_NETWORKS_H
#define SUPERVISORD_BASE_NET_ALLOWED_NETWORKS_H

#include "base/err.h"
#include "base/net/address.h"

#define ALLOWED_NETWORKS_MAX        64
#define ALLOWED_NETWORKS_TEXT_BYTES (ALLOWED_NETWORKS_MAX * ADDRESS_TEXT_BYTES)

struct allowed_networks {
    bool is_set; /* If false, all clients are admitted. An empty list admits only the nodes. */
    size_t count;
    struct address networks[ALLOWED_NETWORKS_MAX];
};

/* Fails for a network that would not match what its author expects, such as 10.0.0.5/8. */
int allowed_networks_check(const struct address *network, struct err *err);

/* Sets `is_set`, and appends `network` unless the list covers it already. */
int allowed_networks_add(struct allowed_networks *list, const struct address *network,
                         struct err *err);

/* Adds each network of "NETWORK[,NETWORK...]" to `list`. Empty text is an error. */
int allowed_networks_parse(const char *text, struct allowed_networks *list, struct err *err);

/* The inverse of allowed_networks_parse(). Returns `text`. */
const char *allowed_networks_format(const struct allowed_networks *list,
                                    char text[ALLOWED_NETWORKS_TEXT_BYTES]);

/* Returns true if one of the listed networks contains all of `network`. */
bool allowed_networks_covers(const struct allowed_networks *list, const struct address *network);

#endif
