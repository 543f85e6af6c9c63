/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "base/macro.h"
#include "supervisord/import/resolve.h"
#include "supervisord/import/token.h"
#include "supervisord/import/translate.h"
#include "vrrp/params.h"

/*
 * Options that may follow an address in virtual_ipaddress, each with its number of values and the
 * reason why it is not converted.
 */
static const struct address_option {
    const char *name;
    size_t value_count;
    enum import_diag_kind kind;
    const char *reason;
} address_options[] = {
    {"brd", 1, IMPORT_DIAG_SETTING_DROPPED, "brd: a virtual address needs no broadcast address"},
    {"broadcast", 1, IMPORT_DIAG_SETTING_DROPPED,
     "brd: a virtual address needs no broadcast address"},
    {"label", 1, IMPORT_DIAG_SETTING_DROPPED,
     "label: there are none, \"reghactl show vips\" names the addresses"},
    {"scope", 1, IMPORT_DIAG_SETTING_DROPPED, "scope: always global"},
    {"peer", 1, IMPORT_DIAG_NEEDS_REVIEW, "peer: no point-to-point addresses"},
    {"home", 0, IMPORT_DIAG_SETTING_DROPPED, "home: not set"},
    {"-nodad", 0, IMPORT_DIAG_SETTING_DROPPED, "-nodad: virtual addresses never wait for DAD"},
    {"mngtmpaddr", 0, IMPORT_DIAG_SETTING_DROPPED, "mngtmpaddr: not set"},
    {"noprefixroute", 0, IMPORT_DIAG_SETTING_DROPPED, "noprefixroute: /32 and /128 make no route"},
    {"autojoin", 0, IMPORT_DIAG_SETTING_DROPPED, "autojoin: not set"},
    {"no_track", 0, IMPORT_DIAG_SETTING_DROPPED,
     "no_track: an address that is taken away is put back"},
    {"preferred_lft", 1, IMPORT_DIAG_SETTING_DROPPED, "preferred_lft: set by itself"},
    {"use_vmac", 0, IMPORT_DIAG_SETTING_DROPPED, "use_vmac: see virtual_mac"},
    {"track_group", 1, IMPORT_DIAG_SETTING_DROPPED, "track_group: no such groups"},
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
                                    const struct import_statement *line,
                                    const struct import_router *router, const char *interface)
{
    const char *const quoted_interface = import_model_quote_string(source->arena, interface);
    const char *const router_interface = router->values[IMPORT_SETTING_INTERFACE].text;

    if (router_interface == NULL || strcmp(router_interface, quoted_interface) != 0)
        import_rule_add_diag(
            source, IMPORT_DIAG_NEEDS_REVIEW, line,
            "dev: addresses are on the interface of the adverts; on another one they "
            "need a virtual router of their own, in the same group");
}

static void check_address_options(struct import_source_file *source,
                                  const struct import_statement *line, size_t i,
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
            import_rule_add_diag(source, IMPORT_DIAG_SETTING_DROPPED, line,
                                 "what follows the address");
            return;
        }
    }
}

/* keepalived accepts an address with an invalid prefix length and treats it as a host address. */
static bool read_address(struct import_source_file *source, const struct import_statement *line,
                         struct address *ret_address)
{
    const char *const token = line->tokens[0];
    const char *const host =
        import_model_format_string(source->arena, "%.*s", (int)strcspn(token, "/"), token);

    if (address_parse(token, ret_address) == 0)
        return true;
    if (host == NULL || address_parse(host, ret_address) < 0) {
        import_rule_add_diag(source, IMPORT_DIAG_INVALID_INPUT, line,
                             "is no address, and is left out");
        return false;
    }
    import_rule_add_diag(
        source, IMPORT_DIAG_SETTING_CHANGED, line,
        "without its prefix, which is a number up to 32, or 128 of IPv6: keepalived "
        "does without it, too");
    return true;
}

