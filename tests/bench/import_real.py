# SPDX-License-Identifier: GPL-2.0-or-later
"""
Compares what reghad --import makes of keepalived.conf files in use with what keepalived makes of them.

  import_real.py [--bin FOLDER] [--lines] FOLDER

One line per file: the exit status of the import, its notes by kind, whether reghad -t takes the result,
the exit status of keepalived -t and how many complaints it has; with --lines these, too. Below it stands
each value that is not the one in keepalived's dump, and the note that says so. A note is found by its
lines and words, so read it. The last line sums up. It prints, and judges nothing.

keepalived runs in namespaces of its own, with interfaces that lead nowhere, and in a root that has no
other program: it can run no script.
"""
import argparse
import collections
import functools
import ipaddress
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

SECTIONS = {
    "Needs manual review:": "by hand",
    "Errors that reghad -t reports in the generated file:": "refused",
    "Invalid input:": "broken",
    "Imported with changes:": "changed",
    "Not imported:": "left out",
}
# How a note speaks of each thing that is compared.
WORDS = {
    "instance": r"vrrp_instance .*(ignored, as in|not imported)",
    "vrid": r"virtual_router_id",
    "addresses": r"not a valid IP address|family differs from|duplicate address|point-to-point|20 addresses",
    "priority": r"with priority|^priority|priority of the sync group",
    "interval": r"advert_int",
    "version": r"^(vrrp_)?version|set version",
    "password": r"the password is ignored|authentication is ignored|^auth_type",
    "preempt": r"nopreempt",
    "peers": r"peer of only some|not a valid IP address|family differs from",
}
ASTRAY = r"closes the enclosing block|reads the following lines|password at a brace"  # any thing may differ then
# Not every kernel has dummy interfaces. Two keywords are hidden, for they need IPVS and another namespace.
CAGE = """
root=$1 folder=$2 file=$3 names=$4; shift 4
for name in $names; do
    ip link add name "$name" type dummy || ip link add name "$name" type bridge
    ip link set dev "$name" up
done 2>/dev/null
set -e
mount --bind -o ro "$root" "$root"
mount --bind -o ro,noexec "$folder" "$root/files"
mount -t proc -o ro proc "$root/proc"
mount -t tmpfs -o noexec run "$root/run"
sed -E 's/\\b(lvs_sync_daemon|net_namespace).*//' "$folder/$file" >"$root/run/file"
mount --bind "$root/run/file" "$root/files/$file"
echo caged
exec unshare --root "$root" /keepalived --config-id n1 --use-file "/files/$file" "$@"
"""
ALONE = ["unshare", "--map-root-user", "--net", "--mount", "--ipc", "--pid", "--kill-child", "sh", "-fc", CAGE, "sh"]
END_OF_DUMP = "------< Interfaces >------"
UNIT_MS = {"ms": 1, "milli-sec": 1, "s": 1000, "sec": 1000, "m": 60000}
WAIT_S = 20
AT_ONCE = 2

Instance = dict[str, object]


class Note(NamedTuple):
    kind: str
    line: int  # 0: of none in the file itself
    text: str


def first(pattern: str, text: str) -> str:
    found = re.search(pattern, text, re.MULTILINE)
    return found[1] if found else ""


def milliseconds(span: str) -> int:
    return sum(int(number) * UNIT_MS[unit] for number, unit in re.findall(r"(\d+) ?([a-z-]+)", span))


def networks(words: list[str]) -> list[str]:
    return sorted(ipaddress.ip_interface(word).with_prefixlen for word in words)


def make_root(root: pathlib.Path, program: str) -> None:
    for folder in "files", "proc", "run", "etc":
        (root / folder).mkdir()
    (root / "etc/passwd").write_text("root:x:0:0::/:\n")
    (root / "etc/group").write_text("root:x:0:\n")
    shutil.copy(program, root / "keepalived")
    for library in re.findall(r"/(\S+) \(", subprocess.check_output(["ldd", program], text=True)):
        (root / library).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(f"/{library}", root / library)


