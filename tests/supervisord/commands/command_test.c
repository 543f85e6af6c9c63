/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/commands/command.h"
#include "supervisord/commands/table.h"
#include "supervisord/console/fields/error_counters.h"
#include "supervisord/core/operator.h"
#include "supervisord/policy/run_policy.h"
#include "tests/supervisord/core_fixture.h"

static struct world_fixture *const fixture = &core_fixture.world;
static struct world *const world = &core_fixture.core.world;
static struct command_context desk = {.core = &core_fixture.core};
static struct command_call call;

static int set_up(void **state)
{
    (void)state;
    core_fixture_init();
    memset(world->command_counts, 0, sizeof(world->command_counts));
    memset(world->command_result_counts, 0, sizeof(world->command_result_counts));
    command_cleanup(&call); /* Needed if a test calls set_up() again. */
    call = (struct command_call){
        .context = &desk, .uid = 1000, .permission_level = COMMAND_PERMISSION_ADMIN};
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    command_cleanup(&call);
    error_counters_free_snapshot(desk.error_counts_at_last_clear);
    desk.error_counts_at_last_clear = NULL;
    return 0;
}

/* Runs a command, or polls the pending one if `line` is NULL. */
static int run_command(const char *line)
{
    static char copy[CONTROL_LINE_MAX_BYTES + 1];
    struct parsed_command command = {0};
    size_t offset = 0;

    if (!line)
        return command_poll(&call, fixture->now);
    snprintf(copy, sizeof(copy), "%s", line);
    assert_int_equal(line_parse_next_command(copy, strlen(copy), &offset, &command), LINE_PARSE_OK);
    return command_run(&call, &command, fixture->now);
}

/* The output is checked only when the command has finished. */
static void expect(const char *line, int result, const char *text)
{
    const int code = run_command(line);

    print_message("%s\n", line ? line : "(poll)");
    if (code != COMMAND_RESULT_PENDING)
        assert_string_equal(call.output_text, text);
    assert_int_equal(code, result);
}

static void expect_output_contains(const char *line, const char *text)
{
    assert_int_equal(run_command(line), WORLD_COMMAND_DONE);
    assert_non_null(strstr(call.output_text, text));
}

static void expect_same_output(const char *short_line, const char *line)
{
    assert_int_equal(run_command(short_line), WORLD_COMMAND_DONE);
    char *short_output = strdup(call.output_text);
    assert_int_equal(run_command(line), WORLD_COMMAND_DONE);
    assert_string_equal(short_output, call.output_text);
    free(short_output);
}

static void test_resolves_abbreviations_and_typos(void **state)
{
    (void)state;
    assert_int_equal(run_command("show g"), WORLD_COMMAND_DONE);
    expect_same_output("show c", "show config");
    expect_same_output("show cl", "show cluster");
    expect_same_output("show ro", "show routers");
    expect_same_output("sh rout", "show routers");
    expect_same_output("show reg", "show registries");
    expect_same_output("show probes minio-write", "\"show\" probes minio-write");
    expect_same_output("-j show routers", "show routers -j");
    expect("show r", WORLD_COMMAND_USAGE_ERROR,
           "ambiguous command; it matches: show routers, show registries\n");
    expect("relo", WORLD_COMMAND_USAGE_ERROR,
           "a command that makes changes cannot be abbreviated: reload\n");
    expect("regi registry restart", WORLD_COMMAND_USAGE_ERROR,
           "a command that makes changes cannot be abbreviated: registry\n");
    expect("show", WORLD_COMMAND_USAGE_ERROR,
           "incomplete command; add one of: info, health, cluster, nodes, routers, "
           "vips, shares, guard, timers, probes, breakers, bundle, registries, gc, "
           "processes, history, events, errors, config, env, version\n");
    expect("show rooters", WORLD_COMMAND_USAGE_ERROR,
           "unknown command \"show rooters\"; the closest match is: show routers\n");
    expect("shwo info", WORLD_COMMAND_USAGE_ERROR,
           "unknown command \"shwo info\"; the closest match is: show info\n");
    expect("relaod", WORLD_COMMAND_USAGE_ERROR,
           "unknown command \"relaod\"; the closest match is: reload\n");
    expect("make coffee", WORLD_COMMAND_USAGE_ERROR,
           "unknown command \"make coffee\"; see reghactl help\n");
    expect("\"\xff\"", WORLD_COMMAND_USAGE_ERROR, "unknown command \"?\"; see reghactl help\n");
    expect("\"\"", WORLD_COMMAND_USAGE_ERROR, "unknown command \"\"; see reghactl help\n");
    expect("show quorum", WORLD_COMMAND_USAGE_ERROR,
           "unknown command \"show quorum\"; see reghactl help\n");
    expect("show info more", WORLD_COMMAND_USAGE_ERROR,
           "unexpected argument \"more\"\nusage: show info\n");
    expect("registry registry", WORLD_COMMAND_USAGE_ERROR,
           "unexpected argument \"registry\"\n"
           "usage: registry [NAME] start|stop|restart|readonly|readwrite\n");
    expect("gc --repository ci/*", WORLD_COMMAND_USAGE_ERROR,
           "--repository needs --dry-run, because it limits only the report and not the run\n");
    assert_int_equal(run_command("usage --repository"), WORLD_COMMAND_USAGE_ERROR);
    assert_int_equal(run_command("usage --repository a --repository b"), WORLD_COMMAND_USAGE_ERROR);
    assert_int_equal(run_command("usage --grace 1h"), WORLD_COMMAND_USAGE_ERROR);
    assert_int_equal(run_command("verify --repository a"), WORLD_COMMAND_USAGE_ERROR);
    assert_int_equal(core_fixture.reloads, 0);
    expect("show probes minio-reed", WORLD_COMMAND_USAGE_ERROR,
           "there is no probe \"minio-reed\"; the closest match is minio-read\n");
}

/* Help lists one command, or all commands that start with the given word. */
static void test_help_for_single_command(void **state)
{
    (void)state;
    expect("help switchover", WORLD_COMMAND_DONE,
           "switchover [VROUTER] [to NODE] [--dry-run]  move a virtual router's VIPs "
           "gracefully to a healthy node\n");
    expect("help clear", WORLD_COMMAND_DONE,
           "clear counters            reset the error counters that `show errors` prints\nclear "
           "failures "
           "[NAME]     clear this node's registry failures so that it can start again\n");
    expect("help show vips", WORLD_COMMAND_DONE,
           "show vips                 show which VIPs are configured on this node\n");
    expect("help coffee", WORLD_COMMAND_USAGE_ERROR, "no such command; see reghactl help\n");
}

