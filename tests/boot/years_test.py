# SPDX-License-Identifier: GPL-2.0-or-later
"""The cluster of regha-start(7) lives through ten years of CI builds, by jumps of the clock.

Nobody runs a collection or a backup. The only repairs are those that a degraded health advises.
"""

import json
import os
import pathlib
import platform
import re
import shutil

import pytest

from boot.jumping_clock import Clock
from boot.production import BACKUP_DIRECTORY, ProductionCluster
from boot.recommended import NAME, VIP
from boot.run import say
from oci import image_of, make_index
from processes import run
from waiting import LabError, wait_for

pytestmark = [
    pytest.mark.long,
    pytest.mark.steps,
    pytest.mark.skipif(platform.machine() != "x86_64", reason="the clock of Go programs moves only on amd64"),
]

HOUR_S, DAY_S = 3600, 86400
JOB_TIMEOUT_S = 300
LONGEST_JUMP_DAYS = 320  # The certificate is then due for renewal, but has not expired.
KEPT_BUILDS = 9  # The build cache is the rule's tenth tag.
# Without `untagged`, the former build caches would stay, and the number of images would grow.
GC_SETTINGS = 'offset = "3h"; settle = "1s"; untagged = "1h";\n'
TIMER_UNITS = "regha-renew regha-requirements regha-proxy-update"
X509_V_FLAG_NO_CHECK_TIME = 0x200000


def make_artifact(config_type, layer_type, layer_bytes):
    return image_of(b"{}", os.urandom(layer_bytes), config_type=config_type, layer_type=layer_type)


def make_signature():
    types = "application/vnd.oci.image.config.v1+json", "application/vnd.dev.cosign.simplesigning.v1+json"
    return make_artifact(*types, 200)


def make_build_cache():
    return make_artifact("application/vnd.buildkit.cacheconfig.v0", "application/vnd.oci.image.layer.v1.tar", 1 << 20)