def keepalived(root: pathlib.Path, path: pathlib.Path, names: list[str], flags: list[str]) -> tuple[int, str]:
    """Its exit status, and what it prints until it ends or has dumped its instances."""
    command = [*ALONE, str(root), str(path.parent), path.name, " ".join(names), *flags]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as child:
        assert child.stdout
        late = threading.Timer(WAIT_S, child.kill)
        late.start()
        text = ""
        for line in child.stdout:
            text += line.decode(errors="replace")
            if END_OF_DUMP.encode() in line:
                child.kill()
        late.cancel()
    if not text.startswith("caged\n"):
        sys.exit(f"no namespaces for keepalived: {text}")
    return child.returncode, text.removeprefix("caged\n").replace(f"/files/{path.name}: ", "")


def dumped_instance(text: str) -> Instance:
    def below(head: str) -> list[str]:
        return re.findall(r"^ +(\S+)", first(rf"^ +{head}.*\n((?: {{5}}.*\n)*)", text), re.MULTILINE)

    own = first(r"src_ip = (\S+)", text)
    return {
        "vrid": first(r"Virtual Router ID = (\d+)", text),
        "addresses": networks(below(r"Virtual IP \(")),
        "priority": first(r" Priority = (\d+)", text),
        "interval": milliseconds(first(r"Advert interval = (.*)", text)),
        "version": first(r"VRRP Version = (\d)", text),
        "password": "(AH)" if "IPSEC_AH" in text else first(r"Password = (.*)", text),
        "preempt": "Preempt = enabled" in text,
        "peers": sorted(set(below("Unicast Peer")) - {own}),
    }


def keepalived_says(root: pathlib.Path, path: pathlib.Path) -> tuple[int, list[str], dict[str, Instance] | None]:
    """The exit status of keepalived -t, its complaints, and the instances; None if it does not start."""
    missed = keepalived(root, path, [], ["--config-test"])[1]
    names = sorted(set(re.findall(r"interface (\S+) .*doesn't exist", missed)))
    status, complaints = keepalived(root, path, names, ["--config-test"])
    dump = keepalived(root, path, names, ["--vrrp", "--no_bfd", "--dont-fork", "--dont-respawn", "--no-syslog",
                                          "--log-console", "--dump-conf"])[1]
    # Lines of the log come between those of the dump, which begin with a blank or a dash.
    dump = "".join(re.findall(r"^.*? \d\d:\d\d:\d\d \d{4}: ([ -].*\n)", dump, re.MULTILINE))
    blocks = re.findall(r"^ VRRP Instance = (.*)\n((?:(?! VRRP Instance|-).*\n)*)", dump, re.MULTILINE)
    instances = {name: dumped_instance(text) for name, text in blocks} if END_OF_DUMP in dump else None
    return status, [line for line in complaints.splitlines() if line.strip()], instances


def families(text: str) -> list[list[str]]:
    """The addresses of a virtual router, as those of one instance or two."""
    addresses = networks(re.findall(r'"(.*?)"', first(r"addresses = (.*)", text)))
    both = [[address for address in addresses if (":" in address) == is_ipv6] for is_ipv6 in (False, True)]
    return both if all(both) else [addresses]


def printed_router(text: str, addresses: list[str], nodes: list[str]) -> Instance:
    others = [other for other in re.findall(r'(?:address|link_local) = "(.*?)"', "".join(nodes[1:]))
              if (":" in other) == (":" in "".join(addresses))]
    return {
        "vrid": first(r"vrid = (\d+)", text),
        "addresses": addresses,
        "priority": first(r"priorities = .*?priority = (\d+)", text) or first(r"priority = (\d+)", nodes[0]),
        "interval": milliseconds(first(r'advert_interval = "(.*)"', text)),
        "version": first(r"version = (\d)", text),
        "password": re.sub(r"\\(.)", r"\1", first(r'legacy_password = "(.*)"', text)),
        "preempt": "preempt = true" in text,
        "peers": sorted(others) if 'transport = "unicast"' in text else [],
    }


def imported(program: pathlib.Path, path: pathlib.Path) -> tuple[int, list[Note], list[tuple[str, Instance]]]:
    """The exit status, the notes, and the virtual routers."""
    done = subprocess.run([program, "--import", f"n1@192.0.2.1={path}"], capture_output=True, text=True,
                          errors="replace", timeout=WAIT_S, check=False)
    notes, kind = [], ""
    for line in done.stderr.splitlines():
        kind = SECTIONS.get(line, kind)
        if kind and line.startswith("  "):
            number = first(rf"^  {re.escape(str(path))}:(\d+): ", line)
            notes.append(Note(kind, int(number or 0), re.sub(r"^  (\S+:\d+: )?", "", line)))
    nodes = re.findall(r"^  \{ name = .*", done.stdout, re.MULTILINE)
    blocks = re.findall(r'^    name = "(.*)";\n(    vrid(?:.*\n)*?)  \}', done.stdout, re.MULTILINE)
    return done.returncode, notes, [(name, printed_router(text, addresses, nodes))
                                    for name, text in blocks for addresses in families(text)]


