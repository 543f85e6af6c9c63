/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/gc/offender.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FORMAT_FIELD(member, ...) snprintf(member, sizeof(member), __VA_ARGS__)

#define REMEDY_DANGLING_TAG "push the image again, or run reghactl gc --remove-dangling-tags"
#define REMEDY_DELETE_IMAGE                                                                        \
    "delete the image through the registry's API (DELETE /v2/NAME/manifests/DIGEST)"

struct check_context {
    const struct gc_mark *mark;
    gc_offender_callback *callback;
    void *owner;
    unsigned long long count;
    struct gc_offender first_offender;
};

static void sanitize_string(char *string)
{
    for (; *string; string++)
        if (*string < ' ' || *string > '~')
            *string = '?';
}

static void sanitize_offender(struct gc_offender *offender)
{
    sanitize_string(offender->repository);
    sanitize_string(offender->tag);
    sanitize_string(offender->problem);
    sanitize_string(offender->remedy);
}

static int report_offender(struct check_context *context, struct gc_offender *offender)
{
    sanitize_offender(offender);
    if (context->count++ == 0)
        context->first_offender = *offender;
    return context->callback(context->owner, offender);
}

/* Clears the description and fills in the repository and tag from the object key. */
static void init_offender_from_key(const char *key, struct gc_offender *ret_offender)
{
    const struct gc_key parsed = gc_key_parse(key);
    const size_t start = strlen(GC_KEY_REPOSITORIES_DIR);

    memset(ret_offender, 0, sizeof(*ret_offender));
    if (strncmp(key, GC_KEY_REPOSITORIES_DIR, start) != 0)
        return;
    const size_t end = parsed.repo_prefix_length > 0 ? parsed.repo_prefix_length - 1 : strlen(key);
    FORMAT_FIELD(ret_offender->repository, "%.*s", (int)(end - start), key + start);
    FORMAT_FIELD(ret_offender->tag, "%.*s", (int)parsed.tag_length, key + parsed.tag_offset);
}

/*
 * Describes an object that has the name of a directory and can hide that directory from listings.
 */

static void describe_directory_collision(const struct gc_store *store,
                                         const struct gc_bad_key *bad_key,
                                         struct gc_offender *offender)
{
    const int prefix_length = (int)strlen(store->prefix) - (bad_key->key[0] == '\0');
    /*
     * Omit a version ID that contains a quote: it is untrusted, and the user will paste the command
     * into a shell.
     */
    const bool has_version = bad_key->version_id[0] != '\0' && !strchr(bad_key->version_id, '\'');

    FORMAT_FIELD(offender->problem, "%s %.*s%s can hide the directory of that name from listings",
                 has_version ? "an object or delete marker" : "the object", prefix_length,
                 store->prefix, bad_key->key);
    FORMAT_FIELD(
        offender->remedy,
        "delete only this key, not the directory: aws s3api delete-object --bucket '%s' --key '%.*s%s'%s%s%s",
        store->bucket, prefix_length, store->prefix, bad_key->key,
        has_version ? " --version-id '" : "", has_version ? bad_key->version_id : "",
        has_version ? "'" : "");
}

static int report_bad_key(struct check_context *context, const struct gc_bad_key *bad_key)
{
    struct gc_offender offender;

    init_offender_from_key(bad_key->key, &offender);
    if (bad_key->reason == GC_BAD_KEY_HIDES_DIRECTORY) {
        describe_directory_collision(context->mark->store, bad_key, &offender);
    } else if (bad_key->reason == GC_BAD_KEY_SPECIAL_FILE) {
        FORMAT_FIELD(offender.problem, "%s is neither a file nor a directory", bad_key->key);
        FORMAT_FIELD(offender.remedy,
                     "remove it, or replace a symbolic link with a copy of its target");
    } else {
        FORMAT_FIELD(offender.problem, "%s is listed but contains no digest", bad_key->key);
        FORMAT_FIELD(offender.remedy, "push the image again, or delete this key from the storage");
    }
    return report_offender(context, &offender);
}

