/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/distribution/registry_storage.h"

#include <ctype.h>
#include <errno.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/fnv.h"
#include "base/macro.h"
#include "base/monotime.h"
#include "base/strbuf.h"
#include "supervisord/distribution/registry_option.h"
#include "supervisord/distribution/registry_section.h"
#include "supervisord/distribution/yaml_value.h"

#define NUMBER_TEXT_BYTES 64

struct extraction_context {
    const struct registry_validator *validator;
    const char *const *environment;
    const struct yaml_tree_node *options; /* Options of the storage driver; may be NULL. */
    bool is_version_3;
    struct registry_storage *storage;
};

__attribute__((format(printf, 2, 3))) static void
set_inaccessible_reason(const struct extraction_context *context, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    if (context->storage->inaccessible_reason[0] == '\0')
        strbuf_vformat_message(context->storage->inaccessible_reason,
                               sizeof(context->storage->inaccessible_reason), format, args);
    va_end(args);
}

static void copy_value(const struct extraction_context *context, const char *name,
                       const char *value, char *field, size_t size_bytes)
{
    /* Zero the whole field, because the structs are compared with memcmp(). */
    memset(field, 0, size_bytes);
    if (strlen(value) < size_bytes)
        memcpy(field, value, strlen(value));
    else
        set_inaccessible_reason(context, "%s is longer than %zu characters", name, size_bytes - 1);
}

/*
 * Formats `number` with the fewest digits that parse back to the same value. Uses an exponent below
 * 1e-4 and from 1e6 upward.
 */
static void format_float(double number, char text[NUMBER_TEXT_BYTES])
{
    int decimals = 0;

    for (;; decimals++) {
        snprintf(text, NUMBER_TEXT_BYTES, "%.*e", decimals, number);
        if (decimals == 16 || strtod(text, NULL) == number)
            break;
    }
    const int exponent = (int)strtol(strchr(text, 'e') + 1, NULL, 10);
    if (exponent >= -4 && exponent < 6)
        snprintf(text, NUMBER_TEXT_BYTES, "%.*f", decimals > exponent ? decimals - exponent : 0,
                 number);
}

/*
 * Formats a number that does not fit int64_t: as uint64_t if possible, otherwise as double. Returns
 * `text` if the number overflows a double too.
 */
static const char *format_large_number(const char *text, char buffer[NUMBER_TEXT_BYTES])
{
    char digits[NUMBER_TEXT_BYTES] = "", *end;
    size_t length = 0;

    for (const char *c = text; *c && length < sizeof(digits) - 1; c++)
        if (*c != '_')
            digits[length++] = *c;
    errno = 0;
    const unsigned long long integer = strtoull(digits, &end, 0);
    const double number = errno == 0 && *end == '\0' && isdigit((unsigned char)digits[0])
                              ? NAN
                              : strtod(digits, NULL);
    if (isinf(number))
        return text;
    if (isnan(number))
        snprintf(buffer, NUMBER_TEXT_BYTES, "%llu", integer);
    else
        format_float(number, buffer);
    return buffer;
}

/*
 * Formats a YAML scalar as the registry's storage drivers do: 010 becomes 8, 1.50 becomes 1.5 and
 * yes becomes true.
 */
static const char *format_scalar(const struct yaml_tree_node *node, const char *text_if_null,
                                 char buffer[NUMBER_TEXT_BYTES])
{
    const struct yaml_value value = yaml_value_parse_scalar(node->text, node->is_unquoted);

    switch (value.kind) {
    case YAML_VALUE_NULL:
        return text_if_null;
    case YAML_VALUE_BOOL:
        return value.boolean ? "true" : "false";
    case YAML_VALUE_INTEGER:
        snprintf(buffer, NUMBER_TEXT_BYTES, "%lld", (long long)value.integer);
        return buffer;
    case YAML_VALUE_FLOAT:
        return format_large_number(node->text, buffer);
    case YAML_VALUE_STRING:
        break;
    }
    return node->text;
}

/*
 * Copies a storage driver option to `field`, or `default_value` if the option is missing or null.
 */
static void copy_option(const struct extraction_context *context, const char *name,
                        const char *default_value, char *field, size_t size_bytes)
{
    const struct yaml_tree_node *node = yaml_tree_find(context->options, name);
    char buffer[NUMBER_TEXT_BYTES];

    if (node && node->kind != YAML_TREE_SCALAR)
        set_inaccessible_reason(
            context, "the storage option %s is a list or a mapping; put it in quotes", name);
    else
        copy_value(context, name, node ? format_scalar(node, default_value, buffer) : default_value,
                   field, size_bytes);
}

