/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/commands/table.h"

#include <errno.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/console/fields/error_counters.h"
#include "supervisord/console/health/health.h"

#define HELP_SYNOPSIS_COLUMNS 24

int command_table_run_show_command(struct command_call *call)
{
    const struct show_request show = {
        .world = &call->context->core->world,
        .now = call->now,
        .argument = call->argument_count > 0 ? call->arguments[0] : NULL,
        .may_show_secrets = call->permission_level == COMMAND_PERMISSION_ADMIN,
        .error_counts_at_last_clear = call->context->error_counts_at_last_clear,
    };
    struct err err;
    const int r =
        show_write_topic(&show, call->definition->show_topic, call->wants_json, call->out, &err);

    if (r < 0)
        return command_call_finish(
            call, r == -ENOMEM ? WORLD_COMMAND_FAILED : WORLD_COMMAND_USAGE_ERROR, "%s", err.text);
    if (call->wants_json)
        fputc('\n', call->out);
    return WORLD_COMMAND_DONE;
}

/*
 * Whether the command's name starts with the arguments of `help`. Without arguments, every command
 * matches.
 */
static bool matches_help_topic(const struct command_definition *command,
                               const struct command_call *call)
{
    const char *cursor = command->name;

    for (size_t word_index = 0; word_index < call->argument_count; word_index++) {
        const size_t input_length = strlen(call->arguments[word_index]),
                     length = strcspn(cursor, " ");

        if (input_length != length ||
            strncmp(cursor, call->arguments[word_index], input_length) != 0)
            return false;
        cursor += length + (cursor[length] == ' ');
    }
    return true;
}

static int run_help(struct command_call *call)
{
    size_t count = 0;

    for (size_t i = 0; i < command_table_entry_count; i++) {
        const struct command_definition *command = &command_table_entries[i];

        if (command->required_permission > call->permission_level ||
            !matches_help_topic(command, call))
            continue;
        count++;
        const int width =
            fprintf(call->out, "%s%s%s", command->name, command->argument_synopsis[0] ? " " : "",
                    command->argument_synopsis);
        fprintf(call->out, "%*s  %s\n", MAX(HELP_SYNOPSIS_COLUMNS - width, 0), "", command->help);
    }
    if (count == 0)
        return command_call_finish(call, WORLD_COMMAND_USAGE_ERROR,
                                   "no command begins so; try: help");
    if (call->argument_count > 0)
        return WORLD_COMMAND_DONE;
    return command_call_finish(call, WORLD_COMMAND_DONE,
                               "Words of show may be cut short; -j after them gives JSON; ';' "
                               "separates commands.");
}

static int enable_interactive_mode(struct command_call *call)
{
    call->is_interactive = true;
    return COMMAND_RESULT_NO_REPLY;
}

static int run_quit(struct command_call *call)
{
    call->should_quit = true;
    return COMMAND_RESULT_NO_REPLY;
}

static int run_set_exit_status_option(struct command_call *call)
{
    const bool is_enabled = strcmp(call->arguments[0], "on") == 0;

    if (!is_enabled && strcmp(call->arguments[0], "off") != 0)
        return command_call_finish(call, WORLD_COMMAND_USAGE_ERROR,
                                   "usage: set exit-status on|off");
    call->prints_exit_status = is_enabled;
    return COMMAND_RESULT_NO_REPLY;
}

/*
 * Callback that stores the first health issue above HEALTH_NOTICE. Issues are listed by severity,
 * so this is the worst issue.
 */
static void store_worst_issue(void *owner, const struct health_issue *issue)
{
    struct health_issue *worst_issue = owner;

    if (worst_issue->message[0] == '\0' && issue->level > HEALTH_NOTICE)
        *worst_issue = *issue;
}

static int run_nagios_check(struct command_call *call)
{
    static const char *const state_names[] = {"OK", "WARNING", "CRITICAL"};
    const struct world *world = &call->context->core->world;
    const int health_level = health_write_issues(world, call->now, NULL);
    struct health_issue worst_issue = {.message = ""};
    size_t active_count = 0;

    health_for_each_issue(world, call->now, store_worst_issue, &worst_issue);
    /* Nagios reads everything after the first '|' as performance data. */
    for (char *bar = worst_issue.message; (bar = strchr(bar, '|'));)
        *bar = '/';
    for (size_t i = 0; i < world->router_count; i++)
        active_count +=
            world->routers[i]->has_vrrp_status && world->routers[i]->status.state == VRRP_ACTIVE;
    return command_call_finish(call, health_level, "REGHA %s - %s%s%s|active=%zu;;;0;%zu",
                               state_names[health_level], world_overall_vrrp_state_name(world),
                               worst_issue.message[0] ? ": " : "", worst_issue.message,
                               active_count, world->router_count);
}

