/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/cache/follow.h"

#include <errno.h>

#include "base/cleanup.h"
#include "base/strbuf.h"
#include "base/string_list.h"
#include "supervisord/distribution/yaml_edit.h"
#include "supervisord/tools/admin/cache/place.h"

struct update {
    const struct admin_cache_follow *follow;
    const struct settings *settings;                /* After the change. */
    struct registry_config_info old_info, new_info; /* Of the first registry. */
    struct registry_storage old_storage, new_storage;
    FILE *out;
};

static int update_tls(const struct update *update, const struct registry_config_info *cache,
                      char **yaml, struct err *err)
{
    const struct registry_config_info *new = &update->new_info;

    if (strcmp(cache->certificate_path, update->old_info.certificate_path) != 0 ||
        strcmp(cache->key_path, update->old_info.key_path) != 0 || new->certificate_path[0] == '\0')
        return 0;
    if (!cache->uses_tls)
        fprintf(
            update->out,
            "Warning: the cache on port %u gets TLS too; reghactl cache list NAME prints its new client settings\n",
            cache->port);
    const int r = yaml_edit_set_string(yaml, "http.tls.certificate", new->certificate_path, err);
    return r < 0 ? r : yaml_edit_set_string(yaml, "http.tls.key", new->key_path, err);
}

static bool is_same_storage(const struct registry_storage *a, const struct registry_storage *b)
{
    /* struct s3_config has no padding, and the parser zeroes it first. */
    return strcmp(a->directory, b->directory) == 0 && memcmp(&a->s3, &b->s3, sizeof(a->s3)) == 0;
}

static int update_storage(const struct update *update, const char *name,
                          const struct registry_storage *cache, char **yaml, struct err *err)
{
    const struct admin_cache_follow *follow = update->follow;
    const char *first_path = update->settings->registries[0].params.config_path;
    struct admin_cache_place old, new;
    struct err ignored_err; /* A cache without a place keeps its storage. */

    if (is_same_storage(&update->old_storage, &update->new_storage))
        return 0;
    if (admin_cache_place_find(follow->base, follow->settings, name, &old, &ignored_err) < 0 ||
        admin_cache_place_find(follow->files, update->settings, name, &new, &ignored_err) < 0)
        return 0;
    if ((old.has_own_bucket && new.has_own_bucket) ||
        !admin_cache_place_overlaps(cache, &old.storage))
        return 0;
    return admin_cache_place_write(&new, admin_snapshot_find(follow->files, first_path), yaml, err);
}

static int update_cache(const struct update *update, const struct registry_params *params,
                        struct err *err)
{
    struct admin_snapshot *files = update->follow->files;
    const struct admin_file *config = admin_snapshot_find(files, params->config_path);
    struct registry_config_info info;
    struct registry_storage storage;

    if (!config || admin_stage_parse_storage(files, params, &info, &storage, err) < 0)
        return 0; /* The validation reports that. */
    CLEANUP(cleanup_free_string) char *yaml = strdup(config->data);
    if (!yaml)
        return err_set(err, ENOMEM, "out of memory");
    int r = update_tls(update, &info, &yaml, err);
    if (r >= 0)
        r = update_storage(update, params->name, &storage, &yaml, err);
    if (r < 0 || strcmp(yaml, config->data) == 0)
        return r;

    struct admin_file edited = *config;
    edited.data = yaml;
    edited.length = strlen(yaml);
    return admin_snapshot_put(files, update->follow->arena, &edited, err);
}

int admin_cache_follow_update(const struct admin_cache_follow *follow, FILE *out, struct err *err)
{
    CLEANUP(admin_stage_free_settings) struct settings *settings = NULL;

    if (!settings_find_managed_cache(follow->settings))
        return 0;
    int r = admin_stage_parse(follow->files, out, &settings, err);
    if (r < 0 || !settings_find_managed_cache(settings))
        return r;

    struct update update = {.follow = follow, .settings = settings, .out = out};
    if (admin_stage_parse_storage(follow->base, &follow->settings->registries[0].params,
                                  &update.old_info, &update.old_storage, err) < 0 ||
        admin_stage_parse_storage(follow->files, &settings->registries[0].params, &update.new_info,
                                  &update.new_storage, err) < 0)
        return 0; /* The validation reports that. */
    for (size_t i = 0; r == 0 && i < settings->registry_count; i++)
        if (settings_cache_is_managed(&settings->registries[i].cache))
            r = update_cache(&update, &settings->registries[i].params, err);
    return r;
}

int admin_cache_follow_check(const struct admin_snapshot *files, const struct settings *settings,
                             struct err *err)
{
    int r = 0;

    for (size_t i = 0; r == 0 && i < settings->registry_count; i++) {
        const struct registry_params *params = &settings->registries[i].params;
        struct registry_config_info info;
        struct registry_storage storage;

        if (!settings_cache_is_managed(&settings->registries[i].cache))
            continue;
        r = admin_stage_parse_storage(files, params, &info, &storage, err);
        if (r == 0)
            r = admin_cache_place_check_overlap(files, settings, params->name, &storage, err);
    }
    return r;
}
