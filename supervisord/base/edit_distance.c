/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/edit_distance.h"

#include <string.h>

#include "base/macro.h"

/*
 * costs[j] is the distance between the first i characters of `from` and the first j of `to`; one
 * row is reused for every i.
 */
size_t edit_distance_compute(const char *from, const char *to)
{
    const size_t from_bytes = MIN(strlen(from), EDIT_DISTANCE_WORD_BYTES_MAX);
    const size_t to_bytes = MIN(strlen(to), EDIT_DISTANCE_WORD_BYTES_MAX);
    size_t costs[EDIT_DISTANCE_WORD_BYTES_MAX + 1];

    for (size_t j = 0; j <= to_bytes; j++)
        costs[j] = j;
    for (size_t i = 1; i <= from_bytes; i++) {
        size_t diagonal_cost = costs[0];
        costs[0] = i;
        for (size_t j = 1; j <= to_bytes; j++) {
            const size_t substitution_cost = diagonal_cost + (from[i - 1] != to[j - 1]);
            diagonal_cost = costs[j];
            costs[j] = MIN(substitution_cost, 1 + MIN(costs[j - 1], costs[j]));
        }
    }
    return costs[to_bytes];
}

const char *edit_distance_pick_closer(const char *input, const char *best_match,
                                      const char *candidate)
{
    const size_t distance_to_beat = best_match ? edit_distance_compute(input, best_match) : 4;

    return edit_distance_compute(input, candidate) < distance_to_beat ? candidate : best_match;
}
