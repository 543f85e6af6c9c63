/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/handover/vip_probe.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "supervisord/bundle/client_check.h"
#include "supervisord/settings/model/probe_retarget.h"
#include "supervisord/world/readiness.h"
#include "supervisord/world/sync_group.h"

static void handle_probe_result(void *owner, const struct probe_state *state, bool health_changed,
                                struct monotime now)
{
    struct core *core = owner;

    (void)state;
    (void)health_changed;
    (void)now;
    core->needs_reconcile = true;
}

/*
 * Returns the virtual router that the registry is bound to; NULL if there is none. Of a dual-stack
 * pair, returns the first router that has an address.
 */
static const struct vrrp_params *find_router_of_registry(const struct world *world,
                                                         const struct settings_registry *registry)
{
    for (size_t i = 0; i < world->router_count; i++) {
        const struct vrrp_params *params = &world->routers[i]->settings.params;
        if (params->address_count > 0 && strcmp(registry->router_name, params->name) == 0)
            return params;
    }
    return NULL;
}

/*
 * Copies the readiness probes of the router group's registries into `params`, and directs them at
 * the virtual address. Returns the number of probes.
 */
static size_t build_vip_probe_params(const struct world *world, const struct world_router *router,
                                     struct probe_params *params)
{
    size_t count = 0;

    for (size_t i = 0; i < world->registry_count; i++) {
        const struct settings_registry *registry = &world->registries[i]->settings;
        const struct probe_state *readiness_probe =
            world_readiness_find_probe(world, world->registries[i]);
        const struct vrrp_params *registry_router = find_router_of_registry(world, registry);

        if (world_sync_group_needs_registry(router, world->registries[i]) && registry_router &&
            readiness_probe && count < FAILOVER_REGISTRIES_MAX &&
            probe_retarget_to_address(&readiness_probe->params,
                                      vrrp_params_client_facing_address(registry_router),
                                      &params[count]))
            count++;
    }
    return count;
}

static int create_vip_probes(struct core *core, struct world_router *router, struct err *err)
{
    struct probe_params *params = calloc(FAILOVER_REGISTRIES_MAX, sizeof(*params));

    if (!params)
        return err_set(err, ENOMEM, "out of memory");
    const size_t count = build_vip_probe_params(&core->world, router, params);
    int r = count == 0 ? 0
                       : probe_set_new(core->loop, handle_probe_result, core,
                                       &router->handover_probes, err);
    if (r == 0 && count > 0) {
        bundle_client_check_register(router->handover_probes, &core->world);
        r = probe_set_reconfigure(router->handover_probes, params, count, err);
    }
    free(params);
    return r;
}

void vip_probe_start(struct core *core, struct world_router *router)
{
    struct err err;

    vip_probe_stop(router);
    if (create_vip_probes(core, router, &err) == 0)
        return;
    log_warning("cannot verify a handover", "vrouter=%s reason=\"%s\"",
                router->settings.params.name, err.text);
    vip_probe_stop(router);
}

void vip_probe_stop(struct world_router *router)
{
    probe_set_free(router->handover_probes);
    router->handover_probes = NULL;
}

enum handover_vip_probe_result vip_probe_get_result(const struct world_router *router,
                                                    const char **ret_text)
{
    bool is_pending = false;

    *ret_text = "";
    if (!router->handover_probes)
        return HANDOVER_VIP_PROBE_NONE;
    for (size_t i = 0; i < probe_set_count(router->handover_probes); i++) {
        const struct probe_state *state = probe_set_get_state(router->handover_probes, i);

        *ret_text = state->text;
        is_pending |= state->attempt_count == 0;
        if (state->attempt_count > 0 && state->outcome != PROBE_OUTCOME_SUCCESS)
            return HANDOVER_VIP_PROBE_FAILED;
    }
    return is_pending ? HANDOVER_VIP_PROBE_PENDING : HANDOVER_VIP_PROBE_SUCCEEDED;
}
