/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/heap.h"

#include <assert.h>

static void store_entry_at(struct heap *heap, struct heap_entry entry, size_t slot)
{
    heap->entries[slot] = entry;
    entry.timer->heap_index = slot;
}

static bool has_earlier_deadline(const struct heap_entry *a, const struct heap_entry *b)
{
    return a->deadline.ns < b->deadline.ns;
}

/* Moves the free `slot` up while its parent is later than `entry`. Returns the new free slot. */
static size_t sift_up(struct heap *heap, const struct heap_entry *entry, size_t slot)
{
    while (slot > 0 && has_earlier_deadline(entry, &heap->entries[(slot - 1) / 2])) {
        store_entry_at(heap, heap->entries[(slot - 1) / 2], slot);
        slot = (slot - 1) / 2;
    }
    return slot;
}

/* Moves the free `slot` down while a child is earlier than `entry`. Returns the new free slot. */
static size_t sift_down(struct heap *heap, const struct heap_entry *entry, size_t slot)
{
    for (size_t child = 2 * slot + 1; child < heap->count; child = 2 * slot + 1) {
        if (child + 1 < heap->count &&
            has_earlier_deadline(&heap->entries[child + 1], &heap->entries[child]))
            child++;
        if (!has_earlier_deadline(&heap->entries[child], entry))
            break;
        store_entry_at(heap, heap->entries[child], slot);
        slot = child;
    }
    return slot;
}

static void sift_into_place(struct heap *heap, struct heap_entry entry, size_t slot)
{
    store_entry_at(heap, entry, sift_down(heap, &entry, sift_up(heap, &entry, slot)));
}

void heap_insert_or_update(struct heap *heap, struct loop_timer *timer)
{
    const struct heap_entry entry = {timer->deadline, timer};

    assert(timer->heap_index != HEAP_INDEX_NONE || heap->count < heap->capacity);
    sift_into_place(heap, entry,
                    timer->heap_index != HEAP_INDEX_NONE ? timer->heap_index : heap->count++);
}

void heap_remove(struct heap *heap, struct loop_timer *timer)
{
    const size_t slot = timer->heap_index;

    assert(slot < heap->count && heap->entries[slot].timer == timer);
    heap->count--;
    timer->heap_index = HEAP_INDEX_NONE;
    if (slot < heap->count)
        sift_into_place(heap, heap->entries[heap->count], slot);
}

struct loop_timer *heap_peek_earliest(const struct heap *heap)
{
    return heap->count > 0 ? heap->entries[0].timer : NULL;
}
