# SPDX-License-Identifier: GPL-2.0-or-later
"""The Debian package on a machine with a real systemd: installed, upgraded, removed and purged.

package_test.py runs these cases.
"""
import functools
import pathlib
import re
import shutil
import tempfile
import time
import typing

from boot.asker import Asker, newer
import registry
from boot.nspawn_machine import Machine, cached, codename, in_root, without_services
from boot.recommended import garage_package
from boot.run import (CONFIG, REGISTRY, UNITS, VIP, AddressWatch, answers, expect, has_address,
                 left_processes, pids, registry_pid, say, wait_serving)
from paths import ROOT
from processes import run
from waiting import LabError, wait_for

STATE = ("/etc/regha/regha.conf", "/etc/regha/cluster.key", "/etc/regha/credentials/puller",
         "/var/lib/regha/kept")


def readme(beginning):
    """The command of README that begins so, word for word."""
    for line in (ROOT / "README.md").read_text().splitlines():
        command = line.partition("#")[0].strip().removeprefix("sudo ")
        if line.startswith("    ") and command.startswith(beginning):
            return command
    raise LabError(f"README has no command {beginning}")


def clone(folder, commit):
    """Nothing that lies about in this tree gets into it."""
    tree = pathlib.Path(tempfile.mkdtemp(dir=folder), "regha")
    run("git", "clone", "--quiet", ROOT, tree)
    run("git", "-C", tree, "checkout", "--quiet", commit)
    return tree


def make_package(folder, commit="HEAD"):
    tree = clone(folder, commit)
    say(f"   making the package of {commit}: some minutes")
    run("env", f"CCACHE_BASEDIR={tree}", "DEB_BUILD_OPTIONS=noautodbgsym", "dpkg-buildpackage", "-b",
        cwd=tree, seconds=3000)
    return next(tree.parent.glob("regha_*.deb"))


def released_package(commit: str) -> pathlib.Path:
    """The native package of an earlier commit, which is built once."""
    def fill(directory: pathlib.Path) -> None:
        directory.mkdir()
        with tempfile.TemporaryDirectory(prefix="regha-package-") as work:
            shutil.move(make_package(work, commit), directory)

    full_name = run("git", "-C", ROOT, "rev-parse", "--verify", f"{commit}^{{commit}}").strip()
    return next(cached(f"regha-{full_name[:12]}-{codename()}", [full_name], lambda _: None, fill).glob("*.deb"))


class SelfContained(typing.NamedTuple):
    deb: pathlib.Path
    rpm: pathlib.Path


@functools.cache
def make_self_contained(native: pathlib.Path, folder: pathlib.Path) -> SelfContained:
    """Combines a native package with the tests' Garage and Distribution 3, in a new directory below `folder`."""
    output = pathlib.Path(tempfile.mkdtemp(dir=folder))
    run(ROOT / "etc/self-contained-package", "--fast", native, garage_package(), registry.package(), cwd=output, seconds=900)
    return SelfContained(next(output.glob("*.deb")), next(output.glob("*.rpm")))


def install(machine, package):
    """The machine has all that the package depends on."""
    shutil.copy(package, machine.root / "root/regha_1_all.deb")
    command = f"cd /root && DEBIAN_FRONTEND=noninteractive {readme('apt install')} 2>&1"
    out = machine.run("sh", "-c", command, seconds=300)
    expect("regha: cannot restart" not in out, out[-500:])
    return out


class Client:
    """Asks the registry through its address, all the time."""

    def __init__(self, machine):
        self.machine, self.watch = machine, AddressWatch(machine)
        self.registry, self.before = registry_pid(machine), pids(machine)
        self.asker = Asker(machine.undo, machine.client, VIP)

    def saw_nothing(self):
        told = self.asker.lost_nothing()
        removals, after = self.watch.removals(), pids(self.machine)
        expect(not removals, f"the address moved: {removals}")
        expect(registry_pid(self.machine) == self.registry, "the registry was restarted")
        same = [unit for unit in UNITS if after[unit] in (0, self.before[unit])]
        expect(not same, f"not replaced by the new version: {same}")
        self.machine.notes.append(told)


def kept(machine):
    return {path: machine.run("sha256sum", path) for path in STATE}


def is_orderly(machine, since):
    out = machine.run("journalctl", "--no-pager", "--output=cat", f"--since=@{since}", "_PID=1")
    bad = [line for line in out.splitlines() if "Failed with result" in line or "code=killed" in line]
    expect(not bad, f"the journal tells of crashes: {bad[:4]}")


# -- cases, in this order ------------------------------------------------------------------------

def lintian_finds_nothing(machine):
    out = run("lintian", "--allow-root", machine.package, seconds=300)
    expect(not re.search("^[EW]: ", out, re.MULTILINE), out[:900])


def over_an_installation_by_cmake(machine):
    machine.install(machine.former_build)
    for command in ("systemd-sysusers", "systemd-tmpfiles --create", "systemctl daemon-reload",
                    "reghactl key create /etc/regha/cluster.key"):
        machine.run("sh", "-c", command)
    machine.write("/etc/regha/regha.conf", CONFIG)
    machine.run("sh", "-c", "umask 077; echo me:secret >/etc/regha/credentials/puller")
    machine.run("systemctl", "enable", "--now", "reghad", "regha-drain")
    wait_serving(machine)
    machine.write("/var/lib/regha/kept", "a note\n")
    before, client = kept(machine), Client(machine)
    install(machine, machine.package)
    client.saw_nothing()
    expect(kept(machine) == before, "files were changed")
    expect(machine.run("systemctl", "is-enabled", "reghad").strip() == "enabled", "it is not enabled any more")


