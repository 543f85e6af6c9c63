/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that the fuzzer's seed corpus covers every reason to drop an authenticated frame. */
#include <glob.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "vrrp/protocol/heartbeat.h"

#define SEEDS "../fuzz/corpus/vrrp_peer_frame/*"

static enum vrrp_heartbeat_drop validate_seed(const char *path)
{
    const struct vrrp_heartbeat_local_state self = {1, 4711, 200 * NS_PER_MS, 100 * NS_PER_MS};
    struct vrrp_peer peer = {.process_instance_id = 2, .last_sequence = 7};
    struct vrrp_heartbeat frame;
    uint8_t bytes[VRRP_HEARTBEAT_RECEIVE_BYTES_MAX];
    bool reply;
    FILE *file = fopen(path, "re");

    assert_non_null(file);
    const size_t size = fread(bytes, 1, sizeof(bytes), file);
    assert_int_equal(fclose(file), 0);
    const enum vrrp_heartbeat_drop drop = vrrp_heartbeat_decode(bytes, size, &frame);
    return drop == VRRP_HEARTBEAT_ACCEPTED
               ? vrrp_heartbeat_validate(&peer, &frame, &self, (struct monotime){1}, &reply)
               : drop;
}

static void test_seeds_reach_every_reason(void **state)
{
    bool reasons[VRRP_HEARTBEAT_DROP_REASON_COUNT] = {
        /* These are detected before the frame is decrypted. */
        [VRRP_HEARTBEAT_UNKNOWN_SENDER] = true,
        [VRRP_HEARTBEAT_BAD_LENGTH] = true,
        [VRRP_HEARTBEAT_AUTH_FAILED] = true,
    };
    glob_t matches;

    (void)state;
    assert_int_equal(glob(SEEDS, 0, NULL, &matches), 0);
    for (size_t i = 0; i < matches.gl_pathc; i++)
        reasons[validate_seed(matches.gl_pathv[i])] = true;
    globfree(&matches);
    for (size_t i = 0; i < VRRP_HEARTBEAT_DROP_REASON_COUNT; i++)
        if (!reasons[i])
            fail_msg("no seed is judged %s",
                     vrrp_message_heartbeat_drop_name((enum vrrp_heartbeat_drop)i));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_seeds_reach_every_reason)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
