/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/syntax/parse.h"

#include <errno.h>
#include <string.h>

#include <libconfig.h>

#include "base/duration.h"

#define PATH_BYTES      160
#define NUMBER_BYTES    40
#define SHOWN_CHARS_MAX 80 /* An invalid value is quoted up to this many characters. */

static const int libconfig_types[KEY_KIND_COUNT] = {
    [KEY_KIND_GROUP] = CONFIG_TYPE_GROUP,     [KEY_KIND_GROUPS] = CONFIG_TYPE_LIST,
    [KEY_KIND_BOOL] = CONFIG_TYPE_BOOL,       [KEY_KIND_INT] = CONFIG_TYPE_INT,
    [KEY_KIND_DURATION] = CONFIG_TYPE_STRING, [KEY_KIND_TEXT] = CONFIG_TYPE_STRING,
    [KEY_KIND_NAME] = CONFIG_TYPE_STRING,     [KEY_KIND_PATH] = CONFIG_TYPE_STRING,
    [KEY_KIND_HOST] = CONFIG_TYPE_STRING,     [KEY_KIND_ADDRESS] = CONFIG_TYPE_STRING,
    [KEY_KIND_ENUM] = CONFIG_TYPE_STRING,     [KEY_KIND_RANGE] = CONFIG_TYPE_STRING,
    [KEY_KIND_PATTERN] = CONFIG_TYPE_STRING,
};

/* State for parsing one { ... } group of regha.conf into one struct. */
struct context {
    const struct settings_parse *parse;
    const struct settings_text *text;
    const struct key *root;
    const config_setting_t *group; /* NULL if the file omits the group. */
    /*
     * The setting whose line appears in messages: this group, or its parent if the file omits this
     * group.
     */
    const config_setting_t *location_setting;
    const struct key *keys;
    void *base;
    const char *path; /* Key path of the group with a trailing dot, such as "nodes[0].". */
};

static struct source_location get_setting_location(const struct context *context,
                                                   const config_setting_t *setting)
{
    const unsigned line = config_setting_is_root(setting) ? 1 : config_setting_source_line(setting);

    return settings_text_location(context->text, line);
}

/*
 * Starts an error such as "regha.conf:3: nodes[0].priority: ". A missing key gets the line of its
 * group.
 */
static FILE *begin_error(const struct context *context, const config_setting_t *setting,
                         const char *name)
{
    char path[PATH_BYTES];

    snprintf(path, sizeof(path), "%s%.64s", context->path, name);
    return diagnostic_begin(context->parse->errors, get_setting_location(context, setting), path);
}

static void end_error(const struct context *context)
{
    diagnostic_end(context->parse->errors);
}

static void record_origin(const struct context *context, struct origin origin, const char *name,
                          const config_setting_t *setting)
{
    const struct source_location location = get_setting_location(context, setting);
    char path[PATH_BYTES];

    snprintf(path, sizeof(path), "%s%s", context->path, name);
    origin.path = path;
    origin.file = location.file;
    origin.line = config_setting_is_root(setting) ? 0 : location.line;
    origin_set(context->parse->origins, &origin);
}

/*
 * Records where the value of `key` in the current group comes from. `setting` is the value in the
 * file, or the enclosing group if the key is omitted.
 */
static void record_value_origin(const struct context *context, const struct key *key,
                                enum origin_source source, const config_setting_t *setting)
{
    const void *field = (const char *)context->base + key->offset;

    record_origin(context, (struct origin){field, ORIGIN_VALUE, source, .key = key}, key->name,
                  setting);
}

static bool is_oversized_integer(const config_setting_t *setting)
{
    return config_setting_type(setting) == CONFIG_TYPE_STRING &&
           config_setting_get_string(setting)[0] == SETTINGS_SCAN_NUMBER_MARK;
}

