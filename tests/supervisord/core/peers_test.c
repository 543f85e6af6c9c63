/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What one node tells another arrives there; drift is found in both directions, and only then. */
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
#include "supervisord/core/handover/handover.h"
#include "supervisord/core/peers.h"
#include "supervisord/core/sources.h"
#include "supervisord/world/candidate.h"
#include "supervisord/world/event.h"
#include "supervisord/world/leader.h"
#include "tests/supervisord/pointers.h"

static const struct monotime now = {1000 * NS_PER_S};
static const struct monotime later = {1003 * NS_PER_S};

/* One node's view of a cluster of two. */
struct stage {
    struct core core;
    struct settings settings;
    struct settings_node node_settings[2];
    struct world_router router;
    struct world_registry registry;
    struct world_router *routers[1];
    struct world_registry *registries[1];
    struct world_node *node_pointers[2];
    struct world_node nodes[2];
    struct world_event events[WORLD_EVENTS];
};

/* 64 digits, all the same. */
static void set_digest(char digest[REGISTRY_DIGEST_BYTES], char digit)
{
    memset(digest, digit, REGISTRY_DIGEST_BYTES - 1);
    digest[REGISTRY_DIGEST_BYTES - 1] = '\0';
}

static struct stage *stage_new(int self, char digest)
{
    struct stage *stage = calloc(1, sizeof(*stage));
    struct world *world = &stage->core.world;

    for (int at = 0; at < 2; at++) {
        snprintf(stage->node_settings[at].name, SETTINGS_NAME_BYTES, "n%d", at + 1);
        stage->nodes[at].settings = stage->node_settings[at];
        stage->nodes[at].self = at == self;
    }
    stage->settings =
        (struct settings){.self = self, .node_count = 2, .nodes = stage->node_settings};
    stage->router.settings.params.vrid = 51;
    stage->router.settings.params.family = AF_INET;
    snprintf(stage->registry.settings.params.name, REGISTRY_NAME_BYTES, "registry");
    set_digest(stage->registry.status.captured_digest, digest);
    world->settings = &stage->settings;
    world->events = stage->events;
    POINT_AT(stage->node_pointers, stage->nodes);
    stage->routers[0] = &stage->router;
    stage->registries[0] = &stage->registry;
    world->routers = stage->routers;
    world->registries = stage->registries;
    world->nodes = stage->node_pointers;
    world->router_count = world->registry_count = 1;
    world->node_count = 2;
    world_leader_assign(world);
    stage->core.key_count = 1;
    return stage;
}

/* As regha-vrrp would hand `from`'s news to `to`. */
static void exchange(struct stage *from, struct stage *to, bool reachable)
{
    struct vrrp_cluster_goal goal;
    struct vrrp_peer_state state = {.reachable = reachable, .seen_ns = now.ns};

    assert_true(peers_build_goal(&from->core, &goal, now));
    snprintf(state.name, sizeof(state.name), "%s", goal.nodes[goal.self].name);
    state.router_count = 1;
    state.routers[0] = (struct vrrp_peer_router){51, AF_INET, VRRP_ACTIVE, 150};
    state.blob_bytes = goal.blob_bytes;
    memcpy(state.blob, goal.blob, sizeof(state.blob));
    peers_handle_state(&to->core, &state, now);
    peers_check_drift(&to->core, now);
}

static void what_a_node_tells_arrives(void **unused)
{
    struct stage *n1 = stage_new(0, 'a'), *n2 = stage_new(1, 'a');

    (void)unused;
    n1->registry.status.state = REGISTRY_RUNNING;
    exchange(n1, n2, true);
    assert_true(n2->nodes[0].reachable);
    assert_int_equal(n2->nodes[0].role, VRRP_ACTIVE);
    assert_int_equal(n2->nodes[0].registry_state, REGISTRY_RUNNING);
    assert_string_equal(n2->nodes[0].digest, "aaaaaaaaaaaa");
    assert_string_equal(n2->nodes[0].version, REGHA_VERSION);
    assert_true(n2->nodes[1].reachable); /* itself */
    assert_false(n2->registry.drifted);
    assert_int_equal(n2->core.world.event_count, 1); /* n1 is reachable */
    free(n1);
    free(n2);
}

