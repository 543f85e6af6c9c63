/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/text/htpasswd.h"

#include <string.h>

#define WHITE_SPACE " \t\r\v\f"

const char *htpasswd_get_role_name(enum htpasswd_role role)
{
    static const char *const names[HTPASSWD_ROLE_COUNT] = {"pull", "push", "admin"};

    return names[role];
}

enum htpasswd_role htpasswd_parse_role(const char *name, size_t length)
{
    enum htpasswd_role role = HTPASSWD_ROLE_PULL;

    while (role < HTPASSWD_ROLE_COUNT && (strlen(htpasswd_get_role_name(role)) != length ||
                                          memcmp(htpasswd_get_role_name(role), name, length) != 0))
        role++;
    return role;
}

/* Moves "ROLE:PATTERNS:" out of the hash. Anything else stays there, and makes it invalid. */
static void split_rights(struct htpasswd_entry *entry)
{
    const char *first = memchr(entry->hash, ':', entry->hash_length);
    const char *last = memrchr(entry->hash, ':', entry->hash_length);

    if (!first || first == last)
        return;
    const enum htpasswd_role role = htpasswd_parse_role(entry->hash, (size_t)(first - entry->hash));
    if (role == HTPASSWD_ROLE_COUNT)
        return;
    entry->rights = (struct htpasswd_rights){role, first + 1, (size_t)(last - first - 1)};
    entry->hash_length -= (size_t)(last + 1 - entry->hash);
    entry->hash = last + 1;
}

bool htpasswd_next(const char **cursor, struct htpasswd_entry *ret_entry)
{
    while (*cursor && **cursor != '\0') {
        const char *line = *cursor, *name = line + strspn(line, WHITE_SPACE);
        const char *end = name + strcspn(name, "\n");
        const char *colon = memchr(name, ':', (size_t)(end - name));

        *cursor = end + (*end == '\n');
        if (!colon || name[0] == '#')
            continue;
        while (strchr(WHITE_SPACE, end[-1]))
            end--;
        *ret_entry = (struct htpasswd_entry){.line = line,
                                             .name = name,
                                             .name_length = (size_t)(colon - name),
                                             .hash = colon + 1,
                                             .hash_length = (size_t)(end - colon - 1),
                                             .rights = {HTPASSWD_ROLE_ADMIN, "", 0}};
        split_rights(ret_entry);
        return true;
    }
    return false;
}

bool htpasswd_has_name(const struct htpasswd_entry *entry, const char *name)
{
    return entry->name_length == strlen(name) && memcmp(entry->name, name, entry->name_length) == 0;
}

bool htpasswd_find(const char *text, const char *name, struct htpasswd_entry *ret_entry)
{
    struct htpasswd_entry entry;
    bool is_found = false;

    while (htpasswd_next(&text, &entry)) {
        if (htpasswd_has_name(&entry, name)) {
            *ret_entry = entry;
            is_found = true;
        }
    }
    return is_found;
}

/* Like the registry, this ignores text after the hash, such as a comment field. */
bool htpasswd_is_bcrypt(const struct htpasswd_entry *entry)
{
    return entry->hash_length >= HTPASSWD_HASH_LENGTH && memcmp(entry->hash, "$2", 2) == 0;
}

bool htpasswd_is_unlimited(const struct htpasswd_rights *rights)
{
    return rights->role == HTPASSWD_ROLE_ADMIN && rights->patterns_length == 0;
}
