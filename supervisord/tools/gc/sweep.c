/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/sweep.h"

#include <stdio.h>

#include "base/macro.h"
#include "supervisord/tools/gc/problem.h"
#include "supervisord/tools/gc/redis.h"
#include "supervisord/tools/gc/retention.h"
#include "supervisord/tools/gc/store/intent.h"

#define BLOBS_PER_BATCH_MAX 16
/* Maximum number of links deleted between two checks of the deadline. */
#define LINKS_PER_BATCH_MAX 64

/*
 * Blobs and tags that are deleted together: first their links, in the order of enum
 * link_deletion_stage, then the blobs' data.
 */
struct batch {
    struct gc_blob *blobs[BLOBS_PER_BATCH_MAX];
    size_t blob_count;
    struct gc_tag *tags; /* List linked by `next_in_batch`. */
};

/*
 * The order in which a batch's links are deleted. It is safe to stop between any two stages:
 * - Blob links go first, so that an image is no longer served when its signature tags are removed.
 *   Its data still exists, so the next gc run would find and remove those tags.
 * - A tag's history links go before its current link, because the registry would still list a tag
 *   that has only history links.
 */
enum link_deletion_stage {
    DELETION_STAGE_BLOB_LINKS,
    DELETION_STAGE_TAG_HISTORY_LINKS,
    DELETION_STAGE_TAG_CURRENT_LINK
};

int gc_sweep_announce_tag(struct gc_run *gc_run, const struct gc_tag *tag)
{
    const bool is_dangling = gc_plan_is_dangling_tag(tag);
    char reason[sizeof(((struct gc_removal *)0)->reason)];
    struct gc_storage_problem problem;

    if (tag->current_link.repository->is_being_deleted)
        snprintf(reason, sizeof(reason), "the tag's repository is deleted");
    else if (is_dangling || gc_run->job->task == GC_TASK_VERIFY)
        snprintf(reason, sizeof(reason), "the tag's manifest is lost");
    else if (tag->is_signature)
        snprintf(reason, sizeof(reason), "the tag is a signature, and the signed image is deleted");
    else if (gc_run->job->repository_to_delete[0] != '\0')
        snprintf(reason, sizeof(reason), "deleted on request");
    else
        gc_retention_explain(&gc_run->job->settings, tag, reason, sizeof(reason));
    gc_run->report->removed_tag_count++;
    const int r = gc_channel_send_removal(gc_run, tag->current_link.key, tag->target, reason);
    if (r < 0 || !is_dangling || gc_run->job->task != GC_TASK_COLLECT)
        return r;
    gc_problem_describe_dangling_tag(tag,
                                     gc_run->job->dry_run
                                         ? "no action needed, the tag would be removed"
                                         : "no action needed, the tag was removed",
                                     &problem);
    return gc_channel_send_problem(gc_run, &problem);
}

/*
 * Queues the deletion of a link, unless it is already deleted or the batch is full. `*count` is the
 * number of queued links, or a negative errno.
 */
static void queue_link_deletion(struct gc_store *store, struct gc_link_file *link, int *count)
{
    if (link->fingerprint == 0 || *count < 0 || *count == LINKS_PER_BATCH_MAX)
        return;
    const int r = gc_store_enqueue(store, GC_STORE_DELETE, NULL, "%s", link->key);
    link->fingerprint = 0;
    *count = r < 0 ? r : *count + 1;
}

/*
 * Queues the deletion of up to LINKS_PER_BATCH_MAX links of this stage. Returns their number, or a
 * negative errno.
 */
static int queue_link_deletions(struct gc_store *store, const struct batch *batch,
                                enum link_deletion_stage stage)
{
    int count = 0;

    for (size_t i = 0; stage == DELETION_STAGE_BLOB_LINKS && i < batch->blob_count; i++)
        for (struct gc_link_file *link = batch->blobs[i]->links; link; link = link->next)
            queue_link_deletion(store, link, &count);
    for (struct gc_tag *tag = batch->tags; tag; tag = tag->next_in_batch) {
        for (const struct gc_tag_history_entry *entry = tag->history;
             entry && stage == DELETION_STAGE_TAG_HISTORY_LINKS; entry = entry->next)
            queue_link_deletion(store, entry->link, &count);
        if (stage == DELETION_STAGE_TAG_CURRENT_LINK)
            queue_link_deletion(store, &tag->current_link, &count);
    }
    return count;
}

/*
 * Deletes the links of one stage. Returns 1 if the registry pause ends first, which can happen if a
 * layer is linked from a thousand repositories. The few current links are always deleted, because
 * their removal has been announced.
 */
static int delete_links(struct gc_run *gc_run, const struct batch *batch,
                        enum link_deletion_stage stage)
{
    int count = LINKS_PER_BATCH_MAX, r = 0;

