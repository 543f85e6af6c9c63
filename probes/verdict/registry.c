/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Evaluates the steps of a registry probe: /v2/, a token if required, the read, and the debug
 * server's health.
 *
 * Source: the distribution specification, "Determining Support", "Pulling manifests", "Token
 * Authentication".
 */
#include <string.h>

#include "probes/request.h"
#include "probes/verdict/facts.h"
#include "probes/verdict/outcome.h"

/*
 * Evaluates the steps of a pull after the first manifest: an image of an index, a blob, and its
 * redirects.
 *
 * Only a problem that every client would hit is a failure. Clients may have other routes and name
 * servers than this node, and pull other images. A blocker that may not affect them is therefore
 * reported in a successful verdict. Source: the distribution specification, "Pulling blobs".
 */

#define REDIRECTS_MAX 10 /* The limit of Go's HTTP client, which container engines use. */

static bool is_redirect(int status)
{
    return (status >= 301 && status <= 303) || status == 307 || status == 308;
}

/*
 * Records what blocks the pull and starts the message. Of a redirect URL only the server is shown,
 * because the query string contains a signature.
 */
static void add_blocker(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    if (facts->web->redirect.server[0] != '\0') {
        verdict->blocker = PROBE_BLOCKER_REDIRECT;
        probe_outcome_append(verdict, "blobs are redirected to %s: ",
                             probe_outcome_sanitize(facts->web->redirect.server).text);
        return;
    }
    verdict->blocker = PROBE_BLOCKER_BLOB;
    probe_outcome_append(verdict, "the manifest is read, but not its %s: ",
                         facts->step == PROBE_REQUEST_IMAGE ? "first image" : "blob");
}

static bool evaluate_redirect(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    const struct probe_web_facts *const web = facts->web;

    if (web->redirect.kind >= PROBE_REDIRECT_SAME_ORIGIN && web->redirect_count < REDIRECTS_MAX) {
        verdict->next_step = PROBE_REQUEST_REDIRECT;
        return false;
    }
    add_blocker(facts, verdict);
    if (web->redirect.kind == PROBE_REDIRECT_INVALID)
        return probe_outcome_success(verdict, "%d without a place that regha can follow to",
                                     facts->reply->status);
    if (web->redirect.kind != PROBE_REDIRECT_LOOPBACK)
        return probe_outcome_failure(verdict, PROBE_REASON_CONTENT, "the redirects do not end");
    verdict->blocker = PROBE_BLOCKER_LOOPBACK;
    return probe_outcome_failure(verdict, PROBE_REASON_CONTENT, "that is the client itself");
}

/*
 * AccessDenied and NoSuchKey need not affect all clients: the storage may deny access by source
 * address, and a single image may have lost a blob.
 */
static bool evaluate_error_response(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    char code[PROBE_REPLY_VALUE_BYTES];
    const bool affects_all_clients = probe_reply_s3_code(facts->reply, code) &&
                                     strcmp(code, "AccessDenied") != 0 &&
                                     strcmp(code, "NoSuchKey") != 0;

    add_blocker(facts, verdict);
    probe_outcome_append(verdict, "%d%s", facts->reply->status,
                         facts->reply->is_html ? " with a web page" : "");
    if (code[0] != '\0' || probe_reply_error_code(facts->reply, code))
        probe_outcome_append(verdict, ", %s", probe_outcome_sanitize(code).text);
    return affects_all_clients || facts->reply->status >= 500
               ? probe_outcome_failure(verdict, PROBE_REASON_STATUS, "")
               : probe_outcome_success(verdict, "");
}

static bool evaluate_no_response(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    add_blocker(facts, verdict);
    if (facts->transfer == PROBE_TRANSFER_TIMEOUT)
        return probe_outcome_success(verdict, "no answer in %s",
                                     probe_outcome_format_duration(facts->params->timeout_ns).text);
    if (facts->transfer == PROBE_TRANSFER_REFUSED)
        return probe_outcome_success(verdict, "connection refused");
    return probe_outcome_success(
        verdict, "%s", probe_outcome_sanitize(facts->detail[0] ? facts->detail : "no answer").text);
}

/*
 * Selects the next pull step after a manifest was read: fetch the first image of an index, or fetch
 * a blob. Finishes with a success if there is nothing to fetch.
 */
