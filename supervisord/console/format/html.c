/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/format/html.h"

#include <stddef.h>
#include <string.h>

#include "base/macro.h"

static const char *get_html_entity(char character)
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

void html_write_escaped(const char *text, FILE *out)
{
    for (; *text != '\0'; text++) {
        const char *entity = get_html_entity(*text);

        if (entity)
            fputs(entity, out);
        else
            fputc(*text, out);
    }
}

const char *html_get_css_class_for_state(const char *state)
{
    static const struct {
        const char *state, *class;
    } classes_by_state[] = {
        {"active", "good"},     {"up", "good"},
        {"running", "good"},    {"well", "good"},
        {"backup", "calm"},     {"stopped", "calm"},
        {"mixed", "calm"},      {"not-applicable", "calm"},
        {"starting", "fair"},   {"stopping", "fair"},
        {"back-off", "fair"},   {"unknown", "fair"},
        {"degraded", "fair"},   {"initialize", "fair"},
        {"failed", "bad"},      {"down", "bad"},
        {"note", "calm"},       {"disabled", "calm"},
        {"serves", "good"},     {"rests", "calm"},
        {"doubted", "fair"},    {"absent", "fair"},
        {"lost", "bad"},        {"unreached", "bad"},
        {"unreachable", "bad"}, {"healing", "fair"},
        {"drained", "fair"},    {"maintenance", "fair"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(classes_by_state); i++) {
        if (strcmp(classes_by_state[i].state, state) == 0)
            return classes_by_state[i].class;
    }
    return "";
}