static void test_rejects_unknown_node(void **state)
{
    (void)state;
    expect("drain n9", WORLD_COMMAND_USAGE_ERROR,
           "there is no node \"n9\"; the closest match is n1; see reghactl show nodes\n");
    expect("maint n9 --force", WORLD_COMMAND_USAGE_ERROR,
           "there is no node \"n9\"; the closest match is n1; see reghactl show nodes\n");
    expect("ready n9", WORLD_COMMAND_USAGE_ERROR,
           "there is no node \"n9\"; the closest match is n1; see reghactl show nodes\n");
    expect("pause n9 30m", WORLD_COMMAND_USAGE_ERROR,
           "there is no node \"n9\"; the closest match is n1; see reghactl show nodes\n");
    expect("resume n9", WORLD_COMMAND_USAGE_ERROR,
           "there is no node \"n9\"; the closest match is n1; see reghactl show nodes\n");
}

static void test_denial_names_required_group(void **state)
{
    (void)state;
    call.permission_level = COMMAND_PERMISSION_NONE;
    expect("show info", WORLD_COMMAND_DENIED,
           "permission denied: \"show info\" is restricted to members of group regha; "
           "uid 1000 has no access\n");
    call.permission_level = COMMAND_PERMISSION_USER;
    expect("show env", WORLD_COMMAND_DENIED,
           "permission denied: \"show env\" is restricted to members of group "
           "regha-operator; uid 1000 has only level user\n");
    expect("registry registry restart", WORLD_COMMAND_DENIED,
           "permission denied: \"registry\" is restricted to members of group "
           "regha-operator; uid 1000 has only level user\n");
    call.permission_level = COMMAND_PERMISSION_OPERATOR;
    expect("reload", WORLD_COMMAND_DENIED,
           "permission denied: \"reload\" is restricted to root; uid 1000 has only "
           "level operator\n");
    assert_int_equal(core_fixture.reloads + (int)fixture->registries[0].restart_hold.phase, 0);
}

/*
 * Every command must be denied below its privilege level, so that a typo in the table cannot grant
 * more access.
 */
static void test_every_command_enforces_its_level(void **state)
{
    (void)state;
    for (size_t i = 0; i < command_table_entry_count; i++) {
        const struct command_definition entry = command_table_entries[i];

        if (entry.required_permission == COMMAND_PERMISSION_NONE)
            continue;
        call.permission_level = (enum command_permission_level)(entry.required_permission - 1);
        assert_int_equal(run_command(entry.name), WORLD_COMMAND_DENIED);
        assert_non_null(strstr(
            "show info show health show nodes show routers show vips show shares show guard show timers "
            "show probes show breakers show bundle bundle show show registries show processes show history "
            "show events show errors show config show version nagios "
            "wait show gc images usage verify undelete show cluster node list "
            "show env dump support configcheck registry switchover failover drain maint ready pause resume "
            "disable probe enable probe restart-step "
            "bundle admin clear counters clear failures reload bundle diff bundle publish bundle retry bundle forget",
            entry.name));
    }
}

static void test_json_has_the_status_and_the_lines_of_a_reply(void **state)
{
    (void)state;
    expect("-j reload", WORLD_COMMAND_DONE,
           "{\"status\":0,\"lines\":[\"the configuration was reloaded\"]}\n");
    expect("reload now --json", WORLD_COMMAND_USAGE_ERROR,
           "{\"status\":2,\"lines\":[\"unexpected argument \\\"now\\\"\",\"usage: reload\"]}\n");
}

static void test_each_command_of_the_table_has_a_handler(void **state)
{
    size_t count = 0;

    (void)state;
    for (size_t i = 0; i < command_table_entry_count; i++)
        assert_int_equal(cli_table_find(command_table_entries[i].name)->program, CLI_REGHAD);
    CLI_TABLE_FOR_EACH (command, CLI_REGHAD)
        count++;
    assert_int_equal(count, command_table_entry_count);
}

static void test_session_commands_set_flags(void **state)
{
    (void)state;
    call.permission_level = COMMAND_PERMISSION_NONE;
    expect("prompt", COMMAND_RESULT_NO_REPLY, "");
    assert_true(call.is_interactive);
    expect("set exit-status on", COMMAND_RESULT_NO_REPLY, "");
    assert_true(call.prints_exit_status);
    expect("set exit-status off", COMMAND_RESULT_NO_REPLY, "");
    assert_false(call.prints_exit_status);
    expect("set exit-status maybe", WORLD_COMMAND_USAGE_ERROR,
           "unexpected argument \"maybe\"\nusage: set exit-status on|off\n");
    expect("quit", COMMAND_RESULT_NO_REPLY, "");
    assert_true(call.should_quit);
}

static void test_help_lists_only_permitted_commands(void **state)
{
    (void)state;
    assert_int_equal(run_command("help"), WORLD_COMMAND_DONE);
    golden_check("help.txt", call.output_text);
    call.permission_level = COMMAND_PERMISSION_USER;
    assert_int_equal(run_command("help"), WORLD_COMMAND_DONE);
    assert_null(strstr(call.output_text, "reload"));
}

static char *capture_help(void (*write_help)(FILE *out))
{
    char *text = NULL;
    size_t bytes;
    FILE *out = open_memstream(&text, &bytes);

    write_help(out);
    fclose(out);
    return text;
}

static void test_overview_fits_one_screen(void **state)
{
    char *text = capture_help(cli_help_write_overview);
    size_t line_count = 0;

    (void)state;
    golden_check("help_overview.txt", text);
    for (char *rest = text; rest; line_count++)
        assert_true(strlen(strsep(&rest, "\n")) <= 80);
    assert_true(line_count < 24);
    free(text);
}

static void test_each_command_has_its_own_help(void **state)
{
    char *text = capture_help(cli_help_write_all);

    (void)state;
    golden_check("help_all.txt", text);
    free(text);
    for (const struct cli_command *entry = cli_table_entries; entry->summary; entry++)
        if (entry->example && !strstr(entry->example, entry->name))
            fail_msg("the example of %s shows another command", entry->name);
}

static void test_suggests_commands_of_all_programs(void **state)
{
    (void)state;
    expect("drian n2", WORLD_COMMAND_USAGE_ERROR,
           "unknown command \"drian n2\"; the closest match is: drain\n");
    expect("health", WORLD_COMMAND_USAGE_ERROR,
           "unknown command \"health\"; the closest match is: show health\n");
    expect("set server registry/n2 state maint", WORLD_COMMAND_USAGE_ERROR,
           "unknown command \"set server registry/n2 state maint\"; the closest match is: maint\n");
    expect("show stat", WORLD_COMMAND_USAGE_ERROR,
           "unknown command \"show stat\"; see reghactl help\n");
    expect("show rotuer", WORLD_COMMAND_USAGE_ERROR,
           "unknown command \"show rotuer\"; the closest match is: show routers\n");
    expect("shwo gc", WORLD_COMMAND_USAGE_ERROR,
           "unknown command \"shwo gc\"; the closest match is: show gc\n");
    expect("relaod now", WORLD_COMMAND_USAGE_ERROR,
           "unknown command \"relaod now\"; the closest match is: reload\n");
    expect("aply", WORLD_COMMAND_USAGE_ERROR,
           "unknown command \"aply\"; the closest match is: apply\n");
    expect("user list", WORLD_COMMAND_USAGE_ERROR,
           "unknown command \"user list\"; run it from a shell: reghactl user list\n");
}

