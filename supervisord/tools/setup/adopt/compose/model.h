/* SPDX-License-Identifier: GPL-2.0-or-later */
/* model - compares what `compose config` prints with a container, a volume or a port. */
#ifndef SUPERVISORD_SETUP_ADOPT_COMPOSE_MODEL_H
#define SUPERVISORD_SETUP_ADOPT_COMPOSE_MODEL_H

#include <stdint.h>

#include "supervisord/distribution/yaml_tree.h"

#define SETUP_COMPOSE_FOR_EACH(item, node)                                                         \
    for (const struct yaml_tree_item *item = setup_compose_model_get_first(node); item;            \
         item = item->next)

/* Accepts NULL. */
const struct yaml_tree_item *setup_compose_model_get_first(const struct yaml_tree_node *node);

struct setup_compose_model_instance {
    const struct yaml_tree_node *container, *image; /* From `docker inspect`. */
};

/* Returns the key of the service in which a new container would differ, or NULL. */
const char *
setup_compose_model_find_difference(const struct yaml_tree_node *root, const char *service_name,
                                    const struct setup_compose_model_instance *instance);

/* Returns another service that the change of the registry has stopped or made a relay, or NULL. */
const char *setup_compose_model_find_side_effect(const struct yaml_tree_node *old_services,
                                                 const struct yaml_tree_node *new_services,
                                                 const char *registry);

bool setup_compose_model_is_external_volume(const struct yaml_tree_node *root, const char *name);

/* Whether `compose up` starts a container for it. Accepts NULL. */
bool setup_compose_model_is_started(const struct yaml_tree_node *service);
bool setup_compose_model_publishes(const struct yaml_tree_node *service, uint16_t host_port);

#endif
