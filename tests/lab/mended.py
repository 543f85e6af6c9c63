#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Faults of commit 536d5bb with hosts, at limits and in --import: the test of each fails there, and passes here.

  mended.py [--former TREE] [--only WORD]

TREE is that commit with its programs in build/; without it they are built. A line for each fault, with the reason why
the former build fails. Exit status 1: a test fails here, or passes there. The cost of 5,100 addresses at rest is
measured by tests/bench/address_scale.py.
"""
import argparse
import concurrent.futures
import os
import pathlib
import subprocess
import sys
import tempfile

from lab import ROOT
from machine import FOLDER, PYTHON
from node import DAEMONS

FORMER = "536d5bb"


# A test takes a tree and its build, and returns why it fails, or "".
def lab(file, part):
    def test(_, build):
        done = subprocess.run([PYTHON, FOLDER / f"{file}.py", "--only", part], capture_output=True, text=True,
                              env={**os.environ, "REGHA_BUILD": str(build)})
        lines = [line for line in done.stdout.splitlines() if line.startswith(("ok ", "FAILED "))]
        if len(lines) != 1 or ": set-up: " in lines[0]:
            raise RuntimeError(f"{file}.py did not try \"{part}\": {done.stdout}{done.stderr}")
        return "" if lines[0].startswith("ok ") else lines[0].partition(": ")[2] or "failed"
    return f"{file}.py {part}", test


def imported(names, wanted, unwanted=None, status=None, flag="--import"):
    files = [f"{name}.conf" for name in names.split()]
    words = ["--import", *f" {flag} ".join(files).split()]

    def test(_, build):
        done = subprocess.run([build / "bin/reghad", *words], capture_output=True, text=True,
                              cwd=ROOT / "tests/golden/import/people")
        if wanted not in done.stdout:
            return f"does not print '{wanted}'"
        if unwanted and unwanted in done.stdout:
            return f"prints '{unwanted}'"
        return "" if status in (None, done.returncode) else f"status {done.returncode}"
    return " ".join(words), test


def manual(wanted):
    def test(tree, _):
        return "" if any(wanted in path.read_text() for path in (tree / "man").glob("*.[1-8]")) else f"has no '{wanted}'"
    return "man", test


FAULTS = {
    "hosts/its own macvlan taken for the interface": lab("hosts", "own_macvlan"),
    "hosts/IPv6 switched off": lab("families_test", "without IPv6"),
    "hosts/a network that comes late": lab("hosts", "late_network"),
    "hosts/a port of a bridge": lab("networks_test", "a port of a bridge"),
    "hosts/a renamed interface": lab("hosts", "renamed"),
    "hosts/nobody holds the address": lab("hosts", "nobody_holds"),
    "hosts/a firewall drops adverts": lab("hosts", "announcements"),
    "hosts/no interface, no address": lab("hosts", "why_not"),
    "hosts/an altname": lab("hosts", "alternative_name"),
    "hosts/a cloned machine": lab("hosts", "cloned_holder"),
    "hosts/a cloned Backup": lab("hosts", "cloned_backup"),
    "hosts/a virtual MAC is dropped": lab("hosts", "dropped_mac"),
    "hosts/a state that never changed": lab("hosts", "age_of_state"),
    "hosts/virtual machines": manual("VIRTUAL MACHINES"),
    "hosts/a guest that does not notice its pause": lab("hosts", "paused_guest"),
    "hosts/a guest that advertises before it hears": lab("hosts", "deaf_guest"),
    "hosts/priority 0 behind another advert": lab("hosts", "resignation_answered"),
    "hosts/priority 0 just after a start": lab("hosts", "early_resignation"),
    "hosts/a loser's last advert": lab("hosts", "loser_answered"),
    "hosts/low priorities are relieved": manual("is relieved whatever this says"),
    "edges/no room in /run": lab("edges", "full_run"),
    "edges/a named file at the first start": lab("edges", "first_bundle"),
    "edges/a named file of 2 MiB": lab("edges", "large_file"),
    "edges/control lines of 4 KB": lab("wrong_input_test", "long lines"),
    "edges/32 idle clients": lab("edges", "idle_prompts"),
    "edges/dump support of 1,000 probes": lab("edges", "long_dump"),
    "edges/600 changes of probes": lab("edges", "history"),
    "edges/a damaged file of operators": lab("edges", "damaged_words"),
    "edges/a read-only bundle folder": lab("edges", "readonly_bundles"),
    "edges/1,000 probes of ten keys": lab("edges", "many_keys"),
    "edges/reghad -t with 5,000 addresses": lab("edges", "many_addresses"),
    "edges/a pause while the clock is set": lab("edges", "clock_set"),
    "import/a password in strict mode": imported("strict", "vrid = 61", "legacy_password"),
    "import/a password without a type": imported("untyped", "vrid = 61", "legacy_password"),
    "import/two families": imported("mixed", "version = 2;", '"fd00::90/64" )'),
    "import/a script that ran as root": imported("root", "as root it could", status=1),
    "import/a script in /tmp": imported("root", "a /tmp of its own", status=1),
    "import/a script that only root may run": lab("edges", "script_of_root"),
    "import/notify_fault": imported("fault", "notify_backup is told"),
    "import/a script behind its instance": imported("later", "defined after the instance"),
    "import/a tunnel's link": imported("tunnel", '"unknown"'),
    "import/MASTER with nopreempt": imported("first", "preempt = true;"),
    "import/a port asked by the shell": imported("port", 'type = "tcp";'),
    "import/a source with a prefix": imported("prefix", '"10.0.0.11"', '"10.0.0.11/24"'),
    "import/a unicast pair": imported("pair1 pair2", '"10.0.0.12"', '"node-10.0.0.12"'),
    "import/notify on one node": imported("pair1 pair2", "on every node: left out"),
    "import/a byte order mark": imported("marked", 'requires = ( "here" );'),
    "import/names in another script": imported("greek", '"vr61"', "unnamed"),
    "import/an excluded IPv6 address": imported("beyond", "has adverts of one family"),
    "import/priority 0": imported("zero", "priority = 100;", "priority = 9;"),
    "import/two files behind one flag": imported("pair1 pair2", "vrid = 61", flag=""),
    "import/health with two holders": lab("hosts", "other_password"),
}


def build_former(tree):
    archive = subprocess.run(["git", "-C", ROOT, "archive", FORMER], check=True, capture_output=True).stdout
    subprocess.run(["tar", "-x", "-C", tree], input=archive, check=True)
    for words in (["cmake", "-G", "Ninja", "-B", "build"], ["ninja", "-C", "build", *DAEMONS, "reghactl", "regha-init"]):
        subprocess.run(words, cwd=tree, check=True, stdout=subprocess.DEVNULL)
    return tree


def compare(name, former):
    title, test = FAULTS[name]
    builds = (former / "build", pathlib.Path(os.environ.get("REGHA_BUILD", ROOT / "build")).resolve())
    with concurrent.futures.ThreadPoolExecutor() as pool:
        there, here = pool.map(test, (former, ROOT), builds)
    is_shown = bool(there) and not here
    print(f"{'ok' if is_shown else 'FAILED'} {name} ({title}): here {here or 'passes'}; {FORMER}: {there or 'passes'}", flush=True)
    return is_shown


def main():
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("--former", type=pathlib.Path)
    parser.add_argument("--only", default="", help="only faults whose name contains this")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="regha-former-") as folder:
        former = (options.former or build_former(pathlib.Path(folder))).resolve()
        shown = [compare(name, former) for name in FAULTS if options.only in name]
    return 0 if all(shown) else 1


if __name__ == "__main__":
    sys.exit(main())
