/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/spawn/cgroup.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/os/mount.h"
#include "base/strbuf.h"

#define LINE_BYTES 4096

static bool find_own_cgroup(char own_cgroup[REGISTRY_CGROUP_PATH_BYTES])
{
    char line[LINE_BYTES];

    CLEANUP(cleanup_fclose)
    FILE *file = fopen("/proc/self/cgroup", "re");
    while (file != NULL && fgets(line, sizeof(line), file) != NULL)
        if (sscanf(line, "0::%511s", own_cgroup) == 1)
            return true;
    return false;
}

/* Concatenates `dir` and `file`. Returns false if the result is too long. */
static bool join_path(char *destination, size_t size_bytes, const char *dir, const char *file)
{
    return strbuf_format_exact(destination, size_bytes, "%s%s", dir, file) == 0;
}

void registry_cgroup_find_parent_dir(struct registry_cgroups *cgroups)
{
    struct mount mount;
    char own_cgroup[REGISTRY_CGROUP_PATH_BYTES];
    char procs_path[REGISTRY_CGROUP_PATH_BYTES + 16];

    cgroups->parent_dir[0] = '\0';
    /*
     * Without a cgroup of its own (the root cgroup does not count), the launcher cannot create
     * cgroups for registries.
     */
    if (mount_find_by_type("cgroup2", &mount) < 0 || !find_own_cgroup(own_cgroup) ||
        strcmp(own_cgroup, "/") == 0)
        return;
    if (!join_path(cgroups->parent_dir, sizeof(cgroups->parent_dir), mount.entry.mount_point,
                   own_cgroup))
        return;
    /*
     * To move a process into a child cgroup, the launcher also needs write access to cgroup.procs
     * of its own cgroup; see "Delegation" in the kernel's cgroup-v2.rst.
     */
    if (!join_path(procs_path, sizeof(procs_path), cgroups->parent_dir, "/cgroup.procs") ||
        access(cgroups->parent_dir, W_OK) < 0 || access(procs_path, W_OK) < 0)
        cgroups->parent_dir[0] = '\0';
}

void registry_cgroup_create(const struct registry_cgroups *cgroups, const char *name,
                            const char *name_suffix, char ret_path[REGISTRY_CGROUP_PATH_BYTES])
{
    ret_path[0] = '\0';
    if (cgroups->parent_dir[0] == '\0')
        return;
    if (strbuf_format_exact(ret_path, REGISTRY_CGROUP_PATH_BYTES, "%s/regha-registry-%s%s",
                            cgroups->parent_dir, name, name_suffix) < 0 ||
        (mkdir(ret_path, 0755) < 0 && errno != EEXIST))
        ret_path[0] = '\0';
}

static int write_cgroup_file(const char *path, const char *file, const char *text)
{
    char name[REGISTRY_CGROUP_PATH_BYTES + 32];

    if (!join_path(name, sizeof(name), path, file))
        return -ENAMETOOLONG;
    CLEANUP(cleanup_close)
    int fd = open(name, O_WRONLY | O_CLOEXEC);
    if (fd < 0 || write(fd, text, strlen(text)) < 0)
        return -errno;
    return 0;
}

int registry_cgroup_join(const char *path)
{
    return path[0] == '\0' ? 0 : write_cgroup_file(path, "/cgroup.procs", "0");
}

bool registry_cgroup_kill(const char *path)
{
    return path[0] != '\0' && write_cgroup_file(path, "/cgroup.kill", "1") == 0;
}

void registry_cgroup_remove(const char *path)
{
    if (path[0] != '\0')
        (void)rmdir(path);
}
