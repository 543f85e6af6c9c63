/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/peers.h"
#include "supervisord/core/inputs/probe_image.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <sodium.h>

#include "base/os/version.h"
#include "base/strbuf.h"
#include "supervisord/core/advert_sources.h"
#include "supervisord/core/breaker/breakers.h"
#include "supervisord/core/inputs/replica_watch.h"
#include "supervisord/core/inputs/storage_watch.h"
#include "supervisord/core/issuer_link.h"
#include "supervisord/core/state/freeze.h"
#include "supervisord/core/yield/port_checks.h"
#include "supervisord/policy/storage_policy.h"
#include "supervisord/settings/host.h"
#include "supervisord/settings/rotation_files.h"
#include "supervisord/world/journal.h"
#include "supervisord/world/own_server.h"
#include "supervisord/world/storage_mount.h"
#include "supervisord/world/sync_group.h"

/*
 * Subkey ID for libsodium's crypto_kdf that yields the heartbeat key. ID 1 yields the registries'
 * secret.
 */
#define HEARTBEAT_SUBKEY_ID       2
#define HEARTBEAT_KDF_CONTEXT     "frames.."
#define SHORT_DIGEST_LENGTH       12
#define STATUS_RESEND_INTERVAL_NS NS_PER_S
/*
 * Configuration drift is reported only after this time, because a starting node needs a moment to
 * obtain the configuration digests.
 */
#define CONFIG_DRIFT_GRACE_NS (3 * NS_PER_S)

static_assert(PEER_STATUS_REGISTRIES_MAX == SETTINGS_REGISTRIES_MAX,
              "a heartbeat can carry every registry");
static_assert(PEER_STATUS_PROBES_MAX == SETTINGS_SHARED_SCOPE_PROBES_MAX,
              "validation warns about probes that a heartbeat cannot carry");
static_assert(PEER_STATUS_VRID_COUNT > SETTINGS_ROUTERS_MAX,
              "a heartbeat can carry every virtual router");

/* The raw cluster keys, kept in memory only while subkeys are computed from them. */
struct cluster_keys {
    size_t count;
    uint8_t keys[REQUEST_CLUSTER_KEYS_MAX][HOST_CLUSTER_KEY_BYTES];
};

static void load_cluster_key_file(struct core *core, const char *path, bool is_warning_logged,
                                  struct cluster_keys *keys)
{
    const struct journal_entry entry = {WORLD_EVENT_RELOAD, LOG_LEVEL_WARNING, path, "", ""};

    if (host_read_cluster_key(path, keys->keys[keys->count]) == 0) {
        keys->count++;
        return;
    }
    if (!is_warning_logged)
        journal_add(&core->world, monotime_now(), &entry,
                    "cannot read the cluster key, so the nodes exchange no heartbeats; "
                    "install the key and restart reghad");
    core->is_missing_cluster_key_logged = true;
}

static void derive_heartbeat_keys(struct core *core, const struct cluster_keys *keys)
{
    /* Wipe all heartbeat keys first, so that no retired key stays in memory. */
    explicit_bzero(core->heartbeat_keys, sizeof(core->heartbeat_keys));
    core->heartbeat_key_count = keys->count;
    for (size_t i = 0; i < keys->count; i++)
        (void)crypto_kdf_derive_from_key(core->heartbeat_keys[i].bytes,
                                         sizeof(core->heartbeat_keys[i].bytes), HEARTBEAT_SUBKEY_ID,
                                         HEARTBEAT_KDF_CONTEXT, keys->keys[i]);
}

