/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/model/minio_volumes.h"

#include "base/strbuf.h"

#define VARIABLE     "MINIO_VOLUMES"
#define VALUE_BYTES  32768
#define ORIGIN_BYTES 256
#define BLANKS       " \t\r\n"
#define RANGES_MAX   4 /* In one host. Each multiplies the work. */

static const char too_many_hosts[] = "has more than 32 hosts", malformed[] = "has a malformed URL";

/*
 * Copies a value without its quotes and line continuations, and returns the end of its last line.
 * A comment after the value is skipped, because the file is often written for a shell.
 */
static const char *read_value(const char *p, struct strbuf *value)
{
    char quote = '\0';

    for (bool is_at_start = true; *p != '\0' && (quote || *p != '\n'); p++) {
        if (*p == quote) {
            quote = '\0';
        } else if (!quote && is_at_start && (*p == '"' || *p == '\'')) {
            quote = *p;
        } else if (!quote && *p == '#' && (p[-1] == ' ' || p[-1] == '\t')) {
            return p + strcspn(p, "\n");
        } else if (*p == '\\' && (p[1] == '\n' || string_has_prefix(p + 1, "\r\n"))) {
            p += strcspn(p, "\n");
        } else {
            is_at_start &= quote || strchr(BLANKS, *p);
            strbuf_add_bytes(value, p, 1);
        }
    }
    return p;
}

/* Stores the last value of the variable. Returns false if that value is too long. */
static bool find_value(const char *p, char value[VALUE_BYTES])
{
    bool is_complete = true;

    p += string_bom_bytes(p);
    for (p += strspn(p, BLANKS); *p != '\0'; p += strspn(p, BLANKS)) {
        p += string_has_prefix(p, "export ") ? strlen("export ") : 0;
        const size_t name_bytes = strcspn(p, "= \t\n"), equals = strcspn(p, "=\n");
        if (*p == '#' || *p == ';' || p[equals] != '=') {
            p += strcspn(p, "\n");
            continue;
        }
        const bool is_wanted = name_bytes == strlen(VARIABLE) && string_has_prefix(p, VARIABLE);
        char ignored[1];
        struct strbuf text =
            is_wanted ? strbuf_from_buffer(value, VALUE_BYTES) : strbuf_from_buffer(ignored, 1);
        p = read_value(p + equals + 1, &text);
        is_complete = is_wanted ? !text.is_truncated : is_complete;
    }
    return is_complete;
}

static const char *add_host(const char *origin, struct setup_minio_volumes *volumes)
{
    struct url url;

    if (url_parse(origin, &url) != URL_OK)
        return malformed;
    for (size_t i = 0; i < volumes->host_count; i++)
        if (strcmp(volumes->hosts[i], url.host) == 0)
            return NULL;
    if (volumes->host_count == SETUP_ANSWERS_NODES_MAX)
        return too_many_hosts;
    if (volumes->host_count == 0)
        volumes->first_url = url;
    memcpy(volumes->hosts[volumes->host_count++], url.host, sizeof(url.host));
    return NULL;
}

/* Parses one end of a range, and returns the text after it, or NULL. */
static const char *read_number(const char *p, unsigned base, unsigned *ret_number)
{
    static const char digits[] = "0123456789abcdef";
    const size_t count = strspn(p, base == 16 ? digits : "0123456789");

    *ret_number = 0;
    for (size_t i = 0; i < count; i++)
        *ret_number = *ret_number * base + (unsigned)(strchr(digits, p[i]) - digits);
    return count > 0 && count <= 5 ? p + count : NULL;
}

/* Expands the ranges in "SCHEME://HOST:PORT". A range that starts with 0 keeps its width. */
static const char *expand(const char *origin, unsigned depth, struct setup_minio_volumes *volumes)
{
    const char *range = strchr(origin, '{'), *problem = NULL;
    unsigned first, last;

    if (!range)
        return add_host(origin, volumes);
    const unsigned base = strcspn(range, "abcdef") < strcspn(range, "}") ? 16 : 10;
    const char *dots = read_number(range + 1, base, &first);
    const char *end =
        dots && string_has_prefix(dots, "...") ? read_number(dots + 3, base, &last) : NULL;
    if (!end || *end != '}' || last < first || depth == RANGES_MAX)
        return malformed;
    if (last - first >= SETUP_ANSWERS_NODES_MAX)
        return too_many_hosts;
    const int width = range[1] == '0' && dots > range + 2 ? (int)(end - dots - 3) : 0;
    for (unsigned number = first; number <= last && !problem; number++) {
        char expanded[ORIGIN_BYTES];
        struct strbuf text = strbuf_from_buffer(expanded, sizeof(expanded));
        strbuf_format(&text, base == 16 ? "%.*s%0*x%s" : "%.*s%0*u%s", (int)(range - origin),
                      origin, width, number, end + 1);
        problem = expand(expanded, depth + 1, volumes);
    }
    return problem;
}

const char *setup_minio_volumes_parse(const char *text, struct setup_minio_volumes *ret_volumes)
{
    char value[VALUE_BYTES] = "";
    const char *problem = find_value(text, value) ? NULL : "is too long";

    *ret_volumes = (struct setup_minio_volumes){.host_count = 0};
    for (const char *p = value; *p != '\0' && !problem; p += strcspn(p, BLANKS)) {
        char origin[ORIGIN_BYTES];
        struct strbuf copy = strbuf_from_buffer(origin, sizeof(origin));
        p += strspn(p, BLANKS);
        if (!string_has_prefix(p, "http://") && !string_has_prefix(p, "https://"))
            continue;
        const size_t scheme_bytes = strcspn(p, "/") + 2;
        strbuf_add_bytes(&copy, p, scheme_bytes + strcspn(p + scheme_bytes, "/" BLANKS));
        problem = copy.is_truncated ? malformed : expand(origin, 0, ret_volumes);
    }
    return problem;
}
