/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/cluster/peer_status.h"

#include <stddef.h>
#include <string.h>

#include "base/fnv.h"
#include "base/integer.h"
#include "base/monotime.h"
#include "base/net/address.h"
#include "probes/message.h"

/*
 * A cursor for reading or writing the value of one item in a peer status.
 *
 * Pure: no I/O, clock or global state. Reading past the end yields zeros, and writing past the end
 * is ignored. Numbers are little-endian.
 */

struct item {
    uint8_t *write_buffer;
    const uint8_t *read_buffer;
    size_t used_bytes, size_bytes;
};

#define NO_AGE UINT32_MAX

static void item_put(struct item *item, const void *bytes, size_t length_bytes)
{
    if (length_bytes <= item->size_bytes - item->used_bytes)
        memcpy(item->write_buffer + item->used_bytes, bytes, length_bytes);
    item->used_bytes += length_bytes <= item->size_bytes - item->used_bytes ? length_bytes : 0;
}

static void item_put_number(struct item *item, uint64_t number, size_t length_bytes)
{
    uint8_t bytes[8];

    integer_put_le(bytes, sizeof(bytes), number);
    item_put(item, bytes, length_bytes);
}

/* An age is encoded in milliseconds and saturates at 49 days. -1 means never or absent. */
static void item_put_age(struct item *item, int64_t age_ns)
{
    const int64_t age_ms = age_ns / NS_PER_MS;

    if (age_ns < 0)
        item_put_number(item, NO_AGE, 4);
    else
        item_put_number(item, age_ms < NO_AGE ? (uint32_t)age_ms : NO_AGE - 1, 4);
}

/*
 * Strings take up the rest of an item. item_get_text() truncates them to fit, and needs a zeroed
 * `text` buffer.
 */
static void item_put_text(struct item *item, const char *text)
{
    item_put(item, text, strlen(text));
}

/* Reads a little-endian number of up to 4 bytes. */
static uint32_t item_get_number(struct item *item, size_t length_bytes)
{
    uint32_t number = 0;

    for (size_t i = 0; i < length_bytes && item->used_bytes < item->size_bytes; i++)
        number |= (uint32_t)item->read_buffer[item->used_bytes++] << (8 * i);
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
    const size_t remaining_bytes = item->size_bytes - item->used_bytes;
    const size_t length_bytes = remaining_bytes < size_bytes ? remaining_bytes : size_bytes - 1;

    for (size_t i = 0; i < length_bytes && item->read_buffer[item->used_bytes + i] != '\0'; i++)
        text[i] = (char)item->read_buffer[item->used_bytes + i];
    item->used_bytes = item->size_bytes;
}

static uint64_t item_get_u64(struct item *item)
{
    const uint64_t low = item_get_number(item, 4);

    return low | (uint64_t)item_get_number(item, 4) << 32;
}

/*
 * An address is encoded as a family byte and the address bytes. The caller of item_get_address()
 * reads the family byte first. The result has family 0 if the family is unknown or the item is
 * truncated.
 */
static void item_put_address(struct item *item, const struct address *address)
{
    item_put_number(item, address->family, 1);
    item_put(item, address->bytes, address_size_bytes(address));
}

static struct address item_get_address(struct item *item, uint8_t family)
{
    const size_t length_bytes = family == AF_INET6 ? ADDRESS_IPV6_BYTES : ADDRESS_IPV4_BYTES;

    if ((family != AF_INET && family != AF_INET6) ||
        item->size_bytes - item->used_bytes < length_bytes)
        return (struct address){0};
    item->used_bytes += length_bytes;
    return address_from_bytes(family, item->read_buffer + item->used_bytes - length_bytes);
}

/* Encoding and decoding of the items. */

/*
 * Magic bytes at the start of a peer status. Change them if older readers would misinterpret a new
 * format.
 */
#define MAGIC_0 0x52
#define MAGIC_1 0x4e

#define ITEM_HEADER_BYTES 3 /* One tag byte and a 16-bit length. */

/*
 * Item tags, with the fields of each value and their sizes in bytes. Tag numbers must never change;
 * see peer_status.h.
 */
