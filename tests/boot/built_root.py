# SPDX-License-Identifier: GPL-2.0-or-later
"""A fresh Debian system in which a user has cloned the last commit and run README's build command.

The build runs in a chroot, because booted machines reach no mirror.
"""

import os
import shutil

from boot import toolchain
from boot.first_pull import USER, add_user, readme
from boot.nspawn_machine import cached, fresh_root, in_root, without_services
from boot.run import say
from boot.toolchain import HOST_CA_BUNDLE
from paths import ROOT
from processes import run

CLONE = f"home/{USER}/regha"
BUILD_TIMEOUT_S = 7200


def run_in_clone(root, command):
    """As the user, with this host's access to the network. There is no terminal for sudo's password."""
    environment = {
        name: value for name, value in os.environ.items() if name.endswith("_proxy") or name == "DEB_BUILD_OPTIONS"
    }
    environment["PATH"] = "/usr/sbin:/usr/bin:/sbin:/bin"
    environment |= dict.fromkeys(("CURL_CA_BUNDLE", "CARGO_HTTP_CAINFO", "SSL_CERT_FILE"), HOST_CA_BUNDLE)
    shutil.copy("/etc/ssl/certs/ca-certificates.crt", root / HOST_CA_BUNDLE[1:])
    rule = root / "etc/sudoers.d/build"
    rule.write_text(f'Defaults !fqdn, env_keep += "http_proxy https_proxy"\n{USER} ALL=NOPASSWD: ALL\n')
    path = f"{toolchain.PATH}:/usr/bin:/bin"
    script = f'mount -t proc proc /proc && cd /{CLONE} && runuser -u {USER} -- env PATH={path} sh -c "$0"'
    words = ("unshare", "--mount", "chroot", root, "sh", "-c", script, command)
    with without_services(root):
        output = run(*words, env=environment, seconds=BUILD_TIMEOUT_S)
    rule.unlink()
    return output


def add_security_updates(root, release):
    """As Debian's installer does. Debian 12 has a Rust for Garage only there."""
    mirror = run("apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian-Security").split()[0]
    (root / "etc/apt/sources.list.d/security.list").write_text(f"deb {mirror} {release}-security main\n")


def make_clone_root(root, release):
    run("cp", "-a", fresh_root(say, release), root, seconds=600)
    add_security_updates(root, release)
    toolchain.install(root, "gcc", "cmake")
    add_user(root)
    run("git", "clone", "--quiet", "--no-local", ROOT, root / CLONE, seconds=600)
    in_root(root, "chown", "-R", f"{USER}:", CLONE)


def built_root(release):
    def fill(root):
        make_clone_root(root, release)
        run_in_clone(root, readme("The first pull")[0])

    product_commit = run("git", "-C", ROOT, "log", "-1", "--format=%H", "--", ".", ":!tests")
    return cached(f"built-{release}", [product_commit, os.environ.get("DEB_BUILD_OPTIONS")], say, fill)


def find_package(root, name):
    (package,) = (root / CLONE).glob(f"{name}_*.deb")
    return package
