/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * spawn/allowlist - loads the allowlist of programs that the launcher may run.
 *
 * Only root may write the file; messages call it the "launcher's local policy". It is read on
 * every lookup, because it is small and root may have changed it.
 */
#ifndef REGISTRY_LAUNCHER_SPAWN_ALLOWLIST_H
#define REGISTRY_LAUNCHER_SPAWN_ALLOWLIST_H

#include "base/err.h"
#include "registry-launcher/spawn/allowlist_parse.h"

/*
 * Looks up the allowlist entry of the registry `name`; `program` is then NULL. For a hook or probe
 * command, pass REGISTRY_ALLOWLIST_HOOK_KEYWORD or REGISTRY_ALLOWLIST_EXEC_KEYWORD as `name` and
 * its path as `program`. Returns 0, or a negative errno with a message in `err`.
 */
int registry_allowlist_lookup(const char *path, const char *name, const char *program,
                              struct registry_allowlist_entry *ret_entry, struct err *err);

#endif
