/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/import/translate.h"

#include <string.h>

#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/keepalived/token.h"
#include "supervisord/tools/import/model.h"
#include "supervisord/tools/import/resolve.h"
#include "supervisord/tools/import/rule.h"

/*
 * Part of the warning about a script that keepalived ran as root, because regha runs scripts as an
 * unprivileged user.
 *
 * Without script_user, keepalived uses the user keepalived_script if it exists and root otherwise;
 * see keepalived.conf(5).
 */

#define ROOT_PRIVILEGES_WARNING                                                                    \
    "the script ran as root under keepalived, and can no longer signal other users' processes, "   \
    "read root-only "                                                                              \
    "files or change the host"

/* Returns the reason why regha-launcher cannot run a script at this path, or NULL. */
static const char *find_script_path_error(const char *path)
{
    if (string_has_prefix(path, "/root/"))
        return "hook_user cannot access /root, so move the script";
    if (string_has_prefix(path, "/tmp/") || string_has_prefix(path, "/var/tmp/"))
        return "regha-launcher has a private /tmp, so move the script";
    return NULL;
}

/*
 * Returns true if keepalived 2 has no default user for scripts. It then skips every script that
 * does not name a user.
 */
static bool lacks_default_script_user(const struct import_source_file *source)
{
    return source->script_security_loc.file != NULL && source->script_user == NULL &&
           !source->host->has_keepalived_script_user;
}

static bool has_script_without_user(const struct import_source_file *source)
{
    bool found = false;

    for (const struct import_probe *probe = source->probes; probe != NULL; probe = probe->next)
        found |= probe->is_from_vrrp_script && probe->user == NULL;
    for (const struct import_router *router = source->routers; router; router = router->next)
        for (size_t state = 0; state < IMPORT_NOTIFY_STATE_COUNT; state++)
            found |=
                router->notify_scripts[state].text != NULL && router->script_user[state] == NULL;
    return found;
}

static void check_script_user(struct import_source_file *source,
                              struct keepalived_source_location loc, const char *command,
                              const char *user)
{
    const char *const effective_user = user != NULL ? user : source->script_user;
    const bool ran_as_root = effective_user != NULL ? strcmp(effective_user, "root") == 0
                                                    : !source->host->has_keepalived_script_user &&
                                                          !lacks_default_script_user(source);
    const char *const reason = find_script_path_error(command);

    if (!ran_as_root && reason == NULL)
        return;
    const char *const text = import_model_format_string(
        source->arena, "the script now runs as hook_user: %s%s%s; test it as user regha-hook",
        reason ? reason : "", reason && ran_as_root ? "; " : "",
        ran_as_root ? ROOT_PRIVILEGES_WARNING : "");
    /* Report each script once; most are the same on every node. */
    if (text != NULL && !keepalived_diag_exists(source->diags, command, text))
        keepalived_diag_add(source->diags, KEEPALIVED_DIAG_NEEDS_REVIEW, loc, command, text);
}

/*
 * Adds diagnostics about the users that run the scripts. Call this after all statements are
 * translated.
 */
static void check_script_users(struct import_source_file *source)
{
    if (lacks_default_script_user(source) && has_script_without_user(source))
        keepalived_diag_add(
            source->diags, KEEPALIVED_DIAG_NEEDS_REVIEW, source->script_security_loc,
            "enable_script_security",
            "regha runs all scripts, but keepalived 2 skipped those without a user, "
            "because neither script_user nor the user keepalived_script exists; test "
            "each script");
    for (const struct import_probe *probe = source->probes; probe; probe = probe->next)
        if (probe->script != NULL)
            check_script_user(source, probe->loc, probe->script, probe->user);
    for (const struct import_router *router = source->routers; router; router = router->next)
        for (size_t state = 0; state < IMPORT_NOTIFY_STATE_COUNT; state++)
            if (router->notify_scripts[state].text != NULL)
                check_script_user(source, router->notify_scripts[state].loc,
                                  router->notify_scripts[state].text, router->script_user[state]);
}

/* Handles one line of the member list of a vrrp_sync_group, which may have several names. */
static void parse_sync_group_members(struct import_source_file *source,
                                     const struct keepalived_statement *line)
{
    for (size_t i = 0; i < line->token_count; i++) {
        struct import_router *const router = import_model_find_router(source, line->tokens[i]);
        if (router == NULL)
            import_rule_add_diag(source, KEEPALIVED_DIAG_INVALID_INPUT, line,
                                 "no vrrp_instance has this name");
        else if (router->values[IMPORT_SETTING_SYNC_GROUP].text != NULL)
            import_rule_add_diag(
                source, KEEPALIVED_DIAG_SETTING_DROPPED, line,
                "ignored, because the instance is already in an earlier sync group");
        else
            router->values[IMPORT_SETTING_SYNC_GROUP] =
                (struct import_value){source->group, line->loc};
    }
}

