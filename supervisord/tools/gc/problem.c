/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/problem.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define REMEDY_DANGLING_TAG "push the image again, or run reghactl gc --remove-dangling-tags"

struct problem_check_context {
    const struct gc_mark_state *mark;
    gc_problem_callback *callback;
    void *owner;
    unsigned long long problem_count;
    struct gc_storage_problem first_problem;
};

static void sanitize_string(char *string)
{
    for (; *string; string++)
        if (*string < ' ' || *string > '~')
            *string = '?';
}

static void sanitize_problem(struct gc_storage_problem *problem)
{
    sanitize_string(problem->repository);
    sanitize_string(problem->tag);
    sanitize_string(problem->description);
    sanitize_string(problem->remedy);
}

static int report_problem(struct problem_check_context *context, struct gc_storage_problem *problem)
{
    sanitize_problem(problem);
    if (context->problem_count++ == 0)
        context->first_problem = *problem;
    return context->callback ? context->callback(context->owner, problem) : 0;
}

void gc_problem_init_from_key(const char *key, struct gc_storage_problem *ret_problem)
{
    const struct store_parsed_key parsed = store_key_parse(key);
    const size_t start = strlen(STORE_KEY_REPOSITORIES_DIR);

    memset(ret_problem, 0, sizeof(*ret_problem));
    if (!string_has_prefix(key, STORE_KEY_REPOSITORIES_DIR))
        return;
    const size_t end = parsed.repo_prefix_length > 0 ? parsed.repo_prefix_length - 1 : strlen(key);
    GC_PROBLEM_FORMAT(ret_problem->repository, "%.*s", (int)(end - start), key + start);
    GC_PROBLEM_FORMAT(ret_problem->tag, "%.*s", (int)parsed.tag_length, key + parsed.tag_offset);
}

/*
 * Describes an object that has the name of a directory and can hide that directory from listings.
 */

static void describe_directory_hiding_object(const struct store *store,
                                             const struct gc_unsafe_object *unsafe_object,
                                             struct gc_storage_problem *problem)
{
    const int prefix_length = (int)strlen(store->prefix) - (unsafe_object->key[0] == '\0');
    /*
     * Omit a version ID that contains a quote: it is untrusted, and the user will paste the command
     * into a shell.
     */
    const bool has_version =
        unsafe_object->version_id[0] != '\0' && !strchr(unsafe_object->version_id, '\'');

    GC_PROBLEM_FORMAT(problem->description,
                      "%s %.*s%s can hide the directory with the same name from listings",
                      has_version ? "an object or delete marker" : "the object", prefix_length,
                      store->prefix, unsafe_object->key);
    GC_PROBLEM_FORMAT(
        problem->remedy,
        "delete only this key, not the directory: aws s3api delete-object --bucket '%s' --key '%.*s%s'%s%s%s",
        store->bucket, prefix_length, store->prefix, unsafe_object->key,
        has_version ? " --version-id '" : "", has_version ? unsafe_object->version_id : "",
        has_version ? "'" : "");
}

static int report_unsafe_object(struct problem_check_context *context,
                                const struct gc_unsafe_object *unsafe_object)
{
    struct gc_storage_problem problem;

    gc_problem_init_from_key(unsafe_object->key, &problem);
    if (unsafe_object->reason == GC_UNSAFE_OBJECT_HIDES_DIRECTORY) {
        describe_directory_hiding_object(context->mark->store, unsafe_object, &problem);
    } else if (unsafe_object->reason == GC_UNSAFE_OBJECT_SPECIAL_FILE) {
        GC_PROBLEM_FORMAT(problem.description, "%s is neither a file nor a directory",
                          unsafe_object->key);
        GC_PROBLEM_FORMAT(problem.remedy,
                          "remove it, or replace a symbolic link with a copy of its target");
    } else {
        GC_PROBLEM_FORMAT(problem.description, "the link file %s contains no digest",
                          unsafe_object->key);
        GC_PROBLEM_FORMAT(problem.remedy, "push the image again, or delete %s from the storage",
                          problem.tag[0] != '\0' ? "the tag's directory" : "this key");
    }
    return report_problem(context, &problem);
}

/* Sorts by object key. Among equal keys, entries without a version ID come last. */
static int compare_unsafe_objects(const void *a, const void *b)
{
    const struct gc_unsafe_object *left = a, *right = b;
    const int key_order = strcmp(left->key, right->key);

    return key_order != 0 ? key_order : strcmp(right->version_id, left->version_id);
}

