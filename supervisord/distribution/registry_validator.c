/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/distribution/registry_validator.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "supervisord/distribution/yaml_value.h"

#define NS_PER_MS 1000000

/* Context for validating the entries of one YAML mapping. */
struct scope {
    struct registry_validator *validator;
    const struct registry_key *members;
    /* Schema for every value of a mapping with free-form keys; NULL if the keys are fixed. */
    const struct registry_key *key;
};

static void format_message(char *message, size_t size_bytes, const struct yaml_tree_node *node,
                           const char *detail)
{
    const int length =
        node && node->variable
            ? snprintf(message, size_bytes, "%.60s: %s", node->variable, detail)
            : snprintf(message, size_bytes, "line %u: %s", node ? node->line : 1, detail);

    for (int i = 0; i < length && (size_t)i < size_bytes && message[i]; i++)
        message[i] = (unsigned char)message[i] < ' ' || message[i] == '\x7f' ? '?' : message[i];
}

void registry_validator_reject(struct registry_validator *validator, unsigned versions,
                               const struct yaml_tree_node *node, const char *format, ...)
{
    char detail[REGISTRY_VALIDATOR_MESSAGE_BYTES];
    va_list args;

    va_start(args, format);
    vsnprintf(detail, sizeof(detail), format, args);
    va_end(args);
    for (unsigned version = REGISTRY_2; version <= REGISTRY_3; version <<= 1)
        if (versions & version & ~validator->rejected_by)
            format_message(validator->first_errors[version - 1], sizeof(validator->first_errors[0]),
                           node, detail);
    validator->rejected_by |= versions;
}

void registry_validator_unknown_plugin(struct registry_validator *validator,
                                       const struct yaml_tree_node *node, const char *format, ...)
{
    char detail[REGISTRY_VALIDATOR_MESSAGE_BYTES];
    va_list args;

    va_start(args, format);
    vsnprintf(detail, sizeof(detail), format, args);
    va_end(args);
    if (validator->unknown_plugin[0] == '\0')
        format_message(validator->unknown_plugin, sizeof(validator->unknown_plugin), node, detail);
}

void registry_validator_warn(struct registry_validator *validator,
                             const struct yaml_tree_node *node, const char *format, ...)
{
    char detail[REGISTRY_VALIDATOR_MESSAGE_BYTES], message[REGISTRY_VALIDATOR_MESSAGE_BYTES];
    va_list args;

    va_start(args, format);
    vsnprintf(detail, sizeof(detail), format, args);
    va_end(args);
    format_message(message, sizeof(message), node, detail);
    if (strlen(message) + 1 > sizeof(validator->warnings) - validator->warnings_bytes)
        return;
    memcpy(validator->warnings + validator->warnings_bytes, message, strlen(message) + 1);
    validator->warnings_bytes += strlen(message) + 1;
}

const struct yaml_tree_node *registry_validator_next(const struct registry_validator *validator,
                                                     enum registry_meaning meaning,
                                                     const struct yaml_tree_node *previous)
{
    bool is_past_previous = previous == NULL;

    for (size_t i = 0; i < validator->found_count; i++) {
        const struct registry_found_value *found = &validator->found[i];
        if (found->meaning == meaning && is_past_previous)
            return found->node;
        is_past_previous =
            is_past_previous || (found->meaning == meaning && found->node == previous);
    }
    return NULL;
}

const char *registry_validator_text(const struct registry_validator *validator,
                                    enum registry_meaning meaning)
{
    const struct yaml_tree_node *node = registry_validator_next(validator, meaning, NULL);

    return node ? node->text : "";
}

static void reject_value(struct registry_validator *validator, const struct registry_key *key,
                         const struct yaml_tree_node *node, const char *expected)
{
    registry_validator_reject(validator, key->versions, node, "%s: must be %s", validator->path,
                              expected);
}

/*
 * Discards the values already extracted for `key` and its members. Values from earlier elements of
 * a YAML list are kept.
 */
