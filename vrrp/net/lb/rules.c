/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/lb/rules.h"

#include <assert.h>
#include <stdarg.h>
#include <stdlib.h>

#include "base/fnv.h"
#include "base/macro.h"
#include "vrrp/net/lb/membership.h"
#include "vrrp/net/netlink/string_builder.h"

/* Rule templates. Their $variables let each rule be written once for both IPv4 and IPv6. */

#define RULE_TEXT_BYTES_MAX 1024

#define STRINGIFY(number)       #number
#define STRINGIFY_VALUE(number) STRINGIFY(number)

static_assert(NET_LB_FWMARK_MASK == ~0xf0ffffffU, "$clearmark clears the masked bits");

static void write_address(FILE *file, const struct address *address)
{
    char text[ADDRESS_TEXT_BYTES];

    fputs(address_format_host(address, text), file);
}

static void write_virtual_addresses(FILE *file, const struct net_lb_port_binding *binding)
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
        {"test", NET_LB_PATH_TEST_SOURCE_IPV4, NET_LB_PATH_TEST_SOURCE_IPV6},
        {"macvlans", "rg4-*", "rg6-*"},
        {"error", "icmp type destination-unreachable", "icmpv6 type packet-too-big"},
        {"whole", "ip frag-off & 0x3fff == 0", "ip6 nexthdr tcp"}, /* Not a fragment. */
        {"syn", "tcp flags & (syn | ack | rst) == syn", NULL},
        /* Matches if the packet has a local socket, in any state. */
        {"socket", "socket transparent <= 1", NULL},
        {"flow", "ip saddr . tcp sport . ip daddr . tcp dport",
         "ip6 saddr . tcp sport . ip6 daddr . tcp dport"},
        /* The same key as $flow, for a packet to the client. */
        {"reverse", "ip daddr . tcp dport . ip saddr . tcp sport",
         "ip6 daddr . tcp dport . ip6 saddr . tcp sport"},
        {"hash", "jhash ip saddr . tcp sport", "jhash ip6 saddr . tcp sport"},
        /* nft has no lookup with a constant key, so "$key N" computes N from any packet. */
        {"key", "meta mark & 0 |", NULL},
        {"mark", "meta mark & " STRINGIFY_VALUE(NET_LB_FWMARK_MASK), NULL},
        {"clearmark", "meta mark set meta mark & 0xf0ffffff", NULL},
        {"local", STRINGIFY_VALUE(NET_LB_FWMARK_DELIVER_LOCALLY), NULL},
        {"outgoing", STRINGIFY_VALUE(NET_LB_FWMARK_OUTGOING), NULL},
    };

    for (size_t i = 0; i < ARRAY_SIZE(template_variables); i++)
        if (strcmp(template_variables[i].name, name) == 0)
            return family == AF_INET6 && template_variables[i].ipv6 ? template_variables[i].ipv6
                                                                    : template_variables[i].ipv4;
    abort(); /* An unknown variable is a bug in our own rules. */
}

