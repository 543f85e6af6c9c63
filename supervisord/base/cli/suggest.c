/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/cli/suggest.h"

#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "base/cli/table.h"
#include "base/edit_distance.h"
#include "base/strbuf.h"

/* About a third of a name may be wrong, such as two swapped letters of five. */
static bool is_close(size_t distance, const char *name)
{
    return distance * 3 <= strlen(name) + 1;
}

/* '|' separates the names in `list`. An abbreviation counts as one edit. */
static void consider(struct cli_suggestion *best, const char *word, const char *list)
{
    while (*list != '\0') {
        const size_t length = strcspn(list, "|");
        char name[EDIT_DISTANCE_WORD_BYTES_MAX];

        snprintf(name, sizeof(name), "%.*s", (int)length, list);
        list += length + (list[length] == '|');
        const bool is_abbreviation = strlen(word) > strlen("--") && string_has_prefix(name, word);
        const size_t distance = is_abbreviation ? 1 : edit_distance_compute(word, name);
        if (distance < best->distance && is_close(distance, name) && strcmp(word, name) != 0) {
            best->distance = distance;
            snprintf(best->text, sizeof(best->text), "; the closest match is %s", name);
        }
    }
}

struct cli_suggestion cli_suggest_word(const struct cli_command *command, const char *word)
{
    const struct cli_table_options accepted = cli_table_list_options(command);
    const size_t name_length = strlen(command->name);
    struct cli_suggestion best = {.distance = SIZE_MAX};
    char typed[EDIT_DISTANCE_WORD_BYTES_MAX];

    snprintf(typed, sizeof(typed), "%.*s", (int)strcspn(word, "="), word);
    for (size_t i = 0; i < accepted.count; i++)
        consider(&best, typed, accepted.options[i]->name);
    for (size_t i = 0; i < cli_table_count_arguments(command); i++)
        if (command->arguments[i].type == CLI_CHOICE)
            consider(&best, typed, command->arguments[i].placeholder);
    CLI_TABLE_FOR_EACH (other, CLI_PROGRAMS_OF_REGHACTL) {
        if (string_has_prefix(other->name, command->name) && other->name[name_length] == ' ')
            consider(&best, typed, other->name + name_length + 1);
    }
    return best;
}

/* Compares `name` with as many words of `line`. A forgotten first word, as in "health", is one edit. */
static size_t measure_distance(const char *line, const char *name)
{
    const char *second_word = strchr(name, ' ');
    size_t length = strcspn(line, " ");
    char words[EDIT_DISTANCE_WORD_BYTES_MAX];

    if (second_word && strcmp(line, second_word + 1) == 0)
        return 1;
    if (second_word && line[length] == ' ')
        length += 1 + strcspn(line + length + 1, " ");
    snprintf(words, sizeof(words), "%.*s", (int)length, line);
    return edit_distance_compute(words, name);
}

/* A correct first word, such as "show", must not excuse an unrelated second one. */
static bool is_close_command(size_t distance, const char *line, const char *name)
{
    const char *space = strchr(name, ' ');
    const bool has_first_word = space && strncmp(line, name, (size_t)(space - name) + 1) == 0;

    return is_close(distance, name) && (!has_first_word || distance * 2 <= strlen(space));
}

/* Whether `line` has a word after the name of `command` that is neither an option nor its argument. */
static bool has_surplus_word(const char *line, const struct cli_command *command)
{
    const char *rest = strchr(line, ' ');

    if (rest && strchr(command->name, ' '))
        rest = strchr(rest + 1, ' ');
    return rest && rest[1] != '-' && cli_table_count_arguments(command) == 0;
}

/* Other programs put the verb last, as in "set server n2 state maint". */
static const struct cli_command *find_last_word(const char *line)
{
    const char *space = strrchr(line, ' ');

    CLI_TABLE_FOR_EACH (command, CLI_PROGRAMS_OF_REGHACTL) {
        if (space && strcmp(space + 1, command->name) == 0)
            return command;
    }
    return NULL;
}

const struct cli_command *cli_suggest_command(const char *line)
{
    const struct cli_command *last_word = find_last_word(line);
    const struct cli_command *best_match = NULL;
    size_t best_distance = SIZE_MAX;

    CLI_TABLE_FOR_EACH (command, CLI_PROGRAMS_OF_REGHACTL) {
        const size_t distance = measure_distance(line, command->name);

        if (distance < best_distance && is_close_command(distance, line, command->name)) {
            best_distance = distance;
            best_match = command;
        }
    }
    return last_word && (!best_match || has_surplus_word(line, best_match)) ? last_word
                                                                            : best_match;
}
