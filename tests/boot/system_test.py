# SPDX-License-Identifier: GPL-2.0-or-later
"""A short run of the whole-system test, and bugs that it must find. whole_system.py makes the long runs."""

import shutil

import pytest

import garage
import planting
from boot.keepalived_cluster import Design, KeepalivedCluster
from boot.package import released_package
from boot.system import backups, checker, counts, report, short_run, stores
from boot.system.model import RETAINED_PREFIX
from boot.system.rounds import Round
from boot.system.runner import SERVICE_TIMEOUT_S, Runner
from paths import BUILD

FAULTY_RELEASE = "71442b24"  # 0.7.0

# Name: the installed program, its source file, the right text, the wrong text, the rule that must be violated
BUGS = {
    "retention-keeps-too-few": (
        "/usr/lib/regha/regha-gc",
        "tools/gc/retention/rules.c",
        "count, rule->keep_last);",
        "count, rule->keep_last - 1);",
        "lost",
    ),
    "gc-ignores-children": (
        "/usr/lib/regha/regha-gc",
        "tools/gc/mark.c",
        "struct gc_blob *blob = gc_graph_add_blob(manifest_context->mark, digest);",
        r"if (kind == STORE_REFERENCE_CHILD_MANIFEST) return 0; \g<0>",
        "damaged",
    ),
    "issuer-keeps-old-users": (
        "/usr/sbin/reghad",
        "core/issuer_link.c",
        "buffer->digest, strlen(buffer->digest));",
        "buffer->digest, 0);",
        "lost",
    ),
}


@pytest.fixture
def cluster(open_cluster):
    with backups.shared_mount() as mount, open_cluster(nspawn_options=mount) as cluster:
        yield cluster.create()


def play(runner, rounds):
    runner.run(rounds)
    # Without the upper bound, an outage in a round without a fault would excuse itself.
    limit_s = min(checker.outage_limit_under_load(runner.history), SERVICE_TIMEOUT_S)
    return short_run.find_violations(runner.history, limit_s)


def pushed_count(history):
    writes = history.select("write", "push") + history.select("write", "index")
    return sum(not write.error for write in writes if write.key.startswith(RETAINED_PREFIX))


def test_power_off_of_the_active_node(cluster):
    runner = Runner(stores.Garage(cluster), seed=1)

    def rounds():
        yield Round("power_off", "Active", "user", seconds=5, command_lead_s=1)
        yield Round("none", "Backup", "backup")
        for _ in range(30):
            yield Round("none", "Backup", "user", seconds=10)
            if pushed_count(runner.history) >= 18:
                break

    violations = play(runner, rounds())
    short_run.require_success(runner.history, violations, ("user-add", "user-remove", "gc", "backup"))
    assert runner.history.select("hang-up") or not garage.survives_cancellation(), "no client has cancelled a request"
    assert any(row.least > 0 for row in counts.compare(runner.history)), "no count was compared"
    expired = report.expired_tags(runner.history)
    assert expired, "retention has removed nothing"
    return f"{pushed_count(runner.history)} images pushed, {len(expired)} expired"


@pytest.mark.long
@pytest.mark.parametrize("bug", BUGS)
def test_finds_a_planted_bug(cluster, bug, tmp_path):
    path, *edit, rule = BUGS[bug]
    program = planting.build_mutant(BUILD, path.rpartition("/")[2], planting.mutate([edit]), tmp_path)
    for node in cluster.members:
        node.path(path).unlink()
        shutil.copy(program, node.path(path))
        node.shell("systemctl restart reghad")
        cluster.wait_healthy()
    # Children are deleted only by a second run, once they have been without a tag for gc.untagged.
    rounds = [Round("none", "Backup", command, seconds=35) for command in ("user", "gc") * 3]
    violations = play(Runner(stores.Garage(cluster), seed=1), rounds)
    found = [violation for violation in violations if violation.rule == rule]
    assert found, f"no violation of the rule {rule}"
    return f"{rule}: {found[0].text[:120]}"


@pytest.mark.long
def test_finds_the_faults_of_a_release_on_minio(open_cluster):
    """That release trusts MinIO's recursive listing, and leaves the VIP on a server that has lost its peers."""
    release = released_package(FAULTY_RELEASE)
    options = {"design": Design("active-standby"), "package": release, "build": release}
    with backups.shared_mount() as mount, open_cluster(KeepalivedCluster, nspawn_options=mount, **options) as cluster:
        cluster.create().migrate()
        cluster.wait_redundant()
        runner = Runner(stores.Minio(cluster, is_versioned=True), seed=1)
        runner.run(short_run.MINIO_ROUNDS)
    violations = short_run.find_violations(runner.history, SERVICE_TIMEOUT_S)
    found = [(violation.rule, violation.event.name) for violation in violations]
    assert {("lost", "snapshot"), ("outage", "cut_off_minio")} <= set(found)
    return f"{found.count(('lost', 'snapshot'))} tags are missing from snapshots"
