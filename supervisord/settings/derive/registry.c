/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/strbuf.h"
#include "supervisord/settings/derive/defaults.h"

#include <errno.h>
#include <string.h>

#include <sodium.h>

#include "base/os/process.h"
#include "base/string_list.h"
#include "supervisord/distribution/registry_version.h"
#include "supervisord/settings/derive/cache.h"
#include "supervisord/settings/derive/safety.h"
#include "supervisord/settings/model/cluster_state.h"
#include "supervisord/settings/syntax/value_origin.h"

#define SECRET_HEX_BYTES          (2 * CLUSTER_SECRET_KEY_BYTES + 1)
#define HTTP_SECRET_KDF_SUBKEY_ID 1
#define DRAIN_TIMEOUT_DEFAULT_NS  (30 * NS_PER_S)
#define DRAIN_TIMEOUT_MARGIN_NS   (5 * NS_PER_S)
#define DRAIN_TIMEOUT_MAX_NS      (REGISTRY_DRAIN_TIMEOUT_MAX_H * NS_PER_HOUR)
#define SYSTEMD_STOP_TIMEOUT_NS   (65 * NS_PER_MINUTE) /* Matches TimeoutStopSec= in etc/systemd. */

static_assert(CLUSTER_SECRET_KEY_BYTES == crypto_kdf_KEYBYTES,
              "a cluster key is one of crypto_kdf");

/* The user of Debian's package first, then that of self-built registries. */
static const char *const default_users[] = {"docker-registry", "registry", NULL};
static const char *const default_programs[] = {
    REGISTRY_VERSION_3_PROGRAM, REGISTRY_VERSION_2_PROGRAM, REGISTRY_VERSION_2_OTHER_PROGRAM, NULL};

static void set_default_name(struct defaults_context *defaults, struct settings_registry *registry,
                             size_t registry_index)
{
    if (defaults_is_field_set(defaults, registry->params.name))
        return;
    if (registry_index == 0)
        snprintf(registry->params.name, sizeof(registry->params.name), "registry");
    else
        snprintf(registry->params.name, sizeof(registry->params.name), "registry%zu",
                 registry_index + 1);
    defaults_record_origin(defaults, registry, "name", NULL);
}

static void set_default_router(struct defaults_context *defaults,
                               struct settings_registry *registry)
{
    const struct settings *settings = defaults->settings;

    if (defaults_is_field_set(defaults, registry->router_name))
        return;
    if (settings->router_count == 1)
        memcpy(registry->router_name, settings->routers[0].params.name,
               sizeof(registry->router_name));
    defaults_record_origin(defaults, registry, "follows", "the only virtual router");
}

/*
 * Selects the first candidate that exists on this host. If none exists, selects candidates[0].
 * Returns the last result of `check_exists`.
 */
static int find_first_existing(void *owner, int (*check_exists)(void *owner, const char *name),
                               const char *const candidates[], const char **ret_name)
{
    int r = -ENOENT;

    *ret_name = candidates[0];
    for (size_t i = 0; candidates[i] && r < 0; i++) {
        r = check_exists(owner, candidates[i]);
        *ret_name = r < 0 ? candidates[0] : candidates[i];
    }
    return r;
}

static void set_default_user(struct defaults_context *defaults, struct settings_registry *registry)
{
    const struct settings_host_ops *host = defaults->host;
    const bool is_default = !defaults_is_field_set(defaults, registry->user);
    const char *user = registry->user;
    const int r = is_default ? find_first_existing(host->owner, host->check_non_root_user,
                                                   default_users, &user)
                             : host->check_non_root_user(host->owner, user);

    if (is_default) {
        snprintf(registry->user, sizeof(registry->user), "%s", user);
        defaults_record_origin(defaults, registry, "user",
                               r < 0 ? "the default of Debian's package"
                                     : "the user accounts that exist on this host");
    }
    if (r == -EPERM && strcmp(user, "root") != 0) {
        report_config_error(defaults, registry->user,
                            "is \"%s\", must be another user, because this one has UID 0 (root)",
                            user);
    } else if (r < 0 && r != -EPERM && settings_may_local_node_serve(defaults->settings)) {
        report_config_warning(defaults, registry->user, "user \"%s\" does not exist on this host",
                              user);
    }
}

