#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The Debian package on a machine with a real systemd: installed, upgraded, removed and purged; and then on
three fresh ones (first_pull.py).

usage: package.py [--over COMMIT] [--after COMMIT] [PACKAGE.deb]

Needs root. Without a package it is made from this tree first. --over: the installation by cmake that the package takes
over is of that commit, instead of $REGHA_BUILD or build/. --after: it also upgrades the package of that commit.
"""
import argparse
import os
import pathlib
import re
import shutil
import signal
import sys
import tempfile
import time

sys.dont_write_bytecode = True
import first_pull
from asker import Asker, newer
from machine import Machine, MachineError, codename, in_root, run, wait_for, without_services
from run import (BUILD, CONFIG, REGISTRY, ROOT, UNITS, VIP, AddressWatch, answers, expect, has_address,
                 interrupt, left_processes, pids, registry_pid, run_case, say, wait_serving)

STATE = ("/etc/regha/regha.conf", "/etc/regha/cluster.key", "/etc/regha/credentials/puller",
         "/var/lib/regha/kept")


def readme(beginning):
    """The command of README that begins so, word for word."""
    for line in (ROOT / "README.md").read_text().splitlines():
        command = line.partition("#")[0].strip().removeprefix("sudo ")
        if line.startswith("    ") and command.startswith(beginning):
            return command
    raise MachineError(f"README has no command {beginning}")


def clone(folder, commit):
    """Nothing that lies about in this tree gets into it."""
    tree = pathlib.Path(tempfile.mkdtemp(dir=folder), "regha")
    run("git", "clone", "--quiet", ROOT, tree)
    run("git", "-C", tree, "checkout", "--quiet", commit)
    return tree


def make_package(folder, commit="HEAD"):
    """As README says."""
    tree = clone(folder, commit)
    say(f"   making the package of {commit}: some minutes")
    run(*readme("dpkg-buildpackage").split(), cwd=tree, seconds=3000)
    return next(tree.parent.glob("regha_*.deb"))


def make_build(folder, commit):
    tree = clone(folder, commit)
    say(f"   building {commit}: some minutes")
    run("cmake", "-G", "Ninja", "-S", tree, "-B", tree / "build", seconds=300)
    run("cmake", "--build", tree / "build", seconds=3000)
    return tree / "build"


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


def main():
    parser = argparse.ArgumentParser(description=__doc__.partition("\n\n")[0])
    parser.add_argument("--over", metavar="COMMIT")
    parser.add_argument("--after", metavar="COMMIT")
    parser.add_argument("package", nargs="?", type=pathlib.Path)
    options = parser.parse_args()
    if os.geteuid() != 0:
        say("SKIPPED package: needs root")
        say("0 passed, 0 failed, 1 skipped")
        return 0
    signal.signal(signal.SIGTERM, interrupt)
    signal.signal(signal.SIGHUP, interrupt)
    results = []
    machine = Machine(lambda text: say("   " + text))
    with tempfile.TemporaryDirectory(prefix="regha-package-") as folder:
        machine.work = pathlib.Path(folder)
        try:
            machine.package = options.package or make_package(machine.work)
            machine.former_build = make_build(machine.work, options.over) if options.over else BUILD
            machine.former_package = options.after and make_package(machine.work, options.after)
            machine.open()
            machine.write("/etc/regha/registry.yml", REGISTRY)
            machine.boot()
            for case in (*CASES, an_upgrade_from_a_former_package) if options.after else CASES:
                if case is configured_after_it_was_started:
                    machine.write("/etc/regha/registry.yml", REGISTRY)
                results.append(run_case(case, machine))
            results += first_pull.run_cases(codename(), machine.package)
        except (Exception, KeyboardInterrupt) as error:
            say(f"FAILED package: {error or type(error).__name__}")
            results.append(False)
        finally:
            signal.signal(signal.SIGINT, signal.SIG_IGN)  # taking it all away is quick, and not optional
            signal.signal(signal.SIGTERM, signal.SIG_IGN)
            machine.close()
    say(f"{results.count(True)} passed, {results.count(False)} failed, 0 skipped")
    return False in results


if __name__ == "__main__":
    sys.exit(main())
