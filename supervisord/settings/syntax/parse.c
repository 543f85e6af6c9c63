/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/syntax/parse.h"

#include <errno.h>
#include <string.h>

#include <libconfig.h>

#include "base/duration.h"
#include "base/strbuf.h"

#define SETTING_PATH_BYTES      160
#define NUMBER_TEXT_BYTES       40
#define ERROR_EXCERPT_CHARS_MAX 80 /* An invalid value is quoted up to this many characters. */

static const int libconfig_types[CONFIG_KEY_KIND_COUNT] = {
    [CONFIG_KEY_KIND_GROUP] = CONFIG_TYPE_GROUP,
    [CONFIG_KEY_KIND_GROUP_LIST] = CONFIG_TYPE_LIST,
    [CONFIG_KEY_KIND_BOOL] = CONFIG_TYPE_BOOL,
    [CONFIG_KEY_KIND_INT] = CONFIG_TYPE_INT,
    [CONFIG_KEY_KIND_DURATION] = CONFIG_TYPE_STRING,
    [CONFIG_KEY_KIND_TEXT] = CONFIG_TYPE_STRING,
    [CONFIG_KEY_KIND_NAME] = CONFIG_TYPE_STRING,
    [CONFIG_KEY_KIND_PATH] = CONFIG_TYPE_STRING,
    [CONFIG_KEY_KIND_HOST_ADDRESS] = CONFIG_TYPE_STRING,
    [CONFIG_KEY_KIND_CIDR_ADDRESS] = CONFIG_TYPE_STRING,
    [CONFIG_KEY_KIND_ENUM] = CONFIG_TYPE_STRING,
    [CONFIG_KEY_KIND_INTEGER_RANGE] = CONFIG_TYPE_STRING,
    [CONFIG_KEY_KIND_REGEX] = CONFIG_TYPE_STRING,
};

/* State for parsing one { ... } group of regha.conf into one struct. */
struct group_parse_context {
    const struct settings_parser *parser;
    const struct settings_text *text;
    const struct config_key *top_level_keys;
    const config_setting_t *group; /* NULL if the file omits the group. */
    /*
     * The setting whose line appears in messages: this group, or its parent if the file omits this
     * group.
     */
    const config_setting_t *error_location_setting;
    const struct config_key *keys;
    void *target_struct;
    const char *path; /* Key path of the group with a trailing dot, such as "nodes[0].". */
};

static struct source_location get_setting_location(const struct group_parse_context *context,
                                                   const config_setting_t *setting)
{
    const unsigned line = config_setting_is_root(setting) ? 1 : config_setting_source_line(setting);

    return settings_text_location(context->text, line);
}

/*
 * Starts an error such as "regha.conf:3: nodes[0].priority: ". A missing key gets the line of its
 * group.
 */
static FILE *begin_error_message(const struct group_parse_context *context,
                                 const config_setting_t *setting, const char *name)
{
    char path[SETTING_PATH_BYTES];

    strbuf_format_message(path, sizeof(path), "%s%s", context->path, name);
    return diagnostic_begin(context->parser->errors, get_setting_location(context, setting), path);
}

static void end_error_message(const struct group_parse_context *context)
{
    diagnostic_end(context->parser->errors);
}

static void record_origin(const struct group_parse_context *context, struct value_origin origin,
                          const char *name, const config_setting_t *setting)
{
    const struct source_location location = get_setting_location(context, setting);
    char path[SETTING_PATH_BYTES];

    strbuf_format_message(path, sizeof(path), "%s%s", context->path, name);
    origin.path = path;
    origin.file = location.file;
    origin.line = config_setting_is_root(setting) ? 0 : location.line;
    value_origin_set(context->parser->origins, &origin);
}

/*
 * Records where the value of `key` in the current group comes from. `setting` is the value in the
 * file, or the enclosing group if the key is omitted.
 */
static void record_value_origin(const struct group_parse_context *context,
                                const struct config_key *key, enum value_origin_source source,
                                const config_setting_t *setting)
{
    const void *field = (const char *)context->target_struct + key->offset;

    record_origin(context, (struct value_origin){field, VALUE_ORIGIN_OF_FIELD, source, .key = key},
                  key->name, setting);
}