static const struct import_keyword_rule sync_group_rules[] = {
    {"group", .line_handler = parse_sync_group_members, .requires_block = true},
    {"track_interface", .diag_kind = KEEPALIVED_DIAG_NEEDS_REVIEW, .requires_block = true,
     .reason =
         "move this setting to an instance in the sync group; a member's required probes apply "
         "to the whole group"},
    {"track_script track_process", .diag_kind = KEEPALIVED_DIAG_NEEDS_REVIEW,
     .requires_block = true,
     .reason = "add the probe to the requires list of one virtual router in the group; it then "
               "applies to the whole group"},
    {"track_file track_bfd", .diag_kind = KEEPALIVED_DIAG_NEEDS_REVIEW, .requires_block = true,
     .reason = "file tracking and BFD are not supported; add a probe to the requires list of a "
               "virtual router in the group instead"},
    {"notify*", .diag_kind = KEEPALIVED_DIAG_NEEDS_REVIEW,
     .reason = "sync groups have no hooks; set on_transition on a member, whose hook gets the "
               "arguments INSTANCE and the member's name instead of GROUP"},
    {"smtp_alert", .reason = "regha sends no email; use the included Prometheus alert rules"},
    {"global_tracking",
     .reason = "not needed; a member's required probes always apply to the whole group"},
    {"sync_group_tracking_weight", .reason = "weights are not supported"},
    {.keyword = NULL},
};

/* Weighted scripts take effect in a group only if the group enables weight tracking. */
static void apply_sync_group_tracking_weight(struct import_source_file *source,
                                             const struct keepalived_statement *statement)
{
    bool has_weights = false;

    for (const struct keepalived_statement *line = statement->first_child; line != NULL;
         line = line->next)
        has_weights |= strcmp(line->tokens[0], "sync_group_tracking_weight") == 0 ||
                       strcmp(line->tokens[0], "global_tracking") == 0;
    for (struct import_router *router = source->routers; router != NULL; router = router->next)
        router->has_sync_group_tracking_weight |=
            has_weights &&
            keepalived_diag_streq(router->values[IMPORT_SETTING_SYNC_GROUP].text, source->group);
}

static void parse_sync_group_statement(struct import_source_file *source,
                                       const struct keepalived_statement *statement)
{
    const char *const original_name = keepalived_tree_get_token(statement, 1);
    const char *const name =
        import_model_sanitize_name(source->arena, original_name ? original_name : "group");

    if (name == NULL)
        return;
    source->group = import_model_quote_string(source->arena, name);
    import_rule_apply_to_block(sync_group_rules, source, statement);
    apply_sync_group_tracking_weight(source, statement);
}

/* Upper limit for garp_master_repeat. */

#define GARP_REPEAT_MAX 20

static void read_garp_repeat(struct import_source_file *source,
                             const struct keepalived_statement *statement,
                             struct import_value *value)
{
    int64_t repeat;

    if (!import_rule_parse_number(source, statement, &repeat))
        return;
    repeat = MIN(MAX(repeat, 1), GARP_REPEAT_MAX);
    import_model_set_value(value, import_model_format_number(source->arena, repeat),
                           statement->loc);
}

static void parse_script_user_statement(struct import_source_file *source,
                                        const struct keepalived_statement *statement)
{
    source->script_user = keepalived_tree_get_token(statement, 1);
}

static void parse_script_security_statement(struct import_source_file *source,
                                            const struct keepalived_statement *statement)
{
    source->script_security_loc = statement->loc;
}

static void parse_vrrp_strict_statement(struct import_source_file *source,
                                        const struct keepalived_statement *statement)
{
    source->is_strict_mode = true;
    if (!keepalived_token_is_true_value(keepalived_tree_get_token(statement, 1)))
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_NEEDS_REVIEW, statement,
            "treated as on, as in keepalived 2.2.7, so no password is sent. With keepalived "
            "2.3.0 or later, which treats it as off, delete the line and import again; with an "
            "older one, write vrrp_strict without a value");
}

#define DIAG_LVS_UNSUPPORTED                                                                       \
    "LVS is not supported; keep a keepalived without vrrp_instance for it, or use HAProxy"
#define DIAG_EMAIL_UNSUPPORTED "regha sends no email; use the included Prometheus alert rules"
#define DIAG_SCRIPTS_RUN_AS_HOOK_USER                                                              \
    "all scripts run as hook_user (default regha-hook), never as root"

