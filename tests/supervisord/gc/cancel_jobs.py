# SPDX-License-Identifier: GPL-2.0-or-later
"""Pairs of clients with the same content, of which one hangs up in each step."""

import concurrent.futures
import time
import urllib.parse

import oci
from supervisord.gc import real
from supervisord.gc.hang_up import Request, is_answered, pending

BASE, CONFIG = "base", b'{"architecture": "amd64", "os": "linux"}'
INLINE_BYTES = 3072  # Garage keeps a smaller object in its row.
LAYER_WEIGHTS = {100: 10, 12_000: 85, 3 << 19: 4, 11 << 20: 1}  # By size: no block, one, two, and two parts.


def make_manifest(layer, padding):
    return oci.image_of(CONFIG, layer, annotations={"padding": "x" * padding}).manifest


def mount_request(source, repository, content):
    return Request("POST", f"/v2/{repository}/blobs/uploads/?from={source}&mount={oci.digest(content)}")


class Job:
    """Pushes an image, copies it to another repository, and deletes the copy.

    `interrupt` gets a step's name, the request to hang up on, and a function that is the second client. That client
    uses `registry`, and must succeed without a retry."""

    def __init__(self, generator, name, registry, interrupt):
        self.generator, self.registry, self.interrupt = generator, registry, interrupt
        self.repository, self.copy = f"app/{name}", f"copy/{name}"
        (size,) = generator.choices(list(LAYER_WEIGHTS), LAYER_WEIGHTS.values())
        self.layer, self.abandoned_layer = generator.randbytes(size), generator.randbytes(size)
        self.manifests = {"small": make_manifest(self.layer, 0), "large": make_manifest(self.layer, INLINE_BYTES)}

    def _step(self, step, cancelled, completed=None, status=201):
        """Returns the response to the second client's request."""
        responses = []

        def second_client():
            responses.append(completed and self.registry.request(*completed, expect=status))

        self.interrupt(step, cancelled, second_client)
        return responses[0]

    @staticmethod
    def _location(response):
        url = urllib.parse.urlsplit(response.headers["Location"])
        return f"{url.path}?{url.query}"

    def _start_upload(self):
        request = Request("POST", f"/v2/{self.repository}/blobs/uploads/")
        return self._location(self._step("start upload", request, request, 202))

    def _push_layer(self):
        patches = [Request("PATCH", self._start_upload(), self.layer) for _ in range(3)]
        responses = self.registry.request(*patches[0], expect=202), self._step("send layer", *patches[1:], 202)
        commits = [Request("PUT", f"{self._location(each)}&digest={oci.digest(self.layer)}") for each in responses]
        self._step("commit layer", *commits)

    def _abandon_uploads(self):
        target = f"{self._start_upload()}&digest={oci.digest(self.abandoned_layer)}"
        self._step("abandon layer", Request("PUT", target, self.abandoned_layer))
        self._step("delete upload", Request("DELETE", self._start_upload()))

    def _mount(self, source, repository, content):
        request = mount_request(source, repository, content)
        self._step("mount", request, request)

    def _manifest_request(self, repository, size, tag=None):
        return Request("PUT", f"/v2/{repository}/manifests/{tag or size}", self.manifests[size], real.IMAGE)

    def _copy_and_delete(self, size, deletes_tags):
        for content in CONFIG, self.layer:
            self._mount(self.repository, self.copy, content)
        push_copy, push_again = (self._manifest_request(each, size) for each in (self.copy, self.repository))
        self._step("copy manifest", push_copy, push_copy)
        if deletes_tags:
            push_alias = self._manifest_request(self.copy, size, f"{size}-alias")
            self._step("delete tag", Request("DELETE", push_copy.target), push_alias)
            self.registry.request("GET", push_alias.target, expect=200)
        target = f"/v2/{self.copy}/manifests/{oci.digest(self.manifests[size])}"
        self._step("delete manifest", Request("DELETE", target), push_again)
        target = f"/v2/{self.copy}/blobs/{oci.digest(self.layer)}"
        mount_again = mount_request(self.repository, self.repository, self.layer)
        self._step("delete layer", Request("DELETE", target), mount_again)

    def run(self, deletes_tags):
        """Returns the digest of each acknowledged image that nobody has deleted, by repository and tag."""
        self._mount(BASE, self.repository, CONFIG)
        self._push_layer()
        for size in self.manifests:
            request = self._manifest_request(self.repository, size)
            self._step(f"{size} manifest", request, request)
        self._abandon_uploads()
        self._copy_and_delete(self.generator.choice(list(self.manifests)), deletes_tags)
        return {(self.repository, tag): oci.digest(content) for tag, content in self.manifests.items()}


def cancel_overwrites(generator, bucket, servers, count):
    """Hangs up on the store itself, as a killed collector does. Returns the content of each acknowledged path."""

    def write(server, path, body, headers):
        response = real.Minio.request(server, "PUT", path, None, body, headers)
        assert response.status == 200, (path, response.body)

    contents = {}
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        for number in range(count):
            path, (first, second) = f"/{bucket}/overwritten/{number}", generator.sample(servers, 2)
            body, headers = generator.randbytes(2 * INLINE_BYTES), {}
            contents[path] = body
            if generator.random() < 0.3:
                write(first, f"{path}-source", body, headers)
                body, headers = b"", {"x-amz-copy-source": f"{path}-source"}
            started = time.monotonic()
            write(first, path, body, headers)
            delay_s = generator.uniform(0.3, 1) * (time.monotonic() - started)
            together = pool.submit(write, first, path, body, headers) if generator.random() < 0.3 else None
            target, signed_headers = real.sign(second, "PUT", path, None, headers)
            with pending(second.port, "PUT", target, body, signed_headers) as connection:
                is_answered(connection, delay_s)
            if together:
                together.result()
    return contents
