/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * peers_news - what reghad tells of itself in peer frames, as bytes.
 *
 * Pure. Made for two versions at once: a list of items, each a tag, a length and a value. A reader
 * passes over tags it does not know and over what a value has beyond what it knows, and takes what
 * is missing as zero; so fields are only ever added, at the end of a value or under a new tag, and
 * no tag is used twice for different things. Names travel as their hashes. The writer puts in what
 * matters first and leaves out what has no room: in a frame there is some for all virtual routers and
 * registries that settings allow. Spans are ages, for clocks of two nodes have nothing to do with each
 * other; they are told to be compared alone.
 */
#ifndef SUPERVISORD_CLUSTER_PEER_STATUS_H
#define SUPERVISORD_CLUSTER_PEER_STATUS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/net/address.h"

#define PEER_STATUS_VERSION_BYTES 32
#define PEER_STATUS_DIGEST_BYTES  13 /* its first digits, which tell it from others */
#define PEER_STATUS_REGISTRIES    16
#define PEER_STATUS_PROBES        24
#define PEER_STATUS_VRIDS         256
#define PEER_STATUS_SOURCES       8
#define PEER_STATUS_SHARES        8
#define PEER_STATUS_NEVER         (-1)

enum peer_status_flag {
    PEER_STATUS_READONLY = 1 << 0, /* of a registry: it refuses pushes */
    PEER_STATUS_READY = 1 << 1,    /* its probe has succeeded since it was started */
    PEER_STATUS_STOPPED = 1 << 2,  /* people keep it stopped */
    PEER_STATUS_ELIGIBLE = 1 << 0, /* of a router */
    PEER_STATUS_FORCED = 1 << 1, /* of a router: its successor takes it whether or not it is well */
};

struct peer_status_registry {
    uint32_t name_hash;
    char digest[PEER_STATUS_DIGEST_BYTES]; /* of what a start there would use; "": unknown */
    uint8_t state;                         /* enum registry_state */
    uint8_t flags;
    int64_t failed_age_ns; /* since it last failed there; PEERS_NEWS_NEVER */
};

/* A probe of something shared. */
struct peer_status_probe {
    uint32_t name_hash;
    uint8_t health;         /* enum probe_health */
    int64_t success_age_ns; /* since the last success began; PEERS_NEWS_NEVER */
    int64_t failure_age_ns; /* since the first failure after that began */
    uint8_t blocker;        /* enum probe_obstacle, or one of a later version */
};

struct peer_status_router {
    uint32_t successor_hash; /* of the node it is being handed over to; 0: none */
    uint8_t flags;
};

/* A port that the node shares with the others. Without padding, for news are compared as bytes. */
struct peer_status_share {
    uint64_t connections, sent_bytes, received_bytes;
    uint32_t id;
    uint32_t orphans_reset; /* connections that no node had */
    struct address address; /* its own, on the link of the virtual router */
    bool serves;
    bool is_reserve;         /* only if no other does: it is degraded, or runs the former bundle */
    uint32_t addresses_hash; /* of the virtual ones */
};

struct peer_status {
    uint32_t serial; /* another one with each change: a reader dates the ages by it */
    char version[PEER_STATUS_VERSION_BYTES];
    uint8_t mode; /* enum operator_mode */
    bool is_paused;
    bool shares_pending;    /* it has just started, and cannot tell of its shared ports yet */
    uint32_t settings_hash; /* of the text of its configuration; 0: unknown */
    uint32_t wall_s;        /* its clock, since 1970; 0: not told */
    size_t source_count;    /* 0: not told, or they are more */
    struct address sources[PEER_STATUS_SOURCES]; /* all that its adverts come from */
    size_t registry_count;
    struct peer_status_registry registries[PEER_STATUS_REGISTRIES];
    size_t share_count;
    struct peer_status_share shares[PEER_STATUS_SHARES];
    size_t probe_count;
    struct peer_status_probe probes[PEER_STATUS_PROBES];
    struct peer_status_router
        routers[PEER_STATUS_VRIDS]; /* by their VRIDs; see world_lead_number() */
};

/* Whether its last attempt was a success, and it is UP. */
bool peer_status_probe_succeeds(const struct peer_status_probe *probe);

/* Returns how many of `size_bytes` were used. */
size_t peer_status_encode(const struct peer_status *status, uint8_t *bytes, size_t size_bytes);

/*
 * Returns whether these bytes are news at all; then `ret_news` has what could be read of them. An
 * item that is cut short ends them.
 */
bool peer_status_decode(const uint8_t *bytes, size_t length_bytes, struct peer_status *ret_status);

uint32_t peer_status_hash(const char *name); /* never 0 */

/* Whether the node has told a digest of it, and `digest`, which is whole, is another one. */
bool peer_status_digest_differs(const struct peer_status_registry *registry, const char *digest);

/* The entry of this name; NULL: there is none. */
const struct peer_status_probe *peer_status_probe(const struct peer_status *status,
                                                  const char *name);
const struct peer_status_registry *peer_status_registry(const struct peer_status *status,
                                                        const char *name);
const struct peer_status_share *peer_status_share(const struct peer_status *status, uint32_t id);

#endif
