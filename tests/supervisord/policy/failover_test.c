/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the role policy, mainly with a table of one row per rule. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/policy/failover.h"
#include "supervisord/policy/storage_policy.h"

#define PRIORITY         150
#define SETTINGS_NODES   32
#define FORGET_NS        (300 * NS_PER_S)
#define STARTUP_HOLD_NS  (2 * NS_PER_S)
#define START_TIMEOUT_NS (10 * NS_PER_S)
#define READONLY_HOLD_NS (10 * NS_PER_S)
#define INTERVAL_NS      (15 * NS_PER_S) /* Interval of a storage probe. */
#define TIMEOUT_NS       (12 * NS_PER_S)
#define NOW              (1000 * NS_PER_S)

/* The degraded priorities of the second-best node. */
#define PRIORITY_DEGRADED     7
#define PRIORITY_STORAGE_DOWN 4
#define PRIORITY_FAILED       2

struct row {
    const char *rule;
    enum vrrp_state state;
    enum probe_health other_probe;    /* A required local probe that belongs to no registry. */
    enum probe_health storage_probe;  /* A required local probe of the storage. */
    enum probe_health shared_probe;   /* A required shared probe. */
    enum probe_health registry_probe; /* The registry's own probe. */
    bool in_doubt;                    /* The storage probe that it depends on is not UP. */
    enum probe_failure_origin fault;  /* Kind of the registry's failure. */
    enum hang_verdict hang;
    bool has_turn, spawning;
    bool launcher_down, lost;
    bool unreadable;
    bool stopped_by_operator; /* Stopped by an operator. */
    enum registry_state registry_state;
    int64_t age_ns;       /* Time since the registry started. */
    int64_t uptime_ns;    /* Time since reghad started. */
    int64_t restarted_ns; /* Time since the policy restarted the registry; 0 means never. */
    int64_t failed_ns;    /* Time until a failure is forgotten; 0 means no failure. */
    /* The storage. */
    enum probe_health write_probe, read_probe; /* Storage probes that are not required. */
    int64_t store_ns;  /* Time since their first failure, or since they came UP. */
    int64_t reads_ns;  /* Time since reads came UP; 0 means the same as store_ns. */
    int64_t proved_ns; /* Time since a peer succeeds while this node fails; 0 means no peer does. */
    int64_t tried_ns;  /* Time since the last local attempt began; 0 means just now. */
    bool refused;      /* The local connection is refused. */
    bool hanging;      /* The local probe gets no answer. */
    bool unsettled;
    bool was_readonly, was_stopped;
    enum storage_failure_action on_readonly, on_down;
    /* Peers and operator overrides. */
    /*
     * One letter per peer: w healthy, o drained or in maintenance, s unreachable, a unreachable but
     * Active, f failed like this node, t stopped by an operator, g stopped and unreachable,
     * r runs the registry, l runs it with timeouts.
     */
    const char *peers;
    bool alone;
    enum probe_health gateway;
    enum isolation_action on_isolated;
    enum failover_node_mode mode;
    bool forced;
    enum outdated_action outdated;
    bool is_yielding;
    enum handover_involvement handover;
    bool imposed;       /* The router was forced onto this node. */
    int64_t yielded_ns; /* Time since the node last yielded; 0 means never. */
    /* Expected verdict. */
    bool candidate;
    uint8_t priority;
    enum failover_reason cause;
    uint32_t restart, retry, awaits_restart;
    bool run;
    bool readonly, store_stop;
};

#define HEALTHY_BACKUP                                                                             \
    .state = VRRP_BACKUP, .other_probe = PROBE_HEALTH_UP, .storage_probe = PROBE_HEALTH_UP,        \
    .shared_probe = PROBE_HEALTH_UP, .registry_probe = PROBE_HEALTH_NOT_APPLICABLE,                \
    .registry_state = REGISTRY_STOPPED, .uptime_ns = 60 * NS_PER_S, .candidate = true,             \
    .priority = PRIORITY, .write_probe = PROBE_HEALTH_UP, .read_probe = PROBE_HEALTH_UP,           \
    .store_ns = 60 * NS_PER_S, .peers = "www"
#define HEALTHY_ACTIVE                                                                             \
    .state = VRRP_ACTIVE, .other_probe = PROBE_HEALTH_UP, .storage_probe = PROBE_HEALTH_UP,        \
    .shared_probe = PROBE_HEALTH_UP, .registry_probe = PROBE_HEALTH_UP,                            \
    .registry_state = REGISTRY_RUNNING, .age_ns = 60 * NS_PER_S, .uptime_ns = 60 * NS_PER_S,       \
    .candidate = true, .priority = PRIORITY, .run = true, .write_probe = PROBE_HEALTH_UP,          \
    .read_probe = PROBE_HEALTH_UP, .store_ns = 60 * NS_PER_S, .peers = "www"

#define TIMING_OUT(verdict, origin)                                                                \
    HEALTHY_ACTIVE, .registry_probe = PROBE_HEALTH_DOWN, .hang = HANG_VERDICT_##verdict,           \
                    .fault = PROBE_FAILURE_ORIGIN_##origin

