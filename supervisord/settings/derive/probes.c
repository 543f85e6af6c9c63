/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/derive/defaults.h"

#include <assert.h>
#include <string.h>

#include "base/macro.h"
#include "base/net/issuer_names.h"
#include "base/net/url.h"
#include "base/strbuf.h"

#define STORE_HEALTH_PROBE_NAME       "store"
#define MINIO_LIVENESS_PROBE_NAME     "minio"
#define MINIO_CLUSTER_PROBE_NAME      "cluster"
#define MINIO_CLUSTER_READ_PROBE_NAME "cluster-read"
#define MINIO_QUORUM_PROBE_NAME       "quorum"
#define MINIO_QUORUM_READ_PROBE_NAME  "quorum-read"
#define UPSTREAM_PROBE_NAME           "upstream"
#define GATEWAY_PROBE_NAME            "gateway"
#define TOKEN_PROBE_NAME              "token"
#define REDIS_PROBE_NAME              "redis"
/* Maximum number of Redis servers that are probed per registry. */
#define REDIS_PROBES_MAX       4
#define READ_PROBE_NAME_SUFFIX "-read"

#define UPSTREAM_PROBE_INTERVAL_NS (10 * NS_PER_S)
#define UPSTREAM_PROBE_TIMEOUT_NS  (5 * NS_PER_S)

#define QUORUM_PROBE_INTERVAL_NS NS_PER_S
/* A failover also needs the success of a peer, so a third failure would only add time. */
#define QUORUM_PROBE_FALL_COUNT 2

#define DEFAULT_RISE_COUNT 2
#define DEFAULT_FALL_COUNT 3
/* /v2/ returns 200, or 401 if it requires credentials. */
#define V2_API_HTTP_STATUS_MIN 200
#define V2_API_HTTP_STATUS_MAX 401
/* A token server may answer "/" in any way, but 502 and above come from a proxy without a server. */
#define TOKEN_SERVER_HTTP_STATUS_MIN 200
#define TOKEN_SERVER_HTTP_STATUS_MAX 501

/* The registry for which probes are being added. */
struct registry_probe_context {
    struct defaults_context *defaults;
    const struct settings_registry *registry;
    const struct registry_config_info *info;
    /* Name of the probe that reads the storage as the registry does, or "". */
    const char *storage_probe;
};

static_assert(sizeof(((struct registry_config_info *)0)->tls_server_name) == PROBE_HOST_BYTES,
              "a registry's name is one to ask for");

/* Where a backend server is, relative to this node. */
enum server_location {
    SERVER_ON_THIS_NODE, /* Loopback, or one of this node's addresses. */
    SERVER_AT_VIP,       /* An address of one of our virtual routers. */
    SERVER_ON_OTHER_HOST,
};

static void format_read_probe_name(const struct settings_registry *registry,
                                   char name[PROBE_NAME_BYTES])
{
    const int name_max = (int)(PROBE_NAME_BYTES - sizeof(READ_PROBE_NAME_SUFFIX));

    memset(name, 0, PROBE_NAME_BYTES);
    snprintf(name, PROBE_NAME_BYTES, "%.*s%s", name_max, registry->params.name,
             READ_PROBE_NAME_SUFFIX);
}

/*
 * Whether `name` is that of an automatically generated storage or Redis probe. A number may follow,
 * as in "minio2".
 */
static bool is_storage_or_redis_probe_name(const char *name)
{
    static const char *const base_names[] = {
        MINIO_LIVENESS_PROBE_NAME, MINIO_CLUSTER_PROBE_NAME, MINIO_CLUSTER_READ_PROBE_NAME,
        REDIS_PROBE_NAME,          BUCKET_READ_PROBE_NAME,   BUCKET_WRITE_PROBE_NAME,
        STORAGE_DIR_PROBE_NAME,    STORE_HEALTH_PROBE_NAME,  UPSTREAM_PROBE_NAME,
        TOKEN_PROBE_NAME,          MINIO_QUORUM_PROBE_NAME,  MINIO_QUORUM_READ_PROBE_NAME};

    for (size_t i = 0; i < ARRAY_SIZE(base_names); i++) {
        const size_t length_bytes = strlen(base_names[i]);
        if (strncmp(name, base_names[i], length_bytes) == 0 &&
            name[length_bytes + strspn(name + length_bytes, "0123456789")] == '\0')
            return true;
    }
    return false;
}

