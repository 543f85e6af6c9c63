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

#include "base/cleanup.h"
#include "base/fnv.h"
#include "base/strbuf.h"
#include "base/wall_clock.h"
#include "probes/bucket.h"
#include "probes/credential.h"
#include "probes/http/http.h"
#include "probes/request.h"

/* A bearer token is renewed when one fifth of its lifetime is left. */
#define TOKEN_RENEWAL_MARGIN_DIVISOR 5

#define CHALLENGE_MAX_AGE_NS (30 * NS_PER_MINUTE)
/* For this long after a restart of the registry, its previous process may still respond. */
#define RESTART_OVERLAP_NS (2 * NS_PER_S)

/* No key has this digest. */
#define UNMATCHABLE_PIN "sha256//AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA="

struct token {
    char text[PROBE_JSON_BEARER_TOKEN_BYTES];
    struct monotime requested_at;
    struct monotime renew_at;
    struct monotime expires_at;
};

struct http_prober {
    struct probe_prober prober;
    struct probe_http_client *main_client;
    /*
     * Second HTTP client, for token servers and redirect targets. A DNS lookup that hangs for them
     * then does not delay requests to the registry.
     */
    struct probe_http_client *external_client;
    struct probe_http_client *current_client; /* The client used by the current step. */
    unsigned step;
    struct monotime attempt_started_at;
    struct probe_http_observation observation;
    /* Valid if observation.credential_state is PROBE_HTTP_CREDENTIALS_LOADED. */
    struct probe_credential credential;
    struct token *token; /* NULL if this probe never needs a token. */
    char *redirect_url;  /* URL of the last redirect; NULL unless the probe tests image pulls. */
    struct probe_bucket_state *bucket_state; /* NULL unless this is an s3 probe. */
    bool has_body_pattern;
    regex_t body_pattern;
    char setup_error[PROBE_RESULT_TEXT_BYTES]; /* Why the probe cannot run, or "". */
    char url[PROBE_REQUEST_URL_BYTES];
    char pin[CERTIFICATE_PIN_BYTES];
    char responder_pin[CERTIFICATE_PIN_BYTES];  /* The key on the first request's connection. */
    char challenger_pin[CERTIFICATE_PIN_BYTES]; /* The key of the server that answered /v2/. */
    struct monotime challenged_at;              /* Start of the last attempt that requested /v2/. */
    bool was_login_accepted; /* The registry has accepted the login of the latest attempt. */
};

static void wipe_token(struct token *token)
{
    if (token != NULL)
        explicit_bzero(token, sizeof(*token));
}

static enum probe_http_token_state get_token_state(const struct token *token, struct monotime now)
{
    if (token == NULL || token->text[0] == '\0' ||
        monotime_is_deadline_reached(token->expires_at, now))
        return PROBE_HTTP_TOKEN_NONE;
    return monotime_is_deadline_reached(token->renew_at, now) ? PROBE_HTTP_TOKEN_EXPIRING
                                                              : PROBE_HTTP_TOKEN_VALID;
}

/* A cached token would hide a change that breaks the logins at regha's own issuer from its trial. */
static void parse_challenge(struct http_prober *http, const struct probe_reply *reply)
{
    if (!http->observation.reuses_challenge) {
        probe_challenge_parse_www_authenticate(reply->www_authenticate,
                                               &http->observation.auth_challenge);
        memcpy(http->challenger_pin, http->responder_pin, sizeof(http->challenger_pin));
    }
    if (probe_request_is_own_issuer(&http->observation.auth_challenge))
        http->observation.token_state = PROBE_HTTP_TOKEN_NONE;
}

static void parse_token(struct http_prober *http, const struct probe_reply *reply)
{
    struct token *const token = http->token;
    int lifetime_s = 0;

    if (reply->status != 200 || probe_reply_is_body_truncated(reply) ||
        !probe_json_parse_bearer_token(reply->body_buffer, reply->body_buffer_used_bytes,
                                       token->text, &lifetime_s))
        return;
    /*
     * Count the token's lifetime from our request. The server counts from its response, so this
     * errs on the safe side.
     */
    token->expires_at = monotime_add(token->requested_at, lifetime_s * NS_PER_S);
    token->renew_at =
        monotime_add(token->requested_at, lifetime_s * NS_PER_S / TOKEN_RENEWAL_MARGIN_DIVISOR *
                                              (TOKEN_RENEWAL_MARGIN_DIVISOR - 1));
    /* Even a token that has expired on arrival is tried once. */
    http->observation.token_state = PROBE_HTTP_TOKEN_VALID;
}

