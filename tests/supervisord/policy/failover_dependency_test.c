/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Simulates four nodes whose registries fail for a common cause, from the fault until after its
 * repair.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/policy/failover.h"

#define NODES            4
#define S                NS_PER_S
#define START_NS         (1000 * S)
#define FORGET_NS        (300 * S)
#define START_TIMEOUT_NS (10 * S)
#define FAULT_NS         (START_NS + 60 * S)
#define REPAIR_NS        (FAULT_NS + 3000 * S)
#define END_NS           (REPAIR_NS + 600 * S)
#define FALL_S           3 /* Seconds until the registry's probe goes DOWN, or UP again. */

struct row {
    const char *rule;
    enum probe_failure_origin fault; /* UNKNOWN means that the registry does not even start. */
    bool has_store; /* The registry's probe depends on a storage probe that is UP. */
    bool is_local;  /* Only the first node has the fault. */
    bool is_cache;
    bool has_second; /* A second, healthy registry follows the same router. */
    bool preempt;
    bool active_dies; /* The second Active node dies during the fault. */
    unsigned failovers;
};

static const struct row rows[] = {
    {"reads fail, nobody can ask the storage: one other node tries",
     PROBE_FAILURE_ORIGIN_STORAGE_ERROR, .failovers = 1},
    {"with preemption, too", PROBE_FAILURE_ORIGIN_STORAGE_ERROR, .preempt = true, .failovers = 1},
    {"reads hang", PROBE_FAILURE_ORIGIN_STORAGE_TIMEOUT, .failovers = 1},
    {"reads fail though the store is read", PROBE_FAILURE_ORIGIN_STORAGE_ERROR, .has_store = true,
     .failovers = 1},
    {"reads fail on one node: the other one serves", PROBE_FAILURE_ORIGIN_STORAGE_ERROR,
     .is_local = true, .failovers = 1},
    {"the one that tried dies: a third holds, and nobody tries again",
     PROBE_FAILURE_ORIGIN_STORAGE_ERROR, .active_dies = true, .failovers = 2},
    {"another registry serves at the address: it is not cut", PROBE_FAILURE_ORIGIN_STORAGE_ERROR,
     .has_second = true},
    {"a cache that does not start: one other node tries", PROBE_FAILURE_ORIGIN_UNKNOWN,
     .is_cache = true, .failovers = 1},
    {"a cache beside another registry", PROBE_FAILURE_ORIGIN_UNKNOWN, .is_cache = true,
     .has_second = true},
};

struct node {
    struct failover_history memory;
    struct registry_recovery_attempts past, second_past;
    struct failover_decision verdict;
    enum vrrp_state state;
    enum registry_state registry;
    struct monotime started, failed; /* Times of the node's registry, as reported to the peers. */
    struct monotime since;           /* When the probe's result last changed. */
    bool probe_fails;                /* Whether the last probe failed. */
    enum probe_health health;
    bool is_dead, was_ready;
};

struct model {
    const struct row *row;
    struct node nodes[NODES];
    struct monotime now;
    unsigned failovers, restarts;
};

static bool is_faulty(const struct model *model, size_t node_index)
{
    return model->now.ns >= FAULT_NS && model->now.ns < REPAIR_NS &&
           (!model->row->is_local || node_index == 0);
}

static void run_registry(struct model *model, size_t node_index)
{
    struct node *node = &model->nodes[node_index];
    const bool fails = is_faulty(model, node_index);
    const bool runs = node->state == VRRP_ACTIVE;
    const bool gives_up = model->row->is_cache && fails;

    if (!runs) {
        node->registry = REGISTRY_STOPPED;
        node->health = PROBE_HEALTH_NOT_APPLICABLE;
        return;
    }
    /* A cache that already runs is unaffected, because only its start needs the upstream. */
    if (node->registry == REGISTRY_STOPPED || (node->registry == REGISTRY_FAILED && !gives_up)) {
        node->registry = gives_up ? REGISTRY_FAILED : REGISTRY_RUNNING;
        node->started = node->since = model->now;
        node->health = PROBE_HEALTH_UNKNOWN;
        node->was_ready = false;
    }
    if (node->registry != REGISTRY_RUNNING)
        return;
    const bool bad = fails && !model->row->is_cache;
    if (bad != node->probe_fails)
        node->since = model->now;
    node->probe_fails = bad;
    node->was_ready |= !bad;
    if (!bad && node->health == PROBE_HEALTH_UNKNOWN)
        node->health = PROBE_HEALTH_UP;
    if (monotime_since(node->since, model->now) >= FALL_S * S &&
        monotime_since(node->started, model->now) >= START_TIMEOUT_NS)
        node->health = bad ? PROBE_HEALTH_DOWN : PROBE_HEALTH_UP;
}