bool settings_probes_may_be_added_later(const struct settings *settings, const char *name)
{
    char read_probe_name[PROBE_NAME_BYTES];

    for (size_t i = 0; i < settings->registry_count; i++) {
        format_read_probe_name(&settings->registries[i], read_probe_name);
        if (!settings->registries[i].is_config_parsed &&
            (strcmp(name, read_probe_name) == 0 || is_storage_or_redis_probe_name(name)))
            return true;
    }
    return false;
}

/* Appends a generated probe with the default rise and fall counts. */
static struct probe_params *append_probe_with_defaults(struct defaults_context *defaults,
                                                       const struct probe_params *probe,
                                                       const struct value_origin *origin,
                                                       const char *computed_from)
{
    struct probe_params *added_probe =
        defaults_append_probe(defaults, probe, origin, computed_from);

    added_probe->rise = DEFAULT_RISE_COUNT;
    added_probe->fall = DEFAULT_FALL_COUNT;
    defaults_record_origin(defaults, added_probe, "rise", NULL);
    defaults_record_origin(defaults, added_probe, "fall", NULL);
    defaults_record_origin(defaults, added_probe, "scope", "the probe's target");
    return added_probe;
}

#define NUMERIC_SUFFIX_BYTES 11 /* A decimal number, including the NUL. */

struct probe_params *settings_probes_add_for_registry(struct defaults_context *defaults,
                                                      const struct settings_registry *registry,
                                                      const struct probe_params *probe)
{
    static const char origin_description[] = "the registry's config.yml";
    const struct value_origin *origin =
        value_origin_find(defaults->settings->origins, registry, VALUE_ORIGIN_OF_GROUP);
    struct probe_params renamed = *probe;

    for (unsigned number = 2; settings_find_probe(defaults->settings, renamed.name); number++)
        snprintf(renamed.name, sizeof(renamed.name), "%.*s%u",
                 PROBE_NAME_BYTES - NUMERIC_SUFFIX_BYTES, probe->name, number);
    struct probe_params *added_probe =
        append_probe_with_defaults(defaults, &renamed, origin, registry->params.config_path);

    defaults_record_origin(defaults, added_probe, "name", "the probe's type");
    defaults_record_origin(defaults, added_probe, "type", origin_description);
    defaults_record_origin(defaults, added_probe, "url", origin_description);
    defaults_record_origin(defaults, added_probe, "tls_verify", origin_description);
    if (added_probe->ca_file[0])
        defaults_record_origin(defaults, added_probe, "ca_file", origin_description);
    if (added_probe->type == PROBE_TYPE_MINIO)
        defaults_record_origin(defaults, added_probe, "check", "the probe's name");
    if (added_probe->credential_name[0])
        defaults_record_origin(defaults, added_probe, "credentials", "the registry's credentials");
    if (added_probe->status_range_count != 0)
        defaults_record_origin(defaults, added_probe, "status", "the probe's url");
    if (added_probe->server_name[0])
        defaults_record_origin(defaults, added_probe, "server_name", origin_description);
    if (added_probe->storage_probe_name[0])
        defaults_record_origin(defaults, added_probe, "depends", "the registry's storage");
    return added_probe;
}

static struct probe_params *add_registry_probe(const struct registry_probe_context *context,
                                               const struct probe_params *probe)
{
    return settings_probes_add_for_registry(context->defaults, context->registry, probe);
}

static enum server_location classify_server_location(const struct defaults_context *defaults,
                                                     const char *host,
                                                     struct settings_router **ret_router)
{
    struct address address = {.family = 0};
    char interface[IFNAMSIZ];

    if (address_parse(host, &address) < 0)
        return registry_endpoint_is_loopback(host) ? SERVER_ON_THIS_NODE : SERVER_ON_OTHER_HOST;
    *ret_router = defaults_find_router_by_vip(defaults, &address);
    if (*ret_router)
        return SERVER_AT_VIP;
    if (address_is_loopback(&address) ||
        defaults->host->find_interface_by_address(defaults->host->owner, &address, interface) == 0)
        return SERVER_ON_THIS_NODE;
    return SERVER_ON_OTHER_HOST;
}

