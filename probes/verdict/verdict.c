/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "probes/verdict/verdict.h"

#include <string.h>

#include "probes/request.h"
#include "probes/verdict/facts.h"
#include "probes/verdict/outcome.h"

/*
 * If reghad handles a timeout more than timeout / STALL_DIVISOR late, reghad itself stalled, so the
 * timeout does not count as a server failure.
 */
#define STALL_DIVISOR 4

static bool is_cluster_check(const struct probe_params *params)
{
    return params->type == PROBE_TYPE_MINIO && params->check != PROBE_CHECK_LIVE &&
           params->check != PROBE_CHECK_READY;
}

static bool evaluate_timeout(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    static const char *const stage_messages[PROBE_STAGE_COUNT] = {
        [PROBE_STAGE_LOOKUP] = "the name was not resolved",
        [PROBE_STAGE_CONNECT] = "no connection",
        [PROBE_STAGE_HANDSHAKE] = "connected, but the TLS handshake was not done",
        [PROBE_STAGE_RESPONSE] = "connected, but no answer",
        [PROBE_STAGE_BODY] = ", but its end did not come", /* Appended to the status code. */
        [PROBE_STAGE_ECHO] = "no echo",
        [PROBE_STAGE_COMMAND] = "the command did not end",
        [PROBE_STAGE_FILE] = "its file system did not answer",
    };
    const struct probe_params *const params = facts->params;

    if (facts->stage == PROBE_STAGE_BODY)
        probe_outcome_append(verdict, "%d", facts->reply->status);
    if (params->type == PROBE_TYPE_REGISTRY && facts->step == PROBE_REQUEST_READ) {
        probe_outcome_append(verdict, "/v2/ is well, ");
        verdict->cause_offset = strlen(verdict->text);
        probe_outcome_append(verdict, "the read hangs: ");
        verdict->fault = PROBE_FAULT_READ_HANGS;
    }
    probe_outcome_append(verdict, "%s in %s", stage_messages[facts->stage],
                         probe_outcome_format_duration(params->timeout_ns).text);
    if (facts->stall_ns > params->timeout_ns / STALL_DIVISOR)
        return probe_outcome_unknown(verdict, PROBE_REASON_TIMEOUT,
                                     ", but regha itself was late by %s",
                                     probe_outcome_format_duration(facts->stall_ns).text);
    if (is_cluster_check(params))
        return probe_outcome_unknown(verdict, PROBE_REASON_TIMEOUT,
                                     "; a silent peer delays this check");
    return probe_outcome_failure(
        verdict, facts->stage == PROBE_STAGE_LOOKUP ? PROBE_REASON_RESOLVE : PROBE_REASON_TIMEOUT,
        "");
}

/* Reason and message for a transfer that neither succeeded nor timed out. */
static const struct {
    enum probe_reason reason;
    const char *text;
} transfer_errors[] = {
    [PROBE_TRANSFER_DONE] = {PROBE_REASON_NONE, ""},
    [PROBE_TRANSFER_TIMEOUT] = {PROBE_REASON_TIMEOUT, "timeout"},
    [PROBE_TRANSFER_REFUSED] = {PROBE_REASON_REFUSED, "connection refused"},
    [PROBE_TRANSFER_UNREACHABLE] = {PROBE_REASON_UNREACHABLE, "unreachable"},
    [PROBE_TRANSFER_RESOLVE] = {PROBE_REASON_RESOLVE, "the name cannot be resolved"},
    [PROBE_TRANSFER_TLS] = {PROBE_REASON_TLS, "TLS failed"},
    [PROBE_TRANSFER_RESET] = {PROBE_REASON_RESET, "the connection ended before the answer did"},
    [PROBE_TRANSFER_BAD_PROTOCOL] = {PROBE_REASON_CONTENT, "what answers is not an HTTP server"},
    [PROBE_TRANSFER_HEADERS_TOO_LONG] = {PROBE_REASON_CONTENT, "the answer's headers do not end"},
    [PROBE_TRANSFER_LOCAL_ERROR] = {PROBE_REASON_OTHER, "regha itself could not ask"},
    [PROBE_TRANSFER_OTHER] = {PROBE_REASON_OTHER, "failed"},
};

