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
                                   "no such command; see reghactl help");
    if (call->argument_count > 0)
        return WORLD_COMMAND_DONE;
    return command_call_finish(
        call, WORLD_COMMAND_DONE,
        "You can abbreviate show commands and add -j for JSON. ';' separates commands.");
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
    char problem[HEALTH_TEXT_BYTES + PEER_STATUS_ISSUE_CODE_BYTES + sizeof(":  []")] = "";
    size_t active_count = 0;

    health_for_each_issue(world, call->now, store_worst_issue, &worst_issue);
    /* Nagios reads everything after the first '|' as performance data. */
    for (char *bar = worst_issue.message; (bar = strchr(bar, '|'));)
        *bar = '/';
    if (worst_issue.code_name)
        snprintf(problem, sizeof(problem), ": %s [%s]", worst_issue.message, worst_issue.code_name);
    for (size_t i = 0; i < world->router_count; i++)
        active_count +=
            world->routers[i]->has_vrrp_status && world->routers[i]->status.state == VRRP_ACTIVE;
    return command_call_finish(call, health_level, "REGHA %s - %s%s|active=%zu;;;0;%zu",
                               state_names[health_level], world_overall_vrrp_state_name(world),
                               problem, active_count, world->router_count);
}

static int run_clear_counters(struct command_call *call)
{
    struct error_count_snapshot *baseline =
        error_counters_take_snapshot(&call->context->core->world);

    if (!baseline)
        return command_call_finish(call, WORLD_COMMAND_FAILED, "out of memory");
    error_counters_free_snapshot(call->context->error_counts_at_last_clear);
    call->context->error_counts_at_last_clear = baseline;
    return command_call_finish(
        call, WORLD_COMMAND_DONE,
        "the error counters (reghactl show errors) are reset; Prometheus counters are unchanged");
}

static int run_config_check(struct command_call *call)
{
    if (core_check_config(call->context->core, call->out) < 0)
        return WORLD_COMMAND_FAILED;
    return command_call_finish(call, WORLD_COMMAND_DONE, "the configuration file is valid");
}