static enum probe_http_body_check match_body_pattern(const struct http_prober *http,
                                                     const struct probe_reply *reply)
{
    regmatch_t range = {.rm_so = 0, .rm_eo = (regoff_t)reply->body_buffer_used_bytes};

    switch (regexec(&http->body_pattern, reply->body_buffer, 1, &range, REG_STARTEND)) {
    case 0:
        return PROBE_HTTP_BODY_MATCHES;
    case REG_NOMATCH:
        return PROBE_HTTP_BODY_PATTERN_MISMATCH;
    default:
        return PROBE_HTTP_BODY_CHECK_NO_MEMORY;
    }
}

static enum probe_http_body_check check_http_body(struct http_prober *http,
                                                  const struct probe_reply *reply)
{
    const struct probe_expected_response *const expected = &http->prober.params->expected;
    const bool is_truncated = probe_reply_is_body_truncated(reply);
    enum probe_http_body_check body = PROBE_HTTP_BODY_MATCHES;

    if (http->has_body_pattern)
        body = match_body_pattern(http, reply);
    /* The match may be in the part that was cut off. */
    if (is_truncated &&
        (body == PROBE_HTTP_BODY_PATTERN_MISMATCH || expected->json_pointer[0] != '\0'))
        return PROBE_HTTP_BODY_TOO_LONG;
    if (body != PROBE_HTTP_BODY_MATCHES || expected->json_pointer[0] == '\0')
        return body;
    return probe_json_check_value(reply->body_buffer, reply->body_buffer_used_bytes, expected,
                                  http->observation.found_json_value);
}

static enum probe_http_body_check check_harbor_body(struct http_prober *http,
                                                    const struct probe_reply *reply)
{
    if (probe_reply_is_body_truncated(reply))
        return PROBE_HTTP_BODY_TOO_LONG;
    return probe_json_check_harbor_health(reply->body_buffer, reply->body_buffer_used_bytes,
                                          http->prober.params, http->observation.found_json_value);
}

/*
 * Checks that the registry's certificate matches its host name. The check runs after the TLS
 * handshake instead of aborting it, because a registry logs every aborted handshake. If the probe
 * has only an IP address, any name is accepted, because the name that clients use is unknown.
 */
static void check_certificate_name(struct http_prober *http, const char *pem)
{
    char host[PROBE_HOST_BYTES];
    uint8_t address[16];

    probe_request_get_host(http->prober.params, host);
    const size_t bytes = inet_pton(AF_INET, host, address) == 1    ? 4
                         : inet_pton(AF_INET6, host, address) == 1 ? 16
                                                                   : 0;
    const struct certificate_host expected = {bytes == 0 ? host : NULL, address, bytes};
    http->observation.cert_name_mismatch = certificate_lacks_host(pem, strlen(pem), &expected);
}

static struct probe_registry_identity get_identity(const struct http_prober *http)
{
    const struct probe_identity_source *const source = http->prober.identity_source;
    const char *const name = http->prober.params->registry_name;

    if (name[0] == '\0' || source->get_identity == NULL)
        return (struct probe_registry_identity){.certificate = NULL};
    return source->get_identity(source->owner, name);
}

static void verify_as_client(struct http_prober *http, const char *chain)
{
    const char *const name = http->prober.params->server_name;
    const struct address vip = get_identity(http).vip;
    const struct certificate_host host = {name[0] != '\0' ? name : NULL, vip.bytes,
                                          name[0] != '\0' ? 0 : address_size_bytes(&vip)};
    struct probe_client_view *const view = &http->observation.client_view;

    view->certificate = certificate_verify(chain, (time_t)(wall_clock_ns() / NS_PER_S),
                                           host.name != NULL || vip.family != 0 ? &host : NULL);
    view->chain_hash = fnv64_add(FNV64_INIT, chain, strlen(chain));
}

