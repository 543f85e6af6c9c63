/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/derive/defaults.h"

#include <string.h>

#include "base/macro.h"
#include "supervisord/settings/model/router_family.h"

#define VRRP_PROTOCOL_VERSION_2 2

/*
 * If no interface has a prefix that contains the virtual address, use the interface of this node's
 * own address.
 */
static void use_fallback_interface(struct defaults_context *defaults,
                                   struct settings_router *router)
{
    struct vrrp_params *params = &router->params;
    char text[ADDRESS_TEXT_BYTES];

    snprintf(params->interface, sizeof(params->interface), "%s", defaults->node_interface);
    router->is_interface_guessed = true;
    defaults_record_origin(defaults, router, "interface", "this node's own address");
    report_config_warning(
        defaults, params->addresses,
        "no subnet of this host contains the VIP %s, so regha uses %s, the interface "
        "of this node's address",
        address_format_host(vrrp_params_client_facing_address(params), text),
        defaults->node_interface);
}

/* Replaces an alternative interface name by the primary one, which all tools display. */
static void use_primary_interface_name(const struct defaults_context *defaults,
                                       char interface[IFNAMSIZ])
{
    const struct settings_host_ops *host = defaults->host;
    char name[IFNAMSIZ] = "";

    if (host->resolve_interface_name &&
        host->resolve_interface_name(host->owner, interface, name) == 0)
        memcpy(interface, name, IFNAMSIZ);
}

static void select_router_interface(struct defaults_context *defaults,
                                    struct settings_router *router)
{
    const struct settings *settings = defaults->settings;
    struct vrrp_params *params = &router->params;
    char interface[IFNAMSIZ];

    if (params->interface[0] && strcmp(params->interface, "auto") != 0) {
        use_primary_interface_name(defaults, params->interface);
        return;
    }
    memset(params->interface, 0, sizeof(params->interface));
    if (settings->self_index == SETTINGS_NO_NODE || params->address_count == 0)
        return;
    const struct settings_node *local_node = &settings->nodes[settings->self_index];
    if (local_node->interface[0]) {
        memcpy(params->interface, local_node->interface, sizeof(params->interface));
        use_primary_interface_name(defaults, params->interface);
        defaults_record_origin(defaults, router, "interface", "the interface of this node");
    } else if (defaults->host->find_interface_by_prefix(defaults->host->owner,
                                                        vrrp_params_client_facing_address(params),
                                                        interface) == 0) {
        snprintf(params->interface, sizeof(params->interface), "%s", interface);
        defaults_record_origin(defaults, router, "interface",
                               "the subnet that contains the first VIP");
    } else {
        use_fallback_interface(defaults, router);
    }
}

/* VRRPv2 counts whole seconds, so it cannot use the normal default of 100 ms. */
static void set_default_advert_interval(struct defaults_context *defaults,
                                        struct settings_router *router)
{
    int64_t *interval_ns = &router->params.advert_interval_ns;

    if (router->params.version != VRRP_PROTOCOL_VERSION_2 ||
        value_origin_is_set_in_file(defaults->settings->origins, interval_ns))
        return;
    *interval_ns = NS_PER_S;
    defaults_record_origin(defaults, router, "advert_interval",
                           "VRRP version 2, which needs whole seconds");
}

static void load_vrrp_password(struct defaults_context *defaults, struct settings_router *router)
{
    const struct settings_host_ops *host = defaults->host;
    char password[VRRP_PARAMS_PASSWORD_BYTES + 1] = "";
    struct err err;

    if (router->legacy_password_file[0] == '\0') {
        memcpy(password, router->legacy_password, sizeof(password));
    } else if (host->read_password &&
               host->read_password(host->owner, router->legacy_password_file, password, &err) < 0) {
        report_config_error(defaults, router->legacy_password_file, "%s", err.text);
    }
    router->params.password_bytes = (uint8_t)strlen(password);
    memcpy(router->params.password, password, VRRP_PARAMS_PASSWORD_BYTES);
    explicit_bzero(password, sizeof(password));
}

static int64_t self_fencing_timeout_ns(const struct settings_self_fencing *fencing,
                                       const struct vrrp_params *params)
{
    const int64_t default_ns = SETTINGS_FENCING_TIMEOUT_IN_ADVERTS * params->advert_interval_ns;

    if (!fencing->enabled)
        return 0;
    if (fencing->timeout_ns > 0)
        return fencing->timeout_ns;
    return MAX(default_ns, SETTINGS_FENCING_TIMEOUT_MIN_NS);
}

/*
 * Returns true if the virtual router uses this address family and every node has an address of that
 * family.
 */
static bool all_nodes_have_family(const struct settings *settings, const struct vrrp_params *params,
                                  uint8_t family)
{
    bool all_have_family =
        settings->node_count > 1 && router_family_count_addresses(params, family) > 0;

    for (size_t i = 0; i < settings->node_count; i++)
        all_have_family &=
            router_family_find_node_address(&settings->nodes[i], family, params->transport)
                .family != 0;
    return all_have_family;
}

/*
 * Warns if some node's address in this router's network is unknown. Adverts then cannot be filtered
 * by source address, so any sender is accepted.
 */
static void warn_unknown_peer_address(struct defaults_context *defaults,
                                      const struct settings_router *router)
{
    for (size_t family = 0; family < ROUTER_FAMILY_COUNT; family++) {
        if (defaults->settings->self_index == SETTINGS_NO_NODE ||
            !all_nodes_have_family(defaults->settings, &router->params,
                                   router_address_families[family]) ||
            router_family_peers_are_known(defaults->settings, router,
                                          router_address_families[family]))
            continue;
        report_config_warning(
            defaults, router->params.interface,
            "is %s, where some nodes have no known address, so advertisements are "
            "accepted from any sender while a node is unreachable: set nodes.addresses",
            router->params.interface);
        return;
    }
}

void settings_router_fill_defaults(struct defaults_context *defaults,
                                   struct settings_router *router)
{
    const struct settings *settings = defaults->settings;
    struct vrrp_params *params = &router->params;

    if (!defaults_is_field_set(defaults, params->name) && params->vrid != 0) {
        snprintf(params->name, sizeof(params->name), "vr%u", params->vrid);
        defaults_record_origin(defaults, router, "name", "the vrid");
    }
    params->family = router_family_count_addresses(params, AF_INET) > 0 ? AF_INET : AF_INET6;
    set_default_advert_interval(defaults, router);
    load_vrrp_password(defaults, router);
    if (settings->self_index != SETTINGS_NO_NODE)
        params->priority = (uint8_t)*router_family_get_node_priority(
            router, &settings->nodes[settings->self_index]);
    params->fencing_timeout_ns = self_fencing_timeout_ns(&settings->guard, params);
    select_router_interface(defaults, router);
    warn_unknown_peer_address(defaults, router);
}

static bool has_vrid_clash(const struct settings_router *router,
                           const struct settings_router *other)
{
    return router != other && router->params.vrid == other->params.vrid &&
           !other->interface_missing &&
           strcmp(router->params.interface, other->params.interface) == 0;
}

void settings_router_mark_vrid_clashes(struct settings *settings)
{
    for (size_t i = 0; i < settings->router_count; i++)
        for (size_t other_index = 0; other_index < settings->router_count; other_index++)
            settings->routers[i].interface_missing |=
                settings->routers[i].is_interface_guessed &&
                has_vrid_clash(&settings->routers[i], &settings->routers[other_index]);
}
