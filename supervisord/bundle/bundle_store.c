/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/bundle/bundle_store.h"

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

#define STATE       "state"
#define STATE_OLD   "state.old"
#define STATE_BYTES 2048
#define SUFFIX      ".bundle"
#define FRESH       ".new"
#define NAME_BYTES  (DIGEST_TEXT_BYTES + sizeof(SUFFIX))

static const struct wire_field entry_fields[] = {
    WIRE_INT(world_bundle_former, generation),
    WIRE_TEXT(world_bundle_former, digest),
    WIRE_UPTO(world_bundle_former, wall_ns, INT64_MAX),
    WIRE_TEXT(world_bundle_former, node),
    WIRE_END,
};

static const struct wire_field state_fields[] = {
    WIRE_INT(bundle_store_state, own.acknowledged.generation),
    WIRE_TEXT(bundle_store_state, own.acknowledged.digest),
    WIRE_INT(bundle_store_state, own.current.generation),
    WIRE_TEXT(bundle_store_state, own.current.digest),
    WIRE_ARRAY(bundle_store_state, history, history_count, entry_fields),
    WIRE_INT(bundle_store_state, own.store_id),
    WIRE_BOOL(bundle_store_state, own.is_blank),
    WIRE_INT(bundle_store_state, own.floor),
    WIRE_TEXT(bundle_store_state, own.replaced_files),
    WIRE_INT(bundle_store_state, own.trial.generation),
    WIRE_INT(bundle_store_state, own.trial.state),
    WIRE_INT(bundle_store_state, own.trial.other.generation),
    WIRE_TEXT(bundle_store_state, own.trial.other.digest),
    WIRE_TEXT(bundle_store_state, own.trial.reason),
    WIRE_GROWS,
};

/* An older regha may have written it, or a newer one, if an upgrade was taken back. */
static const struct wire_layout state_layout = {49, 2, sizeof(struct bundle_store_state),
                                                state_fields, "state of a bundle"};

static bool is_version(const struct bundle_order_version *version)
{
    return version->generation == 0 ? version->digest[0] == '\0' : digest_is_valid(version->digest);
}

/* The digest of what comes before it is the end of the file. */
static bool parse_state(const struct file *file, struct bundle_store_state *ret_state)
{
    struct bundle_store_state state;
    char digest[DIGEST_TEXT_BYTES];

    if (file->length_bytes < DIGEST_TEXT_BYTES)
        return false;
    const size_t length_bytes = file->length_bytes - DIGEST_TEXT_BYTES;
    digest_of(file->bytes, length_bytes, digest);
    if (memcmp(digest, file->bytes + length_bytes, sizeof(digest)) != 0 ||
        wire_decode(&state_layout, (const uint8_t *)file->bytes, length_bytes, &state,
                    sizeof(state)) < 0 ||
        state.own.store_id == 0 || !is_version(&state.own.acknowledged) ||
        !is_version(&state.own.current) || !is_version(&state.own.trial.other))
        return false;
    *ret_state = state;
    return true;
}

static int read_state(const char *folder, const char *name, struct bundle_store_state *ret_state,
                      struct err *err)
{
    char path[BUNDLE_STORE_PATH_BYTES + sizeof(STATE_OLD)];
    struct file file;
    struct err why;

    snprintf(path, sizeof(path), "%s/%s", folder, name);
    const int failed = file_read(path, STATE_BYTES, &file, &why);
    if (failed < 0)
        return err_set(err, -failed, "%.150s %.90s", path, why.text);
    const bool is_state = parse_state(&file, ret_state);
    file_free(&file);
    return is_state ? 0 : err_set(err, EPROTO, "%.150s is not what was written", path);
}

int bundle_store_read(const char *folder, struct bundle_store_state *ret_state, struct err *err)
{
    struct err other;

    memset(ret_state, 0, sizeof(*ret_state));
    const int failed = read_state(folder, STATE, ret_state, err);
    if (failed < 0 && read_state(folder, STATE_OLD, ret_state, &other) == 0 && failed == -ENOENT)
        return err_set(err, EPROTO, "%.150s/" STATE " is missing", folder);
    return failed;
}

static void name_bundle(char name[NAME_BYTES], const char *digest)
{
    snprintf(name, NAME_BYTES, "%.64s" SUFFIX, digest);
}

struct blob *bundle_store_read_bundle(const char *folder, const char *digest, struct err *err)
{
    char path[BUNDLE_STORE_PATH_BYTES + NAME_BYTES], name[NAME_BYTES];
    struct file file;
    struct err why;

    name_bundle(name, digest);
    snprintf(path, sizeof(path), "%s/%s", folder, name);
    const int failed = file_read(path, BUNDLE_BYTES_MAX, &file, &why);
    if (failed < 0) {
        err_set(err, -failed, "%.150s %.90s", path, why.text);
        return NULL;
    }
    struct blob *blob = blob_new(file.bytes, file.length_bytes);
    explicit_bzero(file.bytes, file.length_bytes);
    file_free(&file);
    if (blob && strcmp(blob->digest, digest) == 0)
        return blob;
    err_set(err, EPROTO, "%.200s is not the bundle of its name", path);
    blob_drop(blob);
    return NULL;
}

