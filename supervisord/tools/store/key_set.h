/* SPDX-License-Identifier: GPL-2.0-or-later */
/* key_set - a set of object keys. It holds only a keyed hash of 128 bits of each, to save memory. */
#ifndef SUPERVISORD_STORE_KEY_SET_H
#define SUPERVISORD_STORE_KEY_SET_H

#include <stddef.h>
#include <stdint.h>

/* All zero is an empty set. */
struct store_key_set {
    void *tree;
    uint8_t hash_key[16];
};

/* Returns 0, -EEXIST if the set already has the key, or -ENOMEM. */
int store_key_set_add(struct store_key_set *set, const char *key, size_t length);

bool store_key_set_has(const struct store_key_set *set, const char *key);

void store_key_set_fini(struct store_key_set *set);

#endif
