# SPDX-License-Identifier: GPL-2.0-or-later
"""Transfers with containerd's registry client. The options are those of kit/containerd_client/main.go."""

import json
import os

import client_programs
from boot.recommended import VIP
from processes import run

TIMEOUT_S = 3600


class Containerd:
    def __init__(self, cluster, client=None):
        self._program, self._client = client_programs.build_containerd_client(), client or cluster.client
        self._ca_file = cluster.members[0].path("/etc/regha/ca.crt")

    def _run(self, command, image, options):
        options = options | {"ca": self._ca_file, "server-name": VIP}
        argv = [self._program, *(f"-{name}={value}" for name, value in options.items())]
        argv += [command, f"{self._client.host}/{image}"]
        environment = {"PATH": os.environ["PATH"], "PASSWORD": self._client.login[1]}
        return json.loads(run("ip", "netns", "exec", self._client.network, *argv, seconds=TIMEOUT_S, env=environment))

    def push(self, image, **options):
        return self._run("push", image, options)

    def pull(self, image, clients=1, **options):
        """Fails unless every client gets the whole image."""
        result = self._run("pull", image, options | {"clients": clients})
        assert result["finished"] == clients, result
        return result

    def push_at_once(self, repository, clients, **options):
        """Each client pushes an image whose tag is the client's number. The result counts those that finish."""
        return self._run("burst", repository, options | {"clients": clients})
