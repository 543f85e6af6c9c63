/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/revisions/plan.h"

#include <string.h>

#include "base/strbuf.h"
#include "supervisord/tools/admin/revisions/rule.h"

/* Whether `key` is in the section that the first `length` bytes of `section` name, or is that section. */
static bool is_within(const char *key, const char *section, size_t length)
{
    return strncmp(key, section, length) == 0 && (key[length] == '\0' || key[length] == '.');
}

static bool has_section(struct admin_values values, const char *section, size_t length)
{
    ADMIN_VALUES_FOR_EACH (entry, values)
        if (is_within(entry.key, section, length))
            return true;
    return false;
}

static bool has_secret(const struct admin_plan *plan, const char *section, size_t length)
{
    ADMIN_VALUES_FOR_EACH (entry, plan->current)
        if (is_within(entry.key, section, length) && admin_values_is_withheld(entry.value))
            return true;
    ADMIN_VALUES_FOR_EACH (entry, plan->wanted)
        if (is_within(entry.key, section, length) && admin_values_is_withheld(entry.value))
            return true;
    return false;
}

static bool has_kept_difference(const struct admin_plan *plan, const char *section, size_t length)
{
    ADMIN_VALUES_FOR_EACH_DIFFERENCE (difference, plan->current, plan->wanted)
        if (is_within(difference.key, section, length) &&
            admin_rule_find(difference.key) == ADMIN_RULE_KEEP)
            return true;
    return false;
}

/* Returns the length of "LIST[NAME]" at the start of `key`, or 0. */
static size_t measure_element(const char *key)
{
    const char *bracket = strchr(key, ']');

    return bracket ? (size_t)(bracket + 1 - key) : 0;
}

bool admin_plan_restores(const struct admin_plan *plan, const char *key)
{
    const size_t element = measure_element(key);
    const enum admin_rule rule = admin_rule_find(key);

    /* Registries and virtual routers come with a store, users and certificates. Probes do not. */
    if (element > 0 &&
        !(has_section(plan->current, key, element) && has_section(plan->wanted, key, element)))
        return string_has_prefix(key, "probes[") && !has_secret(plan, key, element);
    if (has_secret(plan, key, strlen(key)))
        return false;
    if (rule == ADMIN_RULE_RESTORE_FOR_SAME_BACKUP)
        return !has_kept_difference(plan, key, element + strlen(".backup"));
    return rule == ADMIN_RULE_RESTORE;
}

const char *admin_plan_find_change(const struct admin_plan *plan)
{
    ADMIN_VALUES_FOR_EACH_DIFFERENCE (difference, plan->current, plan->wanted)
        if (admin_plan_restores(plan, difference.key))
            return difference.key;
    return NULL;
}

static bool becomes_empty(const struct admin_plan *plan, const char *section, size_t length)
{
    ADMIN_VALUES_FOR_EACH (entry, plan->current)
        if (is_within(entry.key, section, length) && !admin_plan_restores(plan, entry.key))
            return false;
    return !has_section(plan->wanted, section, length);
}

size_t admin_plan_measure_removal(const struct admin_plan *plan, const char *key)
{
    const size_t element = measure_element(key);

    for (size_t length = element; key[length] != '\0'; length++)
        if (key[length] == '.' && becomes_empty(plan, key, length))
            return length;
    return strlen(key);
}
