/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * check - validates regha-setup's input (nodes, virtual address, options) against this machine's
 * network.
 */
#ifndef SUPERVISORD_SETUP_CHECK_H
#define SUPERVISORD_SETUP_CHECK_H

#include "supervisord/tools/setup/machine.h"

/*
 * Each function validates one group of values, so that the user can be prompted again for just that
 * group. They return 0, or a negative errno with `err` set.
 */
int setup_check_nodes(const struct setup_machine *machine, struct setup_answers *answers,
                      struct err *err);
/* Sets `*ret_must_join` if a running cluster has the address, so that another one would not help. */
int setup_check_virtual_address(const struct setup_machine *machine, struct setup_answers *answers,
                                bool *ret_must_join, struct err *err);
int setup_check_numbers(struct setup_answers *answers, struct err *err); /* Port and VRID. */
int setup_check_storage_options(const struct setup_machine *machine,
                                const struct setup_answers *answers, struct err *err);

/* Warns if the storage's URL names one of several nodes. */
void setup_check_warn_single_storage_node(const struct setup_machine *machine,
                                          const struct setup_answers *answers);

#endif
