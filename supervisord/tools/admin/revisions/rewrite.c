/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/revisions/rewrite.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/strbuf.h"
#include "supervisord/distribution/yaml_edit.h"
#include "supervisord/settings/syntax/edit.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/revisions/flatten.h"

typedef int editor(char **text, const char *path, const char *value, struct err *err);

struct edit {
    editor *run;
    const char *path;
    const char *value; /* NULL removes the setting. */
};

static int set_or_remove(char **text, const char *path, const char *value, struct err *err)
{
    return value ? settings_edit_set(text, path, value, err)
                 : settings_edit_remove(text, path, err);
}

static int edit_file(struct admin_change *change, const char *path, struct edit edit,
                     struct err *err)
{
    const struct admin_file *file = admin_change_get(change, path);

    if (!file)
        return err_set(err, ENOENT, "%s is not in the shared configuration", path);
    CLEANUP(cleanup_free_string) char *text = strdup(file->data);
    if (!text)
        return err_set(err, ENOMEM, "out of memory");
    const int r = edit.run(&text, edit.path, edit.value, err);
    /* An existing file keeps its owner and mode. */
    return r > 0 ? admin_change_put(change, path, text, ADMIN_ACCESS_PUBLIC, err) : r;
}

static bool has_top_level_setting(const struct admin_file *file, const char *path)
{
    CLEANUP(cleanup_free_string) char *name = strndup(path, strcspn(path, ".["));
    char *copy = strdup(file->data);
    struct err ignored_err;

    const bool has_setting = name && copy && settings_edit_remove(&copy, name, &ignored_err) > 0;
    free(copy);
    return has_setting;
}

static int edit_regha_conf(struct admin_change *change, struct edit edit, struct err *err)
{
    const int r = edit_file(change, ADMIN_REGHA_CONF, edit, err);

    if (r != -ENOTSUP)
        return r;
    ADMIN_SNAPSHOT_FOR_EACH (file, &change->base)
        if (admin_flatten_is_included(&change->base, file->path) &&
            has_top_level_setting(file, edit.path))
            return edit_file(change, file->path, edit, err);
    return edit.value ? r : 0; /* The section may be gone already. The final check decides. */
}

/* Probes are selected by name, because a restore adds and removes them. `rest` is "" or ".KEY". */
static int set_in_probe(struct admin_change *change, const char *name, const char *rest,
                        const char *value, struct err *err)
{
    char text[2 * ADMIN_VALUES_KEY_BYTES];

    if (value && rest[0] == '\0') {
        snprintf(text, sizeof(text), "{ name = \"%s\"; }", name);
        return edit_regha_conf(change, (struct edit){settings_edit_append, "probes", text}, err);
    }
    snprintf(text, sizeof(text), "probes[name=%s]%s", name, rest);
    return edit_regha_conf(change, (struct edit){set_or_remove, text, value}, err);
}

static int find_element(const struct settings *settings, const char *list, const char *name)
{
    const char *other;

    for (size_t i = 0; (other = admin_flatten_get_element_name(settings, list, i)); i++)
        if (strcmp(other, name) == 0)
            return (int)i;
    return -ENOENT;
}

/* Splits `key` in place. */
static int set_value(struct admin_change *change, char *key, const char *value, struct err *err)
{
    char path[2 * ADMIN_VALUES_KEY_BYTES], *rest = key;
    const char *list = strsep(&rest, "[");
    const char *name = strsep(&rest, "]");

    if (!rest)
        return edit_regha_conf(change, (struct edit){set_or_remove, key, value}, err);
    if (strcmp(list, "probes") == 0)
        return set_in_probe(change, name, rest, value, err);
    const int index = find_element(change->settings, list, name);
    if (index < 0 || rest[0] != '.')
        return err_set(err, ENOENT, "%s has no element %s", list, name);
    if (strcmp(list, ADMIN_VALUES_YAML_LIST) == 0)
        return edit_file(change, change->settings->registries[index].params.config_path,
                         (struct edit){yaml_edit_set, rest + 1, value}, err);
    snprintf(path, sizeof(path), "%s[%d]%s", list, index, rest);
    return edit_regha_conf(change, (struct edit){set_or_remove, path, value}, err);
}

static int edit_all(struct admin_change *change, const struct admin_plan *plan, struct err *err)
{
    ADMIN_VALUES_FOR_EACH_DIFFERENCE (difference, plan->current, plan->wanted) {
        char key[ADMIN_VALUES_KEY_BYTES];

        if (!admin_plan_restores(plan, difference.key))
            continue;
        if (strbuf_format_exact(key, sizeof(key), "%s", difference.key) < 0)
            return err_set(err, ENAMETOOLONG, "the key %s is too long", difference.key);
        if (!difference.to)
            key[admin_plan_measure_removal(plan, key)] = '\0';
        const int r = set_value(change, key, difference.to, err);
        if (r < 0)
            return r;
    }
    return 0;
}

int admin_rewrite_files(struct admin_change *change, const struct admin_plan *plan,
                        struct settings **ret_settings, struct err *err)
{
    struct admin_plan remainder = *plan;
    int r = edit_all(change, plan, err);

    if (r == 0)
        r = admin_stage_parse(&change->files, change->call->out, ret_settings, err);
    if (r == 0 && plan->promoted_registry)
        r = admin_flatten_files_with_secrets(&change->files, *ret_settings, change->arena,
                                             &remainder.current, err);
    else if (r == 0)
        r = admin_flatten_files(&change->files, *ret_settings, change->arena, &remainder.current,
                                err);
    if (r < 0)
        return r;
    const char *key = admin_plan_find_change(&remainder);
    return key ? err_set(err, ENOTSUP,
                         "cannot edit %s: the setting may be in a file that is read with @include",
                         key)
               : 0;
}