static bool is_oversized_integer(const config_setting_t *setting)
{
    return config_setting_type(setting) == CONFIG_TYPE_STRING &&
           config_setting_get_string(setting)[0] == SETTINGS_SCAN_BIG_INTEGER_PREFIX;
}

/* Returns the value as written, without quotes. A group or list yields "a group" or "a list". */
static const char *get_setting_text(const config_setting_t *setting, char number[NUMBER_TEXT_BYTES])
{
    switch (config_setting_type(setting)) {
    case CONFIG_TYPE_STRING:
        return config_setting_get_string(setting) + is_oversized_integer(setting);
    case CONFIG_TYPE_BOOL:
        return config_setting_get_bool(setting) ? "true" : "false";
    case CONFIG_TYPE_INT:
    case CONFIG_TYPE_INT64:
        snprintf(number, NUMBER_TEXT_BYTES, "%lld", config_setting_get_int64(setting));
        return number;
    case CONFIG_TYPE_FLOAT:
        snprintf(number, NUMBER_TEXT_BYTES, "%g", config_setting_get_float(setting));
        return number;
    case CONFIG_TYPE_GROUP:
        return "a group";
    default:
        return "a list";
    }
}

/* Writes the value for an error message, truncated and with control characters replaced. */
static void write_sanitized_value(const config_setting_t *setting, FILE *out)
{
    const bool needs_quotes =
        config_setting_type(setting) == CONFIG_TYPE_STRING && !is_oversized_integer(setting);
    char number[NUMBER_TEXT_BYTES];
    const char *text = get_setting_text(setting, number);

    fputs(needs_quotes ? "\"" : "", out);
    for (int i = 0; i < ERROR_EXCERPT_CHARS_MAX && text[i]; i++)
        fputc((unsigned char)text[i] < ' ' || text[i] == '\x7f' ? '?' : text[i], out);
    fputs(strlen(text) > ERROR_EXCERPT_CHARS_MAX ? "..." : "", out);
    fputs(needs_quotes ? "\"" : "", out);
}

static bool has_expected_libconfig_type(const config_setting_t *setting, enum config_key_kind kind)
{
    const int type = config_setting_type(setting);

    if (kind == CONFIG_KEY_KIND_INT && type == CONFIG_TYPE_INT64)
        return true;
    if (kind == CONFIG_KEY_KIND_INTEGER_RANGE && type == CONFIG_TYPE_INT)
        return true;
    return type == libconfig_types[kind] && !is_oversized_integer(setting);
}

/* Returns true for a number or a boolean that is written as a string, such as "51" or "true". */
static bool has_needless_quotes(const struct config_key *key, const config_setting_t *setting)
{
    if (config_setting_type(setting) != CONFIG_TYPE_STRING ||
        (key->arity != CONFIG_KEY_ARITY_SINGLE_VALUE &&
         config_setting_is_group(config_setting_parent(setting))))
        return false;
    const char *text = config_setting_get_string(setting);
    if (key->kind == CONFIG_KEY_KIND_BOOL)
        return strcmp(text, "true") == 0 || strcmp(text, "false") == 0;
    return key->kind == CONFIG_KEY_KIND_INT && text[0] != '\0' &&
           text[strspn(text, "0123456789")] == '\0';
}

/* Suggests the correct syntax for what was probably intended. */
static void write_syntax_hint(const struct config_key *key, const config_setting_t *setting,
                              FILE *out)
{
    const int type = config_setting_type(setting);
    int64_t duration_ns;

    if (has_needless_quotes(key, setting))
        fputs("; remove the quotes", out);
    else if (key->kind == CONFIG_KEY_KIND_DURATION && type == CONFIG_TYPE_INT)
        fprintf(out, "; add a unit, such as \"%d%s\"", config_setting_get_int(setting),
                key->max < INT64_C(60000000000) ? "ms" : "s");
    else if (key->kind == CONFIG_KEY_KIND_DURATION && type == CONFIG_TYPE_STRING &&
             duration_parse(config_setting_get_string(setting), &duration_ns) == -EINVAL)
        fputs("; the units are ms, s, m, h, d and w", out);
    else if (key->arity != CONFIG_KEY_ARITY_SINGLE_VALUE &&
             key->kind != CONFIG_KEY_KIND_GROUP_LIST && type == CONFIG_TYPE_STRING &&
             !config_setting_is_list(config_setting_parent(setting)))
        fputs("; write a list in parentheses: ( \"...\" )", out);
    else if (key->kind == CONFIG_KEY_KIND_GROUP_LIST && type == CONFIG_TYPE_GROUP)
        fputs("; write a list in parentheses: ( { ... } )", out);
}

