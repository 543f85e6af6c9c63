# SPDX-License-Identifier: GPL-2.0-or-later
"""The storage procedures of regha-operate(7) and regha-storage(7), run as printed."""
import os
import pty
import re
import subprocess
import time

import pytest

import guide
import minio
from base_machine import ENVIRONMENT
from lab import CLIENT, VIP, Lab
from ledger import Client, Image
from node import Node
from recipe import OPERATE, GarageRecipe, inline
from waiting import wait_for

pytestmark = pytest.mark.long
RECOVER = guide.PAGE.with_name("regha-recover.7.md")


def push_images(cluster, repository, count=8):
    images = [Image(repository, f"v{number}") for number in range(count)]
    for image in images:
        Client(cluster.client).push(image)
    return images


def wait_pulls(cluster, images):
    wait_for("the images", lambda: not any(map(Client(cluster.client).find_damage, images)), 90, 0.5)


def wait_durable(cluster):
    for node in cluster.nodes:
        wait_for(f"no issue about Garage on {node.name}",
                 lambda: not any(code.startswith("garage-") for code in node.health_codes()), 90, 0.5)


@pytest.mark.cluster(make=GarageRecipe, fresh=True)
def test_replace_a_garage_node(cluster):
    n1, n2, n3 = cluster.nodes
    images = push_images(cluster, "before")
    n3.cut_disks()
    n3.remove_power()
    n3.replace_disks()
    n3.power_on()
    cluster.install_server(n3)
    status = inline("Replace a Garage server", "garage status")
    old_id = wait_for("a failed node", lambda: re.search(r"FAILED NODES.*\n.*\n(\w+)", n1.shell(status)), 180, 1)[1]
    n1.shell(guide.blocks("Replace a Garage server", page=guide.STORAGE)[0], NEW_ID=cluster.ids["n3"], OLD_ID=old_id)
    for node in cluster.nodes:
        cluster.run_with_ids(node, cluster.set_peers)
        wait_for(f"Garage on {node.name}", lambda: cluster.is_store_ready(node), 120, 0.2)
    cluster.join(n3, n2.shell(guide.blocks("Replace a node", page=OPERATE)[0]))
    n1.shell(inline("Replace a node", "reghactl wait", OPERATE))
    wait_durable(cluster)
    repair, workers, errors = (inline("Replace a Garage server", f"garage {word}")
                               for word in ("repair", "worker", "block"))
    n3.shell(repair)
    time.sleep(60 * int(re.search(r"nodes running for (\d+) minutes", guide.STORAGE.read_text())[1]))  # as printed
    wait_for("the blocks on the new node", lambda: re.search("Done.*Block repair", output := n3.shell(workers))
             and "Busy" not in output, 120, 1)
    assert not re.search("[0-9a-f]{64}", n3.shell(errors))
    n1.cut_disks()
    n1.remove_power()
    n2.shell("find /var/lib/garage/data -mindepth 3 -type f -delete")  # Only the new node has the blocks now.
    wait_pulls(cluster, images)
    wait_pulls(cluster, push_images(cluster, "after", 2))


@pytest.mark.cluster(make=lambda: GarageRecipe(
    without=("data_fsync", "metadata_fsync", "metadata_auto", "bootstrap_peers"), engine="sqlite"), fresh=True)
def test_make_garage_durable(cluster):
    images = push_images(cluster, "before")
    edit, convert = guide.blocks("Make Garage durable", page=guide.STORAGE)
    maint, ready, wait, verify = (inline("Make Garage durable", start) for start in (
        "reghactl maint", "reghactl ready", "reghactl wait", "reghactl verify"))
    for node in cluster.nodes:
        node.shell(f"{wait}\n{maint}\n{edit}{convert}")
        cluster.run_with_ids(node, cluster.set_peers)
        node.shell(f"{ready}\n{wait}")
    wait_durable(cluster)
    images += push_images(cluster, "after")
    for node in cluster.nodes:
        node.cut_disks()
    for node in cluster.nodes:
        node.remove_power()
    cluster.boot(cluster.nodes)
    cluster.wait_ready()
    cluster.nodes[0].shell(guide.blocks("Recover from a full outage", page=RECOVER)[0] + verify)
    wait_pulls(cluster, images)


