/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/cleanup.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

#include "supervisord/tools/gc/channel.h"
#include "supervisord/tools/gc/lease.h"

/* A tag within gc.grace stays, because no later run would delete the image that it leaves behind. */
static int expire_matching_tags(struct gc_run *gc_run, struct gc_repository *repository,
                                const char *pattern)
{
    const struct gc_job *job = gc_run->job;

    for (struct gc_tag *tag = gc_run->mark.graph.tags; tag; tag = tag->next) {
        const char *key = tag->current_link.key;
        const struct store_parsed_key parsed = store_key_parse(key);
        char name[STORE_KEY_BYTES];

        snprintf(name, sizeof(name), "%.*s", (int)parsed.tag_length, key + parsed.tag_offset);
        if (tag->current_link.repository != repository || fnmatch(pattern, name, 0) != 0)
            continue;
        tag->is_expired = gc_run->start_ns - tag->written_ns >= job->settings.min_blob_age_ns;
        gc_run->report->tags_in_grace_period += !tag->is_expired;
        repository->allows_release |= tag->is_expired;
    }
    if (repository->allows_release)
        return 0;
    return err_set(gc_run->err, ENOENT, "%s:%s matches no tag%s", repository->name, pattern,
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
        return err_set(gc_run->err, ENOENT, "there is no repository %s", name);
    if (colon)
        return expire_matching_tags(gc_run, repository, colon + 1);
    repository->is_being_deleted = repository->allows_release = true;
    /* The first scan cannot compare fingerprints, so a push during that scan shows by its time. */
    repository->is_written_during_gc |= repository->written_ns >= gc_run->start_ns;
    for (struct gc_link_file *link = repository->links; link; link = link->next_in_repository) {
        if (link->kind == STORE_KEY_TAG_CURRENT_LINK)
            ((struct gc_tag *)link)->is_expired = true;
        else if (link->kind == STORE_KEY_REVISION_LINK)
            link->blob->is_released = true;
    }
    return gc_cleanup_check_deletion(gc_run, false);
}

static int note_if_empty(void *owner, const char *bytes, size_t length)
{
    bool *is_empty = owner;

    (void)bytes;
    *is_empty = length == 0;
    return 0;
}

/* Returns as gc_lease_run_deletions() does. The history goes too, because it would keep the tag listed. */
static int delete_tag_files(struct gc_run *gc_run, struct gc_tag *tag)
{
    struct store *store = gc_run->store;
    const char *key = tag->current_link.key;
    const struct store_parsed_key parsed = store_key_parse(key);
    char directory[STORE_KEY_BYTES];
    int r = store_enqueue(store, STORE_DELETE, NULL, "%s", key);

    for (const struct gc_tag_history_entry *each = tag->history; each && r == 0; each = each->next)
        r = store_enqueue(store, STORE_DELETE, NULL, "%s", each->link->key);
    if (r == 0)
        r = gc_lease_run_deletions(gc_run);
    if (r != GC_LEASE_DELETIONS_DONE)
        return r;
    tag->current_link.fingerprint = 0;
    for (const struct gc_tag_history_entry *each = tag->history; each; each = each->next)
        each->link->fingerprint = 0;
    gc_plan_record_tag_removed(tag);
    snprintf(directory, sizeof(directory), "%.*s/", (int)(parsed.tag_offset + parsed.tag_length),
             key);
    if (store->driver->prune)
        store->driver->prune(store, directory, false);
    return r;
}

/* The link is read again, because a push may have repaired it since the scan. */
static int delete_if_empty(struct gc_run *gc_run, struct gc_tag *tag)
{
    bool is_empty = false;
    int r = store_read_file(gc_run->store, tag->current_link.key, note_if_empty, &is_empty);

    if (r < 0 || !is_empty)
        return r;
    r = gc_run->job->dry_run ? GC_LEASE_DELETIONS_DONE : delete_tag_files(gc_run, tag);
    if (r != GC_LEASE_DELETIONS_DONE)
        return r < 0 ? r : 0;
    gc_run->report->removed_tag_count++;
    return gc_channel_send_removal(gc_run, tag->current_link.key, NULL,
                                   "deleted on request; its link was empty");
}

int gc_cleanup_delete_empty_tags(struct gc_run *gc_run)
{
    int r = 0;

    for (struct gc_tag *tag = gc_run->mark.graph.tags; tag && r == 0; tag = tag->next)
        if (tag->is_expired && !tag->target && tag->current_link.fingerprint != 0 &&
            !tag->is_written_during_gc)
            r = delete_if_empty(gc_run, tag);
    return r;
}

int gc_cleanup_check_deletion(const struct gc_run *gc_run, bool is_over)
{
    for (const struct gc_repository *repository = gc_run->mark.graph.repositories; repository;
         repository = repository->next)
        if (repository->is_being_deleted && !repository->is_removed &&
            (repository->is_written_during_gc || is_over))
            return err_set(
                gc_run->err, EBUSY,
                "a client pushed to repository %s while it was being deleted, or pushed one "
                "of its images, so the repository was kept",
                repository->name);
    return 0;
}

/* Returns true if the link is a tag or a manifest that keeps its repository from being removed. */
static bool is_content(const struct gc_link_file *link)
{
    if (link->fingerprint == 0)
        return false;
    if (link->kind == STORE_KEY_REVISION_LINK)
        return !link->repository->is_being_deleted && !link->blob->is_garbage;
    /* The image of a leftover tag keeps its layer links until the next run. */
    if (gc_plan_is_leftover_link(link) && !link->repository->is_being_deleted)
        return true;
    return link->kind == STORE_KEY_TAG_CURRENT_LINK && !link->entry;
}

bool gc_cleanup_is_removable(const struct gc_run *gc_run, const struct gc_repository *repository)
{
    if (repository->is_removed || repository->is_written_during_gc)
        return false;
    if (!repository->is_being_deleted &&
        (repository->upload_count > 0 ||
         gc_run->start_ns - repository->written_ns < gc_run->job->settings.min_blob_age_ns))
        return false;
    for (const struct gc_link_file *link = repository->links; link; link = link->next_in_repository)
        if (is_content(link))
            return false;
    /* A stray file keeps the directories, which must not be reported in every run. */
    return repository->links || (repository->has_directories && !repository->has_foreign_files);
}
