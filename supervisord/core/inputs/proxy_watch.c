/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/inputs/proxy_watch.h"

#include <errno.h>
#include <string.h>

#include "supervisord/settings/proxy_gate.h"

void proxy_watch_poll(struct world *world)
{
    const bool has_proxy = world->registry_count > 0 &&
                           world->registries[0]->settings.has_node_proxy &&
                           !settings_is_local_node_witness(world->settings);
    struct proxy_report *report = &world->proxy;

    *report = has_proxy ? proxy_report_load() : (struct proxy_report){.hashes.web = 0};
    const bool is_overdue = proxy_gate_update(report->hashes.loaded_rules);
    if (!has_proxy || !is_overdue)
        return;
    report->hashes.loaded_rules = 0;
    if (report->nginx_err.text[0] == '\0')
        (void)err_set(&report->nginx_err, ETIMEDOUT,
                      "regha-proxy-update.service has not confirmed the cluster's rules");
}

static const char *find_cause(const struct world *world, const struct world_node *node, bool is_web)
{
    const struct peer_status_health *health = &node->status.health;
    const char *code = is_web ? "proxy-web-missing" : "proxy-rules-rejected";

    if (node->is_local)
        return is_web ? world->proxy.web_err.text : world->proxy.nginx_err.text;
    for (size_t i = 0; i < health->issue_count; i++)
        if (strcmp(health->issues[i].code, code) == 0)
            return health->issues[i].text;
    return "";
}

static void write_node(const char *state, const struct world_node *node, const char *cause,
                       FILE *out)
{
    fprintf(out, "%s node %s: ", state, node->settings.name);
    if (cause[0] == '\0')
        cause = "see journalctl -u regha-proxy -u regha-proxy-update there";
    for (; *cause != '\0'; cause++)
        fputc(*cause >= ' ' && *cause <= '~' ? *cause : '?', out);
    fputc('\n', out);
}

void proxy_watch_write_progress(const struct world *world, bool is_web, uint32_t hash, FILE *out)
{
    const struct world_node *pending = NULL;

    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];
        const struct proxy_report_hashes *hashes =
            node->is_local ? &world->proxy.hashes : &node->status.proxy;
        const char *cause = find_cause(world, node, is_web);

        if (node->settings.is_witness || (!node->is_local && !node->is_reachable))
            continue;
        /* A peer's message can arrive one heartbeat after its hash. */
        if (!is_web && hashes->rejected_rules == hash && cause[0] != '\0') {
            write_node("rejected", node, cause, out);
            return;
        }
        if ((is_web ? hashes->web : hashes->loaded_rules) != hash)
            pending = node;
    }
    if (pending)
        write_node("waiting", pending, find_cause(world, pending, is_web), out);
    else
        fputs("done\n", out);
}
