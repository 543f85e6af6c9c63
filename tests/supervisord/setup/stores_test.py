# SPDX-License-Identifier: GPL-2.0-or-later
"""reghactl setup on one machine with a real store."""
import json

import pytest

import conda_forge
import garage
import images
import swift
from registry import Registry
from supervisord.setup.stage import ADDRESS, NODE, REGISTRY, open_stage, refuses
from waiting import wait_for

pytestmark = [pytest.mark.root, pytest.mark.sanitized]

CLUSTER = ("--nodes", NODE, "--address", ADDRESS, "--open", "--no-tls")


@pytest.fixture
def stage(build):
    with open_stage(mounts=Registry().mounts()) as stage:
        (stage.folder / "etc/default/minio").unlink()
        yield stage


def keys(stage, store=garage):
    (stage.folder / "secret").write_text(store.SECRET_KEY + "\n")
    return "--access-key", store.ACCESS_KEY, "--secret-file", stage.folder / "secret"


def set_up(stage, group, *words, store=garage):
    """Setup finds the server by itself or through `words`, writes `group`, never mentions MinIO, and is safe to repeat."""
    done = stage.setup("--yes", *CLUSTER, *keys(stage, store), *words)
    assert done.returncode == 0, done.stdout + done.stderr
    configuration = stage.read("/etc/regha/regha.conf")
    assert group in " ".join(configuration.split()), configuration
    texts = done.stdout + done.stderr + configuration + stage.read("/etc/docker/registry/config.yml")
    assert "minio" not in texts.lower(), texts
    probes = {"bucket", "bucket-write", "registry-read"} | (set() if 'kind = "s3"' in group else {"store"})

    def probes_are_up():
        rows = json.loads(stage.machine.run("reghactl", "-j", "show", "probes").stdout)
        return probes <= {row["name"] for row in rows if row["health"] == "up"}
    wait_for("the probes to succeed", probes_are_up, 300, every=0.5)
    assert stage.machine.pids(Registry().process)
    before = stage.files()
    assert stage.setup("--yes", *keys(stage, store)).returncode == 0 and stage.files() == before


def test_garage(stage, garage_program):
    """All ports differ from the defaults, so that setup must read them from garage.toml."""
    path = stage.folder / "etc/garage.toml"
    good = garage.configuration(stage.folder, "127.0.0.1", 1, (4900, 4901, 4903), durable=True)
    path.write_text(good)
    path.chmod(0o600)
    stage.machine.spawn(garage_program, "server", log=stage.folder / "garage.log")
    garage.initialize([lambda *words: stage.machine.run(garage_program, *words, check=False)])
    refuses(stage, "the secret key is wrong", *CLUSTER, *keys(stage)[:3], stage.folder / "wrong")
    refuses(stage, "has no access key GK00", *CLUSTER, "--access-key", "GK00", *keys(stage)[2:])
    refuses(stage, "may not create the bucket other", *CLUSTER, *keys(stage), "--bucket", "other")
    refuses(stage, "is not the port of an S3 API", *CLUSTER, *keys(stage), "--s3", "http://127.0.0.1:4903")
    refuses(stage, "cannot confirm that Garage runs in consistent mode", *CLUSTER, *keys(stage),
            "--s3", "http://127.0.0.1:4900", "--garage-config", stage.folder / "absent")
    for text, error in ((good.replace('"consistent"', '"degraded"'), "unless consistency_mode"),
                        (good.partition("[admin]")[0], "needs Garage's health endpoint")):
        path.write_text(text)
        refuses(stage, error, *CLUSTER, *keys(stage))
    for address in ("/run/admin.sock", ""):
        path.write_text(good.replace('"127.0.0.1:4903"', f'"{address}"'))
        refuses(stage, 'set api_bind_addr = "127.0.0.1:3903" under [admin]', *CLUSTER, *keys(stage))
    for old, error in (("127.0.0.1:4903", "under [admin]"), ("127.0.0.1:4900", "under [s3_api]")):
        path.write_text(good.replace(old, old.replace("127.0.0.1", NODE)))
        refuses(stage, error, "--nodes", f"{NODE},{NODE[:-1]}9", "--address", ADDRESS, *keys(stage))
    path.write_text(good + "admin_token = secret words\"")
    refuses(stage, "/etc/garage.toml is not valid TOML in line", *CLUSTER, *keys(stage), "--s3", "http://127.0.0.1:4900")
    path.write_text(good.replace("data_fsync = true\nmeta", "meta"))
    refuses(stage, "set data_fsync = true", *CLUSTER, *keys(stage))
    path.write_text(good)
    set_up(stage, 'store = { kind = "garage"; consistent = true; single_copy = true; spare_nodes = 0; health_url = "http://127.0.0.1:4903"; '
                  "peer_ports = ( 4901 ); }")


@pytest.mark.long
def test_seaweedfs(stage):
    program = conda_forge.find("seaweedfs", "weed")
    assert program, "SeaweedFS could not be installed"
    (stage.folder / "weed").mkdir()
    stage.machine.spawn(program, "server", "-ip=127.0.0.1", f"-dir={stage.folder}/weed", "-master.telemetry=false",
                        "-master.volumeSizeLimitMB=64", "-volume.max=40", "-s3", "-s3.port.iceberg=0",
                        log=stage.folder / "weed.log",
                        environment={"AWS_ACCESS_KEY_ID": garage.ACCESS_KEY, "AWS_SECRET_ACCESS_KEY": garage.SECRET_KEY})
    wait_for("SeaweedFS", lambda: stage.machine.run("curl", "-sf", "http://127.0.0.1:8333/healthz",
                                                    check=False).returncode == 0, 90, every=0.5)
    set_up(stage, 'store = { kind = "seaweedfs"; spare_nodes = 0; }')


@pytest.mark.long
def test_swift(stage):
    """Push, pull, verify, backup, restore and a move work on Swift, but gc deletes nothing."""
    def reghactl(*words, status=0):
        done = stage.machine.run("reghactl", *words, check=False, seconds=300)
        assert done.returncode == status, (words, done.returncode, done.stdout, done.stderr)
        return done.stdout + done.stderr

    def pull():
        images.pull(stage.machine, image, REGISTRY, stage.folder / "pulled")

    root = swift.find()
    assert root, "Swift could not be installed"
    swift.start(root, stage.machine, stage.folder)
    refuses(stage, "the secret key is wrong", *CLUSTER, "--s3", swift.URL, *keys(stage, swift)[:3], stage.folder / "wrong")
    refuses(stage, "is not the port of an S3 API", *CLUSTER, "--s3", "http://127.0.0.1:6200", *keys(stage, swift))
    set_up(stage, 'store = { kind = "s3"; spare_nodes = 0; }', "--s3", swift.URL, store=swift)
    image = images.make(stage.folder, "first", [11 << 20])
    images.push(stage.machine, image, REGISTRY)
    pull()
    reghactl("verify", "--deep")
    reghactl("gc", "--dry-run")
    assert "gc.consistent_listing" in reghactl("gc", status=1)

    reghactl("backup", "init", "/run/systemd")
    reghactl("backup")
    done = stage.setup("--yes", "--bucket", "second", *keys(stage, swift))
    assert done.returncode == 0, done.stdout + done.stderr
    assert "restored lab/first:latest" in reghactl("restore")
    pull()
    done = stage.setup("--yes", "--move", "--folder", "/var/lib/images")
    assert done.returncode == 0 and "listings may lag" in done.stdout, done.stdout + done.stderr
    pull()
