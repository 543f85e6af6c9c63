/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * policy_file - what this host allows: which registry runs as which user, and which other programs.
 *
 * Pure. Lines of "NAME USER BINARY"; '#' begins a comment. Hooks and the commands of probes have no
 * names of their own: "@hook USER PROGRAM" and "@exec USER PROGRAM" allow one program each. One
 * wrong line refuses the whole file: nothing is started by a policy that was misread.
 */
#ifndef REGISTRY_LAUNCHER_SPAWN_ALLOWLIST_PARSE_H
#define REGISTRY_LAUNCHER_SPAWN_ALLOWLIST_PARSE_H

#include <stddef.h>

#include "registry-launcher/params.h"

#define REGISTRY_ALLOWLIST_FILE_BYTES (64 * 1024)
#define REGISTRY_ALLOWLIST_USER_BYTES 33 /* as useradd(8) allows */

struct registry_allowlist_entry {
    char user[REGISTRY_ALLOWLIST_USER_BYTES];
    char binary[REGISTRY_PATH_BYTES]; /* absolute */
};

enum registry_allowlist_result {
    REGISTRY_ALLOWLIST_FOUND,
    REGISTRY_ALLOWLIST_NO_SUCH_NAME,
    REGISTRY_ALLOWLIST_TOO_LONG,  /* the file */
    REGISTRY_ALLOWLIST_BAD_LINE,  /* not three words, or one too long, or with control bytes */
    REGISTRY_ALLOWLIST_BAD_PATH,  /* BINARY is not absolute */
    REGISTRY_ALLOWLIST_DUPLICATE, /* two lines for one NAME */
};

struct registry_allowlist_query {
    const char *name;    /* of a registry; REGISTRY_POLICY_HOOK, REGISTRY_POLICY_EXEC */
    const char *program; /* NULL: whichever the name has */
};

/*
 * Find the line of the policy in `text` that answers what is asked. Unless FOUND, `ret_policy` is
 * untouched; `ret_line` is then where the mistake is, counted from 1, or 0.
 */
enum registry_allowlist_result
registry_allowlist_parse_find(const char *text, size_t length_bytes,
                              const struct registry_allowlist_query *query,
                              struct registry_allowlist_entry *ret_entry, size_t *ret_line);

#define REGISTRY_ALLOWLIST_HOOK "@hook"
#define REGISTRY_ALLOWLIST_EXEC "@exec"

#endif
