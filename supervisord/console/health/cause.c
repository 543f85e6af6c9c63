/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/health/cause.h"

#include <stdbool.h>

#include "base/macro.h"

static const enum health_fault faults_by_code[HEALTH_CODE_COUNT] = {
    [HEALTH_CODE_PEER_UNREACHABLE] = HEALTH_FAULT_NODE_OFFLINE,
    [HEALTH_CODE_PEER_SHUT_DOWN] = HEALTH_FAULT_NODE_OFFLINE,
    [HEALTH_CODE_NODE_DRAINED] = HEALTH_FAULT_NODE_WITHDRAWN,
    [HEALTH_CODE_NODE_OUTDATED] = HEALTH_FAULT_NODE_WITHDRAWN,
    [HEALTH_CODE_NODE_REMOVED] = HEALTH_FAULT_NODE_WITHDRAWN,
    [HEALTH_CODE_CLIENT_PORT_BLOCKED] = HEALTH_FAULT_NODE_WITHDRAWN,
    [HEALTH_CODE_STORE_UNFINISHED] = HEALTH_FAULT_STORE_UNFINISHED,
    [HEALTH_CODE_STORAGE_SERVER_STOPPED] = HEALTH_FAULT_STORE_SERVER_DOWN,
    [HEALTH_CODE_STORAGE_SERVER_UNRESPONSIVE] = HEALTH_FAULT_STORE_SERVER_DOWN,
    [HEALTH_CODE_BREAKER_OPEN] = HEALTH_FAULT_STORE_SERVER_DOWN,
    [HEALTH_CODE_STORAGE_NODES_OFFLINE] = HEALTH_FAULT_STORE_DEGRADED,
    [HEALTH_CODE_STORAGE_CATCHING_UP] = HEALTH_FAULT_STORE_DEGRADED,
    [HEALTH_CODE_STORAGE_DISK_FAILED] = HEALTH_FAULT_STORE_DISK_FAILING,
    [HEALTH_CODE_STORAGE_DISK_SUSPECT] = HEALTH_FAULT_STORE_DISK_FAILING,
    [HEALTH_CODE_STORAGE_FULL] = HEALTH_FAULT_STORE_FULL,
    [HEALTH_CODE_STORAGE_QUOTA_REACHED] = HEALTH_FAULT_STORE_FULL,
    [HEALTH_CODE_STORAGE_LOSES_WRITES] = HEALTH_FAULT_STORE_FULL,
    [HEALTH_CODE_STORAGE_UNREADABLE] = HEALTH_FAULT_STORE_UNREADABLE,
    [HEALTH_CODE_STORAGE_UNWRITABLE] = HEALTH_FAULT_STORE_UNWRITABLE,
    [HEALTH_CODE_FILE_SERVER_UNRESPONSIVE] = HEALTH_FAULT_FILE_SERVER_DOWN,
    [HEALTH_CODE_REGISTRY_OVERRIDDEN] = HEALTH_FAULT_REGISTRY_OVERRIDDEN,
    [HEALTH_CODE_REGISTRY_NOT_RUNNING] = HEALTH_FAULT_REGISTRY_DOWN,
    [HEALTH_CODE_REGISTRY_FAILED] = HEALTH_FAULT_REGISTRY_DOWN,
    [HEALTH_CODE_REGISTRY_CANNOT_START] = HEALTH_FAULT_REGISTRY_DOWN,
    [HEALTH_CODE_REGISTRY_FILES_UNREADABLE] = HEALTH_FAULT_REGISTRY_DOWN,
    [HEALTH_CODE_REGISTRY_STARTING] = HEALTH_FAULT_REGISTRY_UNREADY,
    [HEALTH_CODE_REGISTRY_NOT_READY] = HEALTH_FAULT_REGISTRY_UNREADY,
    [HEALTH_CODE_REGISTRY_UNHEALTHY] = HEALTH_FAULT_REGISTRY_UNREADY,
    [HEALTH_CODE_REGISTRY_READS_FAILING] = HEALTH_FAULT_REGISTRY_UNREADY,
    [HEALTH_CODE_REGISTRY_SLOW] = HEALTH_FAULT_REGISTRY_UNREADY,
    [HEALTH_CODE_REGISTRY_READ_ONLY] = HEALTH_FAULT_PUSHES_REFUSED,
    [HEALTH_CODE_ROUTER_NO_ACTIVE_NODE] = HEALTH_FAULT_VIP_MISPLACED,
    [HEALTH_CODE_SPLIT_BRAIN] = HEALTH_FAULT_VIP_MISPLACED,
    [HEALTH_CODE_VIP_CONFLICT] = HEALTH_FAULT_VIP_MISPLACED,
    [HEALTH_CODE_VIP_NOT_ADDED] = HEALTH_FAULT_VIP_MISPLACED,
    [HEALTH_CODE_REGISTRY_VIP_UNREACHABLE] = HEALTH_FAULT_VIP_FAILING,
    [HEALTH_CODE_VIP_PING_UNANSWERED] = HEALTH_FAULT_VIP_FAILING,
};

