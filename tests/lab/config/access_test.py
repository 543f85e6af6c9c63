# SPDX-License-Identifier: GPL-2.0-or-later
"""The counts of clients' requests and their health codes, on one node with nginx.

tests/boot/client_results_test.py has more faults, with real clients on three nodes.
"""

import contextlib
import functools
import os
import re

import pytest

import registry
from lab import CLIENT, VIP
from node_proxy import OneNode
from oci import digest
from shared_config import REGHA_CONF, SharedCluster, edit, run
from token_client import TokenClient
from waiting import wait_for

REQUESTS, SOCKET = "regha_client_requests_total", "/run/regha/reghad/access.sock"
LARGE = os.urandom(3 << 20)

pytestmark = pytest.mark.cluster(make=OneNode)


@pytest.fixture
def node(cluster):
    return cluster.nodes[0]


def read_counts(node):
    pattern = rf'{REQUESTS}{{registry="registry",operation="(.*)",source="(.*)",result="(.*)"}}'
    found = {re.fullmatch(pattern, series): value for series, value in node.metrics().items()}
    return {" ".join(match.groups()): value for match, value in found.items() if match}


@contextlib.contextmanager
def expect_counts(cluster, expected):
    """A last request with a result of its own shows that all earlier records have arrived."""
    node = cluster.nodes[0]

    def read_settled_counts():
        before = node.metric(REQUESTS, operation="delete", result="challenge")
        assert cluster.admin.send("DELETE", f"{cluster.admin.url}/v2/app/manifests/v1").status == 401
        wait_for("the last record", lambda: node.metric(REQUESTS, operation="delete", result="challenge") > before, 30)
        return read_counts(node)

    first = read_settled_counts()
    yield
    increases = {name: count - first[name] for name, count in read_settled_counts().items() if count != first[name]}
    assert increases == {"delete registry challenge": 1, **expected}


def test_only_the_requests_of_clients_are_counted(cluster, node):
    expected = {
        "push-blob registry success": 3,
        "push-manifest registry success": 1,
        "pull-manifest registry success": 2,
        "pull-manifest registry not-found": 1,
        "pull-manifest proxy invalid": 1,
    }
    direct = TokenClient(cluster.client, f"https://{VIP}:5000", cluster.admin.login, node.etc / "regha/ca.crt")
    direct.realm, url = cluster.admin.realm, cluster.admin.url
    with expect_counts(cluster, expected):
        bytes_before = node.metric("regha_client_bytes_total", operation="push-blob")
        assert cluster.admin.push("app", LARGE) == 201
        assert [cluster.admin.pull("app"), direct.pull("app"), direct.pull("missing")] == [200, 200, 404]
        assert cluster.admin.send("GET", url + "/v2/app/manifests/v1", {"Content-Length": "x"}).status == 400
        assert cluster.admin.send("GET", url + "/web/v2/app/manifests/v1", cluster.admin.basic()).status == 404
        assert "Pulls and pushes work" in run(node, "check")
    assert node.metric("regha_client_bytes_total", operation="push-blob") - bytes_before == len(LARGE)
    assert node.metric("regha_client_request_duration_seconds_count", operation="pull-manifest") == 2
    entry = (
        f'msg="tag or manifest changed" action=write address={CLIENT} digest=.* repository=app tag=latest user=admin'
    )
    wait_for("the entry of the push", lambda: re.search(entry, node.log_text()), 30)


def test_other_users_cannot_report_requests(cluster, node):
    record = "500\t1\t1\t192.0.2.9\tvalid\t\tx\t\t\tGET\t/v2/app/manifests/v1"
    script = f"import socket, sys; socket.socket(1, socket.SOCK_DGRAM).sendto(sys.argv[1].encode(), {SOCKET!r})"
    with expect_counts(cluster, {"pull-manifest proxy failed": 1}):
        for user, header in (
            ("nobody", "registry"),
            ("nobody", "<190>nginx"),
            ("regha-proxy", "registry"),
            ("regha-proxy", "<190>nginx"),
        ):
            node.run("setpriv", "--reuid", user, "/usr/bin/python3", "-c", script, f"{header}: {record}")


