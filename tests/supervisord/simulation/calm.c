/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/supervisord/simulation/calm.h"

#include <string.h>

#include "tests/supervisord/simulation/commands.h"
#include "tests/supervisord/simulation/daemon.h"
#include "tests/supervisord/simulation/disasters.h"
#include "tests/supervisord/simulation/installed.h"
#include "tests/supervisord/simulation/invariants.h"
#include "tests/supervisord/simulation/network.h"
#include "tests/supervisord/simulation/operator.h"
#include "tests/supervisord/simulation/registry.h"
#include "tests/supervisord/simulation/scheduler.h"
#include "tests/supervisord/simulation/trace.h"

#define CHANGE_ATTEMPTS_MAX 3
#define REPORT_TIMEOUT_NS   (240 * NS_PER_S)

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
    if (!(installed->witnesses & sim_machine_bit(machine)) &&
        strcmp(sim_registry_get_config(machine), installed->texts[SIM_FILE_CONFIG_YML]) != 0)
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

/* Conflicts. */

static bool is_forked(const struct sim_machine *machine, const struct sim_machine *other)
{
    const struct sim_marks a = sim_installed_get(machine)->marks;
    const struct sim_marks b = sim_installed_get(other)->marks;

    return sim_marks_last(sim_marks_difference(a, b)) && sim_marks_last(sim_marks_difference(b, a));
}

/* Nodes that cannot exchange messages can only report each other as unreachable. */
static const struct sim_machine *find_member_in_conflict(void)
{
    SIM_FOR_EACH_MACHINE (machine, sim_history.members)
        SIM_FOR_EACH_MACHINE (other, sim_history.members)
            if (is_forked(machine, other) && sim_network_has_heartbeats(machine, other) &&
                sim_network_has_heartbeats(other, machine))
                return machine;
    return NULL;
}

static bool is_conflict_reported(void)
{
    SIM_FOR_EACH_MACHINE (machine, sim_history.members)
        if (sim_daemon_reports_conflict(machine))
            return true;
    return false;
}

/* If two members each have a change that the other lacks, the operator must learn of it. */
static void wait_for_conflict_report(void)
{
    const int64_t deadline_ns = sim_now_ns() + REPORT_TIMEOUT_NS;

    for (const struct sim_machine *machine; (machine = find_member_in_conflict());) {
        if (is_conflict_reported()) {
            sim_count(SIM_REPORTED_CONFLICT);
            return;
        }
        if (sim_now_ns() > deadline_ns)
            sim_fail("silent conflict", "%s has another history, but no node reports that",
                     machine->name);
        sim_sleep(200 * NS_PER_MS);
    }
}

/* If the wrong branch has won the vote, `apply --force` gives all nodes the right one. */
static bool overrule_cluster(void)
{
    SIM_FOR_EACH_MACHINE (machine, sim_history.members & ~sim_history.foreign) {
        if (!sim_daemon_reports_own_conflict(machine))
            continue;
        if (sim_commands_run(machine, "apply --force") == 0) {
            sim_count(SIM_OVERRULED_FORK);
            sim_history.may_be_outdated |= sim_history.members & sim_history.must_join;
            sim_history.must_join &= ~sim_history.members;
        }
        return true;
    }
    return false;
}

/* Does one step of the operator's work, if there is any. Returns whether none was left. */
static bool is_operator_done(struct err *problem)
{
    if (!sim_disasters_recover()) {
        err_set(problem, 1, "the forced removal fails: %.200s", sim_commands_get_last_error());
        sim_sleep(10 * NS_PER_S);
        return false;
    }
    if (sim_history.may_have_forked && overrule_cluster()) {
        err_set(problem, 1, "apply --force does not end the conflict: %.200s",
                sim_commands_get_last_error());
        sim_sleep(10 * NS_PER_S);
        return false;
    }
    struct sim_machine *machine = sim_machine_pick(sim_operator_find_members_to_join());
    if (machine && !sim_history.may_have_forked)
        wait_for_conflict_report();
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

/* Of two branches the operator may prefer either. Without a fork, the newest files are right. */
static const struct sim_machine *choose_right_node(void)
{
    unsigned forked = 0;

    SIM_FOR_EACH_MACHINE (machine, sim_history.members)
        SIM_FOR_EACH_MACHINE (other, sim_history.members)
            forked |= is_forked(machine, other) ? sim_machine_bit(machine) : 0;
    return forked != 0 ? sim_machine_pick(forked) : find_newest_member();
}

/* After restored disks, the nodes either agree by themselves or leave the choice to the operator. */
static void resolve_fork(void)
{
    const int64_t deadline_ns = sim_now_ns() + REPORT_TIMEOUT_NS;
    unsigned kept = 0;
    struct err problem;

    while (!is_converged(&problem) && !(find_member_in_conflict() && is_conflict_reported()) &&
           sim_now_ns() < deadline_ns)
        sim_sleep(200 * NS_PER_MS);
    wait_for_conflict_report();
    const struct sim_machine *right = choose_right_node();
    SIM_FOR_EACH_MACHINE (machine, sim_history.members)
        if (sim_installed_get(machine)->files_hash == sim_installed_get(right)->files_hash)
            kept |= sim_machine_bit(machine);
    sim_trace("the operator keeps the history of %s", sim_machine_format_set(kept));
    sim_history.may_be_outdated &= ~kept;
    sim_invariants_keep_only(kept);
    wait_for_convergence();
    SIM_FOR_EACH_MACHINE (machine, sim_history.members & sim_history.foreign)
        sim_invariants_forget_state(machine);
    sim_history.foreign &= ~sim_history.members;
    sim_history.may_have_forked = false;
    sim_invariants_keep_only(sim_history.members);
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
