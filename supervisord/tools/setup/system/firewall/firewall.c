/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/system/firewall/firewall.h"

#include <errno.h>
#include <limits.h>
#include <stdarg.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/net/port_owner.h"
#include "base/strbuf.h"
#include "supervisord/tools/setup/system/command.h"
#include "supervisord/tools/setup/system/firewall/firewalld.h"
#include "supervisord/tools/setup/system/firewall/profile.h"

#define RULES_BYTES 65536
#define PORT_BYTES  16

#define UFW_EARLY_RULES_PATH "/etc/ufw/before.rules"
#define UFW_NOT_LOCAL        "-A ufw-not-local"
#define UFW_LOCAL_RULE       UFW_NOT_LOCAL " -m addrtype --dst-type LOCAL"

/* As both firewalls write them, such as "5000/tcp". */
struct client_ports {
    char registry[PORT_BYTES];
    char issuer[PORT_BYTES]; /* "" without roles. */
};

/* The existing rules of ufw, or of one zone of firewalld. */
struct rule_set {
    const struct settings *settings;
    const struct requirements *list;
    const char *own_rules;
    const char *listing;
    const struct setup_zone *zone; /* NULL for ufw. */
    const char *command;           /* firewall-cmd with the options that select the zone. */
};

/* Returns true if `text` occurs in `rules` between blanks. */
static bool has_rule(const char *rules, const char *text)
{
    for (const char *p = strstr(rules, text); p; p = strstr(p + 1, text))
        if ((p == rules || strchr(" \n", p[-1])) && strchr(" \n", p[strlen(text)]))
            return true;
    return false;
}

static bool is_missing(const struct setup_firewall_rule *rule)
{
    return !rule->is_present && !rule->is_withheld;
}

static bool is_kept_closed(const struct setup_firewall_rule *rule)
{
    return !rule->is_present && rule->is_withheld && !rule->is_partly_open && !rule->is_deferred;
}

static void add_rule(struct setup_firewall *firewall, const struct setup_firewall_rule *rule)
{
    for (size_t i = 0; i < firewall->rule_count; i++)
        if (strcmp(firewall->rules[i].command, rule->command) == 0)
            return;
    if (firewall->rule_count == SETUP_FIREWALL_RULES_MAX)
        return;
    firewall->rules[firewall->rule_count++] = *rule;
    firewall->missing_count += is_missing(rule);
    firewall->closed_count += is_kept_closed(rule);
}

static struct setup_filter_result evaluate(const struct rule_set *set,
                                           const struct requirement *item, const char *protocol,
                                           const struct address *node)
{
    const struct setup_filter_query query = {
        .settings = set->settings,
        .node = node,
        .port = item->port,
        .last_port = item->last_port,
        .protocol = protocol,
        .read_profile = set->zone ? setup_profile_read_service : setup_profile_read_application,
        .own_rules = set->own_rules,
        .is_behind_proxy = item->is_behind_proxy,
    };

    return set->zone ? setup_filter_evaluate_zone(set->zone, &query)
                     : setup_filter_evaluate_ufw(set->listing, &query);
}

static const char *format_range(const struct requirement *item, char separator,
                                char text[PORT_BYTES])
{
    if (item->last_port == item->port)
        snprintf(text, PORT_BYTES, "%u", item->port);
    else
        snprintf(text, PORT_BYTES, "%u%c%u", item->port, separator, item->last_port);
    return text;
}

__attribute__((format(printf, 2, 3))) static struct setup_firewall_rule
find_ufw_rule(const char *rules, const char *format, ...)
{
    struct setup_firewall_rule rule = {.is_present = false};
    va_list args;

    va_start(args, format);
    vsnprintf(rule.command, sizeof(rule.command), format, args);
    va_end(args);
    rule.is_present = has_rule(rules, rule.command);
    return rule;
}