/* Runs `start` followed by `end`, and fails if that changes anything but the command counters. */
static void expect_no_change(const char *start, const char *end, int result)
{
    static struct core_fixture before;
    char line[CONTROL_LINE_MAX_BYTES];

    set_up(NULL);
    core_fixture_make_peers_eligible();
    memcpy(&before, &core_fixture, sizeof(before));
    snprintf(line, sizeof(line), "%s %s", start, end);
    const int code = run_command(line);
    memset(world->command_counts, 0, sizeof(world->command_counts));
    memset(world->command_result_counts, 0, sizeof(world->command_result_counts));
    if (code != result || memcmp(&before, &core_fixture, sizeof(before)) != 0 ||
        desk.error_counts_at_last_clear || call.is_interactive || call.should_quit ||
        call.prints_exit_status)
        fail_msg("\"%s\" returned %d or changed something", line, code);
}

/* tests/supervisord/admin/files_test.py covers the commands that reghad does not run. */
static void test_wrong_arguments_and_help_change_nothing(void **state)
{
    (void)state;
    for (size_t i = 0; i < command_table_entry_count; i++) {
        const char *name = command_table_entries[i].name;
        const struct cli_command *help = cli_table_find(name);

        assert_non_null(help);
        const char *starts[] = {name, help->example ? strstr(help->example, name) : name};
        for (size_t j = 0; j < ARRAY_SIZE(starts); j++) {
            expect_no_change(starts[j], "--help", WORLD_COMMAND_DONE);
            assert_non_null(strstr(call.output_text, "\nExample: reghactl "));
            /* The arguments of `bundle admin` are data, and a failover's reason has any length. */
            if (strcmp(name, "bundle admin") == 0)
                continue;
            expect_no_change(starts[j], "--no-such-option", WORLD_COMMAND_USAGE_ERROR);
            /* Any word can be the name of a repository to restore or list. */
            if (!strstr(starts[j], "--force") && strcmp(starts[j], "undelete") != 0 &&
                strcmp(starts[j], "images") != 0)
                expect_no_change(starts[j], "surplus", WORLD_COMMAND_USAGE_ERROR);
        }
    }
    expect_no_change("failover registry", "--force wrong probe --dry-run",
                     WORLD_COMMAND_USAGE_ERROR);
}

static void test_only_registry_or_router_needs_no_name(void **state)
{
    (void)state;
    core_fixture_make_peers_eligible();
    expect("switchover", WORLD_COMMAND_USAGE_ERROR,
           "specify the name of a virtual router; see reghactl show routers\n");
    world->router_count = 1;
    expect_same_output("switchover --dry-run", "switchover registry --dry-run");
    expect_same_output("switchover to n1 --dry-run", "switchover registry to n1 --dry-run");
    expect_same_output("wait 0s active", "wait 0s active registry");
    expect("failover to n1 --force why", COMMAND_RESULT_PENDING, "");
    assert_int_equal(core_fixture.handovers, 1);
    expect("bundle publish", COMMAND_RESULT_PENDING, "");
    expect("registry restart", COMMAND_RESULT_PENDING, "");
    assert_int_equal(fixture->registries[0].restart_hold.phase, WORLD_RESTART_HOLD_BEFORE_RESTART);
    world->registry_count = 0;
    expect("registry stop", WORLD_COMMAND_USAGE_ERROR,
           "specify the name of a registry; see reghactl show registries\n");
    expect("wait 0s ready", WORLD_COMMAND_USAGE_ERROR,
           "specify the name of a registry; see reghactl show registries\n");
}

static void test_reload_reports_success_or_errors(void **state)
{
    char errors[] = "regha.conf:3: metrics.prot: unknown, the nearest key is port\n";

    (void)state;
    expect("reload", WORLD_COMMAND_DONE, "the configuration was reloaded\n");
    core_fixture.result = -EINVAL;
    expect("reload", WORLD_COMMAND_FAILED,
           "the file has a mistake\nreload refused; the previous configuration stays "
           "active\n");
    world->reload_stats.errors = errors;
    expect("reload", WORLD_COMMAND_FAILED,
           "regha.conf:3: metrics.prot: unknown, the nearest key is port\nreload "
           "refused; the previous configuration stays active\n");
}

static void test_configcheck_reports_success_or_errors(void **state)
{
    (void)state;
    expect("configcheck", WORLD_COMMAND_DONE, "the configuration file is valid\n");
    core_fixture.result = -EINVAL;
    expect("configcheck", WORLD_COMMAND_FAILED,
           "regha.conf:3: metrics.prot: unknown, the nearest key is port\n");
}

static void test_registry_command_checks_preconditions(void **state)
{
    struct world_registry *registry = &fixture->registries[0];

    (void)state;
    expect("registry registri restart", WORLD_COMMAND_USAGE_ERROR,
           "there is no registry \"registri\"; the closest match is registry\n");
    expect("registry other restart", WORLD_COMMAND_USAGE_ERROR,
           "there is no registry \"other\"; see reghactl show registries\n");
    expect("registry registry freeze", WORLD_COMMAND_USAGE_ERROR,
           "unexpected argument \"freeze\"\n"
           "usage: registry [NAME] start|stop|restart|readonly|readwrite\n");
    registry->should_run = false;
    snprintf(registry->run_decision_reason, sizeof(registry->run_decision_reason),
             "registry is Backup here");
    expect("registry registry restart", WORLD_COMMAND_PRECONDITION_UNMET,
           "cannot restart registry \"registry\", because it should not run on this "
           "node: registry is Backup here\n");
    world->processes[WORLD_PROCESS_LAUNCHER].is_connected = false;
    expect("registry registry restart", WORLD_COMMAND_PRECONDITION_UNMET,
           "regha-launcher is not running; see journalctl -u regha-launcher\n");
    assert_int_equal(registry->restart_hold.phase, WORLD_RESTART_HOLD_NONE);
}

static void test_registry_restart_waits_until_ready(void **state)
{
    struct world_registry *registry = &fixture->registries[0];

    (void)state;
    expect("registry registry restart", COMMAND_RESULT_PENDING, "");
    assert_int_equal(registry->restart_hold.phase, WORLD_RESTART_HOLD_BEFORE_RESTART);
    expect(NULL, COMMAND_RESULT_PENDING, "");
    registry->status.started_ns = fixture->now.ns;
    registry->status.pid = 4300;
    fixture->now = monotime_add(fixture->now, 44 * NS_PER_MS);
    expect(NULL, COMMAND_RESULT_PENDING, ""); /* The probe's last success predates the start. */
    fixture->probes.states[3].last_success_started_at = fixture->now;
    expect(NULL, WORLD_COMMAND_DONE,
           "registry \"registry\" restarted as process 4300, ready after 44 ms\n");
}

