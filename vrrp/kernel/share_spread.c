/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/share_spread.h"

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

/*
 * Each node has a range as wide as its weight. A hash that falls on a node that does not serve is drawn
 * again, so the shares are exact, and a node that comes or goes moves only its own. While no node serves,
 * the holder takes all, as it does without sharing.
 */
void kernel_share_spread_write(FILE *file, const struct kernel_share_place *place, bool is_netdev)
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
