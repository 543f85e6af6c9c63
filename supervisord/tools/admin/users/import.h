/* SPDX-License-Identifier: GPL-2.0-or-later */
/* import - takes over the users of another server's htpasswd file, with their passwords. */
#ifndef SUPERVISORD_ADMIN_USERS_IMPORT_H
#define SUPERVISORD_ADMIN_USERS_IMPORT_H

#include "base/text/htpasswd.h"
#include "supervisord/tools/admin/change/change.h"

#define ADMIN_IMPORT_USERS_MAX 4096

/* The program that has checked logins against the file. */
enum admin_import_server {
    ADMIN_IMPORT_SERVER_NGINX,        /* The first line of a name counts. */
    ADMIN_IMPORT_SERVER_DISTRIBUTION, /* The last line counts, and only with bcrypt. */
};

enum admin_import_kind {
    ADMIN_IMPORT_BCRYPT,
    ADMIN_IMPORT_APR1, /* Needs roles and the operator's confirmation. */
    ADMIN_IMPORT_UNSUPPORTED,
};

struct admin_import_user {
    char name[HTPASSWD_NAME_LENGTH_MAX + 1]; /* Printable: '?' replaces a control character. */
    enum admin_import_kind kind;
    const char *reason;                  /* Why the user is unsupported; otherwise NULL. */
    char hash[HTPASSWD_HASH_LENGTH + 1]; /* "" if the user is unsupported. */
    bool is_confirmed;                   /* Set by the caller: accept this user's apr1 hash. */
};

struct admin_import_users {
    size_t count;
    struct admin_import_user *items; /* Allocated; one for each name, in the order of the file. */
};

/* Free `ret_users` even after an error. A file without users is no error. */
int admin_import_parse_users(const char *bytes, size_t length, enum admin_import_server server,
                             struct admin_import_users *ret_users, struct err *err);
void admin_import_free_users(struct admin_import_users *users);

/*
 * Turns on the login of the registry `registry`, or of the first one if it is NULL, and adds the
 * bcrypt users and the confirmed apr1 users as admins. An existing user gets the imported password
 * and keeps its rights. With apr1 users, the change must also turn the roles on, or else its commit
 * fails. Returns 1 if a file changed, 0 if not, or a negative errno.
 */
int admin_import_stage_users(struct admin_change *change, const char *registry,
                             const struct admin_import_users *users, struct err *err);

#endif
