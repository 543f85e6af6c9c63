/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/derive/defaults.h"

#include <string.h>

#include "base/macro.h"
#include "supervisord/settings/keys.h"
#include "supervisord/settings/model/probe_retarget.h"

#define VIP_PROBE_SUFFIX      "-vip"
#define VIP_PROBE_INTERVAL_NS (5 * NS_PER_S)
#define VIP_PROBE_RISE_COUNT  1
#define VIP_PROBE_FALL_COUNT  2

/*
 * Records where each value of the VIP probe comes from, for the configuration dump. Most values are
 * inherited from the registry's readiness probe.
 */
static void record_vip_probe_origins(struct defaults_context *defaults,
                                     const struct probe_params *probe,
                                     const struct probe_params *readiness_probe)
{
    static const char *const keys[] = {"url", "interval", "rise", "fall", "scope"};

    for (const struct config_key *key = settings_keys_for_probe; key->name; key++)
        if (defaults_is_field_set(defaults, (const char *)readiness_probe + key->offset) &&
            strcmp(key->name, "depends") != 0 && strcmp(key->name, "debug_url") != 0)
            defaults_record_origin(defaults, probe, key->name, readiness_probe->name);
    if (probe->test_image_pull)
        defaults_record_origin(defaults, probe, "pull", "the VIP");
    if (probe->server_name[0] != '\0')
        defaults_record_origin(defaults, probe, "server_name", readiness_probe->name);
    for (size_t i = 0; i < ARRAY_SIZE(keys); i++)
        defaults_record_origin(defaults, probe, keys[i], "the VIP");
}

/*
 * Adds a probe that checks the registry at its virtual address, unless regha.conf already has a
 * probe of that name.
 */
static void add_vip_probe(struct defaults_context *defaults, struct settings_registry *registry)
{
    struct settings *settings = defaults->settings;
    const struct settings_router *router = settings_find_router(settings, registry->router_name);
    const struct probe_params *readiness_probe =
        settings_find_probe(settings, registry->readiness_probe);
    const int max_name_length = (int)(PROBE_NAME_BYTES - sizeof(VIP_PROBE_SUFFIX));
    struct probe_params probe;

    if (!router || router->params.address_count == 0)
        return;
    registry->vip = *vrrp_params_client_facing_address(&router->params);
    if (registry->readiness_probe[0] == '\0' || !readiness_probe || settings->node_count < 2 ||
        !probe_retarget_to_address(readiness_probe, &registry->vip, &probe))
        return;
    memset(probe.name, 0, sizeof(probe.name));
    snprintf(probe.name, sizeof(probe.name), "%.*s%s", max_name_length, registry->params.name,
             VIP_PROBE_SUFFIX);
    memcpy(registry->vip_probe_name, probe.name, sizeof(registry->vip_probe_name));
    /* The output of `reghad -t --dump` defines this probe, and must protect the login as well. */
    struct probe_params *own = settings_find_probe(settings, probe.name);
    if (own && strcmp(own->url, probe.url) == 0 && own->type == probe.type) {
        memcpy(own->registry_name, probe.registry_name, sizeof(own->registry_name));
        own->pins_registry_key = probe.pins_registry_key && !own->tls_verify;
    }
    if (own)
        return;
    /*
     * Inherit the TLS server name only if certificates are not verified, because clients may use a
     * different name.
     */
    if (!readiness_probe->tls_verify)
        memcpy(probe.server_name, readiness_probe->server_name, sizeof(probe.server_name));
    probe.test_image_pull = probe.type == PROBE_TYPE_REGISTRY;
    probe.failure_scope = PROBE_FAILURE_SCOPE_SHARED;
    probe.interval_ns = VIP_PROBE_INTERVAL_NS;
    probe.timeout_ns = readiness_probe->timeout_ns;
    probe.rise = VIP_PROBE_RISE_COUNT;
    probe.fall = VIP_PROBE_FALL_COUNT;
    const struct value_origin *registry_origin =
        value_origin_find(settings->origins, registry, VALUE_ORIGIN_OF_GROUP);
    record_vip_probe_origins(
        defaults, defaults_append_probe(defaults, &probe, registry_origin, readiness_probe->name),
        readiness_probe);
}

void settings_vip_probes_generate(struct defaults_context *defaults)
{
    struct settings *settings = defaults->settings;

    for (size_t i = 0; i < settings->registry_count; i++)
        add_vip_probe(defaults, &settings->registries[i]);
}
