/* SPDX-License-Identifier: GPL-2.0-or-later */
/* store - setup's part in the Garage that regha creates: the choice, and the order of the steps. */
#ifndef SUPERVISORD_SETUP_GARAGE_STORE_H
#define SUPERVISORD_SETUP_GARAGE_STORE_H

#include "supervisord/tools/admin/garage/update.h"
#include "supervisord/tools/setup/choices.h"
#include "supervisord/tools/setup/garage/server.h"
#include "supervisord/tools/setup/machine.h"
#include "supervisord/tools/setup/step/step.h"

enum setup_garage_store_choice {
    SETUP_GARAGE_STORE_UNMANAGED,
    SETUP_GARAGE_STORE_MANAGED, /* The storage's values are in `choices->answers`. */
};

/* Offers to create the storage if there is none. Returns the choice, or a negative errno. */
int setup_garage_store_choose(const struct setup_machine *machine, enum setup_step step,
                              struct setup_choices *choices, bool is_interactive, struct err *err);

/* Checks the directory and the number of nodes for --create-store. */
int setup_garage_store_check_options(const struct setup_choices *choices, struct err *err);

/* Whether this node's server lacks its role, or has to finish a change of the layout. */
bool setup_garage_store_needs_layout(const struct setup_garage_server *server);

/*
 * Starts this node's server, with the files that are now on disk. Call it before the configuration
 * is shared, because the other nodes connect through the first server.
 */
int setup_garage_store_start(struct setup_garage_server *server, struct err *err);

/* Call once reghad runs. Returns an enum admin_garage_update_result, or a negative errno. */
int setup_garage_store_join_layout(struct setup_garage_server *server, struct admin_call *call,
                                   struct err *err);

#endif
