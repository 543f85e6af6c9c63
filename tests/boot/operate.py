# SPDX-License-Identifier: GPL-2.0-or-later
"""The procedures of regha-operate(7), exactly as printed, on booted machines. operate_test.py runs them.

A client pushes and pulls without retries all the time. After each procedure no request may have failed, every node
must be healthy, and all nodes must have the same files. The procedures take turns on the nodes. The client stops
during a full outage, a backup and a restore.
"""
import itertools
import re
import shutil
import ssl
import tempfile
import textwrap
import time

from booted_cluster import VIP
from machine import run, wait_for
from run import ROOT, expect
from traffic import Traffic, UnexpectedResponse, in_namespace

REGHA_CONF, CONFIG_YML = "/etc/regha/regha.conf", "/etc/docker/registry/config.yml"
GC_GRACE_S = 10  # longer than a push takes, including a pause of gc


def blocks(heading, language):
    """The code blocks in that language below a heading of the guide."""
    text = (ROOT / "man/regha-operate.7.md").read_text()
    section = re.search(rf"^#+ {re.escape(heading)}\n(.*?)^#+ ", text, re.M | re.S)
    expect(section, f"the guide has no heading {heading}")
    found = re.findall(rf"```{language}\n(.*?) *```", section[1], re.S)
    expect(found, f"the guide has no {language} block below {heading}")
    return [textwrap.dedent(block) for block in found]


def guide(heading):
    """The command lines in the ```sh blocks below a heading of the guide."""
    return "".join(blocks(heading, "sh")).splitlines()


class Operator:
    def __init__(self, cluster):
        self.cluster, self.client, self.traffic = cluster, cluster.client, None
        self._turns = itertools.count()

    def next_node(self, other_than=None):
        nodes = [node for node in self.cluster.members if node.node_name != other_than]
        return nodes[next(self._turns) % len(nodes)]

    def follow(self, heading, node=None):
        """Runs a procedure on one node and returns its output."""
        node = node or self.next_node()
        return "".join(node.shell(line) for line in guide(heading))

    def start_traffic(self):
        self.cluster.wait_healthy()
        self.traffic = Traffic(self.client)
        self.cluster.undo.callback(self.traffic.stop)

    def push(self, repository, *tags):
        for tag in tags:
            in_namespace(self.client.namespace, self.client.push, repository, tag)

    def existing_tags(self, repository, *tags):
        """Those of `tags` that can be pulled."""
        found = []
        for tag in tags:
            try:
                in_namespace(self.client.namespace, self.client.pull, repository, tag)
                found.append(tag)
            except UnexpectedResponse as error:
                expect("status 404" in str(error), f"{repository}:{tag}: {error}")
        return found

    def served_certificates(self):
        return {self.client.inspect(None, node.address)[1] for node in self.cluster.members}

    def expect_status(self, login, expected):
        found = {node.node_name: self.client.status(login, node.address) for node in self.cluster.members}
        expect(set(found.values()) == {expected}, f"login {login and login[0]}: expected {expected}, got {found}")

    def check_cluster(self):
        self.cluster.wait_healthy()
        failures = self.traffic.take_failures()
        expect(not failures, f"{len(failures)} transfers failed: {failures[:4]}")
        expect(not (paths := self.cluster.differing_files()), f"the nodes differ in {paths}")


def printed_password(output):
    return re.search(r"^Password of .*: (\S+)$", output, re.M)[1]


def issue_certificate(operator, node):
    """Writes a new pair from an outside CA to the node, and returns the certificate as DER."""
    directory, new_key = operator.cluster.nodes["n1"].folder, "-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes".split()
    ca, ca_key = directory / "ca.pem", directory / "ca.key"
    if not ca.exists():
        run("openssl", "req", "-x509", *new_key, "-days", "100", "-subj", "/CN=outside CA", "-keyout", ca_key, "-out", ca)
        operator.client.trust(ca.read_text())
    certificate = run("openssl", "req", "-x509", *new_key, "-days", "90", "-subj", "/CN=registry", "-CA", ca, "-CAkey", ca_key,
                      "-addext", f"subjectAltName=IP:{VIP}", "-addext", "basicConstraints=CA:FALSE",
                      "-keyout", node.root / "root/privkey.pem")
    node.write("/root/fullchain.pem", certificate + ca.read_text())
    return ssl.PEM_cert_to_DER_cert(certificate)


