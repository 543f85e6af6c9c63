/* SPDX-License-Identifier: GPL-2.0-or-later */
/* project - inspects the Compose project of an old registry, and tests the planned change. */
#ifndef SUPERVISORD_SETUP_ADOPT_COMPOSE_PROJECT_H
#define SUPERVISORD_SETUP_ADOPT_COMPOSE_PROJECT_H

#include "supervisord/tools/setup/adopt/compose/plan.h"
#include "supervisord/tools/setup/adopt/source/source.h"

bool setup_compose_project_exists(const struct setup_source *source);

/* Replaces the source's stop with what the plan leaves to do. A failure changes neither. */
int setup_compose_project_plan(struct setup_source *source, bool keeps_local_proxy,
                               struct setup_compose_plan *ret_plan, struct err *err);

/* Fails if `compose up` would start the old registry after the cutover, or take `port`. */
int setup_compose_project_check_steps(const struct setup_source *source, bool is_changed_by_adopt,
                                      uint16_t port, struct err *err);

#endif
