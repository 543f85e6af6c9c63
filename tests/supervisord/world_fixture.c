/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/supervisord/world_fixture.h"

#include "supervisord/commands/command.h"
#include "supervisord/world/access.h"
#include "supervisord/world/sync_group.h"
#include "tests/supervisord/pointers.h"
#include "tests/supervisord/replace.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#define AGO(seconds)          ((struct monotime){1000 * NS_PER_S - (int64_t)((seconds)*1e9)})
#define WALL_NS               (INT64_C(1795360800) * NS_PER_S) /* 2026-11-22 15:20:00 UTC */
#define SET_TEXT(field, text) snprintf(field, sizeof(field), "%s", text)
#define DIGEST                "3f2a9c0de1b24f6788990a1b2c3d4e5f60718293a4b5c6d7e8f9010203040506"

REPLACE(probe_set_count);
REPLACE(probe_set_get_state);
REPLACE(probe_set_find_state);
REPLACE(probe_set_get_start_delay_histogram);
REPLACE(settings_dump);

size_t __wrap_probe_set_count(const struct probe_set *set)
{
    return set->count;
}

const struct probe_state *__wrap_probe_set_get_state(const struct probe_set *set,
                                                     size_t probe_index)
{
    return &set->states[probe_index];
}

const struct probe_state *__wrap_probe_set_find_state(const struct probe_set *set, const char *name)
{
    for (size_t i = 0; i < set->count; i++) {
        if (strcmp(set->states[i].params.name, name) == 0)
            return &set->states[i];
    }
    return NULL;
}

const struct histogram *__wrap_probe_set_get_start_delay_histogram(const struct probe_set *set)
{
    return &set->lateness;
}

void __wrap_settings_dump(const struct settings *settings, FILE *out)
{
    fprintf(out, "cluster = { name = \"%s\"; };  # regha.conf:1\n", settings->cluster.name);
}

static struct address parse_address(const char *text)
{
    struct address parsed = {0};

    assert_int_equal(address_parse(text, &parsed), 0);
    return parsed;
}

static void init_settings(struct world_fixture *fixture)
{
    struct settings *settings = &fixture->settings;

    SET_TEXT(settings->cluster.name, "registry-prod");
    settings->self_index = 1;
    settings->node_count = 4;
    settings->nodes = fixture->nodes;
    settings->cluster.port = 9652;
    settings->metrics.port = 9651;
    for (int i = 0; i < 4; i++) {
        struct settings_node *node = &fixture->nodes[i];
        char text[ADDRESS_TEXT_BYTES];

        snprintf(node->name, sizeof(node->name), "n%d", i + 1);
        snprintf(text, sizeof(text), "10.0.0.1%d", i + 1);
        node->address = parse_address(text);
        node->priority = 150 - 10 * i;
    }
}

static void init_process(struct world_fixture *fixture, enum world_process_kind kind, int64_t pid)
{
    struct world_process *process = &fixture->world.processes[kind];

    process->is_connected = true;
    process->connection_changed_at = AGO(900);
    process->stats.pid = pid;
    process->stats.started_at_ns = AGO(900.5).ns;
    process->stats.cpu_time_ns = 1250 * (uint64_t)NS_PER_MS;
    process->stats.resident_memory_bytes = 5 * 1024 * 1024;
    process->stats.timer_lateness_buckets[0] = 90;
    process->stats.timer_lateness_buckets[4] = 10;
    process->stats.timer_lateness_count = 100;
    process->stats.timer_lateness_sum_ns = 12 * NS_PER_MS;
    SET_TEXT(process->stats.version, REGHA_VERSION);
}

