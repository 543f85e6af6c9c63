/* SPDX-License-Identifier: GPL-2.0-or-later */
/* store - setup's part in the Garage that regha creates: the choice, and the order of the steps. */
#ifndef SUPERVISORD_SETUP_GARAGE_STORE_H
#define SUPERVISORD_SETUP_GARAGE_STORE_H

#include "supervisord/tools/setup/garage/server.h"
#include "supervisord/tools/setup/machine.h"
#include "supervisord/tools/setup/options.h"

/*
 * Offers to create the storage if there is none. Returns 1 if regha manages the storage, whose values
 * are then in `options->answers`, 0 if not, or a negative errno.
 */
int setup_garage_store_choose(const struct setup_machine *machine, struct setup_options *options,
                              bool is_interactive, struct err *err);

/* Whether this node's server lacks its role, or has to finish a change of the layout. */
bool setup_garage_store_needs_layout(const struct setup_garage_server *server);

/*
 * Starts this node's server, with the files that are now on disk. Call it before the configuration
 * is shared, because the other nodes connect through the first server.
 */
int setup_garage_store_start(struct setup_garage_server *server, struct err *err);

/* Call once reghad runs. Returns 1 if the storage works, 0 if it waits for other nodes. */
int setup_garage_store_join_layout(struct setup_garage_server *server, struct admin_call *call,
                                   struct err *err);

#endif