static void parse_address_line(struct import_source_file *source,
                               const struct import_statement *line, struct import_router *router)
{
    char text[ADDRESS_TEXT_BYTES];
    struct address address;

    if (!read_address(source, line, &address))
        return;
    /* The router's family comes from virtual_ipaddress, not from the excluded addresses. */
    const bool is_excluded = strcmp(line->parent->tokens[0], "virtual_ipaddress") != 0;
    if (!is_excluded && router->family == 0)
        router->family = address.family;
    if (!is_excluded && router->family != address.family) {
        import_rule_add_diag(source, IMPORT_DIAG_NEEDS_REVIEW, line,
                             "left out, as by keepalived: an instance has the family of its first "
                             "address; add it to the addresses once no keepalived is left");
        return;
    }
    struct import_list *const list = is_excluded ? &router->excluded_addresses : &router->addresses;
    router->has_ipv6 = router->has_ipv6 || (!is_excluded && address.family == AF_INET6);
    const char *const address_text = address_format(&address, text);
    if (!import_model_list_append(
            source->arena, list, import_model_quote_string(source->arena, address_text), line->loc))
        import_rule_add_diag(
            source, IMPORT_DIAG_NEEDS_REVIEW, line,
            "is there already: keepalived names it twice, and drops adverts that do "
            "not; take it out of every keepalived.conf before you migrate");
    check_address_options(source, line, 1, router);
}

static void parse_virtual_addresses_statement(struct import_source_file *source,
                                              const struct import_statement *statement,
                                              void *target)
{
    for (const struct import_statement *line = statement->first_child; line != NULL;
         line = line->next)
        parse_address_line(source, line, target);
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
                                 const struct import_statement *statement, void *target)
{
    struct import_router *const router = target;
    int64_t vrid;

    if (!import_rule_parse_number(source, statement, &vrid))
        return;
    if (vrid < 1 || vrid > VRID_MAX)
        import_rule_add_diag(source, IMPORT_DIAG_INVALID_INPUT, statement, "must be 1 to 255");
    else
        import_model_set_value(&router->vrid, import_model_format_number(source->arena, vrid),
                               statement->loc);
}

/*
 * Imports the priority, clamped to 9..254. regha reserves lower values for unhealthy nodes, and
 * VRRP reserves 255 for the address owner.
 */
static void parse_priority_statement(struct import_source_file *source,
                                     const struct import_statement *statement, void *target)
{
    struct import_router *const router = target;
    int64_t priority;

    /* For an invalid number, keepalived uses the default priority, even with "state MASTER". */
    if (!import_rule_parse_number(source, statement, &priority))
        priority = PRIORITY_DEFAULT;
    router->original_priority = priority;
    router->is_address_owner = priority == PRIORITY_ADDRESS_OWNER;
    if (router->is_address_owner) {
        import_rule_add_diag(
            source, IMPORT_DIAG_SETTING_CHANGED, statement,
            "254: 255 says that the node owns the addresses and takes them whenever it starts; "
            "write 255 if it does");
        priority = VRRP_PRIORITY_MAX;
    }
    if (priority < 1 || priority > PRIORITY_ADDRESS_OWNER) {
        import_rule_add_diag(source, IMPORT_DIAG_SETTING_CHANGED, statement,
                             "100: it must be 1 to 255, and keepalived takes its default instead");
        router->original_priority = priority = PRIORITY_DEFAULT;
    }
    if (priority < VRRP_PRIORITY_HEALTHY_MIN) {
        import_rule_add_diag(source, IMPORT_DIAG_SETTING_CHANGED, statement,
                             "9: lower ones say that a node is degraded");
        priority = VRRP_PRIORITY_HEALTHY_MIN;
    }
    import_model_set_value(&router->priority, import_model_format_number(source->arena, priority),
                           statement->loc);
}

static void parse_advert_interval_statement(struct import_source_file *source,
                                            const struct import_statement *statement, void *target)
{
    struct import_router *const router = target;
    int64_t interval_us;

    if (!import_rule_parse_seconds(source, statement, &interval_us))
        return;
    if (interval_us < ADVERT_INTERVAL_MIN_US || interval_us > ADVERT_INTERVAL_MAX_US) {
        import_rule_add_diag(source, IMPORT_DIAG_SETTING_DROPPED, statement,
                             "it must be 0.01 to 255 seconds, and keepalived ignores it");
        return;
    }
    router->advert_interval_us = interval_us;
    router->values[IMPORT_SETTING_ADVERT_INTERVAL].loc = statement->loc;
}

