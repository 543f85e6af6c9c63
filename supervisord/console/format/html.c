/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/format/html.h"

#include <stddef.h>
#include <string.h>

#include "base/macro.h"

static const char *entity_for(char character)
{
    switch (character) {
    case '&':
        return "&amp;";
    case '<':
        return "&lt;";
    case '>':
        return "&gt;";
    case '"':
        return "&quot;";
    case '\'':
        return "&#39;";
    default:
        return NULL;
    }
}

void html_write(const char *text, FILE *out)
{
    for (; *text != '\0'; text++) {
        const char *entity = entity_for(*text);

        if (entity)
            fputs(entity, out);
        else
            fputc(*text, out);
    }
}

const char *html_class(const char *state)
{
    static const struct {
        const char *state, *class;
    } classes[] = {
        {"active", "good"},   {"up", "good"},
        {"running", "good"},  {"well", "good"},
        {"backup", "calm"},   {"stopped", "calm"},
        {"mixed", "calm"},    {"not-applicable", "calm"},
        {"starting", "fair"}, {"stopping", "fair"},
        {"back-off", "fair"}, {"unknown", "fair"},
        {"degraded", "fair"}, {"initialize", "fair"},
        {"failed", "bad"},    {"down", "bad"},
        {"note", "calm"},     {"disabled", "calm"},
        {"serves", "good"},   {"rests", "calm"},
        {"doubted", "fair"},  {"absent", "fair"},
        {"lost", "bad"},      {"unreached", "bad"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(classes); i++) {
        if (strcmp(classes[i].state, state) == 0)
            return classes[i].class;
    }
    return "";
}
