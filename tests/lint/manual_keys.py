#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Fail where the keys of regha.conf(5) and those of the code are not the same.

manual_keys.py KEYS PAGE: KEYS is what reghad --describe prints ("path: help; allowed; default"),
PAGE the manual. Each key has an heading "#### `PATH`" (or, at the top level, "### NAME"), and text
below it that begins with "Help. Allowed: ALLOWED. Default: DEFAULT." or "... Required."; each entry is
a key. The help and a literal default must match exactly. The range and a derived default may be
reworded, but must keep their numbers and choices. Prints one finding per line; exit status 1 if any.
"""
import re, sys

# The page states these limits once, under SYNTAX, and not in each entry.
GENERAL_LIMITS = re.compile(r"(?<=name) of 1 to 31 |(?<=path) of at most 255 ")

def described(path):
    return dict(line.rstrip("\n").split(": ", 1) for line in open(path))

def entries(path):
    """Path of a key -> the text of its entry, blanks as one."""
    found, key = {}, None
    in_keys = False
    for line in open(path):
        line = line.rstrip("\n")
        if line.startswith("## "):
            in_keys = line == "## KEYS"
        elif not in_keys:
            continue
        elif line.startswith("### "):
            key = line[4:]
            found[key] = ""
        elif line.startswith("#### "):
            key = line[5:].strip("`")
            if key in found:
                yield key, None
            found[key] = ""
        elif key:
            found[key] += line.replace("`", "").replace("\\", "") + " "
    for key, text in found.items():
        yield key, re.sub(r"\s+", " ", text).strip()

def values(text):
    """The quoted strings and the numbers in `text`, up to its example."""
    return re.findall(r'"[^"]*"|\b\d\w*', re.split(r" (?:as in|such as) ", text)[0])

def numbers(text):
    return set(re.findall(r"\b\d\w*", text))

def agrees(description, text):
    purpose, allowed, default = description.split("; ", 2)
    entry = re.match(r"(.*?)\. Allowed: (.*?)\. (Required|Default: .*?)\.(?: |$)", text)
    if not entry or entry[1] != purpose[0].upper() + purpose[1:]:
        return False
    if values(entry[2]) != values(GENERAL_LIMITS.sub("", allowed)):
        return False
    if default == "required":
        return entry[3] == "Required"
    if default.startswith("default: "):
        return entry[3] != "Required" and numbers(default) <= numbers(entry[3])
    return entry[3].split(", ")[0] == "Default: " + default.removeprefix("default ")

def compare(keys, manual):
    for key, description in keys.items():
        if key not in manual:
            yield f"{key}: is not in the manual"
        elif not agrees(description, manual[key]):
            yield f"{key}: the manual says\n  {manual[key]}\nthe code\n  {description}"
    for key, text in manual.items():
        is_group = any(other.startswith(key + ".") for other in keys)
        if key not in keys and not is_group:
            yield f"{key}: is in the manual, and no key"

def main(keys_path, page_path):
    keys, manual, findings = described(keys_path), {}, []
    for key, text in entries(page_path):
        if text is None:
            findings.append(f"{key}: is in the manual twice")
        else:
            manual[key] = text
    if not keys or not manual:
        findings.append("nothing to compare")
    findings += compare(keys, manual)
    for finding in findings:
        print(finding)
    return 1 if findings else 0

if __name__ == "__main__":
    sys.exit(main(sys.argv[1], sys.argv[2]))
