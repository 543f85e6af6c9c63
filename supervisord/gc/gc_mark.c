/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/gc/gc_mark.h"

#include <errno.h>
#include <search.h>
#include <stdio.h>
#include <string.h>

#include <sodium.h>

#include "base/integer.h"
#include "supervisord/gc/gc_manifest.h"

/* Some gigabytes: a list without an end must not take all memory of the node. */
#define KEYS_MAX 20000000

static int compare_texts(const void *a, const void *b)
{
    return strcmp(a, b);
}

static int compare_links(const void *a, const void *b)
{
    return strcmp(((const struct gc_link *)a)->key, ((const struct gc_link *)b)->key);
}

static void leave_to_arena(void *node)
{
    (void)node;
}

static int no_memory(const struct gc_mark *mark)
{
    return err_set(mark->store->err, ENOMEM, "out of memory, or more than %d keys", KEYS_MAX);
}

static void *allocate(const struct gc_mark *mark, size_t size_bytes)
{
    return mark->blob_count + mark->link_count < KEYS_MAX
               ? arena_allocate(mark->arena, 1, size_bytes)
               : NULL;
}

struct gc_blob *gc_mark_find(const struct gc_mark *mark, const char *digest)
{
    void *const *found = tfind(digest, &mark->blob_tree, compare_texts);

    return found ? *found : NULL;
}

/* Finds or makes it. NULL: no memory. */
static struct gc_blob *blob_of(struct gc_mark *mark, const char *digest)
{
    struct gc_blob *blob = gc_mark_find(mark, digest);

    if (blob || !(blob = allocate(mark, sizeof(*blob))))
        return blob;
    memcpy(blob->digest, digest, sizeof(blob->digest));
    blob->next = mark->blobs;
    mark->blobs = blob;
    mark->blob_count++;
    return tsearch(blob, &mark->blob_tree, compare_texts) ? blob : NULL;
}

static struct gc_link *find_link(const struct gc_mark *mark, const char *key)
{
    void *const *found = tfind(&(struct gc_link){.key = key}, &mark->link_tree, compare_links);

    return found ? *found : NULL;
}

/* Finds or makes it; that of a tag belongs to no blob. NULL: no memory. */
static struct gc_link *link_of(struct gc_mark *mark, const char *key, struct gc_blob *blob)
{
    struct gc_link *link = find_link(mark, key);

    if (link)
        return link;
    link = allocate(mark, sizeof(*link));
    if (!link || !(link->key = arena_text(mark->arena, key)))
        return NULL;
    if (blob) {
        link->blob = blob;
        link->next = blob->links;
        blob->links = link;
    }
    mark->link_count++;
    return tsearch(link, &mark->link_tree, compare_links) ? link : NULL;
}

/* Lists. */

/* Returns whether the link is new, or was written again. */
static bool restamp(struct gc_mark *mark, struct gc_link *link, const struct gc_store_entry *entry)
{
    uint8_t key[crypto_shorthash_KEYBYTES] = {0}, hash[crypto_shorthash_BYTES];

    integer_put(key, sizeof(entry->written_ns), (uint64_t)entry->written_ns);
    crypto_shorthash(hash, (const uint8_t *)entry->version, strlen(entry->version), key);
    const uint64_t stamp = integer_get(hash, sizeof(hash)) | 1;
    if (stamp == link->stamp)
        return false;
    link->stamp = stamp;
    link->is_read = false;
    if (entry->written_ns >= mark->newest_ns) {
        mark->newest = link->key;
        mark->newest_ns = entry->written_ns;
    }
    return true;
}

static int take_tag(struct gc_mark *mark, const struct gc_store_entry *entry)
{
    struct gc_link *link = link_of(mark, entry->key, NULL);

    if (!link)
        return no_memory(mark);
    (void)restamp(mark, link, entry);
    return link->is_read ? 0 : gc_store_add(mark->store, GC_STORE_READ, link, "%s", link->key);
}

static int take_object(struct gc_mark *mark, const struct gc_store_entry *entry)
{
    const struct gc_key key = gc_key_parse(entry->key);

    if (key.kind == GC_KEY_OTHER)
        return 0;
    if (key.kind == GC_KEY_UNKNOWN)
        return err_set(mark->store->err, EPROTO, "a key in the store is not understood: %.200s",
                       entry->key);
    if (key.kind == GC_KEY_TAG)
        return take_tag(mark, entry);
    struct gc_blob *blob = blob_of(mark, key.digest);
    if (!blob)
        return no_memory(mark);
    if (entry->written_ns > blob->written_ns)
        blob->written_ns = entry->written_ns;
    if (key.kind == GC_KEY_DATA) {
        blob->is_stored = true;
        blob->size_bytes = entry->size_bytes;
        return 0;
    }
    struct gc_link *link = link_of(mark, entry->key, blob);
    if (!link)
        return no_memory(mark);
    blob->is_fresh |= restamp(mark, link, entry) && mark->update > 0;
    link->is_revision = key.kind == GC_KEY_REVISION;
    link->update = mark->update;
    blob->is_manifest |= link->is_revision;
    return 0;
}

