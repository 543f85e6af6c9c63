/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/commands/command_table.h"

#include <errno.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/console/fields_errors.h"
#include "supervisord/console/trouble.h"

int command_table_show(struct command_call *call)
{
    const struct show show = {
        .world = &call->desk->core->world,
        .now = call->now,
        .argument = call->count > 0 ? call->arguments[0] : NULL,
        .baseline = call->desk->baseline,
    };
    struct err err;
    const int failed = show_write(&show, call->row->what, call->json, call->out, &err);

    if (failed < 0)
        return command_call_end(call, failed == -ENOMEM ? WORLD_FAILED : WORLD_USAGE, "%s",
                                err.text);
    if (call->json)
        fputc('\n', call->out);
    return WORLD_DONE;
}

/* Whether the row is one that is asked for: it begins with these words, or there are none. */
static bool is_asked_for(const struct command_row *row, const struct command_call *call)
{
    const char *at = row->words;

    for (size_t word = 0; word < call->count; word++) {
        const size_t given = strlen(call->arguments[word]), length = strcspn(at, " ");

        if (given != length || strncmp(at, call->arguments[word], given) != 0)
            return false;
        at += length + (at[length] == ' ');
    }
    return true;
}

static int run_help(struct command_call *call)
{
    size_t count = 0;

    for (size_t at = 0; at < command_table_count; at++) {
        const struct command_row *row = &command_table_rows[at];
        char words[128];

        if (row->level > call->level || !is_asked_for(row, call))
            continue;
        count++;
        snprintf(words, sizeof(words), "%s%s%s", row->words, row->arguments[0] ? " " : "",
                 row->arguments);
        fprintf(call->out, "%-24s  %s\n", words, row->help);
    }
    if (count == 0)
        return command_call_end(call, WORLD_USAGE, "no command begins so; try: help");
    if (call->count > 0)
        return WORLD_DONE;
    return command_call_end(call, WORLD_DONE,
                            "Words of show may be cut short; -j after them gives JSON; ';' "
                            "separates commands.");
}

static int run_prompt(struct command_call *call)
{
    call->prompt = true;
    return COMMAND_MUTE;
}

static int run_quit(struct command_call *call)
{
    call->quit = true;
    return COMMAND_MUTE;
}

static int run_exit_status(struct command_call *call)
{
    const bool on = strcmp(call->arguments[0], "on") == 0;

    if (!on && strcmp(call->arguments[0], "off") != 0)
        return command_call_end(call, WORLD_USAGE, "usage: set exit-status on|off");
    call->exit_status = on;
    return COMMAND_MUTE;
}

/* Keeps the first one that is more than a note: the worst. */
static void keep_first(void *owner, const struct trouble *trouble)
{
    struct trouble *first = owner;

    if (first->what[0] == '\0' && trouble->level > TROUBLE_NOTE)
        *first = *trouble;
}

static int run_nagios(struct command_call *call)
{
    static const char *const words[] = {"OK", "WARNING", "CRITICAL"};
    const struct world *world = &call->desk->core->world;
    const int health = trouble_write(world, call->now, NULL);
    struct trouble first = {.what = ""};
    size_t active = 0;

    trouble_list(world, call->now, keep_first, &first);
    for (size_t at = 0; at < world->router_count; at++)
        active += world->routers[at]->known && world->routers[at]->status.state == VRRP_ACTIVE;
    return command_call_end(call, health, "REGHA %s - %s%s%s|active=%zu;;;0;%zu", words[health],
                            world_role(world), first.what[0] ? ": " : "", first.what, active,
                            world->router_count);
}

static int run_clear(struct command_call *call)
{
    struct show_baseline *baseline = fields_errors_baseline(&call->desk->core->world);

    if (!baseline)
        return command_call_end(call, WORLD_FAILED, "out of memory");
    fields_errors_free(call->desk->baseline);
    call->desk->baseline = baseline;
    return command_call_end(call, WORLD_DONE, "show errors counts from now on; metrics go on");
}

