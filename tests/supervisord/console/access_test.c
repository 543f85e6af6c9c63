/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What health, the status page and the metrics show of real clients, here and on other nodes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "supervisord/console/health/access.h"
#include "supervisord/console/health/health.h"
#include "supervisord/console/health/screen.h"
#include "supervisord/console/http/status_page.h"
#include "supervisord/console/metrics.h"
#include "tests/supervisord/world_fixture.h"

enum view { HEALTH, SCREEN, PAGE, METRICS };

static struct world_fixture fixture;
static struct world_registry *const registry = &fixture.registries[0];
static char shown[1 << 18];

static int init_cluster(void **state)
{
    (void)state;
    world_fixture_init_healthy(&fixture);
    world_fixture_report_healthy_nodes(&fixture);
    snprintf(fixture.settings.cluster.key_file, sizeof(fixture.settings.cluster.key_file), "key");
    registry->check.pull.state = registry->check.upload.state = CHECK_VERDICT_WORKS;
    return 0;
}

static bool shows(enum view view, const char *text)
{
    const struct metrics_input input = {.world = &fixture.world, .now = fixture.now};
    FILE *out = fmemopen(shown, sizeof(shown), "w");

    shown[0] = '\0';
    if (view == HEALTH)
        (void)health_write_issues(&fixture.world, fixture.now, out);
    else if (view == SCREEN)
        health_screen_write(&fixture.world, fixture.now, (struct health_screen_size){120, 40}, out);
    else if (view == PAGE)
        assert_int_equal(
            status_page_write(&(struct show_request){.world = &fixture.world, .now = fixture.now},
                              0, out),
            0);
    else
        assert_int_equal(metrics_write(&input, false, out), 0);
    fclose(out);
    return strstr(shown, text);
}

static int get_exit_status(void)
{
    return health_write_issues(&fixture.world, fixture.now, NULL);
}

static void test_note_names_the_step_the_status_the_sender_and_an_example(void **state)
{
    (void)state;
    world_fixture_add_client_errors(&fixture, 500, "alice");
    assert_true(shows(HEALTH, "note: clients' pushes fail (manifest: status 500 from the registry, "
                              "4 times in 45 s); latest: team/app:v1 by alice from 192.0.2.7: "
                              "the reason [clients-failing]; look at: journalctl -t "
                              "regha-registry-registry,"));
    assert_int_equal(get_exit_status(), HEALTH_NOTICE);
    assert_true(shows(SCREEN, "Pulls work. Pushes pass the check, but fail for clients."));
    assert_true(shows(PAGE, "class=\"fair\">Pushes pass the check, but fail for clients"));
    world_fixture_add_client_errors(&fixture, 500, "bob");
    assert_int_equal(get_exit_status(), HEALTH_DEGRADED);
}

static void test_text_of_a_client_stays_text(void **state)
{
    (void)state;
    world_fixture_add_client_errors(&fixture, 403, "<i>\033[2J%s");
    assert_true(shows(HEALTH, "by <i>?[2J%s from"));
    assert_true(shows(PAGE, "by &lt;i&gt;?[2J%s from"));
    assert_false(shows(METRICS, "<i>") || shows(METRICS, "team/app") ||
                 shows(METRICS, "192.0.2.7"));
}

/* Moves this node's results to n1, through a heartbeat. */
static void move_results_to_peer(void)
{
    struct peer_status status = fixture.peers[0].status;
    uint8_t bytes[VRRP_PEER_STATUS_BLOB_BYTES];

    status.registry_count = 1;
    status.registries[0].name_hash = peer_status_hash_name("registry");
    status.registries[0].access = registry->access.summary;
    health_access_summarize(&fixture.world, fixture.now, &status.access_note);
    assert_true(peer_status_decode(bytes, peer_status_encode(&status, bytes, sizeof(bytes)),
                                   &fixture.peers[0].status));
    memset(&registry->access, 0, sizeof(registry->access));
}

static void test_note_of_a_peer_is_shown_but_not_counted(void **state)
{
    (void)state;
    world_fixture_add_client_errors(&fixture, 403, "alice");
    move_results_to_peer();
    assert_true(
        shows(HEALTH, "note: n1 reports: clients' pushes are refused (manifest: status 403"));
    assert_non_null(strstr(shown, "the reason [clients-refused]"));
    assert_int_equal(get_exit_status(), HEALTH_NOTICE);
    assert_true(shows(PAGE, "Pushes pass the check, but clients are refused"));
    assert_true(shows(PAGE, "<dt>Refusals</dt><dd class=\"fair\">4<"));
    assert_true(shows(METRICS, "regha_health_issues{code=\"clients-refused\"} 0"));
    fixture.peers[0].status.access_note.text[0] = '\0'; /* A full heartbeat has no room for it. */
    assert_true(shows(HEALTH, "n1 reports: clients' pushes are refused [clients-refused]"));
    world_fixture_add_client_errors(&fixture, 403, "bob");
    assert_true(shows(HEALTH, "by bob") && !shows(HEALTH, "n1 reports"));
    assert_true(shows(PAGE, "<dt>Refusals</dt><dd class=\"fair\">8<"));
}

static void test_figures_of_another_program_are_absent(void **state)
{
    (void)state;
    registry->settings.has_node_proxy = true;
    registry->access.reported_at = fixture.now;
    assert_true(shows(METRICS, "source=\"registry\"") &&
                shows(METRICS, "regha_client_bytes_total{"));
    fixture.now = monotime_add(fixture.now, 20 * NS_PER_S);
    assert_false(shows(METRICS, "source=\"registry\"") ||
                 shows(METRICS, "regha_client_bytes_total{"));
    assert_false(shows(METRICS, "regha_client_request_duration_seconds_count"));
    assert_true(shows(METRICS, "source=\"proxy\""));
    registry->status.pid = 0; /* A standby node keeps what its registry has counted. */
    assert_true(shows(METRICS, "source=\"registry\""));
    memset(&registry->access, 0, sizeof(registry->access));
    assert_false(shows(METRICS, "source=\"registry\"") || shows(PAGE, "<dt>Pulls"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_note_names_the_step_the_status_the_sender_and_an_example,
                               init_cluster),
        cmocka_unit_test_setup(test_text_of_a_client_stays_text, init_cluster),
        cmocka_unit_test_setup(test_note_of_a_peer_is_shown_but_not_counted, init_cluster),
        cmocka_unit_test_setup(test_figures_of_another_program_are_absent, init_cluster),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
