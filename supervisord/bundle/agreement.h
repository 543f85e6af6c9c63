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
#include "supervisord/cluster/requests.h"
#include "supervisord/policy/bundle_step.h"
#include "supervisord/settings/facts.h"
#include "supervisord/world/journal.h"

/* The state of bundle polling for another node. */
struct agreement_peer {
    bool request_pending;
    bool last_poll_failed; /* The last request got no reply. */
    /* The node has a different node list, so its votes do not count here. */
    bool node_list_differs;
    struct monotime last_seen; /* Time of the last reply; 0 means never. */
};

/* State shared by the agreements of all registries. */
struct bundles {
    struct loop *loop;
    struct world *world;
    struct requests *requests;
    struct facts *facts;
    const char *dir;
    int64_t auto_publish_delay_ns; /* See struct bundle_step_evidence. */
    const char *blocked_reason;    /* Why the nodes cannot agree on bundles; NULL if they can. */
    /* Digest of the node names and addresses, in the order of the settings. */
    char ordered_nodes_digest[DIGEST_TEXT_BYTES];
    /* Digest of the node list sorted by name, which is the same on every node. */
    char node_list_digest[DIGEST_TEXT_BYTES];
    struct agreement_peer peers[SETTINGS_NODES_MAX];
    struct loop_timer poll_timer;
    struct monotime last_poll;
};

struct agreement {
    struct bundles *bundles; /* NULL until the agreement is opened. */
    struct world_registry *registry;
    bool is_dirty; /* The state has changed since the last bundles_evaluate(). */
    struct bundle_step_state state;
    const char *delay_reason; /* The last result of bundle_step_delay_reason(). */
    uint32_t
        registry_start_count; /* The registry's start count and, below, its state at the last evaluation. */
    uint8_t registry_state;
    struct bundle_store store;
    int disk_error;         /* Result of the last save: 0 or a negative errno. */
    char disk_message[128]; /* Error message of the last save; empty if it succeeded. */
    struct blob *files_blob, *acknowledged_blob,
        *current_blob; /* NULL if the content is not available locally. */
    bool
        must_record_replaced_files; /* A bundle became current while the local files were unknown. */
    uint64_t offer_request_id;      /* The pending request that carried state.offer. */
    /* The last offer logged, so that each is logged only once. */
    struct bundle_order_version logged_offer;
    int logged_result;      /* Our reply to that offer. */
    uid_t proposer_uid;     /* User who requested our proposal. */
    char refusal[160];      /* The last refusal of our proposal, with the node's name. */
    size_t last_fetch_node; /* The node that the last fetch request went to. */
};

#define AGREEMENT_NO_USER ((uid_t)-1) /* The proposal is automatic, not requested by a user. */

/* Returns NULL if out of memory. */
struct agreement *agreement_new(struct world_registry *registry);
void agreement_free(struct agreement *agreement); /* Waits for a pending save. */

/* Loads the saved state from disk. */
void agreement_open(struct agreement *agreement, struct bundles *bundles, struct monotime now);

/* Starts saving state.own_report to disk. */
void agreement_save(struct agreement *agreement, struct monotime now);

/* Returns NULL if this node has no such registry (any more). */
struct agreement *agreement_find(const struct bundles *bundles, const char *name);

/* Returns the bundle with this digest, or NULL if it is not in memory. */
struct blob *agreement_find_blob(const struct agreement *agreement, const char *digest);

/*
 * Sets the local files: the bundle that the registry would start with if there were no other nodes.
 */
void agreement_set_files(struct agreement *agreement, struct blob *files);

/*
 * Votes for a version that bundle_step_check_offer() allows, or commits one that a majority voted
 * for.
 */
void agreement_vote(struct agreement *agreement, const struct bundle_order_version *version,
                    struct blob *blob);
void agreement_commit(struct agreement *agreement, const struct bundle_order_version *version,
                      struct blob *blob, struct monotime now);

/* Resumes voting after this node lost its state, but only for generations above `floor`. */
void agreement_resume_voting(struct agreement *agreement, uint64_t floor, struct monotime now);

/* Begin and end a proposal to make a version current. */
void agreement_begin_proposal(struct agreement *agreement,
                              const struct bundle_order_version *version, struct blob *blob,
                              uid_t uid, struct monotime now);
void agreement_end_proposal(struct agreement *agreement, bool succeeded, const char *message,
                            struct monotime now);

__attribute__((format(printf, 4, 5))) void agreement_log(const struct agreement *agreement,
                                                         enum log_level level, struct monotime now,
                                                         const char *format, ...);

#endif