static void init_router(struct world_router *router, const char *name, uint8_t vrid,
                        const char *vip, enum vrrp_state state)
{
    struct vrrp_status *status = &router->status;

    SET_TEXT(router->settings.params.name, name);
    SET_TEXT(router->settings.params.interface, "eth0");
    router->settings.params.vrid = vrid;
    router->settings.params.family = AF_INET;
    router->settings.params.priority = 140;
    router->settings.params.address_count = 1;
    router->settings.params.addresses[0] = parse_address(vip);
    router->has_vrrp_status = router->has_address_status = router->is_eligible = true;
    SET_TEXT(status->name, name);
    SET_TEXT(status->interface, "eth0");
    status->vrid = vrid;
    status->family = AF_INET;
    status->state = (uint8_t)state;
    status->priority = 140;
    status->may_be_active = status->is_regha_net_connected = true;
    status->state_changed_ns = AGO(192).ns;
    status->active_address = parse_address(state == VRRP_ACTIVE ? "10.0.0.12" : "10.0.0.11");
    status->active_priority = state == VRRP_ACTIVE ? 140 : 150;
    status->advert_interval_ns = 100 * NS_PER_MS;
    status->active_down_interval_ns = 345 * NS_PER_MS;
    router->counters.adverts_sent = state == VRRP_ACTIVE ? 1920 : 0;
    router->counters.adverts_received = 7011;
    router->transition_counts[VRRP_INITIALIZE][VRRP_BACKUP][VRRP_REASON_STARTUP] = 1;
    SET_TEXT(router->address_status.name, name);
    SET_TEXT(router->address_status.interface, "eth0");
    SET_TEXT(router->address_status.device, "eth0");
    router->address_status.device_ifindex = 2;
    router->address_status.vrid = vrid;
    router->address_status.family = AF_INET;
    router->address_status.should_own_addresses = router->address_status.is_address_present[0] =
        state == VRRP_ACTIVE;
    router->address_status.address_count = 1;
    router->address_status.addresses[0] = parse_address(vip);
    router->address_status.is_converged = router->address_status.has_self_fencing = true;
    router->settings.params.fencing_timeout_ns = 300 * NS_PER_MS;
    router->settings.params.advert_interval_ns = 100 * NS_PER_MS;
    router->address_status.converged_at_ns = AGO(192).ns;
}

static void init_routers(struct world_fixture *fixture)
{
    struct world_router *active = &fixture->routers[0];

    init_router(active, "registry", 51, "10.0.0.100", VRRP_ACTIVE);
    active->transition_counts[VRRP_BACKUP][VRRP_ACTIVE][VRRP_REASON_ACTIVE_TIMED_OUT] = 1;
    active->counters.adverts_late = 2;
    active->counters.discarded[VRRP_DROP_UNKNOWN_SOURCE] = 3;
    SET_TEXT(active->settings.params.group, "edge");
    active->settings.required_probe_count = 1;
    SET_TEXT(active->settings.required_probes[0], "registry-read");
    active->address_status.announcement_count = 8;
    active->address_status.readded_address_count = 1;
    histogram_add(&active->failover_durations, 372 * NS_PER_MS);
    init_router(&fixture->routers[1], "storage", 52, "10.0.0.101", VRRP_BACKUP);
    fixture->routers[1].settings.params.virtual_mac = true;
    fixture->routers[1].left_active_at = AGO(192);
    SET_TEXT(fixture->routers[1].address_status.device, "rg4-52-2");
    fixture->world.router_count = 2;
    FILL_POINTERS(fixture->router_pointers, fixture->routers);
    fixture->world.routers = fixture->router_pointers;
}

