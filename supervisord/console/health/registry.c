/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/health/registry.h"

#include <string.h>

#include "base/net/certificate.h"
#include "supervisord/console/health/cache.h"
#include "supervisord/console/health/clients.h"
#include "supervisord/console/health/gc.h"
#include "supervisord/console/health/minio.h"
#include "supervisord/console/health/space.h"
#include "supervisord/world/client_view.h"
#include "supervisord/world/own_server.h"
#include "supervisord/world/readiness.h"
#include "supervisord/world/storage_mount.h"
#include "supervisord/world/vip_health.h"

#define INCONCLUSIVE_PROBE_STARTUP_GRACE_S 30

/*
 * Returns true if the peers confirm the probe's failure: none reports it as up and at least one
 * reports it as down. Also returns true if there is no peer to compare with.
 */
static bool does_probe_fail_on_all_nodes(struct health_report *report, const char *probe_name)
{
    size_t peer_count = 0, down_count = 0;

    for (size_t i = 0; i < report->world->node_count; i++) {
        const struct world_node *node = report->world->nodes[i];
        const struct peer_status_probe *peer_probe =
            world_node_has_recent_status(node, report->now)
                ? peer_status_probe(&node->status, probe_name)
                : NULL;

        if (node->is_local || (!node->is_reachable && node->last_seen_at.ns != 0) ||
            (node->settings.is_witness && !peer_probe))
            continue;
        if (peer_probe && peer_probe->health == PROBE_HEALTH_UP)
            return false;
        peer_count++;
        down_count += peer_probe && peer_probe->health == PROBE_HEALTH_DOWN;
    }
    return peer_count == 0 || down_count > 0;
}

/*
 * Returns true if the storage is evidently not MinIO: the MinIO health endpoint returns unexpected
 * content while an S3 probe succeeds.
 */
static bool is_non_minio_storage(struct health_report *report,
                                 const struct probe_state *minio_probe)
{
    const struct probe_set *probes = report->world->probes;

    /* If the store has its own health endpoint, the notice names the setting that uses it. */
    if (minio_probe->params.type != PROBE_TYPE_MINIO ||
        store_kind_get(minio_probe->store_kind)->health_path ||
        minio_probe->reason != PROBE_REASON_BAD_CONTENT)
        return false;
    for (size_t i = 0; i < probe_set_count(probes); i++) {
        const struct probe_state *state = probe_set_get_state(probes, i);

        if (state->params.type == PROBE_TYPE_S3 && state->health == PROBE_HEALTH_UP)
            return true;
    }
    return false;
}

/* Whether the storage probe only times out, while a registry still gets responses from its storage. */
static bool is_storage_only_slow(const struct world *world, const struct probe_state *probe)
{
    if (probe->reason != PROBE_REASON_TIMEOUT)
        return false;
    for (size_t i = 0; i < world->registry_count; i++)
        if (world_readiness_is_registry_slow(world, world->registries[i]))
            return true;
    return false;
}

/* Pulls can go on while writes or another store hang, so they explain a timeout only for a while. */
static bool is_storage_busy(const struct health_report *report, const struct probe_state *probe)
{
    const struct world *world = report->world;

    if (probe->reason != PROBE_REASON_TIMEOUT ||
        monotime_since(probe->health_changed_at, report->now) >= WORLD_VIP_HEALTH_BUSY_GRACE_NS)
        return false;
    for (size_t i = 0; i < world->registry_count; i++)
        if (world_vip_health_is_registry_busy(world, world->registries[i], report->now))
            return true;
    return false;
}

/*
 * Returns true if this failed probe could not read the storage common to all nodes, and no peer can
 * read it either.
 */
static bool is_storage_unreadable_on_all_nodes(struct health_report *report,
                                               const struct probe_state *probe)
{
    const bool read_failed =
        probe->params.type == PROBE_TYPE_S3 || probe->params.file.require_free_space
            ? probe->read_access != PROBE_STORAGE_ACCESS_WORKS
            : probe->params.type == PROBE_TYPE_MINIO &&
                  probe->params.minio_check == PROBE_MINIO_CHECK_CLUSTER_READ;

    return read_failed &&
           !settings_is_auxiliary_storage_probe(report->world->settings, &probe->params) &&
           !is_storage_only_slow(report->world, probe) && !is_storage_busy(report, probe) &&
           probe->params.failure_scope == PROBE_FAILURE_SCOPE_SHARED &&
           does_probe_fail_on_all_nodes(report, probe->params.name);
}

static bool is_upstream_probe(const struct world *world, const char *name)
{
    for (size_t i = 0; i < world->registry_count; i++)
        if (strcmp(world->registries[i]->settings.upstream_probe_name, name) == 0)
            return true;
    return false;
}

static void check_upstream_health(struct health_report *report, const struct probe_state *probe)
{
    health_report_set_current_object(report, "probe", probe->params.name);
    if (probe->health == PROBE_HEALTH_DOWN)
        health_report_add_issue(
            report, HEALTH_NOTICE, HEALTH_CODE_UPSTREAM_UNREACHABLE,
            "no connection to the upstream registry (%s: %s): only cached "
            "images can be pulled, and a cache without proxy.exec cannot be restarted",
            probe->params.url, probe->text);
}

