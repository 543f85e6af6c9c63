/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the hash table of observed addresses against a trivial reference model. */
#include "vrrp/net/address/observed.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define SIZE  64
#define HOSTS 40
#define LINKS 3

static struct net_observed_address make_entry(uint32_t index, uint8_t host, uint8_t prefix_bits)
{
    return (struct net_observed_address){
        .ifindex = index,
        .address = {.family = AF_INET, .prefix_bits = prefix_bits, .bytes = {10, 0, 0, host}},
    };
}

static void put_find_remove(void **state)
{
    struct net_observed_address memory[SIZE] = {0};
    struct net_observed_addresses observed = {0};
    const struct net_observed_address one = make_entry(1, 1, 24);
    const struct net_observed_address other = make_entry(1, 1, 32);
    const struct net_observed_address elsewhere = make_entry(2, 1, 32);

    (void)state;
    assert_null(net_observed_find_address(&observed, 1, &one.address));
    net_observed_rehash_table(&observed, memory, SIZE);
    assert_non_null(net_observed_upsert_address(&observed, &one));
    assert_non_null(net_observed_upsert_address(&observed, &other));
    assert_non_null(net_observed_upsert_address(&observed, &elsewhere));
    assert_int_equal(observed.count, 3);

    /* Finds both prefix lengths of the address, but not the entry of another interface. */
    struct net_observed_address *found =
        net_observed_find_next_address(&observed, 1, &one.address, NULL);
    assert_non_null(found);
    found = net_observed_find_next_address(&observed, 1, &one.address, found);
    assert_non_null(found);
    assert_null(net_observed_find_next_address(&observed, 1, &one.address, found));

    net_observed_remove_address(&observed, 1, &one.address);
    assert_null(net_observed_find_address(&observed, 1, &one.address));
    assert_non_null(net_observed_find_address(&observed, 1, &other.address));
    assert_non_null(net_observed_find_address(&observed, 2, &elsewhere.address));
}

static void replacing_keeps_insertion_order(void **state)
{
    struct net_observed_address memory[SIZE] = {0};
    struct net_observed_addresses observed = {0};
    struct net_observed_address first = make_entry(1, 1, 32);
    const struct net_observed_address second = make_entry(1, 2, 32);

    (void)state;
    net_observed_rehash_table(&observed, memory, SIZE);
    net_observed_upsert_address(&observed, &first);
    net_observed_upsert_address(&observed, &second);
    first.is_added_by_regha = true;
    net_observed_upsert_address(&observed, &first);
    assert_int_equal(observed.count, 2);
    assert_true(net_observed_find_address(&observed, 1, &first.address)->is_added_by_regha);
    assert_true(net_observed_find_address(&observed, 1, &first.address)->insertion_order <
                net_observed_find_address(&observed, 1, &second.address)->insertion_order);
}

static void full_table_rejects_until_grown(void **state)
{
    static struct net_observed_address small[8], large[16];
    struct net_observed_addresses observed = {0};

    (void)state;
    net_observed_rehash_table(&observed, small, 8);
    for (uint8_t host = 0; host < 6; host++) {
        const struct net_observed_address next_entry = make_entry(1, host, 32);
        assert_non_null(net_observed_upsert_address(&observed, &next_entry));
    }
    const struct net_observed_address last = make_entry(1, 6, 32);
    assert_true(net_observed_is_table_full(&observed));
    assert_null(net_observed_upsert_address(&observed, &last));
    net_observed_rehash_table(&observed, large, 16);
    assert_int_equal(observed.count, 6);
    assert_non_null(net_observed_upsert_address(&observed, &last));
    for (uint8_t host = 0; host < 7; host++) {
        const struct net_observed_address wanted = make_entry(1, host, 32);
        assert_non_null(net_observed_find_address(&observed, 1, &wanted.address));
    }
}

static void assert_matches_model(struct net_observed_addresses *observed,
                                 bool is_present[LINKS][HOSTS])
{
    size_t count = 0;

    for (uint32_t link = 0; link < LINKS; link++)
        for (uint8_t host = 0; host < HOSTS; host++) {
            const struct net_observed_address wanted = make_entry(link + 1, host, 32);
            assert_int_equal(net_observed_find_address(observed, link + 1, &wanted.address) != NULL,
                             is_present[link][host]);
            count += is_present[link][host];
        }
    assert_int_equal(observed->count, count);
}

/*
 * Uses a fixed pseudo-random sequence, so that probe chains wrap around the table and deletions
 * close gaps.
 */
static void matches_model_under_random_changes(void **state)
{
    static struct net_observed_address memory[256];
    struct net_observed_addresses observed = {0};
    bool is_present[LINKS][HOSTS] = {0};
    uint32_t random = 1;

    (void)state;
    net_observed_rehash_table(&observed, memory, 256);
    for (int step = 0; step < 20000; step++) {
        random = random * 1664525U + 1013904223U;
        const uint32_t link = random >> 16 & 0xff;
        const uint8_t host = (uint8_t)(random >> 24) % HOSTS;
        struct net_observed_address random_entry = make_entry(link % LINKS + 1, host, 32);

        random_entry.dump_generation = random >> 13 & 1;
        is_present[link % LINKS][host] = random >> 9 & 1;
        if (is_present[link % LINKS][host])
            net_observed_upsert_address(&observed, &random_entry);
        else
            net_observed_remove_address(&observed, random_entry.ifindex, &random_entry.address);
        if (step % 500 == 0)
            assert_matches_model(&observed, is_present);
    }
    assert_matches_model(&observed, is_present);
    net_observed_remove_link_addresses(&observed, 2);
    for (uint8_t host = 0; host < HOSTS; host++)
        is_present[1][host] = false;
    assert_matches_model(&observed, is_present);
    for (uint32_t link = 0; link < LINKS; link++)
        for (uint8_t host = 0; host < HOSTS; host++) {
            const struct net_observed_address random_entry = make_entry(link + 1, host, 32);
            const struct net_observed_address *found =
                net_observed_find_address(&observed, random_entry.ifindex, &random_entry.address);
            is_present[link][host] = found != NULL && found->dump_generation == 1;
        }
    net_observed_remove_missing_from_dump(&observed, 1);
    assert_matches_model(&observed, is_present);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(put_find_remove),
        cmocka_unit_test(replacing_keeps_insertion_order),
        cmocka_unit_test(full_table_rejects_until_grown),
        cmocka_unit_test(matches_model_under_random_changes),
    };

    return cmocka_run_group_tests_name("vrrp/net/observed", tests, NULL, NULL);
}
