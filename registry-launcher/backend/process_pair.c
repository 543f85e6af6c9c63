/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/backend/process_pair.h"

#include <signal.h>
#include <string.h>

#define SECOND_CGROUP_SUFFIX "+2"

void registry_process_pair_init(struct registry_process_pair *pair, struct loop *loop,
                                const struct registry_backend_events *events,
                                const struct registry_backend_events *draining_events, void *owner)
{
    for (int i = 0; i < 2; i++)
        registry_exec_init(&pair->execs[i], loop, events, owner);
    pair->serving = &pair->execs[0];
    pair->draining = NULL;
    pair->draining_events = draining_events;
}

/* Returns the index of the slot that is not serving. */
static size_t other_index(const struct registry_process_pair *pair)
{
    return pair->serving == &pair->execs[0];
}

static bool has_second_suffix(const char *cgroup)
{
    const size_t length = strlen(cgroup), suffix_length = strlen(SECOND_CGROUP_SUFFIX);

    return length >= suffix_length &&
           strcmp(cgroup + length - suffix_length, SECOND_CGROUP_SUFFIX) == 0;
}

const char *registry_process_pair_suffix(const struct registry_process_pair *pair)
{
    const char *const other_cgroup = pair->execs[other_index(pair)].cgroup;

    if (other_cgroup[0] != '\0')
        return has_second_suffix(other_cgroup) ? "" : SECOND_CGROUP_SUFFIX;
    return has_second_suffix(pair->serving->cgroup) ? SECOND_CGROUP_SUFFIX : "";
}

int registry_process_pair_start(struct registry_process_pair *pair,
                                const struct registry_cgroups *cgroups,
                                const struct registry_backend_start *start, struct err *err)
{
    pair->serving->cgroup_suffix = registry_process_pair_suffix(pair);
    return registry_exec_start(pair->serving, cgroups, start, err);
}

void registry_process_pair_hand_over(struct registry_process_pair *pair)
{
    const struct registry_backend_events *const events = pair->serving->events;

    pair->draining = pair->serving;
    pair->draining->events = pair->draining_events;
    pair->serving = &pair->execs[other_index(pair)];
    pair->serving->events = events;
}

static int watch_draining(struct registry_process_pair *pair, struct registry_process *process,
                          const char *cgroup)
{
    struct registry_exec *const exec = &pair->execs[other_index(pair)];
    const int r = registry_exec_adopt(exec, process, cgroup);

    exec->events = pair->draining_events;
    if (r == 0)
        pair->draining = exec;
    return r;
}

int registry_process_pair_drain_unit(struct registry_process_pair *pair,
                                     struct registry_process *process)
{
    const int r = watch_draining(pair, process, "");

    if (r < 0) {
        (void)registry_process_signal(process, SIGKILL);
        registry_process_detach(process);
    }
    return r;
}

int registry_process_pair_adopt(struct registry_process_pair *pair,
                                const struct registry_draining *draining)
{
    struct registry_process process;
    int r = registry_process_find((pid_t)draining->pid, draining->start_ticks, &process);

    if (r < 0)
        return r;
    r = watch_draining(pair, &process, draining->cgroup);
    if (r < 0)
        registry_process_detach(&process);
    return r;
}

void registry_process_pair_tick(struct registry_process_pair *pair, bool stopped)
{
    for (int i = 0; i < 2; i++) {
        struct registry_exec *const exec = &pair->execs[i];

        registry_exec_sample_oom_kills(exec);
        /*
         * Retry the removal, because the cgroup may not have been empty when its main process
         * exited.
         */
        if (exec->cgroup[0] == '\0' || exec == pair->draining ||
            (exec == pair->serving && !stopped))
            continue;
        registry_cgroup_remove(exec->cgroup);
        exec->cgroup[0] = '\0';
    }
}

void registry_process_pair_detach(struct registry_process_pair *pair)
{
    for (int i = 0; i < 2; i++)
        registry_exec_detach(&pair->execs[i]);
}
