/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the bundle messages of other nodes. An accepted message must have valid digests and
 * re-encode to the same bytes.
 */
#include "supervisord/bundle/message.h"
#include "tests/fuzz/grown.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct bundle_version_message version;
    struct bundle_state_message state;
    uint8_t reencoded[BUNDLE_STATE_MESSAGE_BYTES_MAX];

    if (bundle_message_decode_state(bytes, size, &state) == 0) {
        assert(state.count <= BUNDLE_MESSAGE_REGISTRIES_MAX);
        const size_t state_bytes = WIRE_HEADER_BYTES + ((size_t)bytes[2] | (size_t)bytes[3] << 8);
        check_reencoded(reencoded, bundle_message_encode_state(&state, reencoded), bytes,
                        state_bytes);
        if (state_bytes < size)
            check_reencoded(reencoded, bundle_message_encode_config_trials(&state, reencoded),
                            bytes + state_bytes, size - state_bytes);
    }
    const int head_bytes = bundle_message_decode_version(bytes, size, &version);
    if (head_bytes >= 0) {
        assert((size_t)head_bytes <= size && digest_is_valid(version.version.digest));
        check_reencoded(reencoded, bundle_message_encode_version(&version, reencoded), bytes,
                        (size_t)head_bytes);
    }
    return 0;
}
