/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/health/health.h"

#include <stdio.h>
#include <string.h>

#include "base/net/issuer_names.h"
#include "base/strbuf.h"
#include "supervisord/console/health/access.h"
#include "supervisord/console/health/backup.h"
#include "supervisord/console/health/clients.h"
#include "supervisord/console/health/minio.h"
#include "supervisord/console/health/outline.h"
#include "supervisord/console/health/peer_issues.h"
#include "supervisord/console/health/privacy.h"
#include "supervisord/console/health/proxy.h"
#include "supervisord/console/health/recommended.h"
#include "supervisord/console/health/registry.h"
#include "supervisord/console/health/replica.h"
#include "supervisord/console/health/requirements.h"
#include "supervisord/console/health/router.h"
#include "supervisord/settings/model/router_family.h"
#include "supervisord/world/readiness.h"

/* Time after startup during which unreachable peers are not reported. */
#define PEER_STARTUP_GRACE_NS (10 * NS_PER_S)

#define OOM_KILL_NOTICE_NS (24 * 3600 * NS_PER_S)
/* Clock skew between nodes is reported from this value on; less is harmless. */
#define CLOCK_SKEW_NOTICE_THRESHOLD_NS (30 * NS_PER_S)
#define S3_CLOCK_SKEW_MAX_NS           (15 * NS_PER_MINUTE)
/* Clock skew that degrades the node's health even without roles. */
#define CLOCK_SKEW_DEGRADED_THRESHOLD_NS (10 * 60 * NS_PER_S)
/*
 * How long a rejected heartbeat frame stays reported as a health issue; heartbeats may be 10 s
 * apart.
 */
#define REJECTED_HEARTBEAT_REPORT_DURATION_NS (30 * NS_PER_S)

/* Reports operator overrides, because they persist until revoked and are easily forgotten. */
static void check_operator_overrides(struct health_report *report)
{
    const struct operator_overrides *state = &report->world->overrides;
    char duration_text[DISPLAY_DURATION_TEXT_BYTES], time_text[DISPLAY_TIME_TEXT_BYTES];

    if (state->mode != OPERATOR_MODE_READY)
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_NODE_DRAINED,
            "this node has been %s for %s (set by uid %u) and does not take a VIP",
            state->mode == OPERATOR_MODE_DRAINED ? "drained" : "in maintenance",
            display_format_duration(report->world->wall_ns - state->mode_set_at_wall_ns,
                                    duration_text),
            (unsigned)state->mode_set_by_uid);
    if (operator_is_paused(state, report->world->wall_ns))
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_NODE_PAUSED,
            "this node has been paused for %s (set by uid %u): failed probes cause no failover "
            "or registry restart until %s",
            display_format_duration(report->world->wall_ns - state->paused_at_wall_ns,
                                    duration_text),
            (unsigned)state->paused_by_uid,
            state->paused_until_wall_ns == OPERATOR_PAUSE_FOREVER
                ? "you resume it"
                : display_format_local_time(state->paused_until_wall_ns, time_text));
    for (size_t i = 0; i < state->disabled_probe_count; i++) {
        health_report_set_hint_detail(report, "%s", state->disabled_probes[i].name);
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_PROBE_DISABLED,
            "probe \"%s\" was disabled by uid %u, %s ago: it does not run and cannot cause a "
            "failover",
            state->disabled_probes[i].name, (unsigned)state->disabled_probes[i].disabled_by_uid,
            display_format_duration(report->world->wall_ns -
                                        state->disabled_probes[i].disabled_at_wall_ns,
                                    duration_text));
    }
    if (report->world->are_saved_overrides_lost)
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_OVERRIDES_LOST,
            "cannot read the saved operator overrides (such as drain or pause): this node may "
            "take a VIP even if it was drained");
    health_report_set_hint_detail(report, PROCESS_STATE_DIR);
    if (report->world->has_unsaved_overrides)
        health_report_add_issue(
            report, HEALTH_NOTICE, HEALTH_CODE_OVERRIDES_UNSAVED,
            "the operator overrides (such as drain or pause) are not saved to disk yet and would "
            "be lost if reghad restarted");
}

/*
 * Reports that the nftables ruleset that the host loads at boot contains a saved copy of regha's
 * tables. regha installs its tables at runtime, so the hint is a command that deletes the copy.
 */
