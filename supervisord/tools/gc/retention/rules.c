/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/retention/rules.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "base/duration.h"
#include "base/macro.h"
#include "base/net/node_proxy.h"
#include "base/strbuf.h"
#include "base/string_list.h"

/* A tag from further in the future has a wrong timestamp, and must not displace other tags. */
#define CLOCK_SKEW_MAX_NS NS_PER_MINUTE

/* A tag that the rule under evaluation covers. */
struct candidate {
    struct gc_tag_entry *entry;
    struct gc_blob *image;
    size_t group_length; /* Tags are counted together if they share this many first characters. */
    bool is_protected;
};

static bool matches_any(const char *patterns, size_t patterns_bytes, const char *name)
{
    STRING_LIST_FOR_EACH (pattern, patterns, patterns_bytes)
        if (fnmatch(pattern, name, 0) == 0)
            return true;
    return false;
}

bool gc_rules_applies_to(const struct settings_retention_rule *rule, const char *repository)
{
    return strcmp(repository, NODE_PROXY_WEB_REPOSITORY) != 0 &&
           fnmatch(rule->repository_pattern, repository, 0) == 0 &&
           !matches_any(rule->excluded_repositories, rule->excluded_repositories_bytes, repository);
}

static bool covers(const struct settings_retention_rule *rule, const struct gc_tag_entry *entry)
{
    return (settings_retention_rule_has_limit(rule) || rule->tag_patterns_bytes > 0) &&
           gc_rules_applies_to(rule, entry->repository) &&
           (rule->selected_tags_bytes == 0 ||
            matches_any(rule->selected_tags, rule->selected_tags_bytes, entry->tag));
}

bool gc_rules_is_ordinary_tag(const struct gc_mark_state *mark, const struct gc_tag *tag)
{
    return tag->target && !tag->signed_blob && !tag->is_leftover &&
           tag->current_link.fingerprint != 0 &&
           tag->current_link.last_seen_scan_number == mark->scan_number &&
           gc_plan_resolve_digest_alias(tag->target)->content_state == GC_CONTENT_VALID_MANIFEST;
}

static bool is_subject_to_rules(const struct gc_mark_state *mark, const struct gc_tag_entry *entry)
{
    char signed_digest[STORE_KEY_DIGEST_BYTES];

    if (entry->stored_tag)
        return gc_rules_is_ordinary_tag(mark, entry->stored_tag);
    return entry->state == GC_TAG_RESTORED &&
           !store_key_parse_signature_tag(entry->tag, strlen(entry->tag), signed_digest);
}

bool gc_rules_is_in_keep_tags(const struct settings_gc *settings, const struct gc_tag_entry *entry)
{
    for (size_t i = 0; i < settings->retention_rule_count; i++) {
        const struct settings_retention_rule *rule = &settings->retention_rules[i];

        if (matches_any(rule->tag_patterns, rule->tag_patterns_bytes, entry->tag) &&
            gc_rules_applies_to(rule, entry->repository))
            return true;
    }
    return false;
}

static bool is_protected(const struct settings_gc *settings, const struct candidate *candidate)
{
    const struct gc_tag_entry *entry = candidate->entry;

    return gc_rules_is_in_keep_tags(settings, entry) || candidate->image->is_pinned ||
           (entry->stored_tag && entry->stored_tag->current_link.is_pinned);
}

static size_t get_group_length(const struct settings_retention_rule *rule, const char *tag)
{
    const char *separator =
        rule->group_separator[0] ? strrchr(tag, rule->group_separator[0]) : NULL;

    return separator ? (size_t)(separator - tag) : 0;
}

static int compare_groups(const struct candidate *left, const struct candidate *right)
{
    const int order = strcmp(left->entry->repository, right->entry->repository);

    if (order != 0 || left->group_length != right->group_length)
        return order != 0 ? order : (int)left->group_length - (int)right->group_length;
    return memcmp(left->entry->tag, right->entry->tag, left->group_length);
}

static int compare_by_group_then_newest(const void *a, const void *b)
{
    const int64_t left_ns = ((const struct candidate *)a)->entry->pushed_ns,
                  right_ns = ((const struct candidate *)b)->entry->pushed_ns;
    const int order = compare_groups(a, b);

    return order != 0 ? order : (left_ns < right_ns) - (left_ns > right_ns);
}

/* Returns the oldest time of push that keep_last keeps. Equal times have no order, so all stay. */
static int64_t find_oldest_kept_tag(const struct candidate *group, size_t count, uint32_t limit)
{
    if (limit == 0)
        return INT64_MAX;
    return count < limit ? 0 : group[limit - 1].entry->pushed_ns;
}

