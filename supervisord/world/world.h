/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * world - reghad's complete in-memory state (struct world): one object per virtual router, registry
 * and node.
 *
 * core/reconcile.c writes this state; commands, metrics and status pages only read it. Counters
 * start at zero when reghad starts. Counters received from another process reset when that process
 * restarts.
 */
#ifndef SUPERVISORD_WORLD_WORLD_H
#define SUPERVISORD_WORLD_WORLD_H

#include "base/os/process.h"
#include "probes/message.h"
#include "registry-launcher/message.h"
#include "supervisord/cluster/retired.h"
#include "supervisord/issuer/message.h"
#include "supervisord/keepalived/other_daemon.h"
#include "supervisord/policy/backup/schedule.h"
#include "supervisord/policy/breaker.h"
#include "supervisord/policy/check/verdict.h"
#include "supervisord/policy/oom/oom.h"
#include "supervisord/policy/operator.h"
#include "supervisord/settings/backup_report.h"
#include "supervisord/settings/managed_store.h"
#include "supervisord/settings/name_lookup.h"
#include "supervisord/settings/node_programs.h"
#include "supervisord/settings/renewal_report.h"
#include "supervisord/settings/settings.h"
#include "supervisord/world/access_state.h"
#include "supervisord/world/boot_ruleset.h"
#include "supervisord/world/bundle.h"
#include "supervisord/world/filter.h"
#include "supervisord/world/garage_watch.h"
#include "supervisord/world/gc.h"
#include "supervisord/world/lb.h"
#include "supervisord/world/node.h"
#include "supervisord/world/own_server_state.h"
#include "supervisord/world/replica.h"
#include "supervisord/world/router.h"
#include "supervisord/world/space.h"
#include "vrrp/message.h"
#include "vrrp/net/message.h"

/*
 * Buffer sizes of struct breaker_view_peer, which describes a storage peer and its circuit breaker
 * for display.
 */

#define BREAKER_VIEW_LABEL_BYTES     (ADDRESS_TEXT_BYTES + 8)
#define BREAKER_VIEW_NODE_NAME_BYTES 32

struct breaker_view_peer {
    struct address address;
    uint16_t port;
    uint16_t other_ports[STORE_KIND_PEER_PORTS_MAX]; /* Blocked with `port`; 0 if unused. */
    char label[BREAKER_VIEW_LABEL_BYTES];            /* For example "10.0.0.12:9000". */
    /* Name of the regha node that runs this storage peer; empty if none does. */
    char node_name[BREAKER_VIEW_NODE_NAME_BYTES];
    struct breaker_peer_decision verdict;
    enum breaker_host_reachability host_reachability;
    /*
     * The storage peer refused the last connection, so its process is down. The storage detects this by
     * itself and needs no circuit breaker for it.
     */
    bool is_refusing_connections;
    bool is_warming_up; /* The peer has just come back; see `warm_up_s` in base/store_kind.h. */
    /* When the current state was entered; 0 if unchanged since startup. */
    struct monotime state_entered_at;
    /* Start of the first unanswered probe; 0 if the peer answers. */
    struct monotime unanswered_since;
    struct monotime last_reply_at; /* Time of the last reply; 0 means never. */
    uint64_t breaker_open_counts[BREAKER_REASON_COUNT];
    bool has_kernel_status; /* regha-net has reported this peer. */
    /* regha-net's report on the connections to this peer. */
    struct net_breaker_peer_status net_status;
    /*
     * A connection to the peer was seen at least once. There may be none now, because the storage
     * closes idle connections.
     */
    bool has_seen_connection;
};

struct breaker_view {
    bool is_disabled; /* The circuit breakers are disabled; see disabled_reason. */
    char disabled_reason[96];
    bool has_kernel_status; /* regha-net has sent a circuit breaker status. */
    bool is_supported;      /* The kernel supports the breaker. */
    int error; /* errno of regha-net's last change to the breaker rules; 0 on success. */
    /* Maximum number of storage peers that may be blocked or down at once. */
    unsigned max_unavailable_peers;
    size_t open_breaker_count;
    /*
     * A storage peer has just stopped responding or been blocked. A failed read may therefore be
     * transient.
     */
    bool has_recent_peer_failure;
    size_t peer_count;
    struct breaker_view_peer peers[BREAKER_PEERS_MAX];
};

