/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends the requests of a transaction, and holds its secrets until the run ends. */
#include "probes/check/message.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/net/url.h"
#include "base/wall_clock.h"
#include "probes/check/transaction.h"
#include "probes/credential.h"
#include "probes/http/http.h"
#include "probes/request.h"

#define REQUEST_TIMEOUT_NS (10 * NS_PER_S)
#define SMALL_CHUNK_BYTES  10000 /* Fills a packet, so that a wrong MTU shows. */
#define LARGE_CHUNK_BYTES  (1024 * 1024 + 1)

struct probe_check {
    struct probe_prober prober; /* Must be first: the HTTP client passes it to the callback. */
    struct probe_params http_params;
    struct probe_http_client *http;
    struct loop_timer timer;
    bool is_request_running;
    probe_check_done_fn *on_done;
    struct probe_transaction transaction;
    char pin[CERTIFICATE_PIN_BYTES];
    bool expects_chain;
    char *user, *password, *upload_token, *chunk;
    char pull_token[PROBE_JSON_BEARER_TOKEN_BYTES];
};

static void free_secret(char **secret)
{
    if (*secret)
        explicit_bzero(*secret, strlen(*secret));
    free(*secret);
    *secret = NULL;
}

static void release_run(struct probe_check *check)
{
    free_secret(&check->user);
    free_secret(&check->password);
    free_secret(&check->upload_token);
    explicit_bzero(check->pull_token, sizeof(check->pull_token));
    free(check->chunk);
    check->chunk = NULL;
}

static void inspect_certificate(struct probe_check *check,
                                struct probe_transaction_response *response)
{
    struct probe_transaction *transaction = &check->transaction;
    CLEANUP(cleanup_free_string) char *chain = probe_http_copy_chain(check->http);
    const struct url_substring url_host = url_split(transaction->request.url).unbracketed_host;
    char name[PROBE_HOST_BYTES], pin[CERTIFICATE_PIN_BYTES];
    struct certificate_host host = {.name = name};
    struct address address;

    if (!chain)
        return;
    snprintf(name, sizeof(name), "%.*s", (int)url_host.length, url_host.start);
    if (address_parse(name, &address) == 0)
        host = (struct certificate_host){name, address.bytes, address_size_bytes(&address)};
    response->certificate =
        certificate_verify(chain, (time_t)(wall_clock_ns() / NS_PER_S),
                           transaction->options.accepts_any_name ? NULL : &host);
    response->has_registry_key = certificate_format_pin(chain, pin) && strcmp(pin, check->pin) == 0;
    /* The key alone does not show that clients can do without the omitted certificates. */
    if (check->expects_chain && !certificate_has_intermediate(chain))
        response->has_registry_key = false;
    transaction->result.certificate_expiry_s = certificate_read_expiry(chain, strlen(chain));
    transaction->result.certificate_lifetime_s = certificate_read_lifetime(chain, strlen(chain));
}

static void inspect_response(struct probe_check *check, struct probe_transaction_response *response)
{
    const char *body = response->reply->body_buffer;
    const size_t bytes = response->reply->body_buffer_used_bytes;
    char digest[DIGEST_TEXT_BYTES];
    int lifetime_s;

    if (check->transaction.phase == PROBE_PHASE_CONTACT) {
        inspect_certificate(check, response);
    } else if (check->transaction.phase == PROBE_PHASE_LOGIN) {
        /* A pinned key does not show that the certificate has the realm's host. */
        if (check->transaction.request.trust == PROBE_TRUST_KEY)
            inspect_certificate(check, response);
        response->has_token =
            probe_json_parse_bearer_token(body, bytes, check->pull_token, &lifetime_s);
    } else {
        digest_compute(body, bytes, digest);
        snprintf(response->body_digest, sizeof(response->body_digest), "sha256:%s", digest);
        response->next_object =
            probe_json_find_next_pull_object(body, bytes, response->next_digest);
    }
}

