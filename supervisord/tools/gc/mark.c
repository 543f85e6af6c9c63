/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/mark.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

#include <sodium.h>

#include "base/integer.h"
#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/tools/gc/removal/revival.h"

/*
 * A blob that may be a layer is read whole only up to this size. A larger one is read only if its
 * first bytes look like JSON.
 */
#define WHOLE_BLOB_READ_BYTES_MAX (16 * 1024)

/* Cost estimates for choosing how to list: one request costs about as much as 16 listed keys. */
#define REQUEST_COST_IN_LISTED_KEYS 16
/* Number of list requests needed to scan one repository directory by directory. */
#define LIST_REQUESTS_PER_REPOSITORY 3
#define KEYS_PER_PAGE                1000

/* A hash of the write time and the ETag, which is never 0. */
static uint64_t compute_fingerprint(const struct store_listing_entry *entry)
{
    uint8_t key[crypto_shorthash_KEYBYTES] = {0}, hash[crypto_shorthash_BYTES];

    integer_put_le(key, sizeof(entry->written_ns), (uint64_t)entry->written_ns);
    crypto_shorthash(hash, (const uint8_t *)entry->etag, strlen(entry->etag), key);
    return integer_get_le(hash, sizeof(hash)) | 1;
}

/* Returns true if the link was written during this gc run. */
static bool update_link_fingerprint(struct gc_mark_state *mark, struct gc_link_file *link,
                                    const struct store_listing_entry *entry)
{
    const uint64_t fingerprint = compute_fingerprint(entry);

    link->last_seen_scan_number = mark->scan_number;
    if (fingerprint == link->fingerprint)
        return false;
    link->fingerprint = fingerprint;
    link->written_ns = entry->written_ns;
    link->is_content_read = false;
    if (link->read_failure)
        link->read_failure->is_permanent = false;
    struct gc_repository *repository = link->repository;
    repository->is_written_during_gc |= mark->scan_number > 0;
    repository->written_ns = MAX(repository->written_ns, entry->written_ns);
    if (link->kind == STORE_KEY_REVISION_LINK || link->kind == STORE_KEY_TAG_CURRENT_LINK)
        repository->last_push_ns = MAX(repository->last_push_ns, entry->written_ns);
    return mark->scan_number > 0;
}

static int queue_link_read(const struct gc_mark_state *mark, struct gc_link_file *link)
{
    return link->is_content_read || link->kind == STORE_KEY_TAG_HISTORY_LINK
               ? 0
               : store_enqueue(mark->store, STORE_READ, link, "%s", link->key);
}

static int record_tag(struct gc_mark_state *mark, const struct store_listing_entry *entry,
                      const struct store_parsed_key *parsed)
{
    struct gc_tag *tag = gc_graph_add_tag(mark, entry->key, parsed);

    if (!tag)
        return gc_graph_fail_no_memory(mark);
    if (gc_revival_is_deleted_version(tag->current_link.entry, compute_fingerprint(entry)))
        return 0;
    tag->is_written_during_gc |= update_link_fingerprint(mark, &tag->current_link, entry);
    tag->written_ns = MAX(tag->written_ns, entry->written_ns);
    if (!mark->defers_tag_reads)
        return queue_link_read(mark, &tag->current_link);
    tag->unresolved_etag = arena_strdup(mark->arena, entry->etag);
    return tag->unresolved_etag ? 0 : gc_graph_fail_no_memory(mark);
}

static int record_blob_data(struct gc_mark_state *mark, const struct store_listing_entry *entry,
                            const struct store_parsed_key *parsed)
{
    struct gc_blob *blob = gc_graph_add_blob(mark, parsed->digest);

    if (!blob)
        return gc_graph_fail_no_memory(mark);
    blob->written_ns = MAX(blob->written_ns, entry->written_ns);
    blob->data_written_ns = entry->written_ns;
    blob->data_changed_ns = entry->changed_ns;
    blob->size_bytes = entry->size_bytes;
    blob->has_stored_data = true;
    return 0;
}

/*
 * Adds a listed link to the graph. Only a link's content reliably names its blob, but reading all
 * links would take ten times as many requests. A link whose path has the sha256 digest of a stored
 * blob is therefore not read; clients would reject any other content.
 */
static int record_link(struct gc_mark_state *mark, const struct store_listing_entry *entry,
                       const struct store_parsed_key *parsed)
{
    struct gc_link_file *link = gc_graph_add_link(mark, entry->key, parsed);

    if (!link)
        return gc_graph_fail_no_memory(mark);
    if (gc_revival_is_deleted_version(link->entry, compute_fingerprint(entry)))
        return 0;
    struct gc_blob *blob = link->blob;
    const bool is_written_during_gc = update_link_fingerprint(mark, link, entry),
               is_sha256 = store_key_is_sha256(parsed->digest);
    blob->written_ns = MAX(blob->written_ns, entry->written_ns);
    blob->is_written_during_gc |= is_written_during_gc;
    link->has_unexpected_size = is_sha256 && entry->size_bytes != strlen(parsed->digest);
    if (link->kind == STORE_KEY_REVISION_LINK) {
        blob->is_manifest = true;
        mark->must_list_non_sha256_links |= !is_sha256;
    }
    return is_sha256 && strcmp(blob->digest, parsed->digest) == 0 ? 0 : queue_link_read(mark, link);
}

