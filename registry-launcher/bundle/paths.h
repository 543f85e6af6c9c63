/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bundle_paths - the paths of a bundle's files in its folder, put into the texts that name them.
 *
 * Pure. "{bundle}" stands for the folder. A path of a file that the bundle holds, or holds to be
 * absent, is replaced by the one in the folder wherever it stands as a whole: so a configuration
 * that names its files where they are edited reads them as the cluster agreed on them.
 */
#ifndef REGISTRY_LAUNCHER_BUNDLE_PATHS_H
#define REGISTRY_LAUNCHER_BUNDLE_PATHS_H

#include "base/bundle.h"
#include "registry-launcher/params.h"

#define REGISTRY_BUNDLE_PATHS_NAME_BYTES 64

struct registry_bundle_paths {
    const struct bundle *bundle;
    const char *dir; /* absolute, without special bytes */
    bool
        expand_placeholder; /* {bundle} counts: in arguments and environment, not in a configuration */
};

/* The name in the folder of item `at`, a FILE or ABSENT: "3-htpasswd". */
void registry_bundle_paths_name(const struct bundle *bundle, size_t item_index,
                                char ret_name[REGISTRY_BUNDLE_PATHS_NAME_BYTES]);

/*
 * `text` with what stands for paths replaced, and a NUL behind it. Returns its length, or -EMSGSIZE
 * if that needs more than `size_bytes`.
 */
int64_t registry_bundle_paths_rewrite(const struct registry_bundle_paths *paths, const char *text,
                                      size_t length_bytes, char *resolved, size_t size_bytes);

#endif
