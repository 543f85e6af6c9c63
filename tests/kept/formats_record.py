# SPDX-License-Identifier: GPL-2.0-or-later
"""Records the part "formats" for make.py: the files of `reghactl adopt`, of two sites and of a large store."""

import json
import pathlib

from kept import recovery_stage, script
from kept.recovery_record import OLD_LOGIN, OLD_USERS, Pusher, fill_old_registry
from kept.recovery_stage import BACKUP, NEW_STORE, SETUP, SITE_CERTIFICATE, STORE, TREE
from kept.stage import check
from lab import VIP

CACHED_MANIFESTS_MIN = 1000
APR1_LOGIN, APR1_USER = "carol:secret", "carol:$apr1$Zr3kQ9xa$dOt5GPvxdnd25BbUHDl5Z0\n"
ADOPT = (
    f"reghactl adopt {STORE} --yes --vip {VIP} --nodes n1=192.0.2.11 --directory {NEW_STORE} --port 5000 "
    f"--certificate {SITE_CERTIFICATE} --certificate-key /etc/ssl/site.key --users /etc/ssl/site.users --keep-apr1"
)
CERTBOT = (
    "echo token >/tmp/dns.ini; reghactl -j certificate certbot --name registry.example.org "
    "--server https://acme.example.org/directory --authenticator dns-ovh --credentials /tmp/dns.ini"
)


class Stage(recovery_stage.Stage):
    directory = "formats"

    def blob(self, root: str, digest: str) -> pathlib.Path:
        name = digest.removeprefix("sha256:")
        return self.path(f"{root}/{TREE}/blobs/sha256/{name[:2]}/{name}/data")


def record_main_site(nodes: Stage, facts: dict) -> None:
    """team/main has moved since the only snapshot. A check has found a damaged layer in a copy of the backup."""
    nodes.erase()
    facts["admin"] = "admin:" + nodes.shell_json(f"{SETUP} --directory {STORE} -j")["password"]
    nodes.serve()
    facts["recovery_key"] = nodes.shell_json(f"mkdir {BACKUP}; reghactl -j backup init {BACKUP}")["recovery_key"]
    pusher = Pusher(nodes.log_in(facts["admin"]))
    manifest = pusher.push_blobs("team/second")
    pusher.push("team/second", "latest", manifest)
    pusher.push("team/main", "latest")
    nodes.shell("reghactl backup")
    nodes.save("backup", BACKUP)
    facts["saved"] = dict(pusher.images)
    pusher.push("team/main", "latest")
    nodes.save("main-site")

    facts["damaged"] = manifest["layers"][0]["digest"]
    layer = nodes.blob(BACKUP, facts["damaged"])
    layer.write_bytes(layer.read_bytes()[::-1])
    nodes.shell("! reghactl backup check")
    facts["checked"] = nodes.shell_json("reghactl -j backup list")["checked"]
    nodes.save("damaged-backup", BACKUP)


def record_large_store(nodes: Stage, facts: dict) -> None:
    """A collection has saved the cache of the manifests."""
    pusher = Pusher(nodes.log_in(facts["admin"]))
    pusher.push_each_kind()
    facts["cached"] = sorted(pusher.images.values())
    manifest = pusher.push_blobs("many")
    for number in range(CACHED_MANIFESTS_MIN):
        pusher.push("many", "", manifest | {"annotations": {"number": str(number)}})
    nodes.shell("reghactl gc")
    check("the cache", nodes.path(f"{STORE}/{TREE}/regha/gc-manifests").exists())
    facts["large_images"] = nodes.shell_json("reghactl -j images")["images"]
    nodes.save("large-store", STORE)


def record_second_site(nodes: Stage, facts: dict) -> None:
    """It is promoted, moves team/second, and is demoted again."""
    nodes.load("backup")
    nodes.shell(f"{SETUP} --directory {STORE}")
    nodes.serve()
    nodes.shell(f"reghactl backup follow {BACKUP}; reghactl backup")
    nodes.save("second-site")
    nodes.shell("reghactl backup promote --key-stdin", facts["recovery_key"])
    Pusher(nodes.log_in(facts["admin"])).push("team/second", "latest")
    nodes.shell(f"reghactl backup init {BACKUP} --key-stdin; reghactl backup demote", facts["recovery_key"])
    nodes.save("demoted-backup", BACKUP)


def record_adoption(nodes: Stage, facts: dict) -> None:
    """Only the cutover is missing. One user has an apr1 hash, and certbot has a DNS plugin."""
    facts.update(adopted=fill_old_registry(nodes), logins=[OLD_LOGIN, APR1_LOGIN])
    nodes.path("/etc/ssl/site.users").write_text(OLD_USERS + APR1_USER)
    nodes.shell(ADOPT)
    nodes.serve()
    nodes.shell(f"{ADOPT}; {CERTBOT}")
    nodes.save("adoption")
    nodes.shell(f"{ADOPT} --cutover")
    fields = script.run(nodes.nodes[0], nodes.samples)
    (nodes.samples / "fields.txt").write_text("\n".join(["# JSON fields that commands.txt prints.", *fields, ""]))


def record(kept: pathlib.Path, tree: pathlib.Path) -> None:
    facts = {}
    with Stage(kept, tree / "build") as nodes:
        for step in (record_adoption, record_main_site, record_large_store, record_second_site):
            step(nodes, facts)
    (nodes.samples / "facts.json").write_text(json.dumps(facts, indent=1) + "\n")
