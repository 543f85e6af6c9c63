/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/lb/rules.h"

#include <assert.h>
#include <stdarg.h>
#include <stdlib.h>

#include "base/macro.h"
#include "vrrp/kernel/netlink/string_builder.h"

/* Rule templates. Their $variables let each rule be written once for both IPv4 and IPv6. */

#define RULE_TEXT_BYTES_MAX 768

static void write_address(FILE *file, const struct address *address)
{
    char text[ADDRESS_TEXT_BYTES];

    fputs(address_format_host(address, text), file);
}

static void write_virtual_addresses(FILE *file, const struct kernel_lb_port_binding *binding)
{
    for (size_t i = 0; i < binding->desired_state.address_count; i++) {
        fputs(i == 0 ? "{ " : ", ", file);
        write_address(file, &binding->desired_state.addresses[i]);
    }
    fputs(" }", file);
}

static const char *lookup_template_variable(const char *name, uint8_t family)
{
    static const struct {
        const char *name, *ipv4, *ipv6; /* If `ipv6` is NULL, `ipv4` is used for both. */
    } template_variables[] = {
        {"ip", "ip", "ip6"},
        {"ttl", "ip ttl", "ip6 hoplimit"},
        {"type", "ipv4_addr", "ipv6_addr"},
        {"lo", "127.0.0.1", "::1"},
        {"test", KERNEL_LB_PATH_TEST_SOURCE_IPV4, KERNEL_LB_PATH_TEST_SOURCE_IPV6},
        {"macvlans", "rg4-*", "rg6-*"},
        {"error", "icmp type destination-unreachable", "icmpv6 type packet-too-big"},
        {"whole", "ip frag-off & 0x3fff == 0", "ip6 nexthdr tcp"}, /* Not a fragment. */
        {"syn", "tcp flags & (syn | ack | rst) == syn", NULL},
        /* Matches if the packet has a local socket, in any state. */
        {"socket", "socket transparent <= 1", NULL},
        {"flow", "ip saddr . tcp sport . ip daddr . tcp dport",
         "ip6 saddr . tcp sport . ip6 daddr . tcp dport"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(template_variables); i++)
        if (strcmp(template_variables[i].name, name) == 0)
            return family == AF_INET6 && template_variables[i].ipv6 ? template_variables[i].ipv6
                                                                    : template_variables[i].ipv4;
    abort(); /* An unknown variable is a bug in our own rules. */
}

static void expand_template_variable(FILE *file, const struct kernel_lb_port_binding *binding,
                                     const char *name)
{
    if (strcmp(name, "id") == 0)
        fprintf(file, "%08x", binding->desired_state.id);
    else if (strcmp(name, "port") == 0)
        fprintf(file, "%u", binding->desired_state.port);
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
        fputs(lookup_template_variable(name, binding->own_address.family), file);
}

/*
 * Like fprintf(), but also expands each $variable. $id, $port, $virtual (the addresses as a set),
 * $link, $mac and $own come from `binding`; all others come from a fixed table.
 */
__attribute__((format(printf, 3, 4))) static void
template_printf(FILE *file, const struct kernel_lb_port_binding *binding, const char *format, ...)
{
    char line[RULE_TEXT_BYTES_MAX], name[16];
    va_list arguments;
    int length;

    va_start(arguments, format);
    length = vsnprintf(line, sizeof(line), format, arguments);
    va_end(arguments);
    assert(length < RULE_TEXT_BYTES_MAX);
    for (const char *cursor = line; *cursor != '\0'; cursor += length) {
        length = (int)strcspn(cursor, "$");
        if (length > 0)
            fwrite(cursor, 1, (size_t)length, file);
        else if (sscanf(cursor, "$%15[a-z]%n", name, &length) == 1)
            expand_template_variable(file, binding, name);
        assert(length > 0);
    }
}

/*
 * The chains that pick the node that handles a client's packet. The rules store a packet's
 * processing state in its TTL, using the values below.
 */

#define TTL_MARKER_DELIVER_LOCALLY                                                                 \
    140 /* This TTL marks a packet that is to be delivered on this node. */
/*
 * A packet of an unknown connection is passed from node to node. This TTL marks it on the last node
 * to try; the TTL is one higher for each node that remains.
 */
#define TTL_MARKER_LAST_NODE_TO_TRY 150
#define TTL_MARKER_FORWARDED_MAX    (TTL_MARKER_LAST_NODE_TO_TRY + KERNEL_LB_NODES_MAX)
/*
 * This TTL marks a copy of a packet, which is sent to the next node only so that it records the
 * connection.
 */
#define TTL_MARKER_COPY_FOR_NEXT_NODE 190

/*
 * Number of times a client is hashed over all nodes. If no attempt picks a node that accepts
 * connections, a final hash covers only the nodes that do.
 */
#define NODE_HASH_ATTEMPTS 4

static unsigned sum_weights(const struct kernel_lb_desired_state *desired_state,
                            bool include_all_nodes)
{
    unsigned sum = 0;

    for (size_t i = 0; i < desired_state->node_count; i++)
        sum += include_all_nodes || desired_state->nodes[i].accepts_new_connections
                   ? desired_state->nodes[i].weight
                   : 0U;
    return sum;
}

static void write_node_hash_rule(FILE *file, const struct kernel_lb_port_binding *binding,
                                 unsigned attempt)
{
    const struct kernel_lb_desired_state *desired_state = &binding->desired_state;
    const bool include_all_nodes = attempt < NODE_HASH_ATTEMPTS;
    unsigned hash_range_start = 0;

    /*
     * The weights are doubled, because their sum is the hash's modulus and the kernel rejects a
     * modulus of 1.
     */
    template_printf(file, binding, " jhash $ip saddr . tcp sport mod %u seed %u vmap {",
                    2 * sum_weights(desired_state, include_all_nodes), attempt + 1);
    for (size_t i = 0; i < desired_state->node_count; i++) {
        const unsigned hash_range_width = 2U * desired_state->nodes[i].weight;

        if (desired_state->nodes[i].accepts_new_connections)
            template_printf(file, binding, " %u-%u : goto to_$id_%zu,", hash_range_start,
                            hash_range_start + hash_range_width - 1, i);
        hash_range_start += include_all_nodes || desired_state->nodes[i].accepts_new_connections
                                ? hash_range_width
                                : 0;
    }
    template_printf(file, binding, " }\n");
}

/*
 * Writes the chains that pick a node; their entry point is spread_$id. Set `is_netdev_table` for a
 * table of the netdev family.
 *
 * Each node has a hash range as wide as its weight. If the hash picks a node that accepts no
 * connections, the client is hashed again with another seed. This splits traffic exactly by weight,
 * and a node that joins or leaves remaps only its own clients. If no node accepts connections, the
 * Active node takes them all.
 */
static void write_node_selection_chains(FILE *file, const struct kernel_lb_port_binding *binding,
                                        bool is_netdev_table)
{
    const struct kernel_lb_desired_state *desired_state = &binding->desired_state;
    const unsigned accepting_nodes_weight = sum_weights(desired_state, false);
    const unsigned attempt_count =
        accepting_nodes_weight == sum_weights(desired_state, true) ? 1 : NODE_HASH_ATTEMPTS + 1;
    char text[ADDRESS_TEXT_BYTES];

    for (size_t i = 0; i < desired_state->node_count; i++) {
        if (!desired_state->nodes[i].accepts_new_connections)
            continue;
        template_printf(file, binding, "chain to_$id_%zu {\n", i);
        if (i == desired_state->self_index)
            template_printf(file, binding, " accept\n}\n");
        else
            template_printf(file, binding,
                            is_netdev_table ? " fwd $ip to %s device $link\n}\n"
                                            : " dup to %s device $link drop\n}\n",
                            address_format_host(&desired_state->nodes[i].address, text));
    }
    template_printf(file, binding, "chain spread_$id {\n $ttl set %d\n",
                    TTL_MARKER_LAST_NODE_TO_TRY + desired_state->node_count);
    if (accepting_nodes_weight == 0)
        template_printf(file, binding, " $syn $ttl set %d\n", TTL_MARKER_DELIVER_LOCALLY);
    for (unsigned attempt = 0; accepting_nodes_weight > 0 && attempt < attempt_count; attempt++)
        write_node_hash_rule(file, binding, attempt);
    template_printf(file, binding, "}\n");
}

/* Definitions for writing the load-balancing chains other than those that pick a node. */

/* A packet at least this long is considered part of an upload. */
#define UPLOAD_PACKET_BYTES_MIN 1000

struct writer {
    FILE *file;
    const struct kernel_lb_rules_params *rules;
    /* The load-balanced port whose rules are being written. */
    const struct kernel_lb_port_binding *binding;
};

#define emit_rules(writer, ...) template_printf((writer)->file, (writer)->binding, __VA_ARGS__)

const char *kernel_lb_rules_table_name(const struct kernel_lb_rules_params *rules)
{
    if (rules->kind == KERNEL_LB_TABLE_INGRESS)
        return rules->family == AF_INET6 ? "regha_forward6" : "regha_forward";
    return rules->kind == KERNEL_LB_TABLE_PROCESS_OWNED ? "regha_share_owned" : "regha_share";
}

/* Helpers for selecting and addressing nodes. */

static void write_nft_dup_statement(const struct writer *writer, const struct kernel_lb_node *node)
{
    char text[ADDRESS_TEXT_BYTES];

    emit_rules(writer, " dup to %s device $link", address_format_host(&node->address, text));
}

/*
 * Returns the next node in the circular order in which nodes pass on packets, or NULL if there is
 * none. With `only_serving_nodes`, nodes that accept no new connections are skipped.
 */
static const struct kernel_lb_node *
find_next_node(const struct kernel_lb_desired_state *desired_state, bool must_accept_connections)
{
    for (size_t step = 1; step < desired_state->node_count; step++) {
        const struct kernel_lb_node *node =
            &desired_state->nodes[(desired_state->self_index + step) % desired_state->node_count];

        if (must_accept_connections ? node->accepts_new_connections : node->is_in_forwarding_ring)
            return node;
    }
    return NULL;
}

static bool does_this_node_accept_connections(const struct writer *writer)
{
    return writer->binding->desired_state.nodes[writer->binding->desired_state.self_index]
        .accepts_new_connections;
}

/* The nft chains of one load-balanced port that are not attached to a hook. */

/*
 * Writes the chain that answers the packets with which other nodes test the path to this node. The
 * kernel answers them, so a node whose regha has crashed still counts as reachable.
 */
static void write_path_test_reply_chain(const struct writer *writer)
{
    const struct kernel_lb_desired_state *desired_state = &writer->binding->desired_state;

    emit_rules(writer,
               "chain test_$id {\n"
               " tcp sport %d goto hear\n"
               " tcp ackseq != %u drop\n"
               " tcp sport set %d\n",
               KERNEL_LB_PATH_TEST_REPLY_PORT, desired_state->nodes[desired_state->self_index].id,
               KERNEL_LB_PATH_TEST_REPLY_PORT);
    for (size_t i = 0; i < desired_state->node_count; i++) {
        if (desired_state->nodes[i].address.family == 0)
            continue;
        emit_rules(writer, " tcp sequence %u", desired_state->nodes[i].id);
        write_nft_dup_statement(writer, &desired_state->nodes[i]);
        emit_rules(writer, "\n");
    }
    emit_rules(writer, " drop\n}\n");
}

/*
 * Writes the chain that copies ICMP errors such as "packet too big" to all nodes. They arrive at
 * the Active node but are meant for the node that has the connection.
 */
static void write_icmp_error_chain(const struct writer *writer)
{
    const struct kernel_lb_desired_state *desired_state = &writer->binding->desired_state;

    emit_rules(writer,
               "chain error_$id {\n"
               " $ttl %d-%d $ttl set %d accept\n"
               " limit rate over 1000/second burst 1000 packets accept\n"
               " $ttl set %d\n",
               TTL_MARKER_DELIVER_LOCALLY, TTL_MARKER_COPY_FOR_NEXT_NODE,
               TTL_MARKER_DELIVER_LOCALLY, TTL_MARKER_COPY_FOR_NEXT_NODE);
    for (size_t i = 0; i < desired_state->node_count; i++) {
        if (i == desired_state->self_index || !desired_state->nodes[i].is_in_forwarding_ring)
            continue;
        write_nft_dup_statement(writer, &desired_state->nodes[i]);
        emit_rules(writer, "\n");
    }
    emit_rules(writer, " $ttl set %d\n}\n", TTL_MARKER_DELIVER_LOCALLY);
}

static void write_packet_dispatch_chain(const struct writer *writer)
{
    emit_rules(writer,
               "chain arrive_$id {\n"
               " $ip saddr $test goto test_$id\n"
               " $ttl %d-%d accept\n"
               " $ttl %d-%d goto note\n"
               " iif $link goto spread_$id\n"
               " iifname \"$macvlans\" goto spread_$id\n"
               "}\n",
               TTL_MARKER_DELIVER_LOCALLY, TTL_MARKER_FORWARDED_MAX, TTL_MARKER_FORWARDED_MAX + 1,
               TTL_MARKER_COPY_FOR_NEXT_NODE);
}

/*
 * Writes the chain that passes a packet on to the next node if its connection is not on this node.
 * A SYN that no node accepts is dropped rather than refused, so that the client retransmits it
 * instead of failing its image pull.
 */
static void write_pass_to_next_node_chain(const struct writer *writer)
{
    const struct kernel_lb_node *next_node = find_next_node(&writer->binding->desired_state, false);

    emit_rules(writer, "chain next_$id {\n");
    if (next_node != NULL) {
        emit_rules(writer, " $ttl > %d", TTL_MARKER_LAST_NODE_TO_TRY);
        write_nft_dup_statement(writer, next_node);
        emit_rules(writer, " drop\n");
    }
    emit_rules(
        writer,
        " tcp flags & (syn | ack | rst) == ack limit rate 5000/second burst 200 packets goto hear\n"
        " drop\n}\n");
}

static void write_accept_chains(const struct writer *writer)
{
    const struct kernel_lb_node *next_node = find_next_node(&writer->binding->desired_state, false);

    emit_rules(writer, "chain copy_$id {\n");
    if (next_node != NULL) {
        emit_rules(writer, " $ttl set %d", TTL_MARKER_COPY_FOR_NEXT_NODE);
        write_nft_dup_statement(writer, next_node);
    }
    emit_rules(writer,
               " $ttl set %d\n"
               "}\n"
               "chain keep_$id {\n"
               " counter name received_$id $ttl set %d\n"
               " tcp flags & (fin | rst) != 0 goto copy_$id\n"
               " $flow != @copied add @copied { $flow } goto copy_$id\n"
               "}\n",
               TTL_MARKER_DELIVER_LOCALLY, TTL_MARKER_DELIVER_LOCALLY);
}

/*
 * Writes the chains for connections that arrive on another interface, such as from containers. They
 * are accepted locally or routed normally. In two cases the Active node instead passes the packet
 * from node to node to find its connection:
 * - The connection is unknown, so it may have begun on the previous Active node.
 * - The connection is tracked but has no socket, so it began while another node had the address.
 *   The packet first gets the source address that the accepting node saw.
 */
static void write_chains_for_other_interfaces(const struct writer *writer)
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
        TTL_MARKER_LAST_NODE_TO_TRY + writer->binding->desired_state.node_count);
    if (does_this_node_accept_connections(writer))
        emit_rules(writer, " $syn update @begun { $flow }\n $syn $ttl set %d goto begin_$id\n",
                   TTL_MARKER_LAST_NODE_TO_TRY);
    emit_rules(writer,
               " tcp flags & syn == 0 $flow @begun $ttl set %d accept\n"
               " socket wildcard 1 goto stray_$id\n"
               " $socket $ttl set %d accept\n"
               " goto stray_$id\n"
               "}\n",
               TTL_MARKER_DELIVER_LOCALLY, TTL_MARKER_DELIVER_LOCALLY);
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
static void write_connection_lookup_chains(const struct writer *writer)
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
               TTL_MARKER_DELIVER_LOCALLY);
    emit_rules(writer, "chain begin_$id {\n%s}\n",
               does_this_node_accept_connections(writer)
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
               TTL_MARKER_DELIVER_LOCALLY, TTL_MARKER_DELIVER_LOCALLY, TTL_MARKER_FORWARDED_MAX);
}

