/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/health/clients.h"

#include <stdio.h>
#include <string.h>

#include "base/net/certificate.h"
#include "base/strbuf.h"
#include "supervisord/world/client_ports.h"
#include "supervisord/world/readiness.h"
#include "supervisord/world/vip_health.h"

#define DAY_S (24 * 3600)
/* Updating all clients takes long. The alert ReghaCaExpiring has the second limit too. */
#define CA_NOTICE_S   (365 * DAY_S)
#define CA_DEGRADED_S (90 * DAY_S)

void health_clients_set_vip_object(struct health_report *report,
                                   const struct world_registry *registry)
{
    const struct world_router *router = registry->tracked_router;
    const bool is_active = router && router->status.state == VRRP_ACTIVE;

    if (report->level == HEALTH_DOWN && !is_active)
        health_report_set_peer_object(report, "registry", registry->settings.params.name);
    else
        health_report_set_current_object(report, "registry", registry->settings.params.name);
}

static void check_for_outage(struct health_report *report, const struct world_registry *registry)
{
    char cause[64] = "";

    if (world_vip_health_evaluate(report->world, registry, report->now, NULL) !=
        WORLD_VIP_UNREACHABLE)
        return;
    const uint16_t port =
        world_client_ports_find_blocked_at_vip(report->world, registry, report->now);
    if (port != 0)
        snprintf(cause, sizeof(cause), ": TCP port %u accepts no connections", port);
    health_clients_set_vip_object(report, registry);
    report->is_cluster_wide = true;
    health_report_add_issue(report, HEALTH_DOWN, HEALTH_CODE_VIP_NOT_SERVED,
                            "no client is served at the VIP of registry \"%s\"%s",
                            registry->settings.params.name, cause);
    report->is_cluster_wide = false;
}

/* A port that is blocked on all nodes is probably open only for the VIP, which is enough. */
static bool is_blocked_only_here(const struct health_report *report,
                                 const struct world_client_port *port)
{
    bool is_blocked_here = false, is_open_elsewhere = false;

    for (size_t i = 0; i < report->world->node_count; i++) {
        const struct world_node *node = report->world->nodes[i];
        const enum yield_port_state state =
            world_client_ports_get_results(report->world, port, node, report->now).address;

        is_blocked_here |= node->is_local && state == YIELD_PORT_BLOCKED;
        is_open_elsewhere |= !node->is_local && state == YIELD_PORT_OPEN;
    }
    return is_blocked_here && is_open_elsewhere;
}

static void check_local_ports(struct health_report *report, const struct world_registry *registry)
{
    const struct world_client_ports ports = world_client_ports_list(report->world, registry);
    char numbers[32] = "";
    struct strbuf list = strbuf_from_buffer(numbers, sizeof(numbers));

    for (size_t i = 0; i < ports.count; i++)
        if (is_blocked_only_here(report, &ports.items[i]))
            strbuf_add_item(&list, " or ", "%u", ports.items[i].number);
    if (numbers[0] == '\0')
        return;
    const bool is_yielding = registry->tracked_router->group_leader->yield.is_yielding;
    health_report_set_current_object(report, "registry", registry->settings.params.name);
    health_report_add_issue(report, is_yielding ? HEALTH_DEGRADED : HEALTH_NOTICE,
                            HEALTH_CODE_CLIENT_PORT_BLOCKED,
                            "other nodes cannot connect to TCP port %s on this node", numbers);
}

/* Only a notice, because the clients may have another DNS server than this node. */
static void check_public_name(struct health_report *report, const struct world_registry *registry)
{
    const struct settings_registry *settings = &registry->settings;
    const bool is_other_host = registry->lookup.result == NAME_LOOKUP_OTHER_HOST;

    if (strcmp(registry->lookup.name, settings->public_name) != 0 ||
        registry->lookup.result == NAME_LOOKUP_VIP ||
        (is_other_host && settings->is_behind_proxy && !settings->has_node_proxy))
        return;
    health_report_set_current_object(report, "registry", settings->params.name);
    health_report_set_hint_detail(report, "%s", settings->public_name);
    health_report_add_issue(report, HEALTH_NOTICE, HEALTH_CODE_NAME_UNRESOLVED,
                            "clients log in at %s, which does not resolve%s on this node",
                            settings->public_name, is_other_host ? " to a VIP" : "");
}

/* Whether name-unresolved or probe-login-missing names the cause. */
static bool has_other_notice(const struct world *world, const struct settings_registry *settings,
                             const struct check_verdict_path *path)
{
    const struct probe_state *probe =
        world->probes ? probe_set_find_state(world->probes, settings->readiness_probe) : NULL;

    if (path->step == PROBE_CHECK_NAME)
        return settings->public_name[0] != '\0';
    return path->step == PROBE_CHECK_LOGIN && probe && probe->storage_test_skipped &&
           !probe->has_token_server_failed;
}

