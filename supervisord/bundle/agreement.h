/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * agreement - this node's state in the majority vote on the configuration bundle of one registry.
 *
 * replication.h describes the protocol. The functions here only change the state and set
 * needs_evaluation. bundle_replication_evaluate() later decides what to do.
 */
#ifndef SUPERVISORD_BUNDLE_AGREEMENT_H
#define SUPERVISORD_BUNDLE_AGREEMENT_H

#include <sys/types.h>

#include "supervisord/bundle/store.h"
#include "supervisord/cluster/request_transport.h"
#include "supervisord/policy/bundle_install.h"
#include "supervisord/policy/bundle_step.h"
#include "supervisord/settings/registry_cache.h"
#include "supervisord/world/journal.h"

/* The state of polling one peer for its votes and its current configuration bundles. */
struct peer_poll_state {
    bool is_request_pending;
    bool last_poll_failed; /* The last poll request got no valid reply. */
    /*
     * The peer's configuration lists different cluster nodes than ours, so its votes are not
     * counted.
     */
    bool node_list_differs;
    bool has_shared_config;        /* According to its last reply. */
    bool epoch_differs;            /* The peer has another epoch; see epoch.h. */
    struct monotime last_reply_at; /* When the peer last replied to a poll; 0 means never. */
    /* When the last poll was sent, and when the last one was sent that the peer has answered. */
    struct monotime polled_at, answered_poll_at;
    /* A failure that the peer has reported about its current generation, and about its disk. */
    struct bundle_install install;
    uint8_t save_error;
};

/* The replication of the shared configuration; see shared.h. */
struct bundle_shared_state {
    struct agreement *agreement; /* NULL unless this node has opted in. */
    uint64_t stable_generation;
    char digest[DIGEST_TEXT_BYTES]; /* The current generation at the last evaluation. */
    struct monotime changed_at;     /* When `digest` last changed. */
    struct monotime stable_at;      /* When the generation last needed no new proposal. */
    struct monotime in_order_at;    /* When the registries' bundles last needed no publishing. */
    struct monotime woken_at;       /* When the root writer was last triggered. */
    int64_t wake_interval_ns;
    struct monotime queried_at; /* When root last asked for the status. */
    /* The last failure that root has reported, and the generation to which it applies. */
    struct bundle_install failure;
    char failed_digest[DIGEST_TEXT_BYTES];
};

/* State of the configuration replication that is common to all registries. */
struct bundle_replication {
    struct loop *loop;
    struct world *world;
    struct request_transport *request_transport;
    struct registry_cache *registry_cache;
    const char *store_dir, *shared_config_dir;
    struct bundle_shared_state shared;
    /*
     * A changed registry configuration is published automatically once all nodes have had identical
     * files for this long.
     */
    int64_t auto_publish_delay_ns;
    /*
     * Why this node cannot take part in replicating configurations, such as a missing cluster key;
     * NULL if it can.
     */
    const char *disabled_reason;
    /* Digest of the node names and addresses, in the order of the settings. */
    char unsorted_node_list_digest[DIGEST_TEXT_BYTES];
    /* Digest of the node list sorted by name, which is the same on every node. */
    char node_list_digest[DIGEST_TEXT_BYTES];
    char epoch[DIGEST_TEXT_BYTES]; /* "" if unknown. */
    struct peer_poll_state peers[SETTINGS_NODES_MAX];
    struct loop_timer poll_timer;
    struct monotime last_poll_at;
};

