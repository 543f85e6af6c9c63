/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests switchover and failover: rejection and its reasons, execution, and forwarding to another
 * node.
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#include "supervisord/commands/command.h"
#include "supervisord/world/sync_group.h"
#include "tests/supervisord/core_fixture.h"

static struct world_fixture *const fixture = &core_fixture.world;
static struct world *const world = &core_fixture.core.world;
static struct command_context desk = {.core = &core_fixture.core};
static struct command_call call;

/*
 * Resets the fixture: n2 is Active for "registry", n3 is unreachable, and the other nodes are
 * eligible.
 */
static void reset_fixture(void)
{
    command_cleanup(&call);
    core_fixture_init();
    call = (struct command_call){
        .context = &desk, .uid = 1000, .permission_level = COMMAND_PERMISSION_OPERATOR};
    core_fixture_make_peers_eligible();
    for (int i = 0; i < 4; i++)
        fixture->peers[i].settings.priority = 150 - 10 * i;
}

/*
 * Runs a command, or polls the pending one if `line` is NULL. The output is checked only when the
 * command has finished.
 */
static void expect(const char *line, int result, const char *text)
{
    static char copy[256];
    struct parsed_command command;
    size_t offset = 0;

    snprintf(copy, sizeof(copy), "%s", line ? line : "");
    if (line)
        assert_int_equal(line_parse_next_command(copy, strlen(copy), &offset, &command),
                         LINE_PARSE_OK);
    assert_int_equal(line ? command_run(&call, &command, fixture->now)
                          : command_poll(&call, fixture->now),
                     result);
    if (result != COMMAND_RESULT_PENDING && !strstr(call.output_text, text))
        fail_msg("%s: \"%s\" is not in \"%s\"", line ? line : "(poll)", text, call.output_text);
}

static void rejects_invalid_arguments(void **unused)
{
    (void)unused;
    reset_fixture();
    expect("switchover", WORLD_COMMAND_USAGE_ERROR, "specify the name of a virtual router");
    expect("switchover registry n1", WORLD_COMMAND_USAGE_ERROR, "usage: switchover");
    expect("switchover registry --force x", WORLD_COMMAND_USAGE_ERROR, "usage: switchover");
    expect("switchover registri", WORLD_COMMAND_USAGE_ERROR, "the closest match is registry");
    expect("switchover registry to n9", WORLD_COMMAND_USAGE_ERROR, "there is no node \"n9\"");
    expect("failover registry", WORLD_COMMAND_USAGE_ERROR,
           "usage: failover [VROUTER] [to NODE] --force REASON");
    expect("failover registry --force \"\"", WORLD_COMMAND_USAGE_ERROR, "usage: failover");
    assert_int_equal(core_fixture.handovers + core_fixture.requests_sent, 0);
}

static void rejects_ineligible_successor(void **unused)
{
    struct world_node *n1 = &fixture->peers[0];
    const uint8_t vrid = fixture->routers[0].settings.params.vrid;

    (void)unused;
    reset_fixture();
    expect("switchover registry to n2", WORLD_COMMAND_DONE,
           "node n2 is already Active for virtual router \"registry\"");
    expect("switchover registry to n3", WORLD_COMMAND_PRECONDITION_UNMET,
           "node n3 cannot take over virtual router \"registry\": the node is unreachable");
    n1->status_received_at.ns = 1;
    expect("switchover registry to n1", WORLD_COMMAND_PRECONDITION_UNMET,
           "last status report is too old");
    n1->status_received_at = fixture->now;
    n1->status.operator_mode = OPERATOR_MODE_MAINTENANCE;
    expect("switchover registry to n1", WORLD_COMMAND_PRECONDITION_UNMET,
           "the node is in maintenance");
    expect("failover registry to n1 --force x", WORLD_COMMAND_PRECONDITION_UNMET,
           "the node is in maintenance");
    n1->status.operator_mode = OPERATOR_MODE_READY;
    n1->status.routers[vrid].flags = 0;
    expect("switchover registry to n1", WORLD_COMMAND_PRECONDITION_UNMET,
           "does not report itself as eligible");
    n1->status.routers[vrid].flags = PEER_STATUS_MAY_BECOME_ACTIVE;
    n1->settings.is_witness = true;
    expect("switchover registry to n1", WORLD_COMMAND_PRECONDITION_UNMET, "the node is a witness");
    n1->settings.is_witness = false;
    n1->status.registry_count = 1;
    n1->status.registries[0].name_hash = peer_status_hash_name("registry");
    n1->status.routers[51].flags = 0;
    expect("switchover registry to n1", WORLD_COMMAND_PRECONDITION_UNMET,
           "the registry has failed on that node");
    n1->status.routers[51].flags = PEER_STATUS_MAY_BECOME_ACTIVE;
    snprintf(n1->status.registries[0].digest, PEER_STATUS_DIGEST_PREFIX_BYTES, "another");
    snprintf(fixture->registries[0].status.local_config_digest, REGISTRY_DIGEST_BYTES, "ours");
    fixture->registries[0].bundle.generation = 0;
    expect("switchover registry to n1", WORLD_COMMAND_PRECONDITION_UNMET,
           "registry configuration differs");
    fixture->registries[0].bundle.generation = 7; /* Both nodes would start with this generation. */
    expect("switchover registry to n1 --dry-run", WORLD_COMMAND_DONE,
           "\"registry\" would move to n1");
    n1->status.registry_count = 0;
    fixture->routers[0].settings.params.preempt = true;
    fixture->routers[0].settings.params.priority = 200;
    expect("switchover registry to n1", WORLD_COMMAND_PRECONDITION_UNMET, "preempt is set");
    fixture->routers[0].settings.params.preempt = false;
    world->overrides.paused_until_wall_ns = OPERATOR_PAUSE_FOREVER;
    expect("switchover registry to n1", WORLD_COMMAND_PRECONDITION_UNMET, "paused");
    assert_int_equal(core_fixture.handovers + core_fixture.requests_sent, 0);
}

