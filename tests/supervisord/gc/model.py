# SPDX-License-Identifier: GPL-2.0-or-later
"""An exhaustive model of regha-gc's deletion protocol beside running registries.

    tests/python model.py [--without SAFEGUARD] [WORD...]     explores the scenarios whose titles contain every WORD

Each transition is one operation on the store or the cache, by a client's request or by the collector. The model
explores every interleaving, and checks at the end that every acknowledged push can be pulled.

Assumptions:
- A wait outlasts the requests that were running when it began. This is what gc.settle stands for.
- A scan is a snapshot. A real listing sees at least the keys that exist from its start to its end.
- A DELETE that was unanswered in a crash takes effect before the next wait ends, or, as on Garage, at any time
  unless the key is written first.
"""

import argparse
import collections
import dataclasses
import functools
import itertools
import sys
from typing import NamedTuple

SAFEGUARDS = {
    "copy": "data is copied before it is deleted",
    "rescan": "a wait ends with a rescan and a repair",
    "order": "index links and manifest data are deleted a round before the links that a push writes after them",
    "waits": "each round waits for the requests that are running",
    "witnesses": "after a DELETE, the keys that a push writes earlier are read",
    "rewriting": "a resumed run rewrites the revived keys that seem present",
    "heights": "a deleted repository loses the revision link of an index a round after those of its children",
    "link-witnesses": "rescans include the layer links of a repository that is being deleted",
    "spared-tags": "the journal names the tags that were revived before their round, and repair leaves them alone",
    "referrers": "a revived manifest revives its referrers",
    "second-eviction": "the cache is cleared again after a wait",
    "data-eviction": "freeing data clears the cache too",
    "late-rewriting": "a key of the interrupted round is also rewritten if a later revival or a stop spares it",
    "shared-data": "a record protects all data of its images, including data that was still in use",
}


class Key(NamedTuple):
    """A key of the store or the cache. `name` is a blob, except in a tag's current link."""

    kind: str
    repository: str = ""
    name: str = ""
    tag: str = ""

    def __str__(self):
        return ":".join(part for part in (self.kind, self.repository, self.tag, self.name) if part)


LAYERS = {"image": ["base"], "other": ["base"], "signature": ["payload"], "list": []}
CHILDREN = {"list": ["image"]}
REFERRERS = {"image": ["signature"]}


def data(blob):
    return Key("data", name=blob)


def current(repository, tag):
    return Key("current", repository, tag=tag)


@functools.cache
def needs(repository, manifest):
    """The keys that a pull of the manifest reads."""
    keys = {Key("revision", repository, manifest), data(manifest)}
    for layer in LAYERS[manifest]:
        keys |= {Key("layer", repository, layer), data(layer)}
    return frozenset(keys.union(*(needs(repository, child) for child in CHILDREN.get(manifest, []))))


# The registry


@dataclasses.dataclass(frozen=True, eq=False)
class Step:
    """One operation of a request. The client goes on with `then`, or with `otherwise` if a read finds nothing."""

    verb: str
    key: Key
    then: Step | None
    otherwise: Step | None = None
    value: str = ""
    starts_request: bool = False


def request(step):
    return dataclasses.replace(step, starts_request=True)


