/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc/pause_fsm - the state machine that pauses and resumes this node's registry for a garbage
 * collector on any node.
 *
 *     RUNNING -> DROPPING_SYNS -> STOPPING -> PAUSED -> RESUMING -> RUNNING
 *
 * - DROPPING_SYNS: regha-net starts to delay new connections by dropping their SYNs (SYN hold).
 * - STOPPING: the registry finishes its requests.
 * - RESUMING: new connections stay delayed until the registry is ready again.
 *
 * A pause that only makes the registry read-only does not delay connections. There is one pause at
 * a time, and it ends automatically at its deadline. After GC_REQUEST_EXTEND_PAUSE_UNTIL_RECOVERED,
 * the deadline leads to AWAITING_RECOVERY instead, in which the registry is read-only.
 *
 * This module only sets `gc_pause` in reghad's state; reconcile_run() sends the resulting desired
 * state. The launcher never starts a stopped registry by itself, so the node stays paused while
 * reghad is down. After a restart, reghad restores the pause from a marker file
 * (gc/pause_marker.h).
 */
#ifndef SUPERVISORD_CORE_GC_PAUSE_FSM_H
#define SUPERVISORD_CORE_GC_PAUSE_FSM_H

#include "supervisord/core/state/state.h"

/* Callback with the result of a pause or resume request. `error_text` is empty on success. */
typedef void gc_pause_fsm_reply_handler(void *owner, uint64_t call_id, const char *error_text);

struct gc_pause_fsm_requester {
    gc_pause_fsm_reply_handler *on_reply; /* Called exactly once, possibly immediately. */
    void *owner;
    uint64_t call_id;
};

/*
 * Creates the gc pause state machine. Call before any desired state is sent to the other processes.
 * `dir` is the directory of the pause marker file and remains owned by the caller. Returns NULL if
 * out of memory.
 */
struct gc_pause_fsm *gc_pause_fsm_new(struct core *core, const char *dir, struct monotime now);
void gc_pause_fsm_free(struct gc_pause_fsm *fsm); /* Accepts NULL. */

void gc_pause_fsm_handle_request(struct gc_pause_fsm *fsm, const struct gc_request *request,
                                 struct gc_pause_fsm_requester requester, struct monotime now);

/*
 * Makes the registry read-only if a peer reports a pause that needs a recovery and that this node
 * does not know, as after `node add`. This node then waits and recovers like one that took part.
 */
void gc_pause_fsm_adopt_peer_pause(struct gc_pause_fsm *fsm, struct monotime now);

/* Resumes pushes, because a recovery of this pause has succeeded on this node. */
void gc_pause_fsm_finish_recovery(struct gc_pause_fsm *fsm, uint64_t pause_id, struct monotime now);

/* Advances the gc pause state machine. Called by the module's own timer. */
void gc_pause_fsm_step(struct gc_pause_fsm *fsm, struct monotime now);

#endif