enum tag {
    TAG_NODE = 1,      /* Serial (4), mode (1), paused (1). */
    TAG_VERSION = 2,   /* Version string. */
    TAG_ELIGIBLE = 3,  /* One bit per VRID. */
    TAG_REGISTRY = 4,  /* State (1), flags (1), failure age (4), digest (6), name hash (4). */
    TAG_PROBE = 5,     /* Name hash (4), health (1), success age (4), failure age (4). */
    TAG_FORCED = 6,    /* One bit per VRID. */
    TAG_SUCCESSOR = 7, /* Hash of the handover's target node (4), VRID count (1), each VRID (1). */
    TAG_SETTINGS = 8,  /* Settings hash (4). */
    TAG_SOURCES = 9,   /* A sequence of family (1) and address. */
    TAG_CLOCK = 10,    /* Seconds (4). */
    /* ID (4), serves (1), reserve (1), family (1), address, hash (4), counters (4 + 3 * 8). */
    TAG_SHARE = 11,
    TAG_BLOCKER = 12,        /* Name hash of an earlier probe item (4), enum probe_blocker (1). */
    TAG_SHARES_PENDING = 13, /* No value. The node cannot report its load-balanced ports yet. */
};

#define DIGEST_RAW_BYTES (PEER_STATUS_DIGEST_BYTES / 2)

/* Returns the value of a hexadecimal digit, or 0. Digests are sent in binary. */

static int hex_value(char digit)
{
    if (digit >= '0' && digit <= '9')
        return digit - '0';
    return digit >= 'a' && digit <= 'f' ? digit - 'a' + 10 : 0;
}

static void item_put_digest(struct item *item, const char *digest)
{
    uint8_t raw[DIGEST_RAW_BYTES] = {0};

    for (size_t i = 0; i < 2 * sizeof(raw) && digest[i] != '\0'; i++)
        raw[i / 2] |= (uint8_t)(hex_value(digest[i]) << (i % 2 ? 0 : 4));
    item_put(item, raw, sizeof(raw));
}

static void item_get_digest(struct item *item, char digest[PEER_STATUS_DIGEST_BYTES])
{
    static const char digits[] = "0123456789abcdef";
    uint8_t any_bits = 0;

    for (size_t i = 0; i < DIGEST_RAW_BYTES; i++) {
        const uint8_t byte = (uint8_t)item_get_number(item, 1);
        any_bits |= byte;
        digest[2 * i] = digits[byte >> 4];
        digest[2 * i + 1] = digits[byte & 15];
    }
    if (any_bits == 0)
        memset(digest, 0, PEER_STATUS_DIGEST_BYTES);
}

/* Encoding. */

struct writer {
    uint8_t *bytes;
    size_t used_bytes, size_bytes;
};

/* Appends a prepared item completely, or not at all if it does not fit. */
static void add_item(struct writer *writer, enum tag tag, const struct item *item)
{
    uint8_t *destination = writer->bytes + writer->used_bytes;

    if (ITEM_HEADER_BYTES + item->used_bytes > writer->size_bytes - writer->used_bytes)
        return;
    destination[0] = (uint8_t)tag;
    destination[1] = (uint8_t)item->used_bytes;
    destination[2] = (uint8_t)(item->used_bytes >> 8);
    memcpy(destination + ITEM_HEADER_BYTES, item->write_buffer, item->used_bytes);
    writer->used_bytes += ITEM_HEADER_BYTES + item->used_bytes;
}

/*
 * Appends a bitmap of the virtual routers that have `flag` set. Appends nothing if the bitmap is
 * empty.
 */
static void add_flag_bitmap(struct writer *writer, enum tag tag, const struct peer_status *status,
                            uint8_t flag)
{
    uint8_t bits[PEER_STATUS_VRIDS / 8] = {0}, any_bits = 0;
    const struct item item = {.write_buffer = bits, .used_bytes = sizeof(bits)};

    for (size_t vrid = 0; vrid < PEER_STATUS_VRIDS; vrid++)
        if (status->routers[vrid].flags & flag)
            any_bits = bits[vrid / 8] |= (uint8_t)(1 << vrid % 8);
    if (any_bits != 0)
        add_item(writer, tag, &item);
}

/*
 * Appends one item that lists all virtual routers with the same handover target as `first_vrid`,
 * which is the lowest VRID among them.
 */
static void add_successor(struct writer *writer, const struct peer_status *status,
                          size_t first_vrid)
{
    const uint32_t hash = status->routers[first_vrid].successor_hash;
    uint8_t bytes[5 + PEER_STATUS_VRIDS], count = 0;
    struct item item = {.write_buffer = bytes, .size_bytes = sizeof(bytes)};

    item_put_number(&item, hash, 4);
    item_put_number(&item, 0, 1);
    for (size_t vrid = first_vrid; vrid < PEER_STATUS_VRIDS; vrid++) {
        if (status->routers[vrid].successor_hash != hash)
            continue;
        item_put_number(&item, (uint32_t)vrid, 1);
        bytes[4] = ++count;
    }
    add_item(writer, TAG_SUCCESSOR, &item);
}

