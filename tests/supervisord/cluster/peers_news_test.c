/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What nodes tell each other arrives, also between a version and the next one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/cluster/peer_status.h"

#define FRAME_BYTES 1024 /* VRRP_PEER_BLOB_BYTES */
#define MS          INT64_C(1000000)

/* All that settings allow; each virtual router goes to one of `nodes` others, forced if to several. */
static struct peer_status full(size_t nodes)
{
    struct peer_status news;

    memset(&news, 0, sizeof(news));
    news.serial = 0x80706050;
    snprintf(news.version, sizeof(news.version), "1.22.333~beta4-5+deb12u6");
    news.mode = 2;
    news.is_paused = true;
    news.settings_hash = 0x89abcdef;
    news.wall_s = 0xfedcba98;
    for (size_t at = 0; at < PEER_STATUS_REGISTRIES; at++) {
        struct peer_status_registry *registry = &news.registries[news.registry_count++];
        registry->name_hash = (uint32_t)(0xe0000000 + at);
        snprintf(registry->digest, sizeof(registry->digest), "%012x", 0xabcdef00 + (unsigned)at);
        registry->state = 2;
        registry->flags = PEER_STATUS_READY;
        registry->failed_age_ns = at == 0 ? PEER_STATUS_NEVER : (int64_t)at * MS;
    }
    for (size_t at = 0; at < PEER_STATUS_PROBES; at++)
        news.probes[news.probe_count++] = (struct peer_status_probe){
            (uint32_t)(0xf0000000 + at), 2, PEER_STATUS_NEVER, (int64_t)at * MS, 0};
    for (size_t vrid = 1; vrid < PEER_STATUS_VRIDS; vrid++) {
        news.routers[vrid].flags =
            vrid % 2 || nodes == 1 ? PEER_STATUS_ELIGIBLE : PEER_STATUS_FORCED;
        news.routers[vrid].successor_hash = (uint32_t)(0xd0000000 + vrid % nodes);
    }
    news.sources[news.source_count++] = (struct address){AF_INET, 32, {192, 0, 2, 11}};
    news.sources[news.source_count++] = (struct address){AF_INET6, 128, {0xfe, 0x80, [15] = 11}};
    return news;
}

static void all_of_it_arrives(void **unused)
{
    struct peer_status news = full(3), back;
    uint8_t bytes[4096];

    (void)unused;
    for (uint32_t at = 0; at < PEER_STATUS_SHARES; at++)
        news.shares[news.share_count++] = (struct peer_status_share){
            at,        UINT64_MAX - at,      UINT64_C(1) << 40, 0xc0000000 + at,
            7,         news.sources[at % 2], at % 3 == 0,       at == 1,
            0xabcdef01};
    news.probes[1].blocker = 2;
    news.shares_pending = true;
    const size_t length = peer_status_encode(&news, bytes, sizeof(bytes));
    assert_true(peer_status_decode(bytes, length, &back));
    assert_memory_equal(&back, &news, sizeof(news));
}

/* A frame has its limit: what decides goes in first, and nothing goes in by halves. */
static void what_has_no_room_is_left_out_from_the_end(void **unused)
{
    const struct peer_status news = full(1);
    struct peer_status back;
    uint8_t bytes[FRAME_BYTES + 1];

    (void)unused;
    for (size_t room = 0; room <= FRAME_BYTES; room++) {
        bytes[room] = 0xa5;
        const size_t length = peer_status_encode(&news, bytes, room);
        assert_true(length <= room && bytes[room] == 0xa5);
        if (length < 2)
            continue;
        assert_true(peer_status_decode(bytes, length, &back));
        assert_memory_equal(back.registries, news.registries,
                            back.registry_count * sizeof(back.registries[0]));
        assert_memory_equal(back.probes, news.probes, back.probe_count * sizeof(back.probes[0]));
    }
}

/* Whatever settings allow fits into a frame; only while all goes to 31 nodes some probes wait. */
static void all_that_decides_has_room(void **unused)
{
    static const struct {
        size_t nodes, probes;
    } rows[] = {{1, PEER_STATUS_PROBES}, {31, 6}};

    (void)unused;
    for (size_t at = 0; at < ARRAY_SIZE(rows); at++) {
        const struct peer_status news = full(rows[at].nodes);
        struct peer_status back;
        uint8_t bytes[FRAME_BYTES];

        assert_true(
            peer_status_decode(bytes, peer_status_encode(&news, bytes, sizeof(bytes)), &back));
        assert_memory_equal(back.routers, news.routers, sizeof(news.routers));
        assert_memory_equal(back.registries, news.registries, sizeof(news.registries));
        assert_int_equal(back.probe_count, rows[at].probes);
    }
}

