/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/derive.h"

#include <assert.h>
#include <string.h>

#include "base/macro.h"
#include "base/net/url.h"
#include "supervisord/settings/settings_keys.h"

#define LIVE         "minio"
#define CLUSTER      "cluster"
#define CLUSTER_READ "cluster-read"
#define GATEWAY      "gateway"
#define REDIS        "redis"
#define REDIS_MAX    4 /* of one registry; more are not asked */
#define READ_SUFFIX  "-read"

#define RISE 2
#define FALL 3
/* /v2/ with and without credentials. */
#define API_STATUS_MIN 200
#define API_STATUS_MAX 401

/* The registry whose probes are added. */
struct addition {
    struct derive *derive;
    const struct settings_registry *registry;
    const struct registry_facts *facts;
    const char *store; /* the probe that reads as the registry does; "": none */
};

_Static_assert(sizeof(((struct registry_facts *)0)->server_name) == PROBE_HOST_BYTES,
               "a registry's name is one to ask for");

/* Where the storage is, seen from this node. */
enum place {
    PLACE_HERE,    /* loopback, or this node's own address */
    PLACE_VIRTUAL, /* an address that a virtual router of ours holds */
    PLACE_FAR,
};

static void read_name(const struct settings_registry *registry, char name[PROBE_NAME_BYTES])
{
    const int room = (int)(PROBE_NAME_BYTES - sizeof(READ_SUFFIX));

    memset(name, 0, PROBE_NAME_BYTES);
    snprintf(name, PROBE_NAME_BYTES, "%.*s%s", room, registry->params.name, READ_SUFFIX);
}

/* The probes of a second endpoint are called minio2 and so on. */
static bool is_storage_name(const char *name)
{
    static const char *const bases[] = {
        LIVE, CLUSTER, CLUSTER_READ, REDIS, DERIVE_BUCKET, DERIVE_BUCKET_WRITE, DERIVE_FOLDER};

    for (size_t at = 0; at < ARRAY_SIZE(bases); at++) {
        const size_t length_bytes = strlen(bases[at]);
        if (strncmp(name, bases[at], length_bytes) == 0 &&
            name[length_bytes + strspn(name + length_bytes, "0123456789")] == '\0')
            return true;
    }
    return false;
}

bool derive_probes_may_come(const struct settings *settings, const char *name)
{
    char own[PROBE_NAME_BYTES];

    for (size_t at = 0; at < settings->registry_count; at++) {
        read_name(&settings->registries[at], own);
        if (!settings->registries[at].facts_known &&
            (strcmp(name, own) == 0 || is_storage_name(name)))
            return true;
    }
    return false;
}

/* As all of them are that ask this node or its storage. */
static struct probe_params *add_to(struct derive *derive, const struct probe_params *probe,
                                   const struct origin *from, const char *because)
{
    struct probe_params *added = derive_take_probe(derive, probe, from, because);

    added->rise = RISE;
    added->fall = FALL;
    derive_note(derive, added, "rise", NULL);
    derive_note(derive, added, "fall", NULL);
    derive_note(derive, added, "scope", "where it asks");
    return added;
}

static struct probe_params *add(const struct addition *addition, const struct probe_params *probe)
{
    static const char configuration[] = "the registry's configuration";
    struct derive *derive = addition->derive;
    const struct origin *registry =
        origin_find(derive->settings->origins, addition->registry, ORIGIN_GROUP);
    struct probe_params *added = add_to(derive, probe, registry, addition->registry->params.config);

    derive_note(derive, added, "name", "its type");
    derive_note(derive, added, "type", configuration);
    derive_note(derive, added, "url", configuration);
    derive_note(derive, added, "tls_verify", configuration);
    if (added->ca_file[0])
        derive_note(derive, added, "ca_file", configuration);
    if (added->type == PROBE_TYPE_MINIO)
        derive_note(derive, added, "check", "its name");
    if (added->credentials[0])
        derive_note(derive, added, "credentials", "the registry's credentials");
    if (added->status_count != 0)
        derive_note(derive, added, "status", "its url");
    if (added->server_name[0])
        derive_note(derive, added, "server_name", configuration);
    if (added->depends[0])
        derive_note(derive, added, "depends", "the storage behind it");
    return added;
}