static void add_successors(struct writer *writer, const struct peer_status *status)
{
    for (size_t vrid = 0; vrid < PEER_STATUS_VRIDS; vrid++) {
        const uint32_t hash = status->routers[vrid].successor_hash;
        size_t first_vrid = 0;

        while (status->routers[first_vrid].successor_hash != hash)
            first_vrid++;
        if (hash != 0 && first_vrid == vrid)
            add_successor(writer, status, vrid);
    }
}

static void add_registry(struct writer *writer, const struct peer_status_registry *registry)
{
    uint8_t bytes[32];
    struct item item = {.write_buffer = bytes, .size_bytes = sizeof(bytes)};

    item_put_number(&item, registry->state, 1);
    item_put_number(&item, registry->flags, 1);
    item_put_age(&item, registry->failed_age_ns);
    item_put_digest(&item, registry->digest);
    item_put_number(&item, registry->name_hash, 4);
    add_item(writer, TAG_REGISTRY, &item);
}

static void add_probe(struct writer *writer, const struct peer_status_probe *probe)
{
    uint8_t bytes[16];
    struct item item = {.write_buffer = bytes, .size_bytes = sizeof(bytes)};

    item_put_number(&item, probe->name_hash, 4);
    item_put_number(&item, probe->health, 1);
    item_put_age(&item, probe->success_age_ns);
    item_put_age(&item, probe->failure_age_ns);
    add_item(writer, TAG_PROBE, &item);
}

/*
 * Appends the settings hash. It is among the last items, so it is omitted if the heartbeat is full.
 */
static void add_settings_hash(struct writer *writer, const struct peer_status *status)
{
    uint8_t bytes[4];
    struct item item = {.write_buffer = bytes, .size_bytes = sizeof(bytes)};

    item_put_number(&item, status->settings_hash, 4);
    add_item(writer, TAG_SETTINGS, &item);
}

static void add_node(struct writer *writer, const struct peer_status *status)
{
    uint8_t bytes[64];
    struct item item = {.write_buffer = bytes, .size_bytes = sizeof(bytes)};

    item_put_number(&item, status->serial, 4);
    item_put_number(&item, status->mode, 1);
    item_put_number(&item, status->is_paused, 1);
    add_item(writer, TAG_NODE, &item);
    item.used_bytes = 0;
    item_put_text(&item, status->version);
    add_item(writer, TAG_VERSION, &item);
}

static void add_source_addresses(struct writer *writer, const struct peer_status *status)
{
    uint8_t bytes[PEER_STATUS_SOURCES_MAX * (1 + ADDRESS_IPV6_BYTES)];
    struct item item = {.write_buffer = bytes, .size_bytes = sizeof(bytes)};

    for (size_t i = 0; i < status->source_count; i++)
        item_put_address(&item, &status->sources[i]);
    if (status->source_count > 0)
        add_item(writer, TAG_SOURCES, &item);
}

static void add_clock(struct writer *writer, const struct peer_status *status)
{
    uint8_t bytes[4];
    struct item item = {.write_buffer = bytes, .size_bytes = sizeof(bytes)};

    item_put_number(&item, status->wall_clock_s, 4);
    if (status->wall_clock_s != 0)
        add_item(writer, TAG_CLOCK, &item);
}

static void add_share(struct writer *writer, const struct peer_status_share *share)
{
    uint8_t bytes[64];
    struct item item = {.write_buffer = bytes, .size_bytes = sizeof(bytes)};

    item_put_number(&item, share->id, 4);
    item_put_number(&item, share->is_serving, 1);
    item_put_number(&item, share->is_reserve, 1);
    item_put_address(&item, &share->address);
    item_put_number(&item, share->addresses_hash, 4);
    item_put_number(&item, share->orphans_reset, 4);
    item_put_number(&item, share->connections, 8);
    item_put_number(&item, share->sent_bytes, 8);
    item_put_number(&item, share->received_bytes, 8);
    add_item(writer, TAG_SHARE, &item);
}

static void add_blocker(struct writer *writer, const struct peer_status_probe *probe)
{
    uint8_t bytes[5];
    struct item item = {.write_buffer = bytes, .size_bytes = sizeof(bytes)};

    item_put_number(&item, probe->name_hash, 4);
    item_put_number(&item, probe->blocker, 1);
    if (probe->blocker != PROBE_PULL_ERROR_NONE)
        add_item(writer, TAG_BLOCKER, &item);
}

