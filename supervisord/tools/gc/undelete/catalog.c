/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/undelete/catalog.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/tools/gc/broken.h"
#include "supervisord/tools/gc/channel.h"
#include "supervisord/tools/gc/mark.h"
#include "supervisord/tools/gc/undelete/unrecorded.h"

struct record_reader {
    struct gc_catalog *catalog;
    const struct gc_journal *journal;
};

static int add_image(struct gc_catalog *catalog, const struct gc_catalog_image *model)
{
    struct gc_mark_state *mark = &catalog->gc_run->mark;
    struct gc_catalog_image *image = gc_graph_allocate(mark, sizeof(*image));

    if (!image || !model->repository || !model->tag || !model->reason || !model->manifest)
        return gc_graph_fail_no_memory(mark);
    if (!store_key_is_valid_name(model->repository, model->tag[0] != '\0' ? model->tag : "latest"))
        return 0;
    *image = *model;
    image->next = catalog->unsorted;
    catalog->unsorted = image;
    catalog->count++;
    /* A manifest that a client has deleted is plain data, which the scan has not read. */
    image->manifest->is_child_manifest |= image->manifest->has_stored_data;
    return gc_unrecorded_add_former_link(mark, image->repository, STORE_KEY_REVISIONS_DIR,
                                         image->manifest);
}

static int add_recorded_manifest(struct gc_mark_state *mark, struct gc_blob *blob, const char *text)
{
    if (text[0] == '\0' || blob->has_stored_data || blob->recorded_content)
        return 0;
    const int r = gc_mark_add_known_manifest(mark, blob, text);
    if (r < 0)
        return r;
    blob->recorded_content = arena_strdup(mark->arena, text);
    return blob->recorded_content ? 0 : gc_graph_fail_no_memory(mark);
}

static int add_recorded_entry(void *owner, const struct gc_entry *entry)
{
    const struct record_reader *reader = owner;
    struct gc_mark_state *mark = &reader->catalog->gc_run->mark;
    const struct store_parsed_key key = store_key_parse(entry->key);
    char tag[STORE_KEY_BYTES] = "";

    if (key.kind == STORE_KEY_OTHER || key.kind == STORE_KEY_TAG_HISTORY_LINK)
        return 0;
    struct gc_blob *blob = gc_graph_add_blob(mark, entry->digest),
                   *named_blob = key.digest[0] != '\0' ? gc_graph_add_blob(mark, key.digest) : blob;
    if (!blob || !named_blob)
        return gc_graph_fail_no_memory(mark);
    blob->last_recorded_ns = MAX(blob->last_recorded_ns, reader->journal->written_ns);
    if (named_blob != blob && !named_blob->alias_target)
        named_blob->alias_target = blob;
    if (key.kind == STORE_KEY_BLOB_DATA)
        return add_recorded_manifest(mark, blob, entry->text);
    const struct gc_repository *repository =
        gc_graph_add_repository(mark, entry->key, key.repo_prefix_length);
    if (!repository)
        return gc_graph_fail_no_memory(mark);
    if (key.kind == STORE_KEY_LAYER_LINK)
        return gc_unrecorded_add_former_link(mark, repository->name, STORE_KEY_LAYERS_DIR, blob);
    memcpy(tag, entry->key + key.tag_offset, key.tag_length);
    return add_image(reader->catalog,
                     &(struct gc_catalog_image){.repository = repository->name,
                                                .tag = arena_strdup(mark->arena, tag),
                                                .reason = arena_strdup(mark->arena, entry->text),
                                                .manifest = named_blob,
                                                .deleted_ns = reader->journal->start_ns});
}

/* A damaged record does not keep the images of the others from being restored. */
static int read_record(struct gc_catalog *catalog, const struct gc_journal *journal)
{
    struct gc_run *gc_run = catalog->gc_run;
    const int r = gc_journal_read(gc_run->store, journal, add_recorded_entry,
                                  &(struct record_reader){catalog, journal});

    if (r != -EBADMSG)
        return r;
    return gc_channel_send_warning(gc_run, "restore its images from a backup", "%s",
                                   gc_run->err->text);
}

