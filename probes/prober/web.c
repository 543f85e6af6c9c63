/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs all HTTP-based probe types. It selects the URL, method and authentication of each request,
 * and inspects the response body.
 *
 * It keeps the configured credentials in memory, and a registry's bearer token while that is valid.
 * Both are wiped when they are no longer needed.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/net/certificate.h"
#include "probes/bucket.h"
#include "probes/credential.h"
#include "probes/http/http.h"
#include "probes/request.h"

/* A bearer token is renewed when one fifth of its lifetime is left. */
#define TOKEN_RENEWAL_DIVISOR 5

struct token {
    char text[PROBE_JSON_TOKEN_BYTES];
    struct monotime requested_at;
    struct monotime renew_at;
    struct monotime expires_at;
};

struct web {
    struct probe_prober prober;
    struct probe_http_client *main_http;
    /*
     * Second HTTP client, for token servers and redirect targets. A DNS lookup that hangs for them
     * then does not delay requests to the registry.
     */
    struct probe_http_client *external_http;
    struct probe_http_client *http; /* The client used by the current step. */
    unsigned step;
    struct monotime attempt_started_at;
    struct probe_web_observation observation;
    /* Valid if observation.credentials is PROBE_WEB_CREDENTIALS_LOADED. */
    struct probe_credential credential;
    struct token *token; /* NULL if this probe never needs a token. */
    char *redirect_url;  /* URL of the last redirect; NULL unless the probe tests image pulls. */
    struct probe_bucket_state *bucket; /* NULL unless this is an s3 probe. */
    bool has_pattern;
    regex_t pattern;
    char setup_error[PROBE_RESULT_TEXT_BYTES]; /* Why the probe cannot run, or "". */
    char url[PROBE_REQUEST_URL_BYTES];
};

static void wipe_token(struct token *token)
{
    if (token != NULL)
        explicit_bzero(token, sizeof(*token));
}

static enum probe_web_token_state get_token_state(const struct token *token, struct monotime now)
{
    if (token == NULL || token->text[0] == '\0' ||
        monotime_is_deadline_reached(token->expires_at, now))
        return PROBE_WEB_TOKEN_NONE;
    return monotime_is_deadline_reached(token->renew_at, now) ? PROBE_WEB_TOKEN_EXPIRING
                                                              : PROBE_WEB_TOKEN_VALID;
}

static void parse_token(struct web *web, const struct probe_reply *reply)
{
    struct token *const token = web->token;
    int lifetime_s = 0;

    if (reply->status != 200 || probe_reply_is_truncated(reply) ||
        !probe_json_parse_token(reply->body_buffer, reply->body_buffer_used_bytes, token->text,
                                &lifetime_s))
        return;
    /*
     * Count the token's lifetime from our request. The server counts from its response, so this
     * errs on the safe side.
     */
    token->expires_at = monotime_add(token->requested_at, lifetime_s * NS_PER_S);
    token->renew_at =
        monotime_add(token->requested_at,
                     lifetime_s * NS_PER_S / TOKEN_RENEWAL_DIVISOR * (TOKEN_RENEWAL_DIVISOR - 1));
    /* Even a token that has expired on arrival is tried once. */
    web->observation.token = PROBE_WEB_TOKEN_VALID;
}

static enum probe_web_body_check match_pattern(const struct web *web,
                                               const struct probe_reply *reply)
{
    regmatch_t range = {.rm_so = 0, .rm_eo = (regoff_t)reply->body_buffer_used_bytes};

    switch (regexec(&web->pattern, reply->body_buffer, 1, &range, REG_STARTEND)) {
    case 0:
        return PROBE_WEB_BODY_MATCHES;
    case REG_NOMATCH:
        return PROBE_WEB_BODY_PATTERN_MISMATCH;
    default:
        return PROBE_WEB_BODY_UNCHECKED;
    }
}

static enum probe_web_body_check json_to_body_result(enum probe_json_result json)
{
    static const enum probe_web_body_check results[] = {
        [PROBE_JSON_MATCH] = PROBE_WEB_BODY_MATCHES,
        [PROBE_JSON_INVALID] = PROBE_WEB_BODY_INVALID_JSON,
        [PROBE_JSON_MISSING] = PROBE_WEB_BODY_JSON_MEMBER_MISSING,
        [PROBE_JSON_MISMATCH] = PROBE_WEB_BODY_JSON_VALUE_MISMATCH,
    };

    return results[json];
}

static enum probe_web_body_check check_http_body(struct web *web, const struct probe_reply *reply)
{
    const struct probe_expectation *const expected = &web->prober.params->expected;
    const bool is_truncated = probe_reply_is_truncated(reply);
    enum probe_web_body_check body = PROBE_WEB_BODY_MATCHES;

