/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/share_rules.h"

#include <assert.h>
#include <stdarg.h>
#include <stdlib.h>

#include "base/macro.h"
#include "vrrp/kernel/text.h"

/*
 * lets the rules of a shared port be written once, for both families.
 */

#define LINE_BYTES 768

static void write_address(FILE *file, const struct address *address)
{
    char text[ADDRESS_TEXT_BYTES];

    fputs(address_format_host(address, text), file);
}

static void write_virtual(FILE *file, const struct kernel_share_place *place)
{
    for (size_t at = 0; at < place->goal.address_count; at++) {
        fputs(at == 0 ? "{ " : ", ", file);
        write_address(file, &place->goal.addresses[at]);
    }
    fputs(" }", file);
}

static const char *find_word(const char *name, uint8_t family)
{
    static const struct {
        const char *name, *ipv4, *ipv6; /* NULL: the same */
    } words[] = {
        {"ip", "ip", "ip6"},
        {"ttl", "ip ttl", "ip6 hoplimit"},
        {"type", "ipv4_addr", "ipv6_addr"},
        {"lo", "127.0.0.1", "::1"},
        {"test", KERNEL_SHARE_TEST_IPV4, KERNEL_SHARE_TEST_IPV6},
        {"macvlans", "rg4-*", "rg6-*"},
        {"error", "icmp type destination-unreachable", "icmpv6 type packet-too-big"},
        {"whole", "ip frag-off & 0x3fff == 0", "ip6 nexthdr tcp"}, /* no fragment */
        {"syn", "tcp flags & (syn | ack | rst) == syn", NULL},
        {"socket", "socket transparent <= 1", NULL}, /* there is one, in whichever state */
        {"flow", "ip saddr . tcp sport . ip daddr . tcp dport",
         "ip6 saddr . tcp sport . ip6 daddr . tcp dport"},
    };

    for (size_t at = 0; at < ARRAY_SIZE(words); at++)
        if (strcmp(words[at].name, name) == 0)
            return family == AF_INET6 && words[at].ipv6 ? words[at].ipv6 : words[at].ipv4;
    abort(); /* a mistake in our own rules */
}

static void write_word(FILE *file, const struct kernel_share_place *place, const char *name)
{
    if (strcmp(name, "id") == 0)
        fprintf(file, "%08x", place->goal.id);
    else if (strcmp(name, "port") == 0)
        fprintf(file, "%u", place->goal.port);
    else if (strcmp(name, "link") == 0)
        fprintf(file, "%u", place->index);
    else if (strcmp(name, "mac") == 0)
        for (size_t at = 0; at < KERNEL_MAC_BYTES; at++)
            fprintf(file, "%s%02x", at > 0 ? ":" : "", place->mac[at]);
    else if (strcmp(name, "own") == 0)
        write_address(file, &place->own);
    else if (strcmp(name, "virtual") == 0)
        write_virtual(file, place);
    else
        fputs(find_word(name, place->own.family), file);
}

/*
 * As fprintf(), and each $word is replaced: $id, $port, $virtual (the addresses as a set), $link, $mac and
 * $own by those of the place, all others by a table.
 */
__attribute__((format(printf, 3, 4))) static void
kernel_share_words_put(FILE *file, const struct kernel_share_place *place, const char *format, ...)
{
    char line[LINE_BYTES], name[16];
    va_list arguments;
    int length;

    va_start(arguments, format);
    length = vsnprintf(line, sizeof(line), format, arguments);
    va_end(arguments);
    assert(length < LINE_BYTES);
    for (const char *at = line; *at != '\0'; at += length) {
        length = (int)strcspn(at, "$");
        if (length > 0)
            fwrite(at, 1, (size_t)length, file);
        else if (sscanf(at, "$%15[a-z]%n", name, &length) == 1)
            write_word(file, place, name);
        assert(length > 0);
    }
}

/*
 * the chains that choose the node for a client's packet; a part of share_rules.
 */

#define TTL_KEPT 140 /* it is delivered here */
#define TTL_LAST 150 /* the last node of the ring has it; and one more for each node still to ask */
#define TTL_RING (TTL_LAST + KERNEL_SHARE_NODES)
#define TTL_COPY 190 /* only to be noted */