/* A reused connection has no handshake, so the results for the certificate of an earlier one stay. */
static void inspect_server(struct http_prober *http, const struct probe_reply *reply)
{
    const struct probe_params *const params = http->prober.params;
    const bool is_registry = params->registry_name[0] != '\0';
    CLEANUP(cleanup_free_string) char *chain = probe_http_copy_chain(http->main_client);

    if (is_registry && http->step == PROBE_STEP_FIRST_REQUEST)
        http->observation.client_view.is_open =
            reply->status == 200 && params->cert_file[0] == '\0';
    if (chain == NULL)
        return;
    http->observation.certificate_expiry_s = certificate_read_expiry(chain, strlen(chain));
    http->observation.certificate_lifetime_s = certificate_read_lifetime(chain, strlen(chain));
    if (params->test_image_pull)
        check_certificate_name(http, chain);
    if (params->pins_registry_key && http->step == PROBE_STEP_FIRST_REQUEST &&
        !certificate_format_pin(chain, http->responder_pin))
        http->responder_pin[0] = '\0';
    if (is_registry)
        verify_as_client(http, chain);
}

static void select_next_pull_object(struct http_prober *http, const struct probe_reply *reply)
{
    const char *const digest_separator = strchr(http->prober.params->image_reference, '@');
    struct probe_http_observation *const http_observation = &http->observation;

    http_observation->next_pull_object = PROBE_JSON_PULL_NOTHING;
    if (digest_separator != NULL && reply->status < 400) {
        http_observation->next_pull_object = PROBE_JSON_PULL_BLOB;
        (void)snprintf(http_observation->digest, sizeof(http_observation->digest), "%s",
                       digest_separator + 1);
    } else if (reply->status == 200) {
        http_observation->next_pull_object = probe_json_find_next_pull_object(
            reply->body_buffer, reply->body_buffer_used_bytes, http_observation->digest);
    }
}

static void inspect_pull_response(struct http_prober *http, const struct probe_reply *reply)
{
    if (http->step == PROBE_STEP_REGISTRY_READ || http->step == PROBE_STEP_PULL_MANIFEST) {
        select_next_pull_object(http, reply);
    } else if (probe_request_is_image_pull_step(http->step) && reply->status / 100 == 3) {
        const char *const location = probe_http_get_redirect_url(http->current_client);

        probe_redirect_copy_url(http->prober.params, location, http->redirect_url);
        http->observation.redirect = probe_redirect_classify(
            http->prober.params,
            strlen(location) < PROBE_REDIRECT_URL_BYTES ? http->redirect_url : location);
    }
}

/*
 * Parses bearer tokens and JSON in the response and matches the body pattern. The functions that
 * evaluate the response later cannot do this, because they must be free of side effects and may not
 * call json-c or regexec().
 */
static void inspect_response(struct http_prober *http, struct monotime now)
{
    const struct probe_reply *const reply = probe_http_get_reply(http->current_client);
    const struct probe_params *const params = http->prober.params;

    if (http->current_client == http->main_client && http->step != PROBE_STEP_GET_DEBUG_HEALTH)
        inspect_server(http, reply);
    if (params->test_image_pull)
        inspect_pull_response(http, reply);
    if (params->type == PROBE_TYPE_HARBOR && http->step == PROBE_STEP_FIRST_REQUEST &&
        reply->status == 200)
        http->observation.body_check = check_harbor_body(http, reply);
    if (params->type == PROBE_TYPE_HTTP && reply->body_buffer != NULL)
        http->observation.body_check = check_http_body(http, reply);
    if (params->type == PROBE_TYPE_REGISTRY && http->step == PROBE_STEP_FIRST_REQUEST)
        parse_challenge(http, reply);
    if (http->step == PROBE_STEP_REGISTRY_READ)
        http->was_login_accepted =
            http->observation.auth_challenge.scheme != PROBE_AUTH_SCHEME_NONE &&
            reply->status != 401 && reply->status != 403;
    if (http->step == PROBE_STEP_GET_TOKEN) {
        parse_token(http, reply);
        probe_http_wipe_body(http->current_client);
    }
    if (params->type == PROBE_TYPE_S3 && http->step == PROBE_STEP_S3_WRITE) {
        http->observation.write_duration_ns =
            monotime_since(http->attempt_started_at, now) - http->observation.read_duration_ns;
        probe_bucket_record_write(http->bucket_state, reply);
        memcpy(http->observation.version_id, http->bucket_state->undeleted_version_id,
               sizeof(http->observation.version_id));
    }
    if (http->step == PROBE_STEP_S3_DELETE)
        probe_bucket_record_delete(http->bucket_state, reply);
    if (params->type == PROBE_TYPE_S3 && http->step == PROBE_STEP_FIRST_REQUEST) {
        http->observation.s3_read_status = reply->status;
        http->observation.read_duration_ns = monotime_since(http->attempt_started_at, now);
        if (reply->status != 200 &&
            !probe_reply_get_s3_error(reply, http->observation.s3_read_error_code))
            memcpy(http->observation.s3_read_error_code, reply->minio_error_code,
                   sizeof(http->observation.s3_read_error_code));
    }
}

