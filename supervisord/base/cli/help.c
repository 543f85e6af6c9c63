/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/cli/help.h"

#include <string.h>

#include "base/cli/state.h"
#include "base/cli/suggest.h"
#include "base/macro.h"
#include "base/strbuf.h"

#define LINE_COLUMNS     80
#define OPTION_COLUMNS   26
#define SYNOPSIS_COLUMNS 24

/* With its last lines, the overview must fit a terminal of 80 by 24 characters. */
#define OVERVIEW_NAME_COLUMNS 14
static const char *const overview_commands[] = {
    "setup", "show cluster", "show health", "apply",    "switchover",     "drain",
    "maint", "ready",        "node add",    "user add", "certificate ca", "images",
    "usage", "gc",           "undelete",    "backup",   "restore",
};

bool cli_help_starts_with(const char *line, const char *start)
{
    const size_t length = strlen(start);

    return length == 0 || (string_has_prefix(line, start) && strchr(" ", line[length]));
}

static void add_option_to_synopsis(struct strbuf *synopsis, const struct cli_option *option)
{
    strbuf_format(synopsis, option->is_required ? " %s" : " [%s", option->name);
    if (option->placeholder)
        strbuf_format(synopsis, " %s", option->placeholder);
    if (!option->is_required)
        strbuf_add(synopsis, option->repetition == CLI_EACH_APPLIES ? "]..." : "]");
}

const char *cli_help_format_synopsis(const struct cli_command *command,
                                     char text[CLI_HELP_TEXT_BYTES])
{
    struct strbuf synopsis = strbuf_from_buffer(text, CLI_HELP_TEXT_BYTES);
    const struct cli_table_options accepted = cli_table_list_options(command);
    const bool has_many_options = command->program == CLI_SETUP;

    strbuf_format(&synopsis, "%s%s", command->name, has_many_options ? " [OPTION...]" : "");
    for (size_t i = 0; i < cli_table_count_arguments(command); i++) {
        const struct cli_argument *argument = &command->arguments[i];

        strbuf_format(&synopsis, argument->is_optional ? " [%s%s]" : " %s%s", argument->placeholder,
                      argument->is_repeated ? "..." : "");
    }
    for (size_t i = 0; !has_many_options && i < accepted.specific_count; i++)
        if (!accepted.options[i]->is_hidden && !accepted.titles[i])
            add_option_to_synopsis(&synopsis, accepted.options[i]);
    return text;
}

const char *cli_help_format_option(const struct cli_option *option, char text[CLI_HELP_TEXT_BYTES])
{
    struct strbuf names = strbuf_from_buffer(text, CLI_HELP_TEXT_BYTES);

    if (option->letter)
        strbuf_format(&names, "-%c, ", option->letter);
    strbuf_add(&names, option->name);
    if (option->alias)
        strbuf_format(&names, ", %s", option->alias);
    if (option->placeholder)
        strbuf_format(&names, " %s", option->placeholder);
    return text;
}

void cli_help_write_line(const struct cli_command *command, FILE *out)
{
    char synopsis[CLI_HELP_TEXT_BYTES];

    fprintf(out, "%-*s  %s\n", SYNOPSIS_COLUMNS, cli_help_format_synopsis(command, synopsis),
            command->summary);
}

void cli_help_write_overview(FILE *out)
{
    for (size_t i = 0; i < ARRAY_SIZE(overview_commands); i++)
        fprintf(out, "%-*s  %s\n", OVERVIEW_NAME_COLUMNS, overview_commands[i],
                cli_table_find(overview_commands[i])->summary);
    fputs("\nRun reghactl help --all for all commands.\n"
          "Run reghactl COMMAND --help for a command's arguments and an example.\n",
          out);
}

void cli_help_write_all(FILE *out)
{
    for (const struct cli_command *entry = cli_table_entries; entry->summary; entry++) {
        if (!entry->name)
            fprintf(out, "%s%s:\n", entry == cli_table_entries ? "" : "\n", entry->summary);
        else if (entry->program != CLI_SERVICE)
            cli_help_write_line(entry, out);
    }
}

