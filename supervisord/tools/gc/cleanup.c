/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/cleanup.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/tools/gc/mark.h"
#include "supervisord/tools/gc/redis.h"
#include "supervisord/tools/gc/store/intent.h"
#include "supervisord/tools/gc/uploads.h"

#define LINKS_PER_BATCH_MAX 64
/*
 * Layer links are listed again in the pause only if they fit into one page. A missed layer cannot
 * damage an image, because the registry rejects a manifest whose layer has no link.
 */
#define RELISTED_LAYER_LINKS_MAX 1000

/* A tag within gc.grace stays, because no later run would delete the image that it leaves behind. */
static int expire_matching_tags(struct gc_run *gc_run, struct gc_repository *repository,
                                const char *pattern)
{
    const struct gc_job *job = gc_run->job;

    for (struct gc_tag *tag = gc_run->mark.graph.tags; tag; tag = tag->next) {
        const char *key = tag->current_link.key;
        const struct gc_parsed_key parsed = gc_key_parse(key);
        char name[GC_KEY_BYTES];

        snprintf(name, sizeof(name), "%.*s", (int)parsed.tag_length, key + parsed.tag_offset);
        if (tag->current_link.repository != repository || fnmatch(pattern, name, 0) != 0)
            continue;
        tag->is_expired = gc_run->start_ns - tag->written_ns >= job->settings.min_blob_age_ns;
        gc_run->report->tags_in_grace_period += !tag->is_expired;
        repository->allows_release |= tag->is_expired;
    }
    if (repository->allows_release)
        return 0;
    return err_set(gc_run->err, ENOENT, "%.80s:%.64s matches no tag%s", repository->name, pattern,
                   gc_run->report->tags_in_grace_period > 0
                       ? " that is older than gc.grace; add --grace 1s while no push is running"
                       : "");
}

int gc_cleanup_begin_deletion(struct gc_run *gc_run)
{
    const char *target = gc_run->job->repository_to_delete, *colon = strchr(target, ':');
    struct gc_repository *repository = gc_run->mark.graph.repositories;
    char name[GC_MESSAGE_REPOSITORY_BYTES];

    snprintf(name, sizeof(name), "%.*s", (int)strcspn(target, ":"), target);
    while (repository && strcmp(repository->name, name) != 0)
        repository = repository->next;
    if (!repository || (!repository->links && !repository->has_directories))
        return err_set(gc_run->err, ENOENT, "there is no repository %.200s", name);
    if (colon)
        return expire_matching_tags(gc_run, repository, colon + 1);
    repository->is_being_deleted = repository->allows_release = true;
    /* The first scan cannot compare fingerprints, so a push during that scan shows by its time. */
    repository->is_written_during_gc |= repository->written_ns >= gc_run->start_ns;
    for (struct gc_link_file *link = repository->links; link; link = link->next_in_repository) {
        if (link->kind == GC_KEY_TAG_CURRENT_LINK)
            ((struct gc_tag *)link)->is_expired = true;
        else if (link->kind == GC_KEY_REVISION_LINK)
            link->blob->is_released = true;
    }
    return gc_cleanup_check_deletion(gc_run);
}

int gc_cleanup_check_deletion(const struct gc_run *gc_run)
{
    for (const struct gc_repository *repository = gc_run->mark.graph.repositories; repository;
         repository = repository->next)
        if (repository->is_being_deleted && repository->is_written_during_gc &&
            !repository->is_removed)
            return err_set(
                gc_run->err, EBUSY,
                "a client pushed to repository %.150s while it was being deleted, so its "
                "remaining tags were kept",
                repository->name);
    return 0;
}

/* Returns true if the link is a tag or a manifest that keeps its repository from being removed. */
static bool is_content(const struct gc_run *gc_run, const struct gc_link_file *link)
{
    const bool is_preview = gc_run->mark.graph.is_preview;

    if (link->fingerprint == 0)
        return false;
    if (link->kind == GC_KEY_REVISION_LINK)
        return !link->repository->is_being_deleted && !(is_preview && link->blob->is_garbage);
    if (link->kind != GC_KEY_TAG_CURRENT_LINK)
        return false;
    const struct gc_tag *tag = (const struct gc_tag *)link;
    return !is_preview ||
           !(gc_plan_is_removable_tag(tag) || (tag->is_signature && tag->signed_blob->is_garbage));
}

