# SPDX-License-Identifier: GPL-2.0-or-later
"""Plants one bug at a time in copies of the product's sources. The simulator must find each.

Usage: tests/python mutants.py [NAME...]. With names it plants only those bugs.
"""

import dataclasses
import pathlib
import re
import subprocess
import sys
import tempfile

from paths import BUILD
from planting import build_mutant, mutate

SEED_COUNT = 300  # The search ends at the first violation, usually within 20 seeds.
CHECK_SEED_COUNT = 40  # As in CMakeLists.txt.
DEFAULT_MIX = None  # The seeds of the check must find the bug, with the faults that they choose themselves.
CHANGE = "tools/admin/change/change.c"
SHARED = "tools/admin/shared"


@dataclasses.dataclass
class Mutant:
    name: str
    faults: str | None  # The seeds have all of these and no other, or DEFAULT_MIX.
    edits: list[tuple[str, str, str]]  # File, text, replacement.


MUTANTS = [
    Mutant(
        "no base check in a vote",
        "concurrent-commands delay loss partition",
        [("policy/bundle_consensus.c", "return base->generation > current->generation;", "return true;")],
    ),
    Mutant(
        "no base check in an offer",
        "concurrent-commands suspended-command",
        [("bundle/shared.c", "|| strcmp(base_digest, digest) != 0)", ")")],
    ),
    Mutant(
        "half is a majority",
        DEFAULT_MIX,
        [("policy/bundle_consensus.c", "return count / 2 + 1;", "return (count + 1) / 2;")],
    ),
    Mutant(
        "two votes in one generation",
        "concurrent-commands",
        [("policy/bundle_consensus.c", ": BUNDLE_CONSENSUS_VOTE_CONFLICT;", ": BUNDLE_CONSENSUS_VOTE_YES;")],
    ),
    Mutant(
        "a stale survivor wins",
        "forced-removal concurrent-commands",
        [
            (CHANGE, "!= ADMIN_HISTORY_NEWER)", "!= ADMIN_HISTORY_NEWER || true)"),
            (
                f"{SHARED}/descent.c",
                "return admin_history_compare(&own_history, &other_history);",
                "return ADMIN_HISTORY_SAME;",
            ),
            (
                f"{SHARED}/successor.c",
                "generation->serial += ADMIN_DESCENT_FORCED_SERIAL_STEP;",
                "generation->serial = (generation->serial / 1000 + 2) * 1000 + settings->self_index;",
            ),
        ],
    ),
    Mutant(
        "a rejoining node keeps its votes",
        "forced-split",
        [("tools/admin/shared/shared.c", "r = admin_epoch_mark_votes_obsolete(err);", "r = 0;")],
    ),
    Mutant(
        "a repaired machine returns into the same epoch",
        "forced-removal node-addition concurrent-commands",
        [(f"{SHARED}/successor.c", "history.epoch = derive_epoch(history.epoch, settings);", "")],
    ),
    Mutant(
        "a join does nothing after a force",
        "forced-split",
        [
            (
                "tools/admin/shared/shared.c",
                "(relation == ADMIN_HISTORY_SAME || relation == ADMIN_HISTORY_OLDER)",
                "generation.serial <= state->generation.serial",
            )
        ],
    ),
    Mutant(
        "success without a majority",
        "partition concurrent-commands",
        [(CHANGE, "return change->may_be_unconfirmed ? 0 : check_cluster(change, err);", "return 0;")],
    ),
    Mutant(
        "a role changes without its node",
        "role-change power-failure partition",
        [(f"{SHARED}/commit.c", "node->is_witness != new->nodes[i].is_witness", "false")],
    ),
    Mutant(
        "a fork passes for a descendant",
        "restored-majority concurrent-commands",
        [
            (
                f"{SHARED}/history.c",
                "ADMIN_HISTORY_NEWER : ADMIN_HISTORY_FORKED;",
                "ADMIN_HISTORY_NEWER : ADMIN_HISTORY_NEWER;",
            )
        ],
    ),
    Mutant(
        "a conflict is not reported",
        "restored-majority concurrent-commands",
        [(f"{SHARED}/step.c", "{BUNDLE_INSTALL_CONFLICT, 0}", "{BUNDLE_INSTALL_PENDING, 0}")],
    ),
    Mutant(
        "an interrupted removal strands a pair",
        "node-removal node-addition killed-command",
        [(f"{SHARED}/commit.c", "? ADMIN_GENERATION_REMOVAL : 0", "? 0 : 0")],
    ),
    Mutant(
        "a trial blocks the recovery",
        "forced-removal wiped-majority concurrent-commands",
        [("tools/admin/shared/shared.c", "leave_trial_out(state);", 'return err_set(err, EAGAIN, "on trial");')],
    ),
    Mutant(
        "the state is not synced",
        "power-failure crash-after-write",
        [
            (
                f"{SHARED}/state.c",
                "STATE_PATH, .mode = 0600, .flags = FILE_SAVE_DURABLE",
                "STATE_PATH, .mode = 0600, .flags = FILE_REPLACE_FSYNC_DIRECTORY",
            )
        ],
    ),
    Mutant(
        "a restart trusts an unsynced record",
        "kill-after-write concurrent-commands",
        [("bundle/agreement.c", "bundle_store_sync(agreement->store.job.dir);", "")],
    ),
    Mutant(
        "a local edit is overwritten",
        "local-edit",
        [(f"{SHARED}/state.c", "r = keep_local_edit(state, file->path, err);", "")],
    ),
    Mutant(
        "an edit is lost with a missed rollback",
        "local-edit concurrent-commands killed-command",
        [(f"{SHARED}/state.c", "admin_history_contains(&history, admin_descent_get_mark(&trial->files)) &&", "")],
    ),
    Mutant(
        "a trial ignores the registry",
        "broken-change",
        [(f"{SHARED}/step.c", "change->registry_result = outcome->result;", "change->registry_result = 0;")],
    ),
    Mutant(
        "a vote is acknowledged before it is saved",
        DEFAULT_MIX,
        [
            (
                "bundle/server.c",
                "if (result != BUNDLE_CONSENSUS_VOTE_YES && (result",
                "if (result == BUNDLE_CONSENSUS_VOTE_YES || (result",
            )
        ],
    ),
    Mutant(
        "stability ignores newer votes",
        DEFAULT_MIX,
        [("policy/bundle_consensus.c", "report->last_voted_version.generation <= version->generation;", "true;")],
    ),
    Mutant(
        "a wiped node votes at once",
        DEFAULT_MIX,
        [("bundle/agreement.c", "saved_report->lacks_vote_record = true;", "")],
    ),
    Mutant(
        "root takes a majority for stability",
        DEFAULT_MIX,
        [(f"{SHARED}/step.c", "(inputs->is_stable ||", "(inputs->has_majority ||")],
    ),
    Mutant(
        "the vote record's directory is not synced",
        DEFAULT_MIX,
        [("bundle/store.c", "&job->state); if (r == 0 && fsync(dir) < 0) r = -errno;", "&job->state);")],
    ),
    Mutant(
        "a refusal counts as a vote",
        DEFAULT_MIX,
        [
            (
                "policy/bundle_consensus.c",
                "if (acknowledged_count >= bundle_consensus_majority_size(ballot->node_count))",
                "if (acknowledged_count + refused_count >= bundle_consensus_majority_size(ballot->node_count))",
            )
        ],
    ),
    Mutant(
        "votes are counted by number",
        DEFAULT_MIX,
        [
            (
                "policy/bundle_consensus.c",
                "is_reachable && bundle_consensus_is_same_version(&consensus->reports[i].last_voted_version, version);",
                "is_reachable && consensus->reports[i].last_voted_version.generation == version->generation;",
            )
        ],
    ),
    Mutant(
        "a stale base is accepted",
        DEFAULT_MIX,
        [
            (
                "policy/bundle_consensus.c",
                "return base->generation > current->generation;",
                "return offered->generation > current->generation;",
            )
        ],
    ),
    Mutant(
        "a restart forgets the vote",
        DEFAULT_MIX,
        [
            (
                "bundle/agreement.c",
                "apply_saved_state(agreement, saved_state);",
                "saved_report->last_voted_version = saved_report->current_version; "
                "apply_saved_state(agreement, saved_state);",
            )
        ],
    ),
    Mutant(
        "a write error is ignored",
        DEFAULT_MIX,
        [("bundle/store.c", "r = write_state_file(dir, &job->state);", "(void)write_state_file(dir, &job->state);")],
    ),
    Mutant(
        "the voted bundle is pruned",
        DEFAULT_MIX,
        [("bundle/store.c", "strncmp(name, state->own_report.last_voted_version.digest, length) == 0 ||", "")],
    ),
    Mutant(
        "marks are compared by revision",
        DEFAULT_MIX,
        [
            (
                f"{SHARED}/history.c",
                "if (history->marks[i].revision == mark.revision && history->marks[i].id == mark.id)",
                "if (history->marks[i].revision == mark.revision)",
            )
        ],
    ),
    Mutant(
        "success during the trial",
        DEFAULT_MIX,
        [
            (
                f"{SHARED}/writer.c",
                "admin_descent_get_history(admin_generation_get_proven(generation), &history);",
                "admin_descent_get_history(&generation->files, &history);",
            )
        ],
    ),
    Mutant(
        "an installation is not recorded as begun",
        DEFAULT_MIX,
        [
            (
                f"{SHARED}/state.c",
                "next.flags |= ADMIN_GENERATION_INSTALLING; r = save(state, &next, err);",
                "r = save(state, &next, err); state->generation.flags |= ADMIN_GENERATION_INSTALLING;",
            )
        ],
    ),
]