static void a_dry_run_changes_nothing(void **unused)
{
    (void)unused;
    reset_fixture();
    expect("switchover registry --dry-run", WORLD_COMMAND_DONE, "\"registry\" would move to n1");
    expect("switchover registry to n4 --dry-run", WORLD_COMMAND_DONE,
           "\"registry\" would move to n4");
    assert_int_equal(core_fixture.handovers + core_fixture.requests_sent, 0);
}

static void switchover_waits_until_successor_serves(void **unused)
{
    struct handover *handover = &fixture->routers[0].handover;
    struct world_node *n4 = &fixture->peers[3];

    (void)unused;
    reset_fixture();
    expect("switchover registry to n4", COMMAND_RESULT_PENDING, "");
    assert_int_equal(core_fixture.handovers, 1);
    assert_int_equal(fixture->routers[0].handover.successor_node, 3);
    assert_false(fixture->routers[0].handover.is_forced);
    expect(NULL, COMMAND_RESULT_PENDING, "");
    handover->phase = HANDOVER_DONE;
    handover->phase_started_at = fixture->now;
    expect(NULL, COMMAND_RESULT_PENDING, ""); /* The successor must confirm the takeover. */
    fixture->routers[0].status.state = VRRP_BACKUP;
    fixture->routers[0].status.active_address = n4->settings.address;
    n4->status.registry_count = 1;
    n4->status.registries[0].name_hash = peer_status_hash_name("registry");
    expect(NULL, COMMAND_RESULT_PENDING, "");
    n4->status.registries[0].flags = PEER_STATUS_REGISTRY_READY;
    expect(NULL, WORLD_COMMAND_DONE, "virtual router \"registry\" is Active on n4 after 0 s");
    assert_null(call.pending_state.poll_handler);
}

static void reports_failed_or_timed_out_switchover(void **unused)
{
    struct handover *handover = &fixture->routers[0].handover;

    (void)unused;
    reset_fixture();
    expect("switchover registry to n4", COMMAND_RESULT_PENDING, "");
    handover->phase = HANDOVER_FAILED;
    snprintf(handover->failure_reason, sizeof(handover->failure_reason),
             "the successor did not take over");
    expect(NULL, WORLD_COMMAND_FAILED,
           "the handover to n4 was rolled back: the successor did not take over; "
           "virtual router \"registry\" is still Active on the original node");
    expect("switchover registry to n4", COMMAND_RESULT_PENDING, "");
    handover->phase = HANDOVER_DONE;
    handover->phase_started_at = (struct monotime){fixture->now.ns - 60 * NS_PER_S};
    expect(NULL, WORLD_COMMAND_FAILED, "n4 has not reported that it is serving");
    expect("switchover registry to n4", COMMAND_RESULT_PENDING, "");
    call.pending_state.deadline = fixture->now;
    expect(NULL, WORLD_COMMAND_TIMEOUT,
           "timed out after 0 s: virtual router \"registry\": waiting for the "
           "registries on the target node");
}

static void forced_failover_skips_eligibility_check(void **unused)
{
    (void)unused;
    reset_fixture();
    fixture->peers[0].status.routers[0].flags = 0;
    expect("failover registry --force a fan is loud", COMMAND_RESULT_PENDING, "");
    assert_int_equal(fixture->routers[0].handover.successor_node, 0);
    assert_true(fixture->routers[0].handover.is_forced);
}

