/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/registry_section.h"

#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/settings/registry_option.h"
#include "supervisord/settings/yaml_value.h"

#define TLS_VERSIONS     "tls1.2 tls1.3"
#define OLD_TLS_VERSIONS "tls1.0 tls1.1 " TLS_VERSIONS

#define CIPHERS                                                                                    \
    "TLS_RSA_WITH_3DES_EDE_CBC_SHA TLS_RSA_WITH_AES_128_CBC_SHA TLS_RSA_WITH_AES_256_CBC_SHA "     \
    "TLS_RSA_WITH_AES_128_GCM_SHA256 TLS_RSA_WITH_AES_256_GCM_SHA384 "                             \
    "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA "                   \
    "TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA "                      \
    "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256 "                    \
    "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256 TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384 "               \
    "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384 TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256 "         \
    "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256 TLS_AES_128_GCM_SHA256 "                        \
    "TLS_AES_256_GCM_SHA384 TLS_CHACHA20_POLY1305_SHA256"
#define OLD_CIPHERS                                                                                \
    CIPHERS " TLS_RSA_WITH_RC4_128_SHA TLS_RSA_WITH_AES_128_CBC_SHA256 "                           \
            "TLS_ECDHE_ECDSA_WITH_RC4_128_SHA TLS_ECDHE_RSA_WITH_RC4_128_SHA "                     \
            "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256 TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256"

static bool is_nothing(const struct yaml_tree_node *node)
{
    return !node || (node->kind == YAML_TREE_SCALAR &&
                     yaml_value_read(node->text, node->is_plain).kind == YAML_VALUE_NOTHING);
}

static bool is_truth(const struct yaml_tree_node *node, bool *ret_truth)
{
    const struct yaml_value value = yaml_value_read(node ? node->text : "", node && node->is_plain);

    *ret_truth = value.truth;
    return value.kind == YAML_VALUE_TRUTH;
}

/* The names in a map of which one is to be chosen. */
struct choice {
    const char *const *others; /* that are no choice; ended by NULL */
    const struct yaml_tree_item *first;
    const struct yaml_tree_item *second;
};

static void choose(void *owner, const struct yaml_tree_item *item)
{
    struct choice *choice = owner;

    for (const char *const *other = choice->others; *other; other++)
        if (strcmp(*other, item->name->text) == 0)
            return;
    if (!choice->first || strcmp(choice->first->name->text, item->name->text) == 0)
        choice->first = item;
    else
        choice->second = item;
}

static struct choice choice_of(const struct yaml_tree_node *map, const char *const *others)
{
    struct choice choice = {.others = others};

    if (map && map->kind == YAML_TREE_MAP)
        yaml_tree_each(map, choose, &choice);
    return choice;
}

static const char *const storage_others[] = {"cache",    "delete", "maintenance",
                                             "redirect", "tag",    NULL};
static const char *const no_others[] = {NULL};

static const char *find_choice(const struct registry_reading *reading, enum registry_meaning means,
                               const char *const *others, const struct yaml_tree_node **ret_options)
{
    const struct yaml_tree_node *node = registry_reading_next(reading, means, NULL);
    const struct choice choice = choice_of(node, others);

    *ret_options =
        choice.first && choice.first->value->kind == YAML_TREE_MAP ? choice.first->value : NULL;
    if (choice.first)
        return choice.first->name->text;
    return node ? node->text : "";
}

const char *registry_section_driver(const struct registry_reading *reading,
                                    const struct yaml_tree_node **ret_options)
{
    return find_choice(reading, REGISTRY_MEANS_STORAGE, storage_others, ret_options);
}

const char *registry_section_auth(const struct registry_reading *reading,
                                  const struct yaml_tree_node **ret_options)
{
    const char *name = find_choice(reading, REGISTRY_MEANS_AUTH, no_others, ret_options);

    return strcasecmp(name, "none") == 0 ? "" : name;
}

const struct yaml_tree_node *registry_section_middleware(const struct registry_reading *reading)
{
    return yaml_tree_find(registry_reading_next(reading, REGISTRY_MEANS_MIDDLEWARE, NULL),
                          "storage");
}

/* A section has a mapping for each of its names, or none. */
struct section {
    struct registry_reading *reading;
    const char *name;
};

