/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the encoding of the peer status in heartbeats, including compatibility with older and newer
 * versions.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/cluster/peer_status.h"
#include "supervisord/policy/free_space.h"
#include "supervisord/policy/yield.h"

#define FRAME_BYTES 1024 /* Same as VRRP_PEER_STATUS_BLOB_BYTES. */
#define MS          INT64_C(1000000)

/*
 * Returns the largest status that the settings allow. Each virtual router is handed over to one of
 * `nodes` peers; with several peers, half of the handovers are forced.
 */
static struct peer_status make_largest_status(size_t nodes)
{
    struct peer_status status;

    memset(&status, 0, sizeof(status));
    status.sequence_number = 0x80706050;
    snprintf(status.version, sizeof(status.version), "1.22.333~beta4-5+deb12u6");
    status.operator_mode = 2;
    status.is_paused = true;
    status.settings_hash = 0x89abcdef;
    status.wall_clock_s = 0xfedcba98;
    for (size_t i = 0; i < PEER_STATUS_REGISTRIES_MAX; i++) {
        struct peer_status_registry *registry = &status.registries[status.registry_count++];
        registry->name_hash = (uint32_t)(0xe0000000 + i);
        snprintf(registry->digest, sizeof(registry->digest), "%012x", 0xabcdef00 + (unsigned)i);
        registry->state = 2;
        registry->flags = PEER_STATUS_REGISTRY_READY;
        registry->last_failure_age_ns = i == 0 ? PEER_STATUS_AGE_NEVER : (int64_t)i * MS;
    }
    for (size_t i = 0; i < PEER_STATUS_PROBES_MAX; i++)
        status.probes[status.probe_count++] = (struct peer_status_probe){
            (uint32_t)(0xf0000000 + i), 2, PEER_STATUS_AGE_NEVER, (int64_t)i * MS, 0, false};
    for (size_t vrid = 1; vrid < PEER_STATUS_VRID_COUNT; vrid++) {
        status.routers[vrid].flags =
            vrid % 2 || nodes == 1 ? PEER_STATUS_MAY_BECOME_ACTIVE : PEER_STATUS_HANDOVER_FORCED;
        status.routers[vrid].handover_target_hash = (uint32_t)(0xd0000000 + vrid % nodes);
    }
    status.advert_source_addresses[status.advert_source_count++] =
        (struct address){AF_INET, 32, {192, 0, 2, 11}};
    status.advert_source_addresses[status.advert_source_count++] =
        (struct address){AF_INET6, 128, {0xfe, 0x80, [15] = 11}};
    return status;
}

