/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Raises every health code. Each case of the inject_*_fault() functions changes a healthy world so
 * that it has the issue of one code; they return false for the codes of other groups.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/console/health/health.h"
#include "supervisord/console/health/remedy.h"
#include "supervisord/world/client_ports.h"
#include "tests/supervisord/world_fixture.h"

#define AGO(seconds)          monotime_add(fixture.now, -(seconds)*NS_PER_S)
#define SET_TEXT(array, text) snprintf(array, sizeof(array), "%s", text)

static struct world_fixture fixture;
static struct world *const world = &fixture.world;
static struct world_node *const peer = &fixture.peers[2], *const active_peer = &fixture.peers[0];
static struct world_router *const active = &fixture.routers[0], *const backup = &fixture.routers[1];
static struct world_registry *const registry = &fixture.registries[0];
static struct probe_state *const storage_probe = &fixture.probes.states[2];
static struct probe_state *const registry_probe = &fixture.probes.states[3];
static struct world_lb_port *const lb_port = &fixture.world.lb_ports[0];
static struct breaker_view_peer *const server = &fixture.world.breakers.peers[0];

static void add_conflict(const struct address *address)
{
    active->conflicts[0].last_report = (struct vrrp_address_conflict){
        .was_local_address = true, .address = *address, .count = 2, .detected_ns = AGO(1).ns};
    active->conflicts[0].previous_report_ns = AGO(12).ns;
}

static void make_ineligible(struct world_router *router, enum failover_reason cause)
{
    router->is_eligible = false;
    router->eligibility_cause = cause;
}

static void fail_storage_probe(enum probe_storage_access read_access)
{
    storage_probe->params.type = PROBE_TYPE_S3;
    storage_probe->health = PROBE_HEALTH_DOWN;
    storage_probe->read_access = read_access;
    storage_probe->write_access = PROBE_STORAGE_ACCESS_FAILS;
}

static void block_local_port(void)
{
    static struct probe_params probe = {.name = "registry-vip", .url = "http://192.0.2.1:5000/"};

    world_fixture_set_vip_probe(&fixture, 0, PROBE_HEALTH_UP);
    fixture.settings.probes = &probe;
    fixture.settings.probe_count = 1;
    assert_int_equal(address_parse("192.0.2.1", &registry->settings.vip), 0);
    active_peer->status.client_port_count = 1;
    active_peer->status.client_ports[0] = (struct peer_status_client_port){
        .id = world_client_ports_list(world, registry).items[0].id,
        .node_hashes = {0, peer_status_hash_name("n2"), peer_status_hash_name("n3")},
        .states = {YIELD_PORT_UNKNOWN, YIELD_PORT_BLOCKED, YIELD_PORT_OPEN},
    };
}

static bool inject_node_fault(int code)
{
    switch (code) {
    case HEALTH_CODE_REGHAD_STOPPING:
        world->is_stopping = true;
        return true;
    case HEALTH_CODE_PROCESS_UNAVAILABLE:
        world->processes[WORLD_PROCESS_NET].is_connected = false;
        return true;
    case HEALTH_CODE_PROCESS_RESTARTED:
        world->processes[WORLD_PROCESS_NET].restart_count = 1;
        return true;
    case HEALTH_CODE_PROCESS_OOM_KILLED:
        world->oom = (struct oom_history){.victim_count = 1, .victims = {{"reghad", fixture.now}}};
        return true;
    case HEALTH_CODE_RESTART_NEEDED:
        SET_TEXT(world->replaced_programs.names, "garage");
        return true;
    case HEALTH_CODE_NODE_ADDRESS_MISSING:
        world->is_waiting_for_node_address = true;
        return true;
    case HEALTH_CODE_CONFIG_RELOAD_FAILED:
        world->reload_stats.last_succeeded = false;
        return true;
    case HEALTH_CODE_CONFIG_EMPTY:
        world->router_count = world->registry_count = 0;
        return true;
    case HEALTH_CODE_REQUIREMENT_UNMET:
        world->requirements.root_mounts = 1;
        for (size_t i = 0; i < world->node_count; i++)
            world->nodes[i]->status.requirements.separate_mounts = 1;
        return true;
    case HEALTH_CODE_CONFIG_OUTDATED:
        world->shared_config.outdated_since = AGO(60);
        return true;
    case HEALTH_CODE_CONFIG_NOT_APPLIED:
        world->shared_config.edited_since = AGO(60);
        return true;
    case HEALTH_CODE_CONFIG_CONFLICT:
        world->shared_config.install.status = BUNDLE_INSTALL_CONFLICT;
        return true;
    case HEALTH_CODE_NODE_OUTDATED:
        world->outdated.state = OUTDATED_KEY;
        return true;
    case HEALTH_CODE_NODE_REMOVED:
        world->outdated.state = OUTDATED_REMOVED;
        return true;
    case HEALTH_CODE_CLUSTER_UNFINISHED:
        world->is_draft = true;
        world->nodes[0]->last_seen_at.ns = 0;
        return true;
    case HEALTH_CODE_STORE_UNFINISHED:
        snprintf(world->pending_store_work, sizeof(world->pending_store_work), "is being changed");
        return true;
    case HEALTH_CODE_CLUSTER_KEY_MISSING:
        world->lacks_cluster_key = true;
        return true;
    case HEALTH_CODE_ROTATION_UNFINISHED:
        world->key_rotation_step_at = AGO(60);
        return true;
    case HEALTH_CODE_FIREWALL_HAS_REGHA_TABLES:
        world->boot_ruleset.path = "/etc/nftables.conf";
        return true;
    default:
        return false;
    }
}

