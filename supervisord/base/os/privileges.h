/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * os/privileges - drops the privileges that a program does not need.
 *
 * privileges_drop() is called once at startup, before any untrusted input is read. Source:
 * capabilities(7), prctl(2).
 */
#ifndef SUPERVISORD_BASE_OS_PRIVILEGES_H
#define SUPERVISORD_BASE_OS_PRIVILEGES_H

#include <stddef.h>
#include <sys/types.h>

#include "base/err.h"

#define PRIVILEGES_CAPABILITIES_MAX 8

struct privileges_params {
    const char *user;                              /* User to switch to if running as root. */
    int capabilities[PRIVILEGES_CAPABILITIES_MAX]; /* Required capabilities (CAP_*). */
    size_t capability_count;
    /* Capabilities to keep if they are available. */
    int optional_capabilities[PRIVILEGES_CAPABILITIES_MAX];
    size_t optional_capability_count;
    const char *group; /* A supplementary group to keep, or NULL. */
};

/*
 * Drops this process's privileges:
 * - Switches to `user` and keeps only the given capabilities, in the permitted and effective sets.
 * - Clears the inheritable and ambient sets, and the bounding set if CAP_SETPCAP allows.
 * - Sets no_new_privs and umask 0077.
 * - Disables core dumps to protect secrets. As a side effect, root owns /proc/self/fd.
 *
 * It also works if systemd has already confined the process. Returns 0, or -EPERM if a required
 * capability is missing.
 */
int privileges_drop(const struct privileges_params *params, struct err *err);

/*
 * Looks up the IDs of `user`. Returns -ENOENT, with a message that names the package's sysusers
 * file, if there is no such user.
 */
int privileges_lookup_user(const char *user, uid_t *ret_uid, gid_t *ret_gid, struct err *err);

#endif