/* Tries among all nodes before the one among those that serve. */
#define ROUNDS 4

static unsigned sum_weights(const struct kernel_share_goal *goal, bool of_all)
{
    unsigned sum = 0;

    for (size_t at = 0; at < goal->node_count; at++)
        sum += of_all || goal->nodes[at].serves ? goal->nodes[at].weight : 0U;
    return sum;
}

static void write_round(FILE *file, const struct kernel_share_place *place, unsigned round)
{
    const struct kernel_share_goal *goal = &place->goal;
    const bool of_all = round < ROUNDS;
    unsigned first = 0;

    /* Twice the weights: the kernel refuses a hash modulo 1. */
    kernel_share_words_put(file, place, " jhash $ip saddr . tcp sport mod %u seed %u vmap {",
                           2 * sum_weights(goal, of_all), round + 1);
    for (size_t at = 0; at < goal->node_count; at++) {
        const unsigned width = 2U * goal->nodes[at].weight;

        if (goal->nodes[at].serves)
            kernel_share_words_put(file, place, " %u-%u : goto to_$id_%zu,", first,
                                   first + width - 1, at);
        first += of_all || goal->nodes[at].serves ? width : 0;
    }
    kernel_share_words_put(file, place, " }\n");
}

/* They begin at spread_$id. `is_netdev`: for a table of that family. */
/*
 * Each node has a range as wide as its weight. A hash that falls on a node that does not serve is drawn
 * again, so the shares are exact, and a node that comes or goes moves only its own. While no node serves,
 * the holder takes all, as it does without sharing.
 */
static void kernel_share_spread_write(FILE *file, const struct kernel_share_place *place,
                                      bool is_netdev)
{
    const struct kernel_share_goal *goal = &place->goal;
    const unsigned serving = sum_weights(goal, false);
    const unsigned rounds = serving == sum_weights(goal, true) ? 1 : ROUNDS + 1;
    char text[ADDRESS_TEXT_BYTES];

    for (size_t at = 0; at < goal->node_count; at++) {
        if (!goal->nodes[at].serves)
            continue;
        kernel_share_words_put(file, place, "chain to_$id_%zu {\n", at);
        if (at == goal->self)
            kernel_share_words_put(file, place, " accept\n}\n");
        else
            kernel_share_words_put(file, place,
                                   is_netdev ? " fwd $ip to %s device $link\n}\n"
                                             : " dup to %s device $link drop\n}\n",
                                   address_format_host(&goal->nodes[at].address, text));
    }
    kernel_share_words_put(file, place, "chain spread_$id {\n $ttl set %d\n",
                           TTL_LAST + goal->node_count);
    if (serving == 0)
        kernel_share_words_put(file, place, " $syn $ttl set %d\n", TTL_KEPT);
    for (unsigned round = 0; serving > 0 && round < rounds; round++)
        write_round(file, place, round);
    kernel_share_words_put(file, place, "}\n");
}

/* The table and its other chains. */

/* A packet of this length is a part of an upload. */
#define SENDER_BYTES 1000

struct writer {
    FILE *file;
    const struct kernel_share_rules *rules;
    const struct kernel_share_place *place; /* whose rules are written */
};

#define put(writer, ...) kernel_share_words_put((writer)->file, (writer)->place, __VA_ARGS__)

const char *kernel_share_rules_name(const struct kernel_share_rules *rules)
{
    if (rules->kind == KERNEL_SHARE_RULES_FAST)
        return rules->family == AF_INET6 ? "regha_forward6" : "regha_forward";
    return rules->kind == KERNEL_SHARE_RULES_OWNED ? "regha_share_owned" : "regha_share";
}

/* Nodes. */

static void write_dup(const struct writer *writer, const struct kernel_share_node *node)
{
    char text[ADDRESS_TEXT_BYTES];

    put(writer, " dup to %s device $link", address_format_host(&node->address, text));
}

/* The first node after this one that is in the ring, or that serves. NULL: there is no other. */
static const struct kernel_share_node *find_next(const struct kernel_share_goal *goal, bool serving)
{
    for (size_t step = 1; step < goal->node_count; step++) {
        const struct kernel_share_node *node = &goal->nodes[(goal->self + step) % goal->node_count];

        if (serving ? node->serves : node->in_ring)
            return node;
    }
    return NULL;
}

