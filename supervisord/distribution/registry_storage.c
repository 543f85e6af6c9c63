/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/distribution/registry_storage.h"

#include <ctype.h>
#include <errno.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/distribution/registry_option.h"
#include "supervisord/distribution/registry_section.h"
#include "supervisord/distribution/yaml_value.h"

#define NUMBER_BYTES 64

struct extraction {
    const struct registry_validator *validator;
    const char *const *environment;
    const struct yaml_tree_node *options; /* Options of the storage driver; may be NULL. */
    bool is_version_3;
    struct registry_storage *storage;
};

__attribute__((format(printf, 2, 3))) static void
set_inaccessible(const struct extraction *extraction, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    if (extraction->storage->inaccessible_reason[0] == '\0')
        vsnprintf(extraction->storage->inaccessible_reason,
                  sizeof(extraction->storage->inaccessible_reason), format, args);
    va_end(args);
}

static void copy_value(const struct extraction *extraction, const char *name, const char *value,
                       char *field, size_t size_bytes)
{
    /* Zero the whole field, because the structs are compared with memcmp(). */
    memset(field, 0, size_bytes);
    if (strlen(value) < size_bytes)
        memcpy(field, value, strlen(value));
    else
        set_inaccessible(extraction, "%s is longer than %zu characters", name, size_bytes - 1);
}

/*
 * Formats `number` with the fewest digits that parse back to the same value. Uses an exponent below
 * 1e-4 and from 1e6 upward.
 */
static void format_float(double number, char text[NUMBER_BYTES])
{
    int decimals = 0;

    for (;; decimals++) {
        snprintf(text, NUMBER_BYTES, "%.*e", decimals, number);
        if (decimals == 16 || strtod(text, NULL) == number)
            break;
    }
    const int exponent = (int)strtol(strchr(text, 'e') + 1, NULL, 10);
    if (exponent >= -4 && exponent < 6)
        snprintf(text, NUMBER_BYTES, "%.*f", decimals > exponent ? decimals - exponent : 0, number);
}

/*
 * Formats a number that does not fit int64_t: as uint64_t if possible, otherwise as double. Returns
 * `text` if the number overflows a double too.
 */
static const char *format_large_number(const char *text, char buffer[NUMBER_BYTES])
{
    char digits[NUMBER_BYTES] = "", *end;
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
        snprintf(buffer, NUMBER_BYTES, "%llu", integer);
    else
        format_float(number, buffer);
    return buffer;
}

/*
 * Formats a YAML scalar as the registry's storage drivers do: 010 becomes 8, 1.50 becomes 1.5 and
 * yes becomes true.
 */
static const char *format_scalar(const struct yaml_tree_node *node, const char *null_text,
                                 char buffer[NUMBER_BYTES])
{
    const struct yaml_value value = yaml_value_read(node->text, node->is_plain);

    switch (value.kind) {
    case YAML_VALUE_NULL:
        return null_text;
    case YAML_VALUE_BOOL:
        return value.boolean ? "true" : "false";
    case YAML_VALUE_INTEGER:
        snprintf(buffer, NUMBER_BYTES, "%lld", (long long)value.integer);
        return buffer;
    case YAML_VALUE_FLOAT:
        return format_large_number(node->text, buffer);
    case YAML_VALUE_STRING:
        break;
    }
    return node->text;
}

/* Copies a storage driver option to `field`, or `fallback` if the option is missing or null. */
static void copy_option(const struct extraction *extraction, const char *name, const char *fallback,
                        char *field, size_t size_bytes)
{
    const struct yaml_tree_node *node = yaml_tree_find(extraction->options, name);
    char buffer[NUMBER_BYTES];

    if (node && node->kind != YAML_TREE_SCALAR)
        set_inaccessible(extraction,
                         "the storage option %s is a list or a mapping; put it in quotes", name);
    else
        copy_value(extraction, name, node ? format_scalar(node, fallback, buffer) : fallback, field,
                   size_bytes);
}

static const char *find_variable(const struct extraction *extraction, const char *name)
{
    const size_t length = name ? strlen(name) : 0;

    for (const char *const *entry = extraction->environment; name && entry && *entry; entry++)
        if (strncmp(*entry, name, length) == 0 && (*entry)[length] == '=')
            return *entry + length + 1;
    return "";
}

/*
 * Copies the environment variable `name` to `field`. If it is unset or empty, copies the variable
 * `alias`, which may be NULL.
 */
static void copy_variable(const struct extraction *extraction, const char *name, const char *alias,
                          char *field, size_t size_bytes)
{
    const char *value = find_variable(extraction, name);

    copy_value(extraction, name, *value ? value : find_variable(extraction, alias), field,
               size_bytes);
}

#define COPY_OPTION(extraction, name, fallback, field)                                             \
    copy_option(extraction, name, fallback, field, sizeof(field))
#define COPY_VARIABLE(extraction, name, alias, field)                                              \
    copy_variable(extraction, name, alias, field, sizeof(field))

/*
 * Reads the S3 access key and secret key from the driver options if both are set, otherwise from
 * the environment. A session token applies only to keys from the environment.
 */