/* Several listings can return the same object key, with or without its version ID. */
static bool is_duplicate_object(const struct gc_unsafe_object *unsafe_object,
                                const struct gc_unsafe_object *previous)
{
    return strcmp(unsafe_object->key, previous->key) == 0 &&
           (unsafe_object->version_id[0] == '\0' ||
            strcmp(unsafe_object->version_id, previous->version_id) == 0);
}

static int report_unsafe_objects(struct problem_check_context *context, bool include_links)
{
    struct gc_unsafe_object *objects =
        calloc(context->mark->unsafe_object_count + 1, sizeof(*objects));
    size_t count = 0;
    int r = 0;

    if (!objects)
        return err_set(context->mark->store->err, ENOMEM, "out of memory");
    for (const struct gc_unsafe_object *unsafe_object = context->mark->unsafe_objects;
         unsafe_object; unsafe_object = unsafe_object->next)
        if (include_links || unsafe_object->reason != GC_UNSAFE_OBJECT_INVALID_LINK)
            objects[count++] = *unsafe_object;
    qsort(objects, count, sizeof(*objects), compare_unsafe_objects);
    for (size_t i = 0; i < count && r == 0; i++)
        if (i == 0 || !is_duplicate_object(&objects[i], &objects[i - 1]))
            r = report_unsafe_object(context, &objects[i]);
    free(objects);
    return r;
}

static bool has_revision_link(const struct gc_blob *blob)
{
    for (const struct gc_link_file *link = blob->links; link; link = link->next)
        if (gc_plan_is_revision_link(link))
            return true;
    return false;
}

/*
 * Returns why the references of this manifest cannot be determined, or NULL if they are known or
 * the blob is not a manifest.
 */
static const char *get_manifest_defect(const struct gc_blob *blob)
{
    if (blob->content_state == GC_CONTENT_DIGEST_MISMATCH)
        return "does not match its digest";
    if (blob->content_state == GC_CONTENT_MISSING &&
        (blob->has_stored_data || (blob->is_manifest && blob->is_written_during_gc)))
        return "is listed but cannot be found";
    if (!blob->is_manifest)
        return NULL;
    if (blob->content_state == GC_CONTENT_NOT_JSON)
        return "is not JSON";
    if (blob->content_state == GC_CONTENT_TOO_LARGE)
        return "is too large";
    return blob->content_state == GC_CONTENT_UNKNOWN_FORMAT ? "has an unknown format" : NULL;
}

static void describe_manifest_defect(const char *key, const struct gc_blob *manifest,
                                     const char *defect, struct gc_storage_problem *ret_problem)
{
    gc_problem_init_from_key(key, ret_problem);
    GC_PROBLEM_FORMAT(ret_problem->description, "manifest %s@%s %s", ret_problem->repository,
                      manifest->digest, defect);
    if (manifest->content_state == GC_CONTENT_DIGEST_MISMATCH)
        GC_PROBLEM_FORMAT(
            ret_problem->remedy,
            "restore its file `data` from a backup, or delete that file and push the image again");
    else
        GC_PROBLEM_FORMAT(
            ret_problem->remedy, "%s" GC_PROBLEM_REMEDY_DELETE_IMAGE,
            manifest->content_state == GC_CONTENT_MISSING ? "push the image again, or " : "");
}

void gc_problem_describe_dangling_tag(const struct gc_tag *tag, const char *remedy,
                                      struct gc_storage_problem *ret_problem)
{
    describe_manifest_defect(tag->current_link.key, tag->target,
                             "has no data, so the tag is dangling", ret_problem);
    GC_PROBLEM_FORMAT(ret_problem->remedy, "%s", remedy);
    sanitize_problem(ret_problem);
}

static int report_defective_manifest(struct problem_check_context *context, const char *key,
                                     const struct gc_blob *manifest, const char *defect)
{
    struct gc_storage_problem problem;

    describe_manifest_defect(key, manifest, defect, &problem);
    return report_problem(context, &problem);
}

/*
 * Reports the tag if its manifest is missing, and otherwise each defective manifest that is
 * reachable from it. An index entry with neither data nor a revision link is not a defect, because
 * that manifest was never pushed or was deleted on purpose.
 */
