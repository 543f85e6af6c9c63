# SPDX-License-Identifier: GPL-2.0-or-later
"""Each promise of the property tests is broken once, in a copy of the sources, and the test must tell.

Usage: tests/python policy_mutants.py. A mutant is one replacement in one file; if its text is no longer
there, that is a failure, too: the list must follow the code.
"""
import pathlib, subprocess, sys, tempfile

from paths import BUILD, ROOT

LIBRARY = BUILD / "supervisord/libsupervisord_pure.a"
STREAMS = "40000"

# What is broken, the file, what is there, what is put there, a word of the promise that tells.
MUTANTS = (
    ("what all share counts as local", "storage_policy.c",
     "required->health != PROBE_HEALTH_DOWN || required->scope != PROBE_FAILURE_SCOPE_LOCAL", "required->health != PROBE_HEALTH_DOWN",
     "P6"),
    ("a failing read is never the store's fault", "storage_policy.c",
     "!required->may_be_storage_failure && !is_storage_unstable", "true", "P6"),
    ("a silent storage peer is no excuse", "storage_policy.c", "!required->may_be_storage_failure && !is_storage_unstable",
     "!required->may_be_storage_failure", "P6"),
    ("a healed store counts at once", "storage_policy.c",
     "return !monotime_is_deadline_reached(monotime_add(recovered_at, recovery_grace_ns), now);", "return false;", "P6"),
    ("what was unsettled counts at once", "storage_policy.c", "history->storage_last_unstable_at.ns == 0 || monotime_is_deadline_reached(stable_at, now)",
     "true", "P6"),
    ("a peer's old success proves something", "storage_policy.c",
     "success_started_at.ns > monotime_add(failing_since, PEER_STATUS_DELAY_MAX_NS).ns", "true", "P6"),
    ("a store heals everywhere at once", "storage_policy.c", "monotime_add(probe_state->peer_success_seen_at,",
     "monotime_add(probe_state->failing_since,", "P6"),
    ("who heals last has no last try", "storage_policy.c", "return !is_storage_unstable || probe_state->failed_attempt_start.ns >= due_at.ns", "return true",
     "P6"),
    ("it yields again and again", "failover.c", "!history->is_storage_failover_pending && may_fail_over", "!history->is_storage_failover_pending", "at most once"),
    ("read-only at once", "storage_policy.c",
     "if (policy == ON_STORAGE_FAILURE_KEEP_RUNNING ||\n        !has_readonly_delay_elapsed(inputs, since, now, ret_next_check))",
     "if (policy == ON_STORAGE_FAILURE_KEEP_RUNNING)", "read-only only"),
    ("reads that have just come back count as working", "storage_policy.c",
     "monotime_max(write_health.state_since, read_health.state_since)", "write_health.state_since", "read-only only"),
    ("read-write at once", "storage_policy.c",
     "!write_health.is_up || !history->is_readonly ||\n        !has_readonly_delay_elapsed(inputs, write_health.state_since, now, ret_next_check)",
     "!write_health.is_up || !history->is_readonly", "back only"),
    ("read-only never while a peer is silent", "storage_policy.c", "required->reads_storage && required->health == PROBE_HEALTH_DOWN &&",
     "", "read-only in time"),
    ("never read-only", "storage_policy.c", "history->is_readonly = policy == ON_STORAGE_FAILURE_GO_READONLY;", ";",
     "read-only in time"),
    ("drained nodes are candidates", "failover.c", "is_out_of_service && (inputs->state != VRRP_ACTIVE || inputs->is_drain_forced)",
     "is_out_of_service && inputs->is_drain_forced", "no candidate"),
    ("who was told to stop ranks as before", "failover.c", "inputs->registries[i].is_stopped_by_operator &&", "false &&",
     "told not to serve"),
    ("a pause is none", "failover.c", "inputs->is_paused ? evaluate_while_paused", "false ? evaluate_while_paused", "while paused"),
    ("it runs everywhere", "failover.c", "inputs->state == VRRP_ACTIVE || verdict.is_successor) &&", "true) &&",
     "runs where"),
    ("what the store stops runs on", "failover.c", "&& !history->is_stopped_for_storage;", ";", "does not run"),
    ("health takes the candidacy", "failover.c", "        .may_become_active = true,", "        .may_become_active = history->registry_failure_expires_at.ns == 0,",
     "health alone"),
    ("the breaker knows no limit", "breaker.c",
     "if (count_possibly_unavailable_peers(breaker, inputs, i, now) + 1 >\n        get_loss_limit(breaker, inputs, now))\n        return BREAKER_REASON_TOO_MANY_PEERS_UNAVAILABLE;",
     "", "never makes"),
    ("the breaker counts drives as nodes", "breaker.c",
     "(params->drives_per_erasure_set - params->read_quorum) / params->drives_per_node", "params->drives_per_erasure_set - params->read_quorum",
     "never makes"),
    ("the breaker cuts several of unknown drives", "breaker.c", "MIN(params->max_open_breakers, 1)", "params->max_open_breakers",
     "never makes"),
    ("the breaker forgets max_open", "breaker.c", "MIN(tolerable_node_losses, params->max_open_breakers)", "tolerable_node_losses", "max_open"),
    ("the breaker cuts what nobody vouches for", "breaker.c", "if (!is_other_peer_responding(inputs, i, now))", "if (false)",
     "nobody answers"),
    ("the breaker cuts this host off", "breaker.c",
     "    if (inputs->peers[i].is_local_host)\n        return BREAKER_REASON_PEER_IS_LOCAL_HOST;\n    if (inputs->is_disabled)",
     "    if (inputs->is_disabled)", "is here"),
    ("a half is a majority", "bundle_consensus.c", "return count / 2 + 1;", "return count / 2;", "P5"),
    ("an undecided bundle is passed over", "bundle_consensus.c", "bundle_consensus_has_majority(consensus) && has_no_undecided_vote",
     "bundle_consensus_has_majority(consensus)", "P5"),
    ("the oldest bundle is current", "bundle_consensus.c", "report->current_version.generation > current.generation",
     "current.generation == 0", "P5"),
    ("no bundle is undecided", "bundle_consensus.c", "            undecided_version = report->last_voted_version;", "            (void)0;",
     "P5"),
    ("a bundle that does not serve stays", "bundle_step.c", "return state->has_registry_failed &&", "return false &&", "gives way"),
)


