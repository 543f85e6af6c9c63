/* SPDX-License-Identifier: GPL-2.0-or-later */
/* networks - sets a registry's allowed_networks, and checks that the nodes can enforce it. */
#ifndef SUPERVISORD_ADMIN_CONFIG_NETWORKS_H
#define SUPERVISORD_ADMIN_CONFIG_NETWORKS_H

#include "supervisord/settings/settings.h"

#define ADMIN_NETWORKS_VALUE_BYTES (2 * ALLOWED_NETWORKS_TEXT_BYTES)

/* Formats the list in the syntax of regha.conf. */
void admin_networks_format_value(const struct allowed_networks *list,
                                 char ret_value[ADMIN_NETWORKS_VALUE_BYTES]);

/*
 * Writes `list` into the text of regha.conf, or removes the key if the list is not set. `text` and
 * the result are those of settings_edit_set().
 */
int admin_networks_edit(char **text, size_t registry_index, const struct allowed_networks *list,
                        struct err *err);

/* Whether a registry of `former` gets its first list, or loses a network. */
bool admin_networks_are_narrowed(const struct settings *settings, const struct settings *former);

#endif
