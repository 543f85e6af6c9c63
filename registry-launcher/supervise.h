/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * supervise - all registries of this host: those in the set of goals, and those on their way out.
 *
 * Begins with what the launcher before this one left running. Without new goals nothing changes: a
 * registry is kept as it was wanted last, also while reghad is away.
 */
#ifndef REGISTRY_LAUNCHER_SUPERVISE_H
#define REGISTRY_LAUNCHER_SUPERVISE_H

#include "registry-launcher/instance.h"

struct registry_supervise;

/* Adopts what runs. Returns 0 or a negative errno. */
int registry_supervise_new(const struct registry_context *context,
                           struct registry_supervise **ret_supervise, struct err *err);
void registry_supervise_free(struct registry_supervise *supervise);

/*
 * The set of goals; `partial`: only these objects, the others stay. `first`: of a new sender. A
 * goal that makes no sense is logged and passed over, its registry stays as it is.
 */
struct registry_supervise_set {
    const struct registry_goal *const *goals;
    size_t count;
    bool partial;
    bool is_first;
};

void registry_supervise_set_goals(struct registry_supervise *supervise,
                                  const struct registry_supervise_set *set, struct monotime now);

/* NULL: there is none. */
struct registry_instance *registry_supervise_find(const struct registry_supervise *supervise,
                                                  const char *name);

/* Stop every registry; stopped() is called once, when none is left. No goal counts from now on. */
void registry_supervise_stop(struct registry_supervise *supervise, void *owner,
                             void (*stopped)(void *owner), struct monotime now);

size_t registry_supervise_count(const struct registry_supervise *supervise);
const struct registry_instance *registry_supervise_at(const struct registry_supervise *supervise,
                                                      size_t i);

/* "2 running, 1 stopped" for a status line. */
void registry_supervise_summary(const struct registry_supervise *supervise, char *text,
                                size_t size_bytes);

#endif
