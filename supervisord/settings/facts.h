/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * facts - caches the values ("facts") that reghad needs from each registry's config.yml.
 *
 * reghad may not read these files, because they contain the storage credentials. A child of the
 * launcher reads them as the registry's user and passes them as a configuration bundle in a sealed
 * memfd; this is called a capture. This module parses the bundle and keeps the result.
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
    struct registry_info facts;
    bool has_running_facts;
    char running_digest[DIGEST_TEXT_BYTES];
    /*
     * Values from the config.yml in the active configuration bundle, which may differ from this
     * node's file.
     */
    struct registry_info running_facts;
    /*
     * Values from the active bundle, combined with those from this node's files. Defaults of
     * regha.conf are derived from them.
     */
    struct registry_info merged_facts;
    /* S3 settings from this node's files and from the active bundle. Both contain secrets. */
    struct s3_config s3, running_s3;
    char error[192]; /* Why the files last read by the launcher could not be parsed, or "". */
};

struct facts {
    struct facts_entry entries[FACTS_MAX];
};

/*
 * Calls settings_read() for this host, using the cached values from the registries' config.yml. A
 * zeroed `facts` is a valid empty cache.
 */
int facts_read_settings(struct facts *facts, const char *path, FILE *errors, FILE *warnings,
                        struct settings **ret_settings);

/*
 * Parses the configuration bundle in the memfd `fd` and updates the cache entry for the config.yml
 * at `path`. The caller keeps `fd`. Returns 1 if the cached values changed, 0 if not, or a negative
 * errno with the values unchanged.
 */
int facts_update(struct facts *facts, const char *path, int fd, size_t length_bytes,
                 struct err *err);

/*
 * Records the active configuration bundle for the config.yml at `path`. The bundle's port and
 * storage then take precedence over this node's files. `bytes` NULL means that the node's files are
 * active. Returns whether the cached values changed. Each `digest` is parsed only once, because
 * parsing reads the registry's executable from disk and this function runs on every bundle event.
 */
bool facts_set_running(struct facts *facts, const char *path, const char *digest,
                       const uint8_t *bytes, size_t length_bytes);

/*
 * Copies the registry's S3 settings, including secrets, from the active configuration bundle or
 * else from this node's files. Returns 0 or -ENOENT.
 */
int facts_get_s3(const struct facts *facts, const char *path, struct s3_config *ret_s3);

/* Drops the entries that no registry in `settings` refers to. */
void facts_prune(struct facts *facts, const struct settings *settings);

/* Returns the cache entry for the config.yml at `path`, or NULL if there is none yet. */
const struct facts_entry *facts_find(const struct facts *facts, const char *path);

#endif
