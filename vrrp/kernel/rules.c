/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/rules.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "vrrp/kernel/text.h"

/* The timers of Debian's kernel tick every 4 ms, and end late; the guard must not. */
#define TICK_MS 4
/* For how long the kernel remembers that adverts came without their mark. */
#define UNMARKED_S 10

#define REMOVAL                                                                                    \
    "add table netdev " KERNEL_RULES_TABLE "\n"                                                    \
    "delete table netdev " KERNEL_RULES_TABLE "\n"

const char *kernel_rules_removal(void)
{
    return REMOVAL;
}

/* A name that needs no quoting, and cannot end a quotation. */
static bool is_plain(const char *name)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._:@-";

    return name[0] != '\0' && name[strspn(name, plain)] == '\0';
}

bool kernel_rules_covers(const struct kernel_links *links, const struct kernel_goal *goal)
{
    return goal->guard_ns > 0 && is_plain(goal->interface) &&
           kernel_link_find(links, goal->interface) != NULL;
}

static int family(const struct kernel_goal *goal)
{
    return goal->family == AF_INET6 ? 6 : 4;
}

static uint32_t mark(const struct kernel_goal *goal)
{
    return KERNEL_GUARD_MARK | (goal->family == AF_INET6 ? KERNEL_GUARD_MARK_IPV6 : 0U) |
           goal->vrid;
}

int64_t kernel_rules_timeout_ms(const struct kernel_goal *goal)
{
    const int64_t rounded = goal->guard_ns / NS_PER_MS / TICK_MS * TICK_MS;

    return MAX(rounded, TICK_MS);
}

/* The chains of a virtual router are named "4_51_2", by family, VRID and interface. */
#define NAME_BYTES 24

static const char *name_router(const struct kernel_goal *goal, uint32_t index,
                               char name[NAME_BYTES])
{
    snprintf(name, NAME_BYTES, "%d_%u_%u", family(goal), goal->vrid, index);
    return name;
}

static void write_router(FILE *file, const struct kernel_goal *goal, uint32_t index)
{
    const char *const table = "netdev " KERNEL_RULES_TABLE;
    char alive[KERNEL_RULES_NAME_BYTES], router[NAME_BYTES];

    kernel_rules_alive(goal, alive);
    name_router(goal, index, router);
    fprintf(file, "add set %s %s { typeof meta oif; size 1024; flags dynamic,timeout; }\n", table,
            alive);
    fprintf(file, "add chain %s check_%s\n", table, router);
    /* "oif and 0 or N" is N, the virtual router's own interface, by whichever interface the packet
     * leaves: nft cannot look up a plain number in a set. */
    fprintf(file, "add rule %s check_%s meta oif and 0 or %u @%s accept\n", table, router, index,
            alive);
    fprintf(file, "add rule %s check_%s drop\n", table, router);
    fprintf(file, "add chain %s advert_%s\n", table, router);
    /* Except adverts of priority 0, which is byte 2 of the message in versions 2 and 3. */
    fprintf(file, "add rule %s advert_%s @th,16,8 != 0 update @%s { meta oif timeout %lldms }\n",
            table, router, alive, (long long)kernel_rules_timeout_ms(goal));
    fprintf(file, "add element %s adverts { %u . 0x%08x : goto advert_%s }\n", table, index,
            mark(goal), router);
    fprintf(file, "add chain %s pulse_%s\n", table, router);
    fprintf(file, "add rule %s pulse_%s jump advert_%s\n", table, router, router);
    fprintf(file, "add rule %s pulse_%s drop\n", table, router);
    fprintf(file, "add element %s adverts { %u . 0x%08x : goto pulse_%s }\n", table, index,
            mark(goal) | KERNEL_GUARD_MARK_PULSE, router);
}

/*
 * Adverts that have lost their mark to a rule of another program are known by their VRID, and come from
 * an address of this host. Else that rule would silence a healthy Active.
 */
static void write_unmarked(FILE *file, const struct kernel_goal *goal, uint32_t index)
{
    char router[NAME_BYTES];

    fprintf(file,
            "add rule netdev " KERNEL_RULES_TABLE " unmarked_%d meta oif %u @th,8,8 %u "
            "@th,16,8 != 0 update @" KERNEL_RULES_UNMARKED
            " { meta oif timeout %ds } goto advert_%s\n",
            family(goal), index, goal->vrid, UNMARKED_S, name_router(goal, index, router));
}