void settings_probes_require(struct defaults_context *defaults, struct settings_router *router,
                             const char *name)
{
    if (defaults_is_probe_required(router, name))
        return;
    if (router->required_probe_count >= SETTINGS_REQUIRED_PROBES_MAX) {
        report_config_warning(
            defaults, router->params.name,
            "can require at most %d probes, so probe \"%s\" is left out and its failure does "
            "not move the VIP",
            SETTINGS_REQUIRED_PROBES_MAX, name);
        return;
    }
    snprintf(router->required_probes[router->required_probe_count++], PROBE_NAME_BYTES, "%s", name);
    if (!value_origin_is_set_in_file(defaults->settings->origins, router->required_probes))
        defaults_record_origin(defaults, router, "requires",
                               "the probes of the services on this virtual router's VIPs");
}

/* Adds the probe to the virtual router's required probes, unless regha.conf excludes it. */
static void add_required_probe(struct defaults_context *defaults, struct settings_router *router,
                               const char *name)
{
    if (router->requires_derived_probes)
        settings_probes_require(defaults, router, name);
}

static void format_url(char url[PROBE_URL_BYTES], const char *scheme, const char *host,
                       uint16_t port)
{
    snprintf(url, PROBE_URL_BYTES, "%s://%s", scheme, url_format_authority(host, port).text);
}

/*
 * Builds a URL from this node's address and the port of `endpoint`. MinIO is known to listen on the
 * node's address, because its peers connect there.
 */
static bool format_local_node_url(const struct settings *settings, const struct url *endpoint,
                                  char url[PROBE_URL_BYTES])
{
    const struct settings_node *node = settings_get_local_node(settings);
    char host[ADDRESS_TEXT_BYTES];

    if (node)
        format_url(url, endpoint->scheme, address_format_host(&node->address, host),
                   endpoint->port);
    return node != NULL;
}

/*
 * Makes a storage health probe trust the CA file that the registry uses for S3. If that file is
 * unreadable, disables certificate verification. The health requests contain no secret, and a
 * working storage must not be reported as down.
 */
static void use_registry_ca_file(const struct registry_probe_context *context,
                                 struct probe_params *probe)
{
    const struct settings_host_ops *host = context->defaults->host;
    const char *path = context->info->ca_file;
    struct err ignored_err;

    if (path[0] == '\0' || !probe->tls_verify ||
        strncmp(probe->url, "https://", strlen("https://")) != 0)
        return;
    if (path[0] == '/' && strlen(path) < sizeof(probe->ca_file) &&
        (!host->check_file_readable ||
         host->check_file_readable(host->owner, path, &ignored_err) == 0))
        memcpy(probe->ca_file, path, strlen(path) + 1);
    else
        probe->tls_verify = false;
    probe->also_trust_system_cas = probe->tls_verify;
}

/* Adds a cluster check of the server that `liveness_probe` addresses; see world/own_server.h. */
static void add_minio_quorum_probe(const struct registry_probe_context *context,
                                   const struct probe_params *liveness_probe,
                                   enum probe_minio_check check, const char *name)
{
    struct probe_params probe = *liveness_probe;

    memset(probe.name, 0, sizeof(probe.name));
    snprintf(probe.name, sizeof(probe.name), "%s", name);
    probe.minio_check = (uint8_t)check;
    probe.interval_ns = QUORUM_PROBE_INTERVAL_NS;
    struct probe_params *added_probe = add_registry_probe(context, &probe);

    added_probe->fall = QUORUM_PROBE_FALL_COUNT;
    defaults_record_origin(context->defaults, added_probe, "interval", "the probe's name");
    defaults_record_origin(context->defaults, added_probe, "fall", "the probe's name");
}