/* By the second; a node of an older version tells no time. */
static void clocks_are_compared(void **unused)
{
    struct stage *n1 = stage_new(0, 'a'), *n2 = stage_new(1, 'a');

    (void)unused;
    n2->core.world.wall_ns = 5000 * NS_PER_S;
    exchange(n1, n2, true);
    assert_int_equal(n2->nodes[0].clock_ahead_ns, 0);
    n1->core.world.wall_ns = 5960 * NS_PER_S;
    n1->core.status_at.ns = 0; /* a second later */
    exchange(n1, n2, true);
    assert_int_equal(n2->nodes[0].clock_ahead_ns, 960 * NS_PER_S);
    free(n1);
    free(n2);
}

/* Since when, whatever it says again; and no longer than it says so. */
static void who_else_is_active_is_known(void **unused)
{
    struct stage *n2 = stage_new(1, 'a');
    const struct vrrp_params *params = &n2->router.settings.params;
    struct vrrp_peer_state state = {.name = "n1",
                                    .reachable = true,
                                    .router_count = 1,
                                    .routers = {{51, AF_INET, VRRP_ACTIVE, 9}}};

    (void)unused;
    peers_handle_state(&n2->core, &state, now);
    peers_handle_state(&n2->core, &state, later);
    assert_int_equal(world_node_active_since(&n2->nodes[0], params).ns, now.ns);
    state.reachable = false;
    peers_handle_state(&n2->core, &state, later);
    assert_int_equal(world_node_active_since(&n2->nodes[0], params).ns, 0);
    state.reachable = true;
    state.routers[0].state = VRRP_BACKUP;
    peers_handle_state(&n2->core, &state, later);
    assert_int_equal(world_node_active_since(&n2->nodes[0], params).ns, 0);
    state.router_count = 2; /* it may be Active in the other one's network */
    state.routers[1] = (struct vrrp_peer_router){51, AF_INET, VRRP_ACTIVE, 9};
    peers_handle_state(&n2->core, &state, later);
    assert_int_equal(world_node_active_since(&n2->nodes[0], params).ns, 0);
    free(n2);
}

/* Whose frames are refused for their seal has another key, as long as they come. */
static void another_key_is_dated(void **unused)
{
    struct stage *n2 = stage_new(1, 'a');
    struct vrrp_peer_state state = {.name = "n1", .rejected = {[VRRP_FRAME_AUTHENTICATION] = 7}};

    (void)unused;
    peers_handle_state(&n2->core, &state, now);
    peers_handle_state(&n2->core, &state, later);
    assert_int_equal(n2->nodes[0].wrong_key_at.ns, now.ns);
    state.rejected[VRRP_FRAME_AUTHENTICATION]++;
    peers_handle_state(&n2->core, &state, later);
    assert_int_equal(n2->nodes[0].wrong_key_at.ns, later.ns);
    free(n2);
}

static void another_digest_is_drift_until_it_is_gone(void **unused)
{
    struct stage *n1 = stage_new(0, 'a'), *n2 = stage_new(1, 'b');

    (void)unused;
    exchange(n1, n2, true);
    assert_false(n2->registry.drifted); /* one of them may have just started */
    assert_int_equal(peers_check_drift(&n2->core, now).ns, later.ns);
    assert_int_equal(peers_check_drift(&n2->core, later).ns, MONOTIME_NEVER.ns);
    assert_true(n2->registry.drifted);
    assert_string_equal(n2->registry.drift, "n1 has aaaaaaaaaaaa, here is bbbbbbbbbbbb");
    exchange(n1, n2, false); /* who is silent says nothing about now */
    assert_false(n2->registry.drifted);
    set_digest(n2->registry.status.captured_digest, 'a');
    exchange(n1, n2, true);
    assert_false(n2->registry.drifted);
    free(n1);
    free(n2);
}

static void files_that_changed_under_a_running_registry_are_drift(void **unused)
{
    struct stage *n1 = stage_new(0, 'b');

    (void)unused;
    n1->registry.status.pid = 7;
    peers_check_drift(&n1->core, now);
    peers_check_drift(&n1->core, later);
    assert_false(n1->registry.drifted); /* just spawned: it is not known yet with what */
    set_digest(n1->registry.status.digest, 'a');
    n1->registry.status.pid = 0;
    peers_check_drift(&n1->core, now);
    peers_check_drift(&n1->core, later);
    assert_false(n1->registry.drifted); /* nothing runs */
    n1->registry.status.pid = 7;
    peers_check_drift(&n1->core, now);
    peers_check_drift(&n1->core, later);
    assert_string_equal(n1->registry.drift, "its files changed since it was started");
    free(n1);
}