/*
 * Whether opening the peer's circuit breaker would have any effect, which requires that connections
 * to it have been seen on this node.
 */
bool world_would_breaker_affect_peer(const struct breaker_view *view,
                                     const struct breaker_view_peer *peer);

/* Whether the storage peer answered earlier and has refused connections for some seconds now. */
bool world_has_storage_server_stopped(const struct breaker_view_peer *peer, struct monotime now);

/* The result of the query whether the storage can spare this node. */

enum storage_maintenance_result {
    STORAGE_MAINTENANCE_NOT_CHECKED,          /* No query was made. */
    STORAGE_MAINTENANCE_PENDING,              /* No reply yet. */
    STORAGE_MAINTENANCE_NO_SERVER_CONFIGURED, /* No probe names a server to query. */
    STORAGE_MAINTENANCE_NO_LOCAL_SERVER,      /* No storage server listens on this node. */
    STORAGE_MAINTENANCE_ALLOWED,
    STORAGE_MAINTENANCE_WOULD_LOSE_QUORUM,
    STORAGE_MAINTENANCE_INCONCLUSIVE, /* No reply in time, or an inconclusive one. */
    STORAGE_MAINTENANCE_DRIVES_HEALING,
};

struct storage_maintenance_check {
    enum storage_maintenance_result kind;
    char text[160]; /* The server and its reply, or another reason for the result. */
    enum store_kind store_kind;
};

/* The processes of regha. Their names, from world_process_name(), are metric label values. */
enum world_process_kind {
    WORLD_PROCESS_REGHAD,
    WORLD_PROCESS_VRRP,
    WORLD_PROCESS_NET,
    WORLD_PROCESS_LAUNCHER,
    WORLD_PROCESS_COUNT,
};

struct world_process {
    bool is_connected; /* The channel to the process is ready; always true for reghad itself. */
    struct process_stats stats; /* The last statistics received from the process. */
    uint64_t restart_count;     /* Number of times the process has restarted and reconnected. */
    struct monotime connection_changed_at; /* When `is_connected` last changed. */
};

/* Whether the local registry lacks the probe's image although a peer has it. */
struct world_image_comparison {
    struct monotime differs_since; /* 0 if the last comparison showed no difference. */
    bool is_missing_locally;       /* The difference has lasted too long to be a recent push. */
};

struct world_registry {
    struct settings_registry settings;
    /*
     * The virtual router whose state determines where the registry runs. For a dual-stack virtual
     * router, this is the entry of its first address family.
     */
    struct world_router *tracked_router;
    bool has_launcher_status; /* regha-launcher has sent a status for this registry. */
    struct registry_status status;
    struct registry_drain_status drain_status;
    struct world_filter filter;
    bool should_run;         /* reghad has decided that the registry should run on this node. */
    bool should_be_readonly; /* reghad has decided that the registry should reject pushes. */
    char run_decision_reason[128]; /* Why the registry runs or does not. */
    /*
     * Since when a configuration difference (see has_config_drift) has been seen; 0 if there is
     * none.
     */
    struct monotime config_differs_since;
    /*
     * For longer than a grace period, the configuration has differed from a peer's, or the running
     * configuration from the local files.
     */
    bool has_config_drift;
    char drift_description[128]; /* Description of the configuration difference. */
    struct world_bundle bundle;
    struct world_space space;
    struct world_gc gc;
    struct world_cache cache;
    struct check_verdict check;
    struct world_access access;
    struct backup_schedule backup;
    int64_t followed_wall_ns;  /* Time of the snapshot that a second site serves; 0 if unknown. */
    struct err backup_failure; /* On this node; empty if any node has succeeded since. */
    struct backup_findings backup_findings; /* Zero if another node has succeeded since. */
    struct renewal_report
        renewal_failure; /* On this node; zero once the certificate is replaced. */
    struct monotime stand_in_requested_at; /* When root was last started to renew for a peer. */
    /* The current process or a draining one may have an in-memory blob descriptor cache. */
    bool may_use_cache, is_cache_use_known;
    int64_t cache_user_pid;     /* The latest process that was seen with that cache. */
    bool must_stop_using_cache; /* A garbage collector waits for that. */
    struct world_image_comparison image_comparison;
    bool is_sole_server; /* See struct nfs_policy_report. */
    bool has_clients;    /* This node was the only one with clients at the last evaluation. */
    /* State of the nodes' vote on this registry's configuration bundle. */
    struct agreement *bundle_consensus;
    struct registry_hook_status hook_status; /* Results of the registry's hook scripts. */
    struct histogram time_to_ready;          /* Time from start to the first successful probe. */
    bool is_config_read;                     /* The registry's own configuration has been read. */
    char config_error[192];

