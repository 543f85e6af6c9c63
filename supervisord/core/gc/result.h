/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc/result - logs and stores the lists that one run of regha-gc reports: problems, removals and usage.
 */
#ifndef SUPERVISORD_CORE_GC_RESULT_H
#define SUPERVISORD_CORE_GC_RESULT_H

#include "base/arena.h"
#include "supervisord/cluster/gc_message.h"

/* Further entries of a list are only counted and logged, so that the reply fits reghactl's limit. */
#define GC_RESULT_ENTRIES_MAX 30000

struct gc_result_entry {
    struct gc_result_entry *next;
    const char *repository, *tag;
    const char *subject;     /* A problem's description, or the digest of what was removed. */
    const char *explanation; /* A problem's remedy, or the reason for a removal. */
};

struct gc_result_list {
    struct gc_result_entry *first, *last;
    uint64_t count; /* Includes the entries that were not stored. */
};

/* To initialize it, zero it. */
struct gc_result {
    char registry[REGISTRY_NAME_BYTES];
    struct gc_report report;
    struct gc_result_list problems, removals;
    struct gc_repository_usage *repositories;
    size_t stored_repository_count;
    uint64_t repository_count;
    struct arena *arena;
};

/* These sanitize the strings of the message in place. */
void gc_result_add_problem(struct gc_result *result, struct gc_storage_problem *problem);
void gc_result_add_removal(struct gc_result *result, struct gc_removal *removal, bool is_dry_run);
void gc_result_add_usage(struct gc_result *result, struct gc_repository_usage *usage);

void gc_result_sort_largest_first(struct gc_result *result);
void gc_result_clear(struct gc_result *result);

#endif
