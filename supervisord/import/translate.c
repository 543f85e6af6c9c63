/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/import/translate.h"

#include <string.h>

#include "base/macro.h"
#include "supervisord/import/model.h"
#include "supervisord/import/resolve.h"
#include "supervisord/import/rule.h"
#include "supervisord/import/token.h"

/*
 * Part of the warning about a script that keepalived ran as root, because regha runs scripts as an
 * unprivileged user.
 *
 * Without script_user, keepalived uses the user keepalived_script if it exists and root otherwise;
 * see keepalived.conf(5).
 */

#define ROOT_PRIVILEGES_WARNING                                                                    \
    "as root it could signal other users' processes, read files that are root's alone and change " \
    "the host"

static bool is_in_directory(const char *path, const char *dir)
{
    return strncmp(path, dir, strlen(dir)) == 0;
}

/* Returns the reason why regha-launcher cannot run a script at this path, or NULL. */
static const char *find_script_path_error(const char *path)
{
    if (is_in_directory(path, "/root/"))
        return "it may not enter /root: move it";
    if (is_in_directory(path, "/tmp/") || is_in_directory(path, "/var/tmp/"))
        return "regha-launcher has a /tmp of its own: move it";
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

static void check_script_user(struct import_source_file *source, struct import_source_location loc,
                              const char *command, const char *user)
{
    const char *const effective_user = user != NULL ? user : source->script_user;
    const bool ran_as_root = effective_user != NULL ? strcmp(effective_user, "root") == 0
                                                    : !source->host->has_keepalived_script_user &&
                                                          !lacks_default_script_user(source);
    const char *const reason = find_script_path_error(command);

    if (!ran_as_root && reason == NULL)
        return;
    const char *const text = import_model_format_string(
        source->arena, "runs as hook_user now: %s%s%s; try it as regha-hook", reason ? reason : "",
        reason && ran_as_root ? "; " : "", ran_as_root ? ROOT_PRIVILEGES_WARNING : "");
    /* Report each script once; most are the same on every node. */
    if (text != NULL && !import_diag_exists(source->diags, command, text))
        import_diag_add(source->diags, IMPORT_DIAG_NEEDS_REVIEW, loc, command, text);
}

/*
 * Adds diagnostics about the users that run the scripts. Call this after all statements are
 * translated.
 */
static void check_script_users(struct import_source_file *source)
{
    if (lacks_default_script_user(source) && has_script_without_user(source))
        import_diag_add(source->diags, IMPORT_DIAG_NEEDS_REVIEW, source->script_security_loc,
                        "enable_script_security",
                        "scripts run here: keepalived 2 ignores all that name no user, where there "
                        "is neither a script_user nor the user keepalived_script; see that each "
                        "one works");
    for (const struct import_probe *probe = source->probes; probe; probe = probe->next)
        if (probe->script != NULL)
            check_script_user(source, probe->loc, probe->script, probe->user);
    for (const struct import_router *router = source->routers; router; router = router->next)
        for (size_t state = 0; state < IMPORT_NOTIFY_STATE_COUNT; state++)
            if (router->notify_scripts[state].text != NULL)
                check_script_user(source, router->notify_scripts[state].loc,
                                  router->notify_scripts[state].text, router->script_user[state]);
}

/* Returns the virtual router of the vrrp_instance with this name, or NULL. */

static struct import_router *find_router(struct import_source_file *source,
                                         const char *original_name)
{
    struct import_router *router = source->routers;

    while (router != NULL && strcmp(router->original_name, original_name) != 0)
        router = router->next;
    return router;
}

/*
 * Handles the member list of a vrrp_sync_group. The instance names may be on one line or on
 * several.
 */
static void parse_sync_group_members_statement(struct import_source_file *source,
                                               const struct import_statement *statement,
                                               void *target)
{
    const char *const group = target;

    for (const struct import_statement *line = statement->first_child; line != NULL;
         line = line->next) {
        for (size_t i = 0; i < line->token_count; i++) {
            struct import_router *const router = find_router(source, line->tokens[i]);
            if (router == NULL)
                import_rule_add_diag(source, IMPORT_DIAG_INVALID_INPUT, line,
                                     "names no vrrp_instance");
            else if (router->values[IMPORT_SETTING_SYNC_GROUP].text != NULL)
                import_rule_add_diag(source, IMPORT_DIAG_SETTING_DROPPED, line,
                                     "is in a group already, and the first one counts");
            else
                router->values[IMPORT_SETTING_SYNC_GROUP] = (struct import_value){group, line->loc};
        }
    }
}

static const struct import_keyword_rule sync_group_rules[] = {
    {"group", .handler = parse_sync_group_members_statement, .requires_block = true},
    {"track_interface", .diag_kind = IMPORT_DIAG_NEEDS_REVIEW, .requires_block = true,
     .reason = "put it to the members: what one of them requires counts for its group"},
    {"track_script track_process", .diag_kind = IMPORT_DIAG_NEEDS_REVIEW, .requires_block = true,
     .reason = "put the probe to requires of a member: it counts for its group"},
    {"track_file track_bfd", .diag_kind = IMPORT_DIAG_NEEDS_REVIEW, .requires_block = true,
     .reason =
         "neither a number in a file nor BFD is watched: put a probe to requires of a member"},
    {"notify*", .diag_kind = IMPORT_DIAG_NEEDS_REVIEW,
     .reason =
         "on_transition of a member tells the same, with INSTANCE and its name in place of GROUP"},
    {"smtp_alert", .reason = "no mail is sent: alert rules for Prometheus are shipped"},
    {"global_tracking", .reason = "what one member requires counts for its group"},
    {"sync_group_tracking_weight", .reason = "there are no weights"},
    {.keyword = NULL},
};

/* Weighted scripts take effect in a group only if the group enables weight tracking. */
static void apply_sync_group_tracking_weight(struct import_source_file *source,
                                             const struct import_statement *statement,
                                             const char *group)
{
    bool has_weights = false;

    for (const struct import_statement *line = statement->first_child; line != NULL;
         line = line->next)
        has_weights |= strcmp(line->tokens[0], "sync_group_tracking_weight") == 0 ||
                       strcmp(line->tokens[0], "global_tracking") == 0;
    for (struct import_router *router = source->routers; router != NULL; router = router->next)
        router->has_sync_group_tracking_weight |=
            has_weights && import_diag_streq(router->values[IMPORT_SETTING_SYNC_GROUP].text, group);
}

static void parse_sync_group_statement(struct import_source_file *source,
                                       const struct import_statement *statement, void *target)
{
    const char *const original_name = import_tree_get_token(statement, 1);
    const char *const name =
        import_model_sanitize_name(source->arena, original_name ? original_name : "group");

    (void)target;
    if (name == NULL)
        return;
    const char *const quoted_name = import_model_quote_string(source->arena, name);
    char *const group = arena_strdup(source->arena, quoted_name);
    if (group == NULL)
        return;
    import_rule_apply_to_block(sync_group_rules, source, statement, group);
    apply_sync_group_tracking_weight(source, statement, group);
}

/* Upper limit for garp_master_repeat. */

#define GARP_REPEAT_MAX 20

static void read_garp_repeat(struct import_source_file *source,
                             const struct import_statement *statement, struct import_value *value)
{
    int64_t repeat;

    if (!import_rule_parse_number(source, statement, &repeat))
        return;
    repeat = repeat < 1 ? 1 : repeat > GARP_REPEAT_MAX ? GARP_REPEAT_MAX : repeat;
    import_model_set_value(value, import_model_format_number(source->arena, repeat),
                           statement->loc);
}

static void parse_script_user_statement(struct import_source_file *source,
                                        const struct import_statement *statement, void *target)
{
    (void)target;
    source->script_user = import_tree_get_token(statement, 1);
}

static void parse_script_security_statement(struct import_source_file *source,
                                            const struct import_statement *statement, void *target)
{
    (void)target;
    source->script_security_loc = statement->loc;
}

static void parse_vrrp_strict_statement(struct import_source_file *source,
                                        const struct import_statement *statement, void *target)
{
    (void)target;
    source->is_strict_mode = true;
    if (!import_token_is_true_value(import_tree_get_token(statement, 1)))
        import_rule_add_diag(
            source, IMPORT_DIAG_NEEDS_REVIEW, statement,
            "taken as on, as by keepalived 2.2.7, which then sends no password; for "
            "2.3.0 and later it is off: if yours is one of them, delete the line and "
            "import again, else write vrrp_strict alone");
}

#define DIAG_LVS_UNSUPPORTED                                                                       \
    "no LVS: leave it to a keepalived without vrrp_instance on this machine, or to "               \
    "HAProxy"
#define DIAG_EMAIL_UNSUPPORTED "no mail is sent: alert rules for Prometheus are shipped"
#define DIAG_SCRIPTS_RUN_AS_HOOK_USER                                                              \
    "scripts run as hook_user, regha-hook if nothing is said, never as root"

static const struct import_keyword_rule global_defs_rules[] = {
    {"router_id", .reason = "the names are those of nodes"},
    {"vrrp_version", .parse_value = import_rule_read_vrrp_version,
     .setting = IMPORT_SETTING_VRRP_VERSION},
    {"vrrp_garp_master_repeat", .parse_value = read_garp_repeat,
     .setting = IMPORT_SETTING_GARP_REPEAT},
    {"vrrp_garp_master_refresh", .parse_value = import_rule_read_duration,
     .setting = IMPORT_SETTING_GARP_REFRESH},
    {"vrrp_garp_*", .reason = "announcements are repeated and paced by themselves"},
    {"vrrp_gna_interval", .reason = "announcements are paced by themselves"},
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
     .reason = "RFC 9568 is kept, and addresses are always answered for"},
    {"vrrp_skip_check_adv_addr", .reason = "lists are compared and counted without delay"},
    {"vrrp_check_unicast_src", .reason = "always: only nodes and what is in foreign is heard"},
    {"vrrp_lower_prio_no_advert",
     .reason = "a lower router is answered at once, RFC 9568 section 6.4.3"},
    {"vrrp_higher_prio_send_advert", .reason = "always, so that the winner announces last"},
    {"vrrp_down_timer_adverts", .diag_kind = IMPORT_DIAG_NEEDS_REVIEW,
     .reason =
         "always 3, RFC 9568 section 6.1: make it 3 in every keepalived.conf before you migrate"},
    {"vrrp_startup_delay", .parse_value = import_rule_read_nonzero_duration,
     .setting = IMPORT_SETTING_LINK_UP_DELAY},
    {"vrrp_notify_fifo* notify_fifo*", .reason = "on_transition, in order and one at a time"},
    {"vrrp_notify_priority_changes", .reason = "show history and the metrics tell them"},
    {"vrrp_iptables vrrp_ipsets nftables*",
     .reason = "no rules but those of the guard, which needs nothing"},
    {"vrrp_priority vrrp_no_swap vrrp_rt_priority vrrp_rlimit_rttime",
     .reason = "set by the units and by itself"},
    {"vrrp_cpu_affinity", .reason = "CPUAffinity= of regha-vrrp.service"},
    {"max_auto_priority min_auto_priority_delay", .reason = "set by the units and by itself"},
    {"vrrp_rx_bufs_*", .reason = "sized by itself"},
    {"vrrp_netlink_*", .reason = "sized by itself; after a loss everything is read anew"},
    {"dynamic_interfaces", .reason = "always: an interface may come later"},
    {"enable_snmp* snmp_*", .reason = "metrics for Prometheus, port 9651"},
    {"enable_traps", .reason = "alert rules for Prometheus are shipped"},
    {"enable_dbus dbus_*", .reason = "reghactl, and its socket"},
    {"json_*", .reason = "reghactl -j show, /api/v1/status"},
    {"reload_*", .reason = "a reload is checked in full, and refused if it is wrong"},
    {"startup_script*", .reason = "a unit of systemd before reghad.service"},
    {"shutdown_script*", .reason = "a unit of systemd"},
    {"lvs_* checker_*", .reason = DIAG_LVS_UNSUPPORTED},
    {"bfd_*", .reason = "no BFD: a short advert_interval finds a silent node as fast"},
    {.keyword = NULL},
};

