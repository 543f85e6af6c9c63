/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc/voter - casts this node's vote on the lease of a collector on any node (policy/gc_lease.h).
 *
 * The voter also records in a marker file that a removal has begun, so that the node resumes it even
 * after all nodes have lost power.
 */
#ifndef SUPERVISORD_CORE_GC_VOTER_H
#define SUPERVISORD_CORE_GC_VOTER_H

#include "supervisord/core/gc/marker.h"
#include "supervisord/core/state/state.h"
#include "supervisord/policy/gc_lease.h"

struct gc_voter {
    struct core *core;
    struct gc_lease_grant grant;
    size_t holder_index; /* The node whose job has or last had the vote. */
    char holder_name[SETTINGS_NAME_BYTES];
    struct gc_marker removal_marker;
};

/* `dir` is the directory of the marker file and remains owned by the caller. */
void gc_voter_init(struct gc_voter *voter, struct core *core, const char *dir);
void gc_voter_fini(struct gc_voter *voter);

/* Executes a request of the node with index `sender`. Unless the vote is GRANTED, `err` has the reason. */
enum gc_lease_vote gc_voter_vote(struct gc_voter *voter, const struct gc_request *request,
                                 size_t sender, struct monotime now, struct err *err);

/* Whether a removal in this registry has begun, and its own job no longer has this node's vote. */
bool gc_voter_is_removal_interrupted(const struct gc_voter *voter, const char *registry,
                                     struct monotime now);

#endif
