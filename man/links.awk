# SPDX-License-Identifier: GPL-2.0-or-later
# Replaces each link to a document with text that names its page and section, because a terminal cannot follow it:
#   [an SSD](regha-install.7.md#disks-for-garage)  becomes  an SSD [regha-install(7), Disks for Garage]
# Usage, in this directory: awk -f links.awk PAGE.md

function read_headings(file,    line, anchor) {
    is_read[file] = 1
    while ((getline line < file) > 0) {
        if (!sub(/^##+ /, "", line))
            continue
        anchor = tolower(line)
        gsub(/[^a-z0-9_ -]/, "", anchor)
        gsub(/ /, "-", anchor)
        gsub(/`/, "", line)
        sub(/ \[.*/, "", line) # the optional arguments of a command
        if (!((file, anchor) in headings))
            headings[file, anchor] = line
    }
    close(file)
}

function heading_of(file, anchor) {
    if (!(file in is_read))
        read_headings(file)
    return (file, anchor) in headings ? headings[file, anchor] : anchor
}

function page_of(file) {
    if (match(file, /\.[1-8]\.md$/))
        return substr(file, 1, RSTART - 1) "(" substr(file, RSTART + 1, 1) ")"
    sub(/^\.\.\//, "", file)
    return file
}

# Omits the part of the destination that the link's text already names.
function describe(text, target,    parts, plain, page, heading) {
    split(target, parts, "#")
    page = page_of(parts[1])
    heading = heading_of(page == "" ? FILENAME : parts[1], parts[2])
    plain = text
    gsub(/`/, "", plain)
    if (plain == page)
        page = ""
    if (plain == heading)
        heading = ""
    if (page == "" && heading == "")
        return text
    return text " \\[" page (page != "" && heading != "" ? ", " : "") heading "\\]"
}

{
    rest = $0
    while (match(rest, /\[[^][]+\]\(([^():]+\.md|[^():]*#[a-z0-9_-]+)\)/)) {
        printf "%s", substr(rest, 1, RSTART - 1)
        split(substr(rest, RSTART + 1, RLENGTH - 2), link, /\]\(/)
        rest = substr(rest, RSTART + RLENGTH)
        printf "%s", describe(link[1], link[2])
    }
    print rest
}
