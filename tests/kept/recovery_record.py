# SPDX-License-Identifier: GPL-2.0-or-later
"""Records the part "recovery" for make.py. facts.json has the logins, the recovery key and each state's images."""

import json
import os
import pathlib
import signal
from collections.abc import Iterator

import oci
from kept import answers, script
from kept.recovery_stage import (
    ADOPT,
    BACKUP,
    CONFIG,
    MOVE,
    PUBLIC_NAME,
    REBUILD,
    SETUP,
    SITE_CERTIFICATE,
    STORE,
    TREE,
    Stage,
)
from kept.stage import check
from lab import VIP
from token_client import TokenClient
from waiting import wait_for

LARGE_LAYER_BYTES = 1 << 20
GRANTS = "--role push --repository 'team/*' --role pull --repository 'base/*' --catalog"
OLD_LOGIN, OLD_USERS = "alice:old$ecret", "alice:$2b$05$bpY7SyQMyDZQaZzxN.ba4eH8Ay87fQyyQNWAZLedJmqVovK0wSHl.\n"
OLD_CONFIG = f"""version: 0.1
storage:
  filesystem:
    rootdirectory: {STORE}
http:
  addr: :5000
  tls:
    certificate: {SITE_CERTIFICATE}
    key: /etc/ssl/site.key
auth:
  htpasswd:
    realm: old
    path: /etc/docker/registry/htpasswd
"""


class Pusher:
    """`images` has {"REPOSITORY REFERENCE": digest} of all that it has pushed."""

    def __init__(self, client: TokenClient) -> None:
        self.client, self.images = client, {}

    def push_blobs(self, repository: str, layer_bytes: int = 64) -> dict:
        """Returns a manifest for them."""
        config, layer = b"{}", os.urandom(16).ljust(layer_bytes)
        check("the blobs", all(self.client.push_blob(repository, blob) == 201 for blob in (config, layer)))
        return {
            "mediaType": oci.MANIFEST_TYPE,
            "config": oci.descriptor(oci.CONFIG_TYPE, config),
            "layers": [oci.descriptor(oci.LAYER_TYPE, layer)],
        }

    def push(self, repository: str, tag: str = "", manifest: dict | None = None, pause: Iterator | None = None) -> dict:
        """Returns the manifest's descriptor. `pause` is exhausted while the request is in progress."""

        def send_slowly() -> Iterator[bytes]:
            yield data[:1]
            yield from pause
            yield data[1:]

        manifest = manifest or self.push_blobs(repository)
        data, media_type = json.dumps({"schemaVersion": 2, **manifest}).encode(), manifest["mediaType"]
        reference, scopes = tag or oci.digest(data), (f"repository:{repository}:pull,push",)
        path, body = f"/v2/{repository}/manifests/{reference}", send_slowly() if pause else data
        response = self.client.request("PUT", path, scopes, body, {"Content-Type": media_type})
        check("the manifest", response.status == 201, response.body)
        self.images[f"{repository} {reference}"] = oci.digest(data)
        return oci.descriptor(media_type, data)

    def push_each_kind(self) -> None:
        """Plain images, an index, a referrer and an untagged image."""
        for repository in ("public/tool", "other/app"):
            self.push(repository, "latest")
        self.push("team/app", "large", self.push_blobs("team/app", LARGE_LAYER_BYTES))
        platforms = ({"os": "linux", "architecture": name} for name in ("amd64", "arm64"))
        children = [self.push("base/os") | {"platform": platform} for platform in platforms]
        self.push("base/os", "multi", {"mediaType": oci.INDEX_TYPE, "manifests": children})
        self.push("base/os", "", self.push_blobs("base/os") | {"subject": self.push("base/os", "latest")})
        self.push("team/app")
        self.push("team/app", "latest")


