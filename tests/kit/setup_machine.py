# SPDX-License-Identifier: GPL-2.0-or-later
"""One machine for regha-setup, with stand-ins for systemctl, ufw and apt-get."""

import contextlib
import os
import pathlib
import pty
import re
import select
import shutil
import subprocess
import tempfile
from collections.abc import Iterator

import garage
import images
import lab
from base_machine import ENVIRONMENT, PATH
from machine import Machine
from waiting import wait_for

ROOT = pathlib.Path(__file__).resolve().parents[2]
NODE, SECOND, THIRD, VIP = "192.0.2.11", "192.0.2.12", "192.0.2.13", "192.0.2.100"
CONFIG = "/etc/docker/registry/config.yml"
OLD_CONFIG = (
    "version: 0.1\nstorage:\n  filesystem:\n    rootdirectory: /var/lib/docker-registry\nhttp:\n  addr: :5000\n"
)
TIMEOUT_S = 300

# Arguments of reghactl.
PLACE = f"--vip {VIP} --directory /var/lib/images --nodes {NODE}"
SETUP = f"setup --yes {PLACE}"
GARAGE = f"setup --yes --vip {VIP} --nodes {NODE},{SECOND},{THIRD} --create-store /var/lib/garage"
RESTORE = "setup --yes --restore /mnt/backup"
DRILL = f"{RESTORE} --drill --vip 192.0.2.101 --directory /var/lib/drill"
ADOPT = f"adopt {CONFIG} --yes --open {PLACE}"
MOVE = "store move --yes --directory /var/lib/moved"

# Prints a join file of this machine's cluster. Only earlier releases write such files.
PRINT_JOIN_FILE = """(cd /etc/regha/shared; printf 'regha join 2\\n600 root root %s shared\\n' "$(stat -c %s state)"
    cat state; printf '\\nend\\n')"""

STAND_INS = {
    # An enabled unit has a file in /run/test/units. Until "live" exists, reghad counts as active but does not run.
    "systemctl": """
[ "$1" = --quiet ] && shift
cd /run/test
for unit; do :; done
start() { [ -e "$unit.pid" ] || { setsid "$@" >"$unit.log" 2>&1 </dev/null & echo $! >"$unit.pid"; }; }
# The real unit has Type=notify, so systemctl returns only when reghad answers.
await_reghad() { until reghactl show nodes >/dev/null 2>&1; do kill -0 "$(cat "$unit.pid")" || exit; sleep 0.1; done; }
stop() {
    [ -e "$unit.pid" ] || return 0
    kill "$(cat "$unit.pid")"
    while kill -0 "$(cat "$unit.pid")" 2>/dev/null; do sleep 0.1; done
    rm "$unit.pid"
}
case $1 in
is-* | cat) [ -e "units/$unit" ] || { [ "$unit" = reghad.service ] && [ ! -e live ]; }; exit ;;
show) exit ;;
enable) touch "units/$unit" ;;
disable) rm -f "units/$unit" ;;
esac
echo "systemctl $*" >>calls
case "$*" in
"enable --now reghad.service") start regha-init; await_reghad ;;
"restart reghad.service") [ ! -e "$unit.pid" ] || reghactl reload ;;
"restart garage.service") stop; start /usr/local/bin/garage server ;;
"stop "* | "disable --now "*) stop ;;
esac
""",
    "ufw": """
case $1 in
status) [ -e /etc/ufw-rules ] && echo "Status: active" ;;
show) echo "Added user rules"; cat /etc/ufw-rules ;;
delete) shift; sed -i "\\|^ufw $*$|d" /etc/ufw-rules ;;
*) echo "ufw $*" >>/etc/ufw-rules ;;
esac
""",
    "apt-get": 'case $* in *"install nginx") chmod +x /usr/sbin/nginx; echo "install nginx" >>/run/test/calls; esac',
    "systemd-tmpfiles": "",
    "firewall-cmd": "exit 1",
    "docker": "exit 1",
    "podman": "exit 1",
}
PREPARATION = f"""
mkdir -p /run/systemd/system /run/test/units /run/top /usr/local/lib/regha
touch /run/test/calls /run/top/nginx
mount -t overlay -o lowerdir=/run/top:/usr/sbin overlay /usr/sbin
mount --bind /run/top/nginx /usr/sbin/nginx
cp {ROOT}/etc/garage-unit {ROOT}/etc/systemd/garage.service.in /usr/local/lib/regha
echo 127.0.0.1 localhost >/etc/hosts
echo 'hosts: files' >/etc/nsswitch.conf
ip -batch - <<END
link set lo up
link add lan type veth peer name far
link set far up
link set lan up
address add {NODE}/24 dev lan
route add unreachable {SECOND}
route add unreachable {THIRD}
END
"""
HOST_FILES = ("passwd", "group", "ld.so.cache", "protocols", "services", "login.defs")
VARYING_TEXT = (
    (r"(?s)-----BEGIN .*?-----END [^\n]*", "PEM"),
    (r"(shown only now:\s+|\"password\":\")[^\s\"]+", r"\1PASSWORD"),
    (r" login_uid=.*", ""),
    (r"regha1-[^\s\"]+", "TOKEN"),
    (r"(GK)?[0-9a-f]{24,}", "HEX"),
    (r"\d{4}-?\d\d-?\d\d[T ][\d:.]+Z?(-\w+)?", "TIME"),
    (r"(daily_at = \"|token_expires\":|pid |process |kill )\d+", r"\1N"),
    (r"\b[\d.]+ ?(m?s|[KMG]iB|B|bytes)\b", "AMOUNT"),
)


