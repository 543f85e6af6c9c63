# SPDX-License-Identifier: GPL-2.0-or-later
"""The machines of garage_stage.py, for a release whose collector deletes under a lease while the registries serve."""

from kept import garage_stage

JOURNAL, TRASH = (f"{garage_stage.ROOT}/regha/gc-{name}/" for name in ("journal", "trash"))
MARKER = "var/lib/regha/gc-removal"
REQUEST_NAMES = {7: "hold", 8: "begin", 9: "end"}  # enum gc_request_kind
KIND_OFFSET, DURATION = 4, slice(14, 22)
STORAGE_HASH = slice(170, 178)  # Zero means that the sender does not know it yet.


class Stage(garage_stage.Stage):
    directory = "removal"


def name_requests(requests):
    """{name: the last request of that kind}. A lease without a duration is its release."""
    named = {}
    for request in requests:
        name = REQUEST_NAMES.get(request[KIND_OFFSET])
        if name in ("hold", "begin") and not any(request[DURATION]):
            name = "release"
        named[name] = request
    return named


def tag_key(image):
    return f"{garage_stage.ROOT}/repositories/{image.repository}/_manifests/tags/{image.tag}/current/link"
