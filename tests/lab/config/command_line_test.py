# SPDX-License-Identifier: GPL-2.0-or-later
"""The syntax that all commands share, the refusal of an empty argument, and --verbose, with real programs."""

import json
import re

import pytest

import registry
from garage import GarageCluster
from shared_config import COMMAND_S, path_of
from waiting import wait_for

pytestmark = pytest.mark.cluster(make=GarageCluster)


def ctl(cluster, *words):
    return cluster.nodes[0].ctl(*words, seconds=COMMAND_S)


@pytest.mark.parametrize(
    "words",
    [
        ("drain", ""),
        ("pause", " ", "30m"),
        ("gc", "--grace", "", "1h"),
        ("undelete", "", "--run", "last", "--confirm"),
        ("restore", "--snapshot", "", "--confirm"),
        ("restore", "", "--confirm"),
        ("node", "restart", ""),
        ("setup", "--yes", "--restore", "/media/backup", "--snapshot="),
    ],
    ids=" ".join,
)
def test_an_empty_word_is_a_usage_error(cluster, words):
    done = cluster.nodes[0].ctl(*words, check=False, seconds=COMMAND_S)
    assert done.returncode == 2 and " is empty" in done.stderr, done.stdout + done.stderr


def test_json_can_precede_or_follow_the_command(cluster):
    for line in ("show version", "configcheck", "user list"):
        before, after = ctl(cluster, "--json", *line.split()), ctl(cluster, *line.split(), "--json")
        assert json.loads(before.stdout) == json.loads(after.stdout)
    assert [node["name"] for node in json.loads(ctl(cluster, "node", "list", "--json").stdout)] == ["n1", "n2", "n3"]
    assert json.loads(ctl(cluster, "key", "create", "/etc/new.key", "--json").stdout)["fingerprint"]


def test_a_forwarded_command_has_the_syntax_of_older_nodes(cluster):
    active = cluster.wait_primary()
    other = next(node for node in cluster.nodes if node is not active)
    assert json.loads(other.ctl("failover", "--force=test", "to", active.name, "--yes", "--json").stdout)["status"] == 0
    expected = f"command=failover registry to {active.name} --force test\n"
    wait_for("the received line", lambda: expected in re.sub(r'["\\]', "", active.log_text()), 30)


def test_verbose_traces_without_secrets(cluster):
    node = cluster.nodes[0]
    node.run("mkdir", "/media/backup")
    key = json.loads(ctl(cluster, "backup", "init", "/media/backup", "--json").stdout)["recovery_key"]
    assert "trace " not in ctl(cluster, "backup", "--confirm").stderr
    cluster.push(*cluster.make_images({"traced": [1000]}))  # The backup runs a program to parse its manifest.
    trace = ctl(cluster, "backup", "--confirm", "--verbose").stderr
    assert re.search(r"Z GET \S+prefix=\S+: status 200", trace) and "Z write " in trace and "Z run " in trace, trace
    ctl(cluster, "gc", "--grace=1h", "--dry-run", "--verbose")
    wait_for("the trace of gc", lambda: "Z GET " in node.log_text(), 30)
    secret = re.search(r"secretkey: \W?([\w-]+)", path_of(node, registry.PATH).read_text())[1]
    assert not any(text in trace + node.log_text() for text in (key, secret))
