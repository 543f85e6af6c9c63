# SPDX-License-Identifier: GPL-2.0-or-later
"""The surroundings of regha-gc, pretended: reghad, and a registry's storage as a folder or a bucket on loopback."""
import collections
import email.utils
import hashlib
import http.server
import json
import os
import pathlib
import select
import signal
import socket
import struct
import subprocess
import threading
import time
import urllib.parse

from waiting import wait_for

TREE = "docker/registry/v2/"
IMAGE, INDEX = "application/vnd.oci.image.manifest.v1+json", "application/vnd.oci.image.index.v1+json"
SECRET = "very-secret"
DAY = 86400
JOB, ORDER, ANSWER, REPORT, OFFENDER, RULE, REMOVAL, USAGE, TAGGED_IMAGE = range(64, 73)
TASKS = ("gc", "usage", "verify", "recover", "resume", "undelete", "images")
LAST_RUN = 2**63 - 1
SIZES = {}  # of the blobs that any Store has written
Rule = collections.namedtuple("Rule", "repositories keep_last keep_younger_than keep_tags keep_images untagged tags excluded separator",
                              defaults=(0, 0, (), 0, 0, (), (), ""))
Restore = collections.namedtuple("Restore", "repository tag digest run", defaults=("", "", "", 0))
Removal = collections.namedtuple("Removal", "repository tag digest reason")
Usage = collections.namedtuple("Usage", "tags bytes exclusive_bytes last_push_ns")
Totals = collections.namedtuple("Totals", "tags removed_tags removed_repositories uploads upload_bytes damaged_tags findings "
                                "checksummed_bytes bytes_to_checksum warning")
Offender = collections.namedtuple("Offender", "repository tag problem remedy")
Report = collections.namedtuple("Report", "phase stored stored_bytes manifests garbage garbage_bytes garbage_manifests deleted "
                                "deleted_bytes deleted_manifests spared untagged requests closes closed_ns has_deleted versioned reason")


def data(digest):
    return f"blobs/sha256/{digest[:2]}/{digest}/data"


def revision(digest, repository="a/b"):
    return f"repositories/{repository}/_manifests/revisions/sha256/{digest}/link"


def named(digest):
    return {"mediaType": "application/octet-stream", "digest": f"sha256:{digest}", "size": SIZES.get(digest, 1)}


class Store:
    """Writes as a registry does, `age` seconds ago."""
    age = DAY

    def blob(self, content):
        digest = hashlib.sha256(content.encode()).hexdigest()
        SIZES[digest] = len(content.encode())
        self.put(data(digest), content)
        return digest

    def layer(self, content, repository="a/b"):
        digest = self.blob(content)
        self.put(f"repositories/{repository}/_layers/sha256/{digest}/link", f"sha256:{digest}")
        return digest

    def tag(self, digest, tag, repository="a/b"):
        self.put(revision(digest, repository), f"sha256:{digest}")  # lab/gc/gc_test.py sees real registries do that
        for place in ("current", f"index/sha256/{digest}"):
            self.put(f"repositories/{repository}/_manifests/tags/{tag}/{place}/link", f"sha256:{digest}")

    def manifest(self, content, tag=None, repository="a/b"):
        digest = self.blob(content if isinstance(content, str) else json.dumps(content) + "\n")
        if tag:
            self.tag(digest, tag, repository)
        else:
            self.put(revision(digest, repository), f"sha256:{digest}")
        return digest

    def image(self, config, *layers, tag=None, repository="a/b", **more):
        return self.manifest({"schemaVersion": 2, "mediaType": IMAGE, "config": named(config),
                              "layers": [*map(named, layers)], **more}, tag, repository)

    def index(self, *images, tag=None):
        return self.manifest({"schemaVersion": 2, "mediaType": INDEX, "manifests": [*map(named, images)]}, tag)

    def finish_abandoned_requests(self):
        """A collector that fails or is killed leaves requests unanswered. Only a Bucket can wait for them."""


