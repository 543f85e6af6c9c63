/* SPDX-License-Identifier: GPL-2.0-or-later */
/* call - the options and the output of one administrative command. */
#ifndef SUPERVISORD_ADMIN_CALL_H
#define SUPERVISORD_ADMIN_CALL_H

#include <stdio.h>

#include "base/cli/line.h"
#include "base/err.h"

struct admin_invite;
struct json_object;

struct admin_call {
    const struct cli_line *line; /* For the handler. NULL in a call that other code has set up. */
    bool is_dry_run;
    bool is_forced;     /* --force was given. */
    bool is_read_only;  /* The command only prints, so it waits for no other change. */
    bool is_changed;    /* Something changed, or would have without --dry-run. */
    bool is_brief;      /* A commit prints only its warnings. */
    bool invites_nodes; /* The other nodes get the changed files by joining again. */
    bool is_partial;    /* The change is committed, but a node does not have it yet. */
    /* The redacted command line for the audit log; "" if the command is not logged. */
    char command[200];
    bool is_audited; /* A generation carries the record, so every node logs it. */
    FILE *out;       /* Text for the operator: stdout, or stderr with -j. */
    /* With -j, the result object, to which a command may add members; otherwise NULL. */
    struct json_object *json;
    struct admin_invite *invite; /* Unless NULL, receives a join token that the command issues. */
};

/*
 * Runs a command. Returns 0, or a negative errno with `err` set. The exit status is 2 for -ADMIN_CALL_EUSAGE, 5
 * for -ETIMEDOUT, 6 for -EAGAIN and -EPERM, and otherwise 1.
 */
typedef int admin_call_handler(struct admin_call *call, struct err *err);

#define ADMIN_CALL_EUSAGE 1000 /* For err_set(). The synopsis follows the message. */

#endif
