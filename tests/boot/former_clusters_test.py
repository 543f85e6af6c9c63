# SPDX-License-Identifier: GPL-2.0-or-later
"""Each kind of the latest release's clusters is upgraded under load, rebooted, and rebuilt from its old backup."""

import contextlib

import pytest

import registry
from boot import distribution
from boot.keepalived_cluster import Design, KeepalivedCluster
from boot.minio_cluster import MinioCluster
from boot.operate import install_in_turn, printed_recovery_key, running_version, under_load
from boot.recommended import RecommendedCluster, find_password
from boot.system import backups
from lab import LATEST_RELEASE
from paths import ROOT
from processes import run

pytestmark = [pytest.mark.long, pytest.mark.steps]
REPOSITORY, TAG = "team/old", "v1"


def join_with_files(cluster):
    first, *others = cluster.members = [cluster.nodes[name] for name in ("n1", "n2", "n3")]
    for node in others:
        node.write("/root/join", first.run("cat", "/run/regha/join"), 0o600)
        node.shell("reghactl setup --yes --join join")


def create_recommended(open_cluster, former, _directory):
    return open_cluster(RecommendedCluster, regha=former).create()


def create_plain(open_cluster, former, _directory):
    cluster = open_cluster(MinioCluster, regha=former)
    cluster.open()
    cluster.set_up("")
    join_with_files(cluster)
    return cluster


def create_unshared(open_cluster, former, _directory):
    cluster = open_cluster(MinioCluster, regha=former)
    cluster.open()
    password = find_password(cluster.set_up("--tls --login alice"))
    join_with_files(cluster)
    cluster.trust(cluster.members[0].read("/etc/regha/ca.crt"))
    cluster.client = cluster.client.using(login=("alice", password))
    return cluster


def create_migrated(open_cluster, former, directory):
    page = directory / "regha-migrate.7.md"
    page.write_text(run("git", "show", f"{LATEST_RELEASE}:man/{page.name}", cwd=ROOT))
    design = Design("active-standby", "/usr/bin/killall -0 minio", has_distribution_3=False)
    cluster = open_cluster(KeepalivedCluster, design=design, package=former, build=former).create()
    cluster.migrate(page=page)
    cluster.client = cluster.client.using(follows_redirects=True)
    return cluster


# How the cluster is made, its major version of Distribution, whether it has a login, and the keys that it lacks.
KINDS = {
    "recommended": (create_recommended, 3, True, []),
    "plain": (create_plain, 3, False, ["require_login"]),
    "migrated": (create_migrated, 2, False, ["require_login", "command"]),
    "unshared": (create_unshared, 2, True, ["command"]),
}


@pytest.fixture(scope="module", params=KINDS)
def cluster(request, open_cluster, former, tmp_path_factory):
    create, version, has_login, missing_keys = KINDS[request.param]
    with contextlib.ExitStack() as stack:
        stack.enter_context(pytest.MonkeyPatch.context()).setattr(distribution, "SELECTED", registry.Registry(version))
        mount = stack.enter_context(backups.shared_mount())

        def enter(make, **options):
            return stack.enter_context(open_cluster(make, nspawn_options=mount, **options))

        cluster = create(enter, former, tmp_path_factory.mktemp("former"))
        cluster.version, cluster.has_login, cluster.missing_keys = version, has_login, missing_keys
        cluster.wait_healthy()
        cluster.push(REPOSITORY, TAG)
        write_backup(cluster)
        yield cluster


def write_backup(cluster):
    first, *others = cluster.members
    cluster.recovery_key = printed_recovery_key(first.shell(f"reghactl backup init {backups.LOCATION}"))
    if not first.path("/etc/regha/shared").exists():
        for node in others:
            run("cp", "-a", first.path("/etc/regha"), node.path("/etc"))
            node.shell("reghactl reload")
    cluster.wait_healthy()
    first.shell(f"reghactl backup; cp -a {backups.LOCATION} /root/old-backup")


def check_service(cluster):
    cluster.wait_healthy()
    cluster.pull(REPOSITORY, TAG)
    cluster.push(REPOSITORY, "new")
    stranger = cluster.client.using(login=None, reuses_connection=False, answers_challenge=False)
    assert stranger.send("GET", f"/v2/{REPOSITORY}/tags/list").status == (401 if cluster.has_login else 200)
    running = {
        version
        for version, path in registry.PROGRAMS.items()
        for node in cluster.members
        if node.status("pgrep", "-f", f"^{path} serve") == 0
    }
    assert running == {cluster.version}


def test_upgrade_under_load(cluster, self_contained):
    former_version = running_version(cluster.members[0])
    with under_load(cluster) as traffic:
        keys = install_in_turn(cluster, cluster.members, self_contained.deb)
    assert keys == cluster.missing_keys
    assert former_version not in map(running_version, cluster.members)
    check_service(cluster)
    return f"demanded {keys}; {traffic.count} images pushed and pulled without a failure"


def test_reboot(cluster):
    cluster.on_all(lambda node: node.shut_down())
    cluster.on_all(lambda node: node.power_on())
    check_service(cluster)


def test_rebuild_from_the_old_backup(cluster):
    first, *others = cluster.members
    cluster.on_all(lambda node: node.shell("reghactl reset --yes --force"))
    first.shell(f"find {backups.LOCATION} -mindepth 1 -delete; cp -a old-backup/. {backups.LOCATION}")
    empty_bucket = "--bucket rebuilt" if isinstance(cluster, MinioCluster) else ""
    output = first.shell(f"reghactl setup --yes --restore {backups.LOCATION} {empty_bucket} <<<{cluster.recovery_key}")
    cluster.paste_join_line(output, *(node.node_name for node in others))
    first.shell("reghactl wait 10m redundant; reghactl restore; reghactl verify --deep")
    first.shell(f"reghactl backup init {backups.LOCATION} --key-stdin <<<{cluster.recovery_key}; reghactl backup")
    check_service(cluster)
