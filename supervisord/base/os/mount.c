/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/os/mount.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/strbuf.h"

typedef bool mount_matcher(const struct mountinfo_entry *entry, void *argument);

static int find_mount(mount_matcher *matches, void *argument, struct mount *ret_mount)
{
    CLEANUP(cleanup_close) const int fd = open("/proc/self/mountinfo", O_RDONLY | O_CLOEXEC);
    char bytes[4096];
    size_t used_bytes = 0;
    ssize_t length;

    if (fd < 0)
        return -errno;
    while ((length = read(fd, bytes, sizeof(bytes))) > 0) {
        for (ssize_t i = 0; i < length; i++) {
            if (used_bytes < sizeof(ret_mount->line))
                ret_mount->line[used_bytes++] = bytes[i];
            if (bytes[i] != '\n')
                continue;
            ret_mount->line[used_bytes - 1] = '\0';
            used_bytes = 0;
            if (mountinfo_parse_line(ret_mount->line, &ret_mount->entry) &&
                matches(&ret_mount->entry, argument))
                return 0;
        }
    }
    return length < 0 ? -errno : -ENOENT;
}

static bool has_type(const struct mountinfo_entry *entry, void *type)
{
    return strcmp(entry->type, *(const char **)type) == 0;
}

static bool has_id(const struct mountinfo_entry *entry, void *id)
{
    return entry->id == *(unsigned long *)id;
}

static bool add_to_search(const struct mountinfo_entry *entry, void *search)
{
    mountinfo_search_add(search, entry);
    return false;
}

int mount_find_by_type(const char *type, struct mount *ret_mount)
{
    return find_mount(has_type, &type, ret_mount);
}

int mount_find_by_path(const char *path, struct mount *ret_mount)
{
    char real_path[PATH_MAX] = "";
    struct mountinfo_search search = {.path = real_path};
    unsigned long id;

    /*
     * After ENOENT or EACCES, realpath(3) leaves the part that it has resolved. That part is better
     * than `path` only if it has followed a symbolic link.
     */
    if (!realpath(path, real_path) && string_has_prefix(path, real_path))
        search.path = path;
    const int r = find_mount(add_to_search, &search, ret_mount);
    if (r != -ENOENT)
        return r;
    return mountinfo_search_finish(&search, &id) ? find_mount(has_id, &id, ret_mount) : -ENOENT;
}

int mount_evaluate_storage(const char *root_directory, struct nfs_mount *ret_nfs)
{
    char path[PATH_MAX];
    struct strbuf buf = strbuf_from_buffer(path, sizeof(path));
    struct mount mount;

    /* A lookup below the root directory also triggers an automount on that directory. */
    strbuf_add_strings(&buf, root_directory, "/docker/registry/v2", NULL);
    const int r = buf.is_truncated ? -ENAMETOOLONG : mount_find_by_path(path, &mount);
    *ret_nfs = (struct nfs_mount){.is_nfs = false};
    if (r >= 0)
        *ret_nfs = nfs_evaluate_mount(&mount.entry);
    return r;
}
