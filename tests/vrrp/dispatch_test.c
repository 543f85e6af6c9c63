/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that every dropped packet is counted in the right counter and logged, with a rate limit. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "tests/vrrp/packets.h"
#include "vrrp/dispatch.h"
#include "vrrp/group.h"

#define LOG_BYTES 65536

static const struct monotime start = {1000 * NS_PER_S};

struct fixture {
    struct vrrp_process_context shared;
    struct vrrp_dispatcher *dispatch;
    struct vrrp_router *router;
    struct vrrp_group *group;
    FILE *log; /* stderr is redirected to this file during the test. */
    off_t log_offset;
    int stderr_fd;
    char dir[32];
};

static int setup(void **state)
{
    static struct vrrp_socket_batch batch;
    struct fixture *fixture = calloc(1, sizeof(*fixture));
    struct vrrp_desired_state desired_state;
    struct err err;

    memset(&desired_state, 0, sizeof(desired_state));
    desired_state.params = packets_params();
    desired_state.priority = desired_state.params.priority;
    memcpy(fixture->dir, "/tmp/vrrp-dispatch-XXXXXX", 26);
    assert_non_null(mkdtemp(fixture->dir));
    assert_int_equal(loop_new(NS_PER_S, &fixture->shared.loop, &err), 0);
    fixture->shared.state_dir = fixture->dir;
    fixture->log = tmpfile();
    fixture->stderr_fd = dup(STDERR_FILENO);
    assert_non_null(fixture->log);
    dup2(fileno(fixture->log), STDERR_FILENO);
    log_open("test", LOG_LEVEL_DEBUG);
    fixture->dispatch = vrrp_dispatch_new(&fixture->shared, &batch, desired_state.params.interface);
    fixture->router = vrrp_router_new(&fixture->shared, &desired_state);
    fixture->group = vrrp_group_new(&fixture->shared, monotime_now());
    vrrp_group_add_router(fixture->group, fixture->router, monotime_now());
    vrrp_dispatch_register_router(fixture->dispatch, &desired_state.params, fixture->router);
    *state = fixture;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *fixture = *state;

    dup2(fixture->stderr_fd, STDERR_FILENO);
    close(fixture->stderr_fd);
    fclose(fixture->log);
    vrrp_router_free(fixture->router, true);
    vrrp_group_free(fixture->group);
    vrrp_dispatch_free(fixture->dispatch);
    loop_free(fixture->shared.loop);
    rmdir(fixture->dir);
    free(fixture);
    return 0;
}

static enum vrrp_drop_reason dispatch_bytes(struct fixture *fixture, const uint8_t *bytes,
                                            size_t length, struct monotime now)
{
    struct vrrp_datagram datagram = {.bytes = NULL};

    /* Leaves `datagram` unchanged if the IP header is invalid. */
    (void)vrrp_packet_strip_ipv4_header(bytes, length, &datagram);
    datagram.received_at = now;
    return vrrp_dispatch_packet(fixture->dispatch, &datagram, now);
}

static enum vrrp_drop_reason dispatch_row(struct fixture *fixture, const struct packets_row *row,
                                          struct monotime now)
{
    uint8_t bytes[PACKETS_BYTES];
    const size_t length = packets_build(row, bytes);

    return dispatch_bytes(fixture, bytes, length, now);
}

/* Returns what was logged since the last call. */
static const char *read_new_log(struct fixture *fixture)
{
    static char text[LOG_BYTES];
    const ssize_t used = pread(fileno(fixture->log), text, sizeof(text) - 1, fixture->log_offset);

    assert_true(used >= 0);
    fixture->log_offset += used;
    text[used] = '\0';
    return text;
}

static size_t count_occurrences(const char *text, const char *needle)
{
    size_t found = 0;

    for (; (text = strstr(text, needle)); text += strlen(needle))
        found++;
    return found;
}

static uint64_t sum_drops(const uint64_t *discarded)
{
    uint64_t total = 0;

    for (size_t i = 0; i < VRRP_DROP_REASON_COUNT; i++)
        total += discarded[i];
    return total;
}

/* True for drop reasons that cannot be attributed to a virtual router. */
static bool is_stray(enum vrrp_drop_reason drop)
{
    return drop <= VRRP_DROP_UNKNOWN_VRID;
}

