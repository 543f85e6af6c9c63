/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * text - a text that grows, for the commands of nft.
 */
#ifndef VRRP_KERNEL_NETLINK_TEXT_H
#define VRRP_KERNEL_NETLINK_TEXT_H

#include <stdbool.h>
#include <stdio.h>

struct kernel_text {
    FILE *file; /* to be written to */
    char *bytes;
    size_t length;
};

/* false: no memory. */
bool kernel_text_begin(struct kernel_text *text);

/* The text; the caller frees it. NULL: no memory. */
char *kernel_text_end(struct kernel_text *text);

/* Both in one; the caller frees it. NULL: no memory, or one of them is NULL. */
char *kernel_text_join(const char *first, const char *second);

#endif
