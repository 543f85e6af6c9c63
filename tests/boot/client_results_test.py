# SPDX-License-Identifier: GPL-2.0-or-later
"""Health names the errors that the nodes keep sending to a logged-in client, and ignores those that clients cause."""

import contextlib
import dataclasses
import functools
import itertools
import json
import pathlib
import re
import time
from collections.abc import Callable

import pytest

from boot.client_machine import DockerMachine, printed_commands
from boot.faults import repeated
from boot.mistakes.kinds import ONE_NODE, SKOPEO_ADDRESS, Mistake, config, local_rules, rules
from boot.nspawn_machine import NUMBERS
from boot.operate import CONFIG_YML, printed_password, use_node_proxy
from boot.recommended import CLIENT_ADDRESS, VIP
from boot.traffic import Traffic
from oci import LAYER_BYTES, descriptor, digest, make_image
from processes import run
from registry_client import REQUEST_ERRORS, HungUp, StatusError, authorization
from waiting import wait_for

pytestmark = pytest.mark.long

FAILING, REFUSED = "clients-failing", "clients-refused"
DETECTION_LIMIT_S = 120
RECOVERY_LIMIT_S = 120  # Shorter than EXPIRY_LIMIT_S, so that only successful requests can end an issue in time.
EXPIRY_LIMIT_S = 360
OBSERVATION_S = 45  # An issue needs errors over 30 s.
SLOW_PAUSE_S = 12
LARGE_BYTES = 12_000_000
PORTS = (443, 5000)
ANONYMOUS_ADDRESS = "10.0.0.202"  # The issuer limits the failed logins of each address.
REPOSITORY = "team/app"
IMAGE = make_image(REPOSITORY)
PROXY_PASS = "proxy_pass https://$regha_upstream;"


class Client(DockerMachine):
    """Each transfer returns the exit status and the output. Each push has a new layer on the base layer of IMAGE."""

    def _copy(self, source, target):
        options = "--command-timeout 60s copy --quiet --preserve-digests"
        return self.try_shell(f"rm -rf /var/lib/containers; skopeo {options} {source} {target}")

    def skopeo_pull(self, port=443):
        return self._copy(f"docker://{VIP}:{port}/{REPOSITORY}:v1", "dir:/opt/pulled")

    def skopeo_push(self, port=443, name=REPOSITORY + ":new", layer_bytes=LAYER_BYTES, foreign_url=None):
        """A number replaces {} in `name`."""
        number = next(NUMBERS)
        image = make_image(REPOSITORY, layer_bytes + number)
        manifest = json.loads(image.manifest)
        if foreign_url:
            layer = descriptor("application/vnd.oci.image.layer.nondistributable.v1.tar+gzip", b"foreign")
            manifest["layers"].append(layer | {"urls": [foreign_url]})
        self.shell("rm -rf /opt/new; mkdir /opt/new; cat >/opt/new/manifest.json", json.dumps(manifest))
        for blob in image.blobs:
            pathlib.Path(f"/proc/{self.pid}/root/opt/new", hex_digest(blob)).write_bytes(blob)
        return self._copy("dir:/opt/new", f"docker://{VIP}:{port}/{name.format(number)}")

    def docker_pull(self):
        return self.try_shell("docker image prune --all --force; docker pull $REGISTRY/docker/app:v1")

    def docker_push(self):
        image = "$REGISTRY/docker/app:new"
        return self.try_shell(f"cd /opt; date +%N >data; tar -c data | docker import - {image}; docker push {image}")


def hex_digest(data):
    return digest(data).removeprefix("sha256:")


def pull(**options):
    return functools.partial(Client.skopeo_pull, **options)


def push(**options):
    return functools.partial(Client.skopeo_push, **options)


@dataclasses.dataclass(frozen=True)
class Fault:
    cause: Mistake | str  # A string is the path of a stored object that gets damaged.
    transfer: Callable
    status: int
    pause_s: float = 1
    message: str = ""  # What the client prints, if it omits the status.
    is_policy: bool = False  # The registry refuses the manifest with status 500.


