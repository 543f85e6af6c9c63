/* SPDX-License-Identifier: GPL-2.0-or-later */
/* node - `reghactl node add|replace|remove`: changes the members of the cluster. */
#ifndef SUPERVISORD_ADMIN_NODES_NODE_H
#define SUPERVISORD_ADMIN_NODES_NODE_H

#include "supervisord/tools/admin/call.h"

admin_call_handler admin_node_add, admin_node_replace, admin_node_remove;

#endif
