/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * yaml_edit - sets or removes one key of a YAML document, and keeps all other keys, the comments
 * and the layout.
 *
 * `*text` is a string from malloc(), which a successful edit replaces. `path` lists the keys from
 * the top, such as "http.tls.certificate". The result is parsed again and compared with the
 * original, so an edit that would change another key is refused.
 *
 * The functions return 1 if the text changed, 0 if it already was as requested, or a negative errno
 * with `*text` unchanged. Messages never contain a value.
 */
#ifndef SUPERVISORD_DISTRIBUTION_YAML_EDIT_H
#define SUPERVISORD_DISTRIBUTION_YAML_EDIT_H

#include "base/err.h"

/* Sets the key to the string `value`, which is quoted. Missing sections are created. */
int yaml_edit_set_string(char **text, const char *path, const char *value, struct err *err);

/* Like yaml_edit_set_string(), but `yaml` is one line of YAML, such as "true" or "[a, b]". */
int yaml_edit_set(char **text, const char *path, const char *yaml, struct err *err);

/* Removes the key and everything below it. */
int yaml_edit_remove(char **text, const char *path, struct err *err);

#endif
