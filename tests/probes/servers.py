# SPDX-License-Identifier: GPL-2.0-or-later
"""What the probes ask: a scripted HTTP server, certificates, and the contents of MinIO and a registry."""

import hashlib
import http.server
import socket
import threading

import oci
from processes import run
from registry_client import RegistryClient

IMAGE = "application/vnd.docker.distribution.manifest.v2+json"
ACCOUNT = {"MINIO_ROOT_USER": "probe-test", "MINIO_ROOT_PASSWORD": "probe-test-password"}
NEW_KEY = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes")


class Server:
    """An HTTP server whose `answer(request)` returns (status, headers, body), or None: no answer at all."""

    def __init__(self, answer, address="127.0.0.1", port=0, context=None):
        self.accepted, self.requests, self.names = 0, 0, []
        server = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def setup(self):
                super().setup()
                server.accepted += 1

            def respond(self):
                server.requests += 1
                length = int(self.headers.get("Content-Length", 0))
                self.payload = self.rfile.read(length)
                found = answer(self)
                if found is None:
                    threading.Event().wait()
                status, headers, body = found
                self.send_response(status)
                for name, value in headers.items():
                    self.send_header(name, value)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                if self.command != "HEAD":
                    self.wfile.write(body)

            do_GET = do_HEAD = do_PUT = respond

            def log_message(self, *_):
                pass

        class Listener(http.server.ThreadingHTTPServer):
            address_family = socket.AF_INET6 if ":" in address else socket.AF_INET
            daemon_threads = True
            request_queue_size = 128  # a dropped SYN is repeated only after the probe's timeout

            def handle_error(self, *_):
                pass

            def get_request(self):
                plain, peer = super().get_request()
                if not context:
                    return plain, peer
                return context.wrap_socket(plain, server_side=True, do_handshake_on_connect=False), peer

        self.listener = Listener((address, port), Handler)
        self.port = self.listener.server_address[1]
        threading.Thread(target=self.listener.serve_forever, daemon=True).start()

    def stop(self):
        self.listener.shutdown()
        self.listener.server_close()


def push_nothing(host):
    """Pushes an image of no layers in Docker's format, and returns its descriptor."""
    config = oci.descriptor("application/vnd.docker.container.image.v1+json", b"{}")
    manifest = oci.manifest_of(config, [], mediaType=IMAGE)
    with RegistryClient(None, host).command("library/any") as command:
        command.finish_upload(command.patch(command.start_upload(), b"{}"), config["digest"])
        command.put_manifest("latest", manifest, IMAGE)
    return oci.descriptor(IMAGE, manifest)


def signed(method, path, body="", headers=()):
    """What MinIO answers to its own administrator."""
    content = ["-H", "Content-Type: text/xml", "-d", body] if body else []
    content += [word for header in headers for word in ("-H", header)]
    return run("curl", "-sSf", "--aws-sigv4", "aws:amz:us-east-1:s3", "-u", ":".join(ACCOUNT.values()),
               "-H", f"x-amz-content-sha256: {hashlib.sha256(body.encode()).hexdigest()}", "-X", method, *content,
               f"http://127.0.0.1:9000/{path}")


def authority(stage, name):
    key, pem = stage.folder / f"{name}.key", stage.folder / f"{name}.pem"
    run("openssl", "req", "-x509", *NEW_KEY, "-days", "2", "-subj", f"/CN={name}", "-keyout", key, "-out", pem)
    return key, pem


def issued(stage, name, issuer, extension):
    key, request, pem, extra = (stage.folder / f"{name}.{end}" for end in ("key", "csr", "pem", "ext"))
    run("openssl", "req", *NEW_KEY, "-subj", f"/CN={name}", "-keyout", key, "-out", request)
    extra.write_text(extension)
    run("openssl", "x509", "-req", "-in", request, "-CA", issuer[1], "-CAkey", issuer[0], "-CAcreateserial",
        "-days", "2", "-extfile", extra, "-out", pem)
    return key, pem
