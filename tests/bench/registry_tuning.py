# SPDX-License-Identifier: GPL-2.0-or-later
"""Measures what each optimization in registry-launcher/registry gains on the recommended cluster. Needs root and Go.

The shipped program, the stock one and builds that lack one optimization run side by side on the first node, and take
turns in random order. Then the cluster is compared with a single stock registry, as in large_layers.py.
"""

import argparse
import copy
import pathlib
import re

import registry
from bench.large_layers import ask_for_manifests, open_benchmark, seconds_of
from bench.registry_variants import start_variants, take_turns
from bench.single_registry import MB, Side, compare_times

OPTIMIZATIONS = ("omitPartHash", "mergeLookups", "enlargePool")  # Go functions


def build_without(function: str) -> pathlib.Path:
    program = registry.package().with_name(f"without-{function}")
    if not program.exists():
        with registry.source_tree() as tree:
            call, count = re.compile(rf"^\t.*\b{function}\b.*\n", re.M), 0
            for file in tree.glob("cmd/regha-registry/*.go"):
                text, removed = call.subn("", file.read_text())
                file.write_text(text)
                count += removed
            assert count > 0, f"nothing calls {function}"
            registry.compile_tree(tree).rename(program)
    return program


def compare_variants(variants: dict[str, Side], round_count: int) -> None:
    readers = {name: side for name, side in variants.items() if name != "without-omitPartHash"}
    writers = {name: variants[name] for name in ("shipped", "without-omitPartHash")}
    programs = {name: variants[name] for name in ("shipped", "stock")}
    take_turns(readers, "ms per manifest", Side.manifest_ms, 5 * round_count)
    take_turns(readers, "s for 500 HEADs from ten clients", lambda side: ask_for_manifests(side.client), round_count)
    take_turns(programs, "ms per small pull", Side.pull_ms, 2 * round_count)
    take_turns(programs, "s to pull 40 MB", lambda side: seconds_of(lambda: side.pull("large", 1, 1)), round_count)
    take_turns(writers, "ms to push 40 MB", lambda side: side.skopeo_ms(True, [40 * MB]), round_count)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=5, help="0 only builds the programs")
    parser.add_argument("--layer-mb", type=int, default=2000, help="0 omits the large pushes")
    options = parser.parse_args()
    programs = {"shipped": registry.program(3), "stock": registry.stock_program()}
    programs |= {program.name: program for program in map(build_without, OPTIMIZATIONS)}
    if options.rounds == 0:
        return
    round_count, options.rounds = options.rounds, 1
    with open_benchmark(options) as benchmark:
        variants = {name: copy.copy(benchmark.ours) for name in programs}
        for name, client in start_variants(benchmark.cluster, programs).items():
            variants[name].client = client
        compare_times(benchmark.sides, 1, round_count)
        compare_variants(variants, round_count)
        if options.layer_mb:
            benchmark.ours.wait_for_quiet_disks()
            benchmark.step_image()
            benchmark.compare_transfer("s to push the layer", benchmark.layer_bytes, benchmark.push_layer)


if __name__ == "__main__":
    main()
