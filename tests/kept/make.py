# SPDX-License-Identifier: GPL-2.0-or-later
"""Records what is kept of a commit, once.

Usage: sudo tests/python tests/kept/make.py TREE PART..., with the commit built in TREE/build.
Adds to tests/kept/COMMIT. PARTS lists the parts; s3 and garage need a release whose collector pauses the registries.
releases.py lists the parts that only long runs test.
tests/boot/kept_store.py records the booted parts. All keys and passwords are made for these tests.

Write these first: cluster.key and fingerprint.txt with reghactl, exits.txt, COMMAND-options.txt, node/routes.txt,
s3/environment, and each commands.txt, regha.conf and registry.yml. Then delete the former release's interface.
Review these afterwards: in journal.txt the events whose sentence is a parameter, and in hooks.txt and metrics.txt
what depends on how busy the machine is.
"""
import concurrent.futures
import json
import pathlib
import signal
import subprocess
import sys
import tempfile

import minio
import oci
from gc_clients import Client
from kept import (
    answers,
    formats_record,
    garage_stage,
    journal,
    members_stage,
    peers_stage,
    production_record,
    programs,
    recovery_record,
    removal_stage,
    s3_stage,
    script,
    shared_stage,
    speaker,
    stage,
    states_stage,
    upkeep_record,
    verification_record,
)
from lab import VIP
from waiting import wait_for

RUNNING = 2  # enum registry_state, in frames


def write(path, head, lines):
    if path.exists():
        sys.exit(f"{path} is there, and never written again")
    path.write_text("".join(f"{line}\n" for line in (f"# {head}", *lines)))
    print(path)


def write_events(path, tree):
    """Only those that the catalog or the manual shows."""
    events = journal.Events(tree)
    documents = "".join(each.read_text() for each in (tree / "etc/journal/regha.catalog", *tree.glob("man/*.md")))
    lines = sorted(f"{event} {' '.join(sorted(fields & events.rows.get(event, fields))) or '-'}  # {events.texts[event]}"
                   for event, fields in {**events.rows, **events.named}.items() if event in documents)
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
            wait_for("the registry's program to be known", lambda: node.metric("regha_registry_binary_info"))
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
            wait_for("the second generation", lambda: node.ctl_json("show", "bundle")[0]["generation"] == 2)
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
        former = peers_stage.Former(nodes)
        nodes.start([former.node])
        former.node.ctl("-t", "30s", "wait", "30s", "ready", "images")
        for probe in ("reads", "writes"):
            former.node.ctl("-t", "30s", "wait", "30s", "up", probe)
        wait_for("a registry that runs",
                 lambda: speaker.news(former.frames.heard)[1][peers_stage.REGISTRY][0] == RUNNING)
        wait_for("a health issue", lambda: peers_stage.HEALTH_ISSUE in speaker.news(former.frames.heard)[1])
        found = {"frame": former.frames.datagram, "state": former.ask(speaker.STATE)[1]}
        former.frames.recorded = former.frames.heard
        former.requests.answers[speaker.STATE] = found["state"]
        wait_for("the other node", lambda: former.row()["registry"] == "running")
        (kept / "wire/node.json").write_text(json.dumps(former.row()) + "\n")
        (kept / "wire/cluster.json").write_text(json.dumps(former.node.ctl_json("show", "cluster")[1]) + "\n")
        former.joins(found["state"])
        wait_for("an offer", lambda: {speaker.OFFER, speaker.COMMIT} <= former.requests.asked.keys())
        found.update(offer=former.requests.asked[speaker.OFFER], commit=former.requests.asked[speaker.COMMIT])
    for name, text in found.items():
        (kept / "wire" / f"{name}.hex").write_text(text.hex() + "\n")


def as_json(value):
    return (json.dumps(value, indent=1) + "\n").encode()


def encode_images(images):
    return {name: {**image._asdict(), "blobs": [blob.hex() for blob in image.blobs]} for name, image in images.items()}


def push_images(nodes):
    """Pushes a tagged image, one whose tag has moved away, and one that is deleted. Returns the first two."""
    client = Client(nodes)
    untagged, tagged, deleted = (client.push(repository="team/app") for _ in range(3))
    manifest = client.ask("GET", f"/v2/team/app/manifests/{tagged.tag}", (200,)).body
    client.ask("PUT", f"/v2/team/app/manifests/{untagged.tag}", (201,), manifest)
    client.delete(deleted)
    return encode_images({"tagged": tagged, "untagged": untagged})


