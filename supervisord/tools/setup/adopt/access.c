/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/access.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/net/node_proxy.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/tls/public_name.h"
#include "supervisord/tools/setup/adopt/names.h"
#include "supervisord/tools/setup/system/terminal/prompt.h"

static bool lacks_client_settings(const struct setup_source *source)
{
    return source->port == 0;
}

static int complete_port(const struct setup_source *source, const struct setup_options *options,
                         struct setup_adopt_access *access, struct err *err)
{
    char text[sizeof(options->given.answers.port)];

    memcpy(text, options->given.answers.port, sizeof(text));
    if (text[0] == '\0' && !lacks_client_settings(source)) {
        access->port = source->port;
        return 0;
    }
    if (text[0] == '\0' && !setup_prompt_is_interactive(options))
        return err_set(
            err, EINVAL,
            "%s does not show the port that clients use; give it with --port, or keep a proxy with --keep-proxy",
            source->description);
    if (text[0] == '\0') {
        snprintf(text, sizeof(text), "%u",
                 source->has_unknown_proxy ? (unsigned)NODE_PROXY_PORT : source->own_port);
        if (strcmp(text, "0") == 0)
            text[0] = '\0';
        if (setup_prompt_text("Port that clients use", text, sizeof(text), err) < 0)
            return -ECANCELED;
    }
    access->port = url_parse_port(text, strlen(text));
    return access->port != 0 ? 0 : err_set(err, EINVAL, "the port \"%s\" must be 1 to 65535", text);
}

static int copy_path(char ret_path[PATH_MAX], const char *path, struct err *err)
{
    if (strbuf_format_exact(ret_path, PATH_MAX, "%s", path) < 0)
        return err_set(err, ENAMETOOLONG, "the path %s is too long", path);
    return 0;
}

static int prompt_for_certificate(struct setup_adopt_access *access, struct err *err)
{
    const int r =
        setup_prompt_text("Certificate chain that clients get (empty if they use plain HTTP)",
                          access->certificate_path, PATH_MAX, err);

    if (r < 0 || access->certificate_path[0] == '\0')
        return r;
    return setup_prompt_text("Its private key", access->key_path, PATH_MAX, err);
}

static int complete_certificate(const struct setup_source *source,
                                const struct setup_options *options,
                                struct setup_adopt_access *access, struct err *err)
{
    const struct setup_choices *given = &options->given;
    const char *certificate =
        given->certificate_path ? given->certificate_path : source->certificate_path;
    const char *key = given->certificate_path ? given->private_key_path : source->key_path;

    if (!certificate)
        return lacks_client_settings(source) && setup_prompt_is_interactive(options)
                   ? prompt_for_certificate(access, err)
                   : 0;
    if (!key)
        return err_set(err, EINVAL, "%s has a certificate, but no key", source->description);
    const int r = copy_path(access->certificate_path, certificate, err);
    return r < 0 ? r : copy_path(access->key_path, key, err);
}

static int read_certificate_names(const struct setup_adopt_access *access,
                                  struct admin_ca_names *names, struct err *err)
{
    CLEANUP(admin_pem_free_pair) struct admin_pem_pair pair = {NULL, NULL};
    const int r = admin_pem_read_pair(access->certificate_path, access->key_path, &pair, err);

    if (r < 0)
        return r;
    CLEANUP(admin_pem_free_objects)
    struct admin_pem_objects objects = admin_pem_decode_leniently(pair.certificate, NULL);
    if (objects.certificate_count > 0)
        admin_ca_add_certificate_names(names, objects.certificates[0], false);
    if (names->count == 0)
        return err_set(
            err, ENOTSUP,
            "%s has no DNS name, so it cannot be valid for the cluster; give another with --certificate",
            access->certificate_path);
    return 0;
}

/* Returns "" if only the operator knows the name. */
static const char *find_name(const struct setup_source *source, const struct setup_options *options,
                             const struct admin_ca_names *certificate_names)
{
    struct err ignored_err;

    if (options->given.public_name[0] != '\0')
        return options->given.public_name;
    if (source->public_name && strchr(source->public_name, '.') &&
        admin_public_name_validate(source->public_name, &ignored_err) == 0)
        return source->public_name;
    if (certificate_names->count == 1 &&
        admin_public_name_validate(certificate_names->names[0], &ignored_err) == 0)
        return certificate_names->names[0];
    return "";
}

static int complete_name(const struct setup_source *source, const struct setup_options *options,
                         struct setup_adopt_access *access, struct err *err)
{
    const bool uses_tls = access->certificate_path[0] != '\0';
    char *name = access->public_name;
    const int r = uses_tls ? read_certificate_names(access, &access->certificate_names, err) : 0;

    if (r < 0)
        return r;
    if (strbuf_format_exact(name, URL_HOST_BYTES, "%s",
                            find_name(source, options, &access->certificate_names)) < 0)
        return err_set(err, ENAMETOOLONG, "the registry's name is too long");
    if (name[0] == '\0' && setup_prompt_is_interactive(options) &&
        setup_prompt_text(uses_tls ? "Name that clients use"
                                   : "Name that clients use (empty if they use an address)",
                          name, URL_HOST_BYTES, err) < 0)
        return -ECANCELED;
    if (name[0] != '\0')
        return admin_public_name_validate(name, err);
    return uses_tls
               ? err_set(
                     err, EINVAL,
                     "the certificate does not show which name clients use; give it with --public-name")
               : 0;
}