/* Where the cause must be to explain the consequence. */
enum extent {
    ON_SAME_HOST,
    ON_ANY_HOST,
    ON_HALF_OF_HOSTS, /* A replicated store survives the loss of fewer. */
    ON_ALL_HOSTS,
};

/*
 * The first rule that applies decides. The rules must not form a cycle, but a class may explain
 * itself: the first of its issues then stands for the later ones.
 */
static const struct rule {
    enum health_fault consequence, cause;
    enum extent extent;
} rules[] = {
    {HEALTH_FAULT_NODE_NEVER_SEEN, HEALTH_FAULT_STORE_UNFINISHED, ON_ANY_HOST},

    {HEALTH_FAULT_STORE_SERVER_DOWN, HEALTH_FAULT_NODE_OFFLINE, ON_SAME_HOST},
    {HEALTH_FAULT_STORE_SERVER_DOWN, HEALTH_FAULT_NODE_NEVER_SEEN, ON_SAME_HOST},
    {HEALTH_FAULT_STORE_SERVER_DOWN, HEALTH_FAULT_STORE_DISK_FAILING, ON_SAME_HOST},

    {HEALTH_FAULT_STORE_DEGRADED, HEALTH_FAULT_STORE_SERVER_DOWN, ON_ANY_HOST},
    {HEALTH_FAULT_STORE_DEGRADED, HEALTH_FAULT_NODE_OFFLINE, ON_ANY_HOST},
    {HEALTH_FAULT_STORE_DEGRADED, HEALTH_FAULT_NODE_NEVER_SEEN, ON_ANY_HOST},
    {HEALTH_FAULT_STORE_DEGRADED, HEALTH_FAULT_STORE_UNFINISHED, ON_ANY_HOST},
    {HEALTH_FAULT_STORE_DEGRADED, HEALTH_FAULT_STORE_DISK_FAILING, ON_ANY_HOST},

    {HEALTH_FAULT_STORE_UNREADABLE, HEALTH_FAULT_FILE_SERVER_DOWN, ON_ANY_HOST},
    {HEALTH_FAULT_STORE_UNREADABLE, HEALTH_FAULT_STORE_SERVER_DOWN, ON_HALF_OF_HOSTS},
    {HEALTH_FAULT_STORE_UNREADABLE, HEALTH_FAULT_STORE_UNFINISHED, ON_ANY_HOST},
    {HEALTH_FAULT_STORE_UNREADABLE, HEALTH_FAULT_STORE_UNREADABLE, ON_ANY_HOST},

    {HEALTH_FAULT_STORE_UNWRITABLE, HEALTH_FAULT_STORE_FULL, ON_ANY_HOST},
    {HEALTH_FAULT_STORE_UNWRITABLE, HEALTH_FAULT_STORE_SERVER_DOWN, ON_HALF_OF_HOSTS},
    {HEALTH_FAULT_STORE_UNWRITABLE, HEALTH_FAULT_STORE_UNFINISHED, ON_ANY_HOST},

    {HEALTH_FAULT_STORE_PROBE_DOWN, HEALTH_FAULT_FILE_SERVER_DOWN, ON_SAME_HOST},
    {HEALTH_FAULT_STORE_PROBE_DOWN, HEALTH_FAULT_STORE_SERVER_DOWN, ON_SAME_HOST},
    {HEALTH_FAULT_STORE_PROBE_DOWN, HEALTH_FAULT_STORE_UNREADABLE, ON_ANY_HOST},
    {HEALTH_FAULT_STORE_PROBE_DOWN, HEALTH_FAULT_STORE_SERVER_DOWN, ON_HALF_OF_HOSTS},
    {HEALTH_FAULT_STORE_PROBE_DOWN, HEALTH_FAULT_STORE_UNFINISHED, ON_ANY_HOST},
    {HEALTH_FAULT_STORE_PROBE_DOWN, HEALTH_FAULT_STORE_PROBE_DOWN, ON_SAME_HOST},

    {HEALTH_FAULT_REGISTRY_UNREADY, HEALTH_FAULT_FILE_SERVER_DOWN, ON_SAME_HOST},
    {HEALTH_FAULT_REGISTRY_UNREADY, HEALTH_FAULT_STORE_SERVER_DOWN, ON_SAME_HOST},
    {HEALTH_FAULT_REGISTRY_UNREADY, HEALTH_FAULT_STORE_UNREADABLE, ON_ANY_HOST},
    {HEALTH_FAULT_REGISTRY_UNREADY, HEALTH_FAULT_STORE_PROBE_DOWN, ON_SAME_HOST},

    {HEALTH_FAULT_REGISTRY_PROBE_DOWN, HEALTH_FAULT_REGISTRY_DOWN, ON_SAME_HOST},
    {HEALTH_FAULT_REGISTRY_PROBE_DOWN, HEALTH_FAULT_REGISTRY_UNREADY, ON_SAME_HOST},
    {HEALTH_FAULT_REGISTRY_PROBE_DOWN, HEALTH_FAULT_STORE_UNREADABLE, ON_ANY_HOST},

    {HEALTH_FAULT_PUSHES_REFUSED, HEALTH_FAULT_STORE_FULL, ON_ANY_HOST},
    {HEALTH_FAULT_PUSHES_REFUSED, HEALTH_FAULT_STORE_UNWRITABLE, ON_ANY_HOST},
    {HEALTH_FAULT_PUSHES_REFUSED, HEALTH_FAULT_STORE_UNREADABLE, ON_ANY_HOST},
    {HEALTH_FAULT_PUSHES_REFUSED, HEALTH_FAULT_REGISTRY_OVERRIDDEN, ON_SAME_HOST},
    {HEALTH_FAULT_PUSHES_REFUSED, HEALTH_FAULT_STORE_PROBE_DOWN, ON_SAME_HOST},

    {HEALTH_FAULT_ROUTER_WITHDRAWN, HEALTH_FAULT_NODE_WITHDRAWN, ON_SAME_HOST},

    {HEALTH_FAULT_ROUTER_LACKS_REGISTRY, HEALTH_FAULT_REGISTRY_DOWN, ON_SAME_HOST},
    {HEALTH_FAULT_ROUTER_LACKS_REGISTRY, HEALTH_FAULT_REGISTRY_UNREADY, ON_SAME_HOST},
    {HEALTH_FAULT_ROUTER_LACKS_REGISTRY, HEALTH_FAULT_REGISTRY_OVERRIDDEN, ON_SAME_HOST},

    {HEALTH_FAULT_ROUTER_LACKS_STORE, HEALTH_FAULT_STORE_PROBE_DOWN, ON_SAME_HOST},
    {HEALTH_FAULT_ROUTER_LACKS_STORE, HEALTH_FAULT_STORE_UNREADABLE, ON_ANY_HOST},
    {HEALTH_FAULT_ROUTER_LACKS_STORE, HEALTH_FAULT_REGISTRY_UNREADY, ON_SAME_HOST},

    {HEALTH_FAULT_ROUTER_LACKS_PROBE, HEALTH_FAULT_OTHER_PROBE_DOWN, ON_SAME_HOST},
    {HEALTH_FAULT_ROUTER_LACKS_PROBE, HEALTH_FAULT_REGISTRY_PROBE_DOWN, ON_SAME_HOST},

    {HEALTH_FAULT_VIP_FAILING, HEALTH_FAULT_VIP_MISPLACED, ON_ANY_HOST},
    {HEALTH_FAULT_VIP_FAILING, HEALTH_FAULT_STORE_UNREADABLE, ON_ANY_HOST},
    {HEALTH_FAULT_VIP_FAILING, HEALTH_FAULT_REGISTRY_DOWN, ON_ALL_HOSTS},
    {HEALTH_FAULT_VIP_FAILING, HEALTH_FAULT_REGISTRY_UNREADY, ON_ALL_HOSTS},
};

