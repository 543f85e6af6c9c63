/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The asker of all types that speak HTTP: which step with which method and proof, and what its body
 * shows.
 *
 * It holds the credentials that the parameters name, and a registry's token as long as that is
 * good. Both are wiped when they are not needed any more.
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
#include "probes/http.h"
#include "probes/request.h"

/* A token is renewed when this part of its life is left. */
#define RENEWAL_DIVISOR 5

struct token {
    char text[PROBE_JSON_TOKEN_BYTES];
    struct monotime asked;
    struct monotime renewal;
    struct monotime end;
};

struct web {
    struct probe_asker asker;
    struct probe_http *own;
    struct probe_http *other; /* for tokens and redirects: their names may hang in the resolver */
    struct probe_http *http;  /* the one of this step */
    unsigned step;
    struct monotime attempt_started;
    struct probe_web known;
    struct probe_credential credential; /* if `known.access` is HELD */
    struct token *token;                /* NULL: the parameters have no use for one */
    char *location;                     /* of the last redirect; NULL: the probe does not pull */
    struct probe_bucket_state *s3;      /* NULL: not an s3 probe */
    bool has_pattern;
    regex_t pattern;
    char why[PROBE_TEXT_BYTES]; /* regha cannot ask; "" otherwise */
    char url[PROBE_REQUEST_BYTES];
};

static void drop_token(struct token *token)
{
    if (token != NULL)
        explicit_bzero(token, sizeof(*token));
}

static enum probe_web_token token_state(const struct token *token, struct monotime now)
{
    if (token == NULL || token->text[0] == '\0' || monotime_reached(token->end, now))
        return PROBE_WEB_TOKEN_NONE;
    return monotime_reached(token->renewal, now) ? PROBE_WEB_TOKEN_OLD : PROBE_WEB_TOKEN_GOOD;
}

static void take_token(struct web *web, const struct probe_reply *reply)
{
    struct token *const token = web->token;
    int life_s = 0;

    if (reply->status != 200 || probe_reply_is_cut(reply) ||
        !probe_json_token(reply->whole, reply->whole_bytes, token->text, &life_s))
        return;
    /* From before the question, for the server counts from its answer. */
    token->end = monotime_add(token->asked, life_s * NS_PER_S);
    token->renewal =
        monotime_add(token->asked, life_s * NS_PER_S / RENEWAL_DIVISOR * (RENEWAL_DIVISOR - 1));
    /* One that is over when it arrives can still be tried, once. */
    web->known.token = PROBE_WEB_TOKEN_GOOD;
}

static enum probe_web_body find_pattern(const struct web *web, const struct probe_reply *reply)
{
    regmatch_t place = {.rm_so = 0, .rm_eo = (regoff_t)reply->whole_bytes};

    switch (regexec(&web->pattern, reply->whole, 1, &place, REG_STARTEND)) {
    case 0:
        return PROBE_WEB_BODY_FITS;
    case REG_NOMATCH:
        return PROBE_WEB_BODY_DIFFERS;
    default:
        return PROBE_WEB_BODY_UNSURE;
    }
}

static enum probe_web_body body_of(enum probe_json json)
{
    static const enum probe_web_body bodies[] = {
        [PROBE_JSON_FITS] = PROBE_WEB_BODY_FITS,
        [PROBE_JSON_BROKEN] = PROBE_WEB_BODY_NO_JSON,
        [PROBE_JSON_MISSING] = PROBE_WEB_BODY_NO_MEMBER,
        [PROBE_JSON_DIFFERS] = PROBE_WEB_BODY_OTHER_VALUE,
    };

    return bodies[json];
}

static enum probe_web_body judge_page(struct web *web, const struct probe_reply *reply)
{
    const struct probe_wanted *const wanted = &web->asker.params->wanted;
    const bool is_cut = probe_reply_is_cut(reply);
    enum probe_web_body body = PROBE_WEB_BODY_FITS;

