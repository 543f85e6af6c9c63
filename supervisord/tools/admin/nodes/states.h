/* SPDX-License-Identifier: GPL-2.0-or-later */
/* states - the state of each node, as this node's reghad has it from the heartbeats. */
#ifndef SUPERVISORD_ADMIN_NODES_STATES_H
#define SUPERVISORD_ADMIN_NODES_STATES_H

#include "supervisord/policy/operator.h"
#include "supervisord/settings/settings.h"

struct admin_node_state {
    bool is_reachable, is_active;
    enum operator_mode mode; /* OPERATOR_MODE_COUNT if it is unknown. */
};

/* The result is indexed like settings->nodes. */
int admin_states_query(const struct settings *settings,
                       struct admin_node_state ret_states[SETTINGS_NODES_MAX], struct err *err);

#endif
