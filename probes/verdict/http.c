/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Evaluates an http probe, and the response of Harbor's health API. */
#include "probes/verdict/observation.h"
#include "probes/verdict/outcome.h"

static const struct probe_status_range default_status_range = {200, 399};

static const struct probe_status_range *
get_accepted_status_ranges(const struct probe_params *params, size_t *ret_count)
{
    *ret_count = params->status_range_count > 0 ? params->status_range_count : 1;
    return params->status_range_count > 0 ? params->status_ranges : &default_status_range;
}

static bool is_status_accepted(const struct probe_params *params, int status)
{
    size_t count;
    const struct probe_status_range *const ranges = get_accepted_status_ranges(params, &count);

    for (size_t i = 0; i < count; i++)
        if (status >= ranges[i].min && status <= ranges[i].max)
            return true;
    return false;
}

/* Reports an unexpected status and lists the accepted ones, such as "200 to 299 or 401". */
static bool fail_with_http_status(const struct probe_observation *observation,
                                  struct probe_verdict *verdict)
{
    const struct probe_params *const params = observation->params;
    const bool is_denied = observation->reply->status == 401 && params->credential_name[0] != '\0';
    size_t count;
    const struct probe_status_range *const ranges = get_accepted_status_ranges(params, &count);

    for (size_t i = 0; i < count; i++) {
        probe_outcome_append_message(verdict, "%s%d", i > 0 ? " or " : ", expected ",
                                     ranges[i].min);
        if (ranges[i].max != ranges[i].min)
            probe_outcome_append_message(verdict, " to %d", ranges[i].max);
    }
    return probe_outcome_set_failure(
        verdict, is_denied ? PROBE_REASON_ACCESS_DENIED : PROBE_REASON_BAD_STATUS, "");
}

static bool evaluate_body(const struct probe_observation *observation,
                          struct probe_verdict *verdict)
{
    const char *const json_path = observation->params->expected.json_pointer;

    switch (observation->http != NULL ? observation->http->body_check : PROBE_HTTP_BODY_MATCHES) {
    case PROBE_HTTP_BODY_MATCHES:
        break;
    case PROBE_HTTP_BODY_TOO_LONG:
        return probe_outcome_set_failure(verdict, PROBE_REASON_BAD_CONTENT,
                                         ", but the body is longer than 16 KB");
    case PROBE_HTTP_BODY_PATTERN_MISMATCH:
        return probe_outcome_set_failure(verdict, PROBE_REASON_BAD_CONTENT,
                                         ", but the body does not match the expected pattern");
    case PROBE_HTTP_BODY_INVALID_JSON:
        return probe_outcome_set_failure(verdict, PROBE_REASON_BAD_CONTENT,
                                         ", but the body is not valid JSON");
    case PROBE_HTTP_BODY_JSON_MEMBER_MISSING:
        return probe_outcome_set_failure(verdict, PROBE_REASON_BAD_CONTENT,
                                         ", but the JSON body has no %s",
                                         probe_outcome_sanitize_text(json_path).text);
    case PROBE_HTTP_BODY_JSON_VALUE_MISMATCH:
        return probe_outcome_set_failure(
            verdict, PROBE_REASON_BAD_CONTENT, ", but %s is \"%s\"",
            probe_outcome_sanitize_text(json_path).text,
            probe_outcome_sanitize_text(observation->http->found_json_value).text);
    case PROBE_HTTP_BODY_CHECK_NO_MEMORY:
        return probe_outcome_set_unknown(verdict, PROBE_REASON_OTHER,
                                         ", but regha ran out of memory while checking the body");
    }
    return probe_outcome_set_success(verdict, "");
}

bool probe_verdict_http_evaluate(const struct probe_observation *observation,
                                 struct probe_verdict *verdict)
{
    const struct probe_params *const params = observation->params;
    const struct probe_reply *const reply = observation->reply;

    probe_outcome_append_status(verdict, observation);
    if (!is_status_accepted(params, reply->status))
        return fail_with_http_status(observation, verdict);
    if (params->expected.header[0] != '\0' && !reply->expected_header_matches)
        return probe_outcome_set_failure(verdict, PROBE_REASON_BAD_CONTENT, "%s%s",
                                         reply->has_expected_header
                                             ? ", but a header does not match "
                                             : ", but a header is missing: ",
                                         probe_outcome_sanitize_text(params->expected.header).text);
    return evaluate_body(observation, verdict);
}

/* Harbor's health endpoint always returns 200; the real state is in its list of components. */
bool probe_verdict_http_evaluate_harbor(const struct probe_observation *observation,
                                        struct probe_verdict *verdict)
{
    const enum probe_http_body_check body =
        observation->http != NULL ? observation->http->body_check : PROBE_HTTP_BODY_INVALID_JSON;
    const bool is_ok = observation->reply->status == 200;

    if (is_ok &&
        (body == PROBE_HTTP_BODY_INVALID_JSON || (body == PROBE_HTTP_BODY_JSON_MEMBER_MISSING &&
                                                  observation->http->found_json_value[0] == '\0')))
        return probe_outcome_fail_as_wrong_server(verdict, observation->reply,
                                                  "Harbor's health API");
    probe_outcome_append_status(verdict, observation);
    if (!is_ok)
        return probe_outcome_set_failure(verdict, PROBE_REASON_BAD_STATUS, "");
    if (body == PROBE_HTTP_BODY_JSON_VALUE_MISMATCH)
        return probe_outcome_set_failure(
            verdict, PROBE_REASON_BAD_CONTENT, ", unhealthy: %s",
            probe_outcome_sanitize_text(observation->http->found_json_value).text);
    if (body == PROBE_HTTP_BODY_JSON_MEMBER_MISSING)
        return probe_outcome_set_failure(
            verdict, PROBE_REASON_BAD_CONTENT, ", but Harbor reports no component \"%s\"",
            probe_outcome_sanitize_text(observation->http->found_json_value).text);
    return evaluate_body(observation, verdict);
}