/* nft 1.0.6 cannot look up the target of an advertisement in a set, only compare it. */
static void write_target(FILE *file, const struct address *address, uint32_t index,
                         const char *router)
{
    fprintf(file,
            "add rule netdev " KERNEL_RULES_TABLE
            " local_6 meta oif %u icmpv6 type nd-neighbor-advert @th,64,128 0x",
            index);
    for (size_t at = 0; at < ADDRESS_IPV6_BYTES; at++)
        fprintf(file, "%02x", address->bytes[at]);
    fprintf(file, " goto check_%s\n", router);
}

/*
 * The address is checked on the virtual router's own interface. A packet may leave by another one,
 * as an answer that takes another way back: no host on the virtual router's link learns a wrong
 * place from it.
 */
static void write_address(FILE *file, const struct kernel_goal *goal, uint32_t index,
                          const struct address *address)
{
    char router[NAME_BYTES], text[ADDRESS_TEXT_BYTES];

    name_router(goal, index, router);
    fprintf(file,
            "add element netdev " KERNEL_RULES_TABLE " guarded_%d { %u . %s : goto check_%s }\n",
            family(goal), index, address_format_host(address, text), router);
    if (goal->family == AF_INET6)
        write_target(file, address, index, router);
}

static void write_hook(FILE *file, const struct kernel_link_entry *link)
{
    fprintf(file,
            "add chain netdev " KERNEL_RULES_TABLE
            " out_%u { type filter hook egress device \"%s\" priority 0; policy accept; }\n",
            link->link.index, link->link.name);
}

/* Every packet that leaves passes this chain; one that is not ours leaves it after two lookups. */
static void write_interface(FILE *file, const struct kernel_link_entry *link)
{
    const unsigned index = link->link.index;
    const char *const rule = "add rule netdev " KERNEL_RULES_TABLE;

    write_hook(file, link);
    fprintf(file, "%s out_%u meta oif . meta mark vmap @adverts\n", rule, index);
    fprintf(file, "%s out_%u meta oif != @guarding accept\n", rule, index);
    fprintf(file, "%s out_%u meta mark 0x%08x accept\n", rule, index, KERNEL_SHARE_MARK_ANSWER);
    fprintf(file, "%s out_%u ip protocol 112 fib saddr type local jump unmarked_4\n", rule, index);
    fprintf(file, "%s out_%u ip6 nexthdr 112 fib saddr type local jump unmarked_6\n", rule, index);
    fprintf(file, "%s out_%u meta protocol ip fib saddr type local goto local_4\n", rule, index);
    /* A link-local address on a macvlan is not local on this interface, and is never forwarded. */
    fprintf(file, "%s out_%u ip6 saddr fe80::/10 goto local_6\n", rule, index);
    fprintf(file, "%s out_%u meta protocol ip6 fib saddr type local goto local_6\n", rule, index);
    fprintf(file, "%s out_%u meta protocol arp goto local_arp\n", rule, index);
    fprintf(file, "%s local_arp meta oif and 0 or %u . arp saddr ip vmap @guarded_4\n", rule,
            index);
}

/*
 * Linux answers ARP for an address on any of its interfaces, and two of them may be on one switch: there
 * all neighbours would learn that the silent host has it.
 */
static void write_other(FILE *file, const struct kernel_link_entry *link)
{
    write_hook(file, link);
    fprintf(file,
            "add rule netdev " KERNEL_RULES_TABLE
            " out_%u meta protocol arp meta oif @guarding goto local_arp\n",
            link->link.index);
}

/* Whether a guarded virtual router is on this interface. */
static bool is_guarded(const struct kernel_wanted *wanted, const struct kernel_link_entry *link)
{
    for (size_t at = 0; at < wanted->goal_count; at++)
        if (wanted->goals[at].goal.guard_ns > 0 &&
            strcmp(wanted->goals[at].goal.interface, link->link.name) == 0)
            return is_plain(link->link.name);
    return false;
}

/*
 * Whether neighbours may ask on this interface for addresses of others. Those without an IPv4 address of
 * their own, as of containers, come and go all the time, and are left out.
 */