static const char *get_env_variable(const struct extraction_context *context, const char *name)
{
    const size_t length = name ? strlen(name) : 0;

    for (const char *const *entry = context->environment; name && entry && *entry; entry++)
        if (strncmp(*entry, name, length) == 0 && (*entry)[length] == '=')
            return *entry + length + 1;
    return "";
}

/*
 * Copies the environment variable `name` to `field`. If it is unset or empty, copies the variable
 * `fallback_name`, which may be NULL.
 */
static void copy_env_variable(const struct extraction_context *context, const char *name,
                              const char *fallback_name, char *field, size_t size_bytes)
{
    const char *value = get_env_variable(context, name);

    copy_value(context, name, *value ? value : get_env_variable(context, fallback_name), field,
               size_bytes);
}

#define COPY_OPTION(context, name, fallback, field)                                                \
    copy_option(context, name, fallback, field, sizeof(field))
#define COPY_ENV_VARIABLE(context, name, alias, field)                                             \
    copy_env_variable(context, name, alias, field, sizeof(field))

/*
 * Reads the S3 access key and secret key from the driver options if both are set, otherwise from
 * the environment. A session token applies only to keys from the environment.
 */
static void extract_credentials(const struct extraction_context *context, struct s3_config *s3)
{
    COPY_OPTION(context, "accesskey", "", s3->access_key);
    COPY_OPTION(context, "secretkey", "", s3->secret_key);
    if (s3->access_key[0] && s3->secret_key[0])
        return;
    COPY_ENV_VARIABLE(context, "AWS_ACCESS_KEY_ID", "AWS_ACCESS_KEY", s3->access_key);
    COPY_ENV_VARIABLE(context, "AWS_SECRET_ACCESS_KEY", "AWS_SECRET_KEY", s3->secret_key);
    COPY_ENV_VARIABLE(context, "AWS_SESSION_TOKEN", NULL, s3->session_token);
    if (!s3->access_key[0] || !s3->secret_key[0])
        set_inaccessible_reason(context,
                                "the registry has no keys in accesskey and secretkey or in "
                                "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; regha cannot use an "
                                "instance role, a web identity or a profile");
}

static void extract_tls_and_proxy_settings(const struct extraction_context *context,
                                           struct s3_config *s3)
{
    s3->use_plain_http = !registry_option_get_bool(context->options, "secure", true);
    s3->skip_tls_verify = registry_option_get_bool(context->options, "skipverify", false);
    COPY_ENV_VARIABLE(context, "AWS_CA_BUNDLE", "SSL_CERT_FILE", s3->ca_file);
    if (!*get_env_variable(context, "AWS_CA_BUNDLE"))
        COPY_ENV_VARIABLE(context, "SSL_CERT_DIR", NULL, s3->ca_directory);
    if (context->is_version_3 && *get_env_variable(context, "AWS_SDK_GO_CLIENT_TLS_CERT"))
        set_inaccessible_reason(context, "regha does not support AWS_SDK_GO_CLIENT_TLS_CERT");
    if (s3->skip_tls_verify && !context->is_version_3)
        return; /* With skipverify, registry 2.8 ignores the HTTP proxy variables. */
    COPY_ENV_VARIABLE(context, "HTTP_PROXY", "http_proxy", s3->http_proxy);
    COPY_ENV_VARIABLE(context, "HTTPS_PROXY", "https_proxy", s3->https_proxy);
    COPY_ENV_VARIABLE(context, "NO_PROXY", "no_proxy", s3->no_proxy);
}

static bool is_option_or_env_variable_true(const struct extraction_context *context,
                                           const char *option, const char *variable)
{
    return registry_option_get_bool(context->options, option, false) ||
           strcasecmp(get_env_variable(context, variable), "true") == 0;
}

static void extract_bucket_location(const struct extraction_context *context, struct s3_config *s3)
{
    COPY_OPTION(context, "regionendpoint", "", s3->endpoint);
    COPY_OPTION(context, "bucket", "", s3->bucket);
    COPY_OPTION(context, "rootdirectory", "", s3->root_directory);
    COPY_OPTION(context, "region", REGISTRY_STORAGE_GO_NIL_STRING, s3->region);
    if (s3->region[0] == '\0')
        COPY_ENV_VARIABLE(context, "AWS_REGION", NULL, s3->region);
    if (s3->region[0] == '\0')
        set_inaccessible_reason(context, "the storage option region is empty");
    if (!context->is_version_3) {
        s3->use_virtual_hosted_style = s3->endpoint[0] == '\0';
        return;
    }
    s3->use_virtual_hosted_style = !is_option_or_env_variable_true(context, "forcepathstyle", NULL);
    s3->use_transfer_acceleration = is_option_or_env_variable_true(context, "accelerate", NULL);
    s3->use_dual_stack_endpoint =
        is_option_or_env_variable_true(context, "usedualstack", "AWS_USE_DUALSTACK_ENDPOINT");
    s3->use_fips_endpoint =
        is_option_or_env_variable_true(context, "usefipsendpoint", "AWS_USE_FIPS_ENDPOINT");
}

