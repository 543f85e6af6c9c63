# SPDX-License-Identifier: GPL-2.0-or-later
"""Speaks to a node as one of 536d5bb does: peer frames 1 and requests 1, as bytes, with the cluster's key.

What is written here is what that commit understands; it stays as it is. Frames and bodies are its own, recorded.
"""
import ctypes
import ctypes.util
import functools
import hashlib
import os
import socket
import struct
import threading

PORT = 9652
FRAME = struct.Struct("<BBHQQQQQ")  # type, version, length; from, to, counter, challenge, echo
HEAD = struct.Struct("<BBHIB16sIiII")  # type, version, length; kind, type, id, uid, result, bytes of the body, patience
HELLO = b"RGRQ\x01\x00\x00\x00"
ASK, ANSWER = 1, 2
VERB, STATE, OFFER, FETCH, COMMIT, GC = range(1, 7)


@functools.cache
def sodium():
    return ctypes.CDLL(ctypes.util.find_library("sodium"))


def derive(cluster_key, number, context):
    subkey = ctypes.create_string_buffer(32)
    sodium().crypto_kdf_derive_from_key(subkey, 32, ctypes.c_uint64(number), context, cluster_key)
    return subkey.raw


def seal(kind, key, nonce, plain, context=b""):
    sealed = ctypes.create_string_buffer(len(plain) + 16)
    encrypt = sodium()[f"crypto_aead_{kind}poly1305_ietf_encrypt"]
    encrypt(sealed, None, plain, ctypes.c_ulonglong(len(plain)), context, ctypes.c_ulonglong(len(context)), None,
            nonce, key)
    return sealed.raw


def unseal(kind, key, nonce, sealed, context=b""):
    plain = ctypes.create_string_buffer(max(len(sealed) - 16, 1))
    decrypt = sodium()[f"crypto_aead_{kind}poly1305_ietf_decrypt"]
    if decrypt(plain, None, None, sealed, ctypes.c_ulonglong(len(sealed)), context, ctypes.c_ulonglong(len(context)),
               nonce, key) != 0:
        raise ValueError("it does not open")
    return plain.raw[:len(sealed) - 16]


def host(address, size):
    return bytes([socket.AF_INET]) + socket.inet_aton(address).ljust(size, b"\0")


def route(sender, receiver):
    return b"regha frame\0" + host(sender, 16) + host(receiver, 16)


def frames_key(cluster_key):
    return derive(cluster_key, 2, b"frames..")


def open_frame(key, datagram, sender, receiver):
    return unseal("xchacha20", key, datagram[:24], datagram[24:], route(sender, receiver))


def news(frame):
    """({vrid: (family, state, priority)}, {tag: value}) of a frame."""
    count = frame[50]
    routers = {frame[at]: tuple(frame[at + 1:at + 4]) for at in range(51, 51 + 4 * count, 4)}
    blob_bytes, = struct.unpack_from("<H", frame, 51 + 4 * count)
    blob, items = frame[53 + 4 * count:][:blob_bytes], {}
    at = 2  # behind its mark
    while at + 3 <= len(blob):
        tag, length = struct.unpack_from("<BH", blob, at)
        items[tag] = blob[at + 3:at + 3 + length]
        at += 3 + length
    return routers, items


class Frames(threading.Thread):
    """Answers each frame of a node with the recorded one. `datagram`, `heard`: the last that came, and what it says."""

    def __init__(self, machine, own, other, cluster_key, recorded=None):
        super().__init__(daemon=True)
        self.key, self.own, self.other = frames_key(cluster_key), own, other
        self.recorded, self.datagram, self.heard = recorded, b"", b""
        with machine.inside_network():
            self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind((own, PORT))
        self.incarnation, self.counter = int.from_bytes(os.urandom(7), "little") + 1, 0

    def run(self):
        while True:
            datagram, sender = self.socket.recvfrom(4096)
            plain = open_frame(self.key, datagram, self.other, self.own)
            kind, version, length, life, _, _, challenge, _ = FRAME.unpack_from(plain)
            if (kind, version, length) != (1, 1, len(plain) - 4):
                raise ValueError("a frame that a former version refuses")
            self.datagram, self.heard = datagram, plain
            if self.recorded:
                self.say(sender, life, challenge)

    def say(self, receiver, life, echo):
        self.counter += 1
        plain = bytearray(self.recorded)
        struct.pack_into("<QQQQQ", plain, 4, self.incarnation, life, self.counter, 0, echo)
        nonce = os.urandom(24)
        sealed = seal("xchacha20", self.key, nonce, bytes(plain), route(self.own, self.other))
        self.socket.sendto(nonce + sealed, receiver)


