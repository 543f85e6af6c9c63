# SPDX-License-Identifier: GPL-2.0-or-later
"""
A client that asks all the time, run inside the client's network namespace by meter.py.

  meter_program.py get  ADDRESS PORT PATH EVERY_MS DEADLINE_MS [ANSWER_MS]
  meter_program.py api  ADDRESS PORT EVERY_MS DEADLINE_MS ANSWER_MS
  meter_program.py pull ADDRESS PORT NAME DIGEST EVERY_MS DEADLINE_MS
  meter_program.py ping ADDRESS EVERY_MS

One line per request on standard output, as soon as it ended: start, end (CLOCK_MONOTONIC ns), result. A pull is a
manifest by its digest, which is reported as begun, and all that it names, compared by SHA-256, each on a connection
of its own. Requests start
on an absolute grid whether or not earlier ones were answered, each on a connection of its own with a deadline
of its own, so that one stall hides nothing. Time in which the meter itself stood still does not count towards the
deadline of a GET: it could neither send nor read. A GET that has its connection by the deadline waits ANSWER_MS
longer. One thread, no blocking call; but for pulls, a thread each.

A slow machine cannot serve a fixed rate, and its backlog would grow until every request misses its deadline. So a meter
slows down while its Backlog is full. `api` is a GET of /v2/ with a short backlog, because regha's probes of the
registry wait behind it.
"""
import dataclasses
import hashlib
import heapq
import http.client
import json
import os
import select
import socket
import struct
import sys
import threading
import time

MILLION = 1_000_000
STILL_NS = 50 * MILLION  # a pass of the loop that begins so much too late: the meter stood still


@dataclasses.dataclass(frozen=True)
class Backlog:
    """While `size` requests wait for their response, only one more starts every `every_ns`."""
    size: int
    every_ns: int

    def admits(self, waiting_count, last_start):
        return waiting_count < self.size or now_ns() - last_start >= self.every_ns


READ_BACKLOG, API_BACKLOG = Backlog(32, 1000 * MILLION), Backlog(4, 100 * MILLION)


def now_ns():
    return time.clock_gettime_ns(time.CLOCK_MONOTONIC)


def report(start, end, result):
    os.write(1, f"{start} {end} {result}\n".encode())


class Request:
    """One GET: connect, send, read the status line."""

    def __init__(self, target, words, start):
        self.start = start
        self.words, self.received = words, b""
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_STREAM | socket.SOCK_NONBLOCK)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        self.socket.connect_ex(target)
        self.sent = self.is_prolonged = False

    def advance(self):
        """A word about how it ended, or None while it goes on."""
        error = self.socket.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)
        if error:
            return os.strerror(error).replace(" ", "-")
        if not self.sent:
            self.socket.send(self.words)
            self.sent = True
            return None
        data = self.socket.recv(4096)
        self.received += data
        if b"\r\n" in self.received:
            return self.received.split(b" ", 2)[1].decode(errors="replace")
        return None if data else "closed"


