/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * operator_save - reads the file of operator overrides, and writes it in a child because a disk may
 * be slow.
 *
 * One child at a time; a state that changes meanwhile is written by the next one. A write that
 * fails, for example because the disk is full, is repeated until it succeeds.
 */
#ifndef SUPERVISORD_CORE_STATE_OPERATOR_SAVE_H
#define SUPERVISORD_CORE_STATE_OPERATOR_SAVE_H

#include "base/os/work.h"
#include "supervisord/policy/operator.h"

#define OPERATOR_SAVE_PATH_BYTES 256

struct operator_save {
    struct loop *loop;
    char path[OPERATOR_SAVE_PATH_BYTES];
    struct work work;
    bool is_dirty;   /* what is to be written changed since the child began */
    bool has_failed; /* and that has been told */
    struct loop_timer retry_timer;
    struct operator_state state;
    /*
     * The last state is on the disk, or a negative errno: it cannot be written yet, which is told
     * once.
     */
    void (*done)(void *owner, int result, struct monotime now);
    void *owner;
};

/*
 * `path` is a file of the state directory. A missing one is a node that is ready; one that cannot
 * be understood is told in `err` and taken as ready, too.
 */
int operator_save_read(const char *path, struct operator_state *ret_state, struct err *err);

/* Replaces the file whole, and syncs it: what an operator said survives a power cut. */
int operator_save_write(const char *path, const struct operator_state *state, struct err *err);

void operator_save_init(struct operator_save *save, struct loop *loop, const char *path);
void operator_save_fini(struct operator_save *save); /* waits for a child that is at work */

/* Have this written; `done` is called later, for all that is given until then. */
void operator_save_submit(struct operator_save *save, const struct operator_state *state,
                          struct monotime now);

#endif