    if (web->has_pattern)
        body = find_pattern(web, reply);
    /* The part that is missing may have it. */
    if (is_cut && (body == PROBE_WEB_BODY_DIFFERS || wanted->json[0] != '\0'))
        return PROBE_WEB_BODY_LONG;
    if (body != PROBE_WEB_BODY_FITS || wanted->json[0] == '\0')
        return body;
    return body_of(probe_json_find(reply->whole, reply->whole_bytes, wanted, web->known.found));
}

static enum probe_web_body judge_harbor(struct web *web, const struct probe_reply *reply)
{
    if (probe_reply_is_cut(reply))
        return PROBE_WEB_BODY_LONG;
    return body_of(
        probe_json_harbor(reply->whole, reply->whole_bytes, web->asker.params, web->known.found));
}

/*
 * Looked at after the handshake, for a registry logs each one that is broken off. A probe that knows
 * only an address cannot tell which name leads clients there, so any name will do.
 */
static void look_at_certificate(struct web *web)
{
    const char *const pem = probe_http_certificate(web->http);
    char host[PROBE_HOST_BYTES];
    uint8_t address[16];

    if (pem == NULL)
        return;
    probe_request_host(web->asker.params, host);
    const size_t bytes = inet_pton(AF_INET, host, address) == 1    ? 4
                         : inet_pton(AF_INET6, host, address) == 1 ? 16
                                                                   : 0;
    const struct certificate_host wanted = {bytes == 0 ? host : NULL, address, bytes};
    web->known.is_misnamed = certificate_lacks_host(pem, strlen(pem), &wanted);
}

static void take_part(struct web *web, const struct probe_reply *reply)
{
    const char *const named = strchr(web->asker.params->read, '@');
    struct probe_web *const known = &web->known;

    known->part = PROBE_JSON_NO_PART;
    if (named != NULL && reply->status < 400) {
        known->part = PROBE_JSON_BLOB;
        (void)snprintf(known->digest, sizeof(known->digest), "%s", named + 1);
    } else if (reply->status == 200) {
        known->part = probe_json_manifest(reply->whole, reply->whole_bytes, known->digest);
    }
}

static void search_pull(struct web *web, const struct probe_reply *reply)
{
    if (web->step == PROBE_REQUEST_PING || web->step == PROBE_REQUEST_READ ||
        web->step == PROBE_REQUEST_IMAGE || web->step == PROBE_REQUEST_BLOB)
        look_at_certificate(web);
    if (web->step == PROBE_REQUEST_READ || web->step == PROBE_REQUEST_IMAGE) {
        take_part(web, reply);
    } else if (probe_request_is_pull(web->step) && reply->status / 100 == 3) {
        const char *const location = probe_http_location(web->http);

        web->known.target = probe_target_judge(web->asker.params, location);
        (void)snprintf(web->location, PROBE_TARGET_URL_BYTES, "%s", location);
    }
}

/* Tokens, patterns and JSON need libraries, which the pure verdict cannot call. */
static void search_answer(struct web *web, struct monotime now)
{
    const struct probe_reply *const reply = probe_http_reply(web->http);
    const struct probe_params *const params = web->asker.params;

    if (params->pull)
        search_pull(web, reply);
    if (params->type == PROBE_TYPE_HARBOR && reply->status == 200)
        web->known.body = judge_harbor(web, reply);
    if (params->type == PROBE_TYPE_HTTP && reply->whole != NULL)
        web->known.body = judge_page(web, reply);
    if (params->type == PROBE_TYPE_REGISTRY && web->step == PROBE_REQUEST_PING)
        probe_challenge_decode(reply->challenge, &web->known.challenge);
    if (web->step == PROBE_REQUEST_TOKEN) {
        take_token(web, reply);
        probe_http_wipe_body(web->http);
    }
    if (params->type == PROBE_TYPE_S3 && web->step == PROBE_REQUEST_WRITE) {
        web->known.write_ns = monotime_since(web->attempt_started, now) - web->known.read_ns;
        probe_bucket_note_write(web->s3, reply);
        memcpy(web->known.version, web->s3->version, sizeof(web->known.version));
    }
    if (web->step == PROBE_REQUEST_FORGET)
        probe_bucket_note_delete(web->s3, reply);
    if (params->type == PROBE_TYPE_S3 && web->step == PROBE_REQUEST_PING) {
        web->known.read_status = reply->status;
        web->known.read_ns = monotime_since(web->attempt_started, now);
        if (reply->status != 200 && !probe_reply_s3_code(reply, web->known.read_code))
            memcpy(web->known.read_code, reply->error_code, sizeof(web->known.read_code));
    }
}

