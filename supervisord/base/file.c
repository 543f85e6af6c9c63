/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/strbuf.h"

#define BOOT_ID_PATH "/proc/sys/kernel/random/boot_id"

static int report_not_regular_file(mode_t mode, struct err *err)
{
    if (S_ISDIR(mode))
        return err_set(err, EISDIR, "is a directory, must be a file");
    if (S_ISFIFO(mode))
        return err_set(err, EINVAL, "is a FIFO, must be a file");
    return err_set(err, EINVAL, "is a device or a socket, must be a file");
}

/*
 * Reads up to `capacity_bytes`. The caller requests one extra byte to detect a file that is
 * growing.
 */
static ssize_t read_all(int fd, char *bytes, size_t capacity_bytes)
{
    size_t used_bytes = 0;

    while (used_bytes < capacity_bytes) {
        const ssize_t read_bytes = read(fd, bytes + used_bytes, capacity_bytes - used_bytes);
        if (read_bytes < 0 && errno == EINTR)
            continue;
        if (read_bytes < 0)
            return -1;
        if (read_bytes == 0)
            break;
        used_bytes += (size_t)read_bytes;
    }
    return (ssize_t)used_bytes;
}

static int read_contents(int fd, size_t max_bytes, struct file *file, struct err *err)
{
    const size_t capacity_bytes = (size_t)file->stat.st_size + 1;

    if ((size_t)file->stat.st_size > max_bytes)
        return err_set(err, EFBIG, "has %jd bytes, must have at most %zu",
                       (intmax_t)file->stat.st_size, max_bytes);
    file->bytes = malloc(capacity_bytes + 1);
    if (!file->bytes)
        return err_set(err, ENOMEM, "cannot be read: out of memory");
    const ssize_t read_bytes = read_all(fd, file->bytes, capacity_bytes);
    if (read_bytes < 0)
        return err_set_from_errno(err, "cannot be read");
    if ((size_t)read_bytes >= capacity_bytes)
        return err_set(err, EBUSY, "grew while it was being read");
    file->length_bytes = (size_t)read_bytes;
    file->bytes[read_bytes] = '\0';
    return 0;
}

int file_read(const char *path, size_t max_bytes, struct file *ret_file, struct err *err)
{
    struct file file = {.bytes = NULL};

    /* Use O_NONBLOCK because opening a FIFO for reading would otherwise wait for a writer. */
    CLEANUP(cleanup_close)
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    if (fd < 0)
        return err_set_from_errno(err, "cannot be opened");
    if (fstat(fd, &file.stat) < 0)
        return err_set_from_errno(err, "cannot be read");
    if (!S_ISREG(file.stat.st_mode))
        return report_not_regular_file(file.stat.st_mode, err);

    const int result = read_contents(fd, max_bytes, &file, err);
    if (result < 0) {
        file_free(&file);
        return result;
    }
    *ret_file = file;
    return 0;
}

void file_free(struct file *file)
{
    free(file->bytes);
    *file = (struct file){.bytes = NULL};
}

ssize_t file_read_start(const char *path, char *text, size_t size_bytes)
{
    CLEANUP(cleanup_close) int fd = open(path, O_RDONLY | O_CLOEXEC);
    const ssize_t length = fd < 0 ? -1 : read(fd, text, size_bytes - 1);

    text[length > 0 ? length : 0] = '\0';
    return length < 0 ? -errno : length;
}

int file_read_boot_id(char *boot_id, size_t size_bytes, struct err *err)
{
    memset(boot_id, 0, size_bytes);
    const ssize_t length = file_read_start(BOOT_ID_PATH, boot_id, size_bytes);
    const int code = length < 0 ? (int)-length : EIO;

    return length > 0 ? 0 : err_set(err, code, "cannot read " BOOT_ID_PATH ": %s", strerror(code));
}

int file_write_all(int fd, const char *bytes, size_t length)
{
    while (length > 0) {
        const ssize_t written_bytes = write(fd, bytes, length);

        if (written_bytes < 0 && errno == EINTR)
            continue;
        if (written_bytes <= 0)
            return written_bytes < 0 ? -errno : -ENOSPC;
        bytes += written_bytes;
        length -= (size_t)written_bytes;
    }
    return 0;
}

static int write_contents(int fd, const struct file_replace_params *params, const void *bytes,
                          size_t length)
{
    if ((params->flags & FILE_REPLACE_SET_OWNER) && fchown(fd, params->owner, params->group) < 0)
        return -errno;
    if ((params->flags & FILE_REPLACE_IGNORE_UMASK) && fchmod(fd, params->mode) < 0)
        return -errno;
    const int r = file_write_all(fd, bytes, length);
    return r == 0 && (params->flags & FILE_REPLACE_FSYNC_FILE) && fsync(fd) < 0 ? -errno : r;
}

static int sync_parent_dir(int dir_fd, const char *path)
{
    char path_copy[PATH_MAX];

    if (strbuf_format_exact(path_copy, sizeof(path_copy), "%s", path) < 0)
        return -ENAMETOOLONG;
    CLEANUP(cleanup_close)
    int fd = openat(dir_fd, dirname(path_copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fd < 0 || fsync(fd) < 0 ? -errno : 0;
}

int file_replace(int dir_fd, const struct file_replace_params *params, const void *bytes,
                 size_t length)
{
    /*
     * If the owner will be changed, create the file accessible only to its owner. Until fchown()
     * the group bits would grant access to the wrong group.
     */
    const mode_t mode =
        params->flags & FILE_REPLACE_SET_OWNER ? params->mode & S_IRWXU : params->mode;
    char name[PATH_MAX];
    const char *const temporary_path = params->temporary_path ? params->temporary_path : name;

    if (strbuf_format_exact(name, sizeof(name), "%s.new", params->path) < 0)
        return -ENAMETOOLONG;
    if (unlinkat(dir_fd, temporary_path, 0) < 0 && errno != ENOENT)
        return -errno;
    CLEANUP(cleanup_close)
    int fd =
        openat(dir_fd, temporary_path, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, mode);
    if (fd < 0)
        return -errno;
    int r = write_contents(fd, params, bytes, length);
    if (r == 0 && renameat(dir_fd, temporary_path, dir_fd, params->path) < 0)
        r = -errno;
    if (r < 0) {
        (void)unlinkat(dir_fd, temporary_path, 0);
        return r;
    }
    return params->flags & FILE_REPLACE_FSYNC_DIRECTORY ? sync_parent_dir(dir_fd, params->path) : 0;
}

int file_make_parent_dirs(const char *path)
{
    char dir[PATH_MAX];

    if (strbuf_format_exact(dir, sizeof(dir), "%s", path) < 0)
        return -ENAMETOOLONG;
    for (char *slash = strchr(dir + 1, '/'); slash; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        if (mkdir(dir, 0755) < 0 && errno != EEXIST)
            return -errno;
        *slash = '/';
    }
    return 0;
}
