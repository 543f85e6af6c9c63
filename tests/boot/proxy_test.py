# SPDX-License-Identifier: GPL-2.0-or-later
"""The recommended cluster with nginx on every node, as the guides set it up, and clients that reach only port 443.

The web interface is Joxit's if REGHA_JOXIT names its source directory.
"""

import contextlib
import functools
import itertools
import re
import shutil
import ssl
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

import engines
import guide
import web_interface
from boot.client_machine import JOBS, ClientMachine, find_basic_programs, printed_commands
from boot.operate import REGHA_CONF, follow, under_load
from boot.recommended import CLIENT_ADDRESS, NAME, VIP, find_join_line
from boot.run import say
from oci import digest, make_image
from processes import run
from registry_client import REQUEST_ERRORS, authorization
from waiting import wait_for

ON_ONE_NODE = "reghactl user enable-roles --node-proxy"
ORIGIN = f"https://{NAME}"
FIREWALL = f"""add table ip site; add chain ip site out {{ type filter hook output priority 0; }};
    add rule ip site out ip daddr {VIP} tcp dport != 443 reject"""
# Without its program, nginx stays down although systemd restarts it.
FAULTS = {
    "killed": ("chmod -x /usr/sbin/nginx; systemctl kill -s KILL regha-proxy", "connection refused"),
    "hung": ("systemctl kill -s STOP regha-proxy", "no TLS handshake"),
}

pytestmark = pytest.mark.long


@functools.cache
def find_nginx():
    engines.unpack("nginx", "nginx")
    return f"{engines.UNPACKED}/usr/sbin/nginx"


def install_nginx(node):
    """The machines have no package source, so nginx's program is copied."""
    shutil.copy(find_nginx(), node.path("/usr/sbin"))


def install_proxy(node):
    install_nginx(node)
    node.shell(f"systemctl enable --now regha-proxy; echo {VIP} {NAME} >>/etc/hosts")


@pytest.fixture(scope="module")
def cluster(open_cluster):
    find_nginx()
    with open_cluster() as cluster:
        node = cluster.create("--public-name", NAME).members[0]
        keys = 'anonymous_repositories = ( "public/*" ); trusted_proxies = ( "10.0.0.208/30" );'
        node.write(REGHA_CONF, node.read(REGHA_CONF).replace(" config = ", f" {keys} config = "))
        node.shell("reghactl apply")
        status, output = node.try_shell(ON_ONE_NODE)
        assert status == 6 and "n1 does not answer HTTPS on port 443" in output, output
        cluster.on_all(install_proxy)
        with under_load(cluster):
            node.shell(ON_ONE_NODE)
            web_interface.unpack(node.path("/root"), web_interface.JOXIT)
            node.shell(web_interface.PREPARATION + web_interface.PUBLICATION)
        run("ip", "netns", "exec", cluster.lan.name, "nft", FIREWALL)
        cluster.client = cluster.client.using(host=f"{VIP}:443", reuses_connection=False)
        cluster.push("public/tool", "latest")
        yield cluster


@pytest.fixture(autouse=True)
def healthy(cluster):
    cluster.wait_healthy()


def health(node):
    return node.output("reghactl", "show", "health")[1]


def page_start(node):
    return re.sub("<.*?>", "", re.search("<p><b>.*", node.http_get("/")[1])[0])


def measure_outage(cluster, inject_fault):
    """Returns the time from the fault until the first of 8 successive pulls has succeeded. They reach every node."""
    client, started = cluster.client.using(timeout_s=1.5), time.monotonic()

    def time_of_success():
        with contextlib.suppress(*REQUEST_ERRORS):
            client.pull("public/tool", "latest")
            now = time.monotonic()
            for _ in range(7):
                client.pull("public/tool", "latest")
            return now

    inject_fault()
    seconds = wait_for("pulls", time_of_success, 60, 0.1) - started
    say(f"clients were served again after {seconds:.1f} s")
    cluster.push("after", "fault")
    return seconds


def list_healing_nodes(observer):
    """Returns all nodes that show "healing" until the cluster is healthy."""
    names = set()

    def is_healthy():
        names.update(re.findall(r"(?m)^(n\d).* healing ", observer.run("reghactl", "show", "cluster")))
        return observer.status("reghactl", "nagios") == 0

    wait_for("a healthy cluster", is_healthy, 360, 0.3)
    return names


