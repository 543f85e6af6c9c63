/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/vip_ping.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/fnv.h"
#include "base/log.h"
#include "base/net/url.h"

#define PING_INTERVAL_NS (3 * NS_PER_S)
#define PING_TIMEOUT_NS  NS_PER_S

static bool has_registry(const struct world *world, const struct world_router *router)
{
    for (size_t i = 0; i < world->registry_count; i++)
        if (strcmp(world->registries[i]->settings.router_name, router->settings.params.name) == 0)
            return true;
    return false;
}

/* Returns the Active node if this node is to ping the router's VIP, or else NULL. */
static const struct world_node *find_node_to_test(const struct world *world,
                                                  const struct world_router *router)
{
    if (!router->has_vrrp_status || router->status.state != VRRP_BACKUP ||
        router->settings.params.address_count == 0 || has_registry(world, router) ||
        address_is_link_local(vrrp_params_client_facing_address(&router->settings.params)))
        return NULL;
    for (size_t i = 0; i < world->node_count; i++)
        if (world_node_active_since(world->nodes[i], &router->settings.params).ns != 0)
            return world->nodes[i];
    return NULL;
}

/* A probe is named after the hash of its address, because an IPv6 address is too long for a name. */
static const char *format_probe_name(const struct address *address, char name[PROBE_NAME_BYTES])
{
    snprintf(name, PROBE_NAME_BYTES, "ping-%08x",
             fnv32_add(FNV32_INIT, address->bytes, address_size_bytes(address)));
    return name;
}

static bool has_echo(const struct probe_state *probe)
{
    return probe && probe->outcome == PROBE_OUTCOME_SUCCESS && !probe->is_arp_only;
}

static void record_result(const struct core *core, struct world_router *router,
                          const struct probe_state *probe)
{
    const struct world_node *node = find_node_to_test(&core->world, router);
    char name[PROBE_NAME_BYTES];

    if (!node)
        return;
    format_probe_name(vrrp_params_client_facing_address(&router->settings.params), name);
    if (strcmp(probe->params.name, name) != 0)
        return;
    format_probe_name(&node->settings.address, name);
    if (has_echo(probe))
        router->vip_ping = (struct world_vip_ping){.has_replied = true};
    else if (has_echo(probe_set_find_state(core->vip_ping_probes, name)))
        router->vip_ping.miss_count++;
    else
        router->vip_ping.miss_count = 0;
}

static void handle_probe_result(void *owner, const struct probe_state *state, bool health_changed,
                                struct monotime now)
{
    struct core *core = owner;

    (void)health_changed;
    (void)now;
    for (size_t i = 0; i < core->world.router_count; i++)
        record_result(core, core->world.routers[i], state);
}

struct targets {
    size_t count;
    struct address addresses[2 * SETTINGS_ROUTERS_MAX + SETTINGS_NODES_MAX];
    uint32_t hash;
};

static void add_target(struct targets *targets, const struct address *address)
{
    if (address_find(targets->addresses, targets->count, address))
        return;
    targets->addresses[targets->count++] = *address;
    targets->hash = fnv32_add(targets->hash, address->bytes, address_size_bytes(address));
}

static void build_probe_params(const struct address *address, struct probe_params *params)
{
    char host[ADDRESS_TEXT_BYTES];

    format_probe_name(address, params->name);
    snprintf(params->url, sizeof(params->url), "ping://%s",
             url_format_authority(address_format_host(address, host), 0).text);
    params->type = PROBE_TYPE_PING;
    params->tls_verify = true;
    params->interval_ns = PING_INTERVAL_NS;
    params->timeout_ns = PING_TIMEOUT_NS;
    params->rise = params->fall = 1;
}

static int start_probes(struct core *core, const struct targets *targets, struct err *err)
{
    struct probe_params *params = calloc(targets->count, sizeof(*params));

    if (!params)
        return err_set(err, ENOMEM, "out of memory");
    for (size_t i = 0; i < targets->count; i++)
        build_probe_params(&targets->addresses[i], &params[i]);
    int r = probe_set_new(core->loop, handle_probe_result, core, &core->vip_ping_probes, err);
    if (r == 0)
        r = probe_set_reconfigure(core->vip_ping_probes, params, targets->count, err);
    free(params);
    return r;
}

void vip_ping_update(struct core *core)
{
    struct targets targets = {.hash = FNV32_INIT};
    struct err err;

    for (size_t i = 0; i < core->world.router_count; i++) {
        struct world_router *router = core->world.routers[i];
        const struct world_node *node = find_node_to_test(&core->world, router);

        if (!node) {
            router->vip_ping.miss_count = 0;
            continue;
        }
        add_target(&targets, &node->settings.address);
        add_target(&targets, vrrp_params_client_facing_address(&router->settings.params));
    }
    if (targets.hash == core->vip_ping_targets_hash)
        return;
    core->vip_ping_targets_hash = targets.hash;
    vip_ping_stop(core);
    if (targets.count > 0 && start_probes(core, &targets, &err) < 0)
        log_warning("cannot ping the VIPs", "reason=\"%s\"", err.text);
}

void vip_ping_stop(struct core *core)
{
    probe_set_free(core->vip_ping_probes);
    core->vip_ping_probes = NULL;
}
