/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * journald_field - converts the name=value pairs of a log line to journal fields.
 *
 * Pure: no I/O, clock or global state. Names follow systemd.journal-fields(7). Values keep the
 * escapes of log_quote(), so that none contains a line break.
 */
#ifndef SUPERVISORD_BASE_JOURNALD_FIELD_H
#define SUPERVISORD_BASE_JOURNALD_FIELD_H

#define JOURNALD_FIELD_BYTES 512

/*
 * Consumes the next pair from `*pairs` and writes it as "REGHA_NAME=value\n", truncated if
 * necessary. Returns false, with `text` unchanged, if no pair follows.
 */
bool journald_field_convert_next_pair(const char **pairs, char text[JOURNALD_FIELD_BYTES]);

#endif
