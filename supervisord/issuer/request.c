/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/issuer/request.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/cleanup.h"
#include "base/strbuf.h"
#include "supervisord/issuer/forwarded.h"
#include "supervisord/issuer/grant.h"

#define CONNECTIONS_MAX 4096
/* Each of 200 hosts behind a NAT may pull five images at the same moment. */
#define CONNECTIONS_PER_CLIENT_MAX 1024
#define URL_LENGTH_MAX             16384
#define QUERY_ARGUMENTS_MAX        256
#define CONNECTION_MEMORY_BYTES    32768 /* For such a URL, its arguments and the headers. */
/* In a rollout, a request also waits for the handshakes of all other clients on a busy node. */
#define REQUEST_TIMEOUT_NS (30 * NS_PER_S)

struct request {
    const struct issuer_request_context *context;
    struct MHD_Connection *connection;
    struct issuer_login login;
};

/* Like the registry, this sends the same headers to every origin, and the browser enforces them. */
static void add_cors_headers(const struct issuer_desired_state *settings,
                             struct MHD_Response *response)
{
    char lines[sizeof(settings->cors_headers)], *rest = lines;

    memcpy(lines, settings->cors_headers, sizeof(lines));
    while (rest) {
        char *value = strsep(&rest, "\n");
        const char *name = strsep(&value, ":");

        if (value)
            (void)MHD_add_response_header(response, name, value);
    }
}

static enum MHD_Result respond(const struct request *request, unsigned status, char *body)
{
    struct MHD_Response *response =
        MHD_create_response_from_buffer(strlen(body), body, MHD_RESPMEM_MUST_COPY);
    char seconds[16];

    if (!response)
        return MHD_NO;
    snprintf(seconds, sizeof(seconds), "%d", ISSUER_LOGIN_RETRY_AFTER_S);
    (void)MHD_add_response_header(response, "Content-Type", "application/json");
    (void)MHD_add_response_header(response, "Cache-Control", "no-store");
    (void)MHD_add_response_header(response, ISSUER_KEY_ID_HEADER, request->context->signer.key_id);
    /* A client needs few tokens, and an idle connection would fail it after a failover. */
    (void)MHD_add_response_header(response, "Connection", "close");
    if (status == MHD_HTTP_UNAUTHORIZED)
        (void)MHD_add_response_header(response, "WWW-Authenticate", "Basic realm=\"registry\"");
    if (status == MHD_HTTP_TOO_MANY_REQUESTS)
        (void)MHD_add_response_header(response, "Retry-After", seconds);
    add_cors_headers(&request->context->settings, response);
    const enum MHD_Result result = MHD_queue_response(request->connection, status, response);
    MHD_destroy_response(response);
    return result;
}

/* Clients show the message of an error in the registry's format. */
static enum MHD_Result refuse(const struct request *request, unsigned status, const char *code,
                              const char *message)
{
    char body[256];

    snprintf(body, sizeof(body), "{\"errors\":[{\"code\":\"%s\",\"message\":\"%s\"}]}\n", code,
             message);
    return respond(request, status, body);
}

static enum MHD_Result add_scopes(void *scopes, enum MHD_ValueKind kind, const char *name,
                                  size_t name_length, const char *value, size_t value_length)
{
    (void)kind;
    if (value && name_length == strlen("scope") && strcmp(name, "scope") == 0)
        issuer_scope_parse(value, value_length, scopes);
    return MHD_YES;
}

static void log_write_access(const struct issuer_request_context *context,
                             const struct issuer_login *login, const struct issuer_scope *scope)
{
    char address[ADDRESS_TEXT_BYTES], name[sizeof(login->name)], actions[32];
    struct strbuf text = strbuf_from_buffer(actions, sizeof(actions));

    for (unsigned action = ISSUER_ACTION_PUSH; action <= ISSUER_ACTION_DELETE; action <<= 1)
        if (scope->actions & action)
            strbuf_add_item(&text, ",", "%s", issuer_scope_get_action_name(action));
    if (text.length > 0)
        log_info("write access was granted",
                 "registry=%s user=\"%s\" repository=%s actions=%s address=%s",
                 context->settings.name, log_quote(login->name, name, sizeof(name)), scope->name,
                 actions, address_format_host(&login->address, address));
}