/* Likewise for keep_images. Sets `is_visited` of the images that stay. */
static int64_t visit_newest_images(const struct candidate *group, size_t count, uint32_t limit)
{
    int64_t oldest_ns = limit > 0 ? 0 : INT64_MAX;

    for (size_t i = 0, image_count = 0; i < count && group[i].entry->pushed_ns >= oldest_ns; i++) {
        if (group[i].is_protected || group[i].image->is_visited)
            continue;
        group[i].image->is_visited = true;
        if (++image_count == limit)
            oldest_ns = group[i].entry->pushed_ns;
    }
    return oldest_ns;
}

static void evaluate_group(const struct settings_retention_rule *rule, int64_t now_ns,
                           const struct candidate *group, size_t count)
{
    const int64_t oldest_image_ns = visit_newest_images(group, count, rule->keep_images);
    int64_t oldest_ns = find_oldest_kept_tag(group, count, rule->keep_last);

    if (rule->keep_younger_than_ns > 0)
        oldest_ns = MIN(oldest_ns, now_ns - rule->keep_younger_than_ns + 1);
    for (size_t i = 0; i < count; i++) {
        struct gc_tag_entry *entry = group[i].entry;
        uint8_t verdict = GC_VERDICT_EXPIRED;

        if (group[i].is_protected || group[i].image->is_visited || entry->pushed_ns >= oldest_ns)
            verdict = GC_VERDICT_KEPT;
        else if (entry->returned_ns >= MIN(oldest_ns, oldest_image_ns))
            verdict = GC_VERDICT_KEPT_IF_NEW;
        entry->verdict = MAX(entry->verdict, verdict);
    }
    for (size_t i = 0; i < count; i++)
        group[i].image->is_visited = false;
}

static int evaluate_rule(const struct gc_tag_record *record, const struct settings_gc *settings,
                         const struct settings_retention_rule *rule, struct candidate *candidates)
{
    size_t count = 0;

    for (struct gc_tag_entry *entry = record->entries; entry; entry = entry->next) {
        if (!is_subject_to_rules(record->mark, entry) || !covers(rule, entry) ||
            entry->pushed_ns > record->now_ns + CLOCK_SKEW_MAX_NS)
            continue;
        struct gc_blob *image = gc_graph_add_blob(record->mark, entry->digest);
        if (!image)
            return gc_graph_fail_no_memory(record->mark);
        struct candidate *candidate = &candidates[count++];
        *candidate = (struct candidate){.entry = entry,
                                        .image = gc_plan_resolve_digest_alias(image),
                                        .group_length = get_group_length(rule, entry->tag)};
        candidate->is_protected = is_protected(settings, candidate);
    }
    qsort(candidates, count, sizeof(*candidates), compare_by_group_then_newest);
    for (size_t start = 0, end = 0; start < count; start = end) {
        while (end < count && compare_groups(&candidates[start], &candidates[end]) == 0)
            end++;
        evaluate_group(rule, record->now_ns, candidates + start, end - start);
    }
    return 0;
}

int gc_rules_evaluate(const struct gc_tag_record *record, const struct settings_gc *settings)
{
    struct candidate *candidates = calloc(record->entry_count + 1, sizeof(*candidates));
    int r = 0;

    if (!candidates)
        return gc_graph_fail_no_memory(record->mark);
    for (struct gc_tag_entry *entry = record->entries; entry; entry = entry->next)
        entry->verdict = GC_VERDICT_NO_RULE;
    for (size_t i = 0; i < settings->retention_rule_count && r == 0; i++)
        r = evaluate_rule(record, settings, &settings->retention_rules[i], candidates);
    free(candidates);
    return r;
}

void gc_rules_explain(const struct settings_gc *settings, const struct gc_tag_entry *entry,
                      char *text, size_t size_bytes)
{
    uint32_t tag_limit = 0, image_limit = 0;
    int64_t age_ns = 0;
    bool has_patterns = false;
    char buffer[160];
    struct strbuf reasons = strbuf_from_buffer(buffer, sizeof(buffer));

    for (size_t i = 0; i < settings->retention_rule_count; i++) {
        const struct settings_retention_rule *rule = &settings->retention_rules[i];

        if (!covers(rule, entry))
            continue;
        tag_limit = MAX(tag_limit, rule->keep_last);
        image_limit = MAX(image_limit, rule->keep_images);
        age_ns = MAX(age_ns, rule->keep_younger_than_ns);
        has_patterns |= rule->tag_patterns_bytes > 0;
    }
    const struct duration age = duration_from_ns(age_ns);
    if (tag_limit > 0)
        strbuf_format(&reasons, ", not among the newest %u", (unsigned)tag_limit);
    if (image_limit > 0)
        strbuf_format(&reasons, ", not among the newest %u images", (unsigned)image_limit);
    if (age_ns > 0)
        strbuf_format(&reasons, ", older than %lld%s", (long long)age.count, age.unit);
    strbuf_add(&reasons, has_patterns ? ", not in keep_tags" : "");
    strbuf_format_message(text, size_bytes, "retention:%s", buffer + (reasons.length > 0));
}
