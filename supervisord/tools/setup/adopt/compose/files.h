/* SPDX-License-Identifier: GPL-2.0-or-later */
/* files - writes the change of a Compose project, and keeps the original of each file that it edits. */
#ifndef SUPERVISORD_SETUP_ADOPT_COMPOSE_FILES_H
#define SUPERVISORD_SETUP_ADOPT_COMPOSE_FILES_H

#include <stdio.h>

#include "base/err.h"
#include "supervisord/tools/setup/adopt/compose/plan.h"

/* Sets the facts about the project's directory. */
void setup_compose_files_inspect(const struct setup_compose_plan *plan,
                                 struct setup_compose_facts *facts);

/* Fails unless the change can be written, and Compose accepts it. The caller frees the resulting model. */
int setup_compose_files_check(const struct setup_compose_plan *plan, char **ret_model,
                              struct err *err);

/* Both can be repeated. `target` is the cluster's "VIP:PORT". */
int setup_compose_files_write(const struct setup_compose_plan *plan, const char *target,
                              struct err *err);

/* With `out`, this only prints the commands. */
int setup_compose_files_restore(const struct setup_compose_plan *plan, FILE *out, struct err *err);

void setup_compose_files_print_change(const struct setup_compose_plan *plan, const char *target,
                                      FILE *out);

#endif
