/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/backup/manifests.h"

#include <errno.h>
#include <string.h>

#include "supervisord/tools/backup/layout.h"
#include "supervisord/tools/backup/parser.h"
#include "supervisord/tools/backup/transfer.h"

struct manifest_reader {
    struct backup_inventory *inventory;
    struct backup_blob *manifest;
};

static int add_descriptor(void *owner, const struct store_descriptor *descriptor)
{
    const struct manifest_reader *reader = owner;
    struct backup_blob *blob = backup_inventory_add_blob(reader->inventory, descriptor->digest);

    if (!blob)
        return -ENOMEM;
    struct backup_blob *data = backup_inventory_resolve(blob);
    const bool is_manifest =
        descriptor->kind == STORE_DESCRIPTOR_MANIFEST ||
        (descriptor->kind == STORE_DESCRIPTOR_OTHER_INDEX_ENTRY && data->is_manifest);
    if (data->size_bytes == 0)
        data->size_bytes = descriptor->size_bytes;
    struct backup_part *part =
        backup_inventory_add_part(reader->inventory, reader->manifest, blob, is_manifest);
    if (!part)
        return -ENOMEM;
    part->needs_link = descriptor->kind == STORE_DESCRIPTOR_MANIFEST ||
                       descriptor->kind == STORE_DESCRIPTOR_FOREIGN_LAYER;
    return 0;
}

static int set_subject(void *owner, const char *digest)
{
    const struct manifest_reader *reader = owner;

    reader->manifest->subject = backup_inventory_copy_string(reader->inventory, digest);
    return reader->manifest->subject ? 0 : -ENOMEM;
}

static void set_schema1(void *owner)
{
    const struct manifest_reader *reader = owner;

    reader->manifest->is_schema1 = true;
}

static int parse_manifest(struct backup_job *job, struct backup_blob *manifest, const char *bytes,
                          size_t length)
{
    struct manifest_reader reader = {&job->inventory, manifest};
    const struct backup_parser_handlers handlers = {&reader, add_descriptor, set_subject,
                                                    set_schema1};

    manifest->size_bytes = length;
    manifest->parts = NULL;
    manifest->missing_child = NULL;
    manifest->is_partial = false;
    const int r = backup_parser_parse(job->parser, bytes, length, &handlers);
    manifest->is_invalid = r == -EBADMSG;
    manifest->is_parsed = r == 0;
    if (r == -EPIPE)
        return err_set(job->err, EIO, "the process that parses manifests has failed on %s",
                       manifest->digest);
    return r == -ENOMEM ? backup_job_fail_no_memory(job) : 0;
}

static int handle_manifest(void *owner, const struct store_request *request, const char *bytes,
                           size_t length)
{
    struct backup_blob *manifest = request->context;
    char hex[DIGEST_TEXT_BYTES];

    if (!bytes) {
        manifest->in[BACKUP_SOURCE].presence = BACKUP_PRESENCE_ABSENT;
        return 0;
    }
    digest_compute(bytes, length, hex);
    if (strcmp(hex, manifest->digest + strlen(STORE_KEY_SHA256_PREFIX)) != 0) {
        manifest->in[BACKUP_SOURCE].presence = BACKUP_PRESENCE_CORRUPT;
        return 0;
    }
    return parse_manifest(owner, manifest, bytes, length);
}

struct link_search {
    struct backup_job *job;
    const char *repository;
};

static int look_for_links(void *owner, struct backup_blob *blob, bool is_manifest)
{
    const struct link_search *search = owner;
    const struct backup_names *names = &search->job->inventory.names;
    int r = 0;

    if (!is_manifest)
        return 0;
    for (struct backup_part *part = backup_inventory_resolve(blob)->parts; part && r == 0;
         part = part->next) {
        if (!part->needs_link)
            continue;
        if (backup_inventory_find_name(names, search->repository, part->blob->digest))
            part->needs_link = false;
        else
            r = store_enqueue(
                search->job->stores[BACKUP_SOURCE], STORE_READ_FIRST_BYTES, part, "%s",
                backup_layout_link(search->repository, part->blob, part->is_manifest).text);
    }
    return r;
}

static int handle_link(void *owner, const struct store_request *request, const char *bytes,
                       size_t length)
{
    struct backup_part *part = request->context;

    (void)owner;
    (void)length;
    if (bytes)
        part->needs_link = false;
    return 0;
}

/* A damaged link exists. */
static int handle_link_error(void *owner, const struct store_request *request,
                             const struct store_read_failure *failure)
{
    return failure->kind == STORE_FAILURE_DATA ? handle_link(owner, request, "", 0) : -EIO;
}

static void drop_unlinked_parts(struct backup_blob *manifest)
{
    for (struct backup_part **place = &manifest->parts; *place;) {
        if ((*place)->needs_link) {
            if ((*place)->is_manifest)
                manifest->missing_child = (*place)->blob;
            *place = (*place)->next;
            manifest->is_partial = true;
        } else {
            place = &(*place)->next;
        }
    }
}