static void report_offline_storage_nodes(struct health_report *report,
                                         const struct probe_state *probe)
{
    health_report_set_peer_object(report, "probe", probe->params.name);
    health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_STORAGE_NODES_OFFLINE,
                            "%s has offline nodes: probe \"%s\": %s",
                            store_kind_get(probe->store_kind)->product, probe->params.name,
                            probe->text);
}

static enum health_fault classify_failed_probe(const struct probe_params *params)
{
    if (probe_params_is_storage_probe(params) || params->type == PROBE_TYPE_GARAGE)
        return HEALTH_FAULT_STORE_PROBE_DOWN;
    return params->type == PROBE_TYPE_REGISTRY ? HEALTH_FAULT_REGISTRY_PROBE_DOWN
                                               : HEALTH_FAULT_OTHER_PROBE_DOWN;
}

static void report_probe_down(struct health_report *report, const struct probe_state *probe,
                              const char *duration)
{
    report->fault = classify_failed_probe(&probe->params);
    report->registry_name = probe->params.registry_name;
    health_report_add_issue(
        report, HEALTH_DEGRADED, HEALTH_CODE_PROBE_DOWN,
        "probe \"%s\" (type %s, scope %s) has been down %s: %s", probe->params.name,
        probe_params_type_name((enum probe_type)probe->params.type),
        probe_params_scope_name((enum probe_failure_scope)probe->params.failure_scope), duration,
        probe->text);
}

static void report_failed_probe(struct health_report *report, const struct probe_state *probe)
{
    const struct health_duration duration =
        health_report_format_since(report, probe->health_changed_at.ns);

    if (is_storage_unreadable_on_all_nodes(report, probe))
        health_report_add_issue(
            report, HEALTH_DOWN, HEALTH_CODE_STORAGE_UNREADABLE,
            "no reachable node has been able to read the storage %s, so all pulls fail: probe "
            "\"%s\": %s",
            duration.text, probe->params.name, probe->text);
    else if (probe->write_access == PROBE_STORAGE_ACCESS_FAILS &&
             probe->read_access == PROBE_STORAGE_ACCESS_WORKS && !is_storage_busy(report, probe))
        health_report_add_issue(
            report, HEALTH_DEGRADED,
            probe->is_quota_reached ? HEALTH_CODE_STORAGE_QUOTA_REACHED
                                    : HEALTH_CODE_STORAGE_UNWRITABLE,
            "pushes fail: %s; probe \"%s\" can read the storage, but its writes have been "
            "failing %s",
            probe->text + probe->cause_text_offset, probe->params.name, duration.text);
    else
        report_probe_down(report, probe, duration.text);
}

static void report_skipped_storage_test(struct health_report *report,
                                        const struct probe_state *probe)
{
    if (!probe->has_token_server_failed)
        health_report_add_issue(
            report, HEALTH_NOTICE, HEALTH_CODE_PROBE_LOGIN_MISSING,
            "probe \"%s\" cannot check the storage, because the registry requires a login that "
            "the probe lacks (%s)",
            probe->params.name, probe->text);
    else if (probe->health == PROBE_HEALTH_UP && probe->pull_error == PROBE_PULL_ERROR_NONE)
        health_report_add_issue(report, HEALTH_NOTICE, HEALTH_CODE_PROBE_INCONCLUSIVE,
                                "probe \"%s\" cannot check the storage: %s", probe->params.name,
                                probe->text);
}

static void check_probe_health(struct health_report *report, const struct probe_state *probe)
{
    /*
     * A probe of a registry's virtual address is reported by check_vip_reachability() instead.
     */
    if (world_vip_health_find_probed_registry(report->world, probe->params.name))
        return;
    if (health_clients_report_probe(report, probe))
        return;
    if (is_upstream_probe(report->world, probe->params.name)) {
        check_upstream_health(report, probe);
        return;
    }
    health_report_set_current_object(report, "probe", probe->params.name);
    if (probe->health == PROBE_HEALTH_DOWN)
        report_failed_probe(report, probe);
    else if (probe->params.type == PROBE_TYPE_HARBOR &&
             probe->image_presence == PROBE_IMAGE_NOT_FOUND)
        health_report_add_issue(report, HEALTH_NOTICE, HEALTH_CODE_PROBE_IMAGE_MISSING,
                                "probe \"%s\" needs %s to check the storage, but %s",
                                probe->params.name, probe->params.image_reference, probe->text);
    else if (probe->has_offline_storage_nodes)
        report_offline_storage_nodes(report, probe);
    else if (probe->pull_error != PROBE_PULL_ERROR_NONE)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_PROBE_PULL_FAILED,
                                "pulls may fail: probe \"%s\": %s", probe->params.name,
                                probe->text);
    else if (probe->health == PROBE_HEALTH_UNKNOWN && probe->attempt_count > 0 &&
             monotime_since(report->world->started_at, report->now) >
                 INCONCLUSIVE_PROBE_STARTUP_GRACE_S * NS_PER_S &&
             !is_non_minio_storage(report, probe))
        health_report_add_issue(report, HEALTH_NOTICE, HEALTH_CODE_PROBE_INCONCLUSIVE,
                                "probe \"%s\" is inconclusive: %s", probe->params.name,
                                probe->text);
    if (probe->storage_test_skipped && probe->health != PROBE_HEALTH_NOT_APPLICABLE)
        report_skipped_storage_test(report, probe);
}

