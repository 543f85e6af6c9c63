/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * processes - finds the registries that run on this machine, and the container or unit of each.
 *
 * A process shows the configuration and the variables that are in effect, whatever has started it.
 */
#ifndef SUPERVISORD_SETUP_ADOPT_SOURCE_PROCESSES_H
#define SUPERVISORD_SETUP_ADOPT_SOURCE_PROCESSES_H

#include "base/arena.h"
#include "supervisord/tools/setup/adopt/source/inspect.h"

#define SETUP_PROCESSES_MAX        32
#define SETUP_PROCESSES_NAME_BYTES 256

struct setup_process {
    pid_t pid;
    char config_path[PATH_MAX], directory[PATH_MAX]; /* As the process sees them. */
    const char *engine;                              /* "podman", "docker" or NULL. */
    struct setup_inspect container;                  /* Only with `engine`. */
    char unit[SETUP_PROCESSES_NAME_BYTES]; /* The service whose main process it is, or "". */
    bool is_in_unknown_container;          /* Such as another user's. */
};

struct setup_processes {
    size_t count;
    struct setup_process items[SETUP_PROCESSES_MAX];
};

/* Leaves out the registries of regha. Free the list even after a failure. */
int setup_processes_find(struct setup_processes **ret_processes, struct err *err);
void setup_processes_free(struct setup_processes **processes);

/* Returns the name of the container or the unit, or else the path of config.yml. */
const char *setup_processes_get_name(const struct setup_process *process);

/* Returns the variables that concern a registry and its storage, in a list that ends with NULL. */
int setup_processes_read_environment(const struct setup_process *process, struct arena *arena,
                                     const char ***ret_environment, struct err *err);

#endif