static void check_for_saved_regha_nft_tables(struct health_report *report)
{
    const char *path = report->world->boot_ruleset.path;

    if (!path)
        return;
    health_report_set_hint_detail(report, "%s", path);
    health_report_add_issue(
        report, HEALTH_DEGRADED, HEALTH_CODE_FIREWALL_HAS_REGHA_TABLES,
        "%s contains a copy of regha's nftables tables: if an interface in them is missing "
        "at boot, nft rejects the whole file and the host has no firewall",
        path);
}

/*
 * Reports a missing cluster key. It degrades the node's health only if registries are configured,
 * because the secret that the registries of all nodes must have in common is computed from the key.
 */
static void check_for_missing_cluster_key(struct health_report *report)
{
    const struct world *world = report->world;

    health_report_set_hint_detail(report, "%s", world->settings->cluster.key_file);
    if (world->lacks_cluster_key)
        health_report_add_issue(
            report, world->registry_count > 0 ? HEALTH_DEGRADED : HEALTH_NOTICE,
            HEALTH_CODE_CLUSTER_KEY_MISSING,
            "this node has no cluster key and cannot exchange heartbeats with the other nodes; "
            "copy the key from another node and restart reghad");
}

static void check_for_outdated_shared_config(struct health_report *report)
{
    const struct world_shared_config *config = &report->world->shared_config;
    const struct monotime since = config->outdated_since;

    if (config->foreign_node[0] != '\0') {
        health_report_set_hint_detail(report, "NODE");
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_CONFIG_CONFLICT,
                                "this node and %s have separate histories of the configuration, "
                                "after a forced removal or a second setup",
                                config->foreign_node);
    }
    health_report_set_hint_detail(report, "%s",
                                  settings_get_local_node_name(report->world->settings));
    if (config->install.status == BUNDLE_INSTALL_CONFLICT)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_CONFIG_CONFLICT,
                                "this node %s", bundle_install_describe(config->install));
    else if (config->install.status == BUNDLE_INSTALL_UNABLE)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_CONFIG_OUTDATED,
                                "this node lacks the cluster's current configuration: it %s",
                                bundle_install_describe(config->install));
    else if (since.ns != 0 && monotime_since(since, report->now) > 30 * NS_PER_S)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_CONFIG_OUTDATED,
                                "this node has not installed the cluster's current configuration");
}

/* A running rotation reloads reghad every few seconds. */
static void check_for_unfinished_rotation(struct health_report *report)
{
    const struct monotime step_at = report->world->key_rotation_step_at;
    const bool has_stalled = monotime_since(step_at, report->now) > 15 * NS_PER_S;

    if (step_at.ns != 0)
        health_report_add_issue(
            report, has_stalled ? HEALTH_DEGRADED : HEALTH_NOTICE, HEALTH_CODE_ROTATION_UNFINISHED,
            "a node removal or key rotation has not finished, so the old keys are still valid");
    else if (report->world->is_http_secret_pending)
        health_report_add_issue(report, HEALTH_NOTICE, HEALTH_CODE_ROTATION_UNFINISHED,
                                "a former node still has the secret that signs uploads");
}

static void check_for_unfinished_store(struct health_report *report)
{
    const struct world *world = report->world;
    const char *separator = "; missing: ";
    char text[HEALTH_TEXT_BYTES];
    struct strbuf work = strbuf_from_buffer(text, sizeof(text));

    if (world->pending_store_work[0] == '\0')
        return;
    strbuf_add(&work, world->pending_store_work);
    for (size_t i = 0; i < world->node_count; i++) {
        if (world->nodes[i]->is_local || world->nodes[i]->is_reachable)
            continue;
        strbuf_add_strings(&work, separator, world->nodes[i]->settings.name, NULL);
        separator = ", ";
    }
    health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_STORE_UNFINISHED, "the storage %s",
                            text);
}

