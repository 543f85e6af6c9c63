/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the decoder of bundles, which come from other nodes or from disk. An accepted bundle must
 * re-encode to the same bytes, so that its digest depends only on its content.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/bundle.h"
#include "registry-launcher/bundle/users.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct bundle bundle;

    if (bundle_decode(bytes, size, &bundle) < 0) {
        assert(bundle.count == 0);
        return 0;
    }
    uint8_t *reencoded = malloc(size);
    assert(reencoded != NULL);
    assert(bundle_encode(&bundle, reencoded, size) == (int64_t)size);
    assert(memcmp(reencoded, bytes, size) == 0);
    free(reencoded);
    for (size_t i = 0; i < bundle.count; i++)
        (void)registry_bundle_users_can_skip_restart(&bundle, &bundle, i);
    return 0;
}