@dataclasses.dataclass(frozen=True)
class Registry:
    """Translates requests into operations as Distribution does. `cache` is "" or the version that uses Redis.

    Versions 2.8 and 3.0 do not write a manifest's data if it is cached. Version 3 also caches revision links.
    """

    cache: str = ""

    def stat_data(self, blob, found, missing):
        if not self.cache:
            return Step("read", data(blob), found, missing)
        cached = Key("cached", name=blob)
        return Step("read", cached, found, Step("read", data(blob), Step("write", cached, found), missing))

    def caches(self, link):
        return self.cache and (link.kind == "layer" or self.cache != "2.8")

    def fill_cache(self, link, then):
        if not self.caches(link):
            return then
        return Step("write", link._replace(kind="member"), Step("write", Key("cached", name=link.name), then))

    def stat_link(self, link, found, missing):
        uncached = Step("read", link, self.stat_data(link.name, self.fill_cache(link, found), missing), missing)
        if not self.caches(link):
            return uncached
        descriptor = Step("read", Key("cached", name=link.name), found, uncached)
        return Step("read", link._replace(kind="member"), descriptor, uncached)

    def send_layer(self, repository, layer, source, then):
        link = Key("layer", repository, layer)
        linked = Step("write", link, self.fill_cache(link, then))
        send = request(Step("read", data(layer), linked, Step("write", data(layer), linked)))
        if source:
            send = request(self.stat_link(Key("layer", source, layer), Step("write", link, then), send))
        return request(self.stat_link(link, then, send))

    def put_manifest(self, repository, manifest, tag=None, then=None):
        revision = Key("revision", repository, manifest)
        if tag:
            then = Step("write", current(repository, tag), then, value=manifest)
            then = Step("write", Key("index", repository, manifest, tag), then)
        linked = self.fill_cache(revision, Step("write", revision, then))
        store = Step("write", data(manifest), linked)
        step = Step("read", data(manifest), linked, store)
        if self.cache in ("2.8", "3.0"):
            step = self.stat_data(manifest, linked, store)
        # The layers of an index's children are not checked, and neither is a subject.
        for layer in LAYERS[manifest]:
            step = self.stat_link(Key("layer", repository, layer), step, None)
        for child in CHILDREN.get(manifest, []):
            step = self.stat_link(Key("revision", repository, child), step, None)
        return request(step)

    def push(self, repository, manifest, tag=None, source=None, then=None):
        step = self.put_manifest(repository, manifest, tag, then)
        for layer in LAYERS[manifest]:
            step = self.send_layer(repository, layer, source, step)
        return step

    def pull(self, repository, manifest):
        return request(self.stat_link(Key("revision", repository, manifest), None, None))

    def delete(self, link, then=None):
        untag = Step("untag", current(link.repository, "t"), then, value=link.name)
        return request(self.stat_link(link, Step("delete", link, untag if link.kind == "revision" else then), then))


CLIENTS = {
    "same": lambda r: r.push("a", "image", "t"),
    "move": lambda r: r.push("a", "other", "t"),
    "retag": lambda r: r.put_manifest("a", "image", "u"),
    "upload": lambda r: r.push("b", "other", "u"),
    "mount": lambda r: r.push("b", "other", "u", source="a"),
    "digest": lambda r: r.push("a", "image"),
    "index": lambda r: r.put_manifest("a", "list", "u"),
    "elsewhere": lambda r: r.push("b", "image", "u"),
    "index-digest": lambda r: r.put_manifest("a", "list"),
    "whole-index": lambda r: r.push("a", "image", then=r.put_manifest("a", "list")),
    "move-back": lambda r: r.put_manifest("a", "other", "t", then=r.put_manifest("a", "image", "t")),
    "sign": lambda r: r.push("a", "signature"),
    "pull": lambda r: r.pull("a", "image"),
    "delete": lambda r: r.delete(Key("revision", "a", "image")),
    "untag": lambda r: request(Step("untag", current("a", "t"), None)),
    "unlink": lambda r: r.delete(Key("layer", "a", "base")),
    "purge": lambda r: r.delete(Key("revision", "c", "other"), r.delete(Key("layer", "c", "base"))),
}
PUSHES = ("same", "move", "retag", "upload", "mount", "digest", "index")


# Scenarios and states


class Run(NamedTuple):
    """A run removes all tags outside repository "c", and all untagged manifests."""

    deleted_repository: str = ""
    expired_records: int = 1  # The undo period of this many records, oldest first, is over when the run frees data.


class Layout(NamedTuple):
    """The initial content of the store, as (repository, manifest, tag or None), and the runs."""

    images: tuple
    runs: tuple = (Run(),)
    unlinked: tuple = ()


