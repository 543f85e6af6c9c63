/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc_message - the messages between regha-gc, reghad and the other nodes.
 *
 * reghad sends one gc_job to regha-gc, followed by one message for each retention rule. regha-gc may
 * send gc_report, gc_storage_problem, gc_removal, gc_repository_usage and gc_image at any time.
 * reghad answers each gc_request with one gc_reply. Requests are also sent between nodes and stored
 * in files, so their layout must stay compatible across versions. A reserved member is always 0.
 */
#ifndef SUPERVISORD_CLUSTER_GC_MESSAGE_H
#define SUPERVISORD_CLUSTER_GC_MESSAGE_H

#include "base/digest.h"
#include "base/err.h"
#include "base/ipc/wire.h"
#include "base/monotime.h"
#include "registry-launcher/params.h"
#include "supervisord/settings/model/gc.h"

#define GC_MESSAGE_NODE_NAME_BYTES 32
#define GC_MESSAGE_DURATION_MAX_NS (2 * NS_PER_HOUR)
/* How long reghad waits for the nodes' replies. */
#define GC_MESSAGE_REPLY_TIMEOUT_NS (3 * NS_PER_S)

#define GC_MESSAGE_REPOSITORY_BYTES 256
#define GC_MESSAGE_TAG_BYTES        129
#define GC_MESSAGE_LAST_RUN         INT64_MAX
/* The remedy for a broken tag, before REPOSITORY@DIGEST. */
#define GC_MESSAGE_UNDELETE_REMEDY "run reghactl undelete "

enum gc_task {
    GC_TASK_COLLECT,
    GC_TASK_USAGE,
    GC_TASK_VERIFY,
    GC_TASK_RESUME = 4, /* Finishes an interrupted removal, if the storage has its journal. */
    GC_TASK_UNDELETE,
    GC_TASK_IMAGES,
};

/* The deleted images to restore. An empty or zero member does not limit them. */
struct gc_restore_target {
    char repository[GC_MESSAGE_REPOSITORY_BYTES],
        tag[GC_MESSAGE_TAG_BYTES];            /* Wildcard patterns. */
    char digest[DIGEST_WITH_ALGORITHM_BYTES]; /* May be only the start of a digest. */
    int64_t run_s; /* Start of the run that removed them, or GC_MESSAGE_LAST_RUN. */
};

struct gc_job {
    struct settings_gc settings;
    bool dry_run;
    bool reserved_flag;
    bool has_single_copy;     /* The value of store.single_copy. */
    bool has_other_nodes;     /* Other nodes may run this registry too. */
    int64_t lease_timeout_ns; /* How long the first request for the lease may wait. */
    char node_name[GC_MESSAGE_NODE_NAME_BYTES];
    char node_list_digest[DIGEST_TEXT_BYTES];
    bool remove_dangling_tags;
    uint8_t task; /* An enum gc_task. A task that only reads also sets `dry_run`. */
    bool is_deep; /* Verification reads all blobs and links. */
    bool should_repair;
    bool is_confirmed; /* The operator has confirmed a removal that needs confirmation. */
    bool is_scheduled;
    bool is_traced; /* --verbose */
    /* These three shape reghad's reply; regha-gc gets only the second. An empty pattern matches all. */
    bool wants_details;
    char report_pattern[GC_MESSAGE_REPOSITORY_BYTES];
    char report_tag_pattern[GC_MESSAGE_TAG_BYTES];
    /*
     * Empty, REPOSITORY or REPOSITORY:PATTERN. The tag pattern has no field of its own, because an
     * older collector would ignore that and delete the whole repository.
     */
    char repository_to_delete[GC_MESSAGE_REPOSITORY_BYTES];
    uint64_t reserved;
    bool applies_grace_to_uploads; /* The grace period replaces the registry's age for uploads. */
    bool should_remove_unreadable;
    struct gc_restore_target restore;
    uint64_t cache_limit_bytes; /* 0 unless the registry is a managed cache. */
    uint8_t cache_trim;         /* An enum cache_trim. */
};

