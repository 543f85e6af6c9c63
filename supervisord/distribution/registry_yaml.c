/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/distribution/registry_yaml.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "base/monotime.h"
#include "base/net/address.h"
#include "base/net/issuer_names.h"
#include "base/net/proxy.h"
#include "base/net/url.h"
#include "base/strbuf.h"
#include "base/string_list.h"
#include "base/text/ascii.h"
#include "supervisord/distribution/registry_cors.h"
#include "supervisord/distribution/registry_env_override.h"
#include "supervisord/distribution/registry_option.h"
#include "supervisord/distribution/registry_section.h"
#include "supervisord/distribution/yaml_value.h"

#define HOSTNAME_CHARS     "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._"
#define HOST_OR_IPV6_CHARS HOSTNAME_CHARS ":%"
/* Leaves space for brackets and a port within REGISTRY_LISTEN_ADDRESS_BYTES. */
#define LISTEN_HOST_LENGTH_MAX 54

static_assert(REGISTRY_VALIDATOR_WARNINGS_BYTES <= REGISTRY_STRING_LIST_BYTES,
              "there is room for all remarks");
static_assert(REGISTRY_VALIDATOR_MESSAGE_BYTES <=
                  sizeof(((struct registry_config_info *)0)->reject_reason),
              "there is room for a refusal");

struct extractor {
    struct registry_validator validator;
    struct registry_config_info info;
    struct registry_storage storage;
    int major_version; /* 0 if unknown. */
};

#define reject_config(extractor, node, ...)                                                        \
    registry_validator_reject(&(extractor)->validator, REGISTRY_ANY, node, __VA_ARGS__)

static const struct yaml_tree_node *find_setting_value(const struct extractor *extractor,
                                                       enum registry_setting_id setting_id)
{
    const struct yaml_tree_node *node =
        registry_validator_next_value(&extractor->validator, setting_id, NULL);

    return node && *node->text ? node : NULL;
}

static void add_referenced_file(struct extractor *extractor, const struct yaml_tree_node *node,
                                const char *name)
{
    struct registry_config_info *info = &extractor->info;

    if (!node || node->text[0] == '\0' || node->env_variable_name)
        return;
    if (node->text[0] != '/')
        reject_config(extractor, node, "%s: is \"%s\", must be an absolute path", name, node->text);
    else if (strlen(node->text) >= REGISTRY_PATH_BYTES ||
             !string_list_add(info->referenced_files, &info->referenced_files_bytes,
                              sizeof(info->referenced_files), node->text))
        reject_config(extractor, node, "%s: too many files are listed, or their paths are too long",
                      name);
}

/* A value that is too long is left empty, so that it cannot name another file or host. */
static void copy_path(char ret_path[REGISTRY_PATH_BYTES], const char *path)
{
    if (strlen(path) < REGISTRY_PATH_BYTES)
        memcpy(ret_path, path, strlen(path) + 1);
}

static void add_referenced_files(struct extractor *extractor, enum registry_setting_id setting_id,
                                 const char *name)
{
    const struct yaml_tree_node *node = NULL;

    while ((node = registry_validator_next_value(&extractor->validator, setting_id, node)))
        add_referenced_file(extractor, node, name);
}

static void copy_value(struct extractor *extractor, const struct yaml_tree_node *node,
                       const char *name, char *field, size_t capacity_bytes)
{
    const size_t length = strlen(node->text);

    if (ascii_has_control(node->text))
        reject_config(extractor, node, "%s: contains a control character", name);
    else if (length < capacity_bytes)
        memcpy(field, node->text, length);
    else
        reject_config(extractor, node, "%s: has %zu characters, must have at most %zu", name,
                      length, capacity_bytes - 1);
}

/*
 * Records the host and port in the YAML value `node`. Endpoints beyond REGISTRY_YAML_ENDPOINTS_MAX
 * are dropped.
 */
static void add_endpoint(struct extractor *extractor, const struct yaml_tree_node *node,
                         enum registry_endpoint_kind kind)
{
    struct registry_config_info *info = &extractor->info;
    struct registry_endpoint *endpoint = &info->endpoints[info->endpoint_count];

    if (!node || info->endpoint_count == REGISTRY_YAML_ENDPOINTS_MAX ||
        !registry_endpoint_parse(node->text, endpoint))
        return;
    endpoint->kind = (uint8_t)kind;
    endpoint->line = node->env_variable_name ? 0 : node->line;
    info->endpoint_count++;
}

static void add_endpoints(struct extractor *extractor, enum registry_setting_id setting_id,
                          enum registry_endpoint_kind kind)
{
    const struct yaml_tree_node *node = NULL;

    while ((node = registry_validator_next_value(&extractor->validator, setting_id, node)))
        add_endpoint(extractor, node, kind);
}

/* Parses a port number or a service name such as "https". */
static uint16_t parse_port_or_service(const char *text)
{
    static const struct {
        const char *name;
        uint16_t port;
    } services[] = {{"http", 80}, {"https", 443}, {"http-alt", 8080}, {"webcache", 8080}};

    for (size_t i = 0; i < ARRAY_SIZE(services); i++)
        if (strcmp(text, services[i].name) == 0)
            return services[i].port;
    return url_parse_port(text, strlen(text));
}