static void report_invalid_value(const struct group_parse_context *context,
                                 const struct config_key *key, const config_setting_t *setting,
                                 const char *name)
{
    FILE *out = begin_error_message(context, setting, name);

    if (!key->is_secret) {
        fputs(has_needless_quotes(key, setting) ? "is the string " : "is ", out);
        write_sanitized_value(setting, out);
    }
    fputs(key->is_secret ? "must be " : ", must be ", out);
    if (key->kind == CONFIG_KEY_KIND_INT && key->arity == CONFIG_KEY_ARITY_SINGLE_VALUE &&
        has_needless_quotes(key, setting))
        fputs("a number from ", out);
    config_key_write_allowed_values(key, out);
    write_syntax_hint(key, setting, out);
    end_error_message(context);
}

static int parse_group(const struct group_parse_context *context);

static int parse_group_members(const struct group_parse_context *context,
                               const struct config_key *key, const config_setting_t *setting,
                               void *target_struct)
{
    char path[SETTING_PATH_BYTES];
    const struct group_parse_context member_context = {
        .parser = context->parser,
        .text = context->text,
        .top_level_keys = context->top_level_keys,
        .group = setting,
        .error_location_setting = setting ? setting : context->error_location_setting,
        .keys = key->members,
        .target_struct = target_struct,
        .path = path};

    strbuf_format_message(path, sizeof(path), "%s%s.", context->path, key->name);
    return parse_group(&member_context);
}

/*
 * Allocates a list for `count` elements plus spare capacity for those that regha generates, and
 * stores its pointer in the key's field.
 */
static void *allocate_list(const struct group_parse_context *context, const struct config_key *key,
                           size_t count)
{
    void *list = arena_allocate(context->parser->arena, count + key->extra_list_capacity + 1,
                                key->element_bytes);

    memcpy((char *)context->target_struct + key->offset, &list, sizeof(list));
    return list;
}

/* Allocates an empty list, because a list of groups is never NULL. */
static int allocate_empty_list(const struct group_parse_context *context,
                               const struct config_key *key)
{
    return key->kind != CONFIG_KEY_KIND_GROUP_LIST || allocate_list(context, key, 0) ? 0 : -ENOMEM;
}

static int parse_group_list(const struct group_parse_context *context, const struct config_key *key,
                            const config_setting_t *setting)
{
    const size_t count = (size_t)config_setting_length(setting);
    char *list = allocate_list(context, key, count);

    if (!list)
        return -ENOMEM;
    for (size_t i = 0; i < count; i++) {
        const config_setting_t *element = config_setting_get_elem(setting, (unsigned)i);
        struct config_key element_key = *key;
        char name[SETTING_PATH_BYTES];
        snprintf(name, sizeof(name), "%s[%zu]", key->name, i);
        element_key.name = name;
        void *target_struct = list + i * key->element_bytes;
        record_origin(context,
                      (struct value_origin){target_struct, VALUE_ORIGIN_OF_GROUP, .key = key}, name,
                      element);
        element_key.arity = CONFIG_KEY_ARITY_SINGLE_VALUE;
        if (config_setting_type(element) != CONFIG_TYPE_GROUP)
            report_invalid_value(context, &element_key, element, name);
        else if (parse_group_members(context, &element_key, element, target_struct) < 0)
            return -ENOMEM;
    }
    config_key_list_set_length(key, count, context->target_struct);
    return 0;
}

/* Appends `text` to a list. `element` gives its location in the file. */
static void add_element(const struct group_parse_context *context, const struct config_key *key,
                        const config_setting_t *element, const char *name, const char *text)
{
    const size_t position = config_key_list_length(key, context->target_struct);
    struct config_key element_key = *key;

    element_key.arity = CONFIG_KEY_ARITY_SINGLE_VALUE;
    if (!config_key_list_has_space(key, strlen(text), context->target_struct)) {
        fprintf(begin_error_message(context, element, name),
                "is too long; all strings in %s together must have at most %zu characters",
                key->name, key->size_bytes);
        end_error_message(context);
    } else if (!config_key_list_append(key, text, context->target_struct)) {
        report_invalid_value(context, &element_key, element, name);
    } else {
        const void *field = config_key_list_element(key, position, context->target_struct);
        record_origin(context,
                      (struct value_origin){field, VALUE_ORIGIN_OF_LIST_ELEMENT, .key = key}, name,
                      element);
    }
}

