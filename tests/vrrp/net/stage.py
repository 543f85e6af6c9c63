# SPDX-License-Identifier: GPL-2.0-or-later
"""A stage for regha-net: namespaces of its own, a peer on the other end of a cable, and a client.

Network, mounts, /run and the users are this process's, and are gone with it.
The client writes the messages by hand, as an independent reading of the layouts.
"""
import ctypes, os, pathlib, select, socket, struct, subprocess, sys, time

from processes import run

SOCKET = "/run/regha/net/goals.sock"
LOG = pathlib.Path("/run/stage/log")
USERS = {"regha": 7201, "regha-vrrp": 7202, "regha-net": 7203}
GOAL, STATUS, LINK, BREAKER_GOAL, BREAKER_STATUS, MACS = range(32, 38)
GOAL_END, SNAPSHOT_END, PROCESS = 1, 2, 16
SHARE_STATUS, SHARE_GOAL = 40, 64
SHARE_IN_FORCE, SHARE_NO_RULES = 1, 4
ADDRESSES = 20
TAG = 0x72
PRIORITY = 0x72656761  # of an address; kernels from 5.18 to 6.3 do not set TAG on an IPv4 one that is there
libc = ctypes.CDLL(None, use_errno=True)
started = []  # the processes of each Net and Adverts


def enter_namespaces():
    """Starts a benchmark again in namespaces of its own. A test has the marker `isolated` instead."""
    if os.environ.get("REGHA_STAGE") != "inside":
        os.environ["REGHA_STAGE"] = "inside"
        # Whatever ends this process ends all that it started.
        os.execvp("unshare", ["unshare", "--net", "--mount", "--propagation", "private", "--pid", "--fork",
                              "--kill-child", "--mount-proc", sys.executable, *sys.argv])
    prepare()


def check(what, truth, seen=""):
    __tracebackhide__ = True
    assert truth, f"{what} {seen}"


def prepare():
    assert os.getpid() == 1, "the stage replaces /run and the users, so it needs namespaces of its own"
    run("mount", "-t", "tmpfs", "tmpfs", "/run")
    etc = pathlib.Path("/run/stage")
    etc.mkdir()
    LOG.touch()
    users = "".join(f"{name}:x:{uid}:{uid}::/:/bin/false\n" for name, uid in USERS.items())
    groups = "".join(f"{name}:x:{uid}:\n" for name, uid in USERS.items())
    for name, more in (("passwd", users), ("group", groups)):
        copy = etc / name
        copy.write_text("".join(line for line in pathlib.Path("/etc", name).read_text().splitlines(True)
                                if line.split(":")[0] not in USERS) + more)
        copy.chmod(0o644)
        run("mount", "--bind", str(copy), f"/etc/{name}")
    folder = pathlib.Path("/run/regha/net")
    folder.mkdir(parents=True)
    os.chown(folder, USERS["regha-net"], USERS["regha-net"])
    run("ip", "netns", "add", "peer")
    run("ip", "link", "set", "lo", "up")
    cable()


def cable(here="eth0", there="eth1", network="10.9.0"):
    """One end here, the other one at the peer."""
    run("ip", "link", "add", here, "type", "veth", "peer", "name", there, "netns", "peer")
    for command in (f"addr add {network}.1/24 dev {here}", f"link set {here} up",
                    f"-n peer addr add {network}.2/24 dev {there}", f"-n peer link set {there} up"):
        run("ip", *command.split())


def in_namespace(name, make):
    """Call make() with this thread in another network."""
    here = os.open("/proc/self/ns/net", os.O_RDONLY)
    there = os.open(f"/run/netns/{name}", os.O_RDONLY)
    try:
        if libc.setns(there, 0) != 0:
            raise OSError(ctypes.get_errno(), "setns")
        return make()
    finally:
        libc.setns(here, 0)
        os.close(here)
        os.close(there)


def in_peer(make):
    return in_namespace("peer", make)