/* With regha's own Garage, the issue of the unfinished store names the nodes. */
static void check_for_missing_joins(struct health_report *report)
{
    const struct world *world = report->world;
    char text[HEALTH_TEXT_BYTES];
    struct strbuf names = strbuf_from_buffer(text, sizeof(text));

    if (!world->is_draft || world->pending_store_work[0] != '\0')
        return;
    for (size_t i = 0; i < world->node_count; i++)
        if (!world->nodes[i]->is_local && world->nodes[i]->last_seen_at.ns == 0)
            strbuf_add_item(&names, ", ", "%s", world->nodes[i]->settings.name);
    if (names.length > 0)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_CLUSTER_UNFINISHED,
                                "not all nodes have joined; missing: %s", text);
}

static void check_for_pending_edits(struct health_report *report)
{
    const struct monotime since = report->world->shared_config.edited_since;
    const bool is_recent = monotime_since(since, report->now) < 20 * NS_PER_S;

    if (since.ns != 0)
        health_report_add_issue(report, is_recent ? HEALTH_NOTICE : HEALTH_DEGRADED,
                                HEALTH_CODE_CONFIG_NOT_APPLIED,
                                "this node's configuration files have edits that were not applied");
}

static bool is_recent(const struct health_report *report, struct monotime seen_at)
{
    return seen_at.ns != 0 &&
           monotime_since(seen_at, report->now) < REJECTED_HEARTBEAT_REPORT_DURATION_NS;
}

static void check_membership(struct health_report *report)
{
    const struct world *world = report->world;
    const enum outdated_state state = world->outdated.state;

    health_report_set_hint_detail(report, "%s", settings_get_local_node_name(world->settings));
    if (state == OUTDATED_REMOVED)
        health_report_add_issue(report, HEALTH_DOWN, HEALTH_CODE_NODE_REMOVED,
                                "this machine was removed from the cluster and takes no VIP");
    else if (state != OUTDATED_NO)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_NODE_OUTDATED,
                                "this node has %s, and serves only if no current node can",
                                state == OUTDATED_KEY ? "missed a change of the cluster key"
                                                      : "an older configuration than the cluster");
}

/* A removed node of an older release does not ask whether it was removed. */
static void check_for_removed_sender(struct health_report *report)
{
    const struct retired_node *node = &report->world->removed_sender.node;
    const bool is_informed = is_recent(report, report->world->removed_sender.informed_at);
    char address[ADDRESS_TEXT_BYTES];

    if (is_recent(report, report->world->removed_sender.seen_at) &&
        !router_family_is_node_address(report->world->settings, &node->address))
        health_report_add_issue(report, is_informed ? HEALTH_NOTICE : HEALTH_DEGRADED,
                                HEALTH_CODE_PEER_REMOVED,
                                "the machine that was node %s (%s) still runs regha%s", node->name,
                                address_format_host(&node->address, address),
                                is_informed ? ", but stays out" : " and may claim a VIP");
}

static void check_for_missing_node_address(struct health_report *report)
{
    const struct settings *settings = report->world->settings;
    char list[HEALTH_TEXT_BYTES / 2], address[ADDRESS_TEXT_BYTES];
    struct strbuf buf = strbuf_from_buffer(list, sizeof(list));

    if (!report->world->is_waiting_for_node_address ||
        report->world->outdated.state == OUTDATED_REMOVED)
        return;
    for (size_t i = 0; i < settings->node_count; i++)
        strbuf_add_item(&buf, ", ", "%s",
                        address_format_host(&settings->nodes[i].address, address));
    health_report_add_issue(
        report, HEALTH_DOWN, HEALTH_CODE_NODE_ADDRESS_MISSING,
        "this host has none of the node addresses in regha.conf (%s), so reghad cannot "
        "determine which node it is",
        list);
}

static void check_local_node_health(struct health_report *report)
{
    const struct world *world = report->world;
    char text[DISPLAY_TIME_TEXT_BYTES];

    health_report_set_current_object(report, "node", "");
    if (world->is_stopping)
        health_report_add_issue(report, HEALTH_DOWN, HEALTH_CODE_REGHAD_STOPPING,
                                "reghad is stopping");
    check_for_missing_node_address(report);
    if (world->reload_stats.attempt_count > 0 && !world->reload_stats.last_succeeded)
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_CONFIG_RELOAD_FAILED,
            "the configuration reload at %s failed; the previous configuration is still active",
            display_format_local_time(world->reload_stats.last_attempt_wall_ns, text));
    check_for_missing_cluster_key(report);
    check_for_unfinished_rotation(report);
    check_for_unfinished_store(report);
    check_for_missing_joins(report);
    check_for_outdated_shared_config(report);
    check_for_pending_edits(report);
    check_membership(report);
    check_for_removed_sender(report);
    check_operator_overrides(report);
    check_for_saved_regha_nft_tables(report);
    if (world->router_count == 0 && world->registry_count == 0)
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_CONFIG_EMPTY,
            "the configuration has neither a virtual router nor a registry for this node");
}

