# SPDX-License-Identifier: GPL-2.0-or-later
"""Real MinIO, Garage, Ceph and registries on loopback, with minimal clients. Servers are context managers."""
import contextlib
import datetime
import hashlib
import hmac
import itertools
import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import time
import unittest
import urllib.parse
import xml.etree.ElementTree

import ceph
import garage
import golang
import oci
import registry
from minio import ENVIRONMENT, PASSWORD, USER
from registry_client import RegistryClient
from supervisord.gc.pretended import IMAGE, INDEX, TREE, Folder, Store
from waiting import wait_for

LAYER, CONFIG = oci.LAYER_TYPE, oci.CONFIG_TYPE
ACCEPT = ", ".join((IMAGE, INDEX, "application/vnd.docker.distribution.manifest.v2+json",
                    "application/vnd.docker.distribution.manifest.list.v2+json"))


def find_minio():
    """The path of MinIO, or None. Never starts a Go build."""
    configured = os.environ.get("REGHA_MINIO")
    return None if configured == "none" else configured or shutil.which("minio") or golang.cached("minio")


def find_registry(version):
    """The path of Distribution 2 or 3, or None. Never starts a Go build."""
    return registry.find_without_building(version)


def client_of(port, timeout_s=120):
    return RegistryClient(None, f"127.0.0.1:{port}", timeout_s=timeout_s, answers_challenge=False)


def send(port, method, target, body=None, headers=None):
    """One request to loopback. The response has its content in `body`."""
    return client_of(port).send(method, target, body, headers)