void health_registry_report_probe_issues(struct health_report *report)
{
    const struct probe_set *probes = report->world->probes;

    for (size_t i = 0; probes && i < probe_set_count(probes); i++)
        check_probe_health(report, probe_set_get_state(probes, i));
}

static enum peer_status_storage get_storage_state(const struct world *world,
                                                  const struct probe_state *probe)
{
    if (settings_is_auxiliary_storage_probe(world->settings, &probe->params))
        return PEER_STATUS_STORAGE_UNKNOWN;
    if (!probe_params_is_storage_probe(&probe->params) && probe->params.type != PROBE_TYPE_GARAGE)
        return PEER_STATUS_STORAGE_UNKNOWN;
    if (probe->health == PROBE_HEALTH_DOWN)
        return PEER_STATUS_STORAGE_DOWN;
    if (probe->health != PROBE_HEALTH_UP)
        return PEER_STATUS_STORAGE_UNKNOWN;
    return probe->healing_drive_count > 0 ? PEER_STATUS_STORAGE_HEALING : PEER_STATUS_STORAGE_UP;
}

enum peer_status_storage health_registry_summarize_storage(const struct world *world)
{
    /* After a fault all servers compare their copies, but only the one that was away is behind. */
    const bool is_behind =
        world->replica.copies > REPLICA_COPIES_COMPLETE && !world->replica.has_stayed_in_service;
    enum peer_status_storage worst_state =
        is_behind ? PEER_STATUS_STORAGE_HEALING : PEER_STATUS_STORAGE_UNKNOWN;

    if (world->own_server.offline_drive == WORLD_OFFLINE_DRIVE_HERE ||
        world_own_server_find_cut_off(world))
        return PEER_STATUS_STORAGE_DOWN;
    for (size_t i = 0; world->probes && i < probe_set_count(world->probes); i++) {
        const enum peer_status_storage state =
            get_storage_state(world, probe_set_get_state(world->probes, i));

        if (state > worst_state)
            worst_state = state;
    }
    return worst_state;
}

/* A registry in state STARTING already counts as running once its readiness probe passes. */
static bool is_registry_running(const struct world *world, const struct world_registry *registry)
{
    return registry->status.state == REGISTRY_RUNNING ||
           (registry->status.state == REGISTRY_STARTING &&
            world_readiness_has_passed_probe(world, registry));
}

/*
 * Returns true if the registry is in state STARTING and its start timeout has not expired. A
 * registry in a crash loop does not count as starting.
 */
static bool is_registry_within_start_timeout(const struct world_registry *registry,
                                             struct monotime now)
{
    const struct registry_status *status = &registry->status;
    const int64_t elapsed_ns = monotime_since((struct monotime){status->started_ns}, now);

    return status->state == REGISTRY_STARTING && elapsed_ns < registry->settings.start_timeout_ns;
}

/*
 * Returns true if the registry responds but cannot read its storage. Pulls already fail then, so
 * this does not wait until the probe is declared down. Two failed attempts in a row suffice, or one
 * if the probe is not up yet.
 */
static bool are_storage_reads_failing(const struct probe_state *readiness_probe)
{
    return readiness_probe && readiness_probe->outcome == PROBE_OUTCOME_FAILURE &&
           (readiness_probe->failure_origin == PROBE_FAILURE_ORIGIN_STORAGE_ERROR ||
            readiness_probe->failure_origin == PROBE_FAILURE_ORIGIN_STORAGE_TIMEOUT) &&
           (readiness_probe->health != PROBE_HEALTH_UP || readiness_probe->streak_length > 1);
}

/*
 * Returns the error text for failing reads. It prefers the storage probe's error, because the
 * registry rarely reports more than "UNKNOWN".
 */
static const char *get_read_failure_cause(const struct health_report *report,
                                          const struct probe_state *readiness_probe)
{
    const struct probe_state *storage_probe =
        readiness_probe->params.storage_probe_name[0]
            ? probe_set_find_state(report->world->probes,
                                   readiness_probe->params.storage_probe_name)
            : NULL;
    const struct probe_state *source =
        storage_probe && storage_probe->outcome == PROBE_OUTCOME_FAILURE ? storage_probe
                                                                         : readiness_probe;

    return source->text + source->cause_text_offset;
}

/*
 * Returns a hint to append if the registry is a pull-through cache that has exited. A cache exits
 * at startup if its upstream is unreachable, which its exit status does not show.
 */
static const char *get_pull_through_cache_hint(const struct world_registry *registry)
{
    return registry->settings.is_pull_through_cache &&
                   !registry->settings.cache.upstream.has_credential_helper &&
                   registry->status.exit_cause == REGISTRY_EXIT_ON_ITS_OWN
               ? "; a pull-through cache can start only if its upstream (proxy.remoteurl) is "
                 "reachable"
               : "";
}