IMAGE, INDEX = ("a", "image", "t"), ("a", "list", "t")
LAYOUTS = {
    "image": Layout((IMAGE,)),
    "index": Layout((INDEX,)),
    "signed": Layout((IMAGE, ("a", "signature", None))),
    "tag-only": Layout((IMAGE, ("c", "image", "t"))),
    "unlinked": Layout((), unlinked=("image", "base")),
    "repository": Layout((IMAGE,), (Run("a"),)),
    "repository-kept-image": Layout((IMAGE, ("c", "image", "t")), (Run("a"),)),
    "repository-kept-index": Layout((INDEX, ("c", "list", "t")), (Run("a"),)),
    "undo": Layout((IMAGE,), (Run("", 0), Run("", 1))),
    "undo-shared": Layout((IMAGE, ("c", "other", "t")), (Run("a", 0), Run("", 0))),
}


class Scenario(NamedTuple):
    layout: str
    clients: tuple
    crashes: int = 0
    stops: int = 0
    cache: str = ""

    def __str__(self):
        options = [f"{name}={getattr(self, name)}" for name in ("crashes", "stops", "cache") if getattr(self, name)]
        return " ".join([f"layout={self.layout}", f"clients={','.join(self.clients) or 'none'}", *options])


class Record(NamedTuple):
    rounds: tuple  # The keys to delete in each round.
    keys: frozenset
    tags: frozenset  # (current link, manifest)
    protected: frozenset  # The data that stays for the undo period.


class State(NamedTuple):
    keys: frozenset
    tags: frozenset  # (current link, manifest)
    clients: tuple  # Each client's next step.
    crashes: int
    stops: int
    changed: frozenset = frozenset()  # Keys that exist and were written after the plan: their fingerprints are new.
    index_order: tuple = ()  # The changed index links, oldest first.
    late_delete: tuple = ()  # (key, whether a later write supersedes the DELETE)
    # The collector's state in the store.
    records: tuple = ()
    journal: tuple = ()  # ("links", round, spared tags) or ("data", keys)
    # The collector's memory.
    todo: tuple = (("plan",),)
    awaited: frozenset | None = None
    revived: frozenset = frozenset()
    deleted: frozenset = frozenset()  # Deleted and not restored yet.
    untagged: frozenset = frozenset()
    # What the clients may expect.
    promised_images: frozenset = frozenset()  # (repository, manifest)
    promised_tags: frozenset = frozenset()  # (current link, manifest, whether the push has ended)
    deleted_by_clients: frozenset = frozenset()


def initial_state(scenario):
    layout, registry = LAYOUTS[scenario.layout], Registry(scenario.cache)
    keys, tags = {data(blob) for blob in layout.unlinked}, set()
    for repository, manifest, tag in layout.images:
        keys |= needs(repository, manifest)
        if tag:
            keys |= {current(repository, tag), Key("index", repository, manifest, tag)}
            tags.add((current(repository, tag), manifest))
    if scenario.cache:
        links = [key for key in keys if key.kind in ("layer", "revision") and registry.caches(key)]
        keys |= {key._replace(kind="cached") for key in keys if key.kind == "data"}
        keys |= {link._replace(kind="member") for link in links}
    clients = tuple(CLIENTS[name](registry) for name in scenario.clients)
    return State(frozenset(keys), frozenset(tags), clients, scenario.crashes, scenario.stops)


def remove(state, key):
    return state._replace(
        keys=state.keys - {key},
        changed=state.changed - {key},
        tags=frozenset(pair for pair in state.tags if pair[0] != key),
        index_order=tuple(link for link in state.index_order if link != key),
        late_delete=() if state.late_delete == (key, True) else state.late_delete,
    )


def write(state, key, value=""):
    if key.kind in ("cached", "member", "copy"):
        return state._replace(keys=state.keys | {key})
    state = remove(state, key)
    return state._replace(
        keys=state.keys | {key},
        changed=state.changed | {key},
        tags=state.tags | {(key, value)} if key.kind == "current" else state.tags,
        index_order=(*state.index_order, key) if key.kind == "index" else state.index_order,
    )


# The clients


def promise(state, step):
    """Notes what a write entitles its client to. A push cannot fail once it has written its revision link."""
    key, tags = step.key, state.promised_tags
    if key.kind == "revision":
        images = [key.name] + [m for m in REFERRERS.get(key.name, []) if key._replace(name=m) in state.keys]
        return state._replace(promised_images=state.promised_images | {(key.repository, m) for m in images})
    if key.kind == "index":  # The push replaces those that have ended. Of concurrent pushes, any may win.
        tag = current(key.repository, key.tag)
        tags = frozenset(p for p in tags if p[0] != tag or not p[2]) | {(tag, key.name, False)}
    elif (key, step.value, False) in tags:
        tags = tags - {(key, step.value, False)} | {(key, step.value, True)}
    return state._replace(promised_tags=tags)


