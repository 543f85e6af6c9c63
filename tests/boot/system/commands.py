# SPDX-License-Identifier: GPL-2.0-or-later
"""The operator of the whole-system test. Each function in COMMANDS returns false if it must be repeated."""

import contextlib
import functools
import json
import re

from boot.system.clients import PASSWORD
from boot.system.history import USER_EXISTS
from boot.system.model import RETAINED_PREFIX
from oci import make_image
from waiting import LabError, wait_for

CANNOT_START = 6
SERVICE_TIMEOUT_S = 90
SCRIPTS = {
    "apply": "echo '# edited' >>/etc/docker/registry/config.yml; trap 'reghactl apply --discard' ERR; reghactl apply",
    "certificate-renew": "reghactl certificate renew",
    "drain": "trap 'reghactl ready' EXIT; reghactl drain",
    "key-rotate": "reghactl key rotate",
    "switchover": "reghactl switchover",
}


def execute(event, node, script):
    event.status, event.detail = node.try_shell(script)
    event.error = f"status {event.status}: {event.detail[-600:]}" if event.status else ""
    return event.status == 0


def execute_between_collections(event, node, script):
    """Waits while the command cannot start, as during a scheduled run, or until a dead collector's lock expires."""

    def has_started():
        execute(event, node, script)
        return event.status != CANNOT_START and not re.search("already running|the lock expires", event.error)

    with contextlib.suppress(LabError):
        wait_for(f"the start of {script}", has_started, 180, 2)


def run_script(clients, node, name, script):
    with clients.history.record("command", name, node.node_name) as event:
        return execute(event, node, script)


def renew_certificate(clients, node):
    """The ACME server sends its challenge to the VIP."""
    script = SCRIPTS["certificate-renew"]
    if node.path("/etc/regha/certbot").exists() and not node.has_vip():
        script = f"reghactl switchover to {node.node_name}; {script}"
    return run_script(clients, node, "certificate-renew", script)


def change_user(clients, node, user, value, script):
    name = "user-add" if value else "user-remove"
    with clients.history.record("write", name, f"user {user}", value) as write:
        if not run_script(clients, node, name, script):
            write.error = "the command has failed"
    clients.log_in(user)
    return not write.error


def replace_user(clients, node):
    """Adds a user, and removes the previous one."""
    added = [write for write in clients.history.select("write", "user-add") if not write.error]
    user = f"user{len(clients.users)}"
    clients.users.append(user)
    script = f"reghactl user add {user} --role pull --password-stdin <<<{PASSWORD}"
    if not change_user(clients, node, user, USER_EXISTS, script):
        return False
    if not added:
        return True
    previous = added[-1].key.split()[1]
    return change_user(clients, node, previous, None, f"reghactl user remove {previous}")


def find_newest_expired_tag(clients):
    deleted = {write.key for write in clients.history.select("write", "delete")}
    acknowledged = {write.key for write in clients.history.select("write") if not write.error}
    for key in reversed(list(clients.images)[-40:]):
        if key.startswith(RETAINED_PREFIX) and key in acknowledged and key not in deleted:
            read = clients.pull(key)
            if not read.value and not read.error:
                return key
    return None


def undelete(clients, node):
    """May fail, because the undo period is short."""
    if key := find_newest_expired_tag(clients):
        with clients.history.record("write", "undelete", key, clients.images[key].digest) as event:
            execute_between_collections(event, node, f"reghactl undelete {key}")
        if event.status == CANNOT_START:
            event.kind = "refusal"
        clients.pull(key)
    return True


def run_collector(clients, node, name):
    with clients.history.record("command", name, node.node_name) as event:
        execute_between_collections(event, node, f"reghactl {name}")
    return not event.error


def collect(clients, node):
    return run_collector(clients, node, "gc")


def try_backup(clients, node):
    with clients.history.record("command", "backup", node.node_name) as event:
        if execute(event, node, "reghactl -j backup"):
            event.value = re.search(r'"snapshot": *"(\w+)"', event.detail)[1]
    return not event.error


def back_up(clients, node):
    """Health reports a failed backup until the next one succeeds, so the operator cannot wait for the recovery."""
    with contextlib.suppress(LabError):
        wait_for("a backup", lambda: try_backup(clients, node), 300, 10)
        return run_script(clients, node, "backup-check", "reghactl backup check; reghactl backup prune")
    return False


def push_new_image(clients):
    key = f"base/recovery:{len(clients.images)}"
    return clients.push("push", key, make_image(key)).value


def push_until_accepted(clients, _):
    with contextlib.suppress(LabError):
        return wait_for("a push", lambda: push_new_image(clients), SERVICE_TIMEOUT_S, 1)
    return False


def verify(clients, node):
    with clients.history.record("verify") as event:
        if not execute(event, node, "reghactl -j verify --deep") and event.detail.startswith("{"):
            problems = json.loads(event.detail).get("offenders", ())
            offenders = [problem for problem in problems if "count as deleted" not in problem["problem"]]
            event.value = [f"{offender['repository']}:{offender['tag']}" for offender in offenders]
            if offenders:
                event.error = ""


COMMANDS = {"user": replace_user, "undelete": undelete, "gc": collect, "backup": back_up}
COMMANDS["images"] = functools.partial(run_collector, name="images")
COMMANDS |= {name: functools.partial(run_script, name=name, script=script) for name, script in SCRIPTS.items()}
COMMANDS["certificate-renew"] = renew_certificate
DUTIES = {"push": push_until_accepted, "backup": back_up, "gc": collect}