def get(address, port, path, every_ns, deadline_ns, answer_ns=0, backlog=READ_BACKLOG):
    words = (f"GET {path} HTTP/1.1\r\nHost: {address}:{port}\r\nConnection: close\r\n"
             "Accept: application/vnd.oci.image.manifest.v1+json, */*\r\n\r\n").encode()
    poll, running, deadlines = select.epoll(), {}, []
    due = wakes = last_start = now_ns()

    def end(fd, result):
        request = running.pop(fd)
        request.socket.close()
        report(request.start, now_ns(), result)

    while True:
        now = now_ns()
        if now - wakes > STILL_NS:
            deadlines = [(deadline + now - wakes, *rest) for deadline, *rest in deadlines]
        waiting = [each.start for each in running.values() if each.sent]
        # The end of the newest request always makes room: older ones may have gone to a node that has lost power.
        if now >= due and (last_start not in waiting or backlog.admits(len(waiting), last_start)):
            request, last_start = Request((address, port), words, now), now
            fd = request.socket.fileno()
            running[fd] = request
            heapq.heappush(deadlines, (now + deadline_ns, fd, request))
            poll.register(fd, select.EPOLLOUT)
        if now >= due:
            due += every_ns * (1 + (now - due) // every_ns)
        while deadlines and (deadlines[0][0] <= now or running.get(deadlines[0][1]) is not deadlines[0][2]):
            deadline, fd, request = heapq.heappop(deadlines)
            if running.get(fd) is not request:
                continue
            if request.sent and not request.is_prolonged:
                request.is_prolonged = True
                heapq.heappush(deadlines, (deadline + answer_ns, fd, request))
            else:
                end(fd, "timeout" if request.sent else "no-connection")
        wakes = min(due, deadlines[0][0], now + STILL_NS) if deadlines else due
        for fd, _ in poll.poll(max(0, wakes - now_ns()) / 1e9):
            request = running[fd]
            try:
                was_sent, result = request.sent, request.advance()
            except OSError as error:
                result = os.strerror(error.errno).replace(" ", "-")
            if result is not None:
                end(fd, result)
            elif request.sent and not was_sent:
                poll.modify(fd, select.EPOLLIN)


def checksum(data):
    total = sum(struct.unpack(f"!{len(data) // 2}H", data))
    total = (total & 0xFFFF) + (total >> 16)
    return ~(total + (total >> 16)) & 0xFFFF


def ping(address, every_ns):
    """Echo requests; only answers are reported, for silence says the rest."""
    raw = socket.socket(socket.AF_INET, socket.SOCK_RAW | socket.SOCK_NONBLOCK, socket.IPPROTO_ICMP)
    poll = select.poll()
    poll.register(raw, select.POLLIN)
    mark, due, sequence, sent = os.getpid() & 0xFFFF, now_ns(), 0, {}
    while True:
        now = now_ns()
        if now >= due:
            sequence = (sequence + 1) & 0xFFFF
            body = struct.pack("!BBHHH", 8, 0, 0, mark, sequence)
            sent[sequence] = now
            try:
                raw.sendto(body[:2] + struct.pack("!H", checksum(body)) + body[4:], (address, 0))
            except OSError:
                pass
            due += every_ns * (1 + (now - due) // every_ns)
        if not poll.poll(max(0, due - now_ns()) / MILLION):
            continue
        data, source = raw.recvfrom(2048)
        kind, _, _, found, number = struct.unpack_from("!BBHHH", data, (data[0] & 15) * 4)
        if source[0] == address and kind == 0 and found == mark and number in sent:
            report(sent.pop(number), now_ns(), "200")


class BadPull(Exception):
    """An answer that is not what was asked for; the text is a word for the report."""


def fetch(target, path, digest, end_ns):
    seconds = (end_ns - now_ns()) / 1e9
    if seconds <= 0:
        raise TimeoutError
    connection = http.client.HTTPConnection(*target, timeout=seconds)
    try:
        connection.request("GET", path, headers={"Accept": "application/vnd.oci.image.manifest.v1+json, */*"})
        answer = connection.getresponse()
        body = answer.read()
    finally:
        connection.close()
    if answer.status != 200:
        raise BadPull(str(answer.status))
    if hashlib.sha256(body).hexdigest() != digest:
        raise BadPull("corrupt")
    return body


def pull_once(target, name, digest, deadline_ns):
    start = now_ns()
    try:
        manifest = json.loads(fetch(target, f"/v2/{name}/manifests/sha256:{digest}", digest, start + deadline_ns))
        report(start, now_ns(), "begun")
        for part in [manifest["config"], *manifest["layers"]]:
            wanted = part["digest"].removeprefix("sha256:")
            fetch(target, f"/v2/{name}/blobs/sha256:{wanted}", wanted, start + deadline_ns)
        result = "200"
    except BadPull as bad:
        result = str(bad)
    except TimeoutError:
        result = "timeout"
    except (OSError, http.client.HTTPException) as error:
        result = type(error).__name__
    report(start, now_ns(), result)


def pull(address, port, name, digest, every_ns, deadline_ns):
    due = last_start = now_ns()
    while True:
        time.sleep(max(0, due - now_ns()) / 1e9)
        if READ_BACKLOG.admits(threading.active_count() - 1, last_start):
            last_start = now_ns()
            threading.Thread(target=pull_once, args=((address, port), name, digest, deadline_ns), daemon=True).start()
        due += every_ns


def main():
    kind, address, *rest = sys.argv[1:]
    if kind == "ping":
        ping(address, int(rest[0]) * MILLION)
    elif kind == "api":
        get(address, int(rest[0]), "/v2/", *(int(word) * MILLION for word in rest[1:]), backlog=API_BACKLOG)
    elif kind == "pull":
        pull(address, int(rest[0]), rest[1], rest[2], int(rest[3]) * MILLION, int(rest[4]) * MILLION)
    else:
        get(address, int(rest[0]), rest[1], *(int(word) * MILLION for word in rest[2:]))


main()