    if (web->has_pattern)
        body = match_pattern(web, reply);
    /* The match may be in the part that was cut off. */
    if (is_truncated &&
        (body == PROBE_WEB_BODY_PATTERN_MISMATCH || expected->json_pointer[0] != '\0'))
        return PROBE_WEB_BODY_TOO_LONG;
    if (body != PROBE_WEB_BODY_MATCHES || expected->json_pointer[0] == '\0')
        return body;
    return json_to_body_result(probe_json_check_value(reply->body_buffer,
                                                      reply->body_buffer_used_bytes, expected,
                                                      web->observation.found_json_value));
}

static enum probe_web_body_check check_harbor_body(struct web *web, const struct probe_reply *reply)
{
    if (probe_reply_is_truncated(reply))
        return PROBE_WEB_BODY_TOO_LONG;
    return json_to_body_result(
        probe_json_check_harbor_health(reply->body_buffer, reply->body_buffer_used_bytes,
                                       web->prober.params, web->observation.found_json_value));
}

/*
 * Checks that the registry's certificate matches its host name. The check runs after the TLS
 * handshake instead of aborting it, because a registry logs every aborted handshake. If the probe
 * has only an IP address, any name is accepted, because the name that clients use is unknown.
 */
static void check_certificate_name(struct web *web)
{
    const char *const pem = probe_http_get_certificate(web->http);
    char host[PROBE_HOST_BYTES];
    uint8_t address[16];

    if (pem == NULL)
        return;
    probe_request_get_host(web->prober.params, host);
    const size_t bytes = inet_pton(AF_INET, host, address) == 1    ? 4
                         : inet_pton(AF_INET6, host, address) == 1 ? 16
                                                                   : 0;
    const struct certificate_host expected = {bytes == 0 ? host : NULL, address, bytes};
    web->observation.cert_name_mismatch = certificate_lacks_host(pem, strlen(pem), &expected);
}

static void select_pull_target(struct web *web, const struct probe_reply *reply)
{
    const char *const digest_separator = strchr(web->prober.params->read_reference, '@');
    struct probe_web_observation *const web_observation = &web->observation;

    web_observation->pull_target = PROBE_JSON_PULL_NOTHING;
    if (digest_separator != NULL && reply->status < 400) {
        web_observation->pull_target = PROBE_JSON_PULL_BLOB;
        (void)snprintf(web_observation->digest, sizeof(web_observation->digest), "%s",
                       digest_separator + 1);
    } else if (reply->status == 200) {
        web_observation->pull_target = probe_json_find_pull_target(
            reply->body_buffer, reply->body_buffer_used_bytes, web_observation->digest);
    }
}

static void inspect_pull_response(struct web *web, const struct probe_reply *reply)
{
    if (web->step == PROBE_STEP_INITIAL || web->step == PROBE_STEP_REGISTRY_READ ||
        web->step == PROBE_STEP_PULL_MANIFEST || web->step == PROBE_STEP_PULL_BLOB)
        check_certificate_name(web);
    if (web->step == PROBE_STEP_REGISTRY_READ || web->step == PROBE_STEP_PULL_MANIFEST) {
        select_pull_target(web, reply);
    } else if (probe_request_is_pull_step(web->step) && reply->status / 100 == 3) {
        const char *const location = probe_http_get_redirect_url(web->http);

        web->observation.redirect = probe_redirect_classify(web->prober.params, location);
        (void)snprintf(web->redirect_url, PROBE_REDIRECT_URL_BYTES, "%s", location);
    }
}

/*
 * Parses bearer tokens and JSON in the response and matches the body pattern. This is not left to
 * the evaluators in verdict/, because they must be free of side effects and may not call json-c or
 * regexec().
 */
static void inspect_response(struct web *web, struct monotime now)
{
    const struct probe_reply *const reply = probe_http_get_reply(web->http);
    const struct probe_params *const params = web->prober.params;

    if (params->test_pull)
        inspect_pull_response(web, reply);
    if (params->type == PROBE_TYPE_HARBOR && reply->status == 200)
        web->observation.body = check_harbor_body(web, reply);
    if (params->type == PROBE_TYPE_HTTP && reply->body_buffer != NULL)
        web->observation.body = check_http_body(web, reply);
    if (params->type == PROBE_TYPE_REGISTRY && web->step == PROBE_STEP_INITIAL)
        probe_challenge_decode(reply->www_authenticate, &web->observation.challenge);
    if (web->step == PROBE_STEP_GET_TOKEN) {
        parse_token(web, reply);
        probe_http_wipe_body(web->http);
    }
    if (params->type == PROBE_TYPE_S3 && web->step == PROBE_STEP_S3_WRITE) {
        web->observation.write_duration_ns =
            monotime_since(web->attempt_started_at, now) - web->observation.read_duration_ns;
        probe_bucket_record_write(web->bucket, reply);
        memcpy(web->observation.version_id, web->bucket->undeleted_version,
               sizeof(web->observation.version_id));
    }
    if (web->step == PROBE_STEP_S3_DELETE)
        probe_bucket_record_delete(web->bucket, reply);
    if (params->type == PROBE_TYPE_S3 && web->step == PROBE_STEP_INITIAL) {
        web->observation.read_status = reply->status;
        web->observation.read_duration_ns = monotime_since(web->attempt_started_at, now);
        if (reply->status != 200 &&
            !probe_reply_get_s3_error(reply, web->observation.read_error_code))
            memcpy(web->observation.read_error_code, reply->error_code,
                   sizeof(web->observation.read_error_code));
    }
}