static int run_reload(struct command_call *call)
{
    struct core *core = call->context->core;
    struct err err = {""};

    if (core_reload_config(core, call->now, &err) == 0)
        return command_call_finish(call, WORLD_COMMAND_DONE, "the configuration was reloaded");
    const char *errors = core->world.reload_stats.errors;
    if (errors && errors[0])
        fputs(errors, call->out);
    else
        fprintf(call->out, "%s\n", err.text);
    return command_call_finish(call, WORLD_COMMAND_FAILED,
                               "reload refused; the previous configuration stays active");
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
    {"show info", SHOW_COMMAND_ENTRY(SHOW_TOPIC_NODE_INFO), "show a summary of this node"},
    {"show health", SHOW_COMMAND_ENTRY(SHOW_TOPIC_HEALTH),
     "list the current problems, worst first"},
    {"show cluster", SHOW_COMMAND_ENTRY(SHOW_TOPIC_CLUSTER),
     "show each node's role, health, registry and storage"},
    {"show nodes", SHOW_COMMAND_ENTRY(SHOW_TOPIC_NODES),
     "list the nodes and their last heartbeats"},
    {"show routers", SHOW_COMMAND_ENTRY(SHOW_TOPIC_ROUTERS),
     "list the virtual routers and their VRRP states"},
    {"show vips", SHOW_COMMAND_ENTRY(SHOW_TOPIC_VIPS),
     "show which VIPs are configured on this node"},
    {"show shares", SHOW_COMMAND_ENTRY(SHOW_TOPIC_LB_PORTS),
     "list the load-balanced ports and each node's share"},
    {"show guard", SHOW_COMMAND_ENTRY(SHOW_TOPIC_SELF_FENCING),
     "show the self-fencing state of each virtual router"},
    {"show timers", SHOW_COMMAND_ENTRY(SHOW_TOPIC_TIMERS),
     "show the worst-case times of failovers, starts and probes"},
    {"show probes", SHOW_COMMAND_ENTRY_WITH_ARG(SHOW_TOPIC_PROBES, "[NAME]"),
     "list the health probes, or show one in detail"},
    {"show breakers", SHOW_COMMAND_ENTRY(SHOW_TOPIC_CIRCUIT_BREAKERS),
     "show the circuit breaker of each storage server"},
    {"show bundle", SHOW_COMMAND_ENTRY(SHOW_TOPIC_CONFIG_BUNDLE),
     "show the state of the replicated registry configuration"},
    {"bundle show", SHOW_COMMAND_ENTRY(SHOW_TOPIC_CONFIG_BUNDLE),
     "an alias of the command `show bundle`"},
    {"bundle history", SHOW_COMMAND_ENTRY(SHOW_TOPIC_BUNDLE_HISTORY),
     "list the configuration generations available for rollback"},
    {"bundle diff",
     READ_ONLY_COMMAND("[NAME]", 0, 1, COMMAND_PERMISSION_OPERATOR, command_bundle_diff),
     "compare this node's registry files with the published ones"},
    {"bundle publish",
     MUTATING_COMMAND("[NAME]", 0, 1, COMMAND_PERMISSION_ADMIN, command_bundle_publish),
     "publish this node's registry configuration to all nodes"},
    {"bundle retry",
     MUTATING_COMMAND("[NAME]", 0, 1, COMMAND_PERMISSION_ADMIN, command_bundle_retry),
     "publish this node's registry configuration, always with automatic rollback"},
    {"bundle rollback",
     MUTATING_COMMAND("NAME GENERATION", 2, 2, COMMAND_PERMISSION_ADMIN, command_bundle_rollback),
     "return all nodes to an earlier registry configuration"},
    {"bundle forget",
     MUTATING_COMMAND("[NAME]", 0, 1, COMMAND_PERMISSION_ADMIN, command_bundle_resume_voting),
     "let a new or wiped node vote on bundles while another node is unreachable"},
    {"bundle admin",
     READ_ONLY_COMMAND("ACTION", 1, 2, COMMAND_PERMISSION_ADMIN, command_shared_run),
     "internal; used by reghactl apply and similar commands"},
    {"show registries", SHOW_COMMAND_ENTRY(SHOW_TOPIC_REGISTRIES),
     "show the state of this node's registries and the reason for it"},
    {"show gc", SHOW_COMMAND_ENTRY(SHOW_TOPIC_GC),
     "show the latest garbage collection on this node"},
    {"show processes", SHOW_COMMAND_ENTRY(SHOW_TOPIC_PROCESSES),
     "list regha's processes on this node"},
    {"show history", SHOW_COMMAND_ENTRY_WITH_ARG(SHOW_TOPIC_STATE_CHANGES, "[N]"),
     "list the last N state changes and their causes"},
    {"show events", SHOW_COMMAND_ENTRY_WITH_ARG(SHOW_TOPIC_EVENTS, "[N]"),
     "list the last N events of all kinds"},
    {"show errors", SHOW_COMMAND_ENTRY(SHOW_TOPIC_ERROR_COUNTERS), "show the error counters"},
    {"show config", SHOW_COMMAND_ENTRY(SHOW_TOPIC_CONFIG), "print the active configuration"},
    {"show env", "", 0, 0, COMMAND_PERMISSION_OPERATOR, false, COMMAND_RUNS_LOCALLY, NULL,
     SHOW_TOPIC_ENVIRONMENT, "print reghad's environment, without secrets"},
    {"show version", SHOW_COMMAND_ENTRY(SHOW_TOPIC_VERSION),
     "print the versions of regha's programs"},
    {"reload", MUTATING_COMMAND("", 0, 0, COMMAND_PERMISSION_ADMIN, run_reload),
     "reload regha.conf"},
    {"dump support", READ_ONLY_COMMAND("", 0, 0, COMMAND_PERMISSION_OPERATOR, run_support_dump),
     "print this node's full state for a bug report, without secrets"},
    {"configcheck", READ_ONLY_COMMAND("", 0, 0, COMMAND_PERMISSION_OPERATOR, run_config_check),
     "validate regha.conf without applying it"},
    {"registry",
     MUTATING_COMMAND("NAME start|stop|restart|readonly|readwrite", 2, 2,
                      COMMAND_PERMISSION_OPERATOR, command_registry_run_action),
     "start, stop or restart a registry on this node, or make it read-only"},
    {"gc",
     MUTATING_COMMAND(
         "[NAME] [--dry-run] [--preview] [--untagged AGE] [--readonly] [--remove-dangling-tags] [--delete-repository REPOSITORY] [--delete-tag REPOSITORY:TAG] [--grace AGE] [--keep-deleted AGE] [--confirm] [--details] [--repository PATTERN] [--stop]",
         0, 15, COMMAND_PERMISSION_ADMIN, command_gc_run),
     "run garbage collection: delete data that no image uses"},
    {"usage",
     READ_ONLY_COMMAND("[NAME] [--repository PATTERN]", 0, 3, COMMAND_PERMISSION_OPERATOR,
                       command_gc_usage),
     "show the space that each repository uses"},
    {"verify",
     MUTATING_COMMAND(
         "[NAME] [--deep] [--repair [--remove-unreadable] [--dry-run] [--readonly] [--confirm]]", 0,
         7, COMMAND_PERMISSION_OPERATOR, command_gc_verify),
     "list the images that have missing or corrupt data"},
    {"switchover",
     COMMAND_ON_ACTIVE_NODE("VROUTER [to NODE] [--dry-run]", 1, 4, command_switch_run_switchover),
     "move a virtual router's VIPs gracefully to a healthy node"},
    {"failover",
     COMMAND_ON_ACTIVE_NODE("VROUTER [to NODE] --force REASON", 3, CONTROL_LINE_MAX_ARGS,
                            command_switch_force_failover),
     "move the VIPs at once, without checking the target's health"},
    {"drain", COMMAND_ON_NAMED_NODE("[NODE] [--force] [--once]", 2, command_node_drain),
     "move all VIPs off a node and take it out of service"},
    {"maint", COMMAND_ON_NAMED_NODE("[NODE] [--force]", 1, command_node_enter_maintenance),
     "drain a node if the storage keeps its quorum without it"},
    {"ready", COMMAND_ON_NAMED_NODE("[NODE]", 0, command_node_return_to_service),
     "return a node to service after a drain or maintenance"},
    {"pause", COMMAND_ON_NAMED_NODE("[NODE] [FOR]", 1, command_node_pause),
     "suspend automatic reactions to probes"},
    {"resume", COMMAND_ON_NAMED_NODE("[NODE]", 0, command_node_resume),
     "resume automatic reactions to probes after a pause"},
    {"disable probe",
     MUTATING_COMMAND("NAME", 1, 1, COMMAND_PERMISSION_OPERATOR, command_node_disable_probe),
     "stop running a probe on this node and ignore its state"},
    {"enable probe",
     MUTATING_COMMAND("NAME", 1, 1, COMMAND_PERMISSION_OPERATOR, command_node_enable_probe),
     "run a disabled probe again"},
    {"clear counters", MUTATING_COMMAND("", 0, 0, COMMAND_PERMISSION_OPERATOR, run_clear_counters),
     "reset the error counters that `show errors` prints"},
    {"clear failures",
     MUTATING_COMMAND("[NAME]", 0, 1, COMMAND_PERMISSION_OPERATOR, command_registry_clear_failures),
     "clear this node's registry failures so that it can start again"},
    {"wait",
     READ_ONLY_COMMAND("DELAY active|backup|ready|up|heard NAME | DELAY redundant", 2, 3,
                       COMMAND_PERMISSION_USER, command_condition_wait),
     "wait until a condition is met, or until DELAY has passed"},
    {"nagios", READ_ONLY_COMMAND("", 0, 0, COMMAND_PERMISSION_USER, run_nagios_check),
     "report the health as a Nagios plugin"},
    {"help", READ_ONLY_COMMAND("[COMMAND]", 0, 3, COMMAND_PERMISSION_NONE, run_help),
     "list the commands that you are allowed to run"},
    {"prompt", READ_ONLY_COMMAND("", 0, 0, COMMAND_PERMISSION_NONE, enable_interactive_mode),
     "keep the socket connection open for more commands"},
    {"quit", READ_ONLY_COMMAND("", 0, 0, COMMAND_PERMISSION_NONE, run_quit),
     "close the socket connection"},
    {"set exit-status",
     READ_ONLY_COMMAND("on|off", 1, 1, COMMAND_PERMISSION_NONE, run_set_exit_status_option),
     "end each response with its exit status, as # rc=N"},
};

const size_t command_table_entry_count = ARRAY_SIZE(command_table_entries);

_Static_assert(ARRAY_SIZE(command_table_entries) < WORLD_COMMANDS_MAX,
               "each command has its counters in the world, and one is for none of them");
