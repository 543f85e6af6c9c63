/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "probes/check/transaction.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/net/url.h"
#include "base/strbuf.h"
#include "probes/request.h"
#include "probes/verdict/outcome.h"
#include "probes/verdict/verdict.h"

#define MISSING_DIGEST "sha256:0000000000000000000000000000000000000000000000000000000000000000"

/* Results. */

static enum probe_check_step get_step(const struct probe_transaction *t)
{
    static const enum probe_check_step steps[] = {[PROBE_PHASE_CONTACT] = PROBE_CHECK_CHALLENGE,
                                                  [PROBE_PHASE_VERIFY_CA] = PROBE_CHECK_CHALLENGE,
                                                  [PROBE_PHASE_LOGIN] = PROBE_CHECK_LOGIN,
                                                  [PROBE_PHASE_CATALOG] = PROBE_CHECK_MANIFEST,
                                                  [PROBE_PHASE_MANIFEST] = PROBE_CHECK_MANIFEST,
                                                  [PROBE_PHASE_PLATFORM] = PROBE_CHECK_MANIFEST,
                                                  [PROBE_PHASE_BLOB] = PROBE_CHECK_BLOB};

    return t->phase <= PROBE_PHASE_BLOB ? steps[t->phase] : PROBE_CHECK_UPLOAD;
}

static void record(struct probe_check_step_result *step, enum probe_check_state state,
                   enum probe_check_cause cause, const char *text)
{
    step->state = state;
    step->cause = cause;
    strbuf_format_message(step->text, sizeof(step->text), "%s", text);
}

static void pass(struct probe_transaction *t, enum probe_check_step step, const char *text)
{
    record(&t->result.steps[step], PROBE_CHECK_WORKS, PROBE_CHECK_CAUSE_NONE, text);
}

static void skip(struct probe_transaction *t, enum probe_check_step step,
                 enum probe_check_cause cause, const char *text)
{
    record(&t->result.steps[step], PROBE_CHECK_NOT_VERIFIED, cause, text);
}

/* Omits the query, which can hold a signature, and all of another server's path. */
static struct probe_outcome_short_text describe_url(const struct probe_transaction *t)
{
    const char *url = t->request.url;
    struct probe_outcome_short_text text = probe_outcome_sanitize_text(url);
    const bool shows_path = t->phase == PROBE_PHASE_LOGIN;

    text.text[shows_path ? strcspn(text.text, "?")
                         : (size_t)(url_split(text.text).path_and_query - text.text)] = '\0';
    return text;
}

static void fail(struct probe_transaction *t, enum probe_check_step step,
                 enum probe_check_cause cause, const char *text)
{
    struct probe_check_step_result *result = &t->result.steps[step];

    if (cause == PROBE_CHECK_CAUSE_INCONCLUSIVE || cause == PROBE_CHECK_CAUSE_UNTRUSTED ||
        cause == PROBE_CHECK_CAUSE_REFUSED)
        skip(t, step, cause, text);
    else
        record(result, PROBE_CHECK_FAILS,
               t->request.is_third_party ? PROBE_CHECK_CAUSE_OTHER_SERVER : cause, text);
    if (t->request.is_third_party || t->phase == PROBE_PHASE_LOGIN)
        strbuf_format_message(result->text, sizeof(result->text), "clients are sent to %s: %s",
                              describe_url(t).text, text);
}

static void reject_certificate(struct probe_transaction *t, enum probe_check_step step,
                               const struct certificate_report *report)
{
    char text[PROBE_CHECK_TEXT_BYTES];

    snprintf(text, sizeof(text), "the certificate %s",
             probe_outcome_sanitize_text(report->reason).text);
    fail(t, step, PROBE_CHECK_CAUSE_CERTIFICATE, text);
    t->phase = PROBE_PHASE_DONE;
}

/* Returns 0 if there is no complete response. */
static int get_status(const struct probe_transaction_response *response)
{
    return response->transfer == PROBE_TRANSFER_DONE ? response->reply->status : 0;
}

/* The specification prescribes neither a type nor a header for /v2/, but a page is no registry. */
static bool is_web_page(const struct probe_reply *reply)
{
    return reply->is_html && !reply->has_registry_api_header &&
           memchr(reply->body_prefix, '<', reply->body_prefix_bytes) != NULL;
}

static enum probe_check_cause classify_status(const struct probe_transaction *t,
                                              const struct probe_reply *reply)
{
    /* Clients follow these redirects, but the check's secrets must not. */
    if (!t->request.is_third_party && probe_redirect_is_status(reply->status))
        return PROBE_CHECK_CAUSE_INCONCLUSIVE;
    switch (reply->status) {
    case 400: /* nginx's response to a missing client certificate. */
        return reply->is_html ? PROBE_CHECK_CAUSE_DENIED : PROBE_CHECK_CAUSE_BAD_RESPONSE;
    case 401:
        if (reply->is_html)
            return PROBE_CHECK_CAUSE_DENIED;
        if (t->request.secret != PROBE_SECRET_NONE)
            return PROBE_CHECK_CAUSE_REJECTED;
        return reply->has_registry_api_header ? PROBE_CHECK_CAUSE_BAD_RESPONSE
                                              : PROBE_CHECK_CAUSE_DENIED;
    case 404: /* A proxy may hide the whole registry from some clients. */
        return get_step(t) == PROBE_CHECK_CHALLENGE ? PROBE_CHECK_CAUSE_DENIED
                                                    : PROBE_CHECK_CAUSE_BAD_RESPONSE;
    case 403:
    case 405:
    case 410:
    case 413:
    case 451:
        return PROBE_CHECK_CAUSE_DENIED;
    case 429:
        return PROBE_CHECK_CAUSE_INCONCLUSIVE;
    default:
        return PROBE_CHECK_CAUSE_BAD_RESPONSE;
    }
}