static int add_former_tag(struct gc_catalog *catalog, struct gc_tag_entry *entry)
{
    struct gc_catalog_image image = {.repository = entry->repository,
                                     .tag = entry->tag,
                                     .reason = "removed by gc",
                                     .manifest =
                                         gc_graph_add_blob(&catalog->gc_run->mark, entry->digest),
                                     .entry = entry,
                                     .deleted_ns = entry->ended_ns,
                                     .source = GC_CATALOG_EXPIRED};

    if (entry->state == GC_TAG_DELETED) {
        image.source = GC_CATALOG_DELETED_BY_CLIENT;
        image.reason = "deleted by a client";
    } else if (entry->state == GC_TAG_OVERWRITTEN) {
        image.source = GC_CATALOG_OVERWRITTEN;
        image.reason = "overwritten";
    } else if (entry->ended_ns == 0) {
        /* It counts as the newest, so that a repeated command does not replace it again. */
        image.source = GC_CATALOG_RETURNED;
        image.deleted_ns = INT64_MAX;
    }
    return entry->ended_ns != 0 || entry->returned_ns != 0 ? add_image(catalog, &image) : 0;
}

static int add_unrecorded_image(void *owner, const char *repository, struct gc_blob *manifest)
{
    struct gc_catalog *catalog = owner;
    const int64_t recorded_ns = manifest->last_recorded_ns;
    const struct gc_catalog_image image = {
        .repository = repository,
        .tag = "",
        .reason = manifest->is_manifest ? "" : "deleted by a client",
        .manifest = manifest,
        .deleted_ns = recorded_ns > 0 ? recorded_ns : catalog->gc_run->start_ns,
        .source = manifest->is_manifest ? GC_CATALOG_UNCERTAIN : GC_CATALOG_UNRECORDED,
    };

    return add_image(catalog, &image);
}

static int add_broken_index(struct gc_catalog *catalog, const struct gc_tag *tag)
{
    return add_image(catalog,
                     &(struct gc_catalog_image){.repository = tag->current_link.repository->name,
                                                .tag = "",
                                                .reason = "",
                                                .manifest = tag->target,
                                                .deleted_ns = catalog->gc_run->start_ns,
                                                .source = GC_CATALOG_BROKEN_INDEX});
}

static int compare_names(const struct gc_catalog_image *a, const struct gc_catalog_image *b)
{
    int order = strcmp(a->repository, b->repository);

    if (order == 0)
        order = strcmp(a->tag, b->tag);
    return order == 0 && a->tag[0] == '\0' ? strcmp(a->manifest->digest, b->manifest->digest)
                                           : order;
}

bool gc_catalog_have_same_name(const struct gc_catalog_image *a, const struct gc_catalog_image *b)
{
    return compare_names(a, b) == 0;
}

static int compare_images(const void *a, const void *b)
{
    const struct gc_catalog_image *left = *(struct gc_catalog_image *const *)a,
                                  *right = *(struct gc_catalog_image *const *)b;
    int order = compare_names(left, right);

    if (order == 0)
        order = (left->deleted_ns < right->deleted_ns) - (left->deleted_ns > right->deleted_ns);
    return order != 0 ? order : (int)left->source - (int)right->source;
}

static void merge_if_same_manifest(struct gc_catalog_image *newer, struct gc_catalog_image *older)
{
    if (newer->manifest != older->manifest)
        return;
    /* That run has only removed a leftover tag, so undoing it must not restore the image. */
    if (newer->source == GC_CATALOG_REMOVAL && older->source == GC_CATALOG_DELETED_BY_CLIENT)
        newer->source = GC_CATALOG_DELETED_BY_CLIENT;
    older->is_superseded = true;
    newer->entry = older->entry = newer->entry ? newer->entry : older->entry;
}

