# SPDX-License-Identifier: GPL-2.0-or-later
"""Two lab machines whose registry stores in a real Garage. One runs regha; the other replays an earlier release."""
import json
import urllib.parse
import xml.etree.ElementTree

import garage
import oci
from gc_clients import Image
from kept import breaks, peers_stage, speaker, stage
from lab import CLIENT

ROOT = "docker/registry/v2"
BUCKET_URL = f"http://{CLIENT}:{garage.S3_PORT}/{garage.BUCKET}"
CURL = ("curl", "-sSf", "--fail-early", "--aws-sigv4", f"aws:amz:{garage.REGION}:s3", "-u",
        f"{garage.ACCESS_KEY}:{garage.SECRET_KEY}", "-H", "x-amz-content-sha256:UNSIGNED-PAYLOAD")
INTENT, LOCKS, REMOVED, RETENTION = (f"{ROOT}/regha/gc-{name}" for name in ("intent", "locks/", "removed", "retention"))
CLOSE, OPEN, KEEP_UNTIL_RECOVERED = 1, 3, 4  # kinds of gc orders
MARKER = "var/lib/regha/gc-closed"


class Stage(stage.Stage):
    directory = "garage"

    def configure(self):
        files = self.kept / self.directory
        self.write("/etc/docker/registry/config.yml", (files / "registry.yml").read_text(), 0o640, "docker-registry")
        self.write("/etc/regha/regha.conf", breaks.read_text(files / "regha.conf"))
        self.write("/etc/regha/cluster.key", (self.kept / "cluster.key").read_text(), 0o600, owner="regha")

    def _set_up(self):
        super()._set_up()
        config = self.ram / "garage.toml"
        # The nodes probe the admin API from their own machines.
        config.write_text(garage.configuration(self.ram / "garage", CLIENT, 1).replace("127.0.0.1", CLIENT))
        config.chmod(0o600)
        program = (garage.find(), "-c", config)
        self.client.spawn(*program, "server", log=self.logs / "garage.log", environment={"RUST_LOG": "garage=warn"})
        garage.initialize([lambda *words: self.client.run(*program, *words, check=False)])

    def keys(self, prefix=ROOT):
        url = f"{BUCKET_URL}?list-type=2&prefix={urllib.parse.quote(prefix, safe='')}"
        page = xml.etree.ElementTree.fromstring(self.client.run(*CURL, url).stdout)
        return [key.text for key in page.findall(".//{*}Key")]

    def get(self, *keys):
        """{key: content}"""
        paths = {key: self.ram / f"download-{i}" for i, key in enumerate(keys)}
        self.client.run(*CURL, *(word for key, path in paths.items() for word in ("-o", path, f"{BUCKET_URL}/{key}")))
        return {key: path.read_bytes() for key, path in paths.items()}

    def put(self, objects):
        words = []
        for i, (key, content) in enumerate(objects.items()):
            (self.ram / f"upload-{i}").write_bytes(content)
            words += ["-T", self.ram / f"upload-{i}", f"{BUCKET_URL}/{key}"]
        self.client.run(*CURL, *words)

    def delete(self, *keys):
        self.client.run(*CURL, "-X", "DELETE", *(f"{BUCKET_URL}/{key}" for key in keys))


class Former(peers_stage.Former):
    """Accepts every gc order, after it has appended the order to `orders` and called `on_order`."""

    def __init__(self, nodes):
        self.orders, self.on_order = [], lambda order: None
        super().__init__(nodes)
        self.requests.observer = self._observe

    def _observe(self, kind, body):
        if kind == speaker.GC:
            self.orders.append(body)
            self.on_order(body)


def blob_key(digest):
    digits = digest.removeprefix("sha256:")
    return f"{ROOT}/blobs/sha256/{digits[:2]}/{digits}/data"


def script_environment(images):
    """The variables that commands.txt uses."""
    return {"S3": " ".join(CURL), "LAYER": f"{BUCKET_URL}/{blob_key(oci.digest(images['team/app'].blobs[1]))}",
            "MANIFEST": f"{BUCKET_URL}/{blob_key(images['ci/app'].digest)}"}


def sample(nodes, name):
    return (nodes.kept / nodes.directory / name).read_bytes()


def recorded(nodes, name):
    return bytes.fromhex(sample(nodes, f"{name}.hex").decode())


def recorded_frame(nodes, former, name):
    return speaker.open_frame(former.frames.key, recorded(nodes, name), former.machine.address, former.node.address)


def images(nodes):
    return {name: Image(**{**image, "blobs": [bytes.fromhex(blob) for blob in image["blobs"]]})
            for name, image in json.loads(sample(nodes, "images.json")).items()}


def send_order(nodes, former, name):
    result, refusal = former.ask(speaker.GC, recorded(nodes, f"order-{name}"))
    stage.check(f"the order {name} is accepted", result == 0, refusal)


def start_with_marker(nodes, node, marker, path=MARKER):
    (node.root / path).write_bytes(marker)
    node.run("chown", "regha:", f"/{path}")
    nodes.start([node])
