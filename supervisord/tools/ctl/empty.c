/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/ctl/empty.h"

#include <stdio.h>

#include <json-c/json.h>

#include "base/cleanup.h"
#include "supervisord/tools/ctl/client.h"

#define NAME_BYTES 64

/* Returns false if reghad does not name the object. */
static bool query_default_name(const struct ctl_session *session, enum cli_type type,
                               char ret_name[NAME_BYTES])
{
    static const char *const requests[CLI_TYPE_COUNT] = {
        [CLI_NODE] = "show info -j\n",
        [CLI_REGISTRY] = "show registries -j\n",
        [CLI_ROUTER] = "show routers -j\n",
    };
    const struct ctl_client_params params = {.socket_path = session->socket_path,
                                             .idle_timeout_ns = session->idle_timeout_ns};
    CLEANUP(cleanup_free_string) char *response = NULL;
    struct err ignored_err;

    if (!requests[type] ||
        ctl_client_send_request(&params, requests[type], &response, &ignored_err) < 0)
        return false;
    struct json_object *result = json_tokener_parse(response), *name = NULL;
    if (type == CLI_NODE)
        name = json_object_object_get(result, "node");
    else if (json_object_is_type(result, json_type_array) && json_object_array_length(result) == 1)
        name = json_object_object_get(json_object_array_get_idx(result, 0), "name");
    snprintf(ret_name, NAME_BYTES, "%s", name ? json_object_get_string(name) : "");
    json_object_put(result);
    return ret_name[0] != '\0';
}

static void warn_of_argument(const struct ctl_session *session, const struct cli_command *command,
                             const struct cli_argument *argument)
{
    char name[NAME_BYTES];

    if (!argument->if_empty)
        return;
    const bool has_name = query_default_name(session, argument->type, name);
    fprintf(stderr, "Warning: an argument is empty; without %s, %s uses %s%s%s.\n",
            argument->placeholder, command->name, argument->if_empty, has_name ? ", " : "",
            has_name ? name : "");
}

/* The arguments that the line lacks are taken to begin at its first empty word. */
static void warn_of_arguments(const struct ctl_session *session, const struct cli_line *line)
{
    const size_t count = cli_table_count_arguments(line->command);
    size_t first_empty = 0, later_count = line->surplus_word && line->surplus_word[0] != '\0';

    while (first_empty < line->argument_count && line->arguments[first_empty][0] != '\0')
        first_empty++;
    if (first_empty == line->argument_count)
        return;
    for (size_t i = first_empty; i < line->argument_count; i++)
        later_count += line->arguments[i][0] != '\0';
    for (size_t i = first_empty; i + later_count < count; i++)
        warn_of_argument(session, line->command, &line->command->arguments[i]);
}

void ctl_empty_warn(const struct ctl_session *session, const struct cli_line *line)
{
    if (!line->command || line->command->is_read_only)
        return;
    warn_of_arguments(session, line);
    for (size_t i = 0; i < line->option_count; i++) {
        const struct cli_option *option = line->options[i].option;
        const char *meaning =
            line->command->program == CLI_REGHAD ? "the next word" : option->if_empty;

        if (option->placeholder && line->options[i].value[0] == '\0' && meaning)
            fprintf(stderr, "Warning: the value of %s is empty, so %s uses %s.\n", option->name,
                    line->command->name, meaning);
    }
}