/* Rows deliberately override the initializers of these macros. */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Woverride-init"
#ifdef __clang__
#pragma clang diagnostic ignored "-Winitializer-overrides"
#endif
static const struct row rows[] = {
    {"all well: VRRP decides, the standby runs nothing", HEALTHY_BACKUP},
    {"all well: it runs on the Active", HEALTHY_ACTIVE},

    {"required local probe DOWN: not eligible", HEALTHY_BACKUP, .other_probe = PROBE_HEALTH_DOWN,
     .priority = PRIORITY_DEGRADED, .cause = FAILOVER_REASON_REQUIRED_PROBE_DOWN},
    {"required local probe DOWN on the Active: says so, serves until somebody takes over",
     HEALTHY_ACTIVE, .other_probe = PROBE_HEALTH_DOWN, .priority = PRIORITY_DEGRADED,
     .cause = FAILOVER_REASON_REQUIRED_PROBE_DOWN},
    {"nobody eligible: the store decides the rank", HEALTHY_BACKUP,
     .storage_probe = PROBE_HEALTH_DOWN, .priority = PRIORITY_STORAGE_DOWN,
     .cause = FAILOVER_REASON_LOCAL_STORAGE_DOWN},
    {"the worst finding is told", HEALTHY_BACKUP, .storage_probe = PROBE_HEALTH_DOWN,
     .other_probe = PROBE_HEALTH_DOWN, .priority = PRIORITY_STORAGE_DOWN,
     .cause = FAILOVER_REASON_LOCAL_STORAGE_DOWN},

    {"a yielding Active leaves the election", HEALTHY_ACTIVE, .is_yielding = true,
     .candidate = false, .cause = FAILOVER_REASON_CLIENTS_BLOCKED},
    {"an outdated Active leaves the election", HEALTHY_ACTIVE, .outdated = OUTDATED_YIELD,
     .candidate = false, .cause = FAILOVER_REASON_OUTDATED},
    {"an outdated node is no successor", HEALTHY_BACKUP, .outdated = OUTDATED_YIELD,
     .handover = HANDOVER_TO_THIS_NODE, .candidate = false, .cause = FAILOVER_REASON_OUTDATED},
    {"the start waits for the peers' generations", HEALTHY_BACKUP, .outdated = OUTDATED_WAIT,
     .candidate = false, .cause = FAILOVER_REASON_STARTING},
    {"an Active does not wait for them", HEALTHY_ACTIVE, .outdated = OUTDATED_WAIT},

    {"a service not meant to run here does not count", HEALTHY_BACKUP,
     .registry_probe = PROBE_HEALTH_NOT_APPLICABLE},
    {"not even with a verdict from earlier", HEALTHY_BACKUP, .registry_probe = PROBE_HEALTH_DOWN},

    {"UNKNOWN never demotes", HEALTHY_ACTIVE, .other_probe = PROBE_HEALTH_UNKNOWN,
     .storage_probe = PROBE_HEALTH_UNKNOWN, .shared_probe = PROBE_HEALTH_UNKNOWN,
     .registry_probe = PROBE_HEALTH_UNKNOWN},
    {"at start the election waits for first results", HEALTHY_BACKUP,
     .other_probe = PROBE_HEALTH_UNKNOWN, .uptime_ns = STARTUP_HOLD_NS - 1, .candidate = false,
     .cause = FAILOVER_REASON_STARTING},
    {"at most startup_hold", HEALTHY_BACKUP, .other_probe = PROBE_HEALTH_UNKNOWN,
     .uptime_ns = STARTUP_HOLD_NS},
    {"the probe of a service that does not run is not waited for", HEALTHY_BACKUP,
     .registry_probe = PROBE_HEALTH_UNKNOWN, .uptime_ns = 1},
    {"the launcher is waited for", HEALTHY_BACKUP, .launcher_down = true, .uptime_ns = 1,
     .candidate = false, .cause = FAILOVER_REASON_STARTING},
    {"what is found Active is not questioned", HEALTHY_ACTIVE, .other_probe = PROBE_HEALTH_UNKNOWN,
     .uptime_ns = 1},

    {"a service just started is not judged yet", HEALTHY_ACTIVE,
     .registry_probe = PROBE_HEALTH_DOWN, .age_ns = START_TIMEOUT_NS - 1},
    {"from start_timeout on it is: restarted first", HEALTHY_ACTIVE,
     .registry_probe = PROBE_HEALTH_DOWN, .age_ns = START_TIMEOUT_NS, .restart = 1},
    {"the process from before the restart is not judged", HEALTHY_ACTIVE,
     .registry_probe = PROBE_HEALTH_DOWN, .age_ns = 60 * NS_PER_S, .restarted_ns = NS_PER_S},
    {"it fails again: resigns, ranks last", HEALTHY_ACTIVE, .registry_probe = PROBE_HEALTH_DOWN,
     .age_ns = START_TIMEOUT_NS, .restarted_ns = START_TIMEOUT_NS + 1, .priority = PRIORITY_FAILED,
     .cause = FAILOVER_REASON_REGISTRY_FAILED},
    {"ranks last for as long as that is remembered", HEALTHY_BACKUP, .failed_ns = 1,
     .priority = PRIORITY_FAILED, .cause = FAILOVER_REASON_REGISTRY_FAILED},
    {"a restart long ago is forgotten", HEALTHY_ACTIVE, .registry_probe = PROBE_HEALTH_DOWN,
     .age_ns = FORGET_NS, .restarted_ns = FORGET_NS, .restart = 1},

    {"shared DOWN: unchanged", HEALTHY_ACTIVE, .shared_probe = PROBE_HEALTH_DOWN},
    {"shared DOWN on a Backup: unchanged", HEALTHY_BACKUP, .shared_probe = PROBE_HEALTH_DOWN},
    {"a read fails while the store is in doubt: shared, unchanged", HEALTHY_ACTIVE,
     .registry_probe = PROBE_HEALTH_DOWN, .in_doubt = true},

    {"one that does not even answer /v2/ is to blame all the same", HEALTHY_ACTIVE,
     .registry_probe = PROBE_HEALTH_DOWN, .in_doubt = true,
     .fault = PROBE_FAILURE_ORIGIN_REGISTRY_SERVER, .restart = 1},
    {"it answers, its reads fail though the store is read: no restart, another node tries",
     HEALTHY_ACTIVE, .registry_probe = PROBE_HEALTH_DOWN,
     .fault = PROBE_FAILURE_ORIGIN_STORAGE_ERROR, .priority = PRIORITY_FAILED,
     .cause = FAILOVER_REASON_REGISTRY_FAILED},
    {"a read hangs though the store is read: restarted", TIMING_OUT(HUNG, STORAGE_TIMEOUT),
     .has_turn = true, .restart = 1},
    {"a hung registry waits for its turn", TIMING_OUT(HUNG, REGISTRY_SERVER), .peers = "ll",
     .awaits_restart = 1},
    {"slow storage on all nodes changes nothing", TIMING_OUT(SLOW, STORAGE_TIMEOUT), .peers = "ll"},
    {"slow storage does not move the VIP to a standby", TIMING_OUT(SLOW, STORAGE_TIMEOUT)},
    {"overload on all nodes changes nothing", TIMING_OUT(PENDING, REGISTRY_SERVER), .peers = "los"},
    {"a slow registry yields to a fast one", TIMING_OUT(SLOW, STORAGE_TIMEOUT), .peers = "lr",
     .priority = PRIORITY_FAILED, .cause = FAILOVER_REASON_REGISTRY_FAILED},
    {"a standby is tried if /v2/ times out", TIMING_OUT(PENDING, REGISTRY_SERVER),
     .priority = PRIORITY_FAILED, .cause = FAILOVER_REASON_REGISTRY_FAILED},
    {"a second standby is not tried", TIMING_OUT(SLOW, REGISTRY_SERVER), .peers = "fw",
     .cause = FAILOVER_REASON_DEPENDENCY_FAILED},
    {"a slow start is not interrupted", HEALTHY_ACTIVE, .registry_probe = PROBE_HEALTH_DOWN,
     .registry_state = REGISTRY_STARTING, .spawning = true},
    {"reads failed on another node, too: the address stays", HEALTHY_ACTIVE,
     .registry_probe = PROBE_HEALTH_DOWN, .fault = PROBE_FAILURE_ORIGIN_STORAGE_ERROR,
     .peers = "wfw", .cause = FAILOVER_REASON_DEPENDENCY_FAILED},

    {"crash loop: resigns", HEALTHY_ACTIVE, .registry_state = REGISTRY_FAILED,
     .priority = PRIORITY_FAILED, .cause = FAILOVER_REASON_REGISTRY_FAILED},
    {"a death that is being repaired changes nothing", HEALTHY_ACTIVE,
     .registry_state = REGISTRY_BACKOFF, .registry_probe = PROBE_HEALTH_DOWN},

    {"the launcher is away on a Backup: it could start nothing", HEALTHY_BACKUP,
     .launcher_down = true, .priority = PRIORITY_DEGRADED,
     .cause = FAILOVER_REASON_LAUNCHER_UNAVAILABLE},
    {"the launcher is away on the Active: the registry goes on", HEALTHY_ACTIVE,
     .launcher_down = true},
    {"but not where the registry is gone, too: nobody starts it here", HEALTHY_ACTIVE,
     .launcher_down = true, .registry_state = REGISTRY_STOPPED, .lost = true,
     .priority = PRIORITY_DEGRADED, .cause = FAILOVER_REASON_LAUNCHER_UNAVAILABLE},
    {"a configuration that cannot be read here: it could not start", HEALTHY_BACKUP,
     .unreadable = true, .priority = PRIORITY_FAILED, .cause = FAILOVER_REASON_CONFIG_UNREADABLE},
    {"one that became unreadable under a running registry: it runs on", HEALTHY_ACTIVE,
     .unreadable = true},

    {"stopped by people on a Backup: it would not serve, so it ranks last", HEALTHY_BACKUP,
     .stopped_by_operator = true, .priority = PRIORITY_FAILED,
     .cause = FAILOVER_REASON_REGISTRY_STOPPED},
    {"stopped by people on the Active: says so, for somebody else to take over", HEALTHY_ACTIVE,
     .registry_state = REGISTRY_STOPPED, .stopped_by_operator = true, .peers = "tw",
     .priority = PRIORITY_FAILED, .cause = FAILOVER_REASON_REGISTRY_STOPPED},
    {"or for a silent one: its registry may serve while its word is lost", HEALTHY_BACKUP,
     .stopped_by_operator = true, .peers = "so", .priority = PRIORITY_FAILED,
     .cause = FAILOVER_REASON_REGISTRY_STOPPED},
    {"not for a silent one while another one is heard", HEALTHY_ACTIVE,
     .registry_state = REGISTRY_STOPPED, .stopped_by_operator = true, .peers = "ts"},
    {"but for one that holds the address, though its reghad is away", HEALTHY_BACKUP,
     .stopped_by_operator = true, .peers = "at", .priority = PRIORITY_FAILED,
     .cause = FAILOVER_REASON_REGISTRY_STOPPED},
    {"stopped by people wherever it could run: no reason to move", HEALTHY_ACTIVE,
     .registry_state = REGISTRY_STOPPED, .stopped_by_operator = true, .peers = "totg"},
    {"the same on a Backup", HEALTHY_BACKUP, .stopped_by_operator = true, .peers = "tt"},
    {"the same on the only node", HEALTHY_ACTIVE, .registry_state = REGISTRY_STOPPED,
     .stopped_by_operator = true, .peers = ""},
    {"stopped by people, and the address was forced there: stays", HEALTHY_ACTIVE, .imposed = true,
     .registry_state = REGISTRY_STOPPED, .stopped_by_operator = true,
     .cause = FAILOVER_REASON_REGISTRY_STOPPED},
    {"stopped by people: no successor", HEALTHY_BACKUP, .handover = HANDOVER_TO_THIS_NODE,
     .stopped_by_operator = true, .priority = PRIORITY_FAILED,
     .cause = FAILOVER_REASON_REGISTRY_STOPPED},
    {"stopped by people, and isolated: what takes the candidacy is told", HEALTHY_ACTIVE,
     .stopped_by_operator = true, .alone = true, .gateway = PROBE_HEALTH_DOWN, .candidate = false,
     .cause = FAILOVER_REASON_ISOLATED},

    {"a read fails while a storage peer is silent or being cut: shared, unchanged", HEALTHY_ACTIVE,
     .registry_probe = PROBE_HEALTH_DOWN, .unsettled = true},
    {"the store is out of reach, peers agree or are unknown: unchanged", HEALTHY_ACTIVE,
     .read_probe = PROBE_HEALTH_DOWN, .write_probe = PROBE_HEALTH_DOWN, .store_ns = 600 * NS_PER_S},
    {"the same on a Backup", HEALTHY_BACKUP, .read_probe = PROBE_HEALTH_DOWN,
     .write_probe = PROBE_HEALTH_DOWN, .store_ns = 600 * NS_PER_S},
    {"another node contradicts it for long enough: yield", HEALTHY_ACTIVE,
     .read_probe = PROBE_HEALTH_DOWN, .store_ns = 60 * NS_PER_S,
     .proved_ns = INTERVAL_NS + TIMEOUT_NS, .priority = PRIORITY_STORAGE_DOWN,
     .cause = FAILOVER_REASON_STORAGE_UNREACHABLE},
    {"not before an attempt here would have ended: what failed all may heal here last",
     HEALTHY_ACTIVE, .read_probe = PROBE_HEALTH_DOWN, .store_ns = 600 * NS_PER_S,
     .proved_ns = INTERVAL_NS + TIMEOUT_NS - 1},
    {"where nobody listens here a few seconds are enough", HEALTHY_ACTIVE,
     .read_probe = PROBE_HEALTH_DOWN, .refused = true, .store_ns = 60 * NS_PER_S,
     .proved_ns = STORAGE_CONNECTION_REFUSED_GRACE_NS, .priority = PRIORITY_STORAGE_DOWN,
     .cause = FAILOVER_REASON_STORAGE_UNREACHABLE},
    {"but no fewer, for it may be a restart", HEALTHY_ACTIVE, .read_probe = PROBE_HEALTH_DOWN,
     .refused = true, .store_ns = 600 * NS_PER_S,
     .proved_ns = STORAGE_CONNECTION_REFUSED_GRACE_NS - 1},
    {"where attempts hang, a last one must have failed", HEALTHY_ACTIVE,
     .read_probe = PROBE_HEALTH_DOWN, .refused = true, .unsettled = true, .store_ns = 60 * NS_PER_S,
     .proved_ns = STORAGE_CONNECTION_REFUSED_GRACE_NS + 1, .tried_ns = 2},
    {"and then counts", HEALTHY_ACTIVE, .read_probe = PROBE_HEALTH_DOWN, .refused = true,
     .unsettled = true, .store_ns = 60 * NS_PER_S,
     .proved_ns = STORAGE_CONNECTION_REFUSED_GRACE_NS + 1, .tried_ns = 1,
     .priority = PRIORITY_STORAGE_DOWN, .cause = FAILOVER_REASON_STORAGE_UNREACHABLE},
    {"nor where attempts hang while a storage peer is silent", HEALTHY_ACTIVE,
     .read_probe = PROBE_HEALTH_DOWN, .hanging = true, .unsettled = true, .store_ns = 60 * NS_PER_S,
     .proved_ns = 59 * NS_PER_S, .tried_ns = 1},
    {"and none where others are refused, too", HEALTHY_ACTIVE, .read_probe = PROBE_HEALTH_DOWN,
     .refused = true, .store_ns = 60 * NS_PER_S},
    {"at most once per forget", HEALTHY_ACTIVE, .read_probe = PROBE_HEALTH_DOWN,
     .store_ns = 60 * NS_PER_S, .proved_ns = 60 * NS_PER_S, .yielded_ns = FORGET_NS - 1},
    {"and then once more", HEALTHY_ACTIVE, .read_probe = PROBE_HEALTH_DOWN,
     .store_ns = 60 * NS_PER_S, .proved_ns = 60 * NS_PER_S, .yielded_ns = FORGET_NS,
     .priority = PRIORITY_STORAGE_DOWN, .cause = FAILOVER_REASON_STORAGE_UNREACHABLE},
    {"a Backup that alone cannot reach the store is not eligible", HEALTHY_BACKUP,
     .read_probe = PROBE_HEALTH_DOWN, .store_ns = 60 * NS_PER_S, .proved_ns = 60 * NS_PER_S,
     .yielded_ns = 1, .priority = PRIORITY_STORAGE_DOWN,
     .cause = FAILOVER_REASON_STORAGE_UNREACHABLE},
    {"any shared probe that is required counts", HEALTHY_ACTIVE, .shared_probe = PROBE_HEALTH_DOWN,
     .store_ns = 60 * NS_PER_S, .proved_ns = 60 * NS_PER_S, .priority = PRIORITY_STORAGE_DOWN,
     .cause = FAILOVER_REASON_STORAGE_UNREACHABLE},

    {"writes fail, reads work: read-only after readonly_hold", HEALTHY_ACTIVE,
     .write_probe = PROBE_HEALTH_DOWN, .store_ns = READONLY_HOLD_NS, .readonly = true},
    {"not before", HEALTHY_ACTIVE, .write_probe = PROBE_HEALTH_DOWN,
     .store_ns = READONLY_HOLD_NS - 1},
    {"nor while reads wait for a peer that has just fallen silent", HEALTHY_ACTIVE,
     .write_probe = PROBE_HEALTH_DOWN, .store_ns = READONLY_HOLD_NS,
     .registry_probe = PROBE_HEALTH_DOWN, .unsettled = true},
    {"its silence alone is no reason to wait", HEALTHY_ACTIVE, .write_probe = PROBE_HEALTH_DOWN,
     .store_ns = READONLY_HOLD_NS, .unsettled = true, .readonly = true},
    {"after an outage of all, reads came back first: not before, either", HEALTHY_ACTIVE,
     .write_probe = PROBE_HEALTH_DOWN, .store_ns = 60 * NS_PER_S, .reads_ns = READONLY_HOLD_NS - 1},
    {"and then, if writes still fail", HEALTHY_ACTIVE, .write_probe = PROBE_HEALTH_DOWN,
     .store_ns = 60 * NS_PER_S, .reads_ns = READONLY_HOLD_NS, .readonly = true},
    {"where it does not run, too: its next start is read-only", HEALTHY_BACKUP,
     .write_probe = PROBE_HEALTH_DOWN, .store_ns = READONLY_HOLD_NS, .readonly = true},
    {"on_store_readonly = keep", HEALTHY_ACTIVE, .write_probe = PROBE_HEALTH_DOWN,
     .store_ns = READONLY_HOLD_NS, .on_readonly = ON_STORAGE_FAILURE_KEEP_RUNNING,
     .was_readonly = true},
    {"on_store_readonly = stop", HEALTHY_ACTIVE, .write_probe = PROBE_HEALTH_DOWN,
     .store_ns = READONLY_HOLD_NS, .on_readonly = ON_STORAGE_FAILURE_STOP_REGISTRY, .run = false,
     .store_stop = true},
    {"healed: back after readonly_hold", HEALTHY_ACTIVE, .was_readonly = true,
     .store_ns = READONLY_HOLD_NS},
    {"healed, not before", HEALTHY_ACTIVE, .was_readonly = true, .store_ns = READONLY_HOLD_NS - 1,
     .readonly = true},
    {"nor while a peer of the store has just fallen silent", HEALTHY_ACTIVE, .was_readonly = true,
     .store_ns = READONLY_HOLD_NS, .unsettled = true, .readonly = true},
    {"writes UNKNOWN turn nothing", HEALTHY_ACTIVE, .write_probe = PROBE_HEALTH_UNKNOWN,
     .was_readonly = true, .readonly = true},
    {"nor to read-only", HEALTHY_ACTIVE, .write_probe = PROBE_HEALTH_UNKNOWN},
    {"writes are told by nobody, people disabled it: back after readonly_hold", HEALTHY_ACTIVE,
     .write_probe = PROBE_HEALTH_NOT_APPLICABLE, .was_readonly = true,
     .store_ns = READONLY_HOLD_NS},
    {"disabled, not before", HEALTHY_ACTIVE, .write_probe = PROBE_HEALTH_NOT_APPLICABLE,
     .was_readonly = true, .store_ns = READONLY_HOLD_NS - 1, .readonly = true},
    {"reads fail, too: what was read-only stays so", HEALTHY_ACTIVE,
     .write_probe = PROBE_HEALTH_DOWN, .read_probe = PROBE_HEALTH_DOWN, .was_readonly = true,
     .readonly = true},
    {"and what was not does not turn", HEALTHY_ACTIVE, .write_probe = PROBE_HEALTH_DOWN,
     .read_probe = PROBE_HEALTH_DOWN},
    {"on_store_down = stop", HEALTHY_ACTIVE, .write_probe = PROBE_HEALTH_DOWN,
     .read_probe = PROBE_HEALTH_DOWN, .on_down = ON_STORAGE_FAILURE_STOP_REGISTRY, .run = false,
     .store_stop = true},
    {"on_store_down = stop, after the hold", HEALTHY_ACTIVE, .read_probe = PROBE_HEALTH_DOWN,
     .store_ns = READONLY_HOLD_NS - 1, .on_down = ON_STORAGE_FAILURE_STOP_REGISTRY},
    {"stopped for the store's sake: runs as soon as reads work", HEALTHY_ACTIVE,
     .write_probe = PROBE_HEALTH_DOWN, .store_ns = NS_PER_S, .was_stopped = true,
     .on_down = ON_STORAGE_FAILURE_STOP_REGISTRY},
    {"stopped, and the store is UNKNOWN: stays stopped", HEALTHY_ACTIVE,
     .write_probe = PROBE_HEALTH_UNKNOWN, .read_probe = PROBE_HEALTH_UNKNOWN, .was_stopped = true,
     .run = false, .store_stop = true},

    {"every peer failed the same way within forget: stays", HEALTHY_ACTIVE,
     .registry_state = REGISTRY_FAILED, .peers = "fff",
     .cause = FAILOVER_REASON_FAILED_ON_ALL_NODES},
    {"those who are silent or out do not count for that", HEALTHY_ACTIVE,
     .registry_state = REGISTRY_FAILED, .peers = "fso",
     .cause = FAILOVER_REASON_FAILED_ON_ALL_NODES},
    {"one that has not failed may try", HEALTHY_ACTIVE, .registry_state = REGISTRY_FAILED,
     .peers = "ffw", .priority = PRIORITY_FAILED, .cause = FAILOVER_REASON_REGISTRY_FAILED},
    {"nobody else is there: says so, and stays all the same", HEALTHY_ACTIVE,
     .registry_state = REGISTRY_FAILED, .peers = "sso", .priority = PRIORITY_FAILED,
     .cause = FAILOVER_REASON_REGISTRY_FAILED},
    {"a Backup that failed ranks last, whoever else failed", HEALTHY_BACKUP,
     .registry_state = REGISTRY_FAILED, .peers = "fff", .priority = PRIORITY_FAILED,
     .cause = FAILOVER_REASON_REGISTRY_FAILED},

    {"isolated, no gateway: hold", HEALTHY_ACTIVE, .alone = true},
    {"isolated, the gateway answers: hold", HEALTHY_ACTIVE, .alone = true,
     .gateway = PROBE_HEALTH_UP},
    {"isolated, the gateway is silent: release", HEALTHY_ACTIVE, .alone = true,
     .gateway = PROBE_HEALTH_DOWN, .candidate = false, .cause = FAILOVER_REASON_ISOLATED},
    {"isolated, on a Backup: not eligible", HEALTHY_BACKUP, .alone = true,
     .gateway = PROBE_HEALTH_DOWN, .candidate = false, .cause = FAILOVER_REASON_ISOLATED},
    {"the gateway is silent, but others are heard: nothing", HEALTHY_ACTIVE,
     .gateway = PROBE_HEALTH_DOWN},
    {"on_isolated = release: whatever the gateway says", HEALTHY_ACTIVE, .alone = true,
     .gateway = PROBE_HEALTH_UP, .on_isolated = ON_ISOLATION_RELEASE_VIPS, .candidate = false,
     .cause = FAILOVER_REASON_ISOLATED},
    {"on_isolated = hold", HEALTHY_ACTIVE, .alone = true, .gateway = PROBE_HEALTH_DOWN,
     .on_isolated = ON_ISOLATION_KEEP_VIPS},

    {"drained: not eligible", HEALTHY_BACKUP, .mode = FAILOVER_NODE_DRAINED, .candidate = false,
     .cause = FAILOVER_REASON_DRAINED},
    {"in maintenance: not eligible", HEALTHY_BACKUP, .mode = FAILOVER_NODE_IN_MAINTENANCE,
     .candidate = false, .cause = FAILOVER_REASON_MAINTENANCE},
    {"to be drained: holds until another one is ready", HEALTHY_ACTIVE,
     .mode = FAILOVER_NODE_DRAINED},
    {"and then hands over", HEALTHY_ACTIVE, .mode = FAILOVER_NODE_DRAINED,
     .handover = HANDOVER_FROM_THIS_NODE, .candidate = false,
     .cause = FAILOVER_REASON_HANDING_OVER},
    {"forced: resigns, whoever is there", HEALTHY_ACTIVE, .mode = FAILOVER_NODE_DRAINED,
     .forced = true, .candidate = false, .cause = FAILOVER_REASON_DRAINED},
    {"the successor gets ready", HEALTHY_BACKUP, .handover = HANDOVER_TO_THIS_NODE, .run = true},
    {"unless it is not eligible", HEALTHY_BACKUP, .handover = HANDOVER_TO_THIS_NODE,
     .other_probe = PROBE_HEALTH_DOWN, .priority = PRIORITY_DEGRADED,
     .cause = FAILOVER_REASON_REQUIRED_PROBE_DOWN},
    {"unless it was forced there", HEALTHY_BACKUP, .handover = HANDOVER_TO_THIS_NODE,
     .imposed = true, .other_probe = PROBE_HEALTH_DOWN,
     .cause = FAILOVER_REASON_REQUIRED_PROBE_DOWN, .run = true},
    {"where it stays although it is not well", HEALTHY_ACTIVE, .imposed = true,
     .other_probe = PROBE_HEALTH_DOWN, .cause = FAILOVER_REASON_REQUIRED_PROBE_DOWN},
    {"but not where nobody is heard", HEALTHY_ACTIVE, .imposed = true, .alone = true,
     .gateway = PROBE_HEALTH_DOWN, .candidate = false, .cause = FAILOVER_REASON_ISOLATED},
    {"one whose successor is not seen to serve takes it back", HEALTHY_BACKUP,
     .handover = HANDOVER_BACK_TO_THIS_NODE, .run = true},
    {"even if it was to be drained", HEALTHY_BACKUP, .handover = HANDOVER_BACK_TO_THIS_NODE,
     .mode = FAILOVER_NODE_DRAINED, .run = true},
    {"the others step aside meanwhile", HEALTHY_BACKUP, .handover = HANDOVER_BETWEEN_OTHER_NODES,
     .priority = PRIORITY_DEGRADED, .cause = FAILOVER_REASON_PEER_HANDOVER},
};
#pragma GCC diagnostic pop

