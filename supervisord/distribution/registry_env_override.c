/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/distribution/registry_env_override.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "registry-launcher/params.h"
#include "supervisord/distribution/registry_schema.h"

#define ENV_VARIABLE_PREFIX        "REGISTRY_"
#define VARIABLE_NAME_SEGMENTS_MAX 16

/* State for applying one REGISTRY_* environment variable to the YAML tree. */
struct env_override {
    struct arena *arena;
    unsigned versions;
    const char *name_and_value; /* The environment entry, in the form NAME=value. */
    const char *name;
    /* The variable's name after ENV_VARIABLE_PREFIX, split at '_'. */
    char *name_segments[VARIABLE_NAME_SEGMENTS_MAX];
    size_t segment_count;
    /*
     * Negative errno of a failure, or 0. It is checked once, after the variable has been applied.
     */
    int error;
};

static void *allocate_from_arena(struct env_override *env_override, size_t size_bytes)
{
    void *memory = arena_allocate(env_override->arena, 1, size_bytes);

    if (!memory)
        env_override->error = -ENOMEM;
    return memory;
}

/*
 * Creates a YAML node. Its line number is 0, which distinguishes it from nodes parsed from YAML
 * text.
 */
static struct yaml_tree_node *new_node(struct env_override *env_override, enum yaml_tree_kind kind,
                                       const char *text)
{
    struct yaml_tree_node *node = allocate_from_arena(env_override, sizeof(*node));

    if (node)
        *node = (struct yaml_tree_node){.kind = kind,
                                        .text = text,
                                        .is_unquoted = !*text,
                                        .env_variable_name = env_override->name};
    return node;
}

static const struct yaml_tree_node *new_null_node(struct env_override *env_override)
{
    return new_node(env_override, YAML_TREE_SCALAR, "");
}

/*
 * Returns a new YAML mapping with all entries of `map` (which may be NULL), followed by `key` set
 * to `value`. `map` is not modified, because YAML aliases may refer to it.
 *
 * The overridden entry stays in the result and is still validated. The registry does the same,
 * because it parses the file before it applies variables.
 */
static const struct yaml_tree_node *copy_map_with_key_set(struct env_override *env_override,
                                                          const struct yaml_tree_node *map,
                                                          const char *key,
                                                          const struct yaml_tree_node *value)
{
    struct yaml_tree_node *result = new_node(env_override, YAML_TREE_MAP, "");
    const struct yaml_tree_node *name = new_node(env_override, YAML_TREE_SCALAR, key);
    struct yaml_tree_item *items = allocate_from_arena(env_override, 2 * sizeof(*items));

    if (env_override->error < 0)
        return map;
    items[1] = (struct yaml_tree_item){.key = name, .value = value};
    result->first_item = result->last_item = &items[1];
    if (map) {
        items[0] = (struct yaml_tree_item){
            .key = name, .value = map, .next = &items[1], .is_merge_key = true};
        items[1].previous = result->first_item = &items[0];
    }
    return result;
}

static const struct yaml_tree_node *parse_variable_value(struct env_override *env_override)
{
    const struct yaml_tree_node *value = NULL;
    char *text = arena_strdup(env_override->arena, strchr(env_override->name_and_value, '=') + 1);

    /*
     * The launcher will replace "{bundle}" with a directory path. Mask the braces so that they are
     * not parsed as a YAML flow mapping.
     */
    char *placeholder = text ? strstr(text, REGISTRY_BUNDLE_PLACEHOLDER) : NULL;
    while (placeholder) {
        placeholder[0] = placeholder[strlen(REGISTRY_BUNDLE_PLACEHOLDER) - 1] = '/';
        placeholder = strstr(placeholder, REGISTRY_BUNDLE_PLACEHOLDER);
    }
    const int r =
        text ? yaml_tree_parse_env_variable(env_override->name, text, env_override->arena, &value)
             : -ENOMEM;
    if (r < 0)
        env_override->error = r;
    return value ? value : new_null_node(env_override);
}

/*
 * Returns true if `segment`, a part of a variable's name, is the upper-case form of the YAML key.
 */
