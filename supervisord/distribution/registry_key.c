/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/distribution/registry_key.h"

#include <stddef.h>

#define KEY(versions, name, kind, meaning)                                                         \
    {                                                                                              \
        name, REGISTRY_##kind, REGISTRY_##versions, REGISTRY_MEANS_##meaning, NULL, NULL           \
    }
#define GROUP(versions, name, members)                                                             \
    {                                                                                              \
        name, REGISTRY_GROUP, REGISTRY_##versions, 0, members, NULL                                \
    }
#define GROUPS(versions, name, members)                                                            \
    {                                                                                              \
        name, REGISTRY_GROUPS, REGISTRY_##versions, 0, members, NULL                               \
    }
#define CHOICE(versions, name, kind, choices)                                                      \
    {                                                                                              \
        name, REGISTRY_##kind, REGISTRY_##versions, 0, NULL, choices                               \
    }
#define END                                                                                        \
    {                                                                                              \
        NULL, 0, 0, 0, NULL, NULL                                                                  \
    }

#define LEVELS "error warn info debug"

static const struct registry_key disabled_flag_keys[] = {KEY(ANY, "disabled", FLAG, NOTHING), END};
static const struct registry_key enabled_flag_keys[] = {KEY(3, "enabled", FLAG, NOTHING), END};

static const struct registry_key smtp[] = {
    KEY(ANY, "addr", TEXT, NOTHING),
    KEY(ANY, "username", TEXT, NOTHING),
    KEY(ANY, "password", TEXT, NOTHING),
    KEY(ANY, "insecure", FLAG, NOTHING),
    END,
};

static const struct registry_key mail[] = {
    GROUP(ANY, "smtp", smtp),
    KEY(ANY, "from", TEXT, NOTHING),
    KEY(ANY, "to", TEXTS, NOTHING),
    END,
};

static const struct registry_key hooks[] = {
    KEY(ANY, "disabled", FLAG, NOTHING),
    KEY(ANY, "type", TEXT, NOTHING),
    KEY(ANY, "levels", TEXTS, NOTHING),
    GROUP(ANY, "options", mail),
    END,
};

static const struct registry_key logging[] = {
    GROUP(ANY, "accesslog", disabled_flag_keys),
    CHOICE(ANY, "level", CHOICE, LEVELS),
    KEY(ANY, "formatter", TEXT, FORMATTER),
    KEY(ANY, "fields", OPTIONS, NOTHING),
    GROUPS(ANY, "hooks", hooks),
    KEY(3, "reportcaller", FLAG, NOTHING),
    END,
};

static const struct registry_key middleware[] = {
    KEY(ANY, "name", TEXT, NOTHING),
    KEY(ANY, "disabled", FLAG, NOTHING),
    KEY(ANY, "options", OPTIONS, NOTHING),
    END,
};

static const struct registry_key letsencrypt[] = {
    KEY(ANY, "cachefile", TEXT, CACHE_FILE),
    KEY(ANY, "email", TEXT, NOTHING),
    KEY(ANY, "hosts", TEXTS, LETSENCRYPT_HOST),
    KEY(3, "directoryurl", TEXT, NOTHING),
    END,
};

static const struct registry_key tls[] = {
    KEY(ANY, "certificate", TEXT, CERTIFICATE),
    KEY(ANY, "key", TEXT, KEY),
    KEY(ANY, "clientcas", TEXTS, CLIENT_CA),
    CHOICE(3, "clientauth", EXACT_CHOICE,
           "request-client-cert require-any-client-cert verify-client-cert-if-given "
           "require-and-verify-client-cert"),
    KEY(ANY, "minimumtls", TEXT, MINIMUM_TLS),
    KEY(ANY, "ciphersuites", TEXTS, CIPHER),
    GROUP(ANY, "letsencrypt", letsencrypt),
    END,
};

static const struct registry_key prometheus[] = {
    KEY(ANY, "enabled", FLAG, NOTHING),
    KEY(ANY, "path", TEXT, NOTHING),
    END,
};

static const struct registry_key debug[] = {
    KEY(ANY, "addr", TEXT, DEBUG),
    GROUP(ANY, "prometheus", prometheus),
    END,
};

static const struct registry_key http[] = {
    KEY(ANY, "addr", TEXT, ADDR),
    KEY(ANY, "net", TEXT, NET),
    KEY(ANY, "host", TEXT, HOST),
    KEY(ANY, "prefix", TEXT, PREFIX),
    KEY(ANY, "secret", TEXT, SECRET),
    KEY(ANY, "relativeurls", FLAG, NOTHING),
    KEY(ANY, "draintimeout", DURATION, DRAIN),
    GROUP(ANY, "tls", tls),
    KEY(ANY, "headers", HEADERS, NOTHING),
    GROUP(ANY, "debug", debug),
    GROUP(ANY, "http2", disabled_flag_keys),
    GROUP(3, "h2c", enabled_flag_keys),
    END,
};