static bool serves_here(const struct writer *writer)
{
    return writer->place->goal.nodes[writer->place->goal.self].serves;
}

/* The chains of one port. */

/* The kernel answers test packets, so a node whose regha has crashed stays in the ring. */
static void write_test(const struct writer *writer)
{
    const struct kernel_share_goal *goal = &writer->place->goal;

    put(writer,
        "chain test_$id {\n"
        " tcp sport %d goto hear\n"
        " tcp ackseq != %u drop\n"
        " tcp sport set %d\n",
        KERNEL_SHARE_TEST_ANSWER, goal->nodes[goal->self].id, KERNEL_SHARE_TEST_ANSWER);
    for (size_t at = 0; at < goal->node_count; at++) {
        if (goal->nodes[at].address.family == 0)
            continue;
        put(writer, " tcp sequence %u", goal->nodes[at].id);
        write_dup(writer, &goal->nodes[at]);
        put(writer, "\n");
    }
    put(writer, " drop\n}\n");
}

/* "Packet too big" comes to the holder, and is meant for the node that sends. */
static void write_error(const struct writer *writer)
{
    const struct kernel_share_goal *goal = &writer->place->goal;

    put(writer,
        "chain error_$id {\n"
        " $ttl %d-%d $ttl set %d accept\n"
        " limit rate over 1000/second burst 1000 packets accept\n"
        " $ttl set %d\n",
        TTL_KEPT, TTL_COPY, TTL_KEPT, TTL_COPY);
    for (size_t at = 0; at < goal->node_count; at++) {
        if (at == goal->self || !goal->nodes[at].in_ring)
            continue;
        write_dup(writer, &goal->nodes[at]);
        put(writer, "\n");
    }
    put(writer, " $ttl set %d\n}\n", TTL_KEPT);
}

static void write_arrive(const struct writer *writer)
{
    put(writer,
        "chain arrive_$id {\n"
        " $ip saddr $test goto test_$id\n"
        " $ttl %d-%d accept\n"
        " $ttl %d-%d goto note\n"
        " iif $link goto spread_$id\n"
        " iifname \"$macvlans\" goto spread_$id\n"
        "}\n",
        TTL_KEPT, TTL_RING, TTL_RING + 1, TTL_COPY);
}

/* A SYN that no node takes is dropped: the client sends it again, and a refusal would end its pull. */
static void write_next(const struct writer *writer)
{
    const struct kernel_share_node *next = find_next(&writer->place->goal, false);

    put(writer, "chain next_$id {\n");
    if (next != NULL) {
        put(writer, " $ttl > %d", TTL_LAST);
        write_dup(writer, next);
        put(writer, " drop\n");
    }
    put(writer,
        " tcp flags & (syn | ack | rst) == ack limit rate 5000/second burst 200 packets goto hear\n"
        " drop\n}\n");
}

static void write_keep(const struct writer *writer)
{
    const struct kernel_share_node *next = find_next(&writer->place->goal, false);

    put(writer, "chain copy_$id {\n");
    if (next != NULL) {
        put(writer, " $ttl set %d", TTL_COPY);
        write_dup(writer, next);
    }
    put(writer,
        " $ttl set %d\n"
        "}\n"
        "chain keep_$id {\n"
        " counter name received_$id $ttl set %d\n"
        " tcp flags & (fin | rst) != 0 goto copy_$id\n"
        " $flow != @copied add @copied { $flow } goto copy_$id\n"
        "}\n",
        TTL_KEPT, TTL_KEPT);
}

/*
 * Connections that come by another interface, as from containers, are served here or left to the routes.
 * On the holder one that is not known may have begun on the former holder. One that is known and has no
 * socket began here while another node held the address: it goes on with the source that it left with.
 */
static void write_inner(const struct writer *writer)
{
    put(writer,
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
        TTL_LAST + writer->place->goal.node_count);
    if (serves_here(writer))
        put(writer, " $syn update @begun { $flow }\n $syn $ttl set %d goto begin_$id\n", TTL_LAST);
    put(writer,
        " tcp flags & syn == 0 $flow @begun $ttl set %d accept\n"
        " socket wildcard 1 goto stray_$id\n"
        " $socket $ttl set %d accept\n"
        " goto stray_$id\n"
        "}\n",
        TTL_KEPT, TTL_KEPT);
}

