# SPDX-License-Identifier: GPL-2.0-or-later
"""A third-party token server, set up as regha-security(7) describes. Distribution's own one grants NAME/* to NAME."""

import base64
import json

import pytest

import client_programs
import guide
import images
import registry
from cluster import REGISTRY
from default_cluster import DefaultCluster
from shared_config import REGHA_CONF, edit, path_of, run
from waiting import wait_for

SECURITY = guide.PAGE.with_name("regha-security.7.md")
DIRECTORY = "/etc/docker/registry"
PASSWORD, HASH = "secret", "$2b$04$hdK.BA1ZLbXPjtOrfX0EJ.TC8uTiXwDOboXH2N5mW1vNx8c6G2PWG"

pytestmark = [pytest.mark.long, pytest.mark.steps, pytest.mark.cluster(make=DefaultCluster)]


def start_servers(cluster):
    program = client_programs.build(*client_programs.TOKEN_SERVER) / "token-server"
    (cluster.shared / "users").write_text("".join(f"{name}:{HASH}\n" for name in ("lab", "other", "regha")))
    script = f"""openssl ecparam -name prime256v1 -genkey -noout -out /media/signing.key
                 openssl req -x509 -key /media/signing.key -subj /CN=tokens -days 2 -out {DIRECTORY}/token.crt"""
    cluster.nodes[0].run("sh", "-ec", script)
    options = (
        "-addr :5001 -realm lab -issuer auth.example.org -key /media/signing.key -passwd /media/users "
        f"-tlscert {DIRECTORY}/tls.crt -tlskey {DIRECTORY}/tls.key"
    )
    return {node: node.spawn(program, *options.split(), log=node.log("token")) for node in cluster.nodes}


def list_signing_key(cluster):
    """Distribution 3 does not derive the key IDs that this server uses."""
    node = cluster.nodes[0]
    url = f"https://{node.address}:5001/token/?service=registry"
    token = json.loads(node.run("curl", "-fsSk", "--user", f"lab:{PASSWORD}", url).stdout)["access_token"]
    header = json.loads(base64.urlsafe_b64decode(token.partition(".")[0] + "=="))
    node.write(f"{DIRECTORY}/keys.json", json.dumps({"keys": [header["jwk"]]}))
    edit(node, registry.PATH, "  token:\n", f"  token:\n    jwks: {DIRECTORY}/keys.json\n")
    assert "with the change" not in run(node, "apply")


def copy(cluster, words, user):
    words.insert(words.index("copy") + 1, f"--{'dest' if 'docker:' in words[-1] else 'src'}-creds={user}:{PASSWORD}")
    return cluster.client.run(*words, check=False, seconds=120)


def pulls(cluster):
    return copy(cluster, images.pull_words(cluster.image, REGISTRY, cluster.shared / "pulled"), "lab").returncode == 0


def test_clients_use_the_server(cluster):
    node, cluster.servers = cluster.nodes[0], start_servers(cluster)
    section = guide.blocks("EXTERNAL TOKEN SERVER", "yaml", page=SECURITY)[0].replace(":5001/auth", ":5001/token/")
    section = section.replace("/etc/regha/ldap", DIRECTORY)
    text = path_of(node, registry.PATH).read_text()
    edit(node, registry.PATH, text[text.index("auth:") :], section)
    node.write("/etc/regha/credentials/tokens", f"regha:{PASSWORD}\n", 0o600)
    edit(node, REGHA_CONF, 'mode = "active-active";', 'mode = "active-active"; credentials = "tokens";')
    output = run(node, "apply")
    if node.ctl("check", check=False).returncode != 0:
        assert "manifest: HTTP 401" in output
        list_signing_key(cluster)
    cluster.image = images.make(cluster.shared, "app", [100_000])
    assert "denied" in copy(cluster, images.push_words(cluster.image, REGISTRY), "other").stderr
    assert copy(cluster, images.push_words(cluster.image, REGISTRY), "lab").returncode == 0
    assert pulls(cluster)
    probe_image = [*images.push_words(cluster.image, REGISTRY)[:-1], f"docker://{REGISTRY}/regha/any:latest"]
    assert copy(cluster, probe_image, "regha").returncode == 0
    wait_for("the verdict", lambda: node.ctl_json("show", "registries")[0]["pull_check"] == "works", 60, 1)
    assert "public-url-failing" not in node.health_codes()
    assert "manage its users on that server" in run(node, "user", "add", "bob", status=6)


def test_recommended_setup_keeps_the_server(cluster):
    node = cluster.nodes[1]
    before = path_of(node, registry.PATH).read_text()
    run(node, "setup", "--yes", "--recommended")
    assert path_of(node, registry.PATH).read_text() == before
    assert not node.run("ss", "-Hltn", "sport = :5002").stdout
    assert pulls(cluster)


def test_vip_leaves_a_dead_server(cluster):
    cluster.wait_all_serve()
    active = cluster.wait_primary(60)
    cluster.servers[active].stop()
    cluster.wait_primary(60, other_than=active)
    wait_for("a pull", lambda: pulls(cluster), 60)
