/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "base/macro.h"
#include "supervisord/keepalived/token.h"
#include "supervisord/tools/import/resolve.h"
#include "supervisord/tools/import/translate.h"
#include "vrrp/params.h"

/*
 * Options that may follow an address in virtual_ipaddress, each with its number of values and the
 * reason why it is not converted.
 */
static const struct address_option {
    const char *name;
    size_t value_count;
    enum keepalived_diag_kind kind;
    const char *reason;
} address_options[] = {
    {"brd", 1, KEEPALIVED_DIAG_SETTING_DROPPED,
     "brd is ignored, because a VIP needs no broadcast address"},
    {"broadcast", 1, KEEPALIVED_DIAG_SETTING_DROPPED,
     "brd is ignored, because a VIP needs no broadcast address"},
    {"label", 1, KEEPALIVED_DIAG_SETTING_DROPPED,
     "address labels are not supported; \"reghactl show vips\" lists the VIPs"},
    {"scope", 1, KEEPALIVED_DIAG_SETTING_DROPPED,
     "scope is ignored, because VIPs always have global scope"},
    {"peer", 1, KEEPALIVED_DIAG_NEEDS_REVIEW, "peer (a point-to-point address) is not supported"},
    {"home", 0, KEEPALIVED_DIAG_SETTING_DROPPED, "the address flag home is not supported"},
    {"-nodad", 0, KEEPALIVED_DIAG_SETTING_DROPPED,
     "-nodad is not needed, because VIPs always skip duplicate address detection"},
    {"mngtmpaddr", 0, KEEPALIVED_DIAG_SETTING_DROPPED,
     "the address flag mngtmpaddr is not supported"},
    {"noprefixroute", 0, KEEPALIVED_DIAG_SETTING_DROPPED,
     "noprefixroute is not supported; a /32 or /128 VIP creates no prefix route"},
    {"autojoin", 0, KEEPALIVED_DIAG_SETTING_DROPPED, "the address flag autojoin is not supported"},
    {"no_track", 0, KEEPALIVED_DIAG_SETTING_DROPPED,
     "no_track is not supported; regha restores a VIP that another program removes"},
    {"preferred_lft", 1, KEEPALIVED_DIAG_SETTING_DROPPED,
     "preferred_lft is ignored, because regha manages address lifetimes"},
    {"use_vmac", 0, KEEPALIVED_DIAG_SETTING_DROPPED,
     "use_vmac is not supported per address; set virtual_mac on the virtual router"},
    {"track_group", 1, KEEPALIVED_DIAG_SETTING_DROPPED, "track groups are not supported"},
};

static const struct address_option *find_address_option(const char *token)
{
    for (size_t i = 0; i < ARRAY_SIZE(address_options); i++)
        if (strcmp(address_options[i].name, token) == 0)
            return &address_options[i];
    return NULL;
}

/* regha keeps all addresses of a virtual router on a single interface. */
static void check_address_interface(struct import_source_file *source,
                                    const struct keepalived_statement *line,
                                    const struct import_router *router, const char *interface)
{
    const char *const quoted_interface = import_model_quote_string(source->arena, interface);
    const char *const router_interface = router->values[IMPORT_SETTING_INTERFACE].text;

    if (router_interface == NULL || strcmp(router_interface, quoted_interface) != 0)
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_NEEDS_REVIEW, line,
            "dev is ignored, because VIPs are always on the VRRP interface; for another "
            "interface, add a virtual router in the same group");
}

static void check_address_options(struct import_source_file *source,
                                  const struct keepalived_statement *line, size_t i,
                                  const struct import_router *router)
{
    while (i < line->token_count) {
        const char *const token = line->tokens[i++];
        const struct address_option *const address_option = find_address_option(token);
        if (address_option != NULL) {
            import_rule_add_diag(source, address_option->kind, line, address_option->reason);
            i += address_option->value_count;
        } else if (strcmp(token, "dev") == 0 && i < line->token_count) {
            check_address_interface(source, line, router, line->tokens[i++]);
        } else {
            import_rule_add_diag(source, KEEPALIVED_DIAG_SETTING_DROPPED, line,
                                 "the options after the address are ignored");
            return;
        }
    }
}