static struct cluster_wide_probe_state shared_of(const struct row *row, enum probe_health health)
{
    const struct monotime since = {NOW - row->store_ns};

    return (struct cluster_wide_probe_state){
        .health = health,
        .changed_at = since,
        .failing_since = health == PROBE_HEALTH_DOWN ? since : (struct monotime){0},
        .failed_attempt_start = {row->tried_ns > 0 ? NOW - row->tried_ns : NOW},
        .is_up_on_other_node = row->proved_ns > 0,
        .peer_success_seen_at = {row->proved_ns > 0 ? NOW - row->proved_ns : 0},
        .interval_ns = INTERVAL_NS,
        .timeout_ns = TIMEOUT_NS,
        .was_connection_refused = row->refused,
        .has_timed_out = row->hanging,
    };
}

static void add_peers(struct failover_inputs *inputs, const char *letters)
{
    for (; *letters != '\0'; letters++)
        inputs->peers[inputs->peer_count++] = (struct failover_peer_status){
            .is_reachable = *letters != 's' && *letters != 'g' && *letters != 'a',
            .is_active = *letters == 'a',
            .is_out_of_service = *letters == 'o',
            .failed_registry_mask = *letters == 'f',
            .ready_registry_mask = *letters == 'r' || *letters == 'l',
            .timing_out_registry_mask = *letters == 'l',
            .stopped_registry_mask = *letters == 't' || *letters == 'g',
        };
}

