/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/http/status_page.h"

#include <inttypes.h>

#include "base/macro.h"
#include "base/net/url.h"
#include "base/os/version.h"
#include "supervisord/console/format/display.h"
#include "supervisord/console/format/html.h"
#include "supervisord/console/health/access.h"
#include "supervisord/console/health/health.h"
#include "supervisord/console/health/privacy.h"
#include "supervisord/world/access.h"
#include "supervisord/world/readiness.h"
#include "supervisord/world/service.h"

#define REFRESH_INTERVAL_S 5

/*
 * CSS for tables that do not fit the screen. It shows each row as a grid of cells, each below its
 * column title, so that nothing is cut off. '$' is a placeholder for the table's selector.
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
    ":root{color-scheme:light dark;--ink:#1d2733;--dim:#5c6875;--paper:#f5f7f9;--card:#fff;"
    "--line:#dfe5ea;--good:#1a7f4b;--fair:#965a00;--bad:#c02b2b;--calm:#4a6785;--alarm:#fdeaea}\n"
    "@media(prefers-color-scheme:dark){:root{--ink:#e4e9ee;--dim:#8d99a6;--paper:#12171d;"
    "--card:#1a2129;--line:#2b3540;--good:#4cc38a;--fair:#e2a336;--bad:#ff7b72;--calm:#8fb2d6;"
    "--alarm:#3a1d1f}}\n"
    "*{box-sizing:border-box}\n"
    "body{margin:0;padding:1rem;background:var(--paper);color:var(--ink);"
    "font:15px/1.4 system-ui,sans-serif}\n"
    "main{max-width:76rem;margin:auto}\n"
    "header{margin-bottom:.8rem}\n"
    "h1{font-size:1.5rem;line-height:1.25;margin:0}\n"
    "h1,header p,li,dd,#service{overflow-wrap:anywhere}\n"
    "#service{background:none;border:0;padding:0;margin-bottom:.2rem}\n"
    "#service p{display:flex;flex-wrap:wrap;gap:0 1rem;font-weight:600}\n"
    "#service b{user-select:all}\n"
    "section,.more{background:var(--card);border:1px solid var(--line);border-radius:.6rem;"
    "padding:.5rem 1rem;margin-bottom:.6rem}\n"
    "section:empty{display:none}\n"
    "summary{cursor:pointer;font-weight:600}\n"
    "details+details{border-top:1px solid var(--line)}\n"
    "details>div{padding-bottom:.6rem}\n"
    "ul{list-style:none;margin:0;padding:0}\n"
    "li{padding:.3rem 0}\n"
    "li .dim{display:block}\n"
    "li.consequence{margin-left:.4rem;padding:.15rem 0 .15rem .9rem;font-size:.85rem;"
    "border-left:2px solid var(--line)}\n"
    "table{border-collapse:collapse;width:100%;font-variant-numeric:tabular-nums}\n"
    "th{font-size:.72rem;letter-spacing:.04em;color:var(--dim);font-weight:600}\n"
    "th,td{text-align:left;padding:.3rem .9rem .3rem 0;vertical-align:top}\n"
    "td.long,#cluster td:first-child,#cluster td:last-child{overflow-wrap:anywhere}\n"
    "a{color:inherit}\n"
    "td{border-top:1px solid var(--line)}\n"
    ".number{text-align:right}\n"
    ".good{color:var(--good)}.fair{color:var(--fair)}.bad{color:var(--bad)}"
    ".calm{color:var(--calm)}\n"
    "td.good,td.fair,td.bad,td.calm{font-weight:600}\n"
    "p{margin:0}\n"
    "dl{display:grid;grid-template-columns:repeat(3,1fr);gap:0 .6rem;margin:0}\n"
    "#clients dl{display:flex;flex-wrap:wrap;gap:0 1.2rem}\n"
    "#clients dl div{display:flex;gap:.4rem;align-items:baseline}\n"
    "dt{font-size:.72rem;color:var(--dim);font-weight:600}dd{margin:0}\n"
    "h2{font-size:.85rem;margin:.2rem 0 0;overflow-wrap:anywhere}\n"
    "footer,.dim{color:var(--dim);font-size:.85rem}\n"
    /* A failure is marked by a symbol and a bar as well, because not everybody sees colours. */
    "h1.good::before{content:'\\2713  '}h1.fair::before{content:'\\25b2  '}\n"
    "h1.bad::before,#cluster td.bad::before{content:'\\2715\\a0'}\n"
    "#cluster tr>:first-child{padding-left:.6rem}\n"
    "#cluster tr:has(.bad){background:var(--alarm);box-shadow:inset 4px 0 var(--bad);"
    "font-weight:700}\n"
    "#stale{padding:.5rem 1rem;margin-bottom:.8rem;border:2px solid;border-radius:.6rem}\n"
    "#stale:not([hidden])~*{opacity:.5}\n";