/* Surplus scopes are no error, because a long-running client may repeat all that it ever needed. */
static void grant_scopes(const struct request *request, struct issuer_scopes *scopes)
{
    const struct issuer_request_context *context = request->context;
    const struct issuer_login *login = &request->login;
    struct htpasswd_entry user;
    const bool has_user =
        login->result == ISSUER_LOGIN_ACCEPTED && htpasswd_find(context->users, login->name, &user);

    MHD_get_connection_values_n(request->connection, MHD_GET_ARGUMENT_KIND, add_scopes, scopes);
    if (scopes->is_truncated)
        issuer_statistics_count_limit(context->shared.statistics, ISSUER_LIMIT_SCOPES,
                                      &login->address);
    for (size_t i = 0; i < scopes->count; i++) {
        struct issuer_scope *scope = &scopes->items[i];

        scope->actions = issuer_grant_decide(&context->settings, has_user ? &user : NULL, scope);
        log_write_access(context, login, scope);
        if (scope->actions & ISSUER_ACTION_PUSH)
            context->shared.on_push_granted(context->shared.owner,
                                            context->settings.token_lifetime_s);
    }
}

/* Returns the allocated body of the response, or NULL. */
static char *format_token_response(const char *token, uint32_t lifetime_s)
{
    const time_t now_s = time(NULL);
    char issued_at[32], *body;
    struct tm utc;

    if (!gmtime_r(&now_s, &utc) ||
        strftime(issued_at, sizeof(issued_at), "%Y-%m-%dT%H:%M:%SZ", &utc) == 0)
        return NULL;
    const int length = asprintf(
        &body,
        "{\"token\":\"%s\",\"access_token\":\"%s\",\"expires_in\":%u,\"issued_at\":\"%s\"}\n",
        token, token, (unsigned)lifetime_s, issued_at);
    return length < 0 ? NULL : body;
}

/* A token without access is no error: `docker login` requests one, and the registry reports denials. */
static enum MHD_Result issue(const struct request *request)
{
    const uint32_t lifetime_s = request->context->settings.token_lifetime_s;
    struct issuer_scopes scopes = {.count = 0};

    grant_scopes(request, &scopes);
    CLEANUP(cleanup_free_string)
    char *token =
        issuer_token_sign(&request->context->signer, request->login.name, &scopes, lifetime_s);
    CLEANUP(cleanup_free_string)
    char *body = token ? format_token_response(token, lifetime_s) : NULL;
    if (!body)
        return refuse(request, MHD_HTTP_SERVICE_UNAVAILABLE, "UNAVAILABLE", "cannot sign a token");
    return respond(request, MHD_HTTP_OK, body);
}

static void resume(void *connection)
{
    http_listener_resume(connection);
}

/* HAProxy adds a header instead of extending the client's, so only the last one counts. */
static enum MHD_Result keep_last_forwarded_header(void *header, enum MHD_ValueKind kind,
                                                  const char *name, const char *value)
{
    (void)kind;
    if (value && strcasecmp(name, "X-Forwarded-For") == 0)
        *(const char **)header = value;
    return MHD_YES;
}

static struct address find_client_address(const struct issuer_request_context *context,
                                          struct MHD_Connection *connection)
{
    const char *header = "";

    MHD_get_connection_values(connection, MHD_HEADER_KIND, keep_last_forwarded_header, &header);
    return issuer_forwarded_find_client(&context->settings,
                                        http_listener_get_client_address(connection), header);
}

