/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc/result - logs and stores the removals, problems, usage and images reported by regha-gc.
 */
#ifndef SUPERVISORD_CORE_GC_RESULT_H
#define SUPERVISORD_CORE_GC_RESULT_H

#include "base/arena.h"
#include "supervisord/cluster/gc_message.h"

/* Further entries of a list are only counted and logged, so that the reply fits reghactl's limit. */
#define GC_RESULT_ENTRIES_MAX 30000

struct gc_result_entry {
    const char *repository, *tag;
    const char *subject;     /* A problem's description, or the digest of an image or blob. */
    const char *explanation; /* A problem's remedy, or the reason for a removal. */
    int64_t deleted_ns, kept_until_ns; /* See struct gc_removal. */
    bool is_by_gc;
    uint64_t bytes; /* See struct gc_image. */
    int64_t pushed_ns;
};

struct gc_result_list {
    struct gc_result_entry *entries;
    size_t stored_count;
    uint64_t count; /* Includes the entries that were not stored. */
};

/* What a run has removed from one repository, including the entries that were not stored. */
struct gc_result_totals {
    struct gc_result_totals *next;
    const char *repository;
    uint64_t tag_count, manifest_count;
    bool is_repository_removed;
};

/* To initialize it, zero it. */
struct gc_result {
    char registry[REGISTRY_NAME_BYTES];
    struct gc_report report;
    struct gc_result_list problems, removals, images;
    struct gc_result_list manifest_removals; /* The untagged manifests that a collection removes. */
    struct gc_result_totals *totals;         /* Sorted by repository. */
    struct gc_repository_usage *repositories;
    size_t stored_repository_count;
    uint64_t repository_count;
    struct arena *arena;
};

/* These sanitize the strings of the message in place. */
void gc_result_add_problem(struct gc_result *result, struct gc_storage_problem *problem);
void gc_result_add_removal(struct gc_result *result, struct gc_removal *removal,
                           const struct gc_job *job);
void gc_result_add_usage(struct gc_result *result, struct gc_repository_usage *usage);
void gc_result_add_image(struct gc_result *result, struct gc_image *image,
                         const struct gc_job *job);

/* Returns true unless the job's `report_pattern` excludes the repository. */
bool gc_result_is_reported(const struct gc_job *job, const char *repository);

/* Call after the success of a job for which gc_message_finds_broken_tags() is true. */
struct gc_broken_tags gc_result_get_broken_tags(const struct gc_result *result);

/* Sorts the removals and images by name, and the repositories by size, with the largest first. */
void gc_result_sort(struct gc_result *result);
void gc_result_clear(struct gc_result *result);

#endif