/* On a phone the cluster table keeps one row per node, without the traffic and version columns. */
static const char phone_css[] =
    "@media(max-width:50rem){details td.none{display:none}}\n"
    "@media(max-width:40rem){body{padding:.5rem}#service{font-size:.85rem}h1{font-size:1.25rem}"
    "section,.more{padding:.3rem .5rem;margin-bottom:.4rem}#cluster{font-size:.8rem;overflow-x:auto}"
    "dd{font-size:.8rem}"
    "#cluster td{font-weight:inherit}#cluster td:first-child{min-width:2.5rem}"
    "#cluster th{font-size:.62rem;letter-spacing:0}#cluster tr>*{padding-right:.3rem;padding-block:.2rem}"
    "#cluster tr>:nth-child(n+6){display:none}}\n";

/* Replaces the content of each element of class "live" with that of a newly fetched page. */
static const char refresh_script[] =
    "async function refresh() {\n"
    "  const stale = document.getElementById('stale');\n"
    "  try {\n"
    "    const response = await fetch(location.href, {signal: AbortSignal.timeout(interval)});\n"
    "    if (!response.ok) throw new Error(response.statusText);\n"
    "    const page = new DOMParser().parseFromString(await response.text(), 'text/html');\n"
    "    document.title = page.title;\n"
    "    for (const part of page.querySelectorAll('.live')) {\n"
    "      const shown = document.getElementById(part.id);\n"
    "      if (shown && shown.innerHTML !== part.innerHTML)\n"
    "        shown.replaceChildren(...part.childNodes);\n"
    "    }\n"
    "    stale.hidden = true;\n"
    "  } catch {\n"
    "    stale.hidden = false;\n"
    "    document.title = 'reghad is unreachable';\n"
    "  }\n"
    "  setTimeout(refresh, interval);\n"
    "}\n"
    "setTimeout(refresh, interval);\n";

void status_page_write_script(FILE *out)
{
    fprintf(out, "const interval = %d;\n%s", REFRESH_INTERVAL_S * 1000, refresh_script);
}

static const char *get_local_node_name(const struct world *world)
{
    const struct settings *settings = world->settings;

    return settings->self_index == SETTINGS_NO_NODE ? "this node"
                                                    : settings->nodes[settings->self_index].name;
}

static void write_grid_layout_css(const char *selector, FILE *out)
{
    for (const char *cursor = grid_layout_css; *cursor != '\0'; cursor++)
        if (*cursor == '$')
            fputs(selector, out);
        else
            fputc(*cursor, out);
}

static void write_head(const struct world *world, enum health_level level, FILE *out)
{
    fprintf(out,
            "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n"
            "<noscript><meta http-equiv=\"refresh\" content=\"%d\"></noscript>\n"
            "<script defer src=\"." STATUS_PAGE_SCRIPT_PATH "\"></script>\n"
            "<meta name=\"viewport\" content=\"width=device-width,initial-scale=1\">\n<title>",
            REFRESH_INTERVAL_S);
    html_write_escaped(get_local_node_name(world), out);
    fprintf(out, " %s, %s</title>\n<style>\n%s", world_overall_vrrp_state_name(world),
            health_status_name(level), page_css);
    write_grid_layout_css("details .wide", out);
    fputs("@media(max-width:50rem){\n", out);
    write_grid_layout_css("details table", out);
    fprintf(out, "}\n%s</style>\n</head>\n", phone_css);
}

