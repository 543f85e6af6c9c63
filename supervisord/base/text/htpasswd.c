/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/text/htpasswd.h"

#include <string.h>

#include "base/text/ascii.h"

#define WHITE_SPACE " \t\r\v\f"

#define APR1_SALT_LENGTH_MAX 8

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

bool htpasswd_is_apr1(const char *hash, size_t length)
{
    const size_t salt_start = strlen(HTPASSWD_APR1_PREFIX);

    if (length <= salt_start + HTPASSWD_APR1_DIGEST_LENGTH ||
        memcmp(hash, HTPASSWD_APR1_PREFIX, salt_start) != 0)
        return false;
    const size_t salt_end = length - HTPASSWD_APR1_DIGEST_LENGTH - 1;
    /* Some generators take the salt from the alphabet of base64. */
    for (size_t i = salt_start; i < length; i++)
        if (i != salt_end && !ascii_is_alnum_or(hash[i], i < salt_end ? "./+=_-" : "./"))
            return false;
    return hash[salt_end] == '$' && salt_end - salt_start <= APR1_SALT_LENGTH_MAX;
}

bool htpasswd_is_adopted_apr1(const struct htpasswd_entry *entry)
{
    const size_t mark_length = strlen(HTPASSWD_ADOPTED_MARK);

    return entry->hash_length > mark_length &&
           memcmp(entry->hash, HTPASSWD_ADOPTED_MARK, mark_length) == 0 &&
           htpasswd_is_apr1(entry->hash + mark_length, entry->hash_length - mark_length);
}

bool htpasswd_is_unlimited(const struct htpasswd_rights *rights)
{
    return rights->role == HTPASSWD_ROLE_ADMIN && rights->patterns_length == 0;
}

/* Reads the text up to the next comma, as a pattern of the line's role. */
static bool next_item(const struct htpasswd_rights *rights, size_t *offset,
                      struct htpasswd_grant *ret_item)
{
    if (*offset >= rights->patterns_length)
        return false;
    const char *start = rights->patterns + *offset;
    const size_t rest_length = rights->patterns_length - *offset;
    const char *comma = memchr(start, ',', rest_length);

    *ret_item =
        (struct htpasswd_grant){rights->role, start, comma ? (size_t)(comma - start) : rest_length};
    *offset += ret_item->pattern_length + 1;
    return true;
}

static bool is_catalog_item(const struct htpasswd_grant *item)
{
    return item->pattern_length == strlen(HTPASSWD_CATALOG_ITEM) &&
           memcmp(item->pattern, HTPASSWD_CATALOG_ITEM, item->pattern_length) == 0;
}

/* Moves "ROLE=" out of the pattern. An unknown role stays there, so that nothing matches. */
static void split_role(struct htpasswd_grant *item)
{
    const char *sign = memchr(item->pattern, '=', item->pattern_length);

    if (!sign)
        return;
    const size_t role_length = (size_t)(sign - item->pattern);
    const enum htpasswd_role role = htpasswd_parse_role(item->pattern, role_length);
    if (role != HTPASSWD_ROLE_COUNT)
        *item = (struct htpasswd_grant){role, sign + 1, item->pattern_length - role_length - 1};
}

bool htpasswd_next_grant(const struct htpasswd_rights *rights, size_t *offset,
                         struct htpasswd_grant *ret_grant)
{
    const struct htpasswd_rights everywhere = {rights->role, "*", 1};

    while (next_item(rights->patterns_length > 0 ? rights : &everywhere, offset, ret_grant)) {
        if (!is_catalog_item(ret_grant)) {
            split_role(ret_grant);
            return true;
        }
    }
    return false;
}

bool htpasswd_may_list_catalog(const struct htpasswd_rights *rights)
{
    struct htpasswd_grant item;

    for (size_t offset = 0; next_item(rights, &offset, &item);)
        if (is_catalog_item(&item))
            return true;
    return htpasswd_is_unlimited(rights);
}

bool htpasswd_is_valid_pattern(const char *pattern)
{
    const size_t length = strlen(pattern);

    if (length == 0 || strstr(pattern, "//"))
        return false;
    for (size_t i = 0; i < length; i++) {
        const bool is_at_edge = i == 0 || i == length - 1;

        if (!ascii_is_alnum_or(pattern[i], is_at_edge ? "*" : "*._-/"))
            return false;
    }
    return true;
}