def test_docker_and_crane(cluster):
    with ClientMachine(find_basic_programs()) as client:
        client.start(cluster.lan, "10.0.0.201").shell(f"nft '{FIREWALL}'")
        client.start_docker()
        client.paste(printed_commands(cluster.members[1]), cluster.client.login[1])
        assert client.environment["REGISTRY"] == NAME
        client.run_job(JOBS["docker"])
        client.run_job("rm ~/.docker/config.json; crane auth login $REGISTRY -u admin -p $PASSWORD; " + JOBS["crane"])


def test_login_limits_apply_to_each_client(cluster):
    def guess(source, number):
        headers = authorization(("nobody", f"guess {number}")) | {"X-Forwarded-For": f"192.0.2.{number}"}
        return cluster.client.using(host=VIP, source=source).send("GET", "/auth/token", headers=headers).status

    client, trusted_proxy = "10.0.0.202", "10.0.0.209"
    for address in (client, trusted_proxy):
        run("ip", "-n", cluster.lan.name, "address", "add", f"{address}/32", "dev", "lo")
    assert 429 in {guess(client, number) for number in range(60)}
    assert {guess(CLIENT_ADDRESS, number) for number in range(60, 66)} == {401}
    assert {guess(trusted_proxy, number) for number in range(70, 130)} == {401}
    for node in cluster.members:
        assert f"address={client}" in node.run("journalctl", "-u", "regha-issuer")


def test_download_is_admitted_once(cluster):
    def listed_ports():
        sets = cluster.on_all(lambda node: node.shell("nft list set inet regha_admit transfers_ipv4"))
        return re.findall(rf"(?:{VIP}|127[\d.]+) \. (443|5000)\b", "".join(sets))

    def has_listed_download():
        cluster.pull("public/tool", "latest")  # The list is renewed with the allowance, which requests use up.
        return "443" in listed_ports()

    image = make_image("large", 30_000_000)
    cluster.client.push("large", "latest", image)
    with cluster.client.command("large") as command:
        response = command.begin_download(digest(image.blobs[-1]))
        wait_for("the stalled download", has_listed_download, 60, 0.1)
        assert "5000" not in listed_ports()
        assert response.read() == image.blobs[-1]


def test_planned_restarts_fail_no_request(cluster):
    has_ended, failures, numbers = threading.Event(), [], itertools.count()

    def push():
        tag = f"v{next(numbers)}"
        cluster.client.push("restarts", tag, make_image(tag))

    def pull():
        cluster.client.pull("public/tool", "latest")

    def request_late():
        """nginx has accepted the connection before the hold, and gets the request during the restart."""
        with cluster.client.command("public/tool") as command:
            time.sleep(0.5)
            command.request("HEAD", "manifests/latest", 200)

    def repeat(transfer):
        count = 0
        while not has_ended.wait(0.05):
            count += 1
            try:
                transfer()
            except REQUEST_ERRORS as error:
                failures.append(f"{time.strftime('%T')} {transfer.__name__}: {error!r}")
        return count

    transfers = [push, push, pull, pull] + [request_late] * 4
    with ThreadPoolExecutor(len(transfers)) as pool:
        results = pool.map(repeat, transfers)
        try:
            for node in itertools.islice(itertools.cycle(cluster.members), 25):
                node.shell("sleep 2; reghactl -t 90s registry restart")  # The pause lets held clients return.
        finally:
            has_ended.set()
    counts = list(results)
    assert not failures, "\n".join(failures)
    assert min(counts) > 1
    return f"{sum(counts[:2])} pushes, {sum(counts[2:4])} pulls and {sum(counts[4:])} late requests"


def test_renewal_reaches_every_nginx(cluster):
    unverified = cluster.client.using(tls=ssl._create_unverified_context())

    def certificate(node, port):
        return unverified.using(host=f"{node.address}:{port}").certificate()

    former, mistyped = certificate(cluster.members[0], 443), cluster.members[2]
    mistyped.shell("mkdir -p /etc/nginx/regha.d; echo 'typo;' >/etc/nginx/regha.d/site.conf")
    with under_load(cluster):
        cluster.members[1].shell("reghactl certificate renew --force")
        wait_for("the note", lambda: "has not loaded the registry's current certificate" in health(mistyped), 60, 1)
        mistyped.shell("rm /etc/nginx/regha.d/site.conf")
    for node in cluster.members:
        wait_for("the reload", lambda node=node: former != certificate(node, 443) == certificate(node, 5000), 90, 1)


