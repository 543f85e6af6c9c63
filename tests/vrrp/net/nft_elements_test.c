/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Compares the netlink messages for set elements byte for byte with those of nft. The breaker's
 * test checks that the kernel accepts them.
 */
#include "vrrp/net/netlink/nft_elements.h"

#include <linux/netfilter.h>
#include <linux/netlink.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

/* Netlink headers are in host byte order; the values are in network byte order. */
static void test_ipv4_batch_matches_nft(void **state)
{
    static const char *const sets[] = {"cut_4"};
    static const uint8_t expected[] = {
        /* NFNL_MSG_BATCH_BEGIN for nftables. */
        20, 0, 0, 0, 0x10, 0, 1, 0, 7, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 10,
        /* NFT_MSG_DELSETELEM for table "t", set "cut_4". Without elements, it flushes the set. */
        40, 0, 0, 0, 14, 10, 5, 0, 8, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 6, 0, 1, 0, 't', 0, 0, 0, 10,
        0, 2, 0, 'c', 'u', 't', '_', '4', 0, 0, 0,
        /* NFT_MSG_NEWSETELEM: 192.0.2.11 . 9000 with a timeout of 900 ms. */
        76, 0, 0, 0, 12, 10, 5, 4, 9, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 6, 0, 1, 0, 't', 0, 0, 0, 10,
        0, 2, 0, 'c', 'u', 't', '_', '4', 0, 0, 0, 36, 0, 3, 0x80, 32, 0, 1, 0x80, 16, 0, 1, 0x80,
        12, 0, 1, 0, 192, 0, 2, 11, 0x23, 0x28, 0, 0, 12, 0, 4, 0, 0, 0, 0, 0, 0, 0, 3, 0x84,
        /* NFNL_MSG_BATCH_END */
        20, 0, 0, 0, 0x11, 0, 1, 0, 10, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 10};
    const struct address address = {.family = AF_INET, .bytes = {192, 0, 2, 11}};
    struct net_nft_element element = {.set_name = "cut_4", .timeout_ms = 900};
    const struct net_nft_set_update change = {NFPROTO_INET, "t", sets, 1, &element, 1};
    size_t length;

    (void)state;
    net_nft_elements_set_key(&element, &address, 9000);
    uint8_t *bytes = net_nft_elements_encode_transaction(&change, 7, &length);
    assert_non_null(bytes);
    assert_int_equal(length, 20 + 40 + 76 + 20);
    /* Ignore the sender's netlink port ID, which the kernel assigns. */
    for (size_t i = 0; i < length; i += ((struct nlmsghdr *)(void *)(bytes + i))->nlmsg_len)
        ((struct nlmsghdr *)(void *)(bytes + i))->nlmsg_pid = 0;
    assert_memory_equal(bytes, expected, sizeof(expected));
    free(bytes);
}

static void test_encodes_ipv6_key(void **state)
{
    static const uint8_t expected[] = {0x20, 1, 13, 0xb8, 0, 0, 0, 0,   0, 0,
                                       0,    0, 0,  0,    0, 9, 1, 187, 0, 0};
    const struct address address = {
        .family = AF_INET6, .bytes = {0x20, 1, 13, 0xb8, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 9}};
    struct net_nft_element element;

    (void)state;
    net_nft_elements_set_key(&element, &address, 443);
    assert_int_equal(element.key_bytes, sizeof(expected));
    assert_memory_equal(element.key, expected, sizeof(expected));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_ipv4_batch_matches_nft),
        cmocka_unit_test(test_encodes_ipv6_key),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