/* Failure history of the registry in the current row. */
static struct registry_recovery_attempts past;

/* Returns the policy memory of a node that has just started. */
static struct failover_history fresh_memory(void)
{
    past = (struct registry_recovery_attempts){.retried_at = {0}};
    return (struct failover_history){.is_startup_wait_over = false};
}

static struct failover_inputs make_inputs(const struct row *row)
{
    const struct monotime started = {row->age_ns > 0 ? NOW - row->age_ns : 0};
    struct failover_inputs inputs = {
        .required_probe_count = 4,
        .required_probes =
            {
                {.health = row->other_probe,
                 .scope = PROBE_FAILURE_SCOPE_LOCAL,
                 .registry_index = FAILOVER_NO_REGISTRY},
                {.health = row->storage_probe,
                 .is_storage_probe = true,
                 .registry_index = FAILOVER_NO_REGISTRY},
                {.health = row->shared_probe,
                 .scope = PROBE_FAILURE_SCOPE_SHARED,
                 .is_storage_probe = true,
                 .registry_index = FAILOVER_NO_REGISTRY,
                 .cluster_wide_state = shared_of(row, row->shared_probe)},
                {.health = row->registry_probe,
                 .reads_storage = true,
                 .may_be_storage_failure = row->in_doubt,
                 .failure_origin = row->fault,
                 .registry_index = 0},
            },
        .registry_count = 1,
        .registries = {{&past, !row->launcher_down, row->lost, row->unreadable, row->registry_state,
                        started, START_TIMEOUT_NS, row->stopped_by_operator}},
        .storage_probe_count = 2,
        .storage_probes = {{STORAGE_OPERATION_WRITE, shared_of(row, row->write_probe)},
                           {STORAGE_OPERATION_READ, shared_of(row, row->read_probe)}},
        .is_storage_unstable = row->unsettled,
        .are_all_peers_lost = row->alone,
        .gateway_health = row->gateway,
        .state = row->state,
        .priority = PRIORITY,
        .higher_priority_node_count = 1,
        .mode = row->mode,
        .is_drain_forced = row->forced,
        .outdated_action = row->outdated,
        .is_yielding = row->is_yielding,
        .handover = row->handover,
        .is_forced_active = row->imposed,
        .probes_started_at = {NOW - row->uptime_ns},
        .policy = {STARTUP_HOLD_NS, FORGET_NS, READONLY_HOLD_NS, row->on_readonly, row->on_down,
                   row->on_isolated},
    };

