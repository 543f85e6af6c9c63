# SPDX-License-Identifier: GPL-2.0-or-later
"""`reghactl adopt` turns Compose projects into clusters, keeps their proxies, and gives nobody a new right."""

import re

import pytest

from boot.compose_bed import RECOVERY_TIMEOUT_S, ComposeBed
from boot.compose_projects import ALL_USERS, PROJECTS, Alone, BehindApache, BehindNginx, Proxied, StartedByUnit
from boot.dialogue import WithTranscript, converse
from boot.old_registries import CERTIFICATE, KEY, USERS
from boot.operate import blocks
from boot.recommended import DIRECTORY, NAME, VIP
from boot.rights import ALLOWED, DENIED
from paths import ROOT
from processes import run
from waiting import LabError, wait_for

pytestmark = pytest.mark.long
ADOPT_TIMEOUT_S = 400
KEEP_PROXY = f"--keep-proxy https://{NAME} --allow-bypass --proxy-login login --compose"


def find_backend(text):
    return re.findall(r"backend to http://([\d.]+:\d+)", text)[-1]


def adopt(bed):
    """The operator never consents to the loss of a rule: such a prompt has no answer, and fails the test."""

    def cut_over(transcript):
        bed.check_service("before the cutover")
        if bed.old.backend:
            bed.old.set_backend(find_backend(transcript))
        return "y"

    answers = {
        "Name that clients use": NAME,
        "Change the Compose project": "",
        "Addresses of all nodes": " ".join(node.address for node in bed.members),
        "Address that clients use": VIP,
        "Directory for the images": "",
        "Add them": "",
        "Make these changes": "y",
        "with your ssh": "y",
        "^Cut over now": WithTranscript(cut_over),
        "User for a check": "bob",
        "Password of that user": USERS["bob"],
    }
    if isinstance(bed.old, Proxied):
        answers |= {
            "Keep the proxy": "",
            "URL that clients use": f"https://{NAME}",
            "Address from which the proxy connects": "",
            "bypass the proxy": "y",
        }
    else:
        answers |= {"Users file": "", "Let anyone": "y", "Networks that": ALLOWED, "Check the name": bed.point_name_at}
    status, text = converse(bed.old.node, "reghactl adopt", answers, seconds=ADOPT_TIMEOUT_S)
    assert status == 0 and "digests are equal" in text
    return text


def is_healthy(node):
    """Garage catches up for a minute after each reboot."""
    text = node.output("reghactl", "show", "health")[1]
    codes = set(re.findall(r"^(?!note:).*\[([a-z-]+)\]", text, re.M))
    return (codes == {"storage-catching-up"} and "can serve" in text) or node.status("reghactl", "nagios") == 0


def check_cluster(bed, moment):
    try:
        wait_for(f"healthy nodes {moment}", lambda: all(map(is_healthy, bed.members)), RECOVERY_TIMEOUT_S, 1)
    except LabError:
        print(*(node.output("reghactl", "show", "health")[1] for node in bed.members), sep="\n")
        raise
    bed.check_service(moment)
    assert not bed.old.is_running(), f"the old registry runs {moment}"


def go_back(bed, text):
    """The manual's procedure, with the commands that adopt has printed."""
    refuse_pushes, list_tags, stop_regha, copy = blocks("Go back", "sh", ROOT / "man/regha-adopt.7.md")
    bed.on_all(lambda node: node.shell(refuse_pushes))
    bed.old.node.shell(list_tags + stop_regha)
    bed.old.node.shell(re.search("start the old registry:\n\n(.*?)\n\n", text, re.S)[1])
    if bed.old.backend:
        bed.old.set_backend(type(bed.old).backend)
    bed.point_name_at(bed.old.front.address)
    bed.wait_serving()
    if isinstance(bed.old, Proxied):
        namespace, cluster, old = bed.old.node.name, find_backend(text), NAME
    else:
        namespace, cluster, old = bed.lan.name, f"{VIP}:{bed.old.port}", f"{bed.old.node.address}:{bed.old.port}"
    script = f"""mount --bind {bed.old.node.path("/etc/hosts")} /etc/hosts; cd {bed.old.node.path("/root")}
        export REGISTRY_AUTH_FILE=auth.json; CLUSTER={cluster} OLD={old}
        for host in $CLUSTER $OLD; do skopeo login --tls-verify=false -u alice -p '{USERS["alice"]}' $host; done
        {copy}"""
    run("ip", "netns", "exec", namespace, "env", "-i", "PATH=/usr/bin", "sh", "-ec", script, seconds=ADOPT_TIMEOUT_S)


@pytest.mark.parametrize("project", PROJECTS)
def test_one_command_replaces_the_registry(project):
    with ComposeBed(project) as bed:
        bed.start().check_service("before the adoption")
        bed.check_real_requests()
        surroundings, load = bed.old.surroundings(), bed.start_load()

        with bed.watch_rights("during the adoption"):
            text = adopt(bed)
        check_cluster(bed, "after the adoption")
        bed.check_real_requests()

        bed.old.compose("up -d")
        bed.old.node.shell("ufw reload")
        check_cluster(bed, "after `docker compose up -d`")

        with bed.watch_rights("during a reboot"):
            bed.reboot_old()
            check_cluster(bed, "after a reboot")
        assert not bed.old.node.shell("systemctl --failed --no-legend list-units app.service")
        load.wait_for_pushes()
        figure = load.verify()
        assert project.backend or not load.stale_reads  # The plan warns of them after a change of the backend.

        with bed.watch_rights("on the way back"):
            go_back(bed, text)
            bed.on_all(lambda node: node.shell("reghactl reset --yes --force"))
        bed.check_service("after the way back and a reset")
        load.verify()
        assert bed.old.is_running() and bed.old.surroundings() == surroundings
        return figure


