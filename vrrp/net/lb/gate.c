/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/lb/gate.h"

#include <linux/netfilter.h>
#include <string.h>

#include "base/macro.h"
#include "base/net/node_proxy.h"
#include "vrrp/net/netlink/nft_query.h"
#include "vrrp/net/netlink/string_builder.h"

#define TABLE "inet " NET_LB_GATE_TABLE_NAME
#define RULE  "add rule " TABLE " "

/*
 * Sizes of a TCP segment with its header. They exclude ACKs, TLS alerts and the control frames of
 * HTTP/2. The first also excludes the client's Finished message of TLS 1.3, which gets no response.
 */
#define REQUEST_BYTES_MIN  116U
#define RESPONSE_BYTES_MIN 68U

/* How long a connection stays active after each kind of packet. */
#define REQUEST_TIMEOUT   "30s"
#define RESPONSE_TIMEOUT  "100ms"
#define HANDSHAKE_TIMEOUT "5s"

/* A TLS record begins with its content type and major version (RFC 8446 section 5.1). */
#define TLS_CHANGE_CIPHER_SPEC 0x1403U
#define TLS_HANDSHAKE          0x1603U
#define TLS_APPLICATION_DATA   0x1703U

/*
 * The last field holds the destination port and the sequence number, because nft lists a set with
 * five such fields in a form that it cannot load. The number thus begins in the port's padding.
 */
#define WAITING_KEY        "%s saddr . tcp sport . %s daddr . @th,16,48"
#define PORT_PADDING_BYTES 2

static const struct family {
    uint8_t number;
    unsigned header_bytes;
    const char *name, *ip;
    const char *incoming_key, *outgoing_key;
} families[] = {
    {AF_INET, 20, "ipv4", "ip", "ip saddr . tcp sport . ip daddr . tcp dport",
     "ip daddr . tcp dport . ip saddr . tcp sport"},
    {AF_INET6, 40, "ipv6", "ip6", "ip6 saddr . tcp sport . ip6 daddr . tcp dport",
     "ip6 daddr . tcp dport . ip6 saddr . tcp sport"},
};

static const struct family *get_family(const struct address *address)
{
    return &families[address->family == AF_INET6];
}

/* The chains `limited`, `admit` and `allowance` return a packet that may pass. */
static const char table_commands[] =
    "add table " TABLE " { flags owner; }\n"
    "flush table " TABLE "\n"
    "add counter " TABLE " admitted\n"
    "add counter " TABLE " delayed\n"
    "add chain " TABLE " arrive { type filter hook input priority 100; policy accept; }\n"
    "add chain " TABLE " leave { type filter hook output priority 100; policy accept; }\n"
    "add chain " TABLE " request\n"
    "add chain " TABLE " response\n"
    "add chain " TABLE " limited\n"
    "add chain " TABLE " admit\n"
    "add chain " TABLE " allowance\n"
    "add chain " TABLE " delay\n";

static void write_set(FILE *file, const struct family *family, const char *name, const char *tail)
{
    fprintf(file,
            "add set " TABLE " %s_%s { type %s_addr . inet_service . %s_addr . inet_service%s; }\n",
            name, family->name, family->name, family->name, tail);
}

/*
 * Ends a rule. An element is created with the longest timeout, because the kernel refuses a saved
 * ruleset in which an element expires later than its timeout allows.
 */
static void write_activation(FILE *file, const struct family *family, const char *key,
                             const char *timeout)
{
    fprintf(file, " add @active_%s { %s timeout %s } update @active_%s { %s timeout %s } accept\n",
            family->name, key, REQUEST_TIMEOUT, family->name, key, timeout);
}

/* Applies a set operation to the connection of a segment that begins with such a TLS record. */
static void write_tls_record_rules(FILE *file, const struct family *family, unsigned record,
                                   const char *operation)
{
    /* Without and with TCP timestamps. nft's own offset for the payload needs Linux 5.16. */
    static const unsigned header_words[] = {5, 8};

    for (size_t i = 0; i < ARRAY_SIZE(header_words); i++)
        fprintf(file, RULE "request tcp doff %u @th,%u,16 %#x %s @handshakes_%s { %s }\n",
                header_words[i], header_words[i] * 32, record, operation, family->name,
                family->incoming_key);
}