def an_upgrade_moves_nothing(machine):
    since, before, client = int(time.time()), kept(machine), Client(machine)
    install(machine, newer(machine.package, pathlib.Path(tempfile.mkdtemp(dir=machine.work))))
    client.saw_nothing()
    expect(kept(machine) == before, "files were changed")
    is_orderly(machine, since)
    expect(machine.show("regha-drain", "ActiveState") == "active", "regha-drain was stopped")


def policy_rc_d_prevents_restarts(machine):
    before = pids(machine)
    with without_services(machine.root):
        machine.run("sh", "-c", "/var/lib/dpkg/info/regha.postinst configure 2>&1")
    expect(pids(machine) == before, "programs were restarted")


def installs_in_a_chroot_without_proc(machine):
    image = Machine(lambda text: say("   " + text))
    try:
        image.open()
        shutil.copy(machine.package, image.root / "root/regha.deb")
        in_root(image.root, "dpkg", "-i", "/root/regha.deb")
        in_root(image.root, "id", "regha")
    finally:
        image.close()


def the_system_knows_it(machine):
    """Explanations of the journal, and a setting that probes need."""
    out = machine.run("journalctl", "--list-catalog")
    expect("Virtual router changed state" in out, "journalctl -x explains nothing")
    status, out = machine.output("systemd-analyze", "verify", "--man=no", *(f"{unit}.service" for unit in UNITS))
    expect(status == 0 and not out.strip(), out.strip())


def a_reload_with_a_mistake_fails(machine):
    machine.write("/etc/regha/regha.conf", CONFIG.replace("vrid = 51", "vrid = 0"))
    status, out = machine.output("systemctl", "reload", "reghad")
    machine.write("/etc/regha/regha.conf", CONFIG)
    expect(status != 0 and "journalctl" in out, f"status {status}: {out}")
    # journald may store the message after the reload has failed.
    wait_for("systemctl status to name the mistake",
             lambda: "vrid" in machine.run("systemctl", "status", "--no-pager", "reghad"), every=0.1)
    machine.run("systemctl", "reload", "reghad")
    expect(answers(machine), "the registry does not answer")


def removed_it_leaves_what_is_yours(machine):
    before = kept(machine)
    machine.run("apt-get", "remove", "-y", "regha", seconds=300)
    expect(not left_processes(machine), f"left: {left_processes(machine)}")
    expect(not has_address(machine), "the address is still there")
    expect(kept(machine) == before, "files were changed")
    install(machine, machine.package)
    machine.run("systemctl", "enable", "--now", "reghad")
    wait_serving(machine)


def purged_it_leaves_the_key(machine):
    out = machine.run("apt-get", "purge", "-y", "regha", seconds=300)
    expect("/etc/regha/cluster.key" in out and "users" in out, f"it does not say what is left: {out[-500:]}")
    # systemd still removes files below /run, which would make find fail.
    found = machine.run("find", "/etc", "/var/lib", "/run", "/usr", "-ignore_readdir_race", "(", "-path", "/run/systemd",
                        "-o", "-path", "/run/udev", ")", "-prune", "-o", "-name", "*regha*", "-print").split()
    expect(found == ["/etc/regha"], f"left: {found}")
    expect(machine.run("ls", "-A", "/etc/regha").split() == ["cluster.key"], "not the key alone")
    machine.run("id", "regha-launcher")


def configured_after_it_was_started(machine):
    """Its launcher has been there since before anybody knew what it may run."""
    machine.write("/etc/regha/registry.yml", REGISTRY)
    install(machine, machine.package)
    machine.status("systemctl", "start", "reghad")
    wait_for("the refusal", lambda: machine.show("reghad", "ActiveState") == "failed")
    wait_for("the launcher", lambda: machine.show("regha-launcher", "SubState") == "running")
    machine.write("/etc/regha/regha.conf", CONFIG)
    machine.run("systemctl", "enable", "--now", "reghad")
    wait_serving(machine)


def an_upgrade_from_a_former_package(machine):
    machine.run("apt-get", "purge", "-y", "regha", seconds=300)
    install(machine, machine.former_package)
    machine.write("/etc/regha/registry.yml", REGISTRY)
    machine.write("/etc/regha/regha.conf", CONFIG)
    machine.run("sh", "-c", "umask 077; echo me:secret >/etc/regha/credentials/puller")
    machine.run("systemctl", "enable", "--now", "reghad", "regha-drain")
    wait_serving(machine)
    machine.write("/var/lib/regha/kept", "a note\n")
    an_upgrade_moves_nothing(machine)


CASES = (lintian_finds_nothing, over_an_installation_by_cmake, an_upgrade_moves_nothing, the_system_knows_it,
         policy_rc_d_prevents_restarts, installs_in_a_chroot_without_proc,
         a_reload_with_a_mistake_fails, removed_it_leaves_what_is_yours, purged_it_leaves_the_key,
         configured_after_it_was_started)