static void handle_ended(void *owner, enum probe_transfer transfer, struct monotime now)
{
    struct web *const web = owner;

    if (transfer == PROBE_TRANSFER_DONE)
        search_answer(web, now);
    web->asker.ended(web->asker.owner, transfer, now);
}

static void prepare_token(struct web *web, bool was_refused, struct monotime now)
{
    if (was_refused) {
        drop_token(web->token);
        web->known.token = PROBE_WEB_TOKEN_NONE;
    }
    web->known.token_asked = true;
    web->token->asked = now;
}

/* /v2/ is asked without credentials: of a password file each proof costs the registry a bcrypt. */
static enum probe_http_proof proof_of(const struct web *web)
{
    const uint8_t type = web->asker.params->type;
    const enum probe_scheme scheme = web->known.challenge.scheme;

    if (web->known.access != PROBE_WEB_HELD)
        return PROBE_HTTP_ANONYMOUS;
    if (type != PROBE_TYPE_REGISTRY)
        return PROBE_HTTP_BASIC;
    if (web->step == PROBE_REQUEST_TOKEN)
        return PROBE_HTTP_BASIC;
    if (web->step == PROBE_REQUEST_PING || web->step == PROBE_REQUEST_HEALTH ||
        scheme == PROBE_SCHEME_NONE)
        return PROBE_HTTP_ANONYMOUS;
    return scheme == PROBE_SCHEME_BASIC ? PROBE_HTTP_BASIC : PROBE_HTTP_BEARER;
}

static enum probe_http_method method_of(const struct web *web)
{
    const struct probe_params *const params = web->asker.params;

    if (params->type == PROBE_TYPE_HTTP)
        return params->method == PROBE_METHOD_HEAD ? PROBE_HTTP_HEAD : PROBE_HTTP_GET;
    return web->step == PROBE_REQUEST_READ && probe_request_is_blob(params) ? PROBE_HTTP_HEAD
                                                                            : PROBE_HTTP_GET;
}

static int read_secret(struct web *web, struct err *err)
{
    const struct probe_params *const params = web->asker.params;

    if (web->s3 != NULL)
        return probe_bucket_load(web->s3, params, web->asker.keys, err);
    return probe_credential_read(params->credentials, &web->credential, err);
}

/*
 * Without its credentials a store or a web page is not asked at all; a registry can still prove
 * that it is one. Credentials that cannot be read any more stay as they were.
 */
static void renew(struct probe_asker *asker)
{
    struct web *const web = (struct web *)asker;
    const struct probe_params *const params = asker->params;
    struct err err = {.text = ""};

    drop_token(web->token);
    if (params->credentials[0] == '\0' && params->keys_of[0] == '\0')
        return;
    if (read_secret(web, &err) == 0)
        web->known.access = PROBE_WEB_HELD;
    else if (web->known.access != PROBE_WEB_HELD)
        web->known.access = PROBE_WEB_UNREADABLE;
    if (params->type != PROBE_TYPE_REGISTRY)
        (void)snprintf(web->why, sizeof(web->why), "%.*s", (int)sizeof(web->why) - 1, err.text);
}

