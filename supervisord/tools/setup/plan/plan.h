/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * plan - decides which actions a command takes, and in which order.
 *
 * Pure: no I/O, clock or global state. A plan is not saved: a repeated command finds other facts, and
 * plans what remains. actions/ has the text, the execution and the undo of each kind of action.
 */
#ifndef SUPERVISORD_SETUP_PLAN_PLAN_H
#define SUPERVISORD_SETUP_PLAN_PLAN_H

#include "supervisord/tools/setup/facts/facts.h"
#include "supervisord/tools/setup/plan/reset.h"

/* A plan is printed in this order, which groups the actions by subject. A note has only a text. */
enum setup_action_kind {
    SETUP_ACTION_RESTORE_FILES,
    SETUP_ACTION_SAVE_ANSWERS,
    SETUP_ACTION_CREATE_BUCKET,
    SETUP_ACTION_CREATE_GARAGE_BUCKET,
    SETUP_ACTION_TEST_BUCKET,
    SETUP_ACTION_REMOVE_DIRECTORY,
    SETUP_ACTION_CREATE_DIRECTORY,
    SETUP_NOTE_ABANDONED_STORAGE,
    SETUP_ACTION_UPDATE_DROP_INS,
    SETUP_ACTION_WRITE_FILES,
    SETUP_ACTION_KEEP_CONFIG,
    SETUP_NOTE_ABANDONED_DIRECTORY,
    SETUP_ACTION_START_GARAGE,
    SETUP_ACTION_JOIN_LAYOUT,
    SETUP_NOTE_UNVERIFIED_STORAGE,
    SETUP_ACTION_BEGIN_ADOPTION,
    SETUP_ACTION_MOVE_IMAGES,
    SETUP_ACTION_END_MOVE,
    SETUP_NOTE_ROLES,
    SETUP_ACTION_LOWER_PORT_LIMIT,
    SETUP_NOTE_OTHER_PORT_LIMITS,
    SETUP_ACTION_INSTALL_PACKAGES,
    SETUP_ACTION_START_UNITS,
    SETUP_ACTION_OPEN_FIREWALL,
    SETUP_ACTION_FOLLOW_FIREWALL,
    SETUP_ACTION_INIT_BACKUP,
    SETUP_ACTION_TEST_PROXY_RULES,
    SETUP_ACTION_SHARE_CONFIG,
    SETUP_ACTION_DISABLE_REGISTRY_UNIT,
    SETUP_ACTION_START_REGHA,
    SETUP_ACTION_ENABLE_UNITS,
    SETUP_ACTION_PREPARE_PROXIES,
    SETUP_ACTION_AWAIT_PEER,
    SETUP_ACTION_AWAIT_REGISTRY,
    SETUP_ACTION_PUSH_PROBE_IMAGE,
    SETUP_ACTION_CHECK_NODE,
    SETUP_ACTION_PREPARE_NODES,
    SETUP_ACTION_INVITE_NODES,
    SETUP_ACTION_END_JOIN,
    SETUP_ACTION_COUNT,
};

struct setup_plan {
    size_t count;
    struct setup_action {
        enum setup_action_kind kind;
        bool is_part_of_move; /* SETUP_ACTION_MOVE_IMAGES executes it, while pushes are refused. */
    } actions[SETUP_ACTION_COUNT]; /* In the order of execution. */
    bool has_changes;              /* Otherwise the plan needs no confirmation. */
};

/* For setup, a join, an adoption, a move, a rebuild and a drill. */
struct setup_plan setup_plan_make(const struct setup_facts *facts);

/* For `setup --prepare`, which has only the options, the settings and the facts of the host. */
struct setup_plan setup_plan_make_preparation(const struct setup_facts *facts);

/* The first of a rebuild's two plans. Its facts have only the options and `saved`. */
struct setup_plan setup_plan_make_restoration(void);

/* Lists the actions to undo. */
struct setup_plan setup_plan_make_reset(const struct setup_reset *reset);

bool setup_plan_has(const struct setup_plan *plan, enum setup_action_kind kind);

/* The cluster runs, so every nginx must start before the files change. */
bool setup_plan_switches_to_node_proxy(const struct setup_facts *facts);

#endif
