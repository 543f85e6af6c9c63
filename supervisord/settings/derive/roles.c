/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/derive/defaults.h"

#include <netinet/in.h>
#include <stdio.h>

#include "base/net/issuer_names.h"
#include "base/net/url.h"
#include "base/string_list.h"
#include "base/text/htpasswd.h"

/* Source: "expires_in" in Distribution's "Token Authentication Specification". */
#define TOKEN_LIFETIME_SPECIFIED_MIN_NS (60 * NS_PER_S)

#define NEEDS_ROLES_TEXT "has no effect without roles: run reghactl user enable-roles"

static const char *find_node_proxy_problem(const struct registry_config_info *info)
{
    struct url url;

    if (!info->uses_tls || info->requires_client_certificate)
        return "auth.token.nodeproxy needs http.tls, without client certificates";
    if (!info->is_behind_proxy || url_parse(info->token_realm, &url) != URL_OK ||
        url.port != NODE_PROXY_PORT)
        return "auth.token.nodeproxy needs auth.token.port and a realm on port 443";
    if (info->port == NODE_PROXY_PORT || info->url_prefix[0] != '\0')
        return "auth.token.nodeproxy needs a registry on another port than 443, without http.prefix";
    if (url_parse(info->external_url, &url) == URL_OK && url.port != NODE_PROXY_PORT)
        return "http.host must not direct uploads past the proxy on port 443: remove that key";
    return NULL;
}

static const char *find_problem(const struct settings *settings,
                                const struct settings_registry *registry,
                                const struct registry_config_info *info)
{
    const char *const paths[] = {info->htpasswd_path, info->signing_key_path,
                                 info->certificate_path, info->key_path};
    const uint16_t port = info->issuer_port;
    bool is_port_taken = port == info->port || port == info->debug_port ||
                         port == settings->metrics.port || port == settings->cluster.port;
    const bool proxy_adds_tls = info->is_behind_proxy && info->token_server_uses_tls;

    if (info->is_behind_proxy && port < IPPORT_RESERVED)
        return "auth.token must have a port from 1024 to 65535, the service " ISSUER_NAME
               ", a realm that ends in " ISSUER_TOKEN_PATH " and no autoredirect";
    if (port == 0 || info->htpasswd_path[0] == '\0' || info->signing_key_path[0] == '\0')
        return "auth.token must have htpasswd, signingkey, the service " ISSUER_NAME
               ", a realm that ends in " ISSUER_TOKEN_PATH " and no autoredirect";
    if (info->uses_letsencrypt ||
        (info->token_server_uses_tls != info->uses_tls && !proxy_adds_tls))
        return "auth.token.realm must use https if and only if http.tls names a certificate";
    for (const struct settings_registry *other = settings->registries; other < registry; other++)
        is_port_taken |= other->issuer_port == port;
    if (is_port_taken)
        return info->is_behind_proxy ? "auth.token.port must be a port that nothing else uses"
                                     : "auth.token.realm must have a port that nothing else uses";
    for (size_t i = 0; i < ARRAY_SIZE(paths); i++)
        if (string_list_contains(registry->local_files, registry->local_files_bytes, paths[i]))
            return "local_files must not list the users, the signing key or the TLS files";
    if (info->has_node_proxy && registry != settings->registries)
        return "auth.token.nodeproxy must be removed, because only the first registry can have it";
    return info->has_node_proxy ? find_node_proxy_problem(info) : NULL;
}

static void check_anonymous_access(struct defaults_context *defaults,
                                   const struct settings_registry *registry, bool has_roles)
{
    const char *patterns = registry->anonymous_repositories;

    if (registry->allows_anonymous_pull && !has_roles)
        report_config_warning(defaults, &registry->allows_anonymous_pull, NEEDS_ROLES_TEXT);
    if (registry->anonymous_repositories_bytes == 0)
        return;
    if (registry->allows_anonymous_pull)
        report_config_error(
            defaults, patterns,
            "conflicts with anonymous_pull, which opens all repositories: remove one of them");
    else if (!has_roles)
        report_config_warning(defaults, patterns, NEEDS_ROLES_TEXT);
    STRING_LIST_FOR_EACH (pattern, patterns, registry->anonymous_repositories_bytes)
        if (!htpasswd_is_valid_pattern(pattern))
            report_config_error(
                defaults, patterns,
                "\"%s\" is not one repository or pattern such as \"public/*\", without host and tag",
                pattern);
}

void settings_roles_derive(struct defaults_context *defaults, struct settings_registry *registry,
                           const struct registry_config_info *info)
{
    const char *path = registry->params.config_path;
    struct address address;
    struct url realm;

    check_anonymous_access(defaults, registry, info->has_roles);
    if (registry->trusted_proxy_count > 0 && !info->has_roles)
        report_config_warning(defaults, registry->trusted_proxies, NEEDS_ROLES_TEXT);
    if (!info->has_roles)
        return;
    if (registry->token_lifetime_ns < TOKEN_LIFETIME_SPECIFIED_MIN_NS)
        report_config_warning(defaults, &registry->token_lifetime_ns,
                              "is shorter than the 60s for which clients may keep any token");
    const char *problem = find_problem(defaults->settings, registry, info);
    if (problem) {
        report_config_error(defaults, path, "%s uses " ISSUER_NAME ", so %s", path, problem);
        return;
    }
    registry->issuer_port = info->issuer_port;
    registry->is_behind_proxy = info->is_behind_proxy;
    registry->has_node_proxy = info->has_node_proxy;
    if (url_parse(info->token_realm, &realm) != URL_OK)
        return;
    if (address_parse(realm.host, &address) < 0)
        snprintf(registry->public_name, sizeof(registry->public_name), "%s", realm.host);
    else if ((!info->is_behind_proxy || info->has_node_proxy) &&
             !defaults_find_router_by_vip(defaults, &address))
        report_config_warning(defaults, path,
                              "%s sends clients to %s for their login, which is not a VIP: run "
                              "reghactl user enable-roles --host ADDRESS",
                              path, realm.host);
}
