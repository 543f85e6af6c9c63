/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the exchange of peer status between nodes, and the detection of configuration drift. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/log.h"
#include "base/macro.h"
#include "supervisord/core/advert_sources.h"
#include "supervisord/core/handover/handover.h"
#include "supervisord/core/peers.h"
#include "supervisord/world/candidate.h"
#include "supervisord/world/event.h"
#include "supervisord/world/sync_group.h"
#include "tests/supervisord/pointers.h"

static const struct monotime now = {1000 * NS_PER_S};
static const struct monotime later = {1003 * NS_PER_S};

/* One node's view of a two-node cluster. */
struct fixture {
    struct core core;
    struct settings settings;
    struct settings_node node_settings[2];
    struct world_router router;
    struct world_registry registry;
    struct world_router *routers[1];
    struct world_registry *registries[1];
    struct world_node *node_pointers[2];
    struct world_node nodes[2];
    struct world_event events[WORLD_EVENTS_MAX];
};

/* Fills a digest with 64 identical digits. */
static void set_digest(char digest[REGISTRY_DIGEST_BYTES], char digit)
{
    memset(digest, digit, REGISTRY_DIGEST_BYTES - 1);
    digest[REGISTRY_DIGEST_BYTES - 1] = '\0';
}

static struct fixture *fixture_new(int self, char digest)
{
    struct fixture *fixture = calloc(1, sizeof(*fixture));
    struct world *world = &fixture->core.world;

    for (int i = 0; i < 2; i++) {
        snprintf(fixture->node_settings[i].name, SETTINGS_NAME_BYTES, "n%d", i + 1);
        fixture->nodes[i].settings = fixture->node_settings[i];
        fixture->nodes[i].is_local = i == self;
    }
    fixture->settings =
        (struct settings){.self_index = self, .node_count = 2, .nodes = fixture->node_settings};
    fixture->router.settings.params.vrid = 51;
    fixture->router.settings.params.family = AF_INET;
    snprintf(fixture->registry.settings.params.name, REGISTRY_NAME_BYTES, "registry");
    set_digest(fixture->registry.status.local_config_digest, digest);
    world->settings = &fixture->settings;
    world->events = fixture->events;
    FILL_POINTERS(fixture->node_pointers, fixture->nodes);
    fixture->routers[0] = &fixture->router;
    fixture->registries[0] = &fixture->registry;
    world->routers = fixture->routers;
    world->registries = fixture->registries;
    world->nodes = fixture->node_pointers;
    world->router_count = world->registry_count = 1;
    world->node_count = 2;
    world_sync_group_assign_leaders(world);
    fixture->core.heartbeat_key_count = 1;
    return fixture;
}

/* Delivers the heartbeat of `from` to `to`, as regha-vrrp would. */
static void deliver_heartbeat(struct fixture *from, struct fixture *to, bool reachable)
{
    struct vrrp_cluster_desired_state desired_state;
    struct vrrp_peer_state state = {.is_reachable = reachable, .last_heartbeat_ns = now.ns};

    assert_true(peers_build_heartbeat_config(&from->core, &desired_state, now));
    snprintf(state.name, sizeof(state.name), "%s",
             desired_state.nodes[desired_state.self_index].name);
    state.router_count = 1;
    state.routers[0] = (struct vrrp_peer_router){51, AF_INET, VRRP_ACTIVE, 150};
    state.status_blob_bytes = desired_state.status_blob_bytes;
    memcpy(state.status_blob, desired_state.status_blob, sizeof(state.status_blob));
    peers_handle_peer_state(&to->core, &state, now);
    peers_check_config_drift(&to->core, now);
}

