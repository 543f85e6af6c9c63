/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * grown - what was decoded of a message that grows, encoded again: as far as both versions go the
 * same bytes, and zero where an older writer had ended.
 */
#ifndef TESTS_FUZZ_GROWN_H
#define TESTS_FUZZ_GROWN_H

#include <assert.h>
#include <string.h>

#include "base/ipc/wire.h"

static inline void grown_check(const uint8_t *again, int again_bytes, const uint8_t *bytes,
                               size_t length_bytes)
{
    assert(again_bytes >= WIRE_HEADER_BYTES && length_bytes >= WIRE_HEADER_BYTES);
    for (size_t at = WIRE_HEADER_BYTES; at < (size_t)again_bytes; at++)
        assert(again[at] == (at < length_bytes ? bytes[at] : 0));
}

#endif
