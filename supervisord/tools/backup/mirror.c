/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/backup/mirror.h"

#include <errno.h>
#include <string.h>

#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/tools/backup/layout.h"
#include "supervisord/tools/backup/links.h"

#define PROBE_REPOSITORY_PREFIX STORE_KEY_REPOSITORIES_DIR BACKUP_LAYOUT_PROBE_REPOSITORY "/_"
#define MARKER_FORMAT_NAME      "regha-mirror 1 "
#define MARKER_BYTES            (sizeof(MARKER_FORMAT_NAME) + DIGEST_TEXT_BYTES + BACKUP_ARCHIVE_NAME_BYTES)

static size_t format_marker(const char *origin, const char *snapshot, char ret_text[MARKER_BYTES])
{
    char hex[DIGEST_TEXT_BYTES];

    digest_compute(origin, strlen(origin), hex);
    return (size_t)snprintf(ret_text, MARKER_BYTES, MARKER_FORMAT_NAME "%s\n%s", hex, snapshot);
}

static int parse_marker(void *owner, const char *bytes, size_t length)
{
    struct backup_mirror *mirror = owner;
    char line[MARKER_BYTES];
    const size_t line_length = format_marker(mirror->origin, "", line);

    mirror->is_claimed = length >= line_length && memcmp(bytes, line, line_length) == 0;
    if (mirror->is_claimed && length - line_length < sizeof(mirror->snapshot))
        memcpy(mirror->snapshot, bytes + line_length, length - line_length);
    return 0;
}

int backup_mirror_read_marker(struct backup_mirror *mirror)
{
    mirror->is_claimed = false;
    memset(mirror->snapshot, 0, sizeof(mirror->snapshot));
    return store_read_file(mirror->job->stores[BACKUP_TARGET], BACKUP_LAYOUT_MIRROR_MARKER,
                           parse_marker, mirror);
}

static int run_changes(struct backup_job *job)
{
    struct store *target = job->stores[BACKUP_TARGET];

    if (job->is_dry_run)
        store_discard_queue(target);
    const int r = store_run_requests(target, NULL);
    return r < 0 ? r : backup_job_flush(job);
}

int backup_mirror_write_marker(const struct backup_mirror *mirror)
{
    char text[MARKER_BYTES];

    (void)format_marker(mirror->origin, mirror->snapshot, text);
    const int r =
        store_enqueue_write(mirror->job->stores[BACKUP_TARGET], BACKUP_LAYOUT_MIRROR_MARKER, text);
    return r < 0 ? r : run_changes(mirror->job);
}

int backup_mirror_delete_marker(struct backup_job *job)
{
    const int r =
        store_enqueue(job->stores[BACKUP_TARGET], STORE_DELETE, NULL, BACKUP_LAYOUT_MIRROR_MARKER);

    return r < 0 ? r : run_changes(job);
}

static bool is_content(const char *key)
{
    const enum store_key_kind kind = store_key_parse(key).kind;

    if (kind == STORE_KEY_REVISION_LINK || kind == STORE_KEY_TAG_CURRENT_LINK)
        return !string_has_prefix(key, PROBE_REPOSITORY_PREFIX);
    return strcmp(key, BACKUP_LAYOUT_BACKUP_MARKER) == 0 ||
           string_has_prefix(key, BACKUP_ARCHIVE_SNAPSHOTS_DIR);
}

static int refuse_content(void *owner, const struct store_request *request,
                          const struct store_listing_entry *entry)
{
    const struct backup_job *job = owner;

    (void)request;
    if (!is_content(entry->key))
        return 0;
    return err_set(job->err, EPERM, "%s must be empty, but has images or a backup",
                   job->locations[BACKUP_TARGET]->name);
}

int backup_mirror_check_empty(struct backup_job *job)
{
    const struct store_handlers handlers = {.owner = job, .on_entry = refuse_content};

    return store_run_request(job->stores[BACKUP_TARGET], STORE_LIST_RECURSIVE, "", &handlers);
}

int backup_mirror_check_target(struct backup_mirror *mirror)
{
    const int r = backup_mirror_read_marker(mirror);

    return r < 0 || mirror->is_claimed ? r : backup_mirror_check_empty(mirror->job);
}

struct revision_keeper {
    struct backup_inventory *inventory;
    const char *repository;
};

static int keep_revision(const struct revision_keeper *keeper, const struct backup_blob *manifest)
{
    struct backup_name *name =
        backup_inventory_add_name(keeper->inventory, keeper->repository, manifest->digest);

    if (!name)
        return -ENOMEM;
    if (!name->manifest || name->state == BACKUP_NAME_DELETED)
        name->state = BACKUP_NAME_EXCLUDED;
    return 0;
}