static void add_minio_server_probes(const struct registry_probe_context *context,
                                    const struct url *endpoint)
{
    struct defaults_context *defaults = context->defaults;
    struct settings *settings = defaults->settings;
    struct settings_router *router = NULL;
    const enum server_location location =
        classify_server_location(defaults, endpoint->host, &router);
    struct probe_params probe = {.name = MINIO_LIVENESS_PROBE_NAME,
                                 .type = PROBE_TYPE_MINIO,
                                 .minio_check = PROBE_MINIO_CHECK_LIVE,
                                 .failure_scope = location == SERVER_ON_OTHER_HOST
                                                      ? PROBE_FAILURE_SCOPE_SHARED
                                                      : PROBE_FAILURE_SCOPE_LOCAL,
                                 .tls_verify = context->info->s3_tls_verify};

    snprintf(probe.url, sizeof(probe.url), "%s", context->info->s3_url);
    if (location == SERVER_AT_VIP) {
        if (!format_local_node_url(settings, endpoint, probe.url))
            return;
        /* The probe uses the node's address, but the certificate is issued for the VIP. */
        probe.tls_verify = false;
    }
    use_registry_ca_file(context, &probe);
    const struct probe_params *added_probe = add_registry_probe(context, &probe);
    if (location != SERVER_AT_VIP)
        return;
    add_required_probe(defaults, router, added_probe->name);
    /* All other storage probes reach only the Active node's server. */
    add_minio_quorum_probe(context, &probe, PROBE_MINIO_CHECK_CLUSTER, MINIO_QUORUM_PROBE_NAME);
    add_minio_quorum_probe(context, &probe, PROBE_MINIO_CHECK_CLUSTER_READ,
                           MINIO_QUORUM_READ_PROBE_NAME);
}

static void add_minio_cluster_probe(const struct registry_probe_context *context,
                                    enum probe_minio_check check, const char *name)
{
    struct probe_params probe = {.type = PROBE_TYPE_MINIO,
                                 .minio_check = (uint8_t)check,
                                 .failure_scope = PROBE_FAILURE_SCOPE_SHARED,
                                 .tls_verify = context->info->s3_tls_verify};

    snprintf(probe.url, sizeof(probe.url), "%s", context->info->s3_url);
    use_registry_ca_file(context, &probe);
    snprintf(probe.name, sizeof(probe.name), "%s", name);
    (void)add_registry_probe(context, &probe);
}

static const struct probe_params *find_probe_by_url(const struct settings *settings,
                                                    const char *url)
{
    for (size_t i = 0; i < settings->probe_count; i++)
        if (strcmp(settings->probes[i].url, url) == 0)
            return &settings->probes[i];
    return NULL;
}

/*
 * Adds a probe for a Redis server. If Redis is reached at a virtual address, this node may take
 * that address only while its local Redis is up.
 */
static void add_redis_probe(const struct registry_probe_context *context,
                            const struct registry_endpoint *redis)
{
    struct defaults_context *defaults = context->defaults;
    struct settings_router *router = NULL;
    const enum server_location location = classify_server_location(defaults, redis->host, &router);
    struct url endpoint = {.port = redis->port};
    struct probe_params probe = {.name = REDIS_PROBE_NAME,
                                 .type = PROBE_TYPE_REDIS,
                                 .failure_scope = location == SERVER_ON_OTHER_HOST
                                                      ? PROBE_FAILURE_SCOPE_SHARED
                                                      : PROBE_FAILURE_SCOPE_LOCAL,
                                 /*
                                  * Skip certificate verification if Redis uses TLS. Without TLS the
                                  * flag has no effect and keeps its default, true.
                                  */
                                 .tls_verify = !context->info->redis_uses_tls};

    snprintf(endpoint.scheme, sizeof(endpoint.scheme), "redis%s",
             context->info->redis_uses_tls ? "s" : "");
    format_url(probe.url, endpoint.scheme, redis->host, redis->port);
    if ((location == SERVER_AT_VIP &&
         !format_local_node_url(defaults->settings, &endpoint, probe.url)) ||
        redis->port == 0 || find_probe_by_url(defaults->settings, probe.url))
        return;
    const struct probe_params *added_probe = add_registry_probe(context, &probe);
    if (location == SERVER_AT_VIP)
        add_required_probe(defaults, router, added_probe->name);
}

static void add_redis_probes(const struct registry_probe_context *context)
{
    const struct registry_config_info *info = context->info;
    size_t count = 0;

    if (defaults_has_configured_probe(context->defaults, PROBE_TYPE_REDIS))
        return;
    for (size_t i = 0; i < info->endpoint_count && count < REDIS_PROBES_MAX; i++) {
        if (info->endpoints[i].kind != REGISTRY_ENDPOINT_REDIS)
            continue;
        add_redis_probe(context, &info->endpoints[i]);
        count++;
    }
}

/*
 * If clients log in at a virtual address, this node may take that address only while its own token
 * server responds. The request contains no secret, so the certificate is not verified.
 */
