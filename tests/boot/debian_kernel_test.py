# SPDX-License-Identifier: GPL-2.0-or-later
"""Everything that touches the kernel, on Debian's kernels in an emulator. `-s` shows the console."""
import pathlib
import tempfile

import pytest

from boot import emulator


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
    path, console = emulator.file_of(part), "\n".join(results.said[-200:])
    assert results.status in (pytest.ExitCode.OK, pytest.ExitCode.TESTS_FAILED), f"pytest stopped early:\n{console}"
    assert set(results.outcomes[path]) == {"PASSED"}, console
    return f"Linux {results.kernel}, {results.computed_s[path]:.0f} s of computing here"
