# SPDX-License-Identifier: GPL-2.0-or-later
"""The root commands on one machine: they lose no file, publish only root's edits, and do not open the registry."""
import contextlib
import json
import re
import textwrap

import pytest

from paths import ROOT
from setup_machine import PRINT_JOIN_FILE
from supervisord.admin.stage import CONFIG, DIRECTORY, EC, REGHA_CONF, SERVER, YAML, expect, open_stage
from waiting import wait_for

pytestmark = [pytest.mark.root, pytest.mark.sanitized]

CONF, KEY = "/etc/regha/regha.conf", "/etc/regha/cluster.key"
TWO_NODES = REGHA_CONF.replace('"192.0.2.11"; }', '"192.0.2.11"; }, { name = "n2"; address = "192.0.2.12"; }').replace(
    "config =", 'store = { kind = "directory"; }; config =')
IN_DIRECTORY = CONFIG.replace("inmemory: {}", "filesystem: {rootdirectory: /var/lib/images}")


@pytest.fixture(scope="module")
def stage(build):
    with open_stage() as stage:
        yield stage


def reset(stage, regha_conf=REGHA_CONF):
    stage.reset(IN_DIRECTORY if regha_conf == TWO_NODES else CONFIG)
    stage.sh("install -d -o docker-registry /var/lib/images")
    stage.path(CONF).write_text(regha_conf)
    stage.sh(f"rm -rf /var/lib/regha /run/regha; reghactl key create {KEY}; chown regha {KEY}")


@contextlib.contextmanager
def running(stage):
    init = stage.machine.spawn("/usr/local/sbin/regha-init", log=stage.path("regha.log"))
    try:
        wait_for("the registry", lambda: stage.sh("reghactl bundle admin outcome", None).stdout == "serving\n"
                 and stage.status(scheme="http") != "000", 60, every=0.2)
        yield
    finally:
        init.stop(60)


def with_mock_daemon(stage, replies):
    """Returns the command line of a regha-admin whose reghactl runs the `case` branches in `replies`."""
    stage.sh("rm -rf mock; mkdir mock; cp /usr/local/sbin/regha-admin mock; cp /bin/true mock/regha-init")
    stage.path("mock/reghactl").write_text(f'#!/bin/sh\ncase "$*" in {replies} esac\n')
    stage.path("mock/reghactl").chmod(0o755)
    return "mock/regha-admin"


def test_restores_the_files_after_a_failed_write(stage):
    reset(stage)
    stage.ctl("certificate install --own-ca")
    for name in ("tls.crt", "tls.key"):
        stage.sh(f"mkdir {DIRECTORY}/{name}.new")  # The name of the temporary file.
        stage.refuses("certificate renew", "cannot write")
        stage.sh(f"rmdir {DIRECTORY}/{name}.new")


def test_keeps_the_mode_of_regha_conf(stage):
    reset(stage)
    stage.sh(f"chgrp regha {CONF}; chmod 640 {CONF}; reghactl setup --yes --vrid 52")
    expect("vrid = 52" in stage.path(CONF).read_text(), "setup changed nothing")
    expect(stage.sh(f"stat -c '%G %a' {CONF}").stdout == "regha 640\n", "regha.conf became readable for all")


def test_refuses_outdated_files(stage):
    reset(stage, TWO_NODES)
    stage.ctl("certificate install --own-ca --public-name registry.test")
    stage.path(CONF).write_text(TWO_NODES.replace("192.0.2.100", "192.0.2.101"))  # The renewal is due.
    before, admin = stage.files(), with_mock_daemon(stage, "*outdated) echo yes;;")
    for command in ("user add bob", "certificate renew --if-due"):
        expect("files differ" in stage.sh(f"{admin} {command}", 6).stderr and stage.files() == before, command)


