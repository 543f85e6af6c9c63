/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Evaluates the steps of a harbor probe: the health API and, if the probe has an image, a token
 * request and the read of the manifest. The health API returns cached results and ignores the
 * storage, so only the read shows that the node can serve a pull.
 */
#include "probes/request.h"
#include "probes/verdict/observation.h"
#include "probes/verdict/outcome.h"

/* The project forbids pulls of unsigned or vulnerable images. */
#define HARBOR_STATUS_POLICY_VIOLATION 412

static bool continue_with(struct probe_verdict *verdict, enum probe_request_step step)
{
    verdict->next_step = step;
    return false;
}

static bool evaluate_health(const struct probe_observation *observation,
                            struct probe_verdict *verdict)
{
    (void)probe_verdict_http_evaluate_harbor(observation, verdict);
    if (verdict->outcome != PROBE_OUTCOME_SUCCESS ||
        !probe_params_reads_harbor_image(observation->params))
        return true;
    return continue_with(verdict, observation->http->token_state == PROBE_HTTP_TOKEN_VALID
                                      ? PROBE_STEP_REGISTRY_READ
                                      : PROBE_STEP_GET_TOKEN);
}

/*
 * A deleted image, project or robot account causes the same responses as a node's empty mount or
 * lost database, but on all nodes.
 */
static bool evaluate_refusal(const struct probe_observation *observation,
                             struct probe_verdict *verdict)
{
    const int status = observation->reply->status;

    probe_outcome_append_message(verdict, "cannot read the image: %sHTTP %d",
                                 observation->step == PROBE_STEP_GET_TOKEN ? "no token, " : "",
                                 status);
    if (observation->http->credential_state == PROBE_HTTP_CREDENTIALS_UNREADABLE)
        probe_outcome_append_message(verdict, " (the probe's credentials are unreadable)");
    if (status != 401 && status != 403 && status != 404 && status != HARBOR_STATUS_POLICY_VIOLATION)
        return probe_outcome_set_failure(verdict, PROBE_REASON_BAD_STATUS, "");
    verdict->image_presence = PROBE_IMAGE_NOT_FOUND;
    if (observation->is_image_expected)
        return probe_outcome_set_failure(verdict, PROBE_REASON_BAD_STATUS,
                                         ", although other nodes can");
    return probe_outcome_set_success(verdict, "");
}

static bool evaluate_read(const struct probe_observation *observation,
                          struct probe_verdict *verdict)
{
    const struct probe_reply *const reply = observation->reply;

    /* The cached token may have been signed with a former key. */
    if (reply->status == 401 && !observation->http->token_requested)
        return continue_with(verdict, PROBE_STEP_GET_TOKEN);
    if (reply->status != 200)
        return evaluate_refusal(observation, verdict);
    if (!reply->has_content_digest)
        return probe_outcome_fail_as_wrong_server(verdict, reply, "a manifest");
    verdict->image_presence = PROBE_IMAGE_FOUND;
    probe_outcome_append_status(verdict, observation);
    return probe_outcome_set_success(verdict, ", read the manifest");
}

bool probe_verdict_harbor_evaluate(const struct probe_observation *observation,
                                   struct probe_verdict *verdict)
{
    if (observation->step == PROBE_STEP_FIRST_REQUEST)
        return evaluate_health(observation, verdict);
    if (observation->step == PROBE_STEP_REGISTRY_READ)
        return evaluate_read(observation, verdict);
    return observation->http->token_state == PROBE_HTTP_TOKEN_VALID
               ? continue_with(verdict, PROBE_STEP_REGISTRY_READ)
               : evaluate_refusal(observation, verdict);
}