struct agreement {
    struct bundle_replication
        *replication; /* NULL until bundle_agreement_load_from_disk() has loaded the saved state. */
    struct world_registry *registry;
    /* The voting state has changed since the last bundle_replication_evaluate(). */
    bool needs_evaluation;
    struct bundle_step_state state;
    /*
     * Message for operators on why publishing or activating a configuration bundle is delayed; NULL
     * if it is not.
     */
    const char *delay_reason;
    /* The registry's start count and process state at the last evaluation. */
    uint32_t registry_start_count;
    uint8_t registry_state;
    struct bundle_store store;
    int save_error;               /* Result of the last save: 0 or a negative errno. */
    char save_error_message[128]; /* Error message of the last save; empty if it succeeded. */
    /*
     * Three configuration bundles, each NULL if not available: the one built from the local files,
     * the one that this node last voted for, and the one that a majority accepted.
     */
    struct bundle_buffer *local_bundle, *voted_bundle, *current_bundle;
    /*
     * The cluster adopted a new bundle before this node had read its local configuration files.
     * Once they are read, their digest must be recorded as outdated, so that they are not published
     * automatically.
     */
    bool must_record_outdated_files_digest;
    /*
     * ID of the request in which a peer proposed a bundle (state.pending_offer). The peer is
     * waiting for this node's vote.
     */
    uint64_t peer_proposal_request_id;
    /*
     * The last bundle version proposed by a peer that was logged. A repeated proposal is not logged
     * again.
     */
    struct bundle_consensus_version last_logged_proposal;
    /* This node's vote on the last logged proposal, or a negative errno. */
    int last_logged_vote;
    struct bundle_consensus_version
        proposal_base; /* The current version when our proposal began. */
    /* The registry's generation when the shared configuration last changed. */
    uint64_t generation_before_change;
    bool was_ready_before_change[SETTINGS_NODES_MAX]; /* The registry, on each node. */
    /* It failed here and worked elsewhere, so a failure here is no evidence against the change. */
    bool was_failing_before_change;
    /* Before the trial, the registry accepted the credentials of its readiness probe. */
    bool were_credentials_accepted;
    bool has_view_before_trial;
    struct probe_client_view view_before_trial;
    uid_t proposer_uid; /* User who requested our proposal. */
    /* Why a peer last refused our proposal, prefixed with the peer's name. */
    char last_refusal_reason[160];
    /* Index of the node that was last queried for a bundle's content. */
    size_t last_fetch_node_index;
};

/* User ID for a bundle that is published automatically instead of by an operator's command. */
#define BUNDLE_AGREEMENT_AUTO_PUBLISH_UID ((uid_t)-1)

/* Returns NULL if out of memory. */
struct agreement *bundle_agreement_new(struct world_registry *registry);
/* Blocks until a pending save to disk has finished. */
void bundle_agreement_free(struct agreement *agreement);

/* Loads the saved state from disk. */
void bundle_agreement_load_from_disk(struct agreement *agreement,
                                     struct bundle_replication *replication, struct monotime now);

/* Forgets the votes and the agreed bundles, so that the agreement must be loaded again. */
void bundle_agreement_unload(struct agreement *agreement);

/* Starts saving this node's votes and its current configuration bundle to disk. */
void bundle_agreement_save_to_disk(struct agreement *agreement, struct monotime now);

/*
 * Looks up the voting state of the registry `name`. Returns NULL if this node has no such registry.
 */
struct agreement *bundle_agreement_find_by_registry(const struct bundle_replication *replication,
                                                    const char *name);

/* Iterates over the registries' agreements and then the shared one. Returns NULL after the last. */
struct agreement *bundle_agreement_get(const struct bundle_replication *replication, size_t index);

/* Whether a node's registry has restarted with this node's current bundle, or does not run. */
bool bundle_agreement_has_node_restarted(const struct agreement *agreement, size_t node);

/* Returns the bundle with this digest, or NULL if it is not in memory. */
struct bundle_buffer *bundle_agreement_find_by_digest(const struct agreement *agreement,
                                                      const char *digest);

/*
 * Stores `files`, the bundle that regha-launcher built from this node's local configuration files.
 */
void bundle_agreement_set_local_files(struct agreement *agreement,
                                      struct bundle_buffer *local_bundle);

/*
 * bundle_agreement_vote_for_version() records this node's vote for a bundle version; check the
 * version with bundle_step_check_offer() first. bundle_agreement_commit_version() makes a version
 * the current one after a majority has voted for it.
 */
void bundle_agreement_vote_for_version(struct agreement *agreement,
                                       const struct bundle_consensus_version *version,
                                       struct bundle_buffer *bundle_data);
void bundle_agreement_commit_version(struct agreement *agreement,
                                     const struct bundle_consensus_version *version,
                                     struct bundle_buffer *bundle_data, struct monotime now);

/*
 * Resumes voting on configuration bundles after this node lost its saved votes. To avoid voting
 * twice on a generation, it votes only on generations above `generation_floor`.
 */
void bundle_agreement_resume_voting(struct agreement *agreement, uint64_t generation_floor,
                                    struct monotime now);

/*
 * Begin and end this node's proposal that the cluster adopt a new version of the configuration
 * bundle.
 */
void bundle_agreement_begin_proposal(struct agreement *agreement,
                                     const struct bundle_consensus_version *version,
                                     struct bundle_buffer *bundle_data, uid_t uid,
                                     struct monotime now);
void bundle_agreement_end_proposal(struct agreement *agreement, bool succeeded, const char *message,
                                   struct monotime now);

__attribute__((format(printf, 4, 5))) void bundle_agreement_log(const struct agreement *agreement,
                                                                enum log_level level,
                                                                struct monotime now,
                                                                const char *format, ...);

#endif