/* An older or newer reghad, or none: the frame still says that the node is there. */
static void news_that_cannot_be_read_change_nothing_else(void **unused)
{
    struct stage *n2 = stage_new(1, 'a');
    const struct vrrp_peer_state states[] = {
        {.name = "n1", .reachable = true, .seen_ns = 1},
        {.name = "n1", .reachable = true, .seen_ns = 2, .blob_bytes = 4, .blob = {48, 1, 0, 0}},
        {.name = "nobody", .reachable = true, .seen_ns = 3},
    };

    (void)unused;
    for (size_t at = 0; at < ARRAY_SIZE(states); at++)
        peers_handle_state(&n2->core, &states[at], now);
    assert_true(n2->nodes[0].reachable);
    assert_string_equal(n2->nodes[0].version, "");
    assert_int_equal(n2->nodes[0].last_seen.ns, 2);
    free(n2);
}

/* What a node says of itself beside its registries, and when that was. */
static void what_people_said_of_a_node_arrives(void **unused)
{
    struct stage *n1 = stage_new(0, 'a'), *n2 = stage_new(1, 'a');

    (void)unused;
    n1->core.world.operator.mode = OPERATOR_DRAINED;
    n1->router.eligible = true;
    n1->registry.failed_at.ns = now.ns - 7 * NS_PER_S;
    snprintf(n1->registry.settings.follows, SETTINGS_NAME_BYTES, "router");
    n2->registry.settings = n1->registry.settings;
    snprintf(n2->router.settings.params.name, SETTINGS_NAME_BYTES, "router");
    exchange(n1, n2, true);
    assert_false(
        world_candidate_is_ready(&n2->core.world, n2->core.world.routers[0], &n2->nodes[0]));
    operator_add_registry(&n1->core.world.operator, "registry")->run = OPERATOR_RUN_STOP;
    exchange(n1, n2, true);
    assert_true(
        world_candidate_is_ready(&n2->core.world, n2->core.world.routers[0], &n2->nodes[0]));
    const struct peer_status *news = &n2->nodes[0].status;
    assert_int_equal(news->mode, OPERATOR_DRAINED);
    assert_int_equal(news->routers[51].flags, 0); /* it has no link */
    n1->router.is_reported = n1->router.status.kernel_ready = true;
    n1->router.status.state = VRRP_BACKUP;
    exchange(n1, n2, true);
    assert_int_equal(news->routers[51].flags, PEER_STATUS_ELIGIBLE);
    assert_int_equal(peer_status_registry(news, "registry")->failed_age_ns, 7 * NS_PER_S);
    assert_int_equal(n2->nodes[0].status_at.ns, now.ns);
    assert_int_equal(n2->nodes[1].status.mode, OPERATOR_READY); /* itself, in the same words */
    free(n1);
    free(n2);
}

/* As many virtual routers and registries as settings allow. */
struct crowd {
    struct world_router routers[2 * SETTINGS_ROUTERS_MAX];
    struct world_router *router_pointers[2 * SETTINGS_ROUTERS_MAX];
    struct world_registry registries[SETTINGS_REGISTRIES_MAX];
    struct world_registry *registry_pointers[SETTINGS_REGISTRIES_MAX];
};

/* Each virtual router of both families, each registry behind the last one of them. */
static struct crowd *crowd_new(struct stage *stage)
{
    struct crowd *crowd = calloc(1, sizeof(*crowd));
    struct world *world = &stage->core.world;

    POINT_AT(crowd->router_pointers, crowd->routers);
    world->routers = crowd->router_pointers;
    for (size_t at = 0; at < 2 * SETTINGS_ROUTERS_MAX; at++) {
        struct world_router *router = &crowd->routers[at];

        router->eligible = router->is_reported = router->status.kernel_ready = true;
        router->status.state = VRRP_BACKUP;
        router->settings.params.vrid = (uint8_t)(at / 2 + 1);
        router->settings.params.family = at % 2 ? AF_INET6 : AF_INET;
        snprintf(router->settings.params.name, VRRP_PARAMS_NAME_BYTES, "router-%zu", at / 2 + 1);
    }
    world->router_count = 2 * SETTINGS_ROUTERS_MAX;
    POINT_AT(crowd->registry_pointers, crowd->registries);
    world->registries = crowd->registry_pointers;
    for (size_t at = 0; at < SETTINGS_REGISTRIES_MAX; at++) {
        struct world_registry *registry = &crowd->registries[at];

        registry->status.state = REGISTRY_RUNNING;
        snprintf(registry->settings.follows, SETTINGS_NAME_BYTES, "router-%d",
                 SETTINGS_ROUTERS_MAX);
        snprintf(registry->settings.params.name, REGISTRY_NAME_BYTES, "registry-%zu", at);
    }
    world->registry_count = SETTINGS_REGISTRIES_MAX;
    world_leader_assign(world);
    return crowd;
}

