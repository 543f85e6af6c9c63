# SPDX-License-Identifier: GPL-2.0-or-later
"""Programs of the operator's, run by a real regha-launcher: hooks as keepalived's notify scripts, commands of probes."""
import contextlib, os, pathlib, signal, subprocess, tempfile, time

import pytest

import launcher_stage as real
from launcher_stage import OFTEN_S, check
from waiting import wait_for

pytestmark = [pytest.mark.isolated("net", "pid"), pytest.mark.sanitized, pytest.mark.steps]

MASTER, BACKUP, FAULT, STOP = 1, 2, 3, 4
STOPPED, STARTING, RUNNING = 5, 6, 7  # of a registry
EXECS_MAX = 256
NOTED = pathlib.Path("/tmp/noted")
# As people have it for keepalived, to the letter; it knows nothing of regha.
NOTIFY = """#!/bin/sh
# keepalived notify script: $1 INSTANCE or GROUP, $2 its name, $3 the state, $4 the priority
TYPE=$1
NAME=$2
STATE=$3
case $STATE in
    "MASTER") echo "$TYPE $NAME master $4" >> /tmp/noted; exit 0 ;;
    "BACKUP") echo "$TYPE $NAME backup $4" >> /tmp/noted; exit 0 ;;
    "FAULT")  echo "$TYPE $NAME fault $4" >> /tmp/noted; exit 0 ;;
    "STOP")   echo "$TYPE $NAME stop $4" >> /tmp/noted; exit 0 ;;
    *)        echo "unknown state"; exit 1 ;;
esac
"""


# The same for a registry, whose states are its own.
NOTIFY_REGISTRY = """#!/bin/sh
TYPE=$1
NAME=$2
STATE=$3
case $STATE in
    "running") echo "$TYPE $NAME up $4 $REGHA_REGISTRY $REGHA_FROM $REGHA_TO ${REGHA_VROUTER-none}" >> /tmp/noted; exit 0 ;;
    "stopped"|"failed"|"STOP") echo "$TYPE $NAME down $4" >> /tmp/noted; exit 0 ;;
    *)         exit 0 ;;
esac
"""


def script(stage, name, text):
    path = stage.folder / name
    path.write_text(text)
    path.chmod(0o755)
    return path


def notes():
    return NOTED.read_text().splitlines() if NOTED.exists() else []


def hook(programs, state, since, name="registry", timeout_ms=5000):
    return f"hook {name} {state} {since} {timeout_ms} {'|'.join(str(program) for program in programs)}"


def finish(want):
    """Every router is gone and has been told so; nothing of it is left for the next test."""
    want.send()
    wait_for("all is told", lambda: all(hook["state"] == "STOP" and hook["running"] == "0" for hook in want.hooks.values()))
    wait_for("nothing is left", lambda: not list((real.RUNTIME / "launcher").glob("*.hook")))
    want.hooks.clear()
    NOTED.unlink(missing_ok=True)


def test_notify(stage, want):
    """An unmodified notify script of keepalived's."""
    notify = script(stage, "notify.sh", NOTIFY)
    stage.policy(f"@hook nobody {notify}")
    want.send(hook([notify], BACKUP, 100))
    wait_for("it is told", lambda: notes() == ["INSTANCE registry backup 150"])
    want.send(hook([notify], MASTER, 200), end="partial")
    wait_for("and told", lambda: len(notes()) == 2)
    want.send(hook([notify], MASTER, 200))
    want.send(hook([notify], FAULT, 300))
    wait_for("and told", lambda: len(notes()) == 3)
    wait_for("the last one has ended", lambda: want.hooks["registry"]["running"] == "0" and want.hooks["registry"]["since"] == "300")
    check("each change once, in order", notes() == [f"INSTANCE registry {word} 150" for word in ("backup", "master", "fault")])
    stage.end(signal.SIGKILL, want)
    stage.start()
    wait_for("the channel is back", lambda: want.is_ready)
    want.send(hook([notify], FAULT, 300))
    want.send(hook([notify], FAULT, 400))  # as regha-vrrp and reghad say after an upgrade, that of theirs
    want.send(hook([notify], BACKUP, 500))
    wait_for("the next launcher tells what changes, and nothing again", lambda: notes()[3:] == ["INSTANCE registry backup 150"])
    want.send()
    wait_for("a router that is gone has stopped", lambda: notes()[4:] == ["INSTANCE registry stop 150"])
    finish(want)


