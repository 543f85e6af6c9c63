/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/certbot/certbot.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/certbot/account.h"

#define FILE_BYTES_MAX    65536
#define STANDALONE        "standalone"
#define DNS_PLUGIN_PREFIX "dns-"

/* Looks at the last three components of `path`. */
static bool derive_renewal_path(const char *path, char ret_path[PATH_MAX])
{
    const char *file = strrchr(path, '/');
    const char *name = file ? memrchr(path, '/', (size_t)(file - path)) : NULL;
    const char *parent = name ? memrchr(path, '/', (size_t)(name - path)) : NULL;

    return parent &&
           (string_has_prefix(parent, "/live/") || string_has_prefix(parent, "/archive/")) &&
           strbuf_format_exact(ret_path, PATH_MAX, "%.*s/renewal%.*s.conf", (int)(parent - path),
                               path, (int)(file - name), name) == 0 &&
           access(ret_path, F_OK) == 0;
}

bool admin_certbot_find_renewal_file(const char *certificate_path, char ret_path[PATH_MAX])
{
    CLEANUP(cleanup_free_string) char *target = realpath(certificate_path, NULL);

    return derive_renewal_path(certificate_path, ret_path) ||
           (target && derive_renewal_path(target, ret_path));
}

static int read_text(const char *path, char **ret_text, struct err *err)
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    const int r = file_read(path, FILE_BYTES_MAX, &file, err);

    if (r < 0)
        return err_set(err, -r, "%s %s", path, err->text);
    if (strlen(file.bytes) != file.length_bytes)
        return err_set(err, EINVAL, "%s contains NUL bytes", path);
    *ret_text = strdup(file.bytes);
    return *ret_text ? 0 : err_set(err, ENOMEM, "out of memory");
}

static int read_parameters(const char *path, struct admin_certbot_parameters *ret_parameters,
                           struct err *err)
{
    CLEANUP(cleanup_free_string) char *text = NULL;
    const int r = read_text(path, &text, err);

    if (r == 0 && admin_renewal_file_parse(text, ret_parameters, err) < 0)
        return err_set(err, EINVAL, "%s: %s", path, err->text);
    return r;
}

/* The paths in the renewal file are not used, because certbot may have run in a container. */
static int read_names(const char *renewal_path, struct admin_ca_names *names, struct err *err)
{
    CLEANUP(cleanup_free_string) char *text = NULL;
    const char *slash = strrchr(renewal_path, '/'), *name = slash ? slash + 1 : renewal_path;
    const char *suffix = strrchr(name, '.');
    char path[PATH_MAX];

    if (!suffix || strbuf_format_exact(path, sizeof(path), "%.*s../live/%.*s/cert.pem",
                                       (int)(name - renewal_path), renewal_path,
                                       (int)(suffix - name), name) < 0)
        return err_set(err, EINVAL, "%s is not certbot's renewal/NAME.conf", renewal_path);
    if (read_text(path, &text, err) < 0)
        return err_set(err, EINVAL, "cannot find the certificate's names: %s", err->text);
    CLEANUP(admin_pem_free_objects)
    struct admin_pem_objects objects = admin_pem_decode_leniently(text, NULL);
    if (objects.certificate_count == 0)
        return err_set(err, EINVAL, "%s has no certificate", path);
    admin_ca_add_certificate_names(names, objects.certificates[0], false);
    return 0;
}

static int apply_options(const struct admin_certbot_options *options,
                         struct admin_certbot_parameters *parameters, struct err *err)
{
    const char *const values[ADMIN_CERTBOT_PARAMETER_COUNT] = {
        [ADMIN_CERTBOT_AUTHENTICATOR] = options->authenticator,
        [ADMIN_CERTBOT_SERVER] = options->server,
        [ADMIN_CERTBOT_CREDENTIALS] = options->credentials_path};

    if (options->server && strcmp(options->server, parameters->values[ADMIN_CERTBOT_SERVER]) != 0)
        parameters->values[ADMIN_CERTBOT_ACCOUNT][0] = '\0';
    if (options->authenticator &&
        strcmp(options->authenticator, parameters->values[ADMIN_CERTBOT_AUTHENTICATOR]) != 0) {
        parameters->values[ADMIN_CERTBOT_PROPAGATION_SECONDS][0] = '\0';
        parameters->values[ADMIN_CERTBOT_CREDENTIALS][0] = '\0';
    }
    for (enum admin_certbot_parameter i = 0; i < ADMIN_CERTBOT_PARAMETER_COUNT; i++)
        if (values[i] && admin_renewal_file_set_parameter(parameters, i, values[i], err) < 0)
            return -EINVAL;
    return 0;
}

static bool uses_dns_plugin(const struct admin_certbot_settings *settings)
{
    const char *name = settings->parameters.values[ADMIN_CERTBOT_AUTHENTICATOR];

    return string_has_prefix(name, DNS_PLUGIN_PREFIX) &&
           name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-")] == '\0';
}

