/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/gc/gc_folder.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/wall_clock.h"

#define TEMPORARY "regha/gc-new"

struct folder {
    struct gc_store store; /* first, so that one is the other */
    int lock;
};

static int64_t written_ns(const struct stat *status)
{
    const int64_t seconds = status->st_mtim.tv_sec;

    if (seconds < 0 || seconds >= INT64_MAX / NS_PER_S)
        return INT64_MAX; /* never old */
    return seconds * NS_PER_S + status->st_mtim.tv_nsec;
}

/*
 * Opens each folder on the way, for only that makes NFS ask the server whether its names have changed
 * (nfs(5), close-to-open). Returns a descriptor or a negative errno.
 */
static int open_fresh(const char *key)
{
    char path[GC_KEY_BYTES + 2], *rest = path;
    int fd = AT_FDCWD;

    snprintf(path, sizeof(path), "./%s", key);
    for (const char *name = strsep(&rest, "/"); rest; name = strsep(&rest, "/")) {
        CLEANUP(cleanup_close)
        int above = fd;

        fd = openat(above, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
        if (fd < 0)
            return -errno;
    }
    return fd;
}

static int list_name(struct gc_store *store, const struct gc_store_request *request,
                     const struct gc_store_handlers *handlers, int fd, const char *name)
{
    char key[GC_KEY_BYTES];
    struct stat status;

    if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0)
        return 0;
    if (fstatat(fd, name, &status, AT_SYMLINK_NOFOLLOW) < 0)
        return errno == ENOENT ? 0 : err_errno(store->err, "%.160s cannot be listed", request->key);
    const bool is_folder = S_ISDIR(status.st_mode);
    if (snprintf(key, sizeof(key), "%s%s%s", request->key, name, is_folder ? "/" : "") >=
        GC_KEY_BYTES)
        return err_set(store->err, ENAMETOOLONG, "a path is too long: %.160s", key);
    if (!is_folder && !S_ISREG(status.st_mode))
        return err_set(store->err, ENOTSUP, "%.160s is neither a file nor a folder", key);
    if (is_folder && request->verb == GC_STORE_LIST)
        return gc_store_add(store, GC_STORE_LIST, request->about, "%s", key);
    struct gc_store_entry entry = {key, (uint64_t)status.st_size, written_ns(&status), ""};
    snprintf(entry.version, sizeof(entry.version), "%llu", (unsigned long long)status.st_ino);
    return handlers->listed(handlers->owner, request, &entry);
}

static int list(struct gc_store *store, const struct gc_store_request *request,
                const struct gc_store_handlers *handlers)
{
    const int fd = open_fresh(request->key);
    DIR *names = fd < 0 ? NULL : fdopendir(fd);
    int failed = 0;

    if (!names) {
        const int code = fd < 0 ? -fd : errno;

        cleanup_close(&fd);
        return code == ENOENT ? 0
                              : err_set(store->err, code, "%.160s cannot be listed: %s",
                                        request->key, strerror(code));
    }
    while (failed == 0) {
        errno = 0;
        const struct dirent *name = readdir(names);
        if (!name && errno == 0)
            break;
        failed = name ? list_name(store, request, handlers, fd, name->d_name)
                      : err_errno(store->err, "%.160s cannot be listed", request->key);
    }
    closedir(names);
    return failed;
}

static int read_file(struct gc_store *store, const struct gc_store_request *request,
                     const struct gc_store_handlers *handlers)
{
    const int above = open_fresh(request->key);
    struct file file;
    struct err why;
    int failed = file_read(request->key, GC_STORE_BODY_BYTES, &file, &why);

    cleanup_close(&above);
    if (failed == -ENOENT)
        return handlers->read(handlers->owner, request, NULL, 0);
    if (failed < 0)
        return err_set(store->err, -failed, "%.160s %.80s", request->key, why.text);
    failed = handlers->read(handlers->owner, request, file.bytes, file.length_bytes);
    file_free(&file);
    return failed;
}

static int read_clock(struct gc_store *store, int64_t *ret_ns)
{
    const struct folder *folder = (struct folder *)store;
    struct stat status;

    if (folder->lock < 0) { /* a dry run writes nothing */
        *ret_ns = wall_clock_ns();
        return 0;
    }
    if (futimens(folder->lock, NULL) < 0 || fstat(folder->lock, &status) < 0)
        return err_errno(store->err, "the folder does not tell its time");
    *ret_ns = written_ns(&status);
    gc_store_note_told(store, *ret_ns);
    return 0;
}

