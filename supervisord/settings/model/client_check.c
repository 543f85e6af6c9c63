/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/model/client_check.h"

#include <string.h>
#include <unistd.h>

#include "base/net/certificate.h"
#include "base/net/url.h"
#include "base/strbuf.h"
#include "supervisord/settings/model/cluster_state.h"

bool settings_client_check_is_vip_url(const struct settings_registry *registry, const char *url)
{
    struct address address;
    struct url parts;

    return url_parse(url, &parts) == URL_OK && address_parse(parts.host, &address) == 0 &&
           address_is_same(&address, &registry->vip);
}

/* Otherwise clients connect to a reverse proxy. */
static bool is_served_at_vip(const struct settings_registry *registry,
                             const struct registry_config_info *info, const char *client_url)
{
    struct url url;

    if (settings_client_check_is_vip_url(registry, client_url))
        return true;
    if (registry->vip.family == 0 || info->kept_proxy_url[0] != '\0' ||
        url_parse(client_url, &url) != URL_OK)
        return false;
    return registry->has_node_proxy || (!registry->is_behind_proxy && url.port == info->port &&
                                        info->uses_tls == (strcmp(url.scheme, "https") == 0));
}

bool settings_client_check_use_vip(const struct settings_registry *registry,
                                   const struct registry_config_info *info,
                                   struct probe_check_params *params)
{
    char vip[ADDRESS_TEXT_BYTES];

    if (settings_client_check_is_vip_url(registry, params->url))
        return true;
    if (!is_served_at_vip(registry, info, params->url))
        return false;
    params->options.allows_plain_login = true;
    return strbuf_format_exact(
               params->address, sizeof(params->address), "%s",
               url_format_authority(address_format_host(&registry->vip, vip), 0).text) == 0;
}

/* The operator may have given the readiness probe what a client needs. */
static void copy_from_probe(const struct probe_params *probe, struct probe_check_params *params)
{
    if (probe->credential_name[0] != '\0')
        params->credential_name = probe->credential_name;
    if (probe->ca_file[0] != '\0')
        params->ca_file = probe->ca_file;
    params->cert_file = probe->cert_file;
    params->key_file = probe->key_file;
    if (strcmp(probe->image_reference, PROBE_CHECK_IMAGE) == 0)
        return;
    /* A probe's digest names a blob, and only setup's image can be read without a notification. */
    params->image = strchr(probe->image_reference, '@') || params->options.avoids_notifications
                        ? NULL
                        : probe->image_reference;
}

static struct probe_check_vips list_vips(const struct settings *settings,
                                         const struct settings_registry *registry)
{
    struct probe_check_vips vips = {.items = {registry->vip}, .count = 1};

    for (size_t i = 0; i < settings->router_count; i++) {
        const struct vrrp_params *router = &settings->routers[i].params;

        for (size_t j = 0; j < router->address_count && vips.count < PROBE_CHECK_VIPS_MAX; j++)
            vips.items[vips.count++] = router->addresses[j];
    }
    return vips;
}

static bool may_name_other_registry(const struct settings_registry *registry)
{
    return cluster_state_is(registry, CLI_STATE_DRILL) ||
           cluster_state_is(registry, CLI_STATE_SECOND_SITE) ||
           cluster_state_is(registry, CLI_STATE_ADOPTION);
}

struct probe_check_params settings_client_check_derive(const struct settings *settings,
                                                       const struct settings_registry *registry,
                                                       const struct registry_config_info *info)
{
    const struct probe_params *probe = settings_find_probe(settings, registry->readiness_probe);
    struct probe_check_params params = {
        .image = PROBE_CHECK_IMAGE,
        .credential_name = registry->credential_name,
        .ca_file = access(CERTIFICATE_OWN_CA_PATH, R_OK) == 0 ? CERTIFICATE_OWN_CA_PATH : NULL,
        .cert_file = "",
        .options = {.excuses_refusals = true,
                    .reads_catalog = settings_cache_is_managed(&registry->cache),
                    .avoids_notifications = info->has_notifications,
                    .allows_plain_login =
                        settings_client_check_is_vip_url(registry, registry->client_url),
                    .accepts_any_name = !info->has_roles && info->external_url[0] == '\0',
                    .may_redirect = info->may_redirect,
                    .has_plain_redirect = info->plain_redirect == REGISTRY_PLAIN_REDIRECT_REQUESTED,
                    .is_read_only = info->readonly || info->is_pull_through_cache}};

    if (probe && probe->type == PROBE_TYPE_REGISTRY)
        copy_from_probe(probe, &params);
    if (info->kept_proxy_url[0] != '\0')
        params.own_header = REGISTRY_YAML_PROXY_HEADER;
    else if (is_served_at_vip(registry, info, registry->client_url))
        params.vips = list_vips(settings, registry);
    else if (info->login_name[0] != '\0')
        params.own_challenge = info->login_name;
    if (info->is_pull_through_cache)
        params.image = NULL;
    if (registry->client_url[0] == '\0' ||
        strbuf_format_exact(params.url, sizeof(params.url), "%s%s", registry->client_url,
                            info->url_prefix) < 0)
        params.skip_reason = "the URL that clients use is unknown";
    else if (info->requires_client_certificate && params.cert_file[0] == '\0')
        params.skip_reason = "the registry's probe has no client certificate";
    else if (may_name_other_registry(registry) &&
             !settings_client_check_use_vip(registry, info, &params))
        params.skip_reason = "the reverse proxy may still lead to another registry";
    return params;
}