def capture_collection(nodes, former):
    """{name: content} of what one collection sends and stores."""
    node, closed = former.node, former.node.root / "var/lib/regha/gc-closed"
    files, binary = {}, {}

    def while_closed():
        wait_for("gc-closed", closed.exists)
        binary["gc-closed"], files["gc-lock.held"] = closed.read_bytes(), nodes.get(s3_stage.LOCK)
    former.on_keep = while_closed
    wait_for("the grace period to end", lambda: s3_stage.gc(node, "--dry-run")[0] == 0 and
             s3_stage.shown(node)["spared_blobs"] == 0, every=0.2)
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
        former.frames.recorded = wait_for("a frame", lambda: former.frames.heard)
        s3_stage.wait_ready(nodes, node)
        files["images.json"] = as_json(push_images(nodes))
        files.update(capture_collection(nodes, former))
        files["probes.json"] = as_json([probe["name"] for probe in node.ctl_json("show", "probes")
                                        if probe["type"] == "s3"])
        files["bucket.json"] = as_json({key: {"modified_ms": modified_ms, "content": nodes.get(key).hex()}
                                        for key, modified_ms in nodes.listing().items()
                                        if key not in (s3_stage.LOCK, s3_stage.UNTAGGED)})
    write_all(kept / "s3", files)


def write_all(directory, files):
    for name, content in files.items():
        (directory / name).parent.mkdir(exist_ok=True)
        (directory / name).write_bytes(content)


def write_shared(kept, tree):
    """Captures /etc of n2 before the last change and its state after it, as if its root writer had not run yet."""
    target, config = kept / "shared", shared_stage.CONFIG_DIRECTORIES
    if (target / "token").exists():
        sys.exit(f"{target}/token exists and is never rewritten")
    ctl, snapshot = shared_stage.ctl, shared_stage.snapshot
    with shared_stage.Stage(kept, build=tree / "build") as nodes:
        first, second = nodes.nodes
        password = json.loads(ctl(first, "setup", "--yes", "-j", "--address", VIP, "--folder", "/media/registry",
                                  "--nodes", "n1=192.0.2.11,n2=192.0.2.12", "--dns-name", "registry.example",
                                  "--login", "alice").stdout)["password"]
        files = {"join": (first.root / "run/regha/join").read_bytes()}
        trees = {"local": snapshot(first, *config)}
        token = json.loads(ctl(first, "setup", "--yes", "-j", "--shared-config").stdout)["token"]
        ticket, = (first.root / shared_stage.TICKETS).iterdir()
        files.update({"token": f"{token}\n".encode(), f"tickets/{ticket.name}": ticket.read_bytes()})
        nodes.start([first])
        ctl(second, "setup", "--join", "-", text_in=token)
        trees["n2"] = snapshot(second, *config)
        nodes.start([second])
        nodes.wait_in_sync()
        ctl(first, "user", "add", "bob", "--password-stdin", text_in="lab-password")
        nodes.wait_in_sync()
        files["logins"] = f"alice:{password}\nbob:lab-password\n".encode()
        trees["n1"] = snapshot(first, *config, shared_stage.STATE_DIRECTORY)
        trees["n2"].update(snapshot(second, shared_stage.STATE_DIRECTORY))
        fields = script.run(first, target)
    write_all(target, files)
    for name, found in trees.items():
        shared_stage.save(found, target / name)
    write(target / "fields.txt", "JSON fields that commands.txt prints.", fields)


def capture_retention(nodes, former):
    """{name: content} from a collection's second pause, which deletes the manifests whose tags the first has removed."""
    files, binary = {}, {}

    def observe(order):
        if sum(each[4] == garage_stage.CLOSE for each in former.orders) != 2:
            return
        if order[4] == garage_stage.CLOSE:
            files["bucket"], binary["order-close"] = nodes.get(*nodes.keys()), order
        elif order[4] == garage_stage.OPEN:
            binary["order-open"] = order
        elif order[4] == garage_stage.KEEP_UNTIL_RECOVERED and "gc-intent" not in files:
            intent = nodes.get(garage_stage.INTENT)[garage_stage.INTENT]
            if b"/data\n" in intent:
                files["gc-intent"] = intent
                binary.update({"order-keep": order, "frame-paused": former.frames.datagram,
                               "gc-closed": (former.node.root / garage_stage.MARKER).read_bytes()})
    former.on_order = observe
    status, output = s3_stage.gc(former.node)
    former.on_order = lambda order: None
    stage.check("the collection", status == 0 and "gc-intent" in files, output)
    bucket = files.pop("bucket")
    files["gc-locks.txt"] = "".join(f"{key}\n" for key in bucket if key.startswith(garage_stage.LOCKS)).encode()
    files.update({"gc-removed": bucket[garage_stage.REMOVED], "gc-retention": bucket[garage_stage.RETENTION]})
    files["bucket.json"] = as_json({key: content.hex() for key, content in bucket.items() if "/regha/" not in key})
    return {**files, **{f"{name}.hex": f"{content.hex()}\n".encode() for name, content in binary.items()}}


