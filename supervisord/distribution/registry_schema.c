/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/distribution/registry_schema.h"

#include <stddef.h>

#define SCHEMA_KEY(versions, name, kind, meaning)                                                  \
    {                                                                                              \
        name, REGISTRY_##kind, REGISTRY_##versions, REGISTRY_SETTING_##meaning, NULL, NULL         \
    }
#define STRUCT_KEY(versions, name, members)                                                        \
    {                                                                                              \
        name, REGISTRY_TYPE_STRUCT, REGISTRY_##versions, 0, members, NULL                          \
    }
#define STRUCT_LIST_KEY(versions, name, members)                                                   \
    {                                                                                              \
        name, REGISTRY_TYPE_STRUCT_LIST, REGISTRY_##versions, 0, members, NULL                     \
    }
#define ENUM_KEY(versions, name, kind, choices)                                                    \
    {                                                                                              \
        name, REGISTRY_##kind, REGISTRY_##versions, 0, NULL, choices                               \
    }
#define END_OF_KEYS                                                                                \
    {                                                                                              \
        NULL, 0, 0, 0, NULL, NULL                                                                  \
    }

#define LOG_LEVEL_NAMES "error warn info debug"

static const struct registry_schema_key access_log_keys[] = {
    SCHEMA_KEY(ANY, "disabled", TYPE_BOOL, NONE),
    SCHEMA_KEY(3, "proxyheaders", TYPE_BOOL, NONE),
    END_OF_KEYS,
};
static const struct registry_schema_key http2_keys[] = {
    SCHEMA_KEY(ANY, "disabled", TYPE_BOOL, HTTP2_DISABLED), END_OF_KEYS};
static const struct registry_schema_key keys_with_only_enabled_flag[] = {
    SCHEMA_KEY(3, "enabled", TYPE_BOOL, NONE), END_OF_KEYS};

static const struct registry_schema_key smtp_keys[] = {
    SCHEMA_KEY(ANY, "addr", TYPE_STRING, NONE),
    SCHEMA_KEY(ANY, "username", TYPE_STRING, NONE),
    SCHEMA_KEY(ANY, "password", TYPE_STRING, NONE),
    SCHEMA_KEY(ANY, "insecure", TYPE_BOOL, NONE),
    END_OF_KEYS,
};

static const struct registry_schema_key mail_hook_keys[] = {
    STRUCT_KEY(ANY, "smtp", smtp_keys),
    SCHEMA_KEY(ANY, "from", TYPE_STRING, NONE),
    SCHEMA_KEY(ANY, "to", TYPE_STRING_LIST, NONE),
    END_OF_KEYS,
};

static const struct registry_schema_key log_hook_keys[] = {
    SCHEMA_KEY(ANY, "disabled", TYPE_BOOL, NONE),
    SCHEMA_KEY(ANY, "type", TYPE_STRING, NONE),
    SCHEMA_KEY(ANY, "levels", TYPE_STRING_LIST, NONE),
    STRUCT_KEY(ANY, "options", mail_hook_keys),
    END_OF_KEYS,
};

static const struct registry_schema_key log_section_keys[] = {
    STRUCT_KEY(ANY, "accesslog", access_log_keys),
    ENUM_KEY(ANY, "level", TYPE_ENUM, LOG_LEVEL_NAMES),
    SCHEMA_KEY(ANY, "formatter", TYPE_STRING, LOG_FORMATTER),
    SCHEMA_KEY(ANY, "fields", TYPE_FREE_FORM_MAP, NONE),
    STRUCT_LIST_KEY(ANY, "hooks", log_hook_keys),
    SCHEMA_KEY(3, "reportcaller", TYPE_BOOL, NONE),
    END_OF_KEYS,
};

static const struct registry_schema_key middleware_keys[] = {
    SCHEMA_KEY(ANY, "name", TYPE_STRING, NONE),
    SCHEMA_KEY(ANY, "disabled", TYPE_BOOL, NONE),
    SCHEMA_KEY(ANY, "options", TYPE_FREE_FORM_MAP, NONE),
    END_OF_KEYS,
};

static const struct registry_schema_key letsencrypt_keys[] = {
    SCHEMA_KEY(ANY, "cachefile", TYPE_STRING, LETSENCRYPT_CACHE),
    SCHEMA_KEY(ANY, "email", TYPE_STRING, NONE),
    SCHEMA_KEY(ANY, "hosts", TYPE_STRING_LIST, LETSENCRYPT_HOST),
    SCHEMA_KEY(3, "directoryurl", TYPE_STRING, NONE),
    END_OF_KEYS,
};

