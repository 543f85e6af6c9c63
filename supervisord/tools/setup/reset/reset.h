/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * reset - stops regha on this node, and moves its configuration, keys, state and Garage data aside.
 *
 * Only runtime files and generated drop-ins are deleted. A file moves after those that it names, so
 * a reset can be repeated after a failure. The callers decide whether the node may be reset.
 */
#ifndef SUPERVISORD_SETUP_RESET_RESET_H
#define SUPERVISORD_SETUP_RESET_RESET_H

#include <limits.h>
#include <stdio.h>

#include "supervisord/settings/settings.h"

#define SETUP_RESET_DIR "/var/lib/regha-reset"

struct setup_reset {
    struct settings *settings; /* NULL if regha.conf is missing or invalid. */
    bool has_config;
    bool undoes_adoption;  /* The old registry gets its files back. */
    char target[PATH_MAX]; /* Receives the files, under their full paths. */
    /* Both are "" unless setup has created this node's Garage. The data stays on its file system. */
    char garage_directory[PATH_MAX], garage_target[PATH_MAX];
    /* The same for a separate metadata directory. */
    char metadata_directory[PATH_MAX], metadata_target[PATH_MAX];
};

/* Whether a purge has kept a config.yml with roles, which cannot work without its cluster. */
bool setup_reset_has_orphaned_registry(void);

/* Changes nothing. Call setup_reset_fini() even after a failure. */
int setup_reset_inspect(struct setup_reset *ret_reset, struct err *err);
void setup_reset_fini(struct setup_reset *reset);

void setup_reset_print_plan(const struct setup_reset *reset, FILE *out);

/* Call these in order. The first waits for running transfers. */
int setup_reset_stop(const struct setup_reset *reset, struct err *err);
int setup_reset_move(const struct setup_reset *reset, struct err *err);

#endif