/*
 * Port mappings of containers apply to local addresses only, which a virtual one is not on a Backup. So a
 * SYN bears the node's own address while it passes NAT, and gets the virtual one back if no rule took it;
 * connection tracking has seen the virtual one before.
 *
 * Any other packet is this node's if it is tracked, as behind a port mapping or with a SYN cookie, or has
 * a socket that is no listener. A former connection from the same port is tracked for two more minutes,
 * and may have a socket in TIME-WAIT; for that one the packet is invalid.
 */
static void write_own(const struct writer *writer)
{
    put(writer,
        "chain offer_$id {\n"
        " update @offered { $ip saddr } counter name offered_$id\n"
        "}\n"
        "chain listen_$id {\n"
        " iif $link $socket jump offer_$id\n"
        " $socket $ttl set %d accept\n"
        " goto next_$id\n"
        "}\n",
        TTL_KEPT);
    put(writer, "chain begin_$id {\n%s}\n",
        serves_here(writer) ? " ct state new $ip daddr set $own accept\n goto listen_$id\n"
                            : " goto next_$id\n");
    put(writer,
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
        TTL_KEPT, TTL_KEPT, TTL_RING);
}

static void write_port(const struct writer *writer)
{
    put(writer, "counter connections_$id { }\ncounter sent_$id { }\ncounter received_$id { }\n"
                "counter offered_$id { }\ncounter answered_$id { }\n");
    kernel_share_spread_write(writer->file, writer->place, false);
    write_test(writer);
    write_error(writer);
    write_arrive(writer);
    write_next(writer);
    write_keep(writer);
    write_inner(writer);
    write_own(writer);
}

/* The rules of one port in each base chain. */

/* With br_netfilter a bridge shows these hooks the frames that it floods or passes for other hosts. */
static void write_foreign(const struct writer *writer)
{
    put(writer, " iif $link meta iifkind \"bridge\" ether daddr != $mac"
                " ether daddr != 00:00:5e:00:01:00-00:00:5e:00:02:ff accept\n");
}

static void hook_arrive(const struct writer *writer)
{
    write_foreign(writer);
    put(writer, " $ip daddr $virtual tcp dport $port goto arrive_$id\n"
                " $ip daddr $virtual $error goto error_$id\n");
}

static void hook_own(const struct writer *writer)
{
    write_foreign(writer);
    put(writer, " $ip daddr $virtual tcp dport $port goto own_$id\n");
}

static void hook_unmapped(const struct writer *writer)
{
    put(writer,
        " $ip daddr $own tcp dport $port ct status & dnat == 0 ct original $ip daddr $virtual"
        " $ip daddr set ct original $ip daddr goto listen_$id\n"
        " $syn iif $link ct status dnat ct original $ip daddr $virtual ct original proto-dst $port"
        " jump offer_$id\n");
}

/* The prober asks the holder, unless that could only hand it back here. */
static void hook_ask(const struct writer *writer)
{
    if (!serves_here(writer))
        return;
    if (find_next(&writer->place->goal, true) != NULL ||
        find_next(&writer->place->goal, false) == NULL)
        put(writer, " $ip daddr $virtual tcp dport $port meta skuid %u accept\n",
            (unsigned)writer->rules->prober);
    put(writer, " $ip daddr $virtual tcp dport $port $syn ct state new $ip daddr set $own\n");
}

/* A holder that does not serve cannot take answers from the virtual address, which is its own. */
static void hook_detour(const struct writer *writer)
{
    const struct kernel_share_node *next = find_next(&writer->place->goal, true);
    char text[ADDRESS_TEXT_BYTES];

    if (!serves_here(writer) && next != NULL)
        put(writer,
            " $ip daddr $virtual $ip daddr @addresses tcp dport $port $syn fib daddr type local"
            " dnat to %s\n",
            address_format_host(&next->address, text));
}

static void hook_ask_nat(const struct writer *writer)
{
    put(writer, " $ip daddr $own tcp dport $port ct original $ip daddr $virtual dnat to $own\n");
    hook_detour(writer);
}

