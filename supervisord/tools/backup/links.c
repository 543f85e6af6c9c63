/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/backup/links.h"

#include <errno.h>
#include <search.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/strbuf.h"
#include "supervisord/policy/backup/merge.h"
#include "supervisord/tools/backup/layout.h"
#include "supervisord/tools/gc/tag_record.h"

/* A tag is read again just before it is written, because a client may have pushed it meanwhile. */
#define TAGS_PER_BATCH 8
#define LINK_BYTES     (sizeof(STORE_KEY_SHA256_PREFIX) - 1 + DIGEST_TEXT_BYTES - 1)

enum link_step { LINK_STEP_LAYERS, LINK_STEP_IMAGES, LINK_STEP_INDEXES, LINK_STEP_COUNT };

struct linker {
    struct backup_job *job;
    struct store *target;
    void *known_keys; /* The links that exist or are queued, and the listed repositories. */
    enum link_step step;
    const char *repository;
};

static int compare_keys(const void *a, const void *b)
{
    return strcmp(a, b);
}

static bool is_known(const struct linker *linker, const char *key)
{
    return tfind(key, &linker->known_keys, compare_keys) != NULL;
}

static int remember(struct linker *linker, const char *key)
{
    const char *copy = backup_inventory_copy_string(&linker->job->inventory, key);

    return copy && tsearch(copy, &linker->known_keys, compare_keys)
               ? 0
               : backup_job_fail_no_memory(linker->job);
}

static int handle_entry(void *owner, const struct store_request *request,
                        const struct store_listing_entry *entry)
{
    struct linker *linker = owner;

    (void)request;
    if (entry->is_special_file)
        return err_set(linker->job->err, ELOOP, "%s is a symbolic link or a special file",
                       entry->key);
    return entry->size_bytes == LINK_BYTES && !is_known(linker, entry->key)
               ? remember(linker, entry->key)
               : 0;
}

static int list_existing_links(struct linker *linker)
{
    const struct store_handlers handlers = {.owner = linker, .on_entry = handle_entry};
    char directory[STORE_KEY_BYTES];

    for (const struct backup_name *name = linker->job->inventory.names.first; name;
         name = name->next) {
        snprintf(directory, sizeof(directory), STORE_KEY_REPOSITORIES_DIR "%s/", name->repository);
        if (name->state != BACKUP_NAME_COMPLETE || is_known(linker, directory))
            continue;
        int r = remember(linker, directory);
        if (r == 0)
            r = store_enqueue(linker->target, STORE_LIST_RECURSIVE, NULL, "%s", directory);
        if (r < 0)
            return r;
    }
    return store_run_requests(linker->target, &handlers);
}

static int queue_write(const struct linker *linker, const char *key, struct backup_blob *blob)
{
    linker->job->written_link_count++;
    return linker->job->is_dry_run
               ? 0
               : store_enqueue_write(linker->target, key, backup_inventory_resolve(blob)->digest);
}

static int queue_if_missing(struct linker *linker, struct backup_blob *blob, bool is_manifest)
{
    const struct backup_key key = backup_layout_link(linker->repository, blob, is_manifest);

    if (is_known(linker, key.text))
        return 0;
    const int r = remember(linker, key.text);
    return r < 0 ? r : queue_write(linker, key.text, blob);
}

static enum link_step get_step(const struct backup_blob *blob, bool is_manifest)
{
    if (!is_manifest)
        return LINK_STEP_LAYERS;
    for (const struct backup_part *part = blob->parts; part; part = part->next)
        if (part->is_manifest)
            return LINK_STEP_INDEXES;
    return LINK_STEP_IMAGES;
}

/* The registry links an alias and its sha256. */
static int link_blob(void *owner, struct backup_blob *blob, bool is_manifest)
{
    struct linker *linker = owner;

    if (get_step(backup_inventory_resolve(blob), is_manifest) != linker->step)
        return 0;
    const int r = queue_if_missing(linker, blob, is_manifest);
    return r == 0 && blob->alias_target ? queue_if_missing(linker, blob->alias_target, is_manifest)
                                        : r;
}

static int run_step(struct linker *linker)
{
    struct backup_inventory *inventory = &linker->job->inventory;
    int r = 0;

    for (const struct backup_name *name = inventory->names.first; name && r == 0;
         name = name->next) {
        linker->repository = name->repository;
        if (name->state == BACKUP_NAME_COMPLETE)
            r = backup_inventory_walk(inventory, name->manifest, link_blob, linker);
    }
    if (r == 0)
        r = store_run_requests(linker->target, NULL);
    return r < 0 ? r : backup_job_flush(linker->job);
}

static bool is_tag_to_write(const struct backup_name *name)
{
    return name->is_tag && name->state == BACKUP_NAME_COMPLETE;
}

static void merge_tag(struct backup_job *job, struct backup_name *tag, const char *own)
{
    const struct backup_name *common =
        backup_inventory_find_name(&job->common.names, tag->repository, tag->reference);
    const char *other = backup_inventory_resolve(tag->manifest)->digest;
    const enum backup_merge_action action = backup_merge_decide(
        common ? backup_inventory_resolve(common->manifest)->digest : NULL, own, other);
    char detail[3 * STORE_KEY_DIGEST_BYTES];

    if (action == BACKUP_MERGE_CONFLICT) {
        strbuf_format_message(detail, sizeof(detail), "%s here, %s in the snapshot", own, other);
        backup_job_report_name(job, BACKUP_OUTCOME_CONFLICT, tag, detail);
    }
    if (action != BACKUP_MERGE_MOVE)
        tag->state = BACKUP_NAME_EXCLUDED;
}

