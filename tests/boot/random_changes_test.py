# SPDX-License-Identifier: GPL-2.0-or-later
"""Makes a seeded random sequence of configuration changes on booted machines, with reboots, partitions and a node down.

REGHA_SEED is the seed, and --repeat the number of changes. Needs root; the build is in $REGHA_BUILD or build/.

Three things must hold:
- No node ever answers an anonymous request with 200.
- A change that was reported as successful stays until a later change replaces it. A failed one may or may not apply.
- After the faults have ended, all members are healthy and have identical files.
"""
import collections
import concurrent.futures
import os
import random
import re
import threading
import time

import pytest

from boot.minio_cluster import ACCESS_KEY, ADDRESSES, SECRET_KEY, MinioCluster
from boot.operate import CONFIG_YML, REGHA_CONF, differing_files, issue_certificate
from boot.run import expect, say
from waiting import LabError, wait_for

CHANGES_PER_ROUND = 10
USERS = ("u1", "u2", "u3")
S3_KEYS = {ACCESS_KEY: SECRET_KEY, "registry2": "another-long-secret"}
CERTIFICATE, CLUSTER_KEY = "/etc/docker/registry/tls.crt", "/etc/regha/cluster.key"
FAULTS = {"none": 10, "reboot": 2, "power cut": 3, "partition": 3, "node down": 2}  # with their weights


class AnonymousClient(threading.Thread):
    """Sends requests without a login to every node, and records each node that accepts one."""

    def __init__(self, cluster):
        super().__init__(daemon=True)
        self.cluster, self.is_stopped, self.statuses = cluster, threading.Event(), collections.Counter()

    def run(self):
        while not self.is_stopped.wait(0.2):
            self.statuses.update(self.cluster.ping_status(None, address, 0.3) for address in ADDRESSES.values())

    def stop(self):
        self.is_stopped.set()
        self.join()


class Model:
    """For each setting, the values that it may have, given the exit statuses of the commands so far."""

    def __init__(self):
        self.allowed = {}

    def record(self, setting, value, succeeded):
        self.allowed[setting] = {value} if succeeded else self.allowed[setting] | {value}

    def check(self, observed):
        for setting, value in observed.items():
            expect(value in self.allowed.setdefault(setting, {value}), f"{setting} is {value}, not in {self.allowed[setting]}")
            self.allowed[setting] = {value}


def first_group(pattern, text):
    match = re.search(pattern, text, re.M)
    return match and match[1]