static void expand_template_variable(FILE *file, const struct net_lb_port_binding *binding,
                                     const char *name)
{
    if (strcmp(name, "id") == 0)
        fprintf(file, "%08x", binding->desired_state.id);
    else if (strcmp(name, "flags") == 0)
        fprintf(file, "@" NET_LB_FLAG_SET_NAME_FORMAT, binding->desired_state.id);
    else if (strcmp(name, "peers") == 0)
        fprintf(file, "map @" NET_LB_PEER_MAP_NAME_FORMAT, binding->desired_state.id);
    else if (strcmp(name, "port") == 0)
        fprintf(file, "%u", binding->desired_state.port);
    else if (strcmp(name, "link") == 0)
        fprintf(file, "%u", binding->ifindex);
    else if (strcmp(name, "mac") == 0)
        for (size_t i = 0; i < NET_MAC_BYTES; i++)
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
 * $link, $mac, $own, $flags and $peers come from `binding`; all others come from a fixed table.
 */
__attribute__((format(printf, 3, 4))) static void
template_printf(FILE *file, const struct net_lb_port_binding *binding, const char *format, ...)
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

/* This TTL marks a packet that is to be delivered on this node. */
#define TTL_MARKER_DELIVER_LOCALLY 140
/*
 * A packet of an unknown connection is passed from node to node. This TTL marks it on the last node
 * to try; the TTL is one higher for each node that remains.
 */
#define TTL_MARKER_LAST_NODE_TO_TRY 150
#define TTL_MARKER_FORWARDED_MAX    (TTL_MARKER_LAST_NODE_TO_TRY + NET_LB_NODES_MAX)
/*
 * This TTL marks a copy of a packet, which is sent to the next node only so that it records the
 * connection.
 */
#define TTL_MARKER_COPY_FOR_NEXT_NODE 190

/* A node on trial gets one in this many of its connections; so does the control group of all. */
#define TRIAL_SHARE_DIVISOR 4
#define TRIAL_HASH_SEED     100
#define CONTROL_HASH_SEED   101

/* Limits for the number of times that a client is hashed in search of a node with a share. */
#define NODE_HASH_ATTEMPTS_MIN 4
#define NODE_HASH_ATTEMPTS_MAX 16

/* A packet at least this long is considered part of an upload. */
#define UPLOAD_PACKET_BYTES_MIN 1000

/* This TCP window marks a test reply that was sent with TTL_MARKER_COPY_FOR_NEXT_NODE. */
#define TEST_REPLY_WINDOW 1

struct writer {
    FILE *file;
    const struct net_lb_rules_params *rules;
    /* The load-balanced port whose rules are being written. */
    const struct net_lb_port_binding *binding;
};

#define emit_rules(writer, ...) template_printf((writer)->file, (writer)->binding, __VA_ARGS__)

const char *net_lb_rules_table_name(const struct net_lb_rules_params *rules)
{
    if (rules->kind == NET_LB_TABLE_INGRESS)
        return rules->family == AF_INET6 ? "regha_forward6" : "regha_forward";
    return rules->kind == NET_LB_TABLE_PROCESS_OWNED ? "regha_share_owned" : "regha_share";
}

static bool is_ingress_table(const struct writer *writer)
{
    return writer->rules->kind == NET_LB_TABLE_INGRESS;
}

/*
 * Writes the counters and rules for the handshakes of node `index`. A connection counts once, and
 * is complete if the client sends anything but a SYN while the connection is in @pending.
 */
static void write_handshake_counting_chain(const struct writer *writer, size_t index)
{
    emit_rules(writer,
               "counter started_%zu_$id { }\n"
               "counter completed_%zu_$id { }\n"
               "chain to_$id_%zu {\n"
               " $syn $flow != @counted add @counted { $flow } add @pending { $flow }"
               " counter name started_%zu_$id counter name handshakes_$id\n"
               " tcp flags & syn == 0 $flow @pending delete @pending { $flow }"
               " counter name completed_%zu_$id counter name handshakes_$id\n",
               index, index, index, index, index);
}

static void write_node_chains(const struct writer *writer, size_t index)
{
    write_handshake_counting_chain(writer, index);
    if (index == writer->binding->desired_state.self_index)
        emit_rules(writer, " accept\n");
    else if (is_ingress_table(writer))
        emit_rules(writer, " fwd $ip to $key %zu $peers device $link\n", NET_LB_PEER_KNOWN + index);
    else
        emit_rules(writer, " dup to $key %zu $peers device $link drop\n",
                   NET_LB_PEER_KNOWN + index);
    emit_rules(writer,
               "}\n"
               "chain pick_$id_%zu {\n"
               " $key %zu $flags goto to_$id_%zu\n"
               " $key %zu $flags $hash mod %d seed %d == 0 goto to_$id_%zu\n"
               "}\n",
               index, NET_LB_FLAG_FULL_SHARE + index, index, NET_LB_FLAG_TRIAL_SHARE + index,
               TRIAL_SHARE_DIVISOR, TRIAL_HASH_SEED, index);
}

/*
 * Writes a rule in which each node has a hash range as wide as its weight. The weights are doubled,
 * because their sum is the hash's modulus and the kernel rejects a modulus of 1.
 */
static void write_node_hash_rule(const struct writer *writer, unsigned seed)
{
    const struct net_lb_desired_state *desired_state = &writer->binding->desired_state;
    unsigned modulus = 0, range_start = 0;

    for (size_t i = 0; i < desired_state->node_count; i++)
        modulus += 2U * desired_state->nodes[i].weight;
    if (modulus == 0)
        return;
    emit_rules(writer, " $hash mod %u seed %u vmap {", modulus, seed);
    for (size_t i = 0; i < desired_state->node_count; i++) {
        const unsigned range_width = 2U * desired_state->nodes[i].weight;

        if (range_width > 0)
            emit_rules(writer, " %u-%u : jump pick_$id_%zu,", range_start,
                       range_start + range_width - 1, i);
        range_start += range_width;
    }
    emit_rules(writer, " }\n");
}

/*
 * Writes the chains that pick a node; their entry point is spread_$id.
 *
 * If the hash picks a node without a share, the client is hashed again with another seed. This
 * splits traffic by weight, and a node that joins or leaves remaps only its own clients. After the
 * last attempt the first node with a full share is used. If there is none, the receiving node
 * takes the connection. That can be a Backup, if the client has missed a move of the address.
 */
static void write_node_selection_chains(const struct writer *writer)
{
    const unsigned node_count = writer->binding->desired_state.node_count;
    const unsigned attempt_count =
        MIN(MAX(node_count, NODE_HASH_ATTEMPTS_MIN), NODE_HASH_ATTEMPTS_MAX);

    emit_rules(writer,
               "set " NET_LB_FLAG_SET_NAME_FORMAT " { type mark; }\n"
               "map " NET_LB_PEER_MAP_NAME_FORMAT " { type mark : $type; }\n"
               "counter handshakes_$id { }\n",
               writer->binding->desired_state.id, writer->binding->desired_state.id);
    for (size_t i = 0; i < node_count; i++)
        write_node_chains(writer, i);
    /* The control group is counted after the ingress table, which lets it pass. */
    write_handshake_counting_chain(writer, NET_LB_CONTROL_GROUP_INDEX);
    emit_rules(writer,
               " accept\n"
               "}\n"
               "chain spread_$id {\n"
               " $syn $key %d $flags $hash mod %d seed %d == 0 add @bypass { $flow }\n"
               " $flow @bypass update @bypass { $flow }",
               NET_LB_FLAG_CONTROL_GROUP, TRIAL_SHARE_DIVISOR, CONTROL_HASH_SEED);
    if (is_ingress_table(writer))
        emit_rules(writer, " accept\n");
    else
        emit_rules(writer, " goto to_$id_%d\n", NET_LB_CONTROL_GROUP_INDEX);
    emit_rules(writer, " $ttl set %u\n", TTL_MARKER_LAST_NODE_TO_TRY + node_count);
    for (unsigned seed = 1; seed <= attempt_count; seed++)
        write_node_hash_rule(writer, seed);
    for (size_t i = 0; i < node_count; i++)
        emit_rules(writer, " $key %zu $flags goto to_$id_%zu\n", NET_LB_FLAG_FULL_SHARE + i, i);
    emit_rules(writer, " $syn $ttl set %d\n}\n", TTL_MARKER_DELIVER_LOCALLY);
}

/* The nft chains of one load-balanced port that are not attached to a hook. */

/*
 * Writes the chain that answers the packets with which other nodes test the path to this node. The
 * kernel answers them, so a node whose regha has crashed still counts as reachable.
 */
static void write_path_test_reply_chain(const struct writer *writer)
{
    const struct net_lb_desired_state *desired_state = &writer->binding->desired_state;

    emit_rules(writer,
               "chain test_$id {\n"
               " tcp window %d $ttl != %d drop\n"
               " tcp sport %d goto hear\n"
               " tcp ackseq != %u drop\n"
               " tcp sport set %d tcp window set %d $ttl set %d\n",
               TEST_REPLY_WINDOW, TTL_MARKER_COPY_FOR_NEXT_NODE - 1, NET_LB_PATH_TEST_REPLY_PORT,
               desired_state->nodes[desired_state->self_index].id, NET_LB_PATH_TEST_REPLY_PORT,
               TEST_REPLY_WINDOW, TTL_MARKER_COPY_FOR_NEXT_NODE);
    for (size_t i = 0; i < desired_state->node_count; i++)
        emit_rules(writer, " tcp sequence %u dup to $key %zu $peers device $link\n",
                   desired_state->nodes[i].id, NET_LB_PEER_KNOWN + i);
    emit_rules(writer, " drop\n}\n");
}

/*
 * Writes the chain that copies ICMP errors such as "packet too big" to all nodes. They arrive at
 * the Active node but are meant for the node that has the connection.
 */
static void write_icmp_error_chain(const struct writer *writer)
{
    emit_rules(writer,
               "chain error_$id {\n"
               " $ttl %d-%d $ttl set %d accept\n"
               " limit rate over 1000/second burst 1000 packets accept\n"
               " $ttl set %d\n",
               TTL_MARKER_DELIVER_LOCALLY, TTL_MARKER_COPY_FOR_NEXT_NODE,
               TTL_MARKER_DELIVER_LOCALLY, TTL_MARKER_COPY_FOR_NEXT_NODE);
    for (size_t i = 0; i < writer->binding->desired_state.node_count; i++)
        emit_rules(writer, " dup to $key %zu $peers device $link\n", NET_LB_PEER_IN_RING + i);
    emit_rules(writer, " $ttl set %d\n}\n", TTL_MARKER_DELIVER_LOCALLY);
}

static void write_packet_dispatch_chain(const struct writer *writer)
{
    const uint32_t *siblings = writer->binding->sibling_ifindexes;

    emit_rules(writer,
               "chain arrive_$id {\n"
               " $ip saddr $test goto test_$id\n"
               " $ttl %d-%d accept\n"
               " $ttl %d-%d jump note\n"
               " iif $link goto spread_$id\n"
               " iifname \"$macvlans\" goto spread_$id\n",
               TTL_MARKER_DELIVER_LOCALLY, TTL_MARKER_FORWARDED_MAX, TTL_MARKER_FORWARDED_MAX + 1,
               TTL_MARKER_COPY_FOR_NEXT_NODE);
    for (size_t i = 0; i < NET_LB_SIBLING_LINKS_MAX && siblings[i] != 0; i++)
        emit_rules(writer, " iif %u goto spread_$id\n", siblings[i]);
    emit_rules(writer, "}\n");
}

/*
 * Writes the chain that passes a packet on to the next node if its connection is not on this node.
 * A SYN that no node accepts is dropped rather than refused, so that the client retransmits it
 * instead of failing its image pull.
 */
static void write_pass_to_next_node_chain(const struct writer *writer)
{
    emit_rules(
        writer,
        "chain next_$id {\n"
        " $ttl > %d dup to $key %d $peers device $link drop\n"
        " tcp flags & (syn | ack | rst) == ack limit rate 5000/second burst 200 packets goto hear\n"
        " drop\n"
        "}\n",
        TTL_MARKER_LAST_NODE_TO_TRY, NET_LB_PEER_NEXT_IN_RING);
}

static void write_accept_chains(const struct writer *writer)
{
    emit_rules(writer,
               "chain copy_$id {\n"
               " $ttl set %d dup to $key %d $peers device $link\n"
               " $ttl set %d\n"
               "}\n"
               "chain keep_$id {\n"
               " counter name received_$id $ttl set %d\n"
               " tcp flags & (fin | rst) != 0 goto copy_$id\n"
               " $flow != @copied add @copied { $flow } goto copy_$id\n"
               "}\n"
               "chain try_$id {\n"
               " update @tried { $flow }\n"
               " goto keep_$id\n"
               "}\n",
               TTL_MARKER_COPY_FOR_NEXT_NODE, NET_LB_PEER_NEXT_IN_RING, TTL_MARKER_DELIVER_LOCALLY,
               TTL_MARKER_DELIVER_LOCALLY);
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
        " $flow @bypass accept\n"
        " iif $link counter name rewritten_$id accept\n"
        " iiftype loopback $syn accept\n"
        " iiftype loopback $ip saddr $virtual accept\n",
        TTL_MARKER_LAST_NODE_TO_TRY + writer->binding->desired_state.node_count);
    emit_rules(writer,
               " $syn $key %d $flags update @begun { $flow }\n"
               " $syn $key %d $flags $ttl set %d goto begin_$id\n"
               " tcp flags & syn == 0 $flow @begun $ttl set %d accept\n"
               " socket wildcard 1 goto stray_$id\n"
               " $socket $ttl set %d accept\n"
               " goto stray_$id\n"
               "}\n",
               NET_LB_FLAG_SERVING, NET_LB_FLAG_SERVING, TTL_MARKER_LAST_NODE_TO_TRY,
               TTL_MARKER_DELIVER_LOCALLY, TTL_MARKER_DELIVER_LOCALLY);
}

