# SPDX-License-Identifier: GPL-2.0-or-later
"""A minimal Debian system with a few more packages, which knows no mirror and no name server."""

from boot.nspawn_machine import BASE, cached, fresh_root, in_root, without_services
from boot.run import say
from processes import run


def offline_root(release, packages, debootstrap_options):
    def fill(root):
        run("cp", "-a", fresh_root(say, release, *debootstrap_options), root, seconds=600)
        with without_services(root):
            in_root(root, "apt-get", "update", "-q")
            in_root(root, "apt-get", "install", "-qy", "--no-install-recommends", *packages)
        in_root(root, "sh", "-ec", "apt-get clean; rm -r /var/lib/apt/lists/* /etc/apt/sources.list /etc/resolv.conf")
        (root / "etc/machine-id").write_text("")

    return cached(f"offline-{release}-{packages[0]}", [BASE, packages, *debootstrap_options], say, fill)