static void hook_detour_source(const struct writer *writer)
{
    if (!serves_here(writer))
        put(writer, " oif $link tcp dport $port ct status dnat ct original $ip daddr $virtual"
                    " snat to $own\n");
}

/* A program that connected on the holder has the virtual address as its source, also after a move. */
static void hook_reply(const struct writer *writer)
{
    put(writer,
        " ct direction reply ct status dnat ct original $ip daddr $virtual meta l4proto tcp"
        " meta mark set 0x%x\n",
        KERNEL_SHARE_MARK_LOCAL);
}

static void hook_deliver(const struct writer *writer)
{
    put(writer, " $ip daddr $virtual $ttl %d meta mark set 0x%x accept\n", TTL_KEPT,
        KERNEL_SHARE_MARK_LOCAL);
    hook_reply(writer);
}

/* Another node's answer on a connection that left this node for the virtual address. */
#define FROM_ELSEWHERE                                                                             \
    " tcp sport $port iif $link ct direction reply ct status & dnat == 0"                          \
    " ct original $ip daddr $virtual"

/*
 * IPv4 routes no packet whose source is a local address, as the virtual one is once it has moved here. So
 * such an answer bears a neighbour's address while it is routed.
 */
static void hook_disguise(const struct writer *writer)
{
    const struct kernel_share_node *next = find_next(&writer->place->goal, false);
    char text[ADDRESS_TEXT_BYTES];

    if (writer->rules->family != AF_INET || next == NULL)
        return;
    write_foreign(writer);
    put(writer, FROM_ELSEWHERE " fib saddr type local ip saddr set %s\n",
        address_format_host(&next->address, text));
}

static void hook_reveal(const struct writer *writer)
{
    if (writer->rules->family == AF_INET)
        put(writer, FROM_ELSEWHERE " ip saddr set ct original ip daddr\n");
}

/* An answer may leave by another interface; behind a port mapping a refusal is an answer, too. */
static void hook_answer(const struct writer *writer)
{
    put(writer,
        " $ip saddr $virtual tcp sport $port counter name sent_$id oif $link meta mark set 0x%x\n"
        " $ip saddr $virtual tcp sport $port tcp flags & syn != 0 tcp window != 0"
        " counter name connections_$id $ip daddr @offered counter name answered_$id\n"
        " $ip saddr $virtual tcp sport $port tcp flags == rst | ack ct status dnat oif $link"
        " counter name answered_$id\n",
        KERNEL_SHARE_MARK_ANSWER);
}

#define TEXT(number)  #number
#define VALUE(number) TEXT(number)
#define ONLY_SHARED   " $ip daddr != @addresses accept\n"

/* Fragments are joined at priority -400, connections are tracked at -200, NAT is at -100 and 100. */
static const struct hook {
    const char *name, *kind;
    int priority;
    const char *head;
    void (*write)(const struct writer *writer);
} hooks[] = {
    {"arrive", "filter hook prerouting", -310,
     " meta mark " VALUE(KERNEL_SHARE_MARK_HEARD) " drop\n" ONLY_SHARED, hook_arrive},
    {"own", "filter hook prerouting", -110, ONLY_SHARED, hook_own},
    {"detour", "nat hook prerouting", -110, "", hook_detour},
    {"unmapped", "filter hook prerouting", -98, "", hook_unmapped},
    {"deliver", "filter hook prerouting", 300, ONLY_SHARED, hook_deliver},
    {"disguise", "filter hook prerouting", 310, "", hook_disguise},
    {"unmark", "filter hook input", -310,
     " meta mark " VALUE(KERNEL_SHARE_MARK_LOCAL) " meta mark set 0\n", hook_reveal},
    {"reveal", "filter hook forward", -310, "", hook_reveal},
    {"untrack", "filter hook output", -310, " $ip saddr $test notrack\n", NULL},
    {"ask", "filter hook output", -110, ONLY_SHARED, hook_ask},
    {"ask_nat", "nat hook output", -90, "", hook_ask_nat},
    {"reply_here", "route hook output", 300, ONLY_SHARED, hook_reply},
    {"detour_source", "nat hook postrouting", 90, "", hook_detour_source},
    {"answer", "filter hook postrouting", 300, " $ip saddr != @addresses accept\n", hook_answer},
};

