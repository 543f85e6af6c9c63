/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/report/last_line.h"

#include "base/strbuf.h"
#include "supervisord/settings/name_lookup.h"
#include "supervisord/tools/admin/check/check.h"
#include "supervisord/tools/admin/config/daemon.h"

#define START_TIMEOUT_NS (3 * NS_PER_S) /* The issuer and nginx can start after the registry. */

struct setup_last_line setup_last_line_derive(const struct setup_execution *run)
{
    const struct setup_facts *facts = run->facts;
    const struct registry_config_info *info = &facts->registry;
    struct setup_last_line line = {.should_serve = run->should_serve,
                                   .awaits_nodes =
                                       run->awaits_nodes && facts->step != SETUP_STEP_MOVE};
    struct url url;

    if (!line.should_serve && !line.awaits_nodes)
        return line;
    const bool has_url =
        url_parse(info->has_roles ? info->token_realm : info->external_url, &url) == URL_OK;
    if (info->has_roles)
        line.has_proxy = info->is_behind_proxy && !info->has_node_proxy;
    else
        line.has_proxy = info->kept_proxy_url[0] != '\0' || (has_url && url.port != info->port);
    line.bypasses_dns =
        has_url && !line.has_proxy && name_lookup_run(facts->settings, url.host) != NAME_LOOKUP_VIP;
    if (facts->firewall.missing_count > 0 || facts->firewall.closed_count > 0)
        line.firewall = facts->firewall.name;
    return line;
}

/* Clients have other routes and rights than this node, whose own requests pass its firewall. */
static void mark_unproven_steps(const struct setup_last_line *line,
                                struct probe_check_result *result)
{
    struct probe_check_step_result *name = &result->steps[PROBE_CHECK_NAME];
    struct probe_check_step_result *connection = &result->steps[PROBE_CHECK_CONNECTION];

    for (enum probe_check_step step = 0; step < PROBE_CHECK_STEP_COUNT; step++)
        if (result->steps[step].cause == PROBE_CHECK_CAUSE_DENIED ||
            (line->has_proxy && result->steps[step].cause == PROBE_CHECK_CAUSE_UNREACHABLE))
            result->steps[step].state = PROBE_CHECK_NOT_VERIFIED;
    if (connection->state != PROBE_CHECK_WORKS)
        return;
    if (line->bypasses_dns)
        strbuf_format_message(name->text, sizeof(name->text),
                              "does not lead to the VIP on this node");
    if (line->firewall) {
        connection->state = PROBE_CHECK_NOT_VERIFIED;
        strbuf_format_message(connection->text, sizeof(connection->text),
                              "%s may block the clients", line->firewall);
    }
}

static int run_check(const struct setup_last_line *line, struct probe_check_result *ret_result,
                     struct err *err)
{
    const struct monotime deadline = monotime_add(monotime_now(), START_TIMEOUT_NS);
    const struct admin_check_request request = {.connects_to_vip = line->bypasses_dns};

    for (;;) {
        const int r = admin_check_run(&request, ret_result, err);

        if (r < 0)
            return r;
        mark_unproven_steps(line, ret_result);
        const struct probe_check_step_result *step =
            &ret_result->steps[probe_check_result_find_pull_step(ret_result)];
        if (step->state != PROBE_CHECK_FAILS ||
            monotime_is_deadline_reached(deadline, monotime_now()))
            return 0;
        admin_daemon_pause();
    }
}

static void print_result(const struct probe_check_result *result)
{
    admin_check_advise_on_missing_image(result, stderr);
    fprintf(stderr, "\n%s.\n", probe_check_result_summarize(result).text);
}

void setup_last_line_print(const struct setup_last_line *line)
{
    struct probe_check_result result;
    struct err err;

    if (!line->should_serve && !line->awaits_nodes)
        return;
    if (!line->should_serve)
        fputs("\nPulls and pushes are not verified until all nodes have joined.\n", stderr);
    else if (run_check(line, &result, &err) < 0)
        fprintf(stderr, "\nPulls and pushes are not verified: %s.\n", err.text);
    else
        print_result(&result);
}