/* Health impact of a process that is not running. */
struct process_outage_impact {
    enum health_level level;
    const char *description;
};

static struct process_outage_impact get_process_outage_impact(struct health_report *report,
                                                              int kind)
{
    static const struct process_outage_impact impact_by_process[WORLD_PROCESS_COUNT] = {
        [WORLD_PROCESS_VRRP] = {HEALTH_DOWN, "this node cannot take or keep a VIP"},
        [WORLD_PROCESS_NET] = {HEALTH_DOWN,
                               "this node cannot add a VIP, and its VIPs fail over after 3 s"},
        [WORLD_PROCESS_LAUNCHER] = {HEALTH_DEGRADED,
                                    "registries keep running, but cannot be started or stopped"},
    };

    for (size_t i = 0; kind == WORLD_PROCESS_LAUNCHER && i < report->world->registry_count; i++)
        if (world_readiness_is_registry_unstartable(report->world, report->world->registries[i],
                                                    report->now))
            return (struct process_outage_impact){
                HEALTH_DOWN, "a registry that should be running here cannot be started"};
    return impact_by_process[kind];
}

static void check_replaced_programs(struct health_report *report)
{
    const char *names = report->world->replaced_programs.names;

    health_report_set_current_object(report, "node", "");
    if (names[0] != '\0')
        health_report_add_issue(report, HEALTH_NOTICE, HEALTH_CODE_RESTART_NEEDED,
                                "these programs still run code that an update has replaced: %s",
                                names);
}

static void check_oom_kills(struct health_report *report)
{
    const struct oom_history *history = &report->world->oom;
    char age_text[DISPLAY_DURATION_TEXT_BYTES];

    for (size_t i = 0; i < history->victim_count; i++) {
        const struct oom_victim *victim = &history->victims[i];
        const int64_t age_ns = monotime_since(victim->killed_at, report->now);

        health_report_set_current_object(report, "process", victim->name);
        if (age_ns < OOM_KILL_NOTICE_NS)
            health_report_add_issue(report, HEALTH_NOTICE, HEALTH_CODE_PROCESS_OOM_KILLED,
                                    "the kernel killed a process of %s for lack of memory %s ago",
                                    victim->name, display_format_duration(age_ns, age_text));
    }
}

static void check_client_filters(struct health_report *report)
{
    for (size_t i = 0; i < report->world->registry_count; i++) {
        const struct world_registry *registry = report->world->registries[i];
        const char *name = registry->settings.params.name;

        health_report_set_current_object(report, "registry", name);
        if (registry->filter.failure)
            health_report_add_issue(
                report, HEALTH_DEGRADED, HEALTH_CODE_CLIENT_FILTER_MISSING,
                "registry %s is stopped, because its client filter is not in effect: %s", name,
                registry->filter.failure);
        else if (registry->filter.is_flushable)
            health_report_add_issue(
                report, HEALTH_NOTICE, HEALTH_CODE_CLIENT_FILTER_FLUSHABLE,
                "a reload of the firewall can briefly open registry %s to all networks", name);
    }
}