static bool is_removable(const struct gc_run *gc_run, const struct gc_repository *repository)
{
    if (repository->is_removed || repository->is_written_during_gc)
        return false;
    if (!repository->is_being_deleted &&
        (repository->upload_count > 0 ||
         gc_run->start_ns - repository->written_ns < gc_run->job->settings.min_blob_age_ns))
        return false;
    for (const struct gc_link_file *link = repository->links; link; link = link->next_in_repository)
        if (is_content(gc_run, link))
            return false;
    /* A stray file keeps the directories, which must not cause a pause in every run. */
    return repository->links || (repository->has_directories && !repository->has_foreign_files);
}

bool gc_cleanup_has_removable_repository(const struct gc_run *gc_run)
{
    for (const struct gc_repository *repository = gc_run->mark.graph.repositories; repository;
         repository = repository->next)
        if (is_removable(gc_run, repository))
            return true;
    return false;
}

static int announce_repository(struct gc_run *gc_run, const struct gc_repository *repository)
{
    char key[GC_KEY_BYTES + sizeof(GC_KEY_LAYERS_DIR)];

    snprintf(key, sizeof(key), "%s" GC_KEY_LAYERS_DIR, repository->prefix);
    gc_run->report->removed_repository_count++;
    return gc_channel_send_removal(gc_run, key, NULL,
                                   repository->is_being_deleted ? "deleted on request"
                                                                : "the repository is empty");
}

int gc_cleanup_announce_repositories(struct gc_run *gc_run)
{
    int r = 0;

    for (const struct gc_repository *repository = gc_run->mark.graph.repositories;
         repository && r == 0; repository = repository->next)
        r = is_removable(gc_run, repository) ? announce_repository(gc_run, repository) : 0;
    return r;
}

/* Finds the pushes that a rescan misses: known manifests, with or without a tag, and layers. */
static int relist_repository(struct gc_run *gc_run, const struct gc_repository *repository)
{
    struct gc_mark_state *mark = &gc_run->mark;
    size_t layer_count = 0;

    for (const struct gc_link_file *link = repository->links; link; link = link->next_in_repository)
        layer_count += link->kind == GC_KEY_LAYER_LINK && link->fingerprint != 0;
    int r = gc_store_enqueue(mark->store, GC_STORE_LIST_RECURSIVE, mark, "%s" GC_KEY_MANIFESTS_DIR,
                             repository->prefix);
    if (r == 0 && layer_count <= RELISTED_LAYER_LINKS_MAX)
        r = gc_store_enqueue(mark->store, GC_STORE_LIST_RECURSIVE, mark, "%s" GC_KEY_LAYERS_DIR,
                             repository->prefix);
    return r < 0 ? r : gc_mark_run_listings(mark);
}

static int record_new_upload_file(void *owner, const struct gc_store_request *request,
                                  const struct gc_store_listing_entry *entry)
{
    struct gc_repository *repository = request->context;

    if (!entry->is_directory && !gc_uploads_is_abandoned(owner, entry->written_ns))
        repository->upload_count = 1;
    return 0;
}

/* A push that started after the first scan may rely on the layer links of an empty repository. */
static int find_new_uploads(struct gc_run *gc_run, struct gc_repository *repository)
{
    const struct gc_store_handlers handlers = {.owner = gc_run, .on_entry = record_new_upload_file};
    const int r = gc_store_enqueue(gc_run->store, GC_STORE_LIST_RECURSIVE, repository,
                                   "%s" GC_KEY_UPLOADS_DIR, repository->prefix);

    return r < 0 ? r : gc_store_run_requests(gc_run->store, &handlers);
}

