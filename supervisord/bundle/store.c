/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/bundle/store.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/bundle.h"
#include "base/cleanup.h"
#include "base/file.h"
#include "base/ipc/wire.h"
#include "base/os/directory_lock.h"
#include "supervisord/bundle/message.h"

#define STATE_FILE           "state"
#define STATE_BACKUP_FILE    "state.old"
#define STATE_FILE_BYTES_MAX 2048
#define BUNDLE_FILE_SUFFIX   ".bundle"
#define TEMP_FILE_NAME       ".new"
#define FILE_NAME_BYTES      (DIGEST_TEXT_BYTES + sizeof(BUNDLE_FILE_SUFFIX))

static const struct wire_field history_entry_fields[] = {
    WIRE_INT_FIELD(world_bundle_history_entry, generation),
    WIRE_TEXT_FIELD(world_bundle_history_entry, digest),
    WIRE_BOUNDED_INT_FIELD(world_bundle_history_entry, wall_ns, INT64_MAX),
    WIRE_TEXT_FIELD(world_bundle_history_entry, node),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field state_file_fields[] = {
    WIRE_INT_FIELD(bundle_store_state, own_report.last_voted_version.generation),
    WIRE_TEXT_FIELD(bundle_store_state, own_report.last_voted_version.digest),
    WIRE_INT_FIELD(bundle_store_state, own_report.current_version.generation),
    WIRE_TEXT_FIELD(bundle_store_state, own_report.current_version.digest),
    WIRE_ARRAY_FIELD(bundle_store_state, history, history_count, history_entry_fields),
    WIRE_INT_FIELD(bundle_store_state, own_report.vote_record_id),
    WIRE_BOOL_FIELD(bundle_store_state, own_report.lacks_vote_record),
    WIRE_INT_FIELD(bundle_store_state, own_report.highest_unvotable_generation),
    WIRE_TEXT_FIELD(bundle_store_state, own_report.superseded_config_files_digest),
    WIRE_INT_FIELD(bundle_store_state, own_report.config_trial.generation),
    WIRE_INT_FIELD(bundle_store_state, own_report.config_trial.state),
    WIRE_INT_FIELD(bundle_store_state, own_report.config_trial.other_version.generation),
    WIRE_TEXT_FIELD(bundle_store_state, own_report.config_trial.other_version.digest),
    WIRE_TEXT_FIELD(bundle_store_state, own_report.config_trial.failure_reason),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

/*
 * Layout of the state file. It must stay compatible, because an older or newer regha may have
 * written the file.
 */
static const struct wire_layout state_file_layout = {49, 2, sizeof(struct bundle_store_state),
                                                     state_file_fields, "state of a bundle"};

/* Verifies and decodes a state file, which ends with the digest of the preceding bytes. */
static bool parse_state_file(const struct file *file, struct bundle_store_state *ret_state)
{
    struct bundle_store_state state;
    char digest[DIGEST_TEXT_BYTES];

    if (file->length_bytes < DIGEST_TEXT_BYTES)
        return false;
    const size_t length_bytes = file->length_bytes - DIGEST_TEXT_BYTES;
    digest_compute(file->bytes, length_bytes, digest);
    if (memcmp(digest, file->bytes + length_bytes, sizeof(digest)) != 0 ||
        wire_decode(&state_file_layout, (const uint8_t *)file->bytes, length_bytes, &state,
                    sizeof(state)) < 0 ||
        state.own_report.vote_record_id == 0 ||
        !bundle_message_is_valid_version(&state.own_report.last_voted_version) ||
        !bundle_message_is_valid_version(&state.own_report.current_version) ||
        !bundle_message_is_valid_version(&state.own_report.config_trial.other_version))
        return false;
    *ret_state = state;
    return true;
}

static int read_state_file(const char *dir, const char *name, struct bundle_store_state *ret_state,
                           struct err *err)
{
    char path[BUNDLE_STORE_PATH_BYTES + sizeof(STATE_BACKUP_FILE)];
    struct file file;
    struct err cause;

    snprintf(path, sizeof(path), "%s/%s", dir, name);
    const int r = file_read(path, STATE_FILE_BYTES_MAX, &file, &cause);
    if (r < 0)
        return err_set(err, -r, "%s %s", path, cause.text);
    const bool is_valid = parse_state_file(&file, ret_state);
    file_free(&file);
    return is_valid ? 0 : err_set(err, EPROTO, "the state file %s is corrupt", path);
}

void bundle_store_sync(const char *dir)
{
    CLEANUP(cleanup_close) const int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    /* The registry must start even on a failing disk, which the next save reports. */
    if (fd >= 0)
        (void)fsync(fd);
}

int bundle_store_read_state(const char *dir, struct bundle_store_state *ret_state, struct err *err)
{
    struct err ignored_err;

    memset(ret_state, 0, sizeof(*ret_state));
    const int r = read_state_file(dir, STATE_FILE, ret_state, err);
    if (r < 0 && read_state_file(dir, STATE_BACKUP_FILE, ret_state, &ignored_err) == 0 &&
        r == -ENOENT)
        return err_set(err, EPROTO, "%s/" STATE_FILE " is missing", dir);
    return r;
}

static void format_bundle_file_name(char name[FILE_NAME_BYTES], const char *digest)
{
    snprintf(name, FILE_NAME_BYTES, "%.64s" BUNDLE_FILE_SUFFIX, digest);
}

struct bundle_buffer *bundle_store_read_bundle(const char *dir, const char *digest, struct err *err)
{
    char path[BUNDLE_STORE_PATH_BYTES + FILE_NAME_BYTES], name[FILE_NAME_BYTES];
    struct file file;
    struct err cause;

    format_bundle_file_name(name, digest);
    snprintf(path, sizeof(path), "%s/%s", dir, name);
    const int r = file_read(path, BUNDLE_BYTES_MAX, &file, &cause);
    if (r < 0) {
        err_set(err, -r, "%s %s", path, cause.text);
        return NULL;
    }
    struct bundle_buffer *bundle_data = bundle_buffer_new(file.bytes, file.length_bytes);
    explicit_bzero(file.bytes, file.length_bytes);
    file_free(&file);
    if (bundle_data && strcmp(bundle_data->digest, digest) == 0)
        return bundle_data;
    err_set(err, EPROTO, "%s is corrupt: its digest does not match its name", path);
    bundle_buffer_unref(bundle_data);
    return NULL;
}

/* Writing the state and bundle files. */

static int write_file(int dir, const char *name, const void *bytes, size_t length_bytes)
{
    const struct file_replace_params target = {.path = name,
                                               .temporary_path = TEMP_FILE_NAME,
                                               .mode = 0600,
                                               .flags = FILE_REPLACE_FSYNC_FILE};

    return file_replace(dir, &target, bytes, length_bytes);
}

static int write_state_file(int dir, const struct bundle_store_state *state)
{
    uint8_t bytes[STATE_FILE_BYTES_MAX];
    const int length =
        wire_encode(&state_file_layout, state, bytes, sizeof(bytes) - DIGEST_TEXT_BYTES);

    if (length < 0)
        return length;
    digest_compute(bytes, (size_t)length, (char *)bytes + length);
    /* Keep the previous state as a fallback in case the new one gets damaged. */
    (void)unlinkat(dir, STATE_BACKUP_FILE, 0);
    if (linkat(dir, STATE_FILE, dir, STATE_BACKUP_FILE, 0) < 0 && errno != ENOENT)
        return -errno;
    return write_file(dir, STATE_FILE, bytes, (size_t)length + DIGEST_TEXT_BYTES);
}

static bool is_bundle_file_referenced(const struct bundle_store_state *state, const char *name)
{
    const size_t length = DIGEST_TEXT_BYTES - 1;
    bool is_in_use =
        strncmp(name, state->own_report.last_voted_version.digest, length) == 0 ||
        strncmp(name, state->own_report.current_version.digest, length) == 0 ||
        strncmp(name, state->own_report.config_trial.other_version.digest, length) == 0;

    for (size_t i = 0; i < state->history_count; i++)
        is_in_use |= strncmp(name, state->history[i].digest, length) == 0;
    return is_in_use;
}

static void remove_unreferenced_bundles(int dir, const struct bundle_store_state *state)
{
    const int fd = openat(dir, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *entries = fd < 0 ? NULL : fdopendir(fd);
    const struct dirent *entry;

    if (!entries)
        return;
    while ((entry = readdir(entries))) {
        const char *suffix = strstr(entry->d_name, BUNDLE_FILE_SUFFIX);

        if (suffix && suffix[sizeof(BUNDLE_FILE_SUFFIX) - 1] == '\0' &&
            !is_bundle_file_referenced(state, entry->d_name))
            (void)unlinkat(dir, entry->d_name, 0);
    }
    (void)closedir(entries);
}

/*
 * Opens the directory, creating it and its parent if needed. Syncs the two directories above it, so
 * that the new entries survive a crash.
 */
static int create_and_open_dir(const char *path)
{
    static const char *const ancestor_paths[] = {"..", "../.."};
    const char *slash = strrchr(path, '/');
    char parent_path[BUNDLE_STORE_PATH_BYTES];

    snprintf(parent_path, sizeof(parent_path), "%.*s", slash ? (int)(slash - path) : 0, path);
    (void)mkdir(parent_path, 0700);
    if (mkdir(path, 0700) < 0 && errno != EEXIST)
        return -errno;
    CLEANUP(cleanup_close)
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    for (size_t i = 0; i < 2 && fd >= 0; i++) {
        CLEANUP(cleanup_close)
        const int parent_fd = openat(fd, ancestor_paths[i], O_RDONLY | O_DIRECTORY | O_CLOEXEC);

        if (parent_fd < 0 || fsync(parent_fd) < 0)
            return -errno;
    }
    return fd < 0 ? -errno : cleanup_take_fd(&fd);
}

int bundle_store_write(const struct bundle_store_write_job *job)
{
    char name[FILE_NAME_BYTES];
    int r = 0;

    CLEANUP(cleanup_close)
    int dir = create_and_open_dir(job->dir);
    if (dir < 0)
        return dir;
    CLEANUP(cleanup_close) const int lock_fd = directory_lock_try(job->dir);
    if (lock_fd < 0)
        return lock_fd;
    for (size_t i = 0; i < 2 && r == 0; i++) {
        const struct bundle_buffer *bundle_data = job->bundles[i];

        if (!bundle_data || (i > 0 && bundle_data == job->bundles[0]))
            continue;
        format_bundle_file_name(name, bundle_data->digest);
        r = write_file(dir, name, bundle_data->bytes, bundle_data->length_bytes);
    }
    /* Sync the bundle files first, so that the state file never references a missing bundle. */
    if (r == 0 && fsync(dir) < 0)
        r = -errno;
    if (r == 0)
        r = write_state_file(dir, &job->state);
    if (r == 0 && fsync(dir) < 0)
        r = -errno;
    if (r == 0)
        remove_unreferenced_bundles(dir, &job->state);
    return r;
}

/* Runs in the child process. */

static int write_in_child(void *argument)
{
    const struct bundle_store *store = argument;

    return -bundle_store_write(&store->job) & 0xff;
}

static void handle_write_result(void *argument, int status, struct monotime now)
{
    struct bundle_store *store = argument;

    store->on_done(store->owner, status > 0 ? -status : status, now);
}

void bundle_store_init(struct bundle_store *store, struct loop *loop, void *owner)
{
    *store = (struct bundle_store){.owner = owner};
    child_job_init(&store->child_job, loop, "bundle store");
    store->child_job.run = write_in_child;
    store->child_job.on_done = handle_write_result;
    store->child_job.argument = store;
}

int bundle_store_start_write(struct bundle_store *store, struct monotime now)
{
    return child_job_start(&store->child_job, now);
}

void bundle_store_fini(struct bundle_store *store)
{
    child_job_fini(&store->child_job);
}
