/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/bundle/dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/file.h"
#include "base/macro.h"
#include "base/strbuf.h"
#include "registry-launcher/bundle/paths.h"
#include "registry-launcher/bundle/users.h"
#include "registry-launcher/spawn/child.h"

/* Name of the file that stores the packed bundle next to its extracted files. */
#define ENCODED_BUNDLE_FILE "bundle"
/* Release 0.7.0 gave it this name once the directory had the users of another bundle. */
#define MODIFIED_BUNDLE_FILE "bundle.modified"
#define TEMP_NAME            ".new"
/*
 * Extra buffer space, because file paths in the configuration get longer when they are rewritten to
 * point into the bundle directory.
 */
#define PATH_REWRITE_EXTRA_BYTES (256 * 1024)

struct install_result {
    char error[REGISTRY_BUNDLE_DIR_ERROR_BYTES];
    uint8_t is_in_effect; /* Not a bool, because the helper is not trusted. */
};

/* The bundle from which a directory was written. The items point into `file`. */
struct stored_bundle {
    struct file file;
    struct bundle bundle;
};

static void free_stored_bundle(struct stored_bundle *stored)
{
    if (stored->file.bytes != NULL)
        explicit_bzero(stored->file.bytes, stored->file.length_bytes);
    file_free(&stored->file);
}

static int read_file_in_dir(const char *dir, const char *name, struct file *ret_file,
                            struct err *err)
{
    char path[PATH_MAX];

    if (strbuf_format_exact(path, sizeof(path), "%s/%s", dir, name) < 0)
        return err_set(err, ENAMETOOLONG, "has too long a path");
    return file_read(path, BUNDLE_BYTES_MAX, ret_file, err);
}

static int read_stored_bundle(const char *path, const char *digest,
                              struct stored_bundle *ret_stored, struct err *err)
{
    char actual_digest[DIGEST_TEXT_BYTES];
    struct file *file = &ret_stored->file;
    struct err read_err;

    int r = read_file_in_dir(path, ENCODED_BUNDLE_FILE, file, &read_err);
    if (r == -ENOENT)
        r = read_file_in_dir(path, MODIFIED_BUNDLE_FILE, file, &read_err);
    if (r < 0)
        return err_set(err, -r, "%s/" ENCODED_BUNDLE_FILE " %s", path, read_err.text);
    digest_compute(file->bytes, file->length_bytes, actual_digest);
    if (strcmp(actual_digest, digest) != 0 ||
        bundle_decode((const uint8_t *)file->bytes, file->length_bytes, &ret_stored->bundle) < 0)
        return err_set(err, EPROTO, "the configuration bundle in %s does not match its digest",
                       path);
    return 0;
}

int registry_bundle_dir_build_path(const char *base_dir, const char *name, const char *digest,
                                   char ret_path[REGISTRY_BUNDLE_DIR_PATH_BYTES])
{
    return strbuf_format_exact(ret_path, REGISTRY_BUNDLE_DIR_PATH_BYTES, "%s/%s/%s", base_dir, name,
                               digest);
}

/*
 * Creates BASE/NAME, writable by the registry's group. Runs in the child, still as the launcher's
 * user. The child first switches to that group, so that the new directory inherits it without
 * CAP_CHOWN.
 */
static void create_parent_dir(const void *argument)
{
    const struct registry_bundle_dir_write_job *job = argument;
    char path[REGISTRY_BUNDLE_DIR_PATH_BYTES];
    struct err err;
    gid_t gid;

    if (strbuf_format_exact(path, sizeof(path), "%s/%s", job->base_dir, job->name) < 0 ||
        registry_child_lookup_primary_group(job->user, &gid, &err) < 0 ||
        setresgid((gid_t)-1, gid, (gid_t)-1) < 0)
        return; /* Writing the bundle will fail later and report the error. */
    if (mkdir(path, 0700) < 0 && errno != EEXIST)
        return;
    CLEANUP(cleanup_close)
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd >= 0 && fchown(fd, (uid_t)-1, gid) == 0)
        (void)fchmod(fd, 0770);
}