static enum place find_place(const struct derive *derive, const char *host,
                             struct settings_router **ret_router)
{
    struct address address = {.family = 0};
    char interface[IFNAMSIZ];

    if (address_parse(host, &address) < 0)
        return registry_place_is_loopback(host) ? PLACE_HERE : PLACE_FAR;
    *ret_router = derive_find_router(derive, &address);
    if (*ret_router)
        return PLACE_VIRTUAL;
    if (address_is_loopback(&address) ||
        derive->host->find_address(derive->host->owner, &address, interface) == 0)
        return PLACE_HERE;
    return PLACE_FAR;
}

#define NUMBER_BYTES 11 /* with its end */

/* The name with a number behind it if there is a probe of that name. */
static void name_probe(const struct derive *derive, const char *base, char name[PROBE_NAME_BYTES])
{
    snprintf(name, PROBE_NAME_BYTES, "%s", base);
    for (unsigned number = 2; derive_is_probe(derive, name); number++)
        snprintf(name, PROBE_NAME_BYTES, "%.*s%u", PROBE_NAME_BYTES - NUMBER_BYTES, base, number);
}

/* A router without `requires` of its own gets what is derived for it. */
static void require(struct derive *derive, struct settings_router *router, const char *name)
{
    if (origin_is_written(derive->settings->origins, router->requires))
        return;
    if (router->require_count >= SETTINGS_REQUIRES_MAX) {
        derive_warn(derive, router->params.name, "can require %d probes, and %s is one more",
                    SETTINGS_REQUIRES_MAX, name);
        return;
    }
    snprintf(router->requires[router->require_count++], PROBE_NAME_BYTES, "%s", name);
    derive_note(derive, router, "requires", "what it serves");
}

/* An IPv6 address stands in brackets; port 0: none. */
static void write_url(char url[PROBE_URL_BYTES], const char *scheme, const struct address *address,
                      unsigned port)
{
    const bool is_ipv6 = address->family == AF_INET6;
    char text[ADDRESS_TEXT_BYTES], behind[16] = "";

    if (port != 0)
        snprintf(behind, sizeof(behind), ":%u", port);
    snprintf(url, PROBE_URL_BYTES, "%s://%s%s%s%s", scheme, is_ipv6 ? "[" : "",
             address_format_host(address, text), is_ipv6 ? "]" : "", behind);
}

/* MinIO's own port at this node's address: there it hears its peers, so there it listens. */
static bool point_here(const struct settings *settings, const struct url *endpoint,
                       char url[PROBE_URL_BYTES])
{
    if (settings->self == SETTINGS_NO_NODE)
        return false;
    write_url(url, endpoint->scheme, &settings->nodes[settings->self].address, endpoint->port);
    return true;
}

struct probe_params *derive_probes_bring(struct derive *derive,
                                         const struct settings_registry *registry,
                                         const struct probe_params *probe)
{
    const struct addition addition = {.derive = derive, .registry = registry};
    struct probe_params named = *probe;

    name_probe(derive, probe->name, named.name);
    return add(&addition, &named);
}

/*
 * MinIO's health pages have the same certificate as its S3 API. The requests contain no secret, so
 * without access to the CA file it is better not to verify than to report a working store as down.
 */
static void trust_as_registry(const struct addition *addition, struct probe_params *probe)
{
    const struct settings_host *host = addition->derive->host;
    const char *path = addition->facts->ca_file;
    struct err unused;

    if (path[0] == '\0' || !probe->tls_verify ||
        strncmp(probe->url, "https://", strlen("https://")) != 0)
        return;
    if (path[0] == '/' && strlen(path) < sizeof(probe->ca_file) &&
        (!host->find_file || host->find_file(host->owner, path, &unused) == 0))
        memcpy(probe->ca_file, path, strlen(path) + 1);
    else
        probe->tls_verify = false;
    probe->adds_ca = probe->tls_verify;
}