static int check_tagged_manifests(struct problem_check_context *context, const struct gc_tag *tag,
                                  bool allow_dangling_tags)
{
    struct gc_storage_problem problem;
    int r = 0;

    if (gc_plan_is_dangling_tag(tag)) {
        gc_problem_describe_dangling_tag(tag, REMEDY_DANGLING_TAG, &problem);
        return allow_dangling_tags ? 0 : report_problem(context, &problem);
    }
    for (struct gc_blob *blob = gc_plan_list_reachable_blobs(tag->target, false); blob && r == 0;
         blob = blob->next_reachable) {
        const char *defect = get_manifest_defect(blob);

        if (!defect && blob->content_state == GC_CONTENT_MISSING &&
            (blob == gc_plan_resolve_digest_alias(tag->target) || has_revision_link(blob)))
            defect = "has no data, but this tag references it";
        blob->is_defect_reported |= defect != NULL;
        if (defect)
            r = report_defective_manifest(context, tag->current_link.key, blob, defect);
    }
    return r;
}

/*
 * Reports a defective manifest, unless check_tagged_manifests() has already reported it. An old,
 * untagged revision link whose data is missing does not count as a defect.
 */
static int check_untagged_manifest(struct problem_check_context *context,
                                   const struct gc_blob *blob)
{
    const char *defect = get_manifest_defect(blob);
    int r = 0;

    if (!defect || blob->is_defect_reported)
        return 0;
    if (!has_revision_link(blob))
        return report_defective_manifest(context, blob->links ? blob->links->key : "", blob,
                                         defect);
    for (const struct gc_link_file *link = blob->links; link && r == 0; link = link->next)
        if (gc_plan_is_revision_link(link))
            r = report_defective_manifest(context, link->key, blob, defect);
    return r;
}

int gc_problem_report_all(const struct gc_mark_state *mark, bool allow_dangling_tags,
                          gc_problem_callback *callback, void *owner)
{
    struct problem_check_context context = {.mark = mark, .callback = callback, .owner = owner};
    int r = report_unsafe_objects(&context, true);

    for (const struct gc_tag *tag = mark->graph.tags; tag && r == 0; tag = tag->next)
        r = tag->target ? check_tagged_manifests(&context, tag, allow_dangling_tags) : 0;
    for (const struct gc_blob *blob = mark->graph.blobs; blob && r == 0; blob = blob->next)
        r = check_untagged_manifest(&context, blob);
    if (r < 0 || context.problem_count == 0)
        return r;
    /* The description is cut at its end, because it starts with the key. `callback` got all of it. */
    const char *text = context.first_problem.description;
    const int length_max = context.problem_count == 1 ? 250 : 200;
    const char *ellipsis = strlen(text) > (size_t)length_max ? "..." : "";
    if (context.problem_count == 1)
        return err_set(mark->store->err, EPROTO, "%.*s%s", length_max, text, ellipsis);
    return err_set(mark->store->err, EPROTO,
                   "found %llu problems in the storage; the first: %.*s%s", context.problem_count,
                   length_max, text, ellipsis);
}

int gc_problem_report_hidden_content(const struct gc_mark_state *mark,
                                     gc_problem_callback *callback, void *owner)
{
    struct problem_check_context context = {.mark = mark, .callback = callback, .owner = owner};
    const int r = report_unsafe_objects(&context, false);

    return r < 0 ? r : context.problem_count > 0;
}

static bool references_deleted_blob(const struct gc_blob *manifest)
{
    for (const struct gc_reference *ref = manifest->references; ref; ref = ref->next) {
        const struct gc_blob *blob = gc_plan_resolve_digest_alias(ref->blob);

        if (blob->is_deleted && blob->must_keep && !blob->has_stored_data)
            return true;
    }
    return false;
}

int gc_problem_check_deleted_blob_references(const struct gc_mark_state *mark)
{
    struct gc_storage_problem problem;

    for (const struct gc_blob *blob = mark->graph.blobs; blob; blob = blob->next) {
        if (blob->content_state != GC_CONTENT_VALID_MANIFEST || !references_deleted_blob(blob))
            continue;
        describe_manifest_defect(
            blob->links ? blob->links->key : "", blob,
            "is new and references a deleted blob: the storage was too full for a copy of it; "
            "push that image again",
            &problem);
        sanitize_problem(&problem);
        return err_set(mark->store->err, EPROTO, "%s", problem.description);
    }
    return 0;
}
