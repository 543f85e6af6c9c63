/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/distribution/registry_option.h"

#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/distribution/yaml_value.h"

#define MIB INT64_C(1048576)

enum kind {
    OPTION_ANY,    /* Any value is accepted. */
    OPTION_STRING, /* A string. Numbers and booleans are accepted only in quotes. */
    OPTION_BOOL,
    OPTION_LOOSE_BOOL, /* A boolean, which may be quoted. */
    OPTION_INTEGER,    /* An integer, which may be quoted. */
    OPTION_CHOICE,
    OPTION_LIST,
};

struct option {
    const char *name; /* NULL terminates the table. */
    enum kind kind;
    uint8_t versions;          /* Registry versions that validate this option. */
    uint8_t required_versions; /* Registry versions that do not start without it. */
    int64_t min, max;
    const char *choices;
};

struct plugin {
    enum registry_plugin_kind kind;
    const char *name;
    uint8_t versions; /* Registry versions that have this plugin. */
    const struct option *options;
};

#define END                                                                                        \
    {                                                                                              \
        NULL, 0, 0, 0, 0, 0, NULL                                                                  \
    }
#define REQUIRED(versions, name, kind)                                                             \
    {                                                                                              \
        name, kind, REGISTRY_##versions, REGISTRY_##versions, 0, 0, NULL                           \
    }
#define OPTION(versions, name, kind)                                                               \
    {                                                                                              \
        name, kind, REGISTRY_##versions, 0, 0, 0, NULL                                             \
    }
#define INTEGER_RANGE(versions, name, min, max)                                                    \
    {                                                                                              \
        name, OPTION_INTEGER, REGISTRY_##versions, 0, min, max, NULL                               \
    }
#define ONE_OF(versions, name, choices)                                                            \
    {                                                                                              \
        name, OPTION_CHOICE, REGISTRY_##versions, 0, 0, 0, choices                                 \
    }

#define V2_STORAGE_CLASSES "NONE STANDARD REDUCED_REDUNDANCY"

static const struct option s3[] = {
    REQUIRED(2, "region", OPTION_ANY),
    REQUIRED(ANY, "bucket", OPTION_ANY),
    OPTION(ANY, "encrypt", OPTION_LOOSE_BOOL),
    OPTION(ANY, "secure", OPTION_LOOSE_BOOL),
    OPTION(ANY, "skipverify", OPTION_LOOSE_BOOL),
    OPTION(ANY, "v4auth", OPTION_LOOSE_BOOL),
    OPTION(3, "forcepathstyle", OPTION_LOOSE_BOOL),
    OPTION(3, "usedualstack", OPTION_LOOSE_BOOL),
    OPTION(3, "accelerate", OPTION_LOOSE_BOOL),
    OPTION(3, "usefipsendpoint", OPTION_LOOSE_BOOL),
    INTEGER_RANGE(ANY, "chunksize", 5 * MIB, 5 * 1024 * MIB),
    INTEGER_RANGE(ANY, "multipartcopychunksize", 5 * MIB, 5 * 1024 * MIB),
    INTEGER_RANGE(ANY, "multipartcopymaxconcurrency", 1, INT64_MAX),
    INTEGER_RANGE(ANY, "multipartcopythresholdsize", 0, 5 * 1024 * MIB),
    ONE_OF(2, "storageclass", V2_STORAGE_CLASSES),
    ONE_OF(3, "storageclass",
           V2_STORAGE_CLASSES " STANDARD_IA ONEZONE_IA INTELLIGENT_TIERING OUTPOSTS GLACIER_IR "
                              "EXPRESS_ONEZONE"),
    ONE_OF(ANY, "objectacl",
           "private public-read public-read-write authenticated-read aws-exec-read "
           "bucket-owner-read bucket-owner-full-control"),
    END,
};

static const struct option filesystem[] = {
    INTEGER_RANGE(ANY, "maxthreads", INT64_MIN, INT64_MAX),
    END,
};

static const struct option inmemory[] = {END};

static const struct option gcs[] = {REQUIRED(ANY, "bucket", OPTION_ANY), END};

static const struct option azure[] = {
    REQUIRED(ANY, "accountname", OPTION_ANY),
    REQUIRED(2, "accountkey", OPTION_ANY),
    REQUIRED(ANY, "container", OPTION_ANY),
    END,
};

static const struct option swift[] = {
    REQUIRED(2, "username", OPTION_ANY),
    REQUIRED(2, "password", OPTION_ANY),
    REQUIRED(2, "authurl", OPTION_ANY),
    REQUIRED(2, "container", OPTION_ANY),
    END,
};

