# SPDX-License-Identifier: GPL-2.0-or-later
"""What the whole-system test does differently on each of its two clusters. Both classes have the same members."""

import garage
from boot.minio_cluster import PORT
from boot.operate import CONFIG_YML, REGHA_CONF
from boot.system import backups, rounds
from boot.system.clients import LOGIN_ADDRESS
from boot.system.commands import COMMANDS
from oci import make_image
from processes import run
from waiting import wait_for

# The number of tags, each of which has two objects. Without the server that keeps a listing's state, MinIO ends a
# recursive listing early if a page ends in team/app, and team/app-api has over 1,066 objects. A page has 1,000.
LARGE_REPOSITORIES = {"team/app-api": 560, "team/app": 510, "team/web": 10}
LISTING_SERVER = "n3"  # MinIO selects it by a hash of the bucket's name and the prefix.
HEALING_TIMEOUT_S = 1800  # MinIO writes every object to a new drive, while the clients go on.


class Garage:
    """The recommended cluster."""

    port = 3900
    plan = rounds.Plan(rounds.GARAGE_FAULTS, (*COMMANDS, "user"), backup_count=2)

    def __init__(self, cluster):
        self.cluster = cluster
        self.client = cluster.client
        self.survives_cancellation = garage.survives_cancellation()

    def set_up(self, gc_settings, _history):
        run("ip", "-n", self.cluster.lan.name, "address", "add", f"{LOGIN_ADDRESS}/24", "dev", "lan")
        self.cluster.configure_gc(gc_settings)
        backups.set_up(self.cluster)

    def fill(self, clients):
        """The clients push all images."""

    def wait_until_redundant(self):
        """regha's health reports a server that is catching up."""

    def boot_spare(self):
        self.cluster.boot("n4")
        return self.cluster.nodes["n4"]


class Minio:
    """The cluster that regha-migrate(7) leaves. It has no login and no certificate, and redirects downloads."""

    port = PORT
    plan = rounds.Plan(
        rounds.MINIO_FAULTS,
        tuple(name for name in COMMANDS if name not in ("user", "certificate-renew")),
        backup_count=3,
        duties=(("push", "backup"), ("push", "backup", "gc")),
    )
    survives_cancellation = True

    def __init__(self, cluster, is_versioned):
        self.cluster, self.is_versioned = cluster, is_versioned
        self.client = cluster.client.using(reuses_connection=True, follows_redirects=True)

    def set_up(self, gc_settings, history):
        if self.is_versioned:
            with history.record("bucket", "versioned"):
                self.cluster.enable_versioning("registry")
        backups.set_up(self.cluster)
        node = self.cluster.members[0]
        node.edit(CONFIG_YML, "(?m)^storage:\n", "\\g<0>  delete:\n    enabled: true\n")
        node.edit(REGHA_CONF, r'\bmode = "active-\w+";', f"\\g<0> gc = {{ {gc_settings} }};")
        node.edit(REGHA_CONF, f'to = "{backups.LOCATION}";', r"\g<0> keep = 10000;")  # Each round adds a snapshot.
        node.shell("reghactl apply")

    def fill(self, clients):
        """Pushes one image to each large repository. One request writes its tags, which saves a minute of pushes."""
        for repository, count in LARGE_REPOSITORIES.items():
            key, tags = f"{repository}:pushed", [f"b{number:04}" for number in range(count)]
            image = make_image(key)
            wait_for(f"the push of {key}", lambda: clients.push("push", key, image).value, 120, 1)
            directory = f"docker/registry/v2/repositories/{repository}/_manifests/tags"
            places = ("current", "index/" + image.digest.replace(":", "/"))
            links = {f"{directory}/{tag}/{place}/link": image.digest.encode() for tag in tags for place in places}
            with clients.writing_tags(repository, tags, image):
                self.cluster.put_objects("registry", links)

    def wait_until_redundant(self):
        self.cluster.wait_for_all_drives(HEALING_TIMEOUT_S)
        self.cluster.wait_redundant()

    def boot_spare(self):
        return self.cluster.boot_spare()
