/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/commands/command.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/edit.h"
#include "base/macro.h"
#include "supervisord/commands/command_remote.h"
#include "supervisord/commands/command_table.h"

/* Which row is meant. */

/* How many words `row` has, if the command begins with them; `whole`: none of them cut short. */
static size_t match(const char *row, const struct line_command *command, bool whole)
{
    size_t count = 0;

    while (*row != '\0') {
        const size_t length = strcspn(row, " ");
        const size_t given = count < command->count ? strlen(command->words[count]) : 0;

        /* A word of two letters has no short form, so "show g" is "show guard". */
        if (given == 0 || given > length || ((whole || length <= 2) && given < length) ||
            strncmp(row, command->words[count], given) != 0)
            return 0;
        count++;
        row += length;
        row += *row == ' ';
    }
    return count;
}

/* The row with the most words that the command begins with; NULL: none. */
static const struct command_row *find_whole(const struct line_command *command)
{
    const struct command_row *found = NULL;
    size_t most = 0;

    for (size_t at = 0; at < command_table_count; at++) {
        const size_t count = match(command_table_rows[at].words, command, true);

        found = count > most ? &command_table_rows[at] : found;
        most = MAX(count, most);
    }
    return found;
}

/* The first words, joined, to be compared and shown. */
static const char *join(const struct line_command *command, size_t most,
                        char text[COMMAND_WORDS_BYTES])
{
    size_t used = 0;

    text[0] = '\0';
    for (size_t at = 0; at < command->count && at < most && used < COMMAND_WORDS_BYTES; at++)
        used += (size_t)snprintf(text + used, COMMAND_WORDS_BYTES - used, "%s%.40s", at ? " " : "",
                                 command->words[at]);
    return text;
}

static size_t word_count(const char *words)
{
    size_t count = 1;

    for (; *words != '\0'; words++)
        count += *words == ' ';
    return count;
}

static int say_unknown(struct command_call *call)
{
    const char *best = NULL;
    char given[COMMAND_WORDS_BYTES];
    size_t least = SIZE_MAX;

    for (size_t at = 0; at < command_table_count; at++) {
        const char *words = command_table_rows[at].words;
        const size_t distance =
            edit_distance(join(&call->command, word_count(words), given), words);

        /* More than every third character wrong is another word. */
        if (distance < least && distance * 3 <= strlen(words)) {
            least = distance;
            best = words;
        }
    }
    return command_call_end(call, WORLD_USAGE, "unknown command \"%s\"%s%s", call->words,
                            best ? ", the nearest one is: " : "; try: help", best ? best : "");
}

/* Rows that begin with the one word given: "show" alone. Returns whether there are any. */
static bool list_following(struct command_call *call)
{
    const size_t given = strlen(call->words);
    int count = 0;

    for (size_t at = 0; call->command.count == 1 && at < command_table_count; at++) {
        const char *words = command_table_rows[at].words;

        if (given > 0 && strncmp(words, call->words, given) == 0 && words[given] == ' ')
            fprintf(call->out, "%s%s", count++ == 0 ? "incomplete; it goes on with: " : ", ",
                    words + given + 1);
    }
    if (count > 0)
        fputc('\n', call->out);
    return count > 0;
}

/*
 * Words that were cut short. A command that only looks may be shortened as long as that is unique; one
 * that changes something must be written out, for a later version may give the short form to another.
 */
static const struct command_row *find_short(struct command_call *call)
{
    const struct command_row *found = NULL;
    char names[512];
    size_t used = 0, count = 0;

    for (size_t at = 0; at < command_table_count; at++) {
        if (match(command_table_rows[at].words, &call->command, false) == 0)
            continue;
        found = &command_table_rows[at];
        if (used < sizeof(names))
            used += (size_t)snprintf(names + used, sizeof(names) - used, "%s %s",
                                     count > 0 ? "," : "", found->words);
        count++;
    }
    if (count == 1 && !found->changes)
        return found;
    if (count == 1)
        fprintf(call->out, "write it out, for it changes something:%s\n", names);
    else if (count > 1)
        fprintf(call->out, "ambiguous, may be:%s\n", names);
    else if (!list_following(call))
        (void)say_unknown(call);
    return NULL;
}

/* Running it. */

static void count_result(struct command_desk *desk, size_t row, int result)
{
    struct world *world = &desk->core->world;

    assert(result >= 0 && result < WORLD_RESULTS && row < WORLD_COMMANDS_MAX);
    world->commands[result != WORLD_DONE]++;
    world->command_results[row][result]++;
}

void command_name_results(struct world *world)
{
    for (size_t at = 0; at < command_table_count; at++)
        world->command_words[at] = command_table_rows[at].words;
}

void command_count_mistake(struct command_desk *desk)
{
    count_result(desk, WORLD_COMMANDS_MAX - 1, WORLD_USAGE);
}

static int deny(struct command_call *call)
{
    static const char *const levels[] = {"none of them", "at level user", "at level operator",
                                         "at level admin"};
    static const char *const allowed[] = {"", "members of group " COMMAND_GROUP_USER,
                                          "members of group " COMMAND_GROUP_OPERATOR, "root"};

    return command_call_end(call, WORLD_DENIED, "permission denied: \"%s\" is for %s, uid %u is %s",
                            call->row->words, allowed[call->row->level], (unsigned)call->uid,
                            levels[call->level]);
}