def write_garage(kept, tree):
    """Captures on n2, as write_s3() does. One tag expires."""
    target = kept / "garage"
    if (target / "gc-intent").exists():
        sys.exit(f"{target}/gc-intent exists and is never rewritten")
    with garage_stage.Stage(kept, nodes=("n2", "n1"), build=tree / "build") as nodes:
        former, client = garage_stage.Former(nodes), Client(nodes)
        nodes.start([former.node])
        nodes.wait_serving(60)
        former.frames.recorded = wait_for("a frame", lambda: former.frames.heard)
        s3_stage.wait_ready(nodes, former.node)
        images = {"expired": client.push(repository="ci/app")}
        images.update({name: client.push(repository=name) for name in ("ci/app", "team/app", "team/old")})
        frame = former.frames.datagram
        wait_for("the grace period to end", lambda: "would remove ci/app" in s3_stage.gc(former.node, "--dry-run")[1] and
                 s3_stage.shown(former.node)["spared_blobs"] == 0, every=0.2)
        files = capture_retention(nodes, former)
        s3_stage.wait_ready(nodes, former.node)
        fields = script.run(former.node, target, **garage_stage.script_environment(images))
        metrics = [line for line in answers.metrics(former.node) if line.startswith(("regha_gc_", "regha_repository_"))]
    write_all(target, {**files, "frame.hex": f"{frame.hex()}\n".encode(), "images.json": as_json(encode_images(images))})
    write(target / "fields.txt", "JSON fields that commands.txt prints.", fields)
    write(target / "metrics.txt", "Samples of /metrics after commands.txt: name, type, labels and their values.", metrics)


def encode_bucket(nodes):
    keys = [key for key in nodes.keys() if not key.startswith(garage_stage.LOCKS)]
    return as_json({key: content.hex() for key, content in nodes.get(*keys).items()})


def capture_removal(nodes, node, deleted_keys, *options):
    """Runs gc. Returns the bucket and gc-removal at the moment when these keys are gone."""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        job = pool.submit(s3_stage.gc, node, "--confirm", *options)
        wait_for("the deletions", lambda: job.done() or deleted_keys.isdisjoint(nodes.keys()), 120)
        node.kill("regha-gc", signal.SIGSTOP)
        found = encode_bucket(nodes), (node.root / removal_stage.MARKER).read_bytes()
        is_unfinished = nodes.keys(removal_stage.JOURNAL) or nodes.keys(removal_stage.TRASH)
        node.kill("regha-gc", signal.SIGCONT)
    stage.check("the collection", is_unfinished and job.result()[0] == 0, job.result())
    return found


def write_removal(kept, tree):
    """Captures on n2. One run removes an expired and a deleted image, and the next one frees their data."""
    target = kept / "removal"
    if (target / "images.json").exists():
        sys.exit(f"{target}/images.json exists and is never rewritten")
    with removal_stage.Stage(kept, nodes=("n2", "n1"), build=tree / "build") as nodes:
        former, client = garage_stage.Former(nodes), Client(nodes)
        node = former.node
        nodes.start([node])
        nodes.wait_serving(60)
        former.frames.recorded = wait_for("a frame", lambda: former.frames.heard)
        s3_stage.wait_ready(nodes, node)
        repositories = {"expired": "ci/app", "deleted": "team/app", "team/app": "team/app"}
        images = {name: client.push(repository=repository) for name, repository in repositories.items()}
        node.ctl("gc")  # records the tags
        images["ci/app"] = client.push(repository="ci/app")
        files, binary = {"bucket-pushed.json": encode_bucket(nodes)}, {"frame": former.frames.datagram}
        binary["state"] = former.ask(speaker.STATE)[1]
        client.delete(images["deleted"])
        wait_for("the grace period to end", lambda: "ci/app" in s3_stage.gc(node, "--dry-run")[1] and
                 s3_stage.shown(node)["spared_blobs"] == 0, every=0.2)
        files["bucket-unlinking.json"], binary["gc-removal"] = capture_removal(
            nodes, node, {removal_stage.tag_key(images["expired"])})
        files["bucket-unlinked.json"] = encode_bucket(nodes)
        former.orders.clear()
        layers = {garage_stage.blob_key(oci.digest(images[name].blobs[1])) for name in ("expired", "deleted")}
        files["bucket-freeing.json"], _ = capture_removal(nodes, node, layers, "--keep-deleted", "0")
        wait_for("the release", lambda: "release" in removal_stage.name_requests(former.orders))
        binary.update({f"order-{name}": body for name, body in removal_stage.name_requests(former.orders).items()})
        write(target / "fields.txt", "JSON fields that commands.txt prints.", script.run(node, target))
        write(target / "metrics.txt", "Samples of /metrics after commands.txt: name, type, labels and their values.",
              (line for line in answers.metrics(node) if line.startswith(("regha_gc_", "regha_repository_"))))
    files.update({f"{name}.hex": f"{content.hex()}\n".encode() for name, content in binary.items()})
    write_all(target, {**files, "images.json": as_json(encode_images(images))})