static const struct registry_schema_key tls_section_keys[] = {
    SCHEMA_KEY(ANY, "certificate", TYPE_STRING, TLS_CERTIFICATE),
    SCHEMA_KEY(ANY, "key", TYPE_STRING, TLS_KEY),
    SCHEMA_KEY(ANY, "clientcas", TYPE_STRING_LIST, CLIENT_CA),
    ENUM_KEY(3, "clientauth", TYPE_CASE_SENSITIVE_ENUM,
             "request-client-cert require-any-client-cert verify-client-cert-if-given "
             "require-and-verify-client-cert"),
    SCHEMA_KEY(ANY, "minimumtls", TYPE_STRING, MINIMUM_TLS),
    SCHEMA_KEY(ANY, "ciphersuites", TYPE_STRING_LIST, CIPHER_SUITE),
    STRUCT_KEY(ANY, "letsencrypt", letsencrypt_keys),
    END_OF_KEYS,
};

static const struct registry_schema_key prometheus_keys[] = {
    SCHEMA_KEY(ANY, "enabled", TYPE_BOOL, NONE),
    SCHEMA_KEY(ANY, "path", TYPE_STRING, NONE),
    END_OF_KEYS,
};

static const struct registry_schema_key http_debug_keys[] = {
    SCHEMA_KEY(ANY, "addr", TYPE_STRING, DEBUG_ADDR),
    STRUCT_KEY(ANY, "prometheus", prometheus_keys),
    END_OF_KEYS,
};

static const struct registry_schema_key http_section_keys[] = {
    SCHEMA_KEY(ANY, "addr", TYPE_STRING, HTTP_ADDR),
    SCHEMA_KEY(ANY, "net", TYPE_STRING, HTTP_NET),
    SCHEMA_KEY(ANY, "host", TYPE_STRING, HTTP_HOST),
    SCHEMA_KEY(ANY, "prefix", TYPE_STRING, HTTP_PREFIX),
    SCHEMA_KEY(ANY, "secret", TYPE_STRING, HTTP_SECRET),
    SCHEMA_KEY(ANY, "relativeurls", TYPE_BOOL, NONE),
    SCHEMA_KEY(ANY, "draintimeout", TYPE_DURATION, DRAIN_TIMEOUT),
    STRUCT_KEY(ANY, "tls", tls_section_keys),
    SCHEMA_KEY(ANY, "headers", TYPE_HTTP_HEADERS, HTTP_HEADERS),
    STRUCT_KEY(ANY, "debug", http_debug_keys),
    STRUCT_KEY(ANY, "http2", http2_keys),
    STRUCT_KEY(3, "h2c", keys_with_only_enabled_flag),
    END_OF_KEYS,
};

static const struct registry_schema_key notification_filter_keys[] = {
    SCHEMA_KEY(ANY, "mediatypes", TYPE_STRING_LIST, NONE),
    SCHEMA_KEY(ANY, "actions", TYPE_STRING_LIST, NONE),
    END_OF_KEYS,
};

static const struct registry_schema_key notification_endpoint_keys[] = {
    SCHEMA_KEY(ANY, "name", TYPE_STRING, NONE),
    SCHEMA_KEY(ANY, "disabled", TYPE_BOOL, NONE),
    SCHEMA_KEY(ANY, "url", TYPE_STRING, NOTIFICATION_URL),
    SCHEMA_KEY(ANY, "headers", TYPE_HTTP_HEADERS, NONE),
    SCHEMA_KEY(ANY, "timeout", TYPE_DURATION, NONE),
    SCHEMA_KEY(ANY, "threshold", TYPE_NUMBER, NONE),
    SCHEMA_KEY(ANY, "backoff", TYPE_DURATION, NONE),
    SCHEMA_KEY(ANY, "ignoredmediatypes", TYPE_STRING_LIST, NONE),
    STRUCT_KEY(ANY, "ignore", notification_filter_keys),
    SCHEMA_KEY(3, "propagatebaggage", TYPE_BOOL, NONE),
    END_OF_KEYS,
};

static const struct registry_schema_key notification_event_keys[] = {
    SCHEMA_KEY(ANY, "includereferences", TYPE_BOOL, NONE), END_OF_KEYS};

