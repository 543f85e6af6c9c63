/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/registry_yaml.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "base/monotime.h"
#include "base/net/address.h"
#include "base/net/proxy.h"
#include "base/net/url.h"
#include "base/texts.h"
#include "supervisord/settings/registry_option.h"
#include "supervisord/settings/registry_overlay.h"
#include "supervisord/settings/registry_section.h"
#include "supervisord/settings/yaml_value.h"

#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._"
#define HOST_LETTERS NAME_LETTERS ":%"
#define HOST_LENGTH  54 /* with brackets and port it fits into REGISTRY_LISTEN_BYTES */

_Static_assert(REGISTRY_READING_REMARKS <= REGISTRY_LIST_BYTES, "there is room for all remarks");
_Static_assert(REGISTRY_READING_SAID <= sizeof(((struct registry_facts *)0)->refusal),
               "there is room for a refusal");

struct work {
    struct registry_reading reading;
    struct registry_facts facts;
    struct registry_storage storage;
};

#define refuse(work, node, ...)                                                                    \
    registry_reading_refuse(&(work)->reading, REGISTRY_ANY, node, __VA_ARGS__)

static const struct yaml_tree_node *find(const struct work *work, enum registry_meaning means)
{
    const struct yaml_tree_node *node = registry_reading_next(&work->reading, means, NULL);

    return node && *node->text ? node : NULL;
}

static void add_file(struct work *work, const struct yaml_tree_node *node, const char *name)
{
    struct registry_facts *facts = &work->facts;

    if (!node || node->text[0] == '\0' || node->variable)
        return;
    if (node->text[0] != '/')
        refuse(work, node, "%s: is \"%.64s\", must be an absolute path", name, node->text);
    else if (strlen(node->text) >= REGISTRY_PATH_BYTES ||
             !texts_add(facts->files, &facts->files_bytes, sizeof(facts->files), node->text))
        refuse(work, node, "%s: the files it names are too many or their paths too long", name);
}

static void add_files(struct work *work, enum registry_meaning means, const char *name)
{
    const struct yaml_tree_node *node = NULL;

    while ((node = registry_reading_next(&work->reading, means, node)))
        add_file(work, node, name);
}

static void take_text(struct work *work, const struct yaml_tree_node *node, const char *name,
                      char *field, size_t room_bytes)
{
    const size_t length = strlen(node->text);

    for (size_t at = 0; at < length; at++) {
        if ((unsigned char)node->text[at] >= ' ' && node->text[at] != '\x7f')
            continue;
        refuse(work, node, "%s: holds a control character", name);
        return;
    }
    if (length < room_bytes)
        memcpy(field, node->text, length);
    else
        refuse(work, node, "%s: has %zu characters, must have at most %zu", name, length,
               room_bytes - 1);
}

/* More of them than there is room for are not judged. */
static void add_place(struct work *work, const struct yaml_tree_node *node,
                      enum registry_place_kind kind)
{
    struct registry_facts *facts = &work->facts;
    struct registry_place *place = &facts->places[facts->place_count];

    if (!node || facts->place_count == REGISTRY_YAML_PLACES_MAX ||
        !registry_place_parse(node->text, place))
        return;
    place->kind = (uint8_t)kind;
    place->line = node->variable ? 0 : node->line;
    facts->place_count++;
}

static void add_places(struct work *work, enum registry_meaning means,
                       enum registry_place_kind kind)
{
    const struct yaml_tree_node *node = NULL;

    while ((node = registry_reading_next(&work->reading, means, node)))
        add_place(work, node, kind);
}

/* A port may have the name of its service. */
static uint16_t read_port(const char *text)
{
    static const struct {
        const char *name;
        uint16_t port;
    } services[] = {{"http", 80}, {"https", 443}, {"http-alt", 8080}, {"webcache", 8080}};

    for (size_t at = 0; at < ARRAY_SIZE(services); at++)
        if (strcmp(text, services[at].name) == 0)
            return services[at].port;
    return url_parse_port(text, strlen(text));
}