void peers_read_cluster_key(struct core *core)
{
    const struct settings_cluster *cluster = &core->world.settings->cluster;
    const bool is_warning_logged = core->is_missing_cluster_key_logged;
    struct cluster_keys keys = {0};

    core->is_missing_cluster_key_logged = false;
    if (core->world.settings->node_count >= 2) {
        load_cluster_key_file(core, cluster->key_file, is_warning_logged, &keys);
        if (cluster->old_key_file[0] != '\0')
            load_cluster_key_file(core, cluster->old_key_file, is_warning_logged, &keys);
        else if (keys.count == 1 &&
                 host_read_cluster_key(PROCESS_ROTATION_KEY_PATH, keys.keys[1]) == 0)
            keys.count++;
    }
    core->world.lacks_cluster_key = core->world.settings->node_count >= 2 && keys.count == 0;
    /* An earlier release left only the second key behind. */
    const bool is_rotating = access(ROTATION_FILES_KEYS_PENDING, F_OK) == 0 ||
                             access(PROCESS_ROTATION_KEY_PATH, F_OK) == 0;
    core->world.key_rotation_step_at = is_rotating ? monotime_now() : (struct monotime){0};
    core->world.is_http_secret_pending = access(ROTATION_FILES_HTTP_SECRET_PENDING, F_OK) == 0;
    derive_heartbeat_keys(core, &keys);
    /* The last remaining node sends no heartbeats, but must still inform the removed ones. */
    if (core->world.settings->node_count == 1 && core->world.retired.node_count > 0)
        keys.count = host_read_cluster_key(cluster->key_file, keys.keys[0]) == 0;
    if (core->requests)
        request_transport_apply_settings(core->requests, core->world.settings,
                                         (const uint8_t(*)[HOST_CLUSTER_KEY_BYTES])keys.keys,
                                         keys.count);
    sodium_memzero(&keys, sizeof(keys));
}

static int64_t compute_age_ns(struct monotime since, struct monotime now)
{
    return since.ns == 0 ? PEER_STATUS_AGE_NEVER : monotime_since(since, now);
}

static void add_registries_to_status(const struct core *core, struct peer_status *status,
                                     struct monotime now)
{
    const struct world *world = &core->world;

    for (size_t i = 0; i < world->registry_count; i++) {
        const struct registry_status *local_status = &world->registries[i]->status;
        struct peer_status_registry *registry = &status->registries[status->registry_count++];

        registry->name_hash = peer_status_hash_name(world->registries[i]->settings.params.name);
        memcpy(registry->digest, local_status->local_config_digest, sizeof(registry->digest) - 1);
        registry->state = local_status->state;
        registry->cache_size_mib = world->registries[i]->cache.size_mib;
        registry->cache_measured_s = world->registries[i]->cache.measured_s;
        registry->space_level = (uint8_t)world->registries[i]->space.level;
        registry->gc_success_s =
            (uint32_t)(world->registries[i]->gc.cluster_success_wall_ns / NS_PER_S);
        registry->gc_completed_s = (uint32_t)(world->registries[i]->gc.lag.completed_ns / NS_PER_S);
        registry->backup_success_s =
            (uint32_t)(world->registries[i]->backup.success_wall_ns / NS_PER_S);
        registry->cannot_back_up = world->registries[i]->backup_findings.needs_other_node;
        if (world->registries[i]->renewal_failure.needs_other_node)
            registry->certbot_failure_s =
                (uint32_t)(world->registries[i]->renewal_failure.wall_ns / NS_PER_S);
        registry->access = world->registries[i]->access.summary;
        registry->is_frozen = freeze_is_registry_frozen(core, world->registries[i]);
        registry->followed_s = (uint32_t)(world->registries[i]->followed_wall_ns / NS_PER_S);
        registry->mount = world_storage_mount_get_report(world, world->registries[i], NULL);
        registry->last_failure_age_ns = compute_age_ns(core->world.registries[i]->failed_at, now);
        if (world->registries[i]->settings.readiness_probe[0] != '\0'
                ? local_status->pid != 0 &&
                      core->world.registries[i]->ready_pid == local_status->pid
                : local_status->state == REGISTRY_RUNNING)
            registry->flags |= PEER_STATUS_REGISTRY_READY;
        if (probe_image_is_found(world, world->registries[i]))
            registry->flags |= PEER_STATUS_REGISTRY_HAS_PROBE_IMAGE;
        if (world->registries[i]->is_cache_use_known && !world->registries[i]->may_use_cache)
            registry->flags |= PEER_STATUS_REGISTRY_HAS_NO_CACHE;
        registry->is_gc_postponed = world->registries[i]->gc.postponement_reason[0] != '\0';
        if (issuer_link_is_connected(core))
            registry->flags |= PEER_STATUS_REGISTRY_HAS_ISSUER;
        if (local_status->readonly)
            registry->flags |= PEER_STATUS_REGISTRY_READONLY;
        if (operator_has_stopped_registry(&world->overrides,
                                          world->registries[i]->settings.params.name))
            registry->flags |= PEER_STATUS_REGISTRY_STOPPED;
        registry->flags |= (uint8_t)(hang_get_report(&world->registries[i]->hang, now)
                                     << PEER_STATUS_HANG_REPORT_SHIFT);
    }
}

