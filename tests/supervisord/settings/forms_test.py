#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Real registries, and reghad -t beside them, on each form of tests/golden/registry_forms.txt.

forms_test.py BIN [FORM...]: with forms it only prints what each says of them. REGHA_WRITE_GOLDEN=1 writes the table
anew. Needs root, for the registries run where they reach nothing but themselves. Exit status 77: skipped.
"""
import concurrent.futures
import http.server
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import threading
import time

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "tests/kit"))
import registry  # noqa: E402  (the lab knows where the programs are)
from machine import LabError  # noqa: E402

TABLE = ROOT / "tests/golden/registry_forms.txt"
VERDICTS = ("accepted", "refused", "same")
LISTENS, DEBUG, REMOTE = "0A", 5001, 7000
REST = {"version": "version: 0.1", "storage": "storage: inmemory", "http": "http: {addr: '127.0.0.1:5000'}"}
CONFIGURATION = """\
nodes = ( {{ name = "n1"; address = "192.0.2.1"; }} );
virtual_routers = ( {{ vrid = 51; addresses = ( "192.0.2.100" ); interface = "lo"; }} );
registries = ( {{ config = "{path}"; command = ( "{program}", "serve", "{{bundle}}/registry.yml" ); }} );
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
    deadline = time.monotonic() + 30
    try:
        while process.poll() is None and time.monotonic() < deadline:
            if answers(folder):
                return True
            try:
                process.wait(0.02)
            except subprocess.TimeoutExpired:
                pass
        return False
    finally:
        process.kill()
        process.wait()


def accepts(reghad, program, path, folder):
    settings = pathlib.Path(folder, "regha.conf")
    settings.write_text(CONFIGURATION.format(path=path, program=program, folder=folder))
    return subprocess.run([reghad, "-c", settings, "-t"], capture_output=True).returncode == 0


def work(reghad, program, folder):
    """In a network of its own: [registry, regha] for each form that comes in."""
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    server = http.server.ThreadingHTTPServer(("127.0.0.1", REMOTE), http.server.SimpleHTTPRequestHandler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    path, said = f"{folder}/config.yml", []
    for form in json.load(sys.stdin):
        pathlib.Path(path).write_text(complete(form, folder))
        said.append([serves(program, path, folder), accepts(reghad, program, path, folder)])
    json.dump(said, sys.stdout)


def make_files(folder):
    for kind, options in (("cert.pem", ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256"]),
                          ("rsa-cert.pem", ["-newkey", "rsa:2048"])):
        key = folder / ("key.pem" if kind == "cert.pem" else "rsa8.pem")
        subprocess.run(["openssl", "req", "-x509", "-nodes", "-days", "30", "-subj", "/CN=localhost", *options,
                        "-keyout", key, "-out", folder / kind], check=True, capture_output=True)
    subprocess.run(["openssl", "rsa", "-traditional", "-in", folder / "rsa8.pem", "-out", folder / "rsa.pem"],
                   check=True, capture_output=True)
    (folder / "htpasswd").write_text("")


def ask(reghad, program, forms):
    with tempfile.TemporaryDirectory(prefix="regha-forms-") as folder:
        make_files(pathlib.Path(folder))
        done = subprocess.run(["unshare", "-n", sys.executable, __file__, "--work", reghad, program, folder],
                              input=json.dumps(forms), capture_output=True, text=True)
        if done.returncode != 0:
            sys.exit(done.stderr)
        return json.loads(done.stdout)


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


def main():
    if sys.argv[1] == "--work":
        return work(*sys.argv[2:])
    try:
        programs = [registry.program(2), registry.program(3)]
    except LabError as error:
        print(error)
        return 77
    if os.geteuid() != 0 or not shutil.which(programs[0]) or not shutil.which("openssl"):
        print("needs root, docker-registry and openssl")
        return 77
    table = list(read_table()) if len(sys.argv) == 2 else [(None, form) for form in sys.argv[2:]]
    forms = [form for _, form in table if form and not form.startswith("#")]
    reghad = f"{pathlib.Path(sys.argv[1]).resolve()}/reghad"
    with concurrent.futures.ThreadPoolExecutor() as pool:
        columns = list(pool.map(lambda program: ask(reghad, program, forms), programs))
    found = dict(zip(forms, map(row, zip(*columns))))
    lines = [" ".join(f"{word:8}" for word in found[form]) + f" {form}" if form in found else form
             for _, form in table]
    if len(sys.argv) > 2 or os.environ.get("REGHA_WRITE_GOLDEN"):
        (sys.stdout if len(sys.argv) > 2 else TABLE.open("w")).write("\n".join([*lines, ""]))
        return 0
    wrong = [f"got {line}\n  want {' '.join(wanted or [])}" for (wanted, form), line in zip(table, lines)
             if form in found and wanted != found[form]]
    print("\n".join(wrong) or f"{len(forms)} forms are as in the table")
    return bool(wrong)


if __name__ == "__main__":
    sys.exit(main())
