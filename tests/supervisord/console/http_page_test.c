/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/console/format/html.h"
#include "supervisord/console/http/page.h"
#include "tests/supervisord/world_fixture.h"

#define WALL_NS (INT64_C(1795361700) * NS_PER_S)

static struct world_fixture fixture;

static struct http_page_response request_page(const char *method, const char *path,
                                              const char *vrouter)
{
    const struct http_page_request request = {method, path, NULL, vrouter, false};
    struct http_page_response response =
        http_page_response(&fixture.world, &request, fixture.now, WALL_NS);

    assert_non_null(response.body);
    return response;
}

static void expect(const char *method, const char *path, unsigned status, const char *body)
{
    struct http_page_response response = request_page(method, path, NULL);

    print_message("%s %s\n", method, path);
    assert_int_equal(response.status, status);
    assert_string_equal(response.body, body);
    free(response.body);
}

static void expect_role(const char *path, const char *vrouter, unsigned status, const char *body)
{
    struct http_page_response response = request_page("GET", path, vrouter);

    print_message("%s?vrouter=%s\n", path, vrouter ? vrouter : "");
    assert_int_equal(response.status, status);
    assert_string_equal(response.body, body);
    free(response.body);
}

static void test_routes_by_method_and_path(void **state)
{
    static const char *const not_found_body =
        "page not found; the pages are /, /metrics, /api/v1/status, /active, /backup, "
        "/ready, /live and /health\n";
    const char *bad_method_body = "method not allowed; use GET or HEAD\n";

    (void)state;
    world_fixture_init(&fixture);
    expect("GET", "/live", 200, "live\n");
    expect("HEAD", "/live", 200, "live\n");
    expect("OPTIONS", "/live", 200, "live\n");
    expect("OPTIONS", "/metrics", 405, bad_method_body);
    expect("POST", "/metrics", 405, bad_method_body);
    expect("get", "/live", 405, bad_method_body);
    expect("", "/", 405, bad_method_body);
    expect("GET", "/nothing", 404, not_found_body);
    expect("GET", "", 404, not_found_body);
    expect("GET", "/live/", 404, not_found_body);
    expect("GET", "/../etc/passwd", 404, not_found_body);
}

static void test_rejects_request_with_body(void **state)
{
    const struct http_page_request request = {"POST", "/live", NULL, NULL, true};
    struct http_page_response response;

    (void)state;
    world_fixture_init(&fixture);
    response = http_page_response(&fixture.world, &request, fixture.now, WALL_NS);
    assert_int_equal(response.status, 413);
    free(response.body);
}

static void test_content_type_follows_path_and_accept(void **state)
{
    static const struct {
        const char *path, *accept, *type;
    } rows[] = {
        {"/", NULL, "text/html; charset=utf-8"},
        {"/api/v1/status", NULL, "application/json"},
        {"/metrics", NULL, "text/plain; version=0.0.4; charset=utf-8"},
        {"/metrics", "text/plain", "text/plain; version=0.0.4; charset=utf-8"},
        {"/metrics", "application/openmetrics-text;version=1.0.0;q=0.8,text/plain;q=0.5",
         "application/openmetrics-text; version=1.0.0; charset=utf-8"},
        {"/live", NULL, "text/plain; charset=utf-8"},
    };

    (void)state;
    world_fixture_init(&fixture);
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct http_page_request request = {"GET", rows[i].path, rows[i].accept, NULL, false};
        struct http_page_response response =
            http_page_response(&fixture.world, &request, fixture.now, WALL_NS);

        assert_int_equal(response.status, 200);
        assert_string_equal(response.content_type, rows[i].type);
        free(response.body);
    }
}

/* In the fixture "registry" is Active and "storage" is Backup. */
static void test_active_and_backup_reflect_vrrp_state(void **state)
{
    (void)state;
    world_fixture_init(&fixture);
    expect_role("/active", NULL, 200, "active\n");
    expect_role("/backup", NULL, 503, "not backup\n");
    expect_role("/active", "registry", 200, "active\n");
    expect_role("/active", "storage", 503, "not active\n");
    expect_role("/backup", "storage", 200, "backup\n");
    expect_role("/backup", "registry", 503, "not backup\n");
    expect_role("/active", "other", 404, "unknown virtual router\n");
    fixture.routers[0].status.state = VRRP_BACKUP;
    expect_role("/active", NULL, 503, "not active\n");
    expect_role("/backup", NULL, 200, "backup\n");
    fixture.routers[0].has_vrrp_status = fixture.routers[1].has_vrrp_status = false;
    expect_role("/active", NULL, 503, "not active\n");
    expect_role("/backup", NULL, 503, "not backup\n");
}

