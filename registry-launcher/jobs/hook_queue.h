/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hook_queue - which of the hooks of a virtual router or registry is to run, and for which change.
 *
 * Pure. One at a time, in the order of the list. The newest change wins: changes between it and the
 * one that is being told are dropped, and counted. A change that all programs were told is not told
 * again after a restart of the launcher.
 */
#ifndef REGISTRY_LAUNCHER_JOBS_HOOK_QUEUE_H
#define REGISTRY_LAUNCHER_JOBS_HOOK_QUEUE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A change is the new state and its time. */
struct registry_hook_change {
    uint8_t state; /* 0: none */
    int64_t since_ns;
};

struct registry_hook_queue {
    struct registry_hook_change latest;  /* the newest */
    struct registry_hook_change current; /* being told, or told to the end */
    size_t program_count;                /* of the list, for this change */
    size_t program_index;                /* the program that runs, or is next */
    bool is_running;
    bool is_done; /* all programs were told `told` */
    uint32_t coalesced;
};

/* `told`: by the launcher before this one, or none. */
void registry_hook_queue_init(struct registry_hook_queue *queue,
                              struct registry_hook_change current);

void registry_hook_queue_push(struct registry_hook_queue *queue,
                              struct registry_hook_change change);

/*
 * True: program `ret_at`, of `programs`, is to run for queue->told, and counts as running from then
 * on. Call it when a change is wanted or a program has ended.
 */
bool registry_hook_queue_next(struct registry_hook_queue *queue, size_t program_count,
                              size_t *ret_index);

/* The program that ran has ended, or could not be started. */
void registry_hook_queue_exited(struct registry_hook_queue *queue);

/* Nothing runs and nothing is to. */
bool registry_hook_queue_is_idle(const struct registry_hook_queue *queue);

#endif