/* Each file that is deleted has a folder of its own, which goes with it if that is empty. */
static int delete_file(struct gc_store *store, char *key)
{
    char *name = strrchr(key, '/');
    int64_t unused_ns;
    int failed = read_clock(store, &unused_ns); /* the answer to unlink tells no time */

    if (failed == 0)
        failed = gc_store_check_told(store);
    if (failed < 0)
        return failed;
    if (unlink(key) < 0 && errno != ENOENT) {
        store->unanswered += errno == EIO || errno == ETIMEDOUT; /* a soft mount gave up */
        return err_errno(store->err, "%.160s cannot be deleted", key);
    }
    if (name) {
        *name = '\0';
        (void)rmdir(key);
    }
    return 0;
}

static int run(struct gc_store *store, const struct gc_store_handlers *handlers)
{
    int failed = 0;

    while (failed == 0 && store->queue && (failed = gc_store_admit(store)) == 0) {
        struct gc_store_request *request = gc_store_take(store);

        if (request->verb == GC_STORE_DELETE)
            failed = delete_file(store, request->key);
        else if (request->verb == GC_STORE_READ)
            failed = read_file(store, request, handlers);
        else
            failed = list(store, request, handlers);
        free(request);
    }
    return failed;
}

static int write_file(struct gc_store *store, const char *key, const char *text)
{
    CLEANUP(cleanup_close)
    int fd = open(TEMPORARY, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0644);

    if (fd < 0 || dprintf(fd, "%s", text) < 0 || fsync(fd) < 0 || rename(TEMPORARY, key) < 0)
        return err_errno(store->err, "%s cannot be written", key);
    return 0;
}

static int try_lock(int fd)
{
    struct flock whole = {.l_type = F_WRLCK};

    if (fcntl(fd, F_OFD_SETLK, &whole) == 0)
        return 0;
    return errno == EAGAIN || errno == EACCES ? -EBUSY : -ENOLCK;
}

/* The file stays empty, so that it needs no room on a full disk; its time is the store's clock. */
static int renew(struct gc_store *store)
{
    const struct folder *folder = (struct folder *)store;
    struct stat ours, there;

    if (futimens(folder->lock, NULL) < 0 || fstat(folder->lock, &ours) < 0 ||
        stat(GC_STORE_LOCK, &there) < 0)
        return err_errno(store->err, "the lock cannot be renewed");
    if (ours.st_ino != there.st_ino || try_lock(folder->lock) < 0)
        return err_set(store->err, EBUSY, "another collector has taken the lock");
    gc_store_note_told(store, written_ns(&ours));
    return 0;
}

static int lock(struct gc_store *store, const char *holder, int64_t life_ns)
{
    struct folder *folder = (struct folder *)store;

    (void)holder;
    (void)life_ns;
    if (mkdir("regha", 0755) == 0 || errno == EEXIST)
        folder->lock = open(GC_STORE_LOCK, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0644);
    if (folder->lock < 0 && errno == EROFS)
        return err_set(
            store->err, EROFS,
            "the registry's folder is read-only for the collector; under systemd add it to ReadWritePaths= of regha-launcher.service, see regha-gc(8)");
    if (folder->lock < 0)
        return err_errno(store->err, GC_STORE_LOCK " cannot be written");
    CLEANUP(cleanup_close)
    int second = open(GC_STORE_LOCK, O_RDWR | O_CLOEXEC);
    const int failed = try_lock(folder->lock);
    if (failed == -EBUSY)
        return err_set(store->err, EBUSY, "another collector has the lock");
    if (failed < 0 || try_lock(second) != -EBUSY)
        return err_set(store->err, ENOLCK, "the folder's file system has no working lock");
    return renew(store);
}

static void close_folder(struct gc_store *store)
{
    struct folder *folder = (struct folder *)store;

    cleanup_close(&folder->lock);
    free(folder);
}

int gc_folder_open(const char *root, struct gc_store **ret_store, struct err *err)
{
    static const struct gc_store_driver driver = {run,   write_file, lock,
                                                  renew, read_clock, close_folder};

    if (chdir(root) < 0 || chdir("docker/registry/v2") < 0)
        return err_errno(err, "%.160s/docker/registry/v2 cannot be entered", root);
    struct folder *folder = malloc(sizeof(*folder));
    if (!folder)
        return err_set(err, ENOMEM, "out of memory");
    *folder = (struct folder){{.driver = &driver, .err = err, .deadline = MONOTIME_NEVER}, -1};
    *ret_store = &folder->store;
    return 0;
}
