/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/monitor/block_files.h"

#include <dirent.h>
#include <fcntl.h>
#include <string.h>

#include "base/cleanup.h"

#define DIRECTORY_LEVELS 2U
#define DIRECTORY_DIGITS 2U
#define HASH_DIGITS      64U

static bool has_name(const struct dirent *entry, size_t digit_count, const char *suffix)
{
    return strspn(entry->d_name, "0123456789abcdef") == digit_count &&
           strcmp(entry->d_name + digit_count, suffix) == 0;
}

static uint64_t count_below(int parent_fd, const char *name, unsigned level_count)
{
    const int fd = openat(parent_fd, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *directory = fd < 0 ? NULL : fdopendir(fd);
    uint64_t count = 0;

    if (!directory) {
        cleanup_close(&fd);
        return 0;
    }
    for (const struct dirent *entry; (entry = readdir(directory));) {
        if (level_count == 0)
            count += has_name(entry, HASH_DIGITS, "") || has_name(entry, HASH_DIGITS, ".zst");
        else if (has_name(entry, DIRECTORY_DIGITS, ""))
            count += count_below(fd, entry->d_name, level_count - 1);
    }
    (void)closedir(directory);
    return count;
}

uint64_t admin_block_files_count(const struct garage_toml *toml)
{
    uint64_t count = 0;

    for (size_t i = 0; i < toml->data_dir_count; i++)
        count += count_below(AT_FDCWD, toml->data_dirs[i].path, DIRECTORY_LEVELS);
    return count;
}
