# SPDX-License-Identifier: GPL-2.0-or-later
"""The manual's adoption: a docker-registry with TLS, htpasswd and 200 images becomes the recommended cluster."""

import contextlib
import ssl

import pytest

import changing_tree
from boot.move_load import Load, check_pulls
from boot.operate import CONFIG_YML, REGHA_CONF, blocks
from boot.recommended import COMMAND_TIMEOUT_S, FIRST_NODES, NAME, VIP
from boot.run import say
from oci import make_image
from paths import ROOT
from registry_client import REQUEST_ERRORS, RegistryClient, StatusError
from waiting import wait_for

pytestmark = pytest.mark.long

ADOPT, IMPORT = blocks("Take over in place", "sh", ROOT / "man/regha-legacy.7.md")
LOGIN = ("alice", "old$ecret")
HTPASSWD, OLD_DIRECTORY = "/etc/docker/registry/htpasswd", "/var/lib/docker-registry"
USERS = "alice:$2b$05$bpY7SyQMyDZQaZzxN.ba4eH8Ay87fQyyQNWAZLedJmqVovK0wSHl.\n"
IMAGE_COUNT = 200


def start_old_registry(cluster, node):
    """Debian's config.yml with a login, and with a certificate that is outside its directory. Returns a client."""
    tls = "http:\n  tls:\n    certificate: /etc/ssl/site.crt\n    key: /etc/ssl/site.key\n"
    names = f"DNS:{NAME},IP:{node.address},IP:{VIP}"
    node.write(HTPASSWD, USERS)
    node.write(
        CONFIG_YML,
        node.read(CONFIG_YML).replace("path: /etc/docker/registry\n", f"path: {HTPASSWD}\n").replace("http:\n", tls),
    )
    node.shell(
        "openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=site -days 90 "
        f"-keyout /etc/ssl/site.key -out /etc/ssl/site.crt -addext subjectAltName={names}\n"
        "chown docker-registry /etc/ssl/site.key\n"
        "systemctl unmask docker-registry; systemctl enable docker-registry; systemctl restart docker-registry"
    )
    context = ssl.create_default_context(cadata=node.read("/etc/ssl/site.crt"))
    client = RegistryClient(cluster.lan.name, f"{node.address}:5000", context, LOGIN, reuses_connection=False)

    def answers():
        with contextlib.suppress(*REQUEST_ERRORS):
            return client.tags("none") == []

    wait_for("the old registry", answers, 30, 0.2)
    return client


def kill_setup(node, condition):
    node.write("/root/adopt", f"exec {ADOPT}")
    node.write("/root/adopt.log", "")
    node.shell("systemd-run --collect --unit=adopt --property=StandardOutput=file:/root/adopt.log sh /root/adopt")
    try:
        wait_for("the moment to kill setup", condition, COMMAND_TIMEOUT_S, 0.1)
    finally:
        say(node.read("/root/adopt.log"))
    node.shell("systemctl kill --kill-who=main --signal=KILL adopt")
    wait_for("the end of setup", lambda: node.status("systemctl", "is-active", "adopt") != 0, 30)


def files_below(node, directory):
    return changing_tree.read_files(node.path(directory))


def import_volume(node):
    """A container's volume belongs to root, and here has the old images under another name."""
    volume = IMPORT.split()[-1]
    node.shell(
        f"mkdir -p {volume}/docker; cp -r old/registry {volume}/docker; chmod -R go= /var/lib/docker\n"
        f"cd {volume}/docker/registry/v2/repositories; mv team/app1 ..; rm -r *; mv ../app1 container; {IMPORT}"
    )


def test_registry_becomes_the_recommended_cluster(open_cluster):
    with open_cluster() as cluster, contextlib.ExitStack() as stack:
        cluster.boot(*FIRST_NODES)
        (first,) = cluster.members = [cluster.nodes["n1"]]
        old = start_old_registry(cluster, first)
        client = old.using(host=f"{VIP}:5000")
        images = {(f"team/app{n % 10}", f"v{n}"): make_image(f"old {n}") for n in range(IMAGE_COUNT)}
        for name, image in images.items():
            old.using(reuses_connection=True).push(*name, image)
        old_config, old_files = first.read(CONFIG_YML), files_below(first, OLD_DIRECTORY)

        # Only the VIP holds connections back while a registry restarts, so pulls at the old address can fail.
        old_load = stack.enter_context(contextlib.closing(Load(old)))
        status, output = first.try_shell(ADOPT.replace(" --adopt", ""))
        assert status == 1 and "add --adopt" in output and not old_load.failures, output
        kill_setup(first, first.path("/etc/garage.toml").exists)
        say(output := first.shell(ADOPT))
        old_load.wait_for_pushes()

        vip_load = stack.enter_context(contextlib.closing(Load(client, "vip")))
        cluster.paste_join_line(output, *FIRST_NODES[1:])
        kill_setup(first, lambda: "Switching to" in first.read("/root/adopt.log"))
        say(output := first.shell(ADOPT))
        assert "admins: alice\n" in output
        cluster.wait_healthy(90)
        assert old_files.items() <= files_below(first, OLD_DIRECTORY).items()
        first.shell(f"mv {OLD_DIRECTORY}/docker /root/old")
        figure = vip_load.check()
        old_load.check_pushes()
        check_pulls(client, {name: image.digest for name, image in images.items()})
        say(f"All images pull; at the VIP {figure}")

        assert first.read(f"/var/lib/regha-adopted{CONFIG_YML}") == old_config
        assert first.read(f"/var/lib/regha-adopted{HTPASSWD}") == USERS
        assert "Nothing to change" in first.shell(ADOPT)
        for node in cluster.members:
            assert "token" not in node.read(CONFIG_YML) and not node.path("/etc/regha/adoption").exists()
            assert all(key in node.read(REGHA_CONF) for key in ("keep_deleted", "daily_at", "require_login"))

        import_volume(first)
        assert "admins: alice\n" in first.shell("reghactl setup --yes --recommended")
        assert "regha-issuer" in first.read(CONFIG_YML)
        cluster.wait_healthy(90)
        assert client.pull("container", "v1") == client.pull("team/app1", "v1") == images["team/app1", "v1"].digest
        with pytest.raises(StatusError, match="401"):
            client.using(login=("alice", "wrong")).pull("team/app1", "v1")
        return (
            f"{IMAGE_COUNT} old images; at the old address {len(old_load.pushed)} acknowledged pushes and "
            f"{len(old_load.failures)} failed pulls; at the VIP {figure}"
        )