/*
 * Writes the chains that accept a SYN, and forget an earlier connection from the same client port.
 *
 * A SYN passes through NAT with the node's own address as its destination, because container port
 * mappings apply only to local addresses. If no mapping matched, the virtual address is restored.
 * Connection tracking has already recorded the virtual address.
 *
 * An untracked SYN that SYNPROXY or a SYN cookie answers leaves no state, so @begun records it. If
 * a SYN flood has filled that set, @flooded records the port instead.
 */
static void write_new_connection_chains(const struct writer *writer)
{
    emit_rules(writer,
               "chain remember_$id {\n"
               " update @begun { $flow } return\n"
               " update @flooded { $ip daddr . tcp dport }\n"
               "}\n"
               "chain listen_$id {\n"
               " $socket ct state untracked jump remember_$id\n"
               " $socket $ttl set %d accept\n"
               " goto next_$id\n"
               "}\n"
               "chain take_$id {\n"
               " $flow @disowned delete @disowned { $flow }\n"
               " $flow @closed delete @closed { $flow }\n"
               " $flow @copied delete @copied { $flow }\n"
               " ct state new $ip daddr set $own accept\n"
               " goto listen_$id\n"
               "}\n"
               "chain begin_$id {\n"
               " $key %d != $flags goto next_$id\n"
               " goto take_$id\n"
               "}\n",
               TTL_MARKER_DELIVER_LOCALLY, NET_LB_FLAG_SERVING);
}

