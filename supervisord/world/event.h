/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * event - the history of events on this node; journal.h adds to it.
 *
 * The newest events are kept in order. Probes can produce hundreds of events, so half of the slots
 * are reserved for other kinds. The history therefore still shows why an address moved.
 */
#ifndef SUPERVISORD_WORLD_EVENT_H
#define SUPERVISORD_WORLD_EVENT_H

#include "base/monotime.h"
#include "supervisord/settings/settings.h"

struct world;

#define WORLD_EVENTS_MAX 512 /* Number of events kept in memory. */

enum world_event_kind {
    WORLD_EVENT_ROUTER,   /* A router changed its state. */
    WORLD_EVENT_ADDRESS,  /* An address was restored, is in conflict, or cannot be set. */
    WORLD_EVENT_PROBE,    /* A probe's health changed. */
    WORLD_EVENT_REGISTRY, /* A registry started, became ready, died, or was not allowed to start. */
    WORLD_EVENT_PROCESS,  /* A regha process disconnected or came back. */
    WORLD_EVENT_RELOAD,
    /* Reghad decided whether this node may become Active; the event lists the decision's inputs. */
    WORLD_EVENT_ELIGIBILITY_DECISION,
    WORLD_EVENT_NODE,              /* Another node became reachable or unreachable. */
    WORLD_EVENT_OPERATOR_OVERRIDE, /* An operator changed an override on this node. */
    WORLD_EVENT_CIRCUIT_BREAKER,   /* A storage peer's circuit breaker opened or closed. */
    WORLD_EVENT_CONFIG_BUNDLE, /* A configuration bundle was published, refused or not confirmed. */
    WORLD_EVENT_LB_PORT,       /* A node joined or left the load balancing of a port. */
    WORLD_EVENT_GC,            /* Garbage collection found, deleted or kept unreferenced blobs. */
    WORLD_EVENT_KIND_COUNT,
};

struct world_event {
    uint64_t number; /* Sequence number, starting at 1. */
    int64_t wall_ns; /* CLOCK_REALTIME, for display. */
    struct monotime occurred_at;
    enum world_event_kind kind;
    /* Name of the router, probe, registry or process, or a storage node's address and port. */
    char object_name[64];
    char from_state[48], to_state[48];
    char text[280]; /* Description of the event's cause. */
};

const char *world_event_kind_name(enum world_event_kind kind);

/* Stores a copy of the event with the next sequence number, and returns the copy. */
struct world_event *world_event_add(struct world *world, const struct world_event *event);

/*
 * Returns the newest retained event whose sequence number is at most `max_sequence_number`, or
 * NULL.
 */
const struct world_event *world_event_find(const struct world *world, uint64_t max_sequence_number);

#endif