/*
 * Parses ":5000", "127.0.0.1:5000" or "[::1]:https". Returns the port, or 0 if there is no fixed
 * port.
 */
static uint16_t parse_listen_address(const char *text, char host[REGISTRY_LISTEN_ADDRESS_BYTES])
{
    const char *colon = strrchr(text, ':');
    const size_t length = colon ? (size_t)(colon - text) : 0;
    const bool is_bracketed = length > 1 && text[0] == '[' && colon[-1] == ']';

    memset(host, 0, REGISTRY_LISTEN_ADDRESS_BYTES);
    if (!colon || length > LISTEN_HOST_LENGTH_MAX)
        return 0;
    memcpy(host, text + is_bracketed, length - 2 * (size_t)is_bracketed);
    if (host[strspn(host, HOST_OR_IPV6_CHARS)] != '\0' || (!is_bracketed && strchr(host, ':')))
        return 0;
    return parse_port_or_service(colon + 1);
}

static void format_listen_address(char addr[REGISTRY_LISTEN_ADDRESS_BYTES], const char *host,
                                  uint16_t port)
{
    const bool is_ipv6 = strchr(host, ':');

    snprintf(addr, REGISTRY_LISTEN_ADDRESS_BYTES, "%s%.*s%s:%u", is_ipv6 ? "[" : "",
             LISTEN_HOST_LENGTH_MAX, host, is_ipv6 ? "]" : "", port);
}

static void extract_listen_address(struct extractor *extractor)
{
    const struct yaml_tree_node *node = find_setting_value(extractor, REGISTRY_SETTING_HTTP_ADDR);
    struct registry_config_info *info = &extractor->info;

    if (strcmp(registry_validator_get_string(&extractor->validator, REGISTRY_SETTING_HTTP_NET),
               "unix") == 0)
        reject_config(extractor, find_setting_value(extractor, REGISTRY_SETTING_HTTP_NET),
                      "http.net: is \"unix\", must be tcp");
    else if (!node)
        reject_config(extractor, node,
                      "http.addr: is missing, must be host:port, such as \":5000\"");
    else if ((info->port = parse_listen_address(node->text, info->host)) == 0)
        reject_config(extractor, node, "http.addr: is \"%s\", must be host:port, such as \":5000\"",
                      node->text);
    else
        format_listen_address(info->listen_address, info->host, info->port);
    add_endpoint(extractor, node, REGISTRY_ENDPOINT_LISTEN);
}

/* Port 0 is allowed: the debug server then uses a free port, which conflicts with nothing. */
static void extract_debug_addr(struct extractor *extractor)
{
    const struct yaml_tree_node *node = find_setting_value(extractor, REGISTRY_SETTING_DEBUG_ADDR);
    struct registry_config_info *info = &extractor->info;
    char host[REGISTRY_LISTEN_ADDRESS_BYTES];

    if (!node)
        return;
    info->debug_port = parse_listen_address(node->text, host);
    if (info->debug_port != 0)
        format_listen_address(info->debug_address, host, info->debug_port);
    else if (!strrchr(node->text, ':') || strcmp(strrchr(node->text, ':'), ":0") != 0)
        reject_config(extractor, node,
                      "http.debug.addr: is \"%s\", must be host:port, such as \":5001\"",
                      node->text);
}

/*
 * Extracts http.prefix. Its characters are restricted because it becomes part of the health probe
 * URLs.
 */
static void extract_url_prefix(struct extractor *extractor)
{
    const struct yaml_tree_node *node = find_setting_value(extractor, REGISTRY_SETTING_HTTP_PREFIX);
    char *prefix = extractor->info.url_prefix;

    if (!node)
        return;
    if (node->text[0] != '/' || node->text[strspn(node->text, HOSTNAME_CHARS "/~+")] != '\0')
        reject_config(extractor, node,
                      "http.prefix: must begin with / and contain only letters, digits and -._~+, "
                      "such as \"/registry/\"");
    else
        copy_value(extractor, node, "http.prefix", prefix, sizeof(extractor->info.url_prefix));
    while (*prefix && prefix[strlen(prefix) - 1] == '/')
        prefix[strlen(prefix) - 1] = '\0';
}

static void extract_drain_timeout(struct extractor *extractor)
{
    const struct yaml_tree_node *node =
        find_setting_value(extractor, REGISTRY_SETTING_DRAIN_TIMEOUT);
    int64_t timeout_ns = 0;

    if (!node)
        return;
    const struct yaml_value value = yaml_value_parse_scalar(node->text, node->is_unquoted);
    if (value.kind != YAML_VALUE_STRING)
        timeout_ns = value.integer;
    /* An invalid duration has already been rejected. */
    else
        (void)yaml_value_parse_duration(node->text, &timeout_ns);
    /* A bare number means nanoseconds; treat less than 1 ms as unset. */
    extractor->info.drain_timeout_ns = timeout_ns >= NS_PER_MS ? timeout_ns : 0;
}

