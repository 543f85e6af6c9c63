# SPDX-License-Identifier: GPL-2.0-or-later
"""What people and programs get from a node that runs: JSON, metrics, HTTP, hooks, the words of its commands."""
import json
import re

from registry_client import RegistryClient

SHOWN = ("show info", "show health", "show nodes", "show routers", "show vips", "show guard", "show timers",
         "show probes", "show probes store", "show breakers", "show bundle", "bundle show",
         "show registries", "show gc", "show shares", "show cluster",
         "show processes", "show history", "show events", "show errors", "show config", "show env", "show version")
# What is one's own: a name, a time, a bound of a bucket.
LOOSE = ("le", "version", "digest", "quantile")


def paths(value, path=""):
    """{"[].name": "str", ...} of a JSON text."""
    found = {}
    if isinstance(value, dict):
        for key, inner in value.items():
            found.update(paths(inner, f"{path}.{key}" if path else key))
    elif isinstance(value, list):
        for inner in value:
            found.update({key: kind for key, kind in paths(inner, path + "[]").items()
                          if kind != "null" or key not in found})
    else:
        found[path] = "null" if value is None else "number" if type(value) in (int, float) else type(value).__name__
    return found


def fields(node):
    """["show routers: [].name str", ...]"""
    for words in SHOWN:
        for path, kind in sorted(paths(node.ctl_json(*words.split())).items()):
            yield f"{words}: {path} {kind}"
    for path, kind in sorted(paths(json.loads(node.http("GET", 9651, "/api/v1/status").body)).items()):
        yield f"/api/v1/status: {path} {kind}"


def metrics(node):
    """["regha_health gauge state=degraded,down,well", ...]: name, type, labels and their values."""
    types, labels = {}, {}
    for line in node.http("GET", 9651, "/metrics").body.splitlines():
        if line.startswith("# TYPE "):
            _, _, name, types[name] = line.split()
        elif not line.startswith("#"):
            name, values = re.match(r"(\w+)(?:\{(.*)\})? ", line).groups()
            for label, value in re.findall(r'(\w+)="((?:[^"\\]|\\.)*)"', values or ""):
                found = "*" if label in LOOSE else value.replace(" ", "_")
                labels.setdefault(name, {}).setdefault(label, set()).add(found)
            labels.setdefault(name, {})
    for name in types:
        if not any(sample.startswith(name) for sample in labels):
            labels[name] = {}
    for name, found in labels.items():
        family = name if name in types else re.sub("_(bucket|sum|count)$", "", name)
        yield " ".join([name, types[family], *(f"{label}={','.join(sorted(found[label]))}" for label in sorted(found))])


def commands(node):
    """["drain [NODE] [--force] [--once]", ...]"""
    for line in node.ctl("; help").stdout.splitlines()[:-1]:  # reghad's own list
        yield re.match(r"(.*?)  ", line).group(1)


def route(node, method, path, accept):
    """Its status and type, as in "200 text/html"."""
    answer = RegistryClient(node, "127.0.0.1:9651", timeout_s=10).send(method, path, headers={"Accept": accept})
    return f"{answer.status} {answer.getheader('Content-Type')}"


def hooks(folder):
    """["INSTANCE edge MASTER 150 REGHA_VRID=51 ...", ...]: arguments, then what regha put into the environment."""
    for path in folder.glob("said.*"):
        arguments, _, environment = path.read_text().partition("--\n")
        given = sorted(line.replace(" ", ",") for line in environment.splitlines()
                       if line.startswith(("REGHA_", "PATH=")))
        yield " ".join([*arguments.split(), *given])