def quota(free_bytes):
    used = """$(garage json-api GetBucketInfo '{"globalAlias": "registry"}' | grep -m1 '"bytes"' | tr -dc 0-9)"""
    command = "garage bucket set-quotas registry --max-size"
    return Mistake(f"{command} $(({used} + {free_bytes}))", f"{command} none")


def with_scripts(mistake, script, repair):
    return Mistake(f"{mistake.script}; {script}", f"{repair}; {mistake.repair}", mistake.where)


# The client check has missed these.
KNOWN_FAULTS = {
    "body_limit": Fault(rules("client_max_body_size 10m;"), push(layer_bytes=LARGE_BYTES), 413),
    "query_filter": Fault(rules('if ($args ~* "digest=sha256%3A") { return 403; }'), push(), 403),
    "suffix_filter": Fault(
        local_rules(r"location ~ \.(bak|old)$ { return 404; }"), push(name=f"{REPOSITORY}:v1.old"), 404
    ),
    "class_policy": Fault(
        config("$a policy: {repository: {classes: [plugin]}}"), push(), 403, message="does not allow image manifest"
    ),
    "bucket_quota": Fault(quota(LARGE_BYTES // 3), push(name="team/new{}:v1", layer_bytes=LARGE_BYTES), 500),
}
# Chosen by a model that had not read the code that counts the results.
INDEPENDENT_FAULTS = {
    "downloads_denied": Fault(
        local_rules(f"location ~ /blobs/sha256 {{ deny {SKOPEO_ADDRESS}; {PROXY_PASS} }}"), Client.docker_pull, 403
    ),
    "retired_namespace": Fault(rules("location /v2/team/ { return 410; }"), pull(), 410, SLOW_PAUSE_S),
    "media_type_filter": Fault(
        local_rules("if ($content_type ~ vnd.docker.distribution) { return 415; }"), Client.docker_push, 415
    ),
    "token_scope_filter": Fault(local_rules('if ($args ~ "scope=[^&]*team[^&]*push") { return 403; }'), push(), 403),
    "dead_upstream_on_one_node": Fault(
        dataclasses.replace(local_rules("location /v2/team/ { proxy_pass http://127.0.0.1:5999; }"), where=ONE_NODE),
        pull(),
        502,
    ),
    "upload_timeout": Fault(
        local_rules(f"location ~ ^/v2/team/.*/uploads/. {{ proxy_read_timeout 1ms; {PROXY_PASS} }}"), push(), 504
    ),
    "unwritable_body_buffer": Fault(
        with_scripts(
            local_rules("proxy_request_buffering on; client_body_buffer_size 2m;"),
            "chmod 500 /run/regha-proxy/body",
            "chmod 700 /run/regha-proxy/body",
        ),
        push(layer_bytes=LARGE_BYTES // 3),
        500,
    ),
    "foreign_layer_policy": Fault(
        Mistake(
            config("$a validation: {manifests: {urls: {allow: [former.invalid]}}}").script,
            config(f"s/former.invalid/{CLIENT_ADDRESS}/").script,
        ),
        push(port=5000, foreign_url=f"https://{CLIENT_ADDRESS}/layer"),
        500,
        is_policy=True,
    ),
    "damaged_tag_link": Fault(
        f"repositories/{REPOSITORY}/_manifests/tags/v1/current/link", pull(port=5000), 500, SLOW_PAUSE_S
    ),
    "damaged_layer_link": Fault(
        f"repositories/{REPOSITORY}/_layers/sha256/{hex_digest(IMAGE.blobs[1])}/link", push(port=5000), 500
    ),
}
FAULTS = KNOWN_FAULTS | INDEPENDENT_FAULTS


@pytest.fixture(scope="module")
def cluster(recommended):
    use_node_proxy(recommended)
    recommended.members[0].write("/root/rules.conf", "add_header X-Robots-Tag noindex always;\n")
    recommended.client.push(REPOSITORY, "v1", IMAGE)
    run("ip", "-n", recommended.lan.name, "address", "add", f"{ANONYMOUS_ADDRESS}/32", "dev", "lo")
    return recommended


@pytest.fixture(scope="module")
def client(cluster):
    with Client() as client:
        client.start(cluster.lan, SKOPEO_ADDRESS).start_docker()
        client.paste(printed_commands(cluster.members[0]), cluster.client.login[1])
        for host in (f"{VIP}:{port}" for port in PORTS):
            client.write(f"/etc/containers/certs.d/{host}/ca.crt", cluster.members[0].read("/etc/regha/ca.crt"))
            client.shell(f"skopeo login --username admin --password-stdin {host}", cluster.client.login[1])
        client.push_new("v1")
        yield client


@pytest.fixture(autouse=True)
def starts_without_issue(cluster, client):
    """A failed case can leave an issue behind."""

    def is_clear():
        return client.skopeo_pull()[0] == client.skopeo_push()[0] == 0 and not find_issues(cluster)

    wait_for("a working client and no issue", is_clear, EXPIRY_LIMIT_S, 1)
    cluster.wait_healthy()


def read_health(cluster, nodes=None):
    lists = cluster.on_all(lambda node: json.loads(node.output("reghactl", "-j", "show", "health")[1]), nodes)
    return list(itertools.chain(*lists))


def find_issues(cluster, nodes=None):
    return [issue for issue in read_health(cluster, nodes) if issue["code"] in (FAILING, REFUSED)]


def read_placement(cluster):
    """The Active node and the registries' processes."""
    return cluster.active().node_name, cluster.on_all(lambda node: node.show_json("registries")[0]["pid"])


def has_status(text, status):
    return re.search(rf"\b{status}\b", text)


@contextlib.contextmanager
def damaged(cluster, path):
    node = cluster.members[0]
    settings = dict(re.findall(r"^ +(\w+): '?([^'\n]*)'?$", node.read(CONFIG_YML), re.M))
    curl = f"""ip netns exec {node.name} curl -sSf --noproxy * --aws-sigv4 aws:amz:{settings["region"]}:s3
        -u {settings["accesskey"]}:{settings["secretkey"]} -H x-amz-content-sha256:UNSIGNED-PAYLOAD
        {settings["regionendpoint"]}/{settings["bucket"]}/docker/registry/v2/{path}""".split()
    content = run(*curl)
    try:
        run(*curl, "-X", "PUT", "--data-binary", content[: len(content) // 2])
        yield
    finally:
        run(*curl, "-X", "PUT", "--data-binary", content)


@contextlib.contextmanager
def made(cluster, mistake):
    with contextlib.ExitStack() as repairs:
        for node in cluster.members[:1] if mistake.where == ONE_NODE else cluster.members:
            repairs.callback(node.shell, mistake.repair)
            node.shell(mistake.script)
        yield


def wait_for_error(client, fault):
    def has_failed():
        status, output = fault.transfer(client)
        outputs.append(output)
        return status != 0 and has_status(output, fault.message or fault.status)

    outputs = []
    try:
        wait_for("the client's error", has_failed, 60, fault.pause_s)
    finally:
        print(*outputs[-1:])


def wait_for_issue(cluster, fault, ends_at):
    code = FAILING if fault.status >= 500 and not fault.is_policy else REFUSED
    while True:
        issues = find_issues(cluster)
        assert time.monotonic() < ends_at, f"no {code} with status {fault.status}: {read_health(cluster)}"
        assert all(issue["level"] == "note" for issue in issues if issue["code"] == REFUSED), issues
        for issue in issues:
            if issue["code"] == code and has_status(issue["what"], fault.status):
                return issue
        time.sleep(1)


@pytest.mark.parametrize("name", FAULTS)
def test_health_names_the_fault(cluster, client, name):
    fault, placement = FAULTS[name], read_placement(cluster)
    with (made if isinstance(fault.cause, Mistake) else damaged)(cluster, fault.cause):
        started = time.monotonic()
        wait_for_error(client, fault)
        with repeated(lambda _: fault.transfer(client), fault.pause_s):
            issue = wait_for_issue(cluster, fault, started + DETECTION_LIMIT_S)
            seconds = time.monotonic() - started
            for node in cluster.members:
                what = f"{issue['code']} in the check of {node.node_name}"
                wait_for(what, lambda: issue["code"] in node.try_shell("reghactl check")[1], 30, 1)

    def has_recovered():
        return fault.transfer(client)[0] == 0 and not find_issues(cluster)

    wait_for("a working client and the end of the issue", has_recovered, RECOVERY_LIMIT_S, 0.2)
    if "reghactl apply" not in str(fault.cause):  # A change of config.yml restarts the registries.
        assert read_placement(cluster) == placement
    return f"after {seconds:.0f} s: {issue['level']}: {issue['what']}"


def observe(cluster, action, nodes=None):
    """Repeats the action, and yields each issue that a node reports meanwhile."""
    ends_at = time.monotonic() + OBSERVATION_S
    while time.monotonic() < ends_at:
        action()
        yield from find_issues(cluster, nodes)


def expect_no_issue(cluster, action, nodes=None):
    assert next(observe(cluster, action, nodes), None) is None


def on_both_ports(client):
    return [client.using(host=f"{VIP}:{port}") for port in PORTS]


def expect_status(statuses, function, *arguments):
    with pytest.raises(StatusError) as error:
        function(*arguments)
    assert error.value.status in statuses, error.value


def forge_token(cluster):
    """A real token with a wrong signature."""
    path = f"/auth/token?service=regha-issuer&scope=repository:{REPOSITORY}:pull,push"
    response = cluster.client.using(host=VIP).send("GET", path, headers=authorization(cluster.client.login))
    token = json.loads(response.body)["token"]
    return f"Bearer {token[:-12]}AAAAAAAA{token[-4:]}"


# The request line without its version, and further headers.
BAD_REQUESTS = (
    (f"GET /v2/{REPOSITORY}/manifests/v1", ""),
    (f"POST /v2/{REPOSITORY}/blobs/uploads/", ""),
    (f"PATCH /v2/{REPOSITORY}/blobs/uploads/none?_state=none", ""),
    (f"GET /auth/token?service=regha-issuer&scope=repository:{REPOSITORY}:pull", ""),
    (f"TRACE /v2/{REPOSITORY}/manifests/v1", ""),
    (f"BREW /v2/{REPOSITORY}/manifests/v1", ""),
    ("PUT /index.html", ""),
    ("GET /v2/UPPER/blobs/sha256:short", ""),
    ("GET /v2/%zz/manifests/v1", ""),
    (f"GET /v2/{'a' * 70_000}/manifests/v1", ""),
    (f"GET /v2/{REPOSITORY}/manifests/v1", f"Cookie: {'a' * 70_000}\r\n"),
    (f"PUT /v2/{REPOSITORY}/manifests/v1", "Content-Length: -1\r\n"),
    (f"PUT /v2/{REPOSITORY}/manifests/v1", "Transfer-Encoding: unknown\r\n"),  # Status 501.
    ("POST /auth/token", "Content-Length: 1000000\r\n"),
)
INVALID_LOGINS = {
    "no_login": lambda _: "",
    "malformed_token": lambda _: "Bearer none",
    "forged_token": forge_token,
    "wrong_password": lambda _: authorization(("admin", "wrong"))["Authorization"],
}


@pytest.mark.parametrize("name", INVALID_LOGINS)
def test_bad_requests_raise_no_issue(cluster, name):
    login, statuses = INVALID_LOGINS[name](cluster), set()
    common_headers = f"Host: {VIP}\r\n" + (f"Authorization: {login}\r\n" if login else "")

    def send_all():
        for client in on_both_ports(cluster.client.using(source=ANONYMOUS_ADDRESS, timeout_s=1)):
            for line, headers in BAD_REQUESTS:
                with contextlib.suppress(OSError), contextlib.closing(client.connect()) as connection:
                    connection.send(f"{line} HTTP/1.1\r\n{common_headers}{headers}\r\n".encode())
                    statuses.update(map(int, connection.sock.recv(12).split()[1:]))

    expect_no_issue(cluster, send_all)
    assert statuses >= {400, 401, 405, 413, 414, 501} and min(statuses) == 400
    return f"statuses {sorted(statuses)}"


def test_missing_rights_and_tags_raise_no_issue(cluster):
    output = cluster.members[0].shell("reghactl user add reader --role pull --repository 'team/*'")
    reader = cluster.client.using(login=("reader", printed_password(output)))

    def request_all():
        for client in on_both_ports(reader):
            expect_status((401, 403), client.push, REPOSITORY, "v2", IMAGE)
            expect_status((401, 403), client.delete, REPOSITORY, IMAGE.digest)
            expect_status((401, 403), client.pull, "docker/app", "v1")
            expect_status((404,), client.pull, REPOSITORY, "missing")
            expect_status((404,), client.pull, REPOSITORY, digest(b"missing"))
            expect_status((404,), client.pull, "team/missing", "v1")

    expect_no_issue(cluster, request_all)


def test_cancelled_transfers_raise_no_issue(cluster):
    large = make_image("large", LARGE_BYTES)
    cluster.client.push("large", "v1", large)

    def interrupted_body():
        yield bytes(1_000_000)
        raise HungUp

    def cancel_all():
        for client in on_both_ports(cluster.client):
            with client.command("large") as command:
                command.begin_download(digest(large.blobs[-1])).close()
            with client.command("large") as command, pytest.raises(HungUp):
                command.patch(command.start_upload(), interrupted_body())
            for step in ("HEAD", "POST", "PUT .*/blobs/", "PUT .*/manifests/"):
                with contextlib.suppress(HungUp):
                    client.using(hang_up=(step, 0.003)).push("large", "v2", make_image(str(next(NUMBERS))))
            for step in ("GET .*/manifests/", "GET .*/blobs/"):
                with contextlib.suppress(HungUp):
                    client.using(hang_up=(step, 0.001)).pull("large", "v1")

    expect_no_issue(cluster, cancel_all)


def test_one_damaged_image_degrades_no_node(cluster, client):
    def pull_damaged():
        for port in PORTS:
            status, output = client.skopeo_pull(port)
            assert status != 0 and has_status(output, 500), output

    name = hex_digest(IMAGE.manifest)
    with damaged(cluster, f"blobs/sha256/{name[:2]}/{name}/data"):
        assert {issue["level"] for issue in observe(cluster, pull_damaged)} <= {"note"}
        for node in cluster.members:
            node.shell("reghactl nagios; reghactl check")


def test_failover_under_load_raises_no_issue(cluster):
    def transfer():
        with contextlib.suppress(*REQUEST_ERRORS):
            cluster.client.using(host=f"{VIP}:5000", timeout_s=2).pull(REPOSITORY, "v1")

    active = cluster.active()
    with contextlib.closing(Traffic(cluster)) as traffic:
        assert not traffic.take_failures()
        active.cut_power()
        try:
            expect_no_issue(cluster, transfer, [node for node in cluster.members if node is not active])
            assert cluster.active() is not active
        finally:
            active.power_on()
        wait_for("reghad", lambda: active.status("reghactl", "show", "info") == 0, 60, 0.5)
        expect_no_issue(cluster, transfer)