/*
 * Stores `name` as the TLS server name if none is set yet. IP addresses are skipped, because Let's
 * Encrypt issues certificates for host names.
 */
static void extract_server_name(struct extractor *extractor, const char *name)
{
    char *tls_server_name = extractor->info.tls_server_name;
    struct address address;

    if (address_parse(name, &address) < 0 && tls_server_name[0] == '\0' &&
        strlen(name) < sizeof(extractor->info.tls_server_name) &&
        name[strspn(name, HOSTNAME_CHARS)] == '\0')
        memcpy(tls_server_name, name, strlen(name));
}

static void extract_tls(struct extractor *extractor)
{
    const struct yaml_tree_node *name = NULL;
    struct registry_config_info *info = &extractor->info;
    struct url url;

    info->uses_letsencrypt = find_setting_value(extractor, REGISTRY_SETTING_LETSENCRYPT_CACHE);
    info->uses_tls =
        info->uses_letsencrypt || find_setting_value(extractor, REGISTRY_SETTING_TLS_CERTIFICATE);
    info->requires_client_certificate =
        info->uses_tls && find_setting_value(extractor, REGISTRY_SETTING_CLIENT_CA);
    while ((name = registry_validator_next_value(&extractor->validator,
                                                 REGISTRY_SETTING_LETSENCRYPT_HOST, name)))
        extract_server_name(extractor, name->text);
    /*
     * If the port in http.host is not the listen port, that host is a proxy, which may have its own
     * certificate.
     */
    if (url_parse(registry_validator_get_string(&extractor->validator, REGISTRY_SETTING_HTTP_HOST),
                  &url) == URL_OK &&
        (info->uses_letsencrypt || url.port == info->port))
        extract_server_name(extractor, url.host);
    copy_path(info->certificate_path, registry_validator_get_string(
                                          &extractor->validator, REGISTRY_SETTING_TLS_CERTIFICATE));
    copy_path(info->key_path,
              registry_validator_get_string(&extractor->validator, REGISTRY_SETTING_TLS_KEY));
    add_referenced_files(extractor, REGISTRY_SETTING_TLS_CERTIFICATE, "http.tls.certificate");
    add_referenced_files(extractor, REGISTRY_SETTING_TLS_KEY, "http.tls.key");
    add_referenced_files(extractor, REGISTRY_SETTING_CLIENT_CA, "http.tls.clientcas");
}

/* The registry parses http.host as a Go URL, in which a host must be preceded by a scheme. */
static void extract_http_host(struct extractor *extractor)
{
    const struct yaml_tree_node *node = find_setting_value(extractor, REGISTRY_SETTING_HTTP_HOST);

    if (!node)
        return;
    const size_t delimiter_offset = strcspn(node->text, ":/");
    const bool has_scheme = node->text[delimiter_offset] == ':' && delimiter_offset > 0 &&
                            !(node->text[0] >= '0' && node->text[0] <= '9');
    if (node->text[delimiter_offset] == ':' && !has_scheme)
        reject_config(extractor, node,
                      "http.host: must be a URL such as \"https://registry.example:5000\"");
    else if (!strstr(node->text, "://"))
        registry_validator_warn(
            &extractor->validator, node,
            "http.host: has no effect unless it begins with http:// or https://");
    else
        add_endpoint(extractor, node, REGISTRY_ENDPOINT_EXTERNAL_URL);
    if (strlen(node->text) < sizeof(extractor->info.external_url) && !strchr(node->text, '@'))
        memcpy(extractor->info.external_url, node->text, strlen(node->text) + 1);
    if (strncmp(node->text, "http://", strlen("http://")) == 0 &&
        find_setting_value(extractor, REGISTRY_SETTING_TLS_CERTIFICATE))
        registry_validator_warn(
            &extractor->validator, node,
            "http.host: begins with http://, but the registry serves TLS, so every push "
            "fails: use https://");
}

static void extract_http(struct extractor *extractor)
{
    extract_listen_address(extractor);
    extract_debug_addr(extractor);
    extract_url_prefix(extractor);
    extract_drain_timeout(extractor);
    extract_http_host(extractor);
    extract_tls(extractor);
    extractor->info.has_http2_setting =
        find_setting_value(extractor, REGISTRY_SETTING_HTTP2_DISABLED);
    extractor->info.has_http_secret = find_setting_value(extractor, REGISTRY_SETTING_HTTP_SECRET);
}

/*
 * Copies `value`, the effective value of the storage driver's `option`, to `field`. Errors refer to
 * the option's line in config.yml.
 */
static void extract_option(struct extractor *extractor, const char *option, const char *value,
                           char *field, size_t size_bytes)
{
    const struct yaml_tree_node *options;
    char path[REGISTRY_VALIDATOR_PATH_BYTES];

    strbuf_format_message(path, sizeof(path), "storage.%s.%s",
                          registry_section_get_storage_driver(&extractor->validator, &options),
                          option);
    const struct yaml_tree_node *node = yaml_tree_find(options, option);
    if (!node)
        return;
    struct yaml_tree_node effective_value_node = *node;
    effective_value_node.text = value;
    copy_value(extractor, &effective_value_node, path, field, size_bytes);
}