static bool is_asked(const struct kernel_link_entry *link)
{
    return link->numbered && link->link.arp && is_plain(link->link.name);
}

/*
 * A Backup discards what is sent to the virtual MAC address, RFC 9568 section 6.4.2. Else packets that a
 * switch floods would be forwarded twice.
 */
static void write_device(FILE *file, const struct kernel_goal *goal, uint32_t index,
                         const struct kernel_link_entry *device)
{
    const unsigned own = device->link.index;
    char router[NAME_BYTES];

    fprintf(file,
            "add chain netdev " KERNEL_RULES_TABLE
            " in_%u { type filter hook ingress device \"%s\" priority 0; policy accept; }\n",
            own, device->link.name);
    fprintf(file,
            "add rule netdev " KERNEL_RULES_TABLE
            " in_%u meta iif and 0 or %u @guarding goto check_%s\n",
            own, index, name_router(goal, index, router));
}

/* An address on an interface. */
struct place {
    uint32_t index;
    const struct kernel_goal *goal;
    const struct kernel_want *want;
};

static int compare_hosts(const struct place *one, const struct place *other)
{
    const struct address *address = &one->want->address;

    if (one->index != other->index)
        return one->index < other->index ? -1 : 1;
    if (one->goal->family != other->goal->family)
        return one->goal->family < other->goal->family ? -1 : 1;
    return memcmp(address->bytes, other->want->address.bytes, address_bytes(address));
}

/* Places with the same address stay in the order of the goals. */
static int compare(const void *one, const void *other)
{
    const struct place *a = one, *b = other;
    const int order = compare_hosts(a, b);

    return order != 0 ? order : a->want < b->want ? -1 : 1;
}

/* Each address once, or nft refuses the whole table. */
static void write_places(FILE *file, struct place *places, size_t count)
{
    qsort(places, count, sizeof(*places), compare);
    for (size_t at = 0; at < count; at++)
        if (at == 0 || compare_hosts(&places[at - 1], &places[at]) != 0)
            write_address(file, places[at].goal, places[at].index, &places[at].want->address);
}

/* false: no memory. */
static bool write_all(FILE *file, const struct kernel_wanted *wanted,
                      const struct kernel_links *links)
{
    struct place *places = calloc(wanted->want_count + 1, sizeof(*places));
    size_t count = 0;

    if (places == NULL)
        return false;
    for (size_t at = 0; at < wanted->goal_count; at++) {
        const struct kernel_wanted_goal *entry = &wanted->goals[at];
        const struct kernel_goal *goal = &entry->goal;

        if (!kernel_rules_covers(links, goal))
            continue;
        const uint32_t index = kernel_link_find(links, goal->interface)->link.index;
        write_router(file, goal, index);
        write_unmarked(file, goal, index);
        const struct kernel_link_entry *device = kernel_link_of_goal(links, goal);
        if (goal->virtual_mac && device != NULL)
            write_device(file, goal, index, device);
        for (size_t of = entry->first_want; of < entry->first_want + goal->address_count; of++)
            places[count++] = (struct place){index, goal, &wanted->wants[of]};
    }
    write_places(file, places, count);
    free(places);
    return true;
}

