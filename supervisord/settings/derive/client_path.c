/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/derive/defaults.h"

#include <string.h>

#include "base/net/url.h"

/* The host is "" if the registry has neither a name nor a VIP. */
static struct url find_client_url(const struct settings *settings,
                                  const struct settings_registry *registry,
                                  const struct registry_config_info *info)
{
    const struct settings_router *router = settings_find_router(settings, registry->router_name);
    struct url url = {.port = info->port};

    if (registry->is_behind_proxy && url_parse(info->token_realm, &url) == URL_OK)
        return url;
    if (registry->public_name[0] == '\0' && url_parse(info->external_url, &url) == URL_OK)
        return url;
    snprintf(url.scheme, sizeof(url.scheme), "%s", info->uses_tls ? "https" : "http");
    if (registry->public_name[0] != '\0')
        snprintf(url.host, sizeof(url.host), "%s", registry->public_name);
    else if (router && router->params.address_count > 0)
        address_format_host(vrrp_params_client_facing_address(&router->params), url.host);
    return url;
}

void settings_client_path_derive(struct defaults_context *defaults,
                                 struct settings_registry *registry,
                                 const struct registry_config_info *info)
{
    const struct url url = find_client_url(defaults->settings, registry, info);
    const bool has_default_port = url.port == (strcmp(url.scheme, "https") == 0 ? 443 : 80);

    if (url.host[0] != '\0')
        snprintf(registry->client_url, sizeof(registry->client_url), "%s://%s", url.scheme,
                 url_format_authority(url.host, has_default_port ? 0 : url.port).text);
}