static bool inject_override_fault(int code)
{
    switch (code) {
    case HEALTH_CODE_NODE_DRAINED:
        world->overrides.mode = OPERATOR_MODE_DRAINED;
        return true;
    case HEALTH_CODE_NODE_PAUSED:
        world->overrides.paused_at_wall_ns = world->wall_ns;
        world->overrides.paused_until_wall_ns = OPERATOR_PAUSE_FOREVER;
        return true;
    case HEALTH_CODE_PROBE_DISABLED:
        SET_TEXT(world->overrides.disabled_probes[0].name, "minio-read");
        world->overrides.disabled_probe_count = 1;
        return true;
    case HEALTH_CODE_REGISTRY_OVERRIDDEN:
        SET_TEXT(world->overrides.registry_overrides[0].name, "registry");
        world->overrides.registry_overrides[0].run_override = OPERATOR_RUN_OVERRIDE_STOP;
        world->overrides.registry_override_count = 1;
        return true;
    case HEALTH_CODE_OVERRIDES_LOST:
        world->are_saved_overrides_lost = true;
        return true;
    case HEALTH_CODE_OVERRIDES_UNSAVED:
        world->has_unsaved_overrides = true;
        return true;
    default:
        return false;
    }
}

static bool inject_peer_fault(int code)
{
    switch (code) {
    case HEALTH_CODE_PEER_PROBLEM:
        world_fixture_add_peer_issue(&fixture, 2, 7, "disk full");
        return true;
    case HEALTH_CODE_PEER_MORE_PROBLEMS:
        peer->status.health.total_issue_count = 1;
        return true;
    case HEALTH_CODE_PEER_UNREACHABLE:
        peer->is_reachable = false;
        return true;
    case HEALTH_CODE_PEER_HEARTBEATS_BLOCKED:
        active_peer->is_reachable = false;
        return true;
    case HEALTH_CODE_PEERS_NEVER_SEEN:
        for (size_t i = 0; i < world->node_count; i++)
            fixture.peers[i].last_seen_at.ns = 0;
        return true;
    case HEALTH_CODE_PEER_SHUT_DOWN:
        peer->is_reachable = false;
        peer->is_shutting_down = true;
        return true;
    case HEALTH_CODE_PEER_STATUS_MISSING:
        peer->reachability_changed_at = peer->status_received_at = AGO(60);
        return true;
    case HEALTH_CODE_PEER_KEY_DIFFERS:
        peer->is_reachable = false;
        peer->wrong_key_seen_at = fixture.now;
        return true;
    case HEALTH_CODE_PEER_OUTDATED:
        peer->is_reachable = false;
        peer->retired_key_seen_at = fixture.now;
        return true;
    case HEALTH_CODE_PEER_REMOVED:
        SET_TEXT(world->removed_sender.node.name, "n9");
        assert_int_equal(address_parse("10.0.0.19", &world->removed_sender.node.address), 0);
        world->removed_sender.seen_at = fixture.now;
        return true;
    case HEALTH_CODE_PEER_UNLISTED:
        fixture.peers[1].unlisted_sender_seen_at = fixture.now;
        return true;
    case HEALTH_CODE_PEER_CONFIG_DIFFERS:
        peer->status.settings_hash = 7;
        return true;
    case HEALTH_CODE_PEER_CLOCK_SKEWED:
        peer->clock_ahead_ns = 60 * NS_PER_S;
        return true;
    default:
        return false;
    }
}

static bool inject_router_fault(int code)
{
    switch (code) {
    case HEALTH_CODE_ROUTER_STATE_UNKNOWN:
        backup->has_vrrp_status = false;
        return true;
    case HEALTH_CODE_ROUTER_ORPHANED:
        backup->status.is_reghad_lost = true;
        return true;
    case HEALTH_CODE_ROUTER_OUT_OF_ELECTION:
        backup->status.state = VRRP_INITIALIZE;
        return true;
    case HEALTH_CODE_ROUTER_NO_ACTIVE_NODE:
        backup->status.active_address.family = 0;
        return true;
    case HEALTH_CODE_ROUTER_INELIGIBLE:
        make_ineligible(backup, FAILOVER_REASON_DRAINED);
        return true;
    case HEALTH_CODE_ROUTER_NO_SUCCESSOR:
        make_ineligible(active, FAILOVER_REASON_REGISTRY_FAILED);
        return true;
    case HEALTH_CODE_ROUTER_DEPENDENCY_FAILED:
        make_ineligible(active, FAILOVER_REASON_DEPENDENCY_FAILED);
        return true;
    case HEALTH_CODE_ROUTER_ADVERTS_MISSING:
        backup->status.is_missing_adverts = true;
        return true;
    case HEALTH_CODE_ROUTER_STALLED:
        active->status.last_stall_at_ns = AGO(5).ns;
        return true;
    case HEALTH_CODE_SPLIT_BRAIN:
        peer->active_router_count = 1;
        peer->active_routers[0] = (struct world_node_active_router){51, AF_INET, AGO(60)};
        return true;
    case HEALTH_CODE_SPLIT_BRAIN_SUSPECTED:
        active->last_advert_mismatch_at = fixture.now;
        return true;
    default:
        return false;
    }
}

