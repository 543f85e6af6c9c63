/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * metadata - keeps the metadata of a created Garage on another disk than its blocks.
 *
 * garage.toml and the unit always name STORE/meta. For a separate directory, that path is a link to
 * DIRECTORY/meta, and a drop-in makes the target writable. The link is the node's only record, so the
 * manual's paths stay valid, and a release that lacks this module can still operate the server.
 */
#ifndef SUPERVISORD_SETUP_SYSTEM_GARAGE_METADATA_H
#define SUPERVISORD_SETUP_SYSTEM_GARAGE_METADATA_H

#include <limits.h>

#include "base/err.h"
#include "supervisord/settings/managed_store.h"

#define SETUP_GARAGE_METADATA_NAME "meta"
#define SETUP_GARAGE_METADATA_DROP_IN                                                              \
    "/etc/systemd/system/" MANAGED_STORE_UNIT ".d/regha-metadata.conf"

/* Checks a directory for the metadata of the Garage in `store`, which is NULL or "" without one. */
int setup_garage_metadata_validate(const char *store, const char *directory, struct err *err);

/* Finds the separate directory that `store` links to, even if that directory is missing. */
bool setup_garage_metadata_find(const char *store, char ret_directory[PATH_MAX]);

struct setup_garage_metadata_wishes {
    const char *requested;       /* By an option, or "". */
    const char *cluster_default; /* Or "". Applies only to a server that has no metadata yet. */
};

/* Returns `store` itself in `ret_directory` if the metadata is not separate. Changes nothing. */
int setup_garage_metadata_choose(const char *store,
                                 const struct setup_garage_metadata_wishes *wishes,
                                 char ret_directory[PATH_MAX], struct err *err);

/* Creates `directory`/meta and the link to it, where they are missing. `store` must exist. */
int setup_garage_metadata_create(const char *store, const char *directory, struct err *err);

/* Writes or removes the drop-in. The caller reloads systemd. */
int setup_garage_metadata_update_drop_in(const char *store, const char *directory, struct err *err);

/* Moves separate metadata to `target`, and removes the link, which the next cluster would follow. */
int setup_garage_metadata_move_aside(const char *store, const char *target, struct err *err);

#endif