static void peer_status_is_received(void **unused)
{
    struct fixture *n1 = fixture_new(0, 'a'), *n2 = fixture_new(1, 'a');

    (void)unused;
    n1->registry.status.state = REGISTRY_RUNNING;
    deliver_heartbeat(n1, n2, true);
    assert_true(n2->nodes[0].is_reachable);
    assert_int_equal(n2->nodes[0].vrrp_state, VRRP_ACTIVE);
    assert_int_equal(n2->nodes[0].registry_state, REGISTRY_RUNNING);
    assert_string_equal(n2->nodes[0].config_digest, "aaaaaaaaaaaa");
    assert_string_equal(n2->nodes[0].version, REGHA_VERSION);
    assert_true(n2->nodes[1].is_reachable); /* The node itself. */
    assert_false(n2->registry.has_config_drift);
    assert_int_equal(n2->core.world.event_count, 1); /* The event "n1 is reachable". */
    free(n1);
    free(n2);
}

/* Clocks are compared in whole seconds. A node of an older version sends no time. */
static void measures_peer_clock_offset(void **unused)
{
    struct fixture *n1 = fixture_new(0, 'a'), *n2 = fixture_new(1, 'a');

    (void)unused;
    n2->core.world.wall_ns = 5000 * NS_PER_S;
    deliver_heartbeat(n1, n2, true);
    assert_int_equal(n2->nodes[0].clock_ahead_ns, 0);
    n1->core.world.wall_ns = 5960 * NS_PER_S;
    n1->core.status_sent_at.ns = 0; /* Force a new status, as if a second had passed. */
    deliver_heartbeat(n1, n2, true);
    assert_int_equal(n2->nodes[0].clock_ahead_ns, 960 * NS_PER_S);
    free(n1);
    free(n2);
}

/*
 * The time at which a peer became Active is kept across repeated reports, and cleared when the peer
 * stops reporting it.
 */
static void tracks_since_when_peer_is_active(void **unused)
{
    struct fixture *n2 = fixture_new(1, 'a');
    const struct vrrp_params *params = &n2->router.settings.params;
    struct vrrp_peer_state state = {.name = "n1",
                                    .is_reachable = true,
                                    .router_count = 1,
                                    .routers = {{51, AF_INET, VRRP_ACTIVE, 9}}};

    (void)unused;
    peers_handle_peer_state(&n2->core, &state, now);
    peers_handle_peer_state(&n2->core, &state, later);
    assert_int_equal(world_node_active_since(&n2->nodes[0], params).ns, now.ns);
    state.is_reachable = false;
    peers_handle_peer_state(&n2->core, &state, later);
    assert_int_equal(world_node_active_since(&n2->nodes[0], params).ns, 0);
    state.is_reachable = true;
    state.routers[0].state = VRRP_BACKUP;
    peers_handle_peer_state(&n2->core, &state, later);
    assert_int_equal(world_node_active_since(&n2->nodes[0], params).ns, 0);
    /* With a duplicate VRID, the peer may be Active in the other network. */
    state.router_count = 2;
    state.routers[1] = (struct vrrp_peer_router){51, AF_INET, VRRP_ACTIVE, 9};
    peers_handle_peer_state(&n2->core, &state, later);
    assert_int_equal(world_node_active_since(&n2->nodes[0], params).ns, 0);
    free(n2);
}

/*
 * Frames that fail authentication indicate a different key; the time of the latest one is recorded.
 */
static void records_time_of_key_mismatch(void **unused)
{
    struct fixture *n2 = fixture_new(1, 'a');
    struct vrrp_peer_state state = {.name = "n1",
                                    .rejected_heartbeats = {[VRRP_HEARTBEAT_AUTH_FAILED] = 7}};

    (void)unused;
    peers_handle_peer_state(&n2->core, &state, now);
    peers_handle_peer_state(&n2->core, &state, later);
    assert_int_equal(n2->nodes[0].wrong_key_seen_at.ns, now.ns);
    state.rejected_heartbeats[VRRP_HEARTBEAT_AUTH_FAILED]++;
    peers_handle_peer_state(&n2->core, &state, later);
    assert_int_equal(n2->nodes[0].wrong_key_seen_at.ns, later.ns);
    free(n2);
}

