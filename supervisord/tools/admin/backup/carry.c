/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/backup/carry.h"

#include <string.h>

#include <json.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "supervisord/tools/admin/config/disk.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/revisions/flatten.h"
#include "supervisord/tools/admin/revisions/rewrite.h"

struct comparison {
    const struct admin_target *source, *target;
    struct admin_plan plan;
    struct admin_values printable; /* The main site's values without secrets. */
};

/* Keys contain the names of the registry and of its virtual router, which each site has chosen. */
static void use_own_names(struct settings *saved, const struct comparison *comparison)
{
    const struct admin_target *source = comparison->source, *own = comparison->target;
    struct registry_params *registry =
        &saved->registries[source->registry - source->settings->registries].params;

    memcpy(registry->name, own->registry->params.name, sizeof(registry->name));
    if (saved->router_count == 1 && own->settings->router_count == 1)
        memcpy(saved->routers[0].params.name, own->settings->routers[0].params.name,
               VRRP_PARAMS_NAME_BYTES);
}

static int compare(struct comparison *comparison, struct err *err)
{
    CLEANUP(admin_stage_free_settings) struct settings *own = NULL;
    CLEANUP(admin_stage_free_settings) struct settings *saved = NULL;
    const struct admin_snapshot *saved_files = &comparison->source->change->files;
    struct admin_change *change = comparison->target->change;
    struct admin_plan *plan = &comparison->plan;
    int r = admin_stage_parse(&change->files, change->call->out, &own, err);

    if (r == 0)
        r = admin_stage_parse(saved_files, change->call->out, &saved, err);
    if (r < 0)
        return r;
    use_own_names(saved, comparison);
    r = admin_flatten_files_with_secrets(&change->files, own, change->arena, &plan->current, err);
    if (r == 0)
        r = admin_flatten_files_with_secrets(saved_files, saved, change->arena, &plan->wanted, err);
    if (r == 0)
        r = admin_flatten_files(saved_files, saved, change->arena, &comparison->printable, err);
    return r;
}

/* Each site has its own caches. One of their files has the upstream's login. */
static bool is_file_of_cache(const struct admin_target *site, const char *path)
{
    static const char *const names[] = {"cache.yml", "htpasswd", "upstream.json",
                                        "upstream-ca.crt"};
    char candidate[PATH_MAX];

    for (size_t i = 0; i < site->settings->registry_count; i++) {
        const struct admin_target cache = {.settings = site->settings,
                                           .registry = &site->settings->registries[i]};

        if (!settings_cache_is_managed(&cache.registry->cache))
            continue;
        for (size_t j = 0; j < ARRAY_SIZE(names); j++)
            if (strcmp(path, admin_target_format_path(&cache, names[j], candidate)) == 0)
                return true;
    }
    return false;
}

static enum admin_site_rule find_rule(const struct comparison *comparison, const char *key)
{
    const struct admin_target *target = comparison->target;
    const enum admin_site_rule rule = admin_plan_find_site_rule(&comparison->plan, key);

    if (rule == ADMIN_SITE_CARRY && is_file_of_cache(comparison->source, key))
        return ADMIN_SITE_OWN;
    if (rule == ADMIN_SITE_CARRY && key[0] == '/' &&
        (!admin_disk_is_writable_path(target->settings, key) ||
         admin_flatten_is_included(&target->change->files, key)))
        return ADMIN_SITE_OWN;
    return rule;
}

static void print_difference(const struct comparison *comparison, const char *key, FILE *out)
{
    const char *value = admin_values_find(comparison->printable, key);

    if (!value)
        fprintf(out, "  %s (not at the main site)\n", key);
    else if (admin_values_is_withheld(value))
        fprintf(out, "  %s\n", key);
    else
        fprintf(out, "  %s (main site: %s)\n", key, value);
}

/* With -j, the keys also become the array `member`. */
static void list_differences(const struct comparison *comparison, enum admin_site_rule rule,
                             const char *member, const char *heading)
{
    const struct admin_call *call = comparison->target->change->call;
    struct json_object *array = call->json ? json_object_new_array() : NULL;
    size_t count = 0;

    ADMIN_VALUES_FOR_EACH_DIFFERENCE (difference, comparison->plan.current,
                                      comparison->plan.wanted) {
        if (find_rule(comparison, difference.key) != rule)
            continue;
        if (count++ == 0)
            fprintf(call->out, "%s:\n", heading);
        print_difference(comparison, difference.key, call->out);
        if (array)
            json_object_array_add(array, json_object_new_string(difference.key));
    }
    if (array)
        json_object_object_add(call->json, member, array);
}

static int copy_files(const struct comparison *comparison, struct err *err)
{
    struct admin_change *change = comparison->target->change;

    ADMIN_VALUES_FOR_EACH_DIFFERENCE (difference, comparison->plan.current,
                                      comparison->plan.wanted) {
        const char *path = difference.key;

        if (path[0] != '/' || find_rule(comparison, path) != ADMIN_SITE_CARRY)
            continue;
        (void)admin_change_get(change, path); /* Loads the former file, for a rollback. */
        const int r = admin_snapshot_put(&change->files, change->arena,
                                         admin_change_get(comparison->source->change, path), err);
        if (r < 0)
            return r;
    }
    return 0;
}

int admin_carry_settings(const struct admin_identity *identity, const struct admin_target *target,
                         struct err *err)
{
    CLEANUP(admin_stage_free_settings) struct settings *rewritten = NULL;
    struct comparison comparison = {
        .source = &identity->source,
        .target = target,
        .plan.promoted_registry = target->registry->params.name,
        .plan.carries_login = admin_identity_has_external_login(identity),
    };
    int r = compare(&comparison, err);

    if (r < 0)
        return r;
    list_differences(&comparison, ADMIN_SITE_OWN, "kept",
                     "This site keeps its own addresses, storage, backup and deletion settings");
    if (!identity->takes_all_settings) {
        list_differences(&comparison, ADMIN_SITE_CARRY, "not_carried",
                         "These settings also differ; --all-settings --confirm takes them");
        return 0;
    }
    list_differences(&comparison, ADMIN_SITE_CARRY, "carried",
                     "This site takes these settings from the main site");
    r = copy_files(&comparison, err);
    return r < 0 ? r : admin_rewrite_files(target->change, &comparison.plan, &rewritten, err);
}