@pytest.mark.cluster(make=GarageRecipe)
def test_free_space(cluster):
    node, client = cluster.nodes[1], Client(cluster.client)
    old, kept, in_repository = images = Image("debian", "old"), Image("debian", "new"), Image("ci/old", "v1")
    for image in images:
        client.push(image)
    assert "ci/old" in node.shell(guide.blocks("Find what takes the space", page=OPERATE)[0])
    node.shell("""sed -i 's/daily_at =/grace = "1s"; settle = "1s"; keep_deleted = "0s"; &/' /etc/regha/regha.conf""")
    node.shell("reghactl apply")
    node.shell(guide.blocks("Collect garbage", page=OPERATE)[0])
    node.shell(guide.blocks("Delete an image", page=OPERATE)[0])
    node.shell(guide.blocks("Delete a repository", page=OPERATE)[0])
    node.shell(guide.blocks("Repair damaged images", page=RECOVER)[0])
    wait_pulls(cluster, [kept])
    assert "404" in client.find_damage(old) and "404" in client.find_damage(in_repository)


@pytest.mark.cluster(make=GarageRecipe)
def test_restore_a_lost_garage_cluster(cluster):
    first, *others = cluster.nodes
    images, mount = push_images(cluster, "saved"), "mkdir -p /media/backup; ln -s /media/backup /srv/backup\n"
    key = re.search(r"Recovery key: (\w+)", first.shell(mount + "".join(guide.blocks("Back up", page=RECOVER))))[1]
    for node in cluster.nodes:
        node.remove_power()
        node.replace_disks()
        node.power_on()
        cluster.install_server(node)
    create, import_key = "key create registry", 'key import --yes -n registry "$ACCESS_KEY" "$SECRET_KEY"'
    cluster.run_with_ids(first, cluster.on_one_node.replace(create, import_key),
                         ACCESS_KEY=cluster.keys[0], SECRET_KEY=cluster.keys[1])
    for node in cluster.nodes:
        cluster.run_with_ids(node, cluster.set_peers)
    wait_for("Garage", lambda: all(map(cluster.is_store_ready, cluster.nodes)), 120, 0.2)
    set_up, check, _ = guide.blocks("Restore a lost cluster", page=RECOVER)
    output = first.shell(f"{mount}echo {key} | {set_up}")
    first.start()
    first.ctl("show", "info")
    for node in others:
        cluster.join(node, output)
    first.shell(check)
    wait_pulls(cluster, images)


def answer_prompts(node, script, answers):
    """Runs `script` at a terminal. A prompt gets the answer whose key it contains, or else its default."""
    master, terminal = pty.openpty()
    with subprocess.Popen(node.enter("timeout", "--foreground", "120", "sh", "-ec", script), env=ENVIRONMENT,
                          stdin=terminal, stdout=terminal, stderr=terminal) as process, open(master, "r+b", 0) as file:
        os.close(terminal)
        output = ""
        try:
            while True:
                output += file.read(4096).decode()
                if (prompt := output.rpartition("\n")[2]).endswith((": ", "] ")):
                    assert output.count(prompt) == 1, f"an answer was rejected: {output}"
                    file.write(next((text for key, text in answers.items() if key in prompt), "").encode() + b"\n")
                    output += "\n"
        except OSError:  # The terminal has closed.
            assert process.wait() == 0, output


def test_other_s3_storage(current_cluster):
    """A MinIO on the client's machine stands in for the provider."""
    current_cluster.close()
    with Lab(("n1",)) as lab:
        node, certificates = lab.add(Node(lab, "n1")), lab.shared / "certs"
        node.power_on()
        node.write("/etc/hosts", f"127.0.0.1 localhost\n{CLIENT} s3.example.org\n")
        node.run("sh", "-ec", "mkdir /media/certs; cd /media/certs; openssl req -x509 -newkey rsa:2048 -nodes "
                 "-subj /CN=s3 -addext subjectAltName=DNS:s3.example.org -keyout private.key -out public.crt; "
                 "cat public.crt >>/etc/ssl/certs/ca-certificates.crt")
        lab.client.spawn(minio.require(), "server", "--quiet", "--address", ":443", "--certs-dir", certificates,
                         lab.ram / "s3", environment={**minio.ENVIRONMENT, "MINIO_SITE_REGION": "eu-central-1"})
        wait_for("the store", lambda: node.run("curl", "-sf", "https://s3.example.org/minio/health/cluster",
                                               check=False).returncode == 0, 90, 0.2)
        answer_prompts(node, guide.blocks("Other S3 storage", page=guide.STORAGE)[0], {
            "Addresses of": node.address, "Address that": VIP, "Access key": minio.USER, "secret key": minio.PASSWORD,
            "TLS": "n", "login": "n", "these changes": "y"})
        node.start()
        node.ctl("wait", "2m", "ready", "registry", seconds=150)
        wait_for("the VIP", node.holds_vip, 60)
        wait_pulls(lab, push_images(lab, "app", 2))
        assert (lab.ram / "s3/images/docker").is_dir()
