/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * agreement - this node's consensus state for the bundle of one registry; see bundles.h.
 *
 * The functions here only change the state and mark the agreement dirty. bundles_evaluate() then
 * decides what to do.
 */
#ifndef SUPERVISORD_BUNDLE_AGREEMENT_H
#define SUPERVISORD_BUNDLE_AGREEMENT_H

#include <sys/types.h>

#include "supervisord/bundle/store.h"
#include "supervisord/cluster/request_transport.h"
#include "supervisord/policy/bundle_step.h"
#include "supervisord/settings/registry_cache.h"
#include "supervisord/world/journal.h"

/* The state of polling one peer for its reports on the configuration bundles. */
struct peer_poll_state {
    bool request_pending;
    bool last_poll_failed; /* The last poll request got no valid reply. */
    /* The node has a different node list, so its votes do not count here. */
    bool node_list_differs;
    struct monotime last_seen; /* When the peer last replied to a poll; 0 means never. */
};

/* State shared by the agreements of all registries. */
struct bundles {
    struct loop *loop;
    struct world *world;
    struct request_transport *requests;
    struct registry_cache *registry_cache;
    const char *dir;
    /* How long all nodes must have the same new files before they are published automatically. */
    int64_t auto_publish_delay_ns;
    const char *blocked_reason; /* Why the nodes cannot agree on bundles; NULL if they can. */
    /* Digest of the node names and addresses, in the order of the settings. */
    char unsorted_node_list_digest[DIGEST_TEXT_BYTES];
    /* Digest of the node list sorted by name, which is the same on every node. */
    char node_list_digest[DIGEST_TEXT_BYTES];
    struct peer_poll_state peers[SETTINGS_NODES_MAX];
    struct loop_timer poll_timer;
    struct monotime last_poll_at;
};

struct agreement {
    struct bundles *bundles; /* NULL until the agreement is opened. */
    struct world_registry *registry;
    bool is_dirty; /* The state has changed since the last bundles_evaluate(). */
    struct bundle_step_state state;
    /* Why the next step is delayed, from bundle_step_delay_reason(); NULL if it is not. */
    const char *delay_reason;
    /* The registry's start count and process state at the last evaluation. */
    uint32_t registry_start_count;
    uint8_t registry_state;
    struct bundle_store store;
    int disk_error;               /* Result of the last save: 0 or a negative errno. */
    char disk_error_message[128]; /* Error message of the last save; empty if it succeeded. */
    /*
     * Contents of the local files, the bundle voted for and the current bundle; NULL if not
     * available.
     */
    struct blob *local_bundle, *voted_bundle, *current_bundle;
    /* A bundle became current before the digest of the local files was known. */
    bool must_record_superseded_files;
    /* ID of the peer request that carried state.offer and still awaits our vote. */
    uint64_t offer_request_id;
    /* The last version offered by a peer that was logged. Prevents duplicate log lines. */
    struct bundle_consensus_version logged_offer;
    int logged_offer_result; /* Our reply to logged_offer. */
    uid_t proposer_uid;      /* User who requested our proposal. */
    char last_refusal_reason
        [160]; /* Why a peer last refused our proposal, prefixed with the peer's name. */
    size_t last_fetch_node; /* Index of the node that was last queried for a bundle's content. */
};

#define AGREEMENT_AUTO_PUBLISH_UID                                                                 \
    ((uid_t)-1) /* The proposal is automatic, not requested by a user. */

/* Returns NULL if out of memory. */
struct agreement *agreement_new(struct world_registry *registry);
/* Blocks until a pending save to disk has finished. */
void agreement_free(struct agreement *agreement);

/* Loads the saved state from disk. */
void agreement_load_from_disk(struct agreement *agreement, struct bundles *bundles,
                              struct monotime now);

/* Starts saving state.own_report to disk. */
void agreement_save_to_disk(struct agreement *agreement, struct monotime now);

/* Returns NULL if this node has no such registry (any more). */
struct agreement *agreement_find_by_registry(const struct bundles *bundles, const char *name);

/* Returns the bundle with this digest, or NULL if it is not in memory. */
struct blob *agreement_find_bundle(const struct agreement *agreement, const char *digest);

/* Records the bundle that was captured from this node's local configuration files. */
void agreement_set_local_bundle(struct agreement *agreement, struct blob *files);

/*
 * agreement_vote() votes for a version that bundle_step_check_offer() allows. agreement_commit()
 * makes a version current after a majority has voted for it.
 */
void agreement_vote_for_bundle(struct agreement *agreement,
                               const struct bundle_consensus_version *version, struct blob *blob);
void agreement_commit_bundle(struct agreement *agreement,
                             const struct bundle_consensus_version *version, struct blob *blob,
                             struct monotime now);

/*
 * Resumes voting after this node lost its saved votes. The node votes only for generations above
 * `floor`.
 */
void agreement_resume_voting(struct agreement *agreement, uint64_t vote_floor, struct monotime now);

/* Begin and end a proposal to make a version current. */
void agreement_begin_proposal(struct agreement *agreement,
                              const struct bundle_consensus_version *version, struct blob *blob,
                              uid_t uid, struct monotime now);
void agreement_end_proposal(struct agreement *agreement, bool succeeded, const char *message,
                            struct monotime now);

__attribute__((format(printf, 4, 5))) void agreement_log(const struct agreement *agreement,
                                                         enum log_level level, struct monotime now,
                                                         const char *format, ...);

#endif
