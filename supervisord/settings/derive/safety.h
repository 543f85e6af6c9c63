/* SPDX-License-Identifier: GPL-2.0-or-later */
/* derive/safety - the defaults and checks that keep a registry's images private and recoverable. */
#ifndef SUPERVISORD_SETTINGS_DERIVE_SAFETY_H
#define SUPERVISORD_SETTINGS_DERIVE_SAFETY_H

#include "supervisord/settings/derive/defaults.h"

/* Sets the defaults that hold until config.yml is known. */
void settings_safety_fill_defaults(const struct defaults_context *defaults,
                                   struct settings_registry *registry);

/* Corrects those defaults for a cache, and checks config.yml against them. */
void settings_safety_apply(struct defaults_context *defaults, struct settings_registry *registry,
                           const struct registry_config_info *info);

/* Whether several nodes use a local storage that regha.conf does not declare to be the same one. */
bool settings_safety_has_undeclared_storage(const struct settings *settings,
                                            const struct settings_registry *registry,
                                            const struct registry_config_info *info);

#endif