static bool inject_address_fault(int code)
{
    switch (code) {
    case HEALTH_CODE_ADVERT_SENDER_UNKNOWN:
        active->counters.discarded[VRRP_DROP_UNKNOWN_SOURCE] = 1;
        return true;
    case HEALTH_CODE_ADVERT_OWN_ADDRESS:
        active->counters.discarded[VRRP_DROP_OWN_SOURCE] = 1;
        return true;
    case HEALTH_CODE_ADVERT_VERSION_MISMATCH:
        active->counters.discarded[VRRP_DROP_VERSION_MISMATCH] = 1;
        return true;
    case HEALTH_CODE_ADVERT_PASSWORD_MISMATCH:
        active->counters.discarded[VRRP_DROP_AUTHENTICATION] = 1;
        return true;
    case HEALTH_CODE_ADVERT_SETTINGS_MISMATCH:
        active->counters.discarded[VRRP_DROP_INTERVAL_MISMATCH] = 1;
        return true;
    case HEALTH_CODE_NODE_ADDRESS_CONFLICT:
        active->status.source = fixture.nodes[1].address;
        add_conflict(&active->status.source);
        return true;
    case HEALTH_CODE_VIP_CONFLICT:
        add_conflict(&active->address_status.addresses[0]);
        return true;
    case HEALTH_CODE_VIP_NOT_ADDED:
        active->address_status.is_converged = false;
        return true;
    case HEALTH_CODE_VIP_NOT_REMOVED:
        backup->address_status.is_converged = false;
        return true;
    case HEALTH_CODE_VIP_PING_UNANSWERED:
        backup->vip_ping.miss_count = 3;
        return true;
    case HEALTH_CODE_SELF_FENCING_MISSING:
        active->address_status.has_self_fencing = false;
        return true;
    default:
        return false;
    }
}

static bool inject_lb_fault(int code)
{
    switch (code) {
    case HEALTH_CODE_LB_SETUP_FAILED:
        lb_port->status.state = NET_LB_RULES_REJECTED;
        return true;
    case HEALTH_CODE_LB_SUSPENDED:
        lb_port->suspension.cause = LB_SUSPENSION_TTL_REWRITTEN;
        return true;
    case HEALTH_CODE_LB_MEMORY_FULL:
        lb_port->admission.delaying_until.ns = INT64_MAX;
        return true;
    case HEALTH_CODE_LB_PEER_SUSPENDED:
        lb_port->nodes[0].port_status.quality.suspension_cause = LB_SUSPENSION_TTL_REWRITTEN;
        return true;
    case HEALTH_CODE_LB_PEER_NOT_SET_UP:
        lb_port->nodes[0].state = LB_NODE_NOT_PARTICIPATING;
        return true;
    case HEALTH_CODE_LB_FORWARDING_BLOCKED:
        lb_port->nodes[0].state = LB_NODE_FORWARDING_PATH_DOWN;
        return true;
    case HEALTH_CODE_LB_ACTIVE_NOT_RECEIVING:
        lb_port->router = backup;
        lb_port->nodes[0].state = LB_NODE_FORWARDING_PATH_DOWN;
        return true;
    case HEALTH_CODE_LB_NODE_EJECTED:
        lb_port->outliers.nodes[0].verdict.cause = LB_OUTLIER_HANDSHAKES;
        return true;
    default:
        return false;
    }
}

static void report_client_view(struct probe_client_view view)
{
    registry_probe->client_view = view;
    registry_probe->outcome = PROBE_OUTCOME_SUCCESS;
    registry_probe->attempt_started_at.ns = registry->status.started_ns + 1;
}

static bool inject_registry_fault(int code)
{
    switch (code) {
    case HEALTH_CODE_REGISTRY_STARTING:
        registry->status.state = REGISTRY_STARTING;
        registry->status.started_ns = fixture.now.ns;
        return true;
    case HEALTH_CODE_REGISTRY_NOT_READY:
        registry_probe->last_success_started_at.ns = 0;
        return true;
    case HEALTH_CODE_REGISTRY_NOT_RUNNING:
        registry->status.state = REGISTRY_BACKOFF;
        return true;
    case HEALTH_CODE_REGISTRY_FAILED:
        registry->should_run = false;
        registry->status.state = REGISTRY_FAILED;
        return true;
    case HEALTH_CODE_REGISTRY_CANNOT_START:
        registry->should_run = false;
        registry->status.state = REGISTRY_STOPPED;
        registry->status.exit_cause = REGISTRY_EXIT_PORT_IN_USE;
        return true;
    case HEALTH_CODE_REGISTRY_UNHEALTHY:
        registry_probe->health = PROBE_HEALTH_DOWN;
        return true;
    case HEALTH_CODE_REGISTRY_SLOW:
        registry_probe->health = PROBE_HEALTH_DOWN;
        registry->hang.verdict = HANG_VERDICT_SLOW;
        return true;
    case HEALTH_CODE_REGISTRY_READ_ONLY:
        registry->status.readonly = true;
        return true;
    case HEALTH_CODE_CLIENT_PORT_BLOCKED:
        block_local_port();
        return true;
    case HEALTH_CODE_VIP_NOT_SERVED:
    case HEALTH_CODE_REGISTRY_VIP_UNREACHABLE:
        world_fixture_set_vip_probe(&fixture, 0, PROBE_HEALTH_DOWN);
        return true;
    case HEALTH_CODE_REGISTRY_VIP_PULLS_FAILING:
        world_fixture_set_vip_probe(&fixture, 0, PROBE_HEALTH_UP);
        active_peer->status.probes[0].image_pull_error = PROBE_PULL_ERROR_REDIRECT_FAILED;
        return true;
    case HEALTH_CODE_REGISTRY_LOGIN_LOST:
        registry->settings.is_open = registry->settings.requires_login = true;
        return true;
    case HEALTH_CODE_REGISTRY_NO_LOGIN:
        registry->settings.is_open = true;
        return true;
    case HEALTH_CODE_REGISTRY_LOGIN_NOT_ENFORCED:
        registry->settings.is_config_parsed = true;
        SET_TEXT(registry->status.running_config_digest, "a");
        SET_TEXT(registry->bundle.digest, "a");
        report_client_view((struct probe_client_view){.is_open = true});
        return true;
    case HEALTH_CODE_CERTIFICATE_UNUSABLE:
        report_client_view((struct probe_client_view){
            .certificate = {CERTIFICATE_REJECTED, "has no subjectAltName"}});
        return true;
    case HEALTH_CODE_CERTIFICATE_EXPIRING:
        registry_probe->certificate_expiry_s = world->wall_ns / NS_PER_S + 60;
        return true;
    case HEALTH_CODE_CERTIFICATE_EXPIRED:
        registry_probe->certificate_expiry_s = world->wall_ns / NS_PER_S - 60;
        return true;
    case HEALTH_CODE_NAME_MISSING:
        registry->settings.issuer_port = 5002;
        return true;
    case HEALTH_CODE_NAME_UNRESOLVED:
        SET_TEXT(registry->settings.public_name, "registry.example.org");
        SET_TEXT(registry->lookup.name, "registry.example.org");
        registry->lookup.result = NAME_LOOKUP_FAILED;
        return true;
    case HEALTH_CODE_UPSTREAM_LOGIN_FAILED:
        SET_TEXT(registry->settings.cache.upstream.origin, "https://upstream.example");
        registry->cache.upstream.has_bad_login = true;
        return true;
    case HEALTH_CODE_UPSTREAM_UNREACHABLE:
        SET_TEXT(registry->settings.upstream_probe_name, "minio-read");
        storage_probe->health = PROBE_HEALTH_DOWN;
        return true;
    default:
        return false;
    }
}

