/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * spawn/child - drops privileges and inherited state in a child of the launcher, between fork and
 * exec.
 *
 * These functions run only in a child, so they may block on the user database or the journal. The
 * user comes from the root-owned allowlist; uid 0 is rejected under any name. See capabilities(7)
 * and credentials(7).
 */
#ifndef REGISTRY_LAUNCHER_SPAWN_CHILD_H
#define REGISTRY_LAUNCHER_SPAWN_CHILD_H

#include <sys/types.h>

#include "base/err.h"

/*
 * Resets the process as for a fresh login: default signal handling, new session, umask 022, working
 * directory "/", default scheduling and OOM score, and none of the launcher's resource limits. Call
 * this before registry_child_switch_user().
 */
int registry_child_reset_inherited_state(struct err *err);

/*
 * Switches to `user` and its groups, drops all capabilities for good and sets no_new_privs. Returns
 * 0, or a negative errno with a message in `err`; -EACCES means that the user is not allowed.
 */
int registry_child_switch_user(const char *user, struct err *err);

/* Looks up the primary group of `user`, who must not be root. */
int registry_child_lookup_primary_group(const char *user, gid_t *ret_gid, struct err *err);

/*
 * Executes argv[0] with only stdin, stdout and stderr open. Both lists are NULL-terminated. Returns
 * only on failure, with a negative errno.
 */
int registry_child_execute(const char *const *argv, const char *const *environment);

#endif
