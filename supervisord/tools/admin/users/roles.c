/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/users/roles.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/x509v3.h>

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
#include "supervisord/tools/admin/users/login.h"

#define ISSUER_START_TIMEOUT_NS (5 * NS_PER_S) /* reghad may just have started. */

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

/* The hosts at which clients could log in, the best one first. */
static void list_hosts(const struct admin_target *target, const X509 *certificate,
                       struct admin_ca_names *hosts)
{
    const char *const urls[] = {target->info.token_realm, target->info.external_url};
    char text[ADDRESS_TEXT_BYTES];
    struct err ignored_err;
    struct url url;

    for (size_t i = 0; i < ARRAY_SIZE(urls); i++)
        if (url_parse(urls[i], &url) == URL_OK)
            (void)admin_ca_add_name(hosts, url.host, &ignored_err);
    /* A client that uses a DNS name also reaches the VIP, but not every client can resolve that name. */
    for (size_t i = 0; i < target->settings->router_count; i++) {
        const struct vrrp_params *router = &target->settings->routers[i].params;

        if (strcmp(router->name, target->registry->router_name) == 0 && router->address_count > 0)
            (void)admin_ca_add_name(
                hosts, address_format_host(vrrp_params_client_facing_address(router), text),
                &ignored_err);
    }
    if (certificate)
        admin_ca_add_certificate_names(hosts, certificate, true);
}

static bool is_usable_host(X509 *certificate, const char *host)
{
    return host[0] != '*' && !registry_endpoint_is_loopback(host) &&
           (!certificate || X509_check_ip_asc(certificate, host, 0) == 1 ||
            X509_check_host(certificate, host, 0, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, NULL) == 1);
}

static int format_realm(const struct admin_target *target, const struct admin_roles_realm *realm,
                        char url[REGISTRY_PATH_BYTES], struct err *err)
{
    const struct admin_file *file =
        target->info.uses_tls ? admin_change_get(target->change, target->info.certificate_path)
                              : NULL;
    CLEANUP(admin_pem_free_objects) struct admin_pem_objects server = {.key = NULL};
    struct admin_ca_names hosts = {.count = 0};

    if (file)
        (void)admin_pem_decode(file->data, file->length, &server, err);
    if (target->info.uses_tls && server.certificate_count == 0)
        return err_set(err, EPERM,
                       "roles need the registry's certificate among the cluster's files, "
                       "not in local_files or from http.tls.letsencrypt");
    if (!realm->host)
        list_hosts(target, server.certificates[0], &hosts);
    else if (admin_ca_add_name(&hosts, realm->host, err) < 0)
        return -EINVAL;
    for (size_t i = 0; i < hosts.count; i++) {
        const bool is_ipv6 = strchr(hosts.names[i], ':');

        if (is_usable_host(server.certificates[0], hosts.names[i]) &&
            strbuf_format_exact(url, REGISTRY_PATH_BYTES, "http%s://%s%s%s:%u" ISSUER_TOKEN_PATH,
                                file ? "s" : "", is_ipv6 ? "[" : "", hosts.names[i],
                                is_ipv6 ? "]" : "",
                                realm->port != 0 ? realm->port : select_port(target)) == 0)
            return 0;
    }
    return err_set(
        err, EPERM,
        "clients need a host to log in at that the certificate names and that is neither "
        "a wildcard nor localhost: give one with reghactl user enable-roles --host NAME");
}

static int set_realm(struct admin_target *target, const struct admin_roles_realm *realm,
                     struct err *err)
{
    char url[REGISTRY_PATH_BYTES];
    const struct admin_target_key keys[] = {{.path = "auth.token.realm", .value = url},
                                            {.path = NULL}};
    const int r = format_realm(target, realm, url, err);

    return r < 0 ? r : admin_target_set_keys(target, keys, err);
}

int admin_roles_update_realm(struct admin_target *target, struct err *err)
{
    return target->info.has_roles ? set_realm(target, &(struct admin_roles_realm){NULL, 0}, err)
                                  : 0;
}

static int check_nodes(const struct settings *settings, struct err *err)
{
    const struct monotime deadline = monotime_add(monotime_now(), ISSUER_START_TIMEOUT_NS);

    for (;; admin_daemon_pause()) {
        CLEANUP(cleanup_free_string) char *node = NULL;
        const int r = admin_daemon_command(settings, &node, err, "bundle admin no-issuer");

        if (r == -ECONNREFUSED || (r == 0 && strcmp(node, "-\n") == 0))
            return 0;
        if (monotime_is_deadline_reached(deadline, monotime_now()))
            return err_set(err, EPERM,
                           "node %.*s runs an older release of regha, or regha-issuer does not run "
                           "there; roles need it on every node",
                           r == 0 ? (int)strcspn(node, "\n") : SETTINGS_NAME_BYTES,
                           r == 0 ? node : settings_get_local_node_name(settings));
    }
}

static int turn_on(struct admin_target *target, const struct admin_roles_realm *realm,
                   struct err *err)
{
    CLEANUP(admin_login_free) struct admin_login login = {.target = target};
    char url[REGISTRY_PATH_BYTES], certificate_path[PATH_MAX], key_path[PATH_MAX];
    const struct admin_target_key keys[] = {
        {.path = "auth.token.realm", .value = url},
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
        r = format_realm(target, realm, url, err);
    if (r == 0)
        r = check_nodes(target->settings, err);
    if (r == 0)
        r = admin_login_store(&login, err);
    if (r < 0)
        return r;
    if (admin_target_set_keys(target, keys, err) < 0 || strcmp(target->info.token_realm, url) != 0)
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
    if (info->has_roles)
        return set_realm(target, realm, err);
    if (!realm->host && url_parse(info->external_url, &external) == URL_OK &&
        external.port != info->port)
        return err_set(
            err, EPERM,
            "http.host names a proxy, but clients must reach the issuer's port too: name "
            "the host for that with reghactl user enable-roles --host NAME");
    return turn_on(target, realm, err);
}

int admin_roles_enable(struct admin_change *change, struct err *err)
{
    CLEANUP(admin_target_close) struct admin_target target = {.change = NULL};
    const int r = admin_target_open(change, NULL, &target, err);

    return r < 0 ? r : admin_roles_set(&target, &(struct admin_roles_realm){NULL, 0}, err);
}

int admin_roles_get_port(struct admin_change *change, struct err *err)
{
    CLEANUP(admin_target_close) struct admin_target target = {.change = NULL};
    const int r = admin_target_open(change, NULL, &target, err);

    return r < 0 ? r : select_port(&target);
}
