/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * world - all that reghad knows: one object per virtual router, registry and node.
 *
 * The core (core/steer.c) fills it; commands, metrics and pages only read it. Counters run from the
 * start of reghad; those of another process start again with it.
 */
#ifndef SUPERVISORD_WORLD_WORLD_H
#define SUPERVISORD_WORLD_WORLD_H

#include "base/os/process.h"
#include "probes/message.h"
#include "registry-launcher/message.h"
#include "supervisord/import/other_daemon.h"
#include "supervisord/policy/breaker.h"
#include "supervisord/policy/bundle_order.h"
#include "supervisord/policy/operator.h"
#include "supervisord/settings/settings.h"
#include "supervisord/world/gc.h"
#include "supervisord/world/node.h"
#include "supervisord/world/router.h"
#include "supervisord/world/saved_rules.h"
#include "supervisord/world/share.h"
#include "vrrp/kernel/message.h"
#include "vrrp/message.h"

/*
 * the storage peers as this node has them, for those who show it.
 */

#define BREAKER_VIEW_LABEL_BYTES (ADDRESS_TEXT_BYTES + 8)
#define BREAKER_VIEW_NODE_BYTES  32

struct breaker_view_peer {
    struct address address;
    uint16_t port;
    char label[BREAKER_VIEW_LABEL_BYTES]; /* "10.0.0.12:9000" */
    char node[BREAKER_VIEW_NODE_BYTES];   /* "": it is on none */
    struct breaker_peer_verdict verdict;
    enum breaker_host host;
    bool is_refusing;      /* said no last: its process is away, and the store sees that itself */
    struct monotime since; /* of the state; 0: from the start */
    struct monotime unanswered_since; /* nobody has answered since; 0: somebody has */
    struct monotime answered_at;      /* 0: never */
    uint64_t open_counts[BREAKER_REASONS];
    bool is_seen;                           /* regha-net has reported it */
    struct kernel_breaker_peer_status seen; /* by the kernel */
    bool has_connected; /* a connection was seen once: a store closes idle ones */
};

struct breaker_view {
    bool is_off; /* nothing can be opened, why: */
    char off_reason[96];
    bool is_known;     /* regha-net has reported */
    bool is_supported; /* the kernel can do it */
    int error;         /* errno of regha-net's last change; 0: none */
    unsigned limit;    /* peers that may be cut off or lost */
    size_t open_count;
    bool in_doubt; /* a peer has just fallen silent or been cut: a failing read says little */
    size_t peer_count;
    struct breaker_view_peer peers[BREAKER_PEERS];
};

/* Whether cutting the peer off would change anything here: connections to it are seen. */
bool world_breaker_has_effect(const struct breaker_view *view,
                              const struct breaker_view_peer *peer);

/* what MinIO said when it was asked whether this node may leave. */

enum maint_result_kind {
    MAINT_RESULT_NONE,          /* nobody asked */
    MAINT_RESULT_PENDING,       /* not answered yet */
    MAINT_RESULT_NO_SERVER,     /* no probe of a MinIO: there is nobody to be asked */
    MAINT_RESULT_ABSENT,        /* nothing listens on this node: none of its drives leave */
    MAINT_RESULT_ALLOWED,       /* it may leave */
    MAINT_RESULT_QUORUM_NEEDED, /* 412: without this node there would be no quorum */
    MAINT_RESULT_UNKNOWN,       /* no answer in time, or none that says anything */
    MAINT_RESULT_HEALING,       /* 412 as well: some drives are not whole yet */
};

struct maint_result {
    enum maint_result_kind kind;
    char text[160]; /* who said what, in words */
};

/*
 * the bundle of a registry, for those who show it.
 */

#define WORLD_BUNDLE_KEPT 3

/* The last attempt of this node to make a bundle current. */
struct world_bundle_attempt {
    uint64_t number; /* 0: none yet */
    bool is_running;
    bool succeeded;
    uint64_t generation;
    char message[160];
};

/* Answers to offers of other nodes are counted by enum bundle_order_answer, or as failed. */
#define WORLD_BUNDLE_OFFER_FAILED BUNDLE_ORDER_VOTES
#define WORLD_BUNDLE_OFFERS       (BUNDLE_ORDER_VOTES + 1)

