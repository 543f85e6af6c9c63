# SPDX-License-Identifier: GPL-2.0-or-later
"""A container as a registry's command: Debian's podman without root, and an image of nothing but the registry's binary.

The command is that of etc/regha-container.conf. The image is made here, from files of this host, without any network.
"""
import os, pathlib, re, shutil, signal, subprocess, time

import pytest

import launcher_stage as real
from launcher_stage import check
from passwords import bcrypt
from paths import ROOT
from processes import run
from waiting import LabError, wait_for

pytestmark = [pytest.mark.isolated("net", "pid"), pytest.mark.sanitized, pytest.mark.needs("podman")]

PODMAN = "/usr/bin/podman"
USER = 990  # docker-registry on this stage
IMAGE = "localhost/registry:lab"
EXAMPLE = (ROOT / "etc/regha-container.conf").read_text()  # the stage has a /tmp of its own
PASSWORD = "lab"


def libraries(program):
    """What the program is linked with; nothing for a static one."""
    said = subprocess.run(["ldd", program], capture_output=True, text=True).stdout
    return re.findall(r"(/\S+) \(0x", said)


def environment(home):
    return {"HOME": str(home), "XDG_RUNTIME_DIR": str(home), "TMPDIR": str(home), "PATH": "/usr/bin:/bin"}


def podman(home, *words):
    """As the registry's user, and as unprivileged as the launcher's child will be."""
    command = ["/usr/bin/setpriv", f"--reuid={USER}", f"--regid={USER}", "--clear-groups", "--no-new-privs",
               "--bounding-set=-all", "--inh-caps=-all", PODMAN, "--cgroup-manager=cgroupfs", "--storage-driver=vfs", *words]
    run(*command, env=environment(home), cwd="/", seconds=120, name=f"podman {words[0]}")


def unify_cgroups():
    """crun refuses a host with cgroups of both versions; in this mount namespace there is one."""
    mounts = pathlib.Path("/proc/self/mountinfo").read_text()
    if " - cgroup " in mounts:
        subprocess.run(["umount", "-R", "/sys/fs/cgroup"], check=True)
        subprocess.run(["mount", "-t", "cgroup2", "none", "/sys/fs/cgroup"], check=True)


def make_image(stage, home):
    root = stage.folder / "root"
    for file in (real.REGISTRY, *libraries(real.REGISTRY)):
        target = root / file.lstrip("/")
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(file, target)
    subprocess.run(["tar", "-C", root, "-cf", stage.folder / "image.tar", "."], check=True)
    podman(home, "import", str(stage.folder / "image.tar"), IMAGE)
    podman(home, "run", "--rm", "--network", "host", "--cgroups=disabled", IMAGE, real.REGISTRY, "--version")


@pytest.fixture(scope="module", autouse=True)
def home(stage):
    """That of the registry's user, with the image."""
    home = stage.folder / "home"
    home.mkdir()
    os.chown(home, USER, USER)
    try:
        unify_cgroups()
        make_image(stage, home)
    except (LabError, subprocess.SubprocessError) as why:
        pytest.skip(f"podman may not run containers here: {why}")
    return home


def example(stage):
    """The command of the example, with what only this stage needs: another image, and a folder for the storage."""
    command = re.search(r"command = \((.*?)\);", EXAMPLE, re.DOTALL).group(1)
    words = re.findall(r'"([^"]*)"', command)
    at = words.index("localhost/registry:3")
    check("the example runs a registry", words[0] == PODMAN and words[at + 1] == "/usr/bin/registry")
    words[at:at + 2] = ["--volume", f"{stage.folder}/storage:{stage.folder}/storage", IMAGE, real.REGISTRY]
    return [words[0], "--storage-driver=vfs", *words[1:]]


def goal(stage, home, **more):
    texts = "|".join(f"{key}={value}" for key, value in {**environment(home), "REGISTRY_HTTP_SECRET": "derived"}.items())
    return stage.goal(argv="|".join(example(stage)), environment=texts, files=stage.folder / "htpasswd", drain_ms=8000, **more)


