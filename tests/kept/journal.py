# SPDX-License-Identifier: GPL-2.0-or-later
"""The kinds of events that the programs log, read from their sources: number, and names of the fields."""
import re

TEXT = r'"(?:\\.|[^"\\\n])*"'
SENTENCE = re.compile(rf'({TEXT}(?:\s*{TEXT})*)(?:\s*LOG_ID\(\s*({TEXT}(?:\s*{TEXT})*)\s*\))?')
CALL = re.compile(r"\blog_(err|warning|info|debug|write|limited)\s*\(")
ROW = re.compile(rf'\{{\s*{SENTENCE.pattern},\s*"([a-z_]+)"\}}')  # of a table: a sentence, and the field of its object
SOURCE_DIRECTORIES = ("probes", "registry-launcher", "supervisord", "vrrp")
OFFSET, PRIME = 0x6C62272E07BB014262B821756295C58D, (1 << 88) + 0x13B


def number(sentence):
    """Its MESSAGE_ID, as base/event_id computes it: 128-bit FNV-1a."""
    value = OFFSET
    for byte in sentence.encode():
        value = (value ^ byte) * PRIME % (1 << 128)
    return f"{value:032x}"


def joined(literals):
    return "".join(text[1:-1] for text in re.findall(TEXT, literals or ""))


def sentences(text):
    """{number: sentence} of all literals; LOG_ID() behind one says what its number is made of."""
    return {number(joined(first) or joined(words)): joined(words) for words, first in SENTENCE.findall(text)}


def arguments(text, at):
    """Those of the call whose bracket was opened before `at`."""
    found, depth, begin = [], 1, at
    while depth:
        if text[at] == '"':
            at = re.compile(TEXT).match(text, at).end()
            continue
        depth += (text[at] in "([{") - (text[at] in ")]}")
        if depth == 0 or (depth == 1 and text[at] == ","):
            found.append(text[begin:at])
            begin = at + 1
        at += 1
    return found


def sources(tree):
    """Enters no build directory, because another build may be changing it."""
    for directory in SOURCE_DIRECTORIES:
        for path in sorted((tree / directory).rglob("*.c")):
            yield path.read_text()


def names(fields):
    return {f"REGHA_{name.upper()}" for name in re.findall(r"(\w+)=", joined(" ".join(re.findall(TEXT, fields))))}


class Events:
    """`named`: {number: fields} of what is logged by its sentence. Others come from a table or by a parameter: so
    `texts` has {number: words} of all literals, `loose` the fields of such calls, and `rows` what the tables say."""

    def __init__(self, tree):
        self.named, self.texts, self.loose, self.rows = {}, {}, set(), {}
        for text in sources(tree):
            self.texts.update(sentences(text))
            for call in CALL.finditer(text):
                self._take(call.group(1), arguments(text, call.end()), text)

    def _take(self, kind, words, text):
        if kind == "limited":
            kind, words = "write", [words[0], words[4], words[5] + ' " suppressed="']
        sentence, fields = words[1:3] if kind == "write" else words[:2]
        found = sentences(sentence)
        if not found:
            self.loose |= names(fields)
            if '"%s=' in fields:
                for words, first, field in ROW.findall(text):
                    self.loose.add(f"REGHA_{field.upper()}")
                    self.rows[number(joined(first) or joined(words))] = {f"REGHA_{field.upper()}", "REGHA_REASON"}
        for event in found:
            self.named[event] = self.named.get(event, names(fields)) & names(fields)

    def missing(self, event, fields):
        """What a program that selects this event would not find any more, in words; None: nothing."""
        if event not in self.texts:
            return "is not logged"
        gone = set(fields) - self.named.get(event, self.loose)
        return f"has no {', '.join(sorted(gone))}" if gone else None
