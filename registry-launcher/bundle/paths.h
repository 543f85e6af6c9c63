/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bundle/paths - rewrites file paths in a text so that they point into the bundle directory.
 *
 * Pure: no I/O, clock or global state. A bundle is a registry's configuration and the files that it
 * references, as replicated to all nodes; the launcher unpacks it into the bundle directory.
 * "{bundle}" expands to that directory. If the bundle contains a file, or records it as absent,
 * every complete occurrence of its path is replaced by the path in the directory. A configuration
 * that refers to the original files therefore reads the replicated versions.
 */
#ifndef REGISTRY_LAUNCHER_BUNDLE_PATHS_H
#define REGISTRY_LAUNCHER_BUNDLE_PATHS_H

#include "base/bundle.h"
#include "registry-launcher/params.h"

#define REGISTRY_BUNDLE_FILE_NAME_BYTES 64

struct registry_bundle_rewrite_params {
    const struct bundle *bundle;
    /* Directory that holds the bundle's files: an absolute path without special characters. */
    const char *dir;
    /*
     * Whether to replace the placeholder "{bundle}" with `dir`. True for command-line arguments and
     * environment variables, false for the configuration file.
     */
    bool expand_placeholder;
};

/*
 * Writes the name that a BUNDLE_ITEM_FILE or BUNDLE_ITEM_MISSING_FILE item has in the bundle
 * directory, such as "3-htpasswd".
 */
void registry_bundle_paths_format_file_name(const struct bundle *bundle, size_t item_index,
                                            char ret_name[REGISTRY_BUNDLE_FILE_NAME_BYTES]);

/*
 * Copies `text` with its paths rewritten and NUL-terminates the result. Returns the length, or
 * -EMSGSIZE if `size_bytes` is too small.
 */
int64_t registry_bundle_paths_rewrite(const struct registry_bundle_rewrite_params *rewrite_params,
                                      const char *text, size_t length_bytes, char *output_text,
                                      size_t size_bytes);

#endif