static void discard_extracted_values(struct registry_validator *validator,
                                     const struct registry_key *key)
{
    size_t kept_count = validator->found_scope_start;

    for (size_t i = kept_count; i < validator->found_count && key->meaning; i++)
        if (validator->found[i].meaning != key->meaning)
            validator->found[kept_count++] = validator->found[i];
    if (key->meaning)
        validator->found_count = kept_count;
    for (const struct registry_key *member = key->members; member && member->name; member++)
        discard_extracted_values(validator, member);
}

static void record_extracted_value(struct registry_validator *validator,
                                   const struct registry_key *key,
                                   const struct yaml_tree_node *node)
{
    if (!key->meaning)
        return;
    if (validator->found_count == REGISTRY_VALIDATOR_FOUND_MAX)
        registry_validator_reject(validator, REGISTRY_ANY, node,
                                  "%s: names more than %d files and places", validator->path,
                                  REGISTRY_VALIDATOR_FOUND_MAX);
    else
        validator->found[validator->found_count++] =
            (struct registry_found_value){key->meaning, node};
}

static bool is_choice(const char *choices, const char *text, bool is_exact)
{
    const size_t length = strlen(text);

    for (size_t choice_bytes; *choices; choices += choice_bytes + (choices[choice_bytes] == ' ')) {
        choice_bytes = strcspn(choices, " ");
        if (choice_bytes == length && (is_exact ? memcmp(choices, text, choice_bytes) == 0
                                                : strncasecmp(choices, text, choice_bytes) == 0))
            return true;
    }
    return false;
}

/*
 * Validates a duration. Warns about a small bare number, which means nanoseconds and is hardly ever
 * intended.
 */
static bool validate_duration(struct registry_validator *validator,
                              const struct yaml_tree_node *node, const struct yaml_value *value)
{
    int64_t duration_ns;

    if (value->kind == YAML_VALUE_STRING)
        return yaml_value_parse_duration(node->text, &duration_ns);
    if (value->kind != YAML_VALUE_BOOL && value->integer > 0 && value->integer < NS_PER_MS)
        registry_validator_warn(
            validator, node, "%s: is %.16s, which the registry takes for nanoseconds: write %.16ss",
            validator->path, node->text, node->text);
    return value->kind != YAML_VALUE_BOOL;
}

/* Returns NULL if the value is valid, otherwise a description of what it must be. */
static const char *check_scalar(struct registry_validator *validator,
                                const struct registry_key *key, const struct yaml_tree_node *node,
                                const struct yaml_value *value)
{
    const bool is_text = value->kind == YAML_VALUE_STRING;

    switch (key->kind) {
    case REGISTRY_FLAG:
        return value->kind == YAML_VALUE_BOOL ? NULL : "true or false";
    case REGISTRY_NUMBER:
        return !is_text && value->kind != YAML_VALUE_BOOL ? NULL : "a number";
    case REGISTRY_DURATION:
        return validate_duration(validator, node, value) ? NULL : "a duration as in \"30s\"";
    case REGISTRY_CHOICE:
    case REGISTRY_EXACT_CHOICE:
        return is_choice(key->choices, node->text, key->kind == REGISTRY_EXACT_CHOICE)
                   ? NULL
                   : key->choices;
    case REGISTRY_TEXT:
    case REGISTRY_SECTION:
        return NULL;
    case REGISTRY_TEXTS:
    case REGISTRY_GROUPS:
        return "a list";
    case REGISTRY_HEADERS:
    case REGISTRY_OPTIONS:
    case REGISTRY_GROUP:
    case REGISTRY_LISTS:
        break;
    }
    return "a mapping";
}

static void visit_scalar(struct registry_validator *validator, const struct registry_key *key,
                         const struct yaml_tree_node *node)
{
    const struct yaml_value value = yaml_value_read(node->text, node->is_plain);

    if (value.kind == YAML_VALUE_NULL)
        return;
    const char *expected = check_scalar(validator, key, node, &value);
    if (expected && expected == key->choices)
        registry_validator_reject(validator, key->versions, node, "%s: must be one of %s",
                                  validator->path, expected);
    else if (expected)
        reject_value(validator, key, node, expected);
    else
        record_extracted_value(validator, key, node);
}

static void visit_value(struct registry_validator *validator, const struct registry_key *key,
                        const struct yaml_tree_node *node);

