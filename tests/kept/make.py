#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Takes what is kept of a commit out of its build, once: tests/kept/make.py TREE, built in TREE/build, as root.

Adds to tests/kept/COMMIT. Written by hand, and there before: cluster.key and fingerprint.txt by reghactl, regha.conf,
exits.txt, of node regha.conf, registry.yml, commands.txt and routes.txt, and of s3 regha.conf, registry.yml and
environment. Looked through by hand afterwards: of journal.txt the events whose sentence comes by a parameter, of
hooks.txt what a busy machine would leave out.
"""
import json
import pathlib
import subprocess
import sys
import tempfile

import answers
import journal
import peers_test
import programs
import s3_stage
import speaker
import stage
import minio
from gc_clients import Client
from lab import VIP
from machine import wait_for

RUNNING = 2  # enum registry_state, in frames
KEPT = pathlib.Path(__file__).resolve().parent


def write(path, head, lines):
    if path.exists():
        sys.exit(f"{path} is there, and never written again")
    path.write_text("".join(f"{line}\n" for line in (f"# {head}", *lines)))
    print(path)


def write_events(path, tree):
    events = journal.Events(tree)
    lines = sorted(f"{event} {' '.join(sorted(fields)) or '-'}  # {events.texts[event]}"
                   for event, fields in {**events.rows, **events.named}.items())
    write(path, "MESSAGE_ID, the fields that each such event has, and what it was called first.", lines)


def write_values(path, folder):
    with tempfile.TemporaryDirectory() as here:
        done, found = programs.configuration(folder, (path.parent / "regha.conf").read_text(), pathlib.Path(here))
    if done.returncode != 0:
        sys.exit(done.stderr)
    write(path, "What regha.conf beside this comes to.", (f"{key} = {value}" for key, value in found.items()))


def write_answers(kept, tree):
    """Of two runs what both have: the rest came by chance."""
    found = []
    for _ in range(2):
        with stage.Stage(kept, build=tree / "build") as nodes:
            nodes.start_in_turn()
            nodes.fill()
            node = nodes.nodes[0]
            wait_for("the registry's program to be known", lambda: node.metric("regha_registry_binary_info"), 30)
            found.append([list(answers.commands(node)), list(answers.fields(node)), list(answers.metrics(node)),
                          sorted(answers.hooks(nodes.shared / "hooks"))])
    heads = {"help": "Commands and their words.", "fields": "Fields of JSON, by what prints them.",
             "metrics": "Samples of /metrics: name, type, labels and their values.",
             "hooks": "How hooks are called: arguments, then the environment, with ',' for ' '."}
    for (name, head), first, second in zip(heads.items(), *found):
        write(kept / "node" / f"{name}.txt", head, (line for line in first if line in second))


def copy(node, kept, *tops):
    """What the node has stored there, but for sockets and the copy of the key."""
    for top in tops:
        for path in sorted((node.root / top).rglob("*")):
            if path.is_file() and not path.is_symlink() and path.name != "cluster.key":
                target = kept / node.name / path.relative_to(node.root)
                target.parent.mkdir(parents=True, exist_ok=True)
                target.write_bytes(path.read_bytes())


def write_files(kept, tree):
    """Of a node that serves, after a second generation of its registry's files, and of one in maintenance."""
    if (kept / "n1").exists():
        sys.exit(f"{kept}/n1 is there, and never written again")
    with stage.Stage(kept, build=tree / "build") as nodes:
        nodes.start_in_turn()
        text = (kept / "node/registry.yml").read_text()
        nodes.write("/etc/docker/registry/config.yml", text + "# the second generation\n")
        first, second = nodes.nodes
        first.ctl("-t", "60s", "bundle", "publish", "images", seconds=60)
        for node in nodes.nodes:
            wait_for("the second generation", lambda: node.ctl_json("show", "bundle")[0]["generation"] == 2, 30)
        first.ctl("disable", "probe", "refused")
        first.ctl("-t", "30s", "registry", "images", "readonly")
        first.ctl("-t", "30s", "wait", "30s", "ready", "images")
        second.ctl("-t", "30s", "maint", "--force")
        second.ctl("pause")
        copy(first, kept, "var/lib/regha", "run/regha")
        copy(second, kept, "var/lib/regha")
        second.ctl("resume")
        second.ctl("ready")
        second.ctl("-t", "30s", "drain", "--once")
        (kept / "n2/operator.once").write_bytes((second.root / "var/lib/regha/operator").read_bytes())
        for name, words in (("bundle", ("show", "bundle")), ("history", ("bundle", "history"))):
            (kept / "n1" / f"{name}.json").write_text(first.ctl("-j", *words).stdout)