static const struct registry_schema_key notification_keys[] = {
    STRUCT_KEY(ANY, "events", notification_event_keys),
    STRUCT_LIST_KEY(ANY, "endpoints", notification_endpoint_keys),
    END_OF_KEYS,
};

static const struct registry_schema_key redis_pool_keys[] = {
    SCHEMA_KEY(2, "maxidle", TYPE_NUMBER, NONE),
    SCHEMA_KEY(2, "maxactive", TYPE_NUMBER, NONE),
    SCHEMA_KEY(2, "idletimeout", TYPE_DURATION, NONE),
    END_OF_KEYS,
};

static const struct registry_schema_key redis_tls_keys[] = {
    SCHEMA_KEY(3, "certificate", TYPE_STRING, REDIS_CERTIFICATE),
    SCHEMA_KEY(3, "key", TYPE_STRING, REDIS_TLS_KEY),
    SCHEMA_KEY(3, "rootcas", TYPE_STRING_LIST, REDIS_ROOT_CAS),
    /* Before Distribution 3.1, the key "rootcas" was called "clientcas". */
    SCHEMA_KEY(3, "clientcas", TYPE_STRING_LIST, REDIS_CLIENT_CAS),
    END_OF_KEYS,
};

static const struct registry_schema_key redis_section_keys[] = {
    SCHEMA_KEY(2, "addr", TYPE_STRING, REDIS_ADDR),
    SCHEMA_KEY(3, "addrs", TYPE_STRING_LIST, REDIS_ADDRS),
    SCHEMA_KEY(ANY, "password", TYPE_STRING, REDIS_PASSWORD),
    SCHEMA_KEY(ANY, "db", TYPE_NUMBER, REDIS_DATABASE),
    SCHEMA_KEY(ANY, "dialtimeout", TYPE_DURATION, NONE),
    SCHEMA_KEY(ANY, "readtimeout", TYPE_DURATION, NONE),
    SCHEMA_KEY(ANY, "writetimeout", TYPE_DURATION, NONE),
    STRUCT_KEY(2, "pool", redis_pool_keys),
    STRUCT_KEY(3, "tls", redis_tls_keys),
    SCHEMA_KEY(3, "clientname", TYPE_STRING, NONE),
    SCHEMA_KEY(3, "protocol", TYPE_NUMBER, NONE),
    SCHEMA_KEY(3, "username", TYPE_STRING, REDIS_USER),
    SCHEMA_KEY(3, "sentinelusername", TYPE_STRING, NONE),
    SCHEMA_KEY(3, "sentinelpassword", TYPE_STRING, NONE),
    SCHEMA_KEY(3, "maxretries", TYPE_NUMBER, NONE),
    SCHEMA_KEY(3, "minretrybackoff", TYPE_DURATION, NONE),
    SCHEMA_KEY(3, "maxretrybackoff", TYPE_DURATION, NONE),
    SCHEMA_KEY(3, "contexttimeoutenabled", TYPE_BOOL, NONE),
    SCHEMA_KEY(3, "poolfifo", TYPE_BOOL, NONE),
    SCHEMA_KEY(3, "poolsize", TYPE_NUMBER, NONE),
    SCHEMA_KEY(3, "pooltimeout", TYPE_DURATION, NONE),
    SCHEMA_KEY(3, "minidleconns", TYPE_NUMBER, NONE),
    SCHEMA_KEY(3, "maxidleconns", TYPE_NUMBER, NONE),
    SCHEMA_KEY(3, "maxactiveconns", TYPE_NUMBER, NONE),
    SCHEMA_KEY(3, "connmaxidletime", TYPE_DURATION, NONE),
    SCHEMA_KEY(3, "connmaxlifetime", TYPE_DURATION, NONE),
    SCHEMA_KEY(3, "maxredirects", TYPE_NUMBER, NONE),
    SCHEMA_KEY(3, "readonly", TYPE_BOOL, NONE),
    SCHEMA_KEY(3, "routebylatency", TYPE_BOOL, NONE),
    SCHEMA_KEY(3, "routerandomly", TYPE_BOOL, NONE),
    SCHEMA_KEY(3, "mastername", TYPE_STRING, REDIS_MASTER_NAME),
    SCHEMA_KEY(3, "disableidentity", TYPE_BOOL, NONE),
    SCHEMA_KEY(3, "identitysuffix", TYPE_STRING, NONE),
    SCHEMA_KEY(3, "unstableresp3", TYPE_BOOL, NONE),
    END_OF_KEYS,
};

