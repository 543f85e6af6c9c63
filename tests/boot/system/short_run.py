# SPDX-License-Identifier: GPL-2.0-or-later
"""What the short runs of the whole-system test share. They are in system_test.py and keepalived_test.py."""

from boot.run import say
from boot.system import checker, report
from boot.system.rounds import Round
from boot.system.stores import LISTING_SERVER

IMAGE_RULES = ("lost", "returned", "wrong-value", "damaged", "not-restored")
MINIO_ROUNDS = (
    Round("killed_minio", LISTING_SERVER, "gc", duties=("push", "backup")),
    Round("cut_off_minio", "Active", "backup", duties=("push",)),
)


def find_violations(history, gap_limit_s):
    """Also prints the report."""
    violations = checker.find_violations(history, gap_limit_s)
    say(f"the limit for an outage is {gap_limit_s:.1f} s")
    say(report.summarize(history, violations))
    return violations


def require_success(history, violations, commands=("gc", "backup")):
    image_faults = [violation for violation in violations if violation.rule in IMAGE_RULES]
    assert not image_faults, "lost or wrong images"
    # A stall of the test machine is a fault too, so a command may need a second attempt.
    assert not [violation for violation in violations if violation.rule != "command"]
    assert {command.name for command in history.select("command") if not command.error} >= set(commands)
    assert any(read.value for read in history.select("read", "snapshot"))
