/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/config/snapshot.h"

#include <errno.h>
#include <string.h>

static size_t find_index(const struct admin_snapshot *snapshot, const char *path)
{
    size_t i = 0;

    while (i < snapshot->count && strcmp(snapshot->files[i].path, path) != 0)
        i++;
    return i;
}

const struct admin_file *admin_snapshot_find(const struct admin_snapshot *snapshot,
                                             const char *path)
{
    const size_t i = find_index(snapshot, path);

    return i < snapshot->count ? &snapshot->files[i] : NULL;
}

struct admin_file *admin_snapshot_find_mutable(struct admin_snapshot *snapshot, const char *path)
{
    const size_t i = find_index(snapshot, path);

    return i < snapshot->count ? &snapshot->files[i] : NULL;
}

static bool copy_string(struct arena *arena, const char **text)
{
    *text = arena_strdup(arena, *text ? *text : "");
    return *text;
}

int admin_snapshot_put(struct admin_snapshot *snapshot, struct arena *arena,
                       const struct admin_file *file, struct err *err)
{
    const size_t i = find_index(snapshot, file->path);
    struct admin_file copy = *file;
    char *data = arena_allocate(arena, 1, file->length + 1);

    if (i == ADMIN_SNAPSHOT_FILES_MAX)
        return err_set(err, E2BIG,
                       "%s exceeds the limit of %d files; move unrelated files to " ADMIN_LOCAL_DIR,
                       file->path, ADMIN_SNAPSHOT_FILES_MAX);
    if (!data || !copy_string(arena, &copy.path) || !copy_string(arena, &copy.user) ||
        !copy_string(arena, &copy.group) || !copy_string(arena, &copy.changed_by) ||
        !copy_string(arena, &copy.former_text))
        return err_set(err, ENOMEM, "out of memory");
    copy.data = memcpy(data, file->data, file->length);
    snapshot->files[i] = copy;
    snapshot->count += i == snapshot->count;
    return 0;
}

void admin_snapshot_remove(struct admin_snapshot *snapshot, const char *path)
{
    const size_t i = find_index(snapshot, path);

    if (i < snapshot->count)
        snapshot->files[i] = snapshot->files[--snapshot->count];
}

bool admin_snapshot_is_same_data(const struct admin_file *a, const struct admin_file *b)
{
    if (!a || !b)
        return a == b;
    return a->length == b->length && memcmp(a->data, b->data, a->length) == 0;
}

bool admin_snapshot_has_file(const struct admin_snapshot *snapshot, const struct admin_file *file)
{
    return admin_snapshot_is_same_data(file, admin_snapshot_find(snapshot, file->path));
}

static bool has_other_entry(const struct admin_snapshot *a, const struct admin_snapshot *b,
                            const char *prefix)
{
    ADMIN_SNAPSHOT_FOR_EACH (file, a)
        if (strncmp(file->path, prefix, strlen(prefix)) == 0 &&
            strcmp(file->path, ADMIN_SNAPSHOT_AUDIT_ENTRY) != 0 &&
            !admin_snapshot_has_file(b, file))
            return true;
    return false;
}

bool admin_snapshot_differs(const struct admin_snapshot *a, const struct admin_snapshot *b,
                            const char *prefix)
{
    return has_other_entry(a, b, prefix) || has_other_entry(b, a, prefix);
}

bool admin_snapshot_is_below(const char *path, const char *dir)
{
    if (strncmp(path, dir, strlen(dir)) != 0 || path[strlen(dir)] != '/')
        return false;
    for (const char *slash = path; slash; slash = strchr(slash + 1, '/')) {
        const size_t length = strcspn(slash + 1, "/");

        if (length <= 2 && strspn(slash + 1, ".") == length)
            return false;
    }
    return true;
}
