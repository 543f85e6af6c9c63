/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/revisions/rule.h"

#include <string.h>

#include "base/macro.h"

/*
 * The first matching row decides. A name also stands for all keys below it, and a final '*' for any
 * remainder. Every new key of regha.conf needs a row. Keep it if it concerns users, rights, secrets,
 * TLS, who may connect, the nodes, the store or the cluster's state.
 */
static const struct row {
    const char *prefix;
    enum admin_rule rule;
    const char *names;
} rows[] = {
    {"", ADMIN_RULE_KEEP, "nodes hook_user control.socket metrics.port metrics.names"},
    {"", ADMIN_RULE_RESTORE,
     "on_transition hook_timeout metrics.compat guard.enabled guard.timeout"},
    {"cluster.", ADMIN_RULE_KEEP, "name key_files port"},
    {"cluster.", ADMIN_RULE_RESTORE, "heartbeat"},
    {"policy.", ADMIN_RULE_RESTORE,
     "startup_hold forget orphan_grace on_store_readonly on_store_down readonly_hold "
     "on_isolated gateway handover_hold share_drain"},
    {"breaker.", ADMIN_RULE_KEEP, "peers max_open drives_per_node drives_per_set"},
    {"breaker.", ADMIN_RULE_RESTORE, "connect_timeout answer_timeout silence"},

    /* The certificate and the realm name the VIPs, and only version 2 has a password. */
    {"virtual_routers.", ADMIN_RULE_SECRET, "legacy_password"},
    {"virtual_routers.", ADMIN_RULE_KEEP,
     "name vrid addresses interface version priorities foreign legacy_password_file"},
    {"virtual_routers.", ADMIN_RULE_RESTORE,
     "advert_interval preempt preempt_delay link_delay group transport checksum virtual_mac "
     "announce.repeat announce.refresh share requires requires_derived on_transition"},

    {"probes.", ADMIN_RULE_SECRET, "arguments"},
    {"probes.", ADMIN_RULE_KEEP,
     "name type url bucket region credentials keys_of ca_file cert_file key_file server_name "
     "tls_verify"},
    {"probes.", ADMIN_RULE_RESTORE,
     "check read pull debug_url status method host header body json json_value components "
     "read_key write_key max_age mount room scope depends interval timeout rise fall"},

    /* The environment can override any key of config.yml. The command selects the major version. */
    {"registries.", ADMIN_RULE_SECRET, "environment"},
    {"registries.", ADMIN_RULE_KEEP,
     "name config follows command files local_files environment_file user backend credentials "
     "anonymous_pull anonymous_repositories trusted_proxies token_lifetime require_login proxy_rules "
     "allowed_networks"},
    {"registries.", ADMIN_RULE_RESTORE,
     "mode share ready start_timeout drain_timeout stall_timeout handover publish bundle_wait "
     "on_transition"},
    {"registries.", ADMIN_RULE_KEEP, "cache_size_mib"},
    {"registries.restart.", ADMIN_RULE_RESTORE, "budget window first max"},
    {"registries.gc.", ADMIN_RULE_KEEP, "consistent_listing"},
    {"registries.gc.", ADMIN_RULE_RESTORE,
     "every offset daily_at untagged grace keep_deleted rate closed settle verify_rate "
     "keep_file retention"},
    {"registries.backup.", ADMIN_RULE_KEEP, "to follow rebuild_from rebuild_snapshot drill"},
    {"registries.backup.", ADMIN_RULE_RESTORE_FOR_SAME_BACKUP,
     "every offset keep keep_daily keep_weekly keep_monthly check_every max_lag"},
    {"registries.store.", ADMIN_RULE_KEEP,
     "kind consistent single_copy spare_nodes health_url peer_ports managed_directory "
     "download_mib disks"},
    {"registries.store.", ADMIN_RULE_RESTORE, "reserve_mib warning_percent"},

    /* Drivers and plugins define their own keys, so an unlisted key may hold a secret. */
    {"config.yml.", ADMIN_RULE_KEEP,
     "version compatibility validation policy proxy.remoteurl proxy.ttl"},
    /* The URL or any header of a request can be a secret. */
    {"config.yml.", ADMIN_RULE_SECRET, "notifications.endpoints health.http"},
    {"config.yml.", ADMIN_RULE_RESTORE, "loglevel notifications health catalog tags"},
    {"config.yml.log.", ADMIN_RULE_RESTORE, "level formatter fields accesslog reportcaller"},
    {"config.yml.auth.", ADMIN_RULE_KEEP, "htpasswd token.realm token.service token.issuer"},
    {"config.yml.http.", ADMIN_RULE_KEEP,
     "addr net host prefix tls h2c debug.addr headers.access-control-* "
     "headers.strict-transport-security"},
    {"config.yml.http.", ADMIN_RULE_RESTORE,
     "relativeurls draintimeout headers http2 debug.prometheus"},
    /* maintenance.readonly holds the marks of an adoption and of a move. */
    {"config.yml.storage.", ADMIN_RULE_KEEP,
     "maintenance.readonly filesystem redirect cache s3.region s3.regionendpoint s3.bucket "
     "s3.rootdirectory s3.secure s3.skipverify s3.forcepathstyle s3.chunksize"},
    {"config.yml.storage.", ADMIN_RULE_RESTORE, "delete maintenance.uploadpurging tag"},
};

