# SPDX-License-Identifier: GPL-2.0-or-later
"""All nodes lose power during pushes, and their disks lose what was not flushed. No acknowledged push may be lost."""
import contextlib
import itertools
import random
import socket
import threading
import time

import pytest

import garage
from lab import say
from ledger import Client, Image
from recipe import DirectoryRecipe, GarageRecipe, MinioRecipe, inline
from registry_client import REQUEST_ERRORS
from waiting import wait_for

AT_RANDOM, AT_ACKNOWLEDGEMENT = "at a random moment", "when an acknowledgement arrives"


class PowerSwitch:
    """An acknowledgement counts only if it arrives before the first disk stops."""

    def __init__(self, cluster, cuts_at_acknowledgement):
        self.cluster, self.is_cut, self.lock = cluster, False, threading.RLock()
        self.cuts_at_acknowledgement, self.is_armed = cuts_at_acknowledgement, False

    def cut(self):
        with self.lock:
            if not self.is_cut:
                self.is_cut = True
                for index in (1, 0):  # The stores first, because that moment matters most.
                    for node in self.cluster.nodes:
                        node.disks[index].cut_power()

    def acknowledge(self):
        with self.lock:
            counts = not self.is_cut
            if self.is_armed and self.cuts_at_acknowledgement:
                self.cut()
            return counts


class Pusher(threading.Thread):
    """Pushes each image under a new tag, and then moves the tag "latest" to it."""

    def __init__(self, switch, repository):
        super().__init__(daemon=True)
        self.switch, self.repository, self.client = switch, repository, Client(switch.cluster.client)
        self.acknowledged, self.current, self.latest = [], None, None

    def push(self, tag):
        while not self.switch.is_cut:
            with contextlib.suppress(*REQUEST_ERRORS):
                self.client.push(self.current, tag)
                return self.switch.acknowledge()
            time.sleep(0.2)
        return False

    def run(self):
        for number in itertools.count():
            self.current = Image(self.repository, f"v{number}")
            if not self.push(self.current.tag):
                return
            self.acknowledged.append(self.current)
            if not self.push("latest"):
                return
            self.latest = self.current

    def interrupt(self):
        with contextlib.suppress(OSError, AttributeError):
            self.client.command.connection.sock.shutdown(socket.SHUT_RDWR)
        self.join(0.1)
        return not self.is_alive()

    def find_damage(self):
        found = [self.client.find_damage(image) for image in self.acknowledged]
        try:
            if self.client.read_manifest(self.repository, "latest") not in (
                    self.latest.content().manifest, self.current.content().manifest):
                found.append(f"wrong image: {self.repository}:latest has moved back")
        except REQUEST_ERRORS as error:
            found.append(f"lost image {self.repository}:latest: {error!r}")
        return [damage for damage in found if damage]

    def repeat_interrupted_push(self):
        """What the failure left behind must not spoil a later push of the same blobs."""
        def is_pushed():
            with contextlib.suppress(*REQUEST_ERRORS):
                self.client.push(self.current)
                return True
        wait_for(f"a push of {self.current}", is_pushed, 90, 0.5)
        if self.current not in self.acknowledged:
            self.acknowledged.append(self.current)


def find_damage(pushers):
    return [damage for pusher in pushers for damage in pusher.find_damage()]


def settle(pushers, seconds):
    """Returns the damage that remains after the store has had `seconds` to synchronize its copies."""
    started = time.monotonic()
    damage = first_damage = find_damage(pushers)
    while damage and time.monotonic() < started + seconds:
        time.sleep(1)
        damage = find_damage(pushers)
    if first_damage and not damage:
        say(f"readable only after {time.monotonic() - started:.0f} s: {first_damage}")
    return damage


def fail_power(cluster, name, cuts_at_acknowledgement):
    switch = PowerSwitch(cluster, cuts_at_acknowledgement)
    pushers = [Pusher(switch, f"{name}/client{number}") for number in range(1 if cuts_at_acknowledgement else 3)]
    for pusher in pushers:
        pusher.start()
    try:
        wait_for("the first pushes", lambda: all(pusher.latest for pusher in pushers), 120)
        time.sleep(random.uniform(0, 3))
        switch.is_armed = True
        wait_for("an acknowledgement", lambda: switch.is_cut or not cuts_at_acknowledgement, 60)
    finally:
        switch.cut()
    for node in cluster.nodes:
        node.remove_power()
    for pusher in pushers:
        wait_for("the client to give up", pusher.interrupt, 60)
    cluster.boot(random.sample(cluster.nodes, len(cluster.nodes)))
    cluster.wait_ready()
    return pushers