static bool segment_matches_key(const char *segment, const char *key)
{
    while (*key && toupper((unsigned char)*key) == *segment) {
        key++;
        segment++;
    }
    return !*key && !*segment;
}

struct key_search {
    const char *segment;
    const struct yaml_tree_item *found_item;
};

static void find_key_for_name_segment(void *owner, const struct yaml_tree_item *item)
{
    struct key_search *key_search = owner;

    if (segment_matches_key(key_search->segment, item->key->text))
        key_search->found_item = item;
}

static const char *to_lower(char *segment)
{
    for (char *c = segment; *c; c++)
        *c = (char)tolower((unsigned char)*c);
    return segment;
}

/*
 * Applies the variable to `map`, starting at part `i` of its name. In REGISTRY_STORAGE_S3_BUCKET,
 * part 1 (S3) is a key of the storage section and part 2 (BUCKET) is a driver option. Later parts
 * are keys inside that option.
 */
static const struct yaml_tree_node *
apply_variable_to_map(struct env_override *env_override, const struct yaml_tree_node *map, size_t i)
{
    struct key_search key_search = {env_override->name_segments[i], NULL};

    if (i + 1 == env_override->segment_count)
        return copy_map_with_key_set(env_override, map, to_lower(env_override->name_segments[i]),
                                     parse_variable_value(env_override));
    if (map)
        yaml_tree_for_each(map, find_key_for_name_segment, &key_search);
    if (!key_search.found_item || yaml_tree_is_null(key_search.found_item->value))
        return copy_map_with_key_set(env_override, map, to_lower(env_override->name_segments[i]),
                                     apply_variable_to_map(env_override, NULL, i + 1));
    const struct yaml_tree_node *child = key_search.found_item->value;
    /*
     * Like the registry, ignore a variable that addresses a key inside a non-mapping, or inside a
     * driver option that was written as YAML.
     */
    if (child->kind != YAML_TREE_MAP || (i > 1 && child->line != 0))
        return map;
    return copy_map_with_key_set(env_override, map, key_search.found_item->key->text,
                                 apply_variable_to_map(env_override, child, i + 1));
}

static const struct yaml_tree_node *apply_variable_to_storage(struct env_override *env_override,
                                                              const struct yaml_tree_node *root)
{
    const struct yaml_tree_node *storage = yaml_tree_find(root, "storage");

    if (env_override->segment_count == 1)
        return copy_map_with_key_set(env_override, root, "storage",
                                     parse_variable_value(env_override));
    if (yaml_tree_is_null(storage))
        storage = NULL;
    else if (storage->kind == YAML_TREE_SCALAR)
        storage =
            copy_map_with_key_set(env_override, NULL, storage->text, new_null_node(env_override));
    else if (storage->kind == YAML_TREE_LIST)
        return root; /* A list is invalid here; validation reports the error later. */
    return copy_map_with_key_set(env_override, root, "storage",
                                 apply_variable_to_map(env_override, storage, 1));
}

/*
 * Applies the variable to a section with fixed keys by appending the key a second time. The
 * validator merges repeated sections, so the appended value overrides the original. To replace a
 * whole section, a null value is appended first, which clears it. Unknown keys and list indexes
 * have no effect.
 */
static const struct yaml_tree_node *apply_variable_to_section(struct env_override *env_override,
                                                              const struct yaml_tree_node *map,
                                                              const struct registry_schema_key *key,
                                                              size_t i)
{
    while (key->name && !segment_matches_key(env_override->name_segments[i], key->name))
        key++;
    if (!key->name || !(key->registry_version_mask & env_override->versions))
        return map;
    /*
     * Distribution 3 also accepts REGISTRY_REDIS_OPTIONS_*, because it embeds a Go struct named
     * Options.
     */
    if (i + 1 < env_override->segment_count && (env_override->versions & REGISTRY_3) &&
        strcmp(key->name, "redis") == 0 &&
        strcmp(env_override->name_segments[i + 1], "OPTIONS") == 0)
        i++;
    if (i + 1 == env_override->segment_count)
        return copy_map_with_key_set(
            env_override,
            copy_map_with_key_set(env_override, map, key->name, new_null_node(env_override)),
            key->name, parse_variable_value(env_override));
    const struct yaml_tree_node *child =
        key->type == REGISTRY_TYPE_STRUCT
            ? apply_variable_to_section(env_override, NULL, key->child_keys, i + 1)
            : NULL;
    return child ? copy_map_with_key_set(env_override, map, key->name, child) : map;
}

