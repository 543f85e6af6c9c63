/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * location - where a backup or a registry's storage is.
 *
 * The operator names a directory, or a file in the format of the registry's config.yml.
 */
#ifndef SUPERVISORD_BACKUP_LOCATION_H
#define SUPERVISORD_BACKUP_LOCATION_H

#include <limits.h>
#include <sys/types.h>

#include "supervisord/distribution/registry_storage.h"
#include "supervisord/tools/store/store.h"

struct backup_location {
    struct registry_storage storage;
    char name[PATH_MAX]; /* For messages. */
    const char *route;   /* See struct store. */
    /* The directory has repositories/ itself, as a copy that another program made can. */
    bool is_bare_tree;
    /* See struct store_directory_params. */
    uid_t uid;
    gid_t gid;
    mode_t create_mode;
};

/* These return 0, or a negative errno with a message. */
int backup_location_from_path(const char *path, struct backup_location *ret_location,
                              struct err *err);
int backup_location_from_storage(const struct registry_storage *storage,
                                 struct backup_location *ret_location, struct err *err);

/* `location` must outlive `*ret_store`. */
int backup_location_open(const struct backup_location *location, struct store **ret_store,
                         struct err *err);

bool backup_location_is_directory(const struct backup_location *location);

/*
 * Replaces the message in `err` if `path` is an archive or a directory of saved images. Call it only
 * after `path` has failed as a source, because such files may lie beside a registry's storage.
 */
void backup_location_explain_saved_images(const char *path, struct err *err);

/* Fails for a directory on the root file system. A bind mount on itself counts as a mount. */
int backup_location_check_mounted(const struct backup_location *location, struct err *err);

#endif
