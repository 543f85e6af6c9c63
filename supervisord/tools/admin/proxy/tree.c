/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/proxy/tree.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <fts.h>
#include <limits.h>

#include "base/cleanup.h"
#include "base/fnv.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/proxy/tar.h"

/* Beyond this total only names and sizes are hashed, because the hash is computed regularly. */
#define HASHED_BYTES_MAX ((size_t)32 * 1024 * 1024)

static const char zeros[ADMIN_TAR_END_BYTES] = {0};

static int compare_names(const FTSENT **a, const FTSENT **b)
{
    return strcmp((*a)->fts_name, (*b)->fts_name);
}

static FTS *open_tree(const char *dir, int options)
{
    CLEANUP(cleanup_free_string) char *root = strdup(dir);

    return root ? fts_open((char *[]){root, NULL}, options | FTS_NOCHDIR, compare_names) : NULL;
}

static void close_tree(FTS **tree)
{
    if (*tree)
        fts_close(*tree);
}

static const char *get_relative_path(const FTSENT *entry, const char *dir)
{
    const char *path = entry->fts_path + strlen(dir);

    return path + strspn(path, "/");
}

/* Follows no link below `dir`, whose owner may have replaced an entry since fts has checked it. */
static int read_below(const char *dir, const char *name, struct file *ret_file, struct err *err)
{
    CLEANUP(cleanup_close) int fd = open(dir, O_PATH | O_CLOEXEC);
    char path[PATH_MAX], *rest = path;

    if (strbuf_format_exact(path, sizeof(path), "%s", name) < 0)
        return err_set(err, ENAMETOOLONG, "is too long");
    while (fd >= 0 && rest) {
        CLEANUP(cleanup_close) const int parent_fd = fd;

        fd = openat(parent_fd, strsep(&rest, "/"), O_PATH | O_NOFOLLOW | O_CLOEXEC);
    }
    if (fd < 0)
        return err_set_from_errno(err, "cannot be opened");
    snprintf(path, sizeof(path), "/proc/self/fd/%d", fd); /* Opening it fails for a link. */
    return file_read(path, ADMIN_TAR_BYTES_MAX, ret_file, err);
}

static int pack_file(const FTSENT *entry, const char *dir, FILE *out, struct err *err)
{
    const char *name = get_relative_path(entry, dir);
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    char header[ADMIN_TAR_BLOCK_BYTES];

    if (entry->fts_errno != 0)
        return err_set(err, EIO, "cannot read %s: %s", entry->fts_path, strerror(entry->fts_errno));
    if (entry->fts_info != FTS_F)
        return err_set(err, EINVAL,
                       "%s is a link or a special file; cp -rL makes a copy without links",
                       entry->fts_path);
    const int r = read_below(dir, name, &file, err);
    if (r < 0)
        return err_set(err, -r, "%s %s", entry->fts_path, err->text);
    if (!admin_tar_format_header(name, file.length_bytes, header))
        return err_set(err, ENAMETOOLONG, "the path %s is too long or too deep", name);
    if ((size_t)ftell(out) + sizeof(header) + file.length_bytes + sizeof(zeros) >
        ADMIN_TAR_BYTES_MAX)
        return err_set(err, EFBIG, "the files are larger than %d MiB together", ADMIN_TAR_MIB_MAX);
    fwrite(header, 1, sizeof(header), out);
    fwrite(file.bytes, 1, file.length_bytes, out);
    fwrite(zeros, 1, admin_tar_get_padding(file.length_bytes), out);
    return 0;
}

/* Names such as .env and .git are easily published by accident. */
static bool is_hidden(const FTSENT *entry)
{
    return entry->fts_level != FTS_ROOTLEVEL && entry->fts_name[0] == '.' &&
           strcmp(entry->fts_name, ".well-known") != 0;
}

static int pack_files(const char *dir, FILE *out, struct err *err)
{
    CLEANUP(close_tree) FTS *tree = open_tree(dir, FTS_PHYSICAL | FTS_COMFOLLOW);
    size_t count = 0;

    for (FTSENT *entry; tree && (entry = fts_read(tree));) {
        if (is_hidden(entry)) {
            fts_set(tree, entry, FTS_SKIP);
            continue;
        }
        if (entry->fts_info == FTS_D || entry->fts_info == FTS_DP)
            continue;
        if (++count > ADMIN_TAR_FILES_MAX)
            return err_set(err, E2BIG, "%s has more than %d files", dir, ADMIN_TAR_FILES_MAX);
        const int r = pack_file(entry, dir, out, err);
        if (r < 0)
            return r;
    }
    /* fts_read() clears errno at the end of the tree. */
    return errno != 0 ? err_set_from_errno(err, "cannot read %s", dir) : 0;
}