/* Where a bundle was found whose bytes have another digest. */
enum world_bundle_damage {
    WORLD_BUNDLE_OFFERED, /* by another node */
    WORLD_BUNDLE_FETCHED, /* from another node */
    WORLD_BUNDLE_STORED,  /* on this node's disk */
    WORLD_BUNDLE_DAMAGE_SOURCES,
};

/* One that was current. */
struct world_bundle_history_entry {
    uint64_t generation;
    char digest[DIGEST_TEXT_BYTES];
    int64_t wall_ns; /* when this node learnt it */
    char node[32];   /* from whom */
};

struct world_bundle {
    bool can_agree;    /* the nodes agree on bundles at all: there is a key, or one node only */
    bool is_ready;     /* it is known what a start is to use */
    bool is_confirmed; /* by a majority, now */
    uint64_t generation;
    char digest[DIGEST_TEXT_BYTES];        /* in force; "": this node's own files */
    char files_digest[DIGEST_TEXT_BYTES];  /* of its own files; "" while unknown */
    bool lacks_vote_record;                /* this node does not know what it acknowledged */
    bool differs;                          /* these two, while one is in force */
    char binary_digest[DIGEST_TEXT_BYTES]; /* of the registry's program here; "" while unknown */
    size_t other_binaries;                 /* nodes that are heard and have another one */
    char other_node[32];                   /* one of them */
    uint64_t undecided;                    /* a generation that may be current; 0: none */
    size_t reachable, nodes;
    size_t mismatched_nodes; /* nodes with another list of nodes: they are not heard */
    bool is_unwritable;      /* its folder; `trouble` says why */
    char issue[160];         /* with the disk, no agreement, or what a pause holds up; "": none */
    struct bundle_order_trial trial; /* of the current generation */
    struct world_bundle_attempt attempt;
    uint64_t offers[WORLD_BUNDLE_OFFERS];
    uint64_t damaged[WORLD_BUNDLE_DAMAGE_SOURCES];
    size_t history_count;
    struct world_bundle_history_entry history[WORLD_BUNDLE_KEPT];
};

/* Registries, probes, processes and the world itself. */

/* A label value each; see world_process_name(). */
enum world_process_kind {
    WORLD_REGHAD,
    WORLD_VRRP,
    WORLD_NET,
    WORLD_LAUNCHER,
    WORLD_PROCESSES,
};

struct world_process {
    bool connected;             /* the channel to it is ready; reghad itself: always */
    struct process_state state; /* the last one received */
    uint64_t restarts;          /* how often it came back as another process */
    struct monotime changed;    /* of connected */
};

struct world_registry {
    struct settings_registry settings;
    struct world_router *follows; /* of two families the first */
    bool is_reported;             /* the launcher has reported it */
    struct registry_status status;
    bool should_run;               /* the role's judgement */
    bool readonly;                 /* the same: it is to refuse pushes */
    char reason[128];              /* why it runs or does not, in words */
    struct monotime differs_since; /* the digests; 0: they do not */
    bool drifted; /* a peer's digest differs, or the running one differs from the files, for long */
    char drift[128]; /* from whom, in words */
    struct world_bundle bundle;
    struct world_gc gc;
    struct agreement *agreement;      /* on its bundle, see supervisord/bundle */
    struct registry_hook_status hook; /* as a virtual router's */
    struct histogram time_to_ready;   /* from start to first successful probe */
    bool facts_known;                 /* its own configuration has been read */
    char facts_error[192];

    /* The policy's memory. */
    struct role_recovery recovery;
    uint32_t restart_serial;
    int64_t cache_restart_pid; /* the process being replaced because settings.no_cache changed */
    bool no_purging;           /* of its next start: another node purges uploads */
    struct monotime purging_restart_at; /* when it was last restarted for that; 0: never */
    struct monotime failed_at;          /* when it last failed here; 0: it did not */
    int64_t mode_switch_pid;            /* told to end, to be read-only or no longer; 0: none */
    bool is_adopted;                    /* whether it was read-only when it was found is known */
    int64_t ready_pid;                  /* the process whose readiness was seen; 0: none */