static int run_clear_counters(struct command_call *call)
{
    struct error_count_snapshot *baseline =
        error_counters_take_snapshot(&call->context->core->world);

    if (!baseline)
        return command_call_finish(call, WORLD_COMMAND_FAILED, "out of memory");
    error_counters_free_snapshot(call->context->error_counts_at_last_clear);
    call->context->error_counts_at_last_clear = baseline;
    return command_call_finish(call, WORLD_COMMAND_DONE,
                               "show errors counts from now on; metrics go on");
}

static int run_config_check(struct command_call *call)
{
    if (core_check_config(call->context->core, call->out) < 0)
        return WORLD_COMMAND_FAILED;
    return command_call_finish(call, WORLD_COMMAND_DONE, "the configuration file is right");
}

static int run_reload(struct command_call *call)
{
    struct core *core = call->context->core;
    struct err err = {""};

    if (core_reload_config(core, call->now, &err) == 0)
        return command_call_finish(call, WORLD_COMMAND_DONE,
                                   "the configuration has been read and applied");
    const char *errors = core->world.reload_stats.errors;
    if (errors && errors[0])
        fputs(errors, call->out);
    else
        fprintf(call->out, "%s\n", err.text);
    return command_call_finish(call, WORLD_COMMAND_FAILED,
                               "refused; the former configuration runs on");
}

static int run_support_dump(struct command_call *call)
{
    return command_support_dump(call, command_table_entries, command_table_entry_count);
}

/*
 * Each macro fills in the members of a struct command_definition between its name and its help
 * text, for one kind of command.
 */
#define SHOW_COMMAND_ENTRY(topic)                                                                  \
    "", 0, 0, COMMAND_PERMISSION_USER, false, COMMAND_RUNS_LOCALLY, NULL, topic
#define SHOW_COMMAND_ENTRY_WITH_ARG(topic, arguments)                                              \
    arguments, 0, 1, COMMAND_PERMISSION_USER, false, COMMAND_RUNS_LOCALLY, NULL, topic
#define READ_ONLY_COMMAND(arguments, min_args, max_args, level, run)                               \
    arguments, min_args, max_args, level, false, COMMAND_RUNS_LOCALLY, run, SHOW_TOPIC_NODE_INFO
#define MUTATING_COMMAND(arguments, min_args, max_args, level, run)                                \
    arguments, min_args, max_args, level, true, COMMAND_RUNS_LOCALLY, run, SHOW_TOPIC_NODE_INFO
#define COMMAND_ON_NAMED_NODE(arguments, max_args, run)                                            \
    arguments, 0, max_args, COMMAND_PERMISSION_OPERATOR, true, COMMAND_RUNS_ON_NAMED_NODE, run,    \
        SHOW_TOPIC_NODE_INFO
#define COMMAND_ON_ACTIVE_NODE(arguments, min_args, max_args, run)                                 \
    arguments, min_args, max_args, COMMAND_PERMISSION_OPERATOR, true, COMMAND_RUNS_ON_ACTIVE_NODE, \
        run, SHOW_TOPIC_NODE_INFO