static void differing_digest_is_drift_until_resolved(void **unused)
{
    struct fixture *n1 = fixture_new(0, 'a'), *n2 = fixture_new(1, 'b');

    (void)unused;
    deliver_heartbeat(n1, n2, true);
    assert_false(n2->registry.has_config_drift); /* One of the nodes may have just started. */
    assert_int_equal(peers_check_config_drift(&n2->core, now).ns, later.ns);
    assert_int_equal(peers_check_config_drift(&n2->core, later).ns, MONOTIME_NEVER.ns);
    assert_true(n2->registry.has_config_drift);
    assert_string_equal(
        n2->registry.drift_description,
        "the configuration files differ: n1 has digest aaaaaaaaaaaa, this node has bbbbbbbbbbbb");
    deliver_heartbeat(n1, n2, false); /* The status of an unreachable node is ignored. */
    assert_false(n2->registry.has_config_drift);
    set_digest(n2->registry.status.local_config_digest, 'a');
    deliver_heartbeat(n1, n2, true);
    assert_false(n2->registry.has_config_drift);
    free(n1);
    free(n2);
}

static void files_changed_since_start_are_drift(void **unused)
{
    struct fixture *n1 = fixture_new(0, 'b');

    (void)unused;
    n1->registry.status.pid = 7;
    peers_check_config_drift(&n1->core, now);
    peers_check_config_drift(&n1->core, later);
    assert_false(n1->registry.has_config_drift); /* Just spawned, so its digest is not known yet. */
    set_digest(n1->registry.status.running_config_digest, 'a');
    n1->registry.status.pid = 0;
    peers_check_config_drift(&n1->core, now);
    peers_check_config_drift(&n1->core, later);
    assert_false(n1->registry.has_config_drift); /* The registry is not running. */
    n1->registry.status.pid = 7;
    peers_check_config_drift(&n1->core, now);
    peers_check_config_drift(&n1->core, later);
    assert_string_equal(n1->registry.drift_description,
                        "the configuration files changed after the registry started");
    free(n1);
}

/* With an incompatible reghad, or none, the heartbeat still shows that the node is reachable. */
static void undecodable_status_keeps_peer_reachable(void **unused)
{
    struct fixture *n2 = fixture_new(1, 'a');
    const struct vrrp_peer_state states[] = {
        {.name = "n1", .is_reachable = true, .last_heartbeat_ns = 1},
        {.name = "n1",
         .is_reachable = true,
         .last_heartbeat_ns = 2,
         .status_blob_bytes = 4,
         .status_blob = {48, 1, 0, 0}},
        {.name = "nobody", .is_reachable = true, .last_heartbeat_ns = 3},
    };

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(states); i++)
        peers_handle_peer_state(&n2->core, &states[i], now);
    assert_true(n2->nodes[0].is_reachable);
    assert_string_equal(n2->nodes[0].version, "");
    assert_int_equal(n2->nodes[0].last_seen_at.ns, 2);
    free(n2);
}

/* A peer's status includes its operator mode, its eligibility and the time of reception. */
static void peer_overrides_and_eligibility_are_received(void **unused)
{
    struct fixture *n1 = fixture_new(0, 'a'), *n2 = fixture_new(1, 'a');

    (void)unused;
    n1->core.world.overrides.mode = OPERATOR_MODE_DRAINED;
    n1->router.is_eligible = true;
    n1->registry.failed_at.ns = now.ns - 7 * NS_PER_S;
    snprintf(n1->registry.settings.router_name, SETTINGS_NAME_BYTES, "router");
    n2->registry.settings = n1->registry.settings;
    snprintf(n2->router.settings.params.name, SETTINGS_NAME_BYTES, "router");
    deliver_heartbeat(n1, n2, true);
    assert_false(world_candidate_has_ready_registries(&n2->core.world, n2->core.world.routers[0],
                                                      &n2->nodes[0]));
    operator_add_registry_override(&n1->core.world.overrides, "registry")->run_override =
        OPERATOR_RUN_OVERRIDE_STOP;
    deliver_heartbeat(n1, n2, true);
    assert_true(world_candidate_has_ready_registries(&n2->core.world, n2->core.world.routers[0],
                                                     &n2->nodes[0]));
    const struct peer_status *status = &n2->nodes[0].status;
    assert_int_equal(status->operator_mode, OPERATOR_MODE_DRAINED);
    assert_int_equal(status->routers[51].flags, 0); /* The router has no link yet. */
    n1->router.has_vrrp_status = n1->router.status.is_regha_net_connected = true;
    n1->router.status.state = VRRP_BACKUP;
    deliver_heartbeat(n1, n2, true);
    assert_int_equal(status->routers[51].flags, PEER_STATUS_MAY_BECOME_ACTIVE);
    assert_int_equal(peer_status_registry(status, "registry")->last_failure_age_ns, 7 * NS_PER_S);
    assert_int_equal(n2->nodes[0].status_received_at.ns, now.ns);
    /* The local node has a status in the same format. */
    assert_int_equal(n2->nodes[1].status.operator_mode, OPERATOR_MODE_READY);
    free(n1);
    free(n2);
}

