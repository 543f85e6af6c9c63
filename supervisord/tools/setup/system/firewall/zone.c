/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/system/firewall/zone.h"

#include <string.h>

#include "base/macro.h"
#include "base/strbuf.h"

static const char *skip_line(const char *text)
{
    text += strcspn(text, "\n");
    return *text == '\n' ? text + 1 : text;
}

static bool is_indented(const char *line)
{
    return *line == ' ' || *line == '\t';
}

bool setup_zone_next_word(const char **line, char ret_word[SETUP_ZONE_WORD_BYTES])
{
    const char *start = *line + strspn(*line, " ");
    const size_t length = strcspn(start, " \n");
    const size_t kept = MIN(length, (size_t)SETUP_ZONE_WORD_BYTES - 1);

    memcpy(ret_word, start, kept);
    ret_word[kept] = '\0';
    *line = start + length;
    return length > 0;
}

bool setup_zone_next(const char **listing, struct setup_zone *ret_zone)
{
    const char *line = *listing;

    while (is_indented(line) || *line == '\n')
        line = skip_line(line);
    *listing = ret_zone->settings = skip_line(line);
    return setup_zone_next_word(&line, ret_zone->name);
}

const char *setup_zone_get_values(const struct setup_zone *zone, const char *key)
{
    for (const char *line = zone->settings; is_indented(line); line = skip_line(line)) {
        const char *name = line + strspn(line, " ");

        if (string_has_prefix(name, key) && name[strlen(key)] == ':')
            return name + strlen(key) + 1;
    }
    return "";
}

bool setup_zone_has_value(const struct setup_zone *zone, const char *key, const char *value)
{
    const char *values = setup_zone_get_values(zone, key);
    char word[SETUP_ZONE_WORD_BYTES];

    while (setup_zone_next_word(&values, word)) {
        const size_t last = strlen(word) - 1;
        const bool is_pattern = word[last] == '+' || word[last] == '*';

        if (is_pattern ? strncmp(word, value, last) == 0 : strcmp(word, value) == 0)
            return true;
    }
    return false;
}

bool setup_zone_is_interface_bound(const char *listing, const char *interface)
{
    struct setup_zone zone;

    while (setup_zone_next(&listing, &zone))
        if (setup_zone_has_value(&zone, "interfaces", interface))
            return true;
    return false;
}