const struct command_definition command_table_entries[] = {
    {"show info", SHOW_COMMAND_ENTRY(SHOW_TOPIC_NODE_INFO), "this node at a glance"},
    {"show health", SHOW_COMMAND_ENTRY(SHOW_TOPIC_HEALTH), "all that is not as it should be"},
    {"show cluster", SHOW_COMMAND_ENTRY(SHOW_TOPIC_CLUSTER),
     "one row per node: role, health, registry, storage"},
    {"show nodes", SHOW_COMMAND_ENTRY(SHOW_TOPIC_NODES), "the nodes, and when they were heard"},
    {"show routers", SHOW_COMMAND_ENTRY(SHOW_TOPIC_ROUTERS), "virtual routers and their states"},
    {"show vips", SHOW_COMMAND_ENTRY(SHOW_TOPIC_VIPS), "virtual addresses in the kernel"},
    {"show shares", SHOW_COMMAND_ENTRY(SHOW_TOPIC_LB_PORTS),
     "ports that all nodes serve, and each node's part"},
    {"show guard", SHOW_COMMAND_ENTRY(SHOW_TOPIC_SELF_FENCING), "kernel guard per virtual router"},
    {"show timers", SHOW_COMMAND_ENTRY(SHOW_TOPIC_TIMERS),
     "the longest that takeovers, starts and probes may take"},
    {"show probes", SHOW_COMMAND_ENTRY_WITH_ARG(SHOW_TOPIC_PROBES, "[NAME]"),
     "probes, or all about one"},
    {"show breakers", SHOW_COMMAND_ENTRY(SHOW_TOPIC_CIRCUIT_BREAKERS),
     "storage peers, and which are cut off"},
    {"show bundle", SHOW_COMMAND_ENTRY(SHOW_TOPIC_CONFIG_BUNDLE),
     "the configuration that the nodes agreed to run"},
    {"bundle show", SHOW_COMMAND_ENTRY(SHOW_TOPIC_CONFIG_BUNDLE), "the same as show bundle"},
    {"bundle history", SHOW_COMMAND_ENTRY(SHOW_TOPIC_BUNDLE_HISTORY),
     "the last generations, to roll back to"},
    {"bundle diff",
     READ_ONLY_COMMAND("[NAME]", 0, 1, COMMAND_PERMISSION_OPERATOR, command_bundle_diff),
     "differences between the files here and the current bundle"},
    {"bundle publish",
     MUTATING_COMMAND("[NAME]", 0, 1, COMMAND_PERMISSION_ADMIN, command_bundle_publish),
     "have the nodes agree on the files of this one"},
    {"bundle retry",
     MUTATING_COMMAND("[NAME]", 0, 1, COMMAND_PERMISSION_ADMIN, command_bundle_retry),
     "like bundle publish, but always with automatic rollback"},
    {"bundle rollback",
     MUTATING_COMMAND("NAME GENERATION", 2, 2, COMMAND_PERMISSION_ADMIN, command_bundle_rollback),
     "have the nodes agree on a former generation again"},
    {"bundle forget",
     MUTATING_COMMAND("[NAME]", 0, 1, COMMAND_PERMISSION_ADMIN, command_bundle_resume_voting),
     "have a node that lost its memory vote, though not all are heard"},
    {"bundle admin",
     READ_ONLY_COMMAND("ACTION", 1, 2, COMMAND_PERMISSION_ADMIN, command_shared_run),
     "used by reghactl apply and the other commands that change files"},
    {"show registries", SHOW_COMMAND_ENTRY(SHOW_TOPIC_REGISTRIES), "registries, why they run"},
    {"show gc", SHOW_COMMAND_ENTRY(SHOW_TOPIC_GC), "the latest collection of garbage on this node"},
    {"show processes", SHOW_COMMAND_ENTRY(SHOW_TOPIC_PROCESSES), "the processes of regha here"},
    {"show history", SHOW_COMMAND_ENTRY_WITH_ARG(SHOW_TOPIC_STATE_CHANGES, "[N]"),
     "the last changes and causes"},
    {"show events", SHOW_COMMAND_ENTRY_WITH_ARG(SHOW_TOPIC_EVENTS, "[N]"),
     "the last events of every kind"},
    {"show errors", SHOW_COMMAND_ENTRY(SHOW_TOPIC_ERROR_COUNTERS),
     "counters of what should not be"},
    {"show config", SHOW_COMMAND_ENTRY(SHOW_TOPIC_CONFIG), "the configuration in force"},
    {"show env", "", 0, 0, COMMAND_PERMISSION_OPERATOR, false, COMMAND_RUNS_LOCALLY, NULL,
     SHOW_TOPIC_ENVIRONMENT, "the environment, without secrets"},
    {"show version", SHOW_COMMAND_ENTRY(SHOW_TOPIC_VERSION), "versions of the programs"},
    {"reload", MUTATING_COMMAND("", 0, 0, COMMAND_PERMISSION_ADMIN, run_reload),
     "read the configuration again"},
    {"dump support", READ_ONLY_COMMAND("", 0, 0, COMMAND_PERMISSION_OPERATOR, run_support_dump),
     "all that is known here as one text for a report, without secrets"},
    {"configcheck", READ_ONLY_COMMAND("", 0, 0, COMMAND_PERMISSION_OPERATOR, run_config_check),
     "judge the file, change nothing"},
    {"registry",
     MUTATING_COMMAND("NAME start|stop|restart|readonly|readwrite", 2, 2,
                      COMMAND_PERMISSION_OPERATOR, command_registry_run_action),
     "start, stop or restart a registry on this node, or make it read-only"},
    {"gc",
     MUTATING_COMMAND(
         "[NAME] [--dry-run] [--untagged AGE] [--readonly] [--remove-dangling-tags] [--delete-repository REPOSITORY] [--confirm] [--stop]",
         0, 9, COMMAND_PERMISSION_ADMIN, command_gc_run),
     "delete from the storage what no image needs"},
    {"usage", READ_ONLY_COMMAND("[NAME]", 0, 1, COMMAND_PERMISSION_OPERATOR, command_gc_usage),
     "show the space that each repository uses"},
    {"verify",
     MUTATING_COMMAND("[NAME] [--deep] [--repair [--dry-run] [--readonly] [--confirm]]", 0, 6,
                      COMMAND_PERMISSION_OPERATOR, command_gc_verify),
     "list the tags that cannot be pulled whole"},
    {"switchover",
     COMMAND_ON_ACTIVE_NODE("VROUTER [to NODE] [--dry-run]", 1, 4, command_switch_run_switchover),
     "hand a virtual router over to a node that was made ready"},
    {"failover",
     COMMAND_ON_ACTIVE_NODE("VROUTER [to NODE] --force REASON", 3, CONTROL_LINE_MAX_ARGS,
                            command_switch_force_failover),
     "the same at once, whether or not that node is well"},
    {"drain", COMMAND_ON_NAMED_NODE("[NODE] [--force] [--once]", 2, command_node_drain),
     "hand over what this node holds, and hold nothing"},
    {"maint", COMMAND_ON_NAMED_NODE("[NODE] [--force]", 1, command_node_enter_maintenance),
     "check that the storage can spare this node, then drain it"},
    {"ready", COMMAND_ON_NAMED_NODE("[NODE]", 0, command_node_return_to_service),
     "take part again after drain or maint"},
    {"pause", COMMAND_ON_NAMED_NODE("[NODE] [FOR]", 1, command_node_pause),
     "let nothing change by itself, for a while"},
    {"resume", COMMAND_ON_NAMED_NODE("[NODE]", 0, command_node_resume), "end a pause"},
    {"disable probe",
     MUTATING_COMMAND("NAME", 1, 1, COMMAND_PERMISSION_OPERATOR, command_node_disable_probe),
     "neither ask a probe nor count it, until it is enabled"},
    {"enable probe",
     MUTATING_COMMAND("NAME", 1, 1, COMMAND_PERMISSION_OPERATOR, command_node_enable_probe),
     "ask a probe again that was disabled"},
    {"clear counters", MUTATING_COMMAND("", 0, 0, COMMAND_PERMISSION_OPERATOR, run_clear_counters),
     "count errors from now on"},
    {"clear failures",
     MUTATING_COMMAND("[NAME]", 0, 1, COMMAND_PERMISSION_OPERATOR, command_registry_clear_failures),
     "let registries that failed here be tried again"},
    {"wait",
     READ_ONLY_COMMAND("DELAY active|backup|ready|up|heard NAME | DELAY redundant", 2, 3,
                       COMMAND_PERMISSION_USER, command_condition_wait),
     "wait until that is so here, or DELAY is over"},
    {"nagios", READ_ONLY_COMMAND("", 0, 0, COMMAND_PERMISSION_USER, run_nagios_check),
     "one line, and 0, 1 or 2 as result"},
    {"help", READ_ONLY_COMMAND("[COMMAND]", 0, 3, COMMAND_PERMISSION_NONE, run_help),
     "these commands, or one of them"},
    {"prompt", READ_ONLY_COMMAND("", 0, 0, COMMAND_PERMISSION_NONE, enable_interactive_mode),
     "more than one line, with a prompt"},
    {"quit", READ_ONLY_COMMAND("", 0, 0, COMMAND_PERMISSION_NONE, run_quit), "end the connection"},
    {"set exit-status",
     READ_ONLY_COMMAND("on|off", 1, 1, COMMAND_PERMISSION_NONE, run_set_exit_status_option),
     "end each answer with a line # rc=N"},
};

const size_t command_table_entry_count = ARRAY_SIZE(command_table_entries);

_Static_assert(ARRAY_SIZE(command_table_entries) < WORLD_COMMANDS_MAX,
               "each command has its counters in the world, and one is for none of them");