static bool select_pull_step(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    const enum probe_json_part part = facts->web->next_part;

    if (part == PROBE_JSON_NO_PART ||
        (part == PROBE_JSON_IMAGE && facts->step == PROBE_REQUEST_IMAGE))
        return probe_outcome_success(verdict, "%d in %s, no blob of %s to pull",
                                     facts->reply->status,
                                     probe_outcome_format_duration(facts->elapsed_ns).text,
                                     probe_request_reference(facts->params));
    verdict->next_step = part == PROBE_JSON_IMAGE ? PROBE_REQUEST_IMAGE : PROBE_REQUEST_BLOB;
    return false;
}

static bool evaluate_pull_step(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    const char *const server = facts->web->redirect.server;

    verdict->fault = PROBE_FAULT_READ_FAILS;
    if (facts->transfer != PROBE_TRANSFER_DONE)
        return evaluate_no_response(facts, verdict);
    if (is_redirect(facts->reply->status) && facts->step != PROBE_REQUEST_IMAGE)
        return evaluate_redirect(facts, verdict);
    if (facts->reply->status != 200 || facts->reply->is_html)
        return evaluate_error_response(facts, verdict);
    if (facts->step == PROBE_REQUEST_IMAGE)
        return select_pull_step(facts, verdict);
    return probe_outcome_success(verdict, "200 in %s, with a blob%s%s",
                                 probe_outcome_format_duration(facts->elapsed_ns).text,
                                 server[0] != '\0' ? " from " : "",
                                 probe_outcome_sanitize(server).text);
}

static void check_certificate_name(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    char host[PROBE_HOST_BYTES];

    if (verdict->outcome != PROBE_OUTCOME_SUCCESS || verdict->blocker != PROBE_BLOCKER_NONE ||
        !facts->web->cert_name_mismatch)
        return;
    probe_request_host(facts->params, host);
    verdict->blocker = PROBE_BLOCKER_CERT_NAME;
    verdict->text[0] = '\0';
    probe_outcome_append(verdict, "its certificate has no subjectAltName for %s",
                         probe_outcome_sanitize(host).text);
}

/* Returns the HTTP-specific probe results, or defaults for an anonymous probe if there are none. */

static const struct probe_web_facts *get_web_facts(const struct probe_facts *facts)
{
    static const struct probe_web_facts no_facts = {.credentials = PROBE_WEB_ANONYMOUS};

    return facts->web != NULL ? facts->web : &no_facts;
}

/* Finishes with a success that covers only the registry's API; its storage was not tested. */
static bool succeed_without_storage_test(struct probe_verdict *verdict, const char *reason)
{
    verdict->storage_untested = true;
    return probe_outcome_success(verdict, "%s: nothing was read", reason);
}

static bool continue_with_step(struct probe_verdict *verdict, enum probe_request_step next)
{
    verdict->next_step = next;
    return false;
}

/* Appends, for example, "200 in 2 ms", and the error code from the body. */
static void add_response(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    char code[PROBE_REPLY_VALUE_BYTES];

    probe_outcome_append(verdict, "%d in %s", facts->reply->status,
                         probe_outcome_format_duration(facts->elapsed_ns).text);
    if (facts->reply->status >= 400 && probe_reply_error_code(facts->reply, code))
        probe_outcome_append(verdict, ", %s", probe_outcome_sanitize(code).text);
}

/*
 * Fails the probe because of the HTTP status. A 5xx with a registry error code shows that the
 * registry runs, but its storage or another dependency fails. A 5xx without such a code may come
 * from a proxy in front of the registry.
 */
static bool fail_with_status(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    char code[PROBE_REPLY_VALUE_BYTES];

    add_response(facts, verdict);
    if (facts->reply->status >= 500)
        verdict->fault = probe_reply_error_code(facts->reply, code) ? PROBE_FAULT_READ_FAILS
                                                                    : PROBE_FAULT_SERVER;
    return probe_outcome_failure(verdict, PROBE_REASON_STATUS, "");
}

static bool evaluate_bearer_challenge(const struct probe_facts *facts,
                                      struct probe_verdict *verdict)
{
    const struct probe_web_facts *const web = get_web_facts(facts);
    const char *const error = probe_challenge_validate_realm(&web->challenge, facts->params->url);

