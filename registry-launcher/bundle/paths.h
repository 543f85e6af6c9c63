/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bundle/paths - rewrites file paths in a text so that they point into the bundle directory.
 *
 * Pure: no I/O, clock or global state. "{bundle}" expands to the directory. If the bundle contains
 * a file, or records it as absent, every complete occurrence of its path is replaced by the path in
 * the directory. A configuration that refers to the original files therefore reads the versions
 * that the cluster committed.
 */
#ifndef REGISTRY_LAUNCHER_BUNDLE_PATHS_H
#define REGISTRY_LAUNCHER_BUNDLE_PATHS_H

#include "base/bundle.h"
#include "registry-launcher/params.h"

#define REGISTRY_BUNDLE_FILE_NAME_BYTES 64

struct registry_bundle_paths {
    const struct bundle *bundle;
    const char *dir; /* The bundle's directory: an absolute path without special characters. */
    /* Expand "{bundle}": true for arguments and environment, false for the configuration. */
    bool expand_placeholder;
};

/*
 * Writes the name that a BUNDLE_FILE or BUNDLE_ABSENT item has in the bundle directory, such as
 * "3-htpasswd".
 */
void registry_bundle_paths_format_file_name(const struct bundle *bundle, size_t item_index,
                                            char ret_name[REGISTRY_BUNDLE_FILE_NAME_BYTES]);

/*
 * Copies `text` with its paths rewritten and NUL-terminates the result. Returns the length, or
 * -EMSGSIZE if `size_bytes` is too small.
 */
int64_t registry_bundle_paths_rewrite(const struct registry_bundle_paths *paths, const char *text,
                                      size_t length_bytes, char *output_text, size_t size_bytes);

#endif