/*
 * An update walks down to the folders of the manifests and looks into new ones only: that is several
 * times faster than a list of their links, and passes by the links of layers.
 */
static int take_folder(struct gc_mark *mark, const char *above, const char *key)
{
    const char *name = key + strlen(above);
    char link_key[GC_KEY_BYTES + sizeof("link")];

    if (name[0] == '\0' || name[strlen(name) - 1] != '/')
        return 0;
    if (strstr(above, "/" GC_KEY_REVISIONS)) {
        snprintf(link_key, sizeof(link_key), "%slink", key);
        struct gc_link *link = find_link(mark, link_key);
        if (!link || link->stamp == 0 || (mark->is_closed && link->blob->is_chosen))
            return gc_store_add(mark->store, GC_STORE_LIST, NULL, "%s", key);
        link->update = mark->update;
        return 0;
    }
    if (strcmp(name, GC_KEY_MANIFESTS) == 0)
        return gc_store_add(mark->store, GC_STORE_FOLDERS, NULL, "%s" GC_KEY_REVISIONS, above);
    return name[0] == '_' ? 0 : gc_store_add(mark->store, GC_STORE_FOLDERS, NULL, "%s", key);
}

static int handle_listed(void *owner, const struct gc_store_request *request,
                         const struct gc_store_entry *entry)
{
    return request->verb == GC_STORE_FOLDERS ? take_folder(owner, request->key, entry->key)
                                             : take_object(owner, entry);
}

/* A tag makes its blob a manifest by itself, so a list must lack two keys to lose a tagged image. */
static int handle_tag(void *owner, const struct gc_store_request *request, const char *bytes,
                      size_t length_bytes)
{
    struct gc_mark *mark = owner;
    struct gc_link *link = request->about;
    char digest[DIGEST_TEXT_BYTES];

    if ((!bytes || length_bytes == 0) && !mark->is_closed)
        return 0; /* a client deletes or writes it just now */
    if (!bytes || !gc_key_digest(bytes, length_bytes, digest))
        return err_set(mark->store->err, EPROTO, "%.180s is listed, but holds no sha256 digest",
                       link->key);
    struct gc_blob *blob = blob_of(mark, digest);
    if (!blob)
        return no_memory(mark);
    link->is_read = blob->is_tagged = blob->is_manifest = true;
    return 0;
}

static int run_lists(struct gc_mark *mark)
{
    return gc_store_run(mark->store, &(struct gc_store_handlers){mark, handle_listed, handle_tag});
}

/* Manifests. */

struct reading {
    struct gc_mark *mark;
    struct gc_blob *manifest;
};

static int take_name(void *owner, const char *digest, bool is_subject)
{
    const struct reading *reading = owner;
    struct gc_name *name = allocate(reading->mark, sizeof(*name));
    struct gc_blob *blob = blob_of(reading->mark, digest);

    if (!name || !blob)
        return -ENOMEM;
    *name = (struct gc_name){reading->manifest->names, blob, is_subject};
    reading->manifest->names = name;
    return 0;
}

/* Names it as a client would, so that an operator can look at it or delete it. */
static int refuse_manifest(const struct gc_mark *mark, const struct gc_blob *manifest,
                           const char *why)
{
    const size_t skipped = strlen(GC_KEY_REPOSITORIES);
    const char *key = manifest->links ? manifest->links->key : GC_KEY_REPOSITORIES;
    const size_t end = gc_key_parse(key).repository_bytes;

    return err_set(mark->store->err, EPROTO, "manifest %.*s@sha256:%s %s",
                   end > skipped ? (int)(end - skipped - 1) : 0, key + skipped, manifest->digest,
                   why);
}

static int handle_manifest(void *owner, const struct gc_store_request *request, const char *bytes,
                           size_t length_bytes)
{
    struct reading reading = {owner, request->about};
    struct gc_blob *manifest = reading.manifest;
    char digest[DIGEST_TEXT_BYTES];
    struct err why;

    /*
     * An old link without data, as list and read agree, is no image, unless gc_mark_check_tagged() finds
     * a tag. Each update asks for it again.
     */
    if (!bytes && !manifest->is_stored && !manifest->is_fresh)
        return 0;
    if (!bytes)
        return refuse_manifest(owner, manifest, "is listed, but cannot be found");
    digest_of(bytes, length_bytes, digest);
    if (strcmp(digest, manifest->digest) != 0)
        return refuse_manifest(owner, manifest,
                               "does not match its digest: it is damaged, or of schema 1");
    if (gc_manifest_read(bytes, length_bytes, take_name, &reading, &why) < 0)
        return refuse_manifest(owner, manifest, why.text);
    manifest->is_read = true;
    reading.mark->manifest_count++;
    return 0;
}

static int read_manifests(struct gc_mark *mark)
{
    int failed = 0;

    for (struct gc_blob *blob = mark->blobs; blob && failed == 0; blob = blob->next)
        if (blob->is_manifest && !blob->is_read)
            failed = gc_store_add(mark->store, GC_STORE_READ, blob,
                                  GC_KEY_BLOBS "sha256/%.2s/%s/data", blob->digest, blob->digest);
    return failed < 0 ? failed
                      : gc_store_run(mark->store,
                                     &(struct gc_store_handlers){mark, NULL, handle_manifest});
}

