/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/tls/public_name.h"

#include <errno.h>
#include <string.h>

#include <openssl/x509v3.h>

#include "base/cleanup.h"
#include "base/strbuf.h"
#include "supervisord/settings/name_lookup.h"
#include "supervisord/tools/admin/tls/ca.h"

static bool is_address(const char *host)
{
    struct address address;

    return address_parse(host, &address) == 0;
}

static bool is_single_remote_host(const char *host)
{
    return host[0] != '*' && !registry_endpoint_is_loopback(host) && strlen(host) < URL_HOST_BYTES;
}

int admin_public_name_validate(const char *name, struct err *err)
{
    struct admin_ca_names names = {.count = 0};
    const int r = admin_ca_add_name(&names, name, err);

    if (r == 0 && (is_address(name) || !is_single_remote_host(names.names[0])))
        return err_set(err, EINVAL,
                       "the public name must be a DNS name of less than %d characters, not an "
                       "address, a wildcard or localhost",
                       URL_HOST_BYTES);
    return r;
}

static struct admin_pem_objects decode_certificate(const struct admin_target *target)
{
    const char *path = target->info.certificate_path;
    const struct admin_file *file = path[0] != '\0' ? admin_change_get(target->change, path) : NULL;

    return admin_pem_decode_leniently(file ? file->data : NULL, NULL);
}

bool admin_public_name_try(const struct admin_target *target, const char *candidate,
                           char ret_host[URL_HOST_BYTES])
{
    CLEANUP(admin_pem_free_objects) struct admin_pem_objects server = decode_certificate(target);
    X509 *certificate = server.certificates[0];
    struct admin_ca_names canonical = {.count = 0};
    const char *host = canonical.names[0];
    struct err ignored_err;

    if (!candidate || admin_ca_add_name(&canonical, candidate, &ignored_err) < 0 ||
        !is_single_remote_host(host))
        return false;
    if (certificate && X509_check_ip_asc(certificate, host, 0) != 1 &&
        X509_check_host(certificate, host, 0, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, NULL) != 1)
        return false;
    return strbuf_format_exact(ret_host, URL_HOST_BYTES, "%s", host) == 0;
}

static bool try_realm(const struct admin_target *target, char ret_host[URL_HOST_BYTES])
{
    struct url url;

    return url_parse(target->info.token_realm, &url) == URL_OK &&
           admin_public_name_try(target, url.host, ret_host);
}

/* With another port than the registry's, http.host names a proxy. */
static bool try_own_external_url(const struct admin_target *target, char ret_host[URL_HOST_BYTES])
{
    struct url url;

    return url_parse(target->info.external_url, &url) == URL_OK && url.port == target->info.port &&
           admin_public_name_try(target, url.host, ret_host);
}

static bool try_vip(const struct admin_target *target, char ret_host[URL_HOST_BYTES])
{
    const char *followed = target->registry->router_name;
    char text[ADDRESS_TEXT_BYTES];

    for (size_t i = 0; i < target->settings->router_count; i++) {
        const struct vrrp_params *router = &target->settings->routers[i].params;

        if (router->address_count == 0 ||
            (followed[0] != '\0' && strcmp(router->name, followed) != 0))
            continue;
        address_format_host(vrrp_params_client_facing_address(router), text);
        if (admin_public_name_try(target, text, ret_host))
            return true;
    }
    return false;
}

/* Which of the certificate's DNS names to take. */
enum name_rule {
    FIRST_NAME,
    NAME_OF_VIP,
    ONLY_NAME, /* A wildcard counts as another name, and localhost does not. */
    FIRST_NAME_UNLESS_WILDCARD,
};

static bool try_certificate(const struct admin_target *target, enum name_rule rule,
                            char ret_host[URL_HOST_BYTES])
{
    CLEANUP(admin_pem_free_objects) struct admin_pem_objects server = decode_certificate(target);
    struct admin_ca_names names = {.count = 0};
    size_t remote_count = 0;
    bool has_wildcard = false;

    if (server.certificate_count > 0)
        admin_ca_add_certificate_names(&names, server.certificates[0], false);
    for (size_t i = 0; i < names.count; i++) {
        remote_count += !registry_endpoint_is_loopback(names.names[i]);
        has_wildcard |= names.names[i][0] == '*';
    }
    if ((rule == ONLY_NAME && remote_count > 1) ||
        (rule == FIRST_NAME_UNLESS_WILDCARD && has_wildcard))
        return false;
    for (size_t i = 0; i < names.count; i++) {
        const char *name = names.names[i];

        if (is_single_remote_host(name) &&
            (rule != NAME_OF_VIP || name_lookup_run(target->settings, name) == NAME_LOOKUP_VIP))
            return admin_public_name_try(target, name, ret_host);
    }
    return false;
}

bool admin_public_name_select_for_realm(const struct admin_target *target,
                                        char ret_host[URL_HOST_BYTES])
{
    const struct admin_change *change = target->change;
    const bool is_new_cluster = !change->settings;

    if (change->public_name)
        return admin_public_name_try(target, change->public_name, ret_host);
    if (try_realm(target, ret_host) || try_own_external_url(target, ret_host) ||
        admin_public_name_try(target, change->default_name, ret_host) ||
        try_certificate(target, NAME_OF_VIP, ret_host))
        return true;
    /* No name resolves to the VIP, so existing clients probably use the address. */
    if (!is_new_cluster && try_vip(target, ret_host))
        return true;
    return try_certificate(target, ONLY_NAME, ret_host) || try_vip(target, ret_host) ||
           try_certificate(target, FIRST_NAME_UNLESS_WILDCARD, ret_host);
}

bool admin_public_name_select_for_images(const struct admin_target *target, bool is_from_own_ca,
                                         char ret_host[URL_HOST_BYTES])
{
    const bool has_host = admin_public_name_select_for_realm(target, ret_host);

    if (has_host && !is_address(ret_host))
        return true;
    /* The operator has given each name of the own CA's certificate for this registry. */
    return try_certificate(target, is_from_own_ca ? FIRST_NAME : ONLY_NAME, ret_host) || has_host;
}

void admin_public_name_use_for_caches(struct admin_change *change)
{
    CLEANUP(admin_target_close) struct admin_target first = {.change = NULL};
    char host[URL_HOST_BYTES];
    struct err ignored_err;

    if (admin_target_open(change, NULL, &first, &ignored_err) < 0 ||
        (first.info.is_behind_proxy && !first.info.has_node_proxy))
        return;
    if (admin_public_name_select_for_realm(&first, host))
        change->default_name = arena_strdup(change->arena, host);
}
