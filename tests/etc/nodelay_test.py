# SPDX-License-Identifier: GPL-2.0-or-later
"""The library that garage.service preloads changes only TCP sockets."""

import pytest

from paths import TESTS
from processes import run

pytestmark = pytest.mark.plain

CHECKS = (
    "both_ends_of_a_connection_have_the_option",
    pytest.param("only_the_proxy_gives_nearby_clients_a_fixed_buffer", marks=pytest.mark.root),
    "other_sockets_keep_their_type_and_flags",
    "failure_keeps_its_errno",
)


@pytest.mark.parametrize("check", CHECKS)
def test_preloaded(plain_build, check):
    program = f"from etc import nodelay_checks; nodelay_checks.{check}()"
    run("env", f"LD_PRELOAD={plain_build}/lib/garage-nodelay.so", TESTS / "python", "-c", program)
