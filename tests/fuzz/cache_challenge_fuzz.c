/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the reader of an upstream's challenge. The realm must be safe to print. */
#include <assert.h>
#include <stdint.h>

#include "supervisord/tools/admin/cache/challenge.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct admin_cache_challenge challenge;

    if (admin_cache_challenge_parse((const char *)bytes, size, &challenge))
        for (const char *c = challenge.realm; *c != '\0'; c++)
            assert(*c >= ' ' && *c <= '~');
    return 0;
}
