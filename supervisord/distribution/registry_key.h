/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * registry_key - the schema of a registry's own configuration, and which of its values regha
 * extracts.
 *
 * Pure: no I/O, clock or global state. One table covers docker-registry 2.8 and Distribution 3.
 * Each key lists the versions that support it, because a registry ignores an unknown key whatever
 * its value. Source: Distribution, configuration/configuration.go of v2.8.2 and v3.1.1.
 */
#ifndef SUPERVISORD_DISTRIBUTION_REGISTRY_KEY_H
#define SUPERVISORD_DISTRIBUTION_REGISTRY_KEY_H

#include <stdint.h>

/* Bit masks of registry versions. */
enum {
    REGISTRY_2 = 1,
    REGISTRY_3 = 2,
    REGISTRY_ANY = REGISTRY_2 | REGISTRY_3,
};

enum registry_kind {
    REGISTRY_TEXT,
    REGISTRY_FLAG,
    REGISTRY_NUMBER,
    REGISTRY_DURATION,     /* A duration such as "30s". A bare number means nanoseconds. */
    REGISTRY_CHOICE,       /* One of `choices`, case-insensitive. */
    REGISTRY_EXACT_CHOICE, /* One of `choices`, case-sensitive. */
    REGISTRY_TEXTS,        /* A list of strings. */
    REGISTRY_HEADERS,      /* A mapping from names to lists of strings. */
    REGISTRY_OPTIONS,      /* A free-form mapping that is validated elsewhere. */
    REGISTRY_GROUP,        /* A mapping with the keys in `members`. */
    REGISTRY_GROUPS,       /* A list of groups. */
    REGISTRY_LISTS,        /* A mapping from names to lists of groups. */
    REGISTRY_SECTION,      /* Validated by distribution/registry_section. */
};

/* Tags the config.yml settings whose values regha extracts during validation. */
enum registry_meaning {
    REGISTRY_MEANS_NOTHING,
    REGISTRY_MEANS_STORAGE,
    REGISTRY_MEANS_AUTH,
    REGISTRY_MEANS_FORMATTER,
    REGISTRY_MEANS_ADDR,
    REGISTRY_MEANS_NET,
    REGISTRY_MEANS_HOST,
    REGISTRY_MEANS_PREFIX,
    REGISTRY_MEANS_SECRET,
    REGISTRY_MEANS_DRAIN,
    REGISTRY_MEANS_CERTIFICATE,
    REGISTRY_MEANS_KEY,
    REGISTRY_MEANS_CLIENT_CA,
    REGISTRY_MEANS_MINIMUM_TLS,
    REGISTRY_MEANS_CIPHER,
    REGISTRY_MEANS_CACHE_FILE,
    REGISTRY_MEANS_LETSENCRYPT_HOST, /* A host name for which Let's Encrypt issues a certificate. */
    REGISTRY_MEANS_DEBUG,
    REGISTRY_MEANS_NOTIFICATION_URL,
    REGISTRY_MEANS_REDIS,       /* redis.addr in version 2. */
    REGISTRY_MEANS_REDIS_ADDRS, /* redis.addrs in version 3. */
    REGISTRY_MEANS_REDIS_USER,
    REGISTRY_MEANS_REDIS_PASSWORD,
    REGISTRY_MEANS_REDIS_DATABASE,
    REGISTRY_MEANS_REDIS_MASTER,
    REGISTRY_MEANS_REDIS_CERTIFICATE,
    REGISTRY_MEANS_REDIS_KEY,
    REGISTRY_MEANS_REDIS_CA,
    REGISTRY_MEANS_REDIS_OLD_CA,
    REGISTRY_MEANS_HEALTH_URI,
    REGISTRY_MEANS_HEALTH_ADDR,
    REGISTRY_MEANS_REMOTE,
    REGISTRY_MEANS_SIGNING_KEY,
    REGISTRY_MEANS_MIDDLEWARE,
    REGISTRY_MEANING_COUNT,
};

struct registry_key {
    const char *name; /* NULL terminates the table. */
    enum registry_kind kind;
    uint8_t versions;
    enum registry_meaning meaning;
    const struct registry_key *members;
    const char *choices; /* Allowed values, separated by spaces. */
};

const struct registry_key *registry_key_root(void);

#endif
