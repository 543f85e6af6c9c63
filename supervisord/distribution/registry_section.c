/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/distribution/registry_section.h"

#include <string.h>

#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/distribution/registry_option.h"
#include "supervisord/distribution/yaml_value.h"

#define V3_TLS_VERSIONS "tls1.2 tls1.3"
#define V2_TLS_VERSIONS "tls1.0 tls1.1 " V3_TLS_VERSIONS

#define V3_CIPHER_SUITES                                                                           \
    "TLS_RSA_WITH_3DES_EDE_CBC_SHA TLS_RSA_WITH_AES_128_CBC_SHA TLS_RSA_WITH_AES_256_CBC_SHA "     \
    "TLS_RSA_WITH_AES_128_GCM_SHA256 TLS_RSA_WITH_AES_256_GCM_SHA384 "                             \
    "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA "                   \
    "TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA "                      \
    "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256 "                    \
    "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256 TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384 "               \
    "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384 TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256 "         \
    "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256 TLS_AES_128_GCM_SHA256 "                        \
    "TLS_AES_256_GCM_SHA384 TLS_CHACHA20_POLY1305_SHA256"
#define V2_CIPHER_SUITES                                                                           \
    V3_CIPHER_SUITES                                                                               \
    " TLS_RSA_WITH_RC4_128_SHA TLS_RSA_WITH_AES_128_CBC_SHA256 "                                   \
    "TLS_ECDHE_ECDSA_WITH_RC4_128_SHA TLS_ECDHE_RSA_WITH_RC4_128_SHA "                             \
    "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256 TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256"

static bool parse_bool(const struct yaml_tree_node *node, bool *ret_value)
{
    const struct yaml_value value =
        yaml_value_parse_scalar(node ? node->text : "", node && node->is_unquoted);

    *ret_value = value.boolean;
    return value.kind == YAML_VALUE_BOOL;
}

/* The first two plugin names found in a YAML mapping that must name exactly one plugin. */
struct found_plugin_names {
    const char *non_plugin_keys; /* The space-separated keys that are not plugin names. */
    const struct yaml_tree_item *first_plugin;
    const struct yaml_tree_item *second_plugin;
};

static void record_plugin_name(void *owner, const struct yaml_tree_item *item)
{
    struct found_plugin_names *found_plugins = owner;

    if (yaml_value_is_choice(found_plugins->non_plugin_keys, item->key->text, true))
        return;
    if (!found_plugins->first_plugin ||
        strcmp(found_plugins->first_plugin->key->text, item->key->text) == 0)
        found_plugins->first_plugin = item;
    else
        found_plugins->second_plugin = item;
}

static struct found_plugin_names collect_plugin_names(const struct yaml_tree_node *map,
                                                      const char *non_plugin_keys)
{
    struct found_plugin_names found_plugins = {.non_plugin_keys = non_plugin_keys};

    if (map && map->kind == YAML_TREE_MAP)
        yaml_tree_for_each(map, record_plugin_name, &found_plugins);
    return found_plugins;
}

static const char storage_non_plugin_keys[] = "cache delete maintenance redirect tag";

static const char *find_selected_plugin(const struct registry_validator *validator,
                                        enum registry_setting_id setting_id,
                                        const char *non_plugin_keys,
                                        const struct yaml_tree_node **ret_options)
{
    const struct yaml_tree_node *node = registry_validator_next_value(validator, setting_id, NULL);
    const struct found_plugin_names found_plugins = collect_plugin_names(node, non_plugin_keys);

    *ret_options =
        found_plugins.first_plugin && found_plugins.first_plugin->value->kind == YAML_TREE_MAP
            ? found_plugins.first_plugin->value
            : NULL;
    if (found_plugins.first_plugin)
        return found_plugins.first_plugin->key->text;
    return node ? node->text : "";
}

const char *registry_section_get_storage_driver(const struct registry_validator *validator,
                                                const struct yaml_tree_node **ret_options)
{
    return find_selected_plugin(validator, REGISTRY_SETTING_STORAGE, storage_non_plugin_keys,
                                ret_options);
}

const char *registry_section_get_auth_backend(const struct registry_validator *validator,
                                              const struct yaml_tree_node **ret_options)
{
    const char *name = find_selected_plugin(validator, REGISTRY_SETTING_AUTH, "", ret_options);

    return strcasecmp(name, "none") == 0 ? "" : name;
}

const struct yaml_tree_node *
registry_section_get_middleware(const struct registry_validator *validator)
{
    return yaml_tree_find(
        registry_validator_next_value(validator, REGISTRY_SETTING_MIDDLEWARE, NULL), "storage");
}

/* Context for checking that each entry of a section is a mapping or null. */
struct section {
    struct registry_validator *validator;
    const char *name;
};