static void extract_s3(const struct extraction_context *context, struct s3_config *s3)
{
    extract_bucket_location(context, s3);
    extract_tls_and_proxy_settings(context, s3);
    extract_credentials(context, s3);
    s3->server_side_encryption = registry_option_get_bool(context->options, "encrypt", false);
    COPY_OPTION(context, "keyid", "", s3->kms_key_id);
    COPY_OPTION(context, "objectacl", "private", s3->object_acl);
    COPY_OPTION(context, "storageclass", "STANDARD", s3->storage_class);
    for (char *c = s3->storage_class; *c; c++)
        *c = (char)toupper((unsigned char)*c);
}

static void extract_root_directory(const struct extraction_context *context)
{
    struct registry_storage *storage = context->storage;
    const bool is_set = yaml_tree_find(context->options, "rootdirectory");

    COPY_OPTION(context, "rootdirectory",
                is_set ? REGISTRY_STORAGE_GO_NIL_STRING : "/var/lib/registry", storage->directory);
    if (storage->directory[0] == '\0')
        storage->directory[0] = '/';
    if (storage->directory[0] != '/')
        set_inaccessible_reason(context,
                                "storage.filesystem.rootdirectory is not an absolute path");
}

static void extract_redis(const struct extraction_context *context,
                          struct registry_storage_redis *redis)
{
    static const enum registry_setting_id unsupported_settings[] = {
        REGISTRY_SETTING_REDIS_MASTER_NAME, REGISTRY_SETTING_REDIS_CERTIFICATE,
        REGISTRY_SETTING_REDIS_TLS_KEY, REGISTRY_SETTING_REDIS_ROOT_CAS,
        REGISTRY_SETTING_REDIS_CLIENT_CAS};
    const struct registry_validator *validator = context->validator;
    const enum registry_setting_id address_setting =
        context->is_version_3 ? REGISTRY_SETTING_REDIS_ADDRS : REGISTRY_SETTING_REDIS_ADDR;
    const char *database =
        registry_validator_get_string(validator, REGISTRY_SETTING_REDIS_DATABASE);
    const struct {
        enum registry_setting_id setting_id;
        char *field;
        size_t size_bytes;
    } fields[] = {{address_setting, redis->address, sizeof(redis->address)},
                  {REGISTRY_SETTING_REDIS_PASSWORD, redis->password, sizeof(redis->password)},
                  {context->is_version_3 ? REGISTRY_SETTING_REDIS_USER : REGISTRY_SETTING_NONE,
                   redis->user, sizeof(redis->user)}};

    for (size_t i = 0; i < ARRAY_SIZE(fields); i++)
        copy_value(context, "a value in the redis section",
                   registry_validator_get_string(validator, fields[i].setting_id), fields[i].field,
                   fields[i].size_bytes);
    snprintf(redis->database, sizeof(redis->database), "%lld",
             (long long)yaml_value_parse_scalar(database, true).integer);
    redis->is_standalone_without_tls =
        redis->address[0] && !registry_validator_next_value(
                                 validator, address_setting,
                                 registry_validator_next_value(validator, address_setting, NULL));
    for (size_t i = 0; i < ARRAY_SIZE(unsupported_settings); i++)
        if (context->is_version_3 &&
            *registry_validator_get_string(validator, unsupported_settings[i]))
            redis->is_standalone_without_tls = false;
}

static bool is_s3_driver(const char *driver)
{
    return strcmp(driver, "s3") == 0 || strcmp(driver, "s3aws") == 0;
}

static int64_t get_upload_max_age_ns(const struct registry_validator *validator)
{
    const struct yaml_tree_node *maintenance = yaml_tree_find(
        registry_validator_next_value(validator, REGISTRY_SETTING_STORAGE, NULL), "maintenance");
    const struct yaml_tree_node *age =
        yaml_tree_find(yaml_tree_find(maintenance, "uploadpurging"), "age");
    int64_t age_ns;

    return age && yaml_value_parse_duration(age->text, &age_ns) ? age_ns : 168 * NS_PER_HOUR;
}

