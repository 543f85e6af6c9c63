/* SPDX-License-Identifier: GPL-2.0-or-later */
/* probe_image - pushes the empty image that the health probe reads to this node's registry. */
#ifndef SUPERVISORD_SETUP_SYSTEM_PROBE_IMAGE_H
#define SUPERVISORD_SETUP_SYSTEM_PROBE_IMAGE_H

#include "supervisord/distribution/registry_yaml.h"
#include "supervisord/settings/settings.h"

/* Prints what to do if the push fails. */
void setup_probe_image_push(const struct settings *settings,
                            const struct registry_config_info *registry);

#endif