static void parse_nopreempt_statement(struct import_source_file *source,
                                      const struct import_statement *statement, void *target)
{
    struct import_router *const router = target;

    (void)source;
    import_model_set_value(&router->values[IMPORT_SETTING_PREEMPT], "false", statement->loc);
}

static void parse_preempt_statement(struct import_source_file *source,
                                    const struct import_statement *statement, void *target)
{
    struct import_router *const router = target;

    (void)source;
    (void)statement;
    router->values[IMPORT_SETTING_PREEMPT].text = NULL; /* Cancels an earlier nopreempt. */
}

static void parse_preempt_delay_statement(struct import_source_file *source,
                                          const struct import_statement *statement, void *target)
{
    struct import_router *const router = target;
    int64_t delay_us;

    if (import_token_parse_seconds(import_tree_get_token(statement, 1) ? statement->tokens[1] : "",
                                   &delay_us) &&
        delay_us > PREEMPT_DELAY_MAX_US)
        import_rule_add_diag(source, IMPORT_DIAG_SETTING_DROPPED, statement,
                             "keepalived ignores more than 1000 seconds");
    else
        import_rule_read_nonzero_duration(source, statement,
                                          &router->values[IMPORT_SETTING_PREEMPT_DELAY]);
}

/* In keepalived, a later "state BACKUP" does not override MASTER, but any other value does. */
static void parse_initial_state_statement(struct import_source_file *source,
                                          const struct import_statement *statement, void *target)
{
    struct import_router *const router = target;
    const char *const token = import_tree_get_token(statement, 1);

    (void)source;
    router->has_initial_state = true;
    router->is_initial_state_master =
        token != NULL && (strcmp(token, "MASTER") == 0 ||
                          (router->is_initial_state_master && strcmp(token, "BACKUP") == 0));
}

static void parse_strict_mode_statement(struct import_source_file *source,
                                        const struct import_statement *statement, void *target)
{
    struct import_router *const router = target;

    (void)source;
    router->has_strict_mode_setting = true;
    router->is_strict_mode = import_token_is_true_value(import_tree_get_token(statement, 1));
}

static void parse_password_statement(struct import_source_file *source,
                                     const struct import_statement *statement, void *target)
{
    struct import_router *const router = target;
    const char *const token = import_tree_get_token(statement, 1);

    if (token == NULL)
        return;
    if (strlen(token) > PASSWORD_LENGTH_MAX)
        import_rule_add_redacted_diag(source, IMPORT_DIAG_SETTING_CHANGED, statement,
                                      "cut to the 8 characters that were ever sent");
    import_model_set_value(
        &router->values[IMPORT_SETTING_VRRPV2_PASSWORD],
        import_model_quote_string(source->arena,
                                  import_model_format_string(source->arena, "%.8s", token)),
        statement->loc);
}

static void parse_auth_type_statement(struct import_source_file *source,
                                      const struct import_statement *statement, void *target)
{
    struct import_router *const router = target;
    const char *const token = import_tree_get_token(statement, 1);

    if (token == NULL)
        return;
    if (router->auth_type == NULL || strcmp(token, "PASS") == 0 || strcmp(token, "AH") == 0)
        router->auth_type = token;
    if (strcmp(token, "AH") == 0)
        import_rule_add_diag(
            source, IMPORT_DIAG_NEEDS_REVIEW, statement,
            "authentication by IPsec AH is refused, for no VRRP since 2004 has it: "
            "change every keepalived.conf to PASS or to none before you migrate, else "
            "two nodes are Active");
    else if (strcmp(token, "PASS") != 0)
        import_rule_add_diag(
            source, IMPORT_DIAG_SETTING_DROPPED, statement,
            "neither PASS nor AH, so keepalived ignores it: a password is sent only with PASS");
}

static void parse_authentication_statement(struct import_source_file *source,
                                           const struct import_statement *statement, void *target)
{
    static const struct import_keyword_rule rules[] = {
        {"auth_type", .handler = parse_auth_type_statement},
        {"auth_pass", .handler = parse_password_statement},
        {.keyword = NULL},
    };

    import_rule_apply_to_block(rules, source, statement, target);
}

