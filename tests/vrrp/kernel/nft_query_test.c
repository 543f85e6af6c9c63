/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/netlink/nft_query.h"

#include <errno.h>
#include <linux/netlink.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"

#define OURS 7

#define HEAD 5, 0, 0, 0 /* struct nfgenmsg */
/* An element of the set: the index of an interface, the ms it had and those that are left. */
#define ELEMENT(index, ms)                                                                         \
    40, 0, 1, 0x80, 12, 0, 1, 0x80, 8, 0, 1, 0, index, 0, 0, 0, 12, 0, 4, 0, 0, 0, 0, 0, 0, 0,     \
        0x0b, 0xb8, 12, 0, 5, 0, 0, 0, 0, 0, 0, 0, (ms) >> 8, (ms)&0xff
/* NFTA_SET_ELEM_LIST_ELEMENTS. */
#define LIST(bytes) (bytes) + 4, 0, 3, 0x80

static const uint8_t one[] = {HEAD, LIST(40), ELEMENT(2, 300)};
static const uint8_t two[] = {HEAD, LIST(80), ELEMENT(2, 300), ELEMENT(3, 1000)};
static const uint8_t cut_short[] = {HEAD, LIST(64), 32, 0, 1, 0x80, 12, 0};
static const uint8_t nothing[4];
static const uint8_t accepted[20];
static const uint8_t refused[20] = {0xfe, 0xff, 0xff, 0xff};

static void take(struct kernel_nft_query_search *search, uint16_t type, uint32_t sequence,
                 const uint8_t *bytes, size_t count)
{
    union {
        struct nlmsghdr header;
        uint8_t bytes[256];
    } message = {.header = {.nlmsg_type = type, .nlmsg_seq = sequence}};

    message.header.nlmsg_len = (uint32_t)(NLMSG_HDRLEN + count);
    memcpy(message.bytes + NLMSG_HDRLEN, bytes, count);
    kernel_nft_query_handle_message(search, &message.header);
}

#define ROW(bytes) bytes, sizeof(bytes)
#define ANSWER     0x0a0c /* NFT_MSG_NEWSETELEM */

static void test_answers(void **state)
{
    static const struct {
        const char *rule;
        uint16_t type;
        uint32_t sequence;
        const uint8_t *bytes;
        size_t count;
        uint32_t key;
        int64_t left_ms;
        int error;
        bool done;
    } rows[] = {
        {"the element of this key", ANSWER, OURS, ROW(two), 3, 1000, 0, false},
        {"another key", ANSWER, OURS, ROW(one), 3, 0, 0, false},
        {"any key", ANSWER, OURS, ROW(one), KERNEL_NFT_QUERY_ANY, 300, 0, false},
        {"cut short", ANSWER, OURS, ROW(cut_short), 2, 0, 0, false},
        {"the end", NLMSG_DONE, OURS, ROW(nothing), 2, 0, 0, true},
        {"accepted", NLMSG_ERROR, OURS, ROW(accepted), 2, 0, 0, true},
        {"refused", NLMSG_ERROR, OURS, ROW(refused), 2, 0, -ENOENT, true},
        {"an element for a former question", ANSWER, OURS - 1, ROW(one), 2, 0, 0, false},
        {"the end of a former answer", NLMSG_DONE, OURS - 1, ROW(nothing), 2, 0, 0, false},
        {"a late refusal", NLMSG_ERROR, OURS - 1, ROW(refused), 2, 0, 0, false},
        {"a late acceptance", NLMSG_ERROR, OURS - 1, ROW(accepted), 2, 0, 0, false},
        {"an event, which answers nothing", ANSWER, 0, ROW(one), 2, 0, 0, false},
    };

    (void)state;
    for (size_t at = 0; at < ARRAY_SIZE(rows); at++) {
        struct kernel_nft_query_search search = {.sequence = OURS, .key = rows[at].key};

        take(&search, rows[at].type, rows[at].sequence, rows[at].bytes, rows[at].count);
        assert_int_equal(search.timeout_ms, rows[at].left_ms > 0 ? 3000 : 0);
        if (search.left_ms != rows[at].left_ms || search.error != rows[at].error ||
            search.done != rows[at].done)
            fail_msg("%s: %lld ms, error %d, %s", rows[at].rule, (long long)search.left_ms,
                     search.error, search.done ? "done" : "not done");
    }
}

static void test_after_the_end(void **state)
{
    struct kernel_nft_query_search search = {.sequence = OURS, .key = 2};

    (void)state;
    take(&search, NLMSG_DONE, OURS, ROW(nothing));
    take(&search, ANSWER, OURS, ROW(one));
    take(&search, NLMSG_ERROR, OURS, ROW(refused));
    assert_int_equal(search.left_ms, 0);
    assert_int_equal(search.error, 0);
}

#define TABLE      0x0a00 /* NFT_MSG_NEWTABLE */
#define RULE       0x0a06 /* NFT_MSG_NEWRULE */
#define NUMBER(is) 12, 0, is, 0, 0, 0, 0, 0, 0, 0, 0

static uint64_t print_of(uint8_t table, uint8_t first, uint8_t second)
{
    const uint8_t of_table[] = {HEAD, NUMBER(4), table}; /* NFTA_TABLE_HANDLE */
    const uint8_t of_first[] = {HEAD, NUMBER(3), first}; /* NFTA_RULE_HANDLE */
    const uint8_t of_second[] = {HEAD, NUMBER(3), second};
    struct kernel_nft_query_search search = {.sequence = OURS};

    take(&search, TABLE, OURS, ROW(of_table));
    take(&search, RULE, OURS, ROW(of_first));
    take(&search, RULE, OURS, ROW(of_second));
    take(&search, RULE, OURS - 1, ROW(of_first)); /* for a former question */
    return search.fingerprint;
}

static void test_print(void **state)
{
    (void)state;
    assert_int_equal(print_of(1, 2, 3), print_of(1, 2, 3));
    assert_int_not_equal(print_of(1, 2, 3), print_of(4, 2, 3));
    assert_int_not_equal(print_of(1, 2, 3), print_of(1, 2, 4));
    assert_int_not_equal(print_of(1, 2, 3), print_of(1, 3, 2));
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_answers),
        cmocka_unit_test(test_after_the_end),
        cmocka_unit_test(test_print),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
