/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * event_id - the journal's MESSAGE_ID of a kind of event.
 *
 * Pure. Each kind is logged by a sentence of its own, and what varies is in fields: so the sentence
 * names the kind, and its 128-bit FNV-1a hash is the number. etc/journal/regha.catalog explains the
 * ones an operator should act on; a test recomputes them.
 *
 * Programs select events by this number, so it outlives the sentence: one that is worded anew says
 * LOG_ID("the first wording") behind its text, and the number stays that of the first wording.
 */
#ifndef BASE_EVENT_ID_H
#define BASE_EVENT_ID_H

#define LOG_ID(original_wording) "\n" original_wording

#define EVENT_ID_BYTES 33 /* 32 hexadecimal digits and NUL */

/* The bytes of `sentence` that people read: all before its LOG_ID(). */
int event_id_text_bytes(const char *message);

const char *event_id_format(const char *message, char text[EVENT_ID_BYTES]);

#endif
