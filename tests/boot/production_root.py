# SPDX-License-Identifier: GPL-2.0-or-later
"""The system of a production machine: ufw, needrestart in automatic mode, ssh keys for root, and a local mirror."""

import shutil

from boot.nspawn_machine import PACKAGES_DIGEST, cached, codename, in_root, make_root, without_services
from boot.run import say
from processes import run

INSTALLED = ("ufw", "needrestart", "python3-certbot")  # The last one saves each machine the compilation of its modules.
MIRRORED = ("nginx", "certbot", "libc6")
MIRROR = "srv/mirror"
CONFIGURE = f"""
echo 'deb [trusted=yes] file:/{MIRROR} ./' >/etc/apt/sources.list
apt-get update -q
echo '$nrconf{{restart}} = "a";' >/etc/needrestart/conf.d/automatic.conf
ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519
cp /root/.ssh/id_ed25519.pub /root/.ssh/authorized_keys
echo "10.0.0.* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >/root/.ssh/known_hosts
"""


def make_production_root():
    def fill(root):
        run("cp", "-a", make_root(say), root, seconds=600)
        shutil.copy("/etc/resolv.conf", root / "etc")
        install = ("apt-get", "install", "-qy", "--no-install-recommends")
        with without_services(root):
            in_root(root, "apt-get", "update", "-q")
            in_root(root, *install, "libc6", *INSTALLED)
        (root / MIRROR / "partial").mkdir(parents=True)
        in_root(root, *install, "--download-only", "--reinstall", "-o", f"Dir::Cache::Archives=/{MIRROR}", *MIRRORED)
        (root / MIRROR / "Packages").write_text(run("dpkg-scanpackages", ".", cwd=root / MIRROR))
        (root / "etc/resolv.conf").unlink()
        in_root(root, "sh", "-ec", CONFIGURE)

    return cached(f"production-{codename()}-{PACKAGES_DIGEST}", [INSTALLED, MIRRORED, CONFIGURE], say, fill)