static enum probe_check_cause classify_transfer(const struct probe_transaction *t,
                                                const struct probe_transaction_response *response)
{
    const enum probe_transfer_result transfer = response->transfer;

    if (transfer == PROBE_TRANSFER_LOCAL_ERROR)
        return PROBE_CHECK_CAUSE_INCONCLUSIVE;
    if (transfer == PROBE_TRANSFER_TLS_ERROR && t->request.trust == PROBE_TRUST_CA)
        return t->request.has_met_other_key ? PROBE_CHECK_CAUSE_CERTIFICATE
                                            : PROBE_CHECK_CAUSE_UNTRUSTED;
    if (transfer == PROBE_TRANSFER_TLS_ERROR || transfer == PROBE_TRANSFER_WRONG_KEY)
        return PROBE_CHECK_CAUSE_CERTIFICATE;
    if (transfer == PROBE_TRANSFER_TIMEOUT && response->stage >= PROBE_STAGE_CONNECT)
        return PROBE_CHECK_CAUSE_TIMEOUT;
    return transfer == PROBE_TRANSFER_BAD_PROTOCOL ? PROBE_CHECK_CAUSE_BAD_RESPONSE
                                                   : PROBE_CHECK_CAUSE_UNREACHABLE;
}

static bool may_excuse_refusal(const struct probe_transaction *t)
{
    const enum probe_check_step step = get_step(t);

    if (!t->options.excuses_refusals || step == PROBE_CHECK_CHALLENGE)
        return false;
    if (step == PROBE_CHECK_UPLOAD)
        return !t->request.is_third_party;
    return step == PROBE_CHECK_LOGIN ? !t->options.requires_login : !t->options.requires_image;
}

/* Whether an access rule or a password policy can have caused the response. */
static bool is_refusal(const struct probe_transaction *t,
                       const struct probe_transaction_response *response)
{
    const struct probe_reply *reply = response->reply;
    char code[PROBE_REPLY_HEADER_VALUE_BYTES];

    if (response->transfer != PROBE_TRANSFER_DONE) /* nginx's `return 444`. */
        return response->transfer == PROBE_TRANSFER_CONNECTION_RESET && reply->status < 200;
    /* The registry has permitted the download, but the storage may select addresses. */
    if (t->phase == PROBE_PHASE_BLOB && t->redirect_count > 0)
        return reply->status == 403 &&
               (!probe_reply_get_s3_error(reply, code) || strcmp(code, "AccessDenied") == 0);
    switch (reply->status) {
    case 401: /* A registry that cannot verify one token can verify none (RFC 6750 section 3.1). */
        return t->phase == PROBE_PHASE_LOGIN || !strstr(reply->www_authenticate, "Bearer") ||
               strstr(reply->www_authenticate, "insufficient_scope");
    case 404: /* These codes show that the registry has lost content. */
        return !probe_reply_get_registry_error(reply, code) ||
               !(string_has_prefix(code, "BLOB_") || string_has_prefix(code, "MANIFEST_"));
    case 400: /* A token server's invalid_grant (RFC 6749 section 5.2). */
        return t->phase == PROBE_PHASE_LOGIN && !probe_request_is_own_issuer(&t->challenge);
    case 403:
    case 405:
    case 406:
    case 410:
    case 415:
    case 451:
        return true;
    default:
        return false;
    }
}

/* The name's host may be a load balancer, and the only machine that the VIP admits. */
static bool is_refused_at_vip(const struct probe_transaction *t,
                              const struct probe_transaction_response *response)
{
    const int status = get_status(response);

    return t->options.excuses_refusals && get_step(t) == PROBE_CHECK_CHALLENGE &&
           probe_check_result_has_other_host(&t->result) && status < 500 && status != 200;
}

static enum probe_check_cause classify(const struct probe_transaction *t,
                                       const struct probe_transaction_response *response)
{
    if ((may_excuse_refusal(t) && is_refusal(t, response)) || is_refused_at_vip(t, response))
        return PROBE_CHECK_CAUSE_REFUSED;
    return response->transfer == PROBE_TRANSFER_DONE ? classify_status(t, response->reply)
                                                     : classify_transfer(t, response);
}

static void fail_with_response(struct probe_transaction *t, enum probe_check_step step,
                               const struct probe_transaction_response *response)
{
    const struct probe_reply *reply = response->reply;
    char buffer[PROBE_CHECK_TEXT_BYTES], code[PROBE_REPLY_HEADER_VALUE_BYTES];
    struct strbuf text = strbuf_from_buffer(buffer, sizeof(buffer));

    if (response->transfer != PROBE_TRANSFER_DONE) {
        const bool is_wrong_key =
            response->transfer == PROBE_TRANSFER_TLS_ERROR && t->request.has_met_other_key;

        strbuf_add(&text, probe_verdict_describe_transfer(is_wrong_key ? PROBE_TRANSFER_WRONG_KEY
                                                                       : response->transfer));
        if (response->detail[0] != '\0' && response->transfer != PROBE_TRANSFER_DNS_ERROR &&
            response->transfer != PROBE_TRANSFER_CONNECTION_REFUSED)
            strbuf_format(&text, ": %s", probe_outcome_sanitize_text(response->detail).text);
        fail(t, step, classify(t, response), buffer);
        return;
    }
    strbuf_format(&text, "%sHTTP %d", reply->status < 400 ? "unusable response with " : "",
                  reply->status);
    if (probe_reply_get_registry_error(reply, code) || probe_reply_get_s3_error(reply, code))
        strbuf_format(&text, ", %s", probe_outcome_sanitize_text(code).text);
    else if (reply->server_header[0] != '\0' && !reply->has_registry_api_header)
        strbuf_format(&text, " from %s", probe_outcome_sanitize_text(reply->server_header).text);
    if (t->request.method)
        strbuf_format(&text, " for %s", t->request.method);
    fail(t, step, classify(t, response), buffer);
}