static void add_probe_result_to_status(const struct probe_state *state, struct peer_status *status,
                                       struct monotime now)
{
    const bool compares_image = probe_params_reads_harbor_image(&state->params);

    if (status->probe_count == PEER_STATUS_PROBES_MAX)
        return;
    status->probes[status->probe_count++] = (struct peer_status_probe){
        .name_hash = peer_status_hash_name(state->params.name),
        .health = (uint8_t)state->health,
        .last_success_age_ns = compute_age_ns(state->last_success_started_at, now),
        .failure_streak_age_ns = compute_age_ns(state->first_failure_started_at, now),
        .image_pull_error = (uint8_t)state->pull_error,
        .image_presence = (uint8_t)(compares_image ? state->image_presence : PROBE_IMAGE_UNKNOWN),
    };
}

static void add_probe_results_to_status(const struct world *world, struct peer_status *status,
                                        struct monotime now)
{
    const struct probe_set *probes = world->probes;

    for (size_t i = 0; probes && i < probe_set_count(probes); i++) {
        const struct probe_state *state = probe_set_get_state(probes, i);

        if (state->params.failure_scope == PROBE_FAILURE_SCOPE_SHARED ||
            probe_params_reads_harbor_image(&state->params))
            add_probe_result_to_status(state, status, now);
    }
    /* These come last, because validation reserves the space for the probes of shared scope. */
    for (size_t i = 0; probes && i < probe_set_count(probes); i++) {
        const struct probe_state *state = probe_set_get_state(probes, i);

        if (state->params.type == PROBE_TYPE_MINIO &&
            world_own_server_is_reported_probe(world, &state->params))
            add_probe_result_to_status(state, status, now);
    }
}

static uint32_t hash_node_name(const struct world *world, int node)
{
    return node >= 0 && (size_t)node < world->node_count
               ? peer_status_hash_name(world->nodes[node]->settings.name)
               : 0;
}

/*
 * Adds to the status, for each virtual router, whether this node could take it over and which node
 * it is being handed to. The IPv4 and IPv6 routers of a dual-stack pair use one entry.
 */
static void add_routers_to_status(const struct world *world, struct peer_status *status)
{
    for (size_t i = 0; i < world->router_count; i++) {
        const struct world_router *router = world->routers[i];
        const struct handover *handover = &router->handover;
        struct peer_status_router *entry = &status->routers[world_sync_group_router_id(router)];

        if (world_router_can_serve(router))
            entry->flags |= PEER_STATUS_MAY_BECOME_ACTIVE;
        if (handover->phase >= HANDOVER_PREPARING && handover->phase <= HANDOVER_RELEASING_VIPS)
            entry->handover_target_hash = hash_node_name(world, handover->successor_node);
        if (handover->is_forced && entry->handover_target_hash != 0)
            entry->flags |= PEER_STATUS_HANDOVER_FORCED;
        if (handover->phase == HANDOVER_REVERTING && handover->is_requesting_failback)
            entry->handover_target_hash = hash_node_name(world, world->settings->self_index);
    }
}

static void add_lb_ports_to_status(const struct core *core, struct peer_status *status)
{
    const struct world *world = &core->world;

    status->lb_ports_not_ready = !core->has_ever_sent_lb_state;
    for (size_t i = 0; i < world->lb_port_count; i++) {
        const struct peer_status_lb_port *report =
            &world->lb_ports[i].nodes[world->settings->self_index].port_status;

        if (report->address.family != 0)
            status->lb_ports[status->lb_port_count++] = *report;
        else if (world->lb_ports[i].status.state == NET_LB_WAITING_FOR_NODES)
            status->lb_ports_not_ready = true;
    }
}

static void add_store_disk_to_status(const struct world *world, struct peer_status *status)
{
    uint64_t least_free = UINT64_MAX;

    for (size_t i = 0; i < world->registry_count; i++) {
        const struct world_space *space = &world->registries[i]->space;

        for (size_t j = 0; j < space->disk_count; j++) {
            const struct probe_disk_amount bytes = space->disks[j].usage.bytes;

            if (bytes.total == 0 || space->disks[j].error[0] != '\0' || bytes.free >= least_free)
                continue;
            least_free = bytes.free;
            status->disk = (struct peer_status_disk){bytes.total - bytes.free, bytes.free};
        }
    }
}

