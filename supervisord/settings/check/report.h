/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * settings_judge - what supervisord/settings/settings_check.c finds, as sentences for people.
 */
#ifndef SUPERVISORD_SETTINGS_CHECK_REPORT_H
#define SUPERVISORD_SETTINGS_CHECK_REPORT_H

#include "supervisord/settings/model/model.h"
#include "supervisord/settings/syntax/diagnostic.h"
#include "supervisord/settings/syntax/origin.h"

struct settings_reporter {
    const struct settings *settings;
    const char *main_path; /* for what has no line of its own */
    struct diagnostics *errors;
    struct diagnostics *warnings;
};

/* 0 or -ENOMEM. */
int settings_report_all(const struct settings_reporter *reporter);

/*
 * One sentence about `field`, at its line and with its path, as a mistake or a warning: by `list`.
 */
__attribute__((format(printf, 4, 5))) void
settings_report_field(const struct settings_reporter *reporter, struct diagnostics *list,
                      const void *field, const char *format, ...);

#endif