static bool is_behind_proxy(const char *endpoint, const struct s3_config *s3)
{
    struct url url;
    char port[8];

    if (url_parse(endpoint, &url) != URL_OK)
        return false;
    const char *proxy = strcmp(url.scheme, "https") == 0 ? s3->https_proxy : s3->http_proxy;
    snprintf(port, sizeof(port), "%u", url.port);
    return proxy[0] && !proxy_is_bypassed(s3->no_proxy, url.host, port);
}

static void extract_s3(struct extractor *extractor, const struct s3_config *s3)
{
    struct registry_config_info *info = &extractor->info;
    char endpoint[REGISTRY_PATH_BYTES - sizeof("https://")] = "";

    extract_option(extractor, "regionendpoint", s3->endpoint, endpoint, sizeof(endpoint));
    while (*endpoint && endpoint[strlen(endpoint) - 1] == '/')
        endpoint[strlen(endpoint) - 1] = '\0';
    const char *scheme = s3->use_plain_http ? "http://" : "https://";
    snprintf(info->s3_url, sizeof(info->s3_url), "%s%s",
             strstr(endpoint, "://") || !*endpoint ? "" : scheme, endpoint);
    info->s3_uses_http_proxy = is_behind_proxy(info->s3_url, s3);
    extract_option(extractor, "bucket", s3->bucket, info->bucket, sizeof(info->bucket));
    memcpy(info->region, s3->region, sizeof(info->region));
    memcpy(info->root_directory, s3->root_directory, sizeof(info->root_directory));
    memcpy(info->ca_file, s3->ca_file, sizeof(info->ca_file));
}

/* For each storage driver, the option that sets a custom endpoint. */
static const struct {
    const char *driver, *option;
} storage_endpoint_options[] = {{"s3", "regionendpoint"},
                                {"s3aws", "regionendpoint"},
                                {"azure", "serviceurl"},
                                {"swift", "authurl"},
                                {"oss", "endpoint"}};

static void extract_adoption(const struct yaml_tree_node *readonly,
                             struct registry_adoption *adoption)
{
    const char *node = registry_option_get_string(readonly, REGISTRY_YAML_ADOPTION_NODE_KEY);
    const char *port = registry_option_get_string(readonly, REGISTRY_YAML_ADOPTION_PORT_KEY);

    if (node[0] == '\0' || strlen(node) >= sizeof(adoption->node) || ascii_has_control(node))
        return;
    memcpy(adoption->node, node, strlen(node));
    adoption->port = url_parse_port(port, strlen(port));
    adoption->uses_node_proxy =
        registry_option_get_bool(readonly, REGISTRY_YAML_ADOPTION_PROXY_KEY, false);
}

static void extract_storage(struct extractor *extractor)
{
    const struct yaml_tree_node *storage =
        registry_validator_next_value(&extractor->validator, REGISTRY_SETTING_STORAGE, NULL);
    const struct yaml_tree_node *options;
    const char *driver = registry_section_get_storage_driver(&extractor->validator, &options);
    struct registry_config_info *info = &extractor->info;

    strbuf_format_message(info->storage_driver, sizeof(info->storage_driver), "%s", driver);
    const struct yaml_tree_node *readonly =
        yaml_tree_find(yaml_tree_find(storage, "maintenance"), "readonly");
    info->readonly = registry_option_get_bool(readonly, "enabled", false);
    info->is_readonly_for_move =
        info->readonly && registry_option_get_bool(readonly, REGISTRY_YAML_MOVE_KEY, false);
    if (info->readonly)
        extract_adoption(readonly, &info->adoption);
    const struct yaml_tree_node *purging =
        yaml_tree_find(yaml_tree_find(storage, "maintenance"), "uploadpurging");
    info->purges_uploads = registry_option_get_bool(purging, "enabled", true) &&
                           !registry_option_get_bool(purging, "dryrun", false);
    info->upload_max_age_ns = extractor->storage.upload_max_age_ns;
    info->s3_tls_verify = !registry_option_get_bool(options, "skipverify", false);
    const struct yaml_value threshold = yaml_value_parse_scalar(
        registry_option_get_string(options, "multipartcopythresholdsize"), true);
    info->has_copy_threshold = threshold.kind == YAML_VALUE_INTEGER;
    info->copy_threshold_bytes = info->has_copy_threshold ? threshold.integer : 0;
    const struct yaml_value part_size = yaml_value_parse_scalar(
        registry_option_get_string(options, "multipartcopychunksize"), true);
    info->copy_part_bytes = part_size.kind == YAML_VALUE_INTEGER ? part_size.integer : 0;
    for (size_t i = 0; i < ARRAY_SIZE(storage_endpoint_options); i++)
        if (strcmp(driver, storage_endpoint_options[i].driver) == 0)
            add_endpoint(extractor, yaml_tree_find(options, storage_endpoint_options[i].option),
                         REGISTRY_ENDPOINT_STORAGE);
    if (strcmp(driver, "gcs") == 0)
        add_referenced_file(extractor, yaml_tree_find(options, "keyfile"), "storage.gcs.keyfile");
    info->is_storage_accessible = extractor->storage.inaccessible_reason[0] == '\0';
    info->has_inmemory_cache = extractor->storage.cache == REGISTRY_STORAGE_CACHE_INMEMORY;
    info->has_redis_cache = extractor->storage.cache == REGISTRY_STORAGE_CACHE_REDIS;
    memcpy(info->root_directory, extractor->storage.directory, sizeof(info->root_directory));
    if (extractor->storage.driver == REGISTRY_STORAGE_S3)
        extract_s3(extractor, &extractor->storage.s3);
}