static void write_service_state(const char *subject, enum world_service_state state,
                                enum world_service_clients clients, FILE *out)
{
    static const char *const css_classes[] = {
        [WORLD_SERVICE_UNKNOWN] = "calm",    [WORLD_SERVICE_WORKS] = "good",
        [WORLD_SERVICE_UNRELIABLE] = "fair", [WORLD_SERVICE_REFUSED] = "fair",
        [WORLD_SERVICE_FAILS] = "bad",
    };
    const bool is_contradicted =
        clients != WORLD_SERVICE_CLIENTS_SERVED && state != WORLD_SERVICE_FAILS;

    fprintf(out, " <span class=\"%s\">%s %s</span>", is_contradicted ? "fair" : css_classes[state],
            subject, world_service_describe(state, clients));
}

static void write_services(const struct world *world, struct monotime now, FILE *out)
{
    fputs("<section id=\"service\" class=\"live\" aria-label=\"Service\">", out);
    for (size_t i = 0; i < world->registry_count; i++) {
        const struct settings_registry *settings = &world->registries[i]->settings;
        const struct world_service service =
            world_service_evaluate(world, world->registries[i], now);
        const char *address = url_split(settings->client_url).authority.start;

        fputs("<p><b>", out);
        html_write_escaped(address[0] != '\0' ? address : settings->params.name, out);
        fputs("</b>", out);
        write_service_state("Pulls", service.pulls, service.pull_clients, out);
        if (settings->cache.is_auxiliary)
            fputs(" <span class=\"calm\">Cache</span>", out);
        else
            write_service_state("Pushes", service.pushes, service.push_clients, out);
        fputs("</p>\n", out);
    }
    fputs("</section>\n", out);
}

static void write_verdict(const struct world *world, enum health_level level, FILE *out)
{
    static const char *const verdicts[] = {"The cluster is healthy", "The cluster is degraded",
                                           "This node is not serving"};
    size_t reachable_count = 0;

    for (size_t i = 0; i < world->node_count; i++)
        reachable_count += world->nodes[i]->is_local || world->nodes[i]->is_reachable;
    fprintf(
        out,
        "<header id=\"verdict\" class=\"live\">\n<h1 class=\"%s\">%s</h1>\n<p class=\"dim\">Cluster ",
        html_get_css_class_for_state(health_status_name(level)), verdicts[level]);
    html_write_escaped(world->settings->cluster.name, out);
    fputs(" as seen from ", out);
    html_write_escaped(get_local_node_name(world), out);
    fprintf(out, ": %zu of %zu nodes reachable</p>\n</header>\n", reachable_count,
            world->node_count);
}

/* Writes the distance of `time_ns` from `wall_ns`, or `fallback` if `time_ns` is 0. */
static void write_date(const char *title, int64_t time_ns, const char *fallback, int64_t wall_ns,
                       FILE *out)
{
    char time[DISPLAY_TIME_TEXT_BYTES], distance[DISPLAY_DURATION_TEXT_BYTES];

    fprintf(out, "<div><dt>%s</dt>", title);
    if (time_ns == 0)
        fprintf(out, "<dd>%s", fallback);
    else if (time_ns > wall_ns)
        fprintf(out, "<dd title=\"%s\">in %s", display_format_utc_time(time_ns, time),
                display_format_duration(time_ns - wall_ns, distance));
    else
        fprintf(out, "<dd title=\"%s\">%s ago", display_format_utc_time(time_ns, time),
                display_format_duration(wall_ns - time_ns, distance));
    fputs("</dd></div>\n", out);
}

static void write_cache(const struct world_registry *registry, FILE *out)
{
    char size[WORLD_GC_CACHE_SIZE_BYTES];

    fputs("<div><dt>Upstream</dt><dd>", out);
    html_write_escaped(registry->settings.cache.upstream.origin, out);
    fprintf(out, "</dd></div>\n<div><dt>Size</dt><dd>%s</dd></div>\n",
            world_gc_format_cache_size(&registry->cache, registry->settings.cache.size_mib, size));
}

