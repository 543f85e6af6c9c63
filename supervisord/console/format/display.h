/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * words - spans, instants and foreign text as people read them.
 *
 * Text from a peer or a probe may hold any byte; it reaches a terminal only after
 * words_clean().
 */
#ifndef SUPERVISORD_CONSOLE_FORMAT_DISPLAY_H
#define SUPERVISORD_CONSOLE_FORMAT_DISPLAY_H

#include <stdint.h>

#define DISPLAY_DURATION_BYTES 32
#define DISPLAY_TIME_BYTES     40

/* "850 us", "34 ms", "3.2 s", "3 m 12 s", "5 h 3 m", "12 d 4 h"; less than nothing is "0 s". */
const char *display_duration(int64_t duration_ns, char text[DISPLAY_DURATION_BYTES]);

/* "once", "2 times". */
const char *display_times(uint64_t count, char text[DISPLAY_DURATION_BYTES]);

/* "2026-11-22 15:20:01.123" in local time. */
const char *display_time(int64_t wall_ns, char text[DISPLAY_TIME_BYTES]);

/* "2026-11-22T14:20:01.123Z": RFC 3339, for programs. */
const char *display_time_utc(int64_t wall_ns, char text[DISPLAY_TIME_BYTES]);

/* Every control character and every byte that is no UTF-8 becomes '?'. Returns `text`. */
char *display_sanitize(char *text);

#endif
