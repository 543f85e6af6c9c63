/* SPDX-License-Identifier: GPL-2.0-or-later */
/* flatten - turns the files of a configuration into the list of values.h. */
#ifndef SUPERVISORD_ADMIN_REVISIONS_FLATTEN_H
#define SUPERVISORD_ADMIN_REVISIONS_FLATTEN_H

#include "supervisord/settings/settings.h"
#include "supervisord/tools/admin/config/snapshot.h"
#include "supervisord/tools/admin/revisions/values.h"

/* `settings` are parsed from `files`. The result belongs to `arena`. */
int admin_flatten_files(const struct admin_snapshot *files, const struct settings *settings,
                        struct arena *arena, struct admin_values *ret_values, struct err *err);

/* Like admin_flatten_files(), with the secret values of settings. Neither store nor print the result. */
int admin_flatten_files_with_secrets(const struct admin_snapshot *files,
                                     const struct settings *settings, struct arena *arena,
                                     struct admin_values *ret_values, struct err *err);

/* Returns NULL after the last element, and for a list that is a single value. */
const char *admin_flatten_get_element_name(const struct settings *settings, const char *list,
                                           size_t index);

/* Whether an @include in one of the files names `path`. */
bool admin_flatten_is_included(const struct admin_snapshot *files, const char *path);

#endif