static void add_live(const struct addition *addition, const struct url *endpoint)
{
    struct derive *derive = addition->derive;
    struct settings *settings = derive->settings;
    struct settings_router *router = NULL;
    const enum place place = find_place(derive, endpoint->host, &router);
    struct probe_params probe = {.type = PROBE_TYPE_MINIO,
                                 .check = PROBE_CHECK_LIVE,
                                 .scope =
                                     place == PLACE_FAR ? PROBE_SCOPE_SHARED : PROBE_SCOPE_LOCAL,
                                 .tls_verify = addition->facts->endpoint_verify};

    snprintf(probe.url, sizeof(probe.url), "%s", addition->facts->endpoint);
    if (place == PLACE_VIRTUAL) {
        if (!point_here(settings, endpoint, probe.url))
            return;
        probe.tls_verify = false; /* the certificate is the virtual address's */
    }
    trust_as_registry(addition, &probe);
    name_probe(derive, LIVE, probe.name);
    const struct probe_params *added = add(addition, &probe);
    if (place == PLACE_VIRTUAL)
        require(derive, router, added->name);
}

static void add_cluster(const struct addition *addition, enum probe_check check, const char *name)
{
    struct probe_params probe = {.type = PROBE_TYPE_MINIO,
                                 .check = (uint8_t)check,
                                 .scope = PROBE_SCOPE_SHARED,
                                 .tls_verify = addition->facts->endpoint_verify};

    snprintf(probe.url, sizeof(probe.url), "%s", addition->facts->endpoint);
    trust_as_registry(addition, &probe);
    name_probe(addition->derive, name, probe.name);
    (void)add(addition, &probe);
}

/* With a redis probe in the file the operator has chosen how Redis is watched. */
static bool is_redis_written(const struct derive *derive)
{
    for (size_t at = 0; at < derive->written_probes; at++)
        if (derive->settings->probes[at].type == PROBE_TYPE_REDIS)
            return true;
    return false;
}

static bool is_asked(const struct settings *settings, const char *url)
{
    for (size_t at = 0; at < settings->probe_count; at++)
        if (strcmp(settings->probes[at].url, url) == 0)
            return true;
    return false;
}

/* As MinIO: at a virtual address it is this node's own that must live for it to be held here. */
static void add_redis(const struct addition *addition, const struct registry_place *redis)
{
    struct derive *derive = addition->derive;
    struct settings_router *router = NULL;
    const enum place place = find_place(derive, redis->host, &router);
    struct url endpoint = {.port = redis->port};
    struct probe_params probe = {.type = PROBE_TYPE_REDIS,
                                 .scope =
                                     place == PLACE_FAR ? PROBE_SCOPE_SHARED : PROBE_SCOPE_LOCAL,
                                 /* Without TLS it is as of all probes. */
                                 .tls_verify = !addition->facts->redis_tls};
    const bool is_ipv6 = strchr(redis->host, ':');

    snprintf(endpoint.scheme, sizeof(endpoint.scheme), "redis%s",
             addition->facts->redis_tls ? "s" : "");
    snprintf(probe.url, sizeof(probe.url), "%s://%s%s%s:%u", endpoint.scheme, is_ipv6 ? "[" : "",
             redis->host, is_ipv6 ? "]" : "", redis->port);
    if ((place == PLACE_VIRTUAL && !point_here(derive->settings, &endpoint, probe.url)) ||
        redis->port == 0 || is_asked(derive->settings, probe.url))
        return;
    name_probe(derive, REDIS, probe.name);
    const struct probe_params *added = add(addition, &probe);
    if (place == PLACE_VIRTUAL)
        require(derive, router, added->name);
}

static void add_redises(const struct addition *addition)
{
    const struct registry_facts *facts = addition->facts;
    size_t count = 0;

    if (is_redis_written(addition->derive))
        return;
    for (size_t at = 0; at < facts->place_count && count < REDIS_MAX; at++) {
        if (facts->places[at].kind != REGISTRY_PLACE_REDIS)
            continue;
        add_redis(addition, &facts->places[at]);
        count++;
    }
}

