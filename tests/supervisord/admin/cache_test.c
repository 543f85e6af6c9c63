/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the decisions about pull-through caches: space, eviction, storage and the upstream. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

#include "supervisord/policy/cache/cache.h"
#include "supervisord/tools/admin/cache/challenge.h"
#include "supervisord/tools/admin/cache/place.h"
#include "supervisord/tools/gc/eviction/lru.h"

static enum free_space_level evaluate(uint64_t free_mib, enum free_space_level previous)
{
    const struct free_space_limits limits = {1000, 10, 0};
    const struct probe_disk_usage usage = {.bytes = {free_mib << 20, UINT64_C(1) << 40}};
    const struct free_space_verdict disk = free_space_evaluate_disk(&limits, &usage, FREE_SPACE_OK);

    assert_int_equal(disk.level, FREE_SPACE_LOW);
    return cache_evaluate_disk(&disk, previous);
}

static void test_cache_gives_way_while_pushes_are_accepted(void **state)
{
    (void)state;
    assert_int_equal(evaluate(2000, FREE_SPACE_OK), FREE_SPACE_OK);
    assert_int_equal(evaluate(1999, FREE_SPACE_OK), FREE_SPACE_LOW);
    assert_int_equal(evaluate(1500, FREE_SPACE_LOW), FREE_SPACE_LOW);
    assert_int_equal(evaluate(1499, FREE_SPACE_LOW), FREE_SPACE_FULL);
    assert_int_equal(evaluate(1749, FREE_SPACE_FULL), FREE_SPACE_FULL);
    assert_int_equal(evaluate(1750, FREE_SPACE_FULL), FREE_SPACE_LOW);
}

static void test_only_a_full_disk_shrinks_a_cache_without_upstream(void **state)
{
    (void)state;
    assert_int_equal(cache_get_target_bytes(cache_choose_trim(FREE_SPACE_OK, false), 100, 100),
                     100);
    assert_int_equal(cache_get_target_bytes(cache_choose_trim(FREE_SPACE_OK, false), 101, 100), 90);
    assert_int_equal(cache_get_target_bytes(cache_choose_trim(FREE_SPACE_OK, true), 300, 100), 300);
    assert_int_equal(cache_get_target_bytes(cache_choose_trim(FREE_SPACE_LOW, true), 60, 100), 30);
}

static void test_failing_cache_restarts_at_intervals(void **state)
{
    struct monotime since = {0};

    (void)state;
    assert_false(cache_is_restart_due(&since, true, (struct monotime){NS_PER_S}));
    assert_true(cache_is_restart_due(&since, true, (struct monotime){31 * NS_PER_S}));
    assert_false(cache_is_restart_due(&since, true, (struct monotime){32 * NS_PER_S}));
    assert_false(cache_is_restart_due(&since, false, (struct monotime){99 * NS_PER_S}));
    assert_false(cache_is_restart_due(&since, true, (struct monotime){100 * NS_PER_S}));
}

enum { ORPHAN, BASE, TAGGED, UNTAGGED, BLOB_COUNT };

/* Both manifests use BASE, and the older one has a recent tag. Returns one bit for each selected blob. */
static unsigned select_blobs(uint64_t target_bytes, int64_t spare_after_ns)
{
    struct gc_blob *blobs[BLOB_COUNT];
    struct gc_tag tag = {.written_ns = 9};
    struct gc_blob_graph graph = {.tags = &tag};
    unsigned selected = 0;

    for (int i = 0; i < BLOB_COUNT; i++) {
        blobs[i] = test_malloc(sizeof(*blobs[i]));
        *blobs[i] = (struct gc_blob){.next = graph.blobs,
                                     .size_bytes = 10,
                                     .written_ns = 1 + i,
                                     .has_stored_data = true,
                                     .is_manifest = i >= TAGGED};
        graph.blobs = blobs[i];
    }
    struct gc_reference layer = {.blob = blobs[BASE], .kind = STORE_REFERENCE_BLOB};
    blobs[TAGGED]->references = blobs[UNTAGGED]->references = &layer;
    tag.target = blobs[TAGGED];
    gc_lru_select(&graph, target_bytes, spare_after_ns);
    for (int i = 0; i < BLOB_COUNT; i++) {
        selected |= (unsigned)blobs[i]->is_garbage << i;
        test_free(blobs[i]);
    }
    return selected;
}

