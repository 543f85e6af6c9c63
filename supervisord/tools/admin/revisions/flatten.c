/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/revisions/flatten.h"

#include <errno.h>
#include <libconfig.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/fnv.h"
#include "base/strbuf.h"
#include "supervisord/distribution/yaml_copy.h"
#include "supervisord/tools/admin/config/disk.h"
#include "supervisord/tools/admin/revisions/rule.h"
#include "supervisord/world/redact.h"

struct writer {
    const struct settings *settings;
    FILE *out;
    bool includes_secrets, has_failed;
};

const char *admin_flatten_get_element_name(const struct settings *settings, const char *list,
                                           size_t index)
{
    if (strcmp(list, "registries") == 0 || strcmp(list, ADMIN_VALUES_YAML_LIST) == 0)
        return index < settings->registry_count ? settings->registries[index].params.name : NULL;
    if (strcmp(list, "virtual_routers") == 0)
        return index < settings->router_count ? settings->routers[index].params.name : NULL;
    if (strcmp(list, "probes") == 0)
        return index < settings->probe_count ? settings->probes[index].name : NULL;
    return NULL;
}

static bool has_include(const char *text, const char *relative_path)
{
    while ((text = strstr(text, "@include"))) {
        text += strlen("@include");
        text += strspn(text, " \t\"");
        if (string_has_prefix(text, ADMIN_REGHA_DIR "/"))
            text += strlen(ADMIN_REGHA_DIR "/");
        if (string_has_prefix(text, relative_path) && text[strlen(relative_path)] == '"')
            return true;
    }
    return false;
}

bool admin_flatten_is_included(const struct admin_snapshot *files, const char *path)
{
    if (!admin_snapshot_is_below(path, ADMIN_REGHA_DIR))
        return false;
    ADMIN_SNAPSHOT_FOR_EACH (file, files)
        if (has_include(file->data, path + strlen(ADMIN_REGHA_DIR "/")))
            return true;
    return false;
}

static void add_entry(struct writer *writer, const char *key, const char *value)
{
    fwrite(key, 1, strlen(key) + 1, writer->out);
    fwrite(value, 1, strlen(value) + 1, writer->out);
}

/* The checksum shows a change, but is too short to confirm a guessed secret. */
static void add_withheld(struct writer *writer, const char *key, const char *data, size_t length)
{
    const uint32_t hash = fnv32_add(FNV32_INIT, data, length);
    char value[16];

    snprintf(value, sizeof(value), ADMIN_VALUES_WITHHELD_PREFIX "%04x",
             writer->includes_secrets ? hash : (hash >> 16) ^ (hash & 0xffff));
    add_entry(writer, key, value);
}

static bool may_be_secret(const char *key, const char *value)
{
    const enum admin_rule rule = admin_rule_find(key);
    CLEANUP(cleanup_free_string) char *redacted = redact_copy(value);

    /* A pattern such as "*-auth" looks like an option with a secret. */
    if (rule == ADMIN_RULE_RESTORE && strstr(key, "].gc."))
        return false;
    if (rule == ADMIN_RULE_NONE || rule == ADMIN_RULE_SECRET || !redacted ||
        strcmp(redacted, value) != 0)
        return true;
    if (!string_has_prefix(key, ADMIN_VALUES_YAML_LIST))
        return false;
    const char *name = strrchr(key, '.');
    return redact_is_secret_name(name, strlen(name));
}

static void add_value(struct writer *writer, const char *key, const char *value)
{
    if (!value)
        writer->has_failed = true;
    else if (!writer->includes_secrets && may_be_secret(key, value))
        add_withheld(writer, key, value, strlen(value));
    else
        add_entry(writer, key, value);
}

/* regha.conf. */

static void print_string(const char *string, FILE *out)
{
    fputc('"', out);
    for (; *string != '\0'; string++) {
        if ((unsigned char)*string < ' ')
            fprintf(out, "\\x%02x", (unsigned)*string);
        else
            fprintf(out, "%s%c", strchr("\"\\", *string) ? "\\" : "", *string);
    }
    fputc('"', out);
}

static void print_setting(const config_setting_t *setting, FILE *out)
{
    const config_setting_t *member;

    if (config_setting_is_group(setting)) {
        fputc('{', out);
        for (unsigned i = 0; (member = config_setting_get_elem(setting, i)); i++) {
            fprintf(out, " %s = ", config_setting_name(member));
            print_setting(member, out);
            fputc(';', out);
        }
        fputs(" }", out);
    } else if (config_setting_is_aggregate(setting)) {
        fputc('(', out);
        for (unsigned i = 0; (member = config_setting_get_elem(setting, i)); i++) {
            fputs(i > 0 ? ", " : " ", out);
            print_setting(member, out);
        }
        fputs(" )", out);
    } else if (config_setting_type(setting) == CONFIG_TYPE_STRING) {
        print_string(config_setting_get_string(setting), out);
    } else if (config_setting_type(setting) == CONFIG_TYPE_BOOL) {
        fputs(config_setting_get_bool(setting) ? "true" : "false", out);
    } else {
        fprintf(out, "%lld", config_setting_get_int64(setting));
    }
}