static bool inject_registry_config_fault(int code)
{
    switch (code) {
    case HEALTH_CODE_CACHE_SIZE:
    case HEALTH_CODE_CACHE_UNTRIMMED:
    case HEALTH_CODE_CACHE_GIVES_WAY:
        registry->settings.cache =
            (struct settings_cache){.size_mib = 1024, .upstream.origin = "https://a.example"};
        if (code == HEALTH_CODE_CACHE_UNTRIMMED)
            SET_TEXT(registry->cache.error, "node n2 is unreachable");
        if (code == HEALTH_CODE_CACHE_GIVES_WAY)
            registry->space.worst_level = FREE_SPACE_FULL;
        return true;
    case HEALTH_CODE_REGISTRY_FILES_UNREADABLE:
        SET_TEXT(registry->status.config_read_error, "permission denied");
        return true;
    case HEALTH_CODE_REGISTRY_CONFIG_INVALID:
        SET_TEXT(registry->config_error, "line 3: no mapping");
        return true;
    case HEALTH_CODE_REGISTRY_CONFIG_DIFFERS:
        registry->has_config_drift = true;
        return true;
    case HEALTH_CODE_REGISTRY_CONFIG_ROLLED_BACK:
        registry->bundle.config_trial.state = BUNDLE_CONFIG_TRIAL_ROLLED_BACK;
        registry->bundle.differs_from_local_files = true;
        return true;
    case HEALTH_CODE_REGISTRY_ROLLBACK_FAILED:
        registry->bundle.config_trial.state = BUNDLE_CONFIG_TRIAL_NEW_AND_OLD_FAILED;
        return true;
    case HEALTH_CODE_REGISTRY_CONFIG_UNSAVED:
        registry->bundle.is_dir_unwritable = true;
        return true;
    default:
        return false;
    }
}

static bool inject_proxy_fault(int code)
{
    switch (code) {
    case HEALTH_CODE_CLIENT_FILTER_MISSING:
        registry->filter.failure = "regha-net does not respond";
        return true;
    case HEALTH_CODE_CLIENT_FILTER_FLUSHABLE:
        registry->filter.is_flushable = true;
        return true;
    case HEALTH_CODE_PROXY_RULES_REJECTED:
        SET_TEXT(fixture.world.proxy.nginx_err.text, "unknown directive");
        return true;
    case HEALTH_CODE_PROXY_RULES_UNUSED:
        registry->settings.has_proxy_rules = true;
        return true;
    case HEALTH_CODE_PROXY_WEB_MISSING:
        SET_TEXT(fixture.world.proxy.web_err.text, "status 404");
        return true;
    case HEALTH_CODE_PROXY_FILES_DIFFER:
        fixture.world.proxy.hashes.local_rules = 1;
        peer->status.proxy.local_rules = 2;
        return true;
    default:
        return false;
    }
}

