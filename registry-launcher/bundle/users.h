/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bundle/users - decides whether a running registry can take the users of another bundle.
 *
 * Pure: no I/O, clock or global state. The registry reads its htpasswd file again when the file's
 * modification time changes, so a new bundle that changes nothing else needs no restart.
 */
#ifndef REGISTRY_LAUNCHER_BUNDLE_USERS_H
#define REGISTRY_LAUNCHER_BUNDLE_USERS_H

#include "base/bundle.h"

/*
 * Returns false if the registry cannot parse the htpasswd file. A running registry would keep its
 * former users and pass the trial, and then refuse all clients after its next start.
 */
bool registry_bundle_users_is_well_formed(const struct bundle_item *users);

/*
 * Returns true if a registry that was started with `running` behaves as `next` prescribes once the
 * htpasswd file in its directory is replaced. `users_item` is the index of that file in `next`.
 */
bool registry_bundle_users_can_skip_restart(const struct bundle *running, const struct bundle *next,
                                            size_t users_item);

#endif
