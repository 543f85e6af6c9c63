/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/distribution/registry_validator.h"

#include <stdarg.h>
#include <string.h>

#include "base/strbuf.h"
#include "base/string_list.h"
#include "base/text/ascii.h"
#include "supervisord/distribution/yaml_value.h"

#define NS_PER_MS 1000000

/* Context for validating the entries of one YAML mapping. */
struct map_validation_context {
    struct registry_validator *validator;
    const struct registry_schema_key *fixed_keys;
    /* Schema for every value of a mapping with free-form keys; NULL if the keys are fixed. */
    const struct registry_schema_key *value_schema;
};

__attribute__((format(printf, 3, 0))) static void
format_message(char message[REGISTRY_VALIDATOR_MESSAGE_BYTES], const struct yaml_tree_node *node,
               const char *format, va_list args)
{
    const size_t size_bytes = REGISTRY_VALIDATOR_MESSAGE_BYTES;

    strbuf_vformat_message(message, size_bytes, format, args);
    if (node && node->env_variable_name)
        strbuf_format_message(message, size_bytes, "%s: %s", node->env_variable_name, message);
    else
        strbuf_format_message(message, size_bytes, "line %u: %s", node ? node->line : 1, message);
    for (char *c = message; *c != '\0'; c++)
        *c = ascii_is_control(*c) ? '?' : *c;
}

/* `version` is REGISTRY_2 or REGISTRY_3. */
static void add_unsupported(struct registry_validator *validator, unsigned version,
                            const char *message)
{
    struct registry_unsupported_settings *list = &validator->unsupported_per_version[version - 1];

    if (!string_list_add(list->messages, &list->messages_bytes, sizeof(list->messages), message))
        list->is_truncated = true;
}

__attribute__((format(printf, 4, 5))) static void add_ignored(struct registry_validator *validator,
                                                              unsigned version,
                                                              const struct yaml_tree_node *node,
                                                              const char *format, ...)
{
    char message[REGISTRY_VALIDATOR_MESSAGE_BYTES];
    va_list args;

    va_start(args, format);
    format_message(message, node, format, args);
    va_end(args);
    add_unsupported(validator, version, message);
}

void registry_validator_reject(struct registry_validator *validator, unsigned versions,
                               const struct yaml_tree_node *node, const char *format, ...)
{
    char message[REGISTRY_VALIDATOR_MESSAGE_BYTES];
    va_list args;

    va_start(args, format);
    format_message(message, node, format, args);
    va_end(args);
    for (unsigned version = REGISTRY_2; version <= REGISTRY_3; version <<= 1)
        if (versions & version & ~validator->rejecting_version_mask)
            memcpy(validator->first_error_per_version[version - 1], message, strlen(message) + 1);
    validator->rejecting_version_mask |= versions;
    if (versions == REGISTRY_2 || versions == REGISTRY_3)
        add_unsupported(validator, versions, message);
}

void registry_validator_add_unknown_plugin(struct registry_validator *validator,
                                           const struct yaml_tree_node *node, const char *format,
                                           ...)
{
    va_list args;

    va_start(args, format);
    if (validator->unknown_plugin_message[0] == '\0')
        format_message(validator->unknown_plugin_message, node, format, args);
    va_end(args);
}

void registry_validator_warn(struct registry_validator *validator,
                             const struct yaml_tree_node *node, const char *format, ...)
{
    char message[REGISTRY_VALIDATOR_MESSAGE_BYTES];
    va_list args;

    va_start(args, format);
    format_message(message, node, format, args);
    va_end(args);
    if (strlen(message) + 1 > sizeof(validator->warnings) - validator->warnings_bytes)
        return;
    memcpy(validator->warnings + validator->warnings_bytes, message, strlen(message) + 1);
    validator->warnings_bytes += strlen(message) + 1;
}

const struct yaml_tree_node *
registry_validator_next_value(const struct registry_validator *validator,
                              enum registry_setting_id setting_id,
                              const struct yaml_tree_node *previous)
{
    bool is_past_previous = previous == NULL;

    for (size_t i = 0; i < validator->value_count; i++) {
        const struct registry_extracted_value *value = &validator->values[i];
        if (value->setting_id == setting_id && is_past_previous)
            return value->node;
        is_past_previous =
            is_past_previous || (value->setting_id == setting_id && value->node == previous);
    }
    return NULL;
}

const char *registry_validator_get_string(const struct registry_validator *validator,
                                          enum registry_setting_id setting_id)
{
    const struct yaml_tree_node *node = registry_validator_next_value(validator, setting_id, NULL);

    return node ? node->text : "";
}