def ask(method, path, body=None, password=PASSWORD):
    return real.CLIENT.using(login=("puller", password)).request(method, path, body=body)


def is_there():
    return real.is_there(login=("puller", PASSWORD))


def processes(name):
    found = []
    for folder in pathlib.Path("/proc").glob("[0-9]*"):
        try:
            if (folder / "comm").read_text().strip() == name and real.is_alive(int(folder.name)):
                found.append(int(folder.name))
        except (FileNotFoundError, ProcessLookupError):
            pass
    return found


def ready(claim, begun):
    wait_for(claim, is_there)
    print(f"{claim}: after {(time.monotonic() - begun) * 1000:.0f} ms")


def test_container(stage, want, home):
    stage.policy(f"registry docker-registry {PODMAN}")
    hashed = bcrypt(PASSWORD, cost=4)
    (stage.folder / "htpasswd").write_text(f"puller:{hashed}\n")
    stage.write_config(f"version: 0.1\nlog: {{level: info}}\nstorage: {{filesystem: {{rootdirectory: {stage.folder}/storage}}}}\n"
                       f"auth: {{htpasswd: {{realm: lab, path: {stage.folder}/htpasswd}}}}\n"
                       f"http: {{addr: '127.0.0.1:{real.PORT}', draintimeout: 3s}}\n")
    wanted = goal(stage, home)
    print("a start")
    begun = time.monotonic()
    want.send(wanted)
    pid = int(want.state("podman runs", state="running")["pid"])
    ready("the container serves", begun)
    inside = processes("docker-registry")
    check("it is the real registry, and nobody's root", len(inside) == 1 and real.proc_status(inside[0], "Uid") == [str(USER)] * 4)
    check("who has a password of its htpasswd file is let in, others are not", ask("GET", "/v2/", password="no").status == 401)
    upload = ask("POST", "/v2/lab/blobs/uploads/")
    check("an upload begins", upload.status == 202)

    print("the users change")
    former = want.status["registry"]["digest"]
    (stage.folder / "htpasswd").write_text("")
    want.send(wanted, "read registry 1")
    digest = want.state("the files are read", read_serial=1)["captured_digest"]
    want.send({**wanted, "bundle": digest, "users_item": 1})
    want.state("the same process has the new users", pid=pid, digest=digest)
    check("the removed user is refused", ask("GET", "/v2/").status == 401)
    (stage.folder / "htpasswd").write_text(f"puller:{hashed}\n")
    want.send({**wanted, "bundle": former, "users_item": 1})
    want.state("the same process has the former users again", pid=pid, digest=former)

    print("podman is killed")
    begun = time.monotonic()
    os.kill(pid, signal.SIGKILL)
    pid = int(want.state("another one is started", state="running", starts=2)["pid"])
    wait_for("what was left is replaced", lambda: processes("docker-registry") not in ([], inside))
    ready("it serves again", begun)
    inside = processes("docker-registry")
    check("one registry, not two", len(inside) == 1)
    check("the upload goes on, for both have the secret", ask("PATCH", upload.headers["Location"], b"layer").status == 202)

    print("conmon is killed")
    for conmon in processes("conmon"):
        os.kill(conmon, signal.SIGKILL)
    begun = time.monotonic()
    want.state("podman ends, and is started again", state="running", starts=3)
    wait_for("what was left is replaced", lambda: processes("docker-registry") not in ([], inside), 60)  # it takes 20 s
    ready("it serves again", begun)

    print("the launcher is killed")
    pid = int(want.status["registry"]["pid"])
    stage.end(signal.SIGKILL, want)
    check("the container serves without it", is_there())
    stage.start()
    want.state("the next one adopts it", state="running", pid=pid)

    print("TERM")
    begun = time.monotonic()
    want.send({**wanted, "run": 0})
    want.state("it ends", state="stopped", cause="asked")
    print(f"  after {(time.monotonic() - begun) * 1000:.0f} ms")
    wait_for("nothing of it is left", lambda: not processes("docker-registry") and not processes("conmon"))
