# SPDX-License-Identifier: GPL-2.0-or-later
"""What the nodes agreed on is what runs: looked at from outside, in /proc of the registry."""
import hashlib
import os
import pathlib

import registry
from bundles import CONFIGURATION, SECONDS, STORE, bundle, is_current, runs, stored
from cluster import REGISTRY
from scenario import require
from waiting import wait_for


def test_changed_on_one(cluster):
    primary = cluster.wait_primary()
    wait_for("a first bundle to be current", lambda: runs(primary) and is_current(cluster, primary, bundle(primary)["digest"]),
             SECONDS)
    before, pid, path = bundle(primary), primary.registry_pid(), primary.etc / CONFIGURATION
    text = path.read_text()
    path.write_text(text + "# edited here only\n")
    require("configuration" in primary.ctl("bundle", "diff").stdout, "bundle diff does not name what was edited just now")
    require(bundle(primary)["differs"], "the difference is not shown")
    program = hashlib.sha256(pathlib.Path(registry.program()).read_bytes()).hexdigest()
    wait_for("the registry's program to be known", lambda: bundle(primary)["binary"] == program, SECONDS)
    require(bundle(primary)["other_binaries"] == 0, "another node has another program")
    require((primary.registry_pid(), bundle(primary)["generation"]) == (pid, before["generation"]),
            "something happened to the registry")
    path.write_text(text)
    answer = primary.ctl("bundle", "publish").stdout
    require("nothing to publish" in answer and bundle(primary)["generation"] == before["generation"],
            f"published is what is not in the files any more: {answer}")
    return f"generation {before['generation']} runs on, and the difference is shown"


def test_rolled_out(cluster):
    primary = cluster.wait_primary()
    before = bundle(primary)["generation"]
    for node in cluster.nodes:
        path = node.etc / CONFIGURATION
        path.write_text(path.read_text() + "# rolled out\n")
    wait_for("it to be published", lambda: bundle(primary)["generation"] == before + 1, SECONDS)
    digest = bundle(primary)["digest"]
    wait_for("it to be run", lambda: is_current(cluster, primary, digest), SECONDS)
    primary.power_off()
    successor = cluster.wait_primary(other_than=primary)
    wait_for("the successor to run it", lambda: runs(successor) == digest, SECONDS)
    return f"generation {before + 1} was published and run, and by the successor after a power-off"


def test_without_majority(cluster):
    cluster.restore()
    primary = cluster.wait_primary()
    for node in [node for node in cluster.nodes if node is not primary][:2]:
        node.stop()
    wait_for("two nodes to be missed", lambda: bundle(primary)["heard"] == 2, SECONDS)
    before, pid = bundle(primary), primary.registry_pid()
    answer = primary.ctl("bundle", "publish", check=False)
    require(answer.returncode == 6 and "no quorum" in answer.stdout + answer.stderr,
            f"publishing without a majority: {answer.returncode} {answer.stdout}{answer.stderr}")
    require((bundle(primary)["state"], bundle(primary)["digest"]) == ("unconfirmed", before["digest"]),
            f"not shown as unconfirmed: {bundle(primary)}")
    require(primary.registry_pid() == pid, "the registry was restarted")
    return f"refused: {answer.stdout.strip() or answer.stderr.strip()}"


def test_damaged(cluster):
    """Of a running node: its registry runs on, and the bundle comes again from a node that has it."""
    cluster.restore()
    primary = cluster.wait_primary()
    digest = wait_for("a bundle to run", lambda: runs(primary), SECONDS)
    wait_for("it to be current", lambda: is_current(cluster, primary, digest), SECONDS)
    pid, path = primary.registry_pid(), f"{STORE}/{bundle(primary)['registry']}/{digest}.bundle"
    primary.run("truncate", "-s", "-7", path)
    _, reghad = primary.kill("reghad")
    primary.wait_pid("reghad", other_than=reghad)
    wait_for("the store to be whole again", lambda: stored(primary, path) == digest, SECONDS)
    wait_for("it to be current again", lambda: is_current(cluster, primary, digest), SECONDS)
    require(primary.registry_pid() == pid, "the registry was restarted")
    found = primary.metric("regha_bundle_damaged_total", where="stored")
    require(found == 1, f"counted {found} times")
    return "cut short on the disk, refused and counted at the next start of reghad, fetched again; the registry ran on"


def upload(cluster, method, url, data=None, *options):
    """One request of a client at the virtual address: (status, Location, Range)."""
    words = ["curl", "-sS", "-m", "60", "-o", "/dev/null", "-X", method, "-H", "Expect:",
             "-w", "%{http_code} %header{location} %header{range}", *options]
    if data is not None:
        (cluster.shared / "chunk").write_bytes(data)
        words += ["--data-binary", f"@{cluster.shared}/chunk", "-H", "Content-Type: application/octet-stream"]
    done = cluster.client.run(*words, url, check=False, seconds=90)
    status, location, end = (done.stdout.split(" ") + ["", ""])[:3]
    return status + (f" ({done.stderr.strip()})" if done.returncode else ""), location, end


def go_on(cluster, location, piece, first):
    """As a client does: one whose connection was cut asks how far the registry got. (Location, how many were cut).

    What a MinIO had locked when it died stays locked for a minute, so that a question may go unanswered."""
    seen = []
    for cuts in range(5):
        status, following, _ = upload(cluster, "PATCH", location, piece, "-H",
                                      f"Content-Range: {first}-{first + len(piece) - 1}")
        if status == "202":
            return following, cuts
        seen.append(status)
        status, following, end = upload(cluster, "GET", location)
        seen.append(f"{status} {end}")
        require(status != "204" or end == f"0-{first - 1}", f"PATCH on the successor: {seen}")
        location = following or location
    require(False, f"PATCH on the successor: {seen}")


def test_chunked_upload(cluster):
    """A client that sends a blob in pieces, and does not begin anew when the node it talks to dies."""
    cluster.restore()
    cluster.wait_whole()  # a store that lacks another node already takes no writes when one more dies
    cluster.wait_serving(30)
    primary = cluster.wait_primary()
    pieces = [os.urandom(6 << 20), os.urandom(6 << 20)]
    whole = hashlib.sha256(b"".join(pieces)).hexdigest()
    base = f"http://{REGISTRY}/v2/chunked/blobs"
    status, location, _ = upload(cluster, "POST", f"{base}/uploads/", b"")
    require(status == "202", f"POST: {status}")
    status, location, end = upload(cluster, "PATCH", location, pieces[0], "-H", f"Content-Range: 0-{len(pieces[0]) - 1}")
    require((status, end) == ("202", f"0-{len(pieces[0]) - 1}"), f"the first PATCH: {status} {end}")
    primary.power_off()
    successor = cluster.wait_primary(other_than=primary)
    cluster.wait_serving(30)
    location, cuts = go_on(cluster, location, pieces[1], len(pieces[0]))
    status, _, _ = upload(cluster, "PUT", f"{location}{'&' if '?' in location else '?'}digest=sha256:{whole}", b"")
    require(status == "201", f"PUT on the successor: {status}")
    cluster.client.run("curl", "-s", "-m", "60", "-o", f"{cluster.shared}/blob", f"{base}/sha256:{whole}")
    require(hashlib.sha256((cluster.shared / "blob").read_bytes()).hexdigest() == whole, "wrong image: another blob")
    cluster.revive(primary)
    return f"begun on {primary.name}, ended on {successor.name}, 12 MiB, digest right, {cuts} cut"
