/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/tls/certificate.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/net/certificate.h"
#include "base/net/url.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/certbot/certbot.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/tls/client.h"
#include "supervisord/tools/admin/tls/public_name.h"
#include "supervisord/tools/admin/users/roles.h"

int admin_certificate_load(const struct admin_target *target, struct admin_certificate_files *files,
                           struct err *err)
{
    const struct registry_config_info *info = &target->info;

    if (admin_target_copy_file(target, ADMIN_CA_CERTIFICATE_PATH, &files->ca.certificate, err) <
            0 ||
        admin_target_copy_file(target, ADMIN_CA_KEY_PATH, &files->ca.key, err) < 0 ||
        admin_target_copy_file(target, info->certificate_path, &files->server.certificate, err) <
            0 ||
        admin_target_copy_file(target, info->key_path, &files->server.key, err) < 0)
        return -ENOMEM;
    const struct admin_file *next_ca =
        admin_change_get(target->change, ADMIN_CA_NEXT_CERTIFICATE_PATH);
    files->next_ca = next_ca ? next_ca->data : NULL;
    files->is_from_own_ca = admin_ca_is_issuer(&files->ca, &files->server);
    return 0;
}

void admin_certificate_free(struct admin_certificate_files *files)
{
    admin_pem_free_pair(&files->ca);
    admin_pem_free_pair(&files->server);
}

int64_t admin_certificate_get_expiry(const struct admin_target *target)
{
    const char *path = target->info.certificate_path;
    const struct admin_file *file = path[0] != '\0' ? admin_change_get(target->change, path) : NULL;

    return file ? certificate_read_expiry(file->data, file->length) : 0;
}

/* Returns the VIP `index` of the registry's virtual router, or of all if it follows none; or NULL. */
static const struct address *get_vip(const struct admin_target *target, size_t index)
{
    const char *followed = target->registry->router_name;

    for (size_t i = 0; i < target->settings->router_count; i++) {
        const struct vrrp_params *router = &target->settings->routers[i].params;

        if (followed[0] != '\0' && strcmp(router->name, followed) != 0)
            continue;
        for (size_t k = 0; k < router->address_count; k++)
            if (!address_is_link_local(&router->addresses[k]) && index-- == 0)
                return &router->addresses[k];
    }
    return NULL;
}

/* Parses http.host. Returns false unless it names the registry's own port; a proxy has another. */
static bool parse_own_external_url(const struct registry_config_info *info, struct url *ret_url)
{
    if (url_parse(info->external_url, ret_url) != URL_OK)
        return false;
    const unsigned default_port = strcmp(ret_url->scheme, "https") == 0 ? 443 : 80;
    return (ret_url->port != 0 ? ret_url->port : default_port) == info->port;
}

static int collect_names(const struct admin_target *target,
                         const struct admin_certificate_options *options,
                         struct admin_ca_names *names, struct err *err)
{
    char text[ADDRESS_TEXT_BYTES];
    const struct address *vip;
    struct url url;
    const char *public_name = target->change->public_name;
    int r = public_name ? admin_ca_add_name(names, public_name, err) : 0;

    for (size_t i = 0; r == 0 && i < options->dns_name_count; i++)
        r = admin_ca_add_name(names, options->dns_names[i], err);
    if (r == 0 && parse_own_external_url(&target->info, &url))
        r = admin_ca_add_name(names, url.host, err);
    for (size_t i = 0; r == 0 && (vip = get_vip(target, i)); i++)
        r = admin_ca_add_name(names, address_format_host(vip, text), err);
    if (r == 0 && names->count == 0)
        return err_set(err, EINVAL,
                       "the registry has no VIP or DNS name to issue a certificate for");
    return r;
}

