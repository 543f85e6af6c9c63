/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * oom - finds the processes that the kernel has killed for lack of memory.
 *
 * Pure: no I/O, clock or global state. Only the kernel's log names the victim, and reading it needs
 * a privilege. A unit's own counter disappears with its cgroup when systemd restarts the unit. So a
 * process counts as the victim if it ends just after the host's counter has risen.
 */
#ifndef SUPERVISORD_POLICY_OOM_OOM_H
#define SUPERVISORD_POLICY_OOM_OOM_H

#include <stddef.h>

#include "base/monotime.h"

#define OOM_NAME_BYTES    56
#define OOM_PROCESSES_MAX 512 /* nginx has one per CPU. */
#define OOM_VICTIMS_MAX   16
/* The kernel counts a kill before the victim has released its memory. */
#define OOM_EXIT_DELAY_NS (5 * NS_PER_S)

/* Helper processes end all the time, so a unit that has them needs the longer warm-up. */
#define OOM_SERVER_WARM_UP_SAMPLES 1
#define OOM_HELPER_WARM_UP_SAMPLES 60

struct oom_sample {
    size_t process_count;
    struct oom_process {
        char name[OOM_NAME_BYTES];
        int64_t pid;
        unsigned warm_up_count; /* Further samples that it must survive before its end counts. */
    } processes[OOM_PROCESSES_MAX];
};

struct oom_history {
    uint64_t kill_count;        /* The host's counter. */
    uint64_t unexplained_count; /* Recent kills without a victim. */
    struct monotime counted_at; /* When the counter last rose. */
    uint8_t victim_count;
    struct oom_victim {
        char name[OOM_NAME_BYTES];
        struct monotime killed_at; /* The latest kill of a process with this name. */
    } victims[OOM_VICTIMS_MAX];
};

/* Ignores PID 0, a PID that the sample already has, and processes beyond the limit. */
void oom_add_process(struct oom_sample *sample, const char *name, int64_t pid,
                     unsigned warm_up_count);

/*
 * Records the victims among the processes that `current` lacks. Read `kill_count` after taking
 * `current`. Returns whether the history's counter or victims have changed.
 */
bool oom_update(struct oom_history *history, const struct oom_sample *previous,
                struct oom_sample *current, uint64_t kill_count, struct monotime now);

#endif