    if (web->token == PROBE_WEB_TOKEN_VALID)
        return continue_with_step(verdict, PROBE_REQUEST_READ);
    if (error == NULL)
        return continue_with_step(verdict, PROBE_REQUEST_TOKEN);
    probe_outcome_append(verdict, "%d in %s, but its realm \"%s\" ", facts->reply->status,
                         probe_outcome_format_duration(facts->elapsed_ns).text,
                         probe_outcome_sanitize(web->challenge.realm).text);
    return succeed_without_storage_test(verdict, error);
}

/*
 * Handles a 401 from /v2/. The next step depends on the challenge and on the credentials that we
 * have.
 */
static bool evaluate_challenge(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    const struct probe_web_facts *const web = get_web_facts(facts);

    if (web->credentials == PROBE_WEB_CREDENTIALS_LOADED &&
        web->challenge.scheme == PROBE_SCHEME_BEARER)
        return evaluate_bearer_challenge(facts, verdict);
    if (web->credentials == PROBE_WEB_CREDENTIALS_LOADED &&
        web->challenge.scheme == PROBE_SCHEME_BASIC)
        return continue_with_step(verdict, PROBE_REQUEST_READ);
    probe_outcome_append(verdict, "%d in %s", facts->reply->status,
                         probe_outcome_format_duration(facts->elapsed_ns).text);
    switch (web->credentials) {
    case PROBE_WEB_ANONYMOUS:
        return succeed_without_storage_test(verdict, ", asks for credentials");
    case PROBE_WEB_CREDENTIALS_UNREADABLE:
        return succeed_without_storage_test(verdict,
                                            ", asks for credentials, which regha cannot read");
    case PROBE_WEB_CREDENTIALS_LOADED:
        break;
    }
    return succeed_without_storage_test(verdict, ", asks for neither Basic nor Bearer");
}

static bool evaluate_version_check(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    const struct probe_reply *const reply = facts->reply;

    if ((reply->status < 500 && !reply->has_registry_api_header) || reply->status == 404)
        return probe_outcome_fail_wrong_server(verdict, reply, "the /v2/ of a registry");
    if (reply->status == 200)
        return continue_with_step(verdict, PROBE_REQUEST_READ);
    return reply->status == 401 ? evaluate_challenge(facts, verdict)
                                : fail_with_status(facts, verdict);
}

/* The token request failed. A problem with the token server is not the registry's fault. */
static bool evaluate_failed_token_request(const struct probe_facts *facts,
                                          struct probe_verdict *verdict)
{
    if (facts->transfer == PROBE_TRANSFER_TIMEOUT)
        return succeed_without_storage_test(
            verdict, "/v2/ is well, the token server does not answer in time");
    if (facts->transfer != PROBE_TRANSFER_TLS &&
        (facts->transfer != PROBE_TRANSFER_LOCAL_ERROR || facts->detail[0] == '\0'))
        return succeed_without_storage_test(verdict,
                                            "/v2/ is well, the token server cannot be asked");
    probe_outcome_append(verdict, "/v2/ is well, the token server: %s",
                         probe_outcome_sanitize(facts->detail).text);
    return succeed_without_storage_test(verdict, "");
}

/*
 * Evaluates the response of the token server. If renewing the token failed, the old token is used
 * while it is valid. After a timeout the attempt ends, because no time is left for the read.
 */
static bool evaluate_token(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    const struct probe_web_facts *const web = get_web_facts(facts);
    const int status = facts->reply->status;

    verdict->server_responded = true; /* The registry itself has responded. */
    if (facts->transfer != PROBE_TRANSFER_TIMEOUT && web->token != PROBE_WEB_TOKEN_NONE)
        return continue_with_step(verdict, PROBE_REQUEST_READ);
    /*
     * TLS errors and rejected credentials do not count as blocking pulls, because clients have
     * their own CAs and passwords.
     */
    if (facts->params->pull && facts->transfer != PROBE_TRANSFER_TLS &&
        facts->transfer != PROBE_TRANSFER_LOCAL_ERROR &&
        (facts->transfer != PROBE_TRANSFER_DONE || status >= 500))
        verdict->blocker = PROBE_BLOCKER_TOKEN_SERVER;
    if (facts->transfer != PROBE_TRANSFER_DONE)
        return evaluate_failed_token_request(facts, verdict);
    probe_outcome_append(verdict, "/v2/ is well, the token server answers %d", status);
    if (status == 401 || status == 403)
        return succeed_without_storage_test(verdict, ", the credentials are refused");
    return succeed_without_storage_test(verdict, status == 200 ? " without a token" : "");
}

