/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * check/report - turns the findings of the settings checks into readable errors and warnings.
 */
#ifndef SUPERVISORD_SETTINGS_CHECK_REPORT_H
#define SUPERVISORD_SETTINGS_CHECK_REPORT_H

#include "supervisord/settings/model/model.h"
#include "supervisord/settings/syntax/diagnostic.h"
#include "supervisord/settings/syntax/value_origin.h"

struct settings_reporter {
    const struct settings *settings;
    /* Path of regha.conf; shown in messages that have no line of their own. */
    const char *main_config_path;
    struct diagnostics *errors;
    struct diagnostics *warnings;
};

/* Runs all checks and reports their findings. Returns 0 or -ENOMEM. */
int settings_report_all_findings(const struct settings_reporter *reporter);

/*
 * Adds a message about `field`, with its line and key path, to `list` (the errors or the warnings).
 */
__attribute__((format(printf, 4, 5))) void
settings_report_field_problem(const struct settings_reporter *reporter,
                              struct diagnostics *diagnostics, const void *field,
                              const char *format, ...);

#endif
