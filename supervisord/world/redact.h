/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * redact - removes possible secrets from text before it is shown.
 *
 * Secrets are recognized by their name and position, because the values themselves are not
 * recognizable. When in doubt, a value is hidden.
 */
#ifndef SUPERVISORD_REDACT_H
#define SUPERVISORD_REDACT_H

#include <stddef.h>
#include <stdio.h>

#define REDACT_REPLACEMENT_TEXT "(not shown)"

/* Whether a value with this name may be a secret. */
bool redact_is_secret_name(const char *name, size_t length_bytes);

/*
 * Writes `text`, hiding the values of secret names ("SECRET=x", "password: x", "--password x"), the
 * user part of URLs, and the arguments of probe programs. A hidden value extends to the next
 * unescaped quotation mark or the end of the line.
 */
void redact_write(const char *text, FILE *out);

/* Returns what redact_write() would write, or NULL if out of memory. The caller frees it. */
char *redact_copy(const char *text);

#endif
