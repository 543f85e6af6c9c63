# SPDX-License-Identifier: GPL-2.0-or-later
"""The values that a read of a register may return, given all writes. Pure."""

import collections
import math

RETAINED_PREFIX, KEEP_LAST, GRACE_S = "ci/", 3, 15
REPEATED_CONTENT = ("repeat", "recycle", "mount", "undelete")  # The other writes bring a new manifest.
LATE_WRITE_S = 90  # A node that resumes after a fault can still execute a request that the client has given up.


def last_effect(write):
    return write.end + LATE_WRITE_S if write.error else write.end


class Model:
    def __init__(self, history):
        self.writes = collections.defaultdict(list)
        self.tags = collections.defaultdict(set)  # by repository
        for write in history.select("write"):
            self.writes[write.key].append(write)
            repository, _, tag = write.key.partition(":")
            self.tags[repository].add(tag)
        self.removals = history.select("removal")
        self.listings = [listing for listing in history.select("list") if not listing.error]
        self.collections = [run for run in history.select("command", "gc") if not run.error]

    def _acknowledged(self, key, moment):
        return [write for write in self.writes[key] if not write.error and write.end < moment]

    def candidates(self, key, start, end):
        """The writes that can be the latest one at some moment of this period."""
        replaced_at = max((write.start for write in self._acknowledged(key, start)), default=-math.inf)
        return [write for write in self.writes[key] if write.start <= end and last_effect(write) >= replaced_at]

    def last_pushes(self, key, moment):
        """The pushes that can be the latest one at this moment, whether or not a deletion has followed."""
        replaced_at = max((write.start for write in self._acknowledged(key, moment) if write.value), default=-math.inf)
        pushes = [write for write in self.writes[key] if write.value and write.start <= moment]
        return [push for push in pushes if last_effect(push) >= replaced_at]

    def effective_deletions(self, key, moment):
        """The deletions that can have removed the latest image. Those after an acknowledged one have found nothing."""
        pushes = self.last_pushes(key, moment)
        if not pushes:
            return []
        first_push_at, last_push_at = min(push.start for push in pushes), max(map(last_effect, pushes))
        later_ends = [write.end for write in self._acknowledged(key, moment) if write.start > last_push_at]
        deleted_at = min(later_ends, default=moment)
        return [write for write in self.writes[key] if not write.value and write.overlaps(first_push_at, deleted_at)]

    def allowed(self, key, read):
        values = {write.value for write in self.candidates(key, read.start, read.end)}
        if not self._acknowledged(key, read.start) or self.may_have_expired(key, read):
            values.add(None)
        return values

    def may_have_expired(self, key, read):
        """Retention needs enough newer tags that still existed after this tag's grace period."""
        if not key.startswith(RETAINED_PREFIX):
            return False
        pushes = [write for write in self._acknowledged(key, read.start) if write.name != "undelete"]
        pushed_at = max((write.start for write in pushes if write.value), default=-math.inf)
        if read.end < pushed_at + GRACE_S:
            return False
        repository, _, own_tag = key.partition(":")
        newer_count = 0
        for tag in self.tags[repository] - {own_tag}:
            writes = self.candidates(f"{repository}:{tag}", pushed_at + GRACE_S, read.end)
            newer_count += any(write.value and last_effect(write) > pushed_at for write in writes)
        return newer_count >= KEEP_LAST

    def races_with_removal(self, key, read):
        """regha-gc(8): content that is pushed while gc deletes it can be unpullable until that run is finished."""
        previous_end = -math.inf
        for removal in self.removals:
            if read.overlaps(removal.start, removal.end):
                return any(write.overlaps(previous_end, read.end) for write in self.writes[key])
            previous_end = removal.end
        return False

    def repeats_content(self, key):
        return any(write.name in REPEATED_CONTENT for write in self.writes[key])

    def may_stay_listed(self, key):
        """Distribution 2.8 on S3 leaves a deleted tag in the list if another tag's name begins with its name."""
        repository, _, own_tag = key.partition(":")
        return any(tag.startswith(own_tag) for tag in self.tags[repository] - {own_tag})

    def was_unlisted(self, key, start, end):
        """Whether a list within this period has lacked the tag."""
        repository, _, tag = key.partition(":")
        listings = [each for each in self.listings if each.key == repository and start < each.start and each.end < end]
        return any(tag not in listing.value for listing in listings)

    def was_collected(self, start, end):
        """Whether `reghactl gc` has run within this period, and has not kept leftover tags for a confirmation."""
        return any(start < run.start and run.end < end and "not linked" not in run.detail for run in self.collections)
