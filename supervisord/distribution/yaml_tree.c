/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/distribution/yaml_tree.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <yaml.h>

#include "base/macro.h"
#include "base/strbuf.h"
#include "base/text/ascii.h"
#include "supervisord/distribution/yaml_value.h"

#define PARSER_ERROR_BYTES_MAX 64

/* A list or map that is still being parsed. */
struct unfinished_collection {
    struct yaml_tree_node *node;
    struct yaml_tree_item *last_item;
    const struct yaml_tree_node *pending_key; /* In a map: the key whose value comes next. */
};

struct anchor {
    const char *name;
    const struct yaml_tree_node *node;
    const struct anchor *next;
};

struct builder {
    struct arena *arena;
    struct err *err;
    const char *env_variable_name;
    unsigned line;
    const yaml_event_t *event; /* The event being handled. */
    size_t value_count;
    size_t depth;
    struct unfinished_collection unfinished_collections[YAML_TREE_DEPTH_MAX];
    /* Newest first, so that an anchor shadows older ones of the same name. */
    const struct anchor *anchors;
    const struct yaml_tree_node *root;
};

__attribute__((format(printf, 2, 3))) static int fail_at_line(struct builder *builder,
                                                              const char *format, ...)
{
    char message[ERR_TEXT_BYTES - 32];
    va_list args;

    va_start(args, format);
    strbuf_vformat_message(message, sizeof(message), format, args);
    va_end(args);
    for (char *p = message; *p; p++)
        *p = ascii_is_control(*p) ? '?' : *p;
    return err_set(builder->err, EINVAL, "line %u: %s", builder->line, message);
}

static int fail_out_of_memory(struct builder *builder)
{
    return err_set(builder->err, ENOMEM, "out of memory");
}

/* A quoted "<<" is an ordinary key. */
static bool is_merge_key(const struct yaml_tree_node *name)
{
    return name && name->is_unquoted && strcmp(name->text, "<<") == 0;
}

static bool is_valid_merge_key_value(const struct yaml_tree_node *value)
{
    for (const struct yaml_tree_item *item = value->first_item;
         item && value->kind == YAML_TREE_LIST; item = item->next)
        if (item->value->kind != YAML_TREE_MAP)
            return false;
    return value->kind != YAML_TREE_SCALAR;
}

static int append_item(struct builder *builder, struct unfinished_collection *parent,
                       const struct yaml_tree_node *node)
{
    struct yaml_tree_item *item = arena_allocate(builder->arena, 1, sizeof(*item));

    if (!item)
        return fail_out_of_memory(builder);
    *item = (struct yaml_tree_item){.key = parent->pending_key,
                                    .value = node,
                                    .previous = parent->last_item,
                                    .is_merge_key = is_merge_key(parent->pending_key),
                                    .is_alias = builder->event->type == YAML_ALIAS_EVENT,
                                    .end = builder->event->end_mark.index};
    if (parent->last_item)
        parent->last_item->next = item;
    else
        parent->node->first_item = item;
    parent->last_item = item;
    parent->node->last_item = item;
    parent->pending_key = NULL;
    return 0;
}

/* Attaches a YAML node to its parent. A list or map is attached before its children are parsed. */
static int attach_node(struct builder *builder, const struct yaml_tree_node *node)
{
    if (builder->depth == 0) {
        builder->root = node;
        return 0;
    }
    struct unfinished_collection *parent = &builder->unfinished_collections[builder->depth - 1];
    if (parent->node->kind == YAML_TREE_LIST || parent->pending_key)
        return append_item(builder, parent, node);
    if (node->kind != YAML_TREE_SCALAR)
        return fail_at_line(builder, "a list or a mapping cannot be used as a key");
    parent->pending_key = node;
    return 0;
}

static int new_node(struct builder *builder, enum yaml_tree_kind kind,
                    struct yaml_tree_node **ret_node)
{
    struct yaml_tree_node *node = arena_allocate(builder->arena, 1, sizeof(*node));

    if (!node)
        return fail_out_of_memory(builder);
    if (++builder->value_count > YAML_TREE_VALUES_MAX)
        return fail_at_line(builder, "the file has more than %d values", YAML_TREE_VALUES_MAX);
    *node = (struct yaml_tree_node){.kind = kind,
                                    .line = builder->line,
                                    .env_variable_name = builder->env_variable_name,
                                    .text = "",
                                    .start = builder->event->start_mark.index,
                                    .end = builder->event->end_mark.index};
    *ret_node = node;
    return 0;
}

static int register_anchor(struct builder *builder, const yaml_char_t *name,
                           const struct yaml_tree_node *node)
{
    if (!name)
        return 0;
    struct anchor *anchor = arena_allocate(builder->arena, 1, sizeof(*anchor));
    char *text = arena_strdup(builder->arena, (const char *)name);
    if (!anchor || !text)
        return fail_out_of_memory(builder);
    *anchor = (struct anchor){text, node, builder->anchors};
    builder->anchors = anchor;
    return 0;
}

