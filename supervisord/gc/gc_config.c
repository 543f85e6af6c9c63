/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/gc/gc_config.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "supervisord/settings/yaml_tree.h"
#include "supervisord/settings/yaml_value.h"

#define STORAGE "REGISTRY_STORAGE"
#define REDIS   "REGISTRY_REDIS"

struct reading {
    char *const *environment;
    struct arena *arena;
    const struct yaml_tree_node *storage;
    bool is_unclear; /* a value that counts is no plain text */
};

static bool begins(const char *text, const char *prefix)
{
    return strncasecmp(text, prefix, strlen(prefix)) == 0;
}

/* The rest of the variable that begins with `name`. NULL: there is none. */
static const char *variable(const struct reading *reading, const char *name)
{
    for (char *const *at = reading->environment; *at; at++)
        if (begins(*at, name) && strncmp(*at, name, strcspn(name, "_")) == 0)
            return *at + strlen(name);
    return NULL;
}

static const char *or_else(const char *text, const char *other)
{
    return text && text[0] ? text : other;
}

static const struct yaml_tree_node *find(const struct yaml_tree_node *map, const char *name)
{
    return map ? yaml_tree_find(map, name) : NULL;
}

/* The text of `node`, or of the variable that overrides it, which the registry reads as YAML, too. */
static const char *text_of(struct reading *reading, const struct yaml_tree_node *node,
                           const char *name)
{
    const char *text = variable(reading, name);
    struct err unused;

    if (text && yaml_tree_read(text, strlen(text), reading->arena, &node, &unused) < 0) {
        reading->is_unclear = true;
        return "";
    }
    if (!node)
        return "";
    reading->is_unclear |= node->kind != YAML_TREE_SCALAR;
    return yaml_value_read(node->text, node->is_plain).kind == YAML_VALUE_NOTHING ? "" : node->text;
}

/* storage.SECTION.NAME */
static const char *value(struct reading *reading, const char *section, const char *name)
{
    char full[64];

    snprintf(full, sizeof(full), STORAGE "_%s_%s=", section, name);
    return text_of(reading, find(find(reading->storage, section), name), full);
}

static bool truth(const char *text, bool otherwise)
{
    const struct yaml_value read = yaml_value_read(text, true);
    bool said;

    if (read.kind == YAML_VALUE_TRUTH)
        return read.truth;
    return yaml_value_truth(text, &said) ? said : otherwise;
}

/* A variable may replace a whole section, or choose another driver. */
static int check_environment(const struct reading *reading, const char *driver, struct err *err)
{
    char own[40];

    snprintf(own, sizeof(own), STORAGE "_%s_", driver);
    for (char *const *at = reading->environment; *at; at++) {
        const bool is_understood =
            begins(*at, own) || begins(*at, STORAGE "_CACHE_") || begins(*at, STORAGE "_DELETE") ||
            begins(*at, STORAGE "_REDIRECT") || begins(*at, STORAGE "_MAINTENANCE");

        if ((begins(*at, STORAGE) && !is_understood) || begins(*at, "REGISTRY_PROXY") ||
            begins(*at, "AWS_ENDPOINT_URL"))
            return err_set(
                err, ENOTSUP,
                "%.*s in the registry's environment may change its storage; say it in its configuration",
                (int)strcspn(*at, "="), *at);
    }
    return 0;
}