/* Completes the sentence "the registry should be running here, but ...". */
static const char *describe_registry_state(enum registry_state state)
{
    static const char *const texts[REGISTRY_STATE_COUNT] = {
        [REGISTRY_STOPPED] = "is stopped",   [REGISTRY_STARTING] = "did not become ready in time",
        [REGISTRY_STOPPING] = "is stopping", [REGISTRY_BACKOFF] = "is waiting to restart",
        [REGISTRY_FAILED] = "has failed",
    };

    return state < REGISTRY_STATE_COUNT && texts[state] ? texts[state] : "is not";
}

static void check_registry_that_should_run(struct health_report *report,
                                           const struct world_registry *registry)
{
    const struct registry_status *status = &registry->status;
    const struct probe_state *readiness_probe = world_readiness_find_probe(report->world, registry);
    const char *name = registry->settings.params.name;

    if (world_readiness_is_registry_overloaded(report->world, registry, report->now))
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_REGISTRY_SLOW,
            "registry \"%s\" serves requests, but more slowly than the timeout of its probe", name);
    else if (is_registry_running(report->world, registry) &&
             are_storage_reads_failing(readiness_probe))
        health_report_add_issue(
            report, HEALTH_DOWN, HEALTH_CODE_REGISTRY_READS_FAILING,
            "reads fail: %s; registry \"%s\" responds, but has been unable to read its storage "
            "%s",
            get_read_failure_cause(report, readiness_probe), name,
            health_report_format_since(report, readiness_probe->first_failure_started_at.ns != 0
                                                   ? readiness_probe->first_failure_started_at.ns
                                                   : registry->status.started_ns)
                .text);
    else if (is_registry_running(report->world, registry) && readiness_probe &&
             readiness_probe->health == PROBE_HEALTH_DOWN)
        health_report_add_issue(
            report, HEALTH_DOWN, HEALTH_CODE_REGISTRY_UNHEALTHY,
            "registry \"%s\" is running, but has been failing its health check %s: probe \"%s\": "
            "%s",
            name, health_report_format_since(report, readiness_probe->health_changed_at.ns).text,
            readiness_probe->params.name, readiness_probe->text);
    else if (is_registry_running(report->world, registry) && readiness_probe &&
             !world_readiness_has_passed_probe(report->world, registry))
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_REGISTRY_NOT_READY,
            "registry \"%s\" is running, but has not passed a health check yet%s%s", name,
            readiness_probe->text[0] != '\0' ? ": " : "", readiness_probe->text);
    else if (is_registry_running(report->world, registry))
        return;
    else if (is_registry_within_start_timeout(registry, report->now))
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_REGISTRY_STARTING,
                                "registry \"%s\" is starting and is not ready yet", name);
    else
        health_report_add_issue(report, HEALTH_DOWN, HEALTH_CODE_REGISTRY_NOT_RUNNING,
                                "registry \"%s\" should be running here, but %s: %s%s", name,
                                describe_registry_state((enum registry_state)status->state),
                                status->detail[0] ? status->detail : "it has not been started",
                                get_pull_through_cache_hint(registry));
}

/* Reports operator overrides, because they persist until revoked and are easily forgotten. */
static void check_registry_operator_override(struct health_report *report, const char *name)
{
    const struct operator_registry_override *override =
        operator_registry_override(&report->world->overrides, name);

    if (!override)
        return;
    if (override->run_override == OPERATOR_RUN_OVERRIDE_STOP)
        health_report_set_hint_detail(report, "start");
    else if (override->write_override == OPERATOR_WRITE_OVERRIDE_READONLY)
        health_report_set_hint_detail(report, "readwrite");
    else
        health_report_set_hint_detail(report,
                                      "readonly, or repair the storage to end the override");
    health_report_add_issue(
        report, HEALTH_DEGRADED, HEALTH_CODE_REGISTRY_OVERRIDDEN,
        "registry \"%s\" was manually set to%s%s by uid %u", name,
        override->run_override == OPERATOR_RUN_OVERRIDE_STOP ? " stop" : "",
        override->write_override == OPERATOR_WRITE_OVERRIDE_READONLY    ? " readonly"
        : override->write_override == OPERATOR_WRITE_OVERRIDE_READWRITE ? " readwrite"
                                                                        : "",
        (unsigned) override->set_by_uid);
}

/*
 * Reports that the registry did not work after a new configuration was published. The issue remains
 * until the configuration files change or the registry works with the new configuration.
 */