static void end_request(void *owner, enum probe_transfer_result transfer, struct monotime now)
{
    struct probe_check *check = owner;
    struct probe_transaction_response response = {
        .transfer = transfer,
        .stage = probe_http_get_transfer_stage(check->http),
        .detail = probe_http_get_error_detail(check->http),
        .reply = probe_http_get_reply(check->http),
        .server = probe_http_get_server_address(check->http)};

    if (transfer == PROBE_TRANSFER_DONE)
        inspect_response(check, &response);
    probe_transaction_advance(&check->transaction, &response);
    probe_http_stop_request(check->http, now);
    probe_http_wipe_body(check->http);
    check->is_request_running = false;
    (void)loop_timer_set(check->prober.loop, &check->timer, now); /* The loop has the capacity. */
}

static size_t get_chunk_bytes(const struct probe_check *check)
{
    return check->transaction.options.tests_proxy_rules ? LARGE_CHUNK_BYTES : SMALL_CHUNK_BYTES;
}

/* `address` replaces the lookup of the URL's host, unless it is "". */
static int set_route(struct probe_check *check, const char *address)
{
    const struct url_substring host = url_split(check->transaction.target.url).host;
    char route[PROBE_REQUEST_URL_BYTES] = "";

    if (address[0] != '\0')
        snprintf(route, sizeof(route), "%.*s::%s:", (int)host.length, host.start, address);
    return probe_http_set_connect_to(check->http, route);
}

static int route_to_vip(struct probe_check *check)
{
    const struct address *vip = &check->transaction.vip;
    char text[ADDRESS_TEXT_BYTES];

    if (vip->family == 0)
        return 0;
    return set_route(check, url_format_authority(address_format_host(vip, text), 0).text);
}

static void send_request(struct probe_check *check, struct monotime now)
{
    static const enum probe_http_auth methods[] = {
        [PROBE_SECRET_NONE] = PROBE_HTTP_AUTH_NONE,
        [PROBE_SECRET_PASSWORD] = PROBE_HTTP_AUTH_BASIC,
        [PROBE_SECRET_PULL_TOKEN] = PROBE_HTTP_AUTH_BEARER,
        [PROBE_SECRET_UPLOAD_TOKEN] = PROBE_HTTP_AUTH_BEARER};
    const struct probe_transaction_request *next = &check->transaction.request;
    const bool has_chunk = check->transaction.phase == PROBE_PHASE_CONTINUE_UPLOAD;
    const bool is_head = next->method && strcmp(next->method, "HEAD") == 0;
    const struct probe_http_request request = {
        .url = next->url,
        .method = is_head ? PROBE_METHOD_HEAD : PROBE_METHOD_GET,
        .write_method = is_head ? NULL : next->method,
        .body = check->chunk,
        .body_bytes = has_chunk ? get_chunk_bytes(check) : 0,
        .auth = methods[next->secret],
        .force_tls_verify = next->trust == PROBE_TRUST_CA,
        .pinned_key = next->trust == PROBE_TRUST_KEY ? check->pin : NULL,
        .is_third_party_server = next->is_third_party,
        .user = check->user,
        .password = check->password,
        .token =
            next->secret == PROBE_SECRET_UPLOAD_TOKEN ? check->upload_token : check->pull_token};

    check->is_request_running = true;
    (void)loop_timer_set(check->prober.loop, &check->timer, monotime_add(now, REQUEST_TIMEOUT_NS));
    if (route_to_vip(check) < 0 || probe_http_start_request(check->http, &request, now) < 0)
        end_request(check, PROBE_TRANSFER_LOCAL_ERROR, now);
}

static void handle_timer(struct loop_timer *timer, struct monotime now)
{
    struct probe_check *check = timer->owner;

    if (check->is_request_running) {
        end_request(check, PROBE_TRANSFER_TIMEOUT, now);
    } else if (check->transaction.phase != PROBE_PHASE_DONE) {
        send_request(check, now);
    } else {
        release_run(check);
        check->on_done(check->prober.owner, &check->transaction.result, now);
    }
}

