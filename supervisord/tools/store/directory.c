/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/store/directory.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/sendfile.h>
#include <sys/statvfs.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/os/trace.h"
#include "base/strbuf.h"
#include "base/wall_clock.h"

#define TEMPORARY_FILE_PATH "regha/gc-new"
#define RENAME_ATTEMPTS_MAX 10
#define COPY_STEP_BYTES     ((size_t)16 * 1024 * 1024)

struct directory_store {
    struct store store; /* Must be first: the driver casts struct store to this struct. */
    int tree_fd;
    uid_t uid;
    gid_t gid;
    int lock_fd;
    int clock_fd; /* The root directory, if there was no space for the lock file; else -1. */
    char chunk[STORE_CHUNK_BYTES];
};

/*
 * During a call of the driver, the working directory is the store's tree, and root accesses files as
 * the store's user. A callback can call another store's driver, so each call restores what it found.
 */
struct scope {
    int result; /* A negative errno if the tree could not be entered. */
    int former_directory_fd;
    uid_t former_uid;
    gid_t former_gid;
};

static struct scope enter_user(uid_t uid, gid_t gid)
{
    struct scope scope = {.former_directory_fd = open(".", O_PATH | O_CLOEXEC)};

    if (geteuid() == 0) {
        scope.former_gid = (gid_t)setfsgid(gid);
        scope.former_uid = (uid_t)setfsuid(uid);
    }
    return scope;
}

static struct scope enter_tree(struct store *store)
{
    const struct directory_store *directory_store = (struct directory_store *)store;
    struct scope scope = enter_user(directory_store->uid, directory_store->gid);

    if (fchdir(directory_store->tree_fd) < 0)
        scope.result = err_set_from_errno(store->err, "cannot enter the storage's directory");
    return scope;
}

static void leave_scope(const struct scope *scope)
{
    if (geteuid() == 0) {
        (void)setfsuid(scope->former_uid);
        (void)setfsgid(scope->former_gid);
    }
    /* An outer call must not go on in this store's tree. */
    if (scope->former_directory_fd >= 0 && fchdir(scope->former_directory_fd) < 0)
        abort();
    cleanup_close(&scope->former_directory_fd);
}

static int64_t get_timestamp_ns(struct timespec timestamp)
{
    const int64_t seconds = timestamp.tv_sec;

    /* A file with an invalid timestamp never counts as old enough to delete. */
    if (seconds < 0 || seconds >= INT64_MAX / NS_PER_S)
        return INT64_MAX;
    return seconds * NS_PER_S + timestamp.tv_nsec;
}

/*
 * Opens each directory on the path in turn, because only open() makes an NFS client refresh its
 * cached entries (nfs(5), close-to-open). Returns the last directory's descriptor, or a negative
 * errno.
 */
static int open_dir_uncached(const char *key)
{
    char path[STORE_KEY_BYTES + 2], *rest = path;
    int fd = AT_FDCWD;

    snprintf(path, sizeof(path), "./%s", key);
    for (const char *name = strsep(&rest, "/"); rest; name = strsep(&rest, "/")) {
        CLEANUP(cleanup_close)
        int parent_fd = fd;

        fd = openat(parent_fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
        if (fd < 0)
            return -errno;
    }
    return fd;
}

static int handle_directory_entry(struct store *store, const struct store_request *request,
                                  const struct store_handlers *handlers, int fd, const char *name)
{
    char key[STORE_KEY_BYTES];
    struct stat file_stat;

    if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0)
        return 0;
    if (fstatat(fd, name, &file_stat, AT_SYMLINK_NOFOLLOW) < 0)
        return errno == ENOENT
                   ? 0
                   : err_set_from_errno(store->err, "%s cannot be listed", request->key);
    const bool is_directory = S_ISDIR(file_stat.st_mode);
    if (strbuf_format_exact(key, sizeof(key), "%s%s%s", request->key, name,
                            is_directory ? "/" : "") < 0)
        return err_set(store->err, ENAMETOOLONG, "a path is too long: %s%s", request->key, name);
    if (is_directory && request->verb == STORE_LIST_RECURSIVE) {
        const int r = store_enqueue(store, STORE_LIST_RECURSIVE, request->context, "%s", key);

        if (r < 0 || name[0] != '_')
            return r;
    }
    struct store_listing_entry entry = {.key = key,
                                        .size_bytes = (uint64_t)file_stat.st_size,
                                        .written_ns = get_timestamp_ns(file_stat.st_mtim),
                                        .changed_ns = get_timestamp_ns(file_stat.st_ctim),
                                        .is_directory = is_directory,
                                        .is_special_file =
                                            !is_directory && !S_ISREG(file_stat.st_mode)};
    snprintf(entry.etag, sizeof(entry.etag), "%llu", (unsigned long long)file_stat.st_ino);
    return handlers->on_entry(handlers->owner, request, &entry);
}

