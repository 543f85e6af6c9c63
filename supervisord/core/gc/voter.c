/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/gc/voter.h"

#include <errno.h>
#include <string.h>

#include "supervisord/core/gc/precondition.h"

static bool has_marker_for(const struct gc_voter *voter, const char *registry)
{
    const struct gc_request *removal = &voter->removal_marker.request_to_persist;

    return removal->id != 0 && strcmp(removal->registry, registry) == 0;
}

static void publish_marker(const struct gc_voter *voter)
{
    const struct gc_request *removal = &voter->removal_marker.request_to_persist;

    voter->core->world.gc_removal_name_hash =
        removal->id != 0 ? peer_status_hash_name(removal->registry) : 0;
    voter->core->needs_reconcile = true;
}

static void set_marker(struct gc_voter *voter, const struct gc_request *request,
                       struct monotime now)
{
    gc_marker_update(&voter->removal_marker, request, now);
    publish_marker(voter);
}

/* The vote counts once the marker is on disk, or the disk is full: gc may be needed to free it. */
static int record_removal(struct gc_voter *voter, const struct gc_request *request,
                          struct monotime now, struct err *err)
{
    struct gc_marker *marker = &voter->removal_marker;

    if (!has_marker_for(voter, request->registry))
        set_marker(voter, request, now);
    const int error = marker->error;
    if (gc_marker_is_written(marker) || error == ENOSPC || error == EDQUOT)
        return 0;
    set_marker(voter, &marker->request_to_persist, now);
    return err_set(err, EAGAIN, "cannot record the start of the deletions in %s: %s", marker->dir,
                   error != 0 ? strerror(error) : "the disk is slow");
}

static enum gc_lease_vote check_registry(struct gc_voter *voter, const struct gc_request *request,
                                         struct err *err)
{
    struct core *core = voter->core;
    struct world_registry *registry = world_find_registry(&core->world, request->registry);
    const struct gc_request *removal = &voter->removal_marker.request_to_persist;
    int r = gc_precondition_check(core, request, err);

    if (r == 0 && removal->id != 0 && !has_marker_for(voter, request->registry) &&
        world_find_registry(&core->world, removal->registry))
        r = err_set(err, EBUSY, "the interrupted gc of registry \"%s\" must be finished first",
                    removal->registry);
    if (r == -ENODATA)
        return GC_LEASE_VOTE_ABSTAINED;
    if (r < 0)
        return r == -EAGAIN ? GC_LEASE_VOTE_POSTPONED : GC_LEASE_VOTE_REFUSED;
    if (!registry->may_use_cache)
        return GC_LEASE_VOTE_GRANTED;
    registry->must_stop_using_cache = core->needs_reconcile = true;
    (void)err_set(err, EAGAIN, "a registry process still has an in-memory cache; %s",
                  operator_is_paused(&core->world.overrides, core->world.wall_ns)
                      ? "its restart waits for reghactl resume"
                      : "it is being replaced, and exits after its last transfer");
    return GC_LEASE_VOTE_CACHE_IN_USE;
}

enum gc_lease_vote gc_voter_vote(struct gc_voter *voter, const struct gc_request *request,
                                 size_t sender, struct monotime now, struct err *err)
{
    const struct world *world = &voter->core->world;
    struct world_registry *registry = world_find_registry(world, request->registry);

    if (request->kind == GC_REQUEST_END_REMOVAL) {
        if (request->id == voter->grant.job_id && has_marker_for(voter, request->registry))
            set_marker(voter, NULL, now);
        return GC_LEASE_VOTE_GRANTED;
    }
    if (request->duration_ns == 0) {
        gc_lease_release(&voter->grant, request->id);
        if (registry)
            world_gc_record_outcome(&registry->gc, request->outcome, world->wall_ns);
        if (registry && request->broken_tags.is_known)
            registry->gc.broken_tags = request->broken_tags;
        return GC_LEASE_VOTE_GRANTED;
    }
    /* The job's deletions must not rely on mount options that were read before it began. */
    if (registry && request->id != voter->grant.job_id)
        probe_set_run_probe_now(world->probes, registry->settings.directory_probe_name, now);
    const bool has_vote = gc_lease_grant(&voter->grant, request->id, now);
    if (has_vote) {
        voter->holder_index = sender;
        snprintf(voter->holder_name, sizeof(voter->holder_name), "%s",
                 sender < world->node_count ? world->nodes[sender]->settings.name : "this one");
    }
    const enum gc_lease_vote vote = settings_is_local_node_witness(world->settings)
                                        ? GC_LEASE_VOTE_GRANTED
                                        : check_registry(voter, request, err);
    if (vote != GC_LEASE_VOTE_GRANTED)
        return vote;
    int r = has_vote ? 0
                     : err_set(err, EBUSY, "garbage collection is already running on node %s",
                               voter->holder_name);
    if (r == 0 && request->kind == GC_REQUEST_BEGIN_REMOVAL)
        r = record_removal(voter, request, now, err);
    return r == 0 ? GC_LEASE_VOTE_GRANTED : GC_LEASE_VOTE_ABSTAINED;
}

/* A witness cannot resume a removal, and may be the only node of a majority that knows of it. */
static bool is_removal_reported_by_witness(const struct world *world, const char *registry,
                                           struct monotime now)
{
    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];

        if (node->settings.is_witness && world_node_has_recent_status(node, now) &&
            node->status.gc_removal_name_hash == peer_status_hash_name(registry))
            return true;
    }
    return false;
}

bool gc_voter_is_removal_interrupted(const struct gc_voter *voter, const char *registry,
                                     struct monotime now)
{
    const struct world *world = &voter->core->world;
    const bool is_granted = gc_lease_is_granted(&voter->grant, now);

    if (settings_is_local_node_witness(world->settings))
        return false;
    if (has_marker_for(voter, registry))
        return !is_granted || voter->grant.job_id != voter->removal_marker.request_to_persist.id;
    return !is_granted && is_removal_reported_by_witness(world, registry, now);
}

void gc_voter_init(struct gc_voter *voter, struct core *core, const char *dir)
{
    *voter = (struct gc_voter){.core = core};
    gc_marker_init(&voter->removal_marker, core->loop, dir, "gc-removal");
    publish_marker(voter);
}

void gc_voter_fini(struct gc_voter *voter)
{
    gc_marker_fini(&voter->removal_marker);
}
