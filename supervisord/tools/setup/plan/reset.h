/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * reset - the facts for a reset: what setup has provably made on this node, and where it will move.
 *
 * The evidence is in the files themselves, so it also exists on a node of an earlier release.
 */
#ifndef SUPERVISORD_SETUP_PLAN_RESET_H
#define SUPERVISORD_SETUP_PLAN_RESET_H

#include <limits.h>

#include "supervisord/settings/settings.h"
#include "supervisord/tools/setup/model/options.h"

#define SETUP_RESET_DIR "/var/lib/regha-reset"

struct setup_reset {
    /* Set by the caller. */
    const struct setup_options *options;
    bool is_correction; /* Another cluster follows at once, and needs the same ports. */
    const struct setup_saved_config *saved; /* Only to undo a declined rebuild. */

    struct settings *settings; /* NULL if regha.conf is missing or invalid. */
    bool is_set_up, has_config, has_drop_ins, has_firewall_rules, has_port_limit;
    bool uses_registry_dir;      /* The files in SETUP_CONFIG_REGISTRY_DIR are the cluster's. */
    bool is_beside_old_registry; /* `reghactl adopt` can still be abandoned. */
    char target[PATH_MAX];       /* Receives the files, under their full paths. */
    /* All are "" unless setup has created this node's Garage. The data stays on its file system. */
    char garage_directory[PATH_MAX], garage_target[PATH_MAX], metadata_target[PATH_MAX];
};

/* Whether a purge has kept a config.yml with roles, which cannot work without its cluster. */
bool setup_reset_has_orphaned_registry(void);

/* Changes nothing. Call setup_reset_fini() even after a failure. */
int setup_reset_inspect(struct setup_reset *reset, struct err *err);
void setup_reset_fini(struct setup_reset *reset);

#endif
