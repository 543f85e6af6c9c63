/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * takeover - `setup --adopt`: turns a docker-registry that has images into a cluster, in place.
 *
 * An adoption is two steps of setup:
 *
 *  1. The takeover founds the cluster on the registry's own config.yml and storage. If that is a
 *     local directory, only this node serves.
 *  2. Once all nodes have joined, a move (move.h) brings the images to the new storage.
 *
 * Each can be repeated, and a repeated command runs both. Neither changes how clients log in.
 */
#ifndef SUPERVISORD_SETUP_ADOPT_TAKEOVER_TAKEOVER_H
#define SUPERVISORD_SETUP_ADOPT_TAKEOVER_TAKEOVER_H

#include "supervisord/tools/setup/facts/facts.h"

enum setup_takeover_answer {
    SETUP_TAKEOVER_NO_IMPORT,
    SETUP_TAKEOVER_IN_PLACE,
    SETUP_TAKEOVER_WITH_ADOPT,
};

/*
 * Offers to import this machine's registry, and returns an enum setup_takeover_answer. Fails if setup
 * would take the images of a running registry out of service without a question.
 */
int setup_takeover_offer(const struct setup_options *options, struct err *err);

/* Checks that the old registry can be taken over. `machine` then describes that registry. */
int setup_takeover_prepare(struct setup_machine *machine, const struct setup_options *options,
                           struct setup_choices *choices, struct err *err);

/* For a node whose adopted images have yet to move. */
int setup_takeover_resume(const struct setup_machine *machine, enum setup_request request,
                          struct setup_choices *choices, struct err *err);

/* Whether `choices` can be those of the adoption that has finished on this node. */
bool setup_takeover_is_repetition(const struct setup_machine *machine,
                                  const struct setup_choices *choices);

/* Leaves the choices for the takeover in `choices`, and puts those for a new storage in `ret_move`. */
void setup_takeover_split_choices(const struct setup_machine *machine,
                                  struct setup_choices *choices, struct setup_choices *ret_move);

/* Whether the takeover is complete on all nodes, and `move` names a storage. */
bool setup_takeover_can_move(const struct setup_machine *machine, const struct setup_choices *move);

/* Call after any move that has succeeded. Ends the adoption, if the move was its last step. */
int setup_takeover_finish(const struct setup_machine *machine, const struct setup_choices *move,
                          struct admin_call *call, struct err *err);

#endif
