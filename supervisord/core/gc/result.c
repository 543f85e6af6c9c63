/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/gc/result.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/strbuf.h"
#include "supervisord/console/format/display.h"

#define ENTRIES_PER_ALLOCATION 256

/* Returns `array` with room for one more than `count` entries, or NULL if there is none. */
static void *make_room(void *array, size_t count, size_t entry_bytes)
{
    if (count >= GC_RESULT_ENTRIES_MAX)
        return NULL;
    return count % ENTRIES_PER_ALLOCATION == 0
               ? reallocarray(array, count + ENTRIES_PER_ALLOCATION, entry_bytes)
               : array;
}

static const char *copy_string(struct gc_result *result, const char *string)
{
    return result->arena || (result->arena = arena_new()) ? arena_strdup(result->arena, string)
                                                          : NULL;
}

static void append_entry(struct gc_result *result, struct gc_result_list *list,
                         const struct gc_result_entry *values)
{
    struct gc_result_entry *entries = make_room(list->entries, list->stored_count, sizeof(*values));

    list->count++;
    if (!entries)
        return;
    list->entries = entries;
    struct gc_result_entry copy = *values;
    copy.repository = copy_string(result, values->repository);
    copy.tag = copy_string(result, values->tag);
    copy.subject = copy_string(result, values->subject);
    copy.explanation = copy_string(result, values->explanation);
    if (copy.repository && copy.tag && copy.subject && copy.explanation)
        entries[list->stored_count++] = copy;
}

static void add_to_totals(struct gc_result *result, const struct gc_removal *removal)
{
    struct gc_result_totals **slot = &result->totals;

    while (*slot && strcmp((*slot)->repository, removal->repository) < 0)
        slot = &(*slot)->next;
    if (!*slot || strcmp((*slot)->repository, removal->repository) != 0) {
        const char *name = copy_string(result, removal->repository);
        struct gc_result_totals *totals =
            name ? arena_allocate(result->arena, 1, sizeof(*totals)) : NULL;

        if (!totals)
            return;
        *totals = (struct gc_result_totals){.next = *slot, .repository = name};
        *slot = totals;
    }
    if (removal->tag[0] != '\0')
        (*slot)->tag_count++;
    else if (removal->digest[0] != '\0')
        (*slot)->manifest_count++;
    else
        (*slot)->is_repository_removed = true;
}

static bool matches_filter(const char *pattern, const char *name)
{
    return pattern[0] == '\0' || fnmatch(pattern, name, 0) == 0;
}

bool gc_result_is_reported(const struct gc_job *job, const char *repository)
{
    return matches_filter(job->report_pattern, repository);
}

void gc_result_add_problem(struct gc_result *result, struct gc_storage_problem *problem)
{
    char repository[sizeof(problem->repository)], tag[sizeof(problem->tag)];
    char description[sizeof(problem->description)], remedy[sizeof(problem->remedy)];
    const struct gc_result_entry entry = {display_sanitize_text(problem->repository),
                                          display_sanitize_text(problem->tag),
                                          display_sanitize_text(problem->description),
                                          .explanation = display_sanitize_text(problem->remedy)};

    log_warning("gc found a problem in the storage",
                "registry=%s repository=\"%s\" tag=\"%s\" problem=\"%s\" remedy=\"%s\"",
                result->registry, log_quote(entry.repository, repository, sizeof(repository)),
                log_quote(entry.tag, tag, sizeof(tag)),
                log_quote(entry.subject, description, sizeof(description)),
                log_quote(entry.explanation, remedy, sizeof(remedy)));
    append_entry(result, &result->problems, &entry);
}

