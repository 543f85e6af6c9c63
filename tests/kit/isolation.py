# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs the tests of a file with the marker `isolated` in a child of pytest that has its own namespaces.

The child's mounts are always private. With "net" its only interface is loopback, and with "pid" the kernel ends all its
processes with it. The child sends its reports to pytest through a pipe.
"""

import contextlib
import os
import pickle
import signal
import traceback

import pytest
from _pytest.runner import runtestprotocol

import kernel
from processes import run

NAMESPACES = {"net": kernel.NEW_NETWORK, "pid": kernel.NEW_PIDS}


def exit_status(pid):
    return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])


def enter(namespaces):
    """With "pid", only the first process of the new namespace returns. Its parent passes signals on to it."""
    kernel.die_with_parent()
    kernel.unshare(kernel.NEW_MOUNTS | sum(NAMESPACES[name] for name in namespaces))
    kernel.make_private()
    if "pid" in namespaces:
        if first := os.fork():
            for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
                signal.signal(number, lambda received, _: os.kill(first, received))
            os._exit(exit_status(first))
        kernel.die_with_parent()
        kernel.mount("proc", "/proc", "proc")
    if "net" in namespaces:
        run("ip", "link", "set", "lo", "up")


def run_as_child(items, namespaces, pipe):
    config, fixtures = items[0].config, items[0].session._setupstate
    fixtures.stack.clear()  # The parent tears down what it has set up.
    try:
        enter(namespaces)
        for item, following in zip(items, [*items[1:], None], strict=True):
            reports = runtestprotocol(item, log=False, nextitem=following)
            pickle.dump([config.hook.pytest_report_to_serializable(config=config, report=one) for one in reports], pipe)
            pipe.flush()
    finally:
        fixtures.teardown_exact(None)


def start_child(items, namespaces):
    """Returns its PID and the pipe with its reports."""
    reading, writing = os.pipe()
    if pid := os.fork():
        os.close(writing)
        return pid, open(reading, "rb")
    os.close(reading)
    try:
        run_as_child(items, namespaces, open(writing, "wb"))  # noqa: SIM115
    except Exception:
        traceback.print_exc()
    finally:
        os._exit(0)


def receive_reports(item, pipe):
    try:
        received = pickle.load(pipe)
    except EOFError:
        reason = "the process in the test's namespaces has ended without a result"
        return [pytest.TestReport(item.nodeid, item.location, {}, "failed", reason, "call")]
    return [item.config.hook.pytest_report_from_serializable(config=item.config, data=data) for data in received]


def run_isolated(items, namespaces):
    pid, pipe = start_child(items, namespaces)
    try:
        for item in items:
            item.ihook.pytest_runtest_logstart(nodeid=item.nodeid, location=item.location)
            for report in receive_reports(item, pipe):
                item.ihook.pytest_runtest_logreport(report=report)
            item.ihook.pytest_runtest_logfinish(nodeid=item.nodeid, location=item.location)
            if item.session.shouldfail:
                raise item.session.Failed(item.session.shouldfail)
    except BaseException:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGTERM)
        raise
    finally:
        exit_status(pid)
        pipe.close()
