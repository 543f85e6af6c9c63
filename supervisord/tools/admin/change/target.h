/* SPDX-License-Identifier: GPL-2.0-or-later */
/* target - the registry that a change edits, as the change's files describe it. */
#ifndef SUPERVISORD_ADMIN_CHANGE_TARGET_H
#define SUPERVISORD_ADMIN_CHANGE_TARGET_H

#include <limits.h>

#include "supervisord/distribution/registry_yaml.h"
#include "supervisord/settings/model/cluster_state.h"
#include "supervisord/tools/admin/change/change.h"

struct admin_target {
    struct admin_change *change;
    struct settings *settings; /* regha.conf with the edits so far. */
    const struct settings_registry *registry;
    struct registry_config_info info; /* config.yml with the edits so far. */
};

/*
 * Selects the registry `name`, or the first one if `name` is NULL. Close the target even after an
 * error; it is initially all zero.
 */
int admin_target_open(struct admin_change *change, const char *name, struct admin_target *target,
                      struct err *err);
void admin_target_close(struct admin_target *target);

typedef int admin_target_handler(struct admin_target *target, const void *argument,
                                 struct err *err);

/*
 * Calls `handler` with the target in a new change, and again if another node's change came first.
 * `name` may be NULL only if there is a single registry, apart from caches.
 */
int admin_target_run(struct admin_call *call, const char *name, admin_target_handler *handler,
                     const void *argument, struct err *err);

/* Does that for the registry that --registry selects. */
int admin_target_run_selected(struct admin_call *call, admin_target_handler *handler,
                              const void *argument, struct err *err);

/* Calls `handler` for each registry of a change. Returns the first error, or the largest result. */
int admin_target_for_each(struct admin_change *change, admin_target_handler *handler,
                          const void *argument, struct err *err);

struct admin_target_key {
    const char *path, *value; /* A NULL value removes the key. */
    bool is_yaml;             /* `value` is not a string to quote but YAML, such as "true". */
};

/* Sets keys of config.yml, up to one with a NULL path, and updates `target->info`. */
int admin_target_set_keys(struct admin_target *target, const struct admin_target_key *keys,
                          struct err *err);

/* These edit regha.conf. `key` is relative to the registry, such as "backup.every". */
int admin_target_set_conf_string(const struct admin_target *target, const char *key,
                                 const char *value, struct err *err);

/* `value` is in the file's syntax. NULL removes the key. */
int admin_target_set_conf(const struct admin_target *target, const char *key, const char *value,
                          struct err *err);

int admin_target_append_conf(const struct admin_target *target, const char *key, const char *value,
                             struct err *err);

/*
 * Formats the path of a file in the directory of config.yml. All registries but the first prefix
 * `file_name` with their name, because they may share the directory.
 */
const char *admin_target_format_path(const struct admin_target *target, const char *file_name,
                                     char path[PATH_MAX]);

/* Stores an allocated copy of a file of the change, or NULL if it has no such file. */
int admin_target_copy_file(const struct admin_target *target, const char *path, char **ret_text,
                           struct err *err);

/* Like admin_change_put(), but leaves an identical file alone. Returns 1 if the file changed. */
int admin_target_put_file(const struct admin_target *target, const char *path, const char *text,
                          enum admin_access access, struct err *err);

#endif