/* The nodes have no web server on port 80, so certbot answers HTTP-01 itself. */
static int select_authenticator(struct admin_certbot_settings *settings, struct err *err)
{
    static const char *const http_plugins[] = {"", STANDALONE, "webroot", "nginx", "apache", NULL};
    char *name = settings->parameters.values[ADMIN_CERTBOT_AUTHENTICATOR];
    size_t i = 0;

    if (uses_dns_plugin(settings))
        return 0;
    while (http_plugins[i] && strcmp(name, http_plugins[i]) != 0)
        i++;
    if (!http_plugins[i])
        return err_set(err, EINVAL,
                       "certbot's authenticator %s cannot run on the nodes: give reghactl "
                       "certificate certbot --authenticator " STANDALONE " or a DNS plugin",
                       name);
    if (settings->parameters.values[ADMIN_CERTBOT_CREDENTIALS][0] != '\0')
        return err_set(err, EINVAL, "only a DNS plugin has credentials: add --authenticator");
    memcpy(name, STANDALONE, sizeof(STANDALONE));
    return 0;
}

static int validate(const struct admin_certbot_settings *settings, struct err *err)
{
    const char *server = settings->parameters.values[ADMIN_CERTBOT_SERVER];
    struct address address;

    if (server[0] != '\0' && !string_has_prefix(server, "https://"))
        return err_set(err, EINVAL, "the ACME server must be an https:// URL");
    if (settings->names.count == 0)
        return err_set(err, EINVAL, "the certificate needs a DNS name: give --name NAME");
    for (size_t i = 0; i < settings->names.count; i++) {
        const char *name = settings->names.names[i];

        if (address_parse(name, &address) == 0)
            return err_set(err, EINVAL, "%s is an address, not a DNS name", name);
        if (name[0] == '*' && !uses_dns_plugin(settings))
            return err_set(err, EINVAL, "the wildcard %s needs a DNS plugin as --authenticator",
                           name);
    }
    return 0;
}

int admin_certbot_load_settings(const struct admin_certbot_options *options,
                                struct admin_certbot_settings *ret_settings, struct err *err)
{
    const char *credentials_path = ret_settings->parameters.values[ADMIN_CERTBOT_CREDENTIALS];
    int r = 0;

    *ret_settings = (struct admin_certbot_settings){.names = options->names};
    if (options->renewal_path)
        r = read_parameters(options->renewal_path, &ret_settings->parameters, err);
    if (r == 0 && options->renewal_path && options->names.count == 0)
        r = read_names(options->renewal_path, &ret_settings->names, err);
    if (r == 0)
        r = apply_options(options, &ret_settings->parameters, err);
    if (r == 0)
        r = select_authenticator(ret_settings, err);
    if (r == 0)
        r = validate(ret_settings, err);
    if (r == 0 && credentials_path[0] != '\0')
        r = read_text(credentials_path, &ret_settings->credentials, err);
    if (r == 0 && options->renewal_path && admin_account_is_needed(&ret_settings->parameters) &&
        admin_account_read(options->renewal_path, &ret_settings->parameters, &ret_settings->account,
                           err) < 0)
        fprintf(stderr,
                "Warning: the ACME account is not copied, so a CA that requires an external "
                "account binding will refuse the nodes: %s\n",
                err->text);
    return r;
}

void admin_certbot_free_settings(struct admin_certbot_settings *settings)
{
    free(settings->credentials);
    settings->credentials = NULL;
    free(settings->account);
    settings->account = NULL;
}

static void print_names(const struct admin_ca_names *names, FILE *out)
{
    for (size_t i = 0; i < names->count; i++)
        fprintf(out, "%s%s", i > 0 ? ", " : "", names->names[i]);
}

void admin_certbot_print_requirements(const struct admin_certbot_settings *settings, FILE *out)
{
    const struct admin_certbot_parameters *parameters = &settings->parameters;
    const char *server = parameters->values[ADMIN_CERTBOT_SERVER];

    fputs("certbot on the Active node renews the certificate for ", out);
    print_names(&settings->names, out);
    if (settings->account)
        fprintf(out, ".\nEvery node gets a copy of the account at %s.\n", server);
    else
        fprintf(out, ".\nEach node registers with %s and accepts its terms of service.\n",
                server[0] != '\0' ? server : "Let's Encrypt");
    if (uses_dns_plugin(settings))
        fprintf(out,
                "Every node needs certbot and its plugin %s; `reghactl setup` installs them.\n",
                parameters->values[ADMIN_CERTBOT_AUTHENTICATOR]);
    else
        fputs("Every node needs certbot, which `reghactl setup` installs.\n"
              "Keep TCP port 80 free and open on every node.\n"
              "By the time of the renewal, each name must point to the VIP.\n",
              out);
    if (parameters->values[ADMIN_CERTBOT_REQUIRED_PROFILE][0] != '\0')
        fputs(
            "Warning: with required-profile, every renewal fails with a certbot before 4.0, such as that of\n"
            "Debian 12. Upgrade certbot, or remove that option from the file in " ADMIN_CERTBOT_DIR
            ".\n",
            out);
    else if (parameters->values[ADMIN_CERTBOT_PREFERRED_PROFILE][0] != '\0')
        fputs("The certificate's profile needs certbot 4.0 or later on every node.\n", out);
    if (settings->credentials)
        fprintf(out, "Every node gets a copy of %s.\n",
                parameters->values[ADMIN_CERTBOT_CREDENTIALS]);
}

