/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/registry_option.h"

#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/settings/yaml_value.h"

#define MIB INT64_C(1048576)

enum kind {
    PRINTED, /* any value does */
    STRING,  /* neither a number nor a truth value, unless it is in quotes */
    TRUTH,
    LOOSE_TRUTH, /* in quotes, too */
    WHOLE,       /* in quotes, too */
    WORD,
    LIST,
};

struct option {
    const char *name; /* NULL: the end */
    enum kind kind;
    uint8_t versions; /* that judge it */
    uint8_t required; /* those that start with none */
    int64_t least, most;
    const char *words;
};

struct user {
    enum registry_option_of of;
    const char *name;
    uint8_t versions; /* that know it */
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
#define BETWEEN(versions, name, least, most)                                                       \
    {                                                                                              \
        name, WHOLE, REGISTRY_##versions, 0, least, most, NULL                                     \
    }
#define ONE_OF(versions, name, words)                                                              \
    {                                                                                              \
        name, WORD, REGISTRY_##versions, 0, 0, 0, words                                            \
    }

#define OLD_CLASSES "NONE STANDARD REDUCED_REDUNDANCY"

static const struct option s3[] = {
    REQUIRED(2, "region", PRINTED),
    REQUIRED(ANY, "bucket", PRINTED),
    OPTION(ANY, "encrypt", LOOSE_TRUTH),
    OPTION(ANY, "secure", LOOSE_TRUTH),
    OPTION(ANY, "skipverify", LOOSE_TRUTH),
    OPTION(ANY, "v4auth", LOOSE_TRUTH),
    OPTION(3, "forcepathstyle", LOOSE_TRUTH),
    OPTION(3, "usedualstack", LOOSE_TRUTH),
    OPTION(3, "accelerate", LOOSE_TRUTH),
    OPTION(3, "usefipsendpoint", LOOSE_TRUTH),
    BETWEEN(ANY, "chunksize", 5 * MIB, 5 * 1024 * MIB),
    BETWEEN(ANY, "multipartcopychunksize", 5 * MIB, 5 * 1024 * MIB),
    BETWEEN(ANY, "multipartcopymaxconcurrency", 1, INT64_MAX),
    BETWEEN(ANY, "multipartcopythresholdsize", 0, 5 * 1024 * MIB),
    ONE_OF(2, "storageclass", OLD_CLASSES),
    ONE_OF(3, "storageclass",
           OLD_CLASSES " STANDARD_IA ONEZONE_IA INTELLIGENT_TIERING OUTPOSTS GLACIER_IR "
                       "EXPRESS_ONEZONE"),
    ONE_OF(ANY, "objectacl",
           "private public-read public-read-write authenticated-read aws-exec-read "
           "bucket-owner-read bucket-owner-full-control"),
    END,
};

static const struct option filesystem[] = {
    BETWEEN(ANY, "maxthreads", INT64_MIN, INT64_MAX),
    END,
};

static const struct option inmemory[] = {END};

static const struct option gcs[] = {REQUIRED(ANY, "bucket", PRINTED), END};

static const struct option azure[] = {
    REQUIRED(ANY, "accountname", PRINTED),
    REQUIRED(2, "accountkey", PRINTED),
    REQUIRED(ANY, "container", PRINTED),
    END,
};

static const struct option swift[] = {
    REQUIRED(2, "username", PRINTED),
    REQUIRED(2, "password", PRINTED),
    REQUIRED(2, "authurl", PRINTED),
    REQUIRED(2, "container", PRINTED),
    END,
};

static const struct option oss[] = {
    REQUIRED(2, "accesskeyid", PRINTED),
    REQUIRED(2, "accesskeysecret", PRINTED),
    REQUIRED(2, "region", PRINTED),
    REQUIRED(2, "bucket", PRINTED),
    END,
};

static const struct option htpasswd[] = {
    REQUIRED(ANY, "realm", STRING),
    REQUIRED(ANY, "path", STRING),
    END,
};

static const struct option silly[] = {
    REQUIRED(ANY, "realm", STRING),
    REQUIRED(ANY, "service", STRING),
    END,
};

static const struct option token[] = {
    REQUIRED(ANY, "realm", STRING),       REQUIRED(ANY, "issuer", STRING),
    REQUIRED(ANY, "service", STRING),     REQUIRED(2, "rootcertbundle", STRING),
    OPTION(ANY, "autoredirect", TRUTH),   OPTION(3, "autoredirectpath", STRING),
    OPTION(3, "signingalgorithms", LIST), END,
};

static const struct option cloudfront[] = {
    REQUIRED(ANY, "baseurl", STRING),
    REQUIRED(ANY, "privatekey", STRING),
    REQUIRED(ANY, "keypairid", STRING),
    END,
};

static const struct option redirect[] = {REQUIRED(ANY, "baseurl", STRING), END};

static const struct option rewrite[] = {
    OPTION(3, "scheme", STRING),
    OPTION(3, "host", STRING),
    OPTION(3, "trimpathprefix", STRING),
    END,
};

static const struct user users[] = {
    {REGISTRY_OPTION_STORAGE, "s3", REGISTRY_ANY, s3},
    {REGISTRY_OPTION_STORAGE, "s3aws", REGISTRY_ANY, s3},
    {REGISTRY_OPTION_STORAGE, "filesystem", REGISTRY_ANY, filesystem},
    {REGISTRY_OPTION_STORAGE, "inmemory", REGISTRY_ANY, inmemory},
    {REGISTRY_OPTION_STORAGE, "gcs", REGISTRY_ANY, gcs},
    {REGISTRY_OPTION_STORAGE, "azure", REGISTRY_ANY, azure},
    {REGISTRY_OPTION_STORAGE, "swift", REGISTRY_2, swift},
    {REGISTRY_OPTION_STORAGE, "oss", REGISTRY_2, oss},
    {REGISTRY_OPTION_AUTH, "htpasswd", REGISTRY_ANY, htpasswd},
    {REGISTRY_OPTION_AUTH, "silly", REGISTRY_ANY, silly},
    {REGISTRY_OPTION_AUTH, "token", REGISTRY_ANY, token},
    {REGISTRY_OPTION_MIDDLEWARE, "cloudfront", REGISTRY_ANY, cloudfront},
    {REGISTRY_OPTION_MIDDLEWARE, "redirect", REGISTRY_ANY, redirect},
    {REGISTRY_OPTION_MIDDLEWARE, "rewrite", REGISTRY_3, rewrite},
};

#define USERS ARRAY_SIZE(users)

static struct yaml_value value_of(const struct yaml_tree_node *node)
{
    if (!node)
        return (struct yaml_value){.kind = YAML_VALUE_NOTHING};
    return yaml_value_read(node->text, node->is_plain && node->kind == YAML_TREE_SCALAR);
}

static bool is_truth(const struct yaml_tree_node *node, const struct yaml_value *value)
{
    bool truth;

    return value->kind == YAML_VALUE_TRUTH ||
           (value->kind == YAML_VALUE_TEXT && yaml_value_truth(node->text, &truth));
}

static bool is_within(const struct option *option, const struct yaml_tree_node *node)
{
    const struct yaml_value value = yaml_value_read(node->text, true);

    return value.kind == YAML_VALUE_WHOLE && value.whole >= option->least &&
           value.whole <= option->most;
}

static bool is_word(const char *words, const char *text)
{
    const size_t length = strlen(text);
    const char *found = strcasestr(words, text);

    while (found &&
           ((found > words && found[-1] != ' ') || (found[length] != ' ' && found[length] != '\0')))
        found = strcasestr(found + 1, text);
    return found && length > 0;
}

/* NULL: the value is right. */
static const char *judge(const struct option *option, const struct yaml_tree_node *node)
{
    const struct yaml_value value = value_of(node);
    const bool is_scalar = node->kind == YAML_TREE_SCALAR;

    switch (option->kind) {
    case PRINTED:
        return NULL;
    case STRING:
        return is_scalar && value.kind == YAML_VALUE_TEXT ? NULL : "a text, in quotes if need be";
    case TRUTH:
        return value.kind == YAML_VALUE_TRUTH ? NULL : "true or false";
    case LOOSE_TRUTH:
        return is_scalar && is_truth(node, &value) ? NULL : "true or false";
    case WHOLE:
        return is_scalar && is_within(option, node) ? NULL : "a number";
    case WORD:
        return is_scalar && is_word(option->words, node->text) ? NULL : option->words;
    case LIST:
        break;
    }
    return node->kind == YAML_TREE_LIST ? NULL : "a list";
}

/* An option without a value is as good as none, except to those that want a text or a truth value. */
static void judge_option(struct registry_reading *reading, const struct registry_option_user *user,
                         const struct option *option)
{
    const struct yaml_tree_node *node = yaml_tree_find(user->options, option->name);
    const bool is_empty = node && node->kind == YAML_TREE_SCALAR && node->text[0] == '\0';
    const bool is_nothing =
        value_of(node).kind == YAML_VALUE_NOTHING || (is_empty && option->kind == PRINTED);
    const bool is_strict = option->kind == TRUTH || option->kind == STRING || option->kind == LIST;
    char path[REGISTRY_READING_PATH];

    snprintf(path, sizeof(path), "%s.%s", user->path, option->name);
    if (is_nothing && option->required) {
        registry_reading_refuse(reading, option->required, node ? node : user->node,
                                "%s: is missing", path);
        return;
    }
    const char *must = !node || (is_nothing && !is_strict) ? NULL : judge(option, node);
    if (must && option->least < option->most && option->most < INT64_MAX)
        registry_reading_refuse(reading, option->versions, node,
                                "%s: must be a number from %lld to %lld", path,
                                (long long)option->least, (long long)option->most);
    else if (must)
        registry_reading_refuse(reading, option->versions, node, "%s: must be %s%s", path,
                                must == option->words ? "one of " : "", must);
}

static void refuse_name(struct registry_reading *reading, const struct registry_option_user *user,
                        unsigned versions)
{
    char names[REGISTRY_READING_SAID] = "";
    size_t length = 0;

    for (size_t at = 0; at < USERS; at++)
        if (users[at].of == user->of && (users[at].versions & versions))
            length += (size_t)snprintf(names + length, sizeof(names) - length, "%s%s",
                                       length > 0 ? ", " : "", users[at].name);
    if (versions == REGISTRY_ANY)
        registry_reading_wonder(reading, user->node, "%s: is not known, must be one of %s",
                                user->path, names);
    else
        registry_reading_refuse(reading, versions, user->node,
                                "%s: is not known, must be one of %s", user->path, names);
}

void registry_option_judge(struct registry_reading *reading,
                           const struct registry_option_user *user)
{
    size_t at = 0;

    while (at < USERS && (users[at].of != user->of || strcmp(users[at].name, user->name) != 0))
        at++;
    const unsigned known = at < USERS ? users[at].versions : 0;
    if (known != REGISTRY_ANY)
        refuse_name(reading, user, REGISTRY_ANY & ~known);
    for (const struct option *option = known ? users[at].options : NULL; option && option->name;
         option++)
        judge_option(reading, user, option);
}

const char *registry_option_text(const struct yaml_tree_node *options, const char *name)
{
    const struct yaml_tree_node *node = yaml_tree_find(options, name);

    return node && value_of(node).kind != YAML_VALUE_NOTHING ? node->text : "";
}

bool registry_option_truth(const struct yaml_tree_node *options, const char *name, bool otherwise)
{
    const struct yaml_tree_node *node = yaml_tree_find(options, name);
    const struct yaml_value value = value_of(node);
    bool truth = otherwise;

    if (value.kind == YAML_VALUE_TRUTH)
        return value.truth;
    return value.kind == YAML_VALUE_TEXT && yaml_value_truth(node->text, &truth) ? truth
                                                                                 : otherwise;
}
