/* SPDX-License-Identifier: GPL-2.0-or-later */
/* service - whether a registry's clients can pull and push, from the client check and the probes. */
#ifndef SUPERVISORD_WORLD_SERVICE_H
#define SUPERVISORD_WORLD_SERVICE_H

#include "supervisord/world/world.h"

enum world_service_state {
    WORLD_SERVICE_UNKNOWN,
    WORLD_SERVICE_WORKS,
    WORLD_SERVICE_UNRELIABLE, /* The nodes' results differ. */
    WORLD_SERVICE_REFUSED,    /* The registry is read-only. */
    WORLD_SERVICE_FAILS,
};

/* What real clients get on any node. */
enum world_service_clients {
    WORLD_SERVICE_CLIENTS_SERVED,
    WORLD_SERVICE_CLIENTS_REFUSED,
    WORLD_SERVICE_CLIENTS_FAILING,
    WORLD_SERVICE_CLIENTS_COUNT,
};

struct world_service {
    enum world_service_state pulls, pushes;
    const char *pull_step, *push_step; /* The step that does not work, or NULL if none is known. */
    enum world_service_clients pull_clients, push_clients;
};

struct world_service world_service_evaluate(const struct world *world,
                                            const struct world_registry *registry,
                                            struct monotime now);

/* Completes the sentence "Pulls ..." or "Pushes ...". */
const char *world_service_describe(enum world_service_state state,
                                   enum world_service_clients clients);

#endif
