/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What another node's reghad says of itself: whatever it is, it is bounded, and can be told again. */
#include <assert.h>
#include <string.h>

#include "supervisord/cluster/peer_status.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct peer_status news, again;
    uint8_t told[8192];

    if (!peer_status_decode(bytes, size, &news))
        return 0;
    assert(news.registry_count <= PEER_STATUS_REGISTRIES && news.probe_count <= PEER_STATUS_PROBES);
    assert(memchr(news.version, '\0', sizeof(news.version)));
    for (size_t at = 0; at < news.registry_count; at++)
        assert(memchr(news.registries[at].digest, '\0', sizeof(news.registries[at].digest)));
    for (size_t at = 0; at < news.probe_count; at++)
        assert(news.probes[at].success_age_ns >= PEER_STATUS_NEVER);
    const size_t length = peer_status_encode(&news, told, sizeof(told));
    assert(peer_status_decode(told, length, &again));
    assert(memcmp(&news, &again, sizeof(news)) == 0);
    return 0;
}