class UnattendedCluster(ProductionCluster):
    """skopeo shares the nodes' clock, and has the CA that it was last given."""

    def __init__(self, regha):
        super().__init__(regha)
        self.clock, self.builds, self.false_alarms = Clock(), [], {}
        self.start_s = self.clock.now()
        self.backup_disk, self.work = self._make_directory(), pathlib.Path(self._make_directory())
        run("mount", "-t", "tmpfs", "-o", "size=1g,mode=755", "backup", self.backup_disk)
        self.callback(run, "umount", "--lazy", self.backup_disk)
        self.nspawn_options = [f"--bind={self.backup_disk}:{BACKUP_DIRECTORY}"]
        self.clock.add_go_program(pathlib.Path(shutil.copy(shutil.which("skopeo"), self.work)))
        (self.work / "hosts").write_text(f"{VIP} {NAME}\n")

    def provision(self, *names):
        machines = super().provision(*names)
        for node in machines:
            self.clock.add_machine(node)
        return machines

    def create(self):
        super().create(uses_certbot=False)
        self.members[0].add_below(r"\bgc = \{", GC_SETTINGS)
        self.members[0].shell("reghactl apply")
        self.client.tls.verify_flags |= X509_V_FLAG_NO_CHECK_TIME
        self.ci = self.client.using(login=self.ci_login, reuses_connection=False)
        (self.work / "ca.crt").write_text(self.members[0].run("reghactl", "certificate", "ca"))
        self.ci.push("team/app", "v1", make_index("release"))
        self.skip_days(1)
        self.wait_healthy()
        return self

    def age_days(self):
        return int(self.clock.now() - self.start_s) // DAY_S

    def skopeo(self, side, source, target):
        enter = ("ip", "netns", "exec", self.lan.name, "sh", "-ec", 'mount -B hosts /etc/hosts; exec env -i "$@"', "-")
        options = ("--all", "--preserve-digests", f"--{side}-cert-dir=.", f"--{side}-creds={':'.join(self.ci_login)}")
        run(*enter, "./skopeo", "copy", *options, source, target, cwd=self.work, seconds=JOB_TIMEOUT_S)

    def check_client(self):
        self.skopeo("src", f"docker://{NAME}/team/app:v1", "dir:image")
        self.skopeo("src", f"docker://{NAME}/ci/app:{self.builds[-1][0]}", "dir:image")
        self.skopeo("dest", "dir:image", f"docker://{NAME}/team/app:latest")

    def build(self, count):
        for _ in range(count):
            tag = f"build-{len(self.builds)}"
            index = make_index(tag)
            signature_tag = index.digest.replace(":", "-") + ".sig"
            self.ci.push("ci/app", tag, index)
            self.ci.push("ci/app", signature_tag, make_signature())
            self.builds.append((tag, signature_tag))
        if count:
            self.ci.push("ci/app", "buildcache", make_build_cache())

    def alarms(self):
        """The Active node's come first."""
        nodes = sorted(self.members, key=lambda node: not node.has_vip())
        return [issue for node in nodes for issue in node.show_json("health") if issue["level"] != "note"]

    def wait(self, what, condition):
        try:
            return wait_for(what, condition, JOB_TIMEOUT_S, 0.5)
        except LabError as error:
            state = self.active().try_shell("reghactl show gc; reghactl backup list")[1]
            raise LabError(f"day {self.age_days()}: {error}\n{self.alarms()}\n{state}") from None

    def jump_to(self, time_s):
        """systemd has the real time, so this starts the units whose timers would have elapsed."""
        self.clock.jump(time_s - self.clock.now())
        # reset-failed also resets the limit on starts.
        self.on_all(lambda node: node.shell(f"systemctl reset-failed {TIMER_UNITS}; systemctl start {TIMER_UNITS}"))
        self.wait("heartbeats from after the jump", lambda: "peer-clock-skewed" not in str(self.alarms()))

    def snapshots(self):
        return json.loads(self.members[0].run("reghactl", "-j", "backup", "list"))["snapshots"]

    def wait_for_backup(self, since_s):
        def has_succeeded(node):
            return max(node.metric_values("regha_backup_last_success_timestamp_seconds"), default=0) >= since_s

        self.wait("the backup", lambda: all(map(has_succeeded, self.members)))
        newest = self.snapshots()[0]
        assert newest["written"] >= since_s and newest["state"] == "complete", newest

    def wait_for_retention(self, since_s):
        def has_succeeded(node):
            return max(node.metric_values("regha_gc_last_success_timestamp_seconds"), default=0) >= since_s

        self.wait("the collection", lambda: any(map(has_succeeded, self.members)))
        kept = {tag for tags in self.builds[-KEPT_BUILDS:] for tag in tags}
        tags = set(self.ci.tags("ci/app"))
        assert kept <= tags
        # A signature stays while team/app has its image.
        assert [tag for tag in tags - kept if not tag.endswith(".sig")] == ["buildcache"]

    def next_midnight(self):
        return (self.clock.now() // DAY_S + 1) * DAY_S

    def pass_day(self, builds=2, collects=True):
        """The backup precedes the collection. Returns the codes of the alarms after each of them."""
        self.build(builds)
        midnight_s = self.next_midnight()
        self.jump_to(midnight_s + 60)
        self.wait_for_backup(midnight_s)
        alarms = self.alarms()
        self.jump_to(midnight_s + 12 * HOUR_S)
        if collects:
            self.wait_for_retention(midnight_s)
        self.check_client()
        codes = {issue["code"] for issue in alarms + self.alarms()}
        say(f"   day {self.age_days()}: {builds} builds, alarms: {sorted(codes)}")
        return codes

    def pass_ordinary_day(self, builds=2):
        if codes := self.pass_day(builds):
            self.false_alarms[self.age_days()] = codes

    def skip_days(self, count):
        """Both jobs are overdue after the jump, and start together with the renewal."""
        self.build(2)
        midnight_s = self.next_midnight() + (count - 1) * DAY_S
        self.jump_to(midnight_s + 12 * HOUR_S)
        self.wait_for_backup(midnight_s)
        self.wait_for_retention(midnight_s)
        self.check_client()
        say(f"   day {self.age_days()}")

    def follow_advice(self, code):
        """Runs the commands of the first alarm's hint on a Backup, and returns their output."""
        first = self.alarms()[0]
        assert first["code"] == code, first
        commands = re.findall(r"reghactl [^,;]+?(?=,|;| on |$)", first["look_at"])
        assert commands, first
        node = next(node for node in self.members if not node.has_vip())
        return [node.run(*command.split(), seconds=JOB_TIMEOUT_S) for command in commands]

    def resize_backup(self, free_bytes):
        run("mount", "-o", f"remount,size={shutil.disk_usage(self.backup_disk).used + free_bytes}", self.backup_disk)

    def count_rows(self, table):
        """Returns the most rows of any server, and the tombstones that all servers are waiting to drop."""
        lines = self.on_all(lambda node: re.search(rf"(?m)^ +{table} +(\d+) .* (\d+) *$", node.shell("garage stats")))
        return max(int(line[1]) for line in lines), sum(int(line[2]) for line in lines)

    def drop_tombstones(self):
        """Garage's collector sleeps for a day of the monotonic clock, unless the server restarts."""
        rows, _ = self.count_rows("object")
        self.on_all(lambda node: node.shell("systemctl restart garage"))
        self.wait("the servers", lambda: all(node.status("garage", "stats") == 0 for node in self.members))
        self.members[0].shell("reghactl wait 5m redundant")
        self.wait_healthy()
        self.wait("Garage to drop its tombstones", lambda: self.count_rows("object")[0] < rows / 2)

    def measure(self):
        """The probes add tombstones of versions and block references in real time, so those do not count."""
        self.drop_tombstones()
        figures = {"object rows": self.count_rows("object")[0]}
        for table in ("version", "block_ref"):
            rows, tombstones = self.count_rows(table)
            figures[f"{table} rows"] = rows - tombstones
        find = "find /etc/regha /run/regha /var/lib/regha /tmp /var/tmp -type f -printf '%k ' 2>/dev/null"
        sizes = self.on_all(lambda node: [int(size) for size in node.try_shell(find)[1].split()])
        return figures | {"files": max(map(len, sizes)), "KiB": max(map(sum, sizes))}


@pytest.fixture(scope="module")
def cluster(open_cluster, package):
    with open_cluster(UnattendedCluster, regha=package) as cluster:
        yield cluster.create()


def pass_quiet_days(cluster):
    """They outlast the undo period and Garage's tombstones."""
    for _ in range(7):
        cluster.pass_ordinary_day(builds=0)


def test_quiet_days_follow_a_busy_one(cluster):
    for builds in (2, 30, 0):
        cluster.pass_ordinary_day(builds)
    quiet, busy, *_ = (snapshot["tags"] for snapshot in cluster.snapshots())
    assert 2 * quiet < busy
    pass_quiet_days(cluster)
    cluster.first_figures = cluster.measure()
    return f"{busy} tags fell to {quiet}"


def test_week_with_a_node_off(cluster):
    node = cluster.active()
    node.shut_down()
    cluster.members.remove(node)
    cluster.wait("the alarm", lambda: "peer-shut-down" in str(cluster.alarms()))
    for _ in range(7):
        assert "peer-shut-down" in cluster.pass_day(builds=3, collects=False)
    health = cluster.active().try_shell("reghactl show health")[1]
    assert re.search("look at: (.*)", health)[1] == f"systemctl start reghad on {node.node_name}", health
    node.power_on()
    cluster.members.append(node)
    cluster.wait_for_retention(cluster.next_midnight() - DAY_S)
    cluster.wait_healthy()
    cluster.pass_ordinary_day()


def test_filling_backup_is_reported_while_it_works(cluster):
    cluster.resize_backup(5 << 20)
    assert next(filter(None, (cluster.pass_day() for _ in range(5))), None) == {"backup-space-low"}
    assert cluster.alarms()[0]["look_at"].startswith("enlarge")
    cluster.resize_backup(1 << 30)
    cluster.follow_advice("backup-space-low")
    cluster.wait_healthy()


def test_years_pass_without_a_lasting_alarm(cluster):
    while (remaining_days := 3500 - cluster.age_days()) > 0:
        cluster.skip_days(min(remaining_days, LONGEST_JUMP_DAYS))
        cluster.wait_healthy()
    cluster.pass_ordinary_day()


def test_clients_get_the_next_ca_in_time(cluster):
    cluster.skip_days(100)
    cluster.wait("the alarm", lambda: {issue["code"] for issue in cluster.alarms()} == {"ca-expiring"})
    (cluster.work / "ca.crt").write_text(cluster.follow_advice("ca-expiring")[0])
    cluster.wait_healthy()
    cluster.skip_days(100)
    cluster.wait_healthy()


def test_rows_and_files_stay_level(cluster):
    pass_quiet_days(cluster)
    first, last = cluster.first_figures, cluster.measure()
    limits = {name: 1.25 * value for name, value in first.items()}
    limits["KiB"] += 100  # Each renewal adds a revision of the configuration, up to 60.
    assert all(last[name] <= limits[name] for name in last), f"{first} became {last}"
    cluster.members[0].shell("reghactl backup check; reghactl verify --deep")
    return f"{len(cluster.builds)} builds in {cluster.age_days()} days: {first} became {last}"


def test_ordinary_days_raised_no_alarm(cluster):
    assert not cluster.false_alarms