class Sequence:
    def __init__(self, cluster, seed):
        self.cluster, self.random = cluster, random.Random(seed)
        self.model, self.passwords, self.outcomes = Model(), [], collections.Counter()
        self.replaced = {CERTIFICATE: set(), CLUSTER_KEY: set()}  # contents that must never come back
        self.down, self.number, self.pool = None, 0, concurrent.futures.ThreadPoolExecutor(1)

    # Each change runs a command on `node` and returns its exit status and output.

    def command(self, node, script, setting=None, value=None):
        status, output = node.try_shell(script)
        if setting:
            self.model.record(setting, value, status == 0)
        return status, output

    def edit_regha_conf(self, node):
        value = f"{self.number + 10}s"
        return self.command(node, f"""sed -i /^hook_timeout/d {REGHA_CONF}; echo 'hook_timeout = "{value}";' >>{REGHA_CONF}
                                      reghactl apply""", "hook_timeout", value)

    def edit_config_yml(self, node):
        value = f"v{self.number}"
        return self.command(node, f"sed -i '/X-Changed/d; /^  headers:$/,+1d; s/^http:.*/&\\n  headers: {{X-Changed: [{value}]}}/' "
                            f"{CONFIG_YML}; reghactl apply", "header", value)

    def add_user(self, node):
        user, password = self.random.choice(USERS), f"password-{self.number}"
        self.passwords.append((user, password))
        return self.command(node, f"echo {password} | reghactl user add {user} --role admin --password-stdin", user, password)

    def remove_user(self, node):
        user = self.random.choice(USERS)
        return self.command(node, f"reghactl user remove {user}", user, None)

    def change_s3_keys(self, node):
        key = self.random.choice(sorted(S3_KEYS))
        node.write("/root/secret.txt", S3_KEYS[key] + "\n", 0o600)
        return self.command(node, f"reghactl setup --yes --access-key {key} --secret-file secret.txt", "S3 key", key)

    def replace_file(self, node, script, path):
        before = node.read(path)
        status, output = self.command(node, script)
        if status == 0:
            self.replaced[path].add(before)
        return status, output

    def change_certificate(self, node):
        issue_certificate(self.cluster, node)
        return self.replace_file(node, self.random.choice(("reghactl certificate install fullchain.pem privkey.pem",
                                                           "reghactl certificate install --own-ca; reghactl certificate renew")),
                                 CERTIFICATE)

    def rotate_key(self, node):
        return self.replace_file(node, "reghactl key rotate", CLUSTER_KEY)

    def add_or_remove_n4(self, node):
        is_member = self.cluster.nodes["n4"] in self.cluster.members
        script = "reghactl node remove n4" if is_member else f"reghactl node add n4 {ADDRESSES['n4']}"
        return self.command(node, script, "n4 listed", not is_member)

    def replace_node(self, node):
        """The machine is rebuilt only when no other fault is active, so that a majority always survives."""
        victim = self.random.choice([other for other in self.cluster.members if other is not node])
        victim.wipe()
        self.join(victim, node)
        return 0, ""

    CHANGES = {edit_regha_conf: 4, edit_config_yml: 3, add_user: 3, remove_user: 2, change_s3_keys: 2,
               change_certificate: 2, rotate_key: 2, add_or_remove_n4: 2, replace_node: 1}

    def join(self, machine, member):
        self.cluster.paste_join_line(member.shell(f"reghactl node replace {machine.node_name}"), machine.node_name)

    def inject(self, fault, victim, delay_s, duration_s):
        """The delays are part of the random input: they decide which step of a change the fault hits."""
        time.sleep(delay_s)
        if fault == "partition":
            victim.set_link("down")
            time.sleep(duration_s)
            victim.set_link("up")
        else:
            victim.power_off(orderly=fault == "reboot")
            victim.boot()

    def restore_down_node(self):
        if self.down:
            self.down.boot()
            self.down = None

    def observe(self, node):
        regha_conf, config_yml = node.read(REGHA_CONF), node.read(CONFIG_YML)
        accepted = [login for login in self.passwords if self.cluster.ping_status(login, node.address) == 200]
        header = self.cluster.ping(None, node.address).getheader("X-Changed")
        return {"hook_timeout": first_group(r'^hook_timeout = "(.*)"', regha_conf), "header": header,
                "S3 key": first_group(r"accesskey: '?\"?([\w-]+)", config_yml), "n4 listed": '"n4"' in regha_conf,
                **dict.fromkeys(USERS), **dict(accepted)}

    def follow_node_list(self):
        """Does what the guide asks of the operator after n4 was added or removed."""
        members, n4 = self.cluster.members, self.cluster.nodes["n4"]
        wait_for("one node list", lambda: len({node.read(REGHA_CONF) for node in members if node is not n4}) == 1 and
                 members[0].try_shell("reghactl apply --dry-run")[0] == 0, 300, 1)
        is_listed = '"n4"' in members[0].read(REGHA_CONF)
        if is_listed and (n4 not in members or '"n4"' not in n4.read(REGHA_CONF)):
            self.join(n4, members[0])
        elif is_listed:  # an interrupted removal leaves the node drained
            wait_for("n4 to be ready", lambda: n4.try_shell("reghactl ready")[0] == 0, 300, 1)
        elif n4 in members:
            members.remove(n4)
            n4.wipe()

    def settle(self):
        self.restore_down_node()
        self.follow_node_list()
        self.cluster.wait_healthy(300)
        wait_for("identical files", lambda: not differing_files(self.cluster), 120, 0.5)
        for node in self.cluster.members:
            self.model.check(self.observe(node))
            for path, contents in self.replaced.items():
                expect(node.read(path) not in contents, f"{node.node_name} has a replaced version of {path} again")

    def discard_edits(self, node):
        """Follows the guide after a failed command: discards the edit if it is still in place."""
        wait_for("the discarded edit", lambda: node.try_shell("reghactl apply --discard")[0] == 0, 300, 1)

    def step(self):
        self.number += 1
        change = self.random.choices(list(self.CHANGES), self.CHANGES.values())[0]
        fault = self.random.choices(list(FAULTS), FAULTS.values())[0]
        if change is Sequence.replace_node:
            self.settle()
        if change is Sequence.replace_node or self.down:
            fault = "none"
        victim = self.random.choice(self.cluster.members)
        if fault == "node down":
            victim.power_off(orderly=False)
            self.down = victim
        node = self.random.choice([node for node in self.cluster.members if node is not self.down and node.node_name != "n4"])
        timing, started = (self.random.uniform(0.5, 5), self.random.uniform(2, 15)), time.monotonic()
        injection = fault not in ("none", "node down") and self.pool.submit(self.inject, fault, victim, *timing)
        status, output = change(self, node)
        if injection:
            injection.result()
        say(f"    {self.number}: {change.__name__} on {node.node_name}, {fault} {victim.node_name if fault != 'none' else ''}"
            f"{f', {self.down.node_name} is down' if self.down else ''}: status {status} after {time.monotonic() - started:.0f} s"
            f"{': ' + ' '.join(output.split())[-160:] if status else ''}")
        self.outcomes["succeeded" if status == 0 else "failed"] += 1
        self.outcomes[fault] += 1
        if status != 0 and change in (Sequence.edit_regha_conf, Sequence.edit_config_yml):
            self.discard_edits(node)
        if change is Sequence.add_or_remove_n4 or self.number % CHANGES_PER_ROUND == 0:
            self.settle()
        elif self.down and self.random.random() < 0.4:
            self.restore_down_node()


def run_sequence(cluster, seed, count):
    cluster.open()
    cluster.add_s3_user("registry2", S3_KEYS["registry2"])
    cluster.paste_join_line(cluster.set_up("--no-roles --login alice"), "n2", "n3")
    cluster.trust(cluster.nodes["n1"].read("/etc/regha/ca.crt"))
    sequence, anonymous = Sequence(cluster, seed), AnonymousClient(cluster)
    cluster.callback(sequence.pool.shutdown)
    anonymous.start()
    cluster.callback(anonymous.stop)
    sequence.settle()
    for _ in range(count):
        sequence.step()
        expect(not anonymous.statuses[200], "the registry accepted an anonymous request")
    sequence.settle()
    expect(anonymous.statuses[401] and not anonymous.statuses[200], f"anonymous requests: {anonymous.statuses}")
    expect(sequence.outcomes["succeeded"] >= count // 2, f"most changes failed: {sequence.outcomes}")
    return f"{dict(sequence.outcomes)}; {anonymous.statuses[401]} anonymous requests refused, none accepted"


@pytest.mark.long
@pytest.mark.default_repeat(100)
def test_random_changes(repeat):
    with MinioCluster() as cluster:
        try:
            return run_sequence(cluster, int(os.environ.get("REGHA_SEED", "1")), repeat)
        except LabError:
            cluster.print_journals()
            raise
