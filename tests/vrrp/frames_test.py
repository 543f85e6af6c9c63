# SPDX-License-Identifier: GPL-2.0-or-later
"""tshark and tcpdump read the frames of tests/golden/vrrp_frames.txt as they are meant."""
import struct
import subprocess

import pytest

from paths import TESTS

pytestmark = pytest.mark.slow
IPV4, IPV6 = ["192.0.2.1", "192.0.2.5"], ["fe80::1", "2001:db8::1"]
# name: version, VRID, priority, interval as tshark shows it, addresses
MEANT = {
    "v2": (2, 1, 100, 1, IPV4),
    "v2-password": (2, 1, 100, 1, IPV4),
    "v2-resign": (2, 1, 0, 1, IPV4),
    "v3-rfc5798": (3, 1, 100, 10, IPV4),
    "v3-rfc9568": (3, 1, 100, 10, IPV4),
    "v3-resign": (3, 1, 0, 10, IPV4),
    "v3-longest": (3, 255, 254, 4095, IPV4),
    "v3-ipv6": (3, 1, 100, 10, IPV6),
    "v3-ipv6-resign": (3, 1, 0, 10, IPV6),
    "v3-ipv6-owner": (3, 1, 255, 1, IPV6),
}
GOOD = "1"  # of vrrp.checksum.status


def write_pcap(path, frames):
    records = b"".join(struct.pack("<IIII", 0, 0, len(frame), len(frame)) + frame for frame in frames)
    path.write_bytes(struct.pack("<IHHiIII", 0xa1b2c3d4, 2, 4, 0, 0, 65535, 1) + records)


def tshark(path, frames, form):
    """What it reads of each frame, checksums being of this form."""
    write_pcap(path, frames)
    fields = ("version", "virt_rtr_id", "prio", "adver_int", "short_adver_int", "checksum.status", "ip_addr", "ipv6_addr",
              "auth_type")
    asked = [word for field in fields for word in ("-e", f"vrrp.{field}")]
    run = subprocess.run(["tshark", "-n", "-r", path, "-o", f"vrrp.v3_checksum_as_in_v2:{form}", "-T", "fields",
                          "-E", "separator=;", *asked], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, check=True,
                         text=True)
    return run.stdout.split("\n")[:len(frames)]


def judge_tshark(name, line):
    version, vrid, priority, seconds, centiseconds, status, ipv4, ipv6, auth = line.split(";")
    got = (int(version), int(vrid), int(priority), int(seconds or centiseconds), (ipv4 or ipv6).split(","))
    if got != MEANT[name] or status != GOOD:
        return f"tshark reads {got}, checksum status {status}"
    if name == "v2-password" and auth != "1":
        return f"tshark reads authentication type {auth}"
    return None


def tcpdump(path, name):
    run = subprocess.run(["tcpdump", "-n", "-v", "-r", path], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    version, vrid, priority, _, addresses = MEANT[name]
    words = [f"VRRPv{version}, Advertisement", f"vrid {vrid}", f"prio {priority}", addresses[0]]
    if name == "v2-password":
        words.append('auth "1111"')
    missing = [word for word in words if word not in run.stdout]
    if run.returncode != 0 or missing:
        return f"tcpdump does not say {', '.join(missing)}: {run.stdout.strip()} {run.stderr.strip()}"
    # It knows the form with a pseudo-header alone.
    if ("bad vrrp cksum" in run.stdout) != (name == "v3-rfc9568"):
        return f"tcpdump does not like the checksum: {run.stdout.strip()}"
    return None


@pytest.fixture
def frames():
    lines = (TESTS / "golden/vrrp_frames.txt").read_text().split("\n")
    frames = {name: bytes.fromhex(text) for name, text in (line.split() for line in lines if line)}
    assert frames.keys() == MEANT.keys()
    return frames


@pytest.mark.needs("tshark")
def test_tshark(frames, tmp_path):
    path = tmp_path / "frames.pcap"
    lines = {form: dict(zip(frames, tshark(path, frames.values(), form))) for form in ("FALSE", "TRUE")}
    for name in frames:
        wrong = judge_tshark(name, lines["TRUE" if name == "v3-rfc9568" else "FALSE"][name])
        assert not wrong, name


@pytest.mark.needs("tcpdump")
def test_tcpdump(frames, tmp_path):
    path = tmp_path / "frame.pcap"
    for name, frame in frames.items():
        write_pcap(path, [frame])
        assert not tcpdump(path, name), name