enum gc_request_kind {
    GC_REQUEST_CHECK_GC_ALLOWED, /* Check that a job without a lease has not been stopped. */
    /* Check that all storage nodes are up. reghad answers this request without the other nodes. */
    GC_REQUEST_CHECK_STORAGE_NODES = 6,
    /*
     * Check that this collector is the only one of the cluster that writes, and that no registry has
     * an in-memory cache. The reply may take `duration_ns`. Between nodes, a
     * `duration_ns` of 0 releases the lease, and the result is an enum gc_lease_vote.
     */
    GC_REQUEST_HOLD_LEASE,
    /* Start GC_TASK_RESUME if the lease ends before GC_REQUEST_END_REMOVAL. */
    GC_REQUEST_BEGIN_REMOVAL,
    GC_REQUEST_END_REMOVAL, /* The storage has no journal of an unfinished removal. */
    /* Like GC_REQUEST_CHECK_STORAGE_NODES, but fails only on a sign that a storage node is down. */
    GC_REQUEST_CHECK_REPLICAS,
};

/* What a job has achieved for the whole storage. The values are sent between nodes. */
enum gc_outcome {
    GC_OUTCOME_NONE, /* The job has failed, or was no full collection. */
    GC_OUTCOME_COLLECTED,
    GC_OUTCOME_RETENTION_SKIPPED, /* Collected, except for the tags that need confirmation. */
    GC_OUTCOME_ABANDONED, /* A scheduled run was stopped or has failed, and is not repeated. */
};

/* The tags whose index lists a manifest that a client has deleted. The strings describe one of them. */
struct gc_broken_tags {
    bool is_known;
    uint64_t count;
    char name[GC_MESSAGE_REPOSITORY_BYTES + GC_MESSAGE_TAG_BYTES];
    char image_to_restore[GC_MESSAGE_REPOSITORY_BYTES + DIGEST_WITH_ALGORITHM_BYTES];
};

struct gc_request {
    uint8_t kind;
    bool reserved;
    uint64_t id; /* Random, and the same in all requests of one job. */
    int64_t duration_ns;
    /* reghad fills in the remaining members before it forwards the request. */
    char registry[REGISTRY_NAME_BYTES];
    char bundle_digest[DIGEST_TEXT_BYTES];
    char node_list_digest[DIGEST_TEXT_BYTES];
    /* Hash of the settings that decide what is deleted; 0 if the job does not depend on them. */
    uint64_t retention_hash;
    uint64_t storage_hash; /* registry_storage_hash() of that bundle; 0 if it is not known. */
    uint8_t outcome;       /* An enum gc_outcome, in the request that releases the lease. */
    struct gc_broken_tags broken_tags; /* In that request too. */
};

struct gc_reply {
    /* Why a node refused the request; empty if every node executed it. */
    char refusal_reason[ERR_TEXT_BYTES];
};

enum gc_phase {
    GC_PHASE_NONE,
    GC_PHASE_STARTING,
    GC_PHASE_MARKING,
    GC_PHASE_SWEEPING,
    GC_PHASE_DONE,
    GC_PHASE_FAILED,
    GC_PHASE_COUNT,
};

struct gc_blob_totals {
    uint64_t blobs, bytes;
    uint64_t manifests; /* How many of the counted blobs are manifests. */
};

struct gc_report {
    uint8_t phase;
    struct gc_blob_totals stored, garbage, deleted;
    /* Number of unreferenced blobs that are kept because they are younger than gc.grace. */
    uint64_t blobs_in_grace_period;
    uint64_t untagged_manifests; /* Number of untagged manifests that are kept. */
    uint64_t request_count;
    uint64_t reserved[2];
    /* At least one DELETE request may have been sent to the storage. */
    bool may_have_deleted_objects;
    /* The S3 bucket has versioning, so it keeps deleted objects as old versions. */
    bool is_bucket_versioned;
    char reason[ERR_TEXT_BYTES]; /* Error message if `phase` is GC_PHASE_FAILED. */
    uint64_t tag_count;
    /* What the run has removed, or would remove if it is a dry run. */
    uint64_t removed_tag_count, removed_repository_count;
    uint64_t abandoned_upload_count, abandoned_upload_bytes;
    /* Tags that cannot be pulled whole, and all findings of a verification. */
    uint64_t damaged_tag_count, finding_count;
    uint64_t checksummed_bytes, bytes_to_checksum;
    /* Why retention or a repair needs confirmation. A scheduled run has then skipped retention. */
    char retention_warning[ERR_TEXT_BYTES];
    uint64_t tags_in_grace_period; /* Tags that no retention rule keeps, but gc.grace does. */
    /* Unused data that stays for gc.keep_deleted. `garbage` does not include it. */
    struct gc_blob_totals undoable;
    uint64_t restored_key_count; /* Deleted objects that a concurrent push turned out to need. */
    int64_t waiting_ns;          /* Time spent in the waits of gc.settle and on copying. */
    /* These share a field, because the previous reghad must decode the report during an upgrade. */
    union {
        /* Verification: those of `untagged_manifests` that cannot be pulled whole. */
        uint64_t damaged_untagged_count;
        uint64_t untagged_bytes; /* Usage: the data that only `untagged_manifests` use. */
    };
};

