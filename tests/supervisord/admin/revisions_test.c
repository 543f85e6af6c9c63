/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/strbuf.h"
#include "supervisord/settings/keys.h"
#include "supervisord/tools/admin/config/audit.h"
#include "supervisord/tools/admin/revisions/archive.h"
#include "supervisord/tools/admin/revisions/deletion.h"
#include "supervisord/tools/admin/revisions/flatten.h"
#include "supervisord/tools/admin/revisions/plan.h"
#include "supervisord/tools/admin/revisions/rule.h"

#define YAML     "config.yml[r.1]."
#define REGISTRY "registries[r.1]."

static struct arena *arena;

static struct admin_values flatten(const char *registry_keys, const char *yaml)
{
    static struct settings_registry registry = {.params = {.name = "r.1", .config_path = "/c.yml"}};
    const struct admin_snapshot files = {2,
                                         {{.path = "/c.yml", .data = yaml, .length = strlen(yaml)},
                                          {.path = "/htpasswd", .data = "hidden", .length = 6}}};
    char text[512];
    const struct settings settings = {.registries = &registry, .registry_count = 1, .text = text};
    struct admin_values values;
    struct err err;

    snprintf(text, sizeof(text), "registries = ( { %s } );\n", registry_keys);
    assert_int_equal(admin_flatten_files(&files, &settings, arena, &values, &err), 0);
    return values;
}

static void check_rules(const struct config_key *keys, const char *prefix)
{
    for (const struct config_key *key = keys; key->name; key++) {
        char path[ADMIN_VALUES_KEY_BYTES];

        strbuf_format_message(path, sizeof(path), "%s%s%s", prefix, key->name,
                              key->members ? "." : "");
        if (key->members)
            check_rules(key->members, path);
        else if (admin_rule_find(path) == ADMIN_RULE_NONE)
            fail_msg("%s has no row in revisions/rule.c", path);
        if (key->is_secret)
            assert_int_equal(admin_rule_find(path), ADMIN_RULE_SECRET);
    }
}

static void test_every_key_has_a_rule(void **state)
{
    (void)state;
    check_rules(settings_keys_get_root_table(), "");
    assert_int_equal(admin_rule_find("registries.gc.every_other"), ADMIN_RULE_NONE);
}

static void test_secrets_are_neither_recorded_nor_restored(void **state)
{
    const struct admin_plan plan = {
        .current = flatten("", "version: 0.1"),
        .wanted = flatten("environment = (\"A=hidden\");",
                          "storage: {s3: {secretkey: hidden}, new: {x: hidden}}\n"
                          "http: {secret: hidden, headers: {X-Token: [hidden]}}\n"
                          "notifications: {endpoints: [{headers: {X-Sig: [hidden]}}]}\n"
                          "health: {http: [{uri: 'http://localhost/hidden'}]}\n")};

    (void)state;
    assert_null(memmem(plan.wanted.bytes, plan.wanted.length, "hidden", 6));
    assert_true(admin_values_is_withheld(admin_values_find(plan.wanted, YAML "http.secret")));
    assert_null(admin_plan_find_change(&plan));

    const struct admin_values patterns = flatten(
        "gc = { retention = ( { keep_tags = ( \"*-passed\", \"latest\" ); } ); };", "version: 0.1");
    assert_non_null(memmem(patterns.bytes, patterns.length, "latest", 6));
}

static void test_access_store_and_state_stay_in_both_directions(void **state)
{
    const struct admin_values plain = flatten("", "version: 0.1");
    const struct admin_values other = flatten(
        "anonymous_pull = true; trusted_proxies = (\"::1\"); command = (\"/v3\");"
        "backup = { follow = true; drill = true; rebuild_from = \"/b\"; every = \"1m\"; };",
        "storage: {s3: {bucket: b}, maintenance: {readonly: {enabled: true}}}\n"
        "auth: {htpasswd: {path: /p}}\n"
        "http: {addr: ':1', tls: {clientcas: [/c]}, headers: {Access-Control-Allow-Origin: [a]}}\n");

    (void)state;
    assert_null(admin_plan_find_change(&(struct admin_plan){.current = plain, .wanted = other}));
    assert_null(admin_plan_find_change(&(struct admin_plan){.current = other, .wanted = plain}));
}

static void test_a_registry_is_neither_added_nor_removed(void **state)
{
    const struct admin_values none = {"", 0}, one = flatten("share = true;", "loglevel: info");

    (void)state;
    assert_null(admin_plan_find_change(&(struct admin_plan){.current = none, .wanted = one}));
    assert_null(admin_plan_find_change(&(struct admin_plan){.current = one, .wanted = none}));
}