static struct setup_firewall_rule
find_port_rule(const struct rule_set *set, const struct requirement *item, const char *protocol)
{
    struct setup_firewall_rule rule = {.is_present = false};
    char range[PORT_BYTES], port[2 * PORT_BYTES];

    if (!set->zone)
        return find_ufw_rule(set->listing, "ufw allow %u/%s", item->port, protocol);
    snprintf(port, sizeof(port), "%s/%s", format_range(item, '-', range), protocol);
    rule.is_present = setup_zone_has_value(set->zone, "ports", port);
    strbuf_format_message(rule.command, sizeof(rule.command), "%s --add-port=%s", set->command,
                          port);
    return rule;
}

static bool has_own_port_rule(const struct rule_set *set, const struct requirement *item,
                              const char *protocol)
{
    char options[SETUP_FIREWALL_COMMAND_BYTES], range[PORT_BYTES];

    strbuf_format_message(options, sizeof(options), "--zone=%s --add-port=%s/%s", set->zone->name,
                          format_range(item, '-', range), protocol);
    return set->own_rules && has_rule(set->own_rules, options);
}

/* A zone with sources is firewalld's other way to admit only some clients. */
static bool is_open_in_source_zone(const struct rule_set *set, const struct requirement *item,
                                   const char *protocol, enum setup_firewall_scope scope)
{
    struct setup_zone zone;
    const struct rule_set other = {
        .settings = set->settings, .own_rules = set->own_rules, .zone = &zone};
    char source[SETUP_ZONE_WORD_BYTES];

    for (const char *listing = set->listing; set->zone && setup_zone_next(&listing, &zone);) {
        const char *sources = setup_zone_get_values(&zone, "sources");

        if (!setup_zone_next_word(&sources, source) || has_own_port_rule(&other, item, protocol))
            continue;
        const struct setup_filter_result result = evaluate(&other, item, protocol, NULL);
        if (result.is_open || result.is_partly_open ||
            (scope == SETUP_FIREWALL_UNSEEN && setup_zone_has_value(&zone, "target", "ACCEPT")))
            return true;
    }
    return false;
}

/* The clients' other ports inherit a restriction of the registry's port. */
static bool is_registry_restricted(const struct rule_set *set, enum setup_firewall_scope scope)
{
    const struct requirement *item =
        requirements_find_port(set->list, REQUIREMENT_SERVICE_REGISTRY);

    if (!item)
        return false;
    const struct setup_filter_result result = evaluate(set, item, "tcp", NULL);
    if (result.is_denied || result.is_open)
        return result.is_denied;
    return result.is_partly_open || is_open_in_source_zone(set, item, "tcp", scope) ||
           (scope == SETUP_FIREWALL_UNSEEN && result.is_doubtful);
}

static void find_precedent(const struct rule_set *set, struct setup_firewall_rule *rule)
{
    const struct requirement *item =
        requirements_find_port(set->list, REQUIREMENT_SERVICE_REGISTRY);
    const bool is_truncated = !set->zone && strlen(set->listing) >= RULES_BYTES - 1;

    if (!item || is_truncated || evaluate(set, item, "tcp", NULL).is_denied)
        return;
    const struct setup_firewall_rule precedent = find_port_rule(set, item, "tcp");
    if (precedent.is_present)
        memcpy(rule->precedent, precedent.command, sizeof(rule->precedent));
}

static void add_node_rule(struct setup_firewall *firewall, struct setup_firewall_rule *rule,
                          struct setup_filter_result result)
{
    if (firewall->scope != SETUP_FIREWALL_REQUESTED || result.is_denied)
        rule->is_present |= result.is_open;
    rule->is_withheld = result.is_denied;
    add_rule(firewall, rule);
}

