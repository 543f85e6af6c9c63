/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * keys - the tables of all configuration keys, which drive parsing, defaults, the dump and the
 * manual.
 */
#ifndef SUPERVISORD_SETTINGS_KEYS_H
#define SUPERVISORD_SETTINGS_KEYS_H

#include "supervisord/settings/syntax/config_key.h"

/* Returns the table for struct settings. Every table ends with a key whose name is NULL. */
const struct config_key *settings_keys_get_root_table(void);
extern const struct config_key settings_keys_for_probe[]; /* Table for struct probe_params. */

#endif