static void test_only_an_emptied_section_is_removed(void **state)
{
    const struct admin_plan plan = {
        .current = flatten(
            "", "storage: {maintenance: {readonly: {enabled: true}, uploadpurging: {age: 1h}}}"),
        .wanted = flatten("", "version: 0.1")};

    (void)state;
    assert_int_equal(admin_plan_measure_removal(&plan, admin_plan_find_change(&plan)),
                     strlen(YAML "storage.maintenance.uploadpurging"));
}

static void test_frequent_user_changes_displace_no_setting(void **state)
{
    const struct admin_values values[] = {flatten("share = true;", ""), flatten("", "")};
    struct admin_archive archive = {.count = 0};

    (void)state;
    for (uint32_t i = 0; i < 500; i++)
        admin_archive_append(&archive,
                             &(struct admin_archive_revision){{i, i}, "", values[i >= 5]});
    assert_int_equal(archive.count, ADMIN_ARCHIVE_REVISIONS_MAX);
    assert_int_equal(archive.revisions[0].mark.revision, 0);
    assert_int_equal(archive.revisions[1].mark.revision, 5);
    for (uint32_t i = 500; i < 600; i++)
        admin_archive_append(&archive, &(struct admin_archive_revision){{i, i}, "", values[i % 2]});
    assert_int_equal(archive.revisions[0].mark.revision, 600 - ADMIN_ARCHIVE_REVISIONS_MAX);
}

static void test_settings_that_delete_more_are_a_risk(void **state)
{
    static struct settings_retention_rule ten = {"*", .keep_last = 10}, two = {"*", .keep_last = 2};
    static const struct {
        struct settings_registry safe, risky;
    } pairs[] = {
        {.risky.gc.interval_ns = 1},
        {.risky.gc.untagged_retention_ns = 1},
        {.safe.gc.untagged_retention_ns = 2, .risky.gc.untagged_retention_ns = 1},
        {.safe.gc.min_blob_age_ns = 1},
        {.safe.gc.keep_deleted_ns = 1},
        {.safe.gc.unanswered_request_wait_ns = 1},
        {.safe.gc.keep_file = "/keep"},
        {.risky.gc = {.retention_rules = &ten, .retention_rule_count = 1}},
        {.safe.gc = {.retention_rules = &ten, .retention_rule_count = 1},
         .risky.gc = {.retention_rules = &two, .retention_rule_count = 1}},
        {.safe.backup.retention.newest_count = 2, .risky.backup.retention.newest_count = 1},
        {.safe.backup.retention.period_counts[BACKUP_PERIOD_MONTH] = 1},
        {.risky.backup.interval_ns = 1},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(pairs); i++) {
        assert_non_null(admin_deletion_find_risk(&pairs[i].safe, &pairs[i].risky));
        assert_null(admin_deletion_find_risk(&pairs[i].risky, &pairs[i].safe));
        assert_null(admin_deletion_find_risk(&pairs[i].risky, &pairs[i].risky));
    }
    assert_true(admin_deletion_is_enabled_by(YAML "storage.delete.enabled", "yes"));
    assert_false(admin_deletion_is_enabled_by(YAML "storage.delete.enabled", "false"));
    assert_false(admin_deletion_is_enabled_by(REGISTRY "share", "true"));
}

static void test_quoted_text_is_not_an_audit_field(void **state)
{
    const char *record = "command=\"a \\\" time=1\" files=\"\" time=2\n";
    char value[32];

    (void)state;
    assert_string_equal(admin_audit_copy_field(record, "time", value, sizeof(value)), "2");
    assert_null(admin_audit_copy_field(record, "user", value, sizeof(value)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_key_has_a_rule),
        cmocka_unit_test(test_secrets_are_neither_recorded_nor_restored),
        cmocka_unit_test(test_access_store_and_state_stay_in_both_directions),
        cmocka_unit_test(test_a_registry_is_neither_added_nor_removed),
        cmocka_unit_test(test_only_an_emptied_section_is_removed),
        cmocka_unit_test(test_frequent_user_changes_displace_no_setting),
        cmocka_unit_test(test_settings_that_delete_more_are_a_risk),
        cmocka_unit_test(test_quoted_text_is_not_an_audit_field),
    };

    arena = arena_new();
    const int failures = cmocka_run_group_tests(tests, NULL, NULL);
    arena_free(arena);
    return failures;
}
