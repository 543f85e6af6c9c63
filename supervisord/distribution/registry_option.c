/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/distribution/registry_option.h"

#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/distribution/yaml_value.h"

#define MIB INT64_C(1048576)

enum kind {
    OPTION_TYPE_ANY,    /* Any value is accepted. */
    OPTION_TYPE_STRING, /* A string. Numbers and booleans are accepted only in quotes. */
    OPTION_TYPE_BOOL,
    OPTION_TYPE_QUOTABLE_BOOL, /* A boolean, which may be quoted. */
    OPTION_TYPE_INTEGER,       /* An integer, which may be quoted. */
    OPTION_TYPE_ENUM,
    OPTION_TYPE_LIST,
};

struct option {
    const char *name; /* NULL terminates the table. */
    enum kind kind;
    uint8_t versions;             /* Registry versions that validate this option. */
    uint8_t required_by_versions; /* Registry versions that do not start without this option. */
    int64_t min, max;
    const char *choices;
};

struct plugin {
    enum registry_plugin_kind kind;
    const char *name;
    uint8_t versions; /* Registry versions that have this plugin. */
    const struct option *options;
};

#define REQUIRED_OPTION(versions, name, kind)                                                      \
    {                                                                                              \
        name, kind, REGISTRY_##versions, REGISTRY_##versions, 0, 0, NULL                           \
    }
#define OPTIONAL_OPTION(versions, name, kind)                                                      \
    {                                                                                              \
        name, kind, REGISTRY_##versions, 0, 0, 0, NULL                                             \
    }
#define INTEGER_OPTION(versions, name, min, max)                                                   \
    {                                                                                              \
        name, OPTION_TYPE_INTEGER, REGISTRY_##versions, 0, min, max, NULL                          \
    }
#define ENUM_OPTION(versions, name, choices)                                                       \
    {                                                                                              \
        name, OPTION_TYPE_ENUM, REGISTRY_##versions, 0, 0, 0, choices                              \
    }

#define V2_S3_STORAGE_CLASSES "NONE STANDARD REDUCED_REDUNDANCY"

static const struct option s3_options[] = {
    REQUIRED_OPTION(2, "region", OPTION_TYPE_ANY),
    REQUIRED_OPTION(ANY, "bucket", OPTION_TYPE_ANY),
    OPTIONAL_OPTION(ANY, "encrypt", OPTION_TYPE_QUOTABLE_BOOL),
    OPTIONAL_OPTION(ANY, "secure", OPTION_TYPE_QUOTABLE_BOOL),
    OPTIONAL_OPTION(ANY, "skipverify", OPTION_TYPE_QUOTABLE_BOOL),
    OPTIONAL_OPTION(ANY, "v4auth", OPTION_TYPE_QUOTABLE_BOOL),
    OPTIONAL_OPTION(3, "forcepathstyle", OPTION_TYPE_QUOTABLE_BOOL),
    OPTIONAL_OPTION(3, "usedualstack", OPTION_TYPE_QUOTABLE_BOOL),
    OPTIONAL_OPTION(3, "accelerate", OPTION_TYPE_QUOTABLE_BOOL),
    OPTIONAL_OPTION(3, "usefipsendpoint", OPTION_TYPE_QUOTABLE_BOOL),
    INTEGER_OPTION(ANY, "chunksize", 5 * MIB, 5 * 1024 * MIB),
    INTEGER_OPTION(ANY, "multipartcopychunksize", 5 * MIB, 5 * 1024 * MIB),
    INTEGER_OPTION(ANY, "multipartcopymaxconcurrency", 1, INT64_MAX),
    INTEGER_OPTION(ANY, "multipartcopythresholdsize", 0, 5 * 1024 * MIB),
    ENUM_OPTION(2, "storageclass", V2_S3_STORAGE_CLASSES),
    ENUM_OPTION(3, "storageclass",
                V2_S3_STORAGE_CLASSES
                " STANDARD_IA ONEZONE_IA INTELLIGENT_TIERING OUTPOSTS GLACIER_IR "
                "EXPRESS_ONEZONE"),
    ENUM_OPTION(ANY, "objectacl",
                "private public-read public-read-write authenticated-read aws-exec-read "
                "bucket-owner-read bucket-owner-full-control"),
    {.name = NULL},
};