class Link:
    """A connection for one request and its answer."""

    def __init__(self, connection, ends, cluster_key, is_asker):
        """`ends`: who asks, who is asked."""
        self.connection, self.is_asker, self.numbers = connection, is_asker, [0, 0]
        secret, public, shared = os.urandom(32), ctypes.create_string_buffer(32), ctypes.create_string_buffer(32)
        sodium().crypto_scalarmult_base(public, secret)
        own = HELLO + public.raw
        if is_asker:
            connection.sendall(own)
        other = self.read(40)
        if other[:5] != HELLO[:5]:
            raise ValueError("a hello that a former version refuses")
        if not is_asker:
            connection.sendall(own)
        sodium().crypto_scalarmult(shared, secret, other[8:])
        hellos = own + other if is_asker else other + own
        session = hashlib.blake2b(b"regha request\0" + shared.raw + hellos + host(ends[0], 4) + host(ends[1], 4),
                                  key=derive(cluster_key, 3, b"requests"), digest_size=64).digest()
        self.keys = session[:32], session[32:]  # to the asked, to the asker

    def read(self, count):
        found = b""
        while len(found) < count:
            more = self.connection.recv(count - len(found))
            if not more:
                raise ValueError("it ended in the middle")
            found += more
        return found

    def put(self, plain):
        way = 0 if self.is_asker else 1
        nonce = struct.pack("<Q4x", self.numbers[way])
        self.numbers[way] += 1
        self.connection.sendall(struct.pack("<I", len(plain)) + seal("chacha20", self.keys[way], nonce, plain))

    def take(self):
        way = 1 if self.is_asker else 0
        length, = struct.unpack("<I", self.read(4))
        nonce = struct.pack("<Q4x", self.numbers[way])
        self.numbers[way] += 1
        return unseal("chacha20", self.keys[way], nonce, self.read(length + 16))

    def say(self, head, body):
        self.put(HEAD.pack(52, 1, HEAD.size - 4, *head, len(body), 10000))
        if body:
            self.put(body)

    def hear(self):
        """(kind, type, id, uid, result), body: what a later version adds to the head is passed over."""
        head = HEAD.unpack_from(self.take())
        if head[:2] != (52, 1):
            raise ValueError("a head that a former version refuses")
        body = b""
        while len(body) < head[8]:
            body += self.take()
        return head[3:8], body


def ask(machine, own, other, cluster_key, kind, body):
    """(result, body) of the answer."""
    with machine.inside_network():
        connection = socket.create_connection((other, PORT), 10, source_address=(own, 0))
    with connection:
        link = Link(connection, (own, other), cluster_key, True)
        link.say((ASK, kind, os.urandom(16), 0, 0), body)
        head, answer = link.hear()
    return head[4], answer


def vote_record_offset(state):
    """The position of the sender's vote record ID in a bundle state. The requester's ID follows it."""
    offset = state.index(b"images") + len(b"images") + 1
    for number_bytes in (8, 8, 0, 0):  # four digests, of which the first two follow a generation
        offset += number_bytes
        offset += 2 + struct.unpack_from("<H", state, offset)[0]
    return offset + 8


def join(state, answer):
    """The bundle state of a node that votes, and that has seen the vote record of the node that sent `answer`."""
    source, target = vote_record_offset(answer), vote_record_offset(state) + 8
    return state[:target].replace(b"images\1", b"images\0") + answer[source:source + 8] + state[target + 8:]


class Requests(threading.Thread):
    """Is asked by a node. `asked`: {type: body}; answers with {type: body}, and all else with nothing."""

    def __init__(self, machine, own, other, cluster_key, answers):
        super().__init__(daemon=True)
        self.ends, self.key, self.answers, self.asked = (other, own), cluster_key, answers, {}
        self.observer = lambda kind, body: None  # called before each answer
        with machine.inside_network():
            self.socket = socket.create_server((own, PORT))

    def run(self):
        while True:
            connection, _ = self.socket.accept()
            with connection:
                connection.settimeout(10)
                try:
                    link = Link(connection, self.ends, self.key, False)
                    (_, kind, number, uid, _), body = link.hear()
                    self.asked[kind] = body
                    self.observer(kind, body)
                    link.say((ANSWER, kind, number, uid, 0), self.answers.get(kind, b""))
                except (OSError, ValueError) as error:
                    self.asked["error"] = str(error).encode()
