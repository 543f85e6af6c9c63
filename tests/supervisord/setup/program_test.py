# SPDX-License-Identifier: GPL-2.0-or-later
"""reghactl setup on a machine of the lab: from a real MinIO and docker-registry to the first pull."""
import os
import pathlib
import pty
import re
import subprocess

import pytest

import changing_tree
import images
import minio
from supervisord.setup.stage import (ADDRESS, FILES, KEY, NODE, PROGRAM, REGISTRY, SECRET, TAKEN, hear, open_stage,
                                     refuses)
from base_machine import ENVIRONMENT, PATH

pytestmark = [
    pytest.mark.root,
    pytest.mark.sanitized,
    pytest.mark.steps,
    pytest.mark.needs("docker-registry", "skopeo"),
]

OPTIONS = ("--nodes", NODE, "--address", ADDRESS, "--access-key", KEY)


@pytest.fixture(scope="module")
def stage(build):
    program = minio.require()
    with open_stage() as stage:
        stage.start_minio(program)
        yield stage


def test_wrong_answers_are_refused(stage):
    keys = ("--access-key", KEY, "--secret-file", stage.folder / "secret")
    usual = ("--nodes", NODE, "--address", ADDRESS)
    refuses(stage, "the secret key is wrong", *usual, "--access-key", KEY, "--secret-file", stage.folder / "wrong")
    refuses(stage, "has no access key nobody", *usual, "--access-key", "nobody", *keys[2:])
    refuses(stage, "cannot connect to the storage at http://127.0.0.1:9009", *usual, *keys, "--minio", "http://127.0.0.1:9009")
    refuses(stage, "is not in any subnet of this machine", "--nodes", NODE, "--address", "198.51.100.7", *keys)
    refuses(stage, "another host uses", "--nodes", NODE, "--address", TAKEN, *keys)
    stage.machine.run("ip", "address", "add", "192.0.2.77/32", "dev", "lo")
    refuses(stage, "If keepalived has added it", "--nodes", NODE, "--address", "192.0.2.77", *keys)
    stage.machine.run("ip", "address", "del", "192.0.2.77/32", "dev", "lo")
    refuses(stage, "own address", "--nodes", NODE, "--address", NODE, *keys)
    refuses(stage, "none of the nodes is this machine", "--nodes", "192.0.2.12", "--address", ADDRESS, *keys)
    refuses(stage, "--secret-file", *usual, "--access-key", KEY)
    refuses(stage, "must be used together", *usual, *keys, "--certificate", stage.folder / "secret")
    refuses(stage, "certificate", *usual, *keys, "--certificate", stage.folder / "secret",
            "--certificate-key", stage.folder / "secret")
    refuses(stage, "join file", "--join", stage.folder / "wrong")
    refuses(stage, "cannot be opened", "--join", stage.folder / "nowhere")
    (stage.folder / "wrong").chmod(0o644)
    refuses(stage, "readable by other users", *usual, "--access-key", KEY, "--secret-file", stage.folder / "wrong")


def test_dry_run_lists_and_changes_nothing(stage):
    before = stage.files()
    done = stage.setup("--dry-run", *OPTIONS, "--secret-file", stage.folder / "secret")
    assert done.returncode == 0, done.stderr
    for text in ("create the bucket registry", "change /etc/docker/registry/config.yml", "add /etc/regha/regha.conf",
                 "disable --now docker-registry", "enable --now reghad"):
        assert text in done.stdout, (text, done.stdout)
    assert stage.files() == before and not (stage.drive / "registry").exists(), "--dry-run changed something"