static void all_fields_round_trip(void **unused)
{
    struct peer_status status = make_largest_status(3), decoded;
    uint8_t bytes[4096];

    (void)unused;
    for (uint32_t i = 0; i < PEER_STATUS_LB_PORTS_MAX; i++)
        status.lb_ports[status.lb_port_count++] =
            (struct peer_status_lb_port){i,
                                         UINT64_MAX - i,
                                         UINT64_C(1) << 40,
                                         0xc0000000 + i,
                                         7,
                                         status.advert_source_addresses[i % 2],
                                         i % 3 == 0,
                                         i == 1,
                                         0xabcdef01,
                                         {0}};
    status.lb_ports[1].quality = (struct peer_status_lb_quality){
        900, 80, 7, 6, 9000, 599, 30, 1, 1, 2, {{0x11223344, 3, 0}, {5, 1, 1}}};
    status.probes[1].image_pull_error = 2;
    status.registries[3].space_level = FREE_SPACE_CRITICAL;
    status.registries[2].is_gc_postponed = true;
    status.registries[1].backup_success_s = 1800000000;
    status.registries[2].gc_success_s = 1800000001;
    status.registries[2].gc_completed_s = 1700000001;
    status.registries[1].followed_s = 1700000000;
    status.registries[1].is_frozen = true;
    status.registries[1].access.recent = (struct access_totals){UINT32_MAX, 2, 3, 4};
    status.registries[1].access.has_counts = true;
    status.registries[2].access.levels[ACCESS_ALARM_PUSHES_FAILING] = ACCESS_LEVEL_DEGRADED;
    status.access_note =
        (struct peer_status_access_note){0xe0000002, ACCESS_ALARM_PUSHES_FAILING, "fail"};
    status.registries[2].cannot_back_up = true;
    status.registries[2].certbot_failure_s = 1800000000;
    status.registries[1].mount = (struct nfs_policy_report){true, false, 0, false};
    status.registries[2].mount = (struct nfs_policy_report){false, true, 0x41, true};
    status.lb_ports_not_ready = true;
    status.has_push_tokens = true;
    status.supports_proxy = status.supports_node_proxy = true;
    status.disk = (struct peer_status_disk){UINT64_C(5) << 40, 0};
    status.replica = (struct peer_status_replica){.disk = 3,
                                                  .copies = 2,
                                                  .is_disrupted = true,
                                                  .is_test_overdue = true,
                                                  .catch_up_age_ms = UINT32_MAX,
                                                  .wait_age_ms = 70000,
                                                  .is_disk_exhausted = true,
                                                  .is_stale = true,
                                                  .is_scanning = true,
                                                  .scan_percent = 42,
                                                  .scan_age_ms = 80000,
                                                  .sequence = 90000};
    const size_t length = peer_status_encode(&status, bytes, sizeof(bytes));
    assert_true(peer_status_decode(bytes, length, &decoded));
    assert_memory_equal(&decoded, &status, sizeof(status));
}

/*
 * If the frame is too small, the items needed for decisions are encoded first, and no item is
 * encoded partially.
 */
static void small_buffer_drops_trailing_items(void **unused)
{
    const struct peer_status status = make_largest_status(1);
    struct peer_status decoded;
    uint8_t bytes[FRAME_BYTES + 1];

    (void)unused;
    for (size_t room = 0; room <= FRAME_BYTES; room++) {
        bytes[room] = 0xa5;
        const size_t length = peer_status_encode(&status, bytes, room);
        assert_true(length <= room && bytes[room] == 0xa5);
        if (length < 2)
            continue;
        assert_true(peer_status_decode(bytes, length, &decoded));
        assert_memory_equal(decoded.registries, status.registries,
                            decoded.registry_count * sizeof(decoded.registries[0]));
        assert_memory_equal(decoded.probes, status.probes,
                            decoded.probe_count * sizeof(decoded.probes[0]));
    }
}

/*
 * The largest status fits into a frame. Some probes are omitted only during handovers to 31
 * different nodes.
 */
static void essential_items_fit_into_frame(void **unused)
{
    static const struct {
        size_t nodes, probes;
    } rows[] = {{1, PEER_STATUS_PROBES_MAX}, {31, 6}};

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct peer_status status = make_largest_status(rows[i].nodes);
        struct peer_status decoded;
        uint8_t bytes[FRAME_BYTES];

        assert_true(
            peer_status_decode(bytes, peer_status_encode(&status, bytes, sizeof(bytes)), &decoded));
        assert_memory_equal(decoded.routers, status.routers, sizeof(status.routers));
        assert_memory_equal(decoded.registries, status.registries, sizeof(status.registries));
        assert_int_equal(decoded.probe_count, rows[i].probes);
    }
}

/*
 * Re-encodes a status as another version would: each value is `grow` bytes longer or shorter, with
 * unknown tags in between.
 */
static size_t reencode_as_other_version(const uint8_t *bytes, size_t length, int grow, uint8_t *ret)
{
    size_t used = 2;

    memcpy(ret, bytes, 2);
    for (size_t i = 2; i < length;) {
        const size_t size = bytes[i + 1] | (size_t)bytes[i + 2] << 8;
        const size_t new_size = grow < 0 && size < (size_t)-grow ? 0 : size + (size_t)grow;

        memcpy(ret + used, (const uint8_t[]){200, 5, 0, 1, 2, 3, 4, 5}, 8);
        used += 8;
        ret[used++] = bytes[i];
        ret[used++] = (uint8_t)new_size;
        ret[used++] = (uint8_t)(new_size >> 8);
        memset(ret + used, 0, new_size);
        memcpy(ret + used, bytes + i + 3, MIN(new_size, size));
        used += new_size;
        i += 3 + size;
    }
    return used;
}