static void test_registry_restart_reports_failure(void **state)
{
    struct world_registry *registry = &fixture->registries[0];

    (void)state;
    expect("registry registry restart", COMMAND_RESULT_PENDING, "");
    registry->status.state = REGISTRY_FAILED;
    snprintf(registry->status.detail, sizeof(registry->status.detail), "exec: no such file");
    expect(NULL, WORLD_COMMAND_FAILED, "registry \"registry\" failed: exec: no such file\n");
    registry->status.state = REGISTRY_STOPPING;
    expect("registry registry restart", COMMAND_RESULT_PENDING, "");
    fixture->now = monotime_add(fixture->now, 45 * NS_PER_S);
    expect(NULL, WORLD_COMMAND_TIMEOUT,
           "timed out after 45 s: registry \"registry\" is stopping, not ready; see "
           "reghactl show history\n");
    expect("registry registry restart", COMMAND_RESULT_PENDING, "");
    registry->should_run = false;
    expect(NULL, WORLD_COMMAND_PRECONDITION_UNMET,
           "restart cancelled: registry \"registry\" should no longer run on this node\n");
}

static void test_nagios_status_reflects_health(void **state)
{
    (void)state;
    expect("nagios", 1,
           "REGHA WARNING - mixed: probe \"minio-write\" (type minio, scope shared) has "
           "been down for 1 m 0 s: 503 in 2 ms [probe-down]|active=1;;;0;2\n");
    world_fixture_init_healthy(fixture);
    *world = fixture->world;
    expect("nagios", 0, "REGHA OK - mixed|active=1;;;0;2\n");
    world->processes[WORLD_PROCESS_VRRP].is_connected = false;
    expect("nagios", 2,
           "REGHA CRITICAL - mixed: regha-vrrp has been unavailable for 15 m 0 s: this "
           "node cannot take or keep a VIP [process-unavailable]|active=1;;;0;2\n");
}

/* Checks the last event in the journal. */
static void expect_event(const char *object, const char *to)
{
    const struct world_event *event = world_event_find(world, world->event_count);

    assert_string_equal(event->object_name, object);
    assert_string_equal(event->to_state, to);
}

static void test_clears_counters_and_failures(void **state)
{
    (void)state;
    expect(
        "clear counters", WORLD_COMMAND_DONE,
        "the error counters (reghactl show errors) are reset; Prometheus counters are unchanged\n");
    expect("show errors", WORLD_COMMAND_DONE, "no errors\n");
    expect(
        "clear counters", WORLD_COMMAND_DONE,
        "the error counters (reghactl show errors) are reset; Prometheus counters are unchanged\n");
    expect("clear failures", WORLD_COMMAND_DONE,
           "the registry failures of this node are cleared\n");
    expect_event("", "failures cleared");
    expect("clear failures registri", WORLD_COMMAND_USAGE_ERROR,
           "there is no registry \"registri\"; the closest match is registry\n");
    world->overrides.paused_until_wall_ns = OPERATOR_PAUSE_FOREVER;
    expect("clear failures registry", WORLD_COMMAND_DONE,
           "the registry failures of this node are cleared; the registry's health is evaluated "
           "again after the pause\n");
    expect_event("registry", "failures cleared");
}

/* The files are reread first, so that recent edits are compared and published. */
static void test_bundle_commands_reread_files_first(void **state)
{
    struct registry_status *status = &fixture->registries[0].status;

    (void)state;
    expect("bundle diff", COMMAND_RESULT_PENDING, "");
    expect(NULL, COMMAND_RESULT_PENDING, "");
    assert_int_equal(core_fixture.diffs, 0);
    status->config_read_request_id = 1;
    /* A second read, because the configuration may now refer to other files. */
    expect(NULL, COMMAND_RESULT_PENDING, "");
    status->config_read_request_id = 2;
    expect(NULL, WORLD_COMMAND_DONE, "~ configuration: 7 bytes, were 5\n");
    expect("bundle publish registry", COMMAND_RESULT_PENDING, "");
    expect(NULL, COMMAND_RESULT_PENDING, "");
    assert_int_equal(core_fixture.published, 0);
    status->config_read_request_id = 4; /* Another client has requested a read meanwhile. */
    expect(NULL, COMMAND_RESULT_PENDING, "");
    assert_int_equal(core_fixture.published, 0);
    expect(NULL, COMMAND_RESULT_PENDING, "");
    assert_int_equal(core_fixture.published, 1);
    fixture->registries[0].bundle.publish_attempt.is_running = false;
    fixture->registries[0].bundle.publish_attempt.succeeded = true;
    expect(NULL, WORLD_COMMAND_DONE, "configuration generation 7 is current\n");
    status->config_read_request_id = 9;
    expect("bundle publish", COMMAND_RESULT_PENDING, "");
    expect(NULL, COMMAND_RESULT_PENDING, "");
    expect(NULL, WORLD_COMMAND_DONE, "nothing to publish: generation 7 is current, and the same\n");
}

static void test_bundle_publish_fails_if_files_unreadable(void **state)
{
    struct registry_status *status = &fixture->registries[0].status;

    (void)state;
    expect("bundle publish", COMMAND_RESULT_PENDING, "");
    fixture->now = monotime_add(fixture->now, 10 * NS_PER_S);
    expect(NULL, WORLD_COMMAND_TIMEOUT,
           "timed out after 10 s: reading the configuration files of registry "
           "\"registry\"; see reghactl show history\n");
    expect("bundle publish", COMMAND_RESULT_PENDING, "");
    status->config_read_request_id = 9;
    snprintf(status->config_read_error, sizeof(status->config_read_error),
             "config.yml: no such file");
    expect(NULL, COMMAND_RESULT_PENDING, "");
    expect(NULL, WORLD_COMMAND_PRECONDITION_UNMET,
           "cannot read the configuration files of registry \"registry\": config.yml: "
           "no such file\n");
    core_fixture.result = -ENOTCONN;
    expect("bundle publish", WORLD_COMMAND_PRECONDITION_UNMET,
           "regha-launcher, which reads the files, is away\n");
    assert_int_equal(core_fixture.published, 0);
}

static void test_failed_publication_and_forget(void **state)
{
    struct world_bundle_publish_attempt *attempt = &fixture->registries[0].bundle.publish_attempt;

    (void)state;
    expect("bundle publish registry", COMMAND_RESULT_PENDING, "");
    fixture->registries[0].status.config_read_request_id = UINT32_MAX;
    expect(NULL, COMMAND_RESULT_PENDING, "");
    expect(NULL, COMMAND_RESULT_PENDING, "");
    attempt->is_running = false;
    snprintf(attempt->message, sizeof(attempt->message), "no majority");
    expect(NULL, WORLD_COMMAND_FAILED, "cannot publish configuration generation 7: no majority\n");
    expect("bundle forget", WORLD_COMMAND_DONE, "this node votes on configuration changes again\n");
    core_fixture.result = -EALREADY;
    expect("bundle forget registry", WORLD_COMMAND_DONE, "this node votes already\n");
    core_fixture.result = -EPERM;
    expect("bundle forget registry", WORLD_COMMAND_PRECONDITION_UNMET, "this node votes already\n");
}

