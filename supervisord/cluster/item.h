/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * item - the value of one item of a node's news, while it is read or written.
 *
 * Pure. Beyond its end a reader gets zeros, and a writer adds nothing. Numbers are little endian.
 */
#ifndef SUPERVISORD_CLUSTER_ITEM_H
#define SUPERVISORD_CLUSTER_ITEM_H

#include <stddef.h>

#include "base/address.h"

struct item {
    uint8_t *to;
    const uint8_t *from;
    size_t used_bytes, size_bytes;
};

void item_put(struct item *item, const void *bytes, size_t length_bytes);

void item_put_number(struct item *item, uint64_t number, size_t length_bytes);
uint32_t item_get_number(struct item *item, size_t length_bytes); /* of up to 4 bytes */
uint64_t item_get_long(struct item *item);                        /* of 8 */

/* Milliseconds: 49 days, and older is as old as that. -1: never, or it is not there at all. */
void item_put_age(struct item *item, int64_t age_ns);
int64_t item_get_age(struct item *item);

/* A text is the rest of the item, cut to the room there is. `text` is zero before. */
void item_put_text(struct item *item, const char *text);
void item_get_text(struct item *item, char *text, size_t size_bytes);

/* The family as a byte, which the reader takes first, then the address. Family 0: unknown, or cut. */
void item_put_address(struct item *item, const struct address *address);
struct address item_get_address(struct item *item, uint8_t family);

#endif