static void judge_options(void *owner, const struct yaml_tree_item *item)
{
    const struct section *section = owner;
    char path[REGISTRY_READING_PATH];

    snprintf(path, sizeof(path), "%s.%s", section->name, item->name->text);
    if (item->value->kind != YAML_TREE_MAP && !is_nothing(item->value))
        registry_reading_refuse(section->reading, REGISTRY_ANY, item->value,
                                "%s: must be a mapping", path);
}

/* A section that names one of several: as a mapping, or by its bare name. */
static void judge_section(struct registry_reading *reading, const char *name,
                          const struct yaml_tree_node *node, const struct choice *choice)
{
    struct section section = {reading, name};

    if (node->kind == YAML_TREE_LIST)
        registry_reading_refuse(reading, REGISTRY_ANY, node, "%s: must be a mapping", name);
    if (node->kind == YAML_TREE_MAP)
        yaml_tree_each(node, judge_options, &section);
    if (choice->second)
        registry_reading_refuse(reading, REGISTRY_ANY, choice->second->name,
                                "%s: has both %s and %s, must have one", name,
                                choice->first->name->text, choice->second->name->text);
}

static void judge_user(struct registry_reading *reading, enum registry_option_of of,
                       const char *section, const char *name,
                       const struct yaml_tree_node *const nodes[2])
{
    char path[REGISTRY_READING_PATH];
    const struct registry_option_user user = {of, name, path, nodes[0], nodes[1]};

    snprintf(path, sizeof(path), "%s.%s", section, name);
    registry_option_judge(reading, &user);
}

static void judge_redirect(struct registry_reading *reading, const struct yaml_tree_node *storage)
{
    const struct yaml_tree_node *redirect = yaml_tree_find(storage, "redirect");
    bool truth;

    if (redirect && !is_truth(yaml_tree_find(redirect, "disable"), &truth))
        registry_reading_refuse(reading, REGISTRY_ANY, redirect,
                                "storage.redirect.disable: must be true or false");
}

/* With purging each of its keys must be there. */
static void judge_purging(struct registry_reading *reading, const struct yaml_tree_node *purging)
{
    static const char *const spans[] = {"age", "interval"};
    const char *fault = NULL;
    bool truth = true;
    int64_t ns;

    if (is_truth(yaml_tree_find(purging, "enabled"), &truth) && !truth)
        return;
    for (size_t at = 0; at < 2; at++) {
        const struct yaml_tree_node *span = yaml_tree_find(purging, spans[at]);
        if (!span || yaml_value_read(span->text, span->is_plain).kind != YAML_VALUE_TEXT ||
            !yaml_value_span(span->text, &ns))
            fault = "must have age and interval, each a duration as in \"24h\"";
    }
    if (!is_truth(yaml_tree_find(purging, "dryrun"), &truth))
        fault = "must have dryrun, true or false";
    if (fault)
        registry_reading_refuse(reading, REGISTRY_ANY, purging,
                                "storage.maintenance.uploadpurging: %s", fault);
}

static void judge_maintenance(struct registry_reading *reading,
                              const struct yaml_tree_node *maintenance)
{
    const struct yaml_tree_node *purging = yaml_tree_find(maintenance, "uploadpurging");
    const struct yaml_tree_node *readonly = yaml_tree_find(maintenance, "readonly");
    const struct yaml_tree_node *enabled = yaml_tree_find(readonly, "enabled");
    bool truth;

    if (purging && purging->kind != YAML_TREE_MAP)
        registry_reading_refuse(reading, REGISTRY_ANY, purging,
                                "storage.maintenance.uploadpurging: must be a mapping");
    else if (purging)
        judge_purging(reading, purging);
    if (readonly && (readonly->kind != YAML_TREE_MAP || (enabled && !is_truth(enabled, &truth))))
        registry_reading_refuse(
            reading, REGISTRY_ANY, readonly,
            "storage.maintenance.readonly: must be a mapping with enabled, true or false");
}

const struct yaml_tree_node *registry_section_cache(const struct registry_reading *reading)
{
    const struct yaml_tree_node *cache =
        yaml_tree_find(registry_reading_next(reading, REGISTRY_MEANS_STORAGE, NULL), "cache");
    const struct yaml_tree_node *type = yaml_tree_find(cache, "blobdescriptor");

    return type ? type : yaml_tree_find(cache, "layerinfo");
}