def test_waits_for_a_quorum_before_it_publishes(stage):
    reset(stage, TWO_NODES)
    admin = with_mock_daemon(stage, """
        *waiting) if [ -e mock/polled ]; then touch mock/quorum; echo no; else touch mock/polled; echo yes; fi;;
        *retry*) [ -e mock/quorum ] || exit 6;;
        *outcome) echo serving;;""")
    stage.sh(f"{admin} user add bob")


def test_names_the_nodes_that_need_the_edited_files(stage):
    reset(stage, TWO_NODES)
    admin = with_mock_daemon(stage, "*outcome) echo serving;;")
    expect("systemctl reload reghad" in stage.sh(f"{admin} apply", 6).stderr, "apply names no other way")
    output = stage.sh(f"{admin} user add bob").stdout
    expect("Copy these files" in output, output)


def test_prints_no_control_characters_of_reghad(stage):
    reset(stage)
    admin = with_mock_daemon(stage, r"*outcome) printf 'failed: a\033[2Jb\n';;")
    message = stage.sh(f"{admin} user add bob", 1).stderr
    expect("failed: a [2Jb" in message, repr(message))


def test_keeps_the_login_of_the_running_registry(stage):
    reset(stage)
    stage.ctl("user add alice")
    with running(stage):
        stage.path(YAML).write_text(CONFIG)  # This node has missed the change.
        stage.path(CONF).write_text(REGHA_CONF)
        stage.refuses("certificate install --own-ca", "requires a login", 6)
        stage.refuses("setup --yes --tls", "requires a login")


def test_only_a_key_opens_a_registry_without_a_shared_configuration(stage):
    reset(stage)
    stage.ctl("user add alice")
    closed = stage.path(YAML).read_text()
    section = closed[closed.index("auth:"):]
    with running(stage):
        for mistake in ("", textwrap.indent(section, "  "), section.replace("auth:", "Auth:"), "---\n" + section,
                        section + "auth:\n", section.removeprefix("auth:\n")):
            stage.path(YAML).write_text(CONFIG + mistake)
            stage.sh("reghad -t", 78)
            for command in ("bundle publish", "bundle retry"):
                expect(stage.sh(f"reghactl {command}", None).returncode in (1, 6), f"{command} accepts {mistake}")
        stage.path(YAML).write_text(CONFIG)
        stage.refuses("bundle publish", "require_login", 6)
        expect(stage.status(scheme="http") == "401", "the registry is open")
        stage.path(CONF).write_text(REGHA_CONF)
        stage.sh("reghactl reload; reghactl bundle publish")
        wait_for("an open registry", lambda: stage.status(scheme="http") == "200", 60)
        expect("login-lost" not in stage.sh("reghactl show health").stdout, "an alert for a choice")


def test_an_open_registry_starts_only_with_the_key(stage):
    """As on a node whose upgrade skipped the package's check."""
    reset(stage, REGHA_CONF.replace("require_login = false;", ""))
    init = stage.machine.spawn("/usr/local/sbin/regha-init", log=stage.path("regha.log"))
    try:
        wait_for("the cause", lambda: "require_login" in stage.sh("reghactl show health", None).stdout, 60, every=0.2)
        expect(stage.status(scheme="http") == "000", "the registry is open")
        stage.path(CONF).write_text(REGHA_CONF)
        stage.sh("reghactl reload")
        wait_for("the registry", lambda: stage.status(scheme="http") == "200", 60)
    finally:
        init.stop(60)


def test_setup_pushes_the_image_that_a_cluster_never_had(stage):
    def needs_image():
        return stage.sh("reghactl bundle admin needs-image").stdout == "yes\n"

    def pull_check():
        return json.loads(stage.sh("reghactl -j show registries").stdout)[0]["pull_check"]

    reset(stage)
    with running(stage):
        wait_for("the probe's 404", needs_image, 60)
        output = stage.sh("reghactl check").stdout
        expect("not verified" in output and "run `reghactl setup --yes`" in output, output)
        stage.sh("reghactl setup --yes")
        wait_for("a verified pull", lambda: pull_check() == "works", 60)
        expect("reghactl setup" not in stage.sh("reghactl check").stdout, "the advice outlives its cause")
        stage.sh("reghactl registry restart")  # The storage is in memory.
        wait_for("the loss", lambda: "has no image" in pull_check(), 60)
        expect("never had regha/any" in stage.sh("reghactl setup --yes 2>&1").stdout, "setup gives no advice")
        expect("has no image" in stage.sh("reghactl check").stdout, "setup has hidden the loss of the image")


