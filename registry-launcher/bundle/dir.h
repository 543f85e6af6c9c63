/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bundle/dir - the directory BASE/NAME/DIGEST, into which a configuration bundle is unpacked for
 * the registry to read.
 *
 * A helper process running as the registry's user verifies the digest and writes the directory,
 * which only that user can access. The process that is about to execute the registry reads its
 * command line and environment from there.
 *
 * Only the htpasswd file changes afterwards. The directories of running and draining processes get
 * that of the newest bundle, so that all processes accept the same users; see bundle/users.h.
 */
#ifndef REGISTRY_LAUNCHER_BUNDLE_DIR_H
#define REGISTRY_LAUNCHER_BUNDLE_DIR_H

#include "base/registry_environment.h"
#include "registry-launcher/message.h"
#include "registry-launcher/spawn/helper_process.h"

#define REGISTRY_BUNDLE_DIR_WRITE_TIMEOUT_NS (5 * NS_PER_S)
#define REGISTRY_BUNDLE_DIR_ERROR_BYTES      192
#define REGISTRY_BUNDLE_DIR_PATH_BYTES       192

/*
 * Describes a configuration bundle to write to disk. The pointers need to be valid only during
 * registry_bundle_dir_start_write().
 */
struct registry_bundle_dir_write_job {
    const char *base_dir; /* Base directory, shared by all registries. */
    const char *name;
    const char *user;
    const char *digest;
    /* Directories that must not be removed, beginning with the current process's; "" if unused. */
    const char *digests_to_keep[2];
    /* Index of the bundle's htpasswd file; 0 leaves that file as it is in existing directories. */
    uint16_t users_item;
    /* Content of the bundle. If NULL, the job only checks whether the bundle is already on disk. */
    const void *bytes;
    size_t length_bytes;
};

/*
 * Starts writing the bundle in a helper process. Pass the helper's reply to
 * registry_bundle_dir_parse_write_reply().
 */
int registry_bundle_dir_start_write(struct registry_helper_process *helper,
                                    const struct registry_bundle_dir_write_job *job,
                                    struct monotime now, struct err *err);

/*
 * Sets `ret_error` to "" if the helper reports that the bundle is on disk, otherwise to an error
 * message. Returns true if a process in the first directory to keep now runs with the bundle.
 */
bool registry_bundle_dir_parse_write_reply(const struct registry_helper_process_reply *reply,
                                           char ret_error[REGISTRY_BUNDLE_DIR_ERROR_BYTES]);

int registry_bundle_dir_build_path(const char *base_dir, const char *name, const char *digest,
                                   char ret_path[REGISTRY_BUNDLE_DIR_PATH_BYTES]);

/* A command line and an environment, with the buffer that holds their strings. */
struct registry_bundle_dir_command_line {
    char *strings;
    const char *argv[REGISTRY_STRING_LIST_ITEMS_MAX + 1]; /* NULL-terminated. */
    size_t argc;
    struct registry_environment environment;
};

/*
 * Loads the command line and environment from the bundle in `path`, which must match `digest`. Call
 * this as the registry's user. Returns 0, or a negative errno with a message in `err`.
 */
int registry_bundle_dir_load_command_line(const char *path, const char *digest,
                                          struct registry_bundle_dir_command_line *ret_command_line,
                                          struct err *err);
void registry_bundle_dir_free_command_line(struct registry_bundle_dir_command_line *command_line);

#endif