/*
 * An explicit tag makes a scalar a string, as quotes do, except for "!!int", "!!bool", "!!float"
 * and "!!null".
 */
static bool is_unquoted_scalar(const yaml_event_t *event)
{
    const char *tag = (const char *)event->data.scalar.tag;

    if (event->data.scalar.style != YAML_PLAIN_SCALAR_STYLE)
        return false;
    return !tag || strcmp(tag, YAML_INT_TAG) == 0 || strcmp(tag, YAML_BOOL_TAG) == 0 ||
           strcmp(tag, YAML_FLOAT_TAG) == 0 || strcmp(tag, YAML_NULL_TAG) == 0;
}

static int handle_scalar(struct builder *builder, const yaml_event_t *event)
{
    const char *text = (const char *)event->data.scalar.value;
    struct yaml_tree_node *node;

    if (strlen(text) != event->data.scalar.length)
        return fail_at_line(builder, "a value contains a NUL character");
    int result = new_node(builder, YAML_TREE_SCALAR, &node);
    if (result < 0)
        return result;
    node->text = arena_strdup(builder->arena, text);
    node->is_unquoted = is_unquoted_scalar(event);
    node->subtree_height = node->value_count = 1;
    if (!node->text)
        return fail_out_of_memory(builder);
    result = register_anchor(builder, event->data.scalar.anchor, node);
    return result < 0 ? result : attach_node(builder, node);
}

static int handle_alias(struct builder *builder, const char *name)
{
    const struct anchor *anchor = builder->anchors;

    while (anchor && strcmp(anchor->name, name) != 0)
        anchor = anchor->next;
    if (!anchor)
        return fail_at_line(builder, "alias *%s: no anchor &%s is defined before it", name, name);
    if (anchor->node->subtree_height == 0)
        return fail_at_line(builder, "alias *%s: refers to a value that contains the alias itself",
                            name);
    return attach_node(builder, anchor->node);
}

static int begin_collection(struct builder *builder, enum yaml_tree_kind kind,
                            const yaml_char_t *anchor)
{
    struct yaml_tree_node *node;

    if (builder->depth == YAML_TREE_DEPTH_MAX)
        return fail_at_line(builder, "the YAML is nested more than %d levels deep",
                            YAML_TREE_DEPTH_MAX);
    int result = new_node(builder, kind, &node);
    if (result == 0)
        result = register_anchor(builder, anchor, node);
    if (result == 0)
        result = attach_node(builder, node);
    if (result == 0)
        builder->unfinished_collections[builder->depth++] =
            (struct unfinished_collection){.node = node};
    return result;
}

/* Finishes a list or map. All of its children are complete at this point. */
static int end_collection(struct builder *builder)
{
    struct yaml_tree_node *node = builder->unfinished_collections[--builder->depth].node;
    const yaml_event_t *event = builder->event;
    unsigned depth = 0, value_count = 1;

    /* Only a closing bracket has a length. A block ends where the next token starts. */
    node->is_flow = event->end_mark.index > event->start_mark.index;
    node->end = node->is_flow || !node->last_item ? event->end_mark.index : node->last_item->end;
    if (builder->depth > 0)
        builder->unfinished_collections[builder->depth - 1].last_item->end = node->end;
    for (const struct yaml_tree_item *item = node->first_item; item; item = item->next) {
        if (item->is_merge_key && !is_valid_merge_key_value(item->value))
            return fail_at_line(builder, "<<: must be a mapping or a list of mappings");
        depth = MAX(item->value->subtree_height, depth);
        value_count += item->value->value_count + (item->key != NULL);
        if (value_count > YAML_TREE_VALUES_MAX)
            return fail_at_line(builder, "the file has more than %d values", YAML_TREE_VALUES_MAX);
    }
    node->subtree_height = depth + 1;
    node->value_count = value_count;
    if (node->subtree_height > YAML_TREE_DEPTH_MAX)
        return fail_at_line(builder, "the YAML is nested more than %d levels deep",
                            YAML_TREE_DEPTH_MAX);
    return 0;
}

static int handle_event(struct builder *builder, const yaml_event_t *event)
{
    builder->line = (unsigned)event->start_mark.line + 1;
    builder->event = event;
    switch (event->type) {
    case YAML_ALIAS_EVENT:
        return handle_alias(builder, (const char *)event->data.alias.anchor);
    case YAML_SCALAR_EVENT:
        return handle_scalar(builder, event);
    case YAML_SEQUENCE_START_EVENT:
        return begin_collection(builder, YAML_TREE_LIST, event->data.sequence_start.anchor);
    case YAML_MAPPING_START_EVENT:
        return begin_collection(builder, YAML_TREE_MAP, event->data.mapping_start.anchor);
    case YAML_SEQUENCE_END_EVENT:
    case YAML_MAPPING_END_EVENT:
        return end_collection(builder);
    case YAML_NO_EVENT:
    case YAML_STREAM_START_EVENT:
    case YAML_STREAM_END_EVENT:
    case YAML_DOCUMENT_START_EVENT:
    case YAML_DOCUMENT_END_EVENT:
        break;
    }
    return 0;
}