def simulate(simulator, faults, *options):
    argv = [simulator, *options]
    if faults is not DEFAULT_MIX:
        argv += ["--only", *(f"--with={fault}" for fault in faults.split())]
    return subprocess.run(argv, capture_output=True, text=True, errors="replace", check=False)


def find_bug(mutant, simulator, original):
    """Returns whether the bug was found, and a report."""
    seed_count = CHECK_SEED_COUNT if mutant.faults is DEFAULT_MIX else SEED_COUNT
    output = simulate(simulator, mutant.faults, f"--count={seed_count}", "--brief").stdout
    found = re.search(r"^violation: (.*)\nseed (\d+) failed", output, re.MULTILINE)
    if not found:
        return False, f"NOT FOUND in {seed_count} seeds"
    violation, seed = found.groups()
    if violation.startswith(("simulator:", "crash:")):
        return False, f"NO INVARIANT was violated in seed {seed}: {violation}"
    if simulate(original, mutant.faults, f"--seed={seed}").returncode != 0:
        return False, f"THE PRODUCT also fails in seed {seed} with {mutant.faults or 'the default faults'}"
    return True, f"seed {seed}: {violation}"


def plant_and_find(mutant):
    with tempfile.TemporaryDirectory() as directory:
        simulator = build_mutant(BUILD, "simulator", mutate(mutant.edits), pathlib.Path(directory))
        return find_bug(mutant, simulator, BUILD / "tests/simulator")


def main():
    names, missed = sys.argv[1:], 0
    mutants = [mutant for mutant in MUTANTS if not names or mutant.name in names]
    assert not names or len(mutants) == len(names), f"unknown name in {names}"
    for mutant in mutants:
        is_found, report = plant_and_find(mutant)
        print(f"{mutant.name}: {report}", flush=True)
        missed += not is_found
    print(f"{len(mutants) - missed} of {len(mutants)} planted bugs were found")
    return 1 if missed else 0


if __name__ == "__main__":
    sys.exit(main())