static void write_upkeep(const struct world *world, const struct world_registry *registry,
                         int64_t wall_ns, FILE *out)
{
    const struct settings_registry *settings = &registry->settings;
    const int64_t expiry_s = world_readiness_get_certificate_expiry(world, registry);
    /* A certificate without an end has the year 9999, which nanoseconds cannot express. */
    const int64_t expiry_ns = MIN(MAX(expiry_s, 0), INT64_MAX / NS_PER_S) * NS_PER_S;

    if (world->registry_count > 1) {
        fputs("<h2>", out);
        html_write_escaped(settings->params.name, out);
        fputs("</h2>\n", out);
    }
    fputs("<dl>\n", out);
    if (settings->is_pull_through_cache) {
        write_cache(registry, out);
    } else {
        write_date("Last gc", registry->gc.cluster_success_wall_ns,
                   settings->gc.interval_ns > 0 ? "none since startup" : "not scheduled", wall_ns,
                   out);
        write_date("Last backup", registry->backup.success_wall_ns,
                   settings->backup.location[0] != '\0' ? "none known" : "not set up", wall_ns,
                   out);
    }
    if (expiry_ns != 0 && expiry_ns <= wall_ns)
        fputs("<div><dt>Certificate expiry</dt><dd class=\"bad\">expired</dd></div>\n", out);
    else
        write_date("Certificate expiry", expiry_ns,
                   settings->params.certificate_path[0] != '\0' ? "unknown" : "no certificate",
                   wall_ns, out);
    fputs("</dl>\n", out);
}

/* A list of either the problems or the notes. */
struct issue_list {
    FILE *out;
    bool lists_notes, hides_names;
    size_t count;
};

static void write_issue(void *owner, const struct health_issue *issue)
{
    struct issue_list *list = owner;
    const struct health_issue shown =
        list->hides_names ? health_privacy_remove_names(issue) : *issue;
    const char *level = health_level_name(issue->level);

    if ((issue->level == HEALTH_NOTICE) != list->lists_notes)
        return;
    fprintf(list->out, "%s<li%s><b class=\"%s\">%s:</b> ", list->count++ == 0 ? "<ul>\n" : "",
            issue->is_consequence ? " class=\"consequence\"" : "",
            html_get_css_class_for_state(level), level);
    html_write_escaped(shown.message, list->out);
    fputs(" [", list->out);
    html_write_escaped(issue->code_name, list->out);
    if (issue->is_consequence) {
        fputs("]</li>\n", list->out);
        return;
    }
    fputs("]<span class=\"dim\">Look at: ", list->out);
    html_write_escaped(shown.hint, list->out);
    fputs("</span></li>\n", list->out);
}

static size_t write_issues(const struct show_request *request, bool lists_notes, FILE *out)
{
    struct issue_list list = {out, lists_notes, request->hides_names, 0};

    health_for_each_line(request->world, request->now, write_issue, &list);
    fputs(list.count > 0 ? "</ul>\n" : "", out);
    return list.count;
}

static void write_count(const char *title, uint32_t count, const char *css_class, FILE *out)
{
    fprintf(out, "<div><dt>%s</dt><dd class=\"%s\">%" PRIu32 "</dd></div>\n", title,
            count > 0 ? css_class : "", count);
}

/* The notes are repeated here, because their own list is folded. */
static void write_clients(const struct show_request *request, const struct world_registry *registry,
                          FILE *out)
{
    const struct world *world = request->world;
    const struct monotime now = request->now;
    const struct peer_status_access access = world_access_summarize_cluster(world, registry, now);
    struct issue_list notes = {
        .out = out, .lists_notes = true, .hides_names = request->hides_names};
    struct health_report report = {.world = world,
                                   .now = now,
                                   .level = HEALTH_NOTICE,
                                   .on_issue = write_issue,
                                   .owner = &notes};

    if (access.has_counts) {
        fputs("<h2>Clients", out);
        if (world->registry_count > 1) {
            fputs(" of ", out);
            html_write_escaped(registry->settings.params.name, out);
        }
        fprintf(out, " in the last %d minutes</h2>\n<dl>\n", ACCESS_LEDGER_RECENT_MINUTES);
        write_count("Pulls", access.recent.pull_count, "", out);
        write_count("Pushes", access.recent.push_count, "", out);
        write_count("Failures", access.recent.failure_count, "bad", out);
        write_count("Refusals", access.recent.refusal_count, "fair", out);
        fputs("</dl>\n", out);
    }
    health_access_report_cluster(&report, registry);
    fputs(notes.count > 0 ? "</ul>\n" : "", out);
}

