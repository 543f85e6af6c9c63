/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/derive/defaults.h"

#include <string.h>

#include "base/strbuf.h"
#include "supervisord/settings/keys.h"

#define CONFIG_KEY_PATH_TEXT_BYTES 160

void defaults_record_origin(struct defaults_context *defaults, const void *parent_struct,
                            const char *name, const char *computed_from)
{
    const struct value_origin *group =
        value_origin_find(defaults->settings->origins, parent_struct, VALUE_ORIGIN_OF_GROUP);
    const struct config_key *key = group ? config_key_find(group->key->members, name) : NULL;
    char path[CONFIG_KEY_PATH_TEXT_BYTES];

    if (!key)
        return;
    strbuf_format_message(path, sizeof(path), "%s.%s", group->path, name);
    value_origin_set(defaults->settings->origins,
                     &(struct value_origin){.field = (const char *)parent_struct + key->offset,
                                            .kind = VALUE_ORIGIN_OF_FIELD,
                                            .source = computed_from ? VALUE_ORIGIN_COMPUTED_DEFAULT
                                                                    : VALUE_ORIGIN_FIXED_DEFAULT,
                                            .key = key,
                                            .path = path,
                                            .file = group->file,
                                            .line = group->line,
                                            .computed_from = computed_from});
}

bool defaults_is_field_set(const struct defaults_context *defaults, const void *field)
{
    return value_origin_find(defaults->settings->origins, field, VALUE_ORIGIN_OF_FIELD) != NULL;
}

bool defaults_has_configured_probe(const struct defaults_context *defaults, enum probe_type type)
{
    for (size_t i = 0; i < defaults->configured_probe_count; i++)
        if (defaults->settings->probes[i].type == type)
            return true;
    return false;
}

bool defaults_is_probe_required(const struct settings_router *router, const char *name)
{
    for (size_t i = 0; i < router->required_probe_count; i++)
        if (strcmp(router->required_probes[i], name) == 0)
            return true;
    return false;
}

struct settings_router *defaults_find_router_by_vip(const struct defaults_context *defaults,
                                                    const struct address *address)
{
    for (size_t i = 0; i < defaults->settings->router_count; i++) {
        struct settings_router *router = &defaults->settings->routers[i];
        if (address_find(router->params.addresses, router->params.address_count, address))
            return router;
    }
    return NULL;
}

struct probe_params *defaults_append_probe(struct defaults_context *defaults,
                                           const struct probe_params *probe,
                                           const struct value_origin *origin,
                                           const char *computed_from)
{
    struct settings *settings = defaults->settings;
    const size_t probe_index = settings->probe_count++;
    struct probe_params *added_probe = &settings->probes[probe_index];
    char path[64];

    *added_probe = *probe;
    strbuf_format_message(path, sizeof(path), "probes[%zu]", probe_index);
    value_origin_set(
        settings->origins,
        &(struct value_origin){.field = added_probe,
                               .kind = VALUE_ORIGIN_OF_GROUP,
                               .source = VALUE_ORIGIN_COMPUTED_DEFAULT,
                               .key = config_key_find(settings_keys_get_root_table(), "probes"),
                               .path = path,
                               .file = origin->file,
                               .line = origin->line,
                               .computed_from = computed_from});
    return added_probe;
}
