/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/distribution/registry_yaml.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "base/monotime.h"
#include "base/net/address.h"
#include "base/net/proxy.h"
#include "base/net/url.h"
#include "base/string_list.h"
#include "supervisord/distribution/registry_option.h"
#include "supervisord/distribution/registry_overlay.h"
#include "supervisord/distribution/registry_section.h"
#include "supervisord/distribution/yaml_value.h"

#define NAME_CHARS  "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._"
#define HOST_CHARS  NAME_CHARS ":%"
#define HOST_LENGTH 54 /* Leaves space for brackets and a port within REGISTRY_LISTEN_BYTES. */

_Static_assert(REGISTRY_VALIDATOR_WARNINGS_BYTES <= REGISTRY_STRING_LIST_BYTES,
               "there is room for all remarks");
_Static_assert(REGISTRY_VALIDATOR_MESSAGE_BYTES <=
                   sizeof(((struct registry_facts *)0)->reject_reason),
               "there is room for a refusal");

struct extractor {
    struct registry_validator validator;
    struct registry_facts facts;
    struct registry_storage storage;
};

#define reject(extractor, node, ...)                                                               \
    registry_validator_reject(&(extractor)->validator, REGISTRY_ANY, node, __VA_ARGS__)

static const struct yaml_tree_node *find_value(const struct extractor *extractor,
                                               enum registry_meaning meaning)
{
    const struct yaml_tree_node *node =
        registry_validator_next(&extractor->validator, meaning, NULL);

    return node && *node->text ? node : NULL;
}

static void add_file(struct extractor *extractor, const struct yaml_tree_node *node,
                     const char *name)
{
    struct registry_facts *facts = &extractor->facts;

    if (!node || node->text[0] == '\0' || node->variable)
        return;
    if (node->text[0] != '/')
        reject(extractor, node, "%s: is \"%.64s\", must be an absolute path", name, node->text);
    else if (strlen(node->text) >= REGISTRY_PATH_BYTES ||
             !string_list_add(facts->files, &facts->files_bytes, sizeof(facts->files), node->text))
        reject(extractor, node, "%s: the files it names are too many or their paths too long",
               name);
}

static void add_files(struct extractor *extractor, enum registry_meaning meaning, const char *name)
{
    const struct yaml_tree_node *node = NULL;

    while ((node = registry_validator_next(&extractor->validator, meaning, node)))
        add_file(extractor, node, name);
}

static void copy_value(struct extractor *extractor, const struct yaml_tree_node *node,
                       const char *name, char *field, size_t capacity_bytes)
{
    const size_t length = strlen(node->text);

    for (size_t i = 0; i < length; i++) {
        if ((unsigned char)node->text[i] >= ' ' && node->text[i] != '\x7f')
            continue;
        reject(extractor, node, "%s: holds a control character", name);
        return;
    }
    if (length < capacity_bytes)
        memcpy(field, node->text, length);
    else
        reject(extractor, node, "%s: has %zu characters, must have at most %zu", name, length,
               capacity_bytes - 1);
}

/*
 * Records the host and port in the YAML value `node`. Endpoints beyond REGISTRY_YAML_ENDPOINTS_MAX
 * are dropped.
 */
static void add_endpoint(struct extractor *extractor, const struct yaml_tree_node *node,
                         enum registry_endpoint_kind kind)
{
    struct registry_facts *facts = &extractor->facts;
    struct registry_endpoint *endpoint = &facts->endpoints[facts->endpoint_count];

    if (!node || facts->endpoint_count == REGISTRY_YAML_ENDPOINTS_MAX ||
        !registry_endpoint_parse(node->text, endpoint))
        return;
    endpoint->kind = (uint8_t)kind;
    endpoint->line = node->variable ? 0 : node->line;
    facts->endpoint_count++;
}

static void add_endpoints(struct extractor *extractor, enum registry_meaning meaning,
                          enum registry_endpoint_kind kind)
{
    const struct yaml_tree_node *node = NULL;

    while ((node = registry_validator_next(&extractor->validator, meaning, node)))
        add_endpoint(extractor, node, kind);
}

/* Parses a port number or a service name such as "https". */
static uint16_t read_port(const char *text)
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
    if (!colon || length > HOST_LENGTH)
        return 0;
    memcpy(host, text + is_bracketed, length - 2 * (size_t)is_bracketed);
    if (host[strspn(host, HOST_CHARS)] != '\0' || (!is_bracketed && strchr(host, ':')))
        return 0;
    return read_port(colon + 1);
}

