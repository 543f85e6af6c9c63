# SPDX-License-Identifier: GPL-2.0-or-later
"""The backup of the whole-system test. A snapshot is a read of every tag, at some moment of its command."""

import contextlib
import pathlib
import shutil
import tempfile

from boot.recommended import COMMAND_TIMEOUT_S
from boot.system.history import Event
from oci import digest
from processes import run
from waiting import LabError, wait_for

LOCATION = "/srv/backup"
READER, STORAGE = "n4", "/var/lib/docker-registry"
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


def start_reader(cluster):
    """A machine outside the cluster, with a stock registry on a directory."""
    cluster.boot(READER)
    node = cluster.nodes[READER]
    node.write("/etc/docker/registry/config.yml", READER_CONFIG)
    node.write(
        "/etc/regha/regha.conf",
        f'nodes = ( {{ name = "{READER}"; address = "{node.address}"; }} );\n'
        'virtual_routers = ( { vrid = 52; addresses = ( "10.0.0.101" ); } );\n'
        'registries = ( { config = "/etc/docker/registry/config.yml"; } );\n',
    )
    node.shell(f"install -d -o docker-registry -g docker-registry {STORAGE}")
    node.shell("systemctl unmask docker-registry; systemctl start docker-registry")
    wait_for("the stock registry", lambda: node.try_shell("exec 3<>/dev/tcp/127.0.0.1/5000")[0] == 0, 60, 0.2)
    return node


def restore_and_pull(node, snapshot):
    """Restores a snapshot into an empty storage. Returns the digest of each tag that skopeo has pulled from there."""
    shutil.rmtree(node.path(f"{STORAGE}/docker"), ignore_errors=True)
    node.shell(f"reghactl restore --from {LOCATION} --snapshot {snapshot}")
    stored = node.path(f"{STORAGE}/docker/registry/v2/repositories")
    repositories = {str(tag.parents[2].relative_to(stored)) for tag in stored.glob("**/_manifests/tags/*")}
    host = f"{node.address}:5000"
    with tempfile.TemporaryDirectory(prefix="regha-pulled-") as directory:
        sources, pulled = pathlib.Path(directory, "sources.yml"), pathlib.Path(directory, host)
        images = "".join(f"    {repository}: []\n" for repository in repositories)
        sources.write_text(f"{host}:\n  tls-verify: false\n  images:\n{images}")
        skopeo = ("ip", "netns", "exec", node.lan.name, "env", "-i", "/usr/bin/skopeo", "sync", "--all", "--scoped")
        run(*skopeo, "--src", "yaml", "--dest", "dir", sources, directory, seconds=COMMAND_TIMEOUT_S)
        manifests = pulled.rglob("manifest.json")
        return {str(path.parent.relative_to(pulled)): digest(path.read_bytes()) for path in manifests}


def read_snapshots(cluster, history, keys):
    """Adds the content of each snapshot whose command has succeeded to the history."""
    backups = [event for event in history.select("command", "backup") if not event.error]
    reader = start_reader(cluster) if backups else None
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
