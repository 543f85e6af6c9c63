/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/distribution/registry_overlay.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "registry-launcher/params.h"
#include "supervisord/distribution/registry_key.h"
#include "supervisord/distribution/yaml_value.h"

#define PREFIX       "REGISTRY_"
#define SEGMENTS_MAX 16

/* State for applying one REGISTRY_* environment variable to the YAML tree. */
struct variable {
    struct arena *arena;
    unsigned versions;
    const char *assignment; /* NAME=value */
    const char *name;
    char *segments[SEGMENTS_MAX]; /* The variable's name after PREFIX, split at '_'. */
    size_t segment_count;
    int error; /* Negative errno after a failure. Later steps remain safe to call. */
};

static void *allocate(struct variable *variable, size_t size_bytes)
{
    void *memory = arena_allocate(variable->arena, 1, size_bytes);

    if (!memory)
        variable->error = -ENOMEM;
    return memory;
}

/* Line 0 marks a node that the overlay created, as opposed to one parsed from YAML. */
static struct yaml_tree_node *new_node(struct variable *variable, enum yaml_tree_kind kind,
                                       const char *text)
{
    struct yaml_tree_node *node = allocate(variable, sizeof(*node));

    if (node)
        *node = (struct yaml_tree_node){
            .kind = kind, .text = text, .is_plain = !*text, .variable = variable->name};
    return node;
}

static const struct yaml_tree_node *new_null(struct variable *variable)
{
    return new_node(variable, YAML_TREE_SCALAR, "");
}

static bool is_null(const struct yaml_tree_node *node)
{
    return !node || (node->kind == YAML_TREE_SCALAR &&
                     yaml_value_read(node->text, node->is_plain).kind == YAML_VALUE_NULL);
}

/*
 * Returns a new YAML mapping {<<: map, key: value}; `map` may be NULL. `map` is not modified,
 * because YAML aliases may refer to it. The overridden value is still validated, because the
 * registry also parses the file before it applies variables.
 */
static const struct yaml_tree_node *overlay_key(struct variable *variable,
                                                const struct yaml_tree_node *map, const char *key,
                                                const struct yaml_tree_node *value)
{
    struct yaml_tree_node *result = new_node(variable, YAML_TREE_MAP, "");
    const struct yaml_tree_node *name = new_node(variable, YAML_TREE_SCALAR, key);
    struct yaml_tree_item *items = allocate(variable, 2 * sizeof(*items));

    if (variable->error < 0)
        return map;
    items[1] = (struct yaml_tree_item){.name = name, .value = value};
    result->first = result->last = &items[1];
    if (map) {
        items[0] = (struct yaml_tree_item){
            .name = name, .value = map, .next = &items[1], .is_merge = true};
        items[1].previous = result->first = &items[0];
    }
    return result;
}

