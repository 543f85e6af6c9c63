/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/retention/guard.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "base/strbuf.h"
#include "base/string_list.h"
#include "supervisord/tools/gc/retention/rules.h"

/* Up to this many manifests can be out of order because of concurrent pushes. */
#define CONCURRENT_PUSHES_MAX 3
/* More leftover tags than this suggest an incomplete copy of the storage. */
#define UNCONFIRMED_LEFTOVERS_MAX 10

static int compare_oldest_first(const void *a, const void *b)
{
    const struct gc_tag *left = *(struct gc_tag *const *)a, *right = *(struct gc_tag *const *)b;

    return (left->written_ns > right->written_ns) - (left->written_ns < right->written_ns);
}

/*
 * A push writes the manifest, its revision link and the tag in direct succession, and a repeated
 * push the last two. A copy writes the manifests before all tags or after them, and other tags
 * between a revision link and its tag.
 */
static bool is_out_of_push_order(struct gc_tag *const *tags, size_t count, size_t i)
{
    const struct gc_blob *manifest = gc_plan_resolve_digest_alias(tags[i]->target);
    const int64_t linked_ns = gc_plan_get_revision_time(manifest, tags[i]->current_link.repository);

    return manifest->data_written_ns >
               tags[MIN(i + CONCURRENT_PUSHES_MAX, count - 1)]->written_ns ||
           (manifest->data_written_ns <= tags[0]->written_ns && i > 0 &&
            linked_ns < tags[i - 1]->written_ns);
}

/* A rollback rewrites manifests too, but only a copy also writes the history links. */
static bool may_be_copied(const struct gc_tag *tag, int64_t trusted_until_ns)
{
    return gc_plan_resolve_digest_alias(tag->target)->data_written_ns > trusted_until_ns &&
           gc_plan_get_history_time(tag) > trusted_until_ns;
}

int gc_guard_find_copied_tags(const struct gc_mark_state *mark, int64_t trusted_until_ns)
{
    size_t count = 0, manifest_count = 0;
    bool has_found = false;

    for (const struct gc_tag *tag = mark->graph.tags; tag; tag = tag->next)
        count++;
    struct gc_tag **tags = calloc(count + 1, sizeof(struct gc_tag *));
    if (!tags)
        return gc_graph_fail_no_memory(mark);
    count = 0;
    for (struct gc_tag *tag = mark->graph.tags; tag; tag = tag->next)
        if (gc_rules_is_ordinary_tag(mark, tag))
            tags[count++] = tag;
    qsort(tags, count, sizeof(struct gc_tag *), compare_oldest_first);
    for (size_t i = 0; i < count; i++) {
        struct gc_blob *manifest = gc_plan_resolve_digest_alias(tags[i]->target);

        if (manifest->is_visited || !may_be_copied(tags[i], trusted_until_ns) ||
            !is_out_of_push_order(tags, count, i))
            continue;
        manifest->is_visited = true;
        manifest_count++;
    }
    for (size_t i = 0; i < count; i++) {
        const bool is_copied = manifest_count > CONCURRENT_PUSHES_MAX &&
                               gc_plan_resolve_digest_alias(tags[i]->target)->is_visited &&
                               tags[i]->entry->pushed_ns == tags[i]->written_ns;

        tags[i]->current_link.repository->has_unknown_order |= is_copied;
        tags[i]->entry->has_doubtful_time = is_copied;
        has_found |= is_copied;
    }
    for (size_t i = 0; i < count; i++)
        gc_plan_resolve_digest_alias(tags[i]->target)->is_visited = false;
    free(tags);
    return has_found;
}

/* After a digit or a wildcard, as in "v1.*", the dot is evidently part of a version number. */
static bool looks_like_regex(const char *pattern)
{
    for (const char *dot = strstr(pattern + 1, ".*"); dot; dot = strstr(dot + 1, ".*"))
        if (!strchr("0123456789]*?", dot[-1]))
            return true;
    return false;
}

/* Returns the first pattern that looks like a regular expression and matches no name, or NULL. */
static const char *find_unmatched_regex(const struct gc_blob_graph *graph, const char *patterns,
                                        size_t patterns_bytes,
                                        const struct settings_retention_rule *rule_of_tags)
{
    STRING_LIST_FOR_EACH (pattern, patterns, patterns_bytes) {
        bool is_suspect = pattern[0] != '\0' && looks_like_regex(pattern);

        for (const struct gc_tag *tag = graph->tags; tag && is_suspect; tag = tag->next) {
            const struct gc_tag_entry *entry = tag->entry;

            if (entry && (!rule_of_tags || gc_rules_applies_to(rule_of_tags, entry->repository)))
                is_suspect =
                    fnmatch(pattern, rule_of_tags ? entry->tag : entry->repository, 0) != 0;
        }
        if (is_suspect)
            return pattern;
    }
    return NULL;
}

/* Writes the reason, and returns true. */
__attribute__((format(printf, 2, 3))) static bool explain(char warning[ERR_TEXT_BYTES],
                                                          const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    strbuf_vformat_message(warning, ERR_TEXT_BYTES, format, arguments);
    va_end(arguments);
    return true;
}