/* Returns the value as written, without quotes. A group or list yields "a group" or "a list". */
static const char *get_setting_text(const config_setting_t *setting, char number[NUMBER_BYTES])
{
    switch (config_setting_type(setting)) {
    case CONFIG_TYPE_STRING:
        return config_setting_get_string(setting) + is_oversized_integer(setting);
    case CONFIG_TYPE_BOOL:
        return config_setting_get_bool(setting) ? "true" : "false";
    case CONFIG_TYPE_INT:
    case CONFIG_TYPE_INT64:
        snprintf(number, NUMBER_BYTES, "%lld", config_setting_get_int64(setting));
        return number;
    case CONFIG_TYPE_FLOAT:
        snprintf(number, NUMBER_BYTES, "%g", config_setting_get_float(setting));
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
    char number[NUMBER_BYTES];
    const char *text = get_setting_text(setting, number);

    fputs(needs_quotes ? "\"" : "", out);
    for (int i = 0; i < SHOWN_CHARS_MAX && text[i]; i++)
        fputc((unsigned char)text[i] < ' ' || text[i] == '\x7f' ? '?' : text[i], out);
    fputs(strlen(text) > SHOWN_CHARS_MAX ? "..." : "", out);
    fputs(needs_quotes ? "\"" : "", out);
}

static bool has_type_for_kind(const config_setting_t *setting, enum key_kind kind)
{
    const int type = config_setting_type(setting);

    if (kind == KEY_KIND_INT && type == CONFIG_TYPE_INT64)
        return true;
    if (kind == KEY_KIND_RANGE && type == CONFIG_TYPE_INT)
        return true;
    return type == libconfig_types[kind] && !is_oversized_integer(setting);
}

/* Suggests the correct syntax for what was probably intended. */
static void write_hint(const struct key *key, const config_setting_t *setting, FILE *out)
{
    const int type = config_setting_type(setting);
    int64_t duration_ns;

    if (key->kind == KEY_KIND_DURATION && type == CONFIG_TYPE_INT)
        fprintf(out, "; a duration has a unit, as in \"%d%s\"", config_setting_get_int(setting),
                key->max < INT64_C(60000000000) ? "ms" : "s");
    else if (key->kind == KEY_KIND_DURATION && type == CONFIG_TYPE_STRING &&
             duration_parse(config_setting_get_string(setting), &duration_ns) == -EINVAL)
        fputs("; units are ms, s, m and h", out);
    else if (key->arity != KEY_ARITY_ONE && key->kind != KEY_KIND_GROUPS &&
             type == CONFIG_TYPE_STRING && !config_setting_is_list(config_setting_parent(setting)))
        fputs("; a list has brackets, as in ( \"...\" )", out);
    else if (key->kind == KEY_KIND_GROUPS && type == CONFIG_TYPE_GROUP)
        fputs("; a list has brackets, as in ( { ... } )", out);
}

static void report_invalid_value(const struct context *context, const struct key *key,
                                 const config_setting_t *setting, const char *name)
{
    FILE *out = begin_error(context, setting, name);

    if (!key->secret) {
        fputs("is ", out);
        write_sanitized_value(setting, out);
    }
    fputs(key->secret ? "must be " : ", must be ", out);
    key_write_allowed(key, out);
    write_hint(key, setting, out);
    end_error(context);
}

static int read_group(const struct context *context);

static int read_members(const struct context *context, const struct key *key,
                        const config_setting_t *setting, void *base)
{
    char path[PATH_BYTES];
    const struct context member_context = {.parse = context->parse,
                                           .text = context->text,
                                           .root = context->root,
                                           .group = setting,
                                           .location_setting =
                                               setting ? setting : context->location_setting,
                                           .keys = key->members,
                                           .base = base,
                                           .path = path};

    snprintf(path, sizeof(path), "%s%s.", context->path, key->name);
    return read_group(&member_context);
}

/*
 * Allocates a list for `count` elements plus spare capacity for derived elements, and stores its
 * pointer in the key's field.
 */
static void *make_list(const struct context *context, const struct key *key, size_t count)
{
    void *list =
        arena_allocate(context->parse->arena, count + key->spare_capacity + 1, key->element_bytes);

    memcpy((char *)context->base + key->offset, &list, sizeof(list));
    return list;
}

/* Allocates an empty list, because a list of groups is never NULL. */
static int make_empty_list(const struct context *context, const struct key *key)
{
    return key->kind != KEY_KIND_GROUPS || make_list(context, key, 0) ? 0 : -ENOMEM;
}

static int read_groups(const struct context *context, const struct key *key,
                       const config_setting_t *setting)
{
    const size_t count = (size_t)config_setting_length(setting);
    char *list = make_list(context, key, count);

    if (!list)
        return -ENOMEM;
    for (size_t i = 0; i < count; i++) {
        const config_setting_t *element = config_setting_get_elem(setting, (unsigned)i);
        struct key element_key = *key;
        char name[PATH_BYTES];
        snprintf(name, sizeof(name), "%s[%zu]", key->name, i);
        element_key.name = name;
        void *base = list + i * key->element_bytes;
        record_origin(context, (struct origin){base, ORIGIN_GROUP, .key = key}, name, element);
        element_key.arity = KEY_ARITY_ONE;
        if (config_setting_type(element) != CONFIG_TYPE_GROUP)
            report_invalid_value(context, &element_key, element, name);
        else if (read_members(context, &element_key, element, base) < 0)
            return -ENOMEM;
    }
    key_set_count(key, count, context->base);
    return 0;
}

/* Appends `text` to a list. `element` gives its location in the file. */
static void add_element(const struct context *context, const struct key *key,
                        const config_setting_t *element, const char *name, const char *text)
{
    const size_t position = key_count(key, context->base);
    struct key element_key = *key;

    element_key.arity = KEY_ARITY_ONE;
    if (!key_has_space(key, strlen(text), context->base)) {
        fprintf(begin_error(context, element, name),
                "is too long, all texts of %s together have room for %zu characters", key->name,
                key->size_bytes);
        end_error(context);
    } else if (!key_append(key, text, context->base)) {
        report_invalid_value(context, &element_key, element, name);
    } else {
        const void *field = key_element(key, position, context->base);
        record_origin(context, (struct origin){field, ORIGIN_ELEMENT, .key = key}, name, element);
    }
}

/*
 * Parses an element such as { path = "/a"; local = true; }. The path goes into local_files if
 * `local` is true, otherwise into this list.
 */
static int read_path_entry(const struct context *context, const struct key *key,
                           const config_setting_t *element, const char *name)
{
    struct key group = {.name = name, .kind = KEY_KIND_GROUP, .members = key->group_form};
    struct key_path_entry *entry = arena_allocate(context->parse->arena, 1, sizeof(*entry));
    const struct key *list = key;

    if (!entry || read_members(context, &group, element, entry) < 0)
        return -ENOMEM;
    if (entry->path[0] == '\0')
        return 0; /* The error has already been reported. */
    if (entry->local) {
        list = key_find(context->keys, key->local_list_name);
        record_value_origin(context, list, ORIGIN_FILE, element);
    }
    add_element(context, list, element, name, entry->path);
    return 0;
}

static int read_element(const struct context *context, const struct key *key,
                        const config_setting_t *element, size_t position)
{
    struct key element_key = *key;
    char name[PATH_BYTES], number[NUMBER_BYTES];

    element_key.arity = KEY_ARITY_ONE;
    snprintf(name, sizeof(name), "%s[%zu]", key->name, position);
    if (key->group_form && config_setting_type(element) == CONFIG_TYPE_GROUP)
        return read_path_entry(context, key, element, name);
    if (!has_type_for_kind(element, key->kind))
        report_invalid_value(context, &element_key, element, name);
    else
        add_element(context, key, element, name, get_setting_text(element, number));
    return 0;
}

/* Parses a list of groups or values. A list that is too long is rejected as a whole. */
static int read_list(const struct context *context, const struct key *key,
                     const config_setting_t *setting)
{
    const size_t count = (size_t)config_setting_length(setting);
    const int type = config_setting_type(setting);

    if (key->allows_bare_value && type == CONFIG_TYPE_STRING && !is_oversized_integer(setting)) {
        record_value_origin(context, key, ORIGIN_FILE, setting);
        return read_element(context, key, setting, 0);
    }
    if (type != CONFIG_TYPE_LIST && type != CONFIG_TYPE_ARRAY) {
        report_invalid_value(context, key, setting, key->name);
        return make_empty_list(context, key);
    }
    if (count < key->count_min || count > key->count_max) {
        FILE *out = begin_error(context, setting, key->name);
        fprintf(out, "has %zu elements, must be ", count);
        key_write_allowed(key, out);
        end_error(context);
        return make_empty_list(context, key);
    }
    record_value_origin(context, key, ORIGIN_FILE, setting);
    if (key->kind == KEY_KIND_GROUPS)
        return read_groups(context, key, setting);
    for (size_t i = 0; i < count; i++)
        if (read_element(context, key, config_setting_get_elem(setting, (unsigned)i), i) < 0)
            return -ENOMEM;
    return 0;
}

static int read_setting(const struct context *context, const config_setting_t *setting,
                        const struct key *key)
{
    char number[NUMBER_BYTES];

    if (key->arity != KEY_ARITY_ONE)
        return read_list(context, key, setting);
    if (has_type_for_kind(setting, key->kind)) {
        if (key->kind == KEY_KIND_GROUP)
            return read_members(context, key, setting, (char *)context->base + key->offset);
        if (key_store(key, get_setting_text(setting, number), context->base)) {
            record_value_origin(context, key, ORIGIN_FILE, setting);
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
static int read_omitted_key(const struct context *context, const struct key *key)
{
    if (key->kind == KEY_KIND_GROUP)
        return read_members(context, key, NULL, (char *)context->base + key->offset);
    if (make_empty_list(context, key) < 0)
        return -ENOMEM;
    if (key->default_rule)
        return 0;
    if (!key->default_text) {
        FILE *out = begin_error(context, context->location_setting, key->name);
        fputs("is missing, must be ", out);
        key_write_allowed(key, out);
        end_error(context);
        return 0;
    }
    /* Storing a default cannot fail; a unit test verifies all defaults. */
    if (key->arity != KEY_ARITY_ONE && *key->default_text)
        (void)key_append(key, key->default_text, context->base);
    else if (key->arity == KEY_ARITY_ONE)
        (void)key_store(key, key->default_text, context->base);
    record_value_origin(context, key, ORIGIN_DEFAULT, context->location_setting);
    return 0;
}

static int read_present_keys(const struct context *context)
{
    for (int i = 0; context->group && i < config_setting_length(context->group); i++) {
        const config_setting_t *setting = config_setting_get_elem(context->group, (unsigned)i);
        const char *name = config_setting_name(setting);
        const struct key *key = key_find(context->keys, name);

        if (!key) {
            key_write_nearest(context->keys, context->root, name,
                              begin_error(context, setting, name));
            end_error(context);
        } else if (read_setting(context, setting, key) < 0) {
            return -ENOMEM;
        }
    }
    return 0;
}

static int read_group(const struct context *context)
{
    int result = read_present_keys(context);

    for (const struct key *key = context->keys; key->name && result == 0; key++)
        if (!context->group || !config_setting_get_member(context->group, key->name))
            result = read_omitted_key(context, key);
    return result;
}

/* Writes the line at which libconfig stopped, without its indentation. */
static void write_line(const struct settings_text *text, unsigned line, FILE *out)
{
    const char *p = text->bytes;

    for (; p && line > 1; line--) {
        p = strchr(p, '\n');
        p = p ? p + 1 : NULL;
    }
    if (!p)
        return;
    p += strspn(p, " \t");
    for (int shown_count = 0; *p && *p != '\n' && shown_count < SHOWN_CHARS_MAX; p++, shown_count++)
        fputc((unsigned char)*p < ' ' || *p == '\x7f' ? '?' : *p, out);
}

static int report_syntax_error(const struct settings_parse *parse, const struct settings_text *text,
                               const config_t *file)
{
    const struct source_location location =
        settings_text_location(text, (unsigned)config_error_line(file));

    FILE *out = diagnostic_begin(parse->errors, location, "");
    fprintf(out, "%s in: ", config_error_text(file));
    write_line(text, (unsigned)config_error_line(file), out);
    diagnostic_end(parse->errors);
    return -EINVAL;
}

int settings_parse_text(const struct settings_parse *parse, const struct settings_text *text,
                        const struct key *keys, void *base)
{
    struct context context = {
        .parse = parse, .text = text, .root = keys, .keys = keys, .base = base, .path = ""};
    config_t file;
    int result;

    config_init(&file);
    if (config_read_string(&file, text->bytes)) {
        context.group = context.location_setting = config_root_setting(&file);
        result = read_group(&context);
    } else {
        result = report_syntax_error(parse, text, &file);
    }
    config_destroy(&file);
    return result;
}
