/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/system/firewall/firewalld.h"

#include <stdlib.h>
#include <string.h>

#include "supervisord/tools/setup/system/command.h"

static bool query(const char *option, bool is_permanent, char **ret_output)
{
    const char *const arguments[] = {"firewall-cmd", option, is_permanent ? "--permanent" : NULL,
                                     NULL};
    struct err err;

    if (setup_command_capture(arguments, ret_output, &err) == 0)
        return true;
    fprintf(stderr, "Warning: this machine's firewall was not checked: %s.\n", err.text);
    return false;
}

bool setup_firewalld_read(struct setup_firewalld *ret_firewalld)
{
    *ret_firewalld = (struct setup_firewalld){.runtime = NULL};
    if (!setup_command_check_unit_state("is-active", "firewalld.service") ||
        !query("--list-all-zones", false, &ret_firewalld->runtime) ||
        !query("--list-all-zones", true, &ret_firewalld->permanent) ||
        !query("--get-default-zone", false, &ret_firewalld->default_zone))
        return false;
    ret_firewalld->default_zone[strcspn(ret_firewalld->default_zone, "\n")] = '\0';
    return true;
}

void setup_firewalld_fini(struct setup_firewalld *firewalld)
{
    free(firewalld->runtime);
    free(firewalld->permanent);
    free(firewalld->default_zone);
}

/* Sources that are IP sets or MAC addresses never match. */
static bool has_source(const struct setup_zone *zone, const struct address *address)
{
    const char *sources = setup_zone_get_values(zone, "sources");
    char source[SETUP_ZONE_WORD_BYTES];
    struct address network;

    while (setup_zone_next_word(&sources, source))
        if (address_parse(source, &network) == 0 && address_network_contains(&network, address))
            return true;
    return false;
}

static bool is_default(const struct setup_firewalld *firewalld, const struct setup_zone *zone)
{
    return strcmp(zone->name, firewalld->default_zone) == 0;
}

/* Only the runtime listing has the interfaces that NetworkManager binds. */
static bool has_interface(const struct setup_firewalld *firewalld, const struct setup_zone *zone,
                          const char *interface)
{
    return setup_zone_has_value(zone, "interfaces", interface) ||
           (is_default(firewalld, zone) &&
            !setup_zone_is_interface_bound(firewalld->runtime, interface));
}

static bool has_node(const struct setup_firewalld *firewalld, const struct setup_zone *zone,
                     const struct settings_node *node)
{
    for (size_t i = 0; i < node->address_info_count; i++) {
        const struct settings_node_address_info *info = &node->address_infos[i];

        if (has_source(zone, &info->address) ||
            (info->interface[0] != '\0' && has_interface(firewalld, zone, info->interface)))
            return true;
    }
    return false;
}

static bool has_cluster(const struct setup_firewalld *firewalld, const struct setup_zone *zone,
                        const struct settings *settings)
{
    for (size_t i = 0; i < settings->router_count; i++) {
        const struct vrrp_params *router = &settings->routers[i].params;

        /* A virtual MAC address has an interface of its own, which regha binds to no zone. */
        if (has_interface(firewalld, zone, router->interface) ||
            (router->virtual_mac && is_default(firewalld, zone)))
            return true;
    }
    for (size_t i = 0; i < settings->node_count; i++)
        if (has_node(firewalld, zone, &settings->nodes[i]))
            return true;
    return false;
}

static bool find_zone(const char *listing, const char *name, struct setup_zone *ret_zone)
{
    while (setup_zone_next(&listing, ret_zone))
        if (strcmp(ret_zone->name, name) == 0)
            return true;
    return false;
}

bool setup_firewalld_is_zone_used(const struct setup_firewalld *firewalld, const char *name,
                                  const struct settings *settings)
{
    struct setup_zone zone;

    return (find_zone(firewalld->runtime, name, &zone) &&
            has_cluster(firewalld, &zone, settings)) ||
           (find_zone(firewalld->permanent, name, &zone) &&
            has_cluster(firewalld, &zone, settings));
}
