# SPDX-License-Identifier: GPL-2.0-or-later
"""How a registry may be started: several on one node, with a file of secrets, read-only, without purging."""
import os, shutil, signal, time

import pytest

import launcher_stage as real
from launcher_stage import check
from waiting import wait_for

pytestmark = [pytest.mark.isolated("net", "pid"), pytest.mark.sanitized, pytest.mark.steps]

SECRET = "do-not-tell-anybody"
OTHER_PORT = real.PORT + 1
USER = 990  # docker-registry on this stage


@pytest.fixture(autouse=True)
def default_config(stage):
    stage.write_config()


def other(stage, **more):
    """A second registry, with a configuration, a port and a storage of its own."""
    config = stage.folder / "other.yml"
    config.write_text(f"version: 0.1\nstorage: {{filesystem: {{rootdirectory: {stage.folder}/other}}}}\n"
                      f"http: {{addr: '127.0.0.1:{OTHER_PORT}'}}\n")
    return stage.goal(name="other", config=config, argv=f"{real.REGISTRY}|serve|{config}",
                      listen=f"127.0.0.1:{OTHER_PORT}", **more)


def purges(stage):
    return sum("Starting upload purge" in line for line in stage.log_lines)


def test_several(stage, want):
    """Two registries on one node."""
    (stage.folder / "other").mkdir()
    os.chown(stage.folder / "other", USER, USER)
    user = "docker-registry"
    stage.policy(f"registry {user} {real.REGISTRY}\nother {user} {real.REGISTRY}")
    want.send(stage.goal(), other(stage))
    first = int(want.state("the first one runs", state="running")["pid"])
    second = int(want.state("and the second one", name="other", state="running")["pid"])
    check("both serve", wait_for("both serve", lambda: real.is_there() and real.is_there(OTHER_PORT)))
    os.kill(first, signal.SIGKILL)
    want.state("one is killed and is there again", state="running", starts=2)
    wait_for("it serves", real.is_there)
    check("the other one did not notice", int(want.status["other"]["pid"]) == second and real.is_there(OTHER_PORT))
    stage.end(signal.SIGKILL, want)
    stage.start()
    again = int(want.state("the next launcher adopts the first", state="running")["pid"])
    check("and the second", int(want.state("which runs on", name="other", state="running")["pid"]) == second)
    want.send(stage.goal(), other(stage, run=0))
    want.state("the second one alone is stopped", name="other", state="stopped")
    check("the first one runs on", int(want.status["registry"]["pid"]) == again and real.is_there())
    want.send()
    wait_for("both are gone", lambda: not real.is_there() and not real.is_there(OTHER_PORT))
    want.status.clear()


def test_own_bundle(stage, want):
    """A goal that names what the launcher captured itself: nobody sends the bytes."""
    stage.policy()
    want.send(stage.goal(run=0))
    digest = wait_for("its files are read", lambda: want.status.get("registry", {}).get("captured_digest"))
    want.send()
    wait_for("it is forgotten", lambda: not (real.RUNTIME / "launcher/registry.state").exists())
    stage.end(signal.SIGKILL, want)
    shutil.rmtree(real.RUNTIME / "bundle/registry", ignore_errors=True)
    stage.start()
    wait_for("the channel is back", lambda: want.is_ready)
    want.send(stage.goal(bundle=digest))
    want.state("it runs with that", state="running", digest=digest, bundle_error="")
    want.send()
    want.state("it is stopped", state="stopped")  # The port is also closed while the registry is still starting.
    wait_for("it is gone", lambda: not real.is_there())
    want.status.clear()


def secrets(stage, text, mode=0o600):
    """Replaces the file atomically, because the launcher may read it at any time."""
    path = stage.folder / "secrets.new"
    path.write_text(text)
    path.chmod(mode)
    os.chown(path, USER, USER)
    return path.replace(stage.folder / "secrets")