static int run_check(struct command_call *call)
{
    if (core_check(call->desk->core, call->out) < 0)
        return WORLD_FAILED;
    return command_call_end(call, WORLD_DONE, "the configuration file is right");
}

static int run_reload(struct command_call *call)
{
    struct core *core = call->desk->core;
    struct err err = {""};

    if (core_reload(core, call->now, &err) == 0)
        return command_call_end(call, WORLD_DONE, "the configuration has been read and applied");
    const char *mistakes = core->world.reload.mistakes;
    if (mistakes && mistakes[0])
        fputs(mistakes, call->out);
    else
        fprintf(call->out, "%s\n", err.text);
    return command_call_end(call, WORLD_FAILED, "refused; the former configuration runs on");
}

static int run_support(struct command_call *call)
{
    return command_support_dump(call, command_table_rows, command_table_count);
}

/* Arguments and how many at least and at most, by what the command does. */
#define SHOW(what)                 "", 0, 0, COMMAND_USER, false, COMMAND_HERE, NULL, what
#define SHOW_SOME(what, arguments) arguments, 0, 1, COMMAND_USER, false, COMMAND_HERE, NULL, what
#define LOOK(arguments, least, most, level, run)                                                   \
    arguments, least, most, level, false, COMMAND_HERE, run, SHOW_INFO
#define CHANGE(arguments, least, most, level, run)                                                 \
    arguments, least, most, level, true, COMMAND_HERE, run, SHOW_INFO
#define NODE(arguments, most, run)                                                                 \
    arguments, 0, most, COMMAND_OPERATOR, true, COMMAND_AT_NODE, run, SHOW_INFO
#define MOVE(arguments, least, most, run)                                                          \
    arguments, least, most, COMMAND_OPERATOR, true, COMMAND_AT_HOLDER, run, SHOW_INFO

