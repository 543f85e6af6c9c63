# SPDX-License-Identifier: GPL-2.0-or-later
"""A registry client that pushes and deletes random content, and records what each manifest refers to."""
import base64
import collections
import hashlib
import json

import oci
from supervisord.gc.real import CONFIG, LAYER

OCI, OCI_INDEX = (f"application/vnd.oci.image.{kind}.v1+json" for kind in ("manifest", "index"))
DOCKER, DOCKER_LIST, SCHEMA1 = (f"application/vnd.docker.distribution.manifest.{kind}"
                                for kind in ("v2+json", "list.v2+json", "v1+prettyjws"))
REPOSITORIES = ("app", "team", "team/app", "team/app/cache", "team/app-2", "team.x/a_b", "blobs/sha256", "a/b/c/d")
TAGS = ("latest", "v1", "v1.0", "V1", "current", "_x", "sha256-abc.sig")
SIGNATURE_SUFFIXES = ("", ".sig", ".att", ".sbom")

# Rewrites of a manifest's text that the registry's JSON decoder accepts and that leave its meaning unchanged.
VARIATIONS = (
    lambda text: text.replace(b'"layers"', b'"Layers"').replace(b'"digest"', b'"DIGEST"'),
    lambda text: text.replace(b'"schemaVersion"', b'"SchemaVersion"').replace(b'"config"', b'"Config"'),
    lambda text: text.replace(b'"digest"', b'"\\u0064igest"').replace(b'"sha256:', b'"sha256\\u003a'),
    lambda text: text.replace(b'"digest"', '"dige\u017ft"'.encode()),
    lambda text: b"\r\n\t " + text + b" \n\n",
    lambda text: b'{"vendor": {"digest": 5, "more": [{"digest": "md5:00"}]}, ' + text[1:],
    lambda text: b'{"vendor": ' + b"[" * 40 + b"]" * 40 + b", " + text[1:],
    lambda text: b'{"vendor": "\xff\\ud800\\u0000", ' + text[1:],
    lambda text: text.replace(b'"layers"', b'"layers": [], "layers"'),
    lambda text: text.replace(b'"annotations": {', b'"annotations": {"digest": "free text", '),
    lambda text: text.replace(b'{"mediaType": "%s", "schemaVersion"' % OCI.encode(), b'{"schemaVersion"'),
    lambda text: text.replace(b'{"mediaType": "%s", "schemaVersion"' % OCI_INDEX.encode(), b'{"schemaVersion"'),
)

# The base point and the order of the curve P-256 (FIPS 186-4, D.1.2.3).
P256_X = 0x6B17D1F2E12C4247F8BCE6E563A440F277037D812DEB33A0F4A13945D898C296
P256_Y = 0x4FE342E2FE1A7F9B8EE7EB4A7C0F9E162BCE33576B315ECECBB6406837BF51F5
P256_ORDER = 0xFFFFFFFF00000000FFFFFFFFFFFFFFFFBCE6FAADA7179E84F3B9CAC2FC632551

# `blobs` has the digests as the manifest spells them; `children` and `subject` are sha256 digests of manifests.
Manifest = collections.namedtuple("Manifest", "media_type blobs children subject")


def base64url(content):
    return base64.urlsafe_b64encode(content).rstrip(b"=").decode()


def sign_schema1(payload):
    """Adds the ES256 signature that schema 1 requires. Key and nonce are 1, so no curve arithmetic is needed."""
    protected = base64url(json.dumps({"formatLength": len(payload) - 1, "formatTail": base64url(b"}")}).encode())
    hashed = int.from_bytes(hashlib.sha256(f"{protected}.{base64url(payload)}".encode()).digest(), "big")
    x, y, s = (number.to_bytes(32, "big") for number in (P256_X, P256_Y, (hashed + P256_X) % P256_ORDER))
    header = {"alg": "ES256", "jwk": {"kty": "EC", "crv": "P-256", "x": base64url(x), "y": base64url(y)}}
    signatures = [{"header": header, "protected": protected, "signature": base64url(x + s)}]
    return payload[:-1] + b', "signatures": ' + json.dumps(signatures).encode() + b"}"


def strip_signature(body):
    """The payload of a schema 1 manifest, which the registry signs again for each pull."""
    protected = json.loads(body)["signatures"][0]["protected"]
    return body[:json.loads(base64.urlsafe_b64decode(protected + "=="))["formatLength"]] + b"}"


