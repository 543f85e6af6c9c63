# SPDX-License-Identifier: GPL-2.0-or-later
"""Lines of shell that each systemd and each installation meets in its own way."""
import os
import pathlib
import shlex
import subprocess
import tempfile

import pytest

from paths import ROOT
from processes import run

pytestmark = pytest.mark.plain


def status(argv, **environment):
    return run(*argv, check=False, env={"PATH": os.environ["PATH"], **environment}).returncode


def test_stand_in_comes_for_good_only():
    """From systemd 254 on OnFailure= comes at each automatic restart, until 250 it says no status."""
    unit = (ROOT / "etc/systemd/regha-orphan.service").read_text()
    line = next(line for line in unit.splitlines() if line.startswith("ExecCondition="))
    argv = shlex.split(line.partition("=")[2].replace("$$", "$"))
    for words, comes in (({}, True), ({"MONITOR_EXIT_STATUS": "78"}, True), ({"MONITOR_EXIT_STATUS": "KILL"}, False),
                         ({"MONITOR_EXIT_STATUS": "1"}, False)):
        assert (status(argv, **words) == 0) == comes, f"regha-orphan.service with {words}: wanted {comes}"


def test_bus_learns_of_polkit():
    """tests/bootstrap starts no service, but the two without which no registry ever starts."""
    text = (ROOT / "tests/bootstrap").read_text()
    policy = text.partition("<<'END'\n")[2].partition("END\n")[0]
    for service, allowed in (("dbus", 0), ("dbus.service", 0), ("polkit.service", 0), ("docker-registry", 101), ("frr", 101)):
        found = status(["/bin/sh", "-c", policy, "policy-rc.d", service, "restart"])
        assert found == allowed, f"policy-rc.d says {found} to {service}"


def credentials(version, folder):
    """What the generator gives reghad.service with that version of systemd; None: nothing."""
    fake, out = folder / "systemctl", folder / f"out-{version}"
    fake.write_text(f"#!/bin/sh\necho 'systemd {version} ({version}.11-1)'\necho '+PAM -X'\n")
    fake.chmod(0o755)
    out.mkdir()
    done = subprocess.run([ROOT / "etc/systemd/regha-credentials", out, out, out, folder / "regha"], check=True,
                          env={"PATH": f"{folder}:{os.environ['PATH']}"}, stdout=subprocess.PIPE)
    assert done.stdout == b"", "a generator that speaks"
    drop_in = out / "reghad.service.d/credentials.conf"
    return drop_in.read_text().splitlines() if drop_in.exists() else None


def test_each_secret_has_a_line_where_systemd_is_old():
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        (folder / "regha/credentials/a folder").mkdir(parents=True)
        for secret in ("puller", "store.key", "no name", ".hidden"):
            (folder / "regha/credentials" / secret).write_text("me:secret")
        assert credentials(252, folder) is None and credentials(257, folder) is None, "a newer systemd needs no lines"
        lines = credentials(249, folder)
        wanted = ["[Service]", "LoadCredential="]
        for credential, path in (("cluster.key", "cluster.key"), ("probe_puller", "credentials/puller"),
                                 ("probe_store.key", "credentials/store.key")):
            wanted += [f"LoadCredential={credential}:{folder}/regha/{path}", f"SetCredential={credential}:none"]
        assert lines == wanted, f"with systemd 249: {lines}"


def test_further_registry_units_get_the_drop_ins_of_the_second():
    with tempfile.TemporaryDirectory() as name:
        units, out = pathlib.Path(name, "units"), pathlib.Path(name, "out")
        out.mkdir()
        generator = [ROOT / "etc/systemd/regha-registry-slots", out, out, out, units]
        subprocess.run(generator, check=True)
        assert not list(out.iterdir()), "links without a drop-in"
        (units / "regha-registry@images:2.service.d").mkdir(parents=True)
        (units / "regha-registry@images:2.service.d/directory.conf").write_text("[Unit]\n")
        subprocess.run(generator, check=True)
        found = sorted(path.parent.name for path in out.glob("*/directory.conf"))
        assert found == [f"regha-registry@images:{slot}.service.d" for slot in range(3, 10)], f"drop-ins: {found}"