def record_backup(nodes: Stage, facts: dict) -> None:
    """Two snapshots, between which a tag has moved."""
    facts["admin"] = "admin:" + nodes.shell_json(f"{SETUP} --folder {STORE} -j")["password"]
    nodes.serve()
    facts["bob"] = "bob:" + nodes.shell_json(f"reghactl -j user add bob {GRANTS}")["password"]
    facts["recovery_key"] = nodes.shell_json(f"mkdir {BACKUP}; reghactl -j backup init {BACKUP}")["recovery_key"]
    nodes.shell("""sed -i '/ config = /a anonymous_repositories = ( "public/*" );' /etc/regha/regha.conf""")
    nodes.shell("reghactl apply")
    pusher = Pusher(nodes.log_in(facts["admin"]))
    pusher.push_each_kind()
    first = nodes.shell_json("reghactl -j backup")["snapshot"]
    facts["snapshots"] = {first: dict(pusher.images)}
    pusher.push("team/app", "latest")
    facts["snapshots"][nodes.shell_json("reghactl -j backup")["snapshot"]] = pusher.images
    nodes.save("backup", BACKUP)
    nodes.save("cluster")
    (node,) = nodes.nodes
    fields = script.run(node, nodes.samples)
    (nodes.samples / "fields.txt").write_text("\n".join(["# JSON fields that commands.txt prints.", *fields, ""]))
    facts["metrics"] = [line for line in answers.metrics(node) if line.startswith("regha_backup_")]


def record_move(nodes: Stage, facts: dict) -> None:
    """Setup is killed while it waits for the last push, which therefore is only in the old store."""

    def kill_move() -> Iterator[bytes]:
        node = nodes.nodes[0]
        move = node.spawn(*MOVE.split(), log=node.log("move"))
        wait_for("the wait for the push", lambda: "may still accept" in node.log_text("move"), 120)
        move.send(signal.SIGKILL)
        move.wait(30)
        yield b""

    nodes.load("cluster", "backup")
    nodes.serve()
    pusher = Pusher(nodes.log_in(facts["admin"]))
    pusher.push("team/late", "latest", pause=kill_move())
    facts["late"] = pusher.images
    nodes.save("move")


def record_rebuild(nodes: Stage, facts: dict) -> None:
    """The restore of the images ends in the middle of the large layer."""
    nodes.load("backup")
    nodes.shell(REBUILD, facts["recovery_key"])
    nodes.serve()
    nodes.shell(f"! prlimit --fsize={LARGE_LAYER_BYTES // 2} reghactl restore")
    check("some blobs are restored", any(nodes.path(f"{STORE}/{TREE}/blobs").rglob("data")))
    nodes.save("rebuild")


def record_second_site(nodes: Stage, facts: dict) -> None:
    """It has copied only the first snapshot."""
    nodes.load("backup")
    nodes.path(f"{BACKUP}/{TREE}/regha/snapshots/{max(facts['snapshots'])}").unlink()
    facts["site_admin"] = "admin:" + nodes.shell_json(f"{SETUP} --folder {STORE} -j")["password"]
    nodes.serve()
    nodes.shell(f"reghactl backup follow {BACKUP}; reghactl backup")
    nodes.save("second-site")


def fill_old_registry(nodes: Stage) -> dict:
    """Leaves a machine without regha, with a stopped registry. Returns its images."""
    (node,) = nodes.nodes
    nodes.erase()
    node.write(CONFIG, OLD_CONFIG)
    node.write("/etc/docker/registry/htpasswd", OLD_USERS)
    nodes.shell(
        "openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=site -days 36500 "
        f"-keyout /etc/ssl/site.key -out {SITE_CERTIFICATE} "
        f"-addext subjectAltName=DNS:{PUBLIC_NAME},IP:{node.address},IP:{VIP}\n"
        f"mkdir {STORE}; chown docker-registry {STORE} /etc/ssl/site.key"
    )
    user = ("--reuid=docker-registry", "--regid=docker-registry", "--clear-groups")
    registry = node.spawn("setpriv", *user, "docker-registry", "serve", CONFIG)
    pusher = Pusher(nodes.log_in(OLD_LOGIN, node.address))
    pusher.push_each_kind()
    registry.send(signal.SIGTERM)
    registry.wait(30)
    return pusher.images


def record_adoption(nodes: Stage, facts: dict) -> None:
    """regha serves from the old registry's directory, and the images have yet to move."""
    images = fill_old_registry(nodes)
    nodes.shell(ADOPT)
    nodes.serve()
    facts.update(alice=OLD_LOGIN, adopted=images, old_config=OLD_CONFIG)
    nodes.save("adoption")


def record(kept: pathlib.Path, tree: pathlib.Path) -> None:
    facts = {}
    with Stage(kept, tree / "build") as nodes:
        nodes.erase()
        for step in (record_backup, record_move, record_rebuild, record_second_site, record_adoption):
            step(nodes, facts)
    (nodes.samples / "facts.json").write_text(json.dumps(facts, indent=1) + "\n")
