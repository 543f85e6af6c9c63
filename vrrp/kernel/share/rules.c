/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/share/rules.h"

#include <assert.h>
#include <stdarg.h>
#include <stdlib.h>

#include "base/macro.h"
#include "vrrp/kernel/netlink/text.h"

/* Rule templates. Their $variables let each rule be written once for both IPv4 and IPv6. */

#define LINE_BYTES 768

static void write_address(FILE *file, const struct address *address)
{
    char text[ADDRESS_TEXT_BYTES];

    fputs(address_format_host(address, text), file);
}

static void write_virtual_addresses(FILE *file, const struct kernel_share_binding *binding)
{
    for (size_t i = 0; i < binding->goal.address_count; i++) {
        fputs(i == 0 ? "{ " : ", ", file);
        write_address(file, &binding->goal.addresses[i]);
    }
    fputs(" }", file);
}

static const char *lookup_variable(const char *name, uint8_t family)
{
    static const struct {
        const char *name, *ipv4, *ipv6; /* If `ipv6` is NULL, `ipv4` is used for both. */
    } variables[] = {
        {"ip", "ip", "ip6"},
        {"ttl", "ip ttl", "ip6 hoplimit"},
        {"type", "ipv4_addr", "ipv6_addr"},
        {"lo", "127.0.0.1", "::1"},
        {"test", KERNEL_SHARE_TEST_IPV4, KERNEL_SHARE_TEST_IPV6},
        {"macvlans", "rg4-*", "rg6-*"},
        {"error", "icmp type destination-unreachable", "icmpv6 type packet-too-big"},
        {"whole", "ip frag-off & 0x3fff == 0", "ip6 nexthdr tcp"}, /* Not a fragment. */
        {"syn", "tcp flags & (syn | ack | rst) == syn", NULL},
        /* Matches if the packet has a local socket, in any state. */
        {"socket", "socket transparent <= 1", NULL},
        {"flow", "ip saddr . tcp sport . ip daddr . tcp dport",
         "ip6 saddr . tcp sport . ip6 daddr . tcp dport"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(variables); i++)
        if (strcmp(variables[i].name, name) == 0)
            return family == AF_INET6 && variables[i].ipv6 ? variables[i].ipv6 : variables[i].ipv4;
    abort(); /* An unknown variable is a bug in our own rules. */
}

static void write_variable(FILE *file, const struct kernel_share_binding *binding, const char *name)
{
    if (strcmp(name, "id") == 0)
        fprintf(file, "%08x", binding->goal.id);
    else if (strcmp(name, "port") == 0)
        fprintf(file, "%u", binding->goal.port);
    else if (strcmp(name, "link") == 0)
        fprintf(file, "%u", binding->ifindex);
    else if (strcmp(name, "mac") == 0)
        for (size_t i = 0; i < KERNEL_MAC_BYTES; i++)
            fprintf(file, "%s%02x", i > 0 ? ":" : "", binding->mac[i]);
    else if (strcmp(name, "own") == 0)
        write_address(file, &binding->own_address);
    else if (strcmp(name, "virtual") == 0)
        write_virtual_addresses(file, binding);
    else
        fputs(lookup_variable(name, binding->own_address.family), file);
}

/*
 * Like fprintf(), but also expands each $variable. $id, $port, $virtual (the addresses as a set),
 * $link, $mac and $own come from `binding`; all others come from a fixed table.
 */
__attribute__((format(printf, 3, 4))) static void
template_printf(FILE *file, const struct kernel_share_binding *binding, const char *format, ...)
{
    char line[LINE_BYTES], name[16];
    va_list arguments;
    int length;

    va_start(arguments, format);
    length = vsnprintf(line, sizeof(line), format, arguments);
    va_end(arguments);
    assert(length < LINE_BYTES);
    for (const char *cursor = line; *cursor != '\0'; cursor += length) {
        length = (int)strcspn(cursor, "$");
        if (length > 0)
            fwrite(cursor, 1, (size_t)length, file);
        else if (sscanf(cursor, "$%15[a-z]%n", name, &length) == 1)
            write_variable(file, binding, name);
        assert(length > 0);
    }
}

/*
 * The chains that pick the serving node for a client's packet. The TTL values below mark the
 * packet's state.
 */

#define TTL_ACCEPTED 140 /* TTL of a packet that is accepted on this node. */
/*
 * TTL of a packet on the last node of the forwarding ring. The TTL is one higher for each node that
 * remains to be tried.
 */
#define TTL_LAST_NODE 150
#define TTL_RING_MAX  (TTL_LAST_NODE + KERNEL_SHARE_NODES_MAX)
/* TTL of a packet copy, from which the next node only records the connection. */
#define TTL_COPY 190

/*
 * Number of hash attempts over all nodes. If none of them picks a serving node, a final hash covers
 * only the serving nodes.
 */
#define HASH_ROUNDS 4

static unsigned sum_weights(const struct kernel_share_goal *goal, bool include_all)
{
    unsigned sum = 0;

    for (size_t i = 0; i < goal->node_count; i++)
        sum += include_all || goal->nodes[i].is_serving ? goal->nodes[i].weight : 0U;
    return sum;
}

static void write_hash_round(FILE *file, const struct kernel_share_binding *binding, unsigned round)
{
    const struct kernel_share_goal *goal = &binding->goal;
    const bool include_all = round < HASH_ROUNDS;
    unsigned range_start = 0;

    /* The weights are doubled, because the kernel rejects a hash modulo 1. */
    template_printf(file, binding, " jhash $ip saddr . tcp sport mod %u seed %u vmap {",
                    2 * sum_weights(goal, include_all), round + 1);
    for (size_t i = 0; i < goal->node_count; i++) {
        const unsigned width = 2U * goal->nodes[i].weight;

        if (goal->nodes[i].is_serving)
            template_printf(file, binding, " %u-%u : goto to_$id_%zu,", range_start,
                            range_start + width - 1, i);
        range_start += include_all || goal->nodes[i].is_serving ? width : 0;
    }
    template_printf(file, binding, " }\n");
}

/*
 * Writes the chains that pick a node; their entry point is spread_$id. Set `is_netdev` for a table
 * of the netdev family.
 */
/*
 * Each node has a hash range as wide as its weight. A hash that lands on a non-serving node is
 * retried with another seed. Traffic is thus split exactly by weight, and a node that joins or
 * leaves remaps only its own clients. If no node serves, the Active node accepts all connections.
 */
static void write_spread_chains(FILE *file, const struct kernel_share_binding *binding,
                                bool is_netdev)
{
    const struct kernel_share_goal *goal = &binding->goal;
    const unsigned serving_weight = sum_weights(goal, false);
    const unsigned rounds = serving_weight == sum_weights(goal, true) ? 1 : HASH_ROUNDS + 1;
    char text[ADDRESS_TEXT_BYTES];

    for (size_t i = 0; i < goal->node_count; i++) {
        if (!goal->nodes[i].is_serving)
            continue;
        template_printf(file, binding, "chain to_$id_%zu {\n", i);
        if (i == goal->self_index)
            template_printf(file, binding, " accept\n}\n");
        else
            template_printf(file, binding,
                            is_netdev ? " fwd $ip to %s device $link\n}\n"
                                      : " dup to %s device $link drop\n}\n",
                            address_format_host(&goal->nodes[i].address, text));
    }
    template_printf(file, binding, "chain spread_$id {\n $ttl set %d\n",
                    TTL_LAST_NODE + goal->node_count);
    if (serving_weight == 0)
        template_printf(file, binding, " $syn $ttl set %d\n", TTL_ACCEPTED);
    for (unsigned round = 0; serving_weight > 0 && round < rounds; round++)
        write_hash_round(file, binding, round);
    template_printf(file, binding, "}\n");
}

/* Generating the remaining chains of the table. */

/* A packet at least this long is considered part of an upload. */
#define UPLOAD_PACKET_BYTES 1000

struct writer {
    FILE *file;
    const struct kernel_share_rules *rules;
    /* The load-balanced port whose rules are being written. */
    const struct kernel_share_binding *binding;
};

#define emit_rules(writer, ...) template_printf((writer)->file, (writer)->binding, __VA_ARGS__)

const char *kernel_share_rules_name(const struct kernel_share_rules *rules)
{
    if (rules->kind == KERNEL_SHARE_RULES_INGRESS)
        return rules->family == AF_INET6 ? "regha_forward6" : "regha_forward";
    return rules->kind == KERNEL_SHARE_RULES_OWNED ? "regha_share_owned" : "regha_share";
}

/* Helpers for selecting and addressing nodes. */

static void write_dup(const struct writer *writer, const struct kernel_share_node *node)
{
    char text[ADDRESS_TEXT_BYTES];

    emit_rules(writer, " dup to %s device $link", address_format_host(&node->address, text));
}

/*
 * Returns the next node in the forwarding ring, or NULL if there is none. With `must_serve`, nodes
 * that accept no new connections are skipped.
 */
static const struct kernel_share_node *find_next_node(const struct kernel_share_goal *goal,
                                                      bool must_serve)
{
    for (size_t step = 1; step < goal->node_count; step++) {
        const struct kernel_share_node *node =
            &goal->nodes[(goal->self_index + step) % goal->node_count];

        if (must_serve ? node->is_serving : node->in_ring)
            return node;
    }
    return NULL;
}

static bool is_local_node_serving(const struct writer *writer)
{
    return writer->binding->goal.nodes[writer->binding->goal.self_index].is_serving;
}

/* The regular chains of one load-balanced port. */

/*
 * Writes the chain that answers test packets. The kernel answers them, so a node whose regha has
 * crashed stays in the forwarding ring.
 */
static void write_test_chain(const struct writer *writer)
{
    const struct kernel_share_goal *goal = &writer->binding->goal;

    emit_rules(writer,
               "chain test_$id {\n"
               " tcp sport %d goto hear\n"
               " tcp ackseq != %u drop\n"
               " tcp sport set %d\n",
               KERNEL_SHARE_TEST_REPLY, goal->nodes[goal->self_index].id, KERNEL_SHARE_TEST_REPLY);
    for (size_t i = 0; i < goal->node_count; i++) {
        if (goal->nodes[i].address.family == 0)
            continue;
        emit_rules(writer, " tcp sequence %u", goal->nodes[i].id);
        write_dup(writer, &goal->nodes[i]);
        emit_rules(writer, "\n");
    }
    emit_rules(writer, " drop\n}\n");
}

/*
 * Writes the chain that copies ICMP errors such as "packet too big" to all nodes. They arrive at
 * the Active node but are meant for the node that serves the connection.
 */
static void write_icmp_error_chain(const struct writer *writer)
{
    const struct kernel_share_goal *goal = &writer->binding->goal;

    emit_rules(writer,
               "chain error_$id {\n"
               " $ttl %d-%d $ttl set %d accept\n"
               " limit rate over 1000/second burst 1000 packets accept\n"
               " $ttl set %d\n",
               TTL_ACCEPTED, TTL_COPY, TTL_ACCEPTED, TTL_COPY);
    for (size_t i = 0; i < goal->node_count; i++) {
        if (i == goal->self_index || !goal->nodes[i].in_ring)
            continue;
        write_dup(writer, &goal->nodes[i]);
        emit_rules(writer, "\n");
    }
    emit_rules(writer, " $ttl set %d\n}\n", TTL_ACCEPTED);
}

static void write_arrive_chain(const struct writer *writer)
{
    emit_rules(writer,
               "chain arrive_$id {\n"
               " $ip saddr $test goto test_$id\n"
               " $ttl %d-%d accept\n"
               " $ttl %d-%d goto note\n"
               " iif $link goto spread_$id\n"
               " iifname \"$macvlans\" goto spread_$id\n"
               "}\n",
               TTL_ACCEPTED, TTL_RING_MAX, TTL_RING_MAX + 1, TTL_COPY);
}

/*
 * Writes the chain that forwards a packet to the next node of the ring. A SYN that no node accepts
 * is dropped rather than refused, so that the client retransmits it instead of failing its image
 * pull.
 */
static void write_forward_chain(const struct writer *writer)
{
    const struct kernel_share_node *next = find_next_node(&writer->binding->goal, false);

    emit_rules(writer, "chain next_$id {\n");
    if (next != NULL) {
        emit_rules(writer, " $ttl > %d", TTL_LAST_NODE);
        write_dup(writer, next);
        emit_rules(writer, " drop\n");
    }
    emit_rules(
        writer,
        " tcp flags & (syn | ack | rst) == ack limit rate 5000/second burst 200 packets goto hear\n"
        " drop\n}\n");
}

static void write_accept_chains(const struct writer *writer)
{
    const struct kernel_share_node *next = find_next_node(&writer->binding->goal, false);

    emit_rules(writer, "chain copy_$id {\n");
    if (next != NULL) {
        emit_rules(writer, " $ttl set %d", TTL_COPY);
        write_dup(writer, next);
    }
    emit_rules(writer,
               " $ttl set %d\n"
               "}\n"
               "chain keep_$id {\n"
               " counter name received_$id $ttl set %d\n"
               " tcp flags & (fin | rst) != 0 goto copy_$id\n"
               " $flow != @copied add @copied { $flow } goto copy_$id\n"
               "}\n",
               TTL_ACCEPTED, TTL_ACCEPTED);
}

/*
 * Writes the chains for connections that arrive on another interface, such as from containers. They
 * are served locally or routed normally, with two exceptions on the Active node:
 * - An unknown connection may have begun on the previous Active node, so it is sent along the
 *   forwarding ring.
 * - A tracked connection without a socket began while another node had the address. It is sent
 *   along the ring with the source address that the serving node saw.
 */
static void write_internal_client_chains(const struct writer *writer)
{
    emit_rules(
        writer,
        "chain stray_$id {\n"
        " tcp flags & syn != 0 accept\n"
        " fib daddr type != local accept\n"
        " ct state established ct status dnat accept\n"
        " ct state established $ip saddr set ct reply $ip daddr tcp sport set ct reply proto-dst\n"
        " $ttl set %d goto next_$id\n"
        "}\n"
        "chain inner_$id {\n"
        " iiftype loopback $syn accept\n"
        " iiftype loopback $ip saddr $virtual accept\n",
        TTL_LAST_NODE + writer->binding->goal.node_count);
    if (is_local_node_serving(writer))
        emit_rules(writer, " $syn update @begun { $flow }\n $syn $ttl set %d goto begin_$id\n",
                   TTL_LAST_NODE);
    emit_rules(writer,
               " tcp flags & syn == 0 $flow @begun $ttl set %d accept\n"
               " socket wildcard 1 goto stray_$id\n"
               " $socket $ttl set %d accept\n"
               " goto stray_$id\n"
               "}\n",
               TTL_ACCEPTED, TTL_ACCEPTED);
}

/*
 * Writes the chains that decide whether a packet belongs to this node.
 *
 * A SYN passes through NAT with the node's own address as its destination, because container port
 * mappings apply only to local addresses. If no mapping matched, the virtual address is restored.
 * Connection tracking has already recorded the virtual address.
 *
 * Any other packet belongs to this node if it has a non-listening socket, or if it is tracked
 * (behind a port mapping, or with a SYN cookie). A closed connection from the same client port
 * stays tracked for two minutes and may have a socket in TIME-WAIT. Such a connection does not
 * count, because conntrack marks the packet as invalid for it.
 */
static void write_ownership_chains(const struct writer *writer)
{
    emit_rules(writer,
               "chain offer_$id {\n"
               " update @offered { $ip saddr } counter name offered_$id\n"
               "}\n"
               "chain listen_$id {\n"
               " iif $link $socket jump offer_$id\n"
               " $socket $ttl set %d accept\n"
               " goto next_$id\n"
               "}\n",
               TTL_ACCEPTED);
    emit_rules(writer, "chain begin_$id {\n%s}\n",
               is_local_node_serving(writer)
                   ? " ct state new $ip daddr set $own accept\n goto listen_$id\n"
                   : " goto next_$id\n");
    emit_rules(writer,
               "chain own_$id {\n"
               " $ttl %d accept\n"
               " $ttl != %d-%d goto inner_$id\n"
               " fib saddr type local goto next_$id\n"
               " $syn goto begin_$id\n"
               " ct state established ct expiration > 2m1s goto keep_$id\n"
               " ct state established ct status dnat goto keep_$id\n"
               " socket wildcard 0 goto keep_$id\n"
               " socket wildcard 1 goto next_$id\n"
               " ct state != invalid $socket goto keep_$id\n"
               " goto next_$id\n"
               "}\n",
               TTL_ACCEPTED, TTL_ACCEPTED, TTL_RING_MAX);
}

static void write_port_chains(const struct writer *writer)
{
    emit_rules(writer,
               "counter connections_$id { }\ncounter sent_$id { }\ncounter received_$id { }\n"
               "counter offered_$id { }\ncounter answered_$id { }\n");
    write_spread_chains(writer->file, writer->binding, false);
    write_test_chain(writer);
    write_icmp_error_chain(writer);
    write_arrive_chain(writer);
    write_forward_chain(writer);
    write_accept_chains(writer);
    write_internal_client_chains(writer);
    write_ownership_chains(writer);
}

/* The rules that one load-balanced port adds to each base chain. */

/*
 * Writes a rule that skips Ethernet frames addressed to other hosts. With br_netfilter, the IP
 * hooks also see the frames that a bridge floods or forwards.
 */
static void write_bridged_bypass(const struct writer *writer)
{
    emit_rules(writer, " iif $link meta iifkind \"bridge\" ether daddr != $mac"
                       " ether daddr != 00:00:5e:00:01:00-00:00:5e:00:02:ff accept\n");
}

static void write_hook_arrive(const struct writer *writer)
{
    write_bridged_bypass(writer);
    emit_rules(writer, " $ip daddr $virtual tcp dport $port goto arrive_$id\n"
                       " $ip daddr $virtual $error goto error_$id\n");
}

static void write_hook_ownership(const struct writer *writer)
{
    write_bridged_bypass(writer);
    emit_rules(writer, " $ip daddr $virtual tcp dport $port goto own_$id\n");
}

static void write_hook_unmapped(const struct writer *writer)
{
    emit_rules(
        writer,
        " $ip daddr $own tcp dport $port ct status & dnat == 0 ct original $ip daddr $virtual"
        " $ip daddr set ct original $ip daddr goto listen_$id\n"
        " $syn iif $link ct status dnat ct original $ip daddr $virtual ct original proto-dst $port"
        " jump offer_$id\n");
}

/*
 * Redirects local clients to this node's own address. Health probes are exempt and go through the
 * Active node, unless this is the only serving node of several.
 */
static void write_hook_local_client(const struct writer *writer)
{
    if (!is_local_node_serving(writer))
        return;
    if (find_next_node(&writer->binding->goal, true) != NULL ||
        find_next_node(&writer->binding->goal, false) == NULL)
        emit_rules(writer, " $ip daddr $virtual tcp dport $port meta skuid %u accept\n",
                   (unsigned)writer->rules->prober_user);
    emit_rules(writer,
               " $ip daddr $virtual tcp dport $port $syn ct state new $ip daddr set $own\n");
}

/*
 * If this node is Active but does not serve, sends local clients to a serving node with DNAT.
 * Direct server return would fail, because the replies would come from an address that this node
 * has itself.
 */
static void write_hook_dnat_to_peer(const struct writer *writer)
{
    const struct kernel_share_node *next = find_next_node(&writer->binding->goal, true);
    char text[ADDRESS_TEXT_BYTES];

    if (!is_local_node_serving(writer) && next != NULL)
        emit_rules(
            writer,
            " $ip daddr $virtual $ip daddr @addresses tcp dport $port $syn fib daddr type local"
            " dnat to %s\n",
            address_format_host(&next->address, text));
}

static void write_hook_local_client_nat(const struct writer *writer)
{
    emit_rules(writer,
               " $ip daddr $own tcp dport $port ct original $ip daddr $virtual dnat to $own\n");
    write_hook_dnat_to_peer(writer);
}

static void write_hook_snat_to_peer(const struct writer *writer)
{
    if (!is_local_node_serving(writer))
        emit_rules(writer,
                   " oif $link tcp dport $port ct status dnat ct original $ip daddr $virtual"
                   " snat to $own\n");
}

/*
 * Marks replies to local clients for local delivery. A client that connected while this node was
 * Active keeps the virtual address as its source, even after a failover.
 */
static void write_hook_reply(const struct writer *writer)
{
    emit_rules(writer,
               " ct direction reply ct status dnat ct original $ip daddr $virtual meta l4proto tcp"
               " meta mark set 0x%x\n",
               KERNEL_SHARE_MARK_LOCAL);
}

static void write_hook_deliver(const struct writer *writer)
{
    emit_rules(writer, " $ip daddr $virtual $ttl %d meta mark set 0x%x accept\n", TTL_ACCEPTED,
               KERNEL_SHARE_MARK_LOCAL);
    write_hook_reply(writer);
}

/* Matches another node's reply on a connection that this node opened to the virtual address. */
#define MATCH_REMOTE_REPLY                                                                         \
    " tcp sport $port iif $link ct direction reply ct status & dnat == 0"                          \
    " ct original $ip daddr $virtual"

/*
 * Temporarily gives another node's reply a neighbour's source address while it is routed. After the
 * virtual address has moved here, the reply has a local source address, and IPv4 would refuse to
 * route it.
 */
static void write_hook_rewrite_source(const struct writer *writer)
{
    const struct kernel_share_node *next = find_next_node(&writer->binding->goal, false);
    char text[ADDRESS_TEXT_BYTES];

    if (writer->rules->family != AF_INET || next == NULL)
        return;
    write_bridged_bypass(writer);
    emit_rules(writer, MATCH_REMOTE_REPLY " fib saddr type local ip saddr set %s\n",
               address_format_host(&next->address, text));
}

static void write_hook_restore_source(const struct writer *writer)
{
    if (writer->rules->family == AF_INET)
        emit_rules(writer, MATCH_REMOTE_REPLY " ip saddr set ct original ip daddr\n");
}

/*
 * Counts and marks outgoing replies, which may leave by any interface. Behind a container port
 * mapping, a TCP reset also counts as an answered SYN.
 */
static void write_hook_outgoing_reply(const struct writer *writer)
{
    emit_rules(
        writer,
        " $ip saddr $virtual tcp sport $port counter name sent_$id oif $link meta mark set 0x%x\n"
        " $ip saddr $virtual tcp sport $port tcp flags & syn != 0 tcp window != 0"
        " counter name connections_$id $ip daddr @offered counter name answered_$id\n"
        " $ip saddr $virtual tcp sport $port tcp flags == rst | ack ct status dnat oif $link"
        " counter name answered_$id\n",
        KERNEL_SHARE_MARK_REPLY);
}

#define STRINGIFY(number)       #number
#define STRINGIFY_VALUE(number) STRINGIFY(number)
#define SKIP_OTHER_ADDRESSES    " $ip daddr != @addresses accept\n"

/*
 * The base chains. For comparison with their priorities: defragmentation runs at -400, connection
 * tracking at -200, and NAT at -100 and 100.
 */
static const struct hook {
    const char *name, *kind;
    int priority;
    const char *leading_rules;
    void (*write)(const struct writer *writer);
} hooks[] = {
    {"arrive", "filter hook prerouting", -310,
     " meta mark " STRINGIFY_VALUE(KERNEL_SHARE_MARK_CAPTURED) " drop\n" SKIP_OTHER_ADDRESSES,
     write_hook_arrive},
    {"own", "filter hook prerouting", -110, SKIP_OTHER_ADDRESSES, write_hook_ownership},
    {"detour", "nat hook prerouting", -110, "", write_hook_dnat_to_peer},
    {"unmapped", "filter hook prerouting", -98, "", write_hook_unmapped},
    {"deliver", "filter hook prerouting", 300, SKIP_OTHER_ADDRESSES, write_hook_deliver},
    {"disguise", "filter hook prerouting", 310, "", write_hook_rewrite_source},
    {"unmark", "filter hook input", -310,
     " meta mark " STRINGIFY_VALUE(KERNEL_SHARE_MARK_LOCAL) " meta mark set 0\n",
     write_hook_restore_source},
    {"reveal", "filter hook forward", -310, "", write_hook_restore_source},
    {"untrack", "filter hook output", -310, " $ip saddr $test notrack\n", NULL},
    {"ask", "filter hook output", -110, SKIP_OTHER_ADDRESSES, write_hook_local_client},
    {"ask_nat", "nat hook output", -90, "", write_hook_local_client_nat},
    {"reply_here", "route hook output", 300, SKIP_OTHER_ADDRESSES, write_hook_reply},
    {"detour_source", "nat hook postrouting", 90, "", write_hook_snat_to_peer},
    {"answer", "filter hook postrouting", 300, " $ip saddr != @addresses accept\n",
     write_hook_outgoing_reply},
};

/* Assembling the table. */

/*
 * Calls `write` for each load-balanced port of the table's family and returns their count.
 * Afterwards `writer->binding` points to the last such port, if any.
 */
static size_t write_each_port(struct writer *writer, void (*write)(const struct writer *writer))
{
    size_t count = 0;

    for (size_t i = 0; i < writer->rules->binding_count; i++) {
        if (writer->rules->bindings[i].own_address.family != writer->rules->family)
            continue;
        writer->binding = &writer->rules->bindings[i];
        count++;
        if (write != NULL)
            write(writer);
    }
    return count;
}

static void write_flow_set(const struct writer *writer, const char *name, int timeout_s)
{
    emit_rules(writer,
               "set %s { type $type . inet_service . $type . inet_service;"
               " size 16384; flags dynamic,timeout; timeout %ds; }\n",
               name, timeout_s);
}

static void write_table_header(const struct writer *writer)
{
    emit_rules(writer, "table $ip %s {\n", kernel_share_rules_name(writer->rules));
    if (writer->rules->kind == KERNEL_SHARE_RULES_OWNED)
        emit_rules(writer, "flags owner\nset addresses { type $type; }\n");
    else
        emit_rules(writer, "set addresses { type $type; timeout %ds; }\n",
                   KERNEL_SHARE_RULES_VALID_S);
    emit_rules(writer,
               "set offered { type $type; size 16384; flags dynamic,timeout; timeout 2s; }\n");
    /*
     * Remembers new connections, because one that was answered with a SYN cookie has no socket yet.
     */
    write_flow_set(writer, "begun", 5);
    write_flow_set(writer, "copied", 1);
    write_flow_set(writer, KERNEL_SHARE_RULES_SENDER_SET, 2);
    /* 60 s is enough, because idle clients send TCP keepalives. */
    write_flow_set(writer, KERNEL_SHARE_RULES_CLIENT_SET, 60);
    emit_rules(writer,
               "chain hear {\n"
               " meta mark set 0x%x dup to $lo device \"lo\" drop\n"
               "}\n"
               "chain note {\n"
               " tcp flags & (fin | rst) != 0 delete @clients { $flow } drop\n"
               " meta length >= %d update @senders { $flow }\n"
               " update @clients { $flow }\n"
               " drop\n"
               "}\n",
               KERNEL_SHARE_MARK_CAPTURED, UPLOAD_PACKET_BYTES);
}

static void write_elements(const struct writer *writer)
{
    emit_rules(writer, "add element $ip %s addresses $virtual\n",
               kernel_share_rules_name(writer->rules));
}

/*
 * Writes the ingress chain. Packets that it skips, such as fragments and Ethernet frames for a
 * virtual MAC address, are balanced later by the `arrive` chain.
 */
static void write_ingress_chain(const struct writer *writer)
{
    if (strpbrk(writer->binding->goal.interface, "\"$") != NULL)
        return;
    write_spread_chains(writer->file, writer->binding, true);
    emit_rules(writer,
               "chain arrive_$id_$link {\n"
               " type filter hook ingress device \"%s\" priority 100\n"
               " ether type $ip $ip daddr $virtual $whole tcp dport $port $ttl != %d-%d"
               " meta pkttype host $ip saddr != $test goto spread_$id\n"
               "}\n",
               writer->binding->goal.interface, TTL_ACCEPTED, TTL_COPY);
}

char *kernel_share_rules_table(const struct kernel_share_rules *rules)
{
    struct kernel_text text;

    if (!kernel_text_begin(&text))
        return NULL;
    struct writer writer = {text.file, rules, NULL};
    if (write_each_port(&writer, NULL) == 0)
        return kernel_text_end(&text);
    if (rules->kind == KERNEL_SHARE_RULES_INGRESS) {
        emit_rules(&writer, "table netdev %s {\nflags owner\n", kernel_share_rules_name(rules));
        write_each_port(&writer, write_ingress_chain);
        emit_rules(&writer, "}\n");
        return kernel_text_end(&text);
    }
    write_table_header(&writer);
    write_each_port(&writer, write_port_chains);
    for (size_t i = 0; i < ARRAY_SIZE(hooks); i++) {
        emit_rules(&writer, "chain %s {\n type %s priority %d\n%s", hooks[i].name, hooks[i].kind,
                   hooks[i].priority + (rules->kind == KERNEL_SHARE_RULES_PLAIN),
                   hooks[i].leading_rules);
        write_each_port(&writer, hooks[i].write);
        emit_rules(&writer, "}\n");
    }
    emit_rules(&writer, "}\n");
    write_each_port(&writer, write_elements);
    return kernel_text_end(&text);
}