/* Never HEALTH_DOWN, which would fail /healthz and block `wait redundant`. */
static void check_client_path(struct health_report *report, const struct world_registry *registry,
                              const struct check_verdict_path *path)
{
    const struct settings_registry *settings = &registry->settings;
    const char *step = probe_check_result_step_name(path->step);
    const bool is_upload = path->step == PROBE_CHECK_UPLOAD;
    const char *probe_name =
        path->step == PROBE_CHECK_LOGIN ? settings->realm_probe_name : settings->public_probe_name;

    if (path->step <= PROBE_CHECK_LOGIN && probe_name[0] != '\0')
        health_report_set_current_object(report, "probe", probe_name);
    else
        health_report_set_current_object(report, "registry", settings->params.name);
    report->registry_name = settings->params.name;
    health_report_set_hint_detail(report, "%s", settings->params.name);
    if (is_upload)
        report->fault = HEALTH_FAULT_PUSHES_REFUSED;
    if (path->state == CHECK_VERDICT_FAILS)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_PUBLIC_URL_FAILING,
                                "%s fail at %s (%s: %s)", is_upload ? "pushes" : "pulls",
                                settings->client_url, step, path->result.text);
    else if (path->state == CHECK_VERDICT_OUT_OF_REACH &&
             !has_other_notice(report->world, settings, path))
        health_report_add_issue(report, HEALTH_NOTICE, HEALTH_CODE_PUBLIC_URL_UNCHECKED,
                                "this node cannot verify %s at %s (%s: %s)",
                                is_upload ? "pushes" : "pulls", settings->client_url, step,
                                path->result.text);
}

static void check_node_proxy(struct health_report *report, const struct world_registry *registry,
                             const struct probe_state *probe)
{
    const int64_t expiry_s = probe->certificate_expiry_s;
    const bool expires_soon = expiry_s - report->world->wall_ns / NS_PER_S <
                              certificate_get_warning_s(probe->certificate_lifetime_s);

    health_report_set_current_object(report, "probe", probe->params.name);
    if (probe->health == PROBE_HEALTH_DOWN)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_PROXY_DOWN,
                                "the proxy (nginx) on port %d fails: %s", NODE_PROXY_PORT,
                                probe->text);
    else if (expiry_s != 0 &&
             expiry_s < world_readiness_get_certificate_expiry(report->world, registry))
        health_report_add_issue(
            report, expires_soon ? HEALTH_DEGRADED : HEALTH_NOTICE, HEALTH_CODE_PROXY_DOWN,
            "the proxy (nginx) has not loaded the registry's current certificate");
}

bool health_clients_report_probe(struct health_report *report, const struct probe_state *probe)
{
    const char *name = probe->params.name;

    for (size_t i = 0; i < report->world->registry_count; i++) {
        const struct world_registry *registry = report->world->registries[i];

        if (strcmp(name, registry->settings.proxy_probe_name) == 0) {
            check_node_proxy(report, registry, probe);
            return true;
        }
        if (settings_is_public_probe(&registry->settings, name))
            return true; /* check_client_path() has its result. */
    }
    return false;
}

/* The issue outlasts the expiry, because no node can see which certificate a client trusts. */
static void check_previous_ca(struct health_report *report)
{
    const int64_t expiry_s = report->world->previous_ca_expiry_s;
    const int64_t remaining_s = expiry_s - report->world->wall_ns / NS_PER_S;
    char date[CERTIFICATE_TIME_BYTES];

    if (expiry_s == 0 || remaining_s >= CA_NOTICE_S)
        return;
    health_report_set_current_object(report, "node", "");
    report->is_cluster_wide = true;
    health_report_add_issue(report, remaining_s < CA_DEGRADED_S ? HEALTH_DEGRADED : HEALTH_NOTICE,
                            HEALTH_CODE_CA_EXPIRING,
                            "the CA's previous certificate %s at %s: clients need the renewed one",
                            remaining_s < 0 ? "expired" : "expires",
                            certificate_format_time((time_t)expiry_s, date));
    report->is_cluster_wide = false;
}

void health_clients_report_issues(struct health_report *report)
{
    for (size_t i = 0; i < report->world->registry_count; i++) {
        const struct world_registry *registry = report->world->registries[i];

        check_for_outage(report, registry);
        check_local_ports(report, registry);
        check_public_name(report, registry);
        check_client_path(report, registry, &registry->check.pull);
        if (check_verdict_can_upload(&registry->check))
            check_client_path(report, registry, &registry->check.upload);
    }
    check_previous_ca(report);
}