static const struct option oss[] = {
    REQUIRED(2, "accesskeyid", OPTION_ANY),
    REQUIRED(2, "accesskeysecret", OPTION_ANY),
    REQUIRED(2, "region", OPTION_ANY),
    REQUIRED(2, "bucket", OPTION_ANY),
    END,
};

static const struct option htpasswd[] = {
    REQUIRED(ANY, "realm", OPTION_STRING),
    REQUIRED(ANY, "path", OPTION_STRING),
    END,
};

static const struct option silly_auth_options[] = {
    REQUIRED(ANY, "realm", OPTION_STRING),
    REQUIRED(ANY, "service", OPTION_STRING),
    END,
};

static const struct option token[] = {
    REQUIRED(ANY, "realm", OPTION_STRING),       REQUIRED(ANY, "issuer", OPTION_STRING),
    REQUIRED(ANY, "service", OPTION_STRING),     REQUIRED(2, "rootcertbundle", OPTION_STRING),
    OPTION(ANY, "autoredirect", OPTION_BOOL),    OPTION(3, "autoredirectpath", OPTION_STRING),
    OPTION(3, "signingalgorithms", OPTION_LIST), END,
};

static const struct option cloudfront[] = {
    REQUIRED(ANY, "baseurl", OPTION_STRING),
    REQUIRED(ANY, "privatekey", OPTION_STRING),
    REQUIRED(ANY, "keypairid", OPTION_STRING),
    END,
};

static const struct option redirect[] = {REQUIRED(ANY, "baseurl", OPTION_STRING), END};

static const struct option rewrite[] = {
    OPTION(3, "scheme", OPTION_STRING),
    OPTION(3, "host", OPTION_STRING),
    OPTION(3, "trimpathprefix", OPTION_STRING),
    END,
};

static const struct plugin known_plugins[] = {
    {REGISTRY_OPTION_STORAGE, "s3", REGISTRY_ANY, s3},
    {REGISTRY_OPTION_STORAGE, "s3aws", REGISTRY_ANY, s3},
    {REGISTRY_OPTION_STORAGE, "filesystem", REGISTRY_ANY, filesystem},
    {REGISTRY_OPTION_STORAGE, "inmemory", REGISTRY_ANY, inmemory},
    {REGISTRY_OPTION_STORAGE, "gcs", REGISTRY_ANY, gcs},
    {REGISTRY_OPTION_STORAGE, "azure", REGISTRY_ANY, azure},
    {REGISTRY_OPTION_STORAGE, "swift", REGISTRY_2, swift},
    {REGISTRY_OPTION_STORAGE, "oss", REGISTRY_2, oss},
    {REGISTRY_OPTION_AUTH, "htpasswd", REGISTRY_ANY, htpasswd},
    {REGISTRY_OPTION_AUTH, "silly", REGISTRY_ANY, silly_auth_options},
    {REGISTRY_OPTION_AUTH, "token", REGISTRY_ANY, token},
    {REGISTRY_OPTION_MIDDLEWARE, "cloudfront", REGISTRY_ANY, cloudfront},
    {REGISTRY_OPTION_MIDDLEWARE, "redirect", REGISTRY_ANY, redirect},
    {REGISTRY_OPTION_MIDDLEWARE, "rewrite", REGISTRY_3, rewrite},
};

#define KNOWN_PLUGIN_COUNT ARRAY_SIZE(known_plugins)

static struct yaml_value parse_node_value(const struct yaml_tree_node *node)
{
    if (!node)
        return (struct yaml_value){.kind = YAML_VALUE_NULL};
    return yaml_value_read(node->text, node->is_plain && node->kind == YAML_TREE_SCALAR);
}

static bool is_loose_bool(const struct yaml_tree_node *node, const struct yaml_value *value)
{
    bool flag;

    return value->kind == YAML_VALUE_BOOL ||
           (value->kind == YAML_VALUE_STRING && yaml_value_parse_bool(node->text, &flag));
}

static bool is_in_range(const struct option *option, const struct yaml_tree_node *node)
{
    const struct yaml_value value = yaml_value_read(node->text, true);

    return value.kind == YAML_VALUE_INTEGER && value.integer >= option->min &&
           value.integer <= option->max;
}

static bool is_choice(const char *choices, const char *text)
{
    const size_t length = strlen(text);
    const char *found = strcasestr(choices, text);

    while (found && ((found > choices && found[-1] != ' ') ||
                     (found[length] != ' ' && found[length] != '\0')))
        found = strcasestr(found + 1, text);
    return found && length > 0;
}

