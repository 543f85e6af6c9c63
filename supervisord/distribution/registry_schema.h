/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * registry_schema - the schema of a registry's own configuration, and which of its values regha
 * extracts.
 *
 * Pure: no I/O, clock or global state. One table covers docker-registry 2.8 and Distribution 3.
 * Each key lists the versions that support it, because a registry ignores an unknown key whatever
 * its value. Source: Distribution, configuration/configuration.go of v2.8.2 and v3.1.5.
 */
#ifndef SUPERVISORD_DISTRIBUTION_REGISTRY_SCHEMA_H
#define SUPERVISORD_DISTRIBUTION_REGISTRY_SCHEMA_H

#include <stdint.h>

/* Bit masks of registry versions. */
enum {
    REGISTRY_2 = 1,
    REGISTRY_3 = 2,
    REGISTRY_ANY = REGISTRY_2 | REGISTRY_3,
};

enum registry_value_type {
    REGISTRY_TYPE_STRING,
    REGISTRY_TYPE_BOOL,
    REGISTRY_TYPE_NUMBER,
    REGISTRY_TYPE_DURATION, /* A duration such as "30s". A bare number means nanoseconds. */
    REGISTRY_TYPE_ENUM,     /* One of `allowed_values`, case-insensitive. */
    REGISTRY_TYPE_CASE_SENSITIVE_ENUM, /* One of `allowed_values`, case-sensitive. */
    REGISTRY_TYPE_STRING_LIST,         /* A list of strings. */
    REGISTRY_TYPE_HTTP_HEADERS,        /* A mapping from names to lists of strings. */
    REGISTRY_TYPE_FREE_FORM_MAP,       /* A free-form mapping that is validated elsewhere. */
    REGISTRY_TYPE_STRUCT,              /* A mapping with the fixed keys in `child_keys`. */
    REGISTRY_TYPE_STRUCT_LIST, /* A list of mappings, each with the fixed keys in `child_keys`. */
    /*
     * A mapping from arbitrary names to lists of mappings with fixed keys, as in the middleware
     * section.
     */
    REGISTRY_TYPE_MAP_OF_STRUCT_LISTS,
    /* A section that selects a plugin (storage or auth); validated in registry_section.c. */
    REGISTRY_TYPE_PLUGIN_SECTION,
};

/* Identifies the config.yml settings whose values regha extracts during validation. */
enum registry_setting_id {
    REGISTRY_SETTING_NONE,
    REGISTRY_SETTING_STORAGE,
    REGISTRY_SETTING_AUTH,
    REGISTRY_SETTING_LOG_FORMATTER,
    REGISTRY_SETTING_HTTP_ADDR,
    REGISTRY_SETTING_HTTP_NET,
    REGISTRY_SETTING_HTTP_HOST,
    REGISTRY_SETTING_HTTP_PREFIX,
    REGISTRY_SETTING_HTTP_SECRET,
    REGISTRY_SETTING_HTTP_HEADERS,
    REGISTRY_SETTING_DRAIN_TIMEOUT,
    REGISTRY_SETTING_HTTP2_DISABLED,
    REGISTRY_SETTING_TLS_CERTIFICATE,
    REGISTRY_SETTING_TLS_KEY,
    REGISTRY_SETTING_CLIENT_CA,
    REGISTRY_SETTING_MINIMUM_TLS,
    REGISTRY_SETTING_CIPHER_SUITE,
    REGISTRY_SETTING_LETSENCRYPT_CACHE,
    REGISTRY_SETTING_LETSENCRYPT_HOST, /* A host name for which Let's Encrypt issues a certificate. */
    REGISTRY_SETTING_DEBUG_ADDR,
    REGISTRY_SETTING_NOTIFICATION_URL,
    REGISTRY_SETTING_REDIS_ADDR,  /* The setting redis.addr of registry version 2. */
    REGISTRY_SETTING_REDIS_ADDRS, /* The setting redis.addrs of registry version 3. */
    REGISTRY_SETTING_REDIS_USER,
    REGISTRY_SETTING_REDIS_PASSWORD,
    REGISTRY_SETTING_REDIS_DATABASE,
    REGISTRY_SETTING_REDIS_MASTER_NAME,
    REGISTRY_SETTING_REDIS_CERTIFICATE,
    REGISTRY_SETTING_REDIS_TLS_KEY,
    REGISTRY_SETTING_REDIS_ROOT_CAS,
    REGISTRY_SETTING_REDIS_CLIENT_CAS,
    REGISTRY_SETTING_HEALTH_URI,
    REGISTRY_SETTING_HEALTH_ADDR,
    REGISTRY_SETTING_PROXY_REMOTE_URL,
    REGISTRY_SETTING_SIGNING_KEY,
    REGISTRY_SETTING_MIDDLEWARE,
    REGISTRY_SETTING_COUNT,
};

struct registry_schema_key {
    const char *name; /* NULL terminates the table. */
    enum registry_value_type type;
    uint8_t registry_version_mask;
    enum registry_setting_id setting_id;
    const struct registry_schema_key *child_keys;
    const char *allowed_values; /* Allowed values, separated by spaces. */
};

const struct registry_schema_key *registry_schema_get_top_level_keys(void);

#endif
