# SPDX-License-Identifier: GPL-2.0-or-later
"""The test bed for adoptions works without an adoption, and its checks notice what they are meant to."""

import pytest

from boot.dialogue import CTRL_C, converse
from boot.old_registries import SOURCES, OpenContainer
from boot.recommended import NAME, VIP
from boot.switch_bed import SwitchBed
from oci import make_image
from registry_client import StatusError
from waiting import LabError, wait_for

pytestmark = pytest.mark.long


@pytest.mark.parametrize("source", SOURCES)
def test_source_serves_across_a_reboot(source):
    with SwitchBed(source, names=["n1"]) as bed:
        before, load = bed.start().checksums(), bed.start_load()
        bed.reboot_old()
        load.wait_for_pushes()
        figure = load.verify()
        bed.check_images()
        assert bed.skopeo_pull("base", "multi") == bed.images["base", "multi"]
        assert bed.changed_since(before) and not bed.changed_since(before, load)
        if source.login:
            with pytest.raises(StatusError, match="401"):
                bed.client.using(login=("alice", "wrong")).pull("base", "multi")
        return figure


class TestChecks:
    @pytest.fixture(scope="class")
    def bed(self):
        with SwitchBed(OpenContainer, names=["n1"]) as bed:
            yield bed.start()

    def test_older_latest_is_noticed(self, bed):
        load = bed.start_load()
        load.wait_for_pushes()
        load.close()
        bed.client.push(load.repository, "latest", make_image("first"))
        with pytest.raises(AssertionError, match="latest is older"):
            load.verify()

    def test_changed_storage_is_noticed(self, bed):
        before = bed.checksums()
        bed.old.node.write(f"{bed.old.storage}/lock", "")
        assert bed.changed_since(before) == [f"{bed.old.storage}/lock"]

    def test_clients_and_machines_follow_the_name(self, bed):
        load = bed.start_load()
        bed.point_name_at(VIP)
        assert bed.old.node.shell(f"getent hosts {NAME}").startswith(VIP)
        wait_for("a refused push", lambda: load.refusal_times)
        with pytest.raises(LabError, match=VIP):
            bed.skopeo_pull()
        bed.point_name_at(bed.old.node.address)
        load.wait_for_pushes()
        return load.verify()

    def test_dialogue(self, bed):
        node, script = bed.old.node, "read -p 'Name: ' a; read -p 'Ready? ' b; echo got $a$b; exit 3"
        status, transcript = converse(node, script, {"Name": "x", r"Ready\?": lambda: "y"})
        assert status == 3 and "got xy" in transcript
        assert converse(node, script, {"Name": CTRL_C})[0] == -2
        assert converse(node, "trap 'exit 130' INT; echo copying; read", interrupt="copying")[0] == 130
        with pytest.raises(LabError, match="no answer for the prompt 'Ready"):
            converse(node, script, {"Name": "x"})
        with pytest.raises(LabError, match="keeps returning"):
            converse(node, "while read -p 'Name: '; do :; done", {"Name": "x"})