static void test_ready_and_health_status_codes(void **state)
{
    struct http_page_response response;

    (void)state;
    world_fixture_init(&fixture);
    expect("GET", "/ready", 200, "ready\n");
    fixture.routers[1].has_vrrp_status = false;
    expect("GET", "/ready", 503, "not ready\n");
    world_fixture_init(&fixture);
    fixture.world.processes[WORLD_PROCESS_NET].is_connected = false;
    expect("GET", "/ready", 503, "not ready\n");
    expect("GET", "/live", 200, "live\n");
    response = request_page("GET", "/health", NULL);
    assert_int_equal(response.status, 503);
    assert_non_null(strstr(response.body, "down: regha-net has been unavailable"));
    free(response.body);
    world_fixture_init(&fixture);
    response = request_page("GET", "/health", NULL);
    assert_int_equal(response.status, 200);
    assert_non_null(strstr(response.body, "degraded: "));
    free(response.body);
}

static size_t count_pages_with(const char *text)
{
    static const char *const paths[] = {"/", "/health", "/api/v1/status", "/metrics"};
    size_t count = 0;

    for (size_t i = 0; i < ARRAY_SIZE(paths); i++) {
        struct http_page_response response = request_page("GET", paths[i], NULL);

        count += strstr(response.body, text) != NULL;
        free(response.body);
    }
    return count;
}

static void test_shows_names_only_on_request(void **state)
{
    static const char *const names[] = {"alice", "secret/tag", "secret/backup", "secret/large",
                                        "secret/expired"};
    struct world_registry *registry = &fixture.registries[0];

    (void)state;
    world_fixture_init_healthy(&fixture);
    world_fixture_add_client_errors(&fixture, 500, "alice");
    registry->gc.broken_tags =
        (struct gc_broken_tags){true, 1, "secret/tag:1", "secret/tag@sha256:0a"};
    registry->gc.largest_repositories[0] = (struct gc_repository_usage){.name = "secret/large"};
    registry->gc.largest_repository_count = 1;
    registry->backup_failure = (struct err){"cannot read secret/backup"};
    (void)world_event_add(&fixture.world,
                          &(struct world_event){.kind = WORLD_EVENT_GC,
                                                .to_state = "failed",
                                                .text = "secret/expired:1 would be removed"});
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
        assert_int_equal(count_pages_with(names[i]), 0);
    assert_int_equal(count_pages_with("status 500 from the registry"), 3);

    fixture.settings.metrics.shows_names = true;
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
        assert_int_not_equal(count_pages_with(names[i]), 0);
}

static void test_status_page_matches_golden_file(void **state)
{
    struct http_page_response response;

    (void)state;
    world_fixture_init(&fixture);
    world_fixture_report_healthy_nodes(&fixture);
    world_fixture_set_vip_probe(&fixture, 0, PROBE_HEALTH_DOWN);
    world_fixture_set_vip_probe(&fixture, 3, PROBE_HEALTH_UP);
    response = request_page("GET", "/", NULL);
    assert_int_equal(response.status, 200);
    golden_check("page.html", response.body);
    free(response.body);
    world_fixture_init_healthy(&fixture);
    world_fixture_report_healthy_nodes(&fixture);
    fixture.registries[0].gc.cluster_success_wall_ns = WALL_NS - 200 * NS_PER_MINUTE;
    fixture.registries[0].backup.success_wall_ns = WALL_NS - 14 * NS_PER_HOUR;
    fixture.probes.states[3].certificate_expiry_s = (WALL_NS + 7200 * NS_PER_HOUR) / NS_PER_S;
    response = request_page("GET", "/", NULL);
    golden_check("page_well.html", response.body);
    free(response.body);
    fixture.probes.states[3].certificate_expiry_s = 1;
    response = request_page("GET", "/", NULL);
    assert_non_null(strstr(response.body, ">expired</dd>"));
    free(response.body);
    response = request_page("GET", "/status.js", NULL);
    golden_check("status.js", response.body);
    free(response.body);
}