static bool inject_probe_fault(int code)
{
    switch (code) {
    case HEALTH_CODE_PROBE_DOWN:
        fixture.probes.states[0].health = PROBE_HEALTH_DOWN;
        return true;
    case HEALTH_CODE_PROBE_INCONCLUSIVE:
        storage_probe->health = PROBE_HEALTH_UNKNOWN;
        return true;
    case HEALTH_CODE_PROBE_LOGIN_MISSING:
        registry_probe->storage_test_skipped = true;
        return true;
    case HEALTH_CODE_PROBE_IMAGE_MISSING:
        registry_probe->params.type = PROBE_TYPE_HARBOR;
        registry_probe->image_presence = PROBE_IMAGE_NOT_FOUND;
        return true;
    case HEALTH_CODE_PUBLIC_URL_FAILING:
    case HEALTH_CODE_PUBLIC_URL_UNCHECKED:
        registry->check.pull.state = code == HEALTH_CODE_PUBLIC_URL_FAILING
                                         ? CHECK_VERDICT_FAILS
                                         : CHECK_VERDICT_OUT_OF_REACH;
        return true;
    case HEALTH_CODE_CLIENTS_FAILING:
    case HEALTH_CODE_CLIENTS_REFUSED:
        world_fixture_add_client_errors(&fixture, code == HEALTH_CODE_CLIENTS_FAILING ? 500 : 403,
                                        "alice");
        return true;
    case HEALTH_CODE_PROXY_DOWN:
        SET_TEXT(registry->settings.proxy_probe_name, "minio-read");
        storage_probe->health = PROBE_HEALTH_DOWN;
        return true;
    case HEALTH_CODE_PROBE_PULL_FAILED:
        registry_probe->pull_error = PROBE_PULL_ERROR_REDIRECT_FAILED;
        return true;
    case HEALTH_CODE_REGISTRY_READS_FAILING:
        registry_probe->outcome = PROBE_OUTCOME_FAILURE;
        registry_probe->failure_origin = PROBE_FAILURE_ORIGIN_STORAGE_ERROR;
        return true;
    case HEALTH_CODE_REGISTRY_STORAGE_DIFFERS:
        registry->image_comparison.is_missing_locally = true;
        return true;
    default:
        return false;
    }
}

static bool inject_storage_fault(int code)
{
    switch (code) {
    case HEALTH_CODE_STORAGE_UNREADABLE:
        fail_storage_probe(PROBE_STORAGE_ACCESS_FAILS);
        world->node_count = 0;
        return true;
    case HEALTH_CODE_STORAGE_UNWRITABLE:
        fail_storage_probe(PROBE_STORAGE_ACCESS_WORKS);
        return true;
    case HEALTH_CODE_STORAGE_QUOTA_REACHED:
        fail_storage_probe(PROBE_STORAGE_ACCESS_WORKS);
        storage_probe->is_quota_reached = true;
        return true;
    case HEALTH_CODE_STORAGE_SPACE_LOW:
    case HEALTH_CODE_STORAGE_FULL:
        registry->space.disk_count = 1;
        registry->space.disks[0].verdict = (struct free_space_verdict){
            code == HEALTH_CODE_STORAGE_FULL ? FREE_SPACE_FULL : FREE_SPACE_LOW, .refuse_below = 1};
        return true;
    case HEALTH_CODE_STORAGE_SPACE_UNKNOWN:
        registry->settings.store.needs_disk_discovery = true;
        registry->space.disk_count = 0;
        return true;
    case HEALTH_CODE_STORAGE_LOSES_WRITES:
        registry->space.level = FREE_SPACE_LOSING_WRITES;
        return true;
    case HEALTH_CODE_FILE_SERVER_UNRESPONSIVE:
        memcpy(registry->settings.directory_probe_name, storage_probe->params.name,
               PROBE_NAME_BYTES);
        storage_probe->health = PROBE_HEALTH_DOWN;
        storage_probe->reason = PROBE_REASON_TIMEOUT;
        return true;
    case HEALTH_CODE_NFS_OPTIONS_UNSAFE:
        memcpy(registry->settings.directory_probe_name, storage_probe->params.name,
               PROBE_NAME_BYTES);
        storage_probe->mount.nfs.faults = NFS_FAULT_NOLOCK;
        return true;
    case HEALTH_CODE_STORAGE_NODES_OFFLINE:
        storage_probe->store_kind = STORE_KIND_GARAGE;
        storage_probe->has_offline_storage_nodes = true;
        return true;
    default:
        return false;
    }
}

static bool inject_storage_server_fault(int code)
{
    switch (code) {
    case HEALTH_CODE_STORAGE_SERVER_STOPPED:
        world->breakers.peers[1].is_refusing_connections = true;
        return true;
    case HEALTH_CODE_STORAGE_SERVER_CUT_OFF:
        world->own_server.quorum_count = 1;
        SET_TEXT(world->own_server.quorums[0].probe_name, "minio-read");
        world->own_server.quorums[0].state.verdict = QUORUM_MISSING_LOCALLY;
        return true;
    case HEALTH_CODE_MINIO_NOT_DURABLE:
        world->own_server.lacks_dirsync = true;
        return true;
    case HEALTH_CODE_STORAGE_DRIVE_OFFLINE:
        world->own_server.offline_drive = WORLD_OFFLINE_DRIVE_HERE;
        return true;
    case HEALTH_CODE_STORAGE_SERVER_MISSING:
        server->is_refusing_connections = true;
        server->last_reply_at.ns = 0;
        return true;
    case HEALTH_CODE_STORAGE_SERVER_UNRESPONSIVE:
        server->unanswered_since = AGO(5);
        server->verdict.is_suspect = true;
        return true;
    case HEALTH_CODE_BREAKER_OPEN:
        server->verdict.state = BREAKER_OPEN;
        return true;
    case HEALTH_CODE_BREAKER_INEFFECTIVE:
        server->verdict.state = BREAKER_OPEN;
        server->has_seen_connection = false;
        return true;
    case HEALTH_CODE_BREAKER_UNSUPPORTED:
        world->breakers.is_supported = false;
        return true;
    default:
        return false;
    }
}