static void judge_cache(struct registry_reading *reading)
{
    const struct yaml_tree_node *type = registry_section_cache(reading);

    if (!type || strcmp(type->text, "redis") != 0)
        return;
    if (!*registry_reading_text(reading, REGISTRY_MEANS_REDIS))
        registry_reading_refuse(
            reading, REGISTRY_2, type,
            "storage.cache.blobdescriptor: is redis, must come with redis.addr");
    if (!registry_reading_next(reading, REGISTRY_MEANS_REDISES, NULL))
        registry_reading_refuse(
            reading, REGISTRY_3, type,
            "storage.cache.blobdescriptor: is redis, must come with redis.addrs");
}

/* Without an endpoint of one's own it is Amazon's, whose regions look like eu-west-1. */
static bool is_region(const char *text)
{
    size_t words = 1;

    for (const char *at = text; *at; at++) {
        words += *at == '-';
        if (*at != '-' && !(*at >= 'a' && *at <= 'z') && !(*at >= '0' && *at <= '9' && words > 2))
            return false;
    }
    return words > 2;
}

static void judge_s3(struct registry_reading *reading, const struct yaml_tree_node *options,
                     const char *driver)
{
    const char *endpoint = registry_option_text(options, "regionendpoint");
    const struct yaml_tree_node *region = yaml_tree_find(options, "region");
    char path[REGISTRY_READING_PATH];

    snprintf(path, sizeof(path), "storage.%s.region", driver);
    if (!*endpoint && (!region || !is_region(region->text)))
        registry_reading_refuse(reading, REGISTRY_ANY, region ? region : options,
                                "%s: must be one of Amazon's as in us-east-1, for there is no "
                                "regionendpoint",
                                path);
    snprintf(path, sizeof(path), "storage.%s.v4auth", driver);
    if (!registry_option_truth(options, "v4auth", true) &&
        (!*endpoint || strstr(endpoint, "s3.amazonaws.com")))
        registry_reading_refuse(reading, REGISTRY_ANY, options,
                                "%s: must be true for Amazon's own storage", path);
}

static void judge_storage(struct registry_reading *reading)
{
    const struct yaml_tree_node *node =
        registry_reading_next(reading, REGISTRY_MEANS_STORAGE, NULL);
    const struct choice choice = choice_of(node, storage_others);
    const struct yaml_tree_node *options, *tag = yaml_tree_find(node, "tag");
    const char *driver = registry_section_driver(reading, &options);

    if (!*driver && (!node || node->kind != YAML_TREE_LIST)) {
        registry_reading_refuse(reading, REGISTRY_ANY, node,
                                "storage: is missing, must have a driver");
        return;
    }
    judge_section(reading, "storage", node, &choice);
    if (tag)
        registry_reading_refuse(reading, REGISTRY_2, tag,
                                "storage.tag: is a second driver to this version");
    judge_redirect(reading, node);
    judge_maintenance(reading, yaml_tree_find(node, "maintenance"));
    judge_cache(reading);
    if (*driver)
        judge_user(reading, REGISTRY_OPTION_STORAGE, "storage", driver,
                   (const struct yaml_tree_node *const[2]){choice.first ? choice.first->name : node,
                                                           options});
    if (options && (strcmp(driver, "s3") == 0 || strcmp(driver, "s3aws") == 0))
        judge_s3(reading, options, driver);
}

static void judge_auth(struct registry_reading *reading)
{
    const struct yaml_tree_node *node = registry_reading_next(reading, REGISTRY_MEANS_AUTH, NULL);
    const struct choice choice = choice_of(node, no_others);
    const struct yaml_tree_node *options;
    const char *name = registry_section_auth(reading, &options);

    if (!node)
        return;
    judge_section(reading, "auth", node, &choice);
    if (*name)
        judge_user(reading, REGISTRY_OPTION_AUTH, "auth", name,
                   (const struct yaml_tree_node *const[2]){choice.first ? choice.first->name : node,
                                                           options});
    if (strcmp(name, "token") == 0 && !*registry_option_text(options, "rootcertbundle") &&
        !*registry_option_text(options, "jwks"))
        registry_reading_refuse(reading, REGISTRY_3, node,
                                "auth.token: must have rootcertbundle or jwks");
}

