/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * spawn/allowlist_parse - parses the allowlist, which lists the programs that the launcher may run
 * and their users.
 *
 * Pure: no I/O, clock or global state. Each line is "NAME USER BINARY", and '#' starts a comment.
 * Hooks and probe commands have no names: "@hook USER PROGRAM" and "@exec USER PROGRAM" allow one
 * program each. A single invalid line rejects the whole file, so that nothing is started from a
 * misread allowlist.
 */
#ifndef REGISTRY_LAUNCHER_SPAWN_ALLOWLIST_PARSE_H
#define REGISTRY_LAUNCHER_SPAWN_ALLOWLIST_PARSE_H

#include <stddef.h>

#include "registry-launcher/params.h"

#define REGISTRY_ALLOWLIST_FILE_BYTES_MAX (64 * 1024)
/* Maximum length of a user name in useradd(8), plus a NUL. */
#define REGISTRY_ALLOWLIST_USER_NAME_BYTES 33

struct registry_allowlist_entry {
    char user[REGISTRY_ALLOWLIST_USER_NAME_BYTES];
    char binary_path[REGISTRY_PATH_BYTES]; /* Absolute path. */
};

enum registry_allowlist_result {
    REGISTRY_ALLOWLIST_FOUND,
    REGISTRY_ALLOWLIST_NO_SUCH_NAME,
    REGISTRY_ALLOWLIST_FILE_TOO_LARGE, /* The file exceeds the size limit. */
    /* A line does not have three fields, has an overlong field, or contains control characters. */
    REGISTRY_ALLOWLIST_BAD_LINE,
    REGISTRY_ALLOWLIST_PATH_NOT_ABSOLUTE, /* The path of a line's executable is not absolute. */
    REGISTRY_ALLOWLIST_DUPLICATE_ENTRY,   /* Two lines match the same registry or program. */
};

struct registry_allowlist_query {
    /* A registry name, REGISTRY_ALLOWLIST_HOOK_KEYWORD or REGISTRY_ALLOWLIST_EXEC_KEYWORD. */
    const char *name;
    const char *program; /* Path of the program to look up; NULL matches any program. */
};

/*
 * Finds the line in `text` that matches `query` and stores it in `ret_entry`. On a syntax error,
 * `ret_line` is the 1-based line number; otherwise it is 0.
 */
enum registry_allowlist_result
registry_allowlist_parse_find_entry(const char *text, size_t length_bytes,
                                    const struct registry_allowlist_query *query,
                                    struct registry_allowlist_entry *ret_entry, size_t *ret_line);

#define REGISTRY_ALLOWLIST_HOOK_KEYWORD "@hook"
#define REGISTRY_ALLOWLIST_EXEC_KEYWORD "@exec"

#endif