/* The table. */

/* Afterwards `place` is the last one of the family, if there is any. */
static size_t write_each(struct writer *writer, void (*write)(const struct writer *writer))
{
    size_t count = 0;

    for (size_t at = 0; at < writer->rules->place_count; at++) {
        if (writer->rules->places[at].own.family != writer->rules->family)
            continue;
        writer->place = &writer->rules->places[at];
        count++;
        if (write != NULL)
            write(writer);
    }
    return count;
}

static void write_flows(const struct writer *writer, const char *name, int timeout_s)
{
    put(writer,
        "set %s { type $type . inet_service . $type . inet_service;"
        " size 16384; flags dynamic,timeout; timeout %ds; }\n",
        name, timeout_s);
}

static void write_head(const struct writer *writer)
{
    put(writer, "table $ip %s {\n", kernel_share_rules_name(writer->rules));
    if (writer->rules->kind == KERNEL_SHARE_RULES_OWNED)
        put(writer, "flags owner\nset addresses { type $type; }\n");
    else
        put(writer, "set addresses { type $type; timeout %ds; }\n", KERNEL_SHARE_RULES_VALID_S);
    put(writer, "set offered { type $type; size 16384; flags dynamic,timeout; timeout 2s; }\n");
    write_flows(writer, "begun", 5); /* a SYN cookie leaves no socket */
    write_flows(writer, "copied", 1);
    write_flows(writer, KERNEL_SHARE_RULES_SENDERS, 2);
    write_flows(writer, KERNEL_SHARE_RULES_CLIENTS, 60); /* idle ones send keepalives */
    put(writer,
        "chain hear {\n"
        " meta mark set 0x%x dup to $lo device \"lo\" drop\n"
        "}\n"
        "chain note {\n"
        " tcp flags & (fin | rst) != 0 delete @clients { $flow } drop\n"
        " meta length >= %d update @senders { $flow }\n"
        " update @clients { $flow }\n"
        " drop\n"
        "}\n",
        KERNEL_SHARE_MARK_HEARD, SENDER_BYTES);
}

static void write_elements(const struct writer *writer)
{
    put(writer, "add element $ip %s addresses $virtual\n", kernel_share_rules_name(writer->rules));
}

/* All that it leaves, such as fragments and frames for a virtual MAC address, is spread by `arrive`. */
static void write_fast(const struct writer *writer)
{
    if (strpbrk(writer->place->goal.interface, "\"$") != NULL)
        return;
    kernel_share_spread_write(writer->file, writer->place, true);
    put(writer,
        "chain arrive_$id_$link {\n"
        " type filter hook ingress device \"%s\" priority 100\n"
        " ether type $ip $ip daddr $virtual $whole tcp dport $port $ttl != %d-%d"
        " meta pkttype host $ip saddr != $test goto spread_$id\n"
        "}\n",
        writer->place->goal.interface, TTL_KEPT, TTL_COPY);
}

char *kernel_share_rules_table(const struct kernel_share_rules *rules)
{
    struct kernel_text text;

    if (!kernel_text_begin(&text))
        return NULL;
    struct writer writer = {text.file, rules, NULL};
    if (write_each(&writer, NULL) == 0)
        return kernel_text_end(&text);
    if (rules->kind == KERNEL_SHARE_RULES_FAST) {
        put(&writer, "table netdev %s {\nflags owner\n", kernel_share_rules_name(rules));
        write_each(&writer, write_fast);
        put(&writer, "}\n");
        return kernel_text_end(&text);
    }
    write_head(&writer);
    write_each(&writer, write_port);
    for (size_t at = 0; at < ARRAY_SIZE(hooks); at++) {
        put(&writer, "chain %s {\n type %s priority %d\n%s", hooks[at].name, hooks[at].kind,
            hooks[at].priority + (rules->kind == KERNEL_SHARE_RULES_PLAIN), hooks[at].head);
        write_each(&writer, hooks[at].write);
        put(&writer, "}\n");
    }
    put(&writer, "}\n");
    write_each(&writer, write_elements);
    return kernel_text_end(&text);
}
