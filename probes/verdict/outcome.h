/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * verdict/outcome - sets the outcome of a probe attempt and builds its message.
 *
 * Pure: no I/O, clock or global state. The printf-style functions append to the result message. The
 * probe_outcome_set_*() functions also set the outcome. They always return true, meaning "the
 * attempt is finished", so that an evaluator can return their result directly.
 */
#ifndef PROBES_VERDICT_OUTCOME_H
#define PROBES_VERDICT_OUTCOME_H

#include "probes/verdict/observation.h"

/* A short string that is returned by value, so that `.text` can be passed directly to "%s". */
struct probe_outcome_short_text {
    char text[101];
};

/*
 * Formats a duration such as "0.4 ms", "19 ms" or "1.5 s". Values below 10 get one decimal, unless
 * they are whole.
 */
struct probe_outcome_short_text probe_outcome_format_duration(int64_t duration_ns);

/*
 * Makes an untrusted string safe to display: keeps at most 100 bytes, and replaces quotes and
 * unprintable characters with '?'.
 */
struct probe_outcome_short_text probe_outcome_sanitize_text(const char *untrusted_text);

__attribute__((format(printf, 2, 3))) bool probe_outcome_set_success(struct probe_verdict *verdict,
                                                                     const char *format, ...);
__attribute__((format(printf, 3, 4))) bool
probe_outcome_set_failure(struct probe_verdict *verdict, enum probe_failure_reason reason,
                          const char *format, ...);
__attribute__((format(printf, 3, 4))) bool
probe_outcome_set_unknown(struct probe_verdict *verdict, enum probe_failure_reason reason,
                          const char *format, ...);

__attribute__((format(printf, 2, 3))) void
probe_outcome_append_message(struct probe_verdict *verdict, const char *format, ...);

/* Appends the status and the duration of the response, such as "HTTP 200 in 2 ms". */
void probe_outcome_append_status(struct probe_verdict *verdict,
                                 const struct probe_observation *observation);

/*
 * Appends a message that the response comes from the wrong kind of server. `expected_server`
 * describes the right kind.
 */
void probe_outcome_append_wrong_server_text(struct probe_verdict *verdict,
                                            const struct probe_reply *reply,
                                            const char *expected_server);

/* Like probe_outcome_append_wrong_server_text(), but also sets the outcome to failure. */
bool probe_outcome_fail_as_wrong_server(struct probe_verdict *verdict,
                                        const struct probe_reply *reply,
                                        const char *expected_server);

#endif