/*
 * Writes the chain that decides whether a packet belongs to this node. Only a connected socket is
 * proof. The packet is also tried here if:
 * - conntrack has an open connection or a port mapping (the handshake ends, or a container has it);
 * - its SYN was untracked, or a flood has filled @begun and the hash picked this node;
 * - it has a socket that may be a listener on the virtual address, and conntrack does not object;
 * - it has a socket in TIME-WAIT, which @closed records.
 *
 * A SYN that stays on a Backup because no node has a share must pass through NAT like any other.
 */
static void write_connection_lookup_chain(const struct writer *writer)
{
    emit_rules(writer,
               "chain own_$id {\n"
               " $ttl %d $syn ct state new fib daddr type != local goto take_$id\n"
               " $ttl %d accept\n"
               " $ttl != %d-%d goto inner_$id\n"
               " fib saddr type local goto next_$id\n"
               " $syn goto begin_$id\n"
               " socket wildcard 0 $ip daddr . tcp dport != @bound goto keep_$id\n"
               " $flow @disowned update @disowned { $flow } goto next_$id\n"
               " ct state established ct expiration > 2m1s goto try_$id\n"
               " ct state established ct status dnat goto try_$id\n"
               " $flow @begun goto try_$id\n"
               " $ip daddr . tcp dport @flooded $ttl >= %d goto try_$id\n"
               " socket wildcard 1 goto next_$id\n"
               " socket wildcard 0 ct state new,invalid goto next_$id\n"
               " socket wildcard 0 goto try_$id\n"
               " ct state != invalid $socket tcp flags & fin == 0 update @closed { $flow }\n"
               " ct state != invalid $socket goto try_$id\n"
               " goto next_$id\n"
               "}\n",
               TTL_MARKER_DELIVER_LOCALLY, TTL_MARKER_DELIVER_LOCALLY, TTL_MARKER_DELIVER_LOCALLY,
               TTL_MARKER_FORWARDED_MAX,
               TTL_MARKER_LAST_NODE_TO_TRY + writer->binding->desired_state.node_count - 1);
}

