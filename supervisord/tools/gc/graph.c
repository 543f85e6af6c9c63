/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/graph.h"

#include <errno.h>
#include <search.h>
#include <stdio.h>
#include <string.h>

#include "base/strbuf.h"

/*
 * Maximum number of blobs, links and unsafe objects in the in-memory graph. A graph of this size
 * takes several gigabytes. The limit keeps an endless listing from exhausting the machine's memory.
 */
#define GRAPH_NODES_MAX 20000000

static int compare_strings(const void *a, const void *b)
{
    return strcmp(a, b);
}

/*
 * Compares two links, repositories or uploads by their path string, which is the first member of
 * these structs.
 */
static int compare_by_path(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static void free_nothing(void *node)
{
    (void)node;
}

void gc_graph_destroy_tree(void *tree)
{
    tdestroy(tree, free_nothing);
}

int gc_graph_fail_no_memory(const struct gc_mark_state *mark)
{
    return err_set(mark->store->err, ENOMEM,
                   "out of memory, or the storage has more than %d objects", GRAPH_NODES_MAX);
}

void *gc_graph_allocate(const struct gc_mark_state *mark, size_t size_bytes)
{
    return mark->blob_count + mark->link_count + mark->unsafe_object_count +
                       mark->repository_count + mark->upload_count <
                   GRAPH_NODES_MAX
               ? arena_allocate(mark->arena, 1, size_bytes)
               : NULL;
}

struct gc_blob *gc_graph_find_blob(const struct gc_mark_state *mark, const char *digest)
{
    char *const *tree_node = tfind(digest, &mark->blob_tree, compare_strings);

    return tree_node ? (void *)(*tree_node - offsetof(struct gc_blob, digest)) : NULL;
}

static void *find_by_key(void *const *tree, const char *key)
{
    void *const *tree_node = tfind(&key, tree, compare_by_path);

    return tree_node ? *tree_node : NULL;
}

struct gc_link_file *gc_graph_find_link(const struct gc_mark_state *mark, const char *key)
{
    return find_by_key(&mark->link_tree, key);
}

struct gc_tag *gc_graph_find_tag(const struct gc_mark_state *mark, const char *repository,
                                 const char *name)
{
    char key[STORE_KEY_BYTES];

    return strbuf_format_exact(key, sizeof(key),
                               STORE_KEY_REPOSITORIES_DIR "%s/" STORE_KEY_TAGS_DIR
                                                          "%s/current/link",
                               repository, name) == 0
               ? find_by_key(&mark->link_tree, key)
               : NULL;
}

struct gc_blob *gc_graph_add_blob(struct gc_mark_state *mark, const char *digest)
{
    struct gc_blob *blob = gc_graph_find_blob(mark, digest);
    const size_t size_bytes = strlen(digest) + 1;

    if (blob || !(blob = gc_graph_allocate(mark, sizeof(*blob) + size_bytes)))
        return blob;
    memcpy(blob->digest, digest, size_bytes);
    blob->next = mark->graph.blobs;
    mark->graph.blobs = blob;
    mark->blob_count++;
    return tsearch(blob->digest, &mark->blob_tree, compare_strings) ? blob : NULL;
}

struct gc_repository *gc_graph_add_repository(struct gc_mark_state *mark, const char *key,
                                              size_t length)
{
    char prefix[STORE_KEY_BYTES];

    snprintf(prefix, sizeof(prefix), "%.*s", (int)length, key);
    struct gc_repository *repository = find_by_key(&mark->repository_tree, prefix);
    if (repository)
        return repository;
    repository = gc_graph_allocate(mark, sizeof(*repository));
    if (!repository || !(repository->prefix = arena_strdup(mark->arena, prefix)))
        return NULL;
    prefix[strlen(prefix) - 1] = '\0';
    repository->name = arena_strdup(mark->arena, prefix + strlen(STORE_KEY_REPOSITORIES_DIR));
    repository->next = mark->graph.repositories;
    mark->graph.repositories = repository;
    mark->repository_count++;
    return repository->name && tsearch(repository, &mark->repository_tree, compare_by_path)
               ? repository
               : NULL;
}

struct gc_upload *gc_graph_find_upload(const struct gc_mark_state *mark, const char *key,
                                       size_t length)
{
    char prefix[STORE_KEY_BYTES];

    snprintf(prefix, sizeof(prefix), "%.*s", (int)length, key);
    return find_by_key(&mark->upload_tree, prefix);
}

struct gc_upload *gc_graph_add_upload(struct gc_mark_state *mark, struct gc_repository *repository,
                                      const char *key, size_t length)
{
    char prefix[STORE_KEY_BYTES];

    snprintf(prefix, sizeof(prefix), "%.*s", (int)length, key);
    struct gc_upload *upload = find_by_key(&mark->upload_tree, prefix);
    if (upload)
        return upload;
    upload = gc_graph_allocate(mark, sizeof(*upload));
    if (!upload || !(upload->prefix = arena_strdup(mark->arena, prefix)))
        return NULL;
    upload->repository = repository;
    upload->next = mark->graph.uploads;
    mark->graph.uploads = upload;
    repository->upload_count++;
    mark->upload_count++;
    return tsearch(upload, &mark->upload_tree, compare_by_path) ? upload : NULL;
}

static struct gc_link_file *create_link(struct gc_mark_state *mark, const char *key,
                                        const struct store_parsed_key *parsed,
                                        enum store_key_kind kind)
{
    struct gc_link_file *link = gc_graph_allocate(
        mark, kind == STORE_KEY_TAG_CURRENT_LINK ? sizeof(struct gc_tag) : sizeof(*link));

    if (!link || !(link->key = arena_strdup(mark->arena, key)) ||
        !(link->repository = gc_graph_add_repository(mark, key, parsed->repo_prefix_length)))
        return NULL;
    link->kind = (uint8_t)kind;
    link->next_in_repository = link->repository->links;
    link->repository->links = link;
    if (kind == STORE_KEY_REVISION_LINK && link->repository->revision_count++ == 0)
        mark->nonempty_repository_count++;
    mark->link_count++;
    return tsearch(link, &mark->link_tree, compare_by_path) ? link : NULL;
}

struct gc_tag *gc_graph_add_tag(struct gc_mark_state *mark, const char *key,
                                const struct store_parsed_key *parsed)
{
    char current_link_key[STORE_KEY_BYTES], signed_digest[STORE_KEY_DIGEST_BYTES];

    snprintf(current_link_key, sizeof(current_link_key), "%.*s/current/link",
             (int)(parsed->tag_offset + parsed->tag_length), key);
    struct gc_tag *tag = find_by_key(&mark->link_tree, current_link_key);
    if (tag || !(tag = (struct gc_tag *)create_link(mark, current_link_key, parsed,
                                                    STORE_KEY_TAG_CURRENT_LINK)))
        return tag;
    tag->next = mark->graph.tags;
    mark->graph.tags = tag;
    if (!store_key_parse_signature_tag(key + parsed->tag_offset, parsed->tag_length, signed_digest))
        return tag;
    tag->signed_blob = gc_graph_add_blob(mark, signed_digest);
    if (!tag->signed_blob)
        return NULL;
    tag->next_signature_tag = tag->signed_blob->signature_tags;
    tag->signed_blob->signature_tags = tag;
    return tag;
}

void gc_graph_attach_link(struct gc_link_file *link, struct gc_blob *blob)
{
    if (link->blob) {
        struct gc_link_file **slot = &link->blob->links;

        while (*slot != link)
            slot = &(*slot)->next;
        *slot = link->next;
    }
    link->blob = blob;
    link->next = blob->links;
    blob->links = link;
}

struct gc_link_file *gc_graph_add_link(struct gc_mark_state *mark, const char *key,
                                       const struct store_parsed_key *parsed)
{
    struct gc_link_file *link = find_by_key(&mark->link_tree, key);

    if (link)
        return link;
    struct gc_blob *blob = gc_graph_add_blob(mark, parsed->digest);
    if (!blob || !(link = create_link(mark, key, parsed, parsed->kind)))
        return NULL;
    gc_graph_attach_link(link, blob);
    if (parsed->kind != STORE_KEY_TAG_HISTORY_LINK)
        return link;
    struct gc_tag *tag = gc_graph_add_tag(mark, key, parsed);
    struct gc_tag_history_entry *history = gc_graph_allocate(mark, sizeof(*history));
    if (!tag || !history)
        return NULL;
    *history = (struct gc_tag_history_entry){link, tag->history};
    tag->history = history;
    return link;
}

int gc_graph_add_reference(struct gc_mark_state *mark, struct gc_blob *from, struct gc_blob *to,
                           enum store_reference_kind kind)
{
    struct gc_reference *ref = gc_graph_allocate(mark, sizeof(*ref));

    if (!ref || !to)
        return gc_graph_fail_no_memory(mark);
    *ref = (struct gc_reference){from->references, to, kind};
    from->references = ref;
    return 0;
}

int gc_graph_add_unsafe_object(struct gc_mark_state *mark, enum gc_unsafe_object_reason reason,
                               const char *key, const char *version_id)
{
    struct gc_unsafe_object *unsafe_object = gc_graph_allocate(mark, sizeof(*unsafe_object));

    if (!unsafe_object || !(unsafe_object->key = arena_strdup(mark->arena, key)) ||
        !(unsafe_object->version_id = arena_strdup(mark->arena, version_id)))
        return gc_graph_fail_no_memory(mark);
    unsafe_object->reason = reason;
    unsafe_object->next = mark->unsafe_objects;
    mark->unsafe_objects = unsafe_object;
    mark->unsafe_object_count++;
    return 0;
}

int gc_graph_copy_read_failure(const struct gc_mark_state *mark,
                               const struct store_read_failure *failure,
                               struct store_read_failure **ret_copy)
{
    *ret_copy = gc_graph_allocate(mark, sizeof(*failure));
    if (!*ret_copy)
        return gc_graph_fail_no_memory(mark);
    **ret_copy = *failure;
    return 0;
}

void gc_graph_fini(struct gc_mark_state *mark)
{
    gc_graph_destroy_tree(mark->blob_tree);
    gc_graph_destroy_tree(mark->link_tree);
    gc_graph_destroy_tree(mark->repository_tree);
    gc_graph_destroy_tree(mark->upload_tree);
    arena_free(mark->arena);
}
