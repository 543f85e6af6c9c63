/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which reports of a failed renewal make the Active node hand its VIP over. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/os/version.h"
#include "supervisord/bundle/publish.h"
#include "supervisord/core/handover/handover.h"
#include "supervisord/core/renewal.h"
#include "tests/supervisord/replace.h"
#include "tests/supervisord/world_fixture.h"

#define WALL_S 1800000000

static struct world_fixture fixture;
static struct core core;
static struct renewal_report report;
static int successor;

REPLACE(renewal_report_load);
REPLACE(bundle_publish_is_waiting_for_nodes);
REPLACE(core_handover_choose_successor);
REPLACE(core_handover_begin);

struct renewal_report __wrap_renewal_report_load(const char *registry, int64_t expiry_s)
{
    assert_string_equal(registry, "registry");
    assert_int_equal(expiry_s, WALL_S + 3600);
    return report;
}

bool __wrap_bundle_publish_is_waiting_for_nodes(const struct world *world)
{
    (void)world;
    return false;
}

int __wrap_core_handover_choose_successor(const struct core *unused,
                                          const struct world_router *router, int node,
                                          struct monotime now)
{
    (void)unused;
    (void)router;
    (void)now;
    return node;
}

int __wrap_core_handover_begin(struct core *unused, struct world_router *router,
                               const struct core_handover_request *request, struct monotime now,
                               struct err *err)
{
    (void)unused;
    (void)router;
    (void)now;
    (void)err;
    assert_false(request->is_forced);
    successor = request->target_node;
    return 0;
}

/* This node, with the index 1, is Active, and its certbot has just failed. */
static int setup(void **unused)
{
    (void)unused;
    world_fixture_init_healthy(&fixture);
    fixture.probes.states[3].certificate_expiry_s = WALL_S + 3600;
    core.world = fixture.world;
    core.world.wall_ns = WALL_S * NS_PER_S;
    for (size_t i = 0; i < core.world.node_count; i++)
        snprintf(core.world.nodes[i]->version, PEER_STATUS_VERSION_TEXT_BYTES, "%s", version_get());
    report = (struct renewal_report){.wall_ns = core.world.wall_ns, .needs_other_node = true};
    return 0;
}

static int poll_for_successor(void)
{
    successor = -1;
    core_renewal_poll(&core, fixture.now);
    return successor;
}

static void test_each_peer_gets_one_offer_per_certificate(void **unused)
{
    const struct renewal_report failure = report;

    (void)unused;
    assert_int_equal(poll_for_successor(), 0);
    assert_int_equal(poll_for_successor(), 2);
    assert_int_equal(poll_for_successor(), 3);
    assert_int_equal(poll_for_successor(), -1);
    report = (struct renewal_report){.wall_ns = 0};
    assert_int_equal(poll_for_successor(), -1);
    report = failure;
    assert_int_equal(poll_for_successor(), 0);
}

static void test_a_peer_with_another_release_is_skipped(void **unused)
{
    (void)unused;
    snprintf(core.world.nodes[0]->version, PEER_STATUS_VERSION_TEXT_BYTES, "0.4.0");
    assert_int_equal(poll_for_successor(), 2);
}

static void test_a_refused_certificate_is_only_reported(void **unused)
{
    (void)unused;
    report.needs_other_node = false;
    assert_int_equal(poll_for_successor(), -1);
    assert_int_equal(fixture.registries[0].renewal_failure.wall_ns, report.wall_ns);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_each_peer_gets_one_offer_per_certificate, setup),
        cmocka_unit_test_setup(test_a_peer_with_another_release_is_skipped, setup),
        cmocka_unit_test_setup(test_a_refused_certificate_is_only_reported, setup),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