static void format_listen_address(char addr[REGISTRY_LISTEN_ADDRESS_BYTES], const char *host,
                                  uint16_t port)
{
    const bool is_ipv6 = strchr(host, ':');

    snprintf(addr, REGISTRY_LISTEN_ADDRESS_BYTES, "%s%.*s%s:%u", is_ipv6 ? "[" : "", HOST_LENGTH,
             host, is_ipv6 ? "]" : "", port);
}

static void extract_addr(struct extractor *extractor)
{
    const struct yaml_tree_node *node = find_value(extractor, REGISTRY_MEANS_ADDR);
    struct registry_facts *facts = &extractor->facts;

    if (strcmp(registry_validator_text(&extractor->validator, REGISTRY_MEANS_NET), "unix") == 0)
        reject(extractor, find_value(extractor, REGISTRY_MEANS_NET),
               "http.net: is \"unix\", must be tcp");
    else if (!node)
        reject(extractor, node, "http.addr: is missing, must be host:port as in \":5000\"");
    else if ((facts->port = parse_listen_address(node->text, facts->host)) == 0)
        reject(extractor, node, "http.addr: is \"%.63s\", must be host:port as in \":5000\"",
               node->text);
    else
        format_listen_address(facts->addr, facts->host, facts->port);
    add_endpoint(extractor, node, REGISTRY_ENDPOINT_LISTEN);
}

/* Port 0 is allowed: the debug server then uses a free port, which conflicts with nothing. */
static void extract_debug_addr(struct extractor *extractor)
{
    const struct yaml_tree_node *node = find_value(extractor, REGISTRY_MEANS_DEBUG);
    struct registry_facts *facts = &extractor->facts;
    char host[REGISTRY_LISTEN_ADDRESS_BYTES];

    if (!node)
        return;
    facts->debug_port = parse_listen_address(node->text, host);
    if (facts->debug_port != 0)
        format_listen_address(facts->debug, host, facts->debug_port);
    else if (!strrchr(node->text, ':') || strcmp(strrchr(node->text, ':'), ":0") != 0)
        reject(extractor, node, "http.debug.addr: is \"%.63s\", must be host:port as in \":5001\"",
               node->text);
}

/*
 * Extracts http.prefix. Its characters are restricted because it becomes part of the health probe
 * URLs.
 */
static void extract_prefix(struct extractor *extractor)
{
    const struct yaml_tree_node *node = find_value(extractor, REGISTRY_MEANS_PREFIX);
    char *prefix = extractor->facts.prefix;

    if (!node)
        return;
    if (node->text[0] != '/' || node->text[strspn(node->text, NAME_CHARS "/~+")] != '\0')
        reject(
            extractor, node,
            "http.prefix: must begin with / and be of letters, digits and -._~+ as in \"/registry/\"");
    else
        copy_value(extractor, node, "http.prefix", prefix, sizeof(extractor->facts.prefix));
    while (*prefix && prefix[strlen(prefix) - 1] == '/')
        prefix[strlen(prefix) - 1] = '\0';
}

static void extract_drain_timeout(struct extractor *extractor)
{
    const struct yaml_tree_node *node = find_value(extractor, REGISTRY_MEANS_DRAIN);
    int64_t timeout_ns = 0;

    if (!node)
        return;
    const struct yaml_value value = yaml_value_read(node->text, node->is_plain);
    if (value.kind != YAML_VALUE_STRING)
        timeout_ns = value.integer;
    /* An invalid duration has already been rejected. */
    else
        (void)yaml_value_parse_duration(node->text, &timeout_ns);
    /* A bare number means nanoseconds; treat less than 1 ms as unset. */
    extractor->facts.drain_ns = timeout_ns >= NS_PER_MS ? timeout_ns : 0;
}

/*
 * Stores `name` as the TLS server name if none is set yet. IP addresses are skipped, because Let's
 * Encrypt issues certificates for host names.
 */
static void extract_server_name(struct extractor *extractor, const char *name)
{
    char *server_name = extractor->facts.server_name;
    struct address address;

    if (address_parse(name, &address) < 0 && server_name[0] == '\0' &&
        strlen(name) < sizeof(extractor->facts.server_name) &&
        name[strspn(name, NAME_CHARS)] == '\0')
        memcpy(server_name, name, strlen(name));
}