static int write_file(int dir_fd, const char *name, const char *bytes, size_t length_bytes)
{
    CLEANUP(cleanup_close)
    int fd = openat(dir_fd, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0400);

    if (fd < 0)
        return -errno;
    for (size_t i = 0; i < length_bytes;) {
        const ssize_t written_bytes = write(fd, bytes + i, length_bytes - i);

        if (written_bytes < 0 && errno != EINTR)
            return -errno;
        i += written_bytes > 0 ? (size_t)written_bytes : 0;
    }
    return 0;
}

static int write_config(int dir_fd, const char *path, const struct bundle *bundle)
{
    const struct registry_bundle_rewrite_params rewrite_params = {.bundle = bundle, .dir = path};
    const struct bundle_item *config = bundle_get_config_file(bundle);
    const size_t size_bytes = config->data_bytes + PATH_REWRITE_EXTRA_BYTES;
    char *text = malloc(size_bytes);

    if (text == NULL)
        return -ENOMEM;
    const int64_t length = registry_bundle_paths_rewrite(&rewrite_params, config->data,
                                                         config->data_bytes, text, size_bytes);
    const int r = length < 0
                      ? (int)length
                      : write_file(dir_fd, REGISTRY_BUNDLE_CONFIG_NAME, text, (size_t)length);
    free(text);
    return r;
}

/*
 * Writes the bundle's files into the temporary directory `dir_fd`. `path` is the name that the
 * directory gets afterward.
 */
static int write_files(int dir_fd, const char *path,
                       const struct registry_bundle_dir_write_job *job, const struct bundle *bundle)
{
    char name[REGISTRY_BUNDLE_FILE_NAME_BYTES];
    int r = write_config(dir_fd, path, bundle);

    for (size_t i = 0; r == 0 && i < bundle->count; i++) {
        if (bundle->items[i].kind != BUNDLE_ITEM_FILE)
            continue;
        registry_bundle_paths_format_file_name(bundle, i, name);
        r = write_file(dir_fd, name, bundle->items[i].data, bundle->items[i].data_bytes);
    }
    return r < 0 ? r : write_file(dir_fd, ENCODED_BUNDLE_FILE, job->bytes, job->length_bytes);
}