/* Item by item, with `grow` bytes more or fewer in each value, and tags nobody knows between. */
static size_t as_of_another_version(const uint8_t *bytes, size_t length, int grow, uint8_t *ret)
{
    size_t used = 2;

    memcpy(ret, bytes, 2);
    for (size_t at = 2; at < length;) {
        const size_t size = bytes[at + 1] | (size_t)bytes[at + 2] << 8;
        const size_t other = grow < 0 && size < (size_t)-grow ? 0 : size + (size_t)grow;

        memcpy(ret + used, (const uint8_t[]){200, 5, 0, 1, 2, 3, 4, 5}, 8);
        used += 8;
        ret[used++] = bytes[at];
        ret[used++] = (uint8_t)other;
        ret[used++] = (uint8_t)(other >> 8);
        memset(ret + used, 0, other);
        memcpy(ret + used, bytes + at + 3, MIN(other, size));
        used += other;
        at += 3 + size;
    }
    return used;
}

/* Fields at the end of each value, and items that this version does not have. */
static void a_newer_node_is_understood(void **unused)
{
    const struct peer_status news = full(1);
    struct peer_status back;
    uint8_t bytes[4096], newer[8192];

    (void)unused;
    const size_t length = peer_status_encode(&news, bytes, sizeof(bytes));
    const size_t more = as_of_another_version(bytes, length, 9, newer);
    assert_true(peer_status_decode(newer, more, &back));
    assert_memory_equal(&back, &news, sizeof(news));
}

/* An older one says less: what it does not say is nothing, and what it says is there. */
static void an_older_node_is_understood(void **unused)
{
    const struct peer_status news = full(1);
    struct peer_status back;
    uint8_t bytes[4096], older[8192];

    (void)unused;
    const size_t length = peer_status_encode(&news, bytes, sizeof(bytes));
    const size_t less = as_of_another_version(bytes, length, -4, older);
    assert_true(peer_status_decode(older, less, &back));
    assert_int_equal(back.registry_count, news.registry_count);
    assert_string_equal(back.registries[1].digest, news.registries[1].digest);
    assert_int_equal(back.probes[3].success_age_ns, PEER_STATUS_NEVER);
    assert_int_equal(back.probes[3].failure_age_ns, PEER_STATUS_NEVER); /* never said, so no age */
    assert_int_equal(back.probes[3].name_hash, news.probes[3].name_hash);
    /* No item at all but the head: a version that had nothing to say. */
    assert_true(peer_status_decode(bytes, 2, &back));
    assert_int_equal(back.registry_count + back.probe_count, 0);
}

static void what_is_cut_short_ends_there(void **unused)
{
    const struct peer_status news = full(1);
    struct peer_status back;
    uint8_t bytes[4096];

    (void)unused;
    const size_t length = peer_status_encode(&news, bytes, sizeof(bytes));
    for (size_t cut = 2; cut < length; cut++) {
        assert_true(peer_status_decode(bytes, cut, &back));
        assert_memory_equal(back.registries, news.registries,
                            back.registry_count * sizeof(back.registries[0]));
    }
    assert_false(peer_status_decode(bytes, 1, &back));
    assert_false(peer_status_decode((const uint8_t[]){48, 1, 0, 0}, 4, &back)); /* other bytes */
}

static void what_was_said_of_one_is_found(void **unused)
{
    struct peer_status news = full(1);

    (void)unused;
    news.probes[5].name_hash = peer_status_hash("cluster-read");
    assert_ptr_equal(peer_status_probe(&news, "cluster-read"), &news.probes[5]);
    assert_null(peer_status_probe(&news, "cluster"));
    news.registries[15].name_hash = peer_status_hash("mirror");
    assert_ptr_equal(peer_status_registry(&news, "mirror"), &news.registries[15]);
    assert_null(peer_status_registry(&news, "r"));
    assert_false(peer_status_digest_differs(&news.registries[1], "0000abcdef01"
                                                                 "2345"));
    assert_true(peer_status_digest_differs(&news.registries[1], "0000abcdef02"
                                                                "2345"));
    assert_false(peer_status_digest_differs(&news.registries[1], "")); /* not known here */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_of_it_arrives),
        cmocka_unit_test(what_has_no_room_is_left_out_from_the_end),
        cmocka_unit_test(all_that_decides_has_room),
        cmocka_unit_test(a_newer_node_is_understood),
        cmocka_unit_test(an_older_node_is_understood),
        cmocka_unit_test(what_is_cut_short_ends_there),
        cmocka_unit_test(what_was_said_of_one_is_found),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