static void test_commands_are_counted_by_result(void **state)
{
    size_t reload_index = 0;

    (void)state;
    while (strcmp(command_table_entries[reload_index].name, "reload") != 0)
        reload_index++;
    expect("reload", WORLD_COMMAND_DONE, "the configuration was reloaded\n");
    assert_int_equal(world->command_result_counts[reload_index][WORLD_COMMAND_DONE], 1);
    core_fixture.result = -EINVAL;
    expect("reload", WORLD_COMMAND_FAILED,
           "the file has a mistake\nreload refused; the previous configuration stays "
           "active\n");
    assert_int_equal(world->command_result_counts[reload_index][WORLD_COMMAND_FAILED], 1);
    world->has_unsaved_overrides = true;
    expect("ready", COMMAND_RESULT_PENDING, "");
    assert_int_equal(world->command_counts[0], 1); /* A command is counted when it finishes. */
    expect("what", WORLD_COMMAND_USAGE_ERROR, "unknown command \"what\"; see reghactl help\n");
    assert_int_equal(
        world->command_result_counts[WORLD_COMMANDS_MAX - 1][WORLD_COMMAND_USAGE_ERROR], 1);
    assert_int_equal(world->command_counts[0], 1);
    assert_int_equal(world->command_counts[1], 2);
}

/* Simulates that another node took over all routers and that the local registries exited. */
static void simulate_drained(void)
{
    for (size_t i = 0; i < world->router_count; i++)
        fixture->routers[i].status.state = VRRP_BACKUP;
    for (size_t i = 0; i < world->registry_count; i++)
        fixture->registries[i].status.pid = 0;
    world->has_unsaved_overrides = false;
}

static void test_drain_waits_for_handover_and_exit(void **state)
{
    (void)state;
    expect("drain --hard", WORLD_COMMAND_USAGE_ERROR,
           "unknown option \"--hard\"\nusage: drain [NODE] [--force] [--once]\n");
    expect("drain", WORLD_COMMAND_PRECONDITION_UNMET,
           "no other node can take over virtual router \"registry\"; see reghactl show "
           "nodes, or use --force to release its VIPs anyway\n");
    assert_int_equal(world->overrides.mode, OPERATOR_MODE_READY);
    core_fixture_make_peers_eligible();
    expect("drain", COMMAND_RESULT_PENDING, "");
    assert_int_equal(world->overrides.mode, OPERATOR_MODE_DRAINED);
    fixture->routers[0].handover.phase = HANDOVER_PREPARING;
    expect(NULL, COMMAND_RESULT_PENDING, "");
    assert_string_equal(
        call.pending_state.description,
        "virtual router \"registry\": waiting for the registries on the target node");
    simulate_drained();
    fixture->routers[0].handover.phase = HANDOVER_DONE;
    fixture->registries[0].status.pid = 7;
    expect(NULL, COMMAND_RESULT_PENDING, "");
    assert_string_equal(call.pending_state.description,
                        "waiting for registry \"registry\" to exit");
    fixture->registries[0].status.pid = 0;
    expect_output_contains(
        NULL, "this node is in mode \"drained\" after 0 s; run reghactl ready to return it "
              "to service\n");
    assert_null(call.pending_state.poll_handler);
}

static void test_failed_drain_restores_previous_mode(void **state)
{
    (void)state;
    /* A forced drain checks no preconditions. */
    expect("drain --force", COMMAND_RESULT_PENDING, "");
    assert_true(world->is_override_forced);
    core_fixture_make_peers_eligible();
    expect("drain", COMMAND_RESULT_PENDING, "");
    fixture->routers[0].status.state = VRRP_ACTIVE;
    fixture->routers[0].handover = (struct handover){.phase = HANDOVER_FAILED,
                                                     .phase_started_at = fixture->now,
                                                     .failure_reason = "it went away"};
    /* The node was force-drained before, so it returns to that mode. */
    expect(NULL, WORLD_COMMAND_FAILED,
           "the drain failed: it went away; this node stays in mode \"drained\"\n");
    assert_int_equal(world->overrides.mode, OPERATOR_MODE_DRAINED);
    world->overrides.mode = OPERATOR_MODE_READY;
    fixture->routers[0].handover.phase = HANDOVER_NONE;
    expect("drain", COMMAND_RESULT_PENDING, "");
    fixture->routers[0].handover.phase = HANDOVER_FAILED;
    expect(NULL, WORLD_COMMAND_FAILED,
           "the drain failed: it went away; this node stays in mode \"ready\"\n");
    assert_int_equal(world->overrides.mode, OPERATOR_MODE_READY);
    /* A drain before shutdown keeps maintenance mode, which is the stronger override. */
    world->overrides.mode = OPERATOR_MODE_MAINTENANCE;
    /* Its handover is still in progress. */
    fixture->routers[0].handover.phase = HANDOVER_FINISHING_REQUESTS;
    expect("drain --once", COMMAND_RESULT_PENDING, "");
    assert_int_equal(world->overrides.mode, OPERATOR_MODE_MAINTENANCE);
    simulate_drained();
    fixture->routers[0].handover.phase = HANDOVER_DONE;
    expect_output_contains(NULL, "mode \"maintenance\" after 0 s");
    expect("drain --once", WORLD_COMMAND_DONE, "this node is already in mode \"maintenance\"\n");
}

static void test_maint_waits_while_a_storage_peer_warms_up(void **state)
{
    (void)state;
    core_fixture_make_peers_eligible();
    world->breakers.peer_count = 1;
    world->breakers.peers[0].is_warming_up = true;
    expect("maint", COMMAND_RESULT_PENDING, "");
    call.pending_state.deadline = fixture->now;
    expect(NULL, WORLD_COMMAND_PRECONDITION_UNMET,
           "another storage server keeps restarting; --force overrides this\n");

    expect("maint", COMMAND_RESULT_PENDING, "");
    expect(NULL, COMMAND_RESULT_PENDING, "");
    assert_int_equal(world->storage_maintenance_check.kind, STORAGE_MAINTENANCE_NOT_CHECKED);
    world->breakers.peers[0].is_warming_up = false;
    expect(NULL, COMMAND_RESULT_PENDING, "");
    assert_int_not_equal(world->storage_maintenance_check.kind, STORAGE_MAINTENANCE_NOT_CHECKED);
}

