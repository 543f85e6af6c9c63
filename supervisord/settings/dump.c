/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/dump.h"

#include <string.h>

#include "supervisord/settings/keys.h"
#include "supervisord/settings/syntax/origin.h"

#define INDENT_WIDTH 4

struct dump_writer {
    const struct settings *settings;
    FILE *out;
    int depth;
};

static void write_indent(const struct dump_writer *dump)
{
    fprintf(dump->out, "%*s", dump->depth * INDENT_WIDTH, "");
}

static void write_origin(const struct dump_writer *dump, const struct value_origin *origin)
{
    switch (origin->source) {
    case ORIGIN_CONFIG_FILE:
        fprintf(dump->out, " # %s:%u\n", origin->file, origin->line);
        break;
    case ORIGIN_FIXED_DEFAULT:
        fputs(" # default\n", dump->out);
        break;
    case ORIGIN_COMPUTED_DEFAULT:
        fprintf(dump->out, " # derived from %s\n", origin->derived_from);
        break;
    }
}

static void write_list(const struct dump_writer *dump, const struct config_key *key,
                       const void *base)
{
    const size_t count = key_list_length(key, base);

    fputs("(", dump->out);
    for (size_t i = 0; i < count; i++) {
        fputs(i > 0 ? ", " : " ", dump->out);
        key_write_value(key, key_list_element(key, i, base), dump->out);
    }
    fputs(count > 0 ? " )" : ")", dump->out);
}

/*
 * Writes one configuration key with its value and origin. For an unset key, writes a comment that
 * describes its default.
 */
static void write_value(const struct dump_writer *dump, const struct config_key *key,
                        const void *base)
{
    const void *field = (const char *)base + key->offset;
    const struct value_origin *origin =
        origin_find(dump->settings->origins, field, ORIGIN_KIND_VALUE);

    if (!origin && key->omit_if_unset)
        return;
    write_indent(dump);
    if (!origin) {
        fprintf(dump->out, "# %s is not set: %s\n", key->name,
                key->default_description ? key->default_description : "unknown here");
        return;
    }
    /* A masked secret is commented out, because the mask would be read back as a wrong value. */
    fprintf(dump->out, "%s%s = ", key->is_secret ? "# " : "", key->name);
    if (key->arity == KEY_ARITY_SINGLE_VALUE)
        key_write_value(key, field, dump->out);
    else
        write_list(dump, key, base);
    fputs(";", dump->out);
    write_origin(dump, origin);
}

static void write_group(struct dump_writer *dump, const struct config_key *keys, const void *base);

/*
 * Writes the environment variables that regha itself sets for the registry. They are written as
 * comments, because they have no configuration key. The secret is masked.
 */
static void write_generated_environment(struct dump_writer *dump,
                                        const struct settings_registry *registry)
{
    if (registry->has_generated_secret) {
        write_indent(dump);
        fputs("# REGISTRY_HTTP_SECRET: (derived from the cluster key)\n", dump->out);
    }
    if (registry->redirects_disabled) {
        write_indent(dump);
        fputs("# REGISTRY_STORAGE_REDIRECT_DISABLE=true: (no client can follow to its storage)\n",
              dump->out);
    }
}

static void write_group_list(struct dump_writer *dump, const struct config_key *key,
                             const void *base)
{
    const size_t count = key_list_length(key, base);

    fprintf(dump->out, "%s = (\n", key->name);
    dump->depth++;
    for (size_t i = 0; i < count; i++) {
        const void *element = key_list_element(key, i, base);
        const struct value_origin *origin =
            origin_find(dump->settings->origins, element, ORIGIN_KIND_GROUP);
        write_indent(dump);
        fputs("{", dump->out);
        if (origin && origin->source == ORIGIN_COMPUTED_DEFAULT)
            write_origin(dump, origin);
        else
            fputs("\n", dump->out);
        dump->depth++;
        write_group(dump, key->members, element);
        if (strcmp(key->name, "registries") == 0)
            write_generated_environment(dump, element);
        dump->depth--;
        write_indent(dump);
        fputs(i + 1 < count ? "},\n" : "}\n", dump->out);
    }
    dump->depth--;
    write_indent(dump);
    fputs(");\n", dump->out);
}

static void write_group_member(struct dump_writer *dump, const struct config_key *key,
                               const void *base)
{
    if (key->kind == KEY_KIND_GROUP_LIST && key->omit_if_unset && key_list_length(key, base) == 0)
        return;
    if (key->kind == KEY_KIND_GROUP_LIST) {
        write_indent(dump);
        write_group_list(dump, key, base);
    } else if (key->kind == KEY_KIND_GROUP) {
        write_indent(dump);
        fprintf(dump->out, "%s = {\n", key->name);
        dump->depth++;
        write_group(dump, key->members, (const char *)base + key->offset);
        dump->depth--;
        write_indent(dump);
        fputs("};\n", dump->out);
    } else {
        write_value(dump, key, base);
    }
}

static void write_group(struct dump_writer *dump, const struct config_key *keys, const void *base)
{
    for (const struct config_key *key = keys; key->name; key++)
        write_group_member(dump, key, base);
}

static void write_header(const struct settings *settings, FILE *out)
{
    if (settings->self_index == SETTINGS_NO_NODE)
        fputs("# The effective configuration; this host is none of its nodes.\n", out);
    else
        fprintf(out, "# The effective configuration on %s.\n",
                settings->nodes[settings->self_index].name);
    for (size_t i = 0; i < settings->registry_count; i++)
        if (!settings->registries[i].is_config_parsed)
            fprintf(out, "# %s has not been read: what is derived from it is missing.\n",
                    settings->registries[i].params.config_path);
}

void dump_write(const struct settings *settings, FILE *out)
{
    struct dump_writer dump = {.settings = settings, .out = out};

    write_header(settings, out);
    write_group(&dump, settings_keys_get_root_table(), settings);
}
