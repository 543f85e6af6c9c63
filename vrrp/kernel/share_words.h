/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * share_words - lets the rules of a shared port be written once, for both families.
 */
#ifndef VRRP_KERNEL_SHARE_WORDS_H
#define VRRP_KERNEL_SHARE_WORDS_H

#include <stdio.h>

#include "vrrp/kernel/message.h"

/* A goal, and where it is on this host. */
struct kernel_share_place {
    struct kernel_share_goal goal;
    uint32_t index; /* of the interface */
    uint8_t mac[KERNEL_MAC_BYTES];
    struct address own; /* this node's there; family 0: none, and so no rules */
};

/*
 * As fprintf(), and each $word is replaced: $id, $port, $virtual (the addresses as a set), $link, $mac and
 * $own by those of the place, all others by a table.
 */
__attribute__((format(printf, 3, 4))) void
kernel_share_words_put(FILE *file, const struct kernel_share_place *place, const char *format, ...);

#endif