static int configure_tls(struct admin_target *target, const char *certificate_path,
                         const char *key_path, struct err *err)
{
    const struct registry_config_info *info = &target->info;
    char https_url[sizeof(info->external_url) + 1];
    struct admin_target_key keys[5] = {{.path = "http.tls.certificate", .value = certificate_path},
                                       {.path = "http.tls.key", .value = key_path}};
    size_t count = 2;
    struct url url;

    /* The registry directs uploads to http.host, so its scheme must change too. */
    if (string_has_prefix(info->external_url, "http:") && parse_own_external_url(info, &url)) {
        snprintf(https_url, sizeof(https_url), "https%s", info->external_url + strlen("http"));
        keys[count++] = (struct admin_target_key){.path = "http.host", .value = https_url};
    }
    /* TLS would turn on HTTP/2. A renewal leaves the registry's protocols as they are. */
    if (!info->uses_tls && !info->has_http2_setting)
        keys[count] = (struct admin_target_key){
            .path = "http.http2.disabled", .value = "true", .is_yaml = true};
    const int r = admin_target_set_keys(target, keys, err);
    if (r >= 0 && (strcmp(info->certificate_path, certificate_path) != 0 ||
                   strcmp(info->key_path, key_path) != 0))
        return err_set(err, EPERM,
                       "the registry's environment overrides http.tls in config.yml: move the "
                       "REGISTRY_HTTP_TLS variables into that file");
    return r;
}

static int store_server(struct admin_target *target, const struct admin_pem_pair *server,
                        struct err *err)
{
    char certificate_path[PATH_MAX], key_path[PATH_MAX];
    const int certificate =
        admin_target_put_file(target, admin_target_format_path(target, "tls.crt", certificate_path),
                              server->certificate, ADMIN_ACCESS_REGISTRY, err);

    if (certificate < 0)
        return certificate;
    const int key =
        admin_target_put_file(target, admin_target_format_path(target, "tls.key", key_path),
                              server->key, ADMIN_ACCESS_REGISTRY, err);
    if (key < 0)
        return key;
    const int config = configure_tls(target, certificate_path, key_path, err);
    return config < 0 ? config : certificate || key || config;
}

/* A user's wildcard may have covered the realm's name, and plain HTTP needed no certificate. */
static int add_realm_name(const struct admin_target *target, struct admin_ca_names *names,
                          struct err *err)
{
    struct address address;
    struct url realm;

    if (target->change->public_name || url_parse(target->info.token_realm, &realm) != URL_OK ||
        address_parse(realm.host, &address) == 0)
        return 0;
    return admin_ca_add_name(names, realm.host, err);
}

static int store_ca(const struct admin_target *target, const struct admin_pem_pair *ca,
                    struct err *err)
{
    const bool had_ca = admin_change_get(target->change, ADMIN_CA_CERTIFICATE_PATH) != NULL;
    int r = admin_target_put_file(target, ADMIN_CA_KEY_PATH, ca->key, ADMIN_ACCESS_ROOT, err);

    if (r >= 0)
        r = admin_target_put_file(target, ADMIN_CA_CERTIFICATE_PATH, ca->certificate,
                                  ADMIN_ACCESS_PUBLIC, err);
    if (r > 0 && had_ca)
        fputs("Warning: the CA gets a new certificate. Install the output of `reghactl certificate "
              "ca` on all\nclients before the date that `reghactl certificate show` prints.\n",
              target->change->call->out);
    return r;
}

static int check_clock(const struct admin_target *target, const struct admin_pem_pair *ca,
                       struct err *err)
{
    const time_t now = time(NULL);

    if (!admin_ca_is_from_the_future(ca, now) &&
        !admin_daemon_is_true(target->settings, "bundle admin outvoted %lld", (long long)now))
        return 0;
    return err_set(
        err, EPERM,
        "no certificate was issued, because this node's clock disagrees with the other "
        "nodes or with the CA's date: set the clock, or run reghactl certificate renew --force");
}

/* `certificate replace-ca` is no remedy here, because it needs a cluster that serves with the old CA. */
static int issue_from_new_ca(const struct admin_target *target,
                             struct admin_certificate_files *files,
                             const struct admin_ca_request *request, struct err *err)
{
    fputs(
        "Warning: the saved CA is valid only for other names and addresses, so this cluster gets a new one.\n"
        "Install the output of `reghactl certificate ca` on its clients.\n",
        target->change->call->out);
    admin_change_remove(target->change, ADMIN_CA_CERTIFICATE_PATH);
    admin_pem_free_pair(&files->ca);
    files->ca = (struct admin_pem_pair){NULL, NULL};
    return admin_ca_renew(&files->ca, &files->server, request, err);
}

