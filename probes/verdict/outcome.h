/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * verdict/outcome - gives a verdict its outcome and its sentence.
 *
 * Pure. Formats are those of printf(); what they give is added to the sentence. The
 * first three end a judgement, and return true for judges to return.
 */
#ifndef PROBES_VERDICT_OUTCOME_H
#define PROBES_VERDICT_OUTCOME_H

#include "probes/verdict/facts.h"

/* Returned by value, so that `.text` can be an argument for "%s". */
struct probe_outcome_string {
    char text[101];
};

/* With one decimal below ten units, unless it is a whole number: "0.4 ms", "19 ms", "1.5 s". */
struct probe_outcome_string probe_outcome_format_duration(int64_t duration_ns);

/* At most 100 bytes of another host's string, with '?' for quotes and unprintable characters. */
struct probe_outcome_string probe_outcome_sanitize(const char *untrusted);

__attribute__((format(printf, 2, 3))) bool probe_outcome_success(struct probe_verdict *verdict,
                                                                 const char *format, ...);
__attribute__((format(printf, 3, 4))) bool probe_outcome_failure(struct probe_verdict *verdict,
                                                                 enum probe_reason reason,
                                                                 const char *format, ...);
__attribute__((format(printf, 3, 4))) bool probe_outcome_unknown(struct probe_verdict *verdict,
                                                                 enum probe_reason reason,
                                                                 const char *format, ...);

__attribute__((format(printf, 2, 3))) void probe_outcome_append(struct probe_verdict *verdict,
                                                                const char *format, ...);

/* Appends a description of a response that comes from another kind of server than `expected`. */
void probe_outcome_append_wrong_server(struct probe_verdict *verdict,
                                       const struct probe_reply *reply, const char *expected);

/* Like probe_outcome_add_wrong_server(), but also finishes the verdict as a failure. */
bool probe_outcome_fail_wrong_server(struct probe_verdict *verdict, const struct probe_reply *reply,
                                     const char *expected);

#endif
