/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/gc/offender.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SET(member, ...) snprintf(member, sizeof(member), __VA_ARGS__)

#define REMEDY_DANGLING "push the image again, or run reghactl gc --remove-dangling-tags"
#define REMEDY_DELETE                                                                              \
    "delete the image through the registry's API (DELETE /v2/NAME/manifests/DIGEST)"

struct check {
    const struct gc_mark *mark;
    gc_offender_callback *callback;
    void *owner;
    unsigned long long count;
    struct gc_offender first;
};

static void sanitise(char *string)
{
    for (; *string; string++)
        if (*string < ' ' || *string > '~')
            *string = '?';
}

static void sanitise_all(struct gc_offender *offender)
{
    sanitise(offender->repository);
    sanitise(offender->tag);
    sanitise(offender->problem);
    sanitise(offender->remedy);
}

static int report(struct check *check, struct gc_offender *offender)
{
    sanitise_all(offender);
    if (check->count++ == 0)
        check->first = *offender;
    return check->callback(check->owner, offender);
}

/* Starts a description with the repository and tag that `key` contains. */
static void locate(const char *key, struct gc_offender *ret_offender)
{
    const struct gc_key parsed = gc_key_parse(key);
    const size_t start = strlen(GC_KEY_REPOSITORIES);

    memset(ret_offender, 0, sizeof(*ret_offender));
    if (strncmp(key, GC_KEY_REPOSITORIES, start) != 0)
        return;
    const size_t end = parsed.repository_length > 0 ? parsed.repository_length - 1 : strlen(key);
    SET(ret_offender->repository, "%.*s", (int)(end - start), key + start);
    SET(ret_offender->tag, "%.*s", (int)parsed.tag_length, key + parsed.tag_offset);
}

/* Keys. */

static void describe_hiding(const struct gc_store *store, const struct gc_bad_key *bad,
                            struct gc_offender *offender)
{
    const int prefix_length = (int)strlen(store->prefix) - (bad->key[0] == '\0');
    /* The command is meant for a shell, and the version ID comes from the store. */
    const bool has_version = bad->version_id[0] != '\0' && !strchr(bad->version_id, '\'');

    SET(offender->problem, "%s %.*s%s can hide the directory of that name from listings",
        has_version ? "an object or delete marker" : "the object", prefix_length, store->prefix,
        bad->key);
    SET(offender->remedy,
        "delete only this key, not the directory: aws s3api delete-object --bucket '%s' --key '%.*s%s'%s%s%s",
        store->bucket, prefix_length, store->prefix, bad->key, has_version ? " --version-id '" : "",
        has_version ? bad->version_id : "", has_version ? "'" : "");
}

static int report_key(struct check *check, const struct gc_bad_key *bad)
{
    struct gc_offender offender;

    locate(bad->key, &offender);
    if (bad->reason == GC_BAD_KEY_HIDES) {
        describe_hiding(check->mark->store, bad, &offender);
    } else if (bad->reason == GC_BAD_KEY_SPECIAL) {
        SET(offender.problem, "%s is neither a file nor a directory", bad->key);
        SET(offender.remedy, "remove it, or replace a symbolic link with a copy of its target");
    } else {
        SET(offender.problem, "%s is listed but contains no digest", bad->key);
        SET(offender.remedy, "push the image again, or delete this key from the storage");
    }
    return report(check, &offender);
}

/* Within one key, entries without a version ID come last. */
static int compare_bad_keys(const void *a, const void *b)
{
    const struct gc_bad_key *left = a, *right = b;
    const int order = strcmp(left->key, right->key);

    return order != 0 ? order : strcmp(right->version_id, left->version_id);
}

/* Several listings can show the same key, with or without its version ID. */
static bool is_duplicate(const struct gc_bad_key *bad, const struct gc_bad_key *previous)
{
    return strcmp(bad->key, previous->key) == 0 &&
           (bad->version_id[0] == '\0' || strcmp(bad->version_id, previous->version_id) == 0);
}

static int check_keys(struct check *check)
{
    struct gc_bad_key *keys = calloc(check->mark->bad_key_count + 1, sizeof(*keys));
    size_t count = 0;
    int r = 0;

    if (!keys)
        return err_set(check->mark->store->err, ENOMEM, "out of memory");
    for (const struct gc_bad_key *bad = check->mark->bad_keys; bad; bad = bad->next)
        keys[count++] = *bad;
    qsort(keys, count, sizeof(*keys), compare_bad_keys);
    for (size_t i = 0; i < count && r == 0; i++)
        if (i == 0 || !is_duplicate(&keys[i], &keys[i - 1]))
            r = report_key(check, &keys[i]);
    free(keys);
    return r;
}

/* Manifests. */

static bool is_live_revision(const struct gc_link *link)
{
    return link->kind == GC_KEY_REVISION && link->stamp != 0;
}

static bool has_revision(const struct gc_blob *blob)
{
    for (const struct gc_link *link = blob->links; link; link = link->next)
        if (is_live_revision(link))
            return true;
    return false;
}

