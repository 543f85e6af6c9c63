/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bundle_diff - how two bundles differ, for people.
 *
 * A line for each item, and below a configuration the lines that only one of both has. Files,
 * arguments and variables are named with their sizes alone, for they hold secrets; so may a
 * configuration, and there a value is shown only behind a key that names no secret.
 */
#ifndef SUPERVISORD_BUNDLE_DIFF_H
#define SUPERVISORD_BUNDLE_DIFF_H

#include <stddef.h>
#include <stdio.h>

#include "base/bundle.h"

/* Returns how many items differ. */
size_t bundle_diff_write(const struct bundle *local, const struct bundle *current, FILE *out);

/* Name the first item that differs, the configuration by its path `config`, and count the others. */
void bundle_diff_summarize(const struct bundle *local, const struct bundle *current,
                           const char *config, char *summary, size_t size_bytes);

#endif