/* The old certificate may also name other sites, which stay where they are. */
static int find_certbot(const struct setup_source *source, struct setup_adopt_access *access,
                        struct err *err)
{
    char path[PATH_MAX];
    struct admin_certbot_options options = {.renewal_path = path};

    if (access->certificate_path[0] == '\0' ||
        !admin_certbot_find_renewal_file(access->certificate_path, path))
        return 0;
    if (source->site_names)
        setup_adopt_names_add_common(source->site_names, &access->certificate_names,
                                     &options.names);
    if (!setup_adopt_names_cover(&options.names, access->public_name) &&
        admin_ca_add_name(&options.names, access->public_name, err) < 0)
        return -EINVAL;
    access->uses_certbot = admin_certbot_load_settings(&options, &access->certbot, err) == 0;
    if (!access->uses_certbot)
        fprintf(stderr, "Warning: the cluster cannot renew the certificate: %s\n", err->text);
    return 0;
}

/* The registry's name will lead to the VIP, which serves no token server. */
static int check_token_server(const struct setup_source *source,
                              const struct setup_adopt_access *access, struct err *err)
{
    const struct registry_config_info *info = &source->config.info;

    /* With autoredirect, config.yml has no such endpoint. */
    for (size_t i = 0; i < info->endpoint_count; i++)
        if (info->endpoints[i].kind == REGISTRY_ENDPOINT_TOKEN_SERVER &&
            strcasecmp(info->endpoints[i].host, access->public_name) != 0)
            return 0;
    return err_set(
        err, ENOTSUP,
        "the token server has the registry's name, and that DNS name will point to the cluster; "
        "first give the token server another DNS name");
}

static int offer_node_proxy(const struct setup_options *options, struct setup_adopt_access *access,
                            struct err *err)
{
    const bool is_possible = access->users.uses_roles && access->port == NODE_PROXY_PORT &&
                             access->certificate_path[0] != '\0';

    if (options->adopt.uses_node_proxy && !is_possible)
        return err_set(err, EINVAL,
                       "--node-proxy is only for a registry with TLS on port %d and apr1 passwords",
                       NODE_PROXY_PORT);
    access->uses_node_proxy =
        is_possible &&
        (options->adopt.uses_node_proxy ||
         setup_prompt_confirm_if_interactive(
             options, "Run nginx on every node, so that clients need only port 443?", true));
    return 0;
}

static bool needs_tls(const struct setup_source *source, uint16_t port)
{
    /* A registry or an nginx that has this port without a certificate serves plain HTTP there. */
    return (port == NODE_PROXY_PORT && source->port != port) ||
           string_has_prefix(source->config.info.external_url, "https:");
}

int setup_adopt_access_complete_address(const struct setup_source *source,
                                        const struct setup_options *options,
                                        struct setup_adopt_access *access, struct err *err)
{
    int r = complete_port(source, options, access, err);

    if (r == 0)
        r = complete_certificate(source, options, access, err);
    if (r == 0 && access->certificate_path[0] == '\0' && needs_tls(source, access->port))
        r = err_set(
            err, EINVAL,
            "clients use HTTPS, so the cluster needs their certificate; give it with --certificate");
    return r < 0 ? r : complete_name(source, options, access, err);
}

int setup_adopt_access_complete_login(const struct setup_source *source,
                                      const struct setup_options *options,
                                      struct setup_adopt_access *access, struct err *err)
{
    int r = find_certbot(source, access, err);

    if (r == 0)
        r = setup_adopt_users_complete(source, options, &access->users, err);
    if (r == 0 && access->users.has_token_server)
        r = check_token_server(source, access, err);
    return r < 0 ? r : offer_node_proxy(options, access, err);
}

int setup_adopt_access_complete_behind_proxy(const struct setup_source *source,
                                             const struct setup_options *options,
                                             struct setup_adopt_access *access, struct err *err)
{
    *access = (struct setup_adopt_access){.port = 0};
    int r =
        options->given.answers.port[0] != '\0' ? complete_port(source, options, access, err) : 0;

    if (r == 0 && (source->certificate_path || options->given.certificate_path))
        r = complete_certificate(source, options, access, err);
    if (r == 0 && access->certificate_path[0] != '\0')
        r = complete_name(source, options, access, err);
    if (r < 0 || (source->config.info.is_open && !options->adopt.users_path))
        return r;
    /* A directory does not show whether the proxy or the registry has checked the logins. */
    r = setup_adopt_users_complete(source, options, &access->users, err);
    if (r == 0 && access->users.uses_roles)
        return err_set(err, ENOTSUP,
                       "behind a kept proxy, only the proxy can check apr1 passwords");
    return r;
}

void setup_adopt_access_fini(struct setup_adopt_access *access)
{
    admin_certbot_free_settings(&access->certbot);
    admin_import_free_users(&access->users.list);
}