static void write_port_chains(const struct writer *writer)
{
    emit_rules(writer,
               "counter connections_$id { }\ncounter sent_$id { }\ncounter received_$id { }\n"
               "counter offered_$id { }\ncounter answered_$id { }\n");
    write_node_selection_chains(writer->file, writer->binding, false);
    write_path_test_reply_chain(writer);
    write_icmp_error_chain(writer);
    write_packet_dispatch_chain(writer);
    write_pass_to_next_node_chain(writer);
    write_accept_chains(writer);
    write_chains_for_other_interfaces(writer);
    write_connection_lookup_chains(writer);
}

/*
 * The functions below write the rules that one load-balanced port adds to each nftables base chain.
 */

/*
 * Writes a rule that skips Ethernet frames addressed to other hosts. With br_netfilter, the IP
 * hooks also see the frames that a bridge floods or forwards.
 */
static void write_skip_bridged_frames_rule(const struct writer *writer)
{
    emit_rules(writer, " iif $link meta iifkind \"bridge\" ether daddr != $mac"
                       " ether daddr != 00:00:5e:00:01:00-00:00:5e:00:02:ff accept\n");
}

static void write_dispatch_rules(const struct writer *writer)
{
    write_skip_bridged_frames_rule(writer);
    emit_rules(writer, " $ip daddr $virtual tcp dport $port goto arrive_$id\n"
                       " $ip daddr $virtual $error goto error_$id\n");
}