static void judge_middleware(struct registry_reading *reading)
{
    const struct yaml_tree_node *list = registry_section_middleware(reading);

    for (const struct yaml_tree_item *item = list ? list->first : NULL; item; item = item->next) {
        const struct yaml_tree_node *name = yaml_tree_find(item->value, "name");
        judge_user(reading, REGISTRY_OPTION_MIDDLEWARE, "middleware.storage",
                   name ? name->text : "",
                   (const struct yaml_tree_node *const[2]){item->value,
                                                           yaml_tree_find(item->value, "options")});
    }
}

static bool is_listed(const char *words, const char *text)
{
    const size_t length = strlen(text);

    for (const char *at = strstr(words, text); at && length > 0; at = strstr(at + 1, text))
        if ((at == words || at[-1] == ' ') && (at[length] == ' ' || at[length] == '\0'))
            return true;
    return false;
}

static void judge_tls_version(struct registry_reading *reading)
{
    const struct yaml_tree_node *minimum =
        registry_reading_next(reading, REGISTRY_MEANS_MINIMUM_TLS, NULL);

    if (!minimum || !*minimum->text)
        return;
    if (!is_listed(OLD_TLS_VERSIONS, minimum->text))
        registry_reading_refuse(reading, REGISTRY_2, minimum,
                                "http.tls.minimumtls: must be one of " OLD_TLS_VERSIONS);
    if (!is_listed(TLS_VERSIONS, minimum->text))
        registry_reading_refuse(reading, REGISTRY_3, minimum,
                                "http.tls.minimumtls: must be one of " TLS_VERSIONS);
}

/* With TLS 1.3 alone Distribution 3 has no use for them. */
static void judge_ciphers(struct registry_reading *reading)
{
    const bool is_1_3 =
        strcmp(registry_reading_text(reading, REGISTRY_MEANS_MINIMUM_TLS), "tls1.3") == 0;
    const struct yaml_tree_node *cipher = NULL;

    while ((cipher = registry_reading_next(reading, REGISTRY_MEANS_CIPHER, cipher))) {
        const unsigned versions = (is_listed(OLD_CIPHERS, cipher->text) ? 0 : REGISTRY_2) |
                                  (is_1_3 || is_listed(CIPHERS, cipher->text) ? 0 : REGISTRY_3);
        if (versions != 0)
            registry_reading_refuse(reading, versions, cipher,
                                    "http.tls.ciphersuites: \"%.64s\" is no cipher suite that it "
                                    "knows",
                                    cipher->text);
    }
}

/* Without a certificate the rest of it says nothing. */
static void judge_tls(struct registry_reading *reading)
{
    const struct yaml_tree_node *certificate =
        registry_reading_next(reading, REGISTRY_MEANS_CERTIFICATE, NULL);
    const struct yaml_tree_node *key = registry_reading_next(reading, REGISTRY_MEANS_KEY, NULL);
    const bool has_certificate = certificate && *certificate->text;
    const bool has_cache = *registry_reading_text(reading, REGISTRY_MEANS_CACHE_FILE);

    if (has_certificate && has_cache)
        registry_reading_refuse(reading, REGISTRY_ANY, certificate,
                                "http.tls: has both certificate and letsencrypt, must have one");
    else if (has_certificate && (!key || !*key->text))
        registry_reading_refuse(reading, REGISTRY_ANY, certificate, "http.tls.key: is missing");
    if (has_certificate || has_cache) {
        judge_tls_version(reading);
        judge_ciphers(reading);
    } else if (key && *key->text) {
        registry_reading_remark(reading, key,
                                "http.tls.key: says nothing without http.tls.certificate: the "
                                "registry speaks plain HTTP");
    }
}

static void judge_words(struct registry_reading *reading)
{
    static const struct {
        enum registry_meaning means;
        const char *path, *words;
    } rows[] = {{REGISTRY_MEANS_FORMATTER, "log.formatter", "text json logstash"},
                {REGISTRY_MEANS_NET, "http.net", "tcp unix"}};

    for (size_t at = 0; at < ARRAY_SIZE(rows); at++) {
        const struct yaml_tree_node *node = registry_reading_next(reading, rows[at].means, NULL);
        if (node && *node->text && !is_listed(rows[at].words, node->text))
            registry_reading_refuse(reading, REGISTRY_ANY, node, "%s: must be one of %s",
                                    rows[at].path, rows[at].words);
    }
}

void registry_section_judge(struct registry_reading *reading)
{
    judge_storage(reading);
    judge_auth(reading);
    judge_middleware(reading);
    judge_tls(reading);
    judge_words(reading);
}