/* Records an entry inside a repository that is not a link: a directory, an upload or a stray file. */
static int record_other_entry(struct gc_mark_state *mark, const struct store_listing_entry *entry,
                              const struct store_parsed_key *parsed)
{
    if (mark->scan_number > 0 || parsed->repo_prefix_length == 0)
        return 0;
    struct gc_repository *repository =
        gc_graph_add_repository(mark, entry->key, parsed->repo_prefix_length);
    if (!repository)
        return gc_graph_fail_no_memory(mark);
    const char *path = entry->key + parsed->repo_prefix_length;
    const bool is_upload = string_has_prefix(path, STORE_KEY_UPLOADS_DIR);
    const char *id_end = is_upload ? strchr(path + strlen(STORE_KEY_UPLOADS_DIR), '/') : NULL;
    if (entry->is_directory) {
        repository->has_directories |= is_upload || strcmp(path, STORE_KEY_LAYERS_DIR) == 0 ||
                                       strcmp(path, STORE_KEY_MANIFESTS_DIR) == 0;
        return 0;
    }
    if (!id_end) {
        repository->has_foreign_files = true;
        return 0;
    }
    struct gc_upload *upload =
        gc_graph_add_upload(mark, repository, entry->key, (size_t)(id_end + 1 - entry->key));
    if (!upload)
        return gc_graph_fail_no_memory(mark);
    upload->size_bytes += entry->size_bytes;
    upload->written_ns = MAX(upload->written_ns, entry->written_ns);
    return 0;
}

/* Counts a listed S3 object version. The count is only used to estimate the cost of listings. */
static int count_object_version(struct gc_mark_state *mark, const struct store_listing_entry *entry,
                                const struct store_parsed_key *parsed)
{
    if (mark->scan_number > 0 || parsed->repo_prefix_length == 0)
        return 0;
    mark->object_version_count++;
    return gc_graph_add_repository(mark, entry->key, parsed->repo_prefix_length)
               ? 0
               : gc_graph_fail_no_memory(mark);
}

/* Queues a recursive listing of `directory`, including object versions if the storage needs it. */

static int queue_recursive_listing(struct store *store, const char *directory)
{
    const int r = store_enqueue(store, STORE_LIST_RECURSIVE, NULL, "%s", directory);

    return r < 0 || !store->must_list_versions
               ? r
               : store_enqueue(store, STORE_LIST_VERSIONS, NULL, "%s", directory);
}

/*
 * Queues a listing of one manifest's revision directory, unless its link is already known. After a
 * few of these, lists all revisions of the repository at once instead, because a versioned bucket
 * keeps showing the directory of every deleted manifest.
 */
static int visit_revision_directory(struct gc_mark_state *mark, const char *parent,
                                    const char *directory)
{
    char key[STORE_KEY_BYTES + sizeof("link")];

    snprintf(key, sizeof(key), "%slink", directory);
    struct gc_link_file *link = gc_graph_find_link(mark, key);
    if (link && link->fingerprint != 0) {
        link->last_seen_scan_number = mark->scan_number;
        return 0;
    }
    struct gc_repository *repository =
        gc_graph_add_repository(mark, parent, (size_t)(strstr(parent, "/_") + 1 - parent));
    if (!repository)
        return gc_graph_fail_no_memory(mark);
    if (repository->last_single_listing_scan != mark->scan_number)
        repository->single_listing_count = 0;
    repository->last_single_listing_scan = mark->scan_number;
    if (repository->last_full_listing_scan == mark->scan_number)
        return 0;
    if (++repository->single_listing_count <=
        2 + repository->revision_count / REQUEST_COST_IN_LISTED_KEYS)
        return store_enqueue(mark->store, STORE_LIST_RECURSIVE, mark, "%s", directory);
    repository->last_full_listing_scan = mark->scan_number;
    return store_enqueue(mark->store, STORE_LIST_RECURSIVE, NULL, "%s", parent);
}

/* Queues a listing of a layer link's directory if the link would keep condemned data. */
static int visit_layer_directory(struct gc_mark_state *mark, const char *directory)
{
    char key[STORE_KEY_BYTES + sizeof("link")];

    snprintf(key, sizeof(key), "%slink", directory);
    const struct gc_blob *blob = gc_graph_find_blob(mark, store_key_parse(key).digest);
    return blob && blob->is_condemned ? gc_mark_queue_link_listing(mark, key) : 0;
}

