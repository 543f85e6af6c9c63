# SPDX-License-Identifier: GPL-2.0-or-later
"""Real clients log in, pull and push on a cluster from `reghactl setup --recommended`, and pull anonymously."""

import re

import pytest

from cluster import REGISTRY
from default_cluster import USER, RolesCluster
from real_clients import AUTH_FILE, CLIENTS, PODMAN, REFUSAL, RealClient
from shared_config import REGHA_CONF, edit, path_of, run
from waiting import wait_for

LAYER_BYTES = 100_000
# ctr takes the login with each command, and BuildKit reads the file that skopeo writes.
LOGIN_PROGRAMS = {"docker": "docker", "podman": PODMAN, "crane": "crane auth"}
NAMES = [name if name == "skopeo" else pytest.param(name, marks=pytest.mark.long) for name in CLIENTS]

pytestmark = pytest.mark.cluster(make=RolesCluster)


class Person:
    def __init__(self, cluster, name):
        self.client, self.name, self.ctr_option = RealClient(cluster, name), name, ""
        self.client.shell(f"cp {AUTH_FILE} /run/admin.json")

    def prepare(self):
        """Returns a pull and a push of new images, and logs out."""
        self.client.shell(f"cp /run/admin.json {AUTH_FILE}")
        commands = self.client.prepare(LAYER_BYTES)
        self.client.shell(f"echo '{{}}' >{AUTH_FILE}")
        self.ctr_option = ""
        return commands["pull"], commands["push"]

    def log_in(self, user, password):
        self.ctr_option = f"--user {user}:{password}"
        program = LOGIN_PROGRAMS.get(self.name, "skopeo")
        return f"echo {password} | {program} login --username {user} --password-stdin {REGISTRY}"

    def attempt(self, script):
        done = self.client.shell(script.replace(f"--user {USER}:$PASSWORD", self.ctr_option), check=False)
        return done.returncode, done.stdout + done.stderr

    def succeeds(self, script):
        status, output = self.attempt(script)
        assert status == 0, output

    def is_refused(self, script):
        status, output = self.attempt(script)
        assert status != 0 and REFUSAL.search(output), output


@pytest.fixture(scope="module")
def people():
    return {}


@pytest.fixture
def person(cluster, people, name):
    if name not in people:
        people[name] = Person(cluster, name)
    return people[name]


def add_user(cluster, name, role):
    return re.search(r"^Password of .*: (\S+)$", run(cluster.nodes[0], "user", "add", name, "--role", role), re.M)[1]


@pytest.mark.parametrize("name", NAMES)
def test_login_pull_and_push(cluster, person, name):
    passwords = {role: add_user(cluster, f"{name}-{role}", role) for role in ("pull", "push")}
    pull, push = person.prepare()
    person.is_refused(pull)
    person.is_refused(person.log_in(f"{name}-pull", "wrong") + "; " + pull)
    person.succeeds(person.log_in(f"{name}-pull", passwords["pull"]))
    person.is_refused(push)
    person.succeeds(pull)
    person.succeeds(person.log_in(f"{name}-push", passwords["push"]))
    person.succeeds(push)


def allow_anonymous_pull(cluster):
    edit(cluster.nodes[0], REGHA_CONF, 'mode = "active-active";', 'mode = "active-active"; anonymous_pull = true;')
    run(cluster.nodes[0], "apply")
    wait_for("health", lambda: cluster.nodes[0].ctl("nagios", check=False).returncode == 0, 60, every=0.3)


@pytest.mark.parametrize("name", NAMES)
def test_anonymous_pull(cluster, person, name):
    if "anonymous_pull = true" not in path_of(cluster.nodes[0], REGHA_CONF).read_text():
        allow_anonymous_pull(cluster)
    pull, push = person.prepare()
    person.is_refused(push)
    person.succeeds(pull)