enum health_fault health_cause_classify(enum health_code code)
{
    return faults_by_code[code];
}

static bool can_explain(const struct rule *rule, const struct health_symptom *cause,
                        const struct health_symptom *consequence)
{
    const bool is_other_registry = cause->registry_hash != 0 && consequence->registry_hash != 0 &&
                                   cause->registry_hash != consequence->registry_hash;

    if (cause->fault != rule->cause || is_other_registry)
        return false;
    return rule->extent != ON_SAME_HOST || cause->host_hash == consequence->host_hash;
}

static size_t count_hosts_with_cause(const struct health_symptoms *symptoms,
                                     const struct rule *rule,
                                     const struct health_symptom *consequence)
{
    const struct health_symptom *entries = symptoms->entries;
    size_t count = 0;

    for (size_t i = 0; i < symptoms->count; i++) {
        bool is_new_host = can_explain(rule, &entries[i], consequence);

        for (size_t j = 0; j < i && is_new_host; j++)
            is_new_host = entries[j].host_hash != entries[i].host_hash ||
                          !can_explain(rule, &entries[j], consequence);
        count += is_new_host;
    }
    return count;
}

static bool has_required_extent(const struct health_symptoms *symptoms, const struct rule *rule,
                                const struct health_symptom *consequence)
{
    if (rule->extent == ON_HALF_OF_HOSTS)
        return 2 * count_hosts_with_cause(symptoms, rule, consequence) >= symptoms->node_count;
    if (rule->extent == ON_ALL_HOSTS)
        return count_hosts_with_cause(symptoms, rule, consequence) >= symptoms->node_count;
    return true;
}

/* Returns `index` if nothing explains the entry. */
static size_t find_direct_cause(const struct health_symptoms *symptoms, size_t index)
{
    const struct health_symptom *consequence = &symptoms->entries[index];

    for (const struct rule *rule = rules; rule < rules + ARRAY_SIZE(rules); rule++) {
        const size_t end = rule->cause == rule->consequence ? index : symptoms->count;

        if (rule->consequence != consequence->fault ||
            !has_required_extent(symptoms, rule, consequence))
            continue;
        for (size_t i = 0; i < end; i++)
            if (can_explain(rule, &symptoms->entries[i], consequence))
                return i;
    }
    return index;
}

size_t health_cause_find_root(const struct health_symptoms *symptoms, size_t index)
{
    for (;;) {
        const size_t cause = find_direct_cause(symptoms, index);

        if (cause == index)
            return index;
        index = cause;
    }
}