static void check_for_failed_config_trial(struct health_report *report,
                                          const struct world_registry *registry)
{
    const struct bundle_config_trial *config_trial = &registry->bundle.config_trial;
    const bool is_rolled_back = config_trial->state == BUNDLE_CONFIG_TRIAL_ROLLING_BACK ||
                                config_trial->state == BUNDLE_CONFIG_TRIAL_ROLLED_BACK;
    const char *name = registry->settings.params.name;

    if (is_rolled_back && registry->bundle.differs_from_local_files)
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_REGISTRY_CONFIG_ROLLED_BACK,
            "registry \"%s\" failed with its new configuration (generation %llu) and was rolled "
            "back: %s",
            name, (unsigned long long)config_trial->other_version.generation,
            config_trial->failure_reason);
    if (config_trial->state == BUNDLE_CONFIG_TRIAL_NEW_AND_OLD_FAILED)
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_REGISTRY_ROLLBACK_FAILED,
            "registry \"%s\" fails with both its new configuration (generation %llu) and the "
            "previous one: %s",
            name, (unsigned long long)config_trial->generation, config_trial->failure_reason);
}

/*
 * Reports a registry that is not needed on this node now, but has failed or would be unable to
 * start after a failover.
 */
static void check_standby_registry(struct health_report *report,
                                   const struct world_registry *registry)
{
    const struct registry_status *status = &registry->status;
    const char *name = registry->settings.params.name;

    if (status->state == REGISTRY_FAILED)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_REGISTRY_FAILED,
                                "registry \"%s\" has failed on this node: %s%s", name,
                                status->detail, get_pull_through_cache_hint(registry));
    else if (status->state == REGISTRY_STOPPED &&
             (status->exit_cause == REGISTRY_EXIT_PORT_IN_USE ||
              status->exit_cause == REGISTRY_EXIT_START_REFUSED))
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_REGISTRY_CANNOT_START,
                                "registry \"%s\" is stopped here and would be unable to start: %s",
                                name, status->detail);
}

static unsigned get_pull_error(const struct world_registry *registry,
                               const struct probe_state *local_vip_probe,
                               const struct world_node *reporting_node)
{
    const char *name = registry->settings.vip_probe_name;

    return reporting_node ? peer_status_probe(&reporting_node->status, name)->image_pull_error
                          : local_vip_probe->pull_error;
}

/*
 * Reports that the registry responds at its virtual address, but a probe has found a problem that
 * prevents image pulls. Returns false if no node has found one.
 */
static bool check_for_failing_image_pulls(struct health_report *report,
                                          const struct world_registry *registry,
                                          const struct probe_state *local_vip_probe,
                                          enum world_vip_health reachability)
{
    const bool is_down = reachability == WORLD_VIP_UNREACHABLE;
    const bool fails_locally =
        local_vip_probe && world_vip_health_is_pull_failure(
                               report->world, registry, local_vip_probe->pull_error, report->now);
    const char *cause = fails_locally ? local_vip_probe->text : NULL;
    const struct world_node *reporting_node =
        cause ? NULL
              : world_vip_health_find_pull_failure(report->world, registry, report->now, &cause);

    if (!cause)
        return false;
    const unsigned pull_error = get_pull_error(registry, local_vip_probe, reporting_node);
    const uint16_t login_port = pull_error == PROBE_PULL_ERROR_TOKEN_SERVER
                                    ? settings_get_login_port(&registry->settings)
                                    : 0;
    char cause_with_port[HEALTH_TEXT_BYTES];

    if (login_port != 0) {
        strbuf_format_message(cause_with_port, sizeof(cause_with_port),
                              "%s; TCP port %u must be open to the clients and the nodes", cause,
                              login_port);
        cause = cause_with_port;
    }
    health_report_set_hint_detail(report, "%s%s%s", registry->settings.vip_probe_name,
                                  reporting_node ? " on " : "",
                                  reporting_node ? reporting_node->settings.name : "");
    health_report_add_issue(report, is_down ? HEALTH_DOWN : HEALTH_DEGRADED,
                            HEALTH_CODE_REGISTRY_VIP_PULLS_FAILING,
                            "pulls from registry \"%s\" %s at the VIP: %s",
                            registry->settings.params.name, is_down ? "fail" : "may fail", cause);
    return true;
}

/*
 * Reports whether clients reach the registry at its virtual address. This uses the probe results of
 * other nodes, because the Active node cannot test its own reachability.
 */
static void check_vip_reachability(struct health_report *report,
                                   const struct world_registry *registry)
{
    const struct probe_state *local_vip_probe =
        report->world->probes
            ? probe_set_find_state(report->world->probes, registry->settings.vip_probe_name)
            : NULL;
    const bool fails_locally = local_vip_probe && local_vip_probe->health == PROBE_HEALTH_DOWN;
    char names[128];
    const enum world_vip_health reachability =
        world_vip_health_evaluate(report->world, registry, report->now, names);

    if (check_for_failing_image_pulls(report, registry, local_vip_probe, reachability) &&
        reachability == WORLD_VIP_UNREACHABLE)
        return;
    if (names[0] == '\0')
        return;
    health_report_set_hint_detail(report, "%s%s", registry->settings.vip_probe_name,
                                  fails_locally ? "" : " on these nodes");
    health_report_add_issue(
        report, reachability == WORLD_VIP_UNREACHABLE ? HEALTH_DOWN : HEALTH_DEGRADED,
        HEALTH_CODE_REGISTRY_VIP_UNREACHABLE,
        "registry \"%s\" does not respond at the VIP when probed from %s%s%s%s",
        registry->settings.params.name, names,
        reachability == WORLD_VIP_PARTLY_REACHABLE ? ", but responds to other nodes" : "",
        fails_locally ? ": " : "", fails_locally ? local_vip_probe->text : "");
}

