# SPDX-License-Identifier: GPL-2.0-or-later
"""A release that is signed with a throwaway key passes the commands of SECURITY.md, until it changes."""

import os
import subprocess
import tempfile

import pytest

import guide
from paths import ROOT

pytestmark = [pytest.mark.slow, pytest.mark.plain, pytest.mark.needs("gpg", "gpgv", "gpg-agent")]

(VERIFY,) = guide.blocks("Verify a release", page=ROOT / "SECURITY.md")
SIGN = f"'{ROOT}/etc/sign-release' . test@localhost"


@pytest.fixture
def shell(tmp_path):
    """Runs commands in an unsigned release. The agent's socket needs a short path."""
    with tempfile.TemporaryDirectory(dir="/tmp") as home:

        def shell(script):
            options = {"cwd": tmp_path, "env": os.environ | {"GNUPGHOME": home}, "capture_output": True, "text": True}
            return subprocess.run(["sh", "-ec", script], check=False, **options)

        try:
            shell(
                "gpg --batch --passphrase '' --quick-generate-key test@localhost ed25519; gpg --export >regha.gpg\n"
                "echo package >regha.deb; sha256sum regha.deb >SHA256SUMS"
            ).check_returncode()
            yield shell
        finally:
            shell("gpgconf --kill gpg-agent")


def test_only_the_signed_files_are_verified(shell):
    shell(SIGN).check_returncode()
    shell(VERIFY).check_returncode()
    assert "regha.deb: FAILED" in shell(f"echo other >regha.deb\n{VERIFY}").stdout
    assert "BAD signature" in shell(f"sha256sum regha.deb >SHA256SUMS\n{VERIFY}").stderr


@pytest.mark.parametrize(
    ("change", "message"),
    [
        ("echo other >regha.deb", "have changed since the build"),
        ("echo sources are missing >DO-NOT-PUBLISH", "sources are missing"),
        ("mv regha.deb regha_1~dev.deb; sha256sum *.deb >SHA256SUMS", "not of a release"),
        ("rm SHA256SUMS", "has no SHA256SUMS"),
        ("rm -r $GNUPGHOME/private-keys-v1.d/*", "cannot sign with the key"),
    ],
)
def test_unfit_release_is_not_signed(shell, tmp_path, change, message):
    done = shell(f"{change}\n{SIGN}")
    assert done.returncode == 1 and message in done.stderr
    assert not (tmp_path / "SHA256SUMS.asc").exists()
