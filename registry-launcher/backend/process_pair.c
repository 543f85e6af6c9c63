/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/backend/process_pair.h"

#include <signal.h>
#include <string.h>

#define SECOND_CGROUP_SUFFIX "+2"

void registry_process_pair_init(struct registry_process_pair *pair, struct loop *loop,
                                const struct registry_backend_callbacks *events,
                                const struct registry_backend_callbacks *draining_events,
                                void *owner)
{
    for (int i = 0; i < 2; i++)
        registry_exec_backend_init(&pair->backends[i], loop, events, owner);
    pair->current = &pair->backends[0];
    pair->draining = NULL;
    pair->draining_events = draining_events;
}

/* Returns the index of the element of `backends` that does not belong to the current process. */
static size_t other_index(const struct registry_process_pair *pair)
{
    return pair->current == &pair->backends[0];
}

static bool has_second_suffix(const char *cgroup)
{
    const size_t length = strlen(cgroup), suffix_length = strlen(SECOND_CGROUP_SUFFIX);

    return length >= suffix_length &&
           strcmp(cgroup + length - suffix_length, SECOND_CGROUP_SUFFIX) == 0;
}

const char *registry_process_pair_cgroup_suffix(const struct registry_process_pair *pair)
{
    const char *const other_cgroup = pair->backends[other_index(pair)].cgroup;

    if (other_cgroup[0] != '\0')
        return has_second_suffix(other_cgroup) ? "" : SECOND_CGROUP_SUFFIX;
    return has_second_suffix(pair->current->cgroup) ? SECOND_CGROUP_SUFFIX : "";
}

int registry_process_pair_start(struct registry_process_pair *pair,
                                const struct registry_cgroups *cgroups,
                                const struct registry_backend_start_params *start, struct err *err)
{
    pair->current->cgroup_suffix = registry_process_pair_cgroup_suffix(pair);
    return registry_exec_backend_start(pair->current, cgroups, start, err);
}

void registry_process_pair_begin_drain(struct registry_process_pair *pair)
{
    const struct registry_backend_callbacks *const events = pair->current->callbacks;

    pair->draining = pair->current;
    pair->draining->callbacks = pair->draining_events;
    pair->current = &pair->backends[other_index(pair)];
    pair->current->callbacks = events;
}

static int watch_draining_process(struct registry_process_pair *pair,
                                  struct registry_process *process, const char *cgroup)
{
    struct registry_exec_backend *const exec = &pair->backends[other_index(pair)];
    const int r = registry_exec_backend_adopt(exec, process, cgroup);

    exec->callbacks = pair->draining_events;
    if (r == 0)
        pair->draining = exec;
    return r;
}

int registry_process_pair_drain_unit_process(struct registry_process_pair *pair,
                                             struct registry_process *process)
{
    const int r = watch_draining_process(pair, process, "");

    if (r < 0) {
        (void)registry_process_signal(process, SIGKILL);
        registry_process_detach(process);
    }
    return r;
}

int registry_process_pair_adopt(struct registry_process_pair *pair,
                                const struct registry_draining_process *draining)
{
    struct registry_process process;
    int r = registry_process_open((pid_t)draining->pid, draining->start_ticks, &process);

    if (r < 0)
        return r;
    r = watch_draining_process(pair, &process, draining->cgroup);
    if (r < 0)
        registry_process_detach(&process);
    return r;
}

void registry_process_pair_tick(struct registry_process_pair *pair, bool is_stopped)
{
    for (int i = 0; i < 2; i++) {
        struct registry_exec_backend *const exec = &pair->backends[i];

        registry_exec_backend_sample_oom_kills(exec);
        /*
         * Retry the removal, because the cgroup may not have been empty when its main process
         * exited.
         */
        if (exec->cgroup[0] == '\0' || exec == pair->draining ||
            (exec == pair->current && !is_stopped))
            continue;
        registry_cgroup_remove(exec->cgroup);
        exec->cgroup[0] = '\0';
    }
}

void registry_process_pair_detach(struct registry_process_pair *pair)
{
    for (int i = 0; i < 2; i++)
        registry_exec_backend_detach(&pair->backends[i]);
}
