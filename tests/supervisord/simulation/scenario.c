/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/supervisord/simulation/scenario.h"

#include <sodium.h>

#include "base/macro.h"
#include "tests/supervisord/simulation/calm.h"
#include "tests/supervisord/simulation/disasters.h"
#include "tests/supervisord/simulation/faults.h"
#include "tests/supervisord/simulation/invariants.h"
#include "tests/supervisord/simulation/operator.h"
#include "tests/supervisord/simulation/scheduler.h"
#include "tests/supervisord/simulation/trace.h"

#define ROUND_COUNT      4
#define ROUND_TIMEOUT_NS (5 * SIM_CALM_TIMEOUT_NS)

static int64_t round_deadline_ns = ROUND_TIMEOUT_NS;

static void begin_round(const struct sim_scenario *scenario, int round)
{
    *scenario->round = round;
    round_deadline_ns = sim_now_ns() + ROUND_TIMEOUT_NS;
    if (round != scenario->first_traced_round)
        return;
    sim_trace_enable();
    for (enum sim_counter fault = 0; fault < SIM_FAULT_COUNT; fault++)
        if (sim_faults_is_in_mix(fault))
            printf("%s ", sim_counters_get_name(fault));
    printf("are the faults of seed %llu\n", (unsigned long long)scenario->seed);
}

static void run_storm(void)
{
    const enum sim_counter disaster = sim_disasters_choose();
    const size_t operator_count = sim_faults_is_in_mix(SIM_CONCURRENT_COMMANDS) ? 3 : 1;
    const struct sim_process *operators[3];

    sim_trace("STORM on %s, from generation %llu", sim_machine_format_set(sim_history.members),
              (unsigned long long)sim_history.serial);
    sim_operator_hold_membership(disaster != SIM_FAULT_COUNT);
    sim_faults_start(disaster == SIM_FAULT_COUNT);
    for (size_t i = 0; i < operator_count; i++)
        operators[i] = sim_process_start(NULL, SIM_PROCESS_PERSON, sim_operator_run, NULL);
    if (disaster != SIM_FAULT_COUNT) {
        sim_sleep(sim_random_ms(0, 10000));
        sim_disasters_stage(disaster);
    }
    sim_sleep(sim_random_ms(disaster == SIM_FAULT_COUNT ? 20000 : 0, 60000));
    sim_trace("CALM");
    sim_faults_stop();
    for (size_t i = 0; i < operator_count; i++)
        sim_process_join(operators[i]);
}

static void run_rounds(void *data)
{
    static const unsigned node_counts[] = {2, 3, 3, 3, 4, 4, 5};
    const struct sim_scenario *scenario = data;

    begin_round(scenario, 0);
    sim_operator_create_cluster((1u << node_counts[sim_random(ARRAY_SIZE(node_counts))]) - 1);
    sim_calm_run();
    for (int round = 1; round <= ROUND_COUNT; round++) {
        begin_round(scenario, round);
        run_storm();
        sim_calm_run();
    }
}

/* Keys, nonces and the IDs of vote records also follow from the seed. */

static const char *get_generator_name(void)
{
    return "simulation";
}

static uint32_t generate_number(void)
{
    return sim_random(UINT32_MAX);
}

static void generate_bytes(void *const bytes, const size_t length)
{
    for (size_t i = 0; i < length; i++)
        ((uint8_t *)bytes)[i] = (uint8_t)sim_random(256);
}

void sim_scenario_run(struct sim_scenario *scenario)
{
    static randombytes_implementation generator = {.implementation_name = get_generator_name,
                                                   .random = generate_number,
                                                   .buf = generate_bytes};
    uint64_t step_count = 0;

    stderr = sim_trace_stream();
    randombytes_set_implementation(&generator);
    sim_scheduler_seed(scenario->seed);
    sim_faults_choose_mix(scenario->allowed_faults, scenario->required_faults);
    sim_machine_init_all();
    const struct sim_process *director =
        sim_process_start(NULL, SIM_PROCESS_PERSON, run_rounds, scenario);
    for (; director->is_alive; step_count++) {
        sim_scheduler_step();
        sim_invariants_check();
        if (sim_now_ns() > round_deadline_ns)
            sim_fail("no convergence", "a command does not end");
    }
    sim_counters_add(SIM_STEPS, step_count);
    sim_counters_add(SIM_SECONDS, (uint64_t)(sim_now_ns() / NS_PER_S));
}