/* A client without credentials, or with an empty name, is anonymous. */
static struct request *new_request(const struct issuer_request_context *context,
                                   struct MHD_Connection *connection)
{
    struct request *request = malloc(sizeof(*request));
    char *password = NULL;

    if (!request)
        return NULL;
    *request = (struct request){.context = context,
                                .connection = connection,
                                .login = {.address = find_client_address(context, connection),
                                          .on_done = resume,
                                          .owner = connection}};
    char *name = MHD_basic_auth_get_username_password(connection, &password);
    if (name && password) {
        snprintf(request->login.name, sizeof(request->login.name), "%s", name);
        snprintf(request->login.password, sizeof(request->login.password), "%s", password);
        explicit_bzero(password, strlen(password));
    }
    MHD_free(name);
    MHD_free(password);
    return request;
}

static void free_request(void *request)
{
    explicit_bzero(request, sizeof(struct request));
    free(request);
}

static bool needs_login(const struct request *request)
{
    /* Only browsers send this header. Source: W3C, "Fetch Metadata Request Headers". */
    const bool is_browser =
        MHD_lookup_connection_value(request->connection, MHD_HEADER_KIND, "Sec-Fetch-Site");
    struct issuer_scopes scopes = {.count = 0};

    MHD_get_connection_values_n(request->connection, MHD_GET_ARGUMENT_KIND, add_scopes, &scopes);
    return issuer_grant_needs_login(&request->context->settings, &scopes, is_browser);
}

static enum issuer_outcome get_outcome(const struct request *request)
{
    switch (request->login.result) {
    case ISSUER_LOGIN_UNCHECKED:
        return needs_login(request) ? ISSUER_OUTCOME_NO_CREDENTIALS : ISSUER_OUTCOME_ANONYMOUS;
    case ISSUER_LOGIN_ACCEPTED:
        return ISSUER_OUTCOME_ACCEPTED;
    case ISSUER_LOGIN_REJECTED:
        return ISSUER_OUTCOME_REJECTED;
    case ISSUER_LOGIN_REPEATED:
        return ISSUER_OUTCOME_REPEATED;
    case ISSUER_LOGIN_LIMITED:
        return ISSUER_OUTCOME_LIMITED;
    case ISSUER_LOGIN_PENDING:
    case ISSUER_LOGIN_UNAVAILABLE:
        break;
    }
    return ISSUER_OUTCOME_UNAVAILABLE;
}

static enum MHD_Result answer_login(const struct request *request, enum issuer_outcome outcome)
{
    switch (outcome) {
    case ISSUER_OUTCOME_ACCEPTED:
    case ISSUER_OUTCOME_ANONYMOUS:
        return issue(request);
    case ISSUER_OUTCOME_NO_CREDENTIALS:
        return refuse(request, MHD_HTTP_UNAUTHORIZED, "UNAUTHORIZED", "authentication required");
    case ISSUER_OUTCOME_REJECTED:
    case ISSUER_OUTCOME_REPEATED:
        return refuse(request, MHD_HTTP_UNAUTHORIZED, "UNAUTHORIZED",
                      "wrong user name or password");
    case ISSUER_OUTCOME_LIMITED:
        return refuse(request, MHD_HTTP_TOO_MANY_REQUESTS, "TOOMANYREQUESTS",
                      "too many failed logins from this address");
    case ISSUER_OUTCOME_UNAVAILABLE:
    case ISSUER_OUTCOME_COUNT:
        break;
    }
    return refuse(request, MHD_HTTP_SERVICE_UNAVAILABLE, "UNAVAILABLE",
                  "cannot check the password in time");
}

/* reghad's anonymous checks of the realm would look like clients that lack a login. */
static bool is_realm_probe(const struct request *request)
{
    const char *agent =
        MHD_lookup_connection_value(request->connection, MHD_HEADER_KIND, "User-Agent");

    return request->login.name[0] == '\0' && agent && string_has_prefix(agent, "regha/");
}