/* A minio probe of that kind, of this endpoint or, with NULL, of any. */
static const struct probe_params *find_minio(const struct settings *settings,
                                             enum probe_check check, const char *url)
{
    for (size_t at = 0; at < settings->probe_count; at++) {
        const struct probe_params *probe = &settings->probes[at];
        if (probe->type == PROBE_TYPE_MINIO && probe->check == check && probe->name[0] &&
            (!url || strcmp(probe->url, url) == 0))
            return probe;
    }
    return NULL;
}

/* With a minio or s3 probe in the file the operator has chosen how the storage is watched. */
static bool is_storage_written(const struct derive *derive)
{
    for (size_t at = 0; at < derive->written_probes; at++)
        if (derive->settings->probes[at].type == PROBE_TYPE_MINIO ||
            derive->settings->probes[at].type == PROBE_TYPE_S3)
            return true;
    return false;
}

static void warn(const struct addition *addition, const char *sentence)
{
    struct derive *derive = addition->derive;
    const char *path = addition->registry->params.config;

    derive_warn(derive, path, "%s %s", path, sentence);
}

static void add_storage(const struct addition *addition)
{
    const char *endpoint = addition->facts->endpoint;
    struct settings_router *router;
    struct url url;

    if (*endpoint == '\0' || is_storage_written(addition->derive) ||
        find_minio(addition->derive->settings, PROBE_CHECK_CLUSTER_READ, endpoint))
        return;
    if (url_parse(endpoint, &url) != URL_OK || url.has_path || url.scheme[0] != 'h') {
        warn(addition, "has a regionendpoint that is not http(s)://host:port, so no probes of the "
                       "storage are derived");
        return;
    }
    /* Health probes use no proxy, and there may be no direct route. The bucket probes remain. */
    if (addition->facts->endpoint_has_proxy &&
        find_place(addition->derive, url.host, &router) == PLACE_FAR)
        return;
    add_live(addition, &url);
    add_cluster(addition, PROBE_CHECK_CLUSTER, CLUSTER);
    add_cluster(addition, PROBE_CHECK_CLUSTER_READ, CLUSTER_READ);
}

static const struct probe_params *find_bucket(const struct settings *settings)
{
    for (size_t at = 0; at < settings->probe_count; at++)
        if (settings->probes[at].type == PROBE_TYPE_S3 && settings->probes[at].name[0])
            return &settings->probes[at];
    return NULL;
}

/* The probe that tells whether a failing read is the storage's fault. */
static const char *storage_behind(const struct addition *addition)
{
    const struct settings *settings = addition->derive->settings;

    if (addition->store[0])
        return addition->store;
    const struct probe_params *probe =
        find_minio(settings, PROBE_CHECK_CLUSTER_READ, addition->facts->endpoint);

    if (addition->facts->endpoint[0] == '\0')
        return "";
    if (!probe)
        probe = find_minio(settings, PROBE_CHECK_CLUSTER_READ, NULL);
    if (!probe)
        probe = find_minio(settings, PROBE_CHECK_CLUSTER, NULL);
    if (!probe)
        probe = find_bucket(settings);
    return probe ? probe->name : "";
}

/* Why a registry with TLS would not answer the read probe; NULL: it does. */
static const char *find_silence(const struct registry_facts *facts)
{
    if (facts->client_certificates)
        return "asks for client certificates, so its probe only connects";
    if (facts->letsencrypt && facts->server_name[0] == '\0')
        return "has neither http.tls.letsencrypt.hosts nor http.host, and answers nobody who asks "
               "for no name, so its probe only connects";
    return NULL;
}

