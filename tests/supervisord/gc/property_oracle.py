# SPDX-License-Identifier: GPL-2.0-or-later
"""What regha-gc(8) promises, as set operations on the client's records and a listing. No manifest is parsed here.

The promises give two bounds: what must stay and what may stay. They differ where the manual leaves a choice.
"""
import collections
import copy
import fnmatch
import re

DATA = re.compile(r"blobs/sha256/../(\w+)/data")
LINK = re.compile(r"repositories/(.+?)/(_layers|_manifests/revisions|_manifests/tags/[^/]+/index)/(sha\d+)/(\w+)/link")
TAG = re.compile(r"repositories/(.+?)/_manifests/tags/([^/]+)/current/link")
SIGNATURE = re.compile(r"sha256-([0-9a-f]{64})(\.sig|\.att|\.sbom)?")


def rules_of(rules, repository):
    return [rule for rule in rules if fnmatch.fnmatchcase(repository, rule.repositories)]


class State:
    """One listing. `objects` is {key: modification time}; links are (repository, digest as the key spells it)."""

    def __init__(self, client, objects):
        self.client, self.objects = client, objects
        self.data, self.layers, self.revisions, self.tags, self.other = set(), set(), set(), {}, set()
        self.written, self.tag_written = collections.defaultdict(float), {}
        for key, modified in objects.items():
            if match := TAG.fullmatch(key):
                self.tags[match.groups()], self.tag_written[match.groups()] = client.tags[match.groups()], modified
                continue
            if match := DATA.fullmatch(key):
                digest = f"sha256:{match[1]}"
                self.data.add(digest)
            elif match := LINK.fullmatch(key):
                digest = f"{match[3]}:{match[4]}"
                {"_layers": self.layers, "_manifests/revisions": self.revisions}.get(match[2], set()).add((match[1], digest))
            else:
                self.other.add(key)
                continue
            digest = client.canonical(digest)
            self.written[digest] = max(self.written[digest], modified)
        self.manifests = {digest for _, digest in self.usable(self.revisions)}
        # Distribution 2.8 also serves a manifest through a layer link.
        self.served = self.usable(self.revisions | (self.layers if client.version == 2 else set()))

    def without_tags(self, tags):
        state = copy.copy(self)
        state.tags = {tag: target for tag, target in self.tags.items() if tag not in tags}
        return state

    def leftover_tags(self):
        """The tags that the registry has left behind when a client deleted their manifests."""
        links = self.revisions | self.layers
        return {tag for tag, target in self.tags.items() if target in self.data and (tag[0], target) not in links}

    def expired_tags(self, rules, young_after, now):
        """The tags that have a rule, and that no rule keeps."""
        ordinary = {tag: self.tag_written[tag] for tag, target in self.without_tags(self.leftover_tags()).tags.items()
                    if target in self.data and not SIGNATURE.fullmatch(tag[1])}

        def keeps(rule, tag):
            newer = [other for other in ordinary if other[0] == tag[0] and ordinary[other] > ordinary[tag]]
            return (len(newer) < rule.keep_last or ordinary[tag] > now - rule.keep_younger_than
                    or any(fnmatch.fnmatchcase(tag[1], pattern) for pattern in rule.keep_tags))
        return {tag for tag in ordinary if ordinary[tag] <= young_after and (matching := rules_of(rules, tag[0]))
                and not any(keeps(rule, tag) for rule in matching)}

    def belonging_to(self, roots, is_generous):
        """These manifests with their children, signatures and referrers."""
        edges, manifests = self.edges(is_generous), self.client.manifests
        found, pending = set(), edges.keys() & roots
        while pending:
            found |= pending
            pending = {target for digest in pending for target in edges[digest]
                       if target != manifests[digest].subject or target in manifests[digest].children}
            pending |= {digest for digest in edges if is_generous and manifests[digest].subject in found | set(roots)}
            pending |= {digest for _, name, digest in self.client.tag_pushes if is_generous and digest in edges
                        and (match := SIGNATURE.fullmatch(name)) and f"sha256:{match[1]}" in found}  # even a replaced signature
            pending |= {digest for digest in edges if is_generous and self.lists_only_referrers(digest, found | set(roots))}
            pending -= found
        return found | set(roots)

    def lists_only_referrers(self, digest, subjects):
        """Whether the manifest is like the index that a client leaves behind when it adds a referrer."""
        manifests = self.client.manifests
        index = manifests[digest]
        return bool(index.children) and not index.subject and all(
            child in manifests and manifests[child].subject in subjects for child in index.children)

    def only_under(self, rules, digests):
        """Those of the manifests that are in no repository without a rule."""
        return set(digests) - {digest for repository, digest in self.revisions if not rules_of(rules, repository)}

    def signatures_without_rule(self, rules, subjects):
        """The signature tags of these manifests that retention must not touch."""
        return {tag for tag in self.tags if self.subject_of(tag) in subjects and not rules_of(rules, tag[0])}

    def usable(self, links):
        """The registry serves a sha512 link only while the repository also has the blob's sha256 link."""
        return {(repository, digest) for repository, digest in links
                if (canonical := self.client.canonical(digest)) in self.data and (repository, canonical) in links}

    def used_layers(self):
        """The layer links that a manifest in the same repository names."""
        manifests = self.client.manifests
        return {(repository, spelling) for repository, digest in self.revisions if digest in manifests
                for blob in manifests[digest].blobs for spelling in (blob, self.client.canonical(blob))}

    def subject_of(self, tag):
        """The stored manifest to which a signature tag belongs, or None for an ordinary tag."""
        match = SIGNATURE.fullmatch(tag[1])
        return f"sha256:{match[1]}" if match and f"sha256:{match[1]}" in self.data else None

    def edges(self, is_generous):
        """{manifest: manifests that it keeps}. The generous variant includes manifests that cannot be pulled."""
        known = self.client.manifests.keys() & (self.data if is_generous else {digest for _, digest in self.served})
        edges = {digest: set(self.client.manifests[digest].children) & known for digest in known}
        for referrer in known:
            subject = self.client.manifests[referrer].subject
            for source, target in ((referrer, subject), (subject, referrer)):
                if target in self.manifests and source in (known if is_generous else self.manifests):
                    edges[source].add(target)
        for tag, target in self.tags.items():
            if self.subject_of(tag) in known and target in known:
                edges[self.subject_of(tag)].add(target)
        return edges

    def repositories_of(self, manifest):
        return {repository for repository, digest in self.revisions if digest == manifest}

    def reachable(self, roots, is_generous, released=()):
        """The sha256 digests of the manifests and blobs that these manifests keep."""
        edges = self.edges(is_generous)
        for referrer, targets in edges.items():
            subject = self.client.manifests[referrer].subject
            is_elsewhere = subject in released and not self.repositories_of(subject) & self.repositories_of(referrer)
            if is_elsewhere and subject in map(self.subject_of, self.tags) and subject not in self.client.manifests[referrer].children:
                targets.discard(subject)
        found, pending = set(), edges.keys() & roots
        while pending:
            found |= pending
            pending = set().union(*(edges[digest] for digest in pending)) - found
        # Only a link maps a sha512 digest to its data. After a client deletes that link, the digest names nothing.
        linked = {digest for _, digest in self.layers}
        return found | {self.client.canonical(blob) for digest in found for blob in self.client.manifests[digest].blobs
                        if is_generous or blob in linked or blob.startswith("sha256:")}