static bool is_plain_command(const struct registry_params *params)
{
    static const char plain_arguments[] = "serve\0" REGISTRY_BUNDLE_CONFIG_PATH;
    const size_t program_bytes = strlen(params->argv) + 1;

    return params->argv_bytes == program_bytes + sizeof(plain_arguments) &&
           memcmp(params->argv + program_bytes, plain_arguments, sizeof(plain_arguments)) == 0;
}

/* A missing program, like a missing user, is reported only on a node that may run the registry. */
static void set_default_command(struct defaults_context *defaults,
                                struct settings_registry *registry)
{
    struct registry_params *params = &registry->params;
    const struct settings_host_ops *host = defaults->host;
    const bool is_default = !defaults_is_field_set(defaults, params->argv);
    const char *binary = params->argv;
    const int r = is_default ? find_first_existing(host->owner, host->check_executable,
                                                   default_programs, &binary)
                             : host->check_executable(host->owner, binary);

    if (is_default) {
        (void)string_list_add(params->argv, &params->argv_bytes, sizeof(params->argv), binary);
        (void)string_list_add(params->argv, &params->argv_bytes, sizeof(params->argv), "serve");
        (void)string_list_add(params->argv, &params->argv_bytes, sizeof(params->argv),
                              REGISTRY_BUNDLE_CONFIG_PATH);
        defaults_record_origin(defaults, registry, "command",
                               r < 0 ? NULL
                                     : "the registry programs that are installed on this host");
    }
    registry->has_plain_command = is_plain_command(params);
    if (!settings_may_local_node_serve(defaults->settings))
        return;
    if (r < 0)
        report_config_warning(defaults, params->argv, "program %s does not exist on this host",
                              params->argv);
    else if (host->detect_registry_version)
        registry->major_version = host->detect_registry_version(host->owner, binary);
    registry->queues_uploads = host->queues_uploads && host->queues_uploads(binary);
}

/*
 * Rejects a command that names config.yml directly, because it would bypass the replicated
 * configuration bundle.
 */
static void check_command_uses_bundle(struct defaults_context *defaults,
                                      const struct settings_registry *registry)
{
    const struct registry_params *params = &registry->params;

    if (!defaults_is_field_set(defaults, params->argv) || params->config_path[0] == '\0')
        return;
    STRING_LIST_FOR_EACH (argument, params->argv, params->argv_bytes) {
        if (strstr(argument, params->config_path) == NULL)
            continue;
        report_config_error(
            defaults, argument,
            "refers to %s directly, must use the replicated copy " REGISTRY_BUNDLE_CONFIG_PATH,
            params->config_path);
        return;
    }
}

static void add_files_from_config(struct defaults_context *defaults,
                                  struct settings_registry *registry,
                                  const struct registry_config_info *info)
{
    struct registry_params *params = &registry->params;
    const bool is_default = !defaults_is_field_set(defaults, params->files);

    STRING_LIST_FOR_EACH (path, info->referenced_files, info->referenced_files_bytes) {
        if (string_list_contains(registry->local_files, registry->local_files_bytes, path) ||
            string_list_add(params->files, &params->files_bytes, sizeof(params->files), path))
            continue;
        report_config_error(defaults, params->config_path, "%s refers to too many files",
                            params->config_path);
        return;
    }
    if (is_default)
        defaults_record_origin(defaults, registry, "files", "the registry's config.yml");
}

/*
 * Sets the default of `handover`, which lets a restart start the new registry process while the old
 * one drains. It is on only if http.draintimeout is set, because only then does the old process
 * free its port early. It is off for a command other than "PROGRAM serve FILE", which may lock
 * resources other than the port.
 */
