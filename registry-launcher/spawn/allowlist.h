/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * policy - reads the local policy from its file, which only root may write.
 *
 * Read anew each time: root may have changed it, and it is small.
 */
#ifndef REGISTRY_LAUNCHER_SPAWN_ALLOWLIST_H
#define REGISTRY_LAUNCHER_SPAWN_ALLOWLIST_H

#include "base/err.h"
#include "registry-launcher/spawn/allowlist_parse.h"

/*
 * As which user the registry `name` runs, or `program` if the name is REGISTRY_POLICY_HOOK or _EXEC
 * (else it is NULL). Returns 0, or a negative errno with a sentence.
 */
int registry_allowlist_lookup(const char *path, const char *name, const char *program,
                              struct registry_allowlist_entry *ret_entry, struct err *err);

#endif
