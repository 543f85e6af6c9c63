/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * check/probe - validates the keys and the URL of one probe in regha.conf.
 *
 * Pure: no I/O, clock or global state.
 */
#ifndef SUPERVISORD_SETTINGS_CHECK_PROBE_H
#define SUPERVISORD_SETTINGS_CHECK_PROBE_H

#include "supervisord/settings/check/finding.h"

/* Checks that the probe's configuration keys, except `url`, apply to its type and are valid. */
void settings_check_probe_keys(struct settings_checker *checker, const struct probe_params *probe);

/* Checks that the URL is well formed and that its scheme suits the probe's type. */
void settings_check_probe_url(struct settings_checker *checker, const struct probe_params *probe);

/*
 * Returns an error code if the probe's type does not support the key stored at `offset`, otherwise
 * SETTINGS_FAULT_NONE.
 */
enum settings_fault settings_check_probe_key_applies(const struct probe_params *probe,
                                                     size_t offset);

#endif