/* Untrusted strings (probe responses, names) must appear as text, never as markup. */
static void test_escapes_html(void **state)
{
    static const char evil[] = "<script>alert('1')</script>&\"";
    struct http_page_response response;
    char text[256];
    FILE *out = fmemopen(text, sizeof(text), "w");

    (void)state;
    html_write_escaped(evil, out);
    fclose(out);
    assert_string_equal(text, "&lt;script&gt;alert(&#39;1&#39;)&lt;/script&gt;&amp;&quot;");
    world_fixture_init(&fixture);
    snprintf(fixture.probes.states[1].text, PROBE_RESULT_TEXT_BYTES, "%s", evil);
    snprintf(fixture.nodes[1].name, SETTINGS_NAME_BYTES, "%s", evil);
    snprintf(fixture.settings.cluster.name, SETTINGS_NAME_BYTES, "%s", evil);
    snprintf(fixture.events[0].text, sizeof(fixture.events[0].text), "%s", evil);
    snprintf(fixture.registries[0].run_decision_reason,
             sizeof(fixture.registries[0].run_decision_reason), "%s", evil);
    world_fixture_report_healthy_nodes(&fixture);
    world_fixture_add_peer_issue(&fixture, 0, 7, evil);
    snprintf(fixture.peers[0].version, sizeof(fixture.peers[0].version), "%s", evil);
    response = request_page("GET", "/", NULL);
    assert_null(strstr(response.body, "<script>"));
    assert_non_null(strstr(response.body, "&lt;script&gt;"));
    free(response.body);
}

static void expect_service(const char *pulls, const char *pushes)
{
    struct http_page_response response = request_page("GET", "/", NULL);

    assert_non_null(strstr(response.body, pulls));
    assert_non_null(strstr(response.body, pushes));
    free(response.body);
}

static void test_status_page_shows_whether_pulls_and_pushes_work(void **state)
{
    struct probe_state *probe = &fixture.probes.states[2];

    (void)state;
    world_fixture_init_healthy(&fixture);
    expect_service("Pulls work", "Pushes work");
    fixture.registries[0].status.readonly = true;
    expect_service("Pulls work", "Pushes are refused");
    strcpy(probe->params.bucket.write_key, "probe");
    probe->health = PROBE_HEALTH_DOWN;
    expect_service("Pulls work", "Pushes fail");
    fixture.registries[0].settings.is_pull_through_cache = true;
    expect_service("Pulls may fail", "");
    fixture.registries[0].settings.is_pull_through_cache = false;
    fixture.registries[0].check.pull.state = CHECK_VERDICT_OUT_OF_REACH;
    expect_service("Pulls are not verified", "Pushes fail");
    fixture.registries[0].check.pull.state = CHECK_VERDICT_FAILS;
    expect_service("Pulls fail", "Pushes fail");

    world_fixture_init_healthy(&fixture);
    fixture.world.requirements = (struct peer_status_requirements){.gap_count = 1};
    expect_service("Pulls work", "The cluster is healthy");
    fixture.world.requirements.blocking_gaps = 1;
    expect_service("Pulls fail", "The cluster is degraded");

    world_fixture_init_healthy(&fixture);
    world_fixture_set_vip_probe(&fixture, 0, PROBE_HEALTH_DOWN);
    expect_service("Pulls fail", "Pushes fail");
    world_fixture_set_vip_probe(&fixture, 2, PROBE_HEALTH_UP);
    expect_service("Pulls may fail", "Pushes may fail");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_routes_by_method_and_path),
        cmocka_unit_test(test_rejects_request_with_body),
        cmocka_unit_test(test_content_type_follows_path_and_accept),
        cmocka_unit_test(test_active_and_backup_reflect_vrrp_state),
        cmocka_unit_test(test_ready_and_health_status_codes),
        cmocka_unit_test(test_shows_names_only_on_request),
        cmocka_unit_test(test_status_page_matches_golden_file),
        cmocka_unit_test(test_status_page_shows_whether_pulls_and_pushes_work),
        cmocka_unit_test(test_escapes_html),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