/* Wraps the option's help into a second column. */
static void write_option(const struct cli_option *option, FILE *out)
{
    char names[CLI_HELP_TEXT_BYTES];
    int column = fprintf(out, "  %s%s ", option->letter ? "" : "    ",
                         cli_help_format_option(option, names));

    column += fprintf(out, "%*s", MAX(OPTION_COLUMNS - column, 0), "");
    for (const char *word = option->help; *word != '\0'; word += strspn(word, " ")) {
        const int length = (int)strcspn(word, " ");

        if (column + 1 + length > LINE_COLUMNS) {
            fprintf(out, "\n%*s", OPTION_COLUMNS, "");
            column = OPTION_COLUMNS;
        }
        column += fprintf(out, " %.*s", length, word);
        word += length;
    }
    fputc('\n', out);
}

static void write_options(const struct cli_command *command, FILE *out)
{
    const struct cli_table_options accepted = cli_table_list_options(command);
    const char *written_title = "";

    for (size_t i = 0; i < accepted.count; i++) {
        const char *title = accepted.titles[i] ? accepted.titles[i] : "Options";

        if (accepted.options[i]->is_hidden)
            continue;
        if (strcmp(title, written_title) != 0)
            fprintf(out, "\n%s:\n", title);
        written_title = title;
        write_option(accepted.options[i], out);
    }
}

static void write_refusing_states(const struct cli_command *command, FILE *out)
{
    char text[CLI_HELP_TEXT_BYTES];
    struct strbuf names = strbuf_from_buffer(text, sizeof(text));

    for (enum cli_state state = 0; state < CLI_STATE_COUNT; state++)
        if (cli_state_find_refusing(command->states, CLI_STATE_BIT(state)) == state)
            strbuf_add_item(&names, ", ", "%s", cli_state_get_name(state));
    if (names.length > 0)
        fprintf(out, "Refused in these states of the cluster: %s.\n", text);
}

static const char *get_program_name(const struct cli_command *command)
{
    return command->program == CLI_SERVICE ? "regha-admin" : "reghactl";
}

static void write_usage(const struct cli_command *command, FILE *out)
{
    char synopsis[CLI_HELP_TEXT_BYTES];

    fprintf(out, "usage: %s %s\n", get_program_name(command),
            cli_help_format_synopsis(command, synopsis));
}

void cli_help_write_command(const struct cli_command *command, FILE *out)
{
    write_usage(command, out);
    fprintf(out, "\n%c%s. See reghactl(1).\n", command->summary[0] - 'a' + 'A',
            command->summary + 1);
    if (command->details)
        fprintf(out, "%s\n", command->details);
    write_refusing_states(command, out);
    write_options(command, out);
    fprintf(out, "\nExample: %s %s\n", get_program_name(command),
            command->example ? command->example : command->name);
}

bool cli_help_write_topic(const char *line, FILE *out)
{
    const struct cli_command *longest = NULL;
    size_t listed_count = 0;

    CLI_TABLE_FOR_EACH (command, CLI_PROGRAMS_OF_REGHACTL) {
        if (cli_help_starts_with(line, command->name) &&
            (!longest || strlen(command->name) > strlen(longest->name)))
            longest = command;
    }
    if (longest)
        cli_help_write_command(longest, out);
    CLI_TABLE_FOR_EACH (command, CLI_PROGRAMS_OF_REGHACTL) {
        if (command == longest || !cli_help_starts_with(command->name, line))
            continue;
        if (listed_count++ == 0 && longest)
            fputs("\nRelated commands:\n", out);
        cli_help_write_line(command, out);
    }
    return longest || listed_count > 0;
}

void cli_help_write_usage_error(const struct cli_command *command, const char *error, FILE *out)
{
    fprintf(out, "%s %s: %s\n", get_program_name(command), command->name, error);
    write_usage(command, out);
    fprintf(out, "See %s %s --help.\n", get_program_name(command), command->name);
}

void cli_help_write_unknown(const char *line, FILE *out)
{
    const struct cli_command *best_match = cli_suggest_command(line);

    fprintf(out, "unknown command \"%s\"; ", line);
    if (!best_match)
        fputs("see reghactl help\n", out);
    else if (cli_help_starts_with(line, best_match->name))
        fprintf(out, "run it from a shell: reghactl %s\n", best_match->name);
    else
        fprintf(out, "the closest match is: %s\n", best_match->name);
}