static const struct registry_key ignore_keys[] = {
    KEY(ANY, "mediatypes", TEXTS, NOTHING),
    KEY(ANY, "actions", TEXTS, NOTHING),
    END,
};

static const struct registry_key endpoints[] = {
    KEY(ANY, "name", TEXT, NOTHING),         KEY(ANY, "disabled", FLAG, NOTHING),
    KEY(ANY, "url", TEXT, NOTIFICATION_URL), KEY(ANY, "headers", HEADERS, NOTHING),
    KEY(ANY, "timeout", DURATION, NOTHING),  KEY(ANY, "threshold", NUMBER, NOTHING),
    KEY(ANY, "backoff", DURATION, NOTHING),  KEY(ANY, "ignoredmediatypes", TEXTS, NOTHING),
    GROUP(ANY, "ignore", ignore_keys),       END,
};

static const struct registry_key events[] = {KEY(ANY, "includereferences", FLAG, NOTHING), END};

static const struct registry_key notifications[] = {
    GROUP(ANY, "events", events),
    GROUPS(ANY, "endpoints", endpoints),
    END,
};

static const struct registry_key pool[] = {
    KEY(2, "maxidle", NUMBER, NOTHING),
    KEY(2, "maxactive", NUMBER, NOTHING),
    KEY(2, "idletimeout", DURATION, NOTHING),
    END,
};

static const struct registry_key redis_tls[] = {
    KEY(3, "certificate", TEXT, REDIS_CERTIFICATE),
    KEY(3, "key", TEXT, REDIS_KEY),
    KEY(3, "rootcas", TEXTS, REDIS_CA),
    KEY(3, "clientcas", TEXTS, REDIS_OLD_CA), /* The name of rootcas before version 3.1. */
    END,
};

static const struct registry_key redis[] = {
    KEY(2, "addr", TEXT, REDIS),
    KEY(3, "addrs", TEXTS, REDIS_ADDRS),
    KEY(ANY, "password", TEXT, REDIS_PASSWORD),
    KEY(ANY, "db", NUMBER, REDIS_DATABASE),
    KEY(ANY, "dialtimeout", DURATION, NOTHING),
    KEY(ANY, "readtimeout", DURATION, NOTHING),
    KEY(ANY, "writetimeout", DURATION, NOTHING),
    GROUP(2, "pool", pool),
    GROUP(3, "tls", redis_tls),
    KEY(3, "clientname", TEXT, NOTHING),
    KEY(3, "protocol", NUMBER, NOTHING),
    KEY(3, "username", TEXT, REDIS_USER),
    KEY(3, "sentinelusername", TEXT, NOTHING),
    KEY(3, "sentinelpassword", TEXT, NOTHING),
    KEY(3, "maxretries", NUMBER, NOTHING),
    KEY(3, "minretrybackoff", DURATION, NOTHING),
    KEY(3, "maxretrybackoff", DURATION, NOTHING),
    KEY(3, "contexttimeoutenabled", FLAG, NOTHING),
    KEY(3, "poolfifo", FLAG, NOTHING),
    KEY(3, "poolsize", NUMBER, NOTHING),
    KEY(3, "pooltimeout", DURATION, NOTHING),
    KEY(3, "minidleconns", NUMBER, NOTHING),
    KEY(3, "maxidleconns", NUMBER, NOTHING),
    KEY(3, "maxactiveconns", NUMBER, NOTHING),
    KEY(3, "connmaxidletime", DURATION, NOTHING),
    KEY(3, "connmaxlifetime", DURATION, NOTHING),
    KEY(3, "maxredirects", NUMBER, NOTHING),
    KEY(3, "readonly", FLAG, NOTHING),
    KEY(3, "routebylatency", FLAG, NOTHING),
    KEY(3, "routerandomly", FLAG, NOTHING),
    KEY(3, "mastername", TEXT, REDIS_MASTER),
    KEY(3, "disableidentity", FLAG, NOTHING),
    KEY(3, "identitysuffix", TEXT, NOTHING),
    KEY(3, "unstableresp3", FLAG, NOTHING),
    END,
};

static const struct registry_key storage_check[] = {
    KEY(ANY, "enabled", FLAG, NOTHING),
    KEY(ANY, "interval", DURATION, NOTHING),
    KEY(ANY, "threshold", NUMBER, NOTHING),
    END,
};

static const struct registry_key file_checks[] = {
    KEY(ANY, "interval", DURATION, NOTHING),
    KEY(ANY, "file", TEXT, NOTHING),
    KEY(ANY, "threshold", NUMBER, NOTHING),
    END,
};

