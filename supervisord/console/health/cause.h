/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * health/cause - decides which health issue is a consequence of which other one.
 *
 * Pure: no I/O, clock or global state. Each issue belongs to a class of fault, and rules state which
 * class explains which. The class usually follows from the code. A check sets it if one code covers
 * several situations, such as a failed probe of a registry or of the storage.
 *
 * A consequence is shown without its hint, so add a rule only if repairing the cause is the right
 * first step whenever both issues exist.
 */
#ifndef SUPERVISORD_CONSOLE_HEALTH_CAUSE_H
#define SUPERVISORD_CONSOLE_HEALTH_CAUSE_H

#include <stddef.h>
#include <stdint.h>

#include "supervisord/console/health/code.h"

/* Heartbeats carry these values, so add new ones at the end. */
enum health_fault {
    HEALTH_FAULT_UNRELATED, /* Neither a cause nor a consequence. */
    HEALTH_FAULT_NODE_NEVER_SEEN,
    HEALTH_FAULT_NODE_OFFLINE,
    HEALTH_FAULT_NODE_WITHDRAWN, /* Drained, outdated, removed or yielding. */
    HEALTH_FAULT_STORE_UNFINISHED,
    HEALTH_FAULT_STORE_SERVER_DOWN,
    HEALTH_FAULT_STORE_DEGRADED,
    HEALTH_FAULT_STORE_FULL,
    HEALTH_FAULT_STORE_UNREADABLE,
    HEALTH_FAULT_STORE_UNWRITABLE,
    HEALTH_FAULT_STORE_PROBE_DOWN,
    HEALTH_FAULT_FILE_SERVER_DOWN,
    HEALTH_FAULT_REGISTRY_OVERRIDDEN,
    HEALTH_FAULT_REGISTRY_DOWN,
    HEALTH_FAULT_REGISTRY_UNREADY,
    HEALTH_FAULT_REGISTRY_PROBE_DOWN,
    HEALTH_FAULT_PUSHES_REFUSED,
    HEALTH_FAULT_OTHER_PROBE_DOWN,
    /* A virtual router should not be Active on the node, for the named reason. */
    HEALTH_FAULT_ROUTER_WITHDRAWN,
    HEALTH_FAULT_ROUTER_LACKS_REGISTRY,
    HEALTH_FAULT_ROUTER_LACKS_STORE,
    HEALTH_FAULT_ROUTER_LACKS_PROBE,
    HEALTH_FAULT_VIP_MISPLACED, /* No host has the VIP, or several have it. */
    HEALTH_FAULT_VIP_FAILING,
    HEALTH_FAULT_STORE_DISK_FAILING,
    HEALTH_FAULT_VIP_NOT_SERVED, /* Has no cause, so that it stays the first line. */
    HEALTH_FAULT_PORT_BLOCKED,
    HEALTH_FAULT_NODE_EJECTED,
    HEALTH_FAULT_REGISTRY_SLOW,
    HEALTH_FAULT_CLUSTER_UNFINISHED,
    HEALTH_FAULT_REBUILD_UNFINISHED,
    HEALTH_FAULT_BACKUP_FAILING,
    HEALTH_FAULT_MOUNT_MISSING, /* A note, which only health/screen ranks. */
    HEALTH_FAULT_CLOCK_SKEWED,
    HEALTH_FAULT_CLOCK_BEYOND_S3_LIMIT,
    HEALTH_FAULT_GC_BLOCKED,
    HEALTH_FAULT_GC_OVERDUE,
    HEALTH_FAULT_CLIENT_PULLS_FAILING,
    HEALTH_FAULT_CLIENT_PUSHES_FAILING,
    HEALTH_FAULT_STORE_SERVER_CUT_OFF,
    HEALTH_FAULT_COUNT,
};

/* What is wrong, and where. */
struct health_symptom {
    enum health_fault fault;
    uint32_t host_hash;     /* The host with the fault, which need not be the reporting node. */
    uint32_t registry_hash; /* 0 unless the fault concerns a single registry. */
};

struct health_symptoms {
    const struct health_symptom *entries;
    size_t count;
    size_t node_count; /* The size of the cluster. */
};

enum health_fault health_cause_classify(enum health_code code);

/* Follows the causes of entry `index` to the first one. Returns `index` if nothing explains it. */
size_t health_cause_find_root(const struct health_symptoms *symptoms, size_t index);

#endif
