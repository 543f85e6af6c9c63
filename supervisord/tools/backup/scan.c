/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/backup/scan.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/fnv.h"
#include "supervisord/tools/backup/layout.h"
#include "supervisord/tools/gc/tag_record.h"

/* A link that is younger can be written again without a change of its timestamp. */
#define STAMP_AGE_MIN_NS (2 * NS_PER_S)

struct scan {
    struct backup_job *job;
    int64_t start_ns; /* By the storage's clock. */
};

static uint64_t compute_stamp(const struct scan *scan, const struct store_listing_entry *entry)
{
    const int64_t times_ns[] = {entry->written_ns, entry->changed_ns};

    if (entry->written_ns > scan->start_ns - STAMP_AGE_MIN_NS)
        return 0;
    return fnv64_add(fnv64_add(FNV64_INIT, times_ns, sizeof(times_ns)), entry->etag,
                     strlen(entry->etag));
}

static int add_tag(const struct scan *scan, const char *repository, const char *tag,
                   const struct store_listing_entry *entry)
{
    struct backup_inventory *inventory = &scan->job->inventory;
    const struct backup_name *former =
        backup_inventory_find_name(&inventory->former_names, repository, tag);
    struct backup_name *name = backup_inventory_add_name(inventory, repository, tag);

    if (!name)
        return backup_job_fail_no_memory(scan->job);
    name->pushed_ns = entry->written_ns;
    name->stamp = compute_stamp(scan, entry);
    if (former && name->stamp != 0 && former->stamp == name->stamp)
        name->manifest = former->manifest;
    return 0;
}

static int add_link(struct backup_job *job, const char *repository, const char *key,
                    const struct store_parsed_key *parsed)
{
    const bool is_alias = !store_key_is_sha256(parsed->digest);

    if (parsed->kind == STORE_KEY_LAYER_LINK && !is_alias)
        return 0;
    struct backup_blob *blob = backup_inventory_add_blob(&job->inventory, parsed->digest);
    if (!blob)
        return backup_job_fail_no_memory(job);
    if (parsed->kind == STORE_KEY_REVISION_LINK) {
        struct backup_name *name =
            backup_inventory_add_name(&job->inventory, repository, parsed->digest);

        if (!name)
            return backup_job_fail_no_memory(job);
        name->manifest = blob;
        blob->is_manifest = true;
    }
    return is_alias && !blob->alias_target
               ? store_enqueue(job->stores[BACKUP_SOURCE], STORE_READ, blob, "%s", key)
               : 0;
}

static int skip_key(struct backup_job *job, const char *key, const char *reason)
{
    backup_job_report(job, BACKUP_OUTCOME_DAMAGED, key, reason);
    return 0;
}

static int handle_entry(void *owner, const struct store_request *request,
                        const struct store_listing_entry *entry)
{
    const struct scan *scan = owner;
    const struct store_parsed_key parsed = store_key_parse(entry->key);
    const bool is_tag = parsed.kind == STORE_KEY_TAG_CURRENT_LINK;
    char repository[STORE_KEY_BYTES], tag[STORE_KEY_BYTES];

    (void)request;
    if (entry->is_special_file)
        return skip_key(scan->job, entry->key, "a symbolic link or special file is not followed");
    if (parsed.kind == STORE_KEY_DIRECTORY &&
        scan->job->stores[BACKUP_SOURCE]->may_hide_directories)
        return skip_key(scan->job, entry->key, "this object can hide images from listings");
    if (!is_tag && parsed.kind != STORE_KEY_REVISION_LINK && parsed.kind != STORE_KEY_LAYER_LINK)
        return 0;
    backup_layout_split_link(entry->key, &parsed, repository, tag);
    if (is_tag ? !store_key_is_valid_name(repository, tag)
               : !store_key_is_valid_repository(repository)) {
        backup_job_report(scan->job, BACKUP_OUTCOME_SKIPPED, entry->key,
                          "no client can pull this name");
        return 0;
    }
    return is_tag ? add_tag(scan, repository, tag, entry)
                  : add_link(scan->job, repository, entry->key, &parsed);
}