static const struct registry_schema_key storage_health_check_keys[] = {
    SCHEMA_KEY(ANY, "enabled", TYPE_BOOL, NONE),
    SCHEMA_KEY(ANY, "interval", TYPE_DURATION, NONE),
    SCHEMA_KEY(ANY, "threshold", TYPE_NUMBER, NONE),
    END_OF_KEYS,
};

static const struct registry_schema_key file_health_check_keys[] = {
    SCHEMA_KEY(ANY, "interval", TYPE_DURATION, NONE),
    SCHEMA_KEY(ANY, "file", TYPE_STRING, NONE),
    SCHEMA_KEY(ANY, "threshold", TYPE_NUMBER, NONE),
    END_OF_KEYS,
};

static const struct registry_schema_key http_health_check_keys[] = {
    SCHEMA_KEY(ANY, "timeout", TYPE_DURATION, NONE),
    SCHEMA_KEY(ANY, "statuscode", TYPE_NUMBER, NONE),
    SCHEMA_KEY(ANY, "interval", TYPE_DURATION, NONE),
    SCHEMA_KEY(ANY, "uri", TYPE_STRING, HEALTH_URI),
    SCHEMA_KEY(ANY, "headers", TYPE_HTTP_HEADERS, NONE),
    SCHEMA_KEY(ANY, "threshold", TYPE_NUMBER, NONE),
    END_OF_KEYS,
};

static const struct registry_schema_key tcp_health_check_keys[] = {
    SCHEMA_KEY(ANY, "timeout", TYPE_DURATION, NONE),
    SCHEMA_KEY(ANY, "interval", TYPE_DURATION, NONE),
    SCHEMA_KEY(ANY, "addr", TYPE_STRING, HEALTH_ADDR),
    SCHEMA_KEY(ANY, "threshold", TYPE_NUMBER, NONE),
    END_OF_KEYS,
};

static const struct registry_schema_key health_section_keys[] = {
    STRUCT_KEY(ANY, "storagedriver", storage_health_check_keys),
    STRUCT_LIST_KEY(ANY, "file", file_health_check_keys),
    STRUCT_LIST_KEY(ANY, "http", http_health_check_keys),
    STRUCT_LIST_KEY(ANY, "tcp", tcp_health_check_keys),
    END_OF_KEYS,
};

static const struct registry_schema_key catalog_section_keys[] = {
    SCHEMA_KEY(ANY, "maxentries", TYPE_NUMBER, NONE), END_OF_KEYS};
static const struct registry_schema_key tags_section_keys[] = {
    SCHEMA_KEY(3, "maxtags", TYPE_NUMBER, NONE), END_OF_KEYS};

static const struct registry_schema_key proxy_credential_helper_keys[] = {
    SCHEMA_KEY(3, "command", TYPE_STRING, NONE),
    SCHEMA_KEY(3, "lifetime", TYPE_DURATION, NONE),
    END_OF_KEYS,
};

static const struct registry_schema_key proxy_section_keys[] = {
    SCHEMA_KEY(ANY, "remoteurl", TYPE_STRING, PROXY_REMOTE_URL),
    SCHEMA_KEY(ANY, "username", TYPE_STRING, NONE),
    SCHEMA_KEY(ANY, "password", TYPE_STRING, NONE),
    STRUCT_KEY(3, "exec", proxy_credential_helper_keys),
    SCHEMA_KEY(3, "ttl", TYPE_DURATION, NONE),
    SCHEMA_KEY(3, "cachewritetimeout", TYPE_DURATION, NONE),
    SCHEMA_KEY(3, "trustedrealms", TYPE_STRING_LIST, NONE),
    SCHEMA_KEY(3, "rangepassthrough", TYPE_BOOL, NONE),
    END_OF_KEYS,
};

static const struct registry_schema_key bugsnag_keys[] = {
    SCHEMA_KEY(2, "apikey", TYPE_STRING, NONE),
    SCHEMA_KEY(2, "releasestage", TYPE_STRING, NONE),
    SCHEMA_KEY(2, "endpoint", TYPE_STRING, NONE),
    END_OF_KEYS,
};