/* TLS may also end at a reverse proxy that config.yml names. */
static bool do_clients_use_tls(const struct registry_config_info *info)
{
    return info->uses_tls || string_has_prefix(info->external_url, "https:") ||
           string_has_prefix(info->kept_proxy_url, "https:") ||
           (info->is_behind_proxy && info->token_server_uses_tls);
}

static bool is_plain_http(const struct registry_endpoint *endpoint)
{
    return endpoint->default_port == 80;
}

static bool is_storage_plain_http(const struct extractor *extractor)
{
    const struct registry_config_info *info = &extractor->info;

    if (extractor->storage.driver != REGISTRY_STORAGE_S3)
        return is_plain_http(&info->download_redirect_target);
    return info->s3_url[0] != '\0' ? string_has_prefix(info->s3_url, "http:")
                                   : extractor->storage.s3.use_plain_http;
}

/* A separate download address is a request for redirects, even without storage.redirect. */
static enum registry_plain_redirect find_plain_redirect(const struct extractor *extractor)
{
    const struct registry_config_info *info = &extractor->info;
    const bool ignores_address = info->has_redirect_endpoint && extractor->major_version == 2;

    if (!do_clients_use_tls(info))
        return REGISTRY_PLAIN_REDIRECT_NONE;
    for (size_t i = 0; i < info->endpoint_count && !ignores_address; i++)
        if (info->endpoints[i].kind == REGISTRY_ENDPOINT_DOWNLOAD_REDIRECT)
            return is_plain_http(&info->endpoints[i]) ? REGISTRY_PLAIN_REDIRECT_REQUESTED
                                                      : REGISTRY_PLAIN_REDIRECT_NONE;
    if (!is_storage_plain_http(extractor))
        return REGISTRY_PLAIN_REDIRECT_NONE;
    return info->has_explicit_redirect_setting ? REGISTRY_PLAIN_REDIRECT_REQUESTED
                                               : REGISTRY_PLAIN_REDIRECT_BY_DEFAULT;
}

/*
 * Determines where the registry redirects image downloads. The default target is the storage
 * endpoint. A middleware or the s3 option redirectendpoint can set another target.
 */
static void extract_redirects(struct extractor *extractor)
{
    const struct yaml_tree_node *redirect = yaml_tree_find(
        registry_validator_next_value(&extractor->validator, REGISTRY_SETTING_STORAGE, NULL),
        "redirect");
    const struct yaml_tree_node *middleware =
        registry_section_get_middleware(&extractor->validator);
    const struct yaml_tree_node *options;
    struct registry_config_info *info = &extractor->info;
    const size_t old_endpoint_count = info->endpoint_count;

    const char *driver = registry_section_get_storage_driver(&extractor->validator, &options);
    const bool is_s3 = strncmp(driver, "s3", 2) == 0;
    info->has_explicit_redirect_setting = redirect;
    if (registry_option_get_bool(redirect, "disable", false))
        return;
    for (const struct yaml_tree_item *item = middleware ? middleware->first_item : NULL; item;
         item = item->next) {
        const struct yaml_tree_node *middleware_options = yaml_tree_find(item->value, "options");
        add_endpoint(extractor, yaml_tree_find(middleware_options, "baseurl"),
                     REGISTRY_ENDPOINT_DOWNLOAD_REDIRECT);
        add_endpoint(extractor, yaml_tree_find(middleware_options, "host"),
                     REGISTRY_ENDPOINT_DOWNLOAD_REDIRECT);
    }
    for (size_t i = 0; i < old_endpoint_count && info->endpoint_count == old_endpoint_count; i++)
        if (info->endpoints[i].kind == REGISTRY_ENDPOINT_STORAGE)
            info->download_redirect_target = info->endpoints[i];
    if (is_s3)
        add_endpoint(extractor, yaml_tree_find(options, "redirectendpoint"),
                     REGISTRY_ENDPOINT_DOWNLOAD_REDIRECT);
    info->has_redirect_endpoint = info->download_redirect_target.kind != REGISTRY_ENDPOINT_NONE &&
                                  info->endpoint_count > old_endpoint_count;
    info->plain_redirect = find_plain_redirect(extractor);
    info->may_redirect = (middleware || strcmp(driver, "filesystem") != 0) &&
                         info->plain_redirect != REGISTRY_PLAIN_REDIRECT_BY_DEFAULT;
}

