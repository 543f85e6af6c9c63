/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/http/page.h"

#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/console/health/health.h"
#include "supervisord/console/http/status_page.h"
#include "supervisord/console/metrics.h"
#include "supervisord/console/show.h"
#include "supervisord/world/world.h"

#define RESPONSE_BUFFER_BYTES    16384
#define CONTENT_TYPE_TEXT        "text/plain; charset=utf-8"
#define CONTENT_TYPE_HTML        "text/html; charset=utf-8"
#define CONTENT_TYPE_SCRIPT      "text/javascript; charset=utf-8"
#define CONTENT_TYPE_JSON        "application/json"
#define CONTENT_TYPE_METRICS     "text/plain; version=0.0.4; charset=utf-8"
#define CONTENT_TYPE_OPENMETRICS "application/openmetrics-text; version=1.0.0; charset=utf-8"

struct reply {
    const struct world *world;
    const struct http_page_request *request;
    struct monotime now;
    int64_t wall_ns;
    FILE *out;
    const char *content_type;
};

static unsigned handle_metrics_endpoint(struct reply *reply)
{
    const char *accept_header = reply->request->accept_header;
    const bool use_openmetrics =
        accept_header && strstr(accept_header, "application/openmetrics-text");
    struct metrics_input input = {.world = reply->world, .now = reply->now};

    metrics_read_fd_usage(&input);
    reply->content_type = use_openmetrics ? CONTENT_TYPE_OPENMETRICS : CONTENT_TYPE_METRICS;
    return metrics_write(&input, use_openmetrics, reply->out) < 0 ? 500 : 200;
}

static struct show_request make_show_request(const struct reply *reply)
{
    return (struct show_request){.world = reply->world,
                                 .now = reply->now,
                                 .hides_names = !reply->world->settings->metrics.shows_names};
}

static unsigned handle_status_page(struct reply *reply)
{
    const struct show_request request = make_show_request(reply);

    reply->content_type = CONTENT_TYPE_HTML;
    return status_page_write(&request, reply->wall_ns, reply->out) < 0 ? 500 : 200;
}

static unsigned handle_status_page_script(struct reply *reply)
{
    reply->content_type = CONTENT_TYPE_SCRIPT;
    status_page_write_script(reply->out);
    return 200;
}

static unsigned handle_status_json_endpoint(struct reply *reply)
{
    const struct show_request request = make_show_request(reply);

    reply->content_type = CONTENT_TYPE_JSON;
    return show_write_status_json(&request, reply->out) < 0 ? 500 : 200;
}

static unsigned write_health_check_response(struct reply *reply, bool is_ok, const char *state)
{
    fprintf(reply->out, "%s%s\n", is_ok ? "" : "not ", state);
    return is_ok ? 200 : 503;
}

/*
 * Implements /active and /backup. Responds 200 if the virtual router named in the query is in
 * `desired_state`; without a name, one such router suffices. /backup also requires that no matching
 * router is Active.
 */
static unsigned respond_with_vrrp_state_check(struct reply *reply, enum vrrp_state desired_state)
{
    const char *name = reply->request->router_name;
    size_t match_count = 0, desired_state_count = 0, active_count = 0;

    for (size_t i = 0; i < reply->world->router_count; i++) {
        const struct world_router *router = reply->world->routers[i];

        if (name && strcmp(name, router->settings.params.name) != 0)
            continue;
        match_count++;
        desired_state_count += router->has_vrrp_status && router->status.state == desired_state;
        active_count += router->has_vrrp_status && router->status.state == VRRP_ACTIVE;
    }
    if (name && match_count == 0) {
        fputs("unknown virtual router\n", reply->out);
        return 404;
    }
    return write_health_check_response(
        reply, desired_state_count > 0 && (desired_state == VRRP_ACTIVE || active_count == 0),
        vrrp_message_state_name(desired_state));
}

static unsigned handle_vrrp_active_endpoint(struct reply *reply)
{
    return respond_with_vrrp_state_check(reply, VRRP_ACTIVE);
}

static unsigned handle_vrrp_backup_endpoint(struct reply *reply)
{
    return respond_with_vrrp_state_check(reply, VRRP_BACKUP);
}

/*
 * Returns true if reghad is connected to all other regha processes and has the status of every
 * virtual router.
 */
static bool is_daemon_ready(const struct world *world)
{
    bool all_ready = !world->is_stopping && !world->is_waiting_for_node_address;

    for (int kind = 0; kind < WORLD_PROCESS_COUNT; kind++)
        all_ready = all_ready && world->processes[kind].is_connected;
    for (size_t i = 0; i < world->router_count; i++)
        all_ready = all_ready && world->routers[i]->has_vrrp_status;
    return all_ready;
}

static unsigned handle_readiness_endpoint(struct reply *reply)
{
    return write_health_check_response(reply, is_daemon_ready(reply->world), "ready");
}