    inputs.registries[0].hang_verdict = row->hang;
    inputs.registries[0].has_restart_turn = row->has_turn;
    inputs.registries[0].is_spawning = row->spawning;
    if (row->reads_ns > 0)
        inputs.storage_probes[1].cluster_wide_state.changed_at.ns = NOW - row->reads_ns;
    if (row->peers)
        add_peers(&inputs, row->peers);
    return inputs;
}

static struct failover_history make_memory(const struct row *row)
{
    struct failover_history memory = {.is_readonly = row->was_readonly,
                                      .is_stopped_for_storage = row->was_stopped};

    past = (struct registry_recovery_attempts){
        .restarted_at.ns = row->restarted_ns > 0 ? NOW - row->restarted_ns : 0};
    memory.failed_registry = &past;
    if (row->failed_ns > 0)
        memory.registry_failure_expires_at.ns = NOW + row->failed_ns;
    if (row->yielded_ns > 0)
        memory.last_storage_failover_at.ns = NOW - row->yielded_ns;
    return memory;
}

static void check_row(const struct row *row)
{
    const struct failover_inputs inputs = make_inputs(row);
    struct failover_history memory = make_memory(row);

    const struct failover_decision got =
        failover_evaluate(&inputs, &memory, (struct monotime){NOW});
    if (got.may_become_active != row->candidate || got.priority != row->priority ||
        got.cause != row->cause || got.restart_registry_mask != row->restart ||
        got.awaiting_restart_mask != row->awaits_restart || got.retry_registry_mask != row->retry ||
        got.should_run_registries != row->run ||
        got.should_hand_over != (row->cause == FAILOVER_REASON_HANDING_OVER) ||
        got.is_successor != ((row->handover == HANDOVER_TO_THIS_NODE ||
                              row->handover == HANDOVER_BACK_TO_THIS_NODE) &&
                             (row->cause == FAILOVER_REASON_HEALTHY || row->imposed)) ||
        got.is_readonly != row->readonly || got.is_stopped_for_storage != row->store_stop)
        fail_msg("%s: candidate %d priority %u cause \"%s\" restart %u retry %u run %d readonly %d "
                 "stop %d",
                 row->rule, got.may_become_active, got.priority, failover_reason_text(got.cause),
                 got.restart_registry_mask, got.retry_registry_mask, got.should_run_registries,
                 got.is_readonly, got.is_stopped_for_storage);
}

static void verdict_matches_each_rule(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        check_row(&rows[i]);
}

/* Follows a crash loop from the first failure through the retry to the next failure. */
static void failed_registry_is_retried_after_forget_time(void **unused)
{
    const struct row *crash_loop = NULL;
    struct failover_history memory = fresh_memory();

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        if (rows[i].registry_state == REGISTRY_FAILED)
            crash_loop = &rows[i];
    assert_non_null(crash_loop);
    const struct failover_inputs inputs = make_inputs(crash_loop);

    struct failover_decision verdict = failover_evaluate(&inputs, &memory, (struct monotime){NOW});
    assert_int_equal(verdict.priority, PRIORITY_FAILED);
    assert_int_equal(verdict.next_check_at.ns, NOW + FORGET_NS);
    verdict = failover_evaluate(&inputs, &memory, (struct monotime){NOW + FORGET_NS - 1});
    assert_int_equal(verdict.priority, PRIORITY_FAILED);
    assert_int_equal(verdict.retry_registry_mask, 0);
    verdict = failover_evaluate(&inputs, &memory, (struct monotime){NOW + FORGET_NS});
    assert_int_equal(verdict.priority, PRIORITY);
    assert_int_equal(verdict.retry_registry_mask, 1);
    /* The launcher has not responded yet, so its old report is not a new failure. */
    verdict = failover_evaluate(&inputs, &memory, (struct monotime){NOW + FORGET_NS + 1});
    assert_int_equal(verdict.priority, PRIORITY);
    assert_int_equal(verdict.retry_registry_mask, 0);
    verdict =
        failover_evaluate(&inputs, &memory, (struct monotime){NOW + FORGET_NS + START_TIMEOUT_NS});
    assert_int_equal(verdict.priority, PRIORITY_FAILED);
    assert_int_equal(verdict.next_check_at.ns, NOW + FORGET_NS + START_TIMEOUT_NS + FORGET_NS);
}

