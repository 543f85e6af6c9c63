/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/oom/oom.h"

#include <stdio.h>
#include <string.h>

#include "base/macro.h"

static struct oom_process *find_process(struct oom_sample *sample, int64_t pid)
{
    for (size_t i = 0; i < sample->process_count; i++)
        if (sample->processes[i].pid == pid)
            return &sample->processes[i];
    return NULL;
}

void oom_add_process(struct oom_sample *sample, const char *name, int64_t pid,
                     unsigned warm_up_count)
{
    if (pid == 0 || sample->process_count == OOM_PROCESSES_MAX || find_process(sample, pid))
        return;
    struct oom_process *process = &sample->processes[sample->process_count++];
    *process = (struct oom_process){.pid = pid, .warm_up_count = warm_up_count};
    snprintf(process->name, sizeof(process->name), "%s", name);
}

/* Returns the entry of that name, a new one, or else the oldest. */
static struct oom_victim *choose_entry(struct oom_history *history, const char *name)
{
    struct oom_victim *oldest = &history->victims[0];

    for (size_t i = 0; i < history->victim_count; i++) {
        struct oom_victim *victim = &history->victims[i];

        if (strcmp(victim->name, name) == 0)
            return victim;
        if (victim->killed_at.ns < oldest->killed_at.ns)
            oldest = victim;
    }
    return history->victim_count < OOM_VICTIMS_MAX ? &history->victims[history->victim_count++]
                                                   : oldest;
}

bool oom_update(struct oom_history *history, const struct oom_sample *previous,
                struct oom_sample *current, uint64_t kill_count, struct monotime now)
{
    const bool has_count_risen = kill_count > history->kill_count;
    uint64_t found_count = 0;

    if (has_count_risen) {
        history->unexplained_count += kill_count - history->kill_count;
        history->kill_count = kill_count;
        history->counted_at = now;
    }
    for (size_t i = 0; i < previous->process_count; i++) {
        const struct oom_process *process = &previous->processes[i];
        struct oom_process *survivor = find_process(current, process->pid);

        if (survivor) {
            const unsigned count = MIN(process->warm_up_count, survivor->warm_up_count);

            survivor->warm_up_count = count > 0 ? count - 1 : 0;
        } else if (process->warm_up_count == 0 && history->unexplained_count > 0) {
            struct oom_victim *victim = choose_entry(history, process->name);

            memcpy(victim->name, process->name, sizeof(victim->name));
            victim->killed_at = now;
            found_count++;
        }
    }
    history->unexplained_count -= MIN(found_count, history->unexplained_count);
    /* This comes last, because a lack of memory can also delay the sample. */
    if (monotime_since(history->counted_at, now) >= OOM_EXIT_DELAY_NS)
        history->unexplained_count = 0;
    return has_count_risen || found_count > 0;
}
