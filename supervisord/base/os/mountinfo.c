/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/os/mountinfo.h"

#include <string.h>

#define ID_DIGITS_MAX 10

static bool parse_id(const char *text, unsigned long *ret_id)
{
    const size_t length = strspn(text, "0123456789");

    *ret_id = 0;
    if (length == 0 || length > ID_DIGITS_MAX || text[length] != '\0')
        return false;
    for (size_t i = 0; i < length; i++)
        *ret_id = *ret_id * 10 + (unsigned long)(text[i] - '0');
    return true;
}

/* Ends the next field and returns it, or NULL at the end of the line. A field can be empty. */
static char *take_field(char **rest)
{
    char *const field = *rest, *const space = field ? strchr(field, ' ') : NULL;

    if (space)
        *space = '\0';
    *rest = space ? space + 1 : NULL;
    return field;
}

/* The kernel writes a space, tab, newline or backslash as a backslash and three octal digits. */
static const char *unescape(char *text)
{
    char *out = text;

    for (const char *in = text; *in; in++) {
        if (in[0] == '\\' && strspn(in + 1, "01234567") >= 3 && in[1] <= '3') {
            *out++ = (char)((in[1] - '0') << 6 | (in[2] - '0') << 3 | (in[3] - '0'));
            in += 3;
        } else {
            *out++ = *in;
        }
    }
    *out = '\0';
    return text;
}

bool mountinfo_parse_line(char *line, struct mountinfo_entry *ret_entry)
{
    enum { ID, PARENT_ID, DEVICE, ROOT, MOUNT_POINT, MOUNT_OPTIONS, FIXED_FIELD_COUNT };
    char *fields[FIXED_FIELD_COUNT], *tag;

    for (size_t i = 0; i < FIXED_FIELD_COUNT; i++)
        fields[i] = take_field(&line);
    do
        tag = take_field(&line);
    while (tag && strcmp(tag, "-") != 0);
    ret_entry->type = take_field(&line);
    char *const source = take_field(&line);
    if (!line || fields[MOUNT_POINT][0] != '/')
        return false;
    ret_entry->mount_point = unescape(fields[MOUNT_POINT]);
    ret_entry->source = unescape(source);
    ret_entry->options = line;
    return parse_id(fields[ID], &ret_entry->id) &&
           parse_id(fields[PARENT_ID], &ret_entry->parent_id);
}

bool mountinfo_has_option(const char *options, const char *option)
{
    for (const char *p = options; *p; p += *p == ',') {
        const size_t length = strcspn(p, ",");

        if (length == strlen(option) && memcmp(p, option, length) == 0)
            return true;
        p += length;
    }
    return false;
}

void mountinfo_search_add(struct mountinfo_search *search, const struct mountinfo_entry *entry)
{
    const size_t length = strcmp(entry->mount_point, "/") == 0 ? 0 : strlen(entry->mount_point);

    if (strncmp(search->path, entry->mount_point, length) != 0 ||
        (search->path[length] != '/' && search->path[length] != '\0'))
        return;
    if (search->count < MOUNTINFO_CANDIDATES_MAX)
        search->candidates[search->count] =
            (struct mountinfo_candidate){entry->id, entry->parent_id, length};
    search->count++;
}

/* Returns NULL for the root, which is its own parent or has one that the process cannot see. */
static const struct mountinfo_candidate *find_parent(const struct mountinfo_search *search,
                                                     const struct mountinfo_candidate *child)
{
    for (size_t i = 0; i < search->count; i++)
        if (search->candidates[i].id == child->parent_id && &search->candidates[i] != child)
            return &search->candidates[i];
    return NULL;
}

/* Of the mounts on `parent`, a path walk enters the one whose mount point it reaches first. */
static const struct mountinfo_candidate *find_first_child(const struct mountinfo_search *search,
                                                          const struct mountinfo_candidate *parent)
{
    const struct mountinfo_candidate *first = NULL;

    for (size_t i = 0; i < search->count; i++) {
        const struct mountinfo_candidate *candidate = &search->candidates[i];

        if (find_parent(search, candidate) == parent &&
            (!first || candidate->mount_point_length <= first->mount_point_length))
            first = candidate;
    }
    return first;
}

bool mountinfo_search_finish(const struct mountinfo_search *search, unsigned long *ret_id)
{
    const struct mountinfo_candidate *mount = NULL, *child;

    if (search->count > MOUNTINFO_CANDIDATES_MAX)
        return false;
    /* Each mount has one parent, so the walk from the root cannot enter a cycle. */
    while ((child = find_first_child(search, mount)) != NULL)
        mount = child;
    if (mount)
        *ret_id = mount->id;
    return mount != NULL;
}