/* Collects the private key file of each storage middleware, even if redirects are disabled. */
static void extract_middleware(struct extractor *extractor)
{
    const struct yaml_tree_node *list = registry_section_get_middleware(&extractor->validator);

    for (const struct yaml_tree_item *item = list ? list->first_item : NULL; item;
         item = item->next)
        add_referenced_file(extractor,
                            yaml_tree_find(yaml_tree_find(item->value, "options"), "privatekey"),
                            "middleware.storage.options.privatekey");
}

static void extract_roles_file(struct extractor *extractor, const struct yaml_tree_node *options,
                               const char *key, char ret_path[REGISTRY_PATH_BYTES])
{
    const char *name = key + strlen("auth.token.");

    add_referenced_file(extractor, yaml_tree_find(options, name), key);
    copy_path(ret_path, registry_option_get_string(options, name));
}

/* The registry ignores the options `htpasswd`, `signingkey`, `port` and `nodeproxy`. */
static void extract_roles(struct extractor *extractor, const struct yaml_tree_node *options)
{
    struct registry_config_info *info = &extractor->info;
    const char *port = registry_option_get_string(options, "port");
    struct url realm;

    info->has_roles = true;
    registry_cors_extract(&extractor->validator, info->cors_headers, sizeof(info->cors_headers));
    info->is_behind_proxy = yaml_tree_find(options, "port") != NULL;
    copy_path(info->token_realm, registry_option_get_string(options, "realm"));
    info->has_node_proxy = registry_option_get_bool(options, "nodeproxy", false);
    const char *path = url_split(info->token_realm).path_and_query;
    if (url_parse(info->token_realm, &realm) == URL_OK &&
        (strcmp(path, ISSUER_TOKEN_PATH) == 0 || strcmp(path, ISSUER_BROWSER_TOKEN_PATH) == 0) &&
        strcmp(registry_option_get_string(options, "service"), ISSUER_NAME) == 0 &&
        !registry_option_get_bool(options, "autoredirect", false))
        info->issuer_port = info->is_behind_proxy ? url_parse_port(port, strlen(port)) : realm.port;
    extract_roles_file(extractor, options, "auth.token.htpasswd", info->htpasswd_path);
    extract_roles_file(extractor, options, "auth.token.signingkey", info->signing_key_path);
    extract_roles_file(extractor, options, "auth.token.rootcertbundle",
                       info->signing_certificates_path);
}

/* With roles, the realm shows whether clients use a proxy. */
static void extract_kept_proxy(struct extractor *extractor)
{
    const struct yaml_tree_node *values = yaml_tree_find(
        registry_validator_next_value(&extractor->validator, REGISTRY_SETTING_HTTP_HEADERS, NULL),
        REGISTRY_YAML_PROXY_HEADER);
    struct url url;

    if (!values || !values->first_item || extractor->info.has_roles)
        return;
    const char *text = values->first_item->value->text;
    if (url_parse(text, &url) == URL_OK && string_has_prefix(url.scheme, "http"))
        copy_path(extractor->info.kept_proxy_url, text);
    else
        registry_validator_warn(&extractor->validator, values,
                                "http.headers: " REGISTRY_YAML_PROXY_HEADER
                                " must be the URL that clients use");
}

static void extract_auth(struct extractor *extractor)
{
    static const char *const file_option_names[] = {"path", "rootcertbundle", "jwks"};
    const struct yaml_tree_node *options;
    const char *name = registry_section_get_auth_backend(&extractor->validator, &options);
    char path[REGISTRY_VALIDATOR_PATH_BYTES];

    strbuf_format_message(extractor->info.auth_backend, sizeof(extractor->info.auth_backend), "%s",
                          name);
    for (size_t i = 0; i < ARRAY_SIZE(file_option_names); i++) {
        strbuf_format_message(path, sizeof(path), "auth.%s.%s", name, file_option_names[i]);
        add_referenced_file(extractor, yaml_tree_find(options, file_option_names[i]), path);
    }
    copy_path(
        extractor->info.login_name,
        registry_option_get_string(options, strcmp(name, "token") == 0 ? "service" : "realm"));
    if (strcmp(name, "htpasswd") == 0)
        copy_path(extractor->info.htpasswd_path, registry_option_get_string(options, "path"));
    if (strcmp(name, "token") == 0 &&
        strcmp(registry_option_get_string(options, "issuer"), ISSUER_NAME) == 0)
        extract_roles(extractor, options);
    extractor->info.token_server_uses_tls =
        strncmp(registry_option_get_string(options, "realm"), "https:", strlen("https:")) == 0;
    /* With autoredirect, clients log in at the address that they pull from. */
    if (strcmp(name, "token") == 0 && !registry_option_get_bool(options, "autoredirect", false))
        add_endpoint(extractor, yaml_tree_find(options, "realm"), REGISTRY_ENDPOINT_TOKEN_SERVER);
}