static const struct yaml_tree_node *parse_value(struct variable *variable)
{
    const struct yaml_tree_node *value = NULL;
    char *text = arena_strdup(variable->arena, strchr(variable->assignment, '=') + 1);

    /*
     * The launcher will replace "{bundle}" with a directory path. Mask the braces so that they are
     * not parsed as a YAML flow mapping.
     */
    for (char *placeholder = text;
         placeholder && (placeholder = strstr(placeholder, REGISTRY_BUNDLE_PLACEHOLDER));)
        placeholder[0] = placeholder[strlen(REGISTRY_BUNDLE_PLACEHOLDER) - 1] = '/';
    const int r =
        text ? yaml_tree_read_variable(variable->name, text, variable->arena, &value) : -ENOMEM;
    if (r < 0)
        variable->error = r;
    return value ? value : new_null(variable);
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

struct search {
    const char *segment;
    const struct yaml_tree_item *found;
};

static void match_item(void *owner, const struct yaml_tree_item *item)
{
    struct search *search = owner;

    if (segment_matches_key(search->segment, item->name->text))
        search->found = item;
}

static const char *to_lower(char *segment)
{
    for (char *c = segment; *c; c++)
        *c = (char)tolower((unsigned char)*c);
    return segment;
}

/*
 * Applies the variable to `map`, starting at name segment `i`. Segment 1 is a key of the storage
 * section, segment 2 is a driver option, and later segments are keys inside that option.
 */
static const struct yaml_tree_node *apply_to_map(struct variable *variable,
                                                 const struct yaml_tree_node *map, size_t i)
{
    struct search search = {variable->segments[i], NULL};

    if (i + 1 == variable->segment_count)
        return overlay_key(variable, map, to_lower(variable->segments[i]), parse_value(variable));
    if (map)
        yaml_tree_for_each(map, match_item, &search);
    if (!search.found || is_null(search.found->value))
        return overlay_key(variable, map, to_lower(variable->segments[i]),
                           apply_to_map(variable, NULL, i + 1));
    const struct yaml_tree_node *child = search.found->value;
    /* The registry cannot descend into an option whose value was parsed from YAML. */
    if (child->kind != YAML_TREE_MAP || (i > 1 && child->line != 0))
        return map;
    return overlay_key(variable, map, search.found->name->text,
                       apply_to_map(variable, child, i + 1));
}

static const struct yaml_tree_node *apply_to_storage(struct variable *variable,
                                                     const struct yaml_tree_node *root)
{
    const struct yaml_tree_node *storage = yaml_tree_find(root, "storage");

    if (variable->segment_count == 1)
        return overlay_key(variable, root, "storage", parse_value(variable));
    if (is_null(storage))
        storage = NULL;
    else if (storage->kind == YAML_TREE_SCALAR)
        storage = overlay_key(variable, NULL, storage->text, new_null(variable));
    else if (storage->kind == YAML_TREE_LIST)
        return root; /* Validation reports this error later. */
    return overlay_key(variable, root, "storage", apply_to_map(variable, storage, 1));
}

/*
 * Applies the variable to a section with fixed keys by appending the key a second time. This works
 * because registry_validator merges repeated groups and resets a group at a null value. Unknown
 * keys and list indexes have no effect.
 */
static const struct yaml_tree_node *apply_to_group(struct variable *variable,
                                                   const struct yaml_tree_node *map,
                                                   const struct registry_key *key, size_t i)
{
    while (key->name && !segment_matches_key(variable->segments[i], key->name))
        key++;
    if (!key->name || !(key->versions & variable->versions))
        return map;
    /*
     * Distribution 3 also accepts REGISTRY_REDIS_OPTIONS_*, because it embeds a Go struct named
     * Options.
     */
    if (i + 1 < variable->segment_count && (variable->versions & REGISTRY_3) &&
        strcmp(key->name, "redis") == 0 && strcmp(variable->segments[i + 1], "OPTIONS") == 0)
        i++;
    if (i + 1 == variable->segment_count)
        return overlay_key(variable, overlay_key(variable, map, key->name, new_null(variable)),
                           key->name, parse_value(variable));
    const struct yaml_tree_node *child =
        key->kind == REGISTRY_GROUP ? apply_to_group(variable, NULL, key->members, i + 1) : NULL;
    return child ? overlay_key(variable, map, key->name, child) : map;
}

static int split_name(struct variable *variable)
{
    const size_t length = strcspn(variable->assignment, "=");
    char *name = allocate(variable, length + 1), *rest = allocate(variable, length + 1);

    if (!name || !rest)
        return -ENOMEM;
    variable->name = memcpy(name, variable->assignment, length);
    memcpy(rest, name + strlen(PREFIX), length - strlen(PREFIX));
    /*
     * Segments beyond SEGMENTS_MAX are dropped; no storage driver reads options nested so deeply.
     */
    while (rest && variable->segment_count < SEGMENTS_MAX)
        variable->segments[variable->segment_count++] = strsep(&rest, "_");
    return 0;
}

static int apply_variable(struct variable *variable, const struct yaml_tree_node **root,
                          struct err *err)
{
    if (split_name(variable) == 0)
        *root = strcmp(variable->segments[0], "STORAGE") == 0
                    ? apply_to_storage(variable, *root)
                    : apply_to_group(variable, *root, registry_key_root(), 0);
    if (variable->error == -EINVAL)
        return err_set(err, EINVAL,
                       "%.100s: the registry parses the value as YAML, and that fails; put the "
                       "value in single quotes",
                       variable->name);
    return variable->error < 0 ? err_set(err, ENOMEM, "no memory") : 0;
}

static bool is_storage_related_variable(const char *assignment)
{
    static const char *const sections[] = {PREFIX "STORAGE", PREFIX "REDIS", PREFIX "PROXY"};
    static const char name_characters[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_";

    if (assignment[strspn(assignment, name_characters)] != '=')
        return false;
    for (size_t i = 0; i < ARRAY_SIZE(sections); i++) {
        const size_t length = strlen(sections[i]);

        if (strncmp(assignment, sections[i], length) == 0 && strchr("_=", assignment[length]))
            return true;
    }
    return false;
}

/*
 * Orders NAME=value strings by NAME, so that a section's variable is applied before the variables
 * of its keys.
 */
static int compare_names(const void *left, const void *right)
{
    const char *a = *(const char *const *)left, *b = *(const char *const *)right;

    while (*a == *b && *a != '=') {
        a++;
        b++;
    }
    return (*a == '=' ? 0 : *a) - (*b == '=' ? 0 : *b);
}

int registry_overlay_apply(const struct yaml_tree_node **root, const char *const *environment,
                           unsigned versions, struct arena *arena, struct err *err)
{
    const char *sorted[REGISTRY_OVERLAY_VARIABLES_MAX];
    size_t count = 0;
    int r = 0;

    if (!*root || (*root)->kind != YAML_TREE_MAP)
        return 0; /* Validation reports this error later. */
    for (size_t i = 0; environment && environment[i]; i++) {
        if (!is_storage_related_variable(environment[i]))
            continue;
        if (count == REGISTRY_OVERLAY_VARIABLES_MAX)
            return err_set(err, EINVAL, "the environment has more than %d storage variables",
                           REGISTRY_OVERLAY_VARIABLES_MAX);
        sorted[count++] = environment[i];
    }
    qsort(sorted, count, sizeof(sorted[0]), compare_names);
    for (size_t i = 0; i < count && r == 0; i++) {
        struct variable variable = {.arena = arena, .versions = versions, .assignment = sorted[i]};

        r = apply_variable(&variable, root, err);
    }
    return r;
}