static int sort_images(struct gc_catalog *catalog)
{
    struct gc_catalog_image **images = arena_allocate(
        catalog->gc_run->mark.arena, catalog->count + 1, sizeof(struct gc_catalog_image *));
    size_t count = 0;

    if (!images)
        return gc_graph_fail_no_memory(&catalog->gc_run->mark);
    for (struct gc_catalog_image *image = catalog->unsorted; image; image = image->next)
        images[count++] = image;
    qsort(images, count, sizeof(struct gc_catalog_image *), compare_images);
    for (size_t i = 0; i < count; i++)
        for (size_t newer = i; newer-- > 0 && gc_catalog_have_same_name(images[newer], images[i]);)
            merge_if_same_manifest(images[newer], images[i]);
    catalog->images = images;
    return 0;
}

int gc_catalog_load(struct gc_catalog *catalog)
{
    struct gc_run *gc_run = catalog->gc_run;

    catalog->record.mark = &gc_run->mark;
    int r = gc_tag_record_load(&catalog->record, gc_run->start_ns);
    for (struct gc_tag_entry *each = catalog->record.entries; each && r == 0; each = each->next)
        r = add_former_tag(catalog, each);
    for (const struct gc_journal *each = gc_run->listing.journals; each && r == 0;
         each = each->next)
        r = read_record(catalog, each);
    if (r == 0)
        r = gc_mark_read_manifests(&gc_run->mark);
    if (r == 0)
        r = gc_unrecorded_find_images(&gc_run->mark, add_unrecorded_image, catalog);
    for (const struct gc_tag *tag = gc_run->mark.graph.tags; tag && r == 0; tag = tag->next)
        r = gc_broken_is_suspect(tag) ? add_broken_index(catalog, tag) : 0;
    return r < 0 ? r : sort_images(catalog);
}

static bool is_known_manifest(struct gc_blob *blob)
{
    return gc_plan_resolve_digest_alias(blob)->content_state == GC_CONTENT_VALID_MANIFEST;
}

bool gc_catalog_is_child(const struct gc_pull_dependency *dependency)
{
    return dependency->kind == STORE_DESCRIPTOR_MANIFEST ||
           (dependency->kind == STORE_DESCRIPTOR_OTHER_INDEX_ENTRY &&
            is_known_manifest(dependency->blob));
}

/* An index may list platforms that were never pushed. Its record would have the others. */
static bool was_always_missing(const struct gc_blob *index, struct gc_blob *child)
{
    return index->recorded_content && !child->has_stored_data && !is_known_manifest(child);
}

struct gc_blob *gc_catalog_list_manifests(struct gc_blob *root)
{
    struct gc_blob_walk walk = gc_plan_begin_walk(root);

    for (struct gc_blob *each = root; each; each = each->next_reachable) {
        const struct gc_blob *manifest = gc_plan_resolve_digest_alias(each);

        for (const struct gc_pull_dependency *part = manifest->dependencies; part;
             part = part->next)
            if (gc_catalog_is_child(part) && !was_always_missing(manifest, part->blob))
                gc_plan_visit(&walk, part->blob);
    }
    return gc_plan_end_walk(&walk);
}

const struct gc_blob *gc_catalog_find_missing_blob(struct gc_blob *root)
{
    for (struct gc_blob *each = gc_catalog_list_manifests(root); each;
         each = each->next_reachable) {
        if (!is_known_manifest(each))
            return each;
        for (const struct gc_pull_dependency *part =
                 gc_plan_resolve_digest_alias(each)->dependencies;
             part; part = part->next) {
            const struct gc_blob *data = gc_plan_resolve_digest_alias(part->blob);

            if (!gc_catalog_is_child(part) && !data->has_stored_data && !data->recorded_content)
                return part->blob;
        }
    }
    return NULL;
}