/* Redis is used only by the blob descriptor cache. */
static void extract_redis(struct extractor *extractor)
{
    static const struct {
        enum registry_setting_id setting_id;
        const char *name;
    } files[] = {{REGISTRY_SETTING_REDIS_CERTIFICATE, "redis.tls.certificate"},
                 {REGISTRY_SETTING_REDIS_TLS_KEY, "redis.tls.key"},
                 {REGISTRY_SETTING_REDIS_ROOT_CAS, "redis.tls.rootcas"},
                 {REGISTRY_SETTING_REDIS_CLIENT_CAS, "redis.tls.clientcas"}};
    bool has_tls = false;

    for (size_t i = 0; i < ARRAY_SIZE(files); i++) {
        add_referenced_files(extractor, files[i].setting_id, files[i].name);
        has_tls = has_tls || find_setting_value(extractor, files[i].setting_id);
    }
    if (extractor->storage.cache != REGISTRY_STORAGE_CACHE_REDIS)
        return;
    extractor->info.redis_uses_tls = has_tls;
    add_endpoints(extractor, REGISTRY_SETTING_REDIS_ADDR, REGISTRY_ENDPOINT_REDIS);
    add_endpoints(extractor, REGISTRY_SETTING_REDIS_ADDRS, REGISTRY_ENDPOINT_REDIS);
}

static void extract_registry_info(struct extractor *extractor)
{
    extract_http(extractor);
    extract_storage(extractor);
    extract_auth(extractor);
    extract_kept_proxy(extractor);
    extract_redis(extractor);
    extract_middleware(extractor);
    extract_redirects(extractor);
    add_referenced_files(extractor, REGISTRY_SETTING_SIGNING_KEY,
                         "compatibility.schema1.signingkeyfile");
    extractor->info.is_pull_through_cache =
        find_setting_value(extractor, REGISTRY_SETTING_PROXY_REMOTE_URL);
    add_endpoints(extractor, REGISTRY_SETTING_PROXY_REMOTE_URL,
                  REGISTRY_ENDPOINT_UPSTREAM_REGISTRY);
    add_endpoints(extractor, REGISTRY_SETTING_HEALTH_URI, REGISTRY_ENDPOINT_HEALTH_CHECK);
    add_endpoints(extractor, REGISTRY_SETTING_HEALTH_ADDR, REGISTRY_ENDPOINT_HEALTH_CHECK);
    add_endpoints(extractor, REGISTRY_SETTING_NOTIFICATION_URL, REGISTRY_ENDPOINT_NOTIFICATION);
    extractor->info.has_notifications =
        find_setting_value(extractor, REGISTRY_SETTING_NOTIFICATION_URL);
}

/*
 * Stores the validation result in the registry info. Fails only if all registry versions reject the
 * configuration; a rejection by one version is evaluated later, when the registry binary is known.
 */
static int finish_extraction(struct extractor *extractor, struct err *err)
{
    const struct registry_validator *validator = &extractor->validator;
    struct registry_config_info *info = &extractor->info;
    const char *first_error =
        validator->first_error_per_version[validator->rejecting_version_mask == REGISTRY_3];

    if (validator->rejecting_version_mask == REGISTRY_ANY)
        return err_set(err, EINVAL, "%s", validator->first_error_per_version[0]);
    info->rejecting_version_mask = validator->unknown_plugin_message[0]
                                       ? REGISTRY_ANY
                                       : (uint8_t)validator->rejecting_version_mask;
    memcpy(info->reject_reason,
           validator->unknown_plugin_message[0] ? validator->unknown_plugin_message : first_error,
           sizeof(validator->unknown_plugin_message));
    info->warnings_bytes = (uint16_t)validator->warnings_bytes;
    memcpy(info->warnings, validator->warnings, validator->warnings_bytes);
    return 0;
}

/*
 * Recomputes the list of referenced files and the download redirect target from config.yml alone,
 * ignoring environment variables. There are two reasons:
 * - both values go into the configuration digest, which all regha releases must compute
 *   identically;
 * - regha itself sets one of the variables, depending on the redirect target.
 */
static void extract_settings_without_environment(struct extractor *extractor,
                                                 struct extractor *file_only_extractor,
                                                 const struct yaml_tree_node *file_only_root)
{
    struct registry_config_info *info = &extractor->info;
    const struct yaml_tree_node *options;

    registry_validator_run(&file_only_extractor->validator, file_only_root);
    extract_registry_info(file_only_extractor);
    (void)registry_section_get_storage_driver(&extractor->validator, &options);
    const struct yaml_tree_node *endpoint = yaml_tree_find(options, "regionendpoint");
    if (endpoint && registry_endpoint_is_loopback(info->download_redirect_target.host) &&
        !registry_endpoint_is_loopback(file_only_extractor->info.download_redirect_target.host))
        registry_validator_warn(&extractor->validator, endpoint,
                                "clients cannot follow redirects to %s: set "
                                "REGISTRY_STORAGE_REDIRECT_DISABLE=true",
                                info->download_redirect_target.host);
    info->referenced_files_bytes = file_only_extractor->info.referenced_files_bytes;
    memcpy(info->referenced_files, file_only_extractor->info.referenced_files,
           sizeof(info->referenced_files));
    memcpy(&info->download_redirect_target, &file_only_extractor->info.download_redirect_target,
           sizeof(info->download_redirect_target));
    info->has_explicit_redirect_setting = file_only_extractor->info.has_explicit_redirect_setting;
    info->has_redirect_endpoint = file_only_extractor->info.has_redirect_endpoint;
}