/* Of all of them the other node knows who could take them, and to whom they go. */
static void the_last_one_is_heard_of_like_the_first(void **unused)
{
    struct stage *n1 = stage_new(0, 'a'), *n2 = stage_new(1, 'a');
    struct crowd *one = crowd_new(n1), *two = crowd_new(n2);
    const struct peer_status *news = &n1->nodes[1].status;
    struct loop *loop;
    struct err err;

    (void)unused;
    assert_int_equal(loop_new(NS_PER_S, &loop, &err), 0);
    assert_int_equal(probe_set_new(loop, NULL, NULL, &n1->core.world.probes, &err), 0);
    exchange(n2, n1, true);
    for (size_t at = 0; at < n1->core.world.router_count; at++)
        assert_int_equal(
            core_handover_choose(&n1->core, n1->core.world.routers[at], HANDOVER_ANY_NODE, now), 1);
    for (size_t at = 0; at < SETTINGS_REGISTRIES_MAX; at++)
        assert_int_equal(
            peer_status_registry(news, one->registries[at].settings.params.name)->flags,
            PEER_STATUS_READY);
    for (size_t at = 0; at < n1->core.world.router_count; at += 2)
        one->routers[at].handover = (struct handover){.phase = HANDOVER_RELEASING, .successor = 1};
    exchange(n1, n2, true);
    for (size_t vrid = 1; vrid <= SETTINGS_ROUTERS_MAX; vrid++)
        assert_int_equal(n2->nodes[0].status.routers[vrid].successor_hash, peer_status_hash("n2"));
    probe_set_free(n1->core.world.probes);
    loop_free(loop);
    free(one);
    free(two);
    free(n1);
    free(n2);
}

static void know_sources(struct stage *stage, uint8_t host)
{
    stage->router.is_reported = true;
    stage->router.status.source = (struct address){AF_INET, 32, {198, 51, 100, host}};
}

/* Where the configuration names no addresses, the nodes' own word does, as long as all give it. */
static void who_is_heard_follows_from_what_nodes_say(void **unused)
{
    struct stage *n1 = stage_new(0, 'a'), *n2 = stage_new(1, 'a');
    const struct vrrp_params unknown = {.family = AF_INET, .accept_any_source = true};
    struct vrrp_params params = {.family = AF_INET};

    (void)unused;
    know_sources(n1, 11);
    exchange(n1, n2, true);
    sources_update_peers(&n2->core.world, &params);
    assert_int_equal(params.peer_count, 0); /* the configuration knows all */
    n1->router.status.source = (struct address){AF_INET6, 128, {0xfe, 0x80, [15] = 1}};
    exchange(n1, n2, true);
    params.family =
        AF_INET6; /* what it names is of its transport, and n1 may have another one yet */
    sources_update_peers(&n2->core.world, &params);
    assert_int_equal(params.peer_count, 1);
    know_sources(n1, 11);
    exchange(n1, n2, true);
    params = unknown;
    sources_update_peers(&n2->core.world, &params);
    assert_false(params.accept_any_source);
    assert_int_equal(params.peer_count, 1);
    assert_true(address_is_same(&params.peers[0], &n1->router.status.source));
    params = unknown;
    params.peer_count = VRRP_PARAMS_PEERS; /* no room: its adverts would be refused */
    sources_update_peers(&n2->core.world, &params);
    assert_true(params.accept_any_source);
    exchange(n1, n2, false);
    params = unknown;
    sources_update_peers(&n2->core.world, &params);
    assert_true(params.accept_any_source);
    n1->router.is_reported = false; /* regha-vrrp has not told yet */
    exchange(n1, n2, true);
    params = unknown;
    sources_update_peers(&n2->core.world, &params);
    assert_true(params.accept_any_source);
    free(n1);
    free(n2);
}

static void handle_result(void *owner, const struct probe_state *state, bool health_changed,
                          struct monotime at)
{
    (void)health_changed;
    (void)at;
    if (state->outcome == PROBE_OUTCOME_FAILURE)
        loop_stop(owner, 0);
}