def set_up_with_tls(operator):
    cluster = operator.cluster
    cluster.paste_join_line(cluster.set_up("--shared-config --tls"), "n2", "n3")
    operator.client.trust(cluster.nodes["n1"].read("/etc/regha/ca.crt"))
    operator.start_traffic()


def set_up_with_old_package(operator):
    cluster = operator.cluster
    cluster.set_up("")
    for node in (cluster.nodes["n2"], cluster.nodes["n3"]):
        node.write("/root/join", cluster.nodes["n1"].run("cat", "/run/regha/join"), 0o600)
        node.shell("reghactl setup --yes --join join")
        cluster.members.append(node)
    operator.start_traffic()


def install_on(operator, nodes, heading, package, file_name):
    for node in nodes:
        shutil.copy(package, node.root / "root" / file_name)
        node.write("/etc/apt/apt.conf.d/90yes", 'APT::Get::Assume-Yes "true";\n')
        operator.follow(heading, node)
        (node.root / "root" / file_name).unlink()
        operator.check_cluster()


def members_with_active_last(operator):
    return sorted(operator.cluster.members, key=lambda node: node.show_json("routers")[0]["state"] == "active")


def upgrade_node_by_node(operator):
    nodes = [*members_with_active_last(operator), operator.cluster.nodes["n4"]]
    install_on(operator, nodes, "Upgrade regha", operator.new_package, "regha_NEW.deb")
    expect_version(nodes, operator.new_package)


def downgrade_node_by_node(operator):
    nodes = members_with_active_last(operator)
    install_on(operator, nodes, "Downgrade regha", operator.cluster.package, "regha_OLD.deb")
    expect_version(nodes, operator.cluster.package)


def expect_version(nodes, package):
    expected = run("dpkg-deb", "--field", package, "Version").strip()
    found = {node.run("dpkg-query", "--show", "--showformat=${Version}", "regha").strip() for node in nodes}
    expect(found == {expected}, f"expected version {expected}, found {found}")


def opt_in(operator):
    output = operator.follow("Turn on the shared configuration", operator.cluster.nodes["n1"])
    operator.cluster.paste_join_line(output, "n2", "n3")


def require_a_login(operator):
    operator.expect_status(None, 200)
    operator.client.login = ("alice", printed_password(operator.follow("Require a login")))
    others = [failure for failure in operator.traffic.take_failures() if "status 401" not in failure]
    expect(not others, f"failures that the new login does not explain: {others[:4]}")
    operator.expect_status(None, 401)
    operator.expect_status(operator.client.login, 200)


def add_a_user(operator):
    node = operator.next_node()
    node.write("/root/password.txt", "a password of one's own\n", 0o600)
    operator.follow("Add a user or change a password", node)
    operator.expect_status(("ci", "a password of one's own"), 200)


def remove_a_user(operator):
    operator.follow("Remove a user")
    operator.expect_status(("ci", "a password of one's own"), 401)


def renew_the_certificate(operator):
    before = operator.served_certificates()
    operator.follow("Renew the certificate")
    after = operator.served_certificates()
    expect(len(after) == 1 and not after & before, "not all nodes serve one new certificate")


def replace_the_ca(operator):
    node, before = operator.next_node(), operator.served_certificates()
    begin, finish = guide("Replace the CA")
    node.shell(begin)
    operator.client.trust(node.shell("reghactl certificate ca | cat"))
    operator.next_node().shell(finish)
    expect(not operator.served_certificates() & before, "a node serves the certificate of the old CA")


def install_a_certificate(operator):
    node = operator.next_node()
    certificate = issue_certificate(operator, node)
    operator.follow("Install your own certificate", node)
    expect(operator.served_certificates() == {certificate}, "not all nodes serve the certificate")
    operator.expect_status(None, 401)