    /* When the registry was last retried or restarted after a failure. */
    struct registry_recovery_attempts recovery_attempts;
    struct hang_state hang;
    uint32_t restart_serial;
    struct world_restart_hold restart_hold;
    /* PID of the registry that is being restarted because of its start options. */
    int64_t outdated_options_pid;
    /*
     * The registry's next start disables the purging of stale uploads, because another node does
     * it.
     */
    bool is_upload_purging_disabled;
    /* When the registry was last restarted to switch upload purging; 0 means never. */
    struct monotime purge_switch_restart_at;
    struct monotime failed_at; /* When the registry last failed on this node; 0 means never. */
    /* PID of the registry that is being stopped to switch read-only mode; 0 if none. */
    int64_t readonly_switch_pid;
    /*
     * Since it started, reghad has adopted the read-only setting of the registry that was already
     * running.
     */
    bool is_readonly_mode_adopted;
    int64_t ready_pid; /* PID of the registry that was seen to be ready; 0 if none. */
    /* The last lookup of the registry's public name, which may have changed since. */
    struct {
        char name[PROBE_HOST_BYTES];
        enum name_lookup_result result;
        struct monotime repeat_at;
    } lookup;

    struct world_hook_tracker hooks;
    /*
     * Serial number of the last request to regha-launcher to reread the configuration files; 0 if
     * none was sent.
     */
    uint32_t config_reread_serial;
    bool is_desired_state_sent;
    /* The last desired state sent to regha-launcher. */
    struct registry_desired_state last_desired_state;
    /*
     * The configuration bundle named in `last_desired_state` must still be sent to regha-launcher.
     * That is needed only if it differs from the local files.
     */
    bool must_send_bundle;
};

/* Exit statuses of commands; also the `result` label of regha_control_commands_total. */
enum world_command_result {
    WORLD_COMMAND_DONE = 0,
    WORLD_COMMAND_FAILED = 1, /* The command was refused or failed. */
    WORLD_COMMAND_USAGE_ERROR = 2,
    WORLD_COMMAND_NO_DAEMON = 3, /* reghad is not reachable; set only by reghactl. */
    WORLD_COMMAND_DENIED = 4,
    WORLD_COMMAND_TIMEOUT = 5,
    WORLD_COMMAND_PRECONDITION_UNMET = 6,
    WORLD_COMMAND_RESULT_COUNT,
};

/*
 * Number of per-command counters: enough for the rows in commands/table.c, plus one for unknown
 * commands.
 */
#define WORLD_COMMANDS_MAX 80

struct world_reload_stats {
    uint64_t attempt_count, failure_count;
    bool last_succeeded;
    int64_t last_attempt_wall_ns; /* CLOCK_REALTIME time of the last reload; 0 means never. */
    char *errors;                 /* Errors of the last failed reload; NULL if there are none. */
};