/* keepalived accepts an address with an invalid prefix length and treats it as a host address. */
static bool read_address(struct import_source_file *source, const struct keepalived_statement *line,
                         struct address *ret_address)
{
    const char *const token = line->tokens[0];
    const char *const host =
        import_model_format_string(source->arena, "%.*s", (int)strcspn(token, "/"), token);

    if (address_parse(token, ret_address) == 0)
        return true;
    if (host == NULL || address_parse(host, ret_address) < 0) {
        import_rule_add_diag(source, KEEPALIVED_DIAG_INVALID_INPUT, line,
                             "not imported: not a valid IP address");
        return false;
    }
    import_rule_add_diag(
        source, KEEPALIVED_DIAG_SETTING_CHANGED, line,
        "the prefix length is ignored, as in keepalived, because it is not a number "
        "up to 32 (128 for IPv6)");
    return true;
}

static void parse_address_line(struct import_source_file *source,
                               const struct keepalived_statement *line)
{
    struct import_router *const router = source->router;
    char text[ADDRESS_TEXT_BYTES];
    struct address address;

    if (!read_address(source, line, &address))
        return;
    /* The router's family comes from virtual_ipaddress, not from the excluded addresses. */
    const bool is_excluded = strcmp(line->parent->tokens[0], "virtual_ipaddress") != 0;
    if (!is_excluded && router->family == 0)
        router->family = address.family;
    if (!is_excluded && router->family != address.family) {
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_NEEDS_REVIEW, line,
            "ignored, as in keepalived, because its family differs from the instance's first "
            "address; add it to the addresses list in regha.conf after the migration");
        return;
    }
    struct import_list *const list = is_excluded ? &router->excluded_addresses : &router->addresses;
    router->has_ipv6 = router->has_ipv6 || (!is_excluded && address.family == AF_INET6);
    const char *const address_text = address_format(&address, text);
    if (!import_model_list_append(
            source->arena, list, import_model_quote_string(source->arena, address_text), line->loc))
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_NEEDS_REVIEW, line,
            "duplicate address: keepalived advertises it twice and drops advertisements "
            "that list it once; remove the duplicate from every keepalived.conf before "
            "you migrate");
    check_address_options(source, line, 1, router);
}

/* Limits and defaults for the settings of a vrrp_instance block. */

#define PASSWORD_LENGTH_MAX    8 /* The VRRPv2 limit; see RFC 2338 section 5.3.10. */
#define GARP_REPEAT_MAX        20
#define ADVERT_INTERVAL_MIN_US 10000
#define ADVERT_INTERVAL_MAX_US 255000000
#define PREEMPT_DELAY_MAX_US   1000000000
#define VRID_MAX               255
#define ROUTERS_MAX            255
#define PRIORITY_ADDRESS_OWNER 255
#define PRIORITY_DEFAULT       100

static void parse_vrid_statement(struct import_source_file *source,
                                 const struct keepalived_statement *statement)
{
    int64_t vrid;

    if (!import_rule_parse_number(source, statement, &vrid))
        return;
    if (vrid < 1 || vrid > VRID_MAX)
        import_rule_add_diag(source, KEEPALIVED_DIAG_INVALID_INPUT, statement, "must be 1 to 255");
    else
        import_model_set_value(&source->router->vrid,
                               import_model_format_number(source->arena, vrid), statement->loc);
}

/*
 * Imports the priority, clamped to 9..254. regha reserves lower values for unhealthy nodes, and
 * VRRP reserves 255 for the address owner.
 */
