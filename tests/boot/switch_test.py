# SPDX-License-Identifier: GPL-2.0-or-later
"""`reghactl adopt` turns the registries that people have into three-node clusters, while a client pushes."""

import re
import time

import pytest

from boot.dialogue import CTRL_C, converse
from boot.old_registries import CERTIFICATE, KEY, SOURCES, USERS, DockerContainer, ProxiedPackage, S3Container
from boot.operate import blocks
from boot.recommended import NAME, VIP
from boot.switch_bed import SwitchBed
from paths import ROOT
from processes import run
from registry_client import StatusError

ADOPT_TIMEOUT_S = 900


def answers_of(bed, **changed):
    """An operator's answers. A keyword replaces the answer to the prompt that contains it."""
    return changed | {
        "Name that clients use": NAME,
        "Users file": "",
        "Let anyone": "y",
        "Keep their passwords": "y",
        "Run nginx on every node": "y",
        "Addresses of all nodes": " ".join(node.address for node in bed.members),
        "Address that clients use": VIP,
        "Directory for the images": "",
        "Make these changes": "y",
        "with your ssh": "y",
        "Cut over now": "y",
        "User for a check": "alice",
        "Password of that user": USERS["alice"],
        "Check the name": bed.point_name_at,
    }


def adopt(bed, arguments="", interrupt=None, **changed):
    return converse(
        bed.members[0], f"reghactl adopt {arguments}", answers_of(bed, **changed), interrupt, ADOPT_TIMEOUT_S
    )


def health_codes(node):
    return node.try_shell("reghactl -j show health")[1]


def check_cluster(bed, load):
    """Clients use their old name, port, CA and passwords, and all acknowledged pushes are there."""
    bed.wait_healthy()
    load.wait_for_pushes()
    figure = load.verify()
    assert not load.stale_reads
    bed.check_images()
    if bed.old.login:
        bed.client.using(login=("bob", USERS["bob"])).pull("base", "multi")
        for login in (("alice", "wrong"), None):
            with pytest.raises(StatusError, match="401"):
                bed.client.using(login=login).pull("base", "multi")
    return figure


def old_storage_changes(bed, before, load):
    """The cutover hides nginx's site."""
    return [path for path in bed.changed_since(before, load) if not path.startswith("/etc/nginx/")]


@pytest.mark.parametrize(
    "source", [pytest.param(source, marks=() if source is DockerContainer else pytest.mark.long) for source in SOURCES]
)
def test_one_command_replaces_the_registry(source):
    with SwitchBed(source) as bed:
        before, load, started = bed.start().checksums(), bed.start_load(), time.monotonic()
        status, text = adopt(bed)
        seconds = time.monotonic() - started
        assert status == 0 and "digests are equal" in text and "Go back" in text
        figure = check_cluster(bed, load)
        assert not old_storage_changes(bed, before, load)

        bed.power_off_old()
        bed.wait_serving()
        bed.check_images()
        assert bed.skopeo_pull("base", "multi") == bed.images["base", "multi"]

        bed.old.node.power_on()
        bed.wait_healthy()
        assert bed.old.node.try_shell("pgrep -f 'registry serve /etc/[d]'")[0] == 1, "the old registry has returned"
        status, text = adopt(bed)
        assert status == 0 and "Importing" not in text
        return f"the command took {seconds:.0f} s; {figure}"


@pytest.mark.long
def test_new_machines_adopt_a_bucket():
    with SwitchBed(S3Container, is_separate=True) as bed:
        before, load = bed.start().checksums(), bed.start_load()
        old, first, bucket = bed.old.node, bed.members[0], bed.old.bucket
        keys = f"  s3:\n    accesskey: {bucket.access_key}\n    secretkey: {bucket.secret_key}\n"
        first.write("/root/old.yml", old.read("/srv/registry/config.yml").replace("  s3:\n", keys))
        for name, path in (("users", "/srv/auth/htpasswd"), ("site.crt", CERTIFICATE), ("site.key", KEY)):
            first.write(f"/root/{name}", old.read(path), 0o600)
        arguments = "old.yml --users users --certificate site.crt --certificate-key site.key"
        status, text = adopt(bed, arguments, **{"Is it read-only": "n"})
        assert status == 1 and "still answers" in text
        bed.power_off_old()
        assert adopt(bed, arguments)[0] == 0
        figure = check_cluster(bed, load)
        assert not bed.changed_since(before, load)
        return figure