static void open_port_to_nodes(struct setup_firewall *firewall, const struct rule_set *set,
                               const struct requirement *item, const char *protocol)
{
    /* A rule such as `ufw limit` may admit the nodes, so health must not demand another one. */
    const bool is_optional = firewall->scope == SETUP_FIREWALL_UNSEEN && !item->is_behind_proxy &&
                             evaluate(set, item, protocol, NULL).is_partly_open;
    char host[ADDRESS_TEXT_BYTES], range[PORT_BYTES];

    format_range(item, set->zone ? '-' : ':', range);
    for (size_t i = 0; i < set->settings->node_count; i++) {
        const struct address *address = &set->settings->nodes[i].address;
        struct setup_firewall_rule rule = {.is_present = false};

        if ((int)i == set->settings->self_index)
            continue;
        address_format_host(address, host);
        if (!set->zone)
            rule =
                find_ufw_rule(set->listing, SETUP_FIREWALL_NODE_RULE " %s to any port %s proto %s",
                              host, range, protocol);
        else if (strbuf_format_exact(
                     rule.command, sizeof(rule.command),
                     "%s --add-rich-rule='rule family=ipv%d " SETUP_FIREWALL_RICH_SOURCE
                     "%s port port=%s protocol=%s accept'",
                     set->command, address->family == AF_INET6 ? 6 : 4, host, range, protocol) < 0)
            continue;
        rule.is_partly_open = is_optional;
        const struct setup_filter_result result = evaluate(set, item, protocol, address);
        rule.is_present |= result.is_open;
        add_node_rule(firewall, &rule, result);
    }
}

/* Also true for a container, because docker-proxy serves IPv6 clients from behind the firewall. */
static bool would_expose_old_registry(const struct requirement *item)
{
    struct port_owner owner;

    if (!item->is_for_cutover || !port_owner_exists("", item->port))
        return false;
    port_owner_find("", item->port, &owner);
    return strcmp(owner.systemd_unit, requirements_get_unit_name(REQUIREMENT_UNIT_PROXY)) != 0;
}

static void withhold_client_port(const struct rule_set *set, const struct requirement *item,
                                 enum setup_firewall_scope scope, struct setup_firewall_rule *rule)
{
    rule->is_restricted |= is_registry_restricted(set, SETUP_FIREWALL_OFFERED);
    rule->is_for_cutover = item->is_for_cutover;
    rule->is_deferred =
        !rule->is_present && !rule->is_restricted && would_expose_old_registry(item);
    rule->is_withheld |= rule->is_deferred || is_registry_restricted(set, scope);
}

static bool admits_source(const struct setup_filter_result *result, const struct address *source)
{
    for (size_t i = 0; i < result->source_count; i++)
        if (result->sources[i].prefix_bits <= source->prefix_bits &&
            address_network_contains(&result->sources[i], source))
            return true;
    return false;
}

/* The commands differ from those for nodes, which the record deletes unless a node has the address. */
static void format_copy(const struct rule_set *set, const struct address *source, uint16_t port,
                        char ret_command[SETUP_FIREWALL_COMMAND_BYTES])
{
    char text[ADDRESS_TEXT_BYTES];

    if (source->prefix_bits == CHAR_BIT * address_size_bytes(source))
        address_format_host(source, text);
    else
        address_format(source, text);
    if (set->zone)
        strbuf_format_message(ret_command, SETUP_FIREWALL_COMMAND_BYTES,
                              "%s --add-rich-rule='rule family=ipv%d source address=\"%s\" "
                              "port port=%u protocol=tcp accept'",
                              set->command, source->family == AF_INET6 ? 6 : 4, text, port);
    else
        strbuf_format_message(ret_command, SETUP_FIREWALL_COMMAND_BYTES,
                              "ufw allow proto tcp from %s to any port %u", text, port);
}

/* A registry is of no use to a client that cannot log in. Returns true if each client then can. */
static bool copy_sources_to_login(struct setup_firewall *firewall, const struct rule_set *set,
                                  const struct requirement *login)
{
    const struct requirement *registry = login - 1; /* The list has them in this order. */
    struct rule_set with_own_rules = *set;

    if (registry->kind == REQUIREMENT_VIP) /* Of a registry with load balancing. */
        registry--;
    if (registry->service != REQUIREMENT_SERVICE_REGISTRY)
        return false;
    with_own_rules.own_rules = NULL;
    const struct setup_filter_result wanted = evaluate(set, registry, "tcp", NULL);
    const struct setup_filter_result present = evaluate(&with_own_rules, login, "tcp", NULL);
    for (size_t i = 0; i < wanted.source_count; i++) {
        struct setup_firewall_rule rule = {
            .is_copy = true, .is_present = admits_source(&present, &wanted.sources[i])};

        format_copy(set, &wanted.sources[i], login->port, rule.command);
        add_rule(firewall, &rule);
    }
    return wanted.source_count > 0 && !wanted.admits_others;
}

