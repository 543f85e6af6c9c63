/* SPDX-License-Identifier: GPL-2.0-or-later */
/* os/memory - reads the memory of this machine or container. It does not block. */
#ifndef BASE_OS_MEMORY_H
#define BASE_OS_MEMORY_H

#include <stdint.h>

struct memory_amount {
    uint32_t total_mib;
    uint32_t available_mib; /* Including the caches that the kernel can drop. */
};

/* Returns 0 or a negative errno. */
int memory_read(struct memory_amount *ret_amount);

#endif