static struct probe_state *init_probe(struct world_fixture *fixture, const char *name,
                                      enum probe_type type, enum probe_failure_scope scope,
                                      const char *url)
{
    struct probe_state *probe = &fixture->probes.states[fixture->probes.count++];

    SET_TEXT(probe->params.name, name);
    SET_TEXT(probe->params.url, url);
    probe->params.type = (uint8_t)type;
    probe->params.failure_scope = (uint8_t)scope;
    probe->params.interval_ns = NS_PER_S;
    probe->params.timeout_ns = 500 * NS_PER_MS;
    probe->params.rise = 2;
    probe->params.fall = 3;
    probe->health = PROBE_HEALTH_UP;
    probe->outcome = PROBE_OUTCOME_SUCCESS;
    probe->is_applicable = true;
    probe->streak_length = 899;
    probe->health_changed_at = AGO(899);
    probe->attempt_started_at = AGO(0.4);
    probe->attempt_ended_at = AGO(0.398);
    probe->last_success_started_at = AGO(0.4);
    probe->duration_ns = 2 * NS_PER_MS;
    probe->attempt_count = 900;
    SET_TEXT(probe->text, "200 in 2 ms");
    histogram_add(&probe->duration_histogram, 2 * NS_PER_MS);
    memset(probe->outcome_history, PROBE_OUTCOME_SUCCESS, sizeof(probe->outcome_history));
    probe->history_count = PROBE_HISTORY_LENGTH;
    return probe;
}

static void init_probes(struct world_fixture *fixture)
{
    const char *minio = "http://127.0.0.1:9000";
    struct probe_state *probe;

    init_probe(fixture, "minio-here", PROBE_TYPE_MINIO, PROBE_FAILURE_SCOPE_LOCAL, minio);
    probe = init_probe(fixture, "minio-write", PROBE_TYPE_MINIO, PROBE_FAILURE_SCOPE_SHARED, minio);
    probe->params.minio_check = PROBE_MINIO_CHECK_CLUSTER;
    probe->health = PROBE_HEALTH_DOWN;
    probe->outcome = PROBE_OUTCOME_FAILURE;
    probe->reason = PROBE_REASON_BAD_STATUS;
    probe->failure_counts[PROBE_REASON_BAD_STATUS] = 4;
    probe->failure_counts[PROBE_REASON_TIMEOUT] = 1;
    probe->first_failure_started_at = AGO(75);
    probe->health_changed_at = AGO(60);
    probe->write_quorum = 9;
    probe->write_access = PROBE_STORAGE_ACCESS_FAILS;
    memset(probe->outcome_history + 20, PROBE_OUTCOME_FAILURE, 4);
    probe->outcome_history[24] = PROBE_OUTCOME_UNKNOWN;
    probe->history_next_index = 25;
    SET_TEXT(probe->text, "503 in 2 ms");
    probe = init_probe(fixture, "minio-read", PROBE_TYPE_MINIO, PROBE_FAILURE_SCOPE_SHARED, minio);
    probe->params.minio_check = PROBE_MINIO_CHECK_CLUSTER_READ;
    probe->read_quorum = 8;
    probe = init_probe(fixture, "registry-read", PROBE_TYPE_REGISTRY, PROBE_FAILURE_SCOPE_LOCAL,
                       "http://127.0.0.1:5000");
    SET_TEXT(probe->params.image_reference, "library/any:latest");
    SET_TEXT(probe->params.storage_probe_name, "minio-read");
    SET_TEXT(probe->text, "404 MANIFEST_UNKNOWN in 2 ms");
    histogram_add(&fixture->probes.lateness, 90 * NS_PER_US);
    fixture->world.probes = &fixture->probes;
}