static void handle_request_done(void *owner, enum probe_transfer_result transfer,
                                struct monotime now)
{
    struct web *const web = owner;

    if (transfer == PROBE_TRANSFER_DONE)
        inspect_response(web, now);
    web->prober.on_step_done(web->prober.owner, transfer, now);
}

static void prepare_token_request(struct web *web, bool token_rejected, struct monotime now)
{
    if (token_rejected) {
        wipe_token(web->token);
        web->observation.token = PROBE_WEB_TOKEN_NONE;
    }
    web->observation.token_requested = true;
    web->token->requested_at = now;
}

/*
 * Returns the authentication method for the current step. /v2/ is requested anonymously, because
 * with htpasswd each authentication costs the registry a bcrypt computation.
 */
static enum probe_http_auth select_auth(const struct web *web)
{
    const uint8_t type = web->prober.params->type;
    const enum probe_auth_scheme scheme = web->observation.challenge.scheme;

    if (web->observation.credentials != PROBE_WEB_CREDENTIALS_LOADED)
        return PROBE_HTTP_ANONYMOUS;
    if (type != PROBE_TYPE_REGISTRY)
        return PROBE_HTTP_BASIC;
    if (web->step == PROBE_STEP_GET_TOKEN)
        return PROBE_HTTP_BASIC;
    if (web->step == PROBE_STEP_INITIAL || web->step == PROBE_STEP_DEBUG_HEALTH ||
        scheme == PROBE_AUTH_SCHEME_NONE)
        return PROBE_HTTP_ANONYMOUS;
    return scheme == PROBE_AUTH_SCHEME_BASIC ? PROBE_HTTP_BASIC : PROBE_HTTP_BEARER;
}

static enum probe_http_method select_method(const struct web *web)
{
    const struct probe_params *const params = web->prober.params;

    if (params->type == PROBE_TYPE_HTTP)
        return params->method == PROBE_METHOD_HEAD ? PROBE_HTTP_HEAD : PROBE_HTTP_GET;
    return web->step == PROBE_STEP_REGISTRY_READ && probe_request_reads_blob(params)
               ? PROBE_HTTP_HEAD
               : PROBE_HTTP_GET;
}

static int read_secret(struct web *web, struct err *err)
{
    const struct probe_params *const params = web->prober.params;

    if (web->bucket != NULL)
        return probe_bucket_load_s3_config(web->bucket, params, web->prober.s3_config_source, err);
    return probe_credential_read(params->credential_name, &web->credential, err);
}

/*
 * Rereads the credentials. Without them, s3 and http probes do not run at all, while a registry
 * probe can still verify that the server is a registry. If the credentials have become unreadable,
 * the old ones are kept.
 */
static void web_reload_credentials(struct probe_prober *prober)
{
    struct web *const web = (struct web *)prober;
    const struct probe_params *const params = prober->params;
    struct err err = {.text = ""};

    wipe_token(web->token);
    if (params->credential_name[0] == '\0' && params->registry_config_path[0] == '\0')
        return;
    if (read_secret(web, &err) == 0)
        web->observation.credentials = PROBE_WEB_CREDENTIALS_LOADED;
    else if (web->observation.credentials != PROBE_WEB_CREDENTIALS_LOADED)
        web->observation.credentials = PROBE_WEB_CREDENTIALS_UNREADABLE;
    if (params->type != PROBE_TYPE_REGISTRY)
        (void)snprintf(web->setup_error, sizeof(web->setup_error), "%.*s",
                       (int)sizeof(web->setup_error) - 1, err.text);
}