int gc_mark_all(struct gc_mark *mark)
{
    mark->arena = arena_new();
    if (!mark->arena)
        return no_memory(mark);
    int failed = gc_store_add(mark->store, GC_STORE_LIST, NULL, GC_KEY_REPOSITORIES);
    if (failed == 0)
        failed = gc_store_add(mark->store, GC_STORE_LIST, NULL, GC_KEY_BLOBS);
    if (failed == 0)
        failed = run_lists(mark);
    if (failed == 0 && mark->blob_count > 0 && mark->link_count == 0)
        return err_set(mark->store->err, EPROTO,
                       "the store lists blobs but no repository, as if a part of it were missing");
    return failed < 0 ? failed : read_manifests(mark);
}

/* Queue a list of the manifests and tags of each repository that has this one, unless it is queued. */
static int list_homes(struct gc_mark *mark, const struct gc_blob *manifest, void **queued)
{
    char home[GC_KEY_BYTES];

    for (const struct gc_link *link = manifest->links; link; link = link->next) {
        snprintf(home, sizeof(home), "%.*s" GC_KEY_MANIFESTS,
                 (int)gc_key_parse(link->key).repository_bytes, link->key);
        if (tfind(home, queued, compare_texts))
            continue;
        const char *kept = arena_text(mark->arena, home);
        if (!kept || !tsearch(kept, queued, compare_texts) ||
            gc_store_add(mark->store, GC_STORE_LIST, NULL, "%s", home) < 0)
            return no_memory(mark);
    }
    return 0;
}

static int handle_unlisted(void *owner, const struct gc_store_request *request, const char *bytes,
                           size_t length_bytes)
{
    const struct gc_mark *mark = owner;
    struct gc_link *link = request->about;

    (void)length_bytes;
    if (bytes && mark->is_closed)
        return err_set(mark->store->err, EBADMSG, "the store's list is not whole: it lacks %.200s",
                       link->key);
    if (!bytes)
        link->stamp = 0;
    return 0;
}

/* A list that lacks a known manifest may lack a new one, too, unless a client has deleted that. */
static int check_unlisted(struct gc_mark *mark)
{
    int failed = 0;

    for (const struct gc_blob *blob = mark->blobs; blob; blob = blob->next)
        for (struct gc_link *link = blob->links; link && failed == 0; link = link->next)
            if (link->is_revision && link->stamp != 0 && link->update != mark->update)
                failed = gc_store_add(mark->store, GC_STORE_READ, link, "%s", link->key);
    return failed < 0 ? failed
                      : gc_store_run(mark->store,
                                     &(struct gc_store_handlers){mark, NULL, handle_unlisted});
}

int gc_mark_update(struct gc_mark *mark, bool is_closed)
{
    void *queued = NULL;
    int failed = gc_store_add(mark->store, GC_STORE_FOLDERS, NULL, GC_KEY_REPOSITORIES);

    mark->update++;
    mark->is_closed = is_closed;
    mark->newest = NULL;
    mark->newest_ns = 0;
    for (const struct gc_blob *blob = mark->blobs; blob && failed == 0; blob = blob->next)
        if (!is_closed && blob->is_manifest && blob->is_garbage)
            failed = list_homes(mark, blob, &queued);
    tdestroy(queued, leave_to_arena);
    if (failed == 0)
        failed = run_lists(mark);
    if (failed == 0)
        failed = check_unlisted(mark);
    return failed < 0 ? failed : read_manifests(mark);
}

int gc_mark_check_tagged(const struct gc_mark *mark)
{
    for (const struct gc_blob *blob = mark->blobs; blob; blob = blob->next)
        if (blob->is_manifest && !blob->is_read && !blob->is_untagged)
            return refuse_manifest(
                mark, blob, "has no data, but a tag leads to it; push it again, or move that tag");
    return 0;
}

static bool is_missed(const struct gc_blob *blob)
{
    return blob->is_deleted && blob->is_needed && !blob->is_stored;
}

int gc_mark_audit(struct gc_mark *mark)
{
    int failed = 0;

    for (const struct gc_blob *blob = mark->blobs; blob && failed == 0; blob = blob->next)
        if (is_missed(blob))
            failed = gc_store_add(mark->store, GC_STORE_LIST, NULL, GC_KEY_BLOBS "sha256/%.2s/%s/",
                                  blob->digest, blob->digest);
    if (failed == 0)
        failed = run_lists(mark);
    for (const struct gc_blob *blob = mark->blobs; blob && failed == 0; blob = blob->next)
        for (const struct gc_name *name = blob->names; name && failed == 0; name = name->next)
            if (is_missed(name->blob))
                failed = refuse_manifest(
                    mark, blob,
                    "is new and names a deleted blob: a writer was not closed; push that image again");
    return failed;
}

void gc_mark_fini(struct gc_mark *mark)
{
    tdestroy(mark->blob_tree, leave_to_arena);
    tdestroy(mark->link_tree, leave_to_arena);
    arena_free(mark->arena);
}