static bool inject_gc_fault(int code)
{
    switch (code) {
    case HEALTH_CODE_TAG_BROKEN:
        registry->gc.broken_tags = (struct gc_broken_tags){true, 1, "app:1", "app@sha256:0a"};
        return true;
    case HEALTH_CODE_GC_UNFINISHED:
        registry->gc.interrupted_at = fixture.now;
        return true;
    case HEALTH_CODE_GC_OVERDUE:
        registry->gc.lag =
            (struct gc_schedule_lag){.due_ns = world->wall_ns - NS_PER_HOUR, .is_overdue = true};
        return true;
    case HEALTH_CODE_GC_UNCONFIRMED:
        registry->gc.is_retention_skipped = true;
        return true;
    case HEALTH_CODE_REGISTRY_UNMAINTAINED:
        registry->settings.major_version = 2;
        return true;
    case HEALTH_CODE_REDIRECT_UNENCRYPTED:
        registry->bundle.requests_plain_redirects = true;
        return true;
    case HEALTH_CODE_GC_UNSCHEDULED:
    case HEALTH_CODE_BACKUP_MISSING:
        registry->settings.is_gc_interval_set = registry->settings.is_backup_interval_set = false;
        return true;
    case HEALTH_CODE_BACKUP_FAILED:
        registry->backup_failure = (struct err){"/srv/backup has no backup"};
        return true;
    case HEALTH_CODE_BACKUP_SPACE_LOW:
        registry->backup_findings.is_space_low = true;
        registry->settings.backup.interval_ns = NS_PER_HOUR;
        return true;
    case HEALTH_CODE_BACKUP_DAMAGED:
    case HEALTH_CODE_BACKUP_HEALED:
    case HEALTH_CODE_BACKUP_ARCHIVED:
    case HEALTH_CODE_BACKUP_MISDATED:
        registry->backup_findings = (struct backup_findings){
            .damaged_count = code == HEALTH_CODE_BACKUP_DAMAGED,
            .damaged_names = "20260102T030405Z",
            .healed_wall_ns =
                code == HEALTH_CODE_BACKUP_HEALED ? fixture.world.wall_ns - NS_PER_HOUR : 0,
            .has_archived_blobs = code == HEALTH_CODE_BACKUP_ARCHIVED,
            .is_misdated = code == HEALTH_CODE_BACKUP_MISDATED};
        return true;
    case HEALTH_CODE_CA_EXPIRING:
        world->previous_ca_expiry_s = world->wall_ns / NS_PER_S + 1;
        return true;
    case HEALTH_CODE_RENEWAL_FAILED:
        registry->renewal_failure = (struct renewal_report){.wall_ns = 1, .cause = {"no certbot"}};
        return true;
    case HEALTH_CODE_BACKUP_SHRUNK:
        registry->backup_findings.shrunk_wall_ns = fixture.world.wall_ns - NS_PER_HOUR;
        return true;
    case HEALTH_CODE_ADOPTION_UNFINISHED:
        snprintf(registry->settings.adopting_node, sizeof(registry->settings.adopting_node), "n1");
        return true;
    case HEALTH_CODE_REBUILD_UNFINISHED:
        registry->settings.backup =
            (struct settings_backup){.rebuild_location = "/srv/backup", .interval_ns = NS_PER_HOUR};
        return true;
    case HEALTH_CODE_DRILL_UNFINISHED:
        registry->settings.backup.is_drill = true;
        return true;
    case HEALTH_CODE_MOVE_UNFINISHED:
        registry->settings.is_readonly_for_move = true;
        return true;
    case HEALTH_CODE_SECOND_SITE:
    case HEALTH_CODE_SECOND_SITE_BEHIND:
        registry->settings.backup.is_followed = true;
        registry->followed_wall_ns =
            fixture.world.wall_ns - (code == HEALTH_CODE_SECOND_SITE ? 48 : 49) * NS_PER_HOUR;
        return true;
    case HEALTH_CODE_BACKUP_OVERDUE:
        registry->backup.is_overdue = true;
        return true;
    case HEALTH_CODE_GC_FAILED:
        registry->gc.report.phase = GC_PHASE_FAILED;
        return true;
    default:
        return false;
    }
}

static bool inject_replica_fault(int code)
{
    struct world_replica *replica = &world->replica;

    SET_TEXT(replica->report.disk_problem.text, "/srv/meta: Input/output error");
    switch (code) {
    case HEALTH_CODE_STORAGE_DISK_FAILED:
        replica->report.disk = REPLICA_DISK_FAILED;
        return true;
    case HEALTH_CODE_STORAGE_DISK_SUSPECT:
        replica->report.disk = REPLICA_DISK_SUSPECT;
        return true;
    case HEALTH_CODE_STORAGE_DISK_EXHAUSTED:
        replica->report.is_disk_exhausted = true;
        return true;
    case HEALTH_CODE_STORAGE_SERVER_STALE:
        replica->is_stale = true;
        return true;
    case HEALTH_CODE_STORAGE_DISK_UNTESTED:
        replica->untested_s = 60;
        return true;
    case HEALTH_CODE_STORAGE_CATCHING_UP:
        replica->copies = REPLICA_COPIES_FETCHING_BLOCKS;
        return true;
    case HEALTH_CODE_STORAGE_BLOCKS_MISSING:
        replica->copies = REPLICA_COPIES_MISSING_BLOCKS;
        return true;
    case HEALTH_CODE_STORAGE_BLOCKS_UNCHECKED:
        replica->copies = REPLICA_COPIES_COMPLETE;
        replica->report.failed_step_count = 3;
        SET_TEXT(replica->report.catch_up_problem.text, "Garage refused ListBlockErrors");
        return true;
    case HEALTH_CODE_GARAGE_VERSION_UNTESTED:
        replica->request.is_managed = true;
        SET_TEXT(replica->report.untested_version, "2.9.0");
        return true;
    case HEALTH_CODE_GARAGE_OUTGROWN:
        replica->request.is_managed = replica->report.is_patched = true;
        replica->report.object_count = 2500001;
        return true;
    case HEALTH_CODE_GARAGE_UNPATCHED:
        replica->request.is_managed = true;
        replica->report.object_count = 1;
        return true;
    case HEALTH_CODE_GARAGE_SETTINGS_OUTDATED:
        replica->request.is_managed = world->garage.has_server = true;
        world->garage.server.toml = (struct garage_toml){.replication_factor = 3,
                                                         .is_consistent = true,
                                                         .has_data_fsync = true,
                                                         .has_metadata_fsync = true,
                                                         .is_lmdb = true,
                                                         .has_snapshots = true,
                                                         .has_peer_discovery = true};
        return true;
    case HEALTH_CODE_STORAGE_BLOCKS_CORRUPT:
        replica->report.corruption_found_at = fixture.now;
        return true;
    default:
        return false;
    }
}

