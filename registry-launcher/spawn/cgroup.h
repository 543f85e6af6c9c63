/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * spawn/cgroup - gives each registry its own cgroup, if the launcher is allowed to create one.
 *
 * Supports only cgroup v2, below the launcher's own cgroup (a unit with Delegate=yes). Killing the
 * cgroup stops every process that a registry leaves behind, even one in its own session. Without a
 * cgroup, the registry's process group is killed instead. See
 * Documentation/admin-guide/cgroup-v2.rst in the kernel.
 */
#ifndef REGISTRY_LAUNCHER_SPAWN_CGROUP_H
#define REGISTRY_LAUNCHER_SPAWN_CGROUP_H

#include <stdint.h>

#include "registry-launcher/params.h"

#define REGISTRY_CGROUP_PATH_BYTES 512

/*
 * Parent directory for the registries' cgroups, or "" if none can be created. Determined once at
 * startup.
 */
struct registry_cgroups {
    char parent_dir[REGISTRY_CGROUP_PATH_BYTES];
};

void registry_cgroup_find_parent_dir(struct registry_cgroups *cgroups);

/* Creates the cgroup of registry `name` if necessary. `ret_path` is "" if that is not possible. */
void registry_cgroup_create(const struct registry_cgroups *cgroups, const char *name,
                            const char *name_suffix, char ret_path[REGISTRY_CGROUP_PATH_BYTES]);

/*
 * Moves the calling process into the cgroup; does nothing if `path` is "". Returns 0 or a negative
 * errno.
 */
int registry_cgroup_join(const char *path);

/*
 * Sends SIGKILL to all processes in the cgroup. Returns false if there is no cgroup or the kernel
 * is older than 5.14.
 */
bool registry_cgroup_kill(const char *path);

/* Removes the cgroup if it is empty. */
void registry_cgroup_remove(const char *path);

#endif
