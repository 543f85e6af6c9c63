# SPDX-License-Identifier: GPL-2.0-or-later
"""Changes of `allowed_networks` and of certbot's settings while n3 is down."""

import pytest

from default_cluster import RolesCluster
from denied_client import stays_denied
from lab import CLIENT
from shared_config import REGHA_CONF, edit, path_of, run
from waiting import wait_for

pytestmark = [pytest.mark.cluster(make=RolesCluster), pytest.mark.steps, pytest.mark.long]

CERTBOT_FILES = """mkdir -p /run/le/renewal /run/le/accounts/127.0.0.1/dir/1f; cd /run/le
    printf '%s\\n' [renewalparams] 'authenticator = standalone' 'server = https://127.0.0.1/dir' 'account = 1f' \\
        'required_profile = shortlived' >renewal/a.conf
    for part in regr private_key meta; do echo $part >accounts/127.0.0.1/dir/1f/$part.json; done"""


def test_list_needs_force_and_binds_the_returning_node(cluster):
    first, _, third = cluster.nodes
    third.stop(60)
    edit(first, REGHA_CONF, "config = ", "allowed_networks = ( ); config = ")
    wait_for("the refusal", lambda: first.ctl("apply", "--dry-run", check=False).returncode == 6, 60, 0.5)
    assert "would keep its former allowed_networks" in run(first, "apply", status=6)
    run(first, "apply", "--force")
    with stays_denied(cluster.client.inside_network, [(CLIENT, third.address, 5000)]):
        third.start()
        wait_for("the registry", lambda: ":5000 " in third.run("ss", "-ltn").stdout, 90, 0.3)
    edit(first, REGHA_CONF, "allowed_networks = ( ); ", "")
    run(first, "apply")


def test_repeated_import_keeps_the_acme_account(cluster):
    first, _, third = cluster.nodes
    command = ("certificate", "certbot", "--from", "/run/le/renewal/a.conf", "--name", "a.test")
    first.run("sh", "-ec", CERTBOT_FILES)
    run(first, *command)
    third.stop(60)
    run(first, *command, "--name", "b.test")
    assert path_of(first, "/etc/regha/certbot/registry.account").exists()
    assert "shortlived" in path_of(first, "/etc/regha/certbot/registry.ini").read_text()