static bool check_patterns(const struct gc_blob_graph *graph,
                           const struct settings_retention_rule *rule, char warning[ERR_TEXT_BYTES])
{
    const char *const suspects[] = {
        find_unmatched_regex(graph, rule->tag_patterns, rule->tag_patterns_bytes, rule),
        find_unmatched_regex(graph, rule->selected_tags, rule->selected_tags_bytes, rule),
        find_unmatched_regex(graph, rule->repository_pattern, strlen(rule->repository_pattern),
                             NULL),
        find_unmatched_regex(graph, rule->excluded_repositories, rule->excluded_repositories_bytes,
                             NULL),
    };

    for (size_t i = 0; i < ARRAY_SIZE(suspects); i++)
        if (suspects[i])
            return explain(warning,
                           "\"%s\" matches nothing and looks like a regular expression (write * "
                           "for .*), so the wrong tags might be removed",
                           suspects[i]);
    return false;
}

/* Returns true if the rule shares a repository with another rule, or is written to include it. */
static bool overlaps_other_rule(const struct gc_blob_graph *graph,
                                const struct settings_gc *settings,
                                const struct settings_retention_rule *rule)
{
    for (size_t i = 0; i < settings->retention_rule_count; i++) {
        const struct settings_retention_rule *other = &settings->retention_rules[i];

        if (other == rule)
            continue;
        if (gc_rules_applies_to(rule, other->repository_pattern))
            return true;
        for (const struct gc_repository *each = graph->repositories; each; each = each->next)
            if (gc_rules_applies_to(rule, each->name) && gc_rules_applies_to(other, each->name))
                return true;
    }
    return false;
}

/*
 * A rule with only keep_tags is often added to protect tags from another rule. Where no rule with a
 * limit applies, it removes all other tags instead.
 */
static bool check_protecting_rule(const struct gc_blob_graph *graph,
                                  const struct settings_gc *settings,
                                  const struct settings_retention_rule *rule,
                                  char warning[ERR_TEXT_BYTES])
{
    if (settings_retention_rule_has_limit(rule) || rule->tag_patterns_bytes == 0 ||
        rule->selected_tags_bytes > 0)
        return false;
    const bool has_overlap = overlaps_other_rule(graph, settings, rule);
    for (const struct gc_repository *each = graph->repositories; each; each = each->next) {
        size_t rule_count = 0;

        if (each->expired_tag_count == 0 || each->has_confirmed_rules ||
            !gc_rules_applies_to(rule, each->name))
            continue;
        for (size_t i = 0; i < settings->retention_rule_count; i++)
            rule_count += settings_retention_rule_has_limit(&settings->retention_rules[i]) &&
                          settings->retention_rules[i].selected_tags_bytes == 0 &&
                          gc_rules_applies_to(&settings->retention_rules[i], each->name);
        if (rule_count == 0 && (has_overlap || each->expired_tag_count == each->counted_tag_count))
            return explain(warning,
                           "the rule for \"%s\" keeps only its keep_tags, so %u of the %u tags "
                           "of %s would be removed",
                           rule->repository_pattern, (unsigned)each->expired_tag_count,
                           (unsigned)each->counted_tag_count, each->name);
    }
    return false;
}

bool gc_guard_check(const struct gc_blob_graph *graph, const struct gc_job *job,
                    bool allows_any_count, char warning[ERR_TEXT_BYTES])
{
    const struct settings_gc *settings = &job->settings;
    unsigned long long tag_count = 0, unconfirmed_count = 0, unordered_count = 0;

    for (const struct gc_tag *tag = graph->tags; tag; tag = tag->next) {
        struct gc_repository *repository = tag->current_link.repository;
        const bool is_counted = tag->target && !tag->signed_blob,
                   is_expired = is_counted && gc_plan_is_expired_tag(tag);

        if (tag->is_leftover && job->repository_to_delete[0] == '\0')
            continue;
        tag_count += is_counted;
        unconfirmed_count += is_expired && !repository->has_confirmed_rules;
        repository->counted_tag_count += is_counted;
        repository->expired_tag_count += is_expired;
        unordered_count += is_expired && repository->has_unknown_order;
    }
    if (unordered_count > 0)
        return explain(warning,
                       "copying the storage seems to have reset the tags' timestamps, so the %llu "
                       "expired tags might not be the oldest",
                       unordered_count);
    for (size_t i = 0; i < settings->retention_rule_count; i++)
        if (unconfirmed_count > 0 && job->repository_to_delete[0] == '\0' &&
            (check_patterns(graph, &settings->retention_rules[i], warning) ||
             check_protecting_rule(graph, settings, &settings->retention_rules[i], warning)))
            return true;
    return !allows_any_count && 2 * unconfirmed_count > tag_count &&
           explain(warning, "%llu of all %llu tags would be removed", unconfirmed_count, tag_count);
}

bool gc_guard_check_leftovers(const struct gc_blob_graph *graph, const struct settings_gc *settings,
                              char warning[ERR_TEXT_BYTES])
{
    unsigned long long tag_count = 0, leftover_count = 0;
    const struct gc_tag_entry *kept = NULL;
    bool has_expired = false;

    /* Those in gc.grace count too, or successive runs would each remove a few. */
    for (const struct gc_tag *tag = graph->tags; tag; tag = tag->next) {
        tag_count += tag->target != NULL;
        leftover_count += tag->is_leftover;
        if (!tag->is_leftover || !tag->is_expired)
            continue;
        has_expired = true;
        if (tag->entry && gc_rules_is_in_keep_tags(settings, tag->entry))
            kept = tag->entry;
    }
    const bool are_many =
        leftover_count > UNCONFIRMED_LEFTOVERS_MAX || 2 * leftover_count > tag_count;
    if (has_expired && are_many)
        return explain(
            warning,
            "%llu of all %llu tags would be removed, because their manifests are not linked",
            leftover_count, tag_count);
    return kept &&
           explain(warning,
                   "%s:%s would be removed despite keep_tags, because its manifest is not linked",
                   kept->repository, kept->tag);
}
