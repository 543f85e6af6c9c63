/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * htpasswd - edits the registry's list of users and password hashes.
 *
 * Lines are read as Distribution reads them: "name:bcrypt hash" with surrounding white space
 * ignored, comments start with '#', and the last line of a name counts. Other users' lines and
 * comments are never changed.
 *
 * `*text` is allocated, or NULL for a file that does not exist. An edit replaces it and returns 1,
 * returns 0 if nothing had to change, or returns a negative errno with `*text` unchanged.
 */
#ifndef SUPERVISORD_ADMIN_HTPASSWD_H
#define SUPERVISORD_ADMIN_HTPASSWD_H

#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"

/* The user as which regha's probes log in. */
#define ADMIN_HTPASSWD_PROBE_USER "regha-probe"

/* bcrypt uses only the first 72 bytes of a password. */
#define ADMIN_HTPASSWD_PASSWORD_BYTES 73

struct admin_htpasswd_password {
    char text[ADMIN_HTPASSWD_PASSWORD_BYTES];
    bool is_generated; /* Too long to guess, so that a cheap hash suffices. */
};

/* One user's line. The strings point into the file and are not NUL-terminated. */
struct admin_htpasswd_entry {
    const char *name, *hash;
    size_t name_length, hash_length;
    const char *line; /* The line ends where the cursor points. */
};

/* Reads the next user's line and advances `*cursor`, which may be NULL. Returns false at the end. */
bool admin_htpasswd_next(const char **cursor, struct admin_htpasswd_entry *ret_entry);

bool admin_htpasswd_has_user(const char *text, const char *name);

/* Returns false for the MD5, SHA-1 and crypt hashes of htpasswd(1), which the registry rejects. */
bool admin_htpasswd_is_bcrypt(const struct admin_htpasswd_entry *entry);

/* Returns 0, or -EINVAL if the registry or a client cannot use the name, or if it is reserved. */
int admin_htpasswd_validate_name(const char *name, struct err *err);

void admin_htpasswd_generate_password(struct admin_htpasswd_password *ret_password);

/* Validates a password that a user chose. One trailing line end is dropped. */
int admin_htpasswd_parse_password(const char *bytes, size_t length,
                                  struct admin_htpasswd_password *ret_password, struct err *err);

/* Adds the user or changes the password. */
int admin_htpasswd_set_user(char **text, const char *name,
                            const struct admin_htpasswd_password *password, struct err *err);
int admin_htpasswd_remove_user(char **text, const char *name, struct err *err);

/*
 * Makes the login in `*credential` valid. That is the allocated content of the probes' credential
 * file, "user:password", and is generated if it is NULL. An existing user that the operator chose
 * for the probes keeps its password.
 */
int admin_htpasswd_set_probe_user(char **text, char **credential, struct err *err);

#endif
