# SPDX-License-Identifier: GPL-2.0-or-later
"""What happened in a run of the whole-system test.

A tag ("repository:tag") and a user ("user name") are registers, whose value is a digest, USER_EXISTS or None.

    kind      name                       key          value
    write     push, delete, user-add...  register     the new value
    refusal   delete, undelete           register     a write that certainly had no effect
    hang-up   cancelled-push...          register     a write whose client did not wait for the answer
    read      pull, probe, login, final  register     the value that the client saw
    read      snapshot                   register     the value in a snapshot, with the times of its command
    list      list                       repository   its tags
    cache     pull, final                tag          CORRUPT if the content differs from the upstream's
    idle      connection                              a small request, after which the connection stays open
    command   gc, apply...               node         for a backup, the snapshot
    duty      push, backup, gc           node         all attempts at it while a fault lasted
    restore   restore                    snapshot
    fault     the fault                  node         "Active" or "Backup"
    recovery  the fault                               the wait until all nodes are healthy again
    round     the fault                               the fault, the command and the recovery
    notice    the disk's fault           node         the wait until health names that disk
    removal                                           a period in which gc had unfinished deletions
    health                                            whether every node reported good health
    verdict   pull                       node         whether its client check works; None if that is not verified
    request   pull-manifest, push-manifest            the status of one request; None if it got no answer
    counts    sample, settled                         for each node, reghad's start and its counts of those requests
    alarm                                node         the line of its health that has a code for real clients
    usage     descriptors, KiB           process      the amount
    bucket    versioned
    verify                                            the damaged tags
"""

import contextlib
import dataclasses
import json
import time

USER_EXISTS, CORRUPT = "exists", "corrupt"


@dataclasses.dataclass
class Event:
    kind: str
    name: str = ""
    key: str = ""
    value: object = None
    start: float = 0
    end: float = 0
    error: str = ""  # The outcome is unknown: a write may still have taken effect.
    status: int = 0  # of a failed request or command
    detail: str = ""

    def overlaps(self, start, end):
        return self.start <= end and start <= self.end


class History:
    def __init__(self, events=()):
        self.events = list(events)
        self._epoch = time.time() - time.monotonic()

    def now(self):
        """Monotonic, but close to the times in the journals."""
        return self._epoch + time.monotonic()

    @contextlib.contextmanager
    def record(self, kind, name="", key="", value=None):
        event = Event(kind, name, key, value, start=self.now())
        try:
            yield event
        finally:
            event.end = self.now()
            self.events.append(event)

    def select(self, kind, name=None):
        events = [event for event in self.events if event.kind == kind and name in (None, event.name)]
        return sorted(events, key=lambda event: event.start)

    def save(self, path):
        path.write_text("".join(json.dumps(dataclasses.asdict(event)) + "\n" for event in self.events))

    @classmethod
    def load(cls, path):
        return cls(Event(**json.loads(line)) for line in path.read_text().splitlines())