def untag(state, step):
    tag = step.key
    if step.value and (tag, step.value) not in state.tags:
        return state
    for key in state.keys:
        if (key.repository, key.tag) == (tag.repository, tag.tag):
            state = remove(state, key)
    return state._replace(promised_tags=frozenset(p for p in state.promised_tags if p[0] != tag))


def client_move(state, i):
    step = state.clients[i]
    following = step.otherwise if step.verb == "read" and step.key not in state.keys else step.then
    if step.verb == "write":
        state = write(promise(state, step), step.key, step.value)
    elif step.verb == "delete":
        state = remove(remove(state, step.key), step.key._replace(kind="member"))
        state = state._replace(deleted_by_clients=state.deleted_by_clients | {step.key})
    elif step.verb == "untag":
        state = untag(state, step)
    has_ended = following is None or following.starts_request
    return state._replace(
        clients=(*state.clients[:i], following, *state.clients[i + 1 :]),
        awaited=state.awaited - {i} if state.awaited and has_ended else state.awaited,
    )


# The collector


def with_referrers(repository, manifest, keys):
    referrers = [m for m in REFERRERS.get(manifest, []) if Key("revision", repository, m) in keys]
    return needs(repository, manifest).union(*(needs(repository, m) for m in referrers))


def height(manifest):
    return max((1 + height(child) for child in CHILDREN.get(manifest, [])), default=0)


def used_data(keys):
    """The data that a link or a manifest uses."""
    used = {data(key.name) for key in keys if key.kind == "layer"}
    return used.union(*(needs(key.repository, key.name) for key in keys if key.kind == "revision"))


