# SPDX-License-Identifier: GPL-2.0-or-later
"""regha-vrrp beside Debian's keepalived and FRR's vrrpd, in each version, address family and transport.

Each side wins, dies and resigns. The addresses must move to the right node. After the loser hears the winner, it may
send only the advertisement that was already due. Both may hold the addresses for at most one interval, plus a second
for a busy machine. tshark and tcpdump must read each of our advertisements as it was meant.

The times in milliseconds are reported, not judged. Each runs from the last advertisement of one node to the first of
the other. For "win" and "equal", it is how long both nodes were Active.
"""

import contextlib
import multiprocessing
import shutil

import pytest

from interop import decode
from interop.column import CELLS, all_specs, run_column
from interop.peers import PEERS

pytestmark = [pytest.mark.isolated("pid"), pytest.mark.plain]
AT_ONCE = 6
COLUMN_S = 240
COLUMNS = sorted(all_specs(), key=lambda word: "/v2/" not in word)  # Version 2 takes longest.


def is_installed(word):
    return shutil.which(PEERS[word.partition("/")[0]].program)


@pytest.fixture(scope="module")
def results(request, build):
    """Starts the selected columns, or all if none is selected. They mostly wait, so several run at once."""
    items = [item for item in request.session.items if getattr(item, "function", None) is test_column]
    words = [item.callspec.params["word"] for item in items] or COLUMNS
    with multiprocessing.get_context("fork").Pool(AT_ONCE) as pool:
        started = {word: pool.apply_async(run_column, (build / "bin", word)) for word in words if is_installed(word)}
        yield started
        # The workers inherit a handler for SIGTERM. An idle one can miss that signal, and then blocks for ever.
        if all(result.ready() for result in started.values()):
            pool.close()
            pool.join()


@pytest.mark.parametrize("word", COLUMNS)
def test_column(results, word):
    if word not in results:
        pytest.skip(f"needs {word.partition('/')[0]}")
    figures, _ = results[word].get(COLUMN_S)
    return ", ".join(f"{cell} {figures[cell]:.1f}" for cell in CELLS)


@pytest.mark.needs("tshark", "tcpdump")
def test_our_frames_are_decoded_as_meant(results, tmp_path):
    if not results:
        pytest.skip("needs keepalived or frr")
    frames_by_column = {}
    for word, result in results.items():
        with contextlib.suppress(Exception):  # test_column reports it.
            _, frames_by_column[word] = result.get(COLUMN_S)
    assert frames_by_column, "no column has passed"
    assert decode.judge(tmp_path, frames_by_column) == []
