/* SPDX-License-Identifier: GPL-2.0-or-later */
/* override - reads the services that `compose config` prints, and writes the change of plan.h as YAML. */
#ifndef SUPERVISORD_SETUP_ADOPT_COMPOSE_OVERRIDE_H
#define SUPERVISORD_SETUP_ADOPT_COMPOSE_OVERRIDE_H

#include "supervisord/distribution/yaml_tree.h"
#include "supervisord/tools/setup/adopt/compose/plan.h"
#include "supervisord/tools/setup/adopt/source/inspect.h"

#define SETUP_COMPOSE_OVERRIDE_ACTIVATOR "/usr/bin/systemd-socket-activate"
#define SETUP_COMPOSE_OVERRIDE_FORWARDER "/lib/systemd/systemd-socket-proxyd"

struct setup_compose_override_input {
    const struct yaml_tree_node *services;
    const struct setup_inspect *container;
    const char *listen_address; /* "PORT" or "HOST:PORT". */
    const char *const *mounts;  /* Of the host's programs and libraries, and then NULL. */
};

/* Sets the plan's `change` and `dependents`. Fails if the change would break another service. */
int setup_compose_override_plan(const struct setup_compose_override_input *input,
                                struct setup_compose_plan *plan, struct err *err);

/* Whether the container belongs to one of the plan's `dependents`. */
bool setup_compose_override_is_dependent(const struct setup_compose_plan *plan,
                                         const struct setup_inspect *container);

/* `target` is the cluster's "VIP:PORT". Returns a string from malloc(), or NULL. */
char *setup_compose_override_format(const struct setup_compose_plan *plan, const char *target);

/* Merges that text into a Compose file, which is a string from malloc(). */
int setup_compose_override_merge(char **text, const char *change, struct err *err);

#endif
