/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/http/page.h"

#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/console/format/display.h"
#include "supervisord/console/format/html.h"
#include "supervisord/console/health/health.h"
#include "supervisord/console/metrics.h"
#include "supervisord/console/show.h"
#include "supervisord/world/world.h"

/*
 * The HTML status page, with the same content as the `show` commands.
 *
 * A single document without scripts, images or other resources, which reloads itself every few
 * seconds. All text is escaped.
 */

#define PAGE_REFRESH_INTERVAL_S 5

/*
 * CSS for narrow screens. It shows each table row as a grid of cells, each below its column title,
 * so that nothing is cut off. '$' is a placeholder for the table's selector.
 */
static const char grid_layout_css[] =
    "$,$ tbody{display:block}\n"
    "$ tr{display:grid;grid-template-columns:repeat(auto-fill,minmax(7.2rem,1fr));gap:.3rem .9rem;"
    "padding:.5rem 0;border-top:1px solid var(--line)}\n"
    "$ tr:first-child{display:none}\n"
    "$ td{display:block;padding:0;border:0;text-align:left;min-width:0;overflow-wrap:anywhere}\n"
    "$ td::before{content:attr(data-title);display:block;font-size:.68rem;font-weight:600;"
    "color:var(--dim)}\n"
    "$ td.long{grid-column:span 2}\n"
    "$ td.long:last-child{grid-column:1/-1}\n"
    "$ td.none:last-child{display:none}\n";

static const char page_css[] =
    ":root{color-scheme:light dark;--ink:#1d2733;--dim:#66727f;--paper:#f5f7f9;--card:#fff;"
    "--line:#dfe5ea;--good:#1a7f4b;--fair:#a86500;--bad:#c02b2b;--calm:#4a6785}\n"
    "@media(prefers-color-scheme:dark){:root{--ink:#e4e9ee;--dim:#8d99a6;--paper:#12171d;"
    "--card:#1a2129;--line:#2b3540;--good:#4cc38a;--fair:#e2a336;--bad:#ff7b72;--calm:#8fb2d6}}\n"
    "*{box-sizing:border-box}\n"
    "body{margin:0;padding:2rem 1rem 3rem;background:var(--paper);color:var(--ink);"
    "font:15px/1.5 system-ui,sans-serif}\n"
    "main{max-width:110rem;margin:auto}\n"
    "header{display:flex;flex-wrap:wrap;align-items:center;gap:.6rem 1rem;margin-bottom:1.2rem}\n"
    "h1{font-size:1.5rem;margin:0}\n"
    "h2{font-size:.8rem;letter-spacing:.08em;text-transform:uppercase;color:var(--dim);"
    "margin:0 0 .5rem}\n"
    ".badge{padding:.15rem .7rem;border:1px solid currentColor;border-radius:1rem;"
    "font-weight:600;font-size:.85rem}\n"
    "section{background:var(--card);border:1px solid var(--line);border-radius:.6rem;"
    "padding:1rem 1.2rem;margin-bottom:1rem}\n"
    "table{border-collapse:collapse;width:100%;font-variant-numeric:tabular-nums}\n"
    "th{font-size:.72rem;letter-spacing:.04em;color:var(--dim);font-weight:600}\n"
    "th,td{text-align:left;padding:.3rem .9rem .3rem 0;vertical-align:top}\n"
    "td.long{overflow-wrap:anywhere}\n"
    "a{color:inherit}\n"
    "td{border-top:1px solid var(--line)}\n"
    ".number{text-align:right}\n"
    ".good{color:var(--good)}.fair{color:var(--fair)}.bad{color:var(--bad)}"
    ".calm{color:var(--calm)}\n"
    "td.good,td.fair,td.bad,td.calm{font-weight:600}\n"
    "p{margin:0}\n"
    "footer,.dim{color:var(--dim);font-size:.85rem}\n";

static const char *get_health_status_text(const struct world *world, struct monotime now)
{
    return health_status_name((enum health_level)health_write_issues(world, now, NULL));
}

static const char *get_local_node_name(const struct world *world)
{
    const struct settings *settings = world->settings;

    return settings->self_index == SETTINGS_NO_NODE ? "this node"
                                                    : settings->nodes[settings->self_index].name;
}

static void write_state_badge(const char *state, FILE *out)
{
    fprintf(out, "<span class=\"badge %s\">", html_get_css_class_for_state(state));
    html_write_escaped(state, out);
    fputs("</span>\n", out);
}

static void write_grid_layout_css(const char *media_query, const char *table_selector, FILE *out)
{
    fprintf(out, "@media(%s){\n", media_query);
    for (const char *cursor = grid_layout_css; *cursor != '\0'; cursor++)
        if (*cursor == '$')
            fputs(table_selector, out);
        else
            fputc(*cursor, out);
    fputs("}\n", out);
}