/* Builds this node's status for the heartbeats. The caller sets the serial number. */
static void build_local_status(const struct core *core, struct peer_status *status,
                               struct monotime now)
{
    /* Zero the padding too, because the struct is compared with memcmp(). */
    memset(status, 0, sizeof(*status));
    snprintf(status->version, sizeof(status->version), "%s", version_get());
    status->supports_proxy = status->supports_node_proxy = true;
    status->proxy = core->world.proxy.hashes;
    status->operator_mode = (uint8_t)core->world.overrides.mode;
    status->settings_hash = core->world.settings->config_text_hash;
    status->wall_clock_s = (uint32_t)(core->world.wall_ns / NS_PER_S);
    status->is_paused = operator_is_paused(&core->world.overrides, core->world.wall_ns);
    add_registries_to_status(core, status, now);
    add_probe_results_to_status(&core->world, status, now);
    advert_sources_add_to_node_status(&core->world, status);
    add_routers_to_status(&core->world, status);
    add_lb_ports_to_status(core, status);
    port_checks_add_to_status(core, status);
    add_store_disk_to_status(&core->world, status);
    status->gc_removal_name_hash = core->world.gc_removal_name_hash;
    status->replica = replica_watch_get_status(&core->world.replica, now);
    status->supports_extended_grants = true;
    status->supports_allowed_networks = true;
    status->requirements = core->world.requirements;
    status->has_push_tokens = storage_watch_has_push_tokens(core, now);
    status->health = core->health_summary;
    status->access_note = core->access.note;
}

/*
 * Returns when the local probe with `name_hash` began to fail. A disabled probe has no results, so
 * the latest failure of a probe that depends on it is used instead.
 */
static struct monotime find_local_probe_failure_start(const struct probe_set *probes,
                                                      uint32_t name_hash)
{
    struct monotime dependent_probe_failed_at = {0};

    for (size_t i = 0; probes && i < probe_set_count(probes); i++) {
        const struct probe_state *state = probe_set_get_state(probes, i);

        if (peer_status_hash_name(state->params.name) == name_hash &&
            state->health != PROBE_HEALTH_NOT_APPLICABLE)
            return state->first_failure_started_at;
        if (state->first_failure_started_at.ns > dependent_probe_failed_at.ns &&
            peer_status_hash_name(state->params.storage_probe_name) == name_hash)
            dependent_probe_failed_at = state->first_failure_started_at;
    }
    return dependent_probe_failed_at;
}

static struct monotime get_stored_peer_probe_success_time(const struct world_node *node,
                                                          uint32_t name_hash)
{
    for (size_t i = 0; i < node->status.probe_count; i++)
        if (node->status.probes[i].name_hash == name_hash)
            return node->probe_ok_on_peer_since[i];
    return (struct monotime){0};
}

/*
 * Detects probes that fail on this node but succeed on a peer node, which indicates a local fault.
 * For each such probe, records the time at which this difference was first seen.
 */
static void update_peer_probe_success_times(const struct probe_set *local_probes,
                                            struct world_node *node,
                                            const struct peer_status *status,
                                            bool was_status_outdated, struct monotime now)
{
    struct monotime succeeding_since[PEER_STATUS_PROBES_MAX] = {{0}};

    for (size_t i = 0; i < status->probe_count; i++) {
        const struct peer_status_probe *peer_probe = &status->probes[i];
        const struct monotime peer_success_at =
            monotime_add(node->status_received_at, -peer_probe->last_success_age_ns);

        if (!peer_status_is_probe_healthy(peer_probe) ||
            !storage_policy_is_peer_success_newer(
                peer_success_at,
                find_local_probe_failure_start(local_probes, peer_probe->name_hash)))
            continue;
        if (!was_status_outdated)
            succeeding_since[i] = get_stored_peer_probe_success_time(node, peer_probe->name_hash);
        if (succeeding_since[i].ns == 0)
            succeeding_since[i] = now;
    }
    memcpy(node->probe_ok_on_peer_since, succeeding_since, sizeof(succeeding_since));
}

