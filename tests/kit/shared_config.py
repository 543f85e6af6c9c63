# SPDX-License-Identifier: GPL-2.0-or-later
"""Three nodes with a shared configuration. The registries store in a directory that all nodes mount."""
import json
import shutil

import changing_tree
import registry
from cluster import CLUSTER_KEY, Cluster
from lab import ADDRESSES, VIP
from scenario import require
from waiting import wait_for

REGHA_CONF = "/etc/regha/regha.conf"
ADMIN = "/usr/local/sbin/regha-admin"
COMMAND_S = 180
REGISTRY_CONFIG = """\
version: 0.1
log:
  level: warn
  accesslog:
    disabled: true
storage:
  filesystem:
    rootdirectory: /media/registry
http:
  addr: :5000
  draintimeout: 5s
"""


def path_of(node, path):
    return node.etc / path.removeprefix("/etc/")


def edit(node, path, old, new):
    """Replace text in a file of one node, as an editor does. An empty `old` appends."""
    file = path_of(node, path)
    text = file.read_text()
    assert old in text, f"{path} on {node.name} does not contain {old!r}"
    file.write_text(text.replace(old, new) if old else text + new)


def files_of(node):
    """{path: content} of the files that the shared configuration manages."""
    def is_managed(file):
        return file.parent.name != "shared" and ".unpublished" not in file.name

    return {str(file.relative_to(node.etc)): content for directory in ("regha", "docker/registry")
            for file, content in changing_tree.read_files(node.etc / directory, is_managed).items()}


def everywhere(cluster, path, text):
    return all(text in path_of(node, path).read_text() for node in cluster.nodes)


def take_saved_edit(node, path):
    saved = path_of(node, path + ".unpublished")
    require(saved.exists(), f"{node.name} has not saved its edit of {path}")
    text = saved.read_text()
    saved.unlink()
    return text


def status_of(node):
    """reghad's view of the cluster's generation; empty while reghad does not answer."""
    done = node.ctl("bundle", "admin", "status", check=False)
    return json.loads(done.stdout) if done.returncode == 0 else {}


class SharedCluster(Cluster):
    """`with SharedCluster() as cluster: cluster.start_and_wait()` has the nodes opted in and serving."""

    def __init__(self, nodes=("n1", "n2", "n3"), **options):
        super().__init__(storage=False, nodes=nodes, **options)

    def configure(self, **_):
        (self.shared / "registry").mkdir(exist_ok=True)
        (self.shared / "registry").chmod(0o777)
        nodes = ",\n".join(f'    {{ name = "{name}"; address = "{ADDRESSES[name]}"; }}' for name in self.names)
        self.write(registry.PATH, REGISTRY_CONFIG, 0o640, "docker-registry")
        self.write("/etc/regha/cluster.key", CLUSTER_KEY + "\n", 0o600, owner="regha")
        mode = 'store = { kind = "directory"; }; ' if "mode" in self.registry.keys else 'mode = "active-active"; share = true; '
        self.write(REGHA_CONF, f"nodes = (\n{nodes}\n);\n"
                   f'virtual_routers = ( {{ name = "registry"; vrid = 51; addresses = ( "{VIP}" ); '
                   'advert_interval = "500ms"; } );\n'
                   f'registries = ( {{ config = "{registry.PATH}"; {mode}{self.registry.keys}}} );\n')

    def start_and_wait(self):
        self.nodes[0].run(ADMIN, "init")
        for node in self.nodes[1:]:
            shutil.copytree(self.nodes[0].etc / "regha/shared", node.etc / "regha/shared")
        self.start()
        self.wait_serving(30)
        self.wait_in_sync()
        return self.wait_primary(30)

    def is_in_sync(self, nodes):
        for node in nodes:
            status = status_of(node)
            if not (status.get("stable") and status["generation"] and
                    all(status["nodes"].get(other.name) for other in nodes) and
                    "66696e616c00" in status["generation"][-20:] and  # "final"
                    node.ctl("bundle", "admin", "outcome", check=False).stdout == "serving\n"):
                return False
        return all(files_of(node) == files_of(nodes[0]) for node in nodes)

    def wait_in_sync(self, nodes=None, seconds=90):
        """Until the nodes have installed the same final generation, and have the bundle of their files."""
        wait_for("the same files on all nodes", lambda: self.is_in_sync(nodes or self.nodes), seconds, every=0.3)


def run(node, *words, status=0):
    """Returns the output of a command that must end with `status`."""
    done = node.ctl(*words, check=False, seconds=COMMAND_S)
    text = done.stdout + done.stderr
    require(done.returncode == status, f"{' '.join(words)} on {node.name}: status {done.returncode}: {text}")
    return text