def install_its_successor(operator):
    install_a_certificate(operator)


def change_regha_conf(operator):
    node = operator.next_node()
    node.shell(f"""echo 'hook_timeout = "7s";' >>{REGHA_CONF}""")
    operator.follow("Change a configuration file", node)
    for member in operator.cluster.members:
        expect(re.search(r"hook_timeout\W+7s", member.run("reghactl", "show", "config")), f"{member.node_name} runs the old file")


def change_config_yml(operator):
    node = operator.next_node()
    node.shell(f"sed -i 's/^http:.*/&\\n  headers: {{X-Changed: [yes]}}/; /^  headers:$/,+1d' {CONFIG_YML}")
    operator.follow("Change a configuration file", node)
    for member in operator.cluster.members:
        response = operator.client.inspect(operator.client.login, member.address)[0]
        expect(response.getheader("X-Changed"), f"the registry of {member.node_name} runs the old file")


def change_the_s3_keys(operator):
    operator.cluster.add_s3_user("registry2", "another-long-secret")
    node = operator.next_node()
    node.write("/root/secret.txt", "another-long-secret\n", 0o600)
    operator.follow("Change the S3 keys", node)
    expect("another-long-secret" in node.read(CONFIG_YML), "config.yml has the old keys")
    operator.expect_status(None, 401)


def rotate_the_cluster_key(operator):
    before = operator.cluster.nodes["n1"].read("/etc/regha/cluster.key")
    operator.follow("Rotate the cluster key")
    for node in operator.cluster.members:
        left = [path for path, content in operator.cluster.config_files(node).items() if before.strip().encode() in content]
        expect(not left, f"{node.node_name} has the old key in {left}")


def add_a_node(operator):
    operator.cluster.paste_join_line(operator.follow("Add a node"), "n4")
    operator.cluster.wait_healthy()
    operator.expect_status(operator.client.login, 200)


def remove_a_node(operator):
    cluster, removed = operator.cluster, operator.cluster.nodes["n4"]
    operator.follow("Remove a node", operator.next_node(other_than="n4"))
    cluster.members.remove(removed)
    expect(removed.read("/etc/regha/cluster.key") != cluster.members[0].read("/etc/regha/cluster.key"), "n4 has the new key")
    removed.shell("systemctl disable --now reghad")


def add_a_witness(operator):
    node, entry = operator.next_node(), blocks("Add a witness", "text")[0].strip()
    node.write(REGHA_CONF, re.sub(r"^(nodes = \(.*?\})\s*\);", rf"\1, {entry} );", node.read(REGHA_CONF), flags=re.M | re.S))
    operator.cluster.paste_join_line(operator.follow("Add a witness", node), "n4")
    operator.cluster.wait_healthy()
    expect(re.search(r"^n4 +witness ", node.shell("reghactl show cluster"), re.M), "n4 is no witness")


def move_the_vip(operator):
    operator.follow("MOVE THE VIP")
    expect(operator.cluster.nodes["n2"].show_json("routers")[0]["state"] == "active", "n2 is not Active")


def replace_a_node(operator):
    operator.cluster.nodes["n3"].wipe()
    operator.cluster.paste_join_line(operator.follow("Replace a node", operator.next_node(other_than="n3")), "n3")


def reboot_the_active_node(operator):
    node = next(node for node in operator.cluster.members if node.show_json("routers")[0]["state"] == "active")
    wait_before, reboot, wait_after = guide("REBOOT A NODE")
    expect(reboot == "systemctl reboot", f"the guide reboots with {reboot}")
    node.shell(wait_before)
    node.power_off()
    node.boot()
    wait_for("reghad", lambda: node.status("reghactl", "show", "info") == 0)
    node.shell(wait_after)