/* ":5000", "127.0.0.1:5000", "[::1]:https". Returns the port; 0: there is none that stays. */
static uint16_t take_listen(const char *text, char host[REGISTRY_LISTEN_BYTES])
{
    const char *colon = strrchr(text, ':');
    const size_t length = colon ? (size_t)(colon - text) : 0;
    const bool is_bracketed = length > 1 && text[0] == '[' && colon[-1] == ']';

    memset(host, 0, REGISTRY_LISTEN_BYTES);
    if (!colon || length > HOST_LENGTH)
        return 0;
    memcpy(host, text + is_bracketed, length - 2 * (size_t)is_bracketed);
    if (host[strspn(host, HOST_LETTERS)] != '\0' || (!is_bracketed && strchr(host, ':')))
        return 0;
    return read_port(colon + 1);
}

static void write_listen(char addr[REGISTRY_LISTEN_BYTES], const char *host, uint16_t port)
{
    const bool is_ipv6 = strchr(host, ':');

    snprintf(addr, REGISTRY_LISTEN_BYTES, "%s%.*s%s:%u", is_ipv6 ? "[" : "", HOST_LENGTH, host,
             is_ipv6 ? "]" : "", port);
}

static void take_addr(struct work *work)
{
    const struct yaml_tree_node *node = find(work, REGISTRY_MEANS_ADDR);
    struct registry_facts *facts = &work->facts;

    if (strcmp(registry_reading_text(&work->reading, REGISTRY_MEANS_NET), "unix") == 0)
        refuse(work, find(work, REGISTRY_MEANS_NET), "http.net: is \"unix\", must be tcp");
    else if (!node)
        refuse(work, node, "http.addr: is missing, must be host:port as in \":5000\"");
    else if ((facts->port = take_listen(node->text, facts->host)) == 0)
        refuse(work, node, "http.addr: is \"%.63s\", must be host:port as in \":5000\"",
               node->text);
    else
        write_listen(facts->addr, facts->host, facts->port);
    add_place(work, node, REGISTRY_PLACE_LISTEN);
}

/* At port 0 it listens somewhere, which disturbs nobody. */
static void take_debug(struct work *work)
{
    const struct yaml_tree_node *node = find(work, REGISTRY_MEANS_DEBUG);
    struct registry_facts *facts = &work->facts;
    char host[REGISTRY_LISTEN_BYTES];

    if (!node)
        return;
    facts->debug_port = take_listen(node->text, host);
    if (facts->debug_port != 0)
        write_listen(facts->debug, host, facts->debug_port);
    else if (!strrchr(node->text, ':') || strcmp(strrchr(node->text, ':'), ":0") != 0)
        refuse(work, node, "http.debug.addr: is \"%.63s\", must be host:port as in \":5001\"",
               node->text);
}

/* It becomes part of what the probes ask for. */
static void take_prefix(struct work *work)
{
    const struct yaml_tree_node *node = find(work, REGISTRY_MEANS_PREFIX);
    char *prefix = work->facts.prefix;

    if (!node)
        return;
    if (node->text[0] != '/' || node->text[strspn(node->text, NAME_LETTERS "/~+")] != '\0')
        refuse(
            work, node,
            "http.prefix: must begin with / and be of letters, digits and -._~+ as in \"/registry/\"");
    else
        take_text(work, node, "http.prefix", prefix, sizeof(work->facts.prefix));
    while (*prefix && prefix[strlen(prefix) - 1] == '/')
        prefix[strlen(prefix) - 1] = '\0';
}

static void take_drain(struct work *work)
{
    const struct yaml_tree_node *node = find(work, REGISTRY_MEANS_DRAIN);
    int64_t ns = 0;

    if (!node)
        return;
    const struct yaml_value value = yaml_value_read(node->text, node->is_plain);
    if (value.kind != YAML_VALUE_TEXT)
        ns = value.whole;
    else
        (void)yaml_value_span(node->text, &ns);      /* else it was refused before */
    work->facts.drain_ns = ns >= NS_PER_MS ? ns : 0; /* a bare number counts nanoseconds */
}