def run_rounds(cluster, moments, settle_s=90):
    """Returns the first damage, and the number of acknowledged images."""
    everyone = []
    for number, moment in enumerate(moments, 1):
        pushers = fail_power(cluster, f"round{number}", moment == AT_ACKNOWLEDGEMENT)
        damage = settle(pushers, settle_s)
        if not damage:
            for pusher in pushers:
                pusher.repeat_interrupted_push()
            damage = settle(pushers, settle_s)
        say(f"round {number}: {sum(len(pusher.acknowledged) for pusher in pushers)} pushes, damage: {damage}")
        if damage:
            return damage, 0
        everyone += pushers
    damage = settle(everyone, settle_s)
    return damage, sum(len(pusher.acknowledged) for pusher in everyone)


def check_rounds(cluster, moments):
    damage, push_count = run_rounds(cluster, moments)
    assert not damage
    return f"{len(moments)} power failures, all {push_count} acknowledged images pull whole"


def alternating(count):
    return [(AT_RANDOM, AT_ACKNOWLEDGEMENT)[number % 2] for number in range(count)]


def on(make, **options):
    return pytest.mark.cluster(make=lambda: make(**options), fresh=True)


def on_both_file_systems(make, **options):
    return pytest.mark.parametrize("file_system", [
        pytest.param(name, marks=on(make, file_system=name, **options)) for name in ("ext4", "xfs")])


@on(GarageRecipe)
def test_garage_just_after_its_installation(cluster):
    return check_rounds(cluster, [AT_RANDOM])


@pytest.mark.long
@pytest.mark.default_repeat(20)
@on_both_file_systems(GarageRecipe)
def test_garage_at_random_moments(cluster, repeat, file_system):
    return check_rounds(cluster, [AT_RANDOM] * repeat)


@pytest.mark.long
@pytest.mark.default_repeat(10)
@on(GarageRecipe)
def test_garage_with_synchronous_metadata(cluster, repeat):
    for node in cluster.nodes:
        node.shell(inline("An existing Garage", "chattr"))
    return check_rounds(cluster, [AT_ACKNOWLEDGEMENT] * repeat)


@pytest.mark.long
@pytest.mark.default_repeat(10)
@on(GarageRecipe)
def test_patched_garage_at_the_acknowledgement(cluster, repeat):
    if "+regha" not in cluster.nodes[0].run(garage.find(), "--version").stdout:
        pytest.skip("needs REGHA_GARAGE=crate")
    return check_rounds(cluster, [AT_ACKNOWLEDGEMENT] * repeat)


@pytest.mark.long
@on(GarageRecipe, without=("data_fsync",))
def test_garage_without_data_fsync_loses_pushes(cluster):
    damage, _ = run_rounds(cluster, [AT_RANDOM] * 3, settle_s=30)
    assert damage, "the disks lose nothing, so the other tests prove nothing"


@pytest.mark.long
@pytest.mark.default_repeat(10)
@on_both_file_systems(MinioRecipe, mount_options=inline("MinIO and Silo", "dirsync"))
def test_minio_as_recommended(cluster, repeat, file_system):
    return check_rounds(cluster, alternating(repeat))


@pytest.mark.long
@on(MinioRecipe)
def test_minio_without_dirsync_loses_pushes(cluster):
    damage, _ = run_rounds(cluster, alternating(4), settle_s=30)
    assert damage, "regha-storage(7) need not ask for dirsync"


@pytest.mark.long
@pytest.mark.default_repeat(20)
@on(DirectoryRecipe)
def test_directory(cluster, repeat):
    return check_rounds(cluster, alternating(repeat))


@on(MinioRecipe)
def test_minio_without_dirsync_degrades_health_and_serves(cluster):
    for node in cluster.nodes:
        wait_for(f"the issue on {node.name}", lambda: "minio-not-durable" in node.health_codes(own=True), 90, 0.2)
    Client(cluster.client).push(Image("app", "v1"))
