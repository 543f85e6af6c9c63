/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/syntax/value_origin.h"

#define INITIAL_HASH_SLOT_COUNT 256

/* A hash table with open addressing. Its size is a power of two, and it is at most half full. */
struct value_origin_table {
    struct arena *arena;
    size_t slot_count;
    size_t used_slot_count;
    struct value_origin *slots; /* A slot is free if its `field` is NULL. */
    bool has_allocation_failed;
};

struct value_origin_table *value_origin_table_new(struct arena *arena)
{
    struct value_origin_table *origins = arena_allocate(arena, 1, sizeof(*origins));

    if (!origins)
        return NULL;
    origins->arena = arena;
    origins->slots = arena_allocate(arena, INITIAL_HASH_SLOT_COUNT, sizeof(*origins->slots));
    origins->slot_count = INITIAL_HASH_SLOT_COUNT;
    return origins->slots ? origins : NULL;
}

static size_t hash_field(const void *field, enum value_origin_kind kind)
{
    const uint64_t hash = ((uintptr_t)field + kind) * UINT64_C(0x9e3779b97f4a7c15);

    return (size_t)(hash >> 32);
}

/* Returns the slot that has this key, or the free slot where it would be inserted. */
static struct value_origin *find_slot(const struct value_origin_table *origins, const void *field,
                                      enum value_origin_kind kind)
{
    size_t i = hash_field(field, kind) & (origins->slot_count - 1);

    while (origins->slots[i].field &&
           (origins->slots[i].field != field || origins->slots[i].kind != kind))
        i = (i + 1) & (origins->slot_count - 1);
    return &origins->slots[i];
}

static bool grow_table(struct value_origin_table *origins)
{
    struct value_origin_table new_table = {.arena = origins->arena,
                                           .slot_count = origins->slot_count * 2};

    new_table.slots =
        arena_allocate(origins->arena, new_table.slot_count, sizeof(*new_table.slots));
    if (!new_table.slots)
        return false;
    for (size_t i = 0; i < origins->slot_count; i++) {
        const struct value_origin *old_slot = &origins->slots[i];
        if (old_slot->field)
            *find_slot(&new_table, old_slot->field, old_slot->kind) = *old_slot;
    }
    origins->slots = new_table.slots;
    origins->slot_count = new_table.slot_count;
    return true;
}

void value_origin_set(struct value_origin_table *origins, const struct value_origin *origin)
{
    struct value_origin copy = *origin;

    copy.path = arena_strdup(origins->arena, origin->path);
    copy.computed_from =
        origin->computed_from ? arena_strdup(origins->arena, origin->computed_from) : NULL;
    if (!copy.path ||
        (origins->used_slot_count * 2 >= origins->slot_count && !grow_table(origins))) {
        origins->has_allocation_failed = true;
        return;
    }
    struct value_origin *slot = find_slot(origins, origin->field, origin->kind);
    if (!slot->field)
        origins->used_slot_count++;
    *slot = copy;
}

const struct value_origin *value_origin_find(const struct value_origin_table *origins,
                                             const void *field, enum value_origin_kind kind)
{
    const struct value_origin *slot = find_slot(origins, field, kind);

    return slot->field ? slot : NULL;
}

bool value_origin_is_set_in_file(const struct value_origin_table *origins, const void *field)
{
    const struct value_origin *origin = value_origin_find(origins, field, VALUE_ORIGIN_OF_FIELD);

    return origin && origin->source == VALUE_ORIGIN_CONFIG_FILE;
}

bool value_origin_table_is_incomplete(const struct value_origin_table *origins)
{
    return origins->has_allocation_failed;
}
