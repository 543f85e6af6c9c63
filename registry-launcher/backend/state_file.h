/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * state_file - what the next launcher must know to go on with a registry where this one was killed.
 *
 * NAME.state in the launcher's runtime folder, 0600, for it holds the registry's environment. First
 * the process, by number and start time, then the goal. A launcher of any version finds the process
 * by it; for a goal of another version it waits until reghad sends one. The unit of a registry
 * (regha-launcher --exec NAME) reads its goal there, too.
 *
 * The boot it was written in only says whether a registry that is gone is to be started again: a
 * container may show another boot in each mount namespace.
 */
#ifndef REGISTRY_LAUNCHER_BACKEND_STATE_FILE_H
#define REGISTRY_LAUNCHER_BACKEND_STATE_FILE_H

#include "base/err.h"
#include "registry-launcher/message.h"
#include "registry-launcher/spawn/cgroup.h"

#define REGISTRY_STATE_FILES_MAX 64 /* registries of one host */

struct registry_state_file {
    char boot_id[40]; /* set when it is written */
    int64_t pid;      /* 0: none, or a start of its unit is under way */
    uint64_t start_ticks;
    int64_t started_ns;
    uint8_t backend;
    bool readonly, no_purging, no_cache; /* as it was started */
    char digest[REGISTRY_DIGEST_BYTES];  /* of what it was started with */
    char bundle[REGISTRY_DIGEST_BYTES];  /* whose folder it is started from; "": from none */
    char cgroup[REGISTRY_CGROUP_BYTES];
    struct registry_draining {
        int64_t pid; /* 0: none */
        uint64_t start_ticks;
        int64_t deadline_ns; /* CLOCK_MONOTONIC: its KILL */
        char cgroup[REGISTRY_CGROUP_BYTES];
    } draining;       /* the process before this one */
    bool second_unit; /* of systemd: it is, or is started as, NAME:2 */
    /* Not in the file, but known when it was read. */
    bool has_goal;
    bool is_other_boot;
};

/* Replaces the former file in one step. Returns 0 or a negative errno. */
int registry_state_file_write(const char *dir, struct registry_state_file *state,
                              const struct registry_goal *goal, struct err *err);

/*
 * -ENOENT: there is none. The goal makes sense; without one (`has_goal`) it only says the
 * registry's name, and that it ran.
 */
int registry_state_file_read(const char *dir, const char *name,
                             struct registry_state_file *ret_state, struct registry_goal *ret_goal,
                             struct err *err);

void registry_state_file_remove(const char *dir, const char *name);

/* The names that have a file, at most REGISTRY_STATE_FILES_MAX. */
size_t registry_state_file_list(const char *dir,
                                char names[REGISTRY_STATE_FILES_MAX][REGISTRY_NAME_BYTES]);

/* Is the process there, or the one that drains? */
bool registry_state_file_is_alive(const struct registry_state_file *state);

#endif