static int visit_layers_directory(const struct gc_mark_state *mark, const char *directory)
{
    const int r = mark->depth == GC_RESCAN_LAYERS ? store_enqueue(mark->store, STORE_LIST_ONE_LEVEL,
                                                                  NULL, "%ssha256/", directory)
                                                  : 0;

    return r < 0 || !mark->must_list_non_sha256_links
               ? r
               : store_enqueue(mark->store, STORE_LIST_ONE_LEVEL, NULL, "%s", directory);
}

static int visit_manifests_directory(struct gc_mark_state *mark, const char *parent,
                                     const char *directory)
{
    struct gc_repository *repository = gc_graph_add_repository(mark, parent, strlen(parent));
    struct store *store = mark->store;

    if (!repository)
        return gc_graph_fail_no_memory(mark);
    /* Deeper rescans list these links again, because only that finds objects that hide some. */
    if (repository->is_watched && mark->depth == GC_RESCAN_MANIFESTS)
        return 0;
    int r = store_enqueue(store, STORE_LIST_ONE_LEVEL, NULL, "%srevisions/sha256/", directory);
    /* Check for an object named revisions/sha256, which could hide entries of that directory. */
    if (r == 0 && store->is_minio && mark->depth != GC_RESCAN_MANIFESTS)
        r = store_enqueue(store, STORE_LOOKUP_EXACT_KEY, NULL, "%srevisions/sha256", directory);
    return r < 0 || !mark->must_list_non_sha256_links
               ? r
               : store_enqueue(store, STORE_LIST_ONE_LEVEL, NULL, "%srevisions/", directory);
}

static int visit_directory(struct gc_mark_state *mark, const char *parent, const char *directory)
{
    const char *name = directory + strlen(parent), *repository_suffix = strstr(parent, "/_");

    if (repository_suffix && strcmp(repository_suffix, "/" STORE_KEY_REVISIONS_DIR "sha256/") == 0)
        return visit_revision_directory(mark, parent, directory);
    if (repository_suffix && strcmp(repository_suffix, "/" STORE_KEY_LAYERS_DIR "sha256/") == 0)
        return visit_layer_directory(mark, directory);
    if (repository_suffix) /* `name` is a digest algorithm's directory in _layers or revisions. */
        return strcmp(name, "sha256/") == 0 ? 0 : queue_recursive_listing(mark->store, directory);
    if (name[0] != '_')
        return store_enqueue(mark->store, STORE_LIST_ONE_LEVEL, NULL, "%s", directory);
    if (strcmp(parent, STORE_KEY_REPOSITORIES_DIR) == 0)
        return 0;
    if (strcmp(name, STORE_KEY_LAYERS_DIR) == 0)
        return visit_layers_directory(mark, directory);
    return strcmp(name, STORE_KEY_MANIFESTS_DIR) == 0
               ? visit_manifests_directory(mark, parent, directory)
               : 0;
}

static bool is_subdirectory(const char *parent, const char *key)
{
    const char *name = key + strlen(parent);

    return name[0] != '\0' && name[strlen(name) - 1] == '/' && name[0] != '/' &&
           strcmp(name, "./") != 0 && strcmp(name, "../") != 0;
}

static int queue_parent_listing(struct gc_mark_state *mark, const char *key)
{
    size_t length = strlen(key) - 1;

    while (length > 0 && key[length - 1] != '/')
        length--;
    return store_enqueue(mark->store, STORE_LIST_ONE_LEVEL, mark, "%.*s", (int)length, key);
}

static bool is_in_omitted_repository(const struct gc_mark_state *mark, const char *key,
                                     const struct store_parsed_key *parsed)
{
    const size_t start = strlen(STORE_KEY_REPOSITORIES_DIR);
    char name[STORE_KEY_BYTES];

    if (!mark->repository_pattern || parsed->repo_prefix_length <= start)
        return false;
    snprintf(name, sizeof(name), "%.*s", (int)(parsed->repo_prefix_length - start - 1),
             key + start);
    return fnmatch(mark->repository_pattern, name, 0) != 0;
}

/*
 * Handles one entry of a listing. A request with a non-NULL context is only a spot check:
 * - STORE_LIST_RECURSIVE of a directory that may be empty;
 * - STORE_LIST_ONE_LEVEL that looks for an object that hides a directory.
 */
