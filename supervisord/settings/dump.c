/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/dump.h"

#include <string.h>

#include "supervisord/settings/keys.h"
#include "supervisord/settings/syntax/value_origin.h"

#define INDENT_WIDTH 4

struct dump_writer {
    const struct settings *settings;
    FILE *out;
    int depth;
};

static void write_indent(const struct dump_writer *writer)
{
    fprintf(writer->out, "%*s", writer->depth * INDENT_WIDTH, "");
}

static void write_origin_comment(const struct dump_writer *writer,
                                 const struct value_origin *origin)
{
    switch (origin->source) {
    case VALUE_ORIGIN_CONFIG_FILE:
        fprintf(writer->out, " # %s:%u\n", origin->file, origin->line);
        break;
    case VALUE_ORIGIN_FIXED_DEFAULT:
        fputs(" # default\n", writer->out);
        break;
    case VALUE_ORIGIN_COMPUTED_DEFAULT:
        fprintf(writer->out, " # derived from %s\n", origin->computed_from);
        break;
    }
}

static void write_list(const struct dump_writer *writer, const struct config_key *key,
                       const void *parent_struct)
{
    const size_t count = config_key_list_length(key, parent_struct);

    fputs("(", writer->out);
    for (size_t i = 0; i < count; i++) {
        fputs(i > 0 ? ", " : " ", writer->out);
        config_key_write_value(key, config_key_list_element(key, i, parent_struct), writer->out);
    }
    fputs(count > 0 ? " )" : ")", writer->out);
}

/* As an explicit value, such a guess would make the router's VRID a duplicate. */
static bool is_missing_interface(const struct settings *settings, const void *field)
{
    for (size_t i = 0; i < settings->router_count; i++)
        if (field == settings->routers[i].params.interface)
            return settings->routers[i].interface_missing;
    return false;
}

/*
 * Writes one configuration key with its value and origin. For an unset key, writes a comment that
 * describes its default.
 */
static void write_value(const struct dump_writer *writer, const struct config_key *key,
                        const void *parent_struct)
{
    const void *field = (const char *)parent_struct + key->offset;
    const struct value_origin *origin =
        value_origin_find(writer->settings->origins, field, VALUE_ORIGIN_OF_FIELD);

    if (!origin && key->omit_if_unset)
        return;
    write_indent(writer);
    if (!origin) {
        fprintf(writer->out, "# %s is not set: %s\n", key->name,
                key->default_description ? key->default_description : "unknown on this host");
        return;
    }
    /* A masked secret is commented out, because the mask would be read back as a wrong value. */
    const bool is_comment = key->is_secret || is_missing_interface(writer->settings, field);
    fprintf(writer->out, "%s%s = ", is_comment ? "# " : "", key->name);
    if (key->arity == CONFIG_KEY_ARITY_SINGLE_VALUE)
        config_key_write_value(key, field, writer->out);
    else
        write_list(writer, key, parent_struct);
    fputs(";", writer->out);
    write_origin_comment(writer, origin);
}

static void write_group(struct dump_writer *writer, const struct config_key *keys,
                        const void *parent_struct);

/*
 * Writes the environment variables that regha itself sets for the registry. They are written as
 * comments, because they have no configuration key. The secret is masked.
 */
static void write_generated_environment(struct dump_writer *writer,
                                        const struct settings_registry *registry)
{
    if (registry->has_generated_secret) {
        write_indent(writer);
        fputs("# REGISTRY_HTTP_SECRET: (derived from the cluster key)\n", writer->out);
    }
    if (registry->redirects_disabled) {
        write_indent(writer);
        fputs("# REGISTRY_STORAGE_REDIRECT_DISABLE=true: (clients cannot reach the storage)\n",
              writer->out);
    }
}

static void write_group_list(struct dump_writer *writer, const struct config_key *key,
                             const void *parent_struct)
{
    const size_t count = config_key_list_length(key, parent_struct);

    fprintf(writer->out, "%s = (\n", key->name);
    writer->depth++;
    for (size_t i = 0; i < count; i++) {
        const void *element = config_key_list_element(key, i, parent_struct);
        const struct value_origin *origin =
            value_origin_find(writer->settings->origins, element, VALUE_ORIGIN_OF_GROUP);
        write_indent(writer);
        fputs("{", writer->out);
        if (origin && origin->source == VALUE_ORIGIN_COMPUTED_DEFAULT)
            write_origin_comment(writer, origin);
        else
            fputs("\n", writer->out);
        writer->depth++;
        write_group(writer, key->members, element);
        if (strcmp(key->name, "registries") == 0)
            write_generated_environment(writer, element);
        writer->depth--;
        write_indent(writer);
        fputs(i + 1 < count ? "},\n" : "}\n", writer->out);
    }
    writer->depth--;
    write_indent(writer);
    fputs(");\n", writer->out);
}

static bool is_any_member_set(const struct dump_writer *writer, const struct config_key *keys,
                              const char *group)
{
    for (const struct config_key *key = keys; key->name; key++)
        if (value_origin_is_set_in_file(writer->settings->origins, group + key->offset))
            return true;
    return false;
}

static void write_group_member(struct dump_writer *writer, const struct config_key *key,
                               const void *parent_struct)
{
    if (key->kind == CONFIG_KEY_KIND_GROUP_LIST && key->omit_if_unset &&
        config_key_list_length(key, parent_struct) == 0)
        return;
    if (key->kind == CONFIG_KEY_KIND_GROUP && key->omit_if_unset &&
        !is_any_member_set(writer, key->members, (const char *)parent_struct + key->offset))
        return;
    if (key->kind == CONFIG_KEY_KIND_GROUP_LIST) {
        write_indent(writer);
        write_group_list(writer, key, parent_struct);
    } else if (key->kind == CONFIG_KEY_KIND_GROUP) {
        write_indent(writer);
        fprintf(writer->out, "%s = {\n", key->name);
        writer->depth++;
        write_group(writer, key->members, (const char *)parent_struct + key->offset);
        writer->depth--;
        write_indent(writer);
        fputs("};\n", writer->out);
    } else {
        write_value(writer, key, parent_struct);
    }
}

static void write_group(struct dump_writer *writer, const struct config_key *keys,
                        const void *parent_struct)
{
    for (const struct config_key *key = keys; key->name; key++)
        write_group_member(writer, key, parent_struct);
}

static void write_header(const struct settings *settings, FILE *out)
{
    if (settings->self_index == SETTINGS_NO_NODE)
        fputs("# The effective configuration. This host is not one of the nodes.\n", out);
    else
        fprintf(out, "# The effective configuration on %s.\n",
                settings->nodes[settings->self_index].name);
    for (size_t i = 0; i < settings->registry_count; i++)
        if (!settings->registries[i].is_config_parsed)
            fprintf(out, "# %s has not been read, so the settings derived from it are missing.\n",
                    settings->registries[i].params.config_path);
}

void dump_write_effective_config(const struct settings *settings, FILE *out)
{
    struct dump_writer writer = {.settings = settings, .out = out};

    write_header(settings, out);
    write_group(&writer, settings_keys_get_root_table(), settings);
}
