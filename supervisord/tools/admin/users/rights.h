/* SPDX-License-Identifier: GPL-2.0-or-later */
/* rights - reads a user's rights from the command line, and prints them. */
#ifndef SUPERVISORD_ADMIN_USERS_RIGHTS_H
#define SUPERVISORD_ADMIN_USERS_RIGHTS_H

#include <stdio.h>

#include <json.h>

#include "base/cli/line.h"
#include "base/err.h"
#include "base/text/htpasswd.h"

struct admin_rights {
    bool is_given;
    struct htpasswd_rights value; /* Points into `patterns`. */
    char patterns[4096];
};

/* Combines --role, --repository and --catalog. Returns 0 or a negative errno. */
int admin_rights_read_options(const struct cli_line *line, struct admin_rights *ret_rights,
                              struct err *err);

/* A host in a pattern is no error, because copies have names such as docker.io/library/debian. */
void admin_rights_warn_of_hosts(const struct htpasswd_rights *rights, FILE *out);

/* Prints text such as "push on app,tools; pull on base; catalog". */
void admin_rights_print(const struct htpasswd_rights *rights, FILE *out);
void admin_rights_add_to_json(const struct htpasswd_rights *rights, struct json_object *user);

#endif
