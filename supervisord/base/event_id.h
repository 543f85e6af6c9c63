/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * event_id - computes the journal's MESSAGE_ID from a log message.
 *
 * Pure: no I/O, clock or global state. Each kind of event has its own fixed message, and all
 * variable data goes into fields. The ID is the 128-bit FNV-1a hash of the message.
 * etc/journal/regha.catalog explains the events that an operator should act on, and a test
 * recomputes their IDs.
 *
 * Programs select events by the IDs that the catalog or the manual shows. If such a message is
 * reworded, LOG_ID("the original wording") follows it, and keeps the ID of that wording.
 */
#ifndef BASE_EVENT_ID_H
#define BASE_EVENT_ID_H

#define LOG_ID(original_wording) "\n" original_wording

#define EVENT_ID_BYTES 33 /* Size of a MESSAGE_ID as text: 32 hexadecimal digits and a NUL. */

/*
 * Returns the length of the text of `message` that is shown in the log. The optional LOG_ID()
 * suffix, which only determines the MESSAGE_ID, is not counted.
 */
int event_id_visible_message_length(const char *message);

const char *event_id_format(const char *message, char text[EVENT_ID_BYTES]);

#endif
