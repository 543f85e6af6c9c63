/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * jobs/hook_queue - decides which hook program of a virtual router or registry runs next, and for
 * which state change.
 *
 * Pure: no I/O, clock or global state. On a state change the programs run one at a time, in list
 * order. If several changes occur while a program runs, only the newest is kept; the others are
 * dropped and counted. If all programs have run for a change, they do not run for it again after
 * the launcher restarts.
 */
#ifndef REGISTRY_LAUNCHER_JOBS_HOOK_QUEUE_H
#define REGISTRY_LAUNCHER_JOBS_HOOK_QUEUE_H

#include <stddef.h>
#include <stdint.h>

/* A state change of a virtual router or registry, identified by the new state and its time. */
struct registry_hook_state_change {
    uint8_t state; /* The new state (REGISTRY_HOOK_*); 0 if there is no change. */
    int64_t changed_at_ns;
};

struct registry_hook_queue {
    struct registry_hook_state_change latest_change; /* The newest state change. */
    /* The state change for which the hook programs are running or last ran. */
    struct registry_hook_state_change current_change;
    size_t program_count; /* Number of hook programs to run for `current_change`. */
    size_t program_index; /* Index of the running or next program. */
    bool is_program_running;
    bool have_all_programs_run; /* All hook programs have run for `current_change`. */
    uint32_t skipped_change_count;
};

/*
 * Initializes the queue. `completed_change` is the last state change for which the previous
 * launcher process ran the hooks, or zero.
 */
void registry_hook_queue_init(struct registry_hook_queue *queue,
                              struct registry_hook_state_change completed_change);

void registry_hook_queue_push(struct registry_hook_queue *queue,
                              struct registry_hook_state_change change);

/*
 * Returns true if another hook program is due for queue->current_change. If so, stores its index in
 * `ret_index` and marks it as running. Call this after adding a state change and after a program
 * has exited.
 */
bool registry_hook_queue_next_program(struct registry_hook_queue *queue, size_t program_count,
                                      size_t *ret_index);

/* Records that the running program has exited or could not be started. */
void registry_hook_queue_record_exit(struct registry_hook_queue *queue);

/* Returns true if no program is running or pending. */
bool registry_hook_queue_is_idle(const struct registry_hook_queue *queue);

#endif
