/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/commands/table.h"

#include <errno.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/console/fields/error_counters.h"
#include "supervisord/console/health/health.h"

int command_table_run_show_command(struct command_call *call)
{
    const struct show_request show = {
        .world = &call->context->core->world,
        .now = call->now,
        .argument = call->line.argument_count > 0 ? call->line.arguments[0] : NULL,
        .screen_size = cli_line_get(&call->line, "--screen"),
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

/* Unlike `reghactl help`, this is one plain list for programs, of what the caller may run here. */
static int run_help(struct command_call *call)
{
    const char *after_name = call->line_text + strcspn(call->line_text, " ");
    const char *topic = after_name + (*after_name == ' ');
    size_t count = 0;

    for (size_t i = 0; i < command_table_entry_count; i++) {
        const struct command_definition *command = &command_table_entries[i];

        if (command->required_permission > call->permission_level ||
            !cli_help_starts_with(command->name, topic))
            continue;
        count++;
        cli_help_write_line(cli_table_find(command->name), call->out);
    }
    if (count == 0)
        return command_call_finish(call, WORLD_COMMAND_USAGE_ERROR,
                                   "no such command; see reghactl help");
    if (call->line.argument_count > 0)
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
    call->prints_exit_status = strcmp(call->line.arguments[0], "on") == 0;
    return COMMAND_RESULT_NO_REPLY;
}

/* Stores the first line above HEALTH_NOTICE, which has the cause of the worst issue. */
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

    health_for_each_line(world, call->now, store_worst_issue, &worst_issue);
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

/* Each macro fills in the members of a struct command_definition after its name. */
#define SHOWS(level, topic) COMMAND_PERMISSION_##level, .show_topic = (topic), .writes_json = true
#define RUNS(level, run)    COMMAND_PERMISSION_##level, .handler = (run)
#define RUNS_ON(node, run)  COMMAND_PERMISSION_OPERATOR, COMMAND_RUNS_ON_##node, .handler = (run)

const struct command_definition command_table_entries[] = {
    {"show info", SHOWS(USER, SHOW_TOPIC_NODE_INFO)},
    {"show health", SHOWS(USER, SHOW_TOPIC_HEALTH)},
    {"show cluster", SHOWS(USER, SHOW_TOPIC_CLUSTER)},
    {"show nodes", SHOWS(USER, SHOW_TOPIC_NODES)},
    {"node list", SHOWS(USER, SHOW_TOPIC_NODES)},
    {"show routers", SHOWS(USER, SHOW_TOPIC_ROUTERS)},
    {"show vips", SHOWS(USER, SHOW_TOPIC_VIPS)},
    {"show shares", SHOWS(USER, SHOW_TOPIC_LB_PORTS)},
    {"show guard", SHOWS(USER, SHOW_TOPIC_SELF_FENCING)},
    {"show timers", SHOWS(USER, SHOW_TOPIC_TIMERS)},
    {"show probes", SHOWS(USER, SHOW_TOPIC_PROBES)},
    {"show breakers", SHOWS(USER, SHOW_TOPIC_CIRCUIT_BREAKERS)},
    {"show bundle", SHOWS(USER, SHOW_TOPIC_CONFIG_BUNDLE)},
    {"bundle show", SHOWS(USER, SHOW_TOPIC_CONFIG_BUNDLE)},
    {"bundle diff", RUNS(OPERATOR, command_bundle_diff)},
    {"bundle publish", RUNS(ADMIN, command_bundle_publish)},
    {"bundle retry", RUNS(ADMIN, command_bundle_publish)},
    {"bundle forget", RUNS(ADMIN, command_bundle_resume_voting)},
    {"bundle admin", RUNS(ADMIN, command_shared_run)},
    {"show registries", SHOWS(USER, SHOW_TOPIC_REGISTRIES)},
    {"show gc", SHOWS(USER, SHOW_TOPIC_GC)},
    {"show processes", SHOWS(USER, SHOW_TOPIC_PROCESSES)},
    {"show history", SHOWS(USER, SHOW_TOPIC_STATE_CHANGES)},
    {"show events", SHOWS(USER, SHOW_TOPIC_EVENTS)},
    {"show errors", SHOWS(USER, SHOW_TOPIC_ERROR_COUNTERS)},
    {"show config", SHOWS(USER, SHOW_TOPIC_CONFIG)},
    {"show env", SHOWS(OPERATOR, SHOW_TOPIC_ENVIRONMENT)},
    {"show version", SHOWS(USER, SHOW_TOPIC_VERSION)},
    {"reload", RUNS(ADMIN, run_reload)},
    {"dump support", RUNS(OPERATOR, command_support_dump)},
    {"configcheck", RUNS(OPERATOR, run_config_check)},
    {"registry", RUNS(OPERATOR, command_registry_run_action)},
    {"gc", RUNS(ADMIN, command_gc_run), .writes_json = true},
    {"images", RUNS(OPERATOR, command_gc_images), .writes_json = true},
    {"usage", RUNS(OPERATOR, command_gc_usage), .writes_json = true},
    {"verify", RUNS(OPERATOR, command_gc_verify), .writes_json = true},
    {"undelete", RUNS(OPERATOR, command_gc_undelete), .writes_json = true},
    {"switchover", RUNS_ON(ACTIVE_NODE, command_switch_run)},
    {"failover", RUNS_ON(ACTIVE_NODE, command_switch_run)},
    {"drain", RUNS_ON(NAMED_NODE, command_node_drain)},
    {"maint", RUNS_ON(NAMED_NODE, command_node_enter_maintenance)},
    {"ready", RUNS_ON(NAMED_NODE, command_node_return_to_service)},
    {"pause", RUNS_ON(NAMED_NODE, command_node_pause)},
    {"resume", RUNS_ON(NAMED_NODE, command_node_resume)},
    {"restart-step", RUNS_ON(NAMED_NODE, command_restart_run_step)},
    {"disable probe", RUNS(OPERATOR, command_node_disable_probe)},
    {"enable probe", RUNS(OPERATOR, command_node_enable_probe)},
    {"clear counters", RUNS(OPERATOR, run_clear_counters)},
    {"clear failures", RUNS(OPERATOR, command_registry_clear_failures)},
    {"wait", RUNS(USER, command_condition_wait)},
    {"nagios", RUNS(USER, run_nagios_check)},
    {"help", RUNS(NONE, run_help)},
    {"prompt", RUNS(NONE, enable_interactive_mode)},
    {"quit", RUNS(NONE, run_quit)},
    {"set exit-status", RUNS(NONE, run_set_exit_status_option)},
};

const size_t command_table_entry_count = ARRAY_SIZE(command_table_entries);

static_assert(ARRAY_SIZE(command_table_entries) < WORLD_COMMANDS_MAX,
              "each command has its counters in the world, and one is for none of them");
