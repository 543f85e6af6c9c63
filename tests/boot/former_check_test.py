# SPDX-License-Identifier: GPL-2.0-or-later
"""While clients work, commands and `reghactl nagios` exit with 0, as in 0.5.0, which had no client check.

Each test first runs with the package of 0.5.0 itself, to show what that release did. `-k current` omits those runs.
"""

import pytest

import upstream
from boot.mistakes import one_node
from boot.mistakes.kinds import SKOPEO_ADDRESS
from boot.package import released_package
from boot.recommended import CLIENT_ADDRESS, NAME
from waiting import wait_for

pytestmark = pytest.mark.long


class HtmlUpstream(upstream.Upstream):
    def answer(self, method, path, authorization):
        if path != "/v2/":
            return super().answer(method, path, authorization)
        return 200, {"Docker-Distribution-Api-Version": "registry/2.0", "Content-Type": "text/html"}, b""


@pytest.fixture(scope="module", params=["0.5.0", "current"])
def cluster(request, open_cluster):
    is_current = request.param == "current"
    package = request.getfixturevalue("package") if is_current else released_package("66119ef2")
    with open_cluster(one_node.OneNodeCluster, package=package, has_check=is_current) as cluster:
        yield cluster.create()


@pytest.fixture
def set_rules(cluster):
    def set_rules(text):
        cluster.node.write("/root/rules.conf", text)
        cluster.node.shell("reghactl proxy rules rules.conf")

    cluster.wait_verified()
    yield set_rules
    cluster.node.shell("reghactl proxy rules --off")


def test_wider_hiding_rule_stays(cluster, set_rules):
    set_rules("location = /v2/_catalog { return 404; }")
    assert cluster.can_pull("internal/app")
    set_rules("location ~ ^/v2/(?!$|team/) { return 404; }")
    assert not cluster.can_pull("internal/app")
    cluster.expect_no_alarm()


def test_refusal_of_pushes_may_have_status_404(cluster, set_rules):
    limit = f"limit_except GET {{ allow {SKOPEO_ADDRESS}; deny all; }}"
    set_rules(f"error_page 403 =404 /missing; location /v2/ {{ {limit} proxy_pass https://$regha_upstream; }}")
    cluster.expect_no_alarm()


@pytest.mark.parametrize("name", one_node.HARMLESS)
def test_refusal_at_another_server_raises_no_alarm(cluster, name):
    with one_node.HARMLESS[name](cluster):
        cluster.expect_no_alarm()


def test_upstream_may_send_any_content_type(cluster):
    with HtmlUpstream(cluster.listen, (CLIENT_ADDRESS, 8443)) as server:
        cluster.node.write("/root/upstream.crt", server.use_tls(cluster.directory, f"IP:{CLIENT_ADDRESS}").read_text())
        server.start()
        options = "--port 5003 --upstream-ca upstream.crt"
        cluster.node.shell(f"reghactl cache add hub https://{CLIENT_ADDRESS}:8443 {options}")
        cluster.wait_healthy()
        cluster.skopeo.shell(f"skopeo copy --src-cert-dir /opt/trusted docker://{NAME}:5003/library/app:v1 dir:/opt/a")
        cluster.node.shell("reghactl nagios")


def test_upgrade_ends_the_alarm_for_a_refusal(open_cluster, package):
    with open_cluster(one_node.OneNodeCluster, package=released_package("00b6d25a")) as cluster:
        node = cluster.create().node
        with one_node.HARMLESS["reverse proxy admits only some repositories"](cluster):
            wait_for("the false alarm of 0.6.0", lambda: node.status("reghactl", "nagios") == 1, 120, 1)
            wait_for("its cause", lambda: cluster.read_verdict("pull").startswith("fails"), 120, 1)
            node.install_package(package)
            cluster.expect_no_alarm()
