/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>
#include <json.h>

#include "supervisord/tools/admin/garage/reader.h"

#define GIB (UINT64_C(1) << 30)

static struct admin_layout_record record;
static struct admin_layout_status status;
static struct admin_layout_inputs inputs;
static struct admin_layout_step step;
static char n2[] = "n2", n4[] = "n4";

/* This node is n1. Each server has its node's role if `version` is not 0. */
static void begin(size_t count, uint64_t version)
{
    static const char *const names[] = {"n1", "n2", "n3", "n4", "n5"};

    record = (struct admin_layout_record){.version = version};
    status = (struct admin_layout_status){
        .version = version, .server_count = count, .stored_bytes = 10 * GIB, .own_id = "id-n1"};
    inputs = (struct admin_layout_inputs){
        .record = &record, .status = &status, .self = "n1", .node_count = count};
    for (size_t i = 0; i < count; i++) {
        struct admin_layout_server *server = &status.servers[i];

        *server = (struct admin_layout_server){
            .is_up = true, .total_bytes = 100 * GIB, .available_bytes = 50 * GIB};
        inputs.nodes[i] = (struct admin_layout_node){.name = names[i], .is_running = true};
        snprintf(server->role.id, sizeof(server->role.id), "id-%s", names[i]);
        snprintf(server->host, sizeof(server->host), "10.0.0.%zu", i);
        memcpy(inputs.nodes[i].host, server->host, sizeof(server->host));
        if (version == 0)
            continue;
        snprintf(server->role.node, sizeof(server->role.node), "%s", names[i]);
        server->role.capacity_bytes = server->total_bytes;
        record.roles[record.role_count++] = server->role;
    }
}

static enum admin_layout_action decide_removal(const char *name)
{
    inputs.leaving = &name;
    inputs.leaving_count = name != NULL;
    admin_layout_decide(&inputs, &step);
    inputs.leaving = NULL;
    return step.action;
}

static enum admin_layout_action decide(void)
{
    return decide_removal(NULL);
}

/* The former server of n1 is dead, and this node runs an empty one. */
static void replace_own_server(void)
{
    status.servers[0].is_up = false;
    status.servers[status.server_count++] = (struct admin_layout_server){
        .role.id = "new", .is_up = true, .total_bytes = 100 * GIB, .available_bytes = 100 * GIB};
    snprintf(status.own_id, sizeof(status.own_id), "new");
}

static void test_the_first_layout_waits_for_all_nodes(void **unused)
{
    (void)unused;
    begin(3, 0);
    inputs.nodes[2].is_running = false;
    assert_int_equal(decide(), ADMIN_LAYOUT_LATER);
    inputs.nodes[2].is_running = true;
    status.servers[1].is_up = false;
    assert_int_equal(decide(), ADMIN_LAYOUT_WAIT);
    status.servers[1].is_up = true;
    assert_int_equal(decide(), ADMIN_LAYOUT_CLAIM);
    assert_int_equal(step.claim.version, 1);
    assert_int_equal(step.claim.role_count, 3);
}

static void test_only_the_claimant_changes_the_layout(void **unused)
{
    (void)unused;
    begin(5, 1);
    assert_int_equal(decide_removal(n4), ADMIN_LAYOUT_CLAIM);
    assert_true(step.claim.is_removal);
    record = step.claim;
    assert_int_equal(decide_removal(n4), ADMIN_LAYOUT_APPLY);
    inputs.self = "n3";
    assert_int_equal(decide_removal(n4), ADMIN_LAYOUT_REFUSE);
    assert_int_equal(decide_removal(n2), ADMIN_LAYOUT_REFUSE);
    assert_int_equal(decide(), ADMIN_LAYOUT_LATER);
}

static void test_a_new_layout_has_the_size_of_an_enlarged_disk(void **unused)
{
    (void)unused;
    begin(5, 1);
    status.servers[0].total_bytes = 300 * GIB;
    assert_int_equal(decide_removal(n4), ADMIN_LAYOUT_CLAIM);
    assert_int_equal(step.claim.roles[0].capacity_bytes, 300 * GIB);
}

static bool is_removal_claimed(const char *name)
{
    struct admin_layout_inputs removal = inputs;

    removal.leaving = &name;
    removal.leaving_count = 1;
    return admin_layout_is_removal_claimed(&removal);
}