static const struct option filesystem_options[] = {
    INTEGER_OPTION(ANY, "maxthreads", INT64_MIN, INT64_MAX),
    INTEGER_OPTION(3, "writebuffersize", INT64_MIN, INT64_MAX),
    {.name = NULL},
};

static const struct option inmemory_driver_options[] = {{.name = NULL}};

static const struct option gcs_options[] = {REQUIRED_OPTION(ANY, "bucket", OPTION_TYPE_ANY),
                                            {.name = NULL}};

static const struct option azure_options[] = {
    REQUIRED_OPTION(ANY, "accountname", OPTION_TYPE_ANY),
    REQUIRED_OPTION(2, "accountkey", OPTION_TYPE_ANY),
    REQUIRED_OPTION(ANY, "container", OPTION_TYPE_ANY),
    {.name = NULL},
};

static const struct option swift_driver_options[] = {
    REQUIRED_OPTION(2, "username", OPTION_TYPE_ANY),
    REQUIRED_OPTION(2, "password", OPTION_TYPE_ANY),
    REQUIRED_OPTION(2, "authurl", OPTION_TYPE_ANY),
    REQUIRED_OPTION(2, "container", OPTION_TYPE_ANY),
    {.name = NULL},
};

static const struct option alibaba_oss_options[] = {
    REQUIRED_OPTION(2, "accesskeyid", OPTION_TYPE_ANY),
    REQUIRED_OPTION(2, "accesskeysecret", OPTION_TYPE_ANY),
    REQUIRED_OPTION(2, "region", OPTION_TYPE_ANY),
    REQUIRED_OPTION(2, "bucket", OPTION_TYPE_ANY),
    {.name = NULL},
};

static const struct option htpasswd_options[] = {
    REQUIRED_OPTION(ANY, "realm", OPTION_TYPE_STRING),
    REQUIRED_OPTION(ANY, "path", OPTION_TYPE_STRING),
    {.name = NULL},
};

static const struct option silly_auth_options[] = {
    REQUIRED_OPTION(ANY, "realm", OPTION_TYPE_STRING),
    REQUIRED_OPTION(ANY, "service", OPTION_TYPE_STRING),
    {.name = NULL},
};

static const struct option token_auth_options[] = {
    REQUIRED_OPTION(ANY, "realm", OPTION_TYPE_STRING),
    REQUIRED_OPTION(ANY, "issuer", OPTION_TYPE_STRING),
    REQUIRED_OPTION(ANY, "service", OPTION_TYPE_STRING),
    REQUIRED_OPTION(2, "rootcertbundle", OPTION_TYPE_STRING),
    OPTIONAL_OPTION(ANY, "autoredirect", OPTION_TYPE_BOOL),
    OPTIONAL_OPTION(3, "autoredirectpath", OPTION_TYPE_STRING),
    OPTIONAL_OPTION(3, "signingalgorithms", OPTION_TYPE_LIST),
    {.name = NULL},
};

static const struct option cloudfront_options[] = {
    REQUIRED_OPTION(ANY, "baseurl", OPTION_TYPE_STRING),
    REQUIRED_OPTION(ANY, "privatekey", OPTION_TYPE_STRING),
    REQUIRED_OPTION(ANY, "keypairid", OPTION_TYPE_STRING),
    {.name = NULL},
};

static const struct option redirect_middleware_options[] = {
    REQUIRED_OPTION(ANY, "baseurl", OPTION_TYPE_STRING), {.name = NULL}};

static const struct option rewrite_middleware_options[] = {
    OPTIONAL_OPTION(3, "scheme", OPTION_TYPE_STRING),
    OPTIONAL_OPTION(3, "host", OPTION_TYPE_STRING),
    OPTIONAL_OPTION(3, "trimpathprefix", OPTION_TYPE_STRING),
    {.name = NULL},
};

