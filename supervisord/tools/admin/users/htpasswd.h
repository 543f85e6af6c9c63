/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * htpasswd - edits the registry's list of users and password hashes.
 *
 * base/text/htpasswd.h describes the format. Other users' lines and comments are never changed.
 *
 * `*text` is allocated, or NULL for a file that does not exist. An edit replaces it and returns 1,
 * returns 0 if nothing had to change, or returns a negative errno with `*text` unchanged.
 */
#ifndef SUPERVISORD_ADMIN_USERS_HTPASSWD_H
#define SUPERVISORD_ADMIN_USERS_HTPASSWD_H

#include <stddef.h>

#include "base/err.h"
#include "base/text/htpasswd.h"

struct admin_htpasswd_password {
    char text[HTPASSWD_PASSWORD_BYTES];
    bool is_generated; /* Too long to guess, so that a cheap hash suffices. */
};

bool admin_htpasswd_has_user(const char *text, const char *name);

/* Returns 0, or -EINVAL if the registry or a client cannot use the name, or if it is reserved. */
int admin_htpasswd_validate_name(const char *name, struct err *err);

void admin_htpasswd_generate_password(struct admin_htpasswd_password *ret_password);

/* Validates a password that a user chose. One trailing line end is dropped. */
int admin_htpasswd_parse_password(const char *bytes, size_t length,
                                  struct admin_htpasswd_password *ret_password, struct err *err);

/* Whether the password is short, repetitive, a number or the user's name. */
bool admin_htpasswd_is_weak(const char *name, const struct admin_htpasswd_password *password);

int admin_htpasswd_validate_pattern(const char *pattern, struct err *err);

/* Changes the rights of an existing user. The patterns must be valid. */
int admin_htpasswd_set_rights(char **text, const char *name, const struct htpasswd_rights *rights,
                              struct err *err);

/* Adds the user as an admin, or changes the password and keeps the rights. */
int admin_htpasswd_set_user(char **text, const char *name,
                            const struct admin_htpasswd_password *password, struct err *err);
/* Stores an existing password hash. A new user is an admin, and an old one keeps the rights. */
int admin_htpasswd_set_hash(char **text, const char *name, const char *hash, struct err *err);
int admin_htpasswd_remove_user(char **text, const char *name, struct err *err);

/*
 * Makes the login in `*credential` valid. That is the allocated content of the probes' credential
 * file, "user:password", and is generated if it is NULL. An existing user that the operator chose
 * for the probes keeps its password.
 */
int admin_htpasswd_set_probe_user(char **text, char **credential, struct err *err);

#endif