/*
 * Checks auth_type and auth_pass together, because they may be in different authentication blocks.
 * Diagnostics point to the last such block.
 */
static void check_authentication(struct import_source_file *source,
                                 const struct import_statement *instance,
                                 struct import_router *router)
{
    const char *const type = router->auth_type;
    const struct import_statement *statement = instance;

    for (const struct import_statement *line = instance->first_child; line != NULL;
         line = line->next)
        if (strcmp(line->tokens[0], "authentication") == 0)
            statement = line;
    if (type == NULL && router->values[IMPORT_SETTING_VRRPV2_PASSWORD].text != NULL)
        import_rule_add_diag(source, IMPORT_DIAG_SETTING_DROPPED, statement,
                             "its password: without an auth_type keepalived sends none");
    if (type == NULL || strcmp(type, "PASS") != 0)
        router->values[IMPORT_SETTING_VRRPV2_PASSWORD].text = NULL;
    if (router->values[IMPORT_SETTING_VRRPV2_PASSWORD].text != NULL && !source->is_strict_mode)
        import_rule_add_diag(source, IMPORT_DIAG_SETTING_CHANGED, statement,
                             "legacy_password, in clear as it was: it travels in clear, too, and "
                             "protects from nothing; leave it out once no keepalived is left");
}

/*
 * Parses a unicast address and ignores any prefix length, as keepalived does. The first address in
 * a vrrp_instance, even a peer's, sets the instance's address family. If keepalived would ignore
 * the address, adds a diagnostic and returns NULL.
 */
static const char *parse_unicast_address(struct import_source_file *source,
                                         const struct import_statement *statement, size_t i,
                                         struct import_router *router)
{
    const char *const token = import_tree_get_token(statement, i);
    char text[ADDRESS_TEXT_BYTES];
    struct address address;

    if (token == NULL || address_parse(token, &address) < 0) {
        import_rule_add_diag(source, IMPORT_DIAG_INVALID_INPUT, statement,
                             "is no address, and is left out");
        return NULL;
    }
    if (router->family == 0)
        router->family = address.family;
    if (router->family != address.family) {
        import_rule_add_diag(
            source, IMPORT_DIAG_INVALID_INPUT, statement,
            "left out, as by keepalived: it is not of the family of the instance's "
            "first address");
        return NULL;
    }
    return arena_strdup(source->arena, address_format_host(&address, text));
}

static void parse_unicast_peers_statement(struct import_source_file *source,
                                          const struct import_statement *statement, void *target)
{
    struct import_router *const router = target;

    for (const struct import_statement *peer = statement->first_child; peer != NULL;
         peer = peer->next) {
        const char *const host = parse_unicast_address(source, peer, 0, router);
        if (host == NULL)
            continue;
        import_model_list_append(source->arena, &router->unicast_peers, host, peer->loc);
        if (peer->token_count > 1)
            import_rule_add_diag(source, IMPORT_DIAG_SETTING_DROPPED, peer,
                                 "what follows the address: packets must have TTL 255");
    }
    if (router->unicast_peers.count > 0)
        import_model_set_value(&router->values[IMPORT_SETTING_TRANSPORT], "\"unicast\"",
                               statement->loc);
}

static void parse_unicast_ttl_statement(struct import_source_file *source,
                                        const struct import_statement *statement, void *target)
{
    struct import_router *const router = target;

    /* The result is ignored, because the parser itself reports an invalid number. */
    (void)import_rule_parse_number(source, statement, &router->unicast_ttl);
}

static void parse_source_address_statement(struct import_source_file *source,
                                           const struct import_statement *statement, void *target)
{
    struct import_router *const router = target;

    import_model_set_value(&router->source_address,
                           parse_unicast_address(source, statement, 1, router), statement->loc);
}

static void parse_virtual_mac_statement(struct import_source_file *source,
                                        const struct import_statement *statement, void *target)
{
    struct import_router *const router = target;

    import_model_set_value(&router->values[IMPORT_SETTING_VIRTUAL_MAC], "true", statement->loc);
    if (statement->token_count > 1)
        import_rule_add_diag(source, IMPORT_DIAG_SETTING_CHANGED, statement,
                             "virtual_mac: the interface and its MAC have fixed names");
}