def keep_the_newest_tags(operator):
    builds = [f"build{number}" for number in range(12)]
    operator.push("ci/app", "latest", "v1", *builds)
    operator.push("team/app", *builds)
    time.sleep(GC_GRACE_S)  # Retention spares younger tags.
    node = operator.next_node()
    entry = blocks("Keep only the newest tags", "text")[0].replace("gc = {", f'gc = {{ grace = "{GC_GRACE_S}s"; settle = "1s";')
    text, count = re.subn(r"^registries = \(.*?\);\n", entry, node.read(REGHA_CONF), flags=re.M | re.S)
    expect(count == 1, "setup wrote no `registries`")
    node.write(REGHA_CONF, text)
    operator.follow("Keep only the newest tags", node)
    kept = operator.existing_tags("ci/app", "latest", "v1", *builds)
    expect(kept == ["latest", "v1", *builds[2:]], f"ci/app has {kept}")
    expect(operator.existing_tags("team/app", *builds) == builds, "team/app has lost tags")


def recover_from_a_full_outage(operator):
    operator.push("outage", "before")
    operator.traffic.stop()
    nodes = list(operator.cluster.nodes.values())
    for node in nodes:
        node.power_off(orderly=False)
    for node in reversed(nodes):
        node.boot()
    node = operator.next_node()
    wait_for("reghad", lambda: node.status("reghactl", "show", "info") == 0)
    operator.follow("Recover from a full outage", node)
    expect(operator.existing_tags("outage", "before"), "the image is lost")
    operator.start_traffic()


def install_rclone(node):
    rclone = shutil.which("rclone")
    expect(rclone, "needs rclone")
    shutil.copy(rclone, node.root / "usr/bin")
    node.write("/root/.config/rclone/rclone.conf", blocks("BACK UP AND RESTORE", "text")[0], 0o600)


def back_up(operator):
    """Stops the traffic, because an image that is pushed meanwhile may be incomplete. Returns the node with the backup."""
    node = operator.next_node()
    operator.push("saved", "one", "two")
    operator.traffic.stop()
    install_rclone(node)
    operator.follow("Back up", node)
    return node


def restore_the_images(operator):
    node = back_up(operator)
    node.shell("rclone delete --include '**/saved/**' --include '/blobs/**' store:registry/docker/registry/v2")
    expect(not operator.existing_tags("saved", "one", "two"), "the images were not deleted")
    operator.follow("Restore the images", node)
    expect(operator.existing_tags("saved", "one", "two") == ["one", "two"], "the images are not back")
    operator.start_traffic()


def restore_a_lost_cluster(operator):
    """Only /srv/backup and the client's CA and login survive."""
    cluster, client, certificates = operator.cluster, operator.client, operator.served_certificates()
    added_s3_users = list(cluster.s3_users.items())
    with tempfile.TemporaryDirectory(prefix="regha-backup-") as directory:
        run("cp", "-a", back_up(operator).root / "srv/backup", directory)
        cluster.close()
        cluster.open()
        node = cluster.nodes["n2"]
        run("cp", "-a", f"{directory}/backup", node.root / "srv")
    client.namespace, cluster.members = cluster.client.namespace, [node]
    for keys in added_s3_users:
        cluster.add_s3_user(*keys)
    install_rclone(node)
    *restore, check = blocks("Restore a lost cluster", "sh")
    cluster.paste_join_line(node.shell("".join(restore)), "n1", "n3")
    node.shell(check)
    expect(operator.existing_tags("saved", "one", "two") == ["one", "two"], "the images are not back")
    expect(operator.served_certificates() == certificates, "the nodes serve another certificate")
    operator.expect_status(None, 401 if client.login else 200)
    operator.start_traffic()
    operator.follow("Rotate the cluster key")  # The restored cluster accepts changes.


ALL = (set_up_with_tls, require_a_login, add_a_user, renew_the_certificate, replace_the_ca,
       install_a_certificate, install_its_successor,
       change_regha_conf, change_config_yml, change_the_s3_keys, rotate_the_cluster_key, add_a_node, remove_a_node,
       replace_a_node, remove_a_user, move_the_vip, reboot_the_active_node, keep_the_newest_tags,
       recover_from_a_full_outage, restore_the_images, restore_a_lost_cluster, add_a_witness)
UPGRADE = (set_up_with_old_package, upgrade_node_by_node, downgrade_node_by_node, upgrade_node_by_node, opt_in,
           require_a_login, change_config_yml, add_a_node)
