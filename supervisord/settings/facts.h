/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * facts - caches what is known from each registry's own configuration, as captured by the launcher.
 *
 * reghad may not read those files, because they contain the storage keys. A child of the launcher
 * reads them as the registry's user and passes a bundle in a sealed memfd. This module parses the
 * configuration in that bundle and keeps the result, the "facts".
 */
#ifndef SUPERVISORD_SETTINGS_FACTS_H
#define SUPERVISORD_SETTINGS_FACTS_H

#include "base/digest.h"
#include "supervisord/distribution/registry_yaml.h"
#include "supervisord/settings/settings.h"

#define FACTS_MAX 16

struct facts_entry {
    /* Path of the registry's configuration; "" if the entry is unused. */
    char path[REGISTRY_PATH_BYTES];
    bool is_captured;
    struct registry_facts facts;
    bool has_running_facts;
    char running_digest[DIGEST_TEXT_BYTES];
    /* Facts of the active bundle, which may differ from this node's files. */
    struct registry_facts running_facts;
    /* `running` merged with `facts`; used to complete the settings. */
    struct registry_facts merged_facts;
    struct s3_config s3, running_s3; /* contain secrets */
    char error[192];                 /* Why the latest capture could not be parsed, or "". */
};

struct facts {
    struct facts_entry entries[FACTS_MAX];
};

/*
 * Calls settings_read() for this host with the cached facts. A zeroed `facts` is a valid empty
 * cache.
 */
int facts_read_settings(struct facts *facts, const char *path, FILE *errors, FILE *warnings,
                        struct settings **ret_settings);

/*
 * Updates the facts for `path` from a captured bundle of `length_bytes` in the memfd `fd`, which
 * the caller keeps. Returns 1 if the facts changed, 0 if not, or a negative errno with the facts
 * unchanged.
 */
int facts_update(struct facts *facts, const char *path, int fd, size_t length_bytes,
                 struct err *err);

/*
 * A bundle is in force for the configuration `path`: its port and storage count, not those in the
 * node's files, which only say what is to be captured. `bytes` NULL: the files are in force.
 * Returns whether the facts changed. Each `digest` is parsed once, because parsing reads the
 * registry's program from disk and this is called for every event of the bundle.
 */
bool facts_set_running(struct facts *facts, const char *path, const char *digest,
                       const uint8_t *bytes, size_t length_bytes);

/* The S3 settings with their secrets, from the active bundle if there is one. 0, or -ENOENT. */
int facts_get_s3(const struct facts *facts, const char *path, struct s3_config *ret_s3);

/* Drops the entries that no registry in `settings` refers to. */
void facts_prune(struct facts *facts, const struct settings *settings);

/* Returns NULL if nothing has been captured for `path` yet. */
const struct facts_entry *facts_find(const struct facts *facts, const char *path);

#endif