static const struct plugin known_plugins[] = {
    {REGISTRY_PLUGIN_STORAGE, "s3", REGISTRY_ANY, s3_options},
    {REGISTRY_PLUGIN_STORAGE, "s3aws", REGISTRY_ANY, s3_options},
    {REGISTRY_PLUGIN_STORAGE, "filesystem", REGISTRY_ANY, filesystem_options},
    {REGISTRY_PLUGIN_STORAGE, "inmemory", REGISTRY_ANY, inmemory_driver_options},
    {REGISTRY_PLUGIN_STORAGE, "gcs", REGISTRY_ANY, gcs_options},
    {REGISTRY_PLUGIN_STORAGE, "azure", REGISTRY_ANY, azure_options},
    {REGISTRY_PLUGIN_STORAGE, "swift", REGISTRY_2, swift_driver_options},
    {REGISTRY_PLUGIN_STORAGE, "oss", REGISTRY_2, alibaba_oss_options},
    {REGISTRY_PLUGIN_AUTH, "htpasswd", REGISTRY_ANY, htpasswd_options},
    {REGISTRY_PLUGIN_AUTH, "silly", REGISTRY_ANY, silly_auth_options},
    {REGISTRY_PLUGIN_AUTH, "token", REGISTRY_ANY, token_auth_options},
    {REGISTRY_PLUGIN_MIDDLEWARE, "cloudfront", REGISTRY_ANY, cloudfront_options},
    {REGISTRY_PLUGIN_MIDDLEWARE, "redirect", REGISTRY_ANY, redirect_middleware_options},
    {REGISTRY_PLUGIN_MIDDLEWARE, "rewrite", REGISTRY_3, rewrite_middleware_options},
};

#define KNOWN_PLUGIN_COUNT ARRAY_SIZE(known_plugins)

static struct yaml_value parse_node_value(const struct yaml_tree_node *node)
{
    if (!node)
        return (struct yaml_value){.kind = YAML_VALUE_NULL};
    return yaml_value_parse_scalar(node->text, node->is_unquoted && node->kind == YAML_TREE_SCALAR);
}

static bool is_bool_or_quoted_bool(const struct yaml_tree_node *node,
                                   const struct yaml_value *value)
{
    bool bool_value;

    return value->kind == YAML_VALUE_BOOL ||
           (value->kind == YAML_VALUE_STRING && yaml_value_parse_bool(node->text, &bool_value));
}

static bool is_in_range(const struct option *option, const struct yaml_tree_node *node)
{
    const struct yaml_value value = yaml_value_parse_scalar(node->text, true);

    return value.kind == YAML_VALUE_INTEGER && value.integer >= option->min &&
           value.integer <= option->max;
}

/* Returns NULL if the value is valid, otherwise a description of what it must be. */
static const char *describe_expected_value_if_invalid(const struct option *option,
                                                      const struct yaml_tree_node *node)
{
    const struct yaml_value value = parse_node_value(node);
    const bool is_scalar = node->kind == YAML_TREE_SCALAR;

    switch (option->kind) {
    case OPTION_TYPE_ANY:
        return NULL;
    case OPTION_TYPE_STRING:
        return is_scalar && value.kind == YAML_VALUE_STRING ? NULL
                                                            : "a string; put the value in quotes";
    case OPTION_TYPE_BOOL:
        return value.kind == YAML_VALUE_BOOL ? NULL : "true or false";
    case OPTION_TYPE_QUOTABLE_BOOL:
        return is_scalar && is_bool_or_quoted_bool(node, &value) ? NULL : "true or false";
    case OPTION_TYPE_INTEGER:
        return is_scalar && is_in_range(option, node) ? NULL : "a number";
    case OPTION_TYPE_ENUM:
        return is_scalar && yaml_value_is_choice(option->choices, node->text, false)
                   ? NULL
                   : option->choices;
    case OPTION_TYPE_LIST:
        break;
    }
    return node->kind == YAML_TREE_LIST ? NULL : "a list";
}

