/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/commands/command.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/commands/remote.h"
#include "supervisord/commands/table.h"
#include "supervisord/console/format/field_table.h"

/* Looking up the command in the table. */

/*
 * Returns the number of words in `command_name` if the input starts with these words; otherwise 0.
 * With `require_exact`, abbreviations do not match.
 */
static size_t match_command_name(const char *command_name, const struct parsed_command *command,
                                 bool require_full_words)
{
    size_t count = 0;

    while (*command_name != '\0') {
        const size_t length = strcspn(command_name, " ");
        const size_t input_length = count < command->count ? strlen(command->args[count]) : 0;

        /*
         * A command word of up to two letters must be typed in full. For example, "show g" is not
         * accepted for "show gc".
         */
        if (input_length == 0 || input_length > length ||
            ((require_full_words || length <= 2) && input_length < length) ||
            strncmp(command_name, command->args[count], input_length) != 0)
            return 0;
        /* "show c" meant "show config" before there was "show cluster". */
        if (input_length == 1 && strcmp(command_name, "cluster") == 0)
            return 0;
        count++;
        command_name += length;
        command_name += *command_name == ' ';
    }
    return count;
}

/*
 * Returns the command with the longest name that matches the start of the input exactly, or NULL.
 */
static const struct command_definition *
find_command_by_full_name(const struct parsed_command *command)
{
    const struct command_definition *matching_command = NULL;
    size_t longest_match = 0;

    for (size_t i = 0; i < command_table_entry_count; i++) {
        const size_t count = match_command_name(command_table_entries[i].name, command, true);

        matching_command = count > longest_match ? &command_table_entries[i] : matching_command;
        longest_match = MAX(count, longest_match);
    }
    return matching_command;
}

static size_t count_words(const char *words)
{
    size_t count = 1;

    for (; *words != '\0'; words++)
        count += *words == ' ';
    return count;
}

/*
 * If the input is just the first word of multi-word commands, such as "show", lists the possible
 * next words. Returns whether there are any.
 */
static bool list_subcommands(struct command_call *call)
{
    const size_t input_length = strlen(call->line_text);
    int count = 0;

    for (size_t i = 0; call->parsed_command.count == 1 && i < command_table_entry_count; i++) {
        const char *words = command_table_entries[i].name;

        if (input_length > 0 && strncmp(words, call->line_text, input_length) == 0 &&
            words[input_length] == ' ')
            fprintf(call->out, "%s%s", count++ == 0 ? "incomplete command; add one of: " : ", ",
                    words + input_length + 1);
    }
    if (count > 0)
        fputc('\n', call->out);
    return count > 0;
}

/*
 * Resolves an abbreviated command. A read-only command may be abbreviated if the abbreviation is
 * unique. A command that changes something must be spelled out, because in a later version the
 * abbreviation may match another command.
 */
static const struct command_definition *find_command_by_abbreviation(struct command_call *call)
{
    const struct command_definition *matching_command = NULL;
    char names[512];
    struct strbuf list = strbuf_from_buffer(names, sizeof(names));
    size_t count = 0;

    for (size_t i = 0; i < command_table_entry_count; i++) {
        if (match_command_name(command_table_entries[i].name, &call->parsed_command, false) == 0)
            continue;
        matching_command = &command_table_entries[i];
        strbuf_add_item(&list, ",", " %s", matching_command->name);
        count++;
    }
    if (count == 1 && cli_table_find(matching_command->name)->is_read_only)
        return matching_command;
    if (count == 1)
        fprintf(call->out, "a command that makes changes cannot be abbreviated:%s\n", names);
    else if (count > 1)
        fprintf(call->out, "ambiguous command; it matches:%s\n", names);
    else if (!list_subcommands(call))
        cli_help_write_unknown(call->line_text, call->out);
    return NULL;
}

/* Checking permissions, running a command, and recording its result. */

static void count_command_result(struct command_context *context, size_t command_index, int result)
{
    struct world *world = &context->core->world;

    assert(result >= 0 && result < WORLD_COMMAND_RESULT_COUNT &&
           command_index < WORLD_COMMANDS_MAX);
    world->command_counts[result != WORLD_COMMAND_DONE]++;
    world->command_result_counts[command_index][result]++;
}

void command_register_names_for_metrics(struct world *world)
{
    for (size_t i = 0; i < command_table_entry_count; i++)
        world->command_names[i] = command_table_entries[i].name;
}

