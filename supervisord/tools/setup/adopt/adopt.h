/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * adopt - turns a docker-registry that has images into a cluster.
 *
 * An adoption is two ordinary runs of setup:
 *
 *  1. The takeover founds the cluster on the registry's own config.yml and storage. If that is a
 *     local directory, only this node serves.
 *  2. Once all nodes have joined, a move (move.h) brings the images to the new storage.
 *
 * Each can be repeated, and a repeated command runs both. Neither changes how clients log in.
 */
#ifndef SUPERVISORD_SETUP_ADOPT_ADOPT_H
#define SUPERVISORD_SETUP_ADOPT_ADOPT_H

#include "supervisord/tools/setup/plan.h"

/*
 * Offers or resumes an adoption, and sets `adopts`. `machine` then describes the old registry. Fails if
 * setup would otherwise take the images of a running registry out of service without a question.
 */
int setup_adopt_choose(struct setup_machine *machine, struct setup_options *options,
                       struct err *err);

/* Leaves the options for the takeover in `options`, and puts those for a new storage in `ret_move`. */
void setup_adopt_split_options(const struct setup_machine *machine, struct setup_options *options,
                               struct setup_options *ret_move);

/* Call before any setup changes the machine. */
int setup_adopt_begin(const struct setup_plan *plan, struct err *err);

/* Whether the takeover is complete on all nodes, and `move` names a storage. */
bool setup_adopt_can_move(const struct setup_machine *machine, const struct setup_options *move);

/* Call after any move that has succeeded. Ends the adoption, if the move was its last step. */
int setup_adopt_finish(const struct setup_machine *machine, const struct setup_options *move,
                       struct admin_call *call, struct err *err);

#endif