/* Let's Encrypt has certificates for names, not for addresses. */
static void take_server_name(struct work *work, const char *name)
{
    char *server_name = work->facts.server_name;
    struct address address;

    if (address_parse(name, &address) < 0 && server_name[0] == '\0' &&
        strlen(name) < sizeof(work->facts.server_name) && name[strspn(name, NAME_LETTERS)] == '\0')
        memcpy(server_name, name, strlen(name));
}

static void take_tls(struct work *work)
{
    const struct yaml_tree_node *name = NULL;
    struct registry_facts *facts = &work->facts;
    struct url url;

    facts->letsencrypt = find(work, REGISTRY_MEANS_CACHE_FILE);
    facts->tls = facts->letsencrypt || find(work, REGISTRY_MEANS_CERTIFICATE);
    facts->client_certificates = facts->tls && find(work, REGISTRY_MEANS_CLIENT_CA);
    while ((name = registry_reading_next(&work->reading, REGISTRY_MEANS_NAME, name)))
        take_server_name(work, name->text);
    /* At another port stands a proxy, which may have a certificate of its own. */
    if (url_parse(registry_reading_text(&work->reading, REGISTRY_MEANS_HOST), &url) == URL_OK &&
        (facts->letsencrypt || url.port == facts->port))
        take_server_name(work, url.host);
    snprintf(facts->certificate, sizeof(facts->certificate), "%.255s",
             registry_reading_text(&work->reading, REGISTRY_MEANS_CERTIFICATE));
    add_files(work, REGISTRY_MEANS_CERTIFICATE, "http.tls.certificate");
    add_files(work, REGISTRY_MEANS_KEY, "http.tls.key");
    add_files(work, REGISTRY_MEANS_CLIENT_CA, "http.tls.clientcas");
}

/* The registry reads it as Go does a URL, in which a host needs a scheme before it. */
static void take_host(struct work *work)
{
    const struct yaml_tree_node *node = find(work, REGISTRY_MEANS_HOST);

    if (!node)
        return;
    const size_t first = strcspn(node->text, ":/");
    const bool has_scheme =
        node->text[first] == ':' && first > 0 && !(node->text[0] >= '0' && node->text[0] <= '9');
    if (node->text[first] == ':' && !has_scheme)
        refuse(work, node, "http.host: must be a URL as in \"https://registry.example:5000\"");
    else if (!strstr(node->text, "://"))
        registry_reading_remark(&work->reading, node,
                                "http.host: says nothing without http:// or https:// before it");
    else
        add_place(work, node, REGISTRY_PLACE_PUSH);
    if (strncmp(node->text, "http://", strlen("http://")) == 0 &&
        find(work, REGISTRY_MEANS_CERTIFICATE))
        registry_reading_remark(&work->reading, node,
                                "http.host: begins with http://, but the registry speaks TLS, so "
                                "every push fails: write https://");
}

static void take_http(struct work *work)
{
    take_addr(work);
    take_debug(work);
    take_prefix(work);
    take_drain(work);
    take_host(work);
    take_tls(work);
    work->facts.has_secret = find(work, REGISTRY_MEANS_SECRET);
}