/* A null value counts as absent, except for options that require a string, a boolean or a list. */
static void validate_option(struct registry_validator *validator,
                            const struct registry_plugin *plugin, const struct option *option)
{
    const struct yaml_tree_node *node = yaml_tree_find(plugin->options, option->name);
    const bool is_empty = node && node->kind == YAML_TREE_SCALAR && node->text[0] == '\0';
    const bool is_null = parse_node_value(node).kind == YAML_VALUE_NULL ||
                         (is_empty && option->kind == OPTION_TYPE_ANY);
    const bool must_not_be_null = option->kind == OPTION_TYPE_BOOL ||
                                  option->kind == OPTION_TYPE_STRING ||
                                  option->kind == OPTION_TYPE_LIST;
    char path[REGISTRY_VALIDATOR_PATH_BYTES];

    strbuf_format_message(path, sizeof(path), "%s.%s", plugin->path, option->name);
    if (is_null && option->required_by_versions) {
        registry_validator_reject(validator, option->required_by_versions,
                                  node ? node : plugin->node, "%s: is missing", path);
        return;
    }
    const char *expected_description = !node || (is_null && !must_not_be_null)
                                           ? NULL
                                           : describe_expected_value_if_invalid(option, node);
    if (expected_description && option->min < option->max && option->max < INT64_MAX)
        registry_validator_reject(validator, option->versions, node,
                                  "%s: must be a number from %lld to %lld", path,
                                  (long long)option->min, (long long)option->max);
    else if (expected_description)
        registry_validator_reject(validator, option->versions, node, "%s: must be %s%s", path,
                                  expected_description == option->choices ? "one of " : "",
                                  expected_description);
}

static void report_unknown_plugin(struct registry_validator *validator,
                                  const struct registry_plugin *plugin, unsigned versions)
{
    char known_plugin_names[REGISTRY_VALIDATOR_MESSAGE_BYTES];
    struct strbuf list = strbuf_from_buffer(known_plugin_names, sizeof(known_plugin_names));

    for (size_t i = 0; i < KNOWN_PLUGIN_COUNT; i++)
        if (known_plugins[i].kind == plugin->kind && (known_plugins[i].versions & versions))
            strbuf_add_item(&list, ", ", "%s", known_plugins[i].name);
    if (versions == REGISTRY_ANY)
        registry_validator_add_unknown_plugin(validator, plugin->node,
                                              "%s: is unknown, must be one of %s", plugin->path,
                                              known_plugin_names);
    else
        registry_validator_reject(validator, versions, plugin->node,
                                  "%s: is unknown, must be one of %s", plugin->path,
                                  known_plugin_names);
}

void registry_option_validate(struct registry_validator *validator,
                              const struct registry_plugin *plugin)
{
    size_t i = 0;

    while (i < KNOWN_PLUGIN_COUNT && (known_plugins[i].kind != plugin->kind ||
                                      strcmp(known_plugins[i].name, plugin->name) != 0))
        i++;
    const unsigned supporting_versions = i < KNOWN_PLUGIN_COUNT ? known_plugins[i].versions : 0;
    if (supporting_versions != REGISTRY_ANY)
        report_unknown_plugin(validator, plugin, REGISTRY_ANY & ~supporting_versions);
    for (const struct option *option = supporting_versions ? known_plugins[i].options : NULL;
         option && option->name; option++)
        validate_option(validator, plugin, option);
}

const char *registry_option_get_string(const struct yaml_tree_node *options, const char *name)
{
    const struct yaml_tree_node *node = yaml_tree_find(options, name);

    return node && parse_node_value(node).kind != YAML_VALUE_NULL ? node->text : "";
}

bool registry_option_get_bool(const struct yaml_tree_node *options, const char *name,
                              bool default_value)
{
    const struct yaml_tree_node *node = yaml_tree_find(options, name);
    const struct yaml_value value = parse_node_value(node);
    bool bool_value = default_value;

    if (value.kind == YAML_VALUE_BOOL)
        return value.boolean;
    return value.kind == YAML_VALUE_STRING && yaml_value_parse_bool(node->text, &bool_value)
               ? bool_value
               : default_value;
}
