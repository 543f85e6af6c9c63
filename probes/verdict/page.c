/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Evaluates the probes that make a single HTTP request: http and harbor. */
#include "probes/verdict/facts.h"
#include "probes/verdict/outcome.h"

static const struct probe_status_range default_status_range = {200, 399};

static const struct probe_status_range *accepted_ranges(const struct probe_params *params,
                                                        size_t *ret_count)
{
    *ret_count = params->status_count > 0 ? params->status_count : 1;
    return params->status_count > 0 ? params->status : &default_status_range;
}

static bool is_status_accepted(const struct probe_params *params, int status)
{
    size_t count;
    const struct probe_status_range *const ranges = accepted_ranges(params, &count);

    for (size_t i = 0; i < count; i++)
        if (status >= ranges[i].min && status <= ranges[i].max)
            return true;
    return false;
}

/* Reports an unexpected status and lists the accepted ones, such as "200 to 299 or 401". */
static bool fail_with_status(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    const struct probe_params *const params = facts->params;
    const bool is_denied = facts->reply->status == 401 && params->credentials[0] != '\0';
    size_t count;
    const struct probe_status_range *const ranges = accepted_ranges(params, &count);

    for (size_t i = 0; i < count; i++) {
        probe_outcome_append(verdict, "%s%d", i > 0 ? " or " : ", wanted ", ranges[i].min);
        if (ranges[i].max != ranges[i].min)
            probe_outcome_append(verdict, " to %d", ranges[i].max);
    }
    return probe_outcome_failure(verdict, is_denied ? PROBE_REASON_DENIED : PROBE_REASON_STATUS,
                                 "");
}

static bool evaluate_body(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    const char *const json_path = facts->params->expected.json;

    switch (facts->web != NULL ? facts->web->body : PROBE_WEB_BODY_MATCHES) {
    case PROBE_WEB_BODY_MATCHES:
        break;
    case PROBE_WEB_BODY_TOO_LONG:
        return probe_outcome_failure(verdict, PROBE_REASON_CONTENT,
                                     ", but the body is longer than 16 KB");
    case PROBE_WEB_BODY_DIFFERS:
        return probe_outcome_failure(verdict, PROBE_REASON_CONTENT,
                                     ", but the body is not as wanted");
    case PROBE_WEB_BODY_NO_JSON:
        return probe_outcome_failure(verdict, PROBE_REASON_CONTENT, ", but the body is no JSON");
    case PROBE_WEB_BODY_NO_MEMBER:
        return probe_outcome_failure(verdict, PROBE_REASON_CONTENT, ", but the body has no %s",
                                     probe_outcome_sanitize(json_path).text);
    case PROBE_WEB_BODY_OTHER_VALUE:
        return probe_outcome_failure(verdict, PROBE_REASON_CONTENT, ", but %s is \"%s\"",
                                     probe_outcome_sanitize(json_path).text,
                                     probe_outcome_sanitize(facts->web->found_value).text);
    case PROBE_WEB_BODY_UNCHECKED:
        return probe_outcome_unknown(verdict, PROBE_REASON_OTHER,
                                     ", but regha had no memory to look at the body");
    }
    return probe_outcome_success(verdict, "");
}

bool probe_verdict_page_http(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    const struct probe_params *const params = facts->params;
    const struct probe_reply *const reply = facts->reply;

    probe_outcome_append(verdict, "%d in %s", reply->status,
                         probe_outcome_format_duration(facts->elapsed_ns).text);
    if (!is_status_accepted(params, reply->status))
        return fail_with_status(facts, verdict);
    if (params->expected.header[0] != '\0' && !reply->header_matches)
        return probe_outcome_failure(verdict, PROBE_REASON_CONTENT, "%s%s",
                                     reply->has_expected_header
                                         ? ", but the header has another value than "
                                         : ", but without the header ",
                                     probe_outcome_sanitize(params->expected.header).text);
    return evaluate_body(facts, verdict);
}

/* Harbor's health endpoint always returns 200; the real state is in its list of components. */
bool probe_verdict_page_harbor(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    const enum probe_web_body body = facts->web != NULL ? facts->web->body : PROBE_WEB_BODY_NO_JSON;
    const bool is_ok = facts->reply->status == 200;

    if (is_ok && (body == PROBE_WEB_BODY_NO_JSON ||
                  (body == PROBE_WEB_BODY_NO_MEMBER && facts->web->found_value[0] == '\0')))
        return probe_outcome_fail_wrong_server(verdict, facts->reply, "the health of a Harbor");
    probe_outcome_append(verdict, "%d in %s", facts->reply->status,
                         probe_outcome_format_duration(facts->elapsed_ns).text);
    if (!is_ok)
        return probe_outcome_failure(verdict, PROBE_REASON_STATUS, "");
    if (body == PROBE_WEB_BODY_OTHER_VALUE)
        return probe_outcome_failure(verdict, PROBE_REASON_CONTENT, ", unhealthy: %s",
                                     probe_outcome_sanitize(facts->web->found_value).text);
    if (body == PROBE_WEB_BODY_NO_MEMBER)
        return probe_outcome_failure(verdict, PROBE_REASON_CONTENT,
                                     ", but it has no component \"%s\"",
                                     probe_outcome_sanitize(facts->web->found_value).text);
    return evaluate_body(facts, verdict);
}