static void add_port_rule(struct setup_firewall *firewall, const struct rule_set *set,
                          const struct requirement *item, const char *protocol)
{
    const struct setup_filter_result result = evaluate(set, item, protocol, NULL);
    const bool has_source_zone =
        is_open_in_source_zone(set, item, protocol, SETUP_FIREWALL_OFFERED);
    struct setup_firewall_rule rule = find_port_rule(set, item, protocol);

    rule.is_for_anyone = true;
    rule.is_partly_open = result.is_partly_open;
    rule.is_present |= result.is_open;
    rule.is_withheld = rule.is_restricted =
        result.is_partly_open || result.is_denied || has_source_zone;
    if (requirements_is_only_for_nodes(item))
        rule.is_partly_open |= has_source_zone;
    else
        withhold_client_port(set, item, firewall->scope, &rule);
    rule.is_login_closed = item->service == REQUIREMENT_SERVICE_LOGIN && !item->is_for_cutover &&
                           rule.is_withheld && !rule.is_present && !result.is_partly_open &&
                           !result.is_doubtful &&
                           !is_open_in_source_zone(set, item, protocol, SETUP_FIREWALL_UNSEEN);
    /* The operator's own rules for the login port have precedence. */
    if (item->service == REQUIREMENT_SERVICE_LOGIN && !item->is_for_cutover && rule.is_withheld &&
        !rule.is_present && !result.is_partly_open && !result.is_denied && !has_source_zone)
        rule.is_partly_open = copy_sources_to_login(firewall, set, item);
    if (!result.is_doubtful && !is_open_in_source_zone(set, item, protocol, SETUP_FIREWALL_UNSEEN))
        find_precedent(set, &rule);
    add_rule(firewall, &rule);
    /* The nodes test each other's ports, and give up one that does not answer. */
    if (rule.is_withheld && !rule.is_present && item->service != REQUIREMENT_SERVICE_CHALLENGE)
        open_port_to_nodes(firewall, set, item, protocol);
}

/* Most versions of ufw cannot match the VRRP protocol, so the rules match its addresses. */
static void add_ufw_multicast_rule(struct setup_firewall *firewall, const char *rules,
                                   const char *group)
{
    struct setup_firewall_rule rule =
        find_ufw_rule(rules, SETUP_FIREWALL_MULTICAST_RULE " %s", group);

    /* ufw would replace a rule that differs only in its action. */
    rule.is_withheld = has_rule(rules, rule.command + strlen("ufw allow "));
    add_rule(firewall, &rule);
}

static void add_ufw_node_rules(struct setup_firewall *firewall, const struct rule_set *set,
                               const struct address *address)
{
    const struct requirements *list = set->list;
    char host[ADDRESS_TEXT_BYTES], range[PORT_BYTES];
    struct setup_firewall_rule rule;

    address_format_host(address, host);
    if (address->family == AF_INET6 ? list->ipv6.uses_unicast : list->ipv4.uses_unicast) {
        const struct requirement all_ports = {.last_port = UINT16_MAX};

        rule = find_ufw_rule(set->listing, SETUP_FIREWALL_NODE_RULE " %s", host);
        add_node_rule(firewall, &rule, evaluate(set, &all_ports, "", address));
        return;
    }
    REQUIREMENTS_FOR_EACH (item, list) {
        const bool uses_udp = item->service == REQUIREMENT_SERVICE_CLUSTER;

        if (item->kind != REQUIREMENT_PORT || !requirements_is_only_for_nodes(item))
            continue;
        /* Setup has opened that port to everyone if the node proxy came later. */
        if (item->service == REQUIREMENT_SERVICE_ISSUER && !item->is_behind_proxy &&
            find_port_rule(set, item, "tcp").is_present)
            continue;
        rule = find_ufw_rule(set->listing, SETUP_FIREWALL_NODE_RULE " %s to any port %s%s", host,
                             format_range(item, ':', range), uses_udp ? "" : " proto tcp");
        add_node_rule(firewall, &rule, evaluate(set, item, uses_udp ? "" : "tcp", address));
    }
}