static void write_connection_lookup_rules(const struct writer *writer)
{
    write_skip_bridged_frames_rule(writer);
    emit_rules(writer, " $ip daddr $virtual tcp dport $port goto own_$id\n");
}

static void write_restore_destination_rules(const struct writer *writer)
{
    emit_rules(
        writer,
        " $ip daddr $own tcp dport $port ct status & dnat == 0 ct original $ip daddr $virtual"
        " $ip daddr set ct original $ip daddr goto listen_$id\n"
        " $syn iif $link ct status dnat ct original $ip daddr $virtual ct original proto-dst $port"
        " jump offer_$id\n");
}

/*
 * Redirects local clients to this node's own address. Health probes are exempt, so they take a
 * remote client's path through the Active node. They are not exempt if there are other nodes but
 * none of them accepts connections.
 */
static void write_local_client_redirect_rules(const struct writer *writer)
{
    if (!does_this_node_accept_connections(writer))
        return;
    if (find_next_node(&writer->binding->desired_state, true) != NULL ||
        find_next_node(&writer->binding->desired_state, false) == NULL)
        emit_rules(writer, " $ip daddr $virtual tcp dport $port meta skuid %u accept\n",
                   (unsigned)writer->rules->health_probe_uid);
    emit_rules(writer,
               " $ip daddr $virtual tcp dport $port $syn ct state new $ip daddr set $own\n");
}