class Ear:
    """Hears announcements at the peer, each with the time the kernel received it."""

    def __init__(self, protocol=0x0806):
        def make():
            heard = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(protocol))
            heard.bind(("eth1", protocol))
            return heard
        self.socket = in_peer(make)
        self.socket.setsockopt(socket.SOL_SOCKET, 33, 64 << 20)  # SO_RCVBUFFORCE
        self.socket.setsockopt(socket.SOL_SOCKET, 35, 1)         # SO_TIMESTAMPNS
        self.socket.setblocking(False)

    def frames(self, seconds, enough=lambda frames: False):
        """What comes within so many seconds, or until it is enough: a list of (time, bytes)."""
        end, frames = time.time() + seconds, []
        while not enough(frames):
            left = end - time.time()
            if left <= 0 or not select.select([self.socket], [], [], left)[0]:
                break
            while True:
                try:
                    data, control, _, _ = self.socket.recvmsg(2048, 256)
                except OSError:  # no more, or told once that the link was down
                    break
                second, nano = struct.unpack("qq", control[0][2][:16])
                frames.append((second + nano / 1e9, data))
        return frames

    def close(self):
        self.socket.close()


class Net:
    """A running regha-net."""

    def __init__(self, program, log):
        self.log = open(log, "ab")
        self.process = subprocess.Popen([program], stderr=self.log, stdout=self.log)
        started.append(self.process)

    def kill(self, signal):
        self.process.send_signal(signal)

    def wait(self, seconds=30):
        return self.process.wait(seconds)


class Adverts:
    """Sends marked adverts as regha-vrrp does, each 50 ms, until stopped."""
    SEND = """
import socket, sys, time
mark, vrid, priority, family = (int(word, 0) for word in sys.argv[1:5])
six = family == socket.AF_INET6
out = socket.socket(family, socket.SOCK_RAW, 112)
out.setsockopt(socket.SOL_SOCKET, 36, mark)  # SO_MARK
to = ("ff02::12", 0, 0, socket.if_nametoindex("eth0")) if six else ("224.0.0.18", 0)
if not six:
    out.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_IF, socket.inet_aton(sys.argv[5]))
while True:
    out.sendto(bytes([0x31, vrid, priority, 0, 0, 5, 0, 0]), to)
    if not sys.stdout.closed:
        print("sent")
        sys.stdout.close()
    time.sleep(0.05)
"""

    def __init__(self, vrid=51, priority=100, mark=None, family=socket.AF_INET, source="10.9.0.1"):
        mark = 0x72000000 | vrid | (0x100 if family == socket.AF_INET6 else 0) if mark is None else mark
        self.process = subprocess.Popen([sys.executable, "-c", self.SEND, *map(str, (mark, vrid, priority, int(family), source))],
                                        stdout=subprocess.PIPE)
        started.append(self.process)
        self.process.stdout.readline()  # the first one has left, however busy the machine is

    def stop(self):
        self.process.kill()
        self.process.wait()


def answers(address, count=1, patience_s=0.2, *more):
    """How many of so many pings of the peer are answered, 10 ms apart."""
    done = run("ip", "netns", "exec", "peer", "ping", "-i", "0.01", "-c", str(count), "-W", str(patience_s), *more,
               address, check=False)
    return int(done.stdout.partition(" received")[0].split()[-1])


def nft(*command):
    return run("nft", *command, check=False).stdout


def text(value):
    value = value.encode()
    return struct.pack("<H", len(value)) + value


def address_bytes(address):
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    bits = 128 if family == socket.AF_INET6 else 32
    if "/" in address:
        address, _, bits = address.partition("/")
    return struct.pack("BB16s", family, int(bits), socket.inet_pton(family, address))


def goal(name, addresses, hold=True, interface="eth0", vrid=51, repeat=5, refresh_ns=0, serial=0, guard_ns=0,
         defences=(), virtual_mac=False):
    family = socket.AF_INET6 if addresses and ":" in addresses[0] else socket.AF_INET
    body = (text(name) + text(interface) + struct.pack("<BBBB", vrid, family, hold, len(addresses)) +
            b"".join(map(address_bytes, addresses)) + struct.pack("<BQIQ20s?", repeat, refresh_ns, serial, guard_ns,
                                                                      bytes(defences), virtual_mac))
    return struct.pack("<BBH", GOAL, 5, len(body)) + body