static void parse_garp_repeat_statement(struct import_source_file *source,
                                        const struct import_statement *statement, void *target)
{
    struct import_router *const router = target;
    int64_t repeat;

    if (!import_rule_parse_number(source, statement, &repeat))
        return;
    if (repeat < 1 || repeat > GARP_REPEAT_MAX)
        import_rule_add_diag(source, IMPORT_DIAG_SETTING_CHANGED, statement, "must be 1 to 20");
    repeat = repeat < 1 ? 1 : repeat > GARP_REPEAT_MAX ? GARP_REPEAT_MAX : repeat;
    import_model_set_value(&router->values[IMPORT_SETTING_GARP_REPEAT],
                           import_model_format_number(source->arena, repeat), statement->loc);
}

static const struct import_keyword_rule instance_rules[] = {
    {"state", .handler = parse_initial_state_statement,
     .reason = "nothing to set: the greatest priority decides"},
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
    {"virtual_ipaddress virtual_ipaddress_excluded", .handler = parse_virtual_addresses_statement,
     .requires_block = true},
    {"no_virtual_ipaddress", .diag_kind = IMPORT_DIAG_NEEDS_REVIEW,
     .reason = "a virtual router has one address at least"},
    {"unicast_peer", .handler = parse_unicast_peers_statement, .requires_block = true},
    {"unicast_src_ip", .handler = parse_source_address_statement},
    {"unicast_ttl", .handler = parse_unicast_ttl_statement},
    {"mcast_src_ip", .handler = parse_source_address_statement},
    {"mcast_dst_ip", .handler = import_rule_handle_multicast_group},
    {"track_interface", .handler = import_track_handle_track_interface, .requires_block = true},
    {"track_script track_process", .handler = import_track_handle_track_script,
     .requires_block = true},
    {"track_file", .diag_kind = IMPORT_DIAG_NEEDS_REVIEW, .requires_block = true,
     .reason =
         "no number in a file changes a priority: a probe of type file looks at a file's age, one "
         "of type exec at anything"},
    {"track_bfd", .diag_kind = IMPORT_DIAG_NEEDS_REVIEW, .requires_block = true,
     .reason = "no BFD: a short advert_interval finds a silent node as fast"},
    {"track_src_ip", .reason = "always: without its address a node is no candidate"},
    {"dont_track_primary", .diag_kind = IMPORT_DIAG_SETTING_CHANGED,
     .reason = "the interface is always watched: a node without a link is no candidate"},
    {"use_vmac", .handler = parse_virtual_mac_statement},
    {"use_vmac_addr", .reason = "with virtual_mac all addresses are on the virtual MAC"},
    {"vmac_xmit_base", .reason = "adverts choose their way by themselves"},
    {"use_ipvlan", .diag_kind = IMPORT_DIAG_NEEDS_REVIEW,
     .reason = "no ipvlan: virtual_mac is the nearest"},
    {"garp_master_repeat", .handler = parse_garp_repeat_statement},
    {"garp_master_refresh", .parse_value = import_rule_read_duration,
     .setting = IMPORT_SETTING_GARP_REFRESH},
    {"garp_*", .reason = "announcements are repeated and paced by themselves"},
    {"notify notify_master notify_backup notify_fault notify_stop",
     .handler = import_notify_handle_statement},
    {"notify_priority_changes", .reason = "show history and the metrics tell them"},
    {"notify_*", .reason = "no such event: the journal and the metrics tell it"},
    {"smtp_alert", .reason = "no mail is sent: alert rules for Prometheus are shipped"},
    {"skip_check_adv_addr", .reason = "lists are compared and counted without delay"},
    {"lower_prio_no_advert",
     .reason = "a lower router is answered at once, RFC 9568 section 6.4.3"},
    {"higher_prio_send_advert", .reason = "always, so that the winner announces last"},
    {"strict_mode", .handler = parse_strict_mode_statement,
     .reason = "RFC 9568 is kept, and addresses are always answered for"},
    {"accept", .reason = "always"},
    {"no_accept", .diag_kind = IMPORT_DIAG_NEEDS_REVIEW,
     .reason = "addresses are always answered for: filter in the firewall what is to be refused"},
    {"down_timer_adverts", .diag_kind = IMPORT_DIAG_NEEDS_REVIEW,
     .reason =
         "always 3, RFC 9568 section 6.1: make it 3 in every keepalived.conf before you migrate"},
    {"virtual_routes", .diag_kind = IMPORT_DIAG_NEEDS_REVIEW, .requires_block = true,
     .reason = "no routes are moved: set them from an on_transition program"},
    {"virtual_rules", .diag_kind = IMPORT_DIAG_NEEDS_REVIEW, .requires_block = true,
     .reason = "no rules are moved: set them from an on_transition program"},
    {"promote_secondaries", .reason = "addresses of /32 and /128 never take others away"},
    {"lvs_sync_daemon_interface", .diag_kind = IMPORT_DIAG_NEEDS_REVIEW,
     .reason = "no LVS: leave it to keepalived"},
    {"native_ipv6", .reason = "the addresses say it"},
    {"debug", .reason = "reghad --log-level"},
    {"kernel_rx_buf_size", .reason = "sized by itself"},
    {"linkbeat_use_polling", .reason = "the kernel tells of links"},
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
                                              const struct import_statement *statement)
{
    for (const struct import_statement *line = statement->first_child; line != NULL;
         line = line->next)
        if (strcmp(line->tokens[0], "virtual_router_id") == 0 && line->token_count > 1)
            return import_model_sanitize_name(
                source->arena, import_model_format_string(source->arena, "vr%s", line->tokens[1]));
    return "vr";
}