static void count_note(void *owner, const struct health_issue *issue)
{
    *(size_t *)owner += issue->level == HEALTH_NOTICE;
}

static void write_notes(const struct show_request *request, FILE *out)
{
    size_t count = 0;

    health_for_each_issue(request->world, request->now, count_note, &count);
    fprintf(out,
            "<details><summary id=\"note-count\" class=\"live\">Notes (%zu)</summary>\n"
            "<div id=\"notes\" class=\"live\">",
            count);
    if (write_issues(request, true, out) == 0)
        fputs("<p class=\"calm\">no notes</p>", out);
    fputs("</div></details>\n", out);
}

static int write_details(const struct show_request *request, FILE *out)
{
    static const enum show_topic topics[] = {
        SHOW_TOPIC_ROUTERS, SHOW_TOPIC_VIPS,  SHOW_TOPIC_LB_PORTS,  SHOW_TOPIC_REGISTRIES,
        SHOW_TOPIC_PROBES,  SHOW_TOPIC_NODES, SHOW_TOPIC_PROCESSES, SHOW_TOPIC_STATE_CHANGES,
    };

    fputs("<div class=\"more\">\n", out);
    write_notes(request, out);
    for (size_t i = 0; i < ARRAY_SIZE(topics); i++) {
        if (topics[i] == SHOW_TOPIC_LB_PORTS && request->world->lb_port_count == 0)
            continue;
        fprintf(out, "<details><summary>%s</summary>\n<div id=\"table-%zu\" class=\"live\">",
                show_topic_title(topics[i]), i);
        const int r = show_write_html(request, topics[i], out);
        if (r < 0)
            return r;
        fputs("</div></details>\n", out);
    }
    fputs("</div>\n", out);
    return 0;
}

static void write_footer(const struct show_request *request, int64_t wall_ns, FILE *out)
{
    char time[DISPLAY_TIME_TEXT_BYTES], uptime[DISPLAY_DURATION_TEXT_BYTES];

    fprintf(
        out,
        "<footer id=\"footer\" class=\"live\">Updated %s by reghad %s, up for %s. "
        "Machine-readable: <a href=\"/metrics\">/metrics</a>, "
        "<a href=\"/api/v1/status\">/api/v1/status</a>.</footer>\n",
        display_format_local_time(wall_ns, time), version_get(),
        display_format_duration(monotime_since(request->world->started_at, request->now), uptime));
}

int status_page_write(const struct show_request *request, int64_t wall_ns, FILE *out)
{
    const struct world *world = request->world;
    const struct monotime now = request->now;
    const enum health_level level = (enum health_level)health_write_issues(world, now, NULL);

    write_head(world, level, out);
    fputs("<body>\n<main>\n<p id=\"stale\" class=\"bad\" role=\"alert\" hidden>"
          "reghad is unreachable. This page is out of date.</p>\n",
          out);
    write_services(world, now, out);
    write_verdict(world, level, out);
    fputs("<section id=\"cluster\" class=\"live\" aria-label=\"Nodes\">\n", out);
    int r = show_write_html(request, SHOW_TOPIC_CLUSTER, out);
    if (r < 0)
        return r;
    fputs("</section>\n<section id=\"problems\" class=\"live\" aria-label=\"Problems\">", out);
    (void)write_issues(request, false, out);
    fputs("</section>\n<section id=\"clients\" class=\"live\" aria-label=\"Clients\">", out);
    for (size_t i = 0; i < world->registry_count; i++)
        write_clients(request, world->registries[i], out);
    fputs("</section>\n<section id=\"upkeep\" class=\"live\" aria-label=\"Upkeep\">", out);
    for (size_t i = 0; i < world->registry_count; i++)
        write_upkeep(world, world->registries[i], wall_ns, out);
    fputs("</section>\n", out);
    r = write_details(request, out);
    if (r < 0)
        return r;
    write_footer(request, wall_ns, out);
    fputs("</main>\n</body>\n</html>\n", out);
    return 0;
}