def notes_on(name: str, path: pathlib.Path, notes: list[Note]) -> list[Note]:
    """All but those that stand in another instance."""
    lines = path.read_bytes().decode(errors="replace").split("\n")
    begins = [(at, first(r"^[^#!]*vrrp_instance\s+([^\s{]+)", line))
              for at, line in enumerate(lines, 1) if "vrrp_instance" in line]
    return [note for note in notes if note.text.startswith(f"vrrp_instance {name}:")
            or ([name] + [other for at, other in begins if other and at <= note.line])[-1] == name]


def differences(theirs: dict[str, Instance], ours: list[tuple[str, Instance]]) -> list[tuple[str, str, str]]:
    """The instance, the thing, and both values. A name may have changed, so the most similar one is taken."""
    found, left = [], list(ours)
    for name, their in theirs.items():
        alike = [pair for pair in left if pair[0] == name or pair[1]["vrid"] == their["vrid"]]
        if not alike:
            found.append((name, "instance", "keepalived alone has it"))
            continue
        pair = max(alike, key=lambda pair: (pair[1]["addresses"] == their["addresses"], pair[0] == name))
        left.remove(pair)
        found += [(name, key, f"keepalived {value!r}, regha {pair[1][key]!r}")
                  for key, value in their.items() if value != pair[1][key]]
    return found + [(name, "instance", "regha alone has it") for name, _ in left]


def report(options: argparse.Namespace, path: pathlib.Path,
           beside: tuple[int, list[str], dict[str, Instance] | None]) -> str:
    """Prints the lines of one file, and returns how it came out."""
    said, complaints, theirs = beside
    status, notes, ours = imported(options.bin / "reghad", path)
    counts = collections.Counter(note.kind for note in notes)
    print(f"{status:>6}", *(f"{counts[kind]:>8}" for kind in SECTIONS.values()),
          f"{'refuses' if status > 1 or counts['refused'] else 'takes':>9}  {f'{said}: {len(complaints)}':>13} ",
          path.relative_to(options.folder), flush=True)
    for line in complaints if options.lines else []:
        print(f"{'':>8}{line}")
    if theirs is None:
        print(f"{'':>8}keepalived does not start with it")
        return "unused"
    words = []
    for name, thing, values in differences(theirs, ours):
        about = [note for note in notes if re.search(f"{WORDS[thing]}|{ASTRAY}", note.text)]
        words.append(next((note.text for note in notes_on(name, path, about)), ""))
        print(f"{'':>8}{name} {thing}: {values}\n{'':>12}{words[-1] or 'WITHOUT A WORD'}")
    return "equal" if not words else "noted" if all(words) else "wrong"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=pathlib.Path, default=pathlib.Path("build/bin"))
    parser.add_argument("--lines", action="store_true", help="keepalived's complaints, too")
    parser.add_argument("folder", type=pathlib.Path)
    options = parser.parse_args()
    program = shutil.which("keepalived") or shutil.which("/usr/sbin/keepalived") or sys.exit("keepalived is needed")
    paths = sorted(path for path in options.folder.rglob("*") if path.is_file())
    print(f"{'import':>6}", *(f"{kind:>8}" for kind in SECTIONS.values()), "reghad -t  keepalived -t  file")
    with tempfile.TemporaryDirectory() as root, ThreadPoolExecutor(AT_ONCE) as pool:
        make_root(pathlib.Path(root), program)
        beside = pool.map(functools.partial(keepalived_says, pathlib.Path(root)), paths)
        files = collections.Counter(report(options, path, said) for path, said in zip(paths, beside))
    print(f"\nnot counted, for keepalived does not start with them: {files['unused']}")
    print(f"{len(paths) - files['unused']} files, {files['equal']} equal, "
          f"{files['noted']} differ with a note that says so, {files['wrong']} wrong without a word")


if __name__ == "__main__":
    main()
