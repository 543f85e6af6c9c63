/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/breaker/rules.h"

#include <ctype.h>
#include <string.h>

#include "vrrp/net/netlink/string_builder.h"

#define NFT_FAMILY_AND_TABLE "inet " NET_BREAKER_NFT_TABLE_NAME

/*
 * Size of the nftables set of connections that peers opened through this host while they were
 * blocked.
 */
#define BLOCKED_PEER_NEW_CONNECTIONS_MAX 16384

/*
 * Size of the nftables set of forwarded connections to peers that had traffic in the last two
 * minutes.
 */
#define FORWARDED_CONNECTION_SET_SIZE 4096
#define SET_ELEMENT_TEXT_BYTES        160 /* Maximum length of one set element as text. */

static bool can_block_ipv4(const uint8_t bytes[])
{
    return bytes[0] != 0 && bytes[0] != 127 && bytes[0] < 224;
}

static bool can_block_ipv6(const struct in6_addr *ipv6)
{
    return !IN6_IS_ADDR_UNSPECIFIED(ipv6) && !IN6_IS_ADDR_LOOPBACK(ipv6) &&
           !IN6_IS_ADDR_MULTICAST(ipv6) && !IN6_IS_ADDR_LINKLOCAL(ipv6) &&
           !IN6_IS_ADDR_V4MAPPED(ipv6);
}

bool net_breaker_rules_can_block_peer(const struct net_breaker_peer *peer)
{
    struct in6_addr ipv6;

    if (peer->port == 0)
        return false;
    if (peer->address.family == AF_INET)
        return can_block_ipv4(peer->address.bytes);
    memcpy(&ipv6, peer->address.bytes, sizeof(ipv6));
    return peer->address.family == AF_INET6 && can_block_ipv6(&ipv6);
}

/* Formats a peer in nft syntax: "192.0.2.11 . 9000". */
static const char *format_peer(const struct net_breaker_peer *peer, char text[], size_t size_bytes)
{
    char address[ADDRESS_TEXT_BYTES];

    snprintf(text, size_bytes, "%s . %u", address_format_host(&peer->address, address), peer->port);
    return text;
}

static int peer_ip_version(const struct net_breaker_peer *peer)
{
    return peer->address.family == AF_INET6 ? 6 : 4;
}

/*
 * Writes the rules for forwarded packets. A blocked peer's existing connections to a server behind
 * this host are reset by a rule, because their sockets are not local and cannot be destroyed. Its
 * new connections pass, so that a peer that was blocked wrongly does not hang.
 */
static void write_forward_rules(FILE *file, int ip_version)
{
    const char *const ip_keyword = ip_version == 6 ? "ip6" : "ip";

    fprintf(file,
            "add rule " NFT_FAMILY_AND_TABLE " forward %s daddr . tcp dport @watched_%d "
            "update @through_%d { %s daddr . tcp dport } "
            "update @passing_%d { %s saddr . tcp sport . %s daddr . tcp dport }\n",
            ip_keyword, ip_version, ip_version, ip_keyword, ip_version, ip_keyword, ip_keyword);
    fprintf(file,
            "add rule " NFT_FAMILY_AND_TABLE " forward %s daddr . tcp dport @cut_%d goto cut\n",
            ip_keyword, ip_version);
    fprintf(
        file,
        "add rule " NFT_FAMILY_AND_TABLE " forward %s saddr . tcp dport @cut_%d "
        "tcp flags & (syn | ack) == syn update @since_%d { %s saddr . tcp sport . tcp dport }\n",
        ip_keyword, ip_version, ip_version, ip_keyword);
    fprintf(file,
            "add rule " NFT_FAMILY_AND_TABLE " forward %s daddr . tcp sport @cut_%d "
            "%s daddr . tcp dport . tcp sport != @since_%d goto cut\n",
            ip_keyword, ip_version, ip_keyword, ip_version);
    fprintf(file,
            "add rule " NFT_FAMILY_AND_TABLE " forward %s saddr . tcp dport @cut_%d "
            "%s saddr . tcp sport . tcp dport != @since_%d goto cut\n",
            ip_keyword, ip_version, ip_keyword, ip_version);
    fprintf(file, "add rule " NFT_FAMILY_AND_TABLE " forward %s daddr . tcp sport @cut_%d accept\n",
            ip_keyword, ip_version);
    fprintf(file,
            "add rule " NFT_FAMILY_AND_TABLE " forward %s daddr . tcp sport @watched_%d "
            "delete @since_%d { %s daddr . tcp dport . tcp sport } "
            "update @through_%d { %s daddr . tcp sport } "
            "update @passing_%d { %s saddr . tcp sport . %s daddr . tcp dport }\n",
            ip_keyword, ip_version, ip_version, ip_keyword, ip_version, ip_keyword, ip_version,
            ip_keyword, ip_keyword);
}