void gc_result_add_removal(struct gc_result *result, struct gc_removal *removal,
                           const struct gc_job *job)
{
    char repository[2 * sizeof(removal->repository)], tag[2 * sizeof(removal->tag)];
    char digest[2 * sizeof(removal->digest)], reason[2 * sizeof(removal->reason)];
    const struct gc_result_entry entry = {display_sanitize_text(removal->repository),
                                          display_sanitize_text(removal->tag),
                                          display_sanitize_text(removal->digest),
                                          display_sanitize_text(removal->reason),
                                          .deleted_ns = removal->deleted_ns,
                                          .kept_until_ns = removal->kept_until_ns,
                                          .is_by_gc = removal->is_by_gc};

    if (!job->dry_run && job->task == GC_TASK_UNDELETE)
        log_info("undelete has restored an image",
                 "registry=%s repository=\"%s\" tag=\"%s\" digest=\"%s\" note=\"%s\"",
                 result->registry, log_quote(entry.repository, repository, sizeof(repository)),
                 log_quote(entry.tag, tag, sizeof(tag)),
                 log_quote(entry.subject, digest, sizeof(digest)),
                 log_quote(entry.explanation, reason, sizeof(reason)));
    else if (!job->dry_run)
        log_info("gc is removing content from the storage",
                 "registry=%s repository=\"%s\" tag=\"%s\" digest=\"%s\" reason=\"%s\"",
                 result->registry, log_quote(entry.repository, repository, sizeof(repository)),
                 log_quote(entry.tag, tag, sizeof(tag)),
                 log_quote(entry.subject, digest, sizeof(digest)),
                 log_quote(entry.explanation, reason, sizeof(reason)));
    if (!gc_result_is_reported(job, entry.repository))
        return;
    /* A repair and undelete report entries with a digest and without a tag too. */
    const bool has_one_list = job->task == GC_TASK_VERIFY || job->task == GC_TASK_UNDELETE;
    const bool is_manifest = !has_one_list && entry.tag[0] == '\0' && entry.subject[0] != '\0';
    append_entry(result, is_manifest ? &result->manifest_removals : &result->removals, &entry);
    if (!has_one_list)
        add_to_totals(result, removal);
}

void gc_result_add_usage(struct gc_result *result, struct gc_repository_usage *usage)
{
    struct gc_repository_usage *repositories =
        make_room(result->repositories, result->stored_repository_count, sizeof(*usage));

    result->repository_count++;
    if (!repositories)
        return;
    result->repositories = repositories;
    display_sanitize_text(usage->name);
    result->repositories[result->stored_repository_count++] = *usage;
}

void gc_result_add_image(struct gc_result *result, struct gc_image *image, const struct gc_job *job)
{
    const struct gc_result_entry entry = {.repository = display_sanitize_text(image->repository),
                                          .tag = display_sanitize_text(image->tag),
                                          .subject = display_sanitize_text(image->digest),
                                          .explanation = "",
                                          .bytes = image->bytes,
                                          .pushed_ns = image->pushed_ns};

    if (gc_result_is_reported(job, entry.repository) &&
        matches_filter(job->report_tag_pattern, entry.tag))
        append_entry(result, &result->images, &entry);
}

struct gc_broken_tags gc_result_get_broken_tags(const struct gc_result *result)
{
    const struct gc_result_list *problems = &result->problems;
    struct gc_broken_tags tags = {.is_known = true, .count = result->report.damaged_tag_count};

    if (tags.count == 0 || problems->stored_count == 0)
        return tags;
    const struct gc_result_entry *last = &problems->entries[problems->stored_count - 1];
    if (!string_has_prefix(last->explanation, GC_MESSAGE_UNDELETE_REMEDY))
        return tags;
    strbuf_format_message(tags.name, sizeof(tags.name), "%s:%s", last->repository, last->tag);
    strbuf_format_message(tags.image_to_restore, sizeof(tags.image_to_restore), "%s",
                          last->explanation + strlen(GC_MESSAGE_UNDELETE_REMEDY));
    return tags;
}

static int compare_largest_first(const void *a, const void *b)
{
    const struct gc_repository_usage *left = a, *right = b;

    if (left->bytes == right->bytes)
        return strcmp(left->name, right->name);
    return left->bytes > right->bytes ? -1 : 1;
}

static int compare_names(const void *a, const void *b)
{
    const struct gc_result_entry *left = a, *right = b;
    int order = strcmp(left->repository, right->repository);

    if (order == 0)
        order = strverscmp(left->tag, right->tag);
    if (order == 0)
        order = (left->deleted_ns < right->deleted_ns) - (left->deleted_ns > right->deleted_ns);
    return order != 0 ? order : strcmp(left->subject, right->subject);
}

static void sort_list(const struct gc_result_list *list)
{
    if (list->entries)
        qsort(list->entries, list->stored_count, sizeof(*list->entries), compare_names);
}

void gc_result_sort(struct gc_result *result)
{
    sort_list(&result->images);
    sort_list(&result->removals);
    sort_list(&result->manifest_removals);
    if (result->repositories)
        qsort(result->repositories, result->stored_repository_count, sizeof(*result->repositories),
              compare_largest_first);
}

void gc_result_clear(struct gc_result *result)
{
    arena_free(result->arena);
    free(result->problems.entries);
    free(result->removals.entries);
    free(result->manifest_removals.entries);
    free(result->images.entries);
    free(result->repositories);
    memset(result, 0, sizeof(*result));
}