static int split_variable_name(struct env_override *env_override)
{
    const size_t length = strcspn(env_override->name_and_value, "=");
    char *name = allocate_from_arena(env_override, length + 1),
         *rest = allocate_from_arena(env_override, length + 1);

    if (!name || !rest)
        return -ENOMEM;
    env_override->name = memcpy(name, env_override->name_and_value, length);
    memcpy(rest, name + strlen(ENV_VARIABLE_PREFIX), length - strlen(ENV_VARIABLE_PREFIX));
    /*
     * Name parts beyond VARIABLE_NAME_SEGMENTS_MAX are dropped; no storage driver reads options
     * nested so deeply.
     */
    while (rest && env_override->segment_count < VARIABLE_NAME_SEGMENTS_MAX)
        env_override->name_segments[env_override->segment_count++] = strsep(&rest, "_");
    return 0;
}

static int apply_variable(struct env_override *env_override, const struct yaml_tree_node **root,
                          struct err *err)
{
    if (split_variable_name(env_override) == 0)
        *root = strcmp(env_override->name_segments[0], "STORAGE") == 0
                    ? apply_variable_to_storage(env_override, *root)
                    : apply_variable_to_section(env_override, *root,
                                                registry_schema_get_top_level_keys(), 0);
    if (env_override->error == -EINVAL)
        return err_set(err, EINVAL,
                       "%s: the registry parses the value as YAML, and that fails; put the "
                       "value in single quotes",
                       env_override->name);
    return env_override->error < 0 ? err_set(err, ENOMEM, "out of memory") : 0;
}

static bool is_storage_related_variable(const char *name_and_value)
{
    static const char *const sections[] = {
        ENV_VARIABLE_PREFIX "STORAGE", ENV_VARIABLE_PREFIX "REDIS", ENV_VARIABLE_PREFIX "PROXY"};
    static const char name_characters[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_";

    if (name_and_value[strspn(name_and_value, name_characters)] != '=')
        return false;
    for (size_t i = 0; i < ARRAY_SIZE(sections); i++) {
        const size_t length = strlen(sections[i]);

        if (strncmp(name_and_value, sections[i], length) == 0 &&
            strchr("_=", name_and_value[length]))
            return true;
    }
    return false;
}

/*
 * Orders NAME=value strings by NAME, so that a section's variable is applied before the variables
 * of its keys.
 */
static int compare_variable_names(const void *left, const void *right)
{
    const char *a = *(const char *const *)left, *b = *(const char *const *)right;

    while (*a == *b && *a != '=') {
        a++;
        b++;
    }
    return (*a == '=' ? 0 : *a) - (*b == '=' ? 0 : *b);
}

int registry_env_override_apply(const struct yaml_tree_node **root, const char *const *environment,
                                unsigned versions, struct arena *arena, struct err *err)
{
    const char *sorted_variables[REGISTRY_ENV_OVERRIDE_VARIABLES_MAX];
    size_t count = 0;
    int r = 0;

    if (!*root || (*root)->kind != YAML_TREE_MAP)
        return 0; /* The document is not a mapping; validation reports the error later. */
    for (size_t i = 0; environment && environment[i]; i++) {
        if (!is_storage_related_variable(environment[i]))
            continue;
        if (count == REGISTRY_ENV_OVERRIDE_VARIABLES_MAX)
            return err_set(err, EINVAL, "the environment has more than %d storage variables",
                           REGISTRY_ENV_OVERRIDE_VARIABLES_MAX);
        sorted_variables[count++] = environment[i];
    }
    qsort(sorted_variables, count, sizeof(sorted_variables[0]), compare_variable_names);
    for (size_t i = 0; i < count && r == 0; i++) {
        struct env_override env_override = {
            .arena = arena, .versions = versions, .name_and_value = sorted_variables[i]};

        r = apply_variable(&env_override, root, err);
    }
    return r;
}