def fail_until(node, attempt, level, code):
    """Returns the message of the issue."""

    def find_issue():
        attempt()
        issues = node.ctl_json("show", "health")
        return next((issue["what"] for issue in issues if (issue["level"], issue["code"]) == (level, code)), None)

    return wait_for(f"{level}: {code}", find_issue, 180, 1)


def pull_large_blob(cluster, name):
    return cluster.admin.request("GET", f"/v2/{name}/blobs/{digest(LARGE)}", (f"repository:{name}:pull",)).status


def wait_until_served(cluster, code):
    def has_ended():
        assert cluster.admin.push("app", LARGE) == 201 and pull_large_blob(cluster, "app") == 200
        return code not in cluster.nodes[0].health_codes()

    wait_for(f"the end of {code}", has_ended, 180, 1)


def test_size_limit_is_named_although_the_check_passes(cluster, node):
    def push():
        assert cluster.admin.push_blob("app", LARGE) == 413
        assert cluster.admin.push("app") == 201

    pid = node.ctl_json("show", "registries")[0]["pid"]
    error_page = "error_page 413 /error; location = /error { return 413; }"
    cluster.set_rules(f"client_max_body_size 2m; access_log /dev/null; {error_page}")
    message = fail_until(node, push, "note", "clients-refused")
    pattern = r"clients' pushes are refused \(upload data: status 413 from the proxy, \d+ times in .*\); latest: app by"
    assert re.fullmatch(f"{pattern} admin from {CLIENT}", message)
    output = run(node, "check")
    assert "status 413" in output and "[clients-refused]" in output and "pushes work" not in output
    assert [row["code"] for row in node.ctl_json("check")["clients"]] == ["clients-refused"]
    wait_for("the status page", lambda: "but clients are refused" in node.http("GET", 9651, "/").body, 30)
    run(node, "nagios")
    run(node, "proxy", "rules", "--off")
    wait_until_served(cluster, "clients-refused")
    assert node.holds_vip() and node.ctl_json("show", "registries")[0]["pid"] == pid


@pytest.mark.long
def test_unreadable_blob_degrades_with_a_second_repository(cluster, node):
    def pull(*names):
        assert all(pull_large_blob(cluster, name) == 500 for name in names)

    assert [cluster.admin.push(name, LARGE) for name in ("app", "other")] == [201, 201]
    (directory,) = cluster.shared.glob(f"registry/docker/registry/v2/blobs/*/*/{digest(LARGE)[7:]}")
    directory.chmod(0)
    assert "permission denied" in fail_until(node, lambda: pull("app"), "note", "clients-failing")
    run(node, "nagios")
    fail_until(node, lambda: pull("app", "other"), "degraded", "clients-failing")
    assert "[clients-failing]" in run(node, "check", status=1) and "pulls fail" in run(node, "nagios", status=1)
    directory.chmod(0o755)
    wait_until_served(cluster, "clients-failing")
    assert node.holds_vip()


@pytest.mark.long
@pytest.mark.cluster(make=functools.partial(SharedCluster, ("n1",), registry_version=3), group="versions")
def test_figures_are_absent_with_distribution_2(cluster, node):
    wait_for("the figures", lambda: read_counts(node), 30)
    edit(node, REGHA_CONF, registry.PROGRAMS[3], registry.PROGRAMS[2])
    run(node, "apply")
    wait_for("the figures to disappear", lambda: not any("regha_client_bytes" in name for name in node.metrics()), 90)
    assert cluster.serves() and not read_counts(node)
    wait_for("a page without figures", lambda: "<dt>Pulls" not in node.http("GET", 9651, "/").body, 90)
