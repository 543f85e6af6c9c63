# SPDX-License-Identifier: GPL-2.0-or-later
#
# usage: awk -v name=NAME -f apply.awk PATCH FILE
# Prints FILE with the edits that PATCH has for NAME. README.md describes the format.

function fail(message) {
    print patch ": " message >"/dev/stderr"
    has_failed = 1
    exit 1
}

FNR == NR {
    patch = FILENAME
    if (lines_to_add > 0) {
        if (section == name) added[line] = added[line] $0 "\n"
        lines_to_add--
    } else if ($1 == "File:") {
        section = $2
    } else if (section != "") {
        if ($0 !~ /^[ad][0-9]+ [1-9][0-9]*$/) fail("line " FNR " is not an edit")
        line = substr($1, 2) + 0
        last = /^a/ ? line : line + $2 - 1
        if (/^a/) lines_to_add = $2 + 0
        else if (section == name) for (i = line; i <= last; i++) deleted[i] = 1
        if (section == name && last > highest) highest = last
    }
    next
}

{
    if (++line_count == 1) printf "%s", added[0]
    if (!(FNR in deleted)) print
    printf "%s", added[FNR]
}

END {
    if (has_failed) exit 1
    if (lines_to_add > 0) fail("the last edit is incomplete")
    if (line_count == 0) printf "%s", added[0]
    if (highest > line_count) fail(name " has no line " highest)
}