static int exclude_if_present(void *owner, const struct store_request *request, const char *bytes,
                              size_t length)
{
    struct backup_job *job = owner;
    struct backup_name *name = request->context;
    char digest[STORE_KEY_DIGEST_BYTES];

    if (!bytes || !store_key_parse_digest(bytes, length, digest))
        return 0;
    if (job->is_merge) {
        merge_tag(job, name, digest);
        return 0;
    }
    const bool is_moved = strcmp(digest, backup_inventory_resolve(name->manifest)->digest) != 0;
    if (is_moved && job->is_confirmed)
        return 0;
    if (is_moved)
        backup_job_report_name(job, BACKUP_OUTCOME_MOVED, name, name->manifest->digest);
    name->state = BACKUP_NAME_EXCLUDED;
    return 0;
}

static int exclude_present_tags(const struct linker *linker, struct backup_name *first,
                                const struct backup_name *end)
{
    const struct store_handlers handlers = {.owner = linker->job, .on_read = exclude_if_present};
    int r = 0;

    for (struct backup_name *name = first; name != end && r == 0; name = name->next)
        if (is_tag_to_write(name))
            r = store_enqueue(linker->target, STORE_READ, name, "%s", backup_layout_tag(name).text);
    return r < 0 ? r : store_run_requests(linker->target, &handlers);
}

/*
 * Otherwise retention would take the restored tags for the newest, and remove the others. `restored_ns`
 * is 0 before the tags are written.
 */
static int record_push_times(const struct linker *linker, int64_t restored_ns)
{
    CLEANUP(gc_graph_fini)
    struct gc_mark_state mark = {.store = linker->target, .arena = arena_new()};
    struct gc_tag_entry *entries = NULL;

    for (const struct backup_name *name = linker->job->inventory.names.first; name;
         name = name->next) {
        if (!is_tag_to_write(name))
            continue;
        struct gc_tag_entry *entry = mark.arena ? gc_graph_allocate(&mark, sizeof(*entry)) : NULL;
        if (!entry)
            return backup_job_fail_no_memory(linker->job);
        *entry = (struct gc_tag_entry){.repository = name->repository,
                                       .tag = name->reference,
                                       .digest = name->manifest->digest,
                                       .state = restored_ns != 0 ? GC_TAG_RESTORED : GC_TAG_CURRENT,
                                       .returned_ns = restored_ns,
                                       .link_written_ns = restored_ns,
                                       .pushed_ns = name->pushed_ns,
                                       .next = entries};
        entries = entry;
    }
    return entries && !linker->job->is_dry_run ? gc_tag_record_add_restored(&mark, entries) : 0;
}

static int write_tag_links(const struct linker *linker, const struct backup_name *first,
                           const struct backup_name *end,
                           struct backup_key (*get_key)(const struct backup_name *tag))
{
    int r = 0;

    for (const struct backup_name *name = first; name != end && r == 0; name = name->next)
        if (is_tag_to_write(name))
            r = queue_write(linker, get_key(name).text, name->manifest);
    return r < 0 ? r : store_run_requests(linker->target, NULL);
}

/* Writes one batch, and advances `*cursor` past it. */
static int write_tags(const struct linker *linker, struct backup_name **cursor)
{
    struct backup_name *first = *cursor;

    for (size_t count = 0; *cursor && count < TAGS_PER_BATCH; *cursor = (*cursor)->next)
        count += is_tag_to_write(*cursor);
    int r = write_tag_links(linker, first, *cursor, backup_layout_tag_history);
    if (r == 0)
        r = exclude_present_tags(linker, first, *cursor);
    if (r == 0)
        r = write_tag_links(linker, first, *cursor, backup_layout_tag);
    for (const struct backup_name *name = first; name != *cursor && r == 0; name = name->next)
        if (is_tag_to_write(name))
            backup_job_report_name(linker->job, BACKUP_OUTCOME_RESTORED, name, "");
    return r;
}

int backup_links_write(struct backup_job *job)
{
    struct linker linker = {.job = job, .target = job->stores[BACKUP_TARGET]};
    struct backup_name *cursor = job->inventory.names.first;
    int r = backup_job_flush(job);

    if (r == 0)
        r = list_existing_links(&linker);
    for (; linker.step < LINK_STEP_COUNT && r == 0; linker.step++)
        r = run_step(&linker);
    gc_graph_destroy_tree(linker.known_keys);
    if (r == 0)
        r = exclude_present_tags(&linker, cursor, NULL);
    if (r == 0)
        r = record_push_times(&linker, 0);
    while (cursor && r == 0)
        r = write_tags(&linker, &cursor);
    return r < 0 ? r : backup_job_flush(job);
}

int backup_links_restore(struct backup_job *job)
{
    const struct linker linker = {.job = job, .target = job->stores[BACKUP_TARGET]};
    int64_t now_ns = 0;
    int r = backup_links_write(job);

    if (r == 0)
        r = linker.target->driver->read_clock(linker.target, &now_ns);
    /* The storage's clock is rounded down to seconds. */
    return r < 0 ? r : record_push_times(&linker, now_ns + NS_PER_S);
}
