/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * restart - `reghactl node restart`, which restarts the programs of one node after another.
 *
 * All steps go through this node's reghad, which forwards them. The drain stops the registries, and
 * etc/restart-programs restarts the rest, including reghad itself.
 */
#ifndef SUPERVISORD_ADMIN_NODES_RESTART_H
#define SUPERVISORD_ADMIN_NODES_RESTART_H

#include "supervisord/tools/admin/call.h"

admin_call_handler admin_restart_run;

#endif