/*
 * If this node is Active but accepts no connections itself, sends local clients to another node
 * with DNAT. Direct server return would fail, because the replies would come from an address that
 * this node has itself.
 */
static void write_dnat_to_peer_rule(const struct writer *writer)
{
    const struct kernel_lb_node *next_node = find_next_node(&writer->binding->desired_state, true);
    char text[ADDRESS_TEXT_BYTES];

    if (!does_this_node_accept_connections(writer) && next_node != NULL)
        emit_rules(
            writer,
            " $ip daddr $virtual $ip daddr @addresses tcp dport $port $syn fib daddr type local"
            " dnat to %s\n",
            address_format_host(&next_node->address, text));
}

static void write_local_client_nat_rules(const struct writer *writer)
{
    emit_rules(writer,
               " $ip daddr $own tcp dport $port ct original $ip daddr $virtual dnat to $own\n");
    write_dnat_to_peer_rule(writer);
}

static void write_snat_to_peer_rule(const struct writer *writer)
{
    if (!does_this_node_accept_connections(writer))
        emit_rules(writer,
                   " oif $link tcp dport $port ct status dnat ct original $ip daddr $virtual"
                   " snat to $own\n");
}

/*
 * Marks replies to local clients for local delivery. Such a reply may be addressed to the virtual
 * address, if the client connected while this node was Active, and would otherwise leave the host
 * after a failover.
 */