def test_ignores_or_reports_byte_order_marks(stage):
    reset(stage)
    stage.sh("mkdir -m 700 /etc/regha/credentials; install -m 600 /dev/null /etc/regha/credentials/registry-probe")
    stage.path("/etc/regha/credentials/registry-probe").write_text("\ufeffwatcher:watching\r\n\r\n")
    stage.path(KEY).write_text("\ufeff" + stage.path(KEY).read_text())
    stage.ctl("user add alice --password-stdin", stdin="\ufeffa chosen password\r\n \r\n")
    users = stage.path(f"{DIRECTORY}/htpasswd")
    users.write_text("\ufeff" + users.read_text())
    expect([user["name"] for user in stage.ctl("user list")["users"]] == ["alice", "watcher"], "the names")
    warning = "htpasswd:1: the line begins with a byte order mark"
    for command in ("reghad -t", "reghactl user list", "reghactl certificate install --own-ca --dry-run"):
        expect(warning in stage.sh(f"{command} 2>&1", None).stdout, f"{command} hides the mark")
    expect(warning not in stage.sh("reghactl user add bob 2>&1").stdout, "the command keeps the mark")
    stage.sh(f"reghactl key check {KEY}")
    with running(stage):
        expect(stage.status("-u 'alice:a chosen password'", "http") == "200", "the password")
        wait_for("the probe's login", lambda: stage.sh("reghactl wait 1s ready", None).returncode == 0, 30)
        expect("attention" not in stage.sh("reghactl", stdin="\ufeffshow probes\r\n").stdout, "the probe's login")


def test_setup_knows_whether_all_nodes_have_joined(stage):
    reset(stage, TWO_NODES)
    with_mock_daemon(stage, '*"admin shared n2") cat mock/reply;; *) exit 3;;')
    stage.sh("cp /usr/local/sbin/regha-setup mock")
    # The first run shares the configuration, and the others repeat that command.
    for reply, has_joined in (("no", False), ("no", False), ("unknown", False), ("yes", True)):
        stage.path("mock/reply").write_text(f"{reply}\n")
        output = stage.sh("mock/regha-setup setup --yes --shared-config").stdout
        expect("setup --join -" in output and ("All nodes have joined" in output) == has_joined, output)


def test_refuses_the_files_of_certbot(stage):
    live, archive = "/etc/letsencrypt/live/a", "/etc/letsencrypt/archive/a"
    reset(stage)
    stage.issue("leaf", f"{EC} {SERVER}")
    stage.sh(f"""mkdir -p {live} {archive}; cp leaf.crt {archive}/fullchain1.pem; cp leaf.key {archive}/privkey1.pem
                 for name in fullchain privkey; do ln -s {archive}/${{name}}1.pem {live}/$name.pem; done
                 ln -s {live}/*.pem {DIRECTORY}; regha-admin init""")
    for directory in (live, DIRECTORY):
        stage.path(YAML).write_text(CONFIG + f"  tls: {{certificate: {directory}/fullchain.pem, key: {directory}/privkey.pem}}\n")
        stage.refuses("apply", "deploy hook", 6)


