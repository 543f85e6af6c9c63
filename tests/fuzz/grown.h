/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * grown - checks the re-encoding of an extensible (WIRE_END_OF_EXTENSIBLE_FIELDS) message.
 *
 * The bytes that both versions have must be equal, and the fields that an older sender omitted must
 * be zero.
 */
#ifndef TESTS_FUZZ_GROWN_H
#define TESTS_FUZZ_GROWN_H

#include <assert.h>
#include <string.h>

#include "base/ipc/wire.h"

static inline void check_reencoded(const uint8_t *reencoded, int reencoded_bytes,
                                   const uint8_t *bytes, size_t length_bytes)
{
    assert(reencoded_bytes >= WIRE_HEADER_BYTES && length_bytes >= WIRE_HEADER_BYTES);
    for (size_t i = WIRE_HEADER_BYTES; i < (size_t)reencoded_bytes; i++)
        assert(reencoded[i] == (i < length_bytes ? bytes[i] : 0));
}

#endif
