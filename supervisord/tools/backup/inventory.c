/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/backup/inventory.h"

#include <search.h>
#include <stdio.h>
#include <string.h>

#include "supervisord/tools/gc/graph.h"

void backup_inventory_fini(struct backup_inventory *inventory)
{
    gc_graph_destroy_tree(inventory->blob_tree);
    gc_graph_destroy_tree(inventory->names.tree);
    gc_graph_destroy_tree(inventory->former_names.tree);
    arena_free(inventory->arena);
    *inventory = (struct backup_inventory){.arena = NULL};
}

void backup_inventory_begin_update(struct backup_inventory *inventory)
{
    gc_graph_destroy_tree(inventory->former_names.tree);
    inventory->former_names = inventory->names;
    inventory->names = (struct backup_names){.first = NULL};
    for (struct backup_blob *blob = inventory->blobs; blob; blob = blob->next) {
        blob->is_outdated = blob->is_partial;
        blob->in[BACKUP_SOURCE].presence = BACKUP_PRESENCE_UNKNOWN;
    }
}

void *backup_inventory_allocate(struct backup_inventory *inventory, size_t size_bytes)
{
    if (!inventory->arena)
        inventory->arena = arena_new();
    return inventory->arena ? arena_allocate(inventory->arena, 1, size_bytes) : NULL;
}

char *backup_inventory_copy_string(struct backup_inventory *inventory, const char *string)
{
    const size_t size_bytes = strlen(string) + 1;
    char *copy = backup_inventory_allocate(inventory, size_bytes);

    return copy ? memcpy(copy, string, size_bytes) : NULL;
}

static int compare_digests(const void *a, const void *b)
{
    return strcmp(a, b);
}

/* The tree's items are the blobs' digests, so that a lookup needs no blob. */
struct backup_blob *backup_inventory_find_blob(const struct backup_inventory *inventory,
                                               const char *digest)
{
    char *const *node = tfind(digest, &inventory->blob_tree, compare_digests);

    return node ? (void *)(*node - offsetof(struct backup_blob, digest)) : NULL;
}

struct backup_blob *backup_inventory_add_blob(struct backup_inventory *inventory,
                                              const char *digest)
{
    struct backup_blob *blob = backup_inventory_find_blob(inventory, digest);

    if (blob)
        return blob;
    blob = backup_inventory_allocate(inventory, sizeof(*blob) + strlen(digest) + 1);
    if (!blob)
        return NULL;
    memcpy(blob->digest, digest, strlen(digest) + 1);
    if (!tsearch(blob->digest, &inventory->blob_tree, compare_digests))
        return NULL;
    blob->next = inventory->blobs;
    inventory->blobs = blob;
    return blob;
}

static int compare_names(const void *a, const void *b)
{
    const struct backup_name *left = a, *right = b;
    const int order = strcmp(left->repository, right->repository);

    return order != 0 ? order : strcmp(left->reference, right->reference);
}

struct backup_name *backup_inventory_find_name(const struct backup_names *names,
                                               const char *repository, const char *reference)
{
    const struct backup_name key = {.repository = repository, .reference = reference};
    struct backup_name *const *node = tfind(&key, &names->tree, compare_names);

    return node ? *node : NULL;
}

struct backup_name *backup_inventory_add_name(struct backup_inventory *inventory,
                                              const char *repository, const char *reference)
{
    struct backup_names *names = &inventory->names;
    struct backup_name *name = backup_inventory_find_name(names, repository, reference);

    if (name)
        return name;
    name = backup_inventory_allocate(inventory, sizeof(*name));
    if (!name)
        return NULL;
    name->repository = backup_inventory_copy_string(inventory, repository);
    name->reference = backup_inventory_copy_string(inventory, reference);
    name->is_tag = !strchr(reference, ':');
    if (!name->repository || !name->reference || !tsearch(name, &names->tree, compare_names))
        return NULL;
    if (names->last)
        names->last->next = name;
    else
        names->first = name;
    names->last = name;
    return name;
}

struct backup_part *backup_inventory_add_part(struct backup_inventory *inventory,
                                              struct backup_blob *manifest,
                                              struct backup_blob *blob, bool is_manifest)
{
    struct backup_part *part = backup_inventory_allocate(inventory, sizeof(*part));

    if (!part)
        return NULL;
    *part = (struct backup_part){.next = manifest->parts, .blob = blob, .is_manifest = is_manifest};
    manifest->parts = part;
    return part;
}

void backup_inventory_format_name(const struct backup_name *name, char ret_image[STORE_KEY_BYTES])
{
    snprintf(ret_image, STORE_KEY_BYTES, "%s%c%s", name->repository, name->is_tag ? ':' : '@',
             name->reference);
}

struct backup_blob *backup_inventory_resolve(struct backup_blob *blob)
{
    return blob->alias_target ? blob->alias_target : blob;
}

bool backup_inventory_is_in_target(const struct backup_blob *blob)
{
    return blob->in[BACKUP_TARGET].presence == BACKUP_PRESENCE_LISTED &&
           blob->in[BACKUP_TARGET].size_bytes == blob->size_bytes;
}

const char *backup_inventory_describe_fault(enum backup_presence presence)
{
    if (presence == BACKUP_PRESENCE_LISTED)
        return "has the wrong size";
    if (presence == BACKUP_PRESENCE_CORRUPT)
        return "does not match its digest";
    return presence == BACKUP_PRESENCE_UNREADABLE ? "cannot be read" : "is missing";
}

uint64_t backup_inventory_count_tags(const struct backup_names *names, enum backup_name_state state)
{
    uint64_t count = 0;

    for (const struct backup_name *name = names->first; name; name = name->next)
        count += name->is_tag && name->state == state;
    return count;
}

static void push_if_unvisited(const struct backup_inventory *inventory, struct backup_blob *blob,
                              struct backup_blob **stack)
{
    struct backup_blob *manifest = backup_inventory_resolve(blob);

    if (manifest->walk_number == inventory->walk_count)
        return;
    manifest->walk_number = inventory->walk_count;
    manifest->next_in_walk = *stack;
    *stack = manifest;
}

int backup_inventory_walk(struct backup_inventory *inventory, struct backup_blob *root,
                          backup_inventory_visitor *visit, void *owner)
{
    struct backup_blob *stack = NULL;

    if (!root)
        return 0;
    inventory->walk_count++;
    push_if_unvisited(inventory, root, &stack);
    int r = visit(owner, root, true);
    while (stack && r == 0) {
        const struct backup_blob *manifest = stack;

        stack = manifest->next_in_walk;
        for (const struct backup_part *part = manifest->parts; part && r == 0; part = part->next) {
            if (part->is_manifest)
                push_if_unvisited(inventory, part->blob, &stack);
            r = visit(owner, part->blob, part->is_manifest);
        }
    }
    return r;
}

static int want_blob(void *owner, struct backup_blob *blob, bool is_manifest)
{
    struct backup_blob *data = backup_inventory_resolve(blob);

    (void)owner;
    data->is_wanted = true;
    data->is_manifest |= is_manifest;
    return 0;
}

void backup_inventory_want_images(struct backup_inventory *inventory, enum backup_name_state state)
{
    for (struct backup_blob *blob = inventory->blobs; blob; blob = blob->next)
        blob->is_wanted = false;
    for (const struct backup_name *name = inventory->names.first; name; name = name->next)
        if (name->state == state)
            (void)backup_inventory_walk(inventory, name->manifest, want_blob, NULL);
}
