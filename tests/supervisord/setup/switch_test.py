# SPDX-License-Identifier: GPL-2.0-or-later
"""`reghactl adopt` on one machine whose registry was started by hand: switch_test.py PROGRAMS."""

import json
import os
import shutil
import sys

from adoption_test import CLOSED_CONFIG, HTPASSWD, LOGIN, OLD, OPEN_CONFIG, USERS, OldNode
from names_test import run_cases
from program_test import ADDRESS, NODE, images, wait_for

NAME, TREE = "registry.example.org", f"{OLD}/docker/registry/v2"
NEW_CONFIG = "/etc/regha/registry/config.yml"
ACME = "https://acme.example.org/directory"
TOKEN_AUTH = """auth:
  token:
    realm: https://%s/auth
    service: registry
    issuer: login
    rootcertbundle: /etc/ssl/own.crt
"""
APR1_USER = "carol:$apr1$Zr3kQ9xa$dOt5GPvxdnd25BbUHDl5Z0\n"


class SwitchingNode(OldNode):
    def begin(self):
        super().begin()
        for engine in ("docker", "podman"):
            (self.folder / "sbin" / engine).symlink_to("/bin/false")
        self.issue(f"DNS:{NAME}")
        self.shell("install -o docker-registry own.crt own.key /etc/ssl")
        self.other_image = images.make(self.folder, "other", [2000])
        # Other tests run registries on the same host, so only this path identifies the old one.
        self.config = self.folder / "old.yml"

    def start_old(self, config=CLOSED_CONFIG):
        self.config.write_text(config)
        self.write(HTPASSWD, USERS)
        self.shell(
            "setpriv --reuid docker-registry --regid docker-registry --clear-groups "
            f"docker-registry serve {self.config} >/dev/null 2>&1 & echo $! >/run/test/old.pid"
        )
        wait_for("the old registry", self.is_listening, 30)
        self.push("v1")

    def stop_old(self):
        self.shell("kill $(cat /run/test/old.pid); rm /run/test/old.pid")
        wait_for("the end of the old registry", lambda: not self.is_listening(), 30)

    def line(self, options="", source=None):
        return (
            f"adopt {source or self.config} --yes --vip {ADDRESS} --nodes {NODE} --directory /var/lib/images {options}"
        )

    def push_other(self, tag):
        target = f"docker://{NODE}:5000/app:{tag}"
        self.shell(f"skopeo copy -q --dest-tls-verify=false --dest-creds '{LOGIN}' oci:other {target}")

    def digests(self):
        result = json.loads(self.ctl("-j images 'app:*' 2>/dev/null"))
        return {image["tag"]: image["digest"] for image in result["images"]}


def blob_path(digest):
    return f"{TREE}/blobs/sha256/{digest[:2]}/{digest}"


def a_registry_becomes_open_only_by_choice(node):
    node.start_old(OPEN_CONFIG)
    node.refuses(node.line(), "choose open access with --open")
    assert "They need no login" in node.ctl(node.line("--open --dry-run"))
    assert "1 of the 1 users" in node.ctl(node.line(f"--users {HTPASSWD} --dry-run"))
    node.refuses(node.line(f"--open --users {HTPASSWD}"), "must not become open")
    node.refuses(node.line("--open", OLD), "give it with --port")


def weak_passwords_need_a_decision(node):
    node.start_old(OPEN_CONFIG)
    line = node.line(f"--users {HTPASSWD} --public-name {NAME}")
    node.write(HTPASSWD, USERS + APR1_USER)
    node.refuses(line, "--keep-apr1")
    assert "must also reach TCP port 5002" in node.ctl(f"{line} --keep-apr1 --dry-run")
    for password in ("secret", "abJnggxhB/yWI", "{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ="):
        node.write(HTPASSWD, f"{USERS}dave:{password}\n")
        assert password not in node.refuses(f"{line} --keep-apr1", "dave: ")


def a_token_server_stays_unless_it_has_the_registrys_name(node):
    node.start_old()
    node.stop_old()
    node.config.write_text(OPEN_CONFIG + TOKEN_AUTH % f"{NAME}:5001")
    node.refuses(node.line(f"--public-name {NAME}"), "the token server has the registry's name")
    node.config.write_text(OPEN_CONFIG + TOKEN_AUTH % "login.example.org")
    assert "the same token server" in node.ctl(node.line(f"--public-name {NAME} --dry-run"))


