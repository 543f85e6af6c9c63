/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/ctl/colour.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/macro.h"

#define ANSI_RED    "\033[31m"
#define ANSI_GREEN  "\033[32m"
#define ANSI_YELLOW "\033[33m"
#define ANSI_RESET  "\033[0m"

bool ctl_colour_is_enabled(FILE *out)
{
    const char *terminal_type = getenv("TERM");
    const char *no_color = getenv("NO_COLOR");

    return isatty(fileno(out)) && terminal_type && strcmp(terminal_type, "dumb") != 0 &&
           (!no_color || no_color[0] == '\0');
}

static const char *find_state_colour(const char *word, size_t length)
{
    static const struct {
        const char *word, *colour;
    } state_colours[] = {
        {"active", ANSI_GREEN},    {"up", ANSI_GREEN},          {"running", ANSI_GREEN},
        {"well", ANSI_GREEN},      {"well:", ANSI_GREEN},       {"down", ANSI_RED},
        {"down:", ANSI_RED},       {"failed", ANSI_RED},        {"unknown", ANSI_YELLOW},
        {"back-off", ANSI_YELLOW}, {"degraded", ANSI_YELLOW},   {"degraded:", ANSI_YELLOW},
        {"unreachable", ANSI_RED}, {"healing", ANSI_YELLOW},    {"starting", ANSI_YELLOW},
        {"stopping", ANSI_YELLOW}, {"initialize", ANSI_YELLOW},
    };

    for (size_t i = 0; i < ARRAY_SIZE(state_colours); i++) {
        if (strlen(state_colours[i].word) == length &&
            memcmp(state_colours[i].word, word, length) == 0)
            return state_colours[i].colour;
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
static bool is_table_cell_or_line_start(const char *text, size_t bytes, size_t offset,
                                        size_t length)
{
    const size_t end = offset + length;
    const bool is_at_line_start = offset == 0 || text[offset - 1] == '\n';
    const bool is_at_line_end = end == bytes || text[end] == '\n';

    return is_at_line_end || is_at_line_start || (end + 1 < bytes && text[end + 1] == ' ');
}

void ctl_colour_write(const char *text, size_t bytes, FILE *out)
{
    for (size_t i = 0; i < bytes;) {
        const char *colour;
        size_t length = 0;

        while (i + length < bytes && !is_blank(text[i + length]))
            length++;
        colour = length > 0 && is_table_cell_or_line_start(text, bytes, i, length)
                     ? find_state_colour(text + i, length)
                     : NULL;
        if (colour)
            fprintf(out, "%s%.*s" ANSI_RESET, colour, (int)length, text + i);
        else
            fwrite(text + i, 1, length, out);
        i += length;
        if (i < bytes)
            fputc(text[i++], out);
    }
}
