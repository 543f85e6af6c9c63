/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The replies of gc, usage and verify to the messages of a collector. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "supervisord/commands/gc_output.h"

static struct gc_coordinator_run run;
static char *output;

static int reset(void **state)
{
    (void)state;
    gc_result_clear(&run.result);
    free(output);
    output = NULL;
    run = (struct gc_coordinator_run){.job.dry_run = true, .result.report.phase = GC_PHASE_DONE};
    return 0;
}

static void add_removal(const char *repository, const char *tag, const char *digest)
{
    struct gc_removal removal = {.reason = "why"};

    snprintf(removal.repository, sizeof(removal.repository), "%s", repository);
    snprintf(removal.tag, sizeof(removal.tag), "%s", tag);
    snprintf(removal.digest, sizeof(removal.digest), "%s", digest);
    gc_result_add_removal(&run.result, &removal, &run.job);
}

static void add_tags(const char *repository, int count)
{
    char tag[16];

    while (count-- > 0) {
        snprintf(tag, sizeof(tag), "t%d", count);
        add_removal(repository, tag, "sha256:1");
    }
}

static const char *render(bool wants_json)
{
    size_t length;

    free(output);
    struct command_call call = {.wants_json = wants_json, .out = open_memstream(&output, &length)};
    gc_result_sort(&run.result);
    assert_int_equal(gc_output_write(&call, WORLD_COMMAND_DONE, "summary", &run), 0);
    fclose(call.out);
    return output;
}

static void expect_part(bool wants_json, const char *part)
{
    if (!strstr(render(wants_json), part))
        fail_msg("%s is missing in %.2000s", part, output);
}

static void test_lists_tags_in_order_and_then_untagged_manifests(void **state)
{
    (void)state;
    add_removal("b", "", "sha256:3");
    add_removal("b", "v10", "sha256:2");
    add_removal("b", "v9", "sha256:1");
    add_removal("a", "", "");
    assert_string_equal(render(false), "summary\n"
                                       "  would remove a (why)\n"
                                       "  would remove b:v9@sha256:1 (why)\n"
                                       "  would remove b:v10@sha256:2 (why)\n"
                                       "  would remove b@sha256:3 (why)\n");
    expect_part(true, "\"removal_count\":3,");
    expect_part(true, "\"untagged_removal_count\":1,\"untagged_removals\":[{\"repository\":\"b\","
                      "\"tag\":\"\",\"digest\":\"sha256:3\",\"reason\":\"why\"}]");
    expect_part(true, "[{\"name\":\"a\",\"tags\":0,\"untagged\":0,\"removed\":true},"
                      "{\"name\":\"b\",\"tags\":2,\"untagged\":1,\"removed\":false}]");
}

static void test_damaged_objects_of_a_repair_are_removals(void **state)
{
    (void)state;
    run.job.task = GC_TASK_VERIFY;
    add_tags("a", 200);
    add_removal("", "", "sha256:2");
    expect_part(true, "\"removal_count\":201,");
    expect_part(false, "  would remove sha256:2 (why)\n");
}

static void test_totals_count_more_removals_than_are_stored(void **state)
{
    (void)state;
    add_tags("ci/app", GC_RESULT_ENTRIES_MAX + 1);
    add_removal("ci/app", "", "sha256:2");
    add_tags("a", 2);
    add_removal("a", "", "");
    assert_string_equal(render(false), "summary\n"
                                       "  REPOSITORY    TAGS  UNTAGGED\n"
                                       "  a                2         0  and the repository\n"
                                       "  ci/app       30001         1\n"
                                       "for the list, add --details or --repository PATTERN\n");
    run.job.wants_details = true;
    expect_part(false, "summary\n  would remove ci/app:t1@sha256:1 (why)\n");
    expect_part(false, "  and 5 more; to see them, add --repository PATTERN\n");
}

static void test_filter_reaches_removals_beyond_the_limit(void **state)
{
    (void)state;
    strcpy(run.job.report_pattern, "team/*");
    add_tags("ci/app", GC_RESULT_ENTRIES_MAX);
    add_tags("team/a/b", 1);
    assert_string_equal(render(false), "summary\n  would remove team/a/b:t0@sha256:1 (why)\n");
}

static void test_filter_of_usage(void **state)
{
    (void)state;
    run.job.task = GC_TASK_USAGE;
    strcpy(run.job.report_pattern, "team/*");
    gc_result_add_usage(&run.result, &(struct gc_repository_usage){.name = "team/a", .bytes = 1});
    gc_result_add_usage(&run.result, &(struct gc_repository_usage){.name = "other", .bytes = 2});
    expect_part(true, "\"repositories\":[{\"name\":\"team/a\"");
    assert_null(strstr(output, "other"));
    expect_part(false, "\nteam/a ");
    assert_null(strstr(output, "other"));
}

