#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Each promise of the property tests is broken once, in a copy of the sources, and the test must tell.

policy_mutants.py ROOT COMPILER. A mutant is one replacement in one file; if its text is no longer
there, that is a failure, too: the list must follow the code.
"""
import pathlib, subprocess, sys, tempfile

STREAMS = "40000"

# What is broken, the file, what is there, what is put there, a word of the promise that tells.
MUTANTS = (
    ("what all share counts as local", "role_store.c",
     "requirement->health != PROBE_DOWN || requirement->scope != PROBE_SCOPE_LOCAL", "requirement->health != PROBE_DOWN",
     "P6"),
    ("a failing read is never the store's fault", "role_store.c",
     "!requirement->is_storage_suspected && !is_storage_unsettled", "true", "P6"),
    ("a silent storage peer is no excuse", "role_store.c", "!requirement->is_storage_suspected && !is_storage_unsettled",
     "!requirement->is_storage_suspected", "P6"),
    ("a healed store counts at once", "role_store.c",
     "return !monotime_reached(monotime_add(recovered_at, recover_ns), now);", "return false;", "P6"),
    ("what was unsettled counts at once", "role_store.c", "memory->storage_unsettled_at.ns == 0 || monotime_reached(settled_at, now)",
     "true", "P6"),
    ("a peer's old success proves something", "role_store.c",
     "success_started.ns > monotime_add(failure_started, ROLE_STATUS_DELAY_NS).ns", "true", "P6"),
    ("a store heals everywhere at once", "role_store.c", "monotime_add(\n        shared_probe->contradicted_since,",
     "monotime_add(shared_probe->failure_started,", "P6"),
    ("who heals last has no last try", "role_store.c", "return !is_storage_unsettled || shared_probe->failed_attempt_start.ns >= due_at.ns", "return true",
     "P6"),
    ("it yields again and again", "role.c", "!memory->is_yielding && may_yield", "!memory->is_yielding", "at most once"),
    ("read-only at once", "role_store.c",
     "if (policy == ROLE_ON_STORAGE_FAILURE_KEEP ||\n        !has_readonly_delay_elapsed(inputs, since, now, ret_next_check))",
     "if (policy == ROLE_ON_STORAGE_FAILURE_KEEP)", "read-only only"),
    ("reads that have just come back count as working", "role_store.c",
     "monotime_max(write_health.since, read_health.since)", "write_health.since", "read-only only"),
    ("read-write at once", "role_store.c",
     "!write_health.is_up || !memory->readonly ||\n        !has_readonly_delay_elapsed(inputs, write_health.since, now, ret_next_check)",
     "!write_health.is_up || !memory->readonly", "back only"),
    ("read-only never while a peer is silent", "role_store.c", "requirement->reads_storage && requirement->health == PROBE_DOWN &&",
     "", "read-only in time"),
    ("never read-only", "role_store.c", "memory->readonly = policy == ROLE_ON_STORAGE_FAILURE_READONLY;", ";",
     "read-only in time"),
    ("drained nodes are candidates", "role.c", "is_out_of_service && (inputs->state != VRRP_ACTIVE || inputs->is_forced)",
     "is_out_of_service && inputs->is_forced", "no candidate"),
    ("who was told to stop ranks as before", "role.c", "inputs->registries[i].is_stopped_by_operator &&", "false &&",
     "told not to serve"),
    ("a pause is none", "role.c", "inputs->is_paused ? evaluate_paused", "false ? evaluate_paused", "while paused"),
    ("it runs everywhere", "role.c", "inputs->state == VRRP_ACTIVE || verdict.is_successor) &&", "true) &&",
     "runs where"),
    ("what the store stops runs on", "role.c", "&& !memory->is_stopped_for_storage;", ";", "does not run"),
    ("health takes the candidacy", "role.c", "        .is_candidate = true,", "        .is_candidate = memory->failed_until.ns == 0,",
     "health alone"),
    ("the breaker knows no limit", "breaker.c",
     "if (count_possibly_unavailable(breaker, inputs, i, now) + 1 >\n        breaker_max_unavailable_peers(&inputs->params))\n        return BREAKER_REASON_LIMIT;",
     "", "never makes"),
    ("the breaker counts drives as nodes", "breaker.c",
     "(params->drives_per_set - params->read_quorum) / params->drives_per_node", "params->drives_per_set - params->read_quorum",
     "never makes"),
    ("the breaker cuts several of unknown drives", "breaker.c", "MIN(params->max_open, 1)", "params->max_open",
     "never makes"),
    ("the breaker forgets max_open", "breaker.c", "MIN(spare_nodes, params->max_open)", "spare_nodes", "max_open"),
    ("the breaker cuts what nobody vouches for", "breaker.c", "if (!other_peer_responds(inputs, i, now))", "if (false)",
     "nobody answers"),
    ("the breaker cuts this host off", "breaker.c",
     "    if (inputs->peers[i].is_excluded)\n        return BREAKER_REASON_EXCLUDED;\n    if (inputs->is_disabled)",
     "    if (inputs->is_disabled)", "is here"),
    ("a half is a majority", "bundle_order.c", "return count / 2 + 1;", "return count / 2;", "P5"),
    ("an undecided bundle is passed over", "bundle_order.c", "bundle_order_has_majority(order) && is_settled",
     "bundle_order_has_majority(order)", "P5"),
    ("the oldest bundle is current", "bundle_order.c", "report->current.generation > current.generation",
     "current.generation == 0", "P5"),
    ("no bundle is undecided", "bundle_order.c", "            undecided = report->acknowledged;", "            (void)0;",
     "P5"),
    ("a bundle that does not serve stays", "bundle_step.c", "return state->has_failed &&", "return false &&", "gives way"),
)


def try_one(mutant, root, compiler, library, folder):
    """The reason why it is not told, or None. The changed file is linked before the library, which gives all others."""
    name, file, before, after, told = mutant
    text = (root / "supervisord/policy" / file).read_text()
    if text.count(before) != 1:
        return f"its text is there {text.count(before)} times"
    (folder / file).write_text(text.replace(before, after))
    test = "bundle_property_test.c" if file.startswith("bundle_") else "policy_property_test.c"
    built = subprocess.run([compiler, "-std=c17", "-D_GNU_SOURCE", "-O1", f"-I{root}", f"-I{root}/supervisord", "-o", folder / "test",
                            root / "tests/supervisord/policy" / test, folder / file, library], capture_output=True, text=True)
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
    root, compiler, library = pathlib.Path(sys.argv[1]).resolve(), sys.argv[2], sys.argv[3]
    failed = 0
    with tempfile.TemporaryDirectory() as folder:
        for mutant in MUTANTS:
            wrong = try_one(mutant, root, compiler, library, pathlib.Path(folder))
            if wrong:
                print(f"FAILED {mutant[0]}: {wrong}")
            failed += wrong is not None
    print(f"{len(MUTANTS) - failed} of {len(MUTANTS)} mutants told")
    return 1 if failed else 0


sys.exit(main())