class Collector:
    """The collector's transitions. `todo` holds its next operations, each the name of a method and its arguments."""

    def __init__(self, scenario, without):
        self.runs, self.cache, self.without = LAYOUTS[scenario.layout].runs, scenario.cache, without

    def has(self, safeguard):
        assert safeguard in SAFEGUARDS
        return safeguard != self.without

    def run(self, state):
        return self.runs[len(state.records) - 1]

    def round_of(self, key, run, kept):
        if not self.has("order"):
            return 0
        if key.kind in ("index", "data") or (key.kind == "layer" and key.repository == run.deleted_repository):
            return 0
        if key.kind == "revision" and data(key.name) in kept and self.has("heights"):
            return 1 + height(key.name)
        return 1

    def plan(self, state):
        run = self.runs[len(state.records)]
        kept_images = frozenset((tag.repository, manifest) for tag, manifest in state.tags if tag.repository == "c")
        kept = set().union(*(needs(*image) for image in kept_images))
        links = {key for key in state.keys if key.kind in ("layer", "revision")}
        links = {key for key in links if data(key.name) not in kept or key.repository == run.deleted_repository}
        keys = links | {key for key in state.keys if key.tag and key.repository != "c"}
        keys |= {data(key.name) for key in links if key.kind == "revision"} - kept
        numbers = {key: self.round_of(key, run, kept) for key in keys}
        rounds = tuple(tuple(sorted(key for key in keys if numbers[key] == n)) for n in sorted(set(numbers.values())))
        protected = used_data(links) if self.has("shared-data") else used_data(links) - kept
        tags = frozenset(pair for pair in state.tags if pair[0] in keys)
        return state._replace(
            records=(*state.records, Record(rounds, frozenset(keys), tags, frozenset(protected))),
            changed=frozenset(),
            index_order=(),
            promised_images=kept_images,
            promised_tags=frozenset(p for p in state.promised_tags if not p[2]),
            todo=(("begin_round", 0),),
        )

    def settle(self, view, evicts=True):
        wait = [("wait",)] if self.has("waits") else []
        if self.cache and evicts:
            wait = [("evict",), *wait] * (2 if self.has("second-eviction") else 1)
        return (*wait, ("repair", view)) if self.has("rescan") else tuple(wait)

    def begin_round(self, state, number):
        rounds = state.records[-1].rounds
        if number == len(rounds):
            empty = frozenset()
            return state._replace(journal=(), revived=empty, deleted=empty, untagged=empty, todo=(("choose_data",),))
        spared = state.journal[2] if state.journal else frozenset()
        if self.has("spared-tags") and state.journal[:2] != ("links", number):
            spared |= {key for key in rounds[number] if key.kind == "current" and key in state.revived}
        todo = (*(("delete", key) for key in rounds[number]), *self.settle("tags"), ("begin_round", number + 1))
        return state._replace(journal=("links", number, spared), todo=todo)

    def delete(self, state, key):
        if key in state.revived:
            return state
        look = (("repair", key),) if key.kind in ("current", "revision") and self.has("witnesses") else ()
        return remove(state, key)._replace(
            deleted=state.deleted | {key},
            untagged=state.untagged | {key} if key.kind == "current" else state.untagged,
            todo=look + state.todo,
        )

    def evict(self, state):
        keys = state.journal[1] if state.journal[0] == "data" else state.records[-1].keys
        entries = {Key("cached", name=key.name) for key in keys}
        entries |= {key._replace(kind="member") for key in keys if key.kind in ("layer", "revision")}
        return state._replace(keys=state.keys - entries)

    def is_visible(self, state, view, key):
        """A view is the extent of a scan, or the deleted key whose witness is read."""
        if isinstance(view, Key):
            return key == data(view.name) or (view.tag and (key.repository, key.tag) == (view.repository, view.tag))
        if view == "all" or key.kind == "revision":
            return True
        in_deleted_repository = key.repository and key.repository == self.run(state).deleted_repository
        return view == "tags" and (key.tag or (in_deleted_repository and self.has("link-witnesses")))

    def revive(self, state, view):
        """The condemned keys that the changes in `view` show to be needed."""
        if state.journal[0] == "data":
            seen = [key for key in state.keys if self.is_visible(state, view, key)]
            return state.revived | state.journal[1] & used_data(seen)
        record, repository = state.records[-1], self.run(state).deleted_repository
        seen = {key for key in state.changed if self.is_visible(state, view, key)}
        needed = seen | state.revived | {current(key.repository, key.tag) for key in seen if key.kind == "index"}
        needed = needed.union(*(needs(tag.repository, manifest) for tag, manifest in state.tags if tag in seen))
        while True:
            count = len(needed)
            needed |= {key for key in record.keys if key.kind == "revision" and data(key.name) in needed}
            if any(key.repository == repository for key in needed & record.keys if key.repository):
                needed |= {key for key in record.keys if key.repository == repository}
            for key in [key for key in needed if key.kind in ("revision", "index")]:
                needed |= with_referrers(key.repository, key.name, record.keys if self.has("referrers") else ())
            if len(needed) == count:
                return record.keys & needed

    def tag_repairs(self, state, tags):
        for tag in sorted(tags):
            pushed = [link.name for link in state.index_order if current(link.repository, link.tag) == tag]
            found = dict(state.tags).get(tag)
            if tag in state.deleted:
                yield "restore", tag, pushed[-1] if pushed else found or dict(state.records[-1].tags)[tag]
            elif pushed and found != pushed[-1]:
                yield "restore", tag, pushed[-1]

    def repair(self, state, view):
        """Scans, and restores what is needed, until a scan finds nothing to do."""
        revived = self.revive(state, view)
        writes = [("restore", key) for key in sorted(revived & state.deleted) if not key.tag]
        writes += self.tag_repairs(state, revived & state.untagged)
        return state._replace(revived=revived, todo=(*writes, ("repair", view), *state.todo) if writes else state.todo)

    def restore(self, state, key, value=""):
        state = state._replace(deleted=state.deleted - {key})
        if state.journal[0] == "data" and key._replace(kind="copy") not in state.keys:
            return state
        return write(state, key, value)

    def choose_data(self, state):
        protected = (record.protected for record in state.records[self.run(state).expired_records :])
        unused = {key for key in state.keys if key.kind == "data"}.difference(used_data(state.keys), *protected)
        if not unused:
            return self.end_run(state)
        copies = [("copy", key) for key in sorted(unused) if self.has("copy")]
        return state._replace(todo=(*copies, ("begin_freeing", frozenset(unused))))

    def copy(self, state, key):
        return write(state, key._replace(kind="copy"))

    def begin_freeing(self, state, keys):
        deletions = (("delete", key) for key in sorted(keys))
        todo = (("repair", "all"), *deletions, *self.settle("all", self.has("data-eviction")), ("end_run",))
        return state._replace(journal=("data", keys), todo=todo)

    def end_run(self, state):
        return state._replace(
            keys=frozenset(key for key in state.keys if key.kind != "copy"),
            journal=(),
            revived=frozenset(),
            deleted=frozenset(),
            untagged=frozenset(),
            todo=(("plan",),) if len(state.records) < len(self.runs) else (),
        )

    def resume(self, state):
        """Any key up to the journal's round may have been deleted, and one of that round may still vanish."""
        if state.journal[0] == "data":
            reached = last = state.journal[1]
            go_on = ("begin_freeing", reached)
        else:
            _, number, spared = state.journal
            rounds = state.records[-1].rounds
            reached, last = frozenset().union(*rounds[: number + 1]) - spared, frozenset(rounds[number]) - spared
            go_on = ("begin_round", number)
        rewrite = [("assume_deleted", last if self.has("rewriting") else frozenset()), ("repair", "all")]
        if not self.has("late-rewriting"):
            rewrite.append(("assume_present",))
        return state._replace(
            deleted=reached - state.keys,
            untagged=frozenset(key for key in reached if key.kind == "current"),
            todo=(("repair", "all"), ("wait",), *rewrite, go_on),
        )

    def assume_deleted(self, state, keys):
        return state._replace(deleted=state.deleted | keys)

    def assume_present(self, state):
        return state._replace(deleted=state.deleted - state.keys)

    def stop(self, state):
        """Rolls a removal of links back, or frees no more data."""
        if state.journal[0] == "links":
            state = state._replace(revived=state.records[-1].keys)
            return state._replace(todo=(("repair", "tags"), ("end_run",)))
        remaining = {operation[1] for operation in state.todo if operation[0] == "delete"}
        return state._replace(revived=state.revived | remaining)

    def wait(self, state):
        running = (i for i, step in enumerate(state.clients) if step and not step.starts_request)
        return state._replace(awaited=frozenset(running), todo=(("end_wait",), *state.todo))

    def end_wait(self, state):
        return state._replace(awaited=None)

    def crashes(self, state):
        empty, (name, *arguments) = frozenset(), state.todo[0]
        crashed = state._replace(
            crashes=state.crashes - 1, todo=(("resume",),), awaited=None, revived=empty, deleted=empty, untagged=empty
        )
        yield ("gc crashes",), crashed
        if name == "delete" and arguments[0] not in state.revived and not state.late_delete:
            for is_ordered in (True, False):
                late_delete = (arguments[0], is_ordered)
                yield ("gc crashes during DELETE", arguments[0]), crashed._replace(late_delete=late_delete)

    def moves(self, state):
        name, *arguments = state.todo[0]
        is_delete_in_flight = state.late_delete and not state.late_delete[1]
        if name != "end_wait" or not (state.awaited or is_delete_in_flight):
            yield ("gc", *state.todo[0]), getattr(self, name)(state._replace(todo=state.todo[1:]), *arguments)
        if name in ("delete", "end_wait") and self.has("rescan"):
            yield ("gc polls",), self.repair(state, "revisions")
        if state.stops and name == "delete":
            yield ("gc is stopped",), self.stop(state._replace(stops=state.stops - 1))
        if state.crashes and state.journal:
            yield from self.crashes(state)


