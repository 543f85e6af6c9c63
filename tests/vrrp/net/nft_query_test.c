/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/netlink/nft_query.h"

#include <errno.h>
#include <linux/netlink.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"

#define QUERY_SEQ 7

#define NFGENMSG 5, 0, 0, 0 /* struct nfgenmsg */
/* A set element: an interface index, its timeout, and the remaining time in ms. */
#define ELEMENT(index, ms)                                                                         \
    40, 0, 1, 0x80, 12, 0, 1, 0x80, 8, 0, 1, 0, index, 0, 0, 0, 12, 0, 4, 0, 0, 0, 0, 0, 0, 0,     \
        0x0b, 0xb8, 12, 0, 5, 0, 0, 0, 0, 0, 0, 0, (ms) >> 8, (ms)&0xff
/* NFTA_SET_ELEM_LIST_ELEMENTS. */
#define LIST(bytes) (bytes) + 4, 0, 3, 0x80

static const uint8_t one_element[] = {NFGENMSG, LIST(40), ELEMENT(2, 300)};
static const uint8_t two_elements[] = {NFGENMSG, LIST(80), ELEMENT(2, 300), ELEMENT(3, 1000)};
static const uint8_t truncated[] = {NFGENMSG, LIST(64), 32, 0, 1, 0x80, 12, 0};
static const uint8_t done_payload[4];
static const uint8_t ack_payload[20];
static const uint8_t error_payload[20] = {0xfe, 0xff, 0xff, 0xff};

static void feed_message(struct net_nft_query_state *search, uint16_t type, uint32_t sequence,
                         const uint8_t *bytes, size_t count)
{
    union {
        struct nlmsghdr header;
        uint8_t bytes[256];
    } message = {.header = {.nlmsg_type = type, .nlmsg_seq = sequence}};

    message.header.nlmsg_len = (uint32_t)(NLMSG_HDRLEN + count);
    memcpy(message.bytes + NLMSG_HDRLEN, bytes, count);
    net_nft_query_handle_message(search, &message.header);
}

#define BYTES_AND_SIZE(bytes) bytes, sizeof(bytes)
#define MSG_NEWSETELEM        0x0a0c /* NFT_MSG_NEWSETELEM */

static void test_parses_only_replies_to_current_query(void **state)
{
    static const struct {
        const char *description;
        uint16_t type;
        uint32_t sequence;
        const uint8_t *bytes;
        size_t count;
        uint32_t key;
        int64_t left_ms;
        int error;
        bool done;
    } rows[] = {
        {"the element of this key", MSG_NEWSETELEM, QUERY_SEQ, BYTES_AND_SIZE(two_elements), 3,
         1000, 0, false},
        {"another key", MSG_NEWSETELEM, QUERY_SEQ, BYTES_AND_SIZE(one_element), 3, 0, 0, false},
        {"any key", MSG_NEWSETELEM, QUERY_SEQ, BYTES_AND_SIZE(one_element), NET_NFT_QUERY_ANY_KEY,
         300, 0, false},
        {"cut short", MSG_NEWSETELEM, QUERY_SEQ, BYTES_AND_SIZE(truncated), 2, 0, 0, false},
        {"the end", NLMSG_DONE, QUERY_SEQ, BYTES_AND_SIZE(done_payload), 2, 0, 0, true},
        {"accepted", NLMSG_ERROR, QUERY_SEQ, BYTES_AND_SIZE(ack_payload), 2, 0, 0, true},
        {"refused", NLMSG_ERROR, QUERY_SEQ, BYTES_AND_SIZE(error_payload), 2, 0, -ENOENT, true},
        {"an element for a former question", MSG_NEWSETELEM, QUERY_SEQ - 1,
         BYTES_AND_SIZE(one_element), 2, 0, 0, false},
        {"the end of a former answer", NLMSG_DONE, QUERY_SEQ - 1, BYTES_AND_SIZE(done_payload), 2,
         0, 0, false},
        {"a late refusal", NLMSG_ERROR, QUERY_SEQ - 1, BYTES_AND_SIZE(error_payload), 2, 0, 0,
         false},
        {"a late acceptance", NLMSG_ERROR, QUERY_SEQ - 1, BYTES_AND_SIZE(ack_payload), 2, 0, 0,
         false},
        {"an event, which answers nothing", MSG_NEWSETELEM, 0, BYTES_AND_SIZE(one_element), 2, 0, 0,
         false},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct net_nft_query_state search = {.sequence = QUERY_SEQ, .key = rows[i].key};

        feed_message(&search, rows[i].type, rows[i].sequence, rows[i].bytes, rows[i].count);
        assert_int_equal(search.timeout_ms, rows[i].left_ms > 0 ? 3000 : 0);
        if (search.remaining_ms != rows[i].left_ms || search.error != rows[i].error ||
            search.is_done != rows[i].done)
            fail_msg("%s: %lld ms, error %d, %s", rows[i].description,
                     (long long)search.remaining_ms, search.error,
                     search.is_done ? "done" : "not done");
    }
}

