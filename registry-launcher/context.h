/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * context - what the parts of the launcher share: registries, hooks and exec probes.
 */
#ifndef REGISTRY_LAUNCHER_CONTEXT_H
#define REGISTRY_LAUNCHER_CONTEXT_H

#include "base/loop.h"
#include "registry-launcher/message.h"
#include "registry-launcher/spawn/cgroup.h"

/* Lives longer than they. */
struct registry_context {
    struct loop *loop;
    const char *state_dir;                 /* of state files, and of the notes of hooks */
    const char *bundle_dir;                /* where registries read their bundles */
    const char *allowlist_path;            /* root's */
    struct registry_bus *bus;              /* NULL: systemd is not there */
    enum registry_backend default_backend; /* what AUTO means here */
    struct registry_cgroups cgroups;
    void *owner;
    /*
     * Something for reghad to know, in a message of `layout`; `fd` or -1, which stays the caller's.
     */
    void (*report)(void *owner, const struct wire_layout *layout, const void *value, int fd);
};

#endif