/* Removes a bundle directory and its files; not recursive. */
static void remove_dir(int parent_fd, const char *name)
{
    const int fd = openat(parent_fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    DIR *entries = fd < 0 ? NULL : fdopendir(fd);
    const struct dirent *entry;

    if (entries == NULL) {
        cleanup_close(&fd);
        return;
    }
    while ((entry = readdir(entries)) != NULL)
        (void)unlinkat(fd, entry->d_name, 0);
    (void)closedir(entries);
    (void)unlinkat(parent_fd, name, AT_REMOVEDIR);
}

/*
 * Renames a directory that could not be removed, because it belongs to a previously configured user
 * or the registry created subdirectories in it.
 */
static void move_dir_aside(int parent_fd, const char *name)
{
    char new_name[REGISTRY_BUNDLE_DIR_PATH_BYTES];

    if (strbuf_format_exact(new_name, sizeof(new_name), ".gone.%d%s", (int)getpid(), name) == 0)
        (void)renameat(parent_fd, name, parent_fd, new_name);
}

/* Removes all bundle directories except the new one and those in use. */
static void remove_unused_dirs(const struct registry_bundle_dir_write_job *job, int parent_fd)
{
    const int fd = openat(parent_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *entries = fd < 0 ? NULL : fdopendir(fd);
    const struct dirent *entry;

    if (entries == NULL)
        return;
    while ((entry = readdir(entries)) != NULL)
        if (entry->d_name[0] != '.' && strcmp(entry->d_name, job->digest) != 0 &&
            strcmp(entry->d_name, job->digests_to_keep[0]) != 0 &&
            strcmp(entry->d_name, job->digests_to_keep[1]) != 0)
            remove_dir(parent_fd, entry->d_name);
    (void)closedir(entries);
}

/*
 * Returns true if the directory already holds the complete bundle and only this user can access it.
 */
static bool is_bundle_installed(const char *path, const char *digest)
{
    struct registry_bundle_dir_command_line command_line;
    struct stat stat;
    struct err err;

    if (lstat(path, &stat) < 0 || !S_ISDIR(stat.st_mode) || stat.st_uid != geteuid() ||
        (stat.st_mode & (S_IRWXG | S_IRWXO)) != 0 ||
        registry_bundle_dir_load_command_line(path, digest, &command_line, &err) < 0)
        return false;
    registry_bundle_dir_free_command_line(&command_line);
    return true;
}

static int write_bundle_dir(const struct registry_bundle_dir_write_job *job, const char *path,
                            const struct bundle *bundle, struct err *err)
{
    char parent_path[REGISTRY_BUNDLE_DIR_PATH_BYTES];

    if (strbuf_format_exact(parent_path, sizeof(parent_path), "%s/%s", job->base_dir, job->name) <
        0)
        return err_set(err, ENAMETOOLONG, "the path of the bundle directory is too long");
    CLEANUP(cleanup_close)
    int parent_fd = open(parent_path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (parent_fd < 0)
        return err_set_from_errno(err, "cannot open %s", parent_path);
    remove_dir(parent_fd, TEMP_NAME);
    move_dir_aside(parent_fd, TEMP_NAME);
    remove_dir(parent_fd, job->digest);
    move_dir_aside(parent_fd, job->digest);
    if (mkdirat(parent_fd, TEMP_NAME, 0700) < 0)
        return err_set_from_errno(err, "cannot create a directory in %s", parent_path);
    CLEANUP(cleanup_close)
    int dir_fd = openat(parent_fd, TEMP_NAME, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    const int r = dir_fd < 0 ? -errno : write_files(dir_fd, path, job, bundle);
    if (r < 0)
        return err_set(err, -r, "cannot write the configuration bundle to %s: %s", parent_path,
                       strerror(-r));
    if (renameat(parent_fd, TEMP_NAME, parent_fd, job->digest) < 0)
        return err_set_from_errno(err, "cannot rename the bundle directory in %s", parent_path);
    remove_unused_dirs(job, parent_fd);
    return 0;
}

static int install_bundle(const struct registry_bundle_dir_write_job *job, struct err *err)
{
    char path[REGISTRY_BUNDLE_DIR_PATH_BYTES], digest[DIGEST_TEXT_BYTES];
    struct bundle bundle;

    if (registry_bundle_dir_build_path(job->base_dir, job->name, job->digest, path) < 0)
        return err_set(err, ENAMETOOLONG, "the path of the bundle directory is too long");
    if (is_bundle_installed(path, job->digest))
        return 0;
    if (job->bytes == NULL)
        return err_set(err, ENOENT, "configuration bundle %.12s has not been received yet",
                       job->digest);
    digest_compute(job->bytes, job->length_bytes, digest);
    if (strcmp(digest, job->digest) != 0 ||
        bundle_decode(job->bytes, job->length_bytes, &bundle) < 0)
        return err_set(err, EPROTO, "the received data does not match configuration bundle %.12s",
                       job->digest);
    return write_bundle_dir(job, path, &bundle, err);
}

/*
 * Replaces the file of `item_index` in the directory `path` with `users`, unless they are equal.
 * The registry only compares modification times, so each one is later than the last, whatever the
 * resolution and the steps of the clock.
 */
static int replace_users_file(const char *path, const struct bundle *bundle, size_t item_index,
                              const struct bundle_item *users)
{
    char name[REGISTRY_BUNDLE_FILE_NAME_BYTES];
    CLEANUP(file_free) struct file old = {.bytes = NULL};
    struct err ignored_err;

    registry_bundle_paths_format_file_name(bundle, item_index, name);
    int r = read_file_in_dir(path, name, &old, &ignored_err);
    if (r < 0 || (old.length_bytes == users->data_bytes &&
                  memcmp(old.bytes, users->data, users->data_bytes) == 0))
        return r;
    const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT},
                                      {.tv_sec = MAX(time(NULL), old.stat.st_mtim.tv_sec + 1)}};
    CLEANUP(cleanup_close)
    int dir_fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (dir_fd < 0)
        return -errno;
    (void)unlinkat(dir_fd, TEMP_NAME, 0);
    r = write_file(dir_fd, TEMP_NAME, users->data, users->data_bytes);
    if (r == 0 && (utimensat(dir_fd, TEMP_NAME, times, 0) < 0 ||
                   renameat(dir_fd, TEMP_NAME, dir_fd, name) < 0))
        return -errno;
    return r;
}

/* Returns true if a process that uses the directory `digest` now runs with the bundle `next`. */
static bool pass_users_to_dir(const struct registry_bundle_dir_write_job *job,
                              const struct bundle *next, const char *digest)
{
    const struct bundle_item *users = &next->items[job->users_item];
    CLEANUP(free_stored_bundle) struct stored_bundle old = {.file.bytes = NULL};
    char path[REGISTRY_BUNDLE_DIR_PATH_BYTES];
    struct err ignored_err; /* The process is restarted instead, or is already draining. */

    if (digest[0] == '\0' || !registry_bundle_users_is_well_formed(users) ||
        registry_bundle_dir_build_path(job->base_dir, job->name, digest, path) < 0 ||
        read_stored_bundle(path, digest, &old, &ignored_err) < 0)
        return false;
    const size_t item_index = bundle_find_file(&old.bundle, users->name);
    return item_index != 0 && replace_users_file(path, &old.bundle, item_index, users) == 0 &&
           registry_bundle_users_can_skip_restart(&old.bundle, next, job->users_item);
}

/* Gives all directories the users of the installed bundle. Its own may have those of a later one. */
static int spread_users(const struct registry_bundle_dir_write_job *job,
                        struct install_result *result, struct err *err)
{
    CLEANUP(free_stored_bundle) struct stored_bundle stored = {.file.bytes = NULL};
    const struct bundle *bundle = &stored.bundle;
    char path[REGISTRY_BUNDLE_DIR_PATH_BYTES];

    /* install_bundle() has checked the length. */
    (void)registry_bundle_dir_build_path(job->base_dir, job->name, job->digest, path);
    int r = read_stored_bundle(path, job->digest, &stored, err);
    if (r < 0 || job->users_item >= bundle->count ||
        bundle->items[job->users_item].kind != BUNDLE_ITEM_FILE)
        return r;
    r = replace_users_file(path, bundle, job->users_item, &bundle->items[job->users_item]);
    if (r < 0)
        return err_set(err, -r, "cannot replace the htpasswd file in %s: %s", path, strerror(-r));
    result->is_in_effect = pass_users_to_dir(job, bundle, job->digests_to_keep[0]);
    (void)pass_users_to_dir(job, bundle, job->digests_to_keep[1]);
    return 0;
}

static void install_bundle_in_child(const void *argument, int socket)
{
    const struct registry_bundle_dir_write_job *job = argument;
    struct install_result install_result = {.error = ""};
    struct err err;

    if (install_bundle(job, &err) < 0 ||
        (job->users_item != 0 && spread_users(job, &install_result, &err) < 0))
        strbuf_format_message(install_result.error, sizeof(install_result.error), "%s", err.text);
    registry_helper_process_send_reply(socket, &install_result, sizeof(install_result), -1);
}

int registry_bundle_dir_start_write(struct registry_helper_process *helper,
                                    const struct registry_bundle_dir_write_job *job,
                                    struct monotime now, struct err *err)
{
    const struct registry_helper_process_job helper_job = {.user = job->user,
                                                           .run = install_bundle_in_child,
                                                           .argument = job,
                                                           .before_user_switch = create_parent_dir};

    return registry_helper_process_start(helper, &helper_job, REGISTRY_BUNDLE_DIR_WRITE_TIMEOUT_NS,
                                         now, err);
}

bool registry_bundle_dir_parse_write_reply(const struct registry_helper_process_reply *reply,
                                           char ret_error[REGISTRY_BUNDLE_DIR_ERROR_BYTES])
{
    struct install_result install_result = {
        .error = "invalid reply from the process that writes the configuration bundle"};

    if (reply->error_message != NULL)
        strbuf_format_message(install_result.error, sizeof(install_result.error),
                              "cannot write the configuration bundle: %s", reply->error_message);
    else if (reply->length_bytes == sizeof(install_result))
        memcpy(&install_result, reply->bytes, sizeof(install_result));
    install_result.error[sizeof(install_result.error) - 1] = '\0';
    memcpy(ret_error, install_result.error, sizeof(install_result.error));
    return install_result.is_in_effect != 0;
}

/* Builds the argument and environment strings in one buffer. */

struct string_writer {
    struct registry_bundle_rewrite_params rewrite_params;
    char *next;
    size_t remaining_bytes;
};

/* Appends a string with its paths rewritten. Returns NULL if the buffer is full. */
static const char *append_rewritten_string(struct string_writer *string_writer, const char *text,
                                           size_t length_bytes)
{
    char *const start = string_writer->next;
    const int64_t length = registry_bundle_paths_rewrite(
        &string_writer->rewrite_params, text, length_bytes, start, string_writer->remaining_bytes);

    if (length < 0)
        return NULL;
    string_writer->next += length + 1;
    string_writer->remaining_bytes -= (size_t)length + 1;
    return start;
}

static bool append_env_variable(struct string_writer *string_writer, const struct bundle_item *item,
                                struct registry_environment *environment)
{
    const size_t name_bytes = strlen(item->name);
    char *const start = string_writer->next;

    if (name_bytes + 1 >= string_writer->remaining_bytes)
        return false;
    memcpy(start, item->name, name_bytes);
    start[name_bytes] = '=';
    string_writer->next += name_bytes + 1;
    string_writer->remaining_bytes -= name_bytes + 1;
    return append_rewritten_string(string_writer, item->data, item->data_bytes) != NULL &&
           registry_environment_add(environment, start) == REGISTRY_ENVIRONMENT_OK;
}

static bool write_argv_and_environment(struct string_writer *string_writer,
                                       const struct bundle *bundle,
                                       struct registry_bundle_dir_command_line *command_line)
{
    for (size_t i = 0; i < bundle->count; i++) {
        const struct bundle_item *item = &bundle->items[i];

        if (item->kind == BUNDLE_ITEM_ENV_VARIABLE &&
            !append_env_variable(string_writer, item, &command_line->environment))
            return false;
        if (item->kind != BUNDLE_ITEM_ARGUMENT)
            continue;
        if (command_line->argc == REGISTRY_STRING_LIST_ITEMS_MAX)
            return false;
        command_line->argv[command_line->argc] =
            append_rewritten_string(string_writer, item->data, item->data_bytes);
        if (command_line->argv[command_line->argc++] == NULL)
            return false;
    }
    command_line->argv[command_line->argc] = NULL;
    return true;
}

int registry_bundle_dir_load_command_line(const char *path, const char *digest,
                                          struct registry_bundle_dir_command_line *ret_command_line,
                                          struct err *err)
{
    CLEANUP(free_stored_bundle) struct stored_bundle stored = {.file.bytes = NULL};

    memset(ret_command_line, 0, sizeof(*ret_command_line));
    const int r = read_stored_bundle(path, digest, &stored, err);
    if (r < 0)
        return r;
    const size_t size_bytes = stored.file.length_bytes + PATH_REWRITE_EXTRA_BYTES;
    ret_command_line->strings = malloc(size_bytes);
    struct string_writer string_writer = {
        {.bundle = &stored.bundle, .dir = path, .expand_placeholder = true},
        ret_command_line->strings,
        size_bytes};
    if (ret_command_line->strings == NULL)
        return err_set(err, ENOMEM, "out of memory for the bundle");
    if (!write_argv_and_environment(&string_writer, &stored.bundle, ret_command_line)) {
        registry_bundle_dir_free_command_line(ret_command_line);
        return err_set(
            err, EINVAL,
            "the configuration bundle in %s has a command or variable that is not allowed", path);
    }
    return 0;
}

void registry_bundle_dir_free_command_line(struct registry_bundle_dir_command_line *command_line)
{
    free(command_line->strings);
    command_line->strings = NULL;
}
