/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * drain/meter - measures whether the connections of draining registry processes make progress.
 *
 * A helper process with the registry's user finds each process's sockets in /proc, and reads the
 * times of their last data from the kernel. A socket on the registry's port belongs to a client;
 * any other one leads to the storage, the cache or the upstream registry.
 */
#ifndef REGISTRY_LAUNCHER_DRAIN_METER_H
#define REGISTRY_LAUNCHER_DRAIN_METER_H

#include "registry-launcher/context.h"
#include "registry-launcher/drain/drain.h"
#include "registry-launcher/spawn/helper_process.h"

struct registry_drain_meter {
    void *owner;
    /* `pid` is the process that was in `slot` when the measurement began. */
    void (*on_measured)(void *owner, uint8_t slot, pid_t pid,
                        const struct registry_drain_activity *activity, struct monotime now);
    struct registry_helper_process helper;
    struct monotime next_start_at;
    pid_t pids[REGISTRY_SLOT_COUNT];
    uint16_t port, debug_port;
    /* All connections to `port` count, because a wrapper or a container's child may own them. */
    bool is_only_process;
    bool is_container;
};

void registry_drain_meter_init(struct registry_drain_meter *meter, struct loop *loop, void *owner);

/*
 * Starts a measurement of the processes in `pids`, where 0 is no process, unless the last one is recent.
 * If the measurement is impossible or fails, nothing is reported.
 */
void registry_drain_meter_start(struct registry_drain_meter *meter,
                                const struct registry_launcher_context *context,
                                const struct registry_params *params,
                                const pid_t pids[REGISTRY_SLOT_COUNT], struct monotime now);

#endif
