/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/migration/config.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "supervisord/distribution/yaml_edit.h"
#include "supervisord/settings/derive/safety.h"
#include "supervisord/settings/syntax/edit.h"
#include "supervisord/settings/syntax/value_origin.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/registry/program.h"

struct conversion {
    struct admin_snapshot *files;
    struct arena *arena;
    const struct settings *settings; /* Parsed from the files before the first edit. */
    const struct settings_registry *registry;
    struct err *err;
};

typedef int editor(char **text, const char *key, const char *value, struct err *err);

static int edit_file(const struct conversion *conversion, const char *path, editor *edit,
                     const char *key, const char *value)
{
    struct admin_file file = *admin_snapshot_find(conversion->files, path);
    CLEANUP(cleanup_free_string) char *text = strdup(file.data);

    if (!text)
        return err_set(conversion->err, ENOMEM, "out of memory");
    const int r = edit(&text, key, value, conversion->err);
    if (r < 0)
        return r;
    file.data = text;
    file.length = strlen(text);
    return admin_snapshot_put(conversion->files, conversion->arena, &file, conversion->err);
}

static int set_key(const struct conversion *conversion, const char *name, const char *value)
{
    char key[64];

    snprintf(key, sizeof(key), "registries[%td].%s",
             conversion->registry - conversion->settings->registries, name);
    const char *path =
        admin_stage_find_entry_file(conversion->files, conversion->settings, conversion->registry);
    return edit_file(conversion, path, settings_edit_set, key, value);
}

static bool is_set(const struct conversion *conversion, const void *field)
{
    return value_origin_is_set_in_file(conversion->settings->origins, field);
}

static int name_program(const struct conversion *conversion, const char *program)
{
    if (is_set(conversion, conversion->registry->params.argv))
        return 0;
    const int r =
        set_key(conversion, "command", admin_registry_program_format_command(program).text);
    /* An entry that only an @include inside the list provides has no key path. It keeps the default. */
    return r == -ENOTSUP || r == -ENOENT ? 0 : r;
}

static int name_default_program(const struct conversion *conversion)
{
    return name_program(conversion, conversion->registry->params.argv);
}

/* Only its comment distinguishes the line of an early setup from a deliberate 30s. */
static int lengthen_drain_timeout(const struct conversion *conversion)
{
    static const char *const lines[] = {
        "draintimeout: 30s # time to finish requests in flight when the registry stops",
        "draintimeout: 30s # what has begun is finished when the address moves",
    };
    const char *path = conversion->registry->params.config_path;

    for (size_t i = 0; i < ARRAY_SIZE(lines); i++)
        if (strstr(admin_snapshot_find(conversion->files, path)->data, lines[i]))
            return edit_file(conversion, path, yaml_edit_set, "http.draintimeout", "1h");
    return 0;
}

static int convert_registry(const struct conversion *conversion)
{
    const struct settings_registry *registry = conversion->registry;
    struct registry_config_info info;
    struct err ignored_err;
    int r = name_program(conversion, admin_registry_program_find(2));

    /* The validation reports a config.yml that is missing or invalid. */
    if (r < 0 || !admin_snapshot_find(conversion->files, registry->params.config_path) ||
        admin_stage_parse_registry(conversion->files, &registry->params, &info, &ignored_err) < 0)
        return r;
    if (info.is_open && !is_set(conversion, &registry->requires_login) &&
        (!info.is_pull_through_cache ||
         (info.upstream.has_login && !registry->allowed_networks.is_set)))
        r = set_key(conversion, "require_login", "false");
    if (r == 0 && settings_safety_has_undeclared_storage(conversion->settings, registry, &info))
        r = set_key(conversion, "store.kind", "\"directory\"");
    return r < 0 ? r : lengthen_drain_timeout(conversion);
}

static int edit_registries(struct admin_snapshot *files, struct arena *arena,
                           int (*edit)(const struct conversion *conversion), struct err *err)
{
    CLEANUP(admin_stage_free_settings) struct settings *settings = nullptr;
    int r = admin_stage_parse(files, stderr, &settings, err);

    for (size_t i = 0; r == 0 && i < settings->registry_count; i++)
        r = edit(&(struct conversion){files, arena, settings, &settings->registries[i], err});
    return r;
}

int admin_migration_config_convert(struct admin_snapshot *files, struct arena *arena,
                                   struct err *err)
{
    return edit_registries(files, arena, convert_registry, err);
}

int admin_migration_config_stamp(struct admin_snapshot *files, struct arena *arena, struct err *err)
{
    return edit_registries(files, arena, name_default_program, err);
}

int admin_migration_config_check_shared(const struct settings *settings, struct err *err)
{
    for (size_t i = 0; i < settings->registry_count; i++) {
        const struct settings_registry *registry = &settings->registries[i];

        if (!value_origin_is_set_in_file(settings->origins, registry->params.argv) &&
            admin_registry_program_get_version(registry) == 3)
            return err_set(
                err, EPERM,
                "the cluster's regha.conf does not name the program of registry %s; on a "
                "member, add the line for command that `reghad -t --dump` prints, run "
                "`reghactl apply`, and get a new join line",
                registry->params.name);
    }
    return 0;
}
