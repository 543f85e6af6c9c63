/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * invariants - follows the cluster's history from outside, and ends the run if a promise is broken.
 *
 *     lost change    Each new generation has every acknowledged change, and so has the node on
 *                    which a later command succeeds without --force.
 *     two contents   A generation, of root or of an agreement in reghad, has one content.
 *     older files    Neither a node's state, nor its files, nor its registry lose a change that the
 *                    node has known to be final.
 *     lost edit      A local edit stays on the node's disk until it is part of a final generation.
 *     other history  A change that a split-off node made alone never reaches the cluster.
 *     missed node    A change of the keys or the node list becomes final only after every
 *                    remaining node has installed it.
 *     broken change  A change with which the registry fails never becomes final.
 *     write order    Root records a generation before it writes the files, and records the end of
 *                    the installation after them. Each file is synced before it is put in place.
 *
 * ledger.h, voting.h and root.c check the rules of the protocol from which these promises follow.
 */
#ifndef TESTS_SIMULATION_INVARIANTS_H
#define TESTS_SIMULATION_INVARIANTS_H

#include "tests/supervisord/simulation/config.h"

/* What is known about the cluster. Each `unsigned` is a set of machines. */
struct sim_history {
    uint64_t serial;             /* Of the newest generation. */
    unsigned members, witnesses; /* Its node list. */
    uint64_t keys_hash;
    struct sim_marks acknowledged;
    struct sim_marks foreign_marks; /* Acknowledged on a node that was split off. */
    unsigned foreign;               /* These have left the history, and are not checked. */
    unsigned must_join;             /* These cannot be expected to catch up by themselves. */
    unsigned may_be_outdated;       /* Nor can these, if their keys or node list are outdated. */
    /* Until the survivors have met, each one's forced generation lacks what only the other has. */
    bool is_being_forced;
    /* Restored disks have made nodes forget their votes, so two histories are unavoidable. */
    bool may_have_forked;
};

extern struct sim_history sim_history;

/* Call after every step. */
void sim_invariants_check(void);

/* Call when a registry has started. */
void sim_invariants_check_registry(const struct sim_machine *machine, const char *config);

/* Call when a command has succeeded that needs a majority. `earlier` were acknowledged before it. */
void sim_invariants_acknowledge(const struct sim_machine *machine, struct sim_marks earlier,
                                unsigned mark);

void sim_invariants_add_edit(const struct sim_machine *machine, enum sim_file file, unsigned mark);
bool sim_invariants_has_edit(const struct sim_machine *machine, enum sim_file file);
void sim_invariants_forget_edits(const struct sim_machine *machine);

/* Call when a machine's state was legitimately replaced: by a restore, a wipe or a join. */
void sim_invariants_forget_state(const struct sim_machine *machine);

/* Continues the history from these machines alone. What none of them has installed is lost. */
void sim_invariants_keep_only(unsigned survivors);

#endif