/* Sorts by object key. Among equal keys, entries without a version ID come last. */
static int compare_bad_keys(const void *a, const void *b)
{
    const struct gc_bad_key *left = a, *right = b;
    const int key_order = strcmp(left->key, right->key);

    return key_order != 0 ? key_order : strcmp(right->version_id, left->version_id);
}

/* Several listings can return the same object key, with or without its version ID. */
static bool is_duplicate(const struct gc_bad_key *bad_key, const struct gc_bad_key *previous)
{
    return strcmp(bad_key->key, previous->key) == 0 &&
           (bad_key->version_id[0] == '\0' ||
            strcmp(bad_key->version_id, previous->version_id) == 0);
}

static int check_bad_keys(struct check_context *context)
{
    struct gc_bad_key *keys = calloc(context->mark->bad_key_count + 1, sizeof(*keys));
    size_t count = 0;
    int r = 0;

    if (!keys)
        return err_set(context->mark->store->err, ENOMEM, "out of memory");
    for (const struct gc_bad_key *bad_key = context->mark->bad_keys; bad_key;
         bad_key = bad_key->next)
        keys[count++] = *bad_key;
    qsort(keys, count, sizeof(*keys), compare_bad_keys);
    for (size_t i = 0; i < count && r == 0; i++)
        if (i == 0 || !is_duplicate(&keys[i], &keys[i - 1]))
            r = report_bad_key(context, &keys[i]);
    free(keys);
    return r;
}

/* Returns true for a manifest's revision link that has not been deleted. */

static bool is_existing_revision_link(const struct gc_link *link)
{
    return link->kind == GC_KEY_REVISION && link->fingerprint != 0;
}

static bool has_revision_link(const struct gc_blob *blob)
{
    for (const struct gc_link *link = blob->links; link; link = link->next)
        if (is_existing_revision_link(link))
            return true;
    return false;
}

/*
 * Returns why the references of this manifest cannot be determined, or NULL if they are known or
 * the blob is not a manifest.
 */
static const char *get_manifest_defect(const struct gc_blob *blob)
{
    if (blob->content == GC_CONTENT_DAMAGED)
        return "does not match its digest";
    if (blob->content == GC_CONTENT_ABSENT &&
        (blob->is_stored || (blob->is_manifest && blob->is_recent)))
        return "is listed but cannot be found";
    if (!blob->is_manifest)
        return NULL;
    if (blob->content == GC_CONTENT_NOT_JSON)
        return "is not JSON";
    if (blob->content == GC_CONTENT_TOO_LARGE)
        return "is too large";
    return blob->content == GC_CONTENT_UNKNOWN_FORMAT ? "has an unknown format" : NULL;
}

static void describe_manifest_defect(const char *key, const struct gc_blob *manifest,
                                     const char *defect, struct gc_offender *ret_offender)
{
    char repository[sizeof(ret_offender->repository)];

    init_offender_from_key(key, ret_offender);
    memcpy(repository, ret_offender->repository, sizeof(repository));
    FORMAT_FIELD(ret_offender->problem, "manifest %s@%.144s %s", repository, manifest->digest,
                 defect);
    if (manifest->content == GC_CONTENT_DAMAGED)
        FORMAT_FIELD(
            ret_offender->remedy,
            "restore its file `data` from a backup, or delete that file and push the image again");
    else
        FORMAT_FIELD(ret_offender->remedy, "%s" REMEDY_DELETE_IMAGE,
                     manifest->content == GC_CONTENT_ABSENT ? "push the image again, or " : "");
}

void gc_offender_describe_dangling_tag(const struct gc_tag *tag, const char *remedy,
                                       struct gc_offender *ret_offender)
{
    describe_manifest_defect(tag->current_link.key, tag->target,
                             "has no data, so the tag is dangling", ret_offender);
    FORMAT_FIELD(ret_offender->remedy, "%s", remedy);
    sanitize_offender(ret_offender);
}