static void write_mark_local_reply_rule(const struct writer *writer)
{
    emit_rules(writer,
               " ct direction reply ct status dnat ct original $ip daddr $virtual meta l4proto tcp"
               " meta mark set 0x%x\n",
               KERNEL_LB_FWMARK_DELIVER_LOCALLY);
}

static void write_local_delivery_rules(const struct writer *writer)
{
    emit_rules(writer, " $ip daddr $virtual $ttl %d meta mark set 0x%x accept\n",
               TTL_MARKER_DELIVER_LOCALLY, KERNEL_LB_FWMARK_DELIVER_LOCALLY);
    write_mark_local_reply_rule(writer);
}

/* Matches another node's reply on a connection that this node opened to the virtual address. */
#define NFT_MATCH_REPLY_FROM_OTHER_NODE                                                            \
    " tcp sport $port iif $link ct direction reply ct status & dnat == 0"                          \
    " ct original $ip daddr $virtual"

/*
 * Works around IPv4's refusal to route an incoming packet that has a local source address. Another
 * node's reply has such a source once the virtual address has moved here. The rule substitutes a
 * peer's address until the packet is routed.
 */
static void write_rewrite_reply_source_rule(const struct writer *writer)
{
    const struct kernel_lb_node *next_node = find_next_node(&writer->binding->desired_state, false);
    char text[ADDRESS_TEXT_BYTES];

    if (writer->rules->family != AF_INET || next_node == NULL)
        return;
    write_skip_bridged_frames_rule(writer);
    emit_rules(writer, NFT_MATCH_REPLY_FROM_OTHER_NODE " fib saddr type local ip saddr set %s\n",
               address_format_host(&next_node->address, text));
}