static void parse_priority_statement(struct import_source_file *source,
                                     const struct keepalived_statement *statement)
{
    struct import_router *const router = source->router;
    int64_t priority;

    /* For an invalid number, keepalived uses the default priority, even with "state MASTER". */
    if (!import_rule_parse_number(source, statement, &priority))
        priority = PRIORITY_DEFAULT;
    router->original_priority = priority;
    router->is_address_owner = priority == PRIORITY_ADDRESS_OWNER;
    if (router->is_address_owner) {
        import_rule_add_diag(source, KEEPALIVED_DIAG_SETTING_CHANGED, statement,
                             "imported as 254, because 255 marks the address owner, which preempts "
                             "whenever it starts; set 255 if you want that");
        priority = VRRP_PRIORITY_MAX;
    }
    if (priority < 1 || priority > PRIORITY_ADDRESS_OWNER) {
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_SETTING_CHANGED, statement,
            "imported as keepalived's default of 100, because the priority must be 1 to 255");
        router->original_priority = priority = PRIORITY_DEFAULT;
    }
    if (priority < VRRP_PRIORITY_HEALTHY_MIN) {
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_SETTING_CHANGED, statement,
            "imported as 9, because regha reserves priorities 1 to 8 for unhealthy nodes");
        priority = VRRP_PRIORITY_HEALTHY_MIN;
    }
    import_model_set_value(&router->priority, import_model_format_number(source->arena, priority),
                           statement->loc);
}

static void parse_advert_interval_statement(struct import_source_file *source,
                                            const struct keepalived_statement *statement)
{
    int64_t interval_us;

    if (!import_rule_parse_seconds(source, statement, &interval_us))
        return;
    if (interval_us < ADVERT_INTERVAL_MIN_US || interval_us > ADVERT_INTERVAL_MAX_US) {
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_SETTING_DROPPED, statement,
            "ignored, as in keepalived, because the interval must be 0.01 to 255 seconds");
        return;
    }
    source->router->advert_interval_us = interval_us;
    source->router->values[IMPORT_SETTING_ADVERT_INTERVAL].loc = statement->loc;
}

static void parse_nopreempt_statement(struct import_source_file *source,
                                      const struct keepalived_statement *statement)
{
    import_model_set_value(&source->router->values[IMPORT_SETTING_PREEMPT], "false",
                           statement->loc);
}

static void parse_preempt_statement(struct import_source_file *source,
                                    const struct keepalived_statement *statement)
{
    (void)statement;
    source->router->values[IMPORT_SETTING_PREEMPT].text = NULL; /* Cancels an earlier nopreempt. */
}

static void parse_preempt_delay_statement(struct import_source_file *source,
                                          const struct keepalived_statement *statement)
{
    int64_t delay_us;

    if (keepalived_token_parse_seconds(
            keepalived_tree_get_token(statement, 1) ? statement->tokens[1] : "", &delay_us) &&
        delay_us > PREEMPT_DELAY_MAX_US)
        import_rule_add_diag(source, KEEPALIVED_DIAG_SETTING_DROPPED, statement,
                             "ignored, as in keepalived, because the value exceeds 1000 seconds");
    else
        import_rule_read_nonzero_duration(source, statement,
                                          &source->router->values[IMPORT_SETTING_PREEMPT_DELAY]);
}

/* In keepalived, a later "state BACKUP" does not override MASTER, but any other value does. */
static void parse_initial_state_statement(struct import_source_file *source,
                                          const struct keepalived_statement *statement)
{
    const char *const token = keepalived_tree_get_token(statement, 1);

    source->router->has_initial_state = true;
    source->router->is_initial_state_master =
        token != NULL &&
        (strcmp(token, "MASTER") == 0 ||
         (source->router->is_initial_state_master && strcmp(token, "BACKUP") == 0));
}

static void parse_strict_mode_statement(struct import_source_file *source,
                                        const struct keepalived_statement *statement)
{
    source->router->has_strict_mode_setting = true;
    source->router->is_strict_mode =
        keepalived_token_is_true_value(keepalived_tree_get_token(statement, 1));
}