void command_count_invalid_input(struct command_context *context)
{
    count_command_result(context, WORLD_COMMANDS_MAX - 1, WORLD_COMMAND_USAGE_ERROR);
}

static int report_permission_denied(struct command_call *call)
{
    static const char *const level_descriptions[] = {"no access", "only level user",
                                                     "only level operator", "level admin"};
    static const char *const allowed_users[] = {"", "members of group " COMMAND_USER_UNIX_GROUP,
                                                "members of group " COMMAND_OPERATOR_UNIX_GROUP,
                                                "root"};

    return command_call_finish(
        call, WORLD_COMMAND_DENIED, "permission denied: \"%s\" is restricted to %s; uid %u has %s",
        call->definition->name, allowed_users[call->definition->required_permission],
        (unsigned)call->uid, level_descriptions[call->permission_level]);
}

/* Removes the argument that names a node, if there is one. Returns the node's index, or -1. */
static int extract_node_argument(struct command_call *call)
{
    const struct world *world = &call->context->core->world;

    for (size_t i = 0; i < call->line.argument_count; i++) {
        const int node = settings_find_node(world->settings, call->line.arguments[i]);

        if (node < 0)
            continue;
        call->line.argument_count--;
        memmove(&call->line.arguments[i], &call->line.arguments[i + 1],
                (call->line.argument_count - i + 1) * sizeof(call->line.arguments[0]));
        return node;
    }
    return -1;
}

static bool wants_help(const struct command_call *call)
{
    for (size_t i = 0; i < call->parsed_command.count; i++)
        if (strcmp(call->parsed_command.args[i], "--help") == 0)
            return true;
    return false;
}

static bool is_name(const void *owner, enum cli_type type, const char *word)
{
    const struct world *world = owner;
    const bool is_any = type == CLI_OBJECT;

    return ((is_any || type == CLI_NODE) && world_find_node(world, word)) ||
           ((is_any || type == CLI_REGISTRY) && world_find_registry(world, word)) ||
           ((is_any || type == CLI_ROUTER) && world_find_router(world, word, AF_UNSPEC)) ||
           ((is_any || type == CLI_PROBE) && world->probes &&
            probe_set_find_state(world->probes, word));
}

static int parse_arguments(struct command_call *call)
{
    const size_t name_word_count = count_words(call->definition->name);
    const struct cli_line_input input = {
        .words = call->parsed_command.args + name_word_count,
        .count = call->parsed_command.count - name_word_count,
        .command = cli_table_find(call->definition->name),
        .is_name = is_name,
        .owner = &call->context->core->world,
    };

    return cli_line_parse(&input, &call->line);
}

static int validate_and_dispatch_command(struct command_call *call)
{
    const struct command_definition *definition = call->definition;
    const struct world *world = &call->context->core->world;

    if (wants_help(call) && cli_help_write_topic(definition->name, call->out))
        return WORLD_COMMAND_DONE;
    if (call->is_from_other_node && definition->target_node == COMMAND_RUNS_LOCALLY)
        return command_call_finish(call, WORLD_COMMAND_USAGE_ERROR,
                                   "this command cannot be run from another node");
    if (call->permission_level < definition->required_permission)
        return report_permission_denied(call);
    if (parse_arguments(call) < 0)
        return command_call_report_usage(call, "%s", call->line.err.text);
    const int node =
        definition->target_node == COMMAND_RUNS_ON_NAMED_NODE ? extract_node_argument(call) : -1;
    if (node >= 0 && !world->nodes[node]->is_local && !call->is_from_other_node)
        return command_remote_forward(call, node);
    if (definition->target_node == COMMAND_RUNS_ON_NAMED_NODE && node < 0 &&
        call->line.argument_count == cli_table_count_arguments(call->line.command))
        return command_call_report_unknown_node(call, call->line.arguments[0]);
    return definition->handler ? definition->handler(call) : command_table_run_show_command(call);
}

/* Logs denied commands and commands that change something. */
static void log_command(struct command_call *call, int result)
{
    char quoted_line[2 * COMMAND_LINE_TEXT_BYTES];

    log_quote(call->line_text, quoted_line, sizeof(quoted_line));
    if (result == WORLD_COMMAND_DENIED)
        log_limited(LOG_LEVEL_WARNING, &call->context->denied_command_log_limit, NS_PER_S,
                    call->now, "control command denied: the user lacks permission",
                    "uid=%u command=\"%s\"", (unsigned)call->uid, quoted_line);
    if (result != WORLD_COMMAND_DENIED && !cli_table_find(call->definition->name)->is_read_only &&
        !wants_help(call))
        log_info("control command executed", "uid=%u command=\"%s\" result=%s", (unsigned)call->uid,
                 quoted_line, world_command_result_name((enum world_command_result)result));
}