static void test_maint_checks_minio_quorum_first(void **state)
{
    struct storage_maintenance_check *minio_reply = &world->storage_maintenance_check;

    core_fixture_make_peers_eligible();
    (void)state;
    expect("maint", COMMAND_RESULT_PENDING, "");
    expect(NULL, COMMAND_RESULT_PENDING, "");
    assert_int_equal(world->overrides.mode, OPERATOR_MODE_READY);
    *minio_reply = (struct storage_maintenance_check){STORAGE_MAINTENANCE_WOULD_LOSE_QUORUM,
                                                      "m: 412", STORE_KIND_MINIO};
    expect(NULL, WORLD_COMMAND_PRECONDITION_UNMET,
           "MinIO needs this node for its quorum (m: 412); --force overrides this\n");
    expect("maint", COMMAND_RESULT_PENDING, "");
    *minio_reply = (struct storage_maintenance_check){STORAGE_MAINTENANCE_INCONCLUSIVE,
                                                      "m: timeout", STORE_KIND_AUTO};
    expect(NULL, WORLD_COMMAND_PRECONDITION_UNMET,
           "cannot determine whether the storage keeps its quorum without this node (m: "
           "timeout); --force overrides this\n");
    expect("maint", COMMAND_RESULT_PENDING, "");
    call.pending_state.deadline = fixture->now;
    expect(NULL, WORLD_COMMAND_PRECONDITION_UNMET,
           "cannot determine whether the storage keeps its quorum without this node (m: "
           "timeout); --force overrides this\n");
    assert_int_equal(world->overrides.mode, OPERATOR_MODE_READY);
    expect("maint", COMMAND_RESULT_PENDING, "");
    *minio_reply = (struct storage_maintenance_check){STORAGE_MAINTENANCE_ALLOWED, "m: 200",
                                                      STORE_KIND_GARAGE};
    expect(NULL, COMMAND_RESULT_PENDING, "");
    assert_int_equal(world->overrides.mode, OPERATOR_MODE_MAINTENANCE);
    simulate_drained();
    expect_output_contains(NULL, "Garage keeps its quorum without this node (m: 200)\n");
    *minio_reply =
        (struct storage_maintenance_check){STORAGE_MAINTENANCE_NOT_CHECKED, "", STORE_KIND_AUTO};
    expect("maint --force", COMMAND_RESULT_PENDING, ""); /* With --force MinIO is not queried. */
    assert_int_equal(minio_reply->kind, STORAGE_MAINTENANCE_NOT_CHECKED);
}