static void set_default_overlapping_restart(struct defaults_context *defaults,
                                            struct settings_registry *registry,
                                            const struct registry_config_info *info)
{
    struct registry_params *params = &registry->params;

    if (defaults_is_field_set(defaults, &params->supports_overlapping_restart))
        return;
    params->supports_overlapping_restart =
        info && info->drain_timeout_ns > 0 && registry->has_plain_command;
    defaults_record_origin(defaults, registry, "handover",
                           params->supports_overlapping_restart ? "http.draintimeout in config.yml"
                                                                : NULL);
}

/*
 * Copies the registry's environment settings. environment_file is added to the replicated files,
 * because it must be the same on every node.
 */
static void copy_environment_settings(struct defaults_context *defaults,
                                      struct settings_registry *registry)
{
    struct registry_params *params = &registry->params;
    const char *path = params->environment_file;

    memcpy(params->environment, registry->environment, registry->environment_bytes);
    params->environment_bytes = registry->environment_bytes;
    if (path[0] == '\0' ||
        string_list_add(params->files, &params->files_bytes, sizeof(params->files), path))
        return;
    report_config_error(defaults, path,
                        "cannot be added, because the registry's list of files is too long");
}

static const char *find_drain_timeout_warning(int64_t drain_ns,
                                              const struct registry_config_info *info)
{
    if (info && info->drain_timeout_ns > drain_ns)
        return "is shorter than http.draintimeout in config.yml, so the registry can be "
               "killed while it finishes requests";
    if (drain_ns > SYSTEMD_STOP_TIMEOUT_NS)
        return "exceeds systemd's stop timeout of 65 minutes: raise TimeoutStopSec= in "
               "regha-drain.service, regha-registry@.service and regha-launcher.service, or systemd kills the "
               "registry at shutdown";
    return NULL;
}

static void set_default_drain_timeout(struct defaults_context *defaults,
                                      struct settings_registry *registry,
                                      const struct registry_config_info *info)
{
    int64_t *drain_ns = &registry->params.drain_timeout_ns;

    if (!defaults_is_field_set(defaults, drain_ns)) {
        const char *origin = NULL;

        *drain_ns = DRAIN_TIMEOUT_DEFAULT_NS;
        if (info && info->drain_timeout_ns > 0) {
            /* Setup's hour stays an hour, without the margin. */
            const int64_t max_ns =
                info->drain_timeout_ns <= NS_PER_HOUR ? NS_PER_HOUR : DRAIN_TIMEOUT_MAX_NS;

            *drain_ns = MIN(info->drain_timeout_ns, max_ns - DRAIN_TIMEOUT_MARGIN_NS) +
                        DRAIN_TIMEOUT_MARGIN_NS;
            origin = "http.draintimeout in config.yml";
        }
        defaults_record_origin(defaults, registry, "drain_timeout", origin);
    }
    const char *warning = find_drain_timeout_warning(*drain_ns, info);
    if (warning)
        report_config_warning(defaults, drain_ns, "%s", warning);
}

/*
 * Computes the registry's http.secret from the cluster key. All nodes get the same secret, so an
 * upload can continue on another node. With different secrets, the registry rejects the next chunk
 * with 404 BLOB_UPLOAD_INVALID.
 */
static void generate_http_secret(struct defaults_context *defaults,
                                 struct settings_registry *registry)
{
    struct registry_params *params = &registry->params;
    uint8_t secret[CLUSTER_SECRET_KEY_BYTES];
    char hex[SECRET_HEX_BYTES], variable[SECRET_HEX_BYTES + 32];

