# SPDX-License-Identifier: GPL-2.0-or-later
"""The bed of switch_bed.py for compose_projects.py, with checks of the clients' rights and of the other sites."""

import contextlib

from boot.rights import ALLOWED, DENIED, DENIED_IPV6, LOGINS, Right, Survey, describe
from boot.switch_bed import ContainerHost, SwitchBed
from oci import make_image
from processes import run
from registry_client import REQUEST_ERRORS, authorization
from waiting import wait_for

RECOVERY_TIMEOUT_S = 90
LOAD_PAUSE_S = 3  # Each pushed image lengthens the three imports.


class ComposeHost(ContainerHost):
    @property
    def ipv6_address(self):
        return f"fd00::{self.address.rpartition('.')[2]}"

    def open(self):
        super().open()
        run("systemctl", f"--root={self.root}", "mask", "docker", "containerd")  # Only one machine needs them.
        run("systemctl", f"--root={self.root}", "disable", "docker.socket")

    def _connect(self):
        super()._connect()
        self._configure_network(f"ip address replace {self.ipv6_address}/64 dev eth0 nodad")

    def _clear_network(self):
        super()._clear_network()
        self._configure_network("ip -brief link show type bridge | while read -r name _; do ip link delete $name; done")


class ComposeBed(SwitchBed):
    node_class, chain_file = ComposeHost, "wildcard.pem"

    def start(self):
        run("ip", "-n", self.lan.name, "address", "add", f"{DENIED}/24", "dev", "lan")
        run("ip", "-n", self.lan.name, "address", "add", f"{DENIED_IPV6}/64", "dev", "lan", "nodad")
        self.survey = Survey(self.lan, self.nodes.values())
        super().start()
        if self.old.front is not self.old.node:  # adopt sends a password to another machine only over verified TLS.
            self.old.node.write("/usr/local/share/ca-certificates/ours.crt", self.ca_pem)
            self.old.node.shell("update-ca-certificates")
        return self

    def start_load(self):
        load = super().start_load()
        load.pause_s = LOAD_PAUSE_S
        return load

    def check_no_gain(self, moment, result):
        print(f"Rights {moment}:{describe(result)}")
        gains = {right: places for right, places in result.items() if right not in self.old.rights}
        assert not gains, f"new rights {moment}:{describe(gains)}"

    @contextlib.contextmanager
    def watch_rights(self, moment):
        with self.survey.repeat() as result:
            yield
        self.check_no_gain(moment, result)

    def read_page(self, host, path):
        client = self.client_at(self.old.front.address).using(host=host)
        try:
            return client.send("GET", path, headers=authorization(self.old.login)).body.decode()
        except REQUEST_ERRORS:
            return ""

    def wait_for_page(self, host, path, text):
        wait_for(f"{text!r} at {host}{path}", lambda: text in self.read_page(host, path), RECOVERY_TIMEOUT_S, 0.3)

    def check_service(self, moment):
        """The images and the other sites are served, and everybody has exactly the intended rights."""
        self.wait_serving()
        self.check_images()
        for page in self.old.pages:
            self.wait_for_page(*page)
        result = self.survey.take()
        self.check_no_gain(moment, result)
        assert result.keys() == self.old.rights, f"lost rights {moment}: {self.old.rights - result.keys()}"

    def check_real_requests(self):
        """Whole pulls, pushes and deletions agree with the survey's probes."""
        for user, login in LOGINS.items():
            client, image = self.client.using(login=login), make_image(f"of {user}")
            self.client.push("scratch", user, image)
            for action, arguments in (("pull", [user]), ("push", [user, image]), ("delete", [image.digest])):
                error = None
                try:
                    getattr(client, action)("scratch", *arguments)
                except REQUEST_ERRORS as refusal:
                    error = refusal
                assert (not error) == (Right(ALLOWED, user, action) in self.old.rights), f"{user}, {action}: {error}"
