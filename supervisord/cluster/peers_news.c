/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/cluster/peers_news.h"

#include <stddef.h>
#include <string.h>

#include "base/fnv.h"
#include "base/integer.h"
#include "base/monotime.h"
#include "base/net/address.h"
#include "probes/message.h"

/*
 * the value of one item of a node's news, while it is read or written.
 *
 * Pure. Beyond its end a reader gets zeros, and a writer adds nothing. Numbers are little endian.
 */

struct item {
    uint8_t *to;
    const uint8_t *from;
    size_t used_bytes, size_bytes;
};

#define NO_AGE UINT32_MAX

static void item_put(struct item *item, const void *bytes, size_t length_bytes)
{
    if (length_bytes <= item->size_bytes - item->used_bytes)
        memcpy(item->to + item->used_bytes, bytes, length_bytes);
    item->used_bytes += length_bytes <= item->size_bytes - item->used_bytes ? length_bytes : 0;
}

static void item_put_number(struct item *item, uint64_t number, size_t length_bytes)
{
    uint8_t bytes[8];

    integer_put_le(bytes, sizeof(bytes), number);
    item_put(item, bytes, length_bytes);
}

/* Milliseconds: 49 days, and older is as old as that. -1: never, or it is not there at all. */
static void item_put_age(struct item *item, int64_t age_ns)
{
    const int64_t age_ms = age_ns / NS_PER_MS;

    if (age_ns < 0)
        item_put_number(item, NO_AGE, 4);
    else
        item_put_number(item, age_ms < NO_AGE ? (uint32_t)age_ms : NO_AGE - 1, 4);
}

/* A text is the rest of the item, cut to the room there is. `text` is zero before. */
static void item_put_text(struct item *item, const char *text)
{
    item_put(item, text, strlen(text));
}

/* of up to 4 bytes */
static uint32_t item_get_number(struct item *item, size_t length_bytes)
{
    uint32_t number = 0;

    for (size_t at = 0; at < length_bytes && item->used_bytes < item->size_bytes; at++)
        number |= (uint32_t)item->from[item->used_bytes++] << (8 * at);
    return number;
}

static int64_t item_get_age(struct item *item)
{
    if (item->size_bytes - item->used_bytes < 4)
        return -1;
    const uint32_t age_ms = item_get_number(item, 4);
    return age_ms == NO_AGE ? -1 : age_ms * NS_PER_MS;
}

static void item_get_text(struct item *item, char *text, size_t size_bytes)
{
    const size_t left_bytes = item->size_bytes - item->used_bytes;
    const size_t length_bytes = left_bytes < size_bytes ? left_bytes : size_bytes - 1;

    for (size_t at = 0; at < length_bytes && item->from[item->used_bytes + at] != '\0'; at++)
        text[at] = (char)item->from[item->used_bytes + at];
    item->used_bytes = item->size_bytes;
}

/* of 8 */
static uint64_t item_get_long(struct item *item)
{
    const uint64_t low = item_get_number(item, 4);

    return low | (uint64_t)item_get_number(item, 4) << 32;
}

/* The family as a byte, which the reader takes first, then the address. Family 0: unknown, or cut. */
static void item_put_address(struct item *item, const struct address *address)
{
    item_put_number(item, address->family, 1);
    item_put(item, address->bytes, address_bytes(address));
}

static struct address item_get_address(struct item *item, uint8_t family)
{
    const size_t length_bytes = family == AF_INET6 ? ADDRESS_IPV6_BYTES : ADDRESS_IPV4_BYTES;

    if ((family != AF_INET && family != AF_INET6) ||
        item->size_bytes - item->used_bytes < length_bytes)
        return (struct address){0};
    item->used_bytes += length_bytes;
    return address_from_bytes(family, item->from + item->used_bytes - length_bytes);
}

/* Encoding and decoding of the items. */

/* News begin with these two bytes. A layout that older readers cannot skip needs others. */
#define MAGIC_0 0x52
#define MAGIC_1 0x4e

#define HEAD_BYTES 3 /* tag, and 16 bits of length */

