/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/yield/port_checks.h"

#include <errno.h>
#include <stdlib.h>

#include "supervisord/core/yield/handshake.h"
#include "supervisord/world/client_ports.h"
#include "supervisord/world/sync_group.h"

/* Also the timeout of a handshake, within which the kernel sends the SYN twice. */
#define ROUND_INTERVAL_NS (2 * NS_PER_S)

struct target {
    struct core *core;
    uint32_t node_hash; /* 0 if the target is unused. */
    struct handshake handshake;
    struct yield_port_check check;
};

struct checked_port {
    uint32_t id; /* 0 if the entry is unused. */
    struct target targets[PEER_STATUS_PORT_TARGET_COUNT];
};

struct port_checks {
    struct monotime round_started_at;
    struct checked_port ports[PEER_STATUS_CLIENT_PORTS_MAX];
};

/* What one round needs to know about one port. */
struct round {
    struct core *core;
    const struct world_registry *registry;
    const struct world_client_port *port;
    struct monotime now;
};

static void record_result(void *owner, enum yield_handshake result)
{
    struct target *target = owner;
    const enum yield_port_state previous_state = target->check.state;

    yield_record_handshake(&target->check, result);
    target->core->needs_reconcile |= target->check.state != previous_state;
}

static void clear_target(struct target *target)
{
    handshake_cancel(&target->handshake);
    yield_restart_port_check(&target->check);
    *target = (struct target){.check = target->check};
}

static void clear_port(struct checked_port *port)
{
    for (size_t i = 0; i < PEER_STATUS_PORT_TARGET_COUNT; i++)
        handshake_cancel(&port->targets[i].handshake);
    *port = (struct checked_port){0};
}

static const struct peer_status_router *get_router_status(const struct round *round,
                                                          const struct world_node *node)
{
    return &node->status
                .routers[world_sync_group_router_id(round->registry->tracked_router->group_leader)];
}

/* A node with other configuration files may listen on another port. */
static bool expects_listener(const struct round *round, const struct world_node *node)
{
    const struct world_registry *registry = round->registry;
    const struct peer_status_registry *status =
        peer_status_registry(&node->status, registry->settings.params.name);

    if (!status || !world_node_has_recent_status(node, round->now) ||
        !(get_router_status(round, node)->flags & PEER_STATUS_MAY_BECOME_ACTIVE) ||
        peer_status_config_digest_differs(status, registry->status.local_config_digest))
        return false;
    if (round->port->number == registry->settings.issuer_port)
        return status->flags & PEER_STATUS_REGISTRY_HAS_ISSUER;
    return peer_status_is_registry_serving(status);
}

static void check_target(const struct round *round, struct target *target,
                         const struct world_node *node, const struct address *address)
{
    const uint32_t node_hash = peer_status_hash_name(node->settings.name);

    if (target->node_hash != node_hash) {
        clear_target(target);
        target->core = round->core;
        target->node_hash = node_hash;
        target->handshake = (struct handshake){
            .loop = round->core->loop, .on_result = record_result, .owner = target};
    }
    if (target->handshake.is_pending)
        record_result(target, YIELD_HANDSHAKE_FILTERED);
    target->check.expects_listener = expects_listener(round, node);
    /* A firewall that admits only the clients' logins degrades health, but must not move the VIP. */
    target->check.may_be_closed_to_nodes =
        round->port->number == settings_get_login_port(&round->registry->settings);
    handshake_start(&target->handshake, address, round->port->number);
}

static void check_next_nodes(const struct round *round, struct checked_port *port)
{
    const struct world *world = &round->core->world;
    size_t next = PEER_STATUS_PORT_TARGET_FIRST_NODE;

    for (size_t i = 1; i < world->node_count && next < PEER_STATUS_PORT_TARGET_COUNT; i++) {
        const struct world_node *node =
            world->nodes[((size_t)world->settings->self_index + i) % world->node_count];

        if (node->settings.is_witness)
            continue;
        struct target *target = &port->targets[next++];
        if (node->is_reachable)
            check_target(round, target, node, &node->settings.address);
        else
            clear_target(target);
    }
    while (next < PEER_STATUS_PORT_TARGET_COUNT)
        clear_target(&port->targets[next++]);
}