static const struct import_keyword_rule global_defs_rules[] = {
    {"router_id", .reason = "not needed; regha identifies a machine by its name in the nodes list"},
    {"vrrp_version", .parse_value = import_rule_read_vrrp_version,
     .setting = IMPORT_SETTING_VRRP_VERSION},
    {"vrrp_garp_master_repeat", .parse_value = read_garp_repeat,
     .setting = IMPORT_SETTING_GARP_REPEAT},
    {"vrrp_garp_master_refresh", .parse_value = import_rule_read_duration,
     .setting = IMPORT_SETTING_GARP_REFRESH},
    {"vrrp_garp_*",
     .reason = "not supported; regha sets the timing of gratuitous ARP automatically"},
    {"vrrp_gna_interval",
     .reason = "not supported; regha sets the timing of gratuitous ARP and neighbour "
               "advertisements automatically"},
    {"vrrp_min_garp", .reason = "announce.repeat"},
    {"vrrp_mcast_group*", .handler = import_rule_handle_multicast_group},
    {"auth_hmac*", .handler = import_rule_handle_auth_hmac, .may_have_block = true},
    {"script_user", .handler = parse_script_user_statement,
     .reason = DIAG_SCRIPTS_RUN_AS_HOOK_USER},
    {"enable_script_security", .handler = parse_script_security_statement,
     .reason = DIAG_SCRIPTS_RUN_AS_HOOK_USER},
    {"notification_email", .reason = DIAG_EMAIL_UNSUPPORTED, .requires_block = true},
    {"notification_email* smtp_* no_email_faults", .reason = DIAG_EMAIL_UNSUPPORTED},
    {"vrrp_strict", .handler = parse_vrrp_strict_statement,
     .reason = "not needed; regha follows RFC 9568, and always accepts traffic to the VIPs"},
    {"vrrp_skip_check_adv_addr",
     .reason = "not needed; regha always compares the advertised addresses"},
    {"vrrp_check_unicast_src",
     .reason =
         "not needed; regha always accepts advertisements only from addresses in the nodes and "
         "foreign lists"},
    {"vrrp_lower_prio_no_advert",
     .reason = "not supported; regha always replies to a lower-priority advertisement at "
               "once (RFC 9568 section 6.4.3)"},
    {"vrrp_higher_prio_send_advert",
     .reason = "not needed; regha always sends this advertisement, so that the election's winner "
               "sends the last gratuitous ARP"},
    {"vrrp_down_timer_adverts", .diag_kind = KEEPALIVED_DIAG_NEEDS_REVIEW,
     .reason = "regha always waits for 3 missed advertisements (RFC 9568 section 6.1): set "
               "3 in every keepalived.conf before you migrate"},
    {"vrrp_startup_delay", .parse_value = import_rule_read_nonzero_duration,
     .setting = IMPORT_SETTING_LINK_UP_DELAY},
    {"vrrp_notify_fifo* notify_fifo*",
     .reason = "FIFOs are not supported; use on_transition hooks, which run in order and "
               "one at a time"},
    {"vrrp_notify_priority_changes",
     .reason = "no script runs on priority changes; see \"reghactl show history\" and the "
               "metrics"},
    {"vrrp_iptables vrrp_ipsets nftables*",
     .reason = "not needed; regha manages its own nftables rules"},
    {"vrrp_priority vrrp_no_swap vrrp_rt_priority vrrp_rlimit_rttime max_auto_priority "
     "min_auto_priority_delay",
     .reason = "not needed; regha and its systemd units set the scheduling priority and "
               "memory locking"},
    {"vrrp_cpu_affinity", .reason = "set CPUAffinity= in regha-vrrp.service instead"},
    {"vrrp_rx_bufs_*", .reason = "not needed; regha sizes its receive buffers automatically"},
    {"vrrp_netlink_*", .reason = "not needed; regha sizes its netlink buffers automatically and "
                                 "resynchronizes after an overflow"},
    {"dynamic_interfaces",
     .reason = "not needed; regha always waits for a missing interface to appear"},
    {"enable_snmp* snmp_*",
     .reason = "SNMP is not supported; use the Prometheus metrics on port 9651"},
    {"enable_traps",
     .reason = "SNMP traps are not supported; use the included Prometheus alert rules"},
    {"enable_dbus dbus_*", .reason = "D-Bus is not supported; use reghactl or its control socket"},
    {"json_*", .reason = "use reghactl -j show or /api/v1/status for JSON output"},
    {"reload_*", .reason = "not needed; regha always validates the configuration before a reload"},
    {"startup_script*", .reason = "use a systemd unit that starts before reghad.service instead"},
    {"shutdown_script*",
     .reason = "shutdown scripts are not supported; use a systemd unit instead"},
    {"lvs_* checker_*", .reason = DIAG_LVS_UNSUPPORTED},
    {"bfd_*",
     .reason = "BFD is not supported; use a short advert_interval for fast failure detection"},
    {.keyword = NULL},
};