static void write_port_chains(const struct writer *writer)
{
    emit_rules(writer,
               "counter connections_$id { }\ncounter sent_$id { }\ncounter received_$id { }\n"
               "counter transfers_$id { }\ncounter refused_$id { }\ncounter rewritten_$id { }\n");
    write_node_selection_chains(writer);
    write_path_test_reply_chain(writer);
    write_icmp_error_chain(writer);
    write_packet_dispatch_chain(writer);
    write_pass_to_next_node_chain(writer);
    write_accept_chains(writer);
    write_chains_for_other_interfaces(writer);
    write_new_connection_chains(writer);
    write_connection_lookup_chain(writer);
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

/*
 * A test packet reveals its sender's MAC address. And because it belongs to no connection, a socket
 * that it finds without a wildcard address is a listener on the virtual address itself. These rules
 * run before either copy of the table consumes the packet, so that both copies learn from it.
 */
static void write_learning_rules(const struct writer *writer)
{
    emit_rules(writer, " $ip daddr $virtual tcp dport $port update @nodes { ether saddr }\n"
                       " $ip daddr $virtual tcp dport $port socket wildcard 0"
                       " update @bound { $ip daddr . tcp dport }\n");
}

/*
 * The port's policy rule outlives a killed regha-net. Once the table has expired, forwarded packets
 * must therefore be dropped, or TCP would reset the connections of other nodes.
 */
static void write_expired_table_rule(const struct writer *writer)
{
    write_skip_bridged_frames_rule(writer);
    emit_rules(writer,
               " $ip daddr $virtual tcp dport $port $ttl %d-%d fib daddr type != local drop\n",
               TTL_MARKER_DELIVER_LOCALLY, TTL_MARKER_COPY_FOR_NEXT_NODE);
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
        " $ip daddr set ct original $ip daddr goto listen_$id\n");
}

/*
 * Redirects local clients to this node's own address, unless the service does not listen there.
 * Health probes are exempt, so they take a remote client's path through the Active node.
 */
static void write_local_client_redirect_rules(const struct writer *writer)
{
    emit_rules(writer,
               " $ip daddr $virtual tcp dport $port meta skuid %u $key %d $flags accept\n"
               " $ip daddr $virtual tcp dport $port $syn ct state new $key %d $flags"
               " fib saddr type local $ip daddr . tcp dport != @bound $ip daddr set $own\n",
               (unsigned)writer->rules->health_probe_uid, NET_LB_FLAG_REMOTE_PROBES,
               NET_LB_FLAG_SERVING);
}

/*
 * If this node is Active but accepts no connections itself, sends local clients to another node
 * with DNAT. Direct server return would fail, because the replies would come from an address that
 * this node has itself.
 */
static void write_dnat_to_peer_rule(const struct writer *writer)
{
    emit_rules(writer,
               " $ip daddr $virtual $ip daddr @addresses tcp dport $port $syn fib daddr type local"
               " dnat to $key %d $peers\n",
               NET_LB_PEER_SUBSTITUTE);
}

static void write_local_client_nat_rules(const struct writer *writer)
{
    emit_rules(writer,
               " $ip daddr $own tcp dport $port ct original $ip daddr $virtual dnat to $own\n");
    write_dnat_to_peer_rule(writer);
}

static void write_snat_to_peer_rule(const struct writer *writer)
{
    emit_rules(writer,
               " oif $link tcp dport $port ct status dnat ct original $ip daddr $virtual"
               " $key %d != $flags snat to $own\n",
               NET_LB_FLAG_SERVING);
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
               " $clearmark | $local\n");
}