static void handle_request_done(void *owner, enum probe_transfer_result transfer,
                                struct monotime now)
{
    struct http_prober *const http = owner;

    if (transfer == PROBE_TRANSFER_DONE)
        inspect_response(http, now);
    if (http->step == PROBE_STEP_S3_READ_BACK) {
        const struct probe_reply *const reply = probe_http_get_reply(http->current_client);

        http->observation.read_back = probe_verdict_storage_classify_read_back(
            http->prober.params, transfer, reply,
            probe_bucket_is_written_content(http->bucket_state, reply));
    }
    http->prober.on_step_done(http->prober.owner, transfer, now);
}

static void prepare_token_request(struct http_prober *http, bool token_rejected,
                                  struct monotime now)
{
    if (token_rejected) {
        wipe_token(http->token);
        http->observation.token_state = PROBE_HTTP_TOKEN_NONE;
    }
    http->observation.token_requested = true;
    http->token->requested_at = now;
}

/*
 * Returns the authentication method for the current step. /v2/ is requested anonymously, because
 * with htpasswd each authentication costs the registry a bcrypt computation.
 */
static enum probe_http_auth select_auth(const struct http_prober *http)
{
    const uint8_t type = http->prober.params->type;
    const enum probe_auth_scheme scheme = http->observation.auth_challenge.scheme;

    if (type == PROBE_TYPE_HARBOR && http->step != PROBE_STEP_GET_TOKEN)
        return http->step == PROBE_STEP_REGISTRY_READ ? PROBE_HTTP_AUTH_BEARER
                                                      : PROBE_HTTP_AUTH_NONE;
    if (http->observation.credential_state != PROBE_HTTP_CREDENTIALS_LOADED)
        return PROBE_HTTP_AUTH_NONE;
    if (type != PROBE_TYPE_REGISTRY)
        return PROBE_HTTP_AUTH_BASIC;
    if (http->step == PROBE_STEP_GET_TOKEN)
        return PROBE_HTTP_AUTH_BASIC;
    if (http->step == PROBE_STEP_FIRST_REQUEST || http->step == PROBE_STEP_GET_DEBUG_HEALTH ||
        scheme == PROBE_AUTH_SCHEME_NONE)
        return PROBE_HTTP_AUTH_NONE;
    return scheme == PROBE_AUTH_SCHEME_BASIC ? PROBE_HTTP_AUTH_BASIC : PROBE_HTTP_AUTH_BEARER;
}

static enum probe_method select_method(const struct http_prober *http)
{
    const struct probe_params *const params = http->prober.params;

    if (params->type == PROBE_TYPE_HTTP)
        return (enum probe_method)params->method;
    return http->step == PROBE_STEP_REGISTRY_READ && probe_request_reads_blob(params)
               ? PROBE_METHOD_HEAD
               : PROBE_METHOD_GET;
}

/*
 * Returns the key that the server must have for this request, or NULL. A pin needs no CA, and
 * libcurl checks it on each connection before it sends anything. The first request is anonymous and
 * has none, so that the probe's health does not depend on the key.
 */
static const char *select_pin(struct http_prober *http, const struct probe_http_request *request)
{
    if (!http->prober.params->pins_registry_key || http->step == PROBE_STEP_FIRST_REQUEST ||
        request->is_third_party_server)
        return NULL;
    const struct probe_registry_identity identity = get_identity(http);
    if (identity.certificate == NULL || !certificate_format_pin(identity.certificate, http->pin))
        return request->auth == PROBE_HTTP_AUTH_NONE ? NULL : UNMATCHABLE_PIN;
    http->observation.expects_pinned_key = !identity.is_changing;
    if (!request->force_tls_verify)
        return http->pin;
    /* A third-party token server has its own key, but only the registry may name that server. */
    return strcmp(http->challenger_pin, http->pin) == 0 ? NULL : UNMATCHABLE_PIN;
}