    while (r == 0 && count == LINKS_PER_BATCH_MAX) {
        if (stage != DELETION_STAGE_TAG_CURRENT_LINK && gc_lease_is_over(gc_run))
            return 1;
        r = gc_lease_confirm(gc_run);
        count = r < 0 ? r : queue_link_deletions(gc_run->store, batch, stage);
        r = count < 0 ? count : gc_intent_run_deletions(gc_run->store);
    }
    return r;
}

static int remove_tags(struct gc_run *gc_run, const struct batch *batch)
{
    int r = delete_links(gc_run, batch, DELETION_STAGE_TAG_HISTORY_LINKS);

    if (r == 0 && gc_lease_is_over(gc_run))
        return 1;
    for (const struct gc_tag *tag = batch->tags; tag && r == 0; tag = tag->next_in_batch)
        r = gc_sweep_announce_tag(gc_run, tag);
    if (r == 0)
        r = delete_links(gc_run, batch, DELETION_STAGE_TAG_CURRENT_LINK);
    for (struct gc_tag *tag = batch->tags; tag && r == 0; tag = tag->next_in_batch) {
        gc_plan_record_tag_removed(tag);
        gc_run->deletion_count++;
    }
    return r;
}

int gc_sweep_remove_tags(struct gc_run *gc_run, struct gc_tag *tags)
{
    const int r = remove_tags(gc_run, &(struct batch){.tags = tags});

    return MIN(r, 0);
}

static int delete_batch(struct gc_run *gc_run, const struct batch *batch)
{
    int r = gc_redis_evict_blobs(&gc_run->config->redis, gc_run->job, batch->blobs,
                                 batch->blob_count, gc_run->err);

    if (r == 0 && batch->blob_count > 0)
        r = delete_links(gc_run, batch, DELETION_STAGE_BLOB_LINKS);
    if (r == 0 && batch->tags)
        r = remove_tags(gc_run, batch);
    for (size_t i = 0; i < batch->blob_count && r == 0; i++)
        r = gc_store_enqueue_blob_request(gc_run->store, GC_STORE_DELETE, NULL,
                                          batch->blobs[i]->digest);
    if (r == 0)
        r = gc_intent_run_deletions(gc_run->store);
    for (size_t i = 0; i < batch->blob_count && r == 0; i++)
        gc_plan_record_blob_deleted(batch->blobs[i], &gc_run->report->deleted);
    gc_run->deletion_count += r == 0 ? batch->blob_count : 0;
    return MIN(r, 0);
}

static void add_tag_to_batch(struct batch *batch, struct gc_tag *tag)
{
    tag->next_in_batch = batch->tags;
    batch->tags = tag;
}

/*
 * Fills the batch with deletable blobs and tags from `remaining_graph`, and advances that graph's
 * list pointers. Returns false if the batch is empty.
 */
static bool fill_deletion_batch(struct gc_blob_graph *remaining_graph, struct batch *batch)
{
    *batch = (struct batch){.blob_count = 0};
    for (size_t count = 0; remaining_graph->tags && count < BLOBS_PER_BATCH_MAX;
         remaining_graph->tags = remaining_graph->tags->next) {
        if (!remaining_graph->tags->is_selected_for_deletion ||
            !gc_plan_is_removable_tag(remaining_graph->tags))
            continue;
        add_tag_to_batch(batch, remaining_graph->tags);
        count++;
    }
    /* Blobs get a batch of their own, because a tag can also be a blob's signature tag. */
    if (batch->tags)
        return true;
    for (; remaining_graph->blobs && batch->blob_count < BLOBS_PER_BATCH_MAX;
         remaining_graph->blobs = remaining_graph->blobs->next) {
        if (!gc_plan_may_delete_blob(remaining_graph->blobs))
            continue;
        batch->blobs[batch->blob_count++] = remaining_graph->blobs;
        for (struct gc_tag *tag = remaining_graph->blobs->signature_tags; tag;
             tag = tag->next_signature_tag)
            if (tag->is_signature)
                add_tag_to_batch(batch, tag);
    }
    return batch->blob_count > 0;
}

/*
 * Deletes garbage in batches. A new batch starts only if the time left in the pause is at least
 * twice the duration of the last batch.
 */
int gc_sweep_delete(struct gc_run *gc_run)
{
    struct gc_blob_graph remaining_graph = gc_run->mark.graph;
    struct batch batch;
    int64_t last_batch_ns = 0;
    int r = 0;

    while (r == 0) {
        const struct monotime now = monotime_now();

        if (!fill_deletion_batch(&remaining_graph, &batch)) {
            /* Start over: deleting manifests has made earlier blobs deletable. */
            remaining_graph.blobs = gc_run->mark.graph.blobs;
            if (!fill_deletion_batch(&remaining_graph, &batch))
                break;
        }
        if (monotime_is_deadline_reached(gc_run->pause_end_at,
                                         monotime_add(now, 2 * last_batch_ns)))
            break;
        r = delete_batch(gc_run, &batch);
        last_batch_ns = monotime_since(now, monotime_now());
    }
    return r;
}
