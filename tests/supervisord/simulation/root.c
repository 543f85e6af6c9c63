/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * root - checks each decision and installation of regha-admin against the ledger and the disk.
 *
 *     unstable action     Root installs, builds on or acknowledges only a stable generation.
 *     stale read          A command begins only after a majority has answered new polls.
 *     early confirmation  A trial is confirmed only after a majority has installed it.
 *     early success       A command succeeds only when its change is final.
 *     false installation  What root has installed is complete, durable, and loaded by reghad.
 */
#include <stddef.h>
#include <string.h>

#include "base/os/process.h"
#include "supervisord/bundle/epoch.h"
#include "supervisord/tools/admin/shared/writer.h"
#include "tests/supervisord/replace.h"
#include "tests/supervisord/simulation/installed.h"
#include "tests/supervisord/simulation/ledger.h"
#include "tests/supervisord/simulation/scheduler.h"
#include "tests/supervisord/simulation/trace.h"
#include "tests/supervisord/simulation/voting.h"

REPLACE(admin_state_install);
REPLACE(admin_step_decide);

typeof(admin_state_install) __real_admin_state_install;
typeof(admin_step_decide) __real_admin_step_decide;

/* Installations. */

static void check_durable(const struct sim_machine *machine, const char *path)
{
    const struct sim_inode *file = sim_disk_find(&machine->disk->live, path);

    if (!sim_disk_is_synced(file) || file != sim_disk_find(&machine->disk->durable, path))
        sim_fail("false installation", "%s on %s is not durable", path, machine->name);
}

int __wrap_admin_state_install(struct admin_state *state, const struct admin_generation *generation,
                               struct err *err)
{
    const struct sim_machine *machine = sim_current_machine();
    const int r = __real_admin_state_install(state, generation, err);

    if (r < 0)
        return r;
    check_durable(machine, PROCESS_SHARED_CONFIG_DIR "/state");
    check_durable(machine, PROCESS_STATE_DIR "/bundles" BUNDLE_EPOCH_SUFFIX);
    ADMIN_SNAPSHOT_FOR_EACH (file, admin_generation_get_active(&state->generation))
        if (file->path[0] == '/')
            check_durable(machine, file->path);
    return r;
}

/* A full disk may keep root from recording the end of an installation that is otherwise complete. */
static void check_reported_installation(const struct sim_machine *machine,
                                        const struct admin_generation *generation)
{
    const struct sim_installed installed =
        sim_installed_read(sim_installed_find_file(&machine->disk->live));

    if (installed.serial != generation->serial || (installed.flags & ADMIN_GENERATION_REVERTED) ||
        !sim_installed_is_written(&installed, &machine->disk->durable))
        sim_fail("false installation",
                 "%s reports generation %" PRIu64 " without having installed it", machine->name,
                 generation->serial);
    if (machine->daemon->nodes != sim_config_get_nodes(&generation->files))
        sim_fail("false installation", "reghad on %s lacks the node list of generation %" PRIu64,
                 machine->name, generation->serial);
}

/* Root has queried reghad in this step, so `cluster` holds reghad's current version. */
static void note_installation(const struct sim_machine *machine,
                              const struct admin_cluster *cluster)
{
    const struct agreement *agreement = machine->daemon->core.bundles->shared.agreement;
    struct sim_version *version =
        sim_ledger_get_version(SIM_AGREEMENT_SHARED, &agreement->state.own_report.current_version);

    if (admin_cluster_get_install(cluster, machine->name).status != BUNDLE_INSTALL_DONE)
        check_reported_installation(machine, &cluster->generation);
    version->installed_on |= sim_machine_bit(machine);
}

/* Decisions. */

static bool is_success(const struct admin_step_state *state, const struct admin_step *step)
{
    return state->role != ADMIN_STEP_WRITER && step->action == ADMIN_STEP_END && step->result == 0;
}

static bool acts_on_cluster_generation(enum admin_step_action action)
{
    return action != ADMIN_STEP_WAIT && action != ADMIN_STEP_END &&
           action != ADMIN_STEP_FINISH_INSTALL && action != ADMIN_STEP_SWITCH_FILES;
}

/* In a pair, no vote can bypass the node that removes the other one. */
static bool is_own_removal_from_pair(const struct sim_machine *machine,
                                     const struct admin_generation *generation)
{
    return (generation->flags & ADMIN_GENERATION_REMOVAL) &&
           sim_config_get_nodes(&generation->files) == sim_machine_bit(machine) &&
           sim_machine_count(sim_config_get_nodes(&generation->fallback)) == 2;
}

static void check_stable(const struct sim_machine *machine, const struct admin_cluster *cluster)
{
    if (!cluster->sealed.bytes || is_own_removal_from_pair(machine, &cluster->generation))
        return;
    if (!(sim_ledger_find_generation(cluster->digest).stable_on & sim_machine_bit(machine)))
        sim_fail("unstable action", "root on %s acts on generation %" PRIu64 " before it is stable",
                 machine->name, cluster->generation.serial);
}

static void check_confirmation(const struct sim_machine *machine,
                               const struct admin_cluster *cluster)
{
    const unsigned installed_on = sim_ledger_find_generation(cluster->digest).installed_on;

    if (!sim_machine_is_majority(installed_on, sim_config_get_nodes(&cluster->generation.files)))
        sim_fail("early confirmation", "%s confirms generation %" PRIu64 ", installed only on {%s}",
                 machine->name, cluster->generation.serial, sim_machine_format_set(installed_on));
}

static void check_read(const struct sim_machine *machine, struct monotime started_at)
{
    const unsigned responders = sim_voting_find_responders(machine, started_at);

    if (!sim_machine_is_majority(responders, machine->daemon->nodes))
        sim_fail("stale read", "a command on %s proceeds with answers only from {%s}",
                 machine->name, sim_machine_format_set(responders));
}

static void check_final(const struct sim_machine *machine, const struct admin_writer *writer)
{
    const struct admin_snapshot *proven = admin_generation_get_proven(&writer->cluster.generation);
    const unsigned missing = sim_marks_last(sim_marks_difference(
        sim_marks_in_files(&writer->proposal->files), sim_marks_in_files(proven)));

    if (missing)
        sim_fail("early success", "a command succeeds on %s, but #%u is not final", machine->name,
                 missing);
}

struct admin_step __wrap_admin_step_decide(struct admin_step_state *state,
                                           const struct admin_step_inputs *inputs)
{
    const struct admin_writer *writer =
        (const void *)((const char *)state - offsetof(struct admin_writer, step));
    const struct sim_machine *machine = sim_current_machine();
    const struct admin_step step = __real_admin_step_decide(state, inputs);

    if (acts_on_cluster_generation(step.action) || is_success(state, &step))
        check_stable(machine, &writer->cluster);
    /* A proposal reuses an earlier query. */
    if (step.install.status == BUNDLE_INSTALL_DONE && step.action != ADMIN_STEP_PROPOSE)
        note_installation(machine, &writer->cluster);
    if (step.action == ADMIN_STEP_CONFIRM)
        check_confirmation(machine, &writer->cluster);
    if (is_success(state, &step) && state->role == ADMIN_STEP_READER)
        check_read(machine, state->started_at);
    if (is_success(state, &step) && state->role == ADMIN_STEP_PROPOSER)
        check_final(machine, writer);
    return step;
}