/* Requests. */

static bool uses_tls(const struct probe_transaction *t)
{
    return string_has_prefix(t->target.url, "https:");
}

static bool may_send_secrets(const struct probe_transaction *t)
{
    if (t->stays_anonymous || t->awaited_key_id[0] != '\0')
        return false;
    return uses_tls(t) ? t->trust != PROBE_TRUST_NONE : t->options.allows_plain_login;
}

static void request_path(struct probe_transaction *t, enum probe_transaction_phase phase,
                         enum probe_transaction_secret secret, const char *path)
{
    t->phase = phase;
    t->redirect_count = 0;
    t->request = (struct probe_transaction_request){.trust = t->trust, .secret = secret};
    snprintf(t->request.url, sizeof(t->request.url), "%s%s", t->target.url, path);
}

/* Formats the URL of `path` at the origin of `base`. Returns false if it is too long. */
static bool replace_path(const char *base, const char *path, char ret_url[PROBE_REDIRECT_URL_BYTES])
{
    return strbuf_format_exact(ret_url, PROBE_REDIRECT_URL_BYTES, "%.*s%s",
                               (int)(url_split(base).path_and_query - base), base, path) == 0;
}

/* Directs the request to the Location, or fails the step. */
static bool follow_location(struct probe_transaction *t, const char *location)
{
    char url[PROBE_REDIRECT_URL_BYTES];

    if (location[0] != '/' || !replace_path(t->request.url, location, url))
        snprintf(url, sizeof(url), "%s", location);
    const enum probe_redirect_kind kind = probe_redirect_classify(&t->target, url).kind;
    if (kind == PROBE_REDIRECT_INVALID || t->redirect_count++ == PROBE_REDIRECTS_MAX) {
        fail(t, get_step(t), PROBE_CHECK_CAUSE_BAD_RESPONSE,
             kind == PROBE_REDIRECT_INVALID ? "the Location header is missing or unusable"
                                            : "too many redirects");
        return false;
    }
    if (t->phase == PROBE_PHASE_BLOB && uses_tls(t) && string_has_prefix(url, "http:"))
        t->result.has_plain_redirect = true;
    if (kind != PROBE_REDIRECT_SAME_ORIGIN)
        t->request = (struct probe_transaction_request){.is_third_party = true};
    memcpy(t->request.url, url, sizeof(url));
    if (kind == PROBE_REDIRECT_LOOPBACK)
        fail(t, get_step(t), PROBE_CHECK_CAUSE_OTHER_SERVER, "that is a loopback address");
    return kind != PROBE_REDIRECT_LOOPBACK;
}

/* The upload. */

static void request_upload(struct probe_transaction *t, enum probe_transaction_secret secret)
{
    t->upload_secret = secret;
    t->result.has_upload_with_login = secret != PROBE_SECRET_UPLOAD_TOKEN;
    request_path(t, PROBE_PHASE_BEGIN_UPLOAD, secret,
                 "/v2/" PROBE_CHECK_REPOSITORY "/blobs/uploads/");
    t->request.method = "POST";
}

/* Without a token server, every client that may pull may also push. */
static void begin_upload_with_login(struct probe_transaction *t)
{
    if (!t->options.uploads_with_login)
        skip(t, PROBE_CHECK_UPLOAD, PROBE_CHECK_CAUSE_OMITTED, "not part of this check");
    else if (t->result.steps[PROBE_CHECK_LOGIN].state != PROBE_CHECK_WORKS)
        skip(t, PROBE_CHECK_UPLOAD, PROBE_CHECK_CAUSE_NO_LOGIN, "the upload needs a login");
    else if (t->pull_secret == PROBE_SECRET_PULL_TOKEN)
        skip(t, PROBE_CHECK_UPLOAD, PROBE_CHECK_CAUSE_OMITTED, "the check has no token for it");
    else
        request_upload(t, t->pull_secret);
}

static void begin_upload(struct probe_transaction *t)
{
    t->phase = PROBE_PHASE_DONE;
    if (t->options.is_read_only) {
        skip(t, PROBE_CHECK_UPLOAD, PROBE_CHECK_CAUSE_READ_ONLY, "the registry is read-only");
    } else if (!t->has_upload_token) {
        begin_upload_with_login(t);
    } else if (!may_send_secrets(t)) {
        skip(t, PROBE_CHECK_UPLOAD, PROBE_CHECK_CAUSE_NO_LOGIN,
             "the token is not sent to an unverified server");
    } else {
        request_upload(t, PROBE_SECRET_UPLOAD_TOKEN);
    }
}

static void cancel_upload(struct probe_transaction *t)
{
    request_path(t, t->upload_url[0] != '\0' ? PROBE_PHASE_CANCEL_UPLOAD : PROBE_PHASE_DONE,
                 t->upload_secret, "");
    t->request.method = "DELETE";
    memcpy(t->request.url, t->upload_url, sizeof(t->request.url));
}

/* Returns true if the upload goes on. Wherever it does, it can be cancelled at the registry. */
static bool accept_upload_response(struct probe_transaction *t,
                                   const struct probe_transaction_response *response)
{
    const char *location = response->reply->location;
    const char *path = strstr(location, "/v2/" PROBE_CHECK_REPOSITORY "/blobs/uploads/");

    if (get_status(response) == 405 && response->reply->has_registry_api_header) {
        skip(t, PROBE_CHECK_UPLOAD, PROBE_CHECK_CAUSE_READ_ONLY, "the registry is read-only");
        t->result.has_suspended_pushes = true;
        return false;
    }
    if (get_status(response) != 202) {
        fail_with_response(t, PROBE_CHECK_UPLOAD, response);
        return false;
    }
    if (path &&
        strbuf_format_exact(t->upload_url, sizeof(t->upload_url), "%s%s", t->target.url, path) < 0)
        return follow_location(t, "");
    return follow_location(t, location);
}