static void check_regha_processes_health(struct health_report *report)
{
    for (int kind = WORLD_PROCESS_VRRP; kind < WORLD_PROCESS_COUNT; kind++) {
        const struct world_process *process = &report->world->processes[kind];
        const char *name = world_process_name((enum world_process_kind)kind);
        const struct process_outage_impact impact = get_process_outage_impact(report, kind);
        char duration_text[DISPLAY_DURATION_TEXT_BYTES], count_text[DISPLAY_DURATION_TEXT_BYTES];

        health_report_set_current_object(report, "process", name);
        if (kind == WORLD_PROCESS_LAUNCHER)
            report->fault = HEALTH_FAULT_REGISTRY_DOWN;
        if (!process->is_connected)
            health_report_add_issue(
                report, impact.level, HEALTH_CODE_PROCESS_UNAVAILABLE,
                "%s has been unavailable %s: %s", name,
                health_report_format_since(report, process->connection_changed_at.ns).text,
                impact.description);
        else if (process->restart_count > 0)
            health_report_add_issue(
                report, HEALTH_NOTICE, HEALTH_CODE_PROCESS_RESTARTED,
                "%s has restarted %s, most recently %s ago", name,
                display_format_occurrence_count(process->restart_count, count_text),
                display_format_duration(monotime_since(process->connection_changed_at, report->now),
                                        duration_text));
    }
}

/*
 * Returns true if the peer's heartbeat frames arrive but fail authentication, so it has a different
 * cluster key.
 */
static bool has_different_cluster_key(struct health_report *report, const struct world_node *node)
{
    return !node->is_local && !node->is_reachable && is_recent(report, node->wrong_key_seen_at);
}

/* Reports a peer whose regha.conf differs, because the file must be identical on every node. */
static void check_peer_config_matches(struct health_report *report, const struct world_node *node)
{
    const uint32_t peer_hash = node->status.settings_hash;

    if (peer_hash != 0 && peer_hash != report->world->settings->config_text_hash)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_PEER_CONFIG_DIFFERS,
                                "node %s runs with a different regha.conf than this node",
                                node->settings.name);
}

/* Whether one node's registry checks the expiry of tokens that the other node has issued. */
static bool exchanges_tokens_with(const struct world *world, const struct world_node *node)
{
    for (size_t i = 0; i < world->registry_count; i++)
        if (world->registries[i]->settings.issuer_port != 0)
            return !node->settings.is_witness;
    return false;
}

/*
 * Reports clock skew between this node and a peer. The measurement can be off by up to one second
 * plus one heartbeat interval.
 */
static void check_peer_clock_skew(struct health_report *report, const struct world_node *node)
{
    const int64_t peer_clock_ahead_ns = node->clock_ahead_ns;
    const int64_t skew_ns = peer_clock_ahead_ns < 0 ? -peer_clock_ahead_ns : peer_clock_ahead_ns;
    char duration[DISPLAY_DURATION_TEXT_BYTES];

    if (skew_ns < CLOCK_SKEW_NOTICE_THRESHOLD_NS)
        return;
    const bool affects_logins = exchanges_tokens_with(report->world, node);
    const bool is_degraded = skew_ns >= (affects_logins ? ISSUER_TOKEN_LEEWAY_S * NS_PER_S
                                                        : CLOCK_SKEW_DEGRADED_THRESHOLD_NS);

    health_report_set_current_object(report, "node", node->settings.name);
    if (is_degraded)
        report->fault = skew_ns < S3_CLOCK_SKEW_MAX_NS ? HEALTH_FAULT_CLOCK_SKEWED
                                                       : HEALTH_FAULT_CLOCK_BEYOND_S3_LIMIT;
    health_report_add_issue(
        report, is_degraded ? HEALTH_DEGRADED : HEALTH_NOTICE, HEALTH_CODE_PEER_CLOCK_SKEWED,
        "the clock of node %s is %s %s this node's: %s", node->settings.name,
        display_format_duration(skew_ns, duration), peer_clock_ahead_ns < 0 ? "behind" : "ahead of",
        affects_logins ? "logins can fail if the clock skew exceeds 60 seconds"
                       : "S3 rejects requests if the clock skew reaches 15 minutes");
}

static void check_clocks(struct health_report *report)
{
    for (size_t i = 0; i < report->world->node_count; i++) {
        const struct world_node *node = report->world->nodes[i];

        if (!node->is_local && node->is_reachable)
            check_peer_clock_skew(report, node);
    }
}

/*
 * Reports a host that sends heartbeats with the correct cluster key but is not listed under `nodes`
 * in regha.conf.
 */
static void check_for_unlisted_node(struct health_report *report,
                                    const struct world_node *local_node)
{
    char address[ADDRESS_TEXT_BYTES];

    if (is_recent(report, local_node->unlisted_sender_seen_at))
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_PEER_UNLISTED,
            "host %s has the cluster key but is not listed as a node in regha.conf: its "
            "heartbeats are rejected",
            address_format_host(&local_node->unlisted_sender, address));
}