static void init_registry(struct world_fixture *fixture)
{
    struct world_registry *registry = &fixture->registries[0];

    SET_TEXT(registry->settings.params.name, "registry");
    SET_TEXT(registry->settings.params.config_path, "/etc/docker/registry/config.yml");
    SET_TEXT(registry->settings.params.listen_address, ":5000");
    SET_TEXT(registry->settings.router_name, "registry");
    SET_TEXT(registry->settings.readiness_probe, "registry-read");
    SET_TEXT(registry->settings.client_url, "https://registry.example.org:5000");
    registry->check.pull.state = registry->check.upload.state = CHECK_VERDICT_WORKS;
    registry->check.has_read_blob = true;
    registry->check.pull.step = PROBE_CHECK_MANIFEST;
    SET_TEXT(registry->settings.user, "docker-registry");
    registry->space = (struct world_space){
        .disk_count = 1,
        .disks = {{"/srv/minio", {{600, 1000}, {70, 80}}, {.level = FREE_SPACE_OK}, ""}},
        .level = FREE_SPACE_OK};
    registry->settings.is_gc_interval_set = registry->settings.is_backup_interval_set = true;
    registry->settings.start_timeout_ns = 10 * NS_PER_S;
    registry->settings.params.drain_timeout_ns = 30 * NS_PER_S;
    registry->has_launcher_status = registry->should_run = registry->is_config_read = true;
    SET_TEXT(registry->run_decision_reason, "registry is Active here");
    SET_TEXT(registry->status.name, "registry");
    registry->status.state = REGISTRY_RUNNING;
    registry->status.backend = REGISTRY_BACKEND_EXEC;
    registry->status.should_run = true;
    registry->status.pid = 4242;
    registry->status.started_ns = AGO(191.9).ns;
    registry->status.start_count = 2;
    registry->status.exit_counts[REGISTRY_EXIT_SIGNALLED] = 1;
    registry->status.exit_cause = REGISTRY_EXIT_SIGNALLED;
    registry->status.exit_code = 9;
    SET_TEXT(registry->status.detail, "ended by signal 9 (Killed)");
    SET_TEXT(registry->status.running_config_digest, DIGEST);
    SET_TEXT(registry->status.local_config_digest, DIGEST);
    histogram_add(&registry->time_to_ready, 44 * NS_PER_MS);
    fixture->world.registry_count = 1;
    FILL_POINTERS(fixture->registry_pointers, fixture->registries);
    fixture->world.registries = fixture->registry_pointers;
}

static void init_peers(struct world_fixture *fixture)
{
    for (int i = 0; i < 4; i++) {
        struct world_node *node = &fixture->peers[i];

        node->settings = fixture->nodes[i];
        node->is_local = i == 1;
        node->is_reachable = i != 2;
        node->last_seen_at = i == 2 ? AGO(75) : AGO(0.1);
        SET_TEXT(node->version, REGHA_VERSION);
        node->vrrp_state = i == 1 ? VRRP_ACTIVE : VRRP_BACKUP;
        node->registry_state = i == 1 ? REGISTRY_RUNNING : REGISTRY_STOPPED;
        SET_TEXT(node->config_digest, "3f2a9c0de1b2");
        node->rejected_heartbeat_counts[i == 1 ? VRRP_HEARTBEAT_UNKNOWN_SENDER
                                               : VRRP_HEARTBEAT_REPLAYED] = i < 2;
    }
    fixture->world.node_count = 4;
    FILL_POINTERS(fixture->peer_pointers, fixture->peers);
    fixture->world.nodes = fixture->peer_pointers;
}

static void init_lb(struct world_fixture *fixture)
{
    struct world_lb_port *lb = &fixture->world.lb_ports[fixture->world.lb_port_count++];

    lb->settings = (struct settings_lb_port){"registry", AF_INET, 9000, "", "minio-here"};
    lb->router = &fixture->routers[0];
    lb->status.state = NET_LB_RULES_INSTALLED;
    for (size_t i = 0; i < fixture->world.node_count; i++) {
        fixture->peers[i].settings.lb_weight = 10;
        lb->nodes[lb->node_count++] = (struct world_lb_node){
            .node = &fixture->peers[i],
            .port_status = {.connection_count = 400 + i,
                            .sent_bytes = (9 + i) << 28,
                            .received_bytes = 1 << 24,
                            .orphaned_connection_reset_count = 4},
            .status_received_at = AGO(1),
            .state = LB_NODE_TAKING_CONNECTIONS,
            .state_entered_at = AGO(890),
        };
    }
    lb->nodes[2].state = LB_NODE_UNREACHABLE;
    lb->nodes[2].state_entered_at = lb->nodes[2].dropped_out_at = AGO(74);
    lb->nodes[2].lost_connection_count = 12;
}