/* A newer version appends fields to each value and adds unknown items. */
static void decodes_status_of_newer_version(void **unused)
{
    const struct peer_status status = make_largest_status(1);
    struct peer_status decoded;
    uint8_t bytes[4096], newer[8192];

    (void)unused;
    const size_t length = peer_status_encode(&status, bytes, sizeof(bytes));
    const size_t newer_length = reencode_as_other_version(bytes, length, 9, newer);
    assert_true(peer_status_decode(newer, newer_length, &decoded));
    assert_memory_equal(&decoded, &status, sizeof(status));
}

/* An older version sends fewer fields: the missing ones decode as unset, the others are kept. */
static void decodes_status_of_older_version(void **unused)
{
    const struct peer_status status = make_largest_status(1);
    struct peer_status decoded;
    uint8_t bytes[4096], older[8192];

    (void)unused;
    const size_t length = peer_status_encode(&status, bytes, sizeof(bytes));
    const size_t older_length = reencode_as_other_version(bytes, length, -4, older);
    assert_true(peer_status_decode(older, older_length, &decoded));
    assert_int_equal(decoded.registry_count, status.registry_count);
    assert_string_equal(decoded.registries[1].digest, status.registries[1].digest);
    assert_int_equal(decoded.probes[3].last_success_age_ns, PEER_STATUS_AGE_NEVER);
    /* Not sent, so there is no age. */
    assert_int_equal(decoded.probes[3].failure_streak_age_ns, PEER_STATUS_AGE_NEVER);
    assert_int_equal(decoded.probes[3].name_hash, status.probes[3].name_hash);
    /* A message with a header and no items is valid. */
    assert_true(peer_status_decode(bytes, 2, &decoded));
    assert_int_equal(decoded.registry_count + decoded.probe_count, 0);
}

static void truncated_status_keeps_complete_items(void **unused)
{
    const struct peer_status status = make_largest_status(1);
    struct peer_status decoded;
    uint8_t bytes[4096];

    (void)unused;
    const size_t length = peer_status_encode(&status, bytes, sizeof(bytes));
    for (size_t cut = 2; cut < length; cut++) {
        assert_true(peer_status_decode(bytes, cut, &decoded));
        assert_memory_equal(decoded.registries, status.registries,
                            decoded.registry_count * sizeof(decoded.registries[0]));
    }
    assert_false(peer_status_decode(bytes, 1, &decoded));
    /* Not a status message. */
    assert_false(peer_status_decode((const uint8_t[]){48, 1, 0, 0}, 4, &decoded));
}

static void finds_probe_and_registry_by_name(void **unused)
{
    struct peer_status status = make_largest_status(1);

    (void)unused;
    status.probes[5].name_hash = peer_status_hash_name("cluster-read");
    assert_ptr_equal(peer_status_probe(&status, "cluster-read"), &status.probes[5]);
    assert_null(peer_status_probe(&status, "cluster"));
    status.registries[15].name_hash = peer_status_hash_name("mirror");
    assert_ptr_equal(peer_status_registry(&status, "mirror"), &status.registries[15]);
    assert_null(peer_status_registry(&status, "r"));
    assert_false(peer_status_config_digest_differs(&status.registries[1], "0000abcdef01"
                                                                          "2345"));
    assert_true(peer_status_config_digest_differs(&status.registries[1], "0000abcdef02"
                                                                         "2345"));
    /* The local digest is unknown. */
    assert_false(peer_status_config_digest_differs(&status.registries[1], ""));
}

