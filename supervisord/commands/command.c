/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/commands/command.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/edit_distance.h"
#include "base/macro.h"
#include "supervisord/commands/command_remote.h"
#include "supervisord/commands/table.h"

/* Looking up the command in the table. */

/*
 * Returns the number of words in the command name `row` if the input starts with these words;
 * otherwise 0. With `exact`, abbreviations do not match.
 */
static size_t match_row(const char *row, const struct line_command *command, bool exact)
{
    size_t count = 0;

    while (*row != '\0') {
        const size_t length = strcspn(row, " ");
        const size_t input_length = count < command->count ? strlen(command->args[count]) : 0;

        /* A two-letter word such as "gc" cannot be abbreviated, so "show g" means "show guard". */
        if (input_length == 0 || input_length > length ||
            ((exact || length <= 2) && input_length < length) ||
            strncmp(row, command->args[count], input_length) != 0)
            return 0;
        count++;
        row += length;
        row += *row == ' ';
    }
    return count;
}

/*
 * Returns the table row with the longest name that matches the start of the input exactly, or NULL.
 */
static const struct command_row *find_exact_row(const struct line_command *command)
{
    const struct command_row *matching_row = NULL;
    size_t longest_match = 0;

    for (size_t i = 0; i < command_table_count; i++) {
        const size_t count = match_row(command_table_rows[i].name, command, true);

        matching_row = count > longest_match ? &command_table_rows[i] : matching_row;
        longest_match = MAX(count, longest_match);
    }
    return matching_row;
}

/* Joins the first `max_words` words of the command, for comparison and display. */
static const char *join_words(const struct line_command *command, size_t max_words,
                              char text[COMMAND_LINE_TEXT_BYTES])
{
    size_t used_bytes = 0;

    text[0] = '\0';
    for (size_t i = 0; i < command->count && i < max_words && used_bytes < COMMAND_LINE_TEXT_BYTES;
         i++)
        used_bytes += (size_t)snprintf(text + used_bytes, COMMAND_LINE_TEXT_BYTES - used_bytes,
                                       "%s%.40s", i ? " " : "", command->args[i]);
    return text;
}

static size_t count_words(const char *words)
{
    size_t count = 1;

    for (; *words != '\0'; words++)
        count += *words == ' ';
    return count;
}

static int report_unknown_command(struct command_call *call)
{
    const char *best_match = NULL;
    char input_words[COMMAND_LINE_TEXT_BYTES];
    size_t best_distance = SIZE_MAX;

    for (size_t i = 0; i < command_table_count; i++) {
        const char *words = command_table_rows[i].name;
        const size_t distance = edit_distance_compute(
            join_words(&call->command, count_words(words), input_words), words);

        /* Suggest a command only if at most a third of its characters differ. */
        if (distance < best_distance && distance * 3 <= strlen(words)) {
            best_distance = distance;
            best_match = words;
        }
    }
    return command_call_end(call, WORLD_RESULT_USAGE_ERROR, "unknown command \"%s\"%s%s",
                            call->line_text, best_match ? ", the nearest one is: " : "; try: help",
                            best_match ? best_match : "");
}

/*
 * If the input is only the first word of commands, such as "show", lists the possible next words.
 * Returns whether there are any.
 */