const struct command_row command_table_rows[] = {
    {"show info", SHOW(SHOW_INFO), "this node at a glance"},
    {"show health", SHOW(SHOW_HEALTH), "all that is not as it should be"},
    {"show nodes", SHOW(SHOW_NODES), "the nodes, and when they were heard"},
    {"show routers", SHOW(SHOW_ROUTERS), "virtual routers and their states"},
    {"show vips", SHOW(SHOW_VIPS), "virtual addresses in the kernel"},
    {"show shares", SHOW(SHOW_SHARES), "ports that all nodes serve, and each node's part"},
    {"show guard", SHOW(SHOW_GUARD), "kernel guard per virtual router"},
    {"show timers", SHOW(SHOW_TIMERS), "the longest that takeovers, starts and probes may take"},
    {"show probes", SHOW_SOME(SHOW_PROBES, "[NAME]"), "probes, or all about one"},
    {"show breakers", SHOW(SHOW_BREAKERS), "storage peers, and which are cut off"},
    {"show bundle", SHOW(SHOW_BUNDLE), "the configuration that the nodes agreed to run"},
    {"bundle show", SHOW(SHOW_BUNDLE), "the same as show bundle"},
    {"bundle history", SHOW(SHOW_BUNDLE_HISTORY), "the last generations, to roll back to"},
    {"bundle diff", LOOK("[NAME]", 0, 1, COMMAND_OPERATOR, command_bundle_diff),
     "differences between the files here and the current bundle"},
    {"bundle publish", CHANGE("[NAME]", 0, 1, COMMAND_ADMIN, command_bundle_publish),
     "have the nodes agree on the files of this one"},
    {"bundle rollback", CHANGE("NAME GENERATION", 2, 2, COMMAND_ADMIN, command_bundle_rollback),
     "have the nodes agree on a former generation again"},
    {"bundle forget", CHANGE("[NAME]", 0, 1, COMMAND_ADMIN, command_bundle_forget),
     "have a node that lost its memory vote, though not all are heard"},
    {"show registries", SHOW(SHOW_REGISTRIES), "registries, why they run"},
    {"show gc", SHOW(SHOW_GC), "the latest collection of garbage on this node"},
    {"show processes", SHOW(SHOW_PROCESSES), "the processes of regha here"},
    {"show history", SHOW_SOME(SHOW_HISTORY, "[N]"), "the last changes and causes"},
    {"show events", SHOW_SOME(SHOW_EVENTS, "[N]"), "the last events of every kind"},
    {"show errors", SHOW(SHOW_ERRORS), "counters of what should not be"},
    {"show config", SHOW(SHOW_CONFIG), "the configuration in force"},
    {"show env", "", 0, 0, COMMAND_OPERATOR, false, COMMAND_HERE, NULL, SHOW_ENV,
     "the environment, without secrets"},
    {"show version", SHOW(SHOW_VERSION), "versions of the programs"},
    {"reload", CHANGE("", 0, 0, COMMAND_ADMIN, run_reload), "read the configuration again"},
    {"dump support", LOOK("", 0, 0, COMMAND_OPERATOR, run_support),
     "all that is known here as one text for a report, without secrets"},
    {"configcheck", LOOK("", 0, 0, COMMAND_OPERATOR, run_check), "judge the file, change nothing"},
    {"registry",
     CHANGE("NAME start|stop|restart|readonly|readwrite", 2, 2, COMMAND_OPERATOR,
            command_registry_run),
     "start, stop or restart a registry on this node, or make it read-only"},
    {"gc",
     CHANGE("[NAME] [--dry-run] [--untagged AGE] [--readonly] [--remove-dangling-tags] [--stop]", 0,
            6, COMMAND_ADMIN, command_gc_run),
     "delete from the storage what no image needs"},
    {"switchover", MOVE("VROUTER [to NODE] [--dry-run]", 1, 4, command_switch_run),
     "hand a virtual router over to a node that was made ready"},
    {"failover", MOVE("VROUTER [to NODE] --force REASON", 3, LINE_WORDS, command_switch_force),
     "the same at once, whether or not that node is well"},
    {"drain", NODE("[NODE] [--force] [--once]", 2, command_node_drain),
     "hand over what this node holds, and hold nothing"},
    {"maint", NODE("[NODE] [--force]", 1, command_node_maint),
     "ask MinIO whether this node may leave, then drain it"},
    {"ready", NODE("[NODE]", 0, command_node_ready), "take part again after drain or maint"},
    {"pause", NODE("[NODE] [FOR]", 1, command_node_pause),
     "let nothing change by itself, for a while"},
    {"resume", NODE("[NODE]", 0, command_node_resume), "end a pause"},
    {"disable probe", CHANGE("NAME", 1, 1, COMMAND_OPERATOR, command_node_disable),
     "neither ask a probe nor count it, until it is enabled"},
    {"enable probe", CHANGE("NAME", 1, 1, COMMAND_OPERATOR, command_node_enable),
     "ask a probe again that was disabled"},
    {"clear counters", CHANGE("", 0, 0, COMMAND_OPERATOR, run_clear), "count errors from now on"},
    {"clear failures", CHANGE("[NAME]", 0, 1, COMMAND_OPERATOR, command_registry_forgive),
     "let registries that failed here be tried again"},
    {"wait",
     LOOK("DELAY active|backup|ready|up|heard NAME", 3, 3, COMMAND_USER, command_condition_wait),
     "wait until that is so here, or DELAY is over"},
    {"nagios", LOOK("", 0, 0, COMMAND_USER, run_nagios), "one line, and 0, 1 or 2 as result"},
    {"help", LOOK("[COMMAND]", 0, 3, COMMAND_NOBODY, run_help), "these commands, or one of them"},
    {"prompt", LOOK("", 0, 0, COMMAND_NOBODY, run_prompt), "more than one line, with a prompt"},
    {"quit", LOOK("", 0, 0, COMMAND_NOBODY, run_quit), "end the connection"},
    {"set exit-status", LOOK("on|off", 1, 1, COMMAND_NOBODY, run_exit_status),
     "end each answer with a line # rc=N"},
};

const size_t command_table_count = ARRAY_SIZE(command_table_rows);

_Static_assert(ARRAY_SIZE(command_table_rows) < WORLD_COMMANDS_MAX,
               "each command has its counters in the world, and one is for none of them");