/*
 * Writes rules that exempt the breaker's spoofed SYN-ACKs from conntrack, which would treat them as
 * a different connection and drop them. They are recognized as locally sent packets with a blocked
 * peer's source address.
 */
static void write_notrack_rules(FILE *file, int ip_version)
{
    const char *const ip_keyword = ip_version == 6 ? "ip6" : "ip";

    fprintf(file,
            "add rule " NFT_FAMILY_AND_TABLE " untracked %s saddr . tcp sport @cut_%d notrack\n"
            "add rule " NFT_FAMILY_AND_TABLE " untracked %s saddr . tcp dport @cut_%d notrack\n",
            ip_keyword, ip_version, ip_keyword, ip_version);
}

/*
 * Writes all chains. The chain `local` handles packets sent by this host; it accepts loopback
 * traffic, so that this host's own addresses are never blocked.
 */
static void write_rules(FILE *file, uid_t exempt_uid)
{
    fputs("add chain " NFT_FAMILY_AND_TABLE " cut\n"
          "add rule " NFT_FAMILY_AND_TABLE " cut tcp flags rst accept\n"
          "add rule " NFT_FAMILY_AND_TABLE " cut reject with tcp reset\n"
          "add chain " NFT_FAMILY_AND_TABLE " local\n"
          "add rule " NFT_FAMILY_AND_TABLE " local meta oifname \"lo\" accept\n",
          file);
    fprintf(file, "add rule " NFT_FAMILY_AND_TABLE " local meta skuid %lu accept\n",
            (unsigned long)exempt_uid);
    fputs("add rule " NFT_FAMILY_AND_TABLE " local goto cut\n"
          "add chain " NFT_FAMILY_AND_TABLE
          " output { type filter hook output priority 0; policy accept; }\n"
          "add rule " NFT_FAMILY_AND_TABLE " output ip daddr . tcp dport @cut_4 goto local\n"
          "add rule " NFT_FAMILY_AND_TABLE " output ip6 daddr . tcp dport @cut_6 goto local\n"
          "add chain " NFT_FAMILY_AND_TABLE
          " forward { type filter hook forward priority 0; policy accept; }\n",
          file);
    write_forward_rules(file, 4);
    write_forward_rules(file, 6);
    fputs("add chain " NFT_FAMILY_AND_TABLE
          " untracked { type filter hook output priority -300; policy accept; }\n",
          file);
    write_notrack_rules(file, 4);
    write_notrack_rules(file, 6);
}

/*
 * Writes the nftables sets of one IP version:
 * - cut: peers that are blocked;
 * - watched: all peers;
 * - through: peers that other hosts reach through this host;
 * - since: connections that a peer opened while it was blocked;
 * - passing: forwarded connections to peers.
 */
static void write_sets(FILE *file, int ip_version)
{
    fprintf(file,
            "add set " NFT_FAMILY_AND_TABLE
            " cut_%d { type ipv%d_addr . inet_service; flags timeout; }\n",
            ip_version, ip_version);
    fprintf(file,
            "add set " NFT_FAMILY_AND_TABLE " watched_%d { type ipv%d_addr . inet_service; }\n",
            ip_version, ip_version);
    fprintf(file,
            "add set " NFT_FAMILY_AND_TABLE
            " through_%d { type ipv%d_addr . inet_service; size %d; "
            "flags dynamic,timeout; timeout 10m; }\n",
            ip_version, ip_version, NET_BREAKER_PEERS_MAX);
    fprintf(file,
            "add set " NFT_FAMILY_AND_TABLE
            " since_%d { type ipv%d_addr . inet_service . inet_service; size %d; "
            "flags dynamic,timeout; timeout 10m; }\n",
            ip_version, ip_version, BLOCKED_PEER_NEW_CONNECTIONS_MAX);
    fprintf(file,
            "add set " NFT_FAMILY_AND_TABLE
            " passing_%d { type ipv%d_addr . inet_service . ipv%d_addr . "
            "inet_service; size %d; flags dynamic,timeout; timeout 2m; }\n",
            ip_version, ip_version, ip_version, FORWARDED_CONNECTION_SET_SIZE);
}

char *net_breaker_rules_format_table(const struct net_breaker_desired_state *desired_state,
                                     uid_t exempt_uid)
{
    struct net_string_builder text;
    char peer[ADDRESS_TEXT_BYTES + 10];

    if (!net_string_builder_begin(&text))
        return NULL;
    fputs(NET_BREAKER_REMOVAL_COMMANDS "add table " NFT_FAMILY_AND_TABLE "\n", text.file);
    write_sets(text.file, 4);
    write_sets(text.file, 6);
    write_rules(text.file, exempt_uid);
    for (size_t i = 0; i < desired_state->peer_count; i++)
        if (net_breaker_rules_can_block_peer(&desired_state->peers[i]))
            fprintf(text.file, "add element " NFT_FAMILY_AND_TABLE " watched_%d { %s }\n",
                    peer_ip_version(&desired_state->peers[i]),
                    format_peer(&desired_state->peers[i], peer, sizeof(peer)));
    return net_string_builder_finish(&text);
}