/*
 * Handshakes at a load-balanced VIP count as client connections in the statistics, so they are made
 * only while another check fails.
 */
static bool is_under_suspicion(const struct round *round)
{
    const struct world *world = &round->core->world;
    const struct probe_state *probe =
        probe_set_find_state(world->probes, round->registry->settings.vip_probe_name);

    for (size_t i = 0; i < world->node_count; i++)
        if (world_client_ports_get_results(world, round->port, world->nodes[i], round->now)
                .address >= YIELD_PORT_FAILING)
            return true;
    return probe && probe->outcome == PROBE_OUTCOME_FAILURE;
}

/* Returns the peer that has the VIP, or NULL. In a split brain, that is the last to announce it. */
static const struct world_node *find_active_peer(const struct round *round)
{
    const struct world *world = &round->core->world;
    const struct world_router *router = round->registry->tracked_router;
    const struct world_node *active_peer = NULL;
    struct monotime latest = {0};

    for (size_t i = 0; i < world->node_count && router->status.state == VRRP_BACKUP; i++) {
        const struct monotime since =
            world_node_active_since(world->nodes[i], &router->settings.params);

        if (since.ns > latest.ns) {
            latest = since;
            active_peer = world->nodes[i];
        }
    }
    return active_peer;
}

static void check_vip(const struct round *round, struct target *target)
{
    const struct settings_registry *settings = &round->registry->settings;
    const bool is_load_balanced =
        settings->is_load_balanced && round->port->number != settings->issuer_port;
    const struct world_node *node = find_active_peer(round);

    /* A node that hands over drops SYNs on purpose. */
    if (!node || get_router_status(round, node)->handover_target_hash != 0 ||
        (is_load_balanced && !is_under_suspicion(round))) {
        clear_target(target);
        return;
    }
    check_target(round, target, node, &settings->vip);
    target->check.is_load_balanced = is_load_balanced;
}

static void check_port(const struct round *round, struct checked_port *port)
{
    if (port->id != round->port->id)
        clear_port(port);
    port->id = round->port->id;
    check_next_nodes(round, port);
    check_vip(round, &port->targets[PEER_STATUS_PORT_TARGET_VIP]);
}

void port_checks_run(struct core *core, struct monotime now)
{
    struct port_checks *checks = core->port_checks;
    const struct world *world = &core->world;
    size_t count = 0;

    if (monotime_since(checks->round_started_at, now) < ROUND_INTERVAL_NS)
        return;
    checks->round_started_at = now;
    for (size_t i = 0; i < world->registry_count; i++) {
        const struct world_client_ports ports =
            world_client_ports_list(world, world->registries[i]);

        for (size_t j = 0; j < ports.count && count < PEER_STATUS_CLIENT_PORTS_MAX; j++) {
            const struct round round = {core, world->registries[i], &ports.items[j], now};

            check_port(&round, &checks->ports[count++]);
        }
    }
    while (count < PEER_STATUS_CLIENT_PORTS_MAX)
        clear_port(&checks->ports[count++]);
}

void port_checks_add_to_status(const struct core *core, struct peer_status *status)
{
    for (size_t i = 0; core->port_checks && i < PEER_STATUS_CLIENT_PORTS_MAX; i++) {
        const struct checked_port *port = &core->port_checks->ports[i];

        if (port->id == 0)
            return;
        struct peer_status_client_port *entry = &status->client_ports[status->client_port_count++];
        entry->id = port->id;
        for (size_t j = 0; j < PEER_STATUS_PORT_TARGET_COUNT; j++) {
            entry->node_hashes[j] = port->targets[j].node_hash;
            entry->states[j] = (uint8_t)port->targets[j].check.state;
        }
    }
}

int port_checks_new(struct core *core, struct err *err)
{
    core->port_checks = calloc(1, sizeof(*core->port_checks));
    return core->port_checks ? 0 : err_set(err, ENOMEM, "out of memory");
}

void port_checks_free(struct core *core)
{
    for (size_t i = 0; core->port_checks && i < PEER_STATUS_CLIENT_PORTS_MAX; i++)
        clear_port(&core->port_checks->ports[i]);
    free(core->port_checks);
    core->port_checks = NULL;
}
