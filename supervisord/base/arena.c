/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/arena.h"

#include <stdckdint.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"

#define ARENA_BLOCK_BYTES_MIN ((size_t)16 * 1024)

struct arena_block {
    struct arena_block *next;
    size_t used_bytes;
    size_t size_bytes;
    alignas(max_align_t) unsigned char bytes[];
};

struct arena {
    struct arena_block *blocks; /* Newest first; only the newest block is allocated from. */
};

struct arena *arena_new(void)
{
    return calloc(1, sizeof(struct arena));
}

void arena_free(struct arena *arena)
{
    if (!arena)
        return;
    while (arena->blocks) {
        struct arena_block *arena_block = arena->blocks;
        arena->blocks = arena_block->next;
        free(arena_block);
    }
    free(arena);
}

static struct arena_block *add_block(struct arena *arena, size_t min_bytes)
{
    const size_t size_bytes = MAX(min_bytes, ARENA_BLOCK_BYTES_MIN);
    struct arena_block *arena_block = calloc(1, sizeof(*arena_block) + size_bytes);

    if (!arena_block)
        return NULL;
    arena_block->size_bytes = size_bytes;
    arena_block->next = arena->blocks;
    arena->blocks = arena_block;
    return arena_block;
}

void *arena_allocate(struct arena *arena, size_t count, size_t size_bytes)
{
    const size_t alignment = alignof(max_align_t);
    size_t needed_bytes;

    if (ckd_mul(&needed_bytes, count, size_bytes) || needed_bytes > SIZE_MAX / 2 - alignment)
        return NULL;
    needed_bytes = (needed_bytes + alignment - 1) / alignment * alignment;

    struct arena_block *arena_block = arena->blocks;
    if (!arena_block || arena_block->size_bytes - arena_block->used_bytes < needed_bytes)
        arena_block = add_block(arena, needed_bytes);
    if (!arena_block)
        return NULL;
    void *memory = arena_block->bytes + arena_block->used_bytes;
    arena_block->used_bytes += needed_bytes;
    return memory;
}

char *arena_strdup(struct arena *arena, const char *text)
{
    const size_t size_bytes = strlen(text) + 1;
    char *copy = arena_allocate(arena, 1, size_bytes);

    if (copy)
        memcpy(copy, text, size_bytes);
    return copy;
}
