/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * peer_status - encodes and decodes the status that reghad sends to the other nodes in heartbeats.
 *
 * Pure. The format is a list of tag-length-value items, designed for mixed versions. A reader skips
 * unknown tags and trailing bytes of a value, and treats missing fields as zero. Fields are
 * therefore only ever added, at the end of a value or under a new tag, and tags are never reused.
 * Names are sent as hashes. The writer emits the most important items first and omits what does not
 * fit; a frame has space for all virtual routers and registries that the settings allow. Times are
 * sent as ages, because the nodes' clocks are unrelated; the clocks themselves are sent only to be
 * compared.
 */
#ifndef SUPERVISORD_CLUSTER_PEER_STATUS_H
#define SUPERVISORD_CLUSTER_PEER_STATUS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/net/address.h"

#define PEER_STATUS_VERSION_BYTES  32
#define PEER_STATUS_DIGEST_BYTES   13 /* A digest prefix, long enough to distinguish digests. */
#define PEER_STATUS_REGISTRIES_MAX 16
#define PEER_STATUS_PROBES_MAX     24
#define PEER_STATUS_VRIDS          256
#define PEER_STATUS_SOURCES_MAX    8
#define PEER_STATUS_SHARES_MAX     8
#define PEER_STATUS_NEVER          (-1)

enum peer_status_flag {
    PEER_STATUS_READONLY = 1 << 0, /* Registry flag: it rejects pushes. */
    PEER_STATUS_READY = 1 << 1,    /* Registry flag: its probe has succeeded since it started. */
    PEER_STATUS_STOPPED = 1 << 2,  /* Registry flag: an operator has stopped it. */
    PEER_STATUS_ELIGIBLE = 1 << 0, /* Router flag: the node may become Active. */
    /* Router flag: the successor takes over even if it is unhealthy. */
    PEER_STATUS_FORCED = 1 << 1,
};

struct peer_status_registry {
    uint32_t name_hash;
    /* Digest of the configuration that a start would use; empty if unknown. */
    char digest[PEER_STATUS_DIGEST_BYTES];
    uint8_t state; /* An enum registry_state. */
    uint8_t flags;
    /* Time since the registry last failed on that node, or PEER_STATUS_NEVER. */
    int64_t failed_age_ns;
};

/* Status of a probe of a shared resource. */
struct peer_status_probe {
    uint32_t name_hash;
    uint8_t health; /* An enum probe_health. */
    /* Time since the last successful attempt started, or PEER_STATUS_NEVER. */
    int64_t success_age_ns;
    int64_t failure_age_ns; /* Time since the first failed attempt after that started. */
    uint8_t blocker;        /* An enum probe_blocker, or a value from a later version. */
};

struct peer_status_router {
    uint32_t successor_hash; /* Name hash of the handover's successor; 0 if none. */
    uint8_t flags;
};

/* Status of a shared port on the node. Has no padding, because statuses are compared bytewise. */
struct peer_status_share {
    uint64_t connections, sent_bytes, received_bytes;
    uint32_t id;
    uint32_t orphans_reset; /* Orphaned connections that the node has reset. */
    struct address address; /* The node's own address on the virtual router's link. */
    bool is_serving;
    /* Serves only if no other node does, because it is degraded or runs the previous bundle. */
    bool is_reserve;
    uint32_t addresses_hash; /* Hash of the virtual addresses. */
};

struct peer_status {
    /* Changes with each update. The receiver dates the ages from its first sight of a serial. */
    uint32_t serial;
    char version[PEER_STATUS_VERSION_BYTES];
    uint8_t mode; /* An enum operator_mode. */
    bool is_paused;
    bool shares_pending;    /* The node has just started and cannot report its shared ports yet. */
    uint32_t settings_hash; /* Hash of the node's configuration text; 0 if unknown. */
    uint32_t wall_clock_s;  /* The node's clock in seconds since 1970; 0 if not reported. */
    size_t source_count;    /* 0 if not reported or if there are too many. */
    struct address
        sources[PEER_STATUS_SOURCES_MAX]; /* All source addresses of the node's adverts. */
    size_t registry_count;
    struct peer_status_registry registries[PEER_STATUS_REGISTRIES_MAX];
    size_t share_count;
    struct peer_status_share shares[PEER_STATUS_SHARES_MAX];
    size_t probe_count;
    struct peer_status_probe probes[PEER_STATUS_PROBES_MAX];
    struct peer_status_router
        routers[PEER_STATUS_VRIDS]; /* Indexed by VRID; see world_leader_number(). */
};

/* Whether the probe is UP and its last attempt succeeded. */
bool peer_status_probe_succeeds(const struct peer_status_probe *probe);

/* Returns the number of bytes written, at most `size_bytes`. */
size_t peer_status_encode(const struct peer_status *status, uint8_t *bytes, size_t size_bytes);

/*
 * Returns whether the bytes are a peer status; if so, `ret_status` holds what could be decoded.
 * Decoding stops at a truncated item.
 */
bool peer_status_decode(const uint8_t *bytes, size_t length_bytes, struct peer_status *ret_status);

uint32_t peer_status_hash_name(const char *name); /* Never returns 0. */

/* Whether the node reported a digest that is not a prefix of the full `digest`. */
bool peer_status_digest_differs(const struct peer_status_registry *registry, const char *digest);

/* These return the matching entry, or NULL. */
const struct peer_status_probe *peer_status_probe(const struct peer_status *status,
                                                  const char *name);
const struct peer_status_registry *peer_status_registry(const struct peer_status *status,
                                                        const char *name);
const struct peer_status_share *peer_status_share(const struct peer_status *status, uint32_t id);

#endif
