/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * state/state - struct core, the complete state of reghad: its model of routers, registries and
 * nodes (struct world), and its connections to other processes and nodes.
 *
 * core.c owns, opens and closes the struct. Everything runs on one event loop. A message, probe
 * result, timer or command only changes the state and sets `needs_reconcile`. At the end of the
 * loop iteration, reconcile_run() evaluates the state once and sends the desired state to the other
 * processes.
 */
#ifndef SUPERVISORD_CORE_STATE_STATE_H
#define SUPERVISORD_CORE_STATE_STATE_H

#include "base/ipc/channel.h"
#include "base/log.h"
#include "base/monotime.h"
#include "base/os/child_job.h"
#include "base/os/systemd_notify.h"
#include "supervisord/cluster/request_transport.h"
#include "supervisord/core/drive_check.h"
#include "supervisord/core/spare_check.h"
#include "supervisord/core/state/maintenance_query.h"
#include "supervisord/core/state/override_file.h"
#include "supervisord/core/state/push_activity.h"
#include "supervisord/policy/failover.h"
#include "supervisord/settings/registry_cache.h"
#include "supervisord/world/world.h"
#include "vrrp/net/message.h"

/*
 * The last request to regha-net to delay new connections by dropping their SYNs, and regha-net's
 * reply.
 */

struct syn_hold_state {
    struct net_syn_hold_desired_state sent_request;
    struct net_syn_hold_status status;
    struct monotime sent_at; /* When the last request was sent; 0 means never. */
    /* Send time of the request that `status` answers; 0 if no request has been answered. */
    struct monotime answered_request_sent_at;
};

/*
 * The handler for one type of request from other nodes. Types without a handler are answered with
 * -EOPNOTSUPP.
 */
struct core_request_handler {
    request_handler_fn *handle;
    void *owner;
};

/* The persistent note that this node was removed; see core/membership.c. */
struct removal_mark {
    char text[DIGEST_TEXT_BYTES]; /* Empty if this node was not removed. */
    bool is_unsaved;
    struct monotime next_write_at;
    struct child_job job;
};

struct breakers;
struct bundle_replication;
struct filter_link;
struct gc_coordinator;
struct issuer_link;