static int start(struct probe_asker *asker, unsigned step, struct monotime now)
{
    struct web *const web = (struct web *)asker;
    const bool was_refused = web->step == PROBE_REQUEST_READ;
    struct probe_http_call call = {.url = web->url,
                                   .user = web->credential.user,
                                   .password = web->credential.password,
                                   .token = web->token != NULL ? web->token->text : NULL};

    web->step = step;
    web->http =
        step == PROBE_REQUEST_TOKEN || step == PROBE_REQUEST_REDIRECT ? web->other : web->own;
    /* A registry gets other keys with a bundle, also while no settings can be applied. */
    if (step == PROBE_REQUEST_PING && asker->params->keys_of[0] != '\0')
        renew(asker);
    if (step == PROBE_REQUEST_PING) {
        web->known = (struct probe_web){.access = web->known.access,
                                        .token = token_state(web->token, now),
                                        .is_misnamed = web->known.is_misnamed};
        web->attempt_started = now;
    }
    if (web->why[0] != '\0')
        return -EACCES;
    if (step == PROBE_REQUEST_TOKEN) {
        prepare_token(web, was_refused, now);
        if (!probe_request_token_url(asker->params, &web->known.challenge, web->url))
            return -ENAMETOOLONG;
        /*
         * Without tls_verify the registry alone is trusted unseen, not every server that it names.
         */
        call.verify = !probe_request_is_own(asker->params, web->url);
    } else if (step == PROBE_REQUEST_REDIRECT) {
        web->known.redirects++;
        call.url = web->location;
        call.is_foreign = web->known.target.kind != PROBE_TARGET_OWN;
    } else if (probe_request_is_pull(step)) {
        probe_request_part_url(asker->params, step, web->known.digest, web->url);
    } else if (web->s3 != NULL) {
        call.url = asker->params->url;
        call.s3 = &web->s3->config;
        call.s3_request = probe_bucket_request(web->s3, asker->params, step);
        web->known.is_dry_write |= call.s3_request.is_dry_run;
    } else {
        probe_request_url(asker->params, step, web->url);
    }
    call.method = method_of(web);
    call.proof = call.is_foreign ? PROBE_HTTP_ANONYMOUS : proof_of(web);
    return probe_http_start(web->http, &call, now);
}

static void tell(const struct probe_asker *asker, struct probe_facts *facts)
{
    const struct web *const web = (const struct web *)asker;

    facts->stage = probe_http_stage(web->http);
    facts->detail = web->why[0] != '\0' ? web->why : probe_http_detail(web->http);
    facts->reply = probe_http_reply(web->http);
    facts->web = &web->known;
}

static void stop(struct probe_asker *asker, struct monotime now)
{
    probe_http_stop(((struct web *)asker)->http, now);
}

static void close_web(struct probe_asker *asker, struct monotime now)
{
    struct web *const web = (struct web *)asker;

    probe_http_free(web->own, now);
    probe_http_free(web->other, now);
    probe_credential_wipe(&web->credential);
    drop_token(web->token);
    free(web->token);
    free(web->location);
    probe_bucket_free(web->s3);
    if (web->has_pattern)
        regfree(&web->pattern);
}

static int open_web(struct probe_asker *asker)
{
    struct web *const web = (struct web *)asker;
    const struct probe_params *const params = asker->params;

    if (params->type == PROBE_TYPE_S3) {
        web->s3 = calloc(1, sizeof(*web->s3));
        if (web->s3 == NULL)
            return -ENOMEM;
    }
    renew(asker);
    if (params->type == PROBE_TYPE_HTTP && params->wanted.body[0] != '\0') {
        web->has_pattern = regcomp(&web->pattern, params->wanted.body,
                                   REG_EXTENDED | REG_NOSUB | REG_NEWLINE) == 0;
        if (!web->has_pattern)
            (void)snprintf(web->why, sizeof(web->why), "its body is no regular expression");
    }
    if (params->type == PROBE_TYPE_REGISTRY && params->credentials[0] != '\0') {
        web->token = calloc(1, sizeof(*web->token));
        if (web->token == NULL)
            return -ENOMEM;
    }
    if (params->pull) {
        web->location = calloc(1, PROBE_TARGET_URL_BYTES);
        if (web->location == NULL)
            return -ENOMEM;
    }
    const int failed = probe_http_new(asker, handle_ended, &web->own);
    web->http = web->own;
    return failed == 0 && (web->token != NULL || params->pull)
               ? probe_http_new(asker, handle_ended, &web->other)
               : failed;
}

const struct probe_asker_kind probe_web_asker_kind = {.size_bytes = sizeof(struct web),
                                                      .open = open_web,
                                                      .start = start,
                                                      .tell = tell,
                                                      .stop = stop,
                                                      .close = close_web,
                                                      .renew = renew};