static void extract_credentials(const struct extraction *extraction, struct s3_config *s3)
{
    COPY_OPTION(extraction, "accesskey", "", s3->access_key);
    COPY_OPTION(extraction, "secretkey", "", s3->secret_key);
    if (s3->access_key[0] && s3->secret_key[0])
        return;
    COPY_VARIABLE(extraction, "AWS_ACCESS_KEY_ID", "AWS_ACCESS_KEY", s3->access_key);
    COPY_VARIABLE(extraction, "AWS_SECRET_ACCESS_KEY", "AWS_SECRET_KEY", s3->secret_key);
    COPY_VARIABLE(extraction, "AWS_SESSION_TOKEN", NULL, s3->session_token);
    if (!s3->access_key[0] || !s3->secret_key[0])
        set_inaccessible(extraction,
                         "the registry has no keys in accesskey and secretkey or in "
                         "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; regha cannot use an "
                         "instance role, a web identity or a profile");
}

static void extract_transport(const struct extraction *extraction, struct s3_config *s3)
{
    s3->plain_http = !registry_option_bool(extraction->options, "secure", true);
    s3->skip_tls_verify = registry_option_bool(extraction->options, "skipverify", false);
    COPY_VARIABLE(extraction, "AWS_CA_BUNDLE", "SSL_CERT_FILE", s3->ca_file);
    if (!*find_variable(extraction, "AWS_CA_BUNDLE"))
        COPY_VARIABLE(extraction, "SSL_CERT_DIR", NULL, s3->ca_directory);
    if (extraction->is_version_3 && *find_variable(extraction, "AWS_SDK_GO_CLIENT_TLS_CERT"))
        set_inaccessible(extraction, "regha does not support AWS_SDK_GO_CLIENT_TLS_CERT");
    if (s3->skip_tls_verify && !extraction->is_version_3)
        return; /* With skipverify, registry 2.8 uses an HTTP transport without proxy support. */
    COPY_VARIABLE(extraction, "HTTP_PROXY", "http_proxy", s3->http_proxy);
    COPY_VARIABLE(extraction, "HTTPS_PROXY", "https_proxy", s3->https_proxy);
    COPY_VARIABLE(extraction, "NO_PROXY", "no_proxy", s3->no_proxy);
}

static bool is_enabled(const struct extraction *extraction, const char *option,
                       const char *variable)
{
    return registry_option_bool(extraction->options, option, false) ||
           strcasecmp(find_variable(extraction, variable), "true") == 0;
}

static void extract_addressing(const struct extraction *extraction, struct s3_config *s3)
{
    COPY_OPTION(extraction, "regionendpoint", "", s3->endpoint);
    COPY_OPTION(extraction, "bucket", "", s3->bucket);
    COPY_OPTION(extraction, "rootdirectory", "", s3->root_directory);
    COPY_OPTION(extraction, "region", REGISTRY_STORAGE_NULL, s3->region);
    if (s3->region[0] == '\0')
        COPY_VARIABLE(extraction, "AWS_REGION", NULL, s3->region);
    if (s3->region[0] == '\0')
        set_inaccessible(extraction, "the storage option region is empty");
    if (!extraction->is_version_3) {
        s3->use_virtual_hosted_style = s3->endpoint[0] == '\0';
        return;
    }
    s3->use_virtual_hosted_style = !is_enabled(extraction, "forcepathstyle", NULL);
    s3->use_acceleration = is_enabled(extraction, "accelerate", NULL);
    s3->dual_stack = is_enabled(extraction, "usedualstack", "AWS_USE_DUALSTACK_ENDPOINT");
    s3->fips = is_enabled(extraction, "usefipsendpoint", "AWS_USE_FIPS_ENDPOINT");
}

static void extract_s3(const struct extraction *extraction, struct s3_config *s3)
{
    extract_addressing(extraction, s3);
    extract_transport(extraction, s3);
    extract_credentials(extraction, s3);
    s3->server_side_encryption = registry_option_bool(extraction->options, "encrypt", false);
    COPY_OPTION(extraction, "keyid", "", s3->kms_key_id);
    COPY_OPTION(extraction, "objectacl", "private", s3->object_acl);
    COPY_OPTION(extraction, "storageclass", "STANDARD", s3->storage_class);
    for (char *c = s3->storage_class; *c; c++)
        *c = (char)toupper((unsigned char)*c);
}

static void extract_directory(const struct extraction *extraction)
{
    struct registry_storage *storage = extraction->storage;
    const bool is_set = yaml_tree_find(extraction->options, "rootdirectory");

    COPY_OPTION(extraction, "rootdirectory", is_set ? REGISTRY_STORAGE_NULL : "/var/lib/registry",
                storage->directory);
    if (storage->directory[0] == '\0')
        storage->directory[0] = '/';
    if (storage->directory[0] != '/')
        set_inaccessible(extraction, "storage.filesystem.rootdirectory is not an absolute path");
}