static bool is_valid_for_a_vip(const struct admin_target *target)
{
    char text[ADDRESS_TEXT_BYTES], host[URL_HOST_BYTES];
    const struct address *vip;

    for (size_t i = 0; (vip = get_vip(target, i)); i++)
        if (admin_public_name_try(target, address_format_host(vip, text), host))
            return true;
    return false;
}

/*
 * A move to another subnet dissolves the shared configuration and replaces all VIPs. A certificate
 * without addresses then takes nothing from any client, unless logins go to an address.
 */
static bool is_moving_by_name(const struct admin_target *target)
{
    struct address address;
    struct url realm;

    if (target->change->is_shared || is_valid_for_a_vip(target))
        return false;
    return url_parse(target->info.token_realm, &realm) != URL_OK ||
           address_parse(realm.host, &address) < 0;
}

static int issue_from_own_ca(struct admin_target *target, struct admin_certificate_files *files,
                             const struct admin_certificate_options *options, struct err *err)
{
    struct admin_ca_names names = {.count = 0};
    const bool is_moving = files->is_from_own_ca && is_moving_by_name(target);
    const struct admin_ca_request request = {.names = &names,
                                             .now = time(NULL),
                                             .only_if_due = !options->renews_early,
                                             .may_drop_names = options->replaces_user_certificate,
                                             .may_drop_addresses =
                                                 target->change->has_restored_ca || is_moving};
    const struct admin_call *call = target->change->call;
    struct err clock_err;
    /* First, because a renewal changes the CA's dates. */
    const int clock_result =
        call->is_forced && !options->is_automatic ? 0 : check_clock(target, &files->ca, &clock_err);
    int r = collect_names(target, options, &names, err);

    if (r == 0 && !files->is_from_own_ca && !options->renews_early)
        r = add_realm_name(target, &names, err);
    if (r == 0)
        r = admin_ca_renew(&files->ca, &files->server, &request, err);
    if (r == -EPERM && target->change->has_restored_ca)
        r = issue_from_new_ca(target, files, &request, err);
    if (r <= 0)
        return r;
    if (clock_result < 0 && options->is_automatic)
        fprintf(call->out, "Warning: %s\n", clock_err.text);
    if (clock_result < 0)
        return options->is_automatic ? 0 : err_set(err, EPERM, "%s", clock_err.text);
    r = store_ca(target, &files->ca, err);
    if (r >= 0)
        r = store_server(target, &files->server, err);
    if (r >= 0 && is_moving && get_vip(target, 0) && !is_valid_for_a_vip(target))
        fputs("Warning: the CA's constraints exclude the VIP, so clients must connect by name.\n",
              call->out);
    return r < 0 ? r : 1;
}

/* Returns a name from the operator for which the registry's certificate is not valid, or NULL. */
static const char *find_missing_name(const struct admin_target *target,
                                     const struct admin_certificate_options *options)
{
    const char *public_name = target->change->public_name;
    char host[URL_HOST_BYTES];

    if (public_name && !admin_public_name_try(target, public_name, host))
        return public_name;
    for (size_t i = 0; i < options->dns_name_count; i++)
        if (!admin_public_name_try(target, options->dns_names[i], host))
            return options->dns_names[i];
    return NULL;
}

static int install_user_pair(struct admin_target *target,
                             const struct admin_certificate_options *options, struct err *err)
{
    CLEANUP(admin_pem_free_pair) struct admin_pem_pair server = {NULL, NULL};
    int r = admin_pem_read_pair(options->certificate_path, options->key_path, &server, err);

    if (r == 0)
        r = store_server(target, &server, err);
    const char *missing = r < 0 ? NULL : find_missing_name(target, options);
    return missing ? err_set(err, EINVAL, "%s is not valid for the host %s",
                             options->certificate_path, missing)
                   : r;
}