static void parse_password_statement(struct import_source_file *source,
                                     const struct keepalived_statement *statement)
{
    const char *const token = keepalived_tree_get_token(statement, 1);

    if (token == NULL)
        return;
    if (strlen(token) > PASSWORD_LENGTH_MAX)
        import_rule_add_redacted_diag(
            source, KEEPALIVED_DIAG_SETTING_CHANGED, statement,
            "the password is truncated to 8 characters, as keepalived does");
    import_model_set_value(
        &source->router->values[IMPORT_SETTING_VRRPV2_PASSWORD],
        import_model_quote_string(source->arena,
                                  import_model_format_string(source->arena, "%.8s", token)),
        statement->loc);
}

static void parse_auth_type_statement(struct import_source_file *source,
                                      const struct keepalived_statement *statement)
{
    const char *const token = keepalived_tree_get_token(statement, 1);

    if (token == NULL)
        return;
    if (source->router->auth_type == NULL || strcmp(token, "PASS") == 0 || strcmp(token, "AH") == 0)
        source->router->auth_type = token;
    if (strcmp(token, "AH") == 0)
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_NEEDS_REVIEW, statement,
            "AH authentication is not supported (RFC 3768 removed it): change every "
            "keepalived.conf to PASS or no authentication before you migrate, to avoid a "
            "split brain");
    else if (strcmp(token, "PASS") != 0)
        import_rule_add_diag(source, KEEPALIVED_DIAG_SETTING_DROPPED, statement,
                             "ignored, as in keepalived, because the type is neither PASS nor AH; "
                             "a password is sent only with PASS");
}

static void parse_authentication_statement(struct import_source_file *source,
                                           const struct keepalived_statement *statement)
{
    static const struct import_keyword_rule rules[] = {
        {"auth_type", .handler = parse_auth_type_statement},
        {"auth_pass", .handler = parse_password_statement},
        {.keyword = NULL},
    };

    import_rule_apply_to_block(rules, source, statement);
}

/*
 * Checks auth_type and auth_pass together, because they may be in different authentication blocks.
 * Diagnostics point to the last such block.
 */
static void check_authentication(struct import_source_file *source,
                                 const struct keepalived_statement *instance,
                                 struct import_router *router)
{
    const char *const type = router->auth_type;
    const struct keepalived_statement *statement = instance;

    for (const struct keepalived_statement *line = instance->first_child; line != NULL;
         line = line->next)
        if (strcmp(line->tokens[0], "authentication") == 0)
            statement = line;
    if (type == NULL && router->values[IMPORT_SETTING_VRRPV2_PASSWORD].text != NULL)
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_SETTING_DROPPED, statement,
            "the password is ignored, because keepalived sends none without auth_type");
    if (type == NULL || strcmp(type, "PASS") != 0)
        router->values[IMPORT_SETTING_VRRPV2_PASSWORD].text = NULL;
    if (router->values[IMPORT_SETTING_VRRPV2_PASSWORD].text != NULL && !source->is_strict_mode)
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_SETTING_CHANGED, statement,
            "imported as legacy_password, which is stored and sent in plain text and "
            "gives no protection; remove it after the migration");
}

/*
 * Parses a unicast address and ignores any prefix length, as keepalived does. The first address in
 * a vrrp_instance, even a peer's, sets the instance's address family. If keepalived would ignore
 * the address, adds a diagnostic and returns NULL.
 */
static const char *parse_unicast_address(struct import_source_file *source,
                                         const struct keepalived_statement *statement, size_t i,
                                         struct import_router *router)
{
    const char *const token = keepalived_tree_get_token(statement, i);
    char text[ADDRESS_TEXT_BYTES];
    struct address address;