size_t peer_status_encode(const struct peer_status *status, uint8_t *bytes, size_t size_bytes)
{
    struct writer writer = {.bytes = bytes, .size_bytes = size_bytes};

    if (size_bytes < 2)
        return 0;
    bytes[writer.used_bytes++] = MAGIC_0;
    bytes[writer.used_bytes++] = MAGIC_1;
    add_node(&writer, status);
    add_flag_bitmap(&writer, TAG_ELIGIBLE, status, PEER_STATUS_ELIGIBLE);
    add_flag_bitmap(&writer, TAG_FORCED, status, PEER_STATUS_FORCED);
    add_successors(&writer, status);
    for (size_t i = 0; i < status->registry_count; i++)
        add_registry(&writer, &status->registries[i]);
    if (status->shares_pending)
        add_item(&writer, TAG_SHARES_PENDING, &(struct item){.write_buffer = bytes});
    for (size_t i = 0; i < status->share_count; i++)
        add_share(&writer, &status->shares[i]);
    for (size_t i = 0; i < status->probe_count; i++)
        add_probe(&writer, &status->probes[i]);
    add_settings_hash(&writer, status);
    add_source_addresses(&writer, status);
    add_clock(&writer, status);
    for (size_t i = 0; i < status->probe_count; i++)
        add_blocker(&writer, &status->probes[i]);
    return writer.used_bytes;
}

/* Decoding. Entries that exceed the array sizes are skipped. */

static void parse_node(struct item *item, struct peer_status *status)
{
    status->serial = item_get_number(item, 4);
    status->mode = (uint8_t)item_get_number(item, 1);
    status->is_paused = item_get_number(item, 1) != 0;
}

static void parse_flag_bitmap(struct item *item, struct peer_status *status, uint8_t flag)
{
    for (size_t vrid = 0; vrid < PEER_STATUS_VRIDS && vrid / 8 < item->size_bytes; vrid++)
        if (item->read_buffer[vrid / 8] >> vrid % 8 & 1)
            status->routers[vrid].flags |= flag;
}

static void parse_successor(struct item *item, struct peer_status *status)
{
    const uint32_t hash = item_get_number(item, 4), count = item_get_number(item, 1);

    for (size_t i = 0; i < count && item->used_bytes < item->size_bytes; i++)
        status->routers[item_get_number(item, 1)].successor_hash = hash;
}

static void parse_registry(struct item *item, struct peer_status *status)
{
    if (status->registry_count == PEER_STATUS_REGISTRIES_MAX)
        return;
    struct peer_status_registry *registry = &status->registries[status->registry_count++];
    registry->state = (uint8_t)item_get_number(item, 1);
    registry->flags = (uint8_t)item_get_number(item, 1);
    registry->failed_age_ns = item_get_age(item);
    item_get_digest(item, registry->digest);
    registry->name_hash = item_get_number(item, 4);
}

static void parse_probe(struct item *item, struct peer_status *status)
{
    if (status->probe_count == PEER_STATUS_PROBES_MAX)
        return;
    struct peer_status_probe *probe = &status->probes[status->probe_count++];
    probe->name_hash = item_get_number(item, 4);
    probe->health = (uint8_t)item_get_number(item, 1);
    probe->success_age_ns = item_get_age(item);
    probe->failure_age_ns = item_get_age(item);
}

static void parse_blocker(struct item *item, struct peer_status *status)
{
    const uint32_t hash = item_get_number(item, 4);
    size_t i = 0;

    while (i < status->probe_count && status->probes[i].name_hash != hash)
        i++;
    if (i < status->probe_count)
        status->probes[i].blocker = (uint8_t)item_get_number(item, 1);
}

/*
 * Parses the source addresses of the node's adverts. If they do not all fit or one is truncated,
 * all are discarded.
 */
static void parse_source_addresses(struct item *item, struct peer_status *status)
{
    uint8_t family;

    while ((family = (uint8_t)item_get_number(item, 1)) == AF_INET || family == AF_INET6) {
        const struct address address = item_get_address(item, family);

        if (status->source_count == PEER_STATUS_SOURCES_MAX || address.family == 0) {
            status->source_count = 0;
            memset(status->sources, 0, sizeof(status->sources));
            return;
        }
        status->sources[status->source_count++] = address;
    }
}

