/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * check - validates regha-setup's input (nodes, virtual address, options) against this machine's
 * network.
 */
#ifndef SUPERVISORD_SETUP_CHECK_H
#define SUPERVISORD_SETUP_CHECK_H

#include "supervisord/setup/machine.h"

/*
 * Each function validates one group of values, so that the user can be prompted again for just that
 * group. They return 0, or a negative errno with `err` set.
 */
int setup_check_nodes(const struct setup_machine *machine, struct setup_answers *answers,
                      struct err *err);
int setup_check_virtual_address(const struct setup_machine *machine, struct setup_answers *answers,
                                struct err *err);
int setup_check_options(const struct setup_machine *machine, struct setup_answers *answers,
                        struct err *err);

/* Returns the index of the node that is this machine, or node_count if there is none. */
size_t setup_check_find_local_node(const struct setup_machine *machine,
                                   const struct setup_answers *answers);

#endif
