/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * supervisor - manages all registries on this host, including removed ones that are still stopping.
 *
 * At startup it adopts the registries that the previous launcher left running. Each registry stays
 * in its last desired state until reghad sends a new one, even while reghad is not running.
 */
#ifndef REGISTRY_LAUNCHER_SUPERVISOR_H
#define REGISTRY_LAUNCHER_SUPERVISOR_H

#include "registry-launcher/instance.h"

struct registry_supervisor {
    const struct registry_launcher_context *context;
    struct registry_instance *instances[REGISTRY_INSTANCES_MAX];
    size_t count;
    struct loop_timer periodic_check_timer;
    void *owner;
    void (*on_stopped)(void *owner); /* NULL until a stop is requested. */
};

/* Initializes the supervisor and adopts running registries. Returns 0 or a negative errno. */
int registry_supervisor_init(struct registry_supervisor *supervisor,
                             const struct registry_launcher_context *context, struct err *err);
/* Accepts a zeroed struct. */
void registry_supervisor_fini(struct registry_supervisor *supervisor);

/*
 * The desired state of several registries. If `is_partial` is set, registries that are not listed
 * stay unchanged. `is_first_since_connect` marks the first such list since reghad connected. An
 * invalid entry is logged and ignored.
 */
struct registry_supervisor_desired_state_list {
    const struct registry_desired_state *const *desired_states;
    size_t count;
    bool is_partial;
    bool is_first_since_connect;
};

void registry_supervisor_set_desired_states(
    struct registry_supervisor *supervisor,
    const struct registry_supervisor_desired_state_list *desired_state_list, struct monotime now);

/* Returns NULL if there is no such registry. */
struct registry_instance *
registry_supervisor_find_instance(const struct registry_supervisor *supervisor, const char *name);

/*
 * Stops all registries and ignores later changes of the desired state. Calls on_stopped() once,
 * when all registries have exited.
 */
void registry_supervisor_stop(struct registry_supervisor *supervisor, void *owner,
                              void (*on_stopped)(void *owner), struct monotime now);

/* Formats a status line such as "2 running, 1 stopped". */
void registry_supervisor_format_summary(const struct registry_supervisor *supervisor, char *text,
                                        size_t size_bytes);

#endif