static void parse_share(struct item *item, struct peer_status *status)
{
    if (status->share_count == PEER_STATUS_SHARES_MAX)
        return;
    struct peer_status_share share = {.id = item_get_number(item, 4)};
    share.is_serving = item_get_number(item, 1) != 0;
    share.is_reserve = item_get_number(item, 1) != 0;
    share.address = item_get_address(item, (uint8_t)item_get_number(item, 1));
    share.addresses_hash = item_get_number(item, 4);
    share.orphans_reset = item_get_number(item, 4);
    share.connections = item_get_u64(item);
    share.sent_bytes = item_get_u64(item);
    share.received_bytes = item_get_u64(item);
    if (share.address.family != 0)
        status->shares[status->share_count++] = share;
}

static void parse_item(uint8_t tag, struct item *item, struct peer_status *status)
{
    if (tag == TAG_NODE)
        parse_node(item, status);
    else if (tag == TAG_VERSION)
        item_get_text(item, status->version, sizeof(status->version));
    else if (tag == TAG_ELIGIBLE)
        parse_flag_bitmap(item, status, PEER_STATUS_ELIGIBLE);
    else if (tag == TAG_FORCED)
        parse_flag_bitmap(item, status, PEER_STATUS_FORCED);
    else if (tag == TAG_SUCCESSOR)
        parse_successor(item, status);
    else if (tag == TAG_REGISTRY)
        parse_registry(item, status);
    else if (tag == TAG_PROBE)
        parse_probe(item, status);
    else if (tag == TAG_SETTINGS)
        status->settings_hash = item_get_number(item, 4);
    else if (tag == TAG_SOURCES)
        parse_source_addresses(item, status);
    else if (tag == TAG_SHARES_PENDING)
        status->shares_pending = true;
    else if (tag == TAG_SHARE)
        parse_share(item, status);
    else if (tag == TAG_BLOCKER)
        parse_blocker(item, status);
    else if (tag == TAG_CLOCK)
        status->wall_clock_s = item_get_number(item, 4);
}

bool peer_status_decode(const uint8_t *bytes, size_t length_bytes, struct peer_status *ret_status)
{
    size_t offset = 2;

    if (length_bytes < 2 || bytes[0] != MAGIC_0 || bytes[1] != MAGIC_1)
        return false;
    memset(ret_status, 0, sizeof(*ret_status));
    while (length_bytes - offset >= ITEM_HEADER_BYTES) {
        const size_t size_bytes = bytes[offset + 1] | (size_t)bytes[offset + 2] << 8;
        struct item item = {.read_buffer = bytes + offset + ITEM_HEADER_BYTES,
                            .size_bytes = size_bytes};

        if (size_bytes > length_bytes - offset - ITEM_HEADER_BYTES)
            break;
        parse_item(bytes[offset], &item, ret_status);
        offset += ITEM_HEADER_BYTES + size_bytes;
    }
    return true;
}

uint32_t peer_status_hash_name(const char *name)
{
    const uint32_t hash = fnv32_add(FNV32_INIT, name, strlen(name));

    return hash != 0 ? hash : 1;
}

bool peer_status_digest_differs(const struct peer_status_registry *registry, const char *digest)
{
    return registry->digest[0] != '\0' && digest[0] != '\0' &&
           memcmp(registry->digest, digest, PEER_STATUS_DIGEST_BYTES - 1) != 0;
}

bool peer_status_probe_succeeds(const struct peer_status_probe *probe)
{
    return probe->health == PROBE_UP && probe->failure_age_ns < 0 && probe->success_age_ns >= 0;
}

const struct peer_status_probe *peer_status_probe(const struct peer_status *status,
                                                  const char *name)
{
    const uint32_t hash = peer_status_hash_name(name);

    for (size_t i = 0; i < status->probe_count; i++)
        if (status->probes[i].name_hash == hash)
            return &status->probes[i];
    return NULL;
}

const struct peer_status_registry *peer_status_registry(const struct peer_status *status,
                                                        const char *name)
{
    const uint32_t hash = peer_status_hash_name(name);

    for (size_t i = 0; i < status->registry_count; i++)
        if (status->registries[i].name_hash == hash)
            return &status->registries[i];
    return NULL;
}

const struct peer_status_share *peer_status_share(const struct peer_status *status, uint32_t id)
{
    for (size_t i = 0; i < status->share_count; i++)
        if (status->shares[i].id == id)
            return &status->shares[i];
    return NULL;
}