/* ufw drops IPv4 packets for an address that the node lacks, before any rule of its command line. */
static void add_ufw_vip_rule(struct setup_firewall *firewall, const struct address *vip)
{
    struct setup_firewall_rule rule = {.is_present = false};
    char rules[RULES_BYTES], line[128], host[ADDRESS_TEXT_BYTES];

    if (vip->family != AF_INET ||
        file_read_start(UFW_EARLY_RULES_PATH, rules, sizeof(rules)) <= 0 ||
        !strstr(rules, "\n" UFW_LOCAL_RULE))
        return;
    strbuf_format_message(line, sizeof(line), UFW_NOT_LOCAL " -d %s -j RETURN",
                          address_format_host(vip, host));
    rule.is_present = has_rule(rules, line);
    /* A reload would also activate the operator's unfinished edits, and drop runtime rules. */
    strbuf_format_message(rule.command, sizeof(rule.command),
                          "sh -c \"iptables -w -I%s && sed -i --follow-symlinks '/^" UFW_LOCAL_RULE
                          "/i %s' " UFW_EARLY_RULES_PATH "\"",
                          line + strlen("-A"), line);
    add_rule(firewall, &rule);
}

static void add_ufw_commands(struct setup_firewall *firewall, const struct rule_set *set)
{
    const struct settings *settings = set->settings;
    const struct requirements *list = set->list;

    REQUIREMENTS_FOR_EACH (item, list)
        if (item->kind == REQUIREMENT_PORT && !requirements_is_only_for_nodes(item))
            add_port_rule(firewall, set, item, "tcp");
    if (list->ipv4.uses_multicast)
        add_ufw_multicast_rule(firewall, set->listing, "224.0.0.18");
    if (list->ipv6.uses_multicast)
        add_ufw_multicast_rule(firewall, set->listing, "ff02::12");
    for (size_t i = 0; i < settings->node_count; i++)
        if ((int)i != settings->self_index)
            add_ufw_node_rules(firewall, set, &settings->nodes[i].address);
    REQUIREMENTS_FOR_EACH (item, list)
        if (item->kind == REQUIREMENT_VIP)
            add_ufw_vip_rule(firewall, &item->vip);
}

static void add_zone_commands(struct setup_firewall *firewall, const struct rule_set *set)
{
    struct setup_firewall_rule vrrp = {.is_for_anyone = true};

    vrrp.is_present = setup_zone_has_value(set->zone, "protocols", "vrrp") ||
                      setup_zone_has_value(set->zone, "services", "vrrp");
    vrrp.is_withheld = vrrp.is_partly_open = setup_filter_has_rich_rule(set->zone, "=\"vrrp\"");
    if (strbuf_format_exact(vrrp.command, sizeof(vrrp.command), "%s --add-protocol=vrrp",
                            set->command) == 0)
        add_rule(firewall, &vrrp);
    REQUIREMENTS_FOR_EACH (item, set->list) {
        if (item->kind != REQUIREMENT_PORT)
            continue;
        if (item->is_behind_proxy)
            open_port_to_nodes(firewall, set, item, "tcp");
        else
            add_port_rule(firewall, set, item, "tcp");
        if (item->service == REQUIREMENT_SERVICE_CLUSTER)
            add_port_rule(firewall, set, item, "udp");
    }
}

