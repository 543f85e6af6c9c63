/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Segments of clients that no node has a connection for: nothing is read beyond their end, and an answer
 * goes back to where they came from, is no longer than they were, and reads as it was written.
 */
#include <assert.h>

#include "vrrp/share/orphan.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct vrrp_orphans orphans = {0};
    struct segment segment, answer, back;
    uint8_t written[SEGMENT_BYTES];

    if (!segment_read(bytes, size, &segment) ||
        vrrp_orphan_build_reply(&orphans, &segment, &answer) == VRRP_ORPHAN_IGNORE)
        return 0;
    const size_t length = segment_write(&answer, written);
    const bool is_read = segment_read(written, length, &back);
    assert(is_read && length <= size && back.data_bytes == 0 && back.flags == answer.flags);
    assert(address_is_same(&back.to, &segment.from) && back.to_port == segment.from_port);
    assert(back.sequence == segment.acknowledged && back.acknowledged == answer.acknowledged);
    return 0;
}