struct core {
    struct loop *loop;
    struct systemd_notifier systemd_notifier;
    struct world world;
    struct registry_cache registry_cache;
    /* The allowlist file, in which root lists what regha-launcher may run. */
    const char *allowlist_path;
    /* Heartbeat encryption keys, computed from the cluster keys. */
    struct vrrp_cluster_key heartbeat_keys[2];
    size_t heartbeat_key_count;
    /* The warning about a missing cluster key has been logged. */
    bool is_missing_cluster_key_logged;
    /*
     * A reload has removed this node from the cluster, so it has no virtual addresses and runs no
     * registries.
     */
    bool is_removed_from_cluster;
    struct removal_mark removal_mark;
    struct child_job draft_job; /* Removes PROCESS_DRAFT_PATH. */
    struct monotime next_draft_job_at;
    bool is_heartbeat_config_sent;
    struct request_transport *requests;
    /* Handlers for requests from other nodes, registered during startup. */
    struct core_request_handler request_handlers[REQUEST_TYPE_COUNT];
    /* The heartbeat configuration and payload last sent to regha-vrrp. */
    struct vrrp_cluster_desired_state sent_heartbeat_config;
    struct breakers *breakers;
    struct bundle_replication *bundles;
    struct filter_link *filter_link;
    struct gc_coordinator *gc_coordinator;
    struct gc_trimmer *gc_trimmer;
    struct upstream_watch *upstream_watch; /* NULL until a cache runs. */
    struct ca_watch *ca_watch;             /* NULL until a registry uses TLS. */
    struct issuer_link *issuer_link;       /* NULL if the issuer's user does not exist. */
    /* IPC channels to the other processes; the entry for reghad itself is NULL. */
    struct channel_client *ipc_clients[WORLD_PROCESS_COUNT];
    struct override_file override_file;
    struct monotime storage_probe_failed_at; /* When a storage probe last failed; 0 means never. */
    bool has_push_report; /* The running regha-issuer reports the push tokens that it issues. */
    struct monotime push_tokens_expire_at;
    struct push_activity push_activity;
    struct maintenance_query maintenance_query;
    struct spare_check spare_check;
    struct drive_check drive_check;
    struct probe_set *vip_ping_probes; /* See vip_ping.h; NULL until one is needed. */
    uint32_t vip_ping_targets_hash;
    struct port_checks *port_checks;
    struct check_watch *check_watch;
    struct {
        struct loop_io io;
        struct log_limit log_limit;
        uid_t proxy_uid;
        struct peer_status_access_note note; /* For the heartbeats; updated once per second. */
    } access;                                /* See inputs/access_watch.h. */
    struct probe_set *liveness_probes;       /* See hang_watch.h; NULL while none is needed. */
    struct inspection minio_inspection;
    struct probe_set *space_probes; /* See inputs/space_watch.h; NULL until one is needed. */
    /* This node's health for the heartbeats; updated once per second. */
    struct peer_status_health health_summary;
    /*
     * State of the request to delay new connections (SYN hold) during a handover or garbage
     * collection.
     */
    struct syn_hold_state syn_hold;
    /* The current desired state of the load-balanced ports has been sent. */
    bool is_sent_lb_state_current;
    /* The desired state of the load-balanced ports has been sent at least once since startup. */
    bool has_ever_sent_lb_state;
    struct peer_status sent_status; /* The status last sent to the other nodes. */
    struct monotime status_sent_at;
    /* Wall clock minus monotonic clock, sampled every second to detect clock jumps. */
    int64_t wall_clock_offset_ns;
    /* The last request to renew an expired certificate, and the delay before the next one. */
    struct monotime renewal_requested_at;
    int64_t renewal_retry_ns;
    struct monotime probes_started_at; /* When reghad started its health probes. */
    /* The startup wait is over, so desired state may be sent to the other processes. */
    bool may_send_desired_state;
    /* Something has changed; evaluate at the end of the event loop iteration. */
    bool needs_reconcile;
    /*
     * For each regha process: whether it must be sent its complete desired state, for example
     * because it has just connected.
     */
    bool needs_full_state_resend[WORLD_PROCESS_COUNT];
    /*
     * A registry's configuration or the host's networks have changed, so the default settings
     * computed from them are out of date.
     */
    bool are_settings_stale;
    /* Why recomputing the default settings is postponed; empty if it is not. */
    char settings_update_postponed_reason[160];
    /* Triggers an evaluation of reghad's state even if no event occurs. */
    struct loop_timer evaluation_timer;
    struct loop_timer once_per_second_timer; /* Drives the periodic checks. */
    /* Runs the readiness probe frequently while a registry starts. */
    struct loop_timer readiness_poll_timer;
    struct loop_timer network_scan_timer; /* Rescans this host's networks after a change. */
    struct child_job name_lookup;
    char looked_up_name[PROBE_HOST_BYTES];
    struct child_job edit_scan; /* Looks for edits that were not applied. */
    struct monotime next_edit_scan_at;
    struct oom_sample oom_sample;
    bool has_oom_sample;
    bool has_loaded_edits; /* The operator has reloaded such edits. */
    /* Called after a settings change, to reopen listening sockets whose address has changed. */
    void (*on_settings_changed)(void *owner);
    void *owner;
};

/* Makes sure that an evaluation runs no later than `deadline`, even if no event occurs. */
static inline void core_schedule_evaluation(struct core *core, struct monotime deadline)
{
    (void)loop_timer_set(core->loop, &core->evaluation_timer,
                         monotime_min(core->evaluation_timer.deadline, deadline));
}

#endif