@pytest.mark.long
@pytest.mark.steps
class TestInterruptions:
    """Debian's service behind nginx has the most files that the cluster could disturb."""

    @pytest.fixture(scope="class")
    def bed(self):
        with SwitchBed(ProxiedPackage) as bed:
            bed.before = bed.start().checksums()
            bed.load = bed.start_load()
            yield bed

    def check_old_registry(self, bed):
        bed.wait_serving()
        bed.load.wait_for_pushes()
        assert not bed.changed_since(bed.before, bed.load)

    def test_ctrl_c_at_the_plan(self, bed):
        assert adopt(bed, changes=CTRL_C)[0] != 0
        assert not bed.old.node.path("/etc/regha/regha.conf").exists()
        self.check_old_registry(bed)

    def test_ctrl_c_while_the_first_node_is_set_up_and_a_reset(self, bed):
        assert adopt(bed, interrupt=bed.old.node.path("/etc/regha/regha.conf").exists)[0] != 0
        self.check_old_registry(bed)
        bed.old.node.shell("reghactl reset --yes")
        self.check_old_registry(bed)

    def test_ctrl_c_while_the_first_node_is_set_up_and_before_the_joins(self, bed):
        assert adopt(bed, interrupt=bed.old.node.path("/etc/regha/regha.conf").exists)[0] != 0
        assert adopt(bed, ssh=CTRL_C)[0] != 0
        assert "to join or start the other nodes" in health_codes(bed.old.node)
        self.check_old_registry(bed)

    def test_ctrl_c_during_the_import(self, bed):
        assert adopt(bed, interrupt="Importing the images")[0] != 0
        assert "the import and the cutover" in health_codes(bed.members[1])
        assert "on node n1" in bed.members[1].try_shell("reghactl adopt 2>&1")[1]
        self.check_old_registry(bed)

    def test_reboot_before_the_cutover(self, bed):
        status, text = adopt(bed, over="n")
        assert status == 0 and "Stopping" not in text
        bed.reboot_old()
        self.check_old_registry(bed)

    def test_ctrl_c_during_the_cutover_starts_the_old_registry_again(self, bed):
        site = bed.old.node.path("/etc/nginx/conf.d/registry.conf")
        assert adopt(bed, interrupt=lambda: not site.exists())[0] != 0
        self.check_old_registry(bed)

    def test_repeated_cutover_has_the_pushes_since(self, bed):
        status, bed.last_output = adopt(bed)
        assert status == 0
        return check_cluster(bed, bed.load)

    def test_the_manuals_way_back_keeps_the_new_pushes(self, bed, tmp_path):
        refuse_pushes, list_tags, stop_regha, copy = blocks("Go back", "sh", ROOT / "man/regha-adopt.7.md")
        old = bed.old.node
        for node in bed.members:
            node.shell(refuse_pushes)
        (tmp_path / "images").write_text(bed.members[1].shell(f"{list_tags}cat images"))
        old.shell(stop_regha)
        old.shell(re.search("start the old registry:\n\n(.*?)\n\n", bed.last_output, re.S)[1])
        bed.wait_serving(bed.client_at(old.address))
        bed.wait_serving()
        script = f"""cd {tmp_path}; export REGISTRY_AUTH_FILE=auth.json; CLUSTER={VIP}:443 OLD={old.address}:443
            for host in $CLUSTER $OLD; do skopeo login --tls-verify=false -u bob -p '{USERS["bob"]}' $host; done
            {copy}"""
        run(
            "ip",
            "netns",
            "exec",
            bed.lan.name,
            "env",
            "-i",
            "PATH=/usr/bin",
            "sh",
            "-ec",
            script,
            seconds=ADOPT_TIMEOUT_S,
        )
        bed.point_name_at(old.address)
        return bed.load.verify()