    if (token == NULL || address_parse(token, &address) < 0) {
        import_rule_add_diag(source, KEEPALIVED_DIAG_INVALID_INPUT, statement,
                             "not imported: not a valid IP address");
        return NULL;
    }
    if (router->family == 0)
        router->family = address.family;
    if (router->family != address.family) {
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_INVALID_INPUT, statement,
            "ignored, as in keepalived, because its family differs from the instance's "
            "first address");
        return NULL;
    }
    return arena_strdup(source->arena, address_format_host(&address, text));
}

static void parse_unicast_peers_statement(struct import_source_file *source,
                                          const struct keepalived_statement *statement)
{
    struct import_router *const router = source->router;

    for (const struct keepalived_statement *peer = statement->first_child; peer != NULL;
         peer = peer->next) {
        const char *const host = parse_unicast_address(source, peer, 0, router);
        if (host == NULL)
            continue;
        import_model_list_append(source->arena, &router->unicast_peers, host, peer->loc);
        if (peer->token_count > 1)
            import_rule_add_diag(
                source, KEEPALIVED_DIAG_SETTING_DROPPED, peer,
                "the options after the address are ignored; advertisements must have TTL 255");
    }
    if (router->unicast_peers.count > 0)
        import_model_set_value(&router->values[IMPORT_SETTING_TRANSPORT], "\"unicast\"",
                               statement->loc);
}

static void parse_unicast_ttl_statement(struct import_source_file *source,
                                        const struct keepalived_statement *statement)
{
    /* The result is ignored, because the parser itself reports an invalid number. */
    (void)import_rule_parse_number(source, statement, &source->router->unicast_ttl);
}

static void parse_source_address_statement(struct import_source_file *source,
                                           const struct keepalived_statement *statement)
{
    import_model_set_value(&source->router->source_address,
                           parse_unicast_address(source, statement, 1, source->router),
                           statement->loc);
}

static void parse_virtual_mac_statement(struct import_source_file *source,
                                        const struct keepalived_statement *statement)
{
    import_model_set_value(&source->router->values[IMPORT_SETTING_VIRTUAL_MAC], "true",
                           statement->loc);
    if (statement->token_count > 1)
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_SETTING_CHANGED, statement,
            "imported as virtual_mac; regha chooses the interface name and MAC address");
}

static void parse_garp_repeat_statement(struct import_source_file *source,
                                        const struct keepalived_statement *statement)
{
    int64_t repeat;

    if (!import_rule_parse_number(source, statement, &repeat))
        return;
    if (repeat < 1 || repeat > GARP_REPEAT_MAX)
        import_rule_add_diag(source, KEEPALIVED_DIAG_SETTING_CHANGED, statement,
                             "adjusted, because announce.repeat must be 1 to 20");
    repeat = MIN(MAX(repeat, 1), GARP_REPEAT_MAX);
    import_model_set_value(&source->router->values[IMPORT_SETTING_GARP_REPEAT],
                           import_model_format_number(source->arena, repeat), statement->loc);
}

