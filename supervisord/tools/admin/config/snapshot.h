/* SPDX-License-Identifier: GPL-2.0-or-later */
/* snapshot - the files of a configuration, in memory. */
#ifndef SUPERVISORD_ADMIN_CONFIG_SNAPSHOT_H
#define SUPERVISORD_ADMIN_CONFIG_SNAPSHOT_H

#include "base/arena.h"
#include "base/err.h"

#define ADMIN_REGHA_DIR       "/etc/regha"
#define ADMIN_REGHA_CONF      ADMIN_REGHA_DIR "/regha.conf"
#define ADMIN_CERTBOT_DIR     ADMIN_REGHA_DIR "/certbot"
#define ADMIN_LOCAL_DIR       ADMIN_REGHA_DIR "/local"
#define ADMIN_BACKUP_DIR      ADMIN_REGHA_DIR "/backup"
#define ADMIN_CREDENTIALS_DIR ADMIN_REGHA_DIR "/credentials"

#define ADMIN_PROXY_RULES      ADMIN_REGHA_DIR "/proxy/rules.conf"
#define ADMIN_PROXY_FORCED     ADMIN_REGHA_DIR "/proxy/rules.forced"
#define ADMIN_PROXY_WEB_DIGEST ADMIN_REGHA_DIR "/proxy/web.sha256"

#define ADMIN_SNAPSHOT_FILES_MAX      200
#define ADMIN_SNAPSHOT_FILE_BYTES_MAX (1024 * 1024)

/* As a file's group: the primary group of the user that runs the registry, on each node. */
#define ADMIN_REGISTRY_GROUP "@registry"
#define ADMIN_REGISTRY_USER  "@registry" /* As a file's user: that user itself. */

/* The internal entry of config/audit.h. It does not count as a difference between snapshots. */
#define ADMIN_SNAPSHOT_AUDIT_ENTRY "audit"

struct admin_file {
    const char *path; /* Entries whose path is not absolute are internal and never written. */
    const char *data; /* Followed by a NUL that `length` does not count. */
    size_t length;
    const char *user, *group;
    unsigned mode;
    /* The node that last changed the file, and the text before that; both "" if not recorded. */
    const char *changed_by, *former_text;
};

/* A snapshot owns no memory, so it can be copied by assignment. */
struct admin_snapshot {
    size_t count;
    struct admin_file files[ADMIN_SNAPSHOT_FILES_MAX];
};

#define ADMIN_SNAPSHOT_FOR_EACH(file, snapshot)                                                    \
    for (const struct admin_file *file = (snapshot)->files;                                        \
         file < (snapshot)->files + (snapshot)->count; file++)

const struct admin_file *admin_snapshot_find(const struct admin_snapshot *snapshot,
                                             const char *path);
struct admin_file *admin_snapshot_find_mutable(struct admin_snapshot *snapshot, const char *path);

/* Adds or replaces an entry, with its strings copied into `arena`. NULL strings become "". */
int admin_snapshot_put(struct admin_snapshot *snapshot, struct arena *arena,
                       const struct admin_file *file, struct err *err);
void admin_snapshot_remove(struct admin_snapshot *snapshot, const char *path);

/* Whether both files have the same data. NULL stands for a missing file. */
bool admin_snapshot_is_same_data(const struct admin_file *a, const struct admin_file *b);
/* Whether `snapshot` has the data of `file` at its path. */
bool admin_snapshot_has_file(const struct admin_snapshot *snapshot, const struct admin_file *file);

/* Whether an entry whose path starts with `prefix` was added, removed or changed. */
bool admin_snapshot_differs(const struct admin_snapshot *a, const struct admin_snapshot *b,
                            const char *prefix);

/* Whether `path` is below `dir` and has no empty, "." or ".." component. */
bool admin_snapshot_is_below(const char *path, const char *dir);

#endif