static void extract_tls(struct extractor *extractor)
{
    const struct yaml_tree_node *name = NULL;
    struct registry_facts *facts = &extractor->facts;
    struct url url;

    facts->letsencrypt = find_value(extractor, REGISTRY_MEANS_CACHE_FILE);
    facts->tls = facts->letsencrypt || find_value(extractor, REGISTRY_MEANS_CERTIFICATE);
    facts->client_certificates = facts->tls && find_value(extractor, REGISTRY_MEANS_CLIENT_CA);
    while ((name = registry_validator_next(&extractor->validator, REGISTRY_MEANS_LETSENCRYPT_HOST,
                                           name)))
        extract_server_name(extractor, name->text);
    /*
     * If the port in http.host is not the listen port, that host is a proxy, which may have its own
     * certificate.
     */
    if (url_parse(registry_validator_text(&extractor->validator, REGISTRY_MEANS_HOST), &url) ==
            URL_OK &&
        (facts->letsencrypt || url.port == facts->port))
        extract_server_name(extractor, url.host);
    snprintf(facts->certificate, sizeof(facts->certificate), "%.255s",
             registry_validator_text(&extractor->validator, REGISTRY_MEANS_CERTIFICATE));
    add_files(extractor, REGISTRY_MEANS_CERTIFICATE, "http.tls.certificate");
    add_files(extractor, REGISTRY_MEANS_KEY, "http.tls.key");
    add_files(extractor, REGISTRY_MEANS_CLIENT_CA, "http.tls.clientcas");
}

/* The registry parses http.host as a Go URL, in which a host must be preceded by a scheme. */
static void extract_host(struct extractor *extractor)
{
    const struct yaml_tree_node *node = find_value(extractor, REGISTRY_MEANS_HOST);

    if (!node)
        return;
    const size_t delimiter_offset = strcspn(node->text, ":/");
    const bool has_scheme = node->text[delimiter_offset] == ':' && delimiter_offset > 0 &&
                            !(node->text[0] >= '0' && node->text[0] <= '9');
    if (node->text[delimiter_offset] == ':' && !has_scheme)
        reject(extractor, node, "http.host: must be a URL as in \"https://registry.example:5000\"");
    else if (!strstr(node->text, "://"))
        registry_validator_warn(&extractor->validator, node,
                                "http.host: says nothing without http:// or https:// before it");
    else
        add_endpoint(extractor, node, REGISTRY_ENDPOINT_PUSH);
    if (strncmp(node->text, "http://", strlen("http://")) == 0 &&
        find_value(extractor, REGISTRY_MEANS_CERTIFICATE))
        registry_validator_warn(&extractor->validator, node,
                                "http.host: begins with http://, but the registry speaks TLS, so "
                                "every push fails: write https://");
}

static void extract_http(struct extractor *extractor)
{
    extract_addr(extractor);
    extract_debug_addr(extractor);
    extract_prefix(extractor);
    extract_drain_timeout(extractor);
    extract_host(extractor);
    extract_tls(extractor);
    extractor->facts.has_secret = find_value(extractor, REGISTRY_MEANS_SECRET);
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

    snprintf(path, sizeof(path), "storage.%s.%s",
             registry_section_driver(&extractor->validator, &options), option);
    const struct yaml_tree_node *node = yaml_tree_find(options, option);
    if (!node)
        return;
    struct yaml_tree_node formatted_node = *node;
    formatted_node.text = value;
    copy_value(extractor, &formatted_node, path, field, size_bytes);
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
    struct registry_facts *facts = &extractor->facts;
    char endpoint[REGISTRY_PATH_BYTES - sizeof("https://")] = "";

    extract_option(extractor, "regionendpoint", s3->endpoint, endpoint, sizeof(endpoint));
    while (*endpoint && endpoint[strlen(endpoint) - 1] == '/')
        endpoint[strlen(endpoint) - 1] = '\0';
    const char *scheme = s3->plain_http ? "http://" : "https://";
    snprintf(facts->s3_url, sizeof(facts->s3_url), "%s%s",
             strstr(endpoint, "://") || !*endpoint ? "" : scheme, endpoint);
    facts->endpoint_has_proxy = is_behind_proxy(facts->s3_url, s3);
    extract_option(extractor, "bucket", s3->bucket, facts->bucket, sizeof(facts->bucket));
    memcpy(facts->region, s3->region, sizeof(facts->region));
    memcpy(facts->root, s3->root_directory, sizeof(facts->root));
    memcpy(facts->ca_file, s3->ca_file, sizeof(facts->ca_file));
}