static const struct import_keyword_rule instance_rules[] = {
    {"state", .handler = parse_initial_state_statement,
     .reason = "regha has no initial state; the node with the highest priority becomes Active"},
    {"interface", .parse_value = import_rule_read_text, .setting = IMPORT_SETTING_INTERFACE},
    {"virtual_router_id", .handler = parse_vrid_statement},
    {"priority", .handler = parse_priority_statement},
    {"advert_int", .handler = parse_advert_interval_statement},
    {"version", .parse_value = import_rule_read_vrrp_version,
     .setting = IMPORT_SETTING_VRRP_VERSION},
    {"nopreempt", .handler = parse_nopreempt_statement},
    {"preempt", .handler = parse_preempt_statement},
    {"preempt_delay", .handler = parse_preempt_delay_statement},
    {"authentication", .handler = parse_authentication_statement, .requires_block = true},
    {"auth_hmac*", .handler = import_rule_handle_auth_hmac, .may_have_block = true},
    {"virtual_ipaddress virtual_ipaddress_excluded", .line_handler = parse_address_line,
     .requires_block = true},
    {"no_virtual_ipaddress", .diag_kind = KEEPALIVED_DIAG_NEEDS_REVIEW,
     .reason = "not supported; a virtual router needs at least one VIP"},
    {"unicast_peer", .handler = parse_unicast_peers_statement, .requires_block = true},
    {"unicast_src_ip mcast_src_ip", .handler = parse_source_address_statement},
    {"unicast_ttl", .handler = parse_unicast_ttl_statement},
    {"mcast_dst_ip", .handler = import_rule_handle_multicast_group},
    {"track_interface", .line_handler = import_track_handle_track_interface,
     .requires_block = true},
    {"track_script track_process", .line_handler = import_track_handle_track_script,
     .requires_block = true},
    {"track_file", .diag_kind = KEEPALIVED_DIAG_NEEDS_REVIEW, .requires_block = true,
     .reason = "regha cannot take a priority from a file; use a file probe to check a "
               "file's age, or an exec probe for its content"},
    {"track_bfd", .diag_kind = KEEPALIVED_DIAG_NEEDS_REVIEW, .requires_block = true,
     .reason = "BFD is not supported; use a short advert_interval for fast failure detection"},
    {"track_src_ip",
     .reason = "not needed; a node that loses its own address always leaves the election"},
    {"dont_track_primary", .diag_kind = KEEPALIVED_DIAG_SETTING_CHANGED,
     .reason = "not supported; a node whose interface loses its link always leaves the election"},
    {"use_vmac", .handler = parse_virtual_mac_statement},
    {"use_vmac_addr",
     .reason = "not needed; with virtual_mac, all VIPs use the virtual MAC address"},
    {"vmac_xmit_base",
     .reason = "not needed; regha chooses the interface that sends advertisements"},
    {"use_ipvlan", .diag_kind = KEEPALIVED_DIAG_NEEDS_REVIEW,
     .reason = "ipvlan is not supported; the closest option is virtual_mac"},
    {"garp_master_repeat", .handler = parse_garp_repeat_statement},
    {"garp_master_refresh", .parse_value = import_rule_read_duration,
     .setting = IMPORT_SETTING_GARP_REFRESH},
    {"garp_*", .reason = "not supported; regha sets the timing of gratuitous ARP automatically"},
    {"notify notify_master notify_backup notify_fault notify_stop",
     .handler = import_notify_handle_statement},
    {"notify_priority_changes",
     .reason = "no script runs on priority changes; see \"reghactl show history\" and the "
               "metrics"},
    {"notify_*", .reason = "regha runs no script for this event; use the journal or the metrics"},
    {"smtp_alert", .reason = "regha sends no email; use the included Prometheus alert rules"},
    {"skip_check_adv_addr", .reason = "not needed; regha always compares the advertised addresses"},
    {"lower_prio_no_advert",
     .reason = "not supported; regha always replies to a lower-priority advertisement at "
               "once (RFC 9568 section 6.4.3)"},
    {"higher_prio_send_advert",
     .reason = "not needed; regha always sends this advertisement, so that the election's winner "
               "sends the last gratuitous ARP"},
    {"strict_mode", .handler = parse_strict_mode_statement,
     .reason = "not needed; regha follows RFC 9568, and always accepts traffic to the VIPs"},
    {"accept", .reason = "always"},
    {"no_accept", .diag_kind = KEEPALIVED_DIAG_NEEDS_REVIEW,
     .reason = "not supported; regha always accepts traffic to the VIPs, so block unwanted "
               "traffic in the firewall"},
    {"down_timer_adverts", .diag_kind = KEEPALIVED_DIAG_NEEDS_REVIEW,
     .reason = "regha always waits for 3 missed advertisements (RFC 9568 section 6.1): set "
               "3 in every keepalived.conf before you migrate"},
    {"virtual_routes", .diag_kind = KEEPALIVED_DIAG_NEEDS_REVIEW, .requires_block = true,
     .reason = "regha does not manage routes; set them from an on_transition hook"},
    {"virtual_rules", .diag_kind = KEEPALIVED_DIAG_NEEDS_REVIEW, .requires_block = true,
     .reason = "regha does not manage routing rules; set them from an on_transition hook"},
    {"promote_secondaries",
     .reason = "not needed; removing a /32 or /128 VIP never removes other addresses"},
    {"lvs_sync_daemon_interface", .diag_kind = KEEPALIVED_DIAG_NEEDS_REVIEW,
     .reason = "LVS is not supported; keep using keepalived for it"},
    {"native_ipv6", .reason = "not needed; regha takes the address family from the VIPs"},
    {"debug", .reason = "use reghad --log-level instead"},
    {"kernel_rx_buf_size", .reason = "not needed; regha sizes its receive buffers automatically"},
    {"linkbeat_use_polling", .reason = "not needed; regha gets link changes from the kernel"},
    {.keyword = NULL},
};