/* Why the references of this blob are unknown; NULL: they are known, or it is no manifest. */
static const char *defect_of(const struct gc_blob *blob)
{
    if (blob->content == GC_CONTENT_DAMAGED)
        return "does not match its digest";
    if (blob->content == GC_CONTENT_ABSENT &&
        (blob->is_stored || (blob->is_manifest && blob->is_fresh)))
        return "is listed but cannot be found";
    if (!blob->is_manifest)
        return NULL;
    if (blob->content == GC_CONTENT_NOT_JSON)
        return "is not JSON";
    if (blob->content == GC_CONTENT_TOO_LARGE)
        return "is too large";
    return blob->content == GC_CONTENT_UNKNOWN_FORMAT ? "has an unknown format" : NULL;
}

static void describe_manifest(const char *key, const struct gc_blob *manifest, const char *defect,
                              struct gc_offender *ret_offender)
{
    char repository[sizeof(ret_offender->repository)];

    locate(key, ret_offender);
    memcpy(repository, ret_offender->repository, sizeof(repository));
    SET(ret_offender->problem, "manifest %s@%.144s %s", repository, manifest->digest, defect);
    if (manifest->content == GC_CONTENT_DAMAGED)
        SET(ret_offender->remedy,
            "restore its file `data` from a backup, or delete that file and push the image again");
    else
        SET(ret_offender->remedy, "%s" REMEDY_DELETE,
            manifest->content == GC_CONTENT_ABSENT ? "push the image again, or " : "");
}

void gc_offender_describe_dangling(const struct gc_tag *tag, const char *remedy,
                                   struct gc_offender *ret_offender)
{
    describe_manifest(tag->current.key, tag->target, "has no data, so the tag is dangling",
                      ret_offender);
    SET(ret_offender->remedy, "%s", remedy);
    sanitise_all(ret_offender);
}

static int report_manifest(struct check *check, const char *key, const struct gc_blob *manifest,
                           const char *defect)
{
    struct gc_offender offender;

    describe_manifest(key, manifest, defect, &offender);
    return report(check, &offender);
}

/* A child that has neither data nor a revision link was never pushed, or was deleted on purpose. */
static int check_tag(struct check *check, const struct gc_tag *tag, bool allows_dangling)
{
    struct gc_offender offender;
    int r = 0;

    if (gc_plan_is_dangling(tag)) {
        gc_offender_describe_dangling(tag, REMEDY_DANGLING, &offender);
        return allows_dangling ? 0 : report(check, &offender);
    }
    for (struct gc_blob *blob = gc_plan_reach(tag->target, false); blob && r == 0;
         blob = blob->next_reached) {
        const char *defect = defect_of(blob);

        if (!defect && blob->content == GC_CONTENT_ABSENT &&
            (blob == gc_plan_resolve(tag->target) || has_revision(blob)))
            defect = "has no data, but this tag leads to it";
        blob->is_reported |= defect != NULL;
        if (defect)
            r = report_manifest(check, tag->current.key, blob, defect);
    }
    return r;
}

/* An old revision link without data and without a tag is no image, and has no defect. */
static int check_untagged(struct check *check, const struct gc_blob *blob)
{
    const char *defect = defect_of(blob);
    int r = 0;

    if (!defect || blob->is_reported)
        return 0;
    if (!has_revision(blob))
        return report_manifest(check, blob->links ? blob->links->key : "", blob, defect);
    for (const struct gc_link *link = blob->links; link && r == 0; link = link->next)
        if (is_live_revision(link))
            r = report_manifest(check, link->key, blob, defect);
    return r;
}

int gc_offender_check(const struct gc_mark *mark, bool allows_dangling,
                      gc_offender_callback *callback, void *owner)
{
    struct check check = {.mark = mark, .callback = callback, .owner = owner};
    int r = check_keys(&check);

    for (const struct gc_tag *tag = mark->graph.tags; tag && r == 0; tag = tag->next)
        r = tag->target ? check_tag(&check, tag, allows_dangling) : 0;
    for (const struct gc_blob *blob = mark->graph.blobs; blob && r == 0; blob = blob->next)
        r = check_untagged(&check, blob);
    if (r < 0 || check.count == 0)
        return r;
    if (check.count == 1)
        return err_set(mark->store->err, EPROTO, "%.250s", check.first.problem);
    return err_set(mark->store->err, EPROTO, "%llu problems in the storage, the first: %.200s",
                   check.count, check.first.problem);
}

static bool references_deleted(const struct gc_blob *manifest)
{
    for (const struct gc_reference *ref = manifest->references; ref; ref = ref->next) {
        const struct gc_blob *blob = gc_plan_resolve(ref->blob);

        if (blob->is_deleted && blob->is_needed && !blob->is_stored)
            return true;
    }
    return false;
}

int gc_offender_check_deleted(const struct gc_mark *mark)
{
    struct gc_offender offender;

    for (const struct gc_blob *blob = mark->graph.blobs; blob; blob = blob->next) {
        if (blob->content != GC_CONTENT_MANIFEST || !references_deleted(blob))
            continue;
        describe_manifest(
            blob->links ? blob->links->key : "", blob,
            "is new and references a deleted blob: a writer was not paused; push that image again",
            &offender);
        sanitise_all(&offender);
        return err_set(mark->store->err, EPROTO, "%.250s", offender.problem);
    }
    return 0;
}