def share_goal(address, port, other, here, download_mib=0, queues_uploads=False):
    """Two nodes are in the ring, and one of them serves: this one, or the one at `other`. The id is 4 or 6."""
    body = (struct.pack("<I", 6 if ":" in address else 4) + text("eth0") + struct.pack("<HB", port, 1) +
            address_bytes(address) + bytes([0, 0, 0, 0, 2]) + struct.pack("<I18sBBB", 1, b"", 10, 1, here) +
            struct.pack("<I18sBBB", 2, address_bytes(other), 10, 1, not here))
    if download_mib:
        body += struct.pack("<B4x4x18xI", 2, download_mib)  # no outliers, measurements or configured address
    if queues_uploads:
        body += b"\1"
    return struct.pack("<BBH", SHARE_GOAL, 1, len(body)) + body


def breaker_goal(*peers):
    """Each an address, a port, and whether it is open."""
    body = struct.pack("<B", len(peers)) + b"".join(address_bytes(address) + struct.pack("<HB", port, opened)
                                                    for address, port, opened in peers)
    return struct.pack("<BBH", BREAKER_GOAL, 1, len(body)) + body


class Reader:
    def __init__(self, data):
        self.data, self.at = data, 0

    def take(self, layout):
        values = struct.unpack_from("<" + layout, self.data, self.at)
        self.at += struct.calcsize("<" + layout)
        return values[0] if len(values) == 1 else values

    def text(self):
        length = self.take("H")
        return self.take(f"{length}s").decode()

    def address(self):
        family, bits, raw = self.take("BB16s")
        if family == 0:
            return None
        return socket.inet_ntop(family, raw[:16 if family == socket.AF_INET6 else 4])


def read_status(data):
    reader = Reader(data)
    status = {"name": reader.text(), "interface": reader.text()}
    status["vrid"], status["family"], status["hold"] = reader.take("BBB")
    status["addresses"] = [reader.address() for _ in range(reader.take("B"))]
    status["present"] = [bool(reader.take("B")) for _ in range(reader.take("B"))]
    for key, layout in (("settled", "B"), ("error", "i"), ("announcements", "Q"), ("restored", "Q"),
                        ("removed_strays", "Q"), ("guarded", "B"), ("guard_rebuilt", "Q"), ("changed_ns", "Q")):
        status[key] = reader.take(layout)
    status["device"], status["device_index"] = reader.text(), reader.take("I")
    assert reader.at == len(data)
    return status


def read_link(data):
    reader = Reader(data)
    link = {"interface": reader.text()}
    link["index"], link["up"], link["mac"], link["mtu"] = reader.take("IB6sI")
    link["ipv4"], link["ipv6"] = reader.address(), reader.address()
    assert reader.at == len(data)
    return link


def read_breaker(data):
    reader = Reader(data)
    status = {"peers": {}}
    status["supported"], status["error"], count = reader.take("BiB")
    for _ in range(count):
        key = (reader.address(), reader.take("H"))
        status["peers"][key] = dict(zip(("open", "sockets", "forwarded", "destroyed"), reader.take("BHBQ")))
    assert reader.at == len(data)
    return status