static void close_output(struct command_call *call)
{
    if (fclose(call->out) != 0)
        call->output_bytes = 0; /* Out of memory: discard the incomplete output. */
    call->out = NULL;
}

/* The node of the client does this, so it also works for a command that an older node has run. */
static void wrap_output_in_json(struct command_call *call, int result)
{
    CLEANUP(cleanup_free_string) char *text = call->output_text;
    const char *separator = "";

    call->output_text = NULL;
    call->output_bytes = 0;
    call->out = open_memstream(&call->output_text, &call->output_bytes);
    if (!call->out)
        return;
    fprintf(call->out, "{\"status\":%d,\"lines\":[", result);
    for (char *rest = text; rest && *rest != '\0'; separator = ",") {
        fputs(separator, call->out);
        field_table_write_json_string(strsep(&rest, "\n"), call->out);
    }
    fputs("]}\n", call->out);
    close_output(call);
}

/* Finishes the command, unless it is still pending and has time left. */
static int finish_command_unless_pending(struct command_call *call, int result)
{
    char duration[DISPLAY_DURATION_TEXT_BYTES];

    if (result == COMMAND_RESULT_PENDING &&
        !monotime_is_deadline_reached(call->pending_state.deadline, call->now))
        return result;
    if (result == COMMAND_RESULT_PENDING)
        result = command_call_finish(
            call, WORLD_COMMAND_TIMEOUT, "timed out after %s: %s; see reghactl show history",
            command_call_format_elapsed(call, duration), call->pending_state.description);
    const int result_for_metrics = result == COMMAND_RESULT_NO_REPLY ? WORLD_COMMAND_DONE : result;
    call->pending_state.poll_handler = NULL;
    close_output(call);
    if (!call->definition) {
        command_count_invalid_input(call->context);
        return result;
    }
    if (call->wants_json && !call->definition->writes_json && result >= 0 && !wants_help(call))
        wrap_output_in_json(call, result);
    count_command_result(call->context, (size_t)(call->definition - command_table_entries),
                         result_for_metrics);
    log_command(call, result_for_metrics);
    return result;
}

/*
 * Copies the command's words and extracts -j, which may also precede the name. The words are sanitized, because they are echoed to
 * terminals.
 */
static void copy_arguments(struct command_call *call, const struct parsed_command *command)
{
    struct strbuf line = strbuf_from_buffer(call->line_text, sizeof(call->line_text));

    call->parsed_command.count = 0;
    call->wants_json = false;
    for (size_t i = 0; i < command->count; i++) {
        if (strcmp(command->args[i], "-j") == 0 || strcmp(command->args[i], "--json") == 0)
            call->wants_json = true;
        else
            call->parsed_command.args[call->parsed_command.count++] =
                display_sanitize_text(command->args[i]);
    }
    for (size_t i = 0; i < call->parsed_command.count; i++)
        strbuf_add_item(&line, " ", "%.40s", call->parsed_command.args[i]);
}

int command_run(struct command_call *call, const struct parsed_command *command,
                struct monotime now)
{
    command_cleanup(call);
    call->started_at = call->now = now;
    call->out = open_memstream(&call->output_text, &call->output_bytes);
    if (!call->out)
        return WORLD_COMMAND_FAILED;
    copy_arguments(call, command);
    call->definition = find_command_by_full_name(&call->parsed_command);
    if (!call->definition)
        call->definition = find_command_by_abbreviation(call);
    if (!call->definition)
        return finish_command_unless_pending(call, WORLD_COMMAND_USAGE_ERROR);
    return finish_command_unless_pending(call, validate_and_dispatch_command(call));
}

int command_poll(struct command_call *call, struct monotime now)
{
    call->now = now;
    return finish_command_unless_pending(call, call->pending_state.poll_handler(call));
}

void command_cleanup(struct command_call *call)
{
    command_remote_discard_reply(call);
    call->pending_state.poll_handler = NULL;
    if (call->out)
        fclose(call->out);
    call->out = NULL;
    free(call->output_text);
    call->output_text = NULL;
    call->output_bytes = 0;
}
