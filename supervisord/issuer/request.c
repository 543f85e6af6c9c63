/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/issuer/request.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/cleanup.h"
#include "base/strbuf.h"
#include "supervisord/issuer/grant.h"

#define CONNECTIONS_MAX            2048
#define CONNECTIONS_PER_CLIENT_MAX 256 /* All hosts behind a NAT may pull at the same moment. */
#define REQUEST_BYTES_MAX          16384
#define REQUEST_TIMEOUT_NS         (10 * NS_PER_S)

struct request {
    struct issuer_login login;
    size_t body_bytes;
};

static enum MHD_Result respond(struct MHD_Connection *connection, unsigned status, char *body)
{
    struct MHD_Response *response =
        MHD_create_response_from_buffer(strlen(body), body, MHD_RESPMEM_MUST_COPY);
    char seconds[16];

    if (!response)
        return MHD_NO;
    snprintf(seconds, sizeof(seconds), "%d", ISSUER_LOGIN_RETRY_AFTER_S);
    (void)MHD_add_response_header(response, "Content-Type", "application/json");
    (void)MHD_add_response_header(response, "Cache-Control", "no-store");
    /* A client needs few tokens, and an idle connection would fail it after a failover. */
    (void)MHD_add_response_header(response, "Connection", "close");
    if (status == MHD_HTTP_UNAUTHORIZED)
        (void)MHD_add_response_header(response, "WWW-Authenticate", "Basic realm=\"registry\"");
    if (status == MHD_HTTP_TOO_MANY_REQUESTS)
        (void)MHD_add_response_header(response, "Retry-After", seconds);
    const enum MHD_Result result = MHD_queue_response(connection, status, response);
    MHD_destroy_response(response);
    return result;
}