def write_members(kept, tree):
    """n1 removes n3 by force, and adds n2. n2 is captured one change behind, as in write_shared()."""
    target, config, state = kept / "members", shared_stage.CONFIG_DIRECTORIES, shared_stage.STATE_DIRECTORY
    if (target / "token").exists():
        sys.exit(f"{target}/token exists and is never rewritten")
    ctl, snapshot = shared_stage.ctl, shared_stage.snapshot
    with members_stage.Stage(kept, build=tree / "build") as nodes:
        first, second, removed = nodes.nodes
        setup = json.loads(ctl(first, "setup", "--yes", "-j", "--recommended", "--login", "alice", "--address", VIP,
                               "--folder", "/media/registry", "--nodes", "n1=192.0.2.11,n3=192.0.2.13").stdout)
        nodes.start([first])
        ctl(removed, "setup", "--join", "-", text_in=setup["token"])
        nodes.start([removed])
        nodes.wait_in_sync(("n1", "n3"))
        removed.stop(60)
        wait_for("n3 to be missed", lambda: not first.ctl_json("show", "nodes")[1]["reachable"], 60)
        ctl(first, "node", "remove", "n3", "--force")
        ctl(first, "key", "rotate")
        nodes.start([removed])
        members_stage.wait_removed(removed)
        removed.stop(60)
        token = json.loads(ctl(first, "-j", "node", "add", "n2", second.address).stdout)["token"]
        ticket, = (first.root / shared_stage.TICKETS).iterdir()
        files = {"token": f"{token}\n".encode(), f"tickets/{ticket.name}": ticket.read_bytes(),
                 "logins": f"alice:{setup['password']}\nbob:lab-password\n".encode()}
        ctl(second, "setup", "--join", "-", text_in=token)
        nodes.start([second])
        nodes.wait_in_sync()
        behind = snapshot(second, *config)
        ctl(first, "user", "add", "bob", "--role", "push", "--repository", "team/*", "--password-stdin",
            text_in="lab-password")
        nodes.wait_in_sync()
        trees = {"n1": snapshot(first, *config, state), "n2": {**behind, **snapshot(second, state)},
                 "n3": snapshot(removed, *config, state)}
        write(target / "fields.txt", "JSON fields that commands.txt prints.", script.run(first, target))
    write_all(target, files)
    for name, found in trees.items():
        shared_stage.save(found, target / name)


def write_lists(kept, tree):
    folder = tree / "build/bin"
    write_values(kept / "values.txt", folder)
    write(kept / "flags.txt", "Flags of the programs, each with a value that it takes.", programs.flags(folder))
    write(kept / "keys.txt", "Keys of regha.conf, with the defaults that are values.", programs.keys(folder))
    write_events(kept / "journal.txt", tree)


PARTS = {"lists": write_lists, "node": write_answers, "files": write_files, "wire": write_wire, "s3": write_s3,
         "shared": write_shared, "garage": write_garage, "removal": write_removal, "members": write_members,
         "recovery": recovery_record.record, "formats": formats_record.record,
         "states": states_stage.record, "production": production_record.record,
         "private-cache": production_record.record_private_cache, "draft": production_record.record_draft,
         "verification": verification_record.record, "upkeep": upkeep_record.record}


def main(tree, parts):
    commit = subprocess.check_output(["git", "-C", tree, "rev-parse", "HEAD"], text=True)
    kept, = stage.KEPT.glob(f"{commit[:7]}*")
    for part in parts:
        PARTS[part](kept, tree)


if __name__ == "__main__":
    if len(sys.argv) < 3 or not PARTS.keys() >= set(sys.argv[2:]):
        sys.exit(f"usage: tests/python tests/kept/make.py TREE {'|'.join(PARTS)}...")
    main(pathlib.Path(sys.argv[1]).resolve(), sys.argv[2:])