static int report_defective_manifest(struct check_context *context, const char *key,
                                     const struct gc_blob *manifest, const char *defect)
{
    struct gc_offender offender;

    describe_manifest_defect(key, manifest, defect, &offender);
    return report_offender(context, &offender);
}

/*
 * Reports the tag if its manifest is missing, and otherwise each defective manifest that is
 * reachable from it. An index entry with neither data nor a revision link is not a defect, because
 * that manifest was never pushed or was deleted on purpose.
 */
static int check_tag(struct check_context *context, const struct gc_tag *tag,
                     bool allow_dangling_tags)
{
    struct gc_offender offender;
    int r = 0;

    if (gc_plan_is_dangling_tag(tag)) {
        gc_offender_describe_dangling_tag(tag, REMEDY_DANGLING_TAG, &offender);
        return allow_dangling_tags ? 0 : report_offender(context, &offender);
    }
    for (struct gc_blob *blob = gc_plan_list_reachable(tag->target, false); blob && r == 0;
         blob = blob->next_reachable) {
        const char *defect = get_manifest_defect(blob);

        if (!defect && blob->content == GC_CONTENT_ABSENT &&
            (blob == gc_plan_resolve_alias(tag->target) || has_revision_link(blob)))
            defect = "has no data, but this tag leads to it";
        blob->is_defect_reported |= defect != NULL;
        if (defect)
            r = report_defective_manifest(context, tag->current_link.key, blob, defect);
    }
    return r;
}

/*
 * Reports a defective manifest, unless check_tag() has already reported it. An old, untagged
 * revision link whose data is missing does not count as a defect.
 */
static int check_untagged_manifest(struct check_context *context, const struct gc_blob *blob)
{
    const char *defect = get_manifest_defect(blob);
    int r = 0;

    if (!defect || blob->is_defect_reported)
        return 0;
    if (!has_revision_link(blob))
        return report_defective_manifest(context, blob->links ? blob->links->key : "", blob,
                                         defect);
    for (const struct gc_link *link = blob->links; link && r == 0; link = link->next)
        if (is_existing_revision_link(link))
            r = report_defective_manifest(context, link->key, blob, defect);
    return r;
}

int gc_offender_check(const struct gc_mark *mark, bool allow_dangling_tags,
                      gc_offender_callback *callback, void *owner)
{
    struct check_context context = {.mark = mark, .callback = callback, .owner = owner};
    int r = check_bad_keys(&context);

    for (const struct gc_tag *tag = mark->graph.tags; tag && r == 0; tag = tag->next)
        r = tag->target ? check_tag(&context, tag, allow_dangling_tags) : 0;
    for (const struct gc_blob *blob = mark->graph.blobs; blob && r == 0; blob = blob->next)
        r = check_untagged_manifest(&context, blob);
    if (r < 0 || context.count == 0)
        return r;
    if (context.count == 1)
        return err_set(mark->store->err, EPROTO, "%.250s", context.first_offender.problem);
    return err_set(mark->store->err, EPROTO, "%llu problems in the storage, the first: %.200s",
                   context.count, context.first_offender.problem);
}

static bool references_deleted_blob(const struct gc_blob *manifest)
{
    for (const struct gc_reference *ref = manifest->references; ref; ref = ref->next) {
        const struct gc_blob *blob = gc_plan_resolve_alias(ref->blob);

        if (blob->is_deleted && blob->is_needed && !blob->is_stored)
            return true;
    }
    return false;
}

int gc_offender_check_deleted_references(const struct gc_mark *mark)
{
    struct gc_offender offender;

    for (const struct gc_blob *blob = mark->graph.blobs; blob; blob = blob->next) {
        if (blob->content != GC_CONTENT_MANIFEST || !references_deleted_blob(blob))
            continue;
        describe_manifest_defect(
            blob->links ? blob->links->key : "", blob,
            "is new and references a deleted blob: a writer was not paused; push that image again",
            &offender);
        sanitize_offender(&offender);
        return err_set(mark->store->err, EPROTO, "%.250s", offender.problem);
    }
    return 0;
}
