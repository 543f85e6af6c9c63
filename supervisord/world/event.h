/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * world_event - what happened on this node; journal.h adds to it.
 *
 * The newest are kept, in their order. Probes may change by the hundred: half of the places are for all
 * other events, so that the history still tells why an address moved.
 */
#ifndef SUPERVISORD_WORLD_EVENT_H
#define SUPERVISORD_WORLD_EVENT_H

#include "base/monotime.h"
#include "supervisord/settings/settings.h"

struct world;

#define WORLD_EVENTS 512 /* kept in memory */

enum world_event_kind {
    WORLD_EVENT_ROUTER,   /* a change of state */
    WORLD_EVENT_ADDRESS,  /* restored, conflict, cannot be set */
    WORLD_EVENT_PROBE,    /* health changed */
    WORLD_EVENT_REGISTRY, /* started, ready, died, refused */
    WORLD_EVENT_PROCESS,  /* of ours: lost, back */
    WORLD_EVENT_RELOAD,
    WORLD_EVENT_DECISION, /* of the role, with its inputs */
    WORLD_EVENT_NODE,     /* another one is heard, or silent */
    WORLD_EVENT_OPERATOR, /* people said something of this node */
    WORLD_EVENT_BREAKER,  /* a storage peer was cut off, or let go */
    WORLD_EVENT_BUNDLE,   /* published, refused, not confirmed */
    WORLD_EVENT_SHARE,    /* a node takes part in a shared port, or no longer */
    WORLD_EVENT_GC,       /* garbage was found, deleted, or left */
    WORLD_EVENT_KINDS,
};

struct world_event {
    uint64_t number; /* 1, 2, ... */
    int64_t wall_ns; /* CLOCK_REALTIME, to show people */
    struct monotime occurred_at;
    enum world_event_kind kind;
    char object[SETTINGS_NAME_BYTES]; /* name of router, probe, registry, process */
    char from[48], to[48];
    char text[280]; /* cause and evidence in words */
};

const char *world_event_kind_name(enum world_event_kind kind);

/* Take one in, with the next number. Returns it. */
struct world_event *world_event_add(struct world *world, const struct world_event *event);

/* The newest event that is kept and whose number is at most `number`; NULL: there is none. */
const struct world_event *world_event_at(const struct world *world, uint64_t number);

#endif
