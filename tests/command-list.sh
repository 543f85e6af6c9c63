#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# Sourced by a script that calls `run` for each of its commands, and then `finish`. It reads that script's arguments:
#   TEXT        runs only the commands that contain it
#   --part K/N  runs only every Nth of them, starting with the Kth
# The script fails if a command fails or skips all its cases, or if none is selected.
part=1 part_count=1 matched=0
if [ "${1-}" = --part ]; then
    if ! echo "${2-}" | grep -Eqx '[1-9][0-9]{0,3}/[1-9][0-9]{0,3}' || [ "${2%/*}" -gt "${2#*/}" ]; then
        echo "--part needs K/N, with K from 1 to N" >&2
        exit 2
    fi
    part=${2%/*} part_count=${2#*/}
    shift 2
fi
if [ $# -gt 1 ]; then
    echo "usage: $0 [--part K/N] [TEXT]" >&2
    exit 2
fi
word=${1:-}
code=$(git describe --always --dirty 2>/dev/null || echo unknown)
passed=0 failed=0 failures=
export REGHA_GARAGE="${REGHA_GARAGE:-crate}" # the default build of etc/garage-package

# python [NAME=VALUE...] ARGUMENT...
python() (
    while [ "${1#*=}" != "$1" ]; do
        export "${1?}"
        shift
    done
    exec tests/python "$@"
)

# list_files MARKERS
list_files() {
    tests=$(python -m pytest --collect-only -qq -m "$1") || { echo "$tests" >&2; return 1; }
    echo "$tests" | sed -n 's/::.*//p' | uniq
}

is_selected() {
    case "$*" in *"$word"*) ;; *) return 1 ;; esac
}

run() {
    is_selected "$@" || return 0
    matched=$((matched + 1))
    [ $(((matched - 1) % part_count + 1)) -eq "$part" ] || return 0
    printf '\n== %s: %s\n' "$code" "$*"
    if python "$@"; then
        passed=$((passed + 1))
    else
        case $? in 77) result=SKIPPED ;; *) result=FAILED ;; esac
        failed=$((failed + 1)) failures="$failures$result $*\n"
    fi
}

# pytest handles Ctrl-C and exits normally, so the shell would go on to the next command.
trap 'exit 130' INT

finish() {
    if [ "$matched" -eq 0 ]; then
        echo "no command contains $word" >&2
        exit 1
    elif [ "$matched" -lt "$part" ]; then
        echo "part $part is empty, because there are only $matched commands" >&2
        exit 1
    fi
    printf '\n%b%d passed, %d failed\n' "$failures" "$passed" "$failed"
    [ "$failed" -eq 0 ]
}
