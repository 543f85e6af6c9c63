/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/protocol/packet.h"

#define IP_VERSION                  4
#define IP_HEADER_LENGTH_UNIT_BYTES 4
#define IP_HEADER_BYTES_MIN         20
#define IP_TOTAL_LENGTH_OFFSET      2
#define IP_TTL_OFFSET               8
#define IP_PROTOCOL_OFFSET          9
#define IP_SOURCE_OFFSET            12
#define IP_DESTINATION_OFFSET       16
#define VERSION_2                   2
#define VERSION_3                   3
#define TYPE_ADVERTISEMENT          1
#define HEADER_BYTES                8
#define ADDRESS_COUNT_OFFSET        3
#define INTERVAL_OFFSET             4
#define CHECKSUM_OFFSET             6
#define INTERVAL_MASK               0x0fff
#define V2_AUTH_TYPE_OFFSET         4
#define V2_INTERVAL_OFFSET          5 /* The version 2 interval field is in whole seconds. */
#define V2_AUTH_NONE                0
#define V2_AUTH_PASSWORD            1 /* RFC 2338 section 5.3.6 */
/*
 * CARP packets have this fixed size. Their byte at the offset of VRRP's address count is always
 * CARP_AUTH_LENGTH_WORDS.
 */
#define CARP_PACKET_BYTES                 36
#define CARP_AUTH_LENGTH_WORDS            7
#define CONSECUTIVE_RFC9568_CHECKSUMS_MIN 3

static uint16_t read_be16(const uint8_t *bytes)
{
    return (uint16_t)(bytes[0] << 8 | bytes[1]);
}

static void write_be16(uint8_t *bytes, unsigned value)
{
    bytes[0] = (uint8_t)(value >> 8);
    bytes[1] = (uint8_t)value;
}

struct address vrrp_packet_multicast_group(uint8_t family)
{
    if (family == AF_INET6)
        return (struct address){AF_INET6, 128, {0xff, 0x02, [15] = 0x12}};
    return (struct address){AF_INET, 32, {224, 0, 0, 18}};
}

enum vrrp_drop_reason vrrp_packet_strip_ipv4_header(const uint8_t *bytes, size_t length_bytes,
                                                    struct vrrp_datagram *ret_datagram)
{
    if (length_bytes < IP_HEADER_BYTES_MIN || bytes[0] >> 4 != IP_VERSION)
        return VRRP_DROP_BAD_IP_HEADER;

    const size_t header_bytes = (size_t)(bytes[0] & 0x0f) * IP_HEADER_LENGTH_UNIT_BYTES;
    const size_t total_bytes = read_be16(bytes + IP_TOTAL_LENGTH_OFFSET);
    if (header_bytes < IP_HEADER_BYTES_MIN || total_bytes < header_bytes ||
        total_bytes > length_bytes || bytes[IP_PROTOCOL_OFFSET] != VRRP_PACKET_IP_PROTOCOL)
        return VRRP_DROP_BAD_IP_HEADER;

    /* Bytes beyond the total length are the padding of a short Ethernet frame. */
    *ret_datagram = (struct vrrp_datagram){
        .source = address_from_bytes(AF_INET, bytes + IP_SOURCE_OFFSET),
        .destination = address_from_bytes(AF_INET, bytes + IP_DESTINATION_OFFSET),
        .ttl = bytes[IP_TTL_OFFSET],
        .bytes = bytes + header_bytes,
        .length_bytes = total_bytes - header_bytes,
    };
    return VRRP_ACCEPTED;
}

/*
 * Whether the packet is CARP, which uses the same protocol number, version and type as VRRP version
 * 2.
 */
static bool is_carp(const struct vrrp_datagram *datagram)
{
    return datagram->bytes[0] == (VERSION_2 << 4 | TYPE_ADVERTISEMENT) &&
           datagram->length_bytes == CARP_PACKET_BYTES &&
           datagram->bytes[ADDRESS_COUNT_OFFSET] == CARP_AUTH_LENGTH_WORDS;
}

