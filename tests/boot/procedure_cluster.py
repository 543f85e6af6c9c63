# SPDX-License-Identifier: GPL-2.0-or-later
"""The cluster for the manual's procedures: that of regha-start(7), with a cache and a machine that runs docker."""

import re
import ssl

from boot.client_machine import DockerMachine
from boot.nspawn_machine import NUMBERS
from boot.production import INSTALL, NEW_NAME, ProductionCluster, ProductionNode
from boot.recommended import NAME, VIP, find_join_line
from boot.system import cache

DOCKER_ADDRESS = "10.0.0.202"
CACHE = f"{NAME}:{cache.PORT}"


class ProcedureCluster(ProductionCluster):
    def create(self, uses_certbot: bool = False, has_backup: bool = True) -> ProcedureCluster:
        super().create(uses_certbot, has_backup)
        cache_commands = self.enter_context(cache.Cache(self)).add().partition("On each client:")[2]
        self.has_cache = True
        self.docker = self.enter_context(DockerMachine()).start(self.lan, DOCKER_ADDRESS)
        self.point_names_to(VIP)
        self.docker.shell(cache_commands)
        self.docker.start_docker()
        if uses_certbot:
            self.give_docker_the_outside_ca()
            self.docker.paste(f"docker login --username USER {NAME}", self.client.login[1])
        else:
            self.paste_client_commands()
        self.docker.push_new("first")
        self.check_docker()
        return self

    def paste_client_commands(self) -> None:
        output = self.members[0].type("reghactl certificate ca")
        self.docker.paste(re.search(r"(?ms)^#.*^docker login [^\n]*", output)[0], self.client.login[1])

    def give_docker_the_outside_ca(self) -> None:
        """It stands for a public CA, which a client trusts on every port."""
        certificates = "".join(map(ssl.DER_cert_to_PEM_cert, self.client.tls.get_ca_certs(binary_form=True)))
        for host in (NAME, CACHE):
            self.docker.write(f"/etc/docker/certs.d/{host}/outside.crt", certificates)

    def point_names_to(self, address: str) -> None:
        super().point_names_to(address)
        self.docker.write("/etc/hosts", f"127.0.0.1 localhost\n{address} {NAME} {NEW_NAME}\n")

    def add_machine(self, name: str) -> ProductionNode:
        (node,) = self.provision(name)
        node.type(INSTALL)
        return node

    def paste_join_line(self, output: str, *names: str) -> None:
        for node in (self.nodes[name] for name in names):
            node.type(find_join_line(output))
            if node not in self.members:
                self.members.append(node)

    def check_docker(self) -> None:
        """The cache must fetch a new image. It gets time for that, because a cluster is healthy without its caches."""
        self.docker.check()
        if self.has_cache:
            pull = f"docker pull {CACHE}/library/app:v{next(NUMBERS)}"
            self.docker.wait_for(pull, lambda: self.docker.try_shell(pull)[0] == 0)