static void add_firewalld_commands(struct setup_firewall *firewall,
                                   const struct setup_firewalld *firewalld, bool is_permanent,
                                   const struct rule_set *common)
{
    const char *listing = is_permanent ? firewalld->permanent : firewalld->runtime;
    char command[SETUP_FIREWALL_COMMAND_BYTES];
    struct setup_zone zone;
    struct rule_set set = *common;

    set.listing = listing;
    set.zone = &zone;
    set.command = command;
    while (setup_zone_next(&listing, &zone)) {
        struct strbuf text = strbuf_from_buffer(command, sizeof(command));

        if (setup_zone_has_value(&zone, "target", "ACCEPT") ||
            !setup_firewalld_is_zone_used(firewalld, zone.name, set.settings))
            continue;
        strbuf_add(&text, is_permanent ? "firewall-cmd --permanent" : "firewall-cmd");
        if (strcmp(zone.name, firewalld->default_zone) != 0)
            strbuf_format(&text, " --zone=%s", zone.name);
        add_zone_commands(firewall, &set);
    }
}

/* With another target, a zone accepts everything, or exists to block its sources. */
static bool may_have_clients(const struct setup_zone *zone)
{
    const char *sources = setup_zone_get_values(zone, "sources");
    char source[SETUP_ZONE_WORD_BYTES];

    return setup_zone_next_word(&sources, source) &&
           setup_zone_has_value(zone, "target", "default");
}

static void find_blocked_clients(struct setup_firewall *firewall,
                                 const struct setup_firewalld *firewalld,
                                 const struct settings *settings, const struct client_ports *ports)
{
    struct strbuf closed =
        strbuf_from_buffer(firewall->closed_zones, sizeof(firewall->closed_zones));
    const char *listing = firewalld->runtime;
    struct setup_zone zone;

    while (setup_zone_next(&listing, &zone)) {
        const bool is_used = setup_firewalld_is_zone_used(firewalld, zone.name, settings);
        const bool has_registry = setup_zone_has_value(&zone, "ports", ports->registry);
        const bool lacks_issuer =
            ports->issuer[0] != '\0' && !setup_zone_has_value(&zone, "ports", ports->issuer);

        if (setup_zone_has_value(&zone, "target", "ACCEPT"))
            continue;
        /* Setup refuses because of this flag. Other zones have never caused that, so they get a warning. */
        if (is_used && strcmp(zone.name, firewalld->default_zone) == 0)
            firewall->admits_only_registry = has_registry && lacks_issuer;
        if (!is_used && may_have_clients(&zone) && (!has_registry || lacks_issuer))
            strbuf_format(&closed, " %s", zone.name);
    }
}

static void inspect_firewalld(struct setup_firewall *firewall, const struct rule_set *common,
                              const struct client_ports *ports)
{
    CLEANUP(setup_firewalld_fini) struct setup_firewalld firewalld = {.runtime = NULL};

    if (!setup_firewalld_read(&firewalld))
        return;
    firewall->name = "firewalld";
    /* A rule is added twice, because a reload would discard other programs' runtime rules. */
    add_firewalld_commands(firewall, &firewalld, false, common);
    add_firewalld_commands(firewall, &firewalld, true, common);
    find_blocked_clients(firewall, &firewalld, common->settings, ports);
}

void setup_firewall_inspect(const struct settings *settings, const struct requirements *list,
                            enum setup_firewall_scope scope, const char *own_rules,
                            struct setup_firewall *ret_firewall)
{
    const struct requirement *registry = requirements_find_port(list, REQUIREMENT_SERVICE_REGISTRY);
    const uint16_t issuer_port = requirements_get_port(list, REQUIREMENT_SERVICE_LOGIN);
    struct client_ports ports = {.registry = "0/tcp"};
    struct rule_set set = {.settings = settings, .list = list, .own_rules = own_rules};
    char rules[RULES_BYTES];