def test_environment_file(stage, want):
    """A file of secrets."""
    stage.policy()
    path = secrets(stage, f"# of the store\nAWS_SECRET_ACCESS_KEY={SECRET}\n\nAWS_REGION=eu\n")
    goal = stage.goal(environment_file=path, files=path)
    want.send(goal)
    running = want.state("it runs", state="running")
    found = real.proc(running["pid"], "environ").split("\0")
    check("it finds what the file says", f"AWS_SECRET_ACCESS_KEY={SECRET}" in found and "AWS_REGION=eu" in found)
    digest = wait_for("the digest is known", lambda: want.status["registry"]["digest"])
    secrets(stage, f"AWS_SECRET_ACCESS_KEY={SECRET}2\n")
    want.send({**goal, "serial": 2})
    digest = wait_for("another secret is another digest", lambda: want.status["registry"]["digest"] not in ("", digest) and
                      want.status["registry"]["digest"])
    for claim, text, mode, words in (("others may read it", "A=1\n", 0o640, "mode 0600"),
                                     ("a line is wrong", f"A=1\nSECRET {SECRET}\n", 0o600, ":2: must be NAME=value"),
                                     ("it names a variable twice", "A=1\nA=2\n", 0o600, ":2: sets the same variable")):
        want.send({**goal, "run": 0})
        want.state("it is stopped", state="stopped")
        secrets(stage, text, mode)
        want.send(goal)
        want.state(f"what was good last is started where {claim}", state="running", digest=digest)
        wait_for("and it is told", lambda: words in want.status["registry"]["captured_error"])
    check("no word of the secret is logged", not any(SECRET in line for line in stage.log_lines))
    want.send()
    wait_for("it is gone", lambda: not real.is_there())
    want.status.clear()


def test_read(stage, want):
    """Files that are read when somebody asks, not within ten seconds."""
    stage.policy()
    want.send(stage.goal(run=0))
    digest = wait_for("they are read", lambda: want.status.get("registry", {}).get("captured_digest"))
    stage.write_config(stage.config.read_text() + "# edited\n")
    begun = time.monotonic()
    want.send("read registry 1", end="partial")
    read = want.state("read at once", read_serial=1)
    check("long before their turn", time.monotonic() - begun < 8)
    check("with the edit", read["captured_digest"] not in ("", digest) and
          want.capture["registry"]["digest"] == read["captured_digest"])
    stage.config.unlink()
    want.send("read registry 2", "read registry 3", end="partial")
    check("what cannot be read is an answer, too", want.state("of two the last counts", read_serial=3)["captured_error"])
    want.send()
    want.status.clear()


def test_variants(stage, want):
    """Read-only, without purging: the same registry all the same."""
    stage.policy(f"variant docker-registry {real.REGISTRY}")
    sections = {"no section": "", "a section": ", maintenance: {uploadpurging: {enabled: true, age: 168h, interval: 24h, "
                "dryrun: false}, readonly: {enabled: false}}"}
    serial = 1
    for words, section in sections.items():
        stage.write_config(f"version: 0.1\nlog: {{level: info}}\nstorage: {{filesystem: {{rootdirectory: {stage.folder}/storage}}"
                           f"{section}}}\nhttp: {{addr: '127.0.0.1:{real.PORT}'}}\n")
        digests = set()
        for readonly, no_purging in ((0, 0), (1, 0), (0, 1), (1, 1)):
            serial += 1
            before = purges(stage)
            want.send(stage.goal(name="variant", serial=serial, readonly=readonly, no_purging=no_purging))
            want.state(f"{words}: readonly {readonly}, no_purging {no_purging}", name="variant", state="running",
                       readonly=readonly, no_purging=no_purging, starts=serial - 1)
            wait_for("it serves", real.is_there)
            check("an upload may begin" if not readonly else "an upload is refused at its first request",
                  real.CLIENT.send("POST", "/v2/x/blobs/uploads/").status == (405 if readonly else 202))
            if no_purging:
                check("it purges nothing", purges(stage) == before)
            else:
                check("it purges uploads", wait_for("its line in the log", lambda: purges(stage) > before))
            digests.add(wait_for("the digest is known", lambda: want.status["variant"]["digest"]))
        check("one identity", len(digests) == 1, digests)
    stage.end(signal.SIGKILL, want)
    stage.start()
    want.state("the next launcher knows how it was started", name="variant", state="running", readonly=1, no_purging=1)
    want.send(stage.goal(name="variant", serial=serial, readonly=1, no_purging=1, run=0))
    want.state("what does not run refuses nothing", name="variant", state="stopped", readonly=0)
    want.send()
    wait_for("it is gone", lambda: not real.is_there())
    want.status.clear()
