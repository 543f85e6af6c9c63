/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * arena - an allocator whose allocations are all freed at once.
 *
 * It is used for data that is built at startup or reload and then only read, such as the
 * configuration. Allocations are zeroed and never move.
 */
#ifndef BASE_ARENA_H
#define BASE_ARENA_H

#include <stddef.h>

struct arena;

struct arena *arena_new(void); /* Returns NULL if out of memory. */
/* Frees the arena and everything allocated from it. Accepts NULL. */
void arena_free(struct arena *arena);

/*
 * Allocates `count` zeroed objects of `size_bytes`, aligned for any type. Returns NULL if out of
 * memory.
 */
void *arena_allocate(struct arena *arena, size_t count, size_t size_bytes);

/* Returns a copy of `text`, or NULL if out of memory. */
char *arena_strdup(struct arena *arena, const char *text);

#endif