/*
 * Reports an expired or soon expiring TLS certificate. The warning comes weeks ahead because
 * renewal may be manual, and certbot may have failed for days.
 */
static void check_certificate_expiry(struct health_report *report,
                                     const struct world_registry *registry)
{
    const int64_t expiry_s = world_readiness_get_certificate_expiry(report->world, registry);
    const int64_t lifetime_s = world_readiness_get_certificate_lifetime(report->world, registry);
    const int64_t remaining_s = expiry_s - report->world->wall_ns / NS_PER_S;
    const char *name = registry->settings.params.name;
    char duration[DISPLAY_DURATION_TEXT_BYTES];

    if (expiry_s == 0 || remaining_s >= certificate_get_warning_s(lifetime_s))
        return;
    health_report_set_hint_detail(report, "%s", registry->settings.params.config_path);
    if (remaining_s < 0)
        health_report_add_issue(
            report, registry->should_run ? HEALTH_DOWN : HEALTH_DEGRADED,
            HEALTH_CODE_CERTIFICATE_EXPIRED,
            "the TLS certificate of registry \"%s\" expired %s ago: clients reject it", name,
            display_format_duration(-remaining_s * NS_PER_S, duration));
    else
        health_report_add_issue(report,
                                remaining_s < certificate_get_urgent_warning_s(lifetime_s)
                                    ? HEALTH_DEGRADED
                                    : HEALTH_NOTICE,
                                HEALTH_CODE_CERTIFICATE_EXPIRING,
                                "the TLS certificate of registry \"%s\" expires in %s", name,
                                display_format_duration(remaining_s * NS_PER_S, duration));
}

static void check_renewal(const struct health_report *report, const struct world_registry *registry)
{
    if (registry->renewal_failure.wall_ns != 0)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_RENEWAL_FAILED,
                                "the certificate was not renewed: %s",
                                registry->renewal_failure.cause.text);
}

static void check_client_view(struct health_report *report, const struct world_registry *registry)
{
    const struct probe_client_view view = world_client_view_get(report->world, registry);
    const bool is_rejected = view.certificate.verdict == CERTIFICATE_REJECTED;
    const char *name = registry->settings.params.name;

    if (is_rejected || view.certificate.verdict == CERTIFICATE_DOUBTFUL)
        health_report_add_issue(
            report, is_rejected ? HEALTH_DEGRADED : HEALTH_NOTICE, HEALTH_CODE_CERTIFICATE_UNUSABLE,
            "clients %s the TLS certificate of registry \"%s\": it %s",
            is_rejected ? "reject" : "may reject", name, view.certificate.reason);
    health_report_set_hint_detail(report, "%s", registry->settings.params.config_path);
    if (view.is_open)
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_REGISTRY_LOGIN_NOT_ENFORCED,
            "registry \"%s\" should require a login, but accepts requests without one", name);
}

static void check_registry_config(struct health_report *report,
                                  const struct world_registry *registry)
{
    const struct registry_status *status = &registry->status;
    const char *name = registry->settings.params.name;

    if (registry->has_launcher_status && status->config_read_error[0])
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_REGISTRY_FILES_UNREADABLE,
                                "cannot read the files that registry \"%s\" needs to start: %s",
                                name, status->config_read_error);
    health_report_set_hint_detail(report, "%s", registry->settings.params.config_path);
    if (registry->config_error[0])
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_REGISTRY_CONFIG_INVALID,
                                "cannot parse the configuration of registry \"%s\": %s", name,
                                registry->config_error);
    health_report_set_hint_detail(report, "%s",
                                  registry->bundle.differs_from_local_files
                                      ? "reghactl bundle diff"
                                      : "reghactl show registries on every node");
    /*
     * Report that the registry's configuration differs between nodes, unless the cluster key is
     * missing. The registry's secret is computed from that key, so it would always differ, and the
     * missing key is already reported.
     */
    if (registry->has_config_drift && !report->world->lacks_cluster_key)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_REGISTRY_CONFIG_DIFFERS,
                                "registry \"%s\" has configuration drift: %s", name,
                                registry->drift_description);
}

static void check_for_lost_login(struct health_report *report,
                                 const struct world_registry *registry)
{
    const struct settings_registry *settings = &registry->settings;

    if (settings->is_open && settings->requires_login)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_REGISTRY_LOGIN_LOST,
                                "registry \"%s\" %s, because its config.yml requires no login",
                                settings->params.name,
                                registry->status.pid != 0 ? "is open to anyone" : "does not start");
}

static void check_for_missing_login(struct health_report *report,
                                    const struct world_registry *registry)
{
    const char *name = registry->settings.params.name;

    if (!registry->settings.is_open)
        return;
    health_report_set_current_object(report, "registry", name);
    if (registry != world_find_default_registry(report->world))
        health_report_set_hint_detail(report, " --registry %s", name);
    health_report_add_issue(report, HEALTH_NOTICE, HEALTH_CODE_REGISTRY_NO_LOGIN,
                            "registry \"%s\" requires no login, so anyone who reaches it can %s",
                            name,
                            registry->settings.is_pull_through_cache ? "pull" : "pull and push");
}

