/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * failover_inputs - the inputs from which failover_evaluate() decides, for one virtual router,
 * whether this node may be Active and with which priority.
 */
#ifndef SUPERVISORD_POLICY_FAILOVER_INPUTS_H
#define SUPERVISORD_POLICY_FAILOVER_INPUTS_H

#include "base/monotime.h"
#include "probes/message.h"
#include "registry-launcher/message.h"
#include "supervisord/policy/hang.h"
#include "supervisord/policy/outdated.h"
#include "vrrp/message.h"

/* Maximum number of required probes in one sync group of virtual routers. */
#define FAILOVER_REQUIRED_PROBES_MAX 64
#define FAILOVER_REGISTRIES_MAX      16
#define FAILOVER_STORAGE_PROBES_MAX  64
#define FAILOVER_PEERS_MAX           32
#define FAILOVER_NO_REGISTRY         (-1)

/*
 * State of a probe of a resource that all nodes use, such as the storage. It combines the local
 * result with the best result of any other node.
 */
struct cluster_wide_probe_state {
    enum probe_health health;
    struct monotime changed_at; /* When the health last changed; 0 means never. */
    /* Start of the first failure since the last success; 0 if not failing. */
    struct monotime failing_since;
    struct monotime failed_attempt_start; /* Start of the last attempt if it failed; otherwise 0. */
    bool is_up_on_other_node;             /* Another node last reported this probe as UP. */
    /*
     * The probe fails here, but another node has since reported a success. This is when that report
     * first arrived; 0 if there is none.
     */
    struct monotime peer_success_seen_at;
    int64_t interval_ns, timeout_ns;
    /* The last local attempt failed immediately with "connection refused". */
    bool was_connection_refused;
    bool has_timed_out; /* The last local attempt timed out. */
};

/* Current state of a probe that the virtual router requires to be UP. */
struct required_probe_status {
    enum probe_health health;
    enum probe_failure_scope scope;
    bool is_storage_probe; /* The probe queries the object storage directly. */
    /* The probe's target, such as a registry, reads from the storage to answer. */
    bool reads_storage;
    /* The storage may have caused this probe's failure, so it is not counted against this node. */
    bool may_be_storage_failure;
    int registry_index; /* Index of the probed registry, or FAILOVER_NO_REGISTRY. */
    struct cluster_wide_probe_state cluster_wide_state;
    enum probe_failure_origin failure_origin; /* Kind of the last failure. */
};

/* Times of the last attempts to recover a registry. Kept as long as the registry is configured. */
struct registry_recovery_attempts {
    /* When the registry was last retried after failing; 0 means never. */
    struct monotime retried_at;
    /* When the registry was last restarted because of its probe; 0 means never. */
    struct monotime restarted_at;
};

/* A registry that runs where the virtual router is Active. */
struct failover_registry_status {
    struct registry_recovery_attempts *recovery_attempts;
    bool is_state_known; /* regha-launcher is connected and has reported the registry's state. */
    /* The registry should run but does not, and no launcher is available to start it. */
    bool is_down_without_launcher;
    bool is_config_unreadable; /* The registry's configuration cannot be read on this node. */
    enum registry_state state;
    struct monotime started_at; /* Start time of the running process; 0 if there is none. */
    int64_t start_timeout_ns;
    bool is_stopped_by_operator; /* An operator stopped the registry on this node. */
    bool is_healthy;             /* The registry has worked without failure for some time. */
    /* A pull-through cache, which starts only while its upstream registry answers. */
    bool is_pull_through_cache;
    bool
        is_spawning; /* A new process is being started, so `started_at` is that of the previous one. */
    enum hang_verdict hang_verdict;
    bool has_restart_turn; /* This node may restart a hung registry now; see hang.h. */
    bool lacks_filter;     /* This node cannot enforce the registry's allowed_networks. */
};

/* The last reported state of another node that could become Active. */
struct failover_peer_status {
    /* is_reachable: the node's status is recent. is_active: the node is seen as Active. */
    bool is_reachable, is_active;
    bool is_out_of_service; /* Drained or in maintenance, and not Active. */
    /*
     * One bit per registry. failed_registry_mask: the registry failed recently on that node.
     * stopped_registry_mask: an operator stopped the registry there.
     */
    uint32_t failed_registry_mask, stopped_registry_mask;
    /* Bit per registry: it has become ready on that node since it started. */
    uint32_t ready_registry_mask;
    uint32_t timing_out_registry_mask; /* Bit per registry: it is slow or hangs on that node. */
};