class Folder(Store):
    def __init__(self, root):
        self.tree = pathlib.Path(root) / TREE
        self.yaml = f"version: 0.1\nstorage:\n  filesystem:\n    rootdirectory: {root}\n"

    def put(self, key, content):
        (self.tree / key).parent.mkdir(parents=True, exist_ok=True)
        (self.tree / key).write_text(content)
        os.utime(self.tree / key, (time.time() - self.age,) * 2)

    def remove(self, key):
        (self.tree / key).unlink()

    def keys(self):
        return {str(path.relative_to(self.tree)) for path in self.tree.rglob("*") if path.is_file() and not path.is_relative_to(self.tree / "regha")}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def log_message(self, *_):
        pass

    def version_string(self):
        return self.server.product

    def date_time_string(self, timestamp=None):
        return super().date_time_string(time.time() + self.server.ahead)

    def handle_any(self):
        bucket, url = self.server, urllib.parse.urlsplit(self.path)
        query = dict(urllib.parse.parse_qsl(url.query, keep_blank_values=True))
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        verb = "LIST" if "prefix" in query else self.command
        if "x-amz-copy-source" in self.headers:
            verb = "COPY"  # its key is the target
        elif "uploads" in query or "uploadId" in query:
            verb = "UPLOADS" if "uploads" in query else {"GET": "PARTS", "DELETE": "ABORT"}[verb]
        key = query.get("prefix", ("uploadId" not in query and url.query) or urllib.parse.unquote(url.path)).removeprefix("/bucket/").removeprefix(bucket.prefix)
        with bucket.lock:
            bucket.asked.append((verb, key))
            status, text = bucket.fault(verb, key) or bucket.answer(verb, key, query, self.headers, body)
            content, written = bucket.objects.get(key, ("", 0))
        self.send_response(status)
        if status >= 400 and bucket.retry_after:
            self.send_header("Retry-After", bucket.retry_after)
        self.send_header("ETag", etag(content))
        self.send_header("Last-Modified", email.utils.formatdate(written, usegmt=True))
        self.send_header("Content-Length", str(len(text.encode())))
        self.end_headers()
        self.wfile.write(b"" if verb == "HEAD" else text.encode())

    do_GET = do_HEAD = do_PUT = do_DELETE = handle_any


def etag(content):
    return f'"{hashlib.md5(content.encode()).hexdigest()}"'


def timestamp(seconds):
    return time.strftime("%FT%T.000Z", time.gmtime(seconds))


def error(status, code):
    return status, f"<Error><Code>{code}</Code><Message>{SECRET}</Message></Error>"