/* Writing. */

static int write_file(int folder, const char *name, const void *bytes, size_t length_bytes)
{
    const struct file_target target = {
        .path = name, .temporary = FRESH, .mode = 0600, .flags = FILE_SYNC};

    return file_replace(folder, &target, bytes, length_bytes);
}

static int write_state(int folder, const struct bundle_store_state *state)
{
    uint8_t bytes[STATE_BYTES];
    const int length = wire_encode(&state_layout, state, bytes, sizeof(bytes) - DIGEST_TEXT_BYTES);

    if (length < 0)
        return length;
    digest_of(bytes, (size_t)length, (char *)bytes + length);
    /* The one before stays for a state that is damaged later. */
    (void)unlinkat(folder, STATE_OLD, 0);
    if (linkat(folder, STATE, folder, STATE_OLD, 0) < 0 && errno != ENOENT)
        return -errno;
    return write_file(folder, STATE, bytes, (size_t)length + DIGEST_TEXT_BYTES);
}

static bool is_named(const struct bundle_store_state *state, const char *name)
{
    const size_t length = DIGEST_TEXT_BYTES - 1;
    bool is_kept = strncmp(name, state->own.acknowledged.digest, length) == 0 ||
                   strncmp(name, state->own.current.digest, length) == 0 ||
                   strncmp(name, state->own.trial.other.digest, length) == 0;

    for (size_t at = 0; at < state->history_count; at++)
        is_kept |= strncmp(name, state->history[at].digest, length) == 0;
    return is_kept;
}

static void sweep(int folder, const struct bundle_store_state *state)
{
    const int fd = openat(folder, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *entries = fd < 0 ? NULL : fdopendir(fd);
    const struct dirent *entry;

    if (!entries)
        return;
    while ((entry = readdir(entries))) {
        const char *suffix = strstr(entry->d_name, SUFFIX);

        if (suffix && suffix[sizeof(SUFFIX) - 1] == '\0' && !is_named(state, entry->d_name))
            (void)unlinkat(folder, entry->d_name, 0);
    }
    (void)closedir(entries);
}

/* The folder and the one above it, made if they are not there; each is there for good with its parent. */
static int open_folder(const char *path)
{
    static const char *const parents[] = {"..", "../.."};
    const char *slash = strrchr(path, '/');
    char above[BUNDLE_STORE_PATH_BYTES];

    snprintf(above, sizeof(above), "%.*s", slash ? (int)(slash - path) : 0, path);
    (void)mkdir(above, 0700);
    if (mkdir(path, 0700) < 0 && errno != EEXIST)
        return -errno;
    CLEANUP(cleanup_close)
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    for (size_t at = 0; at < 2 && fd >= 0; at++) {
        CLEANUP(cleanup_close)
        const int parent = openat(fd, parents[at], O_RDONLY | O_DIRECTORY | O_CLOEXEC);

        if (parent < 0 || fsync(parent) < 0)
            return -errno;
    }
    return fd < 0 ? -errno : cleanup_take_fd(&fd);
}

int bundle_store_write(const struct bundle_store_job *job)
{
    char name[NAME_BYTES];
    int failed = 0;

    CLEANUP(cleanup_close)
    int folder = open_folder(job->folder);
    if (folder < 0)
        return folder;
    for (size_t at = 0; at < 2 && failed == 0; at++) {
        const struct blob *blob = job->bundles[at];

        if (!blob || (at > 0 && blob == job->bundles[0]))
            continue;
        name_bundle(name, blob->digest);
        failed = write_file(folder, name, blob->bytes, blob->length_bytes);
    }
    /* The bundle first: a state never names one that is not there. */
    if (failed == 0 && fsync(folder) < 0)
        failed = -errno;
    if (failed == 0)
        failed = write_state(folder, &job->state);
    if (failed == 0 && fsync(folder) < 0)
        failed = -errno;
    if (failed == 0)
        sweep(folder, &job->state);
    return failed;
}

/* The child. */

static int write_job(void *argument)
{
    const struct bundle_store *store = argument;

    return -bundle_store_write(&store->job) & 0xff;
}

static void handle_written(void *argument, int status, struct monotime now)
{
    struct bundle_store *store = argument;

    store->done(store->owner, status > 0 ? -status : status, now);
}

void bundle_store_init(struct bundle_store *store, struct loop *loop, void *owner)
{
    *store = (struct bundle_store){.owner = owner};
    work_init(&store->work, loop, "bundle store");
    store->work.run = write_job;
    store->work.done = handle_written;
    store->work.argument = store;
}

int bundle_store_begin(struct bundle_store *store, struct monotime now)
{
    return work_begin(&store->work, now);
}

void bundle_store_fini(struct bundle_store *store)
{
    work_fini(&store->work);
}
