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
#ifndef SUPERVISORD_PEERS_NEWS_H
#define SUPERVISORD_PEERS_NEWS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/net/address.h"

#define PEERS_NEWS_VERSION_BYTES 32
#define PEERS_NEWS_DIGEST_BYTES  13 /* its first digits, which tell it from others */
#define PEERS_NEWS_REGISTRIES    16
#define PEERS_NEWS_PROBES        24
#define PEERS_NEWS_VRIDS         256
#define PEERS_NEWS_SOURCES       8
#define PEERS_NEWS_SHARES        8
#define PEERS_NEWS_NEVER         (-1)

enum peers_news_flag {
    PEERS_NEWS_READONLY = 1 << 0, /* of a registry: it refuses pushes */
    PEERS_NEWS_READY = 1 << 1,    /* its probe has succeeded since it was started */
    PEERS_NEWS_STOPPED = 1 << 2,  /* people keep it stopped */
    PEERS_NEWS_ELIGIBLE = 1 << 0, /* of a router */
    PEERS_NEWS_FORCED = 1 << 1, /* of a router: its successor takes it whether or not it is well */
};

struct peers_news_registry {
    uint32_t name_hash;
    char digest[PEERS_NEWS_DIGEST_BYTES]; /* of what a start there would use; "": unknown */
    uint8_t state;                        /* enum registry_state */
    uint8_t flags;
    int64_t failed_age_ns; /* since it last failed there; PEERS_NEWS_NEVER */
};

/* A probe of something shared. */
struct peers_news_probe {
    uint32_t name_hash;
    uint8_t health;         /* enum probe_health */
    int64_t success_age_ns; /* since the last success began; PEERS_NEWS_NEVER */
    int64_t failure_age_ns; /* since the first failure after that began */
    uint8_t obstacle;       /* enum probe_obstacle, or one of a later version */
};

struct peers_news_router {
    uint32_t successor_hash; /* of the node it is being handed over to; 0: none */
    uint8_t flags;
};

/* A port that the node shares with the others. Without padding, for news are compared as bytes. */
struct peers_news_share {
    uint64_t connections, sent_bytes, received_bytes;
    uint32_t id;
    uint32_t ended;         /* connections that no node had */
    struct address address; /* its own, on the link of the virtual router */
    bool serves;
    bool is_reserve;         /* only if no other does: it is degraded, or runs the former bundle */
    uint32_t addresses_hash; /* of the virtual ones */
};

struct peers_news {
    uint32_t serial; /* another one with each change: a reader dates the ages by it */
    char version[PEERS_NEWS_VERSION_BYTES];
    uint8_t mode; /* enum operator_mode */
    bool is_paused;
    bool awaits_shares;     /* it has just started, and cannot tell of its shared ports yet */
    uint32_t settings_hash; /* of the text of its configuration; 0: unknown */
    uint32_t wall_s;        /* its clock, since 1970; 0: not told */
    size_t source_count;    /* 0: not told, or they are more */
    struct address sources[PEERS_NEWS_SOURCES]; /* all that its adverts come from */
    size_t registry_count;
    struct peers_news_registry registries[PEERS_NEWS_REGISTRIES];
    size_t share_count;
    struct peers_news_share shares[PEERS_NEWS_SHARES];
    size_t probe_count;
    struct peers_news_probe probes[PEERS_NEWS_PROBES];
    struct peers_news_router
        routers[PEERS_NEWS_VRIDS]; /* by their VRIDs; see world_lead_number() */
};

/* Whether its last attempt was a success, and it is UP. */
bool peers_news_probe_succeeds(const struct peers_news_probe *probe);

/* Returns how many of `size_bytes` were used. */
size_t peers_news_encode(const struct peers_news *news, uint8_t *bytes, size_t size_bytes);

/*
 * Returns whether these bytes are news at all; then `ret_news` has what could be read of them. An
 * item that is cut short ends them.
 */
bool peers_news_decode(const uint8_t *bytes, size_t length_bytes, struct peers_news *ret_news);

uint32_t peers_news_hash(const char *name); /* never 0 */

/* Whether the node has told a digest of it, and `digest`, which is whole, is another one. */
bool peers_news_differs(const struct peers_news_registry *registry, const char *digest);

/* The entry of this name; NULL: there is none. */
const struct peers_news_probe *peers_news_probe(const struct peers_news *news, const char *name);
const struct peers_news_registry *peers_news_registry(const struct peers_news *news,
                                                      const char *name);
const struct peers_news_share *peers_news_share(const struct peers_news *news, uint32_t id);

#endif