static int keep_if_manifest(void *owner, struct backup_blob *blob, bool is_manifest)
{
    if (!is_manifest)
        return 0;
    const int r = keep_revision(owner, blob);
    return r < 0 ? r : keep_revision(owner, backup_inventory_resolve(blob));
}

/* A tag that moved during the scan can point to a revision that was not listed. */
static int keep_needed_revisions(struct backup_job *job)
{
    struct backup_inventory *inventory = &job->inventory;

    for (const struct backup_name *name = inventory->names.first; name; name = name->next) {
        struct revision_keeper keeper = {inventory, name->repository};

        if (name->state == BACKUP_NAME_COMPLETE &&
            backup_inventory_walk(inventory, name->manifest, keep_if_manifest, &keeper) < 0)
            return backup_job_fail_no_memory(job);
    }
    return 0;
}

struct surplus {
    struct backup_job *job;
    struct surplus_link {
        struct surplus_link *next;
        enum store_key_kind kind;
        char key[];
    } * links;
};

static int collect_if_surplus(void *owner, const struct store_request *request,
                              const struct store_listing_entry *entry)
{
    struct surplus *surplus = owner;
    struct backup_inventory *inventory = &surplus->job->inventory;
    const struct store_parsed_key parsed = store_key_parse(entry->key);
    const bool is_tag =
        parsed.kind == STORE_KEY_TAG_CURRENT_LINK || parsed.kind == STORE_KEY_TAG_HISTORY_LINK;
    char repository[STORE_KEY_BYTES], tag[STORE_KEY_BYTES];

    (void)request;
    if ((!is_tag && parsed.kind != STORE_KEY_REVISION_LINK) ||
        string_has_prefix(entry->key, PROBE_REPOSITORY_PREFIX))
        return 0;
    backup_layout_split_link(entry->key, &parsed, repository, tag);
    const struct backup_name found = {
        .repository = repository, .reference = is_tag ? tag : parsed.digest, .is_tag = is_tag};
    const struct backup_name *name =
        backup_inventory_find_name(&inventory->names, repository, found.reference);
    if (name && name->state != BACKUP_NAME_DELETED)
        return 0;
    struct surplus_link *link =
        backup_inventory_allocate(inventory, sizeof(*link) + strlen(entry->key) + 1);
    if (!link)
        return backup_job_fail_no_memory(surplus->job);
    link->next = surplus->links;
    link->kind = parsed.kind;
    memcpy(link->key, entry->key, strlen(entry->key) + 1);
    surplus->links = link;
    if (parsed.kind != STORE_KEY_TAG_HISTORY_LINK)
        backup_job_report_name(surplus->job, BACKUP_OUTCOME_DELETED, &found, "");
    return 0;
}

static int delete_links(const struct surplus *surplus, enum store_key_kind kind)
{
    int r = 0;

    for (const struct surplus_link *link = surplus->links; link && r == 0; link = link->next)
        if (link->kind == kind)
            r = store_enqueue(surplus->job->stores[BACKUP_TARGET], STORE_DELETE, NULL, "%s",
                              link->key);
    return r < 0 ? r : run_changes(surplus->job);
}

static int delete_surplus_names(struct backup_job *job)
{
    /* In this order, each tag that the registry lists can be pulled. */
    static const enum store_key_kind kinds[] = {
        STORE_KEY_TAG_HISTORY_LINK, STORE_KEY_TAG_CURRENT_LINK, STORE_KEY_REVISION_LINK};
    struct surplus surplus = {.job = job};
    const struct store_handlers handlers = {.owner = &surplus, .on_entry = collect_if_surplus};
    int r = store_run_request(job->stores[BACKUP_TARGET], STORE_LIST_RECURSIVE,
                              STORE_KEY_REPOSITORIES_DIR, &handlers);

    for (size_t i = 0; i < ARRAY_SIZE(kinds) && surplus.links && r == 0; i++)
        r = delete_links(&surplus, kinds[i]);
    return r;
}

int backup_mirror_write_names(struct backup_job *job)
{
    /* After damage, the target may have the last intact copy of an image. */
    const bool is_intact =
        job->inventory.damaged_count == 0 && job->outcome_counts[BACKUP_OUTCOME_DAMAGED] == 0;
    int r = keep_needed_revisions(job);

    job->is_confirmed = true;
    if (r == 0)
        r = backup_links_write(job);
    return r == 0 && is_intact ? delete_surplus_names(job) : r;
}