/* Returns NULL if the value is valid, otherwise a description of what it must be. */
static const char *check_value(const struct option *option, const struct yaml_tree_node *node)
{
    const struct yaml_value value = parse_node_value(node);
    const bool is_scalar = node->kind == YAML_TREE_SCALAR;

    switch (option->kind) {
    case OPTION_ANY:
        return NULL;
    case OPTION_STRING:
        return is_scalar && value.kind == YAML_VALUE_STRING ? NULL : "a text, in quotes if need be";
    case OPTION_BOOL:
        return value.kind == YAML_VALUE_BOOL ? NULL : "true or false";
    case OPTION_LOOSE_BOOL:
        return is_scalar && is_loose_bool(node, &value) ? NULL : "true or false";
    case OPTION_INTEGER:
        return is_scalar && is_in_range(option, node) ? NULL : "a number";
    case OPTION_CHOICE:
        return is_scalar && is_choice(option->choices, node->text) ? NULL : option->choices;
    case OPTION_LIST:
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
    const bool is_null =
        parse_node_value(node).kind == YAML_VALUE_NULL || (is_empty && option->kind == OPTION_ANY);
    const bool is_strict =
        option->kind == OPTION_BOOL || option->kind == OPTION_STRING || option->kind == OPTION_LIST;
    char path[REGISTRY_VALIDATOR_PATH_BYTES];

    snprintf(path, sizeof(path), "%s.%s", plugin->path, option->name);
    if (is_null && option->required_versions) {
        registry_validator_reject(validator, option->required_versions, node ? node : plugin->node,
                                  "%s: is missing", path);
        return;
    }
    const char *expected = !node || (is_null && !is_strict) ? NULL : check_value(option, node);
    if (expected && option->min < option->max && option->max < INT64_MAX)
        registry_validator_reject(validator, option->versions, node,
                                  "%s: must be a number from %lld to %lld", path,
                                  (long long)option->min, (long long)option->max);
    else if (expected)
        registry_validator_reject(validator, option->versions, node, "%s: must be %s%s", path,
                                  expected == option->choices ? "one of " : "", expected);
}

static void report_unknown_plugin(struct registry_validator *validator,
                                  const struct registry_plugin *plugin, unsigned versions)
{
    char names[REGISTRY_VALIDATOR_MESSAGE_BYTES] = "";
    size_t length = 0;

    for (size_t i = 0; i < KNOWN_PLUGIN_COUNT; i++)
        if (known_plugins[i].kind == plugin->kind && (known_plugins[i].versions & versions))
            length += (size_t)snprintf(names + length, sizeof(names) - length, "%s%s",
                                       length > 0 ? ", " : "", known_plugins[i].name);
    if (versions == REGISTRY_ANY)
        registry_validator_unknown_plugin(
            validator, plugin->node, "%s: is not known, must be one of %s", plugin->path, names);
    else
        registry_validator_reject(validator, versions, plugin->node,
                                  "%s: is not known, must be one of %s", plugin->path, names);
}

void registry_option_validate(struct registry_validator *validator,
                              const struct registry_plugin *plugin)
{
    size_t i = 0;

    while (i < KNOWN_PLUGIN_COUNT && (known_plugins[i].kind != plugin->kind ||
                                      strcmp(known_plugins[i].name, plugin->name) != 0))
        i++;
    const unsigned known_versions = i < KNOWN_PLUGIN_COUNT ? known_plugins[i].versions : 0;
    if (known_versions != REGISTRY_ANY)
        report_unknown_plugin(validator, plugin, REGISTRY_ANY & ~known_versions);
    for (const struct option *option = known_versions ? known_plugins[i].options : NULL;
         option && option->name; option++)
        validate_option(validator, plugin, option);
}

const char *registry_option_text(const struct yaml_tree_node *options, const char *name)
{
    const struct yaml_tree_node *node = yaml_tree_find(options, name);

    return node && parse_node_value(node).kind != YAML_VALUE_NULL ? node->text : "";
}

bool registry_option_bool(const struct yaml_tree_node *options, const char *name,
                          bool default_value)
{
    const struct yaml_tree_node *node = yaml_tree_find(options, name);
    const struct yaml_value value = parse_node_value(node);
    bool flag = default_value;

    if (value.kind == YAML_VALUE_BOOL)
        return value.boolean;
    return value.kind == YAML_VALUE_STRING && yaml_value_parse_bool(node->text, &flag)
               ? flag
               : default_value;
}