struct world {
    struct settings *settings;
    const char *settings_path;
    struct monotime started_at;
    /* CLOCK_REALTIME at startup and at the last periodic update, for computing ages. */
    int64_t started_wall_ns, wall_ns;
    struct world_process processes[WORLD_PROCESS_COUNT];
    struct node_programs replaced_programs;
    struct oom_history oom;
    size_t router_count;
    struct world_router **routers; /* One per address family of each configured virtual router. */
    size_t registry_count;
    struct world_registry **registries;
    size_t node_count;
    struct world_node **nodes;
    size_t lb_port_count;
    struct world_lb_port lb_ports[SETTINGS_LB_PORTS_MAX];
    struct probe_set *probes;
    struct breaker_view breakers;
    struct world_own_server own_server;
    uint32_t gc_removal_name_hash; /* See struct peer_status. */
    uint64_t probe_health_change_count;
    size_t unmatched_interface_count;
    struct vrrp_unmatched_counters unmatched_counters[8];
    uint64_t event_count;       /* Total number of events since startup. */
    struct world_event *events; /* The retained events; see world/event.h. */
    struct world_shared_config shared_config;
    struct outdated outdated;
    struct retired retired;
    /* The last removed node that sent a request, and when one was last informed of its removal. */
    struct {
        struct retired_node node;
        struct monotime seen_at, informed_at;
    } removed_sender;
    struct world_reload_stats reload_stats;
    bool has_issuer_counters; /* A registry has roles, and regha-issuer has reported. */
    struct issuer_counters issuer_counters;
    struct proxy_report proxy; /* All zero without the node proxy. */
    /* Number of commands that succeeded (index 0) and that did not (index 1). */
    uint64_t command_counts[2];
    uint64_t command_result_counts[WORLD_COMMANDS_MAX][WORLD_COMMAND_RESULT_COUNT];
    /*
     * Name of the command for each row of command_result_counts, for example "show info"; NULL if
     * unused.
     */
    const char *command_names[WORLD_COMMANDS_MAX];
    /* Overrides that an operator set on this node, such as drain. */
    struct operator_overrides overrides;
    /* Whether the storage cluster can spare this node. */
    struct storage_maintenance_check storage_maintenance_check;
    bool are_saved_overrides_lost; /* The saved operator overrides could not be read. */
    /* The operator overrides are not saved on disk yet, or cannot be saved. */
    bool has_unsaved_overrides;
    /* Apply drain or maintenance mode even if no other node can take over. */
    bool is_override_forced;
    bool is_waiting_for_node_address; /* None of the configured node addresses is local yet. */
    /* Counters of requests between nodes; NULL if requests are not accepted. */
    const struct request_counters *request_counters;
    struct keepalived_other_vrrp_daemon other_vrrp_daemon; /* Another VRRP daemon on this host. */
    /* Detects regha's tables in the nftables ruleset that is loaded at boot. */
    struct boot_ruleset boot_ruleset;
    /* When the certificate of regha's CA expires that clients may still have; 0 if there is none. */
    int64_t previous_ca_expiry_s;
    struct peer_status_requirements requirements; /* Of this node. */
    struct garage_watch garage;
    struct world_replica replica;
    /* `lacks_cluster_key` is set if other nodes are configured, but there is no cluster key. */
    bool is_stopping, lacks_cluster_key;
    /* See settings/rotation_files.h. The time is that of the last reload, or 0 if no keys wait. */
    struct monotime key_rotation_step_at;
    bool is_http_secret_pending;
    bool is_draft; /* This node has founded the cluster, and has not yet seen all nodes. */
    /* The line of MANAGED_STORE_PENDING, or "". */
    char pending_store_work[MANAGED_STORE_PENDING_BYTES];
};

/*
 * These lookups return NULL if there is no match. With `family` AF_UNSPEC, the first family of a
 * dual-stack virtual router is returned.
 */
struct world_router *world_find_router(const struct world *world, const char *name,
                                       sa_family_t family);
struct world_registry *world_find_registry(const struct world *world, const char *name);
struct world_node *world_find_node(const struct world *world, const char *name);

/* Returns the conflicting host last seen with this address, or NULL. */
const struct vrrp_address_conflict *world_find_conflicting_host(const struct world_router *router,
                                                                const struct address *address);

/*
 * Whether another host keeps using the address. A single late packet from a host that has released
 * the address does not count.
 */
bool world_is_address_conflict_persistent(const struct world_router *router,
                                          const struct address *address, struct monotime now);

/* For example "reghad" or "regha-vrrp". */
const char *world_process_name(enum world_process_kind kind);
/* For example "done" or "denied". */
const char *world_command_result_name(enum world_command_result result);

/*
 * Summarizes the VRRP states of all virtual routers: "active", "backup", "mixed" or "initialize".
 */
const char *world_overall_vrrp_state_name(const struct world *world);

/* Stores the counters received from regha-vrrp. */
void world_update_router_counters(struct world_router *router, const struct vrrp_counters *counters,
                                  struct monotime now);

/* Whether the registry's configuration on this node is unreadable or invalid. */
bool world_has_bad_registry_config(const struct world_registry *registry);

/* Returns the only registry, or the only one that is no cache, or NULL. */
struct world_registry *world_find_default_registry(const struct world *world);

/* The schedule of a managed cache only checks its size. */
bool world_is_gc_scheduled(const struct world_registry *registry);

/* Requests the restart of a registry that may be serving clients; see core/handover/restart_hold.h. */
void world_plan_registry_restart(struct world_registry *registry, struct monotime now);

#endif