class Bucket(Store, http.server.ThreadingHTTPServer):
    """`fault` may answer in its place, `garble` change a page of a list, `ignored` be a condition.

    Its clock is `ahead` by seconds, as a machine that was paused finds it."""
    prefix, page, ignored, ahead, request_queue_size = "some/root/" + TREE, 5, None, 0, 32
    product = "AmazonS3"  # the Server header
    retry_after = None  # the header of every error response
    matching_etag = str  # turns a quoted ETag into the value of If-Match that is accepted

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.objects, self.asked, self.lock = {}, [], threading.RLock()
        self.connections, self.connections_lock = set(), threading.Lock()
        self.uploads = {}  # {(full key, upload ID): [start time, write time of each part of 1000 bytes]}
        self.fault, self.garble = lambda verb, key: None, lambda page: page
        self.yaml = (f"version: 0.1\nstorage:\n  s3:\n    region: us-east-1\n    regionendpoint: http://127.0.0.1:{self.server_port}\n    bucket: bucket\n"
                     f"    rootdirectory: /some/root/\n    accesskey: user\n    secretkey: {SECRET}\n")
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()

    def handle_error(self, *_):
        """The collector resets its connections."""

    def get_request(self):
        with self.connections_lock:
            connection, address = super().get_request()
            self.connections.add(connection)
        return connection, address

    def close_request(self, request):
        with self.connections_lock:
            self.connections.discard(request)
            super().close_request(request)

    def may_have_abandoned_request(self):
        """Whether a connection is not accepted yet, or is still handled although its client has closed it."""
        with self.connections_lock:
            poller = select.poll()
            poller.register(self.socket, select.POLLIN)
            for connection in self.connections:
                poller.register(connection, select.POLLRDHUP)
            return bool(poller.poll(0))

    def finish_abandoned_requests(self):
        """Keeps a request of an exited collector from taking effect during the test's next step."""
        wait_for("the requests of an exited collector to end", lambda: not self.may_have_abandoned_request(), 60, every=0.005)

    def put(self, key, content):
        self.objects[key] = content, time.time() - self.age

    def remove(self, key):
        self.objects.pop(key, None)

    def keys(self):
        return {key for key in self.objects if not key.startswith("regha/")}

    def entry(self, key):
        if key not in self.objects:
            return f"<CommonPrefixes><Prefix>{self.prefix}{key}</Prefix></CommonPrefixes>"
        content, written = self.objects[key]
        return (f"<Contents><Key>{self.prefix}{key}</Key><LastModified>{time.strftime('%FT%T', time.gmtime(written))}"
                f".{int(written % 1 * 1000):03}Z</LastModified><ETag>{etag(content)}</ETag><Size>{len(content)}</Size></Contents>")

    def list(self, prefix, query):
        keys = {prefix + "".join(key[len(prefix):].partition("/")[:2]) if "delimiter" in query else key
                for key in self.objects if key.startswith(prefix)}
        after = query.get("continuation-token") or query.get("start-after", "").removeprefix(self.prefix)
        keys = sorted(key for key in keys if key > after)
        shown, more = keys[:self.page], len(keys) > self.page
        token = f"<NextContinuationToken>{shown[-1]}</NextContinuationToken>" if more else ""
        return (f"<ListBucketResult><KeyCount>{len(shown)}</KeyCount><IsTruncated>{str(more).lower()}</IsTruncated>{token}"
                f"{''.join(map(self.entry, shown))}</ListBucketResult>")

    def list_uploads(self, query):
        """Like Ceph, it sets the markers on the last page too. It ignores the prefix."""
        rest = sorted(each for each in self.uploads if each > (query.get("key-marker", ""), query.get("upload-id-marker", "")))
        shown = rest[:self.page]
        markers = "<NextKeyMarker>{}</NextKeyMarker><NextUploadIdMarker>{}</NextUploadIdMarker>".format(*shown[-1]) if shown else ""
        entries = "".join(f"<Upload><Key>{key}</Key><UploadId>{name}</UploadId><Initiated>{timestamp(self.uploads[key, name][0])}</Initiated></Upload>"
                          for key, name in shown)
        return f"<ListMultipartUploadsResult>{markers}<IsTruncated>{str(rest != shown).lower()}</IsTruncated>{entries}</ListMultipartUploadsResult>"

    def answer_upload(self, verb, query, upload):
        if upload not in self.uploads:
            return error(404, "NoSuchUpload")
        if verb == "ABORT":
            del self.uploads[upload]
            return 204, ""
        parts, end = self.uploads[upload][1:], int(query.get("part-number-marker", 0)) + self.page
        entries = "".join(f"<Part><LastModified>{timestamp(each)}</LastModified><Size>1000</Size></Part>" for each in parts[end - self.page:end])
        return 200, (f"<ListPartsResult><NextPartNumberMarker>{end}</NextPartNumberMarker>"
                     f"<IsTruncated>{str(end < len(parts)).lower()}</IsTruncated>{entries}</ListPartsResult>")

    def answer(self, verb, key, query, headers, body):
        there = self.objects.get(key)
        if "versioning" in query or "versions" in query:  # as with the registry's minimal policy on Amazon S3
            return error(403, "AccessDenied")
        if verb == "UPLOADS":
            return 200, self.list_uploads(query)
        if verb in ("PARTS", "ABORT"):
            return self.answer_upload(verb, query, (self.prefix + key, query["uploadId"]))
        if verb == "LIST":
            return 200, self.garble(self.list(key, query))
        if verb in ("GET", "HEAD"):
            return (200, there[0]) if there else error(404, "NoSuchKey")
        if verb == "COPY":
            source = self.objects.get(urllib.parse.unquote(headers["x-amz-copy-source"]).removeprefix("/bucket/" + self.prefix))
            if not source:
                return error(404, "NoSuchKey")
            self.objects[key] = source[0], time.time()
            return 200, f"<CopyObjectResult><ETag>{etag(source[0])}</ETag></CopyObjectResult>"
        if verb == "DELETE":
            self.remove(key)
            return 204, ""
        holds = {"If-None-Match": not there, "If-Match": there and headers["If-Match"] == self.matching_etag(etag(there[0]))}
        if any(name in headers and name != self.ignored and not held for name, held in holds.items()):
            return error(412, "PreconditionFailed")
        self.objects[key] = body, time.time()
        return 200, ""


def text(words):
    return struct.pack("<H", len(words)) + words.encode()


def texts(body, count):
    for _ in range(count):
        end = 2 + int.from_bytes(body[:2], "little")
        yield body[2:end].decode()
        body = body[end:]


def message(kind, body):
    return struct.pack("<BBH", kind, 1, len(body)) + body


def encode_rule(rule):
    def patterns(words):
        return text("".join(f"{word}\0" for word in words))
    newer = struct.pack("<Iq", rule.keep_images, int(rule.untagged * 1e9)) + patterns(rule.tags) + patterns(rule.excluded) + text(rule.separator)
    return (text(rule.repositories) + struct.pack("<Iq", rule.keep_last, int(rule.keep_younger_than * 1e9)) + patterns(rule.keep_tags)
            + newer * any(newer))  # as the reghad of 40a66469 sends it


