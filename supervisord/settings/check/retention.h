/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * check/retention - validates gc's retention rules.
 *
 * Pure: no I/O, clock or global state.
 */
#ifndef SUPERVISORD_SETTINGS_CHECK_RETENTION_H
#define SUPERVISORD_SETTINGS_CHECK_RETENTION_H

#include "supervisord/settings/check/finding.h"

void settings_check_retention_rules(struct settings_checker *checker, const struct settings_gc *gc);

#endif