static int handle_listing_entry(void *owner, const struct store_request *request,
                                const struct store_listing_entry *entry)
{
    struct gc_mark_state *mark = owner;

    if (entry->is_special_file)
        return gc_graph_add_unsafe_object(mark, GC_UNSAFE_OBJECT_SPECIAL_FILE, entry->key, "");
    if (request->verb == STORE_LIST_ONE_LEVEL && is_subdirectory(request->key, entry->key))
        return request->context ? 0 : visit_directory(mark, request->key, entry->key);
    /*
     * The object hides a directory. List the parent directory to find old versions of the object
     * too.
     */
    if (request->verb == STORE_LOOKUP_EXACT_KEY) {
        const int r = queue_parent_listing(mark, request->key);

        return r < 0 ? r
                     : gc_graph_add_unsafe_object(mark, GC_UNSAFE_OBJECT_HIDES_DIRECTORY,
                                                  entry->key, entry->version_id);
    }
    const struct store_parsed_key parsed = store_key_parse(entry->key);
    if (parsed.kind == STORE_KEY_DIRECTORY)
        return mark->store->may_hide_directories
                   ? gc_graph_add_unsafe_object(mark, GC_UNSAFE_OBJECT_HIDES_DIRECTORY, entry->key,
                                                entry->version_id)
                   : 0;
    if (request->verb == STORE_LIST_VERSIONS)
        return count_object_version(mark, entry, &parsed);
    if (request->verb != STORE_LIST_RECURSIVE ||
        is_in_omitted_repository(mark, entry->key, &parsed))
        return 0;
    if (parsed.kind == STORE_KEY_OTHER)
        return record_other_entry(mark, entry, &parsed);
    if (parsed.kind == STORE_KEY_TAG_CURRENT_LINK)
        return record_tag(mark, entry, &parsed);
    return parsed.kind == STORE_KEY_BLOB_DATA ? record_blob_data(mark, entry, &parsed)
                                              : record_link(mark, entry, &parsed);
}

/*
 * Handles an empty listing by listing the parent directory. MinIO lists a directory as empty if an
 * object has the same name, and only the parent's listing shows that object. Objects further up the
 * path have no effect.
 */
static int handle_empty_listing(void *owner, const struct store_request *request)
{
    struct gc_mark_state *mark = owner;

    if (request->verb == STORE_LIST_VERSIONS ||
        (request->verb == STORE_LIST_RECURSIVE && request->context))
        return 0;
    if (request->key[0] != '\0')
        return queue_parent_listing(mark, request->key);
    mark->is_root_listing_empty = true;
    return 0;
}

/*
 * Attaches a link to the blob that its content names. If the digest in the link's path is
 * different, records that digest as an alias of the blob.
 */

static int record_link_target(struct gc_mark_state *mark, struct gc_link_file *link,
                              struct gc_blob *target)
{
    struct gc_blob *alias = gc_graph_find_blob(mark, store_key_parse(link->key).digest);

    target->written_ns = MAX(target->written_ns, link->blob->written_ns);
    target->is_written_during_gc |= link->blob->is_written_during_gc;
    target->is_manifest |= link->kind == STORE_KEY_REVISION_LINK;
    gc_graph_attach_link(link, target);
    if (alias == target || alias->alias_target == target)
        return 0;
    if (!alias->alias_target)
        alias->alias_target = target;
    return gc_graph_add_reference(mark, alias, target, STORE_REFERENCE_DIGEST_ALIAS);
}

/*
 * Sets the manifest that a tag points to. The target counts as a manifest even without a revision
 * link, so a tagged image survives if a listing omits one of the two links.
 */
static void record_tag_target(struct gc_tag *tag, struct gc_blob *target)
{
    if (tag->target && tag->target != target)
        tag->target->was_tagged_during_gc = true;
    tag->target = target;
    target->is_manifest = true;
}

int gc_mark_resolve_tag(struct gc_mark_state *mark, struct gc_tag *tag, struct gc_blob *target)
{
    tag->unresolved_etag = NULL;
    if (!target)
        return queue_link_read(mark, &tag->current_link);
    tag->current_link.is_content_read = true;
    record_tag_target(tag, target);
    return 0;
}

static int handle_link_content(void *owner, const struct store_request *request, const char *bytes,
                               size_t length)
{
    struct gc_mark_state *mark = owner;
    struct gc_link_file *link = request->context;
    char digest[STORE_KEY_DIGEST_BYTES];

    link->read_failure = NULL;
    if (!bytes)
        link->fingerprint = 0; /* A client has deleted the link. */
    if (!bytes || length == 0)
        return 0; /* Ignore a missing or empty link: it is being written or is unusable. */
    link->is_content_read = true;
    if (!store_key_parse_digest(bytes, length, digest))
        return gc_graph_add_unsafe_object(mark, GC_UNSAFE_OBJECT_INVALID_LINK, link->key, "");
    struct gc_blob *target = gc_graph_add_blob(mark, digest);
    if (!target)
        return gc_graph_fail_no_memory(mark);
    if (link->kind != STORE_KEY_TAG_CURRENT_LINK)
        return record_link_target(mark, link, target);
    record_tag_target((struct gc_tag *)link, target);
    return 0;
}

int gc_mark_record_link_failure(void *owner, const struct store_request *request,
                                const struct store_read_failure *failure)
{
    struct gc_link_file *link = request->context;

    link->is_damaged = false;
    return gc_graph_copy_read_failure(owner, failure, &link->read_failure);
}

