/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * context - state shared by the launcher's subsystems: registries, hooks and exec probes.
 */
#ifndef REGISTRY_LAUNCHER_CONTEXT_H
#define REGISTRY_LAUNCHER_CONTEXT_H

#include "base/loop.h"
#include "registry-launcher/message.h"
#include "registry-launcher/spawn/cgroup.h"

/* Shared state of the launcher. It must outlive all subsystems that point to it. */
struct registry_launcher_context {
    struct loop *loop;
    /*
     * Directory for the registries' state files and for the marker files that keep a restarted
     * launcher from running a hook again.
     */
    const char *state_dir;
    /* Base directory of the configuration bundles that registries are started with. */
    const char *bundle_dir;
    /* Path of the root-owned allowlist of users and programs that the launcher may run. */
    const char *allowlist_path;
    struct registry_dbus *bus; /* D-Bus connection to systemd; NULL if systemd is not running. */
    /* Backend that REGISTRY_BACKEND_AUTO selects on this host. */
    enum registry_backend default_backend;
    struct registry_cgroups cgroups;
    void *owner;
    /*
     * Sends the struct `value`, serialized as `layout` describes, to reghad. `fd` is attached
     * unless it is -1; the caller keeps ownership of it.
     */
    void (*send_to_reghad)(void *owner, const struct wire_layout *layout, const void *value,
                           int fd);
};

#endif