static void test_a_claim_removes_only_its_own_nodes(void **unused)
{
    (void)unused;
    begin(4, 1);
    assert_false(is_removal_claimed(n4));
    assert_int_equal(decide_removal(n4), ADMIN_LAYOUT_CLAIM);
    record = step.claim;
    assert_true(is_removal_claimed(n4));
    assert_false(is_removal_claimed(n2));
    record.is_removal = false;
    assert_false(is_removal_claimed(n4));
}

static void test_no_change_leaves_too_few_copies(void **unused)
{
    (void)unused;
    begin(3, 1);
    assert_int_equal(decide_removal(n2), ADMIN_LAYOUT_REFUSE);
    begin(4, 1);
    status.servers[2].is_up = false;
    assert_int_equal(decide_removal(n2), ADMIN_LAYOUT_WAIT);
    begin(4, 1);
    status.servers[2].available_bytes = 2 * GIB;
    assert_int_equal(decide_removal(n2), ADMIN_LAYOUT_REFUSE);
    assert_non_null(strstr(step.reason.text, "n3 would have to store 2560 MiB more"));
    begin(3, 1);
    replace_own_server();
    status.servers[1].is_up = false;
    assert_int_equal(decide(), ADMIN_LAYOUT_WAIT);
}

static void test_a_replacement_skips_only_the_dead_server(void **unused)
{
    (void)unused;
    begin(3, 1);
    replace_own_server();
    assert_int_equal(decide(), ADMIN_LAYOUT_CLAIM);
    assert_null(admin_layout_find_role(&step.claim, "id-n1"));
    record = step.claim;
    status.version = 2;
    status.is_moving = status.servers[0].is_draining = true;
    status.servers[0].role.node[0] = '\0';
    status.servers[3].role = *admin_layout_find_role(&record, "new");
    assert_int_equal(decide(), ADMIN_LAYOUT_SKIP_DEAD);
    status.servers[1].is_up = false;
    assert_int_equal(decide(), ADMIN_LAYOUT_WAIT);
    status.servers[1].is_up = true;
    status.is_moving = false;
    assert_int_equal(decide(), ADMIN_LAYOUT_FINISH);
}

static void test_a_node_that_dies_during_its_join_can_be_removed(void **unused)
{
    (void)unused;
    begin(4, 2);
    record.is_pending = true;
    snprintf(record.claimant, sizeof(record.claimant), "n4");
    status.servers[3].is_up = false;
    assert_int_equal(decide_removal(n4), ADMIN_LAYOUT_CLAIM);
    assert_int_equal(step.claim.version, 3);

    /* It had claimed the version, but had not applied it. */
    status.version = 1;
    status.servers[3].role.node[0] = '\0';
    assert_int_equal(decide_removal(n4), ADMIN_LAYOUT_CLAIM);
    assert_int_equal(step.claim.role_count, 3);
}

static void test_a_server_without_the_layout_changes_nothing(void **unused)
{
    (void)unused;
    begin(3, 0);
    record.version = 4;
    assert_int_equal(decide(), ADMIN_LAYOUT_WAIT);
}

static void test_addresses_are_read_in_each_form(void **unused)
{
    static const char *const rows[][2] = {{"\"10.0.0.1:3901\"", "10.0.0.1"},
                                          {"\"[fd00::1]:3901\"", "fd00::1"},
                                          {"\"[::ffff:10.0.0.1]:3901\"", "10.0.0.1"},
                                          {"null", ""}};
    char text[256];

    (void)unused;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        snprintf(text, sizeof(text), "{\"nodes\": [{\"id\": \"%064d\", \"addr\": %s}]}", 0,
                 rows[i][0]);
        struct json_object *answer = json_tokener_parse(text);
        assert_true(admin_reader_read_status(answer, &status));
        assert_string_equal(status.servers[0].host, rows[i][1]);
        json_object_put(answer);
    }
}

static enum admin_layout_action plan_recovery(void)
{
    admin_layout_plan_recovery(&record, &status, &step);
    return step.action;
}

