/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/bundle/outcome.h"

#include <stdarg.h>
#include <string.h>

static const char *const keywords[BUNDLE_OUTCOME_COUNT] = {
    [BUNDLE_OUTCOME_PENDING] = "pending",
    [BUNDLE_OUTCOME_SERVING] = "serving",
    [BUNDLE_OUTCOME_DEFERRED] = "deferred",
    [BUNDLE_OUTCOME_FAILED] = "failed",
};

void bundle_outcome_write_serving(FILE *out)
{
    fprintf(out, "%s\n", keywords[BUNDLE_OUTCOME_SERVING]);
}

void bundle_outcome_write(FILE *out, enum bundle_outcome outcome, const char *reason_format, ...)
{
    va_list arguments;

    fprintf(out, "%s: ", keywords[outcome]);
    va_start(arguments, reason_format);
    vfprintf(out, reason_format, arguments);
    va_end(arguments);
    fputc('\n', out);
}

enum bundle_outcome bundle_outcome_parse(const char *line)
{
    const size_t length = strcspn(line, ":\n");

    for (enum bundle_outcome outcome = 0; outcome < BUNDLE_OUTCOME_COUNT; outcome++)
        if (strlen(keywords[outcome]) == length && memcmp(line, keywords[outcome], length) == 0)
            return outcome;
    return BUNDLE_OUTCOME_PENDING;
}
