/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * agreement - what this node knows of the bundle of one registry; see bundles.h.
 *
 * Functions here change the data and wake the agreement: bundles_judge() finds out what follows.
 */
#ifndef SUPERVISORD_BUNDLE_AGREEMENT_H
#define SUPERVISORD_BUNDLE_AGREEMENT_H

#include <sys/types.h>

#include "supervisord/bundle/store.h"
#include "supervisord/cluster/requests.h"
#include "supervisord/policy/bundle_step.h"
#include "supervisord/settings/facts.h"
#include "supervisord/world/journal.h"

/* Another node, as it answers questions about bundles. */
struct agreement_peer {
    bool request_pending;
    bool last_poll_failed;     /* the last question had no answer */
    bool node_list_differs;    /* it has another list of nodes: its votes do not count here */
    struct monotime last_seen; /* 0: never */
};

/* The agreements of all registries share this. */
struct bundles {
    struct loop *loop;
    struct world *world;
    struct requests *requests;
    struct facts *facts;
    const char *dir;
    int64_t settle_ns;          /* see bundle_step_evidence */
    const char *blocked_reason; /* why nodes agree on nothing; NULL: they can */
    char ordered_nodes_digest
        [DIGEST_TEXT_BYTES]; /* of names and addresses in the order of the settings */
    char node_list_digest[DIGEST_TEXT_BYTES]; /* the same sorted by name, as on every node */
    struct agreement_peer peers[SETTINGS_NODES_MAX];
    struct loop_timer poll_timer;
    struct monotime last_poll;
};

struct agreement {
    struct bundles *bundles; /* NULL: not opened yet */
    struct world_registry *registry;
    bool is_dirty; /* something changed since bundles_judge() */
    struct bundle_step_state state;
    const char *delay_reason; /* see bundle_step_hold(), as judged last */
    uint32_t starts;          /* of the registry, as judged last; the same of its state */
    uint8_t registry_state;
    struct bundle_store store;
    int disk_error;                              /* of the last save: 0 or a negative errno */
    char disk_message[128];                      /* the same for people; "": none */
    struct blob *files, *acknowledged, *current; /* NULL: not here */
    bool replaces_files; /* a bundle became current while the files here were not known */
    uint64_t offer_call; /* the request that offered state.offer */
    struct bundle_order_version logged_offer; /* each offer is logged once */
    int logged_result;                        /* its answer */
    uid_t uid;                                /* of the person who wants our attempt */
    char refusal[160];                        /* the last one of it, with the node's name */
    size_t fetched_from;                      /* the node that was asked last for a bundle */
};

#define AGREEMENT_NO_USER ((uid_t)-1) /* no person wants it */

struct agreement *agreement_new(struct world_registry *registry); /* NULL without memory */
void agreement_free(struct agreement *agreement);                 /* waits for the disk */

/* Read what the disk has. */
void agreement_open(struct agreement *agreement, struct bundles *bundles, struct monotime now);

/* Write what is wanted there. */
void agreement_save(struct agreement *agreement, struct monotime now);

/* NULL: this node has no such registry, or not any more. */
struct agreement *agreement_find(const struct bundles *bundles, const char *name);

/* The bytes, if they are one of ours; NULL: they are not here. */
struct blob *agreement_find_blob(const struct agreement *agreement, const char *digest);

/* `files`: what the registry would start with here if there were no other nodes. */
void agreement_set_files(struct agreement *agreement, struct blob *files);

/* Vote for a version that bundle_step_judge() allows, or take one that a majority voted for. */
void agreement_vote(struct agreement *agreement, const struct bundle_order_version *version,
                    struct blob *blob);
void agreement_commit(struct agreement *agreement, const struct bundle_order_version *version,
                      struct blob *blob, struct monotime now);

/* After a loss of its state this node votes again, for generations beyond `floor` only. */
void agreement_rejoin(struct agreement *agreement, uint64_t floor, struct monotime now);

/* Begin an attempt to make a version current, and end it. */
void agreement_begin_proposal(struct agreement *agreement,
                              const struct bundle_order_version *version, struct blob *blob,
                              uid_t uid, struct monotime now);
void agreement_end_proposal(struct agreement *agreement, bool succeeded, const char *message,
                            struct monotime now);

__attribute__((format(printf, 4, 5))) void agreement_log(const struct agreement *agreement,
                                                         enum log_level level, struct monotime now,
                                                         const char *format, ...);

#endif
