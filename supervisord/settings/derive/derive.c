/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/derive/derive.h"

#include <string.h>

#include "supervisord/settings/keys.h"

#define KEY_PATH_TEXT_BYTES 160

void derive_record_origin(struct derive_context *derive, const void *base, const char *name,
                          const char *derived_from)
{
    const struct value_origin *group =
        origin_find(derive->settings->origins, base, ORIGIN_KIND_GROUP);
    const struct config_key *key = group ? key_find(group->key->members, name) : NULL;
    char path[KEY_PATH_TEXT_BYTES];

    if (!key)
        return;
    snprintf(path, sizeof(path), "%s.%s", group->path, name);
    origin_set(derive->settings->origins,
               &(struct value_origin){.field = (const char *)base + key->offset,
                                      .kind = ORIGIN_KIND_VALUE,
                                      .source = derived_from ? ORIGIN_COMPUTED_DEFAULT
                                                             : ORIGIN_FIXED_DEFAULT,
                                      .key = key,
                                      .path = path,
                                      .file = group->file,
                                      .line = group->line,
                                      .derived_from = derived_from});
}

bool derive_is_field_set(const struct derive_context *derive, const void *field)
{
    return origin_find(derive->settings->origins, field, ORIGIN_KIND_VALUE) != NULL;
}

bool derive_has_probe(const struct derive_context *derive, const char *name)
{
    const struct settings *settings = derive->settings;

    for (size_t i = 0; i < settings->probe_count; i++)
        if (strcmp(settings->probes[i].name, name) == 0)
            return true;
    return false;
}

struct settings_router *derive_find_router_by_vip(const struct derive_context *derive,
                                                  const struct address *address)
{
    for (size_t i = 0; i < derive->settings->router_count; i++) {
        struct settings_router *router = &derive->settings->routers[i];
        for (size_t j = 0; j < router->params.address_count; j++)
            if (address_is_same(&router->params.addresses[j], address))
                return router;
    }
    return NULL;
}

struct probe_params *derive_append_probe(struct derive_context *derive,
                                         const struct probe_params *probe,
                                         const struct value_origin *origin,
                                         const char *derived_from)
{
    struct settings *settings = derive->settings;
    const size_t probe_index = settings->probe_count++;
    struct probe_params *added_probe = &settings->probes[probe_index];
    char path[64];

    *added_probe = *probe;
    snprintf(path, sizeof(path), "probes[%zu]", probe_index);
    origin_set(settings->origins,
               &(struct value_origin){.field = added_probe,
                                      .kind = ORIGIN_KIND_GROUP,
                                      .source = ORIGIN_COMPUTED_DEFAULT,
                                      .key = key_find(settings_keys_get_root_table(), "probes"),
                                      .path = path,
                                      .file = origin->file,
                                      .line = origin->line,
                                      .derived_from = derived_from});
    return added_probe;
}
