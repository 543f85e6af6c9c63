/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * files - the files of an adoption: copies of the old registry's own, and the marker.
 *
 * The marker exists until the images have moved, and has the name of the node that holds them. It is
 * part of the shared configuration, so a node that joins knows that it need not have the images.
 */
#ifndef SUPERVISORD_SETUP_ADOPT_TAKEOVER_FILES_H
#define SUPERVISORD_SETUP_ADOPT_TAKEOVER_FILES_H

#include <limits.h>

#include "supervisord/settings/model/cluster_state.h"
#include "supervisord/tools/admin/change/change.h"
#include "supervisord/tools/setup/facts/machine.h"

#define SETUP_TAKEOVER_FILES_DIR                                                                   \
    "/var/lib/regha-adopted" /* Has the copies under their full paths. */

/* Copies config.yml and the files that it names. Earlier copies get a number. */
int setup_takeover_files_keep(const struct setup_machine *machine, struct err *err);

/* Whether this node has the copies of an unfinished adoption. */
bool setup_takeover_files_are_kept(void);

/* Whether the copy of config.yml still describes the images, because they have never moved. */
bool setup_takeover_files_name_current_storage(void);

/* Finds the old registry's htpasswd file, if it is one that regha edits in place. */
bool setup_takeover_files_find_users(char ret_path[PATH_MAX]);

/* For a reset, which has moved `path` away: restores the old file or link, if there was one. */
int setup_takeover_files_put_back(const char *path, struct err *err);

/* Keeps the reset of a later cluster from putting the same copies back. */
int setup_takeover_files_mark_reset(struct err *err);

/*
 * Replaces links to certbot's files that have the names of regha's own certificate and key. A change
 * would leave those links, because their content is already right.
 */
int setup_takeover_files_replace_links(const struct settings *settings, struct err *err);

/* Adds the probes' user, and brings the users and the certificate to where all nodes can get them. */
int setup_takeover_files_stage(struct admin_change *change, struct err *err);

/* Call before the configuration is shared. A NULL `node` removes the marker. */
int setup_takeover_files_write_marker(const char *node, struct err *err);

/* Returns false if there is no marker. */
bool setup_takeover_files_read_marker(char ret_node[SETTINGS_NAME_BYTES]);

/* Removes the marker from all nodes. */
int setup_takeover_files_commit_end(const struct admin_call *call, const char *registry_name,
                                    struct err *err);

#endif
