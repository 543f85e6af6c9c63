/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/client_ports.h"

#include "base/net/url.h"

static void add_port(struct world_client_ports *ports, const struct address *vip, uint16_t number)
{
    char host[ADDRESS_TEXT_BYTES];
    const struct url_authority authority =
        url_format_authority(address_format_host(vip, host), number);

    if (number != 0)
        ports->items[ports->count++] =
            (struct world_client_port){peer_status_hash_name(authority.text), number};
}

struct world_client_ports world_client_ports_list(const struct world *world,
                                                  const struct world_registry *registry)
{
    const struct settings_registry *settings = &registry->settings;
    const struct probe_params *probe =
        settings_find_probe(world->settings, settings->vip_probe_name);
    struct world_client_ports ports = {0};
    struct address host;
    struct url url;

    if (!probe || !registry->tracked_router || world->settings->self_index == SETTINGS_NO_NODE ||
        operator_probe_override(&world->overrides, probe->name))
        return ports;
    /* regha.conf can direct the probe at another host, such as a proxy with its own port. */
    if (url_parse(probe->url, &url) == URL_OK && address_parse(url.host, &host) == 0 &&
        address_is_same(&host, &settings->vip))
        add_port(&ports, &settings->vip, url.port);
    add_port(&ports, &settings->vip, settings_get_login_port(settings));
    return ports;
}

static void add_report(struct world_client_port_results *results,
                       const struct peer_status_client_port *report, uint32_t node_hash)
{
    for (size_t i = 0; i < PEER_STATUS_PORT_TARGET_COUNT; i++) {
        const enum yield_port_state state = report->states[i];

        if (report->node_hashes[i] != node_hash)
            continue;
        if (i == PEER_STATUS_PORT_TARGET_VIP) {
            results->vip = yield_combine_results(results->vip, state);
            results->is_vip_failing |= state >= YIELD_PORT_FAILING;
        } else {
            results->address = yield_combine_results(results->address, state);
        }
    }
}

struct world_client_port_results
world_client_ports_get_results(const struct world *world, const struct world_client_port *port,
                               const struct world_node *node, struct monotime now)
{
    const uint32_t node_hash = peer_status_hash_name(node->settings.name);
    struct world_client_port_results results = {0};

    for (size_t i = 0; i < world->node_count; i++) {
        const struct peer_status *status = &world->nodes[i]->status;

        if (!world_node_has_recent_status(world->nodes[i], now))
            continue;
        for (size_t j = 0; j < status->client_port_count; j++)
            if (status->client_ports[j].id == port->id)
                add_report(&results, &status->client_ports[j], node_hash);
    }
    return results;
}

static bool is_blocked_at_vip(const struct world *world, const struct world_router *router,
                              const struct world_client_port *port, struct monotime now)
{
    enum yield_port_state vip = YIELD_PORT_UNKNOWN, addresses = YIELD_PORT_UNKNOWN;

    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_client_port_results results =
            world_client_ports_get_results(world, port, world->nodes[i], now);

        vip = yield_combine_results(vip, results.vip);
        addresses = yield_combine_results(addresses, results.address);
    }
    /* If firewalls drop the adverts too, all nodes are Active, and none can check the VIP. */
    if (vip == YIELD_PORT_UNKNOWN && router->group_leader->yield.is_missing_adverts)
        return addresses == YIELD_PORT_BLOCKED;
    return vip == YIELD_PORT_BLOCKED;
}

uint16_t world_client_ports_find_blocked_at_vip(const struct world *world,
                                                const struct world_registry *registry,
                                                struct monotime now)
{
    const struct world_client_ports ports = world_client_ports_list(world, registry);

    for (size_t i = 0; i < ports.count; i++)
        if (is_blocked_at_vip(world, registry->tracked_router, &ports.items[i], now))
            return ports.items[i].number;
    return 0;
}
