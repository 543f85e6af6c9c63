/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/lb/test_loss.h"

#define HISTORY_BITS 64
/* Random loss of 30 % causes 13 separate runs of lost tests on average, and 5 % causes 3. */
#define LOSS_RUNS_MIN 8

static unsigned count_bits(uint64_t bits)
{
    unsigned count = 0;

    for (; bits != 0; bits &= bits - 1)
        count++;
    return count;
}

uint8_t vrrp_test_loss_percent(const uint64_t *histories, size_t peer_count)
{
    size_t lossy_peer_count = 0, lost_count = 0;

    for (size_t i = 0; i < peer_count; i++) {
        if (count_bits(histories[i] & ~(histories[i] << 1)) < LOSS_RUNS_MIN)
            continue;
        lossy_peer_count++;
        lost_count += count_bits(histories[i]);
    }
    if (lossy_peer_count == 0 || 4 * lossy_peer_count < 3 * peer_count)
        return 0;
    return (uint8_t)(100 * lost_count / (HISTORY_BITS * lossy_peer_count));
}