enum vrrp_drop_reason vrrp_packet_check_header(const struct vrrp_datagram *datagram,
                                               uint8_t *ret_vrid)
{
    const uint8_t *bytes = datagram->bytes;

    if (datagram->ttl != VRRP_PACKET_TTL)
        return VRRP_DROP_BAD_TTL;
    if (datagram->length_bytes < HEADER_BYTES)
        return VRRP_DROP_TRUNCATED;
    if (bytes[0] >> 4 != VERSION_2 && bytes[0] >> 4 != VERSION_3)
        return VRRP_DROP_BAD_VERSION;
    if ((bytes[0] & 0x0f) != TYPE_ADVERTISEMENT)
        return VRRP_DROP_BAD_TYPE;
    if (is_carp(datagram))
        return VRRP_DROP_CARP;
    if (bytes[0] >> 4 == VERSION_2 && datagram->source.family == AF_INET6)
        return VRRP_DROP_BAD_VERSION;
    *ret_vrid = bytes[1];
    return VRRP_ACCEPTED;
}

/* Adds the 16-bit words of `bytes` to `sum` (RFC 1071). All lengths here are even. */
static uint32_t add_checksum_words(uint32_t sum, const uint8_t *bytes, size_t length_bytes)
{
    for (size_t i = 0; i + 1 < length_bytes; i += 2)
        sum += read_be16(bytes + i);
    return sum;
}

static uint16_t fold_checksum(uint32_t sum)
{
    while (sum >> 16)
        sum = (sum & 0xffff) + (sum >> 16);
    return (uint16_t)sum;
}

/*
 * Adds the pseudo-header to a checksum. For IPv6 see RFC 8200 section 8.1; for IPv4 this is how
 * deployed routers implement RFC 5798 section 5.2.8.
 */
static uint32_t add_pseudo_header(uint32_t sum, const struct address *source,
                                  const struct address *destination, size_t length_bytes)
{
    sum = add_checksum_words(sum, source->bytes, address_size_bytes(source));
    sum = add_checksum_words(sum, destination->bytes, address_size_bytes(destination));
    return sum + VRRP_PACKET_IP_PROTOCOL + (uint32_t)length_bytes;
}

static bool is_valid_checksum(uint32_t sum)
{
    return fold_checksum(sum) == 0xffff;
}

/* Returns the form of the datagram's checksum, or VRRP_CHECKSUM_AUTO if the checksum is invalid. */
static enum vrrp_checksum_mode detect_checksum_form(const struct vrrp_datagram *datagram)
{
    const uint32_t sum = add_checksum_words(0, datagram->bytes, datagram->length_bytes);
    const uint32_t sum_with_pseudo_header =
        add_pseudo_header(sum, &datagram->source, &datagram->destination, datagram->length_bytes);

    if (datagram->bytes[0] >> 4 == VERSION_2) /* RFC 3768 section 5.3.8: no pseudo-header. */
        return is_valid_checksum(sum) ? VRRP_CHECKSUM_RFC5798 : VRRP_CHECKSUM_AUTO;
    if (is_valid_checksum(sum_with_pseudo_header))
        return VRRP_CHECKSUM_RFC5798;
    if (datagram->source.family == AF_INET && is_valid_checksum(sum))
        return VRRP_CHECKSUM_RFC9568;
    return VRRP_CHECKSUM_AUTO;
}

static bool contains_address(const struct address *list, size_t count,
                             const struct address *address)
{
    for (size_t i = 0; i < count; i++)
        if (address_is_same(&list[i], address))
            return true;
    return false;
}

/*
 * Whether the source is a valid router address (RFC 1122 section 3.2.1.3, RFC 9568 section
 * 5.1.2.1).
 */
static bool is_valid_source(const struct vrrp_datagram *datagram, bool is_multicast)
{
    const uint8_t *bytes = datagram->source.bytes;

    if (datagram->source.family != AF_INET6)
        return bytes[0] != 0 && bytes[0] != 127 && bytes[0] < 224;
    return is_multicast ? address_is_link_local(&datagram->source)
                        : bytes[0] != 0 && bytes[0] != 0xff;
}

static bool is_known_sender(const struct vrrp_datagram *datagram, const struct vrrp_params *params)
{
    return contains_address(params->peers, params->peer_count, &datagram->source) ||
           contains_address(params->foreign_routers, params->foreign_router_count,
                            &datagram->source);
}

