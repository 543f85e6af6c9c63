/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc/precondition - checks whether, as far as this node knows, a collector may write to the storage.
 */
#ifndef SUPERVISORD_CORE_GC_PRECONDITION_H
#define SUPERVISORD_CORE_GC_PRECONDITION_H

#include "supervisord/core/state/state.h"

/*
 * Fills in a gc request with this node's values: the registry name, the digest of its configuration
 * bundle, and the digest of the node list.
 */
void gc_precondition_fill_request(const struct world *world, const struct world_registry *registry,
                                  struct gc_request *request);

/*
 * Sets the request's `storage_hash` if the registry runs with the request's bundle. That can be some
 * time after the start of a job, because the nodes restart their registries in turn.
 */
void gc_precondition_fill_storage_hash(const struct core *core, struct gc_request *request);

/*
 * Returns 0 if all preconditions are met, or a negative errno with the reason in `err`: -EAGAIN if
 * the cause may be brief, and -ENODATA if this node lacks the data for the check.
 */
int gc_precondition_check(const struct core *core, const struct gc_request *request,
                          struct err *err);

/* The additional preconditions on the collector's own node. Returns like gc_precondition_check(). */
int gc_precondition_check_start(const struct world *world, const struct world_registry *registry,
                                struct err *err);

/* Like gc_precondition_check_start(), but also fails if the collector would miss a replica. */
int gc_precondition_check_schedule(const struct world *world, const struct world_registry *registry,
                                   struct monotime now, struct err *err);

/*
 * Fails if a storage node is down, or might be down unnoticed. `is_confirmed` vouches for the nodes
 * of an external store. Also starts Garage's health probe, so that the next call has a recent
 * result.
 */
int gc_precondition_check_storage_nodes(const struct world *world,
                                        const struct world_registry *registry, bool is_confirmed,
                                        struct monotime now, struct err *err);

/* Fails if a storage node is down, stale or unable to write. Also starts Garage's health probe. */
int gc_precondition_check_replicas(const struct world *world, const struct world_registry *registry,
                                   struct monotime now, struct err *err);

#endif
