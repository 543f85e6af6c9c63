/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/http/server.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/net/http_listener.h"
#include "base/net/listener.h"
#include "base/wall_clock.h"
#include "supervisord/console/http/page.h"

/* Length of the accept queue of the HTTP server's listening socket. */

#define LISTEN_BACKLOG 128

int http_server_listen(const struct address *address, uint16_t port, struct err *err)
{
    const int fd = listener_open_tcp(address, port, LISTEN_BACKLOG);
    char text[ADDRESS_TEXT_BYTES];

    if (fd < 0)
        return err_set(err, -fd, "cannot bind the metrics listener to %s port %u: %s",
                       address_format_host(address, text), port, strerror(-fd));
    return fd;
}

/* Handling of connections and requests with libmicrohttpd. */

#define LISTENER_COUNT 2 /* One listener for the node's address and one for loopback. */

struct http_endpoint {
    struct address address;
    uint16_t port;
    struct http_listener *listener;
};

struct http_server {
    struct loop *loop;
    const struct world *world;
    struct http_endpoint *listeners[LISTENER_COUNT];
};

static void add_header(struct MHD_Response *response, const char *name, const char *value)
{
    /* If out of memory, the header is omitted. */
    (void)MHD_add_response_header(response, name, value);
}

static struct MHD_Response *make_microhttpd_response(const struct http_page_response *page_response)
{
    struct MHD_Response *response = MHD_create_response_from_buffer(
        page_response->body_bytes, page_response->body, MHD_RESPMEM_MUST_FREE);

    if (!response)
        return NULL;
    add_header(response, "Content-Type", page_response->content_type);
    add_header(response, "Cache-Control", "no-store");
    add_header(response, "X-Content-Type-Options", "nosniff");
    add_header(response, "Referrer-Policy", "no-referrer");
    add_header(response, "Content-Security-Policy",
               "default-src 'none'; style-src 'unsafe-inline'; script-src 'self'; "
               "connect-src 'self'; base-uri 'none'; "
               "form-action 'none'; frame-ancestors 'none'");
    if (page_response->allowed_methods)
        add_header(response, "Allow", page_response->allowed_methods);
    /*
     * Close the connection after an error response. Status 503 is exempt, because it is a normal
     * result of a health check.
     */
    if (page_response->status >= 400 && page_response->status != 503)
        add_header(response, "Connection", "close");
    return response;
}

static bool has_body(struct MHD_Connection *connection)
{
    const char *length = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Content-Length");

    return (length && strcmp(length, "0") != 0) ||
           MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Transfer-Encoding");
}

/* Handles one HTTP request; libmicrohttpd calls this as its MHD_AccessHandlerCallback. */
static enum MHD_Result handle_request(void *owner, struct MHD_Connection *connection,
                                      const char *url, const char *method, const char *http_version,
                                      const char *upload_data, size_t *upload_bytes, void **state)
{
    struct http_server *server = owner;
    const struct http_page_request request = {
        .method = method,
        .path = url,
        .accept_header = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Accept"),
        .router_name = MHD_lookup_connection_value(connection, MHD_GET_ARGUMENT_KIND, "vrouter"),
        .has_body = has_body(connection),
    };
    struct http_page_response page_response;
    struct MHD_Response *response;
    enum MHD_Result result;

    (void)http_version;
    (void)upload_data;
    (void)upload_bytes;
    /*
     * libmicrohttpd calls this function twice per request, and keeps the connection alive only if
     * the response is queued in the second call. A request with a body is rejected in the first
     * call, before the body is read.
     */
    if (!*state && !request.has_body) {
        *state = server;
        return MHD_YES;
    }
    page_response = http_page_response(server->world, &request, monotime_now(), wall_clock_ns());
    if (!page_response.body)
        return MHD_NO;
    response = make_microhttpd_response(&page_response);
    if (!response) {
        free(page_response.body);
        return MHD_NO;
    }
    result = MHD_queue_response(connection, page_response.status, response);
    MHD_destroy_response(response);
    return result;
}

static void listener_free(struct http_endpoint *endpoint)
{
    if (endpoint)
        http_listener_free(endpoint->listener);
    free(endpoint);
}