    if (registry)
        snprintf(ports.registry, sizeof(ports.registry), "%d/tcp",
                 registry->is_behind_proxy ? issuer_port : registry->port);
    if (issuer_port != 0)
        snprintf(ports.issuer, sizeof(ports.issuer), "%u/tcp", issuer_port);
    *ret_firewall = (struct setup_firewall){.scope = scope};
    if (setup_command_query(rules, sizeof(rules), "env LC_ALL=C ufw status") &&
        strstr(rules, "Status: active") &&
        setup_command_query(rules, sizeof(rules), "ufw show added")) {
        ret_firewall->name = "ufw";
        set.listing = rules;
        add_ufw_commands(ret_firewall, &set);
        ret_firewall->admits_only_registry =
            issuer_port != 0 && has_rule(rules, ports.registry) && !has_rule(rules, ports.issuer);
    } else {
        inspect_firewalld(ret_firewall, &set, &ports);
    }
}

void setup_firewall_print(const struct setup_firewall *firewall, const char *prefix, FILE *out)
{
    for (size_t i = 0; i < firewall->rule_count; i++)
        if (is_missing(&firewall->rules[i]))
            fprintf(out, "    %s%s\n", prefix, firewall->rules[i].command);
    for (size_t i = 0; i < firewall->rule_count; i++)
        if (firewall->rules[i].is_deferred)
            fprintf(out, "    # at the cutover: %s%s\n", prefix, firewall->rules[i].command);
}

void setup_firewall_warn(const struct setup_firewall *firewall, const char *prefix)
{
    if (firewall->closed_count > 0)
        fprintf(
            stderr,
            "\nWarning: your own rules in %s restrict access, so setup leaves these out. Add them for the sources that you choose:\n",
            firewall->name);
    for (size_t i = 0; i < firewall->rule_count; i++)
        if (is_kept_closed(&firewall->rules[i]))
            fprintf(stderr, "    %s%s\n", prefix, firewall->rules[i].command);
    if (firewall->missing_count == 0)
        return;
    fprintf(
        stderr,
        "\nWarning: %s is active and may block the other nodes and the clients. To allow them:\n",
        firewall->name);
    setup_firewall_print(firewall, prefix, stderr);
}

int setup_firewall_add(struct setup_firewall *firewall, struct setup_firewall_rule *rule,
                       struct err *err)
{
    /* The variable parts of a command are numbers, addresses and the names of zones. */
    const char *const arguments[] = {"sh", "-c", rule->command, NULL};
    const int r = setup_command_capture(arguments, NULL, err);

    if (r < 0)
        return err_set(err, -r, "%s: %s", rule->command, err->text);
    firewall->missing_count -= is_missing(rule);
    firewall->closed_count -= is_kept_closed(rule);
    rule->is_present = true;
    return 0;
}

int setup_firewall_delete(const char *command, struct err *err)
{
    const char *option = strstr(command, "--add-"),
               *vip_rule = strstr(command, UFW_NOT_LOCAL " -d ");
    char removal[2 * SETUP_FIREWALL_COMMAND_BYTES], vip[ADDRESS_TEXT_BYTES];
    const char *const arguments[] = {"sh", "-c", removal, NULL};

    if (string_has_prefix(command, "ufw "))
        return setup_command_run(err, "ufw delete%s", command + strlen("ufw"));
    if (option)
        strbuf_format_message(removal, sizeof(removal), "%.*s--remove-%s", (int)(option - command),
                              command, option + strlen("--add-"));
    else if (vip_rule && sscanf(vip_rule, UFW_NOT_LOCAL " -d %15[0-9.]", vip) == 1)
        /* The kernel lacks the rule while ufw is disabled. */
        strbuf_format_message(
            removal, sizeof(removal),
            "iptables -w -D ufw-not-local -d %s -j RETURN; sed -i --follow-symlinks "
            "'/^" UFW_NOT_LOCAL " -d %s -j RETURN$/d' " UFW_EARLY_RULES_PATH,
            vip, vip);
    else
        return err_set(err, EINVAL, "\"%s\" is no rule of setup", command);
    return setup_command_capture(arguments, NULL, err);
}
