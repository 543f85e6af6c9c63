# SPDX-License-Identifier: GPL-2.0-or-later
"""Real registries, and reghad -t beside them, on each form of tests/golden/registry_forms.txt.

A line without verdicts is a new form. REGHA_WRITE_GOLDEN=1 writes the verdicts of the selected forms into the table.
"""
import http.server
import os
import pathlib
import subprocess
import tempfile
import threading

import pytest

from paths import PROGRAMS, ROOT
from waiting import LabError, wait_for

pytestmark = [pytest.mark.isolated("pid"), pytest.mark.plain, pytest.mark.needs("docker-registry", "openssl")]

TABLE = ROOT / "tests/golden/registry_forms.txt"
VERDICTS = ("accepted", "refused", "same")
LISTENS, DEBUG, REMOTE = "0A", 5001, 7000
REST = {"version": "version: 0.1", "storage": "storage: inmemory", "http": "http: {addr: '127.0.0.1:5000'}"}
CONFIGURATION = """\
nodes = ( {{ name = "n1"; address = "192.0.2.1"; }} );
virtual_routers = ( {{ vrid = 51; addresses = ( "192.0.2.100" ); interface = "lo"; }} );
registries = ( {{ config = "{path}"; require_login = false;
    command = ( "{program}", "serve", "{{bundle}}/registry.yml" ); }} );
cluster = {{ key_files = ( "{folder}/none" ); }};
"""


def complete(form, folder):
    """The whole file: what the form leaves out is as in REST."""
    lines = form.replace("{}", folder).split("\\n")
    keys = {line.partition(":")[0] for line in lines}
    return "\n".join([*(line for key, line in REST.items() if key not in keys), *lines, ""])


def ports():
    """Where somebody listens here, the debug server and our own apart."""
    for name in ("tcp", "tcp6"):
        for line in pathlib.Path(f"/proc/net/{name}").read_text().splitlines()[1:]:
            _, address, _, state, *_ = line.split()
            port = int(address.rpartition(":")[2], 16)
            if state == LISTENS and port not in (DEBUG, REMOTE):
                yield ("::1" if name == "tcp6" else "127.0.0.1", port)


def answers(folder):
    """Whether a registry says anything, and be it that it wants TLS."""
    targets = [["--unix-socket", f"{folder}/socket", "http://here/"]] if os.path.exists(f"{folder}/socket") else []
    targets += [[f"http://[{host}]:{port}/" if ":" in host else f"http://{host}:{port}/"] for host, port in ports()]
    return any(subprocess.run(["curl", "-s", "-m", "5", "-o", "/dev/null", *target]).returncode == 0
               for target in targets)


def serves(program, path, folder):
    process = subprocess.Popen([program, "serve", path], env={"OTEL_TRACES_EXPORTER": "none"}, cwd=folder,
                               stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        wait_for("the registry to answer or exit", lambda: process.poll() is not None or answers(folder))
        return process.returncode is None
    except LabError:
        return False
    finally:
        process.kill()
        process.wait()


def accepts(program, path, folder):
    settings = pathlib.Path(folder, "regha.conf")
    settings.write_text(CONFIGURATION.format(path=path, program=program, folder=folder))
    return subprocess.run([PROGRAMS / "reghad", "-c", settings, "-t"], capture_output=True).returncode == 0


def make_files(folder):
    for kind, options in (("cert.pem", ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256"]),
                          ("rsa-cert.pem", ["-newkey", "rsa:2048"])):
        key = folder / ("key.pem" if kind == "cert.pem" else "rsa8.pem")
        subprocess.run(["openssl", "req", "-x509", "-nodes", "-days", "30", "-subj", "/CN=localhost", *options,
                        "-keyout", key, "-out", folder / kind], check=True, capture_output=True)
    subprocess.run(["openssl", "rsa", "-traditional", "-in", folder / "rsa8.pem", "-out", folder / "rsa.pem"],
                   check=True, capture_output=True)
    (folder / "htpasswd").write_text("")


@pytest.fixture(scope="module")
def folders(registries):
    """The folder of each program. Also starts the server that some forms name."""
    server = http.server.ThreadingHTTPServer(("127.0.0.1", REMOTE), http.server.SimpleHTTPRequestHandler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    with tempfile.TemporaryDirectory(prefix="regha-forms-") as parent:
        folders = {program: tempfile.mkdtemp(dir=parent) for program in registries.values()}
        for folder in folders.values():
            make_files(pathlib.Path(folder))
        yield folders


def ask(program, folder, form):
    """Whether the registry accepts the form, and whether regha does."""
    path = f"{folder}/config.yml"
    pathlib.Path(path).write_text(complete(form, folder))
    return serves(program, path, folder), accepts(program, path, folder)


def row(answers):
    """The verdict of each registry, and regha's: the same, or one of its own."""
    theirs = [VERDICTS[not registry] for registry, _ in answers]
    ours = [VERDICTS[not regha] for _, regha in answers]
    return [*theirs, "same" if ours == theirs else ours[0] if len(set(ours)) == 1 else "/".join(ours)]


def read_table():
    for line in TABLE.read_text().splitlines():
        words = line.split(None, 3)
        is_judged = len(words) == 4 and words[0] in VERDICTS
        yield (words[:3], words[3]) if is_judged else (None, line)


def write_verdicts(form, verdicts):
    lines = TABLE.read_text().splitlines()
    for number, (_, other) in enumerate(read_table()):
        if other == form:
            lines[number] = " ".join(f"{word:8}" for word in verdicts) + f" {form}"
    TABLE.write_text("\n".join([*lines, ""]))


@pytest.mark.parametrize("wanted, form", [pytest.param(wanted, form, id=form) for wanted, form in read_table()
                                          if form and not form.startswith("#")])
def test_form(folders, wanted, form):
    found = row([ask(program, folder, form) for program, folder in folders.items()])
    if os.environ.get("REGHA_WRITE_GOLDEN"):
        write_verdicts(form, found)
    else:
        assert found == wanted