static void check_registry_health(struct health_report *report,
                                  const struct world_registry *registry)
{
    const char *name = registry->settings.params.name;

    health_report_set_current_object(report, "registry", name);
    check_registry_operator_override(report, name);
    check_for_failed_config_trial(report, registry);
    health_report_set_hint_detail(report, PROCESS_STATE_DIR);
    if (registry->bundle.is_dir_unwritable)
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_REGISTRY_CONFIG_UNSAVED,
            "this node cannot store configuration changes of registry \"%s\" and does not count "
            "towards their quorum: %s",
            name, registry->bundle.replication_issue);
    if (registry->has_launcher_status && registry->status.readonly)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_REGISTRY_READ_ONLY,
                                "registry \"%s\" is read-only: pushes are refused", name);
    if (registry->has_launcher_status && registry->should_run)
        check_registry_that_should_run(report, registry);
    else if (registry->has_launcher_status)
        check_standby_registry(report, registry);
    if (registry->image_comparison.is_missing_locally)
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_REGISTRY_STORAGE_DIFFERS,
            "registry \"%s\" returns 404 for a test image that other nodes can read: this node "
            "uses different storage and gets no client connections",
            name);
    health_clients_set_vip_object(report, registry);
    report->is_cluster_wide = true;
    check_vip_reachability(report, registry);
    report->is_cluster_wide = false;
    health_report_set_current_object(report, "registry", name);
    check_renewal(report, registry);
    check_certificate_expiry(report, registry);
    check_client_view(report, registry);
    health_gc_report_issues(report, registry);
    check_for_lost_login(report, registry);
    check_for_missing_login(report, registry);
    check_registry_config(report, registry);
}

static const char *describe_nfs_restriction(const struct world_registry *registry, uint8_t faults)
{
    if (!(faults & NFS_FAULTS_STALE_CACHE) || !registry->settings.is_load_balanced)
        return "";
    return registry->is_sole_server ? ", and this node takes all connections"
                                    : ", and this node takes no connections while another does";
}

static void check_storage_mount(struct health_report *report, const struct world_registry *registry)
{
    const struct probe_state *probe = world_storage_mount_find_probe(report->world, registry);

    if (!probe)
        return;
    const struct nfs_mount *nfs = &probe->mount.nfs;
    const struct nfs_remedy remedy = nfs_format_remedy(nfs->faults);

    health_report_set_current_object(report, "registry", registry->settings.params.name);
    if (world_storage_mount_is_hung(probe))
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_FILE_SERVER_UNRESPONSIVE,
                                "the %s %s does not respond, so pulls and pushes hang",
                                nfs->is_nfs ? "NFS server" : "file system of",
                                nfs->is_nfs ? nfs->source : probe->params.url);
    health_report_set_hint_detail(report, "%s", remedy.text);
    if (nfs->faults != 0)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_NFS_OPTIONS_UNSAFE,
                                "unsafe NFS mount options (%s): gc is refused%s", remedy.text,
                                describe_nfs_restriction(registry, nfs->faults));
}

void health_registry_report_issues(struct health_report *report)
{
    for (size_t i = 0; i < report->world->registry_count; i++) {
        health_space_report_issues(report, report->world->registries[i]);
        check_storage_mount(report, report->world->registries[i]);
        check_registry_health(report, report->world->registries[i]);
        health_cache_report_issues(report, report->world->registries[i]);
    }
}

static const char *get_storage_host_name(const struct breaker_view_peer *peer)
{
    return peer->node_name[0] != '\0' ? peer->node_name : peer->label;
}

/*
 * Reports a storage server whose host refuses connections. A server that has never answered is only
 * a note, because by default every node is assumed to run one.
 */
static void check_for_stopped_storage_server(struct health_report *report,
                                             const struct breaker_view_peer *peer)
{
    const char *host = peer->node_name[0] != '\0' ? peer->node_name : "its host";

    if (!peer->is_refusing_connections)
        return;
    health_report_set_peer_object(report, "breaker", peer->label);
    report->host_name = get_storage_host_name(peer);
    if (peer->last_reply_at.ns == 0)
        health_report_add_issue(report, HEALTH_NOTICE, HEALTH_CODE_STORAGE_SERVER_MISSING,
                                "no storage server runs on %s: %s refuses connections", host,
                                peer->label);
    else if (world_has_storage_server_stopped(peer, report->now))
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_STORAGE_SERVER_STOPPED,
                                "the storage server on %s has stopped: %s refuses connections",
                                host, peer->label);
}