static void reject_value(struct registry_validator *validator,
                         const struct registry_schema_key *key, const struct yaml_tree_node *node,
                         const char *expected_description)
{
    registry_validator_reject(validator, key->registry_version_mask, node, "%s: must be %s",
                              validator->key_path, expected_description);
}

/*
 * Discards the values already extracted for `key` and its members. Values from earlier elements of
 * a YAML list are kept.
 */
static void discard_extracted_values(struct registry_validator *validator,
                                     const struct registry_schema_key *key)
{
    size_t kept_count = validator->list_element_first_value_index;

    for (size_t i = kept_count; i < validator->value_count && key->setting_id; i++)
        if (validator->values[i].setting_id != key->setting_id)
            validator->values[kept_count++] = validator->values[i];
    if (key->setting_id)
        validator->value_count = kept_count;
    for (const struct registry_schema_key *member = key->child_keys; member && member->name;
         member++)
        discard_extracted_values(validator, member);
}

static void record_extracted_value(struct registry_validator *validator,
                                   const struct registry_schema_key *key,
                                   const struct yaml_tree_node *node)
{
    if (!key->setting_id)
        return;
    if (validator->value_count == REGISTRY_VALIDATOR_VALUES_MAX)
        registry_validator_reject(
            validator, REGISTRY_ANY, node,
            "%s: the configuration refers to more than %d files and endpoints", validator->key_path,
            REGISTRY_VALIDATOR_VALUES_MAX);
    else
        validator->values[validator->value_count++] =
            (struct registry_extracted_value){key->setting_id, node};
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
            validator, node, "%s: is %.16s, which the registry reads as nanoseconds: write %.16ss",
            validator->key_path, node->text, node->text);
    return value->kind != YAML_VALUE_BOOL;
}

/* Returns NULL if the value is valid, otherwise a description of what it must be. */
static const char *describe_expected_scalar_if_invalid(struct registry_validator *validator,
                                                       const struct registry_schema_key *key,
                                                       const struct yaml_tree_node *node,
                                                       const struct yaml_value *value)
{
    const bool is_string = value->kind == YAML_VALUE_STRING;

    switch (key->type) {
    case REGISTRY_TYPE_BOOL:
        return value->kind == YAML_VALUE_BOOL ? NULL : "true or false";
    case REGISTRY_TYPE_NUMBER:
        return !is_string && value->kind != YAML_VALUE_BOOL ? NULL : "a number";
    case REGISTRY_TYPE_DURATION:
        return validate_duration(validator, node, value) ? NULL : "a duration such as \"30s\"";
    case REGISTRY_TYPE_ENUM:
    case REGISTRY_TYPE_CASE_SENSITIVE_ENUM:
        return yaml_value_is_choice(key->allowed_values, node->text,
                                    key->type == REGISTRY_TYPE_CASE_SENSITIVE_ENUM)
                   ? NULL
                   : key->allowed_values;
    case REGISTRY_TYPE_STRING:
    case REGISTRY_TYPE_PLUGIN_SECTION:
        return NULL;
    case REGISTRY_TYPE_STRING_LIST:
    case REGISTRY_TYPE_STRUCT_LIST:
        return "a list";
    case REGISTRY_TYPE_HTTP_HEADERS:
    case REGISTRY_TYPE_FREE_FORM_MAP:
    case REGISTRY_TYPE_STRUCT:
    case REGISTRY_TYPE_MAP_OF_STRUCT_LISTS:
        break;
    }
    return "a mapping";
}

static void validate_scalar(struct registry_validator *validator,
                            const struct registry_schema_key *key,
                            const struct yaml_tree_node *node)
{
    const struct yaml_value value = yaml_value_parse_scalar(node->text, node->is_unquoted);

    if (value.kind == YAML_VALUE_NULL)
        return;
    const char *expected_description =
        describe_expected_scalar_if_invalid(validator, key, node, &value);
    if (expected_description && expected_description == key->allowed_values)
        registry_validator_reject(validator, key->registry_version_mask, node,
                                  "%s: must be one of %s", validator->key_path,
                                  expected_description);
    else if (expected_description)
        reject_value(validator, key, node, expected_description);
    else
        record_extracted_value(validator, key, node);
}

static void validate_value(struct registry_validator *validator,
                           const struct registry_schema_key *key,
                           const struct yaml_tree_node *node);

static void validate_list(struct registry_validator *validator,
                          const struct registry_schema_key *key, const struct yaml_tree_node *node)
{
    struct registry_schema_key element_schema = *key;

    element_schema.type =
        key->type == REGISTRY_TYPE_STRING_LIST ? REGISTRY_TYPE_STRING : REGISTRY_TYPE_STRUCT;
    for (const struct yaml_tree_item *item = node->first_item; item; item = item->next) {
        const size_t saved_first_value_index = validator->list_element_first_value_index;
        validator->list_element_first_value_index = validator->value_count;
        validate_value(validator, &element_schema, item->value);
        validator->list_element_first_value_index = saved_first_value_index;
    }
}

