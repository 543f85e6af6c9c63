# SPDX-License-Identifier: GPL-2.0-or-later
"""Finds the configuration recipes in the guides, and pastes them as a reader would.

A recipe is a code block or inline code with `KEY = VALUE` of regha.conf, an element of one of its lists, or a part of
config.yml. The text before it decides where it goes, and whether it is added or replaces a value. Complete files are
not recipes; tests/supervisord/settings/documents_test.c checks those.
"""

import dataclasses
import itertools
import pathlib
import re
import textwrap

GUIDES = sorted((pathlib.Path(__file__).resolve().parents[3] / "man").glob("regha-*.7.md"))
REGHA_CONF, CONFIG_YML = "/etc/regha/regha.conf", "/etc/docker/registry/config.yml"
CODE = re.compile(r"^ *```(?P<language>\w*)\n(?P<block>.*?)^ *```$|`(?P<inline>[^`]+)`", re.M | re.S)
VERB = re.compile(r"\b(do not set|add|append|give|set|replace|writes?)\b", re.I)
PROSE_NAMES = {"virtual_routers": "virtual router", "registries": "registry", "probes": "probe"}


@dataclasses.dataclass
class Snippet:
    section: str
    introduction: str  # the paragraph, without what follows the sentence that has the code
    verb: str  # the last one before the code
    language: str
    code: str


def find_snippets(markdown):
    for match in CODE.finditer(markdown):
        before = markdown[: match.start()].rstrip()
        paragraph = re.split(r"\n\n|\n(?=\d+\. )", before)[-1]
        rest = re.split(r"\.\s", markdown[match.end() :])[0] if match["inline"] else ""
        yield Snippet(
            section=re.findall(r"(?m)^#+ (.*)", before)[-1],
            introduction=" ".join((paragraph + rest).split()),
            verb=["", *VERB.findall(paragraph)][-1].lower(),
            language=match["language"] or "text",
            code=textwrap.dedent(match["inline"] or match["block"]).strip().replace("10.0.0.", "192.0.2."),
        )


def find_group(text, name):
    """The span of the lines inside a group, or inside a list's first element. "" is the whole file."""
    if not name:
        return 0, len(text)
    match = re.search(rf"(?ms)^( *){name} = (?:\( )?\{{\n(.*?)^\1\}}", text)
    return match and match.span(2)


def paste_setting(text, snippet, groups):
    """`groups` can have the snippet's key. Returns None for a mere mention of a group that setup does not write."""
    named = [group for group in groups if re.search(rf"\b{PROSE_NAMES.get(group, group)}\b", snippet.introduction)]
    spans = list(filter(None, (find_group(text, group) for group in named or groups)))
    is_added = snippet.verb in ("add", "append", "give")
    if not spans and not snippet.verb:
        return None
    assert len(spans) == 1, f"the text does not name one of the groups {groups}: {snippet}"
    start, end = spans[0]
    lines = text[start:end]
    if not is_added:
        lines = re.sub(rf"(?ms)^( *){snippet.code.split()[0]} = (?:[^\n]*;$|.*?^\1[}})][^\n]*)", "", lines)
    return f"{text[:start]}{lines}{snippet.code.rstrip(';')};\n{text[end:]}"


def paste_element(text, snippet):
    name = re.search(r"to `(\w+)`", snippet.introduction)[1]
    end = re.search(rf"(?ms)^{name} = \(.*?\}}(?=\s*\);$)", text).end()
    return f"{text[:end]},\n{snippet.code}{text[end:]}"


def paste_yaml(text, snippet):
    if snippet.verb == "replace":
        return re.sub(rf"(?m)^{snippet.code.split()[0]}\n( .*\n)*", "", text) + snippet.code + "\n"
    parent = re.search(r"`[\w.]*?(\w+)` in config.yml", snippet.introduction)[1]
    line = re.search(rf"(?m)^( *){parent}:\n", text)
    return f"{text[: line.end()]}{textwrap.indent(snippet.code, line[1] + '  ')}\n{text[line.end() :]}"


def paste(snippet, files, keys):
    """Returns the files that the snippet changes, by path. `keys` has all keys of regha.conf."""
    code = snippet.code
    if snippet.verb in ("do not set", "writes") or snippet.language not in ("text", "yaml"):
        return {}
    if "k3s" in snippet.section:  # Its files belong to the clients.
        return {}
    if code.startswith("version: 0.1"):
        paths = re.findall(r"`(/etc/docker/registry/\S+)`", snippet.introduction)
        return {path: re.sub(r"https://[\w.-]+", "http://127.0.0.1:1", code) for path in paths if path != CONFIG_YML}
    if snippet.language == "yaml":
        return {CONFIG_YML: paste_yaml(files[CONFIG_YML], snippet)}
    if re.match(r"\{ \w+ = ", code):
        return {REGHA_CONF: paste_element(files[REGHA_CONF], snippet)}
    key = re.match(r"(\w+) = ", code)
    if not key or snippet.verb == "write":
        return {}
    groups = {group for path in keys for group, name in itertools.pairwise(["", *path.split(".")]) if name == key[1]}
    if not groups:
        assert "garage" in f"{snippet.section} {snippet.introduction}".lower(), f"an unknown key: {snippet}"
        return {}
    text = paste_setting(files[REGHA_CONF], snippet, groups)
    return {REGHA_CONF: text} if text else {}