static int list_directory(struct store *store, const struct store_request *request,
                          const struct store_handlers *handlers)
{
    const int fd = open_dir_uncached(request->key);
    DIR *dir = fd < 0 ? NULL : fdopendir(fd);
    int r = 0;

    if (!dir) {
        const int error_code = fd < 0 ? -fd : errno;

        cleanup_close(&fd);
        return error_code == ENOENT ? 0
                                    : err_set(store->err, error_code, "%s cannot be listed: %s",
                                              request->key, strerror(error_code));
    }
    while (r == 0) {
        errno = 0;
        const struct dirent *name = readdir(dir);
        if (!name && errno == 0)
            break;
        r = name ? handle_directory_entry(store, request, handlers, fd, name->d_name)
                 : err_set_from_errno(store->err, "%s cannot be listed", request->key);
    }
    closedir(dir);
    return r;
}

bool store_directory_is_unreachable(const char *path)
{
    struct statvfs status;

    return statvfs(path, &status) < 0 && errno != ENOENT && errno != ENOTDIR && errno != EACCES &&
           errno != ELOOP && errno != ENAMETOOLONG;
}

/* A soft mount also fails with EIO while its server is down. */
static bool is_outage(const struct store *store)
{
    return store->policy.tolerated_outage_ns > 0 && store_directory_is_unreachable(".");
}

/* The file server may have returned just after the read had failed. */
static bool should_read_again(const struct store *store, ssize_t result)
{
    return result == -EIO && store->policy.tolerated_outage_ns > 0 && !is_outage(store);
}

/* File systems report a failed checksum as EBADMSG, and damaged metadata as EUCLEAN. */
static int handle_read_error(struct store *store, const struct store_request *request,
                             const struct store_handlers *handlers, int error)
{
    const bool is_damage =
        (error == -EIO && !is_outage(store)) || error == -EBADMSG || error == -EUCLEAN;
    struct store_read_failure failure = {.kind =
                                             is_damage ? STORE_FAILURE_DATA : STORE_FAILURE_OTHER,
                                         .is_denied = error == -EACCES};

    strbuf_format_message(failure.reason, sizeof(failure.reason), "%s", strerror(-error));
    return store_handle_read_error(store, handlers, request, &failure, error);
}

static int read_file(struct store *store, const struct store_request *request,
                     const struct store_handlers *handlers)
{
    const int parent_fd = open_dir_uncached(request->key);
    struct file file;
    struct err read_err;
    int r = file_read(request->key, STORE_OBJECT_BYTES_MAX, &file, &read_err);

    cleanup_close(&parent_fd);
    if (should_read_again(store, r))
        r = file_read(request->key, STORE_OBJECT_BYTES_MAX, &file, &read_err);
    if (r == -ENOENT)
        return handlers->on_read(handlers->owner, request, NULL, 0);
    if (r < 0)
        return handle_read_error(store, request, handlers,
                                 err_set(store->err, -r, "%s %s", request->key, read_err.text));
    r = store_handle_read(store, handlers, request, file.bytes, file.length_bytes);
    file_free(&file);
    return r;
}