static void add_peers(const struct model *model, size_t self, struct failover_inputs *inputs)
{
    for (size_t i = 0; i < NODES; i++) {
        const struct node *node = &model->nodes[i];

        if (i != self)
            inputs->peers[inputs->peer_count++] = (struct failover_peer_status){
                .is_reachable = !node->is_dead,
                .is_active = node->state == VRRP_ACTIVE,
                .failed_registry_mask =
                    node->failed.ns != 0 && monotime_since(node->failed, model->now) < FORGET_NS,
                .ready_registry_mask = node->registry == REGISTRY_RUNNING && node->was_ready,
            };
    }
}

static void evaluate_node(struct model *model, size_t node_index)
{
    struct node *node = &model->nodes[node_index];
    const bool runs = node->state == VRRP_ACTIVE;
    struct failover_inputs inputs = {
        .required_probe_count = 1,
        .required_probes = {{.health = node->health,
                             .reads_storage = model->row->has_store,
                             .failure_origin = model->row->fault,
                             .cluster_wide_state.failing_since = node->since}},
        .registry_count = model->row->has_second ? 2 : 1,
        .registries = {{.recovery_attempts = &node->past,
                        .is_state_known = true,
                        .state = node->registry,
                        .started_at = node->started,
                        .start_timeout_ns = START_TIMEOUT_NS,
                        .is_healthy = node->health == PROBE_HEALTH_UP &&
                                      monotime_since(node->since, model->now) >= 5 * S,
                        .is_pull_through_cache = model->row->is_cache},
                       {.recovery_attempts = &node->second_past,
                        .is_state_known = true,
                        .state = runs ? REGISTRY_RUNNING : REGISTRY_STOPPED}},
        .state = node->state,
        .priority = (uint8_t)(150 - 10 * node_index),
        .higher_priority_node_count = node_index,
        .probes_started_at = {START_NS - 60 * S},
        .policy = {.failure_expiry_ns = FORGET_NS},
    };

    add_peers(model, node_index, &inputs);
    node->verdict = failover_evaluate(&inputs, &node->memory, model->now);
    model->restarts += node->verdict.restart_registry_mask != 0;
    if (node->verdict.recovered_registry_mask != 0)
        node->failed = (struct monotime){0};
    if (node->verdict.failed_registry_mask != 0)
        node->failed = model->now;
}

/*
 * Like vrrp/protocol/fsm: a healthy Backup takes over from a degraded Active node, and with
 * preemption a better one always does.
 */
static void elect(struct model *model)
{
    int active = -1, best = -1;

    for (int i = 0; i < NODES; i++) {
        const struct node *node = &model->nodes[i];

        if (!node->is_dead && node->state == VRRP_ACTIVE)
            active = i;
        if (!node->is_dead &&
            (best < 0 || node->verdict.priority > model->nodes[best].verdict.priority))
            best = i;
    }
    if (active == best || (active >= 0 && !model->row->preempt &&
                           model->nodes[active].verdict.priority > VRRP_PRIORITY_DEGRADED_MAX))
        return;
    for (int i = 0; i < NODES; i++)
        model->nodes[i].state = i == best ? VRRP_ACTIVE : VRRP_BACKUP;
    /* A failback by preemption after the repair is not counted. */
    model->failovers += model->now.ns < REPAIR_NS;
}

static void check_recovery(const struct model *model)
{
    if (model->now.ns < REPAIR_NS + 40 * S)
        return;
    for (size_t i = 0; i < NODES; i++)
        if (!model->nodes[i].is_dead && model->nodes[i].verdict.cause != FAILOVER_REASON_HEALTHY)
            fail_msg("%s: %d s after the cure node %zu says \"%s\"", model->row->rule,
                     (int)((model->now.ns - REPAIR_NS) / S), i + 1,
                     failover_reason_text(model->nodes[i].verdict.cause));
}

static void tick(struct model *model)
{
    for (size_t i = 0; i < NODES; i++) {
        struct node *node = &model->nodes[i];

        if (model->row->active_dies && model->now.ns == FAULT_NS + 600 * S &&
            node->state == VRRP_ACTIVE)
            node->is_dead = true;
        if (node->is_dead)
            node->state = VRRP_BACKUP;
        run_registry(model, i);
        evaluate_node(model, i);
    }
    elect(model);
    check_recovery(model);
}

static void common_fault_causes_only_one_failover(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct model model = {.row = &rows[i], .now = {START_NS}};

        for (size_t node = 0; node < NODES; node++)
            model.nodes[node].state = node == 0 ? VRRP_ACTIVE : VRRP_BACKUP;
        for (; model.now.ns < END_NS; model.now.ns += S) {
            /* A running cache is unaffected, so force it to start. */
            if (rows[i].is_cache && model.now.ns == FAULT_NS)
                model.nodes[0].registry = REGISTRY_STOPPED;
            tick(&model);
        }
        if (model.failovers != rows[i].failovers || model.restarts != 0)
            fail_msg("%s: %u moves, %u restarts", rows[i].rule, model.failovers, model.restarts);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(common_fault_causes_only_one_failover)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