/* Clients show the message of an error in the registry's format. */
static enum MHD_Result refuse(struct MHD_Connection *connection, unsigned status, const char *code,
                              const char *message)
{
    char body[256];

    snprintf(body, sizeof(body), "{\"errors\":[{\"code\":\"%s\",\"message\":\"%s\"}]}\n", code,
             message);
    return respond(connection, status, body);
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

/* A token without access is no error: `docker login` requests one, and the registry reports denials. */
static enum MHD_Result issue(const struct issuer_request_context *context,
                             struct MHD_Connection *connection, const struct issuer_login *login)
{
    const uint32_t lifetime_s = context->settings.token_lifetime_s;
    struct issuer_scopes scopes = {.count = 0};
    struct htpasswd_entry user;
    const bool has_user =
        login->result == ISSUER_LOGIN_ACCEPTED && htpasswd_find(context->users, login->name, &user);
    char *body;

    MHD_get_connection_values_n(connection, MHD_GET_ARGUMENT_KIND, add_scopes, &scopes);
    for (struct issuer_scope *scope = scopes.items; scope < scopes.items + scopes.count; scope++) {
        scope->actions = issuer_grant_decide(&context->settings, has_user ? &user : NULL, scope);
        log_write_access(context, login, scope);
        if (scope->actions & ISSUER_ACTION_PUSH)
            context->observer.on_push_granted(context->observer.owner, lifetime_s);
    }
    CLEANUP(cleanup_free_string)
    char *token = issuer_token_sign(&context->signer, login->name, &scopes, lifetime_s);
    if (!token || asprintf(&body, "{\"token\":\"%s\",\"access_token\":\"%s\",\"expires_in\":%u}\n",
                           token, token, (unsigned)lifetime_s) < 0)
        return refuse(connection, MHD_HTTP_SERVICE_UNAVAILABLE, "UNAVAILABLE",
                      "cannot sign a token");
    const enum MHD_Result result = respond(connection, MHD_HTTP_OK, body);
    free(body);
    return result;
}

static struct address get_client_address(struct MHD_Connection *connection)
{
    const struct sockaddr *peer =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr;
    struct sockaddr_in6 ipv6;
    struct sockaddr_in ipv4;

    if (peer->sa_family == AF_INET) {
        memcpy(&ipv4, peer, sizeof(ipv4));
        return address_from_ipv4(ipv4.sin_addr);
    }
    memcpy(&ipv6, peer, sizeof(ipv6));
    const uint8_t *bytes = ipv6.sin6_addr.s6_addr;
    return IN6_IS_ADDR_V4MAPPED(&ipv6.sin6_addr)
               ? address_from_bytes(AF_INET, bytes + ADDRESS_IPV6_BYTES - ADDRESS_IPV4_BYTES)
               : address_from_bytes(AF_INET6, bytes);
}

static void resume(void *connection)
{
    http_listener_resume(connection);
}

/* A client without credentials, or with an empty name, is anonymous. */
static struct request *new_request(struct MHD_Connection *connection)
{
    struct request *request = malloc(sizeof(*request));
    char *password = NULL;

    if (!request)
        return NULL;
    *request = (struct request){.login = {.address = get_client_address(connection),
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

static enum MHD_Result handle_token_request(const struct issuer_request_context *context,
                                            struct MHD_Connection *connection,
                                            struct issuer_login *login)
{
    if (login->name[0] != '\0')
        issuer_login_check(context->logins, login, context->users, monotime_now());
    else if (issuer_grant_serves_anonymous_clients(&context->settings))
        return issue(context, connection, login);
    switch (login->result) {
    case ISSUER_LOGIN_PENDING:
        MHD_suspend_connection(connection);
        return MHD_YES;
    case ISSUER_LOGIN_ACCEPTED:
        return issue(context, connection, login);
    case ISSUER_LOGIN_REJECTED:
        return refuse(connection, MHD_HTTP_UNAUTHORIZED, "UNAUTHORIZED",
                      "wrong user name or password");
    case ISSUER_LOGIN_LIMITED:
        return refuse(connection, MHD_HTTP_TOO_MANY_REQUESTS, "TOOMANYREQUESTS",
                      "too many failed logins from this address");
    case ISSUER_LOGIN_UNAVAILABLE:
        return refuse(connection, MHD_HTTP_SERVICE_UNAVAILABLE, "UNAVAILABLE",
                      "cannot check the password in time");
    case ISSUER_LOGIN_UNCHECKED:
        break;
    }
    return refuse(connection, MHD_HTTP_UNAUTHORIZED, "UNAUTHORIZED", "authentication required");
}

static enum MHD_Result report_health(const struct issuer_request_context *context,
                                     struct MHD_Connection *connection)
{
    if (context->is_outdated)
        return refuse(connection, MHD_HTTP_SERVICE_UNAVAILABLE, "UNAVAILABLE",
                      "the current files are unusable; see the log of " ISSUER_NAME);
    return respond(connection, ISSUER_HEALTH_STATUS, (char[]){""});
}

/* Called after the headers, for each part of the body, at its end, and after a suspension. */
static enum MHD_Result handle_request(void *context, struct MHD_Connection *connection,
                                      const char *url, const char *method, const char *http_version,
                                      const char *body, size_t *body_bytes, void **state)
{
    struct request *request = *state;
    const bool is_get = strcmp(method, "GET") == 0;

    (void)http_version;
    (void)body;
    if (!request) {
        *state = new_request(connection);
        return *state ? MHD_YES : MHD_NO;
    }
    if (*body_bytes > 0) {
        request->body_bytes += *body_bytes;
        *body_bytes = 0;
        return request->body_bytes <= REQUEST_BYTES_MAX ? MHD_YES : MHD_NO;
    }
    if (is_get && strcmp(url, ISSUER_HEALTH_PATH) == 0)
        return report_health(context, connection);
    if (is_get && strcmp(url, ISSUER_TOKEN_PATH) == 0)
        return handle_token_request(context, connection, &request->login);
    /* containerd begins with OAuth's POST, and falls back to GET after a 404. */
    return refuse(connection, MHD_HTTP_NOT_FOUND, "UNSUPPORTED", "use GET " ISSUER_TOKEN_PATH);
}

struct http_listener_params
issuer_request_get_listener_params(struct issuer_request_context *context)
{
    return (struct http_listener_params){.connections_max = CONNECTIONS_MAX,
                                         .connections_per_client_max = CONNECTIONS_PER_CLIENT_MAX,
                                         .connection_memory_bytes = REQUEST_BYTES_MAX,
                                         .request_timeout_ns = REQUEST_TIMEOUT_NS,
                                         .free_request = free_request,
                                         .handle_request = handle_request,
                                         .owner = context};
}