/* On the wire for ever; see the head of the header. */
enum tag {
    TAG_NODE = 1,      /* serial 4, mode 1, paused 1 */
    TAG_VERSION = 2,   /* text */
    TAG_ELIGIBLE = 3,  /* a bit for each VRID */
    TAG_REGISTRY = 4,  /* state 1, flags 1, failed age 4, digest 6, hash 4 */
    TAG_PROBE = 5,     /* hash 4, health 1, success age 4, failure age 4 */
    TAG_FORCED = 6,    /* a bit for each VRID */
    TAG_SUCCESSOR = 7, /* hash 4, how many VRIDs go to this node 1, each of them 1 */
    TAG_SETTINGS = 8,  /* hash 4 */
    TAG_SOURCES = 9,   /* family 1 and the address, one after the other */
    TAG_CLOCK = 10,    /* seconds 4 */
    TAG_SHARE = 11,    /* id 4, serves 1, reserve 1, family 1, address, hash 4, counters 4+3*8 */
    TAG_OBSTACLE = 12, /* hash 4 of a probe before it, obstacle 1 */
    TAG_AWAITS = 13,   /* nothing: it cannot tell of its shared ports yet */
};

#define DIGEST_RAW_BYTES (PEERS_NEWS_DIGEST_BYTES / 2)

/* Digests travel as bytes: hexadecimal digits, or none. */

static int nibble_of(char digit)
{
    if (digit >= '0' && digit <= '9')
        return digit - '0';
    return digit >= 'a' && digit <= 'f' ? digit - 'a' + 10 : 0;
}

static void put_digest(struct item *item, const char *digest)
{
    uint8_t raw[DIGEST_RAW_BYTES] = {0};

    for (size_t at = 0; at < 2 * sizeof(raw) && digest[at] != '\0'; at++)
        raw[at / 2] |= (uint8_t)(nibble_of(digest[at]) << (at % 2 ? 0 : 4));
    item_put(item, raw, sizeof(raw));
}

static void get_digest(struct item *item, char digest[PEERS_NEWS_DIGEST_BYTES])
{
    static const char digits[] = "0123456789abcdef";
    uint8_t some = 0;

    for (size_t at = 0; at < DIGEST_RAW_BYTES; at++) {
        const uint8_t byte = (uint8_t)item_get_number(item, 1);
        some |= byte;
        digest[2 * at] = digits[byte >> 4];
        digest[2 * at + 1] = digits[byte & 15];
    }
    if (some == 0)
        memset(digest, 0, PEERS_NEWS_DIGEST_BYTES);
}

/* Writing. */

struct writer {
    uint8_t *bytes;
    size_t used_bytes, size_bytes;
};

/* An item is built aside, and goes in whole or not at all. */
static void add(struct writer *writer, enum tag tag, const struct item *item)
{
    uint8_t *to = writer->bytes + writer->used_bytes;

    if (HEAD_BYTES + item->used_bytes > writer->size_bytes - writer->used_bytes)
        return;
    to[0] = (uint8_t)tag;
    to[1] = (uint8_t)item->used_bytes;
    to[2] = (uint8_t)(item->used_bytes >> 8);
    memcpy(to + HEAD_BYTES, item->to, item->used_bytes);
    writer->used_bytes += HEAD_BYTES + item->used_bytes;
}

/* Those that have `flag`; nothing if none has. */
static void add_flagged(struct writer *writer, enum tag tag, const struct peers_news *news,
                        uint8_t flag)
{
    uint8_t bits[PEERS_NEWS_VRIDS / 8] = {0}, some = 0;
    const struct item item = {.to = bits, .used_bytes = sizeof(bits)};

    for (size_t vrid = 0; vrid < PEERS_NEWS_VRIDS; vrid++)
        if (news->routers[vrid].flags & flag)
            some = bits[vrid / 8] |= (uint8_t)(1 << vrid % 8);
    if (some != 0)
        add(writer, tag, &item);
}

/* All that go to the same node as `first`, which is the first of them. */
static void add_successor(struct writer *writer, const struct peers_news *news, size_t first)
{
    const uint32_t hash = news->routers[first].successor_hash;
    uint8_t bytes[5 + PEERS_NEWS_VRIDS], count = 0;
    struct item item = {.to = bytes, .size_bytes = sizeof(bytes)};

    item_put_number(&item, hash, 4);
    item_put_number(&item, 0, 1);
    for (size_t vrid = first; vrid < PEERS_NEWS_VRIDS; vrid++) {
        if (news->routers[vrid].successor_hash != hash)
            continue;
        item_put_number(&item, (uint32_t)vrid, 1);
        bytes[4] = ++count;
    }
    add(writer, TAG_SUCCESSOR, &item);
}