static bool list_continuations(struct command_call *call)
{
    const size_t input_length = strlen(call->line_text);
    int count = 0;

    for (size_t i = 0; call->command.count == 1 && i < command_table_count; i++) {
        const char *words = command_table_rows[i].name;

        if (input_length > 0 && strncmp(words, call->line_text, input_length) == 0 &&
            words[input_length] == ' ')
            fprintf(call->out, "%s%s", count++ == 0 ? "incomplete; it goes on with: " : ", ",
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
static const struct command_row *find_abbreviated_row(struct command_call *call)
{
    const struct command_row *matching_row = NULL;
    char names[512];
    size_t used_bytes = 0, count = 0;

    for (size_t i = 0; i < command_table_count; i++) {
        if (match_row(command_table_rows[i].name, &call->command, false) == 0)
            continue;
        matching_row = &command_table_rows[i];
        if (used_bytes < sizeof(names))
            used_bytes += (size_t)snprintf(names + used_bytes, sizeof(names) - used_bytes, "%s %s",
                                           count > 0 ? "," : "", matching_row->name);
        count++;
    }
    if (count == 1 && !matching_row->is_mutating)
        return matching_row;
    if (count == 1)
        fprintf(call->out, "write it out, for it changes something:%s\n", names);
    else if (count > 1)
        fprintf(call->out, "ambiguous, may be:%s\n", names);
    else if (!list_continuations(call))
        (void)report_unknown_command(call);
    return NULL;
}

/* Executing the command. */

static void count_result(struct command_context *context, size_t row, int result)
{
    struct world *world = &context->core->world;

    assert(result >= 0 && result < WORLD_RESULT_COUNT && row < WORLD_COMMANDS_MAX);
    world->command_counts[result != WORLD_RESULT_DONE]++;
    world->command_results[row][result]++;
}

void command_register_names(struct world *world)
{
    for (size_t i = 0; i < command_table_count; i++)
        world->command_names[i] = command_table_rows[i].name;
}

void command_count_error(struct command_context *context)
{
    count_result(context, WORLD_COMMANDS_MAX - 1, WORLD_RESULT_USAGE_ERROR);
}

static int deny_permission(struct command_call *call)
{
    static const char *const levels[] = {"none of them", "at level user", "at level operator",
                                         "at level admin"};
    static const char *const allowed_users[] = {"", "members of group " COMMAND_GROUP_USER,
                                                "members of group " COMMAND_GROUP_OPERATOR, "root"};

    return command_call_end(
        call, WORLD_RESULT_DENIED, "permission denied: \"%s\" is for %s, uid %u is %s",
        call->row->name, allowed_users[call->row->level], (unsigned)call->uid, levels[call->level]);
}

/* Removes the argument that names a node, if there is one. Returns the node's index, or -1. */
static int extract_node_argument(struct command_call *call)
{
    const struct world *world = &call->context->core->world;

    for (size_t i = 0; i < call->argument_count; i++) {
        const int node = command_remote_find_node(world, call->arguments[i]);

        if (node < 0)
            continue;
        call->argument_count--;
        memmove(&call->arguments[i], &call->arguments[i + 1],
                (call->argument_count - i) * sizeof(call->arguments[0]));
        return node;
    }
    return -1;
}

static int run_row(struct command_call *call)
{
    const struct command_row *row = call->row;
    const struct world *world = &call->context->core->world;

    if (call->is_remote && row->location == COMMAND_RUNS_LOCALLY)
        return command_call_end(call, WORLD_RESULT_USAGE_ERROR, "that is not done for other nodes");
    if (call->level < row->level)
        return deny_permission(call);
    const int node = row->location == COMMAND_RUNS_ON_NAMED_NODE ? extract_node_argument(call) : -1;
    if (node >= 0 && !world->nodes[node]->is_local && !call->is_remote)
        return command_remote_forward(call, node);
    if (row->location == COMMAND_RUNS_ON_NAMED_NODE && node < 0 &&
        call->argument_count > row->max_args && call->arguments[0][0] != '-')
        return command_call_end(call, WORLD_RESULT_USAGE_ERROR,
                                "there is no node \"%.40s\"; see show nodes", call->arguments[0]);
    if (call->argument_count < row->min_args || call->argument_count > row->max_args)
        return command_call_end(call, WORLD_RESULT_USAGE_ERROR, "usage: %s%s%s", row->name,
                                row->arguments[0] ? " " : "", row->arguments);
    if (call->is_json && row->run && row->run != command_gc_run)
        return command_call_end(call, WORLD_RESULT_USAGE_ERROR, "-j goes with show and gc only");
    return row->run ? row->run(call) : command_table_show(call);
}

/* Logs denied commands and commands that change something. */
static void log_command(struct command_call *call, int result)
{
    uint64_t suppressed_count = 0;
    char quoted_line[2 * COMMAND_LINE_TEXT_BYTES];

    log_quote(call->line_text, quoted_line, sizeof(quoted_line));
    if (result == WORLD_RESULT_DENIED &&
        log_limit_allows(&call->context->denial_log_limit, NS_PER_S, call->now, &suppressed_count))
        log_warning("a command was denied", "uid=%u command=\"%s\" suppressed=%llu",
                    (unsigned)call->uid, quoted_line, (unsigned long long)suppressed_count);
    if (result != WORLD_RESULT_DENIED && call->row->is_mutating)
        log_info("a command was given", "uid=%u command=\"%s\" result=%s", (unsigned)call->uid,
                 quoted_line, world_result_name((enum world_result)result));
}

/* Finishes the command, unless it is still pending and has time left. */
static int finish_command(struct command_call *call, int result)
{
    char duration[DISPLAY_DURATION_BYTES];

    if (result == COMMAND_PENDING && !monotime_reached(call->wait.deadline, call->now))
        return result;
    if (result == COMMAND_PENDING)
        result =
            command_call_end(call, WORLD_RESULT_TIMEOUT, "not done after %s: %s; see show history",
                             command_call_format_elapsed(call, duration), call->wait.description);
    const int counted_result = result == COMMAND_NO_REPLY ? WORLD_RESULT_DONE : result;
    call->wait.poll_result = NULL;
    if (fclose(call->out) != 0)
        call->output_bytes = 0; /* Out of memory. */
    call->out = NULL;
    if (!call->row) {
        command_count_error(call->context);
        return result;
    }
    count_result(call->context, (size_t)(call->row - command_table_rows), counted_result);
    log_command(call, counted_result);
    return result;
}

/*
 * Copies the command's words and extracts -j. The words are sanitized, because they are echoed to
 * terminals.
 */
static void copy_arguments(struct command_call *call, const struct line_command *command)
{
    call->command.count = 0;
    call->is_json = false;
    for (size_t i = 0; i < command->count; i++) {
        if (strcmp(command->args[i], "-j") == 0)
            call->is_json = true;
        else
            call->command.args[call->command.count++] = display_sanitize(command->args[i]);
    }
    join_words(&call->command, LINE_ARGS_MAX, call->line_text);
}

int command_run(struct command_call *call, const struct line_command *command, struct monotime now)
{
    command_cleanup(call);
    call->started_at = call->now = now;
    call->out = open_memstream(&call->output_text, &call->output_bytes);
    if (!call->out)
        return WORLD_RESULT_FAILED;
    copy_arguments(call, command);
    call->row = find_exact_row(&call->command);
    if (!call->row)
        call->row = find_abbreviated_row(call);
    if (!call->row)
        return finish_command(call, WORLD_RESULT_USAGE_ERROR);
    const size_t name_word_count = count_words(call->row->name);
    call->argument_count = call->command.count - name_word_count;
    call->arguments = call->command.args + name_word_count;
    return finish_command(call, run_row(call));
}

int command_poll(struct command_call *call, struct monotime now)
{
    call->now = now;
    return finish_command(call, call->wait.poll_result(call));
}

void command_cleanup(struct command_call *call)
{
    command_remote_abandon(call);
    call->wait.poll_result = NULL;
    if (call->out)
        fclose(call->out);
    call->out = NULL;
    free(call->output_text);
    call->output_text = NULL;
    call->output_bytes = 0;
}