static void extract_storage_for_version(const struct registry_validator *validator,
                                        const char *const *environment, bool is_version_3,
                                        struct registry_storage *storage)
{
    struct extraction_context context = {validator, environment, NULL, is_version_3, storage};
    const char *driver = registry_section_get_storage_driver(validator, &context.options);
    const struct yaml_tree_node *cache = registry_section_get_cache_type(validator);

    memset(storage, 0, sizeof(*storage));
    storage->may_serve_layer_as_manifest = !is_version_3;
    storage->upload_max_age_ns = get_upload_max_age_ns(validator);
    storage->is_pull_through_cache =
        *registry_validator_get_string(validator, REGISTRY_SETTING_PROXY_REMOTE_URL);
    if (strcmp(driver, "filesystem") == 0) {
        storage->driver = REGISTRY_STORAGE_FILESYSTEM;
        extract_root_directory(&context);
    } else if (is_s3_driver(driver)) {
        storage->driver = REGISTRY_STORAGE_S3;
        extract_s3(&context, &storage->s3);
        storage->declines_path_style =
            !registry_option_get_bool(context.options, "forcepathstyle", true);
    } else {
        set_inaccessible_reason(&context, "the registry's storage is neither s3 nor filesystem");
    }
    if (cache && strcmp(cache->text, "inmemory") == 0)
        storage->cache = REGISTRY_STORAGE_CACHE_INMEMORY;
    if (cache && strcmp(cache->text, "redis") == 0) {
        storage->cache = REGISTRY_STORAGE_CACHE_REDIS;
        extract_redis(&context, &storage->redis);
    }
}

/*
 * Returns the name of a setting that makes versions 2.8 and 3 access the storage differently, or
 * NULL. Differences in addressing style or AWS endpoint variant are ignored, because they lead to
 * the same bucket.
 */
static const char *find_version_dependent_setting(const struct registry_storage *v2_storage,
                                                  const struct registry_storage *v3_storage)
{
    if (v2_storage->s3.endpoint[0] && v3_storage->s3.use_transfer_acceleration)
        return "storage.s3.accelerate";
    if (strcmp(v2_storage->s3.http_proxy, v3_storage->s3.http_proxy) != 0 ||
        strcmp(v2_storage->s3.https_proxy, v3_storage->s3.https_proxy) != 0)
        return "storage.s3.skipverify with a proxy";
    if (memcmp(&v2_storage->redis, &v3_storage->redis, sizeof(v2_storage->redis)) != 0)
        return "the redis section";
    return NULL;
}

/*
 * Registry 2.8 fails with AWS_CA_BUNDLE: it wraps its HTTP transport to set a user agent, and the
 * AWS SDK cannot add a CA to the wrapper.
 */
void registry_storage_validate(struct registry_validator *validator, const char *const *environment)
{
    static const struct yaml_tree_node ca_bundle_variable = {.env_variable_name = "AWS_CA_BUNDLE"};
    struct extraction_context context = {.environment = environment};

    if (is_s3_driver(registry_section_get_storage_driver(validator, &context.options)) &&
        *get_env_variable(&context, ca_bundle_variable.env_variable_name))
        registry_validator_reject(validator, REGISTRY_2, &ca_bundle_variable,
                                  "is not supported; use SSL_CERT_FILE");
}

void registry_storage_extract(const struct registry_validator *validator,
                              const char *const *environment, unsigned versions,
                              struct registry_storage *ret_storage)
{
    struct registry_storage v3_storage;

    extract_storage_for_version(validator, environment, versions == REGISTRY_3, ret_storage);
    if (versions != REGISTRY_ANY)
        return;
    extract_storage_for_version(validator, environment, true, &v3_storage);
    ret_storage->version_dependent_setting =
        find_version_dependent_setting(ret_storage, &v3_storage);
    explicit_bzero(&v3_storage, sizeof(v3_storage));
}

uint64_t registry_storage_hash(const struct registry_storage *storage)
{
    const char *const names[] = {
        storage->directory,     storage->s3.endpoint,       storage->s3.region,
        storage->s3.bucket,     storage->s3.root_directory, storage->s3.access_key,
        storage->redis.address, storage->redis.database,
    };
    uint64_t hash = fnv64_add_value(FNV64_INIT, storage->driver);

    hash = fnv64_add_value(hash, storage->cache);
    hash = fnv64_add_value(hash, storage->is_pull_through_cache);
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
        hash = fnv64_add(hash, names[i], strlen(names[i]) + 1);
    return hash | 1;
}