static int update_certificate(struct admin_target *target,
                              const struct admin_certificate_options *options, struct err *err)
{
    CLEANUP(admin_certificate_free)
    struct admin_certificate_files files = {.is_from_own_ca = false};
    int r;

    if (target->info.uses_letsencrypt)
        return err_set(err, EPERM,
                       "the registry obtains its own certificate: remove http.tls.letsencrypt from "
                       "config.yml first");
    if (options->certificate_path)
        return install_user_pair(target, options, err);
    r = admin_certificate_load(target, &files, err);
    if (r < 0)
        return r;
    if (!target->info.uses_tls || files.is_from_own_ca || options->replaces_user_certificate)
        return issue_from_own_ca(target, &files, options, err);
    const char *missing = find_missing_name(target, options);
    if (!missing && !options->renews_early)
        return 0;
    const struct admin_file *certbot = admin_certbot_get_config(target);
    if (missing && certbot)
        return err_set(err, EPERM,
                       "certbot's certificate lacks %s; first add that name to the domains in %s, "
                       "and run `reghactl apply` and `reghactl certificate renew`",
                       missing, certbot->path);
    return err_set(err, EPERM,
                   "regha's CA did not issue %s; replace it with `reghactl certificate install "
                   "CERT KEY` or `reghactl certificate install --own-ca`",
                   target->info.certificate_path);
}

int admin_certificate_set(struct admin_target *target,
                          const struct admin_certificate_options *options, struct err *err)
{
    const char *public_name = target->change->public_name;

    if (public_name && admin_public_name_validate(public_name, err) < 0)
        return -EINVAL;
    const int certificate = update_certificate(target, options, err);
    if (certificate < 0 || (certificate == 0 && !public_name))
        return certificate;
    const int realm = admin_roles_update_realm(target, err);
    return realm < 0 ? realm : certificate || realm;
}

static int import_next_ca(struct admin_change *change, struct admin_change *source, struct err *err)
{
    const struct admin_file *certificate = admin_change_get(source, ADMIN_CA_NEXT_CERTIFICATE_PATH);
    const struct admin_file *key = admin_change_get(source, ADMIN_CA_NEXT_KEY_PATH);

    admin_change_remove(change, ADMIN_CA_NEXT_CERTIFICATE_PATH);
    admin_change_remove(change, ADMIN_CA_NEXT_KEY_PATH);
    if (!certificate || !key)
        return 0;
    const int r = admin_change_put(change, key->path, key->data, ADMIN_ACCESS_ROOT, err);
    return r < 0 ? r
                 : admin_change_put(change, certificate->path, certificate->data,
                                    ADMIN_ACCESS_PUBLIC, err);
}

/* Without a DNS name, a constrained CA is of use only at the VIP that it was created for. */
static bool can_use_ca(const struct admin_target *target, const struct admin_target *source,
                       const struct admin_pem_pair *ca)
{
    const struct address *vip = get_vip(target, 0);
    char text[ADDRESS_TEXT_BYTES], host[URL_HOST_BYTES];

    return target->change->public_name || !admin_ca_is_constrained(ca->certificate) ||
           (vip && admin_public_name_try(source, address_format_host(vip, text), host));
}

int admin_certificate_import(struct admin_target *target, const struct admin_target *source,
                             struct err *err)
{
    CLEANUP(admin_certificate_free)
    struct admin_certificate_files files = {.is_from_own_ca = false};
    const struct admin_certificate_options options = {.renews_early = true};
    int r = admin_certificate_load(source, &files, err);

    if (r < 0)
        return r;
    if (!files.server.certificate || !files.server.key) {
        fputs(
            "Warning: the snapshot lacks the registry's certificate; run `reghactl certificate install`\n",
            target->change->call->out);
        return 0;
    }
    if (files.is_from_own_ca && target->info.uses_tls && !can_use_ca(target, source, &files.ca)) {
        fputs(
            "Warning: the saved CA is valid only for another address, so this site keeps its certificate\n",
            target->change->call->out);
        return 0;
    }
    if (files.is_from_own_ca) {
        target->change->has_restored_ca = true;
        admin_change_remove(target->change, ADMIN_CA_CERTIFICATE_PATH);
        r = import_next_ca(target->change, source->change, err);
        if (r == 0)
            r = issue_from_own_ca(target, &files, &options, err);
    } else {
        r = store_server(target, &files.server, err);
    }
    return r < 0 ? r : admin_roles_update_realm(target, err);
}