def adopt_by_script(bed, options):
    node = bed.old.node
    node.write("/root/login", f"bob:{USERS['bob']}\n", 0o600)
    cluster = f"--nodes {node.address} --vip {VIP} --directory {DIRECTORY}/images --open-firewall"
    status, text = node.try_shell(f"reghactl adopt --yes {cluster} {options}")
    print(text)
    return status, text


def check_no_outage(load):
    load.wait_for_pushes()
    assert not load.failures and not load.refusal_times


def test_forgotten_backend_leaves_the_old_registry_serving():
    with ComposeBed(BehindApache, names=["n1"]) as bed:
        load = bed.start().start_load()
        status, text = adopt_by_script(bed, f"{KEEP_PROXY} --cutover")
        assert status == 1 and "Accepting pushes" not in text
        check_no_outage(load)
        bed.check_service("after the refused cutover")

        bed.old.set_backend(find_backend(text))
        assert adopt_by_script(bed, f"{KEEP_PROXY} --cutover")[0] == 0
        check_cluster(bed, "after the repeated cutover")
        load.wait_for_pushes()
        return load.verify()


def test_failed_check_resumes_the_old_registry():
    """With a relay, adopt can check the proxy only after the stop. The second cutover uses only that relay."""
    with ComposeBed(BehindNginx, names=["n1"]) as bed:
        surroundings, load = bed.start().old.surroundings(), bed.start_load()
        bed.old.set_backend(f"{BehindNginx.backend}; proxy_hide_header X-Regha-Adoption")
        status, text = adopt_by_script(bed, f"{KEEP_PROXY} --cutover")
        assert status == 1 and "was started again" in text and bed.old.is_running()
        assert "After the undo: " in text and "reload the proxy: " not in text
        bed.old.set_backend(BehindNginx.backend)
        bed.check_service("after the failed cutover")
        assert bed.old.surroundings() == surroundings

        assert adopt_by_script(bed, f"{KEEP_PROXY} --cutover")[0] == 0
        check_cluster(bed, "after the repeated cutover")
        bed.old.compose("down")
        bed.old.compose("up -d")
        check_cluster(bed, "after `docker compose down` and `up -d`")
        load.wait_for_pushes()
        return load.verify()


def test_health_reports_an_old_registry_in_the_place_of_the_relay():
    """No dependency restarts nginx, and the relay gets the address of a container that has ended."""

    class Independent(BehindNginx):
        services = BehindNginx.services.replace("[registry, wiki]", "[wiki]")

        def prepare(self):
            super().prepare()
            self.compose("run --detach --name earlier wiki")
            self.compose("up -d registry")

    with ComposeBed(Independent, names=["n1"]) as bed:
        node = bed.start().old.node
        node.shell("docker rm --force earlier")
        assert adopt_by_script(bed, f"{KEEP_PROXY} --cutover")[0] == 0
        check_cluster(bed, "after the cutover")
        bed.old.compose("-f docker-compose.yml up -d")
        wait_for("the issue", lambda: "runs again" in node.try_shell("reghactl nagios")[1], RECOVERY_TIMEOUT_S, 2)
        assert not is_healthy(node)
        bed.old.compose("up -d")
        node.shell(bed.old.reload_command)
        check_cluster(bed, "with the relay again")


def test_forgotten_preparation_causes_no_outage():
    """The operator wants to replace the proxy, but leaves it on the port."""
    options = f"--port 443 --certificate {CERTIFICATE} --certificate-key {KEY} --users {ALL_USERS}"
    options += f" --public-name {NAME} --drop-rules --compose"
    with ComposeBed(BehindNginx, names=["n1"]) as bed:
        load = bed.start().start_load()
        assert adopt_by_script(bed, options)[0] == 0
        status, text = adopt_by_script(bed, f"{options} --cutover")
        assert status == 1 and "443" in text.splitlines()[-1] and "Stopping" not in text
        bed.check_service("after the refused cutover")
        bed.old.node.shell("reghactl reset --yes")
        bed.check_service("after the reset")
        check_no_outage(load)


@pytest.mark.parametrize("project", [Alone, StartedByUnit])
def test_script_cannot_lose_a_packet_filter_unnoticed(project):
    with ComposeBed(project, names=["n1"]) as bed:
        access = f"--public-name {NAME}" if project.login else "--open"
        status, text = adopt_by_script(bed.start(), f"--compose --cutover {access}")
        assert status != 0 and ALLOWED in text and "--allow-from" in text
        bed.check_service("after the refusal")

        bed.old.node.shell("iptables --flush DOCKER-USER; ufw disable")
        with pytest.raises(AssertionError, match=f"alice from {DENIED} can"):
            bed.check_service("without the filter")
