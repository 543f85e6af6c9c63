/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * diff - describes the differences between two bundles for operators.
 *
 * The output has one line per differing item and, for a configuration, the lines that only one side
 * has. Files, arguments and variables are listed only by name and size, because they contain
 * secrets. In a configuration, a value is shown only if its key does not name a secret.
 */
#ifndef SUPERVISORD_BUNDLE_DIFF_H
#define SUPERVISORD_BUNDLE_DIFF_H

#include <stddef.h>
#include <stdio.h>

#include "base/bundle.h"

/* Writes the lines that only one of two configurations has. */
void bundle_diff_write_lines(const char *old_text, const char *new_text, bool is_regha_conf,
                             FILE *out);

/* Writes the differences and returns the number of differing items. */
size_t bundle_diff_write(const struct bundle *local_bundle, const struct bundle *current_bundle,
                         FILE *out);

/*
 * Writes a short summary: the name of the first differing item and the number of other differing
 * items. `config_path` is the path that is shown for the configuration file.
 */
void bundle_diff_summarize(const struct bundle *local_bundle, const struct bundle *current_bundle,
                           const char *config_path, char *summary, size_t size_bytes);

/* Returns the path of a file of `current_bundle` that `local_bundle` records as missing, or NULL. */
const char *bundle_diff_find_vanished_file(const struct bundle *local_bundle,
                                           const struct bundle *current_bundle);

#endif
