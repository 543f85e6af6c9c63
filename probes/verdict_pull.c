/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The steps of a pull behind its first manifest: an image of an index, a blob, its redirects.
 *
 * A failure is only what every client meets. Clients may have other routes and name servers than
 * this node, and pull other images: an obstacle that they may be spared is named in a success.
 * Source: the distribution specification, "Pulling blobs".
 */
#include "probes/outcome.h"
#include "probes/request.h"
#include "probes/text.h"
#include "probes/verdict_types.h"

#define REDIRECTS_MAX 10 /* as Go's client, which container engines use */

static bool is_redirect(int status)
{
    return (status >= 301 && status <= 303) || status == 307 || status == 308;
}

/* Only the server of a redirect is shown: its query is a signature. */
static void add_obstacle(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    if (facts->web->target.server[0] != '\0') {
        verdict->obstacle = PROBE_OBSTACLE_REDIRECT;
        probe_outcome_add(verdict, "blobs are redirected to %.s: ", facts->web->target.server);
        return;
    }
    verdict->obstacle = PROBE_OBSTACLE_BLOB;
    probe_outcome_add(verdict, "the manifest is read, but not its %s: ",
                      facts->step == PROBE_REQUEST_IMAGE ? "first image" : "blob");
}

static bool judge_redirect(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    const struct probe_web *const web = facts->web;

    if (web->target.kind >= PROBE_TARGET_OWN && web->redirects < REDIRECTS_MAX) {
        verdict->next = PROBE_REQUEST_REDIRECT;
        return false;
    }
    add_obstacle(facts, verdict);
    if (web->target.kind == PROBE_TARGET_NONE)
        return probe_outcome_success(verdict, "%d without a place that regha can follow to",
                                     facts->reply->status);
    if (web->target.kind != PROBE_TARGET_LOOPBACK)
        return probe_outcome_failure(verdict, PROBE_REASON_CONTENT, "the redirects do not end");
    verdict->obstacle = PROBE_OBSTACLE_LOOPBACK;
    return probe_outcome_failure(verdict, PROBE_REASON_CONTENT, "that is the client itself");
}

/* A store may deny access by the address that asks, and one image may have lost a blob. */
static bool judge_error(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    char code[PROBE_REPLY_WORD_BYTES];
    const bool is_for_all = probe_reply_s3_code(facts->reply, code) &&
                            !probe_text_is(code, "AccessDenied") &&
                            !probe_text_is(code, "NoSuchKey");

    add_obstacle(facts, verdict);
    probe_outcome_add(verdict, "%d%s", facts->reply->status,
                      facts->reply->html ? " with a web page" : "");
    if (code[0] != '\0' || probe_reply_error_code(facts->reply, code))
        probe_outcome_add(verdict, ", %.s", code);
    return is_for_all || facts->reply->status >= 500
               ? probe_outcome_failure(verdict, PROBE_REASON_STATUS, "")
               : probe_outcome_success(verdict, "");
}

static bool judge_silence(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    add_obstacle(facts, verdict);
    if (facts->transfer == PROBE_TRANSFER_TIMEOUT)
        return probe_outcome_success(verdict, "no answer in %jd", facts->params->timeout_ns);
    if (facts->transfer == PROBE_TRANSFER_REFUSED)
        return probe_outcome_success(verdict, "connection refused");
    return probe_outcome_success(verdict, "%.s", facts->detail[0] ? facts->detail : "no answer");
}

bool probe_verdict_pull_begin(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    const enum probe_json_part part = facts->web->part;

    if (part == PROBE_JSON_NO_PART ||
        (part == PROBE_JSON_IMAGE && facts->step == PROBE_REQUEST_IMAGE))
        return probe_outcome_success(verdict, "%d in %jd, no blob of %s to pull",
                                     facts->reply->status, facts->spent_ns,
                                     probe_request_read(facts->params));
    verdict->next = part == PROBE_JSON_IMAGE ? PROBE_REQUEST_IMAGE : PROBE_REQUEST_BLOB;
    return false;
}

bool probe_verdict_pull_judge(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    const char *const server = facts->web->target.server;

    verdict->fault = PROBE_FAULT_READS;
    if (facts->transfer != PROBE_TRANSFER_DONE)
        return judge_silence(facts, verdict);
    if (is_redirect(facts->reply->status) && facts->step != PROBE_REQUEST_IMAGE)
        return judge_redirect(facts, verdict);
    if (facts->reply->status != 200 || facts->reply->html)
        return judge_error(facts, verdict);
    if (facts->step == PROBE_REQUEST_IMAGE)
        return probe_verdict_pull_begin(facts, verdict);
    return probe_outcome_success(verdict, "200 in %jd, with a blob%s%.s", facts->spent_ns,
                                 server[0] != '\0' ? " from " : "", server);
}

void probe_verdict_pull_name(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    char host[PROBE_HOST_BYTES];

    if (verdict->outcome != PROBE_OUTCOME_SUCCESS || verdict->obstacle != PROBE_OBSTACLE_NONE ||
        !facts->web->is_misnamed)
        return;
    probe_request_host(facts->params, host);
    verdict->obstacle = PROBE_OBSTACLE_NAME;
    verdict->text[0] = '\0';
    probe_outcome_add(verdict, "its certificate has no subjectAltName for %.s", host);
}
