/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * netlink/string_builder - a growable string for nft commands.
 */
#ifndef VRRP_KERNEL_NETLINK_STRING_BUILDER_H
#define VRRP_KERNEL_NETLINK_STRING_BUILDER_H

#include <stdbool.h>
#include <stdio.h>

struct kernel_string_builder {
    FILE *file; /* The stream to write to. */
    char *bytes;
    size_t length;
};

/* Returns false if out of memory. */
bool kernel_string_builder_begin(struct kernel_string_builder *builder);

/* Returns the string, which the caller frees, or NULL if out of memory. */
char *kernel_string_builder_finish(struct kernel_string_builder *builder);

/*
 * Returns the concatenation, which the caller frees, or NULL if out of memory or if either argument
 * is NULL.
 */
char *kernel_string_builder_concat(const char *first, const char *second);

#endif
