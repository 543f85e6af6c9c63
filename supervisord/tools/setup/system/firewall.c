/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/system/firewall.h"

#include <stdarg.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/net/node_proxy.h"
#include "base/strbuf.h"
#include "supervisord/settings/managed_store.h"
#include "supervisord/settings/model/router_family.h"
#include "supervisord/tools/admin/garage/files.h"
#include "supervisord/tools/setup/command.h"
#include "supervisord/tools/setup/system/firewalld.h"

#define RULES_BYTES 65536
#define PORT_BYTES  16

/* As both firewalls write them, such as "5000/tcp". */
struct client_ports {
    char registry[PORT_BYTES];
    char issuer[PORT_BYTES];  /* "" without roles. */
    char adopted[PORT_BYTES]; /* "" unless the registry gets this port at a cutover. */
};

/* Returns true if `text` occurs in `rules` between blanks. */
static bool has_rule(const char *rules, const char *text)
{
    for (const char *p = strstr(rules, text); p; p = strstr(p + 1, text))
        if ((p == rules || strchr(" \n", p[-1])) && strchr(" \n", p[strlen(text)]))
            return true;
    return false;
}

__attribute__((format(printf, 3, 4))) static void
add_unless_listed(struct setup_firewall *firewall, const char *rules, const char *format, ...)
{
    char command[SETUP_FIREWALL_COMMAND_BYTES];
    va_list args;

    va_start(args, format);
    vsnprintf(command, sizeof(command), format, args);
    va_end(args);
    if (!has_rule(rules, command) && firewall->command_count < SETUP_FIREWALL_COMMANDS_MAX)
        memcpy(firewall->commands[firewall->command_count++], command, sizeof(command));
}

static bool uses_transport(const struct settings *settings, unsigned transport, uint8_t family)
{
    for (size_t i = 0; i < settings->router_count; i++) {
        const struct vrrp_params *params = &settings->routers[i].params;
        if (params->transport == transport && router_family_count_addresses(params, family) > 0)
            return true;
    }
    return false;
}

/* Most versions of ufw cannot match the VRRP protocol, so these rules match its addresses. */
static void add_ufw_commands(struct setup_firewall *firewall, const char *rules,
                             const struct settings *settings, const struct client_ports *ports)
{
    add_unless_listed(firewall, rules, "ufw allow %s", ports->registry);
    if (ports->issuer[0] != '\0')
        add_unless_listed(firewall, rules, "ufw allow %s", ports->issuer);
    if (ports->adopted[0] != '\0')
        add_unless_listed(firewall, rules, "ufw allow %s", ports->adopted);
    if (uses_transport(settings, VRRP_TRANSPORT_MULTICAST, AF_INET))
        add_unless_listed(firewall, rules, "ufw allow to 224.0.0.18");
    if (uses_transport(settings, VRRP_TRANSPORT_MULTICAST, AF_INET6))
        add_unless_listed(firewall, rules, "ufw allow to ff02::12");
    for (size_t i = 0; i < settings->node_count; i++) {
        const struct address *address = &settings->nodes[i].address;
        char host[ADDRESS_TEXT_BYTES];
        if ((int)i == settings->self_index)
            continue;
        address_format_host(address, host);
        if (uses_transport(settings, VRRP_TRANSPORT_UNICAST, address->family)) {
            add_unless_listed(firewall, rules, "ufw allow from %s", host);
            continue;
        }
        add_unless_listed(firewall, rules, "ufw allow from %s to any port %d", host,
                          settings->cluster.port);
        if (admin_garage_files_get_directory(settings))
            add_unless_listed(firewall, rules, "ufw allow from %s to any port %d:%d proto tcp",
                              host, MANAGED_STORE_S3_PORT, MANAGED_STORE_RPC_PORT);
        if (settings->metrics.port != 0)
            add_unless_listed(firewall, rules, "ufw allow from %s to any port %d proto tcp", host,
                              settings->metrics.port);
    }
}