/* The client outlives a run, so that a name lookup that hangs occupies only one thread. */
static int prepare_client(struct probe_check *check, const struct probe_check_params *params,
                          struct monotime now)
{
    if (!probe_params_are_equal(&check->http_params, &check->transaction.target)) {
        probe_http_free(check->http, now);
        check->http = NULL;
        check->http_params = check->transaction.target;
        if (probe_http_new(&check->prober, end_request, &check->http) < 0 ||
            probe_http_act_as_client(check->http) < 0) {
            check->http_params = (struct probe_params){.url = ""};
            return -ENOMEM;
        }
    }
    const int r = set_route(check, params->address);
    return r < 0 ? r : probe_http_set_proxy(check->http, params->http_proxy);
}

static int prepare_run(struct probe_check *check, const struct probe_check_params *params)
{
    if (!params->certificate || !certificate_format_pin(params->certificate, check->pin))
        check->pin[0] = '\0';
    check->expects_chain = params->certificate && certificate_has_intermediate(params->certificate);
    check->user = strdup(params->user ? params->user : "");
    check->password = strdup(params->password ? params->password : "");
    check->upload_token = strdup(params->upload_token ? params->upload_token : "");
    check->chunk = malloc(get_chunk_bytes(check));
    /* A store that deduplicates must not share a block between this upload and an image. */
    if (check->chunk)
        randombytes_buf(check->chunk, get_chunk_bytes(check));
    return check->user && check->password && check->upload_token && check->chunk ? 0 : -ENOMEM;
}

int probe_check_start(struct probe_check *check, const struct probe_check_params *params,
                      struct monotime now, struct err *err)
{
    CLEANUP(probe_credential_wipe) struct probe_credential credential = {.user = ""};
    struct probe_check_params resolved = *params;

    if (!params->user && params->credential_name &&
        probe_credential_read(params->credential_name, &credential, err) == 0) {
        resolved.user = credential.user;
        resolved.password = credential.password;
    }
    const char *problem = probe_transaction_begin(&check->transaction, &resolved);
    if (problem)
        return err_set(err, EINVAL, "%s", problem);
    if (prepare_client(check, params, now) == 0 && prepare_run(check, &resolved) == 0 &&
        loop_timer_set(check->prober.loop, &check->timer, now) == 0)
        return 0;
    release_run(check);
    return err_set(err, ENOMEM, "out of memory for the client check");
}

int probe_check_new(struct loop *loop, probe_check_done_fn *on_done, void *owner,
                    struct probe_check **ret_check, struct err *err)
{
    struct probe_check *check = calloc(1, sizeof(*check));

    if (!check)
        return err_set(err, ENOMEM, "out of memory for the client check");
    check->prober =
        (struct probe_prober){.params = &check->http_params, .loop = loop, .owner = owner};
    check->on_done = on_done;
    loop_timer_init(&check->timer, "client check", handle_timer, check);
    const int r = probe_curl_loop_new(loop, &check->prober.curl_loop, err);
    if (r < 0) {
        free(check);
        return r;
    }
    *ret_check = check;
    return 0;
}

void probe_check_free(struct probe_check *check)
{
    if (!check)
        return;
    loop_timer_cancel(check->prober.loop, &check->timer);
    probe_http_free(check->http, monotime_now());
    probe_curl_loop_free(check->prober.curl_loop);
    release_run(check);
    free(check);
}

static void stop_loop(void *loop, const struct probe_check_result *result, struct monotime now)
{
    (void)result;
    (void)now;
    loop_stop(loop, 0);
}

int probe_check_run(const struct probe_check_params *params, struct probe_check_result *ret_result,
                    struct err *err)
{
    struct probe_check *check = NULL;
    struct sigaction sigpipe;
    struct loop *loop;
    int r = loop_new(NS_PER_HOUR, &loop, err);

    if (r < 0)
        return r;
    (void)sigaction(SIGPIPE, NULL, &sigpipe);
    r = probe_check_new(loop, stop_loop, loop, &check, err);
    if (check)
        r = probe_check_start(check, params, monotime_now(), err);
    if (check && r == 0) {
        (void)loop_run(loop);
        *ret_result = check->transaction.result;
    }
    probe_check_free(check);
    loop_free(loop);
    (void)sigaction(SIGPIPE, &sigpipe, NULL); /* A tool's children would inherit SIG_IGN. */
    return r;
}
