# SPDX-License-Identifier: GPL-2.0-or-later
"""Signs tokens as a token server for Distribution 2.8 does: with the key's ID, and by default no certificate."""

import base64
import hashlib
import json
import pathlib
import re
import subprocess
import textwrap
import time

# The options of `openssl req`, and the size of an ECDSA signature's numbers.
ALGORITHMS = {
    "RS256": ("rsa:2048", 0),
    "ES256": ("ec -pkeyopt ec_paramgen_curve:P-256", 32),
    "ES512": ("ec -pkeyopt ec_paramgen_curve:P-521", 66),
}


def _openssl(line: str, data: bytes = b"") -> bytes:
    return subprocess.run(["openssl", *line.split()], input=data, capture_output=True, check=True).stdout


def _encode(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def auth_section(realm: str, bundle: object) -> str:
    return f"auth:\n  token:\n    realm: {realm}\n    service: s\n    issuer: i\n    rootcertbundle: {bundle}\n"


class TokenSigner:
    def __init__(self, directory: pathlib.Path, algorithm: str = "ES256") -> None:
        self.algorithm, self.key = algorithm, directory / f"{algorithm}.key"
        options = f"-subj /CN={algorithm} -keyout {self.key} -newkey {ALGORITHMS[algorithm][0]}"
        self.certificate = _openssl(f"req -x509 -nodes {options}").decode()
        digest = hashlib.sha256(_openssl(f"pkey -pubout -outform der -in {self.key}")).digest()
        self.key_id = ":".join(textwrap.wrap(base64.b32encode(digest[:30]).decode(), 4))

    def sign(self, repository: str, has_certificate: bool = False) -> str:
        access = [{"type": "repository", "name": repository, "actions": ["pull", "push"]}]
        claims = {"iss": "i", "aud": "s", "sub": "alice", "exp": int(time.time()) + 3600, "access": access}
        header = {"alg": self.algorithm, "kid": self.key_id}
        if has_certificate:  # Distribution 3 needs it, because it derives other key IDs.
            header["x5c"] = ["".join(self.certificate.splitlines()[1:-1])]
        message = f"{_encode(json.dumps(header).encode())}.{_encode(json.dumps(claims).encode())}"
        signature = _openssl(f"dgst -sha{self.algorithm[2:]} -sign {self.key}", message.encode())
        if size := ALGORITHMS[self.algorithm][1]:
            numbers = re.findall(rb"INTEGER +:(\w+)", _openssl("asn1parse -inform der", signature))
            signature = b"".join(int(number, 16).to_bytes(size, "big") for number in numbers)
        return f"{message}.{_encode(signature)}"