def write_wire(kept, tree):
    """A frame as it was on the wire, bodies of requests, and how the same programs show a node that says this."""
    (kept / "wire").mkdir()
    with stage.Stage(kept, build=tree / "build") as nodes:
        former = peers_test.Former(nodes)
        nodes.start([former.node])
        former.node.ctl("-t", "30s", "wait", "30s", "ready", "images")
        for probe in ("reads", "writes"):
            former.node.ctl("-t", "30s", "wait", "30s", "up", probe)
        wait_for("a registry that runs",
                 lambda: speaker.news(former.frames.heard)[1][peers_test.REGISTRY][0] == RUNNING, 20)
        found = {"frame": former.frames.datagram, "state": former.ask(speaker.STATE)[1]}
        former.frames.recorded = former.frames.heard
        former.requests.answers[speaker.STATE] = found["state"]
        wait_for("the other node", lambda: former.row()["registry"] == "running", 20)
        (kept / "wire/node.json").write_text(json.dumps(former.row()) + "\n")
        former.joins(found["state"])
        wait_for("an offer", lambda: {speaker.OFFER, speaker.COMMIT} <= former.requests.asked.keys(), 30)
        found.update(offer=former.requests.asked[speaker.OFFER], commit=former.requests.asked[speaker.COMMIT])
    for name, text in found.items():
        (kept / "wire" / f"{name}.hex").write_text(text.hex() + "\n")


def as_json(value):
    return (json.dumps(value, indent=1) + "\n").encode()


def push_images(nodes):
    """Pushes a tagged image, one whose tag has moved away, and one that is deleted. Returns the first two."""
    client = Client(nodes)
    untagged, tagged, deleted = (client.push(repository="team/app") for _ in range(3))
    manifest = client.ask("GET", f"/v2/team/app/manifests/{tagged.tag}", (200,)).body
    client.ask("PUT", f"/v2/team/app/manifests/{untagged.tag}", (201,), manifest)
    client.delete(deleted)
    return {name: {**image._asdict(), "blobs": [blob.hex() for blob in image.blobs]}
            for name, image in (("tagged", tagged), ("untagged", untagged))}


def capture_collection(nodes, former):
    """{name: content} of what one collection sends and stores."""
    node, closed = former.node, former.node.root / "var/lib/regha/gc-closed"
    files, binary = {}, {}

    def while_closed():
        wait_for("gc-closed", closed.exists, 30)
        binary["gc-closed"], files["gc-lock.held"] = closed.read_bytes(), nodes.get(s3_stage.LOCK)
    former.on_keep = while_closed
    wait_for("the grace period to end", lambda: s3_stage.gc(node, "--dry-run")[0] == 0 and
             s3_stage.shown(node)["spared_blobs"] == 0, 30, every=0.2)
    status, output = s3_stage.gc(node)
    stage.check("the collection", status == 0, output)
    s3_stage.wait_ready(nodes, node)
    binary.update({f"order-{name}": former.orders[name] for name in s3_stage.ORDERS}, frame=former.frames.datagram)
    counts = {key: value for key, value in s3_stage.shown(node).items() if key.startswith(("stored_", "garbage_"))}
    return {**files, **{f"{name}.hex": f"{content.hex()}\n".encode() for name, content in binary.items()},
            "gc-lock.released": nodes.get(s3_stage.LOCK), "gc-untagged": nodes.get(s3_stage.UNTAGGED),
            "dry-run.json": as_json(counts)}


def write_s3(kept, tree):
    """Captures on n2, because s3_test.py runs the new build on n1 and replays n2."""
    if (kept / "s3/join").exists():
        sys.exit(f"{kept}/s3/join exists and is never rewritten")
    with s3_stage.Stage(kept, nodes=("n2", "n1"), build=tree / "build") as nodes:
        former = s3_stage.Former(nodes)
        node = former.node
        nodes.setup(node, "--address", VIP, "--nodes", "n1=192.0.2.11,n2=192.0.2.12", "--minio", s3_stage.ENDPOINT,
                    "--access-key", minio.USER, REGHA_SECRET_KEY=minio.PASSWORD)
        files = {"join": (node.root / "run/regha/join").read_bytes()}
        nodes.configure()
        nodes.start([node])
        nodes.wait_serving(60)
        former.frames.recorded = wait_for("a frame", lambda: former.frames.heard, 30)
        s3_stage.wait_ready(nodes, node)
        files["images.json"] = as_json(push_images(nodes))
        files.update(capture_collection(nodes, former))
        files["probes.json"] = as_json([probe["name"] for probe in node.ctl_json("show", "probes")
                                        if probe["type"] == "s3"])
        files["bucket.json"] = as_json({key: {"modified_ms": modified_ms, "content": nodes.get(key).hex()}
                                        for key, modified_ms in nodes.listing().items()
                                        if key not in (s3_stage.LOCK, s3_stage.UNTAGGED)})
    for name, content in files.items():
        (kept / "s3" / name).write_bytes(content)


def main(tree):
    folder = tree / "build/bin"
    commit = subprocess.check_output(["git", "-C", tree, "rev-parse", "--short=7", "HEAD"], text=True).strip()
    kept = KEPT / commit
    write(kept / "flags.txt", "Flags of the programs, each with a value that it takes.", programs.flags(folder))
    write(kept / "keys.txt", "Keys of regha.conf, with the defaults that are values.", programs.keys(folder))
    write_values(kept / "values.txt", folder)
    write_events(kept / "journal.txt", tree)
    write_answers(kept, tree)
    write_files(kept, tree)
    write_wire(kept, tree)
    write_s3(kept, tree)


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]).resolve())
