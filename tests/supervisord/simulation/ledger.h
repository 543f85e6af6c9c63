/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ledger - follows the vote records that would survive a power failure, and what is true of each
 * version. It checks these invariants:
 *
 *     damaged record  A vote record is complete on the disk, with the bundles that it names.
 *     withdrawn vote  Its vote and its current version only advance.
 */
#ifndef TESTS_SIMULATION_LEDGER_H
#define TESTS_SIMULATION_LEDGER_H

#include <inttypes.h>

#include "tests/supervisord/simulation/daemon.h"

/* Each `unsigned` is a set of machines. A machine stays in it even if it loses its disk. */
struct sim_version {
    struct bundle_consensus_version version;
    unsigned voters;          /* These have had a durable vote for it. */
    unsigned holders;         /* These have had it as their durable current version. */
    unsigned settled_holders; /* These were able to vote at that time, and had no newer vote. */
    unsigned stable_on;       /* These have rightly found it stable. */
    unsigned installed_on;
    bool is_committed;
};

/* Creates the entry if the version is new. */
struct sim_version *sim_ledger_get_version(enum sim_agreement agreement,
                                           const struct bundle_consensus_version *version);

/* Root knows a generation by its digest, which reghad may commit under several numbers. */
struct sim_generation {
    unsigned stable_on, installed_on;
};

struct sim_generation sim_ledger_find_generation(const char *digest);

bool sim_ledger_is_same(const struct bundle_consensus_version *a,
                        const struct bundle_consensus_version *b);

/* Returns the durable record. Its vote_record_id is 0 if there is none. */
const struct bundle_consensus_node_report *sim_ledger_get_record(const struct sim_machine *machine,
                                                                 enum sim_agreement agreement);

/* Whether a running program would find a record, durable or not. */
bool sim_ledger_has_record_file(const struct sim_machine *machine, enum sim_agreement agreement);

/* Whether a report counts towards the stability of its current version. */
bool sim_ledger_is_settled(const struct bundle_consensus_node_report *report);

/* Ends the run if `next` takes back something that `saved` has promised. */
void sim_ledger_check_advance(const struct sim_machine *machine,
                              const struct bundle_consensus_node_report *saved,
                              const struct bundle_consensus_node_report *next);

/* Reads the records that have changed. */
void sim_ledger_update(const struct sim_machine *machine);

/* Call when the machine's records may legitimately have gone back. */
void sim_ledger_forget_records(const struct sim_machine *machine);

#endif
