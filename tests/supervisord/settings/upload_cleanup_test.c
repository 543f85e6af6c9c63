/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

#include "supervisord/settings/model/upload_cleanup.h"
#include "tests/supervisord/host_fixture.h"

#define LOCAL        "http://127.0.0.1:3900"
#define CREATED      "store = { kind = \"garage\"; consistent = true; managed_directory = \"/srv\"; };"
#define PURGING(age) "uploadpurging: {enabled: true, interval: 1h, dryrun: false, age: " age "}"
#define DISABLED     "uploadpurging: {enabled: false}"
#define NEVER        0

static uint32_t derive_abort_age_h(const char *endpoint, const char *maintenance, const char *keys)
{
    struct host_fixture fixture = {.dir = "/proc/self/fd"};
    const struct settings_host_ops host = host_fixture_settings(&fixture);
    const int yaml_fd = memfd_create("yaml", 0), settings_fd = memfd_create("settings", 0);
    struct settings *settings;
    char path[32];

    dprintf(
        yaml_fd,
        "version: 0.1\nhttp: {addr: ':5000'}\nstorage:\n  maintenance: {%s}\n"
        "  s3: {region: garage, regionendpoint: '%s', bucket: images, accesskey: a, secretkey: b}\n",
        maintenance, endpoint);
    dprintf(
        settings_fd,
        "nodes = ( { name = \"n1\"; address = \"10.0.0.11\"; } );\n"
        "virtual_routers = ( { vrid = 51; addresses = ( \"10.0.0.100\" ); } );\n"
        "registries = ( { config = \"/etc/docker/registry/%d\"; require_login = false; %s } );\n",
        yaml_fd, keys);
    snprintf(path, sizeof(path), "/proc/self/fd/%d", settings_fd);
    assert_int_equal(settings_read(path, &host, stderr, NULL, &settings), 0);
    const struct upload_cleanup_plan plan =
        upload_cleanup_select(&settings->registries[0].store.uploads, 1);
    settings_free(settings);
    close(yaml_fd);
    close(settings_fd);
    return plan.bucket_count > 0 ? upload_cleanup_get_abort_age_s(plan.buckets) / 3600 : NEVER;
}

static void test_age_is_a_day_beyond_the_purge_and_the_grace_period(void **state)
{
    (void)state;
    assert_int_equal(derive_abort_age_h(LOCAL, "", CREATED), 168 + 24);
    assert_int_equal(derive_abort_age_h(LOCAL, PURGING("10h1s"), CREATED), 11 + 24);
    assert_int_equal(derive_abort_age_h(LOCAL, PURGING("1s"), CREATED "gc = { grace = \"5h\"; };"),
                     5 + 24);
    assert_int_equal(derive_abort_age_h(LOCAL, PURGING("876000h"), CREATED), NEVER);
}

static void test_uploads_that_nothing_purges_stay(void **state)
{
    static const char dry_run[] = "uploadpurging: {interval: 1h, dryrun: true, age: 1h}";

    (void)state;
    assert_int_equal(derive_abort_age_h(LOCAL, DISABLED, CREATED), NEVER);
    assert_int_equal(derive_abort_age_h(LOCAL, dry_run, CREATED), NEVER);
    assert_int_equal(derive_abort_age_h(LOCAL, DISABLED, CREATED "gc = { every = \"24h\"; };"),
                     168 + 24);
}

static void test_other_storage_is_left_alone(void **state)
{
    (void)state;
    assert_int_equal(derive_abort_age_h(LOCAL, "", ""), NEVER);
    assert_int_equal(derive_abort_age_h("http://127.0.0.1:9000", "", CREATED), NEVER);
    assert_int_equal(derive_abort_age_h("http://10.0.0.50:3900", "", CREATED), NEVER);
}

static void test_shared_bucket_gets_the_longest_age(void **state)
{
    struct upload_cleanup_registry registries[] = {
        {"shared", true, true, 2 * NS_PER_HOUR},
        {"cache", true, true, 3 * NS_PER_HOUR},
        {"shared", true, true, 9 * NS_PER_HOUR},
    };
    struct upload_cleanup_plan plan = upload_cleanup_select(registries, 3);

    (void)state;
    assert_int_equal(plan.bucket_count, 2);
    assert_int_equal(plan.buckets[0].max_age_h, 9);
    assert_int_equal(plan.buckets[1].max_age_h, 3);
    registries[0].is_purged = false;
    plan = upload_cleanup_select(registries, 3);
    assert_int_equal(plan.bucket_count, 1);
    assert_string_equal(plan.buckets[0].name, "cache");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_age_is_a_day_beyond_the_purge_and_the_grace_period),
        cmocka_unit_test(test_uploads_that_nothing_purges_stay),
        cmocka_unit_test(test_other_storage_is_left_alone),
        cmocka_unit_test(test_shared_bucket_gets_the_longest_age),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