static unsigned get_version_mask(int major_version)
{
    if (major_version == 2)
        return REGISTRY_2;
    return major_version == 3 ? REGISTRY_3 : REGISTRY_ANY;
}

/*
 * Parses, validates and extracts the registry's configuration. The array of extractors must be
 * zeroed; its second element is used for config.yml without the environment.
 */
static int parse_and_extract_config(const struct registry_config_source *source,
                                    bool should_extract_info, struct arena *arena,
                                    struct extractor extractors[2], struct err *err)
{
    const unsigned versions = get_version_mask(source->major_version);
    struct registry_validator *validator = &extractors->validator;
    const struct yaml_tree_node *file_only_root = NULL;
    int r = yaml_tree_parse(source->yaml, source->yaml_bytes, arena, &file_only_root, err);
    const struct yaml_tree_node *root = file_only_root;

    if (r == 0)
        r = registry_env_override_apply(&root, source->environment, versions, arena, err);
    if (r < 0)
        return r;
    registry_validator_run(validator, root);
    if (validator->rejecting_version_mask != REGISTRY_ANY)
        registry_section_validate(validator);
    registry_storage_validate(validator, source->environment);
    const unsigned accepting_versions = versions & ~validator->rejecting_version_mask;
    if (validator->rejecting_version_mask == REGISTRY_ANY ||
        (!should_extract_info && accepting_versions == 0))
        return err_set(err, EINVAL, "%s",
                       validator->first_error_per_version[versions == REGISTRY_3]);
    registry_storage_extract(validator, source->environment,
                             accepting_versions ? accepting_versions : versions,
                             &extractors->storage);
    if (!should_extract_info)
        return 0;
    extractors->major_version = source->major_version;
    extract_registry_info(extractors);
    extractors->info.upstream =
        registry_upstream_extract(yaml_tree_find(root, "proxy"), source->environment);
    if (root != file_only_root)
        extract_settings_without_environment(extractors, &extractors[1], file_only_root);
    if (versions != REGISTRY_ANY)
        extractors->info.unsupported = validator->unsupported_per_version[versions - 1];
    return finish_extraction(extractors, err);
}

/*
 * Whether a line has a key that only a login uses. This searches the text, because the key may be
 * in a second document, or in a section that a duplicate key replaces.
 */
static bool has_login_key(const struct registry_config_source *source)
{
    static const char *const keys[] = {"htpasswd", "rootcertbundle", "jwks", "clientcas"};
    const char *end = source->yaml + source->yaml_bytes;
    bool is_comment = false;

    for (const char *p = source->yaml; p < end; p++) {
        is_comment = *p == '#' || (is_comment && *p != '\n');
        for (size_t i = 0; !is_comment && i < ARRAY_SIZE(keys); i++) {
            const size_t length = strlen(keys[i]);

            if ((size_t)(end - p) > length && strncasecmp(p, keys[i], length) == 0 &&
                strchr(":\"' ", p[length]))
                return true;
        }
    }
    return false;
}

int registry_yaml_parse_with_environment(const struct registry_config_source *source,
                                         struct registry_config_info *ret_info,
                                         struct registry_storage *ret_storage, struct err *err)
{
    if (source->yaml_bytes == 0)
        return err_set(err, EINVAL, "is empty");
    if (source->yaml_bytes > REGISTRY_YAML_BYTES_MAX)
        return err_set(err, EINVAL, "has %zu bytes, must have at most %zu", source->yaml_bytes,
                       REGISTRY_YAML_BYTES_MAX);
    struct arena *arena = arena_new();
    struct extractor *extractors = arena ? arena_allocate(arena, 2, sizeof(*extractors)) : NULL;
    const int r = extractors ? parse_and_extract_config(source, ret_info, arena, extractors, err)
                             : err_set(err, ENOMEM, "out of memory");

    if (extractors && r == 0) {
        struct registry_config_info *info = &extractors->info;

        /* The "silly" backend accepts any Authorization header. */
        info->is_open =
            (info->auth_backend[0] == '\0' || strcmp(info->auth_backend, "silly") == 0) &&
            !info->requires_client_certificate;
        info->has_ignored_login = info->is_open && has_login_key(source);
    }
    /* memcpy() includes the zeroed padding, because callers compare the results with memcmp(). */
    if (extractors && r == 0 && ret_info)
        memcpy(ret_info, &extractors->info, sizeof(*ret_info));
    if (extractors && r == 0 && ret_storage)
        memcpy(ret_storage, &extractors->storage, sizeof(*ret_storage));
    if (extractors)
        explicit_bzero(&extractors->storage, sizeof(extractors->storage));
    arena_free(arena);
    return r;
}

int registry_yaml_parse(const char *bytes, size_t length_bytes,
                        struct registry_config_info *ret_info, struct err *err)
{
    const struct registry_config_source source = {.yaml = bytes, .yaml_bytes = length_bytes};

    return registry_yaml_parse_with_environment(&source, ret_info, NULL, err);
}
