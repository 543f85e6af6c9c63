/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/system/garage/metadata.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/os/file_save.h"
#include "base/strbuf.h"
#include "supervisord/settings/model/store.h"
#include "supervisord/tools/setup/system/aside.h"
#include "supervisord/tools/setup/system/directory.h"
#include "supervisord/tools/setup/system/garage/config.h"

/* For a store, or a validated directory, and one name below it. */
#define PATH_BYTES (SETTINGS_STORE_DIRECTORY_BYTES + sizeof("/" SETUP_GARAGE_METADATA_NAME))

static const char *format_path(const char *directory, char path[PATH_BYTES])
{
    strbuf_format_message(path, PATH_BYTES, "%s/" SETUP_GARAGE_METADATA_NAME, directory);
    return path;
}

static const char *validate_path(const char *directory)
{
    return strlen(directory) >= SETTINGS_STORE_DIRECTORY_BYTES
               ? "is too long"
               : setup_garage_config_validate_path(directory);
}

static bool is_in_subdirectory(const char *path, const char *store, const char *name)
{
    char subdirectory[PATH_BYTES];

    strbuf_format_message(subdirectory, sizeof(subdirectory), "%s/%s", store, name);
    return setup_directory_is_same_or_below(path, subdirectory);
}

int setup_garage_metadata_validate(const char *store, const char *directory, struct err *err)
{
    const char *problem = validate_path(directory);
    char path[PATH_BYTES];

    if (!store || store[0] == '\0')
        return err_set(err, EINVAL,
                       "--metadata-directory applies only to a node with the Garage of "
                       "--create-store");
    if (problem)
        return err_set(err, EINVAL, "the metadata directory %s", problem);
    if (strcmp(directory, store) == 0)
        return 0;
    if (is_in_subdirectory(directory, store, SETUP_GARAGE_METADATA_NAME) ||
        is_in_subdirectory(directory, store, "data") ||
        setup_directory_is_same_or_below(store, format_path(directory, path)))
        return err_set(err, EINVAL, "the metadata directory %s overlaps with Garage's files in %s",
                       directory, store);
    if (setup_directory_is_same(directory, store))
        return err_set(err, EINVAL, "the metadata directory %s is another name of %s", directory,
                       store);
    const int r = setup_directory_check_not_reserved(directory, err);
    return r < 0 ? r : setup_directory_check_persistent(directory, directory, err);
}

bool setup_garage_metadata_find(const char *store, char ret_directory[PATH_MAX])
{
    char path[PATH_BYTES], target[PATH_MAX] = "";

    if (readlink(format_path(store, path), target, sizeof(target) - 1) < 0)
        return false;
    char *name = strrchr(target, '/');
    /* Any other link is an arrangement of the operator. */
    if (!name || strcmp(name + 1, SETUP_GARAGE_METADATA_NAME) != 0)
        return false;
    *name = '\0';
    return !validate_path(target) &&
           strbuf_format_exact(ret_directory, PATH_MAX, "%s", target) >= 0;
}

static bool has_metadata_entry(const char *directory)
{
    char path[PATH_BYTES];
    struct stat status;

    return lstat(format_path(directory, path), &status) == 0;
}

static int keep_directory(const char *store, const char *requested, char ret_directory[PATH_MAX],
                          struct err *err)
{
    if (!setup_garage_metadata_find(store, ret_directory))
        snprintf(ret_directory, PATH_MAX, "%s", store);
    if (requested[0] == '\0' || strcmp(requested, ret_directory) == 0)
        return 0;
    return err_set(err, EEXIST,
                   "this node's metadata is in %s, and setup does not move it; see \"Move the "
                   "metadata\" in regha-operate(7)",
                   ret_directory);
}

int setup_garage_metadata_choose(const char *store,
                                 const struct setup_garage_metadata_wishes *wishes,
                                 char ret_directory[PATH_MAX], struct err *err)
{
    const char *wanted = wishes->requested[0] != '\0' ? wishes->requested : wishes->cluster_default;

    if (has_metadata_entry(store))
        return keep_directory(store, wishes->requested, ret_directory, err);
    snprintf(ret_directory, PATH_MAX, "%s", wanted[0] != '\0' ? wanted : store);
    const int r = wanted[0] != '\0' ? setup_garage_metadata_validate(store, wanted, err) : 0;
    if (r < 0 || !has_metadata_entry(ret_directory))
        return r;
    /* It would give the new server the identity of one whose blocks are gone. */
    return err_set(err, EEXIST,
                   "%s/" SETUP_GARAGE_METADATA_NAME
                   " belongs to no server in %s; mount that disk, or for a new disk move the "
                   "metadata away",
                   wanted, store);
}

int setup_garage_metadata_create(const char *store, const char *directory, struct err *err)
{
    char link_path[PATH_BYTES], target[PATH_BYTES];

    format_path(directory, target);
    /* The link comes first, because a repeated setup refuses metadata that no link names. */
    if (strcmp(directory, store) != 0 && symlink(target, format_path(store, link_path)) < 0 &&
        errno != EEXIST)
        return err_set_from_errno(err, "cannot create the link %s", link_path);
    int r = file_make_parent_dirs(target);
    if (r == 0 && mkdir(target, 0700) < 0 && errno != EEXIST)
        r = -errno;
    return r < 0 ? err_set(err, -r, "cannot create %s: %s", target, strerror(-r)) : 0;
}

int setup_garage_metadata_update_drop_in(const char *store, const char *directory, struct err *err)
{
    char path[PATH_BYTES], text[3 * PATH_BYTES];

    if (strcmp(directory, store) == 0)
        return unlink(SETUP_GARAGE_METADATA_DROP_IN) < 0 && errno != ENOENT
                   ? err_set_from_errno(err, "cannot remove %s", SETUP_GARAGE_METADATA_DROP_IN)
                   : 0;
    format_path(directory, path);
    snprintf(text, sizeof(text),
             SETUP_GARAGE_MARKER "[Unit]\nRequiresMountsFor=%s\n[Service]\nReadWritePaths=%s\n",
             path, path);
    return file_save_text(SETUP_GARAGE_METADATA_DROP_IN, text, 0644,
                          FILE_SAVE_DURABLE | FILE_SAVE_MAKE_PARENTS, err);
}

int setup_garage_metadata_move_aside(const char *store, const char *target, struct err *err)
{
    char directory[PATH_MAX], link_path[PATH_BYTES];

    if (!setup_garage_metadata_find(store, directory))
        return 0;
    const int r = setup_aside_rename(directory, SETUP_GARAGE_METADATA_NAME, target, err);
    if (r == 0 && unlink(format_path(store, link_path)) < 0)
        return err_set_from_errno(err, "cannot remove the link %s", link_path);
    return r;
}
