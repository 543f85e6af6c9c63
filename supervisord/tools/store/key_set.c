/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/store/key_set.h"

#include <errno.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#define HASH_BYTES crypto_shorthash_siphashx24_BYTES

static_assert(sizeof((struct store_key_set){}.hash_key) == crypto_shorthash_siphashx24_KEYBYTES);

static int compare_hashes(const void *a, const void *b)
{
    return memcmp(a, b, HASH_BYTES);
}

int store_key_set_add(struct store_key_set *set, const char *key, size_t length)
{
    uint8_t *hash = malloc(HASH_BYTES);

    if (!hash)
        return -ENOMEM;
    if (!set->tree)
        randombytes_buf(set->hash_key, sizeof(set->hash_key));
    crypto_shorthash_siphashx24(hash, (const uint8_t *)key, length, set->hash_key);
    uint8_t *const *node = tsearch(hash, &set->tree, compare_hashes);
    if (node && *node == hash)
        return 0;
    free(hash);
    return node ? -EEXIST : -ENOMEM;
}

bool store_key_set_has(const struct store_key_set *set, const char *key)
{
    uint8_t hash[HASH_BYTES];

    crypto_shorthash_siphashx24(hash, (const uint8_t *)key, strlen(key), set->hash_key);
    return tfind(hash, &set->tree, compare_hashes) != NULL;
}

void store_key_set_fini(struct store_key_set *set)
{
    tdestroy(set->tree, free);
    set->tree = NULL;
}