int admin_certificate_enable(struct admin_change *change,
                             const struct admin_certificate_options *options, struct err *err)
{
    CLEANUP(admin_target_close) struct admin_target target = {.change = NULL};
    const int r = admin_target_open(change, NULL, &target, err);

    return r < 0 ? r : admin_certificate_set(&target, options, err);
}

/* The addresses do not show this, because load balancing puts the VIP on every node. */
bool admin_certificate_is_active(const struct admin_target *target)
{
    struct err ignored_err;

    return target->registry->router_name[0] == '\0' ||
           admin_daemon_command(target->settings, NULL, &ignored_err, "wait 10ms active %s",
                                target->registry->router_name) == 0;
}

static int renew_if_due(struct admin_change *change, const char *name, bool only_if_active,
                        struct err *err)
{
    CLEANUP(admin_target_close) struct admin_target target = {.change = NULL};
    const struct admin_certificate_options options = {.is_automatic = true};
    const int r = admin_target_open(change, name, &target, err);

    if (r < 0 || !target.info.uses_tls || target.info.uses_letsencrypt)
        return r;
    return only_if_active && !admin_certificate_is_active(&target)
               ? 0
               : admin_certificate_set(&target, &options, err);
}

int admin_certificate_renew_due(struct admin_change *change, bool only_if_active, struct err *err)
{
    bool is_changed = false;

    if (!change->settings || !admin_change_get(change, ADMIN_CA_CERTIFICATE_PATH))
        return 0;
    for (size_t i = 0; i < change->settings->registry_count; i++) {
        const int r =
            renew_if_due(change, change->settings->registries[i].params.name, only_if_active, err);

        /* The change may have removed the registry. */
        if (r < 0 && r != -ENOENT)
            return r;
        is_changed |= r > 0;
    }
    return is_changed;
}

/* Adds the names for which the own CA would issue the certificate of the registry `name`. */
static int add_names_in_use(struct admin_change *change, const char *name,
                            struct admin_ca_names *names, struct err *err)
{
    CLEANUP(admin_target_close) struct admin_target target = {.change = NULL};
    CLEANUP(admin_certificate_free)
    struct admin_certificate_files files = {.is_from_own_ca = false};
    int r = admin_target_open(change, name, &target, err);

    if (r == 0)
        r = admin_certificate_load(&target, &files, err);
    if (r < 0)
        return r;
    CLEANUP(admin_pem_free_objects)
    struct admin_pem_objects server = admin_pem_decode_leniently(files.server.certificate, NULL);
    if (files.is_from_own_ca)
        admin_ca_add_certificate_names(names, server.certificates[0], false);
    return collect_names(&target, &(struct admin_certificate_options){.dns_name_count = 0}, names,
                         err);
}

static int create_next_ca(struct admin_change *change,
                          const struct admin_ca_names *additional_names,
                          struct admin_pem_pair *ret_ca, struct err *err)
{
    struct admin_ca_names permitted = *additional_names;
    int r = 0;

    for (size_t i = 0; r == 0 && change->settings && i < change->settings->registry_count; i++)
        r = add_names_in_use(change, change->settings->registries[i].params.name, &permitted, err);
    return r < 0 ? r : admin_ca_create(ret_ca, &permitted, time(NULL), err);
}

int admin_certificate_add_next_ca(struct admin_change *change,
                                  const struct admin_ca_names *additional_names, struct err *err)
{
    CLEANUP(admin_pem_free_pair) struct admin_pem_pair ca = {NULL, NULL};

    if (!admin_change_get(change, ADMIN_CA_CERTIFICATE_PATH))
        return err_set(err, EPERM, "this cluster has no CA of its own to replace");
    if (admin_change_get(change, ADMIN_CA_NEXT_CERTIFICATE_PATH) && !change->call->is_forced)
        return err_set(err, EPERM,
                       "a replacement is in progress: add --finish to complete it, or --force to "
                       "start again with another CA (necessary if a node was removed meanwhile)");
    int r = create_next_ca(change, additional_names, &ca, err);
    if (r == 0)
        r = admin_change_put(change, ADMIN_CA_NEXT_KEY_PATH, ca.key, ADMIN_ACCESS_ROOT, err);
    return r < 0 ? r
                 : admin_change_put(change, ADMIN_CA_NEXT_CERTIFICATE_PATH, ca.certificate,
                                    ADMIN_ACCESS_PUBLIC, err);
}

