/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/supervisord/simulation/calm.h"

#include <string.h>

#include "tests/supervisord/simulation/commands.h"
#include "tests/supervisord/simulation/daemon.h"
#include "tests/supervisord/simulation/disasters.h"
#include "tests/supervisord/simulation/installed.h"
#include "tests/supervisord/simulation/invariants.h"
#include "tests/supervisord/simulation/operator.h"
#include "tests/supervisord/simulation/registry.h"
#include "tests/supervisord/simulation/scheduler.h"
#include "tests/supervisord/simulation/trace.h"

#define CHANGE_ATTEMPTS_MAX 3

static bool has_same_votes(const struct sim_machine *machine, const struct sim_machine *other)
{
    for (size_t i = 0; i < SIM_AGREEMENT_COUNT; i++) {
        const struct bundle_consensus_node_report *a = sim_daemon_get_votes(machine, i);
        const struct bundle_consensus_node_report *b = sim_daemon_get_votes(other, i);

        if (!a || !b || a->lacks_vote_record || a->current_version.generation == 0 ||
            !bundle_consensus_is_same_version(&a->current_version, &b->current_version))
            return false;
    }
    return true;
}

/* Returns how the member differs from `reference`, or NULL. */
static const char *find_difference(const struct sim_machine *machine,
                                   const struct sim_machine *reference)
{
    const struct sim_installed *installed = sim_installed_get(machine);
    const struct sim_installed *wanted = sim_installed_get(reference);

    if (!machine->daemon)
        return "does not run reghad";
    if (!sim_installed_is_settled(installed))
        return "has not completed a trial, an installation or a join";
    if (installed->serial != wanted->serial || installed->files_hash != wanted->files_hash)
        return "has another generation than the other nodes";
    if (machine->daemon->nodes != sim_history.members)
        return "runs with another node list";
    if (!has_same_votes(machine, reference))
        return "does not vote, or disagrees with the other nodes on the current bundle";
    for (enum sim_file file = 0; file < SIM_FILE_COUNT; file++)
        if (strcmp(sim_disk_read(machine->disk, sim_config_paths[file]), installed->texts[file]) !=
                0 &&
            !sim_invariants_has_edit(machine, file))
            return "has other files than its generation";
    if (strcmp(sim_registry_get_config(machine), installed->texts[SIM_FILE_CONFIG_YML]) != 0)
        return "does not serve with the current config.yml";
    return NULL;
}

static const struct sim_machine *find_newest_member(void)
{
    const struct sim_machine *newest = NULL;

    SIM_FOR_EACH_MACHINE (machine, sim_history.members)
        if (!newest || sim_installed_get(machine)->serial > sim_installed_get(newest)->serial)
            newest = machine;
    return newest;
}

static bool is_converged(struct err *problem)
{
    const struct sim_machine *reference = find_newest_member();

    SIM_FOR_EACH_MACHINE (machine, sim_history.members) {
        const char *difference = find_difference(machine, reference);

        if (difference) {
            err_set(problem, 1, "%s %s", machine->name, difference);
            return false;
        }
    }
    return true;
}

/* Does one step of the operator's work, if there is any. Returns whether none was left. */
static bool is_operator_done(struct err *problem)
{
    if (!sim_disasters_recover()) {
        err_set(problem, 1, "the forced removal fails: %.200s", sim_commands_get_last_error());
        sim_sleep(10 * NS_PER_S);
        return false;
    }
    struct sim_machine *machine = sim_machine_pick(sim_operator_find_members_to_join());
    if (machine && sim_operator_rejoin(machine) < 0) {
        err_set(problem, 1, "%s cannot rejoin: %.200s", machine->name,
                sim_commands_get_last_error());
        sim_sleep(10 * NS_PER_S);
    }
    return !machine;
}

static void wait_for_convergence(void)
{
    const int64_t deadline_ns = sim_now_ns() + SIM_CALM_TIMEOUT_NS;
    struct err problem = {"nodes have to rejoin again and again"};

    while (!is_operator_done(&problem) || !is_converged(&problem)) {
        if (sim_now_ns() > deadline_ns)
            sim_fail("no convergence", "%s", problem.text);
        sim_sleep(200 * NS_PER_MS);
    }
}

/* After restores, the operator keeps the history that most nodes have. */
static void resolve_fork(void)
{
    const int64_t deadline_ns = sim_now_ns() + SIM_CALM_TIMEOUT_NS / 2;
    unsigned largest = 0;
    struct err problem;

    while (!is_converged(&problem) && sim_now_ns() < deadline_ns)
        sim_sleep(200 * NS_PER_MS);
    SIM_FOR_EACH_MACHINE (machine, sim_history.members) {
        unsigned same = 0;

        SIM_FOR_EACH_MACHINE (other, sim_history.members)
            if (sim_installed_get(other)->files_hash == sim_installed_get(machine)->files_hash)
                same |= sim_machine_bit(other);
        if (sim_machine_count(same) > sim_machine_count(largest))
            largest = same;
    }
    sim_trace("the operator keeps the history of %s", sim_machine_format_set(largest));
    sim_history.may_have_forked = false;
    sim_history.may_be_outdated &= ~largest;
    sim_invariants_keep_only(largest);
}

/* The first attempts may fail while the nodes still count each other as unreachable. */
static void make_change(void)
{
    for (int attempt = 1;
         sim_commands_change(sim_machine_pick(sim_history.members), SIM_FILE_NOTES) < 0;
         attempt++) {
        if (attempt == CHANGE_ATTEMPTS_MAX)
            sim_fail("no convergence", "the nodes agree, but a change fails: %s",
                     sim_commands_get_last_error());
        sim_sleep(15 * NS_PER_S);
        wait_for_convergence();
    }
}

void sim_calm_run(void)
{
    if (sim_history.may_have_forked)
        resolve_fork();
    wait_for_convergence();
    make_change();
    wait_for_convergence();
    sim_history.is_being_forced = false;
    sim_history.may_be_outdated = 0;
    SIM_FOR_EACH_MACHINE (machine, sim_history.members)
        sim_operator_clean_up(machine);
    sim_count(SIM_CALM_PHASES);
}