    if (defaults->is_cluster_key_unreadable)
        return;
    if (!defaults->has_cluster_key) {
        report_config_warning(
            defaults, params->config_path,
            "%s has no http.secret, and regha cannot derive one without a cluster key, "
            "so a failover breaks uploads in progress",
            params->config_path);
        return;
    }
    if (!defaults->host->read_http_secret ||
        defaults->host->read_http_secret(defaults->host->owner, PROCESS_HTTP_SECRET_PATH, secret) <
            0)
        (void)crypto_kdf_derive_from_key(secret, sizeof(secret), HTTP_SECRET_KDF_SUBKEY_ID,
                                         "registry", defaults->cluster_key);
    sodium_bin2hex(hex, sizeof(hex), secret, sizeof(secret));
    snprintf(variable, sizeof(variable), "REGISTRY_HTTP_SECRET=%s", hex);
    registry->has_generated_secret = string_list_add(
        params->environment, &params->environment_bytes, sizeof(params->environment), variable);
    if (!registry->has_generated_secret)
        report_config_error(defaults, registry->environment,
                            "is too long for regha to add REGISTRY_HTTP_SECRET");
    sodium_memzero(secret, sizeof(secret));
    sodium_memzero(hex, sizeof(hex));
    sodium_memzero(variable, sizeof(variable));
}

static const struct registry_config_info *load_registry_info(struct defaults_context *defaults,
                                                             struct settings_registry *registry)
{
    const struct settings_host_ops *host = defaults->host;
    const char *path = registry->params.config_path;
    const struct registry_config_info *info = NULL;

    if (path[0] == '\0')
        return NULL;
    const int result = host->get_registry_info(host->owner, &registry->params, &info);
    if (result == 0)
        return info;
    /*
     * The launcher has not delivered config.yml yet. The daemon reloads the settings when it
     * arrives.
     */
    if (result == -EAGAIN)
        return NULL;
    const char *reason =
        host->get_registry_error ? host->get_registry_error(host->owner, path) : NULL;
    reason = reason ? reason : strerror(-result);
    if (result == -EACCES) {
        report_config_warning(defaults, path,
                              "%s %s, so the settings derived from it were not validated", path,
                              reason);
        return NULL;
    }
    report_config_error(defaults, path, "%s: %s", path, reason);
    return NULL;
}

/*
 * Warns if two registries use the same config.yml with different environments. regha caches the
 * parsed values by file path, so it would use the same values for both.
 */
static void warn_duplicate_config_path(struct defaults_context *defaults,
                                       const struct settings_registry *registry)
{
    const struct registry_params *params = &registry->params;

    for (const struct settings_registry *other = defaults->settings->registries; other < registry;
         other++) {
        if (strcmp(other->params.config_path, params->config_path) != 0 ||
            (strcmp(other->params.environment_file, params->environment_file) == 0 &&
             other->environment_bytes == registry->environment_bytes &&
             memcmp(other->environment, registry->environment, other->environment_bytes) == 0))
            continue;
        report_config_warning(
            defaults, params->config_path,
            "registry \"%s\" also uses %s, but with a different environment, so probes "
            "and gc cannot distinguish their storage: give each registry its own file",
            other->params.name, params->config_path);
        return;
    }
}

/*
 * Uses the login that `reghactl user add` creates for the probes. An open registry gets it too, so
 * that the probes need no change at the moment when the login is turned on.
 */
static void set_default_credentials(struct defaults_context *defaults,
                                    struct settings_registry *registry,
                                    const struct registry_config_info *info)
{
    const struct settings_host_ops *host = defaults->host;
    char name[PROBE_NAME_BYTES] = "";
    struct err ignored_err;

    snprintf(name, sizeof(name), SETTINGS_PROBE_CREDENTIAL_FORMAT, registry->params.name);
    if (registry->credential_name[0] != '\0' ||
        (strcmp(info->auth_backend, "token") == 0 && !info->has_roles) ||
        !host->check_credential_file ||
        host->check_credential_file(host->owner, name, &ignored_err) < 0)
        return;
    memcpy(registry->credential_name, name, sizeof(name));
    defaults_record_origin(defaults, registry, "credentials",
                           "the files in the credentials directory");
}

