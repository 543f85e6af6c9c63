#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""regha-vrrp beside Debian's keepalived and FRR's vrrpd: who wins, dies and resigns, as one matrix.

run.py PROGRAMS [WORD...] runs all columns or those whose name contains a word; needs root. Each
column has namespaces of its own; some run at once. What is judged: that it goes where it must, that
whoever loses sends no more once it hears the other than was due within an interval, that no two have
the addresses for longer than that (and a second, for a busy machine), and that tshark and tcpdump
read each of our adverts as it was meant. Times are printed, not judged. Exit status 77: nothing
could be tried here.
"""
import json, os, pathlib, shutil, signal, subprocess, sys, tempfile, time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "vrrp"))

import decode
import selection
from cases import STALL_S, TRIES
from column import CELLS, Column, Spec, all_specs
from peers import FRR
from stalls import Stalls, report_repeat

AT_ONCE = 6
COLUMN_S = 240

def run_column(programs, word, path):
    """In a process of its own."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    column = Column(programs, Spec(word))
    result = {"frames": []}
    try:
        result["frames"] = [frame.hex() for frame in column.run()]
    except Exception as error:
        column.faults.append(repr(error))
        print(f"{word}: {error!r}\n{column.lan.logs()}", flush=True)
    finally:
        result.update(figures=column.figures, faults=column.faults)
        pathlib.Path(path).write_text(json.dumps(result))
        column.close()

def start_column(programs, word, folder):
    path = folder / (word.replace("/", "-") + ".json")
    return word, path, time.monotonic() + COLUMN_S, subprocess.Popen(
        [sys.executable, __file__, "--column", programs, word, path], stdin=subprocess.DEVNULL)

def ended(running):
    """One that has; those that take too long are told to."""
    while True:
        for one in running:
            if one[3].poll() is not None:
                return one
            if time.monotonic() > one[2]:
                one[3].terminate()
                one[3].wait(30)
        time.sleep(0.05)

def run_all(programs, words, folder):
    """A column runs again only if it failed while the machine stalled, because a stall causes a correct failover."""
    waiting, running, results = list(words), [], {}
    stalls, longest_stall_s, tries = Stalls(), {}, dict.fromkeys(words, TRIES)
    try:
        while waiting or running:
            while waiting and len(running) < AT_ONCE:
                running.append(start_column(programs, waiting.pop(0), folder))
            one = word, path, _, process = ended(running)
            stall_s = stalls.longest()
            longest_stall_s = {other: max(longest_stall_s.get(other, 0), stall_s) for other, *_ in running}
            running.remove(one)
            results[word] = json.loads(path.read_text()) if path.exists() else {
                "figures": {}, "faults": [f"ended with status {process.returncode}"], "frames": []}
            path.unlink(missing_ok=True)
            tries[word] -= 1
            if (stall_s := longest_stall_s.pop(word)) >= STALL_S and results[word]["faults"] and tries[word]:
                report_repeat(f"interop {word}", stall_s, "; ".join(results[word]["faults"]))
                waiting.append(word)
    finally:
        stalls.close()
        for one in running:
            one[3].terminate()
            one[3].wait(30)
    return results

def show(results, absent):
    print("ms from the last advert of the one to the first of the other; for win and equal: how long both were Active")
    print(f"{'':28}" + "".join(f"{cell:>13}" for cell in CELLS))
    for word in sorted({*results, *absent}):
        if word in absent:
            print(f"{word:28} - {absent[word]}")
            continue
        figures = results[word]["figures"]
        print(f"{word:28}" + "".join(f"{figures[cell]:13.1f}" if cell in figures else f"{'FAILED':>13}" for cell in CELLS))

def absent_columns():
    """What no cell can be of, and why."""
    absent = {f"frr/{kind}/unicast": "FRR knows multicast only" for kind in ("v2", "v3-IPv4", "v3-IPv6")}
    absent |= {f"{peer}/v2-IPv6": "version 2 is of IPv4 alone (RFC 3768)" for peer in ("frr", "keepalived")}
    for word in all_specs():
        if word.startswith("keepalived/") and not shutil.which("keepalived"):
            absent[word] = "there is no keepalived here"
        if word.startswith("frr/") and not (FRR / "vrrpd").exists():
            absent[word] = "there is no FRR here"
    return absent

def main(programs, *words):
    absent = absent_columns()
    selected = {spec for word in words or [""] for spec in selection.by_word(list(all_specs()), word)}
    specs = [word for word in all_specs() if word in selected and word not in absent]
    if os.geteuid() != 0 or not specs:
        print("skipped: needs root, and keepalived or FRR")
        return 77
    specs.sort(key=lambda word: "/v2/" not in word)  # the longest first
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    with tempfile.TemporaryDirectory(prefix="regha-interop-") as name:
        results = run_all(programs, specs, pathlib.Path(name))
        faults = [f"{word}: {fault}" for word, result in results.items() for fault in result["faults"]]
        faults += decode.judge(pathlib.Path(name), {word: result["frames"] for word, result in results.items()})
    show(results, absent)
    print("\n".join(f"FAILED {fault}" for fault in faults) or "all well")
    return 1 if faults else 0

if __name__ == "__main__":
    if sys.argv[1] == "--column":
        run_column(*sys.argv[2:])
    else:
        sys.exit(main(*sys.argv[1:]))
