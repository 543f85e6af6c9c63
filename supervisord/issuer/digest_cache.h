/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * digest_cache - a set of the most recently used digests, of a fixed size.
 *
 * Pure: no I/O, clock or global state. Each row has several entries, so that two digests in constant
 * use cannot evict each other. The digests must be keyed: clients can then neither select a row nor
 * learn anything from the duration of a comparison.
 */
#ifndef SUPERVISORD_ISSUER_DIGEST_CACHE_H
#define SUPERVISORD_ISSUER_DIGEST_CACHE_H

#include <stdint.h>

#define ISSUER_DIGEST_BYTES             32
#define ISSUER_DIGEST_CACHE_ROWS        256
#define ISSUER_DIGEST_CACHE_ROW_ENTRIES 16

struct issuer_digest {
    uint8_t bytes[ISSUER_DIGEST_BYTES];
};

/* Empty if it is all zero. A row begins with its most recently used entry. */
struct issuer_digest_cache {
    struct issuer_digest rows[ISSUER_DIGEST_CACHE_ROWS][ISSUER_DIGEST_CACHE_ROW_ENTRIES];
};

void issuer_digest_cache_add(struct issuer_digest_cache *cache, const struct issuer_digest *digest);

/* Returns whether the cache has the digest, which then counts as used. */
bool issuer_digest_cache_look_up(struct issuer_digest_cache *cache,
                                 const struct issuer_digest *digest);

#endif