/* Returns true if a virtual router here is Backup and receives its VRRP adverts from `node`. */
static bool receives_adverts_from(const struct world *world, const struct world_node *node)
{
    for (size_t i = 0; i < world->router_count; i++) {
        const struct vrrp_status *status = &world->routers[i]->status;

        if (world->routers[i]->has_vrrp_status && status->state == VRRP_BACKUP &&
            status->active_address.family != 0 &&
            world_node_has_source_address(node, &status->active_address))
            return true;
    }
    return false;
}

static void report_unreachable_peer(struct health_report *report, const struct world_node *node,
                                    const char *address)
{
    const int port = report->world->settings->cluster.port;

    health_report_set_hint_detail(report, "%d", port);
    if (receives_adverts_from(report->world, node)) {
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_PEER_HEARTBEATS_BLOCKED,
            "node %s (%s) sends VRRP advertisements, but no heartbeats arrive: UDP port %d is "
            "blocked, or that node has no cluster key or still runs keepalived",
            node->settings.name, address, port);
        return;
    }
    if (node->last_seen_at.ns == 0)
        report->fault = HEALTH_FAULT_NODE_NEVER_SEEN;
    health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_PEER_UNREACHABLE,
                            "node %s (%s) has been unreachable %s", node->settings.name, address,
                            health_report_format_since(report, node->last_seen_at.ns).text);
}

/* Reports a peer whose regha-vrrp still sends heartbeats while its reghad supplies no status. */
static void check_peer_status_is_recent(struct health_report *report, const struct world_node *node)
{
    if (world_node_has_recent_status(node, report->now) || node->reachability_changed_at.ns == 0 ||
        monotime_since(node->reachability_changed_at, report->now) < PEER_STARTUP_GRACE_NS)
        return;
    health_report_set_peer_object(report, "node", node->settings.name);
    health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_PEER_STATUS_MISSING,
                            "node %s is reachable, but its reghad reports no status",
                            node->settings.name);
}

static void check_peer_health(struct health_report *report, const struct world_node *node)
{
    const struct settings_cluster *cluster = &report->world->settings->cluster;
    char address[ADDRESS_TEXT_BYTES];

    health_report_set_current_object(report, "node", node->settings.name);
    if (node->is_local)
        check_for_unlisted_node(report, node);
    if (!node->is_local && node->is_reachable) {
        check_peer_config_matches(report, node);
        check_peer_status_is_recent(report, node);
    }
    if (node->is_local || node->is_reachable)
        return;
    address_format_host(&node->settings.address, address);
    health_report_set_hint_detail(report, "%s", cluster->key_file);
    if (is_recent(report, node->retired_key_seen_at))
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_PEER_OUTDATED,
                                "node %s (%s) has missed a change of the cluster key and cannot "
                                "catch up",
                                node->settings.name, address);
    else if (has_different_cluster_key(report, node))
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_PEER_KEY_DIFFERS,
            "node %s (%s) has a different cluster key: its heartbeats are rejected",
            node->settings.name, address);
    else if (node->is_shutting_down)
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_PEER_SHUT_DOWN,
            "regha on node %s (%s) was shut down cleanly and has been offline %s",
            node->settings.name, address,
            health_report_format_since(report, node->last_seen_at.ns).text);
    else
        report_unreachable_peer(report, node, address);
}

static void check_all_peers_health(struct health_report *report)
{
    const struct world *world = report->world;
    size_t peer_count = 0, seen_peer_count = 0;

    for (size_t i = 0; i < world->node_count; i++) {
        peer_count += !world->nodes[i]->is_local;
        seen_peer_count +=
            !world->nodes[i]->is_local && (world->nodes[i]->last_seen_at.ns != 0 ||
                                           has_different_cluster_key(report, world->nodes[i]));
    }
    if (peer_count == 0 || world->lacks_cluster_key || world->is_waiting_for_node_address ||
        world->outdated.state >= OUTDATED_KEY ||
        monotime_since(world->started_at, report->now) < PEER_STARTUP_GRACE_NS)
        return;
    health_report_set_current_object(report, "node", "");
    if (seen_peer_count == 0)
        health_report_add_issue(
            report, HEALTH_NOTICE, HEALTH_CODE_PEERS_NEVER_SEEN,
            "no heartbeat has arrived from any other node: VRRP still works, but this node "
            "cannot check the other nodes' health or configuration");
    for (size_t i = 0; i < world->node_count; i++)
        check_peer_health(report, world->nodes[i]);
}