static void handle_upload(struct probe_transaction *t,
                          const struct probe_transaction_response *response)
{
    if (!accept_upload_response(t, response)) {
        cancel_upload(t);
    } else if (t->request.is_third_party) {
        t->phase = PROBE_PHASE_CONTACT_UPLOAD_SERVER;
        t->request.url[strcspn(t->request.url, "?")] = '\0'; /* The upload's signed state. */
    } else if (t->phase == PROBE_PHASE_BEGIN_UPLOAD) {
        t->phase = PROBE_PHASE_CONTINUE_UPLOAD;
        t->request.method = "PATCH";
    } else {
        pass(t, PROBE_CHECK_UPLOAD, "begun and continued, but not cancelled");
        cancel_upload(t);
    }
}

static void handle_upload_server(struct probe_transaction *t,
                                 const struct probe_transaction_response *response)
{
    if (get_status(response) == 401) {
        fail(t, PROBE_CHECK_UPLOAD, PROBE_CHECK_CAUSE_OTHER_SERVER,
             "a registry responds there, but the check continues no upload at another origin");
        t->result.steps[PROBE_CHECK_UPLOAD].state = PROBE_CHECK_NOT_VERIFIED;
    } else {
        fail_with_response(t, PROBE_CHECK_UPLOAD, response);
    }
    cancel_upload(t);
}

/* A proxy may forbid DELETE, which no push needs. */
static void handle_cancellation(struct probe_transaction *t,
                                const struct probe_transaction_response *response)
{
    t->phase = PROBE_PHASE_DONE;
    if (t->result.steps[PROBE_CHECK_UPLOAD].state != PROBE_CHECK_WORKS)
        return;
    if (get_status(response) == 204)
        pass(t, PROBE_CHECK_UPLOAD, "begun, continued and cancelled");
    if (t->options.tests_proxy_rules) {
        request_path(t, PROBE_PHASE_MISSING_BLOB, t->upload_secret,
                     "/v2/" PROBE_CHECK_REPOSITORY "/blobs/" MISSING_DIGEST);
        t->request.method = "HEAD";
    }
}

static void handle_missing_blob(struct probe_transaction *t,
                                const struct probe_transaction_response *response)
{
    if (get_status(response) != 404) {
        fail_with_response(t, PROBE_CHECK_UPLOAD, response);
        t->phase = PROBE_PHASE_DONE;
        return;
    }
    request_path(t, PROBE_PHASE_EMPTY_MANIFEST, t->upload_secret,
                 "/v2/" PROBE_CHECK_REPOSITORY "/manifests/" MISSING_DIGEST);
    t->request.method = "PUT";
}

static void handle_empty_manifest(struct probe_transaction *t,
                                  const struct probe_transaction_response *response)
{
    if (get_status(response) != 400)
        fail_with_response(t, PROBE_CHECK_UPLOAD, response);
    t->phase = PROBE_PHASE_DONE;
}

/* The pull. */

static void request_object(struct probe_transaction *t, enum probe_transaction_phase phase,
                           const char *digest)
{
    request_path(t, phase, t->pull_secret, "");
    snprintf(t->digest, sizeof(t->digest), "%s", digest);
    if (digest[0] == '\0')
        probe_request_build_url(&t->target, PROBE_STEP_REGISTRY_READ, t->request.url);
    else
        probe_request_build_digest_url(
            &t->target, phase == PROBE_PHASE_BLOB ? PROBE_STEP_PULL_BLOB : PROBE_STEP_PULL_MANIFEST,
            digest, t->request.url);
}

static void begin_pull(struct probe_transaction *t)
{
    const char *separator = strchr(t->target.image_reference, '@');

    if (t->target.image_reference[0] != '\0') {
        request_object(t, PROBE_PHASE_MANIFEST, separator ? separator + 1 : "");
    } else if (t->options.reads_catalog) {
        request_path(t, PROBE_PHASE_CATALOG, t->pull_secret, "/v2/_catalog?n=1");
    } else {
        skip(t, PROBE_CHECK_MANIFEST, PROBE_CHECK_CAUSE_OMITTED, "the check has no image to pull");
        begin_upload(t);
    }
}

/* Returns true if it has requested the object that the content refers to. */
static bool evaluate_content(struct probe_transaction *t,
                             const struct probe_transaction_response *response)
{
    const enum probe_check_step step = get_step(t);
    const bool is_index = response->next_object == PROBE_JSON_PULL_MANIFEST;

    if (probe_reply_is_body_truncated(response->reply) || string_has_prefix(t->digest, "sha512:")) {
        skip(t, step, PROBE_CHECK_CAUSE_INCONCLUSIVE, "the content is too large, or uses SHA-512");
    } else if (t->digest[0] != '\0' && strcmp(t->digest, response->body_digest) != 0) {
        fail(t, step, PROBE_CHECK_CAUSE_BAD_RESPONSE, "the content does not match its digest");
    } else if (step == PROBE_CHECK_BLOB) {
        pass(
            t, step,
            t->result.has_plain_redirect
                ? "the content matches its digest, but containerd refuses its redirect to plain HTTP"
                : "the content matches its digest");
    } else if (response->next_object == PROBE_JSON_PULL_NOTHING &&
               !response->reply->has_content_digest) {
        fail_with_response(t, step, response);
    } else if (response->next_object == PROBE_JSON_PULL_NOTHING ||
               (is_index && t->phase == PROBE_PHASE_PLATFORM)) {
        pass(t, step, t->target.image_reference);
        skip(t, PROBE_CHECK_BLOB, PROBE_CHECK_CAUSE_OMITTED, "the check found no blob to pull");
    } else {
        pass(t, step, t->target.image_reference);
        request_object(t, is_index ? PROBE_PHASE_PLATFORM : PROBE_PHASE_BLOB,
                       response->next_digest);
        return true;
    }
    return false;
}