static void write_css_style_element(FILE *out)
{
    fprintf(out, "<style>\n%s", page_css);
    write_grid_layout_css("max-width:110rem", ".wide", out);
    write_grid_layout_css("max-width:50rem", "table", out);
    fputs("@media(max-width:50rem){td.none{display:none}}\n", out);
    fputs("</style>\n", out);
}

static void write_status_page_header(const struct world *world, struct monotime now, FILE *out)
{
    fputs("<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n", out);
    fprintf(out, "<meta http-equiv=\"refresh\" content=\"%d\">\n", PAGE_REFRESH_INTERVAL_S);
    fputs("<meta name=\"viewport\" content=\"width=device-width,initial-scale=1\">\n<title>", out);
    html_write_escaped(get_local_node_name(world), out);
    fprintf(out, " %s, %s</title>\n", world_overall_vrrp_state_name(world),
            get_health_status_text(world, now));
    write_css_style_element(out);
    fputs("</head>\n<body>\n<main>\n<header>\n<h1>", out);
    html_write_escaped(get_local_node_name(world), out);
    fputs("</h1>\n", out);
    write_state_badge(world_overall_vrrp_state_name(world), out);
    write_state_badge(get_health_status_text(world, now), out);
    fputs("<span class=\"dim\">", out);
    html_write_escaped(world->settings->cluster.name, out);
    fputs("</span>\n</header>\n", out);
}

static void write_status_page_footer(const struct world *world, struct monotime now,
                                     int64_t wall_ns, FILE *out)
{
    char time[DISPLAY_TIME_TEXT_BYTES], uptime[DISPLAY_DURATION_TEXT_BYTES];

    fprintf(
        out,
        "<footer>As reghad %s on this node saw it at %s; it has run for %s. Other nodes "
        "are shown as they last reported. The page reloads every %d seconds; if this time stands "
        "still, reghad has stopped or cannot be reached. "
        "Programs read <a href=\"/metrics\">/metrics</a> and "
        "<a href=\"/api/v1/status\">/api/v1/status</a>.</footer>\n"
        "</main>\n</body>\n</html>\n",
        REGHA_VERSION, display_format_local_time(wall_ns, time),
        display_format_duration(monotime_since(world->started_at, now), uptime),
        PAGE_REFRESH_INTERVAL_S);
}

/*
 * Writes the HTML status page. `wall_ns` is the CLOCK_REALTIME time shown in the footer. Returns 0
 * or -ENOMEM.
 */
static int write_status_page(const struct world *world, struct monotime now, int64_t wall_ns,
                             FILE *out)
{
    static const enum show_topic sections[] = {
        SHOW_TOPIC_HEALTH,   SHOW_TOPIC_ROUTERS,    SHOW_TOPIC_VIPS,
        SHOW_TOPIC_LB_PORTS, SHOW_TOPIC_REGISTRIES, SHOW_TOPIC_PROBES,
        SHOW_TOPIC_NODES,    SHOW_TOPIC_PROCESSES,  SHOW_TOPIC_STATE_CHANGES,
    };
    const struct show_request request = {.world = world, .now = now};
    int result = 0;

    write_status_page_header(world, now, out);
    for (size_t i = 0; result == 0 && i < ARRAY_SIZE(sections); i++)
        if (sections[i] != SHOW_TOPIC_LB_PORTS || world->lb_port_count > 0)
            result = show_write_html(&request, sections[i], out);
    if (result < 0)
        return result;
    write_status_page_footer(world, now, wall_ns, out);
    return 0;
}

/* Routing of HTTP requests. */

#define RESPONSE_BUFFER_BYTES    16384
#define CONTENT_TYPE_TEXT        "text/plain; charset=utf-8"
#define CONTENT_TYPE_HTML        "text/html; charset=utf-8"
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

static unsigned handle_status_page(struct reply *reply)
{
    reply->content_type = CONTENT_TYPE_HTML;
    return write_status_page(reply->world, reply->now, reply->wall_ns, reply->out) < 0 ? 500 : 200;
}

static unsigned handle_status_json_endpoint(struct reply *reply)
{
    reply->content_type = CONTENT_TYPE_JSON;
    return show_write_status_json(reply->world, reply->now, reply->out) < 0 ? 500 : 200;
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
        fputs("there is no such virtual router\n", reply->out);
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
    return health_write_issues(reply->world, reply->now, reply->out) < 2 ? 200 : 503;
}

struct route {
    const char *path;
    unsigned (*handler)(struct reply *reply);
    /* Also accepts OPTIONS, which load balancers use for health checks. */
    bool allows_options_method;
};

static const struct route routes[] = {
    {"/", handle_status_page, false},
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
        return write_error_response(reply, 405, "only GET and HEAD are answered here");
    }
    if (!route)
        return write_error_response(
            reply, 404,
            "there is no such page; there are /, /metrics, /api/v1/status, /active, /backup, /ready, "
            "/live and /health");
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