def test_long_paths_survive_an_edit(stage):
    """Without a running reghad, so that only the file changes."""
    folder = stage.folder / ("d" * 150)
    folder.mkdir(parents=True)
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj",
                    "/CN=r", "-keyout", "key", "-out", "crt"], cwd=folder, check=True, capture_output=True)
    config = stage.folder / FILES[2].lstrip("/")
    original = config.read_text()
    own = ("version: 0.1\nstorage: # local\n  filesystem:\n    rootdirectory: /srv\n"
           f"http:\n  addr: 127.0.0.1:5000\n  tls: {{certificate: {folder}/crt, key: {folder}/key}}\n")
    config.write_text(own.replace("/crt", "/" + "c" * 150))
    refuses(stage, "too long", "--nodes", NODE, "--address", ADDRESS)
    config.write_text(own)
    stage.machine.run("mv", "/run/systemd", "/run/no-systemd")
    done = stage.setup("--yes", "--open", *OPTIONS, "--port", "5001", REGHA_SECRET_KEY=SECRET)
    assert done.returncode == 0, done.stdout + done.stderr
    stage.machine.run("rm", "-r", "/etc/regha/shared")
    edited = config.read_text()
    assert "certificate: /etc/docker/registry/crt," in edited and "# local" in edited and "127.0.0.1:5001" in edited, edited
    assert "filesystem" not in edited and "bucket: 'registry'" in edited, edited
    done = stage.setup("--yes", "--nodes", f"{NODE} 192.0.2.12", "--address", "192.0.2.101", "--vrid", "52")
    assert all(text in stage.read(FILES[0]) for text in ('"192.0.2.12"', '"192.0.2.101"', "52")), done.stderr
    stage.machine.run("sh", "-c", "mv /run/no-systemd /run/systemd && rm -r /etc/regha /etc/docker/registry/*")
    config.write_text(original)


@pytest.mark.parametrize("choice", ["n", ""], ids=["declined", "recommended"])
def test_a_terminal_can_decline_tls_and_the_login(stage, choice):
    words = (*OPTIONS, "--secret-file", stage.folder / "secret")
    config = stage.folder / "etc/docker/registry/config.yml"
    original = config.read_text()
    stage.machine.run("mv", "/run/systemd", "/run/no-systemd")
    master, terminal = pty.openpty()
    conversation = subprocess.Popen(stage.machine.enter(PROGRAM, "setup", *map(str, words)), stdin=terminal, stdout=terminal,
                                    stderr=terminal, start_new_session=True, env={**ENVIRONMENT, "PATH": f"{stage.folder}/sbin:{PATH}"})
    os.close(terminal)
    heard = ""
    questions = ["Use TLS", "Require a login"] + (["first user", "Name that clients use"] if choice == "" else [])
    for question, answer in (*((question, choice) for question in questions), ("Daily backup", ""), ("Make these changes", "y")):
        heard = hear(master, heard, question)
        os.write(master, (answer + "\n").encode())
    assert conversation.wait(120) == 0, heard
    os.close(master)
    assert ("require_login = false" in stage.read(FILES[0])) == (choice == "n"), stage.read(FILES[0])
    assert "daily_at" in stage.read(FILES[0]), stage.read(FILES[0])
    assert ("regha-issuer" in config.read_text()) == ("TCP port 5002" in heard) == (choice == ""), heard
    assert ("Nothing to change" in stage.setup("--yes", "--recommended", "--dry-run").stdout) == (choice == "")
    stage.machine.run("sh", "-c", "mv /run/no-systemd /run/systemd && rm -r /etc/regha && "
                      "find /etc/docker/registry -type f ! -name config.yml -delete")
    config.write_text(original)


def test_first_pull(stage):
    done = stage.setup("--yes", "--open", "--no-tls", *OPTIONS, REGHA_SECRET_KEY=SECRET)
    assert done.returncode == 0, done.stdout + done.stderr
    assert f"The registry answers at http://{REGISTRY}" in done.stdout, done.stdout
    assert f'"insecure-registries": [ "{REGISTRY}" ]' in done.stdout, done.stdout
    assert stage.read("/etc/docker/registry/config.yml.before-setup") == pathlib.Path(
        "/etc/docker/registry/config.yml").read_text()
    for path, mode in zip(FILES, (0o644, 0o600, 0o640)):
        assert (stage.folder / path.lstrip("/")).stat().st_mode & 0o777 == mode, path
    assert not changing_tree.find(stage.drive / "registry", "setup*"), "the test object is still there"
    probed = stage.machine.run("curl", "-s", "-H", "Accept: application/vnd.oci.image.manifest.v1+json",
                               f"http://{REGISTRY}/v2/regha/any/manifests/latest").stdout
    assert '"config":' in probed, f"the probe finds no image: {probed}"
    image = images.make(stage.folder, "first", [300_000])
    images.push(stage.machine, image, REGISTRY)
    images.pull(stage.machine, image, REGISTRY, stage.folder / "pulled")
    assert changing_tree.find(stage.drive / "registry", "link*"), "the image is not in MinIO"