static void test_a_recovery_needs_the_last_complete_copy(void **unused)
{
    (void)unused;
    begin(4, 1);
    status.servers[1].is_up = status.servers[2].is_up = status.servers[3].is_up = false;
    assert_int_equal(plan_recovery(), ADMIN_LAYOUT_REFUSE);
    begin(3, 1);
    status.servers[1].is_up = false;
    assert_int_equal(plan_recovery(), ADMIN_LAYOUT_REFUSE);
    status.servers[2].is_up = false;
    assert_int_equal(plan_recovery(), ADMIN_LAYOUT_CLAIM);
    assert_non_null(strstr(step.reason.text, "n2 and n3"));
    record = step.claim;
    assert_int_equal(plan_recovery(), ADMIN_LAYOUT_DONE);
    replace_own_server();
    assert_int_equal(plan_recovery(), ADMIN_LAYOUT_REFUSE);
}

static void start_empty_server(size_t node)
{
    struct admin_layout_server *server = &status.servers[status.server_count++];

    *server = (struct admin_layout_server){.is_up = true, .total_bytes = 100 * GIB};
    snprintf(server->role.id, sizeof(server->role.id), "new-%zu", node);
    memcpy(server->host, inputs.nodes[node].host, sizeof(server->host));
}

static void test_a_recovery_claims_a_layout_of_all_nodes_with_the_survivor(void **unused)
{
    (void)unused;
    begin(3, 1);
    status.servers[1].is_up = status.servers[2].is_up = false;
    assert_int_equal(plan_recovery(), ADMIN_LAYOUT_CLAIM);
    record = step.claim;
    start_empty_server(1);
    assert_int_equal(decide(), ADMIN_LAYOUT_WAIT);
    inputs.has_waited = true;
    assert_int_equal(decide(), ADMIN_LAYOUT_LATER);
    start_empty_server(2);
    assert_int_equal(decide_removal(n2), ADMIN_LAYOUT_REFUSE);
    assert_int_equal(decide(), ADMIN_LAYOUT_CLAIM);
    assert_true(step.claim.is_recovery && step.claim.is_pending);
    assert_string_equal(step.claim.roles[2].id, "new-2");
    const struct admin_layout_record claim = step.claim;
    inputs.record = &claim;
    inputs.self = "n3";
    snprintf(status.own_id, sizeof(status.own_id), "new-2");
    assert_int_equal(decide(), ADMIN_LAYOUT_LATER);
    inputs.record = &record;
    inputs.self = "n1";
    replace_own_server();
    assert_int_equal(decide(), ADMIN_LAYOUT_REFUSE);
}

static void test_a_server_that_is_being_filled_is_no_survivor(void **unused)
{
    (void)unused;
    begin(3, 2);
    status.servers[1].is_up = status.servers[2].is_up = false;
    record = (struct admin_layout_record){.is_pending = true, .claimant = "n1"};
    assert_int_equal(plan_recovery(), ADMIN_LAYOUT_REFUSE);
    record = (struct admin_layout_record){.is_pending = true, .claimant = "n2"};
    assert_int_equal(plan_recovery(), ADMIN_LAYOUT_CLAIM);
    record.is_removal = true;
    assert_int_equal(plan_recovery(), ADMIN_LAYOUT_REFUSE);
    record = (struct admin_layout_record){.is_recovery = true, .roles[0].id = "id-n2"};
    assert_int_equal(plan_recovery(), ADMIN_LAYOUT_REFUSE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_server_that_is_being_filled_is_no_survivor),
        cmocka_unit_test(test_a_recovery_needs_the_last_complete_copy),
        cmocka_unit_test(test_a_recovery_claims_a_layout_of_all_nodes_with_the_survivor),
        cmocka_unit_test(test_the_first_layout_waits_for_all_nodes),
        cmocka_unit_test(test_only_the_claimant_changes_the_layout),
        cmocka_unit_test(test_a_new_layout_has_the_size_of_an_enlarged_disk),
        cmocka_unit_test(test_a_claim_removes_only_its_own_nodes),
        cmocka_unit_test(test_no_change_leaves_too_few_copies),
        cmocka_unit_test(test_a_replacement_skips_only_the_dead_server),
        cmocka_unit_test(test_a_node_that_dies_during_its_join_can_be_removed),
        cmocka_unit_test(test_a_server_without_the_layout_changes_nothing),
        cmocka_unit_test(test_addresses_are_read_in_each_form),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