int gc_mark_run_listings(struct gc_mark_state *mark)
{
    return store_run_requests(
        mark->store, &(struct store_handlers){
                         .owner = mark,
                         .on_entry = handle_listing_entry,
                         .on_read = handle_link_content,
                         .on_read_error = mark->is_verifying ? gc_mark_record_link_failure : NULL,
                         .on_empty_listing = handle_empty_listing});
}

/* Copies the flags and links of an alias (such as a sha512 digest) to the blobs that it names. */
static void propagate_alias_to_target(struct gc_blob *alias)
{
    struct gc_blob *target = alias->alias_target;

    for (const struct gc_reference *ref = alias->references; ref; ref = ref->next) {
        ref->blob->is_manifest |= ref->kind == STORE_REFERENCE_DIGEST_ALIAS && alias->is_manifest;
        ref->blob->is_child_manifest |=
            ref->kind == STORE_REFERENCE_DIGEST_ALIAS && alias->is_child_manifest;
    }
    alias->is_manifest &= alias->content_state != GC_CONTENT_MISSING;
    if (store_key_is_sha256(alias->digest))
        return;
    /*
     * When a client mounts a blob by its alias digest, the registry writes a link that contains the
     * alias.
     */
    target->written_ns = MAX(target->written_ns, alias->written_ns);
    target->is_written_during_gc |= alias->is_written_during_gc;
    while (alias->links)
        gc_graph_attach_link(alias->links, target);
}

/*
 * Reads the links of digests that are referenced but have no data, because they may be aliases of
 * other blobs.
 */
static int resolve_digest_aliases(struct gc_mark_state *mark)
{
    int r = 0;

    for (const struct gc_blob *blob = mark->graph.blobs; blob; blob = blob->next) {
        if (blob->has_stored_data || blob->content_state == GC_CONTENT_VALID_MANIFEST ||
            !(blob->is_referenced || blob->is_manifest))
            continue;
        for (struct gc_link_file *link = blob->links; link && r == 0; link = link->next)
            r = link->fingerprint != 0 ? queue_link_read(mark, link) : 0;
    }
    if (r == 0)
        r = gc_mark_run_listings(mark);
    for (struct gc_blob *blob = mark->graph.blobs; blob; blob = blob->next)
        if (blob->alias_target)
            propagate_alias_to_target(blob);
    return r;
}

/* Context for the callback that records the references of one manifest. */

struct manifest_context {
    struct gc_mark_state *mark;
    struct gc_blob *manifest;
};

static int record_reference(void *owner, const char *digest, enum store_reference_kind kind)
{
    const struct manifest_context *manifest_context = owner;
    struct gc_blob *blob = gc_graph_add_blob(manifest_context->mark, digest);
    const int r =
        gc_graph_add_reference(manifest_context->mark, manifest_context->manifest, blob, kind);

    if (r < 0)
        return r;
    blob->is_referenced = true;
    blob->is_child_manifest |= kind == STORE_REFERENCE_CHILD_MANIFEST;
    /*
     * Read the child again: it may have been uploaded with this new index after an earlier read
     * found it absent.
     */
    if (kind == STORE_REFERENCE_CHILD_MANIFEST && blob->content_state == GC_CONTENT_MISSING &&
        !blob->is_manifest && manifest_context->mark->scan_number > 0)
        blob->content_state = GC_CONTENT_UNREAD;
    return 0;
}

int gc_mark_add_known_reference(struct gc_mark_state *mark, struct gc_blob *manifest,
                                const char *digest, enum store_reference_kind kind)
{
    return record_reference(&(struct manifest_context){mark, manifest}, digest, kind);
}

static int record_dependency(void *owner, const struct store_descriptor *descriptor)
{
    const struct manifest_context *context = owner;

    if (descriptor->kind == STORE_DESCRIPTOR_FOREIGN_LAYER)
        return 0;
    struct gc_blob *blob = gc_graph_add_blob(context->mark, descriptor->digest);
    struct gc_pull_dependency *dependency = gc_graph_allocate(context->mark, sizeof(*dependency));

    if (!blob || !dependency)
        return gc_graph_fail_no_memory(context->mark);
    *dependency = (struct gc_pull_dependency){context->manifest->dependencies, blob,
                                              descriptor->size_bytes, descriptor->kind};
    context->manifest->dependencies = dependency;
    return 0;
}

static bool starts_like_json(const char *bytes, size_t length)
{
    size_t i = 0;

    while (i < length && bytes[i] != '\0' && strchr(" \t\r\n", bytes[i]))
        i++;
    return i < length ? bytes[i] == '{' : length > 0;
}