static void init_breakers(struct world_fixture *fixture)
{
    static const char *const labels[] = {"10.0.0.11:9000", "10.0.0.13:9000", "10.0.0.14:9000"};
    static const char *const nodes[] = {"n1", "n3", "n4"};
    struct breaker_view *view = &fixture->world.breakers;

    view->has_kernel_status = view->is_supported = true;
    view->max_unavailable_peers = 1;
    view->peer_count = 3;
    for (size_t i = 0; i < view->peer_count; i++) {
        struct breaker_view_peer *peer = &view->peers[i];

        SET_TEXT(peer->label, labels[i]);
        SET_TEXT(peer->node_name, nodes[i]);
        peer->host_reachability = BREAKER_HOST_REACHABLE;
        peer->last_reply_at = AGO(0.4);
        peer->has_kernel_status = true;
        peer->net_status.socket_count = i < 2 ? 6 : 0;
        peer->has_seen_connection = i < 2;
    }
    view->open_breaker_count = 1;
    view->peers[1].verdict = (struct breaker_peer_decision){
        .state = BREAKER_OPEN, .reason = BREAKER_REASON_HOST_SILENT, .is_suspect = true};
    view->peers[1].host_reachability = BREAKER_HOST_HEARTBEATS_MISSING;
    view->peers[1].state_entered_at = AGO(74);
    view->peers[1].unanswered_since = AGO(74);
    view->peers[1].last_reply_at = AGO(75);
    view->peers[1].breaker_open_counts[BREAKER_REASON_HOST_SILENT] = 1;
    view->peers[1].net_status.socket_count = 0;
    view->peers[1].net_status.destroyed_socket_count = 6;
}

void world_fixture_add_client_errors(struct world_fixture *fixture, unsigned status,
                                     const char *user)
{
    struct world_registry *registry = &fixture->registries[0];
    const struct access_record record = {.status = status,
                                         .address = "192.0.2.7",
                                         .login = ACCESS_LOGIN_VALID,
                                         .token_suffix = "",
                                         .user = user,
                                         .reason = "the reason",
                                         .method = "PUT",
                                         .uri = "/v2/team/app/manifests/v1"};

    for (int64_t age_s = 45; age_s >= 0; age_s -= 15)
        access_ledger_add(&registry->access.ledger, record,
                          monotime_add(fixture->now, -age_s * NS_PER_S));
    registry->access.reported_at = fixture->now;
    world_access_update_summary(registry, fixture->now);
}

struct world_event *world_fixture_event(struct world_fixture *fixture, enum world_event_kind kind,
                                        const char *object, const char *text)
{
    struct world *world = &fixture->world;
    const uint64_t number = world->event_count + 1;
    struct world_event event = {
        .wall_ns = WALL_NS + (int64_t)number * 250 * NS_PER_MS,
        .occurred_at = AGO(192 - (double)number * 0.25),
        .kind = kind,
    };

    SET_TEXT(event.object_name, object);
    SET_TEXT(event.text, text);
    return world_event_add(world, &event);
}

static void init_events(struct world_fixture *fixture)
{
    struct world_event *event;

    fixture->world.events = fixture->events;
    event = world_fixture_event(fixture, WORLD_EVENT_ROUTER, "registry", "startup");
    SET_TEXT(event->from_state, "initialize");
    SET_TEXT(event->to_state, "backup");
    event = world_fixture_event(fixture, WORLD_EVENT_PROBE, "minio-write", "503 in 2 ms");
    SET_TEXT(event->from_state, "up");
    SET_TEXT(event->to_state, "down");
    event = world_fixture_event(fixture, WORLD_EVENT_ROUTER, "registry",
                                "timeout: n1 was last heard 345 ms ago");
    SET_TEXT(event->from_state, "backup");
    SET_TEXT(event->to_state, "active");
    event = world_fixture_event(fixture, WORLD_EVENT_REGISTRY, "registry", "follows registry");
    SET_TEXT(event->from_state, "stopped");
    SET_TEXT(event->to_state, "running");
    (void)world_fixture_event(fixture, WORLD_EVENT_ELIGIBILITY_DECISION, "registry",
                              "run: router active, every required probe up");
}

