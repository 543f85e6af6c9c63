/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "probes/verdict/outcome.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "base/strbuf.h"

struct probe_outcome_short_text probe_outcome_format_duration(int64_t duration_ns)
{
    const int64_t clamped_ns = MAX(duration_ns, 0),
                  unit_ns = clamped_ns >= NS_PER_S ? NS_PER_S : NS_PER_MS;
    const char *const unit = unit_ns == NS_PER_S ? "s" : "ms";
    struct probe_outcome_short_text string;

    if (clamped_ns < 10 * unit_ns && (clamped_ns == 0 || clamped_ns % unit_ns != 0))
        snprintf(string.text, sizeof(string.text), "%" PRId64 ".%" PRId64 " %s",
                 clamped_ns / unit_ns, clamped_ns / (unit_ns / 10) % 10, unit);
    else
        snprintf(string.text, sizeof(string.text), "%" PRId64 " %s", clamped_ns / unit_ns, unit);
    return string;
}

struct probe_outcome_short_text probe_outcome_sanitize_text(const char *untrusted_text)
{
    struct probe_outcome_short_text string = {""};

    for (size_t i = 0; i < sizeof(string.text) - 1 && untrusted_text[i] != '\0'; i++) {
        const char c = untrusted_text[i];

        string.text[i] = (char)(c >= ' ' && c <= '~' && c != '"' ? c : '?');
    }
    return string;
}

__attribute__((format(printf, 2, 0))) static void append_message(struct probe_verdict *verdict,
                                                                 const char *format, va_list args)
{
    struct strbuf text = {
        .data = verdict->text, .size = sizeof(verdict->text), .length = strlen(verdict->text)};

    strbuf_vformat(&text, format, args);
}

#define APPEND_VARARGS(verdict, format)                                                            \
    do {                                                                                           \
        va_list args;                                                                              \
        va_start(args, format);                                                                    \
        append_message(verdict, format, args);                                                     \
        va_end(args);                                                                              \
    } while (0)

void probe_outcome_append_message(struct probe_verdict *verdict, const char *format, ...)
{
    APPEND_VARARGS(verdict, format);
}

bool probe_outcome_set_success(struct probe_verdict *verdict, const char *format, ...)
{
    APPEND_VARARGS(verdict, format);
    verdict->outcome = PROBE_OUTCOME_SUCCESS;
    return true;
}

bool probe_outcome_set_failure(struct probe_verdict *verdict, enum probe_failure_reason reason,
                               const char *format, ...)
{
    APPEND_VARARGS(verdict, format);
    verdict->outcome = PROBE_OUTCOME_FAILURE;
    verdict->reason = reason;
    return true;
}

bool probe_outcome_set_unknown(struct probe_verdict *verdict, enum probe_failure_reason reason,
                               const char *format, ...)
{
    APPEND_VARARGS(verdict, format);
    verdict->outcome = PROBE_OUTCOME_UNKNOWN;
    verdict->reason = reason;
    return true;
}

void probe_outcome_append_status(struct probe_verdict *verdict,
                                 const struct probe_observation *observation)
{
    probe_outcome_append_message(verdict, "HTTP %d in %s", observation->reply->status,
                                 probe_outcome_format_duration(observation->elapsed_ns).text);
}

void probe_outcome_append_wrong_server_text(struct probe_verdict *verdict,
                                            const struct probe_reply *reply,
                                            const char *expected_server)
{
    probe_outcome_append_message(verdict, "HTTP %d", reply->status);
    if (reply->server_header[0] != '\0')
        probe_outcome_append_message(verdict, " from \"%s\"",
                                     probe_outcome_sanitize_text(reply->server_header).text);
    if (reply->is_html)
        probe_outcome_append_message(verdict, " with an HTML page");
    /* This message comes from Go's net/http, which MinIO and registries use. */
    if (probe_reply_body_starts_with(reply, "Client sent an HTTP request to an HTTPS server"))
        probe_outcome_append_message(verdict, " (the server requires https)");
    probe_outcome_append_message(verdict, ", expected %s", expected_server);
}

bool probe_outcome_fail_as_wrong_server(struct probe_verdict *verdict,
                                        const struct probe_reply *reply,
                                        const char *expected_server)
{
    probe_outcome_append_wrong_server_text(verdict, reply, expected_server);
    return probe_outcome_set_failure(verdict, PROBE_REASON_BAD_CONTENT, "");
}
