# SPDX-License-Identifier: GPL-2.0-or-later
"""What people and programs say to the programs of a build, and what these answer without a running node."""
import pathlib
import re

import processes
from kept import breaks

PROGRAMS = ("reghad", "reghactl", "regha-vrrp", "regha-net", "regha-launcher", "regha-init", "regha-gc",
            "regha-import", "regha-issuer")
VALUES = {"LEVEL": "debug", "L": "debug", "TIME": "2s", "PROGRAM": "reghad", "FOLDER": "/usr", "DIRECTORY": "/usr",
          "FILE": "/etc/passwd", "PATH": "/run/regha/control.sock"}
S3_REGISTRY = """version: 0.1
storage:
  s3: {region: garage, regionendpoint: 'http://127.0.0.1:3900', bucket: @BUCKET@, accesskey: user, secretkey: hidden}
http: {addr: ':@PORT@', secret: shared}
"""
CACHE_REGISTRY = """version: 0.1
storage: {filesystem: {rootdirectory: /srv/cache}}
proxy: {remoteurl: 'http://192.0.2.1', ttl: 0s}
http: {addr: ':5004', secret: shared}
"""


def run(folder, words):
    """A program of that folder, in an environment that is the same everywhere."""
    return processes.run(folder / words[0], *words[1:], check=False,
                         env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "LANG": "C.UTF-8"})


def flags(folder):
    """["reghad --config /etc/passwd", ...]: each with a value that it takes."""
    for program in PROGRAMS:
        text = run(folder, [program, "--help"]).stdout
        for line in re.findall(r"^ +(-.*)$", text, re.M):
            found = re.match(r"((?:-\w, +)?--[\w-]+(?:, --[\w-]+)*)(?: ([A-Z]+)\b)?", line)
            for flag in re.findall(r"--?[\w-]+", found.group(1)):
                yield " ".join(filter(None, (program, flag, VALUES[found.group(2)] if found.group(2) else "")))


def is_taken(folder, words):
    """A flag is: the program goes on to the next one, which is --help."""
    done = run(folder, [*words, "--help"])
    return done.returncode == 0 and done.stdout != ""


def keys(folder):
    """["cluster.port = 9652", "nodes", ...]: each key of regha.conf, with its default where that is a value."""
    for line in run(folder, ["reghad", "--describe"]).stdout.splitlines():
        default = re.search(r'; default ([^:;]+)$', line)
        yield line.partition(":")[0] + (f" = {default.group(1)}" if default else "")


def values(text):
    """{"nodes[0].name": '"n1"', ...} of what `reghad -t --dump` says that the file sets."""
    found, path, counts = {}, [], []
    for line in text.partition("# The effective configuration")[2].splitlines()[1:]:
        line, _, origin = re.sub(r"^\s*#.*|(?<=\{) #.*", "", line).strip().partition("; # ")
        if line.endswith(("= {", "= (")):
            path.append(line.partition(" ")[0])
            counts.append(-1)
        elif line == "{":
            counts[-1] += 1
            path.append(f"[{counts[-1]}]")
            counts.append(-1)
        elif line.startswith(("}", ")")):
            path.pop()
            counts.pop()
        elif re.search(r":\d+$", origin):
            key, _, value = line.partition(" = ")
            found[".".join([*path, key]).replace(".[", "[")] = value
    return found


def read(path):
    """The lines of a list; those with # are for people."""
    return [line for line in breaks.read_text(pathlib.Path(path)).splitlines() if line and not line.startswith("#")]


def configuration(folder, text, here):
    """Status and values of a regha.conf that speaks of @HERE@: a new folder with what it names."""
    for name, port in (("registry", 5000), ("replicated", 5002), ("single", 5003)):
        (here / f"{name}.yml").write_text(S3_REGISTRY.replace("@BUCKET@", name).replace("@PORT@", str(port)))
    (here / "cache.yml").write_text(CACHE_REGISTRY)
    for name in ("password", "secrets"):
        (here / name).touch(0o600)
    (here / "password").write_text("hidden\n")
    (here / "regha.conf").write_text(text.replace("@HERE@", str(here)))
    done = run(folder, ["reghad", "-t", "--dump", "-c", here / "regha.conf"])
    return done, {key: value.replace(str(here), "@HERE@") for key, value in values(done.stdout).items()}
