/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/gc/result.h"

#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "supervisord/console/format/display.h"

#define REPOSITORIES_PER_ALLOCATION 256

static void append_entry(struct gc_result *result, struct gc_result_list *list,
                         const struct gc_result_entry *values)
{
    if (list->count++ >= GC_RESULT_ENTRIES_MAX ||
        (!result->arena && !(result->arena = arena_new())))
        return;
    struct gc_result_entry *entry = arena_allocate(result->arena, 1, sizeof(*entry));
    if (!entry || !(entry->repository = arena_strdup(result->arena, values->repository)) ||
        !(entry->tag = arena_strdup(result->arena, values->tag)) ||
        !(entry->subject = arena_strdup(result->arena, values->subject)) ||
        !(entry->explanation = arena_strdup(result->arena, values->explanation)))
        return;
    *(list->last ? &list->last->next : &list->first) = entry;
    list->last = entry;
}

void gc_result_add_problem(struct gc_result *result, struct gc_storage_problem *problem)
{
    char repository[sizeof(problem->repository)], tag[sizeof(problem->tag)];
    char description[sizeof(problem->description)], remedy[sizeof(problem->remedy)];
    const struct gc_result_entry entry = {
        NULL, display_sanitize_text(problem->repository), display_sanitize_text(problem->tag),
        display_sanitize_text(problem->description), display_sanitize_text(problem->remedy)};

    log_warning("gc found a problem in the storage",
                "registry=%s repository=\"%s\" tag=\"%s\" problem=\"%s\" remedy=\"%s\"",
                result->registry, log_quote(entry.repository, repository, sizeof(repository)),
                log_quote(entry.tag, tag, sizeof(tag)),
                log_quote(entry.subject, description, sizeof(description)),
                log_quote(entry.explanation, remedy, sizeof(remedy)));
    append_entry(result, &result->problems, &entry);
}

void gc_result_add_removal(struct gc_result *result, struct gc_removal *removal, bool is_dry_run)
{
    char repository[2 * sizeof(removal->repository)], tag[2 * sizeof(removal->tag)];
    char digest[2 * sizeof(removal->digest)], reason[2 * sizeof(removal->reason)];
    const struct gc_result_entry entry = {
        NULL, display_sanitize_text(removal->repository), display_sanitize_text(removal->tag),
        display_sanitize_text(removal->digest), display_sanitize_text(removal->reason)};

    if (!is_dry_run)
        log_info("gc is removing content from the storage",
                 "registry=%s repository=\"%s\" tag=\"%s\" digest=\"%s\" reason=\"%s\"",
                 result->registry, log_quote(entry.repository, repository, sizeof(repository)),
                 log_quote(entry.tag, tag, sizeof(tag)),
                 log_quote(entry.subject, digest, sizeof(digest)),
                 log_quote(entry.explanation, reason, sizeof(reason)));
    append_entry(result, &result->removals, &entry);
}

void gc_result_add_usage(struct gc_result *result, struct gc_repository_usage *usage)
{
    const size_t count = result->stored_repository_count;

    if (result->repository_count++ >= GC_RESULT_ENTRIES_MAX)
        return;
    if (count % REPOSITORIES_PER_ALLOCATION == 0) {
        void *larger =
            reallocarray(result->repositories, count + REPOSITORIES_PER_ALLOCATION, sizeof(*usage));

        if (!larger)
            return;
        result->repositories = larger;
    }
    display_sanitize_text(usage->name);
    result->repositories[result->stored_repository_count++] = *usage;
}

static int compare_largest_first(const void *a, const void *b)
{
    const struct gc_repository_usage *left = a, *right = b;

    if (left->bytes == right->bytes)
        return strcmp(left->name, right->name);
    return left->bytes > right->bytes ? -1 : 1;
}

void gc_result_sort_largest_first(struct gc_result *result)
{
    if (result->repositories)
        qsort(result->repositories, result->stored_repository_count, sizeof(*result->repositories),
              compare_largest_first);
}

void gc_result_clear(struct gc_result *result)
{
    arena_free(result->arena);
    free(result->repositories);
    memset(result, 0, sizeof(*result));
}
