/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cgroup - a cgroup of its own for each registry, where the launcher may make one.
 *
 * Version 2 only, under the launcher's own cgroup (a unit with Delegate=yes). Killing it ends every
 * process that a registry leaves behind, also one with a session of its own. Where the launcher may
 * make none, the registry's process group is killed instead. Source: the kernel's
 * Documentation/admin-guide/cgroup-v2.rst.
 */
#ifndef REGISTRY_LAUNCHER_SPAWN_CGROUP_H
#define REGISTRY_LAUNCHER_SPAWN_CGROUP_H

#include <stdbool.h>
#include <stdint.h>

#include "registry-launcher/params.h"

#define REGISTRY_CGROUP_BYTES 512

/* Where cgroups of registries may be made, "" if nowhere. Read once, at start. */
struct registry_cgroups {
    char dir[REGISTRY_CGROUP_BYTES];
};

void registry_cgroup_find(struct registry_cgroups *cgroups);

/* The cgroup of registry `name`, made if need be; its path, or "" where none may be made. */
void registry_cgroup_create(const struct registry_cgroups *cgroups, const char *name,
                            const char *suffix, char ret_path[REGISTRY_CGROUP_BYTES]);

/* The calling process joins it; with "" nothing happens. Returns 0 or a negative errno. */
int registry_cgroup_join(const char *path);

/* KILL to all in it. False: there is none, or the kernel cannot (before 5.14). */
bool registry_cgroup_kill(const char *path);

/* Remove it if it is empty. */
void registry_cgroup_remove(const char *path);

/* Processes of this host that the kernel has killed since boot because memory ran out. */
uint64_t registry_cgroup_oom_kills(void);

#endif