static int listener_new(struct http_server *server, const struct address *address, uint16_t port,
                        struct http_endpoint **ret_endpoint, struct err *err)
{
    const struct http_listener_params params = {
        .connections_max = HTTP_SERVER_MAX_CONNECTIONS,
        .connections_per_client_max = HTTP_SERVER_MAX_CONNECTIONS_PER_CLIENT,
        .connection_memory_bytes = HTTP_SERVER_CONNECTION_MEMORY_BYTES,
        .request_timeout_ns = HTTP_SERVER_REQUEST_TIMEOUT_NS,
        .handle_request = handle_request,
        .owner = server};
    struct http_endpoint *endpoint = malloc(sizeof(*endpoint));

    if (!endpoint)
        return err_set(err, ENOMEM, "cannot start the HTTP server: out of memory");
    *endpoint = (struct http_endpoint){.address = *address, .port = port};
    const int fd = http_server_listen(address, port, err);
    const int r =
        fd < 0 ? fd : http_listener_new(server->loop, &params, fd, &endpoint->listener, err);
    if (r < 0) {
        free(endpoint);
        return r;
    }
    *ret_endpoint = endpoint;
    return 0;
}

/* Determines the addresses to listen on. Returns their number. */
static size_t get_listen_addresses(const struct settings *settings,
                                   struct address desired_addresses[LISTENER_COUNT])
{
    const struct in_addr loopback = {htonl(INADDR_LOOPBACK)};
    size_t count = 0;

    if (settings->metrics.port == 0)
        return 0;
    desired_addresses[count++] = address_from_ipv4(loopback);
    if (settings->self_index == SETTINGS_NO_NODE)
        return count;
    desired_addresses[count] = settings->nodes[settings->self_index].address;
    return count + !address_is_same(&desired_addresses[0], &desired_addresses[1]);
}

static struct http_endpoint *find_listener(struct http_endpoint *const listeners[LISTENER_COUNT],
                                           const struct address *address, uint16_t port)
{
    for (size_t i = 0; i < LISTENER_COUNT; i++)
        if (listeners[i] && listeners[i]->port == port &&
            address_is_same(&listeners[i]->address, address))
            return listeners[i];
    return NULL;
}

/* Closes each of `listeners` that is not in `kept`. */
static void free_other_listeners(struct http_endpoint *const listeners[LISTENER_COUNT],
                                 struct http_endpoint *const kept[LISTENER_COUNT])
{
    for (size_t i = 0; i < LISTENER_COUNT; i++)
        if (listeners[i] && !find_listener(kept, &listeners[i]->address, listeners[i]->port))
            listener_free(listeners[i]);
}

int http_server_apply_settings(struct http_server *server, const struct settings *settings,
                               struct err *err)
{
    const uint16_t port = (uint16_t)settings->metrics.port;
    struct http_endpoint *listeners[LISTENER_COUNT] = {NULL};
    struct address addresses[LISTENER_COUNT];
    const size_t count = get_listen_addresses(settings, addresses);

    for (size_t i = 0; i < count; i++) {
        listeners[i] = find_listener(server->listeners, &addresses[i], port);
        const int r =
            listeners[i] ? 0 : listener_new(server, &addresses[i], port, &listeners[i], err);
        if (r < 0) {
            free_other_listeners(listeners, server->listeners);
            return r;
        }
    }
    free_other_listeners(server->listeners, listeners);
    memcpy(server->listeners, listeners, sizeof(listeners));
    return 0;
}

int http_server_open(struct loop *loop, const struct world *world, const struct settings *settings,
                     struct http_server **ret_server, struct err *err)
{
    struct http_server *server = calloc(1, sizeof(*server));
    int result;

    if (!server)
        return err_set(err, ENOMEM, "cannot start the HTTP server: out of memory");
    server->loop = loop;
    server->world = world;
    result = http_server_apply_settings(server, settings, err);
    if (result < 0) {
        http_server_close(server);
        return result;
    }
    *ret_server = server;
    return 0;
}

void http_server_close(struct http_server *server)
{
    if (!server)
        return;
    for (size_t i = 0; i < LISTENER_COUNT; i++)
        listener_free(server->listeners[i]);
    free(server);
}

void http_server_set_timeout(struct http_server *server, int64_t request_timeout_ns)
{
    for (size_t i = 0; i < LISTENER_COUNT; i++)
        if (server->listeners[i])
            http_listener_set_timeout(server->listeners[i]->listener, request_timeout_ns);
}