static void warn_about_standby_cache(struct defaults_context *defaults,
                                     const struct settings_registry *registry)
{
    if (registry->is_pull_through_cache && registry->mode == RUN_MODE_ACTIVE_STANDBY &&
        defaults->settings->node_count > 1)
        report_config_warning(
            defaults, registry->params.config_path,
            "%s configures a pull-through cache, which cannot start after a failover "
            "while its upstream is down: set mode = \"active-active\"",
            registry->params.config_path);
}

static void apply_registry_info(struct defaults_context *defaults,
                                struct settings_registry *registry,
                                const struct registry_config_info *info)
{
    registry->is_config_parsed = true;
    settings_safety_apply(defaults, registry, info);
    registry->has_drain_timeout = info->drain_timeout_ns > 0;
    registry->is_pull_through_cache = info->is_pull_through_cache;
    registry->cache.upstream = info->upstream;
    memcpy(registry->cache.tls_key_path, info->key_path, sizeof(registry->cache.tls_key_path));
    cluster_state_copy_marks(registry, info);
    registry->is_cache_disabled = info->has_inmemory_cache && !info->is_pull_through_cache &&
                                  (strcmp(info->storage_driver, "s3") == 0 ||
                                   strcmp(info->storage_driver, "filesystem") == 0);
    snprintf(registry->params.listen_address, sizeof(registry->params.listen_address), "%s",
             info->listen_address);
    snprintf(registry->params.debug_address, sizeof(registry->params.debug_address), "%s",
             info->debug_address);
    add_files_from_config(defaults, registry, info);
    if (!info->has_http_secret)
        generate_http_secret(defaults, registry);
    if (strbuf_format_exact(registry->params.certificate_path,
                            sizeof(registry->params.certificate_path), "%s",
                            info->certificate_path) < 0)
        report_config_warning(
            defaults, registry->params.config_path,
            "the path in http.tls.certificate has more than %d bytes, so regha-launcher cannot "
            "report when that file expires: use a shorter path",
            REGISTRY_CERTIFICATE_PATH_BYTES - 1);
    settings_endpoints_check_reachability(defaults, registry, info);
    settings_files_check_readable(defaults, registry, info);
    settings_listen_check_address(defaults, registry, info);
    warn_duplicate_config_path(defaults, registry);
    set_default_credentials(defaults, registry, info);
    settings_roles_derive(defaults, registry, info);
    warn_about_standby_cache(defaults, registry);
    if (settings_cache_is_managed(&registry->cache))
        settings_cache_derive_managed(defaults, registry, info);
    else
        settings_store_fill_defaults(defaults, registry, info);
    settings_store_describe_uploads(defaults, registry, info);
    settings_probes_add_for_backends(defaults, registry, info);
    settings_probes_add_readiness_probe(defaults, registry, info,
                                        settings_storage_probes_generate(defaults, registry, info));
    settings_storage_probes_link_directory(defaults, registry, info);
    settings_client_path_derive(defaults, registry, info);
    settings_lb_add_registry_port(defaults, registry, info);
}

static void derive_backup(const struct value_origin_table *origins, struct settings_backup *backup)
{
    static const struct backup_retention_rules default_rules = {
        14, {[BACKUP_PERIOD_DAY] = 14, [BACKUP_PERIOD_WEEK] = 4, [BACKUP_PERIOD_MONTH] = 3}};
    struct backup_retention_rules *rules = &backup->retention;

    if (!value_origin_is_set_in_file(origins, &backup->check_period_ns))
        backup->check_period_ns = 30 * 24 * NS_PER_HOUR;
    if (!value_origin_is_set_in_file(origins, &rules->newest_count))
        rules->newest_count = default_rules.newest_count;
    for (size_t i = 0; i < BACKUP_PERIOD_COUNT; i++)
        if (!value_origin_is_set_in_file(origins, &rules->period_counts[i]))
            rules->period_counts[i] = default_rules.period_counts[i];
}

