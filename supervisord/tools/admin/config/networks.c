/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/config/networks.h"

#include <errno.h>

#include "base/strbuf.h"
#include "supervisord/settings/syntax/edit.h"

void admin_networks_format_value(const struct allowed_networks *list,
                                 char ret_value[ADMIN_NETWORKS_VALUE_BYTES])
{
    struct strbuf buf = strbuf_from_buffer(ret_value, ADMIN_NETWORKS_VALUE_BYTES);
    char network[ADDRESS_TEXT_BYTES];

    strbuf_add(&buf, "(");
    for (size_t i = 0; i < list->count; i++)
        strbuf_format(&buf, "%s \"%s\"", i > 0 ? "," : "",
                      address_format(&list->networks[i], network));
    strbuf_add(&buf, " )");
}

int admin_networks_edit(char **text, size_t registry_index, const struct allowed_networks *list,
                        struct err *err)
{
    char path[64], value[ADMIN_NETWORKS_VALUE_BYTES];

    snprintf(path, sizeof(path), "registries[%zu].allowed_networks", registry_index);
    if (!list->is_set)
        return settings_edit_remove(text, path, err);
    admin_networks_format_value(list, value);
    return settings_edit_set(text, path, value, err);
}

static bool is_narrower(const struct allowed_networks *list, const struct allowed_networks *former)
{
    if (!list->is_set)
        return false;
    for (size_t i = 0; i < former->count; i++)
        if (!allowed_networks_covers(list, &former->networks[i]))
            return true;
    return !former->is_set;
}

bool admin_networks_are_narrowed(const struct settings *settings, const struct settings *former)
{
    for (size_t i = 0; i < settings->registry_count; i++) {
        const struct settings_registry *registry = &settings->registries[i];

        for (size_t j = 0; j < former->registry_count; j++)
            if (strcmp(registry->params.name, former->registries[j].params.name) == 0 &&
                is_narrower(&registry->allowed_networks, &former->registries[j].allowed_networks))
                return true;
    }
    return false;
}