void world_fixture_init(struct world_fixture *fixture)
{
    struct world *world = &fixture->world;

    setenv("TZ", "UTC", 1);
    *fixture = (struct world_fixture){.now = {1000 * NS_PER_S}};
    world->settings = &fixture->settings;
    world->settings_path = "/etc/regha/regha.conf";
    world->started_at = AGO(900);
    world->started_wall_ns = WALL_NS;
    init_settings(fixture);
    init_process(fixture, WORLD_PROCESS_REGHAD, 101);
    init_process(fixture, WORLD_PROCESS_VRRP, 102);
    init_process(fixture, WORLD_PROCESS_NET, 103);
    init_process(fixture, WORLD_PROCESS_LAUNCHER, 104);
    world->processes[WORLD_PROCESS_LAUNCHER].restart_count = 2;
    world->processes[WORLD_PROCESS_NET].stats.loop_stall_count = 1;
    world->processes[WORLD_PROCESS_NET].stats.stalled_callback_count = 1;
    world->processes[WORLD_PROCESS_NET].stats.stalled_callbacks[0] =
        (struct process_callback_stall_count){"netlink", 1};
    world->processes[WORLD_PROCESS_NET].stats.longest_stall_ns = 63 * NS_PER_MS;
    SET_TEXT(world->processes[WORLD_PROCESS_NET].stats.longest_stall_handler, "netlink");
    init_routers(fixture);
    init_probes(fixture);
    init_registry(fixture);
    init_peers(fixture);
    world_sync_group_assign_leaders(world);
    init_lb(fixture);
    init_breakers(fixture);
    init_events(fixture);
    fixture->requests.rejected_connection_counts[REQUEST_FRAME_AUTH_FAILED] = 4;
    fixture->requests.outgoing_counts[REQUEST_TYPE_COMMAND][REQUEST_OUTCOME_SUCCEEDED] = 3;
    fixture->requests.incoming_counts[REQUEST_TYPE_COMMAND][REQUEST_OUTCOME_ANSWERED_FROM_CACHE] =
        1;
    world->request_counters = &fixture->requests;
    world->unmatched_interface_count = 1;
    SET_TEXT(world->unmatched_counters[0].interface, "eth0");
    world->unmatched_counters[0].discarded[VRRP_DROP_UNKNOWN_VRID] = 17;
    world->reload_stats.attempt_count = 1;
    world->reload_stats.last_succeeded = true;
    world->reload_stats.last_attempt_wall_ns = WALL_NS + 60 * NS_PER_S;
    command_register_names_for_metrics(world);
    world->command_counts[0] = 12;
    world->command_counts[1] = 1;
    world->command_result_counts[0][WORLD_COMMAND_DONE] = 12;
    world->command_result_counts[WORLD_COMMANDS_MAX - 1][WORLD_COMMAND_USAGE_ERROR] = 1;
}

void world_fixture_init_healthy(struct world_fixture *fixture)
{
    world_fixture_init(fixture);
    fixture->peers[2].is_reachable = true;
    fixture->world.breakers.peers[1].verdict = (struct breaker_peer_decision){.reason = 0};
    fixture->world.breakers.peers[1].unanswered_since.ns = 0;
    fixture->world.breakers.peers[2].has_seen_connection = true;
    fixture->probes.states[1].health = PROBE_HEALTH_UP;
    fixture->routers[0].counters.discarded[VRRP_DROP_UNKNOWN_SOURCE] = 0;
    fixture->world.processes[WORLD_PROCESS_LAUNCHER].restart_count = 0;
}

