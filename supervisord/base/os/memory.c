/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/os/memory.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/file.h"
#include "base/macro.h"

#define KIB_PER_MIB   1024U
#define BYTES_PER_MIB (1024U * KIB_PER_MIB)

/* Returns 0 if `text` does not begin with a number. */
static uint32_t parse_mib(const char *text, unsigned units_per_mib)
{
    const unsigned long long mib = strtoull(text, NULL, 10) / units_per_mib;

    return (uint32_t)MIN(mib, UINT32_MAX);
}

/* Returns 0 if the file or the label is missing. */
static uint32_t read_cgroup_mib(const char *path, const char *label)
{
    char text[2048];

    if (file_read_start(path, text, sizeof(text)) < 0)
        return 0;
    const char *found = strstr(text, label);
    return found ? parse_mib(found + strlen(label), BYTES_PER_MIB) : 0;
}

/* A container sees its own cgroup as the root. */
static void apply_container_limit(struct memory_amount *amount)
{
    static const struct {
        const char *limit_path, *statistics_path, *used_label;
    } versions[] = {
        {"/sys/fs/cgroup/memory.max", "/sys/fs/cgroup/memory.stat", "anon "},
        {"/sys/fs/cgroup/memory/memory.limit_in_bytes", "/sys/fs/cgroup/memory/memory.stat",
         "total_rss "},
    };

    for (size_t i = 0; i < ARRAY_SIZE(versions); i++) {
        const uint32_t limit_mib = read_cgroup_mib(versions[i].limit_path, "");

        if (limit_mib == 0 || limit_mib >= amount->total_mib)
            continue;
        const uint32_t used_mib =
            read_cgroup_mib(versions[i].statistics_path, versions[i].used_label);
        const uint32_t unused_mib = limit_mib - MIN(used_mib, limit_mib);
        amount->total_mib = limit_mib;
        amount->available_mib = MIN(amount->available_mib, unused_mib);
    }
}

int memory_read(struct memory_amount *ret_amount)
{
    static const char total_label[] = "MemTotal:", available_label[] = "MemAvailable:";
    char text[256];
    const ssize_t length = file_read_start("/proc/meminfo", text, sizeof(text));

    if (length < 0)
        return (int)length;
    const char *total = strstr(text, total_label), *available = strstr(text, available_label);
    if (!total || !available)
        return -EPROTO;
    *ret_amount = (struct memory_amount){
        .total_mib = parse_mib(total + strlen(total_label), KIB_PER_MIB),
        .available_mib = parse_mib(available + strlen(available_label), KIB_PER_MIB),
    };
    apply_container_limit(ret_amount);
    return 0;
}