static void parse_global_defs_statement(struct import_source_file *source,
                                        const struct import_statement *statement, void *target)
{
    (void)target;
    import_rule_apply_to_block(global_defs_rules, source, statement, &source->global_defaults);
}

#define DIAG_STATIC_NETWORK_UNSUPPORTED                                                            \
    "not moved by regha: ifupdown, systemd-networkd or whatever sets your network"

/* First pass: globals, scripts and everything else that instances refer to. */
static const struct import_keyword_rule top_level_rules[] = {
    {"global_defs", .handler = parse_global_defs_statement},
    {"vrrp_script", .handler = import_track_handle_vrrp_script},
    {"vrrp_track_process", .handler = import_track_handle_vrrp_track_process},
    {.keyword = "vrrp_instance"},
    {.keyword = "vrrp_sync_group"},
    {"vrrp_track_file track_file", .diag_kind = IMPORT_DIAG_NEEDS_REVIEW,
     .reason =
         "no number in a file changes a priority: a probe of type file looks at a file's age, one "
         "of type exec at anything"},
    {"virtual_server*", .diag_kind = IMPORT_DIAG_NEEDS_REVIEW, .reason = DIAG_LVS_UNSUPPORTED},
    {"SSL", .reason = DIAG_LVS_UNSUPPORTED},
    {"static_*", .diag_kind = IMPORT_DIAG_NEEDS_REVIEW, .reason = DIAG_STATIC_NETWORK_UNSUPPORTED},
    {"track_group", .reason = "no such groups"},
    {"bfd_instance", .reason = "no BFD: a short advert_interval finds a silent node as fast"},
    {"garp_group", .reason = "announcements are paced by themselves"},
    {"linkbeat_*", .reason = "the kernel tells of links"},
    {"interface_up_down_delays", .diag_kind = IMPORT_DIAG_NEEDS_REVIEW,
     .reason =
         "link_delay is the second number, of the virtual routers there; a link that goes down "
         "counts at once"},
    {"net_namespace*", .diag_kind = IMPORT_DIAG_NEEDS_REVIEW,
     .reason = "NetworkNamespacePath= of the units, or a container"},
    {"instance", .diag_kind = IMPORT_DIAG_NEEDS_REVIEW,
     .reason = "one regha per machine or container: all virtual routers in one configuration"},
    {"use_pid_dir", .reason = "no pid files"},
    {"child_wait_time", .reason = "TimeoutStopSec= of the units"},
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

static bool is_supported_block(const struct import_statement *statement)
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
                                 const struct import_statement *block)
{
    for (const struct import_statement *statement = block->first_child; statement != NULL;
         statement = statement->next) {
        if (!is_supported_block(statement))
            report_nested_blocks(source, statement);
        else if (block->parent != NULL)
            import_rule_add_diag(
                source, IMPORT_DIAG_INVALID_INPUT, statement,
                "left out, for it stands within another block; keepalived reads it "
                "all the same if it does not know that one: move it out, and import again");
    }
}

void import_translate_statements(struct import_source_file *source,
                                 const struct import_statement *root)
{
    import_rule_apply_to_block(top_level_rules, source, root, NULL);
    import_rule_apply_to_block(instance_pass_rules, source, root, NULL);
    import_rule_apply_to_block(sync_group_pass_rules, source, root, NULL);
    report_nested_blocks(source, root);
    import_resolve_report_ignored_weights(source);
    check_script_users(source);
    if (source->routers == NULL)
        import_diag_add(source->diags, IMPORT_DIAG_NEEDS_REVIEW, root->loc, source->node_name,
                        "has no vrrp_instance");
}