/*
 * Returns the line of a parse error. For an invalid byte libyaml reports only the offset, so the
 * lines are counted here.
 */
static unsigned find_error_line(const yaml_parser_t *parser, const char *bytes, size_t length_bytes)
{
    unsigned line = 1;

    if (parser->error != YAML_READER_ERROR)
        return (unsigned)parser->problem_mark.line + 1;
    for (size_t i = 0; i < parser->problem_offset && i < length_bytes; i++)
        line += bytes[i] == '\n';
    return line;
}

/* Reports only libyaml's own message, never the file's content, which may contain secrets. */
static int fail_with_syntax_error(struct builder *builder, const yaml_parser_t *parser)
{
    return fail_at_line(builder, "invalid YAML: %.*s%s", PARSER_ERROR_BYTES_MAX,
                        parser->problem ? parser->problem : "cannot be parsed",
                        parser->error == YAML_READER_ERROR ? "; save the file as UTF-8" : "");
}

static int read_events(struct builder *builder, yaml_parser_t *parser, const char *bytes,
                       size_t length_bytes)
{
    bool has_more_events = true;
    int result = 0;

    while (has_more_events && result == 0) {
        yaml_event_t event;
        if (!yaml_parser_parse(parser, &event)) {
            builder->line = find_error_line(parser, bytes, length_bytes);
            return fail_with_syntax_error(builder, parser);
        }
        result = handle_event(builder, &event);
        builder->event = NULL;
        has_more_events =
            event.type != YAML_STREAM_END_EVENT && event.type != YAML_DOCUMENT_END_EVENT;
        yaml_event_delete(&event);
    }
    return result;
}

static int build_tree(struct builder *builder, const char *bytes, size_t length_bytes,
                      const struct yaml_tree_node **ret_root)
{
    yaml_parser_t parser;

    if (!yaml_parser_initialize(&parser))
        return fail_out_of_memory(builder);
    yaml_parser_set_input_string(&parser, (const unsigned char *)bytes, length_bytes);
    const int r = read_events(builder, &parser, bytes, length_bytes);
    yaml_parser_delete(&parser);
    if (r == 0)
        *ret_root = builder->root;
    return r;
}

int yaml_tree_parse(const char *bytes, size_t length_bytes, struct arena *arena,
                    const struct yaml_tree_node **ret_root, struct err *err)
{
    struct builder builder = {.arena = arena, .err = err, .line = 1};

    return build_tree(&builder, bytes, length_bytes, ret_root);
}

int yaml_tree_parse_env_variable(const char *name, const char *value, struct arena *arena,
                                 const struct yaml_tree_node **ret_root)
{
    /* The error message is discarded, because it may quote a secret value. */
    struct err ignored_error;
    struct builder builder = {
        .arena = arena, .err = &ignored_error, .env_variable_name = name, .line = 1};

    return build_tree(&builder, value, strlen(value), ret_root);
}

/* In a list of merged maps the first one takes precedence, so it is visited last. */
static void visit_merged_maps(const struct yaml_tree_node *merge_value,
                              void (*visit)(void *owner, const struct yaml_tree_item *item),
                              void *owner)
{
    if (merge_value->kind == YAML_TREE_MAP)
        yaml_tree_for_each(merge_value, visit, owner);
    for (const struct yaml_tree_item *item = merge_value->last_item;
         item && merge_value->kind == YAML_TREE_LIST; item = item->previous)
        yaml_tree_for_each(item->value, visit, owner);
}

void yaml_tree_for_each(const struct yaml_tree_node *map,
                        void (*visit)(void *owner, const struct yaml_tree_item *item), void *owner)
{
    for (const struct yaml_tree_item *item = map->first_item; item; item = item->next) {
        if (item->is_merge_key)
            visit_merged_maps(item->value, visit, owner);
        else
            visit(owner, item);
    }
}

struct key_search {
    const char *name;
    const struct yaml_tree_node *found_value;
};

static void match_key(void *owner, const struct yaml_tree_item *item)
{
    struct key_search *key_search = owner;

    if (strcmp(item->key->text, key_search->name) == 0)
        key_search->found_value = item->value;
}

const struct yaml_tree_node *yaml_tree_find(const struct yaml_tree_node *map, const char *name)
{
    struct key_search key_search = {name, NULL};

    if (map && map->kind == YAML_TREE_MAP)
        yaml_tree_for_each(map, match_key, &key_search);
    return key_search.found_value;
}

bool yaml_tree_is_null(const struct yaml_tree_node *node)
{
    return !node ||
           (node->kind == YAML_TREE_SCALAR &&
            yaml_value_parse_scalar(node->text, node->is_unquoted).kind == YAML_VALUE_NULL);
}