static void run_all_health_checks(struct health_report *report)
{
    const struct world *world = report->world;

    check_clocks(report); /* First, because a wrong clock causes misleading errors. */
    health_clients_report_issues(report);
    check_local_node_health(report);
    check_regha_processes_health(report);
    check_oom_kills(report);
    check_client_filters(report);
    health_proxy_report_issues(report);
    check_replaced_programs(report);
    health_replica_report_disk_issues(report);
    for (size_t i = 0; i < world->router_count; i++)
        health_router_report_issues(report, world->routers[i]);
    for (size_t i = 0; i < world->lb_port_count; i++)
        health_router_report_lb_port_issues(report, &world->lb_ports[i]);
    health_registry_report_issues(report);
    health_minio_report_issues(report);
    health_registry_report_probe_issues(report);
    check_all_peers_health(report);
    health_registry_report_breaker_issues(report);
    health_registry_report_garage_issues(report);
    health_requirements_report_issues(report);
    health_replica_report_copy_issues(report);
    health_backup_report_issues(report);
    health_replica_report_server_issues(report);
    health_access_report_issues(report);
    health_recommended_report_issues(report);
}

/* Runs the checks once per level, for the "down" and then the "degraded" issues. */
static void find_problems(const struct world *world, struct monotime now,
                          void (*on_issue)(void *owner, const struct health_issue *issue),
                          void *owner)
{
    struct health_report report = {
        .world = world, .now = now, .on_issue = on_issue, .owner = owner};

    report.level = HEALTH_DOWN;
    run_all_health_checks(&report);
    report.level = HEALTH_DEGRADED;
    run_all_health_checks(&report);
}

/* Whether the issue describes another node or a storage server on another host. */
static bool is_about_other_host(const struct health_issue *issue)
{
    return issue->is_peer_problem ||
           (issue->object_name[0] != '\0' && (strcmp(issue->object_kind, "node") == 0 ||
                                              strcmp(issue->object_kind, "breaker") == 0));
}

struct listing {
    struct health_report report;
    struct health_peer_issues peer_issues;
};

static void list_issue(void *owner, const struct health_issue *issue)
{
    struct listing *listing = owner;

    if (issue->is_cluster_wide || is_about_other_host(issue))
        health_peer_issues_remove(&listing->peer_issues, issue->id);
    listing->report.on_issue(listing->report.owner, issue);
}

void health_for_each_issue(const struct world *world, struct monotime now,
                           void (*on_issue)(void *owner, const struct health_issue *issue),
                           void *owner)
{
    struct listing listing = {.report = {.world = world,
                                         .now = now,
                                         .level = HEALTH_DEGRADED,
                                         .on_issue = on_issue,
                                         .owner = owner}};

    health_peer_issues_collect(world, now, &listing.peer_issues);
    find_problems(world, now, list_issue, &listing);
    health_peer_issues_report(&listing.peer_issues, &listing.report);
    listing.report.level = HEALTH_NOTICE;
    health_access_report_peer_notes(&listing.report);
    run_all_health_checks(&listing.report);
}

void health_for_each_problem(const struct world *world, struct monotime now,
                             void (*on_issue)(void *owner, const struct health_issue *issue),
                             void *owner)
{
    struct listing listing = {.report = {.world = world,
                                         .now = now,
                                         .level = HEALTH_DEGRADED,
                                         .on_issue = on_issue,
                                         .owner = owner}};

    health_peer_issues_collect(world, now, &listing.peer_issues);
    find_problems(world, now, list_issue, &listing);
    health_peer_issues_report_each(&listing.peer_issues, &listing.report);
}

