/* SPDX-License-Identifier: GPL-2.0-or-later */
/* starter - finds out what starts a running registry, and so what stops it for good. */
#ifndef SUPERVISORD_SETUP_ADOPT_SOURCE_STARTER_H
#define SUPERVISORD_SETUP_ADOPT_SOURCE_STARTER_H

#include "supervisord/tools/setup/adopt/source/processes.h"
#include "supervisord/tools/setup/adopt/source/stop.h"

/* Adds the actions, or a manual step. Returns 1 if a stop removes the container, and otherwise 0. */
int setup_starter_plan_stop(const struct setup_process *process, struct setup_stop *stop,
                            struct err *err);

/* Whether the command lines of a unit, as `systemctl show` prints them, start this container. */
bool setup_starter_starts_container(const char *commands, const char *engine, const char *name);

/* The service that starts the Compose project of a container. */
struct setup_starter_project_unit {
    char name[SETUP_PROCESSES_NAME_BYTES]; /* "" if there is none. */
    size_t start_count;    /* Of its `up` and `start` commands, which may be for other projects. */
    bool selects_files;    /* Compose then ignores an override file. */
    bool is_in_foreground; /* The unit ends with the project's last container. */
    bool ends_with_any_container, has_environment, deletes_volumes;
};

int setup_starter_find_project_unit(const struct setup_process *process,
                                    struct setup_starter_project_unit *ret_unit, struct err *err);

/* `properties` are a unit's, and `files` are the project's. Fills all of `ret_unit` but the name. */
bool setup_starter_starts_project(const char *properties, const char *directory, const char *files,
                                  struct setup_starter_project_unit *ret_unit);

/* Whether a script of the project, of cron or of a unit starts the project with -f. */
bool setup_starter_script_selects_files(const char *directory);

/* Plans the stop of a container that the systemd unit `unit` starts. */
int setup_starter_plan_stop_with_unit(const struct setup_process *process, const char *unit,
                                      struct setup_stop *stop, struct err *err);

#endif