class Oracle:
    """Checks successive collections of one registry. `young_after` is the time at which the grace period begins."""

    def __init__(self):
        # {manifest: modification time} of those whose untagged age may have started, and must have started.
        self.may_expire, self.must_expire = {}, {}
        # {manifest: modification time} of those that belonged to an expired tag in this or an earlier collection.
        self.may_release = {}

    def possibly_released(self, state, expired_targets, rules):
        roots = expired_targets | {digest for digest, written in self.may_release.items() if state.written[digest] <= written}
        roots |= {digest for *tag, digest in state.client.tag_pushes if SIGNATURE.fullmatch(tag[1]) and tuple(tag) not in state.tags}
        released = state.belonging_to(roots, True)
        self.may_release.update({digest: state.written[digest] for digest in released})
        return state.only_under(rules, released) if rules else set()

    @staticmethod
    def young(state, young_after):
        return {digest for digest in state.data if state.written[digest] > young_after}

    def tag_roots(self, state, young_after, is_generous):
        roots = set()
        for tag, target in state.tags.items():
            subject = state.subject_of(tag)
            if not subject or (is_generous and state.written[subject] > young_after):
                roots.add(target)
            if subject and is_generous and state.tag_written[tag] > young_after:
                roots |= {target, subject}
        return roots

    def must_stay(self, state, after, young_after, expires, released):
        """A manifest that gc leaves in place must stay whole, even if gc was free to delete it."""
        expired = {digest for digest, written in self.may_expire.items() if expires and state.written[digest] <= written}
        young = self.young(state, young_after)
        roots = (state.manifests - ((expired | released) - young)) | after.manifests | set(after.tags.values())
        return young | state.reachable(roots | self.tag_roots(state, young_after, False), False, released)

    def may_stay(self, state, young_after, expires, released, more_roots=frozenset()):
        expired = {digest for digest, written in self.must_expire.items() if expires and state.written[digest] == written}
        young = self.young(state, young_after)
        roots = (state.manifests - expired - released) | young | more_roots | self.tag_roots(state, young_after, True)
        return young | state.reachable(roots, True)

    def record(self, state, young_after):
        """A successful collection starts the age of each untagged manifest, and resets that of each tagged one."""
        def untagged(is_generous):
            tagged = state.reachable(self.tag_roots(state, young_after, is_generous), is_generous)
            return {digest: state.written[digest] for digest in state.manifests - tagged}
        self.may_expire, self.must_expire = untagged(False), untagged(True)

    def ignore_restores(self, state, after):
        """A manifest that gc has restored has a new modification time, but nobody has pushed it."""
        for times in (self.may_expire, self.may_release):
            times.update({digest: max(written, after.written[digest]) for digest, written in times.items() if state.written[digest] <= written})