static int handle_alias(void *owner, const struct store_request *request, const char *bytes,
                        size_t length)
{
    const struct scan *scan = owner;
    struct backup_blob *alias = request->context;
    char digest[STORE_KEY_DIGEST_BYTES];

    if (!bytes || !store_key_parse_digest(bytes, length, digest) || !store_key_is_sha256(digest))
        return 0;
    alias->alias_target = backup_inventory_add_blob(&scan->job->inventory, digest);
    return alias->alias_target ? 0 : backup_job_fail_no_memory(scan->job);
}

static int handle_tag(void *owner, const struct store_request *request, const char *bytes,
                      size_t length)
{
    struct backup_job *job = owner;
    struct backup_name *name = request->context;
    char digest[STORE_KEY_DIGEST_BYTES];

    name->manifest = NULL;
    if (!bytes)
        name->state = BACKUP_NAME_DELETED;
    if (!bytes || !store_key_parse_digest(bytes, length, digest))
        return 0;
    name->manifest = backup_inventory_add_blob(&job->inventory, digest);
    return name->manifest ? 0 : backup_job_fail_no_memory(job);
}

static int read_unknown_tags(struct backup_job *job)
{
    const struct store_handlers handlers = {
        .owner = job, .on_read = handle_tag, .on_read_error = backup_job_tolerate_damage};
    struct store *source = job->stores[BACKUP_SOURCE];
    int r = 0;

    for (struct backup_name *name = job->inventory.names.first; name && r == 0; name = name->next)
        if (name->state == BACKUP_NAME_PENDING && !name->manifest)
            r = store_enqueue(source, STORE_READ, name, "%s", backup_layout_tag(name).text);
    return r < 0 ? r : store_run_requests(source, &handlers);
}

/*
 * gc may be about to put the revision link back, or the storage may have lost it. A saved tag therefore
 * stays in the backup until gc has removed the leftover.
 */
static bool may_be_live(const struct backup_job *job, const struct backup_name *tag)
{
    const struct backup_name *former =
        backup_inventory_find_name(&job->inventory.former_names, tag->repository, tag->reference);

    return job->is_gc_deleting ||
           (job->is_archive[BACKUP_TARGET] && former && former->manifest == tag->manifest);
}

/*
 * A tag whose revision is gone has either moved on, or is a leftover (gc/leftover.h). Another read of
 * the tag distinguishes the two.
 */
static int handle_deletion_check(void *owner, const struct store_request *request,
                                 const char *bytes, size_t length)
{
    struct backup_job *job = owner;
    struct backup_name *name = request->context;
    const struct backup_blob *deleted = name->manifest;

    if (request->verb == STORE_READ) {
        const int r = handle_tag(job, request, bytes, length);

        if (name->manifest == deleted && !may_be_live(job, name)) {
            name->state = BACKUP_NAME_DELETED;
            backup_job_report_name(job, BACKUP_OUTCOME_SKIPPED, name, "its image was deleted");
        }
        name->stamp = 0;
        return r;
    }
    if (bytes) {
        name->has_only_layer_link = store_key_parse(request->key).kind == STORE_KEY_LAYER_LINK;
        return 0;
    }
    /* Distribution 2.1.0 linked manifests like layers, and 2.8 still serves those. */
    if (name->is_tag && store_key_parse(request->key).kind == STORE_KEY_REVISION_LINK)
        return store_enqueue(job->stores[BACKUP_SOURCE], STORE_READ_FIRST_BYTES, name, "%s",
                             backup_layout_link(name->repository, name->manifest, false).text);
    if (name->is_tag)
        return store_enqueue(job->stores[BACKUP_SOURCE], STORE_READ, name, "%s",
                             backup_layout_tag(name).text);
    if (name->state == BACKUP_NAME_PENDING)
        backup_job_report_name(job, BACKUP_OUTCOME_SKIPPED, name,
                               "its manifest was deleted or lost");
    name->state = BACKUP_NAME_DELETED;
    return 0;
}