static void add_successors(struct writer *writer, const struct peers_news *news)
{
    for (size_t vrid = 0; vrid < PEERS_NEWS_VRIDS; vrid++) {
        const uint32_t hash = news->routers[vrid].successor_hash;
        size_t first = 0;

        while (news->routers[first].successor_hash != hash)
            first++;
        if (hash != 0 && first == vrid)
            add_successor(writer, news, vrid);
    }
}

static void add_registry(struct writer *writer, const struct peers_news_registry *registry)
{
    uint8_t bytes[32];
    struct item item = {.to = bytes, .size_bytes = sizeof(bytes)};

    item_put_number(&item, registry->state, 1);
    item_put_number(&item, registry->flags, 1);
    item_put_age(&item, registry->failed_age_ns);
    put_digest(&item, registry->digest);
    item_put_number(&item, registry->name_hash, 4);
    add(writer, TAG_REGISTRY, &item);
}

static void add_probe(struct writer *writer, const struct peers_news_probe *probe)
{
    uint8_t bytes[16];
    struct item item = {.to = bytes, .size_bytes = sizeof(bytes)};

    item_put_number(&item, probe->name_hash, 4);
    item_put_number(&item, probe->health, 1);
    item_put_age(&item, probe->success_age_ns);
    item_put_age(&item, probe->failure_age_ns);
    add(writer, TAG_PROBE, &item);
}

/* Among the last items, which a full frame has no room for: others matter more. */
static void add_settings(struct writer *writer, const struct peers_news *news)
{
    uint8_t bytes[4];
    struct item item = {.to = bytes, .size_bytes = sizeof(bytes)};

    item_put_number(&item, news->settings_hash, 4);
    add(writer, TAG_SETTINGS, &item);
}

static void add_node(struct writer *writer, const struct peers_news *news)
{
    uint8_t bytes[64];
    struct item item = {.to = bytes, .size_bytes = sizeof(bytes)};

    item_put_number(&item, news->serial, 4);
    item_put_number(&item, news->mode, 1);
    item_put_number(&item, news->is_paused, 1);
    add(writer, TAG_NODE, &item);
    item.used_bytes = 0;
    item_put_text(&item, news->version);
    add(writer, TAG_VERSION, &item);
}

static void add_sources(struct writer *writer, const struct peers_news *news)
{
    uint8_t bytes[PEERS_NEWS_SOURCES * (1 + ADDRESS_IPV6_BYTES)];
    struct item item = {.to = bytes, .size_bytes = sizeof(bytes)};

    for (size_t at = 0; at < news->source_count; at++)
        item_put_address(&item, &news->sources[at]);
    if (news->source_count > 0)
        add(writer, TAG_SOURCES, &item);
}

static void add_clock(struct writer *writer, const struct peers_news *news)
{
    uint8_t bytes[4];
    struct item item = {.to = bytes, .size_bytes = sizeof(bytes)};

    item_put_number(&item, news->wall_s, 4);
    if (news->wall_s != 0)
        add(writer, TAG_CLOCK, &item);
}

static void add_share(struct writer *writer, const struct peers_news_share *share)
{
    uint8_t bytes[64];
    struct item item = {.to = bytes, .size_bytes = sizeof(bytes)};

    item_put_number(&item, share->id, 4);
    item_put_number(&item, share->serves, 1);
    item_put_number(&item, share->is_reserve, 1);
    item_put_address(&item, &share->address);
    item_put_number(&item, share->addresses_hash, 4);
    item_put_number(&item, share->ended, 4);
    item_put_number(&item, share->connections, 8);
    item_put_number(&item, share->sent_bytes, 8);
    item_put_number(&item, share->received_bytes, 8);
    add(writer, TAG_SHARE, &item);
}

static void add_obstacle(struct writer *writer, const struct peers_news_probe *probe)
{
    uint8_t bytes[5];
    struct item item = {.to = bytes, .size_bytes = sizeof(bytes)};

    item_put_number(&item, probe->name_hash, 4);
    item_put_number(&item, probe->obstacle, 1);
    if (probe->obstacle != PROBE_BLOCKER_NONE)
        add(writer, TAG_OBSTACLE, &item);
}

