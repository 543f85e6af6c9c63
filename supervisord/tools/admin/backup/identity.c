/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/backup/identity.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/string_list.h"
#include "supervisord/tools/admin/backup/adoption.h"
#include "supervisord/tools/admin/config/networks.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/registry/program.h"
#include "supervisord/tools/admin/tls/certificate.h"
#include "supervisord/tools/admin/tls/public_name.h"
#include "supervisord/tools/admin/users/login.h"
#include "supervisord/tools/admin/users/roles.h"

int admin_identity_open(struct admin_identity *identity, const struct admin_saved *saved,
                        const char *registry_name, struct admin_call *call, struct err *err)
{
    CLEANUP(admin_certificate_free)
    struct admin_certificate_files files = {.is_from_own_ca = false};
    struct admin_target *source = &identity->source;
    const char *only_name =
        admin_stage_find_default_registry(&saved->config->files, saved->config->settings);
    int r = admin_change_begin_in_memory(call, &saved->config->files, &source->change, err);

    if (r == 0)
        r = admin_target_open(source->change, only_name ? only_name : registry_name, source, err);
    if (r == 0)
        r = admin_adoption_end_in_saved(source, err);
    if (r == 0)
        r = admin_certificate_load(source, &files, err);
    if (r < 0)
        return err_set(err, -r, "snapshot %s: %s", saved->snapshot.name, err->text);
    if (!admin_public_name_select_for_images(source, files.is_from_own_ca, identity->name) ||
        admin_public_name_validate(identity->name, err) < 0)
        identity->name[0] = '\0';
    return 0;
}

void admin_identity_fini(struct admin_identity *identity)
{
    admin_target_close(&identity->source);
    admin_change_free(identity->source.change);
}

bool admin_identity_has_external_login(const struct admin_identity *identity)
{
    const struct registry_config_info *info = &identity->source.info;

    return info->auth_backend[0] != '\0' && strcmp(info->auth_backend, "htpasswd") != 0 &&
           !info->has_roles;
}

void admin_identity_warn(const struct admin_identity *identity, const struct admin_target *target)
{
    const struct registry_config_info *saved = &identity->source.info, *own = &target->info;
    FILE *out = target->change->call->out;

    if (identity->name[0] == '\0')
        fputs("Warning: the main site has no DNS name, so its clients need this site's address\n",
              out);
    if (saved->has_node_proxy && !own->is_behind_proxy)
        fputs(
            "Warning: the main site serves port 443 through the node proxy, but this site does not; run `reghactl setup --node-proxy`\n",
            out);
    else if (saved->is_behind_proxy && !own->is_behind_proxy)
        fputs("Warning: the main site is behind a reverse proxy, but this site is not\n", out);
    else if (saved->port != own->port)
        fprintf(out, "Warning: the main site has another port; run `reghactl setup --port %u`\n",
                saved->port);
    if (admin_registry_program_get_version(identity->source.registry) == 2 &&
        admin_registry_program_get_version(target->registry) == 3)
        fputs(
            "Warning: the main site runs Distribution 2.8, and this site version 3; " ADMIN_REGISTRY_PROGRAM_LEGACY_HINT
            "\n",
            out);
    if (strcmp(saved->url_prefix, own->url_prefix) != 0)
        fputs("Warning: the main site has another http.prefix in config.yml\n", out);
    if (own->external_url[0] != '\0' && strcmp(saved->external_url, own->external_url) != 0)
        fprintf(out, "Warning: http.host in config.yml directs uploads to %s\n", own->external_url);
    if (own->uses_tls && !saved->uses_tls)
        fputs("Warning: this site keeps TLS, which the main site does not use\n", out);
    if (saved->is_open && !own->is_open)
        fputs("Warning: this site keeps its login, although the main site requires none\n", out);
    if (saved->requires_client_certificate && !own->requires_client_certificate)
        fputs(
            "Warning: the main site requires client certificates; set http.tls.clientcas here too\n",
            out);
}

