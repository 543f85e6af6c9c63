/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/os/memory.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/strbuf.h"

#define KIB_PER_MIB     1024U
#define BYTES_PER_MIB   (1024U * KIB_PER_MIB)
#define SLICE_DEPTH_MAX 3

static const struct cgroup_version {
    const char *mount_point, *used_label;
    const char *limit_files[2]; /* Unused entries are NULL. */
} cgroup_versions[] = {
    /* Above memory.high, the kernel throttles a process until it hardly runs. */
    {"sys/fs/cgroup", "anon ", {"memory.max", "memory.high"}},
    {"sys/fs/cgroup/memory", "total_rss ", {"memory.limit_in_bytes"}},
};

static bool join_path(char path[PATH_MAX], const char *directory, const char *name)
{
    return strbuf_format_exact(path, PATH_MAX, "%s/%s", directory, name) >= 0;
}

/* The last number counts, because ZFS puts a numeric type before each value. */
static int parse_last_number(const char *text, unsigned units_per_mib, uint32_t *ret_mib)
{
    int r = -EPROTO;

    for (char *end;; text = end) {
        const unsigned long long mib = strtoull(text, &end, 10) / units_per_mib;

        if (end == text)
            return r;
        *ret_mib = (uint32_t)MIN(mib, UINT32_MAX);
        r = 0;
    }
}

/* Reads the first line that begins with `label`. A failure leaves `*mib` unchanged. */
static int read_mib(const char *directory, const char *name, const char *label, uint32_t *mib)
{
    char path[PATH_MAX], line[256];
    int r = -EPROTO;

    if (!join_path(path, directory, name))
        return -ENAMETOOLONG;
    FILE *file = fopen(path, "re");
    if (!file)
        return -errno;
    while (r < 0 && fgets(line, sizeof(line), file))
        if (strncmp(line, label, strlen(label)) == 0)
            r = parse_last_number(line + strlen(label),
                                  strstr(line, " kB") ? KIB_PER_MIB : BYTES_PER_MIB, mib);
    fclose(file);
    return r;
}

/* MemAvailable omits ZFS's cache, the ARC, although it shrinks to c_min under pressure. */
static void add_zfs_cache(const char *root, struct memory_amount *amount)
{
    static const char name[] = "proc/spl/kstat/zfs/arcstats";
    uint32_t size_mib = 0, minimum_mib = 0;

    if (read_mib(root, name, "size ", &size_mib) < 0 ||
        read_mib(root, name, "c_min ", &minimum_mib) < 0 || size_mib < minimum_mib)
        return;
    const uint64_t available_mib = (uint64_t)amount->available_mib + size_mib - minimum_mib;
    amount->available_mib = (uint32_t)MIN(available_mib, amount->total_mib);
}

static void apply_cgroup_limits(const struct cgroup_version *version, const char *directory,
                                struct memory_amount *amount)
{
    for (size_t i = 0; i < ARRAY_SIZE(version->limit_files) && version->limit_files[i]; i++) {
        uint32_t limit_mib = UINT32_MAX, used_mib = 0;

        /* Without a limit, the file is missing, or contains "max" or a huge number. */
        (void)read_mib(directory, version->limit_files[i], "", &limit_mib);
        if (limit_mib == UINT32_MAX)
            continue;
        (void)read_mib(directory, "memory.stat", version->used_label, &used_mib);
        const uint32_t unused_mib = limit_mib - MIN(used_mib, limit_mib);
        amount->total_mib = MIN(amount->total_mib, limit_mib);
        amount->available_mib = MIN(amount->available_mib, unused_mib);
    }
}