def test_publishes_only_edits_of_root(stage):
    reset(stage, REGHA_CONF.replace("config =", 'environment_file = "/etc/regha/registry.env"; config ='))
    stage.sh("cd /etc/regha; echo A=b >registry.env; chmod 600 registry.env; chown docker-registry registry.env")
    stage.sh("regha-admin init")
    expect(stage.sh("stat -c '%U %a' /etc/regha/registry.env").stdout == "docker-registry 600\n", "environment_file")
    key = stage.path(KEY).read_text()
    with running(stage):
        stage.sh(f"runuser -u regha -- sh -c 'echo {'ab' * 32} >{KEY}'")
        stage.refuses("apply --force", "user regha can write it", 6)
        stage.sh(f"chown root {KEY}")
        expect(stage.ctl("apply --dry-run")["changed"], "root cannot confirm the edit")
        stage.sh(f"chown regha {KEY}; reghactl apply --discard")
        stage.sh(f"runuser -u regha -- truncate -s 2M {KEY}; reghactl apply --discard")
    expect(stage.path(KEY).read_text() == key, "the key was not restored")
    expect(stage.sh(f"stat -c %U {KEY}.unpublished*").stdout == "regha\nregha\n", "root has copied the edits")


def test_refuses_files_too_large_to_change(stage):
    reset(stage)
    stage.sh("truncate -s 600K /etc/regha/large")
    stage.refuses("setup --yes --shared-config", "too large")


def test_ignores_unrelated_files_until_the_opt_in(stage):
    for command, cause in (("truncate -s 2M large", "/etc/regha/large has"), ("mkfifo fifo", "/etc/regha/fifo is"),
                           ("mkdir many; cd many; touch $(seq 201)", "exceeds the limit of 200 files")):
        reset(stage, '@include "first.conf"\n')
        stage.path(YAML).write_text(IN_DIRECTORY)
        stage.path("/etc/regha/first.conf").write_text('@include "second.conf"\n')
        stage.path("/etc/regha/second.conf").write_text(TWO_NODES)
        stage.sh(f"cd /etc/regha; {command}")
        stage.sh("reghactl setup --yes && reghactl user add alice && reghactl certificate install --own-ca")
        message = stage.sh("regha-admin init", 1).stderr
        expect(cause in message and "to /etc/regha/local" in message, message)


def test_refuses_directories_that_regha_can_write(stage):
    for directory, command in (("/etc/regha/a", "chown regha ."), ("/etc/regha/a", "chgrp regha .; chmod 775 ."),
                               ("/etc/regha/a/b", "chmod 1777 ."), (DIRECTORY, "chown regha .")):
        reset(stage)
        stage.sh(f"mkdir -p /etc/regha/a/b; touch /etc/regha/a/b/file; cd {directory}; {command}")
        stage.refuses("setup --yes --shared-config", f"user regha can write {directory};")
    reset(stage)
    stage.sh("mkdir /etc/regha/a; touch /etc/regha/a/file; regha-admin init; chown regha /etc/regha/a")
    for command in ("ln -s /etc/shadow link", "rm link file"):
        stage.sh(f"cd /etc/regha/a; runuser -u regha -- {command}")
        stage.refuses("apply --force", "user regha can write /etc/regha/a;", 6)


def test_keeps_hooks_executable(stage):
    hook = "/etc/regha/hook"
    reset(stage, REGHA_CONF + f'hook_user = "nobody"; on_transition = ["{hook}"];\n')
    stage.sh(f"echo '#!/bin/sh' >{hook}; chown nobody: {hook}; chmod 700 {hook}")
    stage.refuses("setup --yes --shared-config", f"root will own {hook}")
    stage.sh(f"chmod 750 {hook} && regha-admin init && runuser -u nobody {hook}")


def write_join_file(stage):
    stage.sh(f"{PRINT_JOIN_FILE} >join")