static bool matches_digest(const struct gc_blob *blob, const char *bytes, size_t length)
{
    char hex[DIGEST_TEXT_BYTES];

    digest_compute(bytes, length, hex);
    return !store_key_is_sha256(blob->digest) ||
           strcmp(hex, blob->digest + strlen(STORE_KEY_SHA256_PREFIX)) == 0;
}

static int parse_manifest(struct manifest_context *manifest_context, const char *bytes,
                          size_t length)
{
    const int r = store_manifest_parse(bytes, length, record_reference, manifest_context);

    if (r == -ENOMEM)
        return r;
    const uint8_t defect = r == -ENOTSUP ? GC_CONTENT_UNKNOWN_FORMAT : GC_CONTENT_NOT_JSON;
    manifest_context->manifest->content_state = r == 0 ? GC_CONTENT_VALID_MANIFEST : defect;
    manifest_context->mark->manifest_count += r == 0;
    return r == 0 && manifest_context->mark->is_verifying
               ? store_manifest_list_descriptors(bytes, length, record_dependency, manifest_context)
               : 0;
}

static int handle_unreadable_manifest(void *owner, const struct store_request *request,
                                      const struct store_read_failure *failure)
{
    struct gc_blob *blob = request->context;

    (void)owner;
    (void)failure;
    blob->content_state = GC_CONTENT_UNREADABLE;
    return 0;
}

static int handle_manifest_content(void *owner, const struct store_request *request,
                                   const char *bytes, size_t length)
{
    struct manifest_context manifest_context = {owner, request->context};
    struct gc_blob *blob = manifest_context.manifest;

    if (!bytes)
        blob->content_state = GC_CONTENT_MISSING;
    else if (!blob->is_manifest && !starts_like_json(bytes, length))
        blob->content_state = GC_CONTENT_NOT_JSON;
    else if (request->verb == STORE_READ_FIRST_BYTES)
        return store_enqueue_blob_request(manifest_context.mark->store, STORE_READ, blob,
                                          blob->digest);
    else if (!matches_digest(blob, bytes, length))
        blob->content_state = GC_CONTENT_DIGEST_MISMATCH;
    else
        return parse_manifest(&manifest_context, bytes, length);
    return 0;
}

/*
 * Queues a read for each unread blob that may be a manifest. Returns the number of reads, or a
 * negative errno.
 */
static int queue_manifest_reads(struct gc_mark_state *mark)
{
    int count = 0;

    for (struct gc_blob *blob = mark->graph.blobs; blob; blob = blob->next) {
        if (blob->content_state != GC_CONTENT_UNREAD ||
            !(blob->is_manifest || blob->is_child_manifest ||
              (blob->signature_tags && blob->has_stored_data)))
            continue;
        if (blob->size_bytes > STORE_OBJECT_BYTES_MAX) {
            blob->content_state = GC_CONTENT_TOO_LARGE;
            continue;
        }
        const bool should_read_whole =
            blob->is_manifest ||
            (blob->has_stored_data && blob->size_bytes <= WHOLE_BLOB_READ_BYTES_MAX);
        const int r = store_enqueue_blob_request(
            mark->store, should_read_whole ? STORE_READ : STORE_READ_FIRST_BYTES, blob,
            blob->digest);
        if (r < 0)
            return r;
        count++;
    }
    return count;
}

/* Each iteration follows one more level of index children and aliases. */
int gc_mark_read_new_manifests(struct gc_mark_state *mark)
{
    const struct store_handlers handlers = {
        .owner = mark,
        .on_read = handle_manifest_content,
        .on_read_error = mark->is_verifying ? handle_unreadable_manifest : NULL};
    int r = queue_manifest_reads(mark);
    do {
        if (r >= 0)
            r = store_run_requests(mark->store, &handlers);
        if (r == 0)
            r = resolve_digest_aliases(mark);
        if (r == 0)
            r = queue_manifest_reads(mark);
    } while (r > 0);
    return r;
}

/* Pushing a missing manifest again restores its data without adding a revision directory. */
int gc_mark_read_manifests(struct gc_mark_state *mark)
{
    for (struct gc_blob *blob = mark->graph.blobs; blob; blob = blob->next)
        if (blob->is_manifest && blob->content_state == GC_CONTENT_MISSING)
            blob->content_state = GC_CONTENT_UNREAD;
    return gc_mark_read_new_manifests(mark);
}

/*
 * Queues a check for an object whose key equals the path `directory`. MinIO spreads keys over
 * erasure sets (groups of drives), and such an object hides those keys below `directory` that are
 * in the same set. With several sets the listing is incomplete but not empty, so
 * handle_empty_listing() would not notice.
 */
static int queue_hidden_directory_check(struct store *store, const char *directory)
{
    return store->is_minio ? store_enqueue(store, STORE_LOOKUP_EXACT_KEY, NULL, "%.*s",
                                           (int)strlen(directory) - 1, directory)
                           : 0;
}