int memory_read(const char *root, struct memory_amount *ret_amount)
{
    char path[PATH_MAX];
    int r = read_mib(root, "proc/meminfo", "MemTotal:", &ret_amount->total_mib);

    if (r == 0)
        r = read_mib(root, "proc/meminfo", "MemAvailable:", &ret_amount->available_mib);
    if (r < 0)
        return r;
    add_zfs_cache(root, ret_amount);
    /* A container sees its own cgroup as the root. */
    for (size_t i = 0; i < ARRAY_SIZE(cgroup_versions); i++)
        if (join_path(path, root, cgroup_versions[i].mount_point))
            apply_cgroup_limits(&cgroup_versions[i], path, ret_amount);
    return 0;
}

struct unit_search {
    memory_unit_filter *is_selected;
    /* Gets the cgroup of each selected unit, and of each slice that contains one. */
    void (*visit)(void *owner, const char *path);
    void *owner;
};

static bool is_slice(const char *name)
{
    const char *suffix = strrchr(name, '.');

    return suffix && strcmp(suffix, ".slice") == 0;
}

/* Returns whether the slice contains a selected unit. */
static bool search_slice(const struct unit_search *search, const char *slice_path, unsigned depth)
{
    DIR *directory = depth <= SLICE_DEPTH_MAX ? opendir(slice_path) : NULL;
    char path[PATH_MAX];
    bool has_unit = false;

    if (!directory)
        return false;
    for (const struct dirent *entry; (entry = readdir(directory));) {
        if (entry->d_type == DT_REG || !join_path(path, slice_path, entry->d_name))
            continue;
        if (is_slice(entry->d_name) ? search_slice(search, path, depth + 1)
                                    : search->is_selected(entry->d_name)) {
            search->visit(search->owner, path);
            has_unit = true;
        }
    }
    closedir(directory);
    return has_unit;
}

struct unit_limits {
    const struct cgroup_version *version;
    struct memory_amount amount;
};

static void apply_unit_limits(void *owner, const char *path)
{
    struct unit_limits *limits = owner;

    apply_cgroup_limits(limits->version, path, &limits->amount);
}

struct memory_amount memory_read_units(const char *root, memory_unit_filter *is_selected)
{
    struct unit_limits limits = {.amount = MEMORY_UNLIMITED};
    const struct unit_search search = {is_selected, apply_unit_limits, &limits};
    char path[PATH_MAX];

    for (size_t i = 0; i < ARRAY_SIZE(cgroup_versions); i++) {
        limits.version = &cgroup_versions[i];
        if (join_path(path, root, limits.version->mount_point))
            (void)search_slice(&search, path, 0);
    }
    return limits.amount;
}

static FILE *open_file(const char *directory, const char *name)
{
    char path[PATH_MAX];

    return join_path(path, directory, name) ? fopen(path, "re") : NULL;
}

static void list_processes(void *owner, const char *path)
{
    const struct memory_process_visitor *visitor = owner;
    CLEANUP(cleanup_fclose) FILE *file = open_file(path, "cgroup.procs");

    for (int pid; file && fscanf(file, "%d", &pid) == 1;)
        visitor->on_process(visitor->owner, strrchr(path, '/') + 1, pid);
}

void memory_list_unit_processes(const char *root, memory_unit_filter *is_selected,
                                struct memory_process_visitor visitor)
{
    /* With cgroup v1, systemd tracks the processes in a hierarchy of its own. */
    static const char *const mount_points[] = {"sys/fs/cgroup", "sys/fs/cgroup/systemd"};
    const struct unit_search search = {is_selected, list_processes, &visitor};
    char path[PATH_MAX];

    for (size_t i = 0; i < ARRAY_SIZE(mount_points); i++)
        if (join_path(path, root, mount_points[i]))
            (void)search_slice(&search, path, 0);
}

uint64_t memory_count_oom_kills(const char *root)
{
    CLEANUP(cleanup_fclose) FILE *file = open_file(root, "proc/vmstat");
    unsigned long long count;
    char line[256];

    while (file && fgets(line, sizeof(line), file))
        if (sscanf(line, "oom_kill %llu", &count) == 1)
            return count;
    return 0;
}