def test_check_accepts_the_previous_certificate_of_one_nginx(cluster):
    """The drained node's requests are balanced across the other two, whose keys differ."""
    drained, current, outdated = cluster.members
    triggers, key_file = "regha-proxy-update.path regha-proxy-update.timer", "/run/regha/proxy/tls.pem"
    with contextlib.ExitStack() as undo:
        undo.callback(outdated.shell, f"systemctl start {triggers} regha-proxy-update.service")
        outdated.shell(f"systemctl stop {triggers}")
        current.shell("reghactl certificate renew")
        former_key = outdated.shell(f"openssl pkey -pubout -in {key_file}")
        wait_for("a new key", lambda: current.shell(f"openssl pkey -pubout -in {key_file}") != former_key)
        undo.callback(drained.shell, "reghactl ready")
        drained.shell("reghactl drain")
        for _ in range(20):
            assert "Pulls and pushes work" in drained.shell("reghactl check")


def test_rules_of_the_guide_log_requests(cluster):
    node = cluster.members[0]
    node.write("/root/rules.conf", guide.blocks("Add nginx rules", "nginx", "10.0.0.")[0])
    node.shell(guide.blocks("Add nginx rules")[0])

    def is_logged():
        cluster.pull("public/tool", "latest")
        return "/v2/public/tool/" in node.run("journalctl", "-t", "nginx")

    wait_for("the access log", is_logged, 60, 0.5)
    node.shell("reghactl proxy rules --off")


def test_drain_waits_for_uploads(cluster):
    chunk, chunk_count = bytes(32768), 50

    def slow_body():
        for _ in range(chunk_count):
            time.sleep(0.2)
            yield chunk

    def upload(number):
        with cluster.client.command(f"slow/{number}") as command:
            command.finish_upload(command.start_upload(), digest(chunk * chunk_count), slow_body())

    def has_upload():
        sockets = run("ss", "-N", node.name, "-Hti", "state", "established", "sport = 443")
        return re.search(r"bytes_received:\d{5}", sockets)

    node = cluster.active()
    with ThreadPoolExecutor(16) as pool:
        uploads = pool.map(upload, range(16))
        wait_for("an upload on the node", has_upload, 30, 0.1)
        with under_load(cluster):
            node.shell("reghactl -t 2m drain; systemctl restart regha-proxy; reghactl ready")
        list(uploads)


@pytest.mark.parametrize("is_active", [True, False], ids=["active", "backup"])
@pytest.mark.parametrize("fault", FAULTS)
def test_nginx_fails(cluster, fault, is_active):
    command, cause = FAULTS[fault]
    node, other, _ = sorted(cluster.members, key=lambda member: member.has_vip() != is_active)
    try:
        assert measure_outage(cluster, lambda: node.shell(command)) < 10
        issue = rf"{node.node_name}.*nginx.*{cause}.*proxy-down"
        wait_for("the cause", lambda: re.search(issue, health(other)), 30, 0.5)
        assert "proxy-down" in health(node).splitlines()[0], health(node)
    finally:
        node.shell("chmod +x /usr/sbin/nginx; systemctl restart regha-proxy")


@pytest.mark.parametrize("unit", ["regha-issuer", "regha-registry@*"], ids=["issuer", "registry"])
def test_server_behind_nginx_hangs(cluster, unit):
    node = next(member for member in cluster.members if not member.has_vip())
    pid = node.show_json("registries")[0]["pid"]
    try:
        measure_outage(cluster, lambda: node.shell(f"systemctl kill -s STOP '{unit}'"))
        assert node.status("reghactl", "nagios") != 0 or node.show_json("registries")[0]["pid"] != pid
    finally:
        node.try_shell(f"systemctl kill -s CONT '{unit}'")


def test_upgrade_and_reboot_fail_no_transfer(cluster):
    node = cluster.active()
    with under_load(cluster):
        node.shell("/usr/lib/regha/after-install --restart; reghactl wait 4m redundant")
        node.shut_down()
        node.power_on()


def test_wrong_dns_record_moves_no_vip(cluster):
    node = cluster.active()
    wait_for("the verdict", lambda: page_start(node) == f"{NAME} Pulls work Pushes work", 120, 1)
    wait_for("the probe", lambda: re.search(r"registry-realm.* up ", node.run("reghactl", "show", "probes")), 60, 1)
    hosts = node.read("/etc/hosts")
    node.write("/etc/hosts", hosts.replace(VIP, CLIENT_ADDRESS))
    try:
        wait_for("the issue", lambda: re.search("degraded.*connection.*public-url-failing", health(node)), 120, 1)
        assert page_start(node) == f"{NAME} Pulls fail Pushes fail"
        assert cluster.active() is node
        node.shell("systemctl restart reghad")
        wait_for("the issue again", lambda: re.search("degraded.*public-url-failing", health(node)), 120, 1)
        node.shell("reghactl wait 4m redundant")
    finally:
        node.write("/etc/hosts", hosts)
    cluster.wait_healthy()


