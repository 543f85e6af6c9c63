/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/cache/bundles.h"

#include <dirent.h>
#include <fcntl.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/os/process.h"

/* The directories belong to reghad's user, so root follows no link there. */
#define OPEN_FLAGS (O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)

static void remove_directory(const char *name)
{
    CLEANUP(cleanup_close) const int parent_fd = open(PROCESS_STATE_DIR "/bundles", OPEN_FLAGS);
    CLEANUP(cleanup_close) int fd = parent_fd < 0 ? -1 : openat(parent_fd, name, OPEN_FLAGS);
    DIR *directory = fd < 0 ? NULL : fdopendir(fd);

    if (!directory)
        return;
    (void)cleanup_take_fd(&fd);
    for (const struct dirent *entry; (entry = readdir(directory));)
        (void)unlinkat(dirfd(directory), entry->d_name, 0);
    closedir(directory);
    (void)unlinkat(parent_fd, name, AT_REMOVEDIR);
}

static void forget_missing(const struct settings *settings, const struct settings *other)
{
    for (size_t i = 0; i < settings->registry_count; i++) {
        const struct settings_registry *registry = &settings->registries[i];

        if (settings_cache_is_managed(&registry->cache) &&
            !settings_find_registry(other, registry->params.name))
            remove_directory(registry->params.name);
    }
}

void admin_cache_bundles_forget(const struct settings *former, const struct settings *next)
{
    forget_missing(former, next);
    forget_missing(next, former);
}