static void validate_section_entry(void *owner, const struct yaml_tree_item *item)
{
    const struct section *section = owner;

    if (item->value->kind != YAML_TREE_MAP && !yaml_tree_is_null(item->value))
        registry_validator_reject(section->validator, REGISTRY_ANY, item->value,
                                  "%s.%s: must be a mapping", section->name, item->key->text);
}

/* Validates a section that selects one plugin, either as a mapping or by its bare name. */
static void validate_plugin_section(struct registry_validator *validator, const char *name,
                                    const struct yaml_tree_node *node,
                                    const struct found_plugin_names *found_plugins)
{
    struct section section = {validator, name};

    if (node->kind == YAML_TREE_LIST)
        registry_validator_reject(validator, REGISTRY_ANY, node, "%s: must be a mapping", name);
    if (node->kind == YAML_TREE_MAP)
        yaml_tree_for_each(node, validate_section_entry, &section);
    if (found_plugins->second_plugin)
        registry_validator_reject(validator, REGISTRY_ANY, found_plugins->second_plugin->key,
                                  "%s: has both %s and %s, must have one", name,
                                  found_plugins->first_plugin->key->text,
                                  found_plugins->second_plugin->key->text);
}

static void validate_plugin(struct registry_validator *validator, enum registry_plugin_kind kind,
                            const char *section, const char *name,
                            const struct yaml_tree_node *const name_and_options[2])
{
    char path[REGISTRY_VALIDATOR_PATH_BYTES];
    const struct registry_plugin plugin = {kind, name, path, name_and_options[0],
                                           name_and_options[1]};

    strbuf_format_message(path, sizeof(path), "%s.%s", section, name);
    registry_option_validate(validator, &plugin);
}

static void validate_storage_redirect(struct registry_validator *validator,
                                      const struct yaml_tree_node *storage)
{
    const struct yaml_tree_node *redirect = yaml_tree_find(storage, "redirect");
    bool bool_value;

    if (redirect && !parse_bool(yaml_tree_find(redirect, "disable"), &bool_value))
        registry_validator_reject(validator, REGISTRY_ANY, redirect,
                                  "storage.redirect.disable: must be true or false");
}

/* Unless upload purging is disabled, all of its keys are required. */
static void validate_upload_purging(struct registry_validator *validator,
                                    const struct yaml_tree_node *purging)
{
    static const char *const duration_keys[] = {"age", "interval"};
    const char *error_text = NULL;
    bool bool_value = true;
    int64_t duration_ns;

    if (parse_bool(yaml_tree_find(purging, "enabled"), &bool_value) && !bool_value)
        return;
    for (size_t i = 0; i < 2; i++) {
        const struct yaml_tree_node *duration = yaml_tree_find(purging, duration_keys[i]);
        if (!duration ||
            yaml_value_parse_scalar(duration->text, duration->is_unquoted).kind !=
                YAML_VALUE_STRING ||
            !yaml_value_parse_duration(duration->text, &duration_ns))
            error_text = "must have age and interval, each a duration such as \"24h\"";
    }
    if (!parse_bool(yaml_tree_find(purging, "dryrun"), &bool_value))
        error_text = "must set dryrun to true or false";
    if (error_text)
        registry_validator_reject(validator, REGISTRY_ANY, purging,
                                  "storage.maintenance.uploadpurging: %s", error_text);
}

static void validate_storage_maintenance(struct registry_validator *validator,
                                         const struct yaml_tree_node *maintenance)
{
    const struct yaml_tree_node *purging = yaml_tree_find(maintenance, "uploadpurging");
    const struct yaml_tree_node *readonly = yaml_tree_find(maintenance, "readonly");
    const struct yaml_tree_node *enabled = yaml_tree_find(readonly, "enabled");
    bool bool_value;

    if (purging && purging->kind != YAML_TREE_MAP)
        registry_validator_reject(validator, REGISTRY_ANY, purging,
                                  "storage.maintenance.uploadpurging: must be a mapping");
    else if (purging)
        validate_upload_purging(validator, purging);
    if (readonly &&
        (readonly->kind != YAML_TREE_MAP || (enabled && !parse_bool(enabled, &bool_value))))
        registry_validator_reject(
            validator, REGISTRY_ANY, readonly,
            "storage.maintenance.readonly: must be a mapping that sets enabled to true "
            "or false");
}

const struct yaml_tree_node *
registry_section_get_cache_type(const struct registry_validator *validator)
{
    const struct yaml_tree_node *cache = yaml_tree_find(
        registry_validator_next_value(validator, REGISTRY_SETTING_STORAGE, NULL), "cache");
    const struct yaml_tree_node *cache_type = yaml_tree_find(cache, "blobdescriptor");

    return cache_type ? cache_type : yaml_tree_find(cache, "layerinfo");
}