static const struct registry_key http_checks[] = {
    KEY(ANY, "timeout", DURATION, NOTHING),
    KEY(ANY, "statuscode", NUMBER, NOTHING),
    KEY(ANY, "interval", DURATION, NOTHING),
    KEY(ANY, "uri", TEXT, HEALTH_URI),
    KEY(ANY, "headers", HEADERS, NOTHING),
    KEY(ANY, "threshold", NUMBER, NOTHING),
    END,
};

static const struct registry_key tcp_checks[] = {
    KEY(ANY, "timeout", DURATION, NOTHING),
    KEY(ANY, "interval", DURATION, NOTHING),
    KEY(ANY, "addr", TEXT, HEALTH_ADDR),
    KEY(ANY, "threshold", NUMBER, NOTHING),
    END,
};

static const struct registry_key health[] = {
    GROUP(ANY, "storagedriver", storage_check),
    GROUPS(ANY, "file", file_checks),
    GROUPS(ANY, "http", http_checks),
    GROUPS(ANY, "tcp", tcp_checks),
    END,
};

static const struct registry_key catalog[] = {KEY(ANY, "maxentries", NUMBER, NOTHING), END};
static const struct registry_key tags[] = {KEY(3, "maxtags", NUMBER, NOTHING), END};

static const struct registry_key proxy_exec[] = {
    KEY(3, "command", TEXT, NOTHING),
    KEY(3, "lifetime", DURATION, NOTHING),
    END,
};

static const struct registry_key proxy[] = {
    KEY(ANY, "remoteurl", TEXT, REMOTE),
    KEY(ANY, "username", TEXT, NOTHING),
    KEY(ANY, "password", TEXT, NOTHING),
    GROUP(3, "exec", proxy_exec),
    KEY(3, "ttl", DURATION, NOTHING),
    KEY(3, "cachewritetimeout", DURATION, NOTHING),
    END,
};

static const struct registry_key bugsnag[] = {
    KEY(2, "apikey", TEXT, NOTHING),
    KEY(2, "releasestage", TEXT, NOTHING),
    KEY(2, "endpoint", TEXT, NOTHING),
    END,
};

static const struct registry_key newrelic[] = {
    KEY(2, "licensekey", TEXT, NOTHING),
    KEY(2, "name", TEXT, NOTHING),
    KEY(2, "verbose", FLAG, NOTHING),
    END,
};

static const struct registry_key reporting[] = {
    GROUP(2, "bugsnag", bugsnag),
    GROUP(2, "newrelic", newrelic),
    END,
};

static const struct registry_key schema1[] = {
    KEY(2, "signingkeyfile", TEXT, SIGNING_KEY),
    KEY(2, "enabled", FLAG, NOTHING),
    END,
};

static const struct registry_key compatibility[] = {GROUP(2, "schema1", schema1), END};

static const struct registry_key urls[] = {
    KEY(ANY, "allow", TEXTS, NOTHING),
    KEY(ANY, "deny", TEXTS, NOTHING),
    END,
};

static const struct registry_key platforms[] = {
    KEY(3, "architecture", TEXT, NOTHING),
    KEY(3, "os", TEXT, NOTHING),
    END,
};

static const struct registry_key indexes[] = {
    CHOICE(3, "platforms", CHOICE, "all none list"),
    GROUPS(3, "platformlist", platforms),
    END,
};

static const struct registry_key manifests[] = {
    GROUP(ANY, "urls", urls),
    GROUP(3, "indexes", indexes),
    END,
};

static const struct registry_key validation[] = {
    KEY(ANY, "enabled", FLAG, NOTHING),
    KEY(ANY, "disabled", FLAG, NOTHING),
    GROUP(ANY, "manifests", manifests),
    END,
};

static const struct registry_key repository[] = {KEY(ANY, "classes", TEXTS, NOTHING), END};
static const struct registry_key policy[] = {GROUP(ANY, "repository", repository), END};

static const struct registry_key root[] = {
    CHOICE(ANY, "version", EXACT_CHOICE, "0.1"),
    GROUP(ANY, "log", logging),
    CHOICE(ANY, "loglevel", CHOICE, LEVELS),
    KEY(ANY, "storage", SECTION, STORAGE),
    KEY(ANY, "auth", SECTION, AUTH),
    {"middleware", REGISTRY_LISTS, REGISTRY_ANY, REGISTRY_MEANS_MIDDLEWARE, middleware, NULL},
    GROUP(2, "reporting", reporting),
    GROUP(ANY, "http", http),
    GROUP(ANY, "notifications", notifications),
    GROUP(ANY, "redis", redis),
    GROUP(ANY, "health", health),
    GROUP(ANY, "catalog", catalog),
    GROUP(3, "tags", tags),
    GROUP(ANY, "proxy", proxy),
    GROUP(2, "compatibility", compatibility),
    GROUP(ANY, "validation", validation),
    GROUP(ANY, "policy", policy),
    END,
};

const struct registry_key *registry_key_root(void)
{
    return root;
}