static void visit_list(struct registry_validator *validator, const struct registry_key *key,
                       const struct yaml_tree_node *node)
{
    struct registry_key element = *key;

    element.kind = key->kind == REGISTRY_TEXTS ? REGISTRY_TEXT : REGISTRY_GROUP;
    for (const struct yaml_tree_item *item = node->first; item; item = item->next) {
        const size_t outer_scope_start = validator->found_scope_start;
        validator->found_scope_start = validator->found_count;
        visit_value(validator, &element, item->value);
        validator->found_scope_start = outer_scope_start;
    }
}

static const struct registry_key *find_key(const struct registry_key *members, const char *name)
{
    for (; members->name; members++)
        if (strcmp(members->name, name) == 0)
            return members;
    return NULL;
}

static void visit_pair(void *owner, const struct yaml_tree_item *item)
{
    const struct scope *scope = owner;
    struct registry_validator *validator = scope->validator;
    const struct registry_key *key =
        scope->key ? scope->key : find_key(scope->members, item->name->text);
    const size_t length = strlen(validator->path);

    if (!key)
        return;
    snprintf(validator->path + length, sizeof(validator->path) - length, "%s%s",
             length > 0 ? "." : "", item->name->text);
    /* A repeated key replaces the earlier value, but repeated groups are merged. */
    if (!scope->key && (key->kind != REGISTRY_GROUP || item->value->kind == YAML_TREE_SCALAR))
        discard_extracted_values(validator, key);
    visit_value(validator, key, item->value);
    validator->path[length] = '\0';
}

/* Validates a YAML mapping. If its keys are free-form, one schema applies to all of its values. */
static void visit_map(struct registry_validator *validator, const struct registry_key *key,
                      const struct yaml_tree_node *node)
{
    struct registry_key value = *key;
    struct scope scope = {validator, key->members, NULL};

    value.kind = key->kind == REGISTRY_HEADERS ? REGISTRY_TEXTS : REGISTRY_GROUPS;
    value.meaning = REGISTRY_MEANS_NOTHING;
    if (key->kind != REGISTRY_GROUP)
        scope.key = &value;
    record_extracted_value(validator, key, node);
    if (key->kind != REGISTRY_OPTIONS)
        yaml_tree_for_each(node, visit_pair, &scope);
}

static void visit_value(struct registry_validator *validator, const struct registry_key *key,
                        const struct yaml_tree_node *node)
{
    const bool is_list = key->kind == REGISTRY_TEXTS || key->kind == REGISTRY_GROUPS;
    const bool is_map = key->kind == REGISTRY_GROUP || key->kind == REGISTRY_HEADERS ||
                        key->kind == REGISTRY_OPTIONS || key->kind == REGISTRY_LISTS;

    if (node->kind == YAML_TREE_SCALAR)
        visit_scalar(validator, key, node);
    else if (key->kind == REGISTRY_SECTION)
        record_extracted_value(validator, key, node);
    else if (node->kind == YAML_TREE_LIST && is_list)
        visit_list(validator, key, node);
    else if (node->kind == YAML_TREE_MAP && is_map)
        visit_map(validator, key, node);
    else
        reject_value(validator, key, node, is_list ? "a list" : is_map ? "a mapping" : "one value");
}

static bool is_null(const struct yaml_tree_node *node)
{
    return node->kind == YAML_TREE_SCALAR &&
           yaml_value_read(node->text, node->is_plain).kind == YAML_VALUE_NULL;
}

void registry_validator_run(struct registry_validator *validator, const struct yaml_tree_node *root)
{
    const struct registry_key *keys = registry_key_root();
    const struct yaml_tree_node *version = yaml_tree_find(root, keys->name);
    struct scope scope = {validator, keys, NULL};

    if (!root || (root->kind == YAML_TREE_MAP && (!version || is_null(version)))) {
        registry_validator_reject(validator, REGISTRY_ANY, NULL,
                                  "version: is missing, so this is no registry's configuration");
        return;
    }
    if (root->kind != YAML_TREE_MAP) {
        registry_validator_reject(validator, REGISTRY_ANY, root,
                                  "is %s, must be a registry's configuration",
                                  root->kind == YAML_TREE_LIST ? "a list" : "one value");
        return;
    }
    yaml_tree_for_each(root, visit_pair, &scope);
}
