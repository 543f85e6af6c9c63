# SPDX-License-Identifier: GPL-2.0-or-later
"""etc/before-upgrade, beside the latest release's reghad, stops exactly the upgrades that need an edit first."""

import os

import pytest

import lab
from boot.package import released_package
from paths import ROOT
from processes import run
from supervisord.admin.stage import YAML, open_stage

pytestmark = [pytest.mark.root, pytest.mark.plain, pytest.mark.usefixtures("build")]

COMMAND = 'command = ( "/usr/bin/docker-registry", "serve", "{bundle}/registry.yml" );'
OPEN = f"{COMMAND} require_login = false;"
BUCKET = "storage: {s3: {bucket: b, region: r, accesskey: a, secretkey: s, regionendpoint: 'http://127.0.0.1:9000'}}\n"
DIRECTORY = "storage: {filesystem: {rootdirectory: /srv}}\n"
LOGIN = "auth: {htpasswd: {realm: r, path: /etc/docker/registry/htpasswd}}\n"
CACHE = f"{DIRECTORY}proxy:\n  remoteurl: http://127.0.0.1:1\n"
UPSTREAM_LOGIN = "  username: u\n  password: p\n"
SECOND_NODE = '{ name = "n2"; address = "192.0.2.12"; }'
WITNESS = '{ name = "n2"; address = "192.0.2.12"; witness = true; }'

CASES = {
    "login": (COMMAND, BUCKET + LOGIN, SECOND_NODE, None),
    "open": (COMMAND, BUCKET, SECOND_NODE, "require_login = false"),
    "open_by_choice": (OPEN, BUCKET, SECOND_NODE, None),
    "cache": (COMMAND, CACHE, SECOND_NODE, None),
    "cache_with_an_upstream_login": (COMMAND, CACHE + UPSTREAM_LOGIN, SECOND_NODE, "require_login = false"),
    "cache_for_one_network": (
        f'{COMMAND} allowed_networks = ( "192.0.2.0/24" );',
        CACHE + UPSTREAM_LOGIN,
        SECOND_NODE,
        None,
    ),
    "directory": (OPEN, DIRECTORY, SECOND_NODE, 'store.kind = "directory"'),
    "declared_directory": (f'{OPEN} store = {{ kind = "directory"; }};', DIRECTORY, SECOND_NODE, None),
    "balanced_directory": (f'{OPEN} mode = "active-active"; share = true;', DIRECTORY, SECOND_NODE, None),
    "directory_beside_a_witness": (OPEN, DIRECTORY, WITNESS, None),
}


@pytest.fixture(scope="module")
def stage():
    with open_stage() as stage:
        run("dpkg-deb", "--extract", released_package(lab.LATEST_RELEASE), stage.directory / "former")
        yield stage


def configure(stage, keys, config, second_node=SECOND_NODE, http=""):
    stage.reset(f"version: 0.1\n{config}http:\n  addr: :5000\n{http}")
    stage.path("/etc/docker/registry/htpasswd").touch()
    stage.path("/etc/regha/regha.conf").write_text(
        f'nodes = ( {{ name = "n1"; address = "192.0.2.11"; }}, {second_node} );\n'
        'virtual_routers = ( { vrid = 51; addresses = ( "192.0.2.101" ); version = 2; advert_interval = "1s";\n'
        '    legacy_password = "secret"; } );\n'
        f'registries = ( {{ config = "{YAML}"; {keys} }} );\n'
    )
    stage.sh("former/usr/sbin/reghad -t")


def check(stage, variables="", programs="$PWD/former/usr/sbin", action="upgrade"):
    """Returns the script's demands."""
    before = stage.files()
    done = stage.sh(f"{variables} PATH={programs}:$PATH {ROOT}/etc/before-upgrade {action}", None)
    assert stage.files() == before and (done.returncode != 0) == bool(done.stderr), done.stderr
    return done.stderr


@pytest.mark.parametrize("case", CASES)
def test_it_stops_if_this_release_would_refuse_the_files(stage, case):
    keys, config, second_node, step = CASES[case]
    configure(stage, keys, config, second_node)
    demands, validation = check(stage), stage.sh("reghad -t", None)
    if step:
        assert step in demands and validation.returncode != 0 and step in validation.stderr, (demands, validation)
    else:
        assert not demands and validation.returncode == 0, (demands, validation.stderr)


def test_it_stops_if_the_program_is_the_default(stage):
    configure(stage, "", BUCKET + LOGIN)
    assert "would move to Distribution 3" in check(stage)
    assert not check(stage, action="install")
    assert not check(stage, programs="/usr/local/sbin"), "this release has made the change already"


def test_it_stops_for_the_drain_timeout_of_an_early_setup(stage):
    configure(stage, OPEN, BUCKET, http="  draintimeout: 30s # what has begun is finished when the address moves\n")
    assert "draintimeout to 1h" in check(stage)
    configure(stage, OPEN, BUCKET, http="  draintimeout: 30s\n")
    assert not check(stage)


def test_it_stops_for_nginx_rules_until_the_operator_confirms(stage):
    configure(stage, OPEN, BUCKET + "x:\n  nodeproxy: true\n")
    assert not check(stage)
    rules = stage.path("/etc/nginx/regha.d/local.conf")
    os.makedirs(rules.parent, exist_ok=True)
    rules.write_text("deny all;\n")
    try:
        assert "only port 443" in check(stage)
        assert not check(stage, "REGHA_CLIENTS_USE_443=yes")
    finally:
        rules.unlink()