static void write_restore_reply_source_rule(const struct writer *writer)
{
    if (writer->rules->family == AF_INET)
        emit_rules(writer, NFT_MATCH_REPLY_FROM_OTHER_NODE " ip saddr set ct original ip daddr\n");
}

/*
 * Counts and marks outgoing replies, which may leave by any interface. Behind a container port
 * mapping, a TCP reset also counts as an answered SYN.
 */
static void write_outgoing_reply_rules(const struct writer *writer)
{
    emit_rules(
        writer,
        " $ip saddr $virtual tcp sport $port counter name sent_$id oif $link meta mark set 0x%x\n"
        " $ip saddr $virtual tcp sport $port tcp flags & syn != 0 tcp window != 0"
        " counter name connections_$id $ip daddr @offered counter name answered_$id\n"
        " $ip saddr $virtual tcp sport $port tcp flags == rst | ack ct status dnat oif $link"
        " counter name answered_$id\n",
        KERNEL_LB_FWMARK_REPLY);
}

#define STRINGIFY(number)               #number
#define STRINGIFY_VALUE(number)         STRINGIFY(number)
#define SKIP_NON_VIRTUAL_ADDRESSES_RULE " $ip daddr != @addresses accept\n"

/*
 * The base chains. For comparison with their priorities: defragmentation runs at -400, connection
 * tracking at -200, and NAT at -100 and 100.
 */
static const struct base_chain {
    const char *name, *type_and_hook;
    int priority;
    const char *leading_rules;
    void (*write_port_rules)(const struct writer *writer);
} base_chains[] = {
    {"arrive", "filter hook prerouting", -310,
     " meta mark " STRINGIFY_VALUE(
         KERNEL_LB_FWMARK_COPIED_TO_LOOPBACK) " drop\n" SKIP_NON_VIRTUAL_ADDRESSES_RULE,
     write_dispatch_rules},
    {"own", "filter hook prerouting", -110, SKIP_NON_VIRTUAL_ADDRESSES_RULE,
     write_connection_lookup_rules},
    {"detour", "nat hook prerouting", -110, "", write_dnat_to_peer_rule},
    {"unmapped", "filter hook prerouting", -98, "", write_restore_destination_rules},
    {"deliver", "filter hook prerouting", 300, SKIP_NON_VIRTUAL_ADDRESSES_RULE,
     write_local_delivery_rules},
    {"disguise", "filter hook prerouting", 310, "", write_rewrite_reply_source_rule},
    {"unmark", "filter hook input", -310,
     " meta mark " STRINGIFY_VALUE(KERNEL_LB_FWMARK_DELIVER_LOCALLY) " meta mark set 0\n",
     write_restore_reply_source_rule},
    {"reveal", "filter hook forward", -310, "", write_restore_reply_source_rule},
    {"untrack", "filter hook output", -310, " $ip saddr $test notrack\n", NULL},
    {"ask", "filter hook output", -110, SKIP_NON_VIRTUAL_ADDRESSES_RULE,
     write_local_client_redirect_rules},
    {"ask_nat", "nat hook output", -90, "", write_local_client_nat_rules},
    {"reply_here", "route hook output", 300, SKIP_NON_VIRTUAL_ADDRESSES_RULE,
     write_mark_local_reply_rule},
    {"detour_source", "nat hook postrouting", 90, "", write_snat_to_peer_rule},
    {"answer", "filter hook postrouting", 300, " $ip saddr != @addresses accept\n",
     write_outgoing_reply_rules},
};

/* Assembling the table. */

/*
 * Calls `write_port_rules` for each load-balanced port of the table's family and returns their
 * count. Afterwards `writer->binding` points to the last such port, if any.
 */