void world_fixture_init_down(struct world_fixture *fixture)
{
    struct world *world = &fixture->world;

    world_fixture_init(fixture);
    world->lb_ports[0].nodes[0].state = LB_NODE_FORWARDING_PATH_DOWN;
    world->lb_ports[0].nodes[3].state = LB_NODE_NOT_PARTICIPATING;
    world->reload_stats.failure_count = 1;
    world->reload_stats.last_succeeded = false;
    world->is_stopping = world->is_waiting_for_node_address = true;
    for (int kind = WORLD_PROCESS_VRRP; kind < WORLD_PROCESS_COUNT; kind++)
        world->processes[kind].is_connected = false;
    world->processes[WORLD_PROCESS_NET].connection_changed_at = (struct monotime){0};
    fixture->routers[0].address_status.is_converged =
        fixture->routers[0].address_status.is_address_present[0] = false;
    fixture->routers[0].address_status.error = 1; /* EPERM */
    fixture->routers[0].address_status.has_self_fencing = false;
    fixture->routers[0].is_eligible = false;
    fixture->routers[0].eligibility_cause = FAILOVER_REASON_REQUIRED_PROBE_DOWN;
    SET_TEXT(fixture->routers[0].ineligible_reason, "probe registry-read is down");
    fixture->routers[0].status.is_reghad_lost = true;
    fixture->routers[0].status.priority = 1;
    fixture->routers[0].counters.discarded[VRRP_DROP_OWN_SOURCE] = 5;
    fixture->routers[0].counters.discarded[VRRP_DROP_BAD_CHECKSUM] = 6;
    fixture->routers[1].status.active_address.family = 0;
    fixture->routers[1].address_status.is_converged = false;
    fixture->routers[1].address_status.is_address_present[0] = true;
    fixture->registries[0].status.state = REGISTRY_BACKOFF;
    SET_TEXT(fixture->registries[0].status.config_read_error, "permission denied");
    SET_TEXT(fixture->registries[0].config_error, "line 3: no mapping");
    fixture->registries[0].has_config_drift = true;
    SET_TEXT(fixture->registries[0].drift_description, "n1 runs 9c1b, this node 3f2a");
    fixture->probes.states[2].health = PROBE_HEALTH_UNKNOWN;
    SET_TEXT(fixture->probes.states[2].text, "no answer\033[2J in 12 s");
    fixture->probes.states[3].storage_test_skipped = true;
    world->overrides.disabled_probes[0] =
        (struct operator_probe_override){"minio-read", world->wall_ns - 300 * NS_PER_S, 1000};
    world->overrides.disabled_probe_count = 1;
}

void world_fixture_set_vip_probe(struct world_fixture *fixture, size_t node_index,
                                 enum probe_health health)
{
    struct world_node *node = &fixture->peers[node_index];

    SET_TEXT(fixture->registries[0].settings.vip_probe_name, "registry-vip");
    node->status_received_at = fixture->now;
    node->status.probe_count = 1;
    node->status.probes[0] = (struct peer_status_probe){
        peer_status_hash_name("registry-vip"), (uint8_t)health, 0, 0, 0, false};
}

void world_fixture_report_healthy_nodes(struct world_fixture *fixture)
{
    for (size_t i = 0; i < fixture->world.node_count; i++) {
        struct peer_status *status = &fixture->peers[i].status;

        fixture->peers[i].status_received_at = fixture->now;
        status->health = (struct peer_status_health){.level = PEER_STATUS_HEALTH_WELL,
                                                     .storage = PEER_STATUS_STORAGE_UP,
                                                     .spare = PEER_STATUS_SPARE_YES};
        status->registry_count = 1;
        status->registries[0].name_hash = peer_status_hash_name("registry");
        status->registries[0].flags = PEER_STATUS_REGISTRY_READY;
        for (size_t j = 0; j < fixture->world.router_count; j++)
            status->routers[fixture->routers[j].settings.params.vrid].flags =
                PEER_STATUS_MAY_BECOME_ACTIVE;
    }
}