int admin_tree_pack(const char *dir, struct file *ret_archive, struct err *err)
{
    FILE *out = open_memstream(&ret_archive->bytes, &ret_archive->length_bytes);

    if (!out)
        return err_set(err, ENOMEM, "out of memory");
    const int r = pack_files(dir, out, err);
    fwrite(zeros, 1, sizeof(zeros), out);
    const bool has_failed = ferror(out);
    return fclose(out) != 0 || has_failed ? err_set(err, ENOMEM, "out of memory") : r;
}

size_t admin_tree_measure_archive(const char *dir)
{
    CLEANUP(close_tree) FTS *tree = open_tree(dir, FTS_PHYSICAL | FTS_COMFOLLOW);
    size_t bytes = ADMIN_TAR_END_BYTES;

    for (const FTSENT *entry; tree && (entry = fts_read(tree));) {
        if (entry->fts_info != FTS_F)
            continue;
        const size_t length = (size_t)entry->fts_statp->st_size;
        bytes += ADMIN_TAR_BLOCK_BYTES + length + admin_tar_get_padding(length);
    }
    return bytes;
}

static int unpack_file(const struct admin_tar_entry *entry, const char *dir, time_t mtime_s)
{
    const struct timespec times[2] = {{.tv_sec = mtime_s}, {.tv_sec = mtime_s}};
    char path[PATH_MAX];
    int r = strbuf_format_exact(path, sizeof(path), "%s/%s", dir, entry->path);

    if (r == 0)
        r = file_make_parent_dirs(path);
    if (r < 0)
        return r;
    CLEANUP(cleanup_close) const int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    if (fd < 0)
        return -errno;
    r = file_write_all(fd, entry->data, entry->length);
    return r == 0 && futimens(fd, times) < 0 ? -errno : r;
}

int admin_tree_unpack(const struct file *archive, const char *dir, time_t mtime_s, struct err *err)
{
    struct admin_tar_reader reader = {.bytes = archive->bytes, .length = archive->length_bytes};
    struct admin_tar_entry entry;
    int r;

    if (mkdir(dir, 0755) < 0)
        return err_set_from_errno(err, "cannot create %s", dir);
    while ((r = admin_tar_read(&reader, &entry)) > 0) {
        r = unpack_file(&entry, dir, mtime_s);
        if (r < 0)
            return err_set(err, -r, "cannot unpack %s: %s", entry.path, strerror(-r));
    }
    if (r < 0)
        return err_set(err, -r, "entry %zu of the archive is invalid", reader.file_count + 1);
    CLEANUP(cleanup_close) const int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fd < 0 || syncfs(fd) < 0 ? err_set_from_errno(err, "cannot flush %s", dir) : 0;
}

static uint32_t hash_file(uint32_t hash, const FTSENT *entry, size_t *remaining_bytes)
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    struct err ignored_err;

    if (file_read(entry->fts_path, *remaining_bytes, &file, &ignored_err) < 0)
        return hash ^ (uint32_t)entry->fts_statp->st_size;
    *remaining_bytes -= file.length_bytes;
    return fnv32_add(hash, file.bytes, file.length_bytes);
}

uint32_t admin_tree_hash(const char *dir, const char *pattern)
{
    CLEANUP(close_tree) FTS *tree = open_tree(dir, FTS_LOGICAL);
    size_t remaining_bytes = HASHED_BYTES_MAX;
    uint32_t hash = FNV32_INIT;

    for (const FTSENT *entry; tree && (entry = fts_read(tree));) {
        const char *name = get_relative_path(entry, dir);

        if (entry->fts_info != FTS_F ||
            (pattern && fnmatch(pattern, name, FNM_PATHNAME | FNM_PERIOD) != 0))
            continue;
        hash = fnv32_add(hash, name, strlen(name) + 1);
        hash = hash_file(hash, entry, &remaining_bytes);
    }
    return hash != 0 ? hash : 1;
}

void admin_tree_remove(const char *path)
{
    CLEANUP(close_tree) FTS *tree = open_tree(path, FTS_PHYSICAL | FTS_XDEV);

    for (const FTSENT *entry; tree && (entry = fts_read(tree));)
        if (entry->fts_info != FTS_D)
            (void)remove(entry->fts_path);
}