def sign(server, method, path, query, headers):
    """The target and the headers of an S3 request."""
    now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
    scope, path = f"{now[:8]}/{server.region}/s3/aws4_request", urllib.parse.quote(path)
    query = urllib.parse.urlencode(sorted((query or {}).items()), quote_via=urllib.parse.quote)
    headers = dict(sorted({"host": f"127.0.0.1:{server.port}", "x-amz-content-sha256": "UNSIGNED-PAYLOAD", "x-amz-date": now,
                           **{name.lower(): value for name, value in (headers or {}).items()}}.items()))
    canonical = "\n".join((method, path, query, *(f"{name}:{value}" for name, value in headers.items()), "", ";".join(headers),
                           "UNSIGNED-PAYLOAD"))
    signature = f"AWS4{server.secret_key}".encode()
    for part in (*scope.split("/"), f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"):
        signature = hmac.digest(signature, part.encode(), "sha256")
    headers["authorization"] = f"AWS4-HMAC-SHA256 Credential={server.access_key}/{scope}, SignedHeaders={';'.join(headers)}, Signature={signature.hex()}"
    return f"{path}?{query}" if query else path, headers


class Server:
    def __init__(self):
        self.port = garage.reserve_port()
        self.process = None

    def spawn(self, argv, environment, log, is_ready):
        def poll():
            assert self.process.poll() is None, log.read_text()
            try:
                return is_ready()
            except OSError:
                return False
        with open(log, "ab") as output:
            self.process = subprocess.Popen(argv, env=environment, stdout=output, stderr=output)
        try:
            wait_for(str(argv[0]), poll, 120, every=0.05)
        except BaseException:
            self.stop()
            raise

    def stop(self):
        self.process.kill()
        self.process.wait()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stop()


class Minio(Server):
    """One server with one drive in `directory`, or with erasure sets of several drives."""
    region, access_key, secret_key = "us-east-1", USER, PASSWORD

    def __init__(self, directory, sets=0, drives_per_set=2, **environment):
        super().__init__()
        directory, self.numbers = pathlib.Path(directory), itertools.count()
        drives = f"drive{{1...{drives_per_set * sets}}}" if sets else "drive"
        if sets:  # MINIO_CI_CD allows drives on the root file system
            environment = {"MINIO_ERASURE_SET_DRIVE_COUNT": str(drives_per_set), "MINIO_CI_CD": "1", **environment}
        self.spawn([find_minio(), "server", "--quiet", "--address", f"127.0.0.1:{self.port}", directory / drives],
                   {**ENVIRONMENT, "HOME": str(directory), "MINIO_BROWSER": "off", "MINIO_UPDATE": "off", **environment},
                   directory / "minio.log", lambda: self.request("PUT", "/ready").status in (200, 409))

    def request(self, method, path, query=None, body=b"", headers=None):
        """Signed with Signature Version 4. `path` is /BUCKET[/KEY], not percent-encoded."""
        target, headers = sign(self, method, path, query, headers)
        return send(self.port, method, target, body, headers)

    def bucket(self, versioning=None, root=""):
        """A new, empty bucket. `versioning` is "Enabled" or "Suspended"; `root` is the registry's rootdirectory."""
        bucket = S3Bucket(self, f"bucket{next(self.numbers)}", root)
        assert self.request("PUT", f"/{bucket.name}").status == 200
        if versioning:
            bucket.set_versioning(versioning)
        return bucket

    @staticmethod
    def wait_for_next_second():
        """gc reads the store's clock from the Date header, so a key only counts as old from the next second on."""
        time.sleep(1.01 - time.time() % 1)


class Garage(garage.Loopback):
    """One node, with the interface of Minio."""
    region, access_key, secret_key = garage.REGION, garage.ACCESS_KEY, garage.SECRET_KEY
    parent_directory = "/dev/shm"  # on a busy disk, Garage's database makes each write slow
    request, bucket = Minio.request, Minio.bucket

    def __enter__(self):
        super().__enter__()
        self.numbers = itertools.count()
        self.run("key", "allow", "--create-bucket", self.access_key).check_returncode()
        return self


class Ceph(ceph.Loopback):
    """One gateway, with the interface of Minio."""
    region, access_key, secret_key = ceph.REGION, ceph.ACCESS_KEY, ceph.SECRET_KEY
    request, bucket = Minio.request, Minio.bucket
    numbers = itertools.count()


class Directory(Folder):
    """A registry's directory, with the interface of S3Bucket."""

    def put(self, key, content):
        (self.tree / key).parent.mkdir(parents=True, exist_ok=True)
        (self.tree / key).write_bytes(content.encode() if isinstance(content, str) else content)

    def get(self, key):
        return (self.tree / key).read_bytes()

    def objects(self):
        return {key: ((status := (self.tree / key).stat()).st_mtime, status.st_size) for key in self.keys()}


STORES = ("minio", "garage", "ceph", "directory")


def is_installed(kind):
    return {"minio": find_minio, "garage": garage.find, "ceph": ceph.find, "directory": lambda: True}[kind]()


def require(*kinds, versions=()):
    """Skips the test unless these kinds of store and these versions of Distribution are available."""
    missing = [kind for kind in kinds if not is_installed(kind)]
    missing += [f"Distribution {version}" for version in versions if not find_registry(version)]
    if missing:
        raise unittest.SkipTest(f"needs {', '.join(missing)}")


@contextlib.contextmanager
def stores_of(kind):
    """Yields a function that returns a new, empty store. Its argument is a bucket's rootdirectory."""
    with tempfile.TemporaryDirectory(dir="/dev/shm") as directory:
        if kind == "directory":
            yield lambda root="": Directory(tempfile.mkdtemp(dir=directory))
            return
        start = {"minio": lambda: Minio(directory), "garage": lambda: Garage(garage.find()), "ceph": lambda: Ceph(ceph.find())}[kind]
        with start() as server:
            yield lambda root="": server.bucket(root=root)


class S3Bucket(Store):
    """Keys are relative to ROOT/docker/registry/v2/, except in request()."""

    def __init__(self, minio, name, root):
        self.minio, self.name, self.root = minio, name, root
        self.prefix = f"{root.strip('/')}/{TREE}".lstrip("/")
        self.yaml = self.yaml_for(minio.port)

    def yaml_for(self, port):
        """The storage section of config.yml. More keys of `storage` can be appended."""
        return (f"storage:\n  s3:\n    region: {self.minio.region}\n    regionendpoint: http://127.0.0.1:{port}\n    bucket: {self.name}\n"
                f"    rootdirectory: '{self.root}'\n    accesskey: {self.minio.access_key}\n    secretkey: {self.minio.secret_key}\n    secure: false\n"
                "    forcepathstyle: true\n")

    def request(self, method, full_key="", query=None, body=b"", headers=None):
        response = self.minio.request(method, f"/{self.name}/{full_key}" if full_key else f"/{self.name}", query, body, headers)
        assert response.status < 300 or response.status == 404, (method, full_key, response.body)
        return response

    def set_versioning(self, status):
        self.request("PUT", "", {"versioning": ""}, f"<VersioningConfiguration><Status>{status}</Status></VersioningConfiguration>".encode())

    def put(self, key, content):
        self.request("PUT", self.prefix + key, body=content.encode() if isinstance(content, str) else content)

    def get(self, key):
        response = self.request("GET", self.prefix + key)
        return response.body if response.status == 200 else None

    def remove(self, key):
        self.request("DELETE", self.prefix + key)

    def objects(self):
        """{key: (modification time, size)} of what a listing shows, without gc's own files."""
        objects, query = {}, {"list-type": "2", "prefix": self.prefix}
        while True:
            page = xml.etree.ElementTree.fromstring(self.request("GET", "", query).body)
            objects.update({entry.findtext("{*}Key")[len(self.prefix):]:
                            (datetime.datetime.fromisoformat(entry.findtext("{*}LastModified")).timestamp(), int(entry.findtext("{*}Size")))
                            for entry in page.findall("{*}Contents")})
            if not (token := page.findtext("{*}NextContinuationToken")):
                return {key: value for key, value in objects.items() if not key.startswith("regha/")}
            query["continuation-token"] = token

    def keys(self):
        return set(self.objects())

    def versions(self, prefix):
        """(key, version ID) of the first 1,000 versions and delete markers."""
        page = self.request("GET", "", {"versions": "", "prefix": self.prefix + prefix}).body.decode()
        return [(key[len(self.prefix):], version) for key, version in re.findall("<Key>(.*?)</Key>.*?<VersionId>(.*?)<", page)]


class Registry(Server):
    """Distribution `version` without a blob cache. `storage` is the `yaml` of a store; `more` has other sections."""

    def __init__(self, version, storage, directory, more="", program=None, **environment):
        super().__init__()
        storage = storage.removeprefix("version: 0.1\n")
        self.config = pathlib.Path(directory) / f"registry-{self.port}.yml"
        self.config.write_text(f"version: 0.1\nlog:\n  level: error\n  accesslog:\n    disabled: true\n{storage}"
                               "  redirect:\n    disable: true\n  delete:\n    enabled: true\n"
                               "  maintenance:\n    uploadpurging:\n      enabled: false\n"
                               f"http:\n  addr: 127.0.0.1:{self.port}\n  secret: test\n{more}")
        self.spawn([program or find_registry(version), "serve", self.config], {"OTEL_TRACES_EXPORTER": "none", **environment},
                   self.config.with_suffix(".log"), lambda: self.request("GET", "/v2/").status == 200)

    def request(self, method, target, body=None, media_type="application/octet-stream", expect=None):
        """`target` may be a Location."""
        response = client_of(self.port).request(method, target, body=body, media_type=media_type, headers={"Accept": ACCEPT})
        assert expect in (None, response.status), (method, target, response.status, response.body)
        return response

    def start_upload(self, repository, first_chunk=None):
        """Returns the location for the next step."""
        location = self.request("POST", f"/v2/{repository}/blobs/uploads/", expect=202).headers["Location"]
        return self.request("PATCH", location, first_chunk, expect=202).headers["Location"] if first_chunk else location

    def blob(self, repository, content, media_type=LAYER, algorithm="sha256"):
        """Uploads a blob and returns its descriptor."""
        self.request("PUT", f"{self.start_upload(repository)}&digest={oci.digest(content, algorithm)}", content, expect=201)
        return oci.descriptor(media_type, content, algorithm)

    def blob_unless_present(self, repository, content, media_type=LAYER):
        if self.request("HEAD", f"/v2/{repository}/blobs/{oci.digest(content)}").status == 404:
            self.blob(repository, content)
        return oci.descriptor(media_type, content)

    def manifest(self, repository, content, tag=None, media_type=None):
        """Pushes a manifest, given as a dict or as bytes, and returns its descriptor."""
        if isinstance(content, dict):
            content, media_type = json.dumps(content).encode(), media_type or content.get("mediaType")
        self.request("PUT", f"/v2/{repository}/manifests/{tag or oci.digest(content)}", content, media_type or IMAGE, expect=201)
        return oci.descriptor(media_type or IMAGE, content)

    def image_body(self, repository, algorithm="sha256"):
        """Uploads a new config and a new layer, and returns a manifest for them without pushing it."""
        config = self.blob(repository, json.dumps({"id": os.urandom(8).hex()}).encode(), CONFIG, algorithm)
        return {"schemaVersion": 2, "mediaType": IMAGE, "config": config, "layers": [self.blob(repository, os.urandom(32), LAYER, algorithm)]}

    def image(self, repository, tag=None, **more):
        return self.manifest(repository, {**self.image_body(repository), **more}, tag)

    def index(self, repository, children, tag=None):
        return self.manifest(repository, {"schemaVersion": 2, "mediaType": INDEX, "manifests": children}, tag)

    def has_blob(self, repository, digest):
        response = self.request("GET", f"/v2/{repository}/blobs/{digest}")
        return response.status == 200 and oci.digest(response.body, digest.partition(":")[0]) == digest

    def missing(self, repository, reference):
        """The manifests and blobs that a pull of this tag or digest does not get."""
        response = self.request("GET", f"/v2/{repository}/manifests/{reference}")
        if response.status != 200:
            return [reference]
        body = json.loads(response.body)
        blobs = [each["digest"] for each in (body.get("config"), *body.get("layers", [])) if each]
        blobs += [each["blobSum"] for each in body.get("fsLayers", [])]
        return [digest for digest in blobs if not self.has_blob(repository, digest)] + [
            digest for child in body.get("manifests", []) for digest in self.missing(repository, child["digest"])]
