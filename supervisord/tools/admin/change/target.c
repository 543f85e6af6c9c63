/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/change/target.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/strbuf.h"
#include "supervisord/distribution/yaml_edit.h"
#include "supervisord/settings/syntax/edit.h"
#include "supervisord/tools/admin/config/stage.h"

#define ATTEMPTS_MAX 5

static int parse_config(struct admin_target *target, struct err *err)
{
    const struct registry_params *params = &target->registry->params;
    struct settings_registry *registries = target->settings->registries;
    struct err cause;
    const int r = admin_stage_parse_registry(&target->change->files, params, &target->info, &cause);

    if (r < 0)
        return err_set(err, EINVAL, "%s: %s", params->config_path, cause.text);
    cluster_state_copy_marks(&registries[target->registry - registries], &target->info);
    return 0;
}

int admin_target_open(struct admin_change *change, const char *name, struct admin_target *target,
                      struct err *err)
{
    target->change = change;
    if (!admin_change_get(change, ADMIN_REGHA_CONF))
        return err_set(err, ENOENT, ADMIN_REGHA_CONF " does not exist: run `reghactl setup` first");
    const int r = admin_stage_parse(&change->files, change->call->out, &target->settings, err);
    if (r < 0)
        return r;
    for (size_t i = 0; i < target->settings->registry_count; i++) {
        target->registry = &target->settings->registries[i];
        if (!name || strcmp(target->registry->params.name, name) == 0)
            return parse_config(target, err);
    }
    if (name)
        return err_set(err, ENOENT, "regha.conf has no registry \"%s\"", name);
    return err_set(err, ENOENT, "regha.conf has no registry");
}

void admin_target_close(struct admin_target *target)
{
    settings_free(target->settings);
    target->settings = NULL;
    target->registry = NULL;
}

static int open_selected(const char *name, struct admin_target *target, struct err *err)
{
    struct admin_change *change = target->change;

    if (!name)
        name = admin_stage_find_default_registry(&change->files, change->settings);
    const int r = admin_target_open(change, name, target, err);
    if (r == 0 && !name && target->settings->registry_count > 1)
        return err_set(err, EINVAL,
                       "there are several registries: select one with --registry NAME");
    return r;
}

int admin_target_run(struct admin_call *call, const char *name, admin_target_handler *handler,
                     const void *argument, struct err *err)
{
    int r = -EAGAIN;

    for (int attempt = 0; r == -EAGAIN && attempt < ATTEMPTS_MAX; attempt++) {
        struct admin_target target = {.change = NULL};

        r = admin_change_begin(call, &target.change, err);
        if (r == 0)
            r = admin_change_check_confirmed(target.change, err);
        if (r == 0)
            r = open_selected(name, &target, err);
        if (r == 0) {
            target.change->needs_current_files = true;
            r = handler(&target, argument, err);
        }
        admin_target_close(&target);
        admin_change_free(target.change);
    }
    return r;
}

int admin_target_run_selected(struct admin_call *call, admin_target_handler *handler,
                              const void *argument, struct err *err)
{
    return admin_target_run(call, cli_line_get(call->line, "--registry"), handler, argument, err);
}

int admin_target_for_each(struct admin_change *change, admin_target_handler *handler,
                          const void *argument, struct err *err)
{
    int result = 0;

    for (size_t i = 0; change->settings && i < change->settings->registry_count; i++) {
        struct admin_target target = {.change = NULL};
        int r =
            admin_target_open(change, change->settings->registries[i].params.name, &target, err);

        if (r == 0)
            r = handler(&target, argument, err);
        admin_target_close(&target);
        if (r < 0)
            return r;
        result = r > result ? r : result;
    }
    return result;
}

int admin_target_copy_file(const struct admin_target *target, const char *path, char **ret_text,
                           struct err *err)
{
    const struct admin_file *file = path[0] != '\0' ? admin_change_get(target->change, path) : NULL;

    /* The registry accepts a byte order mark only in config.yml. */
    const bool is_yaml = strcmp(path, target->registry->params.config_path) == 0;
    *ret_text = file ? strdup(file->data + (is_yaml ? 0 : string_bom_bytes(file->data))) : NULL;
    return file && !*ret_text ? err_set(err, ENOMEM, "out of memory") : 0;
}

int admin_target_put_file(const struct admin_target *target, const char *path, const char *text,
                          enum admin_access access, struct err *err)
{
    const struct admin_file *file = admin_change_get(target->change, path);

    if (file && file->length == strlen(text) && strcmp(file->data, text) == 0)
        return 0;
    const int r = admin_change_put(target->change, path, text, access, err);
    return r < 0 ? r : 1;
}

int admin_target_set_keys(struct admin_target *target, const struct admin_target_key *keys,
                          struct err *err)
{
    const char *path = target->registry->params.config_path;
    char *yaml;
    int r = admin_target_copy_file(target, path, &yaml, err);

    if (r == 0 && !yaml)
        return err_set(err, ENOENT, "%s cannot be read", path);
    for (; r >= 0 && keys->path; keys++)
        if (!keys->value)
            r = yaml_edit_remove(&yaml, keys->path, err);
        else
            r = keys->is_yaml ? yaml_edit_set(&yaml, keys->path, keys->value, err)
                              : yaml_edit_set_string(&yaml, keys->path, keys->value, err);
    if (r >= 0)
        r = admin_target_put_file(target, path, yaml, ADMIN_ACCESS_REGISTRY, err);
    free(yaml);
    return r < 0 || parse_config(target, err) < 0 ? -EINVAL : r;
}

typedef int edit_function(char **text, const char *path, const char *value, struct err *err);

static int edit_key(const struct admin_target *target, edit_function *edit, const char *name,
                    const char *value, struct err *err)
{
    CLEANUP(cleanup_free_string) char *text = NULL;
    char path[64];
    const char *file =
        admin_stage_find_entry_file(&target->change->files, target->settings, target->registry);
    int r = admin_target_copy_file(target, file, &text, err);

    snprintf(path, sizeof(path), "registries[%td].%s",
             target->registry - target->settings->registries, name);
    if (r == 0)
        r = edit(&text, path, value, err);
    return r < 0 ? r : admin_change_put(target->change, file, text, ADMIN_ACCESS_PUBLIC, err);
}

static int remove_key(char **text, const char *path, const char *value, struct err *err)
{
    (void)value;
    return settings_edit_remove(text, path, err);
}

int admin_target_set_conf_string(const struct admin_target *target, const char *key,
                                 const char *value, struct err *err)
{
    return edit_key(target, settings_edit_set_string, key, value, err);
}

int admin_target_set_conf(const struct admin_target *target, const char *key, const char *value,
                          struct err *err)
{
    return edit_key(target, value ? settings_edit_set : remove_key, key, value, err);
}

int admin_target_append_conf(const struct admin_target *target, const char *key, const char *value,
                             struct err *err)
{
    return edit_key(target, settings_edit_append, key, value, err);
}

const char *admin_target_format_path(const struct admin_target *target, const char *file_name,
                                     char path[PATH_MAX])
{
    const struct registry_params *params = &target->registry->params;
    const bool is_first = target->registry == target->settings->registries;
    const char *slash = strrchr(params->config_path, '/');

    snprintf(path, PATH_MAX, "%.*s/%s%s%s", slash ? (int)(slash - params->config_path) : 0,
             params->config_path, is_first ? "" : params->name, is_first ? "" : "-", file_name);
    return path;
}