static int web_start(struct probe_prober *prober, unsigned step, struct monotime now)
{
    struct web *const web = (struct web *)prober;
    const bool token_rejected = web->step == PROBE_STEP_REGISTRY_READ;
    struct probe_http_request request = {.url = web->url,
                                         .user = web->credential.user,
                                         .password = web->credential.password,
                                         .token = web->token != NULL ? web->token->text : NULL};

    web->step = step;
    web->http = step == PROBE_STEP_GET_TOKEN || step == PROBE_STEP_PULL_REDIRECT
                    ? web->external_http
                    : web->main_http;
    /*
     * Fetch the registry's S3 credentials at each attempt, because a new registry configuration can
     * change them without the probe being reconfigured.
     */
    if (step == PROBE_STEP_INITIAL && prober->params->registry_config_path[0] != '\0')
        web_reload_credentials(prober);
    if (step == PROBE_STEP_INITIAL) {
        web->observation = (struct probe_web_observation){
            .credentials = web->observation.credentials,
            .token = get_token_state(web->token, now),
            .cert_name_mismatch = web->observation.cert_name_mismatch};
        web->attempt_started_at = now;
    }
    if (web->setup_error[0] != '\0')
        return -EACCES;
    if (step == PROBE_STEP_GET_TOKEN) {
        prepare_token_request(web, token_rejected, now);
        if (!probe_request_build_token_url(prober->params, &web->observation.challenge, web->url))
            return -ENAMETOOLONG;
        /*
         * A disabled tls_verify applies only to the registry itself. The certificate of a separate
         * token server is always verified.
         */
        request.force_tls_verify = !probe_request_is_same_server(prober->params, web->url);
    } else if (step == PROBE_STEP_PULL_REDIRECT) {
        web->observation.redirect_count++;
        request.url = web->redirect_url;
        request.is_third_party = web->observation.redirect.kind != PROBE_REDIRECT_SAME_ORIGIN;
    } else if (probe_request_is_pull_step(step)) {
        probe_request_build_digest_url(prober->params, step, web->observation.digest, web->url);
    } else if (web->bucket != NULL) {
        request.url = prober->params->url;
        request.s3_config = &web->bucket->config;
        request.s3_request = probe_bucket_build_request(web->bucket, prober->params, step);
        web->observation.is_dry_run_write |= request.s3_request.is_dry_run_write;
    } else {
        probe_request_build_url(prober->params, step, web->url);
    }
    request.method = select_method(web);
    request.auth = request.is_third_party ? PROBE_HTTP_ANONYMOUS : select_auth(web);
    return probe_http_start(web->http, &request, now);
}

static void web_get_observation(const struct probe_prober *prober,
                                struct probe_observation *observation)
{
    const struct web *const web = (const struct web *)prober;

    observation->stage = probe_http_get_stage(web->http);
    observation->detail =
        web->setup_error[0] != '\0' ? web->setup_error : probe_http_error_detail(web->http);
    observation->reply = probe_http_get_reply(web->http);
    observation->web = &web->observation;
}

static void web_stop(struct probe_prober *prober, struct monotime now)
{
    probe_http_stop(((struct web *)prober)->http, now);
}

static void web_close(struct probe_prober *prober, struct monotime now)
{
    struct web *const web = (struct web *)prober;

    probe_http_free(web->main_http, now);
    probe_http_free(web->external_http, now);
    probe_credential_wipe(&web->credential);
    wipe_token(web->token);
    free(web->token);
    free(web->redirect_url);
    probe_bucket_free(web->bucket);
    if (web->has_pattern)
        regfree(&web->pattern);
}

static int web_open(struct probe_prober *prober)
{
    struct web *const web = (struct web *)prober;
    const struct probe_params *const params = prober->params;

    if (params->type == PROBE_TYPE_S3) {
        web->bucket = calloc(1, sizeof(*web->bucket));
        if (web->bucket == NULL)
            return -ENOMEM;
    }
    web_reload_credentials(prober);
    if (params->type == PROBE_TYPE_HTTP && params->expected.body_pattern[0] != '\0') {
        web->has_pattern = regcomp(&web->pattern, params->expected.body_pattern,
                                   REG_EXTENDED | REG_NOSUB | REG_NEWLINE) == 0;
        if (!web->has_pattern)
            (void)snprintf(web->setup_error, sizeof(web->setup_error),
                           "its body is no regular expression");
    }
    if (params->type == PROBE_TYPE_REGISTRY && params->credential_name[0] != '\0') {
        web->token = calloc(1, sizeof(*web->token));
        if (web->token == NULL)
            return -ENOMEM;
    }
    if (params->test_pull) {
        web->redirect_url = calloc(1, PROBE_REDIRECT_URL_BYTES);
        if (web->redirect_url == NULL)
            return -ENOMEM;
    }
    const int r = probe_http_new(prober, handle_request_done, &web->main_http);
    web->http = web->main_http;
    return r == 0 && (web->token != NULL || params->test_pull)
               ? probe_http_new(prober, handle_request_done, &web->external_http)
               : r;
}

const struct probe_prober_ops probe_web_ops = {.size_bytes = sizeof(struct web),
                                               .open = web_open,
                                               .start = web_start,
                                               .get_observation = web_get_observation,
                                               .stop = web_stop,
                                               .close = web_close,
                                               .reload = web_reload_credentials};