static int load_credentials(struct http_prober *http, struct err *err)
{
    const struct probe_params *const params = http->prober.params;

    if (http->bucket_state != NULL)
        return probe_bucket_load_s3_config(http->bucket_state, params,
                                           http->prober.s3_config_source, err);
    return probe_credential_read(params->credential_name, &http->credential, err);
}

/*
 * Rereads the credentials. Without them, s3 and http probes do not run at all, while a registry
 * probe can still verify that the server is a registry. If the credentials have become unreadable,
 * the old ones are kept.
 */
static void http_prober_reload_credentials(struct probe_prober *prober)
{
    struct http_prober *const http = (struct http_prober *)prober;
    const struct probe_params *const params = prober->params;
    struct err err = {.text = ""};

    wipe_token(http->token);
    if (params->credential_name[0] == '\0' && params->registry_config_path[0] == '\0')
        return;
    if (load_credentials(http, &err) == 0)
        http->observation.credential_state = PROBE_HTTP_CREDENTIALS_LOADED;
    else if (http->observation.credential_state != PROBE_HTTP_CREDENTIALS_LOADED)
        http->observation.credential_state = PROBE_HTTP_CREDENTIALS_UNREADABLE;
    if (params->type != PROBE_TYPE_REGISTRY && params->type != PROBE_TYPE_HARBOR)
        strbuf_format_message(http->setup_error, sizeof(http->setup_error), "%s", err.text);
}

/*
 * Distribution logs a warning for each anonymous request of /v2/. Its challenge changes only with
 * its configuration, so the probe of a supervised registry keeps one that works until a restart.
 */
static bool can_reuse_challenge(const struct http_prober *http, struct monotime now)
{
    if (!http->was_login_accepted || http->prober.params->registry_name[0] == '\0')
        return false;
    const struct probe_registry_identity identity = get_identity(http);
    return !identity.is_changing &&
           monotime_since(identity.started_at, http->challenged_at) >= RESTART_OVERLAP_NS &&
           monotime_since(http->challenged_at, now) < CHALLENGE_MAX_AGE_NS;
}

static void begin_attempt(struct http_prober *http, struct monotime now)
{
    /*
     * Fetch the registry's S3 credentials at each attempt, because a new registry configuration can
     * change them without the probe being reconfigured.
     */
    if (http->prober.params->registry_config_path[0] != '\0')
        http_prober_reload_credentials(&http->prober);
    struct probe_http_observation next = {
        .credential_state = http->observation.credential_state,
        .reuses_challenge = can_reuse_challenge(http, now),
        .token_state = get_token_state(http->token, now),
        .cert_name_mismatch = http->observation.cert_name_mismatch,
        .client_view = http->observation.client_view,
        .certificate_lifetime_s = http->observation.certificate_lifetime_s,
        .certificate_expiry_s = http->observation.certificate_expiry_s};

    if (next.reuses_challenge)
        next.auth_challenge = http->observation.auth_challenge;
    else
        http->challenged_at = now;
    http->observation = next;
    http->was_login_accepted = false;
    http->attempt_started_at = now;
}