/*
 * A storage with blobs but no link looks like an incomplete listing, and gc would refuse it. The
 * last repository therefore keeps the links of layers that are still within gc.grace.
 */
static bool must_keep_link(const struct gc_run *gc_run, const struct gc_link_file *link)
{
    return link->kind == GC_KEY_LAYER_LINK && link->blob->has_stored_data &&
           link->repository->is_being_deleted &&
           gc_run->mark.nonempty_repository_count <=
               (link->repository->revision_count > 0 ? 1U : 0U);
}

/* Deletes one batch of links of this kind, and advances `*cursor` past them. */
static int delete_link_batch(struct gc_run *gc_run, struct gc_link_file **cursor,
                             enum gc_key_kind kind)
{
    struct gc_link_file *links[LINKS_PER_BATCH_MAX];
    struct gc_blob *blobs[LINKS_PER_BATCH_MAX];
    size_t count = 0;

    for (; *cursor && count < LINKS_PER_BATCH_MAX; *cursor = (*cursor)->next_in_repository) {
        if ((*cursor)->kind != kind || (*cursor)->fingerprint == 0 ||
            must_keep_link(gc_run, *cursor))
            continue;
        links[count] = *cursor;
        blobs[count++] = (*cursor)->blob;
    }
    if (count == 0)
        return 0;
    int r = gc_redis_evict_blobs(&gc_run->config->redis, gc_run->job, blobs, count, gc_run->err);
    if (r == 0)
        r = gc_lease_confirm(gc_run);
    for (size_t i = 0; i < count && r == 0; i++) {
        links[i]->fingerprint = 0;
        r = gc_store_enqueue(gc_run->store, GC_STORE_DELETE, NULL, "%s", links[i]->key);
    }
    gc_run->deletion_count += count;
    return r < 0 ? r : gc_intent_run_deletions(gc_run->store);
}

static int prune_directories(struct gc_run *gc_run, const struct gc_repository *repository)
{
    static const char *const names[] = {GC_KEY_MANIFESTS_DIR, GC_KEY_LAYERS_DIR,
                                        GC_KEY_UPLOADS_DIR};
    const int r = gc_lease_confirm(gc_run);

    for (size_t i = 0; i < ARRAY_SIZE(names) && r == 0; i++) {
        char directory[GC_KEY_BYTES + sizeof(GC_KEY_MANIFESTS_DIR)];

        snprintf(directory, sizeof(directory), "%s%s", repository->prefix, names[i]);
        gc_run->store->driver->prune(directory, true);
    }
    return r;
}

static int remove_repository(struct gc_run *gc_run, struct gc_repository *repository)
{
    /* Manifests go first, so that no manifest is served without its layers. */
    static const enum gc_key_kind order[] = {GC_KEY_REVISION_LINK, GC_KEY_TAG_HISTORY_LINK,
                                             GC_KEY_LAYER_LINK};
    int r = relist_repository(gc_run, repository);

    if (r == 0 && !repository->is_being_deleted)
        r = find_new_uploads(gc_run, repository);
    if (r < 0 || !is_removable(gc_run, repository))
        return r;
    for (size_t i = 0; i < ARRAY_SIZE(order); i++) {
        for (struct gc_link_file *cursor = repository->links; cursor && r == 0;) {
            if (gc_lease_is_over(gc_run))
                return 0;
            r = delete_link_batch(gc_run, &cursor, order[i]);
        }
    }
    if (r == 0 && gc_run->store->driver->prune)
        r = prune_directories(gc_run, repository);
    repository->is_removed = r == 0;
    gc_run->deletion_count++;
    return r < 0 ? r : announce_repository(gc_run, repository);
}

int gc_cleanup_remove_repositories(struct gc_run *gc_run)
{
    int r = 0;

    for (struct gc_repository *repository = gc_run->mark.graph.repositories; repository && r == 0;
         repository = repository->next)
        r = is_removable(gc_run, repository) && !gc_lease_is_over(gc_run)
                ? remove_repository(gc_run, repository)
                : 0;
    return r;
}
