/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests what reghad does with measurements and verdicts. This node (index 1) is Active. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "supervisord/core/handover/outlier.h"
#include "supervisord/core/lb/outliers.h"
#include "tests/supervisord/core_fixture.h"

#define SELF 1
#define PEER 3

static struct core *const core = &core_fixture.core;
static struct world_lb_port *const port = &core_fixture.core.world.lb_ports[0];
static struct world_lb_port *const other_port = &core_fixture.core.world.lb_ports[1];
static struct monotime now;

static int setup(void **state)
{
    (void)state;
    core_fixture_init();
    now = core_fixture.world.now;
    core->world.overrides = (struct operator_overrides){.mode = OPERATOR_MODE_READY};
    port->id = 1;
    port->router->pinned_until = (struct monotime){0};
    for (uint32_t i = 0; i < port->node_count; i++) {
        port->nodes[i].id = 100 + i;
        port->nodes[i].state = LB_NODE_TAKING_CONNECTIONS;
        port->nodes[i].port_status =
            (struct peer_status_lb_port){.id = 1, .is_serving = true, .quality.mtu = 1500};
    }
    *other_port = *port;
    core->world.lb_port_count = 2;
    return 0;
}

static void measure(uint32_t rewritten_ttl_count)
{
    const struct net_lb_measurements measurements = {.mtu = 1500,
                                                     .rewritten_ttl_count = rewritten_ttl_count};

    now = monotime_add(now, NS_PER_S);
    lb_outliers_handle_measurements(core, port, &measurements, now);
    core_outlier_start_handover_if_due(core, port->router, now);
}

static void measure_for(int seconds)
{
    for (int i = 0; i < seconds; i++)
        measure(0);
}

static void test_link_filled_by_another_port_is_no_fault(void **state)
{
    (void)state;
    port->nodes[PEER].port_status.quality.test_loss_percent = 20;
    for (int i = 0; i < 20; i++) {
        other_port->nodes[PEER].port_status.sent_bytes += 12000000;
        measure(0);
    }
    assert_false(lb_outliers_is_outlier(&core->world, port->router, PEER));
    measure_for(15);
    const struct peer_status_lb_quality report = lb_outliers_build_report(&core->world, port, now);
    assert_int_equal(report.outlier_count, 1);
    assert_int_equal(report.outliers[0].node_id, 100 + PEER);
    assert_int_equal(report.outliers[0].cause, LB_OUTLIER_PACKET_LOSS);
    assert_int_equal(core_fixture.handovers, 0);
}

static void test_active_outlier_hands_over_once_in_ten_minutes(void **state)
{
    (void)state;
    port->nodes[SELF].port_status.quality.test_loss_percent = 20;
    measure_for(600);
    assert_int_equal(core_fixture.handovers, 1);
    assert_in_range(lb_outliers_build_report(&core->world, port, now).handover_blocked_s, 1, 5);
    measure_for(5);
    assert_int_equal(core_fixture.handovers, 2);
}

static void test_backup_adopts_verdicts_and_handover_block(void **state)
{
    struct world_node *active = &core_fixture.world.peers[0];

    (void)state;
    port->router->status.state = VRRP_BACKUP;
    port->router->status.active_address = active->settings.address;
    active->is_reachable = true;
    active->status_received_at = now;
    active->status.lb_port_count = 1;
    active->status.lb_ports[0] = (struct peer_status_lb_port){
        .id = 1,
        .quality = {.mtu = 1500,
                    .handover_blocked_s = 100,
                    .outlier_count = 1,
                    .outliers = {{100 + SELF, LB_OUTLIER_PACKET_LOSS, false}}}};
    lb_outliers_update(core, port, now);
    assert_true(lb_outliers_is_outlier(&core->world, port->router, SELF));
    port->router->status.state = VRRP_ACTIVE;
    port->nodes[SELF].port_status.quality.test_loss_percent = 20;
    measure_for(99);
    assert_int_equal(core_fixture.handovers, 0);
    measure_for(1);
    assert_int_equal(core_fixture.handovers, 1);
}

static void test_rewritten_ttl_suspends_until_the_retry(void **state)
{
    (void)state;
    measure(1);
    assert_int_equal(port->suspension.cause, LB_SUSPENSION_NONE);
    measure(30);
    lb_outliers_update(core, port, monotime_add(now, 29 * NS_PER_S));
    assert_int_equal(port->suspension.cause, LB_SUSPENSION_TTL_REWRITTEN);
    lb_outliers_update(core, port, monotime_add(now, 30 * NS_PER_S));
    assert_int_equal(port->suspension.cause, LB_SUSPENSION_NONE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_link_filled_by_another_port_is_no_fault, setup),
        cmocka_unit_test_setup(test_active_outlier_hands_over_once_in_ten_minutes, setup),
        cmocka_unit_test_setup(test_backup_adopts_verdicts_and_handover_block, setup),
        cmocka_unit_test_setup(test_rewritten_ttl_suspends_until_the_retry, setup),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