static void validate_cache(struct registry_validator *validator)
{
    const struct yaml_tree_node *cache_type = registry_section_get_cache_type(validator);

    if (!cache_type || strcmp(cache_type->text, "redis") != 0)
        return;
    if (!*registry_validator_get_string(validator, REGISTRY_SETTING_REDIS_ADDR))
        registry_validator_reject(
            validator, REGISTRY_2, cache_type,
            "storage.cache.blobdescriptor: is redis, which requires redis.addr");
    if (!registry_validator_next_value(validator, REGISTRY_SETTING_REDIS_ADDRS, NULL))
        registry_validator_reject(
            validator, REGISTRY_3, cache_type,
            "storage.cache.blobdescriptor: is redis, which requires redis.addrs");
}

/* Returns true if `text` has the form of an AWS region, such as eu-west-1. */
static bool is_aws_region(const char *text)
{
    size_t part_count = 1;

    for (const char *p = text; *p; p++) {
        part_count += *p == '-';
        if (*p != '-' && !(*p >= 'a' && *p <= 'z') && !(*p >= '0' && *p <= '9' && part_count > 2))
            return false;
    }
    return part_count > 2;
}

static void validate_s3(struct registry_validator *validator, const struct yaml_tree_node *options,
                        const char *driver)
{
    const char *endpoint = registry_option_get_string(options, "regionendpoint");
    const struct yaml_tree_node *region = yaml_tree_find(options, "region");

    if (!*endpoint && (!region || !is_aws_region(region->text)))
        registry_validator_reject(
            validator, REGISTRY_ANY, region ? region : options,
            "storage.%s.region: must be an AWS region such as us-east-1, because regionendpoint is not set",
            driver);
    if (!registry_option_get_bool(options, "v4auth", true) &&
        (!*endpoint || strstr(endpoint, "s3.amazonaws.com")))
        registry_validator_reject(validator, REGISTRY_ANY, options,
                                  "storage.%s.v4auth: must be true for Amazon S3", driver);
}

static void validate_storage(struct registry_validator *validator)
{
    const struct yaml_tree_node *node =
        registry_validator_next_value(validator, REGISTRY_SETTING_STORAGE, NULL);
    const struct found_plugin_names found_plugins =
        collect_plugin_names(node, storage_non_plugin_keys);
    const struct yaml_tree_node *options, *tag = yaml_tree_find(node, "tag");
    const char *driver = registry_section_get_storage_driver(validator, &options);

    if (!*driver && (!node || node->kind != YAML_TREE_LIST)) {
        registry_validator_reject(validator, REGISTRY_ANY, node,
                                  "storage: is missing, must name a storage driver");
        return;
    }
    validate_plugin_section(validator, "storage", node, &found_plugins);
    if (tag)
        registry_validator_reject(
            validator, REGISTRY_2, tag,
            "storage.tag: is not supported by this version, which treats it as a second "
            "driver");
    validate_storage_redirect(validator, node);
    validate_storage_maintenance(validator, yaml_tree_find(node, "maintenance"));
    validate_cache(validator);
    if (*driver)
        validate_plugin(
            validator, REGISTRY_PLUGIN_STORAGE, "storage", driver,
            (const struct yaml_tree_node *const[2]){
                found_plugins.first_plugin ? found_plugins.first_plugin->key : node, options});
    if (options && (strcmp(driver, "s3") == 0 || strcmp(driver, "s3aws") == 0))
        validate_s3(validator, options, driver);
}

static void validate_auth(struct registry_validator *validator)
{
    const struct yaml_tree_node *node =
        registry_validator_next_value(validator, REGISTRY_SETTING_AUTH, NULL);
    const struct found_plugin_names found_plugins = collect_plugin_names(node, "");
    const struct yaml_tree_node *options;
    const char *name = registry_section_get_auth_backend(validator, &options);

    if (!node)
        return;
    validate_plugin_section(validator, "auth", node, &found_plugins);
    if (*name)
        validate_plugin(
            validator, REGISTRY_PLUGIN_AUTH, "auth", name,
            (const struct yaml_tree_node *const[2]){
                found_plugins.first_plugin ? found_plugins.first_plugin->key : node, options});
    if (strcmp(name, "token") == 0 && !*registry_option_get_string(options, "rootcertbundle") &&
        !*registry_option_get_string(options, "jwks"))
        registry_validator_reject(validator, REGISTRY_3, node,
                                  "auth.token: must have rootcertbundle or jwks");
}

