# SPDX-License-Identifier: GPL-2.0-or-later
"""When setup and the certificate commands tune config.yml, and when not."""

import re
import shutil

import pytest

from supervisord.gc import real
from supervisord.setup.stage import ADDRESS, NODE, Stage, open_stage
from waiting import wait_for

pytestmark = [pytest.mark.root, pytest.mark.sanitized, pytest.mark.steps, pytest.mark.needs("docker-registry")]

CONFIG = "/etc/docker/registry/config.yml"
THRESHOLD, NO_HTTP2 = "multipartcopythresholdsize: 5368709120", re.compile(r"  http2:\n    disabled: true.*\n")


class Node(Stage):
    """regha does not run, so the commands only write files."""

    def succeed(self, *words, **environment):
        done = self.setup("--yes", *words, **environment)
        assert done.returncode == 0, done.stdout + done.stderr
        self.machine.run("rm", "-rf", "/etc/regha/shared", "/etc/regha/local")  # A shared change would need reghad.
        return done

    def use(self, server, *words):
        extra = ("--garage-config", server.config) if isinstance(server, real.Garage) else ()
        return self.succeed(
            "--nodes",
            NODE,
            "--address",
            ADDRESS,
            "--s3",
            f"http://127.0.0.1:{server.port}",
            "--region",
            server.region,
            "--access-key",
            server.access_key,
            *extra,
            *words,
            REGHA_SECRET_KEY=server.secret_key,
        )

    @property
    def config(self):
        return self.read(CONFIG)

    @config.setter
    def config(self, text):
        (self.folder / CONFIG.lstrip("/")).write_text(text)

    def notes(self):
        """The keys that `reghad -t` suggests."""
        return re.findall(r"(?m)^note: \S+ set (\S+) to", self.machine.run("reghad", "-t").stderr)

    def forget_cluster(self):
        shutil.rmtree(self.folder / "etc/regha")


class DurableGarage(real.Garage):
    durable = True  # Setup refuses any other.


@pytest.fixture(scope="module")
def node(build):
    with open_stage(Node) as node, node.machine.inside_network():
        node.machine.run("rm", "-r", "/run/systemd", "/etc/default/minio")
        yield node


@pytest.fixture(scope="module")
def store(node, garage_program):
    with DurableGarage(garage_program) as server:
        yield server


@pytest.fixture
def minio(node):
    if not real.find_minio():
        pytest.skip("needs MinIO")
    with real.Minio(node.folder) as server:
        yield server


@pytest.fixture(scope="module")
def plain(node, store):
    """The config.yml of a new cluster without TLS."""
    node.use(store, "--open", "--no-tls")
    return node.config


def untuned(config):
    return NO_HTTP2.sub("", config).replace(f"    {THRESHOLD}\n", "")


def negotiated_http_version(node, program):
    server = node.machine.spawn(
        program, "serve", CONFIG, log=node.folder / "registry.log", environment={"OTEL_TRACES_EXPORTER": "none"}
    )
    words = ("curl", "-sfk", "--http2", "-o", "/dev/null", "-w", "%{http_version}", "https://127.0.0.1:5000/v2/")
    wait_for("the registry", lambda: node.machine.run(*words, check=False).returncode == 0, 60, every=0.1)
    version = node.machine.run(*words).stdout
    server.stop()
    return version


def test_new_cluster_is_tuned(node, plain):
    assert THRESHOLD in plain and NO_HTTP2.search(plain) and node.notes() == [], plain
    node.succeed("--tls", "--dns-name", "registry.example.org")
    for program in filter(None, map(real.find_registry, (2, 3))):
        assert negotiated_http_version(node, program) == "1.1", program


def test_existing_cluster_only_gets_notes(node, store):
    node.config = before = untuned(node.config)
    assert negotiated_http_version(node, real.find_registry(2)) == "2"
    node.use(store, "--tls")
    node.succeed("--tls", "--dns-name", "other.registry.example.org")
    node.machine.run("reghactl", "certificate", "renew")
    assert node.config == before, node.config
    assert node.notes() == ["http.http2.disabled", "storage.s3.multipartcopythresholdsize"]


def test_first_setup_tunes_an_existing_file(node, store):
    old = untuned(node.config)
    aliased = old.replace("  s3:\n", "  s3: &store\n") + "copy: *store\n"
    for text, has_threshold in ((aliased, False), (old, True)):
        node.forget_cluster()
        node.config = text
        node.use(store, "--open")
        assert (THRESHOLD in node.config) == has_threshold and NO_HTTP2.search(node.config), node.config


def test_turning_on_tls_turns_off_http2(node, plain):
    for name in ("tls.crt", "tls.key"):
        node.machine.run("cp", f"/etc/docker/registry/{name}", "/run")
    for command in (("setup", "--yes", "--tls"), ("certificate", "install", "/run/tls.crt", "/run/tls.key")):
        node.config = untuned(plain)
        assert "http.http2.disabled" not in node.notes()
        node.machine.run("reghactl", *command)
        assert NO_HTTP2.search(node.config) and THRESHOLD not in node.config, node.config
        node.config = NO_HTTP2.sub("  http2: {disabled: false}\n", plain)
        node.machine.run("reghactl", *command)
        assert "tls.crt" in node.config and "http2: {disabled: false}" in node.config and node.notes() == [], (
            node.config
        )


def test_threshold_follows_the_store(node, store, minio):
    node.use(minio)
    assert "multipartcopy" not in node.config and node.notes() == [], node.config
    node.use(store)
    assert THRESHOLD in node.config, node.config
    own = "multipartcopythresholdsize: 0"
    node.config = node.config.replace(THRESHOLD, own)
    for server in (store, minio, store):
        node.use(server)
        assert own in node.config and node.notes() == [], node.config


def test_directory_gets_a_note_once(node):
    assert "status 500" in node.succeed("--folder", "/var/lib/images").stderr
    assert "multipartcopy" not in node.config, node.config
    assert "status 500" not in node.succeed("--folder", "/var/lib/images").stderr
    if program := real.find_registry(3):
        path = node.folder / "etc/regha/regha.conf"
        path.write_text(path.read_text().replace(real.find_registry(2), program))
        assert "status 500" not in node.succeed("--folder", "/var/lib/other").stderr