/* For each storage driver, the option that sets a custom endpoint. */
static const struct {
    const char *driver, *option;
} storage_endpoint_options[] = {{"s3", "regionendpoint"},
                                {"s3aws", "regionendpoint"},
                                {"azure", "serviceurl"},
                                {"swift", "authurl"},
                                {"oss", "endpoint"}};

static void extract_storage(struct extractor *extractor)
{
    const struct yaml_tree_node *storage =
        registry_validator_next(&extractor->validator, REGISTRY_MEANS_STORAGE, NULL);
    const struct yaml_tree_node *options;
    const char *driver = registry_section_driver(&extractor->validator, &options);
    struct registry_facts *facts = &extractor->facts;

    snprintf(facts->storage, sizeof(facts->storage), "%s", driver);
    facts->readonly = registry_option_bool(
        yaml_tree_find(yaml_tree_find(storage, "maintenance"), "readonly"), "enabled", false);
    facts->s3_tls_verify = !registry_option_bool(options, "skipverify", false);
    for (size_t i = 0; i < ARRAY_SIZE(storage_endpoint_options); i++)
        if (strcmp(driver, storage_endpoint_options[i].driver) == 0)
            add_endpoint(extractor, yaml_tree_find(options, storage_endpoint_options[i].option),
                         REGISTRY_ENDPOINT_STORE);
    if (strcmp(driver, "gcs") == 0)
        add_file(extractor, yaml_tree_find(options, "keyfile"), "storage.gcs.keyfile");
    facts->is_accessible = extractor->storage.inaccessible_reason[0] == '\0';
    facts->has_inmemory_cache = extractor->storage.cache == REGISTRY_STORAGE_CACHE_INMEMORY;
    memcpy(facts->root, extractor->storage.directory, sizeof(facts->root));
    if (extractor->storage.driver == REGISTRY_STORAGE_S3)
        extract_s3(extractor, &extractor->storage.s3);
}

/*
 * Determines where the registry redirects image downloads. The default target is the storage
 * endpoint. A middleware or the s3 option redirectendpoint can set another target.
 */
static void extract_redirects(struct extractor *extractor)
{
    const struct yaml_tree_node *redirect = yaml_tree_find(
        registry_validator_next(&extractor->validator, REGISTRY_MEANS_STORAGE, NULL), "redirect");
    const struct yaml_tree_node *middleware = registry_section_middleware(&extractor->validator);
    const struct yaml_tree_node *options;
    struct registry_facts *facts = &extractor->facts;
    const size_t initial_count = facts->endpoint_count;

    const bool is_s3 =
        strncmp(registry_section_driver(&extractor->validator, &options), "s3", 2) == 0;
    facts->redirect_is_explicit = redirect;
    if (registry_option_bool(redirect, "disable", false))
        return;
    for (const struct yaml_tree_item *item = middleware ? middleware->first : NULL; item;
         item = item->next) {
        const struct yaml_tree_node *middleware_options = yaml_tree_find(item->value, "options");
        add_endpoint(extractor, yaml_tree_find(middleware_options, "baseurl"),
                     REGISTRY_ENDPOINT_PULL);
        add_endpoint(extractor, yaml_tree_find(middleware_options, "host"), REGISTRY_ENDPOINT_PULL);
    }
    for (size_t i = 0; i < initial_count && facts->endpoint_count == initial_count; i++)
        if (facts->endpoints[i].kind == REGISTRY_ENDPOINT_STORE)
            facts->redirect = facts->endpoints[i];
    if (is_s3)
        add_endpoint(extractor, yaml_tree_find(options, "redirectendpoint"),
                     REGISTRY_ENDPOINT_PULL);
    facts->has_redirect_endpoint =
        facts->redirect.kind != REGISTRY_ENDPOINT_NONE && facts->endpoint_count > initial_count;
}

/* Collects the private key file of each storage middleware, even if redirects are disabled. */
static void extract_middleware(struct extractor *extractor)
{
    const struct yaml_tree_node *list = registry_section_middleware(&extractor->validator);

    for (const struct yaml_tree_item *item = list ? list->first : NULL; item; item = item->next)
        add_file(extractor, yaml_tree_find(yaml_tree_find(item->value, "options"), "privatekey"),
                 "middleware.storage.options.privatekey");
}

