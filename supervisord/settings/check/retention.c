/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/check/retention.h"

#include <string.h>

#define LOWER_ALPHANUMERIC    "0123456789abcdefghijklmnopqrstuvwxyz"
#define REPOSITORY_CHARACTERS LOWER_ALPHANUMERIC "._-/"
#define TAG_CHARACTERS        LOWER_ALPHANUMERIC "ABCDEFGHIJKLMNOPQRSTUVWXYZ._-"

/* Returns the length of a valid set such as "[0-9a-f]" or "[!v]" at `set`, or 0. */
static size_t get_set_length(const char *set, const char *characters)
{
    const size_t start = 1 + (set[1] == '!'), end = start + strspn(set + start, characters);

    for (size_t i = start + 1; i + 1 < end; i++)
        if (set[i] == '-' && set[i - 1] > set[i + 1])
            return 0;
    return end > start && set[end] == ']' ? end + 1 : 0;
}

/*
 * Rejects patterns that no name can match. fnmatch(3) accepts them silently, and a rule that was
 * meant to keep tags would then keep none.
 */
static bool is_valid_pattern(const char *pattern, const char *characters)
{
    if (pattern[0] == '\0' || strchr(".-/", pattern[0]) || pattern[strlen(pattern) - 1] == '/' ||
        strstr(pattern, "//"))
        return false;
    while (*pattern != '\0') {
        const size_t length = *pattern == '[' ? get_set_length(pattern, characters)
                                              : strspn(pattern, characters) + strspn(pattern, "*?");

        if (length == 0)
            return false;
        pattern += length;
    }
    return true;
}

static void check_patterns(struct settings_checker *checker, const char *patterns,
                           size_t patterns_bytes, const char *characters)
{
    for (size_t i = 0; i < patterns_bytes; i += strlen(patterns + i) + 1)
        if (!is_valid_pattern(patterns + i, characters))
            settings_check_add_finding(checker, SETTINGS_FAULT_RETENTION_PATTERN, patterns + i,
                                       NULL);
}

static void check_age(struct settings_checker *checker, const int64_t *age_ns)
{
    if (*age_ns > 0 && *age_ns < NS_PER_HOUR)
        settings_check_add_finding(checker, SETTINGS_FAULT_RETENTION_SHORT_AGE, age_ns, NULL);
}

static void check_rule(struct settings_checker *checker, const struct settings_retention_rule *rule)
{
    const bool keeps_tags = settings_retention_rule_has_limit(rule) || rule->tag_patterns_bytes > 0;

    check_patterns(checker, rule->repository_pattern, 1, REPOSITORY_CHARACTERS);
    check_patterns(checker, rule->excluded_repositories, rule->excluded_repositories_bytes,
                   REPOSITORY_CHARACTERS);
    if (!keeps_tags && (rule->untagged_retention_ns == 0 || rule->selected_tags_bytes > 0))
        settings_check_add_finding(checker, SETTINGS_FAULT_RETENTION_KEEPS_NOTHING,
                                   rule->repository_pattern, NULL);
    check_patterns(checker, rule->selected_tags, rule->selected_tags_bytes, TAG_CHARACTERS);
    check_patterns(checker, rule->tag_patterns, rule->tag_patterns_bytes, TAG_CHARACTERS);
    if (rule->group_separator[0] != '\0' &&
        (!strchr("-_.", rule->group_separator[0]) || rule->keep_last + rule->keep_images == 0))
        settings_check_add_finding(checker, SETTINGS_FAULT_RETENTION_SEPARATOR,
                                   rule->group_separator, NULL);
    check_age(checker, &rule->keep_younger_than_ns);
    check_age(checker, &rule->untagged_retention_ns);
}

void settings_check_retention_rules(struct settings_checker *checker, const struct settings_gc *gc)
{
    check_age(checker, &gc->untagged_retention_ns);
    for (size_t i = 0; i < gc->retention_rule_count; i++)
        check_rule(checker, &gc->retention_rules[i]);
}