static void test_eviction_keeps_recent_images_whole(void **state)
{
    (void)state;
    assert_int_equal(select_blobs(40, 100), 0);
    assert_int_equal(select_blobs(30, 100), 1 << ORPHAN);
    assert_int_equal(select_blobs(20, 100), 1 << ORPHAN | 1 << UNTAGGED);
    assert_int_equal(select_blobs(19, 100), (1 << BLOB_COUNT) - 1);
    assert_int_equal(select_blobs(0, 8), 1 << ORPHAN | 1 << UNTAGGED);
}

static bool overlaps(const char *bucket, const char *root)
{
    const struct registry_storage first = {REGISTRY_STORAGE_S3,
                                           .s3 = {.bucket = "images", .root_directory = "/a"}};
    struct registry_storage cache = {.driver = REGISTRY_STORAGE_S3};

    snprintf(cache.s3.bucket, sizeof(cache.s3.bucket), "%s", bucket);
    snprintf(cache.s3.root_directory, sizeof(cache.s3.root_directory), "%s", root);
    return admin_cache_place_overlaps(&first, &cache);
}

static void test_overlap_compares_the_trees(void **state)
{
    (void)state;
    assert_true(overlaps("images", "a//"));
    assert_true(overlaps("images", "/a/docker/registry/v2/repositories"));
    assert_false(overlaps("images", "/a/regha-cache-hub"));
    assert_false(overlaps("images2", "/a"));
}

static void test_challenge_names_the_token_server(void **state)
{
    const char line[] =
        "Www-Authenticate: Bearer scope=\"a,realm=b\", Realm=\"https://a:5002/t\",service=s\r\n";
    struct admin_cache_challenge challenge;

    (void)state;
    assert_true(admin_cache_challenge_parse(line, strlen(line), &challenge));
    assert_string_equal(challenge.realm, "https://a:5002/t");
    assert_string_equal(challenge.service, "s");
    assert_true(admin_cache_challenge_parse(line, 60, &challenge));
    assert_string_equal(challenge.realm, "");
    assert_false(admin_cache_challenge_parse(line, 20, &challenge));
}

static void test_upstream_is_described_without_secrets(void **state)
{
    const char yaml[] =
        "{version: 0.1, storage: {inmemory: {}}, http: {addr: ':5000'}, proxy: {remoteurl: 'https://u:secret@a.example/', ttl: 0}}";
    const char *environment[] = {"https_proxy=http://u:secret@[fd00::1]:3128", NULL, NULL};
    const struct registry_config_source source = {yaml, strlen(yaml), environment, 3};
    struct registry_config_info info;
    struct err err;

    (void)state;
    assert_int_equal(registry_yaml_parse_with_environment(&source, &info, NULL, &err), 0);
    assert_string_equal(info.upstream.origin, "https://a.example");
    assert_string_equal(info.upstream.proxy_host, "fd00::1");
    assert_true(info.upstream.is_expiry_disabled);
    environment[1] = "NO_PROXY=.example";
    assert_int_equal(registry_yaml_parse_with_environment(&source, &info, NULL, &err), 0);
    assert_string_equal(info.upstream.proxy_host, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_cache_gives_way_while_pushes_are_accepted),
        cmocka_unit_test(test_only_a_full_disk_shrinks_a_cache_without_upstream),
        cmocka_unit_test(test_failing_cache_restarts_at_intervals),
        cmocka_unit_test(test_eviction_keeps_recent_images_whole),
        cmocka_unit_test(test_overlap_compares_the_trees),
        cmocka_unit_test(test_challenge_names_the_token_server),
        cmocka_unit_test(test_upstream_is_described_without_secrets),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
