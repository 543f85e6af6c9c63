/* SPDX-License-Identifier: GPL-2.0-or-later */
/* bundle - the status of the replicated configuration, as part of struct world. */
#ifndef SUPERVISORD_WORLD_BUNDLE_H
#define SUPERVISORD_WORLD_BUNDLE_H

#include "base/monotime.h"
#include "supervisord/policy/bundle_consensus.h"
#include "supervisord/policy/bundle_install.h"

/* Number of configuration bundles kept in a registry's history, for rollbacks. */
#define WORLD_BUNDLE_HISTORY_MAX 3

/* This node's last attempt to publish a configuration bundle to the cluster. */
struct world_bundle_publish_attempt {
    bool has_skipped_trial; /* An operator insisted on the bundle, so it is not rolled back. */
    uint64_t number;        /* Sequence number; 0 if there was no attempt yet. */
    bool is_running;
    bool succeeded;
    uint64_t generation;
    char message[160];
};

/*
 * Indexes for counting this node's replies when another node proposes a configuration bundle: one
 * per enum bundle_consensus_vote, and one for errors.
 */
#define WORLD_BUNDLE_OFFER_FAILED       BUNDLE_CONSENSUS_VOTE_COUNT
#define WORLD_BUNDLE_OFFER_RESULT_COUNT (BUNDLE_CONSENSUS_VOTE_COUNT + 1)

/* Where a corrupt configuration bundle, whose content did not match its digest, came from. */
enum world_bundle_corruption_source {
    WORLD_BUNDLE_CORRUPT_IN_OFFER, /* Offered by another node. */
    WORLD_BUNDLE_CORRUPT_IN_FETCH, /* Fetched from another node. */
    WORLD_BUNDLE_CORRUPT_ON_DISK,  /* Read from this node's disk. */
    WORLD_BUNDLE_CORRUPTION_SOURCE_COUNT,
};

/* A configuration bundle that is or was in effect. */
struct world_bundle_history_entry {
    uint64_t generation;
    char digest[DIGEST_TEXT_BYTES];
    int64_t wall_ns; /* When this node learned of the bundle. */
    char node[32];   /* The node from which this node learned of the bundle. */
};

struct world_bundle {
    bool is_consensus_possible; /* There is a cluster key, or only one node. */
    /* It is known which configuration bundle the registry starts with. */
    bool is_startup_bundle_known;
    bool is_confirmed_by_majority; /* A majority of the nodes confirms the active bundle. */
    uint64_t generation;
    /* Digest of the active bundle; empty if this node's local files are used. */
    char digest[DIGEST_TEXT_BYTES];
    uint16_t users_item; /* See struct registry_desired_state. */
    /* From enum registry_plain_redirect. The settings follow a new bundle only after the restart. */
    bool must_disable_redirects, requests_plain_redirects;
    char redirects_digest[DIGEST_TEXT_BYTES]; /* The bundle that these two describe, or "". */
    /* When the running process last took a new bundle without a restart; 0 if it has not. */
    struct monotime users_replaced_at;
    /* Digest of the local configuration files; empty while unknown. */
    char local_files_digest[DIGEST_TEXT_BYTES];
    bool lacks_vote_record;        /* This node has no saved record of how it voted on bundles. */
    bool differs_from_local_files; /* A bundle is active and differs from the local files. */
    /* Digest of the local registry binary; empty while unknown. */
    char binary_digest[DIGEST_TEXT_BYTES];
    size_t binary_mismatch_count;  /* Number of reachable nodes with a different registry binary. */
    char binary_mismatch_node[32]; /* Name of one node with a different registry binary. */
    /*
     * Generation of a proposed configuration bundle for which the outcome of the nodes' vote is
     * unknown; 0 if none.
     */
    uint64_t unresolved_vote_generation;
    size_t reachable_count, node_count;
    /* Nodes with a different node list. They count as unreachable. */
    size_t node_list_mismatch_count;
    bool is_dir_unwritable; /* The bundle directory is not writable; see `replication_issue`. */
    /* Why replication is impaired or delayed, for example a disk error; empty if it is not. */
    char replication_issue[160];
    /* Whether the registry has proven to work with the current bundle. */
    struct bundle_config_trial config_trial;
    struct world_bundle_publish_attempt publish_attempt;
    uint64_t offer_result_counts[WORLD_BUNDLE_OFFER_RESULT_COUNT];
    uint64_t corrupt_bundle_counts[WORLD_BUNDLE_CORRUPTION_SOURCE_COUNT];
    size_t history_count;
    struct world_bundle_history_entry history[WORLD_BUNDLE_HISTORY_MAX];
};

struct world_shared_config {
    bool is_enabled; /* This node has opted in to the shared configuration. */
    /* Since when root has not installed the current generation on this node; 0 if it has. */
    struct monotime outdated_since;
    /* Since when this node has had edits that were not applied; 0 if it has none. */
    struct monotime edited_since;
    struct bundle_install install; /* What root has reported about the current generation. */
    char foreign_node[SETTINGS_NAME_BYTES]; /* A node that has another epoch, or "". */
    /* The newest generation that reghad has, and its state; see struct outdated_inputs. */
    uint64_t generation;
    bool is_installed, is_stable, is_on_trial, has_majority;
};

/* The SYN hold around a planned restart; see core/handover/restart_hold.h. */
struct world_restart_hold {
    enum {
        WORLD_RESTART_HOLD_NONE,
        WORLD_RESTART_HOLD_BEFORE_RESTART,
        WORLD_RESTART_HOLD_UNTIL_READY,
        WORLD_RESTART_HOLD_PROXY_ONLY, /* The start is slow, so only nginx keeps waiting. */
    } phase;
    struct monotime started_at;
    int64_t former_pid;
};

#endif