static void validate_middleware(struct registry_validator *validator)
{
    const struct yaml_tree_node *list = registry_section_get_middleware(validator);

    for (const struct yaml_tree_item *item = list ? list->first_item : NULL; item;
         item = item->next) {
        const struct yaml_tree_node *name = yaml_tree_find(item->value, "name");
        validate_plugin(validator, REGISTRY_PLUGIN_MIDDLEWARE, "middleware.storage",
                        name ? name->text : "",
                        (const struct yaml_tree_node *const[2]){
                            item->value, yaml_tree_find(item->value, "options")});
    }
}

static void validate_tls_version(struct registry_validator *validator)
{
    const struct yaml_tree_node *minimum_version =
        registry_validator_next_value(validator, REGISTRY_SETTING_MINIMUM_TLS, NULL);

    if (!minimum_version || !*minimum_version->text)
        return;
    if (!yaml_value_is_choice(V2_TLS_VERSIONS, minimum_version->text, true))
        registry_validator_reject(validator, REGISTRY_2, minimum_version,
                                  "http.tls.minimumtls: must be one of " V2_TLS_VERSIONS);
    if (!yaml_value_is_choice(V3_TLS_VERSIONS, minimum_version->text, true))
        registry_validator_reject(validator, REGISTRY_3, minimum_version,
                                  "http.tls.minimumtls: must be one of " V3_TLS_VERSIONS);
}

/* Distribution 3 ignores the cipher suites if only TLS 1.3 is allowed. */
static void validate_ciphers(struct registry_validator *validator)
{
    const bool is_tls13_only =
        strcmp(registry_validator_get_string(validator, REGISTRY_SETTING_MINIMUM_TLS), "tls1.3") ==
        0;
    const struct yaml_tree_node *cipher = NULL;

    while ((cipher =
                registry_validator_next_value(validator, REGISTRY_SETTING_CIPHER_SUITE, cipher))) {
        const unsigned versions =
            (yaml_value_is_choice(V2_CIPHER_SUITES, cipher->text, true) ? 0 : REGISTRY_2) |
            (is_tls13_only || yaml_value_is_choice(V3_CIPHER_SUITES, cipher->text, true)
                 ? 0
                 : REGISTRY_3);
        if (versions != 0)
            registry_validator_reject(
                validator, versions, cipher,
                "http.tls.ciphersuites: \"%s\" is not a supported cipher suite", cipher->text);
    }
}

/* Without a certificate, the other TLS settings have no effect. */
static void validate_tls(struct registry_validator *validator)
{
    const struct yaml_tree_node *certificate =
        registry_validator_next_value(validator, REGISTRY_SETTING_TLS_CERTIFICATE, NULL);
    const struct yaml_tree_node *key =
        registry_validator_next_value(validator, REGISTRY_SETTING_TLS_KEY, NULL);
    const bool has_certificate = certificate && *certificate->text;
    const bool uses_letsencrypt =
        *registry_validator_get_string(validator, REGISTRY_SETTING_LETSENCRYPT_CACHE);

    if (has_certificate && uses_letsencrypt)
        registry_validator_reject(validator, REGISTRY_ANY, certificate,
                                  "http.tls: has both certificate and letsencrypt, must have one");
    else if (has_certificate && (!key || !*key->text))
        registry_validator_reject(validator, REGISTRY_ANY, certificate, "http.tls.key: is missing");
    if (has_certificate || uses_letsencrypt) {
        validate_tls_version(validator);
        validate_ciphers(validator);
    } else if (key && *key->text) {
        registry_validator_warn(
            validator, key,
            "http.tls.key: has no effect without http.tls.certificate, so the registry "
            "serves plain HTTP");
    }
}

static void validate_enum_settings(struct registry_validator *validator)
{
    static const struct {
        enum registry_setting_id setting_id;
        const char *path, *choices;
    } enum_settings[] = {{REGISTRY_SETTING_LOG_FORMATTER, "log.formatter", "text json logstash"},
                         {REGISTRY_SETTING_HTTP_NET, "http.net", "tcp unix"}};

    for (size_t i = 0; i < ARRAY_SIZE(enum_settings); i++) {
        const struct yaml_tree_node *node =
            registry_validator_next_value(validator, enum_settings[i].setting_id, NULL);
        if (node && *node->text &&
            !yaml_value_is_choice(enum_settings[i].choices, node->text, true))
            registry_validator_reject(validator, REGISTRY_ANY, node, "%s: must be one of %s",
                                      enum_settings[i].path, enum_settings[i].choices);
    }
}

void registry_section_validate(struct registry_validator *validator)
{
    validate_storage(validator);
    validate_auth(validator);
    validate_middleware(validator);
    validate_tls(validator);
    validate_enum_settings(validator);
}
