/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/challenge.h"

struct segment kernel_challenge_segment(const struct kernel_challenge_path *path)
{
    return (struct segment){
        .from = path->peer,
        .to = path->asked,
        .from_port = path->peer_port,
        .to_port = path->asked_port,
        .flags = SEGMENT_SYN | SEGMENT_ACK,
    };
}

size_t kernel_challenge_send(const struct raw *raw, const struct kernel_challenge_path paths[],
                             size_t count, int *ret_error)
{
    size_t sent = 0;

    *ret_error = 0;
    for (size_t at = 0; at < count; at++) {
        const struct segment segment = kernel_challenge_segment(&paths[at]);
        const int failed = raw_send(raw, &segment, &segment.to);

        if (failed < 0)
            *ret_error = -failed;
        else
            sent++;
    }
    return sent;
}
