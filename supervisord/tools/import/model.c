/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/import/model.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/duration.h"
#include "base/text/ascii.h"

#define NAME_LENGTH_MAX    31
#define NANOSECONDS_PER_US 1000
#define HEX_ESCAPE_BYTES   5 /* Size of an escape sequence such as \x1f, including the NUL. */

const char *import_model_format_string(struct arena *arena, const char *format, ...)
{
    char *text = NULL;
    va_list arguments;

    va_start(arguments, format);
    const int length = vasprintf(&text, format, arguments);
    va_end(arguments);
    if (length < 0)
        return NULL;
    const char *const copy = arena_strdup(arena, text);
    free(text);
    return copy;
}

const char *import_model_format_number(struct arena *arena, int64_t number)
{
    return import_model_format_string(arena, "%" PRId64, number);
}

const char *import_model_quote_string(struct arena *arena, const char *text)
{
    /* In the worst case every byte becomes an escape such as \x00. */
    char *const quoted = arena_allocate(arena, 1, (HEX_ESCAPE_BYTES - 1) * strlen(text) + 4);
    char *out = quoted;

    if (quoted == NULL)
        return "\"\"";
    *out++ = '"';
    for (; *text != '\0'; text++) {
        const unsigned char byte = (unsigned char)*text;
        if (byte < ' ' || byte == 0x7f) {
            out += snprintf(out, HEX_ESCAPE_BYTES, "\\x%02x", byte);
            continue;
        }
        if (byte == '"' || byte == '\\')
            *out++ = '\\';
        *out++ = (char)byte;
    }
    *out++ = '"';
    return quoted;
}

const char *import_model_format_duration(struct arena *arena, int64_t duration_us)
{
    const struct duration duration = duration_from_ns(duration_us * NANOSECONDS_PER_US);

    return import_model_format_string(arena, "\"%" PRId64 "%s\"", duration.count, duration.unit);
}

const char *import_model_sanitize_name(struct arena *arena, const char *text)
{
    char name[NAME_LENGTH_MAX + 1];
    size_t length = 0;

    for (; *text != '\0' && length < NAME_LENGTH_MAX; text++) {
        const char byte = ascii_is_alnum_or(*text, "._-") ? *text : '-';
        if (length > 0 || (byte != '-' && byte != '.'))
            name[length++] = byte;
    }
    name[length] = '\0';
    return arena_strdup(arena, length > 0 ? name : "unnamed");
}

bool import_model_is_usable_name(const char *text)
{
    while (text != NULL && *text != '\0' &&
           (!ascii_is_alnum_or(*text, "._-") || *text == '-' || *text == '.'))
        text++;
    return text != NULL && *text != '\0';
}

bool import_model_list_contains(const struct import_list *list, const char *text)
{
    for (const struct import_list_item *item = list->first; item != NULL; item = item->next)
        if (strcmp(item->text, text) == 0)
            return true;
    return false;
}

bool import_model_list_push(struct arena *arena, struct import_list *list, const char *text,
                            struct keepalived_source_location loc)
{
    struct import_list_item *const item = arena_allocate(arena, 1, sizeof(*item));

    if (item == NULL)
        return false;
    *item = (struct import_list_item){.text = text, .loc = loc};
    if (list->last != NULL)
        list->last->next = item;
    else
        list->first = item;
    list->last = item;
    list->count++;
    return true;
}

bool import_model_list_append(struct arena *arena, struct import_list *list, const char *text,
                              struct keepalived_source_location loc)
{
    return text != NULL && list->count < IMPORT_LIST_ITEMS_MAX &&
           !import_model_list_contains(list, text) &&
           import_model_list_push(arena, list, text, loc);
}

void import_model_add_router(struct import_router **list, struct import_router *router)
{
    while (*list != NULL)
        list = &(*list)->next;
    *list = router;
}

void import_model_add_probe(struct import_probe **list, struct import_probe *probe)
{
    while (*list != NULL)
        list = &(*list)->next;
    *list = probe;
}

struct import_router *import_model_find_router(const struct import_source_file *source,
                                               const char *original_name)
{
    struct import_router *router = source->routers;

    while (router != NULL && strcmp(router->original_name, original_name) != 0)
        router = router->next;
    return router;
}