static void write_request_rules(FILE *file, const struct family *family)
{
    const char *const name = family->name, *const key = family->incoming_key;

    fprintf(file, RULE "request tcp flags & (fin | rst) != 0 delete @active_%s { %s } accept\n",
            name, key);
    fprintf(file,
            RULE "request meta nfproto %s tcp flags & (syn | ack) != syn meta length < %u accept\n",
            name, family->header_bytes + REQUEST_BYTES_MIN);
    fprintf(file, RULE "request %s != @active_%s %s != @transfers_%s jump limited\n", key, name,
            key, name);
    fprintf(file, RULE "request tcp flags & syn != 0");
    write_activation(file, family, key, HANDSHAKE_TIMEOUT);
    write_tls_record_rules(file, family, TLS_HANDSHAKE, "update");
    write_tls_record_rules(file, family, TLS_APPLICATION_DATA, "delete");
    /* A TLS 1.3 client may send the end of its handshake and its request in one segment. */
    write_tls_record_rules(file, family, TLS_CHANGE_CIPHER_SPEC, "delete");
    fprintf(file, RULE "request update @active_%s { %s timeout %s } accept\n", name, key,
            REQUEST_TIMEOUT);
}

static void write_response_rules(FILE *file, const struct family *family)
{
    const char *const name = family->name, *const key = family->outgoing_key;
    const unsigned bytes_min = family->header_bytes + RESPONSE_BYTES_MIN;

    fprintf(file, RULE "response tcp flags & (fin | rst) != 0 delete @active_%s { %s } accept\n",
            name, key);
    fprintf(file, RULE "response meta length >= %u %s @handshakes_%s", bytes_min, key, name);
    write_activation(file, family, key, HANDSHAKE_TIMEOUT);
    fprintf(file, RULE "response meta length >= %u", bytes_min);
    write_activation(file, family, key, RESPONSE_TIMEOUT);
}

static void write_port_rules(FILE *file, const struct net_lb_desired_state *port)
{
    const char *const ip = get_family(&port->addresses[0])->ip;
    char address[ADDRESS_TEXT_BYTES];

    fprintf(file, RULE "arrive tcp dport %u goto request\n", port->port);
    fprintf(file, RULE "leave tcp sport %u goto response\n", port->port);
    for (size_t i = 0; i < port->address_count; i++)
        fprintf(file, RULE "limited %s daddr %s tcp dport %u goto admit\n", ip,
                address_format_host(&port->addresses[i], address), port->port);
    for (size_t i = 0; i < port->node_count; i++)
        if (port->nodes[i].address.family == port->addresses[0].family)
            fprintf(file, RULE "admit %s saddr %s return\n", ip,
                    address_format_host(&port->nodes[i].address, address));
}

char *net_lb_gate_format_table(const struct net_lb_port_binding *port_bindings, size_t port_count)
{
    struct net_string_builder text;

    if (!net_string_builder_begin(&text))
        return NULL;
    fputs(table_commands, text.file);
    fputs(RULE "request ip daddr " NODE_PROXY_ADDRESS " accept\n", text.file);
    fputs(RULE "response ip saddr " NODE_PROXY_ADDRESS " accept\n", text.file);
    for (size_t i = 0; i < ARRAY_SIZE(families); i++) {
        write_set(text.file, &families[i], "active", "; flags dynamic,timeout");
        write_set(text.file, &families[i], "transfers", "");
        write_set(text.file, &families[i], "handshakes",
                  "; flags dynamic,timeout; timeout " HANDSHAKE_TIMEOUT);
        write_request_rules(text.file, &families[i]);
        write_response_rules(text.file, &families[i]);
    }
    for (size_t i = 0; i < port_count; i++)
        if (port_bindings[i].desired_state.download_mib > 0)
            write_port_rules(text.file, &port_bindings[i].desired_state);
    fputs(RULE "admit fib saddr type local return\n", text.file);
    fputs(RULE "admit jump allowance\n", text.file);
    fputs(RULE "admit counter name admitted\n", text.file);
    fputs(RULE "delay counter name delayed drop\n", text.file);
    return net_string_builder_finish(&text);
}