static bool is_router_name_taken(const struct import_source_file *source, const char *name)
{
    const struct import_router *router = source->routers;

    while (router != NULL && strcmp(router->name, name) != 0)
        router = router->next;
    return router != NULL;
}

/* Returns regha's default name for a router, which is based on its VRID. */
static const char *format_default_router_name(const struct import_source_file *source,
                                              const struct keepalived_statement *statement)
{
    for (const struct keepalived_statement *line = statement->first_child; line != NULL;
         line = line->next)
        if (strcmp(line->tokens[0], "virtual_router_id") == 0 && line->token_count > 1)
            return import_model_sanitize_name(
                source->arena, import_model_format_string(source->arena, "vr%s", line->tokens[1]));
    return "vr";
}

static const char *choose_router_name(struct import_source_file *source,
                                      const struct keepalived_statement *statement)
{
    const char *const original_name = statement->tokens[1];
    const char *const name = import_model_is_usable_name(original_name)
                                 ? import_model_sanitize_name(source->arena, original_name)
                                 : format_default_router_name(source, statement);

    if (name != NULL && strcmp(name, original_name) != 0)
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_SETTING_CHANGED, statement,
            "renamed, because a name may have at most 31 letters, digits, '.', '_' and '-'");
    if (name != NULL && is_router_name_taken(source, name))
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_NEEDS_REVIEW, statement,
            "another instance has the same name; rename one of the virtual routers");
    return name;
}

/* keepalived ignores an instance that does not have exactly one name, or whose name is a duplicate. */
static const char *find_reason_to_ignore(const struct import_source_file *source,
                                         const struct keepalived_statement *statement)
{
    if (statement->token_count != 2)
        return "ignored, as in keepalived, because an instance needs a name of one word";
    if (import_model_find_router(source, statement->tokens[1]))
        return "ignored, as in keepalived, because an earlier instance has the same name";
    return NULL;
}

void import_instance_handle_block(struct import_source_file *source,
                                  const struct keepalived_statement *statement)
{
    struct import_router *const router = arena_allocate(source->arena, 1, sizeof(*router));
    const char *const reason = find_reason_to_ignore(source, statement);
    size_t count = 0;

    if (reason != NULL) {
        import_rule_add_diag(source, KEEPALIVED_DIAG_INVALID_INPUT, statement, reason);
        return;
    }
    for (const struct import_router *other_router = source->routers; other_router != NULL;
         other_router = other_router->next)
        count++;
    if (router == NULL || count == ROUTERS_MAX) {
        import_rule_add_diag(source, KEEPALIVED_DIAG_NEEDS_REVIEW, statement,
                             "not imported: regha supports at most 255 instances");
        return;
    }
    router->name = choose_router_name(source, statement);
    router->original_name = statement->tokens[1];
    router->loc = statement->loc;
    if (router->name == NULL)
        return;
    source->router = router;
    import_rule_apply_to_block(instance_rules, source, statement);
    check_authentication(source, statement, router);
    import_resolve_instance_settings(source, router, statement);
    import_model_add_router(&source->routers, router);
}
