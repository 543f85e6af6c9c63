/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the peer status that another node's reghad sends. An accepted status must be within bounds
 * and survive an encode/decode round trip.
 */
#include <assert.h>
#include <string.h>

#include "supervisord/cluster/peer_status.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct peer_status status, decoded_again;
    uint8_t encoded[8192];

    if (!peer_status_decode(bytes, size, &status))
        return 0;
    assert(status.registry_count <= PEER_STATUS_REGISTRIES_MAX &&
           status.probe_count <= PEER_STATUS_PROBES_MAX);
    assert(status.client_port_count <= PEER_STATUS_CLIENT_PORTS_MAX);
    assert(memchr(status.version, '\0', sizeof(status.version)));
    for (size_t i = 0; i < status.registry_count; i++)
        assert(memchr(status.registries[i].digest, '\0', sizeof(status.registries[i].digest)));
    for (size_t i = 0; i < status.probe_count; i++)
        assert(status.probes[i].last_success_age_ns >= PEER_STATUS_AGE_NEVER);
    assert(status.health.issue_count <= PEER_STATUS_ISSUES_MAX &&
           status.health.level < PEER_STATUS_HEALTH_COUNT);
    for (size_t i = 0; i < status.health.issue_count; i++) {
        const char *code = status.health.issues[i].code;

        assert(memchr(status.health.issues[i].text, '\0', PEER_STATUS_ISSUE_TEXT_BYTES));
        assert(memchr(code, '\0', PEER_STATUS_ISSUE_CODE_BYTES));
        assert(memchr(status.health.issues[i].object_name, '\0', PEER_STATUS_ISSUE_OBJECT_BYTES));
        assert(memchr(status.health.issues[i].hint_detail, '\0', PEER_STATUS_ISSUE_DETAIL_BYTES));
        assert(code[strspn(code, "abcdefghijklmnopqrstuvwxyz0123456789-")] == '\0');
    }
    const size_t length = peer_status_encode(&status, encoded, sizeof(encoded));
    assert(peer_status_decode(encoded, length, &decoded_again));
    assert(memcmp(&status, &decoded_again, sizeof(status)) == 0);
    return 0;
}