static void add_token_server_probe(const struct registry_probe_context *context,
                                   const struct registry_endpoint *server)
{
    struct defaults_context *defaults = context->defaults;
    struct settings_router *router = NULL;
    struct url endpoint = {.port = server->port};
    struct probe_params probe = {
        .name = TOKEN_PROBE_NAME,
        .type = PROBE_TYPE_HTTP,
        .failure_scope = PROBE_FAILURE_SCOPE_LOCAL,
        .status_range_count = 1,
        .status_ranges = {{TOKEN_SERVER_HTTP_STATUS_MIN, TOKEN_SERVER_HTTP_STATUS_MAX}}};

    snprintf(endpoint.scheme, sizeof(endpoint.scheme), "http%s",
             context->info->token_server_uses_tls ? "s" : "");
    if (classify_server_location(defaults, server->host, &router) != SERVER_AT_VIP ||
        !format_local_node_url(defaults->settings, &endpoint, probe.url) ||
        find_probe_by_url(defaults->settings, probe.url))
        return;
    add_required_probe(defaults, router, add_registry_probe(context, &probe)->name);
}

/* Clients log in at the VIP, so the probe is required even without `requires_derived`. */
static void add_issuer_probe(const struct registry_probe_context *context)
{
    struct settings_router *router =
        settings_find_router(context->defaults->settings, context->registry->router_name);
    struct probe_params probe = {.name = TOKEN_PROBE_NAME,
                                 .type = PROBE_TYPE_HTTP,
                                 .failure_scope = PROBE_FAILURE_SCOPE_LOCAL,
                                 .status_range_count = 1,
                                 .status_ranges = {{ISSUER_HEALTH_STATUS, ISSUER_HEALTH_STATUS}}};

    snprintf(probe.url, sizeof(probe.url), "http%s://127.0.0.1:%u" ISSUER_HEALTH_PATH,
             context->info->uses_tls ? "s" : "", context->registry->issuer_port);
    const struct probe_params *added_probe = add_registry_probe(context, &probe);
    if (router)
        settings_probes_require(context->defaults, router, added_probe->name);
}

/* The proxy's failure must not fail a node, so the probes log in at the issuer itself. */
static void bypass_proxy(const struct registry_probe_context *context)
{
    struct settings *settings = context->defaults->settings;
    struct url url;

    for (size_t i = 0; i < settings->probe_count; i++) {
        struct probe_params *probe = &settings->probes[i];

        if (probe->type == PROBE_TYPE_REGISTRY && url_parse(probe->url, &url) == URL_OK &&
            url.port == context->info->port)
            probe->issuer_port = context->registry->issuer_port;
    }
}

/* Only a complete pull tests a redirect or the Redis cache, so a registry with either keeps it. */
static void avoid_notifications(const struct registry_probe_context *context)
{
    const struct registry_config_info *info = context->info;
    struct settings *settings = context->defaults->settings;
    struct url url;

    if (!info->has_notifications || info->may_redirect || info->has_redis_cache)
        return;
    for (size_t i = 0; i < settings->probe_count; i++) {
        struct probe_params *probe = &settings->probes[i];

        /* The VIP's probe is derived later, so only the operator can have requested a pull. */
        if (probe->type == PROBE_TYPE_REGISTRY && !probe->test_image_pull &&
            url_parse(probe->url, &url) == URL_OK && url.port == info->port)
            probe->avoids_notifications = true;
    }
}

/* Returns a minio probe with this check and URL. A NULL `url` matches any. */
static const struct probe_params *find_minio_probe(const struct settings *settings,
                                                   enum probe_minio_check check, const char *url)
{
    for (size_t i = 0; i < settings->probe_count; i++) {
        const struct probe_params *probe = &settings->probes[i];
        if (probe->type == PROBE_TYPE_MINIO && probe->minio_check == check && probe->name[0] &&
            (!url || strcmp(probe->url, url) == 0))
            return probe;
    }
    return NULL;
}

static void warn_about_config(const struct registry_probe_context *context, const char *message)
{
    struct defaults_context *defaults = context->defaults;
    const char *path = context->registry->params.config_path;

    report_config_warning(defaults, path, "%s %s", path, message);
}

