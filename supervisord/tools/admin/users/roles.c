/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/users/roles.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/net/issuer_names.h"
#include "base/net/listener.h"
#include "base/net/url.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/keys/signing_key.h"
#include "supervisord/tools/admin/tls/ca.h"
#include "supervisord/tools/admin/tls/proxy.h"
#include "supervisord/tools/admin/tls/public_name.h"
#include "supervisord/tools/admin/users/login.h"

#define HTTP_PORT  80
#define HTTPS_PORT 443

static bool is_port_used(const struct admin_target *target, uint16_t port)
{
    const struct settings *settings = target->settings;
    CLEANUP(cleanup_close)
    int fd = listener_open_tcp(&(struct address){.family = AF_INET}, port, 1);
    bool is_used =
        fd == -EADDRINUSE || port == settings->metrics.port || port == settings->cluster.port;
    struct registry_config_info info;
    struct err ignored_err;

    for (size_t i = 0; i < settings->registry_count; i++)
        is_used |=
            admin_stage_parse_registry(&target->change->files, &settings->registries[i].params,
                                       &info, &ignored_err) == 0 &&
            (port == info.port || port == info.debug_port || port == info.issuer_port);
    return is_used;
}

static uint16_t select_port(const struct admin_target *target)
{
    uint16_t port = ADMIN_ROLES_DEFAULT_PORT;

    while (target->info.issuer_port == 0 && is_port_used(target, port))
        port++;
    return target->info.issuer_port != 0 ? target->info.issuer_port : port;
}

/* The values of auth.token.realm, auth.token.port and auth.token.nodeproxy. */
struct realm_keys {
    char url[REGISTRY_PATH_BYTES];
    char port[sizeof("65535")]; /* "" without a proxy. */
    bool has_node_proxy;
};

static int select_host(const struct admin_target *target, const char *requested,
                       char ret_host[URL_HOST_BYTES], struct err *err)
{
    struct admin_ca_names names = {.count = 0};

    if (!requested && !admin_public_name_select_for_realm(target, ret_host))
        return err_set(err, EPERM,
                       "the certificate does not show which name clients use: give it with "
                       "--public-name NAME, or to user enable-roles with --host NAME");
    if (!requested || admin_public_name_try(target, requested, ret_host))
        return 0;
    if (admin_ca_add_name(&names, requested, err) < 0)
        return -EINVAL;
    return err_set(err, EPERM,
                   "clients need a host to log in at that the certificate names and that is "
                   "neither a wildcard nor localhost; for a new name, run reghactl setup "
                   "--public-name NAME");
}

/* The proxy has its own certificate, so the registry's need not name it. */
static int select_proxy(const struct admin_target *target, const char *requested,
                        struct url *ret_url, struct err *err)
{
    if (url_parse(requested ? requested : target->info.token_realm, ret_url) != URL_OK ||
        !string_has_prefix(ret_url->scheme, "http") || (requested && ret_url->has_path) ||
        registry_endpoint_is_loopback(ret_url->host))
        return err_set(err, EINVAL,
                       "the proxy must be a URL such as https://registry.example.org, without a "
                       "path and not on localhost");
    /* Clients compare the realm's host and port with the registry's as text. */
    if (ret_url->port == (strcmp(ret_url->scheme, "https") == 0 ? HTTPS_PORT : HTTP_PORT))
        ret_url->port = 0;
    return target->change->public_name ? select_host(target, NULL, ret_url->host, err) : 0;
}

static int format_realm(const struct admin_target *target, const struct admin_roles_realm *realm,
                        struct realm_keys *ret_keys, struct err *err)
{
    const struct registry_config_info *info = &target->info;
    const bool keeps_route = !realm->host && !realm->proxy_url && !realm->uses_node_proxy;
    const bool uses_node_proxy = realm->uses_node_proxy || (keeps_route && info->has_node_proxy);
    const bool uses_proxy =
        realm->proxy_url || (keeps_route && info->is_behind_proxy && !uses_node_proxy);
    const bool has_browser_path =
        uses_node_proxy || (keeps_route && strcmp(url_split(info->token_realm).path_and_query,
                                                  ISSUER_BROWSER_TOKEN_PATH) == 0);
    const uint16_t port = realm->port != 0 ? realm->port : select_port(target);
    struct url url = {.port = uses_node_proxy ? 0 : port};

    if (info->uses_tls && !admin_change_get(target->change, info->certificate_path))
        return err_set(err, EPERM,
                       "roles need the registry's certificate among the cluster's files, "
                       "not in local_files or from http.tls.letsencrypt");
    snprintf(url.scheme, sizeof(url.scheme), "%s", info->uses_tls ? "https" : "http");
    const int r = uses_proxy ? select_proxy(target, realm->proxy_url, &url, err)
                             : select_host(target, realm->host, url.host, err);
    if (r < 0)
        return r;
    snprintf(ret_keys->url, sizeof(ret_keys->url), "%s://%s%s", url.scheme,
             url_format_authority(url.host, url.port).text,
             has_browser_path ? ISSUER_BROWSER_TOKEN_PATH : ISSUER_TOKEN_PATH);
    ret_keys->has_node_proxy = uses_node_proxy;
    ret_keys->port[0] = '\0';
    if (uses_proxy || uses_node_proxy)
        snprintf(ret_keys->port, sizeof(ret_keys->port), "%u", port);
    return 0;
}