static bool evaluate_auth_failure(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    const struct probe_web_facts *const web = get_web_facts(facts);

    /*
     * Get a new token: the cached one may have been revoked, or the registry's keys may have
     * changed.
     */
    if (web->credentials == PROBE_WEB_CREDENTIALS_LOADED &&
        web->challenge.scheme == PROBE_SCHEME_BEARER && !web->token_requested)
        return continue_with_step(verdict, PROBE_REQUEST_TOKEN);
    probe_outcome_append(verdict, "%d in %s", facts->reply->status,
                         probe_outcome_format_duration(facts->elapsed_ns).text);
    return succeed_without_storage_test(verdict, web->credentials == PROBE_WEB_CREDENTIALS_LOADED
                                                     ? ", refuses the credentials"
                                                     : ", asks for credentials");
}

/*
 * Returns true if the response proves that the registry queried its storage:
 * - 200: the object was found.
 * - 307 for a blob: the registry looks a blob up before it redirects.
 * - 404 with a registry error code. A response to HEAD has no body, so a registry header suffices.
 */
static bool storage_was_queried(const struct probe_facts *facts)
{
    const struct probe_reply *const reply = facts->reply;
    const bool is_blob = probe_request_is_blob(facts->params);
    char code[PROBE_REPLY_VALUE_BYTES];

    if (reply->status == 200 || (reply->status == 307 && is_blob))
        return reply->has_registry_api_header || reply->has_content_digest;
    if (reply->status != 404 || is_blob)
        return reply->status == 404 && reply->has_registry_api_header;
    /* NOT_FOUND comes from Harbor, after it has looked up the project in its database. */
    return probe_reply_error_code(reply, code) &&
           (strcmp(code, "MANIFEST_UNKNOWN") == 0 || strcmp(code, "NAME_UNKNOWN") == 0 ||
            strcmp(code, "NOT_FOUND") == 0);
}

static bool evaluate_read(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    const struct probe_reply *const reply = facts->reply;
    const struct probe_web_facts *const web = get_web_facts(facts);

    if (storage_was_queried(facts) && facts->params->debug_url[0] != '\0')
        return continue_with_step(verdict, PROBE_REQUEST_HEALTH);
    if (storage_was_queried(facts) && facts->params->pull)
        return select_pull_step(facts, verdict);
    if (storage_was_queried(facts)) {
        add_response(facts, verdict);
        return probe_outcome_success(verdict, "");
    }
    if (reply->status == 401 ||
        (reply->status == 403 && web->credentials == PROBE_WEB_CREDENTIALS_LOADED &&
         web->challenge.scheme != PROBE_SCHEME_NONE))
        return evaluate_auth_failure(facts, verdict);
    if (reply->status == 200 || reply->status == 404)
        return probe_outcome_fail_wrong_server(verdict, reply, "a registry's answer to a read");
    return fail_with_status(facts, verdict);
}

/* /debug/health returns 200 with {}, or 503 with {"CHECK":"ERROR"}. */
static bool evaluate_debug_health(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    if (facts->reply->status == 200 && facts->params->pull)
        return select_pull_step(facts, verdict);
    if (facts->reply->status == 200)
        return probe_outcome_success(verdict, "200 in %s, read and /debug/health",
                                     probe_outcome_format_duration(facts->elapsed_ns).text);
    verdict->fault = PROBE_FAULT_READ_FAILS;
    return probe_outcome_failure(verdict, PROBE_REASON_STATUS,
                                 "the read is well, /debug/health says %d", facts->reply->status);
}

static bool evaluate_step(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    if (probe_request_is_pull(facts->step))
        return evaluate_pull_step(facts, verdict);
    switch (facts->step) {
    case PROBE_REQUEST_PING:
        return evaluate_version_check(facts, verdict);
    case PROBE_REQUEST_TOKEN:
        return evaluate_token(facts, verdict);
    case PROBE_REQUEST_HEALTH:
        return evaluate_debug_health(facts, verdict);
    default:
        return evaluate_read(facts, verdict);
    }
}

bool probe_verdict_registry_evaluate(const struct probe_facts *facts, struct probe_verdict *verdict)
{
    if (!evaluate_step(facts, verdict))
        return false;
    if (facts->params->pull)
        check_certificate_name(facts, verdict);
    return true;
}
