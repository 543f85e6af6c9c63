# SPDX-License-Identifier: GPL-2.0-or-later
"""`reghactl revision` shows and undoes changes of the shared configuration."""

import json
import shutil

import pytest

import registry
from shared_config import (
    ADMIN,
    COMMAND_S,
    REGHA_CONF,
    SharedCluster,
    edit,
    everywhere,
    files_of,
    path_of,
    run,
    take_saved_edit,
)

CONFIG = registry.PATH
RECORD = "/etc/regha/shared/revisions"
HEADER = "  headers:\n    X-Lab: [one]\n"


class OneNode(SharedCluster):
    def __init__(self, **options):
        super().__init__(nodes=("n1",), **options)


def revision(node, *words):
    return json.loads(node.ctl("-j", "revision", *words, seconds=COMMAND_S).stdout)


def numbers(node):
    return [each["revision"] for each in revision(node, "list")["revisions"]]


def header(node):
    return node.http("GET", 5000, "/v2/", seconds=30).headers.get("X-Lab")


@pytest.mark.cluster(make=OneNode)
def test_first_change_after_an_upgrade_is_undone(cluster):
    (node,) = cluster.nodes
    record, original = path_of(node, RECORD), path_of(node, CONFIG).read_text()
    record.unlink()  # An older release keeps no record.
    edit(node, CONFIG, "", HEADER + "  secret: never-recorded\n")
    edit(node, REGHA_CONF, "share = true;", 'share = true; gc = { keep_deleted = "96h"; daily_at = "3h"; };')
    edit(node, REGHA_CONF, "", 'probes = ( { name = "disk"; type = "file"; url = "file:///media"; } );\n')
    run(node, "apply")
    newest, oldest = revision(node, "list")["revisions"]
    assert (oldest["revision"], newest["revision"], newest["node"], newest["command"]) == (0, 1, "n1", "apply")
    assert newest["user"] and newest["time"].endswith("Z")
    assert record.stat().st_mode & 0o777 == 0o600 and b"never-recorded" not in record.read_bytes()
    assert "+ config.yml[registry].http.secret = (not shown)" in run(node, "revision", "diff", "1")
    undo_period = {"key": "registries[registry].gc.keep_deleted", "from": '"96h"', "to": None}
    assert undo_period in revision(node, "diff", "1", "0")["differences"]

    before = files_of(node)
    assert "no record of revision 7" in run(node, "revision", "restore", "7", status=1)
    assert "not a revision number" in run(node, "revision", "restore", "x", status=1)
    assert "gc.keep_deleted is shorter" in run(node, "revision", "restore", "0", "--force", status=6)
    assert revision(node, "restore", "0", "--confirm", "--dry-run")["changed"]
    assert files_of(node) == before
    edit(node, CONFIG, "", "# draft\n")
    assert "not applied" in run(node, "revision", "restore", "0", "--confirm", status=6)

    result = revision(node, "restore", "0", "--confirm", "--force")
    assert undo_period in result["restored"]
    assert [each["key"] for each in result["kept"]] == ["config.yml[registry].http.secret"]
    assert "# draft" in take_saved_edit(node, CONFIG)
    assert path_of(node, CONFIG).read_text() == original + "  secret: never-recorded\n" and header(node) is None
    assert not revision(node, "restore", "0")["changed"]
    redo = run(node, "revision", "restore", "1", "--dry-run")
    assert "file:///media" in redo and "garbage collection runs more often" in redo

    saved = record.read_bytes()
    record.write_bytes(saved[:-9])
    assert "is damaged" in run(node, "revision", "list") and numbers(node) == [2]
    shutil.rmtree(record.parent)
    assert "only a shared configuration" in run(node, "revision", "list", status=6)
    node.run(ADMIN, "init")  # This is another cluster, whose revision 0 has the secret.
    record.write_bytes(saved)
    assert numbers(node) == [0]
    refusal = node.ctl("-j", "revision", "restore", "0", check=False)  # reghad still belongs to the former cluster.
    assert json.loads(refusal.stdout)["kept"] == []


@pytest.mark.long
@pytest.mark.cluster(make=SharedCluster)
def test_another_node_undoes_a_change(cluster):
    n1, n2, n3 = cluster.nodes
    included = "/etc/regha/policy.conf"
    path_of(n3, RECORD + ".new").mkdir()  # n3 cannot write its record.
    path_of(n1, included).write_text('policy = { forget = "6m"; };\n')
    edit(n1, REGHA_CONF, "", '@include "policy.conf"\n')
    run(n1, "apply")
    cluster.wait_in_sync()
    edit(n3, included, "6m", "7m")
    edit(n3, CONFIG, "", HEADER)
    assert "has not recorded" in run(n3, "apply")
    cluster.wait_in_sync()
    edit(n1, CONFIG, "/media/registry", "/dev/null/registry")
    assert "rolled back" in run(n1, "apply", status=1)
    cluster.wait_in_sync()
    assert numbers(n2) == [2, 1, 0]
    run(n2, "revision", "restore", "1")
    cluster.wait_in_sync()
    assert everywhere(cluster, included, "6m") and not any(header(node) for node in cluster.nodes)
    assert [each["node"] for each in revision(n1, "list")["revisions"]] == ["n2", "n3", "n1", None]