class Client:
    """Wants like regha-vrrp, and remembers the last state of each object."""

    def __init__(self, user=0, seconds=30):
        self.status, self.link, self.generation, self.ready = {}, {}, 0, False
        self.snapshot_first, self.breaker, self.macs, self.ended = None, None, b"", False
        self.shares = {}  # id: state
        end = time.time() + seconds
        while True:
            try:
                self.socket = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
                self.connect(user)
                break
            except (FileNotFoundError, ConnectionRefusedError, PermissionError):  # not yet, or not yet ours
                self.socket.close()
                if time.time() > end:
                    raise
                time.sleep(0.002)
        self.said = None  # when, if anything
        self.speaks = user != USERS["regha"]  # whose empty set is one for the circuit breaker
        self.until(lambda: self.ready, seconds)

    def connect(self, user):
        """SO_PEERCRED is who connected: be that one for a moment."""
        os.setegid(USERS["regha"])
        os.seteuid(user)
        try:
            self.socket.connect(SOCKET)
        finally:
            os.seteuid(0)
            os.setegid(0)

    def read(self, seconds):
        """Returns whether something came; False at the end of the connection, too."""
        if not select.select([self.socket], [], [], seconds)[0]:
            return False
        data = self.socket.recv(8192)
        if not data:
            self.ended = True
            return False
        kind, body = data[0], data[4:]
        if self.snapshot_first is None:
            self.snapshot_first = kind
        if kind == STATUS:
            status = read_status(body)
            self.status[status["name"]] = status
        elif kind == BREAKER_STATUS:
            self.breaker = read_breaker(body)
        elif kind == SHARE_STATUS:
            self.shares[body[0]] = body[4]
        elif kind == MACS:
            self.macs = body[2:]
        elif kind == LINK:
            link = read_link(body)
            self.link[link["interface"]] = link
        elif kind == SNAPSHOT_END:
            self.ready = True
        return True

    def until(self, condition, seconds=30):
        """Until it is so; what is to stay as it is, is given a time of its own. Who wants something says each
        second that he lives."""
        end = time.time() + seconds
        while not condition():
            left = end - time.time()
            if left <= 0:
                return condition()
            if self.speaks and self.said and time.time() > self.said + 1:
                self.want(partial=True)
            if not self.read(min(left, 0.5)) and self.ended:
                return condition()
        return True

    def want(self, *goals, partial=False):
        self.generation += 1
        self.said = time.time()
        end = struct.pack("<IHB", self.generation, len(goals), partial)
        for message in (*goals, struct.pack("<BBH", GOAL_END, 1, len(end)) + end):
            self.socket.send(message)

    def settled(self, name, hold=True, seconds=30):
        return self.until(lambda: self.status.get(name, {}).get("settled") == 1 and
                          self.status[name]["hold"] == hold, seconds)

    def close(self):
        self.socket.close()


def dump():
    """The kernel's addresses by netlink: with marks and lifetimes as numbers."""
    request = struct.pack("=IHHIIBBBBI", 24, 22, 0x301, 1, 0, 0, 0, 0, 0, 0)  # RTM_GETADDR, NLM_F_DUMP
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, 0) as netlink:
        netlink.send(request)
        while True:
            data, at = netlink.recv(1 << 16), 0
            while at < len(data):
                length, kind = struct.unpack_from("=IH", data, at)
                if kind == 3:  # NLMSG_DONE
                    return
                yield read_address(data[at + 16:at + length])
                at += length + 3 & ~3


def read_address(body):
    family, bits, _, _, index = struct.unpack_from("=BBBBI", body)
    at, found = 8, {"index": index, "bits": bits, "tagged": False, "flags": 0, "valid": None}
    while at < len(body):
        length, kind = struct.unpack_from("=HH", body, at)
        value = body[at + 4:at + length]
        if kind == 2 or (kind == 1 and "address" not in found):
            found["address"] = socket.inet_ntop(family, value)
        elif kind == 6:
            valid = struct.unpack_from("=II", value)[1]
            found["valid"] = None if valid == 0xffffffff else valid
        elif kind == 8:
            found["flags"] = struct.unpack("=I", value)[0]
        elif kind == 9:
            found["tagged"] = struct.unpack("=I", value)[0] == PRIORITY
        at += length + 3 & ~3
    return found


def find(address, bits=None):
    """The kernel's address: its index, bits, tagged, flags and valid seconds; {} if it has none."""
    return next((found for found in dump() if found["address"] == address and bits in (None, found["bits"])), {})


def ours(address):
    return bool([found for found in dump() if found["address"] == address and found["tagged"]])


def mac_of(interface):
    line = run("ip", "-o", "link", "show", "dev", interface).stdout
    return bytes.fromhex(line.partition("link/ether ")[2][:17].replace(":", ""))