static void test_ignores_messages_after_done(void **state)
{
    struct net_nft_query_state search = {.sequence = QUERY_SEQ, .key = 2};

    (void)state;
    feed_message(&search, NLMSG_DONE, QUERY_SEQ, BYTES_AND_SIZE(done_payload));
    feed_message(&search, MSG_NEWSETELEM, QUERY_SEQ, BYTES_AND_SIZE(one_element));
    feed_message(&search, NLMSG_ERROR, QUERY_SEQ, BYTES_AND_SIZE(error_payload));
    assert_int_equal(search.remaining_ms, 0);
    assert_int_equal(search.error, 0);
}

#define MSG_NEWTABLE                     0x0a00 /* NFT_MSG_NEWTABLE */
#define MSG_NEWRULE                      0x0a06 /* NFT_MSG_NEWRULE */
#define HANDLE_ATTRIBUTE(attribute_type) 12, 0, attribute_type, 0, 0, 0, 0, 0, 0, 0, 0

static uint64_t fingerprint_of(uint8_t table, uint8_t first, uint8_t second)
{
    const uint8_t table_message[] = {NFGENMSG, HANDLE_ATTRIBUTE(4), table}; /* NFTA_TABLE_HANDLE */
    /* NFTA_RULE_HANDLE */
    const uint8_t first_rule_message[] = {NFGENMSG, HANDLE_ATTRIBUTE(3), first};
    const uint8_t second_rule_message[] = {NFGENMSG, HANDLE_ATTRIBUTE(3), second};
    struct net_nft_query_state search = {.sequence = QUERY_SEQ};

    feed_message(&search, MSG_NEWTABLE, QUERY_SEQ, BYTES_AND_SIZE(table_message));
    feed_message(&search, MSG_NEWRULE, QUERY_SEQ, BYTES_AND_SIZE(first_rule_message));
    feed_message(&search, MSG_NEWRULE, QUERY_SEQ, BYTES_AND_SIZE(second_rule_message));
    /* A reply to an earlier query is ignored. */
    feed_message(&search, MSG_NEWRULE, QUERY_SEQ - 1, BYTES_AND_SIZE(first_rule_message));
    return search.fingerprint;
}

static void test_fingerprint_covers_handles_and_order(void **state)
{
    (void)state;
    assert_int_equal(fingerprint_of(1, 2, 3), fingerprint_of(1, 2, 3));
    assert_int_not_equal(fingerprint_of(1, 2, 3), fingerprint_of(4, 2, 3));
    assert_int_not_equal(fingerprint_of(1, 2, 3), fingerprint_of(1, 2, 4));
    assert_int_not_equal(fingerprint_of(1, 2, 3), fingerprint_of(1, 3, 2));
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_parses_only_replies_to_current_query),
        cmocka_unit_test(test_ignores_messages_after_done),
        cmocka_unit_test(test_fingerprint_covers_handles_and_order),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
