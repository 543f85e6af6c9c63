# SPDX-License-Identifier: GPL-2.0-or-later
"""Three nodes as `reghactl setup` makes them: active-active, with TLS, a login and a shared configuration."""
import json
import ssl

import garage
import images
from cluster import REGISTRY, Cluster
from lab import CLIENT, VIP
from registry_client import RegistryClient
from shared_config import COMMAND_S
from sharing import states
from waiting import wait_for

PORT = 5000
ROUTER = "vr51"
USER = "alice"


class DefaultCluster(Cluster):
    """The images are in a directory that all nodes mount."""

    features = ("--no-roles",)

    def __init__(self, storage=False, **options):
        super().__init__(storage=storage, nodes=("n1", "n2", "n3"), **options)
        self.password = self.tls = None

    def configure(self, **_):
        """Setup writes the files."""

    def storage_options(self):
        """The options and the environment that select the store."""
        return ("--folder", "/media/registry"), None

    def start_and_wait(self):
        first = self.nodes[0]
        options, environment = self.storage_options()
        addresses = " ".join(node.address for node in self.nodes)
        result = json.loads(first.run("reghactl", "-j", "setup", "--yes", *self.features, "--login", USER,
                                      "--address", VIP, "--nodes", addresses, *options,
                                      environment=environment, seconds=COMMAND_S).stdout)
        self.password = result["password"]
        for node in self.nodes:
            if node is not first:
                node.run("reghactl", "setup", "--join", "-", text_in=result["token"] + "\n", seconds=COMMAND_S)
            self.start([node])
            node.ctl("show", "info")
        self.tls = ssl.create_default_context(cadata=first.ctl("certificate", "ca").stdout)
        self.wait_all_serve()
        return self.wait_primary(30)

    def wait_all_serve(self):
        wanted = {node.name: {"serves"} for node in self.nodes}
        wait_for("all nodes to serve", lambda: all(states(node) == wanted for node in self.nodes), 120, every=0.3)

    def restore(self):
        """The next test starts from whatever is left."""

    @property
    def api(self):
        """Sends the login with each request, on a new connection to the VIP."""
        return RegistryClient(self.client, f"{VIP}:{PORT}", self.tls, (USER, self.password), timeout_s=120,
                              receive_buffer_bytes=32768, reuses_connection=False, answers_challenge=False)

    def push_image(self, name):
        image = images.make(self.shared, name, [100_000])
        self.client.run(*images.push_words(image, REGISTRY), "--dest-creds", f"{USER}:{self.password}", seconds=120)
        return image

    def node_of(self, connection):
        port = connection.sock.getsockname()[1]
        return next(node for node in self.nodes if node.is_running and
                    node.run("ss", "-Htn", "state", "established", "dst", f"{CLIENT}:{port}").stdout)


class RolesCluster(DefaultCluster):
    """Also has roles, so the login is valid only at the token issuer.

    It serves the lab's real clients. Unlike the cluster of tests/boot/recommended.py, it has no Garage and no systemd.
    """

    features = ()


class DefaultGarageCluster(DefaultCluster):
    """The images are in a Garage with a copy on each node."""

    make_minio = garage.Garage

    def __init__(self, **options):
        super().__init__(storage=True, **options)

    def storage_options(self):
        return (("--access-key", garage.ACCESS_KEY, "--bucket", garage.BUCKET),
                {"REGHA_SECRET_KEY": garage.SECRET_KEY})

    def _is_whole(self, node, running):
        return self.minio.is_ready(node)
