/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * os/memory - reads the memory of this machine or container, and of systemd units. It does not
 * block. `root` is the directory that contains proc and sys, which is "" except in tests.
 */
#ifndef BASE_OS_MEMORY_H
#define BASE_OS_MEMORY_H

#include <stdint.h>

struct memory_amount {
    uint32_t total_mib;
    uint32_t available_mib; /* Including the caches that the kernel or ZFS can drop. */
};

#define MEMORY_UNLIMITED ((struct memory_amount){UINT32_MAX, UINT32_MAX})

/* Returns 0 or a negative errno. */
int memory_read(const char *root, struct memory_amount *ret_amount);

typedef bool memory_unit_filter(const char *unit_name);

/*
 * Returns the smallest amounts that MemoryMax= and MemoryHigh= leave to the selected running units
 * and to their slices, or MEMORY_UNLIMITED.
 */
struct memory_amount memory_read_units(const char *root, memory_unit_filter *is_selected);

struct memory_process_visitor {
    void (*on_process)(void *owner, const char *unit_name, int pid);
    void *owner;
};

void memory_list_unit_processes(const char *root, memory_unit_filter *is_selected,
                                struct memory_process_visitor visitor);

/* Returns the OOM kills on this host since boot, including those for a cgroup's limit; or 0. */
uint64_t memory_count_oom_kills(const char *root);

#endif
