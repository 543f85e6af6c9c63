/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fnv - the FNV-1a hash, for hash tables and fingerprints. It is not cryptographic.
 *
 * Nodes compare some of these hashes, so the results must never change.
 */
#ifndef BASE_FNV_H
#define BASE_FNV_H

#include <stddef.h>
#include <stdint.h>

#define FNV32_INIT UINT32_C(2166136261)
#define FNV64_INIT UINT64_C(14695981039346656037)

/* Adds `bytes` to a running hash and returns the new hash. Start with `hash` = FNV32_INIT. */
static inline uint32_t fnv32_add(uint32_t hash, const void *bytes, size_t length)
{
    for (size_t i = 0; i < length; i++)
        hash = (hash ^ ((const uint8_t *)bytes)[i]) * UINT32_C(16777619);
    return hash;
}

/* Mixes `value` into `hash` with one FNV-1a step. `value` may be wider than a byte. */
static inline uint64_t fnv64_add_value(uint64_t hash, uint64_t value)
{
    return (hash ^ value) * UINT64_C(1099511628211);
}

static inline uint64_t fnv64_add(uint64_t hash, const void *bytes, size_t length)
{
    for (size_t i = 0; i < length; i++)
        hash = fnv64_add_value(hash, ((const uint8_t *)bytes)[i]);
    return hash;
}

#endif