def test_environment(stage, want):
    """What a hook finds."""
    program = script(stage, "env.sh", "#!/bin/sh\nid -un > /tmp/noted.new; env | sort >> /tmp/noted.new; cat >> /tmp/noted.new; "
                     "mv /tmp/noted.new /tmp/noted\n")
    stage.policy(f"@hook nobody {program}")
    want.send(hook([program], MASTER, 100, name="env"))
    wait_for("it ran", NOTED.exists)
    found = notes()
    check("it is nobody", found[0] == "nobody")
    wanted = ["REGHA_ADDRESSES=10.0.0.100 10.0.0.101", "REGHA_FROM=NONE", "REGHA_INTERFACE=lab0", "REGHA_NODE=n1",
              "REGHA_PRIORITY=150", "REGHA_REASON=link", "REGHA_TO=MASTER", "REGHA_VRID=51", "REGHA_VROUTER=env"]
    check("its variables", [line for line in found if line.startswith("REGHA_")] == wanted)
    check("and little else", all(line.startswith(("REGHA_", "PATH=", "PWD=", "_=", "SHLVL=", "OLDPWD=")) for line in found[1:]))
    finish(want)


def test_registry(stage, want):
    """A notify script for a registry, beside a virtual router of that name."""
    notify = script(stage, "notify.sh", NOTIFY)
    other = script(stage, "registry.sh", NOTIFY_REGISTRY)
    stage.policy(f"@hook nobody {notify}\n@hook nobody {other}")
    want.send(hook([notify], MASTER, 100), hook([other], STOPPED, 0))
    wait_for("both are told", lambda: sorted(notes()) == ["INSTANCE registry down 150", "INSTANCE registry master 150"])
    want.send(hook([other], STARTING, 200), end="partial")
    want.send(hook([other], RUNNING, 200), end="partial")
    wait_for("it runs", lambda: any(" up " in line for line in notes()))
    check("by the name that it has", notes()[2] == "INSTANCE registry up 150 registry NONE running none", notes())
    want.send(hook([notify], MASTER, 100))
    wait_for("a registry that is gone has stopped", lambda: notes()[3:] == ["INSTANCE registry down 150"])
    finish(want)


def test_order(stage, want):
    """A slow hook: one at a time, the newest wins."""
    slow = script(stage, "slow.sh", "#!/bin/sh\necho begin $3 >> /tmp/noted\n"
                  "until [ -e /tmp/go-on ]; do sleep 0.02; done; echo end $3 >> /tmp/noted\n")
    second = script(stage, "second.sh", "#!/bin/sh\necho second $3 >> /tmp/noted\n")
    stage.policy(f"@hook nobody {slow}\n@hook nobody {second}")
    want.send(hook([slow, second], BACKUP, 1, name="slow", timeout_ms=60000))
    wait_for("it runs", lambda: notes() == ["begin BACKUP"])
    for since, state in enumerate((MASTER, FAULT, BACKUP, MASTER), start=2):
        want.send(hook([slow, second], state, since, name="slow", timeout_ms=60000))
    wait_for("what is left out is counted", lambda: want.hooks.get("slow", {}).get("coalesced") == "3")
    pathlib.Path("/tmp/go-on").touch()
    wait_for("all is told", lambda: "second MASTER" in notes())
    check("in order", notes() == ["begin BACKUP", "end BACKUP", "begin MASTER", "end MASTER", "second MASTER"], notes())
    finish(want)


def test_refused(stage, want):
    """A hook that may not run, fails, hangs, talks."""
    fails = script(stage, "fails.sh", "#!/bin/sh\necho some words\nexit 3\n")
    hangs = script(stage, "hangs.sh", "#!/bin/sh\nsleep 1000 & wait\n")
    talks = script(stage, "talks.sh", "#!/bin/sh\nyes 0123456789 | head -c 1000000\n")
    stage.policy(f"@hook nobody {fails}\n@hook nobody {hangs}\n@hook toor {talks}\n@hook nobody /nowhere")

    def told(name, program, words, **more):
        want.send(hook([program], MASTER, 1, name=name, **more), end="partial")
        wait_for(f"{name}: {words}", lambda: words in want.hooks.get(name, {}).get("words", ""))

    told("fails", fails, "terminated with status 3")
    wait_for("its words are in the journal", lambda: any("output of a hook" in line and "some words" in line for line in stage.log_lines))
    told("hangs", hangs, "timed out and was killed", timeout_ms=500)
    wait_for("with all it had started", lambda: os.system("pgrep -u nobody -x sleep >/dev/null") != 0)
    told("absent", "/nowhere", "status 127")
    told("other", "/bin/true", "does not allow @hook /bin/true")
    told("root", talks, "status 127")
    stage.policy(f"@hook nobody {talks}")
    want.send(hook([talks], MASTER, 1, name="talks"), end="partial")
    wait_for("who talks much ends", lambda: want.hooks.get("talks", {}).get("running") == "0")
    wait_for("what is not kept is told", lambda: any("vrouter=talks" in line and "output of a hook was truncated" in line for line in stage.log_lines))
    lines = [line for line in stage.log_lines if "vrouter=talks" in line]
    check("and fills no journal", len(lines) < 12, len(lines))
    finish(want)