static void save_node_status(struct world_node *node, const struct peer_status *status)
{
    node->status = *status;
    /* A newer regha version may send an unknown operator mode; treat the node as in maintenance. */
    if (node->status.operator_mode >= OPERATOR_MODE_COUNT)
        node->status.operator_mode = OPERATOR_MODE_MAINTENANCE;
    memcpy(node->version, status->version, sizeof(node->version));
    memcpy(node->config_digest, status->registries[0].digest, sizeof(node->config_digest));
    node->registry_state = status->registries[0].state < REGISTRY_STATE_COUNT
                               ? status->registries[0].state
                               : REGISTRY_STOPPED;
}

/*
 * Whether this node's status must be sent again. A real change, such as the start or end of a probe
 * failure, is sent at once. The age fields (time since an event) grow constantly, so they alone
 * cause a resend only once per second. A receiver counts the ages from the time at which the status
 * first arrived.
 */
static bool is_status_resend_needed(const struct peer_status *status,
                                    const struct peer_status *sent_status, struct monotime sent_at,
                                    struct monotime now)
{
    struct peer_status current_without_ages = *status, previous_without_ages = *sent_status;

    if (sent_at.ns == 0 || monotime_since(sent_at, now) >= STATUS_RESEND_INTERVAL_NS)
        return true;
    for (size_t i = 0; i < PEER_STATUS_REGISTRIES_MAX; i++)
        current_without_ages.registries[i].last_failure_age_ns =
            previous_without_ages.registries[i].last_failure_age_ns = 0;
    for (size_t i = 0; i < PEER_STATUS_PROBES_MAX; i++) {
        current_without_ages.probes[i].last_success_age_ns =
            previous_without_ages.probes[i].last_success_age_ns = 0;
        current_without_ages.probes[i].failure_streak_age_ns =
            current_without_ages.probes[i].failure_streak_age_ns < 0 ? -1 : 0;
        previous_without_ages.probes[i].failure_streak_age_ns =
            previous_without_ages.probes[i].failure_streak_age_ns < 0 ? -1 : 0;
    }
    current_without_ages.replica.catch_up_age_ms = previous_without_ages.replica.catch_up_age_ms;
    current_without_ages.replica.wait_age_ms = previous_without_ages.replica.wait_age_ms;
    current_without_ages.replica.scan_age_ms = previous_without_ages.replica.scan_age_ms;
    current_without_ages.sequence_number = previous_without_ages.sequence_number;
    current_without_ages.wall_clock_s = previous_without_ages.wall_clock_s;
    current_without_ages.disk = previous_without_ages.disk; /* Changes with every write. */
    return memcmp(&current_without_ages, &previous_without_ages, sizeof(current_without_ages)) != 0;
}

static void refresh_heartbeat_status(struct core *core, struct monotime now)
{
    struct peer_status status;

    build_local_status(core, &status, now);
    if (!is_status_resend_needed(&status, &core->sent_status, core->status_sent_at, now))
        return;
    status.sequence_number = core->sent_status.sequence_number + 1;
    core->sent_status = status;
    core->status_sent_at = now;
}

bool peers_build_heartbeat_config(struct core *core,
                                  struct vrrp_cluster_desired_state *ret_desired_state,
                                  struct monotime now)
{
    const struct settings *settings = core->world.settings;

    if (core->heartbeat_key_count == 0 || settings->self_index == SETTINGS_NO_NODE)
        return false;
    /* Zero the padding too, because the struct is compared with memcmp(). */
    memset(ret_desired_state, 0, sizeof(*ret_desired_state));
    ret_desired_state->self_index = (uint8_t)settings->self_index;
    ret_desired_state->port = (uint16_t)settings->cluster.port;
    ret_desired_state->heartbeat_interval_ns = settings->cluster.heartbeat_interval_ns;
    ret_desired_state->key_count = (uint8_t)core->heartbeat_key_count;
    memcpy(ret_desired_state->keys, core->heartbeat_keys, sizeof(ret_desired_state->keys));
    for (size_t i = 0; i < settings->node_count && i < VRRP_CLUSTER_NODES_MAX; i++) {
        struct vrrp_cluster_node *node = &ret_desired_state->nodes[ret_desired_state->node_count++];
        snprintf(node->name, sizeof(node->name), "%s", settings->nodes[i].name);
        node->address = settings->nodes[i].address;
        node->link_local = settings->nodes[i].link_local;
    }
    refresh_heartbeat_status(core, now);
    ret_desired_state->status_blob_bytes = (uint16_t)peer_status_encode(
        &core->sent_status, ret_desired_state->status_blob, sizeof(ret_desired_state->status_blob));
    return true;
}