/* A cleared failure is forgotten, and the launcher's old report is not a new failure. */
static void operator_can_clear_a_failure(void **unused)
{
    struct row row = rows[1];
    struct failover_history memory = fresh_memory();
    struct registry_recovery_attempts another = {.retried_at = {0}};

    (void)unused;
    row.registry_state = REGISTRY_FAILED;
    const struct failover_inputs inputs = make_inputs(&row);
    assert_int_equal(failover_evaluate(&inputs, &memory, (struct monotime){NOW}).priority,
                     PRIORITY_FAILED);
    /* A different registry. */
    failover_clear_registry_failure(&memory, &another, (struct monotime){NOW + 1});
    assert_int_equal(failover_evaluate(&inputs, &memory, (struct monotime){NOW + 1}).priority,
                     PRIORITY_FAILED);
    failover_clear_registry_failure(&memory, &past, (struct monotime){NOW + 1});
    assert_int_equal(failover_evaluate(&inputs, &memory, (struct monotime){NOW + 2}).priority,
                     PRIORITY);
    assert_int_equal(
        failover_evaluate(&inputs, &memory, (struct monotime){NOW + START_TIMEOUT_NS}).priority,
        PRIORITY);
    assert_int_equal(
        failover_evaluate(&inputs, &memory, (struct monotime){NOW + 1 + START_TIMEOUT_NS}).priority,
        PRIORITY_FAILED);
}

/* If the second of two registries fails, the verdict identifies it. */
static void verdict_identifies_failed_registry(void **unused)
{
    struct failover_inputs inputs = make_inputs(&rows[0]);
    struct failover_history memory = fresh_memory();

    (void)unused;
    inputs.registry_count = 2;
    struct registry_recovery_attempts second = {.retried_at = {0}};
    inputs.registries[1] = inputs.registries[0];
    inputs.registries[1].recovery_attempts = &second;
    inputs.registries[1].state = REGISTRY_FAILED;
    const struct failover_decision verdict =
        failover_evaluate(&inputs, &memory, (struct monotime){NOW});
    assert_int_equal(verdict.cause, FAILOVER_REASON_REGISTRY_FAILED);
    assert_int_equal(verdict.cause_index, 1);
}

/* A registry that failed while a storage peer was silent gets time to recover. */
static void restart_waits_until_storage_has_settled(void **unused)
{
    struct row row = rows[1];
    struct failover_history memory = fresh_memory();

    (void)unused;
    row.unsettled = true;
    row.registry_probe = PROBE_HEALTH_DOWN;
    struct failover_inputs inputs = make_inputs(&row);
    assert_int_equal(
        failover_evaluate(&inputs, &memory, (struct monotime){NOW}).restart_registry_mask, 0);
    inputs.is_storage_unstable = false;
    const struct failover_decision verdict =
        failover_evaluate(&inputs, &memory, (struct monotime){NOW + 1});
    assert_int_equal(verdict.restart_registry_mask, 0);
    assert_int_equal(verdict.next_check_at.ns, NOW + STORAGE_RECOVERY_GRACE_NS);
    assert_int_equal(
        failover_evaluate(&inputs, &memory, (struct monotime){NOW + STORAGE_RECOVERY_GRACE_NS})
            .restart_registry_mask,
        1);
}

static void storage_is_suspected_unless_seen_working(void **unused)
{
    static const struct {
        const char *rule;
        struct storage_read_probe_state storage;
        bool doubt;
    } cases[] = {
        {"down", {PROBE_HEALTH_DOWN, {1}, {1}, {0}}, true},
        {"not known", {PROBE_HEALTH_UNKNOWN, {1}, {1}, {0}}, true},
        {"not read since this one began to fail",
         {PROBE_HEALTH_UP, {1}, {99 * NS_PER_S}, {0}},
         true},
        {"read since, and well all the time", {PROBE_HEALTH_UP, {1}, {100 * NS_PER_S}, {0}}, false},
        {"healed a moment ago", {PROBE_HEALTH_UP, {104 * NS_PER_S}, {105 * NS_PER_S}, {0}}, true},
        {"healed long enough ago",
         {PROBE_HEALTH_UP, {103 * NS_PER_S}, {105 * NS_PER_S}, {0}},
         false},
        {"failed once since", {PROBE_HEALTH_UP, {1}, {105 * NS_PER_S}, {104 * NS_PER_S}}, true},
        {"failed once, long enough ago",
         {PROBE_HEALTH_UP, {1}, {105 * NS_PER_S}, {103 * NS_PER_S}},
         false},
    };

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        if (storage_policy_may_be_storage_fault(
                &cases[i].storage, (struct monotime){100 * NS_PER_S}, 7 * NS_PER_S,
                (struct monotime){110 * NS_PER_S}) != cases[i].doubt)
            fail_msg("%s", cases[i].rule);
}

/*
 * Degraded nodes keep their relative order, the best three have distinct priorities, and all stay
 * in the degraded range.
 */
static void degraded_priorities_keep_node_order(void **unused)
{
    const struct row row = rows[2]; /* A required local probe is DOWN. */
    uint8_t last = VRRP_PRIORITY_DEGRADED_MAX + 1;

    (void)unused;
    assert_int_equal(row.cause, FAILOVER_REASON_REQUIRED_PROBE_DOWN);
    for (size_t better_nodes = 0; better_nodes < SETTINGS_NODES; better_nodes++) {
        struct failover_inputs inputs = make_inputs(&row);
        struct failover_history memory = fresh_memory();
        inputs.higher_priority_node_count = better_nodes;
        const struct failover_decision verdict =
            failover_evaluate(&inputs, &memory, (struct monotime){NOW});
        assert_true(better_nodes < 3 ? verdict.priority < last : verdict.priority <= last);
        assert_in_range(verdict.priority, VRRP_PRIORITY_WITHOUT_REGHAD + 1,
                        VRRP_PRIORITY_DEGRADED_MAX);
        last = verdict.priority;
    }
}

static void a_witness_is_never_a_candidate(void **unused)
{
    struct failover_inputs inputs = make_inputs(&rows[0]);
    struct failover_history memory = fresh_memory();

    (void)unused;
    inputs.is_witness = true;
    const struct failover_decision verdict =
        failover_evaluate(&inputs, &memory, (struct monotime){NOW});
    assert_false(verdict.may_become_active);
    assert_int_equal(verdict.cause, FAILOVER_REASON_WITNESS);
}

static void other_vrrp_daemon_blocks_candidacy(void **unused)
{
    struct failover_inputs inputs = make_inputs(&rows[0]);
    struct failover_history memory = fresh_memory();

    (void)unused;
    inputs.state = VRRP_ACTIVE;
    inputs.vrid_in_use = true;
    struct failover_decision verdict = failover_evaluate(&inputs, &memory, (struct monotime){NOW});
    assert_false(verdict.may_become_active);
    assert_false(verdict.should_run_registries);
    assert_int_equal(verdict.cause, FAILOVER_REASON_VRID_IN_USE);
    /* Once the other daemon is gone, the node is a candidate again. */
    inputs.vrid_in_use = false;
    verdict = failover_evaluate(&inputs, &memory, (struct monotime){NOW});
    assert_true(verdict.may_become_active);
}

/*
 * A first success clears failure_started while the probe is still DOWN. That must not look like an
 * endless outage.
 */