void world_fixture_add_peer_issue(struct world_fixture *fixture, size_t node_index, uint32_t id,
                                  const char *text)
{
    struct peer_status_health *health = &fixture->peers[node_index].status.health;
    struct peer_status_issue *issue = &health->issues[health->issue_count++];

    health->level = PEER_STATUS_HEALTH_DEGRADED;
    health->total_issue_count++;
    issue->id = id;
    SET_TEXT(issue->text, text);
}

/* Replaces every `from` in `text` with `to`. The caller frees the result. */
static char *replace_all(const char *text, const char *from, const char *to)
{
    char *replaced = NULL;
    size_t bytes = 0;
    FILE *out = open_memstream(&replaced, &bytes);

    assert_non_null(out);
    for (const char *match; (match = strstr(text, from)) != NULL; text = match + strlen(from))
        fprintf(out, "%.*s%s", (int)(match - text), text, to);
    fputs(text, out);
    fclose(out);
    return replaced;
}

static char *read_file(const char *path)
{
    char *text = NULL;
    size_t bytes = 0;
    FILE *in = fopen(path, "re");

    if (in && getdelim(&text, &bytes, '\0', in) < 0 && text)
        text[0] = '\0';
    if (in)
        fclose(in);
    return text ? text : strdup("");
}

void golden_check(const char *name, const char *got)
{
    char path[256];
    char *normalized = replace_all(got, REGHA_VERSION, "@VERSION@"), *want;
    FILE *out;

    snprintf(path, sizeof(path), GOLDEN_DIR "/%s", name);
    if (getenv("REGHA_WRITE_GOLDEN")) {
        out = fopen(path, "we");
        assert_non_null(out);
        fputs(normalized, out);
        fclose(out);
    }
    want = read_file(path);
    if (strcmp(normalized, want) != 0)
        print_error("tests/golden/%s differs, got:\n%s\n", name, normalized);
    assert_string_equal(normalized, want);
    free(normalized);
    free(want);
}

#define EOF_MARKER "# EOF\n" /* The OpenMetrics terminator, after all sections. */

/* Returns the end of the section that begins at `part`. */
static const char *part_end(const char *part, const char *head)
{
    const char *next = strstr(part + 1, head);

    next = next ? next : strstr(part, EOF_MARKER);
    return next ? next : strchr(part, '\0');
}

/* Returns the section of `text` with the same name as `part`, or NULL. */
static const char *find_matching_part(const char *text, const char *part, const char *head)
{
    const size_t bytes = strcspn(part + strlen(head), " ") + strlen(head) + 1;

    for (const char *match = strstr(text, head); match; match = strstr(match + 1, head))
        if (strncmp(match, part, bytes) == 0)
            return match;
    return NULL;
}

void golden_check_parts(const char *name, const char *got, const char *head)
{
    char path[256], *sorted = NULL;
    size_t bytes = 0;
    FILE *out = open_memstream(&sorted, &bytes);

    assert_non_null(out);
    snprintf(path, sizeof(path), GOLDEN_DIR "/%s", name);
    char *want = read_file(path);
    for (const char *match = strstr(want, head); match; match = strstr(match + 1, head)) {
        const char *part = find_matching_part(got, match, head);
        if (part)
            fprintf(out, "%.*s", (int)(part_end(part, head) - part), part);
    }
    for (const char *match = strstr(got, head); match; match = strstr(match + 1, head))
        if (!find_matching_part(want, match, head))
            fprintf(out, "%.*s", (int)(part_end(match, head) - match), match);
    fputs(strstr(got, EOF_MARKER) ? EOF_MARKER : "", out);
    fclose(out);
    golden_check(name, sorted);
    free(sorted);
    free(want);
}