static void client_port_round_trips_and_later_state_is_unknown(void **unused)
{
    struct peer_status status = {
        .client_port_count = 1,
        .client_ports = {{7, {1, 2, 3, 4}, {YIELD_PORT_BLOCKED, YIELD_PORT_STATE_COUNT}}}};
    struct peer_status decoded;
    uint8_t bytes[FRAME_BYTES];
    const size_t length = peer_status_encode(&status, bytes, sizeof(bytes));

    (void)unused;
    assert_true(peer_status_decode(bytes, length, &decoded));
    status.client_ports[0].states[1] = YIELD_PORT_UNKNOWN;
    assert_int_equal(decoded.client_port_count, 1);
    assert_memory_equal(decoded.client_ports, status.client_ports, sizeof(status.client_ports));
}

/* Returns the offset of "text". The item's length (2 bytes) and the issue's ID (4) precede it. */
static size_t find_issue_text(const uint8_t *bytes, size_t length)
{
    return (size_t)((const uint8_t *)memmem(bytes, length, "text", strlen("text")) - bytes);
}

static void health_round_trips_and_long_text_is_cut(void **unused)
{
    static struct peer_status status = {
        .health = {PEER_STATUS_HEALTH_DOWN,
                   PEER_STATUS_STORAGE_HEALING,
                   PEER_STATUS_SPARE_NO_QUORUM,
                   true,
                   300,
                   2,
                   1,
                   {{7, "text", "a-1", 3, 4, 5, true, "name", "detail"}}}};
    struct peer_status decoded;
    uint8_t bytes[FRAME_BYTES];
    const size_t length = peer_status_encode(&status, bytes, sizeof(bytes));

    (void)unused;
    assert_true(peer_status_decode(bytes, length, &decoded));
    assert_memory_equal(&decoded.health, &status.health, sizeof(status.health));
    const size_t text_offset = find_issue_text(bytes, length);
    memset(bytes + text_offset, 'x', sizeof(bytes) - text_offset);
    bytes[text_offset - 4 - 1] = 2; /* The item length's high byte. */
    assert_true(peer_status_decode(bytes, length + 512, &decoded));
    assert_int_equal(strlen(decoded.health.issues[0].text), PEER_STATUS_ISSUE_TEXT_BYTES - 1);
    assert_string_equal(decoded.health.issues[0].code, "");
}

static void missing_or_malformed_health_code_is_empty(void **unused)
{
    static const char *const codes[] = {"a b", "a|b", "a\"", "a\033[2J", "a\xff", "A"};
    static struct peer_status status = {
        .health = {.issue_count = 1, .issues = {{.id = 7, .text = "text"}}}};
    struct peer_status decoded;
    uint8_t bytes[FRAME_BYTES];
    size_t length = peer_status_encode(&status, bytes, sizeof(bytes));
    const size_t text_offset = find_issue_text(bytes, length);

    (void)unused;
    /* An older release ends the item before the NUL. */
    length = text_offset + strlen("text");
    bytes[text_offset - 4 - 2] = (uint8_t)(4 + strlen("text"));
    assert_true(peer_status_decode(bytes, length, &decoded));
    assert_memory_equal(&decoded.health, &status.health, sizeof(status.health));
    for (size_t i = 0; i < sizeof(codes) / sizeof(*codes); i++) {
        snprintf(status.health.issues[0].code, PEER_STATUS_ISSUE_CODE_BYTES, "%s", codes[i]);
        length = peer_status_encode(&status, bytes, sizeof(bytes));
        assert_true(peer_status_decode(bytes, length, &decoded));
        assert_string_equal(decoded.health.issues[0].text, "text");
        assert_string_equal(decoded.health.issues[0].code, "");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_fields_round_trip),
        cmocka_unit_test(small_buffer_drops_trailing_items),
        cmocka_unit_test(essential_items_fit_into_frame),
        cmocka_unit_test(decodes_status_of_newer_version),
        cmocka_unit_test(decodes_status_of_older_version),
        cmocka_unit_test(truncated_status_keeps_complete_items),
        cmocka_unit_test(finds_probe_and_registry_by_name),
        cmocka_unit_test(client_port_round_trips_and_later_state_is_unknown),
        cmocka_unit_test(health_round_trips_and_long_text_is_cut),
        cmocka_unit_test(missing_or_malformed_health_code_is_empty),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