static void add_minio_probes(const struct registry_probe_context *context)
{
    const char *endpoint = context->info->s3_url;
    struct settings_router *router;
    struct url url;

    if (*endpoint == '\0' || defaults_has_configured_probe(context->defaults, PROBE_TYPE_MINIO) ||
        defaults_has_configured_probe(context->defaults, PROBE_TYPE_S3) ||
        find_minio_probe(context->defaults->settings, PROBE_MINIO_CHECK_CLUSTER_READ, endpoint))
        return;
    if (url_parse(endpoint, &url) != URL_OK || url.has_path || url.scheme[0] != 'h') {
        warn_about_config(
            context, "has a regionendpoint that is not http(s)://host:port, so regha creates no "
                     "storage probes");
        return;
    }
    /*
     * The registry reaches this storage through an HTTP proxy. MinIO health probes cannot use a
     * proxy, so skip them. The S3 bucket probes are still added.
     */
    if (context->info->s3_uses_http_proxy &&
        classify_server_location(context->defaults, url.host, &router) == SERVER_ON_OTHER_HOST)
        return;
    add_minio_server_probes(context, &url);
    add_minio_cluster_probe(context, PROBE_MINIO_CHECK_CLUSTER, MINIO_CLUSTER_PROBE_NAME);
    add_minio_cluster_probe(context, PROBE_MINIO_CHECK_CLUSTER_READ, MINIO_CLUSTER_READ_PROBE_NAME);
}

/* Adds a probe of the store's own health endpoint, unless one has this URL already. */
static void add_health_url_probe(const struct registry_probe_context *context,
                                 const struct store_kind_info *kind)
{
    const struct settings_store *store = &context->registry->store;
    const bool is_garage = kind->health_api == STORE_HEALTH_API_GARAGE;
    struct probe_params probe = {.name = STORE_HEALTH_PROBE_NAME,
                                 .type = is_garage ? PROBE_TYPE_GARAGE : PROBE_TYPE_HTTP,
                                 .failure_scope = PROBE_FAILURE_SCOPE_SHARED,
                                 .tls_verify = context->info->s3_tls_verify};

    if (store->health_url[0] == '\0' ||
        strbuf_format_exact(probe.url, sizeof(probe.url), "%s%s", store->health_url,
                            is_garage ? "" : kind->health_path) < 0 ||
        find_probe_by_url(context->defaults->settings, probe.url))
        return;
    use_registry_ca_file(context, &probe);
    (void)add_registry_probe(context, &probe);
}

static void add_store_health_probes(const struct registry_probe_context *context)
{
    const struct store_kind_info *kind = store_kind_get(context->registry->store.kind);

    if (kind->health_api == STORE_HEALTH_API_MINIO)
        add_minio_probes(context);
    else if (kind->health_api != STORE_HEALTH_API_NONE)
        add_health_url_probe(context, kind);
}

/* Adds a probe that connects to the upstream of a pull-through cache, or to its HTTP proxy. */
static void add_upstream_probe(const struct registry_probe_context *context,
                               char ret_name[PROBE_NAME_BYTES])
{
    const struct registry_config_info *info = context->info;

    for (size_t i = 0; i < info->endpoint_count; i++) {
        const struct registry_endpoint *upstream = &info->endpoints[i];
        struct probe_params probe = {.name = UPSTREAM_PROBE_NAME,
                                     .type = PROBE_TYPE_TCP,
                                     .failure_scope = PROBE_FAILURE_SCOPE_SHARED,
                                     .tls_verify = true,
                                     .interval_ns = UPSTREAM_PROBE_INTERVAL_NS,
                                     .timeout_ns = UPSTREAM_PROBE_TIMEOUT_NS};

        if (info->upstream.proxy_host[0] != '\0')
            format_url(probe.url, "tcp", info->upstream.proxy_host, info->upstream.proxy_port);
        else
            format_url(probe.url, "tcp", upstream->host,
                       upstream->port != 0 ? upstream->port : upstream->default_port);
        if (upstream->kind != REGISTRY_ENDPOINT_UPSTREAM_REGISTRY ||
            probe_request_validate_url(&probe) != NULL)
            continue;
        const struct probe_params *found =
            find_probe_by_url(context->defaults->settings, probe.url);
        if (!found) {
            found = add_registry_probe(context, &probe);
            defaults_record_origin(context->defaults, found, "interval",
                                   "the default for a probe of a remote server");
            defaults_record_origin(context->defaults, found, "timeout",
                                   "the default for a probe of a remote server");
        }
        memcpy(ret_name, found->name, PROBE_NAME_BYTES);
        return;
    }
}

