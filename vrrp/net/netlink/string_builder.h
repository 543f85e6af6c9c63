/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * netlink/string_builder - a growable string for nft commands.
 */
#ifndef VRRP_NET_NETLINK_STRING_BUILDER_H
#define VRRP_NET_NETLINK_STRING_BUILDER_H

#include <stdio.h>

struct net_string_builder {
    FILE *file; /* The stream to write to. */
    char *bytes;
    size_t length;
};

/* Returns false if out of memory. */
bool net_string_builder_begin(struct net_string_builder *builder);

/* Returns the string, which the caller frees, or NULL if out of memory. */
char *net_string_builder_finish(struct net_string_builder *builder);

/*
 * Frees `tail` and returns the concatenation, which the caller frees. Returns NULL if out of memory
 * or if either argument is NULL.
 */
char *net_string_builder_prepend(const char *head, char *tail);

#endif
