# SPDX-License-Identifier: GPL-2.0-or-later
"""tshark and tcpdump read what we sent: every advert as it was meant, and no complaint about anything."""
import re, struct, subprocess

from interop.column import HIGH, LOW, MIDDLE, Spec
from interop.peers import VIPS, VRID

FIELDS = ("vrrp.version", "vrrp.virt_rtr_id", "vrrp.prio", "vrrp.adver_int", "vrrp.short_adver_int",
          "vrrp.checksum.status", "vrrp.ip_addr", "vrrp.ipv6_addr", "ip.ttl", "ipv6.hlim", "ip.dsfield", "ipv6.tclass")
CHECKS = ("ip.check_checksum:TRUE", "vrrp.v3_checksum_as_in_v2:FALSE")
COMPLAINTS = "_ws.malformed || vrrp.checksum.status == 0 || ip.checksum.status == 0 || icmpv6.checksum.status == 0"

def write_pcap(path, frames):
    records = b"".join(struct.pack("<IIII", 0, 0, len(frame), len(frame)) + frame for frame in frames)
    path.write_bytes(struct.pack("<IHHiIII", 0xa1b2c3d4, 2, 4, 0, 0, 65535, 1) + records)

def tshark(path, *words):
    options = [word for check in CHECKS for word in ("-o", check)]
    return subprocess.run(["tshark", "-n", "-r", path, *options, *words], stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE, check=True, text=True).stdout.splitlines()

def is_vrrp(frame):
    return frame[12:14] == b"\x08\x00" and frame[23] == 112 or frame[12:14] == b"\x86\xdd" and frame[20] == 112

def meant(spec):
    """All fields but the priority."""
    seconds, centiseconds = ("1", "") if spec.version == 2 else ("", "10")
    vips = ",".join(VIPS[spec.family])
    ipv4 = spec.family == 4
    return [str(spec.version), str(VRID), seconds, centiseconds, "1", vips if ipv4 else "", "" if ipv4 else vips,
            "255" if ipv4 else "", "" if ipv4 else "255", "0xc0" if ipv4 else "", "" if ipv4 else "0xc0"]

def judge_line(spec, line):
    values = line.split(";")
    priority = values.pop(2)
    values = [value.replace("0x000000c0", "0xc0") for value in values]
    if values == meant(spec) and priority in map(str, (0, LOW, MIDDLE, HIGH)):
        return None
    return f"tshark reads {values} with priority {priority}, not {meant(spec)}"

def judge(folder, frames_of):
    """`frames_of`: by column. What is wrong with them."""
    sent = [(word, frame) for word, frames in frames_of.items() for frame in frames]
    adverts = [(word, frame) for word, frame in sent if is_vrrp(frame)]
    write_pcap(folder / "all.pcap", [frame for _, frame in sent])
    write_pcap(folder / "adverts.pcap", [frame for _, frame in adverts])
    asked = [word for field in FIELDS for word in ("-e", field)]
    lines = tshark(folder / "adverts.pcap", "-T", "fields", "-E", "separator=;", *asked)
    faults = {f"{word}: {fault}" for (word, _), line in zip(adverts, lines) if (fault := judge_line(Spec(word), line))}
    faults |= {f"tshark complains: {line}" for line in tshark(folder / "all.pcap", "-Y", COMPLAINTS)}
    read = subprocess.run(["tcpdump", "-n", "-v", "-r", folder / "all.pcap"], stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE, check=True, text=True).stdout
    faults |= {f"tcpdump complains: {line.strip()}" for line in read.splitlines()
               if re.search(r"bad \w+ cksum|invalid|\[\|", line)}
    print(f"decoded by tshark and tcpdump: {len(adverts)} adverts, {len(sent) - len(adverts)} other frames")
    return sorted(faults)[:20]
