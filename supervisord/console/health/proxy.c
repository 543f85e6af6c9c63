/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/health/proxy.h"

#include "base/net/node_proxy.h"

static void compare_local_files(struct health_report *report, bool is_web)
{
    const struct proxy_report_hashes *own = &report->world->proxy.hashes;
    const uint32_t own_hash = is_web ? own->local_web : own->local_rules;

    for (size_t i = 0; own_hash != 0 && i < report->world->node_count; i++) {
        const struct world_node *node = report->world->nodes[i];
        const uint32_t hash =
            is_web ? node->status.proxy.local_web : node->status.proxy.local_rules;

        if (node->is_local || !node->is_reachable || hash == 0 || hash == own_hash)
            continue;
        health_report_set_hint_detail(report, "%s", is_web ? "web DIRECTORY" : "rules FILE");
        health_report_add_issue(report, HEALTH_NOTICE, HEALTH_CODE_PROXY_FILES_DIFFER,
                                "%s differs between this node and node %s",
                                is_web ? NODE_PROXY_LOCAL_WEB_DIR : NODE_PROXY_LOCAL_RULES_DIR,
                                node->settings.name);
        return;
    }
}

void health_proxy_report_issues(struct health_report *report)
{
    const struct proxy_report *proxy = &report->world->proxy;

    if (report->world->registry_count == 0)
        return;
    const struct settings_registry *registry = &report->world->registries[0]->settings;
    const bool may_lack_rules = proxy->hashes.rejected_rules != 0 ||
                                (registry->has_proxy_rules && proxy->hashes.loaded_rules == 0);
    health_report_set_current_object(report, "registry", registry->params.name);
    if (registry->has_proxy_rules && !registry->has_node_proxy)
        health_report_add_issue(
            report, HEALTH_NOTICE, HEALTH_CODE_PROXY_RULES_UNUSED,
            "the cluster's nginx rules do not apply, because the node proxy is off");
    if (proxy->nginx_err.text[0] != '\0')
        health_report_add_issue(report, may_lack_rules ? HEALTH_DEGRADED : HEALTH_NOTICE,
                                HEALTH_CODE_PROXY_RULES_REJECTED, "the proxy's reload failed: %s",
                                proxy->nginx_err.text);
    if (proxy->web_err.text[0] != '\0')
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_PROXY_WEB_MISSING,
                                "the cluster's web interface is missing: %s", proxy->web_err.text);
    compare_local_files(report, false);
    compare_local_files(report, true);
}
