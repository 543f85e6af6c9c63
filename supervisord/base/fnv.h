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

/* Continues `hash`, which is FNV32_INIT at first. */
static inline uint32_t fnv32_add(uint32_t hash, const void *bytes, size_t length)
{
    for (size_t i = 0; i < length; i++)
        hash = (hash ^ ((const uint8_t *)bytes)[i]) * UINT32_C(16777619);
    return hash;
}

/* One round, with a byte or a wider value. */
static inline uint64_t fnv64_round(uint64_t hash, uint64_t value)
{
    return (hash ^ value) * UINT64_C(1099511628211);
}

static inline uint64_t fnv64_add(uint64_t hash, const void *bytes, size_t length)
{
    for (size_t i = 0; i < length; i++)
        hash = fnv64_round(hash, ((const uint8_t *)bytes)[i]);
    return hash;
}

#endif
