/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/tls/certificate_check.h"

#include <errno.h>
#include <string.h>

#include <openssl/x509v3.h>

#include "base/cleanup.h"
#include "base/net/certificate.h"
#include "base/strbuf.h"
#include "supervisord/settings/name_lookup.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/tls/ca.h"

/* A registry's certificate file before or after the change. */
struct chain {
    const char *text; /* Without CERTIFICATE_FORCED_LINE; "" if there is no file. */
    bool is_forced;
    struct registry_config_info info;
    struct admin_pem_objects objects;
    struct admin_ca_names names;
    struct certificate_report report;
};

static void free_chain(struct chain *chain)
{
    admin_pem_free_objects(&chain->objects);
}

static void load_chain(const struct admin_snapshot *files, const struct settings_registry *registry,
                       struct chain *chain)
{
    const struct address *vip = &registry->vip;
    const struct admin_file *file = NULL;
    struct certificate_host host = {NULL, vip->bytes, address_size_bytes(vip)};
    struct err ignored_err;

    if (admin_stage_parse_registry(files, &registry->params, &chain->info, &ignored_err) == 0)
        file = admin_snapshot_find(files, chain->info.certificate_path);
    chain->text = file ? file->data : "";
    chain->is_forced = string_has_prefix(chain->text, CERTIFICATE_FORCED_LINE);
    chain->text += chain->is_forced ? strlen(CERTIFICATE_FORCED_LINE) : 0;
    if (chain->info.tls_server_name[0] != '\0')
        host = (struct certificate_host){.name = chain->info.tls_server_name};
    chain->report =
        certificate_verify(chain->text, time(NULL), host.name || vip->family ? &host : NULL);
    chain->objects = admin_pem_decode_leniently(chain->text, NULL);
    if (chain->objects.certificate_count > 0)
        admin_ca_add_certificate_names(&chain->names, chain->objects.certificates[0], true);
}

static bool has_name(const struct chain *chain, const char *name)
{
    return admin_ca_has_name(&chain->names, name) ||
           !certificate_lacks_host(chain->text, strlen(chain->text),
                                   &(struct certificate_host){.name = name});
}

/* Without http.host, the previous certificate is the only record of the names that clients use. */
static bool is_for_another_host(const struct chain *old, const struct chain *new,
                                const struct settings *settings)
{
    if (old->names.count == 0 || old->is_forced || new->info.tls_server_name[0] != '\0')
        return false;
    for (size_t i = 0; i < old->names.count; i++)
        if (has_name(new, old->names.names[i]))
            return false;
    for (size_t i = 0; i < new->names.count; i++)
        if (has_name(old, new->names.names[i]) ||
            name_lookup_run(settings, new->names.names[i]) == NAME_LOOKUP_VIP)
            return false;
    return true;
}

static bool has_lost_intermediate(const struct chain *old, const struct chain *new)
{
    for (size_t i = 1; i < old->objects.certificate_count && new->objects.certificate_count == 1;
         i++) {
        X509 *issuer = old->objects.certificates[i];

        if (X509_check_issued(issuer, new->objects.certificates[0]) == X509_V_OK &&
            !(X509_get_extension_flags(issuer) & EXFLAG_SS))
            return true;
    }
    return false;
}

static int mark_as_forced(const struct admin_certificate_check *check, const struct chain *chain,
                          struct err *err)
{
    struct admin_file file = *admin_snapshot_find(check->files, chain->info.certificate_path);
    char *text;

    if (asprintf(&text, CERTIFICATE_FORCED_LINE "%s", chain->text) < 0)
        return err_set(err, ENOMEM, "out of memory");
    file.data = text;
    file.length = strlen(text);
    const int r = admin_snapshot_put(check->files, check->arena, &file, err);
    free(text);
    return r;
}

static int check_registry(const struct admin_certificate_check *check,
                          const struct settings *settings, const struct settings_registry *registry,
                          struct err *err)
{
    CLEANUP(free_chain) struct chain old = {.text = NULL};
    CLEANUP(free_chain) struct chain new = {.text = NULL};
    char *reason = new.report.reason;

    load_chain(check->base, registry, &old);
    load_chain(check->files, registry, &new);
    if (new.text[0] == '\0')
        return 0;
    if (strcmp(old.text, new.text) == 0 &&
        strcmp(old.info.tls_server_name, new.info.tls_server_name) == 0)
        return old.is_forced && !new.is_forced ? mark_as_forced(check, &new, err) : 0;
    if (has_lost_intermediate(&old, &new))
        strbuf_format_message(reason, sizeof(new.report.reason),
                              CERTIFICATE_INCOMPLETE_CHAIN_REASON);
    else if (new.report.verdict < CERTIFICATE_EXPIRED && !check->has_confirmed_name &&
             is_for_another_host(&old, &new, settings))
        strbuf_format_message(reason, sizeof(new.report.reason),
                              "names neither the VIP nor %s, as the current one does",
                              old.names.names[0]);
    if (reason[0] != '\0' && strcmp(reason, old.report.reason) != 0 && !check->call->is_forced)
        return err_set(err, EINVAL,
                       "the certificate %s, so clients would reject it; to use it anyway, run "
                       "reghactl apply or reghactl certificate install with --force",
                       reason);
    if (reason[0] != '\0')
        fprintf(check->call->out, "Warning: the certificate %s\n", reason);
    for (size_t i = 0; i < old.names.count; i++)
        if (!has_name(&new, old.names.names[i]))
            fprintf(check->call->out, "Warning: the certificate is no longer valid for %s\n",
                    old.names.names[i]);
    return reason[0] != '\0' && check->call->is_forced ? mark_as_forced(check, &new, err) : 0;
}

int admin_certificate_check_run(const struct admin_certificate_check *check,
                                const struct settings *settings, struct err *err)
{
    int r = 0;

    for (size_t i = 0; r == 0 && i < settings->registry_count; i++)
        r = check_registry(check, settings, &settings->registries[i], err);
    return r;
}