/* Returns a peer node's VRRP state for the first configured virtual router. */
static uint8_t get_peer_vrrp_state(const struct core *core, const struct vrrp_peer_state *state)
{
    const struct vrrp_params *first_router =
        core->world.router_count > 0 ? &core->world.routers[0]->settings.params : NULL;

    for (size_t i = 0; first_router && i < state->router_count; i++)
        if (state->routers[i].vrid == first_router->vrid &&
            state->routers[i].family == first_router->family)
            return state->routers[i].state;
    return VRRP_INITIALIZE;
}

static void log_node_reachability(struct core *core, const struct world_node *node,
                                  bool is_shutting_down, struct monotime now)
{
    const struct journal_entry entry = {
        WORLD_EVENT_NODE,
        node->is_reachable || is_shutting_down ? LOG_LEVEL_INFO : LOG_LEVEL_WARNING,
        node->settings.name, "", node->is_reachable ? "reachable" : "silent"};

    journal_add(&core->world, now, &entry, "%s",
                node->is_reachable ? "heartbeats from the node are arriving"
                : is_shutting_down ? "the node announced its shutdown"
                                   : "the node missed three heartbeats");
}

/* Whether two statuses of a peer differ in a field that can affect this node's policy decisions. */
static bool has_policy_relevant_difference(const struct peer_status *a, const struct peer_status *b)
{
    return memcmp(a->registries, b->registries, sizeof(a->registries)) != 0 ||
           memcmp(a->routers, b->routers, sizeof(a->routers)) != 0 ||
           a->operator_mode != b->operator_mode ||
           memcmp(a->advert_source_addresses, b->advert_source_addresses,
                  sizeof(a->advert_source_addresses)) != 0 ||
           memcmp(a->client_ports, b->client_ports, sizeof(a->client_ports)) != 0 ||
           memcmp(a->lb_ports, b->lb_ports, sizeof(a->lb_ports)) != 0 ||
           memcmp(a->probes, b->probes, sizeof(a->probes)) != 0;
}

void peers_handle_peer_state(struct core *core, const struct vrrp_peer_state *state,
                             struct monotime now)
{
    struct world_node *node = world_find_node(&core->world, state->name);
    struct peer_status status;

    if (!node)
        return;
    world_node_apply_peer_state(node, state, now);
    if (node->is_local)
        return;
    breakers_handle_node_heartbeat_state(core, state, now);
    const bool reachability_changed = node->is_reachable != state->is_reachable;
    const bool had_recent_status = world_node_has_recent_status(node, now);
    node->is_reachable = state->is_reachable;
    node->is_shutting_down = state->is_shutting_down;
    node->last_seen_at = (struct monotime){state->last_heartbeat_ns};
    node->reachability_changed_at = (struct monotime){state->reachability_changed_ns};
    node->vrrp_state = get_peer_vrrp_state(core, state);
    if (reachability_changed && (node->is_reachable || state->last_heartbeat_ns != 0))
        log_node_reachability(core, node, state->is_shutting_down, now);
    core->needs_reconcile |=
        reachability_changed || node->is_heartbeat_overdue != (state->overdue_since_ns != 0);
    node->is_heartbeat_overdue = state->overdue_since_ns != 0;
    /*
     * Decoding fails while the peer's reghad is down, because its heartbeats then carry no status.
     */
    if (!peer_status_decode(state->status_blob, state->status_blob_bytes, &status))
        return;
    if (node->status_received_at.ns == 0 ||
        status.sequence_number != node->status.sequence_number) {
        node->status_received_at = now;
        node->clock_ahead_ns =
            status.wall_clock_s != 0 ? status.wall_clock_s * NS_PER_S - core->world.wall_ns : 0;
    }
    core->needs_reconcile |= has_policy_relevant_difference(&status, &node->status);
    if (core->world.probes)
        storage_watch_handle_peer_status(core, &node->status, &status, now);
    update_peer_probe_success_times(core->world.probes, node, &status, !had_recent_status, now);
    save_node_status(node, &status);
}