void health_for_each_note(const struct world *world, struct monotime now,
                          void (*on_issue)(void *owner, const struct health_issue *issue),
                          void *owner)
{
    struct health_report notes = {
        .world = world, .now = now, .level = HEALTH_NOTICE, .on_issue = on_issue, .owner = owner};

    health_access_report_peer_notes(&notes);
    run_all_health_checks(&notes);
}

void health_for_each_line(const struct world *world, struct monotime now,
                          void (*on_line)(void *owner, const struct health_issue *line),
                          void *owner)
{
    struct health_outline outline = {
        .node_count = world->node_count, .on_line = on_line, .owner = owner};

    health_for_each_problem(world, now, health_outline_add, &outline);
    health_outline_finish(&outline);
    health_for_each_note(world, now, on_line, owner);
}

static void raise_own_level(void *owner, const struct health_issue *issue)
{
    enum health_level *level = owner;

    if (!issue->is_peer_problem && issue->level > *level)
        *level = issue->level;
}

enum health_level health_evaluate_own(const struct world *world, struct monotime now)
{
    enum health_level level = HEALTH_NOTICE;

    find_problems(world, now, raise_own_level, &level);
    return level;
}

static void count_issue(void *owner, const struct health_issue *issue)
{
    uint64_t *counts = owner;

    counts[issue->code]++;
}

void health_count_issues(const struct world *world, struct monotime now,
                         uint64_t ret_counts[HEALTH_CODE_COUNT])
{
    struct health_report report = {
        .world = world, .now = now, .on_issue = count_issue, .owner = ret_counts};

    memset(ret_counts, 0, HEALTH_CODE_COUNT * sizeof(*ret_counts));
    for (report.level = HEALTH_NOTICE; report.level <= HEALTH_DOWN; report.level++)
        run_all_health_checks(&report);
}

static void add_issue_to_summary(void *owner, const struct health_issue *issue)
{
    struct peer_status_health *summary = owner;
    const uint8_t level =
        issue->level == HEALTH_DOWN ? PEER_STATUS_HEALTH_DOWN : PEER_STATUS_HEALTH_DEGRADED;

    if (!is_about_other_host(issue) && level > summary->level)
        summary->level = level;
    /* Every node finds an outage by itself, and the few entries are needed for the causes. */
    if (issue->code != HEALTH_CODE_VIP_NOT_SERVED)
        health_peer_issues_add_to_summary(summary, issue);
}

void health_summarize(const struct world *world, struct monotime now,
                      struct peer_status_health *ret_summary)
{
    struct health_outline outline = {
        .node_count = world->node_count, .on_line = add_issue_to_summary, .owner = ret_summary};

    *ret_summary = (struct peer_status_health){
        .level = PEER_STATUS_HEALTH_WELL,
        .storage = (uint8_t)health_registry_summarize_storage(world),
    };
    find_problems(world, now, health_outline_add, &outline);
    health_outline_finish(&outline);
}

const char *health_level_name(enum health_level level)
{
    static const char *const names[] = {"note", "degraded", "down"};

    return names[level];
}

const char *health_status_name(enum health_level worst_level)
{
    return worst_level == HEALTH_NOTICE ? "well" : health_level_name(worst_level);
}

struct writer {
    FILE *out;
    bool hides_names;
    enum health_level worst_level;
};

static void write_issue_line(void *owner, const struct health_issue *issue)
{
    struct writer *writer = owner;

    if (issue->level > writer->worst_level)
        writer->worst_level = issue->level;
    if (!writer->out)
        return;
    const struct health_issue line =
        writer->hides_names ? health_privacy_remove_names(issue) : *issue;

    if (line.is_consequence)
        fprintf(writer->out, "  %s: %s [%s]\n", health_level_name(line.level), line.message,
                line.code_name);
    else
        fprintf(writer->out, "%s: %s [%s]; look at: %s\n", health_level_name(line.level),
                line.message, line.code_name, line.hint);
}

int health_write_issues(const struct world *world, struct monotime now, FILE *out)
{
    struct writer writer = {.out = out};

    health_for_each_line(world, now, write_issue_line, &writer);
    return (int)writer.worst_level;
}

void health_write_public_issues(const struct world *world, struct monotime now, FILE *out)
{
    struct writer writer = {.out = out, .hides_names = !world->settings->metrics.shows_names};

    health_for_each_line(world, now, write_issue_line, &writer);
}
