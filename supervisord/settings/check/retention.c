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

static void check_rule(struct settings_checker *checker, const struct settings_retention_rule *rule)
{
    if (!is_valid_pattern(rule->repository_pattern, REPOSITORY_CHARACTERS))
        settings_check_add_finding(checker, SETTINGS_FAULT_RETENTION_PATTERN,
                                   rule->repository_pattern, NULL);
    if (rule->keep_last == 0 && rule->keep_younger_than_ns == 0 && rule->tag_patterns_bytes == 0)
        settings_check_add_finding(checker, SETTINGS_FAULT_RETENTION_KEEPS_NOTHING,
                                   rule->repository_pattern, NULL);
    for (size_t i = 0; i < rule->tag_patterns_bytes; i += strlen(rule->tag_patterns + i) + 1)
        if (!is_valid_pattern(rule->tag_patterns + i, TAG_CHARACTERS))
            settings_check_add_finding(checker, SETTINGS_FAULT_RETENTION_PATTERN,
                                       rule->tag_patterns + i, NULL);
}

void settings_check_retention_rules(struct settings_checker *checker, const struct settings_gc *gc)
{
    for (size_t i = 0; i < gc->retention_rule_count; i++)
        check_rule(checker, &gc->retention_rules[i]);
}
