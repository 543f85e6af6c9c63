/* SPDX-License-Identifier: GPL-2.0-or-later */
/* starter - finds out what starts a running registry, and so what stops it for good. */
#ifndef SUPERVISORD_SETUP_SOURCE_STARTER_H
#define SUPERVISORD_SETUP_SOURCE_STARTER_H

#include "supervisord/tools/setup/source/processes.h"
#include "supervisord/tools/setup/source/stop.h"

/* Adds the actions, or a manual step. Returns 1 if a stop removes the container, and otherwise 0. */
int setup_starter_plan_stop(const struct setup_process *process, struct setup_stop *stop,
                            struct err *err);

/* Whether the command lines of a unit, as `systemctl show` prints them, start this container. */
bool setup_starter_starts_container(const char *commands, const char *engine, const char *name);

#endif