static int find_deleted_names(struct backup_job *job, bool trusts_listing)
{
    const struct store_handlers handlers = {.owner = job,
                                            .on_read = handle_deletion_check,
                                            .on_read_error = backup_job_tolerate_damage};
    const struct backup_names *names = &job->inventory.names;
    struct store *source = job->stores[BACKUP_SOURCE];
    int r = backup_job_find_removal(job, BACKUP_SOURCE, &job->is_gc_deleting);

    for (struct backup_name *name = names->first; name && r == 0; name = name->next) {
        if (name->state != BACKUP_NAME_PENDING || !name->manifest ||
            (trusts_listing &&
             backup_inventory_find_name(names, name->repository, name->manifest->digest)))
            continue;
        r = store_enqueue(source, STORE_READ_FIRST_BYTES, name, "%s",
                          backup_layout_link(name->repository, name->manifest, true).text);
        /* gc deletes a manifest's data first, and Distribution's collector leaves some links. */
        if (r == 0 && !name->is_tag)
            r = store_enqueue_blob_request(source, STORE_READ_FIRST_BYTES, name,
                                           backup_inventory_resolve(name->manifest)->digest);
    }
    return r < 0 ? r : store_run_requests(source, &handlers);
}

/* A link's timestamp is the time of push, unless a restore or a copy has written the link. */
static int read_push_times(struct backup_job *job)
{
    CLEANUP(gc_graph_fini)
    struct gc_mark_state mark = {.store = job->stores[BACKUP_SOURCE], .arena = arena_new()};
    struct gc_tag_record record = {.mark = &mark};
    const int r = mark.arena ? gc_tag_record_read(&record) : backup_job_fail_no_memory(job);

    for (const struct gc_tag_entry *entry = record.entries; entry; entry = entry->next) {
        struct backup_name *name =
            backup_inventory_find_name(&job->inventory.names, entry->repository, entry->tag);

        if (!name || !name->manifest || entry->pushed_ns == 0 ||
            strcmp(name->manifest->digest, entry->digest) != 0)
            continue;
        if (entry->is_in_backup || job->locations[BACKUP_SOURCE]->is_bare_tree ||
            name->pushed_ns <= entry->link_written_ns)
            name->pushed_ns = entry->pushed_ns;
    }
    return r;
}

int backup_scan_read_names(struct backup_job *job)
{
    struct scan scan = {.job = job};
    const struct store_handlers handlers = {.owner = &scan,
                                            .on_entry = handle_entry,
                                            .on_read = handle_alias,
                                            .on_read_error = backup_job_tolerate_damage};
    struct store *source = job->stores[BACKUP_SOURCE];
    int r = source->driver->read_clock(source, &scan.start_ns);

    if (r == 0)
        r = store_run_request(source, STORE_LIST_RECURSIVE, STORE_KEY_REPOSITORIES_DIR, &handlers);
    if (r == 0)
        r = read_unknown_tags(job);
    if (r == 0)
        r = find_deleted_names(job, true);
    if (r == 0)
        r = read_push_times(job);
    return r < 0 ? err_set(job->err, -r, "%s: %s", job->locations[BACKUP_SOURCE]->name,
                           job->err->text)
                 : 0;
}

int backup_scan_refresh_names(struct backup_job *job)
{
    for (struct backup_name *name = job->inventory.names.first; name; name = name->next) {
        if (name->state == BACKUP_NAME_PENDING && name->is_tag) {
            name->manifest = NULL;
            name->stamp = 0;
        }
    }
    const int r = read_unknown_tags(job);
    return r < 0 ? r : find_deleted_names(job, false);
}