/* take_text() for the value that the driver makes of `option`. */
static void take_option(struct work *work, const char *option, const char *value, char *field,
                        size_t size_bytes)
{
    const struct yaml_tree_node *options;
    char path[REGISTRY_READING_PATH];

    snprintf(path, sizeof(path), "storage.%s.%s", registry_section_driver(&work->reading, &options),
             option);
    const struct yaml_tree_node *node = yaml_tree_find(options, option);
    if (!node)
        return;
    struct yaml_tree_node formatted = *node;
    formatted.text = value;
    take_text(work, &formatted, path, field, size_bytes);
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

static void take_s3(struct work *work, const struct s3_config *s3)
{
    struct registry_facts *facts = &work->facts;
    char bare[REGISTRY_PATH_BYTES - sizeof("https://")] = "";

    take_option(work, "regionendpoint", s3->endpoint, bare, sizeof(bare));
    while (*bare && bare[strlen(bare) - 1] == '/')
        bare[strlen(bare) - 1] = '\0';
    const char *scheme = s3->plain_http ? "http://" : "https://";
    snprintf(facts->endpoint, sizeof(facts->endpoint), "%s%s",
             strstr(bare, "://") || !*bare ? "" : scheme, bare);
    facts->endpoint_has_proxy = is_behind_proxy(facts->endpoint, s3);
    take_option(work, "bucket", s3->bucket, facts->bucket, sizeof(facts->bucket));
    memcpy(facts->region, s3->region, sizeof(facts->region));
    memcpy(facts->root, s3->root_directory, sizeof(facts->root));
    memcpy(facts->ca_file, s3->ca_file, sizeof(facts->ca_file));
}

/* Where each driver has the address of its storage, if that is not its maker's. */
static const struct {
    const char *driver, *option;
} endpoints[] = {{"s3", "regionendpoint"},
                 {"s3aws", "regionendpoint"},
                 {"azure", "serviceurl"},
                 {"swift", "authurl"},
                 {"oss", "endpoint"}};

static void take_storage(struct work *work)
{
    const struct yaml_tree_node *storage =
        registry_reading_next(&work->reading, REGISTRY_MEANS_STORAGE, NULL);
    const struct yaml_tree_node *options;
    const char *driver = registry_section_driver(&work->reading, &options);
    struct registry_facts *facts = &work->facts;

    snprintf(facts->storage, sizeof(facts->storage), "%s", driver);
    facts->readonly = registry_option_truth(
        yaml_tree_find(yaml_tree_find(storage, "maintenance"), "readonly"), "enabled", false);
    facts->endpoint_verify = !registry_option_truth(options, "skipverify", false);
    for (size_t at = 0; at < ARRAY_SIZE(endpoints); at++)
        if (strcmp(driver, endpoints[at].driver) == 0)
            add_place(work, yaml_tree_find(options, endpoints[at].option), REGISTRY_PLACE_STORE);
    if (strcmp(driver, "gcs") == 0)
        add_file(work, yaml_tree_find(options, "keyfile"), "storage.gcs.keyfile");
    facts->is_accessible = work->storage.inaccessible[0] == '\0';
    facts->has_inmemory_cache = work->storage.cache == REGISTRY_STORAGE_CACHE_INMEMORY;
    memcpy(facts->root, work->storage.directory, sizeof(facts->root));
    if (work->storage.driver == REGISTRY_STORAGE_S3)
        take_s3(work, &work->storage.s3);
}

/*
 * Clients are sent to the storage by default. A middleware has an address for them, and so has the
 * redirectendpoint of s3, but not with every release.
 */
static void take_redirects(struct work *work)
{
    const struct yaml_tree_node *redirect = yaml_tree_find(
        registry_reading_next(&work->reading, REGISTRY_MEANS_STORAGE, NULL), "redirect");
    const struct yaml_tree_node *middleware = registry_section_middleware(&work->reading);
    const struct yaml_tree_node *options;
    struct registry_facts *facts = &work->facts;
    const size_t stores = facts->place_count;

    const bool is_s3 = strncmp(registry_section_driver(&work->reading, &options), "s3", 2) == 0;
    facts->redirect_written = redirect;
    if (registry_option_truth(redirect, "disable", false))
        return;
    for (const struct yaml_tree_item *item = middleware ? middleware->first : NULL; item;
         item = item->next) {
        const struct yaml_tree_node *wanted = yaml_tree_find(item->value, "options");
        add_place(work, yaml_tree_find(wanted, "baseurl"), REGISTRY_PLACE_PULL);
        add_place(work, yaml_tree_find(wanted, "host"), REGISTRY_PLACE_PULL);
    }
    for (size_t at = 0; at < stores && facts->place_count == stores; at++)
        if (facts->places[at].kind == REGISTRY_PLACE_STORE)
            facts->redirect = facts->places[at];
    if (is_s3)
        add_place(work, yaml_tree_find(options, "redirectendpoint"), REGISTRY_PLACE_PULL);
    facts->has_redirect_endpoint =
        facts->redirect.kind != REGISTRY_PLACE_NONE && facts->place_count > stores;
}

/* A middleware's files, whether it sends clients anywhere or not. */
static void take_middleware(struct work *work)
{
    const struct yaml_tree_node *list = registry_section_middleware(&work->reading);

    for (const struct yaml_tree_item *item = list ? list->first : NULL; item; item = item->next)
        add_file(work, yaml_tree_find(yaml_tree_find(item->value, "options"), "privatekey"),
                 "middleware.storage.options.privatekey");
}

static void take_auth(struct work *work)
{
    static const char *const files[] = {"path", "rootcertbundle", "jwks"};
    const struct yaml_tree_node *options;
    const char *name = registry_section_auth(&work->reading, &options);
    char path[REGISTRY_READING_PATH];

    snprintf(work->facts.auth, sizeof(work->facts.auth), "%s", name);
    for (size_t at = 0; at < ARRAY_SIZE(files); at++) {
        snprintf(path, sizeof(path), "auth.%s.%s", name, files[at]);
        add_file(work, yaml_tree_find(options, files[at]), path);
    }
    /* With autoredirect clients log in where they pull. */
    if (strcmp(name, "token") == 0 && !registry_option_truth(options, "autoredirect", false))
        add_place(work, yaml_tree_find(options, "realm"), REGISTRY_PLACE_LOGIN);
}

/* Nothing but the cache of blob descriptors uses Redis. */
static void take_redis(struct work *work)
{
    static const struct {
        enum registry_meaning means;
        const char *name;
    } files[] = {{REGISTRY_MEANS_REDIS_CERTIFICATE, "redis.tls.certificate"},
                 {REGISTRY_MEANS_REDIS_KEY, "redis.tls.key"},
                 {REGISTRY_MEANS_REDIS_CA, "redis.tls.rootcas"},
                 {REGISTRY_MEANS_REDIS_OLD_CA, "redis.tls.clientcas"}};
    bool has_tls = false;

    for (size_t at = 0; at < ARRAY_SIZE(files); at++) {
        add_files(work, files[at].means, files[at].name);
        has_tls = has_tls || find(work, files[at].means);
    }
    if (work->storage.cache != REGISTRY_STORAGE_CACHE_REDIS)
        return;
    work->facts.redis_tls = has_tls;
    add_places(work, REGISTRY_MEANS_REDIS, REGISTRY_PLACE_REDIS);
    add_places(work, REGISTRY_MEANS_REDISES, REGISTRY_PLACE_REDIS);
}

static void take_all(struct work *work)
{
    take_http(work);
    take_storage(work);
    take_auth(work);
    take_redis(work);
    take_middleware(work);
    take_redirects(work);
    add_files(work, REGISTRY_MEANS_SIGNING_KEY, "compatibility.schema1.signingkeyfile");
    work->facts.is_proxy = find(work, REGISTRY_MEANS_REMOTE);
    add_places(work, REGISTRY_MEANS_REMOTE, REGISTRY_PLACE_REMOTE);
    add_places(work, REGISTRY_MEANS_CHECKED_PAGE, REGISTRY_PLACE_CHECKED);
    add_places(work, REGISTRY_MEANS_CHECKED_PORT, REGISTRY_PLACE_CHECKED);
    add_places(work, REGISTRY_MEANS_NOTIFIED, REGISTRY_PLACE_NOTIFIED);
}

/* A refusal by one version is judged where it is known which program is to run. */
static int conclude(struct work *work, struct err *err)
{
    const struct registry_reading *reading = &work->reading;
    struct registry_facts *facts = &work->facts;
    const char *refusal = reading->said[reading->refused_by == REGISTRY_3];

    if (reading->refused_by == REGISTRY_ANY)
        return err_set(err, EINVAL, "%s", reading->said[0]);
    facts->refused_by = reading->stranger[0] ? REGISTRY_ANY : (uint8_t)reading->refused_by;
    memcpy(facts->refusal, reading->stranger[0] ? reading->stranger : refusal,
           sizeof(reading->stranger));
    facts->remarks_bytes = (uint16_t)reading->remarks_bytes;
    memcpy(facts->remarks, reading->remarks, reading->remarks_bytes);
    return 0;
}

/*
 * The file list and the redirect decision determine the bundle's digest. They come from the file
 * alone, because all releases must compute the same digest, and because the captured environment
 * includes the variable that regha derives from the redirect.
 */
static void take_bundle_inputs(struct work *work, struct work *file,
                               const struct yaml_tree_node *file_root)
{
    struct registry_facts *facts = &work->facts;
    const struct yaml_tree_node *options;

    registry_reading_take(&file->reading, file_root);
    take_all(file);
    (void)registry_section_driver(&work->reading, &options);
    const struct yaml_tree_node *endpoint = yaml_tree_find(options, "regionendpoint");
    if (endpoint && registry_place_is_loopback(facts->redirect.host) &&
        !registry_place_is_loopback(file->facts.redirect.host))
        registry_reading_remark(&work->reading, endpoint,
                                "clients cannot follow redirects to %s: set "
                                "REGISTRY_STORAGE_REDIRECT_DISABLE=true",
                                facts->redirect.host);
    facts->files_bytes = file->facts.files_bytes;
    memcpy(facts->files, file->facts.files, sizeof(facts->files));
    memcpy(&facts->redirect, &file->facts.redirect, sizeof(facts->redirect));
    facts->redirect_written = file->facts.redirect_written;
    facts->has_redirect_endpoint = file->facts.has_redirect_endpoint;
}

/* `work` has two zeroed elements; the second is for the file without environment. */
static int resolve(const struct registry_source *source, bool wants_facts, struct arena *arena,
                   struct work work[2], struct err *err)
{
    const unsigned versions = source->release == 2   ? REGISTRY_2
                              : source->release == 3 ? REGISTRY_3
                                                     : REGISTRY_ANY;
    struct registry_reading *reading = &work->reading;
    const struct yaml_tree_node *file_root = NULL;
    int r = yaml_tree_read(source->yaml, source->yaml_bytes, arena, &file_root, err);
    const struct yaml_tree_node *root = file_root;

    if (r == 0)
        r = registry_overlay_apply(&root, source->environment, versions, arena, err);
    if (r < 0)
        return r;
    registry_reading_take(reading, root);
    if (reading->refused_by != REGISTRY_ANY)
        registry_section_judge(reading);
    registry_storage_validate(reading, source->environment);
    const unsigned accepting = versions & ~reading->refused_by;
    if (reading->refused_by == REGISTRY_ANY || (!wants_facts && accepting == 0))
        return err_set(err, EINVAL, "%s", reading->said[versions == REGISTRY_3]);
    registry_storage_extract(reading, source->environment, accepting ? accepting : versions,
                             &work->storage);
    if (!wants_facts)
        return 0;
    take_all(work);
    if (root != file_root)
        take_bundle_inputs(work, &work[1], file_root);
    return conclude(work, err);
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
    struct work *work = arena ? arena_allocate(arena, 2, sizeof(*work)) : NULL;
    const int r =
        work ? resolve(source, ret_facts, arena, work, err) : err_set(err, ENOMEM, "no memory");

    /* memcpy() includes the zeroed padding, because callers compare the results with memcmp(). */
    if (work && r == 0 && ret_facts)
        memcpy(ret_facts, &work->facts, sizeof(*ret_facts));
    if (work && r == 0 && ret_storage)
        memcpy(ret_storage, &work->storage, sizeof(*ret_storage));
    if (work)
        explicit_bzero(&work->storage, sizeof(work->storage));
    arena_free(arena);
    return r;
}

int registry_yaml_read(const char *bytes, size_t length_bytes, struct registry_facts *ret_facts,
                       struct err *err)
{
    const struct registry_source source = {.yaml = bytes, .yaml_bytes = length_bytes};

    return registry_yaml_resolve(&source, ret_facts, NULL, err);
}
