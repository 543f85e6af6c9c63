/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * outcome - the reply to `bundle admin outcome` and `bundle admin publish`, which regha-admin reads.
 *
 * The reply is one line, "KEYWORD" or "KEYWORD: REASON". Only the reason may be reworded, because the
 * two programs can be of different releases.
 */
#ifndef SUPERVISORD_BUNDLE_OUTCOME_H
#define SUPERVISORD_BUNDLE_OUTCOME_H

#include <stdio.h>

enum bundle_outcome {
    BUNDLE_OUTCOME_PENDING,
    BUNDLE_OUTCOME_SERVING,
    BUNDLE_OUTCOME_DEFERRED, /* The trial cannot begin until an operator's override ends. */
    BUNDLE_OUTCOME_FAILED,
    BUNDLE_OUTCOME_COUNT,
};

void bundle_outcome_write_serving(FILE *out);
__attribute__((format(printf, 3, 4))) void
bundle_outcome_write(FILE *out, enum bundle_outcome outcome, const char *reason_format, ...);

/* An unknown keyword counts as pending. */
enum bundle_outcome bundle_outcome_parse(const char *line);

#endif