static void first_write_success_does_not_skip_readonly_hold(void **unused)
{
    struct failover_inputs inputs = make_inputs(&rows[1]);
    struct failover_history memory = fresh_memory();

    (void)unused;
    inputs.storage_probes[0].cluster_wide_state = (struct cluster_wide_probe_state){
        .health = PROBE_HEALTH_DOWN, .changed_at = {NOW - READONLY_HOLD_NS + 1}};
    assert_false(failover_evaluate(&inputs, &memory, (struct monotime){NOW}).is_readonly);
    assert_true(failover_evaluate(&inputs, &memory, (struct monotime){NOW + 1}).is_readonly);
}

static bool is_readonly_after(struct failover_history *memory, enum probe_health write_health,
                              bool is_server_silent, int64_t now_ns)
{
    struct failover_inputs inputs = make_inputs(&rows[1]);

    inputs.is_storage_unstable = is_server_silent;
    inputs.storage_probes[0].cluster_wide_state = (struct cluster_wide_probe_state){
        .health = write_health,
        .changed_at = {write_health == PROBE_HEALTH_UP ? now_ns : now_ns - READONLY_HOLD_NS}};
    return failover_evaluate(&inputs, memory, (struct monotime){now_ns}).is_readonly;
}

static void only_returning_servers_skip_readonly_hold(void **unused)
{
    struct failover_history memory = fresh_memory();

    (void)unused;
    assert_true(is_readonly_after(&memory, PROBE_HEALTH_DOWN, true, NOW));
    assert_true(is_readonly_after(&memory, PROBE_HEALTH_DOWN, true, NOW + 1));
    assert_true(is_readonly_after(&memory, PROBE_HEALTH_UP, true, NOW + 2));
    assert_false(is_readonly_after(&memory, PROBE_HEALTH_UP, false, NOW + 3));
    assert_true(is_readonly_after(&memory, PROBE_HEALTH_DOWN, false, NOW + 4));
    assert_true(is_readonly_after(&memory, PROBE_HEALTH_DOWN, false, NOW + 5));
    assert_true(is_readonly_after(&memory, PROBE_HEALTH_UP, false, NOW + 6));
}

/*
 * If no local network contains the addresses, the interface is a guess, and the adverts of an
 * Active node in the real network would not arrive.
 */
static void guessed_interface_causes_no_split_brain(void **unused)
{
    struct failover_inputs inputs = make_inputs(&rows[1]);
    struct failover_history memory = fresh_memory();

    (void)unused;
    inputs.state = VRRP_BACKUP;
    inputs.probes_started_at.ns = NOW - 1;
    inputs.is_interface_guessed = true;
    inputs.peer_count = 1;
    inputs.peers[0] = (struct failover_peer_status){.is_reachable = false};
    assert_int_equal(failover_evaluate(&inputs, &memory, (struct monotime){NOW}).cause,
                     FAILOVER_REASON_STARTING);
    inputs.peers[0].is_reachable = true;
    assert_int_equal(failover_evaluate(&inputs, &memory, (struct monotime){NOW}).cause,
                     FAILOVER_REASON_HEALTHY);
    inputs.peers[0].is_active = true;
    const struct failover_decision verdict =
        failover_evaluate(&inputs, &memory, (struct monotime){NOW});
    assert_int_equal(verdict.cause, FAILOVER_REASON_WRONG_NETWORK);
    assert_false(verdict.may_become_active);
    /* The Active node's adverts arrive, so the guess was right. */
    inputs.receives_adverts = true;
    assert_int_equal(failover_evaluate(&inputs, &memory, (struct monotime){NOW}).cause,
                     FAILOVER_REASON_HEALTHY);
    inputs.receives_adverts = false;
    inputs.state = VRRP_ACTIVE; /* Split brain: the two nodes must not both step down. */
    assert_int_equal(failover_evaluate(&inputs, &memory, (struct monotime){NOW}).cause,
                     FAILOVER_REASON_HEALTHY);
    inputs.state = VRRP_BACKUP;
    inputs.is_interface_guessed = false;
    assert_int_equal(failover_evaluate(&inputs, &memory, (struct monotime){NOW}).cause,
                     FAILOVER_REASON_HEALTHY);
}

/*
 * A pause freezes the verdict, but the election still decides where the registry runs, and operator
 * overrides still apply.
 */
static void pause_freezes_verdict(void **unused)
{
    struct failover_inputs inputs = make_inputs(&rows[1]);
    struct failover_history memory = fresh_memory();
    struct monotime now = {NOW};

    (void)unused;
    assert_int_equal(failover_evaluate(&inputs, &memory, now).cause, FAILOVER_REASON_HEALTHY);
    inputs.is_paused = true;
    inputs.required_probes[0].health = PROBE_HEALTH_DOWN;
    inputs.registries[0].state = REGISTRY_FAILED;
    inputs.storage_probes[0].cluster_wide_state =
        (struct cluster_wide_probe_state){.health = PROBE_HEALTH_DOWN, .failing_since = {1}};
    inputs.are_all_peers_lost = true;
    inputs.gateway_health = PROBE_HEALTH_DOWN;
    struct failover_decision verdict = failover_evaluate(&inputs, &memory, now);
    assert_int_equal(verdict.cause, FAILOVER_REASON_HEALTHY);
    assert_int_equal(verdict.priority, PRIORITY);
    assert_true(verdict.may_become_active);
    assert_false(verdict.is_readonly);
    assert_int_equal(verdict.restart_registry_mask | verdict.retry_registry_mask, 0);
    inputs.state = VRRP_BACKUP;
    assert_false(failover_evaluate(&inputs, &memory, now).should_run_registries);
    inputs.mode = FAILOVER_NODE_IN_MAINTENANCE;
    assert_int_equal(failover_evaluate(&inputs, &memory, now).cause, FAILOVER_REASON_MAINTENANCE);
    inputs.mode = FAILOVER_NODE_READY;
    assert_true(failover_evaluate(&inputs, &memory, now).may_become_active);
    inputs.registries[0].is_stopped_by_operator = true;
    assert_int_equal(failover_evaluate(&inputs, &memory, now).cause,
                     FAILOVER_REASON_REGISTRY_STOPPED);
    inputs.registries[0].is_stopped_by_operator = false;
    assert_int_equal(failover_evaluate(&inputs, &memory, now).cause, FAILOVER_REASON_HEALTHY);
    inputs.is_paused = false;
    assert_int_equal(failover_evaluate(&inputs, &memory, now).cause, FAILOVER_REASON_ISOLATED);
}

/* A probe that is down just after boot must not stay frozen as down for the whole pause. */
static void pause_at_startup_freezes_only_once_healthy(void **unused)
{
    struct failover_inputs inputs = make_inputs(&rows[1]);
    struct failover_history memory = fresh_memory();
    struct monotime now = {NOW};

    (void)unused;
    inputs.is_paused = true;
    inputs.required_probes[0].health = PROBE_HEALTH_DOWN;
    inputs.required_probes[3].health = PROBE_HEALTH_DOWN;
    struct failover_decision verdict = failover_evaluate(&inputs, &memory, now);
    assert_int_equal(verdict.cause, FAILOVER_REASON_REQUIRED_PROBE_DOWN);
    assert_int_equal(verdict.restart_registry_mask | verdict.retry_registry_mask, 0);
    inputs.required_probes[0].health = PROBE_HEALTH_UP;
    verdict = failover_evaluate(&inputs, &memory, now);
    assert_int_equal(verdict.cause, FAILOVER_REASON_HEALTHY);
    assert_int_equal(verdict.priority, PRIORITY);
    assert_int_equal(verdict.restart_registry_mask | verdict.retry_registry_mask, 0);
    inputs.required_probes[0].health = PROBE_HEALTH_DOWN;
    assert_int_equal(failover_evaluate(&inputs, &memory, now).cause, FAILOVER_REASON_HEALTHY);
    inputs.required_probes[0].health = PROBE_HEALTH_UP;
    inputs.is_paused = false;
    /* The restart was deferred during the pause. */
    assert_int_equal(failover_evaluate(&inputs, &memory, now).restart_registry_mask, 1);
}

