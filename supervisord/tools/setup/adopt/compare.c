/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/compare.h"

#include <errno.h>
#include <string.h>

#include "supervisord/tools/backup/layout.h"

/* Returns the digest of the name's image, or NULL unless `inventory` has it intact. */
static const char *find_digest(const struct backup_inventory *inventory,
                               const struct backup_name *name)
{
    const struct backup_name *found =
        backup_inventory_find_name(&inventory->names, name->repository, name->reference);

    return found && found->state == BACKUP_NAME_COMPLETE
               ? backup_inventory_resolve(found->manifest)->digest
               : NULL;
}

static bool has_name(const struct backup_inventory *inventory, const struct backup_name *name)
{
    const struct backup_name *found =
        backup_inventory_find_name(&inventory->names, name->repository, name->reference);

    return found && found->state != BACKUP_NAME_DELETED;
}

static int check_name(const struct backup_name *name, const struct backup_inventory *copy,
                      struct setup_adopt_comparison *comparison, struct err *err)
{
    const char *digest = find_digest(copy, name);
    char image[STORE_KEY_BYTES];

    backup_inventory_format_name(name, image);
    if (!digest && comparison->may_be_missing(comparison->owner, image))
        return 0;
    if (!digest)
        return err_set(err, EIO, "%s is missing or damaged", image);
    /* The original may have lost a blob since it was copied. */
    if (!name->manifest || strcmp(digest, backup_inventory_resolve(name->manifest)->digest) != 0)
        return err_set(err, EIO, "%s points to another image", image);
    comparison->tag_count += name->is_tag;
    comparison->digest_count += !name->is_tag;
    return 0;
}

int setup_adopt_compare_run(const struct backup_inventory *original,
                            const struct backup_inventory *copy,
                            struct setup_adopt_comparison *comparison, struct err *err)
{
    char image[STORE_KEY_BYTES];
    int r = 0;

    for (const struct backup_name *name = original->names.first; name && r == 0; name = name->next)
        if (name->state != BACKUP_NAME_DELETED)
            r = check_name(name, copy, comparison, err);
    for (const struct backup_name *name = copy->names.first; name && r == 0; name = name->next) {
        if (!name->is_tag || name->state == BACKUP_NAME_DELETED || has_name(original, name) ||
            strcmp(name->repository, BACKUP_LAYOUT_PROBE_REPOSITORY) == 0)
            continue;
        backup_inventory_format_name(name, image);
        r = err_set(err, EIO, "the original lacks %s", image);
    }
    return r;
}
