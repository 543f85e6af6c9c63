/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/issuer/digest_cache.h"

#include <string.h>

static struct issuer_digest *get_row(struct issuer_digest_cache *cache,
                                     const struct issuer_digest *digest)
{
    return cache->rows[digest->bytes[0] % ISSUER_DIGEST_CACHE_ROWS];
}

static void put_first(struct issuer_digest *row, size_t replaced_index,
                      const struct issuer_digest *digest)
{
    memmove(row + 1, row, replaced_index * sizeof(*row));
    row[0] = *digest;
}

bool issuer_digest_cache_look_up(struct issuer_digest_cache *cache,
                                 const struct issuer_digest *digest)
{
    struct issuer_digest *row = get_row(cache, digest);

    for (size_t i = 0; i < ISSUER_DIGEST_CACHE_ROW_ENTRIES; i++) {
        if (memcmp(&row[i], digest, sizeof(*digest)) == 0) {
            put_first(row, i, digest);
            return true;
        }
    }
    return false;
}

void issuer_digest_cache_add(struct issuer_digest_cache *cache, const struct issuer_digest *digest)
{
    if (!issuer_digest_cache_look_up(cache, digest))
        put_first(get_row(cache, digest), ISSUER_DIGEST_CACHE_ROW_ENTRIES - 1, digest);
}
