/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/ctl/colour.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/macro.h"

#define RED    "\033[31m"
#define GREEN  "\033[32m"
#define YELLOW "\033[33m"
#define RESET  "\033[0m"

bool ctl_colour_is_enabled(FILE *out)
{
    const char *terminal = getenv("TERM");
    const char *no_color = getenv("NO_COLOR");

    return isatty(fileno(out)) && terminal && strcmp(terminal, "dumb") != 0 &&
           (!no_color || no_color[0] == '\0');
}

static const char *colour_of(const char *word, size_t length)
{
    static const struct {
        const char *word, *colour;
    } states[] = {
        {"active", GREEN},    {"up", GREEN},        {"running", GREEN},     {"well", GREEN},
        {"well:", GREEN},     {"down", RED},        {"down:", RED},         {"failed", RED},
        {"unknown", YELLOW},  {"back-off", YELLOW}, {"degraded", YELLOW},   {"degraded:", YELLOW},
        {"starting", YELLOW}, {"stopping", YELLOW}, {"initialize", YELLOW},
    };

    for (size_t i = 0; i < ARRAY_SIZE(states); i++) {
        if (strlen(states[i].word) == length && memcmp(states[i].word, word, length) == 0)
            return states[i].colour;
    }
    return NULL;
}

static bool is_blank(char character)
{
    return character == ' ' || character == '\n';
}

/*
 * Returns true if the word is a table cell (followed by two spaces or the end of the line) or
 * starts a line.
 */
static bool is_cell(const char *text, size_t bytes, size_t offset, size_t length)
{
    const size_t end = offset + length;
    const bool starts_line = offset == 0 || text[offset - 1] == '\n';
    const bool ends_line = end == bytes || text[end] == '\n';

    return ends_line || starts_line || (end + 1 < bytes && text[end + 1] == ' ');
}

void ctl_colour_write(const char *text, size_t bytes, FILE *out)
{
    for (size_t i = 0; i < bytes;) {
        const char *colour;
        size_t length = 0;

        while (i + length < bytes && !is_blank(text[i + length]))
            length++;
        colour = length > 0 && is_cell(text, bytes, i, length) ? colour_of(text + i, length) : NULL;
        if (colour)
            fprintf(out, "%s%.*s" RESET, colour, (int)length, text + i);
        else
            fwrite(text + i, 1, length, out);
        i += length;
        if (i < bytes)
            fputc(text[i++], out);
    }
}
