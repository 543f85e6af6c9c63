/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * check - validates regha-setup's input (nodes, virtual address, options) against this machine's
 * network.
 */
#ifndef SUPERVISORD_SETUP_FACTS_CHECK_H
#define SUPERVISORD_SETUP_FACTS_CHECK_H

#include "supervisord/tools/setup/facts/machine.h"

#define SETUP_CHECK_CLUSTER_PORT 9652 /* The default of cluster.port. */

/*
 * Each function validates one group of values, so that the user can be prompted again for just that
 * group. They return 0, or a negative errno with `err` set.
 */
int setup_check_nodes(const struct setup_machine *machine, struct setup_answers *answers,
                      struct err *err);
/* Only the prompt insists on this, because a node that is given with --nodes may be routed. */
int setup_check_subnet(const struct setup_machine *machine, const struct setup_answers *answers,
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

/* Whether another machine has this address and runs regha. */
bool setup_check_is_running_peer(const struct setup_machine *machine, const char *text);

/* Warns about each node that does not answer, because its address may be mistyped. */
void setup_check_warn_silent_nodes(const struct setup_machine *machine,
                                   const struct setup_answers *answers);

/* These warn if this machine has too little memory for Garage, or a clock that may be wrong. */
void setup_check_warn_memory(void);
void setup_check_warn_clock(const struct setup_machine *machine);

/* Whether `now_s` is outside the lifetime of the token, which the other node has just accepted. */
bool setup_check_has_clock_skew(const struct admin_join *join, int64_t now_s);

bool setup_check_is_local_address(const struct setup_machine *machine, const char *text);

/* Whether this node's reghad receives the heartbeats of all other nodes. */
bool setup_check_are_all_nodes_reachable(const struct settings *settings);

#endif