static void evaluate_pull_error(struct probe_transaction *t,
                                const struct probe_transaction_response *response)
{
    struct probe_check_step_result *step = &t->result.steps[get_step(t)];
    char code[PROBE_REPLY_HEADER_VALUE_BYTES];

    if (get_status(response) == 401 && (!t->has_password || !may_send_secrets(t))) {
        skip(t, get_step(t), PROBE_CHECK_CAUSE_NO_LOGIN, "the pull needs a login");
    } else if (get_status(response) == 404 && t->phase == PROBE_PHASE_MANIFEST &&
               probe_reply_get_registry_error(response->reply, code)) {
        const char *image = t->target.image_reference;
        const bool is_hidden = t->options.hides_image && strcmp(image, PROBE_CHECK_IMAGE) != 0;

        step->state = t->options.requires_image ? PROBE_CHECK_FAILS : PROBE_CHECK_NOT_VERIFIED;
        step->cause = PROBE_CHECK_CAUSE_NO_IMAGE;
        snprintf(step->text, sizeof(step->text), "the registry has no image %s",
                 is_hidden ? "of the configured name" : image);
    } else {
        fail_with_response(t, get_step(t), response);
    }
}

static void handle_pull(struct probe_transaction *t,
                        const struct probe_transaction_response *response)
{
    const int status = get_status(response);
    const bool has_content = status == 200 && !is_web_page(response->reply);
    bool continues = false;

    if (probe_redirect_is_status(status)) {
        continues = follow_location(t, response->reply->location);
    } else if (t->phase == PROBE_PHASE_CATALOG && has_content) {
        pass(t, PROBE_CHECK_MANIFEST, "the cache's storage is readable");
        skip(t, PROBE_CHECK_BLOB, PROBE_CHECK_CAUSE_SIDE_EFFECT,
             "a pull would use the upstream's quota");
    } else if (t->options.avoids_notifications && (status == 304 || has_content)) {
        pass(t, PROBE_CHECK_MANIFEST, t->target.image_reference);
        skip(t, PROBE_CHECK_BLOB,
             t->options.may_redirect ? PROBE_CHECK_CAUSE_OMITTED : PROBE_CHECK_CAUSE_SIDE_EFFECT,
             "a pull would cause a notification");
    } else if (status == 200 && t->phase != PROBE_PHASE_CATALOG) {
        continues = evaluate_content(t, response);
    } else {
        evaluate_pull_error(t, response);
    }
    if (!continues)
        begin_upload(t);
}

/* The login. */

/* Proxies add the API header to their own 401, so only the body shows that a registry has sent it. */
static bool reject_other_registry(struct probe_transaction *t,
                                  const struct probe_transaction_response *response)
{
    const int status = get_status(response);
    char code[PROBE_REPLY_HEADER_VALUE_BYTES];

    if (t->target.expected.header[0] == '\0' || response->reply->has_expected_header)
        return false;
    if (status != 200 && !(status == 401 && probe_reply_get_registry_error(response->reply, code)))
        return false;
    fail(t, PROBE_CHECK_CHALLENGE, PROBE_CHECK_CAUSE_BAD_RESPONSE,
         "the proxy leads to another registry than this cluster");
    t->phase = PROBE_PHASE_DONE;
    return true;
}

static void skip_login(struct probe_transaction *t)
{
    const char *reason = uses_tls(t) ? "the password is not sent to an unverified server"
                                     : "the password is not sent to this host over plain HTTP";

    skip(t, PROBE_CHECK_LOGIN, PROBE_CHECK_CAUSE_NO_LOGIN,
         t->has_password ? reason : "the check has no user and password");
    skip(t, PROBE_CHECK_MANIFEST, PROBE_CHECK_CAUSE_NO_LOGIN, "the pull needs a login");
    begin_upload(t);
}

/* `origins` is separated by spaces. */
static bool is_at_origin(const char *origins, const char *url)
{
    struct probe_params server = {.type = PROBE_TYPE_REGISTRY};

    while (*origins != '\0') {
        const size_t length = strcspn(origins, " ");

        if (strbuf_format_exact(server.url, sizeof(server.url), "%.*s", (int)length, origins) ==
                0 &&
            probe_redirect_classify(&server, url).kind == PROBE_REDIRECT_SAME_ORIGIN)
            return true;
        origins += length + strspn(origins + length, " ");
    }
    return false;
}

/* Returns what is wrong with the realm, or NULL. */
static const char *request_token(struct probe_transaction *t)
{
    const char *realm = t->challenge.realm;
    const char *problem = probe_challenge_validate_realm(&t->challenge, t->target.url);
    const bool is_at_registry = is_at_origin(t->target.url, realm);

    if (problem)
        return problem;
    if (!is_at_registry && t->limits_token_server && !is_at_origin(t->token_server, realm))
        return "is not at a trusted token server";
    if (probe_redirect_classify(&t->target, realm).kind == PROBE_REDIRECT_LOOPBACK)
        return "is a loopback address";
    /* regha-issuer has the registry's key, but any other token server has its own. */
    if (!is_at_registry &&
        !(t->trust == PROBE_TRUST_KEY && probe_request_is_own_issuer(&t->challenge)))
        t->request.trust =
            t->request.secret == PROBE_SECRET_NONE ? PROBE_TRUST_NONE : PROBE_TRUST_CA;
    return probe_request_build_client_token_url(&t->target, &t->challenge, t->request.url)
               ? NULL
               : "is too long";
}

