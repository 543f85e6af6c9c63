/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * drain/drain - decides when a registry process that has received SIGTERM is killed.
 *
 * Pure: no I/O, clock or global state. The process lives while one of its connections makes
 * progress, up to a deadline. When all have stalled, the process is killed, which closes them.
 */
#ifndef REGISTRY_LAUNCHER_DRAIN_DRAIN_H
#define REGISTRY_LAUNCHER_DRAIN_DRAIN_H

#include "base/monotime.h"
#include "registry-launcher/params.h"

/* Interval for repeating SIGKILL if the process does not exit, for example during disk I/O. */
#define REGISTRY_DRAIN_KILL_RETRY_NS (1 * NS_PER_S)
/* While more than this many processes drain, the idlest is killed after a short stall. */
#define REGISTRY_DRAIN_CROWDED_COUNT    3
#define REGISTRY_DRAIN_CROWDED_STALL_NS (10 * NS_PER_S)

/* One measurement of the connections of a process. */
struct registry_drain_activity {
    bool is_known;
    bool awaits_storage; /* The process has sent a request and has no response yet. */
    uint32_t client_count;
    int64_t idle_ns; /* Time since any client last sent or received data. */
};

struct registry_drain {
    bool is_active;
    bool sigkill_sent;
    bool is_stalled; /* The reason for the SIGKILL, if not the deadline. */
    uint32_t client_count;
    int64_t idle_ns; /* Time without progress at the last measurement. */
    struct monotime started_at;
    struct monotime last_progress_at;
    struct monotime deadline; /* Time of the next SIGKILL. */
};

struct registry_drain registry_drain_begin(int64_t timeout_ns, struct monotime now);

/* Moves the deadline to `deadline` if that is earlier. */
void registry_drain_shorten(struct registry_drain *drain, struct monotime deadline);

/*
 * Records a measurement. After `stall_timeout_ns` without progress, the deadline becomes `now`. A
 * timeout of 0 never expires.
 */
void registry_drain_record_activity(struct registry_drain *drain,
                                    const struct registry_drain_activity *activity,
                                    int64_t stall_timeout_ns, struct monotime now);

/* Ends the drain that has been idle longest, if too many processes drain. */
void registry_drain_evict_idlest(struct registry_drain drains[REGISTRY_SLOT_COUNT],
                                 struct monotime now);

/* Returns true if SIGKILL is due, and schedules its repetition. */
bool registry_drain_take_kill(struct registry_drain *drain, struct monotime now);

#endif