static int check_root_directory_not_hidden(struct gc_mark_state *mark)
{
    return mark->is_root_listing_empty && mark->blob_count > 0
               ? gc_graph_add_unsafe_object(mark, GC_UNSAFE_OBJECT_HIDES_DIRECTORY, "", "")
               : 0;
}

/*
 * Returns true if one recursive listing is cheaper than a scan directory by directory. A versioned
 * bucket still lists the directories of emptied repositories, and scanning each of those costs
 * several requests. On MinIO, a recursive listing visits those directories too.
 */
static bool is_recursive_list_cheaper(const struct gc_mark_state *mark)
{
    const uint64_t empty_repository_count =
        mark->repository_count - mark->nonempty_repository_count;

    /* The requests for one repository count as one page, because only they can run in parallel. */
    if (mark->store->kind->reads_whole_pages)
        return mark->link_count / KEYS_PER_PAGE < mark->repository_count;
    return !mark->store->is_minio && mark->object_version_count > 0 &&
           empty_repository_count * LIST_REQUESTS_PER_REPOSITORY * REQUEST_COST_IN_LISTED_KEYS >
               mark->object_version_count;
}

uint64_t gc_mark_get_listing_cost_in_keys(const struct gc_mark_state *mark)
{
    return mark->store->kind->reads_whole_pages ? KEYS_PER_PAGE : REQUEST_COST_IN_LISTED_KEYS;
}

int gc_mark_queue_directory_listing(struct gc_mark_state *mark, const char *directory)
{
    const int r = queue_recursive_listing(mark->store, directory);

    return r < 0 ? r : queue_hidden_directory_check(mark->store, directory);
}

int gc_mark_list_all(struct gc_mark_state *mark)
{
    mark->arena = arena_new();
    int r = mark->arena ? queue_recursive_listing(mark->store, STORE_KEY_REPOSITORIES_DIR)
                        : gc_graph_fail_no_memory(mark);
    if (r == 0)
        r = queue_recursive_listing(mark->store, STORE_KEY_BLOBS_DIR);
    if (r == 0)
        r = queue_hidden_directory_check(mark->store, STORE_KEY_REPOSITORIES_DIR);
    if (r == 0)
        r = queue_hidden_directory_check(mark->store, STORE_KEY_BLOBS_DIR);
    if (r == 0)
        r = gc_mark_run_listings(mark);
    if (r == 0)
        r = check_root_directory_not_hidden(mark);
    mark->use_recursive_listing = is_recursive_list_cheaper(mark);
    return r;
}

int gc_mark_scan_all(struct gc_mark_state *mark)
{
    const int r = gc_mark_list_all(mark);

    return r < 0 ? r : gc_mark_read_manifests(mark);
}

int gc_mark_add_known_link(struct gc_mark_state *mark, const char *key, struct gc_blob *target,
                           struct gc_link_file **ret_link)
{
    const struct store_parsed_key parsed = store_key_parse(key);
    struct gc_tag *tag =
        parsed.kind == STORE_KEY_TAG_CURRENT_LINK ? gc_graph_add_tag(mark, key, &parsed) : NULL;

    if (parsed.kind == STORE_KEY_TAG_CURRENT_LINK)
        *ret_link = tag ? &tag->current_link : NULL;
    else
        *ret_link = gc_graph_add_link(mark, key, &parsed);
    if (!*ret_link)
        return gc_graph_fail_no_memory(mark);
    if (tag && !tag->target)
        record_tag_target(tag, target);
    return tag || (*ret_link)->is_content_read ? 0 : record_link_target(mark, *ret_link, target);
}

int gc_mark_add_known_manifest(struct gc_mark_state *mark, struct gc_blob *blob,
                               const char *content)
{
    if (!matches_digest(blob, content, strlen(content)))
        return -EBADMSG;
    blob->is_manifest = true;
    blob->size_bytes = strlen(content);
    return blob->content_state == GC_CONTENT_VALID_MANIFEST
               ? 0
               : parse_manifest(&(struct manifest_context){mark, blob}, content, strlen(content));
}

/* A repository that is being removed is listed whole, because any new link revives it. */
static int queue_watched_listings(struct gc_mark_state *mark, struct gc_repository *repository)
{
    const bool lists_tags = repository->entry || mark->depth != GC_RESCAN_MANIFESTS;
    const int r = store_enqueue(mark->store, STORE_LIST_RECURSIVE, NULL, "%s%s", repository->prefix,
                                lists_tags ? STORE_KEY_MANIFESTS_DIR : STORE_KEY_REVISIONS_DIR);

    repository->last_full_listing_scan = mark->scan_number;
    return r < 0 || !repository->entry
               ? r
               : store_enqueue(mark->store, STORE_LIST_RECURSIVE, NULL, "%s" STORE_KEY_LAYERS_DIR,
                               repository->prefix);
}