static int http_prober_start(struct probe_prober *prober, unsigned step, struct monotime now)
{
    struct http_prober *const http = (struct http_prober *)prober;
    const bool token_rejected = http->step == PROBE_STEP_REGISTRY_READ;
    struct probe_http_request request = {.url = http->url,
                                         .user = http->credential.user,
                                         .password = http->credential.password,
                                         .token = http->token != NULL ? http->token->text : NULL};

    http->step = step;
    http->current_client = step == PROBE_STEP_GET_TOKEN || step == PROBE_STEP_FOLLOW_BLOB_REDIRECT
                               ? http->external_client
                               : http->main_client;
    if (step == PROBE_STEP_FIRST_REQUEST)
        begin_attempt(http, now);
    if (http->setup_error[0] != '\0')
        return -EACCES;
    if (step == PROBE_STEP_GET_TOKEN) {
        prepare_token_request(http, token_rejected, now);
        if (!probe_request_build_token_url(prober->params, &http->observation.auth_challenge,
                                           http->url))
            return -ENAMETOOLONG;
        /* A disabled tls_verify does not apply to a third-party token server. */
        request.force_tls_verify = !probe_request_is_same_server(prober->params, http->url) &&
                                   !probe_request_is_own_issuer(&http->observation.auth_challenge);
    } else if (step == PROBE_STEP_FOLLOW_BLOB_REDIRECT) {
        http->observation.redirect_count++;
        request.url = http->redirect_url;
        request.is_third_party_server =
            http->observation.redirect.kind != PROBE_REDIRECT_SAME_ORIGIN;
    } else if (probe_request_is_image_pull_step(step)) {
        probe_request_build_digest_url(prober->params, step, http->observation.digest, http->url);
    } else if (http->bucket_state != NULL) {
        request.url = prober->params->url;
        request.s3_config = &http->bucket_state->s3_config;
        request.s3_request = probe_bucket_build_request(http->bucket_state, prober->params, step);
        http->observation.is_dry_run_write |= request.s3_request.is_dry_run_write;
    } else if (step == PROBE_STEP_FIRST_REQUEST && http->observation.reuses_challenge) {
        probe_request_build_api_redirect_url(prober->params, http->url);
    } else {
        probe_request_build_url(prober->params, step, http->url);
    }
    request.method = select_method(http);
    request.auth = request.is_third_party_server ? PROBE_HTTP_AUTH_NONE : select_auth(http);
    request.pinned_key = select_pin(http, &request);
    return probe_http_start_request(http->current_client, &request, now);
}

static void http_prober_get_observation(const struct probe_prober *prober,
                                        struct probe_observation *observation)
{
    const struct http_prober *const http = (const struct http_prober *)prober;

    observation->stage = probe_http_get_transfer_stage(http->current_client);
    observation->detail = http->setup_error[0] != '\0'
                              ? http->setup_error
                              : probe_http_get_error_detail(http->current_client);
    observation->reply = probe_http_get_reply(http->current_client);
    observation->http = &http->observation;
}

static void http_prober_stop(struct probe_prober *prober, struct monotime now)
{
    probe_http_stop_request(((struct http_prober *)prober)->current_client, now);
}

static void http_prober_close(struct probe_prober *prober, struct monotime now)
{
    struct http_prober *const http = (struct http_prober *)prober;

    probe_http_free(http->main_client, now);
    probe_http_free(http->external_client, now);
    probe_credential_wipe(&http->credential);
    wipe_token(http->token);
    free(http->token);
    free(http->redirect_url);
    probe_bucket_free(http->bucket_state);
    if (http->has_body_pattern)
        regfree(&http->body_pattern);
}

static int http_prober_open(struct probe_prober *prober)
{
    struct http_prober *const http = (struct http_prober *)prober;
    const struct probe_params *const params = prober->params;

    if (params->type == PROBE_TYPE_S3) {
        http->bucket_state = calloc(1, sizeof(*http->bucket_state));
        if (http->bucket_state == NULL)
            return -ENOMEM;
    }
    http_prober_reload_credentials(prober);
    if (params->type == PROBE_TYPE_HTTP && params->expected.body_pattern[0] != '\0') {
        http->has_body_pattern = regcomp(&http->body_pattern, params->expected.body_pattern,
                                         REG_EXTENDED | REG_NOSUB | REG_NEWLINE) == 0;
        if (!http->has_body_pattern)
            (void)snprintf(http->setup_error, sizeof(http->setup_error),
                           "the probe's body setting is not a valid regular expression");
    }
    if ((params->type == PROBE_TYPE_REGISTRY && params->credential_name[0] != '\0') ||
        probe_params_reads_harbor_image(params)) {
        http->token = calloc(1, sizeof(*http->token));
        if (http->token == NULL)
            return -ENOMEM;
    }
    if (params->test_image_pull) {
        http->redirect_url = calloc(1, PROBE_REDIRECT_URL_BYTES);
        if (http->redirect_url == NULL)
            return -ENOMEM;
    }
    const int r = probe_http_new(prober, handle_request_done, &http->main_client);
    http->current_client = http->main_client;
    return r == 0 && (http->token != NULL || params->test_image_pull)
               ? probe_http_new(prober, handle_request_done, &http->external_client)
               : r;
}

const struct probe_prober_ops probe_http_prober_ops = {
    .prober_size_bytes = sizeof(struct http_prober),
    .open = http_prober_open,
    .start = http_prober_start,
    .get_observation = http_prober_get_observation,
    .stop = http_prober_stop,
    .close = http_prober_close,
    .reload_credentials = http_prober_reload_credentials};
