/* SPDX-License-Identifier: GPL-2.0-or-later */
/* action - what defines a kind of action. Each file beside this one has the kinds of one subject. */
#ifndef SUPERVISORD_SETUP_ACTIONS_ACTION_H
#define SUPERVISORD_SETUP_ACTIONS_ACTION_H

#include "supervisord/tools/admin/backup/recovery.h"
#include "supervisord/tools/setup/plan/plan.h"
#include "supervisord/tools/setup/system/terminal/password.h"

/* The secrets exist only here, so neither the facts nor a plan can show them. */
struct setup_secrets {
    struct setup_password password;
    char recovery_key[ADMIN_RECOVERY_TEXT_BYTES]; /* Or "". */
};

struct setup_execution {
    struct setup_facts *facts; /* Only `garage`, `firewall` and `saved` follow the changes. */
    struct admin_call *call;

    /* The results, for later actions and for the report. */
    bool awaits_nodes; /* Garage gets its layout when they have joined. */
    bool should_serve, is_responding;
    char *invitation;       /* How the other nodes join, or NULL. */
    bool have_nodes_joined; /* No node needs the invitation. */
    struct setup_secrets secrets;
};

/* Each kind needs a name, and `text`, `describe` or `changes_nothing`. Texts go to standard output. */
struct setup_action_type {
    const char *name; /* For the trace of --verbose. */

    const char *text; /* The line in the plan, if it is constant. */
    void (*describe)(const struct setup_facts *facts); /* Omits what the facts rule out. */
    bool changes_nothing; /* It only waits or checks, so it has no line. */
    /* A new node's short plan has these texts, because they concern security or other programs. */
    bool is_always_shown;
    void (*summarize)(const struct setup_facts *facts); /* Another text for that plan. */

    /* Must be safe to repeat. */
    int (*execute)(struct setup_execution *run, struct err *err);

    void (*describe_undo)(const struct setup_reset *reset);
    int (*undo)(const struct setup_reset *reset, struct err *err);
    bool undo_moves_files; /* It then has the configuration's lock, and Ctrl-C is delayed. */
    /* Names what this action may have changed, and a reset has left. */
    void (*describe_remains)(const struct setup_reset *reset);
    struct {
        const char *pattern,
            *text; /* The same for each path that matches, with glob(3)'s braces. */
    } remaining_files;
};

/* Each kind has a name in exactly one of these. */
extern const struct setup_action_type setup_actions_for_cluster[SETUP_ACTION_COUNT];
extern const struct setup_action_type setup_actions_for_files[SETUP_ACTION_COUNT];
extern const struct setup_action_type setup_actions_for_garage[SETUP_ACTION_COUNT];
extern const struct setup_action_type setup_actions_for_host[SETUP_ACTION_COUNT];
extern const struct setup_action_type setup_actions_for_storage[SETUP_ACTION_COUNT];

#endif