/* The read probe reads a manifest where it can; else it asks for /v2/, or only connects. */
static void choose_read(const struct addition *addition, struct probe_params *probe)
{
    const struct registry_facts *facts = addition->facts;
    const char *scheme = facts->tls ? "https" : "http";
    const bool is_any = facts->host[0] == '\0' || strcmp(facts->host, "0.0.0.0") == 0 ||
                        strcmp(facts->host, "::") == 0;
    const bool is_ipv6 = !is_any && strchr(facts->host, ':');
    const char *silence = find_silence(facts);
    const char *path = "";

    if (facts->tls && !silence)
        memcpy(probe->server_name, facts->server_name, sizeof(probe->server_name));
    if (silence) {
        probe->type = PROBE_TYPE_TCP;
        probe->tls_verify = true; /* as of all that speak no TLS */
        scheme = "tcp";
        warn(addition, silence);
    } else if (facts->is_proxy) {
        probe->type = PROBE_TYPE_HTTP;
        probe->status_count = 1;
        probe->status[0] = (struct probe_status_range){API_STATUS_MIN, API_STATUS_MAX};
        path = "/v2/";
        warn(addition, "is a pull-through cache, so its probe asks for /v2/ and reads nothing");
    } else {
        probe->type = PROBE_TYPE_REGISTRY;
        snprintf(probe->depends, sizeof(probe->depends), "%s", storage_behind(addition));
        memcpy(probe->credentials, addition->registry->credentials, sizeof(probe->credentials));
        if (facts->auth[0] && probe->credentials[0] == '\0')
            warn(addition, "asks for credentials, so its probe sees that it answers, but reads "
                           "nothing (shallow)");
    }
    snprintf(probe->url, sizeof(probe->url), "%s://%s%s%s:%u%s%s", scheme, is_ipv6 ? "[" : "",
             is_any ? "127.0.0.1" : facts->host, is_ipv6 ? "]" : "", facts->port,
             silence ? "" : facts->prefix, path);
}

/* Warn if the registry asks for credentials, and the ready probe in the file has none. */
static void warn_of_shallow(const struct addition *addition)
{
    const struct settings *settings = addition->derive->settings;

    if (addition->facts->auth[0] == '\0')
        return;
    for (size_t at = 0; at < settings->probe_count; at++) {
        const struct probe_params *probe = &settings->probes[at];
        if (strcmp(probe->name, addition->registry->ready) == 0 &&
            probe->type == PROBE_TYPE_REGISTRY && probe->credentials[0] == '\0')
            warn(addition, "asks for credentials, and its ready probe has none, so that one sees "
                           "that it answers, but reads nothing (shallow)");
    }
}

static void add_read(const struct addition *addition, struct settings_registry *registry)
{
    struct derive *derive = addition->derive;
    struct settings *settings = derive->settings;
    /* It asks itself: the certificate is for the virtual address. */
    struct probe_params probe = {.scope = PROBE_SCOPE_LOCAL, .tls_verify = false};

    if (registry->ready[0]) {
        warn_of_shallow(addition);
        return;
    }
    read_name(registry, probe.name);
    if (!derive_is_probe(derive, probe.name)) {
        choose_read(addition, &probe);
        (void)add(addition, &probe);
    }
    memcpy(registry->ready, probe.name, sizeof(registry->ready));
    derive_note(derive, registry, "ready", "its read probe");
    for (size_t at = 0; at < settings->router_count; at++)
        if (strcmp(settings->routers[at].params.name, registry->follows) == 0)
            require(derive, &settings->routers[at], probe.name);
}

void derive_probes_gateway(struct derive *derive)
{
    static const char because[] = "policy.gateway";
    const struct address *gateway = &derive->settings->policy.gateway;
    const struct origin *written = origin_find(derive->settings->origins, gateway, ORIGIN_VALUE);
    struct probe_params probe = {
        .name = GATEWAY, .type = PROBE_TYPE_PING, .scope = PROBE_SCOPE_LOCAL, .tls_verify = true};

    if (gateway->family == 0 || !written || derive_is_probe(derive, GATEWAY))
        return;
    write_url(probe.url, "ping", gateway, 0);
    const struct probe_params *added = add_to(derive, &probe, written, because);
    derive_note(derive, added, "name", because);
    derive_note(derive, added, "type", because);
    derive_note(derive, added, "url", because);
    derive_note(derive, added, "tls_verify", NULL);
}

void derive_probes_add(struct derive *derive, struct settings_registry *registry,
                       const struct registry_facts *facts)
{
    struct addition addition = {derive, registry, facts, ""};

    add_storage(&addition);
    add_redises(&addition);
}

void derive_probes_read(struct derive *derive, struct settings_registry *registry,
                        const struct registry_facts *facts, const char *store)
{
    const struct addition addition = {derive, registry, facts, store};

    add_read(&addition, registry);
}