/* The site's own settings, in the same notation. A promotion carries all others. See regha-recover(7). */
static const struct site_row {
    const char *prefix;
    enum admin_site_rule rule;
    const char *names;
} site_settings[] = {
    {"", ADMIN_SITE_INTERNAL, "cluster.key_files"},
    {"config.yml.", ADMIN_SITE_INTERNAL,
     "http.secret http.tls.certificate http.tls.key storage.maintenance.readonly"},
    {"config.yml.", ADMIN_SITE_LOGIN, "auth"},
    {"/etc/regha/", ADMIN_SITE_INTERNAL,
     "cluster.key rotation http.secret retired adoption ca.crt ca.key next-ca certbot/* garage/* "
     "backup/*"},

    /* Addresses, with the network and the machines behind them. */
    {"", ADMIN_SITE_OWN, "nodes cluster.name cluster.port control.socket policy.gateway probes*"},
    {"virtual_routers.", ADMIN_SITE_OWN,
     "name vrid addresses interface version priorities foreign legacy_password "
     "legacy_password_file group transport checksum virtual_mac share requires"},
    {"registries.", ADMIN_SITE_OWN,
     "name config follows command user backend ready credentials trusted_proxies allowed_networks"},
    {"config.yml.http.", ADMIN_SITE_OWN, "addr net host debug.addr tls.letsencrypt"},
    {"/etc/regha/", ADMIN_SITE_OWN, "credentials/*"},

    /* Storage. The environment and the extra files can hold its address, keys and CA. */
    {"", ADMIN_SITE_OWN, "breaker"},
    {"registries.", ADMIN_SITE_OWN,
     "store mode share environment environment_file files local_files"},
    {"config.yml.", ADMIN_SITE_OWN, "storage redis middleware.storage"},
    {"/etc/regha/", ADMIN_SITE_OWN, "storage-ca.crt"},

    /* Backup and deletion. */
    {"registries.", ADMIN_SITE_OWN, "backup gc cache_size_mib"},
};

/* Returns the rest of `key`, or NULL if it does not start with `pattern`. HTTP headers have any case. */
static const char *skip_pattern(const char *key, const char *pattern, size_t length)
{
    for (size_t i = 0; i < length; i++, key++) {
        if (pattern[i] == '*')
            return "";
        if (*key == '[' && strchr(key, ']'))
            key = strchr(key, ']') + 1;
        const int lowercase = *key >= 'A' && *key <= 'Z' ? *key - 'A' + 'a' : *key;
        if (lowercase != pattern[i])
            return NULL;
    }
    return key;
}

static bool is_listed(const char *key, const char *names)
{
    while (*names != '\0') {
        const size_t length = strcspn(names, " ");
        const char *rest = skip_pattern(key, names, length);

        if (rest && (*rest == '\0' || *rest == '.'))
            return true;
        names += length + (names[length] == ' ');
    }
    return false;
}

enum admin_rule admin_rule_find(const char *key)
{
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const char *rest = skip_pattern(key, rows[i].prefix, strlen(rows[i].prefix));

        if (rest && is_listed(rest, rows[i].names))
            return rows[i].rule;
    }
    return ADMIN_RULE_NONE;
}

enum admin_site_rule admin_rule_find_for_site(const char *key)
{
    for (size_t i = 0; i < ARRAY_SIZE(site_settings); i++) {
        const struct site_row *row = &site_settings[i];
        const char *rest = skip_pattern(key, row->prefix, strlen(row->prefix));

        if (rest && is_listed(rest, row->names))
            return row->rule;
    }
    return ADMIN_SITE_CARRY;
}

bool admin_rule_affects_access(const char *key)
{
    return is_listed(
        key, "/* nodes hook_user control.socket metrics.port cluster.name cluster.port "
             "virtual_routers.addresses virtual_routers.interface registries.name "
             "registries.follows registries.user registries.backend registries.anonymous_* "
             "registries.allowed_networks registries.require_login registries.credentials "
             "registries.token_lifetime registries.trusted_proxies registries.proxy_rules "
             "registries.store.reserve_mib "
             "config.yml.auth config.yml.policy config.yml.validation config.yml.catalog "
             "config.yml.proxy config.yml.middleware.registry config.yml.middleware.repository "
             "config.yml.http.addr config.yml.http.net config.yml.http.tls config.yml.http.debug "
             "config.yml.http.headers.access-control-* config.yml.storage.delete "
             "config.yml.storage.maintenance.readonly config.yml.storage.filesystem.rootdirectory "
             "config.yml.storage.s3.bucket config.yml.storage.s3.rootdirectory "
             "config.yml.storage.s3.objectacl config.yml.storage.s3.regionendpoint "
             "config.yml.storage.azure config.yml.storage.gcs");
}