def test_web_interface_before_and_after_a_power_failure(cluster):
    for name in ("payroll", "billing"):
        cluster.client.push(name, "latest", make_image(name))
    node = cluster.active()
    other = next(member for member in cluster.members if member is not node)
    with web_interface.Browser(VIP, ("ip", "netns", "exec", cluster.lan.name)) as browser:
        browser.start().check_anonymous_view(ORIGIN, "payroll")
        browser.login = cluster.client.login
        browser.find_and_delete(ORIGIN, "payroll")
        assert measure_outage(cluster, node.cut_power) < 10
        browser.find_and_delete(ORIGIN, "billing")
        assert browser.prompt_count == 1
    assert cluster.client.tags("payroll") == cluster.client.tags("billing") == []
    assert node.node_name in health(other).splitlines()[0]
    node.power_on()
    assert list_healing_nodes(other) == {node.node_name}


def test_backup_loses_power(cluster):
    node = next(member for member in cluster.members if not member.has_vip())
    assert measure_outage(cluster, node.cut_power) < 10
    assert node.node_name in health(cluster.active()).splitlines()[0]
    node.power_on()


def test_joining_node_starts_its_proxy(cluster):
    cluster.boot("n4")
    node, output = cluster.nodes["n4"], follow("Add a node", cluster.nodes["n2"])
    status, refusal = node.try_shell(find_join_line(output))
    assert status != 0 and "install nginx" in refusal, refusal
    install_nginx(node)
    cluster.paste_join_line(output, "n4")
    wait_for("the probe", lambda: re.search(r"registry-proxy.* up ", node.run("reghactl", "show", "probes")), 60, 1)


def test_return_to_the_former_ports(cluster):
    run("ip", "netns", "exec", cluster.lan.name, "nft", "delete table ip site")
    cluster.client = cluster.client.using(host=f"{VIP}:5000")
    with under_load(cluster):
        cluster.members[0].shell(f"reghactl user enable-roles --host {NAME}")
        cluster.on_all(lambda node: node.shell("systemctl disable --now regha-proxy"))
    wait_for("the verdict", lambda: page_start(cluster.members[0]) == f"{NAME}:5000 Pulls work Pushes work", 120, 1)


@contextlib.contextmanager
def reverse_proxy(cluster, directory):
    """The guide's nginx for another host, at CLIENT_ADDRESS."""
    node = cluster.members[0]
    (directory / "regha-ca.crt").write_text(node.run("reghactl", "certificate", "ca"))
    shutil.copy(node.path("/etc/docker/registry/tls.crt"), directory / "fullchain.pem")
    shutil.copy(node.path("/etc/docker/registry/tls.key"), directory / "privkey.pem")
    paths = "".join(f"{kind}_temp_path {kind};" for kind in ("client_body", "proxy", "fastcgi", "scgi", "uwsgi"))
    (server,) = guide.blocks("Reverse proxy", "nginx", "10.0.0.")
    config = directory / "nginx.conf"
    config.write_text(f"daemon off; pid pid; events {{}} http {{ access_log off; {paths} {server} }}")
    words = ["ip", "netns", "exec", cluster.lan.name, find_nginx(), "-e", "stderr", "-p", directory, "-c", config]
    with subprocess.Popen(words) as process:
        try:
            yield
        finally:
            process.terminate()


def test_health_names_a_stopped_reverse_proxy(cluster, tmp_path):
    node = cluster.members[0]
    node.write("/etc/hosts", node.read("/etc/hosts").replace(VIP, CLIENT_ADDRESS))
    with reverse_proxy(cluster, tmp_path):
        node.shell(f"reghactl user enable-roles --proxy {ORIGIN}")
        wait_for("the probe", lambda: page_start(node) == f"{NAME} Pulls work Pushes work", 120, 1)
        status, output = node.try_shell(ON_ONE_NODE)
        assert status == 6 and "still leads to the reverse proxy" in output, output
        active = cluster.active()
    wait_for("the issue", lambda: re.search("degraded.*pulls fail at .*connection refused", health(node)), 60, 1)
    assert cluster.active() is active
    cluster.pull("public/tool", "latest")