static size_t write_for_each_port(struct writer *writer,
                                  void (*write_port_rules)(const struct writer *writer))
{
    size_t count = 0;

    for (size_t i = 0; i < writer->rules->port_count; i++) {
        if (writer->rules->port_bindings[i].own_address.family != writer->rules->family)
            continue;
        writer->binding = &writer->rules->port_bindings[i];
        count++;
        if (write_port_rules != NULL)
            write_port_rules(writer);
    }
    return count;
}

static void write_connection_set(const struct writer *writer, const char *name, int timeout_s)
{
    emit_rules(writer,
               "set %s { type $type . inet_service . $type . inet_service;"
               " size 16384; flags dynamic,timeout; timeout %ds; }\n",
               name, timeout_s);
}

static void write_table_header(const struct writer *writer)
{
    emit_rules(writer, "table $ip %s {\n", kernel_lb_rules_table_name(writer->rules));
    if (writer->rules->kind == KERNEL_LB_TABLE_PROCESS_OWNED)
        emit_rules(writer, "flags owner\nset addresses { type $type; }\n");
    else
        emit_rules(writer, "set addresses { type $type; timeout %ds; }\n",
                   KERNEL_LB_RULES_LIFETIME_S);
    emit_rules(writer,
               "set offered { type $type; size 16384; flags dynamic,timeout; timeout 2s; }\n");
    /*
     * The set "begun" records new connections, because a connection that was answered with a SYN
     * cookie has no socket yet.
     */
    write_connection_set(writer, "begun", 5);
    write_connection_set(writer, "copied", 1);
    write_connection_set(writer, KERNEL_LB_UPLOADING_CLIENT_SET_NAME, 2);
    /*
     * Remember a connection for 60 s after its last packet. That is enough, because idle clients
     * send TCP keepalives.
     */
    write_connection_set(writer, KERNEL_LB_CLIENT_SET_NAME, 60);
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
               KERNEL_LB_FWMARK_COPIED_TO_LOOPBACK, UPLOAD_PACKET_BYTES_MIN);
}

static void write_address_set_elements(const struct writer *writer)
{
    emit_rules(writer, "add element $ip %s addresses $virtual\n",
               kernel_lb_rules_table_name(writer->rules));
}

/*
 * Writes the ingress chain. Packets that it skips, such as fragments and Ethernet frames for a
 * virtual MAC address, are balanced later by the `arrive` chain.
 */
static void write_ingress_chain(const struct writer *writer)
{
    if (strpbrk(writer->binding->desired_state.interface, "\"$") != NULL)
        return;
    write_node_selection_chains(writer->file, writer->binding, true);
    emit_rules(writer,
               "chain arrive_$id_$link {\n"
               " type filter hook ingress device \"%s\" priority 100\n"
               " ether type $ip $ip daddr $virtual $whole tcp dport $port $ttl != %d-%d"
               " meta pkttype host $ip saddr != $test goto spread_$id\n"
               "}\n",
               writer->binding->desired_state.interface, TTL_MARKER_DELIVER_LOCALLY,
               TTL_MARKER_COPY_FOR_NEXT_NODE);
}

char *kernel_lb_rules_format_table(const struct kernel_lb_rules_params *rules)
{
    struct kernel_string_builder text;

    if (!kernel_string_builder_begin(&text))
        return NULL;
    struct writer writer = {text.file, rules, NULL};
    if (write_for_each_port(&writer, NULL) == 0)
        return kernel_string_builder_finish(&text);
    if (rules->kind == KERNEL_LB_TABLE_INGRESS) {
        emit_rules(&writer, "table netdev %s {\nflags owner\n", kernel_lb_rules_table_name(rules));
        write_for_each_port(&writer, write_ingress_chain);
        emit_rules(&writer, "}\n");
        return kernel_string_builder_finish(&text);
    }
    write_table_header(&writer);
    write_for_each_port(&writer, write_port_chains);
    for (size_t i = 0; i < ARRAY_SIZE(base_chains); i++) {
        emit_rules(&writer, "chain %s {\n type %s priority %d\n%s", base_chains[i].name,
                   base_chains[i].type_and_hook,
                   base_chains[i].priority + (rules->kind == KERNEL_LB_TABLE_PERSISTENT),
                   base_chains[i].leading_rules);
        write_for_each_port(&writer, base_chains[i].write_port_rules);
        emit_rules(&writer, "}\n");
    }
    emit_rules(&writer, "}\n");
    write_for_each_port(&writer, write_address_set_elements);
    return kernel_string_builder_finish(&text);
}