/* The command is forwarded to the Active node, and a forwarded command is never forwarded again. */
static void switchover_is_forwarded_to_active_node(void **unused)
{
    (void)unused;
    reset_fixture();
    fixture->routers[0].status.state = VRRP_BACKUP;
    fixture->routers[0].status.active_address = fixture->peers[3].settings.address;
    expect("switchover registry to n1", COMMAND_RESULT_PENDING, "");
    assert_int_equal(core_fixture.last_request.node, 3);
    assert_int_equal(core_fixture.last_request.uid, 1000);
    assert_string_equal(core_fixture.request_body, "switchover \"registry\" \"to\" \"n1\"");
    expect(NULL, COMMAND_RESULT_PENDING, "");
    core_fixture_reply(WORLD_COMMAND_PRECONDITION_UNMET, "said there");
    expect(NULL, WORLD_COMMAND_PRECONDITION_UNMET, "said there\n");
    call.is_from_other_node = true;
    expect("switchover registry to n1", WORLD_COMMAND_PRECONDITION_UNMET,
           "has just changed; try again");
    call.is_from_other_node = false;
    fixture->routers[0].status.active_address = (struct address){0};
    expect("switchover registry to n1", WORLD_COMMAND_PRECONDITION_UNMET,
           "has no known Active node");
    assert_int_equal(core_fixture.requests_sent, 1);
}

static void node_commands_are_forwarded(void **unused)
{
    (void)unused;
    reset_fixture();
    expect("maint n4 --force", COMMAND_RESULT_PENDING, "");
    assert_int_equal(core_fixture.last_request.node, 3);
    assert_string_equal(core_fixture.request_body, "maint \"--force\"");
    core_fixture_reply(WORLD_COMMAND_DONE, "");
    expect("pause n4 30m", COMMAND_RESULT_PENDING, "");
    assert_string_equal(core_fixture.request_body, "pause \"30m\"");
    command_cleanup(&call); /* The client has disconnected. */
    core_fixture_reply(WORLD_COMMAND_DONE, "");
    /* n2 is this node, so the command runs locally. */
    expect("ready n2", COMMAND_RESULT_PENDING, "");
    assert_int_equal(core_fixture.requests_sent, 2);
    expect("drain n9", WORLD_COMMAND_USAGE_ERROR, "");
    core_fixture.result = -ENOKEY;
    expect("drain n4", WORLD_COMMAND_PRECONDITION_UNMET, "this node has no cluster key");
    call.permission_level = COMMAND_PERMISSION_USER;
    expect("drain n4", WORLD_COMMAND_DENIED, "permission denied");
    assert_int_equal(core_fixture.requests_sent, 3);
}

/*
 * Whichever member is named, one handover starts on the group leader and is reported for the whole
 * group.
 */
static void switchover_moves_whole_group(void **unused)
{
    struct world_router *other = &fixture->routers[1];

    (void)unused;
    reset_fixture();
    snprintf(other->settings.params.group, sizeof(other->settings.params.group), "edge");
    world_sync_group_assign_leaders(world);
    other->status.state = VRRP_ACTIVE;
    expect("switchover storage --dry-run", WORLD_COMMAND_DONE,
           "virtual router \"storage\", with its group edge, would move to n1");
    fixture->routers[0].settings.params.priority = 200;
    fixture->routers[0].settings.params.preempt = other->settings.params.preempt = true;
    expect("switchover storage", WORLD_COMMAND_PRECONDITION_UNMET, "would lose the VIP again");
    other->settings.params.preempt = false; /* Then the whole group does not preempt. */
    expect("switchover storage", COMMAND_RESULT_PENDING, "");
    assert_int_equal(core_fixture.handovers, 1);
    assert_int_equal(fixture->routers[0].handover.phase, HANDOVER_PREPARING);
    assert_int_equal(other->handover.phase, HANDOVER_NONE);
    fixture->routers[0].handover.phase = HANDOVER_DONE;
    fixture->routers[0].handover.phase_started_at = fixture->now;
    fixture->peers[0].vrrp_state = VRRP_ACTIVE;
    /* The successor's registries never report ready. */
    fixture->now = monotime_add(fixture->now, 6 * NS_PER_S);
    expect(NULL, WORLD_COMMAND_FAILED, "the handover of virtual router \"storage\" began");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rejects_invalid_arguments),
        cmocka_unit_test(rejects_ineligible_successor),
        cmocka_unit_test(a_dry_run_changes_nothing),
        cmocka_unit_test(switchover_waits_until_successor_serves),
        cmocka_unit_test(reports_failed_or_timed_out_switchover),
        cmocka_unit_test(forced_failover_skips_eligibility_check),
        cmocka_unit_test(switchover_is_forwarded_to_active_node),
        cmocka_unit_test(node_commands_are_forwarded),
        cmocka_unit_test(switchover_moves_whole_group),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