static void extract_auth(struct extractor *extractor)
{
    static const char *const files[] = {"path", "rootcertbundle", "jwks"};
    const struct yaml_tree_node *options;
    const char *name = registry_section_auth(&extractor->validator, &options);
    char path[REGISTRY_VALIDATOR_PATH_BYTES];

    snprintf(extractor->facts.auth, sizeof(extractor->facts.auth), "%s", name);
    for (size_t i = 0; i < ARRAY_SIZE(files); i++) {
        snprintf(path, sizeof(path), "auth.%s.%s", name, files[i]);
        add_file(extractor, yaml_tree_find(options, files[i]), path);
    }
    /* With autoredirect, clients log in at the address that they pull from. */
    if (strcmp(name, "token") == 0 && !registry_option_bool(options, "autoredirect", false))
        add_endpoint(extractor, yaml_tree_find(options, "realm"), REGISTRY_ENDPOINT_LOGIN);
}

/* Redis is used only by the blob descriptor cache. */
static void extract_redis(struct extractor *extractor)
{
    static const struct {
        enum registry_meaning meaning;
        const char *name;
    } files[] = {{REGISTRY_MEANS_REDIS_CERTIFICATE, "redis.tls.certificate"},
                 {REGISTRY_MEANS_REDIS_KEY, "redis.tls.key"},
                 {REGISTRY_MEANS_REDIS_CA, "redis.tls.rootcas"},
                 {REGISTRY_MEANS_REDIS_OLD_CA, "redis.tls.clientcas"}};
    bool has_tls = false;

    for (size_t i = 0; i < ARRAY_SIZE(files); i++) {
        add_files(extractor, files[i].meaning, files[i].name);
        has_tls = has_tls || find_value(extractor, files[i].meaning);
    }
    if (extractor->storage.cache != REGISTRY_STORAGE_CACHE_REDIS)
        return;
    extractor->facts.redis_tls = has_tls;
    add_endpoints(extractor, REGISTRY_MEANS_REDIS, REGISTRY_ENDPOINT_REDIS);
    add_endpoints(extractor, REGISTRY_MEANS_REDIS_ADDRS, REGISTRY_ENDPOINT_REDIS);
}

static void extract_all(struct extractor *extractor)
{
    extract_http(extractor);
    extract_storage(extractor);
    extract_auth(extractor);
    extract_redis(extractor);
    extract_middleware(extractor);
    extract_redirects(extractor);
    add_files(extractor, REGISTRY_MEANS_SIGNING_KEY, "compatibility.schema1.signingkeyfile");
    extractor->facts.is_proxy = find_value(extractor, REGISTRY_MEANS_REMOTE);
    add_endpoints(extractor, REGISTRY_MEANS_REMOTE, REGISTRY_ENDPOINT_REMOTE);
    add_endpoints(extractor, REGISTRY_MEANS_HEALTH_URI, REGISTRY_ENDPOINT_HEALTH_CHECK);
    add_endpoints(extractor, REGISTRY_MEANS_HEALTH_ADDR, REGISTRY_ENDPOINT_HEALTH_CHECK);
    add_endpoints(extractor, REGISTRY_MEANS_NOTIFICATION_URL, REGISTRY_ENDPOINT_NOTIFICATION);
}

/*
 * Stores the validation result in the registry facts. Fails only if all registry versions reject
 * the configuration; a rejection by one version is evaluated later, when the registry binary is
 * known.
 */
static int finish_extraction(struct extractor *extractor, struct err *err)
{
    const struct registry_validator *validator = &extractor->validator;
    struct registry_facts *facts = &extractor->facts;
    const char *first_error = validator->first_errors[validator->rejected_by == REGISTRY_3];

    if (validator->rejected_by == REGISTRY_ANY)
        return err_set(err, EINVAL, "%s", validator->first_errors[0]);
    facts->rejected_by =
        validator->unknown_plugin[0] ? REGISTRY_ANY : (uint8_t)validator->rejected_by;
    memcpy(facts->reject_reason,
           validator->unknown_plugin[0] ? validator->unknown_plugin : first_error,
           sizeof(validator->unknown_plugin));
    facts->warnings_bytes = (uint16_t)validator->warnings_bytes;
    memcpy(facts->warnings, validator->warnings, validator->warnings_bytes);
    return 0;
}

/*
 * Recomputes the file list and the redirect target from config.yml alone, ignoring the environment,
 * because they determine the digest of the configuration bundle.
 * All regha releases must compute the same digest. Also, the bundle's environment includes a
 * variable that regha derives from the redirect target.
 */
