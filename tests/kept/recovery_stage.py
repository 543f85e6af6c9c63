# SPDX-License-Identifier: GPL-2.0-or-later
"""One lab machine with a backup, or in the middle of an adoption, a move or a rebuild.

Each state is an archive, because the owners and times of its files matter. tests/boot/kept_store.py has such states
for three nodes with Garage.
"""

import contextlib
import http.client
import json
import lzma
import pathlib

import oci
from kept import shared_stage
from kept.script import COMMAND_TIMEOUT_S
from kept.stage import SANITIZER, check
from lab import VIP
from registry_client import CONNECTION_ERRORS
from token_client import TokenClient
from waiting import wait_for

STORE, NEW_STORE, BACKUP = "/srv/registry", "/srv/moved", "/media/backup"
TREE = "docker/registry/v2"
CONFIG, SITE_CERTIFICATE = "/etc/docker/registry/config.yml", "/etc/ssl/site.crt"
PATHS = f"/etc/regha /etc/docker/registry /etc/ssl/site.* /var/lib/regha* {STORE} {NEW_STORE}"
PUBLIC_NAME = "registry.example.org"

SETUP = f"reghactl setup --yes --recommended --address {VIP} --nodes n1=192.0.2.11"
ADOPT = f"{SETUP} --adopt --folder {NEW_STORE}"
MOVE = f"reghactl setup --yes --move --folder {NEW_STORE}"
REBUILD = f"reghactl setup --yes --restore {BACKUP} --folder {STORE}"


class Client(TokenClient):
    def connect(self, url: str, address: str | None = None) -> http.client.HTTPConnection:
        """The lab has no DNS."""
        return super().connect(url, VIP if url.startswith(f"https://{PUBLIC_NAME}:") else address)


class Stage(shared_stage.Stage):
    directory, registry_version = "recovery", 2

    def __init__(self, kept: pathlib.Path, build: pathlib.Path) -> None:
        super().__init__(kept, nodes=("n1",), build=build, registry_version=self.registry_version)
        self.samples = kept / self.directory

    def path(self, name: str) -> pathlib.Path:
        return self.nodes[0].root / name.lstrip("/")

    def shell(self, script: str, text_in: str = "") -> str:
        options = {"seconds": COMMAND_TIMEOUT_S, "environment": SANITIZER}
        return self.nodes[0].run("sh", "-ec", script, text_in=text_in, **options).stdout

    def shell_json(self, script: str) -> dict:
        return json.loads(self.shell(script))

    def erase(self) -> None:
        """Only the backup stays."""
        if self.nodes[0].init:
            self.nodes[0].stop(60)
        self.shell(f"rm -rf {PATHS} /run/regha; mkdir -p /etc/regha /etc/docker/registry")

    def save(self, name: str, paths: str = PATHS) -> None:
        self.shell(f"tar -cf /tmp/state.tar --format=posix --ignore-failed-read {paths}")
        with (self.samples / f"{name}.tar.xz").open("xb") as file:
            file.write(lzma.compress(self.path("/tmp/state.tar").read_bytes()))

    def load(self, *names: str) -> None:
        self.erase()
        self.shell(f"rm -rf {BACKUP}")
        for name in names:
            self.path("/tmp/state.tar").write_bytes(lzma.decompress((self.samples / f"{name}.tar.xz").read_bytes()))
            self.shell("tar -xf /tmp/state.tar -C /")

    def serve(self) -> None:
        self.start()
        self.wait_in_sync(("n1",))
        self.shell("reghactl certificate renew --if-due")  # The kept certificate expires.

    def log_in(self, login: str | None, address: str = VIP, port: int = 5000) -> TokenClient:
        """Waits until the registry and its issuer answer."""
        ca_file = self.path(SITE_CERTIFICATE if self.path(SITE_CERTIFICATE).exists() else "/etc/regha/ca.crt")
        client = Client(self.client, f"https://{address}:{port}", login, ca_file)

        def answers() -> bool:
            with contextlib.suppress(*CONNECTION_ERRORS):
                return not client.ping().realm or client.ask().status in (200, 401)
            return False

        wait_for("the registry", answers, 60, every=0.1)
        return client


def read(client: TokenClient, repository: str, path: str, digest: str) -> bytes:
    scopes, headers = (f"repository:{repository}:pull",), {"Accept": f"{oci.MANIFEST_TYPE}, {oci.INDEX_TYPE}"}
    body = client.request("GET", f"/v2/{repository}/{path}", scopes, headers=headers).body
    check(f"{repository}/{path} is intact", oci.digest(body) == digest, body[:200])
    return body


def check_images(client: TokenClient, images: dict) -> None:
    """`images` also lists the children of an index."""
    for name, digest in images.items():
        repository, reference = name.split()
        manifest = json.loads(read(client, repository, f"manifests/{reference}", digest))
        for blob in (manifest["config"], *manifest["layers"]) if "config" in manifest else ():
            read(client, repository, f"blobs/{blob['digest']}", blob["digest"])


def check_push(client: TokenClient, expected: int) -> None:
    status = client.push("team/new")
    check(f"a push has status {expected}", status == expected, status)
