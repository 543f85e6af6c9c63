/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * check/check - checks that involve several keys: unique names, references and inequalities.
 *
 * Pure: no I/O, clock or global state. Runs after the defaults are filled in, and returns a list of
 * findings: each is an error or warning code and the field concerned. faults.h defines the
 * messages, and report.c writes them. A value that the parser has rejected is zero or empty here
 * and is skipped. Sources: RFC 9568 sections 5.1.2, 5.2 and 6.1, RFC 3768 section 5.3.7, RFC 2338
 * section 5.3.6.
 */
#ifndef SUPERVISORD_SETTINGS_CHECK_CHECK_H
#define SUPERVISORD_SETTINGS_CHECK_CHECK_H

#include "supervisord/settings/check/finding.h"

/*
 * Validates settings whose defaults are filled in. Stores up to `capacity` errors and warnings, and
 * returns their total number, which may be larger.
 */
size_t settings_check_all(const struct settings *settings, struct settings_finding *findings,
                          size_t capacity);

/*
 * Checks one NAME=value entry of the registry's `environment` setting; `text` must point into that
 * list. A variable must not override a value that regha reads from config.yml, because the probes
 * would then use the wrong address.
 */
enum settings_fault settings_check_environment_variable(const struct settings_registry *registry,
                                                        const char *text);

#endif
