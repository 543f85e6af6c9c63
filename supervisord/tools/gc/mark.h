/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mark - the mark phase of garbage collection: builds an in-memory graph of the blobs, manifests
 * and tags in the storage.
 *
 * gc_mark_scan_all() lists everything once. Each later rescan, gc_mark_rescan(), finds only what
 * has changed. The graph only grows: a manifest or tag that was seen once counts until the gc run
 * ends, even if a client deletes it or a later listing lacks it. Manifests are content-addressed,
 * so each is read once. Objects that make deletion unsafe are only recorded here;
 * gc_problem_report_all() reports them. Functions return 0, or a negative errno with a message in
 * `store->err`.
 */
#ifndef SUPERVISORD_GC_MARK_H
#define SUPERVISORD_GC_MARK_H

#include "supervisord/tools/gc/graph.h"

/* Lists the whole storage, and reads all tags and manifests. Clients may push meanwhile. */
int gc_mark_scan_all(struct gc_mark_state *mark);

/*
 * Finds the pushes since the last scan, and reads their manifests. Every push of a manifest writes
 * its revision link, so the other repositories' tags need not be listed.
 */
int gc_mark_rescan(struct gc_mark_state *mark, enum gc_rescan_depth depth);

/* These add what a removal has deleted to the graph, without marking it as present. */
int gc_mark_add_known_link(struct gc_mark_state *mark, const char *key, struct gc_blob *target,
                           struct gc_link_file **ret_link);
int gc_mark_add_known_manifest(struct gc_mark_state *mark, struct gc_blob *blob,
                               const char *content);

/*
 * Lists the blobs that this gc run deleted and that a new manifest references, to find out whether
 * a client has uploaded them again.
 */
int gc_mark_recheck_deleted_blobs(struct gc_mark_state *mark);

/* These queue a listing of one directory, which gc_mark_run_listings() adds to the graph. */
int gc_mark_queue_directory_listing(struct gc_mark_state *mark, const char *directory);
int gc_mark_queue_link_listing(struct gc_mark_state *mark, const char *link_key);
int gc_mark_queue_tag_listing(struct gc_mark_state *mark, const struct gc_tag *tag);
int gc_mark_queue_blob_listing(struct gc_mark_state *mark, const struct gc_blob *blob);
int gc_mark_run_listings(struct gc_mark_state *mark);

/* The steps of a scan, for inventory/scan.h. The first reads no manifest. */
int gc_mark_list_all(struct gc_mark_state *mark);
/* Sets the target of a tag whose read was deferred, or queues that read if `target` is NULL. */
int gc_mark_resolve_tag(struct gc_mark_state *mark, struct gc_tag *tag, struct gc_blob *target);
int gc_mark_add_known_reference(struct gc_mark_state *mark, struct gc_blob *manifest,
                                const char *digest, enum store_reference_kind kind);
/* A listing of a small directory costs about as much as this many keys of a long listing. */
uint64_t gc_mark_get_listing_cost_in_keys(const struct gc_mark_state *mark);

/* An on_read_error() handler whose `owner` is the mark state, for a request whose context is a link. */
int gc_mark_record_link_failure(void *owner, const struct store_request *request,
                                const struct store_read_failure *failure);

/* These read the unread manifests. The second also tries again those that were missing. */
int gc_mark_read_new_manifests(struct gc_mark_state *mark);
int gc_mark_read_manifests(struct gc_mark_state *mark);

#endif