    struct world_hooks hooks;
    uint32_t read_serial; /* the launcher was asked to read its files; 0: not yet */
    bool is_sent;
    struct registry_goal sent; /* what the launcher was told last */
    bool needs_bundle; /* that goal's, as soon as the launcher's own capture is another one */
};

/* Exit codes of commands; the label `result` of regha_control_commands_total. */
enum world_result {
    WORLD_DONE = 0,
    WORLD_FAILED = 1, /* refused, or did not work */
    WORLD_USAGE = 2,
    WORLD_NO_DAEMON = 3, /* only reghactl says this */
    WORLD_DENIED = 4,
    WORLD_TIMEOUT = 5,
    WORLD_PRECONDITION = 6,
    WORLD_RESULTS,
};

#define WORLD_COMMANDS_MAX 80 /* rows of commands/command.c, and one for what is none of them */

struct world_reload {
    uint64_t attempts, failures;
    bool last_succeeded;
    int64_t last_wall_ns; /* 0: never */
    char *errors;         /* of the last one that failed; NULL: none */
};

struct world {
    struct settings *settings;
    const char *settings_path;
    struct monotime started;
    int64_t started_wall_ns, wall_ns; /* CLOCK_REALTIME; of the last tick, for ages */
    struct world_process processes[WORLD_PROCESSES];
    size_t router_count;
    struct world_router **routers; /* one per family of each in the settings */
    size_t registry_count;
    struct world_registry **registries;
    size_t node_count;
    struct world_node **nodes;
    size_t share_count;
    struct world_share shares[SETTINGS_SHARES_MAX];
    struct probe_set *probes;
    struct breaker_view breakers;
    struct world_gc_pause gc_pause;
    uint64_t probe_changes;
    size_t stray_count;
    struct vrrp_strays strays[8];
    uint64_t event_count;       /* ever */
    struct world_event *events; /* those that are kept, see world_event.h */
    struct world_reload reload;
    uint64_t command_counts[2]; /* done, refused; written by control, as is the next one */
    uint64_t command_results[WORLD_COMMANDS_MAX][WORLD_RESULTS];
    const char *command_names[WORLD_COMMANDS_MAX]; /* "show info"; NULL: there is none */
    struct operator_state operator;                /* what people said of this node */
    struct maint_result maint_result;              /* whether it may leave the storage's cluster */
    bool operator_state_lost;                      /* what was said before could not be read */
    bool operator_unsaved;                         /* not on the disk yet, or it cannot be */
    bool operator_forced;                          /* the mode, even if nobody can take over */
    bool waiting_for_address;                      /* none of the nodes' addresses is local yet */
    const struct requests_counters *requests;      /* between the nodes; NULL: none are taken */
    struct import_other_daemon other_daemon;       /* another VRRP daemon on this machine */
    struct saved_rules saved_rules;                /* of the packet filter */
    bool stopping, has_no_key;                     /* of the cluster, and there are other nodes */
};

/* NULL: there is none. `family` AF_UNSPEC: of two families the first one. */
struct world_router *world_find_router(const struct world *world, const char *name,
                                       sa_family_t family);
struct world_registry *world_find_registry(const struct world *world, const char *name);
struct world_node *world_find_node(const struct world *world, const char *name);

/* NULL: nobody else has been met who has it. */
const struct vrrp_address_conflict *world_find_conflicting_host(const struct world_router *router,
                                                                const struct address *address);

/* It is met again and again, up to now: not the last word of one that has given the address up. */
bool world_conflict_persists(const struct world_router *router, const struct address *address,
                             struct monotime now);

const char *world_process_name(enum world_process_kind kind); /* "reghad", "regha-vrrp" ... */
const char *world_result_name(enum world_result result);      /* "done", "denied" */

/* One word for the whole node: "active", "backup", "mixed", "initialize", for status lines. */
const char *world_role(const struct world *world);

/* Take in the counters of regha-vrrp. */
void world_update_counters(struct world_router *router, const struct vrrp_counters *counters,
                           struct monotime now);

/* Its configuration on this node cannot be read or understood. */
bool world_has_bad_config(const struct world_registry *registry);

#endif