static const char *describe_why_breaker_is_closed(enum breaker_reason reason)
{
    static const char *const texts[BREAKER_REASON_COUNT] = {
        [BREAKER_REASON_TIMEOUT_NOT_EXPIRED] = "the timeout has not expired yet",
        [BREAKER_REASON_PEER_IS_LOCAL_HOST] = "the server is on this host",
        [BREAKER_REASON_NO_PEER_ANSWERS] = "no other storage server responds either",
        [BREAKER_REASON_TOO_MANY_PEERS_UNAVAILABLE] = "too many storage servers are unavailable",
        [BREAKER_REASON_BACKOFF] = "the breaker was open recently and is backing off",
        [BREAKER_REASON_DISABLED] =
            "the breaker is disabled while this node cannot exchange heartbeats",
    };

    return reason < BREAKER_REASON_COUNT && texts[reason] ? texts[reason]
                                                          : breaker_reason_name(reason);
}

/* Reports the health issues of one storage server and its circuit breaker. */
static void check_storage_peer_health(struct health_report *report,
                                      const struct breaker_view_peer *peer)
{
    const struct breaker_view *breakers = &report->world->breakers;

    if (peer->verdict.state != BREAKER_OPEN && health_minio_is_peer_beyond_cut(report, peer))
        return;
    health_report_set_current_object(report, "breaker", peer->label);
    report->host_name = get_storage_host_name(peer);
    if (peer->verdict.state == BREAKER_OPEN)
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_BREAKER_OPEN,
            "storage server %s (%s) does not respond; its circuit breaker has been open %s",
            peer->label, peer->node_name,
            health_report_format_since(report, peer->state_entered_at.ns).text);
    else if (peer->unanswered_since.ns != 0 && peer->verdict.is_suspect &&
             monotime_since(peer->unanswered_since, report->now) >= HEALTH_STATE_MISMATCH_GRACE_NS)
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_STORAGE_SERVER_UNRESPONSIVE,
            "storage server %s (%s) has not responded %s, but its circuit breaker stays closed: "
            "%s",
            peer->label, peer->node_name,
            health_report_format_since(report, peer->unanswered_since.ns).text,
            describe_why_breaker_is_closed(peer->verdict.reason));
    /* An idle storage may have no connections, so their absence matters only during an outage. */
    if (peer->verdict.state == BREAKER_OPEN && breakers->has_kernel_status &&
        breakers->is_supported && !world_would_breaker_affect_peer(breakers, peer))
        health_report_add_issue(
            report, HEALTH_NOTICE, HEALTH_CODE_BREAKER_INEFFECTIVE,
            "the open circuit breaker has no effect on this node, because no connection to "
            "storage server %s was seen",
            peer->label);
    check_for_stopped_storage_server(report, peer);
}

void health_registry_report_breaker_issues(struct health_report *report)
{
    const struct breaker_view *breakers = &report->world->breakers;

    health_report_set_current_object(report, "breaker", "");
    if (breakers->peer_count > 0 && breakers->has_kernel_status && !breakers->is_supported)
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_BREAKER_UNSUPPORTED,
            "this kernel does not support the circuit breaker: pulls stall if a storage host "
            "dies");
    for (size_t i = 0; i < breakers->peer_count; i++)
        check_storage_peer_health(report, &breakers->peers[i]);
}

void health_registry_report_garage_issues(struct health_report *report)
{
    static const struct {
        const char *name;
        enum health_level level;
        enum health_code code;
    } topics[CHECK_GARAGE_TOPIC_COUNT] = {
        [CHECK_GARAGE_READABLE] = {"file", HEALTH_NOTICE, HEALTH_CODE_GARAGE_UNCHECKED},
        [CHECK_GARAGE_CONSISTENCY] = {"mode", HEALTH_DEGRADED, HEALTH_CODE_GARAGE_INCONSISTENT},
        [CHECK_GARAGE_FLUSHING] = {"fsync", HEALTH_DEGRADED, HEALTH_CODE_GARAGE_NOT_DURABLE},
        [CHECK_GARAGE_COPIES] = {"copies", HEALTH_NOTICE, HEALTH_CODE_GARAGE_FEW_COPIES},
        [CHECK_GARAGE_RECOVERY] = {"recovery", HEALTH_NOTICE,
                                   HEALTH_CODE_GARAGE_RECOVERY_UNPREPARED},
    };
    const struct garage_watch *watch = &report->world->garage;
    struct check_garage_finding finding;

    for (enum check_garage_topic i = 0; watch->has_server && i < CHECK_GARAGE_TOPIC_COUNT; i++) {
        if (!check_garage_examine(i, &watch->server, watch->node_count, &finding))
            continue;
        health_report_set_current_object(report, "garage", topics[i].name);
        health_report_set_hint_detail(report, "%s", finding.remedy);
        health_report_add_issue(report, topics[i].level, topics[i].code, "%s", finding.problem);
    }
    if (!garage_watch_is_unanswered(watch))
        return;
    health_report_set_current_object(report, "garage", topics[CHECK_GARAGE_READABLE].name);
    health_report_set_hint_detail(report, "journalctl -u regha-store, then run systemctl start "
                                          "regha-store.path, or restart regha-init");
    health_report_add_issue(report, HEALTH_NOTICE, HEALTH_CODE_GARAGE_UNCHECKED,
                            "Garage's durability is unchecked: its settings have not been read");
}
