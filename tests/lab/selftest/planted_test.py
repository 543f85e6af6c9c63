# SPDX-License-Identifier: GPL-2.0-or-later
"""The Python tests of each source directory find a bug that is planted in the product. The bugs are model-labelled."""

import pathlib
import shutil
import sys
import tempfile
import typing

import pytest

from paths import ROOT
from planting import build_mutant, mutate
from processes import run


class Bug(typing.NamedTuple):
    source: str
    text: str
    replacement: str
    program: str  # below the build directory
    test: str  # below tests/


BUGS = (
    Bug(
        "probes/verdict/http.c",
        "!reply->expected_header_matches",
        "!reply->has_expected_header",
        "tests/probes_print",
        "probes/web_test.py::test_pages",
    ),
    Bug(
        "registry-launcher/jobs/hook_queue.c",
        "queue->skipped_change_count++;",
        "queue->skipped_change_count = 1;",
        "bin/regha-launcher",
        "registry-launcher/programs_test.py",
    ),
    Bug(
        "supervisord/console/fields/router.c",
        'FIELD_GAUGE_METRIC("regha_vrrp_gap")',
        'FIELD_GAUGE_METRIC("regha_vrrp_gaps")',
        "bin/reghad",
        "kept/node_test.py::test_answers[71442b24-metrics]",
    ),
    Bug(
        "supervisord/issuer/grant.c",
        "htpasswd_may_list_catalog(rights) ? ISSUER_ACTION_CATALOG : 0",
        "ISSUER_ACTION_CATALOG",
        "bin/regha-issuer",
        "supervisord/issuer/program_test.py::Grants::test_registry_enforces_them",
    ),
    Bug(
        "supervisord/tools/admin/tls/public_name.c",
        "names.names[i][0] == '*'",
        "names.names[i][0] == '.'",
        "bin/regha-setup",
        "supervisord/setup/names_test.py::test_a_wildcard_certificate_has_no_default_name",
    ),
    Bug(
        "supervisord/tools/backup/restore.c",
        "counts_as_altered(job, restore) && !restore->accepts_altered_list",
        "counts_as_altered(job, restore) && restore->accepts_altered_list",
        "tests/copier_driver",
        "supervisord/backup/copier_test.py::Damage::test_edited_list_is_refused_even_with_a_correct_checksum",
    ),
    Bug(
        "supervisord/tools/import/main.c",
        "if (secrets_init() < 0)",
        "if (secrets_init() > 0)",
        "bin/regha-import",
        "etc/secrets_test.py",
    ),
    Bug(
        "supervisord/tools/init/credential.c",
        "S_IWGRP | S_IRWXO",
        "S_IWGRP | S_IWOTH",
        "bin/regha-init",
        "supervisord/init/init_test.py::test_secrets_of_probes_go_to_reghad",
    ),
    Bug(
        "supervisord/tools/store/listing_lock.c",
        "date_header_s > previous_storage_expiry_s)",
        "date_header_s > previous_storage_expiry_s + 3600)",
        "bin/regha-gc",
        "supervisord/gc/lock_test.py::WithClock::test_a_collector_whose_renewal_is_late_stops",
    ),
    Bug(
        "vrrp/net/address/announce_frame.c",
        "is_router ? 0xa0 : 0x20, 0, 0, 0}",
        "is_router ? 0xa0 : 0x60, 0, 0, 0}",
        "bin/regha-net",
        "vrrp/net/namespaces_test.py::test_ipv6_announced",
    ),
)
each_bug = pytest.mark.parametrize("bug", BUGS, ids=lambda bug: bug.source)


def mutated_sources(bug):
    return mutate([(bug.source, bug.text, bug.replacement)], sources=ROOT)


@pytest.fixture
def build_copy(plain_build):
    """Has its own programs, and links to the rest."""
    with tempfile.TemporaryDirectory(prefix="regha-planted-") as name:
        directory = pathlib.Path(name)
        directory.chmod(0o755)
        shutil.copytree(plain_build / "bin", directory / "bin")
        (directory / "tests").mkdir()
        for path in (*plain_build.iterdir(), *(plain_build / "tests").iterdir()):
            if not (link := directory / path.relative_to(plain_build)).exists():
                link.symlink_to(path)
        yield directory


@pytest.mark.unit
@pytest.mark.plain
@each_bug
def test_bug_applies(bug):
    assert mutated_sources(bug)[bug.source] != (ROOT / bug.source).read_text()


@pytest.mark.long
@each_bug
def test_bug_is_found(bug, plain_build, build_copy, tmp_path, monkeypatch):
    def run_test():
        return run(sys.executable, "-m", "pytest", "-x", f"tests/{bug.test}", cwd=ROOT, seconds=600, check=False)

    monkeypatch.setenv("REGHA_BUILD", str(build_copy))
    assert (output := run_test()).returncode == pytest.ExitCode.OK, output
    program = build_copy / bug.program
    program.unlink()
    shutil.copy(build_mutant(plain_build, program.name, mutated_sources(bug), tmp_path, sources=ROOT), program)
    assert (output := run_test()).returncode == pytest.ExitCode.TESTS_FAILED and "1 failed" in output, output