static void test_images_are_filtered_and_sorted(void **state)
{
    struct gc_image images[] = {{"team/a", "v10", "sha256:111111111111ff", 1, NS_PER_S},
                                {"team/a", "v9", "sha256:222222222222ff", 2, 86400 * NS_PER_S},
                                {"team/a", "latest", "sha256:3", 3, NS_PER_S},
                                {"other", "v1", "sha256:4", 4, NS_PER_S}};

    (void)state;
    run.job.task = GC_TASK_IMAGES;
    strcpy(run.job.report_pattern, "team/*");
    strcpy(run.job.report_tag_pattern, "v*");
    for (size_t i = 0; i < ARRAY_SIZE(images); i++)
        gc_result_add_image(&run.result, &images[i], &run.job);
    expect_part(true, "\"image_count\":2,\"images\":[{\"repository\":\"team/a\",\"tag\":\"v9\","
                      "\"digest\":\"sha256:222222222222ff\",\"bytes\":2,\"pushed\":\"1970-01-02T");
    expect_part(false, "PUSHED\nteam/a      v9   sha256:222222222222  ");
    for (size_t i = 0; i < GC_RESULT_ENTRIES_MAX; i++)
        gc_result_add_image(&run.result, &images[0], &run.job);
    expect_part(false, "\nand 2 more;");
}

static void test_json_has_freed_bytes_and_the_need_for_confirmation(void **state)
{
    (void)state;
    run.result.report.garbage = (struct gc_blob_totals){.blobs = 3, .bytes = 300};
    strcpy(run.result.report.retention_warning, "too many");
    expect_part(true, "\"freed_bytes\":300,\"freed_blobs\":3,\"needs_confirmation\":true,"
                      "\"confirmation_reason\":\"too many\"");
    run.job.dry_run = false;
    run.result.report.deleted = (struct gc_blob_totals){.blobs = 2, .bytes = 200};
    run.result.report.retention_warning[0] = '\0';
    expect_part(true, "\"freed_bytes\":200,\"freed_blobs\":2,\"needs_confirmation\":false,");
}

static void test_summary_mentions_restored_objects(void **state)
{
    struct world_gc gc = {.report = {.phase = GC_PHASE_DONE}};
    char text[WORLD_GC_SUMMARY_BYTES];

    (void)state;
    assert_null(strstr(world_gc_format_summary(&gc, text), "restored"));
    gc.report.restored_key_count = 2;
    assert_non_null(
        strstr(world_gc_format_summary(&gc, text), "; restored for concurrent pushes: 2 objects"));
}

static void test_undelete_lists_the_newest_image_of_a_tag_first(void **state)
{
    struct gc_removal older = {
        "a/b", "v1", "sha256:111111111111ff", "why", 86400 * NS_PER_S, 2 * 86400 * NS_PER_S, true};
    struct gc_removal newer = {"a/b", "v1", "sha256:222222222222ff", "overwritten",
                               .deleted_ns = 90000 * NS_PER_S};

    (void)state;
    setenv("TZ", "UTC", 1);
    run.job.task = GC_TASK_UNDELETE;
    gc_result_add_removal(&run.result, &older, &run.job);
    gc_result_add_removal(&run.result, &newer, &run.job);
    assert_string_equal(
        render(false),
        "IMAGE   DIGEST               DELETED           KEPT UNTIL        RUN               REASON\n"
        "a/b:v1  sha256:222222222222  1970-01-02 01:00  -                 -                 overwritten\n"
        "a/b:v1  sha256:111111111111  1970-01-02 00:00  1970-01-03 00:00  19700102T000000Z  why\n"
        "summary\n");
    expect_part(true, "\"kept_until\":null,\"run\":\"\"},");
    expect_part(true, "\"reason\":\"why\",\"deleted\":\"1970-01-02T00:00:00.000Z\","
                      "\"kept_until\":\"1970-01-03T00:00:00.000Z\",\"run\":\"19700102T000000Z\"}]");
    run.job.restore.run_s = 86400;
    expect_part(false, "  would restore a/b:v1@sha256:111111111111ff (why)\n");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, reset, reset)

static void test_usage_shows_untagged_images_and_how_to_expire_them(void **state)
{
    (void)state;
    run.job.task = GC_TASK_USAGE;
    assert_null(strstr(render(false), "untagged"));
    run.result.report.untagged_bytes = 300;
    expect_part(true, "\"untagged_bytes\":300,");
    expect_part(false, "untagged images: 300 B; they stay\n  To let gc delete");
    run.job.settings.untagged_retention_ns = NS_PER_HOUR;
    expect_part(false, "untagged images: 300 B; they expire");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_usage_shows_untagged_images_and_how_to_expire_them),
        TEST(test_lists_tags_in_order_and_then_untagged_manifests),
        TEST(test_damaged_objects_of_a_repair_are_removals),
        TEST(test_totals_count_more_removals_than_are_stored),
        TEST(test_filter_reaches_removals_beyond_the_limit),
        TEST(test_filter_of_usage),
        TEST(test_images_are_filtered_and_sorted),
        TEST(test_json_has_freed_bytes_and_the_need_for_confirmation),
        TEST(test_summary_mentions_restored_objects),
        TEST(test_undelete_lists_the_newest_image_of_a_tag_first),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