static const char *choose_router_name(struct import_source_file *source,
                                      const struct import_statement *statement)
{
    const char *const original_name = statement->tokens[1];
    const char *const name = import_model_is_usable_name(original_name)
                                 ? import_model_sanitize_name(source->arena, original_name)
                                 : format_default_router_name(source, statement);

    if (name != NULL && strcmp(name, original_name) != 0)
        import_rule_add_diag(source, IMPORT_DIAG_SETTING_CHANGED, statement,
                             "a name has 31 letters, digits, '.', '_' and '-' at most");
    if (name != NULL && is_router_name_taken(source, name))
        import_rule_add_diag(source, IMPORT_DIAG_NEEDS_REVIEW, statement,
                             "another one has this name");
    return name;
}

/*
 * keepalived ignores an instance that does not have exactly one name, or whose name is a duplicate.
 */
static bool is_instance_accepted_by_keepalived(struct import_source_file *source,
                                               const struct import_statement *statement)
{
    const struct import_router *other_router = source->routers;

    if (statement->token_count != 2) {
        import_rule_add_diag(source, IMPORT_DIAG_INVALID_INPUT, statement,
                             "left out, as by keepalived: an instance has a name of one word");
        return false;
    }
    while (other_router != NULL && strcmp(other_router->original_name, statement->tokens[1]) != 0)
        other_router = other_router->next;
    if (other_router != NULL)
        import_rule_add_diag(
            source, IMPORT_DIAG_INVALID_INPUT, statement,
            "left out, as by keepalived: there is an instance of this name before it");
    return other_router == NULL;
}

void import_instance_handle_block(struct import_source_file *source,
                                  const struct import_statement *statement, void *target)
{
    struct import_router *const router = arena_allocate(source->arena, 1, sizeof(*router));
    size_t count = 0;

    (void)target;
    if (!is_instance_accepted_by_keepalived(source, statement))
        return;
    for (const struct import_router *other_router = source->routers; other_router != NULL;
         other_router = other_router->next)
        count++;
    if (router == NULL || count == ROUTERS_MAX) {
        import_rule_add_diag(source, IMPORT_DIAG_NEEDS_REVIEW, statement,
                             "more than 255 instances: left out");
        return;
    }
    router->name = choose_router_name(source, statement);
    router->original_name = statement->tokens[1];
    router->loc = statement->loc;
    if (router->name == NULL)
        return;
    import_rule_apply_to_block(instance_rules, source, statement, router);
    check_authentication(source, statement, router);
    import_resolve_instance_settings(source, router, statement);
    import_model_add_router(&source->routers, router);
}