/* Without TLS anyone can forge the challenge, so its realm must not lead to an unknown host. */
static bool may_realm_get_password(const struct probe_transaction *t)
{
    const struct url_substring own = url_split(t->target.url).host;
    const struct url_substring realm = url_split(t->challenge.realm).host;

    if (uses_tls(t) || t->limits_token_server || t->challenge.scheme == PROBE_AUTH_SCHEME_BASIC)
        return true;
    return own.length == realm.length && memcmp(own.start, realm.start, own.length) == 0;
}

static void begin_login(struct probe_transaction *t)
{
    const bool sends_password = t->has_password && may_send_secrets(t) && may_realm_get_password(t);
    struct probe_check_step_result *step = &t->result.steps[PROBE_CHECK_LOGIN];

    request_path(t, PROBE_PHASE_LOGIN, sends_password ? PROBE_SECRET_PASSWORD : PROBE_SECRET_NONE,
                 "/v2/");
    if (t->challenge.scheme == PROBE_AUTH_SCHEME_BASIC) {
        pass(t, PROBE_CHECK_CHALLENGE, "the registry requires a password");
        if (!sends_password)
            skip_login(t);
        return;
    }
    pass(t, PROBE_CHECK_CHALLENGE, "the registry requires a token");
    strbuf_format_message(t->result.realm, sizeof(t->result.realm), "%s", t->challenge.realm);
    const char *problem = request_token(t);
    if (!problem)
        return;
    record(step, PROBE_CHECK_FAILS, PROBE_CHECK_CAUSE_BAD_RESPONSE, "");
    strbuf_format_message(step->text, sizeof(step->text), "the realm %s", problem);
    t->phase = PROBE_PHASE_DONE;
}

/* Repeats an anonymous login with the password, if this cluster's token server has responded. */
static void identify_token_server(struct probe_transaction *t, const struct probe_reply *reply)
{
    if (strcmp(reply->issuer_key_id, t->awaited_key_id) == 0) {
        t->awaited_key_id[0] = '\0';
        begin_login(t);
        return;
    }
    skip(t, PROBE_CHECK_LOGIN, PROBE_CHECK_CAUSE_INCONCLUSIVE,
         reply->issuer_key_id[0] != '\0'
             ? "the proxy leads to the token server of another cluster"
             : "the token server is older than 0.7.0, or the proxy removes " ISSUER_KEY_ID_HEADER);
    t->phase = PROBE_PHASE_DONE;
}

static void handle_login(struct probe_transaction *t,
                         const struct probe_transaction_response *response)
{
    const bool is_basic = t->challenge.scheme == PROBE_AUTH_SCHEME_BASIC;
    const bool is_anonymous = t->request.secret == PROBE_SECRET_NONE;
    const bool is_accepted = get_status(response) == 200 && (is_basic || response->has_token);

    if (is_basic && reject_other_registry(t, response))
        return;
    if (response->certificate.verdict >= CERTIFICATE_EXPIRED) {
        reject_certificate(t, PROBE_CHECK_LOGIN, &response->certificate);
    } else if (t->awaited_key_id[0] != '\0' && (is_accepted || get_status(response) == 401)) {
        identify_token_server(t, response->reply);
    } else if (is_anonymous && (get_status(response) == 401 || (is_accepted && t->has_password))) {
        /* An anonymous token is no secret, but it must not pass for the withheld login. */
        skip_login(t);
    } else if (is_accepted) {
        pass(t, PROBE_CHECK_LOGIN, is_anonymous ? "anonymous" : "the password is accepted");
        t->pull_secret = is_basic ? PROBE_SECRET_PASSWORD : PROBE_SECRET_PULL_TOKEN;
        begin_pull(t);
    } else {
        fail_with_response(t, PROBE_CHECK_LOGIN, response);
        t->phase = PROBE_PHASE_DONE;
    }
}

/* The first contact. */

static void request_challenge(struct probe_transaction *t)
{
    request_path(t, PROBE_PHASE_CONTACT, PROBE_SECRET_NONE,
                 t->options.reuses_challenge ? "/v2" : "/v2/");
}

/*
 * Directs all further requests to a VIP, because the next lookup may have another result. Returns
 * true if another host has responded as a registry does, and the check begins again. Any other
 * response ends the check, because it affects all clients of the name.
 */
static bool restart_at_vip(struct probe_transaction *t,
                           const struct probe_transaction_response *response)
{
    const struct address *vip = address_find(t->vips.items, t->vips.count, &response->server);
    const int status = get_status(response);
    const bool may_be_registry = status == 401 || (status == 301 && t->options.reuses_challenge) ||
                                 (status == 200 && !is_web_page(response->reply));

    if (t->vips.count == 0 || t->has_address || !may_be_registry)
        return false;
    t->vip = vip ? *vip : t->vips.items[0];
    t->has_address = true;
    if (vip)
        return false;
    skip(t, PROBE_CHECK_NAME, PROBE_CHECK_CAUSE_OTHER_SERVER,
         "leads to another host, so the check has used the VIP");
    for (enum probe_check_step step = PROBE_CHECK_CONNECTION; step <= PROBE_CHECK_TLS; step++)
        skip(t, step, PROBE_CHECK_CAUSE_NONE, "not reached");
    t->trust = PROBE_TRUST_NONE;
    /* The other host may be a proxy that ends the clients' TLS. */
    t->options.accepts_any_name = true;
    request_challenge(t);
    return true;
}