static void extract_redis(const struct extraction *extraction, struct registry_storage_redis *redis)
{
    static const enum registry_meaning unsupported_settings[] = {
        REGISTRY_MEANS_REDIS_MASTER, REGISTRY_MEANS_REDIS_CERTIFICATE, REGISTRY_MEANS_REDIS_KEY,
        REGISTRY_MEANS_REDIS_CA, REGISTRY_MEANS_REDIS_OLD_CA};
    const struct registry_validator *validator = extraction->validator;
    const enum registry_meaning addresses =
        extraction->is_version_3 ? REGISTRY_MEANS_REDIS_ADDRS : REGISTRY_MEANS_REDIS;
    const char *database = registry_validator_text(validator, REGISTRY_MEANS_REDIS_DATABASE);
    const struct {
        enum registry_meaning meaning;
        char *field;
        size_t size_bytes;
    } fields[] = {{addresses, redis->address, sizeof(redis->address)},
                  {REGISTRY_MEANS_REDIS_PASSWORD, redis->password, sizeof(redis->password)},
                  {extraction->is_version_3 ? REGISTRY_MEANS_REDIS_USER : REGISTRY_MEANS_NOTHING,
                   redis->user, sizeof(redis->user)}};

    for (size_t i = 0; i < ARRAY_SIZE(fields); i++)
        copy_value(extraction, "a value in redis",
                   registry_validator_text(validator, fields[i].meaning), fields[i].field,
                   fields[i].size_bytes);
    snprintf(redis->database, sizeof(redis->database), "%lld",
             (long long)yaml_value_read(database, true).integer);
    redis->is_single_plain_server =
        redis->address[0] &&
        !registry_validator_next(validator, addresses,
                                 registry_validator_next(validator, addresses, NULL));
    for (size_t i = 0; i < ARRAY_SIZE(unsupported_settings); i++)
        if (extraction->is_version_3 &&
            *registry_validator_text(validator, unsupported_settings[i]))
            redis->is_single_plain_server = false;
}

static bool is_s3(const char *driver)
{
    return strcmp(driver, "s3") == 0 || strcmp(driver, "s3aws") == 0;
}

static void extract_for_version(const struct registry_validator *validator,
                                const char *const *environment, bool is_version_3,
                                struct registry_storage *storage)
{
    struct extraction extraction = {validator, environment, NULL, is_version_3, storage};
    const char *driver = registry_section_driver(validator, &extraction.options);
    const struct yaml_tree_node *cache = registry_section_cache(validator);

    memset(storage, 0, sizeof(*storage));
    storage->is_pull_through = *registry_validator_text(validator, REGISTRY_MEANS_REMOTE);
    if (strcmp(driver, "filesystem") == 0) {
        storage->driver = REGISTRY_STORAGE_FILESYSTEM;
        extract_directory(&extraction);
    } else if (is_s3(driver)) {
        storage->driver = REGISTRY_STORAGE_S3;
        extract_s3(&extraction, &storage->s3);
    } else {
        set_inaccessible(&extraction, "the registry's storage is neither s3 nor filesystem");
    }
    if (cache && strcmp(cache->text, "inmemory") == 0)
        storage->cache = REGISTRY_STORAGE_CACHE_INMEMORY;
    if (cache && strcmp(cache->text, "redis") == 0) {
        storage->cache = REGISTRY_STORAGE_CACHE_REDIS;
        extract_redis(&extraction, &storage->redis);
    }
}

/* The addressing style and the variants of the AWS endpoint all lead to the same bucket. */
static const char *find_difference(const struct registry_storage *v2,
                                   const struct registry_storage *v3)
{
    if (v2->s3.endpoint[0] && v3->s3.use_acceleration)
        return "storage.s3.accelerate";
    if (strcmp(v2->s3.http_proxy, v3->s3.http_proxy) != 0 ||
        strcmp(v2->s3.https_proxy, v3->s3.https_proxy) != 0)
        return "storage.s3.skipverify with a proxy";
    if (memcmp(&v2->redis, &v3->redis, sizeof(v2->redis)) != 0)
        return "the redis section";
    return NULL;
}

/*
 * Registry 2.8 fails with AWS_CA_BUNDLE: it wraps its HTTP transport to set a user agent, and the
 * AWS SDK cannot add a CA to the wrapper.
 */
void registry_storage_validate(struct registry_validator *validator, const char *const *environment)
{
    static const struct yaml_tree_node origin = {.variable = "AWS_CA_BUNDLE"};
    struct extraction extraction = {.environment = environment};

    if (is_s3(registry_section_driver(validator, &extraction.options)) &&
        *find_variable(&extraction, origin.variable))
        registry_validator_reject(validator, REGISTRY_2, &origin,
                                  "is not supported; use SSL_CERT_FILE");
}

void registry_storage_extract(const struct registry_validator *validator,
                              const char *const *environment, unsigned versions,
                              struct registry_storage *ret_storage)
{
    struct registry_storage v3;

    extract_for_version(validator, environment, versions == REGISTRY_3, ret_storage);
    if (versions != REGISTRY_ANY)
        return;
    extract_for_version(validator, environment, true, &v3);
    ret_storage->ambiguous_setting = find_difference(ret_storage, &v3);
    explicit_bzero(&v3, sizeof(v3));
}