static int reissue(struct admin_target *target, const void *old_ca, struct err *err)
{
    CLEANUP(admin_certificate_free)
    struct admin_certificate_files files = {.is_from_own_ca = false};
    const int r = admin_certificate_load(target, &files, err);

    if (r < 0 || !admin_ca_is_issuer(old_ca, &files.server))
        return r;
    const int issued = issue_from_own_ca(
        target, &files, &(struct admin_certificate_options){.renews_early = true}, err);
    return issued < 0 ? issued : admin_roles_update_realm(target, err);
}

int admin_certificate_drop_previous_ca(struct admin_change *change, struct err *err)
{
    const struct admin_file *ca = admin_change_get(change, ADMIN_CA_CERTIFICATE_PATH);
    const char *first_end = ca ? strstr(ca->data, "-----END") : NULL;
    const char *previous = first_end ? strstr(first_end, "-----BEGIN") : NULL;

    if (!previous || admin_change_get(change, ADMIN_CA_NEXT_CERTIFICATE_PATH))
        return 0;
    CLEANUP(admin_pem_free_pair)
    struct admin_pem_pair current = {strndup(ca->data, (size_t)(previous - ca->data)), NULL};
    if (!current.certificate)
        return err_set(err, ENOMEM, "out of memory");
    const int r = admin_change_put(change, ADMIN_CA_CERTIFICATE_PATH, current.certificate,
                                   ADMIN_ACCESS_PUBLIC, err);
    return r < 0 ? r : 1;
}

int admin_certificate_use_next_ca(struct admin_change *change, struct err *err)
{
    const struct admin_file *old = admin_change_get(change, ADMIN_CA_CERTIFICATE_PATH);
    const struct admin_file *certificate = admin_change_get(change, ADMIN_CA_NEXT_CERTIFICATE_PATH);
    const struct admin_file *key = admin_change_get(change, ADMIN_CA_NEXT_KEY_PATH);

    if (!old || !certificate || !key || !change->settings)
        return err_set(err, EPERM,
                       "no replacement is in progress: run the command without --finish first");
    CLEANUP(admin_pem_free_pair) struct admin_pem_pair old_ca = {strdup(old->data), NULL};
    int r = old_ca.certificate
                ? admin_change_put(change, ADMIN_CA_KEY_PATH, key->data, ADMIN_ACCESS_ROOT, err)
                : err_set(err, ENOMEM, "out of memory");
    if (r == 0)
        r = admin_change_put(change, ADMIN_CA_CERTIFICATE_PATH, certificate->data,
                             ADMIN_ACCESS_PUBLIC, err);
    admin_change_remove(change, ADMIN_CA_NEXT_CERTIFICATE_PATH);
    admin_change_remove(change, ADMIN_CA_NEXT_KEY_PATH);
    if (r == 0)
        r = admin_target_for_each(change, reissue, &old_ca, err);
    return r < 0 ? r : 0;
}

static struct url select_client_url(const struct admin_target *target,
                                    const struct admin_certificate_files *files)
{
    struct url url = {.port = target->info.port};

    if (target->info.is_behind_proxy && url_parse(target->info.token_realm, &url) == URL_OK)
        return url;
    snprintf(url.scheme, sizeof(url.scheme), "%s", target->info.uses_tls ? "https" : "http");
    (void)admin_public_name_select_for_images(target, files->is_from_own_ca, url.host);
    return url;
}

int admin_certificate_get_client_url(struct admin_change *change, struct url *ret_url,
                                     struct err *err)
{
    CLEANUP(admin_target_close) struct admin_target target = {.change = NULL};
    CLEANUP(admin_certificate_free)
    struct admin_certificate_files files = {.is_from_own_ca = false};
    int r = admin_target_open(change, NULL, &target, err);

