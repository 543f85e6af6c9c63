/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/ctl/empty.h"

#include <stdio.h>
#include <string.h>

#include <json-c/json.h>

#include "base/cleanup.h"
#include "base/duration.h"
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

/* Whether the only argument of a command with two is the second one, as in `pause 30m`. */
static bool omits_first_argument(const struct ctl_session *session, const struct cli_line *line)
{
    const struct cli_argument *expected = line->command->arguments;
    char name[NAME_BYTES];
    int64_t duration_ns;

    if (line->argument_count != 1 || cli_table_count_arguments(line->command) != 2)
        return false;
    if (!expected[1].is_optional)
        return true;
    if (expected[0].type == CLI_NODE)
        return duration_parse(line->arguments[0], &duration_ns) == 0;
    return query_default_name(session, expected[0].type, name) &&
           strcmp(name, line->arguments[0]) != 0;
}

static void warn_of_value(const struct cli_line *line, const char *option, const char *meaning)
{
    if (meaning && meaning[0] != '\0')
        fprintf(stderr, "Warning: the value of %s is empty, so %s uses %s.\n", option,
                line->command->name, meaning);
}

static bool is_blank(const char *word)
{
    return word[strspn(word, " \t")] == '\0';
}

void ctl_empty_warn_of_dropped_words(const struct ctl_session *session, char *const *words,
                                     size_t count)
{
    char *sent_words[CLI_LINE_ARGUMENTS_MAX];
    struct cli_line_input sent = {sent_words, .programs = CLI_REGHAD};
    struct cli_line line;

    for (size_t i = 0; i < count && sent.count < CLI_LINE_ARGUMENTS_MAX; i++)
        if (!is_blank(words[i]))
            sent_words[sent.count++] = words[i];
    if (sent.count == count || cli_line_parse(&sent, &line) < 0 || line.command->is_read_only)
        return;
    for (size_t i = 1; i < count; i++)
        if (is_blank(words[i]))
            warn_of_value(&line, words[i - 1], cli_line_get(&line, words[i - 1]));
    if (omits_first_argument(session, &line)) {
        warn_of_argument(session, line.command, &line.command->arguments[0]);
        return;
    }
    for (size_t i = line.argument_count; i < cli_table_count_arguments(line.command); i++)
        warn_of_argument(session, line.command, &line.command->arguments[i]);
}

void ctl_empty_warn_of_values(const struct cli_line *line)
{
    for (size_t i = 0; i < line->option_count; i++)
        if (line->options[i].value[0] == '\0')
            warn_of_value(line, line->options[i].option->name, line->options[i].option->if_empty);
}
