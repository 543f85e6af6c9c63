# SPDX-License-Identifier: GPL-2.0-or-later
"""Many clients push at once, with the requests and retries of docker's classic image store.

docker sends a layer in one PATCH without a length, and commits it with an empty PUT. It makes five attempts for each
layer, and one for the manifest. The layers differ only in their last bytes, which saves hashing and the store's disks.
"""

import collections
import hashlib
import json
import os
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import kernel
from oci import CONFIG_TYPE, LAYER_TYPE, descriptor, manifest_of
from registry_client import REQUEST_ERRORS, Command

ATTEMPTS, PAUSE_STEP_S = 5, 5
TIMEOUT_S = 1800  # docker has none for a request.
# The machines share the host's TCP memory, which the clients must not use up.
UNSENT_BYTES_MAX = 1 << 17
CHUNK_BYTES = 1 << 18
GATHERING_TIMEOUT_S = 120


class DockerCommand(Command):
    def _reconnect_if_closed(self):
        super()._reconnect_if_closed()
        self.connection.sock.settimeout(TIMEOUT_S)
        self.connection.sock.setsockopt(socket.IPPROTO_TCP, kernel.TCP_NOTSENT_LOWAT, UNSENT_BYTES_MAX)

    def stall_upload(self, data, declared_bytes):
        """Sends only the beginning of a layer. `declared_bytes` is None for a body without a length."""
        framing = {"Content-Length": declared_bytes} if declared_bytes else {"Transfer-Encoding": "chunked"}
        body = data if declared_bytes else b"%x\r\n%s\r\n" % (len(data), data)
        self.begin_request("PATCH", self.start_upload(), body, framing)


class DockerBurst:
    def __init__(self, client, repository, client_count, layer_count, layer_bytes):
        self._client, self._repository = client.using(timeout_s=30), repository
        self._client_count, self._layer_count = client_count, layer_count
        self._chunks = [os.urandom(CHUNK_BYTES) for _ in range(layer_bytes // CHUNK_BYTES)]
        self._prefix_hash = hashlib.sha256(b"".join(self._chunks))
        self._start = threading.Barrier(client_count * layer_count, timeout=GATHERING_TIMEOUT_S)
        self._errors = []

    def _connect(self):
        return DockerCommand(self._client, self._repository)

    def _upload(self, chunks, digest, is_gathering):
        for attempt in range(1, ATTEMPTS + 1):
            try:
                with self._connect() as command:
                    location = command.start_upload()
                    if is_gathering:
                        is_gathering = False
                        self._start.wait()
                    return command.finish_upload(command.patch(location, chunks), digest)
            except REQUEST_ERRORS as error:
                if attempt == ATTEMPTS:
                    raise
                self._errors.append(f"{type(error).__name__} {getattr(error, 'status', '')}".strip())
                time.sleep(attempt * PAUSE_STEP_S)

    def _push_layer(self, _):
        chunks, checksum = [*self._chunks, os.urandom(16)], self._prefix_hash.copy()
        checksum.update(chunks[-1])
        digest = f"sha256:{checksum.hexdigest()}"
        self._upload(chunks, digest, is_gathering=True)
        return {"mediaType": LAYER_TYPE, "digest": digest, "size": sum(map(len, chunks))}

    def _push_image(self, tag):
        with ThreadPoolExecutor(self._layer_count) as pool:
            layers = list(pool.map(self._push_layer, range(self._layer_count)))
        text = json.dumps({"author": f"{self._repository}:{tag}"}).encode()
        config = descriptor(CONFIG_TYPE, text)
        self._upload([text], config["digest"], is_gathering=False)
        with self._connect() as command:
            command.put_manifest(tag, manifest_of(config, layers))

    def run(self):
        """All layers begin together, on open connections if the server keeps them. Returns the failed attempts."""
        with ThreadPoolExecutor(self._client_count) as pool:
            list(pool.map(self._push_image, range(self._client_count)))
        return dict(collections.Counter(self._errors))
