/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/lb/test_loss.h"

#define HISTORY_BITS 64

static unsigned count_loss_runs(uint64_t history)
{
    unsigned count = 0;

    for (uint64_t run_starts = history & ~(history << 1); run_starts != 0;
         run_starts &= run_starts - 1)
        count++;
    return count;
}

uint8_t vrrp_test_loss_percent(const uint64_t *histories, size_t peer_count)
{
    size_t peers_by_run_count[HISTORY_BITS / 2 + 1] = {0}, better_peer_count = 0;
    unsigned run_count = 0;

    for (size_t i = 0; i < peer_count; i++)
        peers_by_run_count[count_loss_runs(histories[i])]++;
    while (4 * (better_peer_count + peers_by_run_count[run_count]) < peer_count)
        better_peer_count += peers_by_run_count[run_count++];
    return (uint8_t)(100 * run_count / HISTORY_BITS);
}
