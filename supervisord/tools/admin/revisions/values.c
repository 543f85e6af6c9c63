/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/revisions/values.h"

#include <string.h>

#include "base/strbuf.h"

static const char *read_string(struct admin_values values, size_t *offset)
{
    const char *string = values.bytes + *offset;
    const char *end = memchr(string, '\0', values.length - *offset);

    if (!end)
        return NULL;
    *offset = (size_t)(end + 1 - values.bytes);
    return string;
}

bool admin_values_next(struct admin_values values, struct admin_values_entry *entry)
{
    entry->key = read_string(values, &entry->end);
    entry->value = read_string(values, &entry->end);
    return entry->key && entry->value;
}

const char *admin_values_find(struct admin_values values, const char *key)
{
    ADMIN_VALUES_FOR_EACH (entry, values)
        if (strcmp(entry.key, key) == 0)
            return entry.value;
    return NULL;
}

bool admin_values_is_withheld(const char *value)
{
    return value && string_has_prefix(value, ADMIN_VALUES_WITHHELD_PREFIX);
}

bool admin_values_next_difference(struct admin_values from, struct admin_values to,
                                  struct admin_values_difference *difference)
{
    while (admin_values_next(from, &difference->from_cursor)) {
        difference->key = difference->from_cursor.key;
        difference->from = difference->from_cursor.value;
        difference->to = admin_values_find(to, difference->key);
        if (!difference->to)
            return true;
    }
    while (admin_values_next(to, &difference->to_cursor)) {
        difference->key = difference->to_cursor.key;
        difference->from = admin_values_find(from, difference->key);
        difference->to = difference->to_cursor.value;
        if (!difference->from || strcmp(difference->from, difference->to) != 0)
            return true;
    }
    return false;
}
