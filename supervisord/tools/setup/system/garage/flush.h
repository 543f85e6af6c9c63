/* SPDX-License-Identifier: GPL-2.0-or-later */
/* flush - measures how long a disk takes to flush. Garage does that hundreds of times for a small push. */
#ifndef SUPERVISORD_SETUP_SYSTEM_GARAGE_FLUSH_H
#define SUPERVISORD_SETUP_SYSTEM_GARAGE_FLUSH_H

#include <stdint.h>
#include <stdio.h>

/*
 * Returns the median time of a flush on the file system that has, or would have, the absolute
 * `directory`. Takes about a second at most, and leaves no file. Returns 0 or a negative errno.
 */
int setup_garage_flush_measure(const char *directory, int64_t *ret_median_ns);

/* Prints nothing if the disk is fast, or cannot be measured. */
void setup_garage_flush_warn_if_slow(const char *directory, FILE *out);

#endif
