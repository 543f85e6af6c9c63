/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * stop - stops an old registry and its proxy for good, and starts them again.
 *
 * Neither changes the registry's own files. Both can be repeated after an interruption.
 */
#ifndef SUPERVISORD_SETUP_ADOPT_SOURCE_STOP_H
#define SUPERVISORD_SETUP_ADOPT_SOURCE_STOP_H

#include <stdio.h>

#include "base/err.h"

#define SETUP_STOP_ACTIONS_MAX 6

/* The record stores these numbers. */
enum setup_stop_kind {
    SETUP_STOP_UNIT,           /* Stops a unit, and keeps anything from starting it. */
    SETUP_STOP_UNIT_AT_BOOT,   /* Only keeps it from starting. */
    SETUP_STOP_RESTART_POLICY, /* Removes a container's. */
    SETUP_STOP_CONTAINER,
    SETUP_STOP_CONTAINER_OF_UNIT, /* Like SETUP_STOP_CONTAINER, but the unit starts it again. */
    SETUP_STOP_NGINX_SITE,        /* Hides the site's file from nginx. */
    SETUP_STOP_KIND_COUNT,
};

struct setup_stop_action {
    enum setup_stop_kind kind;
    char name[512]; /* Of the unit, the container or the file. */
    char engine[16], restart_policy[32];
};

struct setup_stop {
    size_t action_count;
    struct setup_stop_action actions[SETUP_STOP_ACTIONS_MAX];
    char manual_steps[1024]; /* What only the operator can do, as indented lines. */
};

/* Appends an action, which the caller completes. Returns NULL if the name is too long. */
struct setup_stop_action *setup_stop_add(struct setup_stop *stop, enum setup_stop_kind kind,
                                         const char *name, struct err *err);

__attribute__((format(printf, 2, 3))) void setup_stop_add_manual_step(struct setup_stop *stop,
                                                                      const char *format, ...);

void setup_stop_append(struct setup_stop *stop, const struct setup_stop *other);

/* Whether an action stops a unit or a container. */
bool setup_stop_ends_process(const struct setup_stop *stop);

void setup_stop_print_plan(const struct setup_stop *stop, FILE *out);
int setup_stop_run(const struct setup_stop *stop, struct err *err);

/* Continues after a failure, and returns the first one. */
int setup_stop_undo(const struct setup_stop *stop, struct err *err);
void setup_stop_print_undo_commands(const struct setup_stop *stop, FILE *out);

/* Prints an indented line for a shell. `words` ends with NULL. */
void setup_stop_print_command(const char *const *words, FILE *out);

#endif
