# SPDX-License-Identifier: GPL-2.0-or-later
"""Changes of a config.yml that a migration has kept: its redirects with TLS, and the trial of pushes without roles."""

import contextlib
import os
import re

import pytest

import oci
import registry
import upgrade
from kept_registry import STORAGE, KeptRegistry
from lab import CLIENT, LATEST_RELEASE
from registry_client import REQUEST_ERRORS
from shared_config import ADMIN, COMMAND_S, edit, path_of, run
from upstream import Upstream
from waiting import wait_for

S3 = "  s3:\n"
ENCRYPTS = S3 + "    encrypt: true\n"  # MinIO has no key server, and refuses every write.
SERVED, REDIRECTED = (200, ""), (307, STORAGE)
LOGIN = ("alice", "chosen password")

pytestmark = pytest.mark.cluster(make=KeptRegistry)


@pytest.fixture
def node(cluster):
    wait_for("a push", lambda: can_push(cluster), 90, every=1)
    return cluster.nodes[0]


def can_push(cluster, repository="app"):
    try:
        # The client follows no redirect, so the image must have no blob that exists.
        cluster.user.push(repository, "latest", oci.image_of(oci.make_config(os.urandom(8).hex())))
    except REQUEST_ERRORS:
        return False
    return True


@contextlib.contextmanager
def applied(node, old, new, *options):
    """Provides the output of `apply`, and undoes the change."""
    edit(node, registry.PATH, old, new)
    yield run(node, "apply", *options)
    edit(node, registry.PATH, new, old)
    run(node, "apply")


def expect_rollback(cluster, node, new):
    before = path_of(node, registry.PATH).read_text()
    edit(node, registry.PATH, S3, new)
    output = run(node, "apply", status=1)
    assert re.search("rolled back.*pushes from this node fail", output), output
    assert path_of(node, registry.PATH).read_text() == before
    wait_for("a push", lambda: can_push(cluster), 90, every=1)


def test_check_pushes_without_a_login(node):
    output = run(node, "check")
    assert re.search("Pulls work at .*; pushes work", output) and "token" not in output and "containerd" not in output
    assert re.search("upload +not verified +not part of this check", run(node, "check", "--dry-run"))


def test_change_that_breaks_pushes_is_rolled_back(cluster, node):
    expect_rollback(cluster, node, ENCRYPTS)


@pytest.mark.long
def test_read_only_mode_stays(cluster, node):
    with applied(node, S3, "  maintenance: {readonly: {enabled: true}}\n" + S3) as output:
        assert re.search("Warning.*the registry is read-only", output)
        assert not can_push(cluster)


@pytest.mark.long
def test_change_to_a_cache_stays(cluster, node):
    with Upstream(cluster.listen, (CLIENT, 6080)) as upstream:
        upstream.start()
        with applied(node, "http:\n", f"proxy: {{remoteurl: 'http://{CLIENT}:6080'}}\nhttp:\n"):
            assert not can_push(cluster)
    assert can_push(cluster, "regha/any")  # The cache has replaced the probes' tag with the upstream's.


@pytest.mark.long
def test_change_stays_if_pushes_have_failed_before(cluster, node):
    with applied(node, S3, ENCRYPTS, "--force") as output:
        assert "Warning: with the change, pushes from this node fail" in output
        with applied(node, "level: warn", "level: error") as output:
            assert "with the change" not in output
        assert not can_push(cluster)


def test_certificate_ends_redirects_to_plain_http(cluster, node):
    assert cluster.request_download() == REDIRECTED
    starts = node.metric("regha_registry_starts_total")
    cluster.install_certificate()
    assert cluster.request_download() == SERVED
    assert "redirect" not in run(node, "check") + run(node, "configcheck")
    assert "redirect-unencrypted" not in node.health_codes()
    assert node.metric("regha_registry_starts_total") == starts + 1


def test_requested_redirects_stay_and_containerd_is_named(cluster, node):
    if not cluster.user.tls:
        cluster.install_certificate()
    with applied(node, S3, "  redirect: {disable: false}\n" + S3):
        assert cluster.request_download() == REDIRECTED
        assert "containerd refuses" in run(node, "check").splitlines()[-1]
        assert "containerd refuses" in node.run("reghad", "-t").stderr
        wait_for("the note", lambda: "redirect-unencrypted" in node.health_codes())
    assert cluster.request_download() == SERVED
    wait_for("the note to end", lambda: "redirect-unencrypted" not in node.health_codes())


@pytest.mark.long
def test_change_that_breaks_pushes_is_rolled_back_with_htpasswd(cluster, node):
    node.run(ADMIN, "user", "add", LOGIN[0], "--password-stdin", text_in=LOGIN[1], seconds=COMMAND_S)
    cluster.user = cluster.user.using(login=LOGIN, answers_challenge=False)
    assert re.search("requires a password.*; pushes work", run(node, "check"), re.DOTALL)
    expect_rollback(cluster, node, ENCRYPTS + "    keyid: missing\n")


class FormerKeptRegistry(upgrade.FormerCluster, KeptRegistry):
    start_and_wait = KeptRegistry.start_and_wait

    def __init__(self):
        super().__init__(build=upgrade.build(os.environ.get("REGHA_FORMER", LATEST_RELEASE), "regha-admin"))


@pytest.mark.long
@pytest.mark.cluster(make=FormerKeptRegistry)
def test_upgrade_ends_redirects_to_plain_http_without_a_change(cluster, node):
    def is_served():
        with contextlib.suppress(*REQUEST_ERRORS):
            return cluster.request_download() == SERVED

    cluster.install_certificate()
    upgrade.replace(cluster, node, upgrade.COMING)
    wait_for("a download without a redirect", is_served, 90, every=3)  # A pause lets the registry restart.
    cluster.wait_in_sync()
    assert not node.ctl_json("show", "registries")[0]["drifted"]
