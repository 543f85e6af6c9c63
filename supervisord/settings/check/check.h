/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * settings_check - what no key can judge alone: names that must differ or be known, inequalities.
 *
 * Pure. Works on completed settings and says what is wrong and where; settings_faults.h has the
 * sentences, which settings_judge.c writes. A value that its key has refused is zero or empty here,
 * and is passed over. Source: RFC 9568 sections 5.1.2, 5.2 and 6.1, RFC 3768 section 5.3.7, RFC
 * 2338 section 5.3.6.
 */
#ifndef SUPERVISORD_SETTINGS_CHECK_CHECK_H
#define SUPERVISORD_SETTINGS_CHECK_CHECK_H

#include "supervisord/settings/check/finding.h"

/*
 * Judge completed settings. Fills up to `room` findings and returns how many there are, which may
 * be more.
 */
size_t settings_check_all(const struct settings *settings, struct settings_finding *findings,
                          size_t capacity);

/*
 * Checks which variables a registry may be given: none that overrules what regha reads of its
 * configuration, for the probes would ask where it does not listen. `text` is one of its own.
 */
enum settings_fault settings_check_environment_variable(const struct settings_registry *registry,
                                                        const char *text);

#endif