/* Setup writes gc.daily_at, so that an operator's script can still add gc.every and gc.offset. */
static void derive_schedules(struct defaults_context *defaults, struct settings_registry *registry)
{
    const struct value_origin_table *origins = defaults->settings->origins;
    struct settings_gc *gc = &registry->gc;

    registry->is_backup_interval_set =
        value_origin_is_set_in_file(origins, &registry->backup.interval_ns);
    registry->is_gc_interval_set = value_origin_is_set_in_file(origins, &gc->interval_ns);
    if (registry->is_gc_interval_set || !value_origin_is_set_in_file(origins, &gc->daily_at_ns))
        return;
    gc->interval_ns = 24 * NS_PER_HOUR;
    if (!value_origin_is_set_in_file(origins, &gc->schedule_offset_ns))
        gc->schedule_offset_ns = gc->daily_at_ns;
}

static void check_allowed_networks(struct defaults_context *defaults, struct allowed_networks *list)
{
    struct err err;

    list->is_set = defaults_is_field_set(defaults, list->networks);
    for (size_t i = 0; i < list->count; i++)
        if (allowed_networks_check(&list->networks[i], &err) < 0)
            report_config_error(defaults, &list->networks[i], "%s", err.text);
}

void settings_registry_fill_defaults(struct defaults_context *defaults, size_t registry_index)
{
    struct settings_registry *registry = &defaults->settings->registries[registry_index];

    set_default_name(defaults, registry, registry_index);
    set_default_router(defaults, registry);
    set_default_user(defaults, registry);
    check_allowed_networks(defaults, &registry->allowed_networks);
    derive_schedules(defaults, registry);
    settings_cache_fill_defaults(defaults, registry);
    settings_safety_fill_defaults(defaults, registry);
    derive_backup(defaults->settings->origins, &registry->backup);
    set_default_command(defaults, registry);
    check_command_uses_bundle(defaults, registry);
    copy_environment_settings(defaults, registry);
    const struct registry_config_info *info = load_registry_info(defaults, registry);
    set_default_drain_timeout(defaults, registry, info);
    set_default_overlapping_restart(defaults, registry, info);
    if (info)
        apply_registry_info(defaults, registry, info);
}

static bool is_probe_not_yet_generated(const struct defaults_context *defaults, const char *name)
{
    return *name && !settings_find_probe(defaults->settings, name) &&
           settings_probes_may_be_added_later(defaults->settings, name);
}

static void drop_pending_required_probes(const struct defaults_context *defaults,
                                         struct settings_router *router)
{
    size_t kept_count = 0;

    for (size_t i = 0; i < router->required_probe_count; i++)
        if (!is_probe_not_yet_generated(defaults, router->required_probes[i]))
            memmove(router->required_probes[kept_count++], router->required_probes[i],
                    sizeof(router->required_probes[i]));
    for (size_t i = kept_count; i < router->required_probe_count; i++)
        memset(router->required_probes[i], 0, sizeof(router->required_probes[i]));
    router->required_probe_count = kept_count;
}

void settings_registry_drop_pending_probes(struct defaults_context *defaults)
{
    struct settings *settings = defaults->settings;

    for (size_t i = 0; i < settings->router_count; i++)
        drop_pending_required_probes(defaults, &settings->routers[i]);
    for (size_t i = 0; i < settings->probe_count; i++)
        if (is_probe_not_yet_generated(defaults, settings->probes[i].storage_probe_name))
            memset(settings->probes[i].storage_probe_name, 0,
                   sizeof(settings->probes[i].storage_probe_name));
    for (size_t i = 0; i < settings->registry_count; i++)
        if (is_probe_not_yet_generated(defaults, settings->registries[i].readiness_probe))
            memset(settings->registries[i].readiness_probe, 0,
                   sizeof(settings->registries[i].readiness_probe));
}
