/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What another node says of bundles: what is taken has digests where it should, and is said again
 * in the same bytes.
 */
#include "supervisord/bundle/message.h"
#include "tests/fuzz/grown.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct bundle_message_version version;
    struct bundle_message_state state;
    uint8_t again[BUNDLE_MESSAGE_STATE_BYTES];

    if (bundle_message_decode_state(bytes, size, &state) == 0) {
        assert(state.count <= BUNDLE_MESSAGE_REGISTRIES);
        const size_t first = WIRE_HEADER_BYTES + ((size_t)bytes[2] | (size_t)bytes[3] << 8);
        grown_check(again, bundle_message_encode_state(&state, again), bytes, first);
        if (first < size)
            grown_check(again, bundle_message_encode_trials(&state, again), bytes + first,
                        size - first);
    }
    const int head_bytes = bundle_message_decode_version(bytes, size, &version);
    if (head_bytes >= 0) {
        assert((size_t)head_bytes <= size && digest_is_valid(version.version.digest));
        grown_check(again, bundle_message_encode_version(&version, again), bytes,
                    (size_t)head_bytes);
    }
    return 0;
}
