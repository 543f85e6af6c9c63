/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * process_pair - the two processes that a registry may have: one that serves and one that drains.
 *
 * At a hand-over the serving process drains on in its own cgroup, while the next one is started
 * beside it. There is never a third: a draining process has a deadline, kept by the state machine.
 */
#ifndef REGISTRY_LAUNCHER_BACKEND_PROCESS_PAIR_H
#define REGISTRY_LAUNCHER_BACKEND_PROCESS_PAIR_H

#include "registry-launcher/backend/exec.h"
#include "registry-launcher/backend/state_file.h"

struct registry_process_pair {
    struct registry_exec execs[2];
    struct registry_exec *serving;
    struct registry_exec *draining; /* NULL: none; the handler of its end sets that */
    const struct registry_backend_events *draining_events;
};

/* `draining_events`: only ended() is called, once the draining process is gone. */
void registry_process_pair_init(struct registry_process_pair *pair, struct loop *loop,
                                const struct registry_backend_events *events,
                                const struct registry_backend_events *draining_events, void *owner);

/*
 * Suffix for the cgroup of the next serving process: never that of the draining one, which may have
 * been adopted with either. "" or a suffix that no name of a registry has.
 */
const char *registry_process_pair_suffix(const struct registry_process_pair *pair);

/* Start the serving process, as registry_exec_start(). */
int registry_process_pair_start(struct registry_process_pair *pair,
                                const struct registry_cgroups *cgroups,
                                const struct registry_backend_start *start, struct err *err);

/* The serving process, which TERM was sent to, drains; there is no serving one then. */
void registry_process_pair_hand_over(struct registry_process_pair *pair);

/*
 * `process`, of a unit, drains; it is ours from now on. With a negative errno it is killed, for its
 * end would not be seen.
 */
int registry_process_pair_drain_unit(struct registry_process_pair *pair,
                                     struct registry_process *process);

/*
 * One that drained already when the launcher before this one ended. Returns 0 or a negative errno.
 */
int registry_process_pair_adopt(struct registry_process_pair *pair,
                                const struct registry_draining *draining);

/* Once a second; `stopped`: nothing is to run, so that an empty cgroup may go. */
void registry_process_pair_tick(struct registry_process_pair *pair, bool stopped);

/* Let them run on without us. */
void registry_process_pair_detach(struct registry_process_pair *pair);

#endif