/* Returns the length, or a negative errno. */
static ssize_t read_range(const struct store_request *request, char *bytes)
{
    const int parent_fd = open_dir_uncached(request->key);

    cleanup_close(&parent_fd);
    CLEANUP(cleanup_close)
    int fd = open(request->key, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
        return -errno;
    const ssize_t length =
        pread(fd, bytes, store_get_range_length(request), (off_t)request->offset);
    return length < 0 ? -errno : length;
}

static int read_part_of_file(struct store *store, const struct store_request *request,
                             const struct store_handlers *handlers)
{
    char *bytes = request->buffer ? request->buffer : ((struct directory_store *)store)->chunk;
    ssize_t length = read_range(request, bytes);

    if (should_read_again(store, length))
        length = read_range(request, bytes);
    if (length == -ENOENT)
        return handlers->on_read(handlers->owner, request, NULL, 0);
    if (length >= 0)
        return store_handle_read(store, handlers, request, bytes, (size_t)length);
    errno = (int)-length;
    return handle_read_error(store, request, handlers,
                             err_set_from_errno(store->err, "%s cannot be read", request->key));
}

static int read_storage_clock(struct store *store, int64_t *ret_ns)
{
    const struct directory_store *directory_store = (struct directory_store *)store;
    const int fd =
        directory_store->lock_fd >= 0 ? directory_store->lock_fd : directory_store->clock_fd;
    struct stat lock_stat;

    /*
     * Normally the time is read from the lock file's mtime. A dry run takes no lock, so it uses the
     * local clock.
     */
    if (fd < 0) {
        *ret_ns = wall_clock_ns();
        return 0;
    }
    if (futimens(fd, NULL) < 0 || fstat(fd, &lock_stat) < 0)
        return err_set_from_errno(store->err,
                                  "cannot read the current time from the registry's file system");
    *ret_ns = get_timestamp_ns(lock_stat.st_mtim);
    store_record_storage_time(store, *ret_ns);
    return 0;
}

/*
 * Removes the directory of a deleted file if it is empty. For a tag, also removes the empty parents
 * up to the tag's directory, because the registry lists even an empty directory as a tag.
 */
static void remove_empty_directories(char *key)
{
    const size_t tag_offset = store_key_parse(key).tag_offset;

    for (char *slash = strrchr(key, '/'); slash && slash > key + tag_offset;
         slash = strrchr(key, '/')) {
        *slash = '\0';
        if (rmdir(key) < 0 || tag_offset == 0)
            return;
    }
}

static int remove_if_empty_directory(const char *path, const struct stat *file_stat, int type,
                                     struct FTW *position)
{
    (void)file_stat;
    (void)position;
    if (type == FTW_DP)
        (void)rmdir(path);
    return 0;
}

/* Errors are ignored: rmdir() cannot lose data, and a leftover empty directory is harmless. */
static void prune(struct store *store, const char *directory, bool include_parents)
{
    CLEANUP(leave_scope) const struct scope scope = enter_tree(store);
    char path[STORE_KEY_BYTES];

    if (scope.result < 0 ||
        strbuf_format_exact(path, sizeof(path), "%.*s", (int)strlen(directory) - 1, directory) < 0)
        return;
    (void)nftw(path, remove_if_empty_directory, 8, FTW_DEPTH | FTW_PHYS | FTW_MOUNT);
    for (char *slash = strrchr(path, '/'); include_parents && slash != strchr(path, '/');
         slash = strrchr(path, '/')) {
        *slash = '\0';
        if (rmdir(path) < 0)
            return;
    }
}

static int delete_file(struct store *store, char *key)
{
    int64_t unused_ns;
    /*
     * Read the storage's clock before checking the time limit. Unlike an S3 response, a file
     * operation does not report the time.
     */
    int r = read_storage_clock(store, &unused_ns);

    if (r == 0)
        r = store_check_storage_deadline(store);
    if (r < 0)
        return r;
    if (unlink(key) < 0 && errno != ENOENT) {
        /*
         * These errors can mean that a soft NFS mount timed out, in which case the server may still
         * delete the file.
         */
        store->unanswered_delete_count += errno == EIO || errno == ETIMEDOUT;
        return err_set_from_errno(store->err, "%s cannot be deleted", key);
    }
    remove_empty_directories(key);
    return 0;
}

static int set_write_error(struct store *store, const char *key, int error)
{
    /* -ENOENT would mean that the source of a copy is missing. */
    return err_set(store->err, error == -ENOENT ? EIO : -error, "%s cannot be written: %s", key,
                   strerror(-error));
}

static int write_queued_file(struct store *store, const struct store_request *request)
{
    const char *key = request->key;
    struct file_replace_params params = {.path = key,
                                         .temporary_path = TEMPORARY_FILE_PATH,
                                         .mode = 0666,
                                         .flags = FILE_REPLACE_FSYNC_FILE};
    int r = -ENOENT;

    for (int i = 0; i < RENAME_ATTEMPTS_MAX && (r == -ENOENT || r == -EXDEV); i++) {
        if (i > 0) /* regha/ is missing or on another file system, or a parent was just removed. */
            params.temporary_path = NULL;
        if ((r = file_make_parent_dirs(key)) == 0)
            r = file_replace(AT_FDCWD, &params, request->content, request->length);
    }
    return r < 0 ? set_write_error(store, key, r) : 0;
}

static int copy_content(struct store *store, int source_fd, const char *path)
{
    CLEANUP(cleanup_close)
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
    ssize_t length = fd < 0 ? -1 : 1;
    int r = 0;

    while (length > 0 && (r = store->on_progress(store->owner)) == 0)
        if ((length = sendfile(fd, source_fd, NULL, COPY_STEP_BYTES)) >= 0 && fdatasync(fd) < 0)
            length = -1;
    return length < 0 ? set_write_error(store, path, -errno) : r;
}

/* Uses a hard link if the file system allows it, because that needs neither time nor space. */
static int copy_file(struct store *store, const char *source_key, const char *target_key,
                     uint64_t size_bytes)
{
    CLEANUP(leave_scope) const struct scope scope = enter_tree(store);
    char path[STORE_KEY_BYTES + sizeof(".new")];
    int r = scope.result < 0 ? scope.result : store_begin_request(store);

    trace_write("copy %s to %s", source_key, target_key);
    (void)size_bytes;
    if (r < 0)
        return r;
    CLEANUP(cleanup_close)
    int fd = open(source_key, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
        return err_set_from_errno(store->err, "%s cannot be copied", source_key);
    if (strbuf_format_exact(path, sizeof(path), "%s.new", target_key) < 0)
        return set_write_error(store, target_key, -ENAMETOOLONG);
    (void)unlink(path);
    if ((r = file_make_parent_dirs(path)) < 0)
        return set_write_error(store, target_key, r);
    if (link(source_key, path) < 0)
        r = copy_content(store, fd, path);
    if (r == 0 && rename(path, target_key) < 0)
        r = set_write_error(store, target_key, -errno);
    (void)unlink(path); /* rename() keeps both names if they are links to the same file. */
    return r;
}

struct upload_path {
    char text[STORE_KEY_BYTES + sizeof(STORE_UPLOAD_SUFFIX)];
};

static struct upload_path get_upload_path(const struct store_upload *upload)
{
    struct upload_path path;

    snprintf(path.text, sizeof(path.text), "%s" STORE_UPLOAD_SUFFIX, upload->key);
    return path;
}

static int begin_upload(struct store *store, struct store_upload *upload)
{
    CLEANUP(leave_scope) const struct scope scope = enter_tree(store);
    const struct upload_path path = get_upload_path(upload);
    const int r = scope.result < 0 ? scope.result : file_make_parent_dirs(path.text);

    if (r < 0)
        return set_write_error(store, upload->key, r);
    (void)unlink(path.text);
    upload->fd = open(path.text, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
    return upload->fd < 0 ? set_write_error(store, upload->key, -errno) : 0;
}

static int write_part(struct store *store, const struct store_request *request)
{
    const struct store_upload *upload = request->context;
    const off_t offset = (off_t)request->offset;
    const int r = lseek(upload->fd, offset, SEEK_SET) < 0
                      ? -errno
                      : file_write_all(upload->fd, request->content, request->length);

    if (r < 0)
        return set_write_error(store, request->key, r);
    /* The disk then works while the next parts are read. */
    (void)sync_file_range(upload->fd, offset, (off_t)request->length, SYNC_FILE_RANGE_WRITE);
    return 0;
}

static int complete_upload(struct store *store, struct store_upload *upload)
{
    CLEANUP(leave_scope) const struct scope scope = enter_tree(store);

    trace_write("complete %s", upload->key);
    if (scope.result < 0)
        return scope.result;
    if (fsync(upload->fd) < 0 || rename(get_upload_path(upload).text, upload->key) < 0)
        return set_write_error(store, upload->key, -errno);
    close(upload->fd);
    return 0;
}

static void abort_upload(struct store *store, struct store_upload *upload)
{
    const struct err cause = *store->err;
    CLEANUP(leave_scope) const struct scope scope = enter_tree(store);
    struct upload_path path = get_upload_path(upload);

    close(upload->fd);
    if (scope.result == 0 && unlink(path.text) == 0)
        remove_empty_directories(path.text);
    *store->err = cause;
}

/* Each file was flushed before it got its name, but the directories were not. */
static int flush(struct store *store)
{
    trace_write("flush the directory");
    return syncfs(((struct directory_store *)store)->tree_fd) < 0
               ? err_set_from_errno(store->err, "cannot flush the storage's file system")
               : 0;
}

static const char *describe_request(const struct store_request *request)
{
    if (request->verb == STORE_DELETE)
        return "delete";
    if (request->verb == STORE_WRITE || request->verb == STORE_WRITE_PART)
        return "write";
    return request->verb == STORE_READ || store_get_range_length(request) > 0 ? "read" : "list";
}

static int run_request(struct store *store, struct store_request *request,
                       const struct store_handlers *handlers)
{
    CLEANUP(leave_scope) const struct scope scope = enter_tree(store);

    trace_write("%s %s", describe_request(request), request->key);
    if (scope.result < 0)
        return scope.result;
    if (request->verb == STORE_DELETE)
        return delete_file(store, request->key);
    if (request->verb == STORE_WRITE)
        return write_queued_file(store, request);
    if (request->verb == STORE_WRITE_PART)
        return write_part(store, request);
    if (request->verb == STORE_READ)
        return read_file(store, request, handlers);
    if (store_get_range_length(request) > 0)
        return read_part_of_file(store, request, handlers);
    return list_directory(store, request, handlers);
}

/* on_progress() runs outside the tree, to which a nested call could not return during an outage. */
static int run_requests(struct store *store, const struct store_handlers *handlers)
{
    int r = 0;

    while (r == 0 && store->queue && (r = store_begin_request(store)) == 0) {
        struct store_request *request = store_dequeue(store);

        r = run_request(store, request, handlers);
        free(request);
    }
    return r;
}

/* A backup's readers write without the lock, so they must not use its holder's temporary file. */
static int write_file(struct store *store, const char *key, const char *content)
{
    const bool has_lock = ((struct directory_store *)store)->lock_fd >= 0;
    const struct file_replace_params target = {.path = key,
                                               .temporary_path =
                                                   has_lock ? TEMPORARY_FILE_PATH : NULL,
                                               .mode = 0644,
                                               .flags = FILE_REPLACE_FSYNC_FILE};
    CLEANUP(leave_scope) const struct scope scope = enter_tree(store);

    trace_write("write %s", key);
    if (scope.result < 0)
        return scope.result;
    const int r = has_lock || store->policy.allows_unlocked_writes
                      ? file_replace(AT_FDCWD, &target, content, strlen(content))
                      : -ENOSPC;

    return r < 0 ? set_write_error(store, key, r) : 0;
}

static int try_lock_file(int fd)
{
    struct flock whole_file_lock = {.l_type = F_WRLCK};

    if (fcntl(fd, F_OFD_SETLK, &whole_file_lock) == 0)
        return 0;
    return errno == EAGAIN || errno == EACCES ? -EBUSY : -ENOLCK;
}

/*
 * Touches the lock file and verifies that this process still holds the lock. The file's mtime
 * serves as the storage's clock. The file stays empty, so that it needs no space on a full disk.
 */
static int touch_lock(struct store *store)
{
    const struct directory_store *directory_store = (struct directory_store *)store;
    struct stat locked_file_stat, lock_path_stat;

    if (futimens(directory_store->lock_fd, NULL) < 0 ||
        fstat(directory_store->lock_fd, &locked_file_stat) < 0 ||
        stat(STORE_LOCK_KEY, &lock_path_stat) < 0)
        return err_set_from_errno(store->err, "cannot renew the gc lock");
    if (locked_file_stat.st_ino != lock_path_stat.st_ino ||
        try_lock_file(directory_store->lock_fd) < 0)
        return err_set(store->err, EBUSY, "another garbage collector has taken the lock");
    store_record_storage_time(store, get_timestamp_ns(locked_file_stat.st_mtim));
    return 0;
}

static int continue_without_lock_file(struct directory_store *directory_store, int error)
{
    int64_t unused_ns;

    if (directory_store->clock_fd < 0 &&
        (directory_store->clock_fd = open(".", O_RDONLY | O_CLOEXEC)) < 0)
        return err_set_from_errno(directory_store->store.err,
                                  "cannot open the registry's directory");
    const int r = read_storage_clock(&directory_store->store, &unused_ns);
    return r < 0 ? r
                 : err_set(directory_store->store.err, error,
                           STORE_LOCK_KEY " cannot be written: %s", strerror(error));
}

static int acquire_lock(struct store *store, const char *holder, int64_t lifetime_ns)
{
    struct directory_store *directory_store = (struct directory_store *)store;
    CLEANUP(leave_scope) const struct scope scope = enter_tree(store);

    (void)holder;
    (void)lifetime_ns;
    if (scope.result < 0)
        return scope.result;
    if (mkdir("regha", 0755) == 0 || errno == EEXIST)
        directory_store->lock_fd =
            open(STORE_LOCK_KEY, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0644);
    if (directory_store->lock_fd < 0 && store_is_out_of_space(-errno))
        return continue_without_lock_file(directory_store, errno);
    if (directory_store->lock_fd < 0 && errno == EROFS && store->policy.read_only_message)
        return err_set(store->err, EROFS, "%s", store->policy.read_only_message);
    if (directory_store->lock_fd < 0)
        return err_set_from_errno(store->err, STORE_LOCK_KEY " cannot be written");
    CLEANUP(cleanup_close)
    int second_lock_fd = open(STORE_LOCK_KEY, O_RDWR | O_CLOEXEC);
    const int r = try_lock_file(directory_store->lock_fd);
    if (r == -EBUSY)
        return err_set(store->err, EBUSY, "another garbage collector has the lock on the storage");
    if (r < 0 || try_lock_file(second_lock_fd) != -EBUSY)
        return err_set(store->err, ENOLCK,
                       "the file system of the registry's directory does not support file locks");
    return touch_lock(store);
}

static int renew_lock(struct store *store)
{
    CLEANUP(leave_scope) const struct scope scope = enter_tree(store);

    if (scope.result < 0)
        return scope.result;
    return ((struct directory_store *)store)->lock_fd >= 0 ? touch_lock(store)
                                                           : acquire_lock(store, NULL, 0);
}

/*
 * Implements the driver's detect_properties() and check_listing_consistency() as no-ops. A file
 * system has no properties to detect, and its listings are always up to date.
 */
static int skip_s3_only_step(struct store *store)
{
    (void)store;
    return 0;
}

static void close_directory(struct store *store)
{
    struct directory_store *directory_store = (struct directory_store *)store;

    cleanup_close(&directory_store->lock_fd);
    cleanup_close(&directory_store->clock_fd);
    cleanup_close(&directory_store->tree_fd);
    free(directory_store);
}

/* Returns the descriptor, or a negative errno. */
static int open_tree(const struct store_directory_params *params)
{
    CLEANUP(leave_scope)
    const struct scope scope = enter_user(params->uid, params->gid);
    char path[STORE_KEY_BYTES], *rest = path;

    if (chdir(params->root) < 0)
        return -errno;
    snprintf(path, sizeof(path), "%s", params->tree);
    while (rest) {
        const char *name = strsep(&rest, "/");

        if (params->create_mode != 0 && mkdir(name, params->create_mode) < 0 && errno != EEXIST)
            return -errno;
        if (chdir(name) < 0)
            return -errno;
    }
    const int fd = open(".", O_RDONLY | O_CLOEXEC);
    return fd < 0 ? -errno : fd;
}

int store_directory_open_tree(const struct store_directory_params *params, struct store **ret_store,
                              struct err *err)
{
    static const struct store_driver driver = {skip_s3_only_step,
                                               run_requests,
                                               write_file,
                                               acquire_lock,
                                               renew_lock,
                                               skip_s3_only_step,
                                               read_storage_clock,
                                               close_directory,
                                               prune,
                                               copy_file,
                                               NULL,
                                               begin_upload,
                                               complete_upload,
                                               abort_upload,
                                               flush};
    CLEANUP(cleanup_close) int fd = open_tree(params);

    if (fd < 0)
        return err_set(err, -fd, "cannot open the directory %s/%s: %s", params->root, params->tree,
                       strerror(-fd));
    struct directory_store *directory_store = calloc(1, sizeof(*directory_store));
    if (!directory_store)
        return err_set(err, ENOMEM, "out of memory");
    directory_store->store = (struct store){.driver = &driver,
                                            .err = err,
                                            .deadline = MONOTIME_NEVER,
                                            .kind = store_kind_get(STORE_KIND_DIRECTORY)};
    directory_store->tree_fd = cleanup_take_fd(&fd);
    directory_store->uid = params->uid;
    directory_store->gid = params->gid;
    directory_store->lock_fd = directory_store->clock_fd = -1;
    *ret_store = &directory_store->store;
    return 0;
}

int store_directory_open(const char *root, struct store **ret_store, struct err *err)
{
    const struct store_directory_params params = {root, STORE_DIRECTORY_TREE, .uid = geteuid(),
                                                  .gid = getegid()};

    return store_directory_open_tree(&params, ret_store, err);
}