/* A proxy may not have been switched to this cluster yet, or may have a login for the nodes. */
static bool skip_other_challenge(struct probe_transaction *t, const struct probe_reply *reply)
{
    if (t->own_challenge[0] == '\0' || strstr(reply->www_authenticate, t->own_challenge))
        return false;
    skip(t, PROBE_CHECK_CHALLENGE, PROBE_CHECK_CAUSE_INCONCLUSIVE,
         "the proxy does not lead to this cluster's login");
    t->phase = PROBE_PHASE_DONE;
    return true;
}

static void evaluate_challenge(struct probe_transaction *t,
                               const struct probe_transaction_response *response)
{
    const struct probe_reply *reply = response->reply;
    const int status = get_status(response);

    if (restart_at_vip(t, response))
        return;
    if (t->options.reuses_challenge && status == 301) {
        begin_login(t);
        return;
    }
    if (reject_other_registry(t, response))
        return;
    probe_challenge_parse_www_authenticate(reply->www_authenticate, &t->challenge);
    const bool needs_login = status == 401 && t->challenge.scheme != PROBE_AUTH_SCHEME_NONE;
    const bool is_open = status == 200 && !is_web_page(reply);
    if ((needs_login || is_open) && skip_other_challenge(t, reply))
        return;
    if (probe_request_is_own_issuer(&t->challenge) &&
        strncasecmp(reply->www_authenticate, "Basic", strlen("Basic")) == 0) {
        fail(t, PROBE_CHECK_CHALLENGE, PROBE_CHECK_CAUSE_BAD_RESPONSE,
             "an additional Basic challenge keeps podman and skopeo from requesting a token");
        t->phase = PROBE_PHASE_DONE;
    } else if (needs_login) {
        begin_login(t);
    } else if (is_open) {
        pass(t, PROBE_CHECK_CHALLENGE, "the registry requires no login");
        pass(t, PROBE_CHECK_LOGIN, "not required");
        begin_pull(t);
    } else {
        fail_with_response(t, PROBE_CHECK_CHALLENGE, response);
        t->phase = PROBE_PHASE_DONE;
    }
}

static enum probe_check_step find_reached_step(const struct probe_transaction_response *response)
{
    const enum probe_transfer_result transfer = response->transfer;
    const bool is_timeout = transfer == PROBE_TRANSFER_TIMEOUT;

    if (transfer == PROBE_TRANSFER_DNS_ERROR || transfer == PROBE_TRANSFER_LOCAL_ERROR ||
        (is_timeout && response->stage == PROBE_STAGE_DNS_LOOKUP))
        return PROBE_CHECK_NAME;
    if (transfer == PROBE_TRANSFER_CONNECTION_REFUSED || transfer == PROBE_TRANSFER_UNREACHABLE ||
        (is_timeout && response->stage == PROBE_STAGE_CONNECT))
        return PROBE_CHECK_CONNECTION;
    if (transfer == PROBE_TRANSFER_TLS_ERROR ||
        (is_timeout && response->stage == PROBE_STAGE_TLS_HANDSHAKE))
        return PROBE_CHECK_TLS;
    return PROBE_CHECK_CHALLENGE;
}

/* Returns true if the response can be evaluated. */
static bool evaluate_certificate(struct probe_transaction *t,
                                 const struct probe_transaction_response *response)
{
    if (!uses_tls(t)) {
        pass(t, PROBE_CHECK_TLS, "not used");
    } else if (response->certificate.verdict >= CERTIFICATE_EXPIRED) {
        reject_certificate(t, PROBE_CHECK_TLS, &response->certificate);
    } else if (response->has_registry_key) {
        t->trust = PROBE_TRUST_KEY;
        pass(t, PROBE_CHECK_TLS, "the certificate is valid and has the registry's key");
    } else if (t->result.steps[PROBE_CHECK_TLS].cause != PROBE_CHECK_CAUSE_UNTRUSTED) {
        t->phase = PROBE_PHASE_VERIFY_CA;
        t->request.trust = PROBE_TRUST_CA;
    }
    return t->phase == PROBE_PHASE_CONTACT;
}

static void handle_contact(struct probe_transaction *t,
                           const struct probe_transaction_response *response)
{
    const enum probe_check_step reached = find_reached_step(response);

    if (!t->has_address)
        pass(t, PROBE_CHECK_NAME, "");
    else if (t->result.steps[PROBE_CHECK_NAME].cause == PROBE_CHECK_CAUSE_NONE)
        skip(t, PROBE_CHECK_NAME, PROBE_CHECK_CAUSE_OMITTED, "the check has bypassed DNS");
    if (reached > PROBE_CHECK_CONNECTION)
        pass(t, PROBE_CHECK_CONNECTION, "");
    if (response->transfer != PROBE_TRANSFER_DONE) {
        fail_with_response(t, reached, response);
        t->phase = PROBE_PHASE_DONE;
    } else if (t->options.reuses_challenge && response->reply->status != 301) {
        t->options.reuses_challenge = false; /* A proxy need not forward /v2. */
        request_challenge(t);
    } else if (evaluate_certificate(t, response)) {
        evaluate_challenge(t, response);
    }
}

/* The clients may trust a CA that this host lacks, so the check then continues without secrets. */
static void handle_ca_verification(struct probe_transaction *t,
                                   const struct probe_transaction_response *response)
{
    if (response->transfer == PROBE_TRANSFER_TLS_ERROR) {
        fail_with_response(t, PROBE_CHECK_TLS, response);
        t->phase = PROBE_PHASE_CONTACT;
        t->request.trust = PROBE_TRUST_NONE;
        return;
    }
    if (response->transfer == PROBE_TRANSFER_DONE) {
        t->trust = PROBE_TRUST_CA;
        pass(t, PROBE_CHECK_TLS, "the certificate is valid and has a trusted CA");
    }
    evaluate_challenge(t, response);
}