static int settle_optional_parts(struct backup_job *job)
{
    const struct store_handlers handlers = {.on_read = handle_link,
                                            .on_read_error = handle_link_error};
    struct backup_inventory *inventory = &job->inventory;
    int r = 0;

    for (const struct backup_name *name = inventory->names.first; name && r == 0; name = name->next)
        if (name->state == BACKUP_NAME_PENDING)
            r = backup_inventory_walk(inventory, name->manifest, look_for_links,
                                      &(struct link_search){job, name->repository});
    if (r == 0)
        r = store_run_requests(job->stores[BACKUP_SOURCE], &handlers);
    for (struct backup_blob *blob = inventory->blobs; blob && r == 0; blob = blob->next)
        drop_unlinked_parts(blob);
    return r;
}

static int queue_unread_manifests(struct backup_job *job)
{
    backup_inventory_want_images(&job->inventory, BACKUP_NAME_PENDING);
    for (struct backup_blob *blob = job->inventory.blobs; blob; blob = blob->next)
        blob->is_wanted &= blob->is_manifest && (!blob->is_parsed || blob->is_outdated);
    int r = backup_transfer_look_up(job, BACKUP_SOURCE);
    for (struct backup_blob *blob = job->inventory.blobs; blob && r == 0; blob = blob->next) {
        if (!blob->is_wanted || blob->in[BACKUP_SOURCE].presence != BACKUP_PRESENCE_LISTED)
            continue;
        blob->is_outdated = false;
        blob->is_invalid |= blob->in[BACKUP_SOURCE].size_bytes > BACKUP_PARSER_MANIFEST_BYTES_MAX;
        if (!blob->is_invalid)
            r = store_enqueue_blob_request(job->stores[BACKUP_SOURCE], STORE_READ, blob,
                                           blob->digest);
    }
    return r;
}

/* Each pass reads one more level of nested indexes. */
int backup_manifests_read(struct backup_job *job)
{
    const struct store_handlers handlers = {.owner = job,
                                            .on_read = handle_manifest,
                                            .on_read_error = backup_transfer_handle_read_error};
    struct store *source = job->stores[BACKUP_SOURCE];
    int r = queue_unread_manifests(job);

    if (r == 0 && source->queue && !job->parser)
        r = backup_parser_start(&job->parser, job->err);
    while (r == 0 && source->queue) {
        r = store_run_requests(source, &handlers);
        if (r == 0)
            r = settle_optional_parts(job);
        if (r == 0)
            r = queue_unread_manifests(job);
    }
    store_discard_queue(source);
    return r;
}

struct child_search {
    const struct backup_inventory *inventory;
    const struct backup_name *tag;
    const struct backup_blob *missing;
};

/*
 * An index of the previous snapshot is not read again, so only the listing shows that a child is gone.
 * The listing can miss the children of a new index.
 */
static int find_missing_child(void *owner, struct backup_blob *blob, bool is_manifest)
{
    struct child_search *search = owner;
    const struct backup_inventory *inventory = search->inventory;
    const struct backup_name *tag = search->tag;

    if (!is_manifest)
        return 0;
    search->missing = backup_inventory_resolve(blob)->missing_child;
    if (backup_inventory_find_name(&inventory->former_names, tag->repository,
                                   tag->manifest->digest) &&
        !backup_inventory_find_name(&inventory->names, tag->repository, blob->digest))
        search->missing = blob;
    return search->missing != NULL;
}

void backup_manifests_report_partial(struct backup_job *job)
{
    for (const struct backup_name *name = job->inventory.names.first; name; name = name->next) {
        struct child_search search = {&job->inventory, name, NULL};
        char detail[2 * STORE_KEY_BYTES];

        if (!name->is_tag || name->state != BACKUP_NAME_COMPLETE)
            continue;
        (void)backup_inventory_walk(&job->inventory, name->manifest, find_missing_child, &search);
        if (!search.missing || search.missing == name->manifest)
            continue;
        snprintf(
            detail, sizeof(detail),
            "the registry lacks a manifest of its index; if a client has deleted it, run reghactl undelete %s@%s",
            name->repository, search.missing->digest);
        backup_job_report_name(job, BACKUP_OUTCOME_PARTIAL, name, detail);
    }
}

static int is_schema1(void *owner, struct backup_blob *blob, bool is_manifest)
{
    (void)owner;
    return is_manifest && backup_inventory_resolve(blob)->is_schema1;
}

static const char *find_legacy_reason(struct backup_inventory *inventory,
                                      const struct backup_name *name, enum backup_side side)
{
    if (backup_inventory_walk(inventory, name->manifest, is_schema1, NULL) != 0)
        return "it has a manifest of Docker's schema 1";
    /* A copy writes the link that the source lacks. */
    if (side == BACKUP_SOURCE && name->has_only_layer_link)
        return "its manifest is stored as a layer";
    return NULL;
}

uint64_t backup_manifests_report_legacy(struct backup_job *job, enum backup_side side)
{
    const enum backup_name_state state =
        side == BACKUP_SOURCE ? BACKUP_NAME_PENDING : BACKUP_NAME_COMPLETE;

    for (const struct backup_name *name = job->inventory.names.first; name; name = name->next) {
        const char *reason =
            name->state == state ? find_legacy_reason(&job->inventory, name, side) : NULL;

        if (reason)
            backup_job_report_name(job, BACKUP_OUTCOME_LEGACY, name, reason);
    }
    return job->outcome_counts[BACKUP_OUTCOME_LEGACY];
}