static bool inject_garage_fault(int code)
{
    struct garage_toml *toml = &world->garage.server.toml;

    world->garage.has_server = true;
    SET_TEXT(world->garage.server.config_path, GARAGE_TOML_PATH);
    *toml =
        (struct garage_toml){.replication_factor = code == HEALTH_CODE_GARAGE_FEW_COPIES ? 1 : 3,
                             .is_consistent = code != HEALTH_CODE_GARAGE_INCONSISTENT,
                             .has_data_fsync = code != HEALTH_CODE_GARAGE_NOT_DURABLE,
                             .has_snapshots = code != HEALTH_CODE_GARAGE_RECOVERY_UNPREPARED,
                             .has_metadata_fsync = true,
                             .is_lmdb = true,
                             .has_peer_discovery = true};
    world->garage.server.needs_restart = code == HEALTH_CODE_GARAGE_UNCHECKED;
    world->garage.node_count = 3;
    return code >= HEALTH_CODE_GARAGE_UNCHECKED && code <= HEALTH_CODE_GARAGE_RECOVERY_UNPREPARED;
}

static bool inject_fault(enum health_code code)
{
    return inject_node_fault(code) || inject_override_fault(code) || inject_peer_fault(code) ||
           inject_router_fault(code) || inject_address_fault(code) || inject_lb_fault(code) ||
           inject_registry_fault(code) || inject_registry_config_fault(code) ||
           inject_probe_fault(code) || inject_proxy_fault(code) || inject_storage_fault(code) ||
           inject_storage_server_fault(code) || inject_gc_fault(code) ||
           inject_replica_fault(code) || inject_garage_fault(code);
}

static void init_healthy_cluster(void)
{
    world_fixture_init_healthy(&fixture);
    world_fixture_report_healthy_nodes(&fixture);
    SET_TEXT(fixture.settings.cluster.key_file, "/etc/regha/cluster.key");
}

static void store_issue(void *owner, const struct health_issue *issue)
{
    struct health_issue *wanted = owner;

    if (issue->code == wanted->code)
        *wanted = *issue;
}

/* Returns the last issue with the code. Its `code_name` is NULL if there is none. */
static struct health_issue find_issue(enum health_code code)
{
    struct health_issue issue = {.code = code};

    health_for_each_issue(world, fixture.now, store_issue, &issue);
    return issue;
}

/* An empty {name} or {detail} leaves a space next to punctuation or to an end of the hint. */
static void check_hint_is_complete(const struct health_issue *issue)
{
    static const char *const gaps[] = {"  ", " ,", " ;", "{name", "{detail", "{free"};
    char padded[HEALTH_TEXT_BYTES + 2];

    snprintf(padded, sizeof(padded), " %s ", issue->hint);
    for (size_t i = 0; i < ARRAY_SIZE(gaps); i++)
        if (strstr(padded, gaps[i]))
            fail_msg("the hint of %s has a gap: \"%s\"; call health_report_set_hint_detail() "
                     "before adding the issue",
                     issue->code_name, issue->hint);
}

static void test_every_code_is_raised_by_its_fault(void **state)
{
    (void)state;
    for (enum health_code code = 0; code < HEALTH_CODE_COUNT; code++) {
        const char *name = health_code_name(code);

        init_healthy_cluster();
        if (find_issue(code).code_name)
            fail_msg("a healthy cluster raises %s", name);
        if (!inject_fault(code))
            fail_msg("no test raises %s: in tests/supervisord/console/health_code_test.c, add a "
                     "case for its HEALTH_CODE_ constant to an inject_*_fault() function. The case "
                     "changes the fixture so that it has this issue, and returns true",
                     name);
        const struct health_issue issue = find_issue(code);
        if (!issue.code_name)
            fail_msg("the fault that is injected for %s does not raise it", name);
        assert_string_equal(issue.code_name, name);
        check_hint_is_complete(&issue);
    }
}

static void test_hints_become_sentences(void **state)
{
    static const struct {
        enum health_code code;
        const char *start;
    } rows[] = {
        {HEALTH_CODE_NODE_DRAINED, "Run reghactl ready."},
        {HEALTH_CODE_LB_MEMORY_FULL, "Run free -m; "},
        {HEALTH_CODE_CACHE_GIVES_WAY, "Free or add space"},
        {HEALTH_CODE_CLIENT_PORT_BLOCKED, "Check this node's firewall; "},
        {HEALTH_CODE_NODE_ADDRESS_MISSING, "Restore this node's address. To keep a new address"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        char remedy[HEALTH_TEXT_BYTES];

        init_healthy_cluster();
        inject_fault(rows[i].code);
        const struct health_issue issue = find_issue(rows[i].code);
        health_remedy_format(&issue, remedy);
        if (!string_has_prefix(remedy, rows[i].start))
            fail_msg("%s", remedy);
    }
}

static void test_hints_for_space_end_an_undo_period(void **state)
{
    static const enum health_code codes[] = {
        HEALTH_CODE_STORAGE_QUOTA_REACHED, HEALTH_CODE_STORAGE_SPACE_LOW, HEALTH_CODE_STORAGE_FULL};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(codes); i++) {
        init_healthy_cluster();
        inject_fault(codes[i]);
        const struct health_issue without = find_issue(codes[i]);
        assert_null(strstr(without.hint, "--keep-deleted"));
        world->registries[0]->settings.gc.keep_deleted_ns = NS_PER_HOUR;
        const struct health_issue with = find_issue(codes[i]);
        assert_non_null(strstr(with.hint, "reghactl gc --keep-deleted 0"));
    }
}