/* Also keeps the packets on this node that SYNPROXY sends to the service in a client's name. */
static void write_local_output_rules(const struct writer *writer)
{
    write_mark_local_reply_rule(writer);
    emit_rules(writer,
               " $ip daddr $virtual tcp dport $port $ttl != %d-%d $flow @begun"
               " $clearmark | $local\n"
               " $ip daddr $virtual tcp dport $port $ttl != %d-%d $ip daddr . tcp dport @flooded"
               " $ip saddr != $test fib saddr type != local $clearmark | $local\n",
               TTL_MARKER_DELIVER_LOCALLY, TTL_MARKER_COPY_FOR_NEXT_NODE,
               TTL_MARKER_DELIVER_LOCALLY, TTL_MARKER_COPY_FOR_NEXT_NODE);
}

static void write_local_delivery_rules(const struct writer *writer)
{
    emit_rules(writer,
               " iif $link $ip daddr $virtual tcp dport $port accept\n"
               " $ip daddr $virtual $ttl %d $clearmark | $local accept\n",
               TTL_MARKER_DELIVER_LOCALLY);
    write_mark_local_reply_rule(writer);
}

/* Marks the packets that `dup` sends to another node, before the host's own rules see them. */
static void write_mark_forwarded_rule(const struct writer *writer)
{
    emit_rules(writer,
               " oif $link $ip daddr $virtual $ttl %d-%d ct state untracked"
               " $clearmark | $outgoing\n",
               TTL_MARKER_DELIVER_LOCALLY, TTL_MARKER_COPY_FOR_NEXT_NODE);
}

/* Drops forwarded packets whose TTL the host has changed, because they could loop forever. */
static void write_ttl_guard_rules(const struct writer *writer)
{
    emit_rules(
        writer,
        " oif $link $ip daddr $virtual tcp dport $port $ip saddr $test tcp window %d $ttl != %d"
        " counter name rewritten_$id drop\n"
        " $ip daddr $virtual $mark == $outgoing ct state untracked"
        " $ip saddr != $virtual $ttl != %d-%d counter name rewritten_$id drop\n",
        TEST_REPLY_WINDOW, TTL_MARKER_COPY_FOR_NEXT_NODE - 1, TTL_MARKER_DELIVER_LOCALLY,
        TTL_MARKER_COPY_FOR_NEXT_NODE);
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
    if (writer->rules->family != AF_INET)
        return;
    write_skip_bridged_frames_rule(writer);
    emit_rules(writer,
               NFT_MATCH_REPLY_FROM_OTHER_NODE
               " fib saddr type local ip saddr set $key %d $peers\n",
               NET_LB_PEER_NEXT_IN_RING);
}

static void write_restore_reply_source_rule(const struct writer *writer)
{
    if (writer->rules->family == AF_INET)
        emit_rules(writer, NFT_MATCH_REPLY_FROM_OTHER_NODE " ip saddr set ct original ip daddr\n");
}

/*
 * Writes the rules for replies, which may leave by any interface. TCP rejects the packet of another
 * connection with a bare RST or, in TIME-WAIT, with a bare ACK.
 */
static void write_outgoing_reply_rules(const struct writer *writer)
{
    const unsigned mtu = writer->binding->desired_state.smaller_peer_mtu;
    const unsigned header_bytes = writer->rules->family == AF_INET6 ? 60 : 40;

    emit_rules(writer,
               " $ip saddr $virtual tcp sport $port tcp flags == rst $reverse @tried goto disown\n"
               " $ip saddr $virtual tcp sport $port tcp flags == ack $reverse @closed goto disown\n"
               " $ip saddr $virtual tcp sport $port counter name sent_$id oif $link"
               " $clearmark | $outgoing\n"
               " $ip saddr $virtual tcp sport $port tcp flags & syn != 0 tcp window != 0"
               " counter name connections_$id\n"
               " $ip saddr $virtual tcp sport $port tcp flags & syn != 0 tcp window != 0"
               " ct status & dnat == 0 counter name transfers_$id\n"
               " $ip saddr $virtual tcp sport $port tcp flags == rst | ack ct status dnat oif $link"
               " counter name refused_$id\n");
    if (mtu > header_bytes)
        emit_rules(writer,
                   " $ip saddr $virtual tcp sport $port tcp flags & syn != 0"
                   " tcp option maxseg size > %u tcp option maxseg size set %u\n",
                   mtu - header_bytes, mtu - header_bytes);
}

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
    {"learn", "filter hook prerouting", -320, " $ip saddr != $test accept\n", write_learning_rules},
    {"expired", "filter hook prerouting", -315, " $ip daddr @addresses accept\n",
     write_expired_table_rule},
    {"arrive", "filter hook prerouting", -310,
     " meta mark " STRINGIFY_VALUE(
         NET_LB_FWMARK_COPIED_TO_LOOPBACK) " drop\n" SKIP_NON_VIRTUAL_ADDRESSES_RULE,
     write_dispatch_rules},
    {"own", "filter hook prerouting", -110, SKIP_NON_VIRTUAL_ADDRESSES_RULE,
     write_connection_lookup_rules},
    {"detour", "nat hook prerouting", -110, "", write_dnat_to_peer_rule},
    {"unmapped", "filter hook prerouting", -98, "", write_restore_destination_rules},
    {"deliver", "filter hook prerouting", 300, SKIP_NON_VIRTUAL_ADDRESSES_RULE,
     write_local_delivery_rules},
    {"disguise", "filter hook prerouting", 310, "", write_rewrite_reply_source_rule},
    {"unmark", "filter hook input", -310, " $mark == $local $clearmark\n",
     write_restore_reply_source_rule},
    {"reveal", "filter hook forward", -310, "", write_restore_reply_source_rule},
    {"untrack", "filter hook output", -310, " $ip saddr $test notrack\n",
     write_mark_forwarded_rule},
    {"ask", "filter hook output", -110, SKIP_NON_VIRTUAL_ADDRESSES_RULE,
     write_local_client_redirect_rules},
    {"ask_nat", "nat hook output", -90, "", write_local_client_nat_rules},
    {"reply_here", "route hook output", 300, SKIP_NON_VIRTUAL_ADDRESSES_RULE,
     write_local_output_rules},
    {"detour_source", "nat hook postrouting", 90, "", write_snat_to_peer_rule},
    {"answer", "filter hook postrouting", 300, " $ip saddr != @addresses accept\n",
     write_outgoing_reply_rules},
    {"guard", "filter hook postrouting", 1000000, SKIP_NON_VIRTUAL_ADDRESSES_RULE,
     write_ttl_guard_rules},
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

