/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * syntax/toml_edit - sets a key of a TOML document, and keeps all other bytes.
 *
 * Pure: no I/O, clock or global state. A key is "name" or "table.name", and a value is TOML text.
 */
#ifndef SUPERVISORD_SETTINGS_SYNTAX_TOML_EDIT_H
#define SUPERVISORD_SETTINGS_SYNTAX_TOML_EDIT_H

#include "base/err.h"
#include "base/strbuf.h"

/* A `value` of NULL matches any value, and a table. */
bool toml_edit_has(const struct strbuf *document, const char *key, const char *value);

/* Returns 0, or a negative errno and a message that omits the file's path and quotes no value. */
int toml_edit_set(struct strbuf *document, const char *key, const char *value, struct err *err);

#endif