/*
 * Describes an object in the storage that blocks garbage collection, or a dangling tag (one without
 * a manifest) that is removed. Any string may be empty.
 */
struct gc_storage_problem {
    char repository[GC_MESSAGE_REPOSITORY_BYTES];
    char tag[GC_MESSAGE_TAG_BYTES];
    char description[1280];
    char remedy[1536];
};

/*
 * Announces the removal of a tag, of a repository (no tag and no digest) or of a damaged object (no
 * tag). A tag is announced before its deletion, so that a crash leaves no removed tag unlogged.
 */
struct gc_removal {
    char repository[GC_MESSAGE_REPOSITORY_BYTES];
    char tag[GC_MESSAGE_TAG_BYTES];
    char digest[DIGEST_WITH_ALGORITHM_BYTES];
    char reason[192];
    /* GC_TASK_UNDELETE sends this message for each image that it lists or restores, and adds: */
    int64_t deleted_ns;    /* Start of the run that removed the image or noticed its deletion. */
    int64_t kept_until_ns; /* End of the undo period; 0 if that has not begun. */
    bool is_by_gc;
};

struct gc_repository_usage {
    char name[GC_MESSAGE_REPOSITORY_BYTES];
    uint64_t tag_count;
    uint64_t bytes; /* Size of its manifests and all that they reference, each counted once. */
    uint64_t exclusive_bytes; /* The part of `bytes` that no other repository uses. */
    int64_t last_push_ns;     /* By the storage's clock; 0 if the repository has no manifest. */
};

struct gc_image {
    char repository[GC_MESSAGE_REPOSITORY_BYTES];
    char tag[GC_MESSAGE_TAG_BYTES];
    char digest[DIGEST_WITH_ALGORITHM_BYTES];
    uint64_t bytes;    /* Size of the manifest and all that it references, each counted once. */
    int64_t pushed_ns; /* When the tag was last written, by the storage's clock. */
};

extern const struct wire_layout gc_message_retention_rule_layout, gc_message_removal_layout,
    gc_message_usage_layout, gc_message_image_layout;
extern const struct wire_layout gc_message_job_layout, gc_message_request_layout,
    gc_message_reply_layout, gc_message_report_layout, gc_message_storage_problem_layout;

/* Returns true if a job of GC_TASK_UNDELETE has nothing to restore, and lists the images instead. */
static inline bool gc_message_only_lists(const struct gc_job *job)
{
    return job->restore.repository[0] == '\0' && job->restore.run_s == 0;
}

/* Returns true if the task only describes what is stored, whatever its options. */
static inline bool gc_message_is_inventory(const struct gc_job *job)
{
    return job->task == GC_TASK_USAGE || job->task == GC_TASK_IMAGES;
}

/* Returns true if the job enforces the size limit of a cache, or deletes named images from it. */
static inline bool gc_message_is_eviction(const struct gc_job *job)
{
    return job->cache_limit_bytes > 0 && job->task == GC_TASK_COLLECT;
}

/* Returns true if the job ends with a problem for each broken tag, `damaged_tag_count` in all. */
static inline bool gc_message_finds_broken_tags(const struct gc_job *job)
{
    return job->cache_limit_bytes == 0 &&
           (job->task == GC_TASK_COLLECT || (job->task == GC_TASK_UNDELETE && !job->dry_run));
}

/* Encodes `value` and sends it without blocking. Returns 0 or a negative errno. */
int gc_message_send(int socket, const struct wire_layout *layout, const void *value);

/*
 * Returns a hash of the rule and the path of gc.keep_file. The hash of several rules is the sum,
 * because their order has no effect. It is stored and sent to other nodes, so it must not change.
 */
uint64_t gc_message_hash_rule(const struct settings_gc *settings,
                              const struct settings_retention_rule *rule);

/* Returns true if the job may write only while a majority of the nodes grants it the lease. */
bool gc_message_needs_lease(const struct gc_job *job);

/* Returns the name of the phase, for example "marking". */
const char *gc_message_phase_name(enum gc_phase phase);

#endif