/* `command` is firewall-cmd with the options that select the zone. */
static void add_zone_commands(struct setup_firewall *firewall, const struct setup_zone *zone,
                              const char *command, const struct settings *settings,
                              const struct client_ports *client_ports)
{
    char tcp[PORT_BYTES], udp[PORT_BYTES], metrics[PORT_BYTES] = "", garage[PORT_BYTES] = "";
    char options[SETUP_FIREWALL_COMMAND_BYTES];
    const char *const ports[] = {client_ports->registry,
                                 client_ports->issuer,
                                 client_ports->adopted,
                                 tcp,
                                 udp,
                                 metrics,
                                 garage};
    struct strbuf text = strbuf_from_buffer(options, sizeof(options));

    snprintf(tcp, sizeof(tcp), "%d/tcp", settings->cluster.port);
    snprintf(udp, sizeof(udp), "%d/udp", settings->cluster.port);
    if (settings->metrics.port != 0)
        snprintf(metrics, sizeof(metrics), "%d/tcp", settings->metrics.port);
    if (admin_garage_files_get_directory(settings))
        snprintf(garage, sizeof(garage), "%d-%d/tcp", MANAGED_STORE_S3_PORT,
                 MANAGED_STORE_RPC_PORT);
    if (!setup_zone_has_value(zone, "protocols", "vrrp") &&
        !setup_zone_has_value(zone, "services", "vrrp"))
        add_unless_listed(firewall, "", "%s --add-protocol=vrrp", command);
    for (size_t i = 0; i < ARRAY_SIZE(ports); i++)
        if (ports[i][0] != '\0' && !setup_zone_has_value(zone, "ports", ports[i]))
            strbuf_format(&text, " --add-port=%s", ports[i]);
    if (text.length > 0)
        add_unless_listed(firewall, "", "%s%s", command, options);
}

static void add_firewalld_commands(struct setup_firewall *firewall,
                                   const struct setup_firewalld *firewalld, bool is_permanent,
                                   const struct settings *settings,
                                   const struct client_ports *ports)
{
    const char *listing = is_permanent ? firewalld->permanent : firewalld->runtime;
    struct setup_zone zone;

    while (setup_zone_next(&listing, &zone)) {
        char command[SETUP_FIREWALL_COMMAND_BYTES];
        struct strbuf text = strbuf_from_buffer(command, sizeof(command));

        if (setup_zone_has_value(&zone, "target", "ACCEPT") ||
            !setup_firewalld_is_zone_used(firewalld, zone.name, settings))
            continue;
        strbuf_add(&text, is_permanent ? "firewall-cmd --permanent" : "firewall-cmd");
        if (strcmp(zone.name, firewalld->default_zone) != 0)
            strbuf_format(&text, " --zone=%s", zone.name);
        add_zone_commands(firewall, &zone, command, settings, ports);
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

static void inspect_firewalld(struct setup_firewall *firewall, const struct settings *settings,
                              const struct client_ports *ports)
{
    CLEANUP(setup_firewalld_fini) struct setup_firewalld firewalld = {.runtime = NULL};

    if (!setup_firewalld_read(&firewalld))
        return;
    firewall->name = "firewalld";
    /* A rule is added twice, because a reload would discard other programs' runtime rules. */
    add_firewalld_commands(firewall, &firewalld, false, settings, ports);
    add_firewalld_commands(firewall, &firewalld, true, settings, ports);
    find_blocked_clients(firewall, &firewalld, settings, ports);
}

void setup_firewall_inspect(const struct settings *settings, const char *port,
                            const struct registry_config_info *registry,
                            struct setup_firewall *ret_firewall)
{
    const bool uses_node_proxy = registry->has_node_proxy || registry->adoption.uses_node_proxy;
    const uint16_t issuer_port = uses_node_proxy ? NODE_PROXY_PORT : registry->issuer_port;
    struct client_ports ports = {.issuer = ""};
    char rules[RULES_BYTES];

    snprintf(ports.registry, sizeof(ports.registry), "%s/tcp", port);
    if (issuer_port != 0)
        snprintf(ports.issuer, sizeof(ports.issuer), "%u/tcp", issuer_port);
    if (registry->adoption.port != 0 && registry->adoption.port != registry->port &&
        !uses_node_proxy)
        snprintf(ports.adopted, sizeof(ports.adopted), "%u/tcp", registry->adoption.port);
    *ret_firewall = (struct setup_firewall){.name = NULL};
    if (setup_command_query(rules, sizeof(rules), "env LC_ALL=C ufw status") &&
        strstr(rules, "Status: active") &&
        setup_command_query(rules, sizeof(rules), "ufw show added")) {
        ret_firewall->name = "ufw";
        add_ufw_commands(ret_firewall, rules, settings, &ports);
        ret_firewall->admits_only_registry =
            issuer_port != 0 && has_rule(rules, ports.registry) && !has_rule(rules, ports.issuer);
    } else {
        inspect_firewalld(ret_firewall, settings, &ports);
    }
}

void setup_firewall_print(const struct setup_firewall *firewall, const char *prefix, FILE *out)
{
    for (size_t i = 0; i < firewall->command_count; i++)
        fprintf(out, "    %s%s\n", prefix, firewall->commands[i]);
}

int setup_firewall_open(const struct setup_firewall *firewall, struct err *err)
{
    int r = 0;

    for (size_t i = 0; r == 0 && i < firewall->command_count; i++)
        r = setup_command_run(err, "%s", firewall->commands[i]);
    return r;
}
