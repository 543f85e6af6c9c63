/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * supervise - manages all registries on this host, including removed ones that are still stopping.
 *
 * At startup it adopts the registries that the previous launcher left running. Each registry stays
 * in its last requested state until a new goal arrives, even while reghad is not running.
 */
#ifndef REGISTRY_LAUNCHER_SUPERVISE_H
#define REGISTRY_LAUNCHER_SUPERVISE_H

#include "registry-launcher/instance.h"

struct registry_supervise;

/* Creates the supervisor and adopts running registries. Returns 0 or a negative errno. */
int registry_supervise_new(const struct registry_context *context,
                           struct registry_supervise **ret_supervise, struct err *err);
void registry_supervise_free(struct registry_supervise *supervise);

/*
 * The desired state of several registries. If `partial` is set, registries that are not listed stay
 * unchanged. `is_first` marks the first such set on a connection. An invalid entry is logged and
 * ignored.
 */
struct registry_supervise_set {
    const struct registry_goal *const *goals;
    size_t count;
    bool partial;
    bool is_first;
};

void registry_supervise_set_goals(struct registry_supervise *supervise,
                                  const struct registry_supervise_set *set, struct monotime now);

/* Returns NULL if there is no such registry. */
struct registry_instance *registry_supervise_find(const struct registry_supervise *supervise,
                                                  const char *name);

/*
 * Stops all registries and ignores later changes of the desired state. Calls stopped() once, when
 * all registries have exited.
 */
void registry_supervise_stop(struct registry_supervise *supervise, void *owner,
                             void (*stopped)(void *owner), struct monotime now);

size_t registry_supervise_count(const struct registry_supervise *supervise);
const struct registry_instance *registry_supervise_at(const struct registry_supervise *supervise,
                                                      size_t i);

/* Formats a status line such as "2 running, 1 stopped". */
void registry_supervise_summary(const struct registry_supervise *supervise, char *text,
                                size_t size_bytes);

#endif
