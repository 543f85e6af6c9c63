/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * facts - what the registries' own configurations say, as the launcher captured them.
 *
 * reghad may not read those files: they hold the store's keys. A child of the launcher reads
 * them as the registry's user and hands over a bundle in a sealed memory file; here its
 * configuration is parsed and the facts are kept.
 */
#ifndef SUPERVISORD_SETTINGS_FACTS_H
#define SUPERVISORD_SETTINGS_FACTS_H

#include "base/digest.h"
#include "supervisord/distribution/registry_yaml.h"
#include "supervisord/settings/settings.h"

#define FACTS_MAX 16

struct facts_entry {
    char path[REGISTRY_PATH_BYTES]; /* "": free */
    bool is_captured;
    struct registry_facts facts;
    bool has_running;
    char running_digest[DIGEST_TEXT_BYTES];
    struct registry_facts running;   /* of the bundle in force, which these files may not be */
    struct registry_facts merged;    /* as the settings are completed with */
    struct s3_config s3, running_s3; /* contain secrets */
    char error[192]; /* why the newest capture could not be understood; "": it could */
};

struct facts {
    struct facts_entry entries[FACTS_MAX];
};

/* settings_read() of this host, with the facts from here; all zero knows none. */
int facts_read_settings(struct facts *facts, const char *path, FILE *errors, FILE *warnings,
                        struct settings **ret_settings);

/*
 * Take in the captured bundle of the configuration `path`, `length_bytes` in the memory file `fd`
 * (stays the caller's). Returns 1 if the facts changed, 0 if not, or a negative errno with facts as
 * before.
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
int facts_s3(const struct facts *facts, const char *path, struct s3_config *ret_s3);

/* Forget what was captured from elsewhere than where the registries of `settings` are. */
void facts_prune(struct facts *facts, const struct settings *settings);

/* NULL if nothing was captured from there yet. */
const struct facts_entry *facts_find(const struct facts *facts, const char *path);

#endif