static void add_whole_setting(struct writer *writer, const char *key,
                              const config_setting_t *setting)
{
    CLEANUP(cleanup_free_string) char *value = NULL;
    size_t length;
    FILE *out = open_memstream(&value, &length);

    if (out)
        print_setting(setting, out);
    add_value(writer, key, out && fclose(out) == 0 ? value : NULL);
}

static void add_setting(struct writer *writer, const char *key, const config_setting_t *setting)
{
    const config_setting_t *member;
    char path[ADMIN_VALUES_KEY_BYTES];

    if (config_setting_is_group(setting)) {
        for (unsigned i = 0; (member = config_setting_get_elem(setting, i)); i++) {
            writer->has_failed |=
                strbuf_format_exact(path, sizeof(path), "%s%s%s", key, key[0] != '\0' ? "." : "",
                                    config_setting_name(member)) < 0;
            add_setting(writer, path, member);
        }
    } else if (admin_flatten_get_element_name(writer->settings, key, 0)) {
        for (unsigned i = 0; (member = config_setting_get_elem(setting, i)); i++) {
            const char *name = admin_flatten_get_element_name(writer->settings, key, i);

            writer->has_failed |=
                strbuf_format_exact(path, sizeof(path), "%s[%s]", key, name ? name : "") < 0;
            add_entry(writer, path, ADMIN_VALUES_ELEMENT);
            add_setting(writer, path, member);
        }
    } else if (admin_rule_find(key) !=
               ADMIN_RULE_NONE) { /* Otherwise it is a list without elements. */
        add_whole_setting(writer, key, setting);
    }
}

static void add_regha_conf(struct writer *writer)
{
    config_t config;

    config_init(&config);
    if (config_read_string(&config, writer->settings->text))
        add_setting(writer, "", config_root_setting(&config));
    else
        writer->has_failed = true;
    config_destroy(&config);
}

/* config.yml. */

struct section {
    struct writer *writer;
    const char *key;
    const struct yaml_tree_node *map;
};

static void add_yaml_item(void *owner, const struct yaml_tree_item *item)
{
    const struct section *section = owner;
    const char *name = item->key->text;
    char key[ADMIN_VALUES_KEY_BYTES];

    if (yaml_tree_find(section->map, name) != item->value || yaml_tree_is_null(item->value))
        return;
    strbuf_format_message(key, sizeof(key), "%s.%s", section->key, name);
    const bool is_editable =
        yaml_copy_is_plain_key(name) && strlen(section->key) + 1 + strlen(name) < sizeof(key);
    if (is_editable && item->value->kind == YAML_TREE_MAP) {
        yaml_tree_for_each(item->value, add_yaml_item,
                           &(struct section){section->writer, key, item->value});
        return;
    }
    CLEANUP(cleanup_free_string) char *value = yaml_copy_format_value(item->value);
    if (value && !is_editable)
        add_withheld(section->writer, key, value, strlen(value));
    else
        add_value(section->writer, key, value);
}

static void add_registry_config(struct writer *writer, const char *name,
                                const struct admin_file *file, struct arena *arena)
{
    const struct yaml_tree_node *root;
    char key[ADMIN_VALUES_KEY_BYTES];
    struct err ignored_err;

    /* Without its element, the file is never restored. */
    if (!file || yaml_tree_parse(file->data, file->length, arena, &root, &ignored_err) < 0 ||
        !root || root->kind != YAML_TREE_MAP)
        return;
    snprintf(key, sizeof(key), ADMIN_VALUES_YAML_LIST "[%s]", name);
    add_entry(writer, key, ADMIN_VALUES_ELEMENT);
    yaml_tree_for_each(root, add_yaml_item, &(struct section){writer, key, root});
}

static int flatten(struct writer writer, const struct admin_snapshot *files, struct arena *arena,
                   struct admin_values *ret_values, struct err *err)
{
    const struct settings *settings = writer.settings;
    CLEANUP(cleanup_free_string) char *bytes = NULL;
    size_t length;

    writer.out = open_memstream(&bytes, &length);
    if (!writer.out)
        return err_set(err, ENOMEM, "out of memory");
    add_regha_conf(&writer);
    for (size_t i = 0; i < settings->registry_count; i++) {
        const struct registry_params *params = &settings->registries[i].params;

        add_registry_config(&writer, params->name, admin_snapshot_find(files, params->config_path),
                            arena);
    }
    ADMIN_SNAPSHOT_FOR_EACH (file, files)
        if (file->path[0] == '/' && !admin_disk_is_config_file(settings, file->path) &&
            !admin_flatten_is_included(files, file->path))
            add_withheld(&writer, file->path, file->data, file->length);
    char *copy = fclose(writer.out) == 0 ? arena_allocate(arena, 1, length + 1) : NULL;
    if (!copy || writer.has_failed)
        return err_set(err, ENOMEM, "out of memory");
    *ret_values = (struct admin_values){memcpy(copy, bytes, length), length};
    return 0;
}

int admin_flatten_files(const struct admin_snapshot *files, const struct settings *settings,
                        struct arena *arena, struct admin_values *ret_values, struct err *err)
{
    return flatten((struct writer){.settings = settings}, files, arena, ret_values, err);
}

int admin_flatten_files_with_secrets(const struct admin_snapshot *files,
                                     const struct settings *settings, struct arena *arena,
                                     struct admin_values *ret_values, struct err *err)
{
    return flatten((struct writer){.settings = settings, .includes_secrets = true}, files, arena,
                   ret_values, err);
}