static void write_connection_set(const struct writer *writer, const char *name, const char *timeout)
{
    emit_rules(writer,
               "set %s { type $type . inet_service . $type . inet_service;"
               " size 16384; flags dynamic,timeout; timeout %s; }\n",
               name, timeout);
}

static void write_node_selection_sets(const struct writer *writer)
{
    write_connection_set(writer, "counted", "20s");
    /* The first retransmission of a SYN or SYN-ACK is due after one second (RFC 6298). */
    write_connection_set(writer, "pending", "900ms");
    write_connection_set(writer, "bypass", "60s");
}

static void write_sets(const struct writer *writer)
{
    if (writer->rules->kind == NET_LB_TABLE_PROCESS_OWNED)
        emit_rules(writer, "flags owner\nset addresses { type $type; }\n");
    else
        emit_rules(writer, "set addresses { type $type; timeout %ds; }\n", NET_LB_RULES_LIFETIME_S);
    emit_rules(writer,
               "set nodes { type ether_addr; size 1024; flags dynamic,timeout; timeout 1h; }\n"
               "set bound { type $type . inet_service; size 256;"
               " flags dynamic,timeout; timeout 30s; }\n"
               "set flooded { type $type . inet_service; size 256;"
               " flags dynamic,timeout; timeout 10s; }\n");
    write_node_selection_sets(writer);
    write_connection_set(writer, "begun", "10s");
    write_connection_set(writer, "tried", "1s");
    write_connection_set(writer, "closed", "1s");
    /* No leftover socket or conntrack entry of a closed connection lasts longer than this. */
    write_connection_set(writer, "disowned", "2m");
    write_connection_set(writer, "copied", "1s");
    write_connection_set(writer, NET_LB_UPLOADING_CLIENT_SET_NAME, "2s");
    /*
     * Remember a connection for 60 s after its last packet. That is enough, because idle clients
     * send TCP keepalives.
     */
    write_connection_set(writer, NET_LB_CLIENT_SET_NAME, "60s");
}

/* Writes the chains that all ports use. `note` returns if a client has sent the TTL of a copy. */
static void write_common_chains(const struct writer *writer)
{
    emit_rules(writer,
               "chain hear {\n"
               " meta mark set 0x%x dup to $lo device \"lo\" drop\n"
               "}\n"
               "chain note {\n"
               " iiftype loopback return\n"
               " ether saddr != @nodes return\n"
               " tcp flags & (fin | rst) != 0 delete @clients { $flow } drop\n"
               " meta length >= %d update @senders { $flow }\n"
               " update @clients { $flow }\n"
               " drop\n"
               "}\n"
               "chain disown {\n"
               " delete @tried { $reverse }\n"
               " update @disowned { $reverse } drop\n"
               "}\n",
               NET_LB_FWMARK_COPIED_TO_LOOPBACK, UPLOAD_PACKET_BYTES_MIN);
}