/* The maximum number of virtual routers and registries. */
struct max_config {
    struct world_router routers[2 * SETTINGS_ROUTERS_MAX];
    struct world_router *router_pointers[2 * SETTINGS_ROUTERS_MAX];
    struct world_registry registries[SETTINGS_REGISTRIES_MAX];
    struct world_registry *registry_pointers[SETTINGS_REGISTRIES_MAX];
};

/* Every virtual router has both families, and all registries follow the last router. */
static struct max_config *max_config_new(struct fixture *fixture)
{
    struct max_config *max_config = calloc(1, sizeof(*max_config));
    struct world *world = &fixture->core.world;

    FILL_POINTERS(max_config->router_pointers, max_config->routers);
    world->routers = max_config->router_pointers;
    for (size_t i = 0; i < 2 * SETTINGS_ROUTERS_MAX; i++) {
        struct world_router *router = &max_config->routers[i];

        router->is_eligible = router->has_vrrp_status = router->status.is_regha_net_connected =
            true;
        router->status.state = VRRP_BACKUP;
        router->settings.params.vrid = (uint8_t)(i / 2 + 1);
        router->settings.params.family = i % 2 ? AF_INET6 : AF_INET;
        snprintf(router->settings.params.name, VRRP_PARAMS_NAME_BYTES, "router-%zu", i / 2 + 1);
    }
    world->router_count = 2 * SETTINGS_ROUTERS_MAX;
    FILL_POINTERS(max_config->registry_pointers, max_config->registries);
    world->registries = max_config->registry_pointers;
    for (size_t i = 0; i < SETTINGS_REGISTRIES_MAX; i++) {
        struct world_registry *registry = &max_config->registries[i];

        registry->status.state = REGISTRY_RUNNING;
        snprintf(registry->settings.router_name, SETTINGS_NAME_BYTES, "router-%d",
                 SETTINGS_ROUTERS_MAX);
        snprintf(registry->settings.params.name, REGISTRY_NAME_BYTES, "registry-%zu", i);
    }
    world->registry_count = SETTINGS_REGISTRIES_MAX;
    world_sync_group_assign_leaders(world);
    return max_config;
}

/* For every router, the peer learns the takeover candidates and the successor. */
static void status_covers_max_routers_and_registries(void **unused)
{
    struct fixture *n1 = fixture_new(0, 'a'), *n2 = fixture_new(1, 'a');
    struct max_config *n1_config = max_config_new(n1), *n2_config = max_config_new(n2);
    const struct peer_status *status = &n1->nodes[1].status;
    struct loop *loop;
    struct err err;

    (void)unused;
    assert_int_equal(loop_new(NS_PER_S, &loop, &err), 0);
    assert_int_equal(probe_set_new(loop, NULL, NULL, &n1->core.world.probes, &err), 0);
    deliver_heartbeat(n2, n1, true);
    for (size_t i = 0; i < n1->core.world.router_count; i++)
        assert_int_equal(core_handover_choose_successor(&n1->core, n1->core.world.routers[i],
                                                        HANDOVER_ANY_NODE, now),
                         1);
    for (size_t i = 0; i < SETTINGS_REGISTRIES_MAX; i++)
        assert_int_equal(
            peer_status_registry(status, n1_config->registries[i].settings.params.name)->flags,
            PEER_STATUS_REGISTRY_READY);
    for (size_t i = 0; i < n1->core.world.router_count; i += 2)
        n1_config->routers[i].handover =
            (struct handover){.phase = HANDOVER_RELEASING_VIPS, .successor_node = 1};
    deliver_heartbeat(n1, n2, true);
    for (size_t vrid = 1; vrid <= SETTINGS_ROUTERS_MAX; vrid++)
        assert_int_equal(n2->nodes[0].status.routers[vrid].handover_target_hash,
                         peer_status_hash_name("n2"));
    probe_set_free(n1->core.world.probes);
    loop_free(loop);
    free(n1_config);
    free(n2_config);
    free(n1);
    free(n2);
}

