/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/old_registry.h"

#include <errno.h>
#include <string.h>

#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/setup/facts/contents.h"
#include "supervisord/tools/setup/facts/machine.h"
#include "supervisord/tools/setup/model/config.h"
#include "supervisord/tools/setup/system/command.h"
#include "supervisord/tools/setup/system/directory.h"

int setup_old_registry_load(struct setup_old_registry *ret_old, struct err *err)
{
    const struct registry_params params = {.config_path = SETUP_CONFIG_REGISTRY_PATH};
    const struct admin_snapshot no_files = {.count = 0};
    struct registry_storage storage;
    int r = admin_stage_parse_storage(&no_files, &params, &ret_old->info, &storage, err);

    if (r == 0 && storage.is_pull_through_cache)
        r = err_set(err, ENOTSUP, "a pull-through cache has no images of its own");
    if (r == 0)
        r = backup_location_from_storage(&storage, &ret_old->location, err);
    if (r == 0)
        setup_machine_copy_registry_values(&ret_old->info, &storage, &ret_old->values);
    explicit_bzero(&storage, sizeof(storage));
    return r;
}

void setup_old_registry_fini(struct setup_old_registry *old)
{
    explicit_bzero(old, sizeof(*old));
}

int setup_old_registry_check_images(const struct setup_old_registry *old, struct err *err)
{
    const int r = setup_contents_check_no_blobs(&old->location, err);

    if (r == 0 || r == -ENOENT)
        return err_set(err, ENOENT, "%s has no images", old->location.name);
    return r == -ENOTEMPTY ? 0 : r;
}

bool setup_old_registry_has_same_storage(const struct registry_config_info *a,
                                         const struct registry_config_info *b)
{
    if (a->bucket[0] == '\0' && b->bucket[0] == '\0')
        return setup_directory_is_same(a->root_directory, b->root_directory);
    return strcmp(a->bucket, b->bucket) == 0 && strcmp(a->s3_url, b->s3_url) == 0;
}

bool setup_old_registry_is_running(const struct setup_old_registry *old)
{
    return setup_command_check_unit_state("is-active", SETUP_CONFIG_REGISTRY_UNIT) ||
           setup_machine_is_listening(old->info.port);
}
