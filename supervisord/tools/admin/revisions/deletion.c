/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/revisions/deletion.h"

#include <string.h>

#include "base/macro.h"

/* 0 stands for never. */
static bool is_sooner(int64_t next_ns, int64_t current_ns)
{
    return next_ns != 0 && (current_ns == 0 || next_ns < current_ns);
}

static bool is_same_list(const char *a, size_t a_bytes, const char *b, size_t b_bytes)
{
    return a_bytes == b_bytes && memcmp(a, b, a_bytes) == 0;
}

static bool have_same_patterns(const struct settings_retention_rule *a,
                               const struct settings_retention_rule *b)
{
    return strcmp(a->repository_pattern, b->repository_pattern) == 0 &&
           strcmp(a->group_separator, b->group_separator) == 0 &&
           is_same_list(a->tag_patterns, a->tag_patterns_bytes, b->tag_patterns,
                        b->tag_patterns_bytes) &&
           is_same_list(a->selected_tags, a->selected_tags_bytes, b->selected_tags,
                        b->selected_tags_bytes) &&
           is_same_list(a->excluded_repositories, a->excluded_repositories_bytes,
                        b->excluded_repositories, b->excluded_repositories_bytes);
}

/* A rule without limits removes no tag, so a new limit is not known to be safe. */
static bool is_same_or_raised(int64_t current, int64_t next)
{
    return next == current || (current != 0 && next > current);
}

static bool keeps_as_much(const struct settings_retention_rule *current,
                          const struct settings_retention_rule *next)
{
    return have_same_patterns(current, next) &&
           is_same_or_raised(current->keep_last, next->keep_last) &&
           is_same_or_raised(current->keep_images, next->keep_images) &&
           is_same_or_raised(current->keep_younger_than_ns, next->keep_younger_than_ns) &&
           is_same_or_raised(current->untagged_retention_ns, next->untagged_retention_ns);
}

/* A rule can also protect images, from another rule or from gc.untagged. */
static bool are_rules_safe(const struct settings_gc *current, const struct settings_gc *next)
{
    if (next->retention_rule_count == 0 && next->untagged_retention_ns == 0)
        return true;
    if (next->retention_rule_count != current->retention_rule_count)
        return false;
    for (size_t i = 0; i < next->retention_rule_count; i++)
        if (!keeps_as_much(&current->retention_rules[i], &next->retention_rules[i]))
            return false;
    return true;
}

static const char *find_gc_risk(const struct settings_gc *current, const struct settings_gc *next)
{
    if (!are_rules_safe(current, next))
        return "gc.retention has other rules";
    if (is_sooner(next->untagged_retention_ns, current->untagged_retention_ns))
        return "gc.untagged deletes manifests sooner";
    if (next->min_blob_age_ns < current->min_blob_age_ns)
        return "gc.grace is shorter";
    if (next->keep_deleted_ns < current->keep_deleted_ns)
        return "gc.keep_deleted is shorter";
    if (next->unanswered_request_wait_ns < current->unanswered_request_wait_ns)
        return "gc.settle is shorter";
    if (current->keep_file[0] != '\0' && strcmp(current->keep_file, next->keep_file) != 0)
        return "the current gc.keep_file no longer applies";
    if (is_sooner(next->interval_ns, current->interval_ns))
        return "garbage collection runs more often";
    return NULL;
}

static const char *find_backup_risk(const struct settings_backup *current,
                                    const struct settings_backup *next)
{
    const struct backup_retention_rules *before = &current->retention, *after = &next->retention;

    if (after->newest_count < before->newest_count)
        return "backup.keep is lower";
    for (size_t i = 0; i < ARRAY_SIZE(after->period_counts); i++)
        if (after->period_counts[i] < before->period_counts[i])
            return "the backup keeps fewer daily, weekly or monthly snapshots";
    if (is_sooner(next->interval_ns, current->interval_ns))
        return "backup.every replaces snapshots sooner";
    return NULL;
}

const char *admin_deletion_find_risk(const struct settings_registry *current,
                                     const struct settings_registry *next)
{
    const char *risk = find_gc_risk(&current->gc, &next->gc);

    return risk ? risk : find_backup_risk(&current->backup, &next->backup);
}

bool admin_deletion_is_enabled_by(const char *key, const char *value)
{
    return strstr(key, "].storage.delete") && strcmp(value, "false") != 0;
}