static const struct probe_params *find_s3_probe(const struct settings *settings)
{
    for (size_t i = 0; i < settings->probe_count; i++)
        if (settings->probes[i].type == PROBE_TYPE_S3 && settings->probes[i].name[0])
            return &settings->probes[i];
    return NULL;
}

/*
 * Returns the name of the storage probe on which the registry's read probe depends, or "". That
 * probe shows whether the storage causes a failed read.
 */
static const char *find_storage_probe_name(const struct registry_probe_context *context)
{
    const struct settings *settings = context->defaults->settings;

    if (context->storage_probe[0])
        return context->storage_probe;
    const struct probe_params *probe =
        find_minio_probe(settings, PROBE_MINIO_CHECK_CLUSTER_READ, context->info->s3_url);

    if (context->info->s3_url[0] == '\0')
        return "";
    if (!probe)
        probe = find_minio_probe(settings, PROBE_MINIO_CHECK_CLUSTER_READ, NULL);
    if (!probe)
        probe = find_minio_probe(settings, PROBE_MINIO_CHECK_CLUSTER, NULL);
    if (!probe)
        probe = find_s3_probe(settings);
    return probe ? probe->name : "";
}

/* Returns the reason why the registry's TLS settings would reject the read probe, or NULL. */
static const char *find_tls_probe_problem(const struct registry_config_info *info)
{
    if (info->requires_client_certificate)
        return "requires client certificates, so the registry's probe only tests the TCP "
               "connection";
    if (info->uses_letsencrypt && info->tls_server_name[0] == '\0')
        return "sets neither http.tls.letsencrypt.hosts nor http.host, so the TLS server "
               "name is unknown and the registry's probe only tests the TCP connection";
    return NULL;
}

/*
 * Sets the type and URL of the registry's read probe. It reads a manifest if possible; otherwise it
 * requests /v2/, or only opens a TCP connection.
 */
static void configure_read_probe(const struct registry_probe_context *context,
                                 struct probe_params *probe)
{
    const struct registry_config_info *info = context->info;
    const char *scheme = info->uses_tls ? "https" : "http";
    const bool is_wildcard = info->host[0] == '\0' || strcmp(info->host, "0.0.0.0") == 0 ||
                             strcmp(info->host, "::") == 0;
    const char *tls_problem = find_tls_probe_problem(info);
    const char *path = "";

    if (info->uses_tls && !tls_problem)
        memcpy(probe->server_name, info->tls_server_name, sizeof(probe->server_name));
    if (tls_problem) {
        probe->type = PROBE_TYPE_TCP;
        /*
         * A tcp probe has no TLS, so validation accepts only the default value of tls_verify, true.
         */
        probe->tls_verify = true;
        scheme = "tcp";
        warn_about_config(context, tls_problem);
    } else if (info->is_pull_through_cache) {
        probe->type = PROBE_TYPE_HTTP;
        probe->status_range_count = 1;
        probe->status_ranges[0] =
            (struct probe_status_range){V2_API_HTTP_STATUS_MIN, V2_API_HTTP_STATUS_MAX};
        path = "/v2/";
        if (!settings_cache_is_managed(&context->registry->cache))
            warn_about_config(
                context,
                "configures a pull-through cache, so the registry's probe only requests /v2/ "
                "and does not test the storage");
    } else {
        probe->type = PROBE_TYPE_REGISTRY;
        snprintf(probe->storage_probe_name, sizeof(probe->storage_probe_name), "%s",
                 find_storage_probe_name(context));
        memcpy(probe->credential_name, context->registry->credential_name,
               sizeof(probe->credential_name));
        if (info->auth_backend[0] && probe->credential_name[0] == '\0')
            warn_about_config(
                context,
                "requires a login, but the registry's probe has no credentials and cannot test "
                "the storage: set credentials for the registry in regha.conf");
    }
    snprintf(probe->url, sizeof(probe->url), "%s://%s%s%s", scheme,
             url_format_authority(is_wildcard ? "127.0.0.1" : info->host, info->port).text,
             tls_problem ? "" : info->url_prefix, path);
}

/* Warns if the registry requires credentials but its configured readiness probe has none. */
static void warn_missing_credentials(const struct registry_probe_context *context)
{
    const struct probe_params *probe =
        settings_find_probe(context->defaults->settings, context->registry->readiness_probe);

    if (context->info->auth_backend[0] != '\0' && probe && probe->type == PROBE_TYPE_REGISTRY &&
        probe->credential_name[0] == '\0')
        warn_about_config(
            context,
            "requires a login, but the probe named by the key ready has no credentials and "
            "cannot test the storage: set that probe's credentials");
}