char *kernel_rules_table(const struct kernel_wanted *wanted, const struct kernel_links *links)
{
    static const char head[] = REMOVAL
        "add table netdev " KERNEL_RULES_TABLE "\n"
        "add map netdev " KERNEL_RULES_TABLE " adverts { typeof meta oif . meta mark : verdict; }\n"
        "add map netdev " KERNEL_RULES_TABLE
        " guarded_4 { typeof meta oif . ip saddr : verdict; }\n"
        "add map netdev " KERNEL_RULES_TABLE
        " guarded_6 { typeof meta oif . ip6 saddr : verdict; }\n"
        "add set netdev " KERNEL_RULES_TABLE " guarding { typeof meta oif; flags timeout; }\n"
        "add chain netdev " KERNEL_RULES_TABLE " local_4\n"
        "add rule netdev " KERNEL_RULES_TABLE " local_4 meta oif . ip saddr vmap @guarded_4\n"
        "add chain netdev " KERNEL_RULES_TABLE " local_6\n"
        "add rule netdev " KERNEL_RULES_TABLE " local_6 meta oif . ip6 saddr vmap @guarded_6\n"
        "add chain netdev " KERNEL_RULES_TABLE " local_arp\n"
        "add set netdev " KERNEL_RULES_TABLE " " KERNEL_RULES_UNMARKED
        " { typeof meta oif; size 1024; flags dynamic,timeout; }\n"
        "add chain netdev " KERNEL_RULES_TABLE " unmarked_4\n"
        "add chain netdev " KERNEL_RULES_TABLE " unmarked_6\n";
    struct kernel_text text;
    bool any = false;

    for (size_t at = 0; at < links->count && !any; at++)
        any = is_guarded(wanted, &links->entries[at]);
    if (!kernel_text_begin(&text))
        return NULL;
    fputs(any ? head : "", text.file);
    for (size_t at = 0; at < links->count && any; at++) {
        const struct kernel_link_entry *link = &links->entries[at];

        if (is_guarded(wanted, link))
            write_interface(text.file, link);
        else if (is_asked(link))
            write_other(text.file, link);
    }
    const bool is_whole = !any || write_all(text.file, wanted, links);
    char *table = kernel_text_end(&text);
    if (is_whole)
        return table;
    free(table);
    return NULL;
}

const char *kernel_rules_alive(const struct kernel_goal *goal, char name[KERNEL_RULES_NAME_BYTES])
{
    snprintf(name, KERNEL_RULES_NAME_BYTES, "alive_%d_%u", family(goal), goal->vrid);
    return name;
}

char *kernel_rules_grace(const struct kernel_wanted *wanted, const struct kernel_links *links,
                         const struct kernel_rules_lives *lives)
{
    struct kernel_text text;

    if (!kernel_text_begin(&text))
        return NULL;
    for (size_t at = 0; at < wanted->goal_count; at++) {
        const struct kernel_goal *goal = &wanted->goals[at].goal;
        char name[KERNEL_RULES_NAME_BYTES];

        if (!goal->hold || !kernel_rules_covers(links, goal))
            continue;
        const uint32_t index = kernel_link_find(links, goal->interface)->link.index;
        const int64_t left_ms = lives->left_ms(lives->owner, goal, index);
        if (left_ms > 0)
            /* The rule has the same timeout: with what is left it says when the last advert was. */
            fprintf(text.file,
                    "add element netdev " KERNEL_RULES_TABLE
                    " %s { %u timeout %lldms expires %lldms }\n",
                    kernel_rules_alive(goal, name), index, (long long)kernel_rules_timeout_ms(goal),
                    (long long)left_ms);
    }
    return kernel_text_end(&text);
}

static uint32_t valid_s(const struct kernel_wanted *wanted)
{
    return KERNEL_RULES_VALID_S * kernel_reconcile_stretch(wanted->want_count);
}

char *kernel_rules_refresh(const struct kernel_wanted *wanted, const struct kernel_links *links)
{
    struct kernel_text text;

    if (!kernel_text_begin(&text))
        return NULL;
    fputs("flush set netdev " KERNEL_RULES_TABLE " guarding\n", text.file);
    for (size_t at = 0; at < links->count; at++) {
        const struct kernel_link_entry *link = &links->entries[at];

        if (is_asked(link) || is_guarded(wanted, link))
            fprintf(text.file,
                    "add element netdev " KERNEL_RULES_TABLE " guarding { %u timeout %us }\n",
                    link->link.index, valid_s(wanted));
    }
    return kernel_text_end(&text);
}

/* The key is the index in host byte order. */
size_t kernel_rules_guarding(const struct kernel_wanted *wanted, const struct kernel_links *links,
                             struct kernel_nft_element *elements)
{
    size_t count = 0;

    for (size_t at = 0; at < links->count; at++) {
        const struct kernel_link_entry *link = &links->entries[at];
        struct kernel_nft_element *element = &elements[count];

        if (!is_asked(link) && !is_guarded(wanted, link))
            continue;
        *element = (struct kernel_nft_element){.set = KERNEL_RULES_GUARDING,
                                               .key_bytes = sizeof(link->link.index),
                                               .timeout_ms = valid_s(wanted) * 1000};
        memcpy(element->key, &link->link.index, sizeof(link->link.index));
        count++;
    }
    return count;
}