static unsigned handle_liveness_endpoint(struct reply *reply)
{
    return write_health_check_response(reply, true, "live");
}

static unsigned handle_health_endpoint(struct reply *reply)
{
    health_write_public_issues(reply->world, reply->now, reply->out);
    return health_evaluate_own(reply->world, reply->now) == HEALTH_DOWN ? 503 : 200;
}

struct route {
    const char *path;
    unsigned (*handler)(struct reply *reply);
    /* Also accepts OPTIONS, which load balancers use for health checks. */
    bool allows_options_method;
};

static const struct route routes[] = {
    {"/", handle_status_page, false},
    {STATUS_PAGE_SCRIPT_PATH, handle_status_page_script, false},
    {"/metrics", handle_metrics_endpoint, false},
    {"/api/v1/status", handle_status_json_endpoint, false},
    {"/active", handle_vrrp_active_endpoint, true},
    {"/backup", handle_vrrp_backup_endpoint, true},
    {"/ready", handle_readiness_endpoint, true},
    {"/live", handle_liveness_endpoint, true},
    {"/health", handle_health_endpoint, true},
};

static const struct route *find_route(const char *path)
{
    for (size_t i = 0; i < ARRAY_SIZE(routes); i++) {
        if (strcmp(routes[i].path, path) == 0)
            return &routes[i];
    }
    return NULL;
}

static bool has_method(const struct http_page_request *request, const char *method)
{
    return strcmp(request->method, method) == 0;
}

static unsigned write_error_response(struct reply *reply, unsigned status, const char *message)
{
    fprintf(reply->out, "%s\n", message);
    return status;
}

static unsigned dispatch_request_to_route(struct reply *reply, const char **ret_allowed_methods)
{
    const struct http_page_request *request = reply->request;
    const struct route *route = find_route(request->path);
    const bool is_options_request =
        route && route->allows_options_method && has_method(request, "OPTIONS");

    if (request->has_body)
        return write_error_response(reply, 413, "a request must not have a body");
    if (!has_method(request, "GET") && !has_method(request, "HEAD") && !is_options_request) {
        *ret_allowed_methods =
            route && route->allows_options_method ? "GET, HEAD, OPTIONS" : "GET, HEAD";
        return write_error_response(reply, 405, "method not allowed; use GET or HEAD");
    }
    if (!route)
        return write_error_response(
            reply, 404,
            "page not found; the pages are /, /metrics, /api/v1/status, /active, /backup, "
            "/ready, /live and /health");
    if (is_options_request)
        *ret_allowed_methods = "GET, HEAD, OPTIONS";
    return route->handler(reply);
}

/*
 * A growing output buffer. With a thousand probes the output is megabytes, and open_memstream()
 * would copy and clear all of it on every resize.
 */
struct text {
    char *bytes; /* Has one extra byte for a terminating NUL. */
    size_t used_bytes, capacity;
};

static ssize_t append_text(void *owner, const char *chunk, size_t bytes)
{
    struct text *text = owner;

    if (text->capacity - text->used_bytes < bytes) {
        const size_t capacity = 2 * (text->used_bytes + bytes);
        char *const new_bytes = realloc(text->bytes, capacity + 1);

        if (!new_bytes)
            return 0;
        text->bytes = new_bytes;
        text->capacity = capacity;
    }
    memcpy(text->bytes + text->used_bytes, chunk, bytes);
    text->used_bytes += bytes;
    text->bytes[text->used_bytes] = '\0';
    return (ssize_t)bytes;
}

struct http_page_response http_page_response(const struct world *world,
                                             const struct http_page_request *request,
                                             struct monotime now, int64_t wall_ns)
{
    struct http_page_response response = {.status = 500, .content_type = CONTENT_TYPE_TEXT};
    struct reply reply = {world, request, now, wall_ns, NULL, CONTENT_TYPE_TEXT};
    struct text text = {calloc(1, RESPONSE_BUFFER_BYTES + 1), 0, RESPONSE_BUFFER_BYTES};

    reply.out = fopencookie(&text, "w", (cookie_io_functions_t){.write = append_text});
    if (!reply.out || !text.bytes) {
        if (reply.out)
            fclose(reply.out);
        free(text.bytes);
        return response;
    }
    /* A failure is ignored, because it only makes the output slower. */
    (void)setvbuf(reply.out, NULL, _IOFBF, RESPONSE_BUFFER_BYTES);
    response.status = dispatch_request_to_route(&reply, &response.allowed_methods);
    response.content_type = reply.content_type;
    const bool is_truncated = ferror(reply.out);
    if (fclose(reply.out) != 0 || is_truncated) {
        free(text.bytes);
        return (struct http_page_response){.status = 500, .content_type = CONTENT_TYPE_TEXT};
    }
    response.body = text.bytes;
    response.body_bytes = text.used_bytes;
    return response;
}