int gc_mark_queue_link_listing(struct gc_mark_state *mark, const char *link_key)
{
    return store_enqueue(mark->store, STORE_LIST_RECURSIVE, mark, "%.*s",
                         (int)(strlen(link_key) - strlen("link")), link_key);
}

int gc_mark_queue_tag_listing(struct gc_mark_state *mark, const struct gc_tag *tag)
{
    const char *key = tag->current_link.key;

    return store_enqueue(mark->store, STORE_LIST_RECURSIVE, mark, "%.*s",
                         (int)(strlen(key) - strlen("current/link")), key);
}

int gc_mark_queue_blob_listing(struct gc_mark_state *mark, const struct gc_blob *blob)
{
    const char *hex = strchr(blob->digest, ':') + 1;

    return store_enqueue(mark->store, STORE_LIST_RECURSIVE, mark,
                         STORE_KEY_BLOBS_DIR "sha256/%.2s/%s/", hex, hex);
}

/* A client can delete a link and push it again during one listing, but hardly during two. */
static int handle_link_missing_from_listing(void *owner, const struct store_request *request,
                                            const char *bytes, size_t length)
{
    struct gc_mark_state *mark = owner;
    struct gc_link_file *link = request->context;

    (void)length;
    if (bytes && link->is_unlisted)
        return err_set(mark->store->err, EBADMSG,
                       "the storage returned an incomplete listing that omits %s", link->key);
    link->is_unlisted = bytes != NULL;
    mark->has_unlisted_link |= link->is_unlisted;
    if (!bytes)
        link->fingerprint = 0;
    return 0;
}

/*
 * Reads the known revision links that the last listing omitted. If one still exists, the listing may
 * have omitted a new link too.
 */
static int check_links_missing_from_listing(struct gc_mark_state *mark)
{
    const struct store_handlers handlers = {.owner = mark,
                                            .on_read = handle_link_missing_from_listing};
    int r = 0;

    for (const struct gc_blob *blob = mark->graph.blobs; blob; blob = blob->next) {
        for (struct gc_link_file *link = blob->links; link && r == 0; link = link->next) {
            if (link->last_seen_scan_number == mark->scan_number)
                link->is_unlisted = false;
            else if (gc_plan_is_revision_link(link))
                r = store_enqueue(mark->store, STORE_READ, link, "%s", link->key);
        }
    }
    return r < 0 ? r : store_run_requests(mark->store, &handlers);
}

static bool has_unresolved_digest_alias(const struct gc_mark_state *mark)
{
    for (const struct gc_blob *blob = mark->graph.blobs; blob; blob = blob->next)
        if (blob->is_referenced && !blob->alias_target && !store_key_is_sha256(blob->digest) &&
            store_key_is_supported_digest(blob->digest))
            return true;
    return false;
}

static int rescan_repositories(struct gc_mark_state *mark)
{
    int r =
        mark->use_recursive_listing
            ? queue_recursive_listing(mark->store, STORE_KEY_REPOSITORIES_DIR)
            : store_enqueue(mark->store, STORE_LIST_ONE_LEVEL, NULL, STORE_KEY_REPOSITORIES_DIR);

    mark->scan_number++;
    mark->has_unlisted_link = false;
    for (struct gc_repository *each = mark->graph.repositories; each && r == 0; each = each->next)
        r = each->is_watched && !mark->use_recursive_listing ? queue_watched_listings(mark, each)
                                                             : 0;
    if (r == 0)
        r = queue_hidden_directory_check(mark->store, STORE_KEY_REPOSITORIES_DIR);
    if (r == 0)
        r = gc_mark_run_listings(mark);
    if (r == 0)
        r = check_root_directory_not_hidden(mark);
    /*
     * Skip this check if an unsafe object was found: such an object can hide links from listings,
     * and it is reported as a problem itself.
     */
    if (r == 0 && !mark->unsafe_objects)
        r = check_links_missing_from_listing(mark);
    return r < 0 ? r : gc_mark_read_manifests(mark);
}

int gc_mark_rescan(struct gc_mark_state *mark, enum gc_rescan_depth depth)
{
    mark->depth = depth;
    for (;;) {
        const int r = rescan_repositories(mark);
        /* An unknown digest other than a sha256 may be an alias of a garbage blob. */
        const bool must_list_aliases =
            !mark->must_list_non_sha256_links && has_unresolved_digest_alias(mark);

        if (r < 0 || !(must_list_aliases || mark->has_unlisted_link))
            return r;
        mark->must_list_non_sha256_links |= must_list_aliases;
    }
}

int gc_mark_recheck_deleted_blobs(struct gc_mark_state *mark)
{
    int r = 0;

    for (const struct gc_blob *blob = mark->graph.blobs; blob && r == 0; blob = blob->next)
        if (blob->is_deleted && blob->must_keep && !blob->has_stored_data)
            r = gc_mark_queue_blob_listing(mark, blob);
    return r < 0 ? r : gc_mark_run_listings(mark);
}