def only_images_that_are_known_to_be_broken_are_skipped(node):
    node.start_old()
    node.push_other("lost")
    node.shell(f"rm -r {blob_path(max(node.other_image.blobs, key=node.other_image.blobs.get))}")
    node.shell(f"cd {TREE}/repositories/app/_manifests/tags; cp -a v1 empty; : >empty/current/link")
    output = node.refuses(node.line(), "--skip-broken")
    assert "app:lost: blob" in output and "app:empty: " in output and "app:v1" not in output, output
    assert "Adopt would" in node.ctl(node.line("--skip-broken --dry-run"))
    for path in (f"{blob_path(node.image.digest)}/data", f"{TREE}/repositories/app/_manifests/tags/v1/current/link"):
        node.shell(f"mount --bind /proc/$(cat /run/test/old.pid)/mem {path}")  # A read fails with EIO.
        node.refuses(node.line("--skip-broken"), "Input/output error")
        node.shell(f"umount {path}")


def links_that_hide_images_are_refused(node):
    node.start_old()
    layer = blob_path(max(node.image.blobs, key=node.image.blobs.get))
    for path in (f"{TREE}/repositories/app", f"{TREE}/blobs", os.path.dirname(layer), layer, f"{layer}/data"):
        node.shell(f"mv {path} /var/lib/elsewhere; ln -s /var/lib/elsewhere {path}")
        node.refuses(node.line("--skip-broken"), "link")
        node.shell(f"rm {path}; mv /var/lib/elsewhere {path}")
    node.refuses(node.line(f"--directory {OLD}/new"), "in the old registry's storage")


def the_cutover_has_every_change_and_is_not_repeated(node):
    live = f"/etc/letsencrypt/live/{NAME}"
    node.shell(f"mkdir -p {live} /etc/letsencrypt/renewal; install -o docker-registry own.crt own.key {live}")
    node.write(f"/etc/letsencrypt/renewal/{NAME}.conf", f"[renewalparams]\nauthenticator = webroot\nserver = {ACME}\n")
    node.start_old(CLOSED_CONFIG.replace("/etc/ssl", live))
    for tag in ("latest", "removed", "kept"):
        node.push(tag)
    node.shell("touch /run/test/starts-regha")
    before = node.old_files()
    assert "add --cutover" in node.ctl(node.line())
    assert node.old_files() == before and node.read(HTPASSWD) == USERS
    assert ACME in node.shell("cat /etc/regha/certbot/*.ini")
    assert "adoption-unfinished" in node.shell("reghactl -j show health || true")
    node.refuses(f"import {OLD}", "finish reghactl adopt")
    node.refuses("store move --yes --directory /var/lib/other", "an adoption is unfinished")

    node.push_other("latest")
    node.shell(f"rm -r {TREE}/repositories/app/_manifests/tags/removed")
    node.stop_old()
    before = node.old_files()
    assert "All 3 tags and 2 digests are equal" in node.ctl(node.line("--cutover"))
    assert node.old_files() == before and "readonly" not in node.read(NEW_CONFIG)
    first, other = (f"sha256:{image.digest}" for image in (node.image, node.other_image))
    assert node.digests() == {"v1": first, "kept": first, "latest": other}
    node.pull("v1")
    node.push_other("kept")
    assert "has replaced" in node.ctl(node.line("--cutover"))
    assert node.digests()["kept"] == other


CASES = (
    a_registry_becomes_open_only_by_choice,
    weak_passwords_need_a_decision,
    a_token_server_stays_unless_it_has_the_registrys_name,
    only_images_that_are_known_to_be_broken_are_skipped,
    links_that_hide_images_are_refused,
    the_cutover_has_every_change_and_is_not_repeated,
)


def main():
    if os.geteuid() != 0 or not shutil.which("docker-registry") or not shutil.which("skopeo"):
        print("skipped: needs root, docker-registry and skopeo")
        return 77
    run_cases(SwitchingNode, [case for case in CASES if case.__name__ in sys.argv[2:] or not sys.argv[2:]])
    return 0


if __name__ == "__main__":
    sys.exit(main())