static enum MHD_Result handle_token_request(struct request *request)
{
    const struct issuer_request_context *context = request->context;

    if (request->login.name[0] != '\0')
        issuer_login_check(context->shared.logins, &request->login, context->users, monotime_now());
    if (request->login.result == ISSUER_LOGIN_PENDING) {
        http_listener_suspend(request->connection);
        return MHD_YES;
    }
    const enum issuer_outcome outcome = get_outcome(request);
    if (!is_realm_probe(request))
        issuer_statistics_count_outcome(context->shared.statistics, outcome);
    return answer_login(request, outcome);
}

static enum MHD_Result report_health(const struct request *request)
{
    if (request->context->is_outdated)
        return refuse(request, MHD_HTTP_SERVICE_UNAVAILABLE, "UNAVAILABLE",
                      "the current files are unusable; see the log of " ISSUER_NAME);
    return respond(request, ISSUER_HEALTH_STATUS, (char[]){""});
}

/* Called after the headers, for each part of the body, at its end, and after a suspension. */
static enum MHD_Result handle_request(void *context, struct MHD_Connection *connection,
                                      const char *url, const char *method, const char *http_version,
                                      const char *body, size_t *body_bytes, void **state)
{
    struct request *request = *state;
    const bool is_get = strcmp(method, "GET") == 0;
    const bool is_realm =
        strcmp(url, ISSUER_TOKEN_PATH) == 0 || strcmp(url, ISSUER_BROWSER_TOKEN_PATH) == 0;

    (void)http_version;
    (void)body;
    if (!request) {
        *state = new_request(context, connection);
        return *state ? MHD_YES : MHD_NO;
    }
    if (*body_bytes > 0) {
        *body_bytes = 0; /* Discards the body. The timeout limits its length. */
        return MHD_YES;
    }
    if (is_get && strcmp(url, ISSUER_HEALTH_PATH) == 0)
        return report_health(request);
    if (is_get && is_realm)
        return handle_token_request(request);
    /* A browser sends this CORS preflight before a request with a password. */
    if (strcmp(method, "OPTIONS") == 0 && is_realm)
        return respond(request, MHD_HTTP_NO_CONTENT, (char[]){""});
    /* containerd begins with OAuth's POST, and falls back to GET after a 404. */
    return refuse(request, MHD_HTTP_NOT_FOUND, "UNSUPPORTED", "use GET " ISSUER_TOKEN_PATH);
}

static void handle_listener_limit(void *owner, enum http_listener_limit limit,
                                  const struct address *client)
{
    static const enum issuer_limit limits[] = {
        [HTTP_LISTENER_LIMIT_CONNECTIONS] = ISSUER_LIMIT_CONNECTIONS,
        [HTTP_LISTENER_LIMIT_CLIENT_CONNECTIONS] = ISSUER_LIMIT_ADDRESS_CONNECTIONS,
        [HTTP_LISTENER_LIMIT_TIME] = ISSUER_LIMIT_TIME,
        [HTTP_LISTENER_LIMIT_URL] = ISSUER_LIMIT_SCOPES,
    };
    const struct issuer_request_context *context = owner;

    issuer_statistics_count_limit(context->shared.statistics, limits[limit], client);
}

struct http_listener_params
issuer_request_get_listener_params(struct issuer_request_context *context)
{
    return (struct http_listener_params){.connections_max = CONNECTIONS_MAX,
                                         .connections_per_client_max = CONNECTIONS_PER_CLIENT_MAX,
                                         .connection_memory_bytes = CONNECTION_MEMORY_BYTES,
                                         .url_length_max = URL_LENGTH_MAX,
                                         .query_arguments_max = QUERY_ARGUMENTS_MAX,
                                         .request_timeout_ns = REQUEST_TIMEOUT_NS,
                                         .free_request = free_request,
                                         .handle_request = handle_request,
                                         .on_limit = handle_listener_limit,
                                         .owner = context};
}