static const struct registry_schema_key newrelic_keys[] = {
    SCHEMA_KEY(2, "licensekey", TYPE_STRING, NONE),
    SCHEMA_KEY(2, "name", TYPE_STRING, NONE),
    SCHEMA_KEY(2, "verbose", TYPE_BOOL, NONE),
    END_OF_KEYS,
};

static const struct registry_schema_key error_reporting_keys[] = {
    STRUCT_KEY(2, "bugsnag", bugsnag_keys),
    STRUCT_KEY(2, "newrelic", newrelic_keys),
    END_OF_KEYS,
};

static const struct registry_schema_key manifest_schema1_keys[] = {
    SCHEMA_KEY(2, "signingkeyfile", TYPE_STRING, SIGNING_KEY),
    SCHEMA_KEY(2, "enabled", TYPE_BOOL, NONE),
    END_OF_KEYS,
};

static const struct registry_schema_key compatibility_section_keys[] = {
    STRUCT_KEY(2, "schema1", manifest_schema1_keys), END_OF_KEYS};

static const struct registry_schema_key manifest_url_keys[] = {
    SCHEMA_KEY(ANY, "allow", TYPE_STRING_LIST, NONE),
    SCHEMA_KEY(ANY, "deny", TYPE_STRING_LIST, NONE),
    END_OF_KEYS,
};

static const struct registry_schema_key image_platform_keys[] = {
    SCHEMA_KEY(3, "architecture", TYPE_STRING, NONE),
    SCHEMA_KEY(3, "os", TYPE_STRING, NONE),
    END_OF_KEYS,
};

static const struct registry_schema_key image_index_keys[] = {
    ENUM_KEY(3, "platforms", TYPE_ENUM, "all none list"),
    STRUCT_LIST_KEY(3, "platformlist", image_platform_keys),
    SCHEMA_KEY(3, "validateemptyplatform", TYPE_BOOL, NONE),
    END_OF_KEYS,
};

static const struct registry_schema_key manifest_validation_keys[] = {
    STRUCT_KEY(ANY, "urls", manifest_url_keys),
    STRUCT_KEY(3, "indexes", image_index_keys),
    END_OF_KEYS,
};

static const struct registry_schema_key validation_section_keys[] = {
    SCHEMA_KEY(ANY, "enabled", TYPE_BOOL, NONE),
    SCHEMA_KEY(ANY, "disabled", TYPE_BOOL, NONE),
    STRUCT_KEY(ANY, "manifests", manifest_validation_keys),
    END_OF_KEYS,
};

static const struct registry_schema_key repository_policy_keys[] = {
    SCHEMA_KEY(ANY, "classes", TYPE_STRING_LIST, NONE), END_OF_KEYS};
static const struct registry_schema_key policy_section_keys[] = {
    STRUCT_KEY(ANY, "repository", repository_policy_keys), END_OF_KEYS};

static const struct registry_schema_key top_level_keys[] = {
    ENUM_KEY(ANY, "version", TYPE_CASE_SENSITIVE_ENUM, "0.1"),
    STRUCT_KEY(ANY, "log", log_section_keys),
    ENUM_KEY(ANY, "loglevel", TYPE_ENUM, LOG_LEVEL_NAMES),
    SCHEMA_KEY(ANY, "storage", TYPE_PLUGIN_SECTION, STORAGE),
    SCHEMA_KEY(ANY, "auth", TYPE_PLUGIN_SECTION, AUTH),
    {"middleware", REGISTRY_TYPE_MAP_OF_STRUCT_LISTS, REGISTRY_ANY, REGISTRY_SETTING_MIDDLEWARE,
     middleware_keys, NULL},
    STRUCT_KEY(2, "reporting", error_reporting_keys),
    STRUCT_KEY(ANY, "http", http_section_keys),
    STRUCT_KEY(ANY, "notifications", notification_keys),
    STRUCT_KEY(ANY, "redis", redis_section_keys),
    STRUCT_KEY(ANY, "health", health_section_keys),
    STRUCT_KEY(ANY, "catalog", catalog_section_keys),
    STRUCT_KEY(3, "tags", tags_section_keys),
    STRUCT_KEY(ANY, "proxy", proxy_section_keys),
    STRUCT_KEY(2, "compatibility", compatibility_section_keys),
    STRUCT_KEY(ANY, "validation", validation_section_keys),
    STRUCT_KEY(ANY, "policy", policy_section_keys),
    END_OF_KEYS,
};

const struct registry_schema_key *registry_schema_get_top_level_keys(void)
{
    return top_level_keys;
}
