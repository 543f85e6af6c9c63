/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * services - stops the registry of a Compose project, starts the relay, and undoes both.
 *
 * Each function can be repeated, and does nothing for a plan without a project. `target` is "VIP:PORT".
 */
#ifndef SUPERVISORD_SETUP_ADOPT_COMPOSE_SERVICES_H
#define SUPERVISORD_SETUP_ADOPT_COMPOSE_SERVICES_H

#include <stdio.h>

#include "base/err.h"
#include "supervisord/tools/setup/adopt/compose/plan.h"

void setup_compose_services_print_plan(const struct setup_compose_plan *plan, const char *target,
                                       FILE *out);
int setup_compose_services_stop(const struct setup_compose_plan *plan, const char *target,
                                struct err *err);
int setup_compose_services_start(const struct setup_compose_plan *plan, struct err *err);
int setup_compose_services_undo(const struct setup_compose_plan *plan, struct err *err);

/* Prints what the way back needs if the images are in an unnamed volume. */
void setup_compose_services_print_volume(const struct setup_compose_plan *plan, FILE *out);

/* These commands also work after `compose down`. */
void setup_compose_services_print_undo_commands(const struct setup_compose_plan *plan, FILE *out);

#endif
