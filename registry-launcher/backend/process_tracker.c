/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/backend/process_tracker.h"

#include <signal.h>

/* No valid registry name contains a plus sign. */
static const char *const cgroup_suffixes[] = {"", "+2", "+3", "+4", "+5", "+6", "+7", "+8", "+9"};
static_assert(ARRAY_SIZE(cgroup_suffixes) == REGISTRY_SLOT_COUNT, "a slot without a cgroup");

void registry_process_tracker_init(struct registry_process_tracker *tracker, struct loop *loop,
                                   const struct registry_backend_callbacks *callbacks, void *owner)
{
    *tracker = (struct registry_process_tracker){.callbacks = callbacks, .owner = owner};
    for (size_t i = 0; i < REGISTRY_SLOT_COUNT; i++) {
        tracker->slots[i].tracker = tracker;
        registry_exec_backend_init(&tracker->slots[i].exec, loop, callbacks, owner);
        tracker->slots[i].exec.cgroup_suffix = cgroup_suffixes[i];
    }
}

int registry_process_tracker_start(struct registry_process_tracker *tracker, uint8_t slot,
                                   const struct registry_cgroups *cgroups,
                                   const struct registry_backend_start_params *start_params,
                                   struct err *err)
{
    return registry_exec_backend_start(&tracker->slots[slot].exec, cgroups, start_params, err);
}

static void handle_drained(void *owner, const struct registry_backend_exit_info *exit_info,
                           struct monotime now)
{
    struct registry_process_slot *slot = owner;
    struct registry_process_tracker *tracker = slot->tracker;

    slot->exec.callbacks = tracker->callbacks;
    slot->exec.owner = tracker->owner;
    tracker->on_drained(tracker->owner, (uint8_t)(slot - tracker->slots), exit_info->code, now);
}

void registry_process_tracker_begin_drain(struct registry_process_tracker *tracker, uint8_t slot)
{
    static const struct registry_backend_callbacks callbacks = {.on_exited = handle_drained};

    tracker->slots[slot].exec.callbacks = &callbacks;
    tracker->slots[slot].exec.owner = &tracker->slots[slot];
}

static int watch_draining_process(struct registry_process_tracker *tracker, uint8_t slot,
                                  struct registry_process *process, const char *cgroup)
{
    const int r = registry_exec_backend_adopt(&tracker->slots[slot].exec, process, cgroup);

    if (r == 0)
        registry_process_tracker_begin_drain(tracker, slot);
    return r;
}

int registry_process_tracker_watch_draining_unit(struct registry_process_tracker *tracker,
                                                 uint8_t slot, struct registry_process *process)
{
    const int r = watch_draining_process(tracker, slot, process, "");

    if (r < 0) {
        (void)registry_process_signal(process, SIGKILL);
        registry_process_detach(process);
    }
    return r;
}

int registry_process_tracker_adopt_draining(struct registry_process_tracker *tracker, uint8_t slot,
                                            const struct registry_draining_process *draining)
{
    struct registry_process process;
    int r = registry_process_open((pid_t)draining->pid, draining->start_time_ticks, &process);

    if (r < 0)
        return r;
    r = watch_draining_process(tracker, slot, &process, draining->cgroup);
    if (r < 0)
        registry_process_detach(&process);
    return r;
}

void registry_process_tracker_maintain_cgroups(struct registry_process_tracker *tracker)
{
    for (size_t i = 0; i < REGISTRY_SLOT_COUNT; i++) {
        struct registry_exec_backend *const exec = &tracker->slots[i].exec;

        registry_exec_backend_sample_oom_kills(exec);
        /*
         * Retry the removal, because the cgroup may not have been empty when its main process
         * exited.
         */
        if (exec->cgroup[0] == '\0' || exec->process.pid != 0)
            continue;
        registry_cgroup_remove(exec->cgroup);
        exec->cgroup[0] = '\0';
    }
}

void registry_process_tracker_detach(struct registry_process_tracker *tracker)
{
    for (size_t i = 0; i < REGISTRY_SLOT_COUNT; i++)
        registry_exec_backend_detach(&tracker->slots[i].exec);
}
