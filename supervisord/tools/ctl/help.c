/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/ctl/help.h"

#include <limits.h>
#include <string.h>

#include <json-c/json.h>

#include "base/cli/help.h"
#include "base/cli/state.h"
#include "base/strbuf.h"
#include "supervisord/tools/ctl/response.h"

static void add_string(struct json_object *object, const char *key, const char *value)
{
    if (value)
        json_object_object_add(object, key, json_object_new_string(value));
}

static struct json_object *describe_options(const struct cli_command *command)
{
    const struct cli_table_options accepted = cli_table_list_options(command);
    struct json_object *list = json_object_new_array();
    char text[CLI_HELP_TEXT_BYTES];

    for (size_t i = 0; i < accepted.count; i++) {
        const struct cli_option *option = accepted.options[i];
        struct json_object *object = json_object_new_object();

        add_string(object, "name", option->name);
        add_string(object, "synopsis", cli_help_format_option(option, text));
        add_string(object, "help", option->help);
        add_string(object, "group", accepted.titles[i]);
        json_object_object_add(object, "hidden", json_object_new_boolean(option->is_hidden));
        json_object_array_add(list, object);
    }
    return list;
}

static struct json_object *describe_command(const struct cli_command *command)
{
    struct json_object *object = json_object_new_object(), *refusals = json_object_new_object();
    char text[CLI_HELP_TEXT_BYTES];

    add_string(object, "name", command->name);
    add_string(object, "synopsis", cli_help_format_synopsis(command, text));
    add_string(object, "summary", command->summary);
    add_string(object, "example", command->example ? command->example : command->name);
    json_object_object_add(object, "options", describe_options(command));
    for (enum cli_state state = 0; state < CLI_STATE_COUNT; state++)
        if (cli_state_find_refusing(command->states, CLI_STATE_BIT(state)) == state)
            add_string(refusals, cli_state_get_name(state), command->states->refusals[state]);
    json_object_object_add(object, "refusals", refusals);
    return object;
}

static void print_json(void)
{
    struct json_object *list = json_object_new_array();

    CLI_TABLE_FOR_EACH (command, CLI_PROGRAMS_OF_REGHACTL)
        json_object_array_add(list, describe_command(command));
    puts(json_object_to_json_string_ext(list, JSON_C_TO_STRING_NOSLASHESCAPE));
    json_object_put(list);
}

int ctl_help_run(const struct cli_line *line, int arg_count, char **args)
{
    const bool is_help_command = strcmp(args[0], "help") == 0;
    bool wants_help = is_help_command;
    char topic[LINE_MAX];
    struct strbuf words = strbuf_from_buffer(topic, sizeof(topic));

    for (int i = is_help_command; i < arg_count; i++) {
        if (strcmp(args[i], "--help") == 0 || strcmp(args[i], "-h") == 0)
            wants_help = true;
        else
            strbuf_add_item(&words, " ", "%s", args[i]);
    }
    if (!wants_help || (is_help_command && strchr(topic, ';')))
        return -1;
    if (is_help_command && arg_count == 1) {
        cli_help_write_overview(stdout);
    } else if (is_help_command && line->argument_count == 0 && cli_line_has(line, "--json")) {
        print_json();
    } else if (strcmp(topic, "--all") == 0) {
        cli_help_write_all(stdout);
    } else if (!cli_help_write_topic(topic[0] != '\0' ? topic : "help", stdout)) {
        cli_help_write_unknown(topic, stderr);
        return CTL_RESPONSE_USAGE_ERROR;
    }
    return CTL_RESPONSE_SUCCESS;
}
