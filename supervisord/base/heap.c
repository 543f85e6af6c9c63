/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/heap.h"

#include <assert.h>

static void set_slot(struct heap *heap, struct heap_entry entry, size_t slot)
{
    heap->entries[slot] = entry;
    entry.timer->heap_index = slot;
}

static bool is_earlier(const struct heap_entry *a, const struct heap_entry *b)
{
    return a->deadline.ns < b->deadline.ns;
}

/* Moves the free `slot` up while its parent is later than `entry`. Returns the new free slot. */
static size_t sift_up(struct heap *heap, const struct heap_entry *entry, size_t slot)
{
    while (slot > 0 && is_earlier(entry, &heap->entries[(slot - 1) / 2])) {
        set_slot(heap, heap->entries[(slot - 1) / 2], slot);
        slot = (slot - 1) / 2;
    }
    return slot;
}

/* Moves the free `slot` down while a child is earlier than `entry`. Returns the new free slot. */
static size_t sift_down(struct heap *heap, const struct heap_entry *entry, size_t slot)
{
    for (size_t child = 2 * slot + 1; child < heap->count; child = 2 * slot + 1) {
        if (child + 1 < heap->count && is_earlier(&heap->entries[child + 1], &heap->entries[child]))
            child++;
        if (!is_earlier(&heap->entries[child], entry))
            break;
        set_slot(heap, heap->entries[child], slot);
        slot = child;
    }
    return slot;
}

static void reposition(struct heap *heap, struct heap_entry entry, size_t slot)
{
    set_slot(heap, entry, sift_down(heap, &entry, sift_up(heap, &entry, slot)));
}

void heap_insert_or_update(struct heap *heap, struct loop_timer *timer)
{
    const struct heap_entry entry = {timer->deadline, timer};

    assert(timer->heap_index != HEAP_NO_SLOT || heap->count < heap->capacity);
    reposition(heap, entry, timer->heap_index != HEAP_NO_SLOT ? timer->heap_index : heap->count++);
}

void heap_remove(struct heap *heap, struct loop_timer *timer)
{
    const size_t slot = timer->heap_index;

    assert(slot < heap->count && heap->entries[slot].timer == timer);
    heap->count--;
    timer->heap_index = HEAP_NO_SLOT;
    if (slot < heap->count)
        reposition(heap, heap->entries[heap->count], slot);
}

struct loop_timer *heap_first(const struct heap *heap)
{
    return heap->count > 0 ? heap->entries[0].timer : NULL;
}