class Client:
    """`registry` is a real.Registry of that `version`. `snapshot()` returns a property_oracle.State."""

    def __init__(self, rng, version, registry, snapshot):
        self.rng, self.version, self.registry, self.snapshot = rng, version, registry, snapshot
        self.repositories = rng.sample(REPOSITORIES, rng.randint(1, 3))
        self.contents, self.manifests, self.tags = {}, {}, {}
        self.blobs, self.layer_links, self.revision_links = [], set(), set()
        self.log, self.features, self.tag_pushes = [], set(), collections.Counter()

    def note(self, feature, text=""):
        self.features.add(feature)
        self.log.append(f"{feature} {text}")

    def refresh(self):
        """Forgets the links that a deletion or a collection has removed."""
        state = self.snapshot()
        self.layer_links, self.revision_links = state.usable(state.layers), state.usable(state.revisions)

    def canonical(self, digest):
        """The sha256 digest under which the registry stores this content."""
        return oci.digest(self.contents[digest]) if digest in self.contents else digest

    def pull(self, repository, kind, reference, digest):
        body = self.registry.request("GET", f"/v2/{repository}/{kind}/{reference}", expect=200).body
        if kind == "manifests" and self.manifests[digest].media_type == SCHEMA1:
            body = strip_signature(body)
        assert oci.digest(body, digest.partition(":")[0]) == digest, f"{repository} {reference} is not {digest}"

    # Content, not yet pushed.

    def add(self, content, algorithm="sha256"):
        self.contents[oci.digest(content)] = self.contents[oci.digest(content, algorithm)] = content
        return oci.digest(content, algorithm)

    def blob(self, reuse):
        if self.blobs and self.rng.random() < reuse:
            return self.rng.choice(self.blobs)
        algorithm = "sha512" if self.rng.random() < 0.15 else "sha256"
        self.blobs.append(self.add(self.rng.randbytes(24), algorithm))
        return self.blobs[-1]

    def descriptor(self, digest, media_type=None):
        return {"mediaType": media_type or self.manifests[digest].media_type, "digest": digest,
                "size": len(self.contents[digest])}

    def manifest(self, manifest, fields):
        if manifest.subject:
            fields["subject"] = self.descriptor(manifest.subject)
        text = json.dumps({"mediaType": manifest.media_type, "schemaVersion": 2, **fields,
                           "annotations": {"n": self.rng.randbytes(4).hex()}}).encode()
        if self.rng.random() < 0.25:
            i = self.rng.randrange(len(VARIATIONS))
            text = VARIATIONS[i](text)
            self.note("unusual manifest", f"{i} {oci.digest(text)}")
        self.manifests[self.add(text)] = manifest
        return oci.digest(text)

    def image(self, subject=None):
        media_type = OCI if subject else self.rng.choice((OCI, OCI, DOCKER))
        blobs = [self.blob(0.85), *(self.blob(0.4) for _ in range(self.rng.choice((0, 1, 1, 1, 2))))]
        layers = [self.descriptor(blob, LAYER) for blob in blobs[1:]]
        if self.rng.random() < 0.1:
            self.note("foreign layer")
            layers.append({"mediaType": "application/vnd.docker.image.rootfs.foreign.diff.tar.gzip"
                           if media_type == DOCKER else "application/vnd.oci.image.layer.nondistributable.v1.tar",
                           "digest": oci.digest(self.rng.randbytes(8)), "size": 8, "urls": ["https://layers.invalid/a"]})
        config = self.descriptor(blobs[0], CONFIG)
        return self.manifest(Manifest(media_type, blobs, [], subject), {"config": config, "layers": layers})

    def index(self, children, subject=None):
        media_type = OCI_INDEX if subject else self.rng.choice((OCI_INDEX, OCI_INDEX, DOCKER_LIST))
        if any(self.manifests[child].children for child in children):
            self.note("nested index")
        return self.manifest(Manifest(media_type, [], children, subject),
                             {"manifests": [self.descriptor(child) for child in children]})

    def schema1(self):
        blobs = [self.blob(0.3)]
        text = json.dumps({"schemaVersion": 1, "name": "old", "tag": self.rng.randbytes(4).hex(),
                           "architecture": "amd64", "fsLayers": [{"blobSum": blob} for blob in blobs],
                           "history": [{"v1Compatibility": "{}"}]}).encode()
        self.manifests[self.add(text)] = Manifest(SCHEMA1, blobs, [], None)
        return oci.digest(text)

    def known_manifest(self):
        """Any manifest so far, even a deleted or collected one."""
        return self.rng.choice(list(self.manifests)) if self.manifests else self.image()

    # Requests.

    def push_blob(self, repository, digest):
        if (repository, digest) in self.layer_links:
            return
        # A mount only writes the sha256 link, so a sha512 blob is uploaded again.
        source = min((name for name, linked in self.layer_links if linked == digest == self.canonical(digest)), default=None)
        query = f"?mount={digest}&from={source}" if source else ""
        response = self.registry.request("POST", f"/v2/{repository}/blobs/uploads/{query}", expect=201 if source else 202)
        if not source:
            self.registry.request("PUT", f"{response.headers['Location']}&digest={digest}", self.contents[digest], expect=201)
        self.note("mount" if source else f"{digest[:6]} upload", f"{repository} {self.canonical(digest)}")
        self.layer_links.add((repository, digest))

    def push_dependencies(self, repository, digest):
        for blob in self.manifests[digest].blobs:
            self.push_blob(repository, blob)
        for child in self.manifests[digest].children:
            if (repository, child) in self.revision_links:
                self.push_dependencies(repository, child)
            elif self.version == 2 and self.rng.random() < 0.3:
                self.note("child linked as blob", f"{repository} {child}")
                self.push_dependencies(repository, child)
                self.push_blob(repository, child)
            else:
                self.push(repository, child)

    def push(self, repository, digest, tag=None):
        self.push_dependencies(repository, digest)
        manifest, body = self.manifests[digest], self.contents[digest]
        self.registry.request("PUT", f"/v2/{repository}/manifests/{tag or digest}",
                              sign_schema1(body) if manifest.media_type == SCHEMA1 else body, manifest.media_type, 201)
        self.note("moved tag" if self.tags.get((repository, tag), digest) != digest else "manifest",
                  f"{repository}:{tag} {digest} {manifest}")
        self.revision_links.add((repository, digest))
        if tag:
            self.tags[repository, tag] = digest
            self.tag_pushes[repository, tag, digest] += 1

    def push_somewhere(self, digest, tagged=0.55):
        self.push(self.rng.choice(self.repositories), digest,
                  self.rng.choice(TAGS) if self.rng.random() < tagged else None)

    # Random operations.

    def push_image(self):
        self.push_somewhere(self.image())

    def push_again(self):
        self.push_somewhere(self.known_manifest(), 0.9)

    def push_from(self, digests):
        """Pushes one of these manifests again, or a new image with one of these blobs."""
        digest = self.rng.choice(sorted(digests))
        if digest not in self.manifests:
            digest = self.manifest(Manifest(OCI, [digest], [], None), {"config": self.descriptor(digest, CONFIG), "layers": []})
        self.push_somewhere(digest, 0.8)

    def push_index(self):
        children = [self.known_manifest() if self.rng.random() < 0.6 else self.image()
                    for _ in range(self.rng.randint(1, 2))]
        self.push_somewhere(self.index(children))

    def push_schema1(self):
        if self.version != 2:
            return self.push_image()
        self.note("schema 1")
        self.push_somewhere(self.schema1())

    def push_referrer(self):
        self.note("referrer")
        tagged = sorted(self.manifests.keys() & self.tags.values())
        subject = self.rng.choice(tagged) if tagged and self.rng.random() < 0.7 else self.known_manifest()
        self.push_somewhere(self.image(subject), 0.15)

    def push_signature(self):
        repository, suffix = self.rng.choice(self.repositories), self.rng.choice(SIGNATURE_SUFFIXES)
        if self.rng.random() < 0.2 or not self.revision_links:
            home, subject = None, oci.digest(self.rng.randbytes(8))
        else:
            home, subject = self.rng.choice(sorted(self.revision_links))
            repository = self.rng.choice((home, repository))
        self.note(f"signature of {'an absent' if not home else 'a local' if home == repository else 'a remote'} subject")
        signature = self.image(subject if home and not suffix else None)
        self.push(repository, signature if suffix else self.index([signature]), subject.replace(":", "-") + suffix)

    def push_build(self):
        """As CI does: a new tag each time, on an image or an index, which is sometimes signed or has a referrer."""
        repository = self.rng.choice(self.repositories)
        digest = self.rng.choice((self.image, self.image, self.known_manifest, lambda: self.index([self.image(), self.image()])))()
        self.push(repository, digest, f"ci-{len(self.log)}")
        if self.rng.random() < 0.3:
            self.push(repository, self.image(), digest.replace(":", "-") + ".sig")
        if self.rng.random() < 0.15:
            self.push(repository, self.image(digest))

    def can_pull(self, repository, digest, reference=None):
        def exists(kind, name):
            return self.registry.request("GET", f"/v2/{repository}/{kind}/{name}").status == 200
        return (exists("manifests", reference or digest) and all(exists("blobs", blob) for blob in self.manifests[digest].blobs)
                and all(self.can_pull(repository, child) for child in self.manifests[digest].children))

    def push_orphan(self):
        self.push_blob(self.rng.choice(self.repositories), self.blob(0))

    def move_tag(self):
        if self.tags:
            repository, tag = self.rng.choice(sorted(self.tags))
            self.push(repository, self.image(), tag)

    def delete(self, feature, kind, links):
        if links:
            repository, reference = self.rng.choice(sorted(links))
            self.note(feature, f"{repository} {reference}")
            self.registry.request("DELETE", f"/v2/{repository}/{kind}/{reference}", expect=202)
            self.refresh()

    def delete_manifest(self):
        self.delete("manifest deletion", "manifests", self.revision_links)

    def delete_blob(self):
        self.delete("blob deletion", "blobs", self.layer_links)

    def delete_tag(self):
        """Distribution 2.8 has no request for this."""
        if self.version == 2:
            return self.move_tag()
        self.delete("tag deletion", "manifests", self.snapshot().tags)

    def run(self, count, may_delete=True):
        weights = {self.push_image: 4, self.push_again: 2, self.push_index: 3, self.push_schema1: 1,
                   self.push_referrer: 3, self.push_signature: 4, self.push_orphan: 1, self.move_tag: 3, self.push_build: 6}
        if may_delete:
            weights.update({self.delete_manifest: 4, self.delete_blob: 1, self.delete_tag: 1})
        for operation in self.rng.choices(list(weights), list(weights.values()), k=count):
            operation()