enum storage_operation {
    STORAGE_OPERATION_READ = 1 << 0,
    STORAGE_OPERATION_WRITE = 1 << 1,
};

/* A probe of the object storage, whether or not a virtual router requires it. */
struct storage_probe_status {
    unsigned operation_mask; /* What the probe tests; a mask of enum storage_operation. */
    struct cluster_wide_probe_state cluster_wide_state;
};

/* What registries do when the storage fails on all nodes (policy.on_store_*). */
enum storage_failure_action {
    /* Reject pushes with an error message. Applies only while storage reads still work. */
    ON_STORAGE_FAILURE_GO_READONLY,
    ON_STORAGE_FAILURE_KEEP_RUNNING,
    ON_STORAGE_FAILURE_STOP_REGISTRY,
};

/* Values of policy.on_isolated: whether a node that reaches no other node keeps the VIPs. */
enum isolation_action {
    ON_ISOLATION_KEEP_VIPS_IF_GATEWAY_UP,
    ON_ISOLATION_RELEASE_VIPS,
    ON_ISOLATION_KEEP_VIPS,
};

struct failover_policy {
    int64_t startup_wait_ns;
    int64_t failure_expiry_ns;
    int64_t readonly_delay_ns;
    enum storage_failure_action on_storage_readonly, on_storage_down;
    enum isolation_action on_isolated;
};

/* The mode that an operator set for this node. */
enum failover_node_mode {
    FAILOVER_NODE_READY,
    FAILOVER_NODE_DRAINED,
    FAILOVER_NODE_IN_MAINTENANCE,
};

/* This node's part in a handover of the router. */
enum handover_involvement {
    HANDOVER_INVOLVEMENT_NONE,
    HANDOVER_FROM_THIS_NODE, /* This node is handing over, and the successor is ready. */
    HANDOVER_TO_THIS_NODE,   /* This node is the successor and must get ready. */
    /* This node takes the virtual router back, because the successor does not answer at the VIP. */
    HANDOVER_BACK_TO_THIS_NODE,
    /*
     * The handover is between two other nodes. This node lowers its priority, so that the chosen
     * successor wins the election.
     */
    HANDOVER_BETWEEN_OTHER_NODES,
};

struct failover_inputs {
    size_t required_probe_count;
    struct required_probe_status required_probes[FAILOVER_REQUIRED_PROBES_MAX];
    size_t registry_count;
    struct failover_registry_status registries[FAILOVER_REGISTRIES_MAX];
    size_t storage_probe_count;
    struct storage_probe_status storage_probes[FAILOVER_STORAGE_PROBES_MAX];
    /*
     * A storage server is unresponsive, or the circuit breaker is blocking it, so reads may stall.
     */
    bool is_storage_unstable;
    size_t peer_count;
    struct failover_peer_status peers[FAILOVER_PEERS_MAX];
    /* All other nodes have stopped sending heartbeats without announcing a shutdown. */
    bool are_all_peers_lost;
    /* Health of the gateway probe; UNKNOWN if there is no gateway. */
    enum probe_health gateway_health;
    enum vrrp_state state;             /* VRRP state of the router on this node. */
    uint8_t priority;                  /* Configured priority. */
    size_t higher_priority_node_count; /* Number of nodes with a higher configured priority. */
    bool is_witness, vrid_in_use;      /* vrid_in_use: a keepalived on this host uses the VRID. */
    /*
     * is_interface_guessed: no network of this host contains the VIPs, so regha guessed the
     * router's interface. receives_adverts: another node's adverts arrive on that interface.
     */
    bool is_interface_guessed, receives_adverts;
    bool interface_missing; /* The virtual router has no usable network interface on this host. */
    enum failover_node_mode mode;
    bool is_drain_forced; /* Apply drain or maintenance mode even if no other node takes over. */
    bool is_paused;
    enum outdated_action outdated_action;
    bool is_yielding; /* See yield.h. */
    enum handover_involvement handover;
    /*
     * An operator recently forced the virtual router onto this node, so failing probes do not move
     * it.
     */
    bool is_forced_active;
    struct monotime probes_started_at; /* When reghad started to query its probes and processes. */
    struct failover_policy policy;
};

#endif
