/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/derive.h"

#include <string.h>

#include "base/macro.h"
#include "supervisord/settings/probe_aim.h"
#include "supervisord/settings/settings_keys.h"

#define SUFFIX      "-vip"
#define INTERVAL_NS (5 * NS_PER_S)
#define RISE        1
#define FALL        2

static const struct vrrp_params *router_of(const struct settings *settings,
                                           const struct settings_registry *registry)
{
    for (size_t at = 0; at < settings->router_count; at++)
        if (strcmp(settings->routers[at].params.name, registry->follows) == 0 &&
            settings->routers[at].params.address_count > 0)
            return &settings->routers[at].params;
    return NULL;
}

static const struct probe_params *ready_probe(const struct settings *settings,
                                              const struct settings_registry *registry)
{
    for (size_t at = 0; at < settings->probe_count; at++)
        if (registry->ready[0] != '\0' && strcmp(settings->probes[at].name, registry->ready) == 0)
            return &settings->probes[at];
    return NULL;
}

/* In the dump it has all that the ready probe has, and what is set here. */
static void note(struct derive *derive, const struct probe_params *probe,
                 const struct probe_params *ready)
{
    static const char *const keys[] = {"url", "interval", "rise", "fall", "scope"};

    for (const struct key *key = settings_keys_probe; key->name; key++)
        if (derive_is_set(derive, (const char *)ready + key->offset) &&
            strcmp(key->name, "depends") != 0 && strcmp(key->name, "debug_url") != 0)
            derive_note(derive, probe, key->name, ready->name);
    if (probe->pull)
        derive_note(derive, probe, "pull", "the virtual address");
    if (probe->server_name[0] != '\0')
        derive_note(derive, probe, "server_name", ready->name);
    for (size_t at = 0; at < ARRAY_SIZE(keys); at++)
        derive_note(derive, probe, keys[at], "the virtual address");
}

/* One that the file has under this name is asked instead. */
static void add(struct derive *derive, struct settings_registry *registry)
{
    struct settings *settings = derive->settings;
    const struct vrrp_params *router = router_of(settings, registry);
    const struct probe_params *ready = ready_probe(settings, registry);
    const int room = (int)(PROBE_NAME_BYTES - sizeof(SUFFIX));
    struct probe_params probe;

    if (!router || !ready || !probe_aim_at(ready, vrrp_params_client_address(router), &probe))
        return;
    memset(probe.name, 0, sizeof(probe.name));
    snprintf(probe.name, sizeof(probe.name), "%.*s%s", room, registry->params.name, SUFFIX);
    memcpy(registry->clients, probe.name, sizeof(registry->clients));
    if (derive_is_probe(derive, probe.name))
        return;
    if (!ready->tls_verify) /* the host of its url, such as localhost, need not be the clients' */
        memcpy(probe.server_name, ready->server_name, sizeof(probe.server_name));
    probe.pull = probe.type == PROBE_TYPE_REGISTRY;
    probe.scope = PROBE_SCOPE_SHARED;
    probe.interval_ns = INTERVAL_NS;
    probe.timeout_ns = ready->timeout_ns;
    probe.rise = RISE;
    probe.fall = FALL;
    const struct origin *from = origin_find(settings->origins, registry, ORIGIN_GROUP);
    note(derive, derive_take_probe(derive, &probe, from, ready->name), ready);
}

void derive_clients_add(struct derive *derive)
{
    struct settings *settings = derive->settings;

    for (size_t at = 0; at < settings->registry_count && settings->node_count >= 2; at++)
        add(derive, &settings->registries[at]);
}
