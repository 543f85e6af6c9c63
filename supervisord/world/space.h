/* SPDX-License-Identifier: GPL-2.0-or-later */
/* space - the free space of a registry's store. core/inputs/space_watch keeps it up to date. */
#ifndef SUPERVISORD_WORLD_SPACE_H
#define SUPERVISORD_WORLD_SPACE_H

#include "supervisord/policy/free_space.h"
#include "supervisord/settings/settings.h"

#define WORLD_SPACE_DISKS_MAX 65 /* 64 for data, and Garage's metadata. */

/* A directory of the store on this node, which stands for its file system. */
struct world_disk {
    char path[PROBE_PATH_BYTES];
    struct probe_disk_usage usage;       /* All zero until it has been measured. */
    struct free_space_verdict verdict;   /* Stays as it is while there is an `error`. */
    char error[PROBE_RESULT_TEXT_BYTES]; /* Why the last measurement failed, or "". */
};

struct world_space {
    size_t disk_count;
    struct world_disk disks[WORLD_SPACE_DISKS_MAX];
    unsigned level; /* This node's enum free_space_level, which it sends to its peers. */
    enum free_space_level worst_level;    /* Of all nodes. */
    char worst_node[SETTINGS_NAME_BYTES]; /* The peer with that level; "" if this node has it. */
    struct free_space_decision decision;
    int64_t readonly_pid; /* A registry process that is known to be read-only, or 0. */
};

#endif