static void test_full_node_is_degraded_only_while_clients_wait(void **state)
{
    struct net_lb_admission_status status = {.limit = 36, .has_delayed = true};

    (void)state;
    init_healthy_cluster();
    lb_admission_record(&lb_port->admission, &status, fixture.now);
    assert_int_equal(find_issue(HEALTH_CODE_LB_MEMORY_FULL).level, HEALTH_NOTICE);
    status = (struct net_lb_admission_status){.limit = 36, .has_delayed = true};
    lb_admission_record(&lb_port->admission, &status, fixture.now);
    assert_int_equal(find_issue(HEALTH_CODE_LB_MEMORY_FULL).level, HEALTH_DEGRADED);
    fixture.now = monotime_add(fixture.now, 20 * NS_PER_S);
    status = (struct net_lb_admission_status){.limit = 36, .is_full = true};
    lb_admission_record(&lb_port->admission, &status, fixture.now);
    assert_int_equal(find_issue(HEALTH_CODE_LB_MEMORY_FULL).level, HEALTH_NOTICE);
}

static void test_garage_is_not_unpatched_before_the_first_count(void **state)
{
    uint64_t counts[HEALTH_CODE_COUNT];

    (void)state;
    init_healthy_cluster();
    inject_fault(HEALTH_CODE_GARAGE_UNPATCHED);
    world->replica.report.object_count = 0;
    health_count_issues(world, fixture.now, counts);
    assert_int_equal(counts[HEALTH_CODE_GARAGE_UNPATCHED], 0);
}

static void test_every_code_survives_a_heartbeat(void **state)
{
    (void)state;
    for (enum health_code code = 0; code < HEALTH_CODE_COUNT; code++) {
        struct peer_status status = {
            .health = {.level = PEER_STATUS_HEALTH_DOWN, .issue_count = 1}};
        uint8_t bytes[1024];

        SET_TEXT(status.health.issues[0].code, health_code_name(code));
        memset(status.health.issues[0].text, 'x', PEER_STATUS_ISSUE_TEXT_BYTES - 1);
        assert_true(
            peer_status_decode(bytes, peer_status_encode(&status, bytes, sizeof(bytes)), &status));
        assert_string_equal(status.health.issues[0].code, health_code_name(code));
    }
}

static void test_peer_issue_keeps_its_code_but_is_not_counted(void **state)
{
    struct peer_status_health summary;
    uint64_t counts[HEALTH_CODE_COUNT];

    (void)state;
    init_healthy_cluster();
    inject_fault(HEALTH_CODE_NODE_DRAINED);
    health_summarize(world, fixture.now, &summary);
    health_count_issues(world, fixture.now, counts);
    assert_int_equal(counts[HEALTH_CODE_NODE_DRAINED], 1);
    init_healthy_cluster();
    peer->status.health = summary;
    peer->status.health.total_issue_count++;
    assert_string_equal(find_issue(HEALTH_CODE_PEER_PROBLEM).code_name, "node-drained");
    assert_string_equal(find_issue(HEALTH_CODE_PEER_MORE_PROBLEMS).code_name, "peer-more-problems");
    health_count_issues(world, fixture.now, counts);
    assert_memory_equal(counts, (uint64_t[HEALTH_CODE_COUNT]){0}, sizeof(counts));
}

/* n1 runs a release without codes, and n3 one with a code that is unknown here. */
static void test_issue_of_mixed_releases_is_listed_once_with_its_code(void **state)
{
    (void)state;
    init_healthy_cluster();
    world_fixture_add_peer_issue(&fixture, 0, 7, "disk full");
    world_fixture_add_peer_issue(&fixture, 2, 7, "disk full");
    SET_TEXT(peer->status.health.issues[0].code, "future-code");
    const struct health_issue issue = find_issue(HEALTH_CODE_PEER_PROBLEM);
    assert_string_equal(issue.message, "n1, n3 report: disk full");
    assert_string_equal(issue.code_name, "future-code");
}

/* Releases without codes send this ID for an unreachable n3. */
static void test_issue_id_matches_older_releases(void **state)
{
    (void)state;
    init_healthy_cluster();
    inject_fault(HEALTH_CODE_PEER_UNREACHABLE);
    assert_int_equal(find_issue(HEALTH_CODE_PEER_UNREACHABLE).id, 0x6c884cfd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_code_is_raised_by_its_fault),
        cmocka_unit_test(test_hints_become_sentences),
        cmocka_unit_test(test_hints_for_space_end_an_undo_period),
        cmocka_unit_test(test_full_node_is_degraded_only_while_clients_wait),
        cmocka_unit_test(test_garage_is_not_unpatched_before_the_first_count),
        cmocka_unit_test(test_every_code_survives_a_heartbeat),
        cmocka_unit_test(test_peer_issue_keeps_its_code_but_is_not_counted),
        cmocka_unit_test(test_issue_of_mixed_releases_is_listed_once_with_its_code),
        cmocka_unit_test(test_issue_id_matches_older_releases),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