static void set_advert_source(struct fixture *fixture, uint8_t host)
{
    fixture->router.has_vrrp_status = true;
    fixture->router.status.source = (struct address){AF_INET, 32, {198, 51, 100, host}};
}

/*
 * If the configuration lacks the advert source addresses, those reported by the peers are used,
 * provided that all peers report one.
 */
static void advert_sources_are_learned_from_peers(void **unused)
{
    struct fixture *n1 = fixture_new(0, 'a'), *n2 = fixture_new(1, 'a');
    const struct vrrp_params unknown = {.family = AF_INET, .accept_any_source = true};
    struct vrrp_params params = {.family = AF_INET};

    (void)unused;
    set_advert_source(n1, 11);
    deliver_heartbeat(n1, n2, true);
    advert_sources_update_allowed_peers(&n2->core.world, &params);
    assert_int_equal(params.peer_count, 0); /* The configuration already has all addresses. */
    n1->router.status.source = (struct address){AF_INET6, 128, {0xfe, 0x80, [15] = 1}};
    deliver_heartbeat(n1, n2, true);
    /* The configured addresses are those of the transport; n1 may advertise from another one. */
    params.family = AF_INET6;
    advert_sources_update_allowed_peers(&n2->core.world, &params);
    assert_int_equal(params.peer_count, 1);
    set_advert_source(n1, 11);
    deliver_heartbeat(n1, n2, true);
    params = unknown;
    advert_sources_update_allowed_peers(&n2->core.world, &params);
    assert_false(params.accept_any_source);
    assert_int_equal(params.peer_count, 1);
    assert_true(address_is_same(&params.peers[0], &n1->router.status.source));
    params = unknown;
    /* The list is full, so filtering would drop the peer's adverts. */
    params.peer_count = VRRP_PARAMS_PEERS_MAX;
    advert_sources_update_allowed_peers(&n2->core.world, &params);
    assert_true(params.accept_any_source);
    deliver_heartbeat(n1, n2, false);
    params = unknown;
    advert_sources_update_allowed_peers(&n2->core.world, &params);
    assert_true(params.accept_any_source);
    n1->router.has_vrrp_status = false; /* regha-vrrp has not reported yet. */
    deliver_heartbeat(n1, n2, true);
    params = unknown;
    advert_sources_update_allowed_peers(&n2->core.world, &params);
    assert_true(params.accept_any_source);
    free(n1);
    free(n2);
}

static void handle_result(void *owner, const struct probe_state *state, bool health_changed,
                          struct monotime result_time)
{
    (void)health_changed;
    (void)result_time;
    if (state->outcome == PROBE_OUTCOME_FAILURE)
        loop_stop(owner, 0);
}