    if (r == 0)
        r = admin_certificate_load(&target, &files, err);
    if (r == 0)
        *ret_url = select_client_url(&target, &files);
    return r;
}

static struct url_authority format_for_image_names(const struct url *url)
{
    const bool has_default_port = strcmp(url->scheme, "https") == 0 && url->port == 443;

    return url_format_authority(url->host[0] != '\0' ? url->host : "HOST",
                                has_default_port ? 0 : url->port);
}

/* The clients of another host's proxy see only its certificate. */
static bool is_reached_on_nodes(const struct admin_target *target)
{
    return !target->info.is_behind_proxy || target->info.has_node_proxy;
}

/* Where clients get a certificate of the own CA: at a registry's port, and at its node proxy. */
struct ca_ports {
    struct url_authority items[2 * SETTINGS_REGISTRIES_MAX];
    size_t count;
};

static void add_ca_port(struct ca_ports *ports, const struct url *url)
{
    const struct url_authority authority = format_for_image_names(url);

    for (size_t i = 0; i < ports->count; i++)
        if (strcmp(ports->items[i].text, authority.text) == 0)
            return;
    ports->items[ports->count++] = authority;
}

/* Skips a registry whose files are invalid, because that must not keep clients from the others. */
static void add_ca_ports(struct ca_ports *ports, struct admin_change *change, const char *name)
{
    CLEANUP(admin_target_close) struct admin_target target = {.change = NULL};
    CLEANUP(admin_certificate_free)
    struct admin_certificate_files files = {.is_from_own_ca = false};
    const char *default_name = change->default_name;
    struct err ignored_err;

    if (admin_target_open(change, name, &target, &ignored_err) < 0 ||
        admin_certificate_load(&target, &files, &ignored_err) < 0 || !files.is_from_own_ca ||
        !is_reached_on_nodes(&target))
        return;
    if (target.info.is_pull_through_cache)
        admin_public_name_use_for_caches(change);
    struct url url = select_client_url(&target, &files);
    change->default_name = default_name;
    add_ca_port(ports, &url);
    url.port = target.info.port;
    add_ca_port(ports, &url);
}

int admin_certificate_print_instructions(const struct admin_target *target, const char *user,
                                         FILE *out, struct err *err)
{
    CLEANUP(admin_certificate_free)
    struct admin_certificate_files files = {.is_from_own_ca = false};
    const struct address *vip = get_vip(target, 0);
    char vip_text[ADDRESS_TEXT_BYTES];
    struct address address;
    const int r = admin_certificate_load(target, &files, err);

    if (r < 0)
        return r;
    const struct url url = select_client_url(target, &files);
    const bool is_on_nodes = is_reached_on_nodes(target);
    struct ca_ports ports = {.count = 0};

    for (size_t i = 0; i < target->settings->registry_count; i++)
        add_ca_ports(&ports, target->change, target->settings->registries[i].params.name);
    const bool is_name_of_vip =
        vip && is_on_nodes && url.host[0] != '\0' && address_parse(url.host, &address) < 0;
    const struct admin_client_registry registry = {
        .host = url.host,
        .address = is_name_of_vip ? address_format_host(vip, vip_text) : NULL,
        .authority = format_for_image_names(&url),
        .uses_tls = strcmp(url.scheme, "https") == 0,
        .has_own_ca = files.is_from_own_ca && is_on_nodes,
        .ca_ports = ports.items,
        .ca_port_count = ports.count,
        .ca_certificate = files.ca.certificate,
        .next_ca_certificate = files.next_ca,
        .requires_login = target->info.auth_backend[0] != '\0',
        .user = user};
    admin_client_print_instructions(&registry, out);
    return 0;
}

int admin_certificate_print_client_instructions(struct admin_change *change, const char *user,
                                                FILE *out, struct err *err)
{
    CLEANUP(admin_target_close) struct admin_target target = {.change = NULL};
    const int r = admin_target_open(change, NULL, &target, err);

    return r < 0 ? r : admin_certificate_print_instructions(&target, user, out, err);
}