/*
 * Whether the packet is a unicast to this host. With unicast transport any unicast destination is
 * accepted, because the kernel delivers only packets addressed to this host.
 */
static bool is_unicast_to_this_host(const struct vrrp_datagram *datagram,
                                    const struct vrrp_params *params)
{
    const uint8_t first_byte = datagram->destination.bytes[0];

    return address_is_same(&datagram->destination, &params->source) ||
           (params->transport == VRRP_TRANSPORT_UNICAST &&
            (params->family == AF_INET6 ? first_byte != 0xff : first_byte < 224));
}

/*
 * Checks the source and destination addresses. A known router may use multicast or unicast, because
 * nodes change the transport one at a time. Rejecting either form would leave two nodes Active
 * during the change.
 */
static enum vrrp_drop_reason check_source_and_destination(const struct vrrp_datagram *datagram,
                                                          const struct vrrp_params *params)
{
    const struct address multicast_group = vrrp_packet_multicast_group(params->family);
    const bool is_to_multicast_group = address_is_same(&datagram->destination, &multicast_group);

    if (!is_to_multicast_group && !is_unicast_to_this_host(datagram, params))
        return VRRP_DROP_BAD_DESTINATION;
    if (!is_valid_source(datagram, is_to_multicast_group))
        return VRRP_DROP_BAD_SOURCE;
    if (address_is_same(&datagram->source, &params->source))
        return VRRP_DROP_OWN_SOURCE;
    if (params->accept_any_source || is_known_sender(datagram, params))
        return VRRP_ACCEPTED;
    if (params->transport == VRRP_TRANSPORT_UNICAST ||
        params->peer_count + params->foreign_router_count > 0)
        return VRRP_DROP_UNKNOWN_SOURCE;
    return is_to_multicast_group ? VRRP_ACCEPTED : VRRP_DROP_BAD_DESTINATION;
}

static size_t address_size(uint8_t family)
{
    return family == AF_INET6 ? ADDRESS_IPV6_BYTES : ADDRESS_IPV4_BYTES;
}

/* Whether the advert's addresses differ from ours, ignoring our first `skip_count` addresses. */
static bool addresses_differ(const uint8_t *bytes, const struct vrrp_params *params,
                             size_t skipped_address_count)
{
    const size_t count = bytes[ADDRESS_COUNT_OFFSET],
                 bytes_per_address = address_size(params->family);

    if (count + skipped_address_count != params->address_count)
        return true;
    for (size_t i = 0; i < count; i++) {
        const struct address address =
            address_from_bytes(params->family, bytes + HEADER_BYTES + i * bytes_per_address);
        if (!contains_address(params->addresses + skipped_address_count, count, &address))
            return true;
    }
    return false;
}

static bool omits_link_local_address(const uint8_t *bytes, const struct vrrp_params *params)
{
    return params->family == AF_INET6 && !addresses_differ(bytes, params, 1);
}

/* Returns the length of the authentication data after the addresses, which only version 2 has. */
static size_t auth_data_bytes(const struct vrrp_params *params)
{
    return params->version == VERSION_2 ? VRRP_PARAMS_PASSWORD_BYTES : 0;
}

static int64_t read_interval_ns(const uint8_t *bytes, const struct vrrp_params *params)
{
    if (params->version == VERSION_2)
        return bytes[V2_INTERVAL_OFFSET] * NS_PER_S;
    return (read_be16(bytes + INTERVAL_OFFSET) & INTERVAL_MASK) * NS_PER_CENTISECOND;
}

/*
 * Checks the advert's version, length, checksum and interval. Afterwards all fields can be read
 * safely.
 */
