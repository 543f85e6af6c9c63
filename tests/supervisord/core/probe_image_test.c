/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests when a harbor probe fails because its image is missing. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "probes/health.h"
#include "probes/request.h"
#include "probes/verdict/verdict.h"
#include "supervisord/core/inputs/probe_image.h"
#include "tests/supervisord/replace.h"
#include "tests/supervisord/world_fixture.h"

static struct world_fixture fixture;
static struct probe_state *const probe = &fixture.probes.states[0];
static bool is_image_expected;

REPLACE(probe_set_update_image_expectation);
void __wrap_probe_set_update_image_expectation(struct probe_set *set, size_t probe_index,
                                               bool is_expected)
{
    assert_ptr_equal(&set->states[probe_index], probe);
    is_image_expected = is_expected;
}

static void receive_heartbeat(uint8_t presence, int64_t age_s)
{
    const struct peer_status status = {.probe_count = 1,
                                       .probes = {{.name_hash = peer_status_hash_name("harbor"),
                                                   .last_success_age_ns = age_s * NS_PER_S,
                                                   .image_presence = presence}}};
    uint8_t bytes[512];

    assert_true(peer_status_decode(bytes, peer_status_encode(&status, bytes, sizeof(bytes)),
                                   &fixture.peers[0].status));
    fixture.peers[0].status_received_at = fixture.now;
    probe_image_update_expectations(&fixture.world, fixture.now);
}

/* The attempts are one second apart. */
static void read_manifest(int status)
{
    const struct probe_reply reply = {.status = status, .has_content_digest = status == 200};
    const struct probe_http_observation http = {.token_requested = true};
    const struct probe_observation observation = {.params = &probe->params,
                                                  .step = PROBE_STEP_REGISTRY_READ,
                                                  .is_image_expected = is_image_expected,
                                                  .reply = &reply,
                                                  .http = &http};
    struct probe_verdict verdict;

    fixture.now = monotime_add(fixture.now, NS_PER_S);
    assert_true(probe_verdict_evaluate(&observation, &verdict));
    (void)probe_health_record_attempt(probe, &verdict, fixture.now, fixture.now);
}

static void begin(void)
{
    world_fixture_init_healthy(&fixture);
    probe->params = (struct probe_params){.name = "harbor",
                                          .type = PROBE_TYPE_HARBOR,
                                          .image_reference = "library/probe:latest",
                                          .rise = 2,
                                          .fall = 3};
    read_manifest(200);
    receive_heartbeat(PROBE_IMAGE_FOUND, 0);
}

static void test_fails_while_a_peer_keeps_reading_the_image(void **unused)
{
    (void)unused;
    begin();
    for (int second = 0; second < 8; second++) {
        read_manifest(404);
        receive_heartbeat(PROBE_IMAGE_FOUND, 1);
    }
    assert_int_equal(probe->health, PROBE_HEALTH_DOWN);
    read_manifest(200);
    read_manifest(200);
    assert_int_equal(probe->health, PROBE_HEALTH_UP);
}

static void test_a_deletion_fails_no_attempt_even_if_a_peer_reports_it_late(void **unused)
{
    (void)unused;
    begin();
    for (int second = 0; second < 20; second++) {
        read_manifest(404);
        assert_int_equal(probe->outcome, PROBE_OUTCOME_SUCCESS);
        receive_heartbeat(second < 10 ? PROBE_IMAGE_FOUND : PROBE_IMAGE_NOT_FOUND,
                          second < 10 ? second : 0);
    }
}

static enum probe_health miss_image_while_peer_reports(uint8_t presence)
{
    for (int second = 0; second < 8; second++) {
        read_manifest(404);
        receive_heartbeat(presence, 0);
    }
    return probe->health;
}

static void test_stays_down_until_a_peer_misses_the_image_too(void **unused)
{
    (void)unused;
    begin();
    assert_int_equal(miss_image_while_peer_reports(PROBE_IMAGE_FOUND), PROBE_HEALTH_DOWN);
    assert_int_equal(miss_image_while_peer_reports(PROBE_IMAGE_UNKNOWN), PROBE_HEALTH_DOWN);
    assert_int_equal(miss_image_while_peer_reports(PROBE_IMAGE_NOT_FOUND), PROBE_HEALTH_UP);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_stays_down_until_a_peer_misses_the_image_too),
        cmocka_unit_test(test_fails_while_a_peer_keeps_reading_the_image),
        cmocka_unit_test(test_a_deletion_fails_no_attempt_even_if_a_peer_reports_it_late),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
