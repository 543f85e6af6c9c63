/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * edit_distance - the Levenshtein distance between two words, used to suggest the intended
 * spelling.
 *
 * Pure: no I/O, clock or global state. Source: V. I. Levenshtein, 1966.
 */
#ifndef SUPERVISORD_BASE_EDIT_DISTANCE_H
#define SUPERVISORD_BASE_EDIT_DISTANCE_H

#include <stddef.h>

#define EDIT_DISTANCE_WORD_BYTES_MAX 64

/*
 * Returns the minimum number of insertions, deletions and substitutions that turn `from` into `to`.
 * Only the first EDIT_DISTANCE_WORD_BYTES_MAX of each word count.
 */
size_t edit_distance_compute(const char *from, const char *to);

/*
 * Compares `best_match` (the best candidate so far, or NULL) with `candidate`, and returns the one
 * that is closer to `input`. Returns NULL if neither is within three edits of `input`.
 */
const char *edit_distance_pick_closer(const char *input, const char *best_match,
                                      const char *candidate);

#endif