static void refresh_local_node_status(struct core *core, struct world_node *node,
                                      struct monotime now)
{
    const struct world *world = &core->world;
    struct peer_status status;

    build_local_status(core, &status, now);
    save_node_status(node, &status);
    node->status_received_at = now;
    node->is_reachable = true;
    node->last_seen_at = now;
    node->vrrp_state = world->router_count > 0 ? world->routers[0]->status.state : VRRP_INITIALIZE;
}

/*
 * Describes how the local configuration files of registry `i` differ from the cluster's committed
 * configuration, from the files that the running process loaded, or from another node's files. The
 * text is empty if they do not differ.
 */
static void describe_config_drift(const struct world *world, size_t i, char *description,
                                  size_t size_bytes)
{
    const struct registry_status *status = &world->registries[i]->status;

    description[0] = '\0';
    if (status->local_config_digest[0] == '\0')
        return;
    if (world->registries[i]->bundle.differs_from_local_files) {
        strbuf_format_message(
            description, size_bytes,
            "the local files (digest %.*s) differ from generation %llu (digest %.*s)",
            SHORT_DIGEST_LENGTH, status->local_config_digest,
            (unsigned long long)world->registries[i]->bundle.generation, SHORT_DIGEST_LENGTH,
            world->registries[i]->bundle.digest);
        return;
    }
    if (status->pid != 0 && status->running_config_digest[0] != '\0' &&
        strcmp(status->running_config_digest, status->local_config_digest) != 0) {
        strbuf_format_message(description, size_bytes,
                              "the configuration files changed after the registry started");
        return;
    }
    for (size_t node_index = 0; node_index < world->node_count; node_index++) {
        const struct world_node *node = world->nodes[node_index];
        const struct peer_status_registry *peer_registry =
            peer_status_registry(&node->status, world->registries[i]->settings.params.name);

        if (node->is_local || !node->is_reachable || !peer_registry ||
            !peer_status_config_digest_differs(peer_registry, status->local_config_digest))
            continue;
        strbuf_format_message(
            description, size_bytes,
            "the configuration files differ: %s has digest %s, this node has %.*s",
            node->settings.name, peer_registry->digest, SHORT_DIGEST_LENGTH,
            status->local_config_digest);
        return;
    }
}

/*
 * Updates whether the configuration of registry `i` differs from the cluster's (drift), and logs a
 * new difference. Returns the time of the next check.
 */
static struct monotime update_config_drift(struct world *world, size_t i, struct monotime now)
{
    struct world_registry *registry = world->registries[i];
    const bool had_config_drift = registry->has_config_drift;
    const struct journal_entry entry = {WORLD_EVENT_REGISTRY, LOG_LEVEL_WARNING,
                                        registry->settings.params.name, "", "drifted"};
    char description[sizeof(registry->drift_description)];

    describe_config_drift(world, i, description, sizeof(description));
    if (description[0] == '\0')
        registry->config_differs_since.ns = 0;
    else if (registry->config_differs_since.ns == 0)
        registry->config_differs_since = now;
    const struct monotime grace_period_end =
        monotime_add(registry->config_differs_since, CONFIG_DRIFT_GRACE_NS);
    registry->has_config_drift =
        description[0] != '\0' && monotime_is_deadline_reached(grace_period_end, now);
    memset(registry->drift_description, 0, sizeof(registry->drift_description));
    if (registry->has_config_drift)
        memcpy(registry->drift_description, description, sizeof(description));
    if (registry->has_config_drift && !had_config_drift)
        journal_add(world, now, &entry, "%s", registry->drift_description);
    return description[0] != '\0' && !registry->has_config_drift ? grace_period_end
                                                                 : MONOTIME_NEVER;
}

struct monotime peers_check_config_drift(struct core *core, struct monotime now)
{
    struct world *world = &core->world;
    struct monotime next_check_at = MONOTIME_NEVER;

    for (size_t i = 0; i < world->node_count; i++)
        if (world->nodes[i]->is_local)
            refresh_local_node_status(core, world->nodes[i], now);
    for (size_t i = 0; i < world->registry_count; i++)
        next_check_at = monotime_min(next_check_at, update_config_drift(world, i, now));
    return next_check_at;
}