/* A read fails here and the storage probe is disabled, but n1 reports that the storage works. */
static void peer_storage_success_shows_failure_is_local(void **unused)
{
    struct fixture *n2 = fixture_new(1, 'a');
    struct core *core = &n2->core;
    struct peer_status status = {.sequence_number = 1, .probe_count = 1};
    struct vrrp_peer_state state = {.name = "n1", .is_reachable = true, .last_heartbeat_ns = 1};
    struct probe_params params[2] = {
        {.type = PROBE_TYPE_MINIO, .name = "store"},
        {.type = PROBE_TYPE_TCP, .storage_probe_name = "store", .name = "read"}};
    struct err err;

    (void)unused;
    for (size_t i = 0; i < 2; i++) {
        snprintf(params[i].url, sizeof(params[i].url), "%s",
                 i == 0 ? "http://127.0.0.1:1" : "tcp://127.0.0.1:1");
        params[i].interval_ns = params[i].timeout_ns = NS_PER_S;
        params[i].rise = params[i].fall = 1;
    }
    assert_int_equal(loop_new(NS_PER_S, &core->loop, &err), 0);
    assert_int_equal(
        probe_set_new(core->loop, handle_result, core->loop, &core->world.probes, &err), 0);
    assert_int_equal(probe_set_reconfigure(core->world.probes, params, 2, &err), 0);
    probe_set_update_applicability(core->world.probes, 0, false, monotime_now());
    assert_int_equal(loop_run(core->loop), 0);
    status.probes[0] = (struct peer_status_probe){
        peer_status_hash_name("store"), PROBE_HEALTH_UP, 0, PEER_STATUS_AGE_NEVER, 0, false};
    state.status_blob_bytes =
        (uint16_t)peer_status_encode(&status, state.status_blob, sizeof(state.status_blob));
    peers_handle_peer_state(core, &state, monotime_add(monotime_now(), 5 * NS_PER_S));
    assert_int_not_equal(n2->nodes[0].probe_ok_on_peer_since[0].ns, 0);
    probe_set_free(core->world.probes);
    loop_free(core->loop);
    free(n2);
}

/* A status in which only ages changed is sent once a second; a real change is sent immediately. */
static void age_only_updates_are_rate_limited(void **unused)
{
    struct fixture *n1 = fixture_new(0, 'a');
    struct vrrp_cluster_desired_state first, desired_state;

    (void)unused;
    n1->registry.failed_at.ns = now.ns - NS_PER_S;
    assert_true(peers_build_heartbeat_config(&n1->core, &first, now));
    assert_true(
        peers_build_heartbeat_config(&n1->core, &desired_state, monotime_add(now, NS_PER_S / 2)));
    assert_memory_equal(&desired_state, &first, sizeof(desired_state));
    assert_true(
        peers_build_heartbeat_config(&n1->core, &desired_state, monotime_add(now, NS_PER_S)));
    assert_memory_not_equal(desired_state.status_blob, first.status_blob,
                            sizeof(desired_state.status_blob));
    first = desired_state;
    n1->core.world.overrides.mode = OPERATOR_MODE_MAINTENANCE;
    assert_true(
        peers_build_heartbeat_config(&n1->core, &desired_state, monotime_add(now, NS_PER_S + 1)));
    assert_memory_not_equal(desired_state.status_blob, first.status_blob,
                            sizeof(desired_state.status_blob));
    free(n1);
}

static void no_heartbeat_without_cluster_key(void **unused)
{
    struct fixture *n1 = fixture_new(0, 'a');
    struct vrrp_cluster_desired_state desired_state;

    (void)unused;
    n1->core.heartbeat_key_count = 0;
    assert_false(peers_build_heartbeat_config(&n1->core, &desired_state, now));
    free(n1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(peer_status_is_received),
        cmocka_unit_test(measures_peer_clock_offset),
        cmocka_unit_test(tracks_since_when_peer_is_active),
        cmocka_unit_test(records_time_of_key_mismatch),
        cmocka_unit_test(differing_digest_is_drift_until_resolved),
        cmocka_unit_test(files_changed_since_start_are_drift),
        cmocka_unit_test(undecodable_status_keeps_peer_reachable),
        cmocka_unit_test(peer_overrides_and_eligibility_are_received),
        cmocka_unit_test(status_covers_max_routers_and_registries),
        cmocka_unit_test(advert_sources_are_learned_from_peers),
        cmocka_unit_test(peer_storage_success_shows_failure_is_local),
        cmocka_unit_test(age_only_updates_are_rate_limited),
        cmocka_unit_test(no_heartbeat_without_cluster_key),
    };

    log_open("peers_test", LOG_LEVEL_ERR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
