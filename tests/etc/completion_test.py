# SPDX-License-Identifier: GPL-2.0-or-later
"""The completion of bash offers what a stand-in for reghactl answers."""
import os, subprocess

import pytest

from paths import PROGRAMS, ROOT, TESTS

pytestmark = [pytest.mark.plain, pytest.mark.usefixtures("build")]

# What reghactl show prints, from the golden files.
STAND_IN = """#!/bin/sh
case "$*" in
complete*) exec "$REGHA_BIN/reghactl" "$@" ;;
*probes) cat "$GOLDEN/show_probes.txt" ;;
*registries) cat "$GOLDEN/show_registries.txt" ;;
*routers) cat "$GOLDEN/show_routers.txt" ;;
*nodes) cat "$GOLDEN/show_nodes.txt" ;;
esac
"""
ROWS = (
    ("reghactl sh", {"show"}),
    ("reghactl show re", {"registries"}),
    ("reghactl -j -s /x show ro", {"routers"}),
    ("reghactl show probes min", {"minio-here", "minio-write", "minio-read"}),
    ("reghactl registry re", {"registry", "restart", "readonly", "readwrite"}),
    ("reghactl registry registry ", {"start", "stop", "restart", "readonly", "readwrite"}),
    ("reghactl switchover ", {"registry", "storage", "to"}),
    ("reghactl switchover registry ", {"to"}),
    ("reghactl switchover registry to n", {"n1", "n2", "n3", "n4"}),
    ("reghactl drain ", {"n1", "n2", "n3", "n4"}),
    ("reghactl --", {"--json", "--socket", "--timeout", "--watch", "--help", "--version"}),
    ("reghactl key ", {"create", "check", "rotate"}),
    ("reghactl setup --d", {"--dry-run", "--dns-name", "--directory", "--drill"}),
    ("reghactl store ", {"move"}),
    ("reghactl store move --e", {"--end"}),
    ("reghactl user add ci --r", {"--role", "--repository", "--registry"}),
    ("reghactl user add ci --role pu", {"pull", "push"}),
    ("reghactl user add ci --role = a", {"admin"}),
    ("reghactl user add ci --role =", {"pull", "push", "admin"}),
    ("reghactl user add ci --so", set()),
    ("reghactl backup p", {"prune", "promote"}),
    ("reghactl help backup p", {"prune", "promote"}),
    ("reghactl node remove n3 n", {"n1", "n2", "n3", "n4"}),
    ("reghactl wait 1h red", {"redundant"}),
    ("reghactl qui", set()),
    ("reghactl sta", {"status", "start"}),
    ("reghactl clear ", {"counters", "failures"}),
    ("reghactl clear failures ", {"registry"}),
    ("reghactl show probes nothing", set()),
)

def offered(environment, line):
    words = line.split(" ")
    script = (f'. "{ROOT}/etc/bash-completion/reghactl"; COMP_WORDS=({" ".join(repr(word) for word in words)});'
              f" COMP_CWORD={len(words) - 1}; _reghactl; printf '%s\\n' \"${{COMPREPLY[@]}}\"")
    done = subprocess.run(["bash", "-c", script], capture_output=True, text=True, env=environment, check=True)
    return set(done.stdout.split())

@pytest.mark.parametrize("line, wanted", ROWS, ids=[line for line, _ in ROWS])
def test_offers(tmp_path, line, wanted):
    program = tmp_path / "reghactl"
    program.write_text(STAND_IN)
    program.chmod(0o755)
    environment = dict(os.environ, PATH=f"{tmp_path}:{os.environ['PATH']}", GOLDEN=TESTS / "golden", REGHA_BIN=PROGRAMS)
    assert offered(environment, line) == wanted
