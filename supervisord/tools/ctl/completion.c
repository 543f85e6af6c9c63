/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/ctl/completion.h"

#include <limits.h>
#include <string.h>

#include "base/cli/help.h"
#include "base/cli/line.h"
#include "base/strbuf.h"
#include "supervisord/tools/ctl/response.h"

static void print_values(enum cli_type type, const char *placeholder)
{
    static const char *const sources[CLI_TYPE_COUNT] = {
        [CLI_PATH] = "@files",          [CLI_NODE] = "@nodes",
        [CLI_REGISTRY] = "@registries", [CLI_ROUTER] = "@routers",
        [CLI_PROBE] = "@probes",        [CLI_OBJECT] = "@nodes|@registries|@routers|@probes",
    };
    const char *list = type == CLI_CHOICE ? placeholder : sources[type];

    if (!list)
        return;
    for (; *list != '\0'; list++)
        putchar(*list == '|' ? '\n' : *list);
    putchar('\n');
}

static void print_next_names(char *const *words, size_t count)
{
    char start[LINE_MAX];
    struct strbuf text = strbuf_from_buffer(start, sizeof(start));

    for (size_t i = 0; i < count; i++)
        strbuf_format(&text, "%s ", words[i]);
    CLI_TABLE_FOR_EACH (command, CLI_PROGRAMS_OF_REGHACTL) {
        if (command->is_internal || !string_has_prefix(command->name, start))
            continue;
        const char *next = command->name + text.length;
        printf("%.*s\n", (int)strcspn(next, " "), next);
    }
}

static void print_arguments_and_options(const struct cli_line *line)
{
    const struct cli_table_options accepted = cli_table_list_options(line->command);

    for (size_t i = 0; i < cli_table_count_arguments(line->command); i++) {
        const struct cli_argument *argument = &line->command->arguments[i];

        if (i < line->argument_count && !argument->is_repeated)
            continue;
        print_values(argument->type, argument->placeholder);
        if (!argument->is_optional)
            break;
    }
    for (size_t i = 0; i < accepted.count; i++)
        if (!accepted.options[i]->is_hidden)
            puts(accepted.options[i]->name);
}

int ctl_completion_print(char *const *words, size_t count)
{
    const struct cli_line_input input = {words, count, .programs = CLI_PROGRAMS_OF_REGHACTL};
    const size_t skipped_count = count > 0 && strcmp(words[0], "help") == 0;
    struct cli_line line;

    print_next_names(words + skipped_count, count - skipped_count);
    (void)cli_line_parse(&input, &line); /* The line is incomplete. */
    if (line.awaits_value)
        print_values(line.awaits_value->type, line.awaits_value->placeholder);
    else if (line.command)
        print_arguments_and_options(&line);
    return CTL_RESPONSE_SUCCESS;
}
