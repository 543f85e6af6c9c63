/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * text/htpasswd - reads the registry's list of users, with their password hashes and roles.
 *
 * Pure: no I/O, clock or global state. Lines are read as Distribution reads them: surrounding white
 * space is ignored, comments start with '#', and the last line of a name counts.
 *
 * "NAME:HASH" is an admin. A limited user is "NAME:ROLE:PATTERN,PATTERN:HASH". A registry that
 * checks the file itself finds no valid hash there, so it cannot give that user full access.
 *
 * Among the patterns, "ROLE=PATTERN" grants another role, and "+catalog" the list of repositories.
 * Version 0.2.0 reads both as patterns that no valid name matches, so it can only grant less.
 *
 * An adoption writes "{ADOPTED}" before each apr1 hash that the operator has confirmed. Only
 * regha-issuer accepts such a hash; the registry and versions before 0.4.0 find it invalid.
 */
#ifndef SUPERVISORD_BASE_TEXT_HTPASSWD_H
#define SUPERVISORD_BASE_TEXT_HTPASSWD_H

#include <stddef.h>

/* The user as which regha's probes log in. */
#define HTPASSWD_PROBE_USER "regha-probe"

#define HTPASSWD_CATALOG_ITEM "+catalog"
#define HTPASSWD_ADOPTED_MARK "{ADOPTED}"
#define HTPASSWD_APR1_PREFIX  "$apr1$"

#define HTPASSWD_APR1_DIGEST_LENGTH 22
#define HTPASSWD_NAME_LENGTH_MAX    255
#define HTPASSWD_HASH_LENGTH        60
/* bcrypt uses only the first 72 bytes of a password. */
#define HTPASSWD_PASSWORD_BYTES 73

enum htpasswd_role {
    HTPASSWD_ROLE_PULL,
    HTPASSWD_ROLE_PUSH,
    HTPASSWD_ROLE_ADMIN,
    HTPASSWD_ROLE_COUNT,
};

struct htpasswd_rights {
    enum htpasswd_role role;
    const char *patterns; /* Of repositories, separated by commas. None means all repositories. */
    size_t patterns_length;
};

/* A role on the repositories that match one pattern, which is not NUL-terminated. */
struct htpasswd_grant {
    enum htpasswd_role role;
    const char *pattern;
    size_t pattern_length;
};

/* One user's line. The strings point into the file and are not NUL-terminated. */
struct htpasswd_entry {
    const char *name, *hash;
    size_t name_length, hash_length;
    struct htpasswd_rights rights;
    const char *line; /* The line ends where the cursor points. */
};

/* Reads the next user's line and advances `*cursor`, which may be NULL. Returns false at the end. */
bool htpasswd_next(const char **cursor, struct htpasswd_entry *ret_entry);

bool htpasswd_has_name(const struct htpasswd_entry *entry, const char *name);
bool htpasswd_find(const char *text, const char *name, struct htpasswd_entry *ret_entry);

/* Returns false for the MD5, SHA-1 and crypt hashes of htpasswd(1), which the registry rejects. */
bool htpasswd_is_bcrypt(const struct htpasswd_entry *entry);

/* Whether the `length` bytes are exactly one apr1 hash, the MD5 scheme of htpasswd(1). */
bool htpasswd_is_apr1(const char *hash, size_t length);

/* Whether the hash is HTPASSWD_ADOPTED_MARK and an apr1 hash. */
bool htpasswd_is_adopted_apr1(const struct htpasswd_entry *entry);

/* Whether the rights are those of a line without a role. */
bool htpasswd_is_unlimited(const struct htpasswd_rights *rights);

/* Reads the next grant and advances `*offset`, which starts at 0. Returns false at the end. */
bool htpasswd_next_grant(const struct htpasswd_rights *rights, size_t *offset,
                         struct htpasswd_grant *ret_grant);

bool htpasswd_may_list_catalog(const struct htpasswd_rights *rights);

/* Whether `pattern` is a repository's name, in which '*' may stand for any text. */
bool htpasswd_is_valid_pattern(const char *pattern);

const char *htpasswd_get_role_name(enum htpasswd_role role);

/* Returns HTPASSWD_ROLE_COUNT for an unknown name. */
enum htpasswd_role htpasswd_parse_role(const char *name, size_t length);

#endif