static const struct registry_schema_key *find_key(const struct registry_schema_key *members,
                                                  const char *name)
{
    for (; members->name; members++)
        if (strcmp(members->name, name) == 0)
            return members;
    return NULL;
}

static void validate_map_entry(void *owner, const struct yaml_tree_item *item)
{
    const struct map_validation_context *context = owner;
    struct registry_validator *validator = context->validator;
    const struct registry_schema_key *key = context->value_schema
                                                ? context->value_schema
                                                : find_key(context->fixed_keys, item->key->text);
    const size_t length = strlen(validator->key_path);

    if (!key)
        return;
    strbuf_format_message(validator->key_path + length, sizeof(validator->key_path) - length,
                          "%s%s", length > 0 ? "." : "", item->key->text);
    /*
     * A repeated key replaces the earlier value, except that repeated sections with fixed keys are
     * merged.
     */
    if (!context->value_schema &&
        (key->type != REGISTRY_TYPE_STRUCT || item->value->kind == YAML_TREE_SCALAR))
        discard_extracted_values(validator, key);
    if (key->registry_version_mask != REGISTRY_ANY && key->type != REGISTRY_TYPE_STRUCT)
        add_ignored(validator, REGISTRY_ANY & ~key->registry_version_mask, item->value,
                    "%s: is ignored", validator->key_path);
    validate_value(validator, key, item->value);
    validator->key_path[length] = '\0';
}

/* Validates a YAML mapping. If its keys are free-form, one schema applies to all of its values. */
static void validate_map(struct registry_validator *validator,
                         const struct registry_schema_key *key, const struct yaml_tree_node *node)
{
    struct registry_schema_key value_schema = *key;
    struct map_validation_context context = {validator, key->child_keys, NULL};

    value_schema.type = key->type == REGISTRY_TYPE_HTTP_HEADERS ? REGISTRY_TYPE_STRING_LIST
                                                                : REGISTRY_TYPE_STRUCT_LIST;
    value_schema.setting_id = REGISTRY_SETTING_NONE;
    if (key->type != REGISTRY_TYPE_STRUCT)
        context.value_schema = &value_schema;
    record_extracted_value(validator, key, node);
    if (key->type != REGISTRY_TYPE_FREE_FORM_MAP)
        yaml_tree_for_each(node, validate_map_entry, &context);
}

static void validate_value(struct registry_validator *validator,
                           const struct registry_schema_key *key, const struct yaml_tree_node *node)
{
    const bool is_list =
        key->type == REGISTRY_TYPE_STRING_LIST || key->type == REGISTRY_TYPE_STRUCT_LIST;
    const bool is_map =
        key->type == REGISTRY_TYPE_STRUCT || key->type == REGISTRY_TYPE_HTTP_HEADERS ||
        key->type == REGISTRY_TYPE_FREE_FORM_MAP || key->type == REGISTRY_TYPE_MAP_OF_STRUCT_LISTS;

    if (node->kind == YAML_TREE_SCALAR)
        validate_scalar(validator, key, node);
    else if (key->type == REGISTRY_TYPE_PLUGIN_SECTION)
        record_extracted_value(validator, key, node);
    else if (node->kind == YAML_TREE_LIST && is_list)
        validate_list(validator, key, node);
    else if (node->kind == YAML_TREE_MAP && is_map)
        validate_map(validator, key, node);
    else if (is_list)
        reject_value(validator, key, node, "a list");
    else
        reject_value(validator, key, node, is_map ? "a mapping" : "a single value");
}

void registry_validator_run(struct registry_validator *validator, const struct yaml_tree_node *root)
{
    const struct registry_schema_key *keys = registry_schema_get_top_level_keys();
    const struct yaml_tree_node *version = yaml_tree_find(root, keys->name);
    struct map_validation_context context = {validator, keys, NULL};

    if (!root || (root->kind == YAML_TREE_MAP && (!version || yaml_tree_is_null(version)))) {
        registry_validator_reject(
            validator, REGISTRY_ANY, NULL,
            "version: is missing, so this file is not a registry configuration");
        return;
    }
    if (root->kind != YAML_TREE_MAP) {
        registry_validator_reject(validator, REGISTRY_ANY, root,
                                  "is %s, must be a mapping of registry settings",
                                  root->kind == YAML_TREE_LIST ? "a list" : "a single value");
        return;
    }
    yaml_tree_for_each(root, validate_map_entry, &context);
}