static bool evaluate_failed_transfer(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    const struct probe_params *const params = facts->params;
    const bool is_local_error = facts->transfer == PROBE_TRANSFER_LOCAL_ERROR;
    const enum probe_reason reason = transfer_errors[facts->transfer].reason;

    if ((params->type == PROBE_TYPE_S3 || params->file.require_space) && !is_local_error)
        verdict->readable = PROBE_ABILITY_NO;
    /* An unreachable debug server does not mean that the registry itself is down. */
    if (params->type == PROBE_TYPE_REGISTRY && facts->step != PROBE_REQUEST_HEALTH)
        verdict->fault = PROBE_FAULT_SERVER;
    if (params->type == PROBE_TYPE_REGISTRY && facts->step == PROBE_REQUEST_HEALTH)
        probe_outcome_append(verdict, "the read is well, the debug server: ");
    if (facts->transfer == PROBE_TRANSFER_TIMEOUT)
        return evaluate_timeout(facts, verdict);
    probe_outcome_append(verdict, "%s",
                         facts->transfer == PROBE_TRANSFER_BAD_PROTOCOL &&
                                 params->type == PROBE_TYPE_REDIS
                             ? "what answers is not Redis"
                             : transfer_errors[facts->transfer].text);
    if (facts->detail[0] != '\0' && facts->transfer != PROBE_TRANSFER_REFUSED)
        probe_outcome_append(verdict, ": %s", probe_outcome_sanitize(facts->detail).text);
    /* A local error, such as a lack of descriptors or memory, proves nothing about the server. */
    return is_local_error ? probe_outcome_unknown(verdict, reason, "")
                          : probe_outcome_failure(verdict, reason, "");
}

/*
 * Returns true if the evaluator of the probe's type handles this transfer result. It handles all
 * completed transfers, and these failed ones:
 * - a request to a token server or blob server, which is not the registry itself;
 * - an interrupted S3 write or delete, which may have succeeded;
 * - an unanswered ping to a host that answers ARP.
 */
static bool is_evaluated_by_type(const struct probe_facts *facts)
{
    if (facts->transfer == PROBE_TRANSFER_DONE || facts->answers_arp)
        return true;
    if (facts->params->type == PROBE_TYPE_REGISTRY)
        return facts->step == PROBE_REQUEST_TOKEN ||
               (probe_request_is_pull(facts->step) &&
                facts->transfer != PROBE_TRANSFER_LOCAL_ERROR);
    return facts->params->type == PROBE_TYPE_S3 &&
           (facts->step == PROBE_REQUEST_DELETE ||
            (facts->step == PROBE_REQUEST_WRITE && facts->transfer != PROBE_TRANSFER_LOCAL_ERROR));
}

bool probe_verdict_evaluate(const struct probe_facts *facts, struct probe_verdict *ret_verdict)
{
    static probe_verdict_evaluator *const evaluators[PROBE_TYPE_COUNT] = {
        [PROBE_TYPE_EXEC] = probe_verdict_plain_exec,
        [PROBE_TYPE_FILE] = probe_verdict_plain_file,
        [PROBE_TYPE_HARBOR] = probe_verdict_page_harbor,
        [PROBE_TYPE_HTTP] = probe_verdict_page_http,
        [PROBE_TYPE_MINIO] = probe_verdict_store_minio,
        [PROBE_TYPE_PING] = probe_verdict_plain_ping,
        [PROBE_TYPE_REDIS] = probe_verdict_plain_redis,
        [PROBE_TYPE_REGISTRY] = probe_verdict_registry_evaluate,
        [PROBE_TYPE_S3] = probe_verdict_store_s3,
        [PROBE_TYPE_TCP] = probe_verdict_plain_tcp,
    };

    memset(ret_verdict, 0, sizeof(*ret_verdict));
    if (!is_evaluated_by_type(facts))
        return evaluate_failed_transfer(facts, ret_verdict);
    ret_verdict->server_responded = facts->transfer == PROBE_TRANSFER_DONE;
    if (ret_verdict->server_responded && facts->reply != NULL) {
        ret_verdict->write_quorum = facts->reply->write_quorum;
        ret_verdict->read_quorum = facts->reply->read_quorum;
        ret_verdict->healing_drives = facts->reply->healing_drives;
        memcpy(ret_verdict->server_status, facts->reply->server_status,
               sizeof(ret_verdict->server_status));
    }
    return evaluators[facts->params->type](facts, ret_verdict);
}

const char *probe_verdict_reason_name(enum probe_reason reason)
{
    static const char *const names[PROBE_REASON_COUNT] = {
        [PROBE_REASON_NONE] = "none",       [PROBE_REASON_TIMEOUT] = "timeout",
        [PROBE_REASON_REFUSED] = "refused", [PROBE_REASON_UNREACHABLE] = "unreachable",
        [PROBE_REASON_RESOLVE] = "resolve", [PROBE_REASON_TLS] = "tls",
        [PROBE_REASON_RESET] = "reset",     [PROBE_REASON_STATUS] = "status",
        [PROBE_REASON_CONTENT] = "content", [PROBE_REASON_DENIED] = "denied",
        [PROBE_REASON_OTHER] = "other",
    };

    return (unsigned)reason < PROBE_REASON_COUNT ? names[reason] : "other";
}
