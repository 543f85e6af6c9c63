/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/cache/remove.h"

#include <errno.h>
#include <strings.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "supervisord/tools/admin/cache/contents.h"
#include "supervisord/tools/admin/cache/files.h"
#include "supervisord/tools/admin/garage/files.h"

static int confirm(const struct admin_call *call, const char *name, struct err *err)
{
    char answer[8];

    if (call->is_dry_run || cli_line_has(call->line, "--confirm") ||
        cli_line_has(call->line, "--yes"))
        return 0;
    if (!isatty(STDIN_FILENO))
        return err_set(err, EPERM,
                       "this deletes cache \"%s\" with its images and users; add --confirm", name);
    fprintf(stderr, "Delete cache \"%s\" with its images and users? [y/N] ", name);
    if (fgets(answer, sizeof(answer), stdin) &&
        (strcasecmp(answer, "y\n") == 0 || strcasecmp(answer, "yes\n") == 0))
        return 0;
    return err_set(err, ECANCELED, "nothing was changed");
}

static int find_place(const struct admin_change *change, const char *name,
                      struct admin_cache_place *ret_place, struct err *err)
{
    const struct settings *settings = change->settings;
    const struct settings_registry *registry = settings_find_registry(settings, name);

    if (!settings || settings->registry_count == 0)
        return err_set(err, ENOENT, "this node has no registry");
    if (!settings_may_local_node_serve(settings))
        return err_set(err, EPERM, "a witness has no storage; run this on another node");
    if (registry && !settings_cache_is_managed(&registry->cache))
        return err_set(err, EPERM,
                       "reghactl cache add has not created \"%s\"; to remove it, edit regha.conf",
                       name);
    const int r = admin_cache_place_find(&change->files, settings, name, ret_place, err);
    return r < 0 ? r
                 : admin_cache_place_check_overlap(&change->files, settings, name,
                                                   &ret_place->storage, err);
}

static int unconfigure(struct admin_change *change, const struct settings_registry *cache,
                       const struct admin_cache_place *place, struct err *err)
{
    struct registry_config_info info;
    struct registry_storage storage;
    int r = admin_stage_parse_storage(&change->files, &cache->params, &info, &storage, err);

    if (r == 0 && !admin_cache_place_overlaps(&storage, &place->storage))
        fprintf(change->call->out,
                "Warning: %s names another storage than cache add chose; the images there stay\n",
                cache->params.config_path);
    if (r == 0)
        r = admin_cache_files_remove(change, cache->params.name, err);
    return r < 0 ? r : admin_change_commit(change, err);
}

static int remove_cache(struct admin_change *change, const char *name, struct err *err)
{
    const struct settings_registry *cache = settings_find_registry(change->settings, name);
    struct admin_call *call = change->call;
    struct admin_cache_place place = {.has_own_bucket = false};
    int r = find_place(change, name, &place, err);

    if (place.has_own_bucket)
        admin_garage_files_load(change);
    if (r == 0)
        r = cache ? unconfigure(change, cache, &place, err)
                  : admin_cache_contents_exist(change, &place, err);
    if (r < 0)
        return r;
    if (r == 0 && !cache) {
        fprintf(call->out, "There is no cache %s.\n", name);
        return 0;
    }
    call->is_changed = true;
    fprintf(call->out, "delete the images of cache \"%s\"\n", name);
    cleanup_close_and_reset(&change->lock_fd); /* The deletion can take minutes. */
    r = call->is_dry_run ? 0 : admin_cache_contents_delete(change, &place, err);
    return r < 0 ? err_set(err, -r, "%s; to delete the remaining images, repeat the command",
                           err->text)
                 : 0;
}

int admin_cache_remove_run(struct admin_call *call, struct err *err)
{
    const char *name = call->line->arguments[0];
    struct admin_change *change = NULL;
    int r = admin_cache_request_check_name(name, err);

    /* Before the change, whose lock would keep this node from installing other changes. */
    if (r == 0)
        r = confirm(call, name, err);
    if (r == 0)
        r = admin_change_begin(call, &change, err);
    if (r == 0)
        r = admin_change_check_confirmed(change, err);
    if (r == 0)
        r = remove_cache(change, name, err);
    admin_change_free(change);
    return r;
}
