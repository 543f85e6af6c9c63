/* SPDX-License-Identifier: GPL-2.0-or-later */
/* derive/cache - validates pull-through caches, and fills in their defaults. */
#ifndef SUPERVISORD_SETTINGS_DERIVE_CACHE_H
#define SUPERVISORD_SETTINGS_DERIVE_CACHE_H

#include "supervisord/settings/derive/defaults.h"

/* Sets what does not depend on config.yml. */
void settings_cache_fill_defaults(struct defaults_context *defaults,
                                  struct settings_registry *registry);

/* For a managed cache, this replaces the defaults and the probes of the storage. */
void settings_cache_derive_managed(struct defaults_context *defaults,
                                   struct settings_registry *registry,
                                   const struct registry_config_info *info);

/* Call when all registries have their defaults. */
void settings_cache_mark_auxiliary(struct settings *settings);

#endif
