/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * format/display - formats durations and timestamps for human readers and sanitizes untrusted text.
 *
 * Text from a peer or a probe may contain any byte and must pass through display_sanitize_text()
 * before it reaches a terminal.
 */
#ifndef SUPERVISORD_CONSOLE_FORMAT_DISPLAY_H
#define SUPERVISORD_CONSOLE_FORMAT_DISPLAY_H

#include <stdint.h>

#define DISPLAY_DURATION_TEXT_BYTES 32
#define DISPLAY_TIME_TEXT_BYTES     40

/*
 * Formats like "850 us", "34 ms", "3.2 s", "3 m 12 s", "5 h 3 m" or "12 d 4 h". A negative duration
 * is "0 s".
 */
const char *display_format_duration(int64_t duration_ns, char text[DISPLAY_DURATION_TEXT_BYTES]);

/* Formats a count as "once" or "2 times". */
const char *display_format_occurrence_count(uint64_t count, char text[DISPLAY_DURATION_TEXT_BYTES]);

/* Formats like "2026-11-22 15:20:01.123", in local time. */
const char *display_format_local_time(int64_t wall_ns, char text[DISPLAY_TIME_TEXT_BYTES]);

/* Formats like "2026-11-22T14:20:01.123Z" (RFC 3339). */
const char *display_format_utc_time(int64_t wall_ns, char text[DISPLAY_TIME_TEXT_BYTES]);

/* Replaces control characters and invalid UTF-8 with '?' in place. Returns `text`. */
char *display_sanitize_text(char *text);

#endif
