/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * settings_keys - the tables of all keys of the configuration; everything else follows from them.
 */
#ifndef SUPERVISORD_SETTINGS_KEYS_H
#define SUPERVISORD_SETTINGS_KEYS_H

#include "supervisord/settings/syntax/key.h"

/* Each is ended by a key without name: of struct settings, and of its lists of larger structs. */
const struct key *settings_keys_root(void);
extern const struct key settings_keys_probe[]; /* of struct probe_params */

#endif