static int format_config(const struct admin_certbot_settings *settings, char **ret_text,
                         struct err *err)
{
    size_t length;
    FILE *out = open_memstream(ret_text, &length);

    if (!out)
        return err_set(err, ENOMEM, "out of memory");
    fputs("# Options of certbot, from `reghactl certificate certbot`. After an edit, run `reghactl "
          "apply`.\ndomains = ",
          out);
    print_names(&settings->names, out);
    fputc('\n', out);
    for (enum admin_certbot_parameter i = 0; i < ADMIN_CERTBOT_PARAMETER_COUNT; i++) {
        const char *value = settings->parameters.values[i];

        if (value[0] != '\0' && i != ADMIN_CERTBOT_ACCOUNT)
            fprintf(out, "%s = %s\n",
                    admin_renewal_file_get_option_name(&settings->parameters, i).text,
                    i == ADMIN_CERTBOT_CREDENTIALS ? ADMIN_CERTBOT_RUN_CREDENTIALS_PATH : value);
    }
    return fclose(out) == 0 ? 0 : err_set(err, ENOMEM, "out of memory");
}

static const char *format_path(const struct admin_target *target, const char *suffix,
                               char path[PATH_MAX])
{
    snprintf(path, PATH_MAX, ADMIN_CERTBOT_DIR "/%s.%s", target->registry->params.name, suffix);
    return path;
}

/* A NULL `text` removes the file. Returns 1 if that changes anything. */
static int stage_file(const struct admin_target *target, const char *suffix, const char *text,
                      struct err *err)
{
    char path[PATH_MAX];

    format_path(target, suffix, path);
    if (text)
        return admin_target_put_file(target, path, text, ADMIN_ACCESS_ROOT, err);
    if (!admin_change_get(target->change, path))
        return 0;
    admin_change_remove(target->change, path);
    return 1;
}

static int stage_files(const struct admin_target *target, const char *config,
                       const char *credentials, const char *account, struct err *err)
{
    const struct {
        const char *suffix, *text;
    } files[] = {{"ini", config}, {"credentials", credentials}, {"account", account}};
    bool is_changed = false;

    for (size_t i = 0; i < ARRAY_SIZE(files); i++) {
        const int r = stage_file(target, files[i].suffix, files[i].text, err);

        if (r < 0)
            return r;
        is_changed |= r > 0;
    }
    return is_changed;
}

int admin_certbot_stage_settings(struct admin_change *change, const char *registry,
                                 const struct admin_certbot_settings *settings, struct err *err)
{
    CLEANUP(admin_target_close) struct admin_target target = {.change = NULL};
    CLEANUP(cleanup_free_string) char *text = NULL;
    int r = admin_target_open(change, registry, &target, err);

    if (r == 0 && settings && target.info.uses_letsencrypt)
        r = err_set(err, EPERM, "remove http.tls.letsencrypt from config.yml first");
    if (r == 0 && settings)
        r = format_config(settings, &text, err);
    if (r < 0)
        return r;
    return settings ? stage_files(&target, text, settings->credentials, settings->account, err)
                    : stage_files(&target, NULL, NULL, NULL, err);
}

int admin_certbot_import(const struct admin_target *target, const struct admin_target *source,
                         struct err *err)
{
    const struct admin_file *config = admin_certbot_get_config(source);
    const struct admin_file *credentials = admin_certbot_get_credentials(source);
    const struct admin_file *account = admin_certbot_get_account(source);

    if (!config)
        return 0;
    return stage_files(target, config->data, credentials ? credentials->data : NULL,
                       account ? account->data : NULL, err);
}

const struct admin_file *admin_certbot_get_config(const struct admin_target *target)
{
    char path[PATH_MAX];

    return admin_change_get(target->change, format_path(target, "ini", path));
}

const struct admin_file *admin_certbot_get_credentials(const struct admin_target *target)
{
    char path[PATH_MAX];

    return admin_change_get(target->change, format_path(target, "credentials", path));
}

const struct admin_file *admin_certbot_get_account(const struct admin_target *target)
{
    char path[PATH_MAX];

    return admin_change_get(target->change, format_path(target, "account", path));
}
