/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests which nodes get new connections if ejection, fallback and storage warm-up coincide. This
 * node (index 1) is in maintenance, so only its three peers can serve.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/core/lb/ports.h"
#include "tests/supervisord/core_fixture.h"

#define SELF 1

static struct core *const core = &core_fixture.core;
static struct world_lb_port *const port = &core_fixture.core.world.lb_ports[0];

static int setup(void **state)
{
    (void)state;
    core_fixture_init();
    const struct monotime now = core_fixture.world.now;
    core->world.overrides = (struct operator_overrides){.mode = OPERATOR_MODE_MAINTENANCE};
    core->world.processes[WORLD_PROCESS_NET].is_connected = false;
    core->world.processes[WORLD_PROCESS_VRRP].is_connected = false;
    port->id = 1;
    port->registry = &core_fixture.world.registries[0];
    port->status.address = core_fixture.world.peers[SELF].settings.address;
    port->startup_completed_at = now;
    for (size_t i = 0; i < port->node_count; i++) {
        struct world_node *node = &core_fixture.world.peers[i];

        node->is_reachable = true;
        node->is_heartbeat_overdue = false;
        node->status_received_at = now;
        port->nodes[i] = (struct world_lb_node){
            .node = node, .ring_path_state = VRRP_LB_PATH_WORKING, .state = LB_NODE_STANDBY};
    }
    /* The peers need the hash of the virtual addresses from this node's report. */
    lb_ports_reconcile(core, now);
    return 0;
}

/*
 * Each condition is a letter: healthy, ejected, on trial, fallback (such as after a 404), warming
 * up or draining.
 */
static void set_peer_condition(size_t index, char condition)
{
    struct world_node *node = &core_fixture.world.peers[index];
    struct breaker_view_peer *storage = &core->world.breakers.peers[index > SELF ? index - 1 : 0];

    node->status.lb_port_count = 1;
    node->status.lb_ports[0] =
        (struct peer_status_lb_port){.id = port->id,
                                     .address = node->settings.address,
                                     .is_serving = condition != 'd',
                                     .is_fallback_only = condition == 'f',
                                     .vips_hash = port->nodes[SELF].port_status.vips_hash};
    port->nodes[index] = (struct world_lb_node){
        .node = node, .ring_path_state = VRRP_LB_PATH_WORKING, .state = LB_NODE_STANDBY};
    port->outliers.nodes[index].verdict = (struct lb_outlier_verdict){
        strchr("et", condition) ? LB_OUTLIER_HANDSHAKES : LB_OUTLIER_NONE, condition == 't'};
    storage->is_warming_up = condition == 'w';
}

static void test_some_node_always_has_a_full_share(void **state)
{
    /* A share is full (F), a trial share (t) or none (-). */
    static const struct {
        const char *conditions, *shares;
    } rows[] = {
        {"hhh", "FFF"}, {"whh", "-FF"}, {"hfw", "F--"}, {"www", "FFF"}, {"wdd", "F--"},
        {"ewd", "-F-"}, {"efw", "-FF"}, {"thf", "tF-"}, {"tfd", "tF-"}, {"tww", "tFF"},
    };
    static const size_t peers[] = {0, 2, 3};

    (void)state;
    for (size_t row = 0; row < ARRAY_SIZE(rows); row++) {
        char shares[ARRAY_SIZE(peers) + 1] = "";

        for (size_t i = 0; i < ARRAY_SIZE(peers); i++)
            set_peer_condition(peers[i], rows[row].conditions[i]);
        lb_ports_reconcile(core, core_fixture.world.now);
        for (size_t i = 0; i < ARRAY_SIZE(peers); i++) {
            const struct net_lb_node *node = &port->last_desired_state.nodes[peers[i]];

            shares[i] = !node->accepts_new_connections ? '-' : node->is_on_trial ? 't' : 'F';
        }
        if (strcmp(shares, rows[row].shares) != 0)
            fail_msg("%s: %s instead of %s", rows[row].conditions, shares, rows[row].shares);
    }
}

static void test_warm_up_does_not_affect_a_port_without_registry(void **state)
{
    (void)state;
    port->registry = NULL;
    set_peer_condition(0, 'w');
    set_peer_condition(2, 'h');
    lb_ports_reconcile(core, core_fixture.world.now);
    assert_int_equal(port->nodes[0].state, LB_NODE_TAKING_CONNECTIONS);
}

static void test_sole_nfs_server_survives_a_late_heartbeat_but_not_a_failure(void **state)
{
    struct world_node *sole_server = &core_fixture.world.peers[2];

    (void)state;
    for (size_t i = 0; i < port->node_count; i++) {
        struct peer_status *status = &core_fixture.world.peers[i].status;

        if (i != SELF)
            set_peer_condition(i, 'h');
        status->registry_count = 1;
        status->registries[0] = (struct peer_status_registry){
            .name_hash = peer_status_hash_name(port->registry->settings.params.name),
            .mount = {true, true, NFS_FAULT_CACHED_LOOKUPS, .is_sole_server = i == 2}};
    }
    sole_server->is_heartbeat_overdue = true;
    lb_ports_reconcile(core, core_fixture.world.now);
    for (size_t i = 0; i < port->node_count; i++)
        assert_int_equal(port->last_desired_state.nodes[i].accepts_new_connections, i == 2);
    sole_server->is_reachable = false;
    lb_ports_reconcile(core, core_fixture.world.now);
    for (size_t i = 0; i < port->node_count; i++)
        assert_int_equal(port->last_desired_state.nodes[i].accepts_new_connections, i == 0);
}

static void test_quality_expires_with_the_report(void **state)
{
    (void)state;
    set_peer_condition(0, 'h');
    core_fixture.world.peers[0].status.lb_ports[0].quality.handover_blocked_s = 500;
    lb_ports_reconcile(core, core_fixture.world.now);
    assert_int_equal(port->nodes[0].port_status.quality.handover_blocked_s, 500);
    core_fixture.world.peers[0].status.lb_port_count = 0;
    lb_ports_reconcile(core, monotime_add(core_fixture.world.now, 30 * NS_PER_S));
    assert_int_equal(port->nodes[0].port_status.quality.handover_blocked_s, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_some_node_always_has_a_full_share, setup),
        cmocka_unit_test_setup(test_warm_up_does_not_affect_a_port_without_registry, setup),
        cmocka_unit_test_setup(test_sole_nfs_server_survives_a_late_heartbeat_but_not_a_failure,
                               setup),
        cmocka_unit_test_setup(test_quality_expires_with_the_report, setup),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