static int read_bucket(struct reading *reading, const char *driver, struct gc_config *config,
                       struct err *err)
{
    *config = (struct gc_config){
        .root = value(reading, driver, "rootdirectory"),
        .endpoint = value(reading, driver, "regionendpoint"),
        .region = or_else(value(reading, driver, "region"), "us-east-1"),
        .bucket = value(reading, driver, "bucket"),
        .access_key = value(reading, driver, "accesskey"),
        .secret_key = value(reading, driver, "secretkey"),
        .session_token = value(reading, driver, "sessiontoken"),
        .ca_file = or_else(variable(reading, "AWS_CA_BUNDLE="),
                           or_else(variable(reading, "SSL_CERT_FILE="), "")),
        .is_secure = truth(value(reading, driver, "secure"), true),
        .skips_verify = truth(value(reading, driver, "skipverify"), false),
    };
    if (!config->access_key[0]) {
        config->access_key = or_else(variable(reading, "AWS_ACCESS_KEY_ID="), "");
        config->secret_key = or_else(variable(reading, "AWS_SECRET_ACCESS_KEY="), "");
        config->session_token = or_else(variable(reading, "AWS_SESSION_TOKEN="), "");
    }
    if (!config->bucket[0] || !config->access_key[0] || !config->secret_key[0])
        return err_set(
            err, ENOTSUP,
            "the registry's configuration and environment name no bucket, or no keys for it");
    return 0;
}

static int read_storage(struct reading *reading, struct gc_config *config, struct err *err)
{
    const bool is_folder = find(reading->storage, "filesystem");
    const char *driver = is_folder                         ? "filesystem"
                         : find(reading->storage, "s3aws") ? "s3aws"
                                                           : "s3";

    if (!find(reading->storage, driver))
        return err_set(err, ENOTSUP, "the registry's storage is neither s3 nor filesystem");
    const int failed = check_environment(reading, driver, err);
    if (failed < 0)
        return failed;
    if (!is_folder)
        return read_bucket(reading, driver, config, err);
    *config = (struct gc_config){
        .is_folder = true,
        .root = or_else(value(reading, driver, "rootdirectory"), "/var/lib/registry")};
    return 0;
}

/* docker-registry 2.8 has `addr`, Distribution 3 `addrs`. */
static int read_redis(struct reading *reading, const struct yaml_tree_node *redis,
                      struct gc_config_redis *ret_redis, struct err *err)
{
    const struct yaml_tree_node *address = find(redis, "addr"), *list = find(redis, "addrs");
    const bool is_one = !list || (list->first && list->first == list->last && !address &&
                                  !variable(reading, REDIS "_ADDR="));

    *ret_redis = (struct gc_config_redis){
        .address = text_of(reading, list && is_one ? list->first->value : address, REDIS "_ADDR="),
        .user = text_of(reading, find(redis, "username"), REDIS "_USERNAME="),
        .password = text_of(reading, find(redis, "password"), REDIS "_PASSWORD="),
        .database = or_else(text_of(reading, find(redis, "db"), REDIS "_DB="), "0"),
    };
    if (!is_one || !ret_redis->address[0] || find(redis, "tls") || find(redis, "mastername") ||
        variable(reading, REDIS "=") || variable(reading, REDIS "_ADDRS"))
        return err_set(err, ENOTSUP,
                       "the registry's cache can be cleared only in one Redis server without TLS");
    return 0;
}

int gc_config_read(const char *yaml, char *const *environment, struct arena *arena,
                   struct gc_config *ret_config, struct err *err)
{
    const struct yaml_tree_node *root = NULL;

    if (yaml_tree_read(yaml, strlen(yaml), arena, &root, err) < 0)
        return err_set(err, EINVAL, "the registry's configuration is no YAML");
    struct reading reading = {environment, arena, find(root, "storage"), false};
    const struct yaml_tree_node *remote = find(find(root, "proxy"), "remoteurl");
    if (remote && remote->text[0])
        return err_set(err, ENOTSUP,
                       "the registry is a pull-through cache, which removes its blobs itself");
    const char *cache =
        or_else(value(&reading, "cache", "blobdescriptor"), value(&reading, "cache", "layerinfo"));
    int failed = read_storage(&reading, ret_config, err);
    if (failed == 0 && strcmp(cache, "redis") == 0)
        failed = read_redis(&reading, find(root, "redis"), &ret_config->redis, err);
    if (failed == 0 && reading.is_unclear)
        return err_set(err, ENOTSUP, "a value of the registry's storage is no plain text");
    return failed;
}
