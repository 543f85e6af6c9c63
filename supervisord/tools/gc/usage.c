/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/usage.h"

#include "base/strbuf.h"
#include "supervisord/tools/gc/channel.h"
#include "supervisord/tools/gc/tag_record.h"

/* Returns the manifest of an existing tag or revision link; NULL for any other link. */
static struct gc_blob *get_manifest(const struct gc_link_file *link)
{
    if (link->fingerprint == 0)
        return NULL;
    if (link->kind == STORE_KEY_TAG_CURRENT_LINK)
        return ((const struct gc_tag *)link)->target;
    return link->kind == STORE_KEY_REVISION_LINK ? link->blob : NULL;
}

static void add_manifest(struct gc_repository *repository, struct gc_blob *manifest)
{
    for (struct gc_blob *blob = gc_plan_list_reachable_blobs(manifest, false); blob;
         blob = blob->next_reachable) {
        if (!blob->has_stored_data || blob->last_user == repository)
            continue;
        repository->used_bytes += blob->size_bytes;
        if (!blob->last_user)
            repository->exclusive_bytes += blob->size_bytes;
        else if (!blob->is_shared)
            blob->last_user->exclusive_bytes -= blob->size_bytes;
        blob->is_shared = blob->last_user != NULL;
        blob->last_user = repository;
    }
}

static int send_usage(struct gc_run *gc_run, const struct gc_repository *repository)
{
    struct gc_repository_usage usage = {.bytes = repository->used_bytes,
                                        .exclusive_bytes = repository->exclusive_bytes,
                                        .last_push_ns = repository->last_push_ns};
    bool exists = false;

    for (const struct gc_link_file *link = repository->links; link;
         link = link->next_in_repository) {
        exists |= link->fingerprint != 0;
        usage.tag_count += link->kind == STORE_KEY_TAG_CURRENT_LINK && link->fingerprint != 0 &&
                           !gc_plan_is_leftover_link(link);
    }
    strbuf_format_message(usage.name, sizeof(usage.name), "%s", repository->name);
    gc_run->report->tag_count += usage.tag_count;
    return exists ? gc_channel_send(gc_run->socket, &gc_message_usage_layout, &usage, gc_run->err)
                  : 0;
}

static uint64_t sum_untagged_bytes(const struct gc_blob_graph *graph)
{
    uint64_t bytes = 0;

    for (const struct gc_blob *blob = graph->blobs; blob; blob = blob->next)
        if (blob->last_user && blob->must_keep && !blob->is_kept_by_tag)
            bytes += blob->size_bytes;
    return bytes;
}

int gc_usage_report(struct gc_run *gc_run)
{
    struct gc_repository *repositories = gc_run->mark.graph.repositories;
    int r = 0;

    /* gc frees nothing in a pull-through cache. */
    if (gc_run->config->is_pull_through_cache)
        gc_run->report->garbage = (struct gc_blob_totals){0};
    for (struct gc_repository *repository = repositories; repository; repository = repository->next)
        for (const struct gc_link_file *link = repository->links; link;
             link = link->next_in_repository)
            if (get_manifest(link))
                add_manifest(repository, get_manifest(link));
    if (gc_run->job->task == GC_TASK_USAGE && !gc_run->config->is_pull_through_cache)
        gc_run->report->untagged_bytes = sum_untagged_bytes(&gc_run->mark.graph);
    for (const struct gc_repository *repository = repositories; repository && r == 0;
         repository = repository->next)
        r = send_usage(gc_run, repository);
    return r;
}

static int64_t get_push_time_ns(const struct gc_tag *tag)
{
    return tag->entry->state == GC_TAG_RESTORED ? tag->entry->pushed_ns
                                                : tag->current_link.written_ns;
}

static int send_image(struct gc_run *gc_run, const struct gc_tag *tag)
{
    const struct gc_link_file *link = &tag->current_link;
    const struct store_parsed_key parsed = store_key_parse(link->key);
    struct gc_image image = {.pushed_ns = MAX(get_push_time_ns(tag), 0)};

    for (const struct gc_blob *blob = gc_plan_list_reachable_blobs(tag->target, false); blob;
         blob = blob->next_reachable)
        if (blob->has_stored_data)
            image.bytes += blob->size_bytes;
    strbuf_format_message(image.repository, sizeof(image.repository), "%s", link->repository->name);
    strbuf_format_message(image.tag, sizeof(image.tag), "%.*s", (int)parsed.tag_length,
                          link->key + parsed.tag_offset);
    strbuf_format_message(image.digest, sizeof(image.digest), "%s", tag->target->digest);
    return gc_channel_send(gc_run->socket, &gc_message_image_layout, &image, gc_run->err);
}

int gc_usage_report_images(struct gc_run *gc_run)
{
    struct gc_tag_record record = {.mark = &gc_run->mark};
    int r = gc_tag_record_load(&record, gc_run->start_ns);

    for (const struct gc_tag *tag = gc_run->mark.graph.tags; tag && r == 0; tag = tag->next)
        if (get_manifest(&tag->current_link) && !gc_plan_is_leftover_link(&tag->current_link))
            r = send_image(gc_run, tag);
    return r;
}