size_t peers_news_encode(const struct peers_news *news, uint8_t *bytes, size_t size_bytes)
{
    struct writer writer = {.bytes = bytes, .size_bytes = size_bytes};

    if (size_bytes < 2)
        return 0;
    bytes[writer.used_bytes++] = MAGIC_0;
    bytes[writer.used_bytes++] = MAGIC_1;
    add_node(&writer, news);
    add_flagged(&writer, TAG_ELIGIBLE, news, PEERS_NEWS_ELIGIBLE);
    add_flagged(&writer, TAG_FORCED, news, PEERS_NEWS_FORCED);
    add_successors(&writer, news);
    for (size_t at = 0; at < news->registry_count; at++)
        add_registry(&writer, &news->registries[at]);
    if (news->awaits_shares)
        add(&writer, TAG_AWAITS, &(struct item){.to = bytes});
    for (size_t at = 0; at < news->share_count; at++)
        add_share(&writer, &news->shares[at]);
    for (size_t at = 0; at < news->probe_count; at++)
        add_probe(&writer, &news->probes[at]);
    add_settings(&writer, news);
    add_sources(&writer, news);
    add_clock(&writer, news);
    for (size_t at = 0; at < news->probe_count; at++)
        add_obstacle(&writer, &news->probes[at]);
    return writer.used_bytes;
}

/* Reading. Entries that there is no room for are passed over. */

static void take_node(struct item *item, struct peers_news *news)
{
    news->serial = item_get_number(item, 4);
    news->mode = (uint8_t)item_get_number(item, 1);
    news->is_paused = item_get_number(item, 1) != 0;
}

static void take_flagged(struct item *item, struct peers_news *news, uint8_t flag)
{
    for (size_t vrid = 0; vrid < PEERS_NEWS_VRIDS && vrid / 8 < item->size_bytes; vrid++)
        if (item->from[vrid / 8] >> vrid % 8 & 1)
            news->routers[vrid].flags |= flag;
}

static void take_successor(struct item *item, struct peers_news *news)
{
    const uint32_t hash = item_get_number(item, 4), count = item_get_number(item, 1);

    for (size_t at = 0; at < count && item->used_bytes < item->size_bytes; at++)
        news->routers[item_get_number(item, 1)].successor_hash = hash;
}

static void take_registry(struct item *item, struct peers_news *news)
{
    if (news->registry_count == PEERS_NEWS_REGISTRIES)
        return;
    struct peers_news_registry *registry = &news->registries[news->registry_count++];
    registry->state = (uint8_t)item_get_number(item, 1);
    registry->flags = (uint8_t)item_get_number(item, 1);
    registry->failed_age_ns = item_get_age(item);
    get_digest(item, registry->digest);
    registry->name_hash = item_get_number(item, 4);
}

static void take_probe(struct item *item, struct peers_news *news)
{
    if (news->probe_count == PEERS_NEWS_PROBES)
        return;
    struct peers_news_probe *probe = &news->probes[news->probe_count++];
    probe->name_hash = item_get_number(item, 4);
    probe->health = (uint8_t)item_get_number(item, 1);
    probe->success_age_ns = item_get_age(item);
    probe->failure_age_ns = item_get_age(item);
}

static void take_obstacle(struct item *item, struct peers_news *news)
{
    const uint32_t hash = item_get_number(item, 4);
    size_t at = 0;

    while (at < news->probe_count && news->probes[at].name_hash != hash)
        at++;
    if (at < news->probe_count)
        news->probes[at].obstacle = (uint8_t)item_get_number(item, 1);
}

/* All or none. */
static void take_sources(struct item *item, struct peers_news *news)
{
    uint8_t family;

    while ((family = (uint8_t)item_get_number(item, 1)) == AF_INET || family == AF_INET6) {
        const struct address address = item_get_address(item, family);

        if (news->source_count == PEERS_NEWS_SOURCES || address.family == 0) {
            news->source_count = 0;
            memset(news->sources, 0, sizeof(news->sources));
            return;
        }
        news->sources[news->source_count++] = address;
    }
}