static void parse_global_defs_statement(struct import_source_file *source,
                                        const struct keepalived_statement *statement)
{
    source->router = &source->global_defaults;
    import_rule_apply_to_block(global_defs_rules, source, statement);
}

#define DIAG_STATIC_NETWORK_UNSUPPORTED                                                            \
    "regha does not manage static network settings; use ifupdown, systemd-networkd or similar"

/* First pass: globals, scripts and everything else that instances refer to. */
static const struct import_keyword_rule top_level_rules[] = {
    {"global_defs", .handler = parse_global_defs_statement},
    {"vrrp_script vrrp_track_process", .handler = import_track_handle_probe_block},
    {.keyword = "vrrp_instance vrrp_sync_group"},
    {"vrrp_track_file track_file", .diag_kind = KEEPALIVED_DIAG_NEEDS_REVIEW,
     .reason = "regha cannot take a priority from a file; use a file probe to check a "
               "file's age, or an exec probe for its content"},
    {"virtual_server*", .diag_kind = KEEPALIVED_DIAG_NEEDS_REVIEW, .reason = DIAG_LVS_UNSUPPORTED},
    {"SSL", .reason = DIAG_LVS_UNSUPPORTED},
    {"static_*", .diag_kind = KEEPALIVED_DIAG_NEEDS_REVIEW,
     .reason = DIAG_STATIC_NETWORK_UNSUPPORTED},
    {"track_group", .reason = "track groups are not supported"},
    {"bfd_instance",
     .reason = "BFD is not supported; use a short advert_interval for fast failure detection"},
    {"garp_group", .reason = "not supported; regha sets the timing of gratuitous ARP and neighbour "
                             "advertisements automatically"},
    {"linkbeat_*", .reason = "not needed; regha gets link changes from the kernel"},
    {"interface_up_down_delays", .diag_kind = KEEPALIVED_DIAG_NEEDS_REVIEW,
     .reason =
         "to keep the up delay, set link_delay on the virtual routers of that interface; a down "
         "delay is not supported"},
    {"net_namespace*", .diag_kind = KEEPALIVED_DIAG_NEEDS_REVIEW,
     .reason = "set NetworkNamespacePath= in regha's systemd units, or use a container"},
    {"instance", .diag_kind = KEEPALIVED_DIAG_NEEDS_REVIEW,
     .reason = "only one regha runs per machine or container; put all virtual routers in "
               "one configuration"},
    {"use_pid_dir", .reason = "not needed; regha writes no PID files"},
    {"child_wait_time", .reason = "set TimeoutStopSec= in regha's systemd units instead"},
    {.keyword = NULL},
};

static const struct import_keyword_rule instance_pass_rules[] = {
    {"vrrp_instance", .handler = import_instance_handle_block},
    {.keyword = "*"},
    {.keyword = NULL},
};

static const struct import_keyword_rule sync_group_pass_rules[] = {
    {"vrrp_sync_group", .handler = parse_sync_group_statement},
    {.keyword = "*"},
    {.keyword = NULL},
};

static bool is_supported_block(const struct keepalived_statement *statement)
{
    static const char *const keywords[] = {"global_defs", "vrrp_instance", "vrrp_sync_group",
                                           "vrrp_script", "vrrp_track_process"};

    for (size_t i = 0; i < ARRAY_SIZE(keywords); i++)
        if (strcmp(statement->tokens[0], keywords[i]) == 0)
            return true;
    return false;
}

/*
 * Reports blocks such as vrrp_instance that are nested in another block, and therefore not
 * imported. keepalived may still use them, because it skips only the first line of an unknown
 * block.
 */
static void report_nested_blocks(struct import_source_file *source,
                                 const struct keepalived_statement *block)
{
    for (const struct keepalived_statement *statement = block->first_child; statement != NULL;
         statement = statement->next) {
        if (!is_supported_block(statement))
            report_nested_blocks(source, statement);
        else if (block->parent != NULL)
            import_rule_add_diag(
                source, KEEPALIVED_DIAG_INVALID_INPUT, statement,
                "not imported, because it is inside another block (keepalived does read it "
                "inside an unknown block); move it to the top level and import again");
    }
}

void import_translate_statements(struct import_source_file *source,
                                 const struct keepalived_statement *root)
{
    import_rule_apply_to_block(top_level_rules, source, root);
    import_rule_apply_to_block(instance_pass_rules, source, root);
    import_rule_apply_to_block(sync_group_pass_rules, source, root);
    report_nested_blocks(source, root);
    import_resolve_report_ignored_weights(source);
    check_script_users(source);
    if (source->routers == NULL)
        keepalived_diag_add(source->diags, KEEPALIVED_DIAG_NEEDS_REVIEW, root->loc,
                            source->node_name, "this node's file has no vrrp_instance");
}
