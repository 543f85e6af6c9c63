/* SPDX-License-Identifier: GPL-2.0-or-later */
/* old_registry - the docker-registry that a machine has before regha. Changes nothing. */
#ifndef SUPERVISORD_SETUP_ADOPT_OLD_REGISTRY_H
#define SUPERVISORD_SETUP_ADOPT_OLD_REGISTRY_H

#include "supervisord/distribution/registry_yaml.h"
#include "supervisord/tools/backup/location.h"
#include "supervisord/tools/setup/model/answers.h"

struct setup_old_registry {
    struct registry_config_info info;
    struct backup_location location;
    struct setup_answers values; /* Only the port and the storage. */
};

/* Reads config.yml. Fails for a pull-through cache, and for a storage that regha cannot read. */
int setup_old_registry_load(struct setup_old_registry *ret_old, struct err *err);
void setup_old_registry_fini(struct setup_old_registry *old);

/* Returns 0 if the storage has images, and otherwise a negative errno with the reason. */
int setup_old_registry_check_images(const struct setup_old_registry *old, struct err *err);

bool setup_old_registry_has_same_storage(const struct registry_config_info *a,
                                         const struct registry_config_info *b);

bool setup_old_registry_is_running(const struct setup_old_registry *old);

#endif