static void write_membership_elements(const struct writer *writer)
{
    const char *family = is_ingress_table(writer) ? "netdev" : "$ip";
    const char *table = net_lb_rules_table_name(writer->rules);
    struct net_lb_membership membership;
    char text[ADDRESS_TEXT_BYTES];

    net_lb_membership_build(&writer->binding->desired_state, &membership);
    emit_rules(writer, "flush set %s %s %s\nflush map %s %s %s\n", family, table,
               membership.flag_set_name, family, table, membership.peer_map_name);
    for (size_t i = 0; i < membership.count; i++) {
        const struct net_nft_element *element = &membership.elements[i];
        const bool has_value = element->value.family != 0;
        uint32_t key;

        memcpy(&key, element->key, sizeof(key));
        emit_rules(writer, "add element %s %s %s { %u%s%s }\n", family, table, element->set_name,
                   key, has_value ? " : " : "",
                   has_value ? address_format_host(&element->value, text) : "");
    }
}

static void write_address_set_elements(const struct writer *writer)
{
    emit_rules(writer, "add element $ip %s addresses $virtual\n",
               net_lb_rules_table_name(writer->rules));
}

/*
 * Writes the ingress chain. Packets that it skips, such as fragments and Ethernet frames for a
 * virtual MAC address, are balanced later by the `arrive` chain.
 */
static void write_ingress_chain(const struct writer *writer)
{
    write_node_selection_chains(writer);
    if (strpbrk(writer->binding->desired_state.interface, "\"$") != NULL)
        return;
    emit_rules(writer,
               "chain arrive_$id_$link {\n"
               " type filter hook ingress device \"%s\" priority 100\n"
               " ether type $ip $ip daddr $virtual $whole tcp dport $port $ttl != %d-%d"
               " meta pkttype host $ip saddr != $test goto spread_$id\n"
               "}\n",
               writer->binding->desired_state.interface, TTL_MARKER_DELIVER_LOCALLY,
               TTL_MARKER_COPY_FOR_NEXT_NODE);
}

static void write_ingress_table(struct writer *writer)
{
    emit_rules(writer, "table netdev %s {\nflags owner\n", net_lb_rules_table_name(writer->rules));
    write_node_selection_sets(writer);
    write_for_each_port(writer, write_ingress_chain);
    emit_rules(writer, "}\n");
}

static void write_ip_table(struct writer *writer)
{
    emit_rules(writer, "table $ip %s {\n", net_lb_rules_table_name(writer->rules));
    write_sets(writer);
    write_common_chains(writer);
    write_for_each_port(writer, write_port_chains);
    for (size_t i = 0; i < ARRAY_SIZE(base_chains); i++) {
        emit_rules(writer, "chain %s {\n type %s priority %d\n%s", base_chains[i].name,
                   base_chains[i].type_and_hook,
                   base_chains[i].priority + (writer->rules->kind == NET_LB_TABLE_PERSISTENT),
                   base_chains[i].leading_rules);
        write_for_each_port(writer, base_chains[i].write_port_rules);
        emit_rules(writer, "}\n");
    }
    emit_rules(writer, "}\n");
    write_for_each_port(writer, write_address_set_elements);
}

char *net_lb_rules_format_table(const struct net_lb_rules_params *rules)
{
    struct net_string_builder text;

    if (!net_string_builder_begin(&text))
        return NULL;
    struct writer writer = {text.file, rules, NULL};
    if (write_for_each_port(&writer, NULL) == 0)
        return net_string_builder_finish(&text);
    if (is_ingress_table(&writer))
        write_ingress_table(&writer);
    else
        write_ip_table(&writer);
    write_for_each_port(&writer, write_membership_elements);
    return net_string_builder_finish(&text);
}

static uint64_t hash_port(uint64_t hash, const struct net_lb_port_binding *binding)
{
    const struct net_lb_desired_state *desired_state = &binding->desired_state;
    const uint32_t numbers[] = {
        desired_state->id,         desired_state->port,       desired_state->address_count,
        desired_state->self_index, desired_state->node_count, desired_state->smaller_peer_mtu,
        binding->ifindex,
    };

    hash = fnv64_add(hash, numbers, sizeof(numbers));
    hash = fnv64_add(hash, desired_state->interface, strlen(desired_state->interface));
    hash = fnv64_add(hash, binding->sibling_ifindexes, sizeof(binding->sibling_ifindexes));
    hash = fnv64_add(hash, binding->mac, sizeof(binding->mac));
    hash = fnv64_add(hash, binding->own_address.bytes, sizeof(binding->own_address.bytes));
    for (size_t i = 0; i < desired_state->address_count; i++)
        hash = fnv64_add(hash, desired_state->addresses[i].bytes,
                         address_size_bytes(&desired_state->addresses[i]));
    for (size_t i = 0; i < desired_state->node_count; i++)
        hash = fnv64_add_value(fnv64_add_value(hash, desired_state->nodes[i].id),
                               desired_state->nodes[i].weight);
    return hash;
}

uint64_t net_lb_rules_hash(const struct net_lb_rules_params *rules)
{
    uint64_t hash = 0;

    for (size_t i = 0; i < rules->port_count; i++)
        if (rules->port_bindings[i].own_address.family == rules->family)
            hash = hash_port(hash ^ FNV64_INIT, &rules->port_bindings[i]);
    return hash;
}