# Exploration


def moves(state, scenario, collector):
    if state.todo:
        yield from collector.moves(state)
    if state.late_delete:
        yield ("late DELETE", state.late_delete[0]), remove(state, state.late_delete[0])._replace(late_delete=())
    for i, step in enumerate(state.clients):
        if step:
            yield (scenario.clients[i], step.verb, step.key), client_move(state, i)


def losses(state, scenario):
    """What is wrong in a final state."""
    images, tags = set(state.promised_images), dict(state.tags)
    for tag in {promised[0] for promised in state.promised_tags}:
        allowed = {manifest for link, manifest, _ in state.promised_tags if link == tag}
        if tags.get(tag) in allowed:
            images.add((tag.repository, tags[tag]))
        elif not any(needs(tag.repository, manifest) & state.deleted_by_clients for manifest in allowed):
            yield f"{tag} is {tags.get(tag, 'missing')}"
    for image in images:
        if not needs(*image) & state.deleted_by_clients:
            yield from (f"{key} is missing" for key in needs(*image) - state.keys)
    records = state.records[LAYOUTS[scenario.layout].runs[-1].expired_records :]
    available = state.keys.union(*(record.keys for record in records))  # A record contains its manifests.
    for tag, manifest in (pair for record in records for pair in record.tags):
        if not needs(tag.repository, manifest) & state.deleted_by_clients:
            missing = needs(tag.repository, manifest) - available
            yield from (f"{key} is missing for undelete" for key in missing if key.kind == "data")
    if not scenario.clients and not scenario.stops:
        garbage = state.keys.intersection(state.records[0].keys)
        garbage |= {key for key in state.keys if key.kind == "data" and not records} - used_data(state.keys)
        yield from (f"{key} was not deleted" for key in garbage)