def test_commands(stage, want):
    """The command of a probe."""
    program = script(stage, "check.sh", "#!/bin/sh\necho first line\necho second line\nexit $1\n")
    hangs = script(stage, "hangs.sh", "#!/bin/sh\necho before\nsleep 1000\n")
    stage.policy(f"@exec nobody {program}\n@exec nobody {hangs}")

    def ended(serial, command, timeout_ms=5000):
        want.send(f"exec probe {serial} {timeout_ms} {command}", end="partial")
        wait_for(f"attempt {serial}", lambda: want.execs.get("probe", {}).get("serial") == str(serial), every=OFTEN_S)
        return tuple(want.execs["probe"][key] for key in ("end", "code", "words"))

    check("up", ended(1, f"{program}|0") == ("0", "0", "first line"))
    check("down", ended(2, f"{program}|1") == ("0", "1", "first line"))
    check("out of time", ended(3, hangs, 1200)[0] == "2")
    check("refused", ended(4, "/bin/true")[0] == "3")
    begun = time.monotonic()
    for serial in range(5, 25):
        ended(serial, f"{program}|0")
    attempt_ms = (time.monotonic() - begun) * 1000 / 20
    real.check_loop(want.stalls)
    want.send()
    return f"{attempt_ms:.1f} ms an attempt, from the order to its end"


@contextlib.contextmanager
def frozen(pid):
    """It does not end by SIGKILL meanwhile, as one that waits for a disk or a server that is gone."""
    mount = tempfile.mkdtemp(prefix="regha-freezer-")
    subprocess.run(["mount", "-t", "cgroup", "-o", "freezer", "none", mount], check=True)
    group = pathlib.Path(mount, f"regha-{pid}")
    group.mkdir()
    try:
        (group / "cgroup.procs").write_text(str(pid))
        (group / "freezer.state").write_text("FROZEN")
        wait_for("it is frozen", lambda: (group / "freezer.state").read_text() == "FROZEN\n")
        yield
    finally:
        (group / "freezer.state").write_text("THAWED")
        wait_for("it has ended", lambda: not (group / "cgroup.procs").read_text())
        group.rmdir()
        subprocess.run(["umount", mount], check=True)
        os.rmdir(mount)


def test_stuck(stage, want):
    """A command that cannot be killed."""
    stage.policy("@exec nobody /bin/sleep\n@exec nobody /bin/true")
    want.execs.clear()
    find = lambda: subprocess.run(["pgrep", "-u", "nobody", "-x", "sleep"], capture_output=True, text=True).stdout.split()
    want.send("exec stuck 1 60000 /bin/sleep|1000", end="partial")
    wait_for("it runs", find)
    with frozen(int(find()[0])):
        want.send("exec other 1 5000 /bin/true")  # as at a reload while no attempt is under way
        begun = time.monotonic()
        wait_for("another one runs", lambda: want.execs.get("other", {}).get("end") == "0")
        check("at once", time.monotonic() - begun < 5, f"{time.monotonic() - begun:.2f} s")
    want.send()
    real.check_loop(want.stalls)


def test_room(stage, want):
    """As many commands as there may be, and one more."""
    stage.policy("@exec nobody /bin/true")
    want.execs.clear()
    want.send(*(f"exec probe{at} 1 30000 /bin/true" for at in range(EXECS_MAX)), end="partial")
    wait_for("each is run", lambda: len(want.execs) == EXECS_MAX)
    check("all are up", {exec["end"] + exec["code"] for exec in want.execs.values()} == {"00"})
    want.send("exec more 1 30000 /bin/true", end="partial")
    wait_for("one more is answered, too", lambda: "more" in want.execs)
    check("as refused", want.execs["more"]["end"] == "3", want.execs["more"]["words"])
    want.send("exec more 2 30000 /bin/true")
    wait_for("in the place of the others it is run", lambda: want.execs["more"]["end"] == "0")
    want.send()


def test_stop(stage, want):
    """The launcher's own end."""
    notify = script(stage, "notify.sh", NOTIFY)
    stage.policy(f"@hook nobody {notify}")
    want.send(hook([notify], MASTER, 100))
    wait_for("it is told", lambda: notes() == ["INSTANCE registry master 150"])
    stage.end(signal.SIGTERM)
    check("is told before it ends", notes()[1:] == ["INSTANCE registry stop 150"], notes())