char *net_lb_gate_format_waiting_sets(void)
{
    struct net_string_builder text;

    if (!net_string_builder_begin(&text))
        return NULL;
    for (size_t i = 0; i < ARRAY_SIZE(families); i++) {
        const char *const name = families[i].name, *const ip = families[i].ip;

        fprintf(text.file,
                "add set " TABLE " waiting_%s { typeof " WAITING_KEY "; flags dynamic,timeout; }\n",
                name, ip, ip);
        fprintf(text.file,
                "insert rule " TABLE " delay tcp flags & syn == 0"
                " update @waiting_%s { " WAITING_KEY " timeout %ds }\n",
                name, ip, ip, NET_LB_GATE_WAITING_TIMEOUT_S);
        fprintf(text.file, RULE "admit delete @waiting_%s { " WAITING_KEY " }\n", name, ip, ip);
    }
    return net_string_builder_finish(&text);
}

static void write_transfers(FILE *file, const struct family *family,
                            const struct net_challenge_ack_connection *transfers, size_t count)
{
    char client[ADDRESS_TEXT_BYTES], server[ADDRESS_TEXT_BYTES];
    bool is_empty = true;

    fprintf(file, "flush set " TABLE " transfers_%s\n", family->name);
    for (size_t i = 0; i < count; i++) {
        if (transfers[i].target.family != family->number)
            continue;
        if (is_empty)
            fprintf(file, "add element " TABLE " transfers_%s {", family->name);
        is_empty = false;
        fprintf(file, " %s . %u . %s . %u,", address_format_host(&transfers[i].target, client),
                transfers[i].target_port, address_format_host(&transfers[i].peer, server),
                transfers[i].peer_port);
    }
    if (!is_empty)
        fputs(" }\n", file);
}

char *net_lb_gate_format_allowance(struct net_lb_allowance allowance,
                                   const struct net_challenge_ack_connection *transfers,
                                   size_t transfer_count)
{
    struct net_string_builder text;

    if (!net_string_builder_begin(&text))
        return NULL;
    for (size_t i = 0; i < ARRAY_SIZE(families); i++)
        write_transfers(text.file, &families[i], transfers, transfer_count);
    fputs("flush chain " TABLE " allowance\n", text.file);
    /* `numgen inc` numbers the packets that reach the new rule, starting at 0. */
    if (allowance.reserved > 0)
        fprintf(text.file,
                RULE "allowance tcp flags & syn != 0 numgen inc mod %d >= %u goto delay\n",
                INT32_MAX, allowance.granted - allowance.reserved);
    fprintf(text.file, RULE "allowance numgen inc mod %d >= %u goto delay\n", INT32_MAX,
            allowance.granted);
    return net_string_builder_finish(&text);
}

static void read_counter(struct nl_sock *socket, const char *name, uint64_t *packets)
{
    const struct net_nft_object_id id = {NFPROTO_INET, NET_LB_GATE_TABLE_NAME, name};
    struct net_nft_query_counter counter;

    if (net_nft_query_counter(socket, &id, &counter) == 0)
        *packets = counter.packets;
}

void net_lb_gate_read_counters(struct nl_sock *socket, struct net_lb_gate_counters *counters)
{
    read_counter(socket, "admitted", &counters->admitted);
    read_counter(socket, "delayed", &counters->delayed);
}

struct set_reader {
    uint8_t family;
    net_lb_gate_handler *handle;
    void *owner;
};

static void handle_key(void *owner, const uint8_t *key, size_t key_bytes)
{
    const struct set_reader *reader = owner;
    struct net_challenge_ack_connection connection;
    const size_t used_bytes =
        net_lb_connection_parse_key(reader->family, key, key_bytes, &connection);
    uint32_t sequence_number_be = 0;

    if (used_bytes == 0)
        return;
    if (key_bytes - used_bytes == sizeof(sequence_number_be))
        memcpy(&sequence_number_be, key + used_bytes - PORT_PADDING_BYTES,
               sizeof(sequence_number_be));
    reader->handle(reader->owner, &connection, ntohl(sequence_number_be));
}

void net_lb_gate_for_each(struct nl_sock *socket, enum net_lb_gate_set set,
                          net_lb_gate_handler *handle, void *owner)
{
    for (size_t i = 0; i < ARRAY_SIZE(families); i++) {
        struct set_reader reader = {families[i].number, handle, owner};
        char name[32];

        snprintf(name, sizeof(name), "%s_%s", set == NET_LB_GATE_ACTIVE ? "active" : "waiting",
                 families[i].name);
        const struct net_nft_object_id id = {NFPROTO_INET, NET_LB_GATE_TABLE_NAME, name};
        (void)net_nft_query_for_each_set_key(socket, &id, handle_key, &reader);
    }
}
