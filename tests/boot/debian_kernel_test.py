# SPDX-License-Identifier: GPL-2.0-or-later
"""Everything that touches the kernel, on Debian's kernels in an emulator. `-s` shows the console."""
import pathlib
import tempfile

import pytest

import emulator


@pytest.fixture(scope="module", params=["bookworm", pytest.param("trixie", marks=pytest.mark.long)])
def results(request):
    """One boot runs all selected parts."""
    selected = [item.callspec.params for item in request.session.items if item.module is request.module]
    parts = [params["part"] for params in selected if params["results"] == request.param]
    results, kernel = emulator.Results(), emulator.find_kernel(request.param)
    with tempfile.TemporaryDirectory(prefix="regha-kernel-") as directory:
        files = pathlib.Path(directory, "files")
        emulator.write_files(files, kernel, parts)
        emulator.boot(kernel, files, results)
    return results


@pytest.mark.parametrize(
    "part", [pytest.param(part, marks=pytest.mark.long) if part == "admission" else part for part in emulator.PARTS]
)
def test_kernel(results, part):
    assert part in results.ended, f"the machine stopped early: {' '.join(results.said[-5:])}"
    status, text = results.ended[part]
    assert status == 0, text
    return text