def test_repetition_changes_nothing(stage):
    before, asked = stage.files(), len(stage.machine.run("cat", "/run/asked").stdout.splitlines())
    done = stage.setup("--yes")
    assert done.returncode == 0 and "Nothing to change" in done.stdout, done.stdout + done.stderr
    later = stage.machine.run("cat", "/run/asked").stdout.splitlines()[asked:]
    assert stage.files() == before and all(line.startswith(("is-", "show ")) for line in later), later


def test_storage_in_environment_is_used_and_never_dropped(stage):
    stage.machine.run("rm", "-r", "/etc/regha/shared")  # From here on, the files are edited by hand.
    paths = [stage.folder / "etc" / name for name in ("regha/regha.conf", "docker/registry/config.yml")]
    regha, config = originals = [path.read_text() for path in paths]
    assert "    region: us-east-1\n" in config and "mode =" in regha
    paths[0].write_text(regha.replace("mode =", 'environment = ( "REGISTRY_STORAGE_S3_REGION=us-east-1" ); mode ='))
    paths[1].write_text(config.replace("    region: us-east-1\n", ""))
    before = stage.files()
    done = stage.setup("--yes")
    assert done.returncode == 0 and "Nothing to change" in done.stdout, done.stdout + done.stderr
    done = stage.setup("--yes", "--region", "other")
    assert done.returncode != 0 and "edit the files by hand" in done.stderr, done.stdout + done.stderr
    assert stage.files() == before
    for path, text in zip(paths, originals):
        path.write_text(text)


def test_by_hand(stage):
    """On a terminal: a file that differs is asked about, and the secret is not echoed."""
    (stage.folder / "wrong").chmod(0o600)
    master, terminal = pty.openpty()
    before = stage.files()
    conversation = subprocess.Popen(
        stage.machine.enter(PROGRAM, "setup", "--address", "192.0.2.101", "--access-key", KEY,
                            "--secret-file", str(stage.folder / "wrong")),
        stdin=terminal, stdout=terminal, stderr=terminal, start_new_session=True,
        env={**ENVIRONMENT, "PATH": f"{stage.folder}/sbin:{PATH}"})
    os.close(terminal)
    heard = ""
    for question, answer in (("Access key", ""), ("(not shown)", SECRET), ("Make these changes", "n")):
        heard = hear(master, heard, question)
        os.write(master, (answer + "\n").encode())
    assert conversation.wait(60) == 1
    heard += os.read(master, 65536).decode()
    assert SECRET not in heard and "the secret key is wrong" in heard and "nothing was changed" in heard, heard
    assert stage.files() == before
    os.close(master)


def test_configtest(stage):
    """reghad -t warns of what setup refuses."""
    def says(text=""):
        told = stage.machine.run("reghad", "-t", *text.split()).stderr
        return "already uses the VIP" in told, "is the storage server running?" in told
    assert says() == (False, False), says()
    path = stage.folder / "etc/regha/taken.conf"
    path.write_text(stage.read(FILES[0]).replace(ADDRESS, TAKEN))
    assert says("-c /etc/regha/taken.conf") == (True, False)
    config, good = stage.folder / FILES[2].lstrip("/"), stage.read(FILES[2])
    assert "cannot be read" not in stage.machine.run("reghad", "-t").stderr
    for wrong, cause in ((re.sub("secretkey: .*", "secretkey: mistyped", good), "the secret key is wrong"),
                         (re.sub("bucket: .*", "bucket: other", good), "the bucket does not exist")):
        config.write_text(wrong)
        told = stage.machine.run("reghad", "-t").stderr
        assert cause in told and SECRET not in told and "mistyped" not in told, told
    config.write_text(good)
    stage.server.stop()
    assert says() == (False, True)