char *net_breaker_rules_format_blocked_peers(const struct net_breaker_desired_state *desired_state,
                                             const struct monotime *blocked_until,
                                             struct monotime now)
{
    struct net_string_builder text;
    char peer[ADDRESS_TEXT_BYTES + 10];

    if (!net_string_builder_begin(&text))
        return NULL;
    fputs("flush set " NFT_FAMILY_AND_TABLE " cut_4\n"
          "flush set " NFT_FAMILY_AND_TABLE " cut_6\n",
          text.file);
    for (size_t i = 0; i < desired_state->peer_count; i++) {
        const int64_t remaining_ms = monotime_since(now, blocked_until[i]) / NS_PER_MS;

        if (remaining_ms > 0 && net_breaker_rules_can_block_peer(&desired_state->peers[i]))
            fprintf(
                text.file, "add element " NFT_FAMILY_AND_TABLE " cut_%d { %s timeout %lldms }\n",
                peer_ip_version(&desired_state->peers[i]),
                format_peer(&desired_state->peers[i], peer, sizeof(peer)), (long long)remaining_ms);
    }
    return net_string_builder_finish(&text);
}

const char *const net_breaker_rules_blocked_set_names[2] = {"cut_4", "cut_6"};

size_t
net_breaker_rules_build_blocked_elements(const struct net_breaker_desired_state *desired_state,
                                         const struct monotime *blocked_until, struct monotime now,
                                         struct net_nft_element *elements)
{
    size_t count = 0;

    for (size_t i = 0; i < desired_state->peer_count; i++) {
        const struct net_breaker_peer *peer = &desired_state->peers[i];
        const int64_t remaining_ms = monotime_since(now, blocked_until[i]) / NS_PER_MS;

        if (remaining_ms <= 0 || !net_breaker_rules_can_block_peer(peer))
            continue;
        elements[count].set_name = net_breaker_rules_blocked_set_names[peer_ip_version(peer) == 6];
        elements[count].timeout_ms = remaining_ms;
        net_nft_elements_set_key(&elements[count++], &peer->address, peer->port);
    }
    return count;
}

bool net_breaker_rules_is_peer_listed(const char *set_listing, const struct net_breaker_peer *peer)
{
    char text[ADDRESS_TEXT_BYTES + 10];
    const size_t length = strlen(format_peer(peer, text, sizeof(text)));

    for (const char *match = strstr(set_listing, text); match != NULL;
         match = strstr(match + 1, text))
        if (match > set_listing && isspace((unsigned char)match[-1]) &&
            !isdigit((unsigned char)match[length]))
            return true;
    return false;
}

/* Parses one element such as "192.0.2.2 . 40000 . 192.0.2.11 . 9000 expires 1m". */
static bool parse_connection_element(const char *text,
                                     struct net_challenge_ack_connection *connection)
{
    char element_text[SET_ELEMENT_TEXT_BYTES], target_text[ADDRESS_TEXT_BYTES],
        peer[ADDRESS_TEXT_BYTES];
    const size_t length = strcspn(text, ",}");
    unsigned target_port, peer_port;

    if (length >= sizeof(element_text))
        return false;
    memcpy(element_text, text, length);
    element_text[length] = '\0';
    if (sscanf(element_text, " %49[0-9a-f:.] . %5u . %49[0-9a-f:.] . %5u", target_text,
               &target_port, peer, &peer_port) != 4)
        return false;
    connection->target_port = (uint16_t)target_port;
    connection->peer_port = (uint16_t)peer_port;
    return target_port <= UINT16_MAX && peer_port <= UINT16_MAX &&
           address_parse(target_text, &connection->target) == 0 &&
           address_parse(peer, &connection->peer) == 0 &&
           connection->target.family == connection->peer.family;
}

static bool is_connection_with_peer(const struct net_challenge_ack_connection *connection,
                                    const struct net_breaker_peer *peer)
{
    return (connection->peer_port == peer->port || connection->target_port == peer->port) &&
           address_is_same(&connection->peer, &peer->address);
}

size_t net_breaker_rules_parse_connections(const char *set_listing,
                                           const struct net_breaker_peer *peer,
                                           struct net_challenge_ack_connection ret_connections[],
                                           size_t size)
{
    size_t count = 0;

    for (const char *cursor = strpbrk(set_listing, "{,"); cursor != NULL && count < size;
         cursor = strpbrk(cursor + 1, "{,")) {
        struct net_challenge_ack_connection connection;

        if (parse_connection_element(cursor + 1, &connection) &&
            is_connection_with_peer(&connection, peer))
            ret_connections[count++] = connection;
    }
    return count;
}