/*
 * Parses an element such as { path = "/a"; local = true; }. The path goes into local_files if
 * `local` is true, otherwise into this list.
 */
static int parse_path_entry(const struct group_parse_context *context, const struct config_key *key,
                            const config_setting_t *element, const char *name)
{
    struct config_key group = {
        .name = name, .kind = CONFIG_KEY_KIND_GROUP, .members = key->element_group_keys};
    struct config_path_list_entry *entry =
        arena_allocate(context->parser->arena, 1, sizeof(*entry));
    const struct config_key *list = key;

    if (!entry || parse_group_members(context, &group, element, entry) < 0)
        return -ENOMEM;
    if (entry->path[0] == '\0')
        return 0; /* The error has already been reported. */
    if (entry->is_node_local) {
        list = config_key_find(context->keys, key->node_local_list_key);
        record_value_origin(context, list, VALUE_ORIGIN_CONFIG_FILE, element);
    }
    add_element(context, list, element, name, entry->path);
    return 0;
}

static int parse_list_element(const struct group_parse_context *context,
                              const struct config_key *key, const config_setting_t *element,
                              size_t position)
{
    struct config_key element_key = *key;
    char name[SETTING_PATH_BYTES], number[NUMBER_TEXT_BYTES];

    element_key.arity = CONFIG_KEY_ARITY_SINGLE_VALUE;
    snprintf(name, sizeof(name), "%s[%zu]", key->name, position);
    if (key->element_group_keys && config_setting_type(element) == CONFIG_TYPE_GROUP)
        return parse_path_entry(context, key, element, name);
    if (!has_expected_libconfig_type(element, key->kind))
        report_invalid_value(context, &element_key, element, name);
    else
        add_element(context, key, element, name, get_setting_text(element, number));
    return 0;
}

/* Parses a list of groups or values. A list that is too long is rejected as a whole. */
static int parse_list(const struct group_parse_context *context, const struct config_key *key,
                      const config_setting_t *setting)
{
    const size_t count = (size_t)config_setting_length(setting);
    const int type = config_setting_type(setting);

    if (key->allows_value_without_brackets && type == CONFIG_TYPE_STRING &&
        !is_oversized_integer(setting)) {
        record_value_origin(context, key, VALUE_ORIGIN_CONFIG_FILE, setting);
        return parse_list_element(context, key, setting, 0);
    }
    if (type != CONFIG_TYPE_LIST && type != CONFIG_TYPE_ARRAY) {
        report_invalid_value(context, key, setting, key->name);
        return allocate_empty_list(context, key);
    }
    if (count < key->min_elements || count > key->max_elements) {
        FILE *out = begin_error_message(context, setting, key->name);
        fprintf(out, "has %zu elements, must be ", count);
        config_key_write_allowed_values(key, out);
        end_error_message(context);
        return allocate_empty_list(context, key);
    }
    record_value_origin(context, key, VALUE_ORIGIN_CONFIG_FILE, setting);
    if (key->kind == CONFIG_KEY_KIND_GROUP_LIST)
        return parse_group_list(context, key, setting);
    for (size_t i = 0; i < count; i++)
        if (parse_list_element(context, key, config_setting_get_elem(setting, (unsigned)i), i) < 0)
            return -ENOMEM;
    return 0;
}

static int parse_setting(const struct group_parse_context *context, const config_setting_t *setting,
                         const struct config_key *key)
{
    char number[NUMBER_TEXT_BYTES];

    if (key->arity != CONFIG_KEY_ARITY_SINGLE_VALUE)
        return parse_list(context, key, setting);
    if (has_expected_libconfig_type(setting, key->kind)) {
        if (key->kind == CONFIG_KEY_KIND_GROUP)
            return parse_group_members(context, key, setting,
                                       (char *)context->target_struct + key->offset);
        if (config_key_parse_and_store(key, get_setting_text(setting, number),
                                       context->target_struct)) {
            record_value_origin(context, key, VALUE_ORIGIN_CONFIG_FILE, setting);
            return 0;
        }
    }
    report_invalid_value(context, key, setting, key->name);
    return 0;
}

