/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * registry_key - the keys of a registry's own configuration, and what regha wants to know of them.
 *
 * Pure. One table for docker-registry 2.8 and Distribution 3, each key with the versions that know
 * it: a registry passes over a key that it does not know, whatever its value is. Source:
 * Distribution, configuration/configuration.go of v2.8.2 and v3.1.1.
 */
#ifndef SUPERVISORD_DISTRIBUTION_REGISTRY_KEY_H
#define SUPERVISORD_DISTRIBUTION_REGISTRY_KEY_H

#include <stdint.h>

/* Sets of versions. */
enum {
    REGISTRY_2 = 1,
    REGISTRY_3 = 2,
    REGISTRY_ANY = REGISTRY_2 | REGISTRY_3,
};

enum registry_kind {
    REGISTRY_TEXT,
    REGISTRY_FLAG,
    REGISTRY_NUMBER,
    REGISTRY_DURATION,     /* "30s"; a bare number counts nanoseconds */
    REGISTRY_CHOICE,       /* one of `words`, in capitals or not */
    REGISTRY_EXACT_CHOICE, /* one of `words` as it stands */
    REGISTRY_TEXTS,        /* a list of them */
    REGISTRY_HEADERS,      /* names, each with a list of texts */
    REGISTRY_OPTIONS,      /* names and values that somebody else judges */
    REGISTRY_GROUP,        /* `members` */
    REGISTRY_GROUPS,       /* a list of groups */
    REGISTRY_LISTS,        /* names, each with a list of groups */
    REGISTRY_SECTION,      /* registry_section judges it */
};

/* The values that are kept while a configuration is judged. */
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
    REGISTRY_MEANS_LETSENCRYPT_HOST, /* for which a certificate is got */
    REGISTRY_MEANS_DEBUG,
    REGISTRY_MEANS_NOTIFICATION_URL,
    REGISTRY_MEANS_REDIS,       /* of version 2 */
    REGISTRY_MEANS_REDIS_ADDRS, /* of version 3 */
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
    const char *name; /* NULL: the end of the table */
    enum registry_kind kind;
    uint8_t versions;
    enum registry_meaning meaning;
    const struct registry_key *members;
    const char *choices; /* separated by blanks */
};

const struct registry_key *registry_key_root(void);

#endif