def test_sets_aside_only_the_votes_of_a_different_cluster(stage):
    join, votes = "setup --yes --keep-join-file --join join", "/var/lib/regha/bundles/votes"
    reset(stage)
    stage.sh("regha-admin init; cp -a /etc/regha/shared former-state; cp -a /etc/regha/cluster.key former.key")
    write_join_file(stage)
    stage.sh("rm -r /etc/regha/shared")
    with running(stage):
        stage.sh(f"touch {votes} && reghactl {join} && test -e {votes}")  # A running member opts in.
        stage.ctl("key rotate")
        write_join_file(stage)
    stage.sh(f"cp former-state/state /etc/regha/shared; cp former.key {KEY}")  # The node has missed the rotation.
    expect(stage.ctl(join)["changed"], "the node has not joined again")
    stage.sh(f"test -e {votes}")
    for opt_in in ("true", "regha-admin init"):
        reset(stage)
        stage.sh(opt_in)
        with running(stage):
            stage.refuses(join, "different cluster")
        stage.sh(f"touch {votes} && reghactl {join} --dry-run && test -e {votes}")
        stage.sh(f"reghactl {join} && test ! -e {votes} && test -e /var/lib/regha/bundles.former-*/votes")


def test_keeps_the_files_of_a_former_cluster(stage):
    reset(stage)
    stage.sh("regha-admin init")
    write_join_file(stage)
    reset(stage)
    stage.ctl("certificate install --own-ca")
    stage.sh("regha-admin init")
    former = {path: stage.path(path).read_bytes() for path in (YAML, "/etc/regha/ca.key")}
    stage.sh("reghactl join --yes join")
    expect(stage.path(YAML).read_text() == CONFIG, "the node has not joined")
    expect(all(stage.path(f"{path}.unpublished").read_bytes() == data for path, data in former.items()), "lost")


def test_wrong_arguments_and_help_change_nothing(stage):
    """Each command that reghad does not run; command_test.c covers the others."""
    def names(listing):
        return {re.match(r"[a-z][a-z-]*(?: [a-z][a-z-]*)?", line)[0] for line in listing.splitlines() if line[:1].islower()}

    def state():
        return stage.files(), stage.sh("ls -A . /run").stdout

    reset(stage, TWO_NODES)
    stage.sh("reghactl setup --yes --shared-config --login alice --tls")
    stage.path(YAML).write_text(stage.path(YAML).read_text() + "# An edit that apply would commit.\n")
    before = state()
    commands = names(stage.sh("reghactl help --all").stdout) - names((ROOT / "tests/golden/help.txt").read_text())
    expect({"apply", "stop", "setup", "key rotate"} <= commands, f"the commands: {commands}")
    for name in sorted(commands - {"complete"}):  # That one takes any words.
        example = re.search(r"^Example: reghactl ([^>\n]*)", stage.sh(f"reghactl {name} --help").stdout, re.M)[1]
        example = example.replace(" --dry-run", "")
        stage.sh(f"reghactl {example} --help; reghactl {name} -h")
        for line in (f"{name} --no-such-option", f"{example} --no-such-option", f"{example} surplus surplus"):
            if not line.startswith("node remove n3 surplus"):  # It takes any number of names.
                stage.sh(f"reghactl {line}", 2)
        expect(state() == before, f"{name} changed something")
    stage.sh("reghactl registry upgrade restart", 3)  # For reghad, which is not running.
    for line, status in (("--help", 0), ("--dry-run", 3), ("surplus", 1)):
        stage.sh(f"reghactl bundle publish {line}", status)
    expect("regha.conf has no registry" in stage.sh("reghactl bundle publish surplus", 1).stderr, "the name")
    for options, line, status in (("-s /run/other.sock", "bundle publish", 6), ("-s /run/other.sock", "user add bob", 6),
                                  ("-s /run/other.sock", "setup --yes --vrid 52", 1), ("-s /run/other.sock", "stop", 2),
                                  ("-w 1", "bundle publish", 2), ("-w 1", "", 2)):
        stage.sh(f"reghactl {options} {line}", status)
    stage.sh("reghactl -s /run/regha/control.sock -t 5s user list")
    for typo, name in (("setpu", "setup"), ("user lsit", "user list"), ("health", "show health")):
        stage.refuses(typo, f"the closest match is: {name}", 2)
    expect(state() == before, "bundle publish changed something")
    stage.refuses("bundle publish registry", "reghad is not running")  # The right name gets as far as the commit.