static void test_every_reason_is_counted_and_logged(void **state)
{
    struct fixture *fixture = *state;
    bool seen[VRRP_DROP_REASON_COUNT] = {false};
    char label[64];

    for (size_t i = 0; i < PACKETS_ROWS; i++) {
        const struct packets_row *row = &packets_rows[i];
        const uint64_t stray_drops = sum_drops(fixture->dispatch->unmatched_counters.discarded);
        const uint64_t router_drops = sum_drops(fixture->router->counters.discarded);
        const uint64_t received = fixture->router->counters.adverts_received;

        memset(&fixture->dispatch->discard_log, 0, sizeof(fixture->dispatch->discard_log));
        (void)read_new_log(fixture);
        assert_int_equal(dispatch_row(fixture, row, start), row->expected);
        snprintf(label, sizeof(label), "reason=%s ", vrrp_message_drop_name(row->expected));
        const char *text = read_new_log(fixture);
        if (row->expected == VRRP_ACCEPTED) {
            assert_int_equal(count_occurrences(text, "packet discarded"), 0);
            assert_int_equal(fixture->router->counters.adverts_received, received + 1);
            continue;
        }
        seen[row->expected] = true;
        if (count_occurrences(text, label) != 1)
            fail_msg("%s: no line with %s", row->description, label);
        assert_int_equal(sum_drops(fixture->dispatch->unmatched_counters.discarded),
                         stray_drops + is_stray(row->expected));
        assert_int_equal(sum_drops(fixture->router->counters.discarded),
                         router_drops + !is_stray(row->expected));
    }
    for (size_t i = VRRP_ACCEPTED + 1; i < VRRP_DROP_REASON_COUNT; i++) {
        const uint64_t *counters = is_stray((enum vrrp_drop_reason)i)
                                       ? fixture->dispatch->unmatched_counters.discarded
                                       : fixture->router->counters.discarded;
        if (!packets_has_no_row((enum vrrp_drop_reason)i) && (!seen[i] || counters[i] == 0))
            fail_msg("%s is not counted", vrrp_message_drop_name((enum vrrp_drop_reason)i));
    }
}

static void test_drop_logging_is_rate_limited(void **state)
{
    struct fixture *fixture = *state;
    static const struct packets_row ttl = {"", PACKETS_GOOD, "8:40", 0, false, VRRP_DROP_BAD_TTL};

    for (int i = 0; i < 1000; i++)
        dispatch_row(fixture, &ttl, monotime_add(start, i * NS_PER_MS));
    assert_int_equal(count_occurrences(read_new_log(fixture), "packet discarded"), 1);
    dispatch_row(fixture, &ttl, monotime_add(start, 40 * NS_PER_S));
    assert_int_equal(count_occurrences(read_new_log(fixture), "suppressed=999"), 1);
    assert_int_equal(fixture->dispatch->unmatched_counters.discarded[VRRP_DROP_BAD_TTL], 1001);
}

/* A foreign virtual router is logged once at info level, then only at debug level. */
static void test_foreign_vrid_is_logged_once(void **state)
{
    struct fixture *fixture = *state;
    static const struct packets_row foreign = {"", PACKETS_GOOD, "21:02",
                                               0,  true,         VRRP_DROP_UNKNOWN_VRID};

    dispatch_row(fixture, &foreign, start);
    assert_int_equal(count_occurrences(read_new_log(fixture), "info test: VRRP packet discarded"),
                     1);
    dispatch_row(fixture, &foreign, monotime_add(start, 40 * NS_PER_S));
    assert_int_equal(count_occurrences(read_new_log(fixture), "debug test: VRRP packet discarded"),
                     1);
}

/* Spoofed source addresses produce no more log lines than the source table has entries. */
static void test_spoofed_sources_cannot_flood_log(void **state)
{
    struct fixture *fixture = *state;
    static const struct packets_row stray = {"", PACKETS_GOOD, "12:0a",
                                             0,  true,         VRRP_DROP_UNKNOWN_SOURCE};
    uint8_t bytes[PACKETS_BYTES];
    const size_t length = packets_build(&stray, bytes);

    for (int i = 0; i < 1000; i++) {
        bytes[14] = (uint8_t)(i >> 8);
        bytes[15] = (uint8_t)i;
        packets_put_checksum(bytes, length);
        assert_int_equal(dispatch_bytes(fixture, bytes, length, start), VRRP_DROP_UNKNOWN_SOURCE);
    }
    assert_int_equal(count_occurrences(read_new_log(fixture), "packet discarded"),
                     VRRP_DISCARD_LOG_SLOTS);
}

static void test_mismatches_are_counted_and_logged_once(void **state)
{
    struct fixture *fixture = *state;
    static const struct packets_row rows[] = {
        {"a different advertisement interval", PACKETS_GOOD, "25:32", 0, true, VRRP_ACCEPTED},
        {"a different list of VIPs", PACKETS_GOOD, "31:07", 0, true, VRRP_ACCEPTED},
        {"without the pseudo-header", PACKETS_GOOD, "26:a8 27:97", 0, false, VRRP_ACCEPTED},
    };
    const struct vrrp_counters *counters = &fixture->router->counters;

    for (size_t i = 0; i < 3; i++) {
        dispatch_row(fixture, &rows[i], start);
        dispatch_row(fixture, &rows[i], start);
        assert_int_equal(count_occurrences(read_new_log(fixture), rows[i].description), 1);
    }
    assert_int_equal(counters->interval_mismatches, 2);
    assert_int_equal(counters->address_mismatches, 2);
    assert_int_equal(counters->rfc9568_checksum_count, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_every_reason_is_counted_and_logged, setup, teardown),
        cmocka_unit_test_setup_teardown(test_drop_logging_is_rate_limited, setup, teardown),
        cmocka_unit_test_setup_teardown(test_foreign_vrid_is_logged_once, setup, teardown),
        cmocka_unit_test_setup_teardown(test_spoofed_sources_cannot_flood_log, setup, teardown),
        cmocka_unit_test_setup_teardown(test_mismatches_are_counted_and_logged_once, setup,
                                        teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