static void extract_bundle_inputs(struct extractor *extractor, struct extractor *file_extractor,
                                  const struct yaml_tree_node *file_root)
{
    struct registry_facts *facts = &extractor->facts;
    const struct yaml_tree_node *options;

    registry_validator_run(&file_extractor->validator, file_root);
    extract_all(file_extractor);
    (void)registry_section_driver(&extractor->validator, &options);
    const struct yaml_tree_node *endpoint = yaml_tree_find(options, "regionendpoint");
    if (endpoint && registry_endpoint_is_loopback(facts->redirect.host) &&
        !registry_endpoint_is_loopback(file_extractor->facts.redirect.host))
        registry_validator_warn(&extractor->validator, endpoint,
                                "clients cannot follow redirects to %s: set "
                                "REGISTRY_STORAGE_REDIRECT_DISABLE=true",
                                facts->redirect.host);
    facts->files_bytes = file_extractor->facts.files_bytes;
    memcpy(facts->files, file_extractor->facts.files, sizeof(facts->files));
    memcpy(&facts->redirect, &file_extractor->facts.redirect, sizeof(facts->redirect));
    facts->redirect_is_explicit = file_extractor->facts.redirect_is_explicit;
    facts->has_redirect_endpoint = file_extractor->facts.has_redirect_endpoint;
}

/*
 * Parses, validates and extracts the registry's configuration. The array of extractors must be
 * zeroed; its second element is used for config.yml without the environment.
 */
static int parse_and_extract(const struct registry_source *source, bool needs_facts,
                             struct arena *arena, struct extractor extractors[2], struct err *err)
{
    const unsigned versions = source->release == 2   ? REGISTRY_2
                              : source->release == 3 ? REGISTRY_3
                                                     : REGISTRY_ANY;
    struct registry_validator *validator = &extractors->validator;
    const struct yaml_tree_node *file_root = NULL;
    int r = yaml_tree_read(source->yaml, source->yaml_bytes, arena, &file_root, err);
    const struct yaml_tree_node *root = file_root;

    if (r == 0)
        r = registry_overlay_apply(&root, source->environment, versions, arena, err);
    if (r < 0)
        return r;
    registry_validator_run(validator, root);
    if (validator->rejected_by != REGISTRY_ANY)
        registry_section_validate(validator);
    registry_storage_validate(validator, source->environment);
    const unsigned accepting_versions = versions & ~validator->rejected_by;
    if (validator->rejected_by == REGISTRY_ANY || (!needs_facts && accepting_versions == 0))
        return err_set(err, EINVAL, "%s", validator->first_errors[versions == REGISTRY_3]);
    registry_storage_extract(validator, source->environment,
                             accepting_versions ? accepting_versions : versions,
                             &extractors->storage);
    if (!needs_facts)
        return 0;
    extract_all(extractors);
    if (root != file_root)
        extract_bundle_inputs(extractors, &extractors[1], file_root);
    return finish_extraction(extractors, err);
}

int registry_yaml_resolve(const struct registry_source *source, struct registry_facts *ret_facts,
                          struct registry_storage *ret_storage, struct err *err)
{
    if (source->yaml_bytes == 0)
        return err_set(err, EINVAL, "is empty");
    if (source->yaml_bytes > REGISTRY_YAML_BYTES_MAX)
        return err_set(err, EINVAL, "has %zu bytes, must have at most %zu", source->yaml_bytes,
                       REGISTRY_YAML_BYTES_MAX);
    struct arena *arena = arena_new();
    struct extractor *extractors = arena ? arena_allocate(arena, 2, sizeof(*extractors)) : NULL;
    const int r = extractors ? parse_and_extract(source, ret_facts, arena, extractors, err)
                             : err_set(err, ENOMEM, "no memory");

    /* memcpy() includes the zeroed padding, because callers compare the results with memcmp(). */
    if (extractors && r == 0 && ret_facts)
        memcpy(ret_facts, &extractors->facts, sizeof(*ret_facts));
    if (extractors && r == 0 && ret_storage)
        memcpy(ret_storage, &extractors->storage, sizeof(*ret_storage));
    if (extractors)
        explicit_bzero(&extractors->storage, sizeof(extractors->storage));
    arena_free(arena);
    return r;
}

int registry_yaml_read(const char *bytes, size_t length_bytes, struct registry_facts *ret_facts,
                       struct err *err)
{
    const struct registry_source source = {.yaml = bytes, .yaml_bytes = length_bytes};

    return registry_yaml_resolve(&source, ret_facts, NULL, err);
}