static int store_realm(struct admin_target *target, const struct realm_keys *realm, struct err *err)
{
    const struct admin_target_key keys[] = {{.path = "auth.token.realm", .value = realm->url},
                                            {.path = "auth.token.port",
                                             .value = realm->port[0] != '\0' ? realm->port : NULL,
                                             .is_yaml = true},
                                            {.path = "auth.token.nodeproxy",
                                             .value = realm->has_node_proxy ? "true" : NULL,
                                             .is_yaml = true},
                                            {.path = NULL}};

    return admin_target_set_keys(target, keys, err);
}

static int set_realm(struct admin_target *target, const struct admin_roles_realm *realm,
                     struct err *err)
{
    struct realm_keys keys = {.url = ""};
    const int r = format_realm(target, realm, &keys, err);

    return r < 0 ? r : store_realm(target, &keys, err);
}

int admin_roles_update_realm(struct admin_target *target, struct err *err)
{
    return target->info.has_roles
               ? set_realm(target, &(struct admin_roles_realm){.host = NULL}, err)
               : 0;
}

static int check_nodes(const struct settings *settings, struct err *err)
{
    char node[SETTINGS_NAME_BYTES];

    if (!admin_daemon_find_unsupporting_node(settings, "no-issuer", node))
        return 0;
    return err_set(err, EPERM, "regha-issuer does not run on node %s; roles need it on every node",
                   node);
}

static int turn_on(struct admin_target *target, const struct admin_roles_realm *realm,
                   struct err *err)
{
    CLEANUP(admin_login_free) struct admin_login login = {.target = target};
    struct realm_keys new_realm = {.url = ""};
    char certificate_path[PATH_MAX], key_path[PATH_MAX];
    const struct admin_target_key keys[] = {
        {.path = "auth.token.realm", .value = new_realm.url},
        {.path = "auth.token.service", .value = ISSUER_NAME},
        {.path = "auth.token.issuer", .value = ISSUER_NAME},
        {.path = "auth.token.rootcertbundle",
         .value = admin_target_format_path(target, "token.crt", certificate_path)},
        {.path = "auth.token.signingkey",
         .value = admin_target_format_path(target, "token.key", key_path)},
        {.path = "auth.token.htpasswd", .value = target->info.htpasswd_path},
        {.path = "auth.htpasswd"},
        {.path = NULL}};
    int r = admin_login_load(&login, err);

    if (r == 0)
        r = format_realm(target, realm, &new_realm, err);
    if (r == 0)
        r = check_nodes(target->settings, err);
    if (r == 0)
        r = admin_login_store(&login, err);
    if (r < 0)
        return r;
    if (admin_target_set_keys(target, keys, err) < 0 || store_realm(target, &new_realm, err) < 0 ||
        strcmp(target->info.token_realm, new_realm.url) != 0)
        return err_set(
            err, EPERM,
            "cannot replace auth.htpasswd in %.100s; is it set by REGISTRY_AUTH variables?",
            target->registry->params.config_path);
    return admin_signing_key_create(target, err);
}

int admin_roles_set(struct admin_target *target, const struct admin_roles_realm *realm,
                    struct err *err)
{
    const struct registry_config_info *info = &target->info;
    struct url external;

    if (realm->port != 0 && realm->port != info->issuer_port && is_port_used(target, realm->port))
        return err_set(err, EINVAL, "port %u is in use", realm->port);
    if (realm->uses_node_proxy && !info->has_node_proxy && !realm->skips_node_checks &&
        admin_proxy_check_nodes(target, err) < 0)
        return -EPERM;
    if (info->has_roles)
        return set_realm(target, realm, err);
    if (!realm->host && !realm->proxy_url && !realm->uses_node_proxy &&
        url_parse(info->external_url, &external) == URL_OK && external.port != info->port)
        return err_set(
            err, EPERM,
            "http.host names a proxy, but clients must reach the issuer's port too: run "
            "reghactl user enable-roles with --proxy URL if the proxy forwards " ISSUER_TOKEN_PATH
            ", or else with --host NAME");
    return turn_on(target, realm, err);
}

int admin_roles_enable(struct admin_change *change, struct err *err)
{
    CLEANUP(admin_target_close) struct admin_target target = {.change = NULL};
    const int r = admin_target_open(change, NULL, &target, err);

    return r < 0 ? r : admin_roles_set(&target, &(struct admin_roles_realm){.host = NULL}, err);
}