/*
 * Each request can reach another node, which may still have the previous certificate. Clients that
 * trust its CA accept it. Even a write is safe to repeat, because the handshake has failed.
 */
static bool repeat_for_other_key(struct probe_transaction_request *request,
                                 const struct probe_transaction_response *response)
{
    if (response->transfer != PROBE_TRANSFER_WRONG_KEY || request->trust != PROBE_TRUST_KEY)
        return false;
    request->trust = PROBE_TRUST_CA;
    request->has_met_other_key = true;
    return true;
}

void probe_transaction_advance(struct probe_transaction *transaction,
                               const struct probe_transaction_response *response)
{
    static void (*const handlers[PROBE_PHASE_DONE])(struct probe_transaction *,
                                                    const struct probe_transaction_response *) = {
        [PROBE_PHASE_CONTACT] = handle_contact,
        [PROBE_PHASE_VERIFY_CA] = handle_ca_verification,
        [PROBE_PHASE_LOGIN] = handle_login,
        [PROBE_PHASE_CATALOG] = handle_pull,
        [PROBE_PHASE_MANIFEST] = handle_pull,
        [PROBE_PHASE_PLATFORM] = handle_pull,
        [PROBE_PHASE_BLOB] = handle_pull,
        [PROBE_PHASE_BEGIN_UPLOAD] = handle_upload,
        [PROBE_PHASE_CONTINUE_UPLOAD] = handle_upload,
        [PROBE_PHASE_CONTACT_UPLOAD_SERVER] = handle_upload_server,
        [PROBE_PHASE_CANCEL_UPLOAD] = handle_cancellation,
        [PROBE_PHASE_MISSING_BLOB] = handle_missing_blob,
        [PROBE_PHASE_EMPTY_MANIFEST] = handle_empty_manifest};

    if (!repeat_for_other_key(&transaction->request, response))
        handlers[transaction->phase](transaction, response);
}

/* The start. */

#define COPY(array, string)                                                                        \
    (strbuf_format_exact(array, sizeof(array), "%s", (string) ? (string) : "") == 0)

static const char *set_target(struct probe_transaction *t, const struct probe_check_params *params)
{
    struct probe_params *target = &t->target;
    const size_t length = strlen(params->url);

    *target = (struct probe_params){.type = PROBE_TYPE_REGISTRY,
                                    .also_trust_system_cas = true,
                                    .avoids_notifications = params->options.avoids_notifications};
    memcpy(target->url, params->url, length - (length > 0 && params->url[length - 1] == '/'));
    if (!COPY(target->image_reference, params->image))
        return "the image's name is too long";
    if (!COPY(target->ca_file, params->ca_file) || !COPY(target->cert_file, params->cert_file) ||
        !COPY(target->key_file, params->key_file) || !COPY(t->token_server, params->token_server))
        return "a path or the token server's URL is too long";
    if (!COPY(target->expected.header, params->own_header))
        return "the header's name is too long";
    if (params->own_challenge)
        strbuf_format_message(t->own_challenge, sizeof(t->own_challenge), "\"%s\"",
                              params->own_challenge);
    memcpy(t->awaited_key_id, params->own_key_id, sizeof(t->awaited_key_id));
    if (params->image && !probe_request_is_valid_image(params->image))
        return "the image must have the form REPOSITORY:TAG or REPOSITORY@DIGEST, without a host";
    return params->skip_reason ? NULL : probe_request_validate_url(target);
}

const char *probe_transaction_begin(struct probe_transaction *transaction,
                                    const struct probe_check_params *params)
{
    const struct probe_auth_challenge challenge = transaction->challenge;
    const struct probe_check_step_result tls = transaction->result.steps[PROBE_CHECK_TLS];
    const bool reuses =
        params->options.reuses_challenge && !params->own_header && !params->own_challenge &&
        challenge.scheme != PROBE_AUTH_SCHEME_NONE &&
        transaction->result.steps[PROBE_CHECK_CHALLENGE].state == PROBE_CHECK_WORKS &&
        strcmp(transaction->result.url, params->url) == 0;
    /* A realm that an unverified server has named must never get the password. */
    const bool stays_anonymous = reuses && !may_send_secrets(transaction);

    *transaction = (struct probe_transaction){.options = params->options,
                                              .has_password = params->user != NULL,
                                              .has_upload_token = params->upload_token != NULL,
                                              .has_address = params->address[0] != '\0',
                                              .vips = params->vips,
                                              .limits_token_server = params->token_server != NULL,
                                              .stays_anonymous = stays_anonymous};
    transaction->options.reuses_challenge = reuses;
    transaction->result.has_plain_redirect = params->options.has_plain_redirect;
    memcpy(transaction->result.url, params->url, sizeof(params->url));
    for (enum probe_check_step step = 0; step < PROBE_CHECK_STEP_COUNT; step++)
        if (params->skip_reason)
            skip(transaction, step, PROBE_CHECK_CAUSE_OMITTED, params->skip_reason);
        else
            skip(transaction, step, PROBE_CHECK_CAUSE_NONE, "not reached");
    if (reuses)
        transaction->challenge = challenge;
    if (reuses && tls.cause == PROBE_CHECK_CAUSE_UNTRUSTED)
        transaction->result.steps[PROBE_CHECK_TLS] = tls;
    const char *problem = set_target(transaction, params);
    request_challenge(transaction);
    if (params->skip_reason)
        transaction->phase = PROBE_PHASE_DONE;
    return problem;
}
