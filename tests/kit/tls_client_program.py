# SPDX-License-Identifier: GPL-2.0-or-later
"""Pushes and pulls small blobs without retries, and prints one line for each round: "ok" or the error.

Usage: tls_client_program.py URL LOGIN CA_FILE. Every request uses a new connection and sends the login.
"""
import base64
import hashlib
import os
import ssl
import sys
import time
import urllib.request

URL, LOGIN, CA_FILE = sys.argv[1:]
CONTEXT = ssl.create_default_context(cafile=CA_FILE) if URL.startswith("https:") else None
HEADERS = {"Authorization": "Basic " + base64.b64encode(LOGIN.encode()).decode(), "Content-Type": "application/octet-stream"}


def send(method, url, body=None):
    request = urllib.request.Request(url, body, HEADERS, method=method)
    with urllib.request.urlopen(request, timeout=60, context=CONTEXT) as response:
        return response.headers, response.read()


def push_and_pull():
    blob = os.urandom(2000)
    digest = "sha256:" + hashlib.sha256(blob).hexdigest()
    headers, _ = send("POST", f"{URL}/v2/lab/blobs/blobs/uploads/", b"")
    send("PUT", f"{headers['Location']}&digest={digest}", blob)
    return "ok" if send("GET", f"{URL}/v2/lab/blobs/blobs/{digest}")[1] == blob else "wrong content"


while True:
    try:
        print(push_and_pull(), flush=True)
    except OSError as error:
        print(f"{time.strftime('%T')} {error!r}", flush=True)
    time.sleep(0.03)