def trace(state, parents):
    steps = []
    while parents[state]:
        state, label = parents[state]
        steps.append(" ".join(str(part) for part in label if not isinstance(part, frozenset)))
    return "; ".join(reversed(steps))


def explore(scenario, without=None):
    """Returns the number of states, and the first loss with a shortest trace to it, or None."""
    collector, first = Collector(scenario, without), initial_state(scenario)
    parents, queue = {first: None}, collections.deque([first])
    while queue:
        state, is_final = queue.popleft(), True
        for label, following in moves(state, scenario, collector):
            is_final = False
            if following not in parents:
                parents[following] = state, label
                queue.append(following)
        if is_final and (lost := sorted(losses(state, scenario))):
            return len(parents), f"{', '.join(lost)} after: {trace(state, parents)}"
    return len(parents), None


def scenarios():
    """Every client alone in every layout with every fault, and pairs of clients that can affect each other."""
    for layout, clients in itertools.product(LAYOUTS, [(), *((name,) for name in CLIENTS)]):
        yield Scenario(layout, clients, crashes=1, stops=int(bool(clients) and len(LAYOUTS[layout].runs) == 1))
    for layout, name in itertools.product(("image", "unlinked", "repository-kept-index"), CLIENTS):
        yield from (Scenario(layout, (name,), crashes=1, cache=cache) for cache in ("2.8", "3.0", "3.1"))
    for name in (*PUSHES, "move-back"):
        yield Scenario("image", (name,), crashes=2, stops=1)
    for pair in itertools.combinations_with_replacement((*PUSHES, "elsewhere"), 2):
        yield Scenario("image", pair, crashes=1)
    for pair in itertools.product(PUSHES, ("delete", "untag", "unlink")):
        yield Scenario("image", pair, crashes=1)
    for layout, pair in itertools.product(
        ("tag-only", "repository", "repository-kept-image"),
        [("same", "move"), ("digest", "index"), ("digest", "untag")],
    ):
        yield Scenario(layout, pair, stops=1)
    for name, cache in itertools.product(("digest", "index", "retag"), ("2.8", "3.0", "3.1")):
        yield Scenario("image", (name, "pull"), cache=cache)


def main(argv=None):
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--without", choices=SAFEGUARDS)
    parser.add_argument("words", nargs="*")
    arguments = parser.parse_args(argv)
    total = failures = 0
    for scenario in scenarios():
        if all(word in f"{scenario} " for word in arguments.words):
            count, loss = explore(scenario, arguments.without)
            print(f"{scenario}: {count} states" + (f"\n    LOSS: {loss}" if loss else ""), flush=True)
            total, failures = total + count, failures + bool(loss)
    print(f"{total} states, {failures} scenarios with a loss")
    return 1 if failures or not total else 0


if __name__ == "__main__":
    sys.exit(main())