/*
 * Applies the default of a key that the file omits, or reports that the key is required. The
 * members of an omitted group get their defaults too.
 */
static int apply_default_or_report_missing(const struct group_parse_context *context,
                                           const struct config_key *key)
{
    if (key->kind == CONFIG_KEY_KIND_GROUP)
        return parse_group_members(context, key, NULL,
                                   (char *)context->target_struct + key->offset);
    if (allocate_empty_list(context, key) < 0)
        return -ENOMEM;
    if (key->default_description)
        return 0;
    if (!key->default_text) {
        FILE *out = begin_error_message(context, context->error_location_setting, key->name);
        fputs("is missing, must be ", out);
        config_key_write_allowed_values(key, out);
        end_error_message(context);
        return 0;
    }
    /* Storing a default cannot fail; a unit test verifies all defaults. */
    if (key->arity != CONFIG_KEY_ARITY_SINGLE_VALUE && *key->default_text)
        (void)config_key_list_append(key, key->default_text, context->target_struct);
    else if (key->arity == CONFIG_KEY_ARITY_SINGLE_VALUE)
        (void)config_key_parse_and_store(key, key->default_text, context->target_struct);
    record_value_origin(context, key, VALUE_ORIGIN_FIXED_DEFAULT, context->error_location_setting);
    return 0;
}

static int parse_present_keys(const struct group_parse_context *context)
{
    for (int i = 0; context->group && i < config_setting_length(context->group); i++) {
        const config_setting_t *setting = config_setting_get_elem(context->group, (unsigned)i);
        const char *name = config_setting_name(setting);
        const struct config_key *key = config_key_find(context->keys, name);

        if (!key) {
            config_key_suggest_similar_name(context->keys, context->top_level_keys, name,
                                            begin_error_message(context, setting, name));
            end_error_message(context);
        } else if (parse_setting(context, setting, key) < 0) {
            return -ENOMEM;
        }
    }
    return 0;
}

static int parse_group(const struct group_parse_context *context)
{
    int result = parse_present_keys(context);

    for (const struct config_key *key = context->keys; key->name && result == 0; key++)
        if (!context->group || !config_setting_get_member(context->group, key->name))
            result = apply_default_or_report_missing(context, key);
    return result;
}

/* Writes the line at which libconfig stopped, without its indentation. */
static void write_source_line(const struct settings_text *text, unsigned line, FILE *out)
{
    const char *p = text->bytes;

    for (; p && line > 1; line--) {
        p = strchr(p, '\n');
        p = p ? p + 1 : NULL;
    }
    if (!p)
        return;
    p += strspn(p, " \t");
    for (int shown_count = 0; *p && *p != '\n' && shown_count < ERROR_EXCERPT_CHARS_MAX;
         p++, shown_count++)
        fputc((unsigned char)*p < ' ' || *p == '\x7f' ? '?' : *p, out);
}

static int report_syntax_error(const struct settings_parser *parser,
                               const struct settings_text *text, const config_t *file)
{
    const struct source_location location =
        settings_text_location(text, (unsigned)config_error_line(file));

    FILE *out = diagnostic_begin(parser->errors, location, "");
    fprintf(out, "%s in: ", config_error_text(file));
    write_source_line(text, (unsigned)config_error_line(file), out);
    diagnostic_end(parser->errors);
    return -EINVAL;
}

int settings_parse_text(const struct settings_parser *parser, const struct settings_text *text,
                        const struct config_key *keys, void *target_struct)
{
    struct group_parse_context context = {.parser = parser,
                                          .text = text,
                                          .top_level_keys = keys,
                                          .keys = keys,
                                          .target_struct = target_struct,
                                          .path = ""};
    config_t file;
    int result;

    config_init(&file);
    if (config_read_string(&file, text->bytes)) {
        context.group = context.error_location_setting = config_root_setting(&file);
        result = parse_group(&context);
    } else {
        result = report_syntax_error(parser, text, &file);
    }
    config_destroy(&file);
    return result;
}