class Reghad:
    """Runs one collection. `on` has a function for a kind of order; a text that it returns is a refusal.

    With `suspends`, the collector is stopped while such a function runs, because it waits only seconds for a reply."""
    suspends = False

    def __init__(self, argv, environment=None):
        self.socket, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        with theirs:
            self.process = subprocess.Popen(argv, stdin=theirs, env=environment or {})
        self.socket.settimeout(120)
        self.orders, self.offenders, self.report = [], [], None
        self.removals, self.usage, self.totals = [], {}, None
        self.pause_id, self.removal_times = 0, []
        self.images = {}

    def run(self, on=None, untagged=0, closed=30, rate=0, dry_run=False, readonly=False, peers=False, grace=3600,
            consistent=False, remove_dangling=False, task="gc", deep=False, repair=False, confirm=False, scheduled=False,
            verify_rate=0, rules=(), delete="", cluster="c", single_copy=False, interrupted=0, restart=30,
            tags="", grace_for_uploads=False, remove_unreadable=False, keep_deleted=0, settle=0.1, keep_file="",
            restore=None, pattern="", cache_limit=0, halve=False):
        dry_run = dry_run or (task in ("images", "usage", "verify") and not repair)
        spans = [int(seconds * 1e9) for seconds in (untagged, grace, closed, settle)]
        job = struct.pack("<4qI3?q", *spans, rate, dry_run, readonly, peers, restart * 10**9) + text("n1") + text(cluster)
        more = struct.pack("<2?B4?IQ", consistent, remove_dangling, TASKS.index(task), deep, repair, confirm, scheduled,
                           verify_rate, len(rules)) + text(f"{delete}:{tags}" if tags else delete)
        more += struct.pack("<?Q", single_copy, interrupted)
        newer = struct.pack("<2?q", grace_for_uploads, remove_unreadable, int(keep_deleted * 1e9)) + text(keep_file)
        if restore or pattern or cache_limit:
            restore = restore or Restore()
            newer += b"".join(map(text, restore[:3])) + struct.pack("<q", restore.run)
        if pattern or cache_limit:
            newer += text(pattern)
        if cache_limit:
            newer += struct.pack("<?QB", False, cache_limit, 2 if halve else 0)
        if any(newer):  # otherwise omitted, so that the regha-gc of 40a66469 accepts the job too
            more += newer
        if any(more):  # otherwise omitted, so that the regha-gc of 1039469 accepts the job too
            job += more
        with self.socket:
            self.socket.send(message(JOB, job))
            for rule in rules:
                self.socket.send(message(RULE, encode_rule(rule)))
            while got := self.socket.recv(4096):
                if got[0] == OFFENDER:
                    self.offenders.append(Offender(*texts(got[4:], 4)))
                    continue
                if got[0] == REMOVAL:
                    self.removals.append(Removal(*texts(got[4:], 4)))
                    self.removal_times.append(struct.unpack("<2q?", got[-17:]))
                    continue
                if got[0] == USAGE:
                    self.usage[next(texts(got[4:], 1))] = Usage(*struct.unpack("<4Q", got[-32:]))
                    continue
                if got[0] == TAGGED_IMAGE:
                    repository, tag, digest = texts(got[4:], 3)
                    self.images[f"{repository}:{tag}"] = (digest, *struct.unpack("<2Q", got[-16:]))
                    continue
                if got[0] == REPORT:
                    self.report = Report(*struct.unpack_from("<B14Q2?", got, 4), *texts(got[4 + 115:], 1))
                    if rest := got[4 + 115 + 2 + len(self.report.reason.encode()):]:
                        self.totals = Totals(*struct.unpack_from("<9Q", rest), *texts(rest[72:], 1))
                        rest = rest[72 + 2 + len(self.totals.warning.encode()):].ljust(56, b"\0")
                        (self.tags_in_grace_period, self.undoable, self.undoable_bytes, _, self.restored_keys,
                         self.waiting_ns, self.damaged_untagged) = struct.unpack_from("<7Q", rest)
                        self.untagged_bytes = self.damaged_untagged  # The same field, in the report of `usage`.
                    continue
                self.orders.append(("ask", "close", "keep", "open", "keep until recovered", "ask about quota", "storage nodes",
                                    "lease", "begin", "end", "replicas")[got[4]])
                self.pause_id = int.from_bytes(got[6:14], "little") or self.pause_id
                is_suspended = self.suspends and self.orders[-1] in (on or {})
                if is_suspended:
                    self.process.send_signal(signal.SIGSTOP)
                refusal = (on or {}).get(self.orders[-1], lambda: None)()
                self.socket.send(message(ANSWER, text(refusal or "")))
                if is_suspended:
                    self.process.send_signal(signal.SIGCONT)
        self.process.wait()
        return self.report
