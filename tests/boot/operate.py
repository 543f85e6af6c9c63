# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs the procedures of regha-operate(7) and regha-recover(7) on booted machines, exactly as printed."""

import contextlib
import re
import shutil
import ssl
import textwrap

import changing_tree
import engines
import registry
from boot.recommended import NAME, VIP
from boot.run import expect
from boot.traffic import Traffic
from paths import ROOT
from processes import run
from waiting import wait_for

REGHA_CONF, CONFIG_YML = "/etc/regha/regha.conf", "/etc/docker/registry/config.yml"
OPERATE = ROOT / "man/regha-operate.7.md"
RECOVER = ROOT / "man/regha-recover.7.md"
CLUSTER_KEY = "/etc/regha/cluster.key"
CONFIG_DIRECTORIES = ("etc/regha", "etc/docker/registry")
# Root's own state, the files of one node, and saved copies
LOCAL_FILE = re.compile(r"^etc/regha/(shared|local)/|\.(unpublished|before-setup|dpkg-dist)")


def section(heading, page=None):
    text = page.read_text() if page else OPERATE.read_text() + RECOVER.read_text()
    match = re.search(rf"^#+ {re.escape(heading)}\n(.*?)^#+ ", text, re.M | re.S)
    expect(match, f"the guide has no heading {heading}")
    return match[1]


def blocks(heading, language, page=None):
    """The code blocks in that language below a heading of the guide."""
    found = re.findall(r"```(\w*)\n(.*?) *```", section(heading, page), re.S)
    found = [textwrap.dedent(block) for kind, block in found if kind == language]
    expect(found, f"the guide has no {language} block below {heading}")
    return found


def guide(heading):
    """The command lines in the ```sh blocks below a heading of the guide."""
    return "".join(blocks(heading, "sh")).splitlines()


def inline(heading, start):
    """The first code span below a heading that begins with `start`."""
    return " ".join(re.search(rf"`({re.escape(start)}[^`]*)`", section(heading))[1].split())


def follow(heading, node):
    """Runs a procedure on one node, and returns its output."""
    return node.shell("".join(blocks(heading, "sh")))


def config_files(node):
    """{path: content} of the configuration files that all members must share."""

    def is_shared(file):
        return not LOCAL_FILE.search(str(file.relative_to(node.root)))

    return {
        str(file.relative_to(node.root)): content
        for directory in CONFIG_DIRECTORIES
        for file, content in changing_tree.read_files(node.root / directory, is_shared).items()
    }


def differing_files(cluster):
    first, *others = (config_files(node).items() for node in cluster.members)
    return sorted({path for other in others for path, _ in first ^ other})


@contextlib.contextmanager
def under_load(cluster):
    """No push or pull may fail during the block. Afterwards all members must be healthy and have the same files."""
    with contextlib.closing(Traffic(cluster)) as traffic:
        yield traffic
        cluster.wait_healthy()
        failures = traffic.take_failures()
    expect(not failures, f"{len(failures)} transfers failed: {failures}")
    expect(not (paths := differing_files(cluster)), f"the nodes differ in {paths}")


def running_version(node):
    return next(row["version"] for row in node.show_json("nodes") if row["self"])


def prepare_for_package(node):
    node.shell(inline("Upgrade regha", "reghactl wait").replace("1h", "10m"))
    if node.has_vip():
        node.shell(inline("Upgrade regha", "reghactl switchover"))


def try_to_install(node, package):
    shutil.copy(package, node.path("/root/regha.deb"))
    return node.try_shell("trap 'rm regha.deb' EXIT; apt-get install --yes --allow-downgrades ./regha.deb")


def install_with_demanded_edits(cluster, node, package):
    """Returns the keys that the package has demanded, having changed nothing, and that were then set."""
    describe = "dpkg-query --show regha; sha256sum /usr/sbin/reghad; systemctl show --property=MainPID reghad"
    before = node.shell(describe)
    status, output = try_to_install(node, package)
    if status == 0:
        return []
    expect("nothing was upgraded" in output, output)
    expect((after := node.shell(describe)) == before, f"{before} has become {after}: {output}")
    keys = re.findall(r"set (require_login = false)", output)
    if "line for command" in output:
        keys += re.findall(r"\bcommand = \(.*?\)", node.shell("reghad -t --dump"))
    editors = [node] if node.path("/etc/regha/shared").exists() else cluster.members
    for editor in editors:
        editor.edit(REGHA_CONF, r'\bconfig = "', "".join(f"{key}; " for key in keys) + r"\g<0>")
    if node.path("/etc/regha/shared").exists():
        status, output = try_to_install(node, package)
        expect(status != 0 and "Publish this node's edits" in output, f"an edit counts before it is applied: {output}")
    for editor in editors:
        editor.shell("reghactl apply")
    cluster.wait_healthy()
    prepare_for_package(node)
    status, output = try_to_install(node, package)
    expect(status == 0, output)
    return [key.split()[0] for key in keys]


def install_in_turn(cluster, nodes, package):
    """Upgrades or downgrades the nodes, the Active one last. Returns the keys that the package has demanded."""
    keys = []
    for node in sorted(nodes, key=lambda node: node.has_vip()):
        prepare_for_package(node)
        keys += install_with_demanded_edits(cluster, node, package)
        cluster.wait_healthy()
    return keys


def printed_password(output):
    return re.search(r"^Password of .*: (\S+)$", output, re.M)[1]


def issue_certificate(cluster, node):
    """Writes a new pair from an outside CA, which the client trusts, to the node. Returns the certificate as DER."""
    directory = cluster.nodes["n1"].folder
    request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes"
    if not (directory / "ca.pem").exists():
        authority = "-days 100 -subj /CN=outside -addext keyUsage=critical,keyCertSign"
        run("sh", "-c", f"{request} {authority} -keyout ca.key -out ca.pem", cwd=directory)
        cluster.client.tls.load_verify_locations(directory / "ca.pem")
    options = (
        f"-days 90 -subj /CN=registry -CA ca.pem -CAkey ca.key -keyout {node.root}/root/privkey.pem "
        f"-addext subjectAltName=IP:{VIP},DNS:{NAME} -addext basicConstraints=CA:FALSE"
    )
    certificate = run("sh", "-c", f"{request} {options}", cwd=directory)
    node.write("/root/fullchain.pem", certificate + (directory / "ca.pem").read_text())
    return ssl.PEM_cert_to_DER_cert(certificate)


def printed_recovery_key(output):
    return re.search(r"^Recovery key: (\w+)$", output, re.M)[1]


def wait_for_registry_version(cluster, version):
    """Waits until every member runs that major version of Distribution, and no other."""
    def running(node):
        return {major for major, path in registry.PROGRAMS.items() if node.status("pgrep", "-f", f"^{path} serve") == 0}

    wait_for(f"Distribution {version}", lambda: all(running(node) == {version} for node in cluster.members), 120, 0.5)


def use_node_proxy(cluster):
    engines.unpack("nginx", "nginx")
    for node in cluster.members:
        shutil.copy(engines.UNPACKED / "usr/sbin/nginx", node.path("/usr/sbin"))
        node.shell("systemctl enable --now regha-proxy")
    cluster.members[0].shell("reghactl user enable-roles --node-proxy")
    cluster.client = cluster.client.using(host=f"{VIP}:443", reuses_connection=False)
    cluster.wait_healthy()