static enum vrrp_drop_reason check_format(const struct vrrp_datagram *datagram,
                                          const struct vrrp_params *params)
{
    const size_t count = datagram->bytes[ADDRESS_COUNT_OFFSET];

    if (datagram->bytes[0] >> 4 != params->version)
        return VRRP_DROP_VERSION_MISMATCH;
    if (count == 0) /* RFC 9568 erratum 8299 requires at least one address. */
        return VRRP_DROP_NO_ADDRESSES;
    if (datagram->length_bytes !=
        HEADER_BYTES + count * address_size(params->family) + auth_data_bytes(params))
        return VRRP_DROP_BAD_LENGTH;
    if (detect_checksum_form(datagram) == VRRP_CHECKSUM_AUTO)
        return VRRP_DROP_BAD_CHECKSUM;
    /*
     * Reject an interval of 0 (RFC 9568 erratum 8301), because the Active_Down_Timer would keep
     * expiring immediately.
     */
    if (read_interval_ns(datagram->bytes, params) == 0)
        return VRRP_DROP_ZERO_INTERVAL;
    return VRRP_ACCEPTED;
}

/*
 * Runs the version 2 receive checks (RFC 3768 section 7.1, RFC 2338 section 7.1). Authentication
 * type 0 ignores the authentication data. The interval must equal ours, because a version 2 Backup
 * does not learn it.
 */
static enum vrrp_drop_reason check_version_2_fields(const struct vrrp_datagram *datagram,
                                                    const struct vrrp_params *params)
{
    const uint8_t *bytes = datagram->bytes;
    const uint8_t auth_type = params->password_bytes > 0 ? V2_AUTH_PASSWORD : V2_AUTH_NONE;

    if (bytes[V2_AUTH_TYPE_OFFSET] != auth_type)
        return VRRP_DROP_AUTHENTICATION;
    if (auth_type == V2_AUTH_PASSWORD &&
        memcmp(bytes + datagram->length_bytes - VRRP_PARAMS_PASSWORD_BYTES, params->password,
               VRRP_PARAMS_PASSWORD_BYTES) != 0)
        return VRRP_DROP_AUTHENTICATION;
    if (read_interval_ns(bytes, params) != params->advert_interval_ns)
        return VRRP_DROP_INTERVAL_MISMATCH;
    if (bytes[2] != VRRP_PRIORITY_ADDRESS_OWNER && addresses_differ(bytes, params, 0))
        return VRRP_DROP_ADDRESS_MISMATCH;
    return VRRP_ACCEPTED;
}

static enum vrrp_drop_reason check_version_specific_fields(const struct vrrp_datagram *datagram,
                                                           const struct vrrp_params *params)
{
    if (params->version == VERSION_2)
        return check_version_2_fields(datagram, params);
    const struct address first_address =
        address_from_bytes(params->family, datagram->bytes + HEADER_BYTES);
    /*
     * The first IPv6 address must be link-local (RFC 9568 erratum 8300). An advert that lists
     * exactly our other addresses is still accepted, because both routers would otherwise stay
     * Active.
     */
    if (params->family == AF_INET6 && !address_is_link_local(&first_address) &&
        !omits_link_local_address(datagram->bytes, params))
        return VRRP_DROP_MISSING_LINK_LOCAL;
    return VRRP_ACCEPTED;
}

/*
 * Adverts from another address owner (priority 255) are accepted, even in version 2. The owner with
 * the greater address then stays Active (RFC 9568 erratum 8298), instead of both.
 */
enum vrrp_drop_reason vrrp_packet_decode(const struct vrrp_datagram *datagram,
                                         const struct vrrp_params *params,
                                         struct vrrp_advert *ret_advert)
{
    const uint8_t *bytes = datagram->bytes;
    enum vrrp_drop_reason drop_reason = check_format(datagram, params);

    /*
     * Count a version mismatch from an unknown sender as a foreign source, because it does not
     * indicate an error in our configuration.
     */
    if (drop_reason == VRRP_DROP_VERSION_MISMATCH &&
        check_source_and_destination(datagram, params) == VRRP_DROP_UNKNOWN_SOURCE)
        return VRRP_DROP_UNKNOWN_SOURCE;
    if (drop_reason == VRRP_ACCEPTED)
        drop_reason = check_source_and_destination(datagram, params);
    if (drop_reason == VRRP_ACCEPTED)
        drop_reason = check_version_specific_fields(datagram, params);
    if (drop_reason != VRRP_ACCEPTED)
        return drop_reason;

