/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * state/operator_save - reads the file of operator overrides, and writes it in a child because a disk may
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
    bool is_dirty;   /* The state has changed since the child started. */
    bool has_failed; /* The last write failed, and that has been reported. */
    struct loop_timer retry_timer;
    struct operator_state state;
    /*
     * Called with 0 once the latest state is on disk, or once with a negative errno if it cannot be
     * written yet.
     */
    void (*on_done)(void *owner, int result, struct monotime now);
    void *owner;
};

/*
 * Reads the overrides from `path` in the state directory. A missing file means the node is ready.
 * An invalid file is reported in `err` and also treated as ready.
 */
int operator_save_read(const char *path, struct operator_state *ret_state, struct err *err);

/* Replaces the file atomically and syncs it, so that the overrides survive a power failure. */
int operator_save_write(const char *path, const struct operator_state *state, struct err *err);

void operator_save_init(struct operator_save *save, struct loop *loop, const char *path);
void operator_save_fini(struct operator_save *save); /* Waits for a running child. */

/*
 * Schedules a write of `state`. `done` is called later, once for all states submitted until then.
 */
void operator_save_submit(struct operator_save *save, const struct operator_state *state,
                          struct monotime now);

#endif