/* Takes out the argument that names a node, if there is one. Returns its index, or -1. */
static int take_node(struct command_call *call)
{
    const struct world *world = &call->desk->core->world;

    for (size_t at = 0; at < call->count; at++) {
        const int node = command_remote_find(world, call->arguments[at]);

        if (node < 0)
            continue;
        call->count--;
        memmove(&call->arguments[at], &call->arguments[at + 1],
                (call->count - at) * sizeof(call->arguments[0]));
        return node;
    }
    return -1;
}

static int run_row(struct command_call *call)
{
    const struct command_row *row = call->row;
    const struct world *world = &call->desk->core->world;

    if (call->is_remote && row->place == COMMAND_HERE)
        return command_call_end(call, WORLD_USAGE, "that is not done for other nodes");
    if (call->level < row->level)
        return deny(call);
    const int node = row->place == COMMAND_AT_NODE ? take_node(call) : -1;
    if (node >= 0 && !world->nodes[node]->self && !call->is_remote)
        return command_remote_forward(call, node);
    if (row->place == COMMAND_AT_NODE && node < 0 && call->count > row->most &&
        call->arguments[0][0] != '-')
        return command_call_end(call, WORLD_USAGE, "there is no node \"%.40s\"; see show nodes",
                                call->arguments[0]);
    if (call->count < row->least || call->count > row->most)
        return command_call_end(call, WORLD_USAGE, "usage: %s%s%s", row->words,
                                row->arguments[0] ? " " : "", row->arguments);
    if (call->json && row->run && row->run != command_gc_run)
        return command_call_end(call, WORLD_USAGE, "-j goes with show and gc only");
    return row->run ? row->run(call) : command_table_show(call);
}

/* Each command that changes something stands in the journal, and each that was denied. */
static void journal(struct command_call *call, int result)
{
    uint64_t suppressed = 0;
    char quoted[2 * COMMAND_WORDS_BYTES];

    log_quote(call->words, quoted, sizeof(quoted));
    if (result == WORLD_DENIED &&
        log_limit_pass(&call->desk->denials, NS_PER_S, call->now, &suppressed))
        log_warning("a command was denied", "uid=%u command=\"%s\" suppressed=%llu",
                    (unsigned)call->uid, quoted, (unsigned long long)suppressed);
    if (result != WORLD_DENIED && call->row->changes)
        log_info("a command was given", "uid=%u command=\"%s\" result=%s", (unsigned)call->uid,
                 quoted, world_result_name((enum world_result)result));
}

/* The command is over, unless it waits and has time left. */
static int conclude(struct command_call *call, int result)
{
    char span[WORDS_SPAN_BYTES];

    if (result == COMMAND_WAITS && !monotime_reached(call->wait.deadline, call->now))
        return result;
    if (result == COMMAND_WAITS)
        result = command_call_end(call, WORLD_TIMEOUT, "not done after %s: %s; see show history",
                                  command_call_span(call, span), call->wait.sentence);
    const int counted = result == COMMAND_MUTE ? WORLD_DONE : result;
    call->wait.is_done = NULL;
    if (fclose(call->out) != 0)
        call->text_bytes = 0; /* without memory */
    call->out = NULL;
    if (!call->row) {
        command_count_mistake(call->desk);
        return result;
    }
    count_result(call->desk, (size_t)(call->row - command_table_rows), counted);
    journal(call, counted);
    return result;
}

/* Words come back in answers, and those reach terminals: they are cleaned. */
static void take_words(struct command_call *call, const struct line_command *command)
{
    call->command.count = 0;
    call->json = false;
    for (size_t at = 0; at < command->count; at++) {
        if (strcmp(command->words[at], "-j") == 0)
            call->json = true;
        else
            call->command.words[call->command.count++] = words_clean(command->words[at]);
    }
    join(&call->command, LINE_WORDS, call->words);
}

int command_run(struct command_call *call, const struct line_command *command, struct monotime now)
{
    command_drop(call);
    call->begun = call->now = now;
    call->out = open_memstream(&call->text, &call->text_bytes);
    if (!call->out)
        return WORLD_FAILED;
    take_words(call, command);
    call->row = find_whole(&call->command);
    if (!call->row)
        call->row = find_short(call);
    if (!call->row)
        return conclude(call, WORLD_USAGE);
    const size_t words = word_count(call->row->words);
    call->count = call->command.count - words;
    call->arguments = call->command.words + words;
    return conclude(call, run_row(call));
}

int command_poll(struct command_call *call, struct monotime now)
{
    call->now = now;
    return conclude(call, call->wait.is_done(call));
}

void command_drop(struct command_call *call)
{
    command_remote_abandon(call);
    call->wait.is_done = NULL;
    if (call->out)
        fclose(call->out);
    call->out = NULL;
    free(call->text);
    call->text = NULL;
    call->text_bytes = 0;
}