/* Maintenance proceeds, but the output must not claim that MinIO agreed. */
static void test_maint_proceeds_without_minio(void **state)
{
    static const struct {
        struct storage_maintenance_check answer;
        const char *expected_output;
    } rows[] = {
        {{STORAGE_MAINTENANCE_NO_SERVER_CONFIGURED, "", STORE_KIND_AUTO},
         "the storage check was skipped: no probe is configured for a storage server "
         "on this node\n"},
        {{STORAGE_MAINTENANCE_NO_LOCAL_SERVER, "m: connection refused", STORE_KIND_AUTO},
         "the storage has no server on this node (m: connection refused)\n"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        assert_int_equal(set_up(state), 0);
        core_fixture_make_peers_eligible();
        expect("maint", COMMAND_RESULT_PENDING, "");
        world->storage_maintenance_check = rows[i].answer;
        expect(NULL, COMMAND_RESULT_PENDING, "");
        assert_int_equal(world->overrides.mode, OPERATOR_MODE_MAINTENANCE);
        simulate_drained();
        expect_output_contains(NULL, rows[i].expected_output);
    }
}

static void test_ready_pause_and_resume_set_overrides(void **state)
{
    (void)state;
    world->overrides.mode = OPERATOR_MODE_DRAINED;
    expect("ready", COMMAND_RESULT_PENDING, "");
    world->has_unsaved_overrides = true;
    expect(NULL, COMMAND_RESULT_PENDING, ""); /* Not saved to disk yet. */
    world->has_unsaved_overrides = false;
    expect(NULL, WORLD_COMMAND_DONE, "this node is back in service\n");
    assert_int_equal(world->overrides.mode, OPERATOR_MODE_READY);
    expect("pause soon", WORLD_COMMAND_USAGE_ERROR,
           "\"soon\" is neither a node name nor a duration such as 30m\n");
    expect("pause 30m", COMMAND_RESULT_PENDING, "");
    assert_int_equal(world->overrides.paused_until_wall_ns, world->wall_ns + 1800 * NS_PER_S);
    expect("pause", COMMAND_RESULT_PENDING, "");
    assert_int_equal(world->overrides.paused_until_wall_ns, OPERATOR_PAUSE_FOREVER);
    world->has_unsaved_overrides = true;
    call.pending_state.deadline = fixture->now;
    expect(NULL, WORLD_COMMAND_FAILED,
           "automatic reactions to probes are paused until you run reghactl resume\nthe "
           "change is active but could not be saved to the state file, so a restart "
           "would undo it; see journalctl -u reghad\n");
    world->wall_ns = INT64_MAX - NS_PER_S; /* The end of the pause would overflow. */
    expect("pause 30m", COMMAND_RESULT_PENDING, "");
    assert_int_equal(world->overrides.paused_until_wall_ns, OPERATOR_PAUSE_FOREVER);
    expect("resume", COMMAND_RESULT_PENDING, "");
    assert_int_equal(world->overrides.paused_until_wall_ns, 0);
}

static void test_registry_stop_and_readonly_overrides(void **state)
{
    struct world_registry *registry = &fixture->registries[0];

    (void)state;
    snprintf(registry->run_decision_reason, sizeof(registry->run_decision_reason), "because");
    expect("registry registry stop", COMMAND_RESULT_PENDING, "");
    assert_true(operator_has_stopped_registry(&world->overrides, "registry"));
    registry->should_run = false;
    expect(NULL, COMMAND_RESULT_PENDING, "");
    registry->status.pid = 0;
    expect(NULL, WORLD_COMMAND_DONE, "registry \"registry\" is stopped after 0 s (because)\n");
    expect("registry registry readonly", COMMAND_RESULT_PENDING, "");
    assert_int_equal(operator_registry_override(&world->overrides, "registry")->write_override,
                     OPERATOR_WRITE_OVERRIDE_READONLY);
    registry->should_run = registry->should_be_readonly = true;
    registry->status.state = REGISTRY_RUNNING;
    expect(NULL, COMMAND_RESULT_PENDING, ""); /* Running, but not read-only yet. */
    registry->status.readonly = true;
    registry->status.started_ns = 1;
    expect(NULL, WORLD_COMMAND_DONE,
           "registry \"registry\" is running, read-only after 0 s (because)\n");
    expect("registry registry readwrite", COMMAND_RESULT_PENDING, "");
    registry->should_be_readonly = false;
    call.pending_state.deadline = fixture->now;
    expect(NULL, WORLD_COMMAND_TIMEOUT,
           "timed out after 0 s: registry \"registry\" is running, not ready; see "
           "reghactl show history\n");
}

static void test_disables_and_enables_probe(void **state)
{
    (void)state;
    expect("disable probe minio-reed", WORLD_COMMAND_USAGE_ERROR,
           "there is no probe \"minio-reed\"; see reghactl show probes\n");
    expect("disable probe minio-read", COMMAND_RESULT_PENDING, "");
    world->has_unsaved_overrides = false;
    expect(NULL, WORLD_COMMAND_DONE,
           "probe \"minio-read\" is disabled on this node until you run reghactl enable "
           "probe\n");
    expect_output_contains("show probes minio-read", "disabled");
    expect_output_contains("show health", "probe \"minio-read\" was disabled by uid 1000, ");
    expect("enable probe minio-read", COMMAND_RESULT_PENDING, "");
    world->has_unsaved_overrides = false;
    expect(NULL, WORLD_COMMAND_DONE,
           "probe \"minio-read\" is enabled and takes effect with its first result\n");
    expect("disable node n1", WORLD_COMMAND_USAGE_ERROR,
           "unknown command \"disable node n1\"; the closest match is: disable probe\n");
}

static void test_wait_returns_on_condition_or_timeout(void **state)
{
    struct world_registry *registry = &fixture->registries[0];

    (void)state;
    expect("wait 30s active registry", WORLD_COMMAND_DONE,
           "virtual router \"registry\" is active after 0 s\n");
    assert_null(call.pending_state.poll_handler);
    expect("wait 0s backup storage", WORLD_COMMAND_DONE,
           "virtual router \"storage\" is backup after 0 s\n");
    expect("wait 0s active storage", WORLD_COMMAND_TIMEOUT,
           "timed out after 0 s: virtual router \"storage\" is backup, not active; see "
           "reghactl show history\n");
    expect("wait 30s active storage", COMMAND_RESULT_PENDING, "");
    fixture->now = monotime_add(fixture->now, 2 * NS_PER_S);
    expect(NULL, COMMAND_RESULT_PENDING, "");
    fixture->routers[1].status.state = VRRP_ACTIVE;
    expect(NULL, WORLD_COMMAND_DONE, "virtual router \"storage\" is active after 2.0 s\n");
    registry->status.started_ns = fixture->now.ns;
    /* The probe's last success predates the start. */
    expect("wait 10s ready registry", COMMAND_RESULT_PENDING, "");
    fixture->now = monotime_add(fixture->now, 10 * NS_PER_S);
    expect(NULL, WORLD_COMMAND_TIMEOUT,
           "timed out after 10 s: registry \"registry\" is running, not ready; see "
           "reghactl show history\n");
    registry->status.started_ns = 1;
    expect("wait 10s ready registry", WORLD_COMMAND_DONE,
           "registry \"registry\" is ready after 0 s\n");
    expect("wait 0s up minio-write", WORLD_COMMAND_TIMEOUT,
           "timed out after 0 s: probe \"minio-write\" is down, not up; see reghactl "
           "show history\n");
    expect("wait 0s heard n3", WORLD_COMMAND_TIMEOUT,
           "timed out after 0 s: node \"n3\" is unreachable, not heard; see reghactl "
           "show history\n");
    expect("wait 0s heard n1", WORLD_COMMAND_DONE, "node \"n1\" is heard after 0 s\n");
}

static void test_wait_rejects_invalid_arguments(void **state)
{
    (void)state;
    expect("wait 30 active registry", WORLD_COMMAND_USAGE_ERROR,
           "invalid timeout \"30\"; expected a duration such as 30s, at most 10m\n");
    expect("wait 11m active registry", WORLD_COMMAND_USAGE_ERROR,
           "invalid timeout \"11m\"; expected a duration such as 30s, at most 10m\n");
    expect("wait 30s great registry", WORLD_COMMAND_USAGE_ERROR,
           "unexpected argument \"great\"\n"
           "usage: wait DELAY active|backup|ready|up|heard|redundant [NAME]\n");
    expect("wait 30s ready registri", WORLD_COMMAND_USAGE_ERROR,
           "there is no registry \"registri\"; see reghactl show registries\n");
    assert_null(call.pending_state.poll_handler);
    expect("wait 30s up", WORLD_COMMAND_USAGE_ERROR,
           "up needs a NAME\n"
           "usage: wait DELAY active|backup|ready|up|heard|redundant [NAME]\n");
    assert_int_equal(run_command("wait 30s redundant n1"), WORLD_COMMAND_USAGE_ERROR);
}

/* If its readiness probe is disabled, a running registry counts as ready. */
static void test_registry_is_ready_if_probe_disabled(void **state)
{
    const struct operator_probe_override override = {.name = "registry-read"};
    struct registry_status *status = &fixture->registries[0].status;

    (void)state;
    expect("registry registry restart", COMMAND_RESULT_PENDING, "");
    status->started_ns = fixture->now.ns;
    expect(NULL, COMMAND_RESULT_PENDING, "");
    assert_string_equal(fixture->registries[0].settings.readiness_probe, override.name);
    assert_true(operator_disable_probe(&world->overrides, &override));
    status->state = REGISTRY_STARTING;
    expect(NULL, COMMAND_RESULT_PENDING, "");
    status->state = REGISTRY_RUNNING;
    status->pid = 4300;
    expect(NULL, WORLD_COMMAND_DONE,
           "registry \"registry\" restarted as process 4300, ready after 0 s\n");
}

/* Fails unless the manual's entry for `command` begins with its help text and names its level. */
static void check_manual_entry(const char *manual, const struct command_definition *command)
{
    static const char *const level_names[] = {"any", "user", "operator", "admin"};
    const char *const level_name = level_names[command->required_permission];
    const struct cli_command *help = cli_table_find(command->name);
    char beginning[1024], synopsis[CLI_HELP_TEXT_BYTES];

    snprintf(beginning, sizeof(beginning), "\n#### `%s`\n\n%c%s.",
             cli_help_format_synopsis(help, synopsis), help->summary[0] - 'a' + 'A',
             help->summary + 1);
    const char *entry = strstr(manual, beginning);
    if (!entry) {
        fail_msg("not in the manual: %s", beginning);
        return;
    }
    const char *level = strstr(entry, "Level: ");
    const bool has_level = level && level < strstr(entry + 1, "\n##");

    if (!string_has_prefix(has_level ? level + strlen("Level: ") : "user", level_name))
        fail_msg("the manual must give level %s for %s", level_name, command->name);
}

/* tests/lint/commands.py checks the opposite direction: that every documented command exists. */
static void test_manual_matches_command_table(void **state)
{
    FILE *file = fopen("../../../man/reghactl.1.md", "re");
    char *manual = NULL;
    size_t capacity = 0;

    (void)state;
    assert_non_null(file);
    assert_true(getdelim(&manual, &capacity, '\0', file) > 0);
    fclose(file);
    for (size_t i = 0; i < command_table_entry_count; i++)
        check_manual_entry(manual, &command_table_entries[i]);
    free(manual);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

static void make_cluster_redundant(void)
{
    world_fixture_init_healthy(fixture);
    world_fixture_report_healthy_nodes(fixture);
    fixture->registries[0].settings.mode = RUN_MODE_ACTIVE_ACTIVE;
    fixture->registries[0].bundle.node_count = fixture->registries[0].bundle.reachable_count = 4;
    *world = fixture->world;
}

static void expect_not_redundant(const char *reason)
{
    assert_int_equal(run_command("wait 0s redundant"), WORLD_COMMAND_TIMEOUT);
    if (!strstr(call.output_text, reason))
        fail_msg("%s", call.output_text);
    make_cluster_redundant();
}

static void test_wait_redundant_names_what_is_missing(void **state)
{
    struct peer_status *status = &fixture->peers[3].status;

    (void)state;
    make_cluster_redundant();
    world->garage.server.toml.rpc_timeout_ms = 60000;
    (void)run_command("wait 5m redundant");
    assert_int_not_equal(world->replica.wait_started_at.ns, 0);
    make_cluster_redundant();
    world->garage.server.toml.rpc_timeout_ms = 60000;
    world->replica.report.block_check_s = 625;
    assert_int_equal(run_command("wait 10m redundant"), WORLD_COMMAND_DONE);
    assert_int_equal(world->replica.wait_started_at.ns, 0);
    make_cluster_redundant();
    world->garage.server.toml.rpc_timeout_ms = 300000;
    expect("wait 10m redundant", WORLD_COMMAND_DONE,
           "the cluster can tolerate the loss of one node (waited 0 s)\n");
    assert_int_equal(world->replica.wait_started_at.ns, 0);
    (void)run_command("wait 1h redundant");
    assert_int_not_equal(world->replica.wait_started_at.ns, 0);
    fixture->peers[3].is_reachable = false;
    expect_not_redundant("node n4 is unreachable");
    fixture->peers[3].status_received_at.ns = 1;
    expect_not_redundant("reghad on node n4 reports no status");
    status->operator_mode = OPERATOR_MODE_DRAINED;
    expect_not_redundant("reghactl ready n4");
    status->registries[0].flags = 0;
    expect_not_redundant("registry \"registry\" is not ready on node n4");
    status->registries[0].state = REGISTRY_STOPPING;
    expect_not_redundant("registry \"registry\" is not ready on node n4");
    status->registries[0].state = REGISTRY_RUNNING;
    memset(status->routers, 0, sizeof(status->routers));
    expect_not_redundant("node n4 cannot take over virtual router registry");
    fixture->registries[0].bundle.reachable_count = 3;
    expect_not_redundant(
        "quorum cannot spare a node: 3 nodes are needed, and 3 of 4 are reachable");
    world->breakers.peers[1].is_refusing_connections = true;
    expect_not_redundant("storage server 10.0.0.13:9000 is not available");
    status->health.spare = PEER_STATUS_SPARE_UNKNOWN;
    expect_not_redundant("still checking whether the storage");
    status->health.spare = PEER_STATUS_SPARE_NO_QUORUM;
    expect_not_redundant("the storage on node n4 would lose its quorum");
    status->health.spare = PEER_STATUS_SPARE_HEALING;
    expect("wait 10m redundant", COMMAND_RESULT_PENDING, "");
    assert_string_equal(call.pending_state.description, "the storage on node n4 is still healing");
    status->health = (struct peer_status_health){0};
    expect(NULL, WORLD_COMMAND_DONE,
           "waiting: the storage on node n4 is still healing\nnote: node n4 runs an "
           "older release, so its storage was not queried\nthe cluster can tolerate the "
           "loss of one node (waited 0 s)\n");
}

static void test_wait_redundant_names_what_was_checked(void **state)
{
    struct peer_status_replica *replica = &fixture->peers[3].status.replica;

    (void)state;
    make_cluster_redundant();
    *replica = (struct peer_status_replica){
        .copies = REPLICA_COPIES_FETCHING_BLOCKS, .is_scanning = true, .scan_percent = 42};
    expect_not_redundant("42 % of all are checked");
    *replica = (struct peer_status_replica){.copies = REPLICA_COPIES_COMPLETE, .scan_age_ms = 5000};
    assert_int_equal(run_command("wait 48h redundant"), WORLD_COMMAND_DONE);
    assert_non_null(strstr(call.output_text, "n4: the metadata and the new blocks"));
}

static void test_peer_text_is_not_nagios_performance_data(void **state)
{
    (void)state;
    make_cluster_redundant();
    world_fixture_add_peer_issue(fixture, 0, 7, "a|b=1");
    expect("nagios", 1, "REGHA WARNING - mixed: n1 reports: a/b=1 [peer-problem]|active=1;;;0;2\n");
}

static void test_only_root_sees_secrets_in_the_configuration(void **state)
{
    (void)state;
    snprintf(fixture->settings.cluster.name, sizeof(fixture->settings.cluster.name),
             "token=a\\\"CANARY");
    snprintf(fixture->probes.states[1].params.url, PROBE_URL_BYTES, "http://h/x?token=CANARY");
    expect_output_contains("show config", "CANARY");
    call.permission_level = COMMAND_PERMISSION_USER;
    expect("show config", WORLD_COMMAND_DONE,
           "cluster = { name = \"token=(not shown)\"; };  # regha.conf:1\n");
    expect_output_contains("show config -j", "token=(not shown)");
    expect_output_contains("show probes minio-write", "http://h/x?token=(not shown)\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_resolves_abbreviations_and_typos),
        TEST(test_help_for_single_command),
        TEST(test_rejects_unknown_node),
        TEST(test_denial_names_required_group),
        TEST(test_every_command_enforces_its_level),
        TEST(test_session_commands_set_flags),
        TEST(test_json_has_the_status_and_the_lines_of_a_reply),
        TEST(test_each_command_of_the_table_has_a_handler),
        TEST(test_help_lists_only_permitted_commands),
        TEST(test_overview_fits_one_screen),
        TEST(test_each_command_has_its_own_help),
        TEST(test_suggests_commands_of_all_programs),
        TEST(test_wrong_arguments_and_help_change_nothing),
        TEST(test_only_registry_or_router_needs_no_name),
        TEST(test_reload_reports_success_or_errors),
        TEST(test_configcheck_reports_success_or_errors),
        TEST(test_registry_command_checks_preconditions),
        TEST(test_registry_restart_waits_until_ready),
        TEST(test_registry_restart_reports_failure),
        TEST(test_nagios_status_reflects_health),
        TEST(test_clears_counters_and_failures),
        TEST(test_bundle_commands_reread_files_first),
        TEST(test_bundle_publish_fails_if_files_unreadable),
        TEST(test_failed_publication_and_forget),
        TEST(test_commands_are_counted_by_result),
        TEST(test_drain_waits_for_handover_and_exit),
        TEST(test_failed_drain_restores_previous_mode),
        TEST(test_maint_waits_while_a_storage_peer_warms_up),
        TEST(test_maint_checks_minio_quorum_first),
        TEST(test_maint_proceeds_without_minio),
        TEST(test_ready_pause_and_resume_set_overrides),
        TEST(test_registry_stop_and_readonly_overrides),
        TEST(test_disables_and_enables_probe),
        TEST(test_wait_returns_on_condition_or_timeout),
        TEST(test_wait_rejects_invalid_arguments),
        TEST(test_registry_is_ready_if_probe_disabled),
        cmocka_unit_test(test_manual_matches_command_table),
        TEST(test_wait_redundant_names_what_is_missing),
        TEST(test_wait_redundant_names_what_was_checked),
        TEST(test_peer_text_is_not_nagios_performance_data),
        TEST(test_only_root_sees_secrets_in_the_configuration),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