static void add_read_probe(const struct registry_probe_context *context,
                           struct settings_registry *registry)
{
    struct defaults_context *defaults = context->defaults;
    struct settings_router *router =
        settings_find_router(defaults->settings, registry->router_name);
    /*
     * With `tls_verify`, a bad certificate or an unknown CA would fail the probe and move the VIP.
     * link_readiness_probe() selects checks that only report.
     */
    struct probe_params probe = {.failure_scope = PROBE_FAILURE_SCOPE_LOCAL, .tls_verify = false};

    if (registry->readiness_probe[0]) {
        warn_missing_credentials(context);
        return;
    }
    format_read_probe_name(registry, probe.name);
    if (!settings_find_probe(defaults->settings, probe.name)) {
        configure_read_probe(context, &probe);
        (void)add_registry_probe(context, &probe);
    }
    memcpy(registry->readiness_probe, probe.name, sizeof(registry->readiness_probe));
    defaults_record_origin(defaults, registry, "ready", "the registry's read probe");
    if (router && !settings_cache_is_managed(&registry->cache))
        add_required_probe(defaults, router, probe.name);
}

/* Has the readiness probe check as a client does, unless it addresses something else than /v2/. */
static void link_readiness_probe(const struct registry_probe_context *context)
{
    struct probe_params *probe =
        settings_find_probe(context->defaults->settings, context->registry->readiness_probe);
    struct url url;

    if (probe && url_parse(probe->url, &url) == URL_OK && url.port == context->info->port &&
        (probe->type == PROBE_TYPE_REGISTRY ||
         (strstr(probe->url, "/v2/") && !probe->credential_name[0])))
        snprintf(probe->registry_name, sizeof(probe->registry_name), "%s",
                 context->registry->params.name);
}

void settings_probes_add_gateway_ping(struct defaults_context *defaults)
{
    static const char computed_from[] = "policy.gateway";
    const struct address *gateway = &defaults->settings->policy.gateway;
    const struct value_origin *origin =
        value_origin_find(defaults->settings->origins, gateway, VALUE_ORIGIN_OF_FIELD);
    struct probe_params probe = {.name = GATEWAY_PROBE_NAME,
                                 .type = PROBE_TYPE_PING,
                                 .failure_scope = PROBE_FAILURE_SCOPE_LOCAL,
                                 .tls_verify = true};
    char host[ADDRESS_TEXT_BYTES];

    if (gateway->family == 0 || !origin ||
        settings_find_probe(defaults->settings, GATEWAY_PROBE_NAME))
        return;
    format_url(probe.url, "ping", address_format_host(gateway, host), 0);
    const struct probe_params *added_probe =
        append_probe_with_defaults(defaults, &probe, origin, computed_from);
    defaults_record_origin(defaults, added_probe, "name", computed_from);
    defaults_record_origin(defaults, added_probe, "type", computed_from);
    defaults_record_origin(defaults, added_probe, "url", computed_from);
    defaults_record_origin(defaults, added_probe, "tls_verify", NULL);
}

void settings_probes_add_for_backends(struct defaults_context *defaults,
                                      struct settings_registry *registry,
                                      const struct registry_config_info *info)
{
    struct registry_probe_context context = {defaults, registry, info, ""};

    if (!settings_cache_is_managed(&registry->cache))
        add_store_health_probes(&context);
    add_upstream_probe(&context, registry->upstream_probe_name);
    add_redis_probes(&context);
}

void settings_probes_add_readiness_probe(struct defaults_context *defaults,
                                         struct settings_registry *registry,
                                         const struct registry_config_info *info,
                                         const char *storage_probe)
{
    const struct registry_probe_context context = {defaults, registry, info, storage_probe};

    add_read_probe(&context, registry);
    link_readiness_probe(&context);
    avoid_notifications(&context);
    if (registry->issuer_port != 0)
        add_issuer_probe(&context);
    if (registry->is_behind_proxy)
        bypass_proxy(&context);
    for (size_t i = 0; i < info->endpoint_count && !info->has_roles; i++)
        if (info->endpoints[i].kind == REGISTRY_ENDPOINT_TOKEN_SERVER)
            add_token_server_probe(&context, &info->endpoints[i]);
}