def normalize(text: str) -> str:
    for pattern, replacement in VARYING_TEXT:
        text = re.sub(pattern, replacement, text)
    return text


class SetupMachine:
    """Commands run in /mnt, which outlasts erase()."""

    def __init__(self, directory: pathlib.Path, programs: pathlib.Path) -> None:
        self.directory = directory
        for name in ("etc", "state", "work", "local/bin", "local/sbin"):
            (directory / name).mkdir(parents=True)
        for name, script in STAND_INS.items():
            (directory / "local/bin" / name).write_text(f"#!/bin/sh\n{script}\n")
            (directory / "local/bin" / name).chmod(0o755)
        (directory / "local/bin/garage").symlink_to(garage.find())
        for name in HOST_FILES:
            shutil.copy(f"/etc/{name}", directory / "etc")
        lab.add_users(directory, ROOT / "etc/sysusers.d")
        shutil.copytree(directory / "etc", directory / "fresh-etc")
        images.make(directory / "work", "app", [1000])
        mounts = {"etc": "/etc", "state": "/var/lib", "work": "/mnt", "local": "/usr/local"}
        mounts[str(programs)] = "/usr/local/sbin"
        binds = [["bind", str(directory / source), target] for source, target in mounts.items()]
        self.machine = Machine("setup", [*binds, ["tmpfs", "/run", "mode=755"]])
        self.environment = {**ENVIRONMENT, "PATH": f"/usr/local/bin:{PATH}"}

    def erase(self) -> None:
        self.machine.switch_off()
        for name in ("etc", "state"):
            shutil.rmtree(self.directory / name)
        shutil.copytree(self.directory / "fresh-etc", self.directory / "etc")
        (self.directory / "state").mkdir()
        self.machine.switch_on()
        self.shell(PREPARATION)
        if garage.may_be_unpatched():
            self.shell(f"touch {garage.UNPATCHED_MARKER}")

    def run(self, script: str) -> subprocess.CompletedProcess:
        words = "sh", "-ec", f"cd /mnt; {script}"
        return self.machine.run(*words, check=False, seconds=TIMEOUT_S, text_in="", environment=self.environment)

    def shell(self, script: str) -> str:
        done = self.run(script)
        assert done.returncode == 0, f"{script}: {done.stdout}{done.stderr}"
        return done.stdout

    def converse(self, command: str, answers: dict[str, str]) -> subprocess.CompletedProcess:
        """Runs `command` on a terminal. `answers` has parts of prompts; other prompts get their default."""
        master, terminal = pty.openpty()
        words = self.machine.enter("sh", "-c", f"cd /mnt; {command}")
        process = subprocess.Popen(words, stdin=terminal, stdout=terminal, stderr=terminal, env=self.environment)
        os.close(terminal)
        output = ""
        with contextlib.suppress(OSError):  # The command has closed the terminal.
            while select.select([master], [], [], TIMEOUT_S)[0]:
                output += os.read(master, 65536).decode().replace("\r", "")
                prompt = output.rpartition("\n")[2]
                if prompt.endswith((": ", "] ")):
                    answer = next((answers[part] for part in answers if part in prompt), "")
                    os.write(master, f"{answer}\n".encode())
        os.close(master)
        return subprocess.CompletedProcess(command, process.wait(TIMEOUT_S), output, "")

    def read_etc(self) -> dict[str, bytes]:
        files = (path for path in (self.directory / "etc").rglob("*") if path.is_file())
        return {f"/{path.relative_to(self.directory)}": path.read_bytes() for path in files}

    def describe(self) -> list[str]:
        """Lists the files in /etc, the settings in them, the units and the port limit, without what varies."""
        lines = []
        for path, content in sorted(self.read_etc().items()):
            if path.startswith(("/etc/regha/shared/", "/etc/regha/.lock")) and not path.endswith("/state"):
                continue
            lines.append(f"{path} {(self.directory / path[1:]).stat().st_mode & 0o777:o}")
            if path.endswith((".conf", ".yml", ".toml", "-rules", "draft.json", "-directory")):
                settings = (line.strip() for line in normalize(content.decode()).splitlines())
                lines += [f"  {line}" for line in settings if re.match(r"[^#]*\w", line)]
        return lines + self.shell("ls /run/test/units; sysctl net.ipv4.ip_unprivileged_port_start").splitlines()

    # Starting points.

    def go_live(self) -> None:
        self.shell("touch /run/test/live")

    def start_old_registry(self) -> None:
        self.shell(
            f"""mkdir -p /etc/docker/registry; printf '{OLD_CONFIG}' >{CONFIG}
            install -d -o docker-registry /var/lib/docker-registry
            setpriv --reuid docker-registry --regid docker-registry --clear-groups \\
                docker-registry serve {CONFIG} >/dev/null 2>&1 &
            echo $! >/run/test/docker-registry.service.pid; touch /run/test/units/docker-registry.service"""
        )
        wait_for("the old registry", lambda: self.shell("ss -Hltn sport 5000"), 30)
        self.shell(f"skopeo --insecure-policy copy -q --dest-tls-verify=false oci:app docker://{NODE}:5000/app:v1")

    def lose_cluster(self) -> str:
        """Leaves an empty machine with the backup /mnt/backup. Returns its recovery key, which is also in /mnt/key."""
        key = self.directory / "work/key"
        if not key.exists():
            self.go_live()
            self.shell(f"reghactl {SETUP}")
            output = self.shell("mkdir /run/backup; reghactl backup init /run/backup")
            self.shell("reghactl backup; cp -a /run/backup /mnt")
            key.write_text(re.search(r"Recovery key: (\w+)", output)[1])
            self.erase()
        return key.read_text()

    def become_second_node(self) -> None:
        """Leaves an empty machine with the first node's images and its join file, /mnt/join."""
        self.shell(f"reghactl {SETUP},{SECOND} --port 443")
        self.shell(f"umask 077; {PRINT_JOIN_FILE} >join; mv /var/lib/images images")
        self.erase()
        self.shell(f"mv images /var/lib; ip address flush lan; ip address add {SECOND}/24 dev lan")
        self.shell(f"ip route replace unreachable {NODE}")


@contextlib.contextmanager
def open_machine(programs: pathlib.Path) -> Iterator[SetupMachine]:
    with tempfile.TemporaryDirectory(prefix="regha-setup-") as directory:
        os.chmod(directory, 0o755)
        node = SetupMachine(pathlib.Path(directory), programs.resolve())
        try:
            yield node
        finally:
            node.machine.switch_off()
