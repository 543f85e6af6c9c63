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

/* A container sees its own cgroup as the root. */
static uint32_t apply_container_limit(uint32_t total_mib)
{
    static const char *const paths[] = {"/sys/fs/cgroup/memory.max",
                                        "/sys/fs/cgroup/memory/memory.limit_in_bytes"};
    char text[32];

    for (size_t i = 0; i < ARRAY_SIZE(paths); i++) {
        if (file_read_start(paths[i], text, sizeof(text)) < 0)
            continue;
        const uint32_t limit_mib = parse_mib(text, BYTES_PER_MIB);
        if (limit_mib > 0)
            return MIN(limit_mib, total_mib);
    }
    return total_mib;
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
        .total_mib = apply_container_limit(parse_mib(total + strlen(total_label), KIB_PER_MIB)),
        .available_mib = parse_mib(available + strlen(available_label), KIB_PER_MIB),
    };
    return 0;
}