static int copy_users(const struct admin_target *source, struct admin_target *target,
                      struct err *err)
{
    CLEANUP(admin_login_free) struct admin_login login = {.target = target};
    const char *path = source->info.htpasswd_path;

    if (source->info.is_open)
        return 0;
    if (!admin_change_get(source->change, path)) {
        fputs(
            "Warning: the snapshot has no list of users, so only those of this cluster can log in\n",
            target->change->call->out);
        if (!target->info.is_open)
            return 0;
    }
    int r = admin_login_load(&login, err);
    if (r < 0)
        return r;
    free(login.htpasswd);
    r = admin_target_copy_file(source, path, &login.htpasswd, err);
    return r < 0 ? r : admin_login_store(&login, err);
}

/* Whether a client certificate or a proxy may limit the main site's clients, but not this site's. */
static bool lacks_limits(const struct admin_target *source, const struct admin_target *target)
{
    const struct registry_config_info *saved = &source->info, *own = &target->info;

    if (saved->requires_client_certificate && !own->requires_client_certificate)
        return true;
    if (saved->has_node_proxy)
        return source->registry->has_proxy_rules &&
               !(own->has_node_proxy && target->registry->has_proxy_rules);
    return saved->is_behind_proxy && !own->is_behind_proxy;
}

static int copy_anonymous_access(const struct admin_target *source,
                                 const struct admin_target *target, struct err *err)
{
    const struct settings_registry *saved = source->registry;

    if ((saved->allows_anonymous_pull || saved->anonymous_repositories_bytes > 0) &&
        lacks_limits(source, target)) {
        fputs(
            "This site allows no further anonymous pulls, because it lacks the main site's limits on clients.\n",
            target->change->call->out);
        return 0;
    }
    int r = admin_target_set_conf(target, "anonymous_pull",
                                  saved->allows_anonymous_pull ? "true" : NULL, err);
    size_t index = 0;
    char key[64];

    if (r == 0)
        r = admin_target_set_conf(target, "anonymous_repositories", NULL, err);
    STRING_LIST_FOR_EACH (pattern, saved->anonymous_repositories,
                          saved->anonymous_repositories_bytes) {
        /* Only the second edit escapes the pattern. */
        snprintf(key, sizeof(key), "anonymous_repositories[%zu]", index++);
        if (r == 0)
            r = admin_target_append_conf(target, "anonymous_repositories", "\"\"", err);
        if (r == 0)
            r = admin_target_set_conf_string(target, key, pattern, err);
    }
    return r;
}

/* The main site's users and anonymous pulls must not become available to more networks. */
static int copy_allowed_networks(const struct allowed_networks *saved,
                                 const struct admin_target *target, struct err *err)
{
    char value[ADMIN_NETWORKS_VALUE_BYTES];

    if (!saved->is_set || target->registry->allowed_networks.is_set)
        return 0;
    admin_networks_format_value(saved, value);
    fprintf(target->change->call->out, "This site takes the main site's allowed_networks: %s\n",
            value);
    return admin_target_set_conf(target, "allowed_networks", value, err);
}

int admin_identity_stage(const struct admin_identity *identity, struct admin_target *target,
                         struct err *err)
{
    const struct admin_target *source = &identity->source;
    const struct admin_roles_realm default_realm = {.host = NULL};

    if (identity->name[0] != '\0')
        target->change->public_name = identity->name;
    int r = source->info.uses_tls ? admin_certificate_import(target, source, err) : 0;
    if (r >= 0 && !(identity->takes_all_settings && admin_identity_has_external_login(identity)))
        r = copy_users(source, target, err);
    /* Without roles, every user would be an admin. */
    if (r >= 0 && source->info.has_roles)
        r = admin_roles_set(target, &default_realm, err);
    if (r >= 0)
        r = copy_allowed_networks(&source->registry->allowed_networks, target, err);
    return r < 0 ? r : copy_anonymous_access(source, target, err);
}
