# SPDX-License-Identifier: GPL-2.0-or-later
"""The backup of the whole-system test. A snapshot is a read of every tag, at some moment of its command."""

import collections
import contextlib
import json
import pathlib
import shutil
import tempfile

from boot.recommended import COMMAND_TIMEOUT_S
from boot.system.history import Event
from oci import digest
from processes import run
from waiting import LabError, wait_for

LOCATION = "/srv/backup"
STORAGE = "/var/lib/docker-registry"
READER_CONFIG = f"""version: 0.1
storage: {{filesystem: {{rootdirectory: {STORAGE}}}}}
http: {{addr: ":5000", secret: secret-of-the-reader}}
"""


@contextlib.contextmanager
def shared_mount():
    """Yields the options of systemd-nspawn that give all machines the same directory."""
    with tempfile.TemporaryDirectory(prefix="regha-backup-") as directory:
        yield [f"--bind={directory}:{LOCATION}"]


def set_up(cluster):
    node = cluster.members[0]
    if not node.run("ls", LOCATION):
        node.shell(f"reghactl backup init {LOCATION}")


def start_reader(node):
    """Gives a machine outside the cluster a stock registry on a directory."""
    node.write("/etc/docker/registry/config.yml", READER_CONFIG)
    node.write(
        "/etc/regha/regha.conf",
        f'nodes = ( {{ name = "{node.node_name}"; address = "{node.address}"; }} );\n'
        'virtual_routers = ( { vrid = 52; addresses = ( "10.0.0.101" ); } );\n'
        'registries = ( { config = "/etc/docker/registry/config.yml"; require_login = false; } );\n',
    )
    node.shell(f"install -d -o docker-registry -g docker-registry {STORAGE}")
    node.shell("systemctl unmask docker-registry; systemctl start docker-registry")
    wait_for("the stock registry", lambda: node.try_shell("exec 3<>/dev/tcp/127.0.0.1/5000")[0] == 0, 60, 0.2)
    return node


def pull(node, tags_by_repository):
    """Returns the digest of each tag that skopeo has pulled."""
    host = f"{node.address}:5000"
    with tempfile.TemporaryDirectory(prefix="regha-pulled-") as directory:
        sources, pulled = pathlib.Path(directory, "sources.yml"), pathlib.Path(directory, host)
        images = "".join(f"    {name}: {json.dumps(tags)}\n" for name, tags in tags_by_repository.items())
        sources.write_text(f"{host}:\n  tls-verify: false\n  images:\n{images}")
        skopeo = ("ip", "netns", "exec", node.lan.name, "env", "-i", "/usr/bin/skopeo", "sync", "--all", "--scoped")
        run(*skopeo, "--src", "yaml", "--dest", "dir", sources, directory, seconds=COMMAND_TIMEOUT_S)
        manifests = pulled.rglob("manifest.json")
        return {str(path.parent.relative_to(pulled)): digest(path.read_bytes()) for path in manifests}


def restore_and_pull(node, snapshot):
    """Restores a snapshot into an empty storage, and pulls one tag of each image. Returns the digest of every tag."""
    shutil.rmtree(node.path(f"{STORAGE}/docker"), ignore_errors=True)
    node.shell(f"reghactl restore --from {LOCATION} --snapshot {snapshot}")
    stored = node.path(f"{STORAGE}/docker/registry/v2/repositories")
    tags_by_image, selected = collections.defaultdict(list), collections.defaultdict(list)
    for tag in stored.glob("**/_manifests/tags/*"):
        tags_by_image[str(tag.parents[2].relative_to(stored)), (tag / "current/link").read_text()].append(tag.name)
    for (repository, _), tags in tags_by_image.items():
        selected[repository].append(tags[0])
    pulled = pull(node, selected)
    return {
        f"{repository}:{tag}": pulled.get(f"{repository}:{tags[0]}")
        for (repository, _), tags in tags_by_image.items()
        for tag in tags
    }


def read_snapshots(boot_spare, history):
    """Adds the content of each snapshot whose command has succeeded to the history."""
    backups = [event for event in history.select("command", "backup") if not event.error]
    reader = start_reader(boot_spare()) if backups else None
    keys = sorted({write.key for write in history.select("write") if ":" in write.key})
    for backup in backups:
        with history.record("restore", "restore", backup.value) as restore:
            try:
                digests = restore_and_pull(reader, backup.value)
            except LabError as error:
                restore.error = str(error)
                continue
        for key in keys:
            read = Event("read", "snapshot", key, digests.get(key), backup.start, backup.end, detail=backup.value)
            history.events.append(read)