def try_one(mutant, folder):
    """The reason why it is not told, or None. The changed file is linked before the library, which gives all others."""
    name, file, before, after, told = mutant
    text = (ROOT / "supervisord/policy" / file).read_text()
    if text.count(before) != 1:
        return f"its text is there {text.count(before)} times"
    (folder / file).write_text(text.replace(before, after))
    test = "bundle_property_test.c" if file.startswith("bundle_") else "policy_property_test.c"
    command = ["gcc", "-std=c23", "-D_GNU_SOURCE", "-O1", f"-I{ROOT}", f"-I{ROOT}/supervisord"]
    test_object = folder / f"{test}.o"
    if not test_object.exists():
        subprocess.run([*command, "-c", "-o", test_object, ROOT / "tests/supervisord/policy" / test], check=True)
    built = subprocess.run([*command, "-s", "-o", folder / "test", test_object, folder / file, LIBRARY], capture_output=True, text=True)
    if built.returncode:
        return f"it does not build: {built.stderr}"
    done = subprocess.run([folder / "test", STREAMS], capture_output=True, text=True, timeout=600)
    if done.returncode == 0:
        return "nobody noticed"
    if told and told not in done.stdout:
        return f"noticed, but not as \"{told}\": {done.stdout.splitlines()[0]}"
    print(f"{name}: {done.stdout.splitlines()[0]}")
    return None


def main():
    failed = 0
    with tempfile.TemporaryDirectory() as folder:
        for mutant in MUTANTS:
            wrong = try_one(mutant, pathlib.Path(folder))
            if wrong:
                print(f"FAILED {mutant[0]}: {wrong}")
            failed += wrong is not None
    print(f"{len(MUTANTS) - failed} of {len(MUTANTS)} mutants told")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