/* A failure from before the pause stays in the verdict, so that a recovery causes no failover. */
static void pause_freezes_earlier_failure(void **unused)
{
    struct failover_inputs inputs = make_inputs(&rows[1]);
    struct failover_history memory = fresh_memory();
    struct monotime now = {NOW};

    (void)unused;
    inputs.required_probes[0].health = PROBE_HEALTH_DOWN;
    assert_int_equal(failover_evaluate(&inputs, &memory, now).cause,
                     FAILOVER_REASON_REQUIRED_PROBE_DOWN);
    inputs.is_paused = true;
    inputs.required_probes[0].health = PROBE_HEALTH_UP;
    assert_int_equal(failover_evaluate(&inputs, &memory, now).cause,
                     FAILOVER_REASON_REQUIRED_PROBE_DOWN);
}

/*
 * A node keeps yielding while the storage is unreachable, but it does not yield again if the router
 * returns.
 */
static void yields_once_while_storage_is_unreachable(void **unused)
{
    struct row row = rows[1];
    struct failover_history memory = fresh_memory();

    (void)unused;
    row.read_probe = PROBE_HEALTH_DOWN;
    row.proved_ns = 60 * NS_PER_S;
    struct failover_inputs inputs = make_inputs(&row);
    assert_int_equal(failover_evaluate(&inputs, &memory, (struct monotime){NOW}).cause,
                     FAILOVER_REASON_STORAGE_UNREACHABLE);
    assert_int_equal(failover_evaluate(&inputs, &memory, (struct monotime){NOW + 1}).cause,
                     FAILOVER_REASON_STORAGE_UNREACHABLE);
    inputs.state = VRRP_BACKUP;
    assert_int_equal(failover_evaluate(&inputs, &memory, (struct monotime){NOW + 2}).cause,
                     FAILOVER_REASON_STORAGE_UNREACHABLE);
    inputs.state = VRRP_ACTIVE; /* The other nodes were worse. */
    assert_int_equal(failover_evaluate(&inputs, &memory, (struct monotime){NOW + 3}).cause,
                     FAILOVER_REASON_HEALTHY);
}

/* The verdict schedules a reevaluation for the end of each wait, even if no event occurs. */
static void schedules_reevaluation_when_wait_ends(void **unused)
{
    struct row row = rows[1];
    struct failover_history memory = fresh_memory();

    (void)unused;
    row.write_probe = PROBE_HEALTH_DOWN;
    row.store_ns = NS_PER_S;
    struct failover_inputs inputs = make_inputs(&row);
    assert_int_equal(failover_evaluate(&inputs, &memory, (struct monotime){NOW}).next_check_at.ns,
                     NOW - NS_PER_S + READONLY_HOLD_NS);
    row.proved_ns = NS_PER_S;
    row.store_ns = READONLY_HOLD_NS;
    inputs = make_inputs(&row);
    assert_int_equal(failover_evaluate(&inputs, &memory, (struct monotime){NOW}).next_check_at.ns,
                     NOW - row.proved_ns + INTERVAL_NS + TIMEOUT_NS);
}

/* A peer's report is timestamped on reception, so the comparison allows for the delivery delay. */
static void only_later_peer_success_contradicts_failure(void **unused)
{
    const struct monotime failed = {NOW};

    (void)unused;
    assert_false(storage_policy_is_peer_success_newer((struct monotime){NOW - 1}, failed));
    assert_false(storage_policy_is_peer_success_newer(
        (struct monotime){NOW + PEER_STATUS_DELAY_MAX_NS}, failed));
    assert_true(storage_policy_is_peer_success_newer(
        (struct monotime){NOW + PEER_STATUS_DELAY_MAX_NS + 1}, failed));
    assert_false(
        storage_policy_is_peer_success_newer((struct monotime){NOW}, (struct monotime){0}));
}

/* A registry that fails on every node is retried, because the cause may be getting fixed. */
static void registry_failing_everywhere_is_retried(void **unused)
{
    struct row row = rows[1];
    struct failover_history memory = fresh_memory();

    (void)unused;
    row.registry_state = REGISTRY_FAILED;
    row.peers = "fff";
    const struct failover_inputs inputs = make_inputs(&row);
    struct failover_decision verdict = failover_evaluate(&inputs, &memory, (struct monotime){NOW});
    assert_int_equal(verdict.failed_registry_mask, 1);
    verdict = failover_evaluate(&inputs, &memory, (struct monotime){NOW + 1});
    assert_int_equal(verdict.retry_registry_mask, 1);
    verdict = failover_evaluate(&inputs, &memory, (struct monotime){NOW + 2});
    assert_int_equal(verdict.retry_registry_mask, 0);
    verdict = failover_evaluate(&inputs, &memory, (struct monotime){NOW + 31 * NS_PER_S});
    assert_int_equal(verdict.retry_registry_mask, 1);
    assert_int_equal(verdict.priority, PRIORITY);
}

/*
 * A failure is cleared once the registry has served for some time, without waiting until it is
 * forgotten.
 */
static void recovery_clears_failure(void **unused)
{
    struct row row = rows[1];

    (void)unused;
    row.failed_ns = FORGET_NS;
    struct failover_history memory = make_memory(&row);
    struct failover_inputs inputs = make_inputs(&row);
    struct failover_decision verdict = failover_evaluate(&inputs, &memory, (struct monotime){NOW});
    assert_int_equal(verdict.cause, FAILOVER_REASON_REGISTRY_FAILED);
    inputs.registries[0].is_healthy = true;
    verdict = failover_evaluate(&inputs, &memory, (struct monotime){NOW});
    assert_int_equal(verdict.cause, FAILOVER_REASON_HEALTHY);
    assert_int_equal(verdict.priority, PRIORITY);
}

/* The last or only node retries, because no other node can take over. */
static void last_node_retries_failed_registry(void **unused)
{
    static const char *const others[] = {"", "sso"};

    (void)unused;
    for (size_t i = 0; i < 2; i++) {
        struct row row = rows[1];
        struct failover_history memory = fresh_memory();

        row.registry_state = REGISTRY_FAILED;
        row.peers = others[i];
        const struct failover_inputs inputs = make_inputs(&row);
        assert_int_equal(
            failover_evaluate(&inputs, &memory, (struct monotime){NOW}).failed_registry_mask, 1);
        assert_int_equal(
            failover_evaluate(&inputs, &memory, (struct monotime){NOW + 1}).retry_registry_mask, 1);
        assert_int_equal(
            failover_evaluate(&inputs, &memory, (struct monotime){NOW + 2}).retry_registry_mask, 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(verdict_matches_each_rule),
        cmocka_unit_test(failed_registry_is_retried_after_forget_time),
        cmocka_unit_test(operator_can_clear_a_failure),
        cmocka_unit_test(verdict_identifies_failed_registry),
        cmocka_unit_test(restart_waits_until_storage_has_settled),
        cmocka_unit_test(storage_is_suspected_unless_seen_working),
        cmocka_unit_test(degraded_priorities_keep_node_order),
        cmocka_unit_test(first_write_success_does_not_skip_readonly_hold),
        cmocka_unit_test(only_returning_servers_skip_readonly_hold),
        cmocka_unit_test(guessed_interface_causes_no_split_brain),
        cmocka_unit_test(pause_freezes_verdict),
        cmocka_unit_test(pause_at_startup_freezes_only_once_healthy),
        cmocka_unit_test(pause_freezes_earlier_failure),
        cmocka_unit_test(yields_once_while_storage_is_unreachable),
        cmocka_unit_test(schedules_reevaluation_when_wait_ends),
        cmocka_unit_test(only_later_peer_success_contradicts_failure),
        cmocka_unit_test(registry_failing_everywhere_is_retried),
        cmocka_unit_test(recovery_clears_failure),
        cmocka_unit_test(last_node_retries_failed_registry),
        cmocka_unit_test(a_witness_is_never_a_candidate),
        cmocka_unit_test(other_vrrp_daemon_blocks_candidacy),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