    *ret_advert = (struct vrrp_advert){
        .sender = datagram->source,
        .received_at = datagram->received_at,
        .priority = bytes[2],
        .advert_interval_ns = read_interval_ns(bytes, params),
        .checksum_form = detect_checksum_form(datagram),
        .has_greater_sender_address =
            memcmp(datagram->source.bytes, params->source.bytes, address_size(params->family)) > 0,
        .is_sender_configured = is_known_sender(datagram, params),
        .interval_differs = read_interval_ns(bytes, params) != params->advert_interval_ns,
        .addresses_differ =
            addresses_differ(bytes, params, 0) && !omits_link_local_address(bytes, params),
        .omits_link_local_address = omits_link_local_address(bytes, params),
    };
    return VRRP_ACCEPTED;
}

static void write_interval(const struct vrrp_params *params, uint8_t *bytes)
{
    if (params->version != VERSION_2) {
        write_be16(bytes + INTERVAL_OFFSET,
                   (unsigned)(params->advert_interval_ns / NS_PER_CENTISECOND) & INTERVAL_MASK);
        return;
    }
    bytes[V2_AUTH_TYPE_OFFSET] = params->password_bytes > 0 ? V2_AUTH_PASSWORD : V2_AUTH_NONE;
    bytes[V2_INTERVAL_OFFSET] = (uint8_t)(params->advert_interval_ns / NS_PER_S);
}

/* Whether the checksum covers a pseudo-header. */
static bool has_pseudo_header(const struct vrrp_params *params, const struct vrrp_advert *advert)
{
    if (params->version == VERSION_2)
        return false;
    return params->family == AF_INET6 || advert->checksum_form != VRRP_CHECKSUM_RFC9568;
}

size_t vrrp_packet_encode(const struct vrrp_params *params, const struct vrrp_advert *advert,
                          const struct address *destination, uint8_t bytes[VRRP_PACKET_BYTES_MAX])
{
    const size_t bytes_per_address = address_size(params->family);
    const size_t first_address_index =
        advert->omits_link_local_address && params->address_count > 1 ? 1 : 0;
    size_t length_bytes = HEADER_BYTES;
    uint32_t sum = 0;

    bytes[0] = (uint8_t)(params->version << 4 | TYPE_ADVERTISEMENT);
    bytes[1] = params->vrid;
    bytes[2] = advert->priority;
    bytes[ADDRESS_COUNT_OFFSET] = (uint8_t)(params->address_count - first_address_index);
    write_interval(params, bytes);
    write_be16(bytes + CHECKSUM_OFFSET, 0);
    for (size_t i = first_address_index; i < params->address_count;
         i++, length_bytes += bytes_per_address)
        memcpy(bytes + length_bytes, params->addresses[i].bytes, bytes_per_address);
    /* All zero if there is no password. */
    memcpy(bytes + length_bytes, params->password, auth_data_bytes(params));
    length_bytes += auth_data_bytes(params);
    if (has_pseudo_header(params, advert))
        sum = add_pseudo_header(0, &params->source, destination, length_bytes);
    write_be16(bytes + CHECKSUM_OFFSET,
               (uint16_t)~fold_checksum(add_checksum_words(sum, bytes, length_bytes)));
    return length_bytes;
}

void vrrp_packet_update_peer_quirks(struct vrrp_peer_quirks *quirks,
                                    const struct vrrp_advert *advert)
{
    quirks->omits_link_local_address = advert->omits_link_local_address;
    if (advert->checksum_form != VRRP_CHECKSUM_RFC9568)
        quirks->consecutive_rfc9568_checksums = 0;
    else if (quirks->consecutive_rfc9568_checksums < CONSECUTIVE_RFC9568_CHECKSUMS_MIN)
        quirks->consecutive_rfc9568_checksums++;
}

enum vrrp_checksum_mode vrrp_packet_choose_checksum(const struct vrrp_peer_quirks *quirks,
                                                    enum vrrp_checksum_mode configured_form)
{
    if (configured_form != VRRP_CHECKSUM_AUTO)
        return configured_form;
    return quirks->consecutive_rfc9568_checksums >= CONSECUTIVE_RFC9568_CHECKSUMS_MIN
               ? VRRP_CHECKSUM_RFC9568
               : VRRP_CHECKSUM_RFC5798;
}