/* A read fails here, and people disabled the probe of the store behind it: n1 says that this works. */
static void who_reads_contradicts_what_depends_on_it(void **unused)
{
    struct stage *n2 = stage_new(1, 'a');
    struct core *core = &n2->core;
    struct peer_status news = {.serial = 1, .probe_count = 1};
    struct vrrp_peer_state state = {.name = "n1", .reachable = true, .seen_ns = 1};
    struct probe_params params[2] = {{.type = PROBE_TYPE_MINIO, .name = "store"},
                                     {.type = PROBE_TYPE_TCP, .depends = "store", .name = "read"}};
    struct err err;

    (void)unused;
    for (size_t at = 0; at < 2; at++) {
        snprintf(params[at].url, sizeof(params[at].url), "%s",
                 at == 0 ? "http://127.0.0.1:1" : "tcp://127.0.0.1:1");
        params[at].interval_ns = params[at].timeout_ns = NS_PER_S;
        params[at].rise = params[at].fall = 1;
    }
    assert_int_equal(loop_new(NS_PER_S, &core->loop, &err), 0);
    assert_int_equal(
        probe_set_new(core->loop, handle_result, core->loop, &core->world.probes, &err), 0);
    assert_int_equal(probe_set_apply(core->world.probes, params, 2, &err), 0);
    probe_set_applicable(core->world.probes, 0, false, monotime_now());
    assert_int_equal(loop_run(core->loop), 0);
    news.probes[0] =
        (struct peer_status_probe){peer_status_hash("store"), PROBE_UP, 0, PEER_STATUS_NEVER, 0};
    state.blob_bytes = (uint16_t)peer_status_encode(&news, state.blob, sizeof(state.blob));
    peers_handle_state(core, &state, monotime_add(monotime_now(), 5 * NS_PER_S));
    assert_int_not_equal(n2->nodes[0].contradicts_since[0].ns, 0);
    probe_set_free(core->world.probes);
    loop_free(core->loop);
    free(n2);
}

/* Ages alone go out once a second, a change at once; and the serial tells which is which. */
static void news_are_told_when_they_are(void **unused)
{
    struct stage *n1 = stage_new(0, 'a');
    struct vrrp_cluster_goal first, goal;

    (void)unused;
    n1->registry.failed_at.ns = now.ns - NS_PER_S;
    assert_true(peers_build_goal(&n1->core, &first, now));
    assert_true(peers_build_goal(&n1->core, &goal, monotime_add(now, NS_PER_S / 2)));
    assert_memory_equal(&goal, &first, sizeof(goal));
    assert_true(peers_build_goal(&n1->core, &goal, monotime_add(now, NS_PER_S)));
    assert_memory_not_equal(goal.blob, first.blob, sizeof(goal.blob));
    first = goal;
    n1->core.world.operator.mode = OPERATOR_MAINTENANCE;
    assert_true(peers_build_goal(&n1->core, &goal, monotime_add(now, NS_PER_S + 1)));
    assert_memory_not_equal(goal.blob, first.blob, sizeof(goal.blob));
    free(n1);
}

static void without_a_key_nothing_is_said(void **unused)
{
    struct stage *n1 = stage_new(0, 'a');
    struct vrrp_cluster_goal goal;

    (void)unused;
    n1->core.key_count = 0;
    assert_false(peers_build_goal(&n1->core, &goal, now));
    free(n1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_a_node_tells_arrives),
        cmocka_unit_test(clocks_are_compared),
        cmocka_unit_test(who_else_is_active_is_known),
        cmocka_unit_test(another_key_is_dated),
        cmocka_unit_test(another_digest_is_drift_until_it_is_gone),
        cmocka_unit_test(files_that_changed_under_a_running_registry_are_drift),
        cmocka_unit_test(news_that_cannot_be_read_change_nothing_else),
        cmocka_unit_test(what_people_said_of_a_node_arrives),
        cmocka_unit_test(the_last_one_is_heard_of_like_the_first),
        cmocka_unit_test(who_is_heard_follows_from_what_nodes_say),
        cmocka_unit_test(who_reads_contradicts_what_depends_on_it),
        cmocka_unit_test(news_are_told_when_they_are),
        cmocka_unit_test(without_a_key_nothing_is_said),
    };

    log_open("peers_test", LOG_LEVEL_ERR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
