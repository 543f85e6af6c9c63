# SPDX-License-Identifier: GPL-2.0-or-later
"""Fills /var/cache/regha-lab while tests/check builds regha, so that no test waits for a download or a build."""
import os

from check_run import ROOT, Aside, run

TIMEOUT_S = 4 * 3600  # A slow machine may compile Garage for hours, beside the other builds.
# The statements of a list run one after the other.
GARAGE = ("import garage; garage.prepare()",)
MAIN_BUILDS = ("import registry; registry.package()",)
BUILDS = (*MAIN_BUILDS,
          "import minio; minio.find()",
          "import lab, boot.package; boot.package.released_package(lab.LATEST_RELEASE)")
MAIN_DOWNLOADS = ("from boot import nspawn_machine; nspawn_machine.make_root(print)",
                  "from boot import client_machine; client_machine.find_basic_programs()")
DOWNLOADS = (*MAIN_DOWNLOADS,
             "from boot import emulator; emulator.find_kernel('bookworm')",
             "import ceph; ceph.find()",
             "from supervisord.gc import garage_trio; garage_trio.find_faketime()")


def run_all(summary, statements):
    """A failure is not counted here: the test that needs the result tries again, and fails or is skipped."""
    for statement in statements:
        name = statement.partition("; ")[2]
        with summary.timed(name):
            status, output = run(["tests/python", "-c", statement], TIMEOUT_S)
        summary.say(f"  {name}: status {status}: {output[-400:]}" if status else f"  {name}")


def use_compiler_cache():
    """The full check compiles the product four times. Relative paths let every clone use the same entries."""
    os.environ.update(CMAKE_C_COMPILER_LAUNCHER="ccache", CCACHE_DIR="/var/cache/regha-lab/ccache",
                      CCACHE_BASEDIR=str(ROOT), CCACHE_NOHASHDIR="1", CCACHE_MAXSIZE="1G")


def start(is_full):
    garage = Aside("Garage", lambda summary: run_all(summary, GARAGE))
    builds, downloads = (BUILDS, DOWNLOADS) if is_full else (MAIN_BUILDS, MAIN_DOWNLOADS)
    # Garage takes longest, and its last crates compile one at a time. The other builds use what they leave.
    return [garage, Aside("other builds", lambda summary: run_all(summary, builds), niceness=0 if is_full else 19),
            Aside("downloads", lambda summary: run_all(summary, downloads))]
