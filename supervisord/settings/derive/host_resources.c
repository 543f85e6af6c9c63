/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/string_list.h"
#include "supervisord/settings/derive/defaults.h"

#include <errno.h>

static void check_interface(struct defaults_context *defaults, const char *interface)
{
    const struct settings_host_ops *host = defaults->host;
    char name[IFNAMSIZ];

    if (!value_origin_is_set_in_file(defaults->settings->origins, interface) ||
        !host->resolve_interface_name ||
        host->resolve_interface_name(host->owner, interface, name) == 0)
        return;
    report_config_warning(defaults, interface, "interface %s does not exist on this host",
                          interface);
}

/*
 * Warns if the program at `path` is missing or the hook user may not run it. `field` is the setting
 * that the warning refers to.
 */
static void check_program(struct defaults_context *defaults, const char *path, const char *field)
{
    const struct settings_host_ops *host = defaults->host;
    const char *const user = defaults->settings->hooks.user;
    const int r = host->check_executable(host->owner, path);

    if (r == 0 && (!host->can_user_execute || host->can_user_execute(host->owner, user, path)))
        return;
    if (r == 0)
        report_config_warning(
            defaults, field,
            "user \"%s\" cannot execute %s: check the permissions of the file and its "
            "directories",
            user, path);
    else if (r == -ENOENT)
        report_config_warning(defaults, field, "program %s does not exist on this host", path);
    else
        report_config_warning(defaults, field, "%s is not executable by the current user", path);
}

static void check_hooks(struct defaults_context *defaults, const char *paths, size_t paths_bytes)
{
    STRING_LIST_FOR_EACH (path, paths, paths_bytes)
        check_program(defaults, path, path);
}

void settings_host_resources_check_exist(struct defaults_context *defaults)
{
    const struct settings *settings = defaults->settings;

    if (!settings_may_local_node_serve(settings))
        return;
    check_interface(defaults, settings->nodes[settings->self_index].interface);
    check_hooks(defaults, settings->hooks.hook_paths, settings->hooks.hook_paths_bytes);
    for (size_t i = 0; i < settings->router_count; i++) {
        const struct settings_router *router = &settings->routers[i];
        check_interface(defaults, router->params.interface);
        check_hooks(defaults, router->hook_paths, router->hook_paths_bytes);
    }
    for (size_t i = 0; i < settings->registry_count; i++)
        check_hooks(defaults, settings->registries[i].hook_paths,
                    settings->registries[i].hook_paths_bytes);
    for (size_t i = 0; i < settings->probe_count; i++) {
        const struct probe_params *probe = &settings->probes[i];
        if (probe->type == PROBE_TYPE_EXEC && probe_request_validate_url(probe) == NULL)
            check_program(defaults, probe_target_url_get_program(probe), probe->url);
    }
}