static void take_share(struct item *item, struct peers_news *news)
{
    if (news->share_count == PEERS_NEWS_SHARES)
        return;
    struct peers_news_share share = {.id = item_get_number(item, 4)};
    share.serves = item_get_number(item, 1) != 0;
    share.is_reserve = item_get_number(item, 1) != 0;
    share.address = item_get_address(item, (uint8_t)item_get_number(item, 1));
    share.addresses_hash = item_get_number(item, 4);
    share.ended = item_get_number(item, 4);
    share.connections = item_get_long(item);
    share.sent_bytes = item_get_long(item);
    share.received_bytes = item_get_long(item);
    if (share.address.family != 0)
        news->shares[news->share_count++] = share;
}

static void take(uint8_t tag, struct item *item, struct peers_news *news)
{
    if (tag == TAG_NODE)
        take_node(item, news);
    else if (tag == TAG_VERSION)
        item_get_text(item, news->version, sizeof(news->version));
    else if (tag == TAG_ELIGIBLE)
        take_flagged(item, news, PEERS_NEWS_ELIGIBLE);
    else if (tag == TAG_FORCED)
        take_flagged(item, news, PEERS_NEWS_FORCED);
    else if (tag == TAG_SUCCESSOR)
        take_successor(item, news);
    else if (tag == TAG_REGISTRY)
        take_registry(item, news);
    else if (tag == TAG_PROBE)
        take_probe(item, news);
    else if (tag == TAG_SETTINGS)
        news->settings_hash = item_get_number(item, 4);
    else if (tag == TAG_SOURCES)
        take_sources(item, news);
    else if (tag == TAG_AWAITS)
        news->awaits_shares = true;
    else if (tag == TAG_SHARE)
        take_share(item, news);
    else if (tag == TAG_OBSTACLE)
        take_obstacle(item, news);
    else if (tag == TAG_CLOCK)
        news->wall_s = item_get_number(item, 4);
}

bool peers_news_decode(const uint8_t *bytes, size_t length_bytes, struct peers_news *ret_news)
{
    size_t at = 2;

    if (length_bytes < 2 || bytes[0] != MAGIC_0 || bytes[1] != MAGIC_1)
        return false;
    memset(ret_news, 0, sizeof(*ret_news));
    while (length_bytes - at >= HEAD_BYTES) {
        const size_t size_bytes = bytes[at + 1] | (size_t)bytes[at + 2] << 8;
        struct item item = {.from = bytes + at + HEAD_BYTES, .size_bytes = size_bytes};

        if (size_bytes > length_bytes - at - HEAD_BYTES)
            break;
        take(bytes[at], &item, ret_news);
        at += HEAD_BYTES + size_bytes;
    }
    return true;
}

uint32_t peers_news_hash(const char *name)
{
    const uint32_t hash = fnv32_add(FNV32_INIT, name, strlen(name));

    return hash != 0 ? hash : 1;
}

bool peers_news_differs(const struct peers_news_registry *registry, const char *digest)
{
    return registry->digest[0] != '\0' && digest[0] != '\0' &&
           memcmp(registry->digest, digest, PEERS_NEWS_DIGEST_BYTES - 1) != 0;
}

bool peers_news_probe_succeeds(const struct peers_news_probe *probe)
{
    return probe->health == PROBE_UP && probe->failure_age_ns < 0 && probe->success_age_ns >= 0;
}

const struct peers_news_probe *peers_news_probe(const struct peers_news *news, const char *name)
{
    const uint32_t hash = peers_news_hash(name);

    for (size_t at = 0; at < news->probe_count; at++)
        if (news->probes[at].name_hash == hash)
            return &news->probes[at];
    return NULL;
}

const struct peers_news_registry *peers_news_registry(const struct peers_news *news,
                                                      const char *name)
{
    const uint32_t hash = peers_news_hash(name);

    for (size_t at = 0; at < news->registry_count; at++)
        if (news->registries[at].name_hash == hash)
            return &news->registries[at];
    return NULL;
}

const struct peers_news_share *peers_news_share(const struct peers_news *news, uint32_t id)
{
    for (size_t at = 0; at < news->share_count; at++)
        if (news->shares[at].id == id)
            return &news->shares[at];
    return NULL;
}
