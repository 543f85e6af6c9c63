/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * syntax/edit - changes one setting of regha.conf, and keeps all other settings, the comments and
 * the layout.
 *
 * `*text` is a string from malloc(), which a successful edit replaces. `path` selects a list element
 * by position or by a string member: "registries[0].mode", "nodes[name=n2].address". A `value` is
 * written in the file's syntax: "51", "true", "{ name = \"n4\"; address = \"10.0.0.14\"; }". The
 * result is parsed again and compared with the original. Included files are never edited.
 *
 * The functions return 1 if the text changed, 0 if it already was as requested, or a negative errno
 * with `*text` unchanged. They check the syntax only; settings_validate_text() checks the meaning.
 */
#ifndef SUPERVISORD_SETTINGS_SYNTAX_EDIT_H
#define SUPERVISORD_SETTINGS_SYNTAX_EDIT_H

#include "base/err.h"

/* Replaces or adds a setting. Missing groups are created; a missing list element is -ENOENT. */
int settings_edit_set(char **text, const char *path, const char *value, struct err *err);

/* Like settings_edit_set(), but quotes and escapes `string`. */
int settings_edit_set_string(char **text, const char *path, const char *string, struct err *err);

/* Adds an element at the end of the list `path`. A missing list is created. */
int settings_edit_append(char **text, const char *path, const char *value, struct err *err);

/* Removes a setting or a list element. */
int settings_edit_remove(char **text, const char *path, struct err *err);

#endif
