/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/backend/process_tracker.h"

#include <signal.h>
#include <string.h>

#define ALTERNATE_CGROUP_SUFFIX "+2"

void registry_process_tracker_init(struct registry_process_tracker *tracker, struct loop *loop,
                                   const struct registry_backend_callbacks *callbacks,
                                   const struct registry_backend_callbacks *draining_callbacks,
                                   void *owner)
{
    for (int i = 0; i < 2; i++)
        registry_exec_backend_init(&tracker->backends[i], loop, callbacks, owner);
    tracker->current_process = &tracker->backends[0];
    tracker->draining_process = NULL;
    tracker->draining_callbacks = draining_callbacks;
}

/* Returns the index of the element of `backends` that does not belong to the current process. */
static size_t get_non_current_index(const struct registry_process_tracker *tracker)
{
    return tracker->current_process == &tracker->backends[0];
}

static bool has_alternate_cgroup_suffix(const char *cgroup)
{
    const size_t length = strlen(cgroup), suffix_length = strlen(ALTERNATE_CGROUP_SUFFIX);

    return length >= suffix_length &&
           strcmp(cgroup + length - suffix_length, ALTERNATE_CGROUP_SUFFIX) == 0;
}

const char *
registry_process_tracker_next_cgroup_suffix(const struct registry_process_tracker *tracker)
{
    const char *const other_cgroup = tracker->backends[get_non_current_index(tracker)].cgroup;

    if (other_cgroup[0] != '\0')
        return has_alternate_cgroup_suffix(other_cgroup) ? "" : ALTERNATE_CGROUP_SUFFIX;
    return has_alternate_cgroup_suffix(tracker->current_process->cgroup) ? ALTERNATE_CGROUP_SUFFIX
                                                                         : "";
}

int registry_process_tracker_start(struct registry_process_tracker *tracker,
                                   const struct registry_cgroups *cgroups,
                                   const struct registry_backend_start_params *start_params,
                                   struct err *err)
{
    tracker->current_process->cgroup_suffix = registry_process_tracker_next_cgroup_suffix(tracker);
    return registry_exec_backend_start(tracker->current_process, cgroups, start_params, err);
}

void registry_process_tracker_begin_drain(struct registry_process_tracker *tracker)
{
    const struct registry_backend_callbacks *const callbacks = tracker->current_process->callbacks;

    tracker->draining_process = tracker->current_process;
    tracker->draining_process->callbacks = tracker->draining_callbacks;
    tracker->current_process = &tracker->backends[get_non_current_index(tracker)];
    tracker->current_process->callbacks = callbacks;
}

static int watch_draining_process(struct registry_process_tracker *tracker,
                                  struct registry_process *process, const char *cgroup)
{
    struct registry_exec_backend *const exec = &tracker->backends[get_non_current_index(tracker)];
    const int r = registry_exec_backend_adopt(exec, process, cgroup);

    exec->callbacks = tracker->draining_callbacks;
    if (r == 0)
        tracker->draining_process = exec;
    return r;
}

int registry_process_tracker_watch_draining_unit(struct registry_process_tracker *tracker,
                                                 struct registry_process *process)
{
    const int r = watch_draining_process(tracker, process, "");

    if (r < 0) {
        (void)registry_process_signal(process, SIGKILL);
        registry_process_detach(process);
    }
    return r;
}

int registry_process_tracker_adopt_draining(struct registry_process_tracker *tracker,
                                            const struct registry_draining_process *draining)
{
    struct registry_process process;
    int r = registry_process_open((pid_t)draining->pid, draining->start_time_ticks, &process);

    if (r < 0)
        return r;
    r = watch_draining_process(tracker, &process, draining->cgroup);
    if (r < 0)
        registry_process_detach(&process);
    return r;
}

void registry_process_tracker_maintain_cgroups(struct registry_process_tracker *tracker,
                                               bool is_registry_stopped)
{
    for (int i = 0; i < 2; i++) {
        struct registry_exec_backend *const exec = &tracker->backends[i];

        registry_exec_backend_sample_oom_kills(exec);
        /*
         * Retry the removal, because the cgroup may not have been empty when its main process
         * exited.
         */
        if (exec->cgroup[0] == '\0' || exec == tracker->draining_process ||
            (exec == tracker->current_process && !is_registry_stopped))
            continue;
        registry_cgroup_remove(exec->cgroup);
        exec->cgroup[0] = '\0';
    }
}

void registry_process_tracker_detach(struct registry_process_tracker *tracker)
{
    for (int i = 0; i < 2; i++)
        registry_exec_backend_detach(&tracker->backends[i]);
}
